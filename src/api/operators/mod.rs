//! What Quorate knows about the fields of custom resources, beyond the numbers and switches that
//! presets name. `docs/reference/operator-fields.md` lists them.

pub(crate) mod ceph;
pub(crate) mod claims;
pub(crate) mod counts;
mod elasticsearch;
mod fields;
mod harmless;
mod own_pods;
mod pods;
mod rules;
#[cfg(test)]
mod tests;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use self::fields::list;
pub(crate) use self::fields::text;
pub(crate) use self::harmless::{changed_fields, differ, is_harmless, read_metadata};
pub(crate) use self::own_pods::OwnPods;
pub(crate) use self::pods::{Members, OperatorBudgets, budget_of_primary};
use self::rules::Resource;
use super::ObjectMeta;
use crate::model::Str;

/// The field that is added to the spec. Dumps and recordings keep it.
const FIELD: &str = "quorate.dev/reading";
const HAS_RUN: &str = "quorate.dev/has-run";

/// Reads what a resource says about the rule. Returns why the rule may be wrong, as a clause.
type ReadRule = fn(&mut Resource<'_>) -> Option<&'static str>;
/// Derives the pods of a resource, which has these other resources in its namespace.
type DerivePods = fn(&Value, &[&Value]) -> Vec<Members>;

/// One kind of custom resource.
struct Operator {
    /// The name of the operator, which is that of its built-in preset. Dumps store it.
    preset: &'static str,
    /// `KIND.GROUP`
    kind: &'static str,
    /// Set if the kind has to be listed although the preset reads no field of it.
    plural: Option<&'static str>,
    rule: ReadRule,
    pods: Option<DerivePods>,
}

pub(crate) const CLOUDNATIVE_PG: &str = "cloudnative-pg";

#[rustfmt::skip]
const OPERATORS: &[Operator] = &[
    row("aerospike", "AerospikeCluster.asdb.aerospike.com", rules::aerospike),
    row("clickhouse-altinity", "ClickHouseInstallation.clickhouse.altinity.com", rules::altinity),
    row("clickhouse-altinity", "ClickHouseKeeperInstallation.clickhouse-keeper.altinity.com",
        rules::altinity),
    row(CLOUDNATIVE_PG, "Cluster.postgresql.cnpg.io", rules::cloudnative_pg)
        .with_pods(pods::cloudnative_pg),
    row(CLOUDNATIVE_PG, "Pooler.postgresql.cnpg.io", |_| None).with_pods(pods::pooler),
    row("crunchy-postgres", "PostgresCluster.postgres-operator.crunchydata.com", rules::crunchy)
        .with_pods(|object, _| pods::patroni(object, false)),
    row("elasticsearch-eck", "Elasticsearch.elasticsearch.k8s.elastic.co", elasticsearch::rule)
        .with_pods(pods::elasticsearch),
    row("foundationdb", "FoundationDBCluster.apps.foundationdb.org", rules::foundationdb)
        .listed_as("foundationdbclusters"),
    row("mariadb-operator", "MariaDB.k8s.mariadb.com", rules::mariadb),
    row("minio", "Tenant.minio.min.io", rules::minio).listed_as("tenants"),
    row("moco", "MySQLCluster.moco.cybozu.com", rules::moco),
    row("mongodb-community", "MongoDBCommunity.mongodbcommunity.mongodb.com", rules::mongodb),
    row("mongodb-enterprise", "MongoDB.mongodb.com", rules::mongodb).listed_as("mongodb"),
    row("opensearch", "OpenSearchCluster.opensearch.org", |_| None),
    row("opensearch", "OpenSearchCluster.opensearch.opster.io", |_| None)
        .listed_as("opensearchclusters"),
    row("percona-postgresql", "PerconaPGCluster.pgv2.percona.com", rules::crunchy)
        .with_pods(|object, _| pods::patroni(object, true)),
    row("percona-server-mongodb", "PerconaServerMongoDB.psmdb.percona.com", rules::percona_mongodb)
        .with_pods(pods::percona_mongodb),
    row("percona-server-mysql", "PerconaServerMySQL.ps.percona.com", rules::percona_mysql)
        .with_pods(pods::percona_mysql),
    row("percona-xtradb-cluster", "PerconaXtraDBCluster.pxc.percona.com", rules::xtradb)
        .with_pods(pods::xtradb),
    row("rabbitmq", "RabbitmqCluster.rabbitmq.com", rules::rabbitmq).with_pods(pods::rabbitmq),
    row("redis-ot", "RedisCluster.redis.redis.opstreelabs.in", rules::opstree)
        .listed_as("redisclusters"),
    row("redis-ot", "RedisReplication.redis.redis.opstreelabs.in", rules::opstree)
        .listed_as("redisreplications"),
    row("redis-ot", "RedisSentinel.redis.redis.opstreelabs.in", rules::opstree)
        .listed_as("redissentinels"),
    row("redis-spotahome", "RedisFailover.databases.spotahome.com", rules::spotahome),
    row("rook-ceph", "CephCluster.ceph.rook.io", rules::rook),
    row("rook-ceph", "CephBlockPool.ceph.rook.io", ceph::block_pool).listed_as("cephblockpools"),
    row("rook-ceph", "CephFilesystem.ceph.rook.io", ceph::store).listed_as("cephfilesystems"),
    row("rook-ceph", "CephObjectStore.ceph.rook.io", ceph::store).listed_as("cephobjectstores"),
    row("rook-ceph", "CephObjectZone.ceph.rook.io", ceph::store).listed_as("cephobjectzones"),
    row("stackgres", "SGCluster.stackgres.io", rules::stackgres),
    row("strimzi", "Kafka.kafka.strimzi.io", rules::kafka).with_pods(pods::kafka),
    row("strimzi", "KafkaNodePool.kafka.strimzi.io", rules::kafka_pool).with_pods(pods::kafka_pool),
    row("tidb-operator-v1", "TidbCluster.pingcap.com", rules::tidb),
    row("victoriametrics", "VMCluster.operator.victoriametrics.com", rules::victoriametrics),
    row("vitess", "VitessCluster.planetscale.com", rules::vitess).listed_as("vitessclusters"),
    row("zalando-postgres", "postgresql.acid.zalan.do", rules::zalando),
];

const fn row(preset: &'static str, kind: &'static str, rule: ReadRule) -> Operator {
    Operator { preset, kind, plural: None, rule, pods: None }
}

impl Operator {
    const fn with_pods(self, pods: DerivePods) -> Self {
        Self { pods: Some(pods), ..self }
    }

    const fn listed_as(self, plural: &'static str) -> Self {
        Self { plural: Some(plural), ..self }
    }

    fn of(group: &str, kind: &str) -> Option<&'static Self> {
        OPERATORS.iter().find(|operator| operator.kind.split_once('.') == Some((kind, group)))
    }
}

