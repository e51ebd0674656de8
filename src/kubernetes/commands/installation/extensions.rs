//! The objects that point the API server at the extensions of Quorate.

use http::Method;
use itertools::Itertools;
use jiff::Timestamp;
use kube::Client;
use serde_json::{Value, json};

use super::{list_if_allowed, text};
use crate::kubernetes::commands::listing::ListError;
use crate::kubernetes::connection::describe;
use crate::kubernetes::daemon::extension::{API_SERVICE, PROBE_ANSWER, PROBE_POD};
use crate::kubernetes::requests::{self, JSON};
use crate::kubernetes::untyped::{ask_json, items};
use crate::steps::url_segment;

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
    pub(crate) probe: Probe,
}

/// What a dry run shows about the way from the API server to a webhook.
#[derive(Debug, PartialEq)]
pub(crate) enum Probe {
    Answered,
    Unanswered,
    /// With the reason.
    NotMade(String),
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
        for object in &objects {
            let mut registration = Registration::of(part, object);
            if part != ExtensionPart::ApiService && registration.problem.is_none() {
                registration.probe = probe(client, part, &object["webhooks"][0]).await?;
            }
            found.push(registration);
        }
    }
    Ok(found)
}

/// Sends a dry run that the webhook refuses with a known text. It changes nothing.
async fn probe(client: &Client, part: ExtensionPart, webhook: &Value) -> Result<Probe, ListError> {
    let selector = url_segment(&label_selector(&webhook["namespaceSelector"]));
    let path =
        format!("/api/v1/namespaces?fieldSelector=status.phase%3DActive&labelSelector={selector}");
    let namespaces = list_if_allowed(client, &path).await?.unwrap_or_default();
    let Some(namespace) = namespaces.first().and_then(|one| text(&one["metadata"]["name"])) else {
        return Ok(Probe::NotMade("it applies to no namespace that you can see".to_owned()));
    };

    let pods = format!("/api/v1/namespaces/{}/pods", url_segment(&namespace));
    let metadata = json!({"name": PROBE_POD});
    let (path, body) = match part {
        ExtensionPart::EvictionGuard => (
            format!("{pods}/{PROBE_POD}/eviction"),
            json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": metadata}),
        ),
        _ => {
            let spec = json!({"containers": [{"name": "probe", "image": "probe"}]});
            (pods, json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}))
        }
    };

    let request = requests::write(Method::POST, &format!("{path}?dryRun=All"), JSON, &body);
    Ok(match ask_json(client, request).await {
        Err(kube::Error::Api(status)) if status.message.contains(PROBE_ANSWER) => Probe::Answered,
        Err(kube::Error::Api(status)) if matches!(status.code, 404 | 500) => Probe::Unanswered,
        Ok(_) => Probe::Unanswered,
        Err(error) => Probe::NotMade(describe(&error)),
    })
}

/// A label selector in the form for URLs.
fn label_selector(selector: &Value) -> String {
    let word = |value: &Value| text(value).unwrap_or_default();
    let labels = selector["matchLabels"].as_object().into_iter().flatten();
    let labels = labels.map(|(key, value)| format!("{key}={}", word(value)));
    let expressions = items(&selector["matchExpressions"]).map(|expression| {
        let key = word(&expression["key"]);
        let values: Vec<String> = items(&expression["values"]).map(word).collect();
        match word(&expression["operator"]).as_str() {
            "Exists" => key,
            "DoesNotExist" => format!("!{key}"),
            operator => format!("{key} {} ({})", operator.to_lowercase(), values.join(",")),
        }
    });
    labels.chain(expressions).join(",")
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
            probe: Probe::NotMade(String::new()),
        }
    }
}
