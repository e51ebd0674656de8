//! Pods with a lower priority that the scheduler evicts for a pending one.

use super::delays::last_refusal;
use super::waits::{of_victims, wait};
use super::{ExplainQuestion, SuggestedChange};
use crate::api::is_default_scheduler;
use crate::framework::{Diagnosis, KnownEvictions, PREEMPTION, PostFiltered, describe};
use crate::plugins::QUORUM_PREEMPTION;
use crate::plugins::node_needs::that_has;
use crate::scheduler::reported_stop;
use crate::snapshot::PodInfo;
use crate::steps::{Command, Step};

/// Explains which pods the scheduler would preempt for this pod, or why it refuses to preempt.
pub(super) fn evictions(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    diagnosis: &Diagnosis,
) -> Option<SuggestedChange> {
    let nothing = KnownEvictions::default();
    let found =
        question.framework.post_filter(pod, question.view, diagnosis, &nothing, 0).ok()??;
    if matches!(found, PostFiltered::NotEligible { waits: true, .. }) {
        let cause = format!("preempted pods are leaving node {} for it", pod.nominated_node);
        let steps =
            vec![Step::wait("wait until they have ended").with([describe("pod", &pod.key)])];
        return Some(SuggestedChange::new(PREEMPTION, cause, steps, 1));
    }
    if let PostFiltered::Nothing { rejectors, .. } = &found
        && rejectors.contains(QUORUM_PREEMPTION)
        && !is_default_scheduler(&pod.template.scheduler_name)
    {
        let cause = "preempting the pods of lower priority would stop a database".to_owned();
        let text = format!(
            "add a node{}. Or, if that database may stop, set preemption: Allow for it in a \
             ClusterPlacementPolicy",
            that_has(pod)
        );
        return Some(SuggestedChange::new(QUORUM_PREEMPTION, cause, vec![Step::manual(text)], 1));
    }
    let PostFiltered::Found { candidates, .. } = found else { return None };
    if let Some(reason) = last_refusal(question, pod).and_then(|text| reported_stop(text)) {
        let cause = format!("Quorate has stopped preempting for it: {reason}");
        let text = "add room, or let Quorate hold the room that it makes; this command shows what \
                    holds lack";
        let steps = vec![Step::inspect(text, Command::quorate("check"))];
        return Some(SuggestedChange::new(PREEMPTION, cause, steps, candidates.len()));
    }

    let best = candidates.first()?;
    let change = of_victims(question.view, pod, best.node, &best.victims);
    Some(SuggestedChange { nodes: candidates.len(), ..wait(question, pod).unwrap_or(change) })
}
