//! A copy of a preset gives the answers of the original.

use quorate::internal::groups::{built_in, file};
use quorate::internal::testing::one_in;
use serde_json::Value;

use crate::command::{Dump, saved_folder};

/// A name with no word of the original, which sorts as the original does.
fn other_name(index: usize) -> String {
    format!("copy{index:03}")
}

/// A folder with a renamed copy of each built-in preset.
fn copies() -> String {
    let files = built_in().unwrap().into_iter().enumerate().map(|(index, preset)| {
        let [old, new] = [&*preset.name, &other_name(index)].map(|name| format!("name: {name}\n"));
        (format!("{}.yaml", other_name(index)), file(&preset.name).unwrap().replacen(&old, &new, 1))
    });
    let files: Vec<(String, String)> = files.collect();
    saved_folder(&Vec::from_iter(files.iter().map(|(name, text)| (&**name, &**text))))
}

/// What the audit and the forecast conclude, without words and commands.
fn verdicts(dump: &Dump, flags: &str) -> Vec<String> {
    let of = |list: &Value, fields: &[&str]| {
        let items = list.as_array().into_iter().flatten();
        let lines = items.map(|item| fields.iter().map(|it| format!("{} ", item[it])).collect());
        lines.collect::<Vec<String>>()
    };
    let audit = dump.json(&format!("audit{flags}"));
    let upgrade = dump.json(&format!("what-if upgrade{flags}"));
    let mut all = [
        of(&audit["groups"], &["namespace", "cluster", "part", "rule", "size", "canLose"]),
        of(&audit["findings"], &["kind", "group", "severity"]),
        of(&upgrade["obstacles"], &["kind", "object"]),
    ]
    .concat();
    all.sort();
    all
}

#[test]
#[ignore = "needs many seeds"]
fn a_copy_gives_the_same_verdicts_for_all_operators_and_charts() {
    let dumps = Dump::names_in(&["operators", "charts", "ordinary-day"]);
    assert!(dumps.len() > 20);
    let flags = format!(" --presets {}", copies());
    for name in one_in(11).of(dumps) {
        let dump = Dump::of(&name);
        assert_eq!(verdicts(&dump, &flags), verdicts(&dump, ""), "{name}");
    }
}
