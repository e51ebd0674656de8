//! What a command has printed, and assertions about it.

use std::fmt;
use std::process::Command;

use serde_json::Value;

#[derive(Debug, PartialEq)]
pub struct Answer {
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
    /// The standard output on one line, or the error of a command that was refused.
    pub text: String,
}

impl Answer {
    /// Runs a command that must accept its input.
    #[track_caller]
    pub fn of(command: &mut Command) -> Self {
        let answer = Self::or_refusal(command);
        assert!(answer.code != 2, "{command:?} was refused: {answer}");
        answer
    }

    /// Also allows the exit code 2, for a test that checks the code itself.
    #[track_caller]
    pub fn or_refusal(command: &mut Command) -> Self {
        let output = command.output().unwrap();
        let Some(code @ 0..=2) = output.status.code() else { panic!("{command:?}: {output:?}") };
        let stdout = String::from_utf8(output.stdout).unwrap();
        let stderr = String::from_utf8(output.stderr).unwrap();
        let text = words(if code == 2 { &stderr } else { &stdout });
        Self { code, stdout, stderr, text }
    }

    #[track_caller]
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|error| panic!("{error}: {self}"))
    }

    #[track_caller]
    pub fn exits(&self, code: i32) -> &Self {
        assert_eq!(self.code, code, "{self}");
        self
    }

    /// The text has this part, wherever its lines break.
    #[track_caller]
    pub fn says(&self, part: &str) -> &Self {
        assert!(has(&self.text, part), "lacks {part:?}: {self}");
        self
    }

    /// The standard output has this part with exactly these spaces and line breaks.
    #[track_caller]
    pub fn prints(&self, part: &str) -> &Self {
        assert!(self.stdout.contains(part), "lacks {part:?}: {self}");
        self
    }

    /// The standard error has this part, wherever its lines break.
    #[track_caller]
    pub fn warns(&self, part: &str) -> &Self {
        assert!(words(&self.stderr).contains(part), "no warning {part:?}: {self}");
        self
    }

    /// One of the outputs has this part, for a table whose cases differ in which one.
    #[track_caller]
    pub fn mentions(&self, part: &str) -> &Self {
        assert!(has(&words(&self.to_string()), part), "lacks {part:?}: {self}");
        self
    }

    /// Neither output has this part.
    #[track_caller]
    pub fn omits(&self, part: &str) -> &Self {
        assert!(!has(&words(&self.to_string()), part), "has {part:?}: {self}");
        self
    }

    /// The text has this part if and only if it is expected.
    #[track_caller]
    pub fn says_if(&self, is_expected: bool, part: &str) -> &Self {
        if is_expected { self.says(part) } else { self.omits(part) }
    }

    /// Says all of `wanted`, and omits all of `unwanted`.
    #[track_caller]
    pub fn shows(&self, wanted: &[&str], unwanted: &[&str]) -> &Self {
        for part in wanted {
            self.says(part);
        }
        for part in unwanted {
            self.omits(part);
        }
        self
    }

    #[track_caller]
    pub fn starts_with(&self, part: &str) -> &Self {
        assert!(self.text.starts_with(part), "does not start with {part:?}: {self}");
        self
    }

    /// The standard error is empty.
    #[track_caller]
    pub fn quiet(self) -> Self {
        assert_eq!(self.stderr, "");
        self
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}{}", self.stdout, self.stderr)
    }
}

/// Whether the text has this part, also as the start of a sentence.
fn has(text: &str, part: &str) -> bool {
    let first = part.chars().next().map_or(0, char::len_utf8);
    text.contains(part) || text.contains(&(part[..first].to_uppercase() + &part[first..]))
}

/// The text on one line, with single spaces between its words.
fn words(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

/// The JSON has all of `wanted`, and none of `unwanted`.
#[track_caller]
pub fn check_json(value: &Value, wanted: &[&str], unwanted: &[&str]) {
    let text = value.to_string();
    for part in wanted {
        assert!(has(&text, part), "lacks {part:?}: {value:#}");
    }
    for part in unwanted {
        assert!(!has(&text, part), "has {part:?}: {value:#}");
    }
}
