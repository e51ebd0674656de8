//! The Kubernetes objects of a drawn cluster, with the labels and rules of each operator.

use serde_json::{Value, json};

use super::cluster::{Cluster, Database, Engine, Host, Members};

const LEVELS: [&str; 3] = ["topology.kubernetes.io/zone", "topology.kubernetes.io/rack", HOST];
const HOST: &str = "kubernetes.io/hostname";
const DRIVER: &str = "disk.example.com";
const STORAGE: &str = "storage.k8s.io/v1";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";

fn object(api: &str, kind: &str, path: &str, mut fields: Value) -> Value {
    let (namespace, name) = path.split_once('/').unwrap_or(("", path));
    fields["apiVersion"] = json!(api);
    fields["kind"] = json!(kind);
    fields["metadata"]["name"] = json!(name);
    if !namespace.is_empty() {
        fields["metadata"]["namespace"] = json!(namespace);
        fields["metadata"]["uid"] = json!(format!("{kind}-{namespace}-{name}"));
    }
    fields
}

fn container(image: &str, cpu: u32, memory: u32) -> Value {
    let requests = json!({"cpu": format!("{cpu}m"), "memory": format!("{memory}Mi")});
    let resources = json!({"requests": (cpu > 0).then_some(requests)});
    json!([{"name": "main", "image": image, "resources": resources}])
}

fn among(key: &str, values: &[&str]) -> Value {
    json!({"matchExpressions": [{"key": key, "operator": "In", "values": values}]})
}

/// With `is_hard`, the members have the constraints that an expert would write.
pub fn objects(cluster: &Cluster, is_hard: bool) -> Vec<Value> {
    let disks = cluster.value("disks");
    let provisioner = if disks == "static" { "kubernetes.io/no-provisioner" } else { DRIVER };
    let class = json!({"provisioner": provisioner, "volumeBindingMode": "WaitForFirstConsumer"});
    let driver = json!({"spec": {"storageCapacity": disks == "local"}});
    let mut all = vec![
        object(STORAGE, "StorageClass", "disk", class),
        object(STORAGE, "CSIDriver", DRIVER, driver),
    ];
    for (number, host) in cluster.hosts.iter().enumerate() {
        all.extend(node(cluster, host));
        all.extend(storage(disks, host, number % 2 == 0));
    }
    for database in &cluster.databases {
        (0..database.size).for_each(|member| all.extend(database.member(cluster, member, is_hard)));
    }
    all
}

fn node(cluster: &Cluster, host: &Host) -> Vec<Value> {
    let name = &host.domains[2];
    let levels = LEVELS.into_iter().zip(&host.domains).filter(|(_, value)| !value.is_empty());
    let mut labels: Value = levels.map(|(key, value)| (key, &**value)).collect();
    labels["pool"] = json!(host.is_in_pool.to_string());
    let is_tainted = host.is_in_pool && cluster.value("pools") == "tainted";
    let taints = [("pool", is_tainted), ("node.kubernetes.io/unreachable", host.is_dead)];
    let taints = taints
        .iter()
        .filter(|(_, has)| *has)
        .map(|(key, _)| json!({"key": key, "effect": "NoSchedule"}));
    // One pod stands for all neighbours, and the node has fewer slots instead.
    let (taken, pods) = host.neighbours;
    let mut room = container("", host.cpu, 4 * host.cpu)[0]["resources"]["requests"].take();
    room["pods"] = json!(110 - pods);
    let ready = json!({"type": "Ready", "status": if host.is_dead { "Unknown" } else { "True" }});
    let node = json!({"metadata": {"labels": labels}, "spec": {"taints": Value::from_iter(taints)},
        "status": {"allocatable": room, "conditions": [ready]}});
    let apps =
        json!({"spec": {"nodeName": name, "containers": container("app", taken, 4 * taken)}});
    vec![object("v1", "Node", name, node), object("v1", "Pod", &format!("apps/{name}"), apps)]
}

