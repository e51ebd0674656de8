//! `what-if upgrade` on the dumps in `tests/data/upgrades`. Their right answers are model-labelled.

use serde_json::{Value, json};

use crate::command::{Dump, run, saved};

fn case(name: &str) -> Dump {
    Dump::of(&format!("upgrades/{name}"))
}

/// Each obstacle is a kind and an object. Any obstacle fails the gate.
#[track_caller]
fn check(dump: &Dump, flags: &str, outcome: &str, expected: &[&str]) -> Value {
    let line = format!("what-if upgrade --fail-on stop,blocked -o json {flags}");
    let report = run(&line, &[&dump.file()]).exits(i32::from(!expected.is_empty())).json();
    let obstacles = report["obstacles"].as_array().unwrap();
    let found =
        obstacles.iter().map(|it| format!("{} {}", it["kind"], it["object"]).replace('"', ""));
    assert_eq!(Vec::from_iter(found), expected);
    assert!(obstacles.iter().all(|obstacle| obstacle["remedy"] != ""), "{report:#}");
    assert_eq!(report["outcome"], outcome);
    report
}

#[test]
#[ignore = "needs more time"]
fn a_budget_that_never_lets_a_pod_go_is_named_once() {
    let check = |name, flags, expected: &[&str]| check(&case(name), flags, "hangs", expected);
    check("budget-allows-nothing", "", &["blocks db/ledger-pdb"]);
    check("operator-budget", "--replace", &["blocks db/login-primary"]);
    check("already-unready", "", &["blocks shop/web"]);
    check("no-room-in-place", "", &["blocks shop/api"]);
    check("two-budgets", "", &["blocks apps/search and apps/all-of-apps"]);
    check("longhorn-last-copy", "", &["blocks Longhorn"]);
    let hosts =
        ["blocks rook-ceph/rook-ceph-osd-host-n2", "blocks rook-ceph/rook-ceph-osd-host-n3"];
    check("rook-osd-down", "", &hosts);
}

#[test]
#[ignore = "needs more time"]
fn only_the_chosen_nodes_count() {
    check(&case("budget-allows-nothing"), "n1 n3", "finishes", &[]);
    check(&case("no-budget"), "-l topology.kubernetes.io/zone=a", "finishes", &[]);
}

#[test]
#[ignore = "needs more time"]
fn local_data_is_lost_only_if_its_node_is_replaced() {
    let dump = case("local-disks-replaced");
    check(&dump, "--replace", "hangs", &["losesData db/events/brokers", "blocks db/events"]);
    dump.ask("what-if upgrade").exits(1).says("AKS");
    check(&dump, "--replace=false", "finishes", &[]);
}

#[test]
#[ignore = "needs more time"]
fn a_database_without_a_budget_fails_unless_it_is_accepted() {
    let dump = case("no-budget");
    check(&dump, "--replace", "finishes", &["mayStop db/catalog/replset"]);
    dump.ask("what-if upgrade --replace --fail-on blocked").exits(0);

    let gate = "what-if upgrade --replace --fail-on stop";
    let by_file = dump.ask(&format!("{gate} --accept {}", saved("db/catalog: a cache")));
    let annotated = dump.with("StatefulSet", |set| {
        set["metadata"]["annotations"] = json!({"quorate.dev/accept": "a cache"});
    });
    for answer in [by_file, annotated.ask(gate)] {
        answer.exits(0).says("accepted: a cache");
    }
}

#[test]
#[ignore = "needs more time"]
fn healthy_clusters_pass_in_place() {
    for name in ["cnpg-on-longhorn", "cnpg-on-local-disks", "rook", "etcd-on-local-disks"] {
        check(&case(&format!("healthy-{name}")), "", "finishes", &[]);
    }
}

