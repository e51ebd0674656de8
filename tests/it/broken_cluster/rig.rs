//! A cluster of three zones with databases of three members, and a watched shell.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use std::time::Duration;

use futures::StreamExt;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::ResourceExt;
use kube::api::{Api, ListParams, WatchEvent, WatchParams};
use serde_json::{Value, json};

use crate::child;
use crate::command::tested_presets;
use crate::control_plane::programs;
use crate::control_plane::{
    ADMIN, Cluster, ControlPlane, Options, Process, block_on, node, pod, wait_for,
};

pub const TIMEOUT: Duration = Duration::from_secs(240);
const QUORATE: &str = env!("CARGO_BIN_EXE_quorate");
const ZONE: &str = "topology.kubernetes.io/zone";
const OPERATOR_PATH: &str = "/apis/pxc.percona.com/v1/namespaces/default/perconaxtradbclusters";
const QUORUM: usize = 2;

#[derive(Clone, Copy, PartialEq)]
pub enum Engine {
    /// Percona XtraDB Cluster, on zonal volumes.
    Galera,
    /// Has no volumes, and its pods stay on a node that fails.
    ZooKeeper,
    /// On zonal volumes, which only a person can replace.
    PinnedZooKeeper,
}

pub struct BreakableCluster {
    pub cluster: Cluster,
    _processes: [Process; 2],
    plane: ControlPlane,
    /// The flags of each command of Quorate.
    flags: String,
}

impl BreakableCluster {
    /// Starts databases with their members on the given nodes.
    pub fn start(databases: &[(&str, Engine, [&str; 3])]) -> Self {
        let options =
            Options::default().apiserver_flag("--default-unreachable-toleration-seconds=1");
        let plane = ControlPlane::start(options);
        write_kubeconfig(&plane);
        write_kubectl(&plane);
        let cluster = plane.cluster();
        for name in ["a1", "a2", "b1", "b2", "c1", "c2"] {
            cluster.create(&node(name).label(ZONE, &name[..1]).build());
        }
        let class = json!({
            "metadata": {"name": "zonal"}, "provisioner": "stand-in.quorate.dev",
            "volumeBindingMode": "WaitForFirstConsumer", "parameters": {"topology": ZONE},
        });
        cluster.post("/apis/storage.k8s.io/v1/storageclasses", &class).unwrap();
        // `quorate fix` patches this resource. No operator runs.
        cluster.define_kind("pxc.percona.com", "PerconaXtraDBCluster", Some("pxc.size"));

        let controllers = plane.start_controllers_with(&["--failures"]);
        for (name, engine, nodes) in databases {
            if *engine == Engine::Galera {
                let resource = json!({
                    "apiVersion": "pxc.percona.com/v1", "kind": "PerconaXtraDBCluster",
                    "metadata": {"name": name}, "spec": {"pxc": {"size": 3}},
                });
                cluster.post(OPERATOR_PATH, &resource).unwrap();
            }
            let set = stateful_set(name, *engine);
            cluster.post("/apis/apps/v1/namespaces/default/statefulsets", &set).unwrap();
            for (ordinal, node) in nodes.iter().enumerate() {
                bind(&cluster, &format!("{name}-{ordinal}"), *engine, node);
            }
        }

        let mut flags = "--context test".to_owned();
        if databases.iter().any(|(_, engine, _)| *engine == Engine::Galera) {
            flags += &format!(" --presets '{}'", tested_presets());
        }

        let _processes = [controllers, plane.start_scheduler()];
        let rig = Self { cluster, _processes, plane, flags };
        rig.wait_for_pods(&[("Ready", 3 * databases.len())]);
        rig
    }

    /// Waits until there are exactly so many pods in each state.
    pub fn wait_for_pods(&self, expected: &[(&str, usize)]) {
        let expected: BTreeMap<_, _> = expected.iter().copied().collect();
        wait_for(&format!("the pods {expected:?}"), TIMEOUT, || {
            let mut found = BTreeMap::new();
            for pod in self.cluster.list::<Pod>("") {
                *found.entry(state(&pod)).or_default() += 1;
            }
            (found == expected).then_some(())
        });
    }

    /// Waits until so many pods are ready, or are refused by the scheduler.
    pub fn wait_until_settled(&self, count: usize) {
        let is_settled = |pod: &&Pod| {
            state(pod) == "Ready" || json!(pod.status)["conditions"][0]["reason"] == "Unschedulable"
        };
        wait_for("the pods to settle", TIMEOUT, || {
            (self.cluster.list::<Pod>("").iter().filter(is_settled).count() == count).then_some(())
        });
    }

    /// The uids of the claims that are not being deleted.
    pub fn claims(&self) -> BTreeSet<String> {
        self.cluster
            .list::<PersistentVolumeClaim>("")
            .iter()
            .filter(|claim| claim.metadata.deletion_timestamp.is_none())
            .filter_map(ResourceExt::uid)
            .collect()
    }

