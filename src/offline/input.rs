//! Reads the objects of a cluster from a dump, a manifest, an export, an archive, a folder or
//! standard input.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use itertools::Itertools;
use thiserror::Error;
use xxhash_rust::xxh3::xxh3_64;

use self::bundles::{Bundles, has_custom_resources, implied_kind};
pub(crate) use self::files::{Files, read_files};
pub(crate) use self::manifests::{ManifestOptions, read_manifests};
use self::sources::{Opened, file_has_word, is_bulk, is_hidden, list_files};
use crate::api::decode::{Conflict, DecodeError, DumpFile, Objects, decode_dump};
use crate::model::{NotText, Str, all_of, counted, read_limited};

/// The maximum size of a file: enough for 250,000 pods of 16 KiB, as kubectl prints them.
const FILE_BYTES_MAX: u64 = 4 << 30;

/// The maximum size of a file that a person writes: enough for some lines about each of 50,000
/// hosts or databases.
const SMALL_FILE_BYTES_MAX: u64 = 16 << 20;

/// The maximum depth of folders.
const FOLDER_DEPTH_MAX: usize = 32;

/// The maximum length of a namespace, which is a DNS label.
const NAMESPACE_BYTES_MAX: usize = 63;

/// How many files or objects a warning names, and how many warnings of one sort are shown.
const NAMES_SHOWN_MAX: usize = 3;
const WARNINGS_MAX: usize = 10;

/// In folders and archives, files with these endings are read.
const MANIFESTS: [&str; 5] = ["json", "jsonl", "ndjson", "yaml", "yml"];
/// Files with these endings are read if they start like Kubernetes objects.
const OUTPUTS: [&str; 3] = ["", "txt", "out"];

#[derive(Debug, Error)]
pub enum InputError {
    #[error("failed to read {path}: {source}", path = .path.display())]
    Read { path: PathBuf, source: io::Error },
    #[error("{path}: larger than {bytes_max} bytes", path = .path.display())]
    TooLarge { path: PathBuf, bytes_max: u64 },
    #[error("{path}: {source}", path = .path.display())]
    NotText { path: PathBuf, source: NotText },
    #[error("{path}: {source}", path = .path.display())]
    Decode { path: PathBuf, source: Box<DecodeError> },
    /// Two files define one object; the error names both.
    #[error(transparent)]
    Duplicate(Box<DecodeError>),
    #[error("{path}: folders are nested deeper than {FOLDER_DEPTH_MAX}", path = .path.display())]
    TooDeep { path: PathBuf },
    #[error("{path}: no .json, .yaml or .yml file in this folder", path = .path.display())]
    NoFiles { path: PathBuf },
    #[error("{path}: no Kubernetes object in it", path = .path.display())]
    Empty { path: PathBuf },
}

/// The objects of a dump, and what the user should know about it.
pub(crate) struct Dump {
    pub(crate) objects: Objects,
    pub(crate) warnings: Vec<String>,
}

/// The texts that have come from pipes, which cannot be read twice.
pub(crate) type Piped = BTreeMap<PathBuf, String>;

type Change<'a> = dyn Fn(&Path, &mut Objects) -> Result<(), DecodeError> + 'a;

struct Reader<'a> {
    /// What is done to the objects of each file.
    change: Option<&'a Change<'a>>,
    is_strict: bool,
    objects: Objects,
    /// What was skipped because it is invalid, and copies of which the newest is not known.
    doubts: Vec<InputError>,
    warnings: Vec<String>,
    /// The objects whose copies differ.
    differing: Vec<String>,
    empty_files: Vec<PathBuf>,
    other_files: Vec<PathBuf>,
    /// The files of a bundle outside its folder of cluster objects.
    aside: Vec<PathBuf>,
    files_read: usize,
}

/// What a file has.
enum Content {
    Objects(Box<DumpFile>),
    Empty,
    /// It is no text, although its name says so.
    Binary(InputError),
    Other,
}

/// Reads a file, an archive, or all manifests in a folder and its subfolders. Any invalid object is
/// an error.
pub fn read_snapshot(path: &Path) -> Result<Objects, InputError> {
    Ok(read_dumps(&[path.to_owned()], true)?.objects)
}

/// Reads several dumps as one. Of the copies of an object, the newest or last one counts. Unless
/// `is_strict` is set, it skips invalid objects that do not concern databases.
pub(crate) fn read_dumps(paths: &[PathBuf], is_strict: bool) -> Result<Dump, InputError> {
    read_dumps_keeping(paths, is_strict, &mut Piped::new())
}

