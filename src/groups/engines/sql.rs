//! PostgreSQL, MySQL and their poolers, and replication from a fixed primary.

use super::server::{Address, Server, Setting, stem};
use super::{Check, Election, Engine, Restart, engine};
use crate::api::settings::PATRONI_STORES;
use crate::groups::need::Need;
use crate::groups::packaging::Variant;
use crate::groups::terms::{Applies, Counting, Fact, Outage};
use crate::groups::{Rule, roles};

pub(in crate::groups) const ASYNCHRONOUS: &str = "replication is asynchronous";

pub(super) const POSTGRESQL: Engine = Engine {
    name: "postgresql",
    title: "PostgreSQL, with Patroni or repmgr",
    manual: |_| Some("https://postgresql.org/docs/current/warm-standby.html"),
    images: &[
        "postgres",
        "postgresql",
        "postgresql-repmgr",
        "spilo*",
        "patroni*",
        "postgis",
        "pgvector",
        "timescaledb",
        "timescaledb-ha",
        "percona-distribution-postgresql",
        "crunchy-postgres",
    ],
    tested: true,
    check: Check::Exec(&[
        "psql",
        "--username=postgres",
        "--command=select pg_is_in_recovery(), current_setting('synchronous_standby_names')",
    ]),
    suffixes: ROLES,
    needs: postgresql,
    questions: |server| match server.label("cnpg.io/podRole") {
        "instance" => server.asking(&roles::CLOUDNATIVE_PG),
        _ if is_patroni(server) => server.asking(&roles::PATRONI),
        _ => Vec::new(),
    },
    ..engine(Restart::Primary, Election::Any)
};

pub(super) const MYSQL: Engine = Engine {
    name: "mysql",
    title: "MySQL, MariaDB, with Galera or group replication",
    manual: |server| {
        let applies = !server.image().starts_with("mariadb") && galera_or_group(server).is_none();
        applies.then_some("https://dev.mysql.com/doc/en/replication-howto-additionalslaves.html")
    },
    images: &[
        "mysql",
        "mysql-server",
        "mariadb",
        "mariadb-galera",
        "percona",
        "percona-server",
        "percona-xtradb-cluster",
    ],
    check: Check::Exec(&["mysql", "--execute=show replica status; show status like 'wsrep_c%'"]),
    suffixes: ROLES,
    needs: mysql,
    other_election: |server| galera_or_group(server).map(|_| Election::Majority),
    ..engine(Restart::Primary, Election::Any)
};

const POOLER_SUFFIXES: &[&str] =
    &["pgbouncer", "pgpool", "pooler", "proxysql", "maxscale", "router"];

pub(super) const POOLER: Engine = Engine {
    name: "pooler",
    title: "PgBouncer, Pgpool-II, ProxySQL and other entry points",
    images: &[
        "pgbouncer",
        "percona-pgbouncer",
        "crunchy-pgbouncer",
        "pgpool",
        "pgpool2",
        "pgcat",
        "odyssey",
        "proxysql",
        "proxysql2",
        "maxscale",
        "mysql-router",
        "community-router",
    ],
    suffixes: POOLER_SUFFIXES,
    needs: |server| {
        let names = [
            "PGPOOL_BACKEND_NODES",
            "POSTGRESQL_HOST",
            "DB_HOST",
            "DATABASES_HOST",
            "DATABASE_URL",
            "DATABASE_URLS",
        ];
        let mut need = server.entry_point("pooler", server.setting(&names));
        // A pooler has no data, and is back in seconds.
        need.terms.needs_no_budget = true;
        // Each pooler workload has its own Service and cannot replace another, so it gets its own
        // group. The usual pooler, such as `orders-pgbouncer`, keeps the plain group name.
        let usual = stem(server.workload, POOLER_SUFFIXES);
        if need.database.as_ref().is_some_and(|database| database != usual) {
            need.name = format!("pooler/{}", server.workload).into();
        }
        vec![need]
    },
    ..engine(Restart::Harmless, Election::Leaderless)
};

const GROUP_REPLICATION: &str = "--group-replication-group-name";
const PRIMARY: &[&str] = &["primary", "master", "source", "leader"];
const REPLICA: &[&str] =
    &["read", "replica", "replicas", "slave", "slaves", "secondary", "standby", "follower"];
/// The name suffixes of the StatefulSets that hold a primary, its replicas or their helpers.
#[rustfmt::skip]
pub(super) const ROLES: &[&str] = &[
    "primary", "master", "source", "leader", "read-replica", "read", "replica", "replicas", "slave",
    "slaves", "secondary", "standby", "follower", "witness", "sentinel", "sentinels",
];

