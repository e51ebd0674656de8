//! Plans how a pod's claims would get their volumes on a node, or finds why they cannot.

use std::sync::Arc;

use super::by_label::ByLabel;
use super::claims::{LateClaim, PodClaims, is_reached};
use super::classes::Condition;
use super::siblings::{Siblings, is_lost};
use super::{REASON_BIND_CONFLICT, REASON_NO_SPACE, REASON_NO_VOLUME, REASON_NODE_CONFLICT};
use crate::framework::{Code, Status};
use crate::model::Str;
use crate::snapshot::volumes::{ClaimInfo, FreeCapacity, FreeStorage, VolumeInfo, VolumeSource};
use crate::snapshot::{NodeIndex, NodeInfo, NodeTable, PodInfo, View, VolumesView};

/// Holds what is known about one pod's claims, to compute a plan for any node.
pub(super) struct VolumePlanner<'a> {
    volumes: VolumesView<'a>,
    table: &'a NodeTable,
    bound: Vec<&'a Arc<ClaimInfo>>,
    /// The unbound claims that have already selected a node. The node is None if the pod can no
    /// longer get it.
    selected: Vec<(LateClaim<'a>, Option<&'a Str>, AvailableCapacity<'a>)>,
    /// The nodes that the pod's unbound claims have selected for provisioning, but that cannot
    /// access one of the pod's bound volumes. Always empty for a pod without a controller.
    split: Vec<&'a Str>,
    /// The unbound claims that have not selected a node, from the smallest to the largest.
    open: Vec<(LateClaim<'a>, Candidates<'a>, AvailableCapacity<'a>)>,
}

/// How the unbound claims of a pod get their volumes on one node.
#[derive(Debug, Default)]
pub(super) struct VolumePlan<'a> {
    /// The claims that are bound to an existing volume, each with that volume.
    pub(super) bindings: Vec<(&'a Arc<ClaimInfo>, &'a Arc<VolumeInfo>)>,
    /// The claims for which a volume is provisioned, each with the published capacity that it uses.
    pub(super) provisions: Vec<(&'a Arc<ClaimInfo>, Option<FreeCapacity<'a>>)>,
}

/// The existing volumes that may be bound to a claim, if the node can access them.
struct Candidates<'a> {
    /// The volumes that are reserved for this claim. If there are any, only the first free one is
    /// considered.
    set_aside: Vec<&'a Arc<VolumeInfo>>,
    /// The unclaimed volumes, from the smallest to the largest.
    available: Vec<&'a Arc<VolumeInfo>>,
    by_label: ByLabel,
    /// The error message if the claim's selector is invalid.
    error: Option<String>,
}

/// The free storage for one new volume. If the driver publishes no capacity, or the claim has no
/// size, `published` is None and every node is assumed to have room.
pub(super) struct AvailableCapacity<'a> {
    published: Option<FreeStorage<'a>>,
    pub size: i64,
}

impl<'a> VolumePlanner<'a> {
    pub(super) fn new(
        pod: &PodInfo,
        claims: PodClaims<'a>,
        siblings: &Siblings,
        view: &'a View<'a>,
    ) -> Self {
        let volumes = view.volumes();
        let mut selected = Vec::new();
        let mut open = Vec::new();
        let mut split = Vec::new();
        // A claim may give up a selected node that cannot access the pod's bound volumes. This
        // applies only if the pod has a controller, and so may compete with that controller's other
        // pods.
        let has_siblings = pod.template.owner.is_some();
        for late in claims.late {
            match late.selected {
                Some(node) => {
                    let is_split = has_siblings && is_split(node, &claims.bound, view);
                    split.extend(is_split.then_some(node));
                    // A volume that is being filled with data stays on the node that was selected
                    // first, even if the claim names another node later. So keep that node while it
                    // exists.
                    let stays = late.claim.awaits_data() && view.snapshot().node(node).is_some();
                    let node = (stays || !is_lost(node, pod, siblings, view)).then_some(node);
                    selected.push((late, node, AvailableCapacity::new(&late, view)));
                }
                None => open.push(late),
            }
        }
        // The sort is stable, so claims of equal size keep their order.
        open.sort_by_key(|late| size(late.claim));
        let open = open.into_iter().map(|late| {
            (late, Candidates::new(late.claim, view), AvailableCapacity::new(&late, view))
        });
        Self {
            volumes,
            table: view.nodes(),
            bound: claims.bound,
            selected,
            split,
            open: open.collect(),
        }
    }

