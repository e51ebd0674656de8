//! Runs many seeds on several threads, and reports the results. Each seed runs on a single thread,
//! independently of the others.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

use serde::Serialize;
use xxhash_rust::xxh3::Xxh3;

use super::checker::Broken;
use super::checks::{CheckCounts, IdleCheck, Needs};
use super::fault::{FaultSet, Injected};
use super::meetings::Meetings;
use super::outcome::{RepairCounts, RunOutcome};
use super::plan::Scope;
use super::run::run;
use super::shrink::shrink;
use super::world::Setup;
use crate::framework::ProfileError;
use crate::planted::{Bug, plant};

/// The version of the report's JSON format.
pub(crate) const SCHEMA: &str = "quorate.dev/simulate-faults/v1";
/// One of this many seeds is run twice, to check that the result depends only on the seed.
const TWICE_EVERY: u64 = 100;
/// The most violations that are shrunk and described in the report. The others are only listed.
const TOLD_MAX: usize = 3;

/// The settings of a simulation over a range of seeds.
#[derive(Clone)]
pub(crate) struct Campaign<'a> {
    pub setup: Setup<'a>,
    pub faults: FaultSet,
    pub seeds: Range<u64>,
    pub bug: Option<Bug>,
    pub threads: usize,
    /// Whether to stop after the first seed that breaks a promise.
    pub until_broken: bool,
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct CampaignReport {
    pub schema: &'static str,
    pub seeds: Seeds,
    pub faults: String,
    /// The name of the bug that was switched on deliberately, to test that the checker finds it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub planted: Option<String>,
    /// How many seeds were run, and how many of them twice.
    pub runs: u64,
    pub repeated: u64,
    /// How many seeds broke a promise.
    pub violated: usize,
    /// The details of the first few seeds that broke a promise.
    pub violations: Vec<Violation>,
    pub injected: Injected,
    /// How often the extender was asked, and how often it failed, was slow or refused nodes.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub extender: BTreeMap<&'static str, u64>,
    pub decisions_hash: String,
}

#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct Seeds {
    pub from: u64,
    /// The end of the range of seeds, exclusive.
    pub to: u64,
}

/// A seed that breaks a promise.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Violation {
    pub seed: u64,
    pub invariant: &'static str,
    pub text: String,
    /// The smallest set of faults that was found to break the promise. If the run was not shrunk,
    /// these are all faults of the seed.
    pub faults: Vec<&'static str>,
    /// How many pods the plan of the smallest run has. Zero if the run was not shrunk.
    pub pods: usize,
    /// The command that reproduces the violation.
    pub command: String,
    pub trace: Vec<String>,
}

/// How to run a campaign.
#[derive(Clone, Copy)]
pub(crate) struct CampaignMode {
    /// Whether Quorate runs with repair. All clusters then have databases.
    pub repair: bool,
    /// Whether to search for a smaller run that breaks the same promise.
    pub shrink: bool,
}

/// What a campaign has counted beside its report.
#[derive(Debug, Default)]
pub(crate) struct Tallies {
    pub repair: RepairCounts,
    pub phases: Meetings,
    pub checks: CheckCounts,
    pub idle_checks: Vec<IdleCheck>,
    pub broken_seeds: Vec<BrokenSeed>,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct BrokenSeed {
    pub seed: u64,
    pub invariant: &'static str,
    pub text: String,
}

impl Campaign<'_> {
    /// Runs all seeds. Calls `progress` with the number of finished seeds.
    pub(crate) fn run(
        &self,
        mode: CampaignMode,
        progress: impl Fn(u64) + Sync,
    ) -> Result<(CampaignReport, Tallies), ProfileError> {
        let results = self.run_seeds(mode.repair, progress)?;
        let mut tallies = Tallies::default();
        for (&seed, outcome) in &results {
            tallies.repair.add(&outcome.repair);
            tallies.phases.add(&outcome.meetings);
            tallies.checks.add(&outcome.checks);
            if let Some(Broken { invariant, text, .. }) = outcome.broken.clone() {
                tallies.broken_seeds.push(BrokenSeed { seed, invariant, text });
            }
        }
        // A planted bug can keep a check from its precondition.
        let seeds = if self.bug.is_some() { 0 } else { results.len() as u64 };
        tallies.idle_checks = tallies.checks.idle(seeds, |needs| match needs {
            Needs::AllFaults => self.faults == FaultSet::all(),
            Needs::Repair => mode.repair,
            Needs::Extenders => self.setup.has_extender(),
            Needs::Defaults => !mode.repair && !self.setup.has_extender(),
        });
        Ok((self.report(&results, mode)?, tallies))
    }

    /// Runs the first seed, and returns all that has happened in it.
    pub(crate) fn trace(&self, repair: bool) -> Result<Vec<String>, ProfileError> {
        let scope = Scope { faults: self.faults, repair, ..Scope::default() };
        plant(self.bug);
        let outcome = run(self.setup, self.seeds.start, &scope, true);
        plant(None);
        Ok(outcome?.trace)
    }

