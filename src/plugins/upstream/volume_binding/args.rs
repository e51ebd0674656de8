//! Decodes and validates the arguments of VolumeBinding.

use std::time::Duration;

use serde::Deserialize;

use super::VolumeBinding;
use crate::framework::ArgsError;
use crate::plugins::upstream::shape::{Shape, ShapePoint, validate_shape};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct VolumeBindingArgs {
    /// How long to wait for a pod's claims to become bound.
    bind_timeout_seconds: Option<i64>,
    /// Maps the share of a node's storage that would be used to the node's score.
    shape: Option<Vec<ShapePoint>>,
}

const BIND_TIMEOUT_SECONDS_DEFAULT: i64 = 600;

impl VolumeBindingArgs {
    pub(crate) fn compile(self) -> Result<VolumeBinding, ArgsError> {
        let seconds = self.bind_timeout_seconds.unwrap_or(BIND_TIMEOUT_SECONDS_DEFAULT);
        let timeout = u64::try_from(seconds).map_err(|_| ArgsError::Invalid {
            field: "bindTimeoutSeconds".to_owned(),
            value: seconds.to_string(),
            expected: "0 or more".to_owned(),
        })?;
        // An empty list means the default shape.
        let shape = self.shape.filter(|points| !points.is_empty());
        let is_shape_set = shape.is_some();
        let shape = shape.unwrap_or_else(default_shape);
        validate_shape(&shape, "shape")?;
        let timeout = Duration::from_secs(timeout);
        Ok(VolumeBinding { timeout, shape: Shape::new(&shape), is_shape_set })
    }
}

/// The default shape: the more storage stays free, the higher the score.
fn default_shape() -> Vec<ShapePoint> {
    vec![ShapePoint { utilization: 0, score: 10 }, ShapePoint { utilization: 100, score: 0 }]
}
