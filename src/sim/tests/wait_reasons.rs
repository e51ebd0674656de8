//! A member waits only for a place that it could use and that makes its database safer, and only
//! for its patience.

use serde_json::{Value, json};

use super::repair::add_budget;
use super::site::{MINUTE, START_SECONDS, Site, host, member, ready, web};
use super::waiting::{expect_zone_c, fill_zone_c, minutes_waited, third, two_members};
use crate::api::{self, Change, CustomResource};
use crate::model::{CORDONED, PodKey};
use crate::placement::{HOST, ZONE};
use crate::scheduler::{Event, Outcome, RepairSettings, Reply};
use crate::testing::storage::claim;
use crate::testing::{PodBuilder, node_term, requirement};

fn waits(mut site: Site, member: PodBuilder) -> bool {
    let name = member.clone().build().metadata.name;
    site.set(member);
    site.pass(MINUTE);
    site.node_of(&name).is_empty()
}

#[test]
fn a_member_waits_only_if_fewer_failures_stop_its_database_afterwards() {
    let check = |nodes: &str, policy: Value, expected: bool| {
        for has_full_node in [true, false] {
            let mut site = Site::new(Some(RepairSettings::default()));
            ["a3", "a4", "b2", "b3"].into_iter().for_each(|name| site.add_node(host(name, "8")));
            let mut last = 0;
            for node in nodes.split(' ') {
                site.add_volume(last, &[&node[..1]]);
                site.set(ready(member(last).claim(&format!("data-{last}")).on(node), true));
                last += 1;
            }
            site.scale(last + 1);
            site.add_policy(policy.clone());
            site.see(Event::upsert(claim("new").class("disks").build()));
            match has_full_node {
                true => fill_zone_c(&mut site, |pod| pod.priority(1)),
                false => expect_zone_c(&mut site),
            }
            let waits = waits(site, member(last).claim("new"));
            assert_eq!(waits, expected, "{nodes} {policy} {has_full_node}");
        }
    };
    let copies = json!({"rule": "copies", "replicationFactor": 3, "needed": 2});

    check("a1 a2 a3 b1 b2", copies.clone(), false);
    check("a1 a2 b1 b2", copies.clone(), false);
    check("a1 b1", copies, true);
    check("a1 a2 b1 b2", json!({}), true);
    check("a1 b1", json!({"rule": "promotion"}), false);
    check("a1 b1", json!({"rule": "promotion", "maxMembers": 1}), true);
}

#[test]
fn a_member_makes_room_in_a_zone_without_members_instead_of_waiting_for_a_new_one() {
    let mut site = Site::new(None);
    site.add_node(host("d1", "8"));
    site.add_node(host("d2", "8"));
    for (ordinal, node) in (0..).zip(["a1", "a2", "b1", "d1"]) {
        site.add_volume(ordinal, &[&node[..1]]);
        site.set(ready(member(ordinal).claim(&format!("data-{ordinal}")).on(node), true));
    }
    site.scale(5);
    site.add_policy(json!({"rule": "copies", "replicationFactor": 3, "needed": 2}));
    fill_zone_c(&mut site, |pod| pod);
    let requirements = json!([{"key": ZONE, "operator": "In", "values": ["a", "e"]}]);
    let pool = json!({
        "apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "default"},
        "spec": {"template": {"spec": {"requirements": requirements}}},
    });
    site.see_json(None, pool);
    site.see(Event::upsert(claim("new").class("disks").build()));

    site.set(member(4).claim("new").priority(10));
    site.pass(MINUTE);
    assert_eq!(site.node_of("db-4"), "c1");
}

#[test]
fn a_class_makes_no_zone_expected_whose_nodes_are_for_other_pods() {
    let mut site = two_members(None, true);
    expect_zone_c(&mut site);
    site.add_node(host("c1", "8").taint("nvidia.com/gpu", "", "NoSchedule"));
    assert_eq!(minutes_waited(&mut site), 0);
}

/// Whether the member waits for zone c. The answer is the same if its class names that zone too,
/// and if the pools come from a recording.
fn waits_for_pools(pools: &[Value], member: &PodBuilder) -> bool {
    let answers = [false, true].map(|is_again| {
        let mut site = two_members(None, true);
        for name in ["a1", "a2", "b1"] {
            site.add_node(
                host(name, "8").labels(&[("tier", "db"), ("kubernetes.io/arch", "arm64")]),
            );
        }
        for pool in pools {
            let decoded: CustomResource = serde_json::from_value(pool.clone()).unwrap();
            site.see_json(None, if is_again { json!(decoded) } else { pool.clone() });
        }
        if is_again {
            expect_zone_c(&mut site);
        }
        waits(site, member.clone())
    });
    assert_eq!(answers[0], answers[1], "{pools:?}");
    answers[0]
}

/// Sets the fields at these paths, such as `spec limits cpu`.
fn changed(mut object: Value, fields: &Value) -> Value {
    for (path, value) in fields.as_object().unwrap() {
        *path.split(' ').fold(&mut object, |object, field| &mut object[field]) = value.clone();
    }
    object
}

