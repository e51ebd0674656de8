//! Each cause has its own name, and comes with a change that helps.

use serde_json::{Value, json};

use super::{changes, first_advice, kinds, why};
use crate::command::{Dump, run};

#[test]
fn why_names_the_cause_and_nothing_that_cannot_help() {
    let check = |name: &str, pod: &str, cause: &str, change: &str| {
        let answer = Dump::case(name).json(&format!("why {pod}"));
        let has = |field: &str, text| answer["unblock"][0][field].as_str().unwrap().contains(text);
        assert!(has("cause", cause) && has("change", change), "{answer:#}");
        let all = answer["unblock"].to_string();
        assert!(!all.contains("job.batch") && !all.contains("make room for it"), "{answer:#}");
    };
    check("cnpg-join-wrong-host", "db/pg-3-join-x7k2p", "Immediate", "WaitForFirstConsumer");
    check("scylla-immediate", "db/ring-dc1-r2-0", "No new node can help", "WaitForFirstConsumer");
    check("opensearch-ordered-deadlock", "db/logs-masters-1", "OrderedReady", "logs-masters-0");
    check("attach-limit", "db/tenant4-0", "no pod there can move", "add a node");
}

#[test]
fn why_names_the_scheduler_of_the_pod() {
    let mut dump = Dump::case("neo4j-two-in-zone")
        .with("Pod", |pod| pod["spec"]["schedulerName"] = json!("stork"));
    dump.make_pending("server-3-0");
    dump.ask("why db/server-3-0").says("stork").omits("default-scheduler has not");
}

#[test]
fn the_cause_is_named_for_a_member_that_keeps_its_volume() {
    for (case, pod, cause) in [
        ("06-opensearch-bootstrap", "logs-masters-0", "is in zone a. The spread constraint"),
        ("15-strimzi-immediate-pv", "telemetry-dual-2", "is on node d2. Pod telemetry-dual-1"),
        ("19-clickhouse-stuck", "chi-events-main-2-1-0", "ch-0. Pod chi-events-main-0-0-0"),
    ] {
        Dump::case(case).ask(&format!("why {pod}")).says(cause).omits("kubectl delete");
    }
}

#[test]
#[ignore = "needs more time"]
fn what_keeps_a_pod_pending_is_named_and_comes_with_a_command() {
    let check = |case: &str, pod: &str, names: &[&str], command: &str| {
        let report = Dump::case(case).json(&format!("explain {pod}"));
        let first = &report["unblock"][0];
        let text = ["cause", "change"].map(|field| first[field].as_str().unwrap()).join(": ");
        assert!(names.iter().all(|name| text.contains(name)), "{case}: {first:#}");
        let steps = first["steps"].as_array().unwrap().iter();
        let lists = steps.flat_map(|step| [&step["commands"], &step["hints"]]);
        let mut commands = lists.filter_map(Value::as_array).flatten();
        assert!(commands.any(|found| found == command), "{case}: {first:#}");
    };
    check(
        "10-scylla-cleanup",
        "sct-cluster-us-east1-r1-3",
        &["pod cleanup-sct-cluster-us-east1-r1-0-7xq9w on node scylla-pool-3"],
        "kubectl delete --namespace scylla job/cleanup-sct-cluster-us-east1-r1-0",
    );
    check(
        "14-rook-mon-gone-node",
        "rook-ceph-mon-c-5d8f7c9b6-xck2v",
        &["node old-3, which the pod selects, does not exist"],
        "kubectl scale --namespace rook-ceph deployment/rook-ceph-mon-c --replicas 0",
    );
    check(
        "16-cnpg-pooler",
        "cluster-affinity-2",
        &["pod rw-6dc5f89fb-bmmm on node w2", "Pooler rw"],
        "kubectl patch --namespace apps pooler.postgresql.cnpg.io rw --type merge --patch \
         '{\"spec\":{\"instances\":1}}'",
    );
    check(
        "20-pxc-scale",
        "cluster1-pxc-3",
        &["add a node, or run 3 members", "spec.pxc.size"],
        "kubectl patch --namespace pxc perconaxtradbcluster.pxc.percona.com cluster1 --type merge \
         --patch '{\"spec\":{\"pxc\":{\"size\":3}}}'",
    );
    check(
        "22-ensemble-down",
        "zk-zookeeper-3",
        &["claim data-zk-zookeeper-3 is on node n3, which is not ready", "bring node n3 back"],
        "kubectl describe node n3",
    );
}

