//! `examples/custom_plugin.rs` is the whole program with one more plugin.

#[allow(dead_code, reason = "this only runs the unit test of the example")]
#[path = "../../examples/custom_plugin.rs"]
mod example;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Output;
use std::sync::LazyLock;
use std::time::{Duration, SystemTime};

use k8s_openapi::api::core::v1::{Node, Pod};
use quorate::internal::testing::one_in;
use quorate::internal::testing::random_cluster;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use crate::child;
use crate::command::refused;
use crate::control_plane::{ADMIN, Process, Signal, borrow, node, pod, wait_for};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
const SOON: Duration = Duration::from_secs(60);
const WEAR: &str = "example.com/disk-wear";

/// `cargo test` builds the example, but not if it selects tests by name.
static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| {
    let folder = Path::new(env!("CARGO_BIN_EXE_quorate")).parent().unwrap();
    let program = folder.join("examples/custom_plugin");

    // Cargo lists the sources of a program beside it, as a rule for `make`.
    let rule = fs::read_to_string(program.with_extension("d")).unwrap_or_default();
    let rule = rule.replace("\\ ", "\0");
    let mut sources = rule.split_whitespace().skip(1).map(|name| name.replace('\0', " "));

    let built = last_change(&program);
    let is_current = built.is_some() && sources.all(|name| last_change(name) <= built);
    assert!(is_current, "the example is not up to date: cargo build --example custom_plugin");
    program
});

fn last_change(file: impl AsRef<Path>) -> Option<SystemTime> {
    fs::metadata(file).and_then(|file| file.modified()).ok()
}

fn run(arguments: &[&str]) -> Output {
    child::command(&*PROGRAM).args(arguments).current_dir(ROOT).output().unwrap()
}

fn run_json(arguments: &[&str]) -> Value {
    let output = run(&[arguments, &["--output", "json"]].concat());
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
}

fn write(name: &str, text: &str) -> String {
    let file = format!("{}/custom-plugin-{name}.yaml", env!("CARGO_TARGET_TMPDIR"));
    fs::write(&file, text).unwrap();
    file
}

