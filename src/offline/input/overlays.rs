//! Which kustomizations reach a file, and what they, Flux and Argo CD may do to it. Quorate renders
//! nothing, so this is all that it knows of the environments of a repository.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Component, Path, PathBuf};

use serde_json::Value;

use super::patches::{Change, Origin, Patches, has_affix, list, texts};
use super::sources::is_hidden;
use crate::api::decode::documents;
use crate::api::operators::text;
use crate::model::Place;

/// The lists of patches in a Kustomization.
const PATCH_LISTS: [&str; 3] = ["patches", "patchesJson6902", "patchesStrategicMerge"];
/// The lists of the files and folders that it builds on.
const INCLUDES: [&str; 3] = ["resources", "bases", "components"];
/// The lists by which it makes objects itself.
const GENERATORS: [&str; 3] = ["configMapGenerator", "secretGenerator", "helmCharts"];

/// Some kustomizations, by their places in [`Overlays::layers`].
pub(super) type Layers = BTreeSet<usize>;

/// All paths are [`real`], unless a field says otherwise.
#[derive(Default)]
pub(super) struct Overlays {
    pub layers: Vec<Layer>,
    by_folder: BTreeMap<PathBuf, usize>,
    /// The kustomizations that list each file or folder, each with the namespace that it sets.
    listers: BTreeMap<PathBuf, Vec<(usize, Option<String>)>>,
    /// What the resources of Flux and Argo CD change. Their paths start at an unknown root.
    anywhere: Patches,
    /// The last names of the components that these resources add.
    added_components: BTreeSet<OsString>,
    /// The kustomizations without objects that may be a part of any other.
    floating: Layers,
    patch_files: BTreeSet<PathBuf>,
    /// Whether a patch may know an object under a longer name.
    renames: bool,
}

/// A kustomization.
#[derive(Default)]
pub(super) struct Layer {
    pub folder: PathBuf,
    /// That folder as the user would type it.
    pub typed: PathBuf,
    pub namespace: Option<String>,
    pub includes: Vec<Include>,
    /// Whether it changes any object, also harmlessly.
    pub has_patch: bool,
    pub has_charts: bool,
    /// Whether it names a file outside its folder, which Kustomize refuses by default.
    pub has_outer_file: bool,
    /// A component, or one without objects, is only a part of other kustomizations.
    pub is_part: bool,
    components: Vec<PathBuf>,
    patches: Patches,
    pod_labels: Vec<PodLabel>,
}

/// A label that a kustomization gives to the pods of its workloads.
pub(super) struct PodLabel {
    pub key: String,
    pub value: String,
    pub place: Place,
}

/// A file or a folder that a kustomization lists.
pub(super) struct Include {
    pub path: PathBuf,
    pub written: String,
    pub place: Place,
}

/// The patches that may change an object.
pub(super) struct Patched<'a> {
    /// Those that `kubectl kustomize` would apply.
    pub known: Vec<&'a Change>,
    pub others: Vec<&'a Change>,
}

impl<'a> Patched<'a> {
    pub(super) fn all(&self) -> impl Iterator<Item = &'a Change> {
        self.known.iter().chain(&self.others).copied()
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

impl Overlays {
    /// `read` returns the text of a file.
    pub(super) fn add_kustomization(
        &mut self,
        origin: Origin<'_>,
        fields: &Value,
        read: impl Fn(&Path) -> Option<String>,
    ) {
        let typed = origin.file.parent().unwrap_or(origin.file);
        let index = *self.by_folder.entry(real(typed)).or_insert(self.layers.len());
        if index == self.layers.len() {
            self.layers.push(Layer {
                folder: real(typed),
                typed: typed.into(),
                ..Layer::default()
            });
        }
        self.renames |= has_affix(fields);
        let layer = &mut self.layers[index];
        layer.add_includes(origin, fields);
        layer.add_pod_labels(origin, fields);
        let patch_files = layer.add_patches(origin, fields, read);
        let mut files = layer.includes.iter().map(|it| &it.path).chain(&patch_files);
        layer.has_outer_file = files.any(|it| !it.starts_with(&layer.folder) && it.is_file());
        self.patch_files.extend(patch_files);
    }

