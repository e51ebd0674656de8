//! The variables and arguments of containers that say how a database replicates. All others are
//! dropped while a pod is decoded, because they may contain passwords.

use itertools::Itertools;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use crate::model::{Str, null_as_default};

/// A container keeps this many variables, and as many words of its command and of its arguments.
const SETTINGS_MAX: usize = 32;
/// A longer value counts as unknown. The longest useful ones are lists of hosts.
const VALUE_BYTES_MAX: usize = 4096;

#[rustfmt::skip]
const VARIABLES: &[&str] = &[
    "BAO_SEAL_TYPE", "VAULT_SEAL_TYPE",
    "CASSANDRA_DATACENTER", "CASSANDRA_DC", "CASSANDRA_RACK",
    "DATABASES_HOST", "DB_HOST",
    "ELASTICSEARCH_NODE_ROLES",
    "ETCD_CONFIG_FILE", "ETCD_FORCE_NEW_CLUSTER", "ETCD_INITIAL_CLUSTER_STATE",
    "KAFKA_BROKER_RACK", "KAFKA_CFG_BROKER_RACK", "KAFKA_CFG_DEFAULT_REPLICATION_FACTOR",
    "KAFKA_CFG_MIN_INSYNC_REPLICAS", "KAFKA_CFG_PROCESS_ROLES", "KAFKA_CFG_ZOOKEEPER_CONNECT",
    "KAFKA_DEFAULT_REPLICATION_FACTOR", "KAFKA_MIN_INSYNC_REPLICAS", "KAFKA_PROCESS_ROLES",
    "KAFKA_CFG_OFFSETS_TOPIC_REPLICATION_FACTOR", "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR",
    "KAFKA_CFG_UNCLEAN_LEADER_ELECTION_ENABLE", "KAFKA_UNCLEAN_LEADER_ELECTION_ENABLE",
    "KAFKA_ZOOKEEPER_CONNECT",
    "MARIADB_GALERA_CLUSTER_ADDRESS", "MARIADB_MASTER_HOST", "MARIADB_REPLICATION_MODE",
    "MINIO_STORAGE_CLASS_STANDARD",
    "MONGODB_REPLICA_SET_MODE", "MONGODB_REPLICA_SET_NAME", "MONGODB_SHARDING_MODE",
    "MYSQL_MASTER_HOST", "MYSQL_REPLICATION_MODE",
    "OPENSEARCH_NODE_ROLES",
    "PATRONI_CONFIGURATION", "PATRONI_NAME", "PATRONI_SCOPE",
    "PGPOOL_BACKEND_NODES",
    "POSTGRESQL_HOST", "POSTGRESQL_MASTER_HOST", "POSTGRESQL_NUM_SYNCHRONOUS_REPLICAS",
    "POSTGRESQL_REPLICATION_MODE", "POSTGRESQL_SYNCHRONOUS_COMMIT_MODE",
    "POSTGRES_MASTER_HOST", "POSTGRES_NUM_SYNCHRONOUS_REPLICAS", "POSTGRES_REPLICATION_MODE",
    "POSTGRES_SYNCHRONOUS_COMMIT_MODE",
    "REDIS_CLUSTER_REPLICAS", "REDIS_MASTER_HOST", "REDIS_NODES", "REDIS_REPLICATION_MODE",
    "REDIS_SENTINEL_QUORUM",
    "REPMGR_PARTNER_NODES",
    "SPILO_CONFIGURATION",
    "VALKEY_CLUSTER_REPLICAS", "VALKEY_NODES", "VALKEY_PRIMARY_HOST", "VALKEY_REPLICATION_MODE",
    "VALKEY_SENTINEL_QUORUM",
    "cluster.routing.allocation.awareness.attributes", "discovery.seed_hosts", "node.attr.zone",
    "node.data", "node.master", "node.roles",
    "broker.rack", "default.replication.factor", "min.insync.replicas", "process.roles",
    "unclean.leader.election.enable", "zookeeper.connect",
];