    /// Compares the mark, the name and the three zones of each row. Returns the whole audit.
    #[track_caller]
    pub fn check_map(&self, expected: &[&str]) -> String {
        let text = self.quorate("audit");
        let rows = text.lines().filter(|line| line.starts_with(['✓', '✗', '?'])).map(|line| {
            let mut words: Vec<&str> = line.split_whitespace().take(5).collect();
            words[1] = words[1].split('/').nth(1).unwrap();
            words.join(" ")
        });
        let expected: BTreeSet<String> = expected.iter().map(ToString::to_string).collect();
        assert_eq!(rows.collect::<BTreeSet<_>>(), expected, "{text}");
        text
    }

    /// The commands that Quorate prints. Lines that continue each other form one script.
    pub fn scripts(&self, command: &str) -> Vec<String> {
        let mut scripts: Vec<String> = Vec::new();
        let is_outlined = command.starts_with("plan") || command.starts_with("fix");
        let flag = if is_outlined { " --commands" } else { "" };
        for line in self.quorate(&format!("{command}{flag}")).lines().map(str::trim) {
            let line = line.trim_start_matches("Run:").trim_start_matches("More:").trim_start();
            let starts = ["kubectl ", "echo ", "printf ", "{ ", QUORATE];
            match scripts.last_mut().filter(|script| script.ends_with(['&', '|'])) {
                Some(script) => *script += &format!("\n{line}"),
                None if starts.iter().any(|start| line.starts_with(start)) => {
                    scripts.push(line.to_owned())
                }
                None => {}
            }
        }
        scripts
    }

    /// Runs all that a command of Quorate prints. Returns the number of scripts.
    pub fn follow(&self, command: &str) -> usize {
        let scripts = self.scripts(command);
        for script in &scripts {
            // Quorate exits with 1 if it has findings.
            let findings = if script.starts_with(QUORATE) { " || test $? = 1" } else { "" };
            self.run(&format!("{script}{findings}"))
                .unwrap_or_else(|output| panic!("{script}\n{output}"));
        }
        scripts.len()
    }

    /// Runs a script. Fails the test if, at any revision meanwhile, a database loses a ready member
    /// and has no quorum without it.
    pub fn run(&self, script: &str) -> Result<String, String> {
        let pods = Api::<Pod>::all(self.cluster.kube());
        let before = block_on(pods.list(&ListParams::default())).unwrap();
        let result = self.shell(script);
        // This pod marks the end of the script in the watch. No quota of a test applies to it.
        self.cluster.create(&pod("kube-system", "end").scheduler("none").build());
        self.cluster.delete::<Pod>("kube-system", "end");

        let mut ready: BTreeSet<String> =
            before.iter().filter(|pod| state(pod) == "Ready").map(ResourceExt::name_any).collect();
        let version = before.metadata.resource_version.unwrap();
        let mut events = block_on(pods.watch(&WatchParams::default(), &version)).unwrap().boxed();
        loop {
            let (is_ready, name) = match block_on(events.next()).unwrap().unwrap() {
                WatchEvent::Added(pod) | WatchEvent::Modified(pod) => {
                    (state(&pod) == "Ready", pod.name_any())
                }
                WatchEvent::Deleted(pod) => (false, pod.name_any()),
                WatchEvent::Bookmark(_) => continue,
                WatchEvent::Error(error) => panic!("{error}"),
            };
            let Some((database, _)) = name.split_once('-') else { break };
            if is_ready {
                ready.insert(name);
            } else if ready.remove(&name) {
                let members = ready.iter().filter(|pod| pod.starts_with(database)).count();
                assert!(members >= QUORUM, "{database} has no quorum after\n{script}");
            }
        }
        result
    }

    /// The line for a shell that runs `quorate plan --apply`.
    pub fn apply_line(&self, flags: &str) -> String {
        self.quorate_line(&format!("plan --apply {flags}"))
    }

    pub fn quorate_line(&self, arguments: &str) -> String {
        format!("'{QUORATE}' {arguments} {}", self.flags)
    }

    /// Runs kubectl with each of these arguments at the end of the first step of the next move.
    pub fn during_first_step(&self, calls: &[&str]) {
        let lines = calls.iter().map(|call| format!("kubectl --context test {call}\n"));
        fs::write(self.plane.file("hook"), lines.collect::<String>()).unwrap();
    }

    /// Starts a program in the environment of the shell.
    pub fn spawn(&self, line: &str) -> Process {
        Process::start("sh", self.command(&format!("exec {line}")), self.plane.file("spawned.log"))
    }

    /// Changes the cluster on behalf of the test.
    pub fn kubectl(&self, arguments: &str) {
        self.shell(&format!("kubectl --context test {arguments}")).unwrap();
    }

    fn quorate(&self, command: &str) -> String {
        let text =
            self.shell(&format!("'{QUORATE}' {command} {} || test $? = 1", self.flags)).unwrap();
        println!("$ quorate {command}\n{text}");
        text
    }

