//! Tests how files are read.

use std::fs;
use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::json;

use super::*;
use crate::api::{Format, decode};

/// A folder for a test, which is deleted at its end.
struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let path = std::env::temp_dir().join(format!("quorate-{}-{name}", std::process::id()));
        let _ = fs::remove_dir_all(&path);
        fs::create_dir_all(&path).unwrap();
        Self(path)
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) -> PathBuf {
        let path = self.0.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, content).unwrap();
        path
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

fn pod(name: &str) -> String {
    format!("apiVersion: v1\nkind: Pod\nmetadata:\n  name: {name}\n")
}

fn gzip(text: &str) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(text.as_bytes()).unwrap();
    encoder.finish().unwrap()
}

fn wide(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

fn names(objects: &Objects) -> Vec<&str> {
    objects.pods.iter().map(|pod| &*pod.metadata.name).collect()
}

/// The error message, without the path of the test's folder.
fn error(folder: &Folder, path: &Path) -> String {
    let error = read_snapshot(path).unwrap_err().to_string();
    error.replace(&folder.0.to_string_lossy().into_owned(), "FOLDER")
}

#[test]
fn the_format_depends_on_the_name_or_the_start_of_a_file() {
    let folder = Folder::new("file");
    let check = |name: &str, content: &[u8]| {
        let path = folder.write(name, content);
        assert_eq!(names(&read_snapshot(&path).unwrap()), ["a"], "{name}");
    };
    let json = r#"{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}}"#;
    check("a.yaml", pod("a").as_bytes());
    check("a.yml", pod("a").as_bytes());
    check("a.json", json.as_bytes());
    check("dump", pod("a").as_bytes());
    check("dump.txt", json.as_bytes());
    check("a.json.gz", &gzip(json));
    check("packed", &gzip(&pod("a")));
    let mut members = gzip("apiVersion: v1\n");
    members.extend(gzip("kind: Pod\nmetadata: {name: a}\n"));
    check("members.yaml.gz", &members);
}

#[test]
fn the_manifests_of_a_folder_are_read_in_order() {
    let folder = Folder::new("folder");
    folder.write("b.yaml", pod("b1") + "---\n" + &pod("b2"));
    folder.write("a/2.json.gz", gzip(r#"{"kind": "Pod", "metadata": {"name": "a2"}}"#));
    folder.write("a/1.yml", pod("a1"));
    folder.write("c/d/e.yaml", pod("e"));
    folder.write("empty.yaml", "# nothing\n");
    folder.write("notes.txt", "kind: Pod");
    folder.write("yaml", "kind: Pod");
    folder.write("kustomization.yaml", "resources: [b.yaml]\n");
    folder.write(".git/config.yaml", "a: b: c");
    folder.write("a/.hidden.yaml", "a: b: c");
    assert_eq!(names(&read_snapshot(&folder.0).unwrap()), ["a1", "a2", "b1", "b2", "e"]);
}

#[test]
fn errors_name_the_file() {
    let folder = Folder::new("errors");
    let path = folder.write("wrong.yaml", pod("a") + "---\n" + &pod("b") + "spec: 5\n");
    assert_eq!(
        error(&folder, &path),
        "FOLDER/wrong.yaml: document 2: Pod default/b: spec: expected a mapping, found a number",
    );
    let path = folder.write("binary.json", [b'{', 0xff]);
    assert_eq!(error(&folder, &path), "FOLDER/binary.json: not UTF-8 text (byte 1)");
    let path = folder.write("empty.yaml", "");
    assert_eq!(error(&folder, &path), "FOLDER/empty.yaml: no Kubernetes object in it");
    let missing = error(&folder, &folder.0.join("missing.json"));
    assert!(missing.starts_with("failed to read FOLDER/missing.json: "), "{missing}");
    let mut cut = gzip(&pod("a"));
    cut.truncate(cut.len() - 4);
    let path = folder.write("cut.yaml.gz", cut);
    assert!(error(&folder, &path).starts_with("failed to read FOLDER/cut.yaml.gz: "));
    fs::create_dir(folder.0.join("none")).unwrap();
    assert_eq!(
        error(&folder, &folder.0.join("none")),
        "FOLDER/none: no .json, .yaml or .yml file in this folder",
    );
}

/// A dump of about 3 MiB, as kubectl prints it. One of its last pods has this priority.
fn long_dump(priority: serde_json::Value) -> String {
    let text = "é".repeat(500);
    let pod = |number: usize| {
        let priority = if number == 2900 { &priority } else { &json!(0) };
        json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"annotations": {"text": text}, "name": number.to_string()},
            "spec": {"priority": priority},
        })
    };
    let pods: Vec<_> = (0..3000).map(pod).collect();
    let list = json!({"apiVersion": "v1", "items": pods, "kind": "List"});
    serde_json::to_string_pretty(&list).unwrap()
}

