//! Keeps the programs that tests start away from the developer's own clusters.
//!
//! A flag with the test's kubeconfig is not enough: the CSI provisioner prefers `KUBECONFIG` to it.
//! So all tests and benchmarks create their commands here, which `tidy.rs` checks.

use std::ffi::OsStr;
use std::process::Command;

/// A program that finds a cluster only if the test names one. It gets another home folder, because
/// without the variable, Quorate, kubectl and Helm read `~/.kube/config`.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = build_tool(program);
    command.env("HOME", concat!(env!("CARGO_MANIFEST_DIR"), "/target/home"));
    command
}

/// Cargo or Go, which need the caches in the developer's home folder.
pub fn build_tool(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.env_remove("KUBECONFIG").env_remove("KUBERNETES_SERVICE_HOST");
    command
}
