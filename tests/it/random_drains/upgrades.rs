//! Upgrades the same clusters node by node, and compares the course with `what-if upgrade`.

use k8s_openapi::api::core::v1::Node;
use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use rand::seq::SliceRandom;
use serde_json::{Value, json};

use super::{AT_ONCE, Site, databases, play};
use crate::repair::rig::Rig;
use crate::storage::HOST;

#[derive(Debug)]
struct Compared {
    is_said_to_finish: bool,
    has_finished: bool,
    fault: Option<String>,
}

#[test]
#[ignore = "needs the control plane"]
fn what_if_upgrade_misses_no_hang_and_no_stop() {
    let all = play(AT_ONCE, compare);
    println!("{all:#?}");
    assert!(all.iter().all(|it| it.fault.is_none()));
    // Otherwise, a forecast would pass that always gives the same answer.
    assert!(all.iter().any(|it| it.is_said_to_finish) && all.iter().any(|it| !it.has_finished));
}

/// With an odd seed, the nodes are replaced.
fn compare(rig: &Rig, seed: u64) -> Compared {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut site = Site::create(rig, format!("u{seed}"), &mut random);
    let down_before = site.stopped_without(&site.pending_members(&site.settle(None)));
    site.stopped.take();
    let replaces = seed % 2 == 1;
    let question: &[&str] = if replaces { &["upgrade", "--replace"] } else { &["upgrade"] };
    let report = site.what_if(question, &site.nodes);

    let mut order = site.nodes.clone();
    order.shuffle(&mut random);
    let has_finished = order.iter().all(|node| site.upgrade(node, replaces));
    site.delete();

    let obstacles = report["obstacles"].as_array().unwrap().iter();
    let stops = obstacles.filter(|it| it["kind"] != "blocks" && it["kind"] != "mayBlock");
    let named = databases(stops.filter_map(|it| it["database"].as_str()));
    let missed = &(&site.stopped.take() - &down_before) - &named;
    let is_said_to_finish = report["outcome"] == "finishes";
    let fault = (!missed.is_empty() || (is_said_to_finish && !has_finished))
        .then(|| format!("seed {seed}, in the order {order:?}: missed the stops {missed:?}"));
    Compared { is_said_to_finish, has_finished, fault }
}

impl Site<'_> {
    /// Returns whether the drain ends.
    fn upgrade(&mut self, name: &str, replaces: bool) -> bool {
        if replaces {
            self.add_copy_of(name);
        }
        self.settle(None);
        self.cordon(name);
        if !self.drain(name) {
            return false;
        }
        if replaces {
            self.rig.cluster.delete::<Node>("", name);
        } else {
            // A reboot outlasts the patience of these members.
            self.settle(None);
            let open = json!({"spec": {"unschedulable": false, "taints": []}});
            self.rig.cluster.patch::<Node>("", name, &open);
        }
        true
    }

    fn add_copy_of(&mut self, old: &str) {
        let name = format!("{old}-new");
        let mut node: Value = self.rig.cluster.get_path(&format!("/api/v1/nodes/{old}")).unwrap();
        node["metadata"] = json!({"name": name, "labels": node["metadata"]["labels"]});
        node["metadata"]["labels"][HOST] = json!(name);
        self.rig.cluster.post("/api/v1/nodes", &node).unwrap();
        self.nodes.push(name);
    }
}
