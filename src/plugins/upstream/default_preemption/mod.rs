//! DefaultPreemption: makes room for a pod by evicting pods of lower priority.

mod args;
mod candidates;
mod dry_run;
#[cfg(test)]
mod tests;
mod victims;

use std::sync::Arc;

pub(crate) use self::args::DefaultPreemptionArgs;
use self::candidates::{CandidateSearch, potential_nodes, sort};
use crate::config::{Base, Point};
use crate::framework::{
    Code, CycleError, FailedAttempt, Instance, PREEMPTION, PostFilterPlugin, PostFiltered,
    Registration, decode_args,
};
use crate::snapshot::NodeSet;

pub(crate) const NAME: &str = PREEMPTION;

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "evicts pods of lower priority for a pod that fits on no node",
    points: &[Point::PostFilter],
    weight: 0,
    base: Base::Parity,
    build: |args| {
        let args: DefaultPreemptionArgs = decode_args(args)?;
        args.validate()?;
        let plugin = Arc::new(DefaultPreemption(args));
        Ok(Instance { post_filter: Some(plugin), ..Instance::default() })
    },
};

const NEVER: &str = "preemption: not eligible due to preemptionPolicy=Never.";
const WAITS: &str = "preemption: not eligible due to a terminating pod on the nominated node.";

#[derive(Debug)]
pub(crate) struct DefaultPreemption(DefaultPreemptionArgs);

impl PostFilterPlugin for DefaultPreemption {
    fn post_filter(&self, attempt: &FailedAttempt<'_>) -> Result<PostFiltered, CycleError> {
        if attempt.pod.spec.preemption_policy.as_deref() == Some("Never") {
            return Ok(PostFiltered::NotEligible { message: NEVER.to_owned(), waits: false });
        }
        if is_being_helped(attempt) {
            return Ok(PostFiltered::NotEligible { message: WAITS.to_owned(), waits: true });
        }
        let mut left = potential_nodes(attempt.diagnosis);
        let mut search = CandidateSearch::new(attempt, self.0.candidates(left.len()));
        // Search the nodes in tiers, starting with those that best keep the members of the pod's
        // database apart.
        while !left.is_empty() {
            let best = attempt.best_of(&left)?;
            let next: NodeSet = if best.is_empty() { left.clone() } else { best };
            left.difference_with(&next);
            let found = search.among(&next);
            if !found.is_empty() {
                return sort(attempt, found);
            }
        }
        search.nothing()
    }
}

/// Whether preempted pods are still terminating on the pod's nominated node. Returns false if
/// evictions can no longer make the pod fit on that node.
fn is_being_helped(attempt: &FailedAttempt<'_>) -> bool {
    let pod = attempt.pod;
    let Some(node) = attempt.view.nodes().find(&pod.nominated_node) else {
        return false;
    };
    let statuses = attempt.diagnosis.refusals.iter().flat_map(|(_, refusals)| refusals.iter());
    let code = statuses.filter(|(at, _)| *at == node).map(|(_, status)| status.code).next();
    let leaving = &attempt.evictions.leaving;
    code == Some(Code::Unschedulable)
        && attempt.view.pods_on(node).any(|other| {
            other.template.priority < pod.template.priority
                && (other.preempted || leaving.contains(&other.uid))
        })
}
