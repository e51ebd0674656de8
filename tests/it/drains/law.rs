//! The audit, `what-if drain` and the upgrade of one node agree on whether its drain ends, unless
//! one of them says that it does not know.

use std::collections::BTreeMap;
use std::path::Path;

use quorate::internal::testing::one_in;
use rand::rngs::ChaCha8Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::site::{Disks, cordoned, site};
use crate::command::{Answer, Dump, program};
use crate::triage::dumps;

/// Large dumps have many nodes of each sort.
const NODES_MAX: usize = 12;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Completes,
    Doubt,
    Hangs,
}

#[derive(Default)]
struct Tally {
    drains: BTreeMap<Verdict, usize>,
    faults: Vec<String>,
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// None where the commands differ on purpose: an upgrade deletes pods without a controller, as
/// `--force` does, and the audit says of a node that is not ready only that it is down.
fn of_drain(report: &Value) -> Option<Verdict> {
    let node = &report["nodes"][0];
    let blocked = list(&node["blocked"]);
    if node["notReady"] == true || blocked.iter().any(|it| it["blockedBy"] == "no controller") {
        return None;
    }
    let may_block = blocked.is_empty() && !list(&report["mayBlock"]).is_empty();
    Some(match blocked.is_empty() {
        _ if may_block || report["mayComplete"] == true => Verdict::Doubt,
        true => Verdict::Completes,
        false => Verdict::Hangs,
    })
}

impl Tally {
    fn compare(&mut self, file: &str) {
        let ask = |line: &str| {
            let answer = Answer::or_refusal(&mut program(line, &["-o=json", "--snapshot", file]));
            (answer.code != 2).then(|| answer.json())
        };
        let Some((audit, dump)) = ask("audit").zip(ask("what-if upgrade --replace=false")) else {
            return;
        };
        for node in list(&dump["steps"]).iter().map(|step| &step["node"]).take(NODES_MAX) {
            let name = node.as_str().unwrap();
            let Some(drain) = of_drain(&ask(&format!("what-if drain {name}")).unwrap()) else {
                continue;
            };
            let upgrade = ask(&format!("what-if upgrade {name} --replace=false")).unwrap();
            let upgrade = match upgrade["outcome"].as_str().unwrap() {
                "finishes" => Verdict::Completes,
                "mayHang" => Verdict::Doubt,
                _ => Verdict::Hangs,
            };
            let is_listed = list(&audit["drains"]).iter().any(|it| it["node"] == *node);
            let all = [if is_listed { Verdict::Hangs } else { Verdict::Completes }, drain, upgrade];
            if all.contains(&Verdict::Hangs) && all.contains(&Verdict::Completes) {
                self.faults.push(format!("{file}, {name}: audit, drain and upgrade say {all:?}"));
            }
            *self.drains.entry(drain).or_default() += 1;
        }
    }

    /// The inputs must have so many drains that end, and so many that do not.
    fn check(&self, least: usize) {
        println!("{:?}", self.drains);
        assert!(self.faults.is_empty(), "{} faults: {:#?}", self.faults.len(), self.faults);
        for verdict in [Verdict::Completes, Verdict::Hangs] {
            assert!(self.drains.get(&verdict) >= Some(&least), "{:?}", self.drains);
        }
    }
}

/// Members on these nodes. Unless the cluster is healthy, the last one may be away.
fn members(chance: &mut ChaCha8Rng, nodes: &[&str], is_apart: bool, is_healthy: bool) -> String {
    let mut hosts = nodes.repeat(if is_apart { 1 } else { 2 });
    hosts.shuffle(chance);
    hosts.truncate(chance.random_range(2..=4));
    let states = ["", ":pending", ":absent", ":unready"];
    hosts.join(" ") + if is_healthy { "" } else { states.choose(chance).unwrap() }
}

fn random_cluster(seed: u64) -> Dump {
    let chance = &mut ChaCha8Rng::seed_from_u64(seed);
    let is_healthy = seed.is_multiple_of(3);
    let nodes = &["a1", "b1", "c1", "a2", "b2"][..chance.random_range(2..=5)];
    let disks = *[Disks::Network, Disks::Zonal, Disks::Local].choose(chance).unwrap();
    let mut site = site(&nodes.join(" "), disks);
    let mut engines = ["cloudnative-pg", "zalando", "rabbitmq", "etcd", "strimzi"];
    engines[usize::from(chance.random_bool(0.5))..].shuffle(chance);
    for engine in &engines[..chance.random_range(1..=2)] {
        site.is_apart = chance.random_bool(0.5);
        let members = members(chance, nodes, site.is_apart, is_healthy);
        let is_down = !is_healthy && chance.random_bool(0.1);
        let operator = if is_down { "b1:unready" } else { "b1" };
        site = match *engine {
            "cloudnative-pg" => site.cloudnative_pg(&members, operator),
            "zalando" => site.zalando(&members, operator),
            "rabbitmq" => site.rabbitmq(&members),
            "etcd" => site.etcd(&members),
            _ => site.strimzi(&members),
        };
    }

    let scheduler = json!(["default-scheduler", "quorate"].choose(chance));
    let cpu = json!(["4", "8"].choose(chance));
    let mut dump = (site.dump)
        .with("Pod", |pod| pod["spec"]["schedulerName"] = scheduler.clone())
        .with("StatefulSet", |it| {
            it["spec"]["template"]["spec"]["schedulerName"] = scheduler.clone()
        })
        .with("Node", |node| node["status"]["allocatable"]["cpu"] = cpu.clone());
    if !is_healthy && chance.random_bool(0.3) {
        dump = cordoned(dump, nodes.choose(chance).unwrap(), *[5, 500].choose(chance).unwrap());
    }
    if !is_healthy && chance.random_bool(0.1) {
        let pause = json!({"cnpg.io/reconciliationLoop": "disabled"});
        dump = dump.with("Cluster", |it| it["metadata"]["annotations"] = pause.clone());
    }
    dump
}

#[test]
#[ignore = "needs many seeds"]
fn all_commands_agree_on_200_random_clusters() {
    let sample = one_in(47);
    let mut tally = Tally::default();
    sample.of(0..200).for_each(|seed| tally.compare(&random_cluster(seed).file()));
    tally.check(sample.share(100));
}

#[test]
#[ignore = "needs many seeds"]
fn all_commands_agree_on_all_dumps() {
    let sample = one_in(23);
    let mut tally = Tally::default();
    sample.of(dumps(Path::new("tests/data"))).for_each(|it| tally.compare(it.to_str().unwrap()));
    tally.check(sample.share(100));
}
