//! The custom resources in manifests: the pods that their operators would create, or that these are
//! not known.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use thiserror::Error;

use crate::api::decode::{BrokenWorkload, InputGaps, has_variable, object_name};
use crate::api::operators::{Members, OperatorBudgets, is_switched_off, members, text};
use crate::api::{self, CustomResource, FieldProblem, Object, Objects};
use crate::groups::{Preset, is_kind_of_servers, is_known_kind};
use crate::model::{PodKey, Str};
use crate::offline::expand::{too_many_members, wrong_replicas};

/// Words in the names of fields with a number of servers, in lower case.
const SIZES: &[&str] =
    &["replica", "instances", "size", "count", "members", "nodes", "servers", "shards"];

/// A custom resource whose pods cannot be derived.
#[derive(Debug, Error)]
#[error("{resource}: {problem}")]
pub(crate) struct InvalidResource {
    resource: String,
    problem: String,
}

/// Adds a StatefulSet for each set of pods that a known operator would create. The resources of a
/// dump have their pods already. Each other one gets a uid, so that it can own the sets. With
/// `skips_broken`, a workload that can have no pods is noted instead of ending the run.
pub(super) fn derive_workloads(
    objects: &mut Objects,
    skips_broken: bool,
) -> Result<(), InvalidResource> {
    let whole = std::mem::take(&mut objects.whole_resources);
    let whole: Vec<Value> =
        whole.iter().filter_map(|text| serde_json::from_str(text.get()).ok()).collect();
    let mut by_name = BTreeMap::new();
    let mut by_namespace: BTreeMap<&str, Vec<&Value>> = BTreeMap::new();
    for object in &whole {
        let namespace = object["metadata"]["namespace"].as_str().unwrap_or("default");
        let group = text(&object["apiVersion"]).split('/').next().unwrap_or_default();
        let name = text(&object["metadata"]["name"]);
        by_name.insert([group, text(&object["kind"]), namespace, name].join("/"), object);
        by_namespace.entry(namespace).or_default().push(object);
    }

    let applied = applied(objects);
    let sets = objects.stateful_sets.iter().map(|set| (set.key(), set.metadata.uid.clone()));
    let sets: BTreeMap<PodKey, Str> = sets.collect();
    let is_dump = !objects.nodes.is_empty() && !objects.pods.is_empty();
    let mut broken = BTreeMap::new();
    for resource in &mut objects.custom_resources {
        if applied.contains(&name(resource)) || (is_dump && !resource.metadata.uid.is_empty()) {
            continue;
        }
        resource.metadata.uid = name(resource).into();
        let id = format!("{}/{}/{}", resource.group, resource.kind, resource.key());
        let found = by_name.get(&id).zip(by_namespace.get(&*resource.metadata.namespace));
        let Some((object, beside)) = found else { continue };

        let all = wanted_members(resource, object, beside, &objects.gaps);
        let warnings = all.iter().flat_map(|members| &members.warning);
        objects.mistakes.extend(warnings.map(|text| format!("{}: {text}", name(resource))));
        let overlay = objects.gaps.overlaid.get(&name(resource));
        let is_overlaid = overlay.is_some_and(|it| !it.always_blocks);
        objects.gaps.budgets.extend(all.iter().map(|members| {
            let budgets = if is_overlaid { OperatorBudgets::Unknown } else { members.budgets };
            (uid_of_set(resource, &members.name), budgets)
        }));
        let derived = all.into_iter().map(|members| stateful_set(resource, object, members));
        let derived = derived.collect::<Result<Vec<_>, _>>().map_err(|problem| InvalidResource {
            resource: name(resource),
            problem: problem.to_string(),
        });
        let derived = derived.and_then(|sets| {
            match sets.iter().find_map(|set| too_many_members(set.spec.replicas)) {
                Some(problem) => Err(InvalidResource { resource: name(resource), problem }),
                None => Ok(sets),
            }
        });
        let wrong = derived.iter().flatten().find_map(|set| wrong_replicas(set.spec.replicas));
        if skips_broken && let Some(problem) = wrong {
            broken.insert(name(resource), problem);
            continue;
        }
        match derived {
            Ok(derived) => objects.stateful_sets.extend(beside_others(derived, &sets, resource)),
            // Without pods, it is named as not judged.
            Err(error) if objects.gaps.is_folder && has_variable(&object.to_string()) => {
                let resource = error.resource;
                objects.mistakes.push(format!("{resource} has a variable: render it first"));
            }
            Err(error) if skips_broken => _ = broken.insert(error.resource, error.problem),
            Err(error) => return Err(error),
        }
    }
    if skips_broken {
        remove_broken(objects, broken);
    }
    Ok(())
}

