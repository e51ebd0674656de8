//! The objects of the chart on a real API server. Local processes are the replicas, and a balancer
//! on this machine stands in for their Service.

use std::net::{Shutdown, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fs, io, thread};

use k8s_openapi::api::core::v1::Pod;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use serde_json::{Value, json};

use crate::chart;
use crate::control_plane::programs;
use crate::control_plane::{
    ADMIN, Cluster, ControlPlane, Options, Process, free_port, get, node, pod, wait_for,
};

pub const SOON: Duration = Duration::from_secs(60);
pub const SYSTEM: &str = "quorate-system";
pub const NAME: &str = "quorate-extension";
pub const AGGREGATOR: &str = "front-proxy-client";
pub const ZONE: &str = "topology.kubernetes.io/zone";

pub struct Rig {
    pub cluster: Cluster,
    /// The Deployment of the chart, which is not applied.
    pub deployment: Value,
    /// The ports of the replicas behind the Service.
    pub endpoints: Arc<Mutex<Vec<u16>>>,
    /// The authority of the aggregator's client certificate.
    pub front_proxy: Authority,
    pub plane: ControlPlane,
}

pub struct Replica {
    pub process: Process,
    pub port: u16,
    pub http_port: u16,
}

pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    file: PathBuf,
}

impl Rig {
    /// Installs the chart with these values, and starts no replica.
    pub fn start(values: &[&str]) -> Self {
        let service = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = service.local_addr().unwrap().port();
        let endpoints = Arc::<Mutex<Vec<u16>>>::default();
        balance(service, endpoints.clone());

        let front_proxy = Authority::new(&format!("front-proxy-{port}"));
        let plane = ControlPlane::start(aggregating(&front_proxy));
        let cluster = plane.cluster();
        cluster.apply(include_str!("../../../deploy/namespace.yaml"));
        cluster.apply(include_str!("../../../deploy/crds/placementpolicies.yaml"));
        cluster.wait_until_served("/apis/quorate.dev/v1alpha1/placementpolicies");
        for name in ["a1", "b1", "c1"] {
            cluster.create(&node(name).label(ZONE, &name[..1]).build());
        }

        let port = format!("extensions.port={port}");
        let common = ["image.repository=\"quorate\"", "resourceQuota=false", &port];
        let mut deployment = Value::Null;
        for mut object in chart::objects(&[&common, values].concat()) {
            if object["kind"] == "Service" {
                object["spec"] = json!({"type": "ExternalName", "externalName": "localhost"});
            }
            if object["kind"] == "Deployment" {
                deployment = object;
            } else if object["metadata"]["annotations"]["helm.sh/hook"].is_null() {
                cluster.apply(&object.to_string());
            }
        }
        Self { cluster, deployment, endpoints, front_proxy, plane }
    }

    /// Starts a replica with the arguments of the Deployment.
    pub fn spawn(&self) -> Replica {
        let [port, http_port] = [free_port(), free_port()];
        let ports = [format!("--extension-port={port}"), format!("--http-port={http_port}")];
        let arguments =
            self.deployment["spec"]["template"]["spec"]["containers"][0]["args"].as_array();
        let arguments: Vec<&str> = arguments
            .unwrap()
            .iter()
            .map(|argument| argument.as_str().unwrap())
            .filter(|argument| !argument.starts_with("--config") && !argument.contains("-port="))
            .chain(ports.iter().map(String::as_str))
            .collect();
        Replica { process: self.plane.start_quorate(&arguments), port, http_port }
    }

    /// Starts replicas, and adds them to the Service when they are ready.
    pub fn replicas<const N: usize>(&self) -> [Replica; N] {
        [(); N].map(|()| self.spawn()).map(|replica| {
            wait_for("a ready replica", SOON, || replica.is_ready().then_some(()));
            self.endpoints.lock().unwrap().push(replica.port);
            replica
        })
    }

    /// A client that bypasses the API server. `user` is a user of a kubeconfig.
    pub fn direct(&self, replica: &Replica, user: &Value) -> Cluster {
        let cluster = json!({
            "server": format!("https://127.0.0.1:{}", replica.port),
            "insecure-skip-tls-verify": true, "certificate-authority": self.front_proxy.file,
        });
        let config = json!({
            "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "c"}}],
            "clusters": [{"name": "c", "cluster": cluster}], "users": [{"name": "c", "user": user}],
        });
        let path = self.plane.file("direct.kubeconfig");
        fs::write(&path, config.to_string()).unwrap();
        Cluster::connect(&path)
    }

    /// Declares that the pods of a namespace with the same label `db` need two of three.
    pub fn create_namespace(&self, namespace: &str) {
        self.cluster.create_namespace(namespace);
        let policy = json!({
            "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
            "metadata": {"name": "all", "namespace": namespace},
            "spec": {
                "selector": {"matchLabels": {"app": "db"}}, "keys": {"cluster": "db"},
                "rule": "majority", "desiredSize": 3,
            },
        });
        self.cluster.apply(&policy.to_string());
    }

