//! The smallest changes that would let a pod be placed, as the plugins that refuse it advise.

use std::cell::RefCell;
use std::cmp::Reverse;

use super::edit::{edited, siblings};
use super::located::located;
use super::owner::undone_later;
use super::verdicts::{StageVerdict, sole};
use super::{
    Attempt, ClusterCopy, ExplainQuestion, SuggestedChange, host_path, obstacles, rollback, room,
    spread, updates, volumes,
};
use crate::analysis::replay::Replay;
use crate::framework::{Advice, BlockedPod, Effort, NewNode, Subject, describe_node};
use crate::model::Str;
use crate::plugins::refused_by_required_levels;
use crate::plugins::usable::usable_nodes;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo};
use crate::steps::{Action, Step};

/// The most changes that [`unblock`] returns for one pod.
const CHANGES_MAX: usize = 10;

/// What a change does to the cluster, the least destructive first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Impact {
    Wait,
    Command,
    PendingPod,
    /// The change continues or rolls back a rolling update, without restarting a healthy member.
    Update,
    /// The change only asks a person to look for pods that can leave a node, and so disrupts no pod
    /// by itself.
    Search,
    NewNode,
    OtherPods,
    /// The change weakens a placement rule, or restarts members of a database.
    Members,
    OtherNodes,
    Data,
    Unsafe,
    Unknown,
}

impl Impact {
    fn of(effort: Effort, change: &SuggestedChange) -> Self {
        let first = change.steps.first().map(|step| &step.action);
        match effort {
            _ if change.blocked_by.is_some() => Self::Unsafe,
            Effort::Unknown => Self::Unknown,
            Effort::Volume => Self::Data,
            Effort::OtherNodes => Self::OtherNodes,
            Effort::Rule => Self::Members,
            _ if change.restarts_pods() => Self::Members,
            _ if matches!(first, Some(Action::Wait { .. })) => Self::Wait,
            Effort::Command => Self::Command,
            Effort::PodField => Self::PendingPod,
            Effort::OtherPods if first == Some(&Action::Inspect) => Self::Search,
            Effort::OtherPods => Self::OtherPods,
            Effort::Node => Self::NewNode,
        }
    }
}

/// For a pod that has a scheduling gate and also fits on no node, returns the advice to remove the
/// gate. No other change helps before that, and the gate's controller may be about to make room.
pub(super) fn ungate(
    question: &ExplainQuestion<'_>,
    Attempt { pod, verdicts, .. }: &Attempt,
    replay: &Replay<'_>,
) -> Option<SuggestedChange> {
    let gate = verdicts.iter().find(|verdict| verdict.is_gate)?;
    let proposal = proposals(question, pod, gate, &gate.nodes, replay).into_iter().next()?;
    let mut change = suggestion(question, pod, gate, proposal);
    change.cause += ". No node would take the pod now";
    Some(SuggestedChange { nodes: 0, ..change })
}

