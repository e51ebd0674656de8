//! Names the specific things that keep a pod pending: other pods, its volume, or a selected node
//! that no longer exists.

use std::collections::BTreeSet;

use itertools::Itertools;
use serde_json::json;

use super::conflicts::{Conflict, PODS_NAMED_MAX, apart, conflicts, domain_name};
use super::located::NODE;
use super::verdicts::{StageVerdict, sole};
use super::{Attempt, ClusterCopy, ExplainQuestion, SuggestedChange, host_path, volumes};
use crate::analysis::audit::PendingMember;
use crate::analysis::replay::Replay;
use crate::framework::{Effort, NewNode, Subject, clear_away};
use crate::groups::{Preset, RemedyObject};
use crate::model::{PodKey, Str, all_of};
use crate::placement::HOST;
use crate::plugins::absence::Absence;
use crate::plugins::node_needs::{allowed_values, that_has};
use crate::snapshot::{NodeSet, PodInfo, View};
use crate::steps::{Action, Command, Step, WAIT_MAX};

/// Returns advice for three kinds of obstacles: the location of the pod's volume, anti-affinity,
/// and a selected host that is gone. Each gets advice only if it is the only reason why some node
/// refuses the pod.
pub(super) fn obstacles(
    question: &ExplainQuestion<'_>,
    attempt: &Attempt,
    replay: &Replay<'_>,
    copy: &ClusterCopy,
) -> Vec<(Effort, SuggestedChange)> {
    let Attempt { pod, verdicts, .. } = attempt;
    // Another node does not help a pod whose volume is elsewhere.
    let can_move = !verdicts.iter().any(|verdict| verdict.subject == Subject::Volumes)
        && host_path::home(question, pod).is_none_or(|home| home.nodes.len() > 1);
    let found = verdicts.iter().enumerate().filter_map(|(place, verdict)| {
        let nodes = sole(verdicts, place, question.view);
        if nodes.is_empty() {
            return None;
        }
        let (effort, change) = match verdict.subject {
            Subject::Volumes => {
                (Effort::Volume, volumes::elsewhere(question, pod, verdicts, &nodes, replay)?)
            }
            Subject::OtherPods => {
                let new = NewNode::better_than(nodes.iter().next()?);
                let can_move = || can_move && copy.fits(question, pod, &verdict.plugin, &new);
                let (effort, mut change) = pods_that_keep_away(question, pod, &nodes, can_move)?;
                change.cause.extend(lack_of_room(question, verdicts));
                (effort, change)
            }
            Subject::NodeLabels => (Effort::Command, lost_node(question, pod, &nodes, replay)?),
            _ => return None,
        };
        Some((effort, SuggestedChange { plugin: verdict.plugin.clone(), ..change }))
    });
    found.collect()
}

/// Returns the advice for a pod that anti-affinity keeps off these nodes: remove the conflicting
/// pods, or add a node if members of databases block all of them. `can_move` says whether the pod
/// could use a new node. Returns None if neither helps.
fn pods_that_keep_away(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    nodes: &NodeSet,
    can_move: impl FnOnce() -> bool,
) -> Option<(Effort, SuggestedChange)> {
    let view = question.view;
    let all = conflicts(view, pod, nodes);

    // Never advise removing a member of a database. So drop the nodes that such members block.
    let mut open = nodes.clone();
    for member in all.iter().filter(|other| !view.memberships(&other.pod).is_empty()) {
        let column = view.topology(&member.key);
        let beside = column.domain(member.node).into_iter().flat_map(|domain| column.nodes(domain));
        beside.for_each(|node| open.remove(*node));
    }
    let free = conflicts(view, pod, &open);
    if let Some(first) = free.first() {
        let steps = removal(question, first, &free);
        let change = SuggestedChange::new("", apart(view, &free)?, steps, open.len());
        return Some((Effort::OtherPods, change));
    }

    let domain = domain_name(&all)?;
    if !can_move() {
        return None;
    }
    if !may_enter_new_domain(view, pod, &all) {
        let cause =
            format!("{}, and a required affinity rules out each new node", apart(view, &all)?);
        let step = Step::manual("loosen its required affinity, or its anti-affinity");
        return Some((Effort::Unknown, SuggestedChange::new("", cause, vec![step], 1)));
    }
    let add = match domain {
        NODE => "add a node".to_owned(),
        domain => format!("add a node in another {domain}"),
    } + &that_has(pod);
    // Suggest running fewer members only if no node is temporarily unavailable, because such a node
    // may come back and take the pod.
    let table = view.nodes();
    let all_available =
        || table.present().iter().all(|node| Absence::of(table.info(node)).is_none());
    let fewer = match PendingMember::of(question, pod) {
        Some(member) if all_available() => Some(member.run_only_placed()),
        _ => None,
    };
    let fewer = fewer.filter(|fewer| !fewer.steps.is_empty());
    let cause = apart(view, &all)?;
    let change = match fewer {
        Some(fewer) => SuggestedChange::new("", cause, fewer.steps, 1).second_to(add),
        None => SuggestedChange::new("", cause, vec![Step::manual(add)], 1),
    };
    Some((Effort::Node, change))
}

/// A sentence about the nodes that only lack room. Anti-affinity is then only half of the cause.
fn lack_of_room(question: &ExplainQuestion<'_>, verdicts: &[StageVerdict]) -> Option<String> {
    let fit = verdicts.iter().position(|verdict| verdict.plugin == "NodeResourcesFit")?;
    let full = sole(verdicts, fit, question.view);
    let reasons = verdicts[fit].reasons_on(&full).into_keys().join(", ");
    let names = all_of(full.iter().map(|node| question.view.nodes().name(node)), PODS_NAMED_MAX);
    (!full.is_empty()).then(|| format!(". There is no room on {names} ({reasons})"))
}

