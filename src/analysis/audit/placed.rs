//! Writes the text of the event for a member that was placed in a domain whose failure stops its
//! database. The text uses the same wording as the audit.

use super::remedies::Remedies;
use super::words;
use crate::groups::Preset;
use crate::model::Str;
use crate::placement::{DomainMembers, FailureDomains, GroupStanding, LevelStanding};
use crate::snapshot::View;
use crate::steps::{Command, sentence};

/// A level, such as zones, at which the failure of a member's domain would stop its database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StoppingLevel {
    /// The node label that defines the level, such as `topology.kubernetes.io/zone`.
    pub level: Str,
    /// A sentence that names the group, the domain whose failure stops it, and the remedy.
    pub text: String,
}

/// Returns the levels at which a placed pod is unsafe: its domain there has more members of one of
/// its groups than that group can lose.
pub(crate) fn degraded(
    view: &View<'_>,
    domains: &FailureDomains,
    presets: &[Preset],
    uid: &str,
) -> Vec<StoppingLevel> {
    let placed = (view.snapshot().pod(uid), view.snapshot().node_of(uid));
    let (Some(pod), Some(node)) = placed else {
        return Vec::new();
    };
    let mut found = Vec::new();
    for membership in view.memberships(pod).iter().filter(|membership| membership.voter) {
        let Some(group) = GroupStanding::of(view, domains, &membership.key) else { continue };
        for level in group.degraded() {
            let domain = domains.level(&level.key).and_then(|level| level.domain(node));
            let there = domain.and_then(|domain| level.members_in(domain));
            if let Some(there) = there.filter(|there| there.members > group.units.tolerance) {
                let remedies = Remedies::new(presets, &[], view.snapshot(), domains);
                let text = text(&group, level, there, &remedies);
                found.push(StoppingLevel { level: level.key.clone(), text });
            }
        }
    }
    found
}

fn text(
    group: &GroupStanding<'_>,
    level: &LevelStanding,
    there: &DomainMembers,
    remedies: &Remedies<'_>,
) -> String {
    let word = words::level(&level.key);
    let (why, remedy) = match level.quota.feasible {
        false => (
            format!("no placement helps with {}", words::levels(&level.key, level.domains)),
            remedies.feasible(group, &level.key, level.domains).outline(),
        ),
        true => (format!("no node of another {word} took the pod"), {
            let plan = Command::quorate("plan").namespace(&group.key.namespace);
            format!("get the steps from {plan}")
        }),
    };
    format!(
        "{} stops if {word} {} fails, which has {}. {} {} {}",
        group.key,
        there.name,
        words::share(group, there.members),
        sentence(&words::rule(group)),
        sentence(&why),
        sentence(&remedy),
    )
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::groups::Catalogue;
    use crate::placement::{Topology, ZONE};
    use crate::snapshot::{NodeInfo, PodInfo, Snapshot};
    use crate::testing::{node, pod};

    const PART: &str = "name: voters, cluster: cluster, rack: rack, rule: majority, why: raft, \
        remedy: {replicas: spec.members}";

    /// Places `members`, each given as its node and rack, and checks a part of each event for the
    /// last one. The first letter of a node's name is its zone.
    fn check(nodes: &[&str], members: &[(&str, Option<&str>)], expected: &[&str]) {
        let preset = crate::testing::preset(PART);
        let mut snapshot = Snapshot::default();
        for name in nodes {
            let zone = format!("zone-{}", &name[..1]);
            let labels = [(ZONE, &*zone), ("kubernetes.io/hostname", name)];
            snapshot.set_node(NodeInfo::new(&node(name).labels(&labels).build()));
        }
        let catalogue = Catalogue::new(std::slice::from_ref(&preset)).unwrap();
        snapshot.set_catalogue(Some(catalogue));
        let mut last = Str::default();
        for (number, (node, rack)) in members.iter().enumerate() {
            let mut labels = vec![("app", "db"), ("cluster", "orders")];
            labels.extend(rack.map(|rack| ("rack", rack)));
            let pod = pod(&format!("orders-{number}")).labels(&labels).build();
            last = pod.metadata.uid.clone();
            snapshot.place(Arc::new(PodInfo::new(&pod)), &(*node).into());
        }
        let view = snapshot.view();
        let domains = FailureDomains::of(&view, &Topology::default());
        let found = degraded(&view, &domains, &[preset], &last);
        let texts: Vec<&str> = found.iter().map(|one| &*one.text).collect();
        assert_eq!(texts.len(), expected.len(), "{texts:?}");
        assert!(texts.iter().zip(expected).all(|(text, part)| text.contains(part)), "{texts:?}");
    }

    #[test]
    fn an_event_names_the_domain_that_stops_the_database_and_what_would_help() {
        let two_zones = ["a1", "a2", "b1"];
        check(&two_zones, &[("a1", None), ("b1", None), ("a2", None)], &["1 more zone"]);
        check(
            &["a1", "a2", "b1", "b2", "c1"],
            &[("a1", None), ("b1", None), ("c1", None), ("b2", None)],
            &["5 members"],
        );
        // Zone c is free, but was not used: another scheduler placed the pod, or a filter refused
        // c1.
        check(
            &["a1", "a2", "b1", "c1"],
            &[("a1", None), ("b1", None), ("a2", None)],
            &["quorate plan --namespace default"],
        );
    }

    #[test]
    fn a_well_placed_member_has_no_event_and_members_of_one_rack_count_once() {
        let nodes = ["a1", "a2", "b1", "c1"];
        check(&nodes, &[("a1", None), ("b1", None), ("c1", None)], &[]);
        // The last member gets no event. A failure of zone a stops the database, but that member is
        // in zone b.
        check(&["a1", "a2", "b1"], &[("a1", None), ("a2", None), ("b1", None)], &[]);
        let racks =
            |last| [("a1", Some("r1")), ("b1", Some("r2")), ("c1", Some("r3")), ("a2", Some(last))];
        check(&nodes, &racks("r1"), &[]);
        check(&nodes, &racks("r2"), &["2 of the 3 racks"]);
        check(&nodes, &[("a1", None)], &[]);
    }
}
