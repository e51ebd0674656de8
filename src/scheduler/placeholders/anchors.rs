//! Pods that keep the nodes which placeholders have asked for. To an autoscaler, the member also
//! fits on an unsafe node, so it would remove the new node, and Quorate would ask again.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};
use xxhash_rust::xxh3::xxh3_64;

use super::{ShownPod, pause_pod};
use crate::api::moves::ANCHOR_LABEL;
use crate::model::{Instant, PodKey, Str};
use crate::placement::FailureDomains;
use crate::plugins::reaching_claims_of;
use crate::safety::groups_of;
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::{Op, PlaceholderSettings, RepairOp};
use crate::snapshot::{NodeIndex, View};

/// The most nodes that are kept, and the most new ones that are watched.
const NODES_MAX: usize = 100;
/// How long a node is kept without a member that needs it. One may be on its way, or restart.
const GRACE: Duration = Duration::from_secs(10 * 60);
/// How long after a node has joined it can get an anchor.
const NEW_FOR: Duration = Duration::from_secs(30 * 60);
/// A call that has no effect is repeated after this time.
const RETRY: Duration = Duration::from_secs(30);

#[derive(Debug, Default)]
pub(super) struct Anchors {
    /// Those that the watch shows, by name.
    pub shown: BTreeMap<Str, ShownPod>,
    /// The nodes that have joined while there were placeholders, by name.
    new_nodes: BTreeMap<Str, NewNode>,
    /// Since when no member needs a node that has an anchor.
    unneeded_since: BTreeMap<Str, Instant>,
}

#[derive(Debug)]
struct NewNode {
    uid: Str,
    joined: Instant,
    /// A placeholder was bound to it, and it has had no anchor since.
    is_chosen: bool,
    next_call: Instant,
}

impl Anchors {
    pub(super) fn note_new_node(&mut self, name: &Str, uid: &Str, now: Instant) {
        if self.new_nodes.len() < NODES_MAX {
            let node = NewNode { uid: uid.clone(), joined: now, is_chosen: false, next_call: now };
            self.new_nodes.insert(name.clone(), node);
        }
    }

    pub(super) fn note_placeholder_on(&mut self, node: &Str) {
        self.new_nodes.entry(node.clone()).and_modify(|node| node.is_chosen = true);
    }

    pub(super) fn is_new(&self, node: &str) -> bool {
        self.new_nodes.contains_key(node)
    }

    /// Whether a change on this node may start or end an anchor.
    pub(super) fn watches(&self, node: &str) -> bool {
        self.is_new(node) || self.shown.values().any(|pod| pod.node == node)
    }

    /// Creates and deletes anchors. Returns when to call again.
    pub(super) fn reconcile(
        &mut self,
        (view, domains): (&View<'_>, &FailureDomains),
        settings: &PlaceholderSettings,
        calls: &mut OpenCalls,
        now: Instant,
    ) -> Option<Instant> {
        let key = |name: Str| PodKey::new(settings.namespace.clone(), name);
        let open = |name: &Str| {
            view.nodes().find(name).filter(|node| !view.nodes().info(*node).is_cordoned())
        };
        let mut due = Vec::new();

        let earlier = std::mem::take(&mut self.unneeded_since);
        for pod in self.shown.values_mut() {
            self.new_nodes.entry(pod.node.clone()).and_modify(|node| node.is_chosen = false);
            let node = open(&pod.node);
            if node.is_some_and(|node| is_needed(node, view, domains)) {
                continue;
            }
            let since = earlier.get(&pod.node).copied().unwrap_or(now);
            self.unneeded_since.insert(pod.node.clone(), since);
            if node.is_none() || now.since(since) >= GRACE {
                pod.delete(calls, now);
            }
            due.push(now.plus(RETRY));
        }

        self.new_nodes.retain(|_, node| now.since(node.joined) < NEW_FOR);
        let missing = self.new_nodes.iter_mut().filter(|(name, new)| {
            !self.shown.contains_key(&anchor_name(name))
                && open(name).is_some_and(|node| new.is_chosen || is_needed(node, view, domains))
        });
        for (name, node) in missing.take(NODES_MAX.saturating_sub(self.shown.len())) {
            if node.next_call <= now {
                node.next_call = now.plus(RETRY);
                let manifest = manifest(name, &node.uid, settings);
                let op = RepairOp::CreatePlaceholder { pod: key(anchor_name(name)), manifest };
                calls.send_unshared(Op::Repair(op), now);
            }
            due.push(node.next_call);
        }
        due.into_iter().min()
    }
}

/// Whether the node has a member whose volumes would let it go to a domain that is full for it.
fn is_needed(node: NodeIndex, view: &View<'_>, domains: &FailureDomains) -> bool {
    view.pods_on(node).any(|pod| {
        groups_of(view, domains, pod).iter().any(|group| {
            let member = group.pods.members.get(&pod.uid);
            let full = member.map(|member| group.full_for(domains, member)).unwrap_or_default();
            !full.contains(node) && !reaching_claims_of(pod, full, view).is_empty()
        })
    })
}

fn anchor_name(node: &str) -> Str {
    format!("anchor-{:016x}", xxh3_64(node.as_bytes())).into()
}

fn manifest(node: &str, uid: &str, settings: &PlaceholderSettings) -> Value {
    let mut pod = pause_pod(&anchor_name(node), ANCHOR_LABEL, settings);
    pod["metadata"]["annotations"] = json!({
        "cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
        "karpenter.sh/do-not-disrupt": "true",
    });
    // With this owner, neither `kubectl drain` nor the deletion of the node waits for the anchor.
    pod["metadata"]["ownerReferences"] =
        json!([{"apiVersion": "v1", "kind": "Node", "name": node, "uid": uid, "controller": true}]);
    pod["spec"]["nodeName"] = json!(node);
    pod["spec"]["tolerations"] = json!([{"operator": "Exists"}]);
    pod
}
