//! L7 and L8: after the faults, each move ends, and each easy repair is made.
//!
//! A repair is easy if one step solves the whole problem: a single member goes to a node that has
//! room, or that has room after a single stateless pod without a budget has left.

use std::collections::BTreeMap;

use super::Broken;
use super::repair::must_stay;
use crate::api;
use crate::faults::checks::CheckCounts;
use crate::faults::controllers::required_zone;
use crate::faults::history::History;
use crate::faults::pods::{ZONE, is_placeholder};
use crate::faults::scene::{Scene, is_node_ready, is_up};
use crate::faults::workloads::{Disk, TestedDatabase, Workloads};
use crate::model::{PodKey, Str};

/// Returns the violation of L7 or L8 that the cluster would show if repair did nothing more, or
/// None if there is none. L8 is checked only if repair is on (`has_repair`) and all nodes are
/// ready.
pub(crate) fn unfinished_repair(
    workloads: &Workloads,
    history: &History,
    has_repair: bool,
    checks: &mut CheckCounts,
) -> Option<Broken> {
    let broken = |invariant, text, name: &Str| {
        Some(Broken { invariant, text, about: vec![name.to_string()] })
    };

    if let Some(plan) = history.moves.values().find(|plan| plan.status.phase.is_active()) {
        let text = format!("the move of {} stays {:?}", plan.spec.pod, plan.status.phase);
        return broken("L7", text, &plan.spec.pod);
    }
    // An anchor requests no resources, and may stay on a node as long as a member is there.
    let has_member = |node| {
        history
            .pods
            .values()
            .any(|pod| pod.spec.node_name == node && workloads.database_of(pod).is_some())
    };
    let mut placeholders = history.pods.iter().filter(|(key, pod)| {
        is_placeholder(key)
            && !(key.name.starts_with("anchor-") && has_member(pod.spec.node_name.as_str()))
    });
    if let Some((key, _)) = placeholders.find(|(_, pod)| !pod.spec.node_name.is_empty()) {
        return broken("L7", format!("the placeholder {key} keeps its node"), &key.name);
    }

    let scene = history.scene();
    let is_served = |pod: &api::Pod| {
        let zone = required_zone(pod);
        history.nodes.iter().any(|(key, node)| {
            node.metadata.labels.get(ZONE) == zone.as_ref()
                && scene.taken(&key.name).pods == 0
                && scene.surely_takes(pod, &key.name)
        })
    };
    let mut asking = history.pods.iter().filter(|(key, _)| key.name.starts_with("placeholder-"));
    if let Some((key, _)) = asking.find(|(_, pod)| is_served(pod)) {
        return broken("L7", format!("{key} asks for a node beside an empty one"), &key.name);
    }

    if !has_repair || !history.nodes.values().all(|node| is_node_ready(node)) {
        return None;
    }
    let search = Search { workloads, history, scene };
    let (member, how) =
        workloads.databases.iter().find_map(|set| search.easy_repair(set, checks))?;
    let name = &member.metadata.name;
    broken("L8", format!("{name} is not repaired, although it could go to {how}"), name)
}

struct Search<'a> {
    workloads: &'a Workloads,
    history: &'a History,
    scene: Scene<'a>,
}

