//! Advice for members whose PersistentVolumes are created by hand.

use serde_json::{Value, json};

use crate::command::Dump;

/// `users-2` has lost its host. The nodes a2, b2 and c2 have no member, and no free volume.
fn lost() -> Dump {
    Dump::of("deletions/lost-host")
        .with("StorageClass", |class| class["provisioner"] = json!("kubernetes.io/no-provisioner"))
}

fn cordoned(dump: Dump, nodes: &[&str]) -> Dump {
    nodes.iter().fold(dump, |dump, node| dump.set(node, "spec.unschedulable", json!(true)))
}

fn tie(volume: &mut Value, node: &str) {
    let term = &mut volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"][0];
    term["matchExpressions"][0]["values"] = json!([node]);
}

fn add_free_volume(dump: &mut Dump, name: &str, node: &str) {
    let volume = dump.copy("PersistentVolume", "pv-data-users-1", name);
    volume["spec"]["claimRef"] = Value::Null;
    volume["status"]["phase"] = json!("Available");
    tie(volume, node);
}

#[test]
fn a_plan_asks_for_a_volume_only_on_open_nodes() {
    let mut crowded = lost().set("users-2", "spec.nodeName", json!("b1"));
    crowded.get("Pod", "users-2")["status"] = crowded.get("Pod", "users-1")["status"].clone();
    tie(crowded.get("PersistentVolume", "pv-data-users-2"), "b1");
    crowded.get("Pod", "users-0")["spec"]["nodeName"] = json!("b1");
    tie(crowded.get("PersistentVolume", "pv-data-users-0"), "b1");

    for dump in [lost(), crowded] {
        let dump = cordoned(dump, &["a1", "a2", "b2"]);
        dump.ask("plan").says("on c2, because none is free there");
        cordoned(dump, &["c2"]).ask("plan").omits("PersistentVolume");
    }
}

#[test]
fn a_member_with_two_claims_needs_two_volumes_on_one_node() {
    let mut dump = lost();
    let claim = dump.copy("PersistentVolumeClaim", "data-users-2", "wal-users-2");
    claim["spec"]["volumeName"] = json!("pv-wal");
    let reference = json!({"namespace": "shop", "name": "wal-users-2", "uid": "wal-users-2"});
    dump.copy("PersistentVolume", "pv-data-users-2", "pv-wal")["spec"]["claimRef"] = reference;
    let volume = json!({"name": "wal", "persistentVolumeClaim": {"claimName": "wal-users-2"}});
    dump.get("Pod", "users-2")["spec"]["volumes"].as_array_mut().unwrap().push(volume);
    let templates = &mut dump.get("StatefulSet", "users")["spec"]["volumeClaimTemplates"];
    let wal = json!({"metadata": {"name": "wal"}, "spec": templates[0]["spec"]});
    templates.as_array_mut().unwrap().push(wal);

    for (name, node) in [("first", "c2"), ("elsewhere", "a2"), ("second", "c2")] {
        dump.ask("plan").says("until one node has 2 that are free");
        add_free_volume(&mut dump, name, node);
    }
    assert_eq!(dump.json("plan")["moves"][0]["to"], "c2");
}

#[test]
fn no_backup_is_advised_while_the_other_members_serve() {
    let dump = cordoned(lost(), &["a1", "a2", "b1", "b2", "c2"]);
    dump.ask("why shop/users-2").says("dd a node that it fits on").omits("backup");
    let down = dump.ready("users-0", "False").ready("users-1", "False");
    down.ask("why shop/users-2").says("First bring back the primary users-0");
    down.replace("\"master\"", "\"replica\"").ask("why shop/users-2").says("backup");
}
