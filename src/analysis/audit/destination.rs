//! Where a member can go, and what is in the way if it can go nowhere.

use std::collections::{BTreeMap, BTreeSet};

use super::new_volumes::missing_volume;
use super::words;
use crate::analysis::safety::{Blocker, Replay, obeys_cordons};
use crate::framework::{Code, Framework};
use crate::model::Str;
use crate::placement::ZONE;
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, View};
use crate::steps::Step;

/// Closing more nodes for one pod would disturb others.
pub(crate) const CLOSED_MAX: usize = 10;

/// So many reasons are listed.
const REASONS_MAX: usize = 3;

/// A node that helps, and how a pod gets there.
pub(super) struct Destination {
    pub node: Str,
    /// The nodes that must take no new pods meanwhile.
    pub closed: Vec<Str>,
}

/// What is in the way of a member that should move.
#[derive(Clone, Debug)]
pub(crate) struct Obstacle {
    pub because: String,
    pub remedy: Box<Step>,
}

impl Destination {
    /// None if the pod fits on no wanted node, or cannot be kept from the others. The `home` nodes
    /// are closed in any case.
    pub(super) fn find(
        replay: &Replay<'_>,
        pod: &PodInfo,
        view: &View<'_>,
        wanted: &NodeSet,
        home: &NodeSet,
    ) -> Option<Self> {
        let mut open = replay.feasible(pod, view);
        open.retain(|node| !home.contains(*node));
        let is_unwanted = |node: &mut NodeIndex| !wanted.contains(*node);
        let closed_max = if obeys_cordons(&pod.spec) { CLOSED_MAX } else { 0 };

        // Closing all other nodes is certain. If they are too many, the scores have to do.
        let mut closed: Vec<NodeIndex> = Vec::new();
        if open.iter().filter(|node| !wanted.contains(**node)).count() <= closed_max {
            closed.extend(open.extract_if(.., is_unwanted));
        }
        while closed.len() <= closed_max {
            let mut favourites = replay.favourites(pod, view, &open);
            let rivals: NodeSet = favourites.extract_if(.., is_unwanted).collect();
            if rivals.is_empty() {
                closed.extend(home.iter());
                // Cordons can change what a spread constraint allows.
                let cordoned =
                    view.with(Overlay::default()).cordoning(&closed.iter().copied().collect());
                let node = favourites
                    .first()
                    .filter(|node| replay.framework.fits(pod, &cordoned, **node))?;
                let name = |node: &NodeIndex| view.nodes().name(*node).clone();
                let mut closed: Vec<Str> = closed.iter().map(name).collect();
                closed.sort();
                return Some(Self { node: name(node), closed });
            }
            closed.extend(open.extract_if(.., |node| rivals.contains(*node)));
        }
        None
    }
}

impl Obstacle {
    /// Why a new pod would not land on one of the wanted nodes.
    pub(crate) fn of(
        filters: &Framework,
        pod: &PodInfo,
        view: &View<'_>,
        wanted: &NodeSet,
    ) -> Self {
        let name = &pod.key.name;
        let filtered = filters.filter(pod, view).unwrap_or_default();
        if let Some((_, status)) = &filtered.diagnosis.rejected {
            let because = format!("{name} fits on no node: {}", status.message());
            return Self { because, remedy: Step::manual("repair this first").into() };
        }
        if filtered
            .feasible
            .iter()
            .any(|node| wanted.contains(*node) && !view.nodes().not_ready().contains(*node))
        {
            return Self {
                because: format!("its scheduler would place {name} on a node that does not help"),
                remedy: Step::manual(
                    "give the members a spread constraint, or let Quorate place them",
                )
                .into(),
            };
        }

        let mut reasons: BTreeMap<String, usize> = BTreeMap::new();
        let mut occupied = NodeSet::default();
        let refusals = filtered.diagnosis.refusals.iter().flat_map(|(_, refusals)| refusals.sets());
        for (status, refused) in refusals {
            let mut refused = refused.clone();
            refused.intersect_with(wanted);
            *reasons.entry(status.message()).or_default() += refused.len();
            if status.code == Code::Unschedulable {
                occupied.union_with(&refused);
            }
        }
        reasons.retain(|_, nodes| *nodes > 0);
        let mut reasons: Vec<(String, usize)> = reasons.into_iter().collect();
        reasons.sort_by_key(|(_, nodes)| std::cmp::Reverse(*nodes));
        let reasons: Vec<String> = reasons
            .iter()
            .take(REASONS_MAX)
            .map(|(reason, nodes)| format!("{nodes} {reason}"))
            .collect();

        let because = if reasons.is_empty() {
            format!("there is no other working node for {name}")
        } else {
            format!("{name} fits on no other node: {}", reasons.join(", "))
        };
        Self { because, remedy: Step::manual(make_room(pod, view, wanted, &occupied)).into() }
    }

    /// Cause and remedy in one step.
    pub(crate) fn into_step(self) -> Step {
        let text =
            format!("{}. No member can move now, because {}", self.remedy.text, self.because);
        Step { text, ..*self.remedy }
    }
}

impl From<Blocker> for Obstacle {
    fn from(blocker: Blocker) -> Self {
        Self { because: blocker.to_string(), remedy: blocker.remedy().into() }
    }
}

/// What gives the pod a place on the wanted nodes. Other pods fill the `occupied` ones.
fn make_room(pod: &PodInfo, view: &View<'_>, wanted: &NodeSet, occupied: &NodeSet) -> String {
    let nodes = view.nodes();
    let column = view.topology(&ZONE.into());
    let zones =
        column.domains().filter(|zone| column.nodes(*zone).iter().any(|n| wanted.contains(*n)));
    let zones: BTreeSet<&Str> = zones.filter_map(|zone| column.value(zone)).collect();
    let place =
        if zones.is_empty() { String::new() } else { format!(" in zone {}", words::any_of(zones)) };
    if wanted.is_empty() {
        return "add a node in another failure domain".to_owned();
    }
    if wanted.iter().all(|node| nodes.info(node).is_not_ready()) {
        return format!("wait until the nodes{place} are ready again");
    }
    if let Some(volume) = missing_volume(view, pod, wanted) {
        return volume;
    }

    let is_stateless = |other: &PodInfo| {
        !other.has_claims() && !other.is_of("DaemonSet") && view.memberships(other).is_empty()
    };
    let mut others: Vec<_> = occupied
        .iter()
        .flat_map(|node| view.pods_on(node))
        .filter(|other| is_stateless(other))
        .collect();
    others.sort_by_key(|other| &other.key);

    let mut text = format!("add a node{place} that {} can run on", pod.key.name);
    if occupied.is_empty() {
        text += ", or change what keeps it off the nodes there";
    }
    if !others.is_empty() {
        let names: Vec<Str> = others.iter().map(|other| other.key.to_string().into()).collect();
        text += &format!(", or move stateless pods away: {}", words::names(&names));
    }
    if others.iter().any(|other| other.template.priority < pod.template.priority) {
        text += " (Quorate preempts those with a lower priority for a new member)";
    }
    text
}