/// A NodePool for zone c with one more requirement.
fn node_pool(key: &str, operator: &str, values: &[&str]) -> Value {
    let requirements = [requirement(ZONE, "In", &["c"]), requirement(key, operator, values)];
    json!({
        "apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "pool"},
        "spec": {"template": {"spec": {"requirements": requirements}}},
    })
}

#[test]
fn a_member_waits_only_for_a_node_pool_that_can_grow_and_has_no_other_taints() {
    let pool = |fields: Value| changed(node_pool("kubernetes.io/os", "In", &["linux"]), &fields);
    let check = |fields: Value, member: PodBuilder, expected: bool| {
        assert_eq!(waits_for_pools(&[pool(fields.clone())], &member), expected, "{fields}");
    };
    let taints = json!([{"key": "gpu", "effect": "NoSchedule"}]);
    let tainted = json!({"spec template spec taints": taints});
    let used = |cpu: &str, nodes: &str| {
        let resources = json!({"cpu": cpu, "nodes": nodes});
        json!({"spec limits cpu": 10, "status resources": resources})
    };

    check(json!({}), third(), true);
    check(tainted.clone(), third(), false);
    check(tainted.clone(), third().toleration("gpu", "Exists", "", ""), true);
    check(json!({"spec template spec startupTaints": taints}), third(), true);
    check(json!({"spec limits cpu": "0"}), third(), false);
    check(json!({"spec limits memory": "0"}), third(), false);
    check(json!({"spec limits nvidia.com/gpu": "0"}), third(), true);
    check(json!({"spec replicas": 0}), third(), false);
    check(used("8", "0"), third(), true);
    check(used("9", "0"), third(), false);
    // The node has been launched, and has not registered yet.
    check(used("10", "1"), third(), true);

    let anywhere = pool(json!({"metadata name": "any", "spec template spec requirements": []}));
    assert!(waits_for_pools(&[pool(tainted), anywhere], &third()));
}

#[test]
fn a_member_waits_only_for_a_node_pool_whose_nodes_it_would_take() {
    let check = |pool: Value, member: &PodBuilder, expected: bool| {
        assert_eq!(waits_for_pools(std::slice::from_ref(&pool), member), expected, "{pool}");
    };
    let arch = "kubernetes.io/arch";
    let cpus = "karpenter.k8s.aws/instance-cpu";
    let on_arm = third().required_node_terms([node_term([requirement(arch, "In", &["arm64"])])]);
    let on_db = third().node_selector(&[("tier", "db")]);
    let any = || node_pool("kubernetes.io/os", "Exists", &[]);
    let labelled = |tier| changed(any(), &json!({"spec template metadata labels tier": tier}));

    check(any(), &on_arm, true);
    check(node_pool(arch, "In", &["amd64", "arm64"]), &on_arm, true);
    check(node_pool(arch, "In", &["amd64"]), &on_arm, false);
    check(node_pool(arch, "NotIn", &["arm64"]), &on_arm, false);
    check(any(), &on_db, false);
    check(node_pool("tier", "Exists", &[]), &on_db, true);
    check(labelled("db"), &on_db, true);
    check(labelled("web"), &on_db, false);
    check(node_pool(cpus, "In", &["1", "2"]), &third(), false);
    check(node_pool(cpus, "Lt", &["5"]), &third(), true);
}

#[test]
fn a_member_waits_only_for_a_machine_deployment_that_it_could_use() {
    let check = |fields: Value, expected: bool| {
        let machines = |zone: &str| {
            json!({
                "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "MachineDeployment",
                "metadata": {"name": zone},
                "spec": {"clusterName": "this", "template": {"spec": {"failureDomain": zone}}},
            })
        };
        let pools = [machines("a"), changed(machines("c"), &fields)];
        let member = third().node_selector(&[("tier", "db")]);
        assert_eq!(waits_for_pools(&pools, &member), expected, "{fields}");
    };
    let size = "metadata annotations cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size";
    let taints = "metadata annotations capacity.cluster-autoscaler.kubernetes.io/taints";
    let labels = "metadata annotations capacity.cluster-autoscaler.kubernetes.io/labels";

    check(json!({"spec replicas": 1}), true);
    check(json!({"spec replicas": 0}), false);
    check(json!({"spec replicas": 0, size: "3"}), true);
    check(json!({taints: "soft=1:PreferNoSchedule,gpu=true:NoSchedule"}), false);
    check(json!({labels: "disk=ssd,tier=db"}), true);
    check(json!({labels: "disk=ssd,tier=web"}), false);
}

#[test]
fn a_wait_counts_from_the_creation_of_the_pod() {
    let check = |age_minutes: i64, expected: usize| {
        let mut site = two_members(None, true);
        fill_zone_c(&mut site, |pod| pod);
        site.set(third().with(|pod| {
            let created = jiff::Timestamp::from_second(START_SECONDS - 60 * age_minutes);
            pod.metadata.creation_timestamp = created.ok();
        }));

        site.pass(MINUTE / 60);
        let minutes =
            std::iter::from_fn(|| site.node_of("db-2").is_empty().then(|| site.pass(MINUTE)));
        assert_eq!(minutes.take(10).count(), expected, "{age_minutes}");
    };
    check(1, 2);
    check(60, 0);
    // The clock of the API server is ahead.
    check(-60, 3);
}

