//! Reads manifests, which can be a whole GitOps repository. A mistake in a policy is an error, and
//! so is one in a workload of a file that the user has named. In a folder, templates and broken
//! workloads are named as not judged, and a manifest that is cut off or no text is an error. Any
//! other flaw is a warning.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};

use serde_json::Value;
use strsim::damerau_levenshtein;

use super::applications::Applications;
use super::autoscalers::raise_to_minimums;
use super::definitions::{Copies, Definition, Role, remove_leftovers, with_copies};
use super::doubts;
use super::environments::Environments;
use super::overlays::{Overlays, is_kustomization, real, unrendered};
use super::patches::{Origin, deciding_variable};
use super::releases::Releases;
use super::routes::Routes;
use super::sources::{Opened, file_has_word, is_bulk, list_files};
use super::{
    Dump, InputError, MANIFESTS, Piped, ending, first_few, invalid, read_dumps, read_text,
};
use crate::api::decode::{
    BrokenWorkload, DecodeError, Document, InputGaps, Objects, Renderer, TextLocation,
    decode_document, documents, has_own_object, is_malformed, require_one_encoding,
};
use crate::api::{CustomResource, FieldProblem, from_value};
use crate::groups::{Preset, is_kind_of_servers, suggests_database};
use crate::model::{Place, quoted};

/// The ends of the labels for zones, and the field by which ECK uses them.
const ZONE_WORDS: [&str; 2] = ["kubernetes.io/zone", "zoneAwareness:"];
/// The endings of templates, as in `db.yaml.j2`.
const TEMPLATES: [&str; 9] =
    ["envsubst", "erb", "gotmpl", "j2", "jinja", "jinja2", "template", "tmpl", "tpl"];

#[derive(Clone, Copy)]
pub(crate) struct ManifestOptions<'a> {
    pub presets: &'a [Preset],
    /// For the objects in a folder that have none from themselves or from what deploys them.
    pub namespace: Option<&'a str>,
    /// For simulations, which take the numbers as they are written, and refuse a broken database
    /// in a folder too.
    pub is_strict: bool,
}

struct Reader<'a> {
    presets: &'a [Preset],
    namespace: Option<&'a str>,
    is_strict: bool,
    /// Whether the current file was found in a folder, and not named by the user.
    is_in_folder: bool,
    overlays: Overlays,
    /// The folders of Helm charts.
    charts: Vec<PathBuf>,
    releases: Releases,
    applications: Applications,
    definitions: Vec<Definition>,
    /// The objects of archives.
    archived: Objects,
    gaps: InputGaps,
    warnings: Vec<String>,
    flaws: Vec<InputError>,
}

/// Reads files, standard input and folders as one. An archive is read as a dump.
pub(crate) fn read_manifests(
    paths: &[PathBuf],
    options: ManifestOptions<'_>,
    piped: &Piped,
) -> Result<Dump, InputError> {
    let is_folder = paths.iter().any(|path| path.is_dir());
    let mut reader = Reader {
        presets: options.presets,
        namespace: if is_folder { options.namespace } else { None },
        is_strict: options.is_strict,
        is_in_folder: false,
        overlays: Overlays::default(),
        charts: Vec::new(),
        releases: Releases::default(),
        applications: Applications::default(),
        definitions: Vec::new(),
        archived: Objects::with_copies(),
        gaps: InputGaps { is_folder, inputs: paths.to_vec(), ..InputGaps::default() },
        warnings: Vec::new(),
        flaws: Vec::new(),
    };
    paths.iter().try_for_each(|path| reader.add_path(path, piped))?;
    reader.finish(paths)
}

/// Whether a folder has files that Kustomize or Helm would render.
pub(super) fn is_repository(files: &[PathBuf]) -> bool {
    let is_of_bundle = |file: &PathBuf| file.iter().any(|part| part == "cluster-resources");
    files.iter().any(|file| is_kustomization(file) || file.ends_with("Chart.yaml"))
        && !files.iter().any(is_of_bundle)
}

