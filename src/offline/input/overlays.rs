//! What Kustomize, Flux and Argo CD would do to the manifests of a folder. Quorate renders nothing:
//! it notes which objects a patch may change in a way that matters.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use serde_json::{Value, json};

use crate::api::decode::{documents, has_variable};
use crate::api::operators::{changed_fields, is_harmless, text};

/// A shell or the program itself expands the variables in these fields.
const EXPANDED_LATER: [&str; 5] = ["args", "command", "env", "lifecycle", "node.attr"];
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

/// Whether an object leaves a field that may matter to a variable.
pub(super) fn has_deciding_variable(object: &Value) -> bool {
    changed_fields(object).into_iter().any(|(path, value)| {
        let is_expanded = |field: &&str| EXPANDED_LATER.iter().any(|name| field.starts_with(name));
        let is_open = match value {
            Value::String(text) => has_variable(text) && !text.contains('\n'),
            _ => list(value).any(has_deciding_variable),
        };
        is_open && !is_harmless(&path) && !path.iter().any(is_expanded)
    })
}

/// Whether a merge patch or a JSON patch touches a field that is not known to be harmless.
fn decides(patch: &Value) -> bool {
    let Some(operations) = patch.as_array() else {
        return changed_fields(patch).iter().any(|(path, _)| !is_harmless(path));
    };
    operations.iter().filter(|operation| operation["op"] != "test").any(|operation| {
        let moved = operation["from"].as_str().filter(|_| operation["op"] == "move");
        let mut pointers = moved.into_iter().chain([text(&operation["path"])]);
        !sets_harmless_annotations(operation)
            && pointers.any(|pointer| !is_harmless_at(pointer.split('/').skip(1)))
    })
}

/// An object without annotations gets its first ones as a whole map, so the value shows them.
fn sets_harmless_annotations(operation: &Value) -> bool {
    matches!(text(&operation["op"]), "add" | "replace")
        && text(&operation["path"]).ends_with("/annotations")
        && operation["value"].is_object()
        && !decides(&json!({"annotations": operation["value"]}))
}

/// The segments of a path of Kustomize, which has a name with dots in brackets.
fn segments(path: &str) -> impl Iterator<Item = &str> {
    let parts = path.split(['[', ']']).zip([false, true].into_iter().cycle());
    let names = parts.flat_map(|(part, is_name)| part.split(move |c| c == '.' && !is_name));
    names.filter(|name| !name.is_empty())
}

/// The same for the segments of a path, which may select entries of lists.
fn is_harmless_at<'a>(segments: impl Iterator<Item = &'a str>) -> bool {
    let is_entry = |segment: &&str| {
        ["-", "*"].contains(segment) || segment.contains('=') || segment.parse::<u32>().is_ok()
    };
    let fields = segments.filter(|segment| !is_entry(segment));
    let fields: Vec<String> = fields.map(|field| field.replace("~1", "/")).collect();
    is_harmless(&fields.iter().map(String::as_str).collect::<Vec<_>>())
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
            let stored = path.as_deref().map(values).unwrap_or_default();
            let stored = stored.iter().flat_map(|value| list(value).chain([value]));
            stored.chain([replacement]).for_each(|replacement| layer.add_replacement(replacement));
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

    /// A kustomization that cannot be read may change anything.
    pub(super) fn add_unreadable(&mut self) {
        self.anywhere.targets.insert(Default::default());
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
        let annotations = fields["commonAnnotations"].as_object();
        if annotations.is_some_and(|all| decides(&json!({"metadata": {"annotations": all}}))) {
            self.add_target(&Value::Null, &Value::Null);
        }
    }

    fn add_replacement(&mut self, replacement: &Value) {
        for target in list(&replacement["targets"]) {
            if !texts(&target["fieldPaths"]).all(|path| is_harmless_at(segments(path))) {
                self.add_target(&target["select"]["kind"], &target["select"]["name"]);
            }
        }
    }

    /// A patch that cannot be read may change anything.
    fn add_patch(&mut self, target: &Value, text: &str) {
        let whole = serde_saphyr::from_str::<Value>(text).ok().filter(Value::is_array);
        let parts = || documents(text).0.into_iter().map(|part| part.value.unwrap_or_default());
        let mut patches: Vec<Value> = whole.map_or_else(|| parts().collect(), |whole| vec![whole]);
        patches.resize(patches.len().max(1), Value::Null);
        for patch in patches.iter().filter(|patch| decides(patch)) {
            match target.is_object() {
                true => self.add_target(&target["kind"], &target["name"]),
                false => self.add_target(&patch["kind"], &patch["metadata"]["name"]),
            }
        }
    }

    /// Kustomize takes regular expressions. Such a one counts as matching all.
    fn add_target(&mut self, kind: &Value, name: &Value) {
        let is_plain = |word: &&str| word.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        let word = |value: &Value| value.as_str().filter(is_plain).unwrap_or_default().to_owned();
        self.targets.insert((word(kind), word(name)));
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
