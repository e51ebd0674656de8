//! Members that start without their data.

use serde_json::{Value, json};

use super::site::{Disks, site};
use super::{THREE, case};
use crate::command::Dump;

const LOST: &str = "--fail-on lost-data";

/// Gives each pod and each template only this volume.
fn stored_in(dump: Dump, source: &Value) -> Dump {
    let edit = |spec: &mut Value| {
        spec["volumes"] = json!([source]);
        spec["volumes"][0]["name"] = json!("data");
        spec["containers"][0]["volumeMounts"] = json!([{"name": "data", "mountPath": "/data"}]);
    };
    let dump = dump.with("Pod", |pod| edit(&mut pod["spec"])).with("StatefulSet", |set| {
        set["spec"]["volumeClaimTemplates"] = json!([]);
        edit(&mut set["spec"]["template"]["spec"]);
    });
    dump.without(&["PersistentVolume", "PersistentVolumeClaim"])
}

#[test]
#[ignore = "needs more time"]
fn a_host_path_is_empty_on_another_host() {
    for name in ["hostpath", "hostpath-claim"] {
        for command in ["what-if drain n1", "what-if upgrade"] {
            let answer = case(name).ask(&format!("{command} {LOST}"));
            answer.exits(1).says("would lose data").says("tie each pod to the host of its data");
        }
        case(name).ask("what-if lose n1").says("hostPath");
    }
    case("hostpath-pinned").ask(&format!("what-if upgrade {LOST}")).exits(0);
    case("hostpath-pinned").ask(&format!("what-if upgrade --replace {LOST}")).exits(1);
}

#[test]
#[ignore = "needs more time"]
fn data_is_lost_if_no_copy_stays_or_the_primary_is_fixed() {
    for name in ["emptydir-all-on-one", "emptydir-fixed-primary"] {
        case(name).ask(&format!("what-if upgrade {LOST}")).exits(1).says("emptyDir");
    }
    for source in [json!({"emptyDir": {}}), json!({"hostPath": {"path": "/data"}})] {
        let dump = stored_in(site("a1 b1 c1 c2", Disks::Local).etcd(THREE).dump, &source);
        dump.ask(&format!("what-if drain a1 {LOST}")).exits(0).says("restart with empty members");
    }
}

#[test]
fn redis_and_guessed_engines_on_an_empty_dir_are_only_listed() {
    let together = site(THREE, Disks::Local).etcd("a1 a1 a1").dump;
    let together = stored_in(together, &json!({"emptyDir": {}}));
    for (image, code) in [("etcd:3.6", 1), ("redis:7", 0), ("example.org/own-store:1", 0)] {
        let dump = together.replace("etcd:3.6", image).replace("\"etcd\"", "\"main\"");
        dump.ask(&format!("what-if drain a1 {LOST}")).exits(code);
    }
}

#[test]
fn the_time_zone_beside_a_claim_is_no_data() {
    let zone = json!({"name": "time", "hostPath": {"path": "/etc/localtime"}});
    let dump = site(THREE, Disks::Network).etcd("a1").dump.with("Pod", |pod| {
        pod["spec"]["volumes"].as_array_mut().unwrap().push(zone.clone());
    });
    for command in ["what-if drain a1", "what-if upgrade --replace", "what-if lose a1"] {
        dump.ask(command).omits("hostPath").omits("lose data");
    }
}

#[test]
fn local_volumes_beside_data_on_nfs_are_no_data() {
    let single = site(THREE, Disks::Network).etcd("a1").dump;
    let dump = stored_in(single, &json!({"nfs": {"server": "nas", "path": "/etcd"}}));
    let dump = dump.with("Pod", |pod| {
        let volumes = pod["spec"]["volumes"].as_array_mut().unwrap();
        volumes.push(json!({"name": "time", "hostPath": {"path": "/etc/localtime"}}));
        volumes.push(json!({"name": "tmp", "emptyDir": {}}));
        pod["spec"]["containers"][0]["volumeMounts"] = json!([{"name": "data"}, {"name": "tmp"}]);
    });
    for command in ["what-if drain a1", "what-if upgrade --replace"] {
        dump.ask(&format!("{command} {LOST}")).exits(0).omits("lose data");
    }
}

#[test]
#[ignore = "needs more time"]
fn claims_do_not_count_as_databases() {
    let report = case("claims").json("what-if upgrade --replace");
    let losses = report["obstacles"].as_array().unwrap().iter();
    let losses = losses.filter(|it| it["kind"] == "losesData" && !it["database"].is_null());
    assert_eq!(losses.count(), 2, "{report:#}");
}
