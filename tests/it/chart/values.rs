//! The values of the chart: their schema, their errors and their effect.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use quorate::internal::api::{Kind, Need};
use serde_json::{Value, json};

use super::{CHART, added_flags, helm, objects, pod_spec, template};
use crate::command::quorate;

const IMAGE: &str = "image.repository=\"quorate\"";
/// Everything that is off by default.
const ALL: [&str; 5] = [
    IMAGE,
    "admission={\"enabled\": true}",
    "audit={\"enabled\": true}",
    "monitoring={\"serviceMonitor\": true, \"alerts\": true, \"dashboard\": true}",
    "networkPolicy={\"enabled\": true}",
];

fn read(name: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(CHART).join(name)).unwrap()
}

#[test]
#[ignore = "needs Kubernetes"]
fn helm_lint_finds_nothing() {
    let output = helm(&["lint", "--strict", CHART, "--set", super::IMAGE]).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success() && text.contains("0 chart(s) failed"), "{text}");
}

#[test]
fn the_chart_has_the_version_of_the_program() {
    let chart: Value = serde_saphyr::from_str(&read("Chart.yaml")).unwrap();
    let version = env!("CARGO_PKG_VERSION");
    assert_eq!((&chart["version"], &chart["appVersion"]), (&json!(version), &json!(version)));
}

#[test]
fn the_schema_describes_exactly_the_values() {
    let schema: Value = serde_json::from_str(&read("values.schema.json")).unwrap();
    let values: Value = serde_saphyr::from_str(&read("values.yaml")).unwrap();
    let mut wrong = Vec::new();
    compare("", &values, &schema, &mut wrong);
    let without_default = [".enabled", ".global", ".repair.placeholders.image"];
    assert_eq!(wrong, without_default.map(|path| format!("{path}: not in values.yaml")));
}

/// Finds values without a description, and properties without a value.
fn compare(path: &str, value: &Value, schema: &Value, wrong: &mut Vec<String>) {
    if schema["description"].as_str().is_none_or(str::is_empty) {
        wrong.push(format!("{path}: no description"));
    }
    let (Some(fields), Some(known)) = (value.as_object(), schema["properties"].as_object()) else {
        return;
    };
    let names: BTreeSet<&String> = fields.keys().chain(known.keys()).collect();
    for name in names {
        let path = format!("{path}.{name}");
        match (fields.get(name), known.get(name)) {
            (Some(value), Some(schema)) => compare(&path, value, schema, wrong),
            (None, _) => wrong.push(format!("{path}: not in values.yaml")),
            (_, None) => wrong.push(format!("{path}: not in the schema")),
        }
    }
}

#[test]
#[ignore = "needs Kubernetes"]
fn wrong_values_are_rejected_with_a_helpful_message() {
    let check = |values: &[&str], expected: &str| {
        let output = template(values);
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(!output.status.success(), "{values:?}");
        assert!(error.contains(expected), "{values:?}: {error}");
    };
    check(&[], concat!("docker build --tag REGISTRY/quorate:", env!("CARGO_PKG_VERSION"), " ."));
    check(&[IMAGE, "replica=3"], "'replica' not allowed");
    check(&[IMAGE, "replicas=0"], "at '/replicas': minimum");
    check(&[IMAGE, "logLevel=\"loud\""], "at '/logLevel': value must be one of 'error', 'warn'");
    check(&[IMAGE, "config.profiles=[]"], "at '/config/profiles': minItems");
    check(&[IMAGE, "config.kind=\"SchedulerConfiguration\""], "at '/config': 'not' failed");
    let admission = "admission={\"enabled\": true, \"presets\": [\"nobody\"]}";
    check(
        &[IMAGE, admission],
        "admission.presets: nobody is not a preset whose operator needs this",
    );
    let resources = "customResources={\"presets\": [\"nobody\"]}";
    check(&[IMAGE, resources], "nobody is not a preset that reads custom resources");
    for patience in ["patience=0", "patience=\"1w\"", "patience=\"-5m\""] {
        check(&[IMAGE, patience], "expected a duration such as 5m or 7d, or 0s");
    }
    check(&[IMAGE, "patience=\"999999d\""], "the number is too large");
    check(&[IMAGE, "requiredLevel=\"zone=a\""], "expected the key of a node label");
    check(&[IMAGE, "image.digest=\"latest\""], "at '/image/digest'");
    check(&[IMAGE, "repair.placeholders.image=\"pause:1\""], "--set ownPods.image=pause:1,");
    check(&[IMAGE, "affinity.node={}"], "invalid propertyName 'node'");
    check(&[IMAGE, "holds.namespace=\"a.b\""], "at '/holds/namespace'");
    for taken in ["quorate-system", "default", "kube-public", "quorate-placeholders"] {
        let value = format!("holds.namespace=\"{taken}\"");
        check(&[IMAGE, &value], &format!("holds.namespace: {taken} has another use"));
    }
    for part in ["repair", "admission", "webhook", "evictionGuard", "apiService"] {
        let value = format!("{part}.enabled=true");
        let expected = format!("{part}.enabled cannot be used with shadow.enabled");
        check(&[IMAGE, "shadow.enabled=true", &value], &expected);
    }
}

