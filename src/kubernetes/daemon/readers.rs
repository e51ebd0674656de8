//! Asks the API server who may read the metrics, as kube-scheduler does.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use http::{HeaderMap, header};
use kube::Client;
use serde_json::json;
use sha2::{Digest, Sha256};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use crate::kubernetes::clock::Clock;
use crate::kubernetes::reviews;
use crate::model::Instant;

/// How long an answer of the API server counts, as in kube-scheduler.
const COUNTS_FOR: Duration = Duration::from_secs(10);
/// How many answers are kept.
const ANSWERS_MAX: usize = 64;
/// How many tokens are checked at the same time. Anybody can send tokens, and the API server has
/// other work.
const CHECKS_MAX: usize = 4;
/// How long a check can take.
const CHECK_MAX: Duration = Duration::from_secs(10);
/// How often the log reports missing answers.
const COMPLAIN_EVERY: Duration = Duration::from_secs(60);

/// Finds out who may read the metrics.
pub(super) struct Readers {
    client: Client,
    clock: Clock,
    answers: Mutex<Answers>,
    checks: Semaphore,
}

/// Why somebody may not read the metrics.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum AccessDenial {
    /// There is no valid token.
    Unauthorized,
    /// The user with this name does not have the permission.
    Forbidden(String),
    /// The API server did not answer.
    Unchecked,
}

type Access = Result<(), AccessDenial>;

/// The last answers.
#[derive(Debug, Default)]
struct Answers {
    /// The answers by the hash of the token, with the time until which they count.
    known: BTreeMap<[u8; 32], (Instant, Access)>,
    /// Until then, missing answers are not logged.
    quiet_until: Instant,
}

impl Readers {
    pub(super) fn new(client: Client, clock: Clock) -> Self {
        let checks = Semaphore::new(CHECKS_MAX);
        Self { client, clock, answers: Mutex::default(), checks }
    }

    /// Whether a request with these headers may read the metrics.
    pub(super) async fn check(&self, headers: &HeaderMap) -> Access {
        let token = bearer_token(headers).ok_or(AccessDenial::Unauthorized)?;
        let hash = Sha256::digest(token).into();
        if let Some(known) = self.answers().get(&hash, self.clock.now()) {
            return known;
        }
        let checked = timeout(CHECK_MAX, async {
            // The semaphore is never closed.
            let _one_of_few = self.checks.acquire().await;
            self.ask(token).await
        });
        let error = match checked.await {
            Ok(Ok(access)) => {
                self.answers().add(hash, access.clone(), self.clock.now());
                return access;
            }
            Ok(Err(error)) => error.to_string(),
            Err(elapsed) => elapsed.to_string(),
        };
        if self.answers().may_complain(self.clock.now()) {
            tracing::warn!(error, "The API server did not check who reads the metrics.");
        }
        Err(AccessDenial::Unchecked)
    }

    fn answers(&self) -> MutexGuard<'_, Answers> {
        self.answers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn ask(&self, token: &str) -> Result<Access, kube::Error> {
        let Some(user) = reviews::user_of(&self.client, token).await? else {
            return Ok(Err(AccessDenial::Unauthorized));
        };
        let name = user["username"].as_str().unwrap_or_default();
        let read_metrics = json!({
            "user": name,
            "groups": user["groups"],
            "uid": user["uid"],
            "extra": user["extra"],
            "nonResourceAttributes": {"path": "/metrics", "verb": "get"},
        });
        let is_allowed = reviews::user_may(&self.client, read_metrics).await?;
        Ok(if is_allowed { Ok(()) } else { Err(AccessDenial::Forbidden(name.to_owned())) })
    }
}

fn bearer_token(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    let token = token.trim();
    (scheme.eq_ignore_ascii_case("bearer") && !token.is_empty()).then_some(token)
}

impl Answers {
    fn get(&self, hash: &[u8; 32], now: Instant) -> Option<Access> {
        let (until, access) = self.known.get(hash)?;
        (*until > now).then(|| access.clone())
    }

    fn add(&mut self, hash: [u8; 32], access: Access, now: Instant) {
        self.known.retain(|_, (until, _)| *until > now);
        if self.known.len() >= ANSWERS_MAX {
            let oldest = self.known.iter().min_by_key(|(_, (until, _))| *until);
            if let Some(oldest) = oldest.map(|(hash, _)| *hash) {
                self.known.remove(&oldest);
            }
        }
        self.known.insert(hash, (now.plus(COUNTS_FOR), access));
    }

    /// Whether to log that an answer is missing. Anybody can cause this.
    fn may_complain(&mut self, now: Instant) -> bool {
        let may_complain = now >= self.quiet_until;
        if may_complain {
            self.quiet_until = now.plus(COMPLAIN_EVERY);
        }
        may_complain
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_counts_for_a_short_time_and_few_are_kept() {
        let mut answers = Answers::default();
        let second = |n: u64| Instant(n * 1_000_000_000);
        let hash = |n: usize| <[u8; 32]>::from(Sha256::digest(n.to_string()));
        answers.add(hash(0), Ok(()), second(1));
        assert_eq!(answers.get(&hash(0), second(10)), Some(Ok(())));
        assert_eq!(answers.get(&hash(1), second(10)), None);
        assert_eq!(answers.get(&hash(0), second(11)), None);
        answers.add(hash(0), Ok(()), second(20));
        for n in 1..=ANSWERS_MAX {
            answers.add(hash(n), Err(AccessDenial::Unauthorized), second(21));
        }
        assert_eq!(answers.known.len(), ANSWERS_MAX);
        assert_eq!(answers.get(&hash(0), second(21)), None, "the oldest one");
        assert_eq!(answers.get(&hash(1), second(21)), Some(Err(AccessDenial::Unauthorized)));
    }

    #[test]
    fn only_a_bearer_token_counts() {
        let check = |value: &str, expected: Option<&str>| {
            let headers = HeaderMap::from_iter([(header::AUTHORIZATION, value.parse().unwrap())]);
            assert_eq!(bearer_token(&headers), expected, "{value}");
        };
        check("Bearer abc", Some("abc"));
        check("bearer  abc ", Some("abc"));
        check("Basic abc", None);
        check("Bearer ", None);
        check("abc", None);
        assert_eq!(bearer_token(&HeaderMap::new()), None);
    }
}
