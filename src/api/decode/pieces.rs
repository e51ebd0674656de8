//! Splits what shells and tools leave in one file: outputs that were appended, in JSON or YAML,
//! with warnings and logs between them.

use std::fmt;

use serde_json::value::RawValue;

use super::error::DecodeError;
use super::yaml::{self, Document};
use crate::model::MARK;

/// The lines around the logs in the output of `kubectl cluster-info dump`.
const LOGS_START: &str = "==== START logs for ";
const LOGS_END: &str = "==== END logs for ";

/// How kubectl, Helm and shells start messages that can end up in their output.
const MESSAGES: [&str; 12] = [
    "Release \"",
    "level=",
    "Warning:",
    "WARNING:",
    "Error from server",
    "Error:",
    "error:",
    "Pulled:",
    "Digest:",
    "No resources found",
    "Cluster info dumped to",
    "Request log error:",
];

/// How the prompts of shells start.
const PROMPTS: [&str; 5] = ["$ ", "% ", "❯ ", "➜ ", "PS "];

/// If a text in brackets fails as JSON within this many bytes, it may be YAML in flow style.
const FLOW_STYLE_BYTES_MAX: usize = 1 << 16;

pub(super) enum Piece<'a> {
    Json(&'a str),
    Yaml(Document<'a>),
    Message(SkippedLine),
    /// Invalid JSON, which ends the text. The line of the error counts from the start of the piece.
    Broken {
        text: &'a str,
        lines_before: usize,
        error: serde_json::Error,
    },
}

/// A line that belongs to no document. Its text is not kept: it may be a command with a password.
pub(crate) struct SkippedLine {
    number: usize,
    /// One of [`MESSAGES`].
    start: Option<&'static str>,
}

struct Splitter<'a> {
    rest: &'a str,
    lines_before: usize,
    pieces: Vec<Piece<'a>>,
}

/// The logs of containers are skipped, and need not be text. This leaves only ASCII in them.
pub(crate) fn blank_logs(bytes: &mut [u8]) {
    let mut is_log = false;
    for line in bytes.split_inclusive_mut(|byte| *byte == b'\n') {
        is_log |= line.starts_with(LOGS_START.as_bytes());
        if is_log {
            line.iter_mut().filter(|byte| !byte.is_ascii()).for_each(|byte| *byte = b'?');
            is_log = !str::from_utf8(line).is_ok_and(|line| line.contains(LOGS_END));
        }
    }
}

/// Refuses objects in UTF-8 that were appended to a file in UTF-16. Each two of their letters have
/// become one valid character, so they would pass as a comment or as the end of a value.
pub(crate) fn require_one_encoding(text: &str) -> Result<(), DecodeError> {
    /// `apiVersion`, from an even and an odd byte, in both byte orders.
    const GARBLED: [&str; 4] = [
        "\u{7061}\u{5669}\u{7265}\u{6973}",
        "\u{6170}\u{6956}\u{6572}\u{7369}",
        "\u{6970}\u{6556}\u{7372}\u{6f69}",
        "\u{7069}\u{5665}\u{7273}\u{696f}",
    ];
    let is_mixed = !text.is_ascii() && GARBLED.iter().any(|word| text.contains(word));
    if is_mixed { Err(DecodeError::MixedEncodings) } else { Ok(()) }
}

pub(super) fn split(text: &str) -> Vec<Piece<'_>> {
    let mut splitter = Splitter { rest: text, lines_before: 0, pieces: Vec::new() };
    while !splitter.rest.is_empty() {
        splitter.next_piece();
    }
    splitter.pieces
}

impl fmt::Display for SkippedLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.start {
            Some(start) => write!(f, "skipped line {}, which starts with `{start}`", self.number),
            None => write!(f, "skipped line {}, which belongs to no object", self.number),
        }
    }
}

impl<'a> Splitter<'a> {
    fn next_piece(&mut self) {
        self.rest = self.rest.trim_start_matches(MARK);
        let start = self.rest.trim_start_matches([' ', '\t', '\r']);
        if start.starts_with(['{', '[']) && !is_prompt(start) {
            return self.json();
        }

        let line = self.rest.split_inclusive('\n').next().unwrap_or_default();
        if start.is_empty() || start.starts_with('\n') {
            self.take(line.len());
        } else if line.starts_with(LOGS_START) {
            // Without its end, the log may hide documents that follow it.
            match self.rest.find(LOGS_END) {
                Some(end) => {
                    self.take(end);
                    self.take(self.rest.find('\n').unwrap_or(self.rest.len()));
                }
                None => self.message(self.rest.len()),
            }
        } else if starts_notes(self.rest) {
            let lines = self.rest.split_inclusive('\n').skip(1);
            let notes = lines.take_while(|line| !ends_notes(line));
            self.message(line.len() + notes.map(str::len).sum::<usize>());
        } else if is_message(line) || self.is_line_above_objects(line) {
            self.message(line.len());
        } else {
            self.yaml();
        }
    }

