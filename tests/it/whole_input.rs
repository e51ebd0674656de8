//! A success means that all was read: no object that can change the verdict is lost on the way.

use serde_json::{Value, json};

use crate::clusters::yaml::{members, three_zones};
use crate::command::{refused, run, saved, saved_as, saved_folder};

const VERSION: &str = "quorate.dev/v1alpha1";
const SET: &str = "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: a}\n\
                   spec: {template: {spec: {containers: [{name: a, image: etcd}]}}}\n";

fn safe_cluster() -> String {
    three_zones() + &members(&["a1", "b1", "c1"])
}

/// Two of the three members share a feed.
fn feed(padding_bytes: usize) -> Value {
    json!({
        "apiVersion": VERSION, "kind": "Infrastructure",
        "metadata": {"name": "hall", "annotations": {"note": "a".repeat(padding_bytes)}},
        "domains": [{"name": "feed"}], "hosts": [{"nodes": ["a1", "b1"], "on": ["feed"]}],
    })
}

#[test]
fn the_size_of_a_file_does_not_decide_its_kind() {
    let dump = saved(&safe_cluster());
    run("audit", &[&dump]).exits(0);
    let long = feed(70_000);
    for text in [long.to_string(), format!("{long:#}"), serde_saphyr::to_string(&long).unwrap()] {
        assert!(text.len() > 64 << 10);
        run("audit", &[&dump, &saved(&text)]).exits(1).says("feed");
    }

    let comments = "# A long comment.\n".repeat(4_000);
    for (text, kind) in [
        (format!("apiVersion: {VERSION}\nkind: Timeline\n"), "a Timeline"),
        (format!("apiVersion: {VERSION}\nkind: SchedulerConfiguration\n"), "a SchedulerConf"),
        ("name: own\nparts: []\n".to_owned(), "a preset"),
    ] {
        refused("replay", &[&saved(&format!("{comments}{text}"))]).says(kind);
    }
}

#[test]
#[ignore = "needs more time"]
fn an_object_of_quorate_in_a_named_file_is_used_or_an_error() {
    let own = |kind: &str| format!("apiVersion: {VERSION}\nkind: {kind}\n");
    for (object, expected) in [
        (feed(0).to_string(), "with --infrastructure"),
        (json!({"kind": "List", "items": [feed(0)]}).to_string(), "items[0]: kind Infrastructure"),
        (own("infrastructure"), "expected Infrastructure"),
        ("kind: Infrastructure\n".to_owned(), "with --infrastructure"),
        (own("Timeline"), "with --timeline"),
        (own("SchedulerConfiguration"), "with --config"),
        (own("PlacementPolcy"), "expected PlacementPolicy"),
        (own("Feeds"), "no such kind"),
        (own("Infrastructure") + "hosts: []\nhosts: []\n", "duplicate key"),
        (own("DumpInfo") + "forbidden: nodes\n", "forbidden: expected a list"),
        (format!("apiVersion: {VERSION}\nhosts: []\n"), "kind is missing"),
        ("name: own\nparts: []\n".to_owned(), "kind is missing"),
    ] {
        for others in [&safe_cluster(), SET] {
            refused("audit", &[&saved(&format!("{others}---\n{object}"))]).says(expected);
        }
    }
}

#[test]
fn a_large_list_does_not_hide_an_object_of_quorate() {
    let filler =
        json!({"apiVersion": "v1", "kind": "ConfigMap", "data": {"a": "a".repeat(600_000)}});
    let list = json!({"apiVersion": "v1", "items": [filler, filler, feed(0)], "kind": "List"});
    let files = [saved(&safe_cluster()), saved(&format!("{list:#}"))];
    refused("audit", &[&files[0], &files[1]]).says("items[2]: kind Infrastructure");
}

#[test]
fn a_folder_and_other_groups_can_have_such_kinds() {
    let folder = saved_folder(&[("a.yaml", SET), ("feed.json", &feed(0).to_string())]);
    run("audit", &[&folder]).warns("ignored kind Infrastructure");
    let of_openshift = "apiVersion: config.openshift.io/v1\nkind: Infrastructure\n";
    let others = format!("{}---\n{of_openshift}---\nkind: Role\n", safe_cluster());
    run("audit", &[&saved(&others)]).exits(0);
}

#[test]
fn a_manifest_of_a_folder_that_is_cut_off_or_no_text_is_an_error() {
    let check = |name: &str, content: &[u8], expected: &str| {
        let folder = saved_folder(&[("a.yaml", SET)]);
        saved_as(&format!("folder/{name}"), content);
        refused("audit", &[&folder]).says(name).says(expected);
    };
    check("b.json", br#"{"apiVersion": "apps/v1", "kind": "StatefulSet", "meta"#, "EOF");
    check("b.json", br#"{"kind": "Cluster", "meta"#, "EOF");
    let comments = "# A long comment.\n".repeat(1_000);
    check("b.yaml", &[comments.as_bytes(), b"# caf\xe9\n", SET.as_bytes()].concat(), "not UTF-8");
}

#[test]
fn a_broken_manifest_whose_kind_is_not_known_is_not_judged() {
    let broken = r#"{"apiVersion": "apps/v1", "kind": "StatefulSet", "a": ]}"#;
    let folder = saved_folder(&[("a.yaml", SET), ("b.json", broken)]);
    run("audit --fail-on unknown", &[&folder]).exits(1).says("b.json");
}

#[test]
fn objects_that_were_appended_in_another_encoding_are_an_error() {
    let orders: [fn(u16) -> [u8; 2]; 2] = [u16::to_le_bytes, u16::to_be_bytes];
    for (order, gap) in itertools::iproduct!(orders, ["\n---\n", "\n\n---\n"]) {
        let first = format!("\u{feff}{SET}# The end");
        let mut bytes = Vec::from_iter(first.encode_utf16().flat_map(order));
        bytes.extend(format!("{gap}{SET}").bytes());
        bytes.resize(bytes.len().next_multiple_of(2), b'\n');
        let folder = saved_folder(&[]);
        for path in [&saved_as("folder/a.yaml", bytes), &folder] {
            refused("audit", &[path]).says("appended to UTF-16");
        }
    }
}
