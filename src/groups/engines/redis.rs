//! Redis and Valkey: plain replication, Sentinel and Cluster.

use super::server::{Process, Server};
use super::sql::{ROLES, Replication, with_confirming};
use super::{Check, Election, Engine, InContainer, Restart, engine};
use crate::groups::need::Need;
use crate::groups::packaging::Variant;
use crate::groups::roles::{REDIS_CLUSTER, REDIS_REPLICATION, SENTINEL};
use crate::groups::terms::{Applies, Counting, Fact};
use crate::groups::{MEMBERS_MAX, Rule};

pub(super) const REDIS: Engine = Engine {
    name: "redis",
    title: "Redis, Valkey, with Sentinel or Cluster",
    manual: |server| {
        let applies = !server.image().starts_with("valkey");
        applies
            .then_some("https://redis.io/docs/latest/operate/oss_and_stack/management/replication")
    },
    images: &[
        "redis",
        "redis-cluster",
        "redis-sentinel",
        "redis-stack",
        "redis-stack-server",
        "valkey",
        "valkey-cluster",
        "valkey-sentinel",
    ],
    tested: true,
    is_often_cache: true,
    check: Check::Exec(&["redis-cli", "info", "replication"]),
    suffixes: ROLES,
    needs,
    questions,
    ..engine(Restart::Primary, Election::Any)
};

/// The name of the group of Redis sentinels. A database with this group can replace its primary.
pub(crate) const SENTINELS: &str = "sentinels";

const CLUSTER_BUS_PORT: i32 = 16379;
const SENTINEL_PORT: i32 = 26379;
/// The fewest masters of a Redis Cluster. `redis-cli --cluster create` refuses fewer.
const MASTERS_MIN: u32 = 3;

pub(in crate::groups) const CHANGE_PAIRS: &str = "see with CLUSTER NODES which replica follows \
    which master. CLUSTER REPLICATE changes that, and CLUSTER FAILOVER makes a replica the master";

fn needs(server: &Server<'_>) -> Vec<Need> {
    if is_cluster(server) {
        return cluster(server);
    }

    let confirming = server.setting(&["--min-replicas-to-write"]);
    let (sentinels, servers): (Vec<&Process>, Vec<&Process>) =
        server.processes().iter().partition(|process| is_sentinel(process));
    let is_node = server.preset.is_some() && server.role(&["node"]).is_some();
    if is_node || (!sentinels.is_empty() && !servers.is_empty()) {
        let need = failover("sentinel-nodes", sentinels.first().copied()).led_by_first();
        return vec![if confirming.is_some() { with_confirming(need, confirming) } else { need }];
    }
    if !sentinels.is_empty() || server.role(&["sentinel", SENTINELS]).is_some() {
        let mut need = failover(SENTINELS, sentinels.first().copied());
        need.database = server.workload.starts_with("sentinel").then(|| "redis".into());
        return vec![need.restarting_harmlessly()];
    }

    let replication = Replication {
        name: "replicas",
        modes: &["REDIS_REPLICATION_MODE", "VALKEY_REPLICATION_MODE"],
        sources: &["--replicaof", "--slaveof", "REDIS_MASTER_HOST", "VALKEY_PRIMARY_HOST"],
        failover: "run three sentinels, which promote a replica automatically",
    };
    replication.needs(server, confirming)
}

fn questions(server: &Server<'_>) -> Vec<InContainer> {
    if is_cluster(server) {
        return server.asking(&REDIS_CLUSTER);
    }
    let sentinel = server.processes().iter().find(|process| is_sentinel(process));
    if sentinel.is_none() && server.role(&["sentinel", SENTINELS]).is_some() {
        return server.asking(&SENTINEL);
    }
    let main = server.processes().iter().find(|process| !is_sentinel(process));
    let all = [(&REDIS_REPLICATION, main), (&SENTINEL, sentinel)].into_iter();
    all.filter_map(|(question, process)| Some((question, process?.name.clone()))).collect()
}

fn is_sentinel(process: &Process) -> bool {
    process.image.ends_with("-sentinel")
        || &*process.name == "sentinel"
        || process.ports == [SENTINEL_PORT]
        || process.setting(&["--sentinel", "redis-sentinel", "valkey-sentinel"]).is_some()
}

fn is_cluster(server: &Server<'_>) -> bool {
    let signs =
        ["REDIS_NODES", "VALKEY_NODES", "REDIS_CLUSTER_REPLICAS", "VALKEY_CLUSTER_REPLICAS"];
    let is_named = |name: &str| name.ends_with("redis-cluster") || name.ends_with("valkey-cluster");
    match server.setting(&["--cluster-enabled"]) {
        Some(enabled) => enabled.value != "no",
        None => {
            server.setting(&signs).is_some()
                || server.has_variant(Variant::RedisCluster)
                || [server.image(), server.workload].into_iter().any(is_named)
                || server.processes().iter().any(|one| one.ports.contains(&CLUSTER_BUS_PORT))
        }
    }
}

