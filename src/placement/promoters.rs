//! The pods of the operators that promote replicas.
//!
//! CloudNativePG has one such pod by default. If its host also has a primary and fails, enough
//! members are left, but none takes writes until Kubernetes has replaced the operator's pod. The
//! search reads all pods, so only reports ask here, and no decision of the scheduler does.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::{Gap, GroupStanding, Health};
use crate::groups::{Definition, Primary};
use crate::model::Str;
use crate::snapshot::{Member, NodeIndex, PodInfo, View};

/// What reports assume if the input shows no pod of the operator.
pub(crate) const OPERATOR_RUNS: &str = "its operator runs, and can promote a replica";
/// How long it takes until the pods of a failed node are replaced. Kubernetes marks the node as not
/// ready after 50 s, and by default a pod tolerates that for 5 minutes.
pub(crate) const REPLACED_AFTER: &str = "about 6 minutes";
const NAME_LABEL: &str = "app.kubernetes.io/name";

pub(crate) struct Promoters<'a> {
    view: &'a View<'a>,
    known: OperatorPods,
}

/// What the searches have found, by the names of the operator. A forecast gives a pod that moves
/// its old uid, so all states of its cluster share this.
#[derive(Clone, Default)]
pub(crate) struct OperatorPods(Rc<RefCell<BTreeMap<Vec<Str>, Option<Deployment>>>>);

struct Deployment {
    name: String,
    uids: Vec<Str>,
}

/// An operator that the input shows.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Promoter {
    /// The name of its Deployment.
    pub name: String,
    /// The nodes of its pods that work.
    pub nodes: Vec<NodeIndex>,
}

impl<'a> Promoters<'a> {
    pub(crate) fn new(view: &'a View<'a>) -> Self {
        Self::knowing(view, OperatorPods::default())
    }

    pub(crate) fn knowing(view: &'a View<'a>, known: OperatorPods) -> Self {
        Self { view, known }
    }

    /// None if no operator promotes the members, or the input does not show it.
    pub(crate) fn of(&self, definition: &Definition) -> Option<Promoter> {
        self.named(&definition.remedy.promoted_by)
    }

    /// The operator with one of these names, if the input shows it.
    pub(crate) fn named(&self, names: &[Str]) -> Option<Promoter> {
        if names.is_empty() {
            return None;
        }
        let mut known = self.known.0.borrow_mut();
        let found = known.entry(names.to_vec()).or_insert_with(|| self.find(names)).as_ref()?;
        let snapshot = self.view.snapshot();
        let nodes = found.uids.iter().filter_map(|uid| {
            let (pod, node) = snapshot.pod(uid).zip(snapshot.node_of(uid))?;
            (!Health::of(self.view, pod, node).is_down()).then_some(node)
        });
        Some(Promoter { name: found.name.clone(), nodes: nodes.collect() })
    }

    /// Gives a group its operator, and notes if the group cannot fail over now.
    pub(super) fn with_operator<'g>(&self, mut group: GroupStanding<'g>) -> GroupStanding<'g> {
        group.operator = group.needs_operator().then(|| self.of(&group.definition)).flatten();
        let is_down = group.operator.as_ref().is_some_and(|it| it.nodes.is_empty());
        group.gaps.extend(is_down.then_some(Gap::NoOperator));
        group
    }

    fn find(&self, names: &[Str]) -> Option<Deployment> {
        let snapshot = self.view.snapshot();
        let is_operator = |pod: &PodInfo| {
            let is_named = |name: &Str| {
                pod.deployment() == Some(name) || pod.labels.get(NAME_LABEL) == Some(name)
            };
            pod.is_of("ReplicaSet")
                && names.iter().any(is_named)
                && snapshot.groups().of_known(&pod.uid).is_empty()
        };
        let pods: Vec<_> = snapshot.all_pods().filter(|pod| is_operator(pod)).collect();
        // A Deployment that is scaled to zero keeps its ReplicaSet.
        let mut scaled_down = snapshot.owners.replica_sets.iter().filter_map(|(set, selector)| {
            let (deployment, _) = set.name.rsplit_once('-')?;
            let label = selector.as_ref().and_then(|it| it.match_labels.get(NAME_LABEL));
            names.iter().any(|it| it == deployment || Some(it) == label).then_some(deployment)
        });
        let sets = pods.iter().filter_map(|pod| Some(pod.template.owner.as_ref()?.name.as_str()));
        let name = sets.map(|set| set.rsplit_once('-').map_or(set, |(name, _)| name)).min();
        let name = name.or_else(|| scaled_down.next())?;
        let uids = pods.iter().map(|pod| pod.uid.clone()).collect();
        Some(Deployment { name: name.to_owned(), uids })
    }
}

impl GroupStanding<'_> {
    /// Whether the group can fail over, but only through its operator.
    pub(crate) fn needs_operator(&self) -> bool {
        let definition = &self.definition;
        !definition.remedy.promoted_by.is_empty() && definition.role.is_some() && self.is_tolerant()
    }

    /// Whether the operator has to promote a replica if these pods go.
    pub(crate) fn awaits_operator_without(&self, uids: &BTreeSet<Str>) -> bool {
        self.needs_operator() && self.may_lose_primary(|member| uids.contains(&member.pod.uid))
    }

    /// Whether the primary is such a member. Without a live role, any member may be it.
    pub(crate) fn may_lose_primary(&self, is_lost: impl Fn(&Member) -> bool) -> bool {
        let is_primary = |member: &Member| member.membership.primary == Primary::Live;
        let is_known = self.pods.voters().any(is_primary);
        self.pods.voters().any(|member| is_lost(member) && (is_primary(member) || !is_known))
    }
}
