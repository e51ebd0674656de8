//! Fields of operators that change a verdict, but are no plain number or switch. They are read
//! while a custom resource is decoded, because its texts are dropped then. The sources are in
//! `docs/reference/operator-fields.md`.

#[cfg(test)]
mod tests;

use serde_json::{Value, json};

use super::ObjectMeta;
use crate::model::Str;

/// The field that is added to the spec. Dumps and recordings keep it.
const FIELD: &str = "quorate.dev/reading";

const ZONE: &str = "topology.kubernetes.io/zone";
const STANDBY: &str = "it follows another cluster, and takes no writes";
const SHUT_DOWN: &str = "it is shut down";
const GALERA_VOTES: &str = "its configuration changes the votes of Galera";
/// MongoDB allows no more.
const VOTERS_MAX: u64 = 7;

/// What the decoder has concluded from a custom resource.
#[derive(Clone, Copy)]
pub(crate) struct Reading<'a>(&'a Value);

impl<'a> Reading<'a> {
    /// None unless the resource with this spec declares a database of this preset.
    pub(crate) fn of(spec: &'a Value, preset: &str) -> Option<Self> {
        spec.get(FIELD).filter(|reading| reading["preset"] == preset).map(Self)
    }

    /// Why the rule of the preset may be wrong for one of its parts, as a clause.
    pub(crate) fn doubt(self, part: &str) -> Option<&'a str> {
        let is_meant = self.0["part"].as_str().is_none_or(|only| only == part);
        self.0["doubt"].as_str().filter(|_| is_meant)
    }

    /// The node label by which the database keeps copies apart.
    pub(crate) fn apart_by(self) -> Option<&'a str> {
        self.0["apartBy"].as_str()
    }

    /// Whether the operator takes the vote from a member with these labels.
    pub(crate) fn withholds_vote(self, label: impl Fn(&str) -> Option<&'a Str>) -> bool {
        list(&self.0["withoutVote"]).filter_map(Value::as_object).any(|labels| {
            labels.iter().all(|(key, value)| label(key).map(Str::as_str) == value.as_str())
        })
    }
}

pub(crate) fn withholds_votes(spec: &Value) -> bool {
    spec[FIELD]["withoutVote"].is_array()
}

/// The field to add to the kept spec, if there is anything to say. It also writes into `spec` what
/// the operator makes of it, where a preset reads that.
pub(super) fn read(
    (group, kind): (&str, &str),
    meta: &ObjectMeta,
    spec: &mut Value,
) -> Option<(String, Value)> {
    if let Some(stored) = spec.as_object_mut()?.remove(FIELD) {
        return Some((FIELD.to_owned(), stored));
    }
    let mut reading = json!({});
    let (preset, doubt) = match (group, kind) {
        ("postgresql.cnpg.io", "Cluster") => ("cloudnative-pg", cloudnative_pg(meta, spec)),
        ("acid.zalan.do", "postgresql") => {
            ("zalando-postgres", spec["standby"].is_object().then_some(STANDBY))
        }
        ("postgres-operator.crunchydata.com", "PostgresCluster") => {
            ("crunchy-postgres", crunchy(spec))
        }
        ("pgv2.percona.com", "PerconaPGCluster") => ("percona-postgresql", crunchy(spec)),
        ("pxc.percona.com", "PerconaXtraDBCluster") => ("percona-xtradb-cluster", xtradb(spec)),
        ("ps.percona.com", "PerconaServerMySQL") => {
            let is_manual =
                spec["mysql"]["clusterType"] == "async" && spec["orchestrator"]["enabled"] == false;
            ("percona-server-mysql", is_manual.then_some("automatic failover is off"))
        }
        ("operator.victoriametrics.com", "VMCluster") => {
            let overrides = !spec["vminsert"]["extraArgs"]["replicationFactor"].is_null();
            ("victoriametrics", overrides.then_some("extraArgs sets the number of copies"))
        }
        ("k8s.mariadb.com", "MariaDB") => ("mariadb-operator", mariadb(meta, spec)),
        ("kafka.strimzi.io", "Kafka") => {
            reading["part"] = json!("brokers");
            ("strimzi", kafka(spec))
        }
        ("elasticsearch.k8s.elastic.co", "Elasticsearch") => {
            ("elasticsearch-eck", elasticsearch(spec, &mut reading))
        }
        ("psmdb.percona.com", "PerconaServerMongoDB") => {
            ("percona-server-mongodb", mongodb(spec, &mut reading))
        }
        ("rabbitmq.com", "RabbitmqCluster") => ("rabbitmq", rabbitmq(spec)),
        ("redis.redis.opstreelabs.in", _) => ("redis-ot", opstree(spec)),
        _ => return None,
    };
    if doubt.is_none() && reading["apartBy"].is_null() && reading["withoutVote"].is_null() {
        return None;
    }
    reading["preset"] = json!(preset);
    reading["doubt"] = json!(doubt);
    Some((FIELD.to_owned(), reading))
}

