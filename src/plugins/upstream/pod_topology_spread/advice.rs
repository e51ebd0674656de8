//! Which spread constraint has to give way.

use super::constraints::SCHEDULE_ANYWAY;
use crate::framework::{Advice, BlockedPod, Effort};

/// So many constraints are tried: each is one run of all filters.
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
    let advice = hard.take(CONSTRAINTS_TRIED_MAX).map(|(position, constraint)| {
        let key = &constraint.topology_key;
        let text = format!("set whenUnsatisfiable: ScheduleAnyway for the spread over {key}");
        let advice = blocked.change_pod(Effort::Rule, text, |pod| {
            let constraint = &mut pod.spec.topology_spread_constraints[position];
            constraint.when_unsatisfiable = SCHEDULE_ANYWAY.into();
            // The API server accepts it only with DoNotSchedule.
            constraint.min_domains = None;
        });
        advice.because(format!("its spread over {key} leaves no node with room"))
    });
    advice.collect()
}
