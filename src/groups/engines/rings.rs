//! The hash rings of Loki, Mimir, Tempo, Pyroscope, Cortex and Thanos.

use super::server::{Server, quorum_of_copies, stem};
use super::{Check, Election, Engine, Restart, engine};
use crate::groups::Rule;
use crate::groups::need::Need;
use crate::groups::terms::Fact;

pub(super) const GRAFANA: Engine = Engine {
    name: "grafana",
    is_sharded: true,
    title: "Loki, Mimir, Tempo, Pyroscope, Cortex",
    manual: |server| {
        let applies = ["mimir", "enterprise-metrics"].contains(&server.image());
        applies.then_some(
            "https://grafana.com/docs/mimir/latest/manage/run-production-environment/scaling-out\
         /",
        )
    },
    images: &[
        "loki",
        "mimir",
        "tempo",
        "pyroscope",
        "cortex",
        "enterprise-logs",
        "enterprise-metrics",
        "enterprise-traces",
    ],
    check: Check::Get(3100, "/ring"),
    awareness: Some("turn on zone-aware replication"),
    suffixes: TARGETS,
    needs,
    ..engine(Restart::Harmless, Election::Leaderless)
};

pub(super) const THANOS: Engine = Engine {
    name: "thanos",
    is_sharded: true,
    title: "Thanos Receive",
    manual: |_| Some("https://thanos.io/tip/components/receive.md/"),
    images: &["thanos"],
    check: Check::Get(10902, "/api/v1/status/flags"),
    awareness: Some("use the algorithm ketama, and give each endpoint of the hashring its zone"),
    needs: thanos,
    ..engine(Restart::Harmless, Election::Leaderless)
};

#[rustfmt::skip]
const TARGETS: &[&str] = &[
    "ingester", "write", "store-gateway", "backend", "read", "compactor", "index-gateway", "ruler",
    "alertmanager", "querier", "metrics-generator", "bloom-gateway",
];
const ZONES: &[&str] = &[
    "--ingester.availability-zone",
    "--ingester.ring.instance-availability-zone",
    "--store-gateway.sharding-ring.instance-availability-zone",
];

fn needs(server: &Server<'_>) -> Vec<Need> {
    let (name, zone) = match server.workload.rfind("-zone-") {
        Some(at) => (&server.workload[..at], Some(&server.workload[at + 1..])),
        None => (server.workload, None),
    };
    let named = TARGETS.iter().copied().find(|target| name.ends_with(target));
    let target = server.setting(&["--target"]).and_then(|target| target.literal());
    let targets = target.or(named).unwrap_or("all");
    let part = named.unwrap_or("ring");

    let mut need = if targets.split(',').any(|one| ["ingester", "write", "all"].contains(&one)) {
        let (factor, fact) = server.number(
            &["--ingester.ring.replication-factor", "--distributor.replication-factor"],
            3,
            |factor| format!("the replication factor of the ring is {factor}"),
        );
        let why = "A write needs a majority of the ingesters that the ring selects for it.";
        let need = Need::main(part, quorum_of_copies(factor), why);
        match fact.field.is_none() && server.image() == "pyroscope" {
            true => need.doubting_copies("the ring has 3 copies (the default is 1)"),
            false => need.with(fact),
        }
    } else if targets.contains("store-gateway") {
        let why = "A query needs one of the store-gateways that have loaded a block.";
        Need::main(part, Rule::Copies { factor: 3, needed: 1 }, why).assuming("3 load each block")
    } else {
        Need::main(part, Rule::Promotion, "These pods have no quorum: one is enough.")
    };

    need.database = Some(stem(name, TARGETS).into());
    if server.setting(ZONES).is_some_and(|zone| zone.literal().is_some()) || zone.is_none() {
        return vec![server.with_rack(need, ZONES)];
    }
    need.rack = zone.map(Into::into);
    vec![need.with(Fact::assumed("each StatefulSet is one zone of the ring"))]
}

/// Returns the requirements of Thanos Receive. Other Thanos components have none, because they keep
/// their data in an object store.
fn thanos(server: &Server<'_>) -> Vec<Need> {
    const FACTOR: &[&str] = &["--receive.replication-factor"];
    let is_stated = server.setting(FACTOR).is_some();
    if !is_stated && server.setting(&["receive"]).is_none() {
        return Vec::new();
    }

    let text = |factor| format!("the replication factor of the hashring is {factor}");
    let (factor, fact) = server.number(FACTOR, 3, text);
    let why = "A write needs a majority of the receivers that the hashring selects for it.";
    let mut need = Need::main("receivers", quorum_of_copies(factor), why);
    if factor == 2 {
        need.rule = Rule::Copies { factor, needed: 1 };
        need = need.assuming("one of two copies is enough, as it is since Thanos 0.37");
    }
    // If separate routers run in front of the receivers, only the routers have the argument with
    // the replication factor. So its absence here does not prove a factor of 1.
    vec![match is_stated {
        true => need.with(fact),
        false => need.doubting_copies("each series has 3 copies (the default is 1)"),
    }]
}
