//! Watches the custom resources that declare the size of databases, if this is allowed. Checks
//! regularly whether there are new ones.
//!
//! The permissions for them are optional (`quorate presets rbac`), so nothing waits for them. A
//! SelfSubjectAccessReview shows whether a kind is allowed, so new permissions work without a
//! restart.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kube::Client;
use serde_json::json;
use tokio::task::JoinHandle;

use super::feed::{FeedContext, FeedRunner, FeedSource, mark_of_rules};
use super::tasks;
use crate::api::autoscaler::{STATUS_NAME, STATUS_NAMESPACE};
use crate::groups::ResourceKind;
use crate::kubernetes::discovery::{self, Served};
use crate::kubernetes::reviews;
use crate::process::Delivery;
use crate::scheduler::Scheduler;

/// How soon to check again for kinds that are not installed or not allowed.
const LOOK_EVERY: Duration = Duration::from_secs(60);
/// The timeout of a check.
const LOOK_DEADLINE: Duration = Duration::from_secs(30);

/// Finds kinds and starts to watch them. Runs until the daemon ends.
pub(super) struct CustomResources {
    context: FeedContext,
    kinds: BTreeSet<ResourceKind>,
    feeds: BTreeMap<ResourceKind, JoinHandle<()>>,
    /// Kinds that the log has already reported as not allowed.
    told: BTreeSet<ResourceKind>,
}

impl CustomResources {
    /// Only repair evicts pods that have to return, so only it needs the rules of admission.
    pub(super) fn kinds_for(scheduler: &Scheduler) -> BTreeSet<ResourceKind> {
        let mut kinds = scheduler.cache().snapshot.groups().declaring_kinds();
        kinds.extend(ResourceKind::of_autoscalers());
        kinds.extend(scheduler.repair_settings().iter().flat_map(|_| ResourceKind::of_admission()));
        kinds
    }

    /// A new leader does not wait for these kinds. They are not audited: a wrong size would do
    /// little harm. Call this before any feed starts, while the channel is empty.
    pub(super) fn new(kinds: BTreeSet<ResourceKind>, context: &FeedContext) -> Self {
        _ = context.out.try_send(marks(&kinds, false));
        let context = FeedContext { standings: None, audit_every: None, ..context.clone() };
        Self { context, kinds, feeds: BTreeMap::new(), told: BTreeSet::new() }
    }

    /// Runs until nobody takes the changes any more.
    pub(super) async fn run(mut self) {
        while !self.context.out.is_closed() {
            match tokio::time::timeout(LOOK_DEADLINE, self.look()).await {
                Ok(Ok(())) => {}
                Ok(Err(error)) => tracing::debug!(%error, "The check for custom resources failed."),
                Err(_) => tracing::debug!("The check for custom resources took too long."),
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    async fn look(&mut self) -> Result<(), kube::Error> {
        // A feed ends when its kind is deleted or no longer allowed.
        self.feeds.retain(|_, feed| !feed.is_finished());
        let is_missing = |kind: &&ResourceKind| !self.feeds.contains_key(*kind);
        let missing: BTreeSet<ResourceKind> =
            self.kinds.iter().filter(is_missing).cloned().collect();
        if missing.is_empty() {
            return Ok(());
        }
        let served = discovery::find(&self.context.client, &missing).await?;
        // Before Kubernetes 1.30, there are no admission policies, so none is unread.
        let absent = missing.iter().filter(|kind| served.iter().all(|found| found.kind != **kind));
        let absent = marks(absent, true);
        if !absent.events.is_empty() {
            _ = self.context.out.send(absent).await;
        }
        for Served { kind, path, fields } in served {
            if may_watch(&self.context.client, &kind).await? {
                let name = kind.to_string().into();
                let source = FeedSource { kind: None, name, path, fields };
                let feed = FeedRunner::new(source, self.context.clone());
                self.feeds.insert(kind, tasks::spawn(feed.run()));
            } else if self.told.insert(kind.clone()) {
                let is_rule = ResourceKind::of_admission().any(|rule| rule == kind);
                let kind = &*kind.to_string();
                if is_rule {
                    tracing::warn!(
                        kind,
                        "Not allowed to watch this kind, so repair only proposes."
                    );
                    continue;
                }
                let role = "quorate presets rbac";
                tracing::info!(
                    kind,
                    role,
                    "Not allowed to watch a custom resource with sizes of databases or zones."
                );
            }
        }
        Ok(())
    }
}

fn marks<'a>(kinds: impl IntoIterator<Item = &'a ResourceKind>, is_listed: bool) -> Delivery {
    let events = kinds.into_iter().filter_map(|kind| mark_of_rules(&kind.to_string(), is_listed));
    Delivery { kind: None, events: events.collect(), told: Default::default() }
}

/// Whether this process can list and watch all that it reads of a kind.
async fn may_watch(client: &Client, kind: &ResourceKind) -> Result<bool, kube::Error> {
    for verb in ["list", "watch"] {
        let mut attributes = json!({"group": kind.group, "resource": kind.plural, "verb": verb});
        if kind.is_status_of_autoscaler() {
            attributes["namespace"] = STATUS_NAMESPACE.into();
            attributes["name"] = STATUS_NAME.into();
        }
        if !reviews::we_may(client, attributes).await? {
            return Ok(false);
        }
    }
    Ok(true)
}
