//! A provisioner and a volume controller in one, which take as few writes and as little time as
//! possible: the real ones would be the limit for all programs.

use std::sync::{Arc, OnceLock};
use std::time::Instant;

use futures::{Stream, StreamExt, TryStreamExt};
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim};
use kube::api::{Patch, PatchParams, PostParams, WatchParams};
use kube::core::WatchEvent;
use kube::{Api, Client, ResourceExt};
use serde_json::json;

use crate::databases::{BIND_COMPLETED, volume};
use crate::load::{NAMESPACE, ZONE, node_number, zone_of};

pub const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";
const VOLUMES_AT_ONCE: usize = 32;

/// Binds each claim that gets a node, and notes when the first one got it.
pub async fn run(client: Client, first_order: Arc<OnceLock<Instant>>) {
    let provision = async |claim: PersistentVolumeClaim| {
        let node = claim.annotations().get(SELECTED_NODE).filter(|_| !is_bound(&claim));
        let Some(node) = node else { return };
        first_order.get_or_init(Instant::now);

        let name = claim.name_any();
        let volume = volume(&name, ZONE, &zone_of(node_number(node)));
        let volumes = Api::<PersistentVolume>::all(client.clone());
        volumes.create(&PostParams::default(), &volume).await.unwrap();

        let bound = json!({
            "metadata": {"annotations": {BIND_COMPLETED: "yes"}}, "spec": {"volumeName": name},
        });
        claims(&client).patch(&name, &PatchParams::default(), &Patch::Merge(bound)).await.unwrap();
    };
    changed_claims(&client).await.for_each_concurrent(VOLUMES_AT_ONCE, provision).await;
}

/// The claims as they are now, and again after each change.
pub async fn changed_claims(client: &Client) -> impl Stream<Item = PersistentVolumeClaim> + use<> {
    let events = claims(client).watch(&WatchParams::default(), "0").await.unwrap();
    let changed = events.try_filter_map(async |event| match event {
        WatchEvent::Added(claim) | WatchEvent::Modified(claim) => Ok(Some(claim)),
        _ => Ok(None),
    });
    changed.map(Result::unwrap)
}

pub fn is_bound(claim: &PersistentVolumeClaim) -> bool {
    claim.annotations().contains_key(BIND_COMPLETED)
}

fn claims(client: &Client) -> Api<PersistentVolumeClaim> {
    Api::namespaced(client.clone(), NAMESPACE)
}
