//! The JSON that kube-scheduler exchanges with extenders.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::json;
use serde_json::value::RawValue;

use crate::config::Extender;
use crate::model::{Str, plain, quoted};

#[derive(Clone, Copy)]
pub(super) enum Verb {
    Filter,
    Prioritize,
}

/// The answer to a filter call.
#[derive(Debug)]
pub(super) struct Filtered {
    pub passed: BTreeSet<Str>,
    /// By node. An extender need not give one.
    pub reasons: BTreeMap<Str, Str>,
}

/// An object as Go reads it: keys match in any letter case, and null is like a missing field.
#[derive(Default, Deserialize)]
#[serde(transparent)]
struct Fields<'a>(#[serde(borrow)] BTreeMap<String, &'a RawValue>);

impl Verb {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Filter => "filter",
            Self::Prioritize => "prioritize",
        }
    }

    pub(super) fn path(self, extender: &Extender) -> &str {
        match self {
            Self::Filter => &extender.filter_verb,
            Self::Prioritize => &extender.prioritize_verb,
        }
    }
}

pub(super) fn with_names(pod: &RawValue, names: &[Str]) -> Vec<u8> {
    format!(r#"{{"Pod":{pod},"Nodes":null,"NodeNames":{}}}"#, json!(names)).into()
}

/// `nodes` are JSON already.
pub(super) fn with_nodes(pod: &RawValue, nodes: &[Str]) -> Vec<u8> {
    let items = nodes.join(",");
    format!(r#"{{"Pod":{pod},"Nodes":{{"metadata":{{}},"items":[{items}]}},"NodeNames":null}}"#)
        .into()
}

impl Filtered {
    pub(super) fn read(body: &[u8], extender: &Extender, asked: &[Str]) -> Result<Self, String> {
        let fields: Fields<'_> = first_value(body)?;
        let error: String = fields.get("Error")?;
        if !error.is_empty() {
            return Err(plain(&error));
        }
        let names: Option<BTreeSet<Str>> = fields.get("NodeNames")?;
        let passed = match names {
            Some(names) if extender.node_cache_capable => names,
            _ => {
                let nodes: Vec<Fields<'_>> = fields.get::<Fields<'_>>("Nodes")?.get("items")?;
                let name =
                    |node: &Fields<'_>| node.get::<Fields<'_>>("metadata")?.get::<Str>("name");
                nodes.iter().map(name).collect::<Result<_, _>>()?
            }
        };
        if let Some(name) = passed.difference(&asked.iter().cloned().collect()).next() {
            return Err(format!("the answer has the node {}, which was not offered", quoted(name)));
        }

        let mut failed: BTreeMap<Str, Option<String>> = fields.get("FailedNodes")?;
        failed.append(&mut fields.get("FailedAndUnresolvableNodes")?);
        let reason = |node: &Str| Some((node.clone(), plain(failed.get(node)?.as_ref()?).into()));
        Ok(Self { passed, reasons: asked.iter().filter_map(reason).collect() })
    }
}

/// The answer to a prioritize call: nodes with their scores.
pub(super) fn scores(body: &[u8]) -> Result<Vec<(Str, i64)>, String> {
    let hosts: Vec<Fields<'_>> = first_value(body)?;
    hosts.iter().map(|host| Ok((host.get("Host")?, host.get("Score")?))).collect()
}

/// kube-scheduler does not look at what follows the first value.
fn first_value<'a, T: Deserialize<'a> + Default>(body: &'a [u8]) -> Result<T, String> {
    let value = Option::deserialize(&mut serde_json::Deserializer::from_slice(body));
    let problem = |error| plain(&format!("the answer is not the expected JSON: {error}"));
    value.map(Option::unwrap_or_default).map_err(problem)
}

impl<'a> Fields<'a> {
    fn get<T: Deserialize<'a> + Default>(&self, name: &str) -> Result<T, String> {
        let found = self.0.iter().find(|(key, _)| key.eq_ignore_ascii_case(name));
        let value = serde_json::from_str::<Option<T>>(found.map_or("null", |(_, raw)| raw.get()));
        let problem = |_| format!("the field {name} of the answer has the wrong type");
        value.map(Option::unwrap_or_default).map_err(problem)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filtered(body: &str, takes_names: bool) -> String {
        let extender = serde_json::from_value(json!({"nodeCacheCapable": takes_names})).unwrap();
        Filtered::read(body.as_bytes(), &extender, &["a".into(), "b".into()])
            .map_or_else(|error| error, |found| format!("{:?} {:?}", found.passed, found.reasons))
    }

    #[test]
    fn answers_are_read_as_go_reads_them() {
        let names = r#"{"nodenames":["a"],"FAILEDNODES":{"b":"full","x":"?"},"error":null} rest"#;
        assert_eq!(filtered(names, true), r#"{"a"} {"b": "full"}"#);
        assert_eq!(filtered(names, false), r#"{} {"b": "full"}"#);
        let whole = r#"{"nodes":{"items":[{"metadata":{"name":"b"}}]},"NodeNames":null}"#;
        assert_eq!(filtered(whole, true), r#"{"b"} {}"#);
        assert_eq!(filtered("null", true), "{} {}");
        assert_eq!(scores(br#"[{"host":"a","SCORE":-3}]"#), Ok(vec![("a".into(), -3)]));
        assert_eq!(scores(b"null"), Ok(Vec::new()));
    }

    #[test]
    fn a_bad_answer_gives_one_short_line() {
        let long = json!({"NodeNames": ["a"], "Error": "no\n\u{1b}[2J".repeat(500)}).to_string();
        for (body, expected) in [
            ("<html>", "not the expected JSON"),
            ("", "not the expected JSON"),
            (r#"{"NodeNames":"a"}"#, "NodeNames of the answer has the wrong type"),
            (r#"{"NodeNames":["c"]}"#, "\"c\", which was not offered"),
            (&long, "no"),
        ] {
            let error = filtered(body, true);
            assert!(error.contains(expected), "{error}");
            assert!(error.len() < 500 && !error.contains(char::is_control), "{error}");
        }
    }
}
