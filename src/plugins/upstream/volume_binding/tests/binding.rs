//! Tests of the steps from the decision for a claim until the claim is bound.

use std::time::Duration;

use super::{HOST, local, plugin};
use crate::api;
use crate::framework::{PreBindPlugin, Progress, ReservePlugin, Write};
use crate::model::PodKey;
use crate::plugins::fixture::{cluster, store};
use crate::snapshot::volumes::{CapacityInfo, ClaimInfo, DriverInfo, VolumeInfo};
use crate::snapshot::{ClaimDecision, PodInfo, Snapshot};
use crate::testing::storage::{ClaimBuilder, VolumeBuilder, capacity, claim, class};
use crate::testing::{node, pod};

fn storage(volumes: Vec<VolumeBuilder>, claims: Vec<ClaimBuilder>) -> Snapshot {
    let mut snapshot = cluster(["n1", "n2"].map(node), []);
    let classes = [class("local", "kubernetes.io/no-provisioner"), class("made", "d")];
    store(&mut snapshot, classes, volumes, claims);
    snapshot
}

fn waiting() -> PodInfo {
    PodInfo::new(&pod("p").claim("data").build())
}

fn decide(snapshot: &Snapshot, node: &str) -> Vec<ClaimDecision> {
    let view = snapshot.view();
    let node = view.nodes().find(node).unwrap();
    plugin().reserve(&waiting(), &view, node).unwrap()
}

fn ask(snapshot: &Snapshot, decisions: &[ClaimDecision], seconds: u64) -> Progress {
    let waited = Duration::from_secs(seconds);
    plugin().pre_bind(&waiting(), &"n1".into(), decisions, snapshot, waited)
}

fn set_claim(snapshot: &mut Snapshot, claim: ClaimBuilder) {
    snapshot.volumes.set_claim(ClaimInfo::new(&claim.build()));
}

fn set_volume(snapshot: &mut Snapshot, volume: VolumeBuilder) {
    snapshot.volumes.set_volume(VolumeInfo::new(&volume.build()));
}

/// Marks the decisions as written to the API server.
fn written(mut decisions: Vec<ClaimDecision>) -> Vec<ClaimDecision> {
    for decision in &mut decisions {
        let (ClaimDecision::Bind { written, .. } | ClaimDecision::Provision { written, .. }) =
            decision;
        *written = true;
    }
    decisions
}

/// The reason of a failure.
fn failure(progress: Progress) -> String {
    match progress {
        Progress::Fail(status) => status.message(),
        other => panic!("{other:?}"),
    }
}

fn waits(progress: &Progress) -> bool {
    matches!(progress, Progress::Wait(_))
}

#[test]
fn a_volume_that_is_there_is_bound_in_steps() {
    let made = |claim: ClaimBuilder| claim.class("local");
    let mut snapshot = storage(vec![local("v", "n1")], vec![made(claim("data"))]);
    let decisions = decide(&snapshot, "n1");
    let write = Write::BindVolume {
        volume: "v".into(),
        uid: "v".into(),
        resource_version: "1".into(),
        claim: PodKey::new("default", "data"),
        claim_uid: "data".into(),
        by_controller: true,
    };
    assert_eq!(ask(&snapshot, &decisions, 0), Progress::Do(vec![write]));
    set_volume(&mut snapshot, local("v", "n1").of("data", "data").version("2"));
    assert!(waits(&ask(&snapshot, &decisions, 1)));
    set_claim(&mut snapshot, made(claim("data")).with(|c| c.spec.volume_name = "v".into()));
    assert!(waits(&ask(&snapshot, &decisions, 2)));
    set_claim(&mut snapshot, made(claim("data")).bound_to("v"));
    assert_eq!(ask(&snapshot, &decisions, 3), Progress::Done);
    // After a restart, the decisions are lost, but the API objects alone give the same result.
    assert_eq!(ask(&snapshot, &[], 0), Progress::Done);
}