impl Reader<'_> {
    fn add_path(&mut self, path: &Path, piped: &Piped) -> Result<(), InputError> {
        self.is_in_folder = path.is_dir();
        if self.is_in_folder {
            return self.add_folder(path);
        }
        if let Some(text) = piped.get(path) {
            return self.add_named(path, text);
        }
        let opened = Opened::file(path)?;
        if !(opened.is_archive() && path.is_file()) {
            return self.add_named(path, &opened.text(path)?);
        }
        let Dump { objects, mut warnings } = read_dumps(&[path.to_owned()], true)?;
        self.warnings.append(&mut warnings);
        self.archived.extend(objects).map_err(|error| InputError::Duplicate(error.into()))
    }

    /// A file with nothing but flaws may be a preset with a typing error, and the verdict would be
    /// too good without it.
    fn add_named(&mut self, file: &Path, text: &str) -> Result<(), InputError> {
        if text.trim().is_empty() {
            self.warnings.push(format!("objects may be missing: {} is empty", file.display()));
        }
        let definitions = self.definitions.len();
        let flaws = self.flaws.len();
        self.add_text(file, text)?;
        let has_objects = self.definitions[definitions..].iter().any(|it| !it.value.is_null());
        match has_objects || self.flaws.len() == flaws {
            true => Ok(()),
            false => Err(self.flaws.swap_remove(flaws)),
        }
    }

    fn add_folder(&mut self, folder: &Path) -> Result<(), InputError> {
        let mut files = list_files(folder)?;
        self.applications.add_files(folder, &files);
        for file in files.extract_if(.., |file| file_name(file).starts_with("helmfile.")) {
            let name = file.display().to_string();
            self.gaps.add_chart(&name, Place::new(&file, 1), Renderer::Helmfile);
        }
        // A pipe or a device would block.
        files.retain(|file| {
            let is_text = MANIFESTS.iter().chain(&TEMPLATES).any(|it| *it == ending(file));
            (is_text || file.ends_with("Kustomization")) && (file.is_file() || !file.exists())
        });
        if files.is_empty() && self.gaps.charts.is_empty() {
            return Err(InputError::NoFiles { path: folder.to_owned() });
        }

        for file in files.extract_if(.., |file| is_kustomization(file) && !is_of_flux(file)) {
            self.add_kustomization(&file, folder);
        }
        for file in files.extract_if(.., |file| file.ends_with("Chart.yaml")) {
            let Some(chart) = file.parent() else { continue };
            self.gaps.add_chart(&file_name(chart), Place::new(&file, 1), Renderer::Helm);
            self.charts.push(chart.to_owned());
        }

        files.retain(|file| !self.overlays.is_patch(file) && !is_bulk(file));
        for file in files {
            match read_text(&file) {
                Ok(text) => self.add_text(&file, &text)?,
                Err(error) if may_be_policy(&file) => return Err(error),
                Err(_)
                    if TEMPLATES.contains(&&*ending(&file))
                        && !file_has_word(&file, "apiVersion") => {}
                // It may have a database. The note about a chart covers the files in it.
                Err(error @ InputError::NotText { .. })
                    if file_has_word(&file, "apiVersion") && !self.is_in_chart(&file) =>
                {
                    return Err(error);
                }
                Err(error) => self.flaws.push(error),
            }
        }
        Ok(())
    }

    fn is_in_chart(&self, file: &Path) -> bool {
        self.charts.iter().any(|chart| file.starts_with(chart))
    }

    /// It can name only files in `folder`.
    fn add_kustomization(&mut self, file: &Path, folder: &Path) {
        let names_zones = Cell::new(false);
        let unread = RefCell::new(BTreeMap::new());
        let text_of = |file: &Path| {
            let is_inside = file.is_file()
                && file.canonicalize().ok()?.starts_with(folder.canonicalize().ok()?);
            let text = is_inside.then(|| read_text(file))?;
            let text = text.map_err(|error| unread.borrow_mut().insert(real(file), error)).ok()?;
            names_zones.set(names_zones.get() || has_zone(&text));
            Some(text)
        };
        self.gaps.renderers.insert(Renderer::Kustomize);
        let text = text_of(file);
        if text.is_none() {
            self.overlays.add_unreadable(Place::new(file, 1));
        }
        for document in &documents(&text.unwrap_or_default()).0 {
            let origin = Origin { file, document };
            match &document.value {
                Ok(fields) => {
                    for (name, place) in unrendered(origin, fields) {
                        self.gaps.add_chart(name, place, Renderer::Kustomize);
                    }
                    self.overlays.add_kustomization(origin, fields, text_of);
                }
                Err(error) => {
                    self.overlays.add_unreadable(document.start(file));
                    self.flaws.push(invalid(file, Box::new(error.clone())));
                }
            }
        }
        self.gaps.names_zones |= names_zones.get();
        self.flaws.extend(unread.into_inner().into_values());
    }

    fn add_text(&mut self, file: &Path, text: &str) -> Result<(), InputError> {
        require_one_encoding(text).map_err(|error| invalid(file, Box::new(error)))?;
        let (documents, messages) = documents(text);
        // A repository also has the files of other programs.
        let is_foreign = |it: &Document<'_>| !it.is_manifest() && !is_policy(it);
        if self.is_in_folder && documents.iter().all(is_foreign) {
            return Ok(());
        }
        // A definition only describes the label.
        let mut objects =
            documents.iter().filter(|it| it.field("kind") != "CustomResourceDefinition");
        self.gaps.names_zones |= has_zone(text) && objects.any(|it| has_zone(it.text));
        self.warnings.extend(messages.iter().map(|line| format!("{}: {line}", file.display())));
        for document in documents {
            let checked = document.value.clone().and_then(|value| {
                let place = document.place.clone();
                let unused = decode_document(&value, place.clone())?.objects.unused;
                self.check_database(&value, document.group(), place)?;
                Ok((value, unused))
            });
            match checked {
                Ok((_, Some(unused))) if !self.is_in_folder => {
                    return Err(invalid(file, Box::new(unused)));
                }
                Ok((value, _)) => self.add_object(file, &document, value),
                Err(error) => self.add_flaw(file, &document, error)?,
            }
        }
        Ok(())
    }

    /// The decoder passes over a custom resource that it cannot read, and over an unknown kind. A
    /// database must not vanish like this.
    fn check_database(
        &self,
        value: &Value,
        group: &str,
        place: TextLocation,
    ) -> Result<(), DecodeError> {
        let kind = value["kind"].as_str().unwrap_or_default();
        let Some(meant) = self.meant_kind(group, kind) else { return Ok(()) };
        let FieldProblem { path, problem } = match from_value::<CustomResource>(value) {
            Ok(_) if meant != kind => {
                let problem = format!("{}: expected {meant}", quoted(kind));
                FieldProblem { path: "kind".to_owned(), problem }
            }
            Ok(resource) if resource.metadata.name.is_empty() => {
                return Err(DecodeError::NameMissing { place, kind: "database" });
            }
            Ok(_) => return Ok(()),
            Err(problem) => problem,
        };
        Err(DecodeError::Field { place, object: None, path, problem })
    }

    /// The kind of a known operator that is written like this, whatever the case of its letters.
    fn meant_kind(&self, group: &str, kind: &str) -> Option<String> {
        let known = self.presets.iter().flat_map(Preset::owner_kinds);
        let known = known.filter(|it| it.group == group).map(|it| it.kind.to_string());
        // No kind has other characters, so such a one is a mistake whatever it resembles.
        let is_invalid = !kind.chars().all(|c| c.is_ascii_alphanumeric());
        let distance = |it: &String| damerau_levenshtein(&it.to_lowercase(), &kind.to_lowercase());
        known
            .min_by_key(|it| (distance(it), it != kind))
            .filter(|it| is_invalid || distance(it) == 0)
    }

    fn add_object(&mut self, file: &Path, document: &Document<'_>, value: Value) {
        let [group, kind] = [document.group(), document.field("kind")];
        let place = document.start(file);
        let path = real(file);
        let role = match self.has_members(document) {
            true => Role::Database,
            false if is_policy(document) => Role::Policy,
            false => Role::of_kind(kind),
        };
        let has_pods = role == Role::Database || ["DaemonSet", "Deployment"].contains(&kind);
        self.releases.add(group, &value, has_pods, (&path, &place));
        if group.ends_with("fluxcd.io") || group == "argoproj.io" {
            self.overlays.add_resource(Origin { file, document }, &value["spec"]);
            self.applications.add(&path, &place, &value);
        }
        if group == "kustomize.toolkit.fluxcd.io" {
            self.gaps.renderers.insert(Renderer::Flux);
        }
        let metadata = &value["metadata"];
        let written_namespace = metadata["namespace"].as_str().filter(|it| !it.is_empty());
        // A class has no namespace, so a kustomization gives it none.
        let namespace = if kind.ends_with("Class") { None } else { written_namespace };
        let name = metadata["name"].as_str().unwrap_or_default();
        let decides = matches!(role, Role::Database | Role::Budget);
        let variable = decides.then(|| deciding_variable(&value)).flatten();
        self.definitions.push(Definition {
            identity: [group, kind, namespace.unwrap_or("default"), name].map(str::to_owned),
            role,
            file: file.to_owned(),
            found_at: self.is_in_folder.then_some(path),
            location: document.place.clone(),
            variable: variable.map(|it| Place { line: document.line_with(it), ..place.clone() }),
            place,
            written_namespace: written_namespace.map(str::to_owned),
            reached_by: Default::default(),
            tops: Default::default(),
            deployed_with: Vec::new(),
            lacks_namespace: false,
            value,
        });
    }

    fn add_flaw(
        &mut self,
        file: &Path,
        document: &Document<'_>,
        error: DecodeError,
    ) -> Result<(), InputError> {
        let is_in_chart = self.is_in_chart(file);
        let is_broken = match self.is_in_folder {
            true => document.is_cut_off && !is_in_chart,
            false if document.value.is_err() => {
                is_malformed(document.text) || has_own_object(document.text)
            }
            false => document.group() == "quorate.dev",
        };
        let cause = error.to_string();
        let error = invalid(file, Box::new(error));
        let kind = document.field("kind");
        let matters = is_policy(document) || self.has_members(document) || hides_kinds(document);
        let may_be_broken = !(self.is_strict || is_policy(document));
        let is_skipped = self.is_in_folder && (document.is_template() || may_be_broken);
        // Without its budget, a forecast would be too good.
        let is_budget = kind == "PodDisruptionBudget" && !is_in_chart && !document.is_template();
        if is_broken || is_budget || (matters && !is_skipped) {
            return Err(error);
        }

        let place = document.start(file);
        let is_workload = ["Deployment", "StatefulSet"].contains(&kind);
        if may_be_broken && !document.is_template() && (matters || is_workload) {
            let kind = if kind.is_empty() { "object" } else { kind };
            let name = format!("{kind} in {}", file.display());
            let places = vec![place];
            self.gaps.broken.push(BrokenWorkload { name, cause, may_be_database: matters, places });
            return Ok(());
        }
        if is_policy(document) {
            self.gaps.policies.push((error.to_string(), vec![place]));
        } else if matters && !(is_workload && (is_in_chart || !names_database(document))) {
            self.gaps.templates.push((kind.to_owned(), place));
        } else if matters && !is_in_chart {
            self.gaps.add_chart(&file.display().to_string(), place, Renderer::Helm);
        }
        // The note about its chart covers a template.
        if !is_in_chart {
            self.flaws.push(error);
        }
        Ok(())
    }

    fn has_members(&self, document: &Document<'_>) -> bool {
        match (document.group(), document.field("kind")) {
            (_, "StatefulSet") => true,
            (_, "Deployment") => !self.is_in_folder || names_database(document),
            (group, kind) => {
                self.meant_kind(group, kind).is_some() || is_kind_of_servers(group, kind)
            }
        }
    }

    /// Returns the definitions that count, each with the places of all its copies. Notes what may
    /// change them.
    fn resolve_definitions(&mut self, inputs: &[PathBuf]) -> Vec<(Definition, Vec<Place>)> {
        for (path, place) in self.overlays.finish(inputs) {
            self.gaps.outside.entry(path).or_default().push(place);
        }
        let deployers = self.applications.deployers();
        let routes = Routes::new(&self.overlays, &deployers);
        let read = std::mem::take(&mut self.definitions).into_iter();
        let mut all = Vec::from_iter(read.flat_map(|it| routes.deploy(it, self.namespace)));
        self.warnings.extend(remove_leftovers(&mut all, &self.overlays, &self.applications));
        let mut objects = with_copies(all);
        let environments = Environments { overlays: &self.overlays, inputs };
        let unplayed = doubts::note(&mut objects, environments, &mut self.gaps);
        objects.iter().for_each(|copies| self.warn_of_copies(copies));

        // Cluster API has a kind Cluster too. A database comes last, and so takes the name.
        let (databases, others): (Vec<_>, Vec<_>) =
            objects.iter().partition(|it| it.first().role == Role::Database);
        let places = others.into_iter().chain(databases);
        self.gaps.places.extend(places.map(|it| (it.first().object_name(), it.places())));
        let played = objects.into_iter().enumerate().filter(|(at, _)| !unplayed.contains(at));
        played.map(|(_, it)| (it.places(), it)).map(|(at, it)| (it.into_one(), at)).collect()
    }

    fn warn_of_copies(&mut self, copies: &Copies) {
        let first = copies.first();
        let matters = matches!(first.role, Role::Database | Role::Policy);
        let Some(other) = matters.then(|| copies.differing()).flatten() else { return };
        let mut files = [&first.file, &other.file].map(|file| file.display().to_string());
        files.sort();
        let text =
            format!("{} {} differs between {}", first.kind(), first.name(), files.join(" and "));
        if first.role == Role::Policy {
            self.gaps.policies.push((text.clone(), copies.places()));
        }
        self.warnings.push(text);
    }

    fn finish(mut self, inputs: &[PathBuf]) -> Result<Dump, InputError> {
        let path = inputs.first().map_or(Path::new(""), PathBuf::as_path);
        let mut definitions = self.resolve_definitions(inputs);
        for release in self.releases.unrendered(&self.applications) {
            self.gaps.add_chart(&release.name, release.place.clone(), release.renderer);
        }
        if !self.is_strict {
            raise_to_minimums(definitions.iter_mut().map(|(it, _)| &mut it.value).collect());
        }
        let mut objects = self.archived;
        for (Definition { file, location, value, .. }, places) in definitions {
            let mut decoded =
                decode_document(&value, location).map_err(|it| invalid(&file, it.into()))?;
            decoded.objects.gaps.policies.iter_mut().for_each(|it| it.1.clone_from(&places));
            let warnings = decoded.warnings.iter();
            self.warnings.extend(warnings.map(|text| format!("{}: {text}", file.display())));
            decoded.objects.set_source(&file.to_string_lossy());
            objects.extend(decoded.objects).map_err(|it| InputError::Duplicate(it.into()))?;
        }
        objects.merge_copies();
        if objects.is_empty() && !self.gaps.has_unread_workloads() {
            let flaw = self.flaws.into_iter().next();
            return Err(flaw.unwrap_or(InputError::Empty { path: path.to_owned() }));
        }

        objects.gaps.append(self.gaps);
        let mut warnings = first_few(self.warnings);
        warnings.extend(first_few(self.flaws.iter().map(|it| format!("skipped {it}")).collect()));
        Ok(Dump { objects, warnings })
    }
}

