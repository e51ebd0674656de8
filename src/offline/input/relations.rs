//! Which workloads a budget, a policy, a class or an autoscaler is meant for, in any of its copies.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::definitions::{Copies, Definition, Role};
use super::overlays::Overlays;
use super::patches::{list, texts};
use crate::api::operators::{members, text};
use crate::api::storage::DEFAULT_CLASS;
use crate::model::{LabelSelector, Labels, Place, Selector};

const KAFKA: &str = "strimzi.io/cluster";
const POD_NAME: &str = "statefulset.kubernetes.io/pod-name";

pub(super) struct Workload<'a> {
    copies: &'a Copies,
    /// The labels of its pods, as far as they are known.
    pods: Vec<Labels>,
    /// The volumes that its claims name.
    volumes: Vec<&'a str>,
    name: Name,
}

/// What becomes of the name of a workload.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Name {
    #[default]
    Kept,
    /// It may get a prefix or a suffix.
    Longer,
    Any,
}

impl<'a> Workload<'a> {
    /// `named` has the resources of databases. The pods of a pooler or a node pool need theirs.
    /// `volumes` has the volumes that the claims of each namespace and name ask for.
    pub(super) fn of(
        copies: &'a Copies,
        named: &BTreeMap<&str, &Value>,
        volumes: &BTreeMap<[&str; 2], Vec<&'a str>>,
        name: Name,
    ) -> Self {
        let pods = copies.0.iter().flat_map(|Definition { identity, value, .. }| {
            let owners = [&value["spec"]["cluster"]["name"], &value["metadata"]["labels"][KAFKA]];
            let beside =
                Vec::from_iter(owners.iter().filter_map(|it| named.get(text(it)).copied()));
            let derived = members(&identity[0], value, &beside).into_iter().map(|it| it.labels);
            derived.chain([value["spec"]["template"]["metadata"]["labels"].clone()])
        });
        let claims = copies.0.iter().flat_map(fields).filter(|(field, _)| *field == "claimName");
        let namespace = copies.first().namespace();
        let volumes = claims.filter_map(|(_, claim)| volumes.get(&[namespace, text(claim)]));
        let pods = pods.filter_map(|it| serde_json::from_value(it).ok()).collect();
        Self { copies, pods, volumes: volumes.flatten().copied().collect(), name }
    }

    /// Adds the pods with the labels of kustomizations. Returns the places of those labels whose
    /// old or new value is among the `selected` ones.
    pub(super) fn relabel(
        &mut self,
        overlays: &Overlays,
        selected: &BTreeSet<(&str, &str)>,
    ) -> Vec<Place> {
        let mut places = Vec::new();
        // Kustomize does not know where the pods of a custom resource get their labels.
        for copy in self.copies.0.iter().filter(|copy| copy.identity[0] == "apps") {
            let own = &copy.value["spec"]["template"]["metadata"]["labels"];
            let mut labels = own.as_object().cloned().unwrap_or_default();
            for label in overlays.pod_labels(&copy.reached_by) {
                let values = [text(&own[&label.key]), &label.value];
                let is_selected = |value: &&str| selected.contains(&(&label.key, value));
                if values[0] != values[1] && values.iter().any(is_selected) {
                    places.push(label.place.clone());
                    labels.insert(label.key.clone(), label.value.clone().into());
                    self.pods.extend(serde_json::from_value(labels.clone().into()));
                }
            }
        }
        places
    }

    /// The places among `changes` at which other pods get a label that its placement rules select.
    pub(super) fn selects_relabelled(
        &self,
        overlays: &Overlays,
        changes: &BTreeSet<Place>,
    ) -> Vec<Place> {
        let selected = selected_labels(std::slice::from_ref(self.copies));
        let labels = self.copies.0.iter().flat_map(|copy| overlays.pod_labels(&copy.reached_by));
        let labels = labels.filter(|it| selected.contains(&(&*it.key, &*it.value)));
        labels.map(|label| label.place.clone()).filter(|place| changes.contains(place)).collect()
    }

    /// Whether a selector may match its pods under another name. Operators put the name of a
    /// resource into labels, and a StatefulSet puts its own into those of single pods.
    fn may_match_renamed(&self, written: &LabelSelector) -> bool {
        let old = self.copies.first().name();
        let has_fixed_labels = self.copies.first().identity[0] == "apps";
        self.name != Name::Kept
            && self.pods.iter().any(|pod| {
                let is_open = |key: &str| {
                    key == POD_NAME
                        || (!has_fixed_labels && pod.get(key).is_some_and(|it| it.contains(old)))
                };
                let may_be = |value: &str| self.name == Name::Any || value.contains(old);
                let mut rest = written.clone();
                rest.match_labels.retain(|key, value| !(is_open(key) && may_be(value)));
                rest.match_expressions.retain(|term| !is_open(&term.key));
                rest.compile().is_ok_and(|selector| selector.matches(pod))
            })
    }