/// Whether the pod's required affinities allow a node that is apart from all these pods.
fn may_enter_new_domain(view: &View<'_>, pod: &PodInfo, conflicts: &[Conflict]) -> bool {
    let keys: BTreeSet<&str> = conflicts.iter().map(|conflict| &*conflict.key).collect();
    let lacks_neighbour = pod.template.terms.required_affinity.iter().any(|term| {
        let is_new_domain = term.topology_key == HOST || keys.contains(&*term.topology_key);
        // The pod of a DaemonSet comes with each new node.
        let is_daemon = |other: &PodInfo| {
            let namespace = &other.key.namespace;
            other.is_of("DaemonSet")
                && term.matches(namespace, &view.namespace_labels(namespace), &other.labels)
        };
        is_new_domain && !view.snapshot().pods().any(|(other, _)| is_daemon(other))
    });

    let is_taken = |key: &str, value: &Str| {
        let has_value = |it: &Conflict| view.nodes().info(it.node).labels.get(key) == Some(value);
        conflicts.iter().any(|conflict| conflict.key == key && has_value(conflict))
    };
    let has_only_taken = |key: &&str| {
        allowed_values(pod, key).is_some_and(|values| values.iter().all(|it| is_taken(key, it)))
    };
    !lacks_neighbour && !keys.iter().any(has_only_taken)
}

/// Returns the advice for a pending member whose node selector names a host that no longer exists.
/// Returns None for other pods.
fn lost_node(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    nodes: &NodeSet,
    replay: &Replay<'_>,
) -> Option<SuggestedChange> {
    let host = pod.spec.node_selector.iter().find(|(key, _)| &***key == HOST)?.1;
    if question.view.topology(&HOST.into()).find(host).is_some() {
        return None;
    }

    let cause = format!("node {host}, which the pod selects, does not exist");
    let change =
        volumes::replacement(question, pod, replay, &cause, "bring back each node with its disks")?;
    Some(SuggestedChange { nodes: nodes.len(), ..change })
}

/// Returns the steps that get `other`, a pod that is not a database member, out of the way. `all`
/// are all conflicting pods, including `other`.
fn removal(question: &ExplainQuestion<'_>, other: &Conflict, all: &[Conflict]) -> Vec<Step> {
    let pod = &other.pod;
    let PodKey { namespace, .. } = &pod.key;
    let owner = pod.template.owner.as_ref();
    if let Some(job) = owner.filter(|owner| &*owner.kind == "Job").map(|owner| &owner.name) {
        let kubectl = |verb| Command::kubectl(verb).namespace(namespace).object("job", job);
        let wait = kubectl("wait").flag("--for", "condition=Complete").flag("--timeout", WAIT_MAX);
        let delete = Action::Manual { hints: vec![kubectl("delete")] };
        return vec![
            Step::wait(format!("wait until Job {job} is complete")).with([wait]),
            Step::new(delete, "if it cannot complete without this pod, delete the Job"),
        ];
    }

    // If most pods of the workload are in the way, evicting one would not help. Instead, scale the
    // workload to one pod fewer than the nodes that it blocks.
    let is_sibling =
        |pod: &PodInfo| pod.key.namespace == *namespace && pod.template.owner.as_ref() == owner;
    let siblings = question.view.snapshot().pods().filter(|(pod, _)| is_sibling(pod)).count();
    let taken: NodeSet =
        all.iter().filter(|other| is_sibling(&other.pod)).map(|other| other.node).collect();
    let replicas = taken.len().saturating_sub(1);
    let fewer = fewer_helpers(question.presets, pod, replicas).or_else(|| scale(pod, replicas));
    match fewer {
        Some(step) if replicas > 0 && 2 * taken.len() > siblings => vec![step],
        _ => clear_away(question.view, pod, other.node),
    }
}

/// Returns the step that scales the pod's Deployment to `replicas`, or None if the pod does not
/// belong to a ReplicaSet.
fn scale(pod: &PodInfo, replicas: usize) -> Option<Step> {
    let set = pod.template.owner.as_ref().filter(|owner| &*owner.kind == "ReplicaSet")?;
    let (deployment, _) = set.name.rsplit_once('-')?;

    let text = format!(
        "run fewer pods of Deployment {deployment} (if another resource manages it, change their \
         number there)"
    );
    let command = Command::kubectl("scale")
        .namespace(&pod.key.namespace)
        .object("deployment", deployment)
        .flag("--replicas", replicas);
    Some(Step::patch(text, command))
}

/// If the pod is a helper of a database's operator, such as a pooler, returns the step that scales
/// these helpers to `replicas`.
fn fewer_helpers(presets: &[Preset], pod: &PodInfo, replicas: usize) -> Option<Step> {
    let helpers = presets.iter().flat_map(|preset| &preset.helpers);
    let mut found = helpers.filter_map(|helper| {
        let object = helper.object.as_ref()?;
        let name = pod.labels.get(object.name.as_ref()?)?;
        Some((object, name, helper.replicas.as_ref()?))
    });
    let (RemedyObject { group, kind, .. }, name, field) = found.next()?;

    let patch = field.split('.').rev().fold(json!(replicas), |inner, step| json!({step: inner}));
    let command = Command::kubectl("patch")
        .namespace(&pod.key.namespace)
        .resource(group, kind, name)
        .flag("--type", "merge")
        .flag("--patch", patch);
    Some(Step::patch(format!("run fewer pods of {kind} {name} ({field})"), command))
}
