//! An object gets its namespace from what deploys it, and one that is renamed is not known.

use serde_json::{Value, json};

use super::{SAFE, ask, is_known};
use crate::audit::folders::{BUDGET, DATABASE, WEB};
use crate::command::{run, saved_as, saved_folder};
use crate::fix::reader::{list, text};

type Files<'a> = [(&'a str, &'a str)];

const LISTING: (&str, &str) = ("db/kustomization.yaml", "resources: [pg.yaml]");
const QUOTA: &str =
    "{apiVersion: v1, kind: ResourceQuota, metadata: {name: a}, spec: {hard: {limits.cpu: 1}}}";
const PROD: &str = "prod/kustomization.yaml";

fn flux(spec: &str) -> String {
    format!(
        "{{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, \
         metadata: {{name: a}}, spec: {{{spec}}}}}\n"
    )
}

fn argo(kind: &str, spec: &str) -> String {
    format!(
        "{{apiVersion: argoproj.io/v1alpha1, kind: {kind}, metadata: {{name: a}}, \
         spec: {{{spec}}}}}\n"
    )
}

fn application(source: &str, namespace: &str) -> String {
    argo("Application", &format!("source: {{{source}}}, destination: {{namespace: {namespace}}}"))
}

fn in_namespace(object: &str, namespace: &str) -> String {
    object.replacen("metadata: {", &format!("metadata: {{namespace: {namespace}, "), 1)
}

/// For a folder that also has a database in `db/pg.yaml`, unless `files` has another one.
#[track_caller]
fn check(files: &Files<'_>, expected: &[&str]) {
    let audit = ask("audit", &[&[("db/pg.yaml", DATABASE)], files].concat());
    let found = Vec::from_iter(list(&audit["groups"]).map(|group| text(&group["namespace"])));
    assert_eq!(found, expected, "{files:?}");
}

/// Also checks that `--fail-on blocked` follows the outcome.
#[track_caller]
fn check_outcome(files: &Files<'_>, expected: &str) -> Value {
    let line = "what-if upgrade --example-hosts --fail-on blocked -o json";
    let answer = run(line, &[&saved_folder(files)]);
    assert_eq!(answer.json()["outcome"], expected, "{files:?}");
    answer.exits(i32::from(expected != "finishes")).json()
}

fn two_pods() -> String {
    WEB.replace("spec:\n  selector", "spec:\n  replicas: 2\n  selector")
}

#[test]
#[ignore = "needs more time"]
fn flux_wins_over_kustomizations_over_the_object_over_argo_cd() {
    let own = in_namespace(DATABASE, "own");
    let argo = application("path: prod", "argo");
    let mut files = vec![LISTING, (PROD, "resources: [../db]"), ("apps/a.yaml", &argo)];
    check(&files, &["argo"]);
    let set = application("path: prod, kustomize: {namespace: set}", "argo");
    let flux = flux("path: ./prod, targetNamespace: flux");
    for (file, expected) in [
        (("db/pg.yaml", &*own), "own"),
        ((LISTING.0, "{resources: [pg.yaml], namespace: inner}"), "inner"),
        (("part/kustomization.yaml", "{kind: Component, namespace: part}"), "inner"),
        ((PROD, "{resources: [../db], components: [../part]}"), "part"),
        ((PROD, "{resources: [../db], components: [../part], namespace: outer}"), "outer"),
        (("apps/a.yaml", &set), "set"),
        (("apps/a.yaml", &flux), "flux"),
    ] {
        files.push(file);
        check(&files, &[expected]);
    }
}

#[test]
fn several_namespaces_give_several_objects_each_with_its_own_doubts() {
    let patch = "{namespace: dev, resources: [../db], \
                 patches: [{target: {kind: Cluster}, patch: '[{path: /spec/instances}]'}]}";
    let files = [
        ("db/pg.yaml", DATABASE),
        LISTING,
        ("dev/kustomization.yaml", patch),
        (PROD, "{namespace: prod, resources: [../db]}"),
    ];
    check(&files, &["dev", "prod"]);
    assert_eq!(ask("audit", &files)["unknownDatabases"], json!(["dev/pg"]));
}

