//! Follows the patches of `fix` and the policies of `assumptions` for running databases.
//! Afterwards, each member has a node, and no database has lost its check mark.

use std::collections::BTreeSet;
use std::fs;

use quorate::internal::testing::one_in;
use serde_json::{Value, json};

use super::reader::{add, list, marked, policy, text};
use crate::clusters::ZONE;
use crate::clusters::objects::hosts;
use crate::command::{Dump, json, run, saved_list};

pub const SHARD: &str = "clickhouse.altinity.com/shard";

fn databases(report: &Value) -> BTreeSet<String> {
    let name = |it: &Value| format!("{}/{}", text(&it["namespace"]), text(&it["cluster"]));
    list(&report["groups"]).map(name).collect()
}

/// The pod of a Pod or of a controller.
pub fn pod_of(object: &mut Value) -> Option<&mut Value> {
    match text(&object["kind"]) {
        "Pod" => Some(object),
        "StatefulSet" | "ReplicaSet" => object["spec"].get_mut("template"),
        _ => None,
    }
}

/// The policies keep all check marks, and work as written.
pub fn check_policies(name: &str, dump: &Dump) {
    let input = ["--snapshot", &dump.file()];
    let before = json("audit", &input);
    let policies = databases(&before).into_iter().filter_map(|it| policy(&it, &input));
    let with_policies = saved_list(&dump.0.iter().cloned().chain(policies).collect::<Vec<_>>());
    let changed = ["--snapshot", &with_policies];

    // A policy can give a requirement another name.
    assert!(marked(&changed).len() >= marked(&input).len(), "{name}: {with_policies}");
    let faults =
        |report: &Value| list(&report["findings"]).filter(|it| it["kind"] == "policy").count();
    assert!(faults(&json("audit", &changed)) <= faults(&before), "{name}: {with_policies}");
}

/// The field and the value of the rule in a remedy: that of its patch, or at the end of its text.
fn rule(remedy: &Value) -> Option<(&'static str, Value)> {
    let field = text(&remedy["field"]);
    let fields = [
        "topologySpreadConstraints",
        "affinity",
        "affinity.podAntiAffinity",
        "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution",
    ];
    let of_pod = fields.into_iter().find(|it| field.rsplit('.').next() == it.rsplit('.').next())?;
    let step =
        list(&remedy["steps"]).filter(|step| text(&step["text"]).contains(" in the ")).last();
    let mut commands = list(&remedy["steps"])
        .flat_map(|step| list(&step["commands"]).chain(list(&step["hints"])))
        .filter_map(|command| text(command).split_once("--type merge --patch '"));
    let patched = commands.find_map(|(_, patch)| {
        let patch: Value = serde_json::from_str(patch.trim_end_matches('\'')).unwrap();
        patch.pointer(&format!("/{}", field.replace('.', "/"))).cloned()
    });
    let printed = || {
        let (_, value) = text(&step?["text"]).split_once("The value is ")?;
        serde_json::Deserializer::from_str(value).into_iter().next()?.ok()
    };
    Some((of_pod, patched.or_else(printed)?))
}

/// Whether kube-scheduler finds nodes for all pods, if they start anew without their volumes.
fn fit(objects: &[Value], nodes: &[Value]) -> bool {
    let pods = objects.iter().filter(|it| it["kind"] == "Pod").cloned().map(|mut pod| {
        pod["spec"]["nodeName"] = Value::Null;
        pod["spec"]["volumes"] = Value::Null;
        pod["status"] = Value::Null;
        pod
    });
    let input = saved_list(&nodes.iter().cloned().chain(pods).collect::<Vec<_>>());
    run("simulate --compare kube-scheduler --fail-on pending", &[&input]).code == 0
}

