//! Ordinary changes during which a database lacks members or a primary for a while.
//!
//! The audit would call such a database down or at risk, and each installation would fail a check
//! in CI. It calls it not known instead, but only if the change explains all that is wrong.

use super::kinds::FindingKind;
use super::report::{Finding, Severity};
use super::words;
use crate::analysis::gist::{Effect, Gist};
use crate::model::later;
use crate::moves::SWITCHOVER_MAX;
use crate::placement::{DownReason, Gap, GroupStanding, Rating, Stops};
use crate::snapshot::{PodInfo, SetUp, View};
use crate::steps::{Command, Step};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UnderWay {
    SetUp(SetUp),
    Switchover,
    /// The operator removes the last pods.
    Shutdown,
}

impl UnderWay {
    /// None unless the group would be down, at risk or without a primary, and only such a change of
    /// its own or of a database that it needs is to blame.
    pub(super) fn of(
        view: &View<'_>,
        stops: &Stops<'_>,
        group: &GroupStanding<'_>,
    ) -> Option<Self> {
        let lacks_primary = |it: &GroupStanding<'_>| it.gaps.contains(&Gap::NoPrimary);
        // A group also gets that gap from the databases that it needs.
        let is_passed_on = group.dependencies.iter().any(lacks_primary);
        let is_short = |it: &GroupStanding<'_>| it.availability.lost > 0;
        let own = (is_short(group) || (lacks_primary(group) && !is_passed_on)).then_some(group);
        let needed = group.dependencies.iter().filter(|it| is_short(it) || lacks_primary(it));
        let is_off =
            |it: &&GroupStanding<'_>| view.snapshot().groups().is_switched_off(&it.key, &it.pods);
        if own.as_ref().is_some_and(is_off) {
            return Some(Self::Shutdown);
        }
        let changes: Option<Vec<Self>> =
            own.into_iter().chain(needed).map(|it| Self::of_own(view, it)).collect();
        let change = *changes?.first()?;

        let is_crowded = stops.possible().any(|stop| stop.is_certain && stop.surplus > 0);
        let would_fail = stops.rating() <= Rating::AtRisk || lacks_primary(group);
        (would_fail && !is_crowded).then_some(change)
    }

    fn of_own(view: &View<'_>, group: &GroupStanding<'_>) -> Option<Self> {
        if is_switching_over(view, group) {
            return Some(Self::Switchover);
        }
        let is_down = |pod: &PodInfo| group.availability.down.contains_key(&pod.uid);
        let set_up = view.snapshot().set_up(&group.key, &group.pods, &group.definition, is_down)?;
        // Two rebuilt members of three look like the growth of one, and are a real outage.
        let has_stopped = group.is_down() || group.gaps.contains(&Gap::NoPrimary);
        (set_up != SetUp::Growth || !has_stopped).then_some(Self::SetUp(set_up))
    }

    pub(super) fn cause(self) -> &'static str {
        match self {
            Self::SetUp(SetUp::NoDataYet) => "no member has a node or a volume yet",
            Self::SetUp(SetUp::Installation) => "the first members are still starting",
            Self::SetUp(SetUp::Growth) => "new members are still joining",
            Self::Switchover => "a switchover is under way",
            Self::Shutdown => "the database is being switched off",
        }
    }

    pub(super) fn finding(self, view: &View<'_>, group: &GroupStanding<'_>) -> Finding {
        let name = words::name(view.snapshot(), &group.key);
        let (effect, title, text) = match self {
            Self::SetUp(SetUp::NoDataYet) => (
                Effect::NotStarted,
                format!("{name} has not started yet"),
                "find out what it waits for",
            ),
            _ => (
                Effect::NotKnown,
                format!("{name} cannot be judged yet"),
                "repeat the audit when that has ended",
            ),
        };
        let why = Command::quorate("why").operand(group.key.database());
        let finding = Finding::about(group, Severity::Medium, FindingKind::UnderWay);
        Finding {
            remedy: Step::inspect(text, why).into(),
            ..finding.saying(&title, self.cause(), "")
        }
        .in_short(Gist::new(effect).because(self.cause()))
    }
}

/// Whether the operator hands the role of the primary to a member that works. The old primary
/// restarts for that, so one other member may be not ready.
fn is_switching_over(view: &View<'_>, group: &GroupStanding<'_>) -> bool {
    let snapshot = view.snapshot();
    let Some(switchover) = snapshot.groups().switchover(&group.key, &group.definition) else {
        return false;
    };
    let down = &group.availability.down;
    let is_in_order = |pod: &PodInfo| match down.get(&pod.uid) {
        None => true,
        Some(DownReason::NotReady) => pod.key.name != switchover.to && pod.start_failure.is_none(),
        Some(_) => false,
    };
    switchover.since.is_none_or(|since| snapshot.time <= later(since, SWITCHOVER_MAX))
        && group.placed >= group.size
        && down.len() <= 1
        && group.pods.voters().any(|member| member.pod.key.name == switchover.to)
        && group.pods.voters().all(|member| is_in_order(&member.pod))
}
