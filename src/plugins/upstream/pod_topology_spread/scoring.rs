//! The score for soft constraints: the fewer matching pods a node's domains have, the better.

use std::sync::Arc;

use super::constraints::Constraint;
use super::inclusion::Inclusion;
use crate::framework::{SCORE_MAX, Score, rescale};
use crate::snapshot::{Domain, NodeIndex, NodeSet, PodInfo, TopologyColumn, View};

const HOSTNAME: &str = "kubernetes.io/hostname";

/// The soft constraints of a pod, each with the number of matching pods in each domain.
pub(crate) struct SpreadScore<'a> {
    nodes: &'a [NodeIndex],
    /// For each node in `nodes`, whether it is ignored because it lacks a topology key. Empty if no
    /// node is ignored.
    ignored: Vec<bool>,
    terms: Vec<ConstraintScore>,
    /// The nodes that have all topology keys, and no pod that matches a hostname constraint.
    vacant: NodeSet,
}

/// What one constraint adds to the score of a node.
struct ConstraintScore {
    column: Arc<TopologyColumn>,
    /// The number of matching pods, indexed by domain. For a hostname constraint, it is indexed by
    /// node.
    counts: Vec<u32>,
    by_node: bool,
    weight: f64,
    base: f64,
}

/// Gives each domain of a topology key a number, with an extra number for the nodes that lack the
/// key. If some nodes have an empty value for the key, the two kinds share one number.
struct Slots<'a> {
    column: &'a TopologyColumn,
    lacking: usize,
    len: usize,
}

impl<'a> SpreadScore<'a> {
    /// Counts the matching pods. If `needs_all_keys` is true, nodes that lack the topology key of
    /// any constraint are ignored.
    pub(crate) fn new(
        pod: &PodInfo,
        view: &View<'_>,
        nodes: &'a [NodeIndex],
        constraints: &[Constraint],
        needs_all_keys: bool,
    ) -> Self {
        let columns = constraints.iter().map(|constraint| view.topology(&constraint.topology_key));
        let columns: Vec<_> = columns.collect();
        let mut vacant = view.nodes().present().clone();
        columns.iter().for_each(|column| vacant.intersect_with(column.holders()));
        let complete = if needs_all_keys { &vacant } else { view.nodes().present() }.clone();
        let mut ignored = Vec::new();
        let are_all_complete = view.nodes().present().is_subset(&complete);
        if !are_all_complete && nodes.iter().any(|node| !complete.contains(*node)) {
            ignored = nodes.iter().map(|node| !complete.contains(*node)).collect();
        }
        let count = SpreadCounter {
            pod,
            view,
            nodes,
            complete,
            scored: nodes.len() - ignored.iter().filter(|is_ignored| **is_ignored).count(),
            inclusion: Inclusion::of(pod, view, constraints),
        };
        let terms = constraints
            .iter()
            .zip(columns)
            .map(|(constraint, column)| count.term(constraint, column, &mut vacant));
        Self { terms: terms.collect(), nodes, ignored, vacant }
    }

    fn of_node(&self, node: NodeIndex) -> i64 {
        round(self.terms.iter().fold(0.0, |sum, term| term.add(sum, node)))
    }

    fn is_ignored(&self, position: usize) -> bool {
        self.ignored.get(position).copied().unwrap_or(false)
    }
}

impl Score for SpreadScore<'_> {
    fn score(&self, scores: &mut [i64]) {
        // If there is only one topology key besides the hostname, all nodes of a domain that are in
        // `vacant` have the same score. So that score is computed once per domain.
        let wider: Vec<_> = self.terms.iter().filter(|term| !term.by_node).collect();
        let column = if let [only] = *wider { &*only.column } else { &TopologyColumn::default() };
        let mut of_domain = vec![None; column.len()];

        for (position, (score, node)) in scores.iter_mut().zip(self.nodes).enumerate() {
            *score = match column.domain(*node) {
                Some(domain) if self.vacant.contains(*node) => {
                    *of_domain[domain.index()].get_or_insert_with(|| self.of_node(*node))
                }
                _ if self.is_ignored(position) => 0,
                _ => self.of_node(*node),
            };
        }
    }

    /// Reverses the scores, so that the node with the fewest matching pods gets 100. If all raw
    /// scores are 0, all nodes get 100. Ignored nodes get 0.
    fn normalize(&self, scores: &mut [i64]) {
        let counting = scores
            .iter()
            .enumerate()
            .filter(|(position, _)| !self.is_ignored(*position))
            .map(|(_, score)| *score);
        let (least, most) = counting
            .fold((i64::MAX, 0), |(least, most), score| (least.min(score), most.max(score)));

        rescale(scores, least, most, |score| {
            let above = most.saturating_add(least).saturating_sub(score);
            SCORE_MAX.saturating_mul(above).checked_div(most).unwrap_or(SCORE_MAX)
        });
        let ignored = scores.iter_mut().zip(&self.ignored).filter(|(_, is_ignored)| **is_ignored);
        ignored.for_each(|(score, _)| *score = 0);
    }
}

