//! The lines of a finding that lead to its files.

use super::screen::Screen;
use crate::analysis::audit::Finding;
use crate::model::{Place, all_of, counted};
use crate::steps::printable;

/// So many places of a finding are shown without `--verbose`.
pub(super) const PLACES_SHOWN_MAX: usize = 3;
const NAMES_SHOWN_MAX: usize = 3;

/// Where the objects of a finding are, and what may change them.
pub(super) fn places_text(finding: &Finding, most: usize) -> String {
    list("In", &finding.places, most) + &list("May be changed by", &finding.changed_by, most)
}

/// A line for each place, so that an editor or a terminal can open it.
pub(super) fn list(label: &str, places: &[Place], most: usize) -> String {
    let line = |place: &Place| format!("  {label} {}\n", printable(&place.to_string()));
    let more = places.len().saturating_sub(most);
    let more = (more > 0).then(|| format!("  {label} {}\n", counted(more, "more place")));
    places.iter().take(most).map(line).chain(more).collect()
}

/// Stands for the findings about zones, if nothing shows that the user has zones. `fails` is
/// whether one of them fails the command.
pub(crate) fn zones_text(findings: &[&Finding], fails: bool, screen: &Screen) -> String {
    if findings.is_empty() {
        return String::new();
    }
    let mut names = Vec::from_iter(findings.iter().flat_map(|finding| &finding.group));
    names.sort();
    names.dedup();
    let names = if names.is_empty() {
        String::new()
    } else {
        format!(" ({})", all_of(names, NAMES_SHOWN_MAX))
    };
    let code = if fails { " That makes the exit code 1." } else { "" };
    let text = format!(
        "{} about the example zones{names}.{code} If all your nodes are at one site, add \
         --example-hosts. If they are in zones, add --example-zones.",
        counted(findings.len(), "finding") + if findings.len() == 1 { " is" } else { " are" },
    );
    format!("\n{}", screen.wrap("", &text))
}
