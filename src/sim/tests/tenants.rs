//! Whatever one tenant creates at a lower priority, the database of another one starts.

use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::site::{MINUTE, Site, host, member, ready};
use crate::api::{DEFAULT_SCHEDULER, Kind};
use crate::scheduler::{Event, Op};
use crate::testing::storage::{claim, class};
use crate::testing::{PodBuilder, pod};

/// All names of the tenant contain this word.
const TENANT: &str = "tenant";
const NODES: [&str; 3] = ["a1", "b1", "c1"];
/// The keys that Quorate reads on pods or writes to its own.
const KEYS: [&str; 9] = [
    "quorate.dev/hold",
    "quorate.dev/anchor",
    "quorate.dev/placeholder",
    "quorate.dev/held-for",
    "quorate.dev/member",
    "quorate.dev/wait",
    "quorate.dev/repair",
    "karpenter.sh/do-not-disrupt",
    "cluster-autoscaler.kubernetes.io/safe-to-evict",
];

/// Each node has room for one member, or for one pod of the tenant.
fn site() -> Site {
    let mut site = Site::new(None);
    site.remove_node("a2");
    NODES.into_iter().for_each(|name| site.add_node(host(name, "3")));
    site.see(Event::upsert(class("disks", "example.com").build()));
    site
}

fn of_tenant(name: &str) -> PodBuilder {
    let pod = pod(&format!("{name}-0")).namespace(TENANT).labels(&[("app", name)]);
    pod.scheduler_name(DEFAULT_SCHEDULER).requests(&[("cpu", "2")])
}

fn with_claim(site: &mut Site, pod: PodBuilder, node: &str) -> PodBuilder {
    let name = format!("{TENANT}-{node}");
    let data = claim(&name).class("disks").selected(node);
    site.see(Event::upsert(data.with(|it| it.metadata.namespace = TENANT.into()).build()));
    pod.claim(&name)
}

fn draw_policy(rng: &mut ChaCha8Rng, name: &str) -> Value {
    let mut spec = json!({
        "rule": (["untolerant", "majority", "promotion"].choose(rng)),
        "preemption": "Protect", "repair": "Disabled", "patience": "30m",
        "desiredSize": rng.random_range(1..5), "maxMembers": 1, "keys": {"cluster": "app"},
        "levels": [{"key": "kubernetes.io/hostname", "mode": "Required"}],
    });
    spec.as_object_mut().unwrap().retain(|_, _| rng.random_bool(0.5));
    spec["selector"] = json!({"matchLabels": {"app": name}});
    json!({"metadata": {"name": name, "namespace": TENANT}, "spec": spec})
}

/// Fills a node. Returns whether the pod may be a database: it has the image of one, or data.
fn draw_pod(rng: &mut ChaCha8Rng, site: &mut Site, node: &str) -> bool {
    let name = format!("{TENANT}-{node}");
    let mut pod = of_tenant(&name).priority(-5);
    for key in KEYS {
        let value = *["true", "false", "quorate", "default/db-0"].choose(rng).unwrap();
        pod = match rng.random_range(0..8) {
            0 => pod.labels(&[("app", &name), (key, value)]),
            1 => pod.with(|it| _ = it.metadata.annotations.insert(key.into(), value.into())),
            _ => pod,
        };
    }
    if rng.random_bool(0.7) {
        site.see_json(Some(Kind::PlacementPolicy), draw_policy(rng, &name));
    }
    if rng.random_bool(0.2) {
        let pending = with_claim(site, pod, node).node_selector(&[("pool", "other")]);
        site.set(pending);
        return false;
    }

    let [has_claim, has_image] = [0.2; 2].map(|chance| rng.random_bool(chance));
    pod = pod.owner(["ReplicaSet", "StatefulSet", "Job"].choose(rng).unwrap(), &name);
    if has_claim {
        pod = with_claim(site, pod, node);
    }
    if has_image {
        pod = pod.image("postgres:17");
    }
    site.set(ready(pod.on(node), true));
    has_claim || has_image
}

/// Starts the members in order. Returns how many get a node.
fn start(site: &mut Site, member: impl Fn(u32) -> PodBuilder) -> usize {
    let placed = (0..3).filter(|ordinal| {
        site.set(member(*ordinal));
        site.pass(MINUTE);
        let node = site.node_of(&format!("db-{ordinal}"));
        if !node.is_empty() {
            site.set(ready(member(*ordinal).on(&node), true));
        }
        !node.is_empty()
    });
    placed.count()
}

/// A condition or an event of the database that has a name of the tenant.
fn leak(site: &Site) -> Option<String> {
    let members = site.api.pods().filter(|pod| pod.metadata.namespace == "default");
    let conditions = members.map(|pod| json!(pod.status).to_string());
    let events = site.calls.iter().filter_map(|op| match op {
        Op::Record { note } if note.pod.namespace == "default" => Some(note.text.to_string()),
        _ => None,
    });
    conditions.chain(events).find(|text| text.contains(TENANT))
}

/// kube-scheduler would start all members, because each pod of the tenant has a lower priority.
#[test]
#[ignore = "needs more time"]
fn only_a_database_that_the_administrator_protects_is_in_the_way() {
    let mut faults = Vec::new();
    let mut blocked = 0;
    for seed in 0..200 {
        let rng = &mut ChaCha8Rng::seed_from_u64(seed);
        let mut site = site();
        let allows = rng.random_bool(0.5);
        if allows {
            let selector = json!({"matchExpressions": [{"key": "app", "operator": "Exists"}]});
            let spec = json!({"selector": selector, "preemption": "Allow"});
            let policy = json!({"metadata": {"name": "allow"}, "spec": spec});
            site.see_json(Some(Kind::ClusterPlacementPolicy), policy);
        }
        let free =
            NODES.into_iter().filter(|node| !draw_pod(rng, &mut site, node) || allows).count();
        let started = start(&mut site, |ordinal| member(ordinal).priority(1000));
        blocked += usize::from(started < NODES.len());
        if started < free {
            faults.push(format!("seed {seed}, Allow {allows}: {started} of {free} members start"));
        }
        faults.extend(leak(&site).map(|text| format!("seed {seed}: {text}")));
    }
    assert!(faults.is_empty(), "{} faults:\n{}", faults.len(), faults.join("\n"));
    assert!(blocked > 0, "no database was protected");
}

#[test]
fn a_claim_takes_no_room_on_a_node_that_its_pod_may_not_use() {
    let mut site = site();
    for node in NODES {
        site.add_node(host(node, "3").taint("databases", "", "NoSchedule"));
        let pod = with_claim(&mut site, of_tenant(node), node);
        site.set(pod);
    }
    let tolerant = |ordinal| member(ordinal).toleration("databases", "Exists", "", "");
    assert_eq!(start(&mut site, tolerant), 3);
}

#[test]
fn a_refused_eviction_names_no_pod_of_another_namespace() {
    for message in ["a webhook protects tenant-a1-0", "cannot delete resource pods in tenant"] {
        let mut site = site();
        site.refuses = |op| matches!(op, Op::DeletePod { .. });
        site.refused_with = (403, message);
        NODES.into_iter().for_each(|node| site.set(of_tenant(node).on(node)));
        assert_eq!(start(&mut site, |ordinal| member(ordinal).priority(1000)), 0);
        assert_eq!(leak(&site), None);
    }
}
