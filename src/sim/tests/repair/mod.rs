//! What repair does, and above all what it leaves alone.

mod making_room;
mod proofs;

use serde_json::json;

use super::site::{MINUTE, Site, host, member, ready, web};
use super::waiting::{fill_zone_c, third, two_members};
use crate::api::MovePhase::{Cancelled, Failed, Proposed, Returning, Succeeded};
use crate::api::{self, Kind, Present};
use crate::placement::ZONE;
use crate::planted::{Bug, check_found, plant};
use crate::scheduler::{Op, Outcome, PlaceholderSettings, RepairSettings, Reply};
use crate::testing::PodBuilder;

type Change = fn(PodBuilder) -> PodBuilder;

const DAY: u32 = 24 * 60;

/// Two of three members are in zone a, and zone c is empty. All zones reach their disks.
pub(crate) fn crowded(settings: RepairSettings, change: Change) -> Site {
    let mut site = Site::new(Some(settings));
    site.add_node(host("c1", "2"));
    for (ordinal, node) in [(0, "a1"), (1, "b1"), (2, "a2")] {
        site.add_volume(ordinal, &[]);
        site.set(change(ready(member(ordinal).claim(&format!("data-{ordinal}")).on(node), true)));
    }
    site
}

pub(crate) fn usual() -> Site {
    crowded(RepairSettings::default(), |pod| pod)
}

/// The StatefulSet creates the third member again, and it becomes ready. Returns its node.
pub(crate) fn bring_back(site: &mut Site) -> String {
    site.set(third().uid("successor"));
    site.pass(MINUTE / 60);
    let node = site.node_of("db-2");
    site.set(ready(third().uid("successor").on(&node), true));
    site.pass(MINUTE);
    node.to_string()
}

fn annotated(pod: PodBuilder, key: &str, value: &str) -> PodBuilder {
    pod.with(|pod| _ = pod.metadata.annotations.insert(key.into(), value.into()))
}

fn with_empty_dir(pod: PodBuilder, name: &str) -> PodBuilder {
    pod.volume(api::Volume { name: name.into(), empty_dir: Some(Present), ..Default::default() })
}

pub(crate) fn add_budget(site: &mut Site, namespace: &str, unavailable: u32) {
    let budget = json!({
        "metadata": {"name": "all", "namespace": namespace},
        "spec": {"selector": {}, "maxUnavailable": unavailable},
    });
    site.see_json(Some(Kind::PodDisruptionBudget), budget);
}

pub(crate) fn is_eviction(op: &Op) -> bool {
    matches!(op, Op::Evict { .. })
}

#[test]
fn one_member_moves_to_the_empty_zone_and_the_record_goes_after_a_day() {
    let mut site = crowded(RepairSettings::default(), |pod| with_empty_dir(pod, "scratch-data"));
    site.pass(2 * MINUTE);
    assert_eq!((site.evicted(), site.phases()), (vec!["db-2"], vec![Returning]));

    assert_eq!(bring_back(&mut site), "c1");
    assert_eq!(site.phases(), [Succeeded]);

    site.pass(DAY * MINUTE + MINUTE);
    assert_eq!((site.evicted(), site.phases()), (vec!["db-2"], vec![]));
}

#[test]
fn a_member_moves_although_the_zone_of_another_takes_no_more_pods() {
    let mut site = usual();
    site.add_node(host("b1", "8").taint("reserved", "", "NoSchedule"));
    site.pass(2 * MINUTE);
    assert_eq!(site.evicted(), ["db-2"]);
    assert_eq!(bring_back(&mut site), "c1");
}

#[test]
fn repair_looks_again_when_a_node_has_grown() {
    let mut site = usual();
    // Only a person can give a member a new volume, so repair leaves the database alone for long.
    for (ordinal, zone) in [(0, "a"), (1, "b"), (2, "a")] {
        site.add_volume(ordinal, &[zone]);
    }
    site.add_node(host("c1", "1"));
    site.pass(2 * MINUTE);
    assert_eq!(site.phases(), []);

    site.add_node(host("c1", "2"));
    site.pass(2 * MINUTE);
    assert_eq!(site.phases(), [Proposed]);
}

