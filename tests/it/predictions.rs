//! Predictions that come from the scheduler, and one verdict in all commands. Most inputs rebuild
//! public reports. Their right answers are model-labelled.

use std::fs;

use serde_json::{Value, json};

use crate::command::quorate;

const DATA: &str = "tests/data/predictions";

/// The exit code and the output, with `@` for the folder of the inputs.
fn run(line: &str) -> (i32, String) {
    let line = line.replace('@', &format!("{DATA}/"));
    let output = quorate(&line.split(' ').collect::<Vec<_>>());
    let code = output.status.code().unwrap();
    assert!(code < 2, "{line}: {}", String::from_utf8_lossy(&output.stderr));
    (code, String::from_utf8(output.stdout).unwrap())
}

fn answer(line: &str) -> Value {
    serde_json::from_str(&run(&format!("{line} --output json")).1).unwrap()
}

fn words(line: &str) -> String {
    run(line).1.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn written(name: &str, text: &str) -> String {
    let path = format!("{}/predictions/{name}", env!("CARGO_TARGET_TMPDIR"));
    fs::create_dir_all(std::path::Path::new(&path).parent().unwrap()).unwrap();
    fs::write(&path, text).unwrap();
    path
}

/// A copy of a dump with a change of each object of one kind.
fn changed(name: &str, (dump, kind): (&str, &str), change: impl Fn(&mut Value)) -> String {
    let text = fs::read_to_string(format!("{DATA}/{dump}.json")).unwrap();
    let mut list: Value = serde_json::from_str(&text).unwrap();
    let items = list["items"].as_array_mut().unwrap();
    items.iter_mut().filter(|item| item["kind"] == kind).for_each(change);
    written(&format!("{name}.json"), &list.to_string())
}

fn node(name: &str, cpu: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": {"name": name}},
        "status": {"allocatable": {"cpu": cpu, "pods": "110"}},
    })
}

fn pod(name: &str, cpu: &str, node: &str) -> Value {
    let owner = json!({"kind": "ReplicaSet", "name": "web", "uid": "web", "controller": true});
    let metadata =
        json!({"name": name, "uid": name, "labels": {"app": "web"}, "ownerReferences": [owner]});
    let containers = json!([{"name": "main", "resources": {"requests": {"cpu": cpu}}}]);
    let spec = json!({"nodeName": node, "containers": containers});
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
}

fn list(name: &str, items: &[Value]) -> String {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    written(&format!("{name}.json"), &list.to_string())
}

fn first_advice(dump: &str, pod: &str) -> String {
    let first = &answer(&format!("why db/{pod} --snapshot {dump}"))["unblock"][0];
    format!("{} {}", first["cause"], first["change"])
}

#[test]
fn a_drain_hangs_when_the_room_of_other_nodes_runs_out() {
    assert!(words("what-if drain a1 --snapshot @drain-hangs.json").contains("would not complete"));
    assert_eq!(answer("audit --snapshot @drain-hangs.json")["drains"][0]["node"], "a1");
}

#[test]
fn an_evicted_member_returns_by_preemption_as_a_lost_one_does() {
    let drain = answer("what-if drain a1 --snapshot @drain-preempts.json");
    assert_eq!(drain["pendingMembers"], json!([]));
    let lost = &answer("what-if lose node=a1 --snapshot @drain-preempts.json")["members"][0];
    assert_eq!(lost["node"], "a2");
    assert_eq!(drain["preempted"], lost["preempts"]);
    assert_ne!(drain["preempted"], json!([]));
}

/// Three pods of one budget on `n0`. The other node has room for the small ones only.
#[test]
fn a_drain_that_ends_only_in_a_lucky_order_is_not_promised() {
    for large in ["a", "z"] {
        let pods = [pod("b", "1", "n0"), pod("c", "1", "n0"), pod(large, "4", "n0")];
        let items = [&[node("n0", "8"), node("n1", "3"), web_budget(2)], &pods[..]].concat();
        let dump = list(&format!("lucky-{large}"), &items);

        let (code, text) = run(&format!("what-if drain n0 --snapshot {dump} --fail-on blocked"));
        assert!(code == 1 && text.contains("may not complete"), "{text}");
        assert_eq!(answer(&format!("audit --snapshot {dump}"))["drains"], json!([]));
    }
}

fn web_budget(available: u32) -> Value {
    let spec = json!({"minAvailable": available, "selector": {"matchLabels": {"app": "web"}}});
    json!({
        "apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "web"},
        "spec": spec,
    })
}

/// A pod that belongs to no budget, and preempts the others.
fn urgent(cpu: &str, node: &str) -> Value {
    let mut pod = pod("urgent", cpu, node);
    pod["metadata"]["labels"] = json!({});
    pod["metadata"]["ownerReferences"][0]["name"] = json!("urgent");
    pod["spec"]["priority"] = json!(1000);
    pod
}

