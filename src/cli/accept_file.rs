//! The file of `--accept`: a database and a reason on each line.
//!
//! It looks like YAML, but YAML would cut `see ticket #123` at the `#`, and refuse `plan: move`. So
//! YAML reads only what is clearly written for it: quotes, blocks, and a whole file of JSON.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, anyhow, ensure};

use super::cluster::warn;
use crate::analysis::audit::upgrade::{LONGHORN, LOST_DATA, UNLISTED_BUDGETS};
use crate::api::{Object, Objects};
use crate::model::{Str, any_of, yaml_problem_in};
use crate::placement::map::Map;

const NAMES_SHOWN_MAX: usize = 10;
const EXPECTED: &str = "expected lines such as `shop/queue: the reason`";

pub(super) fn parse(text: &str) -> anyhow::Result<BTreeMap<String, Str>> {
    let entries = entries(&text.replace("\r\n", "\n").replace('\r', "\n"));
    if entries.first().is_some_and(|(_, entry)| entry.starts_with('{')) {
        return serde_saphyr::from_str(text)
            .map_err(|error| anyhow!("{EXPECTED}: {}", yaml_problem_in(text, &error)));
    }
    let mut reasons = BTreeMap::new();
    for (line, entry) in entries {
        let (name, reason) = split(&entry).with_context(|| format!("line {line}: {EXPECTED}"))?;
        ensure!(reasons.insert(name, reason).is_none(), "line {line} repeats a database");
    }
    Ok(reasons)
}

/// Warns of each line that names nothing in the cluster, and so accepts nothing. An overlay can
/// move a database, so the warning has its namesakes in other namespaces.
pub(super) fn warn_of_stale_lines(reasons: &BTreeMap<String, Str>, map: &Map, objects: &Objects) {
    let databases = map.databases.iter();
    let databases =
        databases.flat_map(|it| [it.name.clone(), format!("{}/{}", it.namespace, it.cluster)]);
    // A forecast also has obstacles that belong to no database.
    let others = (objects.pod_disruption_budgets.iter().map(Object::key))
        .chain(objects.pods.iter().map(Object::key))
        .chain(objects.persistent_volume_claims.iter().map(Object::key))
        .map(|key| key.to_string())
        .chain(objects.nodes.iter().map(|node| node.metadata.name.to_string()))
        .chain(objects.gaps.left_out())
        .chain([LONGHORN, UNLISTED_BUDGETS].map(str::to_owned));
    let known = BTreeSet::from_iter(databases.chain(others));
    let mut namesakes: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for name in &known {
        namesakes.entry(without_namespace(name)).or_default().push(name);
    }

    for line in reasons.keys() {
        let (prefix, name) =
            line.strip_prefix(LOST_DATA).map_or(("", &**line), |it| (LOST_DATA, it));
        if known.contains(name) {
            continue;
        }
        let hint = namesakes.get(without_namespace(name)).map(|all| {
            let all = any_of(all.iter().map(|new| format!("{prefix}{new}")), NAMES_SHOWN_MAX);
            format!(". If it is in another namespace now, write {all}")
        });
        warn(format_args!("--accept: there is no database {name}{}", hint.unwrap_or_default()));
    }
}

fn without_namespace(name: &str) -> &str {
    name.split_once('/').map_or(name, |(_, rest)| rest)
}

/// Each entry with the number of its first line. An indented line continues a reason, unless it
/// starts with a database.
fn entries(text: &str) -> Vec<(usize, String)> {
    let mut entries: Vec<(usize, String)> = Vec::new();
    let mut margin = 0;
    for (number, line) in (1..).zip(text.lines()) {
        let words = line.trim();
        if ["", "---", "..."].contains(&words) || words.starts_with('#') {
            continue;
        }
        let indent = line.len() - line.trim_start().len();
        let has_name =
            words.split(' ').next().is_some_and(|it| it.contains('/') && it.ends_with(':'));
        match entries.last_mut() {
            Some((_, entry)) if indent > margin && !has_name => *entry += &format!("\n {words}"),
            _ => {
                margin = indent;
                entries.push((number, words.to_owned()));
            }
        }
    }
    entries
}

fn split(entry: &str) -> Option<(String, Str)> {
    // The colon in `lost-data:db/orders` is part of the name.
    let rest = entry.trim_start_matches(['"', '\'']).strip_prefix(LOST_DATA);
    let rest = rest.filter(|rest| !rest.starts_with(char::is_whitespace)).unwrap_or(entry);
    let (_, reason) = rest.split_once(':')?;
    let name = entry.strip_suffix(reason)?.strip_suffix(':')?;
    let name = name.trim().trim_matches(['"', '\'']);
    let reason = reason.trim();
    let is_yaml = reason.starts_with(['"', '\''])
        || (reason.starts_with(['>', '|']) && reason.contains('\n'));
    let unquoted = is_yaml.then(|| serde_saphyr::from_str(reason).ok()).flatten();
    let is_whole = !(name.is_empty() || name.contains(char::is_whitespace) || reason.is_empty());
    is_whole.then(|| (name.to_owned(), unquoted.unwrap_or_else(|| reason.replace('\n', "").into())))
}
