//! Advice that has to suit what an operator or a chart does with it.

use serde_json::{Value, json};

use crate::command::{Dump, check_json};
use crate::fix::reader::list;

fn remedies(report: &Value, field: &str) -> String {
    Vec::from_iter(list(&report[field]).map(|it| it["remedy"].to_string())).join("\n")
}

#[test]
fn no_field_is_named_that_an_operator_or_a_chart_ignores() {
    assert!(!remedies(&Dump::of("advice/innodb").json("audit"), "findings").contains("podSpec"));
    let sharded = Dump::of("advice/mongodb-sharded").json("audit");
    assert!(remedies(&sharded, "findings").contains("configsvr.schedulerName"));
}

#[test]
fn the_awareness_attributes_of_eck_count_if_they_name_the_real_zone() {
    let aware = Dump::of("reports/eck-zone-aware");
    aware.ask("audit").exits(0);

    let fixed = aware.replace("${ZONE}", "zone-a").with("Node", |node| {
        node["metadata"]["labels"]["karpenter.sh/nodepool"] = json!("main");
    });
    let advice = remedies(&fixed.ask("audit --output json").exits(1).json(), "findings");
    assert!(advice.contains("awareness.attributes") && !advice.contains("minDomains"), "{advice}");
}

#[test]
fn a_single_zalando_restarts_at_the_cordon() {
    let report = Dump::of("upgrades/zalando-single").json("what-if upgrade a1");
    assert_eq!(report["outcome"], "mayHang");
    assert_eq!(report["interrupted"], json!(["shop/users/spilo"]));
    assert!(!remedies(&report, "obstacles").contains("pdb_master_label_selector"));
}

#[test]
#[ignore = "needs more time"]
fn the_remedy_of_an_obstacle_can_clear_it() {
    for (name, wanted, unwanted) in [
        ("eck-single-data-node", "two data nodes", "green"),
        ("mariadb-budget", "delete the old PodDisruptionBudget", "kubectl"),
        ("three-pods-on-two-nodes", "add a node", "anti-affinity"),
    ] {
        let report = Dump::of(&format!("upgrades/{name}")).json("what-if upgrade");
        let advice = remedies(&report, "obstacles");
        assert!(advice.contains(wanted) && !advice.contains(unwanted), "{advice}");
    }
}

#[test]
fn why_starts_with_an_old_member_that_exists() {
    for (name, first) in [
        ("fresh-openbao", "openbao-0"),
        ("growth-and-outage", "etcd-1"),
        ("patroni-ordered", "pg-0"),
    ] {
        let answer = Dump::of(&format!("reports/{name}")).ask("why");
        let title = answer.stdout.split("\n\n").nth(1).unwrap().lines().next().unwrap();
        assert!(title.contains(&format!("db/{first}")), "{answer}");
        answer.shows(&[], &["pvc/", "without pg-1"]);
    }
}

#[test]
fn a_new_volume_is_not_filled_from_copies_that_may_not_exist() {
    let report = Dump::of("reports/solr-one-copy").json("why db/search-solrcloud-5");
    check_json(&report["unblock"], &["may have the only copy of some data"], &["pvc/"]);
}
