//! Advice for a pod that cannot run on any of the nodes that reach its volume.

use super::conflicts::{Conflict, PODS_NAMED_MAX, conflicts, domain_name};
use super::located::{Located, NODE, located};
use super::verdicts::{StageVerdict, sole};
use super::{ExplainQuestion, SuggestedChange};
use crate::analysis::audit::PendingMember;
use crate::analysis::replay::Replay;
use crate::api::node_pool::is_zone_label;
use crate::framework::Subject;
use crate::model::{Labels, Str, Taint, all_of};
use crate::placement::HOST;
use crate::plugins::absence::{Absence, Outage};
use crate::plugins::eligibility::RequiredNodeAffinity;
use crate::plugins::eligibility::has_untolerated_taint;
use crate::plugins::node_needs::that_has;
use crate::safety::{Blocker, WITHOUT_SOURCE, groups_of, host_without_label, is_lost};
use crate::snapshot::{NodeInfo, NodeSet, PodInfo, View};
use crate::steps::{Label, Step, by_hand};

/// Creates a suggested change under the name of the plugin that checks volumes.
pub(super) fn change(
    question: &ExplainQuestion<'_>,
    cause: String,
    steps: Vec<Step>,
) -> SuggestedChange {
    let plugin = question.framework.plugin_about(Subject::Volumes);
    SuggestedChange::new(plugin.map_or("", |plugin| plugin), cause, steps, 1)
}

/// Explains a pod whose volume no working node can reach. The data is assumed to be intact, unless
/// the volume's only host has been deleted.
pub(super) fn unavailable(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    replay: &Replay<'_>,
) -> Option<SuggestedChange> {
    let view = question.view;
    let is_absent = |node| Absence::of(view.nodes().info(node)).is_some();
    let volume = located(view, pod).find(|volume| volume.nodes.iter().all(is_absent))?;
    let there = whereabouts(view, &volume);

    let (cause, step) = match Outage::of(view, &volume.nodes) {
        Some(outage) if volume.level() == NODE => {
            (format!("{there}, which is {}", outage.absence.state()), await_host(outage, pod))
        }
        Some(outage) => (format!("{there}, and {}", outage.cause()), outage.step(pod)),
        None if let Some(node) = host_without_label(view, pod) => {
            let blocker = Blocker::Unlabelled { pod: pod.key.name.clone(), node: node.clone() };
            (blocker.to_string(), blocker.remedy())
        }
        None if volume.level() == NODE || is_lost(view, pod) => {
            let cause = format!("{there}, which no longer exists");
            let lost = lost(question, pod, replay, cause, "bring back each node with its disks");
            return Some(SuggestedChange { nodes: fits_without_claims(question, pod), ..lost });
        }
        None => {
            let place = volume.place(view);
            let add = match contradicts_affinity(view, pod, &volume) {
                true => format!("let its node affinity accept a node {place}, and add one"),
                false => format!("add a node {place}{}", that_has(pod)),
            };
            (format!("{there}, where no node is"), Step::manual(add))
        }
    };
    Some(change(question, cause, vec![step]))
}

/// Returns the advice for a local volume whose host is unavailable. It never suggests another node,
/// because only that host has the data.
fn await_host(outage: Outage, pod: &PodInfo) -> Step {
    let outage = Outage { zone: None, ..outage };
    let step = outage.step(pod);
    match outage.absence {
        Absence::Starting => step,
        Absence::Down => {
            step.adding(Label::Or, ["if it is lost for good, delete the Node and ask again"])
        }
        Absence::Leaving => {
            step.worded(format!("keep node {}, because the data is on its disk", outage.node))
        }
    }
}

