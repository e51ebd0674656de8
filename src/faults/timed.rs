//! Measures how long other pods wait for their binding (T1), by running the same quiet cluster with
//! and without a tenant who causes trouble.

use std::collections::BTreeMap;
use std::time::Duration;

use super::act::Act;
use super::dice::Dice;
use super::fault::{Fault, FaultSet};
use super::meetings::Meetings;
use super::outcome::{RepairCounts, RunOutcome};
use super::plan::{self, RunPlan, Scope};
use super::pods::OURS;
use super::tenant::{AMONG_TIMED, TenantBehavior};
use super::world::{Setup, World};
use crate::api;
use crate::framework::ProfileError;
use crate::model::Instant;
use crate::testing::{node, pod};

/// Of a thousand seeds that have other faults besides the tenant, how many also measure delays.
const TIMED_PERMILLE: u64 = 125;
/// When the first measured pod is created. By then, the scheduler has listed everything.
const BEGINS: Duration = Duration::from_secs(2);
/// No measured pod is created after this time.
const COMING_ENDS: Duration = Duration::from_secs(32);
/// The time between the creation of two measured pods, in milliseconds.
const NEXT_MS: (u64, u64) = (250, 750);
/// When the run ends. A pod that has no node by then counts as never bound.
const ENDS: Duration = Duration::from_secs(40);

/// The set of faults that contains only the tenant.
pub(crate) const ALONE: FaultSet = FaultSet::NONE.with(Fault::Tenant);

/// Whether this seed also measures how much the tenant delays other pods.
pub(crate) fn is_timed(seed: u64, faults: FaultSet) -> bool {
    faults == ALONE
        || faults.contains(Fault::Tenant) && Dice::new(seed, "timed").permille(TIMED_PERMILLE)
}

/// Runs the same cluster without and with the tenant, and compares the delays of the other pods.
pub(crate) fn run(
    setup: Setup<'_>,
    seed: u64,
    scope: &Scope,
    traced: bool,
) -> Result<RunOutcome, ProfileError> {
    let mut without = World::new(setup, plan(seed, scope, FaultSet::NONE), false)?;
    without.run_until(Instant(0).plus(ENDS))?;
    let mut beside = World::new(setup, plan(seed, scope, ALONE), traced)?;
    beside.run_until(Instant(0).plus(ENDS))?;
    beside.checker.checks.count("T1");
    let delayed = || beside.checker.delays.broken_beside(&without.checker.delays);
    let broken = without.checker.broken.clone().or_else(|| beside.checker.broken.clone());
    Ok(RunOutcome {
        faults: ALONE,
        injected: beside.injected,
        repair: RepairCounts::default(),
        meetings: Meetings::default(),
        checks: beside.checker.checks.clone(),
        extender: BTreeMap::new(),
        broken: broken.or_else(delayed),
        hash: without.hash() + &beside.hash(),
        trace: beside.trace(),
    })
}

/// Plans a cluster with room for all pods, one process, and small pods in several namespaces. Adds
/// the tenant if `faults` includes it.
pub(crate) fn plan(seed: u64, scope: &Scope, faults: FaultSet) -> RunPlan {
    let mut dice = Dice::new(seed, "timed plan");
    let nodes: Vec<api::Node> = (0..dice.range(3, 8)).map(roomy).collect();
    let mut acts = Vec::new();
    let mut at = Instant(0).plus(BEGINS);
    while at < Instant(0).plus(COMING_ENDS) {
        let name = format!("neighbour-{}", acts.len());
        let pod = pod(&name)
            .namespace(&format!("team-{}", dice.range(0, 3)))
            .uid(&format!("{name}.0"))
            .scheduler_name(OURS)
            .requests(&[("cpu", "100m"), ("memory", "128Mi")])
            .phase("Pending");
        acts.push((at, Act::Create(Box::new(pod.build()))));
        at = at.plus(dice.millis(NEXT_MS.0, NEXT_MS.1));
    }
    acts.retain(|(_, act)| plan::comes(act, scope));
    let mut plan = RunPlan {
        seed,
        faults,
        permille: 0,
        replicas: 1,
        seats: 1,
        remembered: u64::MAX,
        streaming: dice.permille(500),
        page: 500,
        lag_ms: dice.pick(&[5, 20, 50]).copied().unwrap_or(20),
        nodes,
        pods: Vec::new(),
        disks: Vec::new(),
        pools: Vec::new(),
        claims: BTreeMap::new(),
        webhook: None,
        workloads: None,
        strain: None,
        has_repair: false,
        has_holds: !scope.without_holds,
        acts,
    };
    if faults.contains(Fault::Tenant) {
        plan.let_in_tenant(TenantBehavior::new(seed, &plan.nodes, &AMONG_TIMED), scope);
    }
    plan
}

fn roomy(number: u64) -> api::Node {
    let name = format!("node-{number}");
    let node = node(&name).allocatable(&[("cpu", "64"), ("memory", "256Gi"), ("pods", "5000")]);
    node.with(|node| node.metadata.uid = format!("{name}-0").into()).build()
}
