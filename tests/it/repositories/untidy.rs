//! Pasted output, templates, links and large files.

use std::fmt::Write;
use std::os::unix::fs::symlink;

use serde_json::json;

use super::{ask, is_known};
use crate::audit::folders::{DATABASE, WEB};
use crate::child;
use crate::command::{Dump, json, refused, run, saved, saved_folder};

#[test]
fn a_pooler_alone_is_no_database_with_a_verdict() {
    let pooler = "{apiVersion: postgresql.cnpg.io/v1, kind: Pooler, metadata: {name: rw}, \
                  spec: {cluster: {name: other}, instances: 3}}";
    let audit = ask("audit", &[("pg.yaml", DATABASE), ("pooler.yaml", pooler)]);
    assert_eq!(audit["groups"].as_array().unwrap().len(), 1);
    assert_eq!(audit["groups"][0]["cluster"], "pg");
}

#[test]
fn an_immediate_class_changes_nothing_for_one_member() {
    let class = "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: rbd}, \
                 provisioner: rbd.csi.ceph.com}";
    for (instances, expected) in [("1", true), ("2", false)] {
        let database =
            DATABASE.replace('3', instances) + "  storage: {storageClass: rbd, size: 1Gi}\n";
        assert_eq!(is_known(&[("pg.yaml", &database), ("class.yaml", class)]), expected);
    }
}

#[test]
#[ignore = "needs more time"]
fn prompts_and_the_notes_of_helm_are_skipped() {
    let other = DATABASE.replace("name: pg", "name: other");
    for around in [
        "$ kubectl get clusters -o yaml\n",
        "[root@host ~]# cat db.yaml\n",
        "me@host:~/db$ helm template .\n",
        "coalesce.go:237: warning: skipped value for db.env: Not a table.\n",
        "NAME: db\nLAST DEPLOYED: now\nUSER-SUPPLIED VALUES:\na: 1\na: 2\nMANIFEST:\n---\n",
        "NOTES:\n** Please wait **\n\n  kubectl get pods: all\n---\n",
    ] {
        let text = format!("{around}{DATABASE}{around}{other}{around}");
        let audit = run("-o json", &[&saved(&text)]).warns("skipped line").json();
        assert_eq!(audit["groups"].as_array().unwrap().len(), 2, "{around}");
    }
}

#[test]
fn a_template_is_named_whatever_its_ending() {
    let template = DATABASE.replace("name: pg", "name: other").replace('3', "{{ size }}");
    for name in ["other.yaml.j2", "other.gotmpl", "other.yaml.tpl"] {
        let audit = ask("audit", &[("pg.yaml", DATABASE), (name, &template)]);
        assert!(audit["unknownDatabases"][0].as_str().unwrap().contains(name), "{name}");
    }
    assert!(is_known(&[("pg.yaml", DATABASE), ("nginx.conf.j2", "listen {{ port }};")]));
}

#[test]
fn the_patch_of_a_second_source_is_not_at_the_line_of_the_first() {
    let mut application = "apiVersion: argoproj.io/v1alpha1\nkind: Application\n\
                           metadata: {name: a}\nspec:\n  sources:\n"
        .to_owned();
    for kind in ["Deployment", "Cluster"] {
        let patch = format!("{{target: {{kind: {kind}}}, patch: '[{{path: /spec/size}}]'}}");
        writeln!(application, "  - kustomize:\n      patches:\n      - {patch}").unwrap();
    }
    let audit = ask("audit", &[("pg.yaml", DATABASE), ("a.yaml", &application)]);
    let mut findings = audit["findings"].as_array().unwrap().iter();
    assert_eq!(findings.find_map(|it| it["changedBy"][0]["line"].as_u64()), Some(1));
}

#[test]
fn folders_that_link_to_each_other_are_read_once() {
    let files = Vec::from_iter((0..9).map(|it| format!("site{it}/notes.md")));
    let files = files.iter().map(|name| (&**name, "")).chain([("site4/pg.yaml", DATABASE)]);
    let folder = saved_folder(&Vec::from_iter(files));
    for (one, other) in (0..81).map(|it| (it / 9, it % 9)) {
        symlink(format!("../site{other}"), format!("{folder}/site{one}/to{other}")).unwrap();
    }
    let places = &json("", &[&folder])["findings"][0]["places"];
    assert_eq!(*places, json!([{"file": format!("{folder}/site4/pg.yaml"), "line": 1}]));
}

#[test]
#[ignore = "needs more time"]
fn a_large_file_is_parsed_only_if_it_names_a_kind() {
    let padding = "# kindergarten\n".repeat(80_000);
    let read = |text: &str| {
        let large = format!("{padding}{text}");
        let files = [("pg.yaml", DATABASE), ("kustomization.yaml", "{}"), ("large.yaml", &large)];
        run("-o json --example-hosts", &[&saved_folder(&files)])
    };
    read("apiVersion: [broken").quiet();
    let other = DATABASE.replace("name: pg", "name: other");
    assert_eq!(read(&other).json()["groups"].as_array().unwrap().len(), 2);
}