    /// Creates ready members on these nodes.
    pub fn create_database(&self, namespace: &str, name: &str, nodes: [&str; 3]) {
        for (ordinal, node) in nodes.iter().enumerate() {
            let member = format!("{name}-{ordinal}");
            let built = pod(namespace, &member).label("app", "db").label("db", name);
            self.cluster.create(&built.spec("nodeName", json!(node)).build());
            self.set_ready(namespace, &member, "True");
        }
    }

    pub fn set_ready(&self, namespace: &str, name: &str, status: &str) {
        let status =
            json!({"phase": "Running", "conditions": [{"type": "Ready", "status": status}]});
        self.cluster.patch_status::<Pod>(namespace, name, &json!({"status": status}));
    }

    pub fn spawn_kubectl(&self, arguments: &str) -> Process {
        let mut command = programs::command("kubectl");
        command.args(arguments.split(' ')).env("KUBECONFIG", self.plane.kubeconfig(ADMIN));
        command.env("HOME", self.plane.file("home"));
        Process::start("kubectl", command, self.plane.file(&format!("kubectl-{}.log", free_port())))
    }

    /// Whether it has succeeded, and what it has printed, with single spaces.
    pub fn kubectl(&self, arguments: &str) -> (bool, String) {
        let mut process = self.spawn_kubectl(arguments);
        (process.wait_for_exit(SOON).success(), words(&process.lines().join(" ")))
    }

    pub fn quorate(&self, arguments: &str) -> String {
        let mut command = programs::quorate();
        command.args(arguments.split(' ')).env("KUBECONFIG", self.plane.kubeconfig(ADMIN));
        words(&String::from_utf8(command.output().unwrap().stdout).unwrap())
    }
}

impl Replica {
    pub fn is_ready(&self) -> bool {
        get(self.http_port, "/readyz").is_some_and(|(code, _)| code == 200)
    }
}

impl Authority {
    pub fn new(name: &str) -> Self {
        let mut parameters = CertificateParams::default();
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().unwrap();
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}.crt"));
        fs::write(&file, parameters.self_signed(&key).unwrap().pem()).unwrap();
        Self { issuer: Issuer::new(parameters, key), file }
    }

    /// A user of a kubeconfig with a certificate for this name.
    pub fn issue(&self, name: &str) -> Value {
        let mut parameters = CertificateParams::default();
        parameters.distinguished_name.push(DnType::CommonName, name);
        let key = KeyPair::generate().unwrap();
        let certificate = parameters.signed_by(&key, &self.issuer).unwrap();

        let files =
            ["crt", "key"].map(|ending| self.file.with_extension(format!("{name}.{ending}")));
        fs::write(&files[0], certificate.pem()).unwrap();
        fs::write(&files[1], key.serialize_pem()).unwrap();
        json!({"client-certificate": files[0], "client-key": files[1]})
    }
}

/// The flags with which kubeadm turns on aggregation.
fn aggregating(authority: &Authority) -> Options {
    let client = authority.issue(AGGREGATOR);
    [
        format!("--requestheader-client-ca-file={}", authority.file.display()),
        format!("--requestheader-allowed-names={AGGREGATOR}"),
        "--requestheader-username-headers=X-Remote-User".to_owned(),
        "--requestheader-group-headers=X-Remote-Group".to_owned(),
        "--requestheader-extra-headers-prefix=X-Remote-Extra-".to_owned(),
        format!("--proxy-client-cert-file={}", client["client-certificate"].as_str().unwrap()),
        format!("--proxy-client-key-file={}", client["client-key"].as_str().unwrap()),
    ]
    .iter()
    .fold(Options::default(), |options, flag| options.apiserver_flag(flag))
}

/// Leads each connection to the next endpoint, also to one that has ended, as a Service does.
fn balance(service: TcpListener, endpoints: Arc<Mutex<Vec<u16>>>) {
    thread::spawn(move || {
        for (number, client) in service.incoming().flatten().enumerate() {
            let ports = endpoints.lock().unwrap().clone();
            let Some(port) = ports.get(number % ports.len().max(1)) else { continue };
            let Ok(server) = TcpStream::connect(("127.0.0.1", *port)) else { continue };

            let back = [server.try_clone().unwrap(), client.try_clone().unwrap()];
            for [from, to] in [[client, server], back] {
                thread::spawn(move || {
                    _ = to.set_nodelay(true);
                    _ = io::copy(&mut &from, &mut &to);
                    _ = to.shutdown(Shutdown::Both);
                });
            }
        }
    });
}

fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}
