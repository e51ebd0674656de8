//! The law for secrets in files: a free text of an object, well formed or not, reaches no output,
//! error or dump. `secrets.rs` has the same law for a live cluster.

use std::fs;

use itertools::{Itertools, iproduct};
use quorate::internal::api::{Format, decode};
use serde_json::{Value, json};

use crate::command::{Answer, Dump, program, refused, run, saved_as, saved_folder, saved_list};

pub const SECRET: &str = "invented-password";
/// Without quotes, a password of digits is a number.
const DIGITS: u64 = 918_273_645_546;

/// Each way of a text to the user, for manifests.
const REPORTS: [&str; 12] = [
    "audit -v",
    "audit -o json",
    "audit -o yaml",
    "audit -o html",
    "audit -o sarif",
    "audit -o junit",
    "why shop/cache",
    "fix shop/cache",
    "assumptions shop/cache",
    "what-if upgrade",
    "simulate",
    "dump",
];

/// The same for a dump.
const QUESTIONS: [&str; 7] = [
    "why shop/cache-0",
    "why shop/cache-0 -o json",
    "fix shop/cache -o json",
    "plan",
    "check",
    "what-if drain n1",
    "what-if lose n1",
];

/// Lines that follow `data:`. Each is no YAML, or is valid only by chance.
const BAD_YAML: [&str; 14] = [
    "  SECRET: a\n  SECRET: b",
    "  a: *SECRET",
    "  a: &SECRET [*SECRET]",
    "  a: !SECRET b: c",
    "  a: !SECRET!b c",
    "  a: !!int SECRET",
    "  a: !!float SECRET",
    "  a: !!binary SECRET",
    "  a: &b {SECRET: 1, SECRET: 2}\n  c: *b",
    "  <<: SECRET",
    "  ? [SECRET]\n  : a",
    "  a: \"SECRET\\q\"",
    "  a: 'SECRET",
    "  a: b\nSECRET",
];

pub fn objects() -> Vec<Value> {
    serde_saphyr::from_multiple(&fs::read_to_string("tests/data/free-text.yaml").unwrap()).unwrap()
}

fn manifests() -> Vec<Value> {
    let is_of_dump =
        |it: &Value| ["Node", "Pod", "DumpInfo"].iter().any(|kind| it["kind"] == *kind);
    objects().into_iter().filter(|it| !is_of_dump(it)).collect()
}

/// The object with the secret in one field after the other, each time in the wrong type.
pub fn malformed(object: &Value) -> Vec<Value> {
    let wrong = |value: &Value| match value {
        Value::Array(_) => vec![json!(SECRET), json!([SECRET, [SECRET]]), json!({"a": SECRET})],
        Value::Object(_) => vec![json!(SECRET), json!([SECRET]), json!(DIGITS)],
        Value::String(_) => vec![json!([SECRET]), json!({format!("a={SECRET}"): SECRET})],
        _ => vec![json!([SECRET]), json!({"a": SECRET})],
    };
    let mut all = Vec::new();
    for pointer in pointers(object, "") {
        for value in wrong(object.pointer(&pointer).unwrap()) {
            let mut changed = object.clone();
            *changed.pointer_mut(&pointer).unwrap() = value;
            all.push(changed);
        }
    }
    all
}

fn pointers(value: &Value, above: &str) -> Vec<String> {
    let children: Vec<(String, &Value)> = match value {
        Value::Array(items) => {
            items.iter().enumerate().map(|(at, it)| (at.to_string(), it)).collect()
        }
        Value::Object(fields) => {
            fields.iter().map(|(key, it)| (key.replace('/', "~1"), it)).collect()
        }
        _ => Vec::new(),
    };
    let below = children.into_iter().flat_map(|(step, child)| {
        let own = format!("{above}/{step}");
        pointers(child, &own).into_iter().chain([own])
    });
    below.collect()
}

