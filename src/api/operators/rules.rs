//! Fields that change the rule of a database, but are no plain number or switch. They are read
//! while a custom resource is decoded, because its texts are dropped then.

use serde_json::{Value, json};

use super::Switchover;
use super::fields::{HOST, ZONE, list, number, text};
use crate::api::ObjectMeta;
use crate::model::Str;

const STANDBY: &str = "it follows another cluster, and takes no writes";
/// These two switch a database off. Test them first, because only one doubt is stored.
pub(super) const HIBERNATES: &str = "it hibernates";
pub(super) const SHUT_DOWN: &str = "it is shut down";
/// `PhaseFailOver` and `PhaseSwitchover` in api/v1/cluster_types.go of CloudNativePG.
const FAILOVER_PHASE: &str = "Failing over";
const SWITCHOVER_PHASE: &str = "Switchover in progress";
const GALERA_VOTES: &str = "its configuration changes the votes of Galera";
const NEVER_LEADS: &str = "a member with priority 0 cannot become the primary";
/// MongoDB allows no more.
const VOTERS_MAX: u64 = 7;

/// Why the rule of the preset may be wrong, as a clause.
pub(super) type Doubt = Option<&'static str>;

/// A custom resource that is being decoded.
pub(super) struct Resource<'a> {
    pub meta: &'a ObjectMeta,
    pub spec: &'a mut Value,
    pub status: &'a Value,
    /// What is concluded from it, besides the doubt.
    pub reading: Value,
}

/// Keeps what the counts of members need: the switch `stop`, which is a word, and the lengths of
/// the lists of shards and replicas.
pub(super) fn altinity(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    let stop = text(&spec["stop"]).to_ascii_lowercase();
    if ["1", "enable", "enabled", "on", "true", "yes"].contains(&&*stop) {
        spec["stop"] = json!(true);
    }
    for cluster in spec.pointer_mut("/configuration/clusters")?.as_array_mut()? {
        let Some(layout) = cluster.get_mut("layout").filter(|it| it.is_object()) else { continue };
        let shards = layout.get_mut("shards").and_then(Value::as_array_mut);
        let mut count = 0;
        for shard in shards.into_iter().flatten().filter(|it| it.is_object()) {
            count += 1;
            let replicas = list(&shard["replicas"]).count();
            if replicas > 0 && shard["replicasCount"].is_null() {
                shard["replicasCount"] = json!(replicas);
            }
        }
        let replicas = list(&layout["replicas"]).count() as u64;
        for (field, listed) in [("shardsCount", count), ("replicasCount", replicas)] {
            if listed > number(&layout[field]).unwrap_or(1) {
                layout[field] = json!(listed);
            }
        }
    }
    None
}

