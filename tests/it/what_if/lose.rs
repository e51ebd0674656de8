//! What `what-if lose` says about a loss, and about the time after it.

use serde_json::{Value, json};

use crate::clusters::objects::{DEMO, TIKV, spread};
use crate::clusters::{HOST, ZONE};
use crate::command::{Dump, refused, run};

const HELD_BACK: &str =
    "shop/ledger-1 notReplaced its StatefulSet first waits for a pod with a lower ordinal";

#[test]
fn what_if_lose_names_the_databases_that_stop() {
    let lost = run("what-if lose zone=gh -o json --snapshot", &[TIKV]).quiet().json();
    assert_eq!(lost["schema"], "quorate.dev/what-if/v1");
    assert_eq!(lost["groups"][0]["group"], "infra/zebra/tikv");
    let lost = run("what-if lose zone=xr -o json --snapshot", &[TIKV]).quiet().json();
    assert_eq!(lost["groups"], json!([]));
    refused("what-if lose zone=nowhere --snapshot", &[TIKV]);
}

#[test]
#[ignore = "needs more time"]
fn members_of_one_rack_are_one_loss() {
    // ledger-0 and ledger-3 are the rack r0 of the database. It is no etcd, whose majority the
    // policy could not drop.
    let racks = || {
        let mut dump = spread().replace("etcd", "store").set("ledger", "spec.replicas", json!(4));
        dump.copy("Pod", "ledger-0", "ledger-3");
        let policy = json!({"apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
            "metadata": {"name": "racks", "namespace": "shop"},
            "spec": {"selector": {"matchLabels": {"app.kubernetes.io/name": "store"}},
                "keys": {"rack": "rack"}, "rule": "copies", "replicationFactor": 3, "needed": 2}});
        dump.0.push(policy);
        (0..4).fold(dump, |dump, member| {
            dump.set(
                &format!("ledger-{member}"),
                "metadata.labels.rack",
                json!(format!("r{}", member % 3)),
            )
        })
    };

    for dump in [
        racks().ready("ledger-0", "False"),
        racks().ready("ledger-0", "False").ready("ledger-3", "False"),
        racks().ready("ledger-0", "False").set("ledger-3", "spec.nodeName", json!("")),
    ] {
        dump.ask("what-if lose zone=a").says("no database would stop");
        let group = &dump.json("what-if lose zone=b")["groups"][0];
        assert_eq!([&group["left"], &group["needed"]], [1, 2]);
    }
    racks()
        .ready("ledger-0", "False")
        .ready("ledger-1", "False")
        .ask("audit --fail-on down")
        .exits(1);
}

/// Checks the outcome and the reason for each lost member.
#[track_caller]
fn check(dump: &Dump, loss: &str, expected: &[&str]) {
    let answer = dump.json(&format!("what-if lose {loss}"));
    let line = |member: &Value| {
        let fields = ["pod", "outcome", "reason"].map(|field| member[field].as_str());
        fields.into_iter().flatten().collect::<Vec<_>>().join(" ")
    };
    let lines: Vec<String> = answer["members"].as_array().unwrap().iter().map(line).collect();
    assert_eq!(lines, expected);
}

/// ledger-0 is on a1, ledger-1 on a2 and ledger-2 on b1. Each asks for one CPU of eight.
fn ledger() -> Dump {
    Dump::of("inputs/reference")
}

/// The same with this many free CPUs on b1 and none on c1.
fn tight(free: u32) -> Dump {
    let cpus = |count: u32| json!({"cpu": count.to_string(), "pods": "110"});
    ledger().set("b1", "status.allocatable", cpus(free + 1)).set(
        "c1",
        "status.allocatable",
        cpus(0),
    )
}

fn with(mut dump: Dump, kind: &str, name: &str, spec: Value) -> Dump {
    let version = if kind.ends_with("Policy") { "quorate.dev/v1alpha1" } else { "v1" };
    let metadata = json!({"name": name, "namespace": "shop", "uid": name});
    dump.0.push(json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}));
    dump
}

/// Adds a stateless pod of one CPU.
fn with_web(dump: Dump, node: &str, priority: i32) -> Dump {
    let containers = json!([{"name": "web", "resources": {"requests": {"cpu": "1"}}}]);
    let spec = json!({"nodeName": node, "priority": priority, "containers": containers});
    let owner = json!([{"kind": "ReplicaSet", "name": "web", "uid": "set", "controller": true}]);
    with(dump, "Pod", "web", spec).set("web", "metadata.ownerReferences", owner)
}

fn with_claim(dump: Dump) -> Dump {
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    dump.set("ledger-0", "spec.volumes", volumes)
}

