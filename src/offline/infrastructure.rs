//! Reads declared failure domains from a file of kind Infrastructure.

use std::path::{Path, PathBuf};

use serde_json::Value;
use strsim::damerau_levenshtein;

use crate::api::{self, FieldProblem};
use crate::model::{Str, plain, yaml_problem_in};
use crate::offline::input::read_small_file;
use crate::placement::{Declaration, InfrastructureError, Topology};
use crate::snapshot::View;

const API_VERSION: &str = "quorate.dev/v1alpha1";
const KIND: &str = "Infrastructure";
const SELECTOR_FIELDS: [&str; 2] = ["matchLabels", "matchExpressions"];

/// An error in the file. The message contains the file, the field and the value.
#[derive(Debug, thiserror::Error)]
pub enum InfrastructureFileError {
    #[error("failed to read {path}: {source}", path = .path.display())]
    Read { path: PathBuf, source: std::io::Error },
    #[error("{path}: {problem}", path = .path.display())]
    Syntax { path: PathBuf, problem: String },
    #[error("{path}: {field}: {found}: expected {expected:?}", path = .path.display())]
    Header { path: PathBuf, field: &'static str, found: String, expected: &'static str },
    #[error("{path}: {field}: {problem}", path = .path.display())]
    Field { path: PathBuf, field: String, problem: String },
    #[error("{path}: {source}", path = .path.display())]
    Declaration { path: PathBuf, source: InfrastructureError },
}

/// The content of a file.
#[derive(Debug)]
pub(crate) struct InfrastructureFile {
    /// The declaration, with the same fields as in the configuration.
    pub written: Value,
    pub topology: Topology,
}

/// Reads a file. Without one, the well-known node labels apply. The file must match the nodes of
/// the view.
pub(crate) fn read_topology(
    path: Option<&Path>,
    view: &View<'_>,
) -> Result<Topology, InfrastructureFileError> {
    let declared = path.map(|path| read_declared(path, view)).transpose()?;
    Ok(declared.map(|declared| declared.topology).unwrap_or_default())
}

/// Reads a file, which must match the nodes of the view.
pub(crate) fn read_declared(
    path: &Path,
    view: &View<'_>,
) -> Result<InfrastructureFile, InfrastructureFileError> {
    let text = read_small_file(path)
        .map_err(|source| InfrastructureFileError::Read { path: path.to_owned(), source })?;
    let declared = parse(&text, path)?;
    let fits = declared.topology.infrastructure.check_against(view);
    fits.map_err(|source| InfrastructureFileError::declaration(path, source))?;
    check_levels(&declared.topology, view, path)?;
    Ok(declared)
}

/// The keys of the declared levels that no node has, with their positions.
pub(crate) fn absent_levels<'a>(
    topology: &'a Topology,
    view: &'a View<'_>,
) -> impl Iterator<Item = (usize, &'a Str)> {
    let is_default = topology.levels == Topology::default().levels;
    let keys = topology.levels.iter().map(|level| &level.key).enumerate();
    keys.filter(move |(_, key)| !is_default && !label_keys(view).any(|known| known == *key))
}

fn label_keys<'a>(view: &'a View<'_>) -> impl Iterator<Item = &'a Str> {
    let nodes = view.nodes().present().to_vec().into_iter();
    nodes.flat_map(|node| view.nodes().info(node).labels.iter().map(|(key, _)| key))
}

/// A misspelled level would hide the risks of the real one.
fn check_levels(
    topology: &Topology,
    view: &View<'_>,
    path: &Path,
) -> Result<(), InfrastructureFileError> {
    for (index, key) in absent_levels(topology, view) {
        let is_declared = |known: &Str| topology.levels.iter().any(|level| level.key == *known);
        let is_similar = |known: &&Str| {
            damerau_levenshtein(&known.to_lowercase(), &key.to_lowercase()) <= 2
                && !is_declared(known)
        };
        if let Some(meant) = label_keys(view).find(is_similar) {
            return Err(InfrastructureFileError::Field {
                path: path.to_owned(),
                field: format!("levels[{index}].key"),
                problem: format!("no node has the label {}: try {meant}", plain(key)),
            });
        }
    }
    Ok(())
}

