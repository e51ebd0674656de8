//! The objects that point the API server at the extensions of Quorate.

use jiff::Timestamp;
use kube::Client;
use serde_json::Value;

use super::{list_if_allowed, text};
use crate::kubernetes::extension::API_SERVICE;
use crate::kubernetes::listing::ListError;
use crate::kubernetes::untyped::items;

const OURS: &str = "labelSelector=app.kubernetes.io%2Fname%3Dquorate";

/// A webhook configuration or an APIService.
#[derive(Debug)]
pub(crate) struct Registration {
    pub(crate) part: ExtensionPart,
    pub(crate) name: String,
    pub(crate) created: Option<Timestamp>,
    /// Whether the API server refuses requests while Quorate is down.
    pub(crate) fails_closed: bool,
    /// Why the API server cannot call Quorate.
    pub(crate) problem: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum ExtensionPart {
    Webhook,
    EvictionGuard,
    ApiService,
}

impl ExtensionPart {
    /// The kind for kubectl.
    pub(crate) fn plural(self) -> &'static str {
        match self {
            Self::Webhook => "mutatingwebhookconfigurations",
            Self::EvictionGuard => "validatingwebhookconfigurations",
            Self::ApiService => "apiservices",
        }
    }
}

/// Leaves out the kinds that the user may not list.
pub(super) async fn read(client: &Client) -> Result<Vec<Registration>, ListError> {
    let mut found = Vec::new();
    for part in [ExtensionPart::Webhook, ExtensionPart::EvictionGuard, ExtensionPart::ApiService] {
        let plural = part.plural();
        let path = match part {
            ExtensionPart::ApiService => format!(
                "/apis/apiregistration.k8s.io/v1/{plural}\
                 ?fieldSelector=metadata.name%3D{API_SERVICE}"
            ),
            _ => format!("/apis/admissionregistration.k8s.io/v1/{plural}?{OURS}"),
        };
        let objects = list_if_allowed(client, &path).await?.unwrap_or_default();
        found.extend(objects.iter().map(|object| Registration::of(part, object)));
    }
    Ok(found)
}

impl Registration {
    fn of(part: ExtensionPart, object: &Value) -> Self {
        let webhooks = || items(&object["webhooks"]);
        let lacks_authority = webhooks().any(|one| one["clientConfig"]["caBundle"].is_null());
        let unavailable = items(&object["status"]["conditions"])
            .find(|condition| condition["type"] == "Available" && condition["status"] != "True")
            .map(|condition| text(&condition["message"]).unwrap_or_default());

        Self {
            part,
            name: text(&object["metadata"]["name"]).unwrap_or_default(),
            created: object["metadata"]["creationTimestamp"]
                .as_str()
                .and_then(|at| at.parse().ok()),
            fails_closed: webhooks().any(|one| one["failurePolicy"] == "Fail"),
            problem: unavailable.or(lacks_authority.then(|| "it has no caBundle".to_owned())),
        }
    }
}
