//! Finds out who asks the aggregated API, and whether they may. The aggregator names the user in
//! headers, which count only with its client certificate.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use http::HeaderMap;
use kube::Client;
use percent_encoding::percent_decode_str;
use rustls::client::danger::HandshakeSignatureValid;
use rustls::crypto::ring::default_provider;
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{DigitallySignedStruct, DistinguishedName, Error, RootCertStore, SignatureScheme};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::kubernetes::connection::describe;
use crate::kubernetes::daemon::outage::Outage;
use crate::kubernetes::daemon::tasks::Tasks;
use crate::kubernetes::untyped::ask_json;
use crate::kubernetes::{requests, reviews};

/// The API server publishes here how to recognize its aggregator.
const SETTINGS: &str =
    "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication";
const READ_EVERY: Duration = Duration::from_secs(60);
const RETRY_EVERY: Duration = Duration::from_secs(5);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a permission counts, as in other aggregated API servers, and how many are kept.
const PERMISSION_LIFETIME: Duration = Duration::from_secs(10);
const PERMISSIONS_MAX: usize = 1024;

const COMMON_NAME: [u64; 4] = [2, 5, 4, 3];

pub(super) struct FrontProxy {
    client: Client,
    trust: watch::Receiver<Option<Trust>>,
    /// When a review was allowed, by its hash.
    permissions: Mutex<BTreeMap<[u8; 32], Instant>>,
}

struct Trust {
    verifier: Arc<dyn ClientCertVerifier>,
    /// The common names of the aggregator; empty for any.
    names: Vec<String>,
    user_headers: Vec<String>,
    uid_headers: Vec<String>,
    group_headers: Vec<String>,
    extra_prefixes: Vec<String>,
}

/// Accepts every client in the handshake, if it has the key of its certificate. Webhook calls need
/// no certificate, and [`FrontProxy::user`] checks the chain for each request that does.
#[derive(Debug)]
pub(super) struct AnyClient(WebPkiSupportedAlgorithms);

impl FrontProxy {
    pub(super) fn start(client: Client, tasks: &Tasks) -> Self {
        let (sender, trust) = watch::channel(None);
        tasks.start("front proxy", follow(client.clone(), sender));
        Self { client, trust, permissions: Mutex::default() }
    }

    /// The user as a `SubjectAccessReviewSpec`; none if the request is not from the aggregator.
    pub(super) fn user(&self, headers: &HeaderMap, peer: &[CertificateDer<'_>]) -> Option<Value> {
        self.trust.borrow().as_ref()?.user(headers, peer)
    }

    pub(super) async fn allows(&self, user: &Value, attributes: Value) -> Result<bool, String> {
        let mut spec = user.clone();
        spec["resourceAttributes"] = attributes;
        let hash = Sha256::digest(spec.to_string()).into();
        let permissions = || self.permissions.lock().unwrap_or_else(PoisonError::into_inner);
        if permissions().get(&hash).is_some_and(|at| at.elapsed() < PERMISSION_LIFETIME) {
            return Ok(true);
        }

        let answer = timeout(REQUEST_TIMEOUT, reviews::user_may(&self.client, spec)).await;
        let is_allowed = answer.map_err(|e| e.to_string())?.map_err(|error| describe(&error))?;
        let mut permissions = permissions();
        permissions.retain(|_, at| at.elapsed() < PERMISSION_LIFETIME);
        if is_allowed && permissions.len() < PERMISSIONS_MAX {
            permissions.insert(hash, Instant::now());
        }
        Ok(is_allowed)
    }
}

/// Reads the settings again and again, because the authority can be rotated.
async fn follow(client: Client, trust: watch::Sender<Option<Trust>>) {
    let mut complaint = String::new();
    let mut outage = Outage::default();
    loop {
        let read = timeout(REQUEST_TIMEOUT, ask_json(&client, requests::read(SETTINGS))).await;
        let error = match read {
            Ok(Ok(settings)) => {
                trust.send_replace(Trust::of(&settings["data"]));
                let is_missing = trust.borrow().is_none();
                is_missing
                    .then(|| "the API server has no --requestheader-client-ca-file".to_owned())
            }
            Ok(Err(error)) => Some(describe(&error)),
            Err(elapsed) => Some(elapsed.to_string()),
        };

        let error = error.unwrap_or_default();
        let has_worked = trust.borrow().is_some();
        if error.is_empty() {
            outage.end();
            complaint.clear();
        } else if (!has_worked || outage.note_failure(Instant::now().into())) && error != complaint
        {
            tracing::warn!(error, "Failed to read how the aggregator authenticates.");
            complaint.clone_from(&error);
        }
        sleep(if error.is_empty() { READ_EVERY } else { RETRY_EVERY }).await;
    }
}

impl Trust {
    fn of(data: &Value) -> Option<Self> {
        let mut roots = RootCertStore::empty();
        let pem = data["requestheader-client-ca-file"].as_str()?.as_bytes();
        roots.add_parsable_certificates(CertificateDer::pem_slice_iter(pem).flatten());

        let list = |name: &str| match data[format!("requestheader-{name}")].as_str() {
            Some(text) => {
                serde_json::from_str::<Option<_>>(text).ok().map(Option::unwrap_or_default)
            }
            None => Some(Vec::new()),
        };
        let provider = Arc::new(default_provider());
        Some(Self {
            verifier: WebPkiClientVerifier::builder_with_provider(roots.into(), provider)
                .build()
                .ok()?,
            names: list("allowed-names")?,
            user_headers: list("username-headers")?,
            uid_headers: list("uid-headers")?,
            group_headers: list("group-headers")?,
            extra_prefixes: list("extra-headers-prefix")?,
        })
    }