fn cloudnative_pg(meta: &ObjectMeta, spec: &mut Value) -> Option<&'static str> {
    let annotation = |key: &str| meta.annotations.get(key).map_or("", Str::as_str);
    let synchronous = spec.pointer_mut("/postgresql/synchronous").and_then(Value::as_object_mut);
    let alpha = annotation("alpha.cnpg.io/failoverQuorum").to_ascii_lowercase();
    if let Some(fields) = synchronous.filter(|_| !alpha.is_empty()) {
        fields.insert("failoverQuorum".to_owned(), json!(["1", "t", "true"].contains(&&*alpha)));
    }

    let synchronous = &spec["postgresql"]["synchronous"];
    let has_others = |field: &str| list(&synchronous[field]).next().is_some();
    let listed = number(&synchronous["maxStandbyNamesFromCluster"]);
    let replica = &spec["replica"];
    let own = replica["self"].as_str().unwrap_or(&meta.name);
    let follows = replica["primary"].as_str().is_some_and(|primary| primary != own);
    let fenced: Value =
        serde_json::from_str(annotation("cnpg.io/fencedInstances")).unwrap_or_default();
    first([
        (replica["enabled"].as_bool().unwrap_or(follows), STANDBY),
        (annotation("cnpg.io/hibernation") == "on", "it hibernates"),
        (list(&fenced).next().is_some(), "instances are fenced, and do not fail over"),
        (
            annotation("cnpg.io/reconciliationLoop") == "disabled",
            "its operator is paused, and promotes no replica",
        ),
        (
            has_others("standbyNamesPre") || has_others("standbyNamesPost"),
            "standbys outside this cluster confirm writes",
        ),
        (
            listed.is_some() && listed < number(&synchronous["number"]),
            "maxStandbyNamesFromCluster lets too few instances confirm writes",
        ),
        (!annotation("cnpg.io/podPatch").is_empty(), "a patch may change where its pods go"),
    ])
}

fn crunchy(spec: &mut Value) -> Option<&'static str> {
    // Patroni also takes words for its switches, and `quorum` for its mode.
    let patroni = spec.pointer_mut("/patroni/dynamicConfiguration").and_then(Value::as_object_mut);
    for (key, value) in patroni.into_iter().flatten().filter(|(_, value)| value.is_string()) {
        let word = text(value).to_ascii_lowercase();
        if ["synchronous_mode", "synchronous_mode_strict", "pause"].contains(&&**key) {
            *value = json!(["1", "on", "quorum", "true", "yes"].contains(&&*word));
        } else if key == "synchronous_node_count" {
            *value = json!(number(value));
        }
    }

    let patroni = &spec["patroni"]["dynamicConfiguration"];
    let by_hand = &patroni["postgresql"]["parameters"]["synchronous_standby_names"];
    let is_standby = spec["standby"].is_object() && spec["standby"]["enabled"] != false;
    first([
        (is_standby || patroni["standby_cluster"].is_object(), STANDBY),
        (spec["shutdown"] == true || spec["pause"] == true, SHUT_DOWN),
        (patroni["pause"] == true, "Patroni is paused, and promotes no replica"),
        (
            !text(by_hand).is_empty() && patroni["synchronous_mode"] != true,
            "synchronous_standby_names makes writes wait for standbys",
        ),
    ])
}

fn xtradb(spec: &Value) -> Option<&'static str> {
    let pxc = &spec["pxc"];
    let is_unsafe =
        spec["unsafeFlags"]["pxcSize"] == true || spec["allowUnsafeConfigurations"] == true;
    let has_other_size = number(&pxc["size"]).is_some_and(|size| ![3, 5].contains(&size));
    first([
        (list(&pxc["replicationChannels"]).any(|channel| channel["isSource"] != true), STANDBY),
        (spec["pause"] == true, SHUT_DOWN),
        (changes_galera_votes(text(&pxc["configuration"])), GALERA_VOTES),
        (has_other_size && !is_unsafe, "its operator refuses or changes a size other than 3 or 5"),
    ])
}