pub(super) fn cloudnative_pg(Resource { meta, spec, status, reading }: &mut Resource<'_>) -> Doubt {
    let annotation = |key: &str| meta.annotations.get(key).map_or("", Str::as_str);
    let synchronous = spec.pointer_mut("/postgresql/synchronous").and_then(Value::as_object_mut);
    let alpha = annotation("alpha.cnpg.io/failoverQuorum").to_ascii_lowercase();
    if !alpha.is_empty()
        && let Some(fields) = synchronous
    {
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
    let primaries = [&status["currentPrimary"], &status["targetPrimary"]];
    let may_be_primary =
        |name: &Value| name == "*" || text(primaries[0]).is_empty() || primaries.contains(&name);
    if list(&fenced).next().is_some() {
        reading["fenced"] = list(&fenced).filter(|name| name.is_string()).cloned().collect();
    }
    let [from, to] = primaries.map(text);
    let is_asked = !from.is_empty() && from != to && status["phase"] != FAILOVER_PHASE;
    // Both fields name the new primary some seconds before its pod gets the label.
    if !to.is_empty() && (is_asked || status["phase"] == SWITCHOVER_PHASE) {
        let since = text(&status["targetPrimaryTimestamp"]).parse().ok();
        reading["switchover"] = json!(Switchover { to, since });
    }
    let is_by_domain = has_others("podFailureDomainKeys") || has_others("nodeFailureDomainKeys");
    first([
        (annotation("cnpg.io/hibernation") == "on", HIBERNATES),
        (replica["enabled"].as_bool().unwrap_or(follows), STANDBY),
        (list(&fenced).any(may_be_primary), "its primary may be fenced, and does not fail over"),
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
        (
            is_by_domain && synchronous["dataDurability"] != "preferred",
            "only standbys outside the failure domain of its primary confirm writes",
        ),
        (!annotation("cnpg.io/podPatch").is_empty(), "a patch may change where its pods go"),
    ])
}

/// Turns the roles into switches, because the decoder keeps no texts. One more switch shows that
/// the pool has a pod template.
pub(super) fn kafka_pool(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    if let Some(Value::Object(template)) = spec.pointer_mut("/template/pod") {
        template.insert("quorate.dev/exists".to_owned(), json!(true));
    }
    let roles = spec["roles"].as_array()?.iter().filter_map(Value::as_str);
    spec["roles"] = roles.map(|role| (role, true)).collect();
    None
}

pub(super) fn crunchy(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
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
        (spec["shutdown"] == true || spec["pause"] == true, SHUT_DOWN),
        (is_standby || patroni["standby_cluster"].is_object(), STANDBY),
        (patroni["pause"] == true, "Patroni is paused, and promotes no replica"),
        (
            !text(by_hand).is_empty() && patroni["synchronous_mode"] != true,
            "synchronous_standby_names makes writes wait for standbys",
        ),
    ])
}

pub(super) fn xtradb(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    let pxc = &spec["pxc"];
    let is_unsafe =
        spec["unsafeFlags"]["pxcSize"] == true || spec["allowUnsafeConfigurations"] == true;
    let has_other_size = number(&pxc["size"]).is_some_and(|size| ![3, 5].contains(&size));
    first([
        (spec["pause"] == true, SHUT_DOWN),
        (list(&pxc["replicationChannels"]).any(|channel| channel["isSource"] != true), STANDBY),
        (changes_galera_votes(text(&pxc["configuration"])), GALERA_VOTES),
        (has_other_size && !is_unsafe, "its operator refuses or changes a size other than 3 or 5"),
    ])
}

pub(super) fn mariadb(Resource { meta, spec, .. }: &mut Resource<'_>) -> Doubt {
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
pub(super) fn kafka(Resource { spec, reading, .. }: &mut Resource<'_>) -> Doubt {
    reading["part"] = json!("brokers");
    // Kafka also takes a word for this switch.
    if let Some(unclean) = spec.pointer_mut("/kafka/config/unclean.leader.election.enable")
        && let Some(word) = unclean.as_str()
    {
        *unclean = json!(!word.eq_ignore_ascii_case("false"));
    }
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

pub(super) fn percona_mongodb(Resource { spec, reading, .. }: &mut Resource<'_>) -> Doubt {
    let enabled =
        |part: &Value| if part["enabled"] == true { number(&part["size"]).unwrap_or(0) } else { 0 };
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

    let sharding = &spec["sharding"];
    let config =
        if sharding["enabled"] == true { Some(&sharding["configsvrReplSet"]) } else { None };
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
        (any(&never_leads), NEVER_LEADS),
        (!concern.is_null() && concern != "majority", "writes have a write concern of their own"),
    ])
}

pub(super) fn rabbitmq(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    if let Some(replicas) = spec.pointer("/override/statefulSet/spec/replicas").cloned() {
        spec["replicas"] = replicas;
    }
    let configuration =
        ["additionalConfig", "advancedConfig"].map(|it| text(&spec["rabbitmq"][it]));
    let sizes = ["quorum_queue.initial_cluster_size", "quorum_cluster_size"];
    let is_set = sizes.iter().any(|name| configuration.iter().any(|it| it.contains(name)));
    is_set.then_some("its configuration sets the number of copies of a queue")
}

