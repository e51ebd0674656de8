//! A verdict is not known if an overlay of Kustomize may change it.

use std::fs;

use serde_json::json;

use super::folders::{BUDGET, DATABASE, POLICY, WEB, check};
use crate::clusters::set;
use crate::command::{json, run, saved_folder};

#[test]
fn a_patch_of_harmless_annotations_leaves_a_verdict_alone() {
    let etcd = set("etcd", "etcd", "abc").manifest().to_string();
    for (key, unknown) in [("argocd.argoproj.io/sync-wave", 0), ("example.com/pause", 1)] {
        let patch = json!([{"op": "add", "path": "/metadata/annotations", "value": {key: "1"}}]);
        let patches = json!([{"target": {"name": "etcd"}, "patch": patch.to_string()}]);
        let overlay = json!({"resources": ["set.yaml"], "patches": patches}).to_string();
        let folder = saved_folder(&[("set.yaml", &etcd), ("kustomization.yaml", &overlay)]);
        run("--example-zones --fail-on=unknown --manifests", &[&folder]).exits(unknown);
    }
}

#[test]
fn a_drain_is_not_called_blocked_if_other_files_add_pods() {
    let autoscaler = "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\n\
                      metadata: {name: web}\n\
                      spec: {minReplicas: 2, scaleTargetRef: {kind: Deployment, name: web}}\n";
    let with = |name, text| [("web.yaml", WEB), ("budget.yaml", BUDGET), (name, text)];
    check(&with("other.yaml", ""), 0, &["cannot be drained"], &["may change that"]);
    check(&with("other.yaml", autoscaler), 0, &["✓"], &["cannot be drained"]);
    let overlay = with("prod/kustomization.yaml", "replicas: [{name: web, count: 3}]");
    check(&overlay, 0, &["cannot be drained", "may change that"], &[]);
}

#[test]
#[ignore = "needs more time"]
fn a_database_that_an_overlay_changes_has_no_check_mark() {
    let single = DATABASE.replace('3', "1");
    let inline = |path: &str| {
        format!("patches:\n- target: {{kind: Cluster}}\n  patch: '[{{path: {path}, value: 1}}]'")
    };
    let listed = "patches: [{path: ../patches/one.yaml}]";
    let on_base = |fields: &str| format!("resources: [../base]\n{fields}");
    let replaced = on_base("replacements: [{targets: [{fieldPaths: [spec.instances]}]}]");
    let of_policy = "patches: [{target: {kind: PlacementPolicy}, patch: '[{path: /spec/rule}]'}]";
    let overlays: [&[(&str, &str)]; 8] = [
        &[("small/Kustomization", &replaced)],
        &[("small/kustomization.yaml", &on_base("transformers: [t.yaml]"))],
        &[("small/kustomization.yaml", &on_base("commonAnnotations: {cnpg.io/hibernation: on}"))],
        &[("small/kustomization.yaml", of_policy), ("base/policy.yaml", POLICY)],
        &[
            ("dev/kustomization.yaml", &on_base("namespace: prod")),
            ("prod/kustomization.yaml", "resources: [../base, policy.yaml]\nnamespace: prod"),
            ("prod/policy.yaml", POLICY),
        ],
        &[("small/pg.yaml", &single)],
        &[("small/kustomization.yaml", &inline("/spec/instances"))],
        &[("small/kustomization.yaml", listed), ("patches/one.yaml", &single)],
    ];
    for files in overlays {
        check(files, 0, &["The only database may be at risk"], &["✓"]);
    }
    check(&[("small/kustomization.yaml", &inline("/spec/imageName"))], 0, &["✓"], &[]);

    let other = [("shop/pg.yaml", DATABASE), ("shop/kustomization.yaml", "namespace: shop")];
    check(&other, 0, &["✓ default/pg", "✓ shop/pg"], &[]);
    let own = format!("namespace: shop\nresources: [pg.yaml]\n{}", inline("/spec/instances"));
    let other = [("shop/pg.yaml", DATABASE), ("shop/kustomization.yaml", &own)];
    check(&other, 0, &["✓ default/pg"], &["✓ shop/pg"]);
}

/// A folder with this kustomization, and with a database and more objects in `db.yaml`.
fn overlay(kustomization: &str, more: &str) -> String {
    let base = fs::read_to_string("tests/data/predictions/overlay/base/db.yaml").unwrap();
    saved_folder(&[("kustomization.yaml", kustomization), ("db.yaml", &(base + more))])
}

#[test]
#[ignore = "needs more time"]
fn a_patch_makes_a_verdict_unknown_unless_its_fields_are_harmless() {
    let gate = "--example-zones --fail-on not-guaranteed --manifests";
    run(gate, &["tests/data/predictions/overlay"]).exits(1).omits("✓");
    let audit = json("--example-zones --manifests", &["tests/data/predictions/overlay"]);
    assert_eq!(audit["groups"][0]["spread"]["kubernetes.io/hostname"], "allowed");

    let merge = |spec: &str| format!("{{kind: PerconaServerMySQL, spec: {spec}}}");
    let patches = [
        ("[{op: replace, path: /spec/mysql/image, value: other}]".to_owned(), 0),
        (merge("{mysql: {resources: {requests: {cpu: 1}}}}"), 0),
        ("[{op: add, path: /spec/invented, value: 2}]".to_owned(), 1),
        ("[{op: replace, path: /spec/mysql, value: {image: other}}]".to_owned(), 1),
        (merge("{mysql: {size: 2}}"), 1),
        ("[{op: broken".to_owned(), 1),
    ];
    for (patch, expected) in patches {
        let patches = json!([{"target": {"kind": "PerconaServerMySQL"}, "patch": patch}]);
        let kustomization = json!({"resources": ["db.yaml"], "patches": patches});
        run(gate, &[&overlay(&kustomization.to_string(), "")]).exits(expected);
    }
}

#[test]
fn a_kustomization_that_cannot_be_read_makes_the_databases_unknown() {
    for text in ["patches: [{patch: {{ size }", "\0\u{1}\0\0"] {
        let audit = json("--example-zones --manifests", &[&overlay(text, "")]);
        assert_eq!(audit["unknownDatabases"], json!(["shop/db"]), "{text:?}");
    }
}

#[test]
fn a_patched_storage_class_makes_the_databases_unknown() {
    let class = "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}}";
    let patch = "[{op: add, path: /volumeBindingMode, value: Immediate}]";
    let patches = json!([{"target": {"kind": "StorageClass"}, "patch": patch}]);
    let kustomization = json!({"resources": ["db.yaml"], "patches": patches});
    let folder = overlay(&kustomization.to_string(), &format!("---\n{class}"));
    let audit = json("--example-zones --manifests", &[&folder]);
    assert_eq!(audit["unknownDatabases"], json!(["shop/db"]));
}