/// The configuration in the guide, with another limit.
fn config(name: &str, max_percent: u8) -> String {
    let guide = include_str!("../../docs/development/plugins.md");
    let text = guide.rsplit("```yaml\n").next().unwrap().split("```").next().unwrap();
    let mut config: Value = serde_saphyr::from_str(text).unwrap();
    config["profiles"][0]["pluginConfig"][0]["args"]["maxPercent"] = max_percent.into();
    write(name, &config.to_string())
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_plugin_filters_scores_and_binds_on_a_real_api_server() {
    let plane = borrow();
    let cluster = plane.cluster();
    for (name, wear) in [("n1", "85"), ("n2", "95")] {
        cluster.create(&node(name).label(WEAR, wear).build());
    }
    cluster.create_namespace("quorate-system");
    let recording = plane.file("custom-plugin.recording").display().to_string();
    let mut command = child::command(&*PROGRAM);
    command.args(["run", "--http-port=0", "--config", &config("run", 80), "--record", &recording]);
    command.env("KUBECONFIG", plane.kubeconfig(ADMIN));
    let mut daemon = Process::start("custom_plugin", command, plane.file("custom-plugin.log"));

    // With the default limit of 90, n1 would fit.
    cluster.create(&pod("default", "first").scheduler("quorate").build());
    let message = wait_for("the condition of the pod", SOON, || {
        cluster.get::<Pod>("default", "first")?.status?.conditions?.pop()?.message
    });
    assert!(message.contains("2 node(s) had a worn disk"), "{message}");

    let set_wear = |node: &str, wear: &str| {
        cluster.patch::<Node>("", node, &json!({"metadata": {"labels": {WEAR: wear}}}));
    };
    set_wear("n1", "70");
    assert_eq!(cluster.wait_until_bound("default", "first", SOON), "n1");

    // Once the second pod is bound to n2, the scheduler has seen both changes.
    set_wear("n1", "0");
    set_wear("n2", "80");
    let on_n2 = json!({WEAR: "80"});
    cluster
        .create(&pod("default", "second").scheduler("quorate").spec("nodeSelector", on_n2).build());
    assert_eq!(cluster.wait_until_bound("default", "second", SOON), "n2");

    // The other plugins would spread these pods evenly.
    for name in ["a", "b", "c", "d"] {
        cluster.create(&pod("default", name).request("cpu", "100m").scheduler("quorate").build());
        assert_eq!(cluster.wait_until_bound("default", name, SOON), "n1");
    }

    daemon.end(Signal::Term);
    let replay = run_json(&["replay", &recording]);
    assert!(replay["effects"].as_u64() >= Some(6) && replay["divergence"].is_null(), "{replay}");
}

/// Two of three members share zone a. Zone c has two empty nodes, with this wear.
fn crowded(name: &str, wear: [&str; 2]) -> String {
    let nodes = [("a1", "0"), ("a2", "0"), ("b1", "0"), ("c1", wear[0]), ("c2", wear[1])];
    let nodes = nodes.map(|(name, wear)| {
        let node = node(name).label("topology.kubernetes.io/zone", &name[..1]).label(WEAR, wear);
        serde_json::to_value(node.build()).unwrap()
    });

    let labels = json!({"app": "db"});
    let spec = json!({"schedulerName": "quorate", "containers": [{"name": "db"}]});
    let set = json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db", "uid": "db"},
        "spec": {"replicas": 3, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": spec}},
    });
    let policy = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
        "metadata": {"name": "db"}, "spec": {"selector": {"matchLabels": labels}},
    });
    let members = [("db-0", "a1"), ("db-1", "a2"), ("db-2", "b1")].map(|(name, node)| {
        let mut member = json!({
            "apiVersion": "v1", "kind": "Pod", "spec": spec,
            "metadata": {"name": name, "labels": labels, "ownerReferences": [{
                "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "db",
                "controller": true}]},
            "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]},
        });
        member["spec"]["nodeName"] = node.into();
        member
    });
    let waiting = pod("default", "waiting").scheduler("quorate");
    let waiting = waiting.spec("nodeSelector", json!({"topology.kubernetes.io/zone": "c"}));
    let others = [set, policy, serde_json::to_value(waiting.build()).unwrap()];

    let items = [&nodes[..], &members, &others].concat();
    write(name, &json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string())
}

#[test]
#[ignore = "needs more time"]
fn simulate_and_plan_choose_the_node_that_the_plugin_prefers() {
    let config = config("offline", 80);
    for (wear, expected) in [(["10", "60"], "c1"), (["60", "10"], "c2")] {
        let dump = crowded(expected, wear);
        let simulated = run_json(&["simulate", "--snapshot", &dump, "--config", &config]);
        assert_eq!(simulated["pods"][0]["node"], expected, "{simulated:#}");

        let compared = run_json(&["simulate", &dump, "--compare", &format!("{config},quorate")]);
        assert_eq!(compared["pods"][0]["node"], expected, "{compared:#}");

        let plan = run_json(&["plan", "--snapshot", &dump, "--config", &config]);
        assert_eq!(plan["moves"][0]["to"], expected, "{plan:#}");
    }
}

/// The random cluster, in which about a third of the nodes have worn disks.
fn with_worn_nodes(seed: u64) -> Value {
    let mut chance = ChaCha8Rng::seed_from_u64(seed);
    let mut cluster = random_cluster(seed);
    for node in
        cluster["items"].as_array_mut().unwrap().iter_mut().filter(|it| it["kind"] == "Node")
    {
        node["metadata"]["labels"][WEAR] =
            json!(if chance.random_bool(0.35) { "95" } else { "10" });
    }
    cluster
}

