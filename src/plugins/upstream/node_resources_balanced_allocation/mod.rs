//! NodeResourcesBalancedAllocation: prefers nodes on which the pod makes the requested shares of
//! resources, such as CPU and memory, more equal.

mod scoring;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use serde::Deserialize;

use self::scoring::BalanceScore;
use crate::config::{Base, Point};
use crate::framework::{
    ArgsError, Instance, Prepared, Registration, Score, ScoreRole, SetPlugin, decode_args,
};
use crate::plugins::upstream::scored_resources::{
    ResourceArgs, ResourceSpec, Taken, scored, specs,
};
use crate::snapshot::{NodeIndex, PodInfo, View};

pub(crate) const NAME: &str = "NodeResourcesBalancedAllocation";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "prefers nodes whose resources are then used to a similar degree",
    points: &[Point::Score],
    weight: 1,
    base: Base::Parity,
    build: |args| {
        let args = decode_args::<NodeResourcesBalancedAllocationArgs>(args)?;
        Ok(Instance::of_set(args.compile()?))
    },
};

#[derive(Debug)]
pub(crate) struct NodeResourcesBalancedAllocation {
    resources: Vec<ResourceSpec>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct NodeResourcesBalancedAllocationArgs {
    /// The resources to balance. The default is CPU and memory.
    resources: Option<Vec<ResourceArgs>>,
}

impl SetPlugin for NodeResourcesBalancedAllocation {
    /// Skips pods that request none of the resources, because all such pods would go to the same
    /// few nodes.
    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        let requests = &pod.template.usage.requested;
        if self.resources.iter().all(|resource| requests.get(&resource.name) == 0) {
            return Prepared::Skip;
        }
        let resources = scored(&self.resources, requests, view, Taken::Requested);
        Prepared::score(BalanceScore { resources, nodes })
    }

    fn score_role(&self, _: &PodInfo) -> ScoreRole {
        ScoreRole::Background
    }
}

impl NodeResourcesBalancedAllocationArgs {
    fn compile(self) -> Result<NodeResourcesBalancedAllocation, ArgsError> {
        let resources = specs(self.resources, "resources", 1)?;
        let mut seen = BTreeSet::new();
        for (index, resource) in resources.iter().enumerate() {
            if !seen.insert(&resource.name) {
                return Err(ArgsError::Invalid {
                    field: format!("resources[{index}].name"),
                    value: resource.name.to_string(),
                    expected: "each resource once".into(),
                });
            }
        }
        Ok(NodeResourcesBalancedAllocation { resources })
    }
}
