//! The programs to compare, and how to start them.

use std::path::PathBuf;
use std::time::Duration;

use clap::ValueEnum;

use crate::ceiling::{HOLD_NAMESPACE, hold};
use crate::child;
use crate::control_plane::{ControlPlane, Process, QUORATE, get, wait_for};
use crate::load::Load;

/// The permissions of the daemon. The ceiling uses the same account.
const ROLES: &str = include_str!("../../deploy/rbac.yaml");
const HOLDS: &str = include_str!("../../deploy/holds.yaml");
const PRIORITY_CLASSES: &str = include_str!("../../deploy/priorityclass.yaml");
/// Authorization and admission learn of new objects from watches.
const ADMITTED_WITHIN: Duration = Duration::from_secs(30);

/// How the programs are started.
pub struct Settings {
    /// How many pods the ceiling binds at the same time.
    pub connections: u32,
    pub other_quorate: Option<PathBuf>,
    /// Where Quorate serves its metrics.
    pub http_port: u16,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Rival {
    Quorate,
    /// Quorate with `--hold-namespace=`.
    QuorateWithoutHolds,
    /// The program that `--other-quorate` names.
    OtherQuorate,
    KubeScheduler,
    Ceiling,
}

impl Rival {
    pub const DEFAULT: [Self; 3] = [Self::Quorate, Self::KubeScheduler, Self::Ceiling];

    pub fn label(self) -> &'static str {
        match self {
            Self::Quorate => "quorate",
            Self::QuorateWithoutHolds => "quorate-without-holds",
            Self::OtherQuorate => "other-quorate",
            Self::KubeScheduler => "kube-scheduler",
            Self::Ceiling => "ceiling",
        }
    }

    /// The `schedulerName` of its pods.
    pub fn scheduler_name(self) -> &'static str {
        match self {
            Self::KubeScheduler => "default-scheduler",
            Self::Quorate | Self::QuorateWithoutHolds | Self::OtherQuorate => "quorate",
            Self::Ceiling => "nobody",
        }
    }

    /// Prepares the cluster before the process starts, and waits until it admits holds.
    pub fn prepare(self, plane: &ControlPlane) {
        if self == Self::KubeScheduler {
            return;
        }
        plane.cluster().create_namespace("quorate-system");
        for manifests in [ROLES, HOLDS, PRIORITY_CLASSES] {
            plane.cluster().apply(manifests);
        }
        let cluster = plane.cluster_as(QUORATE);
        let path = format!("/api/v1/namespaces/{HOLD_NAMESPACE}/pods?dryRun=All");
        wait_for("a hold to be admitted", ADMITTED_WITHIN, || {
            cluster.post(&path, &hold(0, "trial", "none")).ok()
        });
    }

    /// Panics if Quorate has gone without a hold, which would have saved it writes.
    pub fn check_holds(self, settings: &Settings) {
        if matches!(self, Self::Quorate | Self::OtherQuorate) {
            let (_, metrics) = get(settings.http_port, "/metrics").expect("the metrics of Quorate");
            let value = |line| str::strip_prefix(line, "quorate_hold_failures_total ");
            let failures = metrics.lines().find_map(value);
            assert_eq!(failures, Some("0"), "holds of {} have failed", self.label());
        }
    }

    pub fn start_quorate(self, plane: &ControlPlane, settings: &Settings) -> Process {
        let kubeconfig = plane.kubeconfig(QUORATE).display().to_string();
        let port = settings.http_port.to_string();
        let mut arguments = vec!["run", "--kubeconfig", &kubeconfig, "--http-port", &port];
        arguments.extend((self == Self::QuorateWithoutHolds).then_some("--hold-namespace="));
        if self != Self::OtherQuorate {
            return plane.start_quorate(&arguments);
        }
        let mut command = child::command(settings.other_quorate.as_ref().expect("--other-quorate"));
        command.args(arguments);
        Process::start(self.label(), command, plane.file("other-quorate.log"))
    }

    pub fn start(self, plane: &ControlPlane, load: &Load, settings: &Settings) -> Process {
        let kubeconfig = || plane.kubeconfig(QUORATE).display().to_string();
        let connections = settings.connections;
        match self {
            Self::KubeScheduler => plane.start_scheduler(),
            Self::Quorate | Self::QuorateWithoutHolds | Self::OtherQuorate => {
                self.start_quorate(plane, settings)
            }
            Self::Ceiling => {
                let program = std::env::current_exe().expect("the path of this program");
                let mut command = child::command(program);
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
