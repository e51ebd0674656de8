//! The filter for hard constraints: a domain may have at most `maxSkew` more matching pods than the
//! emptiest domain.

use std::sync::Arc;

use super::constraints::{Constraint, DO_NOT_SCHEDULE, compile};
use super::inclusion::Inclusion;
use super::{REASON_LABEL, REASON_SKEW};
use crate::framework::{Filter, Influence, Refusals, Status};
use crate::model::{Selector, Str};
use crate::snapshot::{DomainSums, NodeSet, PodInfo, TopologyColumn, View};

/// The hard constraints of a pod, each with the number of matching pods in each domain.
pub(crate) struct SpreadFilter {
    namespace: Str,
    counted: Vec<Counted>,
}

struct Counted {
    selector: Selector,
    /// The pods that match, by domain.
    pods: DomainSums,
    /// The most matching pods that a domain may already have and still accept the new pod.
    limit: i64,
}

impl SpreadFilter {
    pub(crate) fn new(pod: &PodInfo, view: &View<'_>, constraints: &[Constraint]) -> Self {
        let inclusion = Inclusion::of(pod, view, constraints);
        let columns = constraints.iter().map(|constraint| view.topology(&constraint.topology_key));
        let columns: Vec<_> = columns.collect();
        let counted = constraints.iter().zip(&columns).map(|(constraint, column)| {
            let eligible = eligible(column, &columns, &inclusion, constraint);
            count(pod, view, constraint, column, eligible.as_ref())
        });
        Self { namespace: pod.key.namespace.clone(), counted: counted.collect() }
    }
}

impl Filter for SpreadFilter {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let mut left = nodes.clone();
        for constraint in &self.counted {
            let mut lacking = left.clone();
            lacking.difference_with(constraint.pods.column().holders());
            refusals.refuse_set(&lacking, Status::unresolvable(REASON_LABEL));
            left.difference_with(&lacking);

            let mut crowded = NodeSet::default();
            constraint.pods.add_nodes_above(constraint.limit, &mut crowded);
            crowded.intersect_with(&left);
            refusals.refuse_set(&crowded, Status::unschedulable(REASON_SKEW));
            left.difference_with(&crowded);
        }
    }

    fn influence(&self, added: &PodInfo) -> Influence {
        let is_counted = added.key.namespace == self.namespace
            && self.counted.iter().any(|counted| counted.selector.matches(&added.labels));
        if is_counted { Influence::Cluster } else { Influence::None }
    }
}

/// Returns each of the pod's own hard constraints, with the nodes that the constraint includes when
/// it counts domains and pods.
pub(crate) fn counted_nodes(pod: &PodInfo, view: &View<'_>) -> Vec<(Constraint, NodeSet)> {
    let stated = &pod.spec.topology_spread_constraints;
    let constraints = compile(stated, &pod.labels, DO_NOT_SCHEDULE).unwrap_or_default();
    let inclusion = Inclusion::of(pod, view, &constraints);
    let columns = constraints.iter().map(|constraint| view.topology(&constraint.topology_key));
    let columns: Vec<_> = columns.collect();
    let counted = constraints.into_iter().zip(&columns).map(|(constraint, column)| {
        let nodes = eligible(column, &columns, &inclusion, &constraint);
        (constraint, nodes.unwrap_or_else(|| column.holders().clone()))
    });
    counted.collect()
}

/// Returns the nodes that `constraint` includes when it counts domains and pods. They must have the
/// topology keys of all hard constraints, and pass this constraint's inclusion policies. Returns
/// None if every node with this constraint's key is included.
fn eligible(
    column: &TopologyColumn,
    all: &[Arc<TopologyColumn>],
    inclusion: &Inclusion,
    constraint: &Constraint,
) -> Option<NodeSet> {
    let has_others = |other: &Arc<TopologyColumn>| column.holders().is_subset(other.holders());
    let mut left_out = inclusion.left_out(constraint).peekable();
    if left_out.peek().is_none() && all.iter().all(has_others) {
        return None;
    }
    let mut eligible = column.holders().clone();
    all.iter().for_each(|other| eligible.intersect_with(other.holders()));
    left_out.for_each(|nodes| eligible.difference_with(nodes));
    Some(eligible)
}

fn count(
    pod: &PodInfo,
    view: &View<'_>,
    constraint: &Constraint,
    column: &Arc<TopologyColumn>,
    eligible: Option<&NodeSet>,
) -> Counted {
    let counts = |node| eligible.is_none_or(|nodes| nodes.contains(node));
    let mut pods = DomainSums::new(column.clone());
    if let Some(query) = constraint.counted(pod, view) {
        for (node, count) in view.matching_placed(&query).as_slice() {
            if counts(*node) {
                pods.add(*node, count.staying().into());
            }
        }
    }
    // As in kube-scheduler, a pod that the view hypothetically adds or removes changes the counts
    // even if it is terminating, or if the selector is empty.
    for (other, node, comes) in view.changes() {
        let matches =
            other.key.namespace == pod.key.namespace && constraint.selector.matches(&other.labels);
        if matches && counts(node) {
            pods.add(node, if comes { 1 } else { -1 });
        }
    }
    let itself = i64::from(constraint.selector.matches(&pod.labels));
    let limit = i64::from(constraint.max_skew) + least(&pods, constraint, eligible) - itself;
    Counted { selector: constraint.selector.clone(), pods, limit }
}

/// Returns the number of matching pods in the emptiest domain, or 0 if there are fewer domains than
/// `minDomains`. Only the domains of `eligible` nodes are considered, or all if it is None.
fn least(pods: &DomainSums, constraint: &Constraint, eligible: Option<&NodeSet>) -> i64 {
    let domains = match eligible {
        None => pods.column().len(),
        Some(nodes) => domains_of(pods.column(), nodes),
    };
    if i64::try_from(domains).unwrap_or(i64::MAX) < i64::from(constraint.min_domains) {
        return 0;
    }
    let least = pods.touched().iter().map(|domain| pods.get(*domain)).min();
    match least {
        // Without any domain, there is no limit. kube-scheduler uses `i32::MAX` for that.
        None if domains == 0 => i32::MAX.into(),
        None => 0,
        Some(least) if pods.nonzero() < domains => least.min(0),
        Some(least) => least,
    }
}

fn domains_of(column: &TopologyColumn, nodes: &NodeSet) -> usize {
    let mut seen = vec![false; column.len()];
    let domains = nodes.iter().filter_map(|node| column.domain(node));
    let mut count = 0;
    for domain in domains {
        let seen = &mut seen[domain.index()];
        count += usize::from(!*seen);
        *seen = true;
    }
    count
}
