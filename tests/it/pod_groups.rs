//! PodGroups on a real API server, beside kube-scheduler.

use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use crate::control_plane::{Cluster, ControlPlane, Options, node, wait_for};

const SOON: Duration = Duration::from_secs(60);
const ROLES: &str = include_str!("../../deploy/rbac.yaml");
const GATE: &str = "--feature-gates=GenericWorkload=true";
const SCHEDULERS: [&str; 2] = ["default-scheduler", "quorate"];

/// A node with room for one pod, for one of the schedulers.
fn add_node(cluster: &Cluster, scheduler: &str, number: usize) {
    let name = format!("{scheduler}-{number}");
    cluster.create(&node(&name).label("for", scheduler).resource("cpu", "1").build());
}

/// Three pods of a group that needs all of them. The namespace has the name of the scheduler.
fn add_group(cluster: &Cluster, scheduler: &str) {
    cluster.create_namespace(scheduler);
    let group = json!({
        "apiVersion": "scheduling.k8s.io/v1beta1", "kind": "PodGroup",
        "metadata": {"name": "g"}, "spec": {"schedulingPolicy": {"gang": {"minCount": 3}}},
    });
    let path = format!("/apis/scheduling.k8s.io/v1beta1/namespaces/{scheduler}/podgroups");
    cluster.post(&path, &group).unwrap();
    for name in ["a", "b", "c"] {
        let requests = json!({"requests": {"cpu": "1"}});
        let pod = json!({
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
            "spec": {
                "schedulerName": scheduler, "schedulingGroup": {"podGroupName": "g"},
                "nodeSelector": {"for": scheduler},
                "containers": [{"name": "main", "image": "none", "resources": requests}],
            },
        });
        let pod = cluster.post(&format!("/api/v1/namespaces/{scheduler}/pods"), &pod).unwrap();
        assert_eq!(pod["spec"]["schedulingGroup"]["podGroupName"], "g", "{pod}");
    }
}

/// The conditions PodScheduled=False of the pods, without what is said of preemption. They are
/// sorted: kube-scheduler does not always try the pods of a group in the same order.
fn refusals(cluster: &Cluster, namespace: &str) -> Option<Vec<(String, String)>> {
    let pods = cluster.get_path(&format!("/api/v1/namespaces/{namespace}/pods")).unwrap();
    let refusal = |pod: &Value| {
        let conditions = pod["status"]["conditions"].as_array()?;
        let condition = conditions.iter().find(|one| one["type"] == "PodScheduled")?;
        let message = condition["message"].as_str()?.split(", pod group preemption").next()?;
        Some((condition["reason"].as_str()?.to_owned(), message.to_owned()))
    };
    let mut refusals: Vec<_> =
        pods["items"].as_array()?.iter().map(refusal).collect::<Option<_>>()?;
    refusals.sort();
    Some(refusals)
}

#[test]
#[ignore = "needs the control plane"]
fn a_group_waits_and_is_bound_as_with_kube_scheduler() {
    let options = Options::default().apiserver_flag(GATE);
    let served = "--runtime-config=scheduling.k8s.io/v1beta1=true";
    let plane = ControlPlane::start(options.apiserver_flag(served));
    let cluster = plane.cluster();
    cluster.create_namespace("quorate-system");
    cluster.apply(ROLES);
    for scheduler in SCHEDULERS {
        add_node(&cluster, scheduler, 1);
        add_node(&cluster, scheduler, 2);
    }
    let flags = ["--secure-port=0", GATE];
    let _theirs = plane.start_scheduler_with(&plane.scheduler_config(), &flags);
    let _ours = plane.start_quorate(&["run", "--http-port=0", "--leader-elect=false"]);
    SCHEDULERS.iter().for_each(|scheduler| add_group(&cluster, scheduler));
    let [theirs, ours] = SCHEDULERS.map(|scheduler| {
        wait_for(scheduler, SOON, || refusals(&cluster, scheduler).filter(|all| all.len() == 3))
    });
    // From 1.38 on, kube-scheduler no longer says why the group is unschedulable.
    let theirs = theirs.into_iter().map(|(reason, message)| match message.as_str() {
        "parent pod group \"g\" is unschedulable" => (reason, ours[1].1.clone()),
        _ => (reason, message),
    });
    assert_eq!(ours, Vec::from_iter(theirs));
    assert!(ours[1].1.contains("minCount (3) cannot be satisfied"), "{ours:?}");
    for scheduler in SCHEDULERS {
        let pods = cluster.list::<Pod>(scheduler);
        assert!(pods.iter().all(|pod| pod.spec.as_ref().unwrap().node_name.is_none()), "{pods:?}");
        add_node(&cluster, scheduler, 3);
    }
    for scheduler in SCHEDULERS {
        cluster.wait_until_all_bound(scheduler, 3, SOON);
    }
}
