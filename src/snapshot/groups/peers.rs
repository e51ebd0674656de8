//! Which hosts share groups.

use rustc_hash::FxHashMap;

use crate::snapshot::node_set::NodeIndex;

/// Groups of more members are left aside: they share hosts with nearly everybody, wherever they go,
/// and their pairs would take more memory than all the rest.
pub const SHARING_MAX: usize = 64;

/// For each host, the others with which it shares groups, and in how many pairs of members.
#[derive(Debug, Default)]
pub(super) struct Peers {
    of_host: Vec<FxHashMap<NodeIndex, u32>>,
}

impl Peers {
    /// Whether two hosts have members of one group.
    pub fn share(&self, one: NodeIndex, other: NodeIndex) -> bool {
        self.of_host.get(one.index()).is_some_and(|peers| peers.contains_key(&other))
    }

    /// The hosts that share groups with this one, in no particular order.
    pub fn of(&self, host: NodeIndex) -> impl Iterator<Item = NodeIndex> {
        self.of_host.get(host.index()).into_iter().flat_map(|peers| peers.keys().copied())
    }

    /// With how many others a host shares groups.
    #[inline]
    pub fn width(&self, host: NodeIndex) -> usize {
        self.of_host.get(host.index()).map_or(0, FxHashMap::len)
    }

    /// A member comes to a host, while the others of its group stand on these.
    pub fn come(&mut self, host: NodeIndex, others: impl ExactSizeIterator<Item = NodeIndex>) {
        self.change(host, others, true);
    }

    /// A member has left a host, while the others of its group stand on these.
    pub fn go(&mut self, host: NodeIndex, others: impl ExactSizeIterator<Item = NodeIndex>) {
        self.change(host, others, false);
    }

    fn change(
        &mut self,
        host: NodeIndex,
        others: impl ExactSizeIterator<Item = NodeIndex>,
        comes: bool,
    ) {
        if others.len() > SHARING_MAX {
            return;
        }
        let is_last = others.len() == SHARING_MAX;
        let others: Vec<NodeIndex> = others.collect();
        if !is_last {
            others.iter().for_each(|other| self.count(host, *other, comes));
            return;
        }
        // The group becomes too large with this member, or small enough without it.
        for (place, one) in others.iter().enumerate() {
            others[place + 1..].iter().for_each(|other| self.count(*one, *other, !comes));
        }
    }

    /// Counts one pair of members more, or less.
    fn count(&mut self, one: NodeIndex, other: NodeIndex, comes: bool) {
        if one == other {
            return;
        }
        for (host, peer) in [(one, other), (other, one)] {
            if self.of_host.len() <= host.index() {
                self.of_host.resize_with(host.index() + 1, FxHashMap::default);
            }
            let peers = &mut self.of_host[host.index()];
            let pairs = peers.entry(peer).or_default();
            *pairs = if comes { *pairs + 1 } else { pairs.saturating_sub(1) };
            if *pairs == 0 {
                peers.remove(&peer);
            }
        }
    }
}