#[test]
#[ignore = "needs Kubernetes"]
fn a_value_without_an_effect_gets_a_warning_that_names_what_it_needs() {
    let needs = [
        (r#"shadow.schedulers=["other"]"#, "shadow.enabled"),
        (r#"holds.namespace="room""#, "holds.enabled"),
        ("repair.dryRun=true", "repair.enabled"),
        ("repair.evictionsPerHour=0", "repair.enabled"),
        (r#"customResources.presets=["strimzi"]"#, "customResources.enabled"),
        (r#"admission.presets=["vault"]"#, "admission.enabled"),
        ("admission.spread=true", "admission.enabled"),
        (r#"webhook.failurePolicy="Fail""#, "webhook.enabled"),
        (r#"evictionGuard.refusalLimit="5m""#, "evictionGuard.enabled"),
        ("extensions.port=9443", "webhook.enabled"),
        ("extensions.certManager.enabled=true", "webhook.enabled"),
        (r#"audit.schedule="@daily""#, "audit.enabled"),
        (r#"audit.resources={"limits": {"memory": "2Gi"}}"#, "audit.enabled"),
        (r#"https.secretName="own""#, "https.enabled"),
        (r#"https.monitorConfig={"serverName": "quorate"}"#, "https.enabled"),
        (r#"https.monitorTokenSecret="own""#, "https.enabled"),
        (r#"monitoring.runbookBaseUrl="https://wiki.example""#, "monitoring.alerts"),
        (r#"monitoring.labels={"release": "prometheus"}"#, "monitoring.serviceMonitor"),
        ("networkPolicy.apiServerPorts=[443]", "networkPolicy.enabled"),
        (r#"networkPolicy.apiServerCidrs=["10.0.0.0/8"]"#, "networkPolicy.enabled"),
    ];
    let off =
        [IMAGE, "holds.enabled=false", "customResources.enabled=false", "https.enabled=false"];
    let notes = super::notes(&[&off[..], &needs.map(|(value, _)| value)].concat());
    for (value, switch) in needs {
        let (name, _) = value.split_once('=').unwrap();
        assert!(notes.contains(&format!("{name} has no effect without {switch}")), "{notes}");
    }

    // Shadow mode excludes most of the others.
    let switches = needs[1..].iter().map(|(_, switch)| format!("{switch}=true"));
    let on: Vec<String> =
        needs[1..].iter().map(|(value, _)| (*value).to_owned()).chain(switches).collect();
    objects(&on.iter().map(String::as_str).chain([IMAGE]).collect::<Vec<_>>());
}

#[test]
#[ignore = "needs Kubernetes"]
fn digest_affinity_and_extra_arguments_reach_the_pods() {
    let digest = format!("sha256:{}", "0a".repeat(32));
    let extra = ["--seed=7", "--log-level=a=debug,b: [c] #\"d\""];
    let pinned = objects(&[
        IMAGE,
        &format!("image.digest=\"{digest}\""),
        &format!("extraArgs={}", json!(extra)),
        r#"affinity={"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": []}}"#,
    ]);
    let spec = pod_spec(&pinned);
    let version = env!("CARGO_PKG_VERSION");
    assert_eq!(spec["containers"][0]["image"], format!("quorate:{version}@{digest}"));
    assert_eq!(added_flags(&pinned), extra);
    let kinds: Vec<&String> = spec["affinity"].as_object().unwrap().keys().collect();
    assert_eq!(kinds, ["nodeAffinity", "podAntiAffinity"]);

    let own = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": []}});
    assert_eq!(pod_spec(&objects(&[IMAGE, &format!("affinity={own}")]))["affinity"], own);
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_configuration_is_the_shipped_one() {
    let effective = |path: &str| {
        let output = quorate(&["check-config", "--output=json", path]);
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    };
    let objects = objects(&[IMAGE]);
    let config_map = objects.iter().find(|object| object["kind"] == "ConfigMap").unwrap();
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("chart-configuration.yaml");
    fs::write(&path, config_map["data"]["quorate.yaml"].as_str().unwrap()).unwrap();
    assert_eq!(effective(path.to_str().unwrap()), effective("config/quorate.yaml"));
}

#[test]
#[ignore = "needs Kubernetes"]
fn a_changed_configuration_restarts_the_pods() {
    let annotations = |values: &[&str]| {
        let objects = objects(&[&[IMAGE], values].concat());
        let deployment = objects.iter().find(|object| object["kind"] == "Deployment").unwrap();
        deployment["spec"]["template"]["metadata"]["annotations"].clone()
    };
    let first = annotations(&[]);
    assert_eq!(first, annotations(&["replicas=3"]));
    assert_ne!(first, annotations(&["config.podMaxBackoffSeconds=20"]));
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_audit_may_list_exactly_what_it_reads() {
    let objects = objects(&ALL);
    let role = objects.iter().find(|object| {
        object["kind"] == "ClusterRole" && object["metadata"]["name"] == "quorate-audit"
    });
    let mut allowed = BTreeSet::new();
    for rule in role.unwrap()["rules"].as_array().unwrap() {
        assert_eq!(rule["verbs"], json!(["list"]));
        for resource in rule["resources"].as_array().unwrap() {
            allowed.insert((rule["apiGroups"][0].as_str().unwrap(), resource.as_str().unwrap()));
        }
    }
    let read = Kind::WITH_LIST.iter().filter(|kind| kind.need() != Need::Filed);
    let rules = [("", "limitranges"), ("", "resourcequotas")];
    assert_eq!(allowed, read.map(|kind| (kind.group(), kind.plural())).chain(rules).collect());
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_webhooks_can_be_reached_on_eks_and_are_left_alone_by_aks() {
    let webhooks = ["webhook.enabled=true", "evictionGuard.enabled=true"];
    let objects = objects(&[IMAGE, webhooks[0], webhooks[1], "extensions.hostNetwork=true"]);
    assert_eq!(pod_spec(&objects)["hostNetwork"], true);

    let webhooks = objects.iter().filter(|object| object["webhooks"].is_array());
    let marks = webhooks.map(|one| &one["metadata"]["annotations"]["admissions.enforcer/disabled"]);
    assert_eq!(marks.collect::<Vec<_>>(), ["true", "true"]);
}
