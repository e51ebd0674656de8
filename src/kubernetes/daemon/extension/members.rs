//! Reads from the API server which members work. The guard cannot rely on its cache for that: a
//! watch can lag without a sign, and the pods of a dead node stay ready for most of a minute.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::{StreamExt, TryStreamExt, stream};
use http::header::DATE;
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;
use kube::Client;
use kube::client::Body;
use serde_json::Value;

use crate::api::Pod;
use crate::api::decode::from_json;
use crate::kubernetes::answer::decode;
use crate::kubernetes::connection::describe;
use crate::kubernetes::requests;
use crate::model::{PodKey, Str};
use crate::snapshot::PodInfo;

/// So many members are read at a time for one eviction.
const READS_MAX: usize = 16;
/// A kubelet renews its Lease after a quarter of its duration. This much later, it is overdue.
const LEASE_GRACE_SECONDS: i64 = 3;

/// Why an eviction cannot be checked.
#[derive(Clone, Debug)]
pub(super) struct Failure {
    pub problem: String,
    /// A permission or an object is missing, so waiting does not help.
    pub is_lasting: bool,
}

impl From<String> for Failure {
    fn from(problem: String) -> Self {
        Self { problem, is_lasting: false }
    }
}

impl From<kube::Error> for Failure {
    fn from(error: kube::Error) -> Self {
        let is_lasting =
            matches!(&error, kube::Error::Api(status) if matches!(status.code, 403 | 404));
        Self { problem: describe(&error), is_lasting }
    }
}

pub(super) async fn read_pod(
    client: &Client,
    key: &PodKey,
) -> Result<Option<Arc<PodInfo>>, Failure> {
    let request = requests::get(key).map_err(|error| error.to_string())?;
    match client.request_text(request).await {
        Ok(text) => {
            let pod: Pod = from_json(&text).map_err(|error| error.to_string())?;
            Ok(Some(Arc::new(PodInfo::new(&pod))))
        }
        Err(kube::Error::Api(status)) if status.is_not_found() => Ok(None),
        Err(error) => Err(error.into()),
    }
}

/// The uids of those members that are ready, on nodes whose Leases are not overdue.
pub(super) async fn working(
    client: &Client,
    members: BTreeMap<Str, Arc<PodInfo>>,
) -> Result<BTreeSet<Str>, Failure> {
    let reads = members.into_values().map(|member| uid_if_working(client.clone(), member));
    let reads: Vec<_> = reads.collect();
    let uids: Vec<_> = stream::iter(reads).buffer_unordered(READS_MAX).try_collect().await?;
    Ok(uids.into_iter().flatten().collect())
}

async fn uid_if_working(client: Client, member: Arc<PodInfo>) -> Result<Option<Str>, Failure> {
    let pod = read_pod(&client, &member.key).await?;
    let Some(pod) = pod.filter(|pod| pod.uid == member.uid && pod.ready && !pod.terminating) else {
        return Ok(None);
    };
    Ok((!is_lease_overdue(&client, &pod.node_name).await?).then(|| pod.uid.clone()))
}

/// Goes by the clock of the API server. A Lease that is missing or forbidden shows nothing.
async fn is_lease_overdue(client: &Client, node: &str) -> Result<bool, Failure> {
    let request = requests::node_lease(node).map_err(|error| error.to_string())?;
    let response = client.send(request.map(Body::from)).await?;
    match response.status().as_u16() {
        200 => {}
        403 | 404 => return Ok(false),
        code => return Err(format!("the Lease of node {node} was not read: code {code}").into()),
    }

    let date = response.headers().get(DATE);
    let now = date.and_then(|date| DateTimeParser::new().parse_timestamp(date.as_bytes()).ok());
    let body = response.into_body().collect_bytes().await?;
    let lease: Value = decode(&body).map_err(|error| error.to_string())?;
    Ok(is_overdue(&lease["spec"], now.unwrap_or_else(Timestamp::now)))
}

fn is_overdue(spec: &Value, now: Timestamp) -> bool {
    let renewed = spec["renewTime"].as_str().and_then(|time| time.parse::<Timestamp>().ok());
    renewed.zip(spec["leaseDurationSeconds"].as_i64()).is_some_and(|(renewed, duration)| {
        now.as_second() - renewed.as_second() > duration / 4 + LEASE_GRACE_SECONDS
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_lease_is_overdue_long_before_it_expires() {
        let spec = json!({"renewTime": "2026-01-01T00:00:00.500000Z", "leaseDurationSeconds": 40});
        let at = |second| format!("2026-01-01T00:00:{second}Z").parse().unwrap();
        assert_eq!([11, 13, 14].map(|second| is_overdue(&spec, at(second))), [false, false, true]);
        assert!(!is_overdue(&json!({}), at(59)));
    }
}