    /// Returns how the pod's claims would get their volumes on `node`, or why they cannot.
    pub(super) fn plan(&self, node: NodeIndex) -> Result<VolumePlan<'a>, Status> {
        let bound = self.check_bound(self.table.info(node))?;
        let mut plan = VolumePlan::default();
        let late = self.plan_late(node, bound.is_none(), &mut plan)?;
        let reasons = [
            (bound == Some(REASON_NODE_CONFLICT)).then_some(REASON_NODE_CONFLICT),
            late,
            (bound == Some(REASON_NO_VOLUME)).then_some(REASON_NO_VOLUME),
        ];
        let reasons: Vec<Str> = reasons.into_iter().flatten().map(Str::from).collect();
        if reasons.is_empty() {
            return Ok(plan);
        }
        Err(Status { code: Code::UnschedulableAndUnresolvable, reasons })
    }

    /// Whether all unbound claims will be provisioned, because none has a selected node or an
    /// existing volume that it could get.
    pub(super) fn only_provisions(&self) -> bool {
        self.selected.is_empty()
            && self.open.iter().all(|(_, candidates, _)| {
                candidates.set_aside.is_empty() && candidates.available.is_empty()
            })
    }

    /// Returns the class and the free storage of each claim that has not selected a node, and whose
    /// driver publishes its capacity.
    pub(super) fn counted_claims(&self) -> Vec<(&'a Str, &AvailableCapacity<'a>)> {
        let counted = self.open.iter().filter(|(.., room)| room.published.is_some());
        counted.map(|(late, _, room)| (&late.claim.class, room)).collect()
    }

    /// Returns the node labels that, together with free storage, determine the plan for a node.
    /// Returns None if the plan also depends on anything else about the node.
    pub(super) fn conditions(&self) -> Option<Vec<Condition<'a>>> {
        if !self.only_provisions() {
            return None;
        }

        let terms = self.open.iter().flat_map(|(late, ..)| &late.class.topologies);
        let allowed = terms.flat_map(|term| &term.match_label_expressions);
        let mut conditions: Vec<_> = allowed.map(|one| (&one.key, one.values.as_slice())).collect();

        for volume in
            self.bound.iter().filter_map(|claim| self.volumes.shown().volume(&claim.volume))
        {
            if matches!(volume.source, VolumeSource::InTree(_)) {
                return None;
            }
            if let Some(affinity) = &volume.affinity {
                let requirements = affinity.requirements()?.into_iter().flatten();
                conditions.extend(requirements.map(|one| (&one.key, one.values.as_slice())));
            }
        }
        Some(conditions)
    }

    /// Returns why the pod's bound claims cannot be used on the node, or None if they can.
    fn check_bound(&self, node: &NodeInfo) -> Result<Option<&'static str>, Status> {
        for claim in &self.bound {
            let Some(volume) = self.volumes.shown().volume(&claim.volume) else {
                return Ok(Some(REASON_NO_VOLUME));
            };
            if !is_reached(volume, node, self.volumes.shown()).map_err(Status::error)? {
                return Ok(Some(REASON_NODE_CONFLICT));
            }
        }
        Ok(None)
    }

    /// Adds the unbound claims to `plan`. Returns a reason if one cannot get a volume on this node.
    /// `reaches_bound` says whether the node can access all bound volumes of the pod.
    fn plan_late(
        &self,
        index: NodeIndex,
        reaches_bound: bool,
        plan: &mut VolumePlan<'a>,
    ) -> Result<Option<&'static str>, Status> {
        let node = self.table.info(index);
        // The pod must go to a claim's selected node, with one exception: if that node cannot
        // access the pod's bound volumes, it is given up for a node that can.
        let holds = |at: &&Str| !(reaches_bound && self.split.contains(at));
        let mut selected = self.selected.iter().filter_map(|(_, at, _)| *at).filter(holds);
        if selected.any(|at| *at != node.name) {
            return Ok(Some(REASON_BIND_CONFLICT));
        }
        let mut to_make: Vec<(&LateClaim<'a>, &AvailableCapacity<'a>)> =
            self.selected.iter().map(|(late, _, room)| (late, room)).collect();
        for (late, candidates, room) in &self.open {
            match candidates.find(node, plan)? {
                Some(volume) => plan.bindings.push((late.claim, volume)),
                None => to_make.push((late, room)),
            }
        }
        for (late, room) in to_make {
            if !late.class.creates_volumes() || !late.class.serves(&node.labels) {
                return Ok(Some(REASON_BIND_CONFLICT));
            }
            match room.find(index) {
                Ok(capacity) => plan.provisions.push((late.claim, capacity)),
                Err(NoSpace) => return Ok(Some(REASON_NO_SPACE)),
            }
        }
        Ok(None)
    }
}

