//! All commands read the same files in the same way, and know the same strategies.

use std::fs;
use std::io::{self, Write};

use serde_json::{Value, json};

use super::{DATA, POOL, answer, check, column, experiment, input, run};
use crate::command::{Answer, program, saved_as, saved_folder};

const FULL_ZONE: &str = "../first-hour/full-zone.yaml";
const POLICY: &str = "../first-hour/misspelled-level.yaml";
const WEIGHT: &str = "../first-hour/weight.yaml";

/// An experiment with an etcd in each of two namespaces.
fn two_namespaces(name: &str) -> String {
    let etcd = |name, namespace| {
        let labels = json!({"app": name});
        let container =
            json!({"name": "a", "image": "etcd:3.6", "resources": {"requests": {"cpu": 4}}});
        let pod = json!({"metadata": {"labels": labels}, "spec": {"containers": [container]}});
        json!({"apiVersion": "apps/v1", "kind": "StatefulSet",
            "metadata": {"name": name, "namespace": namespace},
            "spec": {"replicas": 3, "selector": {"matchLabels": labels}, "template": pod}})
    };
    let sets = json!([etcd("orders", "shop"), etcd("ledger", "bank")]).to_string();
    let sets = saved_as(&format!("{name}.json"), sets);
    experiment(name, &format!("{POOL}\nmanifests: [{sets}]"))
}

#[test]
#[ignore = "needs more time"]
fn each_command_finds_the_same_databases_in_each_form_of_a_cluster() {
    let source = two_namespaces("forms.yaml");
    let text = run(&format!("dump {source}")).stdout;
    let dump = saved_as("forms.json", &text);
    let folder = dump.replace(".json", "");
    let items = serde_json::from_str::<Value>(&text).unwrap()["items"].take();
    let (nodes, rest): (Vec<_>, Vec<_>) =
        items.as_array().unwrap().iter().partition(|item| item["kind"] == "Node");
    let nodes = saved_as("forms/nodes.json", json!(nodes).to_string());
    let rest = saved_as("forms/rest.json", json!(rest).to_string());
    let new = experiment("forms-new.yaml", "databases: [{name: new, engine: etcd, cpu: 4}]");

    let forms = [
        source,
        dump.clone(),
        folder,
        format!("{rest} {nodes}"),
        format!("{nodes} --snapshot {rest}"),
    ];
    for (command, field) in [
        ("", "/groups"),
        ("audit shop/orders", "/groups"),
        ("why shop/orders-0", "/node"),
        ("what-if lose zone=a zone=b", ""),
        ("what-if drain -l topology.kubernetes.io/zone=a", ""),
        (&format!("what-if add {new}"), "/verdict"),
        ("plan", ""),
        ("fix shop/orders", "/changes/0/finding/group"),
        ("assumptions orders", ""),
        ("check", "/checks"),
        ("simulate", "/databases"),
        ("bench --seeds 1 --compare quorate", "/clusters/0/databases"),
    ] {
        let part = |form: &str| answer(&format!("{command} {form}")).pointer(field).cloned();
        let expected = part(&format!("--snapshot {dump}"));
        assert!(expected.is_some(), "{command}");
        for form in &forms {
            assert_eq!(part(form), expected, "{command} {form}");
        }
    }
}

#[test]
#[ignore = "needs more time"]
fn a_file_gets_the_flag_of_its_kind_also_in_a_config_map() {
    let weights = input(WEIGHT);
    let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "data": {"a.yaml": weights}});
    let list = saved_as("config-maps.json", json!({"kind": "List", "items": [map]}).to_string());
    let map = saved_as("config-map.json", map.to_string());
    let why = |files: &str| answer(&format!("simulate {FULL_ZONE} {files} --why pay-0-0"));
    let expected = why(&format!("--config {WEIGHT}"));
    assert_ne!(why(""), expected);
    for file in [WEIGHT, &map, &list] {
        assert_eq!(why(file), expected);
        assert_eq!(answer(&format!("check {file}")), answer(&format!("check-config {WEIGHT}")));
    }
    check(&format!("simulate {FULL_ZONE} --snapshot {POLICY}"), 0, &["does not work as written"]);

    check(&format!("check {POLICY}"), 0, &["all fields are valid", "add a dump"]);
    let broken = saved_as("broken-policy.yaml", input(POLICY).replace("levels", "level"));
    check(&format!("check {broken}"), 1, &["unknown field spec.level"]);
}

