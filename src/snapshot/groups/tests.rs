//! Tests of replica groups: their intended size, and where that size comes from.

mod absent;
mod recorded;

use std::time::Instant;

use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::*;
use crate::groups::{Preset, built_in};
use crate::snapshot::{NodeInfo, Snapshot};
use crate::testing::{PodBuilder, node, pod};

fn instance(number: u32) -> PodBuilder {
    let labels = [("cnpg.io/cluster", "pg"), ("cnpg.io/podRole", "instance")];
    pod(&format!("pg-{number}")).labels(&labels).owner("Cluster", "pg")
}

fn declared_as(namespace: &str, name: &str, instances: u32) -> api::CustomResource {
    api::CustomResource {
        group: "postgresql.cnpg.io".into(),
        kind: "Cluster".into(),
        metadata: named(namespace, name),
        spec: json!({"instances": instances}),
        status: Value::Null,
    }
}

fn named(namespace: &str, name: &str) -> api::ObjectMeta {
    let uid = format!("uid of {name}").into();
    api::ObjectMeta { namespace: namespace.into(), name: name.into(), uid, ..Default::default() }
}

/// Returns a cluster with `count` instances of CloudNativePG, each on its own node.
fn instances(count: u32) -> Snapshot {
    let mut snapshot = Snapshot::default();
    let presets: Vec<Preset> = built_in().unwrap();
    snapshot.set_catalogue(Some(Catalogue::new(&presets).unwrap()));
    for number in 1..=count {
        let name = format!("n{number}");
        snapshot.set_node(NodeInfo::new(&node(&name).build()));
        snapshot.place(Arc::new(PodInfo::new(&instance(number).build())), &name.as_str().into());
    }
    snapshot
}

fn size(snapshot: &Snapshot) -> (u32, SizeSource) {
    let (_, group) = snapshot.groups().iter().next().unwrap();
    group.size(group.definition().unwrap())
}

#[test]
fn a_custom_resource_says_how_large_a_group_is_to_be() {
    let mut snapshot = instances(2);
    assert_eq!(size(&snapshot), (2, SizeSource::Ordinals));
    snapshot.set_custom_resource(&declared_as("default", "pg", 3));
    assert_eq!(size(&snapshot), (3, SizeSource::CustomResource));
    snapshot.set_custom_resource(&declared_as("default", "pg", 5));
    assert_eq!(size(&snapshot), (5, SizeSource::CustomResource));
    // The custom resource is kept when the groups are recomputed.
    let catalogue = Catalogue::new(&built_in().unwrap()).unwrap();
    snapshot.set_catalogue(Some(catalogue));
    assert_eq!(size(&snapshot), (5, SizeSource::CustomResource));
    // A resource that is scaled to zero gives no size, so the pods are counted instead.
    snapshot.set_custom_resource(&declared_as("default", "pg", 0));
    assert_eq!(size(&snapshot), (2, SizeSource::Ordinals));
}

#[test]
fn replicas_that_confirm_writes_are_needed() {
    let tolerance = |spec: Value| {
        let mut snapshot = instances(3);
        let text = json!({"metadata": {"name": "pg", "uid": "u"}, "spec": spec}).to_string();
        let mut declared: api::CustomResource = serde_json::from_str(&text).unwrap();
        declared.metadata.namespace = "default".into();
        (declared.group, declared.kind) = ("postgresql.cnpg.io".into(), "Cluster".into());
        snapshot.set_custom_resource(&declared);
        let (_, group) = snapshot.groups().iter().next().unwrap();
        group.rule(group.definition().unwrap(), 3).tolerance(3)
    };
    let synchronous = |number: u32, durability: &str| {
        let synchronous = json!({"method": "any", "number": number, "dataDurability": durability});
        json!({"instances": 3, "postgresql": {"synchronous": synchronous}})
    };
    assert_eq!(tolerance(json!({"instances": 3})), 2);
    assert_eq!(tolerance(synchronous(1, "required")), 1);
    assert_eq!(tolerance(synchronous(2, "required")), 0);
    assert_eq!(tolerance(synchronous(2, "preferred")), 2);
    assert_eq!(tolerance(json!({"instances": 3, "minSyncReplicas": 1})), 2);
}

