//! What wakes waiting pods and the scheduler itself, and what does not.

use super::*;
use crate::framework::{ClusterEvent, Hint};
use crate::snapshot::{NodeInfo, PodInfo, Snapshot};
use crate::testing::selector;
use crate::testing::storage::{claim, class};

#[test]
fn a_change_that_placement_does_not_depend_on_wakes_nobody() {
    let mut cluster = Cluster::new();
    for name in ["n1", "n2"] {
        let key = PodKey::new("", name);
        let gone = Event::Object(ObjectChange::Node(Change::Delete { key, uid: "".into() }));
        cluster.scheduler.observe(cluster.now, gone);
    }
    let set = |selected: &str, version: u64| {
        let mut set = api::ReplicaSet::default();
        set.metadata.name = "web".into();
        set.metadata.resource_version = version.to_string().into();
        set.spec.selector = Some(selector(&[("app", selected)]));
        Event::upsert(set)
    };
    let stateful = |replicas: i32, version: u64| {
        let mut set = api::StatefulSet::default();
        set.metadata.name = "db".into();
        set.metadata.resource_version = version.to_string().into();
        set.spec.replicas = Some(replicas);
        set.spec.template = Some(Default::default());
        Event::upsert(set)
    };
    cluster.see(&bound("b", "n9", 5));
    cluster.scheduler.observe(cluster.now, set("web", 5));
    cluster.scheduler.observe(cluster.now, stateful(3, 5));
    // Where there is no node anything may help.
    cluster.see(&ours("a"));
    cluster.advance();
    let waits = |cluster: &Cluster| cluster.scheduler.queue_lengths().unschedulable == 1;
    assert!(waits(&cluster));

    let mut running = bound("b", "n9", 6);
    running.status.phase = "Running".into();
    cluster.see(&running);
    cluster.scheduler.observe(cluster.now, set("web", 6));
    cluster.scheduler.observe(cluster.now, stateful(3, 6));
    assert!(waits(&cluster), "they tell of their status only");

    let mut relabelled = bound("b", "n9", 7);
    relabelled.metadata.labels = [("role", "primary")].into_iter().collect();
    let changes = [
        Event::upsert(relabelled),
        set("api", 7),
        stateful(5, 7),
        Event::Object(ObjectChange::ReplicaSet(Change::Delete {
            key: PodKey::new("", "web"),
            uid: "".into(),
        })),
    ];
    for change in changes {
        cluster.advance();
        assert!(waits(&cluster));
        cluster.scheduler.observe(cluster.now, change);
        assert!(!waits(&cluster));
    }
}

#[test]
fn a_pod_without_a_node_frees_no_room() {
    let mut cluster = Cluster::new();
    for pod in [bound("b", "n1", 5), bound("c", "n2", 5), ours("a")] {
        cluster.see(&pod);
    }
    let claiming = pod("d").uid("d").scheduler_name(PROFILE).claim("missing").build();
    cluster.see(&at_version(claiming, 5));
    cluster.advance();
    cluster.see_deleted("d");
    assert_eq!(cluster.scheduler.queue_lengths().unschedulable, 1);
    cluster.see_deleted("b");
    assert_eq!(cluster.scheduler.queue_lengths().unschedulable, 0);
}

#[test]
fn events_have_the_names_of_kube_scheduler() {
    let plain = || node("n1").allocatable(&[("cpu", "1")]);
    let check = |old: api::Node, new: api::Node, expected: &str| {
        let old = NodeInfo::new(&old);
        let new = NodeInfo::new(&new);
        assert_eq!(ClusterEvent::NodeUpdated { old: &old, new: &new }.label(), expected);
    };
    check(plain().unschedulable().build(), plain().build(), "NodeUpdateNodeTaint");
    let larger = node("n1").allocatable(&[("cpu", "2")]).build();
    check(plain().build(), larger, "NodeUpdateNodeAllocatable");
    check(plain().build(), plain().labels(&[("a", "b")]).build(), "NodeUpdateNodeLabel");

    let check = |old: api::Pod, new: api::Pod, expected: &str| {
        let old = PodInfo::new(&old);
        let new = PodInfo::new(&new);
        let events = [
            ClusterEvent::WaitingPodUpdated { old: &old, new: &new },
            ClusterEvent::PodUpdated { old: &old, new: &new },
        ];
        let names = events.map(|event| event.label());
        assert_eq!(names, [format!("TargetPod{expected}"), format!("AssignedPod{expected}")]);
    };
    let plain = || pod("a").requests(&[("cpu", "2")]);
    check(plain().gate("a").build(), plain().build(), "UpdatePodSchedulingGatesEliminated");
    check(plain().build(), plain().labels(&[("a", "b")]).build(), "UpdatePodLabel");
    check(plain().build(), pod("a").requests(&[("cpu", "1")]).build(), "UpdatePodScaleDown");
    check(plain().build(), pod("a").requests(&[("cpu", "3")]).build(), "UpdatePodScaleUp");
    check(plain().build(), plain().build(), "Update");
    let reported = |cpu: &str| {
        let mut pod = plain().build();
        let name = pod.spec.containers[0].name.clone();
        let allocated_resources = Some(pod.spec.containers[0].resources.requests.clone());
        let mut status =
            api::pod::ContainerStatus { name, allocated_resources, ..Default::default() };
        status.allocated_resources.as_mut().unwrap().insert("cpu".into(), cpu.parse().unwrap());
        pod.status.container_statuses = vec![status];
        pod
    };
    check(reported("3"), reported("2"), "UpdatePodScaleDown");
}

