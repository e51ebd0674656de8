//! The checks of the webhook, the eviction guard and the aggregated API.

use super::NAMES_SHOWN_MAX;
use crate::analysis::assignment::DatabasePods;
use crate::analysis::audit::AuditQuestion;
use crate::api::Object;
use crate::kubernetes::{ExtensionPart, Registration};
use crate::model::all_of;
use crate::report::AdvisedCheck;
use crate::steps::{Command, Step};

/// `is_running` is false if Quorate is known to have no ready pod and no leader.
pub(super) fn check(
    registration: &Registration,
    is_running: bool,
    question: &AuditQuestion<'_>,
) -> AdvisedCheck {
    let Registration { part, name, fails_closed, problem, .. } = registration;
    let (title, effect) = match part {
        ExtensionPart::Webhook if *fails_closed => {
            ("webhook", "no pod can be created in the labelled namespaces")
        }
        ExtensionPart::Webhook => ("webhook", "new pods of databases go to kube-scheduler"),
        ExtensionPart::EvictionGuard => ("eviction guard", "evictions pass unchecked"),
        ExtensionPart::ApiService => ("APIService", "no namespace of the cluster can be deleted"),
    };

    if let Some(problem) = problem.as_deref().or((!is_running).then_some("Quorate does not run")) {
        let delete = Command::kubectl("delete").operands([part.plural(), name]);
        let step =
            Step::patch("repair Quorate, or delete this object, which restarts no pod", delete);
        return AdvisedCheck::problem(
            title,
            format!("{name} does not work, so {effect}: {problem}"),
            step,
        );
    }
    match part {
        ExtensionPart::Webhook => missed_pods(registration, question),
        ExtensionPart::EvictionGuard => AdvisedCheck::good(title, format!("{name} is registered")),
        ExtensionPart::ApiService => AdvisedCheck::good(title, format!("{name} is available")),
    }
}

fn missed_pods(webhook: &Registration, question: &AuditQuestion<'_>) -> AdvisedCheck {
    let mut missed = DatabasePods::new(question.presets).missed(question.view, question.pods);
    missed.retain(|pod| pod.metadata.creation_timestamp >= webhook.created);
    if missed.is_empty() {
        return AdvisedCheck::good("webhook", "it has missed no pod of a database");
    }

    let text = format!(
        "kube-scheduler got these pods, because Quorate was down or their namespace had no label \
         yet, so Required levels were not enforced: {}",
        all_of(missed.iter().map(|pod| pod.key()), 10 * NAMES_SHOWN_MAX)
    );
    let step = Step::inspect("see whether they are badly placed", Command::quorate("audit"));
    AdvisedCheck::problem("webhook", text, step)
}
