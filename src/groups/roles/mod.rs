//! The roles that databases have reported. Each engine has a file with its questions and their
//! parsers. A question yields roles only if all the pods that were asked have answered, and agree.
//!
//! A database is reported as confirmed only if its answers show that a failover would work. So the
//! parsers list the flags, states and roles that are known to be harmless. Any other value excludes
//! the member from failovers, or makes the roles of the whole database unknown.

mod cloudnative_pg;
mod etcd;
mod failover;
mod patroni;
mod redis;
mod seat;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

pub(super) use self::cloudnative_pg::CLOUDNATIVE_PG;
pub(crate) use self::etcd::{ETCD, ETCDCTL, Vacancy};
pub(crate) use self::patroni::{IS_NOT_PAUSED, PATRONI, PATRONI_SHELL};
pub(crate) use self::redis::REDIS_CLUSTER;
pub(super) use self::redis::{REDIS_REPLICATION, SENTINEL};
pub(crate) use self::seat::{Client, Control, Seat};
use super::Restart;
use super::need::Need;
use super::terms::{Counting, Fact};
use crate::api::answer::{Answer, Reply};
use crate::model::{PodKey, Str, plain};

const QUESTIONS: [&Question; 6] =
    [&CLOUDNATIVE_PG, &ETCD, &PATRONI, &REDIS_CLUSTER, &REDIS_REPLICATION, &SENTINEL];

/// The most characters of a database's answer that an error message quotes.
const QUOTED_MAX: usize = 200;

/// The start of each script. If the image has the `timeout` command, it limits the client to 20
/// seconds, so that a hanging server does not leave a client process behind in its pod.
const PRELUDE: &str = r#"
limit=$(command -v timeout) && limit="$limit 20"
failed() { case $? in 124 | 143) echo "its server has not answered within 20 s" >&2; esac; exit 9; }
"#;

/// What to run in each member of a database, and how to read the answers.
#[derive(Debug)]
pub(crate) struct Question {
    /// The name that identifies the question in dumps.
    pub name: &'static str,
    /// The name of the question that reports show to users.
    title: &'static str,
    engine: &'static str,
    /// The parts of a script for `sh`. It finds passwords and certificates in the pod, prints none
    /// of them, and exits with [`Question::FAILED`] if the client fails.
    script: &'static [&'static str],
    /// The command for an image without a shell; empty if there is none.
    pub without_shell: &'static [&'static str],
    /// The text of the assumption that reports drop once this question has been answered.
    settles: Option<&'static str>,
    read: Read,
}

