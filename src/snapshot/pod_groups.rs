//! PodGroups of Kubernetes, and the pods that belong to them.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{PodInfo, Snapshot};
use crate::api::{Change, PodGroup, PodGroupSpec};
use crate::model::{PodKey, Str};

/// The most pods of one group that get their nodes in one step. Nothing else is decided meanwhile:
/// in a cluster of 5,000 nodes, about 0.1 s.
pub const GANG_PODS_MAX: usize = 512;

/// All PodGroups, and all pods that name one.
#[derive(Debug, Default)]
pub struct PodGroups {
    specs: BTreeMap<PodKey, PodGroupSpec>,
    members: BTreeMap<PodKey, PodGroupMembers>,
}

/// The pods of a group.
#[derive(Debug, Default)]
struct PodGroupMembers {
    /// Those without a node, by uid.
    waiting: BTreeMap<Str, Arc<PodInfo>>,
    /// How many have a node.
    placed: usize,
}

/// A group whose pods can only be placed together.
#[derive(Clone, Debug, PartialEq)]
pub struct Gang {
    /// How many pods must have a node.
    pub min_count: usize,
    /// How many have one.
    pub placed: usize,
    /// The priority of the group, if it has one.
    pub priority: Option<i32>,
    /// The pods without a node, by uid.
    pub waiting: Vec<Arc<PodInfo>>,
}

impl Snapshot {
    /// The PodGroups with their pods.
    pub fn pod_groups(&self) -> &PodGroups {
        &self.pod_groups
    }
}

impl PodGroups {
    /// Takes in a change of a group. Returns whether its spec has changed.
    pub(super) fn apply(&mut self, change: Change<PodGroup>) -> bool {
        let key = change.key();
        match change {
            Change::Upsert(group) => {
                let old = self.specs.insert(key, group.spec.clone());
                old.as_ref() != Some(&group.spec)
            }
            Change::Delete { .. } => self.specs.remove(&key).is_some(),
        }
    }

    pub fn get(&self, key: &PodKey) -> Option<&PodGroupSpec> {
        self.specs.get(key)
    }

    pub fn keys(&self) -> impl Iterator<Item = &PodKey> {
        self.specs.keys()
    }

    /// The pods of a group that have no node.
    pub fn waiting(&self, key: &PodKey) -> Vec<Arc<PodInfo>> {
        let members = self.members.get(key);
        members.map(|members| members.waiting.values().cloned().collect()).unwrap_or_default()
    }

    /// Whether a group has exactly as many pods as it needs. With one less, all of them would wait.
    pub fn is_just_complete(&self, key: &PodKey) -> bool {
        let min_count = self.specs.get(key).and_then(min_count);
        min_count.is_some_and(|min_count| self.pods_of(key) == min_count)
    }

    /// Why a pod cannot be placed before its group has changed.
    pub fn gate(&self, pod: &PodInfo) -> Option<String> {
        let key = pod.pod_group()?;
        let name = &key.name;
        let Some(spec) = self.specs.get(&key) else {
            return Some(format!(
                "PodGroup {name:?} is not known: it does not exist, or Quorate cannot read it"
            ));
        };
        let pods = self.pods_of(&key);
        let needed = min_count(spec).filter(|needed| pods < *needed)?;
        Some(format!("PodGroup {name:?} has {pods} of the {needed} pods that it needs"))
    }

    /// Something that the group of a pod asks for and that is not supported.
    pub fn unsupported(&self, pod: &PodInfo) -> Option<String> {
        let key = pod.pod_group()?;
        let spec = self.specs.get(&key)?;
        let constraints = spec.scheduling_constraints.as_ref();
        let what = if constraints.is_some_and(|constraints| !constraints.topology.is_empty()) {
            "spec.schedulingConstraints is not supported yet".to_owned()
        } else if spec.parent_composite_pod_group_name.is_some() {
            "spec.parentCompositePodGroupName is not supported yet".to_owned()
        } else {
            let needed = min_count(spec).filter(|needed| *needed > GANG_PODS_MAX)?;
            format!("it needs {needed} pods at once; at most {GANG_PODS_MAX} are supported")
        };
        Some(format!("PodGroup {:?}: {what}", key.name))
    }

    /// Whether the group of a pod may only be evicted as a whole, and has other pods on nodes.
    /// Quorate evicts single pods, so it leaves such a pod alone.
    pub(crate) fn is_inseparable(&self, pod: &PodInfo) -> bool {
        pod.pod_group().is_some_and(|key| {
            let mode = self.specs.get(&key).and_then(|spec| spec.disruption_mode.as_ref());
            mode.is_some_and(|mode| mode.all.is_some())
                && self.members.get(&key).is_some_and(|members| members.placed > 1)
        })
    }

    /// The group of a pod, if more of its pods must be placed before this pod can get a node alone.
    pub fn gang(&self, pod: &PodInfo) -> Option<Gang> {
        let key = pod.pod_group()?;
        let spec = self.specs.get(&key)?;
        let placed = self.members.get(&key).map_or(0, |members| members.placed);
        let min_count = min_count(spec).filter(|needed| placed < *needed)?;
        Some(Gang { min_count, placed, priority: spec.priority, waiting: self.waiting(&key) })
    }

    /// A pod waits for a node, or has changed while it waits.
    pub(super) fn set_waiting(&mut self, pod: &Arc<PodInfo>) {
        if let Some(key) = pod.pod_group() {
            let members = self.members.entry(key).or_default();
            members.waiting.insert(pod.uid.clone(), pod.clone());
        }
    }

    /// A pod no longer waits.
    pub(super) fn unset_waiting(&mut self, pod: &PodInfo) {
        self.change(pod, |members| _ = members.waiting.remove(&pod.uid));
    }

    /// A pod has a node.
    pub(super) fn place(&mut self, pod: &PodInfo) {
        if let Some(key) = pod.pod_group() {
            self.members.entry(key).or_default().placed += 1;
        }
    }

    /// A pod has left its node.
    pub(super) fn remove(&mut self, pod: &PodInfo) {
        self.change(pod, |members| members.placed = members.placed.saturating_sub(1));
    }

    fn pods_of(&self, key: &PodKey) -> usize {
        self.members.get(key).map_or(0, |members| members.placed + members.waiting.len())
    }

    fn change(&mut self, pod: &PodInfo, change: impl FnOnce(&mut PodGroupMembers)) {
        let Some(key) = pod.pod_group() else { return };
        let Some(members) = self.members.get_mut(&key) else { return };
        change(members);
        if members.placed == 0 && members.waiting.is_empty() {
            self.members.remove(&key);
        }
    }
}

/// How many pods must be placed together; none for a group without such a number.
fn min_count(spec: &PodGroupSpec) -> Option<usize> {
    let gang = spec.scheduling_policy.gang.as_ref()?;
    Some(usize::try_from(gang.min_count).unwrap_or(0))
}
