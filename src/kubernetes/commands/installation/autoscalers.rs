//! The signs of node autoscalers in a cluster, and the flags of Cluster Autoscaler.

use std::collections::BTreeSet;

use jiff::SignedDuration;
use kube::Client;
use serde_json::Value;

use super::flags::Flags;
use super::list_if_allowed;
use super::samples::placeholder_settings;
use crate::api::Pod;
use crate::api::autoscaler::{STATUS_NAME, STATUS_NAMESPACE, is_program, runs_program};
use crate::api::node_pool::{MAX_SIZE, POOL_LABEL};
use crate::groups::ResourceKind;
use crate::kubernetes::discovery;
use crate::kubernetes::untyped::items;
use crate::model::is_dns_subdomain;

const PRIORITY_CLASSES: &str = "/apis/scheduling.k8s.io/v1/priorityclasses";
/// The priority that the chart gives to placeholders and anchors.
const CHART_PRIORITY: i64 = -1;
const DEFAULT_PRIORITY_CUTOFF: i64 = -10;
/// Each pod costs a request.
const PODS_READ_MAX: usize = 8;

#[derive(Debug, Default)]
pub(crate) struct Autoscalers {
    pub(crate) pods: Vec<AutoscalerPod>,
    /// Whether Cluster Autoscaler has a status in its default place; none if that is unknown.
    pub(crate) has_status: Option<bool>,
    /// Only those count that Cluster Autoscaler may scale.
    pub(crate) has_machine_deployments: bool,
    pub(crate) has_node_pools: bool,
    /// The NodePools that have a `terminationGracePeriod`, or a NodeClaim with one.
    pub(crate) with_grace_period: BTreeSet<String>,
    /// None if the installed scheduler creates no placeholders and anchors.
    pub(crate) placeholder_priority: Option<i64>,
}

/// A pod of Cluster Autoscaler.
#[derive(Debug)]
pub(crate) struct AutoscalerPod {
    /// `namespace/name`
    pub(crate) name: String,
    pub(crate) priority_cutoff: i64,
    /// Empty if it sees the pods of all schedulers.
    pub(crate) scheduler_names: Vec<String>,
    pub(crate) new_pod_delay: SignedDuration,
    pub(crate) writes_status: bool,
    /// `namespace/name` of its status, unless that is the default.
    pub(crate) other_status: Option<String>,
}

impl Autoscalers {
    /// `scheduler` is a pod of Quorate that schedules. What cannot be read is left out, so that a
    /// broken autoscaler does not hide the other checks.
    pub(super) async fn read(client: &Client, scheduler: Option<&Value>, pods: &[Pod]) -> Self {
        let config_maps = format!("/api/v1/namespaces/{STATUS_NAMESPACE}/configmaps");
        let status = named(client, &config_maps, STATUS_NAME).await;
        let mut found = Self {
            has_status: status.map(|maps| !maps.is_empty()),
            placeholder_priority: placeholder_priority(client, scheduler).await,
            ..Self::default()
        };

        // A decoded pod has lost its flags.
        for pod in pods.iter().filter(|pod| runs_program(pod)).take(PODS_READ_MAX) {
            let path = format!("/api/v1/namespaces/{}/pods", pod.metadata.namespace);
            let whole = named(client, &path, &pod.metadata.name).await.unwrap_or_default();
            found.pods.extend(whole.iter().filter_map(AutoscalerPod::of));
        }

        let [deployments, pools, claims, _] = ResourceKind::of_autoscalers();
        let kinds = [deployments, pools, claims].into();
        for served in discovery::find(client, &kinds).await.unwrap_or_default().served {
            for pool in list(client, &served.path).await.unwrap_or_default() {
                let is_scaled = pool["metadata"]["annotations"][MAX_SIZE].is_string();
                found.has_machine_deployments |= is_scaled;
                found.has_node_pools |= pool["kind"] == "NodePool";
                found.with_grace_period.extend(pool_with_grace_period(&pool).map(str::to_owned));
            }
        }
        found
    }
}

impl AutoscalerPod {
    pub(crate) fn of(pod: &Value) -> Option<Self> {
        let container = items(&pod["spec"]["containers"]).find(|container| {
            let text = |field| container[field].as_str().unwrap_or_default();
            is_program(text("name"), text("image"))
        })?;
        let flags = Flags::of_container(container);
        let last = |flag: &'static str| literal_values(&flags, flag).pop();

        let cutoff = last("--expendable-pods-priority-cutoff").and_then(|text| text.parse().ok());
        let delay: Option<SignedDuration> =
            last("--new-pod-scale-up-delay").and_then(|text| text.parse().ok());
        let lists = literal_values(&flags, "--allowed-scheduler-names");
        let names = lists.into_iter().flat_map(|names| names.split_terminator(','));
        let writes = last("--write-status-configmap").unwrap_or_default().to_lowercase();
        let status = [
            last("--namespace").unwrap_or(STATUS_NAMESPACE),
            last("--status-config-map-name").unwrap_or(STATUS_NAME),
        ];
        let metadata = &pod["metadata"];
        Some(Self {
            name: format!("{}/{}", metadata["namespace"].as_str()?, metadata["name"].as_str()?),
            priority_cutoff: cutoff.unwrap_or(DEFAULT_PRIORITY_CUTOFF),
            scheduler_names: names.map(str::to_owned).collect(),
            new_pod_delay: delay.unwrap_or(SignedDuration::ZERO),
            writes_status: !matches!(writes.as_str(), "false" | "f" | "0"),
            other_status: (status != [STATUS_NAMESPACE, STATUS_NAME]).then(|| status.join("/")),
        })
    }
}

/// EKS Auto Mode sets the period only on the NodeClaims.
fn pool_with_grace_period(object: &Value) -> Option<&str> {
    let specs = [&object["spec"], &object["spec"]["template"]["spec"]];
    specs.iter().find(|spec| spec["terminationGracePeriod"].is_string())?;
    object["metadata"]["labels"][POOL_LABEL].as_str().or(object["metadata"]["name"].as_str())
}

/// Empty if a value refers to an environment variable, which only the kubelet resolves.
fn literal_values<'a>(flags: &Flags<'a>, flag: &str) -> Vec<&'a str> {
    let values: Vec<&'a str> = flags.values(flag).collect();
    if values.iter().any(|value| value.contains("$(")) { Vec::new() } else { values }
}

async fn placeholder_priority(client: &Client, scheduler: Option<&Value>) -> Option<i64> {
    let Some(scheduler) = scheduler else { return Some(CHART_PRIORITY) };
    let class = placeholder_settings(&Flags::of(scheduler))?.priority_class;
    if class.is_empty() {
        return Some(0);
    }
    let classes = named(client, PRIORITY_CLASSES, &class).await.unwrap_or_default();
    Some(classes.first().and_then(|class| class["value"].as_i64()).unwrap_or(CHART_PRIORITY))
}

async fn named(client: &Client, path: &str, name: &str) -> Option<Vec<Value>> {
    if !is_dns_subdomain(name) {
        return None;
    }
    list(client, &format!("{path}?fieldSelector=metadata.name%3D{name}")).await
}

async fn list(client: &Client, path: &str) -> Option<Vec<Value>> {
    list_if_allowed(client, path).await.ok().flatten()
}
