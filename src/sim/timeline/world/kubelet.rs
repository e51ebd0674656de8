//! The kubelets: they admit, start and stop pods.

use std::time::Duration;

use jiff::Timestamp;

use super::{PodId, Timer, World};
use crate::api::creation::ephemeral_claims;
use crate::api::{self, Object};
use crate::model::Instant;
use crate::scheduler::Event;
use crate::sim::controllers::{admits, set_ready};

/// The start of each timeline in seconds since 1970, for the times in objects.
const START_SECONDS: i64 = 1_800_000_000;
/// How long a kubelet takes for its first report on a new pod.
const FIRST_REPORT: Duration = Duration::from_secs(1);

impl World<'_> {
    /// A scheduler has bound a pod. `event` shows the binding.
    pub(super) fn on_bound(&mut self, id: &PodId, event: Event) {
        let Some(pod) = self.pod(id) else { return };
        let host = self.hosts.get(&pod.spec.node_name);
        let is_missed = host.is_some_and(|host| host.missed_at.is_some());
        let running = self.pods_on(&pod.spec.node_name);
        let running = running.iter().filter_map(|other| self.pod(other));

        if !host.is_some_and(|host| admits(&host.node, running, pod)) {
            // Two schedulers have given away the same room.
            self.counts.rejected_pods += 1;
            self.publish(event);
            self.remove_pod(id);
        } else if host.is_some_and(|host| host.is_up()) {
            self.publish(event);
            self.start_pod(id);
        } else {
            self.publish(event);
            if is_missed {
                self.start_toleration(id);
            }
        }
    }

    /// Starts the containers of a pod on a node that is up.
    pub(super) fn start_pod(&mut self, id: &PodId) {
        let Some(host) = self.pod(id).and_then(|pod| self.hosts.get(&pod.spec.node_name)) else {
            return;
        };
        let boots = host.boots;

        let mut delay = self.times.application;
        if let Some(&index) = self.owners.get(&id.uid)
            && self.is_member(id)
        {
            let mut groups = self.script.replicas[index].memberships.iter();
            let copies = self.slots[index].data_at.is_none()
                && groups.any(|membership| self.judge.has_data(&membership.key, self.now));
            delay = self.times.member_start;
            if copies {
                delay += self.times.copy;
            }
        }

        // A pod that runs again on a node that has booted is not ready from the start.
        let is_new = self.pod(id).is_some_and(|pod| pod.status.start_time.is_none());
        if is_new && FIRST_REPORT < delay {
            self.after(FIRST_REPORT, Timer::PodReported(id.clone()));
        } else {
            self.report_starting(id);
        }
        self.after(delay, Timer::PodStarted { pod: id.clone(), boots });
    }

    pub(super) fn report_starting(&mut self, id: &PodId) {
        let now = timestamp(self.now);
        self.update_pod(id, |pod| {
            pod.status.start_time.get_or_insert(now);
            set_ready(pod, false);
        });
    }

    pub(super) fn on_pod_started(&mut self, id: &PodId, boots: u32) {
        let Some(pod) = self.pod(id).filter(|pod| !is_terminating(pod)) else { return };
        let node = pod.spec.node_name.clone();
        if !self.hosts.get(&node).is_some_and(|host| host.is_up() && host.boots == boots) {
            return;
        }

        if let Some(&replica) = self.owners.get(&id.uid) {
            self.slots[replica].data_at = Some(node);
            self.continue_in_order(replica);
        }
        self.update_pod(id, |pod| set_ready(pod, true));
    }

    /// Deletes a pod gracefully. It keeps its name and its room until its kubelet has stopped it.
    pub(super) fn delete_pod(&mut self, id: &PodId) {
        let Some(pod) = self.pod(id).filter(|pod| !is_terminating(pod)) else { return };
        // The pods that Quorate creates have no grace period.
        if pod.spec.node_name.is_empty() || self.replica_of(id).is_none() {
            return self.remove_pod(id);
        }

        let delay =
            if self.is_member(id) { self.times.member_stop } else { self.times.application };
        let deadline = timestamp(self.now.plus(delay));
        self.update_pod(id, |pod| pod.metadata.deletion_timestamp = Some(deadline));
        self.notify_controller(id, false);
        self.after(delay, Timer::PodStopped(id.clone()));
    }

    /// A pod on a node that is off stays until the node is back.
    pub(super) fn on_pod_stopped(&mut self, id: &PodId) {
        let host = self.pod(id).and_then(|pod| self.hosts.get(&pod.spec.node_name));
        if host.is_some_and(|host| host.is_up()) {
            self.remove_pod(id);
        }
    }

    pub(super) fn remove_pod(&mut self, id: &PodId) {
        let Some(claims) = self.pod(id).map(ephemeral_claims) else { return };
        if let Some(event) = self.api.delete(&id.key) {
            self.publish(event);
        }
        for claim in claims {
            self.delete_claim(&claim.key());
        }
        self.notify_controller(id, true);
    }

    pub(super) fn update_pod(&mut self, id: &PodId, change: impl FnOnce(&mut api::Pod)) {
        let Some(mut pod) = self.pod(id).cloned() else { return };
        change(&mut pod);
        let event = self.api.update(pod);
        self.publish(event);
    }
}

pub(super) fn is_terminating(pod: &api::Pod) -> bool {
    pod.metadata.deletion_timestamp.is_some()
}

/// Makes the nodes and bound claims of a cluster a day old, whenever it was dumped.
pub(in crate::sim::timeline) fn backdate(cluster: &mut api::Objects) {
    let earlier = Timestamp::constant(START_SECONDS - 24 * 60 * 60, 0);
    for node in &mut cluster.nodes {
        node.metadata.creation_timestamp = Some(earlier);
        node.spec.taint_times.values_mut().for_each(|time| *time = earlier);
        for condition in &mut node.status.conditions {
            condition.last_transition_time = Some(earlier);
        }
    }
    let start = timestamp(Instant::default());
    for claim in &mut cluster.persistent_volume_claims {
        let is_bound = !claim.spec.volume_name.is_empty();
        claim.metadata.creation_timestamp = Some(if is_bound { earlier } else { start });
    }
}

pub(super) fn timestamp(at: Instant) -> Timestamp {
    let seconds = START_SECONDS.saturating_add_unsigned(at.since(Instant::default()).as_secs());
    Timestamp::from_second(seconds).unwrap_or(Timestamp::MAX)
}
