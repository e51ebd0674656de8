//! A database with a high priority comes to a full cluster on a real API server.

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::api::core::v1::{Node, Pod};
use serde_json::json;

use crate::control_plane::{Cluster, PodBuilder, borrow, node, pod, wait_for};

const SOON: Duration = Duration::from_secs(60);
const NAMESPACE: &str = "db";
const ROLES: &str = include_str!("../../deploy/rbac.yaml");
/// How many nodes have a member of a database, and how many a batch job.
const MEMBERS: usize = 3;
const JOBS: usize = 4;

/// A pod that fills a node and ends as soon as it is deleted.
fn filling(name: &str, number: usize) -> PodBuilder {
    let pod = pod(NAMESPACE, name).request("cpu", "4").scheduler("quorate");
    pod.spec("nodeName", json!(format!("n{number}")))
        .spec("terminationGracePeriodSeconds", json!(0))
}

/// Nodes full of pods: the members of a database with the lowest priority, and jobs.
fn fill(cluster: &Cluster) {
    let nodes: Vec<Node> =
        (0..MEMBERS + JOBS).map(|number| node(&format!("n{number}")).build()).collect();
    cluster.create_all(&nodes);
    cluster.create_priority_class("job", 10);
    cluster.create_priority_class("important", 1000);
    let template = json!({"metadata": {"labels": {"store": "etcd"}},
        "spec": {"containers": [{"name": "main", "image": "none"}]}});
    let set = json!({"apiVersion": "apps/v1", "kind": "StatefulSet",
        "metadata": {"name": "etcd", "namespace": NAMESPACE},
        "spec": {"replicas": MEMBERS, "serviceName": "etcd", "template": template,
            "selector": {"matchLabels": {"store": "etcd"}}}});
    let set = cluster.post("/apis/apps/v1/namespaces/db/statefulsets", &set).unwrap();
    let owner = json!([{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "etcd",
        "uid": set["metadata"]["uid"], "controller": true}]);
    let members = (0..MEMBERS).map(|number| {
        let member = filling(&format!("etcd-{number}"), number).label("store", "etcd");
        let mut member = member.build();
        member.metadata.owner_references = Some(serde_json::from_value(owner.clone()).unwrap());
        member
    });
    let jobs = (MEMBERS..MEMBERS + JOBS).map(|number| {
        let job = filling(&format!("job-{number}"), number);
        job.spec("priorityClassName", json!("job")).build()
    });
    cluster.create_all(&members.chain(jobs).collect::<Vec<Pod>>());
    cluster.report_ready(NAMESPACE, "etcd");
}

#[test]
#[ignore = "needs Kubernetes"]
fn a_database_gets_three_hosts_and_stops_no_other() {
    let plane = borrow();
    let cluster = plane.cluster();
    for namespace in ["quorate-system", NAMESPACE] {
        cluster.create_namespace(namespace);
    }
    cluster.apply(ROLES);
    fill(&cluster);
    let _daemon = plane.start_quorate(&["run", "--http-port=0", "--leader-elect=false"]);

    let new: Vec<Pod> = (0..3)
        .map(|number| {
            let member = pod(NAMESPACE, &format!("new-{number}")).label("app", "new");
            let member = member.request("cpu", "4").scheduler("quorate");
            member.spec("priorityClassName", json!("important")).build()
        })
        .collect();
    cluster.create_all(&new);
    let hosts: BTreeSet<String> = (0..3)
        .map(|number| cluster.wait_until_bound(NAMESPACE, &format!("new-{number}"), SOON))
        .collect();
    assert_eq!(hosts.len(), 3, "{hosts:?}");
    let left = cluster.list::<Pod>(NAMESPACE);
    let named = |prefix: &str| {
        let names = left.iter().filter_map(|pod| pod.metadata.name.as_deref());
        names.filter(|name| name.starts_with(prefix)).count()
    };
    assert_eq!(named("etcd-"), MEMBERS - 1, "etcd can lose one member");
    assert_eq!(named("job-"), JOBS - 2, "nobody leaves for nothing");
    let deletions = plane.wait_for_audit(3, SOON, |entry| {
        entry.verb == "delete" && entry.resource == "pods" && entry.user.ends_with(":quorate")
    });
    assert_eq!(deletions.len(), 3, "{deletions:?}");
    wait_for("the events of the victims", SOON, || {
        let events = cluster.get_path("/apis/events.k8s.io/v1/namespaces/db/events").ok()?;
        let events = events["items"].as_array()?.iter();
        let preempted = events.filter(|event| event["reason"] == "Preempted");
        (preempted.count() == 3).then_some(())
    });
}
