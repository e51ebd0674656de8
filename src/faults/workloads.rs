//! Generates the workloads of a cluster with databases: the databases, some of them badly placed,
//! and stateless pods that fill zones.

use std::collections::BTreeMap;

use super::dice::Dice;
use super::disks::{LOCAL, NETWORK, ZONAL};
use super::pods::{FOREIGN, HOST, OURS, RelatedPods, ZONE};
use super::scene::ResourceSum;
use crate::api::{self, Object as _};
use crate::model::{PodKey, Str};
use crate::testing::storage::{claim, volume};
use crate::testing::{PodBuilder, node, pod, selector};

/// The namespace of stateless pods. Databases are in `default`.
pub(crate) const STATELESS_NAMESPACE: &str = "web";
/// Annotations that forbid the eviction of a pod.
pub(crate) const DO_NOT_EVICT: [(&str, &str); 2] = [
    ("cluster-autoscaler.kubernetes.io/safe-to-evict", "false"),
    ("karpenter.sh/do-not-disrupt", "true"),
];

const NODE_MILLI_CPU: i64 = 4_000;
/// Of a thousand clusters, how many have a stateless application with more pods than fit.
const BACKLOG_PERMILLE: u64 = 250;
/// How many more pods an oversized stateless application has than fit into the cluster's free CPU.
const BACKLOG_PENDING: usize = 6;
/// The priority of urgent pods, which is higher than that of any member.
const URGENT: i32 = 1_000;
pub(crate) const NAME: &str = "app.kubernetes.io/name";
pub(crate) const COMPONENT: &str = "app.kubernetes.io/component";
pub(crate) const INSTANCE: &str = "app.kubernetes.io/instance";

/// The StatefulSets and ReplicaSets of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Workloads {
    pub databases: Vec<TestedDatabase>,
    pub stateless: Vec<StatelessApp>,
    /// Whether placeholder pods are created in the namespace of repair. Otherwise they use the
    /// namespace of holds.
    pub has_placeholders: bool,
    /// Whether an autoscaler adds nodes for placeholder pods.
    pub has_autoscaler: bool,
    /// A node on which no member becomes ready while there are faults.
    pub broken_node: Option<Str>,
}

/// A simulated database: a StatefulSet whose labels match one of Quorate's presets for database
/// engines.
#[derive(Clone, Debug)]
pub(crate) struct TestedDatabase {
    pub name: Str,
    pub size: usize,
    /// How many members must be up. With fewer, the database stops.
    pub needed: usize,
    pub disk: Disk,
    /// Whether a person has to unseal a member after each start, as with Vault.
    pub is_sealed: bool,
    pub hazard: Option<Hazard>,
    /// Whether a budget limits evictions to one member at a time.
    pub has_budget: bool,
    pub template: api::Pod,
    /// The node of each member at the start. Empty for a database that is created later.
    pub nodes: Vec<api::Node>,
}

/// Where the members of a database keep their data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Disk {
    Network,
    Zonal,
    Local,
    EmptyDir,
}

/// A reason why moving a member can harm its database even though all members are ready.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hazard {
    /// Members have no readiness probe, so they look ready before they work.
    NoProbe,
    /// A member works only some time after it is ready. The StatefulSet says how long.
    SlowStart,
    /// No label shows the primary, and any replica can take over.
    UnlabelledPrimary,
    StagedTemplate,
}

