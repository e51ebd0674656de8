//! Clusters of databases for measurements: StatefulSets of three RabbitMQ members with claims.

use super::{GROUP_SIZE, HOST, ZONE, ZONES, node};
use crate::api::claim::ClaimTemplate;
use crate::api::{self, Objects, ResourceList};
use crate::model::{CPU, MEMORY, PODS, Quantity, Str};
use crate::testing::storage::{capacity, claim, class, csi_node, volume};
use crate::testing::{PodBuilder, pod, selector};

const DRIVER: &str = "disk.example.com";
const CLASS: &str = "zonal";
const MEMBER_MILLI_CPU: i64 = 500;
const MEMBER_MEMORY: i64 = 1 << 30;
/// Each node has room for at least this many members: 32 CPUs.
const MEMBERS_PER_NODE_MIN: usize = 64;

/// The members to place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MemberShape {
    /// All members of new databases. Each has a new claim for a zonal volume.
    New,
    /// The same with local volumes. Each node publishes its storage, with all its labels as the
    /// topology, as OpenEBS ZFS does by default.
    Local,
    /// The members in the first zone, as after its outage. Half of the databases have zonal
    /// volumes, and the others local ones.
    Returning,
}

/// The size of a cluster of databases.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DatabaseCluster {
    pub shape: MemberShape,
    /// At least one for each zone.
    pub nodes: usize,
    /// The number of members of other databases, which run already.
    pub placed: usize,
    /// The number of members to place.
    pub pods: usize,
    /// Whether other pods fill nine of ten nodes.
    pub is_full: bool,
}

impl DatabaseCluster {
    /// The cluster at the start, and the members to place.
    pub(crate) fn build(&self) -> (Objects, Vec<api::Pod>) {
        let mut objects = Objects::default();
        let mut pending = Vec::new();
        let mut members_on = vec![0; self.nodes];

        let running = self.placed / GROUP_SIZE;
        let measured = match self.shape {
            MemberShape::New | MemberShape::Local => self.pods.div_ceil(GROUP_SIZE),
            MemberShape::Returning => self.pods,
        };
        for number in 0..running + measured {
            let database = DatabaseShape::new(number);
            let is_measured = number >= running;
            let nodes = if is_measured { self.roomy_nodes() } else { self.nodes };
            objects.stateful_sets.push(database.stateful_set());

            for ordinal in 0..GROUP_SIZE {
                // Neighbours are in different zones.
                let home = GROUP_SIZE * number % (nodes - nodes % ZONES) + ordinal;
                members_on[home] += 1;

                let mut member = database.member(ordinal);
                let is_new = is_measured && self.shape != MemberShape::Returning;
                database.add_claim(ordinal, (!is_new).then_some(home), &mut objects);
                if is_new || is_measured && ordinal == 0 {
                    pending.push(member);
                } else {
                    member.spec.node_name = format!("node-{home}").into();
                    objects.pods.push(member);
                }
            }
        }

        self.add_nodes(&members_on, &mut objects);
        objects.storage_classes.push(class(CLASS, DRIVER).build());
        if self.shape == MemberShape::Local {
            publish_local_storage(&mut objects);
        }
        pending.truncate(self.pods);
        (objects, pending)
    }

    /// The first nodes, which have room even in a full cluster.
    fn roomy_nodes(&self) -> usize {
        if self.is_full { (self.nodes / 10).max(ZONES) } else { self.nodes }
    }

    /// Adds equal nodes, with room for twice as many members as the fullest one needs.
    fn add_nodes(&self, members_on: &[usize], objects: &mut Objects) {
        let room = (2 * members_on.iter().max().unwrap_or(&0)).max(MEMBERS_PER_NODE_MIN);
        let mut allocatable = requests(room);
        allocatable.insert(PODS.into(), Quantity::from_units(count(room).max(110)));

        for (number, members) in members_on.iter().enumerate() {
            let node = node(number, &allocatable);
            let name = &node.metadata.name;

            let mut drivers = csi_node(name, &[(DRIVER, i32::try_from(room).ok())]);
            drivers.spec.drivers.iter_mut().for_each(|one| one.topology_keys = vec![ZONE.into()]);
            objects.csi_nodes.push(drivers);

            if number >= self.roomy_nodes() {
                let filler = pod(&format!("filler-{number}")).on(name);
                objects.pods.push(filler.container(container("filler:1", room - members)).build());
            }
            objects.nodes.push(node);
        }
    }
}

