//! Bindings, and calls whose outcome is unknown.

pub(super) mod preparing;

use super::*;

#[test]
fn nothing_is_decided_before_every_kind_was_listed() {
    let registry = registry();
    let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
    let mut scheduler = Scheduler::new(&configuration, &registry, 7).unwrap();
    let mut out = Vec::new();
    let pod = Box::new(ours("a"));
    scheduler.observe(Instant::default(), Event::Object(ObjectChange::Pod(Change::Upsert(pod))));
    scheduler.advance(Instant::default(), Credit { binds: 1 }, &mut out);
    assert_eq!(out, []);
}

#[test]
fn a_binding_carries_uid_and_version_and_a_deadline() {
    let mut cluster = Cluster::new();
    let (effect, node) = posted(&mut cluster);
    assert_eq!(effect.not_after, cluster.now.plus(CALL_DEADLINE));
    let expected = Op::Bind {
        pod: PodKey::new("default", "a"),
        uid: "a".into(),
        resource_version: "5".into(),
        node: node.as_str().into(),
        reasons: None,
    };
    assert_eq!(effect.op, expected);
    cluster.answer(effect.id, Outcome::Applied(None));
    cluster.see(&bound("a", &node, 6));
    assert_eq!(cluster.advance(), []);
    assert_eq!(cluster.state("a"), Some(&PodState::Bound));
    assert_eq!(cluster.told(), [format!("Scheduled Successfully assigned default/a to {node}")]);
}

#[test]
fn pods_of_other_schedulers_are_left_alone_and_count() {
    let mut cluster = Cluster::new();
    let mut other = ours("other");
    other.spec.scheduler_name = "default-scheduler".into();
    cluster.see(&other);
    cluster.see(&bound("b", "n1", 5));
    let (_, node) = posted(&mut cluster);
    assert_eq!(node, "n2");
    assert_eq!(cluster.advance(), []);
}

#[test]
fn without_credit_nothing_is_decided() {
    let mut cluster = Cluster::new();
    cluster.see(&ours("a"));
    cluster.see(&ours("b"));
    assert_eq!(cluster.advance_with(Credit { binds: 0 }), []);
    assert_eq!(cluster.advance_with(Credit { binds: 1 }).len(), 1);
    assert_eq!(cluster.advance_with(Credit { binds: 1 }).len(), 1);
}

#[test]
fn a_pod_that_fits_nowhere_says_why_once_and_is_bound_when_there_is_room() {
    let mut cluster = Cluster::new();
    cluster.see(&bound("b", "n1", 5));
    cluster.see(&bound("c", "n2", 5));
    cluster.see(&ours("a"));
    assert_eq!(cluster.advance(), []);
    let why = "0/2 nodes are available: 2 Insufficient cpu. preemption: 0/2 nodes are available: 2 \
               No preemption victims found for incoming pod.";
    assert_eq!(cluster.told(), [format!("FailedScheduling {why}")]);
    let patches = cluster.out.iter().filter(|e| matches!(e.op, Op::PatchCondition { .. })).count();
    assert_eq!(patches, 1);
    assert_eq!(cluster.scheduler.refusals("a")[0].nodes, 2);
    cluster.wait(Duration::from_secs(2));
    cluster.see_deleted("b");
    let effects = cluster.advance();
    assert!(matches!(&effects[0].op, Op::Bind { node, .. } if &**node == "n1"), "{effects:?}");
}

#[test]
fn our_own_condition_coming_back_wakes_nobody() {
    let mut cluster = Cluster::new();
    cluster.see(&bound("b", "n1", 5));
    cluster.see(&bound("c", "n2", 5));
    cluster.see(&ours("a"));
    cluster.advance();
    let mut told = at_version(ours("a"), 9);
    told.status.conditions.push(api::PodCondition {
        type_: "PodScheduled".into(),
        status: "False".into(),
        reason: "Unschedulable".into(),
        message: "0/2 nodes are available: 2 Insufficient cpu.".into(),
        last_transition_time: None,
    });
    cluster.see(&told);
    cluster.wait(Duration::from_secs(5));
    cluster.advance();
    assert_eq!(cluster.told().len(), 1);
}