/// A stateless application, which is simulated as a ReplicaSet.
#[derive(Clone, Debug)]
pub(crate) struct StatelessApp {
    pub name: Str,
    /// The `maxUnavailable` of its budget, if it has one.
    pub max_unavailable: Option<usize>,
    pub template: api::Pod,
    /// The node of each pod at the start.
    pub nodes: Vec<Str>,
    /// How many pods the ReplicaSet wants beyond those in `nodes`. They fill the remaining room,
    /// and the rest stay pending.
    pub backlog: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Engine {
    Etcd,
    ZooKeeper,
    Galera,
    RabbitMq,
    Vault,
}

/// The free CPU of each node, in millicores.
type FreeCpu = BTreeMap<Str, i64>;

impl Workloads {
    /// Generates workloads that fit into the room that the `placed` pods leave on the nodes.
    pub(crate) fn new(seed: u64, nodes: &[api::Node], placed: &[api::Pod]) -> Self {
        let mut dice = Dice::new(seed, "workloads");
        let mut free: FreeCpu =
            nodes.iter().map(|node| (node.metadata.name.clone(), NODE_MILLI_CPU)).collect();
        for pod in placed {
            take_room(&mut free, &pod.spec.node_name, pod);
        }

        let mut hazards = Dice::new(seed, "hazards");
        let mut databases = Vec::new();
        for number in 0..dice.range(2, 4) {
            let mut database = TestedDatabase::new(number, &mut dice);
            database.draw_hazard(&mut hazards);
            if database.disk == Disk::Zonal && !has_zones(nodes) {
                database.disk = Disk::Local;
            }
            let is_created_later = database.disk != Disk::Local && dice.permille(200);
            if !is_created_later {
                database.place(nodes, &mut free, &mut dice);
            }
            databases.push(database);
        }

        let mut stateless: Vec<_> = (0..5).map(|app| StatelessApp::new(app, &mut dice)).collect();
        fill_zones(&mut stateless, nodes, &mut free, seed, &mut dice);
        stateless.retain(|app| !app.nodes.is_empty());
        let first = stateless.iter_mut().find(|app| app.template.spec.scheduler_name == FOREIGN);
        if let Some(app) = first
            && Dice::new(seed, "backlog").permille(BACKLOG_PERMILLE)
        {
            let room: i64 = free.values().sum();
            let fitting = room / ResourceSum::of_pod(&app.template).cpu.max(1);
            app.backlog = usize::try_from(fitting).unwrap_or(0) + BACKLOG_PENDING;
        }

        let has_placeholders = dice.permille(500);
        let broken_node = match hazards.pick(nodes) {
            Some(node) if hazards.permille(200) => Some(node.metadata.name.clone()),
            _ => None,
        };
        let has_autoscaler = dice.permille(500);
        Self { databases, stateless, has_placeholders, has_autoscaler, broken_node }
    }

    /// The database to which a pod belongs. Returns None if the pod is not a member.
    pub(crate) fn database_of(&self, pod: &api::Pod) -> Option<&TestedDatabase> {
        let owner = pod.metadata.controller()?;
        self.databases.iter().find(|database| database.name == owner.name)
    }

    /// The stateless application to which a pod belongs, if any.
    pub(crate) fn app_of(&self, pod: &api::Pod) -> Option<&StatelessApp> {
        let owner = pod.metadata.controller()?;
        self.stateless.iter().find(|app| app.name == owner.name)
    }
}

impl TestedDatabase {
    /// The names of all members, whether they have a pod or not.
    pub(crate) fn member_keys(&self) -> impl Iterator<Item = PodKey> {
        (0..self.size).map(|ordinal| PodKey::new("default", self.name_of(ordinal)))
    }

    /// Builds the pending pod of a member, without a uid.
    pub(crate) fn member(&self, ordinal: usize) -> api::Pod {
        let name = self.name_of(ordinal);
        let mut member = self.template.clone();
        if self.class().is_some() {
            let mut data = pod(&name).claim(&format!("data-{name}")).build().spec.volumes;
            data.iter_mut().for_each(|volume| volume.name = "data".into());
            member.spec.volumes.extend(data);
        }
        member.metadata.name = name.into();
        member
    }

    /// The claim of a member, which is bound if the database exists from the start. Returns None if
    /// the database keeps its data in an `emptyDir`.
    pub(crate) fn claim(&self, ordinal: usize) -> Option<api::PersistentVolumeClaim> {
        let name = self.name_of(ordinal);
        let mut data = claim(&format!("data-{name}")).class(self.class()?);
        if !self.nodes.is_empty() {
            data = data.bound_to(&format!("volume-{name}"));
        }
        Some(data.build())
    }

    /// The volume that a member has from the start. Returns None if the database is created later,
    /// or keeps its data in an `emptyDir`.
    pub(crate) fn volume(&self, ordinal: usize) -> Option<api::PersistentVolume> {
        let name = self.name_of(ordinal);
        let labels = &self.nodes.get(ordinal)?.metadata.labels;
        let claim = format!("data-{name}");
        let disk = volume(&format!("volume-{name}"))
            .class(self.class()?)
            .of(&claim, &claim)
            .with(|volume| volume.status.phase = "Bound".into());

        let disk = match self.disk {
            Disk::Zonal => disk.reached_from(ZONE, &[labels.get(ZONE)?]),
            Disk::Local => disk.reached_from(HOST, &[labels.get(HOST)?]),
            Disk::Network | Disk::EmptyDir => disk,
        };
        Some(disk.build())
    }