pub(super) fn unblock(
    question: &ExplainQuestion<'_>,
    attempt: &Attempt,
    replay: &Replay<'_>,
    copy: &ClusterCopy,
) -> Vec<SuggestedChange> {
    let Attempt { pod, verdicts, feasible, .. } = attempt;
    let mut found = obstacles::obstacles(question, attempt, replay, copy);
    let is_named = !found.is_empty();
    let is_taken = volumes::is_place_taken(question, pod, verdicts);
    let home = located(question.view, pod).map(|it| it.nodes).find(|nodes| !nodes.is_empty());
    let hosts = host_path::home(question, pod).map(|home| home.nodes);
    let home = hosts.clone().filter(|hosts| hosts.len() == 1).or(home);
    // The plugin that has found the safest nodes full. Its advice to add a node is sorted before
    // other advice to add a node.
    let mut full = None;

    for (position, verdict) in verdicts.iter().enumerate() {
        let mut nodes = if verdict.is_gate {
            feasible.iter().copied().collect()
        } else {
            sole(verdicts, position, question.view)
        };
        hosts.iter().for_each(|hosts| nodes.intersect_with(hosts));
        if nodes.is_empty() {
            continue;
        }

        let safest = safest_room(question, pod, verdict, &nodes, replay);
        full = full.or(safest.as_ref().map(|_| &verdict.plugin));
        let mut proposals =
            safest.unwrap_or_else(|| proposals(question, pod, verdict, &nodes, replay));
        let is_elsewhere = verdict.subject == Subject::Volumes && home.is_some();
        if proposals.is_empty() && !is_named && !is_elsewhere {
            proposals.push(without_advice(pod, verdict, &nodes));
        }
        if verdict.subject == Subject::Volumes && is_taken {
            proposals.retain(|proposal| proposal.effort != Effort::Node);
        }
        let allowed =
            proposals.into_iter().filter_map(|it| host_path::allowed(question, pod, replay, it));
        let tried = allowed.filter_map(|it| tried(question, pod, verdict, it, copy));
        found.extend(tried.map(|it| (it.effort, suggestion(question, pod, verdict, it))));
    }
    // As a fallback, name the node that is closest to fitting. This applies if no advice was found.
    // It also applies if all advice would discard the pod's volume, and several plugins refuse each
    // node that reaches it: repairing such a node is better than losing data.
    let is_barred = home.as_ref().is_some_and(|home| have_several_causes(home, verdicts));
    if found.iter().all(|(effort, _)| is_barred && *effort == Effort::Volume) {
        let effort = if home.is_some() { Effort::Node } else { Effort::Unknown };
        let nodes = home.as_ref().unwrap_or(question.view.nodes().present());
        found.extend(closest(question, pod, verdicts, nodes).map(|it| (effort, it)));
    }

    let mut found: Vec<(Impact, SuggestedChange)> = found
        .into_iter()
        .map(|(effort, change)| (effort, change.checked(question, replay)))
        .map(|(effort, change)| (Impact::of(effort, &change), change))
        .collect();
    found.extend(feasible.is_empty().then(|| narrower(question, pod)).flatten());
    let order = |(impact, change): &(Impact, SuggestedChange)| {
        let is_safest = *impact == Impact::NewNode && full == Some(&change.plugin);
        // If the pod has a volume, advice that clears the existing nodes near that volume comes
        // before the advice to add another node there.
        let is_detour = home.is_some() && change.plugin == "VolumeBinding";
        (*impact, !is_safest, Reverse(change.nodes), is_detour, change.change.clone())
    };
    found.sort_by_cached_key(order);
    if feasible.is_empty()
        && let Some((_, first)) = found.first()
    {
        let update =
            updates::surge(question, pod).or_else(|| rollback::change(question, pod, &first.cause));
        found.extend(update.map(|change| (Impact::Update, change.checked(question, replay))));
        found.sort_by_cached_key(order);
    }
    join_alternatives(&mut found);
    found.into_iter().map(|(_, change)| change).take(CHANGES_MAX).collect()
}

/// Stands for the advice of a plugin that gives none.
fn without_advice(pod: &PodInfo, verdict: &StageVerdict, nodes: &NodeSet) -> Advice {
    let reasons = verdict.reasons_on(nodes).into_keys().collect::<Vec<Str>>().join("; ");
    let text = if pod.excess.is_some() {
        "shorten this part of the pod".to_owned()
    } else {
        format!("change the pod or the nodes so that {} accepts them", verdict.plugin)
    };
    Advice::new(Effort::Unknown, text, nodes.len()).because(reasons)
}

fn have_several_causes(nodes: &NodeSet, verdicts: &[StageVerdict]) -> bool {
    nodes.iter().all(|node| verdicts.iter().filter(|it| it.nodes.contains(node)).count() > 1)
}