#[test]
fn room_that_is_set_aside_for_others_no_longer_is_taken_at_once() {
    let theirs = |version: u64, nominated: &str, node: &str| {
        let mut pod = at_version(ours("theirs"), version);
        pod.spec.scheduler_name = "default-scheduler".into();
        pod.spec.node_name = node.into();
        pod.status.nominated_node_name = nominated.into();
        pod
    };
    let check = |after: api::Pod| {
        let mut cluster = Cluster::new();
        cluster.see(&bound("b", "n2", 5));
        cluster.see(&theirs(5, "n1", ""));
        cluster.see(&ours("a"));
        assert_eq!(cluster.advance(), []);
        cluster.wait(Duration::from_secs(2));
        cluster.see(&after);
        let effects = cluster.advance();
        let binds = effects.iter().filter_map(|effect| match &effect.op {
            Op::Bind { node, .. } => Some(&**node),
            _ => None,
        });
        assert_eq!(binds.collect::<Vec<_>>(), ["n1"], "{:?}", after.spec.node_name);
    };
    check(theirs(6, "", ""));
    check(theirs(6, "", "n2"));
}

#[test]
fn while_a_write_has_no_answer_there_is_nothing_to_look_at() {
    let mut cluster = Cluster::new();
    let class = class("made", "a-driver").build();
    let claim = claim("data").class("made").build();
    let changes = [
        Event::upsert(class),
        Event::upsert(claim),
        Event::upsert(at_version(
            pod("a").uid("a").scheduler_name(PROFILE).claim("data").build(),
            5,
        )),
    ];
    for change in changes {
        cluster.scheduler.observe(cluster.now, change);
    }
    assert!(cluster.advance().iter().any(|effect| matches!(effect.op, Op::Write { .. })));
    cluster.wait(CALL_DEADLINE);
    let wake = cluster.scheduler.advance(cluster.now, Credit { binds: 10 }, &mut Vec::new());
    assert!(wake.is_none_or(|at| at > cluster.now), "{wake:?} at {:?}", cluster.now);
}

#[test]
fn an_event_that_a_plugin_has_no_use_for_helps_no_pod() {
    let before = PodInfo::new(&bound("b", "n1", 5));
    let after = PodInfo::new(&bound("b", "n1", 6));
    let node = NodeInfo::new(&node("n1").build());
    let snapshot = Snapshot::default();
    let events = [
        ClusterEvent::NodeAdded(&node),
        ClusterEvent::NodeUpdated { old: &node, new: &node },
        ClusterEvent::NodeRemoved(&node),
        ClusterEvent::NodeMoved { old: &node, new: None, view: &snapshot.view() },
        ClusterEvent::PodPlaced(&after),
        ClusterEvent::PodUpdated { old: &before, new: &after },
        ClusterEvent::PodRemoved(&after),
        ClusterEvent::NamespaceChanged,
        ClusterEvent::OwnerChanged,
        ClusterEvent::PolicyChanged,
    ];
    let waiting = PodInfo::new(&ours("a"));
    let mut spared = 0;
    for registration in registry().iter() {
        let Ok(built) = (registration.build)(&serde_json::Value::Null) else { continue };
        let Some(plugin) = built.set else { continue };
        for event in events.iter().filter(|event| !plugin.may_help(event)) {
            spared += 1;
            assert_eq!(plugin.hint(&waiting, event), Hint::Skip, "{} {event:?}", registration.name);
        }
    }
    assert!(spared > 0);
}

#[test]
fn a_node_that_was_set_aside_in_vain_is_free_although_the_write_is_lost() {
    let mut cluster = Cluster::new();
    let on = |name: &str, node: &str| {
        let mut pod = ours(name);
        pod.spec.node_selector = [("kubernetes.io/hostname".into(), node.into())].into();
        pod
    };
    let mut elsewhere = on("a", "n3");
    elsewhere.status.nominated_node_name = "n1".into();
    cluster.see(&elsewhere);
    let withdrawn = cluster.advance().remove(0);
    assert!(matches!(&withdrawn.op, Op::Nominate { node, .. } if node.is_empty()));
    cluster.answer(withdrawn.id, Outcome::Unknown);
    cluster.see(&on("b", "n1"));
    assert!(matches!(&cluster.advance()[0].op, Op::Bind { node, .. } if &**node == "n1"));
}
