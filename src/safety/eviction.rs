//! The rule of the eviction guard. `what-if drain` applies it too.

use std::collections::BTreeSet;

use crate::groups::admission::BREAK_GLASS_LABEL;
use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding, Health, Serves, State};
use crate::snapshot::{PodInfo, View};

/// The pods of Quorate have this label with `enabled` if they run the guard. Namespaces opt out
/// with `disabled`.
pub(crate) const GUARD_LABEL: &str = "quorate.dev/eviction-guard";

/// The answer to an eviction, from the mildest to the strictest.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Ruling {
    Pass,
    /// A database may stop, but waiting would not help or is not justified.
    Warn(String),
    Refuse(String),
}

/// Whether the guard is asked about a pod.
pub(crate) fn is_guarded(view: &View<'_>, pod: &PodInfo) -> bool {
    let opt_out = view.namespace_labels(&pod.key.namespace).get(GUARD_LABEL).cloned();
    opt_out.as_deref() != Some("disabled") && !pod.labels.contains_key(BREAK_GLASS_LABEL)
}

/// Whether a pod may be evicted while the pods with the uids in `leaving` are on their way out.
pub(crate) fn rule_on_eviction(
    view: &View<'_>,
    domains: &FailureDomains,
    pod: &PodInfo,
    leaving: &BTreeSet<Str>,
) -> Ruling {
    let Some(node) = view.snapshot().node_of(&pod.uid) else { return Ruling::Pass };
    let memberships = view.memberships(pod);
    let groups =
        memberships.iter().filter_map(|member| GroupStanding::of(view, domains, &member.key));

    let rulings = groups.map(|group| match Health::of(view, pod, node) {
        Health::Down(reason) => Ruling::Warn(format!("this member of {} is {reason}", group.key)),
        _ => rule_for_group(view, domains, &group, pod, leaving),
    });
    rulings.max().unwrap_or(Ruling::Pass)
}

fn rule_for_group(
    view: &View<'_>,
    domains: &FailureDomains,
    group: &GroupStanding<'_>,
    pod: &PodInfo,
    leaving: &BTreeSet<Str>,
) -> Ruling {
    // The scheduler counts a member on its node from the decision on, long before it runs.
    // A bound pod looks healthy until the first report of its kubelet, but is still Pending.
    let unstarted = group.needed_voters().filter(|member| {
        member.pod.node_name.is_empty() || (member.pod.starting && !member.pod.ready)
    });
    let mut lost = leaving.clone();
    lost.extend(unstarted.map(|member| member.pod.uid.clone()));
    lost.remove(&pod.uid);
    let before = group.serves_without(State::Now, &lost);
    lost.insert(pod.uid.clone());

    let name = &group.key;
    let is_voter = group.pods.voters().any(|member| member.pod.uid == pod.uid);
    let after = group.serves_without(State::Now, &lost);
    match &after {
        Serves::Yes => return Ruling::Pass,
        unchanged if !is_voter && *unchanged == before => return Ruling::Pass,
        Serves::Unknown(gap) => return Ruling::Warn(format!("{name} may stop: {gap}")),
        Serves::No(_) => {}
    }

    let alone = BTreeSet::from([pod.uid.clone()]);
    let healthy = GroupStanding::in_state(view, domains, name, State::Placement);
    if healthy.is_some_and(|healthy| healthy.serves_without(State::Placement, &alone).is_no()) {
        Ruling::Warn(format!("{name} stops until this pod runs again: it cannot do without it"))
    } else if group.definition.rule_is_guess {
        Ruling::Warn(format!("{name} may stop, but its rule is a guess: a PlacementPolicy sets it"))
    } else {
        Ruling::Refuse(format!("{name} would stop without {}: {after}", pod.key.name))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::api::{Format, decode};
    use crate::groups::built_in_catalogue;
    use crate::placement::Topology;
    use crate::snapshot::Snapshot;

    /// The ruling on `db-0`. Each letter is a member: ready, not ready, leaving, just assumed, or
    /// just bound.
    fn ruling(members: &str, has_policy: bool) -> Ruling {
        let size = members.len();
        let mut text = format!(
            "kind: Node\nmetadata: {{name: n1}}\n---\napiVersion: apps/v1\nkind: StatefulSet\n\
             metadata: {{name: db, uid: set}}\nspec: {{replicas: {size}}}\n"
        );
        if has_policy {
            text += "---\nkind: PlacementPolicy\nmetadata: {name: db}\n\
                     spec: {selector: {matchLabels: {app: db}}, rule: majority}\n";
        }
        for (index, state) in members.chars().enumerate() {
            let ready = if state == 'n' { "False" } else { "True" };
            let status = match state {
                'b' => "{phase: Pending}".to_owned(),
                _ => format!("{{conditions: [{{type: Ready, status: '{ready}'}}]}}"),
            };
            text += &format!(
                "---\nkind: Pod\nmetadata:\n  name: db-{index}\n  uid: u{index}\n  \
                 labels: {{app: db}}\n  \
                 ownerReferences: [{{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: set, \
                 controller: true}}]\nspec:\n  nodeName: n1\n  \
                 volumes: [{{name: data, persistentVolumeClaim: {{claimName: data-db-{index}}}}}]\n\
                 status: {status}\n"
            );
        }

        let objects = decode(&text, Format::Yaml).unwrap();
        let mut snapshot = Snapshot::from_objects(&objects, Some(built_in_catalogue()));
        if let Some(index) = members.find('a') {
            snapshot
                .place(Arc::new(PodInfo::new(&objects.pods[index].created_again())), &"n1".into());
        }
        let view = snapshot.view();
        let leaving = members.match_indices('l').map(|(index, _)| format!("u{index}").into());
        let domains = FailureDomains::of(&view, &Topology::default());
        rule_on_eviction(&view, &domains, snapshot.pod("u0").unwrap(), &leaving.collect())
    }

    #[test]
    fn an_eviction_is_refused_only_if_waiting_protects_a_known_quorum() {
        assert_eq!(ruling("rrr", true), Ruling::Pass);
        assert_eq!(ruling("lrr", true), Ruling::Pass);
        assert_eq!(ruling("rlrrr", true), Ruling::Pass);
        for members in ["rnr", "rlr", "rar", "rbr", "rnn", "rlnrr"] {
            assert!(matches!(ruling(members, true), Ruling::Refuse(_)), "{members}");
        }

        for (members, has_policy, expected) in [
            ("nnr", true, "is not ready"),
            ("rr", true, "cannot do without"),
            ("rnr", false, "may stop"),
        ] {
            let found = ruling(members, has_policy);
            assert!(matches!(&found, Ruling::Warn(text) if text.contains(expected)), "{found:?}");
        }
    }
}
