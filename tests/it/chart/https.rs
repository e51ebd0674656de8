//! The endpoints over HTTPS, with the permissions of the chart on a real API server.

use std::fs;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::ring::default_provider;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, ClientConnection, DigitallySignedStruct, SignatureScheme, StreamOwned};
use serde_json::{Value, json};

use super::{objects, pod_spec, render};
use crate::control_plane::{ControlPlane, KUBE_SCHEDULER, QUORATE, borrow, free_port, wait_for};

const SOON: Duration = Duration::from_secs(60);

const CRDS: [&str; 2] = [
    include_str!("../../../deploy/chart/crds/placementpolicies.yaml"),
    include_str!("../../../deploy/chart/crds/clusterplacementpolicies.yaml"),
];

/// Allows kube-scheduler to read metrics. Nobody else needs it here.
pub const READER: &str = "
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: metrics-reader }
rules:
  - { nonResourceURLs: [/metrics], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: metrics-reader }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: metrics-reader }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: User, name: \"system:kube-scheduler\" }
";

/// Accepts all certificates, so that the test can look at them.
#[derive(Debug)]
struct AcceptAll;

impl ServerCertVerifier for AcceptAll {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        default_provider().signature_verification_algorithms.supported_schemes()
    }
}

pub struct Answer {
    pub code: u16,
    pub body: String,
    certificate: CertificateDer<'static>,
}

/// Sends a GET; none without an answer.
pub fn get(port: u16, path: &str, token: Option<&str>) -> Option<Answer> {
    let settings = ClientConfig::builder_with_provider(Arc::new(default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(AcceptAll))
        .with_no_client_auth();
    let name = ServerName::try_from("localhost").unwrap();
    let connection = ClientConnection::new(Arc::new(settings), name).unwrap();
    let socket = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).ok()?;
    socket.set_read_timeout(Some(Duration::from_secs(15))).unwrap();
    let mut stream = StreamOwned::new(connection, socket);
    let token = token.map(|token| format!("Authorization: Bearer {token}\r\n"));
    let token = token.unwrap_or_default();
    let request =
        format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n{token}Connection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).ok()?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).ok()?;
    let (head, body) = answer.split_once("\r\n\r\n")?;
    Some(Answer {
        code: head.split(' ').nth(1)?.parse().ok()?,
        body: body.to_owned(),
        certificate: stream.conn.peer_certificates()?[0].clone(),
    })
}

pub fn token(plane: &ControlPlane, user: &str) -> String {
    let kubeconfig = fs::read_to_string(plane.kubeconfig(user)).unwrap();
    let kubeconfig: Value = serde_json::from_str(&kubeconfig).unwrap();
    kubeconfig["users"][0]["user"]["token"].as_str().unwrap().to_owned()
}

#[test]
#[ignore = "needs the control plane"]
fn the_chart_mounts_the_certificate_and_probes_with_https() {
    let https = "https.secretName=\"own\"";
    let objects = objects(&["image.repository=\"quorate\"", https]);
    let deployment = objects.iter().find(|object| object["kind"] == "Deployment").unwrap();
    let pod = &deployment["spec"]["template"]["spec"];
    let container = &pod["containers"][0];
    let arguments = container["args"].as_array().unwrap();
    let folder = container["volumeMounts"][1]["mountPath"].as_str().unwrap();
    for expected in [
        format!("--secure-port={}", container["ports"][0]["containerPort"]),
        format!("--tls-cert-file={folder}/tls.crt"),
        format!("--tls-private-key-file={folder}/tls.key"),
    ] {
        assert!(arguments.contains(&json!(expected)), "{expected}: {arguments:?}");
    }
    assert_eq!(pod["volumes"][1]["secret"]["secretName"], "own");
    for probe in ["livenessProbe", "readinessProbe"] {
        let get = &container[probe]["httpGet"];
        assert_eq!((&get["port"], &get["scheme"]), (&json!("https"), &json!("HTTPS")));
    }
}

