//! Keeps a list of the cluster up to date with watches, while a command waits.

use std::sync::mpsc::{Receiver, SyncSender, TryRecvError, sync_channel};

use futures::future::select_all;
use futures::{FutureExt, StreamExt};
use kube::Client;
use tokio::runtime::Runtime;
use tokio::task::AbortHandle;

use super::listing::Listing;
use crate::api::{Change, Kind, Object, ObjectChange, Objects};
use crate::kubernetes::wire::{self, Raw};
use crate::model::Str;
use crate::watch::{Request, StreamEvent};

/// What a move can wait for, or be stopped by. The other kinds stay as they were listed.
const KINDS: [Kind; 6] = [
    Kind::Pod,
    Kind::Node,
    Kind::PersistentVolumeClaim,
    Kind::PersistentVolume,
    Kind::PodDisruptionBudget,
    Kind::Move,
];
/// The watches end after this time, also if their connection has gone silent.
const WATCH_SECONDS: u32 = 280;
/// The watches end if so many changes are unread.
const UNREAD_MAX: usize = 10_000;

/// The changes since a list. All watches end with the first one that ends or fails.
pub(crate) struct Changes {
    unread: Receiver<ObjectChange>,
    watches: AbortHandle,
}

impl Changes {
    pub(super) fn since(listing: &Listing, client: &Client, runtime: &Runtime) -> Self {
        let (sender, unread) = sync_channel(UNREAD_MAX);
        let watches = KINDS.into_iter().filter_map(|kind| {
            let version = listing.list_versions.borrow().get(&kind.path())?.clone();
            Some(watch(client.clone(), kind, version, sender.clone()).boxed())
        });
        let mut watches: Vec<_> = watches.collect();
        let end = async {
            tokio::time::sleep(std::time::Duration::from_secs(WATCH_SECONDS.into())).await;
            None
        };
        watches.push(end.boxed());
        let watches = runtime.spawn(select_all(watches).map(drop)).abort_handle();
        Self { unread, watches }
    }

    /// Returns false if the watches have ended. Only a new list is complete then.
    pub(crate) fn apply_to(&self, objects: &mut Objects) -> bool {
        loop {
            match self.unread.try_recv() {
                Ok(ObjectChange::Pod(change)) => apply(change, &mut objects.pods),
                Ok(ObjectChange::Node(change)) => apply(change, &mut objects.nodes),
                Ok(ObjectChange::PersistentVolumeClaim(change)) => {
                    apply(change, &mut objects.persistent_volume_claims);
                }
                Ok(ObjectChange::PersistentVolume(change)) => {
                    apply(change, &mut objects.persistent_volumes);
                }
                Ok(ObjectChange::PodDisruptionBudget(change)) => {
                    apply(change, &mut objects.pod_disruption_budgets);
                }
                Ok(ObjectChange::Move(change)) => apply(change, &mut objects.moves),
                Ok(_) => {}
                Err(end) => return end == TryRecvError::Empty,
            }
        }
    }
}

impl Drop for Changes {
    fn drop(&mut self) {
        self.watches.abort();
    }
}

/// Returns when the watch has ended, for whatever reason.
async fn watch(
    client: Client,
    kind: Kind,
    resource_version: Str,
    unread: SyncSender<ObjectChange>,
) -> Option<()> {
    let request = Request::Watch { resource_version, timeout_seconds: WATCH_SECONDS };
    let request = wire::write_request(&kind.path(), None, &request).ok()?;
    let mut events = client.request_events::<Raw>(request).await.ok()?.boxed();
    loop {
        let change = match wire::stream_event(Some(kind), events.next().await?.ok()?).ok()? {
            StreamEvent::Upsert(change) => change,
            StreamEvent::Deleted(meta) => ObjectChange::deletion(Some(kind), meta.key(), meta.uid),
            StreamEvent::Bookmark { .. } => continue,
            _ => return None,
        };
        unread.try_send(change).ok()?;
    }
}

fn apply<T: Object>(change: Change<T>, objects: &mut Vec<T>) {
    let key = change.key();
    let is_same = |it: &T| it.meta().name == key.name && it.meta().namespace == key.namespace;
    match (change, objects.iter().position(is_same)) {
        (Change::Upsert(object), Some(index)) => objects[index] = *object,
        (Change::Upsert(object), None) => objects.push(*object),
        (Change::Delete { .. }, Some(index)) => drop(objects.remove(index)),
        (Change::Delete { .. }, None) => {}
    }
}
