//! Tests with hostile and broken input. The cases are in `tests/bad-input`. Each one is read from a
//! file and from a watch. The README there describes how to add a case.

mod case;
mod generate;
mod offline;
mod plugins;
mod port;
#[cfg(feature = "kubernetes")]
mod served;

use std::any::Any;
use std::collections::BTreeSet;

use case::{Case, GROUPS, cases, read};

/// A reason is the text of an event.
const REASON_BYTES_MAX: usize = 32 << 10;

/// Checks all cases of a file and reports those that fail.
fn check_all(group: &str, check: impl Fn(usize, &Case) -> Result<(), String>) {
    let cases = cases(group);
    let failures: Vec<String> = cases
        .iter()
        .enumerate()
        .filter_map(|(number, case)| {
            let failure = check(number, case).err()?;
            Some(format!("{group}: {}: {failure}", case.name))
        })
        .collect();
    let failed = failures.len();
    let all = cases.len();
    assert!(failures.is_empty(), "{failed} of {all} cases fail:\n{}", failures.join("\n"));
}

#[test]
fn there_are_more_than_two_hundred_cases_with_unique_names() {
    let groups = GROUPS.iter().chain(&["config"]);
    let names: Vec<String> = groups.flat_map(|group| cases(group)).map(|case| case.name).collect();
    assert!(names.len() > 250, "{}", names.len());
    let different: BTreeSet<&String> = names.iter().collect();
    assert_eq!(different.len(), names.len());
}

#[test]
fn files_with_bad_quantities_have_the_expected_result() {
    check_all("quantities", |number, case| offline::check("quantities", number, case));
}

#[test]
#[ignore = "needs more time"]
fn files_with_bad_resources_have_the_expected_result() {
    check_all("resources", |number, case| offline::check("resources", number, case));
}

#[test]
#[ignore = "needs more time"]
fn files_with_bad_labels_have_the_expected_result() {
    check_all("labels", |number, case| offline::check("labels", number, case));
}

#[test]
#[ignore = "needs more time"]
fn files_with_bad_affinity_have_the_expected_result() {
    check_all("affinity", |number, case| offline::check("affinity", number, case));
}

#[test]
#[ignore = "needs more time"]
fn files_with_bad_topology_have_the_expected_result() {
    check_all("topology", |number, case| offline::check("topology", number, case));
}

#[test]
#[ignore = "needs more time"]
fn files_with_bad_groups_have_the_expected_result() {
    check_all("groups", |number, case| offline::check("groups", number, case));
}

#[test]
#[ignore = "needs more time"]
fn files_with_bad_clusters_have_the_expected_result() {
    check_all("cluster", |number, case| offline::check("cluster", number, case));
}

#[test]
#[ignore = "needs more time"]
fn files_with_bad_pods_have_the_expected_result() {
    check_all("pods", |number, case| offline::check("pods", number, case));
}

#[test]
#[ignore = "needs more time"]
fn files_with_bad_volumes_have_the_expected_result() {
    check_all("volumes", |number, case| offline::check("volumes", number, case));
}

#[test]
#[ignore = "needs more time"]
fn bad_configurations_and_experiments_are_rejected_with_a_clear_error() {
    check_all("config", |number, case| offline::check("config", number, case));
}

#[test]
#[ignore = "needs more time"]
fn the_program_ends_with_2_and_one_line_or_goes_on() {
    for group in GROUPS.iter().chain(&["config"]) {
        check_all(group, |number, case| match number % 16 {
            3 => offline::check_program(group, 1000 + number, case),
            _ => Ok(()),
        });
    }
}

#[test]
#[ignore = "needs more time"]
fn bad_quantities_and_groups_in_a_watch_do_not_affect_other_pods() {
    check_all("quantities", |_, case| port::check(case));
    check_all("groups", |_, case| port::check(case));
}

#[test]
#[ignore = "needs more time"]
fn bad_resources_and_pods_in_a_watch_do_not_affect_other_pods() {
    check_all("resources", |_, case| port::check(case));
    check_all("pods", |_, case| port::check(case));
}

#[test]
#[ignore = "needs more time"]
fn bad_labels_volumes_and_clusters_in_a_watch_do_not_affect_other_pods() {
    check_all("labels", |_, case| port::check(case));
    check_all("volumes", |_, case| port::check(case));
    check_all("cluster", |_, case| port::check(case));
}

#[test]
#[ignore = "needs more time"]
fn bad_affinity_and_topology_in_a_watch_do_not_affect_other_pods() {
    check_all("affinity", |_, case| port::check(case));
    check_all("topology", |_, case| port::check(case));
}

#[test]
#[ignore = "needs more time"]
fn plugins_that_misbehave_for_one_pod_do_not_affect_others() {
    let cases: Vec<plugins::PluginCase> = read("plugins");
    assert!(cases.len() > 20);
    let failures: Vec<String> = cases
        .iter()
        .filter_map(|case| Some(format!("{}: {}", case.name, plugins::check(case).err()?)))
        .collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Checks that one of the reasons contains this text, and that all of them can be printed.
fn check_reason<'a>(reasons: impl Iterator<Item = &'a str>, part: &str) -> Result<(), String> {
    let reasons: Vec<&str> = reasons.collect();
    if let Some(reason) = reasons.iter().find(|reason| reason.len() > REASON_BYTES_MAX) {
        return Err(format!("a reason of {} bytes: {reason:.200}", reason.len()));
    }
    match reasons.iter().any(|reason| reason.contains(part)) {
        true => Ok(()),
        false => Err(format!("no reason contains {part:?}: {reasons:.600?}")),
    }
}

fn text_of_panic(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    let text = text.or_else(|| panic.downcast_ref::<String>().cloned());
    text.unwrap_or_else(|| "with something that is no text".to_owned())
}
