//! Reads `experiment.yaml`: a cluster, its pods, and their order.

mod short;
mod taints;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

pub(super) use self::short::POOL;
use self::taints::check_taints;
use super::error::ExperimentError;
use super::scaling::Scaling;
use super::strategy::Strategy;
use super::workloads::{COUNT_MAX, Workload};
use crate::api::storage::{CsiNodeDriver, CsiNodeSpec};
use crate::api::{self, NodeSpec, NodeStatus, ObjectMeta, ResourceList};
use crate::config::{self, FieldPath};
use crate::model::{Str, Taint, quoted, yaml_problem_in};

pub(crate) const API_VERSION: &str = "quorate.dev/v1alpha1";
pub(crate) const KIND: &str = "Experiment";
pub(super) const FILE_NAME: &str = "experiment.yaml";

/// The maximum number of nodes in a group: several times the largest clusters that Kubernetes
/// supports.
const GROUP_NODES_MAX: u32 = 50_000;
/// The maximum number of nodes in all groups.
const NODES_MAX: u64 = 200_000;
/// The maximum size of the file. It refers to other files for objects, so it is short.
const FILE_BYTES_MAX: u64 = 1 << 20;

/// An experiment, as in the file.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Experiment {
    pub api_version: String,
    pub kind: String,
    /// What the experiment shows, in one sentence.
    #[serde(default)]
    pub description: String,
    /// The seed of all random choices.
    #[serde(default)]
    pub seed: u64,
    /// The path of a SchedulerConfiguration, relative to the experiment. By default, the shipped
    /// one.
    #[serde(default)]
    pub configuration: Option<PathBuf>,
    #[serde(default)]
    pub nodes: Vec<NodeGroup>,
    #[serde(default)]
    pools: Vec<short::Pool>,
    #[serde(default)]
    databases: Vec<short::Databases>,
    /// Files with Kubernetes objects, relative to the experiment.
    #[serde(default)]
    pub manifests: Vec<PathBuf>,
    /// The same, but the objects of each file get their own namespace, named after the path of the
    /// file.
    #[serde(default)]
    pub isolated_manifests: Vec<PathBuf>,
    #[serde(default)]
    pub trace: Option<Trace>,
    #[serde(default)]
    pub arrivals: Arrivals,
    /// Other strategies to place the same pods.
    #[serde(default)]
    pub(crate) compare: Vec<Strategy>,
    /// Many similar workloads.
    #[serde(default)]
    pub workloads: Vec<Workload>,
    /// StatefulSets to scale after all other pods have been placed.
    #[serde(default)]
    pub scale: Vec<Scaling>,
    /// Runs with only a part of the nodes. By default, one run with all nodes.
    #[serde(default)]
    pub runs: Vec<Run>,
}

/// Equal nodes with the names `<name>-<number>`.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct NodeGroup {
    pub name: String,
    pub count: u32,
    #[serde(default)]
    pub labels: BTreeMap<Str, Str>,
    #[serde(default)]
    pub taints: Vec<Taint>,
    /// The allocatable resources of each node.
    #[serde(deserialize_with = "api::amounts")]
    pub allocatable: ResourceList,
    /// The CSI drivers on each node, as in a CSINode.
    #[serde(default)]
    pub drivers: Vec<CsiNodeDriver>,
}

/// A recorded cluster.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Trace {
    pub format: TraceFormat,
    pub nodes: PathBuf,
    pub pods: PathBuf,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum TraceFormat {
    /// The Alibaba GPU cluster of 2023.
    Openb,
}

/// When the pods are created.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Arrivals {
    /// The time between two pods in milliseconds. With 0, all are created at once.
    #[serde(default)]
    pub interval_milliseconds: u64,
}

/// A run with a part of the nodes.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Run {
    pub name: String,
    /// The percentage of the nodes, taken evenly from the list.
    pub nodes_percent: u32,
}

