//! Reads `timeline.yaml`: what happens to a cluster over days.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::{Deserialize, Deserializer, de};

use crate::api::storage::CsiNodeDriver;
use crate::model::{GoDuration, Str, is_dns_subdomain, quoted};
use crate::placement::ZONE;
use crate::sim::error::ExperimentError;
use crate::sim::experiment::{API_VERSION, invalid, parse_document, read_document, within};

/// The name of the file in the folder of an experiment.
pub(crate) const FILE_NAME: &str = "timeline.yaml";
const KIND: &str = "Timeline";

const DAYS_MAX: u32 = 366;
/// The maximum number of events of one kind.
const EVENTS_MAX: u32 = 10_000;
const REPLICAS_MAX: u32 = 1_000;
/// The name of a plan and a number must fit into the name of a namespace.
const PLAN_NAME_BYTES_MAX: usize = 50;

/// A timeline, as in the file.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Timeline {
    api_version: String,
    kind: String,
    pub days: u32,
    /// The size of the cluster for which the numbers of databases and applications are written.
    pub for_nodes: Option<u32>,
    /// Objects that the plans need, such as StorageClasses.
    #[serde(default)]
    pub manifests: Vec<PathBuf>,
    /// CSI drivers that all nodes get.
    #[serde(default)]
    pub drivers: Vec<CsiNodeDriver>,
    #[serde(default)]
    pub databases: DatabaseEvents,
    #[serde(default)]
    pub applications: ApplicationEvents,
    #[serde(default)]
    pub drains: u32,
    #[serde(default)]
    pub upgrades: u32,
    /// How many nodes an upgrade drains at once.
    #[serde(default = "one")]
    pub parallel_drains: u32,
    #[serde(default)]
    pub outages: Vec<Outage>,
    pub autoscaler: Option<AutoscalerSettings>,
    #[serde(default)]
    pub times: Times,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub(super) struct DatabaseEvents {
    pub initial: u32,
    pub orders: u32,
    pub scalings: u32,
    pub deletions: u32,
    pub lost_disks: u32,
    pub plans: Vec<Plan>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub(super) struct ApplicationEvents {
    /// Applications are added until all pods request this much of the cluster.
    pub fill_percent: u32,
    pub replacements: u32,
    pub rollouts: u32,
    pub plans: Vec<Plan>,
}

/// Something that users can order: a manifest with StatefulSets or Deployments.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Plan {
    pub name: Str,
    pub manifest: PathBuf,
    /// How often it is ordered, relative to the other plans.
    #[serde(default = "one")]
    pub weight: u32,
    pub replicas: Vec<u32>,
    /// Each replaces `$(key)` in the manifest.
    #[serde(default)]
    pub values: BTreeMap<String, String>,
}

/// All nodes of a domain lose power.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Outage {
    /// The node label.
    pub level: Str,
    /// Its value; by default a random one.
    pub domain: Option<Str>,
    #[serde(default = "one")]
    pub count: u32,
    /// The time since the start; by default a random one.
    pub at: Option<GoDuration>,
    #[serde(deserialize_with = "positive")]
    pub duration: Duration,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct AutoscalerSettings {
    /// How many nodes each pool can get.
    pub extra_nodes: u32,
    /// The size below which no pool shrinks. By default its first size, or 0 with `consolidates`.
    pub min_nodes: Option<u32>,
    /// Nodes are in one pool if they have the same values of these labels, and the same taints.
    #[serde(default = "pool_labels")]
    pub pool_labels: Vec<Str>,
    /// It behaves as Karpenter does, and not as Cluster Autoscaler.
    #[serde(default)]
    pub consolidates: bool,
}

/// How long things take.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub(super) struct Times {
    #[serde(deserialize_with = "positive")]
    pub member_start: Duration,
    #[serde(deserialize_with = "positive")]
    pub member_stop: Duration,
    /// Filling the new volume of a member with the data of the others.
    #[serde(deserialize_with = "positive")]
    pub copy: Duration,
    /// Starting or stopping any other pod.
    #[serde(deserialize_with = "positive")]
    pub application: Duration,
    #[serde(deserialize_with = "positive")]
    pub reboot: Duration,
    #[serde(deserialize_with = "positive")]
    pub drain_timeout: Duration,
    /// From the autoscaler's request until the node is ready.
    #[serde(deserialize_with = "positive")]
    pub node_start: Duration,
}

impl Default for Times {
    fn default() -> Self {
        Self {
            member_start: Duration::from_secs(60),
            member_stop: Duration::from_secs(30),
            copy: Duration::from_mins(15),
            application: Duration::from_secs(10),
            reboot: Duration::from_mins(10),
            drain_timeout: Duration::from_mins(30),
            node_start: Duration::from_mins(4),
        }
    }
}

