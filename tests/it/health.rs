//! The audit and `what-if lose` on clusters in which something is down or not known.

#[cfg(feature = "kubernetes")]
mod live;
mod recovery;
mod unlabelled;

use std::path::Path;
use std::process::Output;
use std::sync::atomic::{AtomicUsize, Ordering};

use quorate::placement::ZONE;
use serde_json::{Value, json};

use crate::command::quorate;

/// The objects of a dump, which a test can change.
struct Dump(Vec<Value>);

impl Dump {
    fn read(name: &str) -> Self {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/data/{name}.json"));
        let list: Value = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
        Self(list["items"].as_array().unwrap().clone())
    }

    /// etcd with ledger-0 on a1, ledger-1 on c1 and ledger-2 on b1, in three zones.
    fn spread() -> Self {
        Self::read("inputs/reference").set("ledger-1", "spec.nodeName", json!("c1"))
    }

    /// Sets a field of the last object with this name.
    fn set(mut self, name: &str, path: &str, value: Value) -> Self {
        let object = self.0.iter_mut().rfind(|object| object["metadata"]["name"] == name).unwrap();
        *path.splitn(3, '.').fold(object, |object, field| &mut object[field]) = value;
        self
    }

    fn ready(self, name: &str, status: &str) -> Self {
        self.set(name, "status.conditions", json!([{"type": "Ready", "status": status}]))
    }

    fn without(mut self, names: &[&str]) -> Self {
        self.0.retain(|object| names.iter().all(|name| object["metadata"]["name"] != *name));
        self
    }

    fn run(&self, arguments: &str) -> Output {
        static NEXT: AtomicUsize = AtomicUsize::new(0);
        let name =
            format!("health-{}-{}.json", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed));
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        let list = json!({"apiVersion": "v1", "kind": "List", "items": self.0});
        std::fs::write(&file, list.to_string()).unwrap();

        let arguments: Vec<&str> =
            arguments.split(' ').chain(["--snapshot", file.to_str().unwrap()]).collect();
        let output = quorate(&arguments);
        std::fs::remove_file(file).unwrap();
        output
    }

    fn json(&self, arguments: &str) -> Value {
        serde_json::from_slice(&self.run(&format!("{arguments} -o json")).stdout).unwrap()
    }

    #[track_caller]
    fn check(&self, arguments: &str, expected: &[&str]) {
        let text = words(&self.run(arguments).stdout);
        for part in expected {
            assert!(text.contains(part), "expected {part:?} in: {text}");
        }
    }

    /// The values of `--fail-on` with which the audit fails.
    fn failing(&self) -> Vec<&'static str> {
        let fails = |arguments: &str| self.run(arguments).status.code() == Some(1);
        let mut gates = vec!["risk", "placement", "down", "unknown"];
        gates.retain(|gate| fails(&format!("--fail-on {gate}")));
        assert_eq!(fails("audit"), gates.contains(&"risk"), "risk is the default");
        gates
    }
}

/// The output in one line, with single spaces.
fn words(output: &[u8]) -> String {
    String::from_utf8_lossy(output).split_whitespace().collect::<Vec<_>>().join(" ")
}

