//! There is one Lease and one leader, also while a release is upgraded and rolled back.
//!
//! `OLD_QUORATE` names a build of 8fc23564. Without it, today's program runs in its place. Today's
//! program always stands in for 1fad79d4, whose Lease can be in kube-system.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;
use std::{env, fs, thread};

use jiff::Timestamp;
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use serde_json::{Value, json};

use super::platforms::enforce;
use super::{CHART, IMAGE, NAMESPACE, create_replica, objects, pod_spec};
use crate::check::live::{SOON, problems, shell, try_shell};
use crate::child;
use crate::control_plane::{
    ACCOUNT, ADMIN, ControlPlane, Options, Process, QUORATE, Signal, node, pod, programs, wait_for,
};

const OWN_LEASE: &str = "--leader-elect-own-namespace=quorate-system";
const KUBE_SYSTEM: &str = "kube-system";
const LEADS: &str = "This process is the leader.";
const REFUSAL: &str = "Lease kube-system/quorate exists";
const BETWEEN_PODS: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, PartialEq)]
enum Tool {
    Helm,
    Kubectl,
}

#[derive(Clone, Copy, PartialEq)]
enum Release {
    Old,
    New,
}

/// Runs processes in place of the pods of the Deployment.
struct Replicas<'a> {
    plane: &'a ControlPlane,
    running: Vec<Process>,
    ended: Vec<Process>,
}

impl Tool {
    /// The command that installs a release, or changes to it.
    fn command(self, plane: &ControlPlane, release: Release) -> String {
        let old = plane.file("deploy").display().to_string();
        let helm = format!("quorate --namespace {NAMESPACE}");
        match (self, release) {
            (Self::Kubectl, Release::Old) => format!("kubectl apply -k '{old}'"),
            (Self::Kubectl, Release::New) => "kubectl apply -k deploy/".to_owned(),
            (Self::Helm, Release::Old) => format!(
                "if helm status {helm}; then helm rollback {helm} 1; \
                 else helm install {helm} '{old}/chart' --create-namespace --set {IMAGE}; fi"
            ),
            (Self::Helm, Release::New) => format!("helm upgrade {helm} {CHART} --reuse-values"),
        }
    }
}

impl Replicas<'_> {
    /// Starts or ends processes until there are as many as the Deployment wants.
    fn scale(&mut self, release: Release) {
        let wanted = deployment(self.plane)["spec"]["replicas"].as_u64().unwrap();
        let wanted = usize::try_from(wanted).unwrap();
        while self.running.len() > wanted {
            self.end(0);
        }
        while self.running.len() < wanted {
            let mut replica = start_replica(self.plane, release);
            replica.wait_for_line("The lease has a new holder.", SOON);
            self.running.push(replica);
        }
    }

    /// A rolling update in the worst order: the leader ends last.
    fn roll(&mut self, release: Release) {
        self.running.sort_by_key(has_led);
        for _ in 0..self.running.len() {
            self.end(0);
            self.scale(release);
            self.wait_for_binding();
        }
    }

    fn end(&mut self, index: usize) {
        let mut replica = self.running.remove(index);
        assert!(replica.end(Signal::Term).success());
        self.ended.push(replica);
    }

    fn wait_for_binding(&self) {
        let now = Timestamp::now();
        self.plane.wait_for_audit(1, SOON, |entry| entry.is_binding() && entry.received > now);
    }
}

fn deployment(plane: &ControlPlane) -> Value {
    let path = format!("/apis/apps/v1/namespaces/{NAMESPACE}/deployments/quorate");
    plane.cluster().get_path(&path).unwrap()
}

fn old_program() -> Option<OsString> {
    env::var_os("OLD_QUORATE").filter(|path| !path.is_empty())
}