#[test]
#[ignore = "needs the control plane"]
fn only_who_may_get_the_metrics_gets_them() {
    let plane = borrow();
    let cluster = plane.cluster();
    let manifests = render(&["image.repository=\"quorate\""]);
    cluster.create_namespace("quorate-system");
    for (_, manifest) in manifests.iter().filter(|(source, _)| source == "rbac.yaml") {
        cluster.apply(manifest);
    }
    CRDS.iter().for_each(|definition| cluster.apply(definition));
    cluster.apply(READER);
    let port = free_port();
    let _daemon = plane.start_quorate(&["run", &format!("--secure-port={port}")]);
    let code = |path: &str, token: Option<&str>| Some(get(port, path, token)?.code);
    for path in ["/readyz", "/livez", "/healthz"] {
        wait_for(path, SOON, || (code(path, None)? == 200).then_some(()));
    }

    assert_eq!(code("/metrics", None), Some(401));
    assert_eq!(code("/metrics", Some("no-token-of-this-cluster")), Some(401));
    let refused = get(port, "/metrics", Some(&token(&plane, QUORATE))).unwrap();
    let text = "user \"system:serviceaccount:quorate-system:quorate\" cannot get the path \
                \"/metrics\"\n";
    assert_eq!((refused.code, &*refused.body), (403, text));
    let reader = token(&plane, KUBE_SCHEDULER);
    let answered = get(port, "/metrics", Some(&reader)).unwrap();
    assert_eq!(answered.code, 200);
    assert!(answered.body.contains("\nquorate_watch_lists_total{"), "{}", answered.body);

    // The API server is not asked again for each request.
    for _ in 0..20 {
        assert_eq!(code("/metrics", Some(&reader)), Some(200));
    }
    let reviews = plane.audit().into_iter().filter(|entry| entry.resource == "tokenreviews");
    let reviews = reviews.filter(|entry| entry.user.ends_with(":quorate")).count();
    assert!((3..=6).contains(&reviews), "{reviews}");
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_service_monitor_sends_a_token_unless_https_is_turned_off() {
    let check = |value: &str, flag: &str, expected: Value| {
        let objects = objects(&["image.repository=\"q\"", "monitoring.serviceMonitor=true", value]);
        let container = &pod_spec(&objects)["containers"][0];
        assert!(container["args"].as_array().unwrap().contains(&json!(flag)), "{container}");

        let monitor = objects.iter().find(|object| object["kind"] == "ServiceMonitor").unwrap();
        let endpoint = &monitor["spec"]["endpoints"][0];
        assert_eq!(endpoint["port"], container["ports"][0]["name"]);
        let fields = ["scheme", "bearerTokenFile", "authorization"].map(|name| &endpoint[name]);
        assert_eq!(json!(fields), expected, "{value}");
    };
    let file = "/var/run/secrets/kubernetes.io/serviceaccount/token";
    for value in ["shadow.enabled=false", "shadow.enabled=true", "https.enabled=null"] {
        check(value, "--secure-port=10261", json!(["https", file, null]));
    }
    let secret = json!(["https", null, {"credentials": {"name": "own", "key": "token"}}]);
    check("https.monitorTokenSecret=\"own\"", "--secure-port=10261", secret);
    check("https.enabled=false", "--http-port=10261", json!([null, null, null]));
}

/// Writes a new certificate, and returns it.
fn write_certificate(certificate: &Path, key: &Path) -> CertificateDer<'static> {
    let new = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    fs::write(certificate, pem("CERTIFICATE", new.cert.der())).unwrap();
    fs::write(key, pem("PRIVATE KEY", &new.signing_key.serialize_der())).unwrap();
    new.cert.der().clone()
}

fn pem(label: &str, der: &[u8]) -> String {
    use base64::Engine;
    let text = base64::engine::general_purpose::STANDARD.encode(der);
    format!("-----BEGIN {label}-----\n{text}\n-----END {label}-----\n")
}

#[test]
#[ignore = "needs the control plane"]
fn a_replaced_certificate_is_used_without_a_restart() {
    let plane = borrow();
    let [certificate, key] = ["tls.crt", "tls.key"].map(|name| plane.file(name));
    let first = write_certificate(&certificate, &key);
    let port = free_port();
    let arguments = [
        "run".to_owned(),
        format!("--secure-port={port}"),
        format!("--tls-cert-file={}", certificate.display()),
        format!("--tls-private-key-file={}", key.display()),
    ];
    let mut daemon = plane.start_quorate(&arguments.each_ref().map(String::as_str));
    let served = || Some(get(port, "/livez", None)?.certificate);
    assert_eq!(wait_for("an answer", SOON, served), first);

    fs::write(&certificate, "nothing").unwrap();
    let warning = daemon.wait_for_line("The old certificate of the endpoints stays in use.", SOON);
    let reason = format!("--tls-cert-file {}: expected a cert", certificate.display());
    assert!(warning.contains(&reason), "{warning}");
    assert_eq!(served(), Some(first));
    let second = write_certificate(&certificate, &key);
    wait_for("the new certificate", SOON, || (served()? == second).then_some(()));
}

#[test]
#[ignore = "needs the control plane"]
fn a_broken_certificate_is_explained_at_the_start() {
    let plane = borrow();
    let [certificate, key, other] = ["a.crt", "a.key", "b.key"].map(|name| plane.file(name));
    write_certificate(&certificate, &other);
    write_certificate(&certificate, &key);
    let check = |certificate: &Path, key: &Path, expected: &str| {
        let certificate = format!("--tls-cert-file={}", certificate.display());
        let key = format!("--tls-private-key-file={}", key.display());
        let mut daemon = plane.start_quorate(&["run", "--secure-port=1", &certificate, &key]);
        assert_eq!(daemon.wait_for_exit(SOON).code(), Some(2));
        let folder = plane.file("").display().to_string();
        let last = daemon.lines().pop().unwrap().replace(&folder, "");
        assert!(last.starts_with(&format!("quorate: {expected}: ")), "{last}");
    };
    check(
        &plane.file("missing"),
        &key,
        "--tls-cert-file missing: expected a certificate in PEM format",
    );
    check(&key, &key, "--tls-cert-file a.key: expected a certificate in PEM format");
    let text = "--tls-private-key-file a.crt: expected a private key in PEM format";
    check(&certificate, &certificate, text);
    let text = "--tls-private-key-file b.key: expected the key of the certificate in a.crt";
    check(&certificate, &other, text);
}
