//! Explains why a member cannot move to a safer node, and what would let it move.

use std::collections::{BTreeMap, BTreeSet};

use super::new_volumes::helpful_volume;
use super::pinned::is_pinned;
use super::words;
use crate::analysis::explain::StaleReplica;
use crate::analysis::replay::{Progress, Replay};
use crate::api::is_default_scheduler;
use crate::framework::{Code, UNSUPPORTED_FIELDS};
use crate::model::{Str, all_of, counted};
use crate::moves::{Members, crowded_members};
use crate::placement::{FailureDomains, GroupStanding, HOST};
use crate::plugins::node_needs::{allowed_values, excludes, that_has};
use crate::safety::{Blocker, can_take_data, targets_of};
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, View};
use crate::steps::{Command, Label, Step};

/// The most reasons for refused nodes that a message lists.
const REASONS_MAX: usize = 3;
/// So many pods are checked for another node, to find some that could make room. Each check runs
/// all filters.
const DISPLACED_TRIED_MAX: usize = 32;
const DISPLACED_NAMED_MAX: usize = 3;

#[derive(Clone, Debug)]
pub(crate) struct Obstacle {
    pub because: String,
    pub remedy: Box<Step>,
    /// Whether the remedy is the move itself, which a person makes without Quorate's steps.
    pub is_left_to_manual: bool,
}

impl Obstacle {
    pub(crate) fn new(because: String, remedy: Step) -> Self {
        Self { because, remedy: remedy.into(), is_left_to_manual: false }
    }

    /// Explains why the search for moves has left too many members of this group in one domain.
    /// Returns None if no domain has too many, or if the pod that would replace the member to move
    /// is not known.
    pub(crate) fn of(
        replay: &Replay<'_>,
        view: &View<'_>,
        group: &GroupStanding<'_>,
    ) -> Option<Self> {
        let domains = &replay.domains;
        let member = *crowded_members(group, domains).first()?;
        let mut wanted = group.eligible.clone();
        wanted.difference_with(&group.full_for(domains, member));
        wanted.remove(member.node);
        let new_volumes = member.pod.has_claims() && is_pinned(view, &member.pod, &wanted);

        let without = view.with(Overlay::without([&member.pod]));
        let (pod, without) = Members::successor(replay, without, &member.pod, new_volumes)?;
        let mut open = targets_of(view, domains, &member.pod, member.node);
        open.intersect_with(&wanted);
        let feasible = replay.feasible(&pod, &without);
        let has_room = feasible.iter().any(|node| open.contains(*node));

        // Check the move against a concrete node, to notice if that node only lacks the CSI driver.
        let target = feasible.into_iter().find(|node| wanted.contains(*node));
        let verdict = match has_room {
            true => replay.may_move_today(&member.pod, new_volumes),
            false => replay.may_move(&Progress::default(), &member.pod, target, false),
        };
        let is_about_pod = |it: &Blocker| match it {
            Blocker::HostPath(_) => !new_volumes,
            _ => matches!(it, Blocker::NoDriver { .. }),
        };
        Some(match verdict {
            Err(Blocker::KeepsVolume(kept)) => {
                let place = place_to_fill(group, domains, &open);
                let because = if member.pod.has_claims() {
                    format!("a move needs a new volume, but {kept}")
                } else {
                    format!("a move erases the data of a member without a claim, and {kept}")
                };
                Self {
                    is_left_to_manual: true,
                    ..Self::new(because, kept.remedy(place.as_deref()))
                }
            }
            Err(blocker) if has_room || is_about_pod(&blocker) => blocker.into(),
            _ if new_volumes && let Err(blocker) = can_take_data(view, &member.pod) => {
                blocker.into()
            }
            _ => Self::of_refusals(replay, &pod, &without, &wanted),
        })
    }

