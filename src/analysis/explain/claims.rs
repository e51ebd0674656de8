//! Explains pods that no node can run because of a claim: the claim does not exist, is being
//! deleted, or gets no volume.

use serde_json::json;

use super::edit::evict;
use super::scheduler::most_similar;
use super::volumes;
use super::{ExplainQuestion, SuggestedChange};
use crate::analysis::replay::Replay;
use crate::api::{self, DEFAULT_CLASS};
use crate::framework::describe;
use crate::model::{PodKey, Str, any_of};
use crate::safety::OwnClaim;
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{PodInfo, View};
use crate::steps::{Command, Label, Step};

/// The most StorageClasses that a message names.
const CLASSES_NAMED_MAX: usize = 4;
/// The size to suggest for a new claim if no free volume indicates a better one.
const SIZE: &str = "10Gi";

/// Finds the pod's first claim that is missing, being deleted or unable to get a volume, and
/// returns the advice for it.
pub(super) fn unusable(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    replay: &Replay<'_>,
) -> Option<SuggestedChange> {
    let shown = question.view.volumes().shown();
    let change = pod.named_claims().find_map(|name| {
        let key = PodKey::new(pod.key.namespace.clone(), name.clone());
        let is_lost = |claim: &ClaimInfo| {
            claim.lost || (claim.is_bound() && shown.volume(&claim.volume).is_none())
        };

        let ClaimProblem { cause, step } = match shown.claim(&key) {
            None => missing(&key, question),
            Some(claim) if claim.terminating => terminating(question.view, claim),
            Some(claim) if is_lost(claim) => {
                let volume = &claim.volume;
                let state = match shown.volume(volume) {
                    Some(_) => "is not bound to it",
                    None => "does not exist",
                };
                let cause = format!("the PersistentVolume {volume} of claim {name} {state}");
                return Some(volumes::lost(question, pod, replay, cause, "bring the volume back"));
            }
            Some(claim) => problem(question, claim)?,
        };
        Some(volumes::change(question, cause, vec![step]))
    })?;
    Some(SuggestedChange { nodes: volumes::fits_without_claims(question, pod), ..change })
}

struct ClaimProblem {
    cause: String,
    step: Step,
}

/// Advice for a claim that is being deleted. The deletion cannot be undone, but retaining the
/// volume saves the data.
fn terminating(view: &View<'_>, claim: &ClaimInfo) -> ClaimProblem {
    let cause = format!("its claim {} is being deleted", claim.key.name);
    let own = OwnClaim::of(view, claim).ok();
    let step = match own.and_then(|own| Some((own.guard(), own.retain()?))) {
        Some((guard, retain)) => {
            let text = "retain its volume now. A new claim can then bind it when this one is gone";
            Step::patch(text, guard).with([retain])
        }
        None => Step::inspect("look at what holds the claim", describe("pvc", &claim.key)),
    };
    ClaimProblem { cause, step }
}

/// Returns the advice for a pod whose claim does not exist. This rarely happens to the pods of a
/// StatefulSet, which creates their claims itself.
fn missing(claim: &PodKey, question: &ExplainQuestion<'_>) -> ClaimProblem {
    let PodKey { namespace, name } = claim;
    let cause = format!("its claim {name} does not exist");
    // Do not suggest creating an operator's claim by hand. The operator would take the empty claim
    // for one that it has already initialized.
    if question.pod.metadata.controller().is_some_and(api::OwnerReference::is_custom) {
        let effect = "its operator then creates the pod and the claim again";
        let step = evict(question.pod, None).adding(Label::Fix, [effect]);
        return ClaimProblem { cause, step };
    }
    let classes = classes(question);
    let default = question.objects.storage_classes.iter().find(|class| class.is_default());
    let class = default.map(|class| &class.metadata.name).or(classes.first().copied());
    let size = class.and_then(|class| free_size(question, class)).unwrap_or(SIZE.to_owned());
    let mut manifest = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}},
    });
    let mut what = size;
    if default.is_none()
        && let Some(class) = class
    {
        manifest["spec"]["storageClassName"] = json!(class);
        what += &format!(" of class {class}");
    }
    ClaimProblem {
        cause,
        step: Step::patch(
            format!("create the claim, here with {what}"),
            Command::kubectl("create --filename -").stdin(manifest),
        ),
    }
}

/// Returns the size of the smallest free volume of this StorageClass, if the class does not
/// provision volumes itself.
fn free_size(question: &ExplainQuestion<'_>, class: &Str) -> Option<String> {
    let shown = question.view.volumes().shown();
    shown.class(class).filter(|class| !class.creates_volumes())?;
    let names = question.objects.persistent_volumes.iter().map(|volume| &volume.metadata.name);
    let volumes = names.filter_map(|name| shown.volume(name));
    let free = volumes.filter(|volume| volume.class == *class && volume.claim.is_none());
    free.map(|volume| &volume.size).min().map(|size| size.canonical())
}

