//! The values of `--output`.

use clap::ValueEnum;
use serde::Serialize;

use super::{print, print_json, print_yaml};

/// The format of the output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(super) enum Format {
    /// Text and tables.
    #[default]
    Text,
    /// JSON with a documented schema.
    Json,
    /// The same fields as YAML.
    Yaml,
}

impl Format {
    /// Prints a report, or the text for it.
    pub(super) fn print(
        self,
        report: &impl Serialize,
        text: impl FnOnce() -> String,
    ) -> anyhow::Result<()> {
        match self {
            Self::Json => print_json(report),
            Self::Yaml => print_yaml(report),
            Self::Text => print(&text()),
        }
    }
}

/// The format of the output of commands that compare two placements.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(super) enum PageFormat {
    /// Text and tables.
    #[default]
    Text,
    /// JSON with a documented schema.
    Json,
    /// The same fields as YAML.
    Yaml,
    /// A page for browsers that shows both placements.
    Html,
}

/// The format of the output of `simulate`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(super) enum SimulationFormat {
    /// Text and tables.
    #[default]
    Text,
    /// JSON with a documented schema.
    Json,
    /// The same fields as YAML.
    Yaml,
    /// A page for browsers, with maps or plots.
    Html,
    /// A row for each strategy and seed.
    Csv,
}
