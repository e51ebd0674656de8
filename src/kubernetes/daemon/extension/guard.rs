//! The eviction guard. It allows an eviction only after it has reserved it in a ConfigMap by
//! compare-and-swap, so that two replicas cannot each allow one that only one may get.

use std::time::Duration;

use http::{Method, StatusCode};
use jiff::Timestamp;
use kube::Client;
use serde_json::{Value, json};
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use super::GuardSettings;
use super::members::{Failure, read_pod, working};
use super::review::{AdmissionResult, Review};
use crate::kubernetes::daemon::questions::Questions;
use crate::kubernetes::daemon::tasks::Tasks;
use crate::kubernetes::requests::{self, JSON};
use crate::kubernetes::untyped::ask_json;
use crate::metrics;
use crate::model::PodKey;
use crate::placement::FailureDomains;
use crate::safety::{EvictionRequest, Ledger, Limit, Outcome, Ruling, is_guarded, needed_members};
use crate::snapshot::View;

/// The key of the ledger in the ConfigMap.
const KEY: &str = "evictions.json";
/// How many evictions can wait. All that wait share one write.
const WAITING_MAX: usize = 512;
/// Below the timeout of the webhook in the chart, after which its failurePolicy decides.
const REVIEW_TIMEOUT: Duration = Duration::from_secs(8);
/// How often a write is tried while other replicas come first.
const WRITES_MAX: u32 = 8;

pub(super) struct Guard {
    fails_closed: bool,
    client: Client,
    questions: Questions,
    waiting: mpsc::Sender<(EvictionRequest, Reply)>,
}

type Reply = oneshot::Sender<Result<Outcome, Failure>>;

/// The only writer of the ledger in this process.
struct Bookkeeper {
    path: String,
    limit: Limit,
    client: Client,
    questions: Questions,
    /// The ConfigMap as it was last read or written.
    known: Option<Value>,
}

impl Guard {
    pub(super) fn start(
        path: String,
        GuardSettings { limit, fails_closed }: GuardSettings,
        client: Client,
        questions: Questions,
        tasks: &Tasks,
    ) -> Self {
        let (waiting, evictions) = mpsc::channel(WAITING_MAX);
        let guard =
            Self { fails_closed, client: client.clone(), questions: questions.clone(), waiting };
        let bookkeeper = Bookkeeper { path, limit, client, questions, known: None };
        tasks.start("eviction guard", bookkeeper.run(evictions));
        guard
    }

    pub(super) async fn review(&self, review: &Review) -> AdmissionResult {
        let pod = review.key();
        let outcome = timeout(REVIEW_TIMEOUT, self.decide(&pod, review.dry_run)).await;
        let (label, answer) =
            match outcome.unwrap_or_else(|elapsed| Err(elapsed.to_string().into())) {
                Ok(Outcome::Ruled(Ruling::Pass)) => ("passed", AdmissionResult::Allow),
                Ok(Outcome::Ruled(Ruling::Warn(text))) => ("warned", AdmissionResult::Warn(text)),
                Ok(Outcome::Ruled(Ruling::Refuse(reason))) => {
                    ("refused", AdmissionResult::Deny(StatusCode::TOO_MANY_REQUESTS, reason))
                }
                Ok(Outcome::Overdue(reason)) => {
                    tracing::warn!(%pod, reason, "An eviction passes: the limit is reached.");
                    (
                        "overdue",
                        AdmissionResult::Warn(format!(
                            "{reason}, but the limit of refusals is reached"
                        )),
                    )
                }
                Err(Failure { problem, is_lasting }) if self.fails_closed || !is_lasting => {
                    let reason = format!("the eviction cannot be checked now: {problem}");
                    ("refused", AdmissionResult::Deny(StatusCode::TOO_MANY_REQUESTS, reason))
                }
                Err(Failure { problem, .. }) => {
                    tracing::warn!(%pod, problem, "An eviction passes unchecked.");
                    (
                        "unchecked",
                        AdmissionResult::Warn(format!("the eviction was not checked: {problem}")),
                    )
                }
            };
        metrics::admission_review("eviction", label);
        answer
    }