/// A dump, a row of its map, a loss, and what this loss does to the database of the row.
const CASES: &str = "\
day-two/all-nodes-gone | ✗ x/trio/members · · · ○○○ has no quorum now | zone=a | down
day-two/fix-node-selector | ✗ f/pinned/pxc ●●● · · zone a | zone=b | serves
day-two/fix-zone-full | ✗ f/full/pxc ● ●● · zone b | zone=b | stops
day-two/one-member-crashloops | ✗ s/sick/pxc ●● × · any of its hosts | zone=b | serves
day-two/only-healthy-member | ✗ s/sick/pxc ●× × · has no quorum now | zone=c | down
day-two/patience | ✗ q/zn/members ● ● · ○ any of its hosts | zone=a | stops
day-two/required-added-later | ✗ q/z0/members ● ● · ○ any of its hosts | zone=a | stops
day-two/required-two-zones | ✗ r/z0/members ● ● ○ any of its hosts | zone=b | stops
day-two/scheduler-gone | ✗ v/v0/servers ● · ● ○ any of its hosts | zone=b | serves
day-two/spread-min-domains | ✗ t/e0/members ● ● · ○ any of its hosts | zone=a | stops
day-two/why-causes | ✗ w/dead/members ● ● × · any of its hosts | zone=a | stops
day-two/zone-down | ✗ q/z0/members ● ● × any of its hosts | zone=a | stops
day-two/zone-down | ✗ q/z0/members ● ● × any of its hosts | zone=c | serves
day-two/zone-down | ✗ p/cc/pxc · ● ×× has no quorum now | zone=c | down
day-two/zone-down-majority-pending | ✗ p/cc/pxc · ● · ○○ has no quorum now | zone=a | down
day-two/zone-full-of-low-priority | ✗ q/z0/members ●● ● · zone a | zone=a | stops
reports/node-powered-off | ✗ coord/locks/ensemble ● ● × · any of its hosts | node=n1 | stops
reports/drain-beside-dead-node | ✗ coord/locks/ensemble ● ● × | node=n1 | stops
reports/vault-sealed | ✗ keys/safe/servers × × × has no quorum now | zone=a | down
reports/sentinels-stuck-in-init | ✗ cache/jobs/sentinel × ● × has no quorum now | zone=a | down
reports/plan-deletes-healthy-voter | ✗ streams/trades/controllers ●● × · | node=a1 | stops
reports/karpenter-one-node | ✗ events/bus/servers ●●● · host big | node=big | stops
reports/longhorn-data-on-one-host | ! keys/safe/servers ● ● ● not known | node=n1 | unknown
reports/longhorn-strict-local | ✓ keys/safe/servers | node=n1 | serves
reports/longhorn-healthy | ✓ keys/safe/servers | node=n1 | serves
inputs/no-custom-resource | ! shop/orders/instances ●● ● · not known | zone=a | unknown
inputs/with-custom-resource | ✗ shop/orders/instances ●● ● · zone a | zone=a | stops
inputs/node-missing | ! shop/ledger/members ● · ×× not known | zone=c | unknown
inputs/node-without-zone | ! shop/ledger/members ● ● · ● not known | zone=a | unknown
inputs/node-without-zone | ! shop/ledger/members ● ● · ● not known | node=a1 | serves
inputs/no-zone | ! shop/ledger/members · · · ●●● not known | zone=a | unknown";

#[test]
#[ignore = "needs an optimized build"]
fn the_map_and_what_if_are_right_about_each_case() {
    for case in CASES.lines() {
        let fields: Vec<&str> = case.split(" | ").collect();
        let [name, row, loss, expected] = fields.try_into().unwrap();
        let dump = Dump::read(name);
        let text = words(&dump.run("audit").stdout);
        assert!(text.contains(row), "{case}: {text}");
        assert_eq!(text.starts_with("No database"), row.starts_with('✓'), "{case}: {text}");

        let database = format!("{:?}", row.split(' ').nth(1).unwrap());
        let answer = dump.json(&format!("what-if lose {loss}"));
        let outcome = [("groups", "stops"), ("down", "down"), ("unknown", "unknown")]
            .into_iter()
            .find(|(field, _)| answer[field].to_string().contains(&database))
            .map_or("serves", |(_, outcome)| outcome);
        assert_eq!(outcome, expected, "{case}: {answer}");
    }
}

