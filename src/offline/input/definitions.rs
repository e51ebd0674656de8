//! The objects of manifests, each with its copies. Overlays and clusters define the same object
//! again, and nothing shows which copy runs.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::PathBuf;

use serde_json::{Value, json};

use super::applications::Applications;
use super::overlays::{Layers, Overlays};
use super::patches::Change;
use crate::api::ACCEPT;
use crate::api::decode::{TextLocation, object_name};
use crate::api::operators::{differ, read_metadata};
use crate::model::Place;

/// The group, kind, namespace and name of an object.
pub(super) type Identity = [String; 4];

/// The kinds without a `spec`, each with the fields that a verdict reads instead.
const CLASSES: [(&str, [&str; 3]); 2] = [
    ("PriorityClass", ["globalDefault", "preemptionPolicy", "value"]),
    ("StorageClass", ["allowedTopologies", "provisioner", "volumeBindingMode"]),
];

/// What an object is to a verdict.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// It can have the members of a database.
    Database,
    Application,
    Budget,
    Policy,
    /// A class, a claim or a volume, which workloads name.
    Named,
    Autoscaler,
    /// A ResourceQuota or a LimitRange, which can refuse the next pod.
    Limit,
    Other,
}

/// One definition of an object, in one namespace.
#[derive(Clone)]
pub(super) struct Definition {
    pub identity: Identity,
    pub role: Role,
    pub value: Value,
    pub file: PathBuf,
    /// The real path of that file. None if the user has named it.
    pub found_at: Option<PathBuf>,
    pub location: TextLocation,
    pub place: Place,
    /// The namespace that its own text names.
    pub written_namespace: Option<String>,
    /// Where a variable decides a field that may matter.
    pub variable: Option<Place>,
    /// The kustomizations that reach it.
    pub reached_by: Layers,
    /// Those of them that are deployed as a whole.
    pub tops: Layers,
    /// How the resources of Flux and Argo CD that deploy it may rename or move it.
    pub deployed_with: Vec<Change>,
    /// Whether its namespace is left to a tool that the input does not show.
    pub lacks_namespace: bool,
}

/// The copies of one object, of which there is at least one. The first counts.
pub(super) struct Copies(pub Vec<Definition>);

impl Role {
    pub(super) fn of_kind(kind: &str) -> Self {
        match kind {
            "Deployment" => Self::Application,
            "PodDisruptionBudget" => Self::Budget,
            "PersistentVolume" | "PersistentVolumeClaim" | "PriorityClass" | "StorageClass" => {
                Self::Named
            }
            "HorizontalPodAutoscaler" | "ScaledObject" => Self::Autoscaler,
            "LimitRange" | "ResourceQuota" => Self::Limit,
            _ => Self::Other,
        }
    }
}

impl Definition {
    pub(super) fn kind(&self) -> &str {
        &self.identity[1]
    }

    /// `default` if it has none.
    pub(super) fn namespace(&self) -> &str {
        &self.identity[2]
    }

    pub(super) fn name(&self) -> &str {
        &self.identity[3]
    }

    pub(super) fn has_namespace(&self) -> bool {
        let kind = self.kind();
        let is_of_cluster = ["Namespace", "Node", "PersistentVolume"].contains(&kind)
            || kind.ends_with("Class")
            || kind.starts_with("Cluster");
        self.role == Role::Database || !is_of_cluster
    }

    pub(super) fn move_to(&mut self, namespace: &str) {
        if let Some(metadata) = self.value.get_mut("metadata").and_then(Value::as_object_mut) {
            metadata.insert("namespace".to_owned(), namespace.into());
            namespace.clone_into(&mut self.identity[2]);
        }
    }

    pub(super) fn object_name(&self) -> String {
        let is_of_cluster = self.kind() == "ClusterPlacementPolicy";
        object_name(self.kind(), if is_of_cluster { "" } else { self.namespace() }, self.name())
    }

    /// All that a verdict can read of it: its spec, and some labels and annotations.
    fn content(&self) -> [Value; 2] {
        let spec = match CLASSES.iter().find(|(kind, _)| *kind == self.kind()) {
            Some((_, fields)) => json!(fields.map(|field| &self.value[field])),
            None => self.value["spec"].clone(),
        };
        [spec, read_metadata(&self.value["metadata"])]
    }
}

