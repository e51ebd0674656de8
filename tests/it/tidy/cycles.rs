//! Checks that no two files of a module use each other, directly or indirectly.

use std::collections::BTreeSet;

use petgraph::algo::tarjan_scc;
use petgraph::graph::{DiGraph, NodeIndex};

use super::{Source, report, sources};

type Module = Vec<String>;

#[test]
fn the_files_of_a_module_have_no_circular_imports() {
    let sources: Vec<Source> = sources()
        .into_iter()
        .filter(|source| source.path.starts_with("src") && source.code > 0)
        .collect();
    let modules: Vec<Module> = sources.iter().map(module_of).collect();
    let known: BTreeSet<&Module> = modules.iter().collect();
    let mut uses = DiGraph::<usize, ()>::new();
    let files: Vec<NodeIndex> = (0..sources.len()).map(|file| uses.add_node(file)).collect();
    for (user, source) in sources.iter().enumerate() {
        let lines: Vec<&str> = source.code_lines().map(|(_, line)| line).collect();
        for path in paths(&lines.join("\n")) {
            let used = resolve(&modules[user], &path, &known);
            let used = modules.iter().position(|module| *module == used);
            // The common code of a folder is in its mod.rs.
            let is_relative = |used: &usize| {
                let one = &modules[user];
                let other = &modules[*used];
                one.starts_with(other) || other.starts_with(one)
            };
            if let Some(used) = used.filter(|used| !is_relative(used)) {
                uses.update_edge(files[user], files[used], ());
            }
        }
    }
    let circles = tarjan_scc(&uses).into_iter().filter(|files| files.len() > 1);
    let names = |files: Vec<NodeIndex>| {
        let files = files.into_iter().map(|file| sources[uses[file]].path.display().to_string());
        format!("a circle: {}", files.collect::<Vec<_>>().join(", "))
    };
    report(&circles.map(names).collect::<Vec<_>>());
}

#[test]
fn paths_are_read_through_braces() {
    let check = |code: &str, expected: &[&str]| {
        let found: Vec<String> = paths(code).iter().map(|path| path.join("::")).collect();
        assert_eq!(found, expected, "{code}");
    };
    check(
        "use crate::api::{self, pod::Pod as P, node};\n",
        &["crate::api::self", "crate::api::pod::Pod", "crate::api::node"],
    );
    check("let x = super::super::a::b(); // y", &["super::super::a::b"]);
    check("$crate::x::y", &[]);
}

fn module_of(source: &Source) -> Module {
    let path = source.path.with_extension("");
    let parts = path.components().skip(1).map(|part| part.as_os_str().to_string_lossy().into());
    parts.filter(|part: &String| part != "mod").collect()
}

/// The module of a path, relative to another module.
fn resolve(from: &Module, path: &[String], known: &BTreeSet<&Module>) -> Module {
    let mut module = if path[0] == "crate" { Module::new() } else { from.clone() };
    for part in path {
        match part.as_str() {
            "crate" => {}
            "super" => _ = module.pop(),
            name => {
                module.push(name.to_owned());
                if !known.contains(&module) {
                    module.pop();
                    break;
                }
            }
        }
    }
    module
}

/// The paths in a text that start with `crate` or `super`.
fn paths(code: &str) -> Vec<Vec<String>> {
    let mut found = Vec::new();
    for start in ["crate::", "super::"] {
        for (at, _) in code.match_indices(start) {
            let before = code[..at].chars().next_back();
            if !before.is_some_and(|c| c.is_alphanumeric() || "_:$".contains(c)) {
                read_path(&code[at..], &[], &mut found);
            }
        }
    }
    found
}

/// Reads a path after `before`, or several ones in braces. Returns the rest of the text.
fn read_path<'a>(code: &'a str, before: &[String], found: &mut Vec<Vec<String>>) -> &'a str {
    let mut path = before.to_vec();
    let mut rest = code;
    loop {
        if let Some(list) = rest.strip_prefix('{') {
            rest = list;
            while let Some(end) = rest.find(|c: char| c.is_alphanumeric() || c == '_' || c == '}') {
                if rest[end..].starts_with('}') {
                    return &rest[end + 1..];
                }
                rest = read_path(&rest[end..], &path, found);
                // A new name after `as`.
                rest = &rest[rest.find([',', '}']).unwrap_or(rest.len())..];
            }
            return rest;
        }
        let end = rest.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(rest.len());
        path.push(rest[..end].to_owned());
        rest = &rest[end..];
        match rest.strip_prefix("::") {
            Some(more) => rest = more,
            None => {
                found.push(path);
                return rest;
            }
        }
    }
}