#[test]
#[ignore = "needs more time"]
fn healthy_clusters_pass_with_new_nodes() {
    let names = ["zonal-pool", "full-pool-with-surge", "kafka-in-zones", "cnpg-on-longhorn"];
    for name in names {
        check(&case(&format!("healthy-{name}")), "--replace", "finishes", &[]);
    }
}

#[test]
fn harmless_effects_are_listed_and_pass() {
    let check = |name: &str, field: &str, object: &str| {
        let report = check(&case(name), "--replace", "finishes", &[]);
        assert!(report[field].to_string().contains(object), "{report}");
    };
    check("healthy-single-database", "interrupted", "db/wiki");
    check("healthy-bare-pod", "deletedPods", "default/debug");
}

#[test]
#[ignore = "needs more time"]
fn guard_pods_of_openshift_return_with_their_nodes() {
    for (namespace, outcome, expected) in
        [("openshift-etcd", "finishes", &[][..]), ("own", "hangs", &["blocks own/guard"])]
    {
        let mut dump = case("healthy-single-database");
        let labels = json!({"app": "guard"});
        dump.0.extend(["n1", "n2", "n3"].map(|node| {
            let metadata = json!({"name": node, "namespace": namespace, "labels": labels});
            let spec = json!({"nodeName": node, "containers": [{"name": "guard"}]});
            json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
        }));
        dump.0.push(json!({
            "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
            "metadata": {"name": "guard", "namespace": namespace},
            "spec": {"minAvailable": 2, "selector": {"matchLabels": labels}},
        }));
        check(&dump, "", outcome, expected);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_member_that_joins_a_sibling_blocks_a_later_drain_unless_a_policy_forbids_that() {
    let dump = case("two-on-a-host");
    check(&dump, "", "mayHang", &["blocks pg/pg"]);
    let mut apart = Dump(dump.0.clone());
    apart.0.push(json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
        "metadata": {"name": "apart", "namespace": "pg"},
        "spec": {
            "selector": {"matchLabels": {"cnpg.io/cluster": "pg"}}, "maxMembers": 1,
            "levels": [{"key": "kubernetes.io/hostname", "mode": "Required"}],
        },
    }));
    check(&apart, "", "finishes", &[]);

    let dump = dump.with("Pod", |pod| pod["spec"]["schedulerName"] = json!("default-scheduler"));
    let report = check(&dump, "", "mayHang", &["blocks pg/pg"]);
    let order = report["obstacles"][0]["order"].as_array().unwrap();
    assert!(order.len() > 1 && order.ends_with(&[json!("n2")]), "{order:?}");
}

#[test]
fn the_static_pods_of_the_control_plane_need_no_budget_and_lose_no_data() {
    let mut dump = case("healthy-etcd-on-local-disks").with("Pod", |pod| {
        pod["metadata"]["ownerReferences"][0]["kind"] = json!("Node");
        pod["spec"]["volumes"] = json!([{"name": "data", "hostPath": {"path": "/var/lib/etcd"}}]);
    });
    dump.0.retain(|object| object["kind"] == "Node" || object["kind"] == "Pod");
    check(&dump, "", "finishes", &[]);
    check(&dump, "--replace", "finishes", &[]);
}

#[test]
#[ignore = "needs more time"]
fn an_empty_dir_loses_the_data_of_a_single_database() {
    let wiped = |name| {
        let volumes = json!([{"name": "data", "emptyDir": {}}]);
        case(name).with("Pod", |pod| pod["spec"]["volumes"] = volumes.clone())
    };
    wiped("healthy-single-database")
        .ask("what-if upgrade --fail-on stop")
        .exits(1)
        .says("Data loss: db/wiki");
    let report = check(&wiped("healthy-etcd-on-local-disks"), "", "finishes", &[]);
    assert_eq!(report["wiped"], json!(["db/locks/members"]));
}