#[test]
fn two_applications_keep_their_databases_apart() {
    let apps = ["shop", "wiki"].map(|it| application(&format!("path: {it}"), it)).join("---\n");
    let single = DATABASE.replace('3', "1");
    let files = [("apps/a.yaml", &*apps), ("shop/pg.yaml", DATABASE), ("wiki/pg.yaml", &single)];
    assert_eq!(check_outcome(&files, "hangs")["obstacles"][0]["object"], "wiki/pg-primary");
}

#[test]
#[ignore = "needs more time"]
fn argo_cd_deploys_only_the_files_that_its_source_takes() {
    for (source, expected) in [
        ("path: db", ["argo", "default"]),
        ("path: ./db/, directory: {recurse: true}", ["argo", "argo"]),
        ("path: db, directory: {recurse: true, include: '{a,pg}.yaml'}", ["argo", "default"]),
        ("path: db, directory: {recurse: true, exclude: 'old/*'}", ["argo", "default"]),
        ("path: ., directory: {recurse: true}", ["default", "default"]),
    ] {
        let other = DATABASE.replace("pg}", "old}");
        check(
            &[("apps/a.yaml", &application(source, "argo")), ("db/old/b.yaml", &other)],
            &expected,
        );
    }
    let sources = "sources: [{ref: values}, {path: db}], destination: {namespace: argo}";
    check(&[("apps/a.yaml", &argo("Application", sources))], &["argo"]);
}

#[test]
#[ignore = "needs more time"]
fn an_application_set_stands_for_its_lists_and_folders() {
    let folders = "{git: {directories: [{path: '*'}, {path: other, exclude: true}]}}";
    let teams = "{list: {elements: [{team: a}, {team: b}]}}";
    let matrix = format!("{{matrix: {{generators: [{folders}, {teams}]}}}}");
    for (generator, path, namespace, expected) in [
        (folders, "{{path}}", "{{path.basename}}", &["db", "default"][..]),
        (folders, "{{ .path.path }}", "x-{{ index .path.segments 0 }}", &["default", "x-db"]),
        (teams, "db", "{{team}}", &["a", "b", "default"]),
        (&matrix, "{{path}}", "{{team}}-{{path[0]}}", &["a-db", "b-db", "default"]),
        ("{clusters: {}}", "db", "shop", &["default", "shop"]),
        ("{clusters: {}}", "db", "{{name}}", &["default", "default"]),
        ("{clusters: {}}", "{{name}}", "shop", &["default", "default"]),
        ("{clusters: {}}", "db/../d{{name}}", "shop", &["default", "shop"]),
    ] {
        let spec = format!("source: {{path: '{path}'}}, destination: {{namespace: '{namespace}'}}");
        let set = format!("generators: [{generator}], template: {{spec: {{{spec}}}}}");
        let other = DATABASE.replace("pg}", "other}");
        check(&[("a.yaml", &argo("ApplicationSet", &set)), ("other/pg.yaml", &other)], expected);
    }
}

#[test]
fn only_a_resource_that_deploys_a_folder_gives_it_a_namespace() {
    let outer = ("apps/kustomization.yaml", "{namespace: flux-system, resources: [a.yaml]}");
    check(&[outer, ("apps/a.yaml", &flux("path: ./db"))], &["default"]);
    check(&[outer, ("apps/a.yaml", &flux("path: ./db, targetNamespace: shop"))], &["shop"]);
    check(&[("a.yaml", &flux("path: ./, targetNamespace: crds"))], &["default"]);
    let release = flux("path: ./db, targetNamespace: chart").replace("kustomize.", "helm.");
    check(&[("a.yaml", &release.replace("Kustomization", "HelmRelease"))], &["default"]);

    let component = (LISTING.0, "{kind: Component, resources: [pg.yaml]}");
    let adds = flux("path: ./prod, targetNamespace: shop, components: [../db]");
    let prod = [(PROD, "resources: [web.yaml]"), ("prod/web.yaml", WEB)];
    check(&[component, prod[0], prod[1], ("a.yaml", &adds)], &["shop"]);
}

