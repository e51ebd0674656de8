//! A closure parameter says what it is: `|pod|`, and not `|it|` or `|one|`.

use std::collections::BTreeMap;

use super::{report, sources, without_comment};

const VAGUE: [&str; 2] = ["it", "one"];

/// How many vague parameters each file had before this rule. The numbers only go down.
const OLDER: &str = include_str!("closures.txt");

#[test]
fn no_new_closure_parameter_is_named_it_or_one() {
    let older = OLDER.lines().map(|line| line.split_once(' ').unwrap());
    let mut older: BTreeMap<&str, usize> =
        older.map(|(path, count)| (path, count.parse().unwrap())).collect();

    let mut wrong = Vec::new();
    // This file contains examples.
    for source in sources().iter().filter(|source| !source.path.ends_with(file!())) {
        let path = source.path.to_str().unwrap();
        let lines = (1..).zip(&source.lines);
        let found: Vec<usize> = lines
            .flat_map(|(number, line)| vec![number; vague_parameters(without_comment(line))])
            .collect();
        let allowed = older.remove(path).unwrap_or(0);
        if found.len() > allowed {
            let new = found.len() - allowed;
            wrong.push(format!("{path}: rename {new} `it` or `one` in the lines {found:?}"));
        } else if found.len() < allowed {
            wrong.push(format!("{path}: lower its number in closures.txt to {}", found.len()));
        }
    }
    wrong.extend(older.keys().map(|path| format!("{path}: remove it from closures.txt")));
    report(&wrong);
}

#[test]
fn vague_parameters_are_found_in_all_forms() {
    for (line, expected) in [
        ("pods.map(|it| it.name).filter(move |one| one.is_empty())", 2),
        ("let sum = |all, (_, &one): (u8, &u8)| all + one;", 1),
        ("let is_due = |mut it: Timer|", 1),
        ("pods.map(|item| one(item)).any(|none| it || one | other)", 0),
        ("| Step::Move(one) | Step::Swap(one) => one,", 0),
    ] {
        assert_eq!(vague_parameters(line), expected, "{line}");
    }
}

/// rustfmt puts spaces around each `|`, except for the inner sides of a list of parameters.
fn vague_parameters(line: &str) -> usize {
    let pieces: Vec<&str> = line.split('|').collect();
    let between = pieces.get(1..pieces.len() - 1).unwrap_or_default();
    let lists = between.iter().filter(|piece| piece.trim() == **piece);
    let words = lists.flat_map(|list| list.split(|c: char| !c.is_alphanumeric() && c != '_'));
    words.filter(|word| VAGUE.contains(word)).count()
}
