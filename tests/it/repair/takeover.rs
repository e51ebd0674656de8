//! The leader is killed while four moves are in progress, each at another point.

use std::net::TcpListener;

use serde_json::{Value, json};

use super::rig::{REPAIR, RESERVED_FOR, Rig, SAFE, TIMEOUT, WEB};
use crate::check::live::shell;
use crate::control_plane::{Signal, node, wait_for};
use crate::storage::ZONE;

/// The stateless pods have left, and the next phase is not stored.
const MAKING_ROOM: &str = "making-room";
/// The eviction of the member has had no answer.
const EVICTING: &str = "evicting";
/// The member has left, and the next phase is not stored.
const EVICTED: &str = "evicted";
/// The new pod of the member is not bound.
const RETURNING: &str = "returning";

/// Each database, the phase of its move at the kill, and the phases of its moves at the end.
const DATABASES: [(&str, &str, &[&str]); 4] = [
    (MAKING_ROOM, "MakingRoom", &["Cancelled", "Succeeded"]),
    (EVICTING, "Evicting", &["Cancelled", "Succeeded"]),
    (EVICTED, "Evicting", &["Succeeded"]),
    (RETURNING, "Returning", &["Succeeded"]),
];

#[test]
#[ignore = "needs the control plane"]
fn a_new_leader_finishes_or_cancels_a_move_in_each_phase() {
    let mut rig = Rig::start(&[REPAIR], &[]);
    rig.fill_third_zone(0);
    for name in [EVICTING, EVICTED, RETURNING] {
        let taints = json!([{"key": RESERVED_FOR, "value": name, "effect": "NoSchedule"}]);
        let target = node(&format!("c-{name}")).label(ZONE, "c").spec("taints", taints);
        rig.cluster.create(&target.build());
    }
    let names = DATABASES.map(|(name, ..)| name);
    names.iter().for_each(|name| rig.create_unsafe_database(name));

    let _webhook = hold_moves(&rig);
    let mut leader = rig.start_quorate(&[]);
    wait_for("each move to reach its point", TIMEOUT, || {
        let has_phases = DATABASES.iter().all(|(name, phase, _)| rig.phases(name) == [*phase]);
        let has_calls = [WEB, EVICTING, EVICTED].iter().all(|name| !rig.evictions(name).is_empty());
        (has_phases && has_calls).then_some(())
    });
    assert_eq!([rig.evictions(EVICTING), rig.evictions(EVICTED)], [[500], [201]]);

    let _successor = rig.start_quorate(&[]);
    leader.end(Signal::Kill);
    shell(&rig.plane, "kubectl delete validatingwebhookconfiguration hold");
    rig.wait_for_zones(&names, SAFE);
    rig.wait_for_stateless_pods();

    let seen = rig.finish();
    for (name, _, phases) in DATABASES {
        assert_eq!(rig.phases(name), phases, "{name}");
        assert_eq!(seen.departures[name], 1, "{name}");
    }
}

/// Sends the next write of each move to a webhook that never answers. The API server then fails the
/// request with the code 500, which does not tell Quorate whether the write has happened.
fn hold_moves(rig: &Rig) -> TcpListener {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("https://{}", silent.local_addr().unwrap());
    let webhook = |name: &str, operation: &str, resource: &str, namespaces: &[&str]| -> Value {
        let selected =
            json!({"key": "kubernetes.io/metadata.name", "operator": "In", "values": namespaces});
        json!({
            "name": format!("{name}.hold.example"), "clientConfig": {"url": url},
            "admissionReviewVersions": ["v1"], "sideEffects": "None", "timeoutSeconds": 1,
            "namespaceSelector": {"matchExpressions": [selected]},
            "rules": [{
                "apiGroups": ["*"], "apiVersions": ["*"],
                "operations": [operation], "resources": [resource],
            }],
        })
    };

    let configuration = json!({"metadata": {"name": "hold"}, "webhooks": [
        webhook("phases", "UPDATE", "moves", &[MAKING_ROOM, EVICTING, EVICTED]),
        webhook("evictions", "CREATE", "pods/eviction", &[EVICTING]),
        webhook("bindings", "CREATE", "pods/binding", &[RETURNING]),
    ]});
    let path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
    rig.cluster.post(path, &configuration).unwrap();

    let eviction =
        json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "x"}});
    let path = format!("/api/v1/namespaces/{EVICTING}/pods/x/eviction");
    wait_for("the webhook", TIMEOUT, || {
        let error = rig.cluster.post(&path, &eviction).unwrap_err();
        error.to_string().contains("failed calling webhook").then_some(())
    });
    silent
}