/// The members that stay pending, although kube-scheduler then finds a node without a worn disk.
fn wrongly_pending(seed: u64) -> Vec<String> {
    let mut cluster = with_worn_nodes(seed);
    let report = run_json(&["simulate", &write(&format!("law-{seed}"), &cluster.to_string())]);
    if report["pending"] == 0 {
        return Vec::new();
    }
    let placed = |report: &Value| {
        let pods = report["pods"].as_array().unwrap().iter().filter(|it| it["node"] != "");
        Vec::from_iter(
            pods.filter_map(|it| Some((it["name"].clone(), it["node"].as_str()?.to_owned()))),
        )
    };
    for (name, node) in placed(&report) {
        let mut items = cluster["items"].as_array_mut().unwrap().iter_mut();
        let pod = items.find(|it| it["kind"] == "Pod" && it["metadata"]["name"] == name).unwrap();
        pod["spec"]["nodeName"] = json!(node);
    }

    let unworn = json!({"matchExpressions": [{"key": WEAR, "operator": "In", "values": ["10"]}]});
    let required =
        json!({"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [unworn]}});
    let rival = json!({
        "apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration",
        "profiles": [{"pluginConfig": [
            {"name": "NodeAffinity", "args": {"addedAffinity": required}},
        ]}],
    });
    let files = [("end", cluster), ("rival", rival)];
    let [end, rival] =
        files.map(|(name, file)| write(&format!("law-{name}-{seed}"), &file.to_string()));
    let late = placed(&run_json(&["simulate", &end, &rival]));
    late.into_iter().map(|(name, node)| format!("cluster {seed}: {name} fits on {node}")).collect()
}

#[test]
#[ignore = "needs many seeds"]
fn a_filter_keeps_no_member_pending_that_has_a_node_in_500_random_clusters() {
    let faults = Vec::from_iter(one_in(23).of(0..500).flat_map(wrongly_pending));
    assert!(faults.is_empty(), "{} members:\n{}", faults.len(), faults.join("\n"));
}

#[test]
fn a_member_takes_an_unsafe_node_if_the_plugin_refuses_the_safe_ones() {
    let pools =
        [("good", "{a: 2, b: 2}", 10), ("worn", "{c: 2}", 95)].map(|(name, zones, wear)| {
            let labels = json!({WEAR: wear.to_string()});
            format!("{{name: {name}, zones: {zones}, cpu: 8, memory: 32Gi, labels: {labels}}}")
        });
    let experiment = format!(
        "{{apiVersion: quorate.dev/v1alpha1, kind: Experiment, pools: [{}], \
         databases: [{{engine: etcd, size: 3, count: 1, cpu: 2, memory: 1Gi}}]}}",
        pools.join(", ")
    );
    assert_eq!(run_json(&["simulate", &write("worn-zone", &experiment)])["pending"], 0);
}

#[test]
#[ignore = "needs more time"]
fn the_step_of_a_score_decides_whether_the_load_counts() {
    let pools = [10, 11, 12].map(|wear| {
        let labels = json!({WEAR: wear.to_string()});
        format!("{{name: w{wear}, zones: {{a: 2}}, cpu: 32, memory: 64Gi, labels: {labels}}}")
    });
    let experiment = format!(
        "{{apiVersion: quorate.dev/v1alpha1, kind: Experiment, pools: [{}], \
         databases: [{{engine: etcd, size: 3, count: 4, cpu: 2, memory: 1Gi}}]}}",
        pools.join(", ")
    );
    let experiment = write("steps", &experiment);
    let hosts = |entry: &str| {
        let config = format!(
            "{{apiVersion: quorate.dev/v1alpha1, kind: SchedulerConfiguration, \
             profiles: [{{plugins: {{score: {{enabled: [{{name: DiskWear, {entry}}}]}}}}}}]}}"
        );
        let config = write("steps-config", &config);
        run_json(&["simulate", &experiment, &config])["nodesUsed"].as_u64().unwrap()
    };
    assert_eq!(hosts("weight: 2"), 6);
    assert!(hosts("weight: 1000, step: load") <= 4);
    assert!(hosts("weight: 1, step: preference") <= 4);
}

#[test]
fn why_prints_the_advice_of_the_plugin() {
    let dump = crowded("worn", ["85", "85"]);
    let output = run(&["why", "waiting", "--snapshot", &dump, "--config", &config("why", 80)]);

    let text = String::from_utf8_lossy(&output.stdout).to_lowercase();
    assert!(text.contains("replace the disk of node c"), "{output:?}");
}

#[test]
fn check_config_checks_the_arguments_of_the_plugin() {
    let valid = config("valid", 80);
    assert!(run(&["check-config", &valid]).status.success());
    refused("check-config", &[&valid]);

    let refused = run(&["check-config", &config("invalid", 101)]);
    let error = String::from_utf8_lossy(&refused.stderr);
    assert!(error.contains("maxPercent: 101: expected 0 to 100"), "{error}");
}