    /// A kustomization that cannot be read may change anything.
    pub(super) fn add_unreadable(&mut self, place: Place) {
        self.anywhere.add_unknown(place);
    }

    /// For the resources of Flux and Argo CD, which have the same fields inline.
    pub(super) fn add_resource(&mut self, origin: Origin<'_>, spec: &Value) {
        let templates = [spec, &spec["template"]["spec"]].into_iter();
        let sources = templates.flat_map(|it| list(&it["sources"]).chain([&it["source"]]));
        for fields in sources.map(|source| &source["kustomize"]).chain([spec]) {
            self.anywhere.add_inline(origin, fields);
            let names = texts(&fields["components"]).filter_map(|it| Path::new(it).file_name());
            self.added_components.extend(names.map(ToOwned::to_owned));
        }
    }

    /// Ends the reading of these `inputs`. Returns what is listed, and was not among them.
    pub(super) fn finish(&mut self, inputs: &[PathBuf]) -> Vec<(String, Place)> {
        self.note_listers();
        let used = BTreeSet::from_iter(self.layers.iter().flat_map(|layer| &layer.components));
        let floats = |(_, layer): &(usize, &Layer)| {
            let name = layer.folder.file_name().unwrap_or_default();
            layer.is_part && (!used.contains(&layer.folder) || self.added_components.contains(name))
        };
        self.floating = self.layers.iter().enumerate().filter(floats).map(|it| it.0).collect();

        let inputs = Vec::from_iter(inputs.iter().map(|input| real(input)));
        let is_read = |path: &Path| {
            let mut below = inputs.iter().filter_map(|input| path.strip_prefix(input).ok());
            below.any(|rest| !rest.iter().any(is_hidden) || !path.is_dir())
        };
        let mut unread = Vec::new();
        for Layer { includes, components, patches, .. } in &mut self.layers {
            // A link in the input can lead to a folder outside, which is then read.
            let is_known = |path: &Path| {
                is_read(path)
                    || self.by_folder.contains_key(path)
                    || self.patch_files.contains(path)
            };
            for Include { path, written, place } in includes.iter().filter(|it| !is_known(&it.path))
            {
                unread.push((written.clone(), place.clone()));
                if components.contains(path) {
                    patches.add_unknown(place.clone());
                }
            }
        }
        unread
    }

    /// A component also sets the namespace of all that is listed before it.
    fn note_listers(&mut self) {
        let mut listers: BTreeMap<PathBuf, Vec<_>> = BTreeMap::new();
        for (index, layer) in self.layers.iter().enumerate() {
            let mut namespace = layer.namespace.as_deref();
            for Include { path, .. } in layer.includes.iter().rev() {
                let component = layer.components.iter().filter(|it| *it == path);
                namespace = namespace.or_else(|| self.namespace_of_components(component));
                listers.entry(path.clone()).or_default().push((index, namespace.map(Into::into)));
            }
        }
        self.listers = listers;
    }

