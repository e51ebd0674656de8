//! Lists a cluster, for commands that only read.

use std::cell::RefCell;
use std::collections::BTreeMap;

use futures::FutureExt;
use kube::Client;
use serde::Deserialize;

use crate::api::{DecodeError, Event, Format, Kind, Need, Objects, admission, decode};
use crate::groups::{Presets, ResourceKind};
use crate::kubernetes::connection::{ConnectError, Connection, Purpose, ask_text, describe};
use crate::kubernetes::discovery::{self, Discovered, GROUPS, Served};
use crate::kubernetes::wire;
use crate::model::Str;
use crate::steps::url_segment;
use crate::watch::Request;

/// The page size. Small pages save memory in the API server; a pod has about 8 KiB.
const PAGE_OBJECTS: u32 = 1_000;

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
pub(crate) struct ListedCluster {
    pub objects: Objects,
    pub left_out: Vec<LeftOut>,
}

/// The objects that a user may see.
#[derive(Debug, Default)]
pub(crate) struct Listing {
    pub(crate) cluster: ListedCluster,
    /// The namespace of all pods, if the user may not list those of the others.
    pub(crate) only_namespace: Option<Str>,
    /// The `apiVersion` of each group of custom resources.
    pub(crate) versions: BTreeMap<Str, Str>,
    /// The `resourceVersion` of the list of each path.
    pub(super) list_versions: RefCell<BTreeMap<String, Str>>,
}

/// How much of a cluster a command needs.
#[derive(Clone, Copy)]
pub(crate) enum Reach<'a> {
    /// All nodes and pods.
    Whole,
    /// At least the pods of this namespace.
    AtLeast(&'a str),
}

/// An optional kind that could not be listed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LeftOut {
    pub path: Str,
    pub reason: String,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum ListError {
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error("failed to start")]
    Runtime(#[source] std::io::Error),
    #[error("failed to list {path}: {}", describe(source))]
    List { path: Str, source: Box<kube::Error> },
    #[error("failed to list {path}: no answer in time")]
    Late { path: Str },
    #[error("{path}: {source}")]
    Decode { path: Str, source: Box<DecodeError> },
}

struct Lister<'a> {
    client: &'a Client,
    connection: &'a Connection,
    reach: Reach<'a>,
    listing: Listing,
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
    #[serde(rename = "resourceVersion")]
    resource_version: Str,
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

    fn is_answer(&self, code: u16) -> bool {
        let Self::List { source, .. } = self else { return false };
        matches!(&**source, kube::Error::Api(status) if status.code == code)
    }

    fn decode(path: &str, source: DecodeError) -> Self {
        Self::Decode { path: path.into(), source: Box::new(source) }
    }

    /// Adds the server, the context, and what the user can do.
    fn explained(self, connection: &Connection) -> Self {
        let action = |path: &str| format!("list {} on", path.split('?').next().unwrap_or(path));
        Self::Connect(match self {
            Self::List { path, source } => connection.request_error(&action(&path), &source),
            Self::Late { path } => {
                let timeout = connection.timeout();
                let problem = format!("no answer in {timeout:?}. Raise --request-timeout");
                connection.error(&action(&path), problem)
            }
            other => return other,
        })
    }
}

pub(crate) fn list_objects(
    connection: &Connection,
    reach: Reach<'_>,
    presets: &Presets,
) -> Result<Listing, ListError> {
    with_client(connection, async |client| {
        let mut lister = Lister { client, connection, reach, listing: Listing::default() };
        lister.add_pods().await?;
        for kind in
            Kind::WITH_LIST.iter().filter(|&&kind| kind.need() != Need::Filed && kind != Kind::Pod)
        {
            lister.add_kind(*kind).await?;
        }
        for path in admission::KINDS.map(Kind::path) {
            lister.take_in(&path, lister.list_permitted(&path, None).await)?;
        }
        lister.add_custom_resources(presets).await?;

        let ListedCluster { objects, left_out } = &mut lister.listing.cluster;
        let policies = left_out.iter().find(|it| *it.path == *Kind::PlacementPolicy.path());
        objects.gaps.has_crds = Some(policies.is_none_or(LeftOut::is_forbidden));
        Ok(lister.listing)
    })
}

