//! The resources of Flux and Argo CD that stand for a chart, and whether the input has their pods.
//!
//! Tools such as flux-local print a HelmRelease beside what it renders to. Calling it unrendered
//! would send the user back to the same tool.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::applications::Applications;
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
/// The labels in which charts name their release.
const RELEASE_LABELS: [&str; 2] = ["app.kubernetes.io/instance", "release"];

pub(super) struct Release {
    pub name: String,
    pub place: Place,
    pub renderer: Renderer,
    /// The namespace of its objects. Empty if it is not known.
    namespace: String,
    /// The name that Helm gets for it.
    release: String,
    /// Empty if it is not known.
    chart: String,
    spec: Value,
    /// The real path of its file.
    file: PathBuf,
}

/// A workload that Helm has written.
struct Rendered {
    /// Many charts leave it empty, for the tool that applies them.
    namespace: String,
    labels: Value,
}

#[derive(Default)]
pub(super) struct Releases {
    all: Vec<Release>,
    rendered: Vec<Rendered>,
}

impl Releases {
    /// `has_pods` is whether the object is a workload or a database.
    pub(super) fn add(
        &mut self,
        group: &str,
        object: &Value,
        has_pods: bool,
        (file, place): (&Path, &Place),
    ) {
        let [meta, spec] = [&object["metadata"], &object["spec"]];
        if has_pods && (place.source.is_some() || is_rendered_by_helm(object)) {
            let namespace = text(&meta["namespace"]).to_owned();
            self.rendered.push(Rendered { namespace, labels: meta["labels"].clone() });
        }
        let kind = KINDS.iter().find(|it| it.0 == group && object["kind"] == it.1);
        let Some((.., renderer)) = kind else { return };
        let either =
            |values: [&Value; 2]| values.into_iter().find_map(Value::as_str).map(str::to_owned);
        let name = text(&meta["name"]).to_owned();
        let named = either([&spec["releaseName"], &spec["source"]["helm"]["releaseName"]]);
        let prefixed = spec["targetNamespace"].as_str().map(|target| format!("{target}-{name}"));
        // flux-local ignores both of these.
        let release = if is_rendered(object) { None } else { named.or(prefixed) };
        let target = either([&spec["targetNamespace"], &spec["destination"]["namespace"]]);
        let chart = either([&spec["chart"]["spec"]["chart"], &spec["source"]["chart"]]);
        self.all.push(Release {
            place: place.clone(),
            renderer: *renderer,
            namespace: target.unwrap_or_else(|| text(&meta["namespace"]).to_owned()),
            release: release.unwrap_or_else(|| name.clone()),
            chart: chart.unwrap_or_default().rsplit('/').next().unwrap_or_default().to_owned(),
            spec: spec.clone(),
            file: file.to_owned(),
            name,
        });
    }

    /// With several sources, or with copies that differ, no pod shows that all of it is rendered.
    pub(super) fn unrendered(&self, applications: &Applications) -> Vec<&Release> {
        let mut first = BTreeMap::new();
        let mut differing = BTreeSet::new();
        for Release { name, namespace, spec, .. } in &self.all {
            if *first.entry([name, namespace]).or_insert(spec) != spec {
                differing.insert([name, namespace]);
            }
        }
        let open = self.all.iter().filter(|it| !applications.is_read(&it.file, &it.spec));
        let open = open.filter(|release| {
            !self.rendered.iter().any(|workload| release.has(workload))
                || release.spec["sources"].is_array()
                || differing.contains(&[&release.name, &release.namespace])
        });
        open.collect()
    }
}

impl Release {
    fn has(&self, Rendered { namespace, labels }: &Rendered) -> bool {
        let chart = labels["helm.sh/chart"].as_str().unwrap_or(&self.chart);
        let is_named = RELEASE_LABELS.iter().any(|key| labels[key] == *self.release);
        (namespace.is_empty() || *namespace == self.namespace)
            && (labels["helm.toolkit.fluxcd.io/name"] == *self.name
                || (is_named && chart.starts_with(&self.chart)))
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