#[test]
fn an_unknown_outcome_keeps_the_reservation_until_a_fence_succeeds() {
    let mut cluster = Cluster::new();
    let (post, node) = posted(&mut cluster);
    cluster.see(&ours("b"));
    cluster.answer(post.id, Outcome::Unknown);
    let effects = cluster.advance();
    let expected = Op::Fence {
        pod: PodKey::new("default", "a"),
        uid: "a".into(),
        resource_version: "5".into(),
        value: node.as_str().into(),
    };
    assert_eq!(effects[0].op, expected);
    // The other pod got the other node, because the first one still counts on its own.
    assert!(matches!(&effects[1].op, Op::Bind { node: other, .. } if **other != *node));
    assert!(matches!(cluster.state("a"), Some(PodState::Unknown { .. })));
    // The fence proves that the pod is unbound: it is tried again at its new version.
    cluster.answer_with(effects[0].id, Outcome::Applied(None), Some(at_version(ours("a"), 6)));
    assert_eq!(cluster.state("a"), Some(&PodState::Pending));
    assert_eq!(cluster.advance(), []);
    cluster.wait(Duration::from_secs(1));
    let again = cluster.advance();
    let Op::Bind { resource_version, node: second, .. } = &again[0].op else { panic!("{again:?}") };
    assert_eq!((&**resource_version, &**second), ("6", &*node));
}

#[test]
fn a_fence_that_fails_is_tried_again_after_longer_and_longer() {
    let mut cluster = Cluster::new();
    let (post, _) = posted(&mut cluster);
    cluster.answer(post.id, Outcome::Unknown);
    let mut fence = cluster.advance().remove(0);
    for seconds in [1, 2, 4, 4] {
        cluster.answer(fence.id, Outcome::Unknown);
        cluster.wait(Duration::from_millis(seconds * 1000 - 1));
        assert_eq!(cluster.advance(), [], "before {seconds} s");
        cluster.wait(Duration::from_millis(1));
        fence = cluster.advance().remove(0);
        assert!(matches!(fence.op, Op::Fence { .. }));
    }
}

#[test]
fn a_refused_fence_is_settled_by_looking_up_the_pod() {
    let check = |found: Option<api::Pod>, expected: Option<PodState>| {
        let mut cluster = Cluster::new();
        let (post, _) = posted(&mut cluster);
        cluster.answer(post.id, Outcome::Unknown);
        let fence = cluster.advance().remove(0);
        cluster.answer(fence.id, refused(409));
        let get = cluster.advance().remove(0);
        assert!(matches!(get.op, Op::GetPod { .. }));
        let outcome = if found.is_some() { Outcome::Applied(None) } else { refused(404) };
        cluster.answer_with(get.id, outcome, found);
        assert_eq!(cluster.state("a").cloned(), expected);
    };
    let (_, chosen) = posted(&mut Cluster::new());
    let elsewhere = if chosen == "n1" { "n2" } else { "n1" };
    // Wherever it has landed, it counts there before the watch shows it.
    check(Some(bound("a", &chosen, 6)), Some(PodState::Bound));
    check(Some(bound("a", elsewhere, 6)), Some(PodState::Bound));
    check(None, Some(PodState::Pending));
}

#[test]
fn a_conflict_with_our_own_status_write_is_posted_again_at_once() {
    let mut cluster = Cluster::new();
    let (post, node) = posted(&mut cluster);
    cluster.answer(post.id, refused(409));
    let get = cluster.advance().remove(0);
    cluster.answer_with(get.id, Outcome::Applied(None), Some(at_version(ours("a"), 8)));
    let again = cluster.advance().remove(0);
    let Op::Bind { resource_version, node: second, .. } = &again.op else { panic!("{again:?}") };
    assert_eq!((&**resource_version, &**second), ("8", &*node));
}

#[test]
fn a_conflict_with_a_changed_pod_is_decided_anew() {
    let mut cluster = Cluster::new();
    let (post, _) = posted(&mut cluster);
    cluster.answer(post.id, refused(409));
    let get = cluster.advance().remove(0);
    let mut changed = at_version(ours("a"), 8);
    changed.metadata.labels = [("shard", "2")].into_iter().collect();
    changed.spec.node_selector = [("kubernetes.io/hostname".into(), "n3".into())].into();
    cluster.answer_with(get.id, Outcome::Applied(None), Some(changed));
    assert_eq!(cluster.advance(), [], "its new selector matches no node");
    assert_eq!(cluster.state("a"), Some(&PodState::Pending));
}

