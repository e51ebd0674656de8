//! Why a pod is placed where it is, or nowhere, and the smallest changes that would unblock it.

mod changes;
mod claims;
mod edit;
mod located;
mod obstacles;
mod preemption;
mod room;
mod side_effects;
#[cfg(test)]
mod tests;
mod uncreated;
mod verdicts;
mod zones;

use std::collections::BTreeMap;

use serde::Serialize;

pub use self::uncreated::refusal;
use self::verdicts::{StageVerdict, sole, verdicts};
pub use self::zones::Zone;
use crate::api::{self, Objects};
use crate::config::EffectiveProfile;
use crate::framework::{CycleError, Filtered, Framework, Keep};
use crate::groups::Preset;
use crate::model::{CollectSorted, OrderBy, Str};
use crate::snapshot::{NodeIndex, PodInfo, View};

/// Names this layout of the report.
const SCHEMA: &str = "quorate.dev/explain/v1";

/// So many of the best nodes are shown.
const BEST_SHOWN_MAX: usize = 5;

/// What is asked.
#[derive(Clone, Copy)]
pub struct ExplainQuestion<'a> {
    pub framework: &'a Framework,
    pub profile: &'a EffectiveProfile,
    /// The cluster without the pod itself.
    pub view: &'a View<'a>,
    /// The pod as if it had no node.
    pub pod: &'a api::Pod,
    /// The node that it stands on.
    pub node: Option<&'a Str>,
    /// What is known of operators.
    pub presets: &'a [Preset],
    /// The cluster as its objects declare it.
    pub objects: &'a Objects,
    /// Whether claims and volumes are among them.
    pub has_volumes: bool,
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Explanation {
    pub schema: &'static str,
    pub namespace: Str,
    pub pod: Str,
    /// The node that it stands on; it is asked where it would go now.
    pub node: Option<Str>,
    /// The name of the profile that answers.
    pub profile: Str,
    /// The replica groups that the pod belongs to.
    pub groups: Vec<String>,
    pub nodes: usize,
    /// How many nodes it fits on.
    pub feasible: usize,
    /// What refuses nodes, in the order in which it is asked.
    pub stages: Vec<Stage>,
    /// What keeps the pod out of each zone.
    pub zones: Vec<Zone>,
    /// The nodes with the best scores, the best first.
    pub best: Vec<Best>,
    /// The smallest changes with which it would fit somewhere; none where it fits.
    pub unblock: Vec<SuggestedChange>,
}

/// One plugin's verdict, asked of every node by itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Stage {
    pub plugin: Str,
    /// How many nodes it refuses.
    pub refused: usize,
    /// How many nodes nothing else refuses.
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

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SuggestedChange {
    /// Whose refusals it ends.
    pub plugin: Str,
    /// Why the pod does not fit on these nodes.
    pub cause: String,
    pub change: String,
    /// The command that does it, or that shows what is in the way.
    pub command: Option<String>,
    /// How many nodes the pod would fit on.
    pub nodes: usize,
}

/// Asks every stage about every node.
pub fn explain(question: &ExplainQuestion<'_>) -> Result<Explanation, CycleError> {
    let framework = question.framework;
    let view = question.view;
    let mut info = PodInfo::of_object(question.pod);
    if question.node.is_some() || !question.has_volumes {
        info = view.volumes().shown().with_known_claims(info);
    }
    let Filtered { feasible, diagnosis, .. } = framework.filter(&info, view)?;
    let verdicts = verdicts(framework, &info, view, &feasible)?;
    let blocked = feasible.is_empty() || verdicts.iter().any(|verdict| verdict.is_gate);
    let mut unblock = match blocked {
        true => changes::unblock(question, &info, &verdicts, &feasible),
        false => Vec::new(),
    };
    if let Some(claim) = claims::unusable(question, &info).filter(|_| feasible.is_empty()) {
        // Whatever else refuses the pod does so because of this claim.
        unblock = vec![claim];
    } else if feasible.is_empty()
        && let Some(evictions) = preemption::evictions(question, &info, &diagnosis)
    {
        unblock.insert(0, evictions);
    }
    if let Some(absent) = obstacles::absent_scheduler(question, &info, feasible.len()) {
        unblock.insert(0, absent);
    }
    if let Some(refused) = uncreated::change(question, &info, feasible.len()) {
        unblock.insert(0, refused);
    }
    Ok(Explanation {
        schema: SCHEMA,
        namespace: info.key.namespace.clone(),
        pod: info.key.name.clone(),
        node: question.node.cloned(),
        profile: framework.scheduler_name.clone(),
        groups: view.memberships(&info).iter().map(|one| one.key.to_string()).collect(),
        nodes: view.nodes().present().len(),
        feasible: feasible.len(),
        stages: (0..verdicts.len()).map(|place| stage(&verdicts, place, view)).collect(),
        zones: Explanation::zones(view, &info, &verdicts, &feasible),
        best: best(question, &info, &feasible)?,
        unblock,
    })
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

fn best(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    feasible: &[NodeIndex],
) -> Result<Vec<Best>, CycleError> {
    let mut columns = Vec::new();
    let totals = question.framework.score(pod, question.view, feasible, Keep::All(&mut columns))?;
    let name = |place: usize| question.view.nodes().name(feasible[place]);
    let mut order: Vec<usize> = (0..feasible.len()).collect();
    order.order_by(|one, other| {
        totals[*other].cmp(&totals[*one]).then_with(|| name(*one).cmp(name(*other)))
    });
    let weights: BTreeMap<&Str, i64> =
        question.profile.score.iter().map(|(plugin, weight)| (plugin, *weight)).collect_sorted();
    let shown = order.into_iter().take(BEST_SHOWN_MAX).map(|place| Best {
        node: name(place).clone(),
        total: totals[place],
        scores: columns
            .iter()
            .map(|column| {
                let weight = weights.get(&column.plugin).copied().unwrap_or(1);
                (column.plugin.clone(), weight * column.normalized[place])
            })
            .collect_sorted(),
    });
    Ok(shown.collect())
}