fn narrower(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<(Impact, SuggestedChange)> {
    let change = spread::too_wide(question, pod)?;
    let restarts_others = siblings(question).any(|other| !other.spec.node_name.is_empty());
    Some((if restarts_others { Impact::Members } else { Impact::PendingPod }, change))
}

/// Checks a proposal to add a node, by trying that node in a copy of the cluster. Returns the
/// proposal if the pod would fit there, or if it proposes no new node. Otherwise, returns it with
/// its fallback text (`otherwise`), or None if it has no such text.
fn tried(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdict: &StageVerdict,
    mut proposal: Advice,
    copy: &ClusterCopy,
) -> Option<Advice> {
    if let Some(new) = proposal.new_node.take()
        && !copy.fits(question, pod, &verdict.plugin, &new)
    {
        proposal.text = new.otherwise?;
    }
    Some(proposal)
}

/// Merges two changes into "add a node, or move a pod", if adding a node is the first change and
/// moving a pod would solve the same problem. The merged change has the commands of the move,
/// because adding a node has none.
fn join_alternatives(found: &mut Vec<(Impact, SuggestedChange)>) {
    let Some((Impact::NewNode, first)) = found.first() else { return };
    let moving = found
        .iter()
        .position(|(impact, change)| *impact == Impact::OtherPods && change.cause == first.cause);

    if first.command.is_none()
        && let Some(position) = moving
    {
        let (_, moving) = found.remove(position);
        found[0].1 = moving.second_to(found[0].1.change.clone());
    }
}

/// For a member that finds all nodes full, proposes to make room only on the safest nodes, because
/// room next to another member would leave the database unsafe. Returns None if the plugin's usual
/// advice applies: `verdict` is not about room, or safety makes no difference between the nodes.
fn safest_room(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdict: &StageVerdict,
    nodes: &NodeSet,
    replay: &Replay<'_>,
) -> Option<Vec<Advice>> {
    let view = question.view;
    if verdict.plugin != "NodeResourcesFit" {
        return None;
    }
    let usable: NodeSet = usable_nodes(pod, view).intersection(nodes).collect();
    let safest = question.framework.safest(pod, view, &usable);
    let warning = safer_if_uncordoned(question, pod, safest.iter().next()?);
    let mut barred = refused_by_required_levels(pod, view, &replay.topology);
    barred.intersect_with(&usable_nodes(pod, view));
    barred.difference_with(&verdict.nodes);
    if safest.len() == usable.len() && warning.is_none() && barred.is_empty() {
        return None;
    }

    let cause = match located(view, pod).next() {
        _ if !barred.is_empty() => {
            "a Required level keeps it off the nodes that have room".to_owned()
        }
        Some(volume) => format!("its volume is {}, where no node has room", volume.place(view)),
        None => "no node that it can use has room for it".to_owned(),
    };
    let mut found = proposals(question, pod, verdict, &safest, replay);
    for proposal in &mut found {
        proposal.cause.clone_from(&cause);
        proposal.warning = proposal.warning.take().or_else(|| warning.clone());
    }
    Some(found)
}

/// Returns a warning if a cordoned node would be safer for the member than `node`.
fn safer_if_uncordoned(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    node: NodeIndex,
) -> Option<String> {
    let table = question.view.nodes();
    let cordoned = table.present().iter().filter(|node| table.info(*node).is_cordoned()).collect();
    let (_, safer) = question.framework.safer_places(pod, question.view, node, &cordoned)?;
    safer.protecting.intersection(&cordoned).next()?;
    Some("the database is less safe there than on a cordoned node, so the pod may wait".into())
}

/// Asks the plugin of `verdict` which changes would let the pod onto `nodes`, the nodes that only
/// this plugin rejects.
fn proposals(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdict: &StageVerdict,
    nodes: &NodeSet,
    replay: &Replay<'_>,
) -> Vec<Advice> {
    let view = question.view;
    let fits_on = |pod: &PodInfo| {
        question.framework.filter(pod, view).map_or(0, |filtered| filtered.feasible.len())
    };
    let volumes_at = located(view, pod).next().map(|volume| volume.place(view));

    // The nodes on which no single pod can make room, the most promising first.
    let full = RefCell::new(Vec::new());
    let movable_from = |node| {
        let found = room::movable_from(question, pod, node, replay);
        full.borrow_mut().extend(found.is_none().then_some(node));
        found
    };
    let ask = |nodes: &NodeSet| {
        let blocked = BlockedPod {
            fits_on: &fits_on,
            movable_from: &movable_from,
            volumes_at: volumes_at.as_deref(),
            view,
            object: question.pod,
            pod,
            nodes,
            reasons: &verdict.reasons_on(nodes),
        };
        question.framework.advice(&verdict.plugin, &blocked)
    };

    let mut found = ask(nodes);
    let search = found.iter_mut().find(|proposal| is_search_for_room(proposal));
    if verdict.plugin == "NodeResourcesFit"
        && let Some(search) = search
    {
        let full = full.take();
        let node = full.into_iter().find(|node| room::can_be_freed(question, pod, *node, replay));
        let there = node.and_then(|node| ask(&[node].into_iter().collect()).into_iter().next());
        let better = there.unwrap_or_else(|| smaller_pod_or_larger_node(nodes));
        *search = better.because(search.cause.clone());
    }
    found
}

/// The advice for `nodes` on which no pod can make room. The new node is named only if it helps.
fn smaller_pod_or_larger_node(nodes: &NodeSet) -> Advice {
    let lower = "lower the resource requests of the pod";
    let larger = |node| NewNode { otherwise: Some(lower.to_owned()), ..NewNode::better_than(node) };
    Advice::new(Effort::Node, format!("{lower}, or add a larger node"), 1)
        .adding(nodes.iter().next().map(larger))
}

/// Whether a proposal leaves it to a person to find the pods that can go.
fn is_search_for_room(proposal: &Advice) -> bool {
    proposal.effort == Effort::OtherPods
        && proposal.steps.iter().all(|step| step.action == Action::Inspect)
}

fn suggestion(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdict: &StageVerdict,
    proposal: Advice,
) -> SuggestedChange {
    let Advice { effort, cause, text, command, patch, nodes, steps, warning, .. } = proposal;
    let is_of_pod =
        patch.is_some() || matches!(effort, Effort::PodField | Effort::Rule | Effort::OtherNodes);
    let relaxes = |rule: &str| patch.as_ref().is_some_and(|patch| patch.pointer(rule).is_some());
    let mut warning = warning.or_else(|| match verdict.subject {
        Subject::NodeLabels => crowding(question, pod, nodes),
        Subject::Taints if is_of_pod => crowding(question, pod, nodes),
        _ => (relaxes("/topologySpreadConstraints") || relaxes("/affinity/podAntiAffinity"))
            .then(|| "more pods may then share a host or zone, and fail together".to_owned()),
    });
    let cause = volumes::refusal_there(question, pod, verdict).unwrap_or(cause);

    let change = |steps| SuggestedChange::new(&verdict.plugin, cause, steps, nodes);
    let change = if let [only] = steps.as_slice() {
        change(vec![only.clone().worded(text)])
    } else if !steps.is_empty() {
        change(steps).titled(text)
    } else if is_of_pod && command.is_none() {
        let (text, steps) = edited(question, pod, text, patch.as_ref());
        warning = warning.or_else(|| undone_later(question, pod));
        change(steps).titled(text)
    } else {
        SuggestedChange { command, ..change(vec![Step::manual(text)]) }
    };
    SuggestedChange { warning, ..change }
}

/// Returns a warning if a change would open fewer `nodes` than the database has members without a
/// node, so that those members would have to share nodes. A pod whose volume already ties it to
/// some nodes gets no warning.
fn crowding(question: &ExplainQuestion<'_>, pod: &PodInfo, nodes: usize) -> Option<String> {
    let view = question.view;
    let membership = view.memberships(pod).into_iter().find(|membership| membership.voter)?;
    let group = view.group_to_join(pod, &membership);
    let (size, _) = group.size(&membership.definition);
    let waiting = (size as usize).saturating_sub(group.voters().count());

    let shared = if nodes == 1 { "one node".to_owned() } else { format!("{nodes} nodes") };
    (nodes < waiting && located(view, pod).next().is_none()).then(|| {
        format!(
            "{waiting} members of {} would then share {shared}, so a single failure can stop the \
             database. Give it more nodes first",
            membership.key
        )
    })
}

/// Returns the fallback advice for a pod that no single change helps. It takes the node in `among`
/// that the fewest plugins refuse, and lists all their reasons.
fn closest(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdicts: &[StageVerdict],
    among: &NodeSet,
) -> Option<SuggestedChange> {
    let refusing = |node: NodeIndex| {
        let refusing = verdicts.iter().filter(move |verdict| verdict.nodes.contains(node));
        refusing.map(|verdict| verdict.plugin.clone()).collect::<Vec<Str>>()
    };
    let nodes = question.view.nodes();
    let best = among.iter().min_by_key(|node| (refusing(*node).len(), *node))?;
    let plugins = refusing(best);
    let node = nodes.name(best);
    let reasons = verdicts.iter().filter(|verdict| verdict.nodes.contains(best));
    let reasons = reasons.flat_map(|verdict| verdict.reasons_on(&[best].into_iter().collect()));
    let reasons: Vec<Str> = reasons.map(|(reason, _)| reason).collect();
    let taints = volumes::taints_against(pod, nodes.info(best));
    let taints = taints.map_or_else(String::new, |taints| format!(" ({taints})"));
    let cause = format!(
        "several things keep it off every node; on node {node}, which is the closest: {}{taints}",
        reasons.join(", "),
    );
    let text = format!("no single change is enough: repair all of this on node {node}");
    let steps = vec![Step::inspect(text, describe_node(node))];
    Some(SuggestedChange::new(&plugins.join(" "), cause, steps, 1))
}
