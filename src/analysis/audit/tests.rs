//! Tests of the audit's findings on small clusters.

use super::report::LevelReport;
use super::*;
use crate::api::{self, Objects};
use crate::groups::{Catalogue, built_in};
use crate::placement::{Declaration, RACK, ZONE};
use crate::plugins::registry;
use crate::snapshot::Snapshot;
use crate::testing::storage::{claim, volume};
use crate::testing::{node, pod};

const PRESET: &str = "
name: ledger-operator
title: Ledger
parts:
- name: servers
  match: {matchLabels: {app: ledger}}
  cluster: ledger/cluster
  initialPrimary: ordinal0
  rule: majority
  why: the servers elect by majority
  remedy: {spread: {field: spec.topologySpreadConstraints}, replicas: spec.members, resizes: true}
scheduler: {field: spec.schedulerName}
defaultPlacement: none
customResource: {group: ledger.example, kind: Ledger}
verified: {by: source, release: v1}
";

fn preset() -> Preset {
    Preset::parse("ledger-operator", PRESET).unwrap()
}

/// Builds a node for each tuple of name, zone and rack.
fn nodes(places: &[(&str, &str, &str)]) -> Vec<api::Node> {
    let built = places
        .iter()
        .map(|(name, zone, rack)| node(name).labels(&[(ZONE, zone), (RACK, rack)]).build());
    built.collect()
}

/// Builds the pods of the StatefulSet `books`, one on each of these nodes.
fn ledger(hosts: &[&str]) -> Vec<Pod> {
    let pods = hosts.iter().enumerate().map(|(ordinal, host)| {
        let labels = [("app", "ledger"), ("ledger/cluster", "books")];
        let pod = pod(&format!("books-{ordinal}")).labels(&labels);
        pod.owner("StatefulSet", "books").claim(&format!("data-{ordinal}")).on(host).build()
    });
    pods.collect()
}

fn six_nodes() -> Vec<api::Node> {
    nodes(&[
        ("a1", "a", "r1"),
        ("a2", "a", "r2"),
        ("b1", "b", "r1"),
        ("b2", "b", "r2"),
        ("c1", "c", "r1"),
        ("c2", "c", "r2"),
    ])
}

fn cluster(nodes: Vec<api::Node>, pods: Vec<Pod>) -> Objects {
    let mut objects = Objects::default();
    (objects.nodes, objects.pods) = (nodes, pods);
    objects
}

fn report_with(
    objects: &Objects,
    declaration: &str,
    lost: &[Loss],
) -> Result<AuditReport, LossError> {
    report_by(&[preset()], objects, declaration, lost)
}

fn report_by(
    presets: &[Preset],
    objects: &Objects,
    declaration: &str,
    lost: &[Loss],
) -> Result<AuditReport, LossError> {
    let snapshot = Snapshot::from_objects(objects, Some(Catalogue::new(presets).unwrap()));
    let declaration: Declaration = serde_saphyr::from_str(declaration).unwrap();
    let topology = Topology::new(&declaration).unwrap();
    let view = snapshot.view();
    let registry = registry();
    let frameworks = crate::sim::placer::PlacerSettings::read(None, &registry)
        .unwrap()
        .frameworks(&registry)
        .unwrap();
    audit(&AuditQuestion {
        view: &view,
        schedulers: frameworks.schedulers(),
        topology: &topology,
        presets,
        budgets: Some(&objects.pod_disruption_budgets),
        pods: &objects.pods,
        namespace: None,
        accepted: &Acceptances::default(),
        lost,
        seed: 1,
    })
}

fn report(objects: &Objects) -> AuditReport {
    report_with(objects, "{}", &[]).unwrap()
}

fn told(report: &AuditReport, kind: FindingKind) -> Vec<&Finding> {
    report.findings.iter().filter(|finding| finding.kind == kind).collect()
}

