//! Faults around a running scheduler on a real control plane.
//!
//! Each scenario is a file with its arguments, a `run` function and a report. `broken` in a report
//! describes broken promises. The checks use the audit log of kube-apiserver, the order of the
//! writes in etcd, and the log of the proxy, but no output of Quorate.

mod churn;
mod daemon;
mod judge;
mod kubelet;
mod proxy;
mod stage;

pub mod kills;
pub mod leader;
pub mod lost_replies;
pub mod rbac;
pub mod rival;
pub mod servers;
pub mod tenants;
