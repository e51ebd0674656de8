//! The first sentences of an answer have to be true for the input: a part of a cluster, a dump that
//! lacks objects, or databases that are down.

use std::path::Path;

use serde_json::Value;

use crate::command::quorate;

const DEMO: &str = "simulations/demo";
const RACKS: &str = "tests/data/placement/racks-scylla.json";

/// Standard output and standard error.
fn run(arguments: &[&str]) -> [String; 2] {
    let output = quorate(arguments);
    [output.stdout, output.stderr].map(|text| String::from_utf8(text).unwrap())
}

/// The output without line breaks.
fn text(arguments: &[&str]) -> String {
    let [text, errors] = run(arguments);
    assert!(errors.is_empty(), "{arguments:?}: {errors}");
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn case(name: &str) -> String {
    format!("tests/data/cases/{name}/dump.json")
}

/// A dump with only some of its objects.
fn part(dump: &str, name: &str, is_kept: impl Fn(&Value) -> bool) -> String {
    let text = std::fs::read_to_string(dump).unwrap();
    let mut dump: Value = serde_json::from_str(&text).unwrap();
    dump["items"].as_array_mut().unwrap().retain(is_kept);
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::write(&file, dump.to_string()).unwrap();
    file.to_str().unwrap().to_owned()
}

#[test]
fn all_commands_ignore_volumes_that_a_dump_lacks() {
    let whole = case("07-cassandra-rack-pdb");
    let pod = "k8ssandra/shop-dc1-r3-sts-0";
    assert!(text(&["why", pod, "--snapshot", &whole]).contains("would fit on 1 of 4 nodes now."));
    for (kinds, missing) in [
        (&["PersistentVolume"][..], "PersistentVolumes"),
        (&["PersistentVolume", "PersistentVolumeClaim"], "PersistentVolumeClaims"),
    ] {
        let dump = part(&whole, &format!("without-{missing}.json"), |one| {
            !kinds.contains(&one["kind"].as_str().unwrap())
        });
        let warning = format!("quorate: {dump} has no {missing}, so the result ignores volumes\n");
        for (command, expected) in [
            (&["why", pod][..], "It would fit on 4 of 4 nodes now."),
            (&["plan", "--commands"], "Move shop-dc1-r3-sts-0 from n3 to n4.\n"),
            (&["what-if", "drain", "n3"], "would complete"),
        ] {
            let [text, errors] = run(&[command, &["--snapshot", &dump]].concat());
            assert_eq!(errors, warning);
            assert!(text.contains(expected), "{text}");
        }
    }
}

#[test]
fn a_waiting_pod_is_not_blamed_on_volumes_that_the_dump_lacks() {
    let whole = "tests/data/placement/restart-zonal-disk.json";
    let dump = part(whole, "no-volumes.json", |one| one["kind"] != "PersistentVolume");
    let [text, errors] = run(&["why", "--snapshot", &dump]);
    assert!(errors.contains("has no PersistentVolumes"), "{errors}");
    assert!(!text.contains("does not exist"), "{text}");
}

#[test]
fn a_pod_that_would_fit_nowhere_has_a_reason() {
    let dump = part(&case("07-cassandra-rack-pdb"), "unlabelled.json", |one| {
        one["metadata"]["name"] != "n3"
    });
    let text = text(&["why", "k8ssandra/shop-dc1-r3-sts-0", "--snapshot", &dump]);
    assert!(text.contains(" It would fit on 0 of 3 nodes now: "), "{text}");
}

#[test]
fn an_answer_about_one_namespace_names_it() {
    let scope = ["--namespace", "shop", "--snapshot", DEMO];
    let lost = text(&[&["what-if", "lose", "zone=b"], &scope[..]].concat());
    let (verdict, next) = lost.split_once(" What happens next").unwrap();
    assert_eq!(verdict, "If zone b (4 hosts) failed, no database in namespace shop would stop.");
    assert!(next.starts_with(" to the 3 lost members"), "{next}");
    assert!(text(&scope).starts_with("1 of 3 databases in namespace shop would stop if"));
    let drained = text(&[&["what-if", "drain", "b1", "b2", "b3", "b4"], &scope[..]].concat());
    assert!(drained.contains("billing/ledger/pxc would stop."), "{drained}");
}

#[test]
fn nothing_reassures_when_all_databases_are_down() {
    let found = text(&["--snapshot", RACKS]);
    let headline = "The only database has no quorum now. h0";
    assert!(found.starts_with(headline), "{found}");
    let needed = "because it needs members in 2 of its own racks.";
    assert!(found.contains(needed), "{found}");
    assert!(found.contains("kubectl describe --namespace s statefulset/sc-dc1-r0"), "{found}");
}

#[test]
fn a_plan_names_databases_that_are_down_and_can_lose_nothing() {
    let two_racks = part(RACKS, "two-racks.json", |one| one["metadata"]["name"] != "sc-dc1-r2");
    let [plan, _] = run(&["plan", "--output", "json", "--snapshot", &two_racks]);
    let plan: Value = serde_json::from_str(&plan).unwrap();
    assert_eq!(plan["remaining"][0]["database"], "s/sc/dc1");
}

#[test]
fn a_plan_counts_databases_and_not_their_parts() {
    let [plan, _] = run(&["plan", "--output", "json", "--snapshot", DEMO]);
    let plan: Value = serde_json::from_str(&plan).unwrap();
    assert_eq!(plan["databases"], 6);
}

#[test]
fn what_a_database_needs_is_not_called_copies_of_its_data() {
    let text = text(&["--snapshot", &case("12-fdb-coordinators")]);
    assert!(text.contains("fails: it needs members on 3 different hosts."), "{text}");
}

#[test]
fn a_drain_shows_that_the_operator_first_replaces_the_primary() {
    let text = text(&["what-if", "drain", "w1", "--snapshot", &case("02-zalando-pdb")]);
    let replaced = "The operator first replaces ie-apps/keycloak-db-0 as the primary.";
    assert!(text.contains(replaced), "{text}");
}

#[test]
#[ignore = "needs an optimized build"]
fn several_failures_are_separated_by_commas_or_spaces() {
    let audit = ["--snapshot", DEMO, "--if-lost"];
    let lose = ["--snapshot", DEMO, "what-if", "lose"];
    for command in [&audit, &lose[..]] {
        for lost in [&["zone=b", "zone=c"][..], &["zone=b,zone=c"]] {
            let text = text(&[command, lost].concat());
            assert!(text.contains("If zone b and zone c (8 hosts) failed, 4 databases"), "{text}");
        }
    }
}

#[test]
fn a_check_of_a_dump_says_what_it_cannot_see() {
    let text = text(&["check", "--snapshot", DEMO]);
    assert!(text.starts_with("Found no problems, but could not check everything."), "{text}");
}

#[test]
fn errors_name_the_mistake_on_one_short_line() {
    for (arguments, expected) in [
        (&["--snapshot", "simulations/demo/nodes.yaml"][..], "nodes.yaml has no pods."),
        (&["--accept", "README.md", "--snapshot", DEMO], "line 3: expected lines such as"),
        (&["check-config", "deploy/rbac.yaml"], "is a dump or a manifest"),
        (&["what-if", "lose", "b", "--snapshot", DEMO], "\"b\": expected KEY=VALUE, such as"),
        (&["fix", "shop/quue", "--snapshot", DEMO], "\"shop/quue\": try shop/queue\n"),
        (&["why", "shop/queue-server", "--snapshot", DEMO], "server\": try shop/queue-server-0, "),
    ] {
        let [text, errors] = run(arguments);
        assert!(text.is_empty() && errors.contains(expected), "{arguments:?}: {errors}");
        assert!(!errors.contains("\\n"), "{errors}");
    }
}