/// Variables by which Patroni and Spilo find the store with the leader lock.
#[rustfmt::skip]
pub(crate) const PATRONI_STORES: &[&str] = &[
    "ETCD_DISCOVERY_DOMAIN", "ETCD_HOST", "ETCD_HOSTS", "ETCD_PROXY", "ETCD_SRV", "ETCD_URL",
    "ETCD3_DISCOVERY_DOMAIN", "ETCD3_HOST", "ETCD3_HOSTS", "ETCD3_PROXY", "ETCD3_SRV", "ETCD3_URL",
    "PATRONI_CONSUL_HOST", "PATRONI_CONSUL_URL",
    "PATRONI_ETCD_HOST", "PATRONI_ETCD_HOSTS", "PATRONI_ETCD_PROXY", "PATRONI_ETCD_SRV",
    "PATRONI_ETCD_URL",
    "PATRONI_ETCD3_HOST", "PATRONI_ETCD3_HOSTS", "PATRONI_ETCD3_PROXY", "PATRONI_ETCD3_SRV",
    "PATRONI_ETCD3_URL",
    "PATRONI_ZOOKEEPER_HOSTS", "ZOOKEEPER_HOSTS",
];

/// Variables with a URL. Only its host is kept.
const URLS: [&str; 2] = ["DATABASE_URL", "DATABASE_URLS"];

/// Variables and flags with the addresses of all servers of a database.
#[rustfmt::skip]
pub(crate) const PEER_LISTS: &[&str] = &[
    "ETCD_INITIAL_CLUSTER", "PEERS", "SEEDS", "ZOO_SERVERS",
    "--initial-cluster", "--join", "--peers", "--routes", "--seeds",
];

/// Variables with a whole configuration of Patroni. Only [`PATRONI_KEYS`] are kept of it.
const PATRONI_DOCUMENTS: [&str; 2] = ["PATRONI_CONFIGURATION", "SPILO_CONFIGURATION"];
const PATRONI_KEYS: [&str; 3] =
    ["synchronous_mode", "synchronous_mode_strict", "synchronous_node_count"];

/// Flags with a value. They are kept with two dashes, and with dashes for underscores.
#[rustfmt::skip]
const FLAGS: &[&str] = &[
    "--cluster-enabled", "--min-replicas-to-write", "--replicaof", "--slaveof", "--replSet",
    "--config-file", "--initial-cluster-state",
    "--group-replication-group-name", "--wsrep-cluster-address",
    "--locality", "--placement-zone", "--replication-factor",
    "--receive.replication-factor",
    "--target", "--distributor.replication-factor", "--ingester.ring.replication-factor",
    "--ingester.availability-zone", "--ingester.ring.instance-availability-zone",
    "--store-gateway.sharding-ring.instance-availability-zone",
];

/// Is kept in place of a script that starts etcd, and that cannot be read for certain.
pub(crate) const UNKNOWN_CLUSTER_STATE: &str = "ETCD_INITIAL_CLUSTER_STATE=?";

const SENTINEL_FLAG: &str = "--sentinel";

/// Programs that share an image with others, or that a script of their image may start instead.
#[rustfmt::skip]
const PROGRAMS: &[&str] = &[
    "clickhouse-keeper", "connect-distributed", "connect-mirror-maker", "connect-standalone",
    "etcd", "mongos", "patroni", "receive", "redis-sentinel", "valkey-sentinel", "yb-master",
    "yb-tserver", "zookeeper-server-start",
];

/// An environment variable.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Variable {
    pub name: Str,
    /// Empty if it comes from a Secret, a ConfigMap or a field of the pod.
    #[serde(skip_serializing_if = "str::is_empty")]
    pub value: Str,
}

/// Manifests often have a number or a boolean where the API wants a string.
#[derive(Default, Deserialize)]
#[serde(default)]
struct AnyVariable {
    name: Value,
    value: Value,
}

/// Whether the decoder keeps the variable, flag or program of this name.
pub(crate) fn is_kept(name: &str) -> bool {
    let lists = [VARIABLES, PATRONI_STORES, FLAGS, PROGRAMS, &URLS];
    name == SENTINEL_FLAG || lists.iter().any(|names| names.contains(&name))
}

/// Only the host is kept of a URL. It is empty if it cannot be read.
fn store_address(value: &str) -> &str {
    if value.contains("://") { host_of(value).unwrap_or_default() } else { limited(value) }
}