    /// Whether a field of its spec satisfies `is_wanted`, which gets its name and its value.
    fn has(&self, is_wanted: impl Fn(&str, &Value) -> bool) -> bool {
        self.copies.0.iter().flat_map(fields).any(|(name, value)| is_wanted(name, value))
    }
}

/// All fields of the spec, at any depth. The entries of a list have its name.
fn fields(copy: &Definition) -> impl Iterator<Item = (&str, &Value)> {
    let mut open = vec![("", &copy.value["spec"])];
    std::iter::from_fn(move || {
        let (name, value) = open.pop()?;
        match value {
            Value::Object(fields) => open.extend(fields.iter().map(|(name, it)| (&**name, it))),
            Value::Array(entries) => open.extend(entries.iter().map(|it| (name, it))),
            _ => {}
        }
        Some((name, value))
    })
}

/// The volumes that claims name, by the namespace and the name of the claim.
pub(super) fn claimed_volumes(objects: &[Copies]) -> BTreeMap<[&str; 2], Vec<&str>> {
    let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for claim in objects.iter().flat_map(|it| &it.0).filter(|it| it.role == Role::Named) {
        let volume = claim.value["spec"]["volumeName"].as_str();
        all.entry([claim.namespace(), claim.name()]).or_default().extend(volume);
    }
    all
}

/// The labels that budgets, policies and placement rules ask for.
pub(super) fn selected_labels(objects: &[Copies]) -> BTreeSet<(&str, &str)> {
    let mut selected = BTreeSet::new();
    for copy in objects.iter().flat_map(|it| &it.0).filter(|it| it.role != Role::Other) {
        let has_own = matches!(copy.role, Role::Budget | Role::Policy);
        let wanted = if has_own { "selector" } else { "labelSelector" };
        for (_, selector) in fields(copy).filter(|(name, _)| *name == wanted) {
            let pairs = selector["matchLabels"].as_object().into_iter().flatten();
            selected.extend(pairs.map(|(key, value)| (&**key, text(value))));
            for term in list(&selector["matchExpressions"]) {
                selected.extend(texts(&term["values"]).map(|value| (text(&term["key"]), value)));
            }
        }
    }
    selected
}

/// If the object `is_patched`, a policy may select other pods, and a class may be the default.
pub(super) fn bears_on(copies: &Copies, is_patched: bool) -> impl Fn(&Workload<'_>) -> bool {
    let first = copies.first();
    let values = || copies.0.iter().map(|copy| &copy.value);
    let selectors = Vec::from_iter(values().map(|value| selector(&value["spec"]["selector"])));
    let may_be_default = first.kind() == "StorageClass" && (is_patched || values().any(is_default));
    move |workload| {
        let own = workload.copies.first();
        let is_selected = || {
            let mut selectors = selectors.iter().flatten();
            selectors.any(|(written, selector)| {
                workload.pods.iter().any(|pod| selector.matches(pod))
                    || workload.may_match_renamed(written)
            })
        };
        match first.role {
            Role::Budget => is_selected(),
            Role::Limit => true,
            Role::Autoscaler => {
                copies.0.iter().any(|it| it.value["spec"]["scaleTargetRef"]["name"] == own.name())
            }
            _ if own.role != Role::Database => false,
            Role::Policy => is_patched || selectors.iter().any(Option::is_none) || is_selected(),
            Role::Named => {
                let is_class = |name: &str| name.starts_with("storageClass") || name == "class";
                let names = |name: &str| is_class(name) || name.ends_with("Name");
                workload.has(|name, value| names(name) && value == first.name())
                    || (first.kind() == "PersistentVolume"
                        && workload.volumes.contains(&first.name()))
                    || (may_be_default && !workload.has(|name, _| is_class(name)))
            }
            _ => own.kind() == "Kafka" && first.value["metadata"]["labels"][KAFKA] == own.name(),
        }
    }
}

/// None if there is none, or it is invalid.
fn selector(value: &Value) -> Option<(LabelSelector, Selector)> {
    let written: LabelSelector = serde_json::from_value(value.as_object()?.clone().into()).ok()?;
    let compiled = written.compile().ok()?;
    Some((written, compiled))
}

fn is_default(class: &Value) -> bool {
    DEFAULT_CLASS.iter().any(|key| class["metadata"]["annotations"][key] == "true")
}
