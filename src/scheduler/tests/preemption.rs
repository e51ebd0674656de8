//! Pods of lower priority leave their node for others.

use super::*;
use crate::planted::{Bug, check_found};
use crate::scheduler::evictions::REFUSED_FOR;

const FULL: &str = "0/2 nodes are available: 2 Insufficient cpu.";

/// The pod `a` has a higher priority than `b` on `n1`, and `c` on `n2` has the same.
fn full_cluster() -> Cluster {
    full_cluster_with(100)
}

/// The same, but `c` has this priority.
fn full_cluster_with(priority: i32) -> Cluster {
    let mut cluster = Cluster::new();
    let mut other = bound("c", "n2", 5);
    other.spec.priority = Some(priority);
    cluster.see(&bound("b", "n1", 5));
    cluster.see(&other);
    cluster.see(&important(5));
    cluster
}

fn important(version: u64) -> api::Pod {
    let mut pod = at_version(ours("a"), version);
    pod.spec.priority = Some(100);
    pod
}

fn nominated(version: u64) -> api::Pod {
    let mut pod = important(version);
    pod.status.nominated_node_name = "n1".into();
    pod
}

fn leaving(version: u64) -> api::Pod {
    let mut pod = bound("b", "n1", version);
    pod.metadata.deletion_timestamp = Some(jiff::Timestamp::UNIX_EPOCH);
    pod
}

/// The only effect that is wanted now, and its kind.
fn next(cluster: &mut Cluster) -> (EffectId, &'static str) {
    let effects = cluster.advance();
    assert_eq!(effects.len(), 1, "{effects:?}");
    let kind = match &effects[0].op {
        Op::Nominate { node, .. } if node.is_empty() => "take back",
        Op::Nominate { node, .. } if &**node == "n1" => "nominate",
        Op::MarkVictim { uid, .. } if &**uid == "b" => "mark",
        Op::DeletePod { uid, .. } if &**uid == "b" => "delete",
        Op::Bind { node, .. } if &**node == "n1" => "bind",
        other => panic!("unexpected: {other:?}"),
    };
    (effects[0].id, kind)
}

/// Nominates the node; returns the call that marks the victim.
fn marking(cluster: &mut Cluster) -> EffectId {
    let (nomination, kind) = next(cluster);
    assert_eq!(kind, "nominate");
    assert_eq!(cluster.advance(), [], "nobody leaves before the nomination is written");
    cluster.answer_with(nomination, Outcome::Applied(None), Some(nominated(6)));
    let (mark, kind) = next(cluster);
    assert_eq!(kind, "mark");
    mark
}

/// Nominates the node and marks the victim; returns the call that deletes it.
fn deleting(cluster: &mut Cluster) -> EffectId {
    let mark = marking(cluster);
    cluster.answer(mark, Outcome::Applied(None));
    let (delete, kind) = next(cluster);
    assert_eq!(kind, "delete");
    delete
}

#[test]
fn a_victim_is_marked_and_deleted_once_and_the_pod_gets_its_node() {
    let mut cluster = full_cluster();
    let delete = deleting(&mut cluster);
    let found = "preemption: found a potential placement for pod on node n1, preempting 1 victims";
    assert_eq!(cluster.told(), [format!("FailedScheduling {FULL} {found}")]);
    cluster.answer(delete, Outcome::Applied(None));
    assert_eq!(cluster.advance(), []);
    cluster.see(&leaving(7));
    cluster.wait(Duration::from_secs(20));
    assert_eq!(cluster.advance(), []);
    let told = cluster.told();
    assert_eq!(told[1..], ["Preempted Preempted by pod a on node n1"], "it is not tried again");
    cluster.see_deleted("b");
    assert_eq!(next(&mut cluster).1, "bind");
}

#[test]
fn nobody_leaves_for_a_pod_that_was_too_large_to_be_bound() {
    let mut cluster = full_cluster();
    cluster.see_deleted("b");
    let binding = next(&mut cluster).0;
    cluster.answer(binding, refused(413));
    cluster.see(&bound("d", "n1", 6));
    cluster.advance();

    cluster.wait(Duration::from_secs(400));
    assert_eq!(cluster.advance(), []);
    assert!(cluster.told().last().unwrap().contains("too large. Recreate it"));
}