#[test]
fn a_move_that_was_not_stored_is_tried_again_in_a_quiet_cluster() {
    let mut site = usual();
    site.loses = |op| matches!(op, Op::CreateMove { .. });
    site.pass(MINUTE + MINUTE / 10);
    site.loses = |_| false;
    site.pass(5 * MINUTE);
    assert_eq!(site.evicted().len(), 1);
}

#[test]
fn a_pod_that_is_too_small_does_not_take_the_room_of_one_that_is_enough() {
    let mut site = usual();
    site.add_node(host("c1", "3"));
    site.set(web("small", "c1").priority(-1));
    site.set(web("enough", "c1").requests(&[("cpu", "1")]));
    // Only a1 has room left: two CPUs.
    for (node, cpus) in [("a1", "3"), ("a2", "5"), ("b1", "5")] {
        site.set(web(&format!("large-{node}"), node).requests(&[("cpu", cpus)]));
    }

    site.pass(2 * MINUTE);
    assert_eq!(site.evicted().first(), Some(&"enough"));
}

#[test]
fn no_pod_is_displaced_whose_other_node_has_filled_meanwhile() {
    let mut site = usual();
    fill_zone_c(&mut site, |pod| pod);
    site.loses = |op| matches!(op, Op::CreateMove { .. });
    site.pass(MINUTE * 3 / 4);
    for node in ["a1", "a2", "b1"] {
        site.set(web(&format!("large-{node}"), node).requests(&[("cpu", "6")]));
    }

    let create = site.lost[0].clone();
    site.carry_out(&create);
    site.pass(MINUTE);
    assert_eq!((site.evicted(), site.phases()), (vec![], vec![Cancelled]));
}

#[test]
fn a_plan_is_not_sent_again_after_its_displaced_pod_has_begun_to_leave() {
    let mut site = usual();
    fill_zone_c(&mut site, |pod| pod);
    site.loses = |op| matches!(op, Op::CreateMove { .. });
    site.pass(MINUTE * 3 / 4);
    assert!(!site.lost.is_empty());

    site.set(web("web-1", "c1").terminating());
    site.lost.clear();
    site.pass(MINUTE / 6);
    let is_outdated = |op: &Op| {
        matches!(op, Op::CreateMove { object } if object.status.phase.is_active()
            && object.spec.displaced.iter().any(|pod| pod.name == "web-1"))
    };
    assert!(!site.lost.iter().any(|effect| is_outdated(&effect.op)));
}

#[test]
fn the_target_is_held_against_other_pods_of_quorate() {
    let mut site = usual();
    site.pass(2 * MINUTE);

    let other = web("other", "").namespace("default").scheduler_name("quorate");
    site.set(other.node_selector(&[(ZONE, "c")]));
    site.pass(MINUTE);
    assert_eq!(bring_back(&mut site), "c1");
    assert_eq!(site.node_of("other"), "");
}

#[test]
fn nothing_moves_in_a_sick_cluster_or_against_a_rule() {
    let check = |case: &str, trouble: fn(&mut Site)| {
        let mut site = usual();
        trouble(&mut site);
        site.pass(10 * MINUTE);
        assert_eq!((site.evicted(), site.phases()), (vec![], vec![]), "{case}");
    };
    check("crashing", |site| site.set(ready(member(1).claim("data-1").on("b1"), false)));
    check("unreported", |site| site.set(member(1).claim("data-1").on("b1")));
    check("budget", |site| add_budget(site, "default", 0));
    check("policy", |site| site.add_policy(json!({"repair": "Disabled"})));
    check("zone down", |site| {
        site.add_node(host("d1", "8").taint("node.kubernetes.io/unreachable", "", "NoSchedule"));
    });
}

