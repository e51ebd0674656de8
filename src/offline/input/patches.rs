//! Which objects a patch may change in a way that matters. Quorate applies none.

use std::path::Path;

use regex::Regex;
use serde_json::{Value, json};

use crate::api::decode::{Document, documents, has_variable};
use crate::api::operators::{changed_fields, is_harmless, text};
use crate::model::Place;

/// A shell or the program itself expands the variables in these fields.
const EXPANDED_LATER: [&str; 5] = ["args", "command", "env", "lifecycle", "node.attr"];

const AFFIXES: [&str; 2] = ["namePrefix", "nameSuffix"];

pub(super) const NAME: &[&str] = &["metadata", "name"];
pub(super) const NAMESPACE: &[&str] = &["metadata", "namespace"];
/// A merge patch finds its object by these fields, and any other patch changes them.
const IDENTITY: [&[&str]; 3] = [&["kind"], NAME, NAMESPACE];

/// The patches of one kustomization, without the harmless ones.
#[derive(Default)]
pub(super) struct Patches {
    targets: Vec<Target>,
}

/// The objects that a patch may change in a way that matters.
struct Target {
    kind: Pattern,
    name: Pattern,
    change: Change,
}

/// What a patch may do to an object.
#[derive(Clone)]
pub(super) struct Change {
    pub place: Place,
    fields: Vec<Field>,
    /// Whether it only adds a prefix or a suffix to the name.
    pub is_affix: bool,
}

/// A field that may matter, with all that is below it.
#[derive(Clone, Default)]
struct Field {
    /// Without the positions in lists. Empty for the whole object.
    path: Vec<String>,
    /// Its new value, if that is known to be a number.
    number: Option<u64>,
}

enum Pattern {
    Any,
    Word(String),
    Expression(Regex),
}

impl Field {
    fn new(path: &[&str], value: &Value) -> Self {
        Self {
            path: path.iter().map(|name| name.replace("~1", "/")).collect(),
            number: value.as_u64(),
        }
    }

    /// For the segments of a path, which may select entries of lists. None if it is harmless.
    fn at<'a>(segments: impl Iterator<Item = &'a str>, value: &Value) -> Option<Self> {
        let is_entry = |segment: &&str| {
            ["-", "*"].contains(segment) || segment.contains('=') || segment.parse::<u32>().is_ok()
        };
        let field = Self::new(&Vec::from_iter(segments.filter(|it| !is_entry(it))), value);
        let path = Vec::from_iter(field.path.iter().map(String::as_str));
        (IDENTITY.contains(&&*path) || !is_harmless(&path)).then_some(field)
    }
}

impl Change {
    fn new(place: Place, fields: Vec<Field>) -> Self {
        Self { place, fields, is_affix: false }
    }

    pub(super) fn affix(place: Place) -> Self {
        Self { is_affix: true, ..Self::new(place, vec![Field::new(NAME, &Value::Null)]) }
    }

    /// It may give an object any name and any namespace.
    pub(super) fn of_identity(place: Place) -> Self {
        Self::new(place, [NAME, NAMESPACE].map(|path| Field::new(path, &Value::Null)).into())
    }

    pub(super) fn touches(&self, path: &[&str]) -> bool {
        self.fields.iter().any(|field| field.path.iter().zip(path).all(|(own, name)| own == name))
    }

    /// Whether an object stays what it is, under another name or in another namespace.
    pub(super) fn only_renames(&self) -> bool {
        self.fields.iter().all(|field| field.path == NAME || field.path == NAMESPACE)
    }

    /// Takes out of an object each field that it may set to anything but a number above one.
    pub(super) fn erase(&self, object: &mut Value) {
        for field in self.fields.iter().filter(|it| it.number.is_none_or(|number| number <= 1)) {
            let found = field.path.iter().try_fold(&mut *object, |it, name| it.get_mut(name));
            found.map(Value::take);
        }
    }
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
    pub(super) fn entries<'v>(self, fields: &'v Value, name: &str) -> Vec<(&'v Value, Place)> {
        let Some(entries) = fields[name].as_array() else { return Vec::new() };
        let lines = self.document.entries(name, entries.len());
        entries.iter().zip(lines.into_iter().map(|line| Place::new(self.file, line))).collect()
    }

    /// The place of a field.
    pub(super) fn field(self, name: &str) -> Place {
        Place::new(self.file, self.document.entries(name, 1).first().copied().unwrap_or(1))
    }
}

/// The value with a variable, if an object leaves a field that may matter to one.
pub(super) fn deciding_variable(object: &Value) -> Option<&str> {
    changed_fields(object).into_iter().find_map(|(path, value)| {
        let is_expanded = |field: &&str| EXPANDED_LATER.iter().any(|name| field.starts_with(name));
        let open = match value.as_str() {
            Some(text) => Some(text).filter(|text| has_variable(text) && !text.contains('\n')),
            None => list(value).find_map(deciding_variable),
        }?;
        if is_harmless(&path) || path.iter().any(is_expanded) { None } else { Some(open) }
    })
}

/// Whether a kustomization, or a resource with its fields, adds a prefix or a suffix to each name.
pub(super) fn has_affix(fields: &Value) -> bool {
    AFFIXES.iter().any(|field| !text(&fields[field]).is_empty())
}

