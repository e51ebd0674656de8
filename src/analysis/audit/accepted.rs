//! Findings that people have accepted, each with a reason, so that a check in CI can pass.

use std::collections::BTreeMap;

use super::report::{Accepted, Finding};
use crate::api::{ACCEPT, CustomResource, Object, StatefulSet};
use crate::model::{PodKey, Str};
use crate::placement::{GroupStanding, MapHealth};
use crate::snapshot::Snapshot;

/// The databases whose findings users have accepted, each with the reason that they gave.
#[derive(Clone, Debug, Default)]
pub struct Acceptances {
    /// The reasons, keyed by `namespace/database`, or by `namespace/database/part` if only the
    /// findings about one part are accepted.
    pub(super) named: BTreeMap<String, Str>,
    /// The reasons from `ACCEPT` annotations, by the kind and name of the annotated object.
    annotated: BTreeMap<(Str, PodKey), Str>,
}

impl Acceptances {
    pub(crate) fn new(
        named: BTreeMap<String, Str>,
        custom_resources: &[CustomResource],
        stateful_sets: &[StatefulSet],
    ) -> Self {
        let custom = custom_resources.iter().map(|one| (one.kind.clone(), one.meta()));
        let sets = stateful_sets.iter().map(|one| (StatefulSet::KIND.into(), one.meta()));
        let annotated = custom.chain(sets).filter_map(|(kind, meta)| {
            let object = PodKey::new(meta.namespace.clone(), meta.name.clone());
            Some(((kind, object), meta.annotations.get(ACCEPT)?.clone()))
        });
        Self { named, annotated: annotated.collect() }
    }

    /// What the annotations in a cluster accept. The daemon has no file of accepted findings.
    pub(crate) fn annotated_in(snapshot: &Snapshot) -> Self {
        Self { named: BTreeMap::new(), annotated: snapshot.groups().acceptances().collect() }
    }

    /// Returns the reason why users have accepted the findings about this group, if they have.
    pub(crate) fn reason(&self, snapshot: &Snapshot, group: &GroupStanding<'_>) -> Option<&Str> {
        self.find(snapshot, group, true)
    }

    fn find(
        &self,
        snapshot: &Snapshot,
        group: &GroupStanding<'_>,
        with_annotations: bool,
    ) -> Option<&Str> {
        let key = &group.key;
        let cluster = key.database();
        let pooler = key.part.starts_with("pooler/").then(|| format!("{cluster}/pooler"));
        let names = [Some(key.to_string()), pooler, Some(cluster)];
        let named = names.iter().flatten().find_map(|name| self.named.get(name));
        named.or_else(|| {
            let annotation = |kind: &Str, name: &Str| {
                self.annotated
                    .get(&(kind.clone(), PodKey::new(key.namespace.clone(), name.clone())))
            };
            // A file of accepted findings may name a StatefulSet instead of the database that the
            // StatefulSet is part of, as older files do. If no preset describes the database, such
            // a name accepts the findings too.
            let of_set = |name: &Str| self.named.get(&format!("{}/{name}", key.namespace));
            let is_by_image = key.preset.is_empty();

            let placed = group.voters().first().map(|member| &member.pod);
            let owners = match placed.or_else(|| group.pods.pods().next()) {
                Some(pod) => snapshot.groups().owners(pod),
                None => snapshot.groups().with_owners(&group.pods.absence.as_ref()?.asker),
            };
            owners.into_iter().find_map(|owner| {
                let named = if is_by_image { of_set(&owner.name) } else { None };
                if with_annotations {
                    annotation(&owner.kind, &owner.name).or(named)
                } else {
                    named
                }
            })
        })
    }

    /// Removes the accepted findings from `findings`, and returns them with their reasons. As in
    /// the alerts, an annotation accepts no outage: it was written long before, for a weakness.
    pub(super) fn take(
        &self,
        snapshot: &Snapshot,
        groups: &[GroupStanding<'_>],
        health: &MapHealth,
        findings: &mut Vec<Finding>,
    ) -> Vec<Accepted> {
        if self.named.is_empty() && self.annotated.is_empty() {
            return Vec::new();
        }
        let by_name = BTreeMap::from_iter(groups.iter().map(|it| (it.key.to_string(), it)));
        let reason = |finding: &Finding| {
            let group = by_name.get(finding.group.as_ref()?)?;
            self.find(snapshot, group, !finding.is_outage(health)).cloned()
        };
        let accepted = findings.extract_if(.., |finding| reason(finding).is_some());
        let accepted: Vec<Finding> = accepted.collect();
        let accepted = accepted.into_iter();
        accepted
            .filter_map(|finding| Some(Accepted { reason: reason(&finding)?, finding }))
            .collect()
    }
}
