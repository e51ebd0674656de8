//! `why` leads with what refuses a member where its volume is, and knows what claims can do.

use serde_json::{Value, json};

use super::advice;
use crate::clusters::ZONE;
use crate::clusters::clones::{CLAIM, cloned, with_claims};
use crate::clusters::manifests::postgres;
use crate::clusters::objects::hosts;
use crate::clusters::roles::lost_host;
use crate::command::{Dump, check_json, json, run, saved_list};
use crate::drains::site::{Disks, site};

/// The name that a provisioner gives to the volume of `data-users-2`.
const NEW_VOLUME: &str = "pvc-8707df9f-cb9a-56ab-800f-adc6dd793ab3";
const NEVER_USED: &str = "The volume was never used";

#[test]
fn why_blames_no_new_claim_of_manifests() {
    let five = postgres(json!({"instances": 5, "affinity": {"podAntiAffinityType": "required"}}));
    let input = ["--manifests", &saved_list(&five), "--snapshot", &saved_list(&hosts(3))];
    run("why", &input).says("must not share a node").omits("StorageClass");
}

#[test]
fn why_names_the_source_of_a_clone_that_its_pod_cannot_follow() {
    let clone = cloned("dataSource", CLAIM);
    let mut objects = with_claims(Some(&clone), &clone, ZONE);
    let pod = objects.last_mut().unwrap();
    pod["spec"]["nodeName"] = json!("");
    pod["spec"]["nodeSelector"] = json!({ZONE: "c"});
    pod["status"] = json!({"phase": "Pending"});

    Dump(objects)
        .ask("why default/db-2 --output=json")
        .prints("is a clone of PersistentVolumeClaim seed");
}

/// `users-2` has its new volume on a full node, and another node of that zone has room.
fn stranded() -> Dump {
    let mut dump = Dump::of("deletions/lost-host");
    let full = dump.copy("Node", "c2", "c1");
    full["metadata"]["labels"]["kubernetes.io/hostname"] = json!("c1");
    let main = json!({"name": "main", "resources": {"requests": {"cpu": "8"}}});
    let batch = json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "batch", "namespace": "shop", "uid": "batch"},
        "spec": {"nodeName": "c1", "containers": [main]}, "status": {"phase": "Running"},
    });
    dump.0.push(batch);

    let claim = dump.get("PersistentVolumeClaim", "data-users-2");
    claim["metadata"]["annotations"]["volume.kubernetes.io/selected-node"] = json!("c1");
    dump.replace("pv-data-users-2", NEW_VOLUME)
}

#[test]
fn a_stranded_member_is_led_to_a_new_volume_and_only_the_grant_gives_commands() {
    let mut dump = stranded();
    dump.ask("why").says(NEVER_USED).says("pvc/data-users-2");

    dump.make_unready("Pod", "users-1");
    let answer = dump.ask("why");
    answer.says(NEVER_USED).says("give it a new volume");
    answer.omits(" pvc/").omits(" pv/");

    let mut dump = stranded();
    for node in ["a1", "a2", "b1", "b2", "c2"] {
        dump.get("Node", node)["spec"]["unschedulable"] = json!(true);
    }
    dump.ask("why").says(NEVER_USED).says("add a node with room");
}

#[test]
fn a_volume_counts_as_never_used_only_on_evidence() {
    let check = |dump: &Dump| {
        dump.ask("why").says("c1 lacks 100m cpu").omits(NEVER_USED);
    };
    let with = |kind, name, pointer: &str, value: Value| {
        let mut dump = stranded();
        let (parent, field) = pointer.rsplit_once('/').unwrap();
        dump.get(kind, name).pointer_mut(parent).unwrap()[field] = value;
        dump
    };
    let created = "/metadata/creationTimestamp";
    check(&with("Pod", "users-2", created, json!("2026-12-01T10:00:01Z")));
    check(&with("PersistentVolume", NEW_VOLUME, created, Value::Null));
    let source = json!({"kind": "PersistentVolumeClaim", "name": "data-users-0"});
    check(&with("PersistentVolumeClaim", "data-users-2", "/spec/dataSource", source));
    let claim = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data-users-2"}}]);
    check(&with("Pod", "batch", "/spec/volumes", claim));
    check(&stranded().replace(NEW_VOLUME, "pvc-of-another-claim"));
}

#[test]
fn advice_knows_what_claims_can_do() {
    let fix = Dump::of("ordinary-day/one-claim-budget").json("fix db/pg");
    check_json(&fix, &["each with its own claim"], &[]);
    let first = &advice("no-storage-class", "ring-0")[0];
    check_json(first, &["has no StorageClass", "default"], &["WaitForFirstConsumer"]);
    let lost = json("why shop/mq-server-0 --snapshot", &["tests/data/ordinary-day/zfs-lost.yaml"]);
    check_json(&lost["unblock"][0], &["no longer exists"], &["add a node"]);
}

#[test]
fn the_old_job_of_an_instance_goes_only_with_a_lost_volume() {
    let commands = |phase: &'static str| {
        let dump = Dump::of("ordinary-day/cnpg-together-drain").changed(|object| {
            if object["metadata"]["name"] == "pg-2" && object["kind"] == "Pod" {
                object["spec"]["nodeName"] = json!("");
                object["status"] = json!({"phase": "Pending"});
            } else if object["metadata"]["name"] == "pg-2" {
                object["status"]["phase"] = json!(phase);
            }
        });
        let report = dump.json("why db/pg-2");
        report["unblock"].clone()
    };
    check_json(&commands("Lost"), &["delete jobs", "cnpg.io/instanceName=pg-2"], &["if-lost"]);
    check_json(&commands("Bound"), &[], &["delete jobs"]);
}

