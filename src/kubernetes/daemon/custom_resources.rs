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

use super::feed::{FeedContext, FeedRunner, FeedSource};
use super::tasks;
use crate::api::autoscaler::{STATUS_NAME, STATUS_NAMESPACE};
use crate::groups::ResourceKind;
use crate::kubernetes::discovery::{self, Served};
use crate::kubernetes::reviews;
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
    pub(super) fn kinds_for(scheduler: &Scheduler) -> BTreeSet<ResourceKind> {
        let mut kinds = scheduler.cache().snapshot.groups().declaring_kinds();
        kinds.extend(ResourceKind::of_autoscalers());
        kinds
    }

    /// A new leader does not wait for these kinds. They are not audited: a wrong size would do
    /// little harm.
    pub(super) fn new(kinds: BTreeSet<ResourceKind>, context: &FeedContext) -> Self {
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
        let served = discovery::find(&self.context.client, &missing).await?.served;
        for Served { kind, path, fields } in served {
            if may_watch(&self.context.client, &kind).await? {
                let name = kind.to_string().into();
                let source = FeedSource { kind: None, name, path, fields };
                let feed = FeedRunner::new(source, self.context.clone());
                self.feeds.insert(kind, tasks::spawn(feed.run()));
            } else if self.told.insert(kind.clone()) {
                let kind = &*kind.to_string();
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