#[test]
#[ignore = "needs more time"]
fn a_large_dump_gives_the_same_objects_as_a_small_one() {
    let folder = Folder::new("long");
    let text = long_dump(json!(0));
    let short = decode(&text, Format::Json).unwrap();
    for (name, content) in [("dump.json", text.clone().into()), ("dump.json.gz", gzip(&text))] {
        let path = folder.write(name, content);
        assert_eq!(long_list::read(&path).is_some(), name == "dump.json", "{name}");
        let long = read_snapshot(&path).unwrap();
        assert_eq!(long.pods, short.pods, "{name}");
        let place = long.place_of(&long.pods[2999]).unwrap().to_string();
        assert!(place.ends_with(&format!("{name}: document 1, items[2999]")), "{place}");
    }
    let path = folder.write("wrong.json", long_dump(json!("high")));
    assert_eq!(
        error(&folder, &path),
        "FOLDER/wrong.json: document 1, items[2900]: Pod default/2900: spec.priority: expected \
         an integer of 32 bits, found a string",
    );
}

#[test]
fn the_error_for_an_object_in_two_files_names_both() {
    let folder = Folder::new("twice");
    folder.write("one.yaml", pod("a") + "spec: {nodeName: n1}\n");
    folder.write("two.yaml", pod("b") + "---\n" + &pod("a"));
    assert_eq!(
        error(&folder, &folder.0),
        "FOLDER/two.yaml: document 2: Pod default/a was already defined in \
         FOLDER/one.yaml: document 1",
    );
}

#[test]
#[cfg(unix)]
fn a_circle_of_links_is_read_once_and_deep_folders_are_rejected() {
    let folder = Folder::new("circle");
    fs::create_dir(folder.0.join("a")).unwrap();
    std::os::unix::fs::symlink(&folder.0, folder.0.join("a/b")).unwrap();
    folder.write("a/pod.yaml", pod("a"));
    check_dump(&folder.0, &["a"], &[]);

    folder.write(&format!("{}pod.yaml", "c/".repeat(33)), pod("c"));
    let message = error(&folder, &folder.0);
    assert!(message.ends_with("folders are nested deeper than 32"), "{message}");
}

fn json_pod(name: &str) -> String {
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}}).to_string()
}

/// The pods of a dump, and its warnings.
#[track_caller]
fn check_dump(path: &Path, pods: &[&str], warnings: &[&str]) {
    let dump = read_dumps(&[path.into()], false).unwrap();
    assert_eq!(names(&dump.objects), pods);
    let found: Vec<&String> = dump.warnings.iter().chain(&dump.objects.mistakes).collect();
    assert_eq!(found.len(), warnings.len(), "{found:#?}");
    for (found, expected) in found.iter().zip(warnings) {
        assert!(found.contains(expected), "{found}");
    }
}