pub(super) fn variables<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Variable>, D::Error> {
    let all: Vec<Option<AnyVariable>> = null_as_default(from)?;
    let kept = all.iter().flatten().filter_map(|AnyVariable { name, value }| {
        let name = name.as_str()?;
        let value = match name {
            _ if URLS.contains(&name) => host_of(value.as_str()?)?.to_owned(),
            _ if PEER_LISTS.contains(&name) => {
                value.as_str().filter(|list| is_peer_list(list))?.into()
            }
            _ if PATRONI_DOCUMENTS.contains(&name) => patroni_settings(&text(value)),
            _ if PATRONI_STORES.contains(&name) => store_address(&text(value)).to_owned(),
            _ if VARIABLES.contains(&name) => text(value),
            _ => return None,
        };
        Some(Variable { name: name.into(), value: limited(&value).into() })
    });
    Ok(kept.take(SETTINGS_MAX).collect())
}

/// Keeps `--flag=value`, `VARIABLE=value` and names of programs, also from a shell script.
pub(super) fn words<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Str>, D::Error> {
    let all: Vec<Value> = null_as_default(from)?;
    let texts: Vec<String> = all.iter().map(text).collect();
    let mut words = texts
        .iter()
        .flat_map(|text| text.lines())
        .filter(|line| !line.trim_start().starts_with('#'))
        .flat_map(|line| line.split_whitespace().enumerate())
        .map(|(position, word)| (position, unquoted(word)))
        .peekable();

    let quorum = texts.iter().flat_map(|text| text.lines()).filter_map(sentinel_quorum).max();
    let mut kept: Vec<Str> = Vec::new();
    kept.extend(quorum.map(|quorum| Str::from(format!("REDIS_SENTINEL_QUORUM={quorum}"))));
    let mut previous = "";
    while let Some((position, word)) = words.next()
        && kept.len() < SETTINGS_MAX
    {
        let starts_command = position == 0 || ["exec", "&&", "--"].contains(&previous);
        let next = words.peek().map(|(_, next)| *next).filter(|next| !next.starts_with('-'));
        kept.extend(setting(word, next, starts_command).map(Str::from));
        previous = word;
    }
    if kept.iter().any(|word| word == "etcd") && hides_cluster_state(&texts) {
        kept.truncate(SETTINGS_MAX - 1);
        kept.push(UNKNOWN_CLUSTER_STATE.into());
    }
    Ok(kept)
}

/// Whether the kept words of a script may not show how etcd starts on an empty volume.
fn hides_cluster_state(texts: &[String]) -> bool {
    let lines = texts.iter().flat_map(|text| text.lines());
    let lines = lines.filter(|line| !line.trim_start().starts_with('#'));
    let words: Vec<&str> = lines.flat_map(str::split_whitespace).map(unquoted).collect();
    let has_any = |wanted: &[&str]| words.iter().any(|word| wanted.contains(word));

    let names_state = |word: &&str| word.to_lowercase().replace('_', "-").contains("cluster-state");
    let has_branch = has_any(&["if", "case", "&&", "||"]);
    let exports_output = |pair: &[&str]| pair[0] == "export" && pair[1].starts_with(['$', '`']);
    let has_other_settings = has_any(&[".", "source", "eval", "unset", "env"])
        || words.windows(2).any(exports_output)
        || words.iter().any(|word| word.rsplit('.').next() == Some("sh") && word.contains('.'));
    let founds_cluster = |word: &&str| word.to_lowercase().replace('_', "-").contains("force-new");
    let changes_members = has_any(&["member", "snapshot"]) || words.iter().any(founds_cluster);
    // A variable that is not the value of a flag can stand for any flags.
    let start = words.iter().rposition(|word| word.rsplit('/').next() == Some("etcd"));
    let arguments: Vec<_> = words[start.unwrap_or(0)..].iter().filter(|w| !w.is_empty()).collect();
    let has_hidden_flags = arguments.windows(2).any(|pair| {
        pair[1].starts_with(['$', '`']) && (!pair[0].starts_with('-') || pair[0].contains('='))
    });
    (has_branch && words.iter().any(names_state))
        || has_other_settings
        || changes_members
        || has_hidden_flags
}