/// Whether a text names a zone outside of its comments.
fn has_zone(text: &str) -> bool {
    let has = |text: &str| ZONE_WORDS.iter().any(|word| text.contains(word));
    has(text) && text.lines().filter_map(|line| line.split('#').next()).any(has)
}

/// Flux has a resource of the same name, and some repositories call its file so.
fn is_of_flux(file: &Path) -> bool {
    read_text(file).is_ok_and(|text| text.contains("apiVersion: kustomize.toolkit.fluxcd.io"))
}

/// In a document that cannot be parsed, its name anywhere is enough.
fn is_policy(document: &Document<'_>) -> bool {
    match document.value {
        Ok(_) => {
            let kind = document.field("kind");
            (kind.ends_with("PlacementPolicy") || kind.is_empty())
                && document.group() == "quorate.dev"
        }
        Err(_) => {
            document.text.contains("PlacementPolicy") && document.text.contains("quorate.dev")
        }
    }
}

/// Whether a manifest does not parse, and no line shows what it has. It may have a database.
fn hides_kinds(document: &Document<'_>) -> bool {
    let is_unread = document.value.is_err() && !document.is_template();
    is_unread
        && !document.field("apiVersion").is_empty()
        && ["", "List"].contains(&document.field("kind"))
}

/// For a file that is no text, or is gone.
fn may_be_policy(file: &Path) -> bool {
    match File::open(file) {
        Ok(_) => file_has_word(file, "PlacementPolicy"),
        Err(_) => file_name(file).to_ascii_lowercase().contains("polic"),
    }
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or(path.as_os_str()).display().to_string()
}

/// Whether the image of a workload suggests a database.
fn names_database(document: &Document<'_>) -> bool {
    let images = document.text.lines().filter_map(|line| line.split_once("image"));
    images.into_iter().any(|(_, image)| {
        // The registry docker.elastic.co also has the images of Filebeat.
        let path = image.split_once('/').filter(|(registry, _)| registry.contains('.'));
        suggests_database(path.map_or(image, |(_, path)| path))
    })
}
