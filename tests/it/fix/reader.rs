//! Reads the advice of a command, and follows it as a person does.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::command::run;

pub fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The names in the rows of the map that have a check mark.
pub fn marked(input: &[&str]) -> BTreeSet<String> {
    let answer = run("audit --verbose", input);
    let rows = answer.text.split("✓ ").skip(1);
    rows.filter_map(|row| Some(row.split(' ').next()?.to_owned())).collect()
}

/// The policy that `assumptions` prints for a database.
pub fn policy(database: &str, input: &[&str]) -> Option<Value> {
    let printed = run(&format!("assumptions {database}"), input).stdout;
    Some(serde_saphyr::from_str(&printed[printed.find("  apiVersion:")?..]).unwrap())
}

/// Sets a field as a person does, who keeps the entries of a list. `[]` stands for all entries.
pub fn add(object: &mut Value, field: &str, new: &Value) {
    let (step, rest) = field.split_once('.').unwrap_or((field, ""));
    match (step.strip_suffix("[]"), new) {
        (Some(step), _) => {
            let entries = object[step].as_array_mut().into_iter().flatten();
            entries.for_each(|entry| add(entry, rest, new));
        }
        _ if !step.is_empty() => add(&mut object[step], rest, new),
        (_, Value::Object(fields)) => {
            fields.iter().for_each(|(name, new)| add(&mut object[name], "", new));
        }
        (_, Value::Array(entries)) => {
            let old = list(object).filter(|old| !entries.contains(old));
            *object = old.chain(entries).cloned().collect();
        }
        _ => *object = new.clone(),
    }
}
