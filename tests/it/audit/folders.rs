//! Manifests in a folder as it is in Git: only databases count, and nothing passes unread.

use std::fs;

use crate::command::{Answer, program, refused, run, saved, saved_folder};

pub const DATABASE: &str = "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\n\
                            metadata: {name: pg}\nspec:\n  instances: 3\n";
pub const POLICY: &str = "apiVersion: quorate.dev/v1alpha1\nkind: PlacementPolicy\n\
                          metadata: {name: pg}\nspec:\n  \
                          selector: {matchLabels: {cnpg.io/cluster: pg}}\n";
pub const WEB: &str = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec:\n  \
                       selector: {matchLabels: {app: web}}\n  template:\n    \
                       metadata: {labels: {app: web}}\n    spec: {containers: [{name: web}]}\n";
pub const BUDGET: &str = "apiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: web}\n\
                          spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}\n";

/// A folder that has a safe database in `base/pg.yaml`, and these files.
fn folder(files: &[(&str, &str)]) -> String {
    saved_folder(&[&[("base/pg.yaml", DATABASE)], files].concat())
}

/// Audits such a folder, which needs no flag.
#[track_caller]
pub fn check(files: &[(&str, &str)], exit: i32, wanted: &[&str], unwanted: &[&str]) {
    let path = folder(files);
    let audit = |line| Answer::or_refusal(&mut program(line, &[&path, "--example-zones"]));
    audit("audit").exits(exit);
    let answer = audit("audit --manifests");
    answer.exits(exit).shows(&[], unwanted);
    for part in wanted {
        answer.mentions(part);
    }
}

fn stateful_set(name: &str, image: &str, replicas: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {{name: {name}}}\nspec:\n  \
         replicas: {replicas}\n  volumeClaimTemplates: [{{metadata: {{name: data}}}}]\n  \
         template:\n    spec:\n      containers:\n      - name: main\n        image: {image}\n"
    )
}