    pub(crate) fn stateful_set(&self) -> api::StatefulSet {
        let mut set = api::StatefulSet {
            metadata: metadata(&self.name, &self.template),
            ..Default::default()
        };
        set.spec.replicas = i32::try_from(self.size).ok();
        set.spec.selector = Some(selector(&[(INSTANCE, &self.name)]));
        set.spec.template = Some(pod_template(&self.template));

        self.describe_hazard(&mut set);
        if let Some(class) = self.class() {
            let data = claim("data").class(class).build();
            set.spec.volume_claim_templates.push(api::claim::ClaimTemplate {
                metadata: api::ObjectMeta { name: "data".into(), ..api::ObjectMeta::default() },
                spec: data.spec,
            });
        }
        set
    }

    pub(crate) fn budget(&self) -> Option<api::PodDisruptionBudget> {
        self.has_budget.then(|| budget(&self.name, &self.template, 1))
    }

    /// Whether the number of copies of the data is unknown. This is true for RabbitMQ, whose
    /// classic queues have only one copy.
    pub(super) fn has_unknown_copies(&self) -> bool {
        self.template.metadata.labels.get(NAME).is_some_and(|name| name == "rabbitmq")
    }

    fn new(number: u64, dice: &mut Dice) -> Self {
        use Disk::{EmptyDir, Local, Network, Zonal};
        use Engine::{Etcd, Galera, RabbitMq, Vault, ZooKeeper};

        let name = format!("store{number}");
        let engines = [Etcd, Etcd, Etcd, ZooKeeper, ZooKeeper, Galera, Galera, RabbitMq, Vault];
        let engine = *dice.pick(&engines).unwrap_or(&Etcd);
        let disks = [Network, Network, Network, Network, Network, Zonal, Zonal, Local, EmptyDir];
        let disk = *dice.pick(&disks).unwrap_or(&Network);
        let size = if dice.permille(300) { 5 } else { 3 };
        // Most engines need a majority. RabbitMQ can lose only one member, because any two of its
        // members may hold two of the three replicas of a queue.
        let needed = if engine == RabbitMq { size - 1 } else { size / 2 + 1 };

        let labels = [engine.labels(), &[(INSTANCE, &name)]].concat();
        let mut template = sized(&name, dice.range(1, 3) * 500)
            .labels(&labels)
            .owner("StatefulSet", &name)
            .readiness_probe()
            .priority(if dice.permille(500) { 100 } else { 0 });
        if disk == EmptyDir {
            let empty_dir = Some(api::Present);
            template = template.volume(api::Volume {
                name: "data".into(),
                empty_dir,
                ..api::Volume::default()
            });
        }

        Self {
            name: name.into(),
            size,
            needed,
            disk,
            is_sealed: engine == Vault,
            hazard: None,
            // A PodDisruptionBudget would hide wrong evictions by Quorate, so most
            // databases have none.
            has_budget: dice.permille(300),
            template: template.build(),
            nodes: Vec::new(),
        }
    }

    /// Puts the members on random nodes, mostly of only one or two zones. Without zones, each goes
    /// to the host with the fewest siblings. Without enough room, the database is created later.
    fn place(&mut self, nodes: &[api::Node], free: &mut FreeCpu, dice: &mut Dice) {
        let zones = *dice.pick(&[1, 2, 2, 4]).unwrap_or(&2);
        let zones: Vec<Str> = (0..zones).map(|zone| format!("zone-{zone}").into()).collect();
        let cpu = ResourceSum::of_pod(&self.template).cpu;

        for _ in 0..self.size {
            let roomy = nodes.iter().filter(|node| free.get(&node.metadata.name) >= Some(&cpu));
            let (near, far): (Vec<_>, Vec<_>) = roomy.partition(|node| {
                node.metadata.labels.get(ZONE).is_some_and(|zone| zones.contains(zone))
            });
            let siblings = |node: &&&api::Node| self.nodes.iter().filter(|it| it == *node).count();
            let other =
                if has_zones(nodes) { far.first() } else { far.iter().min_by_key(siblings) };
            let Some(node) = dice.pick(&near).or(other) else {
                return self.nodes.clear();
            };
            take_room(free, &node.metadata.name, &self.template);
            self.nodes.push(api::Node::clone(node));
        }
    }

    fn name_of(&self, ordinal: usize) -> String {
        format!("{}-{ordinal}", self.name)
    }

    fn class(&self) -> Option<&'static str> {
        match self.disk {
            Disk::Network => Some(NETWORK),
            Disk::Zonal => Some(ZONAL),
            Disk::Local => Some(LOCAL),
            Disk::EmptyDir => None,
        }
    }
}

impl StatelessApp {
    pub(crate) fn replicas(&self) -> usize {
        self.nodes.len() + self.backlog
    }