#[test]
fn a_move_that_needs_a_person_is_only_proposed_and_withdrawn_when_it_is_made() {
    let check = |mut site: Site, reason: &str| {
        site.pass(3 * 60 * MINUTE);
        assert_eq!((site.evicted(), site.phases()), (vec![], vec![Proposed]), "{reason}");
        let message = &site.moves.values().next().unwrap().status.message;
        assert!(message.contains(reason), "{message}");

        site.set(ready(third().uid("successor").on("c1"), true));
        site.pass(MINUTE);
        assert_eq!(site.phases(), [], "{reason}");
    };
    let changed = |change: Change| crowded(RepairSettings::default(), change);

    check(crowded(RepairSettings { dry_run: true, ..Default::default() }, |pod| pod), "dry run");
    check(changed(|pod| with_empty_dir(pod, "data")), "emptyDir");
    check(
        changed(|pod| pod.with(|pod| pod.spec.containers[0].image = "hashicorp/vault:1.20".into())),
        "unsealed",
    );
    check(changed(|pod| annotated(pod, "karpenter.sh/do-not-disrupt", "true")), "annotation");

    let mut zonal = usual();
    [(0, "a"), (1, "b"), (2, "a")].into_iter().for_each(|(at, zone)| zonal.add_volume(at, &[zone]));
    check(zonal, "new volume");

    let mut unknown_primary = usual();
    unknown_primary.add_policy(json!({"role": {"key": "role", "primary": ["primary"]}}));
    check(unknown_primary, "primary");
}

#[test]
fn no_member_moves_on_a_guessed_rule() {
    let mut site = Site::new(Some(RepairSettings::default()));
    site.add_node(host("c1", "8"));
    for (ordinal, node) in ["a1", "b1", "a2"].into_iter().enumerate() {
        let pod = crate::testing::pod(&format!("odd-{ordinal}")).owner("StatefulSet", "odd");
        site.set(ready(pod.scheduler_name("quorate").on(node), true));
    }
    site.pass(10 * MINUTE);
    assert_eq!((site.evicted(), site.phases()), (vec![], vec![Proposed]));
}

#[test]
fn the_replica_moves_and_the_primary_stays() {
    let mut site = usual();
    site.add_policy(json!({"role": {"key": "role", "primary": ["primary"]}}));
    let primary = third().with(|pod| {
        let labels = pod.metadata.labels.iter().map(|(key, value)| (&**key, &**value));
        pod.metadata.labels = labels.chain([("role", "primary")]).collect();
    });
    site.set(ready(primary.on("a2"), true));
    site.pass(2 * MINUTE);
    assert_eq!(site.evicted(), ["db-0"]);
}

#[test]
fn nothing_is_evicted_before_the_move_is_stored() {
    let mut site = usual();
    site.loses = |op| matches!(op, Op::CreateMove { .. });
    site.pass(10 * MINUTE);
    assert!(!site.lost.is_empty() && site.evicted().is_empty(), "{:?}", site.evicted());
}

#[test]
fn an_eviction_cannot_succeed_after_its_move_is_cancelled() {
    let node_after = |doubt: fn(&mut Site)| {
        let mut site = usual();
        site.loses = is_eviction;
        site.pass(MINUTE);
        doubt(&mut site);
        site.pass(MINUTE / 60);
        assert!(site.phases().contains(&Cancelled), "{:?}", site.phases());

        let late = site.lost[0].clone();
        site.carry_out(&late);
        site.pass(MINUTE / 10);
        site.node_of("db-2")
    };
    let check = |doubt: fn(&mut Site)| assert_eq!(node_after(doubt), "a2");
    check(|site| site.answer(Reply::new(site.lost[0].id, Outcome::Unknown)));
    check(Site::change_leader);
    // A proxy has sent the call twice.
    check(|site| {
        let refusal = Outcome::Refused { code: 429, retry_after: None };
        site.answer(Reply::new(site.lost[0].id, refusal));
    });

    plant(Some(Bug::LeadWithoutFence));
    assert_eq!(node_after(Site::change_leader), "", "without a fence, the member leaves");
    plant(None);
}

