//! A replica that could take over without the newest writes starts at once. Afterwards, the reports
//! lead to its move. If it has to stay pending, advice that starts it names the risk.

use serde_json::{Value, json};

use crate::command::Dump;

const RISK: &str = "it can take over, and these writes are lost";

fn case(name: &str) -> Dump {
    Dump::of(&format!("writes/{name}"))
}

/// Whether the only pending pod gets a node without a wait.
fn starts(dump: &Dump) -> bool {
    let pod = &dump.json("simulate")["pods"][0];
    pod["node"].as_str().is_some_and(|node| !node.is_empty())
        && pod["waitSeconds"].as_u64().unwrap_or(0) == 0
}

#[test]
#[ignore = "needs more time"]
fn a_drained_replica_starts_at_once_unless_a_majority_elects_or_it_is_empty() {
    let cases = [
        ("cloudnative-pg-of-two", true),
        ("patroni-of-three", true),
        ("sentinel-of-three", true),
        ("zonal-disk", true),
        ("safe-zone-is-full", true),
        ("control-free-host", true),
        ("control-etcd", false),
        ("control-mongodb", false),
        ("control-new-replica", false),
        ("control-required", false),
    ];
    for (name, expected) in cases {
        assert_eq!(starts(&case(name)), expected, "{name}");
    }
}

#[test]
#[ignore = "needs more time"]
fn a_simulation_reports_a_stored_wait_only_if_the_member_goes_on_waiting() {
    for (name, expected) in [("cloudnative-pg-of-two", true), ("control-etcd", false)] {
        let mut dump = case(name);
        let metadata = &mut dump.get("Pod", "db-2")["metadata"];
        let [since, until] = ["2026-12-20T11:59:54Z", "2026-12-20T12:14:00Z"];
        let wait = json!({"uid": metadata["uid"], "since": since, "until": until});
        metadata["annotations"] = json!({"quorate.dev/wait": wait.to_string()});
        assert_eq!(starts(&dump), expected, "{name}");
    }
}

#[test]
#[ignore = "needs more time"]
fn a_switch_in_the_custom_resource_decides_who_can_take_over() {
    let check = |labels: Value, [version, kind]: [&str; 2], specs: [Value; 2]| {
        for (spec, expected) in specs.into_iter().zip([true, false]) {
            let mut dump = case("control-etcd")
                .with("Pod", |pod| pod["metadata"]["labels"] = labels.clone())
                .with("StatefulSet", |set| {
                    set["spec"]["template"]["metadata"]["labels"] = labels.clone();
                    set["spec"]["selector"]["matchLabels"] = labels.clone();
                });
            let metadata = json!({"name": "db", "namespace": "db", "uid": "resource"});
            let resource =
                json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec});
            dump.0.push(resource);
            assert_eq!(starts(&dump), expected, "{kind}: {spec}");
        }
    };
    check(
        json!({"app.kubernetes.io/name": "mariadb", "app.kubernetes.io/instance": "db"}),
        ["k8s.mariadb.com/v1alpha1", "MariaDB"],
        ["replication", "galera"].map(|mode| json!({"replicas": 3, mode: {"enabled": true}})),
    );
    check(
        json!({
            "app.kubernetes.io/name": "mysql", "app.kubernetes.io/part-of": "percona-server",
            "app.kubernetes.io/component": "database", "app.kubernetes.io/instance": "db",
        }),
        ["ps.percona.com/v1", "PerconaServerMySQL"],
        ["async", "group-replication"].map(|it| json!({"mysql": {"size": 3, "clusterType": it}})),
    );
    check(
        json!({
            "strimzi.io/kind": "Kafka", "strimzi.io/broker-role": "true",
            "strimzi.io/cluster": "db",
        }),
        ["kafka.strimzi.io/v1", "Kafka"],
        [json!("true"), json!(false)]
            .map(|it| json!({"kafka": {"config": {"unclean.leader.election.enable": it}}})),
    );
}

