//! `quorate replay`: repeats the decisions of a recording, and reports the first difference.

use std::fs::File;
use std::io::BufReader;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context;
use serde::Serialize;

use super::{FOUND, Format, print, print_json, print_yaml, progress};
use crate::framework::Registry;
use crate::model::read_streamed;
use crate::scheduler::recording::{self, Reader, Replay};

/// The schema of the output (`docs/reference/json.md`).
const SCHEMA: &str = "quorate.dev/replay/v1";

/// The maximum size of a recording that is decoded as a whole, as for a dump.
const DECODED_BYTES_MAX: u64 = 4 << 30;

#[derive(Debug, clap::Args)]
pub(crate) struct ReplayArgs {
    /// The file that `quorate run --record FILE` has written.
    file: PathBuf,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Format,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct ReplayReport {
    schema: &'static str,
    /// The version that made the recording. Another version may decide differently.
    recorded_by: String,
    #[serde(flatten)]
    replay: Replay,
}

pub(crate) fn run(args: &ReplayArgs, registry: &Registry) -> anyhow::Result<ExitCode> {
    progress::phase("Repeating the decisions");
    let file = args.file.display().to_string();
    let report = replay(args, registry).context(file)?;
    match args.output {
        Format::Json => print_json(&report)?,
        Format::Yaml => print_yaml(&report)?,
        Format::Text => print(&report.text())?,
    }
    Ok(match report.replay.divergence {
        Some(_) => ExitCode::from(FOUND),
        None => ExitCode::SUCCESS,
    })
}

fn replay(args: &ReplayArgs, registry: &Registry) -> anyhow::Result<ReplayReport> {
    let input = read_streamed(BufReader::new(File::open(&args.file)?), DECODED_BYTES_MAX)?;
    let (header, reader) = Reader::open(input)?;
    let presets = reader.presets()?.unwrap_or_else(|| registry.presets().clone());
    let registry = &registry.with_presets(presets);
    let configuration = header.configuration(registry).context("config")?;
    let mut scheduler = header.scheduler(&configuration, registry)?;
    if let Some(settings) = reader.repair() {
        scheduler = scheduler.with_repair(settings.clone());
    }
    Ok(ReplayReport {
        schema: SCHEMA,
        recorded_by: header.version,
        replay: recording::replay(reader, &mut scheduler)?,
    })
}

impl ReplayReport {
    fn text(&self) -> String {
        let replay = &self.replay;
        let mut text = format!(
            "recorded by     {}\nevents          {}\nsteps           {}\neffects         {}\n\
             decisions hash  {}\n",
            self.recorded_by, replay.events, replay.advances, replay.effects, replay.decisions_hash,
        );
        if replay.cut_short {
            text += "The last line of the recording is incomplete and was ignored.\n";
        }
        text += &match &replay.divergence {
            None => "All decisions are the same.\n".to_owned(),
            Some(divergence) => format!(
                "Step {} differs: its hash is {}, but the recording has {}.\n",
                divergence.index, divergence.replayed, divergence.recorded,
            ),
        };
        text
    }
}