#[test]
#[ignore = "needs more time"]
fn these_tests_find_the_rare_planted_bugs() {
    check_found(Bug::SkipEvictionFence, an_eviction_cannot_succeed_after_its_move_is_cancelled);
    check_found(Bug::EvictAnyVersion, an_eviction_cannot_succeed_after_its_move_is_cancelled);
    check_found(Bug::MoveInOutage, nothing_moves_in_a_sick_cluster_or_against_a_rule);
}

#[test]
fn no_member_moves_while_another_is_about_to_restart() {
    check_found(Bug::MoveWhileDown, || {
        let mut site = usual();
        let other = ready(member(1).claim("data-1").on("b1"), true);
        site.set(annotated(other, "strimzi.io/manual-rolling-update", "true"));
        site.pass(10 * MINUTE);
        assert_eq!(site.evicted(), [""; 0]);
    });
}

#[test]
fn a_member_that_an_answer_shows_to_be_down_stops_the_next_move() {
    let mut site = usual();
    site.loses = |op| is_eviction(op) || matches!(op, Op::FenceEviction { .. });
    site.pass(MINUTE);
    site.answer(Reply::new(site.lost[0].id, Outcome::Unknown));
    site.pass(MINUTE / 60);

    // The watch shows neither the crash nor the fence.
    site.api.update(ready(third().on("a2"), false).build());
    let fence = site.lost.last().unwrap().clone();
    let result = site.api.call(&fence.op);
    site.answer(Reply { pod: result.pod, ..Reply::new(fence.id, result.outcome) });

    site.pass(10 * MINUTE);
    assert_eq!((site.evicted(), site.phases()), (vec!["db-2"], vec![Cancelled]));
}

#[test]
fn a_new_leader_brings_back_a_member_that_has_left() {
    let mut site = usual();
    site.pass(2 * MINUTE);
    site.change_leader();
    assert_eq!(bring_back(&mut site), "c1");
    assert_eq!((site.evicted(), site.phases()), (vec!["db-2"], vec![Succeeded]));
}

#[test]
#[ignore = "needs more time"]
fn a_member_that_does_not_return_fails_its_move_and_no_other_follows() {
    let mut site = usual();
    site.pass(3 * 60 * MINUTE);
    assert_eq!((site.evicted(), site.phases()), (vec!["db-2"], vec![Failed]));
}

#[test]
#[ignore = "needs more time"]
fn refused_evictions_are_tried_only_a_few_times_a_day() {
    let mut site = usual();
    site.loses = is_eviction;
    for _ in 0..DAY - 1 {
        site.pass(MINUTE);
        for call in std::mem::take(&mut site.lost) {
            site.answer(Reply::new(call.id, Outcome::Refused { code: 429, retry_after: None }));
        }
    }
    // Six tries for each of the two members that could leave.
    assert_eq!(site.phases(), [Cancelled; 12]);
}

#[test]
fn stateless_pods_make_room_for_a_move() {
    let mut site = usual();
    fill_zone_c(&mut site, |pod| pod);
    site.pass(2 * MINUTE);
    assert_eq!(site.evicted(), ["web-1", "web-2", "db-2"]);
    assert_eq!(bring_back(&mut site), "c1");
}

#[test]
fn repair_waits_for_the_room_of_a_terminating_pod_but_not_for_ever() {
    let mut site = usual();
    fill_zone_c(&mut site, |pod| pod);
    site.add_node(host("c0", "2"));
    site.set(web("stuck", "c0").terminating());

    site.pass(9 * MINUTE);
    assert_eq!(site.evicted(), [""; 0]);
    site.pass(3 * MINUTE);
    assert_eq!(site.evicted(), ["web-1", "web-2", "db-2"]);
}

#[test]
fn stateless_pods_make_room_for_a_new_member_and_for_one_that_returns_to_its_volume() {
    for returns in [false, true] {
        let mut site = two_members(Some(RepairSettings::default()), true);
        fill_zone_c(&mut site, |pod| pod);
        if returns {
            site.add_volume(2, &["c"]);
        }

        site.set(third());
        site.pass(MINUTE / 4);
        assert_eq!((&*site.node_of("db-2"), site.phases()), ("c1", vec![Succeeded]));
        assert_eq!(site.evicted(), ["web-1", "web-2"]);
    }
}

