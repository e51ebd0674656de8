//! Why a pod is placed where it is, or nowhere, and the smallest changes that would unblock it.

mod changes;
mod claims;
mod conflicts;
mod delays;
mod down;
mod edit;
mod exposure;
mod failed_node;
mod holds;
mod host_path;
mod located;
mod missing_pods;
mod neighbours;
mod new_node;
mod obstacles;
mod owner;
mod preemption;
mod primary_first;
mod ranking;
mod resize;
mod rollback;
mod room;
mod scheduler;
mod spread;
mod stale;
mod stopped;
mod stranded;
mod successors;
mod suggestion;
mod taken;
#[cfg(test)]
mod tests;
mod uncreated;
mod updates;
mod verdicts;
mod volumes;
mod waits;
mod zones;

use std::collections::BTreeMap;

use serde::Serialize;

pub(crate) use self::down::down_reason;
pub(crate) use self::exposure::Exposure;
pub(crate) use self::missing_pods::{MissingPods, describe_asker};
pub use self::new_node::ClusterCopy;
pub(crate) use self::new_node::renamed;
pub(crate) use self::primary_first::PrimaryFirst;
pub(crate) use self::ranking::Avoided;
use self::ranking::Ranking;
pub(crate) use self::spread::SpreadCount;
pub(crate) use self::stale::StaleReplica;
pub(crate) use self::stopped::{StoppedDatabase, added_in_outage};
pub(crate) use self::suggestion::SuggestedChange;
pub(crate) use self::taken::TakenDomains;
pub(crate) use self::uncreated::refusal;
use self::verdicts::{StageVerdict, sole, verdicts};
pub(crate) use self::zones::Zone;
use crate::analysis::audit::Finding;
use crate::analysis::replay::Replay;
use crate::api::{self, Objects};
use crate::framework::{CycleError, Diagnosis, Filtered, Framework};
use crate::groups::Preset;
use crate::model::Str;
use crate::moves::Schedulers;
use crate::placement::{DownReason, FailureDomains, Topology};
use crate::snapshot::{NodeIndex, PodInfo, View};
use crate::steps::Action;

/// The name and version of the report's JSON schema.
const SCHEMA: &str = "quorate.dev/explain/v1";

/// How many of the nodes with the best scores the report lists.
const BEST_SHOWN_MAX: usize = 5;

/// The input of an explanation: one pod, its cluster, and the scheduler profile to use.
#[derive(Clone, Copy)]
pub struct ExplainQuestion<'a> {
    /// The scheduler of the pod.
    pub framework: &'a Framework,
    /// The profiles of Quorate, for the other pods that advice moves.
    pub quorate: &'a [Framework],
    /// The cluster without the pod itself.
    pub view: &'a View<'a>,
    pub topology: &'a Topology,
    /// The pod as if it had no node.
    pub pod: &'a api::Pod,
    /// The node that the pod is bound to, if any.
    pub node: Option<&'a Str>,
    /// The presets, which describe how each operator's databases are changed.
    pub presets: &'a [Preset],
    /// The cluster as its objects declare it.
    pub objects: &'a Objects,
    /// Whether `objects` includes the PersistentVolumeClaims and PersistentVolumes.
    pub has_volumes: bool,
}