/// Gives each rule that `fix` prints to the pods that it selects. Returns the number of rules.
fn check_patches(name: &str, dump: &Dump) -> usize {
    let input = ["--snapshot", &dump.file()];
    let fixes = databases(&json("audit", &input)).into_iter();
    let fixes: Vec<Value> =
        fixes.map(|database| json(&format!("fix {database}"), &input)).collect();
    let remedies = fixes.iter().flat_map(|it| list(&it["changes"]));
    let rules: Vec<_> = remedies.filter_map(|it| rule(&it["finding"]["remedy"])).collect();
    let nodes: Vec<Value> = dump.0.iter().filter(|it| it["kind"] == "Node").cloned().collect();

    for (field, value) in &rules {
        let rule = value.to_string();
        let (_, selector) = rule.split_once(r#""matchLabels":"#).unwrap();
        let labels: Value =
            serde_json::from_str(&selector[..=selector.find('}').unwrap()]).unwrap();
        let mut patched = dump.0.clone();
        let is_selected = |pod: &&mut Value| {
            let mut labels = labels.as_object().unwrap().iter();
            labels.all(|(key, value)| pod["metadata"]["labels"][key] == *value)
        };
        let pods = patched.iter_mut().filter_map(pod_of).filter(is_selected);
        let changed = pods.map(|pod| add(&mut pod["spec"], field, value)).count();

        assert!(changed > 1, "{name}: {rule}");
        assert!(
            marked(&input).is_subset(&marked(&["--snapshot", &saved_list(&patched)])),
            "{name}"
        );
        assert!(fit(&patched, &nodes) || !fit(&dump.0, &nodes), "{name}: {rule}");
        // Such a rule is printed only for a cluster that has zones, and says that members wait.
        let needs_zones = rule.contains("DoNotSchedule") && rule.contains(ZONE);
        let three = hosts(3);
        assert!(needs_zones || fit(&patched, &three) || !fit(&dump.0, &three), "{name}: {rule}");
    }
    rules.len()
}

#[test]
#[ignore = "needs more time"]
fn the_patch_for_etcd_leaves_each_member_a_node() {
    assert_eq!(check_patches("etcd", &Dump::of("advice/etcd-in-two-zones")), 1);
}

#[test]
#[ignore = "needs more time"]
fn the_patch_for_clickhouse_leaves_each_member_a_node() {
    assert_eq!(check_patches("ClickHouse", &Dump::of("advice/clickhouse-shards")), 2);
}

#[test]
#[ignore = "needs many seeds"]
fn the_patches_and_policies_for_all_recorded_databases_do_no_harm() {
    let folders = ["advice", "cases", "operators", "upgrades"].into_iter();
    let entries = folders.flat_map(|it| fs::read_dir(format!("tests/data/{it}")).unwrap());
    let paths = entries.map(|it| it.unwrap().path());
    let paths = paths.map(|path| if path.is_dir() { path.join("dump.json") } else { path });
    let mut rules = 0;
    let sample = one_in(5);
    for path in sample.of(BTreeSet::from_iter(paths.filter(|path| path.exists()))) {
        let Some(name) = path.to_str().unwrap().strip_suffix(".json") else { continue };
        let dump = Dump::of(name.trim_start_matches("tests/data/"));
        if dump.0.iter().any(|it| it["kind"] == "Node") {
            check_policies(name, &dump);
            rules += check_patches(name, &dump);
        }
    }
    assert!(rules >= sample.share(8), "{rules}");
}

#[test]
fn a_preference_comes_with_the_two_stronger_choices() {
    for command in ["fix shop/sessions", "fix shop/sessions --commands"] {
        Dump::of("advice/etcd-in-two-zones")
            .ask(command)
            .says("rule is soft")
            .says("whenUnsatisfiable: DoNotSchedule")
            .says("schedulerName: quorate");
    }
    Dump::of("reports/nats-together").ask("fix events/bus").omits("rule is soft");
}

#[test]
fn all_shards_of_a_template_get_the_same_constraint() {
    let input = ["--snapshot", "tests/data/advice/clickhouse-shards.json"];
    let fix = json("fix db/ch", &input);
    let rules = list(&fix["changes"]).filter_map(|it| rule(&it["finding"]["remedy"]));
    let [(_, first), (_, second)] = &rules.collect::<Vec<_>>()[..] else { panic!("{fix:#}") };

    assert_eq!(first, second);
    assert_eq!(first[0]["matchLabelKeys"], json!(["clickhouse.altinity.com/cluster", SHARD]));
    assert_eq!(first[0]["labelSelector"]["matchLabels"][SHARD], Value::Null);
}
