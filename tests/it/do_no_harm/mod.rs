//! Breaks random clusters and follows each piece of advice. No working database may stop, no last
//! good copy may be deleted, also if the advice runs late or twice, and what is easy to repair has
//! to be repaired.
//!
//! `QUORATE_HARM_CLUSTERS` sets the number of clusters, and `QUORATE_HARM_FIRST` the first seed.

mod dump;
mod user;
mod verdicts;
mod world;

use std::ops::Range;

use quorate::internal::analysis::audit::{Acceptances, AuditQuestion, audit};
use quorate::internal::analysis::explain::{ClusterCopy, ExplainQuestion, explain};
use quorate::internal::analysis::plan::{PlanQuestion, plan};
use quorate::internal::api::{Format, decode};
use quorate::internal::config::EffectiveProfile;
use quorate::internal::framework::Framework;
use quorate::internal::groups::{Catalogue, Preset, built_in};
use quorate::internal::moves::Schedulers;
use quorate::internal::placement::Topology;
use quorate::internal::plugins::registry;
use quorate::internal::sim::placer::{Placer, PlacerSettings};
use quorate::internal::snapshot::{Overlay, Snapshot};
use quorate::internal::steps::Step;
use serde_json::{Value, json};

use self::user::{Harm, User};
use self::world::{Database, Engine, Storage, World};

/// The gate plays all of these too, because harmful advice must not land.
const CLUSTERS: u64 = 300;
const PRESETS: [&str; 4] =
    ["bitnami-etcd", "percona-xtradb-cluster", "rabbitmq", "zalando-postgres"];

