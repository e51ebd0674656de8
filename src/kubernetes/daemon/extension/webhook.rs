//! Sets `schedulerName` on new pods of databases.

use std::sync::Arc;

use http::StatusCode;
use serde_json::json;

use super::WebhookSettings;
use super::review::{AdmissionResult, Review};
use crate::analysis::assignment::{DatabasePods, names_no_scheduler, obstacle};
use crate::api::{DEFAULT_SCHEDULER, Pod};
use crate::groups::Presets;
use crate::kubernetes::daemon::elector::LeaderSign;
use crate::kubernetes::daemon::questions::Questions;
use crate::metrics;

/// Marks the pods whose `schedulerName` is from this webhook, so that it can take it back.
const MARK: &str = "quorate.dev/assigned-by";
const MARK_PATH: &str = "/metadata/annotations/quorate.dev~1assigned-by";

pub(super) struct Webhook {
    settings: WebhookSettings,
    databases: Arc<DatabasePods>,
    questions: Questions,
    leader: LeaderSign,
}

impl Webhook {
    pub(super) fn new(
        settings: WebhookSettings,
        presets: &Presets,
        questions: Questions,
        leader: LeaderSign,
    ) -> Self {
        // A test ensures that all presets are valid.
        let databases = Arc::new(DatabasePods::new(&presets.all().unwrap_or_default()));
        Self { settings, databases, questions, leader }
    }

    pub(super) async fn review(&self, review: &Review, pod: Option<Pod>) -> AdmissionResult {
        let (label, answer) = match self.decide(review, pod).await {
            Ok(decided) => decided,
            Err(problem) if self.settings.fails_closed => {
                ("unchecked", AdmissionResult::Deny(StatusCode::SERVICE_UNAVAILABLE, problem))
            }
            Err(problem) => ("unchecked", left_to_kube_scheduler(&problem)),
        };
        metrics::admission_review("pod", label);
        answer
    }

    /// The answer with its label for the metrics.
    async fn decide(
        &self,
        review: &Review,
        pod: Option<Pod>,
    ) -> Result<(&'static str, AdmissionResult), String> {
        let Some(mut pod) = pod else {
            return Ok(("left", left_to_kube_scheduler("it cannot read the pod")));
        };
        pod.metadata.namespace = review.namespace.clone();
        // The API server calls again if a later webhook has changed the pod.
        let is_assigned = pod.metadata.annotations.contains_key(MARK)
            && pod.spec.scheduler_name == self.settings.scheduler_name;
        if !pod.spec.node_name.is_empty() || !(is_assigned || names_no_scheduler(&pod)) {
            return Ok(("left", AdmissionResult::Allow));
        }

        let mark = match pod.metadata.annotations.is_empty() {
            true => {
                json!({"op": "add", "path": "/metadata/annotations", "value": {MARK: "webhook"}})
            }
            false => json!({"op": "add", "path": MARK_PATH, "value": "webhook"}),
        };
        let databases = self.databases.clone();
        let found = self
            .questions
            .ask(move |view, _| databases.include(view, &pod).then(|| obstacle(view, &pod)));
        let name = |name: &str| json!({"op": "add", "path": "/spec/schedulerName", "value": name});

        Ok(match found.await? {
            Some(Some(_)) if is_assigned => {
                let unmark = json!({"op": "remove", "path": MARK_PATH});
                ("left", AdmissionResult::Change(json!([name(DEFAULT_SCHEDULER), unmark])))
            }
            Some(Some(obstacle)) => ("left", left_to_kube_scheduler(&obstacle)),
            Some(None) if is_assigned => ("assigned", AdmissionResult::Allow),
            Some(None) if self.settings.fails_closed || self.leader.is_recent() => (
                "assigned",
                AdmissionResult::Change(json!([name(&self.settings.scheduler_name), mark])),
            ),
            Some(None) => return Err("it has no leader".to_owned()),
            None => ("left", AdmissionResult::Allow),
        })
    }
}

fn left_to_kube_scheduler(reason: &str) -> AdmissionResult {
    AdmissionResult::Warn(format!("this pod goes to kube-scheduler: {reason}"))
}
