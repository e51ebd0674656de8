//! The pods and claims that controllers create from their templates, and what the API server adds.
//!
//! An old object does not show its successor: a claim may have been expanded, and a default class
//! or a LimitRange may have changed. So all commands and simulators build new objects here.

mod defaults;

pub use self::defaults::admit;
pub(crate) use self::defaults::{
    admit_claim, admit_new, container_defaults, default_class, takes_default_class,
};
use crate::api::claim::{ClaimTemplate, PersistentVolumeClaimStatus};
use crate::api::{self, Object, ObjectMeta, OwnerReference, PodTemplate};
use crate::model::{Labels, PodKey, Str};

/// The label with which controllers name the revision of the template of a pod.
pub(crate) const REVISION: &str = "controller-revision-hash";

/// The pod of a StatefulSet, before admission. None without a template.
pub(crate) fn pod_of_set(set: &api::StatefulSet, ordinal: i64) -> Option<api::Pod> {
    let name = format!("{}-{ordinal}", set.metadata.name);
    let owner = owner_reference("apps/v1", set);
    let mut pod = pod_of_template(set.spec.template.as_ref()?, &set.metadata, &name, &owner);
    let mut labels = vec![
        ("apps.kubernetes.io/pod-index", ordinal.to_string()),
        ("statefulset.kubernetes.io/pod-name", name),
    ];
    let revision = set.status.iter().map(|it| &it.update_revision).find(|it| !it.is_empty());
    labels.extend(revision.map(|revision| (REVISION, revision.to_string())));
    add_labels(&mut pod.metadata, &labels);
    mount_claims(&mut pod, &set.spec.volume_claim_templates);
    pod.spec.subdomain = set.spec.service_name.clone();
    Some(pod)
}

pub(crate) fn owner_reference<T: Object>(api_version: &str, workload: &T) -> OwnerReference {
    let meta = workload.meta();
    OwnerReference {
        api_version: api_version.into(),
        kind: T::KIND.into(),
        name: meta.name.clone(),
        uid: meta.uid.clone(),
        controller: Some(true),
    }
}

pub(crate) fn pod_of_template(
    template: &PodTemplate,
    meta: &ObjectMeta,
    name: &str,
    owner: &OwnerReference,
) -> api::Pod {
    api::Pod {
        metadata: ObjectMeta {
            name: name.into(),
            namespace: meta.namespace.clone(),
            uid: format!("{}/{name}", meta.namespace).into(),
            labels: template.metadata.labels.clone(),
            annotations: template.metadata.annotations.clone(),
            owner_references: vec![owner.clone()],
            ..ObjectMeta::default()
        },
        spec: template.spec.clone(),
        ..api::Pod::default()
    }
}

pub(crate) fn add_labels(meta: &mut ObjectMeta, labels: &[(&str, String)]) {
    let old = meta.labels.iter().map(|(key, value)| (key.clone(), value.clone()));
    let new = labels.iter().map(|(key, value)| (Str::from(*key), Str::from(value.as_str())));
    meta.labels = old.chain(new).collect::<Labels>();
}

/// The claims of a StatefulSet for one of its pods.
pub(crate) fn claims_of_set<'a>(
    set: &'a api::StatefulSet,
    pod: &'a PodKey,
) -> impl Iterator<Item = api::PersistentVolumeClaim> + 'a {
    set.spec.volume_claim_templates.iter().map(|template| claim_of_set(set, template, pod))
}

/// The claims of a pod's ephemeral volumes. They are deleted with the pod.
pub(crate) fn ephemeral_claims(pod: &api::Pod) -> Vec<api::PersistentVolumeClaim> {
    let owner = OwnerReference {
        api_version: "v1".into(),
        kind: api::Pod::KIND.into(),
        name: pod.metadata.name.clone(),
        uid: pod.metadata.uid.clone(),
        controller: Some(true),
    };
    let templates = pod.spec.volumes.iter().filter_map(|volume| {
        Some((&volume.name, volume.ephemeral.as_ref()?.volume_claim_template.as_ref()?))
    });
    let claims = templates.map(|(volume, template)| {
        let key =
            PodKey::new(pod.metadata.namespace.clone(), format!("{}-{volume}", pod.metadata.name));
        let mut claim = claim(template, key);
        claim.metadata.owner_references = vec![owner.clone()];
        claim
    });
    claims.collect()
}

/// Adds a volume to the pod for each claim template, with the name of the template.
fn mount_claims(pod: &mut api::Pod, templates: &[ClaimTemplate]) {
    for template in templates {
        let name = template.metadata.name.clone();
        pod.spec.volumes.retain(|volume| volume.name != name);
        let claim_name = claim_name(template, &pod.metadata.name);
        pod.spec.volumes.push(api::Volume {
            name,
            persistent_volume_claim: Some(api::volume::PersistentVolumeClaimSource { claim_name }),
            ..api::Volume::default()
        });
    }
}

fn claim_name(template: &ClaimTemplate, pod: &str) -> Str {
    format!("{}-{pod}", template.metadata.name).into()
}

/// The labels of the selector override those of the template.
fn claim_of_set(
    set: &api::StatefulSet,
    template: &ClaimTemplate,
    pod: &PodKey,
) -> api::PersistentVolumeClaim {
    let key = PodKey::new(pod.namespace.clone(), claim_name(template, &pod.name));
    let mut claim = claim(template, key);
    let selector = set.spec.selector.as_ref();
    let labels = selector.into_iter().flat_map(|selector| &selector.match_labels);
    let old = claim.metadata.labels.iter().map(|(key, value)| (key.clone(), value.clone()));
    let new = labels.map(|(key, value)| (key.clone(), value.clone()));
    claim.metadata.labels = old.chain(new).collect::<Labels>();
    claim
}

fn claim(template: &ClaimTemplate, key: PodKey) -> api::PersistentVolumeClaim {
    api::PersistentVolumeClaim {
        metadata: ObjectMeta {
            name: key.name,
            namespace: key.namespace,
            labels: template.metadata.labels.clone(),
            annotations: template.metadata.annotations.clone(),
            ..ObjectMeta::default()
        },
        spec: template.spec.clone(),
        status: PersistentVolumeClaimStatus { phase: "Pending".into() },
    }
}
