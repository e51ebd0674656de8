//! A misbehaving admission webhook for one namespace.

use std::io::{BufReader, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use k8s_openapi::ByteString;
use k8s_openapi::api::admissionregistration::v1::ValidatingWebhookConfiguration;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::{Value, json};

use super::super::proxy::message::Message;
use super::site::{Site, TENANT};
use crate::control_plane::{Cluster, free_port};

const NAME: &str = "tenant.quorate.test";
/// How long kube-apiserver needs to notice a webhook.
const KNOWN_AFTER: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Behaviour {
    /// There is no server.
    Dead,
    /// The server accepts connections and never answers.
    Silent,
    /// The server rejects each request with the code in the name of the pod: `denied-403-...`.
    Denies,
}

/// A webhook that kube-apiserver calls until `remove`.
pub struct Webhook {
    cluster: Cluster,
    server: Option<Server>,
}

struct Server {
    port: u16,
    enough: Arc<AtomicBool>,
    connections: Arc<Mutex<Vec<TcpStream>>>,
}

impl Webhook {
    /// Makes kube-apiserver call the webhook for these resources in the namespace of the tenant.
    pub fn register(site: &Site, resources: &[&str], behaviour: Behaviour) -> Self {
        // The certificate of kube-apiserver is valid for all servers on this address.
        let (_, certificate) = site.plane.apiserver_address();
        let server = (behaviour != Behaviour::Dead).then(|| Server::start(&certificate, behaviour));
        let port = server.as_ref().map_or_else(free_port, |server| server.port);
        let configuration = json!({
            "apiVersion": "admissionregistration.k8s.io/v1",
            "kind": "ValidatingWebhookConfiguration",
            "metadata": {"name": NAME},
            "webhooks": [{
                "name": NAME,
                "clientConfig": {
                    "url": format!("https://127.0.0.1:{port}/"),
                    "caBundle": ByteString(std::fs::read(certificate).unwrap()),
                },
                "rules": [{
                    "apiGroups": [""], "apiVersions": ["v1"],
                    "operations": ["CREATE", "UPDATE"], "resources": resources,
                }],
                "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": TENANT}},
                "failurePolicy": "Fail",
                "sideEffects": "None",
                "admissionReviewVersions": ["v1"],
                "timeoutSeconds": 10,
            }],
        });
        site.cluster.apply(&configuration.to_string());
        thread::sleep(KNOWN_AFTER);
        Self { cluster: site.cluster.clone(), server }
    }

    /// Removes the webhook. Calls that still wait for an answer fail.
    pub fn remove(self) {
        self.cluster.delete::<ValidatingWebhookConfiguration>("", NAME);
        drop(self.server);
    }
}

impl Server {
    fn start(certificate: &Path, behaviour: Behaviour) -> Self {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let tls = Arc::new(tls(certificate));
        let server = Self { port, enough: Arc::default(), connections: Arc::default() };
        let enough = server.enough.clone();
        let connections = server.connections.clone();
        thread::spawn(move || {
            for connection in listener.incoming().flatten() {
                if enough.load(Ordering::Relaxed) {
                    return;
                }
                if behaviour == Behaviour::Denies {
                    let tls = tls.clone();
                    let connection = connection.try_clone().unwrap();
                    // kube-apiserver can close a connection at any time.
                    thread::spawn(move || _ = deny_all(tls, connection));
                }
                connections.lock().unwrap_or_else(PoisonError::into_inner).push(connection);
            }
        });
        server
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.enough.store(true, Ordering::Relaxed);
        // The listener checks `enough` when the next connection arrives.
        _ = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port));
        for connection in self.connections.lock().unwrap_or_else(PoisonError::into_inner).iter() {
            _ = connection.shutdown(std::net::Shutdown::Both);
        }
    }
}

/// The files with the certificate and its key.
fn tls(certificate: &Path) -> ServerConfig {
    let chain = CertificateDer::pem_file_iter(certificate).unwrap().map(|one| one.unwrap());
    let key = PrivateKeyDer::from_pem_file(certificate.with_extension("key")).unwrap();
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(chain.collect(), key)
        .unwrap()
}

fn deny_all(tls: Arc<ServerConfig>, socket: TcpStream) -> std::io::Result<()> {
    let tls = ServerConnection::new(tls).map_err(std::io::Error::other)?;
    let mut stream = BufReader::new(StreamOwned::new(tls, socket));
    while let Some(request) = Message::read_request(&mut stream)? {
        let review: Value = serde_json::from_slice(&request.body)?;
        let body = denial(&review["request"]).to_string();
        let length = body.len();
        let head = format!(
            "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: {length}\r\n\r\n"
        );
        stream.get_mut().write_all((head + &body).as_bytes())?;
        stream.get_mut().flush()?;
    }
    Ok(())
}

fn denial(request: &Value) -> Value {
    let pod = request["name"].as_str().unwrap_or_default();
    let code: u16 = pod.split('-').nth(1).and_then(|code| code.parse().ok()).unwrap_or(403);
    json!({
        "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
        "response": {
            "uid": request["uid"], "allowed": false,
            "status": {"code": code, "message": format!("the policy of {TENANT} denies {pod}")},
        },
    })
}
