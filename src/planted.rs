//! Bugs that can be switched on, to test that the simulation with faults finds them.
//!
//! Each bug is one line in the code that it breaks. Without the cargo feature `planted`, these
//! lines compile to nothing. Unit tests have them too.

/// A planted bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Bug {
    /// A binding without an answer ends the reservation.
    ForgetOnTimeout,
    /// A binding is repeated without checking the node again.
    NoRecheck,
    /// A binding in doubt is only read, not fenced.
    SkipFence,
    /// The fence writes the existing value, so there is no new version.
    FenceUnchanged,
    /// The binding has no uid and no resourceVersion.
    NoPreconditions,
    /// A rejected fence ends the reservation, although the pod may be bound.
    RefusedFenceIsFailure,
    /// An answer with code 500 counts as if nothing was written.
    ServerErrorIsRefusal,
    /// If a pod cannot be read, another node is tried.
    GiveUpLookup,
    /// The answer to a fence is ignored.
    LoseFenceReply,
    /// A pod counts on its node only after the watch shows it.
    AssumeNothing,
    /// A reservation that ended still counts.
    LeakReservation,
    /// A deleted pod still counts on its node.
    LeakOnDelete,
    /// Pods of other schedulers do not count.
    IgnoreForeignPods,
    /// The nominated node of a deleted pod stays reserved.
    KeepNomination,
    /// When a reservation ends, no pod is tried again.
    SilentRollBack,
    /// Events wake no pending pods.
    SleepThroughEvents,
    /// A pod is not tried again after its binding has failed.
    LoseFailedPod,
    /// Gated pods are scheduled.
    IgnoreGates,
    /// Pods that are being deleted are scheduled.
    BindDeleting,
    /// The labels of a node are never updated.
    IgnoreRelabel,
    /// Deleted nodes stay in the cache.
    GhostNode,
    /// Delete events of a watch are ignored.
    DropDelete,
    /// Objects that are missing in a list are not deleted.
    ListKeepsTheDead,
    /// The first page of a list counts as the whole list.
    FirstPageIsAll,
    /// An expired version is requested again.
    ResumeExpired,
    /// Bookmarks are ignored.
    IgnoreBookmark,
    /// The audit reports objects that changed while it ran.
    HastyAudit,
    /// A namespace can use all calls.
    ShareNothing,
    /// The nominated node of another scheduler's pod stays reserved.
    TrustNominations,
    /// Calls are sent after their deadline.
    SendLate,
    /// `Retry-After` is ignored.
    IgnoreRetryAfter,
    /// Pods are bound while the watch has no news.
    BindWhileStale,
    /// The lease never expires.
    BindAfterLeaseLoss,
    /// A new leader uses the state that it had as a standby.
    LeadAtOnce,
    /// A pod is bound after its claims are written, before they are bound.
    BindBeforeClaims,
    /// The node affinity of volumes is ignored.
    IgnoreVolumeTopology,
    /// Decisions about claims still count after the pod has lost its node.
    KeepClaimDecisions,
    /// The end of a watch is ignored.
    OverlookEnd,
    /// Answers to earlier requests are used.
    ReadOldAnswers,
    /// A new leader does not check whether its state is current.
    CatchUpWithNothing,
    /// Scheduling starts after the first kind has been listed.
    SyncedAtFirstList,
    /// A call without an answer keeps its slot forever.
    LeakSlot,
    /// A stop signal is ignored while calls are open.
    LoseStop,
    /// The lease is released while a binding can still succeed.
    ReleaseInDoubt,
    /// The process wakes up again and again without a pause.
    WakeInThePast,
    /// The scheduler does not learn that the lease was renewed.
    OverlookRenewal,
    /// Pods are evicted for a pod that has found another node.
    EvictForNobody,
    /// A pod that is leaving is evicted again.
    EvictTwice,
    /// A binding is repeated although a 429 or an old state forbids new calls.
    RepostAtOnce,
    /// A victim is evicted although the room is no longer needed, or no longer helps.
    EvictWithoutRecheck,
    /// A member is moved although another one is down.
    MoveWhileDown,
    /// Two members of a database are moved at the same time.
    TwoMovesAtOnce,
    /// An eviction without an answer counts as refused, and is not fenced.
    SkipEvictionFence,
    /// A new leader cancels a move without fencing its eviction.
    LeadWithoutFence,
    /// A pod is evicted before its Move is stored.
    EvictBeforeStored,
    /// The eviction of a member has no resourceVersion, so that a fence does not stop it.
    EvictAnyVersion,
    /// The eviction of a member always fails, so that its move starts again and again.
    EvictOldVersion,
    /// Members are moved that lose their data, or that have to be unsealed.
    MoveAnyMember,
    /// Moves start while a zone is down.
    MoveInOutage,
    /// Pods are displaced whatever their priority, data and annotations.
    DisplaceAnyPod,
    /// Pods are displaced that fit on no other node.
    DisplaceToNowhere,
    /// No move starts.
    NeverRepair,
    /// A move stays in the phase Returning.
    NeverEndMove,
    /// Preemption does not protect databases.
    PreemptQuorum,
    /// Preemption does not know which members are being moved.
    PreemptDuringMove,
    /// A member is deleted for a preemption although another one has gone down since the decision.
    PreemptWithoutRecheck,
    /// The deletion of a victim that had no answer is forgotten when nobody needs the room.
    ForgetLostDeletion,
    /// Preemption counts a member as up that has a node, but has not started yet.
    TrustStartingMember,
    /// Claims are written and pods are bound before their room is held.
    ClaimBeforeHold,
    /// The filter that limits the members in a failure domain refuses no node.
    IgnoreDomainLimits,
    /// Like `IgnoreDomainLimits`, and the score ignores the other members too.
    IgnoreSiblings,
    /// No member waits for a safer node.
    NeverWait,
    /// No room is held for a member that restarts.
    NoHoldForRestart,
}

