//! A restore creates the pods one at a time and without owners, and their StatefulSet later.

use serde_json::json;

use super::holds::{SECOND, holds};
use super::site::{MINUTE, Site, host, ready, web};
use crate::api::{Kind, OwnerReference};
use crate::placement::ZONE;
use crate::scheduler::Event;
use crate::testing::storage::claim;
use crate::testing::{PodBuilder, pod};

/// A pod of the etcd `kv`, which no preset knows.
fn restored(ordinal: u32) -> PodBuilder {
    let name = format!("kv-{ordinal}");
    let labels =
        [("app.kubernetes.io/instance", "db"), ("statefulset.kubernetes.io/pod-name", &name)];
    let pod = pod(&name).labels(&labels).scheduler_name("quorate").image("etcd");
    pod.requests(&[("cpu", "2")]).claim(&format!("data-{ordinal}"))
}

fn adopt(site: &mut Site, ordinal: u32) {
    let name = format!("kv-{ordinal}");
    let stored = site.api.pods().find(|pod| pod.metadata.name == name).unwrap().clone();
    let owner = OwnerReference {
        api_version: "apps/v1".into(),
        kind: "StatefulSet".into(),
        name: "kv".into(),
        uid: "kv".into(),
        controller: Some(true),
    };
    site.set(restored(ordinal).with(|pod| {
        *pod = stored;
        pod.metadata.owner_references = vec![owner];
    }));
}

/// `kv-0` runs in zone a, and `kv-1` has just come. Zone b is full, and so is zone c.
fn second_member() -> Site {
    let mut site = Site::new(None);
    for name in ["b1", "c1"] {
        site.add_node(host(name, "2"));
        site.set(web(&format!("web-{name}"), name));
    }
    site.add_volume(0, &["a"]);
    let created = site.ago(0);
    let data = claim("data-0").class("disks").bound_to("data-0");
    site.see(Event::upsert(data.with(|it| it.metadata.creation_timestamp = created).build()));
    site.set(restored(0).on("a1").with(|pod| pod.metadata.creation_timestamp = created));
    site.see(Event::upsert(claim("data-1").class("disks").build()));
    site.set(restored(1));
    site.pass(MINUTE);
    site
}

#[test]
fn the_second_restored_member_waits_for_a_safe_zone_also_while_it_is_adopted() {
    let mut site = second_member();
    assert_eq!(site.node_of("kv-1"), "");

    let template = restored(0).with(|pod| pod.spec.volumes.clear()).build();
    let set = json!({
        "metadata": {"name": "kv", "namespace": "default", "uid": "kv"},
        "spec": {"replicas": 3, "template": template},
    });
    site.see_json(Some(Kind::StatefulSet), set);
    for ordinal in [0, 1] {
        adopt(&mut site, ordinal);
        site.pass(10 * SECOND);
        assert_eq!(site.node_of("kv-1"), "");
    }
    site.add_node(host("b1", "8"));
    site.pass(10 * SECOND);
    assert_eq!(site.node_of("kv-1"), "b1");
}

#[test]
fn a_policy_that_is_restored_later_applies_to_the_member_that_waits() {
    let mut site = second_member();
    site.add_policy(json!({"levels": [{"key": ZONE, "mode": "Required"}]}));
    site.pass(20 * MINUTE);
    assert_eq!(site.node_of("kv-1"), "");
}

#[test]
fn no_place_is_held_for_the_return_of_a_pod_without_an_owner() {
    let mut site = Site::new(None);
    site.add_volume(0, &["a"]);
    site.set(ready(restored(0).on("a1"), true));
    site.set(ready(restored(0).on("a1"), true).terminating());
    site.pass(SECOND);
    assert_eq!(holds(&site), [""; 0]);
}