/// Returns the advice for a pod whose volume is gone. `restore` says how to get the volume back.
pub(super) fn lost(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    replay: &Replay<'_>,
    cause: String,
    restore: &str,
) -> SuggestedChange {
    // Suggest a backup only if the remaining members may not serve. If they do serve, their data is
    // newer than any backup.
    let groups = groups_of(question.view, &replay.domains, pod);
    let restore = match !groups.is_empty() && groups.iter().all(|it| !it.is_down()) {
        true => restore.to_owned(),
        false => format!("{restore}, or restore the data from a backup"),
    };
    replacement(question, pod, replay, &cause, &restore)
        .unwrap_or_else(|| change(question, cause, vec![Step::manual(restore)]))
}

/// Explains a volume that was provisioned without regard to the pod, in a place that the pod's
/// rules forbid. Deleting it is a manual step, because nothing shows whether it has data.
pub(super) fn misplaced(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdicts: &[StageVerdict],
    replay: &Replay<'_>,
) -> Option<SuggestedChange> {
    let view = question.view;
    let volume = located(view, pod).next()?;
    let (reason, remedy) = why_misplaced(view, pod, &volume)?;
    let refusal = verdicts.iter().find_map(|verdict| refusal_there(question, pod, verdict));
    let refusal = refusal.or_else(|| {
        let there = whereabouts(view, &volume);
        contradicts_affinity(view, pod, &volume)
            .then(|| format!("{there}, which its node affinity excludes. No new node can help"))
    })?;

    let cause = format!("{refusal}. {reason}");
    let creator = if pod.is_of("Job") { "its Job" } else { "the pod" };
    let claim = volume.claim;
    let text = match view.snapshot().data_claims(pod).contains(&claim) {
        true => format!(
            "{remedy}. Then, only if the claim {claim} has never had data, set its volume to \
             Retain, and delete the claim and {creator}"
        ),
        false => format!("{remedy}. Keep the claim {claim}, because other pods may need it"),
    };
    let nodes = Some(fits_without_claims(question, pod)).filter(|nodes| *nodes > 0)?;
    let member = PendingMember::of(question, pod);
    let procedure = member.and_then(|member| member.replacement(replay).ok()).unwrap_or_default();
    Some(SuggestedChange { nodes, ..change(question, cause, vec![by_hand(text, &procedure)]) })
}

/// Returns why a volume was created without regard to its pod, and how to prevent that next time.
/// Returns None unless its class binds immediately, or it is a clone that did not follow the
/// selected node.
fn why_misplaced(
    view: &View<'_>,
    pod: &PodInfo,
    volume: &Located<'_>,
) -> Option<(String, &'static str)> {
    let volumes = view.volumes().shown();
    let class = volumes.class(&volume.volume.class)?;
    if !class.waits_for_consumer {
        let reason = format!(
            "StorageClass {} has volumeBindingMode Immediate, so it places volumes without regard \
             to their pods",
            class.name
        );
        return Some((reason, "use a StorageClass with volumeBindingMode WaitForFirstConsumer"));
    }

    let claim = volumes.claims_of(pod).flatten().find(|claim| claim.key.name == *volume.claim)?;
    let source = claim.source.as_ref()?;
    let selected = view.nodes().find(claim.selected_node.as_ref()?)?;
    let reason = format!("The volume is a clone of {source}, and did not follow the selected node");
    (!volume.nodes.contains(selected)).then_some((reason, WITHOUT_SOURCE))
}

/// Whether the pod's node affinity rules out the volume's location, so that no new node can help.
/// To test this, each node that the pod accepts is relabelled as if it were in that location.
fn contradicts_affinity(view: &View<'_>, pod: &PodInfo, volume: &Located<'_>) -> bool {
    let terms = volume.volume.affinity.as_ref();
    let Some((key, values)) = terms.and_then(|terms| terms.demanded_label()) else { return false };
    let affinity = RequiredNodeAffinity::of(&pod.spec);
    let accepts = |name: &str, labels: &Labels| affinity.matches(name, labels).unwrap_or(false);
    let nodes = view.nodes().present().iter().map(|node| view.nodes().info(node));
    let mut accepted = nodes.filter(|node| accepts(&node.name, &node.labels)).peekable();

    let is_same = |label: &Str| label == key || (is_zone_label(label) && is_zone_label(key));
    let moved = |labels: &Labels, place: &Str| -> Labels {
        let all =
            labels.iter().map(|(label, value)| (label, if is_same(label) { place } else { value }));
        all.map(|(label, value)| (label.clone(), value.clone())).collect()
    };
    accepted.peek().is_some()
        && accepted.all(|node| {
            values.iter().all(|place| !accepts(&node.name, &moved(&node.labels, place)))
        })
}

