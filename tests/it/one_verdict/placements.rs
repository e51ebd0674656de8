//! Random placements, with answers that are counted here and share no code with Quorate. The test
//! of shadow mode in the library uses this file too.
//!
//! Affinities allow each database only the hosts that it has, so that commands which place it anew
//! arrive at the same placement.

use std::collections::BTreeSet;

use rand::rngs::ChaCha8Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

const HOST: &str = "kubernetes.io/hostname";

pub(crate) struct Placement {
    /// The first letter is the zone.
    pub hosts: Vec<String>,
    /// The hosts that need one power feed.
    pub feed: Vec<String>,
    pub databases: Vec<Database>,
}

/// Each needs a majority, but Quorate can only guess that of the one named `plain`. The one named
/// `client` also needs the `etcd` of its namespace.
pub(crate) struct Database {
    pub namespace: String,
    pub name: &'static str,
    hosts: Vec<String>,
}

impl Placement {
    pub(crate) fn draw(seed: u64) -> Self {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let zones = "abcde"[..*[2, 3, 3, 4, 5].choose(random).unwrap()].chars();
        let hosts: Vec<String> =
            zones.flat_map(|zone| (1..=3).map(move |n| format!("{zone}{n}"))).collect();
        let some = |count: usize, random: &mut ChaCha8Rng| {
            let mut all = hosts.clone();
            all.shuffle(random);
            // Otherwise, few databases would be safe.
            if random.random_bool(0.5) {
                all.sort_by_key(|host| host.as_bytes()[1]);
            }
            all[..count].to_vec()
        };
        let names = [("one", "etcd"), ("two", "etcd"), ("two", "client"), ("three", "plain")];
        let databases = names.map(|(namespace, name)| {
            let size = *[3, 3, 5].choose(random).unwrap();
            Database { namespace: namespace.to_owned(), name, hosts: some(size, random) }
        });
        Self { feed: some(random.random_range(1..=2), random), databases: databases.into(), hosts }
    }

    /// The zones and the feed as `what-if lose` names them, with their hosts. No database has two
    /// members on one host.
    pub(crate) fn domains(&self) -> impl Iterator<Item = (String, &[String])> {
        let zones = self.hosts.chunks(3).map(|zone| (format!("zone={}", &zone[0][..1]), zone));
        zones.chain([("feed".to_owned(), &self.feed[..])])
    }

    /// The databases that one domain stops. With `may`, also those for which that is only guessed.
    pub(crate) fn stopped(&self, may: bool) -> BTreeSet<String> {
        self.domains().flat_map(|(_, lost)| self.stopped_by(lost, may)).collect()
    }

    pub(crate) fn stopped_by(&self, lost: &[String], may: bool) -> BTreeSet<String> {
        let is_short = |database: &Database| {
            let left = database.hosts.iter().filter(|host| !lost.contains(host)).count();
            left == 0 || (2 * left < database.hosts.len() && (may || database.name != "plain"))
        };
        let stops = |own: &&Database| {
            let mut beside = self.databases.iter().filter(|other| other.namespace == own.namespace);
            is_short(own) || (own.name == "client" && beside.any(is_short))
        };
        let stopped = self.databases.iter().filter(stops);
        stopped.map(|Database { namespace, name, .. }| format!("{namespace}/{name}")).collect()
    }

    pub(crate) fn infrastructure(&self) -> Value {
        json!({"domains": [{"name": "feed"}], "hosts": [{"nodes": self.feed, "on": ["feed"]}]})
    }

    /// The nodes, and a StorageClass.
    pub(crate) fn empty_cluster(&self) -> Vec<Value> {
        let nodes = self.hosts.iter().map(|name| {
            let labels = json!({HOST: name, "topology.kubernetes.io/zone": name[..1]});
            json!({
                "apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels},
                "status": {"allocatable": {"cpu": "8", "memory": "8Gi", "pods": "50"}},
            })
        });
        let class = json!({
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "any"},
            "provisioner": "example.com", "volumeBindingMode": "WaitForFirstConsumer",
        });
        nodes.chain([class]).collect()
    }

    pub(crate) fn dump(&self) -> Vec<Value> {
        let databases =
            self.databases.iter().flat_map(|db| [db.manifests(), db.members()].concat());
        self.empty_cluster().into_iter().chain(databases).collect()
    }
}

impl Database {
    pub(crate) fn manifests(&self) -> Vec<Value> {
        let selector = json!({"matchLabels": {"set": self.name}});
        let set = json!({
            "replicas": self.hosts.len(), "selector": selector, "podManagementPolicy": "Parallel",
            "template": {"metadata": {"labels": {"set": self.name}}, "spec": self.pod_spec()},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim("")}],
        });
        let policy =
            json!({"selector": selector, "rule": "majority", "dependsOn": [{"name": "etcd"}]});
        let policy = self.object("quorate.dev/v1alpha1 PlacementPolicy", self.name, policy);
        let set = self.object("apps/v1 StatefulSet", self.name, set);
        if self.name == "client" { vec![set, policy] } else { vec![set] }
    }

    /// The pods, with their claims and volumes.
    fn members(&self) -> Vec<Value> {
        let members = self.hosts.iter().enumerate().flat_map(|(ordinal, host)| {
            let name = format!("{}-{ordinal}", self.name);
            let [data, disk] = ["data", &self.namespace].map(|first| format!("{first}-{name}"));
            let mut pod = self.object("v1 Pod", &name, self.pod_spec());
            pod["spec"]["nodeName"] = json!(host);
            pod["spec"]["volumes"] =
                json!([{"name": "data", "persistentVolumeClaim": {"claimName": data}}]);
            pod["metadata"]["ownerReferences"] = json!([{
                "apiVersion": "apps/v1", "kind": "StatefulSet", "name": self.name,
                "uid": format!("{}-{}", self.namespace, self.name), "controller": true,
            }]);
            let mut bound = self.object("v1 PersistentVolumeClaim", &data, claim(&disk));
            bound["metadata"]["annotations"] = json!({"pv.kubernetes.io/bind-completed": "yes"});
            let volume = json!({"claimRef": {"namespace": self.namespace, "name": data}});
            [self.object("v1 PersistentVolume", &disk, volume), bound, pod]
        });
        members.collect()
    }

    fn pod_spec(&self) -> Value {
        const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
        let own = json!([{"key": HOST, "operator": "In", "values": self.hosts}]);
        let apart =
            json!([{"topologyKey": HOST, "labelSelector": {"matchLabels": {"set": self.name}}}]);
        let resources = json!({"requests": {"cpu": "1"}});
        json!({
            "schedulerName": "default-scheduler",
            "containers": [{"name": "main", "image": self.name, "resources": resources}],
            "affinity": {
                "nodeAffinity": {REQUIRED: {"nodeSelectorTerms": [{"matchExpressions": own}]}},
                "podAntiAffinity": {REQUIRED: apart},
            },
        })
    }

    fn object(&self, kind: &str, name: &str, spec: Value) -> Value {
        let (version, kind) = kind.split_once(' ').unwrap();
        let metadata = json!({
            "name": name, "namespace": self.namespace, "labels": {"set": self.name},
            "uid": format!("{}-{name}", self.namespace),
        });
        json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})
    }
}

fn claim(volume: &str) -> Value {
    json!({
        "storageClassName": "any", "accessModes": ["ReadWriteOnce"], "volumeName": volume,
        "resources": {"requests": {"storage": "1Gi"}},
    })
}
