//! Drains tight clusters on the real control plane, and compares the end with `what-if drain`.
//!
//! Each cluster has nodes and a namespace of its own, so several are drained at once.

mod upgrades;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::thread;
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::{Namespace, Node};
use rand::rngs::ChaCha8Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use crate::command::quorate;
use crate::control_plane::{node, pod, wait_for};
use crate::repair::rig::{DISKS, Rig, TIMEOUT};
use crate::storage::{HOST, ZONE, claim_spec};

const AT_ONCE: u64 = 10;
const SITE: &str = "site";
const POLL_EVERY: Duration = Duration::from_millis(500);
/// Nothing says that a pod stays pending for ever. This is longer than a member's wait and the
/// longest backoff of a scheduler together.
const STILL: Duration = Duration::from_secs(18);
/// Without this share, a forecast would pass that always says "depends on chance".
const EXACT_PERCENT_MIN: usize = 70;
const PATIENCE: &str = "4s";

struct Site<'a> {
    rig: &'a Rig,
    name: String,
    nodes: Vec<String>,
    members: BTreeSet<String>,
    pods: usize,
    /// The databases that a look has found with fewer than two members on nodes.
    stopped: RefCell<BTreeSet<String>>,
}

/// Whether a drain ends, the members that have no node then, and the databases that have stopped.
type End = (bool, BTreeSet<String>, BTreeSet<String>);

struct Compared {
    seed: u64,
    predicted: End,
    depends_on_chance: bool,
    preempts: bool,
    meets_quota: bool,
    seen: End,
}

#[test]
#[ignore = "needs the control plane"]
fn what_if_drain_says_beforehand_how_a_drain_ends() {
    judge(&play(5 * AT_ONCE, compare));
}

/// Calls `compare` with `count` seeds, unless the environment asks for others.
fn play<T: Send>(count: u64, compare: fn(&Rig, u64) -> T) -> Vec<T> {
    let number = |name, default| std::env::var(name).map_or(default, |text| text.parse().unwrap());
    let first = number("QUORATE_DRAIN_SEED", 0);
    let seeds = Mutex::new(first..first + number("QUORATE_DRAINS", count));
    let rig = Rig::start(&[], &[]);
    let defaults = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "ClusterPlacementPolicy",
        "metadata": {"name": "defaults"}, "spec": {"patience": PATIENCE},
    });
    rig.cluster.post("/apis/quorate.dev/v1alpha1/clusterplacementpolicies", &defaults).unwrap();
    for (name, value) in [("low", 0), ("middle", 100), ("high", 1000)] {
        rig.cluster.create_priority_class(name, value);
    }
    let _quorate = rig.start_quorate(&[]);
    // As in an installation, a pod shows that Quorate runs. Otherwise a dump in which the newest
    // pod has no node yet looks as if it did not.
    rig.cluster.create(&node("system").build());
    let replica = pod("default", "quorate").label("app.kubernetes.io/name", "quorate");
    rig.cluster.create(&replica.spec("nodeName", json!("system")).build());

    let all = Mutex::new(Vec::new());
    thread::scope(|scope| {
        for _ in 0..AT_ONCE {
            scope.spawn(|| {
                let next_seed = || seeds.lock().unwrap().next();
                while let Some(seed) = next_seed() {
                    let compared = compare(&rig, seed);
                    all.lock().unwrap().push(compared);
                }
            });
        }
    });
    all.into_inner().unwrap()
}

fn judge(all: &[Compared]) {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    let mut faults = Vec::new();
    for Compared { seed, predicted, depends_on_chance, preempts, meets_quota, seen } in all {
        // A stop can be too short to be seen, so a missing one only counts as not exact.
        let is_fault = (predicted.0 && !seen.0)
            || !seen.2.is_subset(&predicted.2)
            || ((predicted.0, &predicted.1) != (seen.0, &seen.1) && !depends_on_chance);
        faults.extend(is_fault.then(|| format!("seed {seed}: said {predicted:?}, saw {seen:?}")));
        let facts = [
            ("drains", true),
            ("do not end", !seen.0),
            ("leave members pending", !seen.1.is_empty()),
            ("stop a database", !seen.2.is_empty()),
            ("are said to meet a quota", *meets_quota),
            ("are said to preempt", *preempts),
            ("are said to depend on chance", *depends_on_chance),
            ("end as said", predicted == seen),
            ("end although they may not", seen.0 && !predicted.0),
        ];
        facts
            .iter()
            .for_each(|(name, holds)| *counts.entry(name).or_default() += usize::from(*holds));
    }
    println!("{counts:#?}");
    assert!(faults.is_empty(), "{}", faults.join("\n"));
    assert!(100 * counts["end as said"] >= EXACT_PERCENT_MIN * all.len());
}

