//! What goes wrong with the pods of one tenant concerns nobody else.

use std::time::Duration;

use super::*;
use crate::scheduler::binder::binding::{ANSWER_MAX, CONFLICTS_MAX};
use crate::scheduler::binder::load::{
    CALLS_MAX, IN_DOUBT_MAX, NAMESPACE_CALLS_MAX, OWNER_CALLS_MAX, SLOW_AFTER,
};
use crate::scheduler::{nominations, rejections};
use crate::testing::PodBuilder;

fn roomy() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.see_node(node("big").allocatable(&[("cpu", "9000"), ("pods", "9000")]).build());
    cluster
}

fn in_namespace(namespace: &str, name: &str) -> PodBuilder {
    let uid = format!("{namespace}.{name}");
    pod(name).namespace(namespace).uid(&uid).scheduler_name(PROFILE)
}

fn many(cluster: &mut Cluster, namespace: &str, count: u32) {
    for number in 0..count {
        cluster.see(&in_namespace(namespace, &format!("p{number:03}")).build());
    }
}

/// Lets the scheduler decide until it has no more to do.
fn decide(cluster: &mut Cluster) -> Vec<Effect> {
    let mut all = Vec::new();
    loop {
        let effects = cluster.advance_with(Credit { binds: 1000 });
        if effects.is_empty() {
            return all;
        }
        all.extend(effects);
    }
}

fn namespaces(effects: &[Effect]) -> Vec<&str> {
    let bindings = effects.iter().filter_map(|effect| match &effect.op {
        Op::Bind { pod, .. } => Some(&*pod.namespace),
        _ => None,
    });
    bindings.collect()
}

#[test]
fn a_namespace_without_answers_holds_up_nobody_else() {
    let mut cluster = roomy();
    many(&mut cluster, "bad", 100);
    let posts = decide(&mut cluster);
    assert_eq!(posts.len(), NAMESPACE_CALLS_MAX as usize);
    cluster.see(&in_namespace("good", "a").build());
    assert_eq!(namespaces(&decide(&mut cluster)), ["good"]);
    // Neither do its bindings in doubt, nor fences that come to nothing.
    for post in &posts {
        cluster.answer(post.id, Outcome::Unknown);
    }
    let fences = decide(&mut cluster);
    assert!(fences.iter().all(|effect| matches!(effect.op, Op::Fence { .. })), "{fences:?}");
    for fence in &fences {
        cluster.answer(fence.id, refused(403));
    }
    cluster.see(&in_namespace("good", "b").build());
    assert_eq!(namespaces(&decide(&mut cluster)), ["good"]);
    // Each pod that is settled makes room for one that was held.
    cluster.wait(Duration::from_secs(1));
    let fences = decide(&mut cluster);
    assert_eq!(fences.len(), NAMESPACE_CALLS_MAX as usize);
    cluster.answer(fences[0].id, refused(404));
    assert_eq!(namespaces(&decide(&mut cluster)), ["bad"]);
}

#[test]
fn a_controller_without_answers_leaves_room_to_the_rest_of_its_namespace() {
    let mut cluster = roomy();
    for number in 0..100 {
        let pod = in_namespace("x", &format!("p{number:03}")).owner("StatefulSet", "bad");
        cluster.see(&pod.build());
    }
    assert_eq!(decide(&mut cluster).len(), OWNER_CALLS_MAX as usize);
    cluster.see(&in_namespace("x", "other").owner("StatefulSet", "good").build());
    assert_eq!(decide(&mut cluster).len(), 1);
}

#[test]
fn slow_calls_leave_their_place_to_others() {
    let mut cluster = roomy();
    for name in ["a", "b", "c"] {
        many(&mut cluster, name, NAMESPACE_CALLS_MAX);
    }
    // Nothing else may happen until then.
    for calls in [CALLS_MAX as usize, 0] {
        let mut out = Vec::new();
        let wake = cluster.scheduler.advance(cluster.now, Credit { binds: 1000 }, &mut out);
        assert_eq!((out.len(), wake), (calls, Some(cluster.now.plus(SLOW_AFTER))));
    }
    cluster.wait(SLOW_AFTER);
    assert_eq!(decide(&mut cluster).len(), NAMESPACE_CALLS_MAX as usize);
}

#[test]
fn nothing_is_decided_while_bindings_of_many_namespaces_are_in_doubt() {
    let mut cluster = roomy();
    for number in 0..IN_DOUBT_MAX / NAMESPACE_CALLS_MAX {
        many(&mut cluster, &format!("n{number}"), NAMESPACE_CALLS_MAX);
    }
    let mut posts = Vec::new();
    while posts.len() < IN_DOUBT_MAX as usize {
        posts.extend(decide(&mut cluster));
        cluster.wait(SLOW_AFTER);
    }
    posts.iter().for_each(|post| cluster.answer(post.id, Outcome::Unknown));
    let fences = decide(&mut cluster);
    cluster.see(&in_namespace("good", "a").build());
    assert_eq!(namespaces(&decide(&mut cluster)), [""; 0]);
    cluster.wait(SLOW_AFTER);
    assert_eq!(namespaces(&decide(&mut cluster)), [""; 0]);
    cluster.answer(fences[0].id, refused(404));
    assert_eq!(namespaces(&decide(&mut cluster)), ["good"]);
}

