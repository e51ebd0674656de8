//! All commands name the same stopped and the same unknown databases.

mod figures;
mod placements;
mod upgrades;
mod warnings;

use std::collections::BTreeSet;
use std::fmt::Debug;

use quorate::internal::analysis::policy_status::{figures, status};
use quorate::internal::api::{Format, decode};
use quorate::internal::groups::built_in_catalogue;
use quorate::internal::placement::{FailureDomains, Topology};
use quorate::internal::snapshot::Snapshot;
use quorate::internal::testing::one_in;
use serde_json::{Value, json};

use self::placements::Placement;
use crate::command::{Answer, Dump, saved, saved_list};

const QUIET_DAY: &str = "{apiVersion: quorate.dev/v1alpha1, kind: Timeline, days: 1}";
const GUESSED: &str = "three/plain";

struct Case {
    placement: Placement,
    dump: Dump,
    infrastructure: String,
    faults: Vec<String>,
}

#[test]
#[ignore = "needs many seeds"]
fn all_commands_agree_on_many_placements() {
    let mut faults = Vec::new();
    for seed in one_in(23).of(0..100) {
        let placement = Placement::draw(seed);
        let mut declared = placement.infrastructure();
        declared["apiVersion"] = json!("quorate.dev/v1alpha1");
        declared["kind"] = json!("Infrastructure");
        let infrastructure = format!("--infrastructure={}", saved(&declared.to_string()));
        let mut case =
            Case { dump: Dump(placement.dump()), placement, infrastructure, faults: Vec::new() };
        case.audit_and_losses();
        case.simulations();
        case.capacity();
        case.policy_status();
        faults.extend(case.faults.iter().map(|fault| format!("seed {seed}, {fault}")));
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().unwrap().iter()
}

/// The databases of these groups.
fn names<'a>(groups: impl Iterator<Item = &'a Value>) -> BTreeSet<String> {
    let groups = groups.map(|group| group.as_str().or(group["group"].as_str()).unwrap());
    groups.map(|group| Vec::from_iter(group.split('/').take(2)).join("/")).collect()
}

impl Case {
    fn ask(&self, command: &str) -> Value {
        self.dump.json(&format!("{command} {}", self.infrastructure))
    }

    fn expect<T: Debug + PartialEq>(&mut self, what: &str, found: T, expected: T) {
        if found != expected {
            self.faults.push(format!("{what}: {found:?}, not {expected:?}"));
        }
    }

    fn expect_verdict(&mut self, what: &str, stopped: BTreeSet<String>, report: &Value) {
        self.expect(what, stopped, self.placement.stopped(false));
        self.expect(what, &report["unknownDatabases"], &json!([GUESSED]));
    }

    fn audit_and_losses(&mut self) {
        let audit = self.ask("audit");
        let stopped = names(items(&audit["findings"]).filter(|found| found["takesQuorum"] == true));
        self.expect_verdict("audit", stopped, &audit);
        let count = self.placement.stopped(false).len();
        let Answer { code, text, .. } = self.dump.ask(&self.infrastructure);
        let says_so = text.starts_with(&format!("{count} of 4 databases would stop"));
        self.expect("headline", (code, says_so), (i32::from(count > 0), count > 0));

        let domains = self.placement.domains();
        for (domain, stopped) in Vec::from_iter(
            domains.map(|(name, lost)| (name, self.placement.stopped_by(lost, false))),
        ) {
            let lost = self.ask(&format!("what-if lose {domain}"));
            self.expect("lose", names(items(&lost["groups"])), stopped);
            self.expect("lose", &lost["unknownDatabases"], &json!([GUESSED]));
        }
    }

    fn simulations(&mut self) {
        let report = self.ask("simulate");
        self.expect_verdict("simulate", names(items(&report["atRisk"])), &report);
        self.expect_verdict("simulate's losses", names(items(&report["lost"])), &report);

        let day = saved(QUIET_DAY);
        let report =
            &self.ask(&format!("simulate --timeline {day} --compare=quorate"))["compare"][0];
        let times = report["existing"].as_object().unwrap().iter();
        let exposed = times.filter(|(_, times)| times["exposedSeconds"] != 0);
        self.expect_verdict("timeline", exposed.map(|(name, _)| name.clone()).collect(), report);
    }

    /// These count safe databases, and one that only may stop is not safe.
    fn capacity(&mut self) {
        let not_safe = self.placement.stopped(true);
        let bench = &self.ask("bench --seeds=1 --compare=quorate")["clusters"][0];
        let bad =
            items(&bench["runs"][0]["orders"]).take(4).filter(|order| order["state"] != "good");
        self.expect("bench", &names(bad.map(|order| &order["like"])), &not_safe);
        self.expect("bench", &bench["unknown"], &json!([GUESSED]));

        let empty = Dump(self.placement.empty_cluster());
        for namespace in ["one", "two", "three"] {
            let own = self.placement.databases.iter().filter(|db| db.namespace == namespace);
            let manifests = saved_list(&Vec::from_iter(own.flat_map(|db| db.manifests())));
            let added = empty.json(&format!("what-if add {manifests} {}", self.infrastructure));
            let is_unsafe = not_safe.iter().any(|name| name.starts_with(namespace));
            let found = (namespace, added["fitSafely"] == 0, items(&added["unknown"]).count() > 0);
            self.expect("add", found, (namespace, is_unsafe, GUESSED.starts_with(namespace)));
        }
    }

    /// The status of the policy with the defaults, which covers all databases.
    fn policy_status(&mut self) {
        let mut objects = self.placement.dump();
        objects.push(json!({
            "apiVersion": "quorate.dev/v1alpha1", "kind": "ClusterPlacementPolicy",
            "metadata": {"name": "defaults"}, "spec": {"patience": "1m"},
        }));
        let objects =
            decode(&json!({"kind": "List", "items": objects}).to_string(), Format::Json).unwrap();
        let snapshot = Snapshot::from_objects(&objects, Some(built_in_catalogue()));
        let declared = serde_json::from_value(self.placement.infrastructure()).unwrap();
        let domains = FailureDomains::of(&snapshot.view(), &Topology::new(&declared).unwrap());
        let policy = &objects.cluster_placement_policies[0].metadata;
        let figures = &figures(&snapshot.view(), &domains)[&policy.key()];
        let status = status(policy, &Default::default(), figures, None, Default::default());

        self.expect("status", names(items(&json!(status.worst))), self.placement.stopped(false));
        self.expect("status", status.at_risk as usize, self.placement.stopped(true).len());
    }
}
