//! `--manifests` judges databases that do not run yet.

use std::fs;

use serde_json::{Value, json};

use crate::child;
use crate::clusters::clones::{CLAIM, WARNING, cloned, empty, with_template};
use crate::clusters::newcomer::{INPUTS, input, newcomer, required};
use crate::clusters::{HOST, Set, ZONE, dump, set};
use crate::command::{Answer, Dump, json, refused, run, saved, saved_list};

/// As `helm template` prints them, with a template that is switched off.
fn rendered(sets: &[Set]) -> String {
    let documents =
        sets.iter().map(|set| format!("---\n# Source: off.yaml\n---\n{}\n", set.manifest()));
    saved(&documents.collect::<String>())
}

fn with_spec(mut set: Set, field: &str, value: Value) -> Set {
    set.template["spec"][field] = value;
    set
}

#[test]
fn only_required_rules_guarantee_a_spread() {
    let check = |set: Set, zones: &str, hosts: &str| {
        let report = dump(&[], &[]).json(&format!("--manifests {}", rendered(&[set])));
        assert_eq!(report["groups"][0]["spread"], json!({ZONE: zones, HOST: hosts}));
    };
    let etcd = || set("db", "etcd:3", "---");
    let selector = json!({"matchLabels": {"set": "db"}});
    let constraint = |skew: u32, mode: &str| {
        let rule = json!({
            "maxSkew": skew, "topologyKey": ZONE, "whenUnsatisfiable": mode,
            "labelSelector": selector,
        });
        with_spec(etcd(), "topologySpreadConstraints", json!([rule]))
    };
    let term = json!({"topologyKey": HOST, "labelSelector": selector});
    let apart =
        json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}});

    check(etcd(), "allowed", "allowed");
    check(constraint(1, "ScheduleAnyway"), "allowed", "allowed");
    check(constraint(1, "DoNotSchedule"), "guaranteed", "guaranteed");
    check(constraint(2, "DoNotSchedule"), "allowed", "allowed");
    check(with_spec(etcd(), "affinity", apart), "allowed", "guaranteed");
    check(with_spec(etcd(), "schedulerName", json!("quorate")), "scheduler", "scheduler");
}

#[test]
fn the_exit_code_is_about_the_manifests_alone() {
    let cluster = dump(&[set("old", "etcd:3", "aaa"), set("db", "etcd:3", "bbb")], &[]);
    let good = rendered(&[set("db", "etcd:3", "---")]);
    cluster.ask(&format!("--manifests {good}")).exits(0).says("✓ shop/db").omits("shop/old");
    run("--manifests", &[&good, "--example-zones", "--fail-on=not-guaranteed"]).exits(1);

    let pinned =
        with_spec(set("db", "etcd:3", "---"), "nodeSelector", json!({ZONE: "east", "pool": "db"}));
    run("--manifests", &[&rendered(&[pinned]), "--example-zones"]).exits(1).says("zone east");

    refused("--manifests", &[&dump(&[], &[]).file(), "--example-zones"])
        .says("has no StatefulSet, no Deployment");
}

fn audit(objects: &[Value]) -> Answer {
    dump(&[], &[]).ask(&format!("--manifests {}", saved_list(objects)))
}

/// The report on a chart whose pods have only an `emptyDir`.
fn with_empty_dir(name: &str, image: &str, volume: &str) -> Answer {
    let mut set = set(name, image, "abc");
    set.template["spec"]["volumes"] = json!([{"name": volume, "emptyDir": {}}]);
    set.template["spec"]["containers"][0]["volumeMounts"] = json!([{"name": volume}]);
    audit(&[set.manifest()])
}

#[test]
fn servers_whose_storage_is_elsewhere_get_no_check_mark() {
    with_empty_dir("keys", "openbao:2", "home").omits("✓").says("its storage has several copies");
    dump(&[set("keys", "openbao:2", "abc")], &[]).ask("audit").says("✓");
}

#[test]
fn only_an_empty_dir_with_data_is_a_finding() {
    let is_wiped =
        |name, image, volume| with_empty_dir(name, image, volume).text.contains("emptyDir");
    assert!(is_wiped("docs", "couchdb:3", "database-storage"));
    assert!(!is_wiped("web", "nginx:1", "tmp"));
    assert!(!is_wiped("keys", "openbao:2", "home"));
    assert!(!is_wiped("chat-arbiter", "mongo:8", "data"));
}

