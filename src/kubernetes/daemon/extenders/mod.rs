//! Carries out a question to scheduler extenders, and sums their answers up in one reply.
//!
//! Extenders read fields that the core does not keep, so the whole pod comes from the API server,
//! and whole nodes from [`WholeNodes`].

mod endpoint;
mod messages;
mod whole_nodes;

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::FutureExt;
use futures::future::join_all;
use kube::Client;
use tokio::runtime::Handle;
use tokio::sync::mpsc::UnboundedSender;
use tokio::time::Instant as Point;

use self::endpoint::Endpoint;
pub(crate) use self::endpoint::check_extenders;
use self::messages::{Filtered, Verb};
pub(super) use self::whole_nodes::WholeNodes;
use crate::config::Extender;
use crate::kubernetes::answer::{HttpAnswer, ask};
use crate::kubernetes::clock::Clock;
use crate::kubernetes::permit::{Permit, Tenure};
use crate::kubernetes::requests;
use crate::kubernetes::wire::{self, Raw};
use crate::metrics;
use crate::model::{PodKey, Str};
use crate::scheduler::{CALL_DEADLINE, Effect, Op, Outcome, Reply};
use crate::snapshot::ExtenderAnswer;

/// Extenders score from 0 to 10, and plugins from 0 to 100.
const SCORE_FACTOR: i64 = 10;
/// Some extenders have another text for each node. An event has room for about as many as this.
const REASONS_MAX: usize = 8;

pub(super) struct ExtenderCalls {
    endpoints: Vec<Endpoint>,
    /// None if all extenders take names.
    pub whole_nodes: Option<WholeNodes>,
    client: Client,
    clock: Clock,
    tenure: Arc<Tenure>,
    runtime: Handle,
    replies: UnboundedSender<Reply>,
}

/// The pod of a question, and the right to ask it.
struct Question {
    pod: Raw,
    permit: Permit,
}

impl ExtenderCalls {
    /// Uses the current runtime.
    pub(super) fn new(
        extenders: &[Extender],
        client: Client,
        clock: Clock,
        tenure: Arc<Tenure>,
        replies: UnboundedSender<Reply>,
    ) -> Arc<Self> {
        let needs_nodes = |extender: &Extender| extender.has_verb() && !extender.node_cache_capable;
        let whole_nodes = extenders.iter().any(needs_nodes).then(WholeNodes::default);
        let endpoints = extenders.iter().map(Endpoint::new).collect();
        let runtime = Handle::current();
        Arc::new(Self { endpoints, whole_nodes, client, clock, tenure, runtime, replies })
    }

    /// Starts the calls of a question. The reply arrives on the channel.
    pub(super) fn send(self: &Arc<Self>, effect: Effect) {
        let Effect { id, epoch, not_after, answer_within, op } = effect;
        let Op::Consult { pod, uid, extenders, nodes } = op else { return };
        // A call can reserve disks, so it needs the lease as a write does.
        let permit = Permit::new(self.clock, &self.tenure, epoch, not_after.plus(answer_within));
        let calls = self.clone();
        let task = async move {
            let answer = async {
                let question = Question { pod: calls.read_pod(&pod, &uid).await?, permit };
                calls.consult(&question, &extenders, nodes).await
            };
            let reply = match answer.await {
                Ok(answer) => Reply {
                    extenders: Some(Box::new(answer)),
                    ..Reply::new(id, Outcome::Applied(None))
                },
                Err(error) => {
                    tracing::warn!(%pod, error, "The extenders gave no answer.");
                    Reply { message: error.into(), ..Reply::new(id, Outcome::Unknown) }
                }
            };
            // There is no receiver if the daemon is ending.
            _ = calls.replies.send(reply);
        };
        self.runtime.spawn(task.boxed());
    }

    async fn read_pod(&self, key: &PodKey, uid: &Str) -> Result<Raw, String> {
        let request = requests::get(key).map_err(|error| error.to_string())?;
        let answer = ask(&self.client, request, None, Point::now() + CALL_DEADLINE).await;
        metrics::call("get", answer.label());
        let pod: Option<Raw> = match answer {
            HttpAnswer::Status { code: 200, body, .. } => serde_json::from_slice(&body).ok(),
            _ => None,
        };
        pod.filter(|pod| wire::named(pod).uid == *uid)
            .ok_or_else(|| "the API server did not return the pod for the extenders".to_owned())
    }

    /// As in kube-scheduler, each filter gets the nodes that the one before has left. The scores
    /// are asked for together, and their errors never keep the pod pending.
    async fn consult(
        &self,
        question: &Question,
        extenders: &[usize],
        mut nodes: Vec<Str>,
    ) -> Result<ExtenderAnswer, String> {
        let with = |verb: Verb| -> Vec<&Endpoint> {
            let all = extenders.iter().filter_map(|index| self.endpoints.get(*index));
            all.filter(|endpoint| !verb.path(&endpoint.extender).is_empty()).collect()
        };
        let mut answer = ExtenderAnswer::default();
        for endpoint in with(Verb::Filter) {
            if nodes.is_empty() {
                break;
            }
            let read = |body: &[u8]| Filtered::read(body, &endpoint.extender, &nodes);
            let body = self.body(question, endpoint, &nodes);
            match endpoint.call(Verb::Filter, body, &question.permit, read).await {
                Ok(filtered) => {
                    note_refusals(&filtered, &endpoint.extender, &mut nodes, &mut answer)
                }
                Err(error) if endpoint.extender.ignorable => answer.skipped.push(error.into()),
                Err(error) => return Err(error),
            }
        }

        answer.accepted = nodes.iter().map(|name| (name.clone(), 0)).collect();
        let scoring = if nodes.len() < 2 { Vec::new() } else { with(Verb::Prioritize) };
        let calls = join_all(scoring.iter().map(|endpoint| {
            let body = self.body(question, endpoint, &nodes);
            endpoint.call(Verb::Prioritize, body, &question.permit, messages::scores)
        }));
        for (scores, endpoint) in calls.await.into_iter().zip(&scoring) {
            let scores = scores.map_err(|error| answer.skipped.push(error.into()));
            let factor = endpoint.extender.weight.saturating_mul(SCORE_FACTOR);
            for (node, score) in scores.unwrap_or_default() {
                if let Some(sum) = answer.accepted.get_mut(&node) {
                    *sum = sum.saturating_add(score.saturating_mul(factor));
                }
            }
        }
        Ok(answer)
    }

    fn body(&self, question: &Question, endpoint: &Endpoint, nodes: &[Str]) -> Vec<u8> {
        match &self.whole_nodes {
            Some(whole) if !endpoint.extender.node_cache_capable => {
                messages::with_nodes(&question.pod, &whole.get(nodes))
            }
            _ => messages::with_names(&question.pod, nodes),
        }
    }
}

/// Moves the nodes that a filter has not returned from `nodes` to the answer.
fn note_refusals(
    filtered: &Filtered,
    extender: &Extender,
    nodes: &mut Vec<Str>,
    answer: &mut ExtenderAnswer,
) {
    let general =
        Str::from(format!("node(s) were refused by the extender {}", extender.url_prefix));
    let shown: BTreeSet<&Str> = filtered.reasons.values().filter(|text| !text.is_empty()).collect();
    let shown: Vec<&Str> = shown.into_iter().take(REASONS_MAX).collect();
    for node in nodes.extract_if(.., |node| !filtered.passed.contains(node)) {
        let reason = filtered.reasons.get(&node).filter(|text| shown.contains(text));
        answer.refused.entry(reason.unwrap_or(&general).clone()).or_default().push(node);
    }
}
