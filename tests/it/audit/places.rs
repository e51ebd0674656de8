//! A finding about manifests leads to its file, and is about what the user's cluster may be.

use std::fs::File;

use serde_json::{Value, json};

use super::folders::{BUDGET, DATABASE, WEB};
use crate::clusters::ZONE;
use crate::command::{Answer, json, program, refused, run, saved, saved_folder};
use crate::fix::reader::{list, text};

/// A constraint for hosts, which ends the default spread over zones.
const SPREAD: &str = "  topologySpreadConstraints:\n  - {maxSkew: 1, \
                      topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule}\n";
const RELEASE: &str = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\n\
                       metadata: {name: cache}\nspec: {targetNamespace: shop}\n";

/// A database with this name, and these lines in its spec.
fn database(name: &str, more: &str) -> String {
    DATABASE.replace("name: pg", &format!("name: {name}")) + more
}

/// The places in a field of the findings about a group, as `file:line` below the test's folder.
fn places(report: &Value, group: Option<&str>, field: &str) -> Vec<String> {
    let findings = list(&report["findings"]).filter(|it| it["group"].as_str() == group);
    let places = findings.flat_map(|finding| list(&finding[field])).map(|place| {
        format!("{}:{}", text(&place["file"]).rsplit("/folder/").next().unwrap(), place["line"])
    });
    let mut places = Vec::from_iter(places);
    places.dedup();
    places
}

fn unknown(report: &Value) -> Vec<&str> {
    list(&report["unknownDatabases"]).map(text).collect()
}

#[test]
fn each_finding_has_the_lines_of_its_objects() {
    let windows = format!("\u{feff}# One.\n---\n{WEB}---\n\n# Two.\n{BUDGET}---\n{DATABASE}");
    let items =
        ["one", "two"].map(|it| format!("- {}\n", database(it, "").trim().replace('\n', "\n  ")));
    let json = "{\"kind\": \"List\", \"apiVersion\": \"v1\", \"items\": [\n\n\
                {\"apiVersion\": \"postgresql.cnpg.io/v1\", \"kind\": \"Cluster\",\n\
                \"metadata\": {\"name\": \"three\"}, \"spec\": {\"instances\": 2}}]}";
    let folder = saved_folder(&[
        ("a b.yaml", &windows.replace('\n', "\r\n")),
        ("list.yaml", &format!("apiVersion: v1\nitems:\n{}kind: List\n", items.concat())),
        ("list.json", json),
        ("release.yaml", RELEASE),
    ]);
    let report = crate::command::json("audit", &[&folder]);
    let of = |name: &str| places(&report, Some(&format!("default/{name}/instances")), "places");
    assert_eq!(
        ["pg", "one", "two", "three"].map(of).concat(),
        ["a b.yaml:19", "list.yaml:3", "list.yaml:8", "list.json:3"]
    );
    assert_eq!(places(&report, None, "places"), ["a b.yaml:14", "a b.yaml:3", "release.yaml:1"]);

    run("audit", &[&folder]).says("/folder/a b.yaml:14").omits("kubectl patch");
    let sarif = run("audit --output sarif", &[&folder]).json();
    let first = &sarif["runs"][0]["results"][0];
    let [main, other] = [&first["locations"][0], &first["relatedLocations"][0]];
    assert!(text(&main["physicalLocation"]["artifactLocation"]["uri"]).ends_with("/a%20b.yaml"));
    assert_eq!([main, other].map(|it| &it["physicalLocation"]["region"]["startLine"]), [14, 3]);
}

#[test]
fn piped_input_names_the_template_of_helm() {
    let rendered = |name, text| format!("---\n# Source: shop/templates/{name}.yaml\n{text}");
    let input = rendered("web", WEB) + &rendered("pg", DATABASE);
    let report =
        Answer::of(program("- --output json", &[]).stdin(File::open(saved(&input)).unwrap()));
    let place = json!([{"file": "-", "line": 13, "source": "shop/templates/pg.yaml"}]);
    assert_eq!(report.json()["findings"][0]["places"], place);
}