/// The sets of a resource that is switched off stay, without pods, to replace those of a cluster.
fn wanted_members(
    resource: &CustomResource,
    object: &Value,
    beside: &[&Value],
    gaps: &InputGaps,
) -> Vec<Members> {
    let mut all = members(&resource.group, object, beside);
    if is_off(resource, gaps) {
        all.iter_mut().for_each(|members| members.replicas = 0.into());
    }
    all
}

/// The derived sets that are not among `others` yet, which has the uid of each. An application can
/// have the same name as its database, so a name that is taken gets the kind of `owner`.
fn beside_others(
    mut derived: Vec<api::StatefulSet>,
    others: &BTreeMap<PodKey, Str>,
    owner: &CustomResource,
) -> Vec<api::StatefulSet> {
    derived.retain(|set| others.get(&set.key()) != Some(&set.metadata.uid));
    for set in derived.iter_mut().filter(|set| others.contains_key(&set.key())) {
        set.metadata.name = format!("{}-{}", set.metadata.name, owner.kind.to_lowercase()).into();
    }
    derived
}

/// Moves these resources, and the workloads with an impossible number of pods, to the gaps.
/// `resources` has the cause for each name.
fn remove_broken(objects: &mut Objects, resources: BTreeMap<String, String>) {
    let Objects { custom_resources, stateful_sets, deployments, gaps, .. } = objects;
    custom_resources.retain(|resource| !resources.contains_key(&name(resource)));
    let mut note = |name, cause, may_be_database| {
        let places = gaps.places.get(&name).cloned().unwrap_or_default();
        gaps.broken.push(BrokenWorkload { name, cause, may_be_database, places });
    };
    resources.into_iter().for_each(|(name, cause)| note(name, cause, true));
    stateful_sets.retain(|set| {
        let cause = wrong_replicas(set.spec.replicas).or(too_many_members(set.spec.replicas));
        cause.map(|cause| note(format!("StatefulSet {}", set.key()), cause, true)).is_none()
    });
    deployments.retain(|one| {
        let cause = wrong_replicas(one.spec.replicas);
        cause.map(|cause| note(format!("Deployment {}", one.key()), cause, false)).is_none()
    });
}

/// The resources that have pods or StatefulSets, by [`name`]. Where an operator's own kinds stand
/// in between, a label of the pods names the resource.
fn applied(objects: &Objects) -> BTreeSet<String> {
    if objects.custom_resources.is_empty() {
        return BTreeSet::new();
    }
    let sets = objects.stateful_sets.iter().filter(|set| set.spec.replicas != Some(0));
    let sets = sets.filter_map(|set| Some((&set.metadata, &set.spec.template.as_ref()?.metadata)));
    let mut owners = BTreeSet::new();
    let mut labelled = BTreeSet::new();
    for (meta, pod) in sets.chain(objects.pods.iter().map(|pod| (&pod.metadata, &pod.metadata))) {
        let namespace = &meta.namespace;
        owners.extend(meta.owner_references.iter().map(|it| (namespace, &it.kind, &it.name)));
        labelled.extend(pod.labels.iter().map(|(key, value)| (namespace, value, &**key)));
    }

    let has_pods = |resource: &&CustomResource| {
        let api::ObjectMeta { namespace, name: own, uid, .. } = &resource.metadata;
        let is_stored = !uid.is_empty() && **uid != name(resource);
        let labels = labelled.range((namespace, own, "")..);
        let mut labels = labels.take_while(|label| (label.0, label.1) == (namespace, own));
        owners.contains(&(namespace, &resource.kind, own))
            || labels.any(|(.., key)| {
                key.split_once('/').is_some_and(|(prefix, _)| resource.group.ends_with(prefix))
                    || is_stored
            })
    };
    objects.custom_resources.iter().filter(has_pods).map(name).collect()
}

