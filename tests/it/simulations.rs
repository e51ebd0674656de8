//! Runs the included simulations of databases and checks their results.

use serde_json::{Value, json};

use crate::command::{json, refused, run};
use crate::public_data::public_data;

const ZONE: &str = "topology.kubernetes.io/zone";
const RACK: &str = "topology.kubernetes.io/rack";

fn simulate(name: &str, more: &[&str]) -> Value {
    run(&format!("simulate simulations/{name} --output json"), more).exits(0).json()
}

fn row<'a>(report: &'a Value, profile: &str) -> &'a Value {
    let mut rows = report["compare"].as_array().unwrap().iter();
    rows.find(|row| row["profile"] == profile).unwrap_or_else(|| panic!("no {profile}"))
}

fn lost(report: &Value, profile: &str) -> u64 {
    row(report, profile)["quorumsLostByOneDomain"].as_u64().unwrap()
}

/// The groups that are degraded at a level.
fn degraded(report: &Value, level: &str) -> usize {
    let all = report["degraded"].as_array().unwrap();
    all.iter().filter(|degraded| degraded["level"] == level).count()
}

/// The largest number of members of a workload in one domain of a level, by the size of the
/// workload.
fn fullest(report: &Value, level: &str, members: u64) -> u64 {
    let rows = report["runs"][0]["spread"].as_array().unwrap().iter();
    let rows = rows.filter(|row| row["placed"] == members);
    rows.map(|row| row["levels"][level]["max"].as_u64().unwrap()).max().unwrap()
}

/// The hash of all decisions in each simulation. A commit that changes a hash explains why.
const DECISIONS: [(&str, &str); 7] = [
    ("golden-databases", "7e83798854f15997"),
    ("openb", "17fe090234bef1b0"),
    ("quickstart", "8113672afb239a3e"),
    ("sts-zonal-pv-corner", "e6bdafa23c020257"),
    ("three-zones-skewed", "48f5f750c834840e"),
    ("two-zones", "07970deef487425b"),
    ("vitess-750", "4101f33fb6a042e0"),
];

#[test]
#[ignore = "needs more time"]
fn decisions_do_not_change_unnoticed() {
    let hashes = DECISIONS.map(|(name, _)| simulate(name, &[])["decisionsHash"].clone());
    assert_eq!(hashes, DECISIONS.map(|(_, hash)| Value::from(hash)));
}

#[test]
#[ignore = "needs QUORATE_TEST_DATA"]
fn decisions_on_public_data_do_not_change_unnoticed() {
    let trace = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("openb");
    std::fs::create_dir_all(&trace).unwrap();
    let experiment = include_str!("../../simulations/openb/experiment.yaml");
    std::fs::write(trace.join("experiment.yaml"), experiment).unwrap();
    for (name, public) in [("nodes", "node_list_all_node"), ("pods", "pod_list_default")] {
        let table = std::fs::read(public_data(&format!("alibaba-openb/openb_{public}.csv")));
        std::fs::write(trace.join(format!("{name}.csv")), table.unwrap()).unwrap();
    }

    let hashes = [public_data("public/simulations/golden-databases"), trace]
        .map(|folder| json("simulate", &[folder.to_str().unwrap()])["decisionsHash"].take());
    assert_eq!(hashes, ["2be0205d7da0ee14", "40bc3a595a5e2d44"]);
}

#[test]
fn in_the_quickstart_only_the_unavoidable_rack_would_stop_a_database() {
    let report = simulate("quickstart", &["--compare", "parity,random,exact"]);
    for profile in ["database", "parity", "random", "exact"] {
        assert_eq!(row(&report, profile)["placed"], 18, "{profile}");
        assert_eq!(row(&report, profile)["pending"], 0, "{profile}");
    }
    // In three racks, one always has two of the four members.
    let infeasible = json!([
        {"group": "timeseries/influxdb/servers", "level": RACK, "feasible": false},
    ]);
    assert_eq!(report["degraded"], infeasible);
    assert_eq!(lost(&report, "exact"), 1);
    assert_eq!(lost(&report, "database"), 1);
    assert!(lost(&report, "parity") > 1, "{:#}", report["compare"]);
    assert!(lost(&report, "random") > 1, "{:#}", report["compare"]);
}

