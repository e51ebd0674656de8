//! Repair moves a member only with proof, and keeps away from the moves of others.

use serde_json::json;

use super::{add_budget, bring_back, crowded, is_eviction, usual};
use crate::api::MovePhase::{Cancelled, Evicting, Failed, Proposed, Returning, Succeeded};
use crate::api::{Kind, MovePhase, ObjectChange};
use crate::model::PodKey;
use crate::placement::HOST;
use crate::planted::{Bug, plant};
use crate::scheduler::{Event, Op, Outcome, RepairSettings, Reply};
use crate::sim::tests::site::{MINUTE, Site, host, member, ready};
use crate::sim::tests::waiting::{fill_zone_c, third};
use crate::testing::storage::volume;
use crate::testing::{PodBuilder, pod};

fn message(site: &Site, phase: MovePhase) -> &str {
    let found = site.moves.values().find(|object| object.status.phase == phase);
    &found.unwrap_or_else(|| panic!("{:?}", site.moves)).status.message
}

fn labelled(pod: PodBuilder, key: &str, value: &str) -> PodBuilder {
    pod.with(|pod| {
        let labels = pod.metadata.labels.iter().map(|(key, value)| (&**key, &**value));
        pod.metadata.labels = labels.chain([(key, value)]).collect();
    })
}

fn update_set(site: &mut Site, spec: &serde_json::Value, update_revision: &str) {
    let mut set = json!({
        "metadata": {"name": "db", "namespace": "default", "uid": "db"},
        "spec": spec,
        "status": {"currentRevision": "one", "updateRevision": update_revision},
    });
    set["spec"]["replicas"] = json!(3);
    site.see_json(Some(Kind::StatefulSet), set);
}

fn proposal(mut site: Site) -> Vec<String> {
    site.pass(10 * MINUTE);
    assert_eq!((site.evicted(), site.phases()), (vec![], vec![Proposed]));
    let object = site.moves.values().next().unwrap();
    object.spec.needs_person.iter().map(ToString::to_string).collect()
}

#[test]
#[ignore = "needs more time"]
fn nothing_moves_while_a_node_is_dead_but_looks_ready() {
    for node in ["b1", "c1"] {
        let mut site = usual();
        site.dead.push(node);
        site.pass(10 * MINUTE);
        assert_eq!(site.evicted(), [""; 0], "{node}");
        let reason = message(&site, Cancelled);
        assert!(reason.starts_with(&format!("node {node} has not renewed its Lease")), "{reason}");
    }
}

#[test]
fn nothing_moves_if_leases_may_not_be_read() {
    let mut site = usual();
    site.refuses = |op| matches!(op, Op::ReadLease { .. });
    site.pass(10 * MINUTE);
    assert_eq!(site.evicted(), [""; 0]);
    assert!(message(&site, Cancelled).starts_with("nothing shows that node"));
}

#[test]
fn a_proposal_names_the_proof_that_is_missing() {
    let changed = |change| crowded(RepairSettings::default(), change);
    let no_probe = changed(|pod| pod.with(|pod| pod.spec.containers[0].readiness_probe = None));
    assert_eq!(proposal(no_probe), ["noProbe"]);
    assert_eq!(proposal(changed(|pod| pod.with(|pod| pod.spec.volumes.clear()))), ["noVolume"]);

    let mut staged = changed(|pod| labelled(pod, "controller-revision-hash", "one"));
    update_set(&mut staged, &json!({"updateStrategy": {"type": "OnDelete"}}), "two");
    assert_eq!(proposal(staged), ["otherTemplate"]);

    let mut on_hosts = usual();
    for name in ["data-0", "data-1", "data-2"] {
        let disk = volume(name).class("disks").of(name, name);
        on_hosts.see(Event::upsert(
            disk.with(|disk| {
                disk.spec.csi = None;
                disk.spec.host_path = Some(crate::api::Present);
            })
            .build(),
        ));
    }
    assert_eq!(proposal(on_hosts), ["localData"]);

    let mut kept = usual();
    fill_zone_c(&mut kept, |pod| pod);
    add_budget(&mut kept, "web", 0);
    assert_eq!(proposal(kept), ["budget"]);
}

fn see_quota(site: &mut Site, object: &serde_json::Value) {
    let change = ObjectChange::from_json(Some(Kind::ResourceQuota), &object.to_string());
    site.see(Event::Object(change.unwrap()));
}