impl Timeline {
    pub(crate) fn read(file: &Path) -> Result<Self, ExperimentError> {
        let timeline: Self = parse_document(&read_document(file)?, file)?;
        timeline.validate(file)?;
        Ok(timeline)
    }

    pub(crate) fn duration(&self) -> Duration {
        Duration::from_hours(24 * u64::from(self.days))
    }

    fn validate(&self, file: &Path) -> Result<(), ExperimentError> {
        if self.api_version != API_VERSION {
            return Err(invalid(file, "apiVersion", quoted(&self.api_version), API_VERSION));
        }
        if self.kind != KIND {
            return Err(invalid(file, "kind", quoted(&self.kind), KIND));
        }

        let Self { databases, applications, .. } = self;
        let extra_nodes = self.autoscaler.as_ref().map_or(0, |settings| settings.extra_nodes);
        let min_nodes = self.autoscaler.as_ref().and_then(|settings| settings.min_nodes);
        within(file, "days", self.days, 1, DAYS_MAX)?;
        within(file, "forNodes", self.for_nodes.unwrap_or(1), 1, EVENTS_MAX)?;
        within(file, "applications.fillPercent", applications.fill_percent, 0, 100)?;
        within(file, "upgrades", self.upgrades, 0, DAYS_MAX)?;
        within(file, "parallelDrains", self.parallel_drains, 1, EVENTS_MAX)?;
        for (field, count) in [
            ("databases.initial", databases.initial),
            ("databases.orders", databases.orders),
            ("databases.scalings", databases.scalings),
            ("databases.deletions", databases.deletions),
            ("databases.lostDisks", databases.lost_disks),
            ("applications.replacements", applications.replacements),
            ("applications.rollouts", applications.rollouts),
            ("drains", self.drains),
            ("autoscaler.extraNodes", extra_nodes),
            ("autoscaler.minNodes", min_nodes.unwrap_or(0)),
        ] {
            within(file, field, count, 0, EVENTS_MAX)?;
        }

        let mut outages = 0;
        for (index, outage) in self.outages.iter().enumerate() {
            within(
                file,
                &format!("outages[{index}].count"),
                outage.count,
                0,
                EVENTS_MAX - outages,
            )?;
            outages += outage.count;
            let is_outside = |at: &GoDuration| at.get().is_none_or(|at| at >= self.duration());
            if let Some(at) = outage.at.filter(is_outside) {
                let expected = "a time between the start and the end of the timeline";
                return Err(invalid(file, &format!("outages[{index}].at"), at, expected));
            }
        }

        let mut names = BTreeSet::new();
        for (section, plans, is_needed) in [
            ("databases", &databases.plans, databases.initial + databases.orders > 0),
            ("applications", &applications.plans, applications.fill_percent > 0),
        ] {
            if is_needed && plans.is_empty() {
                return Err(invalid(file, &format!("{section}.plans"), "none", "a plan"));
            }
            for (index, plan) in plans.iter().enumerate() {
                let field = format!("{section}.plans[{index}]");
                plan.validate(file, &field)?;
                if !names.insert(&plan.name) {
                    let field = format!("{field}.name");
                    return Err(invalid(file, &field, quoted(&plan.name), "a unique name"));
                }
            }
        }
        Ok(())
    }
}

impl Plan {
    fn validate(&self, file: &Path, field: &str) -> Result<(), ExperimentError> {
        let name = &self.name;
        if !is_dns_subdomain(name) || name.contains('.') || name.len() > PLAN_NAME_BYTES_MAX {
            let expected = format!("up to {PLAN_NAME_BYTES_MAX} small letters, digits and dashes");
            return Err(invalid(file, &format!("{field}.name"), quoted(name), &expected));
        }
        within(file, &format!("{field}.weight"), self.weight, 1, EVENTS_MAX)?;

        let field = format!("{field}.replicas");
        if self.replicas.is_empty() {
            return Err(invalid(file, &field, "none", "a list of sizes"));
        }
        self.replicas.iter().try_for_each(|size| within(file, &field, *size, 1, REPLICAS_MAX))
    }
}

fn positive<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    deserializer.deserialize_str(PositiveDuration)
}

/// Rejects a duration while it is decoded, so that the error has its field.
struct PositiveDuration;

impl de::Visitor<'_> for PositiveDuration {
    type Value = Duration;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a duration greater than zero, such as 90s, 2h or 1d")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Duration, E> {
        let duration = GoDuration::parse(text).filter(|duration| duration.is_positive());
        let refusal = || E::invalid_value(de::Unexpected::Str(text), &self);
        duration.and_then(GoDuration::get).ok_or_else(refusal)
    }
}

fn one() -> u32 {
    1
}

fn pool_labels() -> Vec<Str> {
    vec![ZONE.into(), "node.kubernetes.io/instance-type".into()]
}
