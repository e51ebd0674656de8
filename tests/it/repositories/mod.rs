//! The answer for a repository is never better than for what it deploys.

#[cfg(feature = "kubernetes")]
mod draw;
#[cfg(feature = "kubernetes")]
mod laws;
mod namespaces;
#[cfg(feature = "kubernetes")]
mod tools;
mod untidy;

use serde_json::{Value, json};

use crate::audit::folders::{BUDGET, DATABASE, WEB};
use crate::child;
use crate::command::{json, run, saved_folder};

const SAFE: &str = "  affinity: {podAntiAffinityType: required}\n";

#[cfg(feature = "kubernetes")]
#[test]
#[ignore = "needs Kubernetes"]
fn the_laws_hold_in_a_few_repositories() {
    laws::check((0..3).chain([9, 10, 28, 70_419]));
}

#[cfg(feature = "kubernetes")]
#[test]
#[ignore = "needs the control plane"]
fn the_laws_hold_in_many_repositories() {
    std::thread::scope(|scope| {
        for half in 0..2 {
            // Each thread has its own folder, by its name.
            let thread = std::thread::Builder::new().name(format!("repositories-{half}"));
            let seeds = quorate::internal::testing::one_in(3).of(70_000..70_500);
            thread.spawn_scoped(scope, move || laws::check(seeds.skip(half).step_by(2))).unwrap();
        }
    });
}

fn ask(line: &str, files: &[(&str, &str)]) -> Value {
    json(line, &["--example-hosts", &saved_folder(files)])
}

fn is_known(files: &[(&str, &str)]) -> bool {
    let answer = run("--fail-on unknown --example-hosts", &[&saved_folder(files)]);
    !answer.stdout.is_empty() && answer.code == 0
}

fn with_metadata(fields: &str) -> String {
    DATABASE.replace("{name: pg}", &format!("{{name: pg, {fields}}}")) + SAFE
}

#[test]
fn copies_are_compared_in_all_that_a_verdict_reads() {
    let plain = DATABASE.to_owned() + SAFE;
    for (fields, expected) in [
        ("labels: {env: prod}, annotations: {team: a}", true),
        ("annotations: {cnpg.io/reconciliationLoop: disabled}", false),
    ] {
        let files = [("a/pg.yaml", &*plain), ("b/pg.yaml", &with_metadata(fields))];
        assert_eq!(is_known(&files), expected, "{fields}");
    }

    let class = |mode| {
        format!(
            "{{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {{name: fast}}, \
             provisioner: ebs, volumeBindingMode: {mode}}}"
        )
    };
    let [late, early] = ["WaitForFirstConsumer", "Immediate"].map(class);
    for (used, expected) in [("fast", false), ("other", true)] {
        let database = format!("{plain}  storage: {{storageClass: {used}}}\n");
        let files = [("pg.yaml", &*database), ("a/class.yaml", &late), ("b/class.yaml", &early)];
        assert_eq!(is_known(&files), expected, "{used}");
    }
}

