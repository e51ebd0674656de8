//! What a finding about manifests has that one about a cluster has not: the files to edit.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::kinds::FindingKind;
use super::remedies::Remedies;
use super::report::Finding;
use crate::analysis::rendering::ChangedBudget;
use crate::api::ObjectMeta;
use crate::model::Place;
use crate::placement::{GroupStanding, ZONE, changed_by};
use crate::snapshot::PodInfo;
use crate::steps::{Step, without_changes};

impl Remedies<'_> {
    /// Gives the findings about a database its places. On example nodes, it also takes out the
    /// commands that change anything, because the files may not be what runs.
    pub(super) fn locate(&self, groups: &[GroupStanding<'_>], findings: &mut [Finding]) {
        if self.snapshot.rendered.is_empty() {
            return;
        }
        let budgets = ChangedBudget::by_group(&ChangedBudget::all(self.snapshot, groups));
        let groups: BTreeMap<_, _> = groups.iter().map(|it| (it.key.to_string(), it)).collect();
        let view = self.snapshot.view();
        let column = view.topology(&ZONE.into());
        let zones: BTreeSet<_> = column.domains().filter_map(|zone| column.value(zone)).collect();
        for finding in findings {
            if let Some(group) = finding.group.as_ref().and_then(|name| groups.get(name)) {
                let own = std::mem::take(&mut finding.places);
                let all = self.places(group, finding.remedy.resource.as_deref());
                finding.places = own.into_iter().chain(all).unique().collect_vec();
                // A blocked drain has its own, which leaves out copies that all block.
                if finding.kind != FindingKind::DrainBlocked {
                    let mut causes = std::mem::take(&mut finding.changed_by);
                    causes.extend(changed_by(self.snapshot, &group.key, &group.pods));
                    if matches!(
                        finding.kind,
                        FindingKind::NoBudget
                            | FindingKind::BudgetTooLoose
                            | FindingKind::DataInEmptyDir
                    ) {
                        let of_group = budgets.get(&group.key.to_string()).into_iter().flatten();
                        causes.extend(of_group.cloned());
                    }
                    finding.changed_by = causes.into_iter().unique().collect_vec();
                }
            }
            if self.snapshot.has_example_nodes() {
                let is_zone = |domain| zones.contains(domain);
                finding.is_of_example_zones |=
                    !finding.domains.is_empty() && finding.domains.iter().all(is_zone);
                let steps = self.printable(&finding.remedy.steps);
                finding.remedy = std::mem::take(&mut finding.remedy).with_steps(steps);
            }
        }
    }

    /// The steps, without the commands that change anything if the nodes are examples.
    pub(super) fn printable(&self, steps: &[Step]) -> Vec<Step> {
        if self.snapshot.has_example_nodes() { without_changes(steps) } else { steps.to_vec() }
    }

    /// The places of the objects that ask for the pods of a group. Those of `edited`, which is a
    /// kind and a name, come first.
    pub(super) fn places(&self, group: &GroupStanding<'_>, edited: Option<&str>) -> Vec<Place> {
        let mut objects = Vec::from_iter(group.pods.pods().flat_map(|pod| self.owners(pod)));
        // The pods of a Kafka belong to its node pools.
        if !group.pods.is_entry_point()
            && let Some(preset) = self.preset(group)
        {
            for it in preset.owner_kinds() {
                objects.push([it.kind.to_string(), group.key.cluster.to_string()]);
            }
        }
        objects.sort_by_key(|object| edited != Some(&object.join(" ")));
        self.places_of(&group.key.namespace, objects)
    }

    /// The places of some budgets, and of the objects that ask for some pods.
    pub(super) fn places_of_pods<'p>(
        &self,
        budgets: impl Iterator<Item = &'p ObjectMeta>,
        pods: impl Iterator<Item = &'p PodInfo>,
    ) -> Vec<Place> {
        let gaps = &self.snapshot.gaps;
        let budgets =
            budgets.flat_map(|it| gaps.places_of("PodDisruptionBudget", &it.namespace, &it.name));
        let owners = pods.flat_map(|pod| self.places_of(&pod.key.namespace, self.owners(pod)));
        budgets.cloned().chain(owners).unique().collect_vec()
    }

    fn places_of(&self, namespace: &str, objects: Vec<[String; 2]>) -> Vec<Place> {
        let gaps = &self.snapshot.gaps;
        let all = objects.iter().flat_map(|[kind, name]| gaps.places_of(kind, namespace, name));
        all.cloned().unique().collect_vec()
    }

    /// The kinds and names of the owners of a pod.
    fn owners(&self, pod: &PodInfo) -> Vec<[String; 2]> {
        let owners = self.snapshot.groups().owners(pod);
        let owners = owners.iter().map(|owner| [&*owner.kind, &*owner.name]);
        let all = owners.chain(pod.deployment().map(|name| ["Deployment", name]));
        all.map(|object| object.map(str::to_owned)).collect()
    }
}
