//! Recognizes what a file is for, so that the user need not know which flag takes it.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use serde_json::Value;

use crate::api::decode::values;
use crate::config;
use crate::model::{MARK, require_text, skimmed};
use crate::offline::input::read_small_file;

/// This much of a file shows whether it is a dump, which can have gigabytes.
const START_BYTES: u64 = 64 << 10;

/// How the kinds end that the other files can have: a configuration has those of its plugins, and
/// can be in a ConfigMap.
#[rustfmt::skip]
const OWN_KINDS: [&str; 8] = [
    "Args", "ConfigMap", "ConfigMapList", "Configuration", "Experiment", "Infrastructure",
    "PlacementPolicy", "Timeline",
];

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
        require_text(&bytes).ok()?;
        let is_long = bytes.len() as u64 == START_BYTES;
        let start = String::from_utf8_lossy(&bytes);
        let first_line = start.trim_start_matches(MARK).lines().next()?;
        let first_line: Value = serde_json::from_str(first_line).unwrap_or_default();
        if first_line["schema"].as_str().is_some_and(|it| it.starts_with("quorate.dev/recording/"))
        {
            return Some(Self::Recording);
        }

        if is_long && has_objects(&start) {
            return Some(Self::Objects);
        }

        let text = read_small_file(path).ok()?;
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

/// Whether the start of a file shows a dump or manifests, so that it need not be parsed. A preset
/// also names kinds, but has no metadata.
fn has_objects(start: &str) -> bool {
    let is_other = |kind: &str| kind != "List" && !OWN_KINDS.iter().any(|own| kind.ends_with(own));
    let metadata = start.matches("metadata:").chain(start.matches("\"metadata\""));
    metadata.count() > 1 && values(start, "kind").any(is_other)
}