#[test]
fn a_group_counts_as_a_quorum_while_it_needs_three_domains() {
    let other = GroupKey::first_of(&"other".into());
    let mut snapshot = instances(1);
    let mut declared = declared_as("default", "pg", 3);
    snapshot.set_custom_resource(&declared);
    assert!(!snapshot.groups().has_other_quorum(&other));

    declared.spec["postgresql"] = json!({"synchronous": {"method": "any", "number": 1}});
    snapshot.set_custom_resource(&declared);
    let (own, _) = snapshot.groups().iter().next().unwrap();
    assert!(snapshot.groups().has_other_quorum(&other) && !snapshot.groups().has_other_quorum(own));

    snapshot.remove_pod(&instance(1).build().metadata.uid);
    assert!(!snapshot.groups().has_other_quorum(&other));
}

#[test]
fn a_custom_resource_that_is_deleted_says_nothing_more() {
    let mut snapshot = instances(2);
    let declared = declared_as("default", "pg", 3);
    assert!(snapshot.set_custom_resource(&declared));
    // An update of only the status is not reported as a change.
    let mut later = declared.clone();
    later.metadata.resource_version = "8".into();
    assert!(!snapshot.set_custom_resource(&later));
    let key = PodKey::new("default", "pg");
    assert!(!snapshot.remove_custom_resource(&key, &"uid of a Pooler of this name".into()));
    assert_eq!(size(&snapshot), (3, SizeSource::CustomResource));
    assert!(snapshot.remove_custom_resource(&key, &declared.metadata.uid));
    assert_eq!(size(&snapshot), (2, SizeSource::Ordinals));
}

#[test]
fn pools_that_members_name_say_together_how_large_a_group_is_to_be() {
    let mut snapshot = instances(0);
    snapshot.set_node(NodeInfo::new(&node("n1").build()));
    let broker = |pool: &str, number: u32| {
        let labels = [
            ("strimzi.io/kind", "Kafka"),
            ("strimzi.io/cluster", "events"),
            ("strimzi.io/broker-role", "true"),
            ("strimzi.io/pool-name", pool),
        ];
        let pod = pod(&format!("events-{pool}-{number}")).labels(&labels).build();
        Arc::new(PodInfo::new(&pod))
    };
    let pool = |name: &str, replicas: u32| api::CustomResource {
        status: Value::Null,
        group: "kafka.strimzi.io".into(),
        kind: "KafkaNodePool".into(),
        metadata: named("default", name),
        spec: json!({"replicas": replicas}),
    };
    snapshot.set_custom_resource(&pool("fast", 3));
    snapshot.place(broker("fast", 0), &"n1".into());
    assert_eq!(size(&snapshot), (3, SizeSource::CustomResource));
    // The resource of the second pool is still unknown, so the declared size is not used.
    let slow = broker("slow", 3);
    snapshot.place(slow.clone(), &"n1".into());
    assert_eq!(size(&snapshot), (2, SizeSource::Ordinals));
    snapshot.set_custom_resource(&pool("slow", 2));
    assert_eq!(size(&snapshot), (5, SizeSource::CustomResource));
    snapshot.remove_pod(&slow.uid);
    assert_eq!(size(&snapshot), (3, SizeSource::CustomResource));
}

#[test]
fn a_custom_resource_of_another_name_namespace_or_kind_says_nothing() {
    let check = |other: api::CustomResource| {
        let mut snapshot = instances(2);
        snapshot.set_custom_resource(&other);
        assert_eq!(size(&snapshot), (2, SizeSource::Ordinals), "{other:?}");
    };
    check(declared_as("default", "other", 3));
    check(declared_as("other", "pg", 3));
    check(api::CustomResource { kind: "Pooler".into(), ..declared_as("default", "pg", 3) });
    check(api::CustomResource { group: "db.io".into(), ..declared_as("default", "pg", 3) });
}

#[test]
fn a_shard_of_valkey_has_its_replicas_and_a_primary() {
    let mut snapshot = Snapshot::default();
    snapshot.set_catalogue(Some(Catalogue::new(&built_in().unwrap()).unwrap()));
    snapshot.set_node(NodeInfo::new(&node("n1").build()));
    snapshot.set_custom_resource(&api::CustomResource {
        status: Value::Null,
        group: "valkey.io".into(),
        kind: "ValkeyCluster".into(),
        metadata: named("default", "kv"),
        spec: json!({"shards": 3, "replicas": 2}),
    });
    let labels = [
        ("valkey.io/cluster", "kv"),
        ("valkey.io/shard-index", "0"),
        ("valkey.io/node-index", "0"),
    ];
    let pod = pod("kv-0-0").labels(&labels).build();
    snapshot.place(Arc::new(PodInfo::new(&pod)), &"n1".into());
    let sizes: Vec<(String, u32)> = snapshot
        .groups()
        .iter()
        .map(|(key, group)| (key.part.to_string(), group.size(group.definition().unwrap()).0))
        .collect();
    assert_eq!(sizes, [("masters".to_owned(), 3), ("shards/0".to_owned(), 3)]);
}