/// Rounds like [`f64::round`], which is slow on processors without a rounding instruction.
fn round(value: f64) -> i64 {
    let whole = value as i64;
    let rest = value - whole as f64;
    whole.saturating_add(i64::from(rest >= 0.5) - i64::from(rest <= -0.5))
}

/// The inputs that are needed to count the matching pods for each constraint of a pod.
struct SpreadCounter<'a, 'v> {
    pod: &'a PodInfo,
    view: &'a View<'v>,
    nodes: &'a [NodeIndex],
    /// The nodes that have all required topology keys.
    complete: NodeSet,
    /// How many of `nodes` are in `complete`.
    scored: usize,
    inclusion: Inclusion,
}

impl SpreadCounter<'_, '_> {
    /// Counts the matching pods for one constraint. For a hostname constraint, this also removes
    /// the nodes with matching pods from `vacant`.
    fn term(
        &self,
        constraint: &Constraint,
        column: Arc<TopologyColumn>,
        vacant: &mut NodeSet,
    ) -> ConstraintScore {
        let by_node = &*constraint.topology_key == HOSTNAME;
        let (counts, size) = match by_node {
            true => self.by_node(constraint, vacant),
            false => self.by_domain(constraint, &column),
        };
        // To get the same bits as kube-scheduler, use the same operations in the same order, and
        // libm's logarithm, which equals Go's.
        let weight = libm::log((size + 2) as f64);
        let base = f64::from(constraint.max_skew.wrapping_sub(1));
        ConstraintScore { column, counts, by_node, weight, base }
    }

    /// Returns the number of matching pods on each node, and the number of scored nodes. The
    /// inclusion policies are ignored.
    fn by_node(&self, constraint: &Constraint, vacant: &mut NodeSet) -> (Vec<u32>, usize) {
        let mut counts = vec![0; self.view.nodes().places()];
        if let Some(query) = constraint.counted(self.pod, self.view) {
            for (node, count) in self.view.matching(&query).as_slice() {
                counts[node.index()] = count.staying();
                vacant.remove(*node);
            }
        }
        (counts, self.scored)
    }

    /// Returns the number of matching pods in each domain that has a scored node, and the number of
    /// such domains.
    fn by_domain(&self, constraint: &Constraint, column: &TopologyColumn) -> (Vec<u32>, usize) {
        let slots = Slots::of(column, &self.complete);
        let mut seen = vec![false; column.len() + 1];
        let mut size = 0;
        for node in self.nodes.iter().filter(|n| self.complete.contains(**n)) {
            let seen = &mut seen[slots.slot(*node)];
            size += usize::from(!*seen);
            *seen = true;
            if size == slots.len {
                break;
            }
        }
        let mut counts = vec![0_u32; column.len() + 1];
        if let Some(query) = constraint.counted(self.pod, self.view) {
            let left_out: Vec<_> = self.inclusion.left_out(constraint).collect();
            for (node, count) in self.view.matching(&query).as_slice() {
                let slot = slots.slot(*node);
                let included = !left_out.iter().any(|nodes| nodes.contains(*node));
                if included && seen[slot] && self.complete.contains(*node) {
                    counts[slot] = counts[slot].saturating_add(count.staying());
                }
            }
        }
        (counts, size)
    }
}

impl<'a> Slots<'a> {
    fn of(column: &'a TopologyColumn, nodes: &NodeSet) -> Self {
        let some_lack = !nodes.is_subset(column.holders());
        let empty = some_lack.then(|| column.find("")).flatten();
        let len = column.len() + usize::from(some_lack && empty.is_none());
        Self { column, lacking: empty.map_or(column.len(), Domain::index), len }
    }

    fn slot(&self, node: NodeIndex) -> usize {
        let domain = self.column.domain(node);
        domain.map_or(self.lacking, Domain::index)
    }
}

impl ConstraintScore {
    fn add(&self, sum: f64, node: NodeIndex) -> f64 {
        let Some(domain) = self.column.domain(node) else {
            return sum;
        };
        let at = if self.by_node { node.index() } else { domain.index() };
        sum + self.counts.get(at).map_or(0.0, |count| f64::from(*count) * self.weight + self.base)
    }
}
