//! How full the orders make a cluster. This is arithmetic on requests, so it is the same for all
//! strategies.

use std::collections::BTreeMap;

use super::plan::Plans;
use crate::api::{self, Object, Objects};
use crate::model::{PODS, PodKey, Str};
use crate::snapshot::{NodeInfo, NodeSet, PodInfo};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Resource {
    /// CPU, memory, pod slots, and the like.
    OfNode(Str),
    /// The volumes that this CSI driver can attach.
    Attachments(Str),
}

type Amounts = BTreeMap<Resource, f64>;

#[derive(Clone)]
pub(super) struct Load {
    /// The nodes that any database can use, and then those of each pool of the plans.
    pools: Vec<Pool>,
    /// For each plan, what it requests, and the pools that have all its nodes.
    plans: Vec<(Amounts, Vec<usize>)>,
}

/// Has only the resources that databases request.
#[derive(Clone, Default)]
struct Pool {
    allocatable: Amounts,
    requested: Amounts,
}

/// The CSI driver of each claim.
struct Drivers<'a>(BTreeMap<PodKey, &'a Str>);

impl Load {
    pub(crate) fn new(cluster: &Objects, plans: &Plans) -> Self {
        let drivers = Drivers::new(cluster, plans);
        let mut any = NodeSet::default();
        plans.pools.iter().for_each(|nodes| any.union_with(nodes));
        let sets: Vec<&NodeSet> = [&any].into_iter().chain(&plans.pools).collect();

        let mut wanted = Amounts::new();
        let mut requests = Vec::new();
        for plan in &plans.all {
            let mut own = Amounts::new();
            plan.members.iter().for_each(|member| add(&mut own, &drivers.requests(&member.pod)));
            add(&mut wanted, &own);
            let within = (0..sets.len()).filter(|at| plans.pools[plan.pool].is_subset(sets[*at]));
            requests.push((own, within.collect()));
        }

        let nodes = node_rooms(cluster, &drivers, &wanted);
        let pools = sets.into_iter().map(|set| {
            let mut pool = Pool::default();
            for node in set.iter().filter_map(|node| nodes.get(&plans.node_names[&node])) {
                add(&mut pool.allocatable, &node.allocatable);
                add(&mut pool.requested, &node.requested);
            }
            pool
        });
        Self { pools: pools.collect(), plans: requests }
    }

    /// Adds an order, unless it would request more than its nodes have.
    pub(crate) fn add(&mut self, plan: usize) -> bool {
        let (requests, pools) = &self.plans[plan];
        let fits = pools.iter().all(|pool| self.pools[*pool].has_room(requests));
        if fits {
            pools.iter().for_each(|pool| add(&mut self.pools[*pool].requested, requests));
        }
        fits
    }

    /// The requested share of the scarcest resource, on the nodes that databases can use.
    pub(crate) fn ppm(&self) -> u64 {
        let Pool { allocatable, requested } = &self.pools[0];
        let shares = allocatable.iter().filter(|(_, amount)| **amount > 0.0);
        let shares = shares.map(|(resource, amount)| amount_of(requested, resource) / amount);
        (1e6 * shares.fold(0.0, f64::max)).round() as u64
    }
}

impl Pool {
    fn has_room(&self, requests: &Amounts) -> bool {
        requests.iter().all(|(resource, amount)| {
            amount_of(&self.requested, resource) + amount <= amount_of(&self.allocatable, resource)
        })
    }
}

impl<'a> Drivers<'a> {
    fn new(cluster: &'a Objects, plans: &Plans) -> Self {
        let members = plans.all.iter().flat_map(|plan| &plan.objects.persistent_volume_claims);
        let claims = cluster.persistent_volume_claims.iter().chain(members);
        let drivers = claims.filter_map(|claim| {
            let class = cluster.storage_classes.iter().find(|class| {
                let name = claim.spec.storage_class_name.as_ref();
                name.map_or_else(|| class.is_default(), |name| class.metadata.name == *name)
            });
            Some((claim.key(), &class?.provisioner))
        });
        Self(drivers.collect())
    }

    fn requests(&self, pod: &api::Pod) -> Amounts {
        let info = PodInfo::of_object(pod);
        let requests = info.template.requests.iter().filter(|(_, amount)| *amount > 0);
        let mut amounts: Amounts = requests
            .chain([(PODS, 1)])
            .map(|(name, amount)| (Resource::OfNode(name.into()), amount as f64))
            .collect();
        for driver in super::plan::claims_of(pod).filter_map(|claim| self.0.get(&claim)) {
            *amounts.entry(Resource::Attachments((*driver).clone())).or_default() += 1.0;
        }
        amounts
    }
}

/// What each node has of the wanted resources, and what its pods request.
fn node_rooms(cluster: &Objects, drivers: &Drivers<'_>, wanted: &Amounts) -> BTreeMap<Str, Pool> {
    let installed: BTreeMap<_, _> =
        cluster.csi_nodes.iter().map(|node| (&node.metadata.name, &node.spec.drivers)).collect();
    let mut nodes = BTreeMap::new();
    for node in cluster.nodes.iter().map(NodeInfo::new) {
        let amount = |resource: &Resource| match resource {
            Resource::OfNode(name) if name == PODS => node.pods_allocatable as f64,
            Resource::OfNode(name) => node.allocatable.get(name) as f64,
            Resource::Attachments(name) => {
                let mut own = installed.get(&node.name).into_iter().copied().flatten();
                let driver = own.find(|driver| driver.name == *name);
                let limit = driver.and_then(|driver| driver.allocatable.as_ref()?.count);
                limit.map_or(f64::INFINITY, f64::from)
            }
        };
        let allocatable = wanted.keys().map(|resource| (resource.clone(), amount(resource)));
        let room = Pool { allocatable: allocatable.collect(), requested: Amounts::new() };
        nodes.insert(node.name, room);
    }
    for pod in &cluster.pods {
        if let Some(node) = nodes.get_mut(&pod.spec.node_name) {
            add(&mut node.requested, &drivers.requests(pod));
        }
    }
    nodes
}

fn add(sum: &mut Amounts, more: &Amounts) {
    for (resource, amount) in more {
        *sum.entry(resource.clone()).or_default() += amount;
    }
}

fn amount_of(amounts: &Amounts, resource: &Resource) -> f64 {
    amounts.get(resource).copied().unwrap_or(0.0)
}