    /// The output of a script, as an error if it fails.
    fn shell(&self, script: &str) -> Result<String, String> {
        let log = self.plane.file("shell.log");
        let mut process = Process::start("sh", self.command(script), log.clone());

        let status = wait_for(script, TIMEOUT, || process.exit_status());
        let output = fs::read_to_string(log).unwrap();
        if status.success() { Ok(output) } else { Err(output) }
    }

    fn command(&self, script: &str) -> Command {
        let path = format!("{}:{}", self.plane.file("bin").display(), env::var("PATH").unwrap());
        let mut command = child::command("sh");
        command
            .args(["-c", script])
            .env("PATH", path)
            .env("KUBECONFIG", self.plane.file("shell.kubeconfig"))
            .env("HOME", self.plane.file("home"));
        command
    }
}

/// Puts `kubectl` into the folder `bin`. Before a dry run, it runs the file `hook` once.
fn write_kubectl(plane: &ControlPlane) {
    let script = format!(
        "#!/bin/sh\n\
         hook='{}'\n\
         case \"$*\" in *dryRun*) test -f \"$hook\" && mv \"$hook\" \"$hook.sh\" && \
         sh \"$hook.sh\" < /dev/null;; esac\n\
         exec {} \"$@\"\n",
        plane.file("hook").display(),
        programs::shell_words("kubectl")
    );
    let path = plane.file("bin/kubectl");

    fs::create_dir(plane.file("bin")).unwrap();
    fs::write(&path, script).unwrap();
    fs::set_permissions(path, Permissions::from_mode(0o755)).unwrap();
}

/// The current context has an invalid token, so a command without `--context test` fails.
fn write_kubeconfig(plane: &ControlPlane) {
    let mut config: Value =
        serde_json::from_slice(&fs::read(plane.kubeconfig(ADMIN)).unwrap()).unwrap();
    let user = json!({"name": "wrong", "user": {"token": "wrong"}});
    let context = json!({"name": "wrong", "context": {"cluster": "test", "user": "wrong"}});
    config["users"].as_array_mut().unwrap().push(user);
    config["contexts"].as_array_mut().unwrap().push(context);
    config["current-context"] = json!("wrong");
    fs::write(plane.file("shell.kubeconfig"), config.to_string()).unwrap();
}

fn stateful_set(name: &str, engine: Engine) -> Value {
    let (product, component) = match engine {
        Engine::Galera => ("percona-xtradb-cluster", "pxc"),
        Engine::ZooKeeper | Engine::PinnedZooKeeper => ("zookeeper", "zookeeper"),
    };
    let labels = json!({
        "app": name, "app.kubernetes.io/instance": name,
        "app.kubernetes.io/name": product, "app.kubernetes.io/component": component,
    });
    let probe = json!({"tcpSocket": {"port": 1}});
    let containers = json!([{"name": component, "image": product, "readinessProbe": probe}]);
    let mut spec = json!({
        "replicas": 3, "podManagementPolicy": "Parallel", "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": containers}},
    });

    if engine != Engine::ZooKeeper {
        spec["volumeClaimTemplates"] = json!([{"metadata": {"name": "data"}, "spec": {
            "storageClassName": "zonal", "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": "1Gi"}},
        }}]);
    } else {
        spec["template"]["spec"]["tolerations"] =
            json!([{"operator": "Exists", "effect": "NoExecute"}]);
    }
    json!({"metadata": {"name": name}, "spec": spec})
}

/// Does what a scheduler does after it has chosen the node.
fn bind(cluster: &Cluster, pod: &str, engine: Engine, node: &str) {
    wait_for(pod, TIMEOUT, || cluster.get::<Pod>("default", pod));
    if engine != Engine::ZooKeeper {
        let name = format!("data-{pod}");
        let annotations = json!({"volume.kubernetes.io/selected-node": node});
        let patch = json!({"metadata": {"annotations": annotations}});
        cluster.patch::<PersistentVolumeClaim>("default", &name, &patch);
        wait_for(&name, TIMEOUT, || {
            let claim = cluster.get::<PersistentVolumeClaim>("default", &name)?;
            claim.status?.phase.filter(|phase| phase == "Bound")
        });
    }
    let binding = json!({"metadata": {"name": pod}, "target": {"name": node}});
    cluster.post(&format!("/api/v1/namespaces/default/pods/{pod}/binding"), &binding).unwrap();
}

fn state(pod: &Pod) -> &'static str {
    let status = json!(pod.status);
    let mut conditions = status["conditions"].as_array().into_iter().flatten();
    if pod.metadata.deletion_timestamp.is_some() {
        "Terminating"
    } else if status["phase"] == "Pending" {
        "Pending"
    } else if conditions
        .any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
    {
        "Ready"
    } else {
        "NotReady"
    }
}
