//! Turns files into a cluster: reads dumps, manifests and traces, creates missing pods as
//! controllers do, and sets defaults as the API server does.

pub(crate) mod expand;
pub(crate) mod infrastructure;
pub(crate) mod input;
pub(crate) mod openb;
