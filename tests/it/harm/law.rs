//! The laws of printed commands, on all test dumps and on random clusters in trouble. The judge
//! reads only the objects, and uses no code of Quorate.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use itertools::Itertools;
use quorate::internal::testing::one_in;
use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::{case, commands, deletes_volume, gives_up_claim};
use crate::clusters::{HOST, ZONE};
use crate::command::{Dump, program, saved_as};
use crate::drains::site::{Disks, cordoned, site};
use crate::exit_codes::lives::ago;

/// Parts of the images of engines whose members each have all the data, and have no primary that
/// could be ahead of a majority.
const EQUAL_MEMBERS: [&str; 6] = ["etcd", "zookeeper", "galera", "xtradb", "consul", "keeper"];
/// The labels of the name and of the role, and the role of the primary.
const ROLES: [(&str, &str, &str); 2] = [
    ("cnpg.io/cluster", "cnpg.io/instanceRole", "primary"),
    ("cluster-name", "spilo-role", "master"),
];
/// Parts of the commands that can start a pod.
const STARTING: [&str; 6] = ["taint", "uncordon", "eviction", " delete ", " edit ", " patch "];
const SITE: &str = "example.com/site";

/// For each law, the inputs and commands that break it. The other numbers show that it was tested.
#[derive(Debug, Default)]
struct Verdicts {
    broken: BTreeMap<&'static str, Vec<String>>,
    given_up: usize,
    outages: usize,
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn name(object: &Value) -> &str {
    text(&object["metadata"]["name"])
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn of_kind<'a>(dump: &'a Dump, kind: &'a str) -> impl Iterator<Item = &'a Value> {
    dump.0.iter().filter(move |object| object["kind"] == kind)
}

fn is_unready(object: &Value) -> bool {
    let conditions = items(&object["status"]["conditions"]);
    conditions.iter().any(|it| it["type"] == "Ready" && it["status"] != "True")
}

fn is_down(dump: &Dump, pod: &Value) -> bool {
    let node = of_kind(dump, "Node").find(|node| name(node) == pod["spec"]["nodeName"]);
    node.is_none_or(is_unready) || is_unready(pod)
}

fn claims(pod: &Value) -> impl Iterator<Item = &str> {
    let volumes = items(&pod["spec"]["volumes"]).iter();
    volumes.filter_map(|volume| volume["persistentVolumeClaim"]["claimName"].as_str())
}

/// Whether the volume of a claim is gone, or is on a host that no longer exists.
fn is_lost(dump: &Dump, claim: &str) -> bool {
    let claim = of_kind(dump, "PersistentVolumeClaim").find(|it| name(it) == claim).unwrap();
    let volume =
        of_kind(dump, "PersistentVolume").find(|it| name(it) == claim["spec"]["volumeName"]);
    volume.is_none_or(|volume| {
        let terms = &volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"];
        let rule = &terms[0]["matchExpressions"][0];
        let is_local = [HOST, "/node", "/nodeid"].iter().any(|it| text(&rule["key"]).ends_with(it));
        is_local && !of_kind(dump, "Node").any(|node| name(node) == rule["values"][0])
    })
}

/// The members of the pod's PostgreSQL, each with whether it is labelled as the primary.
fn members<'a>(dump: &'a Dump, pod: &Value) -> Vec<(&'a Value, bool)> {
    let label = |pod: &Value, key: &str| pod["metadata"]["labels"][key].clone();
    let Some((cluster, role, primary)) = ROLES.into_iter().find(|it| !label(pod, it.0).is_null())
    else {
        return Vec::new();
    };
    let is_member = |other: &&Value| {
        other["metadata"]["namespace"] == pod["metadata"]["namespace"]
            && label(other, cluster) == label(pod, cluster)
            && claims(other).next().is_some()
    };
    of_kind(dump, "Pod").filter(is_member).map(|it| (it, label(it, role) == primary)).collect()
}

/// Whether the objects show that other members have the data of this one.
fn has_copy(dump: &Dump, pod: &Value) -> bool {
    let image = text(&pod["spec"]["containers"][0]["image"]);
    let is_other_primary = |(other, is_primary): (&Value, bool)| {
        is_primary && name(other) != name(pod) && !is_down(dump, other)
    };
    // Only its resource shows Typesense, whose members are one Raft group.
    EQUAL_MEMBERS.iter().any(|engine| image.contains(engine))
        || of_kind(dump, "TypesenseCluster").any(|it| name(pod).starts_with(name(it)))
        || members(dump, pod).into_iter().any(is_other_primary)
}

/// The answers of the commands that give advice, with the exit code of `plan`. None if Quorate
/// refuses the input.
fn advice(dump: &Dump, flags: &[&str]) -> Option<(Value, Option<i32>)> {
    let file = dump.file();
    let ask = |command: &str| {
        let line = format!("{command} --output json --snapshot");
        let output = program(&line, &[&file]).args(flags).output().unwrap();
        Some((serde_json::from_slice::<Value>(&output.stdout).ok()?, output.status.code()))
    };
    let (plan, code) = ask("plan")?;
    Some((json!({"audit": ask("audit")?.0, "why": ask("why")?.0, "plan": plan}), code))
}

impl Verdicts {
    fn judge(&mut self, input: &str, dump: &Dump) {
        let Some((advice, code_of_plan)) = advice(dump, &[]) else { return };
        let mut broken = Vec::new();
        let all = commands(&advice);
        broken.extend(all.iter().filter(|it| deletes_volume(it)).map(|it| ("a volume", *it)));

        let given_up = BTreeSet::from_iter(all.iter().copied().filter(|it| gives_up_claim(it)));
        self.given_up += given_up.len();
        let unproven = given_up.iter().filter(|it| !may_give_up(dump, it));
        broken.extend(unproven.map(|it| ("an intact claim", *it)));

        broken
            .extend(self.starting_replicas(dump, &advice).into_iter().map(|it| ("a replica", it)));

        let fails = program("audit --fail-on down --snapshot", &[&dump.file()]).output().unwrap();
        if fails.status.code() == Some(1) && code_of_plan != Some(1) {
            broken.push(("the exit code of plan", ""));
        }

        let renamed = with_sites(dump).unwrap_or_default();
        let added = commands(&renamed).into_iter().filter(|it| gives_up_claim(it));
        broken.extend(added.filter(|it| !given_up.contains(it)).map(|it| ("declared levels", it)));

        for (law, command) in broken {
            self.broken.entry(law).or_default().push(format!("{input}: {command}"));
        }
    }