#[test]
#[ignore = "needs more time"]
fn a_local_volume_without_a_pod_is_lost_too_and_can_be_accepted() {
    let mut dump = case("healthy-etcd-on-local-disks")
        .with("StatefulSet", |set| set["spec"]["replicas"] = json!(0));
    dump.0.retain(|object| object["kind"] != "Pod");
    check(&dump, "n3 --replace", "finishes", &["losesData db/data-locks-2"]);
    let gate = "what-if upgrade n3 --replace --fail-on stop --accept";
    dump.ask(&format!("{gate} {}", saved("db/data-locks-2: old"))).exits(0);
    dump.ask(&format!("{gate} {}", saved("lost-data:db/data-locks-2: old")))
        .exits(0)
        .says("All obstacles are accepted");

    let owners = json!([{"kind": "Pod", "name": "job", "controller": true}]);
    let dump =
        dump.with("PersistentVolumeClaim", |it| it["metadata"]["ownerReferences"] = owners.clone());
    check(&dump, "--replace", "finishes", &[]);
}

#[test]
#[ignore = "needs more time"]
fn a_vault_that_waits_for_its_own_node_may_stay_sealed() {
    let mut dump = case("healthy-vault-with-auto-unseal")
        .with("Pod", |pod| pod["spec"]["containers"][0]["env"] = json!([]));
    assert!(
        check(&dump, "--replace", "finishes", &[])["unknownReturns"]["db/secrets-0"].is_string()
    );
    let used = Vec::from_iter(dump.0.iter().map(|object| object["spec"]["nodeName"].clone()));
    dump.0.retain(|object| object["kind"] != "Node" || used.contains(&object["metadata"]["name"]));
    assert!(check(&dump, "", "finishes", &[])["unknownReturns"]["db/secrets-0"].is_string());
}

#[test]
fn an_old_cordon_is_named_if_it_keeps_a_member_from_its_disk() {
    let dump = case("healthy-etcd-on-local-disks").with("Node", |node| {
        node["spec"]["unschedulable"] = json!(node["metadata"]["name"] == "n1")
    });
    dump.ask("what-if upgrade").says("First uncordon n1");
}

#[test]
fn a_replica_that_starts_is_no_reason_to_give_up_the_budget() {
    let dump = case("healthy-cnpg-on-local-disks").with("Pod", |pod| {
        if pod["metadata"]["labels"]["cnpg.io/instanceRole"] == "replica" {
            pod["status"] = json!({"phase": "Pending"});
        }
    });
    dump.ask("what-if upgrade").says("First wait until all members").omits("enablePDB");
}

#[test]
#[ignore = "needs more time"]
fn a_database_stops_with_the_one_that_it_needs() {
    let dump = case("single-etcd-of-patroni");
    let report = check(&dump, "s1", "finishes", &["stops db/pg/instances"]);
    assert!(report["obstacles"][0]["because"].as_str().unwrap().contains("db/store"));
    let alone = check(&dump.without(&["store", "store-0"]), "d1", "finishes", &[]);
    assert!(alone["unknown"]["db/pg/instances"].is_string());
    check(&case("operator-down"), "d1", "finishes", &["mayStop db/pg/instances"]);
}

#[test]
#[ignore = "needs more time"]
fn karpenter_never_starts_on_a_pod_that_may_not_be_evicted() {
    let dump = case("karpenter-and-a-primary");
    check(&dump, "a1 --replace", "mayHang", &["mayBlock db/orders-primary"]);
    check(&dump, "b1 --replace", "finishes", &[]);
    let marked = json!({"karpenter.sh/do-not-disrupt": "true"});
    let dump = dump.with("Pod", |pod| {
        if pod["metadata"]["namespace"] == "db" {
            pod["metadata"]["annotations"] = marked.clone();
        }
    });
    check(&dump, "b1 --replace", "mayHang", &["mayBlock db/orders/instances"]);

    let forced = dump.with("NodePool", |pool| {
        pool["spec"]["template"]["spec"]["terminationGracePeriod"] = json!("24h");
    });
    check(&forced, "a1 --replace", "finishes", &[]);
}

