//! What a new user tries first: comparisons, the reason for one decision, and the help.

use serde_json::{Value, json};

use super::{answer, check, experiment, run, written};

const DATA: &str = "../first-hour";

fn text(line: &str) -> String {
    String::from_utf8(run(line).stdout).unwrap()
}

fn verdict(line: &str) -> String {
    let verdict = answer(line)["verdict"].as_str().unwrap().to_owned();
    let first = verdict.split(". ").next().unwrap();
    assert!(first.split_whitespace().count() <= 25, "{verdict}");
    verdict
}

#[test]
fn a_comparison_shows_what_differs_and_names_the_winner() {
    let line =
        format!("simulate {DATA}/mongodb-fleet.yaml --compare {DATA}/no-copysets.yaml,quorate");
    let expected = "Quorate is best by fatal pairs: 25.0% of host pairs would stop a database, \
                    against 66.7% with";
    assert!(verdict(&line).starts_with(expected), "{}", verdict(&line));
    let table = text(&line);
    assert!(table.contains("fatal pairs") && !table.contains(" memory\n"), "{table}");
    assert!(verdict(&format!("{line} --seeds 3")).starts_with("Quorate is best"));
}

#[test]
fn short_forms_have_primaries() {
    let rival = format!("{DATA}/no-primary-balance.yaml");
    let report =
        answer(&format!("simulate {DATA}/postgresql-fleet.yaml --compare {rival},quorate"));
    let primaries = |row: usize| &report["compare"][row]["primaries"];
    assert_eq!(primaries(1)["total"], 18);
    assert!(primaries(1)["max"].as_u64() < primaries(0)["max"].as_u64(), "{report}");

    let engines = ["mongodb", "redis", "valkey", "etcd", "mariadb"];
    let databases = engines.map(|engine| json!({"engine": engine}));
    let fields = format!("{}\ndatabases: {}", super::POOL, json!(databases));
    let report = answer(&format!("simulate {}", experiment("primaries.yaml", &fields)));
    assert_eq!(report["primaries"]["total"], 3);
}

#[test]
fn databases_that_can_lose_no_member_are_counted_apart() {
    let fields = "pools: [{name: db, zones: {a: 1, b: 1, c: 1}, cpu: 8, memory: 32Gi}]
databases: [{engine: etcd}, {engine: postgresql, size: 1, count: 2}]";
    let line = format!("simulate {}", experiment("fragile.yaml", fields));
    let expected = "2 of 3 databases can lose no member. No single failure would stop the others";
    assert!(verdict(&line).starts_with(expected), "{}", verdict(&line));
    assert_eq!(answer(&line)["fragile"], 2);
}

#[test]
fn pending_pods_of_a_scale_step_are_reported() {
    let fields = "pools: [{name: db, zones: {a: 1, b: 1, c: 1}, cpu: 1, memory: 8Gi}]
databases: [{engine: etcd}]
scale: [{namespace: default, statefulSet: etcd-0, replicas: [5]}]";
    let line = format!("simulate {}", experiment("scaled.yaml", fields));
    check(&line, 0, &["2 of 5 pods stay Pending"]);
}

#[test]
fn taints_and_tolerations_that_the_api_server_refuses_are_errors() {
    let add = |cluster: &str| format!("what-if add {DATA}/etcd.yaml --snapshot {cluster}");
    check(&add(&format!("{DATA}/taint-typo.yaml")), 2, &["pools[1].taints[0].effect"]);
    let mended =
        super::input(&format!("{DATA}/taint-typo.yaml")).replace("NoShedule", "NoSchedule");
    assert_eq!(answer(&add(&written("taint.yaml", &mended)))["fit"], 2);

    let nodes = "nodes: [{name: db, count: 1, allocatable: {cpu: 1}, taints: ";
    for (fields, field) in [
        (format!("{nodes}[{{key: a}}]}}]"), "nodes[0].taints[0].effect"),
        (format!("{nodes}[{{key: a b, effect: NoExecute}}]}}]"), "nodes[0].taints[0].key"),
        (
            "databases: [{engine: etcd, tolerations: [{key: a, operator: Exist}]}]".to_owned(),
            "databases[0].tolerations[0].operator",
        ),
    ] {
        check(&format!("simulate {}", experiment("bad-taint.yaml", &fields)), 2, &[field]);
    }
}

#[test]
fn the_output_says_that_sizes_are_allocatable() {
    let line = format!("what-if add {DATA}/postgresql.yaml --snapshot {DATA}/cluster.yaml");
    check(
        &line,
        0,
        &["4 more of postgresql.yaml fit safely", "allocatable, with nothing reserved"],
    );
}