/// Whether a claim of the pod has selected a node for provisioning that the pod cannot get. Quorate
/// then selects another node, whereas kube-scheduler would leave the pod pending.
pub(crate) fn gives_up_selected_node(pod: &PodInfo, view: &View<'_>) -> bool {
    let Ok(Some(claims)) = PodClaims::of(pod, view.volumes()) else { return false };
    let planner = VolumePlanner::new(pod, claims, &Siblings::of(pod, view), view);
    planner.selected.iter().any(|(_, node, _)| node.is_none()) || !planner.split.is_empty()
}

/// Whether `node`, which a claim has selected, cannot access one of the pod's `bound` volumes. This
/// happens if a claim's selected node was overwritten while its volume was already being created
/// for the first node.
fn is_split(node: &str, bound: &[&Arc<ClaimInfo>], view: &View<'_>) -> bool {
    let Some(node) = view.nodes().find(node) else {
        return false;
    };
    let node = view.nodes().info(node);
    let volumes = view.volumes().shown();
    let mut theirs = bound.iter().filter_map(|claim| volumes.volume(&claim.volume));
    theirs.any(|volume| is_reached(volume, node, volumes) == Ok(false))
}

impl<'a> Candidates<'a> {
    fn new(claim: &'a ClaimInfo, view: &'a View<'a>) -> Self {
        let volumes = view.volumes();
        let size = size(claim);
        let set_aside = volumes.set_aside_for(claim).into_values();
        let set_aside = set_aside
            .filter(|volume| volume.class == claim.class && volume.size >= size)
            .filter(|volume| volume.can_serve(claim));
        let mut candidates = Self {
            set_aside: set_aside.collect(),
            available: Vec::new(),
            by_label: ByLabel::default(),
            error: None,
        };
        if let Some(Err(error)) = &claim.selector {
            candidates.error = Some(error.to_string());
            return candidates;
        }
        candidates.available = volumes.available_for(claim).collect();
        for (rank, volume) in candidates.available.iter().enumerate() {
            let demanded = volume.affinity.as_ref().and_then(|terms| view.rarest_label(terms));
            candidates.by_label.insert(demanded, rank);
        }
        candidates
    }

    /// Returns an existing volume for the claim that `node` can access, and that `plan` has not
    /// given to another claim.
    fn find(
        &self,
        node: &NodeInfo,
        plan: &VolumePlan<'a>,
    ) -> Result<Option<&'a Arc<VolumeInfo>>, Status> {
        if let Some(error) = &self.error {
            return Err(Status::error(error.clone()));
        }
        let is_free = |volume: &Arc<VolumeInfo>| {
            plan.bindings.iter().all(|(_, taken)| taken.name != volume.name)
        };
        if let Some(volume) = self.set_aside.iter().find(|volume| is_free(volume)) {
            return Ok(volume.is_reached_from(&node.labels).then_some(*volume));
        }
        let rank = self.by_label.first(&node.labels, |rank| {
            let volume = self.available[rank];
            is_free(volume) && volume.is_reached_from(&node.labels)
        });
        Ok(rank.map(|rank| self.available[rank]))
    }
}

/// The error for a node that does not have enough free storage for a new volume.
pub(super) struct NoSpace;

impl<'a> AvailableCapacity<'a> {
    fn new(late: &LateClaim<'a>, view: &View<'a>) -> Self {
        let driver = view.volumes().shown().driver(&late.class.provisioner);
        let is_published = driver.is_some_and(|driver| driver.storage_capacity);
        let counts = is_published && late.claim.size.is_some();
        let published = counts.then(|| view.free_storage(&late.class.name));
        Self { published, size: size(late.claim).value() }
    }

    /// Returns the published capacity on `node` that can hold the volume, or `NoSpace`. Returns
    /// `Ok(None)` if the driver publishes no capacity, or if the claim has no size.
    pub(super) fn find(&self, node: NodeIndex) -> Result<Option<FreeCapacity<'a>>, NoSpace> {
        let Some(storage) = &self.published else { return Ok(None) };
        storage.on(node).find(|free| free.volume_max >= Some(self.size)).map(Some).ok_or(NoSpace)
    }
}

fn size(claim: &ClaimInfo) -> crate::model::Quantity {
    claim.size.clone().unwrap_or_default()
}
