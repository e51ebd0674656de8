//! `kubectl get quorums`.

use serde_json::json;

use super::rig::{AGGREGATOR, Authority, Rig, SOON};
use crate::control_plane::wait_for;

const QUORUMS: &str = "/apis/status.quorate.dev/v1alpha1/quorums";

#[test]
#[ignore = "needs the control plane"]
fn a_tenant_sees_only_its_databases_and_nobody_gets_past_the_aggregator() {
    let rig = Rig::start(&["apiService.enabled=true"]);
    for (namespace, name, nodes) in
        [("shop", "orders", ["a1", "a1", "b1"]), ("bank", "loans", ["a1", "b1", "c1"])]
    {
        rig.create_namespace(namespace);
        rig.create_database(namespace, name, nodes);
    }
    // No controller aggregates the role into `view`.
    assert!(
        rig.kubectl("create rolebinding jane -n shop --clusterrole=quorate-view --user=jane").0
    );
    let replicas = rig.replicas::<2>();
    let all = wait_for("the API", SOON, || Some(rig.kubectl("get quorums -A")).filter(|got| got.0));
    assert_eq!(
        all.1,
        "NAMESPACE NAME READY CAN LOSE STOPS WITHOUT \
         bank loans 3/3 1 <none> shop orders 3/3 1 zone a or host a1"
    );

    let (_, own) = rig.kubectl("get quorums -n shop --as jane");
    assert!(own.contains("orders 3/3") && !own.contains("loans"), "{own}");
    let (_, one) =
        rig.kubectl("get quorum orders -n shop --as jane -o custom-columns=N:.status.canLose");
    assert_eq!(one, "N 1");
    for elsewhere in ["quorums -n bank", "quorums -A", "nodes"] {
        let (is_ok, text) = rig.kubectl(&format!("get {elsewhere} --as jane"));
        assert!(!is_ok && text.contains("Forbidden"), "{text}");
    }

    let explain = || Some(rig.kubectl("explain quorums.status")).filter(|got| got.0);
    let (_, explained) = wait_for("the schema", SOON, explain);
    let (_, object) = rig.kubectl("get quorum orders -n shop -o json");
    let object: serde_json::Value = serde_json::from_str(&object).unwrap();
    for field in object["status"].as_object().unwrap().keys() {
        assert!(explained.contains(&format!(" {field} <")), "{field}: {explained}");
    }

    let mut watch = rig.spawn_kubectl("get quorums -n shop --as jane --watch");
    watch.wait_for_line("3/3", SOON);
    rig.set_ready("shop", "orders-2", "False");
    watch.wait_for_line("2/3", SOON);
    assert_eq!(watch.lines().len(), 3, "{:?}", watch.lines());

    let stranger = Authority::new(&format!("stranger-{}", replicas[0].port));
    for (user, expected) in [
        (json!({}), 401),
        (stranger.issue(AGGREGATOR), 401),
        (rig.front_proxy.issue("somebody-else"), 401),
        (rig.front_proxy.issue(AGGREGATOR), 200),
    ] {
        let forged = http::Request::get(QUORUMS)
            .header("X-Remote-User", "admin")
            .header("X-Remote-Group", "system:masters");
        let code = match rig.direct(&replicas[0], &user).send(forged.body(Vec::new()).unwrap()) {
            Ok(_) => 200,
            Err(kube::Error::Api(status)) => status.code,
            Err(error) => panic!("{error}"),
        };
        assert_eq!(code, expected, "{user}");
    }

    drop((watch, replicas));
    let check = wait_for("the outage", SOON, || {
        Some(rig.quorate("check"))
            .filter(|text| text.contains("no namespace of the cluster can be"))
    });
    assert!(check.contains("kubectl delete apiservices v1alpha1.status.quorate.dev"), "{check}");
}
