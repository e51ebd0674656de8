//! Carries out plans with the real scheduler, which decides where each evicted pod goes.

use std::collections::BTreeSet;

use super::*;
use crate::api::ObjectChange;
use crate::model::PodKey;
use crate::placement::Stops;
use crate::scheduler::{Event, Scheduler};
use crate::sim::world::{MessageDelays, SimulatedCluster};
use crate::testing::one_in;

/// The databases that have their quorum.
fn running(objects: &Objects) -> BTreeSet<String> {
    let picture = snapshot(objects);
    let view = picture.view();
    let domains = FailureDomains::of(&view, &Topology::default());
    let groups = ClusterStanding::of(&view, &domains).groups;
    let up = groups.iter().filter(|group| group.units.placed() >= group.needed());
    up.map(|group| group.key.to_string()).collect()
}

/// Runs the real scheduler in a simulated cluster, and returns the node that this pod gets.
fn scheduled(objects: &Objects, key: &PodKey) -> Str {
    let scheduler = Scheduler::new(&configuration(), &registry(), 0).unwrap();
    let mut world = SimulatedCluster::new(scheduler, MessageDelays::default(), 0);
    objects.pods.iter().for_each(|pod| world.list_pod(pod.clone()));
    for change in objects.changes() {
        let is_kept = matches!(
            change,
            ObjectChange::Pod(_)
                | ObjectChange::PersistentVolumeClaim(_)
                | ObjectChange::PersistentVolume(_)
                | ObjectChange::CsiStorageCapacity(_)
        );
        if !is_kept {
            world.list(Event::Object(change));
        }
    }
    world.list_storage(objects);
    world.run(|_| {});
    world.api.pod(key).unwrap().spec.node_name.clone()
}

/// Cordons nodes, as kubectl and the node controller do.
fn cordon(objects: &mut Objects, names: &[Str]) {
    for node in objects.nodes.iter_mut().filter(|node| names.contains(&node.metadata.name)) {
        node.spec.unschedulable = true;
        node.spec.taints.push(crate::model::Taint {
            key: crate::model::CORDONED.into(),
            value: Str::default(),
            effect: "NoSchedule".into(),
        });
    }
}

/// Deletes the volumes of a pod and makes its claims pending, so that they get new volumes.
fn forget_volumes(objects: &mut Objects, pod: &api::Pod) {
    let volumes = pod.spec.volumes.iter();
    let claims: BTreeSet<Str> = volumes
        .filter_map(|volume| Some(volume.persistent_volume_claim.as_ref()?.claim_name.clone()))
        .collect();
    let own = objects.persistent_volume_claims.iter_mut();
    for claim in own.filter(|claim| claims.contains(&claim.metadata.name)) {
        let volume = std::mem::take(&mut claim.spec.volume_name);
        objects.persistent_volumes.retain(|one| one.metadata.name != volume);
        claim.metadata.annotations = Default::default();
        claim.status.phase = "Pending".into();
    }
}

/// Carries out a plan for a random cluster; returns the number of its moves.
fn replay(seed: u64) -> usize {
    let mut objects = settled(seed);
    let plan = plan_for(&objects);
    let running_today = running(&objects);
    for one in &plan.moves {
        let place = objects.pods.iter().position(|pod| pod.metadata.name == one.pod).unwrap();
        assert_eq!(objects.pods[place].spec.node_name, one.from);
        objects.pods[place].spec.node_name = Str::default();
        if one.pinned {
            let pod = objects.pods[place].clone();
            forget_volumes(&mut objects, &pod);
        }
        let stopped: Vec<_> = running_today.difference(&running(&objects)).cloned().collect();
        assert_eq!(stopped, [""; 0], "cluster {seed}: {one:?}");
        let mut during = objects.clone();
        cordon(&mut during, &one.cordoned);
        let node = scheduled(&during, &api::Object::key(&objects.pods[place]));
        assert_eq!(node, one.to, "cluster {seed}: {one:?}");
        objects.pods[place].spec.node_name = node;
        if one.pinned {
            objects.pods[place].spec.volumes.clear();
        }
    }
    let picture = snapshot(&objects);
    let view = picture.view();
    let domains = FailureDomains::of(&view, &Topology::default());
    let mut groups = ClusterStanding::of(&view, &domains).groups;
    // Count as the plan does: leave out the databases that are down, which no plan can help, and
    // include the failures that only may stop a database.
    groups.retain(|group| !group.is_down());
    let lost: usize = groups.iter().map(|group| Stops::of(group, &domains).own().count()).sum();
    assert_eq!(lost, plan.after.stops, "cluster {seed}");
    plan.moves.len()
}

#[test]
#[ignore = "needs many seeds"]
fn each_member_goes_where_the_plan_says_and_no_database_stops() {
    let sample = one_in(13);
    let moves: usize = sample.of(0..200).map(replay).sum();
    assert!(moves > sample.share(100), "{moves}");
}