fn stateful_set(
    owner: &CustomResource,
    object: &Value,
    members: Members,
) -> Result<api::StatefulSet, FieldProblem> {
    let replicas: Option<i32> = api::from_value(&members.replicas)
        .map_err(|it| FieldProblem { path: members.replicas_field.to_owned(), ..it })?;
    let Members { name, labels, selector, mut spec, is_ephemeral, first, claims, .. } = members;
    let template = |number: usize| {
        let name = if number == 0 { "data".to_owned() } else { format!("data{number}") };
        json!({"metadata": {"name": name}, "spec": claims.get(number)})
    };
    let mut claims: Value = (0..claims.len().max(1)).map(template).collect();
    if !spec["containers"].as_array().is_some_and(|all| all.first().is_some_and(Value::is_object)) {
        spec["containers"] = json!([{"name": "database", "resources": spec["resources"]}]);
    }
    spec["containers"][0]["volumeMounts"] = json!([{"name": "data", "mountPath": "/data"}]);
    if is_ephemeral {
        spec["volumes"] = json!([{"name": "data", "emptyDir": {}}]);
        claims = Value::Null;
    }

    let meta = &owner.metadata;
    api::from_value(&json!({
        "metadata": {
            "name": name, "namespace": meta.namespace, "uid": uid_of_set(owner, &name),
            "ownerReferences": [{
                "apiVersion": object["apiVersion"], "kind": owner.kind, "name": meta.name,
                "uid": meta.uid, "controller": true,
            }],
        },
        "spec": {
            "replicas": replicas, "ordinals": {"start": first},
            "selector": {"matchLabels": selector},
            "podManagementPolicy": "Parallel", "volumeClaimTemplates": claims,
            "template": {"metadata": {"labels": labels}, "spec": spec},
        },
    }))
    .map_err(|FieldProblem { path, problem }| {
        // The resource has no such template, but it has the fields in it.
        let path = path.strip_prefix("spec.template.spec.").unwrap_or(&path);
        FieldProblem { path: format!("in its pods: {path}"), problem }
    })
}

fn uid_of_set(owner: &CustomResource, name: &str) -> Str {
    format!("{}/{name}", owner.metadata.uid).into()
}

/// The custom resources that may be databases, and for which the manifests have no pods.
pub(crate) fn unjudged(objects: &Objects, presets: &[Preset]) -> Vec<String> {
    let applied = applied(objects);
    let open = objects.custom_resources.iter().filter(|it| !applied.contains(&name(it)));
    let open = open.filter(|resource| !is_off(resource, &objects.gaps));
    open.filter(|resource| may_be_database(resource, presets)).map(name).collect()
}

/// Whether its operator runs no pods for it, and no other file may change that.
fn is_off(resource: &CustomResource, gaps: &InputGaps) -> bool {
    is_switched_off(&resource.spec) && !gaps.overlaid.contains_key(&name(resource))
}

/// Without a number of servers, a kind such as `Postgres` declares a database within a server.
fn may_be_database(resource: &CustomResource, presets: &[Preset]) -> bool {
    let CustomResource { group, kind, spec, .. } = resource;
    let is_of_known_operator =
        presets.iter().flat_map(Preset::owner_kinds).any(|it| it.group == *group);
    let is_cluster = kind.ends_with("Cluster");
    let has_servers =
        is_cluster || has_size(spec) || (is_of_known_operator && !kind.ends_with("Database"));
    is_known_kind(presets, group, kind)
        || (is_cluster && is_of_known_operator)
        || (is_kind_of_servers(group, kind) && has_servers)
        || spec.as_object().into_iter().flatten().any(has_storage_servers)
}

/// Distributed databases have a part such as `storaged` or `vlstorage`.
fn has_storage_servers((field, part): (&String, &Value)) -> bool {
    field.contains("storage") && ["replicas", "replicaCount"].iter().any(|it| part[it].is_u64())
}

fn has_size(value: &Value) -> bool {
    match value {
        Value::Object(fields) => fields.iter().any(|(field, inner)| {
            let field = field.to_ascii_lowercase();
            (inner.is_u64() && SIZES.iter().any(|word| field.contains(word))) || has_size(inner)
        }),
        Value::Array(entries) => entries.iter().any(has_size),
        _ => false,
    }
}

fn name(resource: &CustomResource) -> String {
    object_name(&resource.kind, &resource.metadata.namespace, &resource.metadata.name)
}