#[test]
fn a_binding_is_posted_again_only_where_the_node_still_fits() {
    let mut cluster = Cluster::new();
    let (post, node) = posted(&mut cluster);
    cluster.answer(post.id, refused(409));
    let get = cluster.advance().remove(0);
    let other = if node == "n1" { "n2" } else { "n1" };
    cluster.see(&bound("rival", &node, 7));
    cluster.answer_with(get.id, Outcome::Applied(None), Some(at_version(ours("a"), 8)));
    let again = cluster.advance().remove(0);
    assert!(matches!(&again.op, Op::Bind { node, .. } if &**node == other), "{again:?}");
}

#[test]
fn too_many_requests_pause_everybody_and_keep_the_reservation() {
    let mut cluster = Cluster::new();
    let (post, node) = posted(&mut cluster);
    cluster.see(&ours("b"));
    let patience = Some(Duration::from_secs(3));
    cluster.answer(post.id, Outcome::Refused { code: 429, retry_after: patience });
    assert_eq!(cluster.advance(), []);
    assert!(matches!(cluster.state("a"), Some(PodState::Assumed { .. })));
    cluster.wait(Duration::from_secs(3));
    let effects = cluster.advance();
    assert!(matches!(&effects[0].op, Op::Bind { node: again, .. } if **again == *node));
    assert_eq!(effects.len(), 2);
}

#[test]
fn a_binding_that_got_429_is_fenced_before_its_pod_gets_another_node() {
    // What happens to the node during the pause, or what the second POST is answered.
    let check = |node_is_taken: bool, second: Option<Outcome>| {
        let mut cluster = Cluster::new();
        let (post, node) = posted(&mut cluster);
        cluster.answer(post.id, refused(429));
        assert_eq!(cluster.scheduler.in_doubt(), 1);
        if node_is_taken {
            cluster.see(&bound("rival", &node, 7));
        }
        cluster.wait(Duration::from_secs(1));
        let mut next = cluster.advance().remove(0);
        if let Some(second) = second {
            assert!(matches!(next.op, Op::Bind { .. }), "{next:?}");
            cluster.answer(next.id, second);
            next = cluster.advance().remove(0);
        }
        let Op::Fence { resource_version, .. } = &next.op else { panic!("no fence: {next:?}") };
        assert_eq!(&**resource_version, "5");
        assert!(matches!(cluster.state("a"), Some(PodState::Unknown { .. })));
        cluster.answer_with(next.id, Outcome::Applied(None), Some(at_version(ours("a"), 8)));
        assert_eq!(cluster.scheduler.in_doubt(), 0);
        cluster.wait(Duration::from_secs(10));
        assert!(matches!(cluster.advance()[0].op, Op::Bind { .. }));
    };
    check(true, None);
    check(false, Some(refused(403)));
    check(false, Some(Outcome::NotSent));
    check(false, Some(Outcome::Unknown));
}

#[test]
fn a_binding_that_got_429_needs_no_fence_once_its_pod_has_changed() {
    let mut cluster = Cluster::new();
    let (post, node) = posted(&mut cluster);
    cluster.answer(post.id, refused(429));
    cluster.see(&at_version(ours("a"), 6));
    cluster.see(&bound("rival", &node, 7));
    cluster.wait(Duration::from_secs(1));
    let again = cluster.advance().remove(0);
    assert!(matches!(&again.op, Op::Bind { node: other, .. } if **other != *node), "{again:?}");
}

#[test]
fn other_answers_give_the_reservation_up() {
    let check = |outcome: Outcome, comes_back_at_once: bool| {
        let mut cluster = Cluster::new();
        let (post, _) = posted(&mut cluster);
        cluster.answer(post.id, outcome.clone());
        assert_eq!(cluster.state("a"), Some(&PodState::Pending), "{outcome:?}");
        assert_eq!(!cluster.advance().is_empty(), comes_back_at_once, "{outcome:?}");
    };
    check(Outcome::NotSent, true);
    check(refused(404), false);
    check(refused(403), false);
    check(refused(422), false);
}