fn level<'a>(report: &'a AuditReport, key: &str) -> &'a LevelReport {
    report.groups[0].levels.iter().find(|level| &*level.key == key).unwrap()
}

fn is_any_stopped(report: &AuditReport) -> bool {
    report.findings.iter().any(|finding| finding.takes_quorum)
}

#[test]
fn a_group_that_is_spread_over_three_zones_hangs_on_no_domain() {
    let report = report(&cluster(six_nodes(), ledger(&["a1", "b1", "c1"])));
    assert!(!is_any_stopped(&report), "{:#?}", report.findings);
    let group = &report.groups[0];
    assert_eq!((group.size, group.placed, group.can_lose, group.rule), (3, 3, 1, "majority"));
    assert_eq!(group.preset.as_deref(), Some("ledger-operator"));
    assert_eq!(group.lost_by_pairs.count, 3);
    assert_eq!(group.primary.as_ref().map(|primary| &*primary.pod), Some("books-0"));
    assert_eq!((report.primaries.total, report.primaries.max), (1, 1));
}

#[test]
fn two_voters_on_one_host_are_critical_and_the_remedy_speaks_of_the_custom_resource() {
    let report = report(&cluster(six_nodes(), ledger(&["a1", "b1", "b1"])));
    let found = told(&report, FindingKind::QuorumInDomain);
    let Finding { severity, domains, remedy, .. } = found[0];
    assert_eq!((*severity, domains.join(" ")), (Severity::Critical, "b1 b/r1 b".to_owned()));
    assert_eq!(remedy.field.as_deref(), Some("spec.topologySpreadConstraints"));
    assert_eq!(remedy.resource.as_deref(), Some("Ledger books"));
    assert!(is_any_stopped(&report));
    assert_eq!(level(&report, ZONE).lost_by, ["b"]);
}

#[test]
fn a_zone_that_takes_the_quorum_is_high_and_two_racks_of_one_name_stay_apart() {
    let report = report(&cluster(six_nodes(), ledger(&["a1", "b1", "b2"])));
    let found = told(&report, FindingKind::QuorumInDomain);
    assert_eq!((found[0].severity, &*found[0].domains), (Severity::High, &["b".into()][..]));
    let rack = level(&report, RACK);
    assert_eq!((rack.max_members, rack.domains, rack.lost_by.len()), (1, 6, 0));
}

#[test]
fn what_no_placement_could_fix_is_as_bad_and_lists_the_sizes_that_would_do() {
    let two_zones = nodes(&[("a1", "a", "r1"), ("b1", "b", "r1"), ("b2", "b", "r2")]);
    let report = report(&cluster(two_zones, ledger(&["a1", "b1", "b2"])));
    let found = told(&report, FindingKind::Infeasible);
    assert_eq!((found.len(), found[0].severity), (1, Severity::High));
    assert!(found[0].remedy.change.is_none() && found[0].domains == ["b"]);
    assert!(is_any_stopped(&report));
    // Four members cannot be spread safely over three zones, but three or five members can.
    let report = self::report(&cluster(six_nodes(), ledger(&["a1", "b1", "c1", "c2"])));
    let found = told(&report, FindingKind::Infeasible);
    assert_eq!(found[0].remedy.change.as_ref().unwrap().values[0].1, 5);
    assert!(found[0].remedy.text.contains("run 3 members"));
}

