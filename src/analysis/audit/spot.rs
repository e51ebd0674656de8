//! Databases on nodes that a cloud can take away, often several at the same time.

use std::collections::BTreeSet;

use super::kinds::FindingKind;
use super::pinned::is_pinned;
use super::report::{Finding, Severity};
use super::words;
use crate::analysis::gist::{Effect, Gist};
use crate::analysis::replay::Replay;
use crate::model::{Labels, Str};
use crate::placement::GroupStanding;
use crate::snapshot::{Member, NodeSet};

const SPOT_LABELS: [(&str, &str); 8] = [
    ("karpenter.sh/capacity-type", "spot"),
    ("eks.amazonaws.com/capacityType", "SPOT"),
    ("cloud.google.com/gke-spot", "true"),
    ("cloud.google.com/gke-preemptible", "true"),
    ("kubernetes.azure.com/scalesetpriority", "spot"),
    ("kubernetes.azure.com/priority", "spot"),
    ("oci.oraclecloud.com/oke-is-preemptible", "true"),
    ("node.kubernetes.io/lifecycle", "spot"),
];

/// Returns a finding if the group would lose its quorum without its members on spot nodes.
pub(super) fn finding(replay: &Replay<'_>, group: &GroupStanding<'_>) -> Option<Finding> {
    let view = replay.view;
    let label = |member: &Member| spot_label(&view.nodes().info(member.node).labels);
    let on_spot: Vec<&Member> = group.pods.voters().filter(|one| label(one).is_some()).collect();
    let (key, value) = label(on_spot.first()?)?;
    if !group.is_lost_with(&on_spot) || group.is_stateless_guess() {
        return None;
    }

    let nodes: BTreeSet<&Str> =
        on_spot.iter().map(|member| view.nodes().name(member.node)).collect();
    let name = words::name(view.snapshot(), &group.key);
    let outage = group.definition.terms.outage.would();
    let spot = words::names(nodes.iter().copied());
    let title = format!("{name} {outage} if the cloud reclaimed spot nodes {spot}");
    let pods = words::names(on_spot.iter().map(|member| &member.pod.key.name));
    let cause = format!("they run {pods}, and can all be reclaimed at once");
    let gist = Gist::new(Effect::OnSpot).because("too many of their members run on such nodes");
    let finding = Finding::about(group, Severity::Medium, FindingKind::Spot).in_short(gist);
    Some(Finding {
        remedy: remedy(replay, group, &on_spot, &format!("{key}={value}")).into(),
        domains: nodes.into_iter().cloned().collect(),
        ..finding.saying(&title, &cause, "")
    })
}

/// An affinity applies to all members, and leaves one pending whose volume reaches only spot nodes.
fn remedy(
    replay: &Replay<'_>,
    group: &GroupStanding<'_>,
    on_spot: &[&Member],
    label: &str,
) -> String {
    let view = replay.view;
    let key = replay.topology.zone_key();
    let needed = words::units(group, group.needed());
    let affinity =
        format!("use node affinity to keep at least {needed} off nodes labelled {label}");
    let labels = |node| &view.nodes().info(node).labels;
    let others = group.eligible.iter().filter(|node| spot_label(labels(*node)).is_none());
    let others: NodeSet = others.collect();
    if others.is_empty() {
        let there =
            if on_spot.iter().any(|it| it.pod.has_claims()) { " beside each volume" } else { "" };
        return format!("first add nodes without that risk{there}. Then {affinity}");
    }

    let tied = on_spot.iter().filter(|member| is_pinned(view, &member.pod, &others));
    let tied: Vec<&Member> = tied.copied().collect();
    let pods = words::names(tied.iter().map(|member| &member.pod.key.name));
    let is_local = |member: &&Member| {
        let volumes = view.volumes().shown();
        let claims = volumes.claims_of(&member.pod).flatten();
        claims.filter_map(|claim| volumes.volume(&claim.volume)).any(|volume| volume.is_local())
    };
    let zones = BTreeSet::from_iter(tied.iter().filter_map(|it| labels(it.node).get(key)));
    if tied.is_empty() {
        affinity
    } else if zones.is_empty() || tied.iter().any(is_local) {
        format!(
            "volumes tie {pods} to spot nodes, so an affinity would leave them pending. Move \
             members to other nodes one at a time, as the database's manual says. Only then \
             {affinity}"
        )
    } else {
        format!(
            "first add a node that is no spot node in {} {}, because volumes keep {pods} there. \
             Then {affinity}",
            words::level(key),
            words::names(zones)
        )
    }
}

fn spot_label(labels: &Labels) -> Option<(&'static str, &'static str)> {
    SPOT_LABELS.into_iter().find(|(key, value)| labels.get(key).is_some_and(|own| **own == **value))
}