#[test]
fn a_size_beyond_a_limit_is_refused_or_reported() {
    refused("audit", &[&saved(&DATABASE.replace('3', "200000"))]).warns("at most 4096");
    let dump = Dump::of("reports/cnpg-no-pod")
        .with("Cluster", |it| it["spec"]["instances"] = json!(5_000));
    dump.ask("audit").warns("more members than the 1024 that count");
}

fn deployment_of(image: &str) -> String {
    WEB.replace("{name: web}]", &format!("{{name: web, image: {image}}}]"))
}

#[test]
fn a_patch_may_give_a_spare_claim_to_the_deployment_of_a_database() {
    let patch = "{resources: [a.yaml], patches: [{target: {name: web}, patch: '[{path: /spec}]'}]}";
    let claim = "---\n{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}}";
    for (image, more, expected) in
        [("mysql", claim, false), ("mysql", "", true), ("nginx", claim, true)]
    {
        let objects = deployment_of(image) + more;
        let files = [("a.yaml", &*objects), ("kustomization.yaml", patch), ("b.yaml", DATABASE)];
        assert_eq!(is_known(&files), expected, "{image} {more}");
    }
}

#[test]
fn advice_names_a_deployment_and_not_its_replica_set() {
    let sentinels = deployment_of("redis, command: [redis-sentinel]")
        .replace("spec:\n  selector", "spec:\n  replicas: 3\n  selector")
        .replace("web", "redis-sentinel");
    let servers = sentinels.replace("Deployment", "StatefulSet").replace("redis-sentinel", "redis");
    let answer = run("--example-hosts --verbose", &[&saved(&format!("{servers}---\n{sentinels}"))]);
    answer.says("Deployment redis-sentinel").omits("ReplicaSet");
}

#[test]
fn a_claim_is_bound_to_the_volume_that_it_names() {
    let volumes = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}], containers";
    let set =
        deployment_of("mysql").replace("Deployment", "StatefulSet").replace("containers", volumes);
    let claim = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, \
                 spec: {volumeName: static, storageClassName: ''}}";
    let on_host = "nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: \
                   [{key: kubernetes.io/hostname, operator: In, values: [nas]}]}]}}";
    let patched = "{resources: [set.yaml, claim.yaml, volume.yaml], \
                   patches: [{target: {name: static}, patch: '[{path: /spec/nodeAffinity}]'}]}";
    for (name, spec, kustomization, expected) in [
        ("static", "", "{}", true),
        ("static", on_host, "{}", true),
        ("static", "claimRef: {namespace: default, name: data}", "{}", true),
        ("static", "claimRef: {namespace: default, name: other}", "{}", false),
        ("other", "", "{}", false),
        ("static", "", patched, false),
    ] {
        let volume = format!(
            "{{apiVersion: v1, kind: PersistentVolume, metadata: {{name: {name}}}, \
             spec: {{{spec}}}}}"
        );
        let files = [
            ("set.yaml", &*set),
            ("claim.yaml", claim),
            ("volume.yaml", &volume),
            ("kustomization.yaml", kustomization),
        ];
        assert_eq!(is_known(&files), expected, "{volume} {kustomization}");
    }
}

#[test]
#[ignore = "needs more time"]
fn a_hibernating_cluster_has_no_pods_unless_an_environment_may_wake_it() {
    let annotated = "{name: pg, annotations: {cnpg.io/hibernation: 'on'}}";
    let database = DATABASE.replace('3', "1").replace("{name: pg}", annotated);
    for input in [saved(&database), saved_folder(&[("pg.yaml", &database)])] {
        run("audit --fail-on risk,down,unknown --example-hosts", &[&input]).exits(0);
        run("what-if upgrade --example-hosts", &[&input]).exits(0).omits("default/pg");
    }
    let wakes = "{resources: [pg.yaml], commonAnnotations: {cnpg.io/hibernation: 'off'}}";
    let files = [("pg.yaml", &*database), ("kustomization.yaml", wakes)];
    assert_eq!(ask("what-if upgrade", &files)["outcome"], "mayHang");
    assert!(!is_known(&files));
}

#[test]
#[ignore = "needs more time"]
fn the_command_for_a_database_without_known_pods_runs() {
    let ceph = "{apiVersion: ceph.rook.io/v1, kind: CephCluster, metadata: {name: '${STORE}'}}";
    for text in [ceph, &DATABASE.replace('3', "{{ size }}"), &DATABASE.replace('3', "-1")] {
        let folder = saved_folder(&[("a.yaml", text)]);
        for question in ["what-if upgrade --example-hosts", "what-if drain 1 --example-hosts"] {
            let screen = run(question, &[&folder]).stdout;
            let (_, command) = screen.split_once("More:").unwrap();
            let line = command.lines().next().unwrap();
            let output = child::command("sh").args(["-c", line]).output().unwrap();
            assert!(matches!(output.status.code(), Some(0 | 1)), "{line}: {output:?}");
        }
    }
}