    fn run_seeds(
        &self,
        repair: bool,
        progress: impl Fn(u64) + Sync,
    ) -> Result<BTreeMap<u64, RunOutcome>, ProfileError> {
        let next = AtomicU64::new(self.seeds.start);
        let end = AtomicU64::new(self.seeds.end);
        let results: Mutex<BTreeMap<u64, RunOutcome>> = Mutex::default();
        let failure: Mutex<Option<ProfileError>> = Mutex::default();
        let work = || {
            plant(self.bug);
            loop {
                let seed = next.fetch_add(1, Ordering::SeqCst);
                if seed >= end.load(Ordering::SeqCst) {
                    break;
                }
                match self.run_seed(seed, repair) {
                    Ok(outcome) => {
                        if self.until_broken && outcome.broken.is_some() {
                            end.fetch_min(seed + 1, Ordering::SeqCst);
                        }
                        let mut results = results.lock().unwrap_or_else(PoisonError::into_inner);
                        results.insert(seed, outcome);
                        progress(results.len() as u64);
                    }
                    Err(error) => {
                        *failure.lock().unwrap_or_else(PoisonError::into_inner) = Some(error);
                        end.store(0, Ordering::SeqCst);
                    }
                }
            }
        };
        std::thread::scope(|scope| {
            // The threads are not joined explicitly, so a panic in any of them makes
            // the scope panic.
            for _ in 0..self.threads.max(1) {
                scope.spawn(work);
            }
        });
        if let Some(error) = failure.into_inner().unwrap_or_else(PoisonError::into_inner) {
            return Err(error);
        }
        let end = end.into_inner();
        let mut results = results.into_inner().unwrap_or_else(PoisonError::into_inner);
        results.retain(|seed, _| *seed < end);
        Ok(results)
    }

    fn run_seed(&self, seed: u64, repair: bool) -> Result<RunOutcome, ProfileError> {
        let scope = Scope { faults: self.faults, repair, ..Scope::default() };
        let mut outcome = run(self.setup, seed, &scope, false)?;
        if is_repeated(seed) && outcome.broken.is_none() {
            outcome.checks.count("R2");
            let again = run(self.setup, seed, &scope, false)?;
            if again.hash != outcome.hash {
                let text = format!("the same seed gave {} and {}", outcome.hash, again.hash);
                outcome.broken = Some(Broken { invariant: "R2", text, about: Vec::new() });
            }
        }
        Ok(outcome)
    }

    fn report(
        &self,
        results: &BTreeMap<u64, RunOutcome>,
        mode: CampaignMode,
    ) -> Result<CampaignReport, ProfileError> {
        let mut injected = Injected::default();
        let mut hash = Xxh3::new();
        let mut extender = BTreeMap::new();
        for outcome in results.values() {
            for (what, times) in &outcome.extender {
                *extender.entry(*what).or_default() += times;
            }
            injected.add(&outcome.injected);
            hash.update(outcome.hash.as_bytes());
        }
        let broken = results.iter().filter(|(_, outcome)| outcome.broken.is_some());
        plant(self.bug);
        let told = broken.clone().take(TOLD_MAX);
        let violations: Result<Vec<Violation>, ProfileError> = told
            .filter_map(|(seed, outcome)| self.violation(*seed, mode, outcome).transpose())
            .collect();
        plant(None);
        Ok(CampaignReport {
            schema: SCHEMA,
            seeds: Seeds { from: self.seeds.start, to: self.seeds.end },
            faults: self.faults.to_string(),
            planted: self.bug.map(Bug::name),
            runs: results.len() as u64,
            repeated: results.keys().filter(|seed| is_repeated(**seed)).count() as u64,
            violated: broken.count(),
            violations: violations?,
            injected,
            extender,
            decisions_hash: format!("{:016x}", hash.digest()),
        })
    }

    fn violation(
        &self,
        seed: u64,
        mode: CampaignMode,
        outcome: &RunOutcome,
    ) -> Result<Option<Violation>, ProfileError> {
        let Some(broken) = &outcome.broken else {
            return Ok(None);
        };
        let small =
            if mode.shrink { shrink(self.setup, seed, mode.repair, outcome)? } else { None };
        let faults = small.as_ref().map_or(outcome.faults, |small| small.scope.faults);
        let plant = self.bug.map(|bug| format!(" --plant {}", bug.name())).unwrap_or_default();
        let repair = if mode.repair { " --repair" } else { "" };
        let extenders = if self.setup.has_extender() { " --extenders" } else { "" };
        let command = format!(
            "quorate simulate --faults {faults}{repair}{extenders} --seeds {seed}..{}{plant}",
            seed + 1
        );
        Ok(Some(Violation {
            seed,
            invariant: broken.invariant,
            text: small.as_ref().map_or(&broken.text, |small| &small.text).clone(),
            faults: faults.iter().map(super::Fault::name).collect(),
            pods: small.as_ref().map_or(0, |small| small.pods),
            command,
            trace: small.map(|small| small.trace).unwrap_or_default(),
        }))
    }
}

fn is_repeated(seed: u64) -> bool {
    seed.is_multiple_of(TWICE_EVERY)
}