#[test]
fn a_member_gives_up_a_zone_in_which_no_volume_is_created() {
    let check = |nodes: u32, prepare: fn(&mut Site), expected: std::ops::Range<u32>| {
        let mut site = two_members(None, true);
        (0..nodes).for_each(|number| site.add_node(host(&format!("c{number}"), "8")));
        // There is nothing to gain by preempting this pod.
        site.set(web("low", "c0").priority(-1));
        prepare(&mut site);
        site.set(third());

        let is_placed = |second: &u32| {
            site.pass(MINUTE / 60);
            let node = site.node_of("db-2");
            if node.starts_with('c') {
                // The provisioner removes the node from the claim as soon as it is written.
                std::mem::take(&mut site.lost).iter().for_each(|write| {
                    site.answer(Reply::new(write.id, Outcome::Applied(None)));
                });
                let reset = claim("data-2").class("disks").version(&(100 + second).to_string());
                site.see(Event::upsert(reset.build()));
            }
            node.starts_with(['a', 'b'])
        };
        let seconds = (1..1_000).find(is_placed);
        assert!(seconds.is_some_and(|seconds| expected.contains(&seconds)), "{seconds:?}");
        assert_eq!(site.evicted(), [""; 0]);
    };
    check(2, |_| {}, 170..190);
    check(2, |site| site.add_policy(json!({"patience": "10s"})), 10..20);
    check(50, |site| site.add_policy(json!({"patience": "10s"})), 10..20);
    // The database has stopped without the member.
    let crash = |site: &mut Site| {
        site.set(ready(member(1).claim("data-1").on("b1"), false));
    };
    check(2, crash, 1..10);
}

#[test]
fn nobody_waits_for_a_node_whose_drain_the_wait_would_block() {
    let check = |case: &str, staying: PodBuilder, has_budget: bool, expected: bool| {
        let mut site = Site::new(None);
        site.scale(6);
        site.close("c1", CORDONED, 0);
        for (ordinal, node) in [(0, "a1"), (1, "b1"), (3, "a2"), (4, "b1")] {
            site.set(ready(member(ordinal).on(node), true));
        }
        site.set(ready(member(5).on(if case == "a member" { "c1" } else { "c2" }), true));
        site.add_node(host("c2", "2").taint("reserved", "", "NoSchedule"));
        site.set(ready(staying.on("c1"), true));
        if has_budget {
            add_budget(&mut site, "default", 1);
        }
        site.add_volume(2, &[]);
        assert_eq!(waits(site, third()), expected, "{case}");
    };
    let neighbour = || web("proxy", "").namespace("default");

    check("a member", web("web", ""), false, false);
    check("a pod under the same budget", neighbour(), true, false);
    check("a pod without a budget", neighbour(), false, true);
    check("a pod that is leaving", neighbour().terminating(), true, true);
}

#[test]
fn two_waits_do_not_block_each_others_drains() {
    let check = |is_b1_drained: bool, expected: bool| {
        let mut site = two_members(None, false);
        site.add_node(host("c1", "8"));
        site.close("c1", CORDONED, 0);
        if is_b1_drained {
            site.close("b1", CORDONED, 0);
        }
        // Another database lacks the member that it had on b1, and still has one on c1.
        let other = |ordinal| member(ordinal).namespace("other").uid(&format!("other-{ordinal}"));
        site.set(ready(other(0).on("a1"), true));
        site.set(ready(other(2).on("c1"), true));
        site.set(other(1).node_selector(&[(ZONE, "d")]));
        add_budget(&mut site, "other", 1);
        site.add_volume(2, &[]);
        assert_eq!(waits(site, third()), expected, "{is_b1_drained}");
    };
    check(false, true);
    check(true, false);
}

#[test]
fn a_member_waits_for_the_successor_of_a_deleted_host() {
    let check = |has_successor: bool, minutes: u32, expected: &[&str]| {
        let without_zone = |name| {
            host(name, "8").with(|node| node.metadata.labels = [(HOST, name)].into_iter().collect())
        };
        let mut site = two_members(None, false);
        ["a1", "b1"].into_iter().for_each(|name| site.add_node(without_zone(name)));
        site.add_node(without_zone("a2").unschedulable());
        site.add_volume(2, &[]);
        site.set(third());
        site.pass(MINUTE);

        let key = PodKey::new("", "a2");
        site.see(Change::<api::Node>::Delete { key, uid: "".into() }.into());
        site.pass(MINUTE);
        site.change_leader();
        site.pass(minutes * MINUTE);
        if has_successor {
            site.add_node(without_zone("a3"));
        }
        site.pass(MINUTE / 2);
        assert!(expected.contains(&&*site.node_of("db-2")), "{minutes}: {}", site.node_of("db-2"));
    };
    check(false, 12, &[""]);
    check(true, 12, &["a3"]);
    check(false, 13, &["a1", "b1"]);
}