/// The name of the operator that has this kind of custom resource.
pub(crate) fn name_of(group: &str, kind: &str) -> Option<&'static str> {
    Operator::of(group, kind).map(|operator| operator.preset)
}

#[cfg(test)]
pub(crate) fn has_name(name: &str) -> bool {
    OPERATORS.iter().any(|operator| operator.preset == name)
}

/// The group, kind and plural of an operator's resources that change a verdict, although its preset
/// reads no field of them.
pub(crate) fn listed_kinds(preset: &str) -> impl Iterator<Item = [&'static str; 3]> {
    OPERATORS.iter().filter(move |operator| operator.preset == preset).filter_map(|operator| {
        let (kind, group) = operator.kind.split_once('.')?;
        Some([group, kind, operator.plural?])
    })
}

/// Whether [`members`] needs the whole resource.
pub(super) fn has_derived_pods(group: &str, kind: &str) -> bool {
    Operator::of(group, kind).is_some_and(|operator| operator.pods.is_some())
}

/// The pods that an operator creates for a resource. `beside` has the resources of the same
/// namespace.
pub(crate) fn members(group: &str, object: &Value, beside: &[&Value]) -> Vec<Members> {
    let derive = Operator::of(group, text(&object["kind"])).and_then(|operator| operator.pods);
    derive.map(|derive| derive(object, beside)).unwrap_or_default()
}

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
        let doubt = self.0["doubt"].as_str()?;
        if self.is_about(part) { Some(doubt) } else { None }
    }

    /// How many copies of the data a part has, and how many of them it needs.
    pub(crate) fn copies(self, part: &str) -> Option<(u32, u32)> {
        let number = |name: &str| u32::try_from(self.0["copies"][name].as_u64()?).ok();
        let copies = (number("factor")?, number("needed")?);
        if self.is_about(part) { Some(copies) } else { None }
    }

    pub(crate) fn ceph_pools(self) -> impl Iterator<Item = ceph::Pool> {
        list(&self.0["pools"]).filter_map(|pool| serde_json::from_value(pool.clone()).ok())
    }

    /// Whether other resources declare more members of the same database.
    pub(crate) fn is_partial(self) -> bool {
        self.0["partial"] == true
    }

    fn is_about(self, part: &str) -> bool {
        self.0["part"].as_str().is_none_or(|only| only == part)
    }

    /// The node label by which the database keeps copies apart.
    pub(crate) fn apart_by(self) -> Option<&'a str> {
        self.0["apartBy"].as_str()
    }

    /// A number for the zone that a node set of ECK states for itself, as a fixed value.
    pub(crate) fn fixed_zones(self) -> impl Iterator<Item = (&'a str, u64)> {
        let sets = self.0["fixedZones"].as_object().into_iter().flatten();
        sets.filter_map(|(set, zone)| Some((set.as_str(), zone.as_u64()?)))
    }

    /// Whether the database is stopped in this pod, on purpose.
    pub(crate) fn is_fenced(self, pod: &str) -> bool {
        list(&self.0["fenced"]).any(|name| name == pod)
    }

    pub(crate) fn switchover(self) -> Option<Switchover<'a>> {
        Switchover::deserialize(&self.0["switchover"]).ok()
    }

    /// Whether the operator takes the vote from a member with these labels.
    pub(crate) fn withholds_vote(self, label: impl Fn(&str) -> Option<&'a Str>) -> bool {
        list(&self.0["withoutVote"]).filter_map(Value::as_object).any(|labels| {
            labels.iter().all(|(key, value)| label(key).map(Str::as_str) == value.as_str())
        })
    }
}

