//! Runs the commands that read a cluster with the dumps of `tests/data/cases`.

use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::command::quorate;

const COLUMNS: usize = 80;

const TIKV: &str = "tests/data/cases/11-tikv-two-zones/dump.json";

fn cases() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/cases");
    let cases = std::fs::read_dir(folder).unwrap().map(|case| case.unwrap().path());
    let dumps = cases.map(|case| case.join("dump.json")).filter(|dump| dump.is_file());
    dumps.collect()
}

/// The text and the exit code.
fn run(arguments: &[&str]) -> (String, i32) {
    let output = quorate(arguments);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(errors.is_empty(), "{arguments:?}: {errors}");
    (String::from_utf8(output.stdout).unwrap(), output.status.code().unwrap())
}

fn json(arguments: &[&str]) -> Value {
    let (text, _) = run(&[arguments, &["--output", "json"]].concat());
    serde_json::from_str(&text).unwrap()
}

#[test]
#[ignore = "needs an optimized build"]
fn text_fits_80_columns_and_commands_stay_on_one_line() {
    let dumps = cases();
    assert!(dumps.len() > 20, "{}", dumps.len());
    let mut copied = 0;
    for dump in dumps {
        let dump = dump.to_str().unwrap();
        let commands = [
            &[][..],
            &["why"],
            &["plan"],
            &["plan", "--commands"],
            &["check"],
            &["--verbose"],
            &["simulate", "--verbose"],
        ];
        for command in commands {
            let arguments = [command, &["--snapshot", dump]].concat();
            let (text, code) = run(&arguments);
            assert!(code == 0 || code == 1, "{arguments:?}: {code}");
            for line in text.lines().filter(|line| line.chars().count() > COLUMNS) {
                // Only a command is longer, so that it can be copied.
                let words = line.split_whitespace().filter(|word| *word != "{");
                let is_command = words.take(2).any(|word| {
                    ["kubectl", "quorate", "echo"].iter().any(|program| word.ends_with(program))
                });
                assert!(is_command, "{arguments:?}: {line}");
                copied += 1;
            }
        }
    }
    assert!(copied > 20, "{copied}");
}

#[test]
fn a_printed_command_works_when_it_is_copied() {
    let (text, code) = run(&["--snapshot", "simulations/demo", "-n", "billing"]);
    assert_eq!(code, 1);
    assert!(text.starts_with("The only database in namespace billing would stop"), "{text}");
    let copied = text.lines().find_map(|line| line.split_once("quorate fix ")).unwrap().1;
    let fix = |copied: &str| {
        run(&["fix"].into_iter().chain(copied.split_whitespace()).collect::<Vec<_>>())
    };
    let (outline, _) = fix(copied);
    let (text, code) =
        fix(outline.lines().find_map(|line| line.split_once("quorate fix ")).unwrap().1);
    assert_eq!(code, 0);
    let patch = "kubectl patch --namespace billing perconaxtradbcluster.pxc.percona.com ledger";
    assert!(text.contains(patch), "{text}");
}

#[test]
fn a_missing_member_leads_to_the_reason_why_it_waits() {
    let dump = "tests/data/cases/10-scylla-cleanup/dump.json";
    let pod = "scylla/sct-cluster-us-east1-r1-3";
    for command in [&[][..], &["fix", "sct-cluster"], &["plan"]] {
        let (text, _) = run(&[command, &["--snapshot", dump]].concat());
        assert!(text.contains(&format!("quorate why {pod} --snapshot {dump}")), "{text}");
    }
    assert!(run(&["why", pod, "--snapshot", dump]).0.contains(" waits: "));
}

#[test]
fn fix_shows_each_change_that_a_database_needs() {
    let dump = "tests/data/cases/26-strimzi-controllers-together/dump.json";
    let fix = ["fix", "streams/orders", "--snapshot", dump];
    let answer = json(&fix);
    let changes = answer["changes"].as_array().unwrap().iter();
    let found: Vec<_> = changes
        .map(|change| (&change["finding"]["severity"], &change["finding"]["group"]))
        .map(|(severity, group)| (severity.as_str().unwrap(), group.as_str().unwrap()))
        .collect();
    assert_eq!(
        found,
        [
            ("critical", "streams/orders/controllers"),
            ("medium", "streams/orders/brokers"),
            ("low", "streams/orders/brokers")
        ]
    );
    let (text, _) = run(&fix);
    assert!(text.starts_with("streams/orders has 3 problems, the worst first.\n"), "{text}");
    let repairs = text.matches("To repair it:").count();
    assert_eq!(repairs, 3, "{text}");
}

