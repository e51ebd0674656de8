//! Creates many similar workloads from a manifest with a placeholder.

use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::error::{ExperimentError, SimulationError};
use crate::api::decode::{Format, Objects, decode};
use crate::offline::input::read_text;

/// The placeholder for the number in a manifest. Numbers start at 0.
pub(super) const PLACEHOLDER: &str = "$(number)";

/// The maximum number of copies: as many as the largest clusters have pods.
pub(crate) const COUNT_MAX: u32 = 200_000;

/// A manifest that is used several times.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Workload {
    /// Kubernetes objects, relative to the experiment.
    pub manifest: PathBuf,
    pub count: u32,
}

impl Workload {
    /// Adds the objects for all numbers.
    pub(crate) fn add_to(
        &self,
        objects: &mut Objects,
        folder: &Path,
    ) -> Result<(), SimulationError> {
        let path = folder.join(&self.manifest);
        let text = read_text(&path)?;
        let is_numbered = text.contains(PLACEHOLDER);
        for number in 0..self.count {
            let text = text.replace(PLACEHOLDER, &number.to_string());
            let mut found = decode(&text, Format::guess(&text))?;
            if number > 0 && !found.custom_resources.is_empty() && !is_numbered {
                let reason =
                    format!("metadata.name: expected {PLACEHOLDER}, so that copies differ");
                return Err(ExperimentError::Syntax { path, reason }.into());
            }
            found.set_source(&format!("{} ({PLACEHOLDER} is {number})", path.display()));
            objects.extend(found)?;
        }
        Ok(())
    }
}