fn publish_local_storage(objects: &mut Objects) {
    let mut driver = api::CsiDriver::default();
    driver.metadata.name = DRIVER.into();
    driver.spec.storage_capacity = true;
    objects.csi_drivers.push(driver);
    for (node, drivers) in objects.nodes.iter_mut().zip(&mut objects.csi_nodes) {
        let api::ObjectMeta { name, labels, .. } = &mut node.metadata;
        let common = [("beta.kubernetes.io/arch", "amd64"), ("kubernetes.io/os", "linux")];
        let all: Vec<_> =
            labels.iter().map(|(key, value)| (&**key, &**value)).chain(common).collect();
        let mut storage = capacity(name, CLASS, (HOST, name), Some("100Ti"));
        storage.node_topology = Some(selector(&all));
        objects.csi_storage_capacities.push(storage);
        for driver in &mut drivers.spec.drivers {
            driver.topology_keys = all.iter().map(|(key, _)| (*key).into()).collect();
        }
        *labels = all.into_iter().map(|(key, value)| (Str::from(key), Str::from(value))).collect();
    }
}

struct DatabaseShape {
    number: usize,
    name: String,
}

impl DatabaseShape {
    fn new(number: usize) -> Self {
        Self { number, name: format!("queue-{number}") }
    }

    /// The labels of the RabbitMQ Cluster Operator, which a preset knows.
    fn labels(&self) -> [(&str, &str); 3] {
        [
            ("app.kubernetes.io/name", &self.name),
            ("app.kubernetes.io/component", "rabbitmq"),
            ("app.kubernetes.io/part-of", "rabbitmq"),
        ]
    }

    fn template(&self) -> PodBuilder {
        let labels = self.labels();
        pod("").labels(&labels).anti_affinity(HOST, &labels).container(container("rabbitmq:4", 1))
    }

    fn stateful_set(&self) -> api::StatefulSet {
        let api::Pod { metadata, spec, .. } = self.template().build();
        let data = claim("data").class(CLASS).build();

        let mut set = api::StatefulSet::default();
        set.metadata.name = self.name.as_str().into();
        set.metadata.uid = self.name.as_str().into();
        set.metadata.namespace = metadata.namespace.clone();
        set.spec.replicas = i32::try_from(GROUP_SIZE).ok();
        set.spec.selector = Some(selector(&self.labels()));
        set.spec.template = Some(api::PodTemplate { metadata, spec });
        set.spec.volume_claim_templates =
            vec![ClaimTemplate { metadata: data.metadata, spec: data.spec }];
        set
    }

    fn member(&self, ordinal: usize) -> api::Pod {
        let name = format!("{}-{ordinal}", self.name);
        let member = self.template().owner("StatefulSet", &self.name);
        member.claim(&format!("data-{name}")).with(|pod| pod.metadata.name = name.into()).build()
    }

    /// Adds the claim of a member, and its volume if it has run on a node.
    fn add_claim(&self, ordinal: usize, home: Option<usize>, objects: &mut Objects) {
        let name = format!("data-{}-{ordinal}", self.name);
        let mut claim = claim(&name).class(CLASS);

        if let Some(home) = home {
            let (key, value) = match self.number % 2 {
                0 => (ZONE, format!("zone-{}", home % ZONES)),
                _ => (HOST, format!("node-{home}")),
            };
            let volume = volume(&name).class(CLASS).csi(DRIVER, &name).of(&name, &name);
            objects.persistent_volumes.push(volume.reached_from(key, &[&value]).build());
            claim = claim.bound_to(&name);
        }
        objects.persistent_volume_claims.push(claim.build());
    }
}

/// A container that requests as much as this many members.
fn container(image: &str, members: usize) -> api::Container {
    let mut container = api::Container { image: image.into(), ..api::Container::default() };
    container.resources.requests = requests(members);
    container
}

fn requests(members: usize) -> ResourceList {
    let cpu = Quantity::from_milli(count(members).saturating_mul(MEMBER_MILLI_CPU));
    let memory = Quantity::from_units(count(members).saturating_mul(MEMBER_MEMORY));
    [(CPU.into(), cpu), (MEMORY.into(), memory)].into_iter().collect()
}

fn count(number: usize) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}