    fn user(&self, headers: &HeaderMap, peer: &[CertificateDer<'_>]) -> Option<Value> {
        let (certificate, intermediates) = peer.split_first()?;
        self.verifier.verify_client_cert(certificate, intermediates, UnixTime::now()).ok()?;
        if !self.names.is_empty() && !self.names.contains(&common_name(certificate)?) {
            return None;
        }

        let values = |names: &[String]| -> Vec<&str> {
            let values = names.iter().flat_map(|name| headers.get_all(name.as_str()));
            values.filter_map(|value| str::from_utf8(value.as_bytes()).ok()).collect()
        };
        let mut extra = BTreeMap::new();
        for name in headers.keys().map(|name| name.as_str()) {
            let mut prefixes = self.extra_prefixes.iter();
            if let Some(key) = prefixes.find_map(|prefix| name.strip_prefix(&prefix.to_lowercase()))
            {
                extra.insert(
                    percent_decode_str(key).decode_utf8_lossy(),
                    values(&[name.to_owned()]),
                );
            }
        }
        Some(json!({
            "user": values(&self.user_headers).into_iter().find(|user| !user.is_empty())?,
            "uid": values(&self.uid_headers).first(),
            "groups": values(&self.group_headers),
            "extra": extra,
        }))
    }
}

/// The common name in the subject of a certificate (RFC 5280, section 4.1).
fn common_name(certificate: &[u8]) -> Option<String> {
    let fields = |der: &[u8]| {
        yasna::parse_der(der, |reader| reader.collect_sequence_of(|field| field.read_der())).ok()
    };
    // The signed part starts with version, serial number, algorithm, issuer and validity.
    let signed = fields(fields(certificate)?.first()?)?;
    let mut attributes = fields(signed.get(5)?)?.into_iter().flat_map(|set| {
        let attributes = yasna::parse_der(&set, |reader| {
            reader.collect_set_of(|attribute| {
                attribute.read_sequence(|parts| {
                    Ok((parts.next().read_oid()?, parts.next().read_tagged_der()?))
                })
            })
        });
        attributes.unwrap_or_default()
    });

    // As in Go, the last one counts.
    let (_, name) = attributes.rfind(|(kind, _)| **kind.components() == COMMON_NAME)?;
    String::from_utf8(name.value().to_vec()).ok()
}

impl Default for AnyClient {
    fn default() -> Self {
        Self(default_provider().signature_verification_algorithms)
    }
}

impl ClientCertVerifier for AnyClient {
    fn client_auth_mandatory(&self) -> bool {
        false
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &self.0)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}