impl Experiment {
    /// Reads an experiment from a folder or a file.
    pub(crate) fn read(path: &Path) -> Result<(Self, PathBuf), ExperimentError> {
        let file = if path.is_dir() { path.join(FILE_NAME) } else { path.to_owned() };
        if path.is_dir() && !file.exists() {
            return Err(ExperimentError::NoExperiment { path: path.to_owned() });
        }
        let experiment = Self::parse(&read_document(&file)?, &file)?;
        Ok((experiment, file.parent().map(Path::to_owned).unwrap_or_default()))
    }

    /// Reads the text of an experiment. Errors contain the path.
    pub fn parse(text: &str, file: &Path) -> Result<Self, ExperimentError> {
        let experiment: Self = parse_document(text, file)?;
        experiment.validate(file)?;
        Ok(experiment)
    }

    /// The runs of the experiment.
    pub fn runs(&self) -> Vec<Run> {
        if self.runs.is_empty() {
            return vec![Run { name: "all".to_owned(), nodes_percent: 100 }];
        }
        self.runs.clone()
    }

    pub fn nodes(&self) -> Vec<api::Node> {
        self.nodes.iter().flat_map(NodeGroup::nodes).collect()
    }

    /// The CSINodes of the nodes that have drivers.
    pub(crate) fn csi_nodes(&self) -> Vec<api::CsiNode> {
        self.nodes.iter().flat_map(NodeGroup::csi_nodes).collect()
    }

    fn validate(&self, file: &Path) -> Result<(), ExperimentError> {
        let invalid = |field: String, value: String, expected: &str| {
            Err(invalid(file, &field, value, expected))
        };
        if self.api_version != API_VERSION {
            return invalid("apiVersion".into(), quoted(&self.api_version), API_VERSION);
        }
        if self.kind != KIND {
            return invalid("kind".into(), quoted(&self.kind), KIND);
        }
        let mut names = BTreeSet::new();
        let mut nodes = 0;
        for (index, group) in self.nodes.iter().enumerate() {
            if !(1..=GROUP_NODES_MAX).contains(&group.count) {
                let expected = format!("a number from 1 to {GROUP_NODES_MAX}");
                let value = group.count.to_string();
                return invalid(format!("nodes[{index}].count"), value, &expected);
            }
            if group.name.is_empty() || !names.insert(&group.name) {
                let field = format!("nodes[{index}].name");
                return invalid(field, quoted(&group.name), "a unique name");
            }
            check_taints(&group.taints, file, &format!("nodes[{index}]"))?;
            nodes += u64::from(group.count);
            if nodes > NODES_MAX {
                let expected = format!("at most {NODES_MAX} nodes in all groups");
                let value = group.count.to_string();
                return invalid(format!("nodes[{index}].count"), value, &expected);
            }
        }
        for (index, run) in self.runs.iter().enumerate() {
            if !(1..=100).contains(&run.nodes_percent) {
                let field = format!("runs[{index}].nodesPercent");
                return invalid(field, run.nodes_percent.to_string(), "a number from 1 to 100");
            }
        }
        for (index, workload) in self.workloads.iter().enumerate() {
            if !(1..=COUNT_MAX).contains(&workload.count) {
                let expected = format!("a number from 1 to {COUNT_MAX}");
                let field = format!("workloads[{index}].count");
                return invalid(field, workload.count.to_string(), &expected);
            }
        }
        let no_manifests = self.manifests.is_empty() && self.isolated_manifests.is_empty();
        let no_short_forms = self.pools.is_empty() && self.databases.is_empty();
        if self.nodes.is_empty() && self.trace.is_none() && no_manifests && no_short_forms {
            return invalid("nodes".into(), "none".into(), "node groups, manifests or a trace");
        }
        Ok(())
    }
}