#[test]
fn a_file_of_the_wrong_kind_is_named_with_the_flag_that_takes_it() {
    let configuration = "weight.yaml is a SchedulerConfiguration, which --config takes";
    for (line, expected) in [
        (format!("simulate {WEIGHT}"), configuration),
        (format!("plan --snapshot={WEIGHT}"), configuration),
        (format!("replay {WEIGHT}"), configuration),
        (format!("audit {FULL_ZONE} ../first-hour/month.yaml"), "but audit has no such flag"),
        (format!("bench --config {FULL_ZONE}"), "an Experiment, which --snapshot takes"),
        (format!("--demo --infrastructure {POLICY}"), "a policy, which --snapshot takes"),
        ("why --demo ../first-hour/month.yaml".to_owned(), "simulate --timeline takes"),
        (format!("simulate --demo {WEIGHT} {WEIGHT}"), "the command has one already"),
        (format!("simulate --demo --compare quorate {WEIGHT}"), "to --compare after a comma"),
        (format!("what-if add ../../../simulations/demo {FULL_ZONE}"), "the new database first"),
        ("simulate --demo --compare ../first-hour".to_owned(), "expected a file, not a folder"),
        ("audit missing.json".to_owned(), "failed to read missing.json"),
    ] {
        check(&line, 2, &[expected]);
    }
}

#[test]
fn a_configuration_among_other_objects_is_not_ignored_silently() {
    let mixed = input(WEIGHT) + "\n---\n" + &input("pg.yaml");
    let mixed = saved_as("mixed.yaml", mixed.replace("$(number)", ""));
    check(&format!("simulate {mixed}"), 2, &["in a file of its own, with --config"]);

    let good = input(WEIGHT);
    for (data, expected) in [
        (json!({"a": good, "b": good}), "has several configurations"),
        (json!({"a": good + "\n]"}), "line"),
    ] {
        let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "data": data});
        let map = saved_as("odd-map.json", map.to_string());
        check(&format!("simulate {FULL_ZONE} {map}"), 2, &[expected]);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_configuration_can_come_from_a_pipe() {
    for line in ["why", "plan", "what-if lose zone=a", "what-if drain -l kubernetes.io/hostname"] {
        let line = format!("{line} {FULL_ZONE} --config /dev/stdin");
        let (reader, mut writer) = io::pipe().unwrap();
        writer.write_all(input(WEIGHT).as_bytes()).unwrap();
        drop(writer);
        Answer::of(program(&line, &[]).current_dir(DATA).stdin(reader));
    }
}

#[test]
fn a_database_keeps_its_name_beside_a_folder_of_that_name() {
    let repository = saved_folder(&[]);
    fs::create_dir_all(format!("{repository}/shop/queue")).unwrap();
    let plan = Answer::of(program("plan shop/queue --demo", &[]).current_dir(repository));
    assert_eq!(plan.warns("write ./shop/queue").stdout, run("plan shop/queue --demo").stdout);
}

#[test]
fn simulate_and_bench_judge_one_namespace() {
    let source = two_namespaces("namespaces.yaml");
    assert_eq!(answer(&format!("simulate {source}"))["databases"], 2);
    assert_eq!(answer(&format!("simulate {source} -n shop"))["databases"], 1);
    let bench = answer(&format!("bench {source} --namespace shop --seeds 1 --compare quorate"));
    assert_eq!(column(&bench["clusters"][0]["databases"], "name"), json!(["shop/orders"]));
    check(&format!("simulate {source} -n shpo"), 2, &["there is no namespace shpo"]);
}

#[test]
fn two_pods_with_one_generate_name_are_two_pods() {
    let pod = "---\nkind: Pod\nmetadata: {generateName: job-}\n\
               spec: {containers: [{name: a, resources: {requests: {cpu: 8}}}]}\n";
    let pods = saved_as("generated.yaml", pod.repeat(2));
    let nodes = experiment("generated-nodes.yaml", POOL);
    assert_eq!(answer(&format!("simulate {nodes} {pods}"))["placed"], 2);
    check(&format!("what-if add {pods} {nodes}"), 0, &["4 more copies of"]);
}

#[test]
#[ignore = "needs more time"]
fn strict_strategies_keep_a_member_pending_also_without_a_timeline() {
    let names = "default-scheduler,kube-scheduler,soft-spread,hard-spread,required";
    let rows = answer(&format!("simulate {FULL_ZONE} --compare {names}"))["compare"].take();
    let titles = json!(["Quorate", "Required", "kube-scheduler", "soft spread", "hard spread"]);
    assert_eq!(column(&rows, "name"), titles);
    assert_eq!(column(&rows, "pending"), json!([0, 1, 0, 0, 1]));

    let listed = format!("{}\ncompare: [{names}]", input(FULL_ZONE));
    assert_eq!(answer(&format!("simulate {}", saved_as("listed.yaml", listed)))["compare"], rows);
    for command in ["simulate", "bench"] {
        check(
            &format!("{command} --demo --compare hard"),
            2,
            &["expected quorate, kube-scheduler"],
        );
    }
}

#[test]
fn the_released_columns_of_the_benchmark_keep_their_positions() {
    let columns = [r#""seed","databasesOnBusiestHost""#, r#""primariesOnBusiestHost","unsafe""#];
    check(&format!("bench {FULL_ZONE} --seeds 1 -o csv"), 0, &columns);
}