fn mariadb(meta: &ObjectMeta, spec: &Value) -> Option<&'static str> {
    let [replication, galera] = [&spec["replication"], &spec["galera"]];
    let is_manual = |topology: &Value| {
        let switches = ["autoFailover", "automaticFailover"];
        topology["enabled"] == true && switches.iter().any(|it| topology["primary"][it] == false)
    };
    let has_max_scale = spec["maxScaleRef"].is_object() || spec["maxScale"]["enabled"] == true;
    let clusters = &spec["multiCluster"];
    let follows = clusters["primary"].as_str().is_some_and(|primary| meta.name != primary);
    let maintenance = &spec["maintenance"];
    let is_closed = maintenance["readOnly"] == true || maintenance["cordon"] == true;
    let timeout = text(&replication["semiSyncAckTimeout"]);
    let takes_minutes = timeout.replace("ms", "").contains(['m', 'h']);
    let least = &galera["recovery"]["minClusterSize"];
    let size = number(&spec["replicas"]).unwrap_or(1);
    let percent = text(least).strip_suffix('%').and_then(|digits| digits.parse::<u64>().ok());
    let least = percent.map(|it| it.saturating_mul(size).div_ceil(100)).or(number(least));
    first([
        (clusters["enabled"] == true && follows, STANDBY),
        (spec["suspend"] == true, "its operator is suspended, and promotes no replica"),
        (maintenance["enabled"] == true && is_closed, "it is closed for maintenance"),
        (has_max_scale && replication["enabled"] == true, "its failover depends on MaxScale"),
        (
            !has_max_scale && (is_manual(replication) || is_manual(galera)),
            "automatic failover is off",
        ),
        (changes_galera_votes(&galera["providerOptions"].to_string()), GALERA_VOTES),
        (
            galera["recovery"]["enabled"] != false && least > Some(size / 2 + 1),
            "minClusterSize starts a recovery although a majority is left",
        ),
        (
            replication["enabled"] == true && takes_minutes,
            "semiSyncAckTimeout makes writes wait long for a replica",
        ),
    ])
}

fn changes_galera_votes(configuration: &str) -> bool {
    ["pc.weight", "pc.ignore_sb", "pc.ignore_quorum"].iter().any(|it| configuration.contains(it))
}

/// The preset reads the copies of ordinary topics. Kafka's own topics have settings of their own.
fn kafka(spec: &Value) -> Option<&'static str> {
    let setting = |name: &str| number(&spec["kafka"]["config"][name]);
    let in_sync = setting("min.insync.replicas").unwrap_or(1);
    let spare = |copies: u64, needed: u64| copies.saturating_sub(needed);
    // The preset never counts on more than this.
    let ordinary =
        spare(setting("default.replication.factor")?, setting("min.insync.replicas").unwrap_or(2));
    let offsets = spare(setting("offsets.topic.replication.factor").unwrap_or(3), in_sync);
    // A cluster that uses such a topic has a setting for it.
    let is_weaker = |topic: &str| {
        let [copies, needed] =
            ["replication.factor", "min.isr"].map(|name| setting(&format!("{topic}.{name}")));
        copies.or(needed).is_some() && spare(copies.unwrap_or(3), needed.unwrap_or(2)) < ordinary
    };
    let rack = &spec["kafka"]["rack"]["type"];
    first([
        (
            offsets < ordinary,
            "offsets.topic.replication.factor lets fewer lost brokers stop the consumer groups",
        ),
        (
            is_weaker("transaction.state.log"),
            "the settings of transaction.state.log let fewer lost brokers stop transactions",
        ),
        (
            is_weaker("share.coordinator.state.topic"),
            "the settings of share.coordinator let fewer lost brokers stop the share groups",
        ),
        (rack.is_string() && rack != "topology-label", "its racks do not come from node labels"),
    ])
}

fn elasticsearch(spec: &Value, reading: &mut Value) -> Option<&'static str> {
    let sets = || list(&spec["nodeSets"]);
    if let Some(aware) = sets().map(|set| &set["zoneAwareness"]).find(|it| it.is_object()) {
        reading["apartBy"] = json!(aware["topologyKey"].as_str().unwrap_or(ZONE));
    }
    let setting = |set: &'_ Value, name: &str| dotted(&set["config"], name).map(Value::to_string);
    let attributes = "cluster.routing.allocation.awareness.attributes";
    let has_role =
        |role| sets().any(|set| setting(set, "node.roles").is_some_and(|it| it.contains(role)));
    first([
        (
            sets().any(|set| {
                setting(set, attributes).is_some_and(|it| !it.contains("k8s_node_name"))
            }),
            "its awareness attributes lack k8s_node_name, so two copies can share a host",
        ),
        (has_role("voting_only"), "a voting_only node cannot become the master"),
    ])
}

/// A setting of Elasticsearch, whose name can be written with dots or as nested maps.
fn dotted<'a>(config: &'a Value, name: &str) -> Option<&'a Value> {
    config.as_object()?.iter().find_map(|(key, value)| match name.strip_prefix(&**key)? {
        "" => Some(value),
        rest => dotted(value, rest.strip_prefix('.')?),
    })
}

