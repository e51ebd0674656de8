//! The cluster as it would be if Quorate had placed the members that the shadow has seen.

use std::collections::{BTreeMap, BTreeSet};

use super::choice::{Choice, Safer};
use crate::analysis::verdict::{Verdict, unknown_databases};
use crate::cache::Cache;
use crate::model::{PodKey, Str};
use crate::placement::{FailureDomains, GroupStanding, Rating, State, Stops};
use crate::plugins::has_volume;
use crate::snapshot::{Overlay, View};

/// The most members for which Quorate's choice is remembered. Further members count as being on
/// their real nodes for both schedulers.
const MEMBERS_MAX: usize = 1000;

/// The node that Quorate would have chosen for each member. Each choice assumes that the earlier
/// members are on the nodes that Quorate chose for them.
#[derive(Debug, Default)]
pub(super) struct Members {
    nodes: BTreeMap<PodKey, Str>,
    /// The members for which Quorate's node is not known, because they fit nowhere, or because
    /// Quorate would first have preempted or waited.
    untried: BTreeSet<PodKey>,
}

/// How many databases the failure of one domain would stop, as they are placed and as Quorate would
/// have placed them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Risk {
    /// The number of databases that are compared: those that have all their members, can lose one,
    /// and had a member bound while shadow mode was watching.
    pub databases: usize,
    pub as_placed: usize,
    pub with_quorate: usize,
    /// The number of databases left out of `with_quorate`, because no safe node had room for a
    /// member.
    pub untried: usize,
    /// The number of databases about which a fact is missing. They may be at risk without being
    /// counted in `as_placed` or `with_quorate`.
    pub unknown: usize,
}

impl Members {
    pub(super) fn place(&mut self, choice: &Choice<'_>, view: &View<'_>, cache: &Cache) {
        let key = &choice.pod.key;
        // Keep Quorate's earlier choice for a restarted member, because its volume would have tied
        // it there.
        if choice.new_claims.is_empty()
            && has_volume(choice.pod, view)
            && self.nodes.contains_key(key)
        {
            return;
        }

        self.nodes.remove(key);
        self.untried.remove(key);
        if self.nodes.len() >= MEMBERS_MAX {
            self.nodes.retain(|member, _| cache.pod_named(member).is_some());
            self.untried.retain(|member| self.nodes.contains_key(member));
        }
        if self.nodes.len() < MEMBERS_MAX {
            let decided = choice.decide(&view.with(self.moved(view, cache)));
            if decided.is_none_or(|(_, safer)| safer == Safer::Untried) {
                self.untried.insert(key.clone());
            }
            let node = decided.map_or(choice.actual, |(node, _)| node);
            self.nodes.insert(key.clone(), view.nodes().name(node).clone());
        }
    }

    pub(super) fn risk(&self, cache: &Cache, domains: &FailureDomains) -> Risk {
        let real = cache.snapshot.view();
        let ours = real.with(self.moved(&real, cache));
        let pods = self.nodes.keys().filter_map(|key| cache.pod_named(key));
        let groups: BTreeSet<_> =
            pods.flat_map(|pod| real.memberships(pod)).map(|membership| membership.key).collect();

        let standings = |view, state| {
            let all =
                groups.iter().filter_map(|key| GroupStanding::in_state(view, domains, key, state));
            all.filter(|group| group.placed >= group.size && group.is_tolerant())
                .collect::<Vec<_>>()
        };
        let as_placed = Verdict::of_groups(&standings(&real, State::Placement), domains);

        // Count an at-risk database as `untried` only if Quorate might have made it safe by waiting
        // or preempting for a member. That excludes a database for which no placement is safe, as
        // in a cluster with two zones.
        let is_open = |group: &GroupStanding<'_>| {
            let is_untried = |part: &GroupStanding<'_>| {
                part.pods.voters().any(|member| self.untried.contains(&member.pod.key))
            };
            Stops::of(group, domains).possible().all(|it| it.is_avoidable && is_untried(it.short))
        };
        let (open, tried): (Vec<_>, Vec<_>) =
            standings(&ours, State::Placement).into_iter().partition(is_open);
        let [mut untried, with_quorate] =
            [open, tried].map(|all| Verdict::of_groups(&all, domains).rated(&[Rating::AtRisk]));
        untried.retain(|database| !with_quorate.contains(database));
        Risk {
            databases: as_placed.databases(),
            as_placed: as_placed.rated(&[Rating::AtRisk]).len(),
            with_quorate: with_quorate.len(),
            untried: untried.len(),
            unknown: unknown_databases(&real, domains, &standings(&real, State::Now)).len(),
        }
    }

    /// Returns an overlay that moves the members in `view` to the nodes that Quorate has chosen for
    /// them.
    fn moved(&self, view: &View<'_>, cache: &Cache) -> Overlay {
        let snapshot = &cache.snapshot;
        let absent: BTreeSet<&Str> = view.changes().map(|(pod, ..)| &pod.uid).collect();
        let mut moved = Overlay::default();
        for (key, name) in &self.nodes {
            if let Some(pod) = cache.pod_named(key).and_then(|pod| snapshot.pod(&pod.uid))
                && let Some(node) = snapshot.node(name).and_then(|_| snapshot.nodes().find(name))
                && pod.node_name != *name
                && !absent.contains(&pod.uid)
            {
                moved.removed.insert(pod.uid.clone());
                moved.added.push((pod.clone(), node));
            }
        }
        moved
    }
}