impl<'a> ExplainQuestion<'a> {
    fn schedulers(&self) -> Schedulers<'a> {
        Schedulers { kube_scheduler: self.framework, quorate: self.quorate }
    }

    pub(crate) fn domains(&self) -> FailureDomains {
        FailureDomains::of(self.view, self.topology)
    }

    fn replay(&self) -> Replay<'a> {
        Replay::new(self.view, self.schedulers(), &self.objects.pods, self.topology)
    }
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Explanation {
    pub schema: &'static str,
    pub namespace: Str,
    pub pod: Str,
    /// The node that the pod is bound to. The rest of the report shows where it would go now.
    pub node: Option<Str>,
    /// Why the pod does not work, although it has a node.
    pub down: Option<DownReason>,
    /// The name of the scheduler profile that was used for this explanation.
    pub profile: Str,
    /// The `schedulerName` of the pod.
    pub scheduler: Str,
    /// The replica groups that the pod belongs to.
    pub groups: Vec<String>,
    pub nodes: usize,
    /// How many nodes the pod fits on.
    pub feasible: usize,
    /// The plugins that refuse nodes, in the order in which they run.
    pub stages: Vec<Stage>,
    /// For each hard topology spread constraint of the pod, the matching pods in each domain.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) spread: Vec<SpreadCount>,
    /// The pod's databases that have lost their quorum.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) stopped: Vec<StoppedDatabase>,
    /// The audit's findings about those of them that have no working primary.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) without_primary: Vec<Finding>,
    /// The zone of its node, if no node of that zone is ready.
    #[serde(skip)]
    pub(crate) down_zone: Option<Str>,
    /// A warning that is shown before any other cause: the pod's policy is faulty, its resize is
    /// deferred, or it counts as ready although its server (such as Vault) is sealed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) warning: Option<String>,
    /// The name of the pod with a lower ordinal that must be ready before the StatefulSet creates
    /// this one. It is set only if the first advice is about that wait.
    #[serde(skip)]
    pub(crate) awaits: Option<Str>,
    /// Whether the pod is a new member of a database whose old members are down.
    #[serde(skip)]
    pub(crate) is_added: bool,
    /// Whether the pod would take over without the newest writes if it started now.
    #[serde(skip)]
    pub(crate) is_stale: bool,
    /// What keeps the pod out of each zone.
    pub zones: Vec<Zone>,
    /// Why the node that a simulated scheduler has chosen is unsafe.
    #[serde(rename = "unsafe", skip_serializing_if = "Option::is_none")]
    pub(crate) exposure: Option<Exposure>,
    /// The failure domains that the pod avoids because they have members of its database.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) taken: Option<TakenDomains>,
    /// Why the other nodes that fit have lost, in the order of preference.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) avoided: Vec<Avoided>,
    /// The nodes with the best scores, the best first.
    pub best: Vec<Best>,
    /// What helps a pod that waits or is down, the least destructive change first.
    pub unblock: Vec<SuggestedChange>,
}

