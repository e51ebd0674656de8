//! The risk of a placement: how many groups stop if hosts and domains fail.
//!
//! Groups that cannot lose any voter are left out: every host of theirs stops them, whatever the
//! placement is.

use std::collections::{BTreeMap, BTreeSet};

use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use rand::seq::index::sample;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::Serialize;

use super::units::Unit;
use crate::snapshot::{NodeIndex, NodeSet};

/// Draws for figures that are sampled: an error of about one in a hundred at most.
const SAMPLES: u32 = 10_000;

/// Of a normal distribution, 95 of 100 lie within so many standard deviations.
const Z_95: f64 = 1.96;

/// The voters of one group on each host, or its racks, which can be on several hosts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GroupHosts {
    /// In the order of their numbers.
    pub units: BTreeMap<NodeIndex, Vec<Unit>>,
    /// How many of them the group can lose.
    pub tolerance: u32,
}

/// The figures of one placement.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Risk {
    /// How many hosts there are, and how many groups that tolerate something.
    pub hosts: usize,
    pub groups: usize,
    /// How many quorums are lost on average when one, two or three hosts are, drawn at random.
    pub expected_lost_one_host: f64,
    pub expected_lost_two_hosts: f64,
    pub expected_lost_three_hosts: f64,
    /// How likely it is that any quorum is lost.
    pub p_any_lost_one_host: f64,
    pub p_any_lost_two_hosts: f64,
    pub p_any_lost_three_hosts: Sampled,
    /// How many pairs of hosts take a quorum together.
    pub copysets: usize,
    /// With how many other hosts a host shares groups.
    pub scatter_width_mean: f64,
    pub scatter_width_max: usize,
}

/// What the loss of two hosts does: the figures that take little time.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct PairRisk {
    /// How many pairs of hosts take a quorum together.
    pub copysets: usize,
    /// How likely it is that any quorum is lost with two hosts, drawn at random.
    pub p_any_lost: f64,
    /// With how many other hosts a host shares groups.
    pub scatter_width_mean: f64,
    pub scatter_width_max: usize,
}

/// The groups on each host, to find out which of them stop if hosts fail.
#[derive(Debug)]
pub(crate) struct Losses {
    /// The places of the groups, and what they have on the host.
    on_host: FxHashMap<NodeIndex, Vec<(usize, Unit)>>,
    tolerances: Vec<u32>,
}

/// A group that stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StoppedGroup {
    /// Its place among the groups.
    pub group: usize,
    /// How many voters or racks it loses.
    pub units: u32,
}

/// A figure that was sampled, with the bounds within which it lies in 95 of 100 cases.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Sampled {
    pub value: f64,
    pub low: f64,
    pub high: f64,
    pub samples: u32,
}

impl Risk {
    /// The figures of these groups on so many hosts.
    pub(crate) fn of(groups: &[GroupHosts], hosts: &[NodeIndex], seed: u64) -> Self {
        // The sum of nothing would be -0.
        let expected =
            |lost| groups.iter().fold(0.0, |sum, group| sum + lost_with(group, lost, hosts.len()));
        let pairs = PairRisk::of(groups, hosts);
        let alone = groups.iter().flat_map(killers).collect::<BTreeSet<_>>();
        Self {
            hosts: hosts.len(),
            groups: groups.len(),
            expected_lost_one_host: expected(1),
            expected_lost_two_hosts: expected(2),
            expected_lost_three_hosts: expected(3),
            p_any_lost_one_host: ratio(alone.len() as f64, hosts.len() as f64),
            p_any_lost_two_hosts: pairs.p_any_lost,
            p_any_lost_three_hosts: any_lost_with_three(groups, hosts, seed),
            copysets: pairs.copysets,
            scatter_width_mean: pairs.scatter_width_mean,
            scatter_width_max: pairs.scatter_width_max,
        }
    }
}

