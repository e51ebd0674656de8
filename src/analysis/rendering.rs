//! What the files of a repository leave open about a database or a drain, and how to get an answer.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::api::decode::{Environment, InputGaps, Overlaid, Renderer, object_name};
use crate::model::{Place, PodKey, any_of};
use crate::placement::{GroupStanding, askers, overlays};
use crate::snapshot::Snapshot;
use crate::steps::{Action, Command, Step};

const BUDGET: &str = "PodDisruptionBudget";

/// A budget that an environment may change or lack, or whose pods it may change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ChangedBudget {
    pub key: PodKey,
    /// The groups whose pods it may select.
    pub groups: Vec<String>,
    pub places: Vec<Place>,
    pub changed_by: Vec<Place>,
    pub step: Step,
}

impl ChangedBudget {
    pub(crate) fn all(snapshot: &Snapshot, groups: &[GroupStanding<'_>]) -> Vec<Self> {
        let gaps = &snapshot.gaps;
        if gaps.changed_budgets.is_empty() {
            return Vec::new();
        }
        let mut by_asker: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for group in groups {
            for [kind, name] in askers(snapshot, &group.key, &group.pods) {
                let asker = object_name(&kind, &group.key.namespace, &name);
                by_asker.entry(asker).or_default().push(group.key.to_string());
            }
        }
        let all = gaps.changed_budgets.iter().filter_map(|(key, workloads)| {
            let overlaid = gaps.overlay_of(BUDGET, &key.namespace, &key.name)?;
            Some(Self {
                key: key.clone(),
                groups: workloads
                    .iter()
                    .filter_map(|it| by_asker.get(it))
                    .flatten()
                    .cloned()
                    .collect(),
                places: gaps.places_of(BUDGET, &key.namespace, &key.name).to_vec(),
                changed_by: overlaid.causes.iter().cloned().collect(),
                step: step(gaps, &[overlaid]),
            })
        });
        all.collect()
    }

    /// What may change the budgets of each group.
    pub(crate) fn by_group(all: &[Self]) -> BTreeMap<String, Vec<Place>> {
        let mut found: BTreeMap<String, Vec<Place>> = BTreeMap::new();
        for budget in all {
            for group in &budget.groups {
                found.entry(group.clone()).or_default().extend(budget.changed_by.iter().cloned());
            }
        }
        found
    }

    pub(crate) fn cause(&self) -> String {
        format!("an environment may change or lack {BUDGET} {}, or change its pods", self.key)
    }
}

/// Whether a drain that this budget blocks here may complete in all environments.
pub(crate) fn is_block_doubted(gaps: &InputGaps, budget: &PodKey) -> bool {
    gaps.overlay_of(BUDGET, &budget.namespace, &budget.name).is_some_and(|it| it.is_altered)
}

/// How to get an answer for a group. None if nothing may change it.
pub(crate) fn of_group(snapshot: &Snapshot, group: &GroupStanding<'_>) -> Option<Step> {
    let all = overlays(snapshot, &group.key, &group.pods);
    (!all.is_empty()).then(|| step(&snapshot.gaps, &all))
}

/// The user's question for each environment, if that settles all of these doubts.
fn step(gaps: &InputGaps, doubts: &[&Overlaid]) -> Step {
    if doubts.iter().any(|doubt| doubt.environments.is_empty()) {
        return Step::manual(render(gaps));
    }
    let all = BTreeSet::from_iter(doubts.iter().flat_map(|doubt| &doubt.environments));
    let commands = all.into_iter().map(|environment| command(gaps, environment));
    Step::new(Action::Inspect, "check each environment alone").with(commands)
}

pub(crate) fn command(gaps: &InputGaps, Environment { path, kustomize }: &Environment) -> Command {
    // Without its dot, a folder can look like the name of a database, or like a flag.
    let is_marked = path.is_absolute() || path.starts_with(".") || path.starts_with("..");
    let path = if is_marked { path.clone() } else { Path::new(".").join(path) };
    let question = Command::quorate("").args(&gaps.arguments).with_own_input();
    match kustomize {
        Some(flags) => {
            let render = Command::kubectl("kustomize").args(flags).operand(path.display());
            render.pipe(question.args(["-"]))
        }
        None => question.operand(path.display()),
    }
}

/// The advice for files that have to be rendered. It names the tools that they are written for,
/// because Kustomize alone leaves a HelmRelease as it is.
pub(crate) fn render(gaps: &InputGaps) -> String {
    let command = |renderer: &Renderer| match renderer {
        Renderer::Flux => "flux-local build all --enable-helm",
        Renderer::ArgoCd => "argocd app manifests",
        Renderer::Helmfile => "helmfile template",
        Renderer::Kustomize => "kubectl kustomize --enable-helm",
        Renderer::Helm => "helm template",
        Renderer::OpenShift => "oc process",
    };
    let mut tools = gaps.renderers.clone();
    if tools.is_empty() {
        tools.extend([Renderer::Kustomize, Renderer::Helm]);
    } else if tools.contains(&Renderer::Flux) {
        tools.retain(|tool| ![Renderer::Kustomize, Renderer::Helm].contains(tool));
    }
    let tools = any_of(tools.iter().map(|tool| format!("`{}`", command(tool))), usize::MAX);
    format!("audit the running cluster, or render the files with {tools} and audit the output")
}
