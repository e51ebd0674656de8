//! Checks that a pod whose binding has failed has an event and a condition.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::events::v1::Event;
use serde::Serialize;

use super::site::{SCHEDULERS, Site, TENANT, is_for};
use crate::control_plane::AuditEntry;

/// How long after the failure they must exist.
const REPORTED_AFTER: Duration = Duration::from_secs(5);
/// The code in the audit log if the scheduler did not wait for the answer, and the message in that
/// case.
const GIVEN_UP: u16 = 504;
const NO_ANSWER: &str = "the API server did not answer";
/// How much of the API server's message must be in a report. The rest may be cut off.
const WORDS_CHARS: usize = 60;

/// The reports of one scheduler about the tenant's pods.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Reports {
    /// How often the API server answered with each code.
    pub answers: BTreeMap<u16, usize>,
    /// Pods whose binding has failed.
    pub failed: usize,
    /// Those with an event FailedScheduling that contains the message of the API server, or reports
    /// that there was no answer.
    pub with_event: usize,
    /// The same for the condition PodScheduled=False.
    pub with_condition: usize,
    /// An event and a condition as examples.
    pub event: Option<String>,
    pub condition: Option<String>,
}

/// Checks the reports of both schedulers.
pub fn so_far(site: &Site) -> [Reports; 2] {
    let pods = site.cluster.list::<Pod>(TENANT);
    let events = site.cluster.list::<Event>(TENANT);
    let audit = site.plane.audit();
    SCHEDULERS.map(|scheduler| {
        let pods = pods.iter().filter(|pod| is_for(pod, scheduler));
        reports(pods, &events, &audit)
    })
}

fn reports<'a>(
    pods: impl Iterator<Item = &'a Pod>,
    events: &[Event],
    audit: &[AuditEntry],
) -> Reports {
    let now = Timestamp::now();
    let mut reports = Reports::default();
    for pod in pods {
        let name = pod.metadata.name.as_deref().unwrap();
        let of_it = |entry: &&AuditEntry| is_binding_of(entry, name);
        let mut words = Vec::new();
        for entry in audit.iter().filter(of_it) {
            *reports.answers.entry(entry.code).or_default() += 1;
            let message = entry.response.as_ref().and_then(|body| body["message"].as_str());
            let is_old = now.duration_since(entry.reached).unsigned_abs() > REPORTED_AFTER;
            match message.filter(|_| entry.code != 201 && is_old) {
                Some(_) if entry.code == GIVEN_UP => words.push(NO_ANSWER.to_owned()),
                Some(message) => words.push(message.chars().take(WORDS_CHARS).collect()),
                None => {}
            }
        }
        if words.is_empty() {
            continue;
        }
        reports.failed += 1;
        let says_it = |text: &&str| words.iter().any(|words| text.contains(words));
        let notes = events.iter().filter(|event| {
            let regarding = event.regarding.as_ref().and_then(|pod| pod.name.as_deref());
            regarding == Some(name) && event.reason.as_deref() == Some("FailedScheduling")
        });
        let notes: Vec<&str> = notes.filter_map(|event| event.note.as_deref()).collect();
        reports.with_event += usize::from(notes.iter().any(says_it));
        reports.with_condition += usize::from(refusal(pod).as_ref().is_some_and(says_it));
        reports.event = reports.event.or_else(|| notes.last().map(|&note| note.to_owned()));
        reports.condition = reports.condition.or_else(|| refusal(pod).map(str::to_owned));
    }
    reports
}

fn is_binding_of(entry: &AuditEntry, pod: &str) -> bool {
    entry.is_binding() && entry.namespace == TENANT && entry.name == pod
}

/// The message of the condition PodScheduled=False.
fn refusal(pod: &Pod) -> Option<&str> {
    let mut conditions = pod.status.as_ref()?.conditions.iter().flatten();
    let scheduled = conditions.find(|c| c.type_ == "PodScheduled" && c.status == "False")?;
    scheduled.message.as_deref()
}
