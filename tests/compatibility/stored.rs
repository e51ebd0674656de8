//! A new leader takes over the pods that a release has left in the cluster.

use std::time::Duration;

use quorate::internal::api;
use quorate::internal::model::Instant;
use quorate::internal::plugins::registry;
use quorate::internal::scheduler::recording::{Reader, replay};
use quorate::internal::scheduler::{Credit, Event, Op};
use quorate::internal::testing::{NodeBuilder, node, pod};
use serde_json::{Value, json};

use super::read;

const RELEASE: &str = "1ead4f7";

fn stored(file: &str) -> api::Pod {
    serde_json::from_str(&read(RELEASE, file)).unwrap()
}

fn host(name: &str) -> NodeBuilder {
    node(name).allocatable(&[("cpu", "2"), ("pods", "10")])
}

fn calls(node: NodeBuilder, pods: &[&api::Pod]) -> Vec<Op> {
    let pods = pods.iter().map(|&pod| Event::upsert(pod.clone()));
    calls_after([Event::upsert(node.build())].into_iter().chain(pods))
}

/// What a scheduler with the recorded settings does in its first seconds.
fn calls_after(events: impl Iterator<Item = Event>) -> Vec<Op> {
    let recording = read(RELEASE, "recording.jsonl");
    let first_line = recording.split_inclusive('\n').next().unwrap();
    let (header, reader) = Reader::open(first_line.as_bytes()).unwrap();
    let registry = registry();
    let configuration = header.configuration(&registry).unwrap();
    let mut scheduler = header.scheduler(&configuration, &registry).unwrap();
    replay(reader, &mut scheduler).unwrap();

    let start = Instant(0);
    events.for_each(|event| scheduler.observe(start, event));
    scheduler.observe(start, Event::Synced);
    let mut effects = Vec::new();
    for time in (0..20).map(Duration::from_secs) {
        scheduler.advance(start.plus(time), Credit { binds: 1 }, &mut effects);
    }
    effects.into_iter().map(|effect| effect.op).collect()
}

fn is_deleted(stored: &api::Pod, node: NodeBuilder) -> bool {
    let calls = calls(node, &[stored]);
    calls.iter().any(|op| matches!(op, Op::DeletePod { uid, .. } if *uid == stored.metadata.uid))
}

#[test]
fn a_hold_keeps_its_room_for_its_member() {
    let hold = stored("hold.json");
    let is_bound = |name: &str| {
        let pod = pod(name).uid("new").scheduler_name("quorate").requests(&[("cpu", "2")]).build();
        calls(host("b1"), &[&hold, &pod]).iter().any(|op| matches!(op, Op::Bind { .. }))
    };
    assert_eq!(["db-1", "other"].map(is_bound), [true, false]);
}

#[test]
fn a_hold_for_a_volume_stays_until_its_member_is_gone() {
    let list: Value = serde_json::from_str(&read("d8f43412", "volume.json")).unwrap();
    let is_ended_without = |gone: &[&str]| {
        let items = list["items"].as_array().unwrap().iter();
        let items = items.filter(|item| !gone.iter().any(|name| item["metadata"]["name"] == *name));
        let calls = calls_after(items.map(|item| {
            let kind = item["kind"].as_str().unwrap();
            serde_json::from_str(&json!({"Object": {kind: {"Upsert": item}}}).to_string()).unwrap()
        }));
        calls.iter().any(|op| matches!(op, Op::DeletePod { .. }))
    };
    assert!(!is_ended_without(&[]));
    assert!(is_ended_without(&["etcd", "etcd-0"]));
}

#[test]
fn an_anchor_stays_until_its_node_is_cordoned() {
    let anchor = stored("anchor.json");
    assert!(!is_deleted(&anchor, host("c2")));
    assert!(is_deleted(&anchor, host("c2").unschedulable()));
}

#[test]
fn a_placeholder_whose_member_is_gone_is_deleted() {
    assert!(is_deleted(&stored("placeholder.json"), host("b1")));
}