/// Several copies of an object would count as one.
fn renamed((number, mut object): (usize, Value)) -> Value {
    if let Some(name) = object.pointer_mut("/metadata/name").filter(|it| it.is_string()) {
        *name = format!("copy-{number}").into();
    }
    object
}

#[track_caller]
fn keeps_secret(line: &str, more: &[&str]) -> Answer {
    let answer = Answer::or_refusal(program(line, more).env("KUBECONFIG", "none"));
    let mut lines = answer.stdout.lines().chain(answer.stderr.lines());
    assert_eq!(lines.find(|line| line.contains(SECRET)), None, "{line} {more:?}");
    answer
}

#[test]
fn no_error_of_the_decoder_has_a_value_or_a_type_of_rust() {
    let recorded =
        Dump::case("03-cnpg-single").0.into_iter().unique_by(|it| it["kind"].to_string());
    let mut errors = 0;
    for object in objects().into_iter().chain(recorded).flat_map(|it| malformed(&it)) {
        let Err(error) = decode(&object.to_string(), Format::Json) else { continue };
        let error = error.to_string();
        errors += 1;
        // These two may be quoted.
        if !error.contains("a quantity is") && !error.contains("unknown variant") {
            for word in [SECRET, &DIGITS.to_string(), "struct", "enum", "i32", "i64", "u32"] {
                assert!(!error.contains(word), "{error}");
            }
        }
    }
    assert!(errors > 500, "{errors}");
}

#[test]
#[ignore = "needs more time"]
fn well_formed_objects_keep_their_secrets() {
    let dump = saved_list(&objects());
    for line in REPORTS.iter().chain(&QUESTIONS) {
        assert_ne!(keeps_secret(line, &[&dump]).code, 2, "{line}");
    }
}

#[test]
#[ignore = "needs more time"]
fn a_repository_keeps_its_secrets() {
    let kustomization = format!(
        "resources:\n- all.yaml\n- https://me:{SECRET}@example.com/a?ref=v1&token={SECRET}\n\
         secretGenerator: [{{name: a, literals: [password={SECRET}]}}]\n\
         helmCharts: [{{name: redis, valuesInline: {{password: {SECRET}}}}}]\n\
         patches:\n- target: {{kind: StatefulSet}}\n  \
         patch: '[{{op: add, path: /spec/template/spec/containers/0/args/-, value: {SECRET}}}]'\n"
    );
    let folder = saved_folder(&[
        ("app/all.yaml", &manifests().iter().join("\n---\n")),
        ("app/kustomization.yaml", &kustomization),
        ("broken/kustomization.yaml", &format!("{SECRET}: a\n{SECRET}: b\n")),
        ("chart/Chart.yaml", "name: chart\n"),
        ("chart/values.yaml", &format!("password: {SECRET}\n")),
        (
            "chart/templates/a.yaml",
            &format!("apiVersion: v1\nkind: Secret\n{{{{ {SECRET} }}}}: a: b\n"),
        ),
    ]);
    for line in REPORTS {
        keeps_secret(line, &[&folder]);
    }
    keeps_secret("audit -o json", &[&folder]).says("https://example.com/a?ref=v1");
}

/// In a folder, a broken object does not end the command, so its cause reaches all reports.
#[test]
#[ignore = "needs more time"]
fn malformed_objects_of_a_folder_keep_their_secrets() {
    let mut files = vec![("good.yaml".to_owned(), manifests().iter().join("\n---\n"))];
    let ends_command =
        |it: &Value| it["kind"] == "PlacementPolicy" || it["kind"] == "PodDisruptionBudget";
    let others = manifests().into_iter().filter(|it| !ends_command(it));
    let broken = others.flat_map(|it| malformed(&it)).enumerate().step_by(7);
    files.extend(broken.map(|it| (format!("{}.json", it.0), renamed(it).to_string())));
    let files = Vec::from_iter(files.iter().map(|(name, text)| (&**name, &**text)));
    let folder = saved_folder(&files);
    for format in ["text", "json", "html", "sarif", "junit"] {
        assert_ne!(keeps_secret("audit -v -o", &[format, &folder]).code, 2);
    }
}