#[test]
fn nobody_leaves_if_there_is_room_by_then() {
    let mut cluster = full_cluster();
    let (nomination, _) = next(&mut cluster);
    cluster.see_node(node("n1").allocatable(&[("cpu", "2"), ("pods", "10")]).build());
    cluster.answer_with(nomination, Outcome::Applied(None), Some(nominated(6)));
    assert_eq!(next(&mut cluster).1, "bind");
}

#[test]
fn a_node_is_not_kept_for_a_pod_whose_room_a_more_important_one_takes() {
    let mut cluster = full_cluster();
    let (nomination, _) = next(&mut cluster);
    cluster.answer(nomination, Outcome::Applied(None));
    cluster.see_node(node("n1").allocatable(&[("cpu", "2"), ("pods", "10")]).build());
    let mut stays = bound("b", "n1", 6);
    stays.spec.priority = Some(100);
    cluster.see(&stays);
    let mut first = ours("first");
    first.spec.priority = Some(1000);
    cluster.see(&first);
    let effects = cluster.advance();
    assert!(matches!(&effects[0].op, Op::Bind { uid, .. } if &**uid == "first"), "{effects:?}");
    assert!(!cluster.scheduler.cache().snapshot.is_nominated("a", "n1"));
}

#[test]
fn nobody_leaves_for_a_pod_that_is_gone_or_has_a_node() {
    let check = |end: &dyn Fn(&mut Cluster)| {
        let mut cluster = full_cluster();
        let (nomination, _) = next(&mut cluster);
        end(&mut cluster);
        cluster.answer(nomination, Outcome::Applied(None));
        assert_eq!(cluster.advance(), []);
    };
    check(&|cluster| cluster.see_deleted("a"));
    check(&|cluster| {
        let mut elsewhere = important(6);
        elsewhere.spec.node_name = "n2".into();
        cluster.see(&elsewhere);
    });
}

#[test]
fn nobody_leaves_if_the_nomination_may_not_be_written() {
    let mut cluster = full_cluster();
    let (nomination, _) = next(&mut cluster);
    cluster.answer(nomination, Outcome::Unknown);
    assert_eq!(cluster.advance(), []);
    cluster.wait(Duration::from_secs(2));
    assert_eq!(next(&mut cluster).1, "nominate");
}

#[test]
fn a_nomination_that_is_refused_is_tried_again() {
    let mut cluster = full_cluster();
    let (nomination, _) = next(&mut cluster);
    cluster.answer(nomination, refused(403));
    assert_eq!(cluster.advance(), []);
    assert_eq!(
        cluster.told()[1],
        format!("FailedScheduling {FULL} preemption: failed to nominate a node: ")
    );
    for seconds in [1, 2, 4, 4] {
        cluster.wait(Duration::from_secs(seconds) - Duration::from_millis(1));
        assert_eq!(cluster.advance(), []);
        cluster.wait(Duration::from_millis(1));
        let (nomination, kind) = next(&mut cluster);
        assert_eq!(kind, "nominate");
        cluster.answer(nomination, refused(403));
    }
}

#[test]
fn a_deletion_without_an_answer_is_sent_again() {
    let mut cluster = full_cluster();
    let delete = deleting(&mut cluster);
    cluster.answer(delete, Outcome::Unknown);
    assert_eq!(cluster.advance(), []);
    cluster.wait(Duration::from_secs(2));
    assert_eq!(next(&mut cluster).1, "delete");
    // The watch shows that the first call was carried out.
    let mut cluster = full_cluster();
    let delete = deleting(&mut cluster);
    cluster.answer(delete, Outcome::Unknown);
    cluster.see(&leaving(7));
    cluster.wait(Duration::from_secs(2));
    assert_eq!(cluster.advance(), []);
}