fn read_dumps_keeping(
    paths: &[PathBuf],
    is_strict: bool,
    piped: &mut Piped,
) -> Result<Dump, InputError> {
    let paths: Vec<&Path> = paths.iter().map(PathBuf::as_path).collect();
    let mut reader = Reader::read(&paths, None, is_strict, piped)?;
    if paths.len() > 1 {
        reader.doubts.retain(|doubt| !matches!(doubt, InputError::Duplicate(_)));
    }
    let reader = if is_strict { reader.without_doubts()? } else { reader };
    reader.finish(paths.first().copied().unwrap_or(Path::new("")))
}

/// Does the same as [`read_snapshot`], but puts the objects of each file into their own namespace.
/// It is named after the path of the file below `root`.
pub(crate) fn read_isolated(root: &Path, path: &Path) -> Result<Objects, InputError> {
    let isolate = |file: &Path, objects: &mut Objects| {
        let below = file.strip_prefix(root).unwrap_or(file);
        objects.move_to_namespace(&namespace_of(&below.to_string_lossy()))
    };
    let path = root.join(path);
    let reader = Reader::read(&[&path], Some(&isolate), true, &mut Piped::new())?;
    Ok(reader.without_doubts()?.finish(&path)?.objects)
}

/// The text of a file, decompressed if necessary.
pub(crate) fn read_text(path: &Path) -> Result<String, InputError> {
    Opened::file(path)?.text(path)
}

/// The text of a file that a person writes. It stops at a limit, so that endless input is an error.
pub(crate) fn read_small_file(path: &Path) -> io::Result<String> {
    read_limited(File::open(path)?, SMALL_FILE_BYTES_MAX)
}

impl<'a> Reader<'a> {
    fn read(
        paths: &[&Path],
        change: Option<&'a Change<'a>>,
        is_strict: bool,
        piped: &mut Piped,
    ) -> Result<Self, InputError> {
        let mut reader = Self {
            change,
            is_strict,
            objects: Objects::with_copies(),
            doubts: Vec::new(),
            warnings: Vec::new(),
            differing: Vec::new(),
            empty_files: Vec::new(),
            other_files: Vec::new(),
            aside: Vec::new(),
            files_read: 0,
        };
        for path in paths {
            if path.is_dir() {
                reader.add_folder(path)?;
            } else if let Some(objects) = long_list::read(path) {
                reader.add(path, DumpFile { objects, ..DumpFile::default() })?;
            } else {
                reader.add_file(path, piped)?;
            }
        }

        let conflicts = reader.objects.merge_copies();
        reader.note(conflicts, InputError::Duplicate);
        Ok(reader)
    }

    fn add_folder(&mut self, folder: &Path) -> Result<(), InputError> {
        let read_before = self.files_read;
        let files = list_files(folder)?;
        if self.change.is_none() && manifests::is_repository(&files) {
            let presets = crate::groups::built_in().unwrap_or_default();
            let options =
                ManifestOptions { presets: &presets, namespace: None, is_strict: self.is_strict };
            let Dump { objects, mut warnings } =
                read_manifests(&[folder.to_owned()], options, &Piped::new())?;
            self.warnings.append(&mut warnings);
            return self
                .objects
                .extend(objects)
                .map_err(|error| InputError::Duplicate(error.into()));
        }
        let bundles = Bundles::among(files.iter().map(PathBuf::as_path));
        for file in files {
            // A pipe or a device in a folder would block.
            if !is_candidate(&file) || (file.exists() && !file.is_file()) {
                self.other_files.push(file);
            } else if bundles.is_aside(&file) {
                self.aside.push(file);
            } else if !self.is_strict && bundles.is_empty() && is_bulk_of_dump(&file) {
                self.other_files.push(file);
            } else if let Some(objects) = long_list::read(&file) {
                self.add(&file, DumpFile { objects, ..DumpFile::default() })?;
            } else {
                self.add_content(&file, Content::of_member(&file, Opened::file(&file))?)?;
            }
        }

        if self.files_read == read_before {
            return Err(InputError::NoFiles { path: folder.to_owned() });
        }
        Ok(())
    }