fn info(pod: PodBuilder) -> Arc<PodInfo> {
    Arc::new(PodInfo::new(&pod.build()))
}

/// Returns the name of each group's database, with the names of its pending members.
fn waiting(snapshot: &Snapshot) -> Vec<(String, Vec<String>)> {
    let groups = snapshot.groups().iter().map(|(key, group)| {
        let names = group.waiting.values().map(|pod| pod.key.name.to_string());
        (key.cluster.to_string(), names.collect())
    });
    groups.collect()
}

#[test]
fn members_that_wait_are_known_until_they_are_placed_gone_or_of_another_group() {
    let check = |snapshot: &Snapshot, expected: &[(&str, &[&str])]| {
        let expected = expected.iter().map(|(cluster, names)| {
            (cluster.to_string(), names.iter().map(ToString::to_string).collect())
        });
        assert_eq!(waiting(snapshot), expected.collect::<Vec<(String, Vec<String>)>>());
    };
    let mut snapshot = instances(1);
    let second = info(instance(2));
    let third = info(instance(3));
    snapshot.set_waiting(&second);
    snapshot.set_waiting(&third);
    check(&snapshot, &[("pg", &["pg-2", "pg-3"])]);
    assert_eq!(size(&snapshot), (3, SizeSource::Ordinals));
    // Pending members are kept when the groups are recomputed.
    snapshot.set_catalogue(Some(Catalogue::new(&built_in().unwrap()).unwrap()));
    check(&snapshot, &[("pg", &["pg-2", "pg-3"])]);
    snapshot.place(second.clone(), &"n1".into());
    snapshot.unset_waiting(&second);
    check(&snapshot, &[("pg", &["pg-3"])]);
    // The labels of a pod change while it is pending.
    snapshot.unset_waiting(&third);
    let labels = [("cnpg.io/cluster", "other"), ("cnpg.io/podRole", "instance")];
    let moved = info(instance(3).labels(&labels));
    snapshot.set_waiting(&moved);
    check(&snapshot, &[("other", &["pg-3"]), ("pg", &[])]);
    // A group is removed when its last member stops waiting without getting a node.
    snapshot.unset_waiting(&moved);
    check(&snapshot, &[("pg", &[])]);
}

/// Returns a member of the group `db`. `name` has the form `SET-ORDINAL`, and `role` is the label
/// with which an operator marks the primary.
fn server(name: &str, role: Option<&str>) -> Arc<PodInfo> {
    let mut labels = vec![("app", "db")];
    labels.extend(role.map(|role| ("role", role)));
    let (set, _) = name.rsplit_once('-').unwrap();
    info(pod(name).labels(&labels).owner("StatefulSet", set))
}

const PART: &str = "name: servers, cluster: app, role: {key: role, primary: [primary]}, \
    initialPrimary: ordinal0, rule: majority, why: raft";

fn servers() -> Snapshot {
    let mut snapshot = Snapshot::default();
    let preset = crate::testing::preset(PART);
    snapshot.set_catalogue(Some(Catalogue::new(&[preset]).unwrap()));
    snapshot
}

#[test]
#[ignore = "needs more time"]
fn primaries_and_shared_hosts_are_those_of_a_recount_whoever_comes_and_goes() {
    let mut chance = ChaCha8Rng::seed_from_u64(3);
    let mut snapshot = servers();
    let mut seen = BTreeSet::new();
    for _ in 0..800 {
        let set = ["a", "b", "c"][chance.random_range(0..3)];
        let name = format!("{set}-{}", chance.random_range(0..25));
        let role = [None, None, None, Some("primary"), Some("replica")][chance.random_range(0..5)];
        let server = server(&name, role);
        // About 65 of the 75 pods exist at a time, so the group keeps crossing `SHARING_MAX`.
        if chance.random_bool(0.13) {
            snapshot.remove_pod(&server.uid);
        } else {
            snapshot.place(server, &format!("n{}", chance.random_range(0..40)).into());
        }
        let hosts: Vec<NodeIndex> = (0..40).map(NodeIndex::from_usize).collect();
        let figures = |snapshot: &Snapshot| {
            let groups = snapshot.groups();
            let widths = hosts.iter().map(|host| groups.scatter_width(*host));
            (groups.primaries().to_vec(), widths.collect::<Vec<_>>())
        };
        let kept = figures(&snapshot);
        let catalogue = snapshot.groups().catalogue().cloned();
        snapshot.set_catalogue(catalogue);
        assert_eq!(kept, figures(&snapshot));
        seen.insert(kept.0.iter().map(|(_, count)| *count).sum::<u32>());
    }
    assert!(seen.len() > 2, "{seen:?}");
}