/// Reads `sentinel monitor NAME HOST PORT QUORUM` in a script that writes a configuration.
fn sentinel_quorum(line: &str) -> Option<u32> {
    let (_, rest) = line.split('#').next()?.split_once("sentinel monitor ")?;
    unquoted(rest.split_whitespace().nth(3)?).parse().ok()
}

fn setting(word: &str, next: Option<&str>, starts_command: bool) -> Option<String> {
    let (name, value) = word.split_once('=').map_or((word, None), |(n, v)| (n, Some(v)));
    if word == SENTINEL_FLAG {
        return Some(word.to_owned());
    }
    if name.starts_with('-') {
        let name = name.trim_start_matches('-').replace('_', "-");
        let flag = format!("--{}", name.trim_start_matches("loose-"));
        let value = limited(unquoted(value.or(next).unwrap_or_default()));
        // Only the presence of a file matters.
        let value = if flag == "--config-file" { "" } else { value };
        let is_kept = (FLAGS.contains(&&*flag) && is_plausible(&flag, value))
            || (PEER_LISTS.contains(&&*flag) && is_peer_list(value));
        return is_kept.then(|| format!("{flag}={value}"));
    }
    if let Some(value) = value {
        if PATRONI_STORES.contains(&name) {
            return Some(format!("{name}={}", store_address(unquoted(value))));
        }
        let is_kept = VARIABLES.contains(&name) && !PATRONI_DOCUMENTS.contains(&name);
        return is_kept.then(|| format!("{name}={}", limited(unquoted(value))));
    }

    // An argument can be a path too, such as /var/lib/etcd.
    let (folder, program) = word.rsplit_once('/').unwrap_or(("", word));
    // Kafka's scripts have this ending in some images only.
    let program = program.strip_suffix(".sh").filter(|it| it.contains('-')).unwrap_or(program);
    let is_program = PROGRAMS.contains(&program) && (folder.len() < 2 || folder.ends_with("bin"));
    (starts_command && is_program).then(|| program.to_owned())
}

/// Other programs have flags with these names too, and their values may be secret.
fn is_plausible(flag: &str, value: &str) -> bool {
    match flag {
        "--target" => value.bytes().all(|byte| byte.is_ascii_lowercase() || b"-,".contains(&byte)),
        "--locality" => value.is_empty() || value.contains(['=', '$']),
        _ => true,
    }
}

/// Whether a text has several addresses. A single word may be a token.
fn is_peer_list(text: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-.:/=,; ".contains(c);
    text.contains([',', ' ']) && text.contains(['.', ':']) && text.chars().all(is_plain)
}

/// The first host in a list of addresses or URLs, without user, password, port and path.
pub(super) fn host_of(list: &str) -> Option<&str> {
    let url = list.split_once("://").map_or(list, |(_, rest)| rest);
    let authority = url.split(['/', '?', '#', ',']).next()?;
    // An `@` further on means that one of these characters is part of a password.
    if url[authority.len()..].split("://").next()?.contains('@') {
        return None;
    }
    let address = authority.rsplit('@').next()?;
    let (host, port) = address.split_once(':').unwrap_or((address, "0"));
    let is_name = host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte));
    (is_name && (1..=253).contains(&host.len()) && port.parse::<u16>().is_ok()).then_some(host)
}

/// The settings for synchronous replication in YAML or JSON, as `key: value` pairs.
fn patroni_settings(document: &str) -> String {
    let is_separator = |c: char| !c.is_ascii_alphanumeric() && c != '_';
    let words: Vec<&str> = document
        .lines()
        .filter(|line| !line.trim_start().starts_with('#'))
        .flat_map(|line| line.split(is_separator))
        .filter(|word| !word.is_empty())
        .collect();
    let pairs = words.windows(2).filter(|pair| PATRONI_KEYS.contains(&pair[0]));
    pairs.map(|pair| pair.join(": ")).join("\n")
}

fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Number(_) | Value::Bool(_) => value.to_string(),
        _ => String::new(),
    }
}

/// Also removes the parentheses of a shell array, as in `ARGS+=("--replicaof" "db-0")`.
fn unquoted(word: &str) -> &str {
    let word = word.split_once("=(").map_or(word, |(_, first)| first);
    word.trim_matches(['"', '\'', ';', '\\'])
}