impl<'a> Search<'a> {
    /// Finds a member and a node to which it could go so that its database survives the loss of any
    /// zone. Returns the member and a description of the node, or None if the database needs no
    /// repair or has no easy one.
    fn easy_repair(
        &self,
        database: &TestedDatabase,
        checks: &mut CheckCounts,
    ) -> Option<(&'a api::Pod, String)> {
        let members: Vec<&api::Pod> = self.history.siblings(&database.template).collect();
        let down = members.iter().filter(|pod| !is_up(pod, &self.history.nodes));
        let candidates: Vec<&api::Pod> = match down.collect::<Vec<_>>()[..] {
            _ if members.len() < database.size => return None,
            [pending] if is_waiting(pending) => vec![pending],
            [] if database.disk == Disk::Network => {
                let nodes = members.iter().filter_map(|pod| node_of(self.history, pod));
                if survives_any_zone(database, nodes) {
                    return None;
                }
                members.iter().copied().filter(|pod| !database.needs_person(pod)).collect()
            }
            _ => return None,
        };

        checks.count_if("L8", !candidates.is_empty());
        candidates.into_iter().find_map(|member| {
            let others = members.iter().filter(|other| other.metadata.uid != member.metadata.uid);
            let others: Vec<_> = others.filter_map(|pod| node_of(self.history, pod)).collect();
            let mut targets = self.history.nodes.values().map(|node| &**node).filter(|node| {
                !others.contains(node)
                    // A node without the label could be in the zone of any other.
                    && others.iter().chain([node]).all(|it| it.metadata.labels.contains_key(ZONE))
                    && survives_any_zone(database, others.iter().copied().chain([*node]))
                    && self.history.stores().hopeless(member, node).is_none()
            });
            Some((member, targets.find_map(|node| self.room_on(member, &node.metadata.name))?))
        })
    }

    fn room_on(&self, member: &api::Pod, node: &Str) -> Option<String> {
        if self.scene.refuses(member, node).is_none() {
            return (!self.is_contested(&self.scene, member, node)).then(|| node.to_string());
        }

        // Expect no eviction while a stateless pod is pending: that pod could take the room each
        // time that an eviction frees it.
        let mut pending = self.history.pods.values().filter(|pod| pod.spec.node_name.is_empty());
        if pending.any(|pod| self.workloads.app_of(pod).is_some()) {
            return None;
        }

        let on_node = self.scene.placed.iter().filter(|placed| placed.node == node);
        let displaced = on_node.map(|placed| placed.pod).find(|pod| {
            let mut placed = self.scene.placed.clone();
            placed.retain(|other| other.pod.metadata.uid != pod.metadata.uid);
            let without = Scene { nodes: self.scene.nodes, placed };
            let mut others = self.history.nodes.keys().filter(|other| other.name != *node);

            self.workloads.app_of(pod).is_some_and(|app| app.max_unavailable.is_none())
                // Skip a pod whose replacement would fit beside it, and so could return to this
                // node.
                && self.scene.refuses(pod, node).is_some()
                && must_stay(pod, member.priority()).is_none()
                && without.refuses(member, node).is_none()
                && !self.is_contested(&without, member, node)
                && others.any(|other| without.refuses(pod, &other.name).is_none())
        })?;
        Some(format!("{node} in place of {}", displaced.metadata.name))
    }

    /// Whether Quorate may be keeping the room on a node for another pending pod of the same or a
    /// higher priority, for example one that waits for a volume or a scheduling gate.
    fn is_contested(&self, scene: &Scene<'_>, member: &api::Pod, node: &Str) -> bool {
        self.history.pods.values().any(|pod| {
            pod.spec.node_name.is_empty()
                && pod.spec.scheduler_name == member.spec.scheduler_name
                && pod.metadata.uid != member.metadata.uid
                && pod.priority() >= member.priority()
                && scene.refuses(pod, node).is_none()
        })
    }
}

fn is_waiting(pod: &api::Pod) -> bool {
    pod.spec.node_name.is_empty()
        && pod.spec.scheduling_gates.is_empty()
        && pod.metadata.deletion_timestamp.is_none()
}

/// Whether a database with members on these nodes survives the failure of any one zone.
fn survives_any_zone<'a>(
    database: &TestedDatabase,
    nodes: impl Iterator<Item = &'a api::Node>,
) -> bool {
    let mut members: BTreeMap<Option<&Str>, usize> = BTreeMap::new();
    for node in nodes {
        *members.entry(node.metadata.labels.get(ZONE)).or_default() += 1;
    }
    members.values().all(|lost| database.size - lost >= database.needed)
}

fn node_of<'a>(history: &'a History, pod: &api::Pod) -> Option<&'a api::Node> {
    history.nodes.get(&PodKey::new("", pod.spec.node_name.clone())).map(|node| &**node)
}
