//! The audit judges the counts in the verdicts of `simulate`, on random healthy clusters.

use std::cmp::Ordering;

use quorate::internal::testing::one_in;
use serde_json::{Value, json};

use crate::command::{Dump, saved};
use crate::fix::reader::{list, text};
use crate::triage::clusters::random;

const RIVAL: &str = "{apiVersion: kubescheduler.config.k8s.io/v1, kind: KubeSchedulerConfiguration,
    profiles: [{schedulerName: default-scheduler}]}";

/// What a text says about the databases that one failure would stop.
struct Counts {
    stopped: usize,
    without_redundancy: usize,
}

/// The last number before `words`, in the same sentence. The total of "2 of 9" is skipped.
fn count_before(text: &str, words: &str) -> usize {
    let Some((start, _)) = text.split_once(words) else { return 0 };
    let sentence = start.rsplit(". ").next().unwrap();
    let count =
        sentence.split(" of ").next().unwrap().split(' ').rev().find_map(|word| match word {
            "no" | "No" | "none" => Some(0),
            "only" | "Another" | "another" => Some(1),
            word => word.parse().ok(),
        });
    count.unwrap_or_else(|| panic!("no count before \"{words}\": {text}"))
}

fn opening(dump: &Dump, line: &str) -> String {
    let screen = dump.ask(line).stdout;
    Vec::from_iter(screen.split("\n\n").next().unwrap().split_whitespace()).join(" ")
}

fn audited(dump: &Dump) -> Counts {
    let headline = opening(dump, "audit");
    Counts {
        stopped: count_before(&headline, " would stop"),
        without_redundancy: count_before(&headline, " no redundancy"),
    }
}

/// The same cluster with each pod where the simulation has put it.
fn placed(dump: &Dump, report: &Value) -> Dump {
    let mut dump = Dump(dump.0.clone());
    for pod in dump.all("Pod") {
        let is_same =
            |it: &&Value| ["namespace", "name"].map(|key| it[key] == pod["metadata"][key]);
        if let Some(new) = list(&report["pods"]).find(|it| is_same(it) == [true; 2]) {
            pod["spec"]["nodeName"] = new["node"].clone();
        }
    }
    dump.with("PersistentVolume", |volume| volume["spec"]["nodeAffinity"] = json!(null))
}

fn check(seed: u64, most: usize) {
    // Odd seeds are outages.
    let dump = random(2 * seed, most);
    let today = opening(&dump, "simulate --anew --compare quorate");
    let (_, today) = today.split_once("As they are placed today").unwrap();
    assert_eq!(count_before(today, " would stop"), audited(&dump).stopped, "{seed}: {today}");

    let rival = saved(RIVAL);
    let simulate = |strategy: &str| {
        let report = dump.json(&format!("simulate --anew --seed {seed} --compare {strategy}"));
        assert_eq!(report["pending"], 0, "{seed}");
        (audited(&placed(&dump, &report)), text(&report["verdict"]).to_owned())
    };
    // The report has the pods of the first strategy, and a single file is compared with Quorate.
    let (ours, _) = simulate("quorate");
    let (theirs, verdict) = simulate(&rival);
    let highest = count_before(&verdict, " would stop");
    assert_eq!(highest, ours.stopped.max(theirs.stopped), "{seed}: {verdict}");
    let lowest = ours.stopped.min(theirs.stopped);
    let lowest = if lowest == 0 { "none".to_owned() } else { lowest.to_string() };
    let rest = match ours.stopped.cmp(&theirs.stopped) {
        Ordering::Less => format!(", and {lowest} with Quorate."),
        Ordering::Equal => ": a tie.".to_owned(),
        Ordering::Greater => format!(", and {lowest} with {rival}."),
    };
    assert!(verdict.contains(&rest), "{seed}: {rest} is not in {verdict}");
    let apart = count_before(&verdict, " would have no redundancy");
    assert_eq!([apart; 2], [ours, theirs].map(|it| it.without_redundancy), "{seed}: {verdict}");
}

#[test]
#[ignore = "needs more time"]
fn the_audit_confirms_each_count_in_small_clusters() {
    (0..10).for_each(|seed| check(seed, 10));
}

#[test]
#[ignore = "needs many seeds"]
fn the_audit_confirms_each_count_in_large_clusters() {
    one_in(31).of(10..200).for_each(|seed| check(seed, 60));
}