/// A planned change of the primary that the operator has begun.
#[derive(Serialize, Deserialize)]
pub(crate) struct Switchover<'a> {
    /// The name of the new primary's pod.
    pub to: &'a str,
    pub since: Option<Timestamp>,
}

/// Whether the user has told the operator to run no pods, as for a Ceph outside the cluster.
pub(crate) fn is_switched_off(spec: &Value) -> bool {
    components(spec).any(is_stopped) || is_off_as_a_whole(spec)
}

/// The same, unless only some components of KubeBlocks are stopped, and the others should serve.
pub(crate) fn is_off_as_a_whole(spec: &Value) -> bool {
    let is_suspended = |it: &Value| it["suspendAction"]["suspendStatefulSet"] == true;
    is_stopped(spec)
        || (components(spec).next().is_some() && components(spec).all(is_stopped))
        || [spec, &spec["pd"], &spec["tikv"]].into_iter().any(is_suspended)
        // In old dumps, a standby has another doubt, also if it is shut down.
        || spec["shutdown"] == true
        || spec["offline"] == true
        || spec["external"]["enable"] == true
        || spec[FIELD]["isOff"] == true
        // Dumps and recordings up to 1fad79d4 have only these words.
        || ["it hibernates", "it is shut down"].contains(&text(&spec[FIELD]["doubt"]))
}

fn components(spec: &Value) -> impl Iterator<Item = &Value> {
    list(&spec["componentSpecs"]).chain(list(&spec["shardings"]).map(|it| &it["template"]))
}

fn is_stopped(component: &Value) -> bool {
    component["stop"] == true || component["stopped"] == true
}

/// Copies into the kept spec whether the status names a primary, as that of CloudNativePG does from
/// its first start on. Without pods and claims, nothing else tells a lost database from a new one.
pub(super) fn note_start(group: &str, spec: &mut Value, status: &Value) {
    let has_run = group == "postgresql.cnpg.io" && !text(&status["currentPrimary"]).is_empty();
    if has_run && let Some(fields) = spec.as_object_mut() {
        fields.insert(HAS_RUN.to_owned(), true.into());
    }
}

pub(crate) fn has_run(spec: &Value) -> bool {
    spec[HAS_RUN] == true
}

pub(crate) fn withholds_votes(spec: &Value) -> bool {
    spec[FIELD]["withoutVote"].is_array()
}

/// The field to add to the kept spec, if there is anything to say. It also writes into `spec` what
/// the operator makes of it, where a preset reads that.
pub(super) fn read(
    group: &str,
    kind: &str,
    meta: &ObjectMeta,
    spec: &mut Value,
    status: &Value,
) -> Option<(String, Value)> {
    if let Some(stored) = spec.as_object_mut()?.remove(FIELD) {
        return Some((FIELD.to_owned(), stored));
    }
    let operator = Operator::of(group, kind)?;
    let mut resource = Resource { meta, spec, status, reading: json!({}) };
    let doubt = (operator.rule)(&mut resource);
    let mut reading = resource.reading;
    if doubt.is_none() && reading.as_object()?.keys().all(|key| key == "part") {
        return None;
    }
    reading["preset"] = json!(operator.preset);
    reading["doubt"] = json!(doubt);
    if matches!(doubt, Some(rules::HIBERNATES | rules::SHUT_DOWN)) {
        reading["isOff"] = json!(true);
    }
    Some((FIELD.to_owned(), reading))
}
