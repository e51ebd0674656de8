//! The order and the guards of the commands that rebuild or swap a member.

use serde_json::{Value, json};

use super::kinds;
use crate::clusters::roles::{lost_container, lost_host};
use crate::command::Dump;

fn moves(dump: &Dump) -> Vec<Value> {
    dump.json("plan")["moves"].as_array().unwrap().clone()
}

fn commands(dump: &Dump) -> Vec<String> {
    serde_json::from_value(moves(dump)[0]["commands"].clone()).unwrap()
}

#[test]
fn without_answers_the_commands_ask_whether_patroni_is_paused() {
    let commands = commands(&Dump::of("deletions/shared-claim"));
    let position = |word| commands.iter().position(|line| line.contains(word)).unwrap();
    assert!(position("patronictl show-config") < position("kubectl patch"));
}

#[test]
fn a_rebuild_first_checks_its_pod_claim_host_and_primary() {
    let commands = commands(&Dump::of("deletions/lost-host"));
    let guards: Vec<_> =
        commands.iter().take_while(|line| line.ends_with("--timeout 0s")).collect();
    for expected in
        ["{.metadata.uid}", "=Pending", "=pv-data-users-2", "hostname=c1", "spilo-role}"]
    {
        assert!(guards.iter().any(|guard| guard.contains(expected)), "{expected}: {guards:#?}");
    }
}

#[test]
fn no_patch_is_printed_that_a_gitops_tool_would_revert() {
    let mut dump = Dump::of("deletions/etcd-gitops");
    assert!(moves(&dump).is_empty());
    dump.ask("plan").says("--sync-policy none");
    dump.get("StatefulSet", "orders")["metadata"]["annotations"]["quorate.dev/gitops"] =
        json!("suspended");
    assert_eq!(moves(&dump)[0]["kind"], "rebuild");

    let mut dump = Dump::of("deletions/rollback");
    dump.get("StatefulSet", "zk")["metadata"]["labels"] =
        json!({"helm.toolkit.fluxcd.io/name": "zk"});
    dump.ask("why stale/zk-2").says("flux suspend").omits("kubectl patch");
}

#[test]
fn etcd_is_not_rebuilt_if_its_script_chooses_the_cluster_state() {
    assert!(moves(&Dump::of("deletions/etcd-script")).is_empty());
    Dump::of("deletions/etcd-script").ask("plan").says("not certain how its script starts");
}

#[test]
fn the_rebuild_of_etcd_waits_for_the_restart_of_its_member() {
    let commands = commands(&Dump::of("deletions/etcd-login"));
    let [.., updated, ready] = commands.as_slice() else { panic!("{commands:?}") };
    assert!(updated.contains("updatedReplicas}=3") && ready.contains("readyReplicas}=3"));
}

