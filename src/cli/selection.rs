//! Selects databases by name or by labels, as kubectl selects objects.

use std::collections::BTreeSet;

use anyhow::{bail, ensure};

use super::suggestion::suggestion;
use crate::model::{LabelSelector, LabelSelectorRequirement, Selector, Str};
use crate::placement::map::{Database, Map};
use crate::placement::{FailureDomains, Topology};
use crate::snapshot::{AbsentMembers, Snapshot};

#[derive(Debug, clap::Args)]
pub(crate) struct SelectorArgs {
    /// Only the databases that have a pod with these labels, such as app=orders,tier!=test.
    #[arg(long, short = 'l', value_name = "SELECTOR", value_parser = selector)]
    selector: Option<Selector>,
}

/// The databases that a command is about. The default is all.
#[derive(Clone, Copy, Default)]
pub(super) struct Selection<'a> {
    name: Option<&'a str>,
    labels: Option<&'a Selector>,
}

impl SelectorArgs {
    /// The selection by these labels, and by the name of a database.
    pub(super) fn and<'a>(&'a self, name: Option<&'a str>) -> Selection<'a> {
        Selection { name, labels: self.selector.as_ref() }
    }
}

impl<'a> Selection<'a> {
    pub(super) fn named(name: &'a str) -> Self {
        Self { name: Some(name), labels: None }
    }

    /// The arguments that select the same databases again.
    pub(super) fn arguments(self) -> Vec<String> {
        let labels = self.labels.map(|labels| format!("--selector={labels}"));
        self.name.map(str::to_owned).into_iter().chain(labels).collect()
    }

    /// Limits all reports about a snapshot to the selected databases. Selecting none is an error,
    /// so that a typing mistake does not pass a check.
    pub(super) fn apply(
        self,
        snapshot: &mut Snapshot,
        namespace: Option<&str>,
    ) -> anyhow::Result<()> {
        if self.name.is_none() && self.labels.is_none() {
            return Ok(());
        }
        let view = snapshot.view();
        let map = Map::of(&view, &FailureDomains::of(&view, &Topology::default()), namespace);
        let name = match (self.name.map(|name| find(&map, name)).transpose(), namespace) {
            (Err(error), Some(namespace)) => bail!("in namespace {namespace}: {error}"),
            (name, _) => name?,
        };

        // The name of a part stands for its whole database.
        let is_named = |part: &&Database| {
            name.as_ref().is_none_or(|name| *name == part.name || *name == whole_name(part))
        };
        let mut selected: BTreeSet<String> =
            map.databases.iter().filter(is_named).map(whole_name).collect();
        if let Some(labels) = self.labels {
            selected = &selected & &labelled(snapshot, labels);
            let database = name.as_deref().unwrap_or("a database");
            ensure!(!selected.is_empty(), "--selector: no pod of {database} matches {labels}");
        }
        snapshot.selected = Some(selected);
        Ok(())
    }
}

/// The databases that have a pod with these labels, or ask for one.
fn labelled(snapshot: &Snapshot, labels: &Selector) -> BTreeSet<String> {
    let groups = snapshot.groups().iter().filter(|(_, group)| {
        let placed = group.members.values().map(|member| &member.pod);
        placed.chain(group.waiting.values()).any(|pod| labels.matches(&pod.labels))
    });
    let absent = AbsentMembers::of(snapshot, None);
    groups.map(|(key, _)| key).chain(absent.selected(labels)).map(|key| key.database()).collect()
}

fn whole_name(part: &Database) -> String {
    format!("{}/{}", part.namespace, part.cluster)
}

/// The name with its namespace of the database, or of the part, that the user has typed.
pub(super) fn find(map: &Map, typed: &str) -> anyhow::Result<String> {
    let found = map.databases.iter().filter_map(|part| {
        if part.name == typed {
            return Some(part.name.clone());
        }
        Some(whole_name(part)).filter(|whole| whole == typed || *part.cluster == *typed)
    });
    let mut found: Vec<String> = found.collect();
    found.dedup();
    match found.as_slice() {
        [only] => Ok(only.clone()),
        [] => {
            let names = map.databases.iter().map(whole_name);
            bail!("found no database {typed:?}{}", suggestion(typed, names))
        }
        several => bail!("found several databases {typed:?}: {}", several.join(", ")),
    }
}

/// The name of a node without the `node/` that kubectl prints before it; none if it has none.
pub(super) fn node_name(argument: &str) -> Option<&str> {
    let (kind, name) = argument.split_once('/')?;
    matches!(kind, "node" | "nodes" | "no").then_some(name)
}

/// Reads a label selector in the syntax of kubectl.
pub(super) fn selector(text: &str) -> Result<Selector, String> {
    let mut is_in_list = false;
    let terms = text.split(|c: char| {
        is_in_list = c == '(' || (is_in_list && c != ')');
        c == ',' && !is_in_list
    });
    let match_expressions = terms.map(requirement).collect::<Option<_>>();
    let match_expressions =
        match_expressions.ok_or("expected conditions such as a=b, a!=b, a in (b,c), a or !a")?;
    let written = LabelSelector { match_expressions, ..LabelSelector::default() };
    written.compile().map_err(|error| error.to_string())
}

fn requirement(term: &str) -> Option<LabelSelectorRequirement> {
    let new = |key: &str, operator: &str, values: &[&str]| LabelSelectorRequirement {
        key: key.trim().into(),
        operator: operator.into(),
        values: values.iter().map(|value| Str::from(value.trim())).collect(),
    };
    let term = term.trim();
    if let Some((start, list)) = term.split_once('(') {
        let values: Vec<&str> = list.strip_suffix(')')?.split(',').collect();
        return match start.trim_end().rsplit_once(' ')? {
            (key, "in") => Some(new(key, "In", &values)),
            (key, "notin") => Some(new(key, "NotIn", &values)),
            _ => None,
        };
    }
    for (sign, operator) in [("!=", "NotIn"), ("==", "In"), ("=", "In")] {
        if let Some((key, value)) = term.split_once(sign) {
            return Some(new(key, operator, &[value]));
        }
    }
    Some(match term.strip_prefix('!') {
        Some(key) => new(key, "DoesNotExist", &[]),
        None => new(term, "Exists", &[]),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Labels;

    #[test]
    fn selectors_read_as_in_kubectl() {
        let labels: Labels = [("app", "db"), ("tier", "gold")].into_iter().collect();
        for (text, expected) in [
            ("app=db", true),
            ("app==db, tier != gold", false),
            ("tier in (gold, silver),app", true),
            ("tier notin (gold,silver)", false),
            ("!app", false),
            ("!team,team!=a", true),
        ] {
            let read = selector(text).unwrap();
            assert_eq!(read.matches(&labels), expected, "{text}");
            assert_eq!(selector(&read.to_string()), Ok(read), "{text}");
        }
        for text in ["", "a=b,", "a in (b", "a is (b)", "a=b=c", "a b"] {
            assert!(selector(text).is_err(), "{text}");
        }
    }
}
