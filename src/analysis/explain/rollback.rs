//! Advice to roll back an update whose first new pods do not run. The rollback restarts no healthy
//! member.

use super::edit::{evict, exists, siblings, stateful_set};
use super::owner::{guarded, owner_of, undone_later};
use super::scheduler::FIELD;
use super::uncreated::FAILED_CREATE;
use super::updates::{UPDATE, old_pods};
use super::{ExplainQuestion, SuggestedChange};
use crate::analysis::controllers::{for_filters, revision, with_spec};
use crate::api::{self, Object, OwnerReference};
use crate::config::SCHEDULER_NAME;
use crate::model::{PodKey, Str};
use crate::snapshot::{Overlay, PodInfo};
use crate::steps::{Action, Command, Step, by_hand};

/// Returns a ready pod of the same StatefulSet, and its revision. Returns None unless all other
/// running pods of the StatefulSet have that revision too.
pub(super) fn working_revision<'a>(
    question: &ExplainQuestion<'a>,
) -> Option<(&'a api::Pod, &'a Str)> {
    let started = siblings(question).filter(|other| other.status.phase == "Running");
    let ready = started.clone().find(|other| other.is_ready())?;
    let working = revision(ready)?;
    started.map(revision).all(|it| it == Some(working)).then_some((ready, working))
}

/// Returns the advice to roll back. Returns None unless the pod comes from a new template, and
/// would fit with the old template that the working pods have.
pub(super) fn change(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    cause: &str,
) -> Option<SuggestedChange> {
    let (steps, nodes) = of_stateful_set(question, pod).or_else(|| of_deployment(question, pod))?;
    let cause = format!("{cause}. No pod with its new template works");
    let warning = undone_later(question, pod);
    Some(SuggestedChange { warning, ..SuggestedChange::new(UPDATE, cause, steps, nodes) })
}

/// Like `change`, for a pod whose new version has already run. The rollback is then a manual step,
/// because that version may have converted the data.
pub(super) fn after_start(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    cause: &str,
) -> Option<SuggestedChange> {
    let SuggestedChange { cause, steps, nodes, warning, .. } = change(question, pod, cause)?;
    let text = format!("if the old version can still read the data, {}", steps.first()?.text);
    let steps = vec![by_hand(text, &steps)];
    Some(SuggestedChange { warning, ..SuggestedChange::new(UPDATE, cause, steps, nodes) })
}

/// Returns the advice to roll back an update, for a pod that fits on a node but has another
/// obstacle, which the advice `first` addresses. Returns None if no rollback helps.
///
/// The number is the rollback's position in the list of advice: 0 is before `first`, and 1 is after
/// it. It is 0 if the update has probably caused the obstacle: the new template names an absent
/// scheduler other than Quorate, or the API server refuses the pod after a change of its resources
/// or PriorityClass.
pub(super) fn beside(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    first: &SuggestedChange,
) -> Option<(usize, SuggestedChange)> {
    let [old, new] = [&working_revision(question)?.0.spec, &question.pod.spec];
    let mut containers = old.containers.iter().zip(&new.containers);
    let is_changed = containers.any(|(old, new)| old.resources != new.resources)
        || old.priority_class_name != new.priority_class_name;
    let template = stateful_set(question).and_then(|set| set.template.as_ref());
    let place = match &*first.plugin {
        FIELD if old.scheduler_name == new.scheduler_name => return None,
        FIELD => usize::from(new.scheduler_name == SCHEDULER_NAME),
        FAILED_CREATE => usize::from(!is_changed),
        // The new template has scheduling gates. Running pods have lost theirs, so it is not known
        // whether the update added them, and the rollback comes second.
        _ if exists(pod) && !template?.spec.scheduling_gates.is_empty() => 1,
        _ => return None,
    };
    Some((place, change(question, pod, &first.cause)?))
}