/// The decoder takes any type in the fields that it drops, and in custom resources.
#[test]
#[ignore = "needs more time"]
fn malformed_objects_that_are_accepted_keep_their_secrets() {
    let mut all = objects();
    all.retain(|it| it["kind"] != "DumpInfo");
    let is_accepted = |it: &Value| decode(&it.to_string(), Format::Json).is_ok();
    let accepted = all.iter().flat_map(malformed).filter(is_accepted);
    let dump = saved_list(&Vec::from_iter(accepted.enumerate().map(renamed)));
    for line in ["dump", "audit -o json"] {
        assert_ne!(keeps_secret(line, &[&dump]).code, 2);
    }
}

#[test]
#[ignore = "needs more time"]
fn text_that_does_not_parse_is_not_quoted() {
    let mut texts = Vec::from_iter(BAD_YAML.map(|lines| {
        format!("apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {{name: a}}\ndata:\n{lines}\n")
    }));
    texts.push(r#"{"apiVersion": "v1", "kind": "Pod", "a": "SECRET"#.to_owned());
    texts.push(r#"{"apiVersion": "v1", "kind": "Pod", "a": SECRET: 1}"#.to_owned());
    let set = &manifests()[0];
    for line in ["$ helm template --set password=SECRET", "Error: SECRET", "SECRET"] {
        texts.push(format!("{line}\n{set}\n"));
    }
    for text in texts {
        keeps_secret("audit", &[&saved_as("bad.yaml", text.replace("SECRET", SECRET))]);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_file_in_the_wrong_place_is_not_quoted() {
    let texts = [
        format!("apiVersion: v1\nkind: ConfigMap\ndata: {{a: {SECRET}}}\n"),
        format!("auth: {{password: {SECRET}}}\n"),
        format!("PASSWORD={SECRET}\n"),
    ];
    let lines = [
        "simulate",
        "simulate --demo --timeline",
        "audit --demo --config",
        "audit --demo --presets",
        "audit --demo --infrastructure",
        "replay",
    ];
    for (text, line) in iproduct!(&texts, lines) {
        keeps_secret(line, &[&saved_as("wrong.yaml", text)]).exits(2);
    }
}

#[test]
fn an_error_names_the_field_and_the_type() {
    let check = |kind: &str, pointer: &str, value: Value, expected: &str| {
        let mut all = Dump(if kind == "Cluster" { manifests() } else { objects() });
        *all.get(kind, "").pointer_mut(pointer).unwrap() = value;
        refused("audit", &[&all.file()]).says(expected).omits(SECRET);
    };
    let args = "/spec/template/spec/containers/0/args";
    let expected = "containers[0].args: expected a list, found a string";
    check("StatefulSet", args, json!(format!("--requirepass {SECRET}")), expected);
    let expected = "spec.instances: expected an integer of 32 bits, found a string";
    check("Cluster", "/spec/instances", json!(SECRET), expected);
    let expected = "spec.maxUnavailable: expected an integer or a percentage, found a list";
    check("PodDisruptionBudget", "/spec/maxUnavailable", json!([SECRET]), expected);
    let expected = "metadata.creationTimestamp: expected a time";
    check("StatefulSet", "/metadata/creationTimestamp", json!(SECRET), expected);
}

#[test]
fn a_dump_of_files_keeps_the_events_that_a_live_one_keeps() {
    let mut all = Dump(objects());
    let refusal = all.copy("Event", "cache.1", "refusal");
    refusal["type"] = "Warning".into();
    refusal["message"] = "exceeded quota".into();
    let again = saved_as("again.json", run("dump", &[&all.file()]).stdout);
    let mut kept = Dump(run("dump", &[&again]).json()["items"].as_array().unwrap().clone());
    assert_eq!(Vec::from_iter(kept.all("Event").map(|it| &it["message"])), ["exceeded quota"]);
}