#[test]
fn kustomizations_that_list_each_other_are_read() {
    let inner = (LISTING.0, "resources: [pg.yaml, ../prod]");
    check(&[inner, (PROD, "resources: [../db]")], &["default"]);
    let top = ("top/kustomization.yaml", "{namespace: shop, resources: [../prod]}");
    check(&[inner, (PROD, "{namespace: prod, resources: [../db]}"), top], &["shop"]);
}

#[test]
#[ignore = "needs more time"]
fn a_budget_in_another_folder_meets_what_may_be_deployed_to_its_namespace() {
    let budget = in_namespace(BUDGET, "shop");
    for (resource, expected) in [
        (flux("path: ./web, targetNamespace: shop"), "hangs"),
        (application("path: web", "shop"), "hangs"),
        (flux("path: ./web, targetNamespace: other"), "finishes"),
        (flux("path: ./web, targetNamespace: '${TEAM}'"), "mayHang"),
        (application("path: elsewhere", "shop"), "mayHang"),
    ] {
        check_outcome(
            &[("web/a.yaml", WEB), ("policy/a.yaml", &budget), ("a.yaml", &resource)],
            expected,
        );
    }
}

#[test]
#[ignore = "needs more time"]
fn what_is_renamed_or_moved_is_not_known_and_a_budget_may_select_it() {
    let patch =
        |path| format!("patches: [{{target: {{kind: Cluster}}, patch: '[{{path: {path}}}]'}}]");
    let replaced =
        "replacements: [{targets: [{select: {kind: Cluster}, fieldPaths: [metadata.name]}]}]";
    let merged = "patches: [{target: {kind: Cluster}, options: {allowNameChange: true}, \
                  patch: '{metadata: {name: b}}'}]";
    let database = DATABASE.to_owned() + SAFE;
    for (fields, selected, namespace, expected) in [
        ("namePrefix: prod-", "prod-pg", "shop", "mayHang"),
        ("nameSuffix: -v2", "pg-v2", "shop", "mayHang"),
        ("namePrefix: prod-", "other", "shop", "finishes"),
        ("namePrefix: prod-", "prod-pg", "other", "finishes"),
        (&patch("/metadata/name"), "other", "shop", "mayHang"),
        (&patch("/metadata/namespace"), "pg", "other", "mayHang"),
        (&patch("/kind"), "other", "shop", "finishes"),
        (replaced, "other", "shop", "mayHang"),
        (merged, "b", "shop", "mayHang"),
    ] {
        let budget = BUDGET.replace("app: web", &format!("cnpg.io/cluster: {selected}"));
        let files = [
            ("db/pg.yaml", &*in_namespace(&database, "shop")),
            LISTING,
            (PROD, &format!("resources: [../db]\n{fields}")),
            ("budget.yaml", &in_namespace(&budget, namespace)),
        ];
        assert!(!is_known(&files), "{fields}");
        check_outcome(&files, expected);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_resource_that_renames_or_is_patched_leaves_its_objects_not_known() {
    let database = DATABASE.to_owned() + SAFE;
    for (resource, patched, expected) in [
        (flux("path: db, targetNamespace: a"), "/spec/interval", true),
        (flux("path: db, targetNamespace: a"), "/spec/targetNamespace", false),
        (flux("path: db, namePrefix: a"), "/spec/interval", false),
        (flux("path: other, namePrefix: a"), "/spec/interval", true),
        (application("path: db", "a"), "/spec/destination/server", true),
        (application("path: db", "a"), "/spec/destination/namespace", false),
        (application("path: db, kustomize: {nameSuffix: a}", "a"), "/spec/project", false),
    ] {
        let patches = format!("[{{target: {{name: a}}, patch: '[{{path: {patched}}}]'}}]");
        let listing = format!("{{resources: [a.yaml], patches: {patches}}}");
        let apps = [("apps/a.yaml", &*resource), ("apps/kustomization.yaml", &listing)];
        let files = [("db/pg.yaml", &*database), LISTING, apps[0], apps[1]];
        assert_eq!(is_known(&files), expected, "{resource} {patched}");
    }
}

#[test]
#[ignore = "needs more time"]
fn two_budgets_meet_only_in_one_environment() {
    let budget = |name: &str, most: &str| {
        BUDGET.replace("{name: web}", &format!("{{name: {name}}}")).replace("minAvailable: 1", most)
    };
    let own = "resources: [../base, budget.yaml]";
    for (prod, most, expected) in [
        (own, "maxUnavailable: 1", "finishes"),
        (own, "maxUnavailable: 2", "mayHang"),
        ("resources: [../dev, budget.yaml]", "maxUnavailable: 1", "hangs"),
    ] {
        let files = [
            ("base/web.yaml", &*two_pods()),
            ("base/kustomization.yaml", "resources: [web.yaml]"),
            ("dev/budget.yaml", &budget("dev", "maxUnavailable: 1")),
            ("dev/kustomization.yaml", own),
            ("prod/budget.yaml", &budget("prod", most)),
            (PROD, prod),
        ];
        let upgrade = check_outcome(&files, expected);
        assert_eq!(upgrade["obstacles"][0]["kind"] == "blocks", expected == "hangs");
    }
}

#[test]
#[ignore = "needs more time"]
fn an_operator_may_block_if_an_environment_may_have_a_single_instance() {
    let patch = |field: &str| {
        format!("patches: [{{target: {{kind: Cluster}}, patch: '{{spec: {{{field}}}}}'}}]")
    };
    for (instances, fields, expected) in [
        ("3", &*patch("instances: 1"), "mayHang"),
        ("3", &patch("instances: 2"), "finishes"),
        ("3", &patch("postgresql: {}, minSyncReplicas: 1"), "finishes"),
        ("1", &patch("instances: 3"), "mayHang"),
        ("1", "namePrefix: a-", "hangs"),
    ] {
        let overlay = format!("resources: [../db]\n{fields}");
        let database = DATABASE.replace('3', instances);
        check_outcome(&[("db/pg.yaml", &database), LISTING, (PROD, &overlay)], expected);
    }
}

#[test]
fn the_quota_of_a_component_is_in_the_namespace_of_its_user() {
    for (namespace, expected) in [("lab", "finishes"), ("default", "hangs")] {
        let files = [
            ("web.yaml", &*two_pods()),
            ("budget.yaml", BUDGET),
            ("part/quota.yaml", QUOTA),
            ("part/kustomization.yaml", "{kind: Component, resources: [quota.yaml]}"),
            (PROD, &format!("{{namespace: {namespace}, components: [../part]}}")),
        ];
        check_outcome(&files, expected);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_line_of_an_accept_file_with_an_old_namespace_is_reported_with_the_new_one() {
    let single = DATABASE.replace('3', "1");
    let folder =
        saved_folder(&[("db/pg.yaml", &single), ("a.yaml", &application("path: db", "shop"))]);
    for question in ["audit --fail-on fragile", "what-if upgrade", "what-if drain 1"] {
        let ask = |lines: &str| {
            run(
                question,
                &[&folder, "--example-hosts", "--accept", &saved_as("accept.yaml", lines)],
            )
        };
        ask("default/pg: a test\nlost-data:default/pg: a test\n")
            .exits(1)
            .warns("there is no database default/pg")
            .warns("write shop/pg")
            .warns("write lost-data:shop/pg");
        ask("shop/pg: a test\nshop/pg-primary: a test\n").quiet().exits(0);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_quota_of_another_environment_is_no_certain_block() {
    let database = in_namespace(DATABASE, "shop");
    for (quota, expected) in [(QUOTA, "finishes"), (&in_namespace(QUOTA, "default"), "mayHang")] {
        let files = [
            ("dev/web.yaml", &*two_pods()),
            ("dev/budget.yaml", BUDGET),
            ("dev/kustomization.yaml", "resources: [web.yaml, budget.yaml]"),
            ("prod/quota.yaml", quota),
            ("prod/pg.yaml", &database),
            (PROD, "resources: [pg.yaml, quota.yaml]"),
        ];
        check_outcome(&files, expected);
    }
}