pub(crate) fn list_events(
    connection: &Connection,
    only_namespace: Option<Str>,
) -> Result<ListedCluster, ListError> {
    with_client(connection, async |client| {
        let listing = Listing { only_namespace, ..Listing::default() };
        let mut lister = Lister { client, connection, reach: Reach::Whole, listing };
        let path = Kind::Event.path();
        let events = lister.list_permitted(&path, Some("type=Warning")).await;
        lister.take_in(&path, events)?;
        lister.listing.cluster.objects.events.retain(Event::is_kept);
        Ok(lister.listing.cluster)
    })
}

/// Logs in now instead of with the first request.
pub(crate) fn log_in(connection: &Connection) -> Result<(), ListError> {
    with_client(connection, async |_| Ok(()))
}

/// Logs in, and waits until the work is done.
pub(super) fn with_client<T>(
    connection: &Connection,
    work: impl AsyncFnOnce(&Client) -> Result<T, ListError>,
) -> Result<T, ListError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let done = async {
        connection.log_in().await?;
        work(&connection.client(Purpose::Command)?).await
    };
    let result = runtime.map_err(ListError::Runtime)?.block_on(done.boxed_local());
    result.map_err(|error| error.explained(connection))
}

impl Lister<'_> {
    /// The pods come first: they show how much the user may see, and their nodes exist before them.
    async fn add_pods(&mut self) -> Result<(), ListError> {
        let path = Kind::Pod.path();
        let pods = match (self.list(&path, None).await, self.reach) {
            (Err(error), Reach::AtLeast(namespace)) if error.is_answer(FORBIDDEN) => {
                self.listing.only_namespace = Some(namespace.into());
                self.list(&in_namespace(&path, namespace), None).await?
            }
            (pods, _) => pods?,
        };
        self.take_in(&path, Ok(pods))
    }

    async fn add_kind(&mut self, kind: Kind) -> Result<(), ListError> {
        let path = kind.path();
        let objects = match kind.is_namespaced() {
            true => self.list_permitted(&path, None).await,
            false => self.list(&path, None).await,
        };
        let Err(error) = objects else { return self.take_in(&path, objects) };

        let is_required = kind == Kind::Node && matches!(self.reach, Reach::Whole);
        let is_forbidden = error.is_answer(FORBIDDEN);
        let is_refused = is_forbidden || (error.is_answer(NOT_FOUND) && kind != Kind::Node);
        if is_required || !is_refused {
            return Err(error);
        }
        // Most clusters do not have such a kind, so it is not worth a warning.
        if kind.is_gated() {
            return Ok(());
        }

        // The API server checks permissions first, so it also forbids kinds that it does not have.
        let exists = is_forbidden && !(kind.is_optional() && self.is_absent(kind).await);
        self.leave_out(&path, exists);
        Ok(())
    }

    /// The custom resources that declare the size of databases or pools of nodes. Kinds that are
    /// not installed are skipped silently. A list that fails concerns only the databases of its
    /// kind, as when the conversion webhook of one operator is down.
    async fn add_custom_resources(&mut self, presets: &Presets) -> Result<(), ListError> {
        let mut kinds = presets.catalogue().declaring_kinds();
        kinds.extend(ResourceKind::of_autoscalers());
        let Discovered { served, mut failed } = match discovery::find(self.client, &kinds).await {
            Ok(discovered) => discovered,
            Err(error) => return self.take_in(GROUPS, Err(ListError::of(GROUPS, error))),
        };

        for Served { kind, path, fields } in served {
            let version = path.split('/').nth(3).unwrap_or_default();
            let version = format!("{}/{version}", kind.group).into();
            self.listing.versions.insert(kind.group.clone(), version);

            let objects = match fields {
                Some(_) => self.list(&path, fields).await,
                None => self.list_permitted(&path, None).await,
            };
            // No verdict depends on autoscalers, so a refusal is not worth a warning.
            if objects.is_err() && ResourceKind::of_autoscalers().contains(&kind) {
                continue;
            }
            if self.take_in(&path, objects).is_err() {
                failed.push(kind);
            }
        }
        failed.retain(|kind| !ResourceKind::of_autoscalers().contains(kind));
        let unlisted = &mut self.listing.cluster.objects.gaps.unlisted;
        unlisted.extend(failed.iter().map(|kind| Str::from(kind.to_string())));
        Ok(())
    }

    /// Whether discovery shows that a kind is not installed.
    async fn is_absent(&self, kind: Kind) -> bool {
        let kinds = [ResourceKind {
            group: kind.group().into(),
            kind: kind.name().into(),
            plural: kind.plural().into(),
        }]
        .into();
        let found = discovery::find(self.client, &kinds).await;
        found.is_ok_and(|found| found.served.is_empty() && found.failed.is_empty())
    }

    /// Adds the objects of an optional kind, or notes that the API server has refused them.
    fn take_in(&mut self, path: &str, found: Result<Objects, ListError>) -> Result<(), ListError> {
        match found {
            Ok(objects) => {
                let added = self.listing.cluster.objects.extend(objects);
                added.map_err(|source| ListError::decode(path, source))
            }
            Err(error) if error.is_answer(FORBIDDEN) || error.is_answer(NOT_FOUND) => {
                self.leave_out(path, error.is_answer(FORBIDDEN));
                Ok(())
            }
            Err(error) => Err(error),
        }
    }

    fn leave_out(&mut self, path: &str, exists: bool) {
        let reason = if exists { NOT_ALLOWED } else { NOT_INSTALLED };
        self.listing.cluster.left_out.push(LeftOut { path: path.into(), reason: reason.into() });
    }

    /// Lists a kind in all namespaces or, for a user who sees only the pods of one, in that one.
    async fn list_permitted(&self, path: &str, fields: Option<&str>) -> Result<Objects, ListError> {
        let everywhere = self.list(path, fields).await;
        if !everywhere.as_ref().is_err_and(|error| error.is_answer(FORBIDDEN)) {
            return everywhere;
        }
        let Some(namespace) = &self.listing.only_namespace else { return everywhere };

        match self.list(&in_namespace(path, namespace), fields).await {
            Err(error) if error.is_answer(NOT_FOUND) => everywhere,
            found => found,
        }
    }

    /// If the version expires between two pages, the list starts again, because the other pages
    /// would show another state.
    async fn list(&self, path: &str, fields: Option<&str>) -> Result<Objects, ListError> {
        let mut attempts = 1;
        loop {
            match self.list_pages(path, fields).await {
                Err(error) if attempts < LIST_ATTEMPTS_MAX && error.is_answer(EXPIRED) => {
                    attempts += 1;
                }
                other => return other,
            }
        }
    }

    /// Uses the same decoder as for dumps.
    async fn list_pages(&self, path: &str, fields: Option<&str>) -> Result<Objects, ListError> {
        let failed = |source| ListError::of(path, source);
        let mut all = Objects::default();
        let mut continue_token = None;
        loop {
            let request = Request::List { limit: Some(PAGE_OBJECTS), continue_token };
            let written = wire::write_request(path, fields, &request).map_err(failed)?;
            let answer = ask_text(self.client, written);
            let answer = tokio::time::timeout(self.connection.timeout(), answer).await;
            let text =
                answer.map_err(|_| ListError::Late { path: path.into() })?.map_err(failed)?;

            let reply: PageHead =
                serde_json::from_str(&text).map_err(|e| failed(kube::Error::SerdeError(e)))?;
            let page = decode(&text, Format::Json);
            let mut page = page.map_err(|source| ListError::decode(path, source))?;
            page.set_source(path);
            all.extend(page).map_err(|source| ListError::decode(path, source))?;
            if reply.metadata.continue_token.is_empty() {
                let version = reply.metadata.resource_version;
                self.listing.list_versions.borrow_mut().insert(path.to_owned(), version);
                return Ok(all);
            }
            continue_token = Some(reply.metadata.continue_token.as_str().into());
        }
    }
}

fn in_namespace(path: &str, namespace: &str) -> String {
    let (version, plural) = path.rsplit_once('/').unwrap_or_default();
    format!("{version}/namespaces/{}/{plural}", url_segment(namespace))
}