#[test]
fn the_next_plan_finishes_an_interrupted_rebuild() {
    let mut dump = Dump::of("deletions/etcd-login");
    let old = json!({"pod": "orders-2", "container": "etcd", "state": "new",
        "updateStrategy": {"type": "RollingUpdate"}});
    dump.get("StatefulSet", "orders")["metadata"]["annotations"] =
        json!({"quorate.dev/before-rebuild": old.to_string()});
    let restores = |line: &String| line.contains(r#""value":"new""#) && line.contains("Rolling");
    assert!(commands(&dump).iter().any(restores));

    let claim = dump.get("PersistentVolumeClaim", "data-orders-2");
    claim["metadata"]["name"] = json!("gone");
    let volume = claim["spec"]["volumeName"].as_str().unwrap().to_owned();
    dump.get("PersistentVolume", &volume)["spec"]["persistentVolumeReclaimPolicy"] =
        json!("Retain");
    let rest = commands(&dump);
    assert!(rest.iter().any(|line| line.contains("/eviction")) && rest.iter().any(restores));
    assert!(!rest.concat().contains("etcdctl") && !rest.concat().contains("pvc/"), "{rest:#?}");
}

#[test]
fn a_swap_is_left_to_a_person_who_first_turns_off_the_failover() {
    let dump = Dump::of("deletions/redis-swap");
    dump.ask("plan").says("a shard is erased");
    for swap in moves(&dump) {
        assert_eq!((&swap["kind"], &swap["commands"]), (&json!("swap"), &json!([])));
        let hints = swap["steps"][0]["hints"].to_string();
        assert!(hints.rfind("no-failover yes").unwrap() < hints.find("replicate").unwrap());
    }
}

#[test]
fn closed_nodes_are_opened_within_minutes() {
    let commands = commands(&Dump::of("deletions/shared-claim"));
    let taints = |line: &String| line.starts_with("kubectl taint");
    let close = commands.iter().position(taints).unwrap();
    let closed = &commands[close..commands.iter().rposition(taints).unwrap()];
    assert!(closed.len() > 5 && !closed.iter().any(|line| line.contains("60m")), "{closed:#?}");
}

#[test]
fn a_rebuild_of_etcd_replaces_the_id_before_the_claim_and_restores_the_template() {
    let new = json!([{"name": "ETCD_INITIAL_CLUSTER_STATE", "value": "new"}]);
    let plan = lost_host(|dump| lost_container(dump)["env"] = new).json("plan");
    assert_eq!((kinds(&plan), &plan["moves"][0]["to"]), (vec!["rebuild"], &json!("a3")));
    assert_eq!(plan["remaining"], json!([]));
    let commands = plan["moves"][0]["commands"].to_string().replace('\\', "");
    let mut rest = commands.as_str();
    for part in [
        "Retain",
        r#""value":"existing"}"#,
        "OnDelete",
        "member remove a0",
        "member add orders-0 --peer-urls http://orders-0:2380",
        "delete --namespace shop pvc/data-orders-0",
        "condition=Ready",
        r#""value":"new"}"#,
        "RollingUpdate",
    ] {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("{part}: {commands}")).1;
    }

    let flag = json!(["--initial-cluster-state", "existing"]);
    let plan = lost_host(|dump| lost_container(dump)["args"] = flag).json("plan");
    assert_eq!(kinds(&plan), ["rebuild"]);
    assert!(!plan["moves"].to_string().contains("statefulset"), "{plan}");
}

#[test]
#[ignore = "needs more time"]
fn a_plan_says_why_it_does_not_rebuild_a_member() {
    type Edit = fn(&mut Dump);
    let cases: [(&str, Edit); 8] = [
        ("only the other members know", |dump| dump.0[0]["answers"] = json!([])),
        ("no other safe node", |dump| dump.0.retain(|it| it["metadata"]["name"] != "free")),
        ("does not start etcd", |dump| lost_container(dump)["command"] = json!(["/start.sh"])),
        ("sets the initial cluster state", |dump| {
            lost_container(dump)["args"] = json!(["--initial-cluster-state=new"]);
        }),
        ("configuration file", |dump| {
            lost_container(dump)["args"] = json!(["--config-file", "/etc/etcd.yaml"]);
        }),
        ("has a partition", |dump| {
            dump.get("StatefulSet", "orders")["spec"]["updateStrategy"] =
                json!({"type": "RollingUpdate", "rollingUpdate": {"partition": 1}});
        }),
        ("has not removed the pod", |dump| {
            dump.get("Pod", "orders-0")["spec"]["nodeName"] = "a1".into();
        }),
        ("nobody to copy from", |dump| {
            dump.make_unready("Pod", "orders-1");
        }),
    ];
    for (reason, edit) in cases {
        let plan = lost_host(edit).json("plan");
        assert_eq!(kinds(&plan), [""; 0], "{reason}");
        assert!(plan["remaining"][0]["because"].to_string().contains(reason), "{reason}: {plan}");
    }
}