pub(super) fn opstree(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    let size = |role: &str| number(&spec[role]["replicas"]).or(number(&spec["clusterSize"]));
    let quorum = number(&spec["redisSentinelConfig"]["quorum"]);
    first([
        (
            size("redisFollower") != size("redisLeader") && size("redisFollower") != Some(0),
            "it has not one follower for each leader, so no name shows the pairs",
        ),
        (
            list(&spec["redisConfig"]["dynamicConfig"]).any(restricts_redis),
            "its dynamicConfig restricts writes or failovers",
        ),
        (
            quorum > Some(number(&spec["clusterSize"]).unwrap_or(3) / 2 + 1),
            "more than a majority of its sentinels have to agree on a failure",
        ),
    ])
}

pub(super) fn spotahome(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    first([
        (spec["bootstrapNode"].is_object(), STANDBY),
        (
            list(&spec["redis"]["customConfig"]).any(restricts_redis),
            "its customConfig restricts writes or failovers",
        ),
    ])
}

fn restricts_redis(line: &Value) -> bool {
    let words: Vec<&str> = text(line).split_whitespace().collect();
    match words.as_slice() {
        [name, value] if name.ends_with("-to-write") => *value != "0",
        [name, value] if name.ends_with("-no-failover") => *value == "yes",
        [name, value] => name.ends_with("-priority") && *value == "0",
        _ => false,
    }
}

pub(super) fn zalando(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    spec["standby"].is_object().then_some(STANDBY)
}

pub(super) fn stackgres(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    let replication = &spec["replication"];
    let is_excluded = |group: &Value| ["readonly", "none"].contains(&text(&group["role"]));
    first([
        (spec["replicateFrom"].is_object(), STANDBY),
        (!["", "async"].contains(&text(&replication["mode"])), "its replication is synchronous"),
        (list(&replication["groups"]).any(is_excluded), "some instances cannot become the primary"),
    ])
}

pub(super) fn percona_mysql(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    // The decoder keeps no texts, so this one becomes a switch.
    if spec["mysql"]["clusterType"] == "group-replication" {
        spec["mysql"]["clusterType"] = json!({"group-replication": true});
    }
    let is_manual =
        spec["mysql"]["clusterType"] == "async" && spec["orchestrator"]["enabled"] == false;
    is_manual.then_some("automatic failover is off")
}

pub(super) fn moco(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    first([
        (spec["offline"] == true, SHUT_DOWN),
        (spec["replicationSourceSecretName"].is_string(), STANDBY),
    ])
}

pub(super) fn mongodb(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    let is_zero = |value: &Value| *value == 0 || text(value).parse() == Ok(0.0);
    let has_zero = |field| list(&spec["memberConfig"]).any(|member| is_zero(&member[field]));
    first([
        (has_zero("votes"), "memberConfig takes the vote from some members"),
        (has_zero("priority"), NEVER_LEADS),
        (spec["topology"] == "MultiCluster", "some voters run elsewhere"),
    ])
}

pub(super) fn victoriametrics(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    let overrides = !spec["vminsert"]["extraArgs"]["replicationFactor"].is_null();
    overrides.then_some("extraArgs sets the number of copies")
}

/// The coordinators elect by majority. There are 1, 3 or 5 of them, so that they survive as many
/// lost fault domains as the copies of the data do.
pub(super) fn foundationdb(Resource { spec, reading, .. }: &mut Resource<'_>) -> Doubt {
    let configuration = &spec["databaseConfiguration"];
    let domain = &spec["faultDomain"];
    let key = domain["key"].as_str().unwrap_or(HOST);
    if !text(&spec["dataHall"]).is_empty() && !text(&spec["dataHall"]).starts_with('$') {
        reading["partial"] = json!(true);
        return Some("other resources declare its other data halls");
    }
    if list(&configuration["regions"]).next().is_some()
        || key == "foundationdb.org/kubernetes-cluster"
    {
        return Some("it has processes in other data centers or clusters");
    }

    let mode = configuration["redundancy_mode"].as_str().unwrap_or("double");
    let (factor, needed) = match mode {
        "single" => (1, 1),
        "double" | "three_data_hall" => (3, 2),
        "triple" => (5, 3),
        _ => return Some("its redundancy_mode is not known"),
    };
    reading["copies"] = json!({"factor": factor, "needed": needed});
    if mode == "three_data_hall" {
        reading["apartBy"] = json!(ZONE);
    } else if key == "foundationdb.org/none" {
        return Some("each process is a fault domain, so all copies can be on one host");
    } else if key != HOST && text(&domain["valueFrom"]).starts_with('$') {
        // Without a variable, the name of the node is the fault domain, whatever the key is.
        reading["apartBy"] = json!(key);
    }
    None
}

