//! No answer promises more than Quorate knows. The inputs are in `tests/data/evidence`.

use serde_json::{Value, json};

use crate::engines::cluster::{HOST, ask, file, list, node, set, stopping_zones, text, workloads};

fn path(name: &str) -> String {
    format!("tests/data/evidence/{name}")
}

fn yaml(text: &str) -> Value {
    serde_saphyr::from_str(text).unwrap()
}

/// A dump with each of its objects changed, and with more.
fn variant(name: &str, change: impl FnMut(&mut Value), more: &[Value]) -> String {
    let mut dump: Value = serde_json::from_slice(&std::fs::read(path(name)).unwrap()).unwrap();
    let items = dump["items"].as_array_mut().unwrap();
    items.iter_mut().for_each(change);
    items.retain(Value::is_object);
    list(&[items, more].concat())
}

/// Returns the exit code.
#[track_caller]
fn says(command: &str, input: &str, expected: &str) -> i32 {
    let (code, found) =
        text(&[Vec::from_iter(command.split(' ')), vec!["--snapshot", input]].concat());
    assert!(found.contains(expected), "{command}: {found}");
    code
}

/// An etcd with two members in zone a, which a plan would mend.
fn crowded(strategy: &str, more: &[Value]) -> String {
    let change = |object: &mut Value| {
        if object["kind"] == "StatefulSet" {
            object["spec"]["updateStrategy"]["type"] = json!(strategy);
        }
    };
    variant("recreate.json", change, more)
}

fn in_shop(version: &str, kind: &str, spec: Value) -> Value {
    let metadata = json!({"name": "rule", "namespace": "shop"});
    json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})
}

#[test]
fn a_drain_that_hangs_in_one_order_reports_the_stop_of_another() {
    let expected = "may not complete. shop/etcd/members would stop.";
    assert_eq!(says("what-if drain old --fail-on stop", &path("race.json"), expected), 1);
}

#[test]
fn a_member_whose_next_pod_is_refused_does_not_return() {
    let dump = path("quota-drain.json");
    let again = file(&text(&["dump", "--snapshot", &dump]).1, "json");
    for dump in [dump, again] {
        says("what-if drain b1", &dump, "pg-0 does not start again: ResourceQuota compute would");
        assert_eq!(ask(&["what-if", "drain", "b1"], &dump)["interrupted"], json!([]));
        says("what-if lose node=b1", &dump, "Not replaced (ResourceQuota compute");
    }
}

#[test]
fn a_plan_evicts_a_member_only_if_its_quota_has_room_for_the_next_pod() {
    for (pods, moves) in [(3, 1), (2, 0)] {
        let quota = in_shop("v1", "ResourceQuota", json!({"hard": {"pods": pods}}));
        let plan = ask(&["plan"], &crowded("RollingUpdate", &[quota]));
        assert_eq!(plan["moves"].as_array().unwrap().len(), moves);
        assert_eq!(plan["remaining"].to_string().contains("ResourceQuota rule"), moves == 0);
    }
    let broken = in_shop("v1", "ResourceQuota", json!({"hard": {"pods": "many"}}));
    assert_eq!(says("plan", &crowded("OnDelete", &[broken]), "spec.hard"), 2);
}

#[test]
fn without_the_right_to_list_quotas_a_return_is_not_known() {
    let info = yaml("{apiVersion: quorate.dev/v1alpha1, kind: DumpInfo, forbidden: [limitranges]}");
    let budget = yaml("{maxUnavailable: 1, selector: {matchLabels: {app: etcd}}}");
    let dump = crowded("OnDelete", &[info, in_shop("policy/v1", "PodDisruptionBudget", budget)]);
    says("what-if drain a2", &dump, "It is not known whether 1 pod would start again.");
    assert_eq!(says("what-if drain a2 a1 --fail-on blocked", &dump, "may not complete"), 1);
    says("plan", &dump, "may refuse the next pod");
    says("simulate", &dump, "Warning: you may not list limitranges");
}

