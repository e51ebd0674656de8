//! Creates and rotates the certificate of the extensions. The replicas share it in a Secret, and
//! write its authority into the objects that point the API server at them.
//!
//! Each certificate has its own authority, whose key is thrown away. The API server trusts the
//! current authority and the one before it, so the replicas need not change at the same time.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use http::Method;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use kube::Client;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose,
};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use super::{API_SERVICE, ExtensionSettings};
use crate::kubernetes::connection::{describe, identity};
use crate::kubernetes::daemon::outage::Outage;
use crate::kubernetes::requests::{self, JSON, Written};
use crate::kubernetes::untyped::{ask_json, items};
use crate::steps::url_segment;

const DAY: SignedDuration = SignedDuration::from_hours(24);
const VALID_DAYS: i32 = 365;
const RENEWAL_DAYS: i32 = 240;

/// How often the Secret and the objects are compared, and how often while they differ.
const CHECK_EVERY: Duration = Duration::from_secs(10);
const RETRY_EVERY: Duration = Duration::from_secs(2);
const CHECK_TIMEOUT: Duration = Duration::from_secs(30);

/// Annotations of the Secret.
const RENEW_AFTER: &str = "quorate.dev/renew-after";
const HOST: &str = "quorate.dev/host";

const PEM_END: &str = "-----END CERTIFICATE-----\n";
const JSON_PATCH: &str = "application/json-patch+json";

pub(super) struct Authority {
    client: Client,
    secret_path: String,
    /// The name under which the API server calls the Service.
    host: String,
    /// The paths of the objects that have a `caBundle`.
    trusting: Vec<String>,
    served: watch::Sender<Option<Stored>>,
}

/// The content of the Secret.
#[derive(Clone, Debug)]
struct Stored {
    certificate: Arc<CertifiedKey>,
    /// The authorities in PEM format, the newest first.
    bundle: String,
}

#[derive(Debug)]
struct Resolver(watch::Receiver<Option<Stored>>);

impl Authority {
    pub(super) fn new(
        settings: &ExtensionSettings,
        client: Client,
    ) -> (Self, Arc<dyn ResolvesServerCert>) {
        let ExtensionSettings { name, namespace, .. } = settings;
        let webhooks = |kind: &str| {
            let name = url_segment(name);
            format!("/apis/admissionregistration.k8s.io/v1/{kind}webhookconfigurations/{name}")
        };
        let api_service = format!("/apis/apiregistration.k8s.io/v1/apiservices/{API_SERVICE}");
        let trusting = [
            settings.webhook.is_some().then(|| webhooks("mutating")),
            settings.guard.map(|_| webhooks("validating")),
            settings.has_api.then_some(api_service),
        ];

        let (served, receiver) = watch::channel(None);
        let authority = Self {
            client,
            secret_path: settings.path_of("secrets"),
            host: format!("{name}.{namespace}.svc"),
            trusting: trusting.into_iter().flatten().collect(),
            served,
        };
        (authority, Arc::new(Resolver(receiver)))
    }

    pub(super) async fn run(self) {
        let mut complaint = String::new();
        let mut outage = Outage::default();
        let mut has_worked = false;
        loop {
            let checked = timeout(CHECK_TIMEOUT, self.check()).await;
            let checked = checked.unwrap_or_else(|elapsed| Err(elapsed.to_string()));
            let error = checked.clone().err().unwrap_or_default();
            if error.is_empty() {
                has_worked = true;
                outage.end();
                complaint.clear();
            } else if (!has_worked || outage.note_failure(Instant::now())) && error != complaint {
                tracing::warn!(error, "Failed to maintain the certificate of the extensions.");
                complaint = error;
            }
            sleep(if checked == Ok(true) { CHECK_EVERY } else { RETRY_EVERY }).await;
        }
    }

    /// Returns whether the API server has trusted the stored certificate already.
    async fn check(&self) -> Result<bool, String> {
        let stored = self.read_or_renew().await?;
        if self.served.borrow().is_none() {
            self.served.send_replace(Some(stored.clone()));
        }

        // One object that fails does not keep the others from being updated.
        let mut results = Vec::new();
        for path in &self.trusting {
            results.push(self.inject(path, &stored.bundle).await);
        }
        if results.contains(&Ok(false)) {
            return Ok(false);
        }

        let former = self.served.send_replace(Some(stored.clone()));
        if former.is_some_and(|former| former.bundle != stored.bundle) {
            tracing::info!("The extensions have a new certificate.");
        }
        results.into_iter().find(Result::is_err).unwrap_or(Ok(true))
    }

