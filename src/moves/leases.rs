//! Verifies that nodes are alive right now. A node that has lost power stays ready for most of a
//! minute, and so do its pods, but its kubelet stops renewing its Lease at once.
//!
//! Only the resource versions of the Leases are compared, so wrong clocks do not matter.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::model::{Instant, Str};

/// The pause between two reads. A kubelet renews its Lease every 10 seconds.
const READ_PAUSE: Duration = Duration::from_secs(2);
/// How long to wait for the answer to a read before it is sent again.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);

/// The Leases that have to be renewed, by the name of their node.
#[derive(Debug, Default)]
pub(super) struct Leases(BTreeMap<Str, Lease>);

#[derive(Debug, Default)]
struct Lease {
    first_version: Option<Str>,
    is_renewed: bool,
    next_read: Instant,
}

impl Leases {
    /// Adds nodes that have to renew their Leases. Returns the nodes whose Lease has to be read
    /// now.
    pub(super) fn require(&mut self, nodes: Vec<Str>, now: Instant) -> Vec<Str> {
        for node in nodes {
            self.0.entry(node).or_default();
        }
        let due = self.0.iter_mut().filter(|(_, one)| !one.is_renewed && one.next_read <= now);
        let due = due.map(|(node, lease)| {
            lease.next_read = now.plus(ANSWER_WITHIN);
            node.clone()
        });
        due.collect()
    }

    /// Records the result of reading a node's Lease. `version` is None if the read has failed.
    pub(super) fn observe(&mut self, node: &str, version: Option<Str>, now: Instant) {
        let Some(lease) = self.0.get_mut(node) else { return };
        lease.next_read = now.plus(READ_PAUSE);
        if let Some(version) = version {
            lease.is_renewed |= *lease.first_version.get_or_insert(version.clone()) != version;
        }
    }

    /// Returns a node that has not yet been seen to renew its Lease, or None if all nodes have.
    pub(super) fn silent(&self) -> Option<&Str> {
        self.0.iter().find(|(_, lease)| !lease.is_renewed).map(|(node, _)| node)
    }

    pub(super) fn due(&self) -> Option<Instant> {
        self.0.values().filter(|lease| !lease.is_renewed).map(|lease| lease.next_read).min()
    }
}
