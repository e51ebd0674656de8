//! What `plan`, `fix` and preemption say about members that must not simply leave.

use serde_json::{Value, json};

use crate::command::quorate;

fn case(name: &str) -> String {
    format!("tests/data/departures/{name}")
}

fn ask(command: &str, file: &str) -> Value {
    let arguments: Vec<&str> = command.split(' ').chain(["--snapshot", file, "-ojson"]).collect();
    serde_json::from_slice(&quorate(&arguments).stdout).unwrap()
}

/// An etcd with probes and two members in one zone, in which `from` has become `to`.
fn variant(name: &str, from: &str, to: &str) -> String {
    let text = std::fs::read_to_string(case("hostpath.json")).unwrap();
    let mut dump: Value = serde_json::from_str(&text).unwrap();
    for pod in dump["items"].as_array_mut().unwrap().iter_mut().filter(|one| one["kind"] == "Pod") {
        pod["spec"]["volumes"].as_array_mut().unwrap().truncate(1);
        pod["spec"]["containers"][0]["readinessProbe"] = json!({"tcpSocket": {"port": 1}});
    }
    let file = format!("{}/departure-{name}.json", env!("CARGO_TARGET_TMPDIR"));
    std::fs::write(&file, dump.to_string().replace(from, to)).unwrap();
    file
}

/// What a person has to agree to for the first move. `plan` and `fix` say the same.
#[track_caller]
fn needs_person(file: &str) -> Value {
    let of_move = |steps: &Value| {
        let mut steps = steps.as_array().unwrap().iter();
        let step = steps.find(|step| step["kind"] == "evict" || step["kind"] == "manual").unwrap();
        step.get("needsPerson").cloned().unwrap_or(json!([]))
    };
    let planned = ask("plan", file)["moves"][0].take();
    let fixed = ask(&format!("fix {}", planned["database"].as_str().unwrap()), file);
    let found = of_move(&planned["steps"]);
    assert_eq!(of_move(&fixed["changes"][0]["finding"]["remedy"]["steps"]), found, "{file}");
    found
}

#[test]
fn advice_names_each_proof_that_is_missing() {
    let vault = json!(["protected", "sealed", "primary", "noProbe"]);
    assert_eq!(needs_person(&case("vault.json")), vault);
    assert_eq!(needs_person(&case("bao.json")), json!(["sealed", "noProbe"]));
    assert_eq!(needs_person(&case("hostpath.json")), json!(["noProbe", "localData"]));

    let image = "quay.io/coreos/etcd:v3.5";
    assert_eq!(needs_person(&variant("etcd", image, image)), json!([]));
    // Without their variables, the rules of these two are guesses.
    let mongodb = variant("mongodb", image, "bitnami/mongodb:8");
    assert_eq!(needs_person(&mongodb), json!(["primary", "guess"]));
    let kafka = variant("kafka", image, "apache/kafka:4");
    assert_eq!(needs_person(&kafka), json!(["guess", "readyEarly"]));
}

#[test]
fn no_command_restarts_all_members_of_a_sealed_database() {
    let fixed = ask("fix db/vault", &case("vault.json"));
    let steps = fixed["changes"][0]["finding"]["remedy"]["steps"].as_array().unwrap();
    assert_eq!(steps.last().unwrap()["kind"], "manual");
    assert!(steps.iter().all(|step| step["kind"] != "patch"), "{steps:#?}");
}

#[test]
fn no_member_goes_to_a_node_without_its_driver() {
    let plan = ask("plan", &case("no-driver.yaml"));
    assert_eq!(plan["moves"], json!([]));
    assert!(plan["remaining"][0]["because"].as_str().unwrap().contains("c1 lacks the CSI driver"));
}

#[test]
fn a_procedure_that_can_lose_data_is_left_to_a_person() {
    for (file, warning) in [("rabbitmq.yaml", "classic queues"), ("scylla.yaml", "nodetool repair")]
    {
        let planned = ask("plan", &case(file))["moves"][0].take();
        assert!(!planned["commands"].to_string().contains("delete"), "{planned:#}");
        assert!(planned["steps"].to_string().contains(warning), "{planned:#}");
    }
    let lost = ask("why shop/mq-server-0", &case("rabbitmq-lost-0.yaml"))["unblock"][0].take();
    assert!(!lost["command"].to_string().contains("kubectl delete"), "{lost:#}");
    assert!(lost["steps"].to_string().contains("join_cluster"), "{lost:#}");
}

#[test]
fn preemption_takes_no_two_replicas_with_or_without_the_custom_resource() {
    for file in ["pg-cr.json", "pg-nocr.json"] {
        assert_eq!(ask("simulate", &case(file))["pending"], 1, "{file}");
    }
}