pub(super) fn aerospike(Resource { spec, reading, .. }: &mut Resource<'_>) -> Doubt {
    let namespaces = || list(&spec["aerospikeConfig"]["namespaces"]);
    let copies = namespaces().map(|own| number(&own["replication-factor"]).unwrap_or(2)).min();
    if let Some(copies) = copies.filter(|copies| *copies > 0) {
        reading["copies"] = json!({"factor": copies, "needed": 1});
    }
    let is_strong = namespaces().any(|own| own["strong-consistency"] == true);
    is_strong.then_some("a namespace has strong consistency, and its roster decides")
}

pub(super) fn tidb(Resource { spec, reading, .. }: &mut Resource<'_>) -> Doubt {
    if spec["cluster"].is_object() || spec["acrossK8s"] == true {
        return Some("other resources can declare more of its members");
    }
    // The configuration is a map, or a text in TOML.
    let config = &spec["pd"]["config"];
    let mut settings = text(config).lines().filter_map(|line| line.split_once('='));
    let written = settings.find(|(name, _)| name.trim().rsplit('.').next() == Some("max-replicas"));
    let written = written.and_then(|(_, value)| value.split('#').next()?.trim().parse().ok());
    let copies: u64 = written.or(number(&config["replication"]["max-replicas"]))?;
    reading["part"] = json!("tikv");
    reading["copies"] = json!({"factor": copies.max(1), "needed": copies / 2 + 1});
    None
}

pub(super) fn minio(Resource { spec, .. }: &mut Resource<'_>) -> Doubt {
    let is_set =
        list(&spec["env"]).any(|variable| variable["name"] == "MINIO_STORAGE_CLASS_STANDARD");
    is_set.then_some("MINIO_STORAGE_CLASS_STANDARD sets the parity of its objects")
}

pub(super) fn rook(Resource { spec, reading, .. }: &mut Resource<'_>) -> Doubt {
    reading["part"] = json!("osd");
    spec["mon"]["stretchCluster"].is_object().then_some("a stretch cluster has four copies")
}

pub(super) fn vitess(Resource { spec, reading, .. }: &mut Resource<'_>) -> Doubt {
    let replicas = |shard: &Value| {
        let pools = list(&shard["tabletPools"]).filter(|pool| pool["type"] == "replica");
        pools.filter_map(|pool| number(&pool["replicas"])).fold(0, u64::saturating_add)
    };
    let waits_for_few = |keyspace: &Value| {
        let mut shards = list(&keyspace["partitionings"]).flat_map(|own| {
            let equal = Some(&own["equal"]["shardTemplate"]).filter(|shard| shard.is_object());
            list(&own["custom"]["shards"]).chain(equal)
        });
        match text(&keyspace["durabilityPolicy"]) {
            "" | "none" => false,
            "semi_sync" => shards.any(|shard| replicas(shard) < 3),
            _ => true,
        }
    };
    reading["part"] = json!("shard");
    let waits = list(&spec["keyspaces"]).any(waits_for_few);
    waits.then_some("a durabilityPolicy makes writes wait for certain tablets")
}

/// The first clause that is true.
pub(super) fn first<const N: usize>(clauses: [(bool, &'static str); N]) -> Doubt {
    clauses.into_iter().find_map(|(is_true, clause)| is_true.then_some(clause))
}