#[test]
fn a_deleted_pod_ends_its_binding_and_frees_its_room() {
    let mut cluster = Cluster::new();
    let (post, _) = posted(&mut cluster);
    cluster.see_deleted("a");
    assert_eq!((cluster.scheduler.in_flight(), cluster.state("a")), (0, None));
    cluster.answer(post.id, refused(404));
    assert_eq!(cluster.advance(), []);
}

#[test]
fn a_recreated_pod_is_another_pod() {
    let mut cluster = Cluster::new();
    let (post, _) = posted(&mut cluster);
    let mut new = at_version(ours("a"), 9);
    new.metadata.uid = "a2".into();
    cluster.see(&new);
    // The old pod's reservation is gone; the answer to its binding changes nothing.
    cluster.answer(post.id, refused(409));
    let effects = cluster.advance();
    assert!(matches!(&effects[0].op, Op::Bind { uid, .. } if &**uid == "a2"), "{effects:?}");
    assert_eq!(effects.len(), 1);
}

#[test]
fn a_binding_that_the_watch_does_not_show_is_looked_up() {
    let mut cluster = Cluster::new();
    let (post, _) = posted(&mut cluster);
    cluster.answer(post.id, Outcome::Applied(None));
    assert_eq!(cluster.advance(), []);
    cluster.wait(CONFIRM_DEADLINE);
    let effects = cluster.advance();
    assert!(matches!(effects[0].op, Op::GetPod { .. }));
    assert!(matches!(cluster.state("a"), Some(PodState::Assumed { .. })));
}

#[test]
fn a_pod_whose_claim_is_missing_is_not_bound_and_the_event_names_the_claim() {
    let mut cluster = Cluster::new();
    cluster.see(&pod("a").uid("a").scheduler_name(PROFILE).claim("data").build());
    assert_eq!(cluster.advance(), []);
    assert!(cluster.told()[0].contains("persistentvolumeclaim \"data\" not found"));
}

#[test]
fn a_gated_pod_is_not_tried_and_a_deleting_one_is_dropped() {
    let mut cluster = Cluster::new();
    let mut gated = ours("a");
    gated.spec.scheduling_gates.push(api::SchedulingGate { name: "later".into() });
    cluster.see(&gated);
    let mut deleting = ours("b");
    deleting.metadata.deletion_timestamp = Some(jiff::Timestamp::UNIX_EPOCH);
    cluster.see(&deleting);
    assert_eq!(cluster.advance(), []);
    assert_eq!(cluster.told(), ["FailedScheduling skip schedule deleting pod: default/b"]);
    cluster.see(&at_version(ours("a"), 6));
    assert_eq!(cluster.advance().len(), 1);
}

#[test]
fn equal_input_gives_equal_effects_and_another_seed_may_not() {
    let run = || {
        let mut cluster = Cluster::new();
        for name in ["a", "b", "c"] {
            cluster.see(&ours(name));
        }
        cluster.advance();
        (cluster.out, cluster.scheduler.decisions_hash())
    };
    assert_eq!(run(), run());
}

#[test]
fn an_answer_does_not_bring_back_a_pod_that_is_gone() {
    let mut cluster = Cluster::new();
    let (post, _) = posted(&mut cluster);
    cluster.answer(post.id, refused(409));
    let get = cluster.advance().remove(0);
    cluster.see_deleted("a");
    cluster.answer_with(get.id, Outcome::Applied(None), Some(at_version(ours("a"), 6)));
    assert_eq!(cluster.scheduler.cache().len(), 0);
    assert_eq!(cluster.advance(), []);
}

#[test]
fn an_answer_of_another_pod_of_the_name_ends_the_one_that_was_asked_for() {
    let mut cluster = Cluster::new();
    let (post, _) = posted(&mut cluster);
    cluster.answer(post.id, refused(409));
    let get = cluster.advance().remove(0);
    let mut other = at_version(ours("a"), 8);
    other.metadata.uid = "a2".into();
    cluster.answer_with(get.id, Outcome::Applied(None), Some(other));
    // Whether the other one is still there the watch will show.
    assert_eq!(cluster.scheduler.cache().len(), 0);
    assert_eq!(cluster.scheduler.in_flight(), 0);
}