    /// The namespace that the last of these components sets, also through its own components.
    pub(super) fn namespace_of_components<'a>(
        &'a self,
        folders: impl Iterator<Item = &'a PathBuf>,
    ) -> Option<&'a str> {
        let mut open = Vec::from_iter(folders);
        let mut seen = Layers::new();
        while let Some(folder) = open.pop() {
            let Some(layer) = self.at(folder).filter(|layer| seen.insert(*layer)) else { continue };
            match &self.layers[layer] {
                Layer { namespace: Some(namespace), .. } => return Some(namespace),
                Layer { components, .. } => open.extend(components),
            }
        }
        None
    }

    pub(super) fn at(&self, folder: &Path) -> Option<usize> {
        self.by_folder.get(folder).copied()
    }

    pub(super) fn is_patch(&self, file: &Path) -> bool {
        self.patch_files.contains(&real(file))
    }

    /// The kustomizations in the folders above a file, the nearest first.
    pub(super) fn over<'a>(&'a self, file: &'a Path) -> impl Iterator<Item = usize> + 'a {
        file.ancestors().filter_map(|folder| self.by_folder.get(folder).copied())
    }

    /// The namespace that the nearest kustomization above a file sets.
    pub(super) fn namespace_above(&self, file: &Path) -> Option<&str> {
        self.over(file).find_map(|layer| self.layers[layer].namespace.as_deref())
    }

    /// A file or a kustomization, and the folders that stand for it. For Flux, a folder without a
    /// kustomization stands for all that is in it.
    pub(super) fn standing_for<'p>(&self, path: &'p Path) -> impl Iterator<Item = &'p Path> {
        let folders = path.ancestors().skip(1).take_while(|it| self.at(it).is_none());
        [path].into_iter().chain(folders)
    }

    /// The kustomizations that list a file or another one, each with the namespace that it sets.
    pub(super) fn listers_of(&self, path: &Path) -> Vec<(usize, Option<&str>)> {
        let all = self.standing_for(path).filter_map(|it| self.listers.get(it)).flatten();
        all.map(|(layer, namespace)| (*layer, namespace.as_deref())).collect()
    }

    /// This kustomization, and all that it builds on.
    pub(super) fn below(&self, top: usize) -> Layers {
        self.closure([top].into(), |layer| layer.includes.iter().map(|it| &it.path).collect())
    }

    /// The patches that may change an object that these kustomizations reach.
    pub(super) fn changes(&self, reaching: &Layers, kind: &str, name: &str) -> Patched<'_> {
        let of = |layers: &Layers| {
            let all = layers.iter().map(|layer| &self.layers[*layer].patches);
            Vec::from_iter(all.flat_map(|it| it.of(kind, name, self.renames)))
        };
        let mut others = of(&self.with_components(&self.floating));
        others.extend(self.anywhere.of(kind, name, self.renames));
        Patched { known: of(&self.with_components(reaching)), others }
    }

    /// The labels that the pods of an object may get, if these kustomizations reach it.
    pub(super) fn pod_labels(&self, reaching: &Layers) -> impl Iterator<Item = &PodLabel> {
        let layers = self.with_components(reaching).into_iter();
        layers.flat_map(|layer| &self.layers[layer].pod_labels)
    }

    fn with_components(&self, layers: &Layers) -> Layers {
        self.closure(layers.clone(), |layer| layer.components.iter().collect())
    }

    fn closure(&self, mut found: Layers, next: impl Fn(&Layer) -> Vec<&PathBuf>) -> Layers {
        let mut open = Vec::from_iter(found.iter().copied());
        while let Some(layer) = open.pop() {
            let inner = next(&self.layers[layer]).into_iter();
            let inner = inner.filter_map(|folder| self.by_folder.get(folder).copied());
            open.extend(inner.filter(|layer| found.insert(*layer)));
        }
        found
    }
}

impl Layer {
    fn add_includes(&mut self, origin: Origin<'_>, fields: &Value) {
        self.namespace = fields["namespace"].as_str().filter(|it| !it.is_empty()).map(Into::into);
        for field in INCLUDES {
            for (entry, place) in origin.entries(fields, field) {
                let written = text(entry).to_owned();
                if is_remote(&written) {
                    continue;
                }
                let path = real(&self.typed.join(&written));
                self.components.extend((field == "components").then(|| path.clone()));
                self.includes.push(Include { path, written, place });
            }
        }
        let has = |field: &&str| list(&fields[field]).next().is_some();
        self.is_part =
            fields["kind"] == "Component" || !INCLUDES.iter().chain(&GENERATORS).any(has);
        self.has_charts = has(&"helmCharts");
        self.has_patch =
            PATCH_LISTS.iter().chain(&["replacements", "replicas", "transformers"]).any(has)
                || fields["commonAnnotations"].is_object()
                || has_affix(fields);
    }