/// Gives ledger-0 a volume that the nodes with this label reach.
fn with_volume(key: &str, value: &str) -> Dump {
    let term = json!({"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]});
    let volume = json!({"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}});
    let dump = with(with_claim(ledger()), "PersistentVolume", "disk", volume);
    with(dump, "PersistentVolumeClaim", "data", json!({"volumeName": "disk"})).set(
        "data",
        "metadata.annotations",
        json!({"pv.kubernetes.io/bind-completed": "yes"}),
    )
}

#[test]
#[ignore = "needs more time"]
fn lost_members_compete_for_the_room_that_is_left() {
    let crowded_out = "shop/ledger-1 noRoom other lost pods take the room first";
    check(&tight(2), "zone=a", &["shop/ledger-0 returns", "shop/ledger-1 returns"]);
    check(&tight(1), "zone=a", &["shop/ledger-0 returns", crowded_out]);
    check(&tight(0), "node=a1,node=a2", &["shop/ledger-0 noRoom Insufficient cpu", HELD_BACK]);
    check(&with_web(tight(2), "a1", 0), "zone=a", &["shop/ledger-0 returns", crowded_out]);
    check(
        &with_web(tight(2), "a1", -1),
        "zone=a",
        // The web pod is back before the StatefulSet creates the second member.
        &[
            "shop/ledger-0 returns",
            "shop/ledger-1 returns the pod restarts by preempting other pods",
        ],
    );
    check(
        &with_web(tight(2), "b1", -1),
        "zone=a",
        &[
            "shop/ledger-0 returns",
            "shop/ledger-1 returns the pod restarts by preempting other pods",
        ],
    );
    check(&tight(1), "zone=c", &[]);
}

#[test]
#[ignore = "needs more time"]
fn volumes_and_selectors_tie_a_member_to_the_lost_place() {
    let tied = "shop/ledger-0 tied no other node can reach the data";
    check(&with_volume(HOST, "a1"), "node=a1", &[tied]);
    check(&with_volume(ZONE, "a"), "node=a1", &["shop/ledger-0 returns"]);
    check(&with_volume(ZONE, "a"), "zone=a", &[tied, HELD_BACK]);
    check(&with_claim(ledger()), "node=a1", &["shop/ledger-0 unknown the volume was not found"]);

    let selected = ledger().set("ledger-0", "spec.nodeSelector", json!({HOST: "a1"}));
    check(
        &selected,
        "node=a1",
        &["shop/ledger-0 tied a node selector or node affinity allows no other node"],
    );
}

#[test]
#[ignore = "needs more time"]
fn a_member_returns_only_where_its_scheduler_would_put_it() {
    let outcome = |dump: Dump| dump.json("what-if lose zone=a")["members"][0]["outcome"].clone();
    let selector = json!({"matchLabels": {"app.kubernetes.io/instance": "ledger"}});
    let set = |path: &str, value: Value| spread().set("ledger-0", path, value);

    assert_eq!(outcome(spread()), "returns");
    let tolerant = set("spec.tolerations", json!([{"operator": "Exists"}]));
    assert_eq!(outcome(tolerant.ready("b1", "False").ready("c1", "False")), "noRoom");

    let term = json!([{"topologyKey": ZONE, "labelSelector": selector}]);
    let apart =
        json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": term}});
    assert_eq!(outcome(set("spec.affinity", apart)), "noRoom");

    for (policy, expected) in [("Ignore", "noRoom"), ("Honor", "returns")] {
        let spread = json!([{
            "topologyKey": ZONE, "labelSelector": selector, "maxSkew": 1,
            "whenUnsatisfiable": "DoNotSchedule", "nodeTaintsPolicy": policy,
        }]);
        assert_eq!(outcome(set("spec.topologySpreadConstraints", spread)), expected);
    }

    for (scheduler, expected) in [("quorate", "noRoom"), ("default-scheduler", "returns")] {
        let policy = json!({"selector": selector, "levels": [{"key": ZONE, "mode": "Required"}]});
        let dump = set("spec.schedulerName", json!(scheduler));
        assert_eq!(outcome(with(dump, "PlacementPolicy", "zones", policy)), expected);
    }
}

#[test]
#[ignore = "needs more time"]
fn an_answer_about_one_namespace_names_it() {
    let scope = ["--namespace", "shop", "--snapshot", DEMO];
    let lost = run("what-if lose zone=b", &scope).quiet();
    lost.starts_with("If zone b (4 hosts) failed, no database in namespace shop would stop.");
    lost.omits("billing");
    run("", &scope).quiet().starts_with("1 of 3 databases in namespace shop would stop if");
    run("what-if drain b1 b2 b3 b4", &scope).quiet().says("billing/ledger would stop.");
}

#[test]
#[ignore = "needs more time"]
fn several_failures_are_separated_by_commas_or_spaces() {
    let audit = ["--snapshot", DEMO, "--if-lost"];
    let lose = ["--snapshot", DEMO, "what-if", "lose"];
    for command in [&audit, &lose[..]] {
        for lost in [&["zone=b", "zone=c"][..], &["zone=b,zone=c"]] {
            run("", &[command, lost].concat())
                .quiet()
                .says("If zone b and zone c (8 hosts) failed, 4 databases");
        }
    }
}