/// Removes the definitions that nothing applies, and returns a warning for each. Such a file is not
/// listed, and its kustomization has another definition of the same object. Other files that are
/// not listed may be applied by hand.
pub(super) fn remove_leftovers(
    all: &mut Vec<Definition>,
    overlays: &Overlays,
    applications: &Applications,
) -> Vec<String> {
    let mut listed: BTreeMap<_, Vec<&Definition>> = BTreeMap::new();
    for it in all.iter() {
        for layer in &it.reached_by {
            listed.entry((*layer, &it.identity[0], it.kind(), it.name())).or_default().push(it);
        }
    }
    let real_one = |it: &Definition| {
        if !it.reached_by.is_empty() {
            return None;
        }
        let file = it.found_at.as_ref()?;
        let nearest = overlays.over(file).next()?;
        let layer = &overlays.layers[nearest];
        let mut between = file.ancestors().skip(1).take_while(|folder| *folder != layer.folder);
        if between.any(|it| applications.may_apply(it)) {
            return None;
        }
        let namesakes = listed.get(&(nearest, &it.identity[0], it.kind(), it.name()))?;
        let is_same = |other: &&&Definition| {
            let own = it.written_namespace.as_deref();
            let named = [layer.namespace.as_deref(), other.written_namespace.as_deref()];
            own.is_none_or(|own| own == other.namespace())
                || named.contains(&own)
                || named == [None, None]
        };
        namesakes.iter().find(is_same).map(|other| other.place.clone())
    };
    let found = Vec::from_iter(all.iter().map(real_one));

    let mut warnings = Vec::new();
    let mut found = found.into_iter();
    all.retain(|it| {
        let Some(real) = found.next().flatten() else { return true };
        let [kind, name] = [it.kind(), it.name()];
        let text = format!("no kustomization lists it, and {real} has the {kind} {name}");
        warnings.extend((it.role != Role::Other).then(|| format!("ignored {}: {text}", it.place)));
        false
    });
    warnings
}

/// The objects in the order in which they were first read.
pub(super) fn with_copies(all: Vec<Definition>) -> Vec<Copies> {
    let mut objects: Vec<Copies> = Vec::new();
    let mut known = BTreeMap::new();
    for new in all {
        let index = *known.entry(new.identity.clone()).or_insert(objects.len());
        match objects.get_mut(index) {
            Some(copies) if !new.name().is_empty() => copies.0.push(new),
            _ => objects.push(Copies(vec![new])),
        }
    }
    objects.iter_mut().for_each(|copies| copies.choose(|_| true));
    objects
}

impl Copies {
    pub(super) fn first(&self) -> &Definition {
        &self.0[0]
    }

    /// Lets the longest of the preferred copies count, because it is the most complete. The names
    /// and the order of the files decide nothing.
    pub(super) fn choose(&mut self, is_preferred: impl Fn(&Definition) -> bool) {
        if self.0.len() == 1 {
            return;
        }
        let rank = |(_, copy): &(usize, &Definition)| {
            let text = json!(copy.content()).to_string();
            Reverse((is_preferred(copy), text.len(), text))
        };
        let best = self.0.iter().enumerate().min_by_key(rank).map_or(0, |(index, _)| index);
        self.0[..=best].rotate_right(1);
    }

    /// A copy that differs from the first in a field that may matter.
    pub(super) fn differing(&self) -> Option<&Definition> {
        let (first, others) = self.0.split_first().filter(|(_, others)| !others.is_empty())?;
        let [spec, metadata] = first.content();
        others.iter().find(|copy| {
            let [other_spec, other_metadata] = copy.content();
            let is_exact = matches!(first.role, Role::Policy | Role::Limit);
            metadata != other_metadata
                || (spec != other_spec && (is_exact || differ(&spec, &other_spec)))
        })
    }

    pub(super) fn places(&self) -> Vec<Place> {
        self.0.iter().map(|copy| copy.place.clone()).collect()
    }

    /// The copy that counts. It is accepted only if all are.
    pub(super) fn into_one(mut self) -> Definition {
        let accepts = |it: &Definition| !it.value["metadata"]["annotations"][ACCEPT].is_null();
        let is_accepted = self.0.iter().all(accepts);
        let mut first = self.0.swap_remove(0);
        let annotations = first.value.pointer_mut("/metadata/annotations");
        if !is_accepted && let Some(all) = annotations.and_then(Value::as_object_mut) {
            all.remove(ACCEPT);
        }
        first
    }
}
