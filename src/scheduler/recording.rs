//! Recordings for replay: each input of a scheduler as a JSON line, with hashes of its output.
//!
//! The first line says how the scheduler was built. Each later line is one call, in order: an
//! `observe` with its event, or an `advance` with a hash of the effects (API calls) it returned.
//! The scheduler has no other input, so the same calls give the same effects again.

mod admission;
mod annotations;
mod v1;

use std::io::{self, BufRead, Read};
use std::time::Duration;

use serde::de::Error;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::Xxh3;

#[cfg(feature = "kubernetes")]
pub(crate) use self::annotations::redacted;
pub(crate) use self::annotations::remove_unread;
use super::{
    Credit, Effect, EffectId, Event, HoldSettings, Op, OwnPodTemplate, RepairSettings, Scheduler,
    topology,
};
use crate::api::decode::from_json;
use crate::api::phase::DELAYED;
use crate::config::{self, ConfigError, EffectiveConfiguration, SchedulerConfiguration};
use crate::framework::{ProfileError, Registry};
use crate::groups::{Preset, PresetError, Presets};
use crate::lease::LeaseEpoch;
use crate::model::Instant;

/// The name and version of the format.
pub(crate) const SCHEMA: &str = "quorate.dev/recording/v2";
/// A line has one object of at most 3 MiB, or the answer of extenders about all nodes.
const LINE_BYTES_MAX: u64 = 64 << 20;

/// The first line: how to build the scheduler.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordingHeader {
    pub schema: String,
    /// The version of Quorate that recorded.
    pub version: String,
    pub seed: u64,
    /// The text of the configuration file. None if there was no file.
    pub config: Option<String>,
    /// Whether bindings say why their node was chosen.
    #[serde(default)]
    pub reasons: bool,
}

/// The first line of a recording: the public header and the crate-internal settings.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct FirstLine {
    #[serde(flatten)]
    pub header: RecordingHeader,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repair: Option<RepairSettings>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub holds: Option<HoldSettings>,
    #[serde(default, rename = "ownPods")]
    pub own_pods: OwnPodTemplate,
    /// The wall-clock time of `Instant(0)`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub started: Option<jiff::Timestamp>,
    /// The contents of the files given with `--presets`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub presets: Vec<String>,
}

/// One call of `observe` or `advance`. Each line after the header has one call.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum RecordedCall<E = Event> {
    Observe {
        at: Instant,
        event: E,
    },
    Advance {
        now: Instant,
        credit: Credit,
        /// The hash of the returned effects, see [`effects_hash`].
        effects: String,
    },
}

/// Reads a recording line by line.
#[derive(Debug)]
pub struct Reader<R> {
    lines: JsonLines<R>,
    first: FirstLine,
    carried: admission::Carried,
}

#[derive(Debug)]
struct JsonLines<R> {
    input: R,
    line: u64,
    cut_short: bool,
}

/// The result of replaying a recording.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Replay {
    pub events: u64,
    pub advances: u64,
    pub effects: u64,
    /// The recorder was killed while it wrote: the last line is incomplete and was left out.
    pub cut_short: bool,
    /// The first `advance` whose effects differ from the recorded ones.
    pub divergence: Option<Divergence>,
    pub decisions_hash: String,
}

/// An `advance` whose effects in the replay differ from the recorded effects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Divergence {
    /// Which `advance`, counted from 0.
    pub index: u64,
    /// The hash of the effects in the recording.
    pub recorded: String,
    /// The hash of the effects in the replay.
    pub replayed: String,
}

#[derive(Debug, thiserror::Error)]
pub enum RecordingError {
    #[error("failed to read line {line}")]
    Read { line: u64, source: io::Error },
    #[error("line {line} is longer than {} MiB", LINE_BYTES_MAX >> 20)]
    TooLong { line: u64 },
    #[error("line {line} is not part of a recording")]
    Line { line: u64, source: serde_json::Error },
    #[error("schema: {found:?} is not supported, expected {SCHEMA:?}")]
    Schema { found: String },
    #[error("the recording has no header")]
    Empty,
}

