//! Watches of Quorums. They are not stored, so a resource version is a hash of what the client has.
//! Any replica that has or had the same state can continue from it.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::{StreamExt, stream};
use http::StatusCode;
use http_body::Frame;
use http_body_util::{BodyExt, StreamBody};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::Query;
use crate::kubernetes::daemon::extension::quorums::{
    API_VERSION, Quorums, State, resource_version,
};
use crate::kubernetes::daemon::extension::response::{Response, json_response, status, with_body};

const POLL_EVERY: Duration = Duration::from_secs(1);
/// A watch ends after this time, so that its permission is checked again.
const SECONDS_MAX: u64 = 1800;

struct Watch {
    quorums: Arc<Quorums>,
    query: Query,
    /// What the client has.
    sent: State,
    end: Instant,
}

pub(super) async fn start(quorums: Arc<Quorums>, query: Query) -> Result<Response, String> {
    let current = query.select(&*quorums.current().await?);
    let version = query.parameter("resourceVersion");
    let wants_all = query.is_on("sendInitialEvents");
    let sent = if wants_all || matches!(version, "" | "0") {
        Some(State::new())
    } else {
        let mut states = quorums.recent().await.into_iter().map(|state| query.select(&state));
        states.find(|state| resource_version(version_of(state)) == version)
    };
    let Some(sent) = sent else {
        let mut expired = status(StatusCode::GONE, "too old resource version");
        expired["reason"] = json!("Expired");
        return Ok(json_response(StatusCode::OK, &json!({"type": "ERROR", "object": expired})));
    };

    let seconds = query.parameter("timeoutSeconds").parse().ok().filter(|seconds| *seconds > 0);
    let end = Instant::now() + Duration::from_secs(seconds.unwrap_or(SECONDS_MAX).min(SECONDS_MAX));
    let mut watch = Watch { quorums, query, sent, end };
    let mut first = watch.changes_to(current);
    if wants_all {
        first += &event("BOOKMARK", &end_of_list(version_of(&watch.sent)));
    }

    let lines = stream::iter([first]).chain(stream::unfold(watch, Watch::next));
    let frames = lines.map(|lines| Ok::<_, Infallible>(Frame::data(Bytes::from(lines))));
    Ok(with_body(StreamBody::new(frames).boxed_unsync()))
}

/// Never 0, which means any version.
pub(super) fn version_of(state: &State) -> u64 {
    state.values().fold(1, |version, quorum| version ^ quorum.version)
}

impl Watch {
    /// The next lines; none at the end.
    async fn next(mut self) -> Option<(String, Self)> {
        while Instant::now() < self.end {
            sleep(POLL_EVERY).await;
            let current = self.query.select(&*self.quorums.current().await.ok()?);
            let lines = self.changes_to(current);
            if !lines.is_empty() {
                return Some((lines, self));
            }
        }
        None
    }

    /// Each event has the version of the state after it.
    fn changes_to(&mut self, current: State) -> String {
        let mut version = version_of(&self.sent);
        let mut lines = String::new();
        for (key, old) in self.sent.iter().filter(|(key, _)| !current.contains_key(key)) {
            version ^= old.version;
            lines += &event("DELETED", &self.query.one(key, old, version));
        }
        for (key, new) in &current {
            let old = self.sent.get(key).map(|old| old.version);
            if old != Some(new.version) {
                version ^= old.unwrap_or(0) ^ new.version;
                let kind = if old.is_some() { "MODIFIED" } else { "ADDED" };
                lines += &event(kind, &self.query.one(key, new, version));
            }
        }

        self.sent = current;
        lines
    }
}

fn event(kind: &str, object: &Value) -> String {
    format!("{}\n", json!({"type": kind, "object": object}))
}

fn end_of_list(version: u64) -> Value {
    let annotations = json!({"k8s.io/initial-events-end": "true"});
    let metadata =
        json!({"resourceVersion": resource_version(version), "annotations": annotations});
    json!({"apiVersion": API_VERSION, "kind": "Quorum", "metadata": metadata})
}
