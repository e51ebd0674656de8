//! The arguments of DefaultPreemption, and their check.

use serde::Deserialize;

use crate::framework::ArgsError;

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct DefaultPreemptionArgs {
    /// The number of candidate nodes to look for, as a percentage of the nodes on which preemption
    /// might help. `minCandidateNodesAbsolute` applies instead if it is larger.
    pub min_candidate_nodes_percentage: i32,
    /// The minimum number of candidate nodes to look for.
    pub min_candidate_nodes_absolute: i32,
}

impl Default for DefaultPreemptionArgs {
    fn default() -> Self {
        Self { min_candidate_nodes_percentage: 10, min_candidate_nodes_absolute: 100 }
    }
}

impl DefaultPreemptionArgs {
    pub(crate) fn validate(&self) -> Result<(), ArgsError> {
        let invalid = |field: &str, value: i32, expected: &str| {
            let field = field.to_owned();
            let expected = expected.to_owned();
            Err(ArgsError::Invalid { field, value: value.to_string(), expected })
        };
        let percentage = self.min_candidate_nodes_percentage;
        let absolute = self.min_candidate_nodes_absolute;
        if !(0..=100).contains(&percentage) {
            return invalid("minCandidateNodesPercentage", percentage, "a number from 0 to 100");
        }
        if absolute < 0 || (absolute == 0 && percentage == 0) {
            let expected = "0 or more, and not 0 if minCandidateNodesPercentage is 0";
            return invalid("minCandidateNodesAbsolute", absolute, expected);
        }
        Ok(())
    }

    /// Returns how many candidates to look for if preemption might help on this number of `nodes`.
    pub(crate) fn candidates(&self, nodes: usize) -> usize {
        let number = |argument: i32| usize::try_from(argument).unwrap_or(0);
        let share = nodes * number(self.min_candidate_nodes_percentage) / 100;
        share.max(number(self.min_candidate_nodes_absolute)).min(nodes)
    }
}
