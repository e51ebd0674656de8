//! What `quorate audit` advises: the object that a user edits, a field that it has, and commands
//! that can be copied.

use serde_json::{Value, json};

use crate::command::quorate;

/// The remedy of the first finding about a group.
fn remedy(case: &str, group: &str) -> Value {
    let file = format!("tests/data/cases/{case}/dump.json");
    let output = quorate(&["audit", "--snapshot", &file, "--output", "json"]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let findings = report["findings"].as_array().unwrap();
    let found = findings.iter().find(|finding| finding["group"] == group);
    found.unwrap_or_else(|| panic!("{case}: {findings:#?}"))["remedy"].clone()
}

#[test]
fn advice_names_the_object_of_the_user_and_a_field_that_it_has() {
    let kafka = remedy("26-strimzi-controllers-together", "streams/orders/controllers");
    assert_eq!(kafka["resource"], "KafkaNodePool ctl");
    assert_eq!(kafka["field"], "spec.template.pod.topologySpreadConstraints");
    // No command shows whether a controller has caught up, so a person replaces it.
    let replace =
        "kubectl annotate --namespace streams pod/orders-ctl-1 strimzi.io/delete-pod-and-pvc=true";
    assert!(kafka["steps"].to_string().contains(replace), "{kafka:#}");
    assert!(!kafka["commands"].to_string().contains(replace), "{kafka:#}");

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
    let dump = std::fs::read_to_string("tests/data/cases/11-tikv-two-zones/dump.json").unwrap();
    let dump = dump.replace("kubernetes.io/no-provisioner", "disks.example.org");
    let file = written("provisioned", &serde_json::from_str(&dump).unwrap());
    let text = text_about(&["fix", "infra/zebra", "--commands"], &file);
    let object = "--namespace infra tidbcluster.pingcap.com zebra";
    assert!(
        text.contains(&format!("kubectl patch {object} --type merge --patch '{patch}'")),
        "{text}"
    );
    assert!(text.contains("spec.tikv.affinity.podAntiAffinity in the TidbCluster zebra"), "{text}");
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
    let why = "it selects app=pulsar-zookeeper, but the pods have app=pulsar";
    assert!(text.contains(why), "{text}");
    // The pods do not show that they are from a chart.
    assert!(text.contains("pulsar-zookeeper (also in the values of its Helm chart"), "{text}");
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

/// The text of a command about a case, on one line.
fn text(arguments: &[&str], case: &str) -> String {
    let file = format!("tests/data/cases/{case}/dump.json");
    text_about(arguments, &file)
}

fn text_about(arguments: &[&str], file: &str) -> String {
    let output = quorate(&[arguments, &["--snapshot", file]].concat());
    let text = String::from_utf8(output.stdout).unwrap();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn values_of_a_chart_are_not_written_into_its_stateful_set() {
    let file = "tests/data/cases/04-bitnami-mongodb-arbiter/two-budgets.json";
    let mut dump: Value = serde_json::from_str(&std::fs::read_to_string(file).unwrap()).unwrap();
    for object in dump["items"].as_array_mut().unwrap() {
        let is_pod = object["kind"] == "Pod";
        match object["metadata"]["name"].as_str().unwrap() {
            "chat-mongodb-0" | "chat-mongodb-arbiter-0" if is_pod => {
                object["spec"]["nodeName"] = json!("n1");
            }
            _ => {}
        }
    }
    let file = written("arbiter", &dump);
    let output = quorate(&["fix", "infra/chat", "--snapshot", &file, "--output", "json"]);
    let answer: Value = serde_json::from_slice(&output.stdout).unwrap();
    let remedy = &answer["changes"][0]["finding"]["remedy"];
    let mut commands = remedy["commands"].as_array().unwrap().iter();
    let (_, patch) = commands.find_map(|line| line.as_str()?.split_once("--patch '")).unwrap();
    let patch: Value = serde_json::from_str(patch.trim_end_matches('\'')).unwrap();
    let constraint = &patch["spec"]["template"]["spec"]["topologySpreadConstraints"][0];
    assert_eq!(constraint["topologyKey"], "kubernetes.io/hostname", "{patch}");
    let value = "(also with arbiter.topologySpreadConstraints in the values of its Helm chart";
    assert!(remedy["text"].as_str().unwrap().contains(value), "{remedy:#}");
    // The chart has created the budget as well.
    for object in dump["items"].as_array_mut().unwrap() {
        if object["metadata"]["name"] == "chat-mongodb-arbiter"
            && object["kind"] == "PodDisruptionBudget"
        {
            object["spec"]["minAvailable"] = json!(1);
            object["spec"]["maxUnavailable"] = Value::Null;
            object["status"]["disruptionsAllowed"] = json!(0);
        }
    }
    let file = written("arbiter", &dump);
    let text = text_about(&["fix", "infra/chat", "--commands"], &file);
    // No other member gives up its volume because the arbiter has to wait.
    assert!(
        !text.contains("Retain") && !text_about(&["plan", "--commands"], &file).contains("Retain"),
        "{text}"
    );
    assert!(text.contains("chat-mongodb-arbiter (also in the values of its Helm chart"), "{text}");
}

#[test]
fn a_new_volume_is_on_a_node_that_helps_the_whole_database() {
    let volume = "reate a PersistentVolume of class local-storage for zebra-tikv-2 on zf-0 or zf-1";
    for command in [&["fix", "infra/zebra", "--commands"][..], &["plan", "--commands"]] {
        let text = text(command, "11-tikv-two-zones");
        assert!(text.contains(volume), "{text}");
    }
}

#[test]
fn a_member_moves_before_racks_get_hosts_of_their_own() {
    let remedy = remedy("07-cassandra-rack-pdb", "k8ssandra/shop/dc1");
    let text = remedy["text"].as_str().unwrap();
    let (before, after) = text.split_once("give each rack hosts of its own").unwrap();
    assert!(before.contains("replace shop-dc1-r3-sts-0"), "{text}");
    assert!(after.contains("r1 on n1; r2 on n2 and n3; r3 on n4"), "{text}");
    // No other host is left for the member.
    assert!(remedy["steps"].to_string().contains("kubectl taint nodes n1 n2 n3 "), "{remedy:#}");
    assert!(
        remedy["steps"].to_string().contains("kubectl label nodes n2 n3 rack=r2"),
        "{remedy:#}"
    );
}

#[test]
fn advice_that_deletes_data_says_so() {
    let loss = "It starts without data, and copies it from the others";
    let case = "19-clickhouse-stuck";
    assert!(text(&["why"], case).contains(loss));
    let json = text(&["why", "--output", "json"], case);
    assert!(json.contains(loss), "{json}");
    let json = text(&["plan", "--output", "json"], "07-cassandra-rack-pdb");
    assert!(json.contains(loss), "{json}");
    assert!(json.contains("kubectl taint nodes n1 n2 n3 "), "{json}");
    // These volumes stay.
    let dump = std::fs::read_to_string(format!("tests/data/cases/{case}/dump.json")).unwrap();
    let mut dump: Value = serde_json::from_str(&dump).unwrap();
    for object in dump["items"].as_array_mut().unwrap() {
        if object["kind"] == "PersistentVolume" {
            object["spec"]["persistentVolumeReclaimPolicy"] = json!("Retain");
        }
    }
    let text = text_about(&["why"], &written("retained", &dump));
    assert!(text.contains("Replace chi-events-main-2-1-0") && !text.contains("deletes"), "{text}");
}

/// The name of a file with this dump.
fn written(name: &str, dump: &Value) -> String {
    let file = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}.json"));
    std::fs::write(&file, dump.to_string()).unwrap();
    file.to_str().unwrap().to_owned()
}

#[test]
fn constraints_that_the_pods_do_not_have_yet_stay() {
    let dump = "tests/data/cases/26-strimzi-controllers-together/dump.json";
    let mut dump: Value = serde_json::from_str(&std::fs::read_to_string(dump).unwrap()).unwrap();
    for object in dump["items"].as_array_mut().unwrap() {
        if object["kind"] == "KafkaNodePool" && object["metadata"]["name"] == "ctl" {
            let constraint = json!({"maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone",
                "whenUnsatisfiable": "DoNotSchedule"});
            object["spec"]["template"] =
                json!({"pod": {"topologySpreadConstraints": [constraint]}});
        }
    }
    let text = text_about(&["fix", "streams/orders", "--commands"], &written("constrained", &dump));
    let add =
        "Add an entry to spec.template.pod.topologySpreadConstraints in the KafkaNodePool ctl";
    assert!(text.contains(add), "{text}");
    assert!(text.contains("kubectl edit --namespace streams kafkanodepool"), "{text}");
}

#[test]
fn a_plan_has_no_commands_for_volumes_that_the_dump_lacks() {
    let dump = "tests/data/cases/07-cassandra-rack-pdb/dump.json";
    let mut dump: Value = serde_json::from_str(&std::fs::read_to_string(dump).unwrap()).unwrap();
    let is_kept = |object: &Value| object["kind"] == "Node" || object["kind"] == "Pod";
    dump["items"].as_array_mut().unwrap().retain(is_kept);
    let text = text_about(&["plan", "--commands"], &written("no-volumes", &dump));
    assert!(text.contains("Move shop-dc1-r3-sts-0"), "{text}");
    assert!(!text.contains("kubectl"), "{text}");
}

#[test]
fn a_node_where_the_volume_is_does_not_help_if_another_member_is_there() {
    let check = |case: &str, pod: &str, useless: &str| {
        let text = text(&["why", pod], case);
        assert!(text.contains("gets a new volume elsewhere"), "{text}");
        assert!(!text.contains(useless), "{text}");
    };
    check("15-strimzi-immediate-pv", "kafka/telemetry-dual-2", "make node d2 available");
    check("06-opensearch-bootstrap", "search/logs-masters-0", "add a node");
    // The class of the operator cannot be changed.
    let text = text(&["why", "kafka/telemetry-dual-2"], "15-strimzi-immediate-pv");
    assert!(!text.contains("first use another StorageClass"), "{text}");
}

#[test]
fn a_budget_over_pinned_pods_needs_more_nodes_or_allows_more() {
    let text = text(&["fix", "streams/orders", "--commands"], "01-strimzi-pdb");
    let nodes = "add 3 nodes, so that each has at most 1 of these 6 pods, or let \
                 PodDisruptionBudget orders-kafka allow 2 pods to be down";
    assert!(text.contains(nodes), "{text}");
    // One host has two racks.
    let text = self::text(&["fix", "k8ssandra/shop", "--commands"], "07-cassandra-rack-pdb");
    assert!(!text.contains("or let PodDisruptionBudget"), "{text}");
}

#[test]
fn of_two_options_the_text_names_the_one_of_the_command() {
    let dump = "tests/data/cases/03-cnpg-single/dump.json";
    let output = quorate(&["audit", "--snapshot", dump, "--output", "json"]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let findings = report["findings"].as_array().unwrap().iter();
    let text = |finding: &Value| finding["remedy"]["text"].as_str().unwrap().to_owned();
    let mut both = findings.map(text).filter(|text| text.contains(", or set spec.enablePDB"));
    assert!(both.next().unwrap().ends_with(". The command sets spec.instances to 2"));
}

#[test]
fn a_pod_that_fits_comes_with_a_next_step() {
    let file = "tests/data/cases/04-bitnami-mongodb-arbiter/two-budgets.json";
    let mut dump: Value = serde_json::from_str(&std::fs::read_to_string(file).unwrap()).unwrap();
    let mut objects = dump["items"].as_array_mut().unwrap().iter_mut();
    let arbiter = objects.find(|object| {
        object["kind"] == "Pod" && object["metadata"]["name"] == "chat-mongodb-arbiter-0"
    });
    arbiter.unwrap()["spec"]["nodeName"] = Value::Null;
    let text = text_about(&["why"], &written("fits", &dump));
    assert!(text.contains("waits, although it fits on n3, n4, n1 or n2."), "{text}");
    assert!(
        text.contains("kubectl describe --namespace infra pod/chat-mongodb-arbiter-0"),
        "{text}"
    );
}

#[test]
fn a_member_without_a_volume_is_replaced_on_another_node() {
    let text = text(&["why"], "14-rook-mon-gone-node");
    assert!(
        text.contains("on another node. To do this, stop it; about 10 minutes later"),
        "{text}"
    );
}
