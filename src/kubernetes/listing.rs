//! Lists a whole cluster, for commands that only read.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use futures::FutureExt;
use kube::config::{KubeConfigOptions, Kubeconfig, KubeconfigError};
use kube::{Client, Config};
use serde::Deserialize;

use super::client::{ConnectError, reading};
use super::discovery::{self, GROUPS, Served};
use super::redaction::without_content;
use super::wire;
use crate::api::{DecodeError, Format, Kind, Need, Objects, decode};
use crate::groups::{ResourceKind, built_in_catalogue};
use crate::model::Str;
use crate::watch::Request;

/// The page size. Small pages save memory in the API server; a pod has about 8 KiB.
const PAGE_OBJECTS: u32 = 1_000;

/// The timeout of a page.
const ANSWER_DEADLINE: Duration = Duration::from_secs(60);

/// Answers that allow to skip an optional kind.
const FORBIDDEN: u16 = 403;
const NOT_FOUND: u16 = 404;

/// Why a kind is left out.
const NOT_ALLOWED: &str = "you may not list them (forbidden)";
const NOT_INSTALLED: &str = "not installed";

/// The API server no longer has the version of the list: the list took too long.
const EXPIRED: u16 = 410;

/// A list that expires this often will never complete.
const LIST_ATTEMPTS_MAX: u32 = 3;

/// The objects of a cluster.
#[derive(Debug, Default)]
pub struct ListedCluster {
    pub objects: Objects,
    pub left_out: Vec<LeftOut>,
}

/// An optional kind that could not be listed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeftOut {
    pub path: Str,
    pub reason: String,
}

#[derive(Debug, thiserror::Error)]
pub enum ListError {
    #[error("there is no kubeconfig at {}", .0.display())]
    NoKubeconfig(PathBuf),
    #[error("failed to read the kubeconfig")]
    Kubeconfig(#[source] KubeconfigError),
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error("failed to start")]
    Runtime(#[source] std::io::Error),
    #[error("failed to list {path}: {source}")]
    List { path: Str, source: Box<kube::Error> },
    #[error("failed to list {path}: no answer in {} s", ANSWER_DEADLINE.as_secs())]
    Late { path: Str },
    #[error("{path}: {source}")]
    Decode { path: Str, source: Box<DecodeError> },
}

impl LeftOut {
    /// Whether there may be objects that the user cannot see.
    pub(crate) fn is_forbidden(&self) -> bool {
        self.reason == NOT_ALLOWED
    }

    pub(crate) fn plural(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    /// The name that kubectl and RBAC errors use, such as `statefulsets.apps`.
    pub(crate) fn resource(&self) -> Str {
        match self.path.strip_prefix("/apis/").and_then(|rest| rest.split_once('/')) {
            Some((group, _)) => format!("{}.{group}", self.plural()).into(),
            None => self.plural().into(),
        }
    }
}

impl ListError {
    pub(super) fn of(path: &str, source: kube::Error) -> Self {
        Self::List { path: path.into(), source: Box::new(source) }
    }

    fn kubeconfig(source: KubeconfigError) -> Self {
        match source {
            KubeconfigError::ReadConfig(error, path) if error.kind() == ErrorKind::NotFound => {
                Self::NoKubeconfig(path)
            }
            source => Self::Kubeconfig(without_content(source)),
        }
    }

    /// Whether the API server does not have the kind, or does not allow access.
    fn is_refusal(&self) -> bool {
        matches!(self, Self::List { source, .. } if is_answer(source, &[FORBIDDEN, NOT_FOUND]))
    }

