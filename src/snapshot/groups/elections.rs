//! Finds out whether the database of a member can promote a stale one.

use super::Group;
use crate::groups::{Definition, Election, Engine, Membership, Rule, is_set_of_arbiters};
use crate::snapshot::PodInfo;

impl Group {
    /// Whether a member that lacks writes can take over in this group. In doubt, it can.
    /// `membership` is that of `pod`, which need not be in the group yet.
    pub(crate) fn can_promote_stale(&self, pod: &PodInfo, membership: &Membership) -> bool {
        let definition = &membership.definition;
        let promotes = matches!(definition.rule, Rule::Promotion | Rule::MastersMajority);
        if definition.rule_is_guess || (definition.is_rule_of_policy && promotes) {
            return true;
        }
        match self.election(pod, membership) {
            // A majority keeps a stale member out only if each voter has the data.
            Some(Election::Majority) => {
                self.doubt_about_rule().is_some() || self.has_arbiter(membership)
            }
            election => election.is_none_or(Election::can_promote_stale),
        }
    }

    /// What the custom resource says, or else the preset, or else the engine.
    fn election(&self, pod: &PodInfo, membership: &Membership) -> Option<Election> {
        let terms = &membership.definition.terms;
        let declared = self.settings.as_ref().and_then(|settings| settings.election);
        declared.or(terms.election).or_else(|| {
            let software = pod.template.software.as_deref();
            let engine = pod.engine(&membership.definition)?;
            let workload = pod.parent().map_or("", |owner| &owner.name);
            Some(engine.election_of(
                software,
                &pod.labels,
                workload,
                membership.definition.packaging.as_deref(),
            ))
        })
    }

    fn has_arbiter(&self, membership: &Membership) -> bool {
        let mut sets = self.sets.keys().chain(self.pods().filter_map(|pod| pod.stateful_set()));
        self.count_arbiters(membership.definition.terms.counting) > 0
            || sets.any(|name| is_set_of_arbiters(name))
    }
}

impl PodInfo {
    /// The engine that the preset names, or else that of the image.
    pub(super) fn engine(&self, definition: &Definition) -> Option<&'static Engine> {
        let of_image = || self.template.software.as_ref()?.engine();
        definition.terms.engine.and_then(Engine::named).or_else(of_image)
    }
}
