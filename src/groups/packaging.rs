//! What a preset says about the operator or chart as a whole, for the code that reads its custom
//! resources and its pods. That code never looks at the name of a preset, which a copy changes.

use serde::{Deserialize, Serialize};

use super::resource_kind::ResourceKind;
use crate::model::Str;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Packaging {
    /// Whose custom resources declare the databases, by its name in `api::operators`.
    pub operator: Str,
    pub variants: Vec<Variant>,
    pub health: Option<HealthField>,
    /// Whether the members of some part have only a piece of the data.
    pub is_sharded: bool,
    pub manual: Option<Str>,
}

/// Where the custom resource with the name of a database has its health.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HealthField {
    pub resource: ResourceKind,
    pub path: Str,
}

/// How an engine is set up. Without a preset, the image or the settings of a pod have to show that.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Variant {
    /// The scripts and defaults of Bitnami's images.
    Bitnami,
    /// MySQL or MariaDB with Galera.
    Galera,
    /// Redis or Valkey as a sharded cluster.
    RedisCluster,
    /// PostgreSQL with repmgr.
    Repmgr,
}