#[test]
fn a_slow_deletion_gets_the_time_of_a_binding() {
    let mut cluster = full_cluster();
    let mut delete = deleting(&mut cluster);
    for seconds in [4, 16, 32, 32] {
        let timeout = cluster.out.iter().find(|it| it.id == delete).unwrap().answer_within;
        assert_eq!(timeout, Duration::from_secs(seconds));
        cluster.wait(timeout);
        assert_eq!(cluster.advance(), []);
        assert!(cluster.scheduler.cache().snapshot.is_nominated("a", "n1"));
        cluster.answer(delete, Outcome::Unknown);
        cluster.wait(Duration::from_secs(1));
        delete = next(&mut cluster).0;
    }
    cluster.answer(delete, Outcome::Applied(None));
    cluster.see_deleted("b");
    assert_eq!(next(&mut cluster).1, "bind");
}

#[test]
fn a_deletion_without_an_answer_is_not_sent_again_if_nobody_needs_the_room() {
    let mut cluster = full_cluster();
    let delete = deleting(&mut cluster);
    cluster.see_deleted("a");
    cluster.answer(delete, Outcome::Unknown);
    cluster.wait(Duration::from_secs(2));
    assert_eq!(cluster.advance(), []);
}

#[test]
fn a_victim_that_is_not_bound_after_all_is_not_deleted() {
    let mut cluster = Cluster::new();
    cluster.see_node(node("n1").allocatable(&[("cpu", "2"), ("pods", "10")]).build());
    for (name, node) in [("c", "n2"), ("d", "n1")] {
        let mut pod = bound(name, node, 5);
        pod.spec.priority = Some(if name == "c" { 100 } else { 0 });
        cluster.see(&pod);
    }
    cluster.see(&ours("b"));
    let (binding, kind) = next(&mut cluster);
    assert_eq!(kind, "bind");
    let large = pod("a").uid("a").requests(&[("cpu", "2")]).priority(100).scheduler_name(PROFILE);
    let large = at_version(large.build(), 5);
    cluster.see(&large);
    let (nomination, _) = next(&mut cluster);
    cluster.answer_with(nomination, Outcome::Applied(None), Some(at_version(large, 6)));
    let marks = cluster.advance();
    assert_eq!(marks.len(), 2, "{marks:?}");
    // The pod has changed, and does not fit on the node any more.
    cluster.answer(binding, refused(409));
    let get = cluster.advance().remove(0);
    let mut changed = at_version(ours("b"), 8);
    changed.spec.node_selector = [("kubernetes.io/hostname".into(), "n3".into())].into();
    cluster.answer_with(get.id, Outcome::Applied(None), Some(changed));
    marks.iter().for_each(|mark| cluster.answer(mark.id, Outcome::Applied(None)));
    let effects = cluster.advance();
    let deleted = effects.iter().filter_map(|effect| match &effect.op {
        Op::DeletePod { uid, .. } => Some(&**uid),
        _ => None,
    });
    assert_eq!(deleted.collect::<Vec<_>>(), ["d"], "{effects:?}");
}

#[test]
fn a_victim_that_another_scheduler_binds_elsewhere_is_not_deleted() {
    let mut cluster = Cluster::new();
    cluster.see_node(node("n1").allocatable(&[("cpu", "2"), ("pods", "10")]).build());
    cluster.see(&bound("c", "n2", 5));
    cluster.see(&bound("d", "n1", 5));
    cluster.see(&ours("b"));
    assert_eq!(next(&mut cluster).1, "bind");
    let large = pod("a").uid("a").requests(&[("cpu", "2")]).priority(100).scheduler_name(PROFILE);
    cluster.see(&at_version(large.build(), 5));
    let (nomination, _) = next(&mut cluster);
    cluster.answer(nomination, Outcome::Applied(None));
    let marks = cluster.advance();
    assert_eq!(marks.len(), 2, "{marks:?}");

    cluster.see(&bound("b", "n2", 8));
    marks.iter().for_each(|mark| cluster.answer(mark.id, Outcome::Applied(None)));
    let effects = cluster.advance();
    let is_of_d = |op: &Op| matches!(op, Op::DeletePod { uid, .. } if uid == "d");
    assert!(matches!(&effects[..], [only] if is_of_d(&only.op)), "{effects:?}");
}

