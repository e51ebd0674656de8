//! What is done for a pod that fits on no node: the extension point postFilter.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::attempt::{CycleError, contained};
use super::builtin::PREEMPTION;
use super::diagnosis::Diagnosis;
use super::status::Status;
use super::{ClusterEvent, Hint};
use crate::model::Str;
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, View};

/// Makes room for a pod that fits on no node.
pub trait PostFilterPlugin: Send + Sync {
    fn post_filter(&self, attempt: &FailedAttempt<'_>) -> Result<PostFiltered, CycleError>;
}

/// Protects pods from being evicted for another one.
pub trait VictimPlugin: Send + Sync {
    /// The pods that must stay, by their uid. `pods` are on one node, and `leaving` are being
    /// evicted already. If some of them must stay but not all, the first ones do.
    fn protected(
        &self,
        view: &View<'_>,
        pods: &[Arc<PodInfo>],
        leaving: &BTreeSet<Str>,
    ) -> BTreeMap<Str, Protection>;

    /// Replaces [`Self::protected`] if `member` of a database preempts because it fits on no node.
    fn protected_from(
        &self,
        _member: &PodInfo,
        view: &View<'_>,
        pods: &[Arc<PodInfo>],
        leaving: &BTreeSet<Str>,
    ) -> BTreeMap<Str, Protection> {
        self.protected(view, pods, leaving)
    }

    /// What the eviction of these pods costs, the worst first. Of two nodes, the one with the
    /// smaller costs is chosen.
    fn costs(&self, view: &View<'_>, pods: &[Arc<PodInfo>]) -> Vec<usize>;

    /// Like [`Self::costs`], but compared only after budgets and the highest priority.
    fn minor_costs(&self, _view: &View<'_>, _pods: &[Arc<PodInfo>]) -> Vec<usize> {
        Vec::new()
    }

    /// Whether an event may help a pod that did not get room because of this plugin.
    fn hint(&self, event: &ClusterEvent<'_>) -> Hint;
}

/// Why a pod must stay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Protection {
    /// The same for many nodes. The event counts them.
    pub reason: Str,
    /// What would happen without the pod, as a sentence.
    pub consequence: Str,
}

/// The result of postFilter.
#[derive(Debug)]
pub enum PostFiltered {
    /// The pod fits on each of these nodes once some pods have left. The best one comes first.
    Found { message: String, candidates: Vec<Candidate> },
    /// Nothing is tried. `waits` if pods are leaving the nominated node already.
    NotEligible { message: String, waits: bool },
    /// No node can be made to fit.
    Nothing {
        message: String,
        /// The plugins that refused the nodes without some of their pods, or that protect pods
        /// which would otherwise make room.
        rejectors: BTreeSet<Str>,
    },
}

impl PostFiltered {
    /// The text that is added to the event.
    pub fn message(&self) -> &str {
        match self {
            Self::Found { message, .. }
            | Self::NotEligible { message, .. }
            | Self::Nothing { message, .. } => message,
        }
    }
}

/// What is known of evictions that the snapshot does not show yet.
#[derive(Clone, Debug, Default)]
pub struct KnownEvictions {
    /// The pods that are being evicted, by uid.
    pub leaving: BTreeSet<Str>,
    /// The pods that the API server does not let go, by uid.
    pub refused: BTreeMap<Str, Protection>,
}

/// A node, and the pods whose eviction makes room on it.
#[derive(Clone, Debug)]
pub struct Candidate {
    pub node: NodeIndex,
    /// The most important one first.
    pub victims: Vec<Arc<PodInfo>>,
    /// How many of the evictions break a PodDisruptionBudget.
    pub violations: usize,
    /// Whether no other candidate is better.
    pub is_best: bool,
}

/// A pod that fits on no node, and what can be asked about it.
pub struct FailedAttempt<'a> {
    pub pod: &'a PodInfo,
    pub view: &'a View<'a>,
    pub diagnosis: &'a Diagnosis,
    pub evictions: &'a KnownEvictions,
    pub seed: u64,
    pub(super) filters: &'a dyn Filters,
    /// The pod is a member of a database, and fits on no node at all.
    pub(super) is_stranded: bool,
    pub(super) victims: &'a [(Str, Arc<dyn VictimPlugin>)],
}

/// The filters that matter for a pod, in any view.
pub(super) trait Filters {
    /// Why the pod does not fit on a node, and which plugin decided this. None if it fits.
    fn refusal(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        node: NodeIndex,
    ) -> Result<Option<(Str, Status)>, CycleError>;