#[test]
fn what_if_add_takes_whatever_describes_pods() {
    let cluster = "pools: [{name: db, zones: {a: 1}, cpu: 7, memory: 8Gi}]";
    let cluster = experiment("one-node.yaml", cluster);
    let spec = json!({"containers": [{"name": "app", "resources": {"requests": {"cpu": "1"}}}]});
    let template = json!({"spec": spec});
    for (kind, version, spec, fit) in [
        ("ReplicaSet", "apps/v1", json!({"replicas": 3, "template": template}), 2),
        ("Job", "batch/v1", json!({"parallelism": 2, "template": template}), 3),
        ("Pod", "v1", spec, 7),
    ] {
        let object =
            json!({"apiVersion": version, "kind": kind, "metadata": {"name": "app"}, "spec": spec});
        let file = written(&format!("add-{kind}.json"), &object.to_string());
        assert_eq!(
            answer(&format!("what-if add {file} --snapshot {cluster}"))["fit"],
            fit,
            "{kind}"
        );
    }
}

#[test]
#[ignore = "needs an optimized build"]
fn the_verdict_of_a_month_is_one_short_sentence() {
    let verdict = verdict(&format!("simulate {DATA}/cluster.yaml --timeline {DATA}/month.yaml"));
    assert!(verdict.contains("your databases are stopped"), "{verdict}");
    assert!(verdict.ends_with(" 1 database may be at risk."), "{verdict}");
}

#[test]
fn a_loss_names_a_guessed_database_once_and_has_one_recommendation() {
    let text =
        text(&format!("what-if lose zone=eu-west-1a --snapshot {DATA}/cluster.yaml --find-nodes"));
    assert_eq!(text.matches("Not known: the rule of sessions-0 is a guess.").count(), 1, "{text}");
    assert_eq!(text.matches("nodes to add").count(), 1, "{text}");
    assert!(!text.contains("--ask"), "an experiment cannot be asked: {text}");
}

#[test]
fn a_decision_has_a_plain_reason_and_a_column_for_each_score_that_differs() {
    let line = "simulate ../../../simulations/small.yaml --why etcd-0-2";
    check(line, 0, &["on db-c-0, because zones a and b already have a member."]);

    let line = format!("simulate {DATA}/cluster.yaml --why orders-1-1");
    check(&line, 0, &["because zone eu-west-1", "NodeResourcesFit gives"]);
    let text = text(&line);
    let header = text.lines().find(|line| line.contains("best nodes")).unwrap();
    assert!(header.contains("NodeResourcesFit") && !header.contains("TaintToleration"), "{text}");

    // kube-scheduler does not know the database.
    let rival = self::text(&format!("{line} --compare kube-scheduler"));
    assert!(rival.starts_with("kube-scheduler placed") && !rival.contains("because"), "{rival}");
}

#[test]
fn why_shows_the_recorded_scores_and_what_it_assumes() {
    let mut dump: Value = serde_json::from_str(&super::input("healthy.json")).unwrap();
    let items = dump["items"].as_array_mut().unwrap();
    let pod = items.iter_mut().find(|item| item["kind"] == "Pod").unwrap();
    let reasons =
        json!({"nodes": 6, "feasible": 2, "total": 1420, "scores": {"NodeResourcesFit": 1420}});
    pod["metadata"]["annotations"] = json!({"quorate.dev/reasons": reasons.to_string()});
    let name = ["namespace", "name"].map(|part| pod["metadata"][part].as_str().unwrap()).join("/");
    let line = format!("why {name} -v --snapshot {}", written("recorded.json", &dump.to_string()));

    check(&line, 0, &["assumes the default configuration", "NodeResourcesFit 1420"]);
    assert!(!text(&format!("{line} --config {DATA}/weight.yaml")).contains("assumes the default"));
}

#[test]
#[cfg(feature = "kubernetes")]
fn the_help_fits_a_screen_and_starts_with_the_main_job() {
    let help = text("--help").replace(env!("CARGO_BIN_EXE_quorate"), "quorate");
    assert!(help.lines().count() <= 24 && help.lines().all(|line| line.len() <= 80), "{help}");
    let commands = help.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    assert_eq!(commands.take(3).collect::<Vec<_>>(), ["run", "simulate", "bench"]);
    assert!(help.contains("Other commands: dump, presets"), "{help}");
}