/// Describes an engine that replicates from a fixed primary, and the settings that configure this.
pub(super) struct Replication {
    /// The name of the group that contains the primary and all replicas.
    pub name: &'static str,
    pub modes: &'static [&'static str],
    /// The settings with the address of the primary.
    pub sources: &'static [&'static str],
    /// Advice on how to get an automatic failover with this engine.
    pub failover: &'static str,
}

impl Replication {
    /// Returns the requirements of a pod. `confirming` is the setting with the number of replicas
    /// that a write waits for.
    pub(crate) fn needs(&self, server: &Server<'_>, confirming: Option<Setting<'_>>) -> Vec<Need> {
        let why = "Each replica has the data, but nothing promotes one automatically.";
        let mut all = with_confirming(Need::main(self.name, Rule::Promotion, why), confirming);
        let (is_primary, fact) = self.role(server);
        if !is_primary {
            // Without a suffix such as `-replica`, the StatefulSet's name does not link it to its
            // primary. So the primary's address is added as a dependency.
            if server.preset.is_none() && stem(server.workload, ROLES) == server.workload {
                all = server.with_backend(all, self.source(server).as_slice(), "its primary");
            }
            return vec![all];
        }

        let why = "Only the primary takes writes, and nothing promotes a replica.";
        let mut primary = Need::further("primary", Rule::Untolerant, why);
        primary.terms.applies = Applies::WithoutFailover;
        primary.terms.outage = Outage::ReadOnly;
        primary.terms.advice = Some(self.failover);
        primary.terms.subset = Some(1);
        let primary = match fact {
            Some(fact) => primary.with(fact),
            None => primary.guessing("the first pod is the primary, and the others follow it"),
        };
        vec![all, primary.assuming("no program outside these pods promotes a replica")]
    }

    /// Returns the requirements of a pod whose image does not replicate by default. Unless the pod
    /// shows its role or a preset knows it, the pods may be independent shards. Each requirement
    /// then notes that it is unknown whether the pods have the same data.
    fn needs_with_doubt(&self, server: &Server<'_>, confirming: Option<Setting<'_>>) -> Vec<Need> {
        let needs = self.needs(server, confirming);
        if self.role(server).1.is_some() || server.preset.is_some() {
            return needs;
        }
        needs.into_iter().map(|need| need.doubting_copies("the pods have the same data")).collect()
    }

    /// Returns the name of the setting with the primary's address, if its value is known.
    fn source<'a>(&self, server: &Server<'a>) -> Option<&'a str> {
        let setting = server.setting(self.sources)?;
        setting.literal().map(|_| setting.name)
    }

    /// Returns whether the pod is the primary, and the evidence. Without evidence, the first pod is
    /// assumed to be the primary.
    fn role(&self, server: &Server<'_>) -> (bool, Option<Fact>) {
        let read = |is_primary: bool, field: &str| {
            (is_primary, Some(Fact::read(format!("{} has the primary", server.workload), field)))
        };
        if let Some(mode) = server.setting(self.modes).filter(|mode| mode.literal().is_some()) {
            return read(PRIMARY.contains(&mode.value), mode.name);
        }
        if let Some(field) = server.role(PRIMARY) {
            return read(true, field);
        }
        if let Some(field) = server.role(REPLICA) {
            return read(false, field);
        }
        match server.setting(self.sources).filter(|source| source.literal().is_some()) {
            Some(source) => read(Address::parse(source.value).name == server.pod, source.name),
            None => (server.ordinal().is_none_or(|ordinal| ordinal == 0), None),
        }
    }
}

/// Makes `need` require the primary plus the number of replicas in `setting`, which each write
/// waits for. Without the setting, replication is assumed to be asynchronous.
pub(super) fn with_confirming(mut need: Need, setting: Option<Setting<'_>>) -> Need {
    let Some(setting) = setting else { return need.assuming(ASYNCHRONOUS) };
    let count = setting.number().unwrap_or(1);
    need.terms.counting = Counting::AtLeast(count.saturating_add(1));

    let text = format!("a write waits for {count} of the replicas");
    need.with(match setting.number() {
        Some(_) => Fact::read(text, setting.name),
        None => Fact::unknown(text, Some(setting.name)),
    })
}

/// Returns the requirement of a pod that runs Patroni in synchronous mode, in which only
/// synchronous standbys are promoted. Returns an empty list for other pods.
pub(in crate::groups) fn synchronous_patroni(server: &Server<'_>) -> Vec<Need> {
    let mut needs = if is_patroni(server) { POSTGRESQL.needs_of(server) } else { Vec::new() };
    needs.retain(|need| matches!(need.terms.counting, Counting::Standbys { .. }));
    needs
}

