//! The volumes that moves leave behind.

use serde_json::{Value, json};

use crate::command::Dump;
use crate::drains::site::{Disks, site};
use crate::exit_codes::lives::ago;

/// Adds a volume whose claim was deleted three hours ago.
fn with_old(mut dump: Dump, claim: &str) -> Dump {
    dump.0.push(json!({
        "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "old", "uid": "old"},
        "spec": {
            "capacity": {"storage": "800Gi"}, "storageClassName": "disk",
            "persistentVolumeReclaimPolicy": "Retain",
            "csi": {"driver": "disk.example.org", "volumeHandle": "old"},
            "claimRef": {"namespace": "shop", "name": claim, "uid": "gone"},
        },
        "status": {"phase": "Released", "lastPhaseTransitionTime": ago(179)},
    }));
    dump
}

fn postgres(members: &str) -> Dump {
    site("a1 b1 c1", Disks::Zonal).cloudnative_pg(members, "a1 b1").provisioned()
}

fn listed(dump: &Dump) -> Vec<Value> {
    dump.json("audit")["retainedVolumes"].as_array().unwrap().clone()
}

#[test]
fn the_verbose_audit_lists_a_retained_volume_with_its_size_and_age() {
    for dump in [postgres("a1 b1"), postgres("a1 b1").replace("orders-2", "orders-7")] {
        let answer = with_old(dump, "orders-2").ask("audit --verbose");
        answer.says("volume old of shop/orders, with 800Gi").says("3 hours ago");
    }
}

#[test]
fn the_volumes_of_other_claims_are_not_listed() {
    for claim in ["orders-backup", "carts-2", "orders-2-1", "orders-2026"] {
        assert_eq!(listed(&with_old(postgres("a1 b1"), claim)), Vec::<Value>::new(), "{claim}");
    }
}