/// Starts a process with the arguments, the configuration and the rights of the Deployment.
fn start_replica(plane: &ControlPlane, release: Release) -> Process {
    let deployment = [deployment(plane)];
    let spec = pod_spec(&deployment);
    let name = spec["volumes"][0]["configMap"]["name"].as_str().unwrap();
    let files = plane.cluster().get::<ConfigMap>(NAMESPACE, name).unwrap().data.unwrap();
    let id = Timestamp::now().as_nanosecond();
    let config = plane.file(&format!("replica-{id}.yaml"));
    fs::write(&config, &files["quorate.yaml"]).unwrap();

    let imitates = release == Release::Old && places(plane) == [KUBE_SYSTEM];
    let old = old_program().filter(|_| release == Release::Old && !imitates);
    let mut command = old.map_or_else(programs::quorate, child::command);
    for argument in spec["containers"][0]["args"].as_array().unwrap() {
        match argument.as_str().unwrap() {
            OWN_LEASE if imitates => command.arg("--leader-elect-resource-namespace=kube-system"),
            flag if flag.starts_with("--config=") => command.arg("--config").arg(&config),
            flag if flag.contains("-port=") => continue,
            flag => command.arg(flag),
        };
    }
    command.arg("--http-port=0").env("KUBECONFIG", plane.kubeconfig(QUORATE));
    Process::start("quorate", command, config.with_extension("log"))
}

fn has_led(replica: &Process) -> bool {
    term(replica).is_some()
}

/// From when to when a process has led, by its log.
fn term(replica: &Process) -> Option<(Timestamp, Timestamp)> {
    let lines = replica.lines();
    let time = |line: &String| -> Timestamp {
        let line: Value = serde_json::from_str(line).unwrap();
        line["timestamp"].as_str().unwrap().parse().unwrap()
    };
    let start = lines.iter().find(|line| line.contains(LEADS))?;
    let end = lines.iter().find(|line| line.contains("no longer the leader"));
    Some((time(start), end.map_or(Timestamp::MAX, time)))
}

/// The commands of the changelog that have one of these words.
fn steps(words: &[&str]) -> Vec<&'static str> {
    let lines = include_str!("../../../CHANGELOG.md").lines();
    let commands = lines.filter(|line| line.starts_with("      kubectl "));
    commands.filter(|line| words.iter().any(|word| line.contains(word))).collect()
}

/// Whether the ServiceAccount may write a Lease in another namespace.
fn may_write_elsewhere(plane: &ControlPlane) -> bool {
    ["create leases", "update leases/quorate"].iter().any(|what| {
        let question = format!("kubectl auth can-i {what} --namespace kube-system --as {ACCOUNT}");
        try_shell(plane, &question).status.success()
    })
}

/// The namespaces that have a Lease of Quorate.
fn places(plane: &ControlPlane) -> Vec<&'static str> {
    let has_lease = |namespace: &&str| plane.cluster().get::<Lease>(namespace, "quorate").is_some();
    [KUBE_SYSTEM, NAMESPACE].into_iter().filter(has_lease).collect()
}

/// Installs the old release, whose Lease will be in `place`.
fn install(plane: &ControlPlane, tool: Tool, place: &str) {
    let archive = if place == KUBE_SYSTEM {
        "1fad79d4/deploy.tar.gz"
    } else {
        "8fc23564/installation.tar.gz"
    };
    let folder = plane.file("");
    shell(plane, &format!("tar -xzf tests/compatibility/{archive} -C '{}'", folder.display()));
    shell(plane, &tool.command(plane, Release::Old));
    if place == KUBE_SYSTEM {
        // Today's program needs one more right than that release has granted.
        shell(plane, "kubectl create clusterrole imitation --verb=list --resource=leases");
        let binding = "kubectl create clusterrolebinding imitation --clusterrole=imitation";
        shell(plane, &format!("{binding} --user={ACCOUNT}"));
        let leases = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";
        plane.cluster().post(leases, &json!({"metadata": {"name": "quorate"}})).unwrap();
    }
}