#[test]
#[ignore = "needs more time"]
fn no_pod_makes_room_that_would_suffer_from_it() {
    let check = |case: &str, settings: RepairSettings, change: Change, unavailable: u32| {
        let mut site = two_members(Some(settings), true);
        fill_zone_c(&mut site, change);
        add_budget(&mut site, "web", unavailable);
        site.set(third());
        site.pass(10 * MINUTE);
        assert_eq!(site.evicted().len(), if case == "control" { 2 } else { 0 }, "{case}");
    };
    let pods = |case: &str, change: Change| check(case, RepairSettings::default(), change, 2);

    pods("control", |pod| pod);
    pods("priority", |pod| pod.priority(1));
    pods("fits nowhere else", |pod| pod.node_selector(&[(ZONE, "c")]));
    pods("local data", |pod| with_empty_dir(pod, "cache"));
    pods("no controller", |pod| pod.with(|pod| pod.metadata.owner_references.clear()));
    pods("other scheduler", |pod| pod.scheduler_name("volcano"));
    pods("annotation", |pod| {
        annotated(pod, "cluster-autoscaler.kubernetes.io/safe-to-evict", "false")
    });
    check("budget", RepairSettings::default(), |pod| pod, 1);
    check("limit", RepairSettings { evictions_per_hour: 1, ..Default::default() }, |pod| pod, 2);
}

#[test]
fn a_placeholder_asks_for_a_node_in_the_safe_zone_until_there_is_one() {
    let placeholders = Some(PlaceholderSettings {
        namespace: "spare".into(),
        image: "pause".into(),
        priority_class: "".into(),
    });
    let mut site = two_members(Some(RepairSettings { placeholders, ..Default::default() }), true);
    fill_zone_c(&mut site, |pod| pod.priority(1));
    let asking = |site: &Site| {
        let pods = site.api.pods().filter(|pod| pod.metadata.namespace == "spare");
        let pods = pods.filter(|pod| pod.metadata.name.starts_with("placeholder-"));
        pods.map(|pod| serde_json::to_string(&pod.spec).unwrap()).collect::<Vec<_>>()
    };

    site.set(third());
    site.pass(2 * MINUTE);
    let [spec] = &asking(&site)[..] else { panic!("{:?}", asking(&site)) };
    assert!(spec.contains(r#""operator":"In","values":["c"]"#), "{spec}");
    assert!(spec.contains(r#""cpu":"2"#) && spec.contains(r#""image":"pause""#), "{spec}");

    site.add_node(host("c2", "8"));
    site.pass(MINUTE);
    assert_eq!((&*site.node_of("db-2"), asking(&site)), ("c2", vec![]));
}

#[test]
fn a_move_creates_no_holds_while_its_namespace_is_being_deleted() {
    let mut site = usual();
    site.loses = is_eviction;
    assert!((0..3600).any(|_| {
        site.pass(MINUTE / 60);
        !site.lost.is_empty()
    }));
    assert!(site.calls.drain(..).any(|op| super::holds::is_creation(&op)));
    let namespace = json!({"metadata": {"name": "default", "deletionTimestamp": site.ago(0)}});
    site.see_json(Some(Kind::Namespace), namespace);
    (0..5).for_each(|_| site.pass(MINUTE / 60));
    assert!(!site.calls.iter().any(super::holds::is_creation), "{:?}", site.calls);
}

#[test]
fn a_member_whose_restart_cancels_a_move_gets_the_room_of_that_move() {
    let mut site = usual();
    site.dead = vec!["b1"];
    let mut seconds = (0..120).map(|_| {
        site.pass(MINUTE / 60);
        site.phases()
    });
    assert!(seconds.any(|phases| !phases.is_empty()));
    site.set(member(0).claim("data-0").uid("successor"));
    site.pass(MINUTE / 60);
    assert_eq!((&*site.node_of("db-0"), site.phases()), ("c1", vec![Cancelled]));
}
