//! The operators of databases: they choose a primary, and write its role into a label.

use super::{PodId, World};
use crate::api;
use crate::groups::{GroupKey, Membership, Role, Rule};
use crate::model::Str;

/// The role of all members but the primary.
const REPLICA: &str = "replica";

impl World<'_> {
    pub(super) fn elect_primaries(&mut self) {
        for group in std::mem::take(&mut self.elections) {
            self.elect(group);
        }
    }

    /// The primary stays while it serves on a node that is not being drained.
    fn elect(&mut self, group: &GroupKey) {
        let script = self.script;
        let Some(members) = script.groups.get(group) else { return };
        let first = members.iter().flat_map(|index| &script.replicas[*index].memberships).next();
        let Some(role) = first.filter(|first| first.key == *group).and_then(role_of) else {
            return;
        };
        let Some(value) = role.primary.first() else { return };

        let pods = members.iter().filter_map(|index| self.pod(self.slots[*index].pod.as_ref()?));
        let pods: Vec<&api::Pod> = pods.collect();
        let is_primary = |pod: &api::Pod| {
            pod.metadata.labels.get(&role.key).is_some_and(|value| role.primary.contains(value))
        };
        let candidates = pods.iter().filter(|pod| self.is_serving(pod));
        let best = candidates
            .min_by_key(|pod| (self.drains.contains_key(&pod.spec.node_name), !is_primary(pod)));
        let Some(primary) = best.map(|pod| &pod.metadata.uid) else { return };

        let mut changes = Vec::new();
        for pod in &pods {
            let is_chosen = pod.metadata.uid == *primary;
            let lacks_role = self.is_serving(pod) && !pod.metadata.labels.contains_key(&role.key);
            if is_chosen != is_primary(pod) || lacks_role {
                changes.push((PodId::of(pod), if is_chosen { value.as_str() } else { REPLICA }));
            }
        }
        for (pod, value) in changes {
            self.update_pod(&pod, |pod| set_label(&mut pod.metadata, &role.key, Some(value)));
        }
    }
}

/// A new pod has no role yet.
pub(super) fn remove_role(pod: &mut api::Pod, membership: &Membership) {
    if let Some(role) = role_of(membership) {
        set_label(&mut pod.metadata, &role.key, None);
    }
}

/// The label of the primary, if the database has only one.
fn role_of(membership: &Membership) -> Option<&Role> {
    let definition = &membership.definition;
    if definition.rule == Rule::MastersMajority { None } else { definition.role.as_ref() }
}

fn set_label(metadata: &mut api::ObjectMeta, key: &Str, value: Option<&str>) {
    let others = metadata.labels.iter().filter(|(other, _)| *other != key);
    let others = others.map(|(key, value)| (key.clone(), value.clone()));
    metadata.labels = others.chain(value.map(|value| (key.clone(), value.into()))).collect();
}
