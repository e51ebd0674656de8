//! House rules that a machine can check: imports, sizes and words.

mod cycles;

use std::fs;
use std::path::{Path, PathBuf};

const LINE_CHARS_MAX: usize = 100;
const FILE_LINES_MAX: usize = 500;
const FUNCTION_LINES_MAX: usize = 70;

/// The modules that all others can use.
const FOR_ALL: &[&str] = &["metrics", "planted", "telemetry"];

/// The modules without I/O, clocks and random numbers.
const CORE: &[&str] = &[
    "model",
    "steps",
    "api",
    "watch",
    "lease",
    "groups",
    "snapshot",
    "placement",
    "config",
    "framework",
    "safety",
    "plugins",
    "waiting",
    "moves",
    "cache",
    "queue",
    "scheduler",
    "process",
    "analysis",
];

/// Code that does I/O, reads a clock or creates random numbers.
const OUTSIDE: &[&str] = &[
    "std::fs",
    "std::net",
    "std::env",
    "std::process",
    "std::thread",
    "Instant::now",
    "SystemTime",
    "Timestamp::now",
    "rand::rng(",
    "rand::rng;",
    "rand::random",
    "make_rng",
    "SysRng",
    "ThreadRng",
    "RandomState",
    "kube::",
    "k8s_openapi",
    "tokio",
];

/// Names without a meaning.
const EMPTY_WORDS: &[&str] = &["util", "utils", "helper", "helpers", "manager", "misc", "common"];

/// Marks of unfinished work.
const UNFINISHED: &[&str] = &["TODO", "FIXME", "XXX", "```ignore", "todo!", "unimplemented!"];

struct Source {
    path: PathBuf,
    module: String,
    lines: Vec<String>,
    /// The number of lines before the tests.
    code: usize,
}

/// The modules in the order of the table in ARCHITECTURE.md.
fn layers() -> Vec<String> {
    let text = fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let names = text.lines().filter_map(|line| line.strip_prefix("| `")?.split('`').next());
    names.map(|name| name.trim_end_matches('/').trim_end_matches(".rs").to_owned()).collect()
}

#[test]
fn modules_use_only_what_is_above_them_in_the_table() {
    let layers = layers();
    let layer_of = |module: &str| layers.iter().position(|layer| layer == module);
    let mut wrong = Vec::new();
    for source in sources().into_iter().filter(|source| source.path.starts_with("src")) {
        let path = source.path.display();
        if source.module == "lib" {
            continue;
        }
        // Through a module for all, any other could reach what that one uses.
        let module = if is_for_all(&source.module) { "api" } else { &source.module };
        let Some(own) = layer_of(module) else {
            wrong.push(format!("{path}: {} is not in the table", source.module));
            continue;
        };
        for (number, line) in source.code_lines() {
            for import in imports(line).into_iter().filter(|import| !is_for_all(import)) {
                if layer_of(import).is_none_or(|layer| layer > own) {
                    wrong.push(format!("{path}:{number}: {} uses {import}", source.module));
                }
            }
        }
    }
    report(&wrong);
}

#[test]
fn the_plugin_of_rules_imports_only_what_other_authors_can() {
    let mut wrong = Vec::new();
    let mut files = sources();
    files.retain(|source| source.path.starts_with("src/plugin/rules"));
    for source in &files {
        let modules = source.lines.iter().flat_map(|line| imports(line));
        let others = modules.filter(|module| *module != "plugin");
        wrong.extend(others.map(|module| format!("{}: uses {module}", source.path.display())));
    }
    assert!(!files.is_empty());
    report(&wrong);
}

