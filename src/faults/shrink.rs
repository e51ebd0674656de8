//! Shrinks a run that breaks a promise to fewer faults and pods that still break the same promise.

use std::collections::BTreeSet;

use super::checker::Broken;
use super::outcome::RunOutcome;
use super::plan::{RunPlan, Scope};
use super::run::run;
use super::timed;
use super::world::Setup;
use crate::framework::ProfileError;

/// After this many runs, the search for a smaller run stops leaving out pods.
const RUNS_MAX: u32 = 150;
/// The most lines of a trace that a report shows.
const LINES_MAX: usize = 60;

/// The smallest run that was found.
#[derive(Clone, Debug)]
pub(crate) struct Small {
    pub scope: Scope,
    /// How many pods the run has.
    pub pods: usize,
    /// How this run breaks the promise.
    pub text: String,
    pub trace: Vec<String>,
}

struct Shrinker<'a> {
    setup: Setup<'a>,
    seed: u64,
    invariant: &'static str,
    runs: u32,
}

/// Searches for a smaller run that breaks the same promise, by leaving out faults and then pods.
/// Returns None if `outcome` broke no promise, or if a rerun does not break it again.
pub(crate) fn shrink(
    setup: Setup<'_>,
    seed: u64,
    repair: bool,
    outcome: &RunOutcome,
) -> Result<Option<Small>, ProfileError> {
    let Some(broken) = &outcome.broken else {
        return Ok(None);
    };
    let mut search = Shrinker { setup, seed, invariant: broken.invariant, runs: 0 };
    let mut scope = Scope { faults: outcome.faults, repair, ..Scope::default() };
    if !search.breaks(&scope)? {
        return Ok(None);
    }
    for fault in outcome.faults.iter() {
        let smaller = Scope { faults: scope.faults.without(fault), ..scope.clone() };
        if search.breaks(&smaller)? {
            scope = smaller;
        }
    }
    search.leave_out_pods(&mut scope)?;
    let traced = run(setup, seed, &scope, true)?;
    let Some(Broken { text, about, .. }) = traced.broken else {
        return Ok(None);
    };
    let pods = search.names(&scope).len();
    Ok(Some(Small { scope, pods, text, trace: shorten(traced.trace, &about) }))
}

impl Shrinker<'_> {
    /// Runs the seed with this scope, and returns whether it breaks the same promise as
    /// the original run.
    fn breaks(&mut self, scope: &Scope) -> Result<bool, ProfileError> {
        self.runs += 1;
        let outcome = run(self.setup, self.seed, scope, false)?;
        Ok(outcome.broken.is_some_and(|broken| broken.invariant == self.invariant))
    }

    /// The names of the pods in the run that breaks the promise.
    fn names(&self, scope: &Scope) -> BTreeSet<String> {
        match self.invariant {
            "T1" => timed::plan(self.seed, scope, scope.faults).names(),
            _ => RunPlan::new(self.seed, scope).names(),
        }
    }

    /// Leaves out pods, half of them at a time, then a quarter, and so on.
    fn leave_out_pods(&mut self, scope: &mut Scope) -> Result<(), ProfileError> {
        let names = self.names(scope);
        let mut left: Vec<String> =
            names.into_iter().filter(|n| !n.starts_with("placed")).collect();
        let mut step = left.len().div_ceil(2);
        while step > 0 && self.runs < RUNS_MAX {
            let mut from = 0;
            while from < left.len() && self.runs < RUNS_MAX {
                let part = left[from..left.len().min(from + step)].to_vec();
                let more: BTreeSet<String> = part.iter().cloned().collect();
                let without = scope.without.union(&more).cloned().collect();
                let smaller = Scope { without, ..*scope };
                if self.breaks(&smaller)? {
                    *scope = smaller;
                    left.retain(|name| !more.contains(name));
                } else {
                    from += step;
                }
            }
            step /= 2;
        }
        Ok(())
    }
}

/// Returns the last lines of the trace that mention a name in `about`, a fault that hits a process,
/// the start of a process, or the end of the faults. If `about` is empty, all lines qualify.
fn shorten(trace: Vec<String>, about: &[String]) -> Vec<String> {
    let speaks = |line: &String| {
        let named = about.iter().any(|name| {
            line.match_indices(name.as_str()).any(|(at, _)| {
                // Match whole names only: `db-1` must not match `db-10`.
                let next = line[at + name.len()..].chars().next();
                !next.is_some_and(|c| c.is_ascii_alphanumeric() || c == '-')
            })
        });
        let fault = line.contains("FAULT") && line.contains("process");
        about.is_empty()
            || named
            || fault
            || line.contains(" starts")
            || line.contains("faults end")
    };
    let lines: Vec<String> = trace.into_iter().filter(speaks).collect();
    let from = lines.len().saturating_sub(LINES_MAX);
    lines[from..].to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_trace_speaks_of_what_matters() {
        let lines = ["pod db-1 is written", "pod db-10 is written", "FAULT crash: process 0", "x"];
        let trace = lines.map(str::to_owned).to_vec();
        let check = |about: &[&str], expected: &[&str]| {
            let about: Vec<String> = about.iter().map(|name| (*name).to_owned()).collect();
            assert_eq!(shorten(trace.clone(), &about), expected);
        };
        check(&["db-1"], &["pod db-1 is written", "FAULT crash: process 0"]);
        check(&[], &lines);
    }
}
