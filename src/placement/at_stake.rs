//! The levels at which the place of one more member can change the verdict.
//!
//! Once rack-aware Kafka has brokers in three zones, each zone has one copy of a partition. Two
//! brokers on one host then take no second copy with them. A filter that still kept them apart
//! would overrule the user's wishes, and make members wait, for no gain.

use std::collections::BTreeSet;

use super::units::{number, racks_to_spare};
use super::{FailureDomains, LevelDomains, levels_of};
use crate::api::Mode;
use crate::groups::{Definition, Rule};
use crate::snapshot::Group;

/// [`levels_of`] for the pod with this uid, without the levels inside a domain that has one copy.
/// A level stays if a policy requires it by name, or limits its members.
pub(crate) fn levels_at_stake<'a>(
    pod: &str,
    group: &Group,
    definition: &Definition,
    domains: &'a FailureDomains,
) -> Vec<(&'a LevelDomains, Mode)> {
    let mut levels = levels_of(definition, domains);
    let Some(racks) = level_of_copies(pod, group, definition, domains) else { return levels };
    let narrower = || domains.levels.iter().skip_while(|level| level.key != racks.key).skip(1);
    levels.retain(|(level, _)| {
        definition.max_members.is_some()
            || definition.level_rule(&level.key).is_some_and(|rule| rule.mode == Mode::Required)
            || narrower().all(|inner| inner.key != level.key)
    });
    levels
}

/// The level by which the database keeps its copies apart, if the other members are in enough of
/// its domains to lose one.
fn level_of_copies<'a>(
    pod: &str,
    group: &Group,
    definition: &Definition,
    domains: &'a FailureDomains,
) -> Option<&'a LevelDomains> {
    let level = domains.level(group.label_of_racks(definition)?)?;
    let (members, _) = group.size(definition);
    let Rule::Copies { factor, needed } = group.rule(definition, members) else { return None };
    let others = group.voters().filter(|member| *member.pod.uid != *pod);
    let racks: BTreeSet<_> = others.filter_map(|member| level.domain(member.node)).collect();
    let can_lose_rack = members > factor && racks_to_spare(factor, needed, number(racks.len())) > 0;
    (can_lose_rack && !definition.rule_is_guess).then_some(level)
}
