//! The upgrade that a platform makes, and forecasts during a reboot.

use serde_json::json;

use super::site::{Disks, cordoned, site};
use super::{THREE, case};
use crate::command::Dump;

const GKE: &str = "cloud.google.com/gke-nodepool";
/// The arguments of the chart's Job.
const FORECAST: &str = "what-if upgrade --allow-reboot";

fn labelled(mut dump: Dump, nodes: &str, label: &str) -> Dump {
    for node in nodes.split(' ') {
        dump.get("Node", node)["metadata"]["labels"][label] = json!("main");
    }
    dump
}

#[test]
#[ignore = "needs more time"]
fn the_gates_judge_the_replacement_only_for_the_nodes_of_a_platform() {
    let dump = || site("a1 b1 c1 d1", Disks::Local).etcd(THREE).dump;
    let beside = labelled(dump(), "d1", GKE);
    beside.ask("what-if upgrade").exits(0).says("with 1 replaced and the rest rebooted");
    let under = labelled(dump(), "a1", GKE);
    under.ask("what-if upgrade").exits(1).says("would lose data").says("--replace=false");
    under.ask("what-if upgrade --replace=false").exits(0).starts_with("Rebooting 4 nodes");
}

#[test]
#[ignore = "needs more time"]
fn the_verdict_says_when_a_platform_stops_waiting() {
    let platforms = [
        (GKE, "After an hour, GKE deletes the pods by force, which stops shop/orders."),
        ("eks.amazonaws.com/nodegroup", "After 15 minutes, EKS gives up"),
        ("kubernetes.azure.com/agentpool", "After 30 minutes, AKS gives up"),
        ("lke.linode.com/pool-id", "as Linode does, would hang. No database would stop."),
    ];
    for (label, verdict) in platforms {
        let single = site(THREE, Disks::Network).cloudnative_pg("a1", "b1").dump;
        labelled(single, THREE, label).ask("what-if upgrade").exits(1).says(verdict);
    }
    let answer = case("gke-blocked").ask("what-if upgrade");
    answer.says("After an hour").omits("nobody forces");
    case("gke-blocked").ask("what-if upgrade --replace=false").omits("hour");
}

#[test]
#[ignore = "needs more time"]
fn karpenter_may_block_also_without_its_node_pool() {
    case("karpenter").ask(FORECAST).exits(1).says("may hang");
    case("karpenter").without(&["NodePool"]).ask(FORECAST).exits(1).says("lacks NodePool");
    case("karpenter").ask(&format!("{FORECAST} --replace=false")).exits(0);
}

#[test]
#[ignore = "needs more time"]
fn an_ordinary_reboot_passes() {
    for disks in [Disks::Network, Disks::Local] {
        let dump = site(THREE, disks).apart().cloudnative_pg("a1 b1 c1:pending", "b1").dump;
        cordoned(dump.clone(), "c1", 2).ask("what-if upgrade").exits(1);
        cordoned(dump.clone(), "c1", 2).ask(FORECAST).exits(0).warns("c1 may be rebooting");
        cordoned(dump, "c1", 31).ask(FORECAST).exits(1);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_reboot_excuses_no_lack_of_room() {
    case("room").ask(FORECAST).exits(1);
    cordoned(case("room"), "web", 2).ask(FORECAST).exits(1).warns("web may be rebooting");
}
