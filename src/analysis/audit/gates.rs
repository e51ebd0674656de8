//! Which findings fail a CI job.

use super::report::{AuditReport, Finding, FindingKind, Severity};

/// A reason to fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Gate {
    /// A single failure would stop a database, now or when all its members are healthy.
    Risk,
    /// A single failure would stop a database even when all its members are healthy.
    Placement,
    /// A database has no quorum now.
    Down,
    /// A node, a label, a custom resource or a permission is missing to judge a database.
    Unknown,
    /// The rules in --manifests allow a placement that a single failure stops.
    NotGuaranteed,
}

impl Gate {
    pub(crate) fn fails(self, report: &AuditReport, finding: &Finding) -> bool {
        match self {
            Self::Risk => finding.takes_quorum,
            Self::Placement => match finding.kind {
                FindingKind::QuorumInDomain
                | FindingKind::Infeasible
                | FindingKind::QuorumInDeclaredDomain => true,
                FindingKind::Dependency => finding.takes_quorum,
                _ => false,
            },
            Self::Down => {
                finding.severity == Severity::Critical
                    && finding.group.iter().any(|group| report.health.is_down(group))
            }
            Self::NotGuaranteed => {
                finding.kind == FindingKind::NotGuaranteed || Self::Placement.fails(report, finding)
            }
            Self::Unknown => finding.kind == FindingKind::Incomplete,
        }
    }
}
