//! Recognizes what a file is for, so that the user need not know which flag takes it.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use serde_json::Value;

use crate::config;
use crate::model::{decode_text, skimmed};

/// Only this much of a file is parsed, because a dump can have gigabytes.
const START_BYTES: u64 = 64 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FileKind {
    /// A dump or manifests.
    Objects,
    Policies,
    Experiment,
    Configuration,
    Infrastructure,
    Timeline,
    Preset,
    Recording,
}

impl FileKind {
    /// None for folders, archives and broken files, and for pipes, which cannot be read twice.
    pub(crate) fn of(path: &Path) -> Option<Self> {
        let mut bytes = Vec::new();
        let file = path.is_file().then(|| File::open(path))?.ok()?;
        skimmed(file).take(START_BYTES).read_to_end(&mut bytes).ok()?;
        if bytes.len() as u64 == START_BYTES {
            bytes.truncate(bytes.iter().rposition(|byte| *byte == b'\n')?);
        }
        let text = decode_text(bytes).ok()?;
        let first_line: Value = serde_json::from_str(text.lines().next()?).unwrap_or_default();
        if first_line["schema"].as_str().is_some_and(|it| it.starts_with("quorate.dev/recording/"))
        {
            return Some(Self::Recording);
        }

        let documents: Vec<Value> = serde_saphyr::from_multiple(&text).ok()?;
        let mut kinds = documents.iter().filter(|it| !it.is_null()).map(Self::of_document);
        let first = kinds.next()??;
        Some(if kinds.all(|kind| kind == Some(first)) { first } else { Self::Objects })
    }

    fn of_document(document: &Value) -> Option<Self> {
        // OpenShift also has a kind Infrastructure.
        let is_ours = document["apiVersion"].as_str().is_none_or(|it| it.starts_with("quorate."));
        match document["kind"].as_str() {
            Some(config::KIND | config::UPSTREAM_KIND) => Some(Self::Configuration),
            _ if !config::in_config_map(document).is_empty() => Some(Self::Configuration),
            Some("ConfigMap") => None,
            Some("Infrastructure") if is_ours => Some(Self::Infrastructure),
            Some("Timeline") if is_ours => Some(Self::Timeline),
            Some("Experiment") if is_ours => Some(Self::Experiment),
            Some("PlacementPolicy" | "ClusterPlacementPolicy") if is_ours => Some(Self::Policies),
            Some(_) if !is_ours && document["metadata"].is_object() => Some(Self::Objects),
            _ if document["items"].is_array() => Some(Self::Objects),
            None if document["parts"].is_array() => Some(Self::Preset),
            _ => None,
        }
    }

    /// The flag that takes it. A recording has a command instead.
    pub(crate) fn flag(self) -> Option<&'static str> {
        match self {
            Self::Objects | Self::Policies | Self::Experiment => Some("snapshot"),
            Self::Configuration => Some("config"),
            Self::Infrastructure => Some("infrastructure"),
            Self::Timeline => Some("timeline"),
            Self::Preset => Some("presets"),
            Self::Recording => None,
        }
    }

    /// What it is and what takes it, for a file that stands in the wrong place.
    pub(crate) fn description(self) -> &'static str {
        match self {
            Self::Objects => "a dump or a manifest, which --snapshot takes",
            Self::Policies => "a policy, which --snapshot takes",
            Self::Experiment => "an Experiment, which --snapshot takes",
            Self::Configuration => "a SchedulerConfiguration, which --config takes",
            Self::Infrastructure => "an Infrastructure, which --infrastructure takes",
            Self::Timeline => "a Timeline, which simulate --timeline takes",
            Self::Preset => "a preset, which --presets takes",
            Self::Recording => "a recording, which the command replay takes",
        }
    }
}
