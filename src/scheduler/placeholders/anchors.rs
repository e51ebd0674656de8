//! Pods that keep the nodes which placeholders have asked for. To an autoscaler, the member also
//! fits on an unsafe node, so it would remove the new node, and Quorate would ask again.

use std::collections::BTreeMap;
use std::time::Duration;

use xxhash_rust::xxh3::xxh3_64;

use super::Cluster;
use super::deliveries::Deliveries;
use crate::api::own_pod::OwnPodKind;
use crate::model::{Instant, PodKey, Str};
use crate::plugins::reaching_claims_of;
use crate::safety::groups_of;
use crate::scheduler::own_pods::{Keeper, Order, OwnPodTemplate, ShownPod};
use crate::scheduler::repair::is_enabled;
use crate::scheduler::{PlaceholderSettings, RepairOp};
use crate::snapshot::{NodeIndex, PodInfo};

const ANCHORS_MAX: usize = 100;
/// The most for the members of one namespace.
const OF_NAMESPACE_MAX: usize = 25;
/// How long a node is kept for a member that is on its way, or restarts.
const GRACE: Duration = Duration::from_secs(10 * 60);

/// The anchors by the name of their node.
#[derive(Debug, Default)]
pub(super) struct Anchors(BTreeMap<Str, Anchor>);

#[derive(Debug)]
struct Anchor {
    key: PodKey,
    node: Str,
    node_uid: Str,
    /// None for an anchor of release 1ead4f7, which stays for any member that Quorate schedules.
    member: Option<PodKey>,
    unneeded_since: Option<Instant>,
}

impl Anchors {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn keeps(&self, node: &str) -> bool {
        self.0.contains_key(node)
    }

    /// Begins and ends anchors. Returns when to call again.
    pub(super) fn review(
        &mut self,
        (cluster, deliveries): (&Cluster<'_>, &Deliveries),
        settings: &PlaceholderSettings,
        keeper: &mut Keeper,
        now: Instant,
    ) -> Option<Instant> {
        for ShownPod { key, node, node_uid, member, .. } in keeper.adopt(OwnPodKind::Anchor) {
            let anchor = Anchor { key, node, node_uid, member, unneeded_since: None };
            self.0.entry(anchor.node.clone()).or_insert(anchor);
        }
        self.0.retain(|_, anchor| anchor.stays(cluster, deliveries, now));

        for (node, new) in &deliveries.new_nodes {
            for member in new.requesters.keys() {
                if self.keeps(node) || !self.has_slot(&member.namespace) {
                    continue;
                }
                let name =
                    format!("anchor-{:016x}", xxh3_64(format!("{node} {member}").as_bytes()));
                let mut anchor = Anchor {
                    key: PodKey::new(settings.namespace.clone(), name),
                    node: node.clone(),
                    node_uid: new.uid.clone(),
                    member: Some(member.clone()),
                    unneeded_since: None,
                };
                let is_delivered = deliveries.get(member).is_some_and(|it| it.node == *node);
                if anchor.stays(cluster, deliveries, now)
                    && (is_delivered || anchor.unneeded_since.is_none())
                {
                    self.0.insert(node.clone(), anchor);
                }
            }
        }

        self.0.values().for_each(|anchor| anchor.order(settings, keeper, now));
        keeper.retain(OwnPodKind::Anchor, |key| self.0.values().any(|anchor| anchor.key == *key));
        self.0.values().filter_map(|anchor| Some(anchor.unneeded_since?.plus(GRACE))).min()
    }

    fn has_slot(&self, namespace: &Str) -> bool {
        let members = self.0.values().filter_map(|anchor| anchor.member.as_ref());
        self.0.len() < ANCHORS_MAX
            && members.filter(|member| member.namespace == *namespace).count() < OF_NAMESPACE_MAX
    }
}

impl Anchor {
    /// Whether the member needs the node, or may need it soon.
    fn stays(&mut self, cluster: &Cluster<'_>, deliveries: &Deliveries, now: Instant) -> bool {
        let view = cluster.view;
        let node = cluster.node(&self.node).filter(|it| !view.nodes().info(*it).is_cordoned());
        let Some(node) = node else { return false };
        let may_ask = |pod: &PodInfo| cluster.framework_of(pod).is_some() && is_enabled(pod, view);

        let mut pods = view.pods_on(node);
        if pods.any(|pod| self.is_for(pod) && may_ask(pod) && needs(pod, node, cluster)) {
            self.unneeded_since = None;
            return true;
        }

        let pod = self.member.as_ref().and_then(|member| cluster.cache.pod_named(member));
        let delivery = pod.and_then(|pod| deliveries.get(&pod.key));
        let may_come = match delivery.filter(|delivery| delivery.node == self.node) {
            Some(delivery) => {
                self.unneeded_since = Some(delivery.since);
                !delivery.is_useless
            }
            None => pod.is_none_or(|pod| pod.node_name.is_empty() || pod.node_name == self.node),
        };
        let since = *self.unneeded_since.get_or_insert(now);
        may_come && pod.is_none_or(|pod| may_ask(pod)) && now.since(since) < GRACE
    }

    /// A ReplicaSet gives each successor of the member another suffix.
    fn is_for(&self, pod: &PodInfo) -> bool {
        let Some(member) = &self.member else { return true };
        let stems = [member, &pod.key].map(|key| key.name.rsplit_once('-').map(|(stem, _)| stem));
        let is_replica = pod.is_of("ReplicaSet") && stems[0] == stems[1];
        pod.key.namespace == member.namespace && (pod.key.name == member.name || is_replica)
    }

    fn order(&self, settings: &PlaceholderSettings, keeper: &mut Keeper, now: Instant) {
        let Self { key, member, node, node_uid, .. } = self;
        let creation = |template: &OwnPodTemplate| RepairOp::CreatePlaceholder {
            pod: key.clone(),
            manifest: template.anchor(key, settings, member.as_ref(), (node, node_uid)),
        };
        let order = Order {
            kind: OwnPodKind::Anchor,
            key: key.clone(),
            member: member.clone(),
            nominated_node: Str::default(),
        };
        keeper.order(order, creation, now);
    }
}

/// Whether the volumes of a member would let it go from its node to a domain that is full for it.
fn needs(pod: &PodInfo, node: NodeIndex, cluster: &Cluster<'_>) -> bool {
    let Cluster { view, domains, .. } = cluster;
    groups_of(view, domains, pod).iter().any(|group| {
        let member = group.pods.members.get(&pod.uid);
        let full = member.map(|member| group.full_for(domains, member)).unwrap_or_default();
        !full.contains(node) && !reaching_claims_of(pod, full, view).is_empty()
    })
}
