//! The script: all workloads and events of a timeline. It is drawn before anything runs, so all
//! strategies get the same one.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use crate::analysis::words;
use crate::api::creation::claims_of_set;
use crate::api::decode::Objects;
use crate::api::{self, Object, ObjectChange};
use crate::groups::{GroupKey, Membership, Presets};
use crate::model::{Instant, PodKey, Str};
use crate::placement::{FailureDomains, Topology};
use crate::sim::databases::add_pods;
use crate::sim::spread::{Database, Spread};
use crate::snapshot::{PodInfo, Snapshot};

/// The plan of the workloads that the cluster has before the timeline starts.
pub(super) const EXISTING: &str = "existing";

pub(super) struct Script {
    /// The cluster at the start, without its pods.
    pub cluster: Objects,
    pub workloads: Vec<Workload>,
    /// Each pod that a workload can have.
    pub replicas: Vec<Replica>,
    /// The replicas of each requirement of a database.
    pub groups: BTreeMap<GroupKey, Vec<usize>>,
    /// The replicas in each namespace.
    pub namespaces: BTreeMap<Str, Vec<usize>>,
    pub events: Vec<(Instant, Scripted)>,
    /// The levels of outages that no node has as a label.
    pub missing_levels: Vec<Str>,
    /// The node labels of the failure domains, the widest first.
    pub levels: Vec<Str>,
    pub presets: Presets,
    /// The number of each member's database, and the constraints that strategies give the member.
    pub spreads: BTreeMap<PodKey, (usize, Spread)>,
}

/// The pods of one order, or of a controller that the cluster has from the start.
pub(super) struct Workload {
    pub plan: Str,
    /// Its objects, except for pods and claims. Empty if the cluster has them from the start.
    pub objects: Vec<ObjectChange>,
    /// Positions in [`Script::replicas`].
    pub replicas: Range<usize>,
}

pub(super) struct Replica {
    pub workload: usize,
    /// Its position among the pods of its controller, which follow each other in the script.
    pub ordinal: usize,
    /// Its StatefulSet creates it only while all lower ordinals are ready.
    pub is_ordered: bool,
    /// It has a node if it runs at the start.
    pub pod: api::Pod,
    pub claims: Vec<api::PersistentVolumeClaim>,
    pub memberships: Vec<Membership>,
    pub controller: Controller,
}

/// What happens when a pod is deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Controller {
    /// A StatefulSet or an operator creates it again with the same name, after it is gone.
    SameName,
    /// A ReplicaSet or a Job creates another pod at once.
    NewName,
    /// The pod belongs to its node, and drains leave it there.
    Daemon,
    None,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Scripted {
    Create {
        workload: usize,
        replicas: usize,
    },
    Scale {
        workload: usize,
        replicas: usize,
    },
    Delete {
        workload: usize,
    },
    /// Replaces the pods one after the other.
    Rollout {
        workload: usize,
    },
    /// A disk breaks, and somebody deletes the pod and the claims of its member.
    LoseDisk {
        replica: usize,
    },
    /// Drains and reboots the nodes one after the other.
    Maintenance {
        nodes: Vec<Str>,
    },
    Outage {
        level: Str,
        domain: Str,
        duration: Duration,
    },
}

impl Script {
    /// Starts a script with the pods that a cluster has.
    pub(crate) fn new(cluster: Objects, pods: Vec<api::Pod>, rules: &mut Snapshot) -> Self {
        let mut by_owner: BTreeMap<_, Vec<api::Pod>> = BTreeMap::new();
        for pod in pods {
            let owner = pod.metadata.controller();
            let owner = owner.map(|owner| (owner.kind.clone(), owner.name.clone()));
            by_owner.entry((pod.metadata.namespace.clone(), owner)).or_default().push(pod);
        }

        let mut script = Self {
            cluster,
            workloads: Vec::new(),
            replicas: Vec::new(),
            groups: BTreeMap::new(),
            namespaces: BTreeMap::new(),
            events: Vec::new(),
            presets: Presets::default(),
            missing_levels: Vec::new(),
            levels: Vec::new(),
            spreads: BTreeMap::new(),
        };
        for mut pods in by_owner.into_values() {
            pods.sort_by_cached_key(|pod| (pod.metadata.name.len(), pod.metadata.name.clone()));
            let replicas = pods.len();
            let workload = script.add(EXISTING.into(), &Objects::default(), pods, rules);
            script.events.push((Instant::default(), Scripted::Create { workload, replicas }));
        }
        script
    }

