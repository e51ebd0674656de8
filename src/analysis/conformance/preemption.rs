//! Brings Quorate's preemption results and kube-scheduler's recorded ones into a common form.

use std::collections::{BTreeMap, BTreeSet};

use super::case::PostFilter;
use crate::framework::{Code, PostFiltered};
use crate::model::Str;

/// On which nodes preemption makes room, and what it reports.
#[derive(Debug, Default, PartialEq)]
pub(super) struct ComparedPreemption {
    /// The status message. None if several nodes are equally good, because it names a random one.
    message: Option<String>,
    /// By the index of a node: the pods to evict there, and the number of violations of
    /// PodDisruptionBudgets.
    candidates: BTreeMap<usize, (BTreeSet<Str>, usize)>,
    /// The indexes of the nodes that tie for best among `candidates`.
    nominated: BTreeSet<usize>,
    clears_nomination: bool,
}

impl ComparedPreemption {
    /// Converts a recorded result. Returns None if kube-scheduler did not reach preemption, because
    /// another plugin failed first.
    pub(super) fn recorded(recorded: &PostFilter) -> Option<Self> {
        let candidates = recorded.candidates.iter();
        let candidates =
            candidates.map(|one| (one.node, (one.victims.clone(), one.pdb_violations)));
        (recorded.code != Code::Error).then(|| Self {
            message: recorded.message.clone(),
            candidates: candidates.collect(),
            nominated: recorded.nominated.clone(),
            clears_nomination: recorded.clears_nomination,
        })
    }

    pub(super) fn ours(result: PostFiltered) -> Self {
        let message = Some(result.message().to_owned());
        let candidates = match result {
            PostFiltered::Found { candidates, .. } => candidates,
            PostFiltered::NotEligible { .. } => return Self { message, ..Self::default() },
            PostFiltered::Nothing { .. } => {
                return Self { message, clears_nomination: true, ..Self::default() };
            }
        };
        let best = candidates.iter().filter(|one| one.is_best).map(|one| one.node.index());
        let nominated: BTreeSet<usize> = best.collect();
        let all = candidates.iter().map(|one| {
            let names = one.victims.iter().map(|pod| pod.key.to_string().into());
            (one.node.index(), (names.collect(), one.violations))
        });
        Self {
            message: if nominated.len() == 1 { message } else { None },
            candidates: all.collect(),
            nominated,
            clears_nomination: false,
        }
    }
}
