//! Findings about facts that the audit lacks, with the way to supply them.

use super::report::{Finding, FindingKind, Severity};
use crate::placement::{Gap, GroupStanding};
use crate::snapshot::View;

pub(super) fn of_group(group: &GroupStanding<'_>, gap: &Gap) -> Finding {
    // The other gaps are in the input. This one is a risk in the cluster.
    let severity = if *gap == Gap::DataLocation { Severity::Medium } else { Severity::Low };
    Finding {
        text: format!("Quorate cannot tell all failures that stop the database: {gap}"),
        remedy: remedy(gap).into(),
        ..Finding::about(group, severity, FindingKind::Incomplete)
    }
}

/// Without a kind, whole databases and findings can be missing from the result.
pub(super) fn of_cluster(view: &View<'_>) -> Option<Finding> {
    let kinds = &view.snapshot().forbidden;
    let gap = Gap::Forbidden(kinds.iter().cloned().collect());
    (!kinds.is_empty()).then(|| Finding {
        text: format!("the result is incomplete: {gap}"),
        remedy: remedy(&gap).into(),
        ..Finding::about_cluster(Severity::Low, FindingKind::Incomplete)
    })
}

/// The custom resources in manifests from which Quorate cannot derive pods.
pub(super) fn of_manifests(view: &View<'_>) -> impl Iterator<Item = Finding> {
    view.snapshot().unjudged.iter().map(|resource| Finding {
        text: format!("{resource} is not judged, because its pods do not exist yet"),
        remedy: "audit the cluster when its operator has created them".to_owned().into(),
        ..Finding::about_cluster(Severity::Medium, FindingKind::Incomplete)
    })
}

fn remedy(gap: &Gap) -> String {
    match gap {
        Gap::Nodes(_) => "if this is a dump, create it again with all nodes".to_owned(),
        Gap::Label { key, .. } => format!("give all nodes the label {key}"),
        Gap::CustomResource { resource, .. } => {
            format!(
                "if the owner exists, add {resource} to the dump, or get the right to list them"
            )
        }
        Gap::DataLocation => "raise numberOfReplicas of the volumes in Longhorn, or use \
                              dataLocality: strict-local for new ones"
            .to_owned(),
        Gap::Dependency(_) => "if it runs in this cluster, name it in spec.dependsOn of a policy; \
                               another namespace needs a ClusterPlacementPolicy"
            .to_owned(),
        Gap::Copies(_) => "check the number of copies on the database, and state it with \
                           spec.rule in a PlacementPolicy"
            .to_owned(),
        Gap::Roles(None) => "add --ask to this command, or to the one for the dump".to_owned(),
        Gap::Roles(Some(_)) => "ask again when all members run and answer".to_owned(),
        Gap::Quorum | Gap::Setting(_) => {
            "set spec.rule in a PlacementPolicy for these pods".to_owned()
        }
        Gap::Release => "check on the database that it has a copy in each zone".to_owned(),
        Gap::Zone(_) => "move the members to node pools that have availability zones".to_owned(),
        Gap::Forbidden(_) => "get the permission to list them in all namespaces".to_owned(),
    }
}
