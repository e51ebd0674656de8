//! The folders at which the resources of Argo CD and Flux point.
//!
//! Their paths start at the root of a repository, which no file names, and the input can be a part
//! of it. So a path counts from any folder above the resource.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use itertools::Itertools;
use serde_json::Value;

use super::deployers::{Deployer, Resource, glob};
use super::generators::{Parameters, filled, parameters};
use super::overlays::real;
use super::patches::list;
use crate::api::decode::has_variable;
use crate::api::operators::text;
use crate::model::Place;

/// A source with one of these is more than the files of its folder.
const RENDERED_BY: [&str; 3] = ["chart", "helm", "plugin"];
const OWN_PATCHES: [&str; 3] = ["components", "patches", "replicas"];

/// All paths are [`real`].
#[derive(Default)]
pub(super) struct Applications {
    resources: Vec<Resource>,
    folders: BTreeSet<PathBuf>,
    /// Whether a path has a variable, as in an ApplicationSet.
    has_open_path: bool,
    /// The folders of the input that have manifests, also in their subfolders.
    read: BTreeSet<PathBuf>,
    /// Those from which Argo CD would render a chart, or Jsonnet.
    rendered: BTreeSet<PathBuf>,
}

impl Applications {
    /// Notes the files that were found in a folder of the input.
    pub(super) fn add_files(&mut self, input: &Path, files: &[PathBuf]) {
        let input = real(input);
        let mut folders = Vec::from_iter(files.iter().filter_map(|file| file.parent()));
        folders.dedup();
        for folder in folders.into_iter().map(real) {
            let inside = folder.ancestors().take_while(|it| it.starts_with(&input));
            self.read.extend(inside.map(Path::to_owned));
        }
        let is_source = |file: &&PathBuf| {
            file.ends_with("Chart.yaml") || file.extension().is_some_and(|it| it == "jsonnet")
        };
        self.rendered.extend(files.iter().filter(is_source).filter_map(|it| it.parent()).map(real));
    }

    /// `value` is a resource of Argo CD or Flux in `file`.
    pub(super) fn add(&mut self, file: &Path, place: &Place, value: &Value) {
        self.resources.push(Resource {
            file: file.into(),
            place: place.clone(),
            value: value.clone(),
        });
        let spec = &value["spec"];
        let all = [spec, &spec["template"]["spec"]].into_iter().flat_map(sources).chain([spec]);
        for path in all.filter_map(|source| source["path"].as_str()) {
            self.has_open_path |= has_variable(path);
            self.folders.extend(candidates(file, path));
        }
    }