#[test]
fn the_only_pooler_of_a_rendered_resource_is_shown() {
    let resource = |group: &str, kind: &str, name: &str, spec: Value| {
        json!({
            "apiVersion": format!("{group}/v1"), "kind": kind, "spec": spec,
            "metadata": {"name": name, "namespace": "shop"},
        })
    };
    let cloudnative = vec![
        resource("postgresql.cnpg.io", "Cluster", "pg", json!({"instances": 3})),
        resource("postgresql.cnpg.io", "Pooler", "front", json!({"cluster": {"name": "pg"}})),
    ];
    let spec = json!({"instances": [{"replicas": 3}], "proxy": {"pgBouncer": {}}});
    let crunchy = resource("postgres-operator.crunchydata.com", "PostgresCluster", "pg", spec);
    for objects in [cloudnative, vec![crunchy]] {
        audit(&objects).says("! shop/pg/pooler");
    }
}

#[test]
fn a_required_level_is_no_guarantee_for_clones() {
    for (template, is_clone) in [(empty(), false), (cloned("dataSource", CLAIM), true)] {
        let file = saved_list(&with_template(Some(&template)));
        let answer = run("audit --output=json --example-zones --manifests", &[&file]);
        answer.says_if(!is_clone, "\"guaranteed\"").says_if(is_clone, WARNING);
    }
}

#[test]
fn the_nodes_of_elasticsearch_that_only_coordinate_are_no_databases() {
    let sets = ["master", "data", "coordinating", "ingest"].map(|role| {
        let labels = json!({"app.kubernetes.io/instance": "logs", "role": role});
        let main = json!({
            "name": "main", "image": "bitnami/elasticsearch:9",
            "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        });
        let pod = json!({"containers": [main], "volumes": [{"name": "data", "emptyDir": {}}]});
        let data = json!({"metadata": {"name": "data"}});
        json!({
            "apiVersion": "apps/v1", "kind": "StatefulSet",
            "metadata": {"name": format!("logs-{role}")},
            "spec": {
                "replicas": 3, "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": pod},
                "volumeClaimTemplates": matches!(role, "master" | "data").then_some([data]),
            },
        })
    });
    let file = saved(&sets.map(|set| set.to_string()).join("\n---\n"));
    let audit = run("audit --verbose --example-zones --manifests", &[&file]);
    audit.says("logs/masters").omits("coordinating").omits("ingest");
}

#[test]
fn the_name_of_a_release_does_not_decide_the_exit_code() {
    let chart = fs::read_to_string("tests/data/predictions/chart.yaml").unwrap();
    for release in ["orders", "shop", "a", "b", "c", "d"] {
        let file = saved(&chart.replace("RELEASE", release));
        run("--example-zones --manifests", &[&file]).exits(1);
    }
}

#[test]
fn no_scheduler_guarantees_where_immediate_volumes_are() {
    let gate = "--manifests tests/data/predictions/immediate-chart.json --fail-on not-guaranteed";
    let dump = Dump::of("predictions/immediate-guarantee");
    dump.ask(gate).exits(1);
    let late = |class: &mut Value| class["volumeBindingMode"] = json!("WaitForFirstConsumer");
    dump.with("StorageClass", late).ask(gate).exits(0);

    let file = "tests/data/predictions/immediate-anew.json";
    let unknown = |line| json(line, &[file])["unknownDatabases"].take();
    assert_ne!(unknown("simulate --anew"), json!([]));
    assert_eq!(unknown("simulate"), json!([]));
}

#[test]
fn the_name_of_the_scheduler_alone_guarantees_nothing() {
    let line = "--manifests @names-quorate.yaml --snapshot @zone-a.json --fail-on not-guaranteed";
    newcomer(line).exits(1).says("mode: Required").warns("found no ready pod of it");
    let policy = required();
    newcomer(&format!("{line} --snapshot {policy}")).exits(0);

    // Other schedulers do not read policies.
    let other = saved(&input("names-quorate.yaml").replace("quorate", "other"));
    newcomer(&format!("{line} --snapshot {policy}").replace("@names-quorate.yaml", &other))
        .exits(1);
}

#[test]
#[ignore = "needs more time"]
fn thousands_of_replicas_take_seconds() {
    // Without optimization, it takes 12 seconds of CPU time. Work for each pair would take minutes.
    let line =
        format!("ulimit -t 90; \"$0\" --example-zones --manifests {INPUTS}/replicas-4000.yaml");
    let output =
        child::command("sh").args(["-c", &line, env!("CARGO_BIN_EXE_quorate")]).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && text.contains("not guarantee"), "{output:?}");
}