#[test]
fn the_first_line_counts_databases_that_can_lose_no_member() {
    let (text, code) = run(&["--snapshot", "tests/data/cases/03-cnpg-single/dump.json"]);
    assert_eq!(code, 0);
    assert!(text.starts_with("3 of 4 databases would stop if one of their hosts failed"), "{text}");
}

#[test]
fn what_if_lose_names_the_databases_that_stop() {
    let lost = json(&["what-if", "lose", "zone=gh", "--snapshot", TIKV]);
    assert_eq!(lost["schema"], "quorate.dev/what-if/v1");
    assert_eq!(lost["groups"][0]["group"], "infra/zebra/tikv");
    let lost = json(&["what-if", "lose", "zone=xr", "--snapshot", TIKV]);
    assert_eq!(lost["groups"], serde_json::json!([]));
    let output = quorate(&["what-if", "lose", "zone=nowhere", "--snapshot", TIKV]);
    assert_eq!(output.status.code(), Some(2));
}

#[test]
fn what_if_drain_names_the_pods_that_leave_and_what_blocks_them() {
    let drain = json(&["what-if", "drain", "xr-0", "--snapshot", TIKV]);
    let step = &drain["nodes"][0]["steps"][0];
    assert_eq!(step["members"], serde_json::json!(["infra/zebra-pd-0", "infra/zebra-tikv-0"]));
    assert_eq!(drain["nodes"][0]["blocked"], serde_json::json!([]));
    let blocked = "tests/data/cases/03-cnpg-single/dump.json";
    let (text, _) = run(&["what-if", "drain", "ip-11", "--snapshot", blocked]);
    assert!(text.starts_with("kubectl drain ip-11 would not complete."), "{text}");
}

#[test]
fn accepted_findings_do_not_fail_a_ci_job() {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("accepted.yaml");
    std::fs::write(&file, "infra/zebra/tikv: moves in March\n").unwrap();
    let accept = ["--snapshot", TIKV, "--accept", file.to_str().unwrap()];
    let (text, code) = run(&accept);
    assert_eq!(code, 0);
    assert!(text.contains("Accepted: infra/zebra/tikv: moves in March"), "{text}");
    let (text, code) = run(&[&accept[..], &["--output", "junit"]].concat());
    assert_eq!(code, 0);
    assert!(text.contains("<skipped message=\"moves in March\"/>"), "{text}");
    let (text, code) = run(&["--snapshot", TIKV, "--output", "junit"]);
    assert_eq!(code, 1);
    assert!(text.contains("failures=\"1\""), "{text}");
}

#[test]
fn an_annotation_accepts_the_findings_of_its_database() {
    let text = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(TIKV)).unwrap();
    let mut dump: Value = serde_json::from_str(&text).unwrap();
    let objects = dump["items"].as_array_mut().unwrap();
    let cluster = objects.iter_mut().find(|one| one["kind"] == "TidbCluster").unwrap();
    cluster["metadata"]["annotations"]["quorate.dev/accept"] = "moves in March".into();
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("annotated.json");
    std::fs::write(&file, dump.to_string()).unwrap();
    let report = json(&["--snapshot", file.to_str().unwrap()]);
    assert_eq!(report["accepted"][0]["reason"], "moves in March");
    assert_eq!(report["accepted"][0]["kind"], "quorumInDomain");
}