impl Bug {
    /// All bugs that a run without repair finds.
    pub const ALL: [Self; 54] = [
        Self::ForgetOnTimeout,
        Self::NoRecheck,
        Self::SkipFence,
        Self::FenceUnchanged,
        Self::NoPreconditions,
        Self::RefusedFenceIsFailure,
        Self::ServerErrorIsRefusal,
        Self::GiveUpLookup,
        Self::LoseFenceReply,
        Self::AssumeNothing,
        Self::LeakReservation,
        Self::LeakOnDelete,
        Self::IgnoreForeignPods,
        Self::KeepNomination,
        Self::SilentRollBack,
        Self::SleepThroughEvents,
        Self::LoseFailedPod,
        Self::IgnoreGates,
        Self::BindDeleting,
        Self::IgnoreRelabel,
        Self::GhostNode,
        Self::DropDelete,
        Self::ListKeepsTheDead,
        Self::FirstPageIsAll,
        Self::ResumeExpired,
        Self::IgnoreBookmark,
        Self::HastyAudit,
        Self::ShareNothing,
        Self::TrustNominations,
        Self::SendLate,
        Self::IgnoreRetryAfter,
        Self::BindWhileStale,
        Self::BindAfterLeaseLoss,
        Self::LeadAtOnce,
        Self::BindBeforeClaims,
        Self::IgnoreVolumeTopology,
        Self::KeepClaimDecisions,
        Self::OverlookEnd,
        Self::ReadOldAnswers,
        Self::CatchUpWithNothing,
        Self::SyncedAtFirstList,
        Self::LeakSlot,
        Self::LoseStop,
        Self::ReleaseInDoubt,
        Self::WakeInThePast,
        Self::OverlookRenewal,
        Self::EvictForNobody,
        Self::EvictTwice,
        Self::RepostAtOnce,
        Self::EvictWithoutRecheck,
        Self::IgnoreDomainLimits,
        Self::IgnoreSiblings,
        Self::NeverWait,
        Self::NoHoldForRestart,
    ];

