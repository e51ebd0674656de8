//! `quorate crds`: prints the CustomResourceDefinitions of Quorate.

use std::process::ExitCode;

use super::print;

/// PlacementPolicy, ClusterPlacementPolicy and Move.
pub(super) const CRDS: [&str; 3] = [
    include_str!("../../deploy/chart/crds/placementpolicies.yaml"),
    include_str!("../../deploy/chart/crds/clusterplacementpolicies.yaml"),
    include_str!("../../deploy/chart/crds/moves.yaml"),
];

pub(crate) fn run() -> anyhow::Result<ExitCode> {
    print(&CRDS.join("---\n"))?;
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::{Value, json};

    use super::*;
    use crate::api::policy::{
        DegradedLevel, LabelValue, PlacementPolicyStatus, PolicyCondition, PolicyKeys, RoleLabel,
        WorstGroup,
    };
    use crate::api::{
        DisplacedPod, LevelRule, MovePhase, MoveSpec, MoveStatus, Object, PlacementPolicy,
        PlacementPolicySpec, Preemption, Primaries,
    };
    use crate::groups::{LEVELS_MAX, MEMBERS_MAX, Rule};
    use crate::model::LabelSelector;

    /// A definition, and the schemas of its fields.
    fn schema(text: &str) -> (Value, Value) {
        let crd: Value = serde_saphyr::from_str(text).unwrap();
        let schema = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"].clone();
        (crd, schema["properties"].clone())
    }

    /// Those of the two kinds of policy.
    fn schemas() -> Vec<(Value, Value)> {
        CRDS[..2].iter().copied().map(schema).collect()
    }

    /// A value with all fields of the Rust type. If a field is added, it must be added here to
    /// compile.
    fn full_spec() -> Value {
        let selector = LabelSelector {
            match_labels: [("app".into(), "db".into())].into(),
            match_expressions: serde_json::from_value(json!([
                {"key": "tier", "operator": "In", "values": ["data"]},
            ]))
            .unwrap(),
        };
        let text = || Some("x".into());
        let spec = PlacementPolicySpec {
            selector: selector.clone(),
            namespace_selector: Some(selector.clone()),
            keys: PolicyKeys {
                cluster: text(),
                part: vec!["x".into()],
                member: text(),
                rack: text(),
            },
            role: Some(RoleLabel { key: "x".into(), primary: vec!["x".into()] }),
            initial_primary: text(),
            initial_primary_label: Some(LabelValue { key: "x".into(), value: "x".into() }),
            voters: Some(selector.clone()),
            rule: text(),
            replication_factor: Some(3),
            needed: Some(2),
            desired_size: Some(3),
            levels: vec![LevelRule::default()],
            max_members: Some(1),
            primaries: Some(Primaries::Ignore),
            scatter_width: Some(1),
            patience: text(),
            preemption: Some(Preemption::Allow),
            repair: Some(crate::api::RepairPolicy::Disabled),
            requirements: vec![crate::api::policy::PolicyRequirement {
                name: "x".into(),
                selector: Some(selector),
                pods: vec!["x".into()],
                rule: text(),
                replication_factor: Some(3),
                needed: Some(2),
                outage: text(),
            }],
            depends_on: vec![crate::api::policy::PolicyDependency {
                name: "x".into(),
                namespace: text(),
            }],
            copies_apart_by: text(),
        };
        serde_json::to_value(spec).unwrap()
    }

    fn full_status() -> Value {
        let status = PlacementPolicyStatus {
            observed_generation: 1,
            groups: 1,
            members: 1,
            tolerant: 1,
            at_risk: 1,
            degraded: vec![DegradedLevel { group: "x".into(), level: "x".into() }],
            worst: vec![WorstGroup {
                group: "x".into(),
                size: 1,
                tolerance: 1,
                level: "x".into(),
                lost_by: vec!["x".into()],
            }],
            conditions: vec![PolicyCondition {
                type_: "x".into(),
                status: "x".into(),
                reason: "x".into(),
                message: "x".into(),
                observed_generation: 1,
                last_transition_time: Some(jiff::Timestamp::UNIX_EPOCH),
            }],
        };
        serde_json::to_value(status).unwrap()
    }

    /// The fields that differ between a value and its schema.
    fn differences(path: &str, value: &Value, schema: &Value) -> Vec<String> {
        let expected = match value {
            Value::Object(_) => "object",
            Value::Array(_) => "array",
            Value::Number(_) => "integer",
            _ => "string",
        };
        if schema["type"] != expected {
            return vec![format!("{path}: {} in the schema, {expected} here", schema["type"])];
        }
        match value {
            Value::Object(fields) if schema["properties"].is_object() => {
                let known = schema["properties"].as_object().unwrap();
                let names: BTreeSet<&String> = known.keys().chain(fields.keys()).collect();
                let both = names.into_iter().flat_map(|name| {
                    let inner = format!("{path}.{name}");
                    match (fields.get(name), known.get(name)) {
                        (Some(field), Some(schema)) => differences(&inner, field, schema),
                        (None, _) => vec![format!("{inner}: only in the schema")],
                        (_, None) => vec![format!("{inner}: not in the schema")],
                    }
                });
                both.collect()
            }
            Value::Array(items) => differences(&format!("{path}[]"), &items[0], &schema["items"]),
            _ => Vec::new(),
        }
    }

    #[test]
    fn the_schemas_have_exactly_the_fields_of_the_types() {
        for (crd, schema) in schemas() {
            let kind = &crd["spec"]["names"]["kind"];
            let spec = differences("spec", &full_spec(), &schema["spec"]);
            assert_eq!(spec, [""; 0], "{kind}");
            let status = differences("status", &full_status(), &schema["status"]);
            assert_eq!(status, [""; 0], "{kind}");
        }
        let (_, schema) = schemas().remove(0);
        let mut other = full_spec();
        other["levels"][0]["fast"] = json!(true);
        other["rule"] = json!(7);
        other.as_object_mut().unwrap().remove("needed");
        let found = differences("spec", &other, &schema["spec"]);
        assert_eq!(
            found,
            [
                "spec.levels[].fast: not in the schema",
                "spec.needed: only in the schema",
                "spec.rule: \"string\" in the schema, integer here",
            ]
        );
    }

    #[test]
    fn the_schema_of_a_move_has_exactly_the_fields_and_phases_of_the_type() {
        let (_, schema) = schema(CRDS[2]);
        let spec = MoveSpec {
            kind: "swap".into(),
            partner: "other".into(),
            needs_person: vec!["primary".into()],
            database: "x".into(),
            pod: "x".into(),
            pod_uid: "x".into(),
            from: "x".into(),
            to: "x".into(),
            displaced: vec![DisplacedPod::default()],
        };
        let status = MoveStatus { phase: MovePhase::Failed, message: "x".into() };
        assert_eq!(differences("spec", &json!(spec), &schema["spec"]), [""; 0]);
        assert_eq!(differences("status", &json!(status), &schema["status"]), [""; 0]);

        // The error for an unknown phase lists all phases of the type.
        let error = serde_json::from_value::<MovePhase>(json!("x")).unwrap_err().to_string();
        let phases: Vec<&str> = error.split('`').skip(3).step_by(2).collect();
        assert_eq!(schema["status"]["properties"]["phase"]["enum"], json!(phases));
    }

    #[test]
    fn the_defaults_can_have_only_patience_and_levels() {
        let spec = &schemas()[1].1["spec"];
        let rule = spec["x-kubernetes-validations"][0]["rule"].as_str().unwrap();
        let fields = spec["properties"].as_object().unwrap().keys();
        let mut allowed: Vec<_> =
            fields.filter(|field| !rule.contains(&format!("has(self.{field})"))).collect();
        allowed.sort();
        assert_eq!(allowed, ["levels", "patience"]);
    }

    #[test]
    fn the_schemas_have_the_limits_and_names_of_the_program() {
        for (crd, schema) in schemas() {
            assert_eq!(crd["spec"]["group"], PlacementPolicy::GROUP);
            let spec = &schema["spec"]["properties"];
            assert_eq!(spec["levels"]["maxItems"], LEVELS_MAX);
            for number in ["desiredSize", "maxMembers", "scatterWidth"] {
                let limits = (&spec[number]["minimum"], &spec[number]["maximum"]);
                assert_eq!(limits, (&json!(1), &json!(MEMBERS_MAX)), "{number}");
            }
            use crate::analysis::policy_status::{DEGRADED_MAX, LOST_BY_MAX, WORST_MAX};
            let status = &schema["status"]["properties"];
            assert_eq!(status["degraded"]["maxItems"], DEGRADED_MAX);
            assert_eq!(status["worst"]["maxItems"], WORST_MAX);
            let lost_by = &status["worst"]["items"]["properties"]["lostBy"];
            assert_eq!(lost_by["maxItems"], LOST_BY_MAX);
            let copies = Rule::Copies { factor: 3, needed: 2 };
            let rules =
                [Rule::Majority, Rule::Promotion, copies, Rule::MastersMajority, Rule::Untolerant];
            let names = rules.map(|rule| match serde_json::to_value(rule).unwrap() {
                Value::Object(fields) => json!(fields.keys().next().unwrap()),
                name => name,
            });
            let (current, former) = spec["rule"]["enum"].as_array().unwrap().split_at(names.len());
            assert_eq!(current, names);
            assert_eq!(former, [json!("nMinusOne"), json!("replicationFactor")]);
        }
        let scopes = schemas().into_iter().map(|(crd, _)| crd["spec"]["scope"].clone());
        assert_eq!(scopes.collect::<Vec<_>>(), ["Namespaced", "Cluster"]);
        let [own, cluster] = [0, 1].map(|at| schemas()[at].1["spec"]["properties"].clone());
        for (name, field) in own.as_object().unwrap() {
            assert!(name == "namespaceSelector" || *field == cluster[name], "{name}");
        }
    }
}
