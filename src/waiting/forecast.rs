//! What the daemon would do with a pending pod, for commands that only look at a cluster.

use std::sync::Arc;

use super::{Question, Wait};
use crate::framework::choice::favourites_among;
use crate::framework::{Candidate, Diagnosis, KnownEvictions, PostFiltered};
use crate::model::Str;
use crate::snapshot::{NodeIndex, PodInfo};

/// Where a pod ends up if nothing else changes.
#[derive(Clone, Debug)]
pub(crate) struct Forecast {
    pub node: NodeIndex,
    /// The pods that leave that node for it.
    pub victims: Vec<Arc<PodInfo>>,
    /// The wait before it takes the node, with the plugin that asks for it.
    pub wait: Option<(Str, Wait)>,
    /// Another place would be safer, and on this one a single failure stops its database.
    pub is_unsafe: bool,
}

impl Question<'_> {
    /// None if the pod stays pending.
    pub(crate) fn forecast(&self) -> Option<Forecast> {
        let Self { framework, view, pod, .. } = *self;
        let filtered = framework.filter(pod, view).ok()?;
        let best = favourites_among(framework, pod, view, &filtered.feasible).ok()?;
        let first = match best.into_iter().min_by_key(|node| view.nodes().name(*node)) {
            Some(node) => Forecast { node, victims: Vec::new(), wait: None, is_unsafe: false },
            None => self.preemption(&filtered.diagnosis)?,
        };
        let Some(answer) = self.decide(first.node) else { return Some(first) };

        let takes = |node| self.decide(node).is_none_or(|answer| answer.wait.is_none());
        let safer = framework
            .diagnose(pod, view, &answer.preempts_on)
            .and_then(|diagnosis| self.preemption(&diagnosis))
            .filter(|safer| answer.preempts_on.contains(safer.node) && takes(safer.node));
        let wait = answer.wait.map(|wait| (answer.plugin, wait));
        Some(safer.unwrap_or(Forecast { wait, is_unsafe: answer.is_unsafe, ..first }))
    }

    /// The seconds from now to the end of a wait.
    pub(crate) fn seconds_left(&self, wait: &Wait) -> u64 {
        let now = self.view.snapshot().time;
        u64::try_from(wait.record.until.as_second() - now.as_second()).unwrap_or(0)
    }

    fn preemption(&self, diagnosis: &Diagnosis) -> Option<Forecast> {
        let Self { framework, view, pod, .. } = *self;
        let found = framework.post_filter(pod, view, diagnosis, &KnownEvictions::default(), 0);
        let (node, victims) = match found.ok()?? {
            PostFiltered::Found { candidates, .. } => {
                let Candidate { node, victims, .. } = candidates.into_iter().next()?;
                (node, victims)
            }
            PostFiltered::NotEligible { waits: true, .. } => {
                let node = view.nodes().find(&pod.nominated_node)?;
                (node, view.pods_on(node).filter(|other| other.preempted).cloned().collect())
            }
            _ => return None,
        };
        Some(Forecast { node, victims, wait: None, is_unsafe: false })
    }
}
