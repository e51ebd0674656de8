//! The roles that Quorate can change, and the commands that make a database change them.

use super::PRELUDE;
use crate::model::Str;

/// A member's role in its shard, with the data needed to order a switchover. Only primaries and
/// replicas that have caught up have a `Seat`.
#[derive(Clone, Debug)]
pub struct Seat {
    pub control: &'static Control,
    /// The number of the member's shard. A failover does not change it.
    pub shard: usize,
    pub is_primary: bool,
    /// False for a replica that its database would not promote.
    pub may_lead: bool,
    /// The node id of the master of the shard, in a Redis Cluster.
    pub(super) master_id: Option<Str>,
}

/// How to order a switchover in a database. None of these ways loses an acknowledged write.
#[derive(Debug)]
pub enum Control {
    /// A client program in a member's pod sends the command.
    Client {
        client: Client,
        /// Returns the client's arguments that make the replica with this name the primary.
        take_over: fn(&str) -> Vec<String>,
    },
    /// Quorate patches the status of the custom resource, and the operator makes the switchover.
    CloudNativePg,
}

/// A command-line client in the pods of a database, such as `patronictl`.
#[derive(Debug)]
pub struct Client {
    pub program: &'static str,
    /// The parts of a shell script that runs the program with the pod's credentials, and passes its
    /// own arguments on.
    pub(super) script: &'static [&'static str],
    /// Whether the program works only through the script. If false, it is run directly in images
    /// that have no shell.
    pub needs_script: bool,
}

impl Client {
    pub(crate) fn script(&self) -> String {
        PRELUDE.to_owned() + &self.script.concat()
    }
}

impl Seat {
    /// Whether the member belongs to a Redis Cluster, where replicas can change their shard.
    pub(crate) fn is_in_cluster(&self) -> bool {
        self.master_id.is_some()
    }

    /// Returns the node id of the master of the member's shard. Empty outside of a Redis Cluster.
    pub(crate) fn master_id(&self) -> &str {
        self.master_id.as_deref().unwrap_or_default()
    }

    /// Whether two observations of a member show the same shard, the same role and the same master.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        (self.shard, self.is_primary, &self.master_id)
            == (other.shard, other.is_primary, &other.master_id)
    }
}
