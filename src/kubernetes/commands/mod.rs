//! The clients with which commands read a cluster, and with which `plan --apply` changes it. A
//! person waits for them, so they block, and each request has a timeout.

pub(super) mod changes;
pub(super) mod dry_run;
pub(super) mod installation;
pub(super) mod listing;
pub(super) mod session;
mod successor;