#[test]
fn members_that_are_missing_count_as_lost() {
    let set = |replicas| {
        let text = format!(
            "{{\"metadata\": {{\"name\": \"books\", \"namespace\": \"default\"}}, \"spec\": \
             {{\"replicas\": {replicas}, \"template\": {{\"metadata\": {{\"labels\": \
             {{\"app\": \"ledger\", \"ledger/cluster\": \"books\"}}}}}}}}}}"
        );
        serde_json::from_str::<api::StatefulSet>(&text).unwrap()
    };
    let check = |size, hosts: &[&str], (severity, can_lose, takes_quorum)| {
        let mut nodes = six_nodes();
        nodes.extend(self::nodes(&[("d1", "d", "r1")]));
        let mut objects = cluster(nodes, ledger(hosts));
        objects.stateful_sets.push(set(size));
        let report = report(&objects);
        let found = told(&report, FindingKind::MembersMissing);
        assert_eq!(found[0].severity, severity);
        assert_eq!(report.groups[0].can_lose, can_lose);
        assert_eq!(is_any_stopped(&report), takes_quorum);
        assert_eq!(report.groups[0].size_source, crate::snapshot::SizeSource::StatefulSet);
    };
    let nodes = ["a1", "a2", "b1", "b2"];
    check(3, &nodes[1..3], (Severity::Critical, 0, true));
    check(5, &nodes[..3], (Severity::Critical, 0, true));
    check(7, &nodes, (Severity::Critical, 0, true));
    check(5, &["a1", "b1", "c1", "c2"], (Severity::High, 1, true));
    check(5, &["a1", "b1", "c1", "d1"], (Severity::Medium, 1, false));
    check(3, &["a1"], (Severity::Critical, 0, false));
    check(3, &[], (Severity::Critical, 0, false));
}

/// Builds a PodDisruptionBudget that selects `labels`. `spec` and `labels` are JSON fragments.
fn budget(name: &str, spec: &str, labels: &str) -> PodDisruptionBudget {
    let text = format!(
        "{{\"metadata\": {{\"name\": \"{name}\", \"namespace\": \"default\"}}, \"spec\": \
         {{{spec}, \"selector\": {{\"matchLabels\": {{{labels}}}}}}}}}"
    );
    serde_json::from_str(&text).unwrap()
}

const LEDGER: &str = "\"app\": \"ledger\"";

#[test]
fn what_budgets_allow_adds_up_to_what_evictions_take_at_once() {
    let is_loose = |budgets: &[(&str, &str)]| {
        let mut objects = cluster(six_nodes(), ledger(&["a1", "b1", "c1"]));
        for (place, pod) in objects.pods.iter_mut().enumerate() {
            let half = if place == 0 { "x" } else { "y" };
            pod.metadata.labels = [("half", half), ("app", "ledger"), ("ledger/cluster", "books")]
                .into_iter()
                .collect();
        }
        let budgets = budgets.iter().enumerate();
        objects.pod_disruption_budgets = budgets
            .map(|(place, (spec, labels))| budget(&format!("p{place}"), spec, labels))
            .collect();
        !told(&report(&objects), FindingKind::BudgetTooLoose).is_empty()
    };
    let one = "\"maxUnavailable\": 1";
    assert!(!is_loose(&[(one, LEDGER)]));
    assert!(is_loose(&[("\"maxUnavailable\": 2", LEDGER)]));
    assert!(is_loose(&[(one, "\"half\": \"x\""), (one, "\"half\": \"y\"")]));
    assert!(!is_loose(&[("\"maxUnavailable\": 0", "\"half\": \"x\""), (one, "\"half\": \"y\"")]));
}

#[test]
fn a_budget_blocks_a_drain_if_it_allows_nothing_or_is_one_of_two() {
    let check = |budgets: &[(&str, &str)], nodes: &[&str], by: &str| {
        let mut objects = cluster(six_nodes(), ledger(&["a1", "b1", "b1"]));
        let budgets = budgets.iter().enumerate();
        objects.pod_disruption_budgets = budgets
            .map(|(place, (spec, labels))| budget(&format!("p{place}"), spec, labels))
            .collect();
        let report = report(&objects);
        let found: Vec<&str> = report.drains.iter().map(|drain| &*drain.node).collect();
        assert_eq!(found, nodes);
        assert_eq!(report.drains.last().map_or("", |drain| &drain.blocked_by), by);
    };
    let one = "\"maxUnavailable\": 1";
    // A budget that allows one eviction blocks no drain. Node b1 has two members, but the first
    // starts on another node before the second is evicted.
    check(&[(one, LEDGER)], &[], "");
    let all = "\"minAvailable\": \"100%\"";
    check(&[(all, LEDGER)], &["a1", "b1"], "default/p0");
    check(&[(one, LEDGER), (one, LEDGER)], &["a1", "b1"], "default/p0 and default/p1");
}

