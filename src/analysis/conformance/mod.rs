//! Compares Quorate's scheduling decisions with recorded decisions of kube-scheduler.

mod answer;
mod case;
pub(crate) mod functions;
mod preemption;
mod report;
#[cfg(test)]
mod tests;

use serde_json::Value;

use self::answer::ComparedDecision;
use self::case::{Case, Pending};
pub use self::report::ConformanceReport;
pub(crate) use self::report::Difference;
use crate::api::decode::from_json;
use crate::framework::{Framework, Unsupported, unsupported};
use crate::model::Str;
use crate::plugins::gives_up_selected_node;
use crate::snapshot::{PodInfo, Snapshot};

/// Compares one recorded line of a topic's file with Quorate's answer, and adds the result to
/// `report`. `number` is the line's number in the file. Fails only if the line cannot be parsed.
pub fn compare(
    framework: &Framework,
    topic: &str,
    number: usize,
    line: &str,
    report: &mut ConformanceReport,
) -> Result<(), serde_json::Error> {
    if functions::TOPICS.contains(&topic) {
        let line: Value = serde_json::from_str(line)?;
        compare_function(topic, number, &line, report);
        return Ok(());
    }
    let case: Case = from_json(line)?;
    let snapshot = case.objects.snapshot();
    for pending in &case.pending {
        compare_pod(framework, &case, &snapshot, pending, report);
    }
    Ok(())
}

fn compare_function(topic: &str, number: usize, line: &Value, report: &mut ConformanceReport) {
    let topic = Str::from(topic);
    let checked = functions::check(&topic, line);
    report.count(&topic, checked.is_err());
    if let Err(found) = checked {
        report.show(Difference {
            topic,
            id: format!("line {number}").into(),
            pod: None,
            found: vec![found],
        });
    }
}

fn compare_pod(
    framework: &Framework,
    case: &Case,
    snapshot: &Snapshot,
    pending: &Pending,
    report: &mut ConformanceReport,
) {
    let unsupported = unsupported(&pending.pod.spec);
    if !matches!(unsupported, Some(Unsupported::ResourceClaim(_))) {
        compare_answers(framework, case, snapshot, pending, report);
        return;
    }
    report.skipped_because.resource_claims += 1;
    report.skip(&case.topic);
}

fn compare_answers(
    framework: &Framework,
    case: &Case,
    snapshot: &Snapshot,
    pending: &Pending,
    report: &mut ConformanceReport,
) {
    let pod = PodInfo::new(&pending.pod);
    let recorded = ComparedDecision::recorded(&pending.expect);
    let found = ComparedDecision::ours(framework, &pod, snapshot).differences(&recorded);
    if !found.is_empty() && gives_up_selected_node(&pod, &snapshot.view()) {
        report.skipped_because.selected_node += 1;
        return report.skip(&case.topic);
    }

    report.compared += 1;
    report.count(&case.topic, !found.is_empty());
    if !found.is_empty() {
        report.show(Difference {
            topic: case.topic.clone(),
            id: case.id.clone(),
            pod: Some(pod.key.name.clone()),
            found,
        });
    }
}
