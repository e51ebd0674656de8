//! Removes permissions of the scheduler for a while. It must say so, and recover without a restart.

mod permissions;
mod reasons;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::Pod;
use serde::Serialize;

use super::daemon::Daemon;
use super::stage::{NAMESPACE, Stage};
use crate::control_plane::{ACCOUNT, AuditEntry, ControlPlane, QUORATE, Signal, wait_for};
use permissions::{Permission, Roles};

const NODES: u32 = 2;
const SOON: Duration = Duration::from_secs(60);
/// How long a missing permission has to become visible, while everything else must continue.
const SHOWN_MAX: Duration = Duration::from_secs(30);
/// How long everything has to work again after a permission is restored.
const RECOVERED_MAX: Duration = Duration::from_secs(30);
/// The permissions of unlike calls: one watch stands for all. Each takes about 10 s.
const REMOVED: [&str; 9] = [
    "list nodes",
    "watch nodes",
    "list leases",
    "create leases",
    "create pods/binding",
    "patch pods/status",
    "patch persistentvolumeclaims",
    "patch placementpolicies/status",
    "create events",
];

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    pub denied: Vec<Denied>,
    pub broken: Vec<String>,
}

/// The result of removing a permission.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Denied {
    #[serde(flatten)]
    pub permission: Permission,
    /// How often the API server rejected a request.
    pub refusals: usize,
    /// Where this was visible: `ready`, `metric`, `log`.
    pub shown: BTreeSet<&'static str>,
    /// Whether a simple pod was still bound.
    pub bound: bool,
    pub crashed: bool,
    /// How long it took until everything worked again.
    pub recovered_seconds: f64,
}

/// A daemon that starts without a permission.
struct Deprived<'a> {
    stage: &'a Stage,
    daemon: Daemon,
    permission: Permission,
    /// A prefix for the names of its objects.
    name: String,
    rounds: u32,
}

pub fn run() -> Report {
    let mut stage = Stage::set(NODES);
    let _controllers = reasons::prepare(&stage);
    let roles = Roles::shipped();
    let mut report = Report { denied: Vec::new(), broken: Vec::new() };
    for (number, name) in REMOVED.into_iter().enumerate() {
        let permission = roles.allowed().into_iter().find(|one| one.to_string() == name);
        let (denied, broken) = without(&mut stage, &roles, permission.expect(name), number);
        eprintln!("{denied:?}");
        report.denied.push(denied);
        report.broken.extend(broken);
    }
    report
}

/// Starts a daemon without a permission, observes it, and restores the permission. Returns the
/// result and the broken promises.
fn without(
    stage: &mut Stage,
    roles: &Roles,
    permission: Permission,
    number: usize,
) -> (Denied, Vec<String>) {
    stage.cluster.delete::<Lease>("quorate-system", "quorate");
    stage.plane.skip_audit();
    let stage = &*stage;
    give(stage, roles, &permission, false);
    let name = number.to_string();
    let daemon = Daemon::start(&stage.plane, &stage.plane.kubeconfig(QUORATE), &[]);
    reasons::create(&stage.cluster, &name);
    let mut deprived = Deprived { stage, daemon, permission, name, rounds: 0 };
    let (refusals, shown, bound) = deprived.suffer();
    let crashed = deprived.daemon.process.exit_status().is_some();
    let before = asked(&stage.plane).len();
    give(stage, roles, &deprived.permission, true);
    let recovered = deprived.recover(before);
    let Deprived { permission, mut daemon, .. } = deprived;
    let mut broken = Vec::new();
    if crashed || daemon.process.exit_status().is_some() {
        broken.push(format!("it ended without {permission}"));
    }
    if recovered > RECOVERED_MAX {
        broken.push(format!("it did not recover when {permission} was back"));
    }
    if refusals == 0 {
        broken.push(format!("{permission} was never refused"));
    }
    if shown.is_empty() {
        broken.push(format!("that {permission} is missing can be seen nowhere"));
    }
    if !bound && !is_needed_to_bind(&permission) {
        broken.push(format!("nothing was bound without {permission}"));
    }
    daemon.process.end(Signal::Term);
    reasons::clear(&stage.cluster);
    let recovered_seconds = recovered.as_secs_f64();
    (Denied { permission, refusals, shown, bound, crashed, recovered_seconds }, broken)
}