    async fn decide(&self, key: &PodKey, is_dry_run: bool) -> Result<Outcome, Failure> {
        // An eviction has only a name, and the cache may still have an earlier pod with that name.
        let Some(pod) = read_pod(&self.client, key).await? else {
            return Ok(Outcome::Ruled(Ruling::Pass));
        };
        let asked = pod.clone();
        let members = self.questions.ask_even_if_stale(move |view, domains| {
            let is_member = !view.memberships(&asked).is_empty() && is_guarded(view, &asked);
            is_member.then(|| needed_members(view, domains, &asked))
        });
        let Some(members) = members.await? else { return Ok(Outcome::Ruled(Ruling::Pass)) };
        let working = working(&self.client, members).await?;

        let (reply, outcome) = oneshot::channel();
        let request = EvictionRequest { pod, working, is_dry_run };
        self.waiting.try_send((request, reply)).map_err(|_| busy())?;
        outcome.await.map_err(|error| error.to_string())?
    }
}

impl Bookkeeper {
    async fn run(mut self, mut evictions: mpsc::Receiver<(EvictionRequest, Reply)>) {
        let mut waiting = Vec::new();
        while evictions.recv_many(&mut waiting, WAITING_MAX).await > 0 {
            let open = waiting.drain(..).filter(|(_, reply)| !reply.is_closed());
            let (batch, replies): (Vec<EvictionRequest>, Vec<Reply>) = open.unzip();

            let outcomes = timeout(REVIEW_TIMEOUT, self.decide_and_record(batch)).await;
            // There is no receiver if the API server has stopped waiting.
            match outcomes.unwrap_or_else(|elapsed| Err(elapsed.to_string().into())) {
                Ok(outcomes) => {
                    replies.into_iter().zip(outcomes).for_each(|(to, one)| _ = to.send(Ok(one)));
                }
                Err(problem) => {
                    replies.into_iter().for_each(|to| _ = to.send(Err(problem.clone())))
                }
            }
        }
    }

    /// Decides on the known ledger. The outcomes count if the write shows that it was current, or,
    /// without a write, if it has just been read.
    async fn decide_and_record(
        &mut self,
        batch: Vec<EvictionRequest>,
    ) -> Result<Vec<Outcome>, Failure> {
        for _ in 0..WRITES_MAX {
            let is_fresh = self.known.is_none();
            let mut object = match self.known.take() {
                Some(object) => object,
                None => ask_json(&self.client, requests::read(&self.path)).await?,
            };

            let text = object["data"][KEY].as_str().unwrap_or_default();
            let ledger = serde_json::from_str(text).unwrap_or_default();
            let evictions = batch.clone();
            let limit = self.limit;
            let decided = self
                .questions
                .ask(move |view, domains| decide_all(view, domains, ledger, &evictions, limit));
            let (outcomes, changed) = decided.await?;
            let Some(changed) = changed else {
                if is_fresh {
                    self.known = Some(object);
                    return Ok(outcomes);
                }
                continue;
            };

            object["data"] = json!({KEY: json!(changed).to_string()});
            let write = requests::write(Method::PUT, &self.path, JSON, &object);
            match ask_json(&self.client, write).await {
                Ok(written) => {
                    self.known = Some(written);
                    return Ok(outcomes);
                }
                Err(kube::Error::Api(status)) if matches!(status.code, 409 | 429) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Err(busy())
    }
}

/// The outcome of each eviction after those before it, and the ledger if it has changed.
fn decide_all(
    view: &View<'_>,
    domains: &FailureDomains,
    mut ledger: Ledger,
    evictions: &[EvictionRequest],
    limit: Limit,
) -> (Vec<Outcome>, Option<Ledger>) {
    let now = Timestamp::now().as_millisecond();
    ledger.forget_old(now);
    let before = ledger.clone();

    let outcomes = evictions.iter().map(|one| one.decide(view, domains, &mut ledger, now, limit));
    let outcomes = outcomes.collect();
    (outcomes, (ledger != before).then_some(ledger))
}

fn busy() -> Failure {
    "too many evictions are in progress".to_owned().into()
}