    /// Adds a workload, and returns its position. `rules` knows the presets and the policies.
    pub(crate) fn add(
        &mut self,
        plan: Str,
        objects: &Objects,
        pods: Vec<api::Pod>,
        rules: &mut Snapshot,
    ) -> usize {
        let workload = self.workloads.len();
        let first = self.replicas.len();
        // The size and the siblings of a StatefulSet decide which requirements its pods are in.
        objects.changes().for_each(|change| _ = rules.apply(change));
        rules.find_groups();

        for pod in pods {
            let memberships = rules.view().memberships(&PodInfo::new(&pod));
            for membership in &memberships {
                self.groups.entry(membership.key.clone()).or_default().push(self.replicas.len());
            }
            let key = pod.key();
            self.namespaces.entry(key.namespace.clone()).or_default().push(self.replicas.len());

            let claims = objects.stateful_sets.iter().flat_map(|set| claims_of_set(set, &key));
            let claims = claims.collect();
            let controller = Controller::of(&pod);
            let ordinal = self.replicas[first..]
                .last()
                .filter(|last| last.pod.metadata.controller() == pod.metadata.controller())
                .map_or(0, |last| last.ordinal + 1);
            let mut sets = objects.stateful_sets.iter().chain(&self.cluster.stateful_sets);
            let is_ordered = sets.any(|set| creates_in_order(set, &pod));
            self.replicas.push(Replica {
                workload,
                ordinal,
                is_ordered,
                pod,
                claims,
                memberships,
                controller,
            });
        }

        let objects = objects.changes().collect();
        self.workloads.push(Workload { plan, objects, replicas: first..self.replicas.len() });
        workload
    }

    /// Call this after the last workload. It judges each database at its largest size.
    pub(crate) fn find_spreads(&mut self, mut rules: Snapshot, topology: &Topology) {
        let members = self.replicas.iter().filter(|it| it.is_member()).map(|it| &it.pod);
        add_pods(&mut rules, members.clone());
        let view = rules.view();
        let databases = Database::all(members, &view, &FailureDomains::of(&view, topology));
        for (number, database) in databases.into_iter().enumerate() {
            for (pod, spread) in database.members {
                self.spreads.insert(pod.key(), (number, spread.lasting()));
            }
        }
    }

    /// The node label of a level, which may be a word such as `zone`.
    pub(crate) fn label_of(&self, level: &Str) -> Str {
        let word = if level == "node" { "host" } else { level };
        match self.levels.iter().find(|key| words::level(key) == word) {
            Some(named) if self.domains(level).is_empty() => named.clone(),
            _ => level.clone(),
        }
    }

    /// The values of a label on the nodes.
    pub(crate) fn domains(&self, level: &str) -> Vec<Str> {
        let values = self.cluster.nodes.iter().filter_map(|node| node.metadata.labels.get(level));
        let values: BTreeSet<&Str> = values.collect();
        values.into_iter().cloned().collect()
    }
}

impl Replica {
    pub(crate) fn is_member(&self) -> bool {
        !self.memberships.is_empty()
    }
}

impl Controller {
    fn of(pod: &api::Pod) -> Self {
        match pod.metadata.controller().map(|owner| &*owner.kind) {
            Some("ReplicaSet" | "ReplicationController" | "Job") => Self::NewName,
            Some("DaemonSet" | "Node") => Self::Daemon,
            Some(_) => Self::SameName,
            None => Self::None,
        }
    }
}

fn creates_in_order(set: &api::StatefulSet, pod: &api::Pod) -> bool {
    let owner = pod.metadata.controller().filter(|owner| owner.kind == "StatefulSet");
    owner.is_some_and(|owner| owner.name == set.metadata.name)
        && set.metadata.namespace == pod.metadata.namespace
        && set.spec.pod_management_policy != "Parallel"
}