fn is_patroni(server: &Server<'_>) -> bool {
    let signs = ["patroni", "PATRONI_SCOPE", "PATRONI_NAME", "PATRONI_CONFIGURATION"];
    ["spilo", "patroni"].iter().any(|name| server.image().starts_with(name))
        || server.setting(&signs).or(server.setting(PATRONI_STORES)).is_some()
}

fn postgresql(server: &Server<'_>) -> Vec<Need> {
    let image = server.image();
    if is_patroni(server) {
        return vec![patroni(server)];
    }

    let modes = ["POSTGRES_SYNCHRONOUS_COMMIT_MODE", "POSTGRESQL_SYNCHRONOUS_COMMIT_MODE"];
    let waits = server.setting(&modes).is_none_or(|mode| !["off", "local"].contains(&mode.value));
    let counts = ["POSTGRES_NUM_SYNCHRONOUS_REPLICAS", "POSTGRESQL_NUM_SYNCHRONOUS_REPLICAS"];
    let confirming = if waits { server.setting(&counts) } else { None };
    let is_repmgr = image.ends_with("repmgr") || server.has_variant(Variant::Repmgr);
    if is_repmgr || server.setting(&["REPMGR_PARTNER_NODES"]).is_some() {
        let why = "repmgr can promote a standby that does not reach the primary. To avoid two \
                   primaries, a majority is assumed, including the witness.";
        return vec![with_confirming(Need::main("instances", Rule::Majority, why), confirming)];
    }

    let replication = Replication {
        name: "instances",
        modes: &["POSTGRES_REPLICATION_MODE", "POSTGRESQL_REPLICATION_MODE"],
        sources: &["POSTGRES_MASTER_HOST", "POSTGRESQL_MASTER_HOST"],
        failover: "use Patroni, or an operator with automatic failover",
    };
    replication.needs_with_doubt(server, confirming)
}

fn patroni(server: &Server<'_>) -> Need {
    let need = Need::main("instances", Rule::Promotion, "Patroni promotes a replica that is left.");
    let store = "the store with its leader lock";
    let mut need = server.with_backend(need.led_by_first(), PATRONI_STORES, store);
    if need.terms.backends.is_empty() {
        need = need.assuming("the leader lock is in the Kubernetes API");
    }

    let document = server.setting(&["SPILO_CONFIGURATION", "PATRONI_CONFIGURATION"]);
    let value = |key: &str| {
        document?.value.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(": "))
    };
    let is_on = |key| value(key).is_some_and(|value| ["true", "on", "quorum"].contains(&value));
    let document = match document {
        Some(document) if is_on("synchronous_mode") => document,
        _ => return need.assuming(ASYNCHRONOUS),
    };
    let count = value("synchronous_node_count").and_then(|count| count.parse().ok()).unwrap_or(1);
    need.terms.counting = Counting::Standbys { count, is_strict: is_on("synchronous_mode_strict") };
    need.with(Fact::read("only a synchronous standby can be promoted", document.name))
}

/// If the servers use Galera or group replication, returns what shows that.
fn galera_or_group(server: &Server<'_>) -> Option<Fact> {
    let text = "the servers use Galera or group replication";
    let signs = ["MARIADB_GALERA_CLUSTER_ADDRESS", "--wsrep-cluster-address", GROUP_REPLICATION];
    if let Some(setting) = server.setting(&signs) {
        return Some(Fact::read(text, setting.name));
    }
    let is_named = |name: &str| name.contains("galera") || name.contains("xtradb");
    let is_galera = server.has_variant(Variant::Galera)
        || is_named(server.image())
        || is_named(server.workload);
    let has_port = server.processes().iter().any(|process| process.ports.contains(&4567));
    (has_port || is_galera).then(|| Fact::assumed(text))
}

fn mysql(server: &Server<'_>) -> Vec<Need> {
    if let Some(fact) = galera_or_group(server) {
        // Group replication has a primary by default. With Galera, all servers take writes.
        let has_primary = fact.field.as_deref() == Some(GROUP_REPLICATION);
        let need = Need::main("nodes", Rule::Majority, "Only a majority of the servers commits.");
        let need = need.with(fact);
        return vec![if has_primary { need } else { need.restarting_harmlessly() }];
    }

    let replication = Replication {
        name: "servers",
        modes: &["MYSQL_REPLICATION_MODE", "MARIADB_REPLICATION_MODE"],
        sources: &["MYSQL_MASTER_HOST", "MARIADB_MASTER_HOST"],
        failover: "use Galera, group replication or an operator that promotes a replica",
    };
    replication.needs_with_doubt(server, None)
}