/// A selector ignores unknown fields, and would then select all hosts.
fn check_selectors(written: &Value, path: &Path) -> Result<(), InfrastructureFileError> {
    for (index, host) in written["hosts"].as_array().into_iter().flatten().enumerate() {
        let mut fields = host["selector"].as_object().into_iter().flat_map(|fields| fields.keys());
        if let Some(field) = fields.find(|field| !SELECTOR_FIELDS.contains(&field.as_str())) {
            return Err(InfrastructureFileError::Field {
                path: path.to_owned(),
                field: format!("hosts[{index}].selector"),
                problem: format!(
                    "unknown field `{}`, expected `matchLabels` or `matchExpressions`",
                    plain(field)
                ),
            });
        }
    }
    Ok(())
}

impl InfrastructureFileError {
    fn declaration(path: &Path, source: InfrastructureError) -> Self {
        Self::Declaration { path: path.to_owned(), source }
    }
}

fn parse(text: &str, path: &Path) -> Result<InfrastructureFile, InfrastructureFileError> {
    let syntax =
        |problem: String| InfrastructureFileError::Syntax { path: path.to_owned(), problem };
    let file: Value =
        serde_saphyr::from_str(text).map_err(|error| syntax(yaml_problem_in(text, &error)))?;
    let Value::Object(mut fields) = file else {
        return Err(syntax(format!("expected an object of kind {KIND}")));
    };
    for (field, expected) in [("apiVersion", API_VERSION), ("kind", KIND)] {
        let found = fields.remove(field);
        if found.as_ref().and_then(Value::as_str) != Some(expected) {
            let found = found.map_or_else(|| "missing".to_owned(), |found| found.to_string());
            let path = path.to_owned();
            return Err(InfrastructureFileError::Header { path, field, found, expected });
        }
    }
    // The name of the object is not used.
    fields.remove("metadata");
    let written = Value::Object(fields);
    check_selectors(&written, path)?;
    let declaration: Declaration = api::from_value(&written).map_err(|error| {
        let FieldProblem { path: field, problem } = error;
        InfrastructureFileError::Field { path: path.to_owned(), field, problem }
    })?;
    let topology = Topology::new(&declaration)
        .map_err(|source| InfrastructureFileError::declaration(path, source))?;
    Ok(InfrastructureFile { written, topology })
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEAD: &str = "apiVersion: quorate.dev/v1alpha1\nkind: Infrastructure\n";

    #[test]
    fn a_file_declares_levels_domains_and_hosts() {
        let text = format!(
            "{HEAD}metadata: {{name: hall}}\nlevels: [{{key: zone, global: true}}, {{key: row}}]\n\
             domains: [{{name: feed}}]\nhosts: [{{nodes: [a], on: [feed]}}]\n"
        );
        let topology = parse(&text, Path::new("i.yaml")).unwrap().topology;
        assert_eq!(topology.levels.len(), 2);
        assert!(topology.levels[0].global && !topology.levels[1].global);
        assert!(!topology.infrastructure.is_empty());
    }

    #[test]
    fn an_invalid_file_has_one_clear_error() {
        let check = |text: &str, expected: &str| {
            let error = parse(text, Path::new("i.yaml")).unwrap_err().to_string();
            assert_eq!(error, expected);
        };
        check("[1]", "i.yaml: expected an object of kind Infrastructure");
        check(
            "kind: Infrastructure",
            "i.yaml: apiVersion: missing: expected \"quorate.dev/v1alpha1\"",
        );
        check(
            "apiVersion: quorate.dev/v1alpha1\nkind: Rack",
            "i.yaml: kind: \"Rack\": expected \"Infrastructure\"",
        );
        let with = |text: &str| format!("{HEAD}{text}");
        check(
            &with("domains: [{name: a, requires: some}]"),
            "i.yaml: domains[0].requires: unknown variant `some`, expected `all` or `any`",
        );
        check(
            &with("levels: [{key: a}, {key: a}]"),
            "i.yaml: levels[1].key: \"a\": expected a unique, non-empty key",
        );
        check(
            &with("hosts: [{nodes: [a], on: [feed]}]"),
            "i.yaml: hosts[0].on[0]: \"feed\": expected the name of a declared domain",
        );
    }
}