fn mongodb(spec: &mut Value, reading: &mut Value) -> Option<&'static str> {
    let enabled =
        |part: &Value| number(&part["size"]).filter(|_| part["enabled"] == true).unwrap_or(0);
    let votes = |set: &Value| {
        let own = number(&set["size"]).unwrap_or(0);
        own.saturating_add(enabled(&set["hidden"])).saturating_add(enabled(&set["arbiter"]))
    };
    // Of an even number of voters, the last one loses its vote. A hidden member comes last.
    let sets = spec.get_mut("replsets").and_then(Value::as_array_mut).into_iter().flatten();
    let mut silent = Vec::new();
    for set in sets.filter(|set| votes(set) % 2 == 0 && enabled(&set["hidden"]) == 1) {
        set["hidden"]["enabled"] = json!(false);
        silent.push(json!({
            "app.kubernetes.io/replset": set["name"], "app.kubernetes.io/component": "hidden",
        }));
    }
    if !silent.is_empty() {
        reading["withoutVote"] = json!(silent);
    }

    let config =
        Some(&spec["sharding"]["configsvrReplSet"]).filter(|_| spec["sharding"]["enabled"] == true);
    let any = |holds: &dyn Fn(&Value) -> bool| list(&spec["replsets"]).chain(config).any(holds);
    let votes_outside =
        |node: &Value| number(&node["votes"]) != Some(0) || node["arbiterOnly"] == true;
    let never_leads = |set: &Value| {
        let mut overrides = set["replsetOverrides"].as_object().into_iter().flatten();
        overrides.any(|(_, member)| member["priority"] == 0)
    };
    let concern = &spec["defaultRWConcern"]["writeConcern"];
    first([
        (spec["pause"] == true, SHUT_DOWN),
        (spec["unmanaged"] == true, "its votes are configured in another cluster"),
        (any(&|set| list(&set["externalNodes"]).any(votes_outside)), "some voters run elsewhere"),
        (
            any(&|set| (votes(set) > 0 && votes(set) % 2 == 0) || votes(set) > VOTERS_MAX),
            "its operator takes the vote from some members, which no object names",
        ),
        (any(&|set| enabled(&set["arbiter"]) > 0), "its arbiter votes, but confirms no write"),
        (any(&never_leads), "a member with priority 0 cannot become the primary"),
        (!concern.is_null() && concern != "majority", "writes have a write concern of their own"),
    ])
}

fn rabbitmq(spec: &mut Value) -> Option<&'static str> {
    if let Some(replicas) = spec.pointer("/override/statefulSet/spec/replicas").cloned() {
        spec["replicas"] = replicas;
    }
    let configuration =
        ["additionalConfig", "advancedConfig"].map(|it| text(&spec["rabbitmq"][it]));
    let sizes = ["quorum_queue.initial_cluster_size", "quorum_cluster_size"];
    let is_set = sizes.iter().any(|name| configuration.iter().any(|it| it.contains(name)));
    is_set.then_some("its configuration sets the number of copies of a queue")
}

fn opstree(spec: &Value) -> Option<&'static str> {
    let size = |role: &str| number(&spec[role]["replicas"]).or(number(&spec["clusterSize"]));
    let restricts = |line: &Value| {
        let words: Vec<&str> = text(line).split_whitespace().collect();
        match words.as_slice() {
            [name, value] if name.ends_with("-to-write") => *value != "0",
            [name, value] if name.ends_with("-no-failover") => *value == "yes",
            [name, value] => name.ends_with("-priority") && *value == "0",
            _ => false,
        }
    };
    let quorum = number(&spec["redisSentinelConfig"]["quorum"]);
    first([
        (
            size("redisFollower") != size("redisLeader") && size("redisFollower") != Some(0),
            "it has not one follower for each leader, so no name shows the pairs",
        ),
        (
            list(&spec["redisConfig"]["dynamicConfig"]).any(restricts),
            "its dynamicConfig restricts writes or failovers",
        ),
        (
            quorum > Some(number(&spec["clusterSize"]).unwrap_or(3) / 2 + 1),
            "more than a majority of its sentinels have to agree on a failure",
        ),
    ])
}

/// The first clause that is true.
fn first<const N: usize>(clauses: [(bool, &'static str); N]) -> Option<&'static str> {
    clauses.into_iter().find_map(|(is_true, clause)| is_true.then_some(clause))
}

/// Settings that an operator hands on can have a number as a text.
fn number(value: &Value) -> Option<u64> {
    value.as_u64().or_else(|| value.as_str()?.parse().ok())
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}
