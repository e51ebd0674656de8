//! The resources of Flux and Argo CD that stand for a chart, and whether the input has their pods.
//!
//! Tools such as flux-local print a HelmRelease beside what it renders to. Calling it unrendered
//! would send the user back to the same tool.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::api::decode::Renderer;
use crate::api::operators::text;
use crate::model::Place;

/// The groups and kinds of the resources that stand for a chart or an application.
const KINDS: [(&str, &str, Renderer); 5] = [
    ("argoproj.io", "Application", Renderer::ArgoCd),
    ("argoproj.io", "ApplicationSet", Renderer::ArgoCd),
    ("helm.cattle.io", "HelmChart", Renderer::Helm),
    ("helm.toolkit.fluxcd.io", "HelmRelease", Renderer::Flux),
    ("template.openshift.io", "Template", Renderer::OpenShift),
];
/// The labels in which charts and Flux name the release of an object.
const RELEASE_LABELS: [&str; 3] =
    ["app.kubernetes.io/instance", "helm.toolkit.fluxcd.io/name", "release"];

pub(super) struct Release {
    pub name: String,
    pub place: Place,
    pub renderer: Renderer,
    /// The namespace of its objects. Empty if it is not known.
    namespace: String,
    /// The names that its objects can have in one of the `RELEASE_LABELS`.
    labels: [String; 3],
}

#[derive(Default)]
pub(super) struct Releases {
    all: Vec<Release>,
    /// The namespace and the release of each workload that Helm has rendered.
    rendered: BTreeSet<(String, String)>,
}

impl Releases {
    /// `has_pods` is whether the object is a workload or a database.
    pub(super) fn add(&mut self, group: &str, object: &Value, has_pods: bool, place: &Place) {
        let [meta, spec] = [&object["metadata"], &object["spec"]];
        if has_pods && (place.source.is_some() || is_rendered_by_helm(object)) {
            let names = RELEASE_LABELS.iter().filter_map(|key| meta["labels"][key].as_str());
            self.rendered.extend(names.map(|it| (text(&meta["namespace"]).into(), it.into())));
        }
        let kind = KINDS.iter().find(|it| it.0 == group && object["kind"] == it.1);
        let Some((.., renderer)) = kind else { return };
        let name = text(&meta["name"]);
        let targets = [&spec["targetNamespace"], &spec["destination"]["namespace"]];
        let target = targets.into_iter().find_map(Value::as_str);
        let named = [&spec["releaseName"], &spec["source"]["helm"]["releaseName"]];
        let named = named.into_iter().find_map(Value::as_str).unwrap_or(name);
        self.all.push(Release {
            name: name.to_owned(),
            place: place.clone(),
            renderer: *renderer,
            namespace: target.unwrap_or(text(&meta["namespace"])).to_owned(),
            labels: [name.into(), named.into(), format!("{}-{name}", target.unwrap_or_default())],
        });
    }

    pub(super) fn unrendered(&self) -> impl Iterator<Item = &Release> {
        self.all.iter().filter(|release| {
            // Many charts leave the namespace to the tool that applies them.
            let has = |name: &String| {
                let has =
                    |namespace: &str| self.rendered.contains(&(namespace.into(), name.into()));
                has(&release.namespace) || has("")
            };
            !release.labels.iter().any(has)
        })
    }
}

/// Whether a tool for Flux has written this object, and so has applied the patches to it.
pub(super) fn is_rendered(object: &Value) -> bool {
    object["metadata"]["labels"]["kustomize.toolkit.fluxcd.io/name"].is_string()
        || is_rendered_by_helm(object)
}

/// Users put `app.kubernetes.io/instance` on their own objects too, so that label proves nothing.
fn is_rendered_by_helm(object: &Value) -> bool {
    let labels = &object["metadata"]["labels"];
    labels["app.kubernetes.io/managed-by"] == "Helm"
        || labels["heritage"] == "Helm"
        || labels["helm.sh/chart"].is_string()
        || labels["helm.toolkit.fluxcd.io/name"].is_string()
}