#[test]
fn volumes_that_pin_voters_into_a_deadly_domain_are_told() {
    let check = |zone_of_2: &str, pins: bool| {
        let mut objects = cluster(six_nodes(), ledger(&["a1", "b1", "b2"]));
        for (ordinal, zone) in [(0, "a"), (1, "b"), (2, zone_of_2)] {
            let name = format!("pv-{ordinal}");
            let of = format!("data-{ordinal}");
            objects.persistent_volume_claims.push(claim(&of).bound_to(&name).build());
            let zones: Vec<&str> = zone.split(',').collect();
            objects.persistent_volumes.push(volume(&name).reached_from(ZONE, &zones).build());
        }
        let report = report(&objects);
        let Finding { cause, remedy, .. } = told(&report, FindingKind::QuorumInDomain)[0];
        assert_eq!(cause.contains("books-1 and books-2"), pins, "{cause}");
        // If its volume ties the pod to the zone, the advice must not evict it: it would only come
        // back.
        assert_eq!(remedy.text.contains("evict pod books-2"), !pins, "{remedy:?}");
    };
    check("b", true);
    check("b,c", false);
}

const FEEDS: &str = "
domains: [{name: feed-a}, {name: feed-b}, {name: switch}]
hosts:
- {nodes: [a1, b1, c1], requires: any, on: [feed-a, feed-b]}
- {nodes: [a1, b1], on: [switch]}
";

#[test]
fn redundant_feeds_kill_together_only_and_a_switch_kills_alone() {
    let objects = cluster(six_nodes(), ledger(&["a1", "b1", "c1"]));
    let report = report_with(&objects, FEEDS, &[]).unwrap();
    assert_eq!(report.domains["feed-a"], DomainReport { hosts: 0, groups: 0 });
    assert_eq!(report.domains["switch"], DomainReport { hosts: 2, groups: 1 });
    let pair = PairReport { hosts: 3, only_together: 3, groups: 1 };
    assert_eq!(report.pairs["feed-a,feed-b"], pair);
    assert_eq!((report.pairs.len(), report.pairs_left_out), (3, 0));
    assert_eq!(report.groups[0].lost_by_declared, ["switch"]);
    let found = told(&report, FindingKind::QuorumInDeclaredDomain);
    assert!(found[0].severity == Severity::High && found[0].domains == ["switch"]);
    assert!(is_any_stopped(&report));
}

#[test]
fn what_somebody_supposes_lost_is_lost_all_at_once() {
    let objects = cluster(six_nodes(), ledger(&["a1", "b1", "c1"]));
    let ask = |text: &str| {
        let lost: Vec<Loss> = text.split(',').map(|one| one.parse().unwrap()).collect();
        report_with(&objects, FEEDS, &lost).map(|report| report.if_lost.unwrap())
    };
    let check = |text: &str, hosts, groups| {
        let found = ask(text).unwrap();
        assert_eq!((found.hosts, found.groups.len()), (hosts, groups), "{text}");
    };
    check("node=a1", 1, 0);
    check("a1,b1", 2, 1);
    check("node=a1,zone=b", 3, 1);
    check("rack=a/r1", 1, 0);
    check("feed-a", 0, 0);
    check("feed-a,feed-b", 3, 1);
    check("domain=switch", 2, 1);
    check("topology.kubernetes.io/zone=c", 2, 0);
    let lost = &ask("switch").unwrap().groups[0];
    assert_eq!((&*lost.group, lost.placed, lost.lost), ("default/books/servers", 3, 2));
    let refused = |text: &str, expected: &str| {
        assert_eq!(ask(text).unwrap_err().to_string(), expected);
    };
    refused("zone=x", "zone=x: expected a zone of this cluster, such as a, b, c");
    refused("rack=r1", "rack=r1: there are several: a/r1, b/r1, c/r1");
    assert!(ask("fede").unwrap_err().to_string().contains("such as feed-a, feed-b, switch, a1"));
    assert!("zone=".parse::<Loss>().is_err());
}

