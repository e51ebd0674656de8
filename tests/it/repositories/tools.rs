//! The resources by which Flux and Argo CD deploy folders. Each function also returns the fields of
//! a kustomization that has the same effect, so that the real Kustomize can be the judge.

use serde_json::{Value, json};

/// `kustomize` has a `namespace`, and may have a `namePrefix`.
pub fn flux(paths: &[String], kustomize: &Value) -> (Vec<Value>, Value) {
    let resources = paths.iter().map(|path| {
        let spec = json!({"path": format!("./{path}/"), "targetNamespace": kustomize["namespace"],
            "namePrefix": kustomize["namePrefix"]});
        json!({"apiVersion": "kustomize.toolkit.fluxcd.io/v1", "kind": "Kustomization",
            "metadata": {"name": path.replace('/', "-")}, "spec": spec})
    });
    (resources.collect(), kustomize.clone())
}

pub fn argo(
    paths: &[String],
    kustomize: &Value,
    namespace: &str,
    is_set: bool,
) -> (Vec<Value>, Value) {
    let sources = paths.iter().map(|it| json!({"path": format!("{it}/"), "kustomize": kustomize}));
    let mut spec = json!({"destination": {"namespace": namespace}});
    match &*Vec::from_iter(sources) {
        [source] => spec["source"] = source.clone(),
        sources => spec["sources"] = sources.into(),
    }
    if is_set {
        spec["destination"]["namespace"] = "{{ .team }}".into();
        let generator = json!({"list": {"elements": [{"team": namespace}]}});
        spec = json!({"goTemplate": true, "generators": [generator], "template": {"spec": spec}});
    }
    let kind = if is_set { "ApplicationSet" } else { "Application" };
    let resource = json!({"apiVersion": "argoproj.io/v1alpha1", "kind": kind,
        "metadata": {"name": paths[0]}, "spec": spec});

    let default = json!({"apiVersion": "builtin", "kind": "NamespaceTransformer",
        "metadata": {"name": "default", "namespace": namespace}, "unsetOnly": true,
        "fieldSpecs": [{"path": "metadata/namespace", "create": true}]});
    let mut fields = kustomize.clone();
    fields["transformers"] = json!([serde_saphyr::to_string(&default).unwrap()]);
    (vec![resource], fields)
}
