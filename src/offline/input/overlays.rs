//! What Kustomize, Flux and Argo CD would do to the manifests of a folder. Quorate renders nothing:
//! it notes which objects a patch may change in a way that matters.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use serde_json::Value;

use crate::api::decode::{documents, has_variable};

/// Parts of the names of the fields that decide the size, the rule or the place of a database.
#[rustfmt::skip]
const DECIDING: &[&str] = &[
    "ffinity", "count", "instances", "Instances", "insync", "nodeSe", "number", "replica",
    "eplicationFactor", "replsets", "schedulerName", "clusterSize", "/pxc", "pxc:", "synchronous",
    "tolerations", "topologyKey", "topologySpread", "zoneAwareness", "hibernation", "pause",
    "shutdown", "standby", "suspend", "PlacementPolicy",
];
/// The lists of patches in a Kustomization.
const PATCH_LISTS: [&str; 3] = ["patches", "patchesJson6902", "patchesStrategicMerge"];
/// The lists of the files and folders that it builds on.
const INCLUDES: [&str; 3] = ["resources", "bases", "components"];

#[derive(Default)]
pub(super) struct Overlays {
    /// By the folder of the kustomization.
    layers: BTreeMap<PathBuf, Layer>,
    /// What the resources of Flux and Argo CD change. Their paths start at an unknown root.
    anywhere: Layer,
    patch_files: BTreeSet<PathBuf>,
    /// Whether a patch may know an object under a longer name.
    renames: bool,
}

#[derive(Default)]
struct Layer {
    namespace: Option<String>,
    /// The files and folders that it lists. Without any, it is a part of other kustomizations.
    includes: Vec<PathBuf>,
    /// The kind and the name of what is patched. An empty one stands for all.
    targets: BTreeSet<(String, String)>,
}

pub(super) fn is_kustomization(path: &Path) -> bool {
    path.file_stem().is_some_and(|stem| stem.eq_ignore_ascii_case("kustomization"))
}

/// The charts and the remote resources of a kustomization.
pub(super) fn unrendered(fields: &Value) -> impl Iterator<Item = &str> {
    let charts = list(&fields["helmCharts"]).filter_map(|chart| chart["name"].as_str());
    let includes = INCLUDES.iter().flat_map(|field| texts(&fields[field]));
    charts.chain(includes.filter(|it| is_remote(it)))
}

fn is_remote(path: &str) -> bool {
    path.contains("://") || path.starts_with("git@") || path.starts_with("github.com/")
}

/// Whether a line of a manifest leaves a deciding field to a variable.
pub(super) fn has_deciding_variable(text: &str) -> bool {
    let fields = text.lines().filter_map(|line| line.split_once(':'));
    fields.filter(|(_, value)| has_variable(value)).any(|(field, _)| decides(field))
}

fn decides(text: &str) -> bool {
    // `serviceAccountName` has one of the words.
    let text = text.replace("ccount", "");
    DECIDING.iter().any(|word| text.contains(word))
}

impl Overlays {
    /// `read` returns the text of a file.
    pub(super) fn add_kustomization(
        &mut self,
        file: &Path,
        fields: &Value,
        read: impl Fn(&Path) -> Option<String>,
    ) {
        let folder = normalized(file.parent().unwrap_or(file));
        let path = |name: &str| normalized(&folder.join(name));
        let values = |path: &Path| {
            let text = read(path).unwrap_or_default();
            documents(&text).0.into_iter().filter_map(|it| it.value.ok()).collect::<Vec<_>>()
        };
        self.renames |= fields["namePrefix"].is_string() || fields["nameSuffix"].is_string();
        let layer = self.layers.entry(folder.clone()).or_default();
        layer.namespace = fields["namespace"].as_str().filter(|it| !it.is_empty()).map(Into::into);
        if fields["kind"] != "Component" {
            layer.includes.extend(INCLUDES.iter().flat_map(|it| texts(&fields[it])).map(path));
        }

        for patch in PATCH_LISTS.iter().flat_map(|field| list(&fields[field])) {
            let name = patch["path"].as_str().or(patch.as_str().filter(|it| !it.contains('\n')));
            let path = name.map(path);
            let inline = patch["patch"].as_str().or(patch.as_str()).unwrap_or_default();
            let stored = path.as_deref().and_then(&read);
            layer.add_patch(&patch["target"], stored.as_deref().unwrap_or(inline));
            self.patch_files.extend(path);
        }
        for replacement in list(&fields["replacements"]) {
            let path = replacement["path"].as_str().map(path);
            let stored = path.as_deref().and_then(&read);
            layer.add_for_all(&stored.unwrap_or_else(|| replacement["targets"].to_string()));
            self.patch_files.extend(path);
        }
        layer.add_fields(fields);
        for source in values(&path(".argocd-source.yaml")) {
            layer.add_inline(&source["kustomize"]);
        }
        // These can do anything.
        if list(&fields["transformers"]).next().is_some()
            || texts(&fields["components"]).any(is_remote)
        {
            layer.targets.insert(Default::default());
        }
    }

