//! Sends the calls for bindings: each one once, not after its deadline, and each one gets an
//! answer.

use std::sync::Arc;

use futures::FutureExt;
use http::{Method, Request};
use kube::Client;
use tokio::runtime::Handle;
use tokio::sync::mpsc::UnboundedSender;
use tokio::time::Instant as Point;

use crate::kubernetes::answer::{HttpAnswer, ask};
use crate::kubernetes::clock::Clock;
use crate::kubernetes::permit::{Permit, Tenure};
use crate::kubernetes::requests::RequestError;
use crate::metrics;
use crate::scheduler::{Effect, Op, Reply};

/// Sends bindings, fences and reads. The process limits how many run at the same time.
pub(super) struct CallSender {
    client: Client,
    clock: Clock,
    tenure: Arc<Tenure>,
    runtime: Handle,
    replies: UnboundedSender<Reply>,
}

impl CallSender {
    /// Uses the current runtime.
    pub(super) fn new(
        client: Client,
        clock: Clock,
        tenure: Arc<Tenure>,
        replies: UnboundedSender<Reply>,
    ) -> Self {
        Self { client, clock, tenure, runtime: Handle::current(), replies }
    }

    /// Starts the call of an effect. The reply arrives on the channel.
    pub(super) fn send(
        &self,
        what: &'static str,
        effect: &Effect,
        written: Result<Request<Vec<u8>>, RequestError>,
    ) {
        let client = self.client.clone();
        let replies = self.replies.clone();
        let id = effect.id;
        // A claim can have the same name as its pod, so its answer must not be decoded as a pod.
        let about_pod = !matches!(effect.op, Op::Write { .. } | Op::ReadLease { .. });
        let lists_events = matches!(effect.op, Op::FindScaleUp { .. });
        let permit = Permit::new(self.clock, &self.tenure, effect.epoch, effect.not_after);
        let deadline = Point::now() + effect.answer_within;
        let call = async move {
            let answer = match written {
                Ok(request) => {
                    // A read does no harm at any time.
                    let permit = (request.method() != Method::GET).then_some(&permit);
                    ask(&client, request, permit, deadline).await
                }
                Err(error) => {
                    tracing::error!(what, %error, "A call could not be encoded.");
                    HttpAnswer::NotSent
                }
            };
            metrics::call(what, answer.label());
            let pod = about_pod.then(|| answer.pod()).flatten();
            let (outcome, message) =
                if lists_events { answer.scale_up() } else { (answer.outcome(), answer.message()) };
            let reply = Reply { pod, message, ..Reply::new(id, outcome) };
            // There is no receiver if the daemon is ending.
            _ = replies.send(reply);
        };
        self.runtime.spawn(call.boxed());
    }
}
