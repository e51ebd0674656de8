//! Engines that cut their data into pieces, and keep several copies of each on any servers.

use super::server::{Server, quorum_of_copies};
use super::{Check, Election, Engine, Restart, engine};
use crate::groups::Rule;
use crate::groups::need::Need;
use crate::groups::terms::Fact;

pub(super) const CASSANDRA: Engine = Engine {
    name: "cassandra",
    is_sharded: true,
    title: "Cassandra, ScyllaDB",
    manual: |server| {
        let applies = !server.image().starts_with("scylla");
        applies.then_some(
            "https://cassandra.apache.org/doc/latest/cassandra/managing/operating\
         /topo_changes.html",
        )
    },
    images: &["cassandra", "cass-management-api", "scylla", "scylladb"],
    check: Check::Exec(&["nodetool", "describecluster"]),
    awareness: Some("give each zone a rack, and use NetworkTopologyStrategy"),
    needs: cassandra,
    ..engine(Restart::Harmless, Election::Leaderless)
};

pub(super) const COCKROACHDB: Engine = Engine {
    name: "cockroachdb",
    is_sharded: true,
    title: "CockroachDB",
    manual: |_| {
        Some("https://www.cockroachlabs.com/docs/stable/node-shutdown?filters=decommission")
    },
    images: &["cockroach", "cockroachdb"],
    check: Check::Exec(&["cockroach", "sql", "--execute=show all zone configurations"]),
    awareness: Some("start each node with its zone in --locality"),
    needs: cockroachdb,
    ..engine(Restart::Harmless, Election::Majority)
};

pub(super) const YUGABYTEDB: Engine = Engine {
    name: "yugabytedb",
    is_sharded: true,
    title: "YugabyteDB",
    manual: |_| Some("https://docs.yugabyte.com/stable/troubleshoot/cluster/replace_tserver"),
    images: &["yugabyte"],
    check: Check::Get(7000, "/api/v1/cluster-config"),
    awareness: Some("start each server with its zone in --placement_zone"),
    suffixes: &["master", "tserver"],
    needs: yugabytedb,
    ..engine(Restart::Harmless, Election::Majority)
};

pub(super) const CLICKHOUSE: Engine = Engine {
    name: "clickhouse",
    title: "ClickHouse, with Keeper",
    manual: |server| {
        let applies = server.image() != "clickhouse-keeper";
        applies.then_some(
            "https://clickhouse.com/docs/en/engines/table-engines/mergetree-family\
         /replication#recovery-after-complete-data-loss",
        )
    },
    images: &["clickhouse", "clickhouse-server", "clickhouse-keeper"],
    check: Check::Exec(&["clickhouse-client", "--query=select * from system.clusters"]),
    suffixes: &["keeper"],
    needs: clickhouse,
    ..engine(Restart::Harmless, Election::Leaderless)
};

pub(super) const MINIO: Engine = Engine {
    name: "minio",
    is_sharded: true,
    title: "MinIO",
    manual: |_| {
        Some(
            "https://min.io/docs/minio/linux/operations/data-recovery\
         /recover-after-drive-failure.html",
        )
    },
    images: &["minio"],
    check: Check::Exec(&["mc", "admin", "info", "local"]),
    needs: minio,
    ..engine(Restart::ReadyEarly, Election::Leaderless)
};

fn cassandra(server: &Server<'_>) -> Vec<Need> {
    let why = "A request needs a majority of the replicas of its row, which can be on any nodes.";
    let need = Need::main("nodes", quorum_of_copies(3), why)
        .assuming("each keyspace has 3 replicas, and clients use LOCAL_QUORUM");
    let mut need = server.with_rack(need, &["CASSANDRA_RACK"]);

    // Each datacenter has its own copies of the data, so it gets its own group.
    let datacenter = server.setting(&["CASSANDRA_DC", "CASSANDRA_DATACENTER"]);
    if let Some(name) = datacenter.and_then(|setting| setting.literal()) {
        need.name = format!("nodes/{name}").into();
    }
    vec![need]
}

