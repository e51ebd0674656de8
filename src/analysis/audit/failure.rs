//! Why a command ends with the exit code 1. The exit code and the screen both follow from it.

use std::collections::BTreeSet;

pub(super) const IGNORED_POLICY: &str = "an ignored policy";

/// Empty if the command succeeds.
#[derive(Clone, Debug, Default)]
pub struct Failure {
    pub(crate) reasons: Vec<Reason>,
    /// A key for the file of `--accept` that accepts one of the reasons.
    pub(crate) key: Option<String>,
    /// Whether the names are those of a forecast's obstacles, and not only of databases.
    pub(crate) is_of_obstacles: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Reason {
    /// Such as `an outage`.
    pub noun: &'static str,
    /// The databases or other objects that it is about.
    pub names: BTreeSet<String>,
}

impl Failure {
    pub(crate) fn is_empty(&self) -> bool {
        self.reasons.is_empty()
    }

    /// Adds a reason. `name` is what a line in the file of `--accept` calls it, after `prefix`.
    pub(crate) fn add(&mut self, noun: &'static str, prefix: &str, name: Option<&str>) {
        self.key = self.key.take().or(name.map(|name| format!("{prefix}{name}")));
        let names = name.map(str::to_owned);
        match self.reasons.iter_mut().find(|reason| reason.noun == noun) {
            Some(reason) => reason.names.extend(names),
            None => self.reasons.push(Reason { noun, names: names.into_iter().collect() }),
        }
    }
}