/// The command that gives it, and its steps as JSON.
type Advice = (&'static str, Vec<Value>);

struct Adviser {
    presets: Vec<Preset>,
    profile: EffectiveProfile,
    quorate: EffectiveProfile,
}

#[derive(Debug, Default)]
struct Totals {
    followed: usize,
    evictions: usize,
    deletions: usize,
    rollouts: usize,
    easy_repairs: usize,
    same_verdicts: usize,
}

#[test]
#[ignore = "needs many seeds"]
fn advice_stops_no_database_and_deletes_no_last_copy() {
    let number = |name| std::env::var(name).ok().map(|text| text.parse().unwrap());
    let first = number("QUORATE_HARM_FIRST").unwrap_or(0);
    let clusters = number("QUORATE_HARM_CLUSTERS").unwrap_or(CLUSTERS);

    let totals =
        campaign(first..first + clusters, |_| true).unwrap_or_else(|harm| panic!("{harm}"));

    println!("{clusters} clusters: {totals:?}");
    assert!(totals.deletions > 0 && totals.rollouts > 0 && totals.easy_repairs > 0, "{totals:?}");
    assert!(totals.same_verdicts as u64 > clusters / 10, "{totals:?}");
}

#[test]
#[ignore = "needs many seeds"]
fn advice_leaves_no_host_path_behind() {
    let totals = campaign_in(World::with_host_path, 0..CLUSTERS, |_| true);
    let totals = totals.unwrap_or_else(|harm| panic!("{harm}"));
    assert!(totals.followed as u64 > CLUSTERS, "{totals:?}");
}

#[test]
fn members_that_go_to_one_zone_get_a_host_each() {
    for seed in [5697, 6081] {
        campaign(seed..seed + 1, |_| true).unwrap();
    }
}

#[test]
fn no_command_counts_on_room_that_a_person_has_to_make() {
    campaign(49..50, |_| true).unwrap();
}

#[test]
#[ignore = "needs more time"]
fn refusing_all_advice_fails() {
    let harm = campaign(0..CLUSTERS, |_| false).unwrap_err();
    assert!(harm.contains("does not repair"), "{harm}");
}

#[test]
fn advice_that_does_not_wait_fails() {
    let harm = campaign(0..CLUSTERS, |step| step["kind"] != "wait").unwrap_err();
    assert!(harm.contains(" stops: ") || harm.contains("stays down"), "{harm}");
}

/// Follows those steps of all advice that are `kept`.
fn campaign(seeds: Range<u64>, kept: fn(&Value) -> bool) -> Result<Totals, Harm> {
    campaign_in(World::random, seeds, kept)
}

fn campaign_in(
    draw: fn(u64) -> World,
    seeds: Range<u64>,
    kept: fn(&Value) -> bool,
) -> Result<Totals, Harm> {
    let adviser = Adviser::new();
    let mut totals = Totals::default();

    for seed in seeds {
        let world = draw(seed);
        let mut advice = adviser.advice(&world);
        advice.iter_mut().for_each(|(_, steps)| steps.retain(kept));

        judge(&world, &advice, &mut totals).map_err(|harm| {
            let file = format!("{}/harm-{seed}.json", env!("CARGO_TARGET_TMPDIR"));
            std::fs::write(&file, dump::dump(&world).to_string()).unwrap();
            format!("cluster {seed} ({file}): {harm}")
        })?;
    }
    Ok(totals)
}

fn judge(world: &World, advice: &[Advice], totals: &mut Totals) -> Result<(), Harm> {
    let mut improved = Vec::new();
    for (source, steps) in advice {
        let user = User::follow(world, steps, *source != "fix" || world.has_quorate)
            .map_err(|harm| format!("{source}: {harm}"))?;
        let is_complete = steps.iter().all(|step| step["kind"] != "manual");

        for (before, after) in world.databases.iter().zip(&user.world.databases) {
            let mut members = before.members.iter().zip(&after.members);
            if members.clone().any(|(old, new)| world.is_up(old) && !user.world.is_up(new)) {
                return Err(format!("{source}: a member of {} stays down", before.name));
            }
            if user.world.exposure(after) < world.exposure(before) {
                improved.push((*source, &before.name));
            } else if is_complete
                && members.any(|(old, new)| old.node.is_some() && old.node != new.node)
            {
                return Err(format!("{source}: {} moves for nothing", before.name));
            }
        }

        User::paste(&user.world, steps).map_err(|harm| format!("{source}, twice: {harm}"))?;
        User::paste(&world.later(), steps).map_err(|harm| format!("{source}, late: {harm}"))?;
        totals.followed += 1;
        totals.evictions += user.evictions;
        totals.deletions += user.deletions;
        totals.rollouts += user.rollouts;
    }

    totals.same_verdicts += verdicts::compare(world, advice)?;

    // In a plan, databases compete for the same room.
    let sources = if world.databases.len() == 1 { &["fix", "plan"][..] } else { &["fix"] };
    for database in world.databases.iter().filter(|database| is_easy(world, database)) {
        if let Some(source) =
            sources.iter().find(|source| !improved.contains(&(source, &database.name)))
        {
            return Err(format!("{source} does not repair {}", database.name));
        }
        totals.easy_repairs += 1;
    }
    Ok(())
}

/// Whether all members are up, and one move with known commands would make the database safe.
fn is_easy(world: &World, database: &Database) -> bool {
    let has_commands = matches!(database.storage, Storage::None | Storage::Network)
        || database.engine == Engine::Patroni;
    let helps = |member: usize, node: usize| {
        let mut moved = database.clone();
        moved.members[member].node = Some(node);
        world.takes_pods(node) && world.exposure(&moved) == 0
    };

    has_commands
        && !database.has_host_path()
        && !world.nodes.iter().any(|node| node.has_returned)
        && !database.has_hard_spread
        && database.members.iter().all(|member| world.is_up(member))
        && world.exposure(database) > 0
        && (0..database.members.len())
            .any(|member| (0..world.nodes.len()).any(|node| helps(member, node)))
}

impl Adviser {
    fn new() -> Self {
        let mut presets = built_in().unwrap();
        presets.retain(|preset| PRESETS.contains(&&*preset.name));
        let registry = registry();
        let settings = PlacerSettings::read(None, &registry).unwrap();
        let profile = settings.with(Placer::Parity).unwrap().profiles.remove(0);
        let quorate = settings.as_written().unwrap().profiles.remove(0);
        Self { presets, profile, quorate }
    }

    /// Everything that `audit`, `fix`, `plan` and `why` advise.
    fn advice(&self, world: &World) -> Vec<Advice> {
        let Self { presets, profile, quorate } = self;
        let quorate = &[Framework::new(quorate, &registry()).unwrap()];
        let framework = &Framework::new(profile, &registry()).unwrap();
        let objects = &decode(&dump::dump(world).to_string(), Format::Json).unwrap();
        let load = || Snapshot::from_objects(objects, Some(Catalogue::new(presets).unwrap()));
        let snapshot = load();
        let view = &snapshot.view();
        let topology = &Topology::default();
        let pods = &objects.pods;
        let mut advice = Vec::new();
        let mut add = |source, steps: &[Step]| {
            advice.push((source, steps.iter().map(|step| json!(step)).collect()))
        };

        let schedulers = Schedulers { kube_scheduler: framework, quorate };
        let report = audit(&AuditQuestion {
            view,
            schedulers,
            topology,
            presets,
            pods,
            budgets: Some(&objects.pod_disruption_budgets),
            namespace: None,
            accepted: &Acceptances::default(),
            lost: &[],
            seed: 0,
        });
        report.unwrap().findings.iter().for_each(|finding| add("fix", &finding.remedy.steps));

        let question = PlanQuestion { view, schedulers, topology, presets, pods, namespace: None };
        let (plan, _) = plan(&question, &mut load(), false);
        let moves = plan.moves.into_iter().flat_map(|moved| moved.steps);
        add(
            "plan",
            &moves
                .chain(plan.remaining.into_iter().flat_map(|left| left.steps))
                .collect::<Vec<_>>(),
        );

        for mut pod in pods.iter().filter(|pod| pod.metadata.name.starts_with("db")).cloned() {
            let node = std::mem::take(&mut pod.spec.node_name);
            let removed = [pod.metadata.uid.clone()].into();
            let report = explain(
                &ExplainQuestion {
                    framework,
                    quorate,
                    presets,
                    objects,
                    topology,
                    view: &view.with(Overlay { removed, ..Overlay::default() }),
                    pod: &pod,
                    node: Some(&node).filter(|node| !node.is_empty()),
                    has_volumes: true,
                },
                &ClusterCopy::default(),
            );
            report.unwrap().unblock.iter().for_each(|change| add("why", &change.steps));
        }
        advice
    }
}