#[test]
fn only_a_rolling_update_gets_a_command_that_changes_the_template() {
    for (strategy, expected) in [
        ("RollingUpdate", "kubectl patch"),
        ("Recreate", "restarts several pods at once"),
        ("Invented", "it is not known how its update strategy restarts"),
    ] {
        let dump = crowded(strategy, &[]);
        says("fix shop/etcd --commands", &dump, expected);
        let all = ask(&["fix", "shop/etcd"], &dump).to_string();
        assert_eq!(all.contains("kubectl patch"), strategy == "RollingUpdate");
    }
}

#[test]
fn why_does_not_resume_an_update_that_deletes_all_pods() {
    let change = |object: &mut Value| {
        if object["metadata"]["name"] == "etcd-2" {
            object["spec"]["nodeName"] = Value::Null;
            object["spec"]["nodeSelector"] = json!({"pool": "gone"});
            object["status"] = json!({"phase": "Pending"});
        }
    };
    let report = ask(&["why", "shop/etcd-2"], &variant("recreate.json", change, &[]));
    let changes = report["unblock"].as_array().unwrap().iter();
    let commands: String = changes.map(|change| change["command"].to_string()).collect();
    assert!(commands.contains("OnDelete") && !commands.contains("Recreate"), "{commands}");
}

#[test]
fn the_next_node_of_a_pod_with_devices_is_not_known() {
    for dump in ["device-drain.json", "claim-drain.json"].map(path) {
        let drain = ask(&["what-if", "drain", "c1"], &dump);
        assert!(drain["unknownReturns"]["shop/etcd-2"].is_string(), "{drain}");
        assert_eq!(drain["pendingMembers"], json!([]));
        assert_eq!(ask(&["what-if", "lose", "node=c1"], &dump)["members"][0]["outcome"], "unknown");
    }
}

#[test]
#[ignore = "needs an optimized build"]
fn ceph_has_the_rule_of_its_weakest_pool_or_no_verdict() {
    let zonal = "{failureDomain: zone, replicated: {size: 3}}";
    let coded = "{failureDomain: zone, erasureCoded: {dataChunks: 2, codingChunks: 1}}";
    let doubled = "{failureDomain: zone, replicated: {size: 4, replicasPerFailureDomain: 2}}";
    let files = format!("{{metadataPool: {zonal}, dataPools: [{{replicated: {{size: 3}}}}]}}");
    for (kind, spec, zones, headline) in [
        ("CephBlockPool", zonal, "", "No database would stop"),
        ("CephBlockPool", coded, "", "No database would stop"),
        ("CephBlockPool", "{replicated: {size: 1}}", "abc", "it can lose no member"),
        ("CephFilesystem", &files, "abc", "would stop if a single zone failed"),
        ("CephBlockPool", doubled, "a?b?c?", "not everything is known"),
        ("CephBlockPool", "{deviceClass: ssd, replicated: {size: 3}}", "a?b?c?", "not everything"),
        ("CephClient", "{}", "a?b?c?", "not everything is known"),
    ] {
        let change = |object: &mut Value| {
            if object["kind"] == "CephBlockPool" {
                (object["kind"], object["spec"]) = (json!(kind), yaml(spec));
            }
        };
        let dump = variant("ceph-zone-pool.json", change, &[]);
        assert_eq!(stopping_zones(&dump), zones, "{spec}");
        let code = says("audit --fail-on risk,fragile", &dump, headline);
        assert_eq!(code, i32::from(zones == "abc"), "{spec}");
        if kind == "CephFilesystem" {
            says("fix db/db", &dump, "set failureDomain: zone");
        } else if kind == "CephClient" {
            says("what-if drain a2", &dump, "db/db/osd may stop");
            says("plan", &dump, "It might stop");
        }
    }
}