impl RecordingHeader {
    pub(crate) fn new(version: &str, seed: u64, config: Option<String>) -> Self {
        Self { schema: SCHEMA.to_owned(), version: version.to_owned(), seed, config, reasons: true }
    }

    /// Builds an empty scheduler with the recorded `seed` and `reasons` settings.
    pub fn scheduler(
        &self,
        configuration: &EffectiveConfiguration,
        registry: &Registry,
    ) -> Result<Scheduler, ProfileError> {
        let scheduler = Scheduler::new(configuration, registry, self.seed)?;
        match self.reasons {
            true => Ok(scheduler.with_reasons(topology(configuration)?)),
            false => Ok(scheduler),
        }
    }

    /// Loads the recorded configuration file, or the default configuration if there was none.
    pub fn configuration(
        &self,
        registry: &Registry,
    ) -> Result<EffectiveConfiguration, ConfigError> {
        match &self.config {
            Some(text) => config::load(text, &registry.catalog()),
            None => config::resolve(&SchedulerConfiguration::default(), &registry.catalog()),
        }
    }
}

impl<R: BufRead> Reader<R> {
    /// Reads the header.
    pub fn open(input: R) -> Result<(RecordingHeader, Self), RecordingError> {
        let mut lines = JsonLines { input, line: 0, cut_short: false };
        let first: FirstLine =
            lines.next_line(|text| from_json(text))?.ok_or(RecordingError::Empty)?;
        if first.header.schema != SCHEMA && first.header.schema != v1::SCHEMA {
            return Err(RecordingError::Schema { found: first.header.schema });
        }
        Ok((first.header.clone(), Self { lines, first, carried: admission::Carried::default() }))
    }

    /// The settings for `Scheduler::with_repair`; none if repair was off.
    pub(crate) fn repair(&self) -> Option<&RepairSettings> {
        self.first.repair.as_ref()
    }

    /// Parses the recorded `--presets` files. None if there were no such files.
    pub(crate) fn presets(&self) -> Result<Option<Presets>, PresetError> {
        let texts = self.first.presets.iter();
        let own = texts.map(|text| Ok((Preset::parse("presets", text)?, text.clone())));
        let own: Vec<_> = own.collect::<Result<_, PresetError>>()?;
        Ok((!own.is_empty()).then(|| Presets::new(own)))
    }

    /// The next call, or None at the end. A last line without a newline is skipped: the recorder
    /// was killed before that call took effect.
    pub(crate) fn next_call(&mut self) -> Result<Option<RecordedCall>, RecordingError> {
        let is_v1 = self.first.header.schema == v1::SCHEMA;
        self.lines.next_line(|text| {
            let call = if is_v1 { v1::upgrade(from_json(text)?)? } else { from_json(text)? };
            self.carried.upgrade(call, text)
        })
    }
}

impl<R: BufRead> JsonLines<R> {
    fn next_line<T>(
        &mut self,
        decode: impl FnOnce(&str) -> serde_json::Result<T>,
    ) -> Result<Option<T>, RecordingError> {
        let mut bytes = Vec::new();
        // Editors and shells add empty lines.
        while bytes.trim_ascii().is_empty() {
            bytes.clear();
            self.line += 1;
            let read = self.input.by_ref().take(LINE_BYTES_MAX + 1).read_until(b'\n', &mut bytes);
            let read = read.map_err(|source| RecordingError::Read { line: self.line, source })?;
            if bytes.last() != Some(&b'\n') {
                if read as u64 > LINE_BYTES_MAX {
                    return Err(RecordingError::TooLong { line: self.line });
                }
                self.cut_short |= !bytes.trim_ascii().is_empty();
                return Ok(None);
            }
        }
        let line = self.line;
        let text = std::str::from_utf8(&bytes).map_err(serde_json::Error::custom);
        text.and_then(decode).map(Some).map_err(|source| RecordingError::Line { line, source })
    }
}