fn failover(name: &str, sentinel: Option<&Process>) -> Need {
    let need = Need::main(name, Rule::Majority, "A failover needs a majority of the sentinels.");
    let mut need = need.assuming("the master can be on any pod, so each loss may need a failover");

    let names = ["REDIS_SENTINEL_QUORUM", "VALKEY_SENTINEL_QUORUM"];
    let setting = sentinel.and_then(|process| process.setting(&names));
    let Some((field, quorum)) = setting.and_then(|one| Some((one.name, one.number()?))) else {
        return need;
    };
    need.terms.counting = Counting::AtLeast(quorum);
    need.with(Fact::read(format!("{quorum} sentinels have to agree on a failure"), field))
}

/// Returns the requirements of a Redis Cluster pod. No label shows the real shards, so this assumes
/// the layout that `redis-cli --cluster create` gives pods listed by ordinal.
fn cluster(server: &Server<'_>) -> Vec<Need> {
    let listed = server.setting(&["REDIS_NODES", "VALKEY_NODES"]).and_then(|nodes| {
        let hosts = nodes.value.split([' ', ',']).filter(|host| !host.is_empty());
        u32::try_from(hosts.count()).ok()
    });
    let size = server.replicas.or(listed).filter(|size| *size <= MEMBERS_MAX).unwrap_or(0);
    let (replicas, fact) = server.number(
        &["REDIS_CLUSTER_REPLICAS", "VALKEY_CLUSTER_REPLICAS"],
        u32::from(size == 0 || size >= 2 * MASTERS_MIN),
        |count| format!("each master is followed by {count} of the other pods"),
    );
    if replicas == 0 {
        let why = "Each pod is a master, and no other has its slots.";
        let mut need = Need::main("nodes", Rule::Untolerant, why).with(fact);
        need.terms.advice = Some("give each master a replica");
        return vec![need];
    }

    let masters = size / replicas.saturating_add(1);
    let Some(ordinal) = server.ordinal().filter(|own| *own < size && masters >= MASTERS_MIN) else {
        let why = "A shard needs one of its pods. No label shows the shard, so any pods could \
                   belong together.";
        let need = Need::main("nodes", Rule::Copies { factor: 2, needed: 1 }, why);
        return vec![need.guessing("any two pods may have the same slots")];
    };

    let guessed = |name: &str, rule, why, size: usize, assumption: String| {
        let mut need = Need::further(name, rule, why).with(fact.clone()).guessing(&assumption);
        need.terms.applies = Applies::Always;
        need.terms.subset = u32::try_from(size).ok();
        need.terms.advice = Some(CHANGE_PAIRS);
        need.terms.check = Some(&["redis-cli", "cluster", "nodes"]);
        need
    };
    let own = shard_of(ordinal, size, masters, replicas);
    let pods = (0..size).filter(|other| shard_of(*other, size, masters, replicas) == own);
    let first = server.first_ordinal;
    let pods: Vec<String> = pods.map(|position| (first + position).to_string()).collect();
    let text = format!("pods {} have the same slots, as at creation", pods.join(" and "));
    let why = "A shard needs its master or one of its replicas.";
    let mut shard = guessed(&format!("shard-{own}"), Rule::Promotion, why, pods.len(), text);
    shard.terms.next_master = Some(first + (own + 1) % masters);
    if ordinal >= masters {
        return vec![shard];
    }

    let text = format!("pods {first} to {} are the masters, as at creation", first + masters - 1);
    let why = "A failover needs a majority of the masters.";
    let masters = guessed("masters", Rule::Majority, why, masters as usize, text);
    vec![Need { has_only_primaries: true, ..masters }, shard]
}

/// Returns the shard that `redis-cli --cluster create` assigns to a pod. The first pods are the
/// masters. The other pods become their replicas in order, except that the first of them goes last:
/// with six pods, the shards are 0 and 4, 1 and 5, 2 and 3. Extra pods go to the first masters.
fn shard_of(ordinal: u32, size: u32, masters: u32, replicas: u32) -> u32 {
    let Some(position) = ordinal.checked_sub(masters) else { return ordinal };
    let position = position.checked_sub(1).unwrap_or(size - masters - 1);
    position.checked_sub(masters * replicas).map_or(position / replicas, |extra| extra % masters)
}
