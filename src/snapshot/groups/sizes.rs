//! Counts the placed members of all databases by the resources that they use.

use std::collections::BTreeMap;

use crate::api::requests::Usage;
use crate::snapshot::{NodeIndex, NodeSet, PerNode, PodInfo};

/// The resources that a member uses on its node, besides one pod slot. If the whole pod requests no
/// CPU or no memory, the default that kube-scheduler uses for scoring is taken instead.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MemberSize {
    pub milli_cpu: i64,
    pub memory: i64,
    pub ephemeral_storage: i64,
    pub volumes: usize,
}

/// For each combination of resources, how many members on each node use exactly that much.
#[derive(Debug, Default)]
pub(super) struct Sizes(BTreeMap<MemberSize, PerNode<u32>>);

impl MemberSize {
    pub(crate) fn of(pod: &PodInfo) -> Self {
        let Usage { requested, non_zero_milli_cpu, non_zero_memory, .. } = &pod.template.usage;
        // Use the default only if the whole pod requests nothing. Otherwise, a sidecar without
        // requests would make a member seem too large for a node on which it fits.
        let or_default = |amount: i64, default: i64| if amount > 0 { amount } else { default };
        Self {
            milli_cpu: or_default(requested.milli_cpu, *non_zero_milli_cpu),
            memory: or_default(requested.memory, *non_zero_memory),
            ephemeral_storage: requested.ephemeral_storage,
            volumes: pod.volumes.len(),
        }
    }
}

impl Sizes {
    pub(super) fn add(&mut self, pod: &PodInfo, node: NodeIndex) {
        self.0.entry(MemberSize::of(pod)).or_default().change(node, |count| *count += 1);
    }

    pub(super) fn remove(&mut self, pod: &PodInfo, node: NodeIndex) {
        let size = MemberSize::of(pod);
        let Some(members) = self.0.get_mut(&size) else { return };
        members.change(node, |count| *count = count.saturating_sub(1));
        if members.is_empty() {
            self.0.remove(&size);
        }
    }

    pub(super) fn on(&self, nodes: &NodeSet) -> impl Iterator<Item = (MemberSize, u32)> {
        self.0.iter().filter_map(|(size, members)| {
            let there = members.as_slice().iter().filter(|(node, _)| nodes.contains(*node));
            let count: u32 = there.map(|(_, count)| count).sum();
            (count > 0).then_some((*size, count))
        })
    }
}
