//! The search for the node on which preemption does the least harm.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::NAME;
use super::victims::{NO_VICTIMS, Unhelpful, victims_on};
use crate::framework::{
    Candidate, Code, CycleError, Diagnosis, FailedAttempt, PostFiltered, Refusals, Status,
};
use crate::model::Str;
use crate::snapshot::{NodeIndex, NodeSet};

const NOT_HELPFUL: &str = "Preemption is not helpful for scheduling";

/// The most consequences, such as "Database x would stop", that the pod's event lists.
const CONSEQUENCES_MAX: usize = 3;

/// Returns the nodes on which the pod might fit if some of their pods were evicted.
pub(super) fn potential_nodes(diagnosis: &Diagnosis) -> NodeSet {
    let statuses = diagnosis.refusals.iter().flat_map(|(_, refusals)| refusals.sets());
    let mut nodes = NodeSet::default();
    for (_, refused) in statuses.filter(|(status, _)| status.code == Code::Unschedulable) {
        nodes.union_with(refused);
    }
    nodes
}

/// Searches for nodes on which preemption helps, and records why it does not help on the others.
pub(super) struct CandidateSearch<'a> {
    attempt: &'a FailedAttempt<'a>,
    /// The search stops after this many candidates, provided that one of them violates no
    /// disruption budget.
    wanted: usize,
    /// The nodes that have pods of a lower priority.
    with_victims: NodeSet,
    refusals: Refusals,
    refused: NodeSet,
    rejectors: BTreeSet<Str>,
    consequences: BTreeSet<Str>,
    failure: Option<CycleError>,
}

impl<'a> CandidateSearch<'a> {
    pub(super) fn new(attempt: &'a FailedAttempt<'a>, wanted: usize) -> Self {
        Self {
            attempt,
            wanted,
            with_victims: attempt.view.nodes_with_pods_below(attempt.pod.template.priority),
            refusals: Refusals::default(),
            refused: NodeSet::default(),
            rejectors: BTreeSet::new(),
            consequences: BTreeSet::new(),
            failure: None,
        }
    }

    /// Returns the candidates among `nodes`: nodes on which evicting some pods makes the pod fit.
    /// The search may stop early, once it has found `wanted` candidates.
    pub(super) fn among(&mut self, nodes: &NodeSet) -> Vec<Candidate> {
        let mut without_victims = nodes.clone();
        without_victims.difference_with(&self.with_victims);
        self.refusals.refuse_set(&without_victims, Status::unresolvable(NO_VICTIMS));
        self.refused.union_with(&without_victims);

        let mut nodes = nodes.to_vec();
        // Start at a position that depends on the pod, so that in a large cluster different pods
        // examine different nodes.
        let start = xxh3_64_with_seed(self.attempt.pod.uid.as_bytes(), self.attempt.seed);
        let start = usize::try_from(start % nodes.len().max(1) as u64).unwrap_or(0);
        nodes.rotate_left(start);
        let mut found: Vec<Candidate> = Vec::new();
        nodes.retain(|node| self.with_victims.contains(*node));

        for node in nodes {
            match victims_on(self.attempt, node) {
                Ok(Ok(candidate)) if !candidate.victims.is_empty() => found.push(candidate),
                // The pod fits without evictions, because room has just become free on this node.
                Ok(Ok(_)) => {}
                Ok(Err(unhelpful)) => self.note(node, unhelpful),
                Err(error) => _ = self.failure.get_or_insert(error),
            }
            let is_harmless = found.iter().any(|candidate| candidate.violations == 0);
            if is_harmless && found.len() >= self.wanted {
                break;
            }
        }
        found
    }

    fn note(&mut self, node: NodeIndex, unhelpful: Unhelpful) {
        let status = self.refusals.status(unhelpful.status);
        self.refusals.refuse(node, status);
        self.refused.insert(node);
        self.rejectors.extend(unhelpful.rejectors);
        self.consequences.extend(unhelpful.consequences);
    }

    /// Builds the result for the case that no candidate was found, with the reasons.
    pub(super) fn nothing(mut self) -> Result<PostFiltered, CycleError> {
        if let Some(failure) = self.failure {
            return Err(failure);
        }
        let mut others = self.attempt.view.nodes().present().clone();
        others.difference_with(&self.refused);
        self.refusals.refuse_set(&others, Status::unresolvable(NOT_HELPFUL));
        let diagnosis = Diagnosis {
            nodes: self.attempt.diagnosis.nodes,
            refusals: vec![(NAME.into(), self.refusals)],
            ..Diagnosis::default()
        };
        let mut message = format!("preemption: {}", diagnosis.message());
        for consequence in self.consequences.iter().take(CONSEQUENCES_MAX) {
            message.push(' ');
            message.push_str(consequence);
        }
        let others = self.consequences.len().saturating_sub(CONSEQUENCES_MAX);
        if others > 0 {
            message.push_str(&format!(" So would {others} others."));
        }
        Ok(PostFiltered::Nothing { message, rejectors: self.rejectors })
    }
}

/// Sorts the candidates, the best first: by the cost of their victims to databases, and then as
/// kube-scheduler does.
pub(super) fn sort(
    attempt: &FailedAttempt<'_>,
    found: Vec<Candidate>,
) -> Result<PostFiltered, CycleError> {
    let table = attempt.view.nodes();
    let keyed =
        found.into_iter().map(|one| Ok((attempt.costs(&one.victims)?, harm(attempt, &one)?, one)));
    let mut keyed = keyed.collect::<Result<Vec<_>, CycleError>>()?;
    keyed.sort_by(|(costs, harm, one), (other_costs, other_harm, other)| {
        let names = table.name(one.node).cmp(table.name(other.node));
        (costs, harm).cmp(&(other_costs, other_harm)).then(names)
    });
    let best = keyed.first().map(|(costs, harm, _)| (costs.clone(), harm.clone()));
    let candidates = keyed.into_iter().map(|(costs, harm, candidate)| {
        let is_best = best.as_ref() == Some(&(costs, harm));
        Candidate { is_best, ..candidate }
    });
    let candidates: Vec<Candidate> = candidates.collect();
    let message = candidates.first().map(|best| {
        let node = table.name(best.node);
        let victims = best.victims.len();
        format!(
            "preemption: found a potential placement for pod on node {node}, preempting {victims} \
             victims"
        )
    });
    Ok(PostFiltered::Found { message: message.unwrap_or_default(), candidates })
}

/// The criteria by which kube-scheduler compares candidates, the most important first: violated
/// disruption budgets, the highest priority of a victim, the sum of the victims' priorities, the
/// number of victims, and how long the victims of the highest priority have run. Quorate inserts
/// the minor costs of plugins after the highest priority.
type Harm = (usize, i32, Vec<usize>, i64, usize, Reverse<u32>);

fn harm(attempt: &FailedAttempt<'_>, candidate: &Candidate) -> Result<Harm, CycleError> {
    let victims = &candidate.victims;
    let priorities = victims.iter().map(|pod| pod.template.priority);
    let highest = priorities.clone().max().unwrap_or(i32::MIN);
    // Shift the priorities so that none is negative. An extra victim then never lowers the sum.
    let sum = priorities.map(|priority| i64::from(priority) - i64::from(i32::MIN)).sum();
    let important = victims.iter().filter(|pod| pod.template.priority == highest);
    let oldest = important.map(|pod| pod.started).min().unwrap_or(u32::MAX);
    let minor_costs = attempt.minor_costs(victims)?;
    Ok((candidate.violations, highest, minor_costs, sum, victims.len(), Reverse(oldest)))
}
