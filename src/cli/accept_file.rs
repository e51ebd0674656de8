//! The file of `--accept`: a database and a reason on each line.
//!
//! It looks like YAML, but YAML would cut `see ticket #123` at the `#`, and refuse `plan: move`. So
//! YAML reads only what is clearly written for it: quotes, blocks, and a whole file of JSON.

use std::collections::BTreeMap;

use anyhow::{Context, anyhow, ensure};

use crate::analysis::audit::upgrade::LOST_DATA;
use crate::model::{Str, yaml_problem_in};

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