fn storage(disks: &str, host: &Host, is_large: bool) -> Vec<Value> {
    let name = &host.domains[2];
    let key = if disks == "local" || host.domains[0].is_empty() { HOST } else { LEVELS[0] };
    let limit = if disks == "few-attachments" { 12 } else { 110 };
    let driver = json!({"name": DRIVER, "topologyKeys": [key], "allocatable": {"count": limit}});
    let mut all = vec![object(STORAGE, "CSINode", name, json!({"spec": {"drivers": [driver]}}))];
    let places = host.cpu / 2_000;
    let size = if is_large { 200 } else { 60 };
    if disks == "local" {
        let free = json!({"storageClassName": "disk", "capacity": format!("{}Gi", places * size),
            "nodeTopology": {"matchLabels": {HOST: name}}});
        all.push(object(STORAGE, "CSIStorageCapacity", &format!("disks/{name}"), free));
    }
    for number in (0..places).filter(|_| disks == "static") {
        let size = if number == 0 { 200 } else { size };
        let volume = json!({"status": {"phase": "Available"}, "spec": {
            "storageClassName": "disk", "accessModes": ["ReadWriteOnce"], "local": {"path": "/d"},
            "capacity": {"storage": format!("{size}Gi")},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [among(HOST, &[name])]}},
        }});
        all.push(object("v1", "PersistentVolume", &format!("{name}-{number}"), volume));
    }
    all
}

impl Database {
    pub fn pod_name(&self, member: usize) -> String {
        match (self.engine, self.members) {
            (Engine::Cassandra, _) => format!("rack{}-{}", member % 3, member / 3),
            (Engine::CloudNativePg, _) => format!("db-{}", member + 1),
            (_, Members::Equal) => format!("db-{member}"),
            (_, Members::Unequal(_)) => format!("db{member}-0"),
            // The StatefulSets start together, so the arbiter comes before the second member.
            _ => ["db-0", "arbiter-0", "db-1"][member].to_owned(),
        }
    }

    /// The members that have the same owner as this one.
    fn of_same_owner(&self, member: usize) -> Vec<usize> {
        let owner = |member| self.pod_name(member).split_once('-').unwrap().0.to_owned();
        (0..self.size).filter(|other| owner(*other) == owner(member)).collect()
    }

    /// The labels of the pods of one owner, and those of all members.
    fn own_and_common_labels(&self, member: usize) -> [Value; 2] {
        const COMPONENT: &str = "app.kubernetes.io/component";
        let [mut own, mut common] = [(); 2].map(|()| self.image_and_labels().1);
        if self.is_arbiter(member) {
            own[COMPONENT] = json!("arbiter");
        }
        if self.is_arbiter(1) {
            common.as_object_mut().unwrap().remove(COMPONENT);
        }
        [own, common]
    }

    fn image_and_labels(&self) -> (&str, Value) {
        let app = |name: &str, component: &str| {
            json!({"app.kubernetes.io/name": name, "app.kubernetes.io/component": component,
                "app.kubernetes.io/instance": "db", "app.kubernetes.io/replset": "rs0"})
        };
        let ring = |label: &str| format!("cassandra.datastax.com/{label}");
        match self.engine {
            Engine::CloudNativePg => {
                ("postgresql", json!({"cnpg.io/cluster": "db", "cnpg.io/podRole": "instance"}))
            }
            Engine::Zalando => ("spilo-17", json!({"application": "spilo", "cluster-name": "db"})),
            Engine::Etcd => ("etcd", app("etcd", "etcd")),
            Engine::MongoDb => ("percona-server-mongodb", app("percona-server-mongodb", "mongod")),
            Engine::Cassandra => {
                ("cassandra", json!({ring("cluster"): "db", ring("datacenter"): "dc"}))
            }
            Engine::Kafka => ("kafka", json!({"app": "db"})),
        }
    }

