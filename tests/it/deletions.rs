//! Dumps in which the deletion of a claim, or another change, would do harm.

use serde_json::{Value, json};

use crate::command::quorate;

fn case(name: &str) -> Value {
    let text = std::fs::read_to_string(format!("tests/data/deletions/{name}.json")).unwrap();
    serde_json::from_str(&text).unwrap()
}

/// The object of a dump with this kind and name.
fn object<'a>(dump: &'a mut Value, kind: &str, name: &str) -> &'a mut Value {
    let mut items = dump["items"].as_array_mut().unwrap().iter_mut();
    items.find(|item| item["kind"] == kind && item["metadata"]["name"] == name).unwrap()
}

/// What a command prints, with single spaces between its words.
fn run(dump: &Value, arguments: &[&str]) -> String {
    let name = std::thread::current().name().unwrap().replace(':', "-");
    let path = format!("{}/{name}.json", env!("CARGO_TARGET_TMPDIR"));
    std::fs::write(&path, dump.to_string()).unwrap();
    let output = quorate(&[arguments, &["--snapshot", &path]].concat());
    assert_ne!(output.status.code(), Some(2), "{output:?}");
    String::from_utf8(output.stdout).unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
}

fn moves(dump: &Value) -> Vec<Value> {
    let plan: Value = serde_json::from_str(&run(dump, &["plan", "--output=json"])).unwrap();
    plan["moves"].as_array().unwrap().clone()
}

fn commands(dump: &Value) -> Vec<String> {
    serde_json::from_value(moves(dump)[0]["commands"].clone()).unwrap()
}

/// No command or hint deletes a claim or changes a volume, and `plan` and `why` give this reason.
#[track_caller]
fn check_refusal(dump: &Value, reason: &str) {
    for arguments in [&["plan", "--commands"][..], &["why"], &["audit", "--output=json"]] {
        let text = run(dump, arguments);
        assert!(!text.contains(" pvc/") && !text.contains(" pv/"), "{text}");
        assert!(arguments[0] == "audit" || text.to_lowercase().contains(reason), "{text}");
    }
}

#[test]
fn a_move_deletes_only_the_claims_of_its_member() {
    let mut dump = case("shared-claim");
    let text = run(&dump, &["plan", "--commands"]);
    assert!(text.contains("delete --namespace shared pvc/data-users-1 --wait"), "{text}");
    assert!(!text.contains("backups") && !text.contains("pvc-e814a8e3"), "{text}");

    object(&mut dump, "StorageClass", "zonal")["volumeBindingMode"] = json!("Immediate");
    let hints = run(&dump, &["plan", "--commands"]);
    assert!(hints.contains("# kubectl delete") && !hints.contains("backups"), "{hints}");
}

#[test]
fn a_claim_that_another_pod_mounts_stays() {
    let mut dump = case("lost-host");
    let claim = json!({"name": "data", "persistentVolumeClaim": {"claimName": "data-users-2"}});
    dump["items"].as_array_mut().unwrap().push(json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "backup", "namespace": "shop", "uid": "backup"},
        "spec": {"containers": [{"name": "main"}], "volumes": [claim]},
    }));
    check_refusal(&dump, "pod backup mounts claim data-users-2 too");
}

#[test]
fn plan_and_why_refuse_the_same_deletions() {
    for (name, reason) in [
        ("node-without-driver-label", "lacks the label of its storage driver"),
        ("no-primary", "may have had the last good copy"),
        ("patroni-no-leader", "none of its pods is the leader"),
        ("patroni-paused", "is paused"),
        ("cnpg-paused", "is paused"),
        ("foreign-volume", "is not bound to it"),
    ] {
        check_refusal(&case(name), reason);
    }

    let mut dump = case("lost-host");
    object(&mut dump, "PersistentVolume", "pv-data-users-2")["metadata"]["labels"] =
        json!({"kustomize.toolkit.fluxcd.io/name": "disks"});
    check_refusal(&dump, "flux would revert a change of persistentvolume");
}

#[test]
fn no_claim_is_deleted_without_a_way_back_and_a_successor() {
    let check = |kind, name, pointer: &str, value: Value, reason| {
        let mut dump = case("lost-host");
        let (parent, field) = pointer.rsplit_once('/').unwrap();
        object(&mut dump, kind, name).pointer_mut(parent).unwrap()[field] = value;
        check_refusal(&dump, reason);
    };
    let now = || json!("2026-12-01T11:00:00Z");
    let deleted = "/metadata/deletionTimestamp";
    check("PersistentVolume", "pv-data-users-2", deleted, now(), "is being deleted");
    check("StatefulSet", "users", deleted, now(), "no controller would create");
    let class = "/spec/volumeClaimTemplates/0/spec/storageClassName";
    check("StatefulSet", "users", class, json!("gone"), "storageclass gone does not exist");
    let owner = json!([{"apiVersion": "example.com/v1", "kind": "Backup", "name": "nightly",
        "uid": "nightly", "controller": true}]);
    let owners = "/metadata/ownerReferences";
    check("PersistentVolumeClaim", "data-users-2", owners, owner, "no template or operator");
}

