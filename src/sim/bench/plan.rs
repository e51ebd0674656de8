//! The databases of a cluster, as plans from which any number of copies can be ordered.

use std::collections::{BTreeMap, BTreeSet};

use crate::api::{self, Object, ObjectMeta, Objects};
use crate::model::{PodKey, Str};
use crate::placement::FailureDomains;
use crate::sim::databases::{add_pods, picture};
use crate::sim::simulation::Simulation;
use crate::sim::spread::{Database, Spread, owner};
use crate::snapshot::{NodeIndex, NodeSet};

pub(super) struct Plans {
    pub all: Vec<Plan>,
    /// The different sets of nodes that the plans can use.
    pub pools: Vec<NodeSet>,
    pub node_names: BTreeMap<NodeIndex, Str>,
    /// What all databases of a namespace share, such as policies.
    shared: BTreeMap<Str, Objects>,
}

/// One database. It has at least one member.
pub(super) struct Plan {
    pub namespace: Str,
    cluster: Str,
    pub members: Vec<Member>,
    /// Its workloads and claims.
    pub objects: Objects,
    /// An index into the pools.
    pub pool: usize,
}

pub(super) struct Member {
    pub pod: api::Pod,
    /// A pod is created once all pods of earlier waves have a node.
    pub wave: u32,
    pub spread: Spread,
}

impl Plans {
    /// Takes the pending databases out of a simulation. Those of the `first` StatefulSets come
    /// first, and the others follow by name.
    pub(crate) fn take(simulation: &mut Simulation, first: &[PodKey]) -> Self {
        let Simulation { objects, settings, topology, namespace, .. } = simulation;
        let mut picture = picture(objects, objects.pods.iter(), &settings.presets);
        add_pods(&mut picture, objects.pods.iter().filter(|pod| pod.spec.node_name.is_empty()));
        let view = picture.view();
        let domains = FailureDomains::of(&view, topology);

        let pending = objects.pods.iter().filter(|pod| pod.spec.node_name.is_empty());
        let mut databases = Database::all(pending, &view, &domains);
        databases.retain(|it| namespace.as_ref().is_none_or(|name| it.namespace == *name));
        let members = databases.iter().flat_map(|database| &database.members);
        let taken: BTreeSet<PodKey> = members.map(|(pod, _)| pod.key()).collect();
        objects.pods.retain(|pod| !taken.contains(&pod.key()));

        let names = view.nodes().present().iter().map(|at| (at, view.nodes().name(at).clone()));
        let mut plans = Self {
            all: Vec::new(),
            pools: Vec::new(),
            node_names: names.collect(),
            shared: BTreeMap::new(),
        };
        databases.into_iter().for_each(|database| plans.add(database));
        plans.take_objects(objects);

        let places: BTreeMap<&PodKey, usize> = first.iter().zip(0..).collect();
        plans.all.sort_by_cached_key(|plan| {
            let sets = plan.objects.stateful_sets.iter();
            sets.filter_map(|set| places.get(&set.key()).copied()).min().unwrap_or(usize::MAX)
        });
        plans
    }

    fn add(&mut self, Database { namespace, cluster, members, usable }: Database) {
        let pool = self.pools.iter().position(|known| *known == usable).unwrap_or_else(|| {
            self.pools.push(usable);
            self.pools.len() - 1
        });
        let members = members.into_iter().map(|(pod, spread)| Member { pod, wave: 0, spread });
        let members = members.collect();
        self.all.push(Plan { namespace, cluster, members, objects: Objects::default(), pool });
    }

    /// Moves the workloads and the claims of the databases from the cluster to their plans.
    fn take_objects(&mut self, cluster: &mut Objects) {
        let mut owners: BTreeMap<(Str, PodKey), usize> = BTreeMap::new();
        let mut claims: BTreeMap<PodKey, usize> = BTreeMap::new();
        for (index, plan) in self.all.iter().enumerate() {
            for Member { pod, .. } in &plan.members {
                owners.extend(owner(pod).map(|owner| (owner, index)));
                for claim in claims_of(pod) {
                    claims.entry(claim).or_insert(index);
                }
            }
        }
        let plan_of = |kind: &str, key: PodKey| owners.get(&(kind.into(), key)).copied();
        let all = &mut self.all;
        cluster.stateful_sets.retain(|set| {
            let plan = plan_of(api::StatefulSet::KIND, set.key());
            plan.inspect(|plan| all[*plan].objects.stateful_sets.push(set.clone())).is_none()
        });
        cluster.replica_sets.retain(|set| {
            let plan = plan_of(api::ReplicaSet::KIND, set.key());
            plan.inspect(|plan| all[*plan].objects.replica_sets.push(set.clone())).is_none()
        });
        cluster.persistent_volume_claims.retain(|claim| {
            if !claim.spec.volume_name.is_empty() {
                return true;
            }
            let plan = claims.get(&claim.key());
            plan.inspect(|plan| all[**plan].objects.persistent_volume_claims.push(claim.clone()))
                .is_none()
        });
        cluster.deployments.clear();
        cluster.moves.clear();
        all.iter_mut().for_each(Plan::settle_members);

        for plan in &self.all {
            self.shared.entry(plan.namespace.clone()).or_default();
        }
        self.share(&cluster.services, |shared| &mut shared.services);
        self.share(&cluster.placement_policies, |shared| &mut shared.placement_policies);
        self.share(&cluster.pod_groups, |shared| &mut shared.pod_groups);
        self.share(&cluster.custom_resources, |shared| &mut shared.custom_resources);
        for namespace in &cluster.namespaces {
            if let Some(shared) = self.shared.get_mut(&namespace.metadata.name) {
                shared.namespaces.push(namespace.clone());
            }
        }
    }

