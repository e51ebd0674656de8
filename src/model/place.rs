//! Where in its files a user finds an object.

use std::fmt;
use std::path::Path;

use serde::Serialize;

use super::Str;

/// The line at which an object or a patch starts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[non_exhaustive]
pub struct Place {
    /// The path as the user has given it, or `-` for standard input.
    pub file: Str,
    /// Starts at 1.
    pub line: usize,
    /// The template that Helm names in its comment `# Source:`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source: Option<Str>,
}

impl Place {
    pub(crate) fn new(file: &Path, line: usize) -> Self {
        let file = file.strip_prefix(".").unwrap_or(file).to_string_lossy();
        Self { file: file.as_ref().into(), line, source: None }
    }

    pub(crate) fn is_piped(&self) -> bool {
        self.file == "-" || self.file.starts_with("/dev/")
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { file, line, source } = self;
        match (self.is_piped(), source) {
            (true, Some(source)) => write!(f, "{source} (line {line} of the input)"),
            (true, None) => write!(f, "line {line} of the input"),
            (false, Some(source)) => write!(f, "{file}:{line} (from {source})"),
            (false, None) => write!(f, "{file}:{line}"),
        }
    }
}
