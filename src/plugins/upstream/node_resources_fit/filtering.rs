//! Refuses nodes on which too little is left.
//!
//! A word of the set of nodes is looked at as a whole: if every node of it has enough of
//! everything, which a few subtractions show, nothing more is asked.

use std::collections::BTreeSet;
use std::ops::Range;

use super::REASON_PODS;
use crate::framework::{Code, Filter, Refusals, Status, StatusId};
use crate::model::{Resources, Str, is_extended_resource_name};
use crate::plugins::demands::{Demand, demands};
use crate::snapshot::{NodeIndex, NodeSet, View};

/// Extended resources that are left aside.
#[derive(Clone, Debug, Default)]
pub struct Ignored {
    pub resources: BTreeSet<Str>,
    pub groups: BTreeSet<Str>,
}

/// Asks nodes for everything that a pod takes.
#[derive(Debug)]
pub struct FitFilter<'a> {
    demands: Vec<Demand<'a>>,
}

/// One amount for each node of a word.
type WordAmounts = [i64; NodeSet::WORD_BITS];

/// A demand that a node does not meet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Shortfall {
    /// The position of the demand.
    demand: usize,
    /// The node would not meet it either if it were empty.
    hopeless: bool,
}

/// The statuses of all lists of shortfalls that nodes have, as a tree: from the root, one step a
/// shortfall. Nodes lack the same few things, so their status is found and not put together.
struct StatusTree {
    branches: Vec<Branch>,
}

#[derive(Default)]
struct Branch {
    /// The last shortfall, and the place of the list before it.
    last: Option<(Shortfall, usize)>,
    next: Vec<(Shortfall, usize)>,
    status: Option<StatusId>,
}

impl Ignored {
    pub fn contains(&self, resource: &str) -> bool {
        let group = resource.split('/').next().unwrap_or_default();
        let named = self.resources.contains(resource) || self.groups.contains(group);
        named && is_extended_resource_name(resource)
    }
}

impl<'a> FitFilter<'a> {
    pub fn new(requests: &'a Resources, ignored: &Ignored, view: &'a View<'a>) -> Self {
        let asked = requests.iter().filter(|(name, _)| !ignored.contains(name));
        let demands = demands(asked, view);
        Self { demands }
    }

    /// The nodes of a word that need a closer look. All others have enough of everything.
    fn doubtful(&self, first: usize) -> usize {
        let mut word = 0;
        for demand in &self.demands {
            let whole_word = |column| <[i64]>::get(column, first..)?.first_chunk();
            match (whole_word(&demand.allocatable), whole_word(&demand.taken)) {
                (Some(offered), Some(taken)) => word |= may_lack(offered, taken, demand.request),
                // These are the last few nodes, or no node offers the resource.
                _ => return usize::MAX,
            }
        }
        word
    }

    fn shortfalls(&self, node: NodeIndex) -> impl Iterator<Item = Shortfall> {
        let demands = self.demands.iter().enumerate();
        let lacking = demands.filter(move |(_, demand)| demand.request > demand.left(node));
        lacking.map(move |(position, demand)| Shortfall {
            demand: position,
            // Pods can always be evicted to make one place.
            hopeless: demand.resource.is_some() && demand.request > demand.offer(node),
        })
    }

    fn status(&self, shortfalls: &[Shortfall]) -> Status {
        let reasons = shortfalls.iter().filter_map(|shortfall| {
            let demand = self.demands.get(shortfall.demand)?;
            Some(match demand.resource {
                Some(name) => format!("Insufficient {name}").into(),
                None => REASON_PODS.into(),
            })
        });
        Status {
            code: match shortfalls.iter().any(|shortfall| shortfall.hopeless) {
                true => Code::UnschedulableAndUnresolvable,
                false => Code::Unschedulable,
            },
            reasons: reasons.collect(),
        }
    }
}

/// One bit for each node that has less left than the request, or whose amounts are negative or not
/// below 2^62, so that the subtraction may overflow.
fn may_lack(offered: &WordAmounts, taken: &WordAmounts, request: i64) -> usize {
    let is_doubtful = |bits: Range<usize>| {
        let mut rests = 0;
        let mut amounts = request;
        for bit in bits {
            rests |= offered[bit].wrapping_sub(taken[bit]).wrapping_sub(request);
            amounts |= offered[bit] | taken[bit];
        }
        (rests | amounts | amounts << 1) < 0
    };
    let bits = 0..NodeSet::WORD_BITS;
    if !is_doubtful(bits.clone()) {
        return 0;
    }
    bits.fold(0, |word, bit| word | usize::from(is_doubtful(bit..bit + 1)) << bit)
}

impl Filter for FitFilter<'_> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let mut statuses = StatusTree::default();
        for (position, word) in nodes.words().iter().enumerate() {
            if *word == 0 {
                continue;
            }
            let first = position * NodeSet::WORD_BITS;
            let mut doubtful = self.doubtful(first) & word;
            while doubtful != 0 {
                let node = NodeIndex::from_usize(first + doubtful.trailing_zeros() as usize);
                doubtful &= doubtful - 1;
                if let Some(status) = statuses.of(self, node, refusals) {
                    refusals.refuse(node, status);
                }
            }
        }
    }
}

impl StatusTree {
    /// What becomes of a node; none if it lacks nothing.
    fn of(
        &mut self,
        filter: &FitFilter<'_>,
        node: NodeIndex,
        refusals: &mut Refusals,
    ) -> Option<StatusId> {
        let mut place = 0;
        for shortfall in filter.shortfalls(node) {
            place = self.step(place, shortfall);
        }
        let branch = self.branches.get(place).filter(|branch| branch.last.is_some())?;
        if branch.status.is_some() {
            return branch.status;
        }
        let status = refusals.status(filter.status(&self.path(place)));
        self.branches.get_mut(place)?.status = Some(status);
        Some(status)
    }

    fn step(&mut self, from: usize, shortfall: Shortfall) -> usize {
        let new = self.branches.len();
        let Some(branch) = self.branches.get_mut(from) else {
            return from;
        };
        if let Some((_, known)) = branch.next.iter().find(|(next, _)| *next == shortfall) {
            return *known;
        }
        branch.next.push((shortfall, new));
        self.branches.push(Branch { last: Some((shortfall, from)), ..Branch::default() });
        new
    }

    /// The shortfalls that lead to a place.
    fn path(&self, place: usize) -> Vec<Shortfall> {
        let mut path = Vec::new();
        let mut at = self.branches.get(place);
        while let Some((shortfall, before)) = at.and_then(|branch| branch.last) {
            path.push(shortfall);
            at = self.branches.get(before);
        }
        path.reverse();
        path
    }
}

impl Default for StatusTree {
    fn default() -> Self {
        Self { branches: vec![Branch::default()] }
    }
}
