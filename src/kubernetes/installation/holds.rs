//! The holds in a cluster, and whether the installed scheduler can create more.

use http::Method;
use jiff::Timestamp;
use kube::{Client, Error};
use serde_json::Value;

use super::flags::Flags;
use super::{FORBIDDEN, NOT_FOUND, Permission, SchedulerPod, list_if_allowed, missing, text};
use crate::api::hold::{DEFAULT_HOLD_NAMESPACE, HELD_UNTIL, HOLD, HeldRoom, Purpose};
use crate::config::SCHEDULER_NAME;
use crate::kubernetes::listing::ListError;
use crate::kubernetes::requests::{self, JSON};
use crate::kubernetes::reviews;
use crate::kubernetes::untyped::{ask_json, items};
use crate::model::{PodKey, Resources, Str, is_dns_subdomain};
use crate::scheduler::hold_manifest;

const HOLDS: &str = "/api/v1/pods?labelSelector=quorate.dev%2Fhold";

#[derive(Debug, Default)]
pub(crate) struct InstalledHolds {
    /// Empty if the user may not list pods.
    pub(crate) existing: Vec<ExistingHold>,
    /// None if no pod of the scheduler shows its flags, or in shadow mode.
    pub(crate) setup: Option<HoldSetup>,
}

#[derive(Debug)]
pub(crate) struct ExistingHold {
    pub(crate) key: PodKey,
    pub(crate) until: Option<Timestamp>,
}

#[derive(Debug)]
pub(crate) enum HoldSetup {
    Off,
    /// The namespace of holds, and whether one can be created there.
    On(Str, HoldCreation),
}

#[derive(Debug, PartialEq)]
pub(crate) enum HoldCreation {
    Possible,
    NoNamespace,
    NoPermission,
    /// With the message of the API server.
    Refused(String),
    /// The user may not try it, or may not ask for the permissions of the scheduler.
    Unknown,
}

impl InstalledHolds {
    /// `scheduler` is a pod of Quorate that schedules.
    pub(super) async fn read(
        client: &Client,
        scheduler: Option<&Value>,
    ) -> Result<Self, ListError> {
        let pods = list_if_allowed(client, HOLDS).await?.unwrap_or_default();
        let existing = pods.iter().filter_map(ExistingHold::of).collect();
        let Some(scheduler) = scheduler else { return Ok(Self { existing, setup: None }) };

        let setup = match Flags::of(scheduler).value("--hold-namespace") {
            Some("") => HoldSetup::Off,
            namespace => {
                let namespace = namespace.unwrap_or(DEFAULT_HOLD_NAMESPACE);
                let creation = try_creation(client, &SchedulerPod::of(scheduler), namespace).await;
                let failed = |source| ListError::of("the namespace of holds", source);
                HoldSetup::On(namespace.into(), creation.map_err(failed)?)
            }
        };
        Ok(Self { existing, setup: Some(setup) })
    }
}

impl ExistingHold {
    /// Anybody can use the label, so a pod counts only if it cannot run.
    fn of(pod: &Value) -> Option<Self> {
        let metadata = &pod["metadata"];
        let is_gated = items(&pod["spec"]["schedulingGates"]).any(|gate| gate["name"] == HOLD);
        let key = PodKey::new(metadata["namespace"].as_str()?, metadata["name"].as_str()?);
        let until = text(&metadata["annotations"][HELD_UNTIL]).and_then(|time| time.parse().ok());
        is_gated.then_some(Self { key, until })
    }
}

/// Asks for the permission of the scheduler, and creates a hold in a dry run.
async fn try_creation(
    client: &Client,
    scheduler: &SchedulerPod,
    namespace: &str,
) -> Result<HoldCreation, Error> {
    if !is_dns_subdomain(namespace) {
        return Ok(HoldCreation::NoNamespace);
    }
    let path = format!("/api/v1/namespaces/{namespace}");
    match ask_json(client, requests::read(&path)).await {
        Ok(found) if found["metadata"]["deletionTimestamp"].is_null() => {}
        Ok(_) => return Ok(HoldCreation::NoNamespace),
        Err(Error::Api(status)) if status.code == NOT_FOUND => {
            return Ok(HoldCreation::NoNamespace);
        }
        Err(Error::Api(status)) if status.code == FORBIDDEN => {}
        Err(error) => return Err(error),
    }

    let creation = Permission {
        group: String::new(),
        resource: "pods".into(),
        verb: "create".into(),
        namespace: Some(namespace.into()),
    };
    let attributes = creation.attributes();
    let lacking = missing(client, scheduler, vec![creation]).await?;
    if lacking.as_ref().is_some_and(|lacking| !lacking.is_empty()) {
        return Ok(HoldCreation::NoPermission);
    }
    if !reviews::we_may(client, attributes).await? {
        return Ok(HoldCreation::Unknown);
    }

    let path = format!("{path}/pods?dryRun=All");
    match ask_json(client, requests::write(Method::POST, &path, JSON, &sample(namespace))).await {
        Ok(_) if lacking.is_none() => Ok(HoldCreation::Unknown),
        Ok(_) => Ok(HoldCreation::Possible),
        Err(Error::Api(status)) => Ok(HoldCreation::Refused(status.message)),
        Err(error) => Err(error),
    }
}

/// A hold for a member of 1 CPU and 1 GiB.
fn sample(namespace: &str) -> Value {
    let room = HeldRoom {
        member: PodKey::new("default", "member"),
        node: "node".into(),
        purpose: Purpose::Restart,
        predecessor: Str::default(),
    };
    let requests = Resources { milli_cpu: 1000, memory: 1 << 30, ..Resources::default() };
    hold_manifest(&PodKey::new(namespace, "hold-check"), SCHEDULER_NAME, &room, &requests, "")
}