    fn share<T: Object + Clone>(&mut self, all: &[T], list: fn(&mut Objects) -> &mut Vec<T>) {
        for object in all {
            if let Some(shared) = self.shared.get_mut(&object.meta().namespace) {
                list(shared).push(object.clone());
            }
        }
    }

    /// What a namespace needs before its first database of a later round.
    pub(crate) fn namespace(&self, namespace: &Str, round: u32) -> Objects {
        let mut objects = self.shared.get(namespace).cloned().unwrap_or_default();
        for own in &mut objects.namespaces {
            own.metadata.name = namespace_in(namespace, round);
        }
        move_all(&mut objects.services, round);
        move_all(&mut objects.placement_policies, round);
        move_all(&mut objects.pod_groups, round);
        move_all(&mut objects.custom_resources, round);
        objects
    }
}

impl Plan {
    /// The name of its copy in a round. In the first, it is the name in the input.
    pub(crate) fn name(&self, round: u32) -> String {
        format!("{}/{}", namespace_in(&self.namespace, round), self.cluster)
    }

    /// Its workloads and claims in a round, and its pods in the order of the members.
    pub(crate) fn copy(&self, round: u32) -> (Objects, Vec<api::Pod>) {
        let mut objects = self.objects.clone();
        let mut pods: Vec<api::Pod> = self.members.iter().map(|own| own.pod.clone()).collect();
        move_all(&mut objects.stateful_sets, round);
        move_all(&mut objects.replica_sets, round);
        move_all(&mut objects.persistent_volume_claims, round);
        move_all(&mut pods, round);

        // Some operators write the namespace of the database into its anti-affinity.
        let affinities = pods.iter_mut().filter_map(|pod| pod.spec.affinity.as_mut());
        for rules in affinities.filter_map(|affinity| affinity.pod_anti_affinity.as_mut()) {
            let preferred = rules.preferred.iter_mut().map(|term| &mut term.pod_affinity_term);
            let terms = rules.required.iter_mut().chain(preferred);
            for name in terms.flat_map(|term| &mut term.namespaces) {
                if *name == self.namespace {
                    *name = namespace_in(&self.namespace, round);
                }
            }
        }
        (objects, pods)
    }

    /// Lets StatefulSets start in order, and drops the volumes that a copy could not get.
    fn settle_members(&mut self) {
        let claims: BTreeSet<&Str> =
            self.objects.persistent_volume_claims.iter().map(|own| &own.metadata.name).collect();
        let sets = self.objects.stateful_sets.iter();
        let ordered = sets.filter(|set| set.spec.pod_management_policy != "Parallel");
        let mut waves: BTreeMap<&Str, u32> = ordered.map(|set| (&set.metadata.name, 0)).collect();
        for Member { pod, wave, .. } in &mut self.members {
            pod.spec.volumes.retain(|volume| {
                let claim = volume.persistent_volume_claim.as_ref();
                claim.is_none_or(|claim| claims.contains(&claim.claim_name))
            });
            if let Some(next) = pod.metadata.controller().and_then(|set| waves.get_mut(&set.name)) {
                *wave = *next;
                *next += 1;
            }
        }
    }
}

pub(super) fn claims_of(pod: &api::Pod) -> impl Iterator<Item = PodKey> {
    let claims = pod.spec.volumes.iter().filter_map(|own| own.persistent_volume_claim.as_ref());
    claims.map(|claim| PodKey::new(pod.metadata.namespace.clone(), claim.claim_name.clone()))
}

/// Each later round has namespaces of its own. No real namespace has a dot in its name.
fn namespace_in(namespace: &Str, round: u32) -> Str {
    if round == 0 { namespace.clone() } else { format!("{namespace}.{}", round + 1).into() }
}

fn move_all<T: Object>(objects: &mut [T], round: u32) {
    if round == 0 {
        return;
    }
    for meta in objects.iter_mut().map(Object::meta_mut) {
        let ObjectMeta { namespace, uid, owner_references, .. } = meta;
        *namespace = namespace_in(namespace, round);
        let owners = owner_references.iter_mut().map(|owner| &mut owner.uid);
        for uid in owners.chain([uid]).filter(|uid| !uid.is_empty()) {
            *uid = format!("{uid}.{round}").into();
        }
    }
}