/// Whether a path is meant as an experiment, even an invalid one. A pipe cannot be read twice, so
/// it is none.
pub(crate) fn is_experiment(path: &Path) -> bool {
    if path.is_dir() {
        return is_experiment(&path.join(FILE_NAME));
    }
    let is_small = path.metadata().is_ok_and(|it| it.is_file() && it.len() <= FILE_BYTES_MAX);
    let text = is_small.then(|| read_document(path).ok()).flatten();
    // Each Kubernetes object has metadata, so most dumps need not be parsed twice.
    let text = text.filter(|text| text.contains(KIND) || !text.contains("metadata"));
    let document = text.and_then(|text| serde_saphyr::from_str::<Value>(&text).ok());
    document.is_some_and(|it| {
        let has_short_forms = !it["pools"].is_null() || !it["databases"].is_null();
        it["spec"].is_null() && (it["kind"] == KIND || has_short_forms)
    })
}

pub(super) fn invalid(
    file: &Path,
    field: &str,
    value: impl ToString,
    expected: &str,
) -> ExperimentError {
    ExperimentError::Invalid {
        path: file.to_owned(),
        field: field.to_owned(),
        value: value.to_string(),
        expected: expected.to_owned(),
    }
}

pub(super) fn within(
    file: &Path,
    field: &str,
    value: u32,
    min: u32,
    max: u32,
) -> Result<(), ExperimentError> {
    if (min..=max).contains(&value) {
        return Ok(());
    }
    Err(invalid(file, field, value, &format!("a number from {min} to {max}")))
}

/// Reads the text of an experiment or a timeline.
pub(super) fn read_document(file: &Path) -> Result<String, ExperimentError> {
    // In UTF-16, a text takes up to twice as many bytes.
    File::open(file)
        .and_then(|source| crate::model::read_limited(source, 2 * FILE_BYTES_MAX + 2))
        .map_err(|source| ExperimentError::Read { path: file.to_owned(), source })
}

/// Decodes an experiment or a timeline, and rejects unknown fields.
pub(super) fn parse_document<T: DeserializeOwned>(
    text: &str,
    file: &Path,
) -> Result<T, ExperimentError> {
    let path = file.to_owned();
    if text.len() as u64 > FILE_BYTES_MAX {
        return Err(ExperimentError::TooLarge { path, bytes_max: FILE_BYTES_MAX });
    }
    let document: Value = serde_saphyr::from_str(text).map_err(|error| {
        let reason = yaml_problem_in(text, &error);
        ExperimentError::Syntax { path: path.clone(), reason }
    })?;
    if !document.is_object() {
        return Err(ExperimentError::Field { path, source: config::ConfigError::NoMapping });
    }
    config::decode(&document, &FieldPath::root())
        .map_err(|source| ExperimentError::Field { path, source })
}

impl NodeGroup {
    fn names(&self) -> impl Iterator<Item = Str> + '_ {
        (0..self.count).map(|number| format!("{}-{number}", self.name).into())
    }

    fn csi_nodes(&self) -> impl Iterator<Item = api::CsiNode> + '_ {
        self.names().filter(|_| !self.drivers.is_empty()).map(|name| api::CsiNode {
            metadata: ObjectMeta { name, ..ObjectMeta::default() },
            spec: CsiNodeSpec { drivers: self.drivers.clone() },
        })
    }

    fn nodes(&self) -> impl Iterator<Item = api::Node> + '_ {
        self.names().map(|name| {
            let hostname = (Str::from("kubernetes.io/hostname"), name.clone());
            let own = self.labels.iter().map(|(key, value)| (key.clone(), value.clone()));
            api::Node {
                metadata: ObjectMeta {
                    labels: std::iter::once(hostname).chain(own).collect(),
                    uid: format!("node/{name}").into(),
                    name,
                    ..ObjectMeta::default()
                },
                spec: NodeSpec { taints: self.taints.clone(), ..NodeSpec::default() },
                status: NodeStatus {
                    capacity: self.allocatable.clone(),
                    allocatable: self.allocatable.clone(),
                    ..NodeStatus::default()
                },
            }
        })
    }
}

impl Arrivals {
    pub(crate) fn interval(&self) -> Duration {
        Duration::from_millis(self.interval_milliseconds)
    }
}
