//! Formats a write as a line of the trace.

use super::history::{StoredObject, StoredWrite};
use super::scene::{ResourceSum, is_ready};

impl StoredWrite {
    pub(super) fn describe(&self) -> String {
        let by = self.by;
        let key = &self.key;
        let revision = self.revision;
        match &self.new {
            None => format!("{by:?} deletes {} {key} @{revision}", self.kind.plural()),
            Some(StoredObject::Node(node)) => {
                let labels = &node.metadata.labels;
                let spec = &node.spec;
                let offered = &node.status.allocatable;
                format!(
                    "{by:?} writes node {key} @{revision}: {offered:?} {labels:?} cordoned {} \
                     {:?}",
                    spec.unschedulable, spec.taints
                )
            }
            Some(StoredObject::Claim(claim)) => format!(
                "{by:?} writes claim {key} @{revision}: {:?} on {:?}",
                claim.metadata.annotations, &*claim.spec.volume_name
            ),
            Some(StoredObject::Volume(volume)) => format!(
                "{by:?} writes volume {key} @{revision}: of {:?}, {}",
                volume.spec.claim_ref, volume.status.phase
            ),
            Some(StoredObject::Capacity(room)) => {
                format!("{by:?} writes capacity {key} @{revision}: {:?}", room.capacity)
            }
            Some(StoredObject::Move(plan)) => {
                format!("{by:?} writes move {key} @{revision}: {:?} {:?}", plan.status, plan.spec)
            }
            Some(StoredObject::Budget(budget)) => {
                let allowed = budget.status.disruptions_allowed;
                format!("{by:?} writes budget {key} @{revision}: allows {allowed:?}")
            }
            Some(
                StoredObject::Class(_)
                | StoredObject::Driver(_)
                | StoredObject::Namespace(_)
                | StoredObject::StatefulSet(_)
                | StoredObject::ReplicaSet(_),
            ) => {
                format!("{by:?} writes {} {key} @{revision}", self.kind.plural())
            }
            Some(StoredObject::Pod(pod)) => format!(
                "{by:?} writes pod {key} @{revision}: uid {}, {}m at priority {}, on {:?} \
                 nominated {:?} {}{}{}",
                pod.metadata.uid,
                ResourceSum::of_pod(pod).cpu,
                pod.priority(),
                &*pod.spec.node_name,
                &*pod.status.nominated_node_name,
                pod.status.phase,
                if is_ready(pod) { ", ready" } else { "" },
                if pod.metadata.deletion_timestamp.is_some() { ", going" } else { "" },
            ),
        }
    }
}