/// The fields that a merge patch or a JSON patch touches, and that are not known to be harmless.
fn deciding_fields(patch: &Value) -> Vec<Field> {
    let Some(operations) = patch.as_array() else {
        let deciding = changed_fields(patch).into_iter().filter(|(path, _)| !is_harmless(path));
        return deciding.map(|(path, value)| Field::new(&path, value)).collect();
    };
    let deciding =
        operations.iter().filter(|it| it["op"] != "test" && !sets_harmless_annotations(it));
    let fields = deciding.flat_map(|operation| {
        let moved = if operation["op"] == "move" { operation["from"].as_str() } else { None };
        let pointers = moved.into_iter().chain([text(&operation["path"])]);
        pointers.filter_map(|pointer| Field::at(pointer.split('/').skip(1), &operation["value"]))
    });
    fields.collect()
}

/// An object without annotations gets its first ones as a whole map, so the value shows them.
fn sets_harmless_annotations(operation: &Value) -> bool {
    matches!(text(&operation["op"]), "add" | "replace")
        && text(&operation["path"]).ends_with("/annotations")
        && operation["value"].is_object()
        && deciding_fields(&json!({"annotations": operation["value"]})).is_empty()
}

/// The segments of a path of Kustomize, which has a name with dots in brackets.
fn segments(path: &str) -> impl Iterator<Item = &str> {
    let parts = path.split(['[', ']']).zip([false, true].into_iter().cycle());
    let names = parts.flat_map(|(part, is_name)| part.split(move |c| c == '.' && !is_name));
    names.filter(|name| !name.is_empty())
}

impl Patches {
    /// Those that may change this object. With `renames`, it may have a longer name.
    pub(super) fn of(
        &self,
        kind: &str,
        name: &str,
        renames: bool,
    ) -> impl Iterator<Item = &Change> {
        let fits =
            move |it: &&Target| it.kind.matches(kind, false) && it.name.matches(name, renames);
        self.targets.iter().filter(fits).map(|it| &it.change)
    }

    pub(super) fn add_inline(&mut self, origin: Origin<'_>, fields: &Value) {
        for (patch, place) in origin.entries(fields, "patches") {
            self.add_patch(patch, text(&patch["patch"]), |_| place.clone());
        }
        self.add_fields(origin, fields);
    }

    pub(super) fn add_fields(&mut self, origin: Origin<'_>, fields: &Value) {
        for (entry, place) in origin.entries(fields, "replicas") {
            if !entry["name"].is_string() {
                continue;
            }
            for kind in ["Deployment", "StatefulSet"] {
                let fields = vec![Field::new(&["spec", "replicas"], &entry["count"])];
                let target = json!({"kind": kind, "name": entry["name"]});
                self.add(&target, Change::new(place.clone(), fields));
            }
        }
        if let Some(all) = fields["commonAnnotations"].as_object() {
            let fields = deciding_fields(&json!({"metadata": {"annotations": all}}));
            self.add(&Value::Null, Change::new(origin.field("commonAnnotations"), fields));
        }
    }

    pub(super) fn add_affixes(&mut self, origin: Origin<'_>, fields: &Value) {
        for field in AFFIXES.iter().filter(|field| !text(&fields[field]).is_empty()) {
            self.add(&Value::Null, Change::affix(origin.field(field)));
        }
    }

    pub(super) fn add_replacement(&mut self, replacement: &Value, place: &Place) {
        for target in list(&replacement["targets"]) {
            let mut paths = Vec::from_iter(texts(&target["fieldPaths"]));
            // The default of Kustomize.
            paths.extend(paths.is_empty().then_some("metadata.name"));
            let fields = paths.iter().filter_map(|path| Field::at(segments(path), &Value::Null));
            self.add(&target["select"], Change::new(place.clone(), fields.collect()));
        }
    }

    /// A patch that cannot be read may change anything. `place` finds a document of the patch.
    pub(super) fn add_patch(
        &mut self,
        entry: &Value,
        text: &str,
        place: impl Fn(&Document<'_>) -> Place,
    ) {
        let whole = serde_saphyr::from_str::<Value>(text).ok().filter(Value::is_array);
        let parts = documents(text).0;
        let parts = if parts.is_empty() { documents("~").0 } else { parts };
        for part in parts.iter().take(if whole.is_some() { 1 } else { usize::MAX }) {
            let patch = whole.as_ref().or(part.value.as_ref().ok()).unwrap_or(&Value::Null);
            let mut fields = deciding_fields(patch);
            for (option, path) in [("allowNameChange", NAME), ("allowKindChange", &["kind"])] {
                if entry["options"][option] == true {
                    fields.push(Field::new(path, &Value::Null));
                }
            }
            let own = json!({"kind": patch["kind"], "name": patch["metadata"]["name"]});
            let target = if entry["target"].is_object() { &entry["target"] } else { &own };
            self.add(target, Change::new(place(part), fields));
        }
    }

    /// For what may change any field of any object.
    pub(super) fn add_unknown(&mut self, place: Place) {
        self.add(&Value::Null, Change::new(place, vec![Field::default()]));
    }

    fn add(&mut self, target: &Value, change: Change) {
        if !change.fields.is_empty() {
            let [kind, name] = [&target["kind"], &target["name"]].map(Pattern::of);
            self.targets.push(Target { kind, name, change });
        }
    }
}

pub(super) fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

pub(super) fn texts(value: &Value) -> impl Iterator<Item = &str> {
    list(value).filter_map(Value::as_str)
}
