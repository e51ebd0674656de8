//! Advises which topology spread constraint to relax so that a pending pod fits.

use super::constraints::SCHEDULE_ANYWAY;
use crate::framework::{Advice, BlockedPod, Effort};

/// The most constraints for which advice is tried. Each try runs all filters.
const CONSTRAINTS_TRIED_MAX: usize = 16;

pub(super) fn advice(blocked: &BlockedPod<'_>) -> Vec<Advice> {
    let constraints = &blocked.object.spec.topology_spread_constraints;
    if constraints.is_empty() {
        let text = "set whenUnsatisfiable: ScheduleAnyway in the defaultConstraints of \
                    PodTopologySpread";
        let cause = "the defaultConstraints of PodTopologySpread leave no node with room";
        return vec![Advice::new(Effort::Rule, text, blocked.nodes.len()).because(cause)];
    }
    let hard = constraints.iter().enumerate();
    let hard = hard.filter(|(_, one)| one.is_hard());
    let advice = hard.take(CONSTRAINTS_TRIED_MAX).flat_map(|(position, constraint)| {
        let key = &constraint.topology_key;
        let unlabelled = missing_label(blocked, key);
        let text = format!("set whenUnsatisfiable: ScheduleAnyway for the spread over {key}");
        let advice = blocked.change_pod(Effort::Rule, text, |pod| {
            let constraint = &mut pod.spec.topology_spread_constraints[position];
            constraint.when_unsatisfiable = SCHEDULE_ANYWAY.into();
            // The API server accepts `minDomains` only with `DoNotSchedule`.
            constraint.min_domains = None;
        });
        let cause = match &unlabelled {
            Some(advice) => advice.cause.clone(),
            None => format!("its spread over {key} leaves no node with room"),
        };
        unlabelled.into_iter().chain([advice.because(cause)])
    });
    advice.collect()
}

/// Advises labelling the nodes if none of the refused nodes has the topology `key`. A hard
/// constraint refuses every node without its key.
fn missing_label(blocked: &BlockedPod<'_>, key: &str) -> Option<Advice> {
    let nodes = blocked.view.nodes();
    let lacks = |node| !nodes.info(node).labels.contains_key(key);
    let which = if nodes.present().iter().all(lacks) { "no node" } else { "no node with room" };
    blocked.nodes.iter().all(lacks).then(|| {
        let text = format!("give each node the label {key}, with the domain that it really is in");
        Advice::new(Effort::Command, text, blocked.nodes.len())
            .because(format!("its spread needs the label {key}, which {which} has"))
    })
}
