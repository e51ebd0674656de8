//! What database engines need to serve, whichever chart packages them. An engine is found by the
//! image of the main container.

mod consensus;
mod kafka;
mod mongodb;
mod redis;
mod rings;
mod search;
mod server;
mod sharded;
mod sql;

pub(super) use consensus::NO_LEARNER;
pub(super) use redis::CHANGE_PAIRS;
pub(crate) use redis::SENTINELS;
pub(super) use server::Server;
pub(crate) use server::{Address, Software};
pub(super) use sql::{ASYNCHRONOUS, synchronous_patroni};

use super::need::Need;
use super::restart::Restart;
use super::{Origin, Question, Rule};
use crate::model::{Labels, Str};

/// One database program, or a family of them.
#[derive(Debug)]
pub(crate) struct Engine {
    pub name: &'static str,
    pub title: &'static str,
    /// The names of its images, without registry and version. A final `*` matches any ending.
    pub images: &'static [&'static str],
    /// What the restart of a member risks, unless one of its requirements says less.
    pub restart: Restart,
    /// Whether its verdicts are compared with real processes that are killed.
    pub tested: bool,
    /// What shows the assumptions, as a command in a pod or as a query.
    pub check: Check,
    /// How to make it keep copies in different zones.
    pub awareness: Option<&'static str>,
    /// How a member that has lost its volume joins again, if a new volume alone is not enough.
    pub rejoining: Option<&'static str>,
    /// The endings by which the names of the workloads of one database differ.
    pub(super) suffixes: &'static [&'static str],
    /// The requirements in which a pod counts, the main one first.
    pub(super) needs: fn(&Server<'_>) -> Vec<Need>,
    /// What `--ask` asks a pod.
    questions: fn(&Server<'_>) -> Vec<InContainer>,
}

/// A question, and the name of the container that can answer it.
pub(crate) type InContainer = (&'static Question, Str);

/// How a user sees on the database whether the assumptions hold.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Check {
    None,
    /// The words of a command that runs in a member.
    Exec(&'static [&'static str]),
    /// A path of the member's HTTP port.
    Get(u16, &'static str),
}

/// The defaults for the fields of an engine. What a restart risks has none.
const fn engine(restart: Restart) -> Engine {
    Engine {
        name: "",
        title: "",
        images: &[],
        restart,
        tested: false,
        check: Check::None,
        awareness: None,
        rejoining: None,
        suffixes: &[],
        needs: |_| Vec::new(),
        questions: |_| Vec::new(),
    }
}

/// All engines, by name.
pub(crate) const ENGINES: &[Engine] = &[
    sharded::CASSANDRA,
    sharded::CLICKHOUSE,
    sharded::COCKROACHDB,
    consensus::CONSUL,
    search::ELASTICSEARCH,
    consensus::ETCD,
    rings::GRAFANA,
    kafka::KAFKA,
    sharded::MINIO,
    mongodb::MONGODB,
    sql::MYSQL,
    consensus::NATS,
    sql::POOLER,
    sql::POSTGRESQL,
    consensus::RABBITMQ,
    redis::REDIS,
    rings::THANOS,
    consensus::VAULT,
    sharded::YUGABYTEDB,
    consensus::ZOOKEEPER,
];

impl Software {
    /// What `--ask` asks a pod with these labels. `workload` and `preset` are names.
    pub fn questions(&self, labels: &Labels, workload: &str, preset: &str) -> Vec<InContainer> {
        let software = Some(self);
        let server = Server {
            software,
            labels,
            pod: "",
            workload,
            replicas: None,
            first_ordinal: 0,
            has_claims: true,
            preset,
        };
        self.engine().map(|engine| (engine.questions)(&server)).unwrap_or_default()
    }
}

impl Engine {
    pub fn named(name: &str) -> Option<&'static Self> {
        ENGINES.iter().find(|engine| engine.name == name)
    }

    /// `image` has no registry and no version.
    pub fn of_image(image: &str) -> Option<&'static Self> {
        let image = image.trim_end_matches("-amd64").trim_end_matches("-arm64");
        let matches = |pattern: &&str| match pattern.strip_suffix('*') {
            Some(start) => image.starts_with(start) && !image.contains("operator"),
            None => *pattern == image,
        };
        ENGINES.iter().find(|engine| engine.images.iter().any(matches))
    }

    pub(super) fn needs_of(&self, server: &Server<'_>) -> Vec<Need> {
        let mut needs = (self.needs)(server);
        for need in &mut needs {
            need.terms.engine = Some(self.name);
            need.terms.restart.get_or_insert(self.restart);
            if matches!(need.rule, Rule::Copies { .. } | Rule::ErasureCoding) && !need.is_guess {
                let assumed = need.terms.facts.iter().find(|fact| fact.origin == Origin::Assumed);
                need.terms.copies = need.terms.copies.take().or(assumed.cloned());
            }
        }
        needs
    }
}
