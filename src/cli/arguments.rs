//! Lets each command take any mix of files and folders: `quorate why db-0 dump.json weights.yaml`.
//!
//! clap cannot tell a file from the name of a pod, or a dump from a configuration. So each file
//! gets the flag of its kind before clap reads the arguments, and the commands know only flags.

use std::ffi::{OsStr, OsString};
use std::path::Path;

use anyhow::{bail, ensure};
use clap::{Arg, Command};

use super::cluster::{has_kubeconfig, warn};
use super::file_kind::FileKind;
use crate::sim::experiment::is_experiment;

const SNAPSHOT: &str = "snapshot";
/// The flags that say which cluster to read.
const CLUSTER_FLAGS: [&str; 6] =
    [SNAPSHOT, "manifests", "demo", "cluster", "context", "kubeconfig"];
const FILE_ENDINGS: [&str; 10] =
    ["yaml", "yml", "json", "jsonl", "ndjson", "txt", "gz", "tgz", "tar", "zip"];

/// A command line, taken apart.
struct Line<'a> {
    /// The innermost subcommand, and the position of its name.
    command: &'a Command,
    command_at: usize,
    /// The long name of each flag, with its value.
    flags: Vec<(&'a str, Option<&'a Path>)>,
    /// The other arguments, with their positions.
    operands: Vec<(usize, &'a Path)>,
}

/// The same arguments, with a flag before each file. A file of the wrong kind is an error.
pub(super) fn with_flags(root: &Command, args: &[OsString]) -> anyhow::Result<Vec<OsString>> {
    let mut changed = args.to_vec();
    // clap has the better message for an unknown flag, and shows the help.
    let Some(line) = Line::read(root, args) else { return Ok(changed) };
    line.check_kinds()?;
    if !line.accepts(SNAPSHOT) {
        return Ok(changed);
    }

    let files = line.files();
    let has_cluster =
        line.names_cluster() || files.iter().any(|(.., it)| it.flag() == Some(SNAPSHOT));
    let name = line.command.get_name();
    if let ("check", false, [(.., FileKind::Configuration)]) = (name, has_cluster, &files[..]) {
        changed[line.command_at] = "check-config".into();
        return Ok(changed);
    }
    let mut given = Vec::from_iter(line.flags.iter().map(|(flag, _)| *flag));
    for (at, path, kind) in files {
        let problem = format!("{} is {}", path.display(), kind.description());
        let Some(flag) = kind.flag() else { bail!(problem) };
        ensure!(flag == "presets" || line.accepts(flag), "{problem}, but {name} has no such flag");
        // The user may have mistaken it for the cluster, and not expect the running one to be read.
        ensure!(has_cluster, "{problem}. Use this flag, or add a dump, an experiment or manifests");
        let is_repeated = given.contains(&flag) && ![SNAPSHOT, "presets"].contains(&flag);
        ensure!(!is_repeated, "{problem}, and the command has one already");
        given.push(flag);
        // With a space for the comma in `--compare a.yaml,b.yaml`, b.yaml would pass for Quorate.
        let is_ambiguous = kind == FileKind::Configuration && given.contains(&"compare");
        ensure!(!is_ambiguous, "{problem}. Use this flag, or add it to --compare after a comma");
        if flag != SNAPSHOT || line.operand() != Some("experiment") {
            changed[at] = format!("--{flag}=").into();
            changed[at].push(path);
        }
    }
    Ok(changed)
}

impl<'a> Line<'a> {
    /// None if it has a flag that the program does not know.
    fn read(root: &'a Command, args: &'a [OsString]) -> Option<Self> {
        let mut line =
            Self { command: root, command_at: 0, flags: Vec::new(), operands: Vec::new() };
        let mut rest = args.iter().enumerate().skip(1).take_while(|(_, arg)| *arg != "--");
        while let Some((at, arg)) = rest.next() {
            if let Some(text) = arg.to_str().filter(|text| text.starts_with('-') && *text != "-") {
                let known = line.command.get_arguments().chain(root.get_arguments());
                let (flag, attached) = find_flag(&Vec::from_iter(known), text)?;
                let takes_next = flag.get_action().takes_values() && !flag.is_require_equals_set();
                let next = || Some(Path::new(takes_next.then(|| rest.next())??.1));
                line.flags.push((flag.get_long()?, attached.map(Path::new).or_else(next)));
            } else if let Some(inner) = line.command.find_subcommand(arg) {
                line.command = inner;
                line.command_at = at;
            } else {
                line.operands.push((at, Path::new(arg)));
            }
        }
        Some(line)
    }

