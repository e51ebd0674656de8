//! What a database risks if a member restarts while all others work.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub enum Restart {
    /// A restart is safe: a quorum has each acknowledged write, and only working members are ready.
    Harmless,
    /// One member is the primary, and a failover can lose writes.
    Primary,
    /// After a restart, someone may have to unseal the member, as in Vault.
    Sealed,
    /// A member is ready before it has caught up, so the next restart can come too early.
    ReadyEarly,
}