    fn decode(path: &str, source: DecodeError) -> Self {
        Self::Decode { path: path.into(), source: Box::new(source) }
    }
}

/// How to reach the API server. By default like kubectl: the file that KUBECONFIG names, or else
/// `~/.kube/config`, or else the ServiceAccount of the pod.
#[derive(Clone, Copy, Debug, Default)]
pub struct Access<'a> {
    pub kubeconfig: Option<&'a Path>,
    /// Another context than the current one.
    pub context: Option<&'a str>,
}

/// The metadata of a list, which shows whether there is another page.
#[derive(Deserialize)]
struct PageHead {
    #[serde(default)]
    metadata: PageMeta,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PageMeta {
    #[serde(rename = "continue")]
    continue_token: String,
}

/// Lists a whole cluster.
pub fn list_cluster(access: &Access<'_>) -> Result<ListedCluster, ListError> {
    with_client(access, list_all)
}

/// Lists the events that show why controllers cannot create pods.
pub fn list_failed_creations(access: &Access<'_>) -> Result<ListedCluster, ListError> {
    with_client(access, async |client| {
        let path = Kind::Event.path();
        let mut listed = ListedCluster::default();
        let events = list_selected(client, &path, Some("reason=FailedCreate")).await;
        listed.take_in(&path, events, true)?;
        Ok(listed)
    })
}

async fn list_all(client: &Client) -> Result<ListedCluster, ListError> {
    let mut listed = ListedCluster::default();
    for kind in Kind::ALL.iter().filter(|kind| kind.need() != Need::Filed) {
        let path = kind.path();
        let may_be_left_out = !matches!(kind, Kind::Node | Kind::Pod);
        let objects = list(client, &path).await;
        // Most clusters do not have such a kind, so it is not worth a warning.
        if !(kind.is_gated() && objects.as_ref().is_err_and(ListError::is_refusal)) {
            listed.take_in(&path, objects, may_be_left_out)?;
        }

        // The API server checks permissions first, so it also forbids kinds that it does not have.
        if let Some(refused) = listed.left_out.last_mut().filter(|last| *last.path == *path)
            && kind.is_optional()
            && refused.is_forbidden()
            && is_absent(client, *kind).await
        {
            refused.reason = NOT_INSTALLED.to_owned();
        }
    }
    let declaring = listed.unless_left_out(GROUPS, find_declaring(client).await, true)?;
    for Served { kind, path } in declaring.unwrap_or_default() {
        let objects = list(client, &path).await;
        // No verdict depends on node pools, so a refusal is not worth a warning.
        if objects.is_ok() || !ResourceKind::node_pools().contains(&kind) {
            listed.take_in(&path, objects, true)?;
        }
    }
    Ok(listed)
}

/// Whether discovery shows that a kind is not installed.
async fn is_absent(client: &Client, kind: Kind) -> bool {
    let kinds = [ResourceKind {
        group: kind.group().into(),
        kind: kind.name().into(),
        plural: kind.plural().into(),
    }]
    .into();
    let found = tokio::time::timeout(ANSWER_DEADLINE, discovery::find(client, &kinds)).await;
    matches!(found, Ok(Ok(served)) if served.is_empty())
}

/// The custom resources that declare the size of databases or pools of nodes. Kinds that are not
/// installed are skipped silently.
async fn find_declaring(client: &Client) -> Result<Vec<Served>, ListError> {
    let mut kinds = built_in_catalogue().declaring_kinds();
    kinds.extend(ResourceKind::node_pools());
    let found = tokio::time::timeout(ANSWER_DEADLINE, discovery::find(client, &kinds)).await;
    let found = found.map_err(|_| ListError::Late { path: GROUPS.into() })?;
    found.map_err(|source| ListError::of(GROUPS, source))
}

impl ListedCluster {
    fn take_in(
        &mut self,
        path: &str,
        objects: Result<Objects, ListError>,
        may_be_left_out: bool,
    ) -> Result<(), ListError> {
        let objects = self.unless_left_out(path, objects, may_be_left_out)?.unwrap_or_default();
        self.objects.extend(objects).map_err(|source| ListError::decode(path, source))
    }

