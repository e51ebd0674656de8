//! Recognizes names that suggest a database, for databases that no preset and no engine knows.

use super::preset::Preset;

/// Substrings of the names of database products, in lower case.
#[rustfmt::skip]
const PRODUCTS: &[&str] = &[
    "aerospike", "arango", "cassandra", "clickhouse", "cockroach", "couch", "database", "dragonfly",
    "elastic", "etcd", "hazelcast", "infinispan", "influx", "kafka", "keeper", "memgraph", "milvus",
    "minio", "mongo", "neo4j", "postgres", "pulsar", "qdrant", "rabbit", "redis", "redpanda",
    "scylla", "search", "solr", "sql", "typesense", "valkey", "vitess", "weaviate", "yugabyte",
];

/// Words that contain a product name by chance, as `NodeFeatureDiscovery` contains `redis`.
const LOOKALIKES: [&str; 2] = ["gatekeeper", "rediscover"];

/// Kinds of databases that have to match exactly, because many other names contain these words.
const KINDS: [&str; 2] = ["EMQX", "Vault"];

/// Kinds with these endings, such as `KafkaTopic`, are helper objects and not databases.
#[rustfmt::skip]
const HELPERS: &[&str] = &[
    "Access", "Autoscaler", "Backup", "Binding", "Bridge", "Catalog", "Config", "Configuration",
    "Connect", "Connector", "Dashboards", "Grant", "Job", "MirrorMaker", "MirrorMaker2", "Monitor",
    "Policy", "Pooler", "Queue", "Rebalance", "Restore", "Role", "Schedule", "Team", "Topic",
    "Upgrade", "User",
];

/// The name endings of tools that accompany a database, such as `redis-exporter`.
#[rustfmt::skip]
const TOOLS: &[&str] = &[
    "-ui", "admin", "backup", "commander", "connect", "dashboards", "exporter", "express",
    "insight", "manager", "operator", "proxy",
];

/// Whether a text has the name of a database product, or a word such as `mariadb` or `db`. The
/// names of tools for a database, such as `redis-exporter`, do not count.
pub(crate) fn suggests_database(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    let mut words = text.split(|c: char| !c.is_ascii_alphabetic());
    let is_lookalike = LOOKALIKES.iter().any(|it| text.contains(it));
    let is_named = (!is_lookalike && PRODUCTS.iter().any(|it| text.contains(it)))
        || words.any(|word| word.trim_end_matches("cluster").ends_with("db") && word != "pdb");
    is_named && !TOOLS.iter().any(|tool| text.ends_with(tool))
}

/// Whether a preset lists this API group and kind as an owner of database pods.
pub(crate) fn is_known_kind(presets: &[Preset], group: &str, kind: &str) -> bool {
    presets.iter().flat_map(Preset::owner_kinds).any(|it| it.group == group && it.kind == kind)
}

/// Whether the names of a kind and its API group suggest that its objects run database servers.
/// This is true for `Kafka`, but not for `KafkaTopic`.
pub(crate) fn is_kind_of_servers(group: &str, kind: &str) -> bool {
    let is_helper = HELPERS.iter().any(|ending| kind.ends_with(ending));
    !is_helper
        && (KINDS.contains(&kind)
            || suggests_database(kind)
            || (kind.ends_with("Cluster") && suggests_database(group)))
}
