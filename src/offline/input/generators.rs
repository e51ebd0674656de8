//! The Applications that an ApplicationSet of Argo CD stands for.
//!
//! Only lists and the folders of a repository are in the input. The variables of all other
//! generators stay in the template.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::LazyLock;

use itertools::Itertools;
use regex::{Captures, Regex};
use serde_json::Value;

use super::patches::list;
use crate::api::operators::text;

/// A matrix multiplies its lists, so a short text could stand for any number of Applications.
const COMBINATIONS_MAX: usize = 10_000;

/// The values of the variables of one Application, by names such as `path.basename`.
pub(super) type Parameters = BTreeMap<String, String>;

/// `folders` returns the folders of the repository that match a pattern.
pub(super) fn parameters(spec: &Value, folders: &dyn Fn(&str) -> Vec<String>) -> Vec<Parameters> {
    let all = list(&spec["generators"]).flat_map(|generator| {
        let Some(parts) = generator["matrix"]["generators"].as_array() else {
            return of_generator(generator, folders);
        };
        let parts = Vec::from_iter(parts.iter().map(|part| of_generator(part, folders)));
        if parts.iter().map(Vec::len).fold(1, usize::saturating_mul) > COMBINATIONS_MAX {
            return vec![Parameters::new()];
        }
        let combinations = parts.into_iter().multi_cartesian_product();
        combinations.map(|sets| sets.into_iter().flatten().collect()).collect()
    });
    all.collect()
}

/// Whether something else than its template may decide the namespace of an Application.
pub(super) fn overrides_namespace(spec: &Value) -> bool {
    let generators = list(&spec["generators"]).filter_map(Value::as_object).flatten();
    let mut others = generators.map(|(_, it)| &it["template"]).chain([&spec["templatePatch"]]);
    others.any(|other| other.to_string().contains("namespace"))
}

/// Replaces `{{name}}`, `{{ .name }}` and `{{ index .name 1 }}`. All else stays as it is.
pub(super) fn filled(template: &str, parameters: &Parameters) -> String {
    static VARIABLE: LazyLock<Option<Regex>> = LazyLock::new(|| {
        Regex::new(r"\{\{ *(?:index +\.(\S+) +([0-9]+)|\.?([^\s{}]+)) *\}\}").ok()
    });
    let Some(variable) = &*VARIABLE else { return template.to_owned() };
    let filled = variable.replace_all(template, |found: &Captures<'_>| {
        let name = match found.get(3) {
            Some(name) => name.as_str().to_owned(),
            None => format!("{}[{}]", &found[1], &found[2]),
        };
        parameters.get(&name).cloned().unwrap_or_else(|| found[0].to_owned())
    });
    filled.into_owned()
}

fn of_generator(generator: &Value, folders: &dyn Fn(&str) -> Vec<String>) -> Vec<Parameters> {
    let git = &generator["git"];
    if git["directories"].is_array() {
        let paths = |is_excluded: bool| {
            let entries = list(&git["directories"]);
            let entries = entries.filter(move |it| (it["exclude"] == true) == is_excluded);
            entries.flat_map(|entry| folders(text(&entry["path"])))
        };
        let excluded = paths(true).counts();
        let prefix = git["pathParamPrefix"].as_str().map_or(String::new(), |it| format!("{it}."));
        let paths = paths(false).filter(|path| !excluded.contains_key(path));
        return paths.map(|path| of_folder(&path, &prefix)).collect();
    }
    match generator["list"]["elements"].as_array() {
        Some(elements) if !elements.is_empty() => elements.iter().map(of_element).collect(),
        _ => vec![Parameters::new()],
    }
}

/// Go templates and the older ones have different names for the same values.
fn of_folder(path: &str, prefix: &str) -> Parameters {
    let name = Path::new(path).file_name().unwrap_or_default().to_string_lossy();
    let is_invalid = |c: char| !c.is_ascii_alphanumeric() && c != '.';
    let normalized = name.to_lowercase().replace(is_invalid, "-");
    let mut all = Parameters::new();
    let mut add = |name: &str, value: &str| all.insert(format!("{prefix}{name}"), value.into());
    add("path", path);
    add("path.path", path);
    add("path.basename", &name);
    add("path.basenameNormalized", normalized.trim_matches(['-', '.']));
    for (index, segment) in path.split('/').enumerate() {
        add(&format!("path[{index}]"), segment);
        add(&format!("path.segments[{index}]"), segment);
    }
    all
}

fn of_element(element: &Value) -> Parameters {
    let mut all = Parameters::new();
    let mut open = vec![(Vec::new(), element)];
    while let Some((path, value)) = open.pop() {
        if let Some(word) = value.as_str() {
            all.insert(path.join("."), word.to_owned());
        }
        let fields = value.as_object().into_iter().flatten();
        open.extend(fields.map(|(name, inner)| ([&path[..], &[name.as_str()]].concat(), inner)));
    }
    all
}