#[test]
fn the_quickstart_prints_tables() {
    let answer = run("simulate simulations/quickstart --verbose", &[]);
    // The strategy, the number of placed pods, and the number of pending pods.
    for expected in [["Quorate", "18", "0"], ["kube-scheduler", "18", "0"]] {
        let mut lines = answer.stdout.lines().map(|line| line.split_whitespace().take(3));
        assert!(lines.any(|line| line.eq(expected)), "{expected:?}: {answer}");
    }
    answer.says("No placement helps timeseries/influxdb, because there are too few racks for it.");
}

#[test]
fn in_two_zones_members_are_still_spread_over_hosts_and_racks() {
    let report = simulate("two-zones", &[]);
    assert_eq!(report["pending"], 0);
    assert_eq!(degraded(&report, ZONE), 25);
    assert_eq!(report["degraded"].as_array().unwrap().len(), 25, "{:#}", report["degraded"]);
    // With three members, one per host and rack; with five members, two per rack.
    assert_eq!((fullest(&report, "host", 3), fullest(&report, "rack", 3)), (1, 1));
    assert!(fullest(&report, "rack", 5) <= 2);
    assert_eq!((fullest(&report, "zone", 3), fullest(&report, "zone", 5)), (2, 3));
}

#[test]
#[ignore = "needs more time"]
fn none_of_three_uneven_zones_would_stop_a_database() {
    let report = simulate("three-zones-skewed", &["--compare", "parity,random"]);
    let rows = report["compare"].as_array().unwrap();
    let profiles: Vec<&Value> = rows.iter().map(|row| &row["profile"]).collect();
    assert_eq!(profiles, ["database", "parity", "random"]);
    assert_eq!(row(&report, "database")["pending"], 0);
    assert_eq!(lost(&report, "database"), 0, "{:#}", row(&report, "database")["lost"]);
    assert!(lost(&report, "random") > 0);
}

#[test]
fn members_return_to_the_zones_of_their_disks() {
    let report = simulate("sts-zonal-pv-corner", &[]);
    let steps = report["runs"][0]["steps"].as_array().unwrap();
    let replicas: Vec<&Value> = steps.iter().map(|step| &step["replicas"]).collect();
    assert_eq!(replicas, [3, 1, 4, 6, 3, 3, 1, 4, 6, 3]);
    for set in ["ordered", "parallel"] {
        let mut zones = std::collections::BTreeMap::new();
        for step in steps.iter().filter(|step| step["statefulSet"] == set) {
            assert_eq!(step["pending"], 0, "{step:#}");
            let pods = step["pods"].as_array().unwrap();
            assert_eq!(pods.len() as u64, step["replicas"].as_u64().unwrap());
            let mut members = std::collections::BTreeMap::<&str, u64>::new();
            for pod in pods {
                let zone = pod["zone"].as_str().unwrap();
                let name = pod["name"].as_str().unwrap();
                assert_eq!(*zones.entry(name).or_insert(zone), zone, "{name} kept its zone");
                *members.entry(zone).or_default() += 1;
            }
            let most = members.into_values().max().unwrap();
            // With an even number, half of the members are not a majority.
            let limit = if pods.len() == 3 { 1 } else { 2 };
            assert!(most <= limit, "{set}: {step:#}");
        }
    }
}

#[test]
#[ignore = "needs more time"]
fn many_shards_share_few_pairs_of_hosts_and_their_primaries_are_spread() {
    let report = simulate("vitess-750", &["--compare", "random"]);
    assert_eq!((&report["placed"], &report["pending"]), (&2250.into(), &0.into()));
    assert_eq!(report["quorumsLostByOneDomain"], 0);
    let any_lost = |of: &Value| of["risk"]["pAnyLostTwoHosts"].as_f64().unwrap();
    assert!(any_lost(&report) <= 0.02, "{:#}", report["risk"]);
    assert_eq!(report["primaries"]["total"], 750);
    assert!(report["primaries"]["max"].as_u64().unwrap() <= 5, "{:#}", report["primaries"]);
    let random = row(&report, "random");
    assert!(any_lost(random) > 0.09, "{:#}", random["risk"]);
    assert!(random["primaries"]["max"].as_u64().unwrap() >= 8, "{:#}", random["primaries"]);
}

#[test]
#[ignore = "needs more time"]
fn a_search_that_is_too_large_is_rejected_in_one_line() {
    refused("simulate simulations/vitess-750 --compare exact", &[])
        .says("exact: 2250 pods on 200 nodes are too many to search");
}