/// `users-2` has its new volume on a full node, and another node of that zone has room.
fn stranded() -> Value {
    let mut dump = case("lost-host");
    let mut full = object(&mut dump, "Node", "c2").clone();
    full["metadata"]["name"] = json!("c1");
    full["metadata"]["uid"] = json!("c1");
    full["metadata"]["labels"]["kubernetes.io/hostname"] = json!("c1");
    let main = json!({"name": "main", "resources": {"requests": {"cpu": "8"}}});
    let batch = json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "batch", "namespace": "shop", "uid": "batch"},
        "spec": {"nodeName": "c1", "containers": [main]}, "status": {"phase": "Running"},
    });
    dump["items"].as_array_mut().unwrap().extend([full, batch]);

    let claim = object(&mut dump, "PersistentVolumeClaim", "data-users-2");
    claim["metadata"]["annotations"]["volume.kubernetes.io/selected-node"] = json!("c1");
    serde_json::from_str(&dump.to_string().replace("pv-data-users-2", NEW_VOLUME)).unwrap()
}

/// The name that a provisioner gives to the volume of `data-users-2`.
const NEW_VOLUME: &str = "pvc-8707df9f-cb9a-56ab-800f-adc6dd793ab3";
const NEVER_USED: &str = "The volume was never used";

#[test]
fn a_stranded_member_is_led_to_a_new_volume_and_only_the_grant_gives_commands() {
    let mut dump = stranded();
    let text = run(&dump, &["why"]);
    assert!(text.contains(NEVER_USED) && text.contains("pvc/data-users-2"), "{text}");

    object(&mut dump, "Pod", "users-1")["status"]["conditions"] =
        json!([{"type": "Ready", "status": "False"}]);
    let text = run(&dump, &["why"]);
    assert!(text.contains(NEVER_USED) && text.contains("give it a new volume"), "{text}");
    assert!(!text.contains(" pvc/") && !text.contains(" pv/"), "{text}");

    let mut dump = stranded();
    for node in ["a1", "a2", "b1", "b2", "c2"] {
        object(&mut dump, "Node", node)["spec"]["unschedulable"] = json!(true);
    }
    let text = run(&dump, &["why"]);
    assert!(text.contains(NEVER_USED) && text.contains("add a node with room"), "{text}");
}

#[test]
fn a_volume_counts_as_never_used_only_on_evidence() {
    let check = |dump: &Value| {
        let text = run(dump, &["why"]);
        assert!(text.contains("c1 lacks 100m cpu") && !text.contains(NEVER_USED), "{text}");
    };
    let with = |kind, name, pointer: &str, value: Value| {
        let mut dump = stranded();
        let (parent, field) = pointer.rsplit_once('/').unwrap();
        object(&mut dump, kind, name).pointer_mut(parent).unwrap()[field] = value;
        dump
    };
    let created = "/metadata/creationTimestamp";
    check(&with("Pod", "users-2", created, json!("2026-12-01T10:00:01Z")));
    check(&with("PersistentVolume", NEW_VOLUME, created, Value::Null));
    let source = json!({"kind": "PersistentVolumeClaim", "name": "data-users-0"});
    check(&with("PersistentVolumeClaim", "data-users-2", "/spec/dataSource", source));
    let claim = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data-users-2"}}]);
    check(&with("Pod", "batch", "/spec/volumes", claim));
    let restored = stranded().to_string().replace(NEW_VOLUME, "pvc-of-another-claim");
    check(&serde_json::from_str(&restored).unwrap());
}

#[test]
fn without_answers_the_commands_ask_whether_patroni_is_paused() {
    let commands = commands(&case("shared-claim"));
    let position = |word| commands.iter().position(|line| line.contains(word)).unwrap();
    assert!(position("patronictl show-config") < position("kubectl patch"));
}

#[test]
fn a_rebuild_first_checks_its_pod_claim_host_and_primary() {
    let commands = commands(&case("lost-host"));
    let guards: Vec<_> =
        commands.iter().take_while(|line| line.ends_with("--timeout 0s")).collect();
    for expected in
        ["{.metadata.uid}", "=Pending", "=pv-data-users-2", "hostname=c1", "spilo-role}"]
    {
        assert!(guards.iter().any(|guard| guard.contains(expected)), "{expected}: {guards:#?}");
    }
}