/// Takes the answers, and the names of the pending pods. Returns a role for each answer, in the
/// same order. Roles for the pending pods may follow. A replica cluster of CloudNativePG has no
/// roles. An error says why the roles are unknown.
type Read = fn(&[Said<'_>], &[&str]) -> Result<Vec<Role>, String>;

/// The output of the client in one pod.
#[derive(Clone, Copy)]
struct Said<'a> {
    pod: &'a str,
    text: &'a str,
}

/// The role of one pod, according to the answers to one question.
#[derive(Clone, Debug, Default)]
pub(super) struct Role {
    pub is_primary: bool,
    /// A correction to the main requirement that was derived from the Kubernetes objects.
    pub amendment: Option<Amendment>,
    /// Additional requirements that the pod takes part in.
    pub needs: Vec<Need>,
    /// Whether `needs` replaces all other requirements of the pod.
    pub is_complete: bool,
    /// The data needed for a switchover. None if Quorate cannot change the role, or the member
    /// lags.
    pub seat: Option<Seat>,
    /// The pod's entry in etcd's member list. Only set for a pending member of etcd.
    pub vacancy: Option<Vacancy>,
    /// Whether the database's failover manager, such as Patroni, is paused.
    pub is_paused: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Amendment {
    pub votes: bool,
    pub counting: Counting,
    pub fact: Fact,
    pub settles: Option<&'static str>,
}

/// The roles in all databases that were asked.
#[derive(Clone, Debug, Default)]
pub(crate) struct Roles {
    of_pod: BTreeMap<PodKey, Vec<Role>>,
    /// Why the roles in a database are not known, by its namespace and name.
    failures: BTreeMap<PodKey, Str>,
    /// The databases in `failures` that were skipped because a member's node is down.
    skipped: BTreeSet<PodKey>,
}

impl Question {
    /// The exit code of a script whose database client has failed. It distinguishes that case from
    /// a shell that could not start.
    #[cfg(feature = "kubernetes")]
    pub(crate) const FAILED: i32 = 9;

    pub(crate) fn script(&self) -> String {
        PRELUDE.to_owned() + &self.script.concat()
    }

    /// Whether the answers to this question can confirm what Quorate assumes about the database's
    /// quorum rule. False for plain Redis replication and CloudNativePG, whose answers show the
    /// primary and its replicas, but not the rule.
    pub(crate) fn settles_assumptions(&self) -> bool {
        ![REDIS_REPLICATION.name, CLOUDNATIVE_PG.name].contains(&self.name)
    }

    /// Parses the answers into the roles of their pods, in the same order. Pending pods must come
    /// last in `answers`, because they may get no role. An error says why the roles are unknown.
    fn roles(&self, answers: &[&Answer]) -> Result<Vec<Role>, String> {
        let mut said = Vec::new();
        let mut pending = Vec::new();
        for Answer { pod, reply, .. } in answers {
            match reply {
                Reply::Output(text) => said.push(Said { pod, text }),
                Reply::Error(cause) => {
                    return Err(format!("{pod} has not answered: {}", quoted(cause)));
                }
                Reply::Pending {} | Reply::NodeDown {} => pending.push(&**pod),
            }
        }
        if said.is_empty() {
            return Err("none of its pods has a node".to_owned());
        }
        let mut roles = (self.read)(&said, &pending)?;

        let time = answers.iter().map(|answer| answer.time).min().unwrap_or_default();
        let source = Some(Str::from(format!("{} at {time:.0}", self.title)));
        for role in &mut roles {
            for need in &mut role.needs {
                need.terms.engine = Some(self.engine);
                need.terms.restart = Some(Restart::Primary);
                need.terms.is_answered = true;
                need.terms.facts.iter_mut().for_each(|fact| fact.field.clone_from(&source));
            }
            if let Some(amendment) = &mut role.amendment {
                amendment.fact.field.clone_from(&source);
                amendment.settles = self.settles;
            }
        }
        Ok(roles)
    }
}

impl Roles {
    /// Derives the roles from all answers. Ignores questions that only later releases of Quorate
    /// know.
    pub(crate) fn of(answers: &[Answer]) -> Self {
        let mut roles = Self::default();
        let mut asked: BTreeMap<(PodKey, &str), BTreeMap<&Str, &Answer>> = BTreeMap::new();
        for answer in answers {
            let database = PodKey::new(answer.namespace.clone(), answer.database.clone());
            if matches!(answer.reply, Reply::NodeDown {}) && roles.skipped.insert(database.clone())
            {
                let cause = format!("{} was not asked, because its node is down", answer.pod);
                roles.failures.insert(database.clone(), plain(&cause).into());
            }
            asked.entry((database, &answer.question)).or_default().insert(&answer.pod, answer);
        }
        asked.retain(|(database, _), _| !roles.skipped.contains(database));

        for ((database, name), answers) in &asked {
            let Some(question) = QUESTIONS.iter().find(|known| known.name == *name) else {
                continue;
            };
            let mut answers: Vec<&Answer> = answers.values().copied().collect();
            answers.sort_by_key(|answer| matches!(answer.reply, Reply::Pending {}));
            let found = question.roles(&answers).and_then(|found| {
                let servers = asked.get(&(database.clone(), REDIS_REPLICATION.name));
                if *name == SENTINEL.name
                    && let Some(servers) = servers
                {
                    redis::watch_these_servers(&outputs(&answers), &outputs(servers.values()))?;
                }
                Ok(found)
            });
            match found {
                Ok(found) => {
                    for (answer, role) in answers.iter().zip(found) {
                        let pod = PodKey::new(answer.namespace.clone(), answer.pod.clone());
                        roles.of_pod.entry(pod).or_default().push(role);
                    }
                }
                Err(cause) => {
                    roles.failures.entry(database.clone()).or_insert(plain(&cause).into());
                }
            }
        }
        roles
    }

    pub(super) fn is_empty(&self) -> bool {
        self.of_pod.is_empty()
    }

    pub(super) fn of_pod(&self, namespace: &Str, name: &Str) -> &[Role] {
        self.of_pod.get(&PodKey::new(namespace.clone(), name.clone())).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn seat(&self, pod: &PodKey) -> Option<&Seat> {
        self.of_pod.get(pod)?.iter().find_map(|role| role.seat.as_ref())
    }

    pub(crate) fn vacancy(&self, pod: &PodKey) -> Option<&Vacancy> {
        self.of_pod.get(pod)?.iter().find_map(|role| role.vacancy.as_ref())
    }

    pub(crate) fn is_paused(&self, pod: &PodKey) -> bool {
        self.of_pod.get(pod).is_some_and(|roles| roles.iter().any(|role| role.is_paused))
    }

    pub(crate) fn has(&self, pod: &PodKey) -> bool {
        self.of_pod.contains_key(pod)
    }

    /// Swaps the roles of two members.
    pub(crate) fn exchange(&mut self, one: &PodKey, other: &PodKey) {
        let roles = [one, other].map(|pod| self.of_pod.remove(pod).unwrap_or_default());
        self.of_pod.extend([other.clone(), one.clone()].into_iter().zip(roles));
    }

    /// Whether the database was skipped because a member's node is down. The Kubernetes objects
    /// show that problem already, whereas any other failure to ask is new information.
    pub(crate) fn was_skipped(&self, namespace: &Str, database: &Str) -> bool {
        self.skipped.contains(&PodKey::new(namespace.clone(), database.clone()))
    }

    /// Returns why the roles of a database are unknown although it was asked. Returns None if the
    /// roles are known, or if the database was not asked.
    pub(crate) fn failure(&self, namespace: &Str, database: &Str) -> Option<&Str> {
        self.failures.get(&PodKey::new(namespace.clone(), database.clone()))
    }
}

impl Amendment {
    fn new(counting: Counting, fact: String) -> Self {
        Self { votes: true, counting, fact: Fact::read(fact, ""), settles: None }
    }
}

impl<'a> Said<'a> {
    /// Returns the error message for output that cannot be parsed. It quotes the first line,
    /// because clients also print errors such as a refused login.
    fn unexpected(&self) -> String {
        match self.text.lines().find(|line| !line.trim().is_empty()) {
            Some(line) => format!("{} answers: {}", self.pod, quoted(line)),
            None => format!("{} answers nothing", self.pod),
        }
    }

    /// Returns the value of the first output line of the form `key:value`.
    fn field(&self, key: &str) -> Option<&'a str> {
        self.text.lines().find_map(|line| Some(line.strip_prefix(key)?.strip_prefix(':')?.trim()))
    }
}

/// Returns the output of each pod in which the client has succeeded.
fn outputs<'a>(answers: impl IntoIterator<Item = &'a &'a Answer>) -> Vec<Said<'a>> {
    let said = answers.into_iter().filter_map(|answer| match &answer.reply {
        Reply::Output(text) => Some(Said { pod: &answer.pod, text }),
        Reply::Error(_) | Reply::Pending {} | Reply::NodeDown {} => None,
    });
    said.collect()
}

/// Fails if a pod is pending.
fn all_have_answered(pending: &[&str]) -> Result<(), String> {
    pending.first().map_or(Ok(()), |pod| Err(format!("{pod} has not answered: it has no node")))
}

/// Parses the output of each pod, keeping the order. Fails if any output cannot be parsed.
fn each<'a, T>(all: &[Said<'a>], parse: impl Fn(&Said<'a>) -> Option<T>) -> Result<Vec<T>, String> {
    all.iter().map(|said| parse(said).ok_or_else(|| said.unexpected())).collect()
}

/// Returns the value on which all pods agree, or an error that names two pods which disagree.
/// `views` has one value for each pod in `all`.
fn agreed<T: PartialEq>(all: &[Said<'_>], views: Vec<T>) -> Result<T, String> {
    let mut views = all.iter().zip(views);
    let (first, view) = views.next().ok_or("no member has answered")?;
    match views.find(|(_, other)| *other != view) {
        Some((other, _)) => Err(format!("{} and {} disagree", first.pod, other.pod)),
        None => Ok(view),
    }
}

fn quoted(text: &str) -> String {
    text.trim().trim_end_matches('.').chars().take(QUOTED_MAX).collect()
}
