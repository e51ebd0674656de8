//! What a binding says of why its node was chosen.

use super::*;
use crate::placement::{HOST, Topology, ZONE};
use crate::scheduler::Reasons;
use crate::scheduler::reasons::{GroupReasons, LevelReasons};

/// Three nodes of one zone each, and a scheduler that says why.
fn explaining(says_why: bool) -> Cluster {
    let mut cluster = Cluster::new();
    if says_why {
        cluster.scheduler = cluster.scheduler.with_reasons(Topology::default());
    }
    for number in 1..4 {
        let name = format!("n{number}");
        let zone = format!("zone-{number}");
        let labels = [(HOST, &*name), (ZONE, &*zone)];
        let node = node(&name).labels(&labels).allocatable(&[
            ("cpu", "4"),
            ("memory", "9Gi"),
            ("pods", "10"),
        ]);
        cluster.see_node(node.build());
    }
    cluster
}

fn member(name: &str) -> api::Pod {
    let pod = pod(name).uid(name).owner("StatefulSet", "db").requests(&[("cpu", "1")]);
    at_version(pod.scheduler_name(PROFILE).build(), 5)
}

/// Places members of a database one after the other; returns nodes and reasons.
fn placed(cluster: &mut Cluster, members: usize) -> Vec<(String, Option<Reasons>)> {
    let mut placed = Vec::new();
    for number in 0..members {
        cluster.see(&member(&format!("db-{number}")));
        let bind = cluster.advance().remove(0);
        cluster.answer(bind.id, Outcome::Applied(None));
        let Op::Bind { node, reasons, .. } = bind.op else { panic!("{bind:?}") };
        placed.push((node.to_string(), reasons.map(|reasons| *reasons)));
    }
    placed
}

#[test]
fn a_binding_says_why_its_node_was_chosen() {
    let mut cluster = explaining(true);
    let placed = placed(&mut cluster, 3);
    let (_, first) = &placed[0];
    let first = first.as_ref().unwrap();
    assert_eq!((first.nodes, first.feasible), (3, 3));
    assert_eq!(first.total, first.scores.values().sum::<i64>());
    assert!(first.scores.contains_key("NodeResourcesFit"), "{first:?}");
    let next = first.next.as_ref().unwrap();
    assert!(next.total <= first.total && *next.node != *placed[0].0, "{first:?}");
    // The two others are refused: their zones would have two of three.
    let (node, last) = &placed[2];
    let last = last.as_ref().unwrap();
    assert_eq!((last.feasible, last.total, last.next.is_none()), (1, 0, true));
    let level = |level: &str, domain: String| LevelReasons {
        level: level.into(),
        domain: domain.into(),
        voters: 1,
        max: 1,
    };
    let levels = vec![level(ZONE, node.replace('n', "zone-")), level(HOST, node.clone())];
    let group = GroupReasons { group: "default/db".to_owned(), rack: None, levels };
    assert_eq!(last.groups, [group]);
}

#[test]
fn a_binding_names_the_scarce_room_that_it_has_left() {
    let mut cluster = explaining(true);
    let second = node("n4").labels(&[(HOST, "n4"), (ZONE, "zone-1")]);
    cluster
        .see_node(second.allocatable(&[("cpu", "4"), ("memory", "9Gi"), ("pods", "10")]).build());
    let (_, reasons) = placed(&mut cluster, 1).remove(0);
    assert!(reasons.unwrap().avoided[0].contains("a failure domain with little room"));
}

#[test]
fn to_say_why_changes_no_decision_and_is_said_only_where_it_is_wanted() {
    let mut one = explaining(true);
    let mut other = explaining(false);
    let told = placed(&mut one, 4);
    let untold = placed(&mut other, 4);
    let nodes = |placed: &[(String, Option<Reasons>)]| -> Vec<String> {
        placed.iter().map(|(node, _)| node.clone()).collect()
    };
    assert_eq!(nodes(&told), nodes(&untold));
    assert_eq!(one.scheduler.decisions_hash(), other.scheduler.decisions_hash());
    assert!(untold.iter().all(|(_, reasons)| reasons.is_none()));
}

#[test]
fn a_binding_that_is_posted_again_says_the_same() {
    let mut cluster = explaining(true);
    cluster.see(&member("db-0"));
    let first = cluster.advance().remove(0);
    cluster.answer(first.id, Outcome::Refused { code: 429, retry_after: None });
    cluster.wait(Duration::from_secs(2));
    let again = cluster.advance().remove(0);
    let reasons = |effect: &Effect| match &effect.op {
        Op::Bind { reasons: Some(reasons), .. } => reasons.clone(),
        other => panic!("{other:?}"),
    };
    assert_eq!(reasons(&first), reasons(&again));
}
