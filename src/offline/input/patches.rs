//! Which objects a patch may change in a way that matters. Quorate applies none.

use std::path::Path;

use regex::Regex;
use serde_json::{Value, json};

use crate::api::decode::{Document, documents, has_variable};
use crate::api::operators::{changed_fields, is_harmless, text};
use crate::model::Place;

/// A shell or the program itself expands the variables in these fields.
const EXPANDED_LATER: [&str; 5] = ["args", "command", "env", "lifecycle", "node.attr"];

/// The patches of one kustomization, without the harmless ones.
#[derive(Default)]
pub(super) struct Patches {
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

/// Whether a merge patch or a JSON patch touches a field that is not known to be harmless.
fn decides(patch: &Value) -> bool {
    let Some(operations) = patch.as_array() else {
        return changed_fields(patch).iter().any(|(path, _)| !is_harmless(path));
    };
    operations.iter().filter(|operation| operation["op"] != "test").any(|operation| {
        let moved = if operation["op"] == "move" { operation["from"].as_str() } else { None };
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

impl Patches {
    /// The places of those that may change this object. With `renames`, it may have a longer name.
    pub(super) fn of(&self, kind: &str, name: &str, renames: bool) -> impl Iterator<Item = &Place> {
        let fits =
            move |it: &&Target| it.kind.matches(kind, false) && it.name.matches(name, renames);
        self.targets.iter().filter(fits).map(|it| &it.patch)
    }

    pub(super) fn add_inline(&mut self, origin: Origin<'_>, fields: &Value) {
        for (patch, place) in origin.entries(fields, "patches") {
            self.add_patch(&patch["target"], text(&patch["patch"]), |_| place.clone());
        }
        self.add_fields(origin, fields);
    }

    pub(super) fn add_fields(&mut self, origin: Origin<'_>, fields: &Value) {
        for (entry, place) in origin.entries(fields, "replicas") {
            if !entry["name"].is_string() {
                continue;
            }
            for kind in ["Deployment", "StatefulSet"] {
                self.add_target(&json!({"kind": kind, "name": entry["name"]}), place.clone());
            }
        }
        let annotations = fields["commonAnnotations"].as_object();
        if annotations.is_some_and(|all| decides(&json!({"metadata": {"annotations": all}}))) {
            self.add_target(&Value::Null, origin.field("commonAnnotations"));
        }
    }

    pub(super) fn add_replacement(&mut self, replacement: &Value, place: &Place) {
        for target in list(&replacement["targets"]) {
            if !texts(&target["fieldPaths"]).all(|path| is_harmless_at(segments(path))) {
                self.add_target(&target["select"], place.clone());
            }
        }
    }

    /// A patch that cannot be read may change anything. `place` finds a document of the patch.
    pub(super) fn add_patch(
        &mut self,
        target: &Value,
        text: &str,
        place: impl Fn(&Document<'_>) -> Place,
    ) {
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

    pub(super) fn add_target(&mut self, target: &Value, patch: Place) {
        let [kind, name] = [&target["kind"], &target["name"]].map(Pattern::of);
        self.targets.push(Target { kind, name, patch });
    }
}

pub(super) fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

pub(super) fn texts(value: &Value) -> impl Iterator<Item = &str> {
    list(value).filter_map(Value::as_str)
}