    /// The result for a path; none for an optional kind that could not be listed, which is noted.
    fn unless_left_out<T>(
        &mut self,
        path: &str,
        found: Result<T, ListError>,
        may_be_left_out: bool,
    ) -> Result<Option<T>, ListError> {
        match found {
            Err(error) if may_be_left_out && error.is_refusal() => {
                let reason = match error {
                    ListError::List { source, .. } if is_answer(&source, &[NOT_FOUND]) => {
                        NOT_INSTALLED
                    }
                    _ => NOT_ALLOWED,
                };
                self.left_out.push(LeftOut { path: path.into(), reason: reason.to_owned() });
                Ok(None)
            }
            found => found.map(Some),
        }
    }
}

/// Connects to the API server, and waits until the work is done.
pub(super) fn with_client<T>(
    access: &Access<'_>,
    work: impl AsyncFnOnce(&Client) -> Result<T, ListError>,
) -> Result<T, ListError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let done = async { work(&reading(find_config(access).await?)?).await };
    runtime.map_err(ListError::Runtime)?.block_on(done.boxed_local())
}

pub(super) async fn find_config(access: &Access<'_>) -> Result<Config, ListError> {
    let named = match access.kubeconfig {
        Some(path) => Kubeconfig::read_from(path).map(Some),
        None => Kubeconfig::from_env(),
    };
    let found = match named.map_err(ListError::kubeconfig)? {
        Some(named) => Ok(named),
        None => Kubeconfig::read(),
    };
    match found {
        Ok(found) => {
            let context = access.context.map(ToOwned::to_owned);
            let options = KubeConfigOptions { context, ..KubeConfigOptions::default() };
            let config = Config::from_custom_kubeconfig(found, &options).await;
            config.map_err(ListError::kubeconfig)
        }
        // Outside a pod, the user can only add the missing file.
        Err(missing) => Config::incluster().map_err(|_| ListError::kubeconfig(missing)),
    }
}

/// Lists a kind. If the version expires between two pages, the list starts again, because the other
/// pages would show another state.
async fn list(client: &Client, path: &str) -> Result<Objects, ListError> {
    list_selected(client, path, None).await
}

/// Lists the objects that a field selector matches.
async fn list_selected(
    client: &Client,
    path: &str,
    fields: Option<&str>,
) -> Result<Objects, ListError> {
    let mut attempts = 1;
    loop {
        match list_pages(client, path, fields).await {
            Err(ListError::List { source, .. })
                if attempts < LIST_ATTEMPTS_MAX && is_answer(&source, &[EXPIRED]) =>
            {
                attempts += 1;
            }
            other => return other,
        }
    }
}

/// Lists a kind page by page. Uses the same decoder as for dumps.
async fn list_pages(
    client: &Client,
    path: &str,
    fields: Option<&str>,
) -> Result<Objects, ListError> {
    let failed = |source| ListError::of(path, source);
    let mut all = Objects::default();
    let mut continue_token = None;
    loop {
        let request = Request::List { limit: Some(PAGE_OBJECTS), continue_token };
        let written = wire::write_request(path, fields, &request).map_err(failed)?;
        let answer = tokio::time::timeout(ANSWER_DEADLINE, client.request_text(written)).await;
        let text = answer.map_err(|_| ListError::Late { path: path.into() })?.map_err(failed)?;
        let reply: PageHead =
            serde_json::from_str(&text).map_err(|e| failed(kube::Error::SerdeError(e)))?;
        let page = decode(&text, Format::Json);
        let mut page = page.map_err(|source| ListError::decode(path, source))?;
        page.set_source(path);
        all.extend(page).map_err(|source| ListError::decode(path, source))?;
        if reply.metadata.continue_token.is_empty() {
            return Ok(all);
        }
        continue_token = Some(reply.metadata.continue_token.as_str().into());
    }
}

fn is_answer(error: &kube::Error, codes: &[u16]) -> bool {
    matches!(error, kube::Error::Api(status) if codes.contains(&status.code))
}
