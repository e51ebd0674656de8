//! Dry runs that need no installation. Managed clusters and policy engines refuse pods by rules
//! that no object shows, so only the API server can tell whether Quorate would work.

use http::Method;
use kube::{Client, Error};
use serde_json::{Value, json};

use super::Permission;
use super::flags::Flags;
use super::mutations::Mutations;
use super::samples::{LargestMember, member, sample};
use crate::api::DEFAULT_SCHEDULER;
use crate::api::hold::DEFAULT_HOLD_NAMESPACE;
use crate::api::own_pod::OwnPodKind;
use crate::config::SCHEDULER_NAME;
use crate::kubernetes::requests::{self, JSON};
use crate::kubernetes::reviews;
use crate::kubernetes::untyped::ask_json;
use crate::model::Str;

/// The dry run of one pod.
#[derive(Debug)]
pub(crate) struct Trial {
    /// None for a pod that names Quorate.
    pub(crate) kind: Option<OwnPodKind>,
    pub(crate) namespace: Str,
    pub(crate) result: DryRun,
}

#[derive(Debug)]
pub(crate) enum DryRun {
    Accepted,
    /// Accepted, but not as it was sent.
    Changed(Mutations),
    /// With the message of the API server.
    Refused(String),
    /// With the reason.
    Unknown(String),
}

/// Tries a pod that names Quorate. Before the installation, also tries Quorate's own pods.
pub(super) async fn run(
    client: &Client,
    largest: &LargestMember,
    flags: &Flags<'_>,
    is_installed: bool,
) -> Result<Vec<Trial>, Error> {
    let mut trials = vec![try_member(client, &largest.namespace, flags).await?];
    if is_installed {
        return Ok(trials);
    }

    // A dry run needs a namespace that exists, and the quota of a tenant would not apply to holds.
    let path = format!("/api/v1/namespaces/{DEFAULT_HOLD_NAMESPACE}");
    let found = ask_json(client, requests::read(&path)).await;
    let exists = found.is_ok_and(|found| found["metadata"]["deletionTimestamp"].is_null());
    let namespace = if exists { DEFAULT_HOLD_NAMESPACE } else { "default" };
    // The PriorityClasses come with the chart.
    let args =
        ["--hold-namespace", namespace, "--hold-priority-class=", "--placeholder-priority-class="];
    let scheduler = json!({"spec": {"containers": [{"args": args}]}});

    for kind in OwnPodKind::ALL {
        if let Some((namespace, pod)) = sample(kind, &Flags::of(&scheduler), &largest.requests) {
            let result = dry_run(client, &namespace, &pod).await?;
            trials.push(Trial { kind: Some(kind), namespace, result });
        }
    }
    Ok(trials)
}

/// Creates the pod in a dry run, as the user.
pub(super) async fn dry_run(
    client: &Client,
    namespace: &str,
    pod: &Value,
) -> Result<DryRun, Error> {
    if !reviews::we_may(client, Permission::to_create_pods(namespace).attributes()).await? {
        return Ok(DryRun::Unknown("you may not create pods there".into()));
    }
    let path = format!("/api/v1/namespaces/{namespace}/pods?dryRun=All");
    match ask_json(client, requests::write(Method::POST, &path, JSON, pod)).await {
        Ok(stored) => {
            Ok(Mutations::between(pod, &stored).map_or(DryRun::Accepted, DryRun::Changed))
        }
        Err(Error::Api(status)) => Ok(DryRun::Refused(status.message)),
        Err(error) => Err(error),
    }
}

/// A refusal counts only if the same pod of kube-scheduler is accepted. Real members have other
/// images, labels and requests than the sample.
async fn try_member(client: &Client, namespace: &Str, flags: &Flags<'_>) -> Result<Trial, Error> {
    let named = async |name| dry_run(client, namespace, &member(namespace, name, flags)).await;
    let mut result = named(SCHEDULER_NAME).await?;
    if let DryRun::Refused(message) = &result
        && !matches!(named(DEFAULT_SCHEDULER).await?, DryRun::Accepted | DryRun::Changed(_))
    {
        result = DryRun::Unknown(format!("the sample is refused with any scheduler: {message}"));
    }
    Ok(Trial { kind: None, namespace: namespace.clone(), result })
}