#[test]
#[ignore = "needs more time"]
fn thousands_of_members_of_one_group_are_taken_in_quickly() {
    let time = |groups: usize| {
        let mut snapshot = servers();
        let pods = (0..5_000).map(|number| server(&format!("db-{number}"), None));
        let pods: Vec<Arc<PodInfo>> = pods.collect();
        let start = Instant::now();
        for members in pods.chunks(pods.len() / groups) {
            for (number, pod) in members.iter().enumerate() {
                snapshot.set_waiting(pod);
                snapshot.place(pod.clone(), &format!("n{}", number % 1_000).into());
                snapshot.unset_waiting(pod);
            }
            members.iter().for_each(|pod| _ = snapshot.remove_pod(&pod.uid));
        }
        assert_eq!(snapshot.groups().iter().count(), 0);
        start.elapsed()
    };
    let ratio = time(1).div_duration_f64(time(1_000));
    println!("one large group takes {ratio:.1} times as long as many small ones");
    // If each change scanned all members, the ratio would be in the hundreds.
    assert!(ratio < 20.0, "{ratio}");
}

#[test]
fn a_pod_that_the_controller_does_not_own_is_no_member_whatever_its_labels() {
    let mut snapshot = instances(3);
    let bare = instance(4).with(|pod| pod.metadata.owner_references.clear());
    let of_others = instance(5).with(|pod| pod.metadata.owner_references.clear());
    for decoy in [bare, of_others.owner("ReplicaSet", "pg")] {
        snapshot.place(Arc::new(PodInfo::new(&decoy.build())), &"n1".into());
    }
    let mut members: Vec<usize> =
        snapshot.groups().iter().map(|(_, group)| group.members.len()).collect();
    members.sort_unstable();
    assert_eq!(members, [1, 1, 3]);
}

#[test]
fn restored_siblings_stay_one_database_while_their_stateful_sets_come_and_go() {
    let restored = |set: &str| {
        let name = format!("{set}-0");
        let pod = pod(&name).labels(&[("statefulset.kubernetes.io/pod-name", &name)]).image("etcd");
        pod.with(|pod| pod.spec.subdomain = "kv".into()).build()
    };
    let check = |snapshot: &Snapshot, expected: &[(&str, usize, u32)]| {
        let groups = snapshot.groups().iter().map(|(key, group)| {
            (&*key.cluster, group.pods().count(), group.size(group.definition().unwrap()).0)
        });
        assert_eq!(Vec::from_iter(groups), expected);
    };
    let mut snapshot = instances(0);
    let pods = ["x", "y", "z"].map(|set| Arc::new(PodInfo::new(&restored(set))));
    snapshot.place(pods[0].clone(), &"n1".into());
    check(&snapshot, &[("x", 1, 1)]);
    pods[1..].iter().for_each(|pod| snapshot.set_waiting(pod));
    check(&snapshot, &[("kv", 3, 3)]);

    for name in ["y", "x", "z"] {
        let spec = json!({"serviceName": "kv", "template": restored(name)});
        let set = json!({"metadata": named("default", name), "spec": spec});
        snapshot.set_stateful_set(&serde_json::from_value(set).unwrap());
        check(&snapshot, &[("kv", 3, 3)]);
    }
    for name in ["x", "y", "z"] {
        snapshot.remove_stateful_set(&PodKey::new("default", name));
        check(&snapshot, &[("kv", 3, 3)]);
    }
    pods[1..].iter().for_each(|pod| snapshot.unset_waiting(pod));
    check(&snapshot, &[("x", 1, 1)]);
}

#[test]
fn a_change_of_health_is_stored_and_wakes_no_pod() {
    let mut snapshot = Snapshot::default();
    let green = declared_as("default", "pg", 3);
    let red = api::CustomResource { status: json!({"health": "red"}), ..green.clone() };
    assert!(snapshot.set_custom_resource(&green));
    assert!(!snapshot.set_custom_resource(&red));
    let stored = snapshot.groups().custom_resources(&api::Object::key(&red));
    assert_eq!(stored[0].status, red.status);
}
