//! The rules of the model itself, without Quorate.

use serde_json::json;

use super::super::{Autoscaler, PodEvent};
use super::case::{
    Application, Case, Flaw, Group, Kind, Mode, WEB, case, full, group, instant, namespaced,
    pod_spec,
};
use crate::api;
use crate::placement::ZONE;
use crate::sim::timeline::world::World;

fn in_world(kind: Kind, groups: &[Group], web: &[Application], act: impl FnOnce(&mut World<'_>)) {
    Case { kind, applications: web.to_vec(), ..case(groups, &[]) }.in_world(Mode::Plain, act);
}

/// Plays up to a time, and returns the target sizes of the pools.
fn sizes_at(world: &mut World<'_>, seconds: u64) -> Vec<usize> {
    world.end = instant(seconds);
    while world.now < world.end {
        world.turn();
    }
    world.autoscaler.pools.iter().map(|pool| pool.machines.len()).collect()
}

/// Creates a pending pod that no scheduler binds.
fn create(world: &mut World<'_>, name: &str, cpu: u32, change: impl FnOnce(&mut api::Pod)) {
    let mut pod = namespaced("v1", "Pod", name, pod_spec("web", cpu));
    pod["metadata"]["uid"] = json!(name);
    pod["spec"]["schedulerName"] = json!("nobody");
    pod["status"]["conditions"] =
        json!([{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}]);
    let mut pod = api::from_value(&pod).unwrap();
    change(&mut pod);
    let created = world.api.create(pod).unwrap();
    world.publish(created);
}

fn has_taint(world: &World<'_>, node: &str, key: &str) -> bool {
    world.cluster.node(node).unwrap().taints.iter().any(|taint| taint.key == key)
}

fn shrinking(nodes: usize, min: usize) -> [Group; 1] {
    [Group { min, ..group("a", nodes, 4) }]
}

#[test]
fn the_group_with_the_least_waste_gets_all_nodes_at_once() {
    let web = Application { cpu: 3, replicas: 3, ..WEB };
    in_world(Kind::Cloud, &[full("a", 16), group("b", 0, 4)], &[web], |world| {
        assert_eq!(sizes_at(world, 12), [1, 3]);
        let status = &world.autoscaler.status[1];
        assert_eq!([status.min, status.max, status.target, status.ready], [0, 9, 3, 0]);
    });
}

#[test]
fn only_karpenter_tells_a_pod_that_it_fits_on_an_ordered_node() {
    for (kind, reason) in [(Kind::Cloud, None), (Kind::Karpenter, Some("Nominated"))] {
        in_world(kind, &[full("a", 4)], &[WEB], |world| {
            assert_eq!(sizes_at(world, 20), [2]);
            create(world, "late", 1, |_| {});
            assert_eq!(sizes_at(world, 40), [2]);
            assert_eq!(world.autoscaler.events.get("late").cloned(), reason.map(PodEvent::Promise));
        });
    }
}

#[test]
fn free_room_goes_to_the_higher_priority_and_other_reasons_get_no_node() {
    in_world(Kind::Cloud, &[group("a", 1, 4)], &[], |world| {
        create(world, "lower", 3, |pod| pod.spec.priority = Some(-1));
        create(world, "upper", 3, |_| {});
        create(world, "expendable", 3, |pod| pod.spec.priority = Some(-11));
        create(world, "hidden", 3, |pod| pod.status.conditions[0].reason = "Other".into());
        assert_eq!(sizes_at(world, 20), [2]);
        assert_eq!(Vec::from_iter(world.autoscaler.events.keys().map(|uid| &**uid)), ["lower"]);
    });
}

#[test]
fn only_cluster_autoscaler_adds_a_node_for_a_pod_that_a_hold_keeps_pending() {
    for (kind, size) in [(Kind::Cloud, 2), (Kind::Karpenter, 1)] {
        in_world(kind, &[group("a", 1, 4)], &[], |world| {
            create(world, "hold", 3, |pod| pod.status.nominated_node_name = "a4-0".into());
            create(world, "web", 3, |_| {});
            assert_eq!(sizes_at(world, 60), [size], "{kind:?}");
        });
    }
}

#[test]
fn a_refusal_has_the_reason_of_each_group_and_the_backoff_doubles() {
    let sold_out = Group { flaw: Some(Flaw::SoldOut), ..full("c", 4) };
    in_world(
        Kind::Cloud,
        &[full("a", 2), Group { max: 1, ..full("b", 4) }, sold_out],
        &[],
        |world| {
            create(world, "web", 3, |_| {});
            let sizes = [20, 320, 340, 940, 960, 990].map(|seconds| sizes_at(world, seconds)[2]);
            assert_eq!(sizes, [2, 1, 2, 1, 2, 1]);
            let text = "pod didn't trigger scale-up: 1 Insufficient cpu, \
            1 in backoff after failed scale-up, 1 max node group size reached";
            assert_eq!(world.autoscaler.events["web"], PodEvent::Refusal(text.into()));
        },
    );
}

#[test]
fn empty_nodes_are_tainted_and_go_together_down_to_the_minimum() {
    in_world(Kind::Cloud, &shrinking(3, 1), &[], |world| {
        assert_eq!(sizes_at(world, 612), [3]);
        assert!(has_taint(world, "a4-0", "ToBeDeletedByClusterAutoscaler"));
        assert!(has_taint(world, "a4-2", "DeletionCandidateOfClusterAutoscaler"));
        assert_eq!([616, 630].map(|seconds| sizes_at(world, seconds)), [[1], [1]]);
        assert!(!has_taint(world, "a4-2", "DeletionCandidateOfClusterAutoscaler"));
    });
}

#[test]
fn cluster_autoscaler_drains_one_first_node_after_the_other() {
    in_world(Kind::Cloud, &shrinking(3, 0), &[Application { replicas: 3, ..WEB }], |world| {
        assert_eq!([600, 630, 1_800].map(|seconds| sizes_at(world, seconds)[0]), [3, 2, 1]);
    });
}

#[test]
fn the_file_gives_the_limits_of_each_pool() {
    let (script, _) = case(&[group("a", 3, 4)], &[]).build(Mode::Plain);
    let check = |settings, expected: [usize; 2]| {
        let settings = serde_json::from_value(settings).unwrap();
        let pool = &Autoscaler::new(Some(&settings), &script.cluster.nodes).pools[0];
        assert_eq!([pool.min, pool.max], expected);
    };
    check(json!({"extraNodes": 2}), [3, 5]);
    check(json!({"extraNodes": 2, "minNodes": 1}), [1, 5]);
    check(json!({"extraNodes": 2, "consolidates": true}), [0, 5]);
}

#[test]
fn a_node_is_needed_if_pending_pods_will_take_the_other_room() {
    in_world(Kind::Karpenter, &shrinking(3, 0), &[Application { cpu: 3, ..WEB }], |world| {
        create(world, "pending", 3, |_| {});
        assert_eq!(sizes_at(world, 300), [2]);
    });
}

#[test]
fn a_node_without_power_goes_after_twenty_minutes_and_the_next_one_takes_its_role() {
    in_world(Kind::Cloud, &shrinking(1, 0), &[Application { at: 1_500, ..WEB }], |world| {
        world.start_outage(ZONE, &"a".into(), std::time::Duration::from_secs(1_400));
        assert_eq!([1_200, 1_300, 1_600].map(|seconds| sizes_at(world, seconds)[0]), [1, 0, 1]);
        world.maintain(vec!["a4-0".into()]);
        assert!(world.drains.contains_key("a4-added-0"));
    });
}

#[test]
fn nodes_that_are_not_ready_use_up_the_budget_of_their_node_pool() {
    for (nodes, dead, left) in [(4, 0, 0), (4, 1, 4), (12, 2, 12)] {
        let groups = [group("a", nodes, 4), group("b", 1, 4)];
        let web = Application { cpu: 3, replicas: nodes + 1, until: Some(200), ..WEB };
        in_world(Kind::Karpenter, &groups, &[web], |world| {
            sizes_at(world, 60);
            world.power_off(&["a4-0".into(), "a4-1".into()][..dead]);
            assert_eq!(sizes_at(world, 3_000), [left, 0], "{dead} of {nodes}");
        });
    }
}

#[test]
fn the_objects_of_pools_are_decoded_with_their_zones() {
    for kind in [Kind::ClusterApi, Kind::Karpenter] {
        in_world(kind, &[full("a", 4)], &[], |world| {
            let object = world.autoscaler.pools[0].next_object(2, 1).unwrap();
            let pool = api::node_pool::NodePool::of(&object).unwrap();
            assert_eq!((&*pool.zones[0], pool.taints.len()), ("a", 1));
            let node = world.cluster.node("a4-0").unwrap();
            assert_eq!(node.is_of_karpenter(), kind == Kind::Karpenter);
        });
    }
}