#[test]
fn a_database_is_accepted_only_if_all_its_copies_are() {
    let accepted = with_metadata("annotations: {quorate.dev/accept: known}").replace('3', "1");
    for (other, expected) in [(&*accepted, true), (&accepted.replace("accept", "x"), false)] {
        let audit = ask("audit", &[("a/pg.yaml", &accepted), ("b/pg.yaml", other)]);
        assert_eq!(audit["accepted"][0].is_object(), expected);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_budget_that_an_environment_changes_or_lacks_is_a_doubt() {
    let web = WEB.replace("spec:\n  selector", "spec:\n  replicas: 2\n  selector");
    let [loose, tight] =
        ["maxUnavailable: 1", "maxUnavailable: 0"].map(|it| BUDGET.replace("minAvailable: 1", it));
    let patch = |target: &str| {
        format!(
            "{{resources: [../a], patches: [{{target: {{kind: {target}}}, \
             patch: '[{{path: /spec/x}}]'}}]}}"
        )
    };
    let check = |more: &[(&str, &str)], outcome: &str, file: Option<&str>| {
        let own =
            [("a/web.yaml", &*web), ("a/kustomization.yaml", "resources: [web.yaml, pdb.yaml]")];
        let upgrade = ask("what-if upgrade", &[&own, more].concat());
        assert_eq!(upgrade["outcome"], outcome, "{more:?}");
        let named = upgrade["obstacles"][0]["changedBy"].to_string();
        assert!(file.is_none_or(|file| named.contains(file)), "{more:?}: {named}");
    };
    let b = "b/kustomization.yaml";
    check(
        &[("a/pdb.yaml", &loose), ("b/web.yaml", &web), ("b/pdb.yaml", &loose)],
        "finishes",
        None,
    );
    check(&[("a/pdb.yaml", &loose), ("b/web.yaml", &web)], "mayHang", Some("a/pdb.yaml"));
    check(&[("a/pdb.yaml", &loose), (b, &patch("PodDisruptionBudget"))], "mayHang", Some(b));
    check(&[("a/pdb.yaml", &loose), (b, &patch("Deployment"))], "mayHang", Some(b));
    check(&[("a/pdb.yaml", &tight), (b, &patch("PodDisruptionBudget"))], "mayHang", Some(b));
    let joined = "{namespace: prod, resources: [../a, pdb.yaml]}";
    check(&[("b/pdb.yaml", &tight), (b, joined)], "hangs", None);
}

#[test]
fn only_a_leftover_beside_the_real_file_is_ignored() {
    let single = DATABASE.replace('3', "1") + "  bootstrap: {}\n";
    let flux = "{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, \
                metadata: {name: jobs}, spec: {path: ./prod/jobs}}";
    let real = [("prod/pg.yaml", DATABASE), ("prod/kustomization.yaml", "resources: [pg.yaml]")];
    let with = |more: &[(&str, &str)]| run("-o json", &[&saved_folder(&[&real, more].concat())]);

    let answer = with(&[("prod/jobs/restore.yaml", &single)]);
    assert_eq!(answer.warns("jobs/restore.yaml:1").json()["groups"][0]["size"], 3);
    for more in
        [&[("restore.yaml", &*single)][..], &[("prod/jobs/a.yaml", &single), ("f.yaml", flux)]]
    {
        assert_eq!(with(more).json()["unknownDatabases"], json!(["default/pg"]), "{more:?}");
    }
    let other = single.replace("name: pg", "name: other");
    assert_eq!(with(&[("prod/other.yaml", &other)]).json()["groups"][1]["size"], 3);
}

#[test]
fn pools_do_not_exclude_each_other_and_hosts_get_no_zone() {
    let database = DATABASE.to_owned() + "  affinity: {nodeSelector: {pool: db}}\n";
    let selector = "{nodeSelector: {pool: web, topology.kubernetes.io/zone: eu}, containers";
    let web = WEB.replace("{containers", selector);
    let audit = ask("audit", &[("pg.yaml", &database), ("web.yaml", &web)]);
    assert_eq!(
        [&audit["groups"][0]["placed"], &audit["unknownDatabases"]],
        [&json!(3), &json!([])]
    );
    assert!(!audit["findings"].to_string().contains("oneDomainOnly"));
}

#[test]
#[ignore = "needs more time"]
fn what_is_not_known_leads_to_the_same_question_for_each_environment() {
    let patch = "{resources: [../base], replicas: [], \
                 patches: [{target: {kind: Cluster}, patch: '[{path: /spec/instances}]'}]}";
    let folder = saved_folder(&[
        ("base/pg.yaml", DATABASE),
        ("base/kustomization.yaml", "resources: [pg.yaml]"),
        ("prod/kustomization.yaml", patch),
        ("it's old/pg.yaml", &DATABASE.replace('3', "2")),
    ]);
    for question in ["audit --fail-on unknown", "what-if upgrade --replace", "what-if drain 1"] {
        let answer = run(question, &[&folder, "--example-hosts"]);
        let question = format!("quorate {question} --example-hosts");
        answer
            .prints(&format!("kubectl kustomize {folder}/prod | "))
            .prints(&format!("{question} -\n"));
        let line = answer.stdout.lines().find(|line| line.contains("it's old\"")).unwrap();
        let line = line.trim().trim_start_matches("More:");
        let output = child::command("sh").args(["-c", line]).output().unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        assert!(
            line.contains(&question) && !text.is_empty() && !text.contains("may change"),
            "{text}"
        );
    }

    run("--fail-on unknown", &[&format!("{folder}/prod")]).exits(1).says("../base was not read");
}

#[test]
#[ignore = "needs more time"]
fn an_application_that_points_at_a_folder_of_the_input_is_no_unread_chart() {
    for (source, expected) in [
        ("path: databases", true),
        ("path: ./databases/, directory: {recurse: true}", true),
        ("path: .", false),
        ("path: elsewhere", false),
        ("path: databases, plugin: {name: x}", false),
        ("path: databases, helm: {}", false),
        ("path: databases, kustomize: {patches: []}", false),
    ] {
        let application = format!(
            "{{apiVersion: argoproj.io/v1alpha1, kind: Application, metadata: {{name: a}}, \
             spec: {{source: {{{source}}}}}}}"
        );
        let files = [("apps/a.yaml", &*application), ("databases/pg.yaml", DATABASE)];
        assert_eq!(is_known(&files), expected, "{source}");
    }
}

#[test]
#[ignore = "needs more time"]
fn a_forecast_says_neither_stops_nor_serves_of_what_an_environment_changes() {
    let single = DATABASE.replace('3', "1") + "  enablePDB: false\n";
    let patch = "{resources: [../base], \
                 patches: [{target: {kind: Cluster}, patch: '[{path: /spec/enablePDB}]'}]}";
    let patched = [
        ("base/pg.yaml", &*single),
        ("base/kustomization.yaml", "resources: [pg.yaml]"),
        ("prod/kustomization.yaml", patch),
    ];
    let budget = BUDGET.replace("app: web", "cnpg.io/cluster: pg");
    let lacking = [("a/pg.yaml", DATABASE), ("a/pdb.yaml", &budget), ("b/pg.yaml", DATABASE)];
    for (files, file) in [(patched, "prod/kustomization.yaml:1"), (lacking, "a/pdb.yaml:1")] {
        let answer = run("what-if upgrade --example-hosts", &[&saved_folder(&files)]);
        answer.says("It is not known whether default/pg would stop").says("each environment");
        answer.prints(file).omits("downtime");
    }
}

#[test]
#[ignore = "needs more time"]
fn a_label_of_a_kustomization_is_a_doubt_only_if_a_selector_reads_it() {
    let web = WEB.replace("app: web", "tier: front");
    let listed = "resources: [pg.yaml, web.yaml, budget.yaml]\n";
    for (labels, expected) in [
        ("commonLabels: {app: web}", "mayHang"),
        ("labels: [{pairs: {app: web}, includeSelectors: true}]", "mayHang"),
        ("labels: [{pairs: {app: web}}]", "finishes"),
        ("commonLabels: {team: a}", "finishes"),
    ] {
        let [database, kustomization] = [DATABASE.to_owned() + SAFE, format!("{listed}{labels}")];
        let files = [
            ("pg.yaml", &*database),
            ("web.yaml", &web),
            ("budget.yaml", BUDGET),
            ("kustomization.yaml", &kustomization),
        ];
        assert_eq!(ask("what-if upgrade", &files)["outcome"], expected, "{labels}");
    }
}

#[test]
fn a_merged_card_calls_the_budget_of_an_application_by_its_name() {
    let single = DATABASE.replace('3', "1");
    let folder = saved_folder(&[("pg.yaml", &single), ("web.yaml", WEB), ("pdb.yaml", BUDGET)]);
    run("audit --example-hosts", &[&folder]).says("For default/web: Set maxUnavailable");
}
