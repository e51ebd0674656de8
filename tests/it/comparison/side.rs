//! One copy of the cluster: a control plane with one of the two schedulers.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::time::Duration;

use http::Method;
use jiff::Timestamp;
use kube::core::params::DeleteParams;
use serde_json::{Value, json};

use super::observed::{Facts, claim_facts, facts_of, is_counted, queue_facts, refusal};
use super::request::{BUDGETS, CLAIMS, EVENTS, PODS, Request, name_of};
use super::stream::{AT_ONCE, NAMESPACES, WEIGHTS};
use crate::control_plane::{
    Cluster, ControlPlane, Options, Process, QUORATE, block_on, free_port, get, wait_for,
};

/// A local scheduler starts faster than this, even on a busy machine.
const SOON: Duration = Duration::from_secs(60);
const ROLES: &str = include_str!("../../../deploy/rbac.yaml");
const QUEUE_METRIC: &str = "scheduler_queue_incoming_pods_total";

/// Which scheduler a copy has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scheduler {
    KubeScheduler,
    Quorate,
}

/// A control plane with one scheduler.
pub struct Side {
    scheduler: Scheduler,
    pub cluster: Cluster,
    port: u16,
    client: kube::Client,
    /// How much of the log has been read.
    read: u64,
    /// What the names of the pods begin with that are compared.
    prefix: String,
    /// The names of all pods so far, by uid.
    names: BTreeMap<String, String>,
    /// The attempts since the last step.
    pub attempts: Vec<Attempt>,
    /// Why pods were rejected, from the log of kube-scheduler: the pod and the text.
    refusals: BTreeSet<(String, String)>,
    /// The counters of the queue at the last step.
    counted: BTreeMap<String, i64>,
    process: Process,
    _controllers: Process,
    _plane: ControlPlane,
}

/// An attempt to schedule a pod, from the log of the scheduler.
#[derive(Clone, Debug)]
pub struct Attempt {
    pub pod: String,
    pub at: Timestamp,
}

impl Side {
    pub fn start(scheduler: Scheduler) -> Self {
        let plane = ControlPlane::start(Options::default());
        let cluster = plane.cluster();
        cluster.create_namespace("quorate-system");
        NAMESPACES.iter().for_each(|name| cluster.create_namespace(name));
        cluster.apply(ROLES);
        let port = free_port();
        let process = start_scheduler(scheduler, &plane, port);
        let mut side = Self {
            scheduler,
            cluster,
            port,
            client: insecure_client(port),
            read: 0,
            prefix: String::new(),
            names: BTreeMap::new(),
            attempts: Vec::new(),
            refusals: BTreeSet::new(),
            counted: BTreeMap::new(),
            process,
            // Slow kubelets would report at different steps in the two copies.
            _controllers: plane.start_controllers_with(&["--instant-kubelets"]),
            _plane: plane,
        };
        wait_for("the metrics of a scheduler", SOON, || side.metrics());
        side.begin_step();
        side
    }

    /// Sends a request, and returns when it was sent.
    pub fn send(&self, request: &Request) -> Timestamp {
        let content = match request.method {
            Method::PATCH => "application/strategic-merge-patch+json",
            _ => "application/json",
        };
        let body = match request.method {
            // There are no kubelets that end pods.
            Method::DELETE => serde_json::to_vec(&DeleteParams::default().grace_period(0)).unwrap(),
            _ => request.body.to_string().into_bytes(),
        };
        let built = http::Request::builder().method(request.method.clone()).uri(&request.path);
        let built = built.header("Content-Type", content).body(body).unwrap();
        let sent = Timestamp::now();
        let answer = self.cluster.send(built);
        let is_expected = match &answer {
            Ok(_) => true,
            // A node can be too small for a resize.
            Err(kube::Error::Api(status)) => {
                status.is_not_found() || status.code == 403 && request.path.ends_with("/resize")
            }
            Err(_) => false,
        };
        assert!(is_expected, "{request:?}: {answer:?}");
        sent
    }

    /// Forgets the attempts and the counters of earlier steps.
    pub fn begin_step(&mut self) {
        self.read_log();
        self.attempts.clear();
        self.counted = self.queue_counters().unwrap_or_default();
    }

    /// Forgets everything about an earlier cluster. The pods of the next one have this prefix.
    pub fn begin_cluster(&mut self, prefix: &str) {
        prefix.clone_into(&mut self.prefix);
        self.read_log();
        self.refusals.clear();
    }

    /// Whether the scheduler has tried this pod in this step.
    pub fn has_tried(&mut self, pod: &str) -> bool {
        self.read_log();
        self.attempts.iter().any(|attempt| attempt.pod == pod)
    }

    /// What can be compared now.
    pub fn facts(&mut self) -> Facts {
        self.read_log();
        let pods = self.list(PODS);
        for pod in &pods {
            let uid = pod["metadata"]["uid"].as_str().unwrap().to_owned();
            self.names.insert(uid, name_of(pod).to_owned());
        }
        let mut facts = facts_of(&pods, &self.list(EVENTS), &self.names);
        facts.extend(self.list(CLAIMS).iter().map(claim_facts));
        let tried: BTreeSet<&str> = self.attempts.iter().map(|one| &*one.pod).collect();
        for pod in tried {
            facts.insert(format!("{pod} is tried"), json!(true));
        }
        let mut counted = self.queue_counters().unwrap_or_default();
        for (labels, count) in &mut counted {
            *count -= self.counted.get(labels).unwrap_or(&0);
        }
        facts.extend(queue_facts(&counted));
        // kube-scheduler does not write an event for each text.
        facts.extend(self.refusals.iter().map(|(pod, text)| refusal(pod, text)));
        // Late events of earlier pods do not count, and neither do the pods that end a step.
        let others = |name: &str| name.contains(" event ") && !name.starts_with(&self.prefix);
        facts.retain(|name, _| !others(name));
        facts
    }