#[test]
fn the_claim_of_an_operator_stays_if_its_resource_asks_for_less() {
    let mut dump = Dump::of("outages/why-disk-pressure");
    let claim = dump.get("PersistentVolumeClaim", "pg-3");
    claim["spec"]["resources"]["requests"]["storage"] = json!("2Gi");
    let volume = claim["spec"]["volumeName"].as_str().unwrap().to_owned();
    dump.get("PersistentVolume", &volume)["spec"]["capacity"]["storage"] = json!("2Gi");
    dump.get("Cluster", "pg")["spec"]["storage"] = json!({"size": "2Gi", "storageClass": "gone"});
    dump.ask("why db/pg-3").omits("kubectl delete").says("gone does not exist");
    dump.get("Cluster", "pg")["spec"]["storage"]["storageClass"] = json!("local");
    dump.ask("why db/pg-3").says("kubectl delete");
    dump.get("Cluster", "pg")["spec"]["storage"]["size"] = json!("1Gi");
    dump.ask("why db/pg-3").omits("kubectl delete").says("asks for 1Gi");
}

#[test]
fn a_claim_that_does_not_exist_yet_gets_the_default_class() {
    let mut dump = Dump::of("outages/first-member-crashes");
    dump.ask("why").says("CrashLoopBackOff").omits("is-default-class");

    dump.get("StorageClass", "zonal")["metadata"]["annotations"] = json!({});
    dump.ask("why shop/locks-1").says("zonal the default").says("all namespaces");

    dump.0.retain(|it| it["kind"] != "StorageClass");
    dump.ask("why").says("CrashLoopBackOff").omits("create a StorageClass");
}

#[test]
fn the_taint_on_the_node_of_the_volume_comes_first() {
    let mut dump = Dump::of("outages/why-disk-pressure");
    dump.ask("why db/pg-3").first().says("disk-pressure");
    dump.get("Node", "n3")["status"]["allocatable"]["pods"] = json!("0");
    dump.ask("why db/pg-3").first().says("disk-pressure").says("Too many pods");

    let answer = Dump::of("outages/why-control-plane").ask("why db/pg-1");
    answer.omits("kubectl taint");
    answer.first().says("olerate the taint node-role.kubernetes.io/control-plane");
}

#[test]
fn the_taint_in_the_zone_of_the_volume_comes_first() {
    for key in ["node.kubernetes.io/memory-pressure", "node-role.kubernetes.io/control-plane"] {
        let mut dump = Dump::of("outages/attached");
        dump.get("Pod", "users-2")["spec"]["nodeName"] = json!("");
        for node in ["a1", "a2"] {
            dump.get("Node", node)["spec"]["taints"] =
                json!([{"key": key, "effect": "NoSchedule"}]);
        }
        dump.ask("why shop/users-2").first().says(key);
    }
}

#[test]
fn an_attachment_to_a_lost_node_is_named() {
    let mut dump = Dump::of("outages/attached");
    let answer = dump.ask("why shop/users-2");
    answer.says("still attached to node a3").says("6 minutes").omits("kubectl taint");

    dump.copy("Node", "a2", "a3");
    dump.make_unready("Node", "a3");
    dump.ask("why shop/users-2").says("powered off").says("kubectl taint nodes a3");

    dump.get("VolumeAttachment", "csi")["spec"]["nodeName"] = json!("a1");
    dump.ask("why shop/users-2").omits("still attached");
}

#[test]
fn advice_that_deletes_data_says_so() {
    let site = site("a1 a2 b1 c1", Disks::Zonal).apart();
    let dump = site.galera("a1 b1 a2:pending").provisioned().without(&["a2"]);
    let answer = dump.ask("why shop/ledger-pxc-2");
    answer.says("ledger-pxc-2 a new volume").says("starts empty").says("is kept");
    dump.ask("why --output json").says("starts empty");
}

#[test]
fn a_node_where_the_volume_is_does_not_help_if_another_member_is_there() {
    let check = |case: &str, pod: &str, useless: &str| {
        let answer = Dump::case(case).ask(&format!("why {pod}"));
        answer.says("as the database's manual says").omits(useless);
    };
    check("15-strimzi-immediate-pv", "kafka/telemetry-dual-2", "make node d2 available");
    check("06-opensearch-bootstrap", "search/logs-masters-0", "add a node");
}

#[test]
fn a_member_without_a_volume_is_replaced_on_another_node() {
    Dump::case("14-rook-mon-gone-node").ask("why").says("stop it; about 10 minutes later");
}

#[test]
fn the_advice_for_a_lost_member_of_etcd_has_no_bare_deletion() {
    lost_host(|_| {}).ask("why shop/orders-0").says("etcdctl member add").omits("kubectl delete");
}

#[test]
fn a_waiting_pod_is_not_blamed_on_volumes_that_the_dump_lacks() {
    let dump = Dump::of("placement/restart-zonal-disk").without(&["PersistentVolume"]);
    dump.ask("why").warns("has no PersistentVolumes").omits("does not exist");
}

#[test]
fn a_volume_or_a_larger_node_is_advised_only_where_it_helps() {
    let mut dump = stranded()
        .with("StorageClass", |class| class["provisioner"] = json!("kubernetes.io/no-provisioner"));
    dump.get("PersistentVolume", NEW_VOLUME)["metadata"]["creationTimestamp"] = Value::Null;
    for node in ["a1", "a2", "b1", "b2"] {
        dump.get("Node", node)["spec"]["unschedulable"] = json!(true);
    }
    dump.ask("why shop/users-2").says("for users-2 on c2, because").omits("larger node");

    dump.get("Node", "c2")["spec"]["unschedulable"] = json!(true);
    dump.ask("why shop/users-2").says("c1 lacks 100m cpu").omits("a PersistentVolume of class");
}
