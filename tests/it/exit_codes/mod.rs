//! Without `--fail-on`, the exit code follows the verdict.

mod laws;
pub mod lives;

use serde_json::json;

use self::lives::{Database, Kind, Stage, ago, cluster};
use crate::audit::folders::{BUDGET, DATABASE, POLICY, WEB};
use crate::command::{Answer, Dump, refused, run, saved, saved_folder};

const CHART: &str = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\n\
                     metadata: {name: orders}\nspec: {chart: {spec: {chart: postgresql}}}\n";

fn case(name: &str) -> Dump {
    Dump::of(&format!("defaults/{name}"))
}

/// Follows the last lines of the screen until the command passes, and returns the keys.
fn accept_all(dump: &Dump, command: &str) -> Vec<String> {
    let mut keys: Vec<String> = Vec::new();
    loop {
        let file = saved(&String::from_iter(keys.iter().map(|key| format!("{key}: known\n"))));
        let answer = dump.ask(&format!("{command} --accept {file}"));
        if answer.code == 0 {
            answer.omits("Exit code 1");
            return keys;
        }
        let key = answer.says("Exit code 1 for").text.rsplit_once("put \"").unwrap().1;
        let key = key.split_once(": REASON").unwrap().0.to_owned();
        assert!(!keys.contains(&key), "{key} does not help: {answer}");
        keys.push(key);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_bad_answer_fails_and_says_why_and_how_to_accept_it() {
    for (name, command, reason, key) in [
        ("one-down", "audit", "a risk (db/orders)", "db/orders"),
        ("down", "audit", "an outage (db/orders)", "db/orders"),
        ("no-primary", "audit", "an outage (db/orders)", "db/orders"),
        ("single", "what-if upgrade", "a blocked drain (db/wiki)", "db/wiki"),
        ("single", "what-if drain n1", "a blocked drain (db/wiki)", "db/wiki"),
        ("emptydir", "what-if upgrade", "a loss of data (db/postgres)", "lost-data:db/postgres"),
        ("emptydir", "what-if drain n1", "a loss of data (db/postgres)", "lost-data:db/postgres"),
    ] {
        let dump = case(name);
        dump.ask(command).exits(1).says(&format!("Exit code 1 for {reason}."));
        dump.ask(&format!("{command} -o json")).exits(1);
        dump.ask(&format!("{command} --fail-on none")).exits(0).omits("xit code");
        assert_eq!(accept_all(&dump, command), [key], "{name}: {command}");
    }
}

#[test]
#[ignore = "needs more time"]
fn a_good_answer_passes() {
    for command in ["audit", "what-if upgrade", "what-if drain n1"] {
        case("healthy").ask(command).exits(0).omits("xit code");
    }
    case("single").ask("audit").exits(0);
}

#[test]
#[ignore = "needs more time"]
fn the_flag_replaces_the_default() {
    case("down").ask("audit --fail-on risk").exits(0);
    case("no-primary").ask("audit --fail-on down").exits(1);
    case("single").ask("what-if upgrade --fail-on stop").exits(0);
    case("single").ask("what-if drain n1 --fail-on lost-data").exits(0);
    refused("audit --demo --fail-on none,risk", &[]).says("none cannot be combined");
}

#[test]
fn the_headline_counts_the_databases_without_a_primary() {
    case("no-primary")
        .ask("audit")
        .starts_with("1 of 2 databases has no working primary. No other");
}

#[test]
fn junit_fails_when_the_command_does() {
    let folder = saved_folder(&[("release.yaml", CHART)]);
    let junit =
        ["down", "no-primary", "one-down", "single"].map(|it| case(it).ask("audit -o junit"));
    for answer in junit.iter().chain([&run("audit -o junit --example-hosts", &[&folder])]) {
        answer.says_if(answer.code == 1, "<failure");
    }
}

#[test]
fn an_input_of_which_nothing_was_judged_fails() {
    let audit = |files: &[_]| run("audit --example-hosts --manifests", &[&saved_folder(files)]);
    audit(&[("release.yaml", CHART)]).exits(1).says("Exit code 1 for an input of which nothing");
    audit(&[("release.yaml", CHART), ("pg.yaml", DATABASE)]).exits(0);
    audit(&[("web.yaml", WEB)]).exits(0).says("Found no databases");
}

#[test]
fn a_forecast_does_not_pass_without_a_budget_that_has_a_mistake() {
    let budget = BUDGET.replace("minAvailable: 1", "minAvailable: [1]");
    let folder = saved_folder(&[("pg.yaml", DATABASE), ("budget.yaml", &budget)]);
    refused("what-if upgrade --example-hosts", &[&folder]).says("minAvailable");
}

#[test]
#[ignore = "needs more time"]
fn a_forecast_fails_if_it_ignores_a_policy_of_a_file() {
    let policy = saved(&format!("{POLICY}  rule: majorty\n"));
    for command in ["what-if drain n1", "what-if upgrade"] {
        let ask = |flags| run(&format!("{command} {flags}"), &[&case("healthy").file(), &policy]);
        ask("").exits(1).says("Exit code 1 for an ignored policy");
        ask("--fail-on none").exits(0);
    }
}

#[test]
fn an_annotation_accepts_a_weakness_but_no_later_outage() {
    let annotated = |name| {
        let accept = json!({"quorate.dev/accept": "known"});
        case(name).with("Cluster", |it| it["metadata"]["annotations"] = accept.clone())
    };
    annotated("one-down").ask("audit").exits(0);
    annotated("single").ask("what-if drain n1").exits(0).says("Accepted: db/wiki (known)");
    for name in ["down", "no-primary"] {
        annotated(name).ask("audit").exits(1);
        annotated(name).ask("audit -o junit").exits(1).says("<failure").omits("<skipped");
    }
}

#[test]
fn a_database_without_any_volume_passes_and_says_that_it_has_not_started() {
    let etcd = Database::new("etcd", Kind::Parallel("etcd"), &[0, 1, 2]);
    let dump =
        cluster(&[Database { stages: vec![Stage::Refused; 3], old: 0, minutes: 60, ..etcd }]);
    dump.ask("audit").exits(0).says("shop/etcd has not started yet").omits("✓");
}

#[test]
fn accepting_a_database_does_not_accept_the_loss_of_its_data() {
    let accept = saved("db/postgres: has one member");
    case("emptydir").ask(&format!("what-if drain n1 --accept {accept}")).exits(1);
    let losses = case("emptydir").json("what-if drain n1")["losesData"].to_string();
    assert!(losses.contains("db/postgres") && losses.contains("emptyDir"), "{losses}");
    case("emptydir").ask("what-if drain n2").exits(0);
}

#[test]
fn a_drain_fails_for_the_stop_of_a_replicated_database_but_not_for_a_restart() {
    let etcd = |hosts: &[usize]| cluster(&[Database::new("etcd", Kind::Ordered("etcd"), hosts)]);
    etcd(&[0, 0, 1]).ask("what-if drain n0").exits(1).says("an outage (shop/etcd)");
    assert_eq!(accept_all(&etcd(&[0, 0, 1]), "what-if drain n0"), ["shop/etcd"]);
    etcd(&[0]).ask("what-if drain n0").exits(0);
    etcd(&[0]).ask("what-if drain n0 --fail-on stop").exits(1);
}

#[test]
fn a_drain_that_hangs_for_no_database_can_be_accepted() {
    let mut dump = case("healthy");
    let web = dump.copy("Pod", "", "web");
    web["metadata"] = json!({"name": "web", "namespace": "web", "uid": "web"});
    web["spec"] = json!({"nodeName": "n1", "containers": [{"name": "web", "image": "web"}]});
    assert_eq!(accept_all(&dump, "what-if drain n1"), ["web/web"]);
}

/// A CloudNativePG without a primary, whose operator has chosen `to` so many minutes ago.
fn switchover(size: usize, to: &str, minutes: i64, phase: &str) -> Dump {
    let hosts = Vec::from_iter(0..size);
    let mut dump = cluster(&[Database::new("pg", Kind::CloudNativePg, &hosts)]);
    dump.get("Pod", "pg-1")["metadata"]["labels"]["cnpg.io/instanceRole"] = json!("unhealthy");
    dump.get("Cluster", "pg")["status"] = json!({
        "currentPrimary": "pg-1", "targetPrimary": to, "targetPrimaryTimestamp": ago(minutes),
        "phase": phase,
    });
    dump
}

#[test]
#[ignore = "needs more time"]
fn only_a_switchover_under_way_excuses_a_missing_primary() {
    const SWITCHING: &str = "Switchover in progress";
    let passes = |answer: Answer| _ = answer.exits(0).says("switchover is under way").omits("✓");
    for size in [2, 3] {
        let dump = switchover(size, "pg-2", 1, SWITCHING);
        passes(dump.ask("audit"));
        passes(dump.clone().ready("pg-1", "False").ask("audit"));
        passes(run("audit", &[&saved(&dump.ask("dump").stdout)]));
        passes(
            switchover(size, "pg-2", 1, SWITCHING)
                .set("pg", "status.currentPrimary", json!("pg-2"))
                .ask("audit"),
        );
        dump.ask("audit --fail-on unknown").exits(1);

        dump.ready("pg-2", "False").ask("audit").exits(1);
        switchover(size, "pg-2", 20, SWITCHING).ask("audit").exits(1);
        switchover(size, "pg-2", 1, "Failing over").ask("audit").exits(1);
        switchover(size, "pending", 1, "").ask("audit").exits(1);
        switchover(size, "pg-1", 1, "").ask("audit").exits(1);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_member_that_does_not_come_fails() {
    let audit = |kind, old, stages: &[Stage], minutes| {
        let hosts = Vec::from_iter(0..stages.len());
        let new = Database { stages: stages.to_vec(), ..Database::new("db", kind, &hosts) };
        cluster(&[Database { old, minutes, ..new }]).ask("audit").code
    };
    for (kind, old) in [(Kind::CloudNativePg, 1), (Kind::Ordered("mongo"), 0)] {
        let joins = |stage, minutes| audit(kind, old, &[Stage::Ready, stage], minutes);
        assert_eq!(joins(Stage::Starting, 1), 0, "{kind:?}");
        assert_eq!(joins(Stage::Starting, 60), 1, "{kind:?}");
        assert_eq!(joins(Stage::Crashing, 1), 1, "{kind:?}");
    }
    for (stage, minutes, code) in [
        (Stage::Absent, 60, 1),
        (Stage::Refused, 1, 1),
        (Stage::Pending, 1, 0),
        (Stage::Pending, 60, 1),
        (Stage::Filling, 300, 0),
    ] {
        assert_eq!(
            audit(Kind::CloudNativePg, 1, &[Stage::Ready, stage], minutes),
            code,
            "{stage:?}"
        );
    }
}

#[test]
fn a_new_database_that_is_badly_placed_fails() {
    let etcd = Database::new("etcd", Kind::Parallel("etcd"), &[0, 0, 1]);
    let stages = vec![Stage::Starting; 3];
    cluster(&[Database { stages, old: 0, ..etcd }]).ask("audit").exits(1);
}