/// Only the lease, watches and bindings are necessary to schedule a simple pod.
fn is_needed_to_bind(permission: &Permission) -> bool {
    matches!((&*permission.verb, &*permission.resource), ("watch", _) | (_, "leases"))
        || permission.resource == "pods/binding"
}

/// Grants or removes the permission.
fn give(stage: &Stage, roles: &Roles, permission: &Permission, given: bool) {
    roles.apply(&stage.cluster, (!given).then_some(permission));
    wait_for("the authorizer", SOON, || {
        (permission.is_granted(&stage.cluster) == given).then_some(())
    });
}

impl Deprived<'_> {
    /// Creates reasons for all calls until the missing permission is visible. Returns how often it
    /// was rejected, where this is visible, and whether pods are bound.
    fn suffer(&mut self) -> (usize, BTreeSet<&'static str>, bool) {
        let start = Instant::now();
        let mut shown = BTreeSet::new();
        loop {
            self.repeat();
            let refusals = refusals(&asked(&self.stage.plane));
            shown.extend(self.signs());
            let bound = self.is_bound(&reasons::simple_pod(&self.name));
            let done =
                refusals > 0 && !shown.is_empty() && (bound || is_needed_to_bind(&self.permission));
            if done || start.elapsed() > SHOWN_MAX {
                return (refusals, shown, bound);
            }
        }
    }

    /// Waits until everything works, for old and new pods. Returns how long this took.
    fn recover(&mut self, before: usize) -> Duration {
        let start = Instant::now();
        let later = format!("{}-later", self.name);
        reasons::create(&self.stage.cluster, &later);
        let waiting = [reasons::pods(&self.name), reasons::pods(&later)].concat();
        loop {
            let works = self.daemon.is_ready()
                && waiting.iter().all(|pod| self.is_bound(pod))
                && self.is_used_again(before);
            if works || start.elapsed() > RECOVERED_MAX {
                return start.elapsed();
            }
            self.repeat();
        }
    }

    fn repeat(&mut self) {
        reasons::repeat(&self.stage.cluster, &self.name, self.rounds);
        self.rounds += 1;
    }

    /// Where the missing permission is visible.
    fn signs(&self) -> BTreeSet<&'static str> {
        let mut signs = BTreeSet::new();
        let forbidden = |name: &str| self.daemon.metric(name, "outcome=\"forbidden\"") > 0.5;
        if forbidden("quorate_calls_total") || forbidden("quorate_reports_total") {
            signs.insert("metric");
        }
        let lines = self.daemon.process.lines();
        let tells = |line: &String| {
            let is_loud = line.contains("WARN") || line.contains("ERROR");
            is_loud && (line.contains("forbid") || line.contains("403"))
        };
        if lines.iter().any(tells) {
            signs.insert("log");
            // A daemon that is starting is never ready.
            if self.daemon.readiness().is_some_and(|(code, _)| code != 200) {
                signs.insert("ready");
            }
        }
        signs
    }

    /// Whether the permission was used since it was restored. Lists are needed only at the start.
    fn is_used_again(&self, before: usize) -> bool {
        let entries = asked(&self.stage.plane);
        let mut since = entries[before..].iter();
        // The answer that an object does not exist is also a use.
        let is_use = |entry: &AuditEntry| self.permission.is_for(entry) && !is_refusal(entry);
        self.permission.verb == "list" || since.any(is_use)
    }

    fn is_bound(&self, pod: &str) -> bool {
        let pod = self.stage.cluster.get::<Pod>(NAMESPACE, pod);
        pod.is_some_and(|pod| pod.spec.is_some_and(|spec| spec.node_name.is_some()))
    }
}

/// The requests of the daemon so far.
fn asked(plane: &ControlPlane) -> Vec<AuditEntry> {
    let mut entries = plane.audit();
    entries.retain(|entry| entry.user == ACCOUNT && !entry.resource.is_empty());
    entries
}

fn refusals(asked: &[AuditEntry]) -> usize {
    asked.iter().filter(|entry| is_refusal(entry)).count()
}

fn is_refusal(entry: &AuditEntry) -> bool {
    matches!(entry.code, 401 | 403)
}
