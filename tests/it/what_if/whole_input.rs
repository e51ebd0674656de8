//! A forecast leaves out neither an outage, nor what was not read, nor a loss of data.

use serde_json::{Value, json};

use crate::command::{Dump, json, refused, run, saved};

/// With two nodes, the replacement hangs, so that Quorate tries fewer orders.
const LOSS: &str = "what-if upgrade a1 b1 --fail-on lost-data";

fn accepting(dump: &Dump, line: &str, file: &str) -> i32 {
    dump.ask(&format!("{line} --accept {}", saved(file))).code
}

#[test]
#[ignore = "needs more time"]
fn a_forecast_starts_with_what_is_down_on_other_nodes() {
    let dump = Dump::of("reports/cnpg-no-pod");
    for line in ["what-if drain c1 --fail-on stop", "what-if upgrade c1 --fail-on stop"] {
        assert_eq!(dump.json(line)["now"]["down"], json!(["db/pg/instances"]));
        assert!(dump.ask(line).exits(0).text.starts_with("db/pg "));
    }
}

#[test]
fn unread_charts_are_counted_and_change_no_exit_code() {
    let folder = "tests/data/ordinary-day/flux-folder.yaml";
    for line in ["what-if drain a1 --fail-on stop", "what-if upgrade a1 --fail-on stop,blocked"] {
        let report = run(line, &[folder, "-o", "json"]).exits(0).json();
        assert_eq!(report["now"]["unreadCharts"], 2);
    }
    assert_eq!(json("what-if lose zone=a", &[folder])["unreadCharts"], 2);
}

#[test]
fn an_unjudged_resource_keeps_its_kind_and_its_exit_code() {
    let solr = "{apiVersion: solr.apache.org/v1beta1, kind: SolrCloud, metadata: {name: search}}";
    let file = saved(solr);
    let upgrade = "what-if upgrade a1 --fail-on stop";
    assert_eq!(json(upgrade, &[&file])["obstacles"][0]["kind"], "mayStop");
    for line in [upgrade, "what-if drain a1 --fail-on stop"] {
        run(line, &[&file]).exits(1).says("not known").omits("may stop");
    }
}

#[test]
#[ignore = "needs more time"]
fn the_replacement_of_a_platform_is_played_too() {
    let aks = Dump::of("upgrades/local-disks-replaced");
    let label = "kubernetes.azure.com/agentpool";
    for other in [label, "doks.digitalocean.com/node-pool", "lke.linode.com/pool-id"] {
        let dump = aks.replace(label, other);
        let report = dump.ask(&format!("{LOSS} -o json")).exits(1).json();
        assert_eq!(report["obstacles"], json!([]));
        assert_eq!(report["replacement"]["obstacles"][0]["kind"], "losesData");
    }
    let metal = aks.replace(label, "pool-name").ask(&format!("{LOSS} -o json"));
    assert_eq!(metal.exits(0).json()["replacement"], Value::Null);
    aks.ask("what-if upgrade a1 -o json").exits(1);
}

#[test]
#[ignore = "needs more time"]
fn only_a_key_of_its_own_accepts_a_loss_of_data() {
    let dump = Dump::of("upgrades/local-disks-replaced").with("StatefulSet", |set| {
        set["metadata"]["annotations"] = json!({"quorate.dev/accept": "moves in March"});
    });
    dump.ask("what-if upgrade a1 b1 --replace --fail-on stop").exits(0);
    for (file, code) in [
        ("db/events: for the audit", 1),
        ("lost-data:db/other: a test", 1),
        ("lost-data:db/events: see ticket #1: restored each night", 0),
        ("\"lost-data:db/events/brokers\": a cache", 0),
    ] {
        assert_eq!(accepting(&dump, LOSS, file), code, "{file}");
    }
    refused(LOSS, &[&dump.file(), "--accept", &saved("lost-data:db/events")]).says("line 1");
}
