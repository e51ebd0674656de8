//! Divides the zones among the members of a database that ask for nodes at the same time.
//!
//! If two members both asked for "b or c", the autoscaler could add both nodes to b. So members
//! pick a zone in turn, each as if the earlier members already ran in the zones they picked. The
//! remaining zones are then distributed among them, so that the autoscaler keeps a choice.

use std::collections::{BTreeMap, BTreeSet};

use crate::groups::Membership;
use crate::model::Str;
use crate::placement::{UnitKind, Units};
use crate::plugins::growth::{OTHER_ZONE, zone_of};
use crate::snapshot::{PodInfo, View};

/// A database's voting members (or racks) in each zone, excluding the member that asks for a node.
#[derive(Clone, Debug)]
pub(super) struct Occupancy {
    /// The requesting member's name, or its rack's name if the database tolerates failures by rack.
    own: Str,
    others: BTreeMap<Str, BTreeSet<Str>>,
    /// The most voters or racks that a zone can safely have.
    limit: usize,
}

/// A member that needs zones assigned to its placeholder.
pub(super) struct Applicant<'a> {
    pub occupancy: Occupancy,
    pub candidates: &'a BTreeSet<Str>,
    /// The zones for which the member has asked without getting a node.
    pub given_up: &'a BTreeSet<Str>,
    /// The zones last assigned to the member. An autoscaler might already be adding a node there.
    pub previous: &'a [Str],
    /// Whether a node in an unsafe zone also helps the member.
    pub takes_any_zone: bool,
}

/// How useful a node in a zone would be, the best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Prospect {
    Safe,
    Unknown,
    Crowded,
    GivenUp,
}

impl Occupancy {
    pub(super) fn of(pod: &PodInfo, membership: &Membership, view: &View<'_>) -> Self {
        let group = view.group_to_join(pod, membership);
        let units = Units::beside(&pod.uid, membership, &group);
        let name = |membership: &Membership| match units.kind {
            UnitKind::Racks => membership.rack.clone().unwrap_or_default(),
            UnitKind::Voters | UnitKind::Hosts => membership.member.clone(),
        };
        let mut others: BTreeMap<Str, BTreeSet<Str>> = BTreeMap::new();
        for other in group.voters().filter(|other| other.pod.key != pod.key) {
            others.entry(zone_of(other.node, view)).or_default().insert(name(&other.membership));
        }
        let limit = units.tolerance.min(membership.definition.max_members.unwrap_or(u32::MAX));
        Self { own: name(membership), others, limit: limit.max(1) as usize }
    }

    pub(super) fn is_crowded(&self, zone: &Str) -> bool {
        self.count(zone).is_some_and(|count| count >= self.limit)
    }

    /// The number of other voters or racks in `zone`. None if the member's rack is already there.
    fn count(&self, zone: &Str) -> Option<usize> {
        let there = self.others.get(zone);
        (!there.is_some_and(|names| names.contains(&self.own)))
            .then(|| there.map_or(0, BTreeSet::len))
    }
}

impl Applicant<'_> {
    /// How useful a new node in `zone` would be to the member. None if it would not help.
    fn prospect(&self, zone: &Str) -> Option<Prospect> {
        let is_crowded = zone != OTHER_ZONE && self.occupancy.is_crowded(zone);
        let prospect = match is_crowded {
            _ if self.given_up.contains(zone) => Prospect::GivenUp,
            _ if zone == OTHER_ZONE => Prospect::Unknown,
            true => Prospect::Crowded,
            false => Prospect::Safe,
        };
        (self.candidates.contains(zone) && (self.takes_any_zone || !is_crowded)).then_some(prospect)
    }

    /// The first zone last assigned to the member, unless it is now unsafe or has yielded no node.
    fn kept_zone(&self) -> Option<&Str> {
        let is_good =
            |zone: &&Str| matches!(self.prospect(zone), Some(Prospect::Safe | Prospect::Unknown));
        self.previous.first().filter(is_good)
    }

    fn best_zone(&self) -> Option<Str> {
        let ranked = self.candidates.iter().filter_map(|zone| {
            let is_new = self.kept_zone() != Some(zone);
            let place = self.previous.iter().position(|old| old == zone).unwrap_or(usize::MAX);
            Some((self.prospect(zone)?, is_new, self.occupancy.count(zone), place, zone))
        });
        let (prospect, .., zone) = ranked.min()?;
        // Let only one member at a time request "any other zone", or two could get the same zone.
        (prospect != Prospect::Unknown || !self.occupancy.others.contains_key(zone))
            .then(|| zone.clone())
    }

    /// Whether to allow `zone` too: it is safe and no fuller than `first`, or was tried in vain.
    fn also_takes(&self, zone: &Str, first: &Str) -> bool {
        match self.prospect(zone) {
            Some(Prospect::GivenUp) => true,
            Some(Prospect::Safe) => self.occupancy.count(zone) <= self.occupancy.count(first),
            _ => false,
        }
    }
}