    fn is_line_above_objects(&self, line: &str) -> bool {
        let next = self.rest[line.len()..].split('\n').next().unwrap_or_default();
        let is_above_yaml = next.starts_with("apiVersion:") && !line.contains(": ");
        !line.starts_with(['-', '#'])
            && !line.trim_end().ends_with(':')
            && (starts_json(next) || (is_above_yaml && line.starts_with(char::is_alphanumeric)))
    }

    fn take(&mut self, bytes: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at(bytes);
        self.rest = rest;
        self.lines_before += taken.bytes().filter(|byte| *byte == b'\n').count();
        taken
    }

    fn message(&mut self, bytes: usize) {
        let number = self.lines_before + 1;
        let text = self.take(bytes);
        let start = MESSAGES.into_iter().find(|start| text.starts_with(start));
        self.pieces.push(Piece::Message(SkippedLine { number, start }));
    }

    fn json(&mut self) {
        let mut values = serde_json::Deserializer::from_str(self.rest).into_iter::<&RawValue>();
        match values.next() {
            Some(Err(error)) if self.may_be_flow_style(&error) => self.yaml(),
            Some(Err(error)) => {
                let lines_before = self.lines_before;
                let text = std::mem::take(&mut self.rest);
                self.pieces.push(Piece::Broken { text, lines_before, error });
            }
            value => {
                self.pieces.extend(value.and_then(Result::ok).map(|json| Piece::Json(json.get())));
                self.take(values.byte_offset());
            }
        }
    }

    fn may_be_flow_style(&self, error: &serde_json::Error) -> bool {
        let lines = self.rest.split_inclusive('\n').take(error.line().saturating_sub(1));
        let offset = lines.map(str::len).sum::<usize>() + error.column();
        let has_quoted_key =
            self.rest.trim_start().trim_start_matches(['{', '[']).trim_start().starts_with('"');
        !error.is_eof()
            && (!has_quoted_key || self.rest.len() < FLOW_STYLE_BYTES_MAX)
            && offset < FLOW_STYLE_BYTES_MAX
    }

    /// Takes YAML up to the start of something else. A document has `apiVersion` and `kind` once,
    /// so a repetition starts another output that was appended without `---`.
    fn yaml(&mut self) {
        let mut length = 0;
        let mut seen = [false; 2];
        for line in self.rest.split_inclusive('\n') {
            if yaml::is_separator(line) {
                seen = [false; 2];
            }
            let key = ["apiVersion:", "kind:"].iter().position(|key| line.starts_with(key));
            let is_other = line.starts_with(MARK)
                || line.starts_with(LOGS_START)
                || starts_notes(&self.rest[length..]);
            let is_repeated = key.is_some() && seen == [true; 2];
            if length > 0 && (is_other || is_repeated || is_message(line) || starts_json(line)) {
                break;
            }
            key.into_iter().for_each(|key| seen[key] = true);
            length += line.len();
        }

        let lines_before = self.lines_before;
        let documents = yaml::documents(self.take(length));
        self.pieces.extend(documents.into_iter().map(|one| Piece::Yaml(one.after(lines_before))));
    }
}

fn starts_json(line: &str) -> bool {
    matches!(line.trim_end(), "{" | "[") || line.starts_with("{\"") || line.starts_with("[{\"")
}

fn is_message(line: &str) -> bool {
    // client-go logs lines such as `W0102 15:04:05.000000 1 warnings.go:70] text`.
    let is_logged = matches!(
        line.as_bytes(),
        [b'I' | b'W' | b'E', b'0'..=b'1', b'0'..=b'9', b'0'..=b'3', b'0'..=b'9', b' ', ..]
    );
    // Helm logs lines such as `coalesce.go:237: warning: text`.
    let word = line.split(' ').next().unwrap_or_default();
    let is_of_helm = word.split_once(".go:").is_some_and(|(file, _)| !file.contains(['"', ':']));
    is_logged || is_of_helm || is_prompt(line) || MESSAGES.iter().any(|it| line.starts_with(it))
}

/// For example `$ kubectl get pods`, `me@host:~$` or `[root@host ~]# helm template`.
fn is_prompt(text: &str) -> bool {
    let is_name = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    let after_user = text.strip_prefix('[').unwrap_or(text).trim_start_matches(is_name);
    let ends = |word: &str| word.ends_with(['$', '#', '%']);
    PROMPTS.iter().any(|start| text.starts_with(start))
        || (after_user.starts_with('@') && after_user.split_whitespace().take(2).any(ends))
}

/// Whether a text starts with what `helm install --dry-run` prints before or after the manifests.
fn starts_notes(text: &str) -> bool {
    let Some(rest) = text.strip_prefix("NAME: ") else {
        return ["NOTES:\n", "NOTES:\r\n"].iter().any(|start| text.starts_with(start));
    };
    let next = rest.lines().nth(1).unwrap_or_default();
    next.starts_with("LAST DEPLOYED: ") || next.starts_with("NAMESPACE: ")
}

fn ends_notes(line: &str) -> bool {
    yaml::is_separator(line) || line.starts_with("apiVersion:")
}
