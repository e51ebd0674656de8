//! Estimates the size of future members, assuming that they are like the existing ones.

use std::collections::BTreeMap;

use super::free_room::{Amounts, FreeRoom};
use crate::snapshot::groups::MemberSize;
use crate::snapshot::{NodeSet, PodInfo, ResourceId, View};

pub(super) struct Demand {
    /// The load of the usable nodes, as a number of average members. Stateless pods count too,
    /// because they also grow into the free room.
    pub load: f32,
    /// The resources that the pod needs.
    pub own: Amounts,
    /// The resources that the average member needs.
    pub typical: Amounts,
    /// The needs of large future members: one entry for the largest existing member, and one for
    /// the largest claim on local storage, if there is any.
    pub large: Vec<Amounts>,
}

impl Demand {
    pub(super) fn of(
        pod: &PodInfo,
        usable: &NodeSet,
        room: &FreeRoom<'_>,
        view: &View<'_>,
    ) -> Self {
        let mut counts: BTreeMap<MemberSize, u32> =
            view.snapshot().groups().sizes_on(usable).collect();
        let both = [ResourceId::CPU, ResourceId::MEMORY];
        let [mut cpu, mut memory] = both.map(|id| sum(view.columns().requested(id), usable));
        // A forecast moves pods only in its view, not in the snapshot. Apply these moves, so that
        // the forecast gets the same numbers as the daemon will after the real moves.
        for (other, _, comes) in view.changes().filter(|(_, node, _)| usable.contains(*node)) {
            let sign = if comes { 1 } else { -1 };
            let requests = &other.template.usage.requested;
            cpu = cpu.wrapping_add(requests.milli_cpu.wrapping_mul(sign.into()));
            memory = memory.wrapping_add(requests.memory.wrapping_mul(sign.into()));
            if !view.memberships(other).is_empty() {
                let count = counts.entry(MemberSize::of(other)).or_default();
                *count = count.saturating_add_signed(sign);
            }
        }
        let [cpu, memory] = [cpu as f32, memory as f32];
        let sizes =
            counts.into_iter().filter(|(_, count)| *count > 0).chain([(MemberSize::of(pod), 1)]);
        let sizes: Vec<(Amounts, f32)> =
            sizes.map(|(size, count)| (room.of_size(size), count as f32)).collect();

        let members: f32 = sizes.iter().map(|(_, count)| count).sum();
        let typical: Amounts = std::array::from_fn(|resource| {
            sizes.iter().map(|(size, count)| size[resource] * count).sum::<f32>() / members
        });
        // To compare CPU with memory, express both as multiples of the average member's request.
        let bulk = |cpu: f32, memory: f32| (cpu / typical[0]).max(memory / typical[1]);
        let sizes = sizes.into_iter().map(|(size, _)| size);
        let largest = sizes.max_by(|a, b| bulk(a[0], a[1]).total_cmp(&bulk(b[0], b[1])));
        let large = largest.into_iter().chain(room.of_largest_claim()).collect();
        let load = members.max(bulk(cpu, memory));
        Self { load, own: room.of_pod(pod), typical, large }
    }
}

/// Sums `column` over the usable nodes. Usually nearly all nodes are usable, so it is faster to
/// subtract the others from the total. Wrapping arithmetic gives the same result either way.
fn sum(column: &[i64], usable: &NodeSet) -> i64 {
    let all = column.iter().copied().fold(0, i64::wrapping_add);
    usable.absent(column.len()).map(|node| column[node.index()]).fold(all, i64::wrapping_sub)
}
