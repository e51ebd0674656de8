//! Databases whose roles have changed. Under the layout of each dump, each zone has lost power on
//! real kubelets.

use serde_json::{Value, json};

use crate::command::Dump;

/// Redis Clusters with their answers, and the zones whose outage has stopped writes.
pub const CLUSTERS: [(&str, &str); 10] = [
    ("adjacent-pairs", "c"),
    ("as-created", ""),
    ("drain", "b"),
    ("drain-with-old-policy", "b"),
    ("drain-with-valkey-labels", "b"),
    ("nine-pods", ""),
    ("pairs-by-index", ""),
    ("rolling-restart-with-hook", ""),
    ("scaled-to-8", "a"),
    ("zone-outage", "a"),
];

pub fn with_roles(case: &str) -> Dump {
    Dump::of(&format!("roles/{case}"))
}

/// A dump with other items. The first item has the answers.
pub fn edited(case: &str, edit: impl FnOnce(&mut Dump)) -> Dump {
    let mut dump = with_roles(case);
    edit(&mut dump);
    dump
}

/// etcd has lost the host of orders-0. The node a3 has a free disk, and the others have answered.
pub fn lost_host(edit: impl FnOnce(&mut Dump)) -> Dump {
    edited("etcd-lost-host", |dump| {
        let mut free = dump.0.iter().find(|it| it["kind"] == "PersistentVolume").unwrap().clone();
        free["metadata"] = json!({"name": "free"});
        free["status"]["phase"] = "Available".into();
        free["spec"]["claimRef"].take();
        let terms = &mut free["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"];
        terms[0]["matchExpressions"][0]["values"] = json!(["a3"]);
        dump.0.push(free);

        let members = [0, 1, 2].map(|number| {
            let name = format!("orders-{number}");
            json!({"ID": 160 + number, "peerURLs": [format!("http://{name}:2380")], "name": name})
        });
        let answers = [0, 1, 2].map(|number| {
            let mut answer = json!({"namespace": "shop", "database": "orders", "question": "etcd",
                "pod": format!("orders-{number}"), "time": "2026-01-01T00:00:00Z"});
            let list = json!({"header": {"member_id": 160 + number}, "members": members});
            match number {
                0 => answer["pending"] = json!({}),
                _ => answer["output"] = list.to_string().into(),
            }
            answer
        });
        dump.0[0]["answers"] = json!(answers);
        lost_container(dump)["command"] = json!(["/usr/local/bin/etcd"]);
        edit(dump);
    })
}

pub fn lost_container(dump: &mut Dump) -> &mut Value {
    &mut dump.get("Pod", "orders-0")["spec"]["containers"][0]
}