#[test]
fn a_pod_that_is_held_for_long_is_told_why_once() {
    let mut cluster = roomy();
    many(&mut cluster, "bad", NAMESPACE_CALLS_MAX + 1);
    decide(&mut cluster);
    assert_eq!(cluster.told(), [""; 0], "the API server has had no time to answer");
    cluster.wait(SLOW_AFTER);
    cluster.see(&in_namespace("bad", "z").build());
    decide(&mut cluster);
    let text = "FailedScheduling waiting until the API server answers earlier bindings of \
                namespace bad";
    assert_eq!(cluster.told(), [text]);
}

#[test]
fn a_refused_binding_holds_up_its_pod_alone_and_its_event_has_the_words_of_the_api_server() {
    for code in [400, 401, 403, 422, 500] {
        let mut cluster = roomy();
        many(&mut cluster, "bad", 10);
        let posts = decide(&mut cluster);
        for post in &posts {
            let reply = Reply { message: "no".into(), ..Reply::new(post.id, refused(code)) };
            cluster.scheduler.observe(cluster.now, Event::Reply(reply));
        }
        cluster.see(&in_namespace("good", "a").build());
        assert_eq!(namespaces(&decide(&mut cluster)), ["good"]);
        let text = "running Bind plugin \"DefaultBinder\": no";
        assert_eq!(cluster.told()[0], format!("FailedScheduling {text}"));
        let condition = cluster.out.iter().find_map(|effect| match &effect.op {
            Op::PatchCondition { condition, .. } => Some(condition.clone()),
            _ => None,
        });
        let condition = condition.unwrap();
        assert_eq!((&*condition.reason, &*condition.message), ("SchedulerError", text));
        cluster.wait(Duration::from_secs(1));
        assert_eq!(decide(&mut cluster).len(), posts.len(), "after their back-off");
    }
}

#[test]
fn a_binding_without_an_answer_has_more_time_when_it_is_tried_again() {
    let mut cluster = Cluster::new();
    let (mut post, _) = posted(&mut cluster);
    for (version, seconds) in (6..).zip([4, 16, 32, 32]) {
        assert_eq!(post.answer_within, Duration::from_secs(seconds));
        cluster.answer(post.id, Outcome::Unknown);
        let fence = cluster.advance().remove(0);
        let fenced = Some(at_version(ours("a"), version));
        cluster.answer_with(fence.id, Outcome::Applied(None), fenced);
        cluster.advance();
        cluster.wait(Duration::from_secs(10));
        post = cluster.advance().remove(0);
    }
    assert_eq!(post.answer_within, ANSWER_MAX);
    let text = "running Bind plugin \"DefaultBinder\": the API server did not answer within 4s";
    assert_eq!(cluster.told()[0], format!("FailedScheduling {text}"));
}

#[test]
fn a_pod_that_changes_all_the_time_is_posted_again_at_once_and_not_for_ever() {
    let mut cluster = Cluster::new();
    let (mut post, _) = posted(&mut cluster);
    for version in 6..u64::from(CONFLICTS_MAX) + 6 {
        cluster.answer(post.id, refused(409));
        let get = cluster.advance().remove(0);
        let changed = Some(at_version(ours("a"), version));
        cluster.answer_with(get.id, Outcome::Applied(None), changed);
        post = cluster.advance().remove(0);
        let Op::Bind { resource_version, .. } = &post.op else { panic!("{post:?}") };
        assert_eq!(**resource_version, *version.to_string());
    }
    cluster.answer(post.id, refused(409));
    let get = cluster.advance().remove(0);
    cluster.answer_with(get.id, Outcome::Applied(None), Some(at_version(ours("a"), 999)));
    assert_eq!(cluster.advance(), []);
    cluster.wait(Duration::from_secs(1));
    assert_eq!(cluster.advance().len(), 1, "after its back-off");
}