fn compare(rig: &Rig, seed: u64) -> Compared {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut site = Site::create(rig, format!("d{seed}"), &mut random);
    let waiting = site.pending_members(&site.settle(None));
    let down_before = site.stopped_without(&waiting);
    site.stopped.take();
    if random.random_bool(0.4) {
        site.add_quota(&mut random);
    }
    site.nodes.shuffle(&mut random);
    let drained = &site.nodes[..if random.random_bool(0.25) { 2 } else { 1 }];

    let report = site.what_if(&["drain"], drained);
    let ends = report["nodes"].as_array().unwrap().iter().all(|node| node["blocked"] == json!([]));
    let pending = serde_json::from_value(report["pendingMembers"].clone()).unwrap();

    drained.iter().for_each(|name| site.cordon(name));
    let mut has_ended = true;
    for name in drained {
        has_ended &= site.drain(name);
    }
    let left_pending = &site.pending_members(&site.settle(None)) - &waiting;
    let stops = &databases(report["stops"].as_array().unwrap().iter().flat_map(Value::as_str))
        - &down_before;
    // Timing decides these, so either is right.
    let may_stop = databases(report["mayStop"].as_object().unwrap().keys().map(String::as_str));
    let seen = (has_ended, left_pending, &(&site.stopped.take() - &down_before) - &may_stop);
    site.delete();
    Compared {
        seed,
        predicted: (ends, pending, stops),
        meets_quota: report["pendingBecause"].to_string().contains("ResourceQuota"),
        depends_on_chance: report["dependsOnChance"] == true,
        preempts: report["preempted"] != json!([]),
        seen,
    }
}

/// The names of groups without their parts.
fn databases<'a>(groups: impl Iterator<Item = &'a str>) -> BTreeSet<String> {
    groups.map(|group| Vec::from_iter(group.split('/').take(2)).join("/")).collect()
}

impl<'a> Site<'a> {
    /// Fills four to six nodes with databases and applications, to about three quarters.
    fn create(rig: &'a Rig, name: String, random: &mut ChaCha8Rng) -> Self {
        rig.cluster.create_namespace(&name);
        let mut site = Self {
            rig,
            name,
            nodes: Vec::new(),
            members: BTreeSet::new(),
            pods: 0,
            stopped: RefCell::default(),
        };
        let mut room = 0;
        for number in 0..random.random_range(4..=6) {
            let name = format!("{}-n{number}", site.name);
            let cpus = random.random_range(3..=5);
            let host = node(&name).label(SITE, &site.name).label(ZONE, ["a", "b", "c"][number % 3]);
            rig.cluster.create(&host.resource("cpu", &cpus.to_string()).build());
            site.nodes.push(name);
            room += cpus * 1000;
        }

        let mut left = room * random.random_range(65..=88) / 100;
        for number in 0.. {
            let is_database = number < 2 || random.random_bool(0.4);
            let replicas = if is_database { 3 } else { random.random_range(2..=5) };
            let cpu = (random.random_range(5..=14) * 100).min(left / replicas);
            if cpu < 300 {
                break;
            }
            left -= cpu * replicas;
            site.add_workload(&format!("w{number}"), (is_database, replicas, cpu), random);
        }
        site
    }

