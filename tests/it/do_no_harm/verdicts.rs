//! Compares what `fix`, `plan` and repair say about the same move.

use std::collections::BTreeMap;
use std::time::Duration;

use quorate::internal::api::{Format, Move, decode};
use quorate::internal::config::resolve;
use quorate::internal::model::Instant;
use quorate::internal::plugins::registry;
use quorate::internal::scheduler::{Credit, Event, Op, RepairSettings, Scheduler};
use serde_json::json;

use super::user::Harm;
use super::world::{Engine, Storage, World};
use super::{Advice, dump};

/// Returns how many moves more than one of them has.
pub fn compare(world: &World, advice: &[Advice]) -> Result<usize, Harm> {
    let mut all = Vec::new();
    for (source, steps) in advice.iter().filter(|(source, _)| *source != "why") {
        for step in steps.iter().filter(|step| step["to"].is_string()) {
            let pod = step["pod"].as_str().unwrap().to_owned();
            let needs_person = step.get("needsPerson").cloned().unwrap_or(json!([]));
            let has = |name| needs_person.as_array().unwrap().contains(&json!(name));
            let storage = world.databases[database_of(&pod)].storage;
            if (step["kind"] == "replaceVolume" && !has("newVolume"))
                || (storage == Storage::None && !has("noVolume"))
            {
                return Err(format!("{source}: {pod} gives up its data unasked"));
            }
            all.push((*source, pod, needs_person));
        }
    }
    for Move { spec, status, .. } in repair(world) {
        let database = &world.databases[database_of(&spec.pod)];
        let is_primary =
            database.primary.is_none_or(|first| spec.pod.ends_with(&format!("-{first}")));
        let is_harmless = database.storage != Storage::None
            && database.engine != Engine::Unknown
            && !(database.engine == Engine::Patroni && is_primary)
            && database.members.iter().all(|member| world.is_up(member));
        if spec.needs_person.is_empty() && !is_harmless {
            return Err(format!("repair moves {}: {}", spec.pod, status.message));
        }
        all.push(("repair", spec.pod.to_string(), json!(spec.needs_person)));
    }

    let mut first = BTreeMap::new();
    let mut compared = 0;
    for (source, pod, needs_person) in all {
        let has_new_volume = needs_person.as_array().unwrap().contains(&json!("newVolume"));
        let (other, expected) =
            first.entry((pod.clone(), has_new_volume)).or_insert((source, needs_person.clone()));
        if *expected != needs_person {
            return Err(format!("{pod}: {other} says {expected}, but {source} {needs_person}"));
        }
        compared += usize::from(*other != source);
    }
    Ok(compared)
}

/// The moves of running members that repair starts or proposes. None of its calls is answered.
fn repair(world: &World) -> Vec<Move> {
    let world = World { has_quorate: true, ..world.clone() };
    let objects = decode(&dump::dump(&world).to_string(), Format::Json).unwrap();
    let registry = registry();
    let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
    let scheduler = Scheduler::new(&configuration, &registry, 0).unwrap();
    let mut scheduler = scheduler.with_repair(RepairSettings::default());

    let mut now = Instant::default();
    let end = now.plus(Duration::from_secs(34));
    for event in objects.changes().map(Event::Object).chain([Event::Synced]) {
        scheduler.observe(now, event);
    }
    let mut effects = Vec::new();
    while now < end {
        now = scheduler.advance(now, Credit { binds: 32 }, &mut effects).unwrap_or(end).max(now);
    }

    let moves = effects.into_iter().filter_map(|effect| match effect.op {
        Op::CreateMove { object } => Some(*object),
        _ => None,
    });
    moves.filter(|object| !object.spec.from.is_empty()).collect()
}

fn database_of(pod: &str) -> usize {
    pod[2..3].parse().unwrap()
}