    /// For the resources of Flux and Argo CD, which have the same fields inline.
    pub(super) fn add_resource(&mut self, spec: &Value) {
        let templates = [spec, &spec["template"]["spec"]].into_iter();
        let sources = templates.flat_map(|it| list(&it["sources"]).chain([&it["source"]]));
        for fields in sources.map(|source| &source["kustomize"]).chain([spec]) {
            self.anywhere.add_inline(fields);
        }
    }

    pub(super) fn is_patch(&self, file: &Path) -> bool {
        self.patch_files.contains(&normalized(file))
    }

    /// The namespace that the nearest kustomization above a file sets.
    pub(super) fn namespace_of(&self, file: &Path) -> Option<&str> {
        normalized(file).ancestors().find_map(|it| self.layers.get(it)?.namespace.as_deref())
    }

    /// Whether a patch may change an object that is defined in `file`.
    pub(super) fn changes(&self, file: &Path, kind: &str, name: &str) -> bool {
        let is_name = |wanted: &str| wanted == name || (self.renames && wanted.contains(name));
        let fits = |(wanted_kind, wanted_name): &(String, String)| {
            (wanted_kind.is_empty() || wanted_kind == kind)
                && (wanted_name.is_empty() || is_name(wanted_name))
        };
        let mut layers = self.layers.values().chain([&self.anywhere]);
        layers.any(|layer| layer.targets.iter().any(fits) && self.reaches(layer, file))
    }

    /// Whether a kustomization puts the objects of two files into one namespace.
    pub(super) fn joins(&self, files: [&Path; 2]) -> bool {
        let mut layers = self.layers.values().filter(|layer| layer.namespace.is_some());
        layers.any(|layer| files.iter().all(|file| self.reaches(layer, file)))
    }

    fn reaches(&self, layer: &Layer, file: &Path) -> bool {
        let file = normalized(file);
        let mut open: Vec<&PathBuf> = layer.includes.iter().collect();
        let mut seen = BTreeSet::new();
        while let Some(path) = open.pop() {
            if file.starts_with(path) {
                return true;
            }
            let next = self.layers.get(path).filter(|_| seen.insert(path));
            open.extend(next.into_iter().flat_map(|layer| &layer.includes));
        }
        layer.includes.is_empty()
    }
}

impl Layer {
    fn add_inline(&mut self, fields: &Value) {
        for patch in list(&fields["patches"]) {
            self.add_patch(&patch["target"], patch["patch"].as_str().unwrap_or_default());
        }
        self.add_fields(fields);
    }

    fn add_fields(&mut self, fields: &Value) {
        for name in list(&fields["replicas"]).filter_map(|entry| entry["name"].as_str()) {
            let kinds = ["Deployment", "StatefulSet"];
            self.targets.extend(kinds.map(|kind| (kind.to_owned(), name.to_owned())));
        }
        self.add_for_all(&fields["commonAnnotations"].to_string());
    }

    fn add_for_all(&mut self, change: &str) {
        self.targets.extend(decides(change).then(Default::default));
    }

    fn add_patch(&mut self, target: &Value, text: &str) {
        let word = |value: &Value| {
            let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '-';
            // Kustomize takes a regular expression.
            value.as_str().filter(|it| it.chars().all(is_plain)).unwrap_or_default().to_owned()
        };
        if target.is_object() {
            let [kind, name] = [&target["kind"], &target["name"]].map(word);
            self.targets.extend((decides(text) || decides(&kind)).then_some((kind, name)));
            return;
        }
        for patch in documents(text).0.into_iter().filter(|patch| decides(patch.text)) {
            let name = patch.value.as_ref().map(|it| word(&it["metadata"]["name"]));
            let kind = Some(patch.field("kind")).filter(|kind| !kind.is_empty());
            self.targets.extend(kind.map(|kind| (kind.to_owned(), name.unwrap_or_default())));
        }
    }
}

/// The same path without `.` and `..`.
fn normalized(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for component in path.components().filter(|it| *it != Component::CurDir) {
        let goes_back = component == Component::ParentDir && plain.file_name().is_some();
        if !(goes_back && plain.pop()) {
            plain.push(component);
        }
    }
    plain
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn texts(value: &Value) -> impl Iterator<Item = &str> {
    list(value).filter_map(Value::as_str)
}