#[test]
fn why_says_what_a_spread_constraint_counts() {
    let poolers = path("spread-counts-poolers.json");
    says("why db/orders-3", &poolers, "also counts pods of other workloads: orders-rw");
    says("why db/orders-3", &poolers, "counts these pods: 1 in a, 1 in b and 2 in c.");
    let tainted = path("spread-counts-tainted-zone.json");
    says("why", &tainted, "add a node that it can use in zone c, or set nodeTaintsPolicy");
}

#[test]
fn each_command_warns_of_a_mistyped_level() {
    let cluster = path("full-zone.yaml");
    let policy = path("misspelled-level.yaml");
    let add = format!("what-if add {cluster}");
    for command in ["audit", "plan", "simulate", "bench --seeds=1", "what-if lose zone=a", &add] {
        let expected = "PlacementPolicy default/pay does not work as written: spec.levels: zone";
        says(&format!("{command} --snapshot {policy}"), &cluster, expected);
    }
    let (_, why) = text(&["why", "pay-1-2", "--snapshot", &cluster, "--snapshot", &policy]);
    assert!(why.starts_with("Warning: the policy pay requires the level zone, but no"), "{why}");
}

#[test]
fn each_command_warns_of_a_profile_without_database_plugins() {
    let config = path("unprotected.yaml");
    assert!(text(&["check-config", &config]).1.contains("It needs base: database"));
    let dump = path("race.json");
    for command in ["simulate", "bench --seeds=1", "why", "plan"] {
        says(&format!("{command} --config {config}"), &dump, "protects no database");
    }
    assert_eq!(says(&format!("check --config {config}"), &dump, "protects no database"), 1);
}

#[test]
fn the_benchmark_counts_no_database_as_safe_that_a_zone_stops() {
    let report = ask(&["bench", "--seeds=1", "--compare=quorate"], &path("two-zones.yaml"));
    let figures = &report["clusters"][0]["runs"][0]["figures"];
    assert_eq!([&figures["fitSafely"], &figures["neverSafe"]], [0, 10]);
}

#[test]
fn a_patch_of_harmless_annotations_leaves_a_verdict_alone() {
    let folder = format!("{}/annotated", env!("CARGO_TARGET_TMPDIR"));
    std::fs::create_dir_all(&folder).unwrap();
    let write = |name, object: Value| {
        std::fs::write(format!("{folder}/{name}.yaml"), object.to_string()).unwrap()
    };
    write("set", set("etcd", "etcd", "abc").manifest());
    for (key, unknown) in [("argocd.argoproj.io/sync-wave", 0), ("example.com/pause", 1)] {
        let patch = json!([{"op": "add", "path": "/metadata/annotations", "value": {key: "1"}}]);
        let patches = json!([{"target": {"name": "etcd"}, "patch": patch.to_string()}]);
        write("kustomization", json!({"resources": ["set.yaml"], "patches": patches}));
        let line = ["--manifests", &folder, "--example-zones", "--fail-on=unknown"];
        assert_eq!(text(&line).0, unknown, "{key}");
    }
}

#[test]
#[ignore = "needs an optimized build"]
fn a_large_audit_says_how_many_drains_it_has_not_checked() {
    let objects = (0..=400).flat_map(|number| {
        let name = format!("n{number}");
        let mut app =
            set(&name, "web", &"-".repeat(if number < 400 { 30 } else { 2 })).deployment();
        app.template["spec"]["nodeName"] = json!(name);
        if number == 400 {
            app.template["spec"]["nodeSelector"] = json!({HOST: name});
        }
        let spec = json!({"maxUnavailable": 1, "selector": {"matchLabels": {"set": name}}});
        let mut budget = in_shop("policy/v1", "PodDisruptionBudget", spec);
        budget["metadata"]["name"] = json!(name);
        [workloads(&[app]), vec![node(&name, json!({})), budget]].concat()
    });
    let dump = list(&Vec::from_iter(objects));
    says("audit", &dump, "node n400 cannot be drained");
    assert_eq!(
        says("audit --fail-on unknown", &dump, "Not checked, because the cluster is large"),
        1
    );
}
