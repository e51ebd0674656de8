//! `--manifests` on a folder as it is in Git: only databases count, and nothing passes unread.

use std::fs;
use std::path::Path;

use crate::command::quorate;

const DATABASE: &str = "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {name: pg}\n\
                        spec:\n  instances: 3\n";
const POLICY: &str = "apiVersion: quorate.dev/v1alpha1\nkind: PlacementPolicy\n\
                      metadata: {name: pg}\nspec:\n  \
                      selector: {matchLabels: {cnpg.io/cluster: pg}}\n";

/// The exit code, and both outputs on one line.
fn audit(path: &str, flags: &[&str]) -> (i32, String) {
    let output = quorate(&[&["audit", "--manifests", path, "--example-zones"], flags].concat());
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().unwrap(), text.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// Audits a folder that has a safe database in `base/pg.yaml`, and these files.
#[track_caller]
fn check(files: &[(&str, &str)], exit: i32, wanted: &[&str], unwanted: &[&str]) {
    let thread = std::thread::current();
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(thread.name().unwrap());
    _ = fs::remove_dir_all(&folder);
    for (name, text) in [("base/pg.yaml", DATABASE)].iter().chain(files) {
        fs::create_dir_all(folder.join(name).parent().unwrap()).unwrap();
        fs::write(folder.join(name), text).unwrap();
    }
    let (code, text) = audit(folder.to_str().unwrap(), &[]);
    assert_eq!(code, exit, "{text}");
    assert!(wanted.iter().all(|part| text.contains(part)), "lacks one of {wanted:?}: {text}");
    assert!(!unwanted.iter().any(|part| text.contains(part)), "has one of {unwanted:?}: {text}");
}

fn stateful_set(name: &str, image: &str, replicas: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {{name: {name}}}\nspec:\n  \
         replicas: {replicas}\n  volumeClaimTemplates: [{{metadata: {{name: data}}}}]\n  \
         template:\n    spec:\n      containers:\n      - name: main\n        image: {image}\n"
    )
}

#[test]
fn only_databases_count() {
    let (exit, text) = audit("tests/data/ordinary-day/flux-folder.yaml", &[]);
    assert!(exit == 0 && text.contains("No database would stop"), "{text}");
    assert!(text.contains("coredns and ingress-nginx") && !text.contains("IPPool"), "{text}");

    let wiki = stateful_set("wiki", "wiki", "1");
    check(&[("wiki.yaml", &wiki)], 0, &["Not checked: 1 pod"], &["default/wiki"]);
    check(&[("ui.yaml", &stateful_set("kafka-ui", "kafka-ui", "1"))], 0, &[], &["of 2"]);
    check(&[("graph.yaml", &stateful_set("graph", "neo4j", "1"))], 0, &["default/graph"], &[]);
    let resource = |kind: &str, spec: &str| {
        format!("apiVersion: example.org/v1\nkind: {kind}\nmetadata: {{name: x}}\nspec: {spec}\n")
    };
    check(&[("x.yaml", &resource("SurrealDB", "{replicas: 3}"))], 0, &["1 of 2 databases"], &[]);
    for (kind, spec) in [("Keycloak", "{instances: 2}"), ("Postgres", "{database: x}")] {
        check(&[("x.yaml", &resource(kind, spec))], 0, &["No database would stop"], &[kind]);
    }
}

#[test]
fn a_flaw_in_another_file_is_a_warning_that_names_it() {
    let (exit, text) = audit("tests/data/ordinary-day/repeated-key.yaml", &[]);
    assert!(exit == 0 && text.contains("skipped") && text.contains("✓ db/pg"), "{text}");

    let flaws = [
        "kind: Service\nmetadata: {name: a, name: b}\n",
        "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: a}\n\
         spec:\n  resources:\n    requests:\n      storage: ${SIZE}\n",
        "apiVersion: v1\nmetadata: {name: install-config}\n",
        "some words",
    ];
    for flaw in flaws {
        check(&[("other.yaml", flaw)], 0, &["✓ default/pg", "other.yaml"], &[]);
    }
    check(&[("db.yaml", &stateful_set("db", "etcd", "many"))], 2, &["spec.replicas"], &[]);
    check(&[("db.yaml", &DATABASE.replace("name: pg", ""))], 2, &["name is missing"], &[]);
}

#[test]
fn a_template_of_a_database_is_not_judged() {
    let template = stateful_set("db", "etcd", "${REPLICAS}");
    check(&[("db.yaml", &template)], 0, &["1 of 2 databases", "db.yaml is not judged"], &[]);
    let chart = [("redis/Chart.yaml", "name: redis"), ("redis/templates/db.yaml", &template)];
    check(&chart, 0, &["may have databases: redis"], &["of 2 databases"]);
    let inflated = [("kustomization.yaml", "helmCharts: [{name: redis}]")];
    check(&inflated, 0, &["may have databases: redis"], &[]);
}

#[test]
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

#[test]
fn a_policy_that_cannot_be_read_fails_each_gate() {
    check(&[("policy.yaml", POLICY)], 0, &["✓"], &[]);
    let mistakes = [
        (format!("{POLICY}  rul: majority\n"), 1),
        (format!("{POLICY}  rule: copies\n"), 1),
        (POLICY.replace("kind: PlacementPolicy", "kind: PlacmentPolicy"), 1),
        (format!("{POLICY}  desiredSize: ${{SIZE}}\n"), 1),
        (format!("{POLICY}spec: {{}}\n"), 2),
        (POLICY.replace("kind:", "Kind:"), 2),
        (format!("\0{POLICY}"), 2),
    ];
    for (policy, exit) in mistakes {
        check(&[("policy.yaml", &policy)], exit, &["olicy"], &[]);
    }
}