#[test]
#[ignore = "needs more time"]
fn the_audit_leads_to_the_plan_whatever_becomes_of_the_drained_host() {
    let mut dump = case("cloudnative-pg-of-two");
    let status = dump.get("Pod", "db-1")["status"].clone();
    let replica = dump.get("Pod", "db-2");
    replica["spec"]["nodeName"] = json!("n1");
    replica["status"] = status;

    let back = Dump(dump.0.clone()).set("n2", "spec", json!({}));
    let dead = Dump(back.0.clone()).ready("n2", "Unknown");
    let gone = Dump(dump.0.clone()).without(&["n2"]);
    for (dump, advice) in [
        (dump, "Uncordon node n2 after its maintenance. If no node returns, add a node"),
        (dead, "are ready again. If they do not return, replace them"),
        (back, "Move pod db-2 from node n1 to node n2"),
        (gone, "Add a node"),
    ] {
        dump.ask("audit").says(advice).says("quorate plan ");
        dump.ask("plan").says(advice);
    }
}

#[test]
fn without_role_labels_the_plan_moves_the_member_that_has_restarted() {
    for restarted in ["db-0", "db-1"] {
        let mut dump = case("sentinel-of-three").set("n3", "spec", json!({}));
        let status = dump.get("Pod", "db-0")["status"].clone();
        for (name, node) in [("db-0", "n1"), ("db-1", "n1"), ("db-2", "n2")] {
            let pod = dump.get("Pod", name);
            let day = if name == restarted { 19 } else { 1 };
            pod["metadata"]["creationTimestamp"] = json!(format!("2026-12-{day:02}T12:00:00Z"));
            pod["spec"]["nodeName"] = json!(node);
            pod["status"] = status.clone();
        }
        assert_eq!(dump.json("plan")["moves"][0]["pod"], restarted);
    }
}

#[test]
fn a_pending_member_is_told_to_uncordon_the_node_that_it_holds() {
    let mut dump = case("cloudnative-pg-of-two").set("n1", "spec.unschedulable", json!(true));
    let annotations = json!({
        "quorate.dev/held-for": "db/db-2", "quorate.dev/held-node": "n2",
        "quorate.dev/held-because": "Restart",
    });
    let metadata = json!({
        "name": "hold", "namespace": "quorate-holds", "uid": "hold",
        "labels": {"quorate.dev/hold": "quorate"}, "annotations": annotations,
    });
    let spec = json!({"schedulingGates": [{"name": "quorate.dev/hold"}]});
    dump.ask("why db/db-2").says("kubectl uncordon n1");
    dump.0.push(json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}));
    dump.ask("why db/db-2").says("kubectl uncordon n2").omits("kubectl uncordon n1");
}

#[test]
fn the_primary_comes_first_and_its_replica_has_only_the_risk() {
    let dump = case("pending-replica");
    let why = dump.json("why");
    assert_eq!([&why["pods"][0]["pod"], &why["pods"][1]["pod"]], ["carts-2", "carts-1"]);
    for change in why["pods"][1]["unblock"].as_array().unwrap() {
        assert!(change["warning"].as_str().unwrap().contains(RISK), "{change}");
    }
    dump.ask("why db/carts-1").says("Fix: First bring back the primary carts-2").omits("uncordon");
    dump.ask("audit").says("First bring back the primary carts-2");
    dump.ask("what-if upgrade").says(RISK).omits("First uncordon");
}

#[test]
fn only_its_claim_may_show_the_primary() {
    let mut dump = case("pending-replica");
    dump.remove("Pod", "carts-2");
    dump.ask("why db/carts-1").says("First bring back the primary carts-2").omits("uncordon");
    dump.get("PersistentVolumeClaim", "carts-2")["metadata"]["labels"]["cnpg.io/instanceRole"] =
        json!("replica");
    dump.ask("why db/carts-1").says("before the member with the claim carts-2").says(RISK);
}

#[test]
fn the_uncordon_for_another_pod_has_the_risk_too() {
    let mut dump = case("pending-replica");
    let other = dump.copy("Pod", "carts-1", "other");
    other["metadata"]["labels"] = json!({});
    other["metadata"]["ownerReferences"] = json!([]);
    other["spec"]["volumes"] = json!([]);
    other["spec"]["nodeSelector"] = json!({"kubernetes.io/hostname": "b1"});
    dump.ask("why db/other").says("Uncordon node b1").says(RISK);
}

#[test]
fn there_is_no_such_risk_beside_a_working_primary_or_with_a_majority() {
    case("control-required").ask("why db/db-2").says("Uncordon").omits(RISK);
    let unready = case("control-etcd").ready("db-0", "False").ready("db-1", "False");
    let stuck = unready.set("db-2", "spec.nodeSelector", json!({"kubernetes.io/hostname": "n3"}));
    stuck.ask("why db/db-2").says("Uncordon").omits(RISK);
}
