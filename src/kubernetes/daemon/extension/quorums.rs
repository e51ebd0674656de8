//! The objects of the aggregated API: a Quorum for each group of a database.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde::Serialize;
use serde_json::{Value, json};
use tokio::sync::Mutex;
use xxhash_rust::xxh3::xxh3_64;

use crate::groups::GroupKey;
use crate::kubernetes::daemon::questions::Questions;
use crate::model::{PodKey, Str, any_of};
use crate::placement::map::{DECLARED, StoppingDomains, stops_without};
use crate::placement::{Census, FailureDomains, GroupStanding, HOST, Health, Serves, Stops};
use crate::snapshot::View;

pub(super) const API_VERSION: &str = "status.quorate.dev/v1alpha1";

/// The objects are computed on demand, at most this often and in this share of the time.
const AGE_MIN: Duration = Duration::from_secs(1);
const TIME_SHARE: u32 = 20;
/// How many groups are computed between two turns of the scheduler.
const GROUPS_PER_TURN: usize = 200;
/// From how many earlier states a watch can start.
const STATES_MAX: usize = 4;
const DOMAINS_SHOWN_MAX: usize = 3;

pub(super) type State = BTreeMap<PodKey, Arc<Quorum>>;

#[derive(Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Quorum {
    /// A hash of the name and all fields, so that all replicas give an object the same version.
    #[serde(skip)]
    pub(super) version: u64,
    database: Str,
    part: Str,
    rule: &'static str,
    rule_is_guess: bool,
    members: u32,
    ready: usize,
    serves: &'static str,
    can_lose: u32,
    stops_without: Vec<String>,
    not_known: Vec<String>,
}

pub(super) struct Quorums {
    questions: Questions,
    history: Mutex<History>,
}

#[derive(Default)]
struct History {
    /// The newest first.
    states: VecDeque<Arc<State>>,
    valid_until: Option<Instant>,
}

impl Quorums {
    pub(super) fn new(questions: Questions) -> Self {
        Self { questions, history: Mutex::default() }
    }

    pub(super) async fn current(&self) -> Result<Arc<State>, String> {
        let mut history = self.history.lock().await;
        let start = Instant::now();
        if history.valid_until.is_none_or(|until| until <= start) {
            let state = self.compute().await?;
            history.valid_until =
                Some(Instant::now() + AGE_MIN.max(start.elapsed() * TIME_SHARE).min(10 * AGE_MIN));
            if history.states.front().is_none_or(|last| **last != state) {
                history.states.push_front(Arc::new(state));
                history.states.truncate(STATES_MAX);
            }
        }
        Ok(history.states.front().cloned().unwrap_or_default())
    }

    pub(super) async fn recent(&self) -> Vec<Arc<State>> {
        self.history.lock().await.states.iter().cloned().collect()
    }

    async fn compute(&self) -> Result<State, String> {
        let mut state = State::new();
        let mut last: Option<GroupKey> = None;
        let census = Arc::new(self.questions.ask(|view, _| Census::of_report(view, None)).await?);
        loop {
            let census = census.clone();
            let found = self.questions.ask(move |view, domains| {
                let keys = census.keys(view, last.as_ref(), GROUPS_PER_TURN).into_iter();
                let quorum = |key| Quorum::of(view, domains, key, &census);
                keys.map(|key| (key.clone(), quorum(key))).collect::<Vec<_>>()
            });
            let found = found.await?;
            let Some((key, _)) = found.last() else { return Ok(state) };
            last = Some(key.clone());

            for (group, mut quorum) in found.into_iter().filter_map(|(key, one)| Some((key, one?)))
            {
                let key = name_of(&group, &state);
                quorum.version = xxh3_64(format!("{key} {quorum:?}").as_bytes());
                state.insert(key, Arc::new(quorum));
            }
        }
    }
}

/// `DATABASE.PART`. Groups of different presets or controllers can share both.
fn name_of(group: &GroupKey, taken: &State) -> PodKey {
    let name = format!("{}.{}", group.cluster, group.part).replace(['/', '%'], "-");
    let key = PodKey::new(group.namespace.clone(), name.trim_matches('.'));
    if !key.name.is_empty() && !taken.contains_key(&key) {
        return key;
    }
    let hash = xxh3_64(format!("{group:?}").as_bytes()) as u32;
    PodKey::new(key.namespace, format!("{}-{hash:08x}", key.name))
}

impl Quorum {
    fn of(
        view: &View<'_>,
        domains: &FailureDomains,
        key: &GroupKey,
        census: &Census,
    ) -> Option<Self> {
        let group = GroupStanding::counted(view, domains, key, census)?;
        let voters = group.pods.voters();
        let ready = voters.filter(|member| Health::of(view, &member.pod, member.node).is_ready());

        let stopping = stops_without(&Stops::of(&group, domains));
        let domains = stopping.iter().flat_map(|StoppingDomains { level, domains }| {
            domains.iter().map(move |domain| match &**level {
                DECLARED => domain.to_string(),
                HOST => format!("host {domain}"),
                key => format!("{} {domain}", key.rsplit('/').next().unwrap_or(key)),
            })
        });
        Some(Self {
            version: 0,
            database: key.cluster.clone(),
            part: key.part.clone(),
            rule: group.rule.name(),
            rule_is_guess: group.definition.rule_is_guess,
            members: group.size,
            ready: ready.count(),
            serves: match group.serves() {
                Serves::Yes => "True",
                Serves::No(_) => "False",
                Serves::Unknown(_) => "Unknown",
            },
            can_lose: group.tolerance,
            stops_without: domains.collect(),
            not_known: group.gaps.iter().map(ToString::to_string).collect(),
        })
    }

    pub(super) fn object(&self, key: &PodKey, version: u64) -> Value {
        let metadata = json!({
            "namespace": key.namespace, "name": key.name,
            "resourceVersion": resource_version(version),
        });
        json!({"apiVersion": API_VERSION, "kind": "Quorum", "metadata": metadata, "status": self})
    }

    pub(super) fn columns() -> Value {
        let column = |name: &str, format: &str, priority: u8, description: &str| {
            json!({
                "name": name, "type": "string", "format": format, "priority": priority,
                "description": description,
            })
        };
        json!([
            column("Name", "name", 0, "The database and its part."),
            column(
                "Ready",
                "",
                0,
                "The voting members that are ready, and how many there should be."
            ),
            column("Can Lose", "", 0, "How many more members or racks the database can lose."),
            column("Stops Without", "", 0, "The failure domains whose loss would stop it."),
            column("Rule", "", 1, "How many members it needs."),
        ])
    }

    pub(super) fn cells(&self, key: &PodKey) -> Value {
        let stops_without = match self.stops_without.as_slice() {
            _ if self.serves == "False" => "has no quorum now".to_owned(),
            [] if !self.not_known.is_empty() => "not known".to_owned(),
            [] if self.can_lose == 0 => "any one host".to_owned(),
            [] => "<none>".to_owned(),
            domains => any_of(domains, DOMAINS_SHOWN_MAX),
        };
        let guess = if self.rule_is_guess { " (guess)" } else { "" };
        let ready = format!("{}/{}", self.ready, self.members);
        json!([key.name, ready, format!("{}{guess}", self.can_lose), stops_without, self.rule])
    }
}

/// Clients may compare versions that are decimal numbers, but hashes have no order.
pub(super) fn resource_version(hash: u64) -> String {
    format!("h{hash}")
}