#[test]
fn a_member_moves_only_while_its_quota_admits_the_next_pod() {
    let quota = |hard: &str| {
        json!({"apiVersion": "v1", "kind": "ResourceQuota",
            "metadata": {"name": "team", "namespace": "default", "uid": "team"},
            "spec": {"hard": {"pods": hard}}, "status": {"used": {"pods": "3"}}})
    };
    let mut site = usual();
    see_quota(&mut site, &quota("2"));
    site.pass(10 * MINUTE);
    assert_eq!(site.evicted(), [""; 0]);

    see_quota(&mut site, &quota("3"));
    site.pass(3 * MINUTE);
    assert_eq!(site.evicted(), ["db-2"]);
}

#[test]
fn a_move_is_only_proposed_while_quotas_cannot_be_listed() {
    let mut site = usual();
    site.see(Event::Unread { kind: Kind::ResourceQuota, is_unread: true });
    assert_eq!(proposal(site), ["admission"]);
}

#[test]
fn a_policy_without_a_rule_leaves_a_guess_a_guess() {
    let unknown = |pod: PodBuilder| {
        pod.with(|pod| {
            pod.metadata.labels = [("app.kubernetes.io/instance", "db")].into_iter().collect()
        })
    };
    let mut site = crowded(RepairSettings::default(), unknown);
    let set = json!({"metadata": {"name": "db", "namespace": "default", "uid": "db"},
        "spec": {"replicas": 3, "template": unknown(third()).build()}});
    site.see_json(Some(Kind::StatefulSet), set);
    site.add_policy(json!({}));
    assert_eq!(proposal(site), ["guess"]);
}

#[test]
fn a_member_below_the_partition_of_a_rollout_returns_unchanged_and_moves() {
    let mut site =
        crowded(RepairSettings::default(), |pod| labelled(pod, "controller-revision-hash", "one"));
    let strategy = json!({"type": "RollingUpdate", "rollingUpdate": {"partition": 3}});
    update_set(&mut site, &json!({"updateStrategy": strategy}), "two");
    site.pass(2 * MINUTE);
    assert_eq!(site.evicted(), ["db-2"]);
}

#[test]
fn members_are_ready_for_their_min_ready_seconds_first() {
    let mut site = usual();
    update_set(&mut site, &json!({"minReadySeconds": 300}), "one");
    site.pass(5 * MINUTE);
    assert_eq!(site.evicted(), [""; 0]);
    site.pass(MINUTE);
    assert_eq!(site.evicted(), ["db-2"]);
}

#[test]
fn an_eviction_is_sent_again_after_somebody_has_written_to_the_pod() {
    let mut site = usual();
    site.loses = is_eviction;
    site.pass(MINUTE);
    site.set(ready(labelled(third(), "touched", "yes").on("a2"), true));
    site.loses = |_| false;
    let outdated = site.lost[0].clone();
    site.carry_out(&outdated);
    site.pass(MINUTE / 10);
    assert_eq!((site.evicted(), site.phases()), (vec!["db-2", "db-2"], vec![Returning]));
}

#[test]
#[ignore = "needs more time"]
fn a_move_says_why_its_member_does_not_start_and_repair_pauses_after_it() {
    let mut site = usual();
    site.pass(2 * MINUTE);
    site.set(third().uid("successor"));
    site.pass(MINUTE / 60);
    let status = json!([{"name": "main", "state": {"waiting": {"reason": "ImagePullBackOff"}}}]);
    let stuck = ready(third().uid("successor").on("c1"), false);
    site.set(
        stuck.with(|pod| pod.status.container_statuses = serde_json::from_value(status).unwrap()),
    );
    site.pass(MINUTE);
    assert_eq!(message(&site, Returning), "db-2 does not start on node c1: ImagePullBackOff");
    site.pass(60 * MINUTE);
    assert!(message(&site, Failed).ends_with("ImagePullBackOff"));

    site.set(ready(third().uid("third").on("a2"), true));
    site.pass(50 * MINUTE);
    assert_eq!(site.evicted(), ["db-2"]);
    assert!(message(&site, Proposed).contains("repair pauses"));
    site.pass(20 * MINUTE);
    assert_eq!(site.evicted().len(), 2);
}

#[test]
fn a_move_that_is_undone_is_not_made_again_at_once() {
    let mut site = usual();
    site.pass(2 * MINUTE);
    assert_eq!(bring_back(&mut site), "c1");
    site.set(ready(third().uid("third").on("a2"), true));
    site.pass(50 * MINUTE);
    assert_eq!((site.evicted(), site.phases()), (vec!["db-2"], vec![Proposed, Succeeded]));
}