    fn add_file(&mut self, path: &Path, piped: &mut Piped) -> Result<(), InputError> {
        let opened = Opened::file(path)?;
        if !opened.is_archive() {
            let text = opened.text(path)?;
            let added = Content::of(path, &text, true).and_then(|it| self.add_content(path, it));
            piped.extend((!path.is_file()).then(|| (path.to_owned(), text)));
            return added;
        }

        // Only the last member may show that the archive is a bundle, so errors have to wait.
        let mut members = Vec::new();
        opened.visit_members(path, &mut |member: PathBuf, content: &mut dyn Read| {
            if member.strip_prefix(path).is_ok_and(|name| name.iter().any(is_hidden)) {
                return Ok(());
            }
            if !is_candidate(&member) {
                self.other_files.push(member);
                return Ok(());
            }
            match Content::of_member(&member, Opened::new(&member, content)) {
                Err(error @ InputError::Read { .. }) => return Err(error),
                content => members.push((member, content)),
            }
            Ok(())
        })?;
        let bundles = Bundles::among(members.iter().map(|(member, _)| member.as_path()));
        for (member, content) in members {
            if bundles.is_aside(&member) {
                self.aside.push(member);
            } else {
                self.add_content(&member, content?)?;
            }
        }
        Ok(())
    }

    fn add_content(&mut self, path: &Path, content: Content) -> Result<(), InputError> {
        match content {
            Content::Objects(file) => return self.add(path, *file),
            Content::Empty => {
                self.files_read += 1;
                self.empty_files.push(path.to_owned());
            }
            Content::Binary(error) => self.doubts.push(error),
            Content::Other => self.other_files.push(path.to_owned()),
        }
        Ok(())
    }

    fn add(&mut self, path: &Path, file: DumpFile) -> Result<(), InputError> {
        let DumpFile { mut objects, skipped, mut warnings, .. } = file;
        self.files_read += 1;
        if objects.is_empty() && skipped.is_empty() && warnings.is_empty() {
            self.other_files.push(path.to_owned());
        }
        if objects.is_page {
            warnings.push("the list is incomplete: it is one page of several".to_owned());
        }
        self.warnings.extend(warnings.iter().map(|text| format!("{}: {text}", path.display())));
        self.doubts.extend(skipped.into_iter().map(|error| invalid(path, Box::new(error))));
        self.note(objects.merge_copies(), |error| invalid(path, error));

        objects.set_source(&path.to_string_lossy());
        let changed = self.change.map_or(Ok(()), |change| change(path, &mut objects));
        let added = changed.and_then(|()| self.objects.extend(objects));
        added.map_err(|error| InputError::Duplicate(Box::new(error)))
    }

    fn note(&mut self, conflicts: Vec<Conflict>, doubt: impl Fn(Box<DecodeError>) -> InputError) {
        for Conflict { error, is_ordered } in conflicts {
            if let DecodeError::Duplicate { object, .. } = &error {
                self.differing.push(object.to_string());
            }
            self.doubts.extend((!is_ordered).then(|| doubt(Box::new(error))));
        }
    }

    fn without_doubts(mut self) -> Result<Self, InputError> {
        if self.doubts.is_empty() { Ok(self) } else { Err(self.doubts.swap_remove(0)) }
    }

    fn finish(mut self, path: &Path) -> Result<Dump, InputError> {
        let mut skipped = self.doubts.into_iter().filter(|doubt| !doubt.is_about_copies());
        if self.objects.is_empty() && !self.objects.gaps.is_folder {
            return Err(skipped.next().unwrap_or(InputError::Empty { path: path.to_owned() }));
        }

        let mut warnings = first_few(self.warnings);
        warnings.extend(first_few(skipped.map(|error| format!("skipped {error}")).collect()));
        let names = |files: &[PathBuf]| {
            let below = files.iter().map(|file| file.strip_prefix(path).unwrap_or(file).display());
            all_of(below, NAMES_SHOWN_MAX)
        };
        if !self.empty_files.is_empty() {
            let count = counted(self.empty_files.len(), "empty file");
            warnings.push(format!("objects may be missing: {count}: {}", names(&self.empty_files)));
        }
        self.other_files.retain(|file| ending(file) != "md");
        if !self.other_files.is_empty() {
            let count = counted(self.other_files.len(), "file");
            let names = names(&self.other_files);
            warnings.push(format!("skipped {count} without Kubernetes objects: {names}"));
        }
        if !self.aside.is_empty() {
            let count = counted(self.aside.len(), "file");
            let names = names(&self.aside);
            warnings.push(format!("skipped {count} beside the objects of the bundle: {names}"));
        }
        if !self.differing.is_empty() {
            let names = all_of(&self.differing, NAMES_SHOWN_MAX);
            warnings.push(format!("the copies of {names} differ; the newest or last one counts"));
        }
        Ok(Dump { objects: self.objects, warnings })
    }
}