impl PairRisk {
    pub(crate) fn of(groups: &[GroupHosts], hosts: &[NodeIndex]) -> Self {
        let copysets = killing_pairs(groups, hosts);
        let widths = scatter_widths(groups);
        Self {
            copysets,
            p_any_lost: ratio(copysets as f64, choose(hosts.len(), 2)),
            scatter_width_mean: ratio(widths.values().sum::<usize>() as f64, hosts.len() as f64),
            scatter_width_max: widths.values().copied().max().unwrap_or(0),
        }
    }
}

impl Losses {
    pub(crate) fn of(groups: impl IntoIterator<Item = GroupHosts>) -> Self {
        let mut losses = Self { on_host: FxHashMap::default(), tolerances: Vec::new() };
        for (place, group) in groups.into_iter().enumerate() {
            losses.tolerances.push(group.tolerance);
            for (host, units) in group.units {
                let units = units.into_iter().map(|unit| (place, unit));
                losses.on_host.entry(host).or_default().extend(units);
            }
        }
        losses
    }

    /// The groups that stop when all these hosts are lost at once.
    pub(crate) fn with(&self, hosts: impl IntoIterator<Item = NodeIndex>) -> Vec<StoppedGroup> {
        let found = hosts.into_iter().filter_map(|host| self.on_host.get(&host));
        let mut lost: Vec<(usize, Unit)> = found.flatten().copied().collect();
        lost.sort_unstable();
        lost.dedup();
        let by_group = lost.chunk_by(|(one, _), (other, _)| one == other);
        let groups = by_group.map(|units| StoppedGroup {
            group: units[0].0,
            units: u32::try_from(units.len()).unwrap_or(u32::MAX),
        });
        groups.filter(|lost| lost.units > self.tolerances[lost.group]).collect()
    }
}

impl GroupHosts {
    /// Whether the group stops if it loses this number of voters or racks.
    pub(crate) fn is_lost_with(&self, units: usize) -> bool {
        units > self.tolerance as usize
    }

    /// What stands on several hosts.
    fn repeated(&self) -> Vec<Unit> {
        let mut all: Vec<Unit> = self.units.values().flatten().copied().collect();
        all.sort_unstable();
        let several = all.chunk_by(|one, other| one == other).filter(|same| same.len() > 1);
        several.map(|same| same[0]).collect()
    }
}

/// How many there are on one host or the other.
pub(crate) fn together(one: &[Unit], other: &[Unit]) -> usize {
    one.len() + other.iter().filter(|unit| one.binary_search(unit).is_err()).count()
}

/// How likely a group is lost when `lost` of `hosts` hosts are, drawn at random. Exact.
pub(crate) fn lost_with(group: &GroupHosts, lost: usize, hosts: usize) -> f64 {
    if lost > hosts {
        return 0.0;
    }
    let repeated = group.repeated();
    // ways[j]: how many choices of j hosts of the group take what. What stands on several hosts is
    // taken once, so that it is remembered; the others are counted.
    let mut ways: Vec<BTreeMap<(usize, Vec<Unit>), f64>> = vec![BTreeMap::new(); lost + 1];
    ways[0].insert((0, Vec::new()), 1.0);
    for units in group.units.values() {
        let is_repeated = |unit: &&Unit| repeated.binary_search(unit).is_ok();
        let (again, once): (Vec<Unit>, Vec<Unit>) = units.iter().partition(is_repeated);
        for chosen in (0..lost).rev() {
            let (fewer, more) = ways.split_at_mut(chosen + 1);
            for ((count, taken), choices) in &fewer[chosen] {
                let mut taken = [&taken[..], &again[..]].concat();
                taken.sort_unstable();
                taken.dedup();
                *more[0].entry((count + once.len(), taken)).or_default() += choices;
            }
        }
    }
    // Members can be on nodes that the cluster does not have.
    let others = hosts.saturating_sub(group.units.len());
    let deadly = ways.iter().enumerate().map(|(chosen, by_taken)| {
        let killing =
            by_taken.iter().filter(|((count, taken), _)| group.is_lost_with(count + taken.len()));
        killing.map(|(_, choices)| choices).sum::<f64>() * choose(others, lost - chosen)
    });
    ratio(deadly.sum(), choose(hosts, lost))
}

