//! Advice for anti-affinity and spread constraints whose selector matches no other member.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::objects::{Target, changed, nested};
use super::report::Remedy;
use crate::api::PodSpec;
use crate::model::{LabelSelector, Labels, Selector, Str, compile_optional};
use crate::steps::{Action, Label, Step};

/// Where a StatefulSet has the spec of its pods.
const STATEFUL_SET_POD: &str = "spec.template.spec";
const REQUIRED: &str = "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution";
const PREFERRED: &str = "affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution";
const SPREAD: &str = "topologySpreadConstraints";

/// Returns the advice to replace the selector `wrong` with one that matches the members, and the
/// patch of their pod spec. `own` are the labels of one member, and `labels` are those that all
/// members share. `note` is a warning to append, such as that Helm undoes the change. Unless
/// `target` is a StatefulSet and the field is found, the advice is a manual step without a patch.
pub(super) fn correct(
    spec: Option<&PodSpec>,
    wrong: &Selector,
    [own, labels]: [&Labels; 2],
    target: &Target,
    note: Option<String>,
) -> (Remedy, Option<Value>) {
    // An empty selector would match all pods of the namespace.
    let corrected = match spec {
        Some(spec) if !labels.is_empty() => corrected(spec, wrong, labels),
        _ => None,
    };
    let rule = match corrected {
        Some((SPREAD, _)) => "topology spread constraint",
        _ => "anti-affinity",
    };
    let why = match wrong.is_nothing() {
        true => "it has no selector, so it has no effect".to_owned(),
        false => mismatch(wrong, own),
    };
    let text = format!("correct the {rule} in the {target}");
    let explained = |remedy: Remedy| remedy.adding(Label::Fix, [why].into_iter().chain(note));
    let patchable = if target.is_stateful_set() { corrected } else { None };
    let Some((field, value)) = patchable else {
        let hints = target.guards().into_iter().chain(target.edit()).collect();
        let step = Step::new(Action::Manual { hints }, text);
        return (explained(Remedy { resource: Some(target.to_string()), ..step.into() }), None);
    };
    let patch = nested(field, &value);
    let field: Str = format!("{STATEFUL_SET_POD}.{field}").into();
    let command = target.patch(&field, &value);
    (explained(changed(target, &field, text, command, Some(value))), Some(patch))
}

/// Returns a clause that says which label the selector demands and the members lack.
fn mismatch(selector: &Selector, labels: &Labels) -> String {
    let mut demanded = selector.equalities();
    match demanded.find(|(key, value)| labels.get(key) != Some(value)) {
        Some((key, value)) => match labels.get(key) {
            Some(own) => format!("it selects {key}={value}, but the pods have {key}={own}"),
            None => format!("it selects {key}={value}, but the pods have no label {key}"),
        },
        None => format!("it selects pods with {selector}, and no other member has these labels"),
    }
}

/// Finds the field of the pod spec that has the selector `wrong`. Returns its path, and its value
/// with that selector replaced by one for `labels`.
fn corrected(spec: &PodSpec, wrong: &Selector, labels: &Labels) -> Option<(&'static str, Value)> {
    let labels = labels.iter().map(|(key, value)| (key.clone(), value.clone()));
    let match_labels: BTreeMap<Str, Str> = labels.collect();
    let right = LabelSelector { match_labels, ..LabelSelector::default() };
    let correct = |selector: &mut Option<LabelSelector>| {
        let is_wrong = compile_optional(selector.as_ref()).is_ok_and(|one| one == *wrong);
        if is_wrong {
            *selector = Some(right.clone());
        }
        is_wrong
    };
    let apart = spec.affinity.as_ref().and_then(|affinity| affinity.pod_anti_affinity.clone());
    let mut apart = apart.unwrap_or_default();
    let mut spread = spec.topology_spread_constraints.clone();
    let is_required = apart.required.iter_mut().any(|term| correct(&mut term.label_selector));
    if is_required {
        return Some((REQUIRED, json!(apart.required)));
    }
    let mut preferred = apart.preferred.iter_mut();
    if preferred.any(|term| correct(&mut term.pod_affinity_term.label_selector)) {
        return Some((PREFERRED, json!(apart.preferred)));
    }
    let is_spread = spread.iter_mut().any(|one| correct(&mut one.label_selector));
    is_spread.then(|| (SPREAD, json!(spread)))
}