/// Upgrades a release whose Lease is in `place`, and rolls it back, while pods arrive.
fn check(tool: Tool, place: &str) {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    install(&plane, tool, place);
    cluster.create(&node("n1").resource("pods", "10000").build());

    let mut replicas = Replicas { plane: &plane, running: Vec::new(), ended: Vec::new() };
    thread::scope(|scope| {
        // The pods stop when this is dropped, which a panic does too.
        let (_arriving, stopped) = mpsc::channel::<()>();
        let cluster = plane.cluster();
        scope.spawn(move || {
            let arrives =
                |_: &u32| stopped.recv_timeout(BETWEEN_PODS) == Err(RecvTimeoutError::Timeout);
            for number in (0..).take_while(arrives) {
                cluster.create(&pod("default", &format!("p{number}")).scheduler("quorate").build());
            }
        });
        replicas.scale(Release::Old);
        replicas.wait_for_binding();
        assert_eq!(places(&plane), [place]);
        if place == KUBE_SYSTEM {
            upgrade_without_the_step(&mut replicas, tool);
        }
        upgrade_and_roll_back(&mut replicas, tool);
    });

    let mut once = BTreeMap::new();
    for pod in cluster.list::<Pod>("default") {
        let name = pod.metadata.name.unwrap();
        cluster.wait_until_bound("default", &name, SOON);
        once.insert(name, vec![201]);
    }
    let mut answers: BTreeMap<String, Vec<u16>> = BTreeMap::new();
    for entry in plane.wait_for_audit(once.len(), SOON, |entry| entry.is_binding()) {
        answers.entry(entry.name).or_default().push(entry.code);
    }
    assert_eq!(answers, once);

    let mut terms = Vec::from_iter(replicas.ended.iter().chain(&replicas.running).filter_map(term));
    terms.sort_unstable();
    assert!(terms.len() >= 3 && terms.windows(2).all(|two| two[0].1 < two[1].0), "{terms:?}");
}

/// Helm refuses. With kubectl, a new replica ends, so the update stops and the old leader stays.
fn upgrade_without_the_step(replicas: &mut Replicas<'_>, tool: Tool) {
    let plane = replicas.plane;
    let output = try_shell(plane, &tool.command(plane, Release::New));
    if tool == Tool::Helm {
        assert!(String::from_utf8_lossy(&output.stderr).contains(REFUSAL), "{output:?}");
    } else {
        assert!(output.status.success(), "{output:?}");
        let mut new = start_replica(plane, Release::New);
        new.wait_for_line(REFUSAL, SOON);
        assert_eq!(new.wait_for_exit(SOON).code(), Some(2));
        replicas.ended.push(new);
        replicas.wait_for_binding();
        shell(plane, &tool.command(plane, Release::Old));
    }
    replicas.wait_for_binding();
    assert_eq!(places(plane), [KUBE_SYSTEM]);
}