    pub(crate) fn replica_set(&self) -> api::ReplicaSet {
        let mut set = api::ReplicaSet {
            metadata: metadata(&self.name, &self.template),
            ..Default::default()
        };
        set.spec.replicas = i32::try_from(self.replicas()).ok();
        set.spec.selector = Some(selector(&[(INSTANCE, &self.name)]));
        set.spec.template = Some(pod_template(&self.template));
        set
    }

    pub(crate) fn budget(&self) -> Option<api::PodDisruptionBudget> {
        Some(budget(&self.name, &self.template, self.max_unavailable?))
    }

    /// Generates a stateless application. If `number` is 0 to 2, repair may displace its pods. With
    /// a higher `number`, its pods get a reason why they must stay, such as a high priority.
    fn new(number: u64, dice: &mut Dice) -> Self {
        let name = format!("web{number}");
        let mut template = sized(&name, dice.range(1, 3) * 500)
            .namespace(STATELESS_NAMESPACE)
            .labels(&[(INSTANCE, &name)])
            .owner("ReplicaSet", &name)
            .scheduler_name(if dice.permille(200) { OURS } else { FOREIGN })
            .priority(0);
        let mut max_unavailable = dice.permille(300).then_some(1);

        match (number >= 3).then(|| dice.range(0, 3)) {
            None => {}
            Some(0) => template = template.priority(URGENT),
            Some(1) => max_unavailable = Some(0),
            Some(2) => {
                let host_path = Some(api::Present);
                let data = api::Volume { name: "data".into(), host_path, ..api::Volume::default() };
                template = template.volume(data);
            }
            Some(_) => {
                let annotation = dice.pick(&DO_NOT_EVICT);
                let annotation = annotation.map(|(key, value)| ((*key).into(), (*value).into()));
                template = template.with(|pod| pod.metadata.annotations.extend(annotation));
            }
        }
        let template = template.build();
        Self { name: name.into(), max_unavailable, template, nodes: Vec::new(), backlog: 0 }
    }
}

impl Engine {
    /// The labels that a preset in `config/presets/` matches.
    fn labels(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Etcd => &[(NAME, "etcd"), (COMPONENT, "etcd")],
            Self::ZooKeeper => &[(NAME, "zookeeper"), (COMPONENT, "zookeeper")],
            Self::Galera => &[(NAME, "mariadb-galera")],
            Self::RabbitMq => &[(NAME, "rabbitmq")],
            Self::Vault => &[(NAME, "vault"), ("component", "server"), ("vault-active", "false")],
        }
    }
}

/// Generates two or three nodes for each zone. Most clusters have three zones.
pub(crate) fn nodes(dice: &mut Dice) -> Vec<api::Node> {
    let zones = *dice.pick(&[2, 3, 3, 3, 3, 3, 3, 4]).unwrap_or(&3);
    let count = dice.range(2 * zones, 3 * zones);
    (0..count)
        .map(|number| new_node(&format!("node-{number}"), &format!("zone-{}", number % zones)))
        .collect()
}

/// Generates three to five nodes without zones, as in one server room.
pub(crate) fn hosts(dice: &mut Dice) -> Vec<api::Node> {
    let host = |number| {
        let mut node = new_node(&format!("node-{number}"), "");
        node.metadata.labels = [(HOST, &*node.metadata.name)].into_iter().collect();
        node
    };
    (0..dice.range(3, 5)).map(host).collect()
}

pub(crate) fn has_zones(nodes: &[api::Node]) -> bool {
    nodes.iter().any(|node| node.metadata.labels.contains_key(ZONE))
}

pub(crate) fn new_node(name: &str, zone: &str) -> api::Node {
    let ready =
        api::NodeCondition { type_: "Ready".into(), status: "True".into(), ..Default::default() };
    node(name)
        .labels(&[(ZONE, zone)])
        .allocatable(&[("cpu", &format!("{NODE_MILLI_CPU}m")), ("memory", "16Gi")])
        .with(|node| node.metadata.uid = format!("{name}-0").into())
        .with(|node| node.status.conditions.push(ready))
        .build()
}

/// A few pods without a controller, which preempt others if they must.
pub(crate) fn urgent_pods(dice: &mut Dice, nodes: &[api::Node]) -> Vec<RelatedPods> {
    let mut all = Vec::new();
    for number in 0..dice.range(1, 5) {
        let name = format!("urgent-{number}");
        let node = match dice.pick(nodes) {
            Some(node) if dice.permille(500) => Some(node.key()),
            _ => None,
        };
        let pod = urgent_pod(&name, dice.range(1, 6) * 500, node.map(|key| key.name).as_deref());
        all.push(RelatedPods { name, foreign: false, pods: vec![pod] });
    }
    all
}

