//! Repair moves members in a full cluster in which other pods come and go.

use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::json;

use super::{BACKLOG, wait_until_nothing_is_held};
use crate::control_plane::{Application, Cluster, node};
use crate::repair::rig::{REPAIR, RESERVED_FOR, Rig, SAFE, WEB};
use crate::storage::ZONE;

const DATABASES: [&str; 3] = ["one", "two", "three"];
/// The request of each pod, which is that of a member. Five pods fill a node.
const CPU: &str = "300m";
const NODE_CPU: &str = "1500m";
const JOBS: &str = "jobs";
/// How often a job ends and the batch changes its size.
const CHURN_EVERY: Duration = Duration::from_millis(700);

#[test]
#[ignore = "needs the control plane"]
fn no_member_is_restarted_in_vain_or_left_pending() {
    let mut rig = Rig::start(&[REPAIR], &[]);
    let cluster = rig.cluster.clone();
    let sized = |name: &str| node(name).label(ZONE, &name[..1]).resource("cpu", NODE_CPU);

    // These fill zone c. The first two can leave it for the spare node.
    cluster.create_all(&["c1", "c2"].map(|name| sized(name).build()));
    let movable = |name| {
        let application = Application::new(name, CPU);
        let application = application.spec("terminationGracePeriodSeconds", json!(0));
        application.spec("tolerations", json!([{"key": RESERVED_FOR, "value": WEB}]))
    };
    let in_zone_c = json!({"matchExpressions": [{"key": ZONE, "operator": "In", "values": ["c"]}]});
    let preferred = json!([{"weight": 100, "preference": in_zone_c}]);
    let prefers_zone_c =
        json!({"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": preferred}});
    movable(WEB).start(&cluster, 4, 0);
    movable("near").spec("affinity", prefers_zone_c).start(&cluster, 2, 0);
    let slow = Application::new("slow", CPU).ending_slowly().start(&cluster, 1, 0);
    let batch = Application::new("batch", CPU).spec("nodeSelector", json!({ZONE: "c"}));
    let batch = batch.start(&cluster, 3, 3);

    // The pending jobs take any room that becomes free, also the old place of a member.
    cluster.create_all(&["a1", "a2", "b1", "b2"].map(|name| sized(name).build()));
    DATABASES.iter().for_each(|name| rig.create_unsafe_database(name));
    let jobs = Application::new(JOBS, CPU).start(&cluster, 4 * 5 - 3 * DATABASES.len(), BACKLOG);
    let taints = json!([{"key": RESERVED_FOR, "value": WEB, "effect": "NoSchedule"}]);
    cluster.create(&node("a-spare").label(ZONE, "a").spec("taints", taints).build());

    slow.scale(&cluster, 0);
    let (churning, ended) = mpsc::channel();
    let churn = thread::spawn(move || churn(&cluster, &batch, &jobs, &ended));
    let _daemon = rig.start_quorate(&[]);
    rig.wait_for_zones(&DATABASES, SAFE);
    drop(churning);
    churn.join().unwrap();

    let once = DATABASES.map(|name| (name.to_owned(), 1));
    assert_eq!(rig.finish().departures, once.into());
    wait_until_nothing_is_held(&rig);
}

/// Ends jobs and scales the batch, until the other end of the channel is dropped.
fn churn(cluster: &Cluster, batch: &Application, jobs: &Application, ended: &Receiver<()>) {
    let mut round = 0;
    while ended.recv_timeout(CHURN_EVERY) == Err(RecvTimeoutError::Timeout) {
        round += 1;
        batch.scale(cluster, 1 + round % 6);
        let running = jobs.running(cluster);
        if let Some(job) = running.get(round % running.len().max(1)) {
            cluster.delete::<Pod>(JOBS, &job.name_any());
        }
    }
}