#[test]
fn why_names_a_missing_label_and_a_missing_driver() {
    let advice = first_advice("spread-missing-label", "os-nodes-0");
    assert!(advice.contains("label topology.kubernetes.io/zone, which no node has"), "{advice}");
    let advice = first_advice("node-without-driver", "kv-2");
    assert!(advice.contains("lacks the CSI driver") && advice.contains("vxflexos"), "{advice}");
}

#[test]
fn a_pod_that_fits_comes_with_a_next_step() {
    let mut dump = Dump::of("cases/04-bitnami-mongodb-arbiter/two-budgets");
    dump.get("Pod", "chat-mongodb-arbiter-0")["spec"]["nodeName"] = Value::Null;
    let answer = dump.ask("why");
    answer.says("fits on n3, n4, n1 or n2");
    answer.says("kubectl describe --namespace infra pod/chat-mongodb-arbiter-0");
}

#[test]
fn a_pod_that_would_fit_nowhere_has_a_reason() {
    let dump = Dump::case("07-cassandra-rack-pdb").without(&["n3"]);
    dump.ask("why k8ssandra/shop-dc1-r3-sts-0").quiet().says("fit on 0 of").says("n3 was deleted");
}

#[test]
fn if_quorate_is_gone_no_healthy_member_restarts() {
    let wanted = ["seems to run", "quorate check"];
    why(&Dump::of("day-two/scheduler-gone"), "v0-0").shows(&wanted, &["resume", "RollingUpdate"]);
    assert!(kinds(&changes(&Dump::of("day-two/scheduler-gone"))[1]).contains(&"evict"));
}

#[test]
fn each_cause_has_its_own_name() {
    let dump = Dump::of("day-two/why-causes");
    let wanted = ["must not share a zone", "add a node in another zone"];
    why(&dump, "anti-3").shows(&wanted, &["share a node"]);
    why(&dump, "stuck-0").says("the provisioner disk.example.org").omits("scheduler");
    why(&dump, "nosc-0").says("as a copy of zonal");
    why(&dump, "typo-0").says("Set schedulerName to quorate").omits("default-scheduler");

    let wanted = ["constraint over topology.kubernetes.io/zone"];
    why(&Dump::of("reports/spread-against-volume"), "")
        .shows(&wanted, &["share a node", "delete "]);
    why(&Dump::of("reports/no-free-storage"), "").says("free storage").omits("fits on");
}

#[test]
fn a_change_that_leaves_one_node_for_all_members_has_a_warning() {
    let dump = Dump::of("platforms/why-cilium").changed(|object| {
        if object["kind"] == "Pod" {
            object["spec"] =
                json!({"nodeSelector": {"disk": "sdd"}, "containers": [{"name": "c"}]});
        } else if object["metadata"]["name"] == "n0" {
            object["metadata"]["labels"]["disk"] = json!("ssd");
        }
    });
    why(&dump, "").shows(&["disk=ssd", "3 members", "would then share one node"], &[]);
}

#[test]
fn taints_of_starting_and_leaving_nodes_are_never_tolerated() {
    for (name, cause) in [
        ("cilium", "node n2 is still starting"),
        ("karpenter", "node n2 is being removed"),
        ("autoscaler", "node n2 is being removed"),
    ] {
        let dump = Dump::of(&format!("platforms/why-{name}"));
        why(&dump, "shop/ledger-2").shows(&[cause], &["tolerate the", "tolerations"]);
    }
}

#[test]
fn why_says_where_the_reasons_for_the_node_of_a_running_member_are() {
    let answer = run("why queue-server-0 --demo", &[]);
    answer.says("annotation quorate.dev/reasons");
}