#[test]
fn an_answer_about_a_known_successor_counts_unless_the_watch_is_ahead() {
    let check = |answered_version: u64, expected: &str| {
        let successor = |version| {
            let mut pod = at_version(ours("a"), version);
            pod.metadata.uid = "a2".into();
            pod
        };
        let mut cluster = Cluster::new();
        let (post, _) = posted(&mut cluster);
        cluster.answer(post.id, refused(409));
        let get = cluster.advance().remove(0);
        cluster.see(&successor(8));
        cluster.answer_with(get.id, Outcome::Applied(None), Some(successor(answered_version)));
        assert_eq!(&*cluster.scheduler.cache().pod("a2").unwrap().resource_version, expected);
    };
    check(9, "9");
    check(7, "8");
}

#[test]
fn a_binding_is_posted_again_only_when_patience_and_credit_allow_it() {
    let mut cluster = Cluster::new();
    cluster.see(&ours("b"));
    let impatient = cluster.advance().remove(0);
    let (post, _) = posted(&mut cluster);
    cluster.answer(post.id, Outcome::Unknown);
    let fence = cluster.advance().remove(0);
    let retry_after = Some(Duration::from_secs(5));
    cluster.answer(impatient.id, Outcome::Refused { code: 429, retry_after });
    cluster.answer_with(fence.id, Outcome::Applied(None), Some(at_version(ours("a"), 6)));
    assert_eq!(cluster.advance(), [], "the API server asked for patience");
    cluster.wait(Duration::from_secs(5));
    assert_eq!(cluster.advance_with(Credit { binds: 0 }), [], "there is no credit");
    assert_eq!(cluster.advance_with(Credit { binds: 1 }).len(), 1);
    assert_eq!(cluster.advance_with(Credit { binds: 1 }).len(), 1);
    assert_eq!(cluster.advance(), []);
}

#[test]
fn room_that_was_set_aside_wakes_who_waits_for_it_when_the_pod_lands_elsewhere() {
    let mut cluster = Cluster::new();
    let (_, node) = posted(&mut cluster);
    let other = if node == "n1" { "n2" } else { "n1" };
    let mut waiting = ours("b");
    waiting.spec.node_selector = [("kubernetes.io/hostname".into(), node.as_str().into())].into();
    cluster.see(&waiting);
    assert_eq!(cluster.advance(), [], "the room is set aside");
    cluster.see(&bound("a", other, 6));
    cluster.wait(Duration::from_secs(1));
    assert!(matches!(&cluster.advance()[0].op, Op::Bind { node: to, .. } if **to == *node));
}

#[test]
fn patience_is_had_also_if_the_pod_that_was_refused_is_gone() {
    let mut cluster = Cluster::new();
    let (post, _) = posted(&mut cluster);
    cluster.see_deleted("a");
    let retry_after = Some(Duration::from_secs(5));
    cluster.answer(post.id, Outcome::Refused { code: 429, retry_after });
    cluster.see(&ours("b"));
    assert_eq!(cluster.advance(), []);
    cluster.wait(Duration::from_secs(5));
    assert_eq!(cluster.advance().len(), 1);
}

#[test]
fn the_size_of_a_group_follows_the_object_that_declares_it() {
    let mut cluster = Cluster::new();
    let labels = [("cnpg.io/cluster", "pg"), ("cnpg.io/podRole", "instance")];
    cluster.see(&pod("pg-1").uid("a").labels(&labels).on("n1").build());
    let mut check = |change: Change<api::CustomResource>, expected: u32| {
        // As a recording has it, too.
        let written =
            serde_json::to_string(&Event::Object(ObjectChange::CustomResource(change))).unwrap();
        cluster.scheduler.observe(cluster.now, serde_json::from_str(&written).unwrap());
        let snapshot = &cluster.scheduler.cache().snapshot;
        let (_, group) = snapshot.groups().iter().next().unwrap();
        assert_eq!(group.size(group.definition().unwrap()).0, expected, "{written}");
    };
    let declared = |instances: u32| {
        let text = format!(
            r#"{{"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster",
                "metadata": {{"name": "pg", "namespace": "default", "uid": "u"}},
                "spec": {{"instances": {instances}}}}}"#
        );
        Change::Upsert(serde_json::from_str(&text).unwrap())
    };
    check(declared(3), 3);
    check(declared(5), 5);
    check(Change::Delete { key: PodKey::new("default", "pg"), uid: "u".into() }, 1);
}