    async fn read_or_renew(&self) -> Result<Stored, String> {
        let mut secret = self.send(requests::read(&self.secret_path)).await?;
        let now = Timestamp::now();
        let annotations = &secret["metadata"]["annotations"];
        let renewal = annotations[RENEW_AFTER].as_str().and_then(|time| time.parse().ok());
        let is_current =
            annotations[HOST] == self.host && renewal.is_some_and(|at: Timestamp| now < at);
        let former = match Stored::of(&secret) {
            Some(stored) if is_current => return Ok(stored),
            stored => self.served.borrow().clone().or(stored),
        };

        let [authority, certificate, key] = issue(&self.host, now).map_err(|e| e.to_string())?;
        let bundle = former.as_ref().map_or("", |former| &former.bundle);
        let bundle = authority + bundle.split_inclusive(PEM_END).next().unwrap_or_default();
        let [bundle, certificate, key] =
            [bundle, certificate, key].map(|pem| BASE64_STANDARD.encode(pem));
        secret["data"] = json!({"ca.crt": bundle, "tls.crt": certificate, "tls.key": key});
        secret["metadata"]["annotations"][HOST] = json!(self.host);
        secret["metadata"]["annotations"][RENEW_AFTER] = json!(now + DAY * RENEWAL_DAYS);

        let write = requests::write(Method::PUT, &self.secret_path, JSON, &secret);
        let secret = match ask_json(&self.client, write).await {
            // Another replica was faster.
            Err(kube::Error::Api(status)) if status.code == 409 => {
                self.send(requests::read(&self.secret_path)).await?
            }
            written => written.map_err(|error| describe(&error))?,
        };
        Stored::of(&secret).ok_or_else(|| "the Secret has no valid certificate".to_owned())
    }

    /// Returns whether the object has had the bundle already.
    async fn inject(&self, path: &str, bundle: &str) -> Result<bool, String> {
        let object = self.send(requests::read(path)).await?;
        let bundle = json!(BASE64_STANDARD.encode(bundle));
        let mut fields: Vec<String> = (0..items(&object["webhooks"]).len())
            .map(|index| format!("/webhooks/{index}/clientConfig/caBundle"))
            .collect();
        fields.extend(object["spec"].is_object().then(|| "/spec/caBundle".to_owned()));
        fields.retain(|field| object.pointer(field) != Some(&bundle));
        if fields.is_empty() {
            return Ok(true);
        }

        let patch = fields.iter().map(|field| json!({"op": "add", "path": field, "value": bundle}));
        let patch: Vec<Value> = patch.collect();
        self.send(requests::write(Method::PATCH, path, JSON_PATCH, &patch)).await.map(|_| false)
    }

    async fn send(&self, request: Written) -> Result<Value, String> {
        ask_json(&self.client, request).await.map_err(|error| describe(&error))
    }
}

impl Stored {
    fn of(secret: &Value) -> Option<Self> {
        let field = |key: &str| BASE64_STANDARD.decode(secret["data"][key].as_str()?).ok();
        let certificate = identity(&field("tls.crt")?, &field("tls.key")?).ok()?;
        Some(Self { certificate, bundle: String::from_utf8(field("ca.crt")?).ok()? })
    }
}

impl ResolvesServerCert for Resolver {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.0.borrow().as_ref().map(|stored| stored.certificate.clone())
    }
}

/// A new authority, a certificate for the host, and its key, in PEM format.
fn issue(host: &str, now: Timestamp) -> Result<[String; 3], rcgen::Error> {
    let day = |days: i32| {
        let date = (now + DAY * days).to_zoned(TimeZone::UTC).date();
        rcgen::date_time_ymd(date.year().into(), date.month() as u8, date.day() as u8)
    };
    let mut server = CertificateParams::new([host.to_owned()])?;
    // The clock of the API server may be behind.
    server.not_before = day(-1);
    server.not_after = day(VALID_DAYS);

    let mut authority = server.clone();
    authority.subject_alt_names.clear();
    authority.distinguished_name.push(DnType::CommonName, format!("Quorate authority {now}"));
    authority.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    authority.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    let authority_key = KeyPair::generate()?;
    let root = authority.self_signed(&authority_key)?;

    server.distinguished_name.push(DnType::CommonName, "Quorate");
    server.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    let key = KeyPair::generate()?;
    let certificate = server.signed_by(&key, &Issuer::new(authority, authority_key))?;
    Ok([root.pem(), certificate.pem(), key.serialize_pem()])
}
