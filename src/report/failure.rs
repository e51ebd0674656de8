//! The last lines of a screen whose command fails: why, and how to accept that.

use super::screen::Screen;
use crate::analysis::audit::{Failure, Reason};
use crate::model::all_of;

/// More names would take a further line from the findings.
const NAMED_MAX: usize = 2;

pub(super) fn failure_text(failure: &Failure, screen: &Screen) -> String {
    if failure.is_empty() {
        return String::new();
    }
    let reasons = failure.reasons.iter().map(|Reason { noun, names }| match names.len() {
        0 => (*noun).to_owned(),
        // Databases, budgets and nodes are in one list, so its length is no count of any of them.
        many if many > NAMED_MAX + 1 && failure.is_of_obstacles => {
            format!("{noun} ({} objects)", all_of(names, NAMED_MAX))
        }
        _ => format!("{noun} ({})", all_of(names, NAMED_MAX)),
    });
    let names: usize = failure.reasons.iter().map(|it| it.names.len().max(1)).sum();
    let which = if names == 1 { "that" } else { "one" };
    let how = match &failure.key {
        Some(key) => format!("To accept {which}, put \"{key}: REASON\" into the file of --accept."),
        None => "To choose other reasons or none, use --fail-on.".to_owned(),
    };
    let text = format!("Exit code 1 for {}. {how}", all_of(reasons, usize::MAX));
    format!("\n{}", screen.wrap("", &text))
}
