//! Tests of members whose claims fix their location before they have a pod.

use serde_json::json;

use super::*;
use crate::api::{Change, ObjectChange, OwnerReference, PersistentVolumeClaim, StatefulSet};
use crate::groups::built_in_catalogue;
use crate::snapshot::{NodeInfo, Snapshot};
use crate::testing::storage::{ClaimBuilder, claim};
use crate::testing::{PodBuilder, node, pod};

/// Nodes `n1` to `n4`.
fn cluster() -> Snapshot {
    let mut snapshot = Snapshot::default();
    snapshot.set_presets(Some(built_in_catalogue()));
    for name in ["n1", "n2", "n3", "n4"] {
        snapshot.set_node(NodeInfo::new(&node(name).build()));
    }
    snapshot
}

fn see(snapshot: &mut Snapshot, claim: ClaimBuilder) {
    let change: Change<PersistentVolumeClaim> = Change::Upsert(Box::new(claim.build()));
    snapshot.apply(ObjectChange::PersistentVolumeClaim(change));
}

/// The claim of an instance of CloudNativePG.
fn instance_claim(number: u32) -> ClaimBuilder {
    let name = format!("pg-{number}");
    let labels = [
        ("cnpg.io/cluster", "pg"),
        ("cnpg.io/instanceName", &name),
        ("cnpg.io/pvcRole", "PG_DATA"),
    ];
    claim(&name).with(|claim| claim.metadata.labels = labels.into_iter().collect())
}

fn instance(number: u32) -> PodBuilder {
    let name = format!("pg-{number}");
    let labels = [
        ("cnpg.io/cluster", "pg"),
        ("cnpg.io/instanceName", &name),
        ("cnpg.io/podRole", "instance"),
    ];
    pod(&name).labels(&labels).owner("Cluster", "pg").claim(&name)
}

/// The pod of a Job that mounts the claim of an instance.
fn join(number: u32) -> PodInfo {
    let labels = [("cnpg.io/cluster", "pg"), ("cnpg.io/jobRole", "join")];
    let name = format!("pg-{number}");
    let pod = pod(&format!("{name}-join")).labels(&labels).owner("Job", "join").claim(&name);
    PodInfo::new(&pod.build())
}

/// Returns the name and the node of each other member in the group that the pod joins.
fn beside(snapshot: &Snapshot, pod: &PodInfo) -> Vec<(String, String)> {
    let view = snapshot.view();
    let memberships = view.memberships(pod);
    let group = view.group_to_join(pod, &memberships[0]);
    let members = group.members.values().map(|member| {
        let node = view.nodes().name(member.node).to_string();
        (member.membership.member.to_string(), node)
    });
    let mut members: Vec<_> = members.collect();
    members.sort();
    members
}

fn named(members: &[(&str, &str)]) -> Vec<(String, String)> {
    members.iter().map(|(member, node)| ((*member).to_owned(), (*node).to_owned())).collect()
}

#[test]
fn a_job_that_mounts_a_new_claim_counts_as_the_member_whose_claim_it_is() {
    let mut snapshot = cluster();
    let first = Arc::new(PodInfo::new(&instance(1).build()));
    snapshot.place(first.clone(), &"n1".into());
    see(&mut snapshot, instance_claim(1).selected("n1").bound_to("v1"));
    see(&mut snapshot, instance_claim(2));
    let view = snapshot.view();
    let membership = view.memberships(&join(2)).remove(0);
    assert_eq!(membership.key, view.memberships(&first)[0].key);
    assert_eq!((&*membership.member, membership.voter), ("pg-2", true));
    assert_eq!(beside(&snapshot, &join(2)), named(&[("pg-1", "n1")]));
    // Once the claim has a volume, the Job no longer decides where the member runs.
    see(&mut snapshot, instance_claim(2).selected("n2").bound_to("v2"));
    assert_eq!(snapshot.view().memberships(&join(2)), []);
}