    fn accepts(&self, flag: &str) -> bool {
        self.command.get_arguments().any(|known| known.get_long() == Some(flag))
    }

    /// The id of the command's positional argument, such as `database`.
    fn operand(&self) -> Option<&str> {
        self.command.get_positionals().next().map(|arg| arg.get_id().as_str())
    }

    fn names_cluster(&self) -> bool {
        self.flags.iter().any(|(flag, _)| CLUSTER_FLAGS.contains(flag))
    }

    /// Checks the files whose place already says what they must be.
    fn check_kinds(&self) -> anyhow::Result<()> {
        let of_command = (self.command.get_name(), self.operands.first().map(|(_, path)| *path));
        for &(place, path) in self.flags.iter().chain([&of_command]) {
            let expected = match place {
                SNAPSHOT | "config" | "infrastructure" | "timeline" | "presets" | "accept" => {
                    Some(place)
                }
                "manifests" => Some(SNAPSHOT),
                "check-config" => Some("config"),
                "replay" => None,
                _ => continue,
            };
            let Some((path, kind)) = path.zip(path.and_then(FileKind::of)) else { continue };
            ensure!(kind.flag() == expected, "{} is {}", path.display(), kind.description());
        }
        Ok(())
    }

    /// The operands that are inputs, with their positions. The readers of dumps get what is not
    /// recognized, because they open archives and explain broken files.
    fn files(&self) -> Vec<(usize, &'a Path, FileKind)> {
        let files = self.operands.iter().filter(|(_, word)| self.is_file(word));
        let files =
            files.map(|&(at, path)| (at, path, FileKind::of(path).unwrap_or(FileKind::Objects)));
        let mut files: Vec<_> = files.collect();
        // The first manifest of `what-if add` is the new database.
        let first = files
            .iter()
            .position(|(.., kind)| matches!(kind, FileKind::Objects | FileKind::Experiment));
        if let Some(first) = first
            && self.operand() == Some("file")
        {
            files.remove(first);
        }
        files
    }

    fn is_file(&self, word: &Path) -> bool {
        match self.operand() {
            _ if looks_like_path(word) => true,
            // Without a command, it may be a misspelled one.
            None => self.command_at > 0 || word.exists(),
            Some("experiment" | "file") => true,
            Some(_) if !word.exists() => false,
            // The name of a node has no slash.
            Some("nodes") if word.components().count() > 1 => true,
            // In a repository of manifests, `shop/orders` can be both a database and a folder.
            Some(_) => {
                let has_file = self.operands.iter().any(|(_, other)| looks_like_path(other));
                // The audit is the command for folders, and needs no name.
                let may_be_live = has_kubeconfig();
                let is_audit = self.command.get_name() == "audit";
                let is_name = has_file || self.names_cluster() || (may_be_live && !is_audit);
                let word = word.display();
                if is_name {
                    warn(format_args!("took {word} as a name. For the path, write ./{word}"));
                } else if may_be_live {
                    warn(format_args!("took {word} as a path. For the database, add --context"));
                }
                !is_name
            }
        }
    }
}

/// The flag in `--name=value`, or the last one in `-vojson`, with the value that is attached to it.
fn find_flag<'a>(known: &[&'a Arg], text: &'a str) -> Option<(&'a Arg, Option<&'a str>)> {
    if let Some(long) = text.strip_prefix("--") {
        let (name, value) = long.split_once('=').map_or((long, None), |it| (it.0, Some(it.1)));
        return Some((known.iter().find(|flag| flag.get_long() == Some(name))?, value));
    }
    let mut letters = text.strip_prefix('-')?.chars();
    loop {
        let letter = letters.next()?;
        let flag = known.iter().find(|flag| flag.get_short() == Some(letter))?;
        let value = Some(letters.as_str()).filter(|value| !value.is_empty());
        if flag.get_action().takes_values() || value.is_none() {
            return Some((flag, value));
        }
    }
}

/// Whether a word cannot be meant as the name of a database, a pod or a failure domain.
fn looks_like_path(word: &Path) -> bool {
    let text = word.to_string_lossy();
    let ending = word.extension().and_then(OsStr::to_str).unwrap_or_default().to_lowercase();
    text == "-"
        || text.starts_with(['.', '/'])
        || (text.ends_with('/') && word.exists())
        || FILE_ENDINGS.contains(&ending.as_str())
        || is_experiment(word)
}
