//! Lets other tasks look at the scheduler's picture of the cluster, between two of its turns.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};

use super::health::Health;
use crate::kubernetes::clock::Clock;
use crate::placement::FailureDomains;
use crate::snapshot::View;

/// How many questions can wait. Further ones wait for a place until their timeout.
const QUESTIONS_MAX: usize = 256;
/// Well below the timeout of the webhooks in the chart.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) type Question = Box<dyn FnOnce(&View<'_>, &FailureDomains) + Send>;

#[derive(Clone)]
pub(super) struct Questions {
    sender: mpsc::Sender<Question>,
    health: Arc<Health>,
    clock: Clock,
}

impl Questions {
    pub(super) fn new(health: Arc<Health>, clock: Clock) -> (Self, mpsc::Receiver<Question>) {
        let (sender, receiver) = mpsc::channel(QUESTIONS_MAX);
        (Self { sender, health, clock }, receiver)
    }

    /// Fails with the reason if this replica does not know the cluster well enough.
    pub(super) async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(&View<'_>, &FailureDomains) -> T + Send + 'static,
    ) -> Result<T, String> {
        if let Some(complaint) = self.health.complaints(self.clock.now()).into_iter().next() {
            return Err(complaint);
        }
        self.ask_even_if_stale(question).await
    }

    /// For what hardly ever changes, such as which pods are members of databases.
    pub(super) async fn ask_even_if_stale<T: Send + 'static>(
        &self,
        question: impl FnOnce(&View<'_>, &FailureDomains) -> T + Send + 'static,
    ) -> Result<T, String> {
        let (reply, answer) = oneshot::channel();
        let question: Question = Box::new(move |view, domains| {
            if !reply.is_closed() {
                _ = reply.send(question(view, domains));
            }
        });
        let answer = tokio::time::timeout(ANSWER_TIMEOUT, async {
            self.sender.send(question).await.ok()?;
            answer.await.ok()
        });
        answer.await.ok().flatten().ok_or_else(|| "the scheduler is busy or stopping".to_owned())
    }
}
