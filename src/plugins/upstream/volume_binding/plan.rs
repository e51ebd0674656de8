//! What would be done for a pod's claims on a node, or why the node will not do.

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

/// Plans for one pod, for any node.
pub(super) struct VolumePlanner<'a> {
    volumes: VolumesView<'a>,
    table: &'a NodeTable,
    bound: Vec<&'a Arc<ClaimInfo>>,
    /// Claims whose volume is to be made for a node already, with the node unless it is lost.
    selected: Vec<(LateClaim<'a>, Option<&'a Str>, AvailableCapacity<'a>)>,
    /// The nodes among these that another volume of the pod is not reached from.
    split: Vec<&'a Str>,
    /// The others, from small to large.
    open: Vec<(LateClaim<'a>, Candidates<'a>, AvailableCapacity<'a>)>,
}

/// What is done for the claims of a pod on a node.
#[derive(Debug, Default)]
pub(super) struct VolumePlan<'a> {
    /// Claims that get a volume that is there.
    pub(super) bindings: Vec<(&'a Arc<ClaimInfo>, &'a Arc<VolumeInfo>)>,
    /// Claims for which one is made, with the room it takes.
    pub(super) provisions: Vec<(&'a Arc<ClaimInfo>, Option<FreeCapacity<'a>>)>,
}

/// The volumes that may be bound to a claim, if a node reaches them.
struct Candidates<'a> {
    /// Those that are set aside for it. The first one decides.
    set_aside: Vec<&'a Arc<VolumeInfo>>,
    /// Those that nobody has, from small to large.
    available: Vec<&'a Arc<VolumeInfo>>,
    by_label: ByLabel,
    /// Why the claim's selector cannot be read.
    error: Option<String>,
}

/// Where there is room for a new volume. Nobody knows where the driver does not say.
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
        // Only siblings make a pod give a node up for which a volume is being made.
        let has_siblings = pod.template.owner.is_some();
        for late in claims.late {
            match late.selected {
                Some(node) => {
                    let is_split = has_siblings && is_split(node, &claims.bound, view);
                    split.extend(is_split.then_some(node));
                    // The data arrives on the first node, whatever the claim names later.
                    let stays = late.claim.awaits_data() && view.snapshot().node(node).is_some();
                    let node = (stays || !is_lost(node, pod, siblings, view)).then_some(node);
                    selected.push((late, node, AvailableCapacity::new(&late, view)));
                }
                None => open.push(late),
            }
        }
        // Of equal ones the first stays first.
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

    /// What is done if the pod goes to this node.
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

    /// Whether all new volumes are created without a look at existing ones.
    pub(super) fn only_provisions(&self) -> bool {
        self.selected.is_empty()
            && self.open.iter().all(|(_, candidates, _)| {
                candidates.set_aside.is_empty() && candidates.available.is_empty()
            })
    }

    /// The claims without a node whose drivers publish their storage.
    pub(super) fn counted_claims(&self) -> Vec<(&'a Str, &AvailableCapacity<'a>)> {
        let counted = self.open.iter().filter(|(.., room)| room.published.is_some());
        counted.map(|(late, _, room)| (&late.claim.class, room)).collect()
    }

    /// The labels of a node that decide its plan, besides its free storage. None if anything else
    /// about the node does.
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

    /// Why the claims that have their volume cannot be used on the node.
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

    /// Plans for the claims without a volume. Gives the reason why not.
    fn plan_late(
        &self,
        index: NodeIndex,
        reaches_bound: bool,
        plan: &mut VolumePlan<'a>,
    ) -> Result<Option<&'static str>, Status> {
        let node = self.table.info(index);
        // A node that is split from the pod's other volumes is given up for one that reaches them.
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

/// Whether a claim of the pod has selected a node that the pod cannot get. Quorate then selects
/// another one, and kube-scheduler does not.
pub(crate) fn gives_up_selected_node(pod: &PodInfo, view: &View<'_>) -> bool {
    let Ok(Some(claims)) = PodClaims::of(pod, view.volumes()) else { return false };
    let planner = VolumePlanner::new(pod, claims, &Siblings::of(pod, view), view);
    planner.selected.iter().any(|(_, node, _)| node.is_none()) || !planner.split.is_empty()
}

/// Whether a volume would be made for a node that another volume of the pod is not reached from. So
/// it is where another node was written over the one for which that volume was being made.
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

    /// The volume for the claim on a node, beside those that the plan has taken.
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

/// There is not enough room on a node.
pub(super) struct NoSpace;

impl<'a> AvailableCapacity<'a> {
    fn new(late: &LateClaim<'a>, view: &View<'a>) -> Self {
        let driver = view.volumes().shown().driver(&late.class.provisioner);
        let is_published = driver.is_some_and(|driver| driver.storage_capacity);
        let counts = is_published && late.claim.size.is_some();
        let published = counts.then(|| view.free_storage(&late.class.name));
        Self { published, size: size(late.claim).value() }
    }

    /// The room for the volume on a node, where the driver publishes any.
    pub(super) fn find(&self, node: NodeIndex) -> Result<Option<FreeCapacity<'a>>, NoSpace> {
        let Some(storage) = &self.published else { return Ok(None) };
        storage.on(node).find(|free| free.volume_max >= Some(self.size)).map(Some).ok_or(NoSpace)
    }
}

fn size(claim: &ClaimInfo) -> crate::model::Quantity {
    claim.size.clone().unwrap_or_default()
}
