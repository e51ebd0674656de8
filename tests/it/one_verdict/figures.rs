//! The simulator has the same figures and failure domains as the other commands.

use serde_json::{Value, json};

use crate::clusters::yaml::{for_quorate, host, members, three_zones};
use crate::command::{json, refused, saved, saved_as};

#[test]
#[ignore = "needs more time"]
fn explain_and_simulate_also_use_declared_feeds() {
    let pair = for_quorate(&members(&["a1", ""])).replace("replicas: 3", "replicas: 2");
    let dump = saved(&(three_zones() + &pair));
    let feed = saved(
        "apiVersion: quorate.dev/v1alpha1\nkind: Infrastructure\n\
         domains: [{ name: feed }]\nhosts: [{ nodes: [a1, b1], on: [feed] }]\n",
    );
    let declared = ["--snapshot", &dump, "--infrastructure", &feed];
    let explained = json("explain etcd-1", &declared);
    assert_eq!(explained["best"][0]["node"], "c1", "{explained:#}");
    // Without the feed, b1 and c1 have the same score.
    for seed in 0..8 {
        let report = json(&format!("simulate --seed {seed}"), &declared);
        let figures = (&report["placed"], &report["quorumsLostByOneDomain"]);
        assert_eq!(figures, (&1.into(), &0.into()), "{report:#}");
    }
    let wrong = saved_as(
        "feed-of-nobody.yaml",
        "apiVersion: quorate.dev/v1alpha1\n\
        kind: Infrastructure\ndomains: [{ name: feed }]\nhosts: [{ nodes: [x], on: [feed] }]\n",
    );
    for command in ["explain etcd-1 -o json", "simulate -o json"] {
        refused(command, &["--snapshot", &dump, "--infrastructure", &wrong])
            .says("feed-of-nobody.yaml")
            .says("\"x\"");
    }
}

/// The members of CloudNativePG clusters by node. The first one is the primary.
fn databases(databases: &[(&str, &[&str])]) -> String {
    let pods = databases.iter().flat_map(|(name, hosts)| {
        hosts.iter().enumerate().map(move |(number, host)| {
            let role = if number == 0 { "primary" } else { "replica" };
            format!(
                "---\napiVersion: v1\nkind: Pod\nmetadata:\n  name: {name}-{number}\n  \
                 namespace: db\n  labels: {{ cnpg.io/cluster: {name}, cnpg.io/podRole: instance, \
                 cnpg.io/instanceRole: {role} }}\n\
                 spec: {{ nodeName: {host}, containers: [{{ name: c }}] }}\n"
            )
        })
    });
    pods.collect()
}

/// The groups that can lose a member, with their names and their levels with several domains.
fn spread_levels(audit: &Value) -> Vec<(String, &Value)> {
    let groups = audit["groups"].as_array().unwrap().iter();
    let groups = groups.filter(|group| group["canLose"] != 0).flat_map(|group| {
        let parts = ["namespace", "cluster", "part"].map(|part| group[part].as_str().unwrap());
        let parts: Vec<&str> = parts.into_iter().filter(|part| !part.is_empty()).collect();
        let levels = group["levels"].as_array().unwrap().iter();
        let levels = levels.filter(|level| level["domains"].as_u64() > Some(1));
        levels.map(move |level| (parts.join("/"), level))
    });
    groups.collect()
}

fn in_order(rows: &[Value]) -> Vec<String> {
    let mut rows: Vec<String> = rows.iter().map(ToString::to_string).collect();
    rows.sort();
    rows
}

#[test]
fn audit_and_simulate_report_the_same_numbers() {
    let reserved = "spec: { taints: [{ key: dedicated, value: x, effect: NoSchedule }] }\nstatus:";
    let nodes = three_zones()
        + &host("a2", "a", "rack-1")
        + &host("b2", "b", "rack-2").replace("status:", reserved)
        + &host("c2", "c", "rack-2").replace("status:", reserved);
    let pods = databases(&[
        ("one", &["a1", "b1", "c1"]),
        ("two", &["a1", "a1"]),
        ("three", &["a1", "a2"]),
        ("four", &["b1", "c1"]),
        ("five", &["c1", "b1"]),
    ]);
    // Two of three voters are in zone a.
    let dump = saved(&(nodes + &pods + &members(&["a1", "a2", "b1"])));
    let report = |command: &str| json(command, &["--snapshot", &dump, "--seed", "7"]);
    let audit = report("audit");
    let simulated = report("simulate");
    assert_eq!(audit["risk"], simulated["risk"]);
    for (figure, expected) in [("total", 5), ("max", 3), ("ideal", 2)] {
        assert_eq!(audit["primaries"][figure], expected, "{figure}");
        assert_eq!(simulated["primaries"][figure], expected, "{figure}");
    }
    let levels = spread_levels(&audit);
    let lost = levels.iter().flat_map(|(group, level)| {
        let domains = level["lostBy"].as_array().unwrap().iter();
        domains.map(move |domain| json!({"group": group, "level": level["key"], "domain": domain}))
    });
    let lost: Vec<Value> = lost.collect();
    assert_eq!(in_order(&lost), in_order(simulated["lost"].as_array().unwrap()));
    assert_eq!(simulated["quorumsLostByOneDomain"], lost.len());
    let groups: std::collections::BTreeSet<&str> =
        lost.iter().map(|lost| lost["group"].as_str().unwrap()).collect();
    assert_eq!(groups.len(), 3, "{lost:?}");
    assert_eq!(audit["summary"]["lostByOneDomain"], groups.len());
    let degraded = levels.iter().filter(|(_, level)| {
        level["feasible"] == false || level["maxMembers"].as_u64() > level["allowed"].as_u64()
    });
    let degraded = degraded.map(|(group, level)| {
        json!({"group": group, "level": level["key"], "feasible": level["feasible"]})
    });
    let degraded: Vec<Value> = degraded.collect();
    assert_eq!(in_order(&degraded), in_order(simulated["degraded"].as_array().unwrap()));
}