#[test]
fn a_new_claim_does_not_get_the_volume_of_its_namesake() {
    let data = || claim("data").class("local");
    let mut snapshot = storage(vec![local("v", "n1").of("data", "data")], vec![data()]);
    let decisions = decide(&snapshot, "n1");
    set_claim(&mut snapshot, data().with(|claim| claim.metadata.uid = "new".into()));

    let reason = failure(ask(&snapshot, &decisions, 1));
    assert_eq!(reason, "binding volumes: ClaimRef got reset for pv \"v\"");
}

#[test]
fn a_volume_that_is_to_be_made_is_bound_in_steps() {
    let tied = |node: &str| claim("data").class("made").selected(node).version("2");
    let mut snapshot = storage(vec![], vec![claim("data").class("made")]);
    let decisions = decide(&snapshot, "n1");
    let write = Write::SelectNode {
        claim: PodKey::new("default", "data"),
        uid: "data".into(),
        resource_version: "1".into(),
        node: "n1".into(),
    };
    assert_eq!(ask(&snapshot, &decisions, 0), Progress::Do(vec![write]));
    set_claim(&mut snapshot, tied("n1"));
    assert!(waits(&ask(&snapshot, &decisions, 1)));
    // After a restart at this point, the same node is chosen again, and nothing needs to be
    // written.
    let again = decide(&snapshot, "n1");
    assert!(waits(&ask(&snapshot, &again, 0)));
    set_claim(&mut snapshot, tied("n1").bound_to("v"));
    assert!(waits(&ask(&snapshot, &decisions, 1)), "the volume may be shown later than the claim");
    set_volume(&mut snapshot, local("v", "n1").of("data", "data"));
    assert_eq!(ask(&snapshot, &decisions, 1), Progress::Done);
}

#[test]
fn a_binding_that_came_to_nothing_is_told_and_the_pod_decided_anew() {
    let fresh = || storage(vec![local("v", "n1")], vec![claim("data").class("local")]);
    let decisions = decide(&fresh(), "n1");
    let check = |change: &dyn Fn(&mut Snapshot), expected: &str| {
        let mut snapshot = fresh();
        change(&mut snapshot);
        let reason = failure(ask(&snapshot, &decisions, 1));
        assert_eq!(reason, format!("binding volumes: {expected}"));
    };
    check(&|s| _ = s.remove_node("n1"), "failed to get node \"n1\"");
    check(
        &|s| _ = s.volumes.remove_claim(&PodKey::new("default", "data")),
        "persistentvolumeclaim \"data\" not found",
    );
    check(&|s| _ = s.volumes.remove_volume("v"), "persistentvolume \"v\" not found");
    let elsewhere = "pv \"v\" node affinity doesn't match node \"n1\": no matching \
                     NodeSelectorTerms";
    check(&|s| set_volume(s, local("v", "n2")), elsewhere);
    check(
        &|s| set_volume(s, local("v", "n1").of("other", "other").version("2")),
        "ClaimRef got reset for pv \"v\"",
    );
    check(
        &|s| {
            set_volume(s, local("w", "n2").of("data", "data"));
            set_claim(s, claim("data").class("local").bound_to("w"));
        },
        &elsewhere.replace("\"v\"", "\"w\""),
    );
    let late = failure(ask(
        &storage(vec![local("v", "n1").of("data", "data")], vec![claim("data").class("local")]),
        &decisions,
        600,
    ));
    assert_eq!(late, "binding volumes: context deadline exceeded");
}

#[test]
fn a_provisioner_that_cannot_serve_the_node_sends_the_pod_back() {
    let mut snapshot = storage(vec![], vec![claim("data").class("made")]);
    let decisions = written(decide(&snapshot, "n1"));
    set_claim(&mut snapshot, claim("data").class("made").version("3"));
    let reset = failure(ask(&snapshot, &decisions, 1));
    assert_eq!(reset, "binding volumes: selectedNode annotation reset for PVC \"data\"");
    set_claim(&mut snapshot, claim("data").class("made").selected("n2").version("4"));
    let moved = failure(ask(&snapshot, &decisions, 1));
    assert_eq!(moved, "binding volumes: provisioning failed for PVC \"data\"");
}

