//! Describes in words what a new node must have so that a pod may run on it.
//!
//! The advice "add a node in zone c" is useless if the database selects a particular node pool. The
//! zone may already have a node of another pool, and a second one like it would not help.

use super::eligibility::{RequiredNodeAffinity, has_untolerated_taint};
use crate::api::PodSpec;
use crate::model::{NodeSelectorRequirement, NodeSelectorTerm, Str, Taint, all_of};
use crate::snapshot::{NodeSet, PodInfo, View};

/// The most labels, values or terms that a description lists. Few pods have more.
const NAMED_MAX: usize = 6;

/// Returns a clause that follows "add a node", such as ` that has pool=db`, or an empty string if
/// any node will do. The pod must be pending, because only pending pods keep their spec.
pub(crate) fn that_has(pod: &PodInfo) -> String {
    clause(selected_labels(&pod.spec))
}

/// Like `that_has`, but also adds "no taint …" for the lasting taints that keep the pod off those
/// `nodes` that have the right labels. Otherwise the user might add another tainted node.
pub(crate) fn that_has_unlike(pod: &PodInfo, view: &View<'_>, nodes: &NodeSet) -> String {
    let matching = RequiredNodeAffinity::of(&pod.spec).matching_nodes(view, nodes);
    let lasts = |taint: &&Taint| {
        !taint.is_passing() && has_untolerated_taint(std::slice::from_ref(*taint), &pod.spec)
    };
    let taints = matching.iter().flat_map(|node| view.nodes().info(node).taints.iter());
    let mut taints: Vec<String> =
        taints.filter(lasts).map(|taint| format!("no taint {}", taint.key)).collect();
    taints.sort();
    taints.dedup();
    clause([selected_labels(&pod.spec), taints].concat())
}

/// Returns one phrase for each condition of the node selector and the required node affinity. An
/// affinity with several terms becomes a single phrase: "either …, or …".
pub(crate) fn selected_labels(spec: &PodSpec) -> Vec<String> {
    let selector = spec.node_selector.iter();
    let mut all: Vec<String> = selector.map(|(key, value)| format!("{key}={value}")).collect();
    match required_terms(spec) {
        [] => {}
        [only] => all.extend(conditions(only)),
        several => {
            let terms = several.iter().take(NAMED_MAX);
            let terms: Vec<_> = terms.map(|term| all_of(conditions(term), NAMED_MAX)).collect();
            all.push(format!("either {}", terms.join(", or ")));
        }
    }
    all
}

/// Whether the pod asks for other values of this label, so that no node with this one can take it.
pub(crate) fn excludes(pod: &PodInfo, key: &str, value: &Str) -> bool {
    let lacks = |it: &NodeSelectorRequirement| {
        *it.key == *key && it.operator == if it.values.contains(value) { "NotIn" } else { "In" }
    };
    let terms = required_terms(&pod.spec);
    pod.spec.node_selector.get(key).is_some_and(|wanted| wanted != value)
        || !terms.is_empty() && terms.iter().all(|term| term.match_expressions.iter().any(lacks))
}

/// The only values of this label that the pod accepts. None if it does not list them.
pub(crate) fn allowed_values<'a>(pod: &'a PodInfo, key: &str) -> Option<Vec<&'a Str>> {
    if let Some(only) = pod.spec.node_selector.get(key) {
        return Some(vec![only]);
    }
    let mut values = Vec::new();
    for term in required_terms(&pod.spec) {
        let mut rules = term.match_expressions.iter();
        values.extend(&rules.find(|rule| *rule.key == *key && rule.operator == "In")?.values);
    }
    (!values.is_empty()).then_some(values)
}

fn required_terms(spec: &PodSpec) -> &[NodeSelectorTerm] {
    let affinity = spec.affinity.as_ref();
    let required = affinity.and_then(|it| it.node_affinity.as_ref()?.required.as_ref());
    required.map_or(&[], |required| &required.node_selector_terms)
}

fn clause(needs: Vec<String>) -> String {
    if needs.is_empty() { String::new() } else { format!(" that has {}", all_of(needs, NAMED_MAX)) }
}

fn conditions(term: &NodeSelectorTerm) -> impl Iterator<Item = String> {
    let all = term.match_expressions.iter().chain(&term.match_fields);
    all.map(|NodeSelectorRequirement { key, operator, values }| {
        // Listing a few allowed values is enough, but every forbidden value must be listed.
        let allowed = || values[..values.len().min(NAMED_MAX)].join(", ");
        match (operator.as_str(), values.as_slice()) {
            ("In", [only]) => format!("{key}={only}"),
            ("In", _) => format!("{key} in ({})", allowed()),
            ("NotIn", _) => format!("{key} notin ({})", values.join(", ")),
            ("Exists", _) => format!("the label {key}"),
            ("DoesNotExist", _) => format!("no label {key}"),
            ("Gt", _) => format!("{key} above {}", allowed()),
            ("Lt", _) => format!("{key} below {}", allowed()),
            (other, _) => format!("{key} {other} {}", allowed()),
        }
    })
}
