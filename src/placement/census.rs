//! The one way in which reports get their groups.
//!
//! A report that builds its own list forgets something, such as the operator of a database, and
//! what is forgotten then reads as safe. So reports ask here, and correct nothing afterwards.

use std::collections::BTreeSet;

use super::{FailureDomains, GroupStanding, Promoters};
use crate::groups::GroupKey;
use crate::snapshot::{AbsentMembers, Overruled, View};

/// Which members count. The default is for decisions: the scheduler, the guard and repair.
#[derive(Debug, Default)]
pub(crate) struct Census {
    pub(super) purpose: Purpose,
    pub(super) absent: AbsentMembers,
    pub(super) overruled: Overruled,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// All members that have a node count as healthy.
    Placement,
    /// No member is new. They only look so: a simulation shows no claims, or places all at once.
    Simulation,
    /// A member without a volume can be new, and so no lost copy.
    #[default]
    Decision,
    /// So can a first pod that was never ready. Members without a pod count too.
    Report,
}

impl Census {
    pub(crate) fn of_report(view: &View<'_>, namespace: Option<&str>) -> Self {
        Self {
            purpose: Purpose::Report,
            absent: AbsentMembers::of(view.snapshot(), namespace),
            overruled: Overruled::of(view.snapshot(), namespace),
        }
    }

    pub(crate) fn of(purpose: Purpose) -> Self {
        Self { purpose, ..Self::default() }
    }

    /// The first `most` groups after the group `last`.
    pub(crate) fn keys<'k>(
        &'k self,
        view: &'k View<'_>,
        last: Option<&GroupKey>,
        most: usize,
    ) -> Vec<&'k GroupKey> {
        let known = view.snapshot().groups().after(last).map(|(key, _)| key);
        let all = known.take(most).chain(self.absent.after(last).take(most));
        BTreeSet::from_iter(all).into_iter().take(most).collect()
    }

    /// Judges those of these groups that reports show, with their operators.
    pub(super) fn groups<'a, 'k>(
        &self,
        view: &View<'a>,
        domains: &FailureDomains,
        promoters: &Promoters<'_>,
        keys: impl IntoIterator<Item = &'k GroupKey>,
    ) -> Vec<GroupStanding<'a>> {
        let keys = keys.into_iter().filter(|key| is_shown(view, key));
        let groups = keys.filter_map(|key| GroupStanding::counted(view, domains, key, self));
        let is_now = self.purpose != Purpose::Placement;
        groups.map(|group| if is_now { promoters.with_operator(group) } else { group }).collect()
    }
}

fn is_shown(view: &View<'_>, key: &GroupKey) -> bool {
    let snapshot = view.snapshot();
    let rendered = &snapshot.rendered;
    let is_of_input = snapshot.groups().get(key).is_none_or(|group| {
        (rendered.is_empty() || group.pods().any(|pod| rendered.contains(&pod.uid)))
            && (!snapshot.gaps.is_folder || group.resembles_database(key))
    });
    is_of_input
        && !snapshot.groups().is_left_out(key)
        && snapshot.selected.as_ref().is_none_or(|selected| selected.contains(&key.database()))
}
