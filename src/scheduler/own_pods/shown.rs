//! The last observed state of a pod that Quorate created.

use crate::api::Pod;
use crate::api::hold::HeldRoom;
use crate::api::own_pod::{MEMBER, OwnPodKind};
use crate::model::{Instant, PodKey, Str};

#[derive(Clone, Debug)]
pub(in crate::scheduler) struct ShownPod {
    pub kind: OwnPodKind,
    pub key: PodKey,
    pub uid: Str,
    /// None if the annotations name no member.
    pub member: Option<PodKey>,
    /// The room that a hold pod reserves, read from its annotations.
    pub room: Option<HeldRoom>,
    /// The node that the pod is bound to, and the uid of the Node that owns the pod. "" for none.
    pub node: Str,
    pub node_uid: Str,
    pub nominated_node: Str,
    /// The nominated node according to the watch. An API reply can update `nominated_node` sooner.
    pub watched_node: Str,
    pub(super) watched_version: Str,
    pub(super) version: Str,
    pub(super) is_unschedulable: bool,
    pub(super) is_terminating: bool,
    /// The pod has ended, or is a placeholder that has a node. Autoscalers ignore both.
    pub(super) is_spent: bool,
    /// Why the kubelet has rejected or evicted the pod, such as `OutOfcpu`. "" if it has not.
    pub(super) reason: Str,
    /// Whether a deletion was sent. It could take effect at any time, so the pod cannot be reused.
    pub is_deleted: bool,
    /// Whether a call with an unknown outcome, or by an earlier leader, might still change the pod.
    pub(super) is_in_doubt: bool,
    /// Whether this process created the pod or took it over as leader. Only such pods are deleted.
    pub(super) is_adopted: bool,
    /// The earliest time for the next call to remove the pod.
    pub(super) removal_due: Instant,
}

impl ShownPod {
    /// `earlier` is the previous version of the same pod.
    pub(super) fn new(kind: OwnPodKind, pod: &Pod, earlier: Option<&Self>) -> Self {
        let meta = &pod.metadata;
        let room = HeldRoom::of(pod);
        let member = meta.annotations.get(MEMBER).and_then(|name| name.split_once('/'));
        let member = member.map(|(namespace, name)| PodKey::new(namespace, name));
        let node = pod.spec.node_name.clone();

        Self {
            kind,
            key: meta.key(),
            uid: meta.uid.clone(),
            member: room.as_ref().map(|room| room.member.clone()).or(member),
            room,
            node_uid: meta.controller().map(|owner| owner.uid.clone()).unwrap_or_default(),
            version: meta.resource_version.clone(),
            nominated_node: pod.status.nominated_node_name.clone(),
            watched_node: earlier.map(|pod| pod.watched_node.clone()).unwrap_or_default(),
            watched_version: earlier.map(|pod| pod.watched_version.clone()).unwrap_or_default(),
            is_unschedulable: pod.condition("PodScheduled").is_some_and(|it| it.status == "False"),
            is_terminating: meta.deletion_timestamp.is_some(),
            is_spent: pod.is_terminal() || (kind == OwnPodKind::Placeholder && !node.is_empty()),
            reason: pod.status.reason.clone(),
            node,
            is_deleted: earlier.is_some_and(|pod| pod.is_deleted),
            is_in_doubt: earlier.is_some_and(|pod| pod.is_in_doubt),
            is_adopted: earlier.is_some_and(|pod| pod.is_adopted),
            removal_due: earlier.map(|pod| pod.removal_due).unwrap_or_default(),
        }
    }
}