#[test]
fn outputs_that_were_appended_or_mixed_with_messages_are_read() {
    let folder = Folder::new("appended");
    let check = |text: String, warnings: &[&str]| {
        check_dump(&folder.write("dump.json", &text), &["a", "b"], warnings);
        check_dump(
            &folder.write("wide.json", wide(&format!("\u{feff}{text}"))),
            &["a", "b"],
            warnings,
        );
    };
    let [a, b] = ["a", "b"].map(json_pod);
    check(pod("a") + &pod("b"), &[]);
    check(format!("{}{b}", pod("a")), &[]);
    check(format!("\u{feff}{a}\r\n\u{feff}{}", pod("b")), &[]);
    check(format!("\u{feff}{a}\u{feff}{b}"), &[]);
    let mut dump = read_dumps(
        &[folder.write(
            "appended.yaml",
            format!("{}\u{feff}spec: {{nodeName: n1}}\n{}", pod("a"), pod("b")),
        )],
        true,
    )
    .unwrap();
    assert_eq!(dump.objects.pods.pop().unwrap().spec.node_name, "n1");
    check(format!("{}\u{feff}metadata: {{name: b}}\napiVersion: v1\nkind: Pod\n", pod("a")), &[]);
    check(format!("[{a}, {b}]"), &[]);
    check(format!("{a}{b}{a}"), &[]);
    check(format!("---\n{{\n  kind: Pod, metadata: {{name: a}},\n}}\n---\nnull\n---\n{b}"), &[]);
    check(format!("{a}\n==== START logs for x ====\n{{ oops\n==== END logs for x ====\n{b}"), &[]);
    check(
        format!("Warning: old: very\n{a}\n{b}"),
        &["skipped line 1, which starts with `Warning:`"],
    );
    check(format!("{a}\nswitched to prod\n{b}"), &["skipped line 2"]);

    let others =
        "---\nkind: ConfigMap\ndata: {a: 1, a: 2}\n---\nkind: Job\nmetadata: {generateName: j}\n";
    check(format!("{}{others}---\n{}", pod("a"), pod("b")), &["duplicate"]);
    let page =
        format!(r#"{{"kind": "List", "metadata": {{"continue": "x"}}, "items": [{a}, {b}]}}"#);
    check(page, &["the list is incomplete"]);
}

#[test]
fn only_the_logs_in_a_dump_may_have_bad_bytes() {
    let folder = Folder::new("logs");
    let logs = b"==== START logs for x ====\ncaf\xe9==== END logs for x ====\n";
    let dump = ["\u{feff}".as_bytes(), pod("a").as_bytes(), logs, pod("b").as_bytes()].concat();
    check_dump(&folder.write("good.txt", &dump), &["a", "b"], &[]);
    let bad = folder.write("bad.txt", [&dump[..], b"  namespace: caf\xe9\n"].concat());
    assert!(error(&folder, &bad).contains("not UTF-8 text"));
}

#[test]
fn utf16_without_a_mark_does_not_vanish_from_a_folder() {
    let check = |name: &str, text: &str, kustomization: Option<&str>| {
        let folder = Folder::new("unmarked");
        folder.write("a.yaml", pod("a"));
        kustomization.map(|text| folder.write("kustomization.yaml", text));
        folder.write(name, wide(text));
        let said = match read_dumps(std::slice::from_ref(&folder.0), false) {
            Ok(dump) => dump.warnings.join("\n"),
            Err(error) => error.to_string(),
        };
        let cause = format!("{name}: not text, or UTF-16 without a byte order mark");
        assert_eq!(said.matches(&cause).count(), 1, "{name}: {said}");
    };
    let large = pod("b") + &"\n".repeat(1 << 19);
    for (name, text) in [("b.yaml", &pod("b")), ("b.txt", &pod("b")), ("large.yaml", &large)] {
        check(name, text, None);
    }
    for (name, text) in [("b.yaml", &pod("b")), ("b.yaml.j2", &pod("b")), ("large.yaml", &large)] {
        check(name, text, Some("resources: [a.yaml, b.yaml]"));
    }
    check("patch.yaml", &pod("a"), Some("resources: [a.yaml]\npatches: [{path: patch.yaml}]"));
    check("kustomization.yaml", "resources: [a.yaml]", None);
}

#[test]
fn what_would_change_the_result_is_not_skipped() {
    let folder = Folder::new("needed");
    folder.write("good.yaml", pod("a"));
    for (text, expected) in [
        ("apiVersion: v1\nitems:\n- kind: Pod\n  metadata: {name: b}\n", "seems to be cut off"),
        (r#"{"apiVersion": "v1", "items": [{"kind": "Pod", "meta"#, "EOF"),
        ("kind: Pod\nmetadata: {name: b, name: c}\n", "duplicate"),
        ("kind: Node\nmetadata: {name: b}\nspec: 5\n", "Node b: spec"),
    ] {
        folder.write("other.yaml", text);
        let error = read_dumps(std::slice::from_ref(&folder.0), false).err().unwrap().to_string();
        assert!(error.contains("other.yaml") && error.contains(expected), "{error}");
    }
}

#[test]
fn the_newest_of_differing_copies_counts() {
    let folder = Folder::new("copies");
    for (file, version) in [("1.yaml", 9), ("2.yaml", 10), ("3.yaml", 8)] {
        let more = format!("  resourceVersion: '{version}'\nspec: {{nodeName: n{version}}}\n");
        folder.write(file, pod("a") + &more);
    }
    check_dump(&folder.0, &["a"], &["the copies of Pod default/a differ"]);
    assert_eq!(&*read_snapshot(&folder.0).unwrap().pods[0].spec.node_name, "n10");
}

#[test]
fn a_bundle_is_read_as_a_folder_and_as_an_archive() {
    let folder = Folder::new("bundle");
    let files = [
        ("b/Chart.yaml", "apiVersion: v2\nname: chart\n".to_owned()),
        ("b/cluster-resources/pods/shop.json", r#"[{"metadata": {"name": "a"}}]"#.to_owned()),
        ("b/failed.json", String::new()),
        ("b/more.JSONL", json_pod("b")),
        ("b/out.txt", pod("c")),
        ("b/pod.log", pod("d")),
        ("b/report.json", r#"{"nodes": 3, "pods": [{"name": "e"}]}"#.to_owned()),
    ];
    let mut tar = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    let mut zip = zip::ZipWriter::new(io::Cursor::new(Vec::new()));
    for (name, content) in &files {
        tar.append_path_with_name(folder.write(name, content), name).unwrap();
        zip.start_file(*name, zip::write::SimpleFileOptions::default()).unwrap();
        zip.write_all(content.as_bytes()).unwrap();
    }
    let tar = folder.write("b.tgz", tar.into_inner().unwrap().finish().unwrap());
    let zip = folder.write("b.zip", zip.finish().unwrap().into_inner());

    for path in [folder.0.join("b"), tar, zip] {
        check_dump(&path, &["a", "b", "c"], &["failed.json", "skipped 3 files without"]);
    }
    let xz = folder.write("b.tar.xz", b"\xfd7zXZ\0\0");
    assert!(error(&folder, &xz).ends_with("xz: unpack it first"));
}

#[test]
fn the_oddities_of_support_bundles_are_no_errors() {
    let folder = Folder::new("oddities");
    let pod = r#"[{"metadata": {"name": "a", "creationTimestamp": "null"}}]"#;
    let definitions = r#"{"items": [{"spec": {"names": {"kind": "Node"}}}]}"#;
    let redacted = "- metadata:\n    ownerReferences:\n    \
                    - apiVersion: longhorn.io/v1beta2\n      \
                    kind: Node\n  status: {ip: ***HIDDEN***}\n";
    folder.write("cluster-resources/pods/shop.json", pod);
    folder.write("cluster-resources/custom-resource-definitions.json", definitions);
    let file = "cluster-resources/custom-resources/managers/shop.yaml";
    folder.write(file, redacted);
    check_dump(&folder.0, &["a"], &["shop.yaml", "skipped 1 file without"]);

    folder.write(file, redacted.replace("longhorn.io/v1beta2", "v1"));
    assert!(read_dumps(std::slice::from_ref(&folder.0), false).is_err());
}

#[test]
fn typing_mistakes_in_the_policies_of_a_folder_are_named() {
    let folder = Folder::new("mistakes");
    let check = |version: &str, kind: &str, spec: &str, expected: &[&str]| {
        let policy =
            format!("apiVersion: {version}\nkind: {kind}\nmetadata: {{name: p}}\nspec: {spec}\n");
        folder.write("all.yaml", pod("a") + &policy);
        check_dump(&folder.0, &["a"], expected);
    };
    let [ours, kind] = ["quorate.dev/v1alpha1", "PlacementPolicy"];
    check(
        ours,
        kind,
        "{selector: {matchLabels: {}}, keys: {}, levels: [{key: a}], rule: null}",
        &[],
    );
    check(ours, kind, "{levels: [{key: a, mod: Required}]}", &["unknown field spec.levels[0].mod"]);
    check(ours, kind, "{keys: {clustr: a}}", &["unknown field spec.keys.clustr"]);
    check(ours, "Placementpolicy", "{}", &["expected PlacementPolicy of quorate.dev/v1alpha1"]);
    check("quorate.io/v1alpha1", kind, "{}", &["expected PlacementPolicy of quorate.dev/v1alpha1"]);
    check(ours, "Infrastructure", "{}", &["--infrastructure"]);
    check("other.example/v1", kind, "{}", &[]);
}

#[test]
fn each_file_gets_a_namespace_with_its_name() {
    let folder = Folder::new("isolated");
    folder.write("mysql/one-pod__pods.yml", pod("a") + "---\nkind: Node\nmetadata: { name: n1 }\n");
    folder.write("mysql/two.yaml", pod("a"));
    let objects = read_isolated(&folder.0, Path::new("mysql")).unwrap();
    let keys: Vec<String> =
        objects.pods.iter().map(|pod| crate::api::Object::key(pod).to_string()).collect();
    assert_eq!(keys, ["mysql-one-pod-pods/a", "mysql-two/a"]);
    assert_eq!(&*objects.nodes[0].metadata.namespace, "");

    let both = pod("a") + "---\n" + &pod("a").replace("name: a", "name: a\n  namespace: db");
    folder.write("both.yaml", both);
    let error = read_isolated(&folder.0, Path::new("both.yaml")).unwrap_err();
    assert!(matches!(error, InputError::Duplicate(_)), "{error}");
}

#[test]
fn the_name_of_a_namespace_is_a_dns_label() {
    let check = |path: &str, expected: &str| assert_eq!(&*namespace_of(path), expected, "{path}");
    check("pxc/Some_Test__pvc.v2.yml", "pxc-some-test-pvc-v2");
    check("a.yaml.gz", "a");
    let long = format!("{}.yml", "word-".repeat(20));
    let one = namespace_of(&long);
    let other = namespace_of(&format!("x-{long}"));
    assert!(one.len() <= 63 && one.starts_with("word-word-"), "{one}");
    assert_ne!(one[one.len() - 8..], other[other.len() - 8..]);
}