#[test]
fn an_object_that_others_have_changed_is_written_all_the_same() {
    let check = |class: &str, change: &dyn Fn(&mut Snapshot)| {
        let mut snapshot = storage(vec![local("v", "n1")], vec![claim("data").class(class)]);
        let decisions = decide(&snapshot, "n1");
        change(&mut snapshot);
        let Progress::Do(writes) = ask(&snapshot, &decisions, 1) else { panic!("{class}") };
        let [
            Write::BindVolume { resource_version, .. } | Write::SelectNode { resource_version, .. },
        ] = &writes[..]
        else {
            panic!("{writes:?}")
        };
        assert_eq!(&**resource_version, "2");
        let lost = failure(ask(&snapshot, &written(decisions), 1));
        assert!(lost.contains("reset"), "{lost}");
    };
    check("made", &|s| set_claim(s, claim("data").class("made").version("2")));
    check("local", &|s| set_volume(s, local("v", "n1").version("2")));
}

#[test]
fn a_claim_is_not_written_again_once_the_driver_reports_too_little_storage() {
    let mut snapshot = storage(vec![], vec![claim("data").class("made").size("5Gi")]);
    let mut driver = api::CsiDriver::default();
    driver.metadata.name = "d".into();
    driver.spec.storage_capacity = true;
    snapshot.volumes.set_driver(DriverInfo::new(&driver));
    let report = |snapshot: &mut Snapshot, name: &str, room: &str| {
        let capacity = capacity(name, "made", (HOST, "n1"), Some(room));
        snapshot.volumes.set_capacity(CapacityInfo::new(&capacity));
    };
    report(&mut snapshot, "c1", "5Gi");
    let decisions = decide(&snapshot, "n1");
    let is_written = |snapshot: &Snapshot| match ask(snapshot, &decisions, 1) {
        Progress::Do(_) => true,
        other => {
            let reason = "binding volumes: node \"n1\" does not have enough free storage for PVC \
                          \"data\" any more";
            assert_eq!(failure(other), reason);
            false
        }
    };
    assert!(is_written(&snapshot));
    report(&mut snapshot, "c1", "4Gi");
    assert!(!is_written(&snapshot));
    report(&mut snapshot, "c2", "6Gi");
    assert!(is_written(&snapshot), "drivers replace these objects");
    let selected = claim("data").class("made").size("5Gi").selected("n1").version("2");
    report(&mut snapshot, "c2", "1Gi");
    set_claim(&mut snapshot, selected);
    assert!(waits(&ask(&snapshot, &decisions, 2)), "the volume may have taken the storage");
}

#[test]
fn another_pod_of_the_same_claim_follows_the_decision() {
    let claims = || vec![claim("data").class("made"), claim("own").class("local")];
    let mut snapshot = storage(vec![local("v", "n1")], claims());
    let decisions = decide(&snapshot, "n1");
    let fits = |snapshot: &Snapshot, pod: crate::testing::PodBuilder| {
        let found = crate::plugins::fixture::filter(&plugin(), pod, snapshot);
        ["n1", "n2"].map(|node| found.refused.iter().all(|(refused, _)| refused != node))
    };
    let shares = || pod("q").claim("data");
    assert_eq!(fits(&snapshot, shares()), [true, true]);
    snapshot.assume_claims(&"p".into(), &decisions);
    assert_eq!(fits(&snapshot, shares()), [true, false]);
    snapshot.forget_claims("p");
    assert_eq!(fits(&snapshot, shares()), [true, true]);
    // An existing volume that was chosen for one claim is not available to other claims.
    let taken = ClaimDecision::Bind {
        claim: PodKey::new("default", "data"),
        volume: "v".into(),
        resource_version: "1".into(),
        written: false,
    };
    assert_eq!(fits(&snapshot, pod("q").claim("own")), [true, false]);
    snapshot.assume_claims(&"p".into(), &[taken]);
    assert_eq!(fits(&snapshot, pod("q").claim("own")), [false, false]);
    snapshot.forget_claims("p");
    assert_eq!(fits(&snapshot, pod("q").claim("own")), [true, false]);
}