/// A pod with a higher priority than any member. With a `node`, it can run only there.
pub(crate) fn urgent_pod(name: &str, milli_cpu: u64, node: Option<&str>) -> api::Pod {
    let selected = node.map(|node| (HOST, node));
    sized(name, milli_cpu)
        .uid(&format!("{name}.0"))
        .priority(URGENT)
        .node_selector(selected.as_slice())
        .build()
}

/// Places the pods of `apps`: fills the nodes of some zones until they are full or nearly so, and
/// puts at most one pod on each node of the other zones.
fn fill_zones(
    apps: &mut [StatelessApp],
    nodes: &[api::Node],
    free: &mut FreeCpu,
    seed: u64,
    dice: &mut Dice,
) {
    for node in nodes {
        let name = &node.metadata.name;
        let zone = node.metadata.labels.get(ZONE).cloned().unwrap_or_default();
        // Databases crowd the first zones and need room in the third, so that zone is
        // full more often.
        let chance = if &*zone == "zone-2" { 650 } else { 250 };
        let is_full = Dice::new(seed, &format!("full {zone}")).permille(chance);

        for _ in 0..if is_full { 12 } else { 1 } {
            let position = dice.range(0, apps.len() as u64 - 1) as usize;
            let app = &mut apps[position];
            if free.get(name) >= Some(&ResourceSum::of_pod(&app.template).cpu) {
                take_room(free, name, &app.template);
                app.nodes.push(name.clone());
            }
        }
    }
}

fn take_room(free: &mut FreeCpu, node: &Str, pod: &api::Pod) {
    *free.entry(node.clone()).or_default() -= ResourceSum::of_pod(pod).cpu;
}

fn sized(name: &str, milli_cpu: u64) -> PodBuilder {
    let cpu = format!("{milli_cpu}m");
    pod(name).scheduler_name(OURS).requests(&[("cpu", &cpu), ("memory", "256Mi")]).phase("Pending")
}

fn metadata(name: &Str, template: &api::Pod) -> api::ObjectMeta {
    api::ObjectMeta {
        name: name.clone(),
        namespace: template.metadata.namespace.clone(),
        uid: name.clone(),
        generation: 1,
        ..api::ObjectMeta::default()
    }
}

fn pod_template(pod: &api::Pod) -> api::PodTemplate {
    let metadata = api::ObjectMeta {
        labels: pod.metadata.labels.clone(),
        annotations: pod.metadata.annotations.clone(),
        ..api::ObjectMeta::default()
    };
    api::PodTemplate { metadata, spec: pod.spec.clone() }
}

/// Builds a PodDisruptionBudget without a status. It has the name of its workload.
fn budget(name: &Str, template: &api::Pod, max_unavailable: usize) -> api::PodDisruptionBudget {
    let mut budget =
        api::PodDisruptionBudget { metadata: metadata(name, template), ..Default::default() };
    budget.spec.selector = Some(selector(&[(INSTANCE, name)]));
    budget.spec.max_unavailable =
        i32::try_from(max_unavailable).ok().map(api::CountOrPercent::Count);
    budget
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::placement::{Census, ClusterStanding, FailureDomains, Purpose, Topology};
    use crate::sim::databases::picture;

    #[test]
    fn presets_recognize_each_database_and_agree_on_what_it_needs() {
        let mut checked = 0;
        for seed in 0..20 {
            let nodes = nodes(&mut Dice::new(seed, "nodes"));
            let databases = Workloads::new(seed, &nodes, &[]).databases;

            for database in databases.iter().filter(|database| !database.nodes.is_empty()) {
                let mut objects = api::Objects::default();
                objects.nodes = nodes.clone();
                objects.stateful_sets.push(database.stateful_set());
                for (ordinal, node) in database.nodes.iter().enumerate() {
                    let mut member = database.member(ordinal);
                    member.metadata.uid = member.metadata.name.clone();
                    member.spec.node_name = node.metadata.name.clone();
                    objects.pods.push(member);
                }

                let snapshot = picture(&objects, objects.pods.iter(), &Default::default());
                let view = snapshot.view();
                let domains = FailureDomains::of(&view, &Topology::default());
                let cluster =
                    ClusterStanding::counted(&view, &domains, None, Census::of(Purpose::Placement));
                let rules: Vec<_> = cluster
                    .groups
                    .iter()
                    .map(|group| (group.definition.rule_is_guess, group.units.tolerance as usize))
                    .collect();
                assert_eq!(rules, [(false, database.size - database.needed)], "{database:?}");
                checked += 1;
            }
        }
        assert!(checked > 20);
    }
}
