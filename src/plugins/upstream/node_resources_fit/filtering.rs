//! Refuses nodes that do not have enough free resources.
//!
//! A `NodeSet` is a bit set. The filter handles one machine word of it at a time, and refuses the
//! nodes of a word that lack the same resources together.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::iter::{repeat, zip};

use super::REASON_PODS;
use crate::framework::{Code, Filter, Influence, Refusals, Status, StatusId};
use crate::model::{Resources, Str, is_extended_resource_name};
use crate::plugins::demands::{Demand, demands};
use crate::snapshot::{NodeSet, PodInfo, View};

/// The extended resources that the filter ignores.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ignored {
    pub resources: BTreeSet<Str>,
    pub groups: BTreeSet<Str>,
}

/// Checks that a node has room for everything that the pod requests.
#[derive(Debug)]
pub(crate) struct FitFilter<'a> {
    demands: Vec<Demand<'a>>,
}

/// The nodes that lack one resource, as bit masks over one machine word of a `NodeSet`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Shortfall {
    lacking: usize,
    /// The nodes that would lack the resource even if they were empty.
    hopeless: usize,
}

impl Ignored {
    pub(crate) fn contains(&self, resource: &str) -> bool {
        let group = resource.split('/').next().unwrap_or_default();
        let named = self.resources.contains(resource) || self.groups.contains(group);
        named && is_extended_resource_name(resource)
    }
}

impl<'a> FitFilter<'a> {
    pub(crate) fn new(requests: &'a Resources, ignored: &Ignored, view: &'a View<'a>) -> Self {
        let asked = requests.iter().filter(|(name, _)| !ignored.contains(name));
        let demands = demands(asked, view);
        Self { demands }
    }

    /// The status of a node with these shortfalls, one for each demand.
    fn status(&self, shortfalls: &[Shortfall]) -> Status {
        let lacking = zip(&self.demands, shortfalls).filter(|(_, nodes)| nodes.lacking != 0);
        let reasons = lacking.map(|(demand, _)| match demand.resource {
            Some(name) => format!("Insufficient {name}").into(),
            None => REASON_PODS.into(),
        });
        Status {
            code: match shortfalls.iter().any(|shortfall| shortfall.hopeless != 0) {
                true => Code::UnschedulableAndUnresolvable,
                false => Code::Unschedulable,
            },
            reasons: reasons.collect(),
        }
    }
}

impl Filter for FitFilter<'_> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        // Many nodes lack the same resources, so each distinct status is built only once.
        let mut known: Vec<(Vec<Shortfall>, StatusId)> = Vec::new();
        let mut shortfalls = Vec::new();

        for (position, word) in nodes.words().iter().enumerate().filter(|(_, word)| **word != 0) {
            shortfalls.clear();
            shortfalls.extend(self.demands.iter().map(|demand| Shortfall::of(demand, position)));

            let mut left = word & shortfalls.iter().fold(0, |all, one| all | one.lacking);
            while left != 0 {
                let first = left.trailing_zeros();
                let alike = shortfalls.iter().fold(left, |all, one| all & one.like(first));
                left &= !alike;

                let own = shortfalls.iter().map(|shortfall| shortfall.only(first));
                let found = known.iter().find(|(other, _)| own.clone().eq(other.iter().copied()));
                let status = found.map(|(_, status)| *status).unwrap_or_else(|| {
                    let own: Vec<Shortfall> = own.collect();
                    let status = refusals.status(self.status(&own));
                    known.push((own, status));
                    status
                });
                refusals.refuse_word(position, alike, status);
            }
        }
    }

    fn influence(&self, _: &PodInfo) -> Influence {
        Influence::OwnNode
    }
}

impl Shortfall {
    fn of(demand: &Demand<'_>, position: usize) -> Self {
        let offered = amounts_of_word(&demand.allocatable, position);
        let taken = amounts_of_word(&demand.taken, position);
        let lacking = without_room(&offered, &taken, demand.request);
        // Evicting a pod always frees a pod slot, so a lack of slots is never marked as `hopeless`.
        if lacking == 0 || demand.resource.is_none() {
            return Self { lacking, hopeless: 0 };
        }

        let hopeless = without_room(&offered, &[0; NodeSet::WORD_BITS], demand.request);
        Self { lacking, hopeless: hopeless & lacking }
    }

    /// Returns the mask of the nodes that have the same shortfall as the node at `bit`.
    fn like(self, bit: u32) -> usize {
        let same = |nodes: usize| if nodes >> bit & 1 == 1 { nodes } else { !nodes };
        same(self.lacking) & same(self.hopeless)
    }

    /// Returns the shortfall of only the node at `bit`, shifted to bit 0.
    fn only(self, bit: u32) -> Self {
        Self { lacking: self.lacking >> bit & 1, hopeless: self.hopeless >> bit & 1 }
    }
}

/// Returns the amounts in `column` for the nodes of the `NodeSet` word at `position`. Amounts
/// beyond the end of the column are 0.
fn amounts_of_word(column: &[i64], position: usize) -> Cow<'_, [i64]> {
    let rest = column.get(position * NodeSet::WORD_BITS..).unwrap_or_default();
    match rest.get(..NodeSet::WORD_BITS) {
        Some(whole) => whole.into(),
        None => rest.iter().copied().chain(repeat(0)).take(NodeSet::WORD_BITS).collect(),
    }
}

/// Returns a bit mask of the nodes whose free amount is less than `request`.
fn without_room(offered: &[i64], taken: &[i64], request: i64) -> usize {
    if all_have(offered, taken, request) {
        return 0;
    }

    let lacks =
        zip(offered, taken).map(|(offered, taken)| request > offered.saturating_sub(*taken));
    lacks.rfold(0, |nodes, lacks| nodes << 1 | usize::from(lacks))
}

/// A quick check, without branches, of whether all nodes have `request` free. It also returns false
/// if an amount is negative or at least 2^62, because the subtraction could then overflow.
fn all_have(offered: &[i64], taken: &[i64], request: i64) -> bool {
    let mut rests = 0;
    let mut amounts = request;
    for (offered, taken) in zip(offered, taken) {
        rests |= offered.wrapping_sub(*taken).wrapping_sub(request);
        amounts |= offered | taken;
    }
    (rests | amounts | amounts << 1) >= 0
}
