//! The advice names the object that a user edits, a field that it has, and commands that can be
//! copied.

use serde_json::{Value, json};

use crate::clusters::objects::TIKV;
use crate::clusters::{dump, set, workloads};
use crate::command::{Dump, run};

#[test]
fn a_helm_value_has_the_form_that_its_chart_takes() {
    let servers = set("kv", "consul:1", "aab").label("app", "consul").label("component", "server");
    let mut objects = workloads(&[servers.label("release", "kv")]);
    objects.iter_mut().for_each(|one| _ = one["spec"].as_object_mut().unwrap().remove("volumes"));

    dump(&[], &objects)
        .ask("fix shop/kv --commands")
        .says(r#"server.topologySpreadConstraints: "[{\""#);
}

#[test]
fn a_budget_of_an_operator_is_not_patched() {
    Dump::case("keeper-single-budget")
        .ask("fix db/logs-keeper --commands")
        .says("in the KeeperCluster logs")
        .omits("kubectl patch");
}

#[test]
fn fix_shows_each_change_that_a_database_needs() {
    let dump = "tests/data/cases/26-strimzi-controllers-together/dump.json";
    let report = run("fix streams/orders -o json --snapshot", &[dump]).quiet().json();
    let changes = report["changes"].as_array().unwrap().iter();
    let found: Vec<_> = changes
        .map(|change| (&change["finding"]["severity"], &change["finding"]["group"]))
        .map(|(severity, group)| (severity.as_str().unwrap(), group.as_str().unwrap()))
        .collect();
    assert_eq!(
        found,
        [
            ("critical", "streams/orders/controllers"),
            ("medium", "streams/orders/brokers"),
            ("low", "streams/orders/brokers")
        ]
    );
    let answer = run("fix streams/orders --snapshot", &[dump]).quiet();
    assert_eq!(answer.stdout.matches("  Cause:").count(), 3, "{answer}");
}

#[test]
fn a_member_on_a_local_disk_first_needs_a_volume_elsewhere() {
    let volume = "create a PersistentVolume of class local-storage for zebra-tikv-2 on ";
    run("fix infra/zebra --commands --snapshot", &[TIKV]).quiet().shows(&[volume], &["kubectl"]);
}

/// The remedy of the first finding about a group.
fn remedy(case: &str, group: &str) -> Value {
    let report = Dump::case(case).json("audit");
    let findings = report["findings"].as_array().unwrap();
    let found = findings.iter().find(|finding| finding["group"] == group);
    found.unwrap_or_else(|| panic!("{case}: {findings:#?}"))["remedy"].clone()
}

#[test]
fn advice_names_the_object_of_the_user_and_a_field_that_it_has() {
    let kafka = remedy("26-strimzi-controllers-together", "streams/orders/controllers");
    assert_eq!(kafka["resource"], "Kafka orders");
    assert_eq!(kafka["field"], "spec.kafka.template.pod.topologySpreadConstraints");

    let labels = json!({
        "app.kubernetes.io/component": "tikv",
        "app.kubernetes.io/instance": "zebra",
        "app.kubernetes.io/managed-by": "tidb-operator",
        "app.kubernetes.io/name": "tidb-cluster",
    });
    let term = json!({"labelSelector": {"matchLabels": labels},
        "topologyKey": "topology.kubernetes.io/zone"});
    let apart = json!([{"podAffinityTerm": term, "weight": 100}]);
    let apart = json!({"preferredDuringSchedulingIgnoredDuringExecution": apart});
    let patch = json!({"spec": {"tikv": {"affinity": {"podAntiAffinity": apart}}}});
    let dump = Dump::case("11-tikv-two-zones");
    let dump = dump.replace("kubernetes.io/no-provisioner", "disks.example.org");
    let answer = dump.ask("fix infra/zebra --commands");
    let object = "--namespace infra tidbcluster.pingcap.com zebra";
    answer.says(&format!("kubectl patch {object} --type merge --patch '{patch}'"));
    answer.says("spec.tikv.affinity.podAntiAffinity in the TidbCluster zebra");
}

#[test]
fn objects_that_an_operator_owns_are_not_edited() {
    let check = |case: &str, group: &str, resource: &str, field: &str| {
        let remedy = remedy(case, group);
        assert_eq!((&remedy["resource"], &remedy["field"]), (&json!(resource), &json!(field)));
    };
    let spread = "spec.topologySpreadConstraints";
    check("18-typesense", "search/ts/nodes", "TypesenseCluster ts", spread);
    let spread = "spec.podTemplate.spec.topologySpreadConstraints";
    check("08b-aenix-etcd", "tenant-root/etcd/members", "EtcdCluster etcd", spread);
}

#[test]
fn a_selector_that_matches_no_member_is_shown_and_corrected() {
    let remedy = remedy("05-pulsar-wrong-selector", "default/pulsar/zookeeper");
    let text = remedy["text"].as_str().unwrap();
    let why = "app=pulsar-zookeeper, but the pods have app=pulsar";
    assert!(text.contains(why), "{text}");
    // The pods do not show that they are from a chart.
    assert!(text.contains("Helm chart"), "{text}");
    let labels = json!({"app": "pulsar", "cluster": "pulsar", "component": "zookeeper"});
    let term = json!({"labelSelector": {"matchLabels": labels},
        "topologyKey": "kubernetes.io/hostname"});
    let apart = json!({"requiredDuringSchedulingIgnoredDuringExecution": [term]});
    let spec = json!({"affinity": {"podAntiAffinity": apart}});
    let patch = json!({"spec": {"template": {"spec": spec}}});
    let object = "--namespace default statefulset.apps pulsar-zookeeper";
    let expected = [
        format!("kubectl patch {object} --type merge --patch '{patch}'"),
        format!("kubectl rollout status {object} --timeout 60m"),
    ];
    assert_eq!(remedy["commands"].as_array().unwrap()[3..], expected);
}

#[test]
fn values_of_a_chart_are_not_written_into_its_stateful_set() {
    let mut dump = Dump::of("cases/04-bitnami-mongodb-arbiter/two-budgets");
    for pod in ["chat-mongodb-0", "chat-mongodb-arbiter-0"] {
        dump.get("Pod", pod)["spec"]["nodeName"] = json!("n1");
    }
    let report = dump.json("fix infra/chat");
    let remedy = &report["changes"][0]["finding"]["remedy"];
    let mut commands = remedy["commands"].as_array().unwrap().iter();
    let (_, patch) = commands.find_map(|line| line.as_str()?.split_once("--patch '")).unwrap();
    let patch: Value = serde_json::from_str(patch.trim_end_matches('\'')).unwrap();
    let constraint = &patch["spec"]["template"]["spec"]["topologySpreadConstraints"][0];
    assert_eq!(constraint["topologyKey"], "kubernetes.io/hostname", "{patch}");
    let value = "arbiter.topologySpreadConstraints in the values";
    assert!(remedy["text"].as_str().unwrap().contains(value), "{remedy:#}");
    // The chart has created the budget as well.
    let budget = dump.get("PodDisruptionBudget", "chat-mongodb-arbiter");
    budget["spec"]["minAvailable"] = json!(1);
    budget["spec"]["maxUnavailable"] = Value::Null;
    budget["status"]["disruptionsAllowed"] = json!(0);
    // No other member gives up its volume because the arbiter has to wait.
    dump.ask("plan --commands").omits("Retain");
    let answer = dump.ask("fix infra/chat --commands");
    answer.omits("Retain");
    answer.says("remove minAvailable").says("Helm chart");
}

#[test]
fn a_new_volume_is_on_a_node_that_helps_the_whole_database() {
    let volume = "reate a PersistentVolume of class local-storage for zebra-tikv-2 on zf-0 or zf-1";
    for command in ["fix infra/zebra --commands", "plan --commands"] {
        Dump::case("11-tikv-two-zones").ask(command).says(volume);
    }
}

#[test]
fn a_member_moves_before_racks_get_hosts_of_their_own() {
    let dump = Dump::case("07-cassandra-rack-pdb");
    let dump = dump.with("PersistentVolume", |volume| volume["spec"]["nodeAffinity"] = Value::Null);
    let remedy = &dump.finding("quorumInDomain")["remedy"];
    let text = remedy["text"].as_str().unwrap();
    let (before, after) = text.split_once("give each rack hosts of its own").unwrap();
    assert!(before.contains("shop-dc1-r3-sts-0"), "{text}");
    assert!(after.contains("r1 on n1; r2 on n2 and n3; r3 on n4"), "{text}");
    // No other host is left for the member.
    assert!(remedy["steps"].to_string().contains("kubectl taint nodes n1 n2 n3 "), "{remedy:#}");
    assert!(
        remedy["steps"].to_string().contains("kubectl label nodes n2 n3 rack=r2"),
        "{remedy:#}"
    );
}

#[test]
fn constraints_that_the_pods_do_not_have_yet_stay() {
    let mut dump = Dump::case("26-strimzi-controllers-together");
    let constraint = json!({"maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone",
        "whenUnsatisfiable": "DoNotSchedule"});
    dump.get("KafkaNodePool", "ctl")["spec"]["template"] =
        json!({"pod": {"topologySpreadConstraints": [constraint]}});
    let answer = dump.ask("fix streams/orders --commands");
    let add =
        "add an entry to spec.template.pod.topologySpreadConstraints in the KafkaNodePool ctl";
    answer.says(add);
    answer.says("kubectl edit --namespace streams kafkanodepool");
}

#[test]
fn a_budget_over_pinned_pods_needs_more_nodes() {
    let answer = Dump::case("01-strimzi-pdb").ask("fix streams/orders --commands");
    // Two of its three controllers could leave together.
    answer.says("add 3 nodes").omits("allow 2 pods to be down");
    // One host has two racks.
    Dump::case("07-cassandra-rack-pdb")
        .ask("fix k8ssandra/shop --commands")
        .omits("pods to be down");
}