#[test]
fn a_rejection_by_a_kubelet_costs_the_node_only_pods_of_its_controller() {
    let check = |sent_by_us: bool, rejected: &[&str], pod: PodBuilder, avoids: bool| {
        let mut cluster = Cluster::new();
        for namespace in rejected {
            let mut victim = in_namespace(namespace, "a").owner("StatefulSet", "db");
            if sent_by_us {
                let only = [("kubernetes.io/hostname", "n1")];
                victim = victim.node_selector(&only);
                cluster.see(&victim.clone().build());
                assert_eq!(cluster.advance().len(), 1);
            }
            let mut victim = at_version(victim.on("n1").build(), 6);
            cluster.see(&victim);
            victim.metadata.resource_version = "7".into();
            let reason =
                if *namespace == "x" { "OutOfcpu" } else { "VolumeAttachmentLimitExceeded" };
            (victim.status.phase, victim.status.reason) = ("Failed".into(), reason.into());
            cluster.see(&victim);
        }
        // Without the rejection n1 is the better one.
        cluster.see(&bound("load", "n2", 5));
        cluster.see(&pod.clone().build());
        let posts = cluster.advance();
        let Op::Bind { node, .. } = &posts[0].op else { panic!("{posts:?}") };
        assert_eq!(&**node == "n2", avoids, "{rejected:?}");
        // Where it is the only one, nobody waits.
        let only = [("kubernetes.io/hostname", "n1")];
        cluster.see(&in_namespace("x", "pinned").node_selector(&only).build());
        assert_eq!(cluster.advance().len(), 1);
        if avoids {
            cluster.wait(rejections::COUNTS_FOR);
            cluster.see(&pod.uid("later").with(|pod| pod.metadata.name = "later".into()).build());
            let posts = cluster.advance();
            let Op::Bind { node, .. } = &posts[0].op else { panic!("{posts:?}") };
            assert_eq!(&**node, "n1");
        }
    };
    let same = || in_namespace("x", "b").owner("StatefulSet", "db");
    check(true, &["x"], same(), true);
    check(true, &["x"], in_namespace("x", "b").owner("StatefulSet", "other"), false);
    check(true, &["x"], in_namespace("y", "b").owner("StatefulSet", "db"), false);
    check(true, &["x", "y"], in_namespace("z", "b"), true);
    check(false, &["x", "y"], same(), false);
}

#[test]
fn a_nomination_by_others_counts_while_pods_leave_the_node() {
    let mut cluster = Cluster::new();
    cluster.see(&bound("full", "n2", 5));
    let mut leaving = bound("leaving", "n1", 5);
    leaving.spec.containers.clear();
    leaving.metadata.deletion_timestamp = Some(jiff::Timestamp::UNIX_EPOCH);
    cluster.see(&leaving);
    let mut foreign = at_version(pod("f").uid("f").requests(&[("cpu", "1")]).build(), 5);
    foreign.spec.scheduler_name = "volcano".into();
    foreign.status.nominated_node_name = "n1".into();
    cluster.see(&foreign);
    cluster.see(&ours("a"));
    for _ in 0..100 {
        assert_eq!(cluster.advance(), []);
        cluster.wait(nominations::COUNTS_FOR);
    }
    cluster.see_deleted("leaving");
    assert_eq!(cluster.advance(), [], "it is about to be bound");
    cluster.wait(nominations::COUNTS_FOR);
    assert_eq!(cluster.advance().len(), 1);
    // Nobody brings it back by a change of something else.
    foreign.metadata.resource_version = "9".into();
    cluster.see(&foreign);
    cluster.see_deleted("a");
    cluster.see(&at_version(ours("b"), 10));
    assert_eq!(cluster.advance().len(), 1);
}

#[test]
fn a_pod_with_large_annotations_gets_no_explanation() {
    let check = |bytes: usize, explains: bool| {
        let mut cluster = Cluster::new();
        cluster.scheduler = cluster.scheduler.with_reasons(Default::default());
        let mut pod = ours("a");
        pod.metadata.annotations.insert("k".into(), "x".repeat(bytes - 1).into());
        cluster.see(&pod);
        let posts = cluster.advance();
        let Op::Bind { reasons, .. } = &posts[0].op else { panic!("{posts:?}") };
        assert_eq!(reasons.is_some(), explains, "{bytes}");
        // One that is too large as a whole is tried without it at once.
        cluster.answer(posts[0].id, refused(413));
        let again = cluster.advance();
        assert_eq!(again.len(), usize::from(explains));
        let mut without = again.iter().map(|effect| &effect.op);
        assert!(without.all(|op| matches!(op, Op::Bind { reasons: None, .. })));
        // Then nothing helps but a change of the pod.
        again.iter().for_each(|post| cluster.answer(post.id, refused(413)));
        cluster.wait(Duration::from_secs(60));
        assert_eq!(cluster.advance(), []);
        // The pod does not wait for its turn, so no event may blame other pods.
        let told = cluster.told();
        assert!(told.iter().all(|event| event.starts_with("FailedScheduling")), "{told:?}");
        pod.metadata.resource_version = "9".into();
        pod.spec.priority = Some(1);
        cluster.see(&pod);
        assert_eq!(cluster.advance().len(), 1);
    };
    check(128 << 10, true);
    check((128 << 10) + 1, false);
    check(256 << 10, false);
}