#[test]
fn a_change_of_what_made_evictions_useless_wakes_the_pod() {
    let zoned = |name: &str, zone: &str| {
        node(name).labels(&[("zone", zone)]).allocatable(&[("cpu", "1"), ("pods", "10")]).build()
    };
    let mut cluster = Cluster::new();
    cluster.see_node(zoned("n1", "a"));
    cluster.see_node(zoned("n2", "a"));
    cluster.see(&bound("b", "n1", 5));
    let mut other = bound("c", "n2", 5);
    other.spec.priority = Some(100);
    other.metadata.labels = [("app", "db")].into_iter().collect();
    cluster.see(&other);
    let apart = pod("a").uid("a").requests(&[("cpu", "1")]).priority(100).scheduler_name(PROFILE);
    cluster.see(&at_version(apart.anti_affinity("zone", &[("app", "db")]).build(), 5));
    assert_eq!(cluster.advance(), [], "without b, a would still share its zone with c");
    cluster.wait(Duration::from_secs(20));
    cluster.see_node(zoned("n1", "b"));
    assert_eq!(next(&mut cluster).1, "nominate");
}

#[test]
fn without_the_permission_the_pod_waits_and_says_so() {
    let mut cluster = full_cluster();
    let delete = deleting(&mut cluster);
    let message = "pods \"b\" is forbidden: User \"quorate\" cannot delete resource \"pods\"";
    let reply = Reply { message: message.into(), ..Reply::new(delete, refused(403)) };
    cluster.scheduler.observe(cluster.now, Event::Reply(reply));
    assert_eq!(next(&mut cluster).1, "take back");
    let expected =
        format!("FailedScheduling {FULL} preemption: failed to evict default/b: {message}");
    assert_eq!(cluster.told().last(), Some(&expected));
    // The next attempt evicts nobody either.
    let mut relabelled = important(8);
    relabelled.spec.tolerations.push(Default::default());
    cluster.see(&relabelled);
    cluster.wait(Duration::from_secs(20));
    assert_eq!(cluster.advance(), []);
    cluster.wait(REFUSED_FOR - Duration::from_secs(20));
    assert_eq!(next(&mut cluster).1, "nominate");
}

#[test]
fn a_pod_that_cannot_be_evicted_is_replaced_by_another_one() {
    let mut cluster = full_cluster_with(1);
    let delete = deleting(&mut cluster);
    cluster.answer(delete, refused(403));
    assert_eq!(next(&mut cluster).1, "take back");
    cluster.wait(Duration::from_secs(2));
    let effects = cluster.advance();
    let next = |effect: &Effect| matches!(&effect.op, Op::Nominate { node, .. } if &**node == "n2");
    assert!(effects.iter().any(next), "{effects:?}");
}

#[test]
fn a_victim_that_is_too_large_for_the_condition_is_deleted_without_it() {
    let mut cluster = full_cluster_with(1);
    let mark = marking(&mut cluster);
    cluster.answer(mark, refused(413));
    let (delete, kind) = next(&mut cluster);
    assert_eq!(kind, "delete");
    cluster.answer(delete, Outcome::Applied(None));

    // The victim does not say that it was preempted. Still, `c` need not leave too.
    cluster.see(&leaving(7));
    cluster.wait(2 * REFUSED_FOR);
    assert_eq!(cluster.advance(), []);
    cluster.see_deleted("b");
    cluster.wait(Duration::from_secs(10));
    assert_eq!(next(&mut cluster).1, "bind");
}

#[test]
fn a_victim_stays_if_its_condition_is_forbidden_or_it_is_too_large_to_be_deleted() {
    let check = |call: fn(&mut Cluster) -> EffectId, code: u16| {
        let mut cluster = full_cluster();
        let call = call(&mut cluster);
        cluster.answer(call, refused(code));
        assert_eq!(next(&mut cluster).1, "take back", "{code}");
    };
    check(marking, 403);
    check(deleting, 413);
}

#[test]
fn after_a_restart_the_nominated_node_is_made_free() {
    let mut cluster = Cluster::new();
    cluster.see(&bound("b", "n1", 5));
    cluster.see(&bound("c", "n2", 5));
    cluster.see(&nominated(6));
    let effects = cluster.advance();
    let nominations = effects.iter().filter(|one| matches!(one.op, Op::Nominate { .. }));
    assert_eq!(nominations.count(), 1, "{effects:?}");
}