/// Returns the advice to replace a pending member's volume, for `nodes` that refuse the pod only
/// because they cannot reach that volume. If a replacement is unsafe, the advice is to get the pod
/// onto a node that reaches the volume.
pub(super) fn elsewhere(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdicts: &[StageVerdict],
    nodes: &NodeSet,
    replay: &Replay<'_>,
) -> Option<SuggestedChange> {
    let view = question.view;
    let volume =
        located(view, pod).find(|volume| nodes.intersection(&volume.nodes).next().is_none())?;
    let refusal = verdicts.iter().find_map(|verdict| refusal_there(question, pod, verdict));
    let cause = refusal.unwrap_or_else(|| whereabouts(view, &volume));

    let selected = RequiredNodeAffinity::of(&pod.spec).matching_nodes(view, &volume.nodes);
    let instead = match contradicts_affinity(view, pod, &volume) {
        true => format!("let its node affinity accept a node {}", volume.place(view)),
        false if selected.is_empty() && volume.level() != NODE => {
            format!("add a node {}{}", volume.place(view), that_has(pod))
        }
        false => format!("make room for it {}", volume.place(view)),
    };
    let change = replacement(question, pod, replay, &cause, &instead)?;
    Some(SuggestedChange { nodes: nodes.len(), ..change })
}

/// Returns the steps that give a member a new volume. If that is unsafe, returns the reason and the
/// advice `instead`. Returns None unless the pod is a pending member with placed siblings.
pub(super) fn replacement(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    replay: &Replay<'_>,
    cause: &str,
    instead: &str,
) -> Option<SuggestedChange> {
    if question.node.is_some() {
        return None;
    }
    let member = PendingMember::of(question, pod)?;

    Some(match member.replacement(replay) {
        Ok(steps) => change(question, cause.to_owned(), steps),
        Err(blocker) => {
            let can_yield = matches!(
                blocker,
                Blocker::Reverted { .. } | Blocker::Paused(_) | Blocker::SmallerClaim { .. }
            ) || (matches!(blocker, Blocker::NoBetterPlace(_))
                && is_lost(question.view, pod));
            let other = can_yield.then(|| format!("{}, and ask again", blocker.remedy().text));
            let Step { text, manual, .. } = blocker.remedy();
            let other = other.or(matches!(blocker, Blocker::KeepsVolume(_)).then_some(text));
            let step = Step { manual, ..Step::manual(instead) }
                .adding(Label::Risk, [format!("do not replace the volume, because {blocker}")])
                .adding(Label::Or, other);
            let change = change(question, cause.to_owned(), vec![step]);
            SuggestedChange { blocked_by: Some(blocker.to_string()), ..change }
        }
    })
}