    /// The pod and its claim. The first pod of an owner comes with that owner.
    fn member(&self, cluster: &Cluster, member: usize, is_hard: bool) -> Vec<Value> {
        let name = self.pod_name(member);
        let path = |name: &str| format!("{}/{name}", self.name);
        let [mut labels, _] = self.own_and_common_labels(member);
        let mut spec = self.spec(cluster, member, is_hard);
        let (set, _) = name.split_once('-').unwrap();
        let replicas = self.of_same_owner(member);
        if self.engine == Engine::Cassandra {
            labels["cassandra.datastax.com/rack"] = json!(set);
            let level = (0..2).find(|level| cluster.domains(self, *level).len() >= 3).unwrap_or(2);
            let all = cluster.domains(self, level).into_iter();
            let own = among(LEVELS[level], &Vec::from_iter(all.skip(member % 3).step_by(3)));
            spec["affinity"]["nodeAffinity"][REQUIRED] = json!({"nodeSelectorTerms": [own]});
        }
        let claim = json!({"metadata": {"name": "data"}, "spec": {
            "storageClassName": "disk", "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": format!("{}Gi", self.gibibytes)}},
        }});
        let claims = Vec::from_iter((!self.is_arbiter(member)).then_some(claim));
        let owner = if self.engine == Engine::CloudNativePg {
            let fields = json!({"spec": {"instances": self.size}});
            object("postgresql.cnpg.io/v1", "Cluster", &path(set), fields)
        } else {
            let fields = json!({"spec": {
                "replicas": replicas.len(), "selector": {"matchLabels": labels},
                "podManagementPolicy": "Parallel", "volumeClaimTemplates": claims,
                "template": {"metadata": {"labels": labels}, "spec": spec},
            }});
            object("apps/v1", "StatefulSet", &path(set), fields)
        };

        let reference = json!({"apiVersion": owner["apiVersion"], "kind": owner["kind"],
            "name": set, "uid": owner["metadata"]["uid"], "controller": true});
        let data = format!("data-{name}");
        let volume = json!({"name": "data", "persistentVolumeClaim": {"claimName": data}});
        spec["volumes"] = json!([volume][..claims.len()]);
        spec["nodeName"] =
            json!(self.running.get(member).map(|host| &cluster.hosts[*host].domains[2]));
        let pod =
            json!({"metadata": {"labels": labels, "ownerReferences": [reference]}, "spec": spec});
        let mut all = Vec::from_iter((member == replicas[0]).then_some(owner));
        all.extend(
            claims.into_iter().map(|it| object("v1", "PersistentVolumeClaim", &path(&data), it)),
        );
        all.push(object("v1", "Pod", &path(&name), pod));
        all
    }

    fn spec(&self, cluster: &Cluster, member: usize, is_hard: bool) -> Value {
        let (image, _) = self.image_and_labels();
        let [own, labels] = self.own_and_common_labels(member);
        let [cpu, memory] = self.requests(member);
        let mut spec = json!({"containers": container(image, cpu, memory)});
        if self.members == Members::TwoSites && !self.is_arbiter(member) {
            let sites = among(LEVELS[0], &["a", "b"]);
            spec["affinity"]["nodeAffinity"][REQUIRED] = json!({"nodeSelectorTerms": [sites]});
        }
        if self.engine == Engine::Kafka {
            let settings = [
                json!({"name": "KAFKA_PROCESS_ROLES", "value": "broker"}),
                json!({"name": "KAFKA_DEFAULT_REPLICATION_FACTOR", "value": "3"}),
                json!({"name": "KAFKA_MIN_INSYNC_REPLICAS", "value": "2"}),
                json!({"name": "KAFKA_BROKER_RACK", "value": "$(ZONE)"}),
            ];
            spec["containers"][0]["env"] =
                json!(settings[..3 + usize::from(self.knows_zones(cluster))]);
        }
        if self.is_in_pool {
            spec["nodeSelector"] = json!({"pool": "true"});
            spec["tolerations"] = json!([{"key": "pool", "operator": "Exists"}]);
        }
        let apart = json!({"topologyKey": HOST, "labelSelector": {"matchLabels": own}});
        if matches!(self.engine, Engine::MongoDb | Engine::Cassandra) {
            spec["affinity"]["podAntiAffinity"][REQUIRED] = json!([apart]);
        } else if self.engine == Engine::CloudNativePg || cluster.value("wishes") == "own-host" {
            let term = json!([{"weight": 100, "podAffinityTerm": apart}]);
            spec["affinity"]["podAntiAffinity"][PREFERRED] = term;
        }
        if cluster.value("wishes") == "pool" {
            let term = json!([{"weight": 100, "preference": among("pool", &["true"])}]);
            spec["affinity"]["nodeAffinity"][PREFERRED] = term;
        }

        let soft = (cluster.value("wishes") == "even-zones").then_some((0, 1, "ScheduleAnyway"));
        let hard = self.hard_constraint(cluster).filter(|_| is_hard);
        let hard = hard.map(|(level, skew)| (level, skew, "DoNotSchedule"));
        let constraints = soft.into_iter().chain(hard).map(|(level, skew, when)| {
            json!({"topologyKey": LEVELS[level], "maxSkew": skew, "whenUnsatisfiable": when,
                "nodeTaintsPolicy": "Honor", "labelSelector": {"matchLabels": labels}})
        });
        spec["topologySpreadConstraints"] = constraints.collect();
        spec
    }

    /// The widest level that can be survived, with the loosest skew that ensures it.
    fn hard_constraint(&self, cluster: &Cluster) -> Option<(usize, usize)> {
        if self.knows_zones(cluster) {
            return Some((0, 1));
        }
        let (units, spare) = self.units_and_spare();
        (0..3).filter(|_| self.engine != Engine::Cassandra).find_map(|level| {
            let others = cluster.domains(self, level).len() - 1;
            let is_safe = |skew: &usize| others * (spare + 1 - skew) + spare >= units;
            Some((level, (1..=spare).rev().find(is_safe)?))
        })
    }
}