#[test]
fn a_more_important_pod_takes_the_room_over() {
    let mut cluster = full_cluster();
    let (nomination, _) = next(&mut cluster);
    let mut first = ours("first");
    first.spec.priority = Some(1000);
    cluster.see(&bound("d", "n2", 5));
    cluster.see(&first);
    let effects = cluster.advance();
    let taken_back = |effect: &Effect| match &effect.op {
        Op::Nominate { uid, node, .. } => &**uid == "a" && node.is_empty(),
        _ => false,
    };
    assert!(effects.iter().any(taken_back), "{effects:?}");
    cluster.answer(nomination, Outcome::Applied(None));
    assert_eq!(cluster.advance(), []);
}

#[test]
fn pods_that_wait_for_the_same_eviction_keep_their_nominated_node() {
    let mut cluster = full_cluster();
    let delete = deleting(&mut cluster);
    cluster.answer(delete, Outcome::Applied(None));
    cluster.see(&leaving(7));
    let mut first = ours("first");
    first.spec.priority = Some(1000);
    cluster.see(&first);
    let effects = cluster.advance();
    let takes_n1 = |effect: &Effect| match &effect.op {
        Op::Nominate { uid, node, .. } => &**uid == "first" && &**node == "n1",
        _ => false,
    };
    assert!(effects.iter().any(takes_n1), "{effects:?}");
    assert!(cluster.scheduler.cache().snapshot.is_nominated("a", "n1"));
}

#[test]
fn a_pod_that_is_being_deleted_needs_no_room() {
    let mut cluster = full_cluster();
    let delete = deleting(&mut cluster);
    cluster.answer(delete, Outcome::Applied(None));
    cluster.see(&leaving(7));
    let mut doomed = nominated(8);
    doomed.metadata.deletion_timestamp = Some(jiff::Timestamp::UNIX_EPOCH);
    cluster.see(&doomed);
    cluster.see(&ours("d"));
    cluster.wait(Duration::from_secs(2));
    cluster.advance();
    cluster.see_deleted("b");
    cluster.wait(Duration::from_secs(2));
    assert_eq!(next(&mut cluster).1, "bind");
}

#[test]
fn nobody_leaves_for_a_pod_that_cannot_use_the_room_any_more() {
    let mut cluster = full_cluster();
    let (nomination, _) = next(&mut cluster);
    let cordoned = node("n1").allocatable(&[("cpu", "1"), ("pods", "10")]).unschedulable();
    cluster.see_node(cordoned.build());
    cluster.answer_with(nomination, Outcome::Applied(None), Some(nominated(6)));
    assert_eq!(next(&mut cluster).1, "take back");
}

#[test]
fn a_pod_that_is_not_bound_elsewhere_after_all_gives_up_its_nominated_node() {
    let mut cluster = Cluster::new();
    let mut equal = bound("b", "n1", 5);
    equal.spec.priority = Some(100);
    cluster.see(&equal);
    cluster.see(&nominated(6));
    let binding = cluster.advance().remove(0);
    assert!(matches!(&binding.op, Op::Bind { node, .. } if &**node == "n2"), "{binding:?}");
    cluster.answer(binding.id, refused(413));
    assert_eq!(next(&mut cluster).1, "take back");
    // The API server shows the nomination until then.
    cluster.see(&nominated(7));
    assert!(!cluster.scheduler.cache().snapshot.is_nominated("a", "n1"));
}

#[test]
fn the_end_of_a_pod_frees_a_node_that_was_nominated_a_moment_ago() {
    let mut cluster = full_cluster();
    assert_eq!(next(&mut cluster).1, "nominate");
    cluster.see_node(node("n1").allocatable(&[("cpu", "2"), ("pods", "10")]).build());
    cluster.see(&ours("d"));
    assert_eq!(cluster.advance(), [], "the room is for a");
    cluster.see_deleted("a");
    cluster.wait(Duration::from_secs(2));
    assert_eq!(next(&mut cluster).1, "bind");
}

#[test]
fn these_tests_find_the_rare_planted_bugs() {
    check_found(Bug::EvictForNobody, nobody_leaves_for_a_pod_that_is_gone_or_has_a_node);
    check_found(Bug::EvictTwice, a_deletion_without_an_answer_is_sent_again);
    check_found(Bug::EvictWithoutRecheck, nobody_leaves_if_there_is_room_by_then);
}