#[test]
fn a_stateful_set_that_no_preset_knows_is_a_guess_and_says_so() {
    let pods = ["a1", "a1", "b1"].iter().enumerate().map(|(ordinal, host)| {
        let pod = pod(&format!("x-{ordinal}")).labels(&[("app", "x")]);
        pod.owner("StatefulSet", "x").on(host).build()
    });
    let report = report(&cluster(six_nodes(), pods.collect()));
    let group = &report.groups[0];
    assert!(group.rule_is_guess && group.preset.is_none());
    let Finding { domains, remedy, .. } = told(&report, FindingKind::UncertainStop)[0];
    assert!(!domains.is_empty() && !is_any_stopped(&report));
    assert_eq!(remedy.resource.as_deref(), Some("StatefulSet x"));
}

#[test]
fn nodes_are_not_cordoned_if_the_operator_would_replace_members_then() {
    let recorded = include_str!("../../../tests/data/operators/zalando-postgres.json");
    let moved = |text: String, from: &str, to: &str| {
        text.replace(&format!("\"nodeName\":\"{from}\""), &format!("\"nodeName\":\"{to}\""))
    };
    let together = moved(recorded.to_owned(), "node-b3", "node-a1");
    let together = moved(together, "node-c3", "node-a3");
    let mut objects = api::decode(&together, api::Format::guess(&together)).unwrap();
    // Let the members fit on any node. The recorded cluster lacks its volumes, and its nodes have
    // no free resources, so drop the pods' volumes and give the nodes room.
    objects.pods.iter_mut().for_each(|pod| pod.spec.volumes.clear());
    let room = node("").allocatable(&[("cpu", "8"), ("memory", "8Gi"), ("pods", "9")]).build();
    objects.nodes.iter_mut().for_each(|node| node.status = room.status.clone());
    // Quorate runs, but that does not change the advice: this operator cannot give existing members
    // another scheduler.
    let quorate = pod("quorate").labels(&[("app.kubernetes.io/name", "quorate")]).on("node-b1");
    objects.pods.push(quorate.phase("Running").build());
    let report = report_by(&built_in().unwrap(), &objects, "{}", &[]).unwrap();
    let remedy = &report.findings[0].remedy;
    let nodes = "node-a1 node-a2 node-a3";
    let start = format!("kubectl taint nodes {nodes} quorate.dev/closed-");
    let taint = remedy.commands.iter().find(|line| line.starts_with(&start)).unwrap();
    assert!(remedy.commands.contains(&format!("{taint}-")));
}

#[test]
fn a_selector_has_the_labels_of_the_members_where_the_preset_has_others() {
    let pods = ["a1", "a1", "b1"].iter().enumerate().map(|(ordinal, host)| {
        let labels = [("app", "ledger"), ("old/cluster", "books")];
        let pod = pod(&format!("books-{ordinal}")).labels(&labels).owner("Ledger", "books");
        let group = |pod: &mut Pod| {
            pod.metadata.owner_references[0].api_version = "ledger.example/v1".into();
        };
        pod.with(group).on(host).build()
    });
    let report = report(&cluster(six_nodes(), pods.collect()));
    let command = report.findings[0].remedy.commands.last().unwrap();
    assert!(
        command.contains(r#""matchLabels":{"app":"ledger","old/cluster":"books"}"#),
        "{command}"
    );
}
