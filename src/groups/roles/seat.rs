//! The roles that Quorate can change, and how it tells a database to change them.

use super::PRELUDE;
use crate::model::Str;

/// The role of a primary, or of a replica that has caught up with one.
#[derive(Clone, Debug)]
pub(crate) struct Seat {
    pub control: &'static Control,
    /// A failover does not change this number.
    pub shard: usize,
    pub is_primary: bool,
    /// False for a replica that its database would not promote.
    pub may_lead: bool,
    /// The node id of the master of the shard, in a Redis Cluster.
    pub(super) master_id: Option<Str>,
}

/// How to change the roles of a database. No order loses an acknowledged write.
#[derive(Debug)]
pub(crate) enum Control {
    /// Its members take the orders.
    Client {
        client: Client,
        /// The order for the replica with this name to become the primary.
        take_over: fn(&str) -> Vec<String>,
    },
    /// The operator reads them from the status of its custom resource.
    CloudNativePg,
}

/// A program in the pods of a database that takes orders.
#[derive(Debug)]
pub(crate) struct Client {
    pub program: &'static str,
    /// The parts of a script that runs it with the credentials of the pod, and with its arguments.
    pub(super) script: &'static [&'static str],
    /// False if the program is worth a try in an image without a shell.
    pub needs_script: bool,
}

impl Client {
    pub fn script(&self) -> String {
        PRELUDE.to_owned() + &self.script.concat()
    }
}

impl Seat {
    /// Whether the database has shards, and its replicas can go from one to another.
    pub fn is_in_cluster(&self) -> bool {
        self.master_id.is_some()
    }

    /// The node id of the master of its shard. Empty outside of a cluster.
    pub fn master_id(&self) -> &str {
        self.master_id.as_deref().unwrap_or_default()
    }

    /// Whether the member and its primary have had no other roles in between, as far as it shows.
    pub fn is_same(&self, other: &Self) -> bool {
        (self.shard, self.is_primary, &self.master_id)
            == (other.shard, other.is_primary, &other.master_id)
    }
}