/// Returns each applicant's zones (none if no node helps), starting with the zone that it picked.
pub(super) fn divide(mut applicants: Vec<Applicant<'_>>) -> Vec<Vec<Str>> {
    let mut shares = vec![Vec::new(); applicants.len()];
    let mut order: Vec<usize> = (0..applicants.len()).collect();
    order.sort_by_cached_key(|index| {
        (applicants[*index].candidates.len(), applicants[*index].kept_zone().is_none())
    });
    for (turn, index) in order.iter().enumerate() {
        let Some(zone) = applicants[*index].best_zone() else { continue };
        let name = applicants[*index].occupancy.own.clone();
        for later in &order[turn + 1..] {
            let others = &mut applicants[*later].occupancy.others;
            others.entry(zone.clone()).or_default().insert(name.clone());
        }
        shares[*index].push(zone);
    }

    let mut left: BTreeSet<&Str> = applicants.iter().flat_map(|member| member.candidates).collect();
    left.retain(|zone| shares.iter().all(|share| share.first() != Some(zone)));
    for zone in left {
        let takers = applicants.iter().zip(&mut shares).filter(|(member, share)| {
            share.first().is_some_and(|first| member.also_takes(zone, first))
        });
        // Prefer the member that had this zone, then a member whose old zone is no longer safe. So
        // if member A took B's new node, B gets the zone in which a node was ordered for A.
        let taker = takers.min_by_key(|(member, share)| {
            let has_all =
                member.previous.iter().all(|old| member.prospect(old) == Some(Prospect::Safe));
            (!member.previous.contains(zone), has_all, share.len())
        });
        taker.into_iter().for_each(|(_, share)| share.push(zone.clone()));
    }
    shares
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks `divide`. Each letter is a zone, and each member is `candidates/previous/given up`.
    /// `limit` is the most members per zone, and `placed` lists the zones of running members.
    #[track_caller]
    fn check(
        placed: &str,
        limit: usize,
        takes_any_zone: bool,
        members: &[&str],
        expected: &[&str],
    ) {
        let zones =
            |text: &str| -> Vec<Str> { text.chars().map(|zone| zone.to_string().into()).collect() };
        let mut others: BTreeMap<Str, BTreeSet<Str>> = BTreeMap::new();
        for (index, zone) in zones(placed).into_iter().enumerate() {
            others.entry(zone).or_default().insert(format!("placed-{index}").into());
        }
        let parts = members.iter().map(|member| {
            let part = |index| zones(member.split('/').nth(index).unwrap_or(""));
            (BTreeSet::from_iter(part(0)), part(1), BTreeSet::from_iter(part(2)))
        });
        let parts: Vec<_> = parts.collect();
        let applicants =
            parts.iter().enumerate().map(|(index, (candidates, previous, given_up))| {
                let occupancy =
                    Occupancy { own: index.to_string().into(), others: others.clone(), limit };
                Applicant { occupancy, candidates, given_up, previous, takes_any_zone }
            });
        let shares: Vec<String> =
            divide(applicants.collect()).iter().map(|share| share.concat()).collect();
        assert_eq!(shares, expected);
    }

    #[test]
    fn no_zone_gets_more_requests_than_it_takes_members() {
        check("a", 1, false, &["bc", "bc"], &["b", "c"]);
        check("a", 1, false, &["bc", "b"], &["c", "b"]);
        check("a", 1, false, &["b", "b"], &["b", ""]);
        check("a", 1, false, &["bcd", "bcd"], &["bd", "c"]);
        check("", 2, true, &["abc"; 5], &["a", "b", "c", "a", "b"]);
        check("", 1, true, &["ab"; 3], &["a", "b", "a"]);
        check("a", 1, true, &["a*", "a*"], &["*", ""]);
    }

    #[test]
    fn a_member_keeps_its_zone_until_that_is_taken_or_refused() {
        check("", 1, true, &["abc", "abc/a"], &["bc", "a"]);
        check("a", 1, true, &["abc/a", "abc/b"], &["c", "b"]);
        check("d", 1, true, &["abcd/c", "abcd/ad"], &["c", "ab"]);
        check("a", 1, false, &["bcd/bd", "bcd/c/c"], &["b", "dc"]);
        check("ab", 1, false, &["c/c/c"], &["c"]);
        check("ab", 1, true, &["abc/c/c"], &["ac"]);
    }
}