fn cockroachdb(server: &Server<'_>) -> Vec<Need> {
    let why = "By default, a range has 3 replicas and needs 2. Without localities, any two nodes \
               can hold replicas of the same range.";
    let mut need = Need::main("nodes", quorum_of_copies(3), why).assuming("num_replicas is 3");
    need.terms.spans_releases = true;

    let mut need = server.with_rack(need, &["--locality"]);
    let locality = server.setting(&["--locality"]).map_or("", |setting| setting.value);
    if need.terms.apart_by.is_some() && locality.contains("region=") && !locality.contains("zone") {
        need.terms.apart_by = Some("topology.kubernetes.io/region".into());
    }
    // Use the last tier of the locality as the rack, because StatefulSets are named after it:
    // `crdb-east-a` has `region=east,zone=east-a`.
    need.rack = need.rack.and_then(|tiers| tiers.rsplit('=').next().map(Into::into));
    vec![need]
}

fn yugabytedb(server: &Server<'_>) -> Vec<Need> {
    let names = ["app", "app.kubernetes.io/name"].map(|key| server.label(key));
    let is_master = server.setting(&["yb-master"]).is_some()
        || names.contains(&"yb-master")
        || server.role(&["master"]).is_some();

    let mut need = if is_master {
        Need::main("masters", Rule::Majority, "The masters are one Raft group.")
    } else {
        let text = |factor| format!("the replication factor is {factor}");
        let (factor, fact) = server.number(&["--replication-factor"], 3, text);
        let why = "A tablet needs a majority of its replicas. Without placement zones, any two \
                   tablet servers can hold replicas of the same tablet.";
        let need = Need::main("tservers", quorum_of_copies(factor), why).with(fact);
        server.with_rack(need, &["--placement-zone"])
    };
    need.terms.spans_releases = true;
    vec![need]
}

fn clickhouse(server: &Server<'_>) -> Vec<Need> {
    if server.image().ends_with("keeper")
        || server.setting(&["clickhouse-keeper"]).is_some()
        || server.role(&["keeper"]).is_some()
    {
        return vec![Need::main("keeper", Rule::Majority, "The keepers are one Raft group.")];
    }

    let why = "A shard needs one of its replicas. Inserts also need Keeper or ZooKeeper.";
    let mut need = Need::main("replicas", Rule::Promotion, why).guessing(
        "the pods of a StatefulSet are the replicas of one shard, and their keepers are other pods",
    );
    if let Some((database, shard)) = server.workload.rsplit_once("-shard") {
        need.database = Some(database.into());
        need.name = format!("shard{shard}").into();
    }
    vec![need]
}

fn minio(server: &Server<'_>) -> Vec<Need> {
    let why = "Each object is split into parts on the drives of all servers, including spare \
               parts. By default, these cover the loss of at least a third of the servers, \
               up to 4.";
    let mut need = Need::main("pool", Rule::ErasureCoding, why);
    need.terms.advice = Some("a pool cannot be resized: move the data to a pool of another size");

    let Some(setting) = server.setting(&["MINIO_STORAGE_CLASS_STANDARD"]) else {
        return vec![need.assuming("objects have the default parity")];
    };
    let parity = setting.value.strip_prefix("EC:").and_then(|parity| parity.parse::<u32>().ok());
    let (Some(parity), Some(size)) = (parity, server.replicas) else {
        return vec![
            need.with(Fact::unknown("objects have the default parity", Some(setting.name))),
        ];
    };
    // Never assume that more servers can fail than with the default parity. Parity counts drives,
    // so if each server has several drives, a parity of N survives fewer than N lost servers.
    let tolerance = parity.min(Rule::ErasureCoding.tolerance(size));
    need.rule = Rule::Copies { factor: size, needed: size - tolerance };
    let need = need.with(Fact::read(format!("objects have {parity} spare parts"), setting.name));
    vec![need.guessing("each server has one drive")]
}