/// Returns the cause as text if anti-affinity, a spread constraint or a taint keeps the pod off all
/// nodes that reach its volume.
pub(super) fn refusal_there(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdict: &StageVerdict,
) -> Option<String> {
    let view = question.view;
    let volume = located(view, pod).find(|volume| refuses_all(verdict, volume))?;
    let there = whereabouts(view, &volume);

    match verdict.subject {
        Subject::OtherPods => {
            let others = conflicts(view, pod, &volume.nodes);
            Some(format!("{there}. {}", already_there(&others)?))
        }
        Subject::Spread => {
            let has = |key| {
                volume.nodes.iter().any(|node| view.nodes().info(node).labels.contains_key(key))
            };
            if !spread_keys(pod).all(has) {
                return None;
            }
            let keys = all_of(spread_keys(pod), PODS_NAMED_MAX);
            let cause =
                format!("{there}. The spread constraint over {keys} allows no more pods there");
            spread_keys(pod).next().map(|_| cause)
        }
        // Skip nodes that are not ready or cordoned, because other advice explains their taints.
        Subject::Taints => {
            let nodes = volume.nodes.iter().map(|node| view.nodes().info(node));
            let open = nodes.filter(|node| !node.is_not_ready() && !node.is_cordoned());
            let taints: Vec<_> = open.filter_map(|node| taints_against(pod, node)).collect();
            let all = all_of(&taints, PODS_NAMED_MAX);
            taints.first().map(|_| format!("its volume is {}, and {all}", volume.place(view)))
        }
        _ => None,
    }
}

/// Whether to drop the advice to add a node where the pod's volume is. It is dropped if the pod's
/// affinity or spread rules would refuse the new node too, or if the plugin that refuses the
/// existing nodes there gives more exact advice.
pub(super) fn is_place_taken(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdicts: &[StageVerdict],
) -> bool {
    let view = question.view;
    let Some(volume) = located(view, pod).next() else { return false };

    verdicts.iter().enumerate().any(|(position, verdict)| match verdict.subject {
        Subject::NodeLabels => contradicts_affinity(view, pod, &volume),
        Subject::OtherPods | Subject::Spread if !refuses_all(verdict, &volume) => false,
        Subject::OtherPods | Subject::Spread if volume.level() == NODE => true,
        Subject::OtherPods => {
            conflicts(view, pod, &volume.nodes).iter().any(|conflict| &*conflict.key != HOST)
        }
        Subject::Spread => spread_keys(pod).all(|key| key != HOST),
        Subject::Other => !sole(verdicts, position, view).is_empty(),
        _ => false,
    })
}

/// Names the node's taints that the pod does not tolerate, for example
/// `node n3 has the taint node.kubernetes.io/disk-pressure:NoSchedule`.
pub(super) fn taints_against(pod: &PodInfo, node: &NodeInfo) -> Option<String> {
    let repels = |taint: &&Taint| has_untolerated_taint(std::slice::from_ref(*taint), &pod.spec);
    let taints: Vec<&Taint> = node.taints.iter().filter(repels).collect();
    taints.first().map(|_| format!("node {} has the taint {}", node.name, Taint::names(&taints)))
}

fn refuses_all(verdict: &StageVerdict, volume: &Located<'_>) -> bool {
    volume.nodes.iter().all(|node| verdict.nodes.contains(node))
}

fn spread_keys(pod: &PodInfo) -> impl Iterator<Item = &str> {
    let constraints = pod.spec.topology_spread_constraints.iter();
    constraints.filter(|spread| spread.is_hard()).map(|spread| &*spread.topology_key)
}

fn whereabouts(view: &View<'_>, volume: &Located<'_>) -> String {
    format!("the volume of claim {} is {}", volume.claim, volume.place(view))
}

/// Describes the conflicts, for example
/// `Pod a is there already, and the two must not share a zone`.
fn already_there(others: &[Conflict]) -> Option<String> {
    let domain = domain_name(others)?;
    let names = all_of(others.iter().map(|other| &other.pod.key.name), PODS_NAMED_MAX);
    Some(match others {
        [_] => format!("Pod {names} is there already, and the two must not share a {domain}"),
        _ => format!("Pods {names} are there already, and it must not share a {domain} with them"),
    })
}

/// On how many nodes the pod would fit if it had no claims.
pub(super) fn fits_without_claims(question: &ExplainQuestion<'_>, pod: &PodInfo) -> usize {
    let pod = PodInfo { volumes: Vec::new().into(), ..pod.clone() };
    let filtered = question.framework.filter(&pod, question.view);
    filtered.map_or(0, |filtered| filtered.feasible.len())
}
