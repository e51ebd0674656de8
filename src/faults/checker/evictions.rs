//! S14: checks which pods a process evicts.

use super::{Checker, PostId, holds};
use crate::api;
use crate::faults::history::History;
use crate::faults::pods::OURS;
use crate::faults::scene::{PodOnNode, Scene};
use crate::model::{PodKey, Str};

impl Checker {
    /// Checks that, as far as the process knows, a victim still exists and is not terminating, and
    /// that a pod with a higher priority needs the victim's room and can use it.
    pub(super) fn check_eviction(
        &mut self,
        process: usize,
        key: &PodKey,
        uid: &Str,
        history: &History,
    ) {
        self.checks.count("S14");
        let Some(mirror) = self.mirrors.get(&process) else { return };
        let Some(victim) = mirror.pods.get(key).filter(|pod| pod.metadata.uid == *uid) else {
            return self.report(
                "S14",
                format!("{key} is evicted and does not exist"),
                &[&key.name],
            );
        };
        if victim.metadata.deletion_timestamp.is_some() || !holds(victim) {
            return self.report("S14", format!("{key} is evicted twice"), &[&key.name]);
        }
        let sent = self.latest.get(&(process, uid.clone()));
        let sent = sent.and_then(|PostId(at)| self.posts.get(*at)).map(|post| &post.node);
        let bound = Some(&victim.spec.node_name).filter(|node| !node.is_empty());
        let Some(node) = bound.or(sent) else {
            return self.report("S14", format!("{key} is evicted and has no node"), &[&key.name]);
        };
        let waits = |pod: &api::Pod| {
            let uid = &pod.metadata.uid;
            let expected = self.expected.get(&(process, uid.clone()));
            let is_sent = self.latest.get(&(process, uid.clone()));
            let is_sent = is_sent.and_then(|PostId(at)| self.posts.get(*at));
            &*pod.spec.scheduler_name == OURS
                && pod.spec.node_name.is_empty()
                && pod.metadata.deletion_timestamp.is_none()
                && pod.priority() > victim.priority()
                && expected == Some(node)
                && !is_sent.is_some_and(|post| post.counts(history))
        };
        let waiting: Vec<&api::Pod> =
            mirror.pods.values().map(|pod| &**pod).filter(|pod| waits(pod)).collect();
        if waiting.is_empty() {
            let text = format!("{key} is evicted from {node}, and nobody waits for its room");
            return self.report("S14", text, &[&key.name, &node.clone()]);
        }
        let has_room = |pod: &&api::Pod| {
            let mut placed = self.placed(process, &pod.metadata.uid, mirror, history);
            // The process may still reserve room on this node for a member that is moving away from
            // it, or for a member whose hold it does not see. Add these members as doubtful
            // pods, which the process is free to count on the node or not.
            let moves = history.moves.values().filter(|plan| plan.status.phase.is_active());
            let moving = moves.filter(|plan| plan.spec.from == *node);
            let members = moving.filter_map(|plan| mirror.pods.get(&plan.pod()));
            let away = members.filter(|member| member.spec.node_name != *node);
            let mut held = self.preemption.kept_from(process, node, pod);
            held.retain(|hold| placed.iter().all(|it| it.pod.metadata.name != hold.metadata.name));
            let away = away.map(|pod| &**pod).chain(held);
            placed.extend(away.map(|pod| PodOnNode { pod, node, doubtful: true }));
            Scene { nodes: &mirror.nodes, placed }.surely_takes(pod, node)
        };
        let obstacle = |pod: &&api::Pod| self.obstacle(process, pod, node, history);
        let why = if waiting.iter().all(has_room) && !self.repair.is_target(node) {
            "has room there already".to_owned()
        } else if let Some(obstacles) = waiting.iter().map(obstacle).collect::<Option<Vec<_>>>() {
            format!("cannot use the room: {}", obstacles.join(", "))
        } else {
            return;
        };
        let pod = &waiting[0].metadata.name;
        let text = format!("{key} is evicted from {node} for {pod}, which {why}");
        let about = [key.name.clone(), pod.clone(), node.clone()];
        self.report("S14", text, &about.each_ref().map(|name| &**name));
    }

    /// Why the pod does not fit on the node `name`, even if all pods of lower priority leave it.
    /// Returns None if the pod would fit, as far as the process knows.
    fn obstacle(
        &self,
        process: usize,
        pod: &api::Pod,
        name: &Str,
        history: &History,
    ) -> Option<String> {
        let mirror = self.mirrors.get(&process)?;
        let Some(node) = mirror.nodes.get(&PodKey::new("", name.clone())) else {
            return Some(format!("there is no node {name}"));
        };
        let mut placed = self.placed(process, &pod.metadata.uid, mirror, history);
        placed.retain(|other| *other.node != *name || other.pod.priority() >= pod.priority());
        let left = Scene { nodes: &mirror.nodes, placed };
        let refusal = left.refuses(pod, name).map(|(_, reason)| reason);
        let stores = mirror.stores();
        // No volume is created for a node that is deleted, so such an order does not tie the pod.
        let is_tied = mirror.nodes.values().any(|it| stores.ordered_elsewhere(pod, it).is_none());
        refusal
            .or_else(|| stores.hopeless(pod, node))
            .or_else(|| if is_tied { stores.ordered_elsewhere(pod, node) } else { None })
    }
}