    /// The commands that can start a replica of a database of which no member works.
    fn starting_replicas<'a>(&mut self, dump: &Dump, advice: &'a Value) -> Vec<&'a str> {
        let mut found = Vec::new();
        for pod in of_kind(dump, "Pod") {
            let members = members(dump, pod);
            let is_replica = members.iter().any(|(it, is_primary)| *it == pod && !is_primary);
            let has_primary = members.iter().any(|(_, is_primary)| *is_primary);
            if !is_replica || !has_primary || !members.iter().all(|(it, _)| is_down(dump, it)) {
                continue;
            }
            self.outages += 1;

            let cards =
                [&advice["why"]["pods"], &advice["why"]["down"]].into_iter().flat_map(items);
            let Some(card) = cards.into_iter().find(|card| card["pod"] == name(pod)) else {
                continue;
            };
            let group = &card["groups"][0];
            let findings = items(&advice["audit"]["findings"]).iter();
            let findings =
                findings.filter(|it| it["group"] == *group && it["severity"] == "critical");
            let remaining = items(&advice["plan"]["remaining"]).iter();
            let about =
                findings.chain(remaining.filter(|it| it["database"] == *group)).chain([card]);
            found.extend(about.flat_map(commands));
        }
        found.retain(|command| STARTING.iter().any(|part| command.contains(part)));
        found
    }

    #[track_caller]
    fn check(&self) {
        let examples = self.broken.iter().map(|(law, all)| {
            format!("{law}, {} times:\n  {}", all.len(), all.iter().take(8).join("\n  "))
        });
        assert!(self.broken.is_empty(), "{}", examples.collect_vec().join("\n"));
        assert!(self.given_up > 0 && self.outages > 0, "{self:?}");
    }
}

fn may_give_up(dump: &Dump, command: &str) -> bool {
    let words: Vec<&str> =
        command.split(' ').filter_map(|it| Some(it.split_once('/')?.1)).collect();
    let is_meant = |pod: &&Value| {
        command.contains(&format!("@{}.", name(pod)))
            || words.contains(&name(pod))
            || claims(pod).any(|it| words.contains(&it))
    };
    // A policy, or an answer to --ask, can prove what the pods do not show.
    let is_told = dump.0.iter().any(|it| text(&it["apiVersion"]).starts_with("quorate.dev/"));
    is_told
        || of_kind(dump, "Pod")
            .filter(is_meant)
            .any(|pod| has_copy(dump, pod) || claims(pod).any(|claim| is_lost(dump, claim)))
}