#[test]
fn the_output_names_what_is_down_or_missing() {
    for (name, expected) in [
        ("day-two/zone-down", "Down now: zone c. a b c (down)"),
        ("reports/node-powered-off", "Down now: host n3."),
        ("reports/longhorn-data-on-one-host", "only one copy"),
        ("inputs/no-custom-resource", "clusters.postgresql.cnpg.io"),
        ("inputs/node-missing", "nodes a2 and b1 are missing"),
        ("inputs/node-without-zone", "node a2 has no label"),
    ] {
        Dump::read(name).check("audit", &[expected]);
    }

    let error = words(&Dump::read("inputs/only-pods").run("audit").stderr);
    assert!(error.contains("csidrivers,csistoragecapacities"), "{error}");
    assert!(error.contains("placementpolicies"), "{error}");
}

#[test]
fn each_way_to_be_down_uses_up_the_tolerance_and_the_advice_changes_nothing() {
    let spread = Dump::spread;
    let unreachable = json!([{"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}]);
    let time = json!("2026-01-01T00:00:00Z");
    for (dump, reason) in [
        (spread().ready("ledger-0", "False"), "notReady"),
        (spread().ready("ledger-0", "Unknown"), "notReady"),
        (spread().set("ledger-0", "metadata.deletionTimestamp", time), "terminating"),
        (spread().ready("a1", "Unknown"), "nodeNotReady"),
        (spread().set("a1", "spec.taints", unreachable), "nodeNotReady"),
        (spread().without(&["a1"]), "nodeMissing"),
    ] {
        let report = dump.json("audit");
        let group = &report["groups"][0];
        assert_eq!(group["down"], json!({"ledger-0": {"node": "a1", "reason": reason}}));
        assert_eq!((&group["serves"], &group["canLose"]), (&json!(true), &json!(0)), "{reason}");

        let finding = &report["findings"][0];
        assert_eq!(finding["kind"], "membersDown");
        let [step] = &finding["remedy"]["steps"].as_array().unwrap()[..] else {
            panic!("{finding}")
        };
        assert!(step["kind"] == "wait" || step["kind"] == "inspect", "{step}");
    }
}

#[test]
fn a_pod_without_conditions_and_one_that_leaves_after_a_scale_down_are_no_loss() {
    Dump::spread().set("ledger-0", "status", json!({})).check("audit", &["✓ shop/ledger"]);

    let mut dump = Dump::spread();
    let mut leaving = dump.0.iter().find(|object| object["kind"] == "Pod").unwrap().clone();
    leaving["metadata"]["name"] = json!("ledger-3");
    leaving["metadata"]["uid"] = json!("leaving");
    leaving["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
    dump.0.push(leaving);
    assert_eq!(dump.json("audit")["groups"][0]["canLose"], 1);
}

#[test]
fn members_of_one_rack_are_one_loss() {
    // ledger-0 and ledger-3 are the rack r0 of the database.
    let racks = || {
        let mut dump = Dump::spread().set("ledger", "spec.replicas", json!(4));
        let mut fourth = dump.0.iter().find(|object| object["kind"] == "Pod").unwrap().clone();
        fourth["metadata"]["name"] = json!("ledger-3");
        fourth["metadata"]["uid"] = json!("fourth");
        let policy = json!({"apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
            "metadata": {"name": "racks", "namespace": "shop"},
            "spec": {"selector": {"matchLabels": {"app.kubernetes.io/name": "etcd"}},
                "keys": {"rack": "rack"}, "rule": "copies", "replicationFactor": 3, "needed": 2}});
        dump.0.extend([fourth, policy]);
        (0..4).fold(dump, |dump, member| {
            dump.set(
                &format!("ledger-{member}"),
                "metadata.labels.rack",
                json!(format!("r{}", member % 3)),
            )
        })
    };

    for dump in [
        racks().ready("ledger-0", "False"),
        racks().ready("ledger-0", "False").ready("ledger-3", "False"),
        racks().ready("ledger-0", "False").set("ledger-3", "spec.nodeName", json!("")),
    ] {
        dump.check("what-if lose zone=a", &["no database would stop"]);
        dump.check("what-if lose zone=b", &["would have 1 rack left, and needs 2"]);
    }
    racks()
        .ready("ledger-0", "False")
        .ready("ledger-1", "False")
        .check("audit", &["no quorum now"]);
}

#[test]
fn a_cluster_with_one_host_is_not_shown_as_safe_and_fails_no_job() {
    let dump = Dump::spread()
        .without(&["a2", "b1", "c1"])
        .set("ledger-1", "spec.nodeName", json!("a1"))
        .set("ledger-2", "spec.nodeName", json!("a1"));
    dump.check("audit", &["would stop if the only host failed", "! shop/ledger"]);
    assert_eq!(dump.failing(), [""; 0]);
}

#[test]
#[ignore = "needs an optimized build"]
fn fail_on_selects_what_fails_a_job() {
    assert_eq!(Dump::spread().failing(), [""; 0]);
    for (name, expected) in [
        ("inputs/reference", &["risk", "placement"][..]),
        ("reports/node-powered-off", &["risk"]),
        ("reports/vault-sealed", &["down"]),
        ("reports/sentinels-stuck-in-init", &["down"]),
        ("day-two/all-nodes-gone", &["down"]),
        ("day-two/zone-down-majority-pending", &["placement", "down"]),
        ("inputs/node-missing", &["unknown"]),
    ] {
        assert_eq!(Dump::read(name).failing(), expected, "{name}");
    }

    let both = Dump::read("inputs/no-zone").run("--fail-on down,unknown");
    assert_eq!(both.status.code(), Some(1));
}

#[test]
fn a_crash_does_not_hide_a_bad_placement_or_a_missing_member() {
    let crowded = Dump::read("day-two/only-healthy-member");
    assert_eq!(crowded.failing(), ["risk", "placement", "down"]);

    let short = Dump::spread().without(&["ledger-2"]).ready("ledger-0", "False");
    assert_eq!(short.failing(), ["risk", "down"]);
}

#[test]
fn junit_passes_no_database_that_is_down_or_unknown() {
    let sealed = Dump::read("reports/vault-sealed");
    sealed.check("-o junit", &["failures=\"1\"", "<failure type=\"membersDown\""]);
    sealed.check("-o junit --fail-on placement", &["failures=\"0\"", "<skipped"]);

    let unknown = Dump::read("inputs/no-zone");
    unknown.check("-o junit", &["failures=\"0\"", "<skipped"]);
    unknown.check("-o junit --fail-on unknown", &["<failure type=\"incomplete\""]);
}

#[test]
fn control_characters_reach_neither_junit_nor_the_map() {
    let odd = json!("<\u{1b}[2J\0\u{ffff}");
    let dump = Dump::spread()
        .set("ledger-0", "metadata.labels.app.kubernetes.io/instance", odd.clone())
        .set("a1", &format!("metadata.labels.{ZONE}"), odd.clone())
        .set("ledger", "metadata.annotations.quorate.dev/accept", odd);
    for (format, expected) in [("junit", "&lt;\\u001b[2J"), ("text", "<\\u001b[2J")] {
        let text = words(&dump.run(&format!("-o {format}")).stdout);
        assert!(text.contains(expected), "{text}");
        assert!(!text.contains(['\u{1b}', '\0', '\u{ffff}']), "{text:?}");
    }
}

#[test]
fn a_simulation_judges_the_placement_alone() {
    let crashed = Dump::spread().ready("ledger-0", "False");
    crashed.check("simulate -o json", &["\"quorumsLostByOneDomain\": 0"]);
    assert!(Dump::read("inputs/node-missing").run("simulate").status.success());
}

#[test]
fn plan_and_why_show_the_same_health_as_the_audit() {
    let unknown = Dump::read("inputs/node-without-zone");
    unknown.check("plan", &["may be at risk", "node a2 has no label"]);
    unknown.check("why shop/ledger-0", &["! shop/ledger", "node a2 has no label"]);
    Dump::read("day-two/zone-down").check("why q/z0-0", &["✗ q/z0/members ● ● ×"]);
}