fn of_stateful_set(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<(Vec<Step>, usize)> {
    if !pod.is_of("StatefulSet") {
        return None;
    }
    let set = pod.template.owner.as_ref()?;
    let (sibling, working) = working_revision(question)?;
    let rollout = if exists(pod) { None } else { question.view.snapshot().rollout_of(pod) };
    let own = revision(question.pod).or(rollout.map(|it| it.revision_of(&pod.key.name)));
    own.filter(|own| *own != working && !own.is_empty())?;
    let earlier = for_filters(question.view, &with_spec(question.pod, &sibling.spec));
    let nodes = question.framework.filter(&earlier, question.view).ok()?.feasible.len();

    if nodes == 0 {
        return None;
    }
    let owner = owner_of(question, pod)?;
    let kubectl = |verb| Command::kubectl(verb).namespace(&pod.key.namespace);
    let text = format!("take back the last change of {} {}", owner.kind, owner.name);
    let undo = if owner == *set {
        // `kubectl rollout undo` sends the same patch, but needs the number of the revision.
        let patch = kubectl("patch").resource("apps", "StatefulSet", &set.name);
        let template = kubectl("get").object("controllerrevision", working);
        let template = template.flag("--output", "jsonpath={.data}");
        Step::patch(text, template.pipe(patch.flag("--patch-file", "/dev/stdin")))
    } else {
        let edit = kubectl("edit").resource(owner.group(), &owner.kind, &owner.name);
        Step::new(Action::Manual { hints: vec![edit] }, text)
    };
    // Wait until the controller has seen the rollback, or it would recreate the pod from the bad
    // template.
    let has_seen = Command::check(
        &PodKey::new(pod.key.namespace.clone(), set.name.clone()),
        "statefulset",
        &format!("jsonpath={{.status.updateRevision}}={working}"),
    );
    let seen = Step::wait(format!("wait until StatefulSet {} has its earlier revision", set.name));

    // Evict all pending pods of the bad revision. The controller does not replace a pod that is not
    // ready, and any of them could block it.
    let others = siblings(question).filter(|it| it.status.phase == "Pending");
    let others = others.filter(|it| revision(it).is_some_and(|it| it != working));
    let stuck = exists(pod).then_some(question.pod).into_iter().chain(others);
    let evictions = stuck.map(|pod| evict(pod, None));
    let steps = [undo, seen.with([has_seen])].into_iter().chain(evictions).collect();
    Some((guarded(question, pod, &owner, steps), nodes))
}

/// Returns the steps that roll back a Deployment, and the number of nodes that then fit. The steps
/// are manual, because the input does not show the revision number of the old pods.
fn of_deployment(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<(Vec<Step>, usize)> {
    let name = pod.deployment()?;
    if siblings(question).any(api::Pod::is_ready) {
        return None;
    }
    let (old, _) = old_pods(question, pod)?.into_iter().find(|(old, _)| old.ready)?;
    let sibling = question.objects.pods.iter().find(|it| it.key() == old.key)?;
    let view = question.view.with(Overlay::without([old]));
    let earlier = for_filters(&view, &sibling.created_again());
    let nodes = question.framework.filter(&earlier, &view).ok()?.feasible.len();
    if nodes == 0 {
        return None;
    }
    let owner = owner_of(question, pod)?;

    let kubectl = |verb| Command::kubectl(verb).namespace(&pod.key.namespace);
    let hints = match owner.is_custom() {
        true => vec![kubectl("edit").resource(owner.group(), &owner.kind, &owner.name)],
        false => ["rollout history", "rollout undo"]
            .map(|verb| kubectl(verb).object("deployment", name))
            .into(),
    };
    let OwnerReference { kind, name, .. } = &owner;
    let old = &old.key.name;
    let text = format!("correct or take back the last change of {kind} {name}; {old} still serves");
    Some((guarded(question, pod, &owner, vec![Step::new(Action::Manual { hints }, text)]), nodes))
}
