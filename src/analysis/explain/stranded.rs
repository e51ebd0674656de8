//! Advice for a member that has never run, and whose new volume was created where no node has room.
//! Replacing a volume is normally the last resort. Here it loses no data, and for a local volume
//! little else helps.

use super::located::{NODE, located};
use super::verdicts::sole;
use super::{Attempt, ExplainQuestion, SuggestedChange, volumes};
use crate::analysis::audit::PendingMember;
use crate::analysis::replay::Replay;
use crate::model::{PodKey, Str, all_of};
use crate::plugins::node_needs::that_has;
use crate::safety::{Blocker, OwnClaim};
use crate::snapshot::PodInfo;
use crate::steps::Step;

const FIT: &str = "NodeResourcesFit";
/// The most claims that a message names. Members rarely have more than data, a log and backups.
const CLAIMS_NAMED_MAX: usize = 3;

/// Adjusts `changes` for a pod that is pending only because the nodes that reach its never-used
/// volume are full. The advice about room then names that cause. Where possible, advice to give the
/// pod a new volume, if necessary on a new node, is put first.
pub(super) fn prefer_new_volume(
    question: &ExplainQuestion<'_>,
    Attempt { pod, verdicts, .. }: &Attempt,
    replay: &Replay<'_>,
    changes: &mut Vec<SuggestedChange>,
) {
    let view = question.view;
    let own = view.snapshot().own_claims(pod);
    let Some(volume) = located(view, pod).find(|volume| own.contains(&volume.claim)) else {
        return;
    };
    let fit = verdicts.iter().position(|verdict| verdict.plugin == FIT);
    let lacks_only_room = fit.is_some_and(|fit| !sole(verdicts, fit, view).is_empty());
    if !lacks_only_room || !own.iter().all(|claim| was_never_used(question, claim)) {
        return;
    }

    let place = volume.place(view);
    let cause = format!("its volume is {place}, where no node has room. The volume was never used");
    let is_of_room = |change: &&mut SuggestedChange| change.plugin == FIT;
    changes.iter_mut().filter(is_of_room).for_each(|change| change.cause.clone_from(&cause));

    let nodes = volumes::fits_without_claims(question, pod);
    let steps = (nodes > 0).then(|| new_volume(question, pod, &own, replay)).flatten();
    let first = match steps {
        Some(steps) => SuggestedChange { nodes, ..volumes::change(question, cause, steps) },
        None if nodes == 0 && volume.level() == NODE => {
            let add = format!(
                "add a node with room for it{}, and ask again how it gets a new volume there",
                that_has(pod)
            );
            volumes::change(question, cause, vec![Step::manual(add)])
        }
        None => return,
    };
    // Drop the general advice about the volume, because it assumes that the volume has data.
    changes.retain(|change| change.plugin != first.plugin);
    changes.insert(0, first.checked(question, replay));
}

/// Returns the steps that give the pod a new volume. If the safety check cannot confirm that other
/// members could restore the data, returns one manual step instead. Returns None if the replacement
/// is ruled out for another reason.
fn new_volume(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    claims: &[&Str],
    replay: &Replay<'_>,
) -> Option<Vec<Step>> {
    let member = PendingMember::of(question, pod);
    let reason = match member.map(|member| member.replacement(replay)) {
        Some(Ok(steps)) => return Some(steps),
        Some(Err(
            blocker @ (Blocker::Stops { .. }
            | Blocker::Unknown { .. }
            | Blocker::MembersDown { .. }
            | Blocker::Unreported(_)
            | Blocker::Guess(_)
            | Blocker::KeepsVolume(_)
            | Blocker::NoPrimary(_)),
        )) => blocker.to_string(),
        None if pod.is_of("StatefulSet") => "no other member has a copy".to_owned(),
        Some(Err(_)) | None => return None,
    };
    // An earlier pod may have filled the volume without leaving a trace, so a person has to decide.
    let claims = all_of(claims, CLAIMS_NAMED_MAX);
    Some(vec![Step::manual(format!(
        "give it a new volume, unless you have copied data into {claims}: set the volume to \
         Retain, and delete the claim and the pod. Quorate prints no commands for this, because \
         {reason}"
    ))])
}

/// Whether the objects prove that no pod has ever mounted this claim of the pending pod. That pod
/// has never run, so it is enough that the volume was created empty, and later than the pod.
fn was_never_used(question: &ExplainQuestion<'_>, name: &Str) -> bool {
    let ExplainQuestion { view, objects, pod, .. } = *question;
    let key = PodKey::new(pod.metadata.namespace.clone(), name.clone());
    let Some(claim) = view.volumes().shown().claim(&key) else { return false };
    let mut all = objects.persistent_volumes.iter();
    let volume = all.find(|volume| volume.metadata.name == claim.volume);
    let created = volume.and_then(|volume| volume.metadata.creation_timestamp);

    // A provisioner names a volume after its claim. A restored or static one has another name.
    let is_provisioned = !claim.uid.is_empty() && claim.volume.ends_with(&*claim.uid);
    let is_newer =
        created.zip(pod.metadata.creation_timestamp).is_some_and(|(volume, pod)| volume >= pod);
    let has_other_user = || {
        let others = objects.pods.iter().filter(|other| {
            other.metadata.namespace == key.namespace && other.metadata.uid != pod.metadata.uid
        });
        others.map(PodInfo::of_object).any(|other| other.named_claims().any(|claim| claim == name))
    };
    question.node.is_none()
        && is_provisioned
        && is_newer
        && claim.selected_node.is_some()
        && claim.source.is_none()
        && OwnClaim::of(view, claim).is_ok()
        && !has_other_user()
}
