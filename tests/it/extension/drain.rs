//! Drains all nodes at once, with the replicas of Quorate on them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::thread::{self, JoinHandle};
use std::time::Duration;

use futures::StreamExt;
use k8s_openapi::api::core::v1::{Namespace, Node, Pod};
use kube::ResourceExt;
use kube::api::{Api, ListParams, WatchEvent, WatchParams};
use serde_json::json;

use super::rig::{NAME, Replica, Rig, SOON, SYSTEM, ZONE};
use crate::control_plane::{Signal, block_on, node, pod, wait_for};

const DATABASES: usize = 20;
const OLD: [&str; 3] = ["a1", "b1", "c1"];
const NEW: [&str; 3] = ["a2", "b2", "c2"];
/// How long a Service still leads to a pod that is being deleted.
const ENDPOINT_LAG: Duration = Duration::from_secs(1);

/// Runs a process for each pod of the Deployment. A pod gets a node, and so becomes ready, when its
/// process is ready.
struct Kubelet<'a> {
    rig: &'a Rig,
    running: BTreeMap<String, Replica>,
    ending: Vec<Replica>,
}

impl Kubelet<'_> {
    fn sync(&mut self, nodes: &[&str]) {
        let cluster = &self.rig.cluster;
        let mut pods = cluster.list::<Pod>(SYSTEM);
        pods.retain(|pod| pod.metadata.deletion_timestamp.is_none());
        let is_gone =
            |name: &String, _: &mut Replica| pods.iter().all(|pod| pod.name_any() != *name);
        for (_, mut replica) in self.running.extract_if(.., is_gone) {
            replica.process.signal(Signal::Term);
            // The next turn may come after the process has ended, if the API server is busy.
            let endpoints = self.rig.endpoints.clone();
            let port = replica.port;
            thread::spawn(move || {
                thread::sleep(ENDPOINT_LAG);
                endpoints.lock().unwrap().retain(|other| *other != port);
            });
            self.ending.push(replica);
        }

        for (index, pod) in pods.iter().enumerate() {
            let name = pod.name_any();
            let replica = self.running.entry(name.clone()).or_insert_with(|| self.rig.spawn());
            if pod.spec.as_ref().unwrap().node_name.is_none() && replica.is_ready() {
                self.rig.endpoints.lock().unwrap().push(replica.port);
                let binding = json!({"metadata": {"name": name}, "target": {"name": nodes[index]}});
                _ = cluster
                    .post(&format!("/api/v1/namespaces/{SYSTEM}/pods/{name}/binding"), &binding);
            }
        }
    }

    fn wait_for_ready_pods(&mut self, nodes: &[&str], count: usize) {
        wait_for("ready pods", 2 * SOON, || {
            self.sync(nodes);
            (self.rig.cluster.list::<Pod>("").iter().filter(|pod| is_ready(pod)).count() == count)
                .then_some(())
        });
    }

    /// Returns the databases that had fewer than two ready members at some revision. The spare
    /// nodes take pods as soon as all drains have begun, so the timing of kubectl does not matter.
    fn drain(&mut self, nodes: [&str; 3], spare: [&str; 3]) -> BTreeSet<String> {
        let rig = self.rig;
        let cordon = |names: [&str; 3], is_closed: bool| {
            let patch = json!({"spec": {"unschedulable": is_closed}});
            names.iter().for_each(|name| _ = rig.cluster.patch::<Node>("", name, &patch));
        };
        self.wait_for_ready_pods(&nodes, 3 * DATABASES + 2);
        let stopped = watch_quorums(rig);

        cordon(nodes, true);
        let mut drains =
            nodes.map(|node| rig.spawn_kubectl(&format!("drain {node} --timeout=150s")));
        let mut is_open = false;
        wait_for("the drains", 3 * SOON, || {
            self.sync(&spare);
            let has_begun = |lines: Vec<String>| lines.concat().contains("evicting pod shop");
            if !is_open && drains.iter().all(|drain| has_begun(drain.lines())) {
                cordon(spare, false);
                is_open = true;
            }
            drains.iter_mut().all(|drain| drain.exit_status().is_some()).then_some(())
        });
        for drain in &mut drains {
            assert!(drain.exit_status().unwrap().success(), "{:?}", drain.lines());
        }

        // This pod marks the end in the watch.
        rig.cluster.create(&pod("shop", "end").scheduler("none").build());
        rig.cluster.delete::<Pod>("shop", "end");
        stopped.join().unwrap()
    }
}