#[test]
fn only_a_patch_or_a_copy_that_matters_makes_a_database_unknown_and_is_named() {
    let patches = "resources: [all.yaml]\npatches:\n- path: roles.yaml\n\
                   - target: {name: 'pat.*'}\n  \
                   patch: '[{op: replace, path: /spec/instances, value: 1}]'\n";
    let roles = "kind: Cluster\nmetadata: {name: pg}\nspec: {managed: {roles: []}}\n";
    let generator = "commonAnnotations: {owner: me}\nconfigMapGenerator: [{name: login}]\n";
    let same = "  enablePDB: true\n  storage: {size: 5Gi}\n  externalClusters: [{name: old}]\n";
    let namesake = database("patched, namespace: other", "");
    let report = json(
        "audit",
        &[&saved_folder(&[
            ("a/kustomization.yaml", patches),
            ("a/roles.yaml", roles),
            (
                "a/all.yaml",
                &[DATABASE, &database("patched", ""), &database("copied", "")].join("---\n"),
            ),
            ("b/pg.yaml", &database("pg", same)),
            ("b/copied.yaml", &database("copied", "  postgresql: {synchronous: {number: 2}}\n")),
            ("b/namesake.yaml", &namesake),
            ("c/kustomization.yaml", generator),
            ("d/open.yaml", &database("open", "  schedulerName: ${SCHEDULER}\n")),
        ])],
    );
    assert_eq!(unknown(&report), ["default/copied", "default/open", "default/patched"]);
    let of = |name: &str, field| places(&report, Some(&format!("default/{name}/instances")), field);
    assert_eq!(of("patched", "changedBy"), ["a/kustomization.yaml:4"]);
    assert_eq!(of("copied", "changedBy")[..2], ["a/all.yaml:13", "b/copied.yaml:1"]);
    assert_eq!(of("open", "changedBy"), ["d/open.yaml:6"]);
    assert_eq!(of("pg", "places"), ["b/pg.yaml:1", "a/all.yaml:1"]);
}

#[test]
fn a_drain_hangs_if_it_does_with_each_copy() {
    let single = DATABASE.replace("instances: 3", "instances: 1");
    let other = format!("{single}  postgresql: {{parameters: {{work_mem: 8MB}}}}\n");
    for (copy, outcome) in [(&*other, "hangs"), (DATABASE, "mayHang")] {
        let folder = saved_folder(&[("east/pg.yaml", &single), ("west/pg.yaml", copy)]);
        assert_eq!(json("what-if upgrade a1", &[&folder])["outcome"], outcome);
    }
}

#[test]
fn a_release_is_rendered_only_beside_pods_that_helm_has_written() {
    let labelled = |labels: &str| WEB.replacen("web}", &format!("web, labels: {{{labels}}}}}"), 1);
    let own = labelled("app.kubernetes.io/instance: cache");
    let rendered = labelled("app.kubernetes.io/instance: shop-cache, helm.sh/chart: redis-1");
    let copy = format!("{rendered}---\n{}", RELEASE.replace("shop}", "shop, values: {size: 1}}"));
    for (pods, is_open) in [(own, true), (rendered, false), (copy, true)] {
        let input = saved(&[RELEASE, &pods, DATABASE].join("---\n"));
        run("audit", &[&input]).says_if(is_open, "flux-local build all");
    }
}

#[test]
fn the_files_of_other_programs_are_no_mistakes() {
    let others = [("values.yaml", "kind: Deployment\n"), ("play.yaml", "- hosts: {{ all }}: x\n")];
    let folder = saved_folder(&[&others[..], &[("pg.yaml", DATABASE)]].concat());
    assert_eq!(run("audit --example-zones --fail-on unknown", &[&folder]).exits(0).stderr, "");
}

#[test]
fn zones_are_folded_unless_something_shows_them() {
    let hosts = &format!("  affinity: {{podAntiAffinityType: required}}\n{SPREAD}");
    let file = saved(&database("pg", hosts));
    run("audit", &[&file]).exits(1).shows(&["exit code 1", "--example-hosts"], &[ZONE]);
    run("audit --example-zones", &[&file]).exits(1).shows(&[ZONE], &["--example-hosts"]);
    let zoned =
        format!("  topologyKey: topology.kubernetes.io/zone\n---\n{}", database("pg", hosts));
    let zoned =
        saved(&format!("{RELEASE}{zoned}").replace("spec: {targetNamespace: shop}", "spec:"));
    run("audit", &[&zoned]).exits(1).omits("--example-hosts");

    let report = run("audit --example-hosts --output json", &[&file]).exits(0).json();
    assert_eq!(report["findings"], json!([]));
    assert_eq!(report["groups"][0]["spread"], json!({"kubernetes.io/hostname": "guaranteed"}));
    refused("audit --example-hosts tests/data/advice/vault.json", &[]).warns("--example-hosts");
}

#[test]
fn no_command_changes_anything_on_example_nodes() {
    let large = database("large", "  resources: {requests: {cpu: 999}}\n");
    let single = database("single", "").replace("instances: 3", "instances: 1");
    let file = saved(&[&database("pg", SPREAD), &large, &single, WEB, BUDGET].join("---\n"));
    for line in ["fix single --commands", "plan --commands", "why"] {
        run(line, &[&file]).shows(&[], &["kubectl patch", "kubectl taint", "kubectl create"]);
    }
}