    /// The bugs that only a run with repair finds.
    pub(crate) const IN_REPAIR: [Self; 14] = [
        Self::MoveWhileDown,
        Self::SkipEvictionFence,
        Self::EvictBeforeStored,
        Self::EvictAnyVersion,
        Self::EvictOldVersion,
        Self::MoveAnyMember,
        Self::MoveInOutage,
        Self::DisplaceAnyPod,
        Self::DisplaceToNowhere,
        Self::NeverRepair,
        Self::NeverEndMove,
        Self::PreemptQuorum,
        Self::TrustStartingMember,
        Self::ClaimBeforeHold,
    ];

    /// Bugs that need a rare order of events. A scenario in `sim/tests/` finds each of them.
    const IN_SCENARIOS: [Self; 5] = [
        Self::LeadWithoutFence,
        Self::TwoMovesAtOnce,
        Self::PreemptDuringMove,
        Self::PreemptWithoutRecheck,
        Self::ForgetLostDeletion,
    ];

    /// The bugs of both kinds of runs.
    pub(crate) fn every() -> impl Iterator<Item = Self> {
        Self::ALL.into_iter().chain(Self::IN_REPAIR).chain(Self::IN_SCENARIOS)
    }

    /// The name on the command line.
    pub fn name(self) -> String {
        let mut name = String::new();
        for letter in format!("{self:?}").chars() {
            if letter.is_uppercase() && !name.is_empty() {
                name.push('_');
            }
            name.extend(letter.to_lowercase());
        }
        name
    }

    pub(crate) fn of_name(name: &str) -> Option<Self> {
        Self::every().find(|bug| bug.name() == name)
    }
}

/// Whether bugs can be switched on.
pub(crate) const PLANTED: bool = cfg!(any(test, feature = "planted"));

#[cfg(any(test, feature = "planted"))]
mod switch {
    use std::cell::Cell;

    use super::Bug;

    thread_local! {
        static BUG: Cell<Option<Bug>> = const { Cell::new(None) };
    }

    /// Whether this bug is switched on in this thread.
    #[inline]
    pub(crate) fn planted(bug: Bug) -> bool {
        BUG.get() == Some(bug)
    }

    /// Switches a bug on in this thread, or all off.
    pub(crate) fn plant(bug: Option<Bug>) {
        BUG.set(bug);
    }
}

#[cfg(not(any(test, feature = "planted")))]
mod switch {
    use super::Bug;

    /// Whether this bug is switched on in this thread.
    #[inline(always)]
    pub(crate) const fn planted(_: Bug) -> bool {
        false
    }

    /// Switches a bug on in this thread, or all off.
    pub(crate) fn plant(_: Option<Bug>) {}
}

pub(crate) use switch::{plant, planted};

/// A scripted test passes, and fails with the bug.
#[cfg(test)]
pub(crate) fn check_found(bug: Bug, test: fn()) {
    test();
    plant(Some(bug));
    let result = std::panic::catch_unwind(test);
    plant(None);
    assert!(result.is_err(), "the test passes with {bug:?}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_names_of_bugs_are_unique() {
        assert_eq!(Bug::ForgetOnTimeout.name(), "forget_on_timeout");
        for bug in Bug::every() {
            assert_eq!(Bug::of_name(&bug.name()), Some(bug));
        }
        assert_eq!(Bug::of_name("all"), None);
    }

    #[test]
    fn a_search_or_a_script_plants_each_bug() {
        let tests = [
            include_str!("../tests/it/faults/planted.rs"),
            include_str!("process/tests.rs"),
            include_str!("scheduler/tests/planted.rs"),
            include_str!("scheduler/tests/preemption.rs"),
            include_str!("sim/tests/repair/proofs.rs"),
            include_str!("sim/tests/repair/mod.rs"),
        ];
        for bug in Bug::every() {
            assert!(tests.iter().any(|text| text.contains(&format!("(Bug::{bug:?}"))), "{bug:?}");
        }
    }

    #[test]
    fn only_one_bug_is_switched_on() {
        assert!(!planted(Bug::DropDelete));
        plant(Some(Bug::DropDelete));
        assert!(planted(Bug::DropDelete) && !planted(Bug::NoRecheck));
        plant(None);
        assert!(!planted(Bug::DropDelete));
    }
}
