//! The results of other strategies for the same pods.

use serde::Serialize;

use super::databases::Databases;
use super::placer::Placer;
use crate::placement::map::Map;

/// The result of one strategy.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct StrategyResult {
    /// The strategy.
    pub profile: Placer,
    pub placed: usize,
    pub pending: usize,
    #[serde(flatten)]
    pub databases: Databases,
    /// The nodes of the databases at the end of the first run.
    #[serde(skip)]
    pub map: Option<Map>,
}