/// Returns why an unbound claim gets no volume. Returns None if the claim has a volume, or if its
/// class has `WaitForFirstConsumer`, so that the claim waits for its pod to be scheduled.
fn problem(question: &ExplainQuestion<'_>, claim: &ClaimInfo) -> Option<ClaimProblem> {
    let volumes = question.view.volumes().shown();
    let name = &claim.key.name;
    let describe = describe("pvc", &claim.key);
    let classes = classes(question);
    if !claim.volume.is_empty() {
        return None;
    }
    let class = volumes.class(&claim.class);
    match class {
        Some(class) if class.waits_for_consumer => None,
        Some(class) if !class.creates_volumes() => Some(ClaimProblem {
            cause: format!("no PersistentVolume of class {} is free for claim {name}", class.name),
            step: Step::inspect("create such a volume", describe),
        }),
        Some(class) => Some(ClaimProblem {
            cause: format!("{} has not created a volume for claim {name}", class.provisioner),
            step: Step::inspect("look at the events of the claim, which show why", describe),
        }),
        None if claim.class.is_empty() && wants_no_class(question, &claim.key) => {
            Some(ClaimProblem {
                cause: format!(
                    "no PersistentVolume without a StorageClass is free for claim {name}"
                ),
                step: Step::inspect(
                    "create such a volume, or create the claim again with a class",
                    describe,
                ),
            })
        }
        // The input has no StorageClasses, perhaps because the dump omits them. A claim without a
        // class still shows that the cluster has no default class, or the claim would name it.
        None if classes.is_empty() => Some(match claim.class.is_empty() {
            true => ClaimProblem {
                cause: format!("claim {name} has no StorageClass, and none was found"),
                step: Step::manual("create a StorageClass, and make it the default"),
            },
            false => ClaimProblem {
                cause: format!("the StorageClass {} of claim {name} was not found", claim.class),
                step: Step::inspect("create the class, or add it to the dump", describe),
            },
        }),
        None if claim.class.is_empty() => Some(without_class(name, &classes)),
        None => Some(missing_class(claim, &classes)),
    }
}

/// Returns the names of all StorageClasses, those with `WaitForFirstConsumer` first.
fn classes<'a>(question: &ExplainQuestion<'a>) -> Vec<&'a Str> {
    let volumes = question.view.volumes().shown();
    let mut classes: Vec<&Str> = volumes.class_names().collect();
    let is_early = |name: &Str| volumes.class(name).is_some_and(|one| !one.waits_for_consumer);
    classes.sort_by_cached_key(|name| (is_early(name), (*name).clone()));
    classes
}

/// Advice for a claim whose StorageClass does not exist. The name may be a typo, but a claim's
/// class cannot be changed. So the advice is to copy an existing class under that name, preferably
/// one with a similar name.
fn missing_class(claim: &ClaimInfo, classes: &[&Str]) -> ClaimProblem {
    let class = &claim.class;
    let names = || classes.iter().map(|class| &***class);
    let like = most_similar(class, names()).or(names().next()).unwrap_or_default();
    let renamed = json!({"name": class, "annotations": null, "resourceVersion": null, "uid": null});
    let copy = Command::kubectl("patch --dry-run=client --output json")
        .object("storageclass", like)
        .flag("--type", "merge")
        .flag("--patch", json!({"metadata": renamed}))
        .pipe(Command::kubectl("create --filename -"));

    ClaimProblem {
        cause: format!(
            "claim {} has the StorageClass {class}, which does not exist",
            claim.key.name
        ),
        step: Step::patch(format!("create the class, here as a copy of {like}"), copy),
    }
}

/// Whether a claim without a class sets `storageClassName: ""`. Unlike an absent field, that asks
/// for a volume without a class.
fn wants_no_class(question: &ExplainQuestion<'_>, key: &PodKey) -> bool {
    let mut claims = question.objects.persistent_volume_claims.iter();
    let claim = claims.find(|claim| api::Object::key(*claim) == *key);
    claim.is_some_and(|claim| claim.spec.storage_class_name.is_some())
}

/// Advises making a StorageClass the default, which Kubernetes also assigns to existing claims that
/// have no class.
fn without_class(claim: &Str, classes: &[&Str]) -> ClaimProblem {
    let first = classes.first().map_or("", |class| &***class);
    let [annotation, _] = DEFAULT_CLASS;
    ClaimProblem {
        cause: format!("claim {claim} has no StorageClass, and no class is the default"),
        step: Step::patch(
            format!(
                "make {} the default, which applies to all namespaces",
                any_of(classes, CLASSES_NAMED_MAX)
            ),
            Command::kubectl("annotate --overwrite")
                .object("storageclass", first)
                .operand(format!("{annotation}=true")),
        ),
    }
}
