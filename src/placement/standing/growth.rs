//! What members that have no data yet mean for the verdict on a group.
//!
//! An Elasticsearch that grows from three data nodes to five lacks two, and can lose only one. Yet
//! it serves. But an etcd counts a member as soon as somebody has added it, so the answer is not
//! yes either. A stop is therefore certain only if the group would also stop at its old size.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use super::GroupStanding;
use crate::groups::Definition;
use crate::model::Str;
use crate::placement::{FailureDomains, Gap, Purpose, State};
use crate::snapshot::View;

impl<'a> GroupStanding<'a> {
    /// Judges the group again without its new members, and keeps the result if it is better.
    pub(super) fn note_growth(
        &mut self,
        view: &View<'a>,
        domains: &FailureDomains,
        purpose: Purpose,
    ) {
        if self.availability.lost == 0
            || matches!(purpose, Purpose::Placement | Purpose::Simulation)
        {
            return;
        }
        // Two rebuilt members of three look like two first pods. So these count as new only if the
        // old members alone can spare one.
        let first = (purpose == Purpose::Report).then(|| self.before_growth(view, domains, true));
        let old = first.flatten().filter(Self::is_tolerant);
        if let Some(old) = old.or_else(|| self.before_growth(view, domains, false)) {
            self.gaps.push(Gap::NewMembers(self.size - old.size));
            self.established = Some(Box::new(old));
        }
    }

    fn before_growth(
        &self,
        view: &View<'a>,
        domains: &FailureDomains,
        counts_first_pods: bool,
    ) -> Option<Self> {
        let snapshot = view.snapshot();
        let old =
            snapshot.established(&self.key, &self.pods, &self.definition, counts_first_pods)?;
        let definition =
            Arc::new(Definition { desired_size: Some(old.size), ..(*self.definition).clone() });
        let group = Cow::Owned(old.group);
        let standing = Self::of_group(view, domains, &self.key, group, definition, State::Now);

        // Without volumes, two lost members of three look like the growth of a single one. A loss
        // is far more common, so the doubt then only keeps a larger database from counting as down.
        let is_better = if self.lacks_units() {
            (old.has_volumes || standing.is_tolerant())
                && !standing.holds_without(State::Now, &BTreeSet::new()).is_no()
        } else {
            old.has_volumes && standing.tolerance > self.tolerance
        };
        is_better.then_some(standing)
    }

    /// The gap, if only new members prove that the group stops without these pods.
    pub(in crate::placement) fn growth_excuses(&self, uids: &BTreeSet<Str>) -> Option<Gap> {
        let old = self.established.as_ref()?;
        let holds = !old.holds_without(State::Now, uids).is_no();
        holds.then(|| Gap::NewMembers(self.size - old.size))
    }
}