#[test]
fn a_pod_that_a_drain_has_moved_can_be_preempted() {
    let nodes = ["n0", "n1", "n2", "free"].map(|name| node(name, "1"));
    let pods = [pod("a", "1", "n0"), urgent("1", "n1"), pod("b", "1", "n2"), web_budget(1)];
    let dump = list("moved-twice", &[nodes, pods].concat());
    let drain = answer(&format!("what-if drain n0 n1 n2 --snapshot {dump}"));
    assert_eq!(drain["preempted"], json!(["default/a"]));
    assert_eq!(drain["nodes"][2]["blocked"][0]["blockedBy"], "default/web");
}

#[test]
fn either_of_two_equal_victims_may_be_preempted() {
    let member = |set: &str, started: &str| {
        let mut pod = pod(&format!("{set}-0"), "1", "n1");
        pod["metadata"]["ownerReferences"] =
            json!([{"kind": "StatefulSet", "name": set, "uid": set, "controller": true}]);
        pod["status"]["startTime"] = json!(format!("2026-01-01T00:00:{started}Z"));
        pod
    };
    for (started, expected) in [("00", true), ("01", false)] {
        let nodes = [node("n0", "1"), node("n1", "2")];
        let pods = [urgent("1", "n0"), member("a", "00"), member("b", started)];
        let dump = list("equal-victims", &[&nodes[..], &pods].concat());
        let drain = answer(&format!("what-if drain n0 --snapshot {dump}"));
        assert_eq!(drain["dependsOnChance"], expected, "{drain}");
        let text = words(&format!("what-if drain n0 --snapshot {dump}"));
        assert_eq!(text.contains("/a-0") && text.contains("/b-0"), expected, "{text}");
    }
}

#[test]
fn a_drain_is_not_promised_if_a_pod_may_not_be_created_again() {
    let check = |name: &str, change: &dyn Fn(&mut Value), expected: &str| {
        let mut pods = [pod("a", "1", "n0"), pod("b", "1", "n0")];
        pods.iter_mut().for_each(change);
        let class = json!({
            "apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass",
            "metadata": {"name": "system-node-critical"}, "value": 2_000_001_000,
        });
        let others = [node("n0", "2"), node("n1", "2"), web_budget(1), class];
        let dump = list(name, &[&others[..], &pods].concat());
        let text = words(&format!("what-if drain n0 --snapshot {dump}"));
        assert!(text.contains(expected), "{text}");
    };
    check("created-again", &|_| {}, "would complete");
    let class = |pod: &mut Value| pod["spec"]["priorityClassName"] = json!("gone");
    check("deleted-class", &class, "its PriorityClass gone no longer exists");
    let job = |pod: &mut Value| pod["metadata"]["ownerReferences"][0]["kind"] = json!("Job");
    check("job", &job, "may not complete");
}

#[test]
fn the_budget_of_a_job_is_relaxed_without_max_unavailable() {
    let mut task = pod("a", "1", "n0");
    task["metadata"]["ownerReferences"][0]["kind"] = json!("Job");
    let dump = list("job-budget", &[node("n0", "2"), node("n1", "2"), task, web_budget(1)]);
    let findings = answer(&format!("audit --snapshot {dump}"))["findings"].to_string();
    assert!(findings.contains("set minAvailable to 0"), "{findings}");
}

#[test]
fn a_loss_is_not_harmless_if_a_new_pod_preempts_a_second_member() {
    let mut items = vec![urgent("1", "n0")];
    for (number, cpu) in ["2", "1", "1"].into_iter().enumerate() {
        let host = format!("n{number}");
        let mut member = pod(&format!("kv-{number}"), "1", &host);
        member["metadata"]["labels"] = json!({"app": "kv"});
        member["metadata"]["ownerReferences"][0] =
            json!({"kind": "StatefulSet", "name": "kv", "uid": "kv", "controller": true});
        member["spec"]["containers"][0]["image"] = json!("etcd");
        items.extend([node(&host, cpu), member]);
    }
    let lost = answer(&format!("what-if lose node=n0 --snapshot {}", list("second", &items)));
    assert_eq!(lost["groups"], json!([]));
    let unknown = lost["unknown"].to_string();
    assert!(unknown.contains("the successor of default/urgent would preempt kv-"), "{lost}");
}

