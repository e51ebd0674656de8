//! Members without a pod reach the metrics, and change no decision.

use std::collections::BTreeSet;

use crate::api::{Format, Objects, decode};
use crate::groups::built_in_catalogue;
use crate::placement::{FailureDomains, GroupStanding, Survey, Topology};
use crate::safety::rule_on_eviction;
use crate::snapshot::Snapshot;

fn objects(file: &str) -> Objects {
    let text = std::fs::read_to_string(format!("tests/data/{file}.json")).unwrap();
    decode(&text, Format::Json).unwrap()
}

/// All that the scheduler, the guard and repair read about groups, and how many the metrics count
/// as down.
fn facts(objects: &Objects) -> (Vec<String>, usize) {
    let snapshot = Snapshot::from_objects(objects, Some(built_in_catalogue()));
    let view = snapshot.view();
    let domains = FailureDomains::of(&view, &Topology::default());
    let groups = snapshot.groups().iter().map(|(key, group)| {
        let standing = GroupStanding::of(&view, &domains, key);
        let standing = standing.map(|it| (it.size, it.tolerance, it.serves(), it.gaps));
        format!("{key} {:?} {standing:?}", group.definition().map(|it| group.size(it)))
    });
    let rulings = snapshot.pods().map(|(pod, _)| {
        format!("{} {:?}", pod.key, rule_on_eviction(&view, &domains, pod, &BTreeSet::new()))
    });
    let mut survey = Survey::default();
    let totals = (0..100).find_map(|_| survey.step(&view, &domains, 1, |_, _| {})).unwrap();
    (groups.chain(rulings).collect(), totals.down)
}

#[test]
fn a_deployment_with_missing_pods_changes_no_decision() {
    let mut ceph = objects("evidence/ceph-zone-pool");
    let is_lost = |name: &str| name.contains("mon-a") || name.contains("mon-b");
    ceph.pods.retain(|pod| !is_lost(&pod.metadata.name));
    let (decisions, down) = facts(&ceph);
    ceph.replica_sets.retain(|set| !is_lost(&set.metadata.name));
    assert_eq!((decisions, down - 1), facts(&ceph));
}

#[test]
fn a_database_without_pods_changes_no_decision() {
    let mut stuck = objects("reports/cnpg-no-pod");
    let (decisions, down) = facts(&stuck);
    stuck.custom_resources.retain(|resource| resource.metadata.name != "pg");
    assert_eq!((decisions, down - 1), facts(&stuck));
}