impl Content {
    /// Reads one of several files.
    fn of_member(path: &Path, opened: Result<Opened<'_>, InputError>) -> Result<Self, InputError> {
        let is_manifest = MANIFESTS.contains(&&*ending(path));
        match opened {
            Ok(opened)
                if is_manifest || (opened.mentions("apiVersion") && !opened.is_archive()) =>
            {
                let may_matter = opened.mentions("kind") || implied_kind(path).is_some();
                match opened.text(path) {
                    Err(error @ InputError::NotText { .. })
                        if !may_matter && !file_has_word(path, "kind") =>
                    {
                        Ok(Self::Binary(error))
                    }
                    text => Self::of(path, &text?, false),
                }
            }
            Err(error) if is_manifest => Err(error),
            _ => Ok(Self::Other),
        }
    }

    fn of(path: &Path, text: &str, is_named: bool) -> Result<Self, InputError> {
        if text.trim().is_empty() {
            return Ok(Self::Empty);
        }

        let in_file = |error| invalid(path, Box::new(error));
        let file = match decode_dump(text, implied_kind(path)) {
            // Redaction can leave a word that is no YAML.
            Err(error) if has_custom_resources(path) => DumpFile::unparsed(text, error),
            file => file.map_err(in_file)?,
        };
        if is_named {
            file.require_whole().map_err(in_file)?;
        }
        Ok(Self::Objects(Box::new(file)))
    }
}

impl InputError {
    fn is_about_copies(&self) -> bool {
        match self {
            Self::Duplicate(error) | Self::Decode { source: error, .. } => {
                matches!(**error, DecodeError::Duplicate { .. })
            }
            _ => false,
        }
    }
}

fn invalid(path: &Path, source: Box<DecodeError>) -> InputError {
    InputError::Decode { path: path.to_owned(), source }
}

fn first_few(warnings: Vec<String>) -> Vec<String> {
    // A file that is deployed to several namespaces has the same flaws in each.
    let mut warnings = warnings.into_iter().unique().collect_vec();
    if warnings.len() > WARNINGS_MAX {
        let more = warnings.split_off(WARNINGS_MAX - 1).len();
        warnings.push(format!("and {more} more of this sort"));
    }
    warnings
}

/// Turns a path into a valid name for a namespace. A long name is cut off and ends with a hash.
fn namespace_of(path: &str) -> Str {
    let stem = path.strip_suffix(".gz").unwrap_or(path);
    let stem = stem.rsplit_once('.').map_or(stem, |(stem, _)| stem).to_ascii_lowercase();
    let mut words =
        stem.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let mut name = words.join("-");
    if name.len() > NAMESPACE_BYTES_MAX {
        let hash = format!("-{:08x}", xxh3_64(name.as_bytes()) as u32);
        name.truncate(NAMESPACE_BYTES_MAX - hash.len());
        name.truncate(name.trim_end_matches('-').len());
        name += &hash;
    }
    name.into()
}

/// The ending of a name in lower case, before `.gz`.
fn ending(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
    let name = name.strip_suffix(".gz").unwrap_or(&name);
    name.rsplit_once('.').map_or("", |(_, ending)| ending).to_owned()
}

/// Some dumps leave the kind out of their objects, but these start with their metadata.
fn is_bulk_of_dump(file: &Path) -> bool {
    implied_kind(file).is_none()
        && is_bulk(file)
        && Opened::file(file).is_ok_and(|opened| !opened.mentions("metadata"))
}

/// Whether one of several files may have objects.
fn is_candidate(path: &Path) -> bool {
    // Support bundles have lists of messages, and a list of definitions without kinds.
    let is_definitions = path.ends_with("cluster-resources/custom-resource-definitions.json");
    if is_definitions || path.to_string_lossy().ends_with("-errors.json") {
        return false;
    }

    let ending = ending(path);
    let is_kustomization = path.file_stem().is_some_and(|stem| stem == "kustomization");
    !is_kustomization && (MANIFESTS.contains(&&*ending) || OUTPUTS.contains(&&*ending))
}

mod applications;
mod autoscalers;
mod bundles;
mod definitions;
mod deployers;
mod doubts;
mod environments;
mod files;
mod generators;
mod long_list;
mod manifests;
mod overlays;
mod patches;
mod relations;
mod releases;
mod routes;
mod sources;
#[cfg(test)]
mod tests;