#[test]
fn why_does_not_blame_a_refusal_that_is_out_of_date() {
    let text = fs::read_to_string(format!("{DATA}/ordered-not-listed.json")).unwrap();
    let mut items: Vec<Value> =
        serde_json::from_value(serde_json::from_str::<Value>(&text).unwrap()["items"].take())
            .unwrap();
    let set = items.iter().find(|item| item["kind"] == "StatefulSet").unwrap()["metadata"].clone();
    let object = json!({"kind": "StatefulSet", "namespace": set["namespace"], "name": set["name"]});
    items.push(json!({
        "apiVersion": "v1", "kind": "Event", "reason": "FailedCreate",
        "metadata": {"name": "old", "namespace": set["namespace"]},
        "involvedObject": object,
        "message": "Error creating: no PriorityClass with name old was found",
    }));
    let text = words(&format!("why --snapshot {}", list("old-refusal", &items)));
    assert!(
        text.contains("once cassandra-0 is ready") && !text.contains("PriorityClass"),
        "{text}"
    );
}

#[test]
#[ignore = "needs an optimized build"]
fn all_commands_name_the_same_unknown_databases() {
    for (input, expected) in [
        ("@left-out.yaml", "MongoDBCommunity shop/m"),
        ("@overlay", "shop/db"),
        ("@room-of-a-sibling.json", "db/search"),
    ] {
        let lines = ["audit --snapshot", "what-if lose zone=a --snapshot", "simulate"];
        for line in lines.map(|line| format!("{line} {input}")) {
            assert_eq!(answer(&line)["unknownDatabases"], json!([expected]), "{line}");
        }
    }
    assert!(words("simulate @left-out.yaml").starts_with("1 of 2 databases may be at risk"));
    assert!(words("what-if lose zone=a --snapshot @left-out.yaml").contains("shop/m"));
    let bench = answer("bench @left-out.yaml --seeds 1 --compare kube-scheduler");
    assert_eq!(bench["clusters"][0]["unknown"], json!(["MongoDBCommunity shop/m"]));
}

#[test]
fn a_patch_makes_a_verdict_unknown_unless_its_fields_are_harmless() {
    let gate = "--example-zones --fail-on not-guaranteed";
    let (code, text) = run(&format!("--manifests @overlay {gate}"));
    assert!(code == 1 && !text.contains('✓') && !text.contains("manifests guarantee"), "{text}");

    let base = fs::read_to_string(format!("{DATA}/overlay/base/db.yaml")).unwrap();
    let merge = |spec: &str| format!("{{kind: PerconaServerMySQL, spec: {spec}}}");
    let patches = [
        ("[{op: replace, path: /spec/mysql/image, value: other}]".to_owned(), 0),
        (merge("{mysql: {resources: {requests: {cpu: 1}}}}"), 0),
        ("[{op: add, path: /spec/invented, value: 2}]".to_owned(), 1),
        ("[{op: replace, path: /spec/mysql, value: {image: other}}]".to_owned(), 1),
        (merge("{mysql: {size: 2}}"), 1),
        ("[{op: broken".to_owned(), 1),
    ];
    for (number, (patch, expected)) in patches.into_iter().enumerate() {
        let patches = json!([{"target": {"kind": "PerconaServerMySQL"}, "patch": patch}]);
        let kustomization = json!({"resources": ["db.yaml"], "patches": patches});
        written(&format!("patch-{number}/kustomization.yaml"), &kustomization.to_string());
        let folder = written(&format!("patch-{number}/db.yaml"), &base).replace("/db.yaml", "");
        assert_eq!(run(&format!("--manifests {folder} {gate}")).0, expected, "{patch}");
    }
}

#[test]
fn a_kustomization_that_cannot_be_read_makes_the_databases_unknown() {
    let base = fs::read_to_string(format!("{DATA}/overlay/base/db.yaml")).unwrap();
    for (number, text) in ["patches: [{patch: {{ size }", "\0\u{1}\0\0"].into_iter().enumerate() {
        written(&format!("unreadable-{number}/kustomization.yaml"), text);
        let file = written(&format!("unreadable-{number}/db.yaml"), &base);
        let folder = file.replace("/db.yaml", "");
        let audit = answer(&format!("--manifests {folder} --example-zones"));
        assert_eq!(audit["unknownDatabases"], json!(["shop/db"]), "{text:?}");
    }
}

#[test]
fn a_patched_storage_class_makes_the_databases_unknown() {
    let base = fs::read_to_string(format!("{DATA}/overlay/base/db.yaml")).unwrap();
    let class = "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}}";
    let patch = "[{op: add, path: /volumeBindingMode, value: Immediate}]";
    let patches = json!([{"target": {"kind": "StorageClass"}, "patch": patch}]);
    let kustomization = json!({"resources": ["all.yaml"], "patches": patches});
    written("class/kustomization.yaml", &kustomization.to_string());
    let folder = written("class/all.yaml", &format!("{base}---\n{class}")).replace("/all.yaml", "");
    let audit = answer(&format!("--manifests {folder} --example-zones"));
    assert_eq!(audit["unknownDatabases"], json!(["shop/db"]));
}