    pub fn list(&self, path: &str) -> Vec<Value> {
        let list = self.cluster.get_path(path).unwrap();
        list["items"].as_array().cloned().unwrap_or_default()
    }

    /// The number of pods that the scheduler will try without another event, of claims that get a
    /// volume without a pod, of budgets that count other pods than there are, and, for
    /// kube-scheduler, of bindings that have not ended.
    pub fn busy(&self) -> Option<i64> {
        let metrics = self.metrics()?;
        let mut pending = series(&metrics, "scheduler_pending_pods");
        pending.retain(|labels, _| labels.contains("active") || labels.contains("backoff"));
        let running = series(&metrics, "scheduler_goroutines");
        let claims = self.list(CLAIMS);
        let waits = |claim: &&Value| {
            claim["spec"]["storageClassName"] == AT_ONCE && claim["status"]["phase"] != "Bound"
        };
        let mut waiting = claims.iter().filter(waits).count();
        let budgets = self.list(BUDGETS);
        if !budgets.is_empty() {
            let pods = self.list(PODS);
            waiting += budgets.iter().filter(|budget| !is_counted(budget, &pods)).count();
        }
        Some(waiting as i64 + pending.values().chain(running.values()).sum::<i64>())
    }

    fn queue_counters(&self) -> Option<BTreeMap<String, i64>> {
        Some(series(&self.metrics()?, QUEUE_METRIC))
    }

    fn metrics(&self) -> Option<String> {
        match self.scheduler {
            Scheduler::Quorate => get(self.port, "/metrics").map(|(_, text)| text),
            Scheduler::KubeScheduler => {
                let request = http::Request::get("/metrics").body(Vec::new()).unwrap();
                block_on(self.client.request_text(request)).ok()
            }
        }
    }

    fn read_log(&mut self) {
        let lines = self.process.lines_after(&mut self.read);
        self.attempts.extend(lines.iter().filter_map(|line| attempt(line)));
        self.refusals.extend(lines.iter().filter_map(|line| refused(line)));
    }
}

fn start_scheduler(scheduler: Scheduler, plane: &ControlPlane, port: u16) -> Process {
    let mut config = plane.scheduler_config();
    let enabled = WEIGHTS.map(|(name, weight)| json!({"name": name, "weight": weight}));
    // The order of pods depends on back-offs, which end at different times.
    config["podMaxBackoffSeconds"] = json!(1);
    config["profiles"] = json!([{
        "schedulerName": "default-scheduler",
        "plugins": {"multiPoint": {"enabled": enabled}},
    }]);
    match scheduler {
        Scheduler::KubeScheduler => {
            let port = format!("--secure-port={port}");
            let flags = [
                &*port,
                "--bind-address=127.0.0.1",
                "--authorization-always-allow-paths=/metrics",
                "--logging-format=json",
                "--v=3",
            ];
            plane.start_scheduler_with(&config, &flags)
        }
        Scheduler::Quorate => {
            // The profiles of a file of kube-scheduler have the base `parity`.
            let file = plane.file("parity.json");
            fs::write(&file, config.to_string()).unwrap();
            let kubeconfig = plane.kubeconfig(QUORATE).display().to_string();
            plane.start_quorate(&[
                "run",
                "--kubeconfig",
                &kubeconfig,
                "--config",
                file.to_str().unwrap(),
                &format!("--http-port={port}"),
                // No other scheduler runs on this side.
                "--hold-namespace=",
                "--log-format=json",
                "--log-level=info,quorate=debug",
            ])
        }
    }
}

/// kube-scheduler signs its own certificate.
fn insecure_client(port: u16) -> kube::Client {
    let mut config = kube::Config::new(format!("https://127.0.0.1:{port}").parse().unwrap());
    config.accept_invalid_certs = true;
    block_on(async { kube::Client::try_from(config).unwrap() })
}

/// An attempt in a line of either log.
fn attempt(line: &str) -> Option<Attempt> {
    if !line.contains("Attempting to schedule pod") && !line.contains("A pod is being scheduled") {
        return None;
    }
    let line: Value = serde_json::from_str(line).ok()?;
    match &line["pod"] {
        Value::String(pod) => {
            let (_, name) = pod.split_once('/')?;
            Some(Attempt { pod: name.to_owned(), at: line["timestamp"].as_str()?.parse().ok()? })
        }
        pod => {
            let micros = (line["ts"].as_f64()? * 1000.0) as i64;
            let at = Timestamp::from_microsecond(micros).ok()?;
            Some(Attempt { pod: pod["name"].as_str()?.to_owned(), at })
        }
    }
}

/// Why a pod was rejected, in a line of the log of kube-scheduler.
fn refused(line: &str) -> Option<(String, String)> {
    let line: Value = match line.contains("Unable to schedule pod; no fit") {
        true => serde_json::from_str(line).ok()?,
        false => return None,
    };
    Some((line["pod"]["name"].as_str()?.to_owned(), line["err"].as_str()?.to_owned()))
}

/// The values of a metric by their labels, in the order of their names.
fn series(metrics: &str, name: &str) -> BTreeMap<String, i64> {
    let lines = metrics.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix('{'));
    let parsed = lines.filter_map(|line| {
        let (labels, value) = line.rsplit_once("} ")?;
        let mut labels: Vec<&str> = labels.split(',').collect();
        labels.sort_unstable();
        Some((labels.join(","), value.parse::<f64>().ok()? as i64))
    });
    parsed.collect()
}