fn is_for_all(module: &str) -> bool {
    FOR_ALL.contains(&module)
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

#[test]
fn the_core_does_no_io_and_has_no_clock() {
    let mut wrong = Vec::new();
    for source in sources().iter().filter(|source| CORE.contains(&source.module.as_str())) {
        for (number, line) in source.code_lines() {
            for mark in OUTSIDE.iter().filter(|mark| line.contains(*mark)) {
                wrong.push(format!("{}:{number}: {mark}", source.path.display()));
            }
        }
    }
    report(&wrong);
}

#[test]
fn lines_functions_and_files_are_short() {
    let mut wrong = Vec::new();
    for source in sources() {
        let path = source.path.display();
        let lines = size(&source.lines[..source.code]);
        if lines > FILE_LINES_MAX {
            wrong.push(format!("{path}: {lines} lines without tests"));
        }
        for (index, line) in source.lines.iter().enumerate() {
            if line.chars().count() > LINE_CHARS_MAX {
                wrong.push(format!("{path}:{}: line too long", index + 1));
            }
        }
        for (start, length) in functions(&source) {
            if length > FUNCTION_LINES_MAX {
                wrong.push(format!("{path}:{start}: function of {length} lines"));
            }
        }
    }
    report(&wrong);
}

#[test]
fn files_have_a_description_and_a_meaningful_name() {
    let mut wrong = Vec::new();
    for source in sources() {
        let path = source.path.display();
        if !source.lines.first().is_some_and(|line| line.starts_with("//! ")) {
            wrong.push(format!("{path}: the first line is not a //! line"));
        }
        let stem = source.path.file_stem().unwrap().to_string_lossy().into_owned();
        if EMPTY_WORDS.contains(&stem.as_str()) {
            wrong.push(format!("{path}: the name says nothing"));
        }
        for (index, line) in source.lines.iter().enumerate() {
            for mark in UNFINISHED.iter().filter(|mark| line.contains(*mark)) {
                // This file contains the marks.
                if !source.path.ends_with("tidy.rs") {
                    wrong.push(format!("{path}:{}: {mark}", index + 1));
                }
            }
        }
    }
    report(&wrong);
}

#[test]
fn no_let_builds_a_tuple_to_save_a_line() {
    let mut wrong = Vec::new();
    for source in sources() {
        for (index, _) in source.lines.iter().enumerate().filter(|(_, line)| is_tuple_let(line)) {
            wrong.push(format!("{}:{}: use one `let` for each", source.path.display(), index + 1));
        }
    }
    report(&wrong);
}

#[test]
fn only_the_grant_permits_a_command_to_delete_a_claim() {
    let permits =
        |source: &Source| source.lines.iter().any(|line| line.contains("Permission for "));
    let sources = sources().into_iter().filter(permits).map(|source| source.path);
    let sources: Vec<_> = sources.filter(|path| path.starts_with("src")).collect();
    assert_eq!(sources, [Path::new("src/safety/grant.rs")]);
}

#[test]
fn advice_uses_the_declared_levels() {
    let defaults = ["Topology::default", "TopologyMemo::default"];
    let mut wrong = Vec::new();
    for source in sources().iter().filter(|source| source.module == "analysis") {
        for (number, line) in source.code_lines() {
            if defaults.iter().any(|default| line.contains(default)) {
                wrong.push(format!("{}:{number}: take the topology", source.path.display()));
            }
        }
    }
    report(&wrong);
}

#[test]
fn no_program_of_a_test_inherits_the_clusters_of_the_developer() {
    let is_test = |path: &Path| path.starts_with("tests") || path.starts_with("benches");
    let mut wrong = Vec::new();
    for source in sources().iter().filter(|source| is_test(&source.path)) {
        let is_exempt = ["child.rs", "tidy.rs"].iter().any(|file| source.path.ends_with(file));
        if !is_exempt && source.lines.iter().any(|line| line.contains("Command::new")) {
            wrong.push(format!("{}: use child::command", source.path.display()));
        }
    }
    report(&wrong);
}

#[test]
fn broken_rules_are_found() {
    assert!(is_tuple_let("    let (a, b) = (x, y);"));
    assert!(!is_tuple_let("    let (a, b) = split(x, y);"));
    assert_eq!(imports("use crate::cache::Cache;"), ["cache"]);
    assert_eq!(imports("use crate::{model::Str, queue};"), ["model", "queue"]);
    assert_eq!(imports("let x = crate::api::Pod::default();"), ["api"]);
    let text =
        "//! x\nfn long() {\n    a();\n\n    // y\n    b();\n}\n#[cfg(test)]\nmod tests {\n}\n";
    let source = Source::new(PathBuf::from("src/model/x.rs"), "model".into(), text);
    assert_eq!((source.code, functions(&source)), (7, vec![(2, 4)]));
}

impl Source {
    fn new(path: PathBuf, module: String, text: &str) -> Self {
        let lines: Vec<String> = text.lines().map(str::to_owned).collect();
        let tests = lines.windows(2).position(|pair| {
            pair[0].trim() == "#[cfg(test)]"
                && pair[1].starts_with("mod ")
                && pair[1].ends_with('{')
        });
        let is_test_file = path.components().any(|part| {
            let part = part.as_os_str().to_string_lossy();
            part == "tests" || part.ends_with("tests.rs")
        });
        let code = if is_test_file { 0 } else { tests.unwrap_or(lines.len()) };
        Self { path, module, lines, code }
    }

    fn code_lines(&self) -> impl Iterator<Item = (usize, &str)> {
        let numbered = self.lines[..self.code].iter().enumerate();
        numbered.map(|(index, line)| (index + 1, without_comment(line)))
    }
}

fn sources() -> Vec<Source> {
    let root = root();
    let mut sources = Vec::new();
    for folder in ["src", "tests", "examples", "benches"] {
        visit(&root.join(folder), root, &mut sources);
    }
    assert!(sources.len() > 20, "the sources were not found");
    sources
}

fn visit(folder: &Path, root: &Path, sources: &mut Vec<Source>) {
    let Ok(entries) = fs::read_dir(folder) else { return };
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    for path in paths {
        if path.is_dir() {
            visit(&path, root, sources);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = fs::read_to_string(&path).unwrap();
            let relative = path.strip_prefix(root).unwrap().to_path_buf();
            let module = module_of(&relative);
            sources.push(Source::new(relative, module, &text));
        }
    }
}

/// The module of a file: the first name below `src`. Tests, examples and benches can use
/// everything.
fn module_of(path: &Path) -> String {
    let mut parts = path.components().map(|part| part.as_os_str().to_string_lossy().into_owned());
    match (parts.next().as_deref(), parts.next()) {
        (Some("src"), Some(name)) => name.trim_end_matches(".rs").to_owned(),
        _ => "lib".to_owned(),
    }
}

/// The modules after `crate::` in a line.
fn imports(line: &str) -> Vec<&str> {
    let mut modules = Vec::new();
    for (at, _) in line.match_indices("crate::") {
        if line[..at].ends_with(|c: char| c.is_alphanumeric() || c == '_' || c == '$') {
            continue;
        }
        let rest = &line[at + "crate::".len()..];
        let names = match rest.strip_prefix('{') {
            Some(list) => list.split(", ").collect(),
            None => vec![rest],
        };
        modules.extend(names.into_iter().map(|name| {
            let end = name.find(|c: char| !c.is_alphanumeric() && c != '_');
            &name[..end.unwrap_or(name.len())]
        }));
    }
    modules
}

/// The functions of a file with their numbers of lines, based on indentation.
fn functions(source: &Source) -> Vec<(usize, usize)> {
    let mut found = Vec::new();
    for (index, line) in source.lines[..source.code].iter().enumerate() {
        let indent = line.len() - line.trim_start().len();
        let head = line.trim_start();
        let is_function = [
            "fn ",
            "pub fn ",
            "pub(super) fn ",
            "pub(crate) fn ",
            "async fn ",
            "pub async fn ",
            "pub(super) async fn ",
        ]
        .iter()
        .any(|start| head.starts_with(start));
        if !is_function || head.ends_with(';') || head.ends_with('}') {
            continue;
        }
        let close = format!("{}}}", " ".repeat(indent));
        let rest = source.lines[index..source.code].iter();
        let Some(length) = rest.clone().position(|line| *line == close) else { continue };
        found.push((index + 1, size(&source.lines[index..=index + length])));
    }
    found
}

/// The number of lines that are neither blank nor comments.
fn size(lines: &[String]) -> usize {
    lines.iter().filter(|line| !without_comment(line).trim().is_empty()).count()
}

fn is_tuple_let(line: &str) -> bool {
    line.trim_start().starts_with("let (") && line.contains(") = (") && line.ends_with(");")
}

fn without_comment(line: &str) -> &str {
    if line.trim_start().starts_with("//") { "" } else { line }
}

fn report(wrong: &[String]) {
    assert!(wrong.is_empty(), "{} broken rules:\n{}", wrong.len(), wrong.join("\n"));
}
