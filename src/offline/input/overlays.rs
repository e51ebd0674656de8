//! What Kustomize, Flux and Argo CD would do to the manifests of a folder. Quorate renders nothing:
//! it notes which objects a patch may change in a way that matters.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use regex::Regex;
use serde_json::{Value, json};

use crate::api::decode::{Document, documents, has_variable};
use crate::api::operators::{changed_fields, is_harmless, text};
use crate::model::Place;

/// A shell or the program itself expands the variables in these fields.
const EXPANDED_LATER: [&str; 5] = ["args", "command", "env", "lifecycle", "node.attr"];
/// The lists of patches in a Kustomization.
const PATCH_LISTS: [&str; 3] = ["patches", "patchesJson6902", "patchesStrategicMerge"];
/// The lists of the files and folders that it builds on.
const INCLUDES: [&str; 3] = ["resources", "bases", "components"];
/// The lists by which it makes objects itself.
const GENERATORS: [&str; 3] = ["configMapGenerator", "secretGenerator", "helmCharts"];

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
    /// The files and folders that it lists.
    includes: Vec<PathBuf>,
    /// Without objects of its own, it is a part of other kustomizations, and may patch any file.
    has_objects: bool,
    targets: Vec<Target>,
}

/// The objects that a patch may change in a way that matters.
struct Target {
    kind: Pattern,
    name: Pattern,
    patch: Place,
}

enum Pattern {
    Any,
    Word(String),
    Expression(Regex),
}

impl Pattern {
    /// Kustomize takes a regular expression, which has to match the whole name.
    fn of(value: &Value) -> Self {
        match text(value) {
            word if word.is_empty() || has_variable(word) => Self::Any,
            word if word.chars().all(|c| c.is_ascii_alphanumeric() || c == '-') => {
                Self::Word(word.to_owned())
            }
            other => Regex::new(&format!("^(?:{other})$")).map_or(Self::Any, Self::Expression),
        }
    }

    /// With `renames`, a patch may know the object under a longer name.
    fn matches(&self, name: &str, renames: bool) -> bool {
        match self {
            Self::Any => true,
            Self::Word(word) => word == name || (renames && word.contains(name)),
            Self::Expression(wanted) => renames || has_variable(name) || wanted.is_match(name),
        }
    }
}

/// A kustomization, or a resource of Flux or Argo CD.
#[derive(Clone, Copy)]
pub(super) struct Origin<'a> {
    pub file: &'a Path,
    pub document: &'a Document<'a>,
}

impl Origin<'_> {
    /// The entries of a list in `fields`, which is a part of the document, each with its place.
    fn entries<'v>(self, fields: &'v Value, name: &str) -> Vec<(&'v Value, Place)> {
        let Some(entries) = fields[name].as_array() else { return Vec::new() };
        let lines = self.document.entries(name, entries.len());
        entries.iter().zip(lines.into_iter().map(|line| Place::new(self.file, line))).collect()
    }

    /// The place of a field.
    fn field(self, name: &str) -> Place {
        Place::new(self.file, self.document.entries(name, 1).first().copied().unwrap_or(1))
    }
}

pub(super) fn is_kustomization(path: &Path) -> bool {
    path.file_stem().is_some_and(|stem| stem.eq_ignore_ascii_case("kustomization"))
}

/// The charts and the remote resources of a kustomization.
pub(super) fn unrendered<'v>(origin: Origin<'_>, fields: &'v Value) -> Vec<(&'v str, Place)> {
    let charts = origin.entries(fields, "helmCharts").into_iter();
    let charts = charts.filter_map(|(chart, place)| Some((chart["name"].as_str()?, place)));
    let remote = INCLUDES.iter().filter(|field| texts(&fields[field]).any(is_remote));
    let includes = remote.flat_map(|field| origin.entries(fields, field));
    let includes = includes.map(|(path, place)| (text(path), place));
    charts.chain(includes.filter(|(path, _)| is_remote(path))).collect()
}

fn is_remote(path: &str) -> bool {
    path.contains("://") || path.starts_with("git@") || path.starts_with("github.com/")
}

