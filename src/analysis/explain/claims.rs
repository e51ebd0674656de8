//! Claims that no node can help: they do not exist, or nothing creates their volume.

use serde_json::json;

use super::{ExplainQuestion, SuggestedChange};
use crate::analysis::audit::{data_loss, with_warning};
use crate::api::{self, DEFAULT_CLASS};
use crate::framework::Subject;
use crate::model::{OrderBy, PodKey, Str, any_of};
use crate::snapshot::PodInfo;
use crate::snapshot::volumes::ClaimInfo;

/// So many names of classes are listed.
const CLASSES_NAMED_MAX: usize = 4;
/// The size of a new claim if nothing shows a better one.
const SIZE: &str = "10Gi";

/// What is wrong with the first such claim of the pod.
pub(super) fn unusable(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<SuggestedChange> {
    let volumes = question.view.volumes().shown();
    let mut problems = pod.named_claims().filter_map(|name| {
        let key = PodKey::new(pod.key.namespace.clone(), name.clone());
        match volumes.claim(&key) {
            Some(claim) => problem(question, pod, claim),
            None => Some(missing(&key, question)),
        }
    });
    let ClaimProblem { cause, change, command } = problems.next()?;
    let nodes = fits_without_claims(question, pod);
    let plugin = question.framework.plugin_about(Subject::Volumes).cloned().unwrap_or_default();
    Some(SuggestedChange { plugin, cause, change, command: Some(command), nodes })
}

struct ClaimProblem {
    cause: String,
    change: String,
    command: String,
}

/// A claim that does not exist. A StatefulSet would create it.
fn missing(claim: &PodKey, question: &ExplainQuestion<'_>) -> ClaimProblem {
    let PodKey { namespace, name } = claim;
    let mut manifest = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": SIZE}}},
    });
    let mut what = SIZE.to_owned();
    let classes = classes(question);
    let has_default = question.objects.storage_classes.iter().any(api::StorageClass::is_default);
    if let Some(class) = classes.first().filter(|_| !has_default) {
        manifest["spec"]["storageClassName"] = json!(class);
        what += &format!(" of class {class}");
    }
    ClaimProblem {
        cause: format!("its claim {name} does not exist"),
        change: format!("create the claim, here with {what}"),
        command: format!("echo '{manifest}' | kubectl create --filename -"),
    }
}

/// Why nothing binds a claim.
fn problem(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    claim: &ClaimInfo,
) -> Option<ClaimProblem> {
    let volumes = question.view.volumes().shown();
    let PodKey { namespace, name } = &claim.key;
    let describe = format!("kubectl describe --namespace {namespace} pvc/{name}");
    if claim.terminating {
        let change =
            format!("delete pod {}, so that its controller creates both again", pod.key.name);
        return Some(ClaimProblem {
            cause: format!("its claim {name} is being deleted"),
            change: with_warning(change, data_loss(question.view, pod, None).as_deref()),
            command: format!("kubectl delete --namespace {namespace} pod/{}", pod.key.name),
        });
    }
    let is_missing = !claim.volume.is_empty() && volumes.volume(&claim.volume).is_none();
    if claim.lost || (claim.is_bound() && is_missing) {
        return Some(ClaimProblem {
            cause: format!("the PersistentVolume {} of claim {name} does not exist", claim.volume),
            change: "restore the volume; if its data is lost for good, delete pod and claim, so \
                     that a new volume is created"
                .to_owned(),
            command: format!(
                "kubectl delete --namespace {namespace} pod/{} pvc/{name}",
                pod.key.name
            ),
        });
    }
    let classes = classes(question);
    // A dump without any class shows nothing about them.
    if !claim.volume.is_empty() || classes.is_empty() {
        return None;
    }
    let class = volumes.class(&claim.class);
    match class {
        Some(class) if class.waits_for_consumer => None,
        Some(class) if !class.creates_volumes() => Some(ClaimProblem {
            cause: format!("no PersistentVolume of class {} is free for claim {name}", class.name),
            change: "create such a volume".to_owned(),
            command: describe,
        }),
        Some(class) => Some(ClaimProblem {
            cause: format!("{} has not created a volume for claim {name}", class.provisioner),
            change: "look at the events of the claim, which show why".to_owned(),
            command: describe,
        }),
        None if claim.class.is_empty() && wants_no_class(question, &claim.key) => {
            Some(ClaimProblem {
                cause: format!(
                    "no PersistentVolume without a StorageClass is free for claim {name}"
                ),
                change: "create such a volume, or create the claim again with a class".to_owned(),
                command: describe,
            })
        }
        None if claim.class.is_empty() => Some(without_class(name, &classes)),
        None => Some(missing_class(claim, &classes)),
    }
}

/// All classes. Those that create a volume only for a scheduled pod come first.
fn classes<'a>(question: &ExplainQuestion<'a>) -> Vec<&'a Str> {
    let volumes = question.view.volumes().shown();
    let mut classes: Vec<&Str> = volumes.class_names().collect();
    let is_early = |name: &Str| volumes.class(name).is_some_and(|one| !one.waits_for_consumer);
    classes.order_by_key(|name| (is_early(name), (*name).clone()));
    classes
}

/// The class may be misspelled, but nobody can change it in a claim.
fn missing_class(claim: &ClaimInfo, classes: &[&Str]) -> ClaimProblem {
    let class = &claim.class;
    let like = classes.first().map_or("", |class| &***class);
    ClaimProblem {
        cause: format!(
            "claim {} has the StorageClass {class}, which does not exist",
            claim.key.name
        ),
        change: format!("create the class, here as a copy of {like}"),
        command: format!(
            "kubectl get storageclass/{like} --output yaml | sed '/resourceVersion:/d; \
             /is-default-class:/d; s/^  name: {like}$/  name: {class}/' | kubectl create \
             --filename -"
        ),
    }
}

/// Whether the claim has an empty class, which is not the same as none.
fn wants_no_class(question: &ExplainQuestion<'_>, key: &PodKey) -> bool {
    let mut claims = question.objects.persistent_volume_claims.iter();
    let claim = claims.find(|claim| api::Object::key(*claim) == *key);
    claim.is_some_and(|claim| claim.spec.storage_class_name.is_some())
}

/// A claim without a class gets the default one, even later.
fn without_class(claim: &Str, classes: &[&Str]) -> ClaimProblem {
    let first = classes.first().map_or("", |class| &***class);
    let [annotation, _] = DEFAULT_CLASS;
    ClaimProblem {
        cause: format!("claim {claim} has no StorageClass, and no class is the default"),
        change: format!("make {} the default", any_of(classes, CLASSES_NAMED_MAX)),
        command: format!("kubectl annotate --overwrite storageclass/{first} {annotation}=true"),
    }
}

/// On how many nodes the pod would fit if it had no claims.
fn fits_without_claims(question: &ExplainQuestion<'_>, pod: &PodInfo) -> usize {
    let pod = PodInfo { volumes: Vec::new().into(), ..pod.clone() };
    let filtered = question.framework.filter(&pod, question.view);
    filtered.map_or(0, |filtered| filtered.feasible.len())
}