    fn add_workload(
        &mut self,
        name: &str,
        (is_database, replicas, cpu): (bool, usize, usize),
        random: &mut ChaCha8Rng,
    ) {
        let program = if is_database { "etcd" } else { "web" };
        let labels = json!({
            "app.kubernetes.io/name": program, "app.kubernetes.io/component": program,
            "app.kubernetes.io/instance": name,
        });
        let selector = json!({"matchLabels": labels});
        let requests = json!({"requests": {"cpu": format!("{cpu}m")}});
        let mut pod = json!({
            "schedulerName": (["quorate", "default-scheduler"].choose(random)),
            "priorityClassName": (["low", "low", "middle", "high"].choose(random)),
            "nodeSelector": {SITE: self.name}, "terminationGracePeriodSeconds": 1,
            "containers": [{"name": program, "image": program, "resources": requests}],
        });
        if is_database && random.random_bool(0.3) {
            let apart = json!([{"topologyKey": HOST, "labelSelector": selector}]);
            pod["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"] =
                apart;
        }
        let mut spec = json!({
            "replicas": replicas, "selector": selector,
            "template": {"metadata": {"labels": labels}, "spec": pod},
        });
        if is_database {
            let claim = claim_spec(DISKS.choose(random).unwrap().0);
            spec["volumeClaimTemplates"] = json!([{"metadata": {"name": "data"}, "spec": claim}]);
            spec["podManagementPolicy"] = json!(["Parallel", "OrderedReady"].choose(random));
            self.members.extend((0..replicas).map(|at| format!("{}/{name}-{at}", self.name)));
        }

        let create = |group: &str, kind: &str, spec: Value| {
            let path = format!("/apis/{group}/v1/namespaces/{}/{kind}", self.name);
            let object = json!({"metadata": {"name": name}, "spec": spec});
            self.rig.cluster.post(&path, &object).unwrap();
        };
        if random.random_bool(0.8) {
            let budget = json!({"maxUnavailable": 1, "selector": selector});
            create("policy", "poddisruptionbudgets", budget);
        }
        create("apps", if is_database { "statefulsets" } else { "replicasets" }, spec);
        self.pods += replicas;
    }

    /// A quota that comes after the pods: with room for them, exceeded, or only for one priority.
    fn add_quota(&self, random: &mut ChaCha8Rng) {
        let high = json!({"scopeName": "PriorityClass", "operator": "In", "values": ["high"]});
        let specs = [
            json!({"hard": {"pods": 2 * self.pods}}),
            json!({"hard": {"pods": self.pods}}),
            json!({"hard": {"pods": self.pods - 1}}),
            json!({"hard": {"requests.cpu": "1"}}),
            json!({"hard": {"limits.cpu": "100"}}),
            json!({"hard": {"pods": 0}, "scopeSelector": {"matchExpressions": [high]}}),
        ];
        let quota = json!({"metadata": {"name": "quota"}, "spec": specs.choose(random)});
        let path = format!("/api/v1/namespaces/{}/resourcequotas", self.name);
        self.rig.cluster.post(&path, &quota).unwrap();
        wait_for("the status of a quota", TIMEOUT, || {
            self.list("/api/v1", "resourcequotas")[0]["status"]["used"].is_object().then_some(())
        });
    }

    fn what_if(&self, question: &[&str], nodes: &[String]) -> Value {
        let name = format!("{}.json", nodes.join("+"));
        let kept = std::env::var_os("QUORATE_DRAIN_DUMPS").map(std::path::PathBuf::from);
        let dump = kept.map_or_else(|| self.rig.plane.file(&name), |folder| folder.join(&name));
        let kubeconfig = self.rig.plane.kubeconfig("admin");
        let objects = quorate(&["dump", "--kubeconfig", kubeconfig.to_str().unwrap()]).stdout;
        std::fs::write(&dump, objects).unwrap();

        let flags = ["-o", "json", "--snapshot", dump.to_str().unwrap()];
        let mut line = [&["what-if"], question, &flags].concat();
        line.extend(nodes.iter().map(String::as_str));
        serde_json::from_slice(&quorate(&line).stdout).unwrap()
    }

    fn cordon(&self, node: &str) {
        let taint = json!({"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"});
        let cordon = json!({"spec": {"unschedulable": true, "taints": [taint]}});
        self.rig.cluster.patch::<Node>("", node, &cordon);
    }

    /// Returns whether the drain ends.
    fn drain(&self, node: &str) -> bool {
        self.settle(Some(node)).iter().all(|pod| pod["spec"]["nodeName"] != node)
    }

    /// Each database has three members, and needs two.
    fn stopped_without(&self, absent: &BTreeSet<String>) -> BTreeSet<String> {
        let sets = Vec::from_iter(absent.iter().map(|member| member.rsplit_once('-').unwrap().0));
        sets.windows(2).filter(|pair| pair[0] == pair[1]).map(|pair| pair[0].to_owned()).collect()
    }