#[test]
#[ignore = "needs more time"]
fn only_databases_count() {
    let answer =
        run("audit --example-zones --manifests", &["tests/data/ordinary-day/flux-folder.yaml"]);
    answer.exits(0).says("2 sources were not read").says("No checked database would stop");
    answer.says("coredns and ingress-nginx").omits("IPPool");

    let wiki = stateful_set("wiki", "wiki", "1");
    check(&[("wiki.yaml", &wiki)], 0, &["Not checked: 1 pod"], &["default/wiki"]);
    check(&[("ui.yaml", &stateful_set("kafka-ui", "kafka-ui", "1"))], 0, &[], &["of 2"]);
    check(&[("graph.yaml", &stateful_set("graph", "neo4j", "1"))], 0, &["default/graph"], &[]);
    let resource = |kind: &str, spec: &str| {
        format!("apiVersion: example.org/v1\nkind: {kind}\nmetadata: {{name: x}}\nspec: {spec}\n")
    };
    check(&[("x.yaml", &resource("SurrealDB", "{replicas: 3}"))], 0, &["1 of 2 databases"], &[]);
    check(&[("x.yaml", &resource("Vault", "{size: 3}"))], 0, &["Vault default/x"], &[]);
    for (kind, spec) in [
        ("Keycloak", "{instances: 2}"),
        ("NodeFeatureDiscovery", "{instances: 2}"),
        ("Postgres", "{database: x}"),
    ] {
        check(&[("x.yaml", &resource(kind, spec))], 0, &["No database would stop"], &[kind]);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_flaw_in_another_file_is_a_warning_that_names_it() {
    run("audit --example-zones --manifests", &["tests/data/ordinary-day/repeated-key.yaml"])
        .exits(0)
        .warns("skipped")
        .says("✓ db/pg");

    let flaws = [
        "kind: Service\nmetadata: {name: a, name: b}\n",
        "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: a}\n\
         spec:\n  resources:\n    requests:\n      storage: ${SIZE}\n",
        "apiVersion: v1\nmetadata: {name: install-config}\n",
    ];
    for flaw in flaws {
        check(&[("other.yaml", flaw)], 0, &["✓ default/pg", "other.yaml"], &[]);
    }
    check(&[("db.yaml", &stateful_set("db", "etcd", "many"))], 0, &["spec.replicas"], &[]);
}

#[test]
#[ignore = "needs more time"]
fn a_broken_workload_is_not_judged_in_a_folder_and_an_error_in_a_named_file() {
    let other = DATABASE.replace("name: pg", "name: other");
    let databases = [
        (stateful_set("db", "etcd", "many"), "spec.replicas"),
        (stateful_set("db", "etcd", "-1"), "-1"),
        (DATABASE.replace("name: pg", ""), "name is missing"),
        (other.replace("Cluster", "CLUSTER"), "expected Cluster"),
        (other.replace("name: other", "name: other, labels: [a]"), "metadata.labels"),
        (other.replace('3', "three"), "spec.instances: expected an integer"),
        (other.replace('3', "3000000"), "3000000"),
        (format!("{other} storage: {{}}\n"), "line 6"),
    ];
    for (text, cause) in &databases {
        let wanted = ["✓ default/pg", "1 of 2 databases", "has a mistake", cause];
        check(&[("db.yaml", text)], 0, &wanted, &[]);
        refused("audit", &[&saved(text)]).says(cause);
    }

    // The name of a registry makes no database.
    let importer = "apiVersion: apps/v1\nkind: Deployment\nspec:\n    replicas: 1\n  \
                    image: docker.elastic.co/beats/filebeat:8.0.0\n";
    let wanted = ["No database would stop", "importer.yaml has a mistake"];
    check(&[("old/importer.yaml", importer)], 0, &wanted, &[]);
    let folder = folder(&[("old/importer.yaml", importer)]);
    run("--fail-on unknown", &[&folder]).exits(1);
    refused("simulate", &[&folder]);
}

#[test]
#[ignore = "needs more time"]
fn manifests_need_no_flag_in_any_command() {
    let pooler = "apiVersion: postgresql.cnpg.io/v1\nkind: Pooler\nmetadata: {name: rw}\n\
                  spec: {instances: 2, cluster: {name: pg}}\n";
    let path = folder(&[("base/pooler.yaml", pooler)]);
    let file = format!("{path}/base/pg.yaml");
    let commands = [
        "audit",
        "audit -o json",
        "assumptions pg",
        "fix pg",
        "plan",
        "why",
        "what-if lose zone=a",
        "what-if drain a1",
        "what-if upgrade",
    ];
    for (command, path) in commands.iter().flat_map(|it| [(it, &path), (it, &file)]) {
        let bare = run(command, &[path, "--example-zones"]);
        assert_eq!(bare, run(command, &["--manifests", path, "--example-zones"]));
    }
    for path in [&path, &file] {
        let bare = refused("check", &[path, "--example-zones"]);
        assert_eq!(bare, refused("check", &["--manifests", path, "--example-zones"]));
    }
    run("audit", &[&path]).exits(0).warns("three example zones").omits("no PodDisruptionBudget");
    refused("audit --demo --example-zones", &[]);
    run("audit tests/data/ordinary-day/flux-folder.yaml --example-zones", &[]).exits(0);

    // A shell expands `--manifests *.yaml` to this.
    let pooler = format!("{path}/base/pooler.yaml");
    for flags in ["audit", "audit --manifests"] {
        run(flags, &[&file, &pooler]).says("✓ default/pg/instances").says("default/pg/pooler");
    }
}

#[test]
fn manifests_from_a_pipe_need_no_flag_and_contact_no_cluster() {
    let text = format!("{DATABASE}  affinity: {{topologyKey: '${{LEVEL}}'}}\n");
    let mut command = program("-", &[]);
    command.env("KUBECONFIG", saved("no kubeconfig")).stdin(fs::File::open(saved(&text)).unwrap());
    Answer::of(&mut command).prints("The only database may be at risk").warns("example zones");
}

#[test]
#[ignore = "needs more time"]
fn stray_objects_of_a_cluster_make_no_dump_of_a_repository() {
    let node = "apiVersion: v1\nkind: Node\nmetadata: {name: n1, labels: {disk: ssd}}\n";
    let pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: debug}\nspec: {nodeName: n1}\n";
    let exported = DATABASE.replace("name: pg", "name: old, uid: u1");
    let other = DATABASE.replace("name: pg", "name: other");
    for stray in [node, pod, &exported] {
        for listing in ["kustomization.yaml", "notes.yaml"] {
            let files = [("stray.yaml", stray), ("other.yaml", &other), (listing, "resources: []")];
            run("audit", &[&folder(&files)]).exits(0).says("✓ default/pg");
        }
    }
}

#[test]
fn an_application_can_have_the_name_of_its_database() {
    let app = stateful_set("pg", "example.org/wiki", "1");
    check(&[("base/app.yaml", &app)], 0, &["✓ default/pg"], &["pg is not checked"]);
}

#[test]
fn a_folder_with_only_a_chart_gets_an_answer() {
    let path = folder(&[("Chart.yaml", "name: db"), ("base/pg.yaml", "kind: {{ .Values.kind }}")]);
    run("audit", &[&path]).exits(1).says("1 source was not read");
}

#[test]
fn nothing_is_said_about_primaries_on_example_nodes() {
    let named = |name| DATABASE.replace("name: pg", name);
    let path = folder(&[("a.yaml", &named("name: a")), ("b.yaml", &named("name: b"))]);
    run("audit --verbose", &[&path]).says("✓ default/b").omits("primar");
    run("audit -o json", &[&path]).omits("primariesPileUp").omits("\"primary\": {");
    run("audit -o html", &[&path]).omits("\"isPrimary\":true");
}

#[test]
fn no_finding_names_an_example_host_or_zone() {
    let single = DATABASE.replace("name: pg", "name: apart").replace('3', "2")
        + "  affinity: {additionalPodAffinity: {requiredDuringSchedulingIgnoredDuringExecution: \
           [{labelSelector: {}, topologyKey: kubernetes.io/hostname}]}}\n";
    let path = folder(&[("web.yaml", &format!("{WEB}---\n{BUDGET}")), ("apart.yaml", &single)]);
    let answer = run("audit --verbose", &[&path]);
    answer.says("made up").says("a node cannot be drained");
    answer.omits("node a1").omits("two-host").omits("no node has");
    let audit = run("audit -o json", &[&path]).json();
    let findings = audit["findings"].as_array().unwrap().iter();
    let of_domains = Vec::from_iter(findings.filter(|it| it["kind"] == "quorumInDomain"));
    assert!(!of_domains.is_empty());
    for finding in of_domains {
        let named = format!(" {} ", finding["domains"][0].as_str().unwrap());
        let words = finding["title"].as_str().unwrap().replace("if a ", "");
        assert!(!words.contains(&named), "{finding}");
    }
}

#[test]
fn manifests_are_read_as_editors_save_them() {
    let both = format!("{DATABASE}---\n{}", DATABASE.replace("name: pg", "name: other"));
    for text in [both.replace('\n', "\r"), format!("\u{feff}{}", both.replace('\n', "\r\n"))] {
        run("audit", &[&saved(&text)]).says("✓ default/pg").says("✓ default/other");
    }
    run("audit", &[&saved(DATABASE), &saved("")]).warns("objects may be missing");
}

#[test]
#[ignore = "needs more time"]
fn a_variable_in_the_address_of_a_backup_changes_no_verdict() {
    let harmless = [
        "externalClusters: [{name: old, barmanObjectStore: {endpointURL: 'https://s3.${DOMAIN}'}}]",
        "externalClusters: [{name: old, connectionParameters: {host: '${HOST}'}}]",
        "plugins: [{name: barman, parameters: {barmanObjectName: '${APP}', serverName: '${APP}'}}]",
        "bootstrap: {recovery: {source: '${OLD}', recoveryTarget: {targetTime: '${TIME}'}}}",
    ];
    let with = |field: &str| format!("{DATABASE}  {field}\n");
    for field in harmless {
        check(&[("base/pg.yaml", &with(field))], 0, &["✓ default/pg"], &[]);
    }
    let deciding = [
        "bootstrap: {recovery: {volumeSnapshots: {storage: {name: '${SNAPSHOT}'}}}}",
        "affinity: {nodeSelector: {s3: '${POOL}'}}",
    ];
    for field in deciding {
        check(&[("base/pg.yaml", &with(field))], 0, &["may be at risk"], &["✓"]);
    }
}

#[test]
fn an_accept_file_can_start_with_a_byte_order_mark() {
    let path = folder(&[("base/pg.yaml", &DATABASE.replace('3', "1"))]);
    let text = "\u{feff}default/pg: a test system\r\n";
    let utf16 = |order: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(order).collect();
    let file = saved(text);
    for bytes in [text.as_bytes().to_vec(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
        fs::write(&file, bytes).unwrap();
        let answer = run("audit --fail-on fragile --accept", &[&file, &path]);
        answer.exits(0).says("a test system").omits("there is no database");
    }
}

#[test]
fn a_template_of_a_database_is_not_judged() {
    let template = stateful_set("db", "etcd", "${REPLICAS}");
    check(&[("db.yaml", &template)], 0, &["1 of 2 databases", "a template"], &[]);
    let chart = [("redis/Chart.yaml", "name: redis"), ("redis/templates/db.yaml", &template)];
    check(&chart, 0, &["redis was not read"], &["of 2 databases"]);
    let inflated = [("kustomization.yaml", "helmCharts: [{name: redis}]")];
    check(&inflated, 0, &["redis was not read"], &[]);
}

#[test]
#[ignore = "needs more time"]
fn a_policy_that_cannot_be_read_fails_each_gate() {
    check(&[("policy.yaml", POLICY)], 0, &["✓"], &[]);
    let mistakes = [
        (format!("{POLICY}  rul: majority\n"), 1),
        (format!("{POLICY}  rule: copies\n"), 1),
        (POLICY.replace("kind: PlacementPolicy", "kind: PlacmentPolicy"), 1),
        (POLICY.replace("PlacementPolicy", "PLACEMENTPOLICY"), 1),
        (format!("{POLICY}  desiredSize: ${{SIZE}}\n"), 1),
        (format!("{POLICY}spec: {{}}\n"), 2),
        (POLICY.replace("kind:", "Kind:"), 2),
        (format!("\0{POLICY}"), 2),
    ];
    for (policy, exit) in mistakes {
        check(&[("policy.yaml", &policy)], exit, &["olicy"], &[]);
    }
}

#[test]
fn a_manifest_that_is_no_text_ends_the_audit_of_its_folder() {
    let etcd = fs::read_to_string("simulations/etcd.yaml").unwrap();
    let unmarked: Vec<u8> = etcd.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let latin = [b"# M\xe4rz\n", etcd.as_bytes()].concat();
    for (bytes, cause) in [(unmarked, "without a byte order mark"), (latin, "not UTF-8 text")] {
        let folder = saved_folder(&[("a.yaml", &etcd)]);
        fs::write(format!("{folder}/b.yaml"), bytes).unwrap();
        refused("audit", &[&folder]).says("b.yaml").says(cause);
    }
}