    /// Explains why `pod`, the replacement of a member, would not land on one of the `wanted`
    /// nodes.
    fn of_refusals(replay: &Replay<'_>, pod: &PodInfo, view: &View<'_>, wanted: &NodeSet) -> Self {
        let name = &pod.key.name;
        let filtered = replay.schedulers.of(pod).filter(pod, view).unwrap_or_default();
        if let Some((plugin, status)) = &filtered.diagnosis.rejected {
            // Quorate's filters refuse pods with resource claims, but kube-scheduler may well place
            // this pod. So report that its next node is unknown.
            if plugin.as_deref() == Some(UNSUPPORTED_FIELDS)
                && is_default_scheduler(&pod.template.scheduler_name)
            {
                return Blocker::Devices(name.clone()).into();
            }
            let because = format!("{name} fits on no node: {}", status.message());
            return Self::new(because, Step::manual("repair this first"));
        }
        let mut ready = wanted.clone();
        ready.difference_with(view.nodes().not_ready());
        if filtered.feasible.iter().any(|node| ready.contains(*node)) {
            return Self::despite_room(replay, pod, view, &ready);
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
            .map(|(reason, nodes)| format!("{reason} on {}", counted(*nodes, "node")))
            .collect();

        let because = if reasons.is_empty() {
            format!("there is no safer working node for {name}")
        } else {
            format!("{name} fits on no safer node: {}", reasons.join(", "))
        };
        Self::new(because, make_room(replay, pod, view, wanted, &occupied))
    }

    /// Explains why `pod` does not move, although it fits on one of the `wanted` nodes.
    fn despite_room(replay: &Replay<'_>, pod: &PodInfo, view: &View<'_>, wanted: &NodeSet) -> Self {
        let name = &pod.key.name;
        if replay.schedulers.steer(pod, view, wanted, &NodeSet::default()).is_none() {
            let remedy = "give the members a spread constraint, or let Quorate place them";
            return Self::new(
                format!("its scheduler would place {name} on a node that does not help"),
                Step::manual(remedy),
            );
        }
        let remedy = match view.nodes().not_ready().is_empty() {
            true => "add a node in another failure domain",
            false => "wait until all nodes are ready again",
        };
        let because = format!("no move of {name} to a working node would make it safer");
        Self::new(because, Step::manual(remedy))
    }

    /// Converts the obstacle into one step of advice, whose text has both the remedy and the cause.
    pub(crate) fn into_step(self) -> Step {
        let opening = if self.is_left_to_manual { "" } else { "no member can move now, because " };
        self.remedy.adding(Label::Cause, [format!("{opening}{}", self.because)])
    }
}

impl From<Blocker> for Obstacle {
    fn from(blocker: Blocker) -> Self {
        Self::new(blocker.to_string(), blocker.remedy())
    }
}

/// The domains of these nodes at the widest level whose failure a move would let the group survive,
/// such as `in zone c`.
fn place_to_fill(
    group: &GroupStanding<'_>,
    domains: &FailureDomains,
    nodes: &NodeSet,
) -> Option<String> {
    let crowded = group.spread_levels().find(|it| it.quota.feasible && !it.lost_by.is_empty())?;
    let level = domains.level(&crowded.key)?;
    let names = nodes.iter().filter_map(|node| level.column.value(level.domain(node)?));
    let names = BTreeSet::from_iter(names);
    names.first()?;
    let at = if level.key == HOST { "on" } else { "in" };
    Some(format!("{at} {} {}", words::level(&level.key), words::any_of(names)))
}

/// Returns advice on how to make room for the pod on the `wanted` nodes. `occupied` are the wanted
/// nodes that refuse it only because of other pods.
fn make_room(
    replay: &Replay<'_>,
    pod: &PodInfo,
    view: &View<'_>,
    wanted: &NodeSet,
    occupied: &NodeSet,
) -> Step {
    let nodes = view.nodes();
    let key = replay.topology.zone_key();
    let word = words::level(key);
    let column = view.topology(&key.into());
    let works = |node: &NodeIndex| !nodes.info(*node).is_not_ready();
    let is_down = !wanted.iter().any(|node| works(&node));
    let usable = wanted.iter().filter(|node| is_down || works(node));
    let zones: BTreeSet<&Str> =
        usable.filter_map(|node| column.value(column.domain(node)?)).collect();
    let is_excluded = !zones.is_empty() && zones.iter().all(|zone| excludes(pod, key, zone));
    let hostnames = view.topology(&HOST.into());
    let listed = allowed_values(pod, HOST);
    let lists_all = listed.is_some_and(|all| all.iter().all(|it| hostnames.find(it).is_some()));
    if lists_all && occupied.is_empty() {
        return Step::manual("let the pods' node selector or affinity allow another host");
    }
    if wanted.is_empty() {
        return Step::manual(format!("add a node in another failure domain{}", that_has(pod)));
    }
    if is_excluded {
        // One more zone may not be enough for a database that needs a majority.
        let plural = if zones.len() == 1 { "" } else { "s" };
        let zones = words::names(zones);
        return Step::manual(format!(
            "let the pods' node selector or affinity allow {word}{plural} {zones}"
        ));
    }
    let place = if zones.is_empty() {
        String::new()
    } else {
        format!(" in {word} {}", words::any_of(zones))
    };
    let add = match that_has(pod) {
        has if has.is_empty() => format!("add a node{place} that {} can run on", pod.key.name),
        has => format!("add a node{place}{has} and takes {}", pod.key.name),
    };
    let once_back = |text: String| {
        let plan = Command::quorate("plan").namespace(&pod.key.namespace);
        let stale =
            StaleReplica::awaiting(replay.schedulers.kube_scheduler, view, pod, || wanted.clone());
        Step::inspect(text, plan).adding(Label::Risk, stale.map(|stale| stale.risk))
    };
    if is_down {
        return once_back(format!(
            "wait until the nodes{place} are ready again. If they do not return, replace them"
        ));
    }
    if is_pinned(view, pod, wanted)
        && let Some(volume) = helpful_volume(replay, view, pod, wanted)
    {
        return Step::manual(volume);
    }

    let cordoned = wanted.iter().filter(|node| nodes.info(*node).is_cordoned());
    let cordoned: BTreeSet<&Str> = cordoned.map(|node| nodes.name(node)).collect();
    if occupied.is_empty() && !cordoned.is_empty() {
        return once_back(format!(
            "uncordon node {} after its maintenance. If no node returns, {add}",
            words::any_of(cordoned)
        ));
    }
    let away = displacing(replay, pod, view, occupied);
    let other = occupied.is_empty().then_some("change what keeps the pod off the existing nodes");
    Step::manual(add).adding(Label::Or, other).adding(Label::Or, away)
}

/// Advice to move stateless pods off the `occupied` nodes. None if none of them fits elsewhere.
fn displacing(
    replay: &Replay<'_>,
    pod: &PodInfo,
    view: &View<'_>,
    occupied: &NodeSet,
) -> Option<String> {
    let is_stateless = |other: &PodInfo| {
        !other.has_claims() && !other.is_of("DaemonSet") && view.memberships(other).is_empty()
    };
    let mut others: Vec<_> = occupied
        .iter()
        .flat_map(|node| view.pods_on(node))
        .filter(|other| is_stateless(other))
        .collect();
    others.sort_by_key(|other| (other.template.priority, &other.key));
    others.truncate(DISPLACED_TRIED_MAX);
    others.retain(|other| {
        let mut elsewhere = view.nodes().present().clone();
        view.snapshot().node_of(&other.uid).into_iter().for_each(|own| elsewhere.remove(own));
        let next = other.stand_in(other.key.clone(), other.uid.clone());
        let fitting = replay.schedulers.of(other).fitting_nodes(&next, view, elsewhere);
        fitting.is_some_and(|nodes| !nodes.is_empty())
    });

    let names: Vec<Str> = others.iter().map(|other| other.key.to_string().into()).collect();
    let is_lower = others.iter().any(|other| other.template.priority < pod.template.priority);
    let note =
        if is_lower { ". For a new member, Quorate preempts those of lower priority" } else { "" };
    match names.as_slice() {
        [] => None,
        [only] => Some(format!("make room: move {only} to other nodes{note}")),
        names => {
            let names = all_of(names.iter().take(DISPLACED_NAMED_MAX), usize::MAX);
            Some(format!("make room: move pods such as {names} to other nodes{note}"))
        }
    }
}
