//! Tracks which pairs of hosts have members of the same group.

use rustc_hash::FxHashMap;

use crate::snapshot::node_set::NodeIndex;

/// Groups with more members than this are ignored when pairs of hosts are counted. Such a group
/// links nearly all hosts anyway, and its pairs would take more memory than those of all other
/// groups.
pub(crate) const SHARING_MAX: usize = 64;

/// For each host, the other hosts that have members of the same groups, each with the number of
/// such pairs of members.
#[derive(Debug, Default)]
pub(super) struct Peers {
    of_host: Vec<FxHashMap<NodeIndex, u32>>,
}

impl Peers {
    /// Whether some group of at most [`SHARING_MAX`] members has members on both hosts.
    pub(crate) fn share(&self, one: NodeIndex, other: NodeIndex) -> bool {
        self.of_host.get(one.index()).is_some_and(|peers| peers.contains_key(&other))
    }

    /// Returns the other hosts that have members of the same groups as `host`, in no particular
    /// order. Groups with more than [`SHARING_MAX`] members are ignored.
    pub(crate) fn of(&self, host: NodeIndex) -> impl Iterator<Item = NodeIndex> {
        self.of_host.get(host.index()).into_iter().flat_map(|peers| peers.keys().copied())
    }

    /// The number of other hosts that have members of the same groups as `host`. Groups with more
    /// than [`SHARING_MAX`] members are ignored.
    #[inline]
    pub(crate) fn width(&self, host: NodeIndex) -> usize {
        self.of_host.get(host.index()).map_or(0, FxHashMap::len)
    }

    /// Records that a member was placed on `host`. `others` are the hosts of the other members of
    /// its group.
    pub(crate) fn come(
        &mut self,
        host: NodeIndex,
        others: impl ExactSizeIterator<Item = NodeIndex>,
    ) {
        self.change(host, others, true);
    }

    /// Records that a member has left `host`. `others` are the hosts of the other members of its
    /// group.
    pub(crate) fn go(&mut self, host: NodeIndex, others: impl ExactSizeIterator<Item = NodeIndex>) {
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
        // The group crosses `SHARING_MAX`. Remove all its pairs if it grows, and add them back if
        // it shrinks.
        for (place, one) in others.iter().enumerate() {
            others[place + 1..].iter().for_each(|other| self.count(*one, *other, !comes));
        }
    }

    /// Adds one pair of members to the count for two hosts, or subtracts one if `comes` is false.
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