fn upgrade_and_roll_back(replicas: &mut Replicas<'_>, tool: Tool) {
    let plane = replicas.plane;
    if places(plane) == [KUBE_SYSTEM] {
        for command in steps(&["kubectl scale", "kubectl wait", "delete lease"]) {
            shell(plane, command);
            replicas.scale(Release::Old);
        }
    }
    shell(plane, &tool.command(plane, Release::New));
    assert!(deployment(plane)["spec"].to_string().contains("--secure-port"), "open metrics");
    replicas.roll(Release::New);
    if tool == Tool::Kubectl {
        shell(plane, steps(&["delete clusterrole"])[0]);
    }
    wait_for("the end of the old rights", SOON, || (!may_write_elsewhere(plane)).then_some(()));
    replicas.wait_for_binding();

    shell(plane, &tool.command(plane, Release::Old));
    replicas.roll(Release::Old);
    assert_eq!(places(plane), [NAMESPACE]);
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_chart_is_upgraded_and_rolled_back_with_one_leader() {
    check(Tool::Helm, NAMESPACE);
}

#[test]
#[ignore = "needs the control plane"]
fn the_chart_leaves_kube_system_and_is_rolled_back_with_one_leader() {
    check(Tool::Helm, KUBE_SYSTEM);
}

#[test]
#[ignore = "needs the control plane"]
fn the_manifests_are_upgraded_and_rolled_back_with_one_leader() {
    check(Tool::Kubectl, NAMESPACE);
}

#[test]
#[ignore = "needs the control plane"]
fn the_manifests_leave_kube_system_and_are_rolled_back_with_one_leader() {
    check(Tool::Kubectl, KUBE_SYSTEM);
}

#[test]
#[ignore = "needs Kubernetes"]
fn a_release_leads_where_kube_system_is_closed() {
    let plane = ControlPlane::start(Options::default());
    let rule =
        "request.namespace != 'kube-system' || request.userInfo.username == 'system:apiserver'";
    enforce(&plane.cluster(), "closed", "*", rule);
    wait_for("the rule", SOON, || {
        let write = "kubectl create configmap probe --namespace kube-system --dry-run=server";
        (!try_shell(&plane, write).status.success()).then_some(())
    });

    let release = format!("quorate --namespace {NAMESPACE}");
    shell(&plane, &format!("helm install {release} {CHART} --create-namespace --set {IMAGE}"));
    let mut replica = start_replica(&plane, Release::New);
    replica.wait_for_line(LEADS, SOON);
    assert_eq!(places(&plane), [NAMESPACE]);

    replica.end(Signal::Term);
    shell(&plane, &format!("helm uninstall {release}"));
    assert_eq!(places(&plane), [""; 0]);
}

#[test]
#[ignore = "needs the control plane"]
fn check_names_the_missing_rights_for_the_lease() {
    let plane = ControlPlane::start(Options::default());
    shell(&plane, "kubectl apply -k deploy/");
    create_replica(&plane.cluster());
    let leases = format!("/apis/coordination.k8s.io/v1/namespaces/{NAMESPACE}/leases");
    let lease = json!({"metadata": {"name": "quorate"}, "spec": {"holderIdentity": "quorate-0_1"}});
    plane.cluster().post(&leases, &lease).unwrap();
    let expect = |text: Option<&str>| {
        wait_for(&format!("{text:?}"), SOON, || {
            let problems = problems(&plane);
            let found = problems.iter().find(|check| check["name"] == "permissions");
            (found.and_then(|check| check["text"].as_str()) == text).then_some(())
        });
    };

    expect(None);
    shell(&plane, &format!("kubectl delete rolebinding quorate --namespace {NAMESPACE}"));
    expect(Some(
        "the ServiceAccount may not create leases in namespace quorate-system, update leases in \
         namespace quorate-system",
    ));
}

#[test]
#[ignore = "needs the control plane"]
fn a_process_without_flags_names_the_namespace_that_it_lacks() {
    let plane = ControlPlane::start(Options::default());
    let admin = format!("--kubeconfig={}", plane.kubeconfig(ADMIN).display());
    let mut daemon = plane.start_quorate(&["run", "--http-port=0", &admin]);
    daemon.wait_for_line("The namespace quorate-system of the Lease does not exist.", SOON);
    plane.cluster().create_namespace(NAMESPACE);
    daemon.wait_for_line(LEADS, SOON);
}

#[test]
#[ignore = "needs Kubernetes"]
fn a_namespace_in_the_values_fixes_the_lease_and_limits_its_role() {
    let fixed = r#"config.leaderElection.resourceNamespace="kube-system""#;
    let objects = objects(&["image.repository=\"quorate\"", fixed]);
    assert!(!pod_spec(&objects).to_string().contains(OWN_LEASE));
    let roles =
        objects.iter().filter(|object| object["rules"][0]["resources"] == json!(["leases"]));
    let places: Vec<_> = roles.map(|role| &role["metadata"]["namespace"]).collect();
    assert_eq!(places, ["kube-system"]);
}
