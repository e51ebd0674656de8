//! What Quorate does with the pod that replaces a drained or lost member.

use serde::Serialize;

use crate::framework::Framework;
use crate::model::Str;
use crate::placement::FailureDomains;
use crate::snapshot::{PodInfo, View};
use crate::waiting::{Forecast, Question};

/// The drained members for which no safe node has room.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct DrainWaits {
    pub without_safe_room: Vec<String>,
    /// Those of them that wait before they take an unsafe node.
    pub waits: Vec<MemberWait>,
}

#[derive(Debug, Serialize)]
pub(crate) struct MemberWait {
    pub pod: String,
    pub seconds: u64,
}

/// Whether Quorate's rules for members place this pod.
pub(super) fn is_member_of(quorate: &Framework, pod: &PodInfo, view: &View<'_>) -> bool {
    pod.template.scheduler_name == quorate.scheduler_name && !view.memberships(pod).is_empty()
}

/// Where a pod ends up that is created now, and how many seconds it waits first. None if it stays
/// pending. The nodes that `view` cordons count as closed just now.
pub(super) fn forecast(
    quorate: &Framework,
    (view, domains): (&View<'_>, &FailureDomains),
    successor: PodInfo,
    old_node: Option<&Str>,
) -> Option<(Forecast, Option<u64>)> {
    let created = u32::try_from(view.snapshot().time.as_second()).unwrap_or(0);
    let pod = PodInfo { created, ..successor };
    let question = Question { old_node, ..Question::new(quorate, view, domains, &pod) };
    let forecast = question.forecast()?;
    let seconds = forecast.wait.as_ref().map(|(_, wait)| question.seconds_left(wait));
    Some((forecast, seconds))
}