    /// The nodes that are left if only the filters run that compare nodes.
    fn best_of(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        nodes: &NodeSet,
    ) -> Result<NodeSet, CycleError>;
}

impl FailedAttempt<'_> {
    /// Why the pod does not fit on a node after some changes, and which plugin decided this. None
    /// if it fits.
    pub fn refusal(
        &self,
        node: NodeIndex,
        changes: Overlay,
    ) -> Result<Option<(Str, Status)>, CycleError> {
        let view = self.view.with(changes);
        self.filters.refusal(self.pod, &view, node)
    }

    /// The best of these nodes, in the eyes of the plugins that compare nodes. Pods that have only
    /// a nominated node yet count on it.
    pub fn best_of(&self, nodes: &NodeSet) -> Result<NodeSet, CycleError> {
        self.filters.best_of(self.pod, &self.view.with_nominated(self.pod), nodes)
    }

    /// The pods that must stay, by their uid, with the plugin that decided this. `pods` are on one
    /// node. If some of them must stay but not all, the first ones do.
    pub fn protected(
        &self,
        pods: &[Arc<PodInfo>],
    ) -> Result<BTreeMap<Str, (Str, Protection)>, CycleError> {
        let refused = pods.iter().filter_map(|pod| {
            let protection = self.evictions.refused.get(&pod.uid)?.clone();
            Some((pod.uid.clone(), (Str::from(PREEMPTION), protection)))
        });
        let groups = self.view.snapshot().pod_groups();
        let inseparable = pods.iter().filter(|pod| !pod.terminating && groups.is_inseparable(pod));
        let inseparable = inseparable.map(|pod| {
            let protection = Protection {
                reason: "node(s) had pods of a PodGroup with disruptionMode all".into(),
                consequence: format!("Evicting {} would split its PodGroup.", pod.key).into(),
            };
            (pod.uid.clone(), (Str::from(PREEMPTION), protection))
        });
        let mut all: BTreeMap<_, _> = refused.chain(inseparable).collect();
        let leaving = &self.evictions.leaving;
        for (name, plugin) in self.victims {
            let stranded = self.is_stranded.then_some(self.pod);
            let ask = || protected_by(&**plugin, stranded, self.view, pods, leaving);
            let protected = contained(name, ask)?.into_iter();
            all.extend(protected.map(|(uid, protection)| (uid, (name.clone(), protection))));
        }
        // The owner of the pending pod reads these sentences.
        for pod in pods.iter().filter(|pod| pod.key.namespace != self.pod.key.namespace) {
            if let Some((_, protection)) = all.get_mut(&pod.uid) {
                protection.consequence = "A pod of another namespace must stay.".into();
            }
        }
        Ok(all)
    }

    /// What the eviction of these pods costs, beside what kube-scheduler looks at.
    pub fn costs(&self, pods: &[Arc<PodInfo>]) -> Result<Vec<usize>, CycleError> {
        self.all_costs(|plugin| plugin.costs(self.view, pods))
    }

    /// The costs that decide between victims of the same priority.
    pub(crate) fn minor_costs(&self, pods: &[Arc<PodInfo>]) -> Result<Vec<usize>, CycleError> {
        self.all_costs(|plugin| plugin.minor_costs(self.view, pods))
    }

    fn all_costs(
        &self,
        ask: impl Fn(&dyn VictimPlugin) -> Vec<usize>,
    ) -> Result<Vec<usize>, CycleError> {
        let mut all = Vec::new();
        for (name, plugin) in self.victims {
            all.extend(contained(name, || ask(&**plugin))?);
        }
        Ok(all)
    }
}

/// The pods that a plugin protects. `stranded` is the preemptor, if it is a member that fits on no
/// node.
pub(super) fn protected_by(
    plugin: &dyn VictimPlugin,
    stranded: Option<&PodInfo>,
    view: &View<'_>,
    pods: &[Arc<PodInfo>],
    leaving: &BTreeSet<Str>,
) -> BTreeMap<Str, Protection> {
    match stranded {
        Some(member) => plugin.protected_from(member, view, pods, leaving),
        None => plugin.protected(view, pods, leaving),
    }
}