/// The nodes that one plugin refuses, counted as if no other plugin had run before it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Stage {
    pub plugin: Str,
    /// How many nodes the plugin refuses.
    pub refused: usize,
    /// How many nodes only this plugin refuses, so that the pod would fit there without the plugin.
    pub fit_without: usize,
    pub reasons: Vec<Reason>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Reason {
    pub reason: Str,
    pub nodes: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Best {
    pub node: Str,
    pub total: i64,
    /// What each plugin adds to the total, its weight included.
    pub scores: BTreeMap<Str, i64>,
}

impl Explanation {
    /// Whether the pod has a node that is down or gone.
    pub(crate) fn is_stuck(&self) -> bool {
        matches!(self.down, Some(DownReason::NodeNotReady | DownReason::NodeMissing))
    }

    /// Whether other pods of its database should be brought back first.
    pub(crate) fn comes_later(&self) -> bool {
        self.awaits.is_some() || self.is_added || self.is_stale
    }

    /// Adds `flags`, such as `--context`, to all commands, so that they run against the right
    /// cluster.
    pub(crate) fn connect(&mut self, flags: &[String]) {
        self.unblock.iter_mut().for_each(|change| change.connect(flags));
    }
}

/// A pod, with the result of running all filters for it.
struct Attempt {
    pod: PodInfo,
    feasible: Vec<NodeIndex>,
    diagnosis: Diagnosis,
    verdicts: Vec<StageVerdict>,
}

impl Attempt {
    fn of(question: &ExplainQuestion<'_>) -> Result<Self, CycleError> {
        let ExplainQuestion { framework, view, .. } = *question;
        let mut pod = PodInfo::of_object(question.pod);
        if question.node.is_some() || !question.has_volumes {
            pod = view.volumes().shown().with_known_claims(pod);
        }
        let Filtered { feasible, diagnosis, .. } = framework.filter(&pod, view)?;
        let verdicts = verdicts(framework, &pod, view, &feasible)?;
        Ok(Self { pod, feasible, diagnosis, verdicts })
    }
}

/// Explains where the pod fits and why, by running every plugin on every node. With one `copy`
/// for several pods, the cluster is copied only once.
pub fn explain(
    question: &ExplainQuestion<'_>,
    copy: &ClusterCopy,
) -> Result<Explanation, CycleError> {
    let ExplainQuestion { framework, view, .. } = *question;
    let attempt = Attempt::of(question)?;
    let down = question.node.and_then(|_| down_reason(view, &attempt.pod.uid));
    let down = down.or(attempt.pod.terminal.then_some(DownReason::NotReady));

    let replaced = successors::advice(question, &attempt, down, copy)?;
    let terminating = delays::terminating(question, &attempt.pod).map(|change| vec![change]);
    let replaced = terminating.or(replaced).or_else(|| {
        Some(vec![scheduler::extender(question, &attempt.pod, attempt.feasible.len())?])
    });
    let mut unblock = replaced.unwrap_or_else(|| match question.node.zip(down) {
        Some((node, reason)) => down::changes(question, &attempt.pod, node, reason),
        None => suggestions(question, &attempt, copy),
    });
    let Attempt { pod: info, feasible, verdicts, .. } = attempt;
    if unblock.is_empty() && question.node.is_none() {
        let booked = holds::booked_room(question, &info);
        unblock.extend(booked.or_else(|| delays::delay(question, &info, feasible.len())));
    } else if question.node.is_none() && unblock.iter().all(|it| it.plugin == scheduler::FIELD) {
        // The pod's only problem is that its scheduler does not run. Also explain whether the pod
        // would wait for a safer node once the scheduler runs.
        unblock.extend(waits::wait(question, &info));
    }
    unblock.splice(..0, holds::in_the_way(question, &info, !feasible.is_empty()));
    host_path::warn(question, &info, &mut unblock);
    let is_stale = stale::guard(question, &info, &mut unblock);
    unblock.iter_mut().for_each(|change| change.guard(question));
    let mut moves = question.objects.moves.iter();
    let moving = moves.find(|one| one.pod() == info.key && one.status.phase.is_active());
    if let Some((first, object)) = unblock.first_mut().zip(moving) {
        first.cause += &format!(". The Move {} is in progress", object.metadata.name);
    }

    if let Some(first) = unblock.first_mut() {
        let notes = [waits::node_request(question, &info), holds::backlog(question, &info)];
        notes.iter().flatten().for_each(|note| first.cause += &format!(". {note}"));
    }

    let explanation = filters_and_scores(
        framework,
        view,
        &question.domains(),
        &info,
        question.node,
        &verdicts,
        &feasible,
    )?;
    let in_order = unblock.first().filter(|first| first.plugin == uncreated::IN_ORDER);
    let awaits = in_order.and_then(|_| uncreated::awaited(question, &info));
    let awaits = awaits.map(|pod| pod.metadata.name.clone());
    let seal =
        if down.is_none() && question.node.is_some() { down::seal(question.pod) } else { None };
    let warning = seal.map(|seal| format!("{} counts as ready, but {seal}", info.key));
    let warning = warning.or_else(|| resize::deferred(question, &info));
    Ok(Explanation { down, warning, awaits, is_stale, unblock, ..explanation })
}

/// Explains why a scheduler has chosen `node` for the pod. `view` is the cluster at that time.
pub(crate) fn explain_decision(
    framework: &Framework,
    view: &View<'_>,
    topology: &Topology,
    pod: &PodInfo,
    node: &Str,
) -> Result<Explanation, CycleError> {
    // Clear the nomination, or the filters would check only the nominated node.
    let pod = &PodInfo { nominated_node: Str::default(), ..pod.clone() };
    let feasible = framework.filter(pod, view)?.feasible;
    let verdicts = verdicts(framework, pod, view, &feasible)?;
    let domains = &FailureDomains::of(view, topology);
    let chosen = view.nodes().find(node);
    let exposure = chosen.and_then(|it| Exposure::of(view, domains, pod, it, &verdicts, &feasible));
    let explanation =
        filters_and_scores(framework, view, domains, pod, Some(node), &verdicts, &feasible)?;
    Ok(Explanation { exposure, ..explanation })
}

fn filters_and_scores(
    framework: &Framework,
    view: &View<'_>,
    domains: &FailureDomains,
    pod: &PodInfo,
    node: Option<&Str>,
    verdicts: &[StageVerdict],
    feasible: &[NodeIndex],
) -> Result<Explanation, CycleError> {
    let Ranking { best, avoided } = Ranking::of(framework, view, pod, node, feasible)?;
    Ok(Explanation {
        schema: SCHEMA,
        namespace: pod.key.namespace.clone(),
        pod: pod.key.name.clone(),
        node: node.cloned(),
        down: None,
        profile: framework.scheduler_name.clone(),
        scheduler: pod.template.scheduler_name.clone(),
        groups: view.memberships(pod).iter().map(|one| one.key.to_string()).collect(),
        nodes: view.nodes().present().len(),
        feasible: feasible.len(),
        stages: (0..verdicts.len()).map(|place| stage(verdicts, place, view)).collect(),
        spread: SpreadCount::all(pod, view),
        stopped: Vec::new(),
        without_primary: Vec::new(),
        down_zone: None,
        warning: None,
        awaits: None,
        is_added: false,
        is_stale: false,
        zones: Explanation::zones(view, pod, verdicts, feasible),
        exposure: None,
        taken: TakenDomains::of(view, domains, pod, verdicts, feasible),
        best,
        avoided,
        unblock: Vec::new(),
    })
}

/// Returns the changes that would let a pending pod be placed. Their steps are checked for safety.
fn suggestions(
    question: &ExplainQuestion<'_>,
    attempt: &Attempt,
    copy: &ClusterCopy,
) -> Vec<SuggestedChange> {
    let Attempt { pod, feasible, .. } = attempt;
    let replay = question.replay();
    let checked = |change: SuggestedChange| change.checked(question, &replay);
    let is_later = uncreated::awaits_turn(question, pod);
    let uncreated = uncreated::change(question, pod, feasible.len()).or_else(|| {
        // If the dump has no StorageClasses, the filters refuse every pod with a new claim,
        // although it may really fit.
        let may_fit = !feasible.is_empty()
            || (pod.has_claims() && question.objects.storage_classes.is_empty());
        if may_fit || is_later { uncreated::held_back(question, pod, feasible.len()) } else { None }
    });
    let mut found: Vec<SuggestedChange> = match uncreated {
        Some(refused) => vec![checked(refused)],
        None => scheduler::absent(question, pod, feasible.len()).into_iter().map(checked).collect(),
    };
    found.extend(for_nodes(question, attempt, copy));

    // Add the advice to roll back an update, for a pod that fits on a node but has another
    // obstacle. For a pod that fits nowhere, `for_nodes` has already considered a rollback.
    if !feasible.is_empty()
        && let Some(first) = found.first()
        && let Some((place, back)) = rollback::beside(question, pod, first)
    {
        found.insert(place, checked(back));
    }
    found
}

/// Returns the changes that would let the pod pass its scheduling gates and the filters.
fn for_nodes(
    question: &ExplainQuestion<'_>,
    attempt: &Attempt,
    copy: &ClusterCopy,
) -> Vec<SuggestedChange> {
    let Attempt { pod, feasible, diagnosis, verdicts } = attempt;
    if !feasible.is_empty() && verdicts.iter().all(|verdict| !verdict.is_gate) {
        return Vec::new();
    }
    let replay = question.replay();
    let checked = |change: SuggestedChange| change.checked(question, &replay);
    if let Some(change) = scheduler::devices(question, pod) {
        return vec![change];
    }
    let mut found = Vec::new();
    if feasible.is_empty() {
        if let Some(change) = changes::ungate(question, attempt, &replay) {
            return vec![checked(change)];
        }
        // If a claim or volume is unusable, report only that, because the other refusals follow
        // from it.
        let storage = claims::unusable(question, pod, &replay)
            .or_else(|| volumes::unavailable(question, pod, &replay))
            .or_else(|| host_path::lost_host(question, pod, &replay));
        if let Some(change) = storage {
            // Do not send the reader to a claim that its StatefulSet has yet to create.
            let only_looks = change.steps.iter().all(|step| step.action == Action::Inspect);
            let is_early = only_looks && uncreated::awaits_turn(question, pod);
            return Vec::from_iter((!is_early).then(|| checked(change)));
        }
        found.extend(spread::miscounted(question, pod, verdicts));
        if found.is_empty() {
            found.extend(volumes::misplaced(question, pod, verdicts, &replay).map(checked));
        }
        // No scheduler preempts for a pod that has a node.
        if question.node.is_none() {
            found.extend(preemption::evictions(question, pod, diagnosis));
        }
    }
    let mut changes = changes::unblock(question, attempt, &replay, copy);
    if feasible.is_empty() {
        stranded::prefer_new_volume(question, attempt, &replay, &mut changes);
    }
    found.extend(changes);
    found
}

fn stage(verdicts: &[StageVerdict], place: usize, view: &View<'_>) -> Stage {
    let verdict = &verdicts[place];
    let reasons = verdict.reasons.iter();
    Stage {
        plugin: verdict.plugin.clone(),
        refused: verdict.nodes.len(),
        fit_without: sole(verdicts, place, view).len(),
        reasons: reasons
            .map(|(reason, nodes)| Reason { reason: reason.clone(), nodes: nodes.len() })
            .collect(),
    }
}
