//! Tells a database that is being installed or grown right now from one that has lost members.
//!
//! Both lack members for a while, and a check in CI must not fail for each installation. But a
//! member that never comes is a real risk. So the excuse needs a sign of progress, such as a claim
//! that was just created, and a member that crashes or fits nowhere ends it.

use std::time::Duration;

use jiff::Timestamp;

use super::Group;
use super::growth::{FIRST_POD_WITHIN, Voter};
use crate::groups::{Definition, GroupKey};
use crate::model::{PodKey, later};
use crate::snapshot::{PodInfo, Snapshot};

/// How long a new object counts as a sign of progress. QuorateDatabaseNotStarted waits as long.
const PROGRESS_WITHIN: Duration = Duration::from_secs(15 * 60);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SetUp {
    /// Its first claims still wait for their volumes.
    NoDataYet,
    /// The database itself is new.
    Installation,
    /// Its old members work, and new ones are joining.
    Growth,
}

impl Snapshot {
    /// None unless each member that the group lacks is joining. `is_down` judges a pod on a node.
    pub(crate) fn set_up(
        &self,
        key: &GroupKey,
        group: &Group,
        definition: &Definition,
        is_down: impl Fn(&PodInfo) -> bool,
    ) -> Option<SetUp> {
        let size = group.size(definition).0;
        if !self.shows_new_members(group, size) {
            return None;
        }
        let voters = self.voters(key, group);
        if self.has_no_data_yet(key, group, &voters) {
            return Some(SetUp::NoDataYet);
        }

        let is_lacking = |it: &Voter<'_>| !it.has_node || it.pod.is_none_or(|pod| is_down(pod));
        // An operator may fill a claim with a Job, for hours, before it creates the member's pod.
        let is_filled =
            |claim: &PodKey| self.is_new_claim(claim) || self.view().claim_users(claim) > 0;
        let idle =
            if size as usize > voters.len() { self.idle_claims(key, &voters) } else { vec![] };
        let mut lacking = voters.iter().filter(|it| is_lacking(it));
        if !lacking.all(|it| self.may_be_joining(it)) || !idle.iter().all(|it| is_filled(it)) {
            return None;
        }
        if self.installation(key, group).is_some_and(|(from, _)| self.is_recent(Some(from))) {
            return Some(SetUp::Installation);
        }

        // Without a claim, a pod that replaces a lost one looks like a first pod.
        let has_claims = |it: &Voter<'_>| it.pod.is_none() || self.has_known_claims(it);
        let has_progress = !idle.is_empty()
            || voters.iter().any(|it| is_lacking(it) && it.pod.is_some())
            || voters.iter().flat_map(|it| &it.claims).any(|claim| self.is_new_claim(claim));
        let (_, old) = self.split_off_new(key, voters, true, |it| is_lacking(it) && has_claims(it));
        (has_progress && !old.iter().any(is_lacking)).then_some(SetUp::Growth)
    }

    /// Whether the first claims of the group still wait for their volumes. However long that takes,
    /// nobody can have used the database.
    fn has_no_data_yet(&self, key: &GroupKey, group: &Group, voters: &[Voter<'_>]) -> bool {
        voters.iter().any(|it| self.has_known_claims(it))
            && !voters.iter().any(|it| it.has_node)
            && !self.has_volumes(key)
            && self.was_never_ready(key, group, self.time)
    }

    /// Whether nothing shows that the voter has served before, or is stuck.
    fn may_be_joining(&self, voter: &Voter<'_>) -> bool {
        let is_first = |claim: &PodKey| {
            !self.volumes.has_or_had_volume(claim)
                || (self.is_new_claim(claim) && self.may_be_first_pod(voter))
        };
        let is_starting = |pod: &PodInfo| match voter.has_node {
            true => pod.was_never_ready(),
            false => pod.unscheduled.is_none(),
        };
        voter.claims.iter().all(is_first)
            && voter.pod.is_none_or(|pod| {
                self.is_recent(pod.creation_time())
                    && pod.start_failure.is_none()
                    && is_starting(pod)
            })
    }

    /// A StatefulSet creates a pod with its claims, so a missing or a later pod shows a lost one.
    fn may_be_first_pod(&self, voter: &Voter<'_>) -> bool {
        let Some(pod) = voter.pod else { return false };
        let times = pod.creation_time().zip(self.claims_created(voter));
        !pod.is_of("StatefulSet")
            || times.is_some_and(|(pod, claim)| pod <= later(claim, FIRST_POD_WITHIN))
    }

    fn has_known_claims(&self, voter: &Voter<'_>) -> bool {
        !voter.claims.is_empty() && voter.claims.iter().all(|it| self.volumes.claim(it).is_some())
    }

    fn is_new_claim(&self, key: &PodKey) -> bool {
        self.is_recent(self.volumes.claim(key).and_then(|claim| claim.created))
            && !self.volumes.had_earlier_volume(key)
    }

    fn is_recent(&self, time: Option<Timestamp>) -> bool {
        time.is_some_and(|time| self.time <= later(time, PROGRESS_WITHIN))
    }
}