#[test]
fn sarif_has_a_result_for_each_finding() {
    let (text, _) = run(&["--snapshot", TIKV, "--output", "sarif"]);
    let sarif: Value = serde_json::from_str(&text).unwrap();
    assert_eq!(sarif["version"], "2.1.0");
    let results = sarif["runs"][0]["results"].as_array().unwrap();
    let rules = sarif["runs"][0]["tool"]["driver"]["rules"].as_array().unwrap();
    let report = json(&["--snapshot", TIKV]);
    assert_eq!(results.len(), report["findings"].as_array().unwrap().len());
    for result in results {
        let rule = rules.iter().find(|rule| rule["id"] == result["ruleId"]).unwrap();
        for field in ["shortDescription", "fullDescription", "help"] {
            assert!(rule[field]["text"].is_string(), "{rule}");
        }
        assert_eq!(result["locations"][0]["physicalLocation"]["region"]["startLine"], 1);
        let fingerprint = &result["partialFingerprints"]["primaryLocationLineHash"];
        let same = results
            .iter()
            .filter(|one| one["partialFingerprints"] == result["partialFingerprints"]);
        assert!(fingerprint.is_string() && same.count() == 1, "{result}");
    }
}

#[test]
fn check_finds_pods_whose_scheduler_nobody_runs() {
    let text = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(TIKV)).unwrap();
    let mut dump: Value = serde_json::from_str(&text).unwrap();
    let objects = dump["items"].as_array_mut().unwrap();
    let pod = objects.iter_mut().find(|one| one["metadata"]["name"] == "zebra-tikv-0").unwrap();
    pod["spec"]["nodeName"] = Value::Null;
    pod["spec"]["schedulerName"] = "stork".into();
    pod["status"] = serde_json::json!({"phase": "Pending"});
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("unserved.json");
    std::fs::write(&file, dump.to_string()).unwrap();
    let (text, code) = run(&["check", "--snapshot", file.to_str().unwrap()]);
    assert_eq!(code, 1);
    assert!(text.contains("no scheduler named stork runs"), "{text}");
    assert_eq!(run(&["check", "--snapshot", TIKV]).1, 0);
}

#[test]
fn the_page_of_a_simulation_compares_quorate_with_kube_scheduler() {
    let (page, code) = run(&["simulate", "simulations/quickstart", "--output", "html"]);
    assert_eq!(code, 0);
    let headline =
        "Quorate is best by single failures: one failure would stop 1 of 5 databases, against 3";
    assert!(page.contains(headline), "{}", page.chars().take(2000).collect::<String>());
}

#[test]
fn shells_and_man_get_their_files_from_the_commands() {
    for shell in ["bash", "zsh", "fish"] {
        let (script, _) = run(&["completion", shell]);
        assert!(script.contains("what-if"), "{shell}");
    }
    let (page, _) = run(&["man"]);
    assert!(page.starts_with(".ie") || page.contains(".TH quorate"), "{page}");
}

#[test]
fn a_drain_names_the_databases_that_are_down_while_their_only_pod_moves() {
    let text = std::fs::read_to_string("tests/data/cases/03-cnpg-single/dump.json").unwrap();
    let mut dump: Value = serde_json::from_str(&text).unwrap();
    dump["items"].as_array_mut().unwrap().retain(|item| item["kind"] != "PodDisruptionBudget");
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("drained.json");
    std::fs::write(&file, dump.to_string()).unwrap();
    let report = json(&["what-if", "drain", "ip-10", "--snapshot", file.to_str().unwrap()]);
    assert_eq!(report["stops"], serde_json::json!([]));
    let interrupted = ["bank/notices-db/instances", "bank/parcels-db/instances"];
    assert_eq!(report["interrupted"], serde_json::json!(interrupted));
}

#[test]
fn a_member_on_a_local_disk_first_needs_a_volume_elsewhere() {
    let (text, _) = run(&["fix", "infra/zebra", "--commands", "--snapshot", TIKV]);
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let volume = "create a PersistentVolume of class local-storage for zebra-tikv-2 on ";
    let (_, after) = text.split_once(volume).unwrap();
    assert!(after.contains("No member can move now") && !text.contains("kubectl"), "{text}");
}

#[test]
fn a_namespace_that_does_not_exist_is_an_error() {
    let output = quorate(&["-n", "nosuch", "--snapshot", "simulations/demo"]);
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2));
    assert!(error.contains("there is no namespace nosuch in simulations/demo"), "{error}");
}
