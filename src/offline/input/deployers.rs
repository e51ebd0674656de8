//! What a resource of Argo CD or Flux does to the objects of the folder that it deploys.

use std::path::{Path, PathBuf};

use regex::Regex;
use serde_json::Value;

use super::generators::{Parameters, filled, overrides_namespace};
use super::overlays::real;
use super::patches::{has_affix, texts};
use crate::api::decode::has_variable;
use crate::api::operators::text;
use crate::model::Place;

/// An Application, an ApplicationSet, or a Kustomization of Flux.
pub(super) struct Resource {
    /// The real path of its file.
    pub file: PathBuf,
    pub place: Place,
    pub value: Value,
}

/// One source of a resource, with one folder.
pub(super) struct Deployer<'a> {
    pub resource: &'a Resource,
    pub folder: PathBuf,
    /// The components that it adds to the kustomization of that folder.
    pub components: Vec<PathBuf>,
    /// The namespace that replaces that of each object.
    pub forced: Option<String>,
    /// The namespace of the objects that have none.
    pub destination: Option<String>,
    /// Whether it gives all names a prefix or a suffix.
    pub renames: bool,
    /// Which files Argo CD takes from a folder without a kustomization. Flux takes all.
    directory: Option<Directory>,
}

struct Directory {
    recurses: bool,
    include: Option<Regex>,
    exclude: Option<Regex>,
}

impl<'a> Deployer<'a> {
    pub(super) fn of_flux(resource: &'a Resource, folder: PathBuf) -> Self {
        let spec = &resource.value["spec"];
        Self {
            forced: word(&spec["targetNamespace"]).map(str::to_owned),
            ..Self::new(resource, folder, spec)
        }
    }

    /// `application` is the spec that has this `source`.
    pub(super) fn of_argo(
        resource: &'a Resource,
        folder: PathBuf,
        [application, source]: [&Value; 2],
        parameters: &Parameters,
    ) -> Self {
        let fill = |value: &Value| word(value).map(|template| filled(template, parameters));
        let is_known =
            |it: &String| !has_variable(it) && !overrides_namespace(&resource.value["spec"]);
        let files = |field: &str| glob(&fill(&source["directory"][field])?);
        Self {
            forced: fill(&source["kustomize"]["namespace"]),
            destination: fill(&application["destination"]["namespace"]).filter(is_known),
            directory: Some(Directory {
                recurses: source["directory"]["recurse"] == true,
                include: files("include"),
                exclude: files("exclude"),
            }),
            ..Self::new(resource, folder, &source["kustomize"])
        }
    }

    /// `fields` are those that both tools hand on to Kustomize.
    fn new(resource: &'a Resource, folder: PathBuf, fields: &Value) -> Self {
        Self {
            resource,
            components: texts(&fields["components"]).map(|it| real(&folder.join(it))).collect(),
            folder,
            forced: None,
            destination: None,
            renames: has_affix(fields),
            directory: None,
        }
    }

    /// Whether it deploys this file or kustomization, with no other kustomization in between.
    pub(super) fn takes(&self, path: &Path) -> bool {
        let Some(Directory { recurses, include, exclude }) = &self.directory else { return true };
        let Ok(below) = path.strip_prefix(&self.folder) else { return false };
        let matches = |glob: &Regex| glob.is_match(&below.to_string_lossy());
        path == self.folder
            || (path.is_file()
                && (*recurses || path.parent() == Some(&self.folder))
                && include.as_ref().is_none_or(matches)
                && !exclude.as_ref().is_some_and(matches))
    }
}

/// A pattern with `*`, `?`, `[a-z]` and `{a,b}`. None if it is invalid, or has a variable.
pub(super) fn glob(pattern: &str) -> Option<Regex> {
    let parts = pattern.chars().map(|c| match c {
        '*' => ".*".to_owned(),
        '?' => ".".to_owned(),
        '{' => "(?:".to_owned(),
        ',' => "|".to_owned(),
        '}' => ")".to_owned(),
        '[' | ']' | '-' => c.to_string(),
        _ => regex::escape(&c.to_string()),
    });
    let expression = format!("^(?:{})$", String::from_iter(parts));
    Regex::new(&expression).ok().filter(|_| !has_variable(pattern))
}

fn word(value: &Value) -> Option<&str> {
    Some(text(value)).filter(|word| !word.is_empty())
}