#[test]
fn a_claim_keeps_the_place_of_its_member_and_both_count_once() {
    let mut snapshot = cluster();
    for (number, node) in [(1, "n1"), (2, "n2")] {
        see(&mut snapshot, instance_claim(number).selected(node));
    }
    let log = |name: &str| {
        instance_claim(2).with(|claim| claim.metadata.name = name.into()).selected("n2")
    };
    see(&mut snapshot, log("pg-2-wal"));
    see(&mut snapshot, instance_claim(3));
    let both = named(&[("pg-1", "n1"), ("pg-2", "n2")]);
    assert_eq!(beside(&snapshot, &join(3)), both);
    // The member is counted once while its Job is on the node, and once when its own pod is there.
    snapshot.place(Arc::new(join(2)), &"n2".into());
    assert_eq!(beside(&snapshot, &join(3)), both);
    for (number, node) in [(1, "n1"), (2, "n2")] {
        let pod = PodInfo::new(&instance(number).build());
        snapshot.place(Arc::new(pod), &node.into());
    }
    assert_eq!(beside(&snapshot, &join(3)), both);
    let key = PodKey::new("default", "pg-2");
    let gone = Change::Delete { key, uid: "pg-2".into() };
    snapshot.apply(ObjectChange::PersistentVolumeClaim(gone));
    assert_eq!(beside(&snapshot, &join(3)), both);
}

#[test]
fn a_claim_that_no_preset_knows_is_for_the_group_with_claims_of_the_same_owner() {
    let mut snapshot = cluster();
    let policy = json!({
        "metadata": {"name": "db", "namespace": "default"},
        "spec": {
            "selector": {"matchLabels": {"kind": "db"}},
            "keys": {"cluster": "cluster", "member": "member"},
        },
    });
    let policy = serde_json::from_value(policy).unwrap();
    snapshot.apply(ObjectChange::PlacementPolicy(Change::Upsert(Box::new(policy))));
    snapshot.find_groups();
    let owned = |name: &str, owner: &str| {
        claim(name).with(|claim| {
            claim.metadata.owner_references = vec![OwnerReference {
                uid: owner.into(),
                controller: Some(true),
                ..OwnerReference::default()
            }];
        })
    };
    for cluster in ["one", "two"] {
        let name = format!("{cluster}-1");
        let labels = [("kind", "db"), ("cluster", cluster), ("member", &name)];
        let member = pod(&name).labels(&labels).owner("Database", cluster).claim(&name);
        snapshot.place(Arc::new(PodInfo::new(&member.build())), &"n1".into());
        see(&mut snapshot, owned(&name, cluster).selected("n1").bound_to(&name));
        see(&mut snapshot, owned(&format!("{cluster}-2"), cluster).selected("n2"));
        see(&mut snapshot, owned(&format!("{cluster}-3"), cluster));
    }
    let job = |claim: &str| PodInfo::new(&pod("job").owner("Job", "job").claim(claim).build());
    assert_eq!(beside(&snapshot, &job("two-3")), named(&[("two-1", "n1"), ("two-2", "n2")]));
    see(&mut snapshot, claim("other"));
    assert_eq!(snapshot.view().memberships(&job("other")), []);
}

#[test]
fn a_stateful_set_keeps_places_only_for_the_members_that_it_wants() {
    let mut snapshot = cluster();
    let set: StatefulSet = serde_json::from_value(json!({
        "metadata": {"name": "db", "namespace": "default"},
        "spec": {
            "replicas": 3,
            "template": {"metadata": {"labels": {"app": "db"}}, "spec": {}},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
        },
    }))
    .unwrap();
    snapshot.apply(ObjectChange::StatefulSet(Change::Upsert(Box::new(set))));
    for (number, node) in [(1, "n1"), (2, "n2"), (3, "n3")] {
        see(&mut snapshot, claim(&format!("data-db-{number}")).selected(node));
    }
    see(&mut snapshot, claim("data-db-0"));
    let restore = pod("restore").owner("Job", "restore").claim("data-db-0").build();
    let wanted = named(&[("db-1", "n1"), ("db-2", "n2")]);
    assert_eq!(beside(&snapshot, &PodInfo::new(&restore)), wanted);
    let member = pod("db-0").labels(&[("app", "db")]).owner("StatefulSet", "db").claim("data-db-0");
    assert_eq!(beside(&snapshot, &PodInfo::new(&member.build())), wanted);
}