/// The volume of kv-0 reaches all nodes, but the only one with room lacks its driver.
#[test]
fn a_member_does_not_come_back_on_a_node_without_its_driver() {
    let dump = changed("no-driver", ("node-without-driver", "Node"), |node| {
        if node["metadata"]["name"].as_str().unwrap().starts_with("metal") {
            node["spec"]["unschedulable"] = json!(true);
        }
    });
    let drain = answer(&format!("what-if drain metal1 --snapshot {dump}"));
    assert!(drain["pendingBecause"].to_string().contains("cannot be attached"), "{drain}");
}

#[test]
fn the_name_of_a_release_does_not_decide_the_exit_code() {
    let chart = fs::read_to_string(format!("{DATA}/chart.yaml")).unwrap();
    for release in ["orders", "shop", "a", "b", "c", "d"] {
        let file = written(&format!("{release}.yaml"), &chart.replace("RELEASE", release));
        assert_eq!(run(&format!("--manifests {file} --example-zones")).0, 1, "{release}");
    }
}

#[test]
fn no_scheduler_guarantees_where_immediate_volumes_are() {
    let gate = "--manifests @immediate-chart.json --fail-on not-guaranteed --snapshot";
    assert_eq!(run(&format!("{gate} @immediate-guarantee.json")).0, 1);
    let late = changed("late", ("immediate-guarantee", "StorageClass"), |class| {
        class["volumeBindingMode"] = json!("WaitForFirstConsumer");
    });
    assert_eq!(run(&format!("{gate} {late}")).0, 0);

    assert_ne!(answer("simulate --anew @immediate-anew.json")["unknownDatabases"], json!([]));
    assert_eq!(answer("simulate @immediate-anew.json")["unknownDatabases"], json!([]));
}

#[test]
fn the_redundancy_of_foundationdb_decides_what_it_survives() {
    assert_eq!(run("audit --snapshot @fdb-three-halls.json").0, 0);
    let stops = |mode: &str, lost: &str| {
        let dump = changed(mode, ("fdb-three-halls", "FoundationDBCluster"), |cluster| {
            cluster["spec"]["databaseConfiguration"]["redundancy_mode"] = json!(mode);
        });
        answer(&format!("what-if lose {lost} --snapshot {dump}"))["groups"] != json!([])
    };
    assert!(!stops("three_data_hall", "zone=a") && stops("three_data_hall", "zone=a,zone=b"));
    assert!(!stops("triple", "node=a1,node=b1") && stops("triple", "zone=a"));
    assert!(!stops("double", "node=a1") && stops("double", "node=a1,node=b1"));
    assert!(stops("single", "node=a1"));
}

#[test]
fn pods_on_one_claim_are_no_copies() {
    assert_eq!(run("audit --snapshot @servers-on-one-claim.json").0, 0);
}

#[test]
fn why_names_a_missing_label_and_a_missing_driver() {
    let advice = first_advice("@spread-missing-label.json", "os-nodes-0");
    assert!(advice.contains("label topology.kubernetes.io/zone, which no node has"), "{advice}");
    let advice = first_advice("@node-without-driver.json", "kv-2");
    assert!(advice.contains("lacks the CSI driver") && advice.contains("vxflexos"), "{advice}");
}

#[test]
fn why_offers_no_room_that_only_a_member_has() {
    let line = "why db/search-3 --snapshot @room-of-a-sibling.json";
    assert!(first_advice("@room-of-a-sibling.json", "search-3").contains("add a node like a1"));
    assert!(!words(line).contains("free 2 cpu"));
}

/// Neither of the two small pods is enough alone.
#[test]
fn why_offers_room_if_the_pods_in_the_way_can_go_elsewhere() {
    let advice = |other: &str| {
        let mut wanted = pod("large", "3", "");
        wanted["spec"]["nodeSelector"] = json!({"name": "n0"});
        let items = [node("n0", "3"), node("n1", other), pod("a", "1", "n0"), pod("b", "1", "n0")];
        let dump = list(&format!("room-{other}"), &[&items[..], &[wanted]].concat());
        words(&format!("why large --snapshot {dump}"))
    };
    assert!(advice("2").contains("free 2 cpu on node n0"), "{}", advice("2"));
    assert!(advice("500m").contains("no pod that is in the way can move"), "{}", advice("500m"));
}

#[test]
fn why_lists_the_members_that_an_ordered_start_holds_back() {
    assert!(words("why --snapshot @ordered-not-listed.json").contains("db/cassandra-2"));
    let parallel = changed("parallel", ("ordered-not-listed", "StatefulSet"), |set| {
        set["spec"]["podManagementPolicy"] = json!("Parallel");
    });
    assert!(!words(&format!("why --snapshot {parallel}")).contains("db/cassandra-2"));
}

#[test]
fn what_if_add_counts_replica_sets() {
    assert_eq!(answer("what-if add @replicaset.json --snapshot @count-replicasets.json")["fit"], 2);
}