    /// Waits until all pods run, or nothing changes any more. Meanwhile, it evicts the pods of the
    /// `drained` node as kubectl does, and then stops as soon as they are gone.
    fn settle(&self, drained: Option<&str>) -> Vec<Value> {
        let start = Instant::now();
        let mut last = (String::new(), start);
        loop {
            let pods = self.list("/api/v1", "pods");
            self.stopped.borrow_mut().extend(self.stopped_without(&self.pending_members(&pods)));
            let budgets = self.list("/apis/policy/v1", "poddisruptionbudgets");
            let is_ready = |pod: &&Value| {
                let conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
                let mut ready = conditions.filter(|condition| condition["type"] == "Ready");
                pod["metadata"]["deletionTimestamp"].is_null()
                    && ready.any(|condition| condition["status"] == "True")
            };
            let left: Vec<&Value> = pods
                .iter()
                .filter(|pod| drained.is_some_and(|node| pod["spec"]["nodeName"] == node))
                .collect();
            left.iter().for_each(|pod| self.evict(&pod["metadata"]));

            let versions = budgets.iter().map(|own| own["metadata"]["resourceVersion"].to_string());
            let state: String = pods.iter().map(state_of).chain(versions).collect();
            if state != last.0 {
                last = (state, Instant::now());
            }
            let is_done = match drained {
                Some(_) => left.is_empty(),
                None => {
                    pods.iter().filter(is_ready).count() == self.pods
                        && budgets.iter().all(|own| own["status"]["disruptionsAllowed"] == 1)
                }
            };
            // If two schedulers choose the same room, the kubelet rejects a pod, which stays.
            let is_at_rest = |pod: &Value| {
                // A nominated pod waits for its volume or its victims, which can outlast `STILL`.
                let nodes = [&pod["spec"]["nodeName"], &pod["status"]["nominatedNodeName"]];
                is_ready(&pod)
                    || nodes.into_iter().all(Value::is_null)
                    || pod["status"]["phase"] == "Failed"
            };
            if is_done || (last.1.elapsed() > STILL && pods.iter().all(is_at_rest)) {
                return pods;
            }
            assert!(start.elapsed() < TIMEOUT, "{} does not come to rest", self.name);
            thread::sleep(POLL_EVERY);
        }
    }

    /// A budget refuses some, and the next round tries them again. A second eviction could hit the
    /// successor, and its budget would miss that for two minutes.
    fn evict(&self, pod: &Value) {
        if !pod["deletionTimestamp"].is_null() {
            return;
        }
        let name = pod["name"].as_str().unwrap();
        let eviction = json!({
            "apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name},
            "deleteOptions": {"preconditions": {"uid": pod["uid"]}},
        });
        let path = format!("/api/v1/namespaces/{}/pods/{name}/eviction", self.name);
        _ = self.rig.cluster.post(&path, &eviction);
    }

    /// Also those that their StatefulSet does not create.
    fn pending_members(&self, pods: &[Value]) -> BTreeSet<String> {
        let placed = pods.iter().filter(|pod| {
            pod["spec"]["nodeName"].is_string() && pod["metadata"]["deletionTimestamp"].is_null()
        });
        let names = placed.map(|pod| pod["metadata"]["name"].as_str().unwrap());
        &self.members - &names.map(|name| format!("{}/{name}", self.name)).collect()
    }

    fn list(&self, group: &str, kind: &str) -> Vec<Value> {
        let path = format!("{group}/namespaces/{}/{kind}", self.name);
        serde_json::from_value(self.rig.cluster.get_path(&path).unwrap()["items"].take()).unwrap()
    }

    fn delete(&self) {
        self.rig.cluster.delete::<Namespace>("", &self.name);
        let is_empty = || self.list("/api/v1", "pods").is_empty().then_some(());
        wait_for("the end of a cluster's pods", TIMEOUT, is_empty);
        self.nodes.iter().for_each(|name| _ = self.rig.cluster.delete::<Node>("", name));
    }
}

/// A pod without what changes while it stays where it is. The condition of a pending pod counts the
/// nodes of all sites, so its version changes whenever another site replaces a node.
fn state_of(pod: &Value) -> String {
    let mut pod = pod.clone();
    pod["metadata"]["resourceVersion"].take();
    pod["metadata"]["managedFields"].take();
    for condition in pod["status"]["conditions"].as_array_mut().into_iter().flatten() {
        *condition = json!([condition["type"], condition["status"], condition["reason"]]);
    }
    pod.to_string()
}
