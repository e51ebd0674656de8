//! Built-in knowledge of database programs ("engines"): which pods each one needs in order to
//! serve, whichever chart installs it. The image of a pod's main container identifies the engine.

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

use super::Packaging;
use super::need::Need;
use super::restart::Restart;
use super::{Election, Origin, Question, Rule};
use crate::model::{Labels, Str};

/// One database program, or a family of them.
#[derive(Debug)]
pub(crate) struct Engine {
    pub name: &'static str,
    pub title: &'static str,
    /// The names of the engine's images, without registry and version. A final `*` matches any
    /// ending, unless the image's name contains `operator`.
    pub images: &'static [&'static str],
    /// The risk of restarting a member. It applies to each of the engine's requirements that does
    /// not state a lower risk of its own.
    pub restart: Restart,
    /// Which members can take over, unless `other_election` finds that a pod is set up otherwise.
    pub election: Election,
    other_election: fn(&Server<'_>) -> Option<Election>,
    /// Whether Quorate's verdicts for this engine are tested by killing real database processes.
    pub tested: bool,
    /// Whether a single member without a claim is usually a cache, whose data nobody misses.
    pub is_often_cache: bool,
    /// Whether a member has only a part of the data, so that a majority says nothing about copies.
    pub is_sharded: bool,
    /// Whether the engine also runs without its Raft group, which needs volumes.
    pub can_lack_raft: bool,
    /// The command or HTTP request with which a user can verify Quorate's assumptions.
    pub check: Check,
    /// Advice on how to make the database keep copies of its data in different zones.
    pub awareness: Option<&'static str>,
    /// How a member that has lost its volume joins again, if a new volume alone is not enough.
    pub rejoining: Option<&'static str>,
    /// The page of its manual that comes closest to replacing the disk of a member. None for a
    /// related product or a setup that the page does not describe: its steps could do harm there.
    manual: fn(&Server<'_>) -> Option<&'static str>,
    /// The name suffixes that distinguish the workloads of one database, such as `broker` in
    /// `kafka-broker`.
    pub(super) suffixes: &'static [&'static str],
    /// Returns the requirements that a pod takes part in. If one of them replaces the preset's
    /// group (`Need::is_main`), it comes first.
    pub(super) needs: fn(&Server<'_>) -> Vec<Need>,
    /// Returns the questions that `--ask` runs in a pod to learn its role.
    questions: fn(&Server<'_>) -> Vec<InContainer>,
}

/// A query that `--ask` runs in a pod to learn its role, and the name of the container to run it
/// in.
pub(crate) type InContainer = (&'static Question, Str);

/// A way for users to verify Quorate's assumptions on the running database.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Check {
    None,
    /// The words of a command that runs in a member.
    Exec(&'static [&'static str]),
    /// An HTTP GET request to a member, with the port and the path.
    Get(u16, &'static str),
}

/// Returns an engine with default values. The restart risk and the election have no default, so
/// each engine states them.
const fn engine(restart: Restart, election: Election) -> Engine {
    Engine {
        name: "",
        title: "",
        images: &[],
        restart,
        election,
        other_election: |_| None,
        tested: false,
        is_often_cache: false,
        is_sharded: false,
        can_lack_raft: false,
        check: Check::None,
        awareness: None,
        rejoining: None,
        manual: |_| None,
        suffixes: &[],
        needs: |_| Vec::new(),
        questions: |_| Vec::new(),
    }
}

/// All engines, sorted by name.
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
    /// Returns the questions that `--ask` runs in a pod with these labels. `workload` is the name
    /// of the pod's StatefulSet or Deployment.
    pub(crate) fn questions(
        &self,
        labels: &Labels,
        workload: &str,
        preset: Option<&Packaging>,
    ) -> Vec<InContainer> {
        let server = Server::of_pod(Some(self), labels, workload, preset);
        self.engine().map(|engine| (engine.questions)(&server)).unwrap_or_default()
    }
}

impl Engine {
    pub(crate) fn named(name: &str) -> Option<&'static Self> {
        ENGINES.iter().find(|engine| engine.name == name)
    }

    /// Finds the engine for an image name, which must be given without registry and version.
    pub(crate) fn of_image(image: &str) -> Option<&'static Self> {
        let image = image.trim_end_matches("-amd64").trim_end_matches("-arm64");
        let matches = |pattern: &&str| match pattern.strip_suffix('*') {
            Some(start) => image.starts_with(start) && !image.contains("operator"),
            None => *pattern == image,
        };
        ENGINES.iter().find(|engine| engine.images.iter().any(matches))
    }

    /// Which members can take over in the database of a pod that runs this engine. The arguments
    /// are those of [`Software::questions`].
    pub(crate) fn election_of(
        &self,
        software: Option<&Software>,
        labels: &Labels,
        workload: &str,
        preset: Option<&Packaging>,
    ) -> Election {
        let server = Server::of_pod(software, labels, workload, preset);
        (self.other_election)(&server).unwrap_or(self.election)
    }

    /// The arguments are those of [`Software::questions`].
    pub(crate) fn manual_of(
        &self,
        software: Option<&Software>,
        labels: &Labels,
        workload: &str,
        preset: Option<&Packaging>,
    ) -> Option<&'static str> {
        (self.manual)(&Server::of_pod(software, labels, workload, preset))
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
