//! The programs to compare, and how to start them.

use std::process::Command;

use clap::ValueEnum;

use crate::control_plane::{ControlPlane, Process, QUORATE};
use crate::load::Load;

/// The permissions of the daemon. The ceiling uses the same account.
const ROLES: &str = include_str!("../../deploy/rbac.yaml");
const HOLDS: &str = include_str!("../../deploy/holds.yaml");

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Rival {
    Quorate,
    /// Quorate with `--hold-namespace=`.
    QuorateWithoutHolds,
    KubeScheduler,
    Ceiling,
}

impl Rival {
    pub const DEFAULT: [Self; 3] = [Self::Quorate, Self::KubeScheduler, Self::Ceiling];

    pub fn label(self) -> &'static str {
        match self {
            Self::Quorate => "quorate",
            Self::QuorateWithoutHolds => "quorate-without-holds",
            Self::KubeScheduler => "kube-scheduler",
            Self::Ceiling => "ceiling",
        }
    }

    /// The `schedulerName` of its pods.
    pub fn scheduler_name(self) -> &'static str {
        match self {
            Self::KubeScheduler => "default-scheduler",
            Self::Quorate | Self::QuorateWithoutHolds => "quorate",
            Self::Ceiling => "nobody",
        }
    }

    /// Prepares the cluster before the process starts.
    pub fn prepare(self, plane: &ControlPlane) {
        if self != Self::KubeScheduler {
            plane.cluster().apply(ROLES);
            plane.cluster().apply(HOLDS);
        }
    }

    pub fn start_quorate(self, plane: &ControlPlane) -> Process {
        let kubeconfig = plane.kubeconfig(QUORATE).display().to_string();
        let mut arguments = vec!["run", "--kubeconfig", &kubeconfig, "--http-port", "0"];
        arguments.extend((self == Self::QuorateWithoutHolds).then_some("--hold-namespace="));
        plane.start_quorate(&arguments)
    }

    pub fn start(self, plane: &ControlPlane, load: &Load, connections: u32) -> Process {
        let kubeconfig = || plane.kubeconfig(QUORATE).display().to_string();
        match self {
            Self::KubeScheduler => plane.start_scheduler(),
            Self::Quorate | Self::QuorateWithoutHolds => self.start_quorate(plane),
            Self::Ceiling => {
                let program = std::env::current_exe().expect("the path of this program");
                let mut command = Command::new(program);
                command.args(["ceiling", "--kubeconfig", &kubeconfig()]);
                for (flag, value) in
                    [("--pods", load.pods), ("--nodes", load.nodes), ("--connections", connections)]
                {
                    command.args([flag, &value.to_string()]);
                }
                command.args(["--shape", load.shape.label(), "--full", &load.is_full.to_string()]);
                Process::start("ceiling", command, plane.file("ceiling.log"))
            }
        }
    }
}
