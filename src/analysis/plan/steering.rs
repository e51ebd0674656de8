//! Where the scheduler of an evicted pod puts it, and what keeps it from nodes that are no better.

use super::trial::{Evicted, Trial};
use crate::analysis::audit::CLOSED_MAX;
use crate::framework::Framework;
use crate::model::Str;
use crate::scheduler::cycle::{best, favourites};
use crate::snapshot::{NodeIndex, NodeSet, PodInfo};

/// The schedulers of the cluster.
#[derive(Clone, Copy)]
pub struct Schedulers<'a> {
    /// Decides as kube-scheduler does.
    pub kube_scheduler: &'a Framework,
    /// The profiles of Quorate.
    pub quorate: &'a [Framework],
}

/// A decision.
pub(super) struct Steered {
    pub node: NodeIndex,
    /// The nodes that are cordoned until the pod has its node.
    pub cordoned: Vec<Str>,
}

impl<'a> Schedulers<'a> {
    /// The scheduler that a pod names.
    pub(super) fn of(&self, pod: &PodInfo) -> &'a Framework {
        let name = &pod.template.scheduler_name;
        let own = self.quorate.iter().find(|profile| profile.scheduler_name == *name);
        own.unwrap_or(self.kube_scheduler)
    }

    /// The node that the scheduler of the pod selects, if it is one of these. Better nodes in its
    /// eyes are cordoned, and so are the `home` nodes of its old volumes.
    pub(super) fn steer(
        &self,
        trial: &mut Trial<'_>,
        evicted: &Evicted,
        wanted: &NodeSet,
        home: &NodeSet,
    ) -> Option<Steered> {
        let scheduler = self.of(&evicted.pod);
        let mut cordoned: Vec<_> = home.iter().map(|node| trial.cordon(node)).collect();
        let node = loop {
            let favourites = favourites(scheduler, &evicted.pod, &trial.view());
            let others = favourites.iter().filter(|node| !wanted.contains(**node));
            let others: Vec<NodeIndex> = others.copied().collect();
            if favourites.is_empty() || cordoned.len() + others.len() > CLOSED_MAX + home.len() {
                break None;
            }
            if others.is_empty() {
                let equal = vec![0; favourites.len()];
                break Some(best(&favourites, &equal, &trial.view(), &evicted.pod, 0));
            }
            cordoned.extend(others.into_iter().map(|node| trial.cordon(node)));
        };
        let mut names: Vec<Str> = cordoned.iter().map(|node| node.name.clone()).collect();
        names.sort();
        cordoned.into_iter().rev().for_each(|node| trial.uncordon(node));
        Some(Steered { node: node?, cordoned: names })
    }
}
