//! `--config` of the commands that predict what the daemon would decide.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::OnceLock;

use crate::framework::Registry;
use crate::sim::placer::PlacerSettings;

/// It is read only once: it may be a pipe, or change between two moves of `plan --apply`.
#[derive(Clone, Debug)]
pub(super) struct ConfigFile {
    pub path: PathBuf,
    settings: OnceLock<Box<PlacerSettings>>,
}

impl From<OsString> for ConfigFile {
    fn from(path: OsString) -> Self {
        Self { path: path.into(), settings: OnceLock::new() }
    }
}

/// The settings in a file, or the shipped ones.
pub(super) fn settings_of(
    file: Option<&ConfigFile>,
    registry: &Registry,
) -> anyhow::Result<PlacerSettings> {
    if let Some(settings) = file.and_then(|file| file.settings.get()) {
        return Ok(PlacerSettings::clone(settings));
    }
    let settings = PlacerSettings::read(file.map(|file| &*file.path), registry)?;
    if let Some(file) = file {
        file.settings.get_or_init(|| settings.clone().into());
    }
    Ok(settings)
}