#[test]
fn repair_keeps_away_from_a_database_that_a_command_moves_until_that_is_gone() {
    let mut site = usual();
    let object = json!({
        "metadata": {"name": "own", "namespace": "default",
            "labels": {"quorate.dev/command": "plan"}},
        "spec": {"database": "db", "pod": "db-0", "podUid": "default/db-0",
            "from": "a1", "to": "c1"},
        "status": {"phase": "Evicting"},
    });
    let object = Box::new(serde_json::from_value(object).unwrap());
    let created = site.api.call(&Op::CreateMove { object });
    site.see(created.event.unwrap());
    site.pass(9 * MINUTE);
    assert_eq!((site.calls.len(), site.phases()), (0, vec![Evicting]));

    site.pass(3 * MINUTE);
    assert_eq!((site.evicted(), site.phases()), (vec!["db-2"], vec![Returning, Cancelled]));
}

/// The number of different members that are evicted or deleted, without the bug and with it.
fn members_removed(bug: Bug, scenario: fn() -> Site) -> [usize; 2] {
    [None, Some(bug)].map(|bug| {
        plant(bug);
        let site = scenario();
        plant(None);
        let removed = site.calls.iter().filter_map(|op| match op {
            Op::Evict { pod, .. } | Op::DeletePod { pod, .. } => Some(&pod.name),
            _ => None,
        });
        removed
            .filter(|name| name.starts_with("db-"))
            .collect::<std::collections::BTreeSet<_>>()
            .len()
    })
}

/// A pod that fits on this node only if its member leaves.
fn urgent(node: &str) -> PodBuilder {
    let pod = pod(&format!("urgent-{node}")).scheduler_name("quorate").priority(1_000);
    pod.requests(&[("cpu", "7")]).node_selector(&[(HOST, node)])
}

/// Repair has nothing to do here.
fn spread() -> Site {
    let mut site = usual();
    site.add_node(host("c1", "8"));
    site.set(ready(third().uid("successor").on("c1"), true));
    site
}

#[test]
fn no_second_member_moves_while_an_eviction_is_on_its_way() {
    let scenario = || {
        let mut site = usual();
        site.set(ready(member(1).uid("beside").claim("data-1").on("a1"), true));
        site.loses = is_eviction;
        site.pass(5 * MINUTE);
        site
    };
    assert_eq!(members_removed(Bug::TwoMovesAtOnce, scenario), [1, 2]);
}

#[test]
fn no_member_is_preempted_while_the_eviction_of_another_is_on_its_way() {
    let scenario = || {
        let mut site = usual();
        site.loses = is_eviction;
        site.pass(MINUTE);
        site.set(urgent("b1"));
        site.pass(MINUTE / 4);
        site
    };
    assert_eq!(members_removed(Bug::PreemptDuringMove, scenario), [1, 2]);
}

#[test]
fn a_victim_is_spared_if_another_member_crashes_before_its_deletion() {
    let scenario = || {
        let mut site = spread();
        site.loses = |op| matches!(op, Op::MarkVictim { .. });
        site.set(urgent("b1"));
        site.pass(MINUTE / 20);
        site.set(ready(member(0).claim("data-0").on("a1"), false));
        let mark = site.lost[0].clone();
        site.carry_out(&mark);
        site.pass(MINUTE / 4);
        site
    };
    assert_eq!(members_removed(Bug::PreemptWithoutRecheck, scenario), [0, 1]);
}

#[test]
fn a_deletion_without_an_answer_protects_the_other_members() {
    let scenario = || {
        let mut site = spread();
        site.loses = |op| matches!(op, Op::DeletePod { pod, .. } if &*pod.name == "db-1");
        site.set(urgent("b1"));
        site.pass(MINUTE / 20);
        site.answer(Reply::new(site.lost[0].id, Outcome::Unknown));
        let gone = site.api.delete(&PodKey::new("default", "urgent-b1"));
        site.see(gone.unwrap());
        // The mark is what else would show that the member is leaving.
        site.set(ready(member(1).claim("data-1").on("b1"), true));
        site.set(urgent("a1"));
        site.pass(MINUTE / 4);
        site
    };
    assert_eq!(members_removed(Bug::ForgetLostDeletion, scenario), [1, 2]);
}

#[test]
fn a_member_whose_copies_are_unknown_is_left_to_a_person() {
    let mut site = crowded(RepairSettings::default(), |pod| {
        pod.labels(&[
            ("app.kubernetes.io/name", "nats"),
            ("app.kubernetes.io/component", "nats"),
            ("app.kubernetes.io/instance", "db"),
        ])
    });
    let set = PodKey::new("default", "db");
    site.see(Event::Object(ObjectChange::deletion(Some(Kind::StatefulSet), set, "".into())));
    site.pass(10 * MINUTE);
    assert_eq!(site.evicted(), [""; 0]);
    let moves = format!("{:?}", site.moves);
    assert!(moves.contains("the only copy"), "{moves}");
}
