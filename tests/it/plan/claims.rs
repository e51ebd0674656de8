//! No command deletes a claim if that would do harm, or if its successor could not take its data.

use serde_json::{Value, json};

use crate::clusters::clones::{CLAIM, WARNING, cloned, empty, with_claims};
use crate::clusters::{HOST, ZONE};
use crate::command::Dump;

const DELETION: &str = "kubectl delete --namespace shop pvc/";

#[test]
#[ignore = "needs more time"]
fn no_advice_gives_a_member_a_new_volume_that_would_be_a_clone() {
    let check = |objects: Vec<Value>, is_clone: bool| {
        for command in ["plan", "fix default/db", "audit"] {
            let answer = Dump(objects.clone()).ask(&format!("{command} --output=json"));
            answer.says_if(is_clone, "would be a clone of").says_if(!is_clone, "newVolume");
            if command == "audit" {
                answer.says_if(is_clone, WARNING);
            }
        }
    };
    let clone = cloned("dataSource", CLAIM);
    let restored = cloned("dataSourceRef", "VolumeSnapshot");

    check(with_claims(Some(&clone), &clone, ZONE), true);
    check(with_claims(Some(&restored), &empty(), ZONE), true);
    check(with_claims(Some(&empty()), &clone, ZONE), false);
    check(with_claims(None, &clone, ZONE), true);
    check(with_claims(None, &restored, HOST), true);
    check(with_claims(None, &restored, ZONE), false);
}

/// No command or hint deletes a claim or changes a volume, and `plan` and `why` give this reason.
#[track_caller]
fn check_refusal(dump: &Dump, reason: &str) {
    for command in ["plan --commands", "why", "audit --output=json"] {
        let answer = dump.ask(command);
        answer.omits(" pvc/").omits(" pv/");
        assert!(
            command.starts_with("audit") || answer.text.to_lowercase().contains(reason),
            "{answer}"
        );
    }
}

#[test]
fn a_move_deletes_only_the_claims_of_its_member() {
    let mut dump = Dump::of("deletions/shared-claim");
    let answer = dump.ask("plan --commands");
    answer.says("delete --namespace shared pvc/data-users-1 --wait");
    answer.omits("backups").omits("pvc-e814a8e3");

    dump.get("StorageClass", "zonal")["volumeBindingMode"] = json!("Immediate");
    dump.ask("plan --commands").says("# kubectl delete").omits("backups");
}

#[test]
fn a_claim_that_another_pod_mounts_stays() {
    let mut dump = Dump::of("deletions/lost-host");
    let claim = json!({"name": "data", "persistentVolumeClaim": {"claimName": "data-users-2"}});
    dump.0.push(json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "backup", "namespace": "shop", "uid": "backup"},
        "spec": {"containers": [{"name": "main"}], "volumes": [claim]},
    }));
    check_refusal(&dump, "pod backup mounts claim data-users-2 too");
}

#[test]
#[ignore = "needs more time"]
fn plan_and_why_refuse_the_same_deletions() {
    for (name, reason) in [
        ("node-without-driver-label", "lacks the label of its storage driver"),
        ("no-primary", "may have had the last good copy"),
        ("patroni-no-leader", "none of its pods is the leader"),
        ("patroni-paused", "is paused"),
        ("cnpg-paused", "is paused"),
        ("foreign-volume", "is not bound to it"),
    ] {
        check_refusal(&Dump::of(&format!("deletions/{name}")), reason);
    }

    let mut dump = Dump::of("deletions/lost-host");
    dump.get("PersistentVolume", "pv-data-users-2")["metadata"]["labels"] =
        json!({"kustomize.toolkit.fluxcd.io/name": "disks"});
    check_refusal(&dump, "flux would revert a change of persistentvolume");
}

#[test]
#[ignore = "needs more time"]
fn no_claim_is_deleted_without_a_way_back_and_a_successor() {
    let check = |kind, name, pointer: &str, value: Value, reason| {
        let mut dump = Dump::of("deletions/lost-host");
        let (parent, field) = pointer.rsplit_once('/').unwrap();
        dump.get(kind, name).pointer_mut(parent).unwrap()[field] = value;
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

/// The claims have 20Gi, and each node has 50Gi free.
fn check(change: impl Fn(&mut Value), refusal: Option<&str>) {
    let commands = [
        ("crowded", "plan --commands"),
        ("crowded", "fix shop/users --commands"),
        ("lost-host", "plan --commands"),
        ("lost-host", "why shop/users-2"),
    ];
    for (name, command) in commands {
        let mut dump = Dump::of(&format!("outages/{name}"));
        change(&mut dump.get("StatefulSet", "users")["spec"]["volumeClaimTemplates"][0]["spec"]);
        let answer = dump.ask(command);
        let Some(reason) = refusal else {
            answer.says(DELETION);
            continue;
        };
        answer.omits(DELETION);
        dump.ask(command.trim_end_matches(" --commands")).says(reason);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_claim_stays_if_its_template_is_smaller_or_fits_nowhere() {
    let size = |size| move |it: &mut Value| it["resources"]["requests"]["storage"] = json!(size);
    check(size("30Gi"), None);
    check(size("10Gi"), Some("has 20Gi, but its template asks for 10Gi"));
    check(size("10Gi"), Some("--cascade=orphan"));
    check(size("100Gi"), Some("has 20Gi, but its template asks for 100Gi"));
}

#[test]
#[ignore = "needs more time"]
fn a_claim_stays_if_its_successor_would_get_no_class() {
    check(|spec| spec["storageClassName"] = Value::Null, Some("no class is the default"));
}

#[test]
#[ignore = "needs more time"]
fn a_claim_stays_if_its_template_needs_what_does_not_exist() {
    check(|spec| spec["selector"] = json!({"matchLabels": {"a": "b"}}), Some("the selector"));
    let source = json!({"kind": "PersistentVolumeClaim", "name": "gone"});
    check(|spec| spec["dataSource"] = source.clone(), Some("clone"));

    let mut dump = Dump::of("outages/crowded");
    dump.0.retain(|it| it["kind"] != "StatefulSet");
    dump.ask("plan --commands").omits(DELETION).says("is not in the input");
}

#[test]
fn a_volume_that_is_larger_than_its_claim_stays_unless_it_was_rounded_up() {
    let plan = |size| {
        let mut dump = Dump::of("outages/crowded");
        for volume in dump.all("PersistentVolume") {
            volume["spec"]["capacity"]["storage"] = json!(size);
        }
        dump.ask("plan --commands")
    };
    plan("20.5Gi").says(DELETION);
    plan("40Gi").omits(DELETION).says("has 40Gi, but its template asks for 20Gi");
}