/// Repeats all recorded calls, and compares their effects with the recorded hashes.
pub fn replay<R: BufRead>(
    mut reader: Reader<R>,
    scheduler: &mut Scheduler,
) -> Result<Replay, RecordingError> {
    if let Some(settings) = reader.first.holds.take() {
        scheduler.turn_on_holds(settings);
    }
    scheduler.call_extenders();
    scheduler.keeper.template = reader.first.own_pods.clone();
    scheduler.start_time = reader.first.started.unwrap_or(scheduler.start_time);
    let hash = if reader.first.header.schema == SCHEMA { effects_hash } else { v1::effects_hash };
    let mut replay = Replay::default();
    let mut effects = Vec::new();
    while let Some(call) = reader.next_call()? {
        match call {
            RecordedCall::Observe { at, event } => {
                scheduler.observe(at, event);
                replay.events += 1;
            }
            RecordedCall::Advance { now, credit, effects: recorded } => {
                scheduler.advance(now, credit, &mut effects);
                let replayed = hash(&effects).unwrap_or_default();
                if replay.divergence.is_none() && recorded != replayed {
                    let index = replay.advances;
                    replay.divergence = Some(Divergence { index, recorded, replayed });
                }
                replay.advances += 1;
                replay.effects += effects.len() as u64;
                effects.clear();
            }
        }
    }
    replay.cut_short = reader.lines.cut_short;
    replay.decisions_hash = scheduler.decisions_hash();
    Ok(replay)
}

/// A hash of effects in their order, with ids and deadlines. Skips events about delayed pods.
pub(crate) fn effects_hash(effects: &[Effect]) -> Result<String, serde_json::Error> {
    hash_lines(effects.iter().filter(is_hashed).map(|effect| HashedEffect {
        id: effect.id,
        epoch: effect.epoch,
        not_after: effect.not_after,
        answer_within: effect.answer_within,
        op: HashedOp::of(&effect.op),
    }))
}

/// The fields of an effect that a recording hashes, in their order.
#[derive(Serialize)]
struct HashedEffect<'a> {
    id: EffectId,
    epoch: LeaseEpoch,
    not_after: Instant,
    answer_within: Duration,
    op: HashedOp<'a>,
}

/// The format of recordings has the calls for moves, holds and extenders under the key `Repair`.
#[derive(Serialize)]
enum HashedOp<'a> {
    Repair(&'a Op),
    #[serde(untagged)]
    Plain(&'a Op),
}

impl<'a> HashedOp<'a> {
    fn of(op: &'a Op) -> Self {
        match op {
            Op::Evict { .. }
            | Op::FenceEviction { .. }
            | Op::CreateMove { .. }
            | Op::UpdateMove { .. }
            | Op::DeleteMove { .. }
            | Op::CreatePlaceholder { .. }
            | Op::CreateHold { .. }
            | Op::ReadLease { .. }
            | Op::FindScaleUp { .. }
            | Op::RenewHold { .. }
            | Op::PassHold { .. }
            | Op::Consult { .. } => Self::Repair(op),
            _ => Self::Plain(op),
        }
    }
}

/// Leaves events about delays out of the hash, so that recordings without them also match.
fn is_hashed(effect: &&Effect) -> bool {
    !matches!(&effect.op, Op::Record { note } if note.reason == DELAYED)
}

fn hash_lines(effects: impl Iterator<Item = impl Serialize>) -> Result<String, serde_json::Error> {
    let mut hash = Xxh3::new();
    for effect in effects {
        hash.update(&serde_json::to_vec(&effect)?);
        hash.update(b"\n");
    }
    Ok(format!("{:016x}", hash.digest()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_endless_line_is_refused() {
        let error = Reader::open(io::BufReader::new(io::repeat(b'x'))).map(drop).unwrap_err();
        assert_eq!(error.to_string(), "line 1 is longer than 64 MiB");
    }
}