/// The value with a variable, if an object leaves a field that may matter to one.
pub(super) fn deciding_variable(object: &Value) -> Option<&str> {
    changed_fields(object).into_iter().find_map(|(path, value)| {
        let is_expanded = |field: &&str| EXPANDED_LATER.iter().any(|name| field.starts_with(name));
        let open = match value.as_str() {
            Some(text) => Some(text).filter(|text| has_variable(text) && !text.contains('\n')),
            None => list(value).find_map(deciding_variable),
        };
        open.filter(|_| !is_harmless(&path) && !path.iter().any(is_expanded))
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
        origin: Origin<'_>,
        fields: &Value,
        read: impl Fn(&Path) -> Option<String>,
    ) {
        let folder = normalized(origin.file.parent().unwrap_or(origin.file));
        let path = |name: &str| normalized(&folder.join(name));
        self.renames |= fields["namePrefix"].is_string() || fields["nameSuffix"].is_string();
        let layer = self.layers.entry(folder.clone()).or_default();
        layer.namespace = fields["namespace"].as_str().filter(|it| !it.is_empty()).map(Into::into);
        if fields["kind"] != "Component" {
            layer.includes.extend(INCLUDES.iter().flat_map(|it| texts(&fields[it])).map(path));
            let generates = GENERATORS.iter().any(|it| list(&fields[it]).next().is_some());
            layer.has_objects = generates || !layer.includes.is_empty();
        }

        for (patch, place) in PATCH_LISTS.iter().flat_map(|field| origin.entries(fields, field)) {
            let name = patch["path"].as_str().or(patch.as_str().filter(|it| !it.contains('\n')));
            let path = name.map(path);
            let inline = patch["patch"].as_str().or(patch.as_str()).unwrap_or_default();
            match path.as_deref().and_then(|file| Some((file, read(file)?))) {
                Some((file, text)) => layer.add_patch(&patch["target"], &text, |it| it.start(file)),
                None => layer.add_patch(&patch["target"], inline, |_| place.clone()),
            }
            self.patch_files.extend(path);
        }
        for (replacement, place) in origin.entries(fields, "replacements") {
            let path = replacement["path"].as_str().map(path);
            let text = path.as_deref().and_then(&read).unwrap_or_default();
            let stored = Vec::from_iter(documents(&text).0.into_iter().flat_map(|it| it.value));
            let stored = stored.iter().flat_map(|value| list(value).chain([value]));
            stored.chain([replacement]).for_each(|it| layer.add_replacement(it, &place));
            self.patch_files.extend(path);
        }
        layer.add_fields(origin, fields);
        let file = &path(".argocd-source.yaml");
        for document in &documents(&read(file).unwrap_or_default()).0 {
            let source = document.value.as_ref().unwrap_or(&Value::Null);
            layer.add_inline(Origin { file, document }, &source["kustomize"]);
        }
        // These can do anything.
        if list(&fields["transformers"]).next().is_some() {
            layer.add_target(&Value::Null, origin.field("transformers"));
        }
        if texts(&fields["components"]).any(is_remote) {
            layer.add_target(&Value::Null, origin.field("components"));
        }
    }

    /// A kustomization that cannot be read may change anything.
    pub(super) fn add_unreadable(&mut self, place: Place) {
        self.anywhere.add_target(&Value::Null, place);
    }

    /// For the resources of Flux and Argo CD, which have the same fields inline.
    pub(super) fn add_resource(&mut self, origin: Origin<'_>, spec: &Value) {
        let templates = [spec, &spec["template"]["spec"]].into_iter();
        let sources = templates.flat_map(|it| list(&it["sources"]).chain([&it["source"]]));
        for fields in sources.map(|source| &source["kustomize"]).chain([spec]) {
            self.anywhere.add_inline(origin, fields);
        }
    }

    pub(super) fn is_patch(&self, file: &Path) -> bool {
        self.patch_files.contains(&normalized(file))
    }

    /// The namespace that the nearest kustomization above a file sets.
    pub(super) fn namespace_of(&self, file: &Path) -> Option<&str> {
        normalized(file).ancestors().find_map(|it| self.layers.get(it)?.namespace.as_deref())
    }

    /// The patches that may change an object that is defined in `file`.
    pub(super) fn changes(&self, file: &Path, kind: &str, name: &str) -> Vec<Place> {
        let fits =
            |it: &&Target| it.kind.matches(kind, false) && it.name.matches(name, self.renames);
        let layers = self.layers.values().chain([&self.anywhere]);
        let layers =
            layers.filter(|it| it.targets.iter().any(|it| fits(&it)) && self.reaches(it, file));
        layers.flat_map(|it| it.targets.iter().filter(fits)).map(|it| it.patch.clone()).collect()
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
        !layer.has_objects
    }
}

impl Layer {
    fn add_inline(&mut self, origin: Origin<'_>, fields: &Value) {
        for (patch, place) in origin.entries(fields, "patches") {
            self.add_patch(&patch["target"], text(&patch["patch"]), |_| place.clone());
        }
        self.add_fields(origin, fields);
    }

    fn add_fields(&mut self, origin: Origin<'_>, fields: &Value) {
        for (entry, place) in origin.entries(fields, "replicas") {
            for kind in
                ["Deployment", "StatefulSet"].into_iter().filter(|_| entry["name"].is_string())
            {
                self.add_target(&json!({"kind": kind, "name": entry["name"]}), place.clone());
            }
        }
        let annotations = fields["commonAnnotations"].as_object();
        if annotations.is_some_and(|all| decides(&json!({"metadata": {"annotations": all}}))) {
            self.add_target(&Value::Null, origin.field("commonAnnotations"));
        }
    }

    fn add_replacement(&mut self, replacement: &Value, place: &Place) {
        for target in list(&replacement["targets"]) {
            if !texts(&target["fieldPaths"]).all(|path| is_harmless_at(segments(path))) {
                self.add_target(&target["select"], place.clone());
            }
        }
    }

    /// A patch that cannot be read may change anything. `place` finds a document of the patch.
    fn add_patch(&mut self, target: &Value, text: &str, place: impl Fn(&Document<'_>) -> Place) {
        let whole = serde_saphyr::from_str::<Value>(text).ok().filter(Value::is_array);
        let parts = documents(text).0;
        let parts = if parts.is_empty() { documents("~").0 } else { parts };
        for part in parts.iter().take(if whole.is_some() { 1 } else { usize::MAX }) {
            let patch = whole.as_ref().or(part.value.as_ref().ok()).unwrap_or(&Value::Null);
            if decides(patch) {
                let own = json!({"kind": patch["kind"], "name": patch["metadata"]["name"]});
                self.add_target(if target.is_object() { target } else { &own }, place(part));
            }
        }
    }

    fn add_target(&mut self, target: &Value, patch: Place) {
        let [kind, name] = [&target["kind"], &target["name"]].map(Pattern::of);
        self.targets.push(Target { kind, name, patch });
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
