//! Completes the advice to add members, so that it leaves no new weak point.

use super::objects::Target;
use super::remedies::Remedies;
use super::report::Remedy;
use super::words;
use crate::config::notices::PROTECTING_PLUGIN;
use crate::moves::Growth;
use crate::placement::{GroupStanding, HOST, UnitKind};
use crate::safety::obeys_closing;
use crate::snapshot::{Member, PodInfo};
use crate::steps::{Action, Brief, Command, Label, Step};

/// The change that gives a database more members.
pub(super) struct Resize<'a> {
    pub target: &'a Target,
    pub size: u32,
    /// The command that sets a number of members. None if a person has to do that, or if the
    /// operator refuses this number.
    pub patch: &'a dyn Fn(u32) -> Option<Command>,
}

impl Remedies<'_> {
    /// Adds the steps that steer the new members to `remedy`, which makes the change. If that
    /// cannot be done, it adds the risk.
    pub(super) fn steered(
        &self,
        group: &GroupStanding<'_>,
        resize: &Resize<'_>,
        remedy: Remedy,
    ) -> Remedy {
        let Some(schedulers) = self.schedulers else { return remedy };
        let Some(model) = group.pods.voters().find(|it| it.pod.has_claims()) else { return remedy };
        let Some(object) = self.pods.get(&model.pod.uid) else { return remedy };
        let view = self.snapshot.view();
        if resize.size <= group.size
            || group.units.kind != UnitKind::Voters
            || !Growth::pins(&view, &model.pod)
            || schedulers.of(&model.pod).has_plugin(PROTECTING_PLUGIN)
        {
            return remedy;
        }

        let domains = &self.domains;
        let mut next = self.snapshot.next_pod(object);
        next.metadata.uid = format!("{}-sibling", model.pod.uid).into();
        let (pod, view) = &view.with_new_volumes(PodInfo::of_object(&next));
        let object = resize.target.name();
        let growth =
            Growth { view, domains, schedulers, group, model, pod, object, size: resize.size };
        // A member that starts in the wrong place stays there, so the room comes first.
        let add_node = |place: &str| {
            let first = format!("first add a node{place} that has room for a new member");
            Remedy::from(format!("run {} members", resize.size)).adding(Label::Fix, [first])
        };
        let Some(places) = growth.places() else { return add_node("") };
        if let Some(level) = &places.full_level {
            return match words::level(level) {
                _ if level == HOST => add_node(""),
                level => add_node(&format!(" in another {level}")),
            };
        }
        let lack = places.lacking_level.as_deref().map(words::level).map(|level| {
            format!("the failure of one {level} would still stop it, because there are too few")
        });
        let remedy = remedy.adding(Label::Risk, lack);
        let Some(level) = places.unsafe_level.as_deref().map(words::level) else { return remedy };

        let steps = additions(group, resize, &remedy)
            .filter(|_| obeys_closing(&next.spec) && growth.unknown_place().is_none())
            .and_then(|additions| growth.steps(&places, additions));
        let Some(steps) = steps else {
            let risk = format!(
                "a new member may start in an unsafe {level}, where its volume keeps it. So run \
                 the audit afterwards"
            );
            return remedy.adding(Label::Risk, [risk]);
        };
        let safe = format!("the steps steer a new member to a safe {level}, where it stays");
        let steps = [vec![precondition(group, resize.target)], steps].concat();
        remedy.with_steps(steps).adding(Label::Fix, [safe])
    }
}

/// One step for each new member. None if a person has to make the change: no taint may wait for
/// that.
fn additions(group: &GroupStanding<'_>, resize: &Resize<'_>, remedy: &Remedy) -> Option<Vec<Step>> {
    let [last @ Step { action: Action::Patch { .. }, .. }] = &remedy.steps[..] else { return None };
    let mut steps = Vec::new();
    for size in group.size + 1..resize.size {
        let step = Step::patch(format!("first run {size} members"), (resize.patch)(size)?);
        steps.push(step.briefly(Brief::Omitted));
    }
    steps.push(Step { commands: vec![(resize.patch)(resize.size)?], ..last.clone() });
    Some(steps)
}

/// A block that is pasted late must fail before it taints a node.
fn precondition(group: &GroupStanding<'_>, target: &Target) -> Step {
    let members = group.pods.voters().map(|Member { pod, .. }| &pod.key.name);
    Step::wait("check that all members are ready")
        .with(target.guards())
        .with(Command::are_ready(&group.key.namespace, members))
        .briefly(Brief::Omitted)
}