/// The advice after the zone label is renamed, and the new name is declared.
fn with_sites(dump: &Dump) -> Option<Value> {
    let keys = ["topology.kubernetes.io/region", SITE, "topology.kubernetes.io/rack", HOST];
    let levels = keys.map(|key| json!({"key": key, "global": !key.ends_with("rack")}));
    let declared =
        json!({"apiVersion": "quorate.dev/v1alpha1", "kind": "Infrastructure", "levels": levels});
    let file = saved_as("sites.yaml", declared.to_string());
    Some(advice(&dump.replace(ZONE, SITE), &["--infrastructure", &file])?.0)
}

fn random_cluster(seed: u64) -> Dump {
    let chance = &mut ChaCha8Rng::seed_from_u64(seed);
    let nodes = ["a1", "a2", "b1", "b2", "c1", "c2"];
    let disks = *[Disks::Network, Disks::Zonal, Disks::Zonal, Disks::Local].choose(chance).unwrap();
    let other = *["qdrant", "nats", "mongo", "cassandra", "redis", "elasticsearch", "kafka"]
        .choose(chance)
        .unwrap();
    let [orders, wiki, ledger, locks, bus, events, others] = &[2, 2, 3, 3, 3, 3, 3].map(|size| {
        let states = ["", "", "", "", "", "", "", "", "", "", ":pending", ":unready"];
        let mut member =
            || [*nodes.choose(chance).unwrap(), states.choose(chance).unwrap()].concat();
        (0..size).map(|_| member()).join(" ")
    });
    let site = site(&nodes.join(" "), disks).cloudnative_pg(orders, "a1 c1").zalando(wiki, "b1 c1");
    let site = site.galera(ledger).etcd(locks).rabbitmq(bus).strimzi(events);
    let mut dump = site.plain("other", other, others).provisioned();

    let old = dump.copy("PersistentVolume", "data-locks-0", "old");
    old["spec"]["persistentVolumeReclaimPolicy"] = json!("Retain");
    old["spec"]["claimRef"]["uid"] = json!("gone");
    old["status"] = json!({"phase": "Released", "lastPhaseTransitionTime": ago(180)});

    let troubles = *[0, 0, 1, 2, 3, 5].choose(chance).unwrap();
    for node in nodes.sample(chance, troubles).collect_vec() {
        dump = match chance.random_range(0..6) {
            0 => dump.without(&[node]),
            1 => cordoned(dump, node, 5),
            2 => dump.set(node, "status.allocatable.cpu", json!(0)),
            _ => dump.ready(node, "Unknown"),
        };
    }
    dump
}

#[test]
#[ignore = "needs many seeds"]
fn the_laws_hold_in_200_random_clusters() {
    let mut verdicts = Verdicts::default();
    for seed in one_in(7).of(0..200) {
        verdicts.judge(&format!("cluster {seed}"), &random_cluster(seed));
    }
    verdicts.check();
}

#[test]
#[ignore = "needs many seeds"]
fn the_laws_hold_in_all_test_dumps() {
    let mut files = Vec::new();
    let mut paths = vec![std::path::PathBuf::from("tests/data")];
    while let Some(path) = paths.pop() {
        match fs::read_dir(&path) {
            Ok(entries) => paths.extend(entries.map(|entry| entry.unwrap().path())),
            Err(_) => files.push(path.to_string_lossy().into_owned()),
        }
    }
    files.sort();
    let (own, others): (Vec<_>, Vec<_>) = files.into_iter().partition(|it| it.contains("/harm/"));

    let mut verdicts = Verdicts::default();
    for file in own.into_iter().chain(one_in(7).of(others)) {
        let text = fs::read_to_string(&file).unwrap_or_default();
        let documents: Vec<Value> = match serde_json::from_str(&text) {
            Ok(only) => vec![only],
            Err(_) => serde_saphyr::from_multiple(&text).unwrap_or_default(),
        };
        let objects = documents.iter().flat_map(|it| match it["items"].as_array() {
            Some(items) => items.clone(),
            None => vec![it.clone()],
        });
        let dump = Dump(objects.collect());
        if of_kind(&dump, "Pod").next().is_some() {
            verdicts.judge(&file, &dump);
        }
    }
    // No sample may leave out the only dumps for the declared levels and for the exit code.
    verdicts.judge("a full zone", &case("full-site").replace(SITE, ZONE));
    verdicts.judge("no primary", &Dump::of("defaults/no-primary"));
    verdicts.check();
}