#[test]
fn a_rollback_first_checks_that_the_update_is_the_same() {
    let text = run(&case("rollback"), &["why"]);
    let (_, first) = text.split_once("kubectl ").unwrap();
    assert!(first.starts_with("wait --namespace stale statefulset.apps zk --for"), "{text}");
    assert!(first.split("&&").next().unwrap().contains("{.metadata.generation}=2"), "{text}");
}

#[test]
fn no_patch_is_printed_that_a_gitops_tool_would_revert() {
    let mut dump = case("etcd-gitops");
    assert!(moves(&dump).is_empty());
    assert!(run(&dump, &["plan"]).contains("--sync-policy none"));
    object(&mut dump, "StatefulSet", "orders")["metadata"]["annotations"]["quorate.dev/gitops"] =
        json!("suspended");
    assert_eq!(moves(&dump)[0]["kind"], "rebuild");

    let mut dump = case("rollback");
    object(&mut dump, "StatefulSet", "zk")["metadata"]["labels"] =
        json!({"helm.toolkit.fluxcd.io/name": "zk"});
    let text = run(&dump, &["why", "stale/zk-2"]);
    assert!(text.contains("flux suspend") && !text.contains("kubectl patch"), "{text}");
}

#[test]
fn etcd_is_not_rebuilt_if_its_script_chooses_the_cluster_state() {
    assert!(moves(&case("etcd-script")).is_empty());
    assert!(run(&case("etcd-script"), &["plan"]).contains("not certain how its script starts"));
}

#[test]
fn the_rebuild_of_etcd_waits_for_the_restart_of_its_member() {
    let commands = commands(&case("etcd-login"));
    let [.., updated, ready] = commands.as_slice() else { panic!("{commands:?}") };
    assert!(updated.contains("updatedReplicas}=3") && ready.contains("readyReplicas}=3"));
}

#[test]
fn the_next_plan_finishes_an_interrupted_rebuild() {
    let mut dump = case("etcd-login");
    let old = json!({"pod": "orders-2", "container": "etcd", "state": "new",
        "updateStrategy": {"type": "RollingUpdate"}});
    object(&mut dump, "StatefulSet", "orders")["metadata"]["annotations"] =
        json!({"quorate.dev/before-rebuild": old.to_string()});
    let restores = |line: &String| line.contains(r#""value":"new""#) && line.contains("Rolling");
    assert!(commands(&dump).iter().any(restores));

    let claim = object(&mut dump, "PersistentVolumeClaim", "data-orders-2");
    claim["metadata"]["name"] = json!("gone");
    let volume = claim["spec"]["volumeName"].as_str().unwrap().to_owned();
    object(&mut dump, "PersistentVolume", &volume)["spec"]["persistentVolumeReclaimPolicy"] =
        json!("Retain");
    let rest = commands(&dump);
    assert!(rest.iter().any(|line| line.contains("/eviction")) && rest.iter().any(restores));
    assert!(!rest.concat().contains("etcdctl") && !rest.concat().contains("pvc/"), "{rest:#?}");
}

#[test]
fn a_swap_is_left_to_a_person_who_first_turns_off_the_failover() {
    let dump = case("redis-swap");
    assert!(run(&dump, &["plan"]).contains("a shard is erased"));
    for swap in moves(&dump) {
        assert_eq!((&swap["kind"], &swap["commands"]), (&json!("swap"), &json!([])));
        let hints = swap["steps"][0]["hints"].to_string();
        assert!(hints.rfind("no-failover yes").unwrap() < hints.find("replicate").unwrap());
    }
}

#[test]
fn closed_nodes_are_opened_within_minutes() {
    let commands = commands(&case("shared-claim"));
    let taints = |line: &String| line.starts_with("kubectl taint");
    let close = commands.iter().position(taints).unwrap();
    let closed = &commands[close..commands.iter().rposition(taints).unwrap()];
    assert!(closed.len() > 5 && !closed.iter().any(|line| line.contains("60m")), "{closed:#?}");
}

#[test]
fn a_false_owner_leads_to_no_command_outside_the_namespace() {
    let owned_by = |version: &str, kind: &str| {
        let mut dump = case("rollback");
        let owner = json!({"apiVersion": version, "kind": kind, "name": "kube-system",
            "uid": "owner", "controller": true});
        object(&mut dump, "StatefulSet", "zk")["metadata"]["ownerReferences"] = json!([owner]);
        run(&dump, &["why", "stale/zk-2"])
    };
    let built_in = owned_by("v1", "Namespace");
    assert!(!built_in.contains("kube-system"), "{built_in}");

    let custom = owned_by("cert-manager.io/v1", "ClusterIssuer");
    let guard = custom.find("kube-system --for 'jsonpath={.metadata.namespace}=stale'");
    assert!(guard.unwrap() < custom.find("kubectl edit").unwrap(), "{custom}");
}