/// The hosts that stop the group if only one of them fails.
fn killers(group: &GroupHosts) -> impl Iterator<Item = NodeIndex> + '_ {
    let all = group.units.iter();
    all.filter(|(_, units)| group.is_lost_with(units.len())).map(|(host, _)| *host)
}

/// The number of pairs of hosts that stop a group if both fail. Pairs in which one host is enough
/// count too.
fn killing_pairs(groups: &[GroupHosts], hosts: &[NodeIndex]) -> usize {
    let alone: BTreeSet<NodeIndex> = groups.iter().flat_map(killers).collect();
    let mut pairs = FxHashSet::default();
    for group in groups.iter().filter(|group| group.is_lost_with(most_on_two(group))) {
        let members: Vec<(&NodeIndex, &Vec<Unit>)> = group.units.iter().collect();
        for (place, (one, own)) in members.iter().enumerate() {
            for (other, more) in &members[place + 1..] {
                let deadly = group.is_lost_with(together(own, more));
                if deadly && !alone.contains(one) && !alone.contains(other) {
                    pairs.insert((**one, **other));
                }
            }
        }
    }
    let rest = hosts.len().saturating_sub(alone.len());
    let with_killers = alone.len() * rest + alone.len() * alone.len().saturating_sub(1) / 2;
    pairs.len() + with_killers
}

/// The most that the loss of two hosts may take of a group. Few groups lose their quorum by it, so
/// that the pairs of the others need not be looked at.
fn most_on_two(group: &GroupHosts) -> usize {
    let mut on_each: Vec<usize> = group.units.values().map(Vec::len).collect();
    on_each.sort_by(|one, other| other.cmp(one));
    on_each.iter().take(2).sum()
}

/// With how many others each host shares groups.
fn scatter_widths(groups: &[GroupHosts]) -> BTreeMap<NodeIndex, usize> {
    let mut shared: BTreeMap<NodeIndex, NodeSet> = BTreeMap::new();
    for group in groups {
        let hosts: NodeSet = group.units.keys().copied().collect();
        for host in hosts.iter() {
            shared.entry(host).or_default().union_with(&hosts);
        }
    }
    // The host itself is in its set.
    shared.into_iter().map(|(host, hosts)| (host, hosts.len() - 1)).collect()
}

fn any_lost_with_three(groups: &[GroupHosts], hosts: &[NodeIndex], seed: u64) -> Sampled {
    let losses = Losses::of(groups.iter().cloned());
    // Each draw would have all hosts.
    if hosts.len() <= 3 {
        let is_lost = !losses.with(hosts.iter().copied()).is_empty();
        return Sampled::wilson(if is_lost { SAMPLES } else { 0 }, SAMPLES);
    }
    let mut chance = ChaCha8Rng::seed_from_u64(seed);
    let mut lost = 0;
    for _ in 0..SAMPLES {
        let drawn = sample(&mut chance, hosts.len(), 3);
        let drawn = drawn.iter().map(|place| hosts[place]);
        lost += u32::from(!losses.with(drawn).is_empty());
    }
    Sampled::wilson(lost, SAMPLES)
}

impl Sampled {
    /// Wilson's interval, which holds for shares near 0 and 1, too.
    fn wilson(hits: u32, samples: u32) -> Self {
        let hits = f64::from(hits);
        let n = f64::from(samples);
        let value = hits / n;
        let z2 = Z_95 * Z_95;
        let middle = (value + z2 / (2.0 * n)) / (1.0 + z2 / n);
        let spread =
            Z_95 / (1.0 + z2 / n) * (value * (1.0 - value) / n + z2 / (4.0 * n * n)).sqrt();
        Self { value, low: (middle - spread).max(0.0), high: (middle + spread).min(1.0), samples }
    }
}

/// How many choices there are of so many out of all.
fn choose(all: usize, chosen: usize) -> f64 {
    if chosen > all {
        return 0.0;
    }
    (0..chosen).map(|i| (all - i) as f64 / (i + 1) as f64).product()
}

fn ratio(part: f64, whole: f64) -> f64 {
    if whole > 0.0 { part / whole } else { 0.0 }
}