#[test]
#[ignore = "needs more time"]
fn the_grace_period_of_karpenter_is_that_of_the_node_claim() {
    let cluster = |of_pool: Option<&str>, spec: Value, status: Value| {
        let mut dump = case("karpenter-and-a-primary").with("NodePool", |pool| {
            pool["spec"]["template"]["spec"]["terminationGracePeriod"] = json!(of_pool);
        });
        dump.0.push(json!({
            "apiVersion": "karpenter.sh/v1", "kind": "NodeClaim", "metadata": {"name": "main-a1"},
            "spec": spec, "status": status,
        }));
        // A dump has to keep what the forecast reads.
        Dump(dump.ask("dump").json()["items"].as_array().unwrap().clone())
    };
    let of_node = json!({"nodeName": "a1"});
    let stale = cluster(Some("24h"), json!({}), of_node.clone());
    let report = check(&stale, "a1 --replace", "mayHang", &["mayBlock db/orders-primary"]);
    assert!(report["obstacles"][0]["remedy"].to_string().contains("only to new nodes"));
    let forced = cluster(None, json!({"terminationGracePeriod": "24h"}), of_node);
    check(&forced, "a1 --replace", "finishes", &[]);
    let released = cluster(Some("24h"), json!({"quorate.dev/drifted": null}), Value::Null);
    check(&released, "a1 --replace", "finishes", &[]);

    let mark = json!({"karpenter.sh/do-not-disrupt": "true"});
    let marked = forced.set("a1", "metadata.annotations", mark);
    check(&marked, "a1 --replace", "mayHang", &["mayBlock a1"]);
}

#[test]
#[ignore = "needs more time"]
fn longhorn_is_one_obstacle_and_has_no_more_copies_than_nodes() {
    check(&case("longhorn-on-one-node"), "", "hangs", &["blocks Longhorn"]);
    let dump = case("longhorn-strict-local");
    let gate = |file: &str| {
        dump.ask(&format!("what-if upgrade n2 n3 --fail-on blocked --accept {}", saved(file))).code
    };
    let budgets = dump.0.iter().filter(|it| it["kind"] == "PodDisruptionBudget");
    let names = budgets.map(|it| it["metadata"]["name"].as_str().unwrap());
    let old: Vec<String> = names.map(|name| format!("longhorn-system/{name}: known\n")).collect();
    let old: Vec<&str> =
        old.iter().map(String::as_str).filter(|it| it.contains("manager")).collect();
    assert_eq!([gate("Longhorn: known"), gate(&old.concat()), gate(old[1])], [0, 0, 1]);
}

#[test]
#[ignore = "needs more time"]
fn monitoring_and_guessed_groups_without_claims_need_no_budget() {
    check(&case("healthy-without-budgets"), "", "finishes", &[]);
}

/// A healthy etcd whose node n1 was drained so many minutes ago.
fn rebooting(minutes: i64) -> Dump {
    let since = jiff::Timestamp::now() - jiff::SignedDuration::from_mins(minutes);
    let taint = json!({
        "key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule", "timeAdded": since,
    });
    let mut dump = case("healthy-etcd-on-local-disks");
    dump.make_pending("locks-0");
    dump.set("n1", "spec", json!({"unschedulable": true, "taints": [taint]}))
}

#[test]
#[ignore = "needs more time"]
fn only_a_lasting_obstacle_fails_during_a_reboot() {
    let gate = "what-if upgrade --fail-on stop,blocked";
    let allowing = format!("{gate} --allow-reboot");
    rebooting(10).ask(gate).exits(1);
    rebooting(10).ask(&allowing).exits(0).warns("n1");
    rebooting(31).ask(&allowing).exits(1);

    let strict = rebooting(10).with("PodDisruptionBudget", |budget| {
        budget["spec"] = json!({"selector": budget["spec"]["selector"], "maxUnavailable": 0});
    });
    strict.ask(&allowing).exits(1).says("db/locks");
}