    fn add_pod_labels(&mut self, origin: Origin<'_>, fields: &Value) {
        let mut maps = origin.entries(fields, "labels");
        maps.retain(|(it, _)| it["includeSelectors"] == true || it["includeTemplates"] == true);
        let maps = maps.into_iter().map(|(entry, place)| (&entry["pairs"], place));
        let common = fields.get("commonLabels").map(|it| (it, origin.field("commonLabels")));
        for (pairs, place) in maps.chain(common) {
            for (key, value) in pairs.as_object().into_iter().flatten() {
                let value = text(value).to_owned();
                self.pod_labels.push(PodLabel { key: key.clone(), value, place: place.clone() });
            }
        }
        self.has_patch |= !self.pod_labels.is_empty();
    }

    /// Returns the files of the patches.
    fn add_patches(
        &mut self,
        origin: Origin<'_>,
        fields: &Value,
        read: impl Fn(&Path) -> Option<String>,
    ) -> Vec<PathBuf> {
        let Self { typed, patches, namespace, .. } = self;
        let path = |name: &str| normalized(&typed.join(name));
        let mut files = Vec::new();
        for (patch, place) in PATCH_LISTS.iter().flat_map(|field| origin.entries(fields, field)) {
            let name = patch["path"].as_str().or(patch.as_str().filter(|it| !it.contains('\n')));
            let path = name.map(path);
            let inline = patch["patch"].as_str().or(patch.as_str()).unwrap_or_default();
            match path.as_deref().and_then(|file| Some((file, read(file)?))) {
                Some((file, text)) => patches.add_patch(patch, &text, |it| it.start(file)),
                None => patches.add_patch(patch, inline, |_| place.clone()),
            }
            files.extend(path);
        }
        for (replacement, place) in origin.entries(fields, "replacements") {
            let path = replacement["path"].as_str().map(path);
            let text = path.as_deref().and_then(&read).unwrap_or_default();
            let stored = Vec::from_iter(documents(&text).0.into_iter().flat_map(|it| it.value));
            let stored = stored.iter().flat_map(|value| list(value).chain([value]));
            stored.chain([replacement]).for_each(|it| patches.add_replacement(it, &place));
            files.extend(path);
        }
        patches.add_fields(origin, fields);
        patches.add_affixes(origin, fields);
        // These can do anything.
        if list(&fields["transformers"]).next().is_some() {
            patches.add_unknown(origin.field("transformers"));
        }
        if texts(&fields["components"]).any(is_remote) {
            patches.add_unknown(origin.field("components"));
        }
        let file = &path(".argocd-source.yaml");
        for document in &documents(&read(file).unwrap_or_default()).0 {
            let source = document.value.as_ref().unwrap_or(&Value::Null);
            let fields = &source["kustomize"];
            patches.add_inline(Origin { file, document }, fields);
            patches.add_affixes(Origin { file, document }, fields);
            *namespace = fields["namespace"].as_str().map(Into::into).or(namespace.take());
        }
        files.iter().map(|file| real(file)).collect()
    }
}

/// The one path of a folder, however it is reached. A link to a file stays a file of its own.
pub(super) fn real(path: &Path) -> PathBuf {
    let folder =
        |path: &Path| Path::new(".").join(path).canonicalize().ok().filter(|it| it.is_dir());
    let in_folder = || Some(folder(path.parent()?)?.join(path.file_name()?));
    let missing = || normalized(&std::path::absolute(path).unwrap_or_else(|_| path.into()));
    folder(path).or_else(in_folder).unwrap_or_else(missing)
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