/// Collects the databases without a quorum until the pod `end` appears.
fn watch_quorums(rig: &Rig) -> JoinHandle<BTreeSet<String>> {
    let pods = Api::<Pod>::namespaced(rig.cluster.kube(), "shop");
    let before = block_on(pods.list(&ListParams::default())).unwrap();
    let mut version = before.metadata.resource_version.clone().unwrap();

    thread::spawn(move || {
        let mut ready: BTreeSet<String> = before.iter().map(ResourceExt::name_any).collect();
        let mut stopped = BTreeSet::new();
        // An API server ends a watch that falls behind, so the next one continues from there.
        loop {
            let events = block_on(pods.watch(&WatchParams::default(), &version));
            let mut events = events.unwrap().boxed();
            while let Some(event) = block_on(events.next()) {
                let (is_ready, pod) = match event.unwrap() {
                    WatchEvent::Added(pod) | WatchEvent::Modified(pod) => (is_ready(&pod), pod),
                    WatchEvent::Deleted(pod) => (false, pod),
                    WatchEvent::Bookmark(_) => continue,
                    WatchEvent::Error(error) => panic!("{error}"),
                };
                version = pod.resource_version().unwrap();
                let name = pod.name_any();
                let Some((database, _)) = name.split_once('-') else { return stopped };
                _ = if is_ready { ready.insert(name.clone()) } else { ready.remove(&name) };
                let members = (0..3).map(|member| format!("{database}-{member}"));
                if members.filter(|member| ready.contains(member)).count() < 2 {
                    stopped.insert(database.to_owned());
                }
            }
        }
    })
}

fn is_ready(pod: &Pod) -> bool {
    let mut conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
    pod.metadata.deletion_timestamp.is_none()
        && conditions.any(|condition| condition.type_ == "Ready" && condition.status == "True")
}

#[test]
#[ignore = "needs the control plane"]
fn a_drain_of_all_nodes_at_once_stops_databases_only_without_the_guard() {
    let mut rig = Rig::start(&["evictionGuard.enabled=true", "webhook.enabled=true"]);
    rig.deployment["spec"]["template"]["spec"]["schedulerName"] = json!("test");
    rig.cluster.apply(&rig.deployment.to_string());
    for name in NEW {
        let spare = node(name).label(ZONE, &name[..1]).spec("unschedulable", json!(true));
        rig.cluster.create(&spare.build());
    }
    rig.create_namespace("shop");
    let labels = json!({"metadata": {"labels": {"quorate.dev/schedule": "enabled"}}});
    rig.cluster.patch::<Namespace>("", "shop", &labels);

    let _processes = [rig.plane.start_controllers(), rig.plane.start_scheduler()];
    let mut kubelet = Kubelet { rig: &rig, running: BTreeMap::new(), ending: Vec::new() };
    kubelet.wait_for_ready_pods(&OLD, 2);
    for name in (0..DATABASES).map(|number| format!("db{number}")) {
        let labels = json!({"app": "db", "db": name});
        let spec = json!({"containers": [{"name": "main", "image": "none"}]});
        let set = json!({"metadata": {"name": name}, "spec": {
            "replicas": 3, "podManagementPolicy": "Parallel", "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": spec},
        }});
        rig.cluster.post("/apis/apps/v1/namespaces/shop/statefulsets", &set).unwrap();
    }

    let stopped = kubelet.drain(OLD, NEW);
    let log = fs::read_to_string(rig.plane.file("kube-apiserver-0.log")).unwrap();
    let unanswered: Vec<&str> = log.lines().filter(|line| line.contains("failing open")).collect();
    assert_eq!(stopped, BTreeSet::new(), "calls without an answer: {unanswered:#?}");
    assert_eq!(kubelet.ending.len(), 2, "both replicas were replaced");

    // The spare nodes are closed now, so members would stay pending.
    kubelet.wait_for_ready_pods(&NEW, 3 * DATABASES + 2);
    let answer = rig.quorate("what-if drain a2 b2 c2");
    assert!(
        answer.contains("No database would stop") && answer.contains("guard refuses"),
        "{answer}"
    );

    assert!(rig.kubectl(&format!("delete validatingwebhookconfiguration {NAME}")).0);
    assert_ne!(kubelet.drain(NEW, OLD), BTreeSet::new());
}