    /// What deploys the folders of the input, once all of it is read.
    pub(super) fn deployers(&self) -> Vec<Deployer<'_>> {
        let mut all = Vec::new();
        for resource in &self.resources {
            let spec = &resource.value["spec"];
            let folders = |path: &str| self.matching(&resource.file, path);
            let (application, sets) = match text(&resource.value["kind"]) {
                "Application" => (spec, vec![Parameters::new()]),
                "ApplicationSet" => {
                    let names = |path: &str| folders(path).into_iter().map(|it| it.0).collect();
                    (&spec["template"]["spec"], parameters(spec, &names))
                }
                "Kustomization" => {
                    let folders = folders(text(&spec["path"])).into_iter();
                    all.extend(folders.map(|(_, folder)| Deployer::of_flux(resource, folder)));
                    continue;
                }
                _ => continue,
            };
            for (source, set) in sources(application).cartesian_product(&sets) {
                for (_, folder) in folders(&filled(text(&source["path"]), set)) {
                    all.push(Deployer::of_argo(resource, folder, [application, source], set));
                }
            }
        }
        all
    }

    /// The folders that a path in `file` means, each with its path from the root. A wildcard or a
    /// variable stands for any name. The outermost folder that has a match is taken for the root.
    fn matching(&self, file: &Path, path: &str) -> Vec<(String, PathBuf)> {
        let names = Vec::from_iter(path.split('/').filter(|name| !["", "."].contains(name)));
        // Other repositories have a root too, and variables alone can mean any folder.
        if names.iter().all(|name| has_variable(name)) {
            return Vec::new();
        }
        let is_checkout = |folder: &Path| folder.join(".git").exists();
        let roots = file.ancestors().skip(1).take_while_inclusive(|it| !is_checkout(it));
        let roots = Vec::from_iter(roots).into_iter().rev();
        // Above the input, a wildcard would match the input itself.
        let roots =
            roots.filter(|it| !is_open(names[0]) || self.read.contains(*it) || is_checkout(it));
        let is_exact = !names.iter().any(|name| is_open(name));
        let mut found = roots.map(|root| {
            let mut folders = expand(root, &names);
            // Otherwise, a folder of the same name in the input would be taken for it.
            let counts_unread = is_exact && is_checkout(root);
            folders.retain(|(_, folder)| self.read.contains(folder) || counts_unread);
            folders
        });
        found.find(|folders| !folders.is_empty()).unwrap_or_default()
    }

    /// Whether a folder without a kustomization may be applied as it is.
    pub(super) fn may_apply(&self, folder: &Path) -> bool {
        self.has_open_path || self.folders.contains(folder)
    }

    /// Whether all that an Application in `file` deploys is in folders that were read.
    pub(super) fn is_read(&self, file: &Path, spec: &Value) -> bool {
        let is_read = |source: &Value| {
            let path = source["path"].as_str().unwrap_or_default();
            // Other repositories have a root too.
            let has_name = Path::new(path).file_name().is_some();
            let is_plain = RENDERED_BY.iter().all(|field| source[field].is_null())
                && OWN_PATCHES.iter().all(|field| source["kustomize"][field].is_null());
            let folder = candidates(file, path).find(|folder| self.read.contains(folder));
            has_name && is_plain && folder.is_some_and(|it| !self.rendered.contains(&it))
        };
        sources(spec).next().is_some() && sources(spec).all(is_read)
    }
}

fn sources(spec: &Value) -> impl Iterator<Item = &Value> {
    list(&spec["sources"]).chain([&spec["source"]]).filter(|source| source.is_object())
}

fn is_open(name: &str) -> bool {
    has_variable(name) || name.contains(['*', '?', '['])
}

/// `team-*` for `team-{{name}}`.
fn with_wildcard(name: &str) -> String {
    match name.split_once(['{', '$']).zip(name.rsplit_once('}')) {
        Some(((start, _), (_, end))) if has_variable(name) => format!("{start}*{end}"),
        _ => name.to_owned(),
    }
}

/// The folders below `root` whose path has these `names`, each with that path.
fn expand(root: &Path, names: &[&str]) -> Vec<(String, PathBuf)> {
    let mut found = vec![(PathBuf::new(), root.to_owned())];
    for name in names {
        let wanted = if is_open(name) { glob(&with_wildcard(name)) } else { None };
        let inner = found.iter().flat_map(|(path, folder)| {
            let mut names = vec![(*name).to_owned()];
            if is_open(name) {
                let entries = folder.read_dir().into_iter().flatten().flatten();
                names = entries.map(|it| it.file_name().to_string_lossy().into_owned()).collect();
                names.retain(|name| wanted.as_ref().is_none_or(|glob| glob.is_match(name)));
                names.sort();
            }
            names.into_iter().map(move |name| (path.join(&name), folder.join(&name)))
        });
        let inner = inner.filter(|(_, folder)| folder.is_dir()).map(|(path, it)| (path, real(&it)));
        // Links could multiply the paths without end.
        found = inner.unique_by(|(_, folder)| folder.clone()).collect();
    }
    found.into_iter().map(|(path, folder)| (path.display().to_string(), folder)).collect()
}

/// The folders that a path can mean.
fn candidates(file: &Path, path: &str) -> impl Iterator<Item = PathBuf> {
    let folders = file.ancestors().skip(1).map(move |root| root.join(path.trim_start_matches('/')));
    folders.filter(|folder| folder.is_dir()).map(|folder| real(&folder))
}
