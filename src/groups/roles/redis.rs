//! Asks Redis and Valkey: the servers of a cluster, those of plain replication, and sentinels.

mod cluster;
mod replication;
mod sentinel;

pub(super) use self::sentinel::watch_these_servers;
use super::Question;
use super::seat::{Client, Control};

/// The shell script that prepares redis-cli with the pod's port, password and certificates. It
/// reads the variables of the Bitnami charts, the Opstree operator and the redis-ha chart. It
/// ignores ports that are not numbers, because a Service named `redis` makes `REDIS_PORT` a URL.
const CLIENT: &str = r#"
cli=$(command -v redis-cli || command -v valkey-cli) ||
  { echo "the container has neither redis-cli nor valkey-cli" >&2; exit 9; }
setting() {
  for name in "$@"; do
    for prefix in $prefixes; do
      eval "value=\${$prefix$name:-}"
      case $name:$value in *PORT*:*[!0-9]* | *:) ;; *) printf %s "$value"; return ;; esac
    done
  done
}
file=$(setting PASSWORD_FILE)
password=$([ ! -r "$file" ] || cat "$file")
password=${password:-$(setting PASSWORD)}
password=${password:-${REDISCLI_AUTH:-$auth}}
[ -z "$password" ] || export REDISCLI_AUTH="$password" VALKEYCLI_AUTH="$password"
port=$(setting PORT PORT_NUMBER)
case $(setting TLS_ENABLED)${TLS_MODE:-} in yes* | true* | 1*)
  port=$(setting TLS_PORT TLS_PORT_NUMBER PORT PORT_NUMBER)
  certificate=$(setting TLS_CERT_FILE TLS_CERT)
  authority=$(setting TLS_CA_FILE TLS_CA_CERT TLS_CA_KEY)
  set -- --tls
  [ -z "$authority" ] || set -- "$@" --cacert "$authority"
  [ -z "$certificate" ] ||
    set -- "$@" --cert "$certificate" --key "$(setting TLS_KEY_FILE TLS_CERT_KEY)"
esac
set -- $limit "$cli" "$@" -p "${port:-$default_port}"
"#;
const OF_SERVER: &str = "prefixes='REDIS_ VALKEY_' default_port=6379 auth=${AUTH:-}";
/// The script's settings for a sentinel. A sentinel uses the password and certificates of its Redis
/// server, unless it has its own.
const OF_SENTINEL: &str = "
unset REDIS_PORT REDIS_PORT_NUMBER REDIS_TLS_PORT REDIS_TLS_PORT_NUMBER
unset VALKEY_PORT VALKEY_PORT_NUMBER VALKEY_TLS_PORT VALKEY_TLS_PORT_NUMBER
prefixes='REDIS_SENTINEL_ VALKEY_SENTINEL_ SENTINEL_ REDIS_ VALKEY_'
default_port=26379 auth=${SENTINELAUTH:-}";

/// The script that prints the replication state. A failure of `CONFIG GET` is ignored: the command
/// can be disabled, and is only needed if `INFO` shows that `min-replicas-to-write` is set.
const REPLICATION: &str = r#"
"$@" info replication || failed
"$@" config get min-replicas-to-write 2>/dev/null || true
"#;
/// The script that prints the server's `run_id`, by which sentinels identify their master.
const RUN_ID: &str = r#"
"$@" info server 2>/dev/null | while read -r line; do
  case $line in run_id:*) echo "$line" ;; esac
done
"#;
const MASTERS: &str = r##"
"$@" sentinel masters && info=$("$@" info sentinel) || failed
printf '%s\n' "$info"
printf '%s\n' "$info" | while read -r line; do
  case $line in master*:name=*)
    name=${line#*:name=}
    name=${name%%,*}
    echo "# Replicas of $name" && "$@" sentinel slaves "$name" </dev/null &&
      echo "# Quorum of $name" && "$@" sentinel ckquorum "$name" </dev/null || failed
  esac
done
"##;

pub(crate) const REDIS_CLUSTER: Question = Question {
    name: "redis-cluster",
    title: "CLUSTER NODES",
    script: &[OF_SERVER, CLIENT, r#""$@" cluster nodes || failed"#, REPLICATION],
    read: cluster::read,
    ..REDIS_REPLICATION
};

pub(in crate::groups) const REDIS_REPLICATION: Question = Question {
    name: "redis-replication",
    title: "INFO replication",
    engine: "redis",
    script: &[OF_SERVER, CLIENT, REPLICATION, RUN_ID],
    without_shell: &[],
    settles: None,
    read: replication::read,
};

pub(in crate::groups) const SENTINEL: Question = Question {
    name: "sentinel",
    title: "SENTINEL MASTERS",
    script: &[OF_SENTINEL, CLIENT, MASTERS],
    read: sentinel::read,
    ..REDIS_REPLICATION
};

/// How to order a switchover in a Redis Cluster. `CLUSTER FAILOVER` without FORCE or TAKEOVER loses
/// no write, because the master pauses its clients until the replica has caught up. Sentinel has no
/// such command: its failover loses the writes of clients that stay connected.
const CONTROL: Control = Control::Client {
    client: Client {
        program: "redis-cli",
        script: &["order=$*; set --\n", OF_SERVER, CLIENT, GIVE_ORDER],
        needs_script: true,
    },
    take_over: |_| ["cluster", "failover"].map(String::from).into(),
};
const GIVE_ORDER: &str = r#"answer=$("$@" $order) || failed
[ "$answer" = OK ] || { echo "$answer" >&2; exit 9; }"#;