/// An address with an `@` may contain a password, and so may a connection string.
fn limited(value: &str) -> &str {
    let has_secret = || {
        let words = value.to_ascii_lowercase().replace(' ', "");
        let signs = ["@", "pass=", "passwd=", "password=", "pwd=", "secret=", "token="];
        signs.iter().any(|sign| words.contains(sign))
    };
    if value.len() > VALUE_BYTES_MAX || has_secret() { "" } else { value }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::api::Container;

    /// What is kept must also survive a recording.
    fn check(mut container: Value, field: &str, expected: Value) {
        for _ in 0..2 {
            let decoded: Container = serde_json::from_value(container).unwrap();
            container = serde_json::to_value(decoded).unwrap();
            assert_eq!(container[field], expected);
            assert!(!container.to_string().contains("hunter2"), "{container}");
        }
    }

    #[test]
    fn only_named_variables_are_kept() {
        let spilo = "password: hunter2\n#synchronous_node_count: 2\nsynchronous_mode: true";
        let env = json!([
            {"name": "POSTGRES_PASSWORD", "value": "hunter2"},
            {"name": "DB_HOST", "value": "admin:hunter2@db"},
            {"name": "POSTGRESQL_HOST", "value": "host=db Password=hunter2"},
            {"name": "REDIS_CLUSTER_REPLICAS", "value": 1},
            {"name": "KAFKA_BROKER_RACK", "valueFrom": {"secretKeyRef": {"name": "hunter2"}}},
            {"name": "SPILO_CONFIGURATION", "value": spilo},
            {"name": "DATABASE_URL", "value": "postgres://admin:p@hunter2@db.shop:5432/orders"},
            {"name": "DATABASE_URL", "value": "postgres://app:p@hunter2/p@db"},
            {"name": "PEERS", "value": "hunter2"},
            null,
        ]);
        let expected = json!([
            {"name": "DB_HOST"},
            {"name": "POSTGRESQL_HOST"},
            {"name": "REDIS_CLUSTER_REPLICAS", "value": "1"},
            {"name": "KAFKA_BROKER_RACK"},
            {"name": "SPILO_CONFIGURATION", "value": "synchronous_mode: true"},
            {"name": "DATABASE_URL", "value": "db.shop"},
        ]);
        check(json!({"env": env}), "env", expected);
    }

    #[test]
    fn a_script_that_may_start_etcd_in_several_ways_is_marked() {
        let is_marked = |script: &str| {
            let container: Container = serde_json::from_value(json!({"args": [script]})).unwrap();
            container.args.iter().any(|word| word == super::UNKNOWN_CLUSTER_STATE)
        };
        for script in [
            "[ -d /data ] && export ETCD_INITIAL_CLUSTER_STATE=existing\nexec etcd",
            ". /scripts/settings.sh\nexec etcd",
            "export $(cat /settings); exec etcd",
            "/scripts/prepare.sh && exec etcd",
            "etcd --force-new-cluster",
            "etcdctl member add $POD\nexec etcd",
            "exec etcd --name=$POD \\\n  $FLAGS",
        ] {
            assert!(is_marked(script), "{script}");
        }
        assert!(!is_marked("if [ -d /data ]; then sleep 1; fi\nexec etcd --name $POD"));
        assert!(!is_marked("exec etcd --initial-cluster-state existing"));
        assert!(!is_marked("source /settings.sh && exec patroni"));
    }

    #[test]
    fn only_named_arguments_are_kept_also_of_a_script() {
        let script = "# exec patroni\nredis-cli -h redis-sentinel -a hunter2\n\
                      export KAFKA_BROKER_RACK=\"$ZONE\"\nexec /bin/mongos --placement_zone=a \\";
        let args = json!(["--replicaof", "db-0", 6379, "--requirepass", "hunter2", script]);
        let expected =
            json!(["--replicaof=db-0", "KAFKA_BROKER_RACK=$ZONE", "mongos", "--placement-zone=a"]);
        check(json!({"args": args}), "args", expected);

        let args = json!(["-target=hvs.hunter2", "--locality=hunter2", "-target=ingester"]);
        check(json!({"args": args}), "args", json!(["--target=ingester"]));

        let args = json!(["/start.sh", "--data-dir", "/var/lib/etcd", "./patroni"]);
        check(json!({"args": args}), "args", json!(["patroni"]));
    }
}
