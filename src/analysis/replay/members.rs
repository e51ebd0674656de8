//! Tells the search for moves which members may move, and what their replacement pods look like.

use super::{Progress, Replay};
use crate::analysis::controllers::for_filters;
use crate::analysis::forecast::Scheduling;
use crate::moves::{Members, crowded_members};
use crate::safety::{Blocker, Grant, Restriction, groups_of};
use crate::snapshot::{PodInfo, View};

impl Replay<'_> {
    /// Returns the input for a forecast.
    pub(crate) fn scheduling(&self) -> Scheduling<'_> {
        let Self { view, domains, topology, controllers, schedulers, .. } = self;
        Scheduling { view, domains, topology, controllers, schedulers: *schedulers }
    }

    /// Checks whether a member may move in the current cluster, and returns the risks to accept.
    /// Earlier planned moves are ignored, because each ends with all members ready again.
    pub(crate) fn may_move_today(
        &self,
        pod: &PodInfo,
        new_volumes: bool,
    ) -> Result<Vec<Restriction>, Blocker> {
        let start = Progress::default();
        let pod = self.view.snapshot().pod(&pod.uid).map_or(pod, AsRef::as_ref);

        // Refuse a new volume if a member without volumes could move instead, and only a
        // PodDisruptionBudget holds that member back. Waiting for the budget does less harm than
        // giving up data.
        let groups = new_volumes.then(|| groups_of(self.view, &self.domains, pod));
        for group in groups.iter().flatten() {
            let crowded = crowded_members(group, &self.domains);
            for other in crowded.into_iter().filter(|other| !other.pod.has_claims()) {
                let verdict = self.may_move(&start, &other.pod, None, false);
                if let Err(budget @ Blocker::Budget { .. }) = verdict {
                    return Err(budget);
                }
            }
        }
        let restrictions = self.may_move(&start, pod, None, new_volumes)?;
        if new_volumes {
            Grant::of(self.view, &self.domains, pod)?;
        }
        Ok(restrictions)
    }
}

impl Members for Replay<'_> {
    fn successor<'v>(
        &self,
        view: View<'v>,
        pod: &PodInfo,
        new_volumes: bool,
    ) -> Option<(PodInfo, View<'v>)> {
        let next = self.controllers.next_pod(&pod.key)?;
        if new_volumes {
            return Some(view.with_new_volumes(PodInfo::of_object(&next)));
        }
        Some((for_filters(&view, &next), view))
    }

    fn restrictions(&self, pod: &PodInfo, new_volumes: bool) -> Option<Vec<Restriction>> {
        let key = (pod.uid.clone(), new_volumes);
        let mut verdicts = self.verdicts.borrow_mut();
        verdicts.entry(key).or_insert_with(|| self.may_move_today(pod, new_volumes).ok()).clone()
    }
}
