//! Extends the API server: a webhook that sets `schedulerName`, the eviction guard, and the
//! aggregated API. Every replica serves them on one HTTPS port.

mod api;
mod authority;
mod bodies;
mod front_proxy;
mod guard;
mod members;
mod quorums;
mod response;
mod review;
mod server;
mod webhook;

use std::sync::Arc;
use std::time::Duration;

use kube::Client;
use tokio::net::TcpListener;

use self::api::Api;
use self::authority::Authority;
use self::bodies::Bodies;
use self::front_proxy::FrontProxy;
use self::guard::Guard;
use self::server::Routes;
use self::webhook::Webhook;
use super::certificate::{self, CertificateError, CertificateFiles};
use super::elector::LeaderSign;
use super::questions::Questions;
use super::tasks::Tasks;
use crate::groups::Presets;
use crate::model::Str;
use crate::safety::Limit;
use crate::steps::url_segment;

/// The name of the APIService.
pub(crate) const API_SERVICE: &str = "v1alpha1.status.quorate.dev";

/// The name of the pod in the dry runs of `quorate check`, and the refusal that proves that the API
/// server has reached a webhook.
pub(crate) const PROBE_POD: &str = "quorate-check-probe";
pub(crate) const PROBE_ANSWER: &str = "Quorate has received the probe";

/// How long a replica keeps answering after SIGTERM. The API server calls it until the Service has
/// dropped it, and would let evictions pass unchecked if it were gone.
pub(super) const SHUTDOWN_DELAY: Duration = Duration::from_secs(5);

#[derive(Clone, Debug)]
pub(crate) struct ExtensionSettings {
    pub(crate) port: u16,
    /// The namespace and the name of the Service. The Secret with the certificate, the ConfigMap of
    /// the guard and the webhook configurations have the same name.
    pub(crate) namespace: Str,
    pub(crate) name: Str,
    /// The certificate; none to create and rotate one.
    pub(crate) files: Option<CertificateFiles>,
    pub(crate) webhook: Option<WebhookSettings>,
    pub(crate) guard: Option<GuardSettings>,
    pub(crate) has_api: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct WebhookSettings {
    pub(crate) scheduler_name: Str,
    /// Whether pods wait for Quorate instead of going to kube-scheduler.
    pub(crate) fails_closed: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct GuardSettings {
    pub(crate) limit: Limit,
    /// Whether evictions are refused while a permission or the ConfigMap is missing.
    pub(crate) fails_closed: bool,
}

/// What the extensions get from the rest of the daemon.
pub(super) struct Surroundings {
    pub(super) client: Client,
    pub(super) questions: Questions,
    pub(super) leader: LeaderSign,
    /// Becomes true at SIGTERM.
    pub(super) is_ending: tokio::sync::watch::Receiver<bool>,
}

impl ExtensionSettings {
    /// The path of the Secret or the ConfigMap.
    fn path_of(&self, plural: &str) -> String {
        let [namespace, name] = [&self.namespace, &self.name].map(|name| url_segment(name));
        format!("/api/v1/namespaces/{namespace}/{plural}/{name}")
    }
}

pub(super) fn start(
    settings: ExtensionSettings,
    listener: TcpListener,
    surroundings: Surroundings,
    presets: &Presets,
    tasks: &Tasks,
) -> Result<(), CertificateError> {
    let Surroundings { client, questions, leader, is_ending } = surroundings;
    let certificates = match settings.files.clone() {
        Some(files) => {
            let (config, renewal) = certificate::from_files(files)?;
            tasks.start("extension certificate", renewal.run());
            config.cert_resolver
        }
        None => {
            let (authority, resolver) = Authority::new(&settings, client.clone());
            tasks.start("certificate authority", authority.run());
            resolver
        }
    };

    let guard = settings.guard.map(|guard| {
        Guard::start(
            settings.path_of("configmaps"),
            guard,
            client.clone(),
            questions.clone(),
            tasks,
        )
    });
    let api = settings
        .has_api
        .then(|| Api::new(FrontProxy::start(client.clone(), tasks), questions.clone()));
    let webhook = settings.webhook.map(|webhook| Webhook::new(webhook, presets, questions, leader));

    let routes = Arc::new(Routes { webhook, guard, api, is_ending, bodies: Bodies::default() });
    tasks.start("extensions", server::serve(listener, certificates, routes));
    Ok(())
}
