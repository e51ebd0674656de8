//! A command line, built from arguments.

use std::fmt;

use itertools::Itertools;
use serde::{Serialize, Serializer};

use super::text::{printable, quote};

const KUBECTL: &str = "kubectl";
const QUORATE: &str = "quorate";

/// A command that users copy. It is displayed and serialized as one quoted line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    program: &'static str,
    arguments: Vec<Argument>,
    /// The flags that select the cluster.
    connection: Vec<String>,
    stdin: Option<String>,
    /// Reads the output of this command.
    reader: Option<Box<Command>>,
    /// Runs if this command fails.
    fallback: Option<Box<Command>>,
    script: Option<Script>,
    /// Whether `plan --apply` repeats it until it succeeds.
    is_repeated: bool,
    /// It only checks that an object is still the one that a block was written for.
    is_guard: bool,
    /// Whether it may delete a claim or change a volume.
    is_permitted: bool,
    /// Whether its arguments name its input, so that it does not read the cluster of the answer.
    has_own_input: bool,
}

/// The proof that a command may delete a claim or change a volume. Only `safety/grant.rs` has such
/// proofs. Without one, the command is printed and run as `false`, which ends its block.
pub(crate) trait Permission {}

/// Stands in for the program that `kubectl exec` starts, when Quorate runs the command itself.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Script {
    text: String,
    is_needed: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Argument {
    text: String,
    /// It names an object, and must not be read as a flag.
    is_operand: bool,
}

/// What starts a command as a process.
#[cfg(feature = "kubernetes")]
pub(crate) struct Parts<'a> {
    pub program: &'static str,
    pub arguments: Vec<&'a str>,
    pub stdin: Option<&'a str>,
    /// Runs if the process fails.
    pub fallback: Option<&'a Command>,
    pub is_repeated: bool,
}

impl Command {
    /// `kubectl` with the words of a subcommand, such as `rollout status`.
    pub(crate) fn kubectl(subcommand: &'static str) -> Self {
        Self::new(KUBECTL).args(subcommand.split_whitespace())
    }

    /// A subcommand of this program.
    pub(crate) fn quorate(subcommand: &'static str) -> Self {
        Self::new(QUORATE).args(subcommand.split_whitespace())
    }

    pub(crate) fn new(program: &'static str) -> Self {
        Self {
            program,
            arguments: Vec::new(),
            connection: Vec::new(),
            stdin: None,
            reader: None,
            fallback: None,
            script: None,
            is_repeated: false,
            is_guard: false,
            is_permitted: false,
            has_own_input: false,
        }
    }

    /// Adds words that may be flags. Text from the cluster goes into [`Self::operand`].
    pub(crate) fn args(mut self, words: impl IntoIterator<Item = impl fmt::Display>) -> Self {
        let argument = |text: String| Argument { text, is_operand: false };
        self.arguments.extend(words.into_iter().map(|word| argument(word.to_string())));
        self
    }

    pub(crate) fn flag(self, name: &'static str, value: impl fmt::Display) -> Self {
        self.args([name]).args([value])
    }

    pub(crate) fn namespace(self, namespace: &str) -> Self {
        self.flag("--namespace", namespace)
    }

    /// Adds a word that is no flag, even if it starts with a dash.
    pub(crate) fn operand(mut self, word: impl fmt::Display) -> Self {
        self.arguments.push(Argument { text: word.to_string(), is_operand: true });
        self
    }

    pub(crate) fn operands(self, words: impl IntoIterator<Item = impl fmt::Display>) -> Self {
        words.into_iter().fold(self, Self::operand)
    }

    /// Adds `kind/name`.
    pub(crate) fn object(self, kind: &str, name: &str) -> Self {
        self.operand(format_args!("{kind}/{name}"))
    }

    /// Adds an object of any API group, such as `cluster.postgresql.cnpg.io orders`.
    pub(crate) fn resource(self, group: &str, kind: &str, name: &str) -> Self {
        let dot = if group.is_empty() { "" } else { "." };
        self.operand(format_args!("{}{dot}{group}", kind.to_lowercase())).operand(name)
    }

    pub(crate) fn stdin(self, text: impl fmt::Display) -> Self {
        Self { stdin: Some(text.to_string()), ..self }
    }

    pub(crate) fn pipe(self, reader: Self) -> Self {
        Self { reader: Some(Box::new(reader)), ..self }
    }

    pub(crate) fn or_else(self, fallback: Self) -> Self {
        Self { fallback: Some(Box::new(fallback)), ..self }
    }

    /// Lets the block go on if the command fails.
    pub(crate) fn optional(self) -> Self {
        self.or_else(Self::new("true"))
    }

    /// Completes `kubectl wait OBJECT` to a guard, which fails at once unless a condition holds.
    pub(crate) fn expect_condition(self, condition: impl fmt::Display) -> Self {
        Self { is_guard: true, ..self.flag("--for", condition).flag("--timeout", "0s") }
    }

    /// The same for a field, such as `.metadata.uid`.
    pub(crate) fn expect(self, path: &str, value: impl fmt::Display) -> Self {
        self.expect_condition(format_args!("jsonpath={{{path}}}={value}"))
    }

    /// The same for an object that must not exist.
    pub(crate) fn expect_absent(self) -> Self {
        self.expect_condition("delete")
    }

    pub(crate) fn is_guard(&self) -> bool {
        self.is_guard
    }

    pub(crate) fn permitted_by(self, _: &impl Permission) -> Self {
        Self { is_permitted: true, ..self }
    }

    /// Replaces each `--timeout` that is longer than some seconds.
    pub(crate) fn within(mut self, limit: &str) -> Self {
        let flag = self.arguments.iter().position(|word| word.text == "--timeout");
        let value = flag.and_then(|flag| self.arguments.get_mut(flag + 1));
        if let Some(value) = value.filter(|value| !value.text.ends_with('s')) {
            limit.clone_into(&mut value.text);
        }
        self.fallback = self.fallback.map(|fallback| Box::new(fallback.within(limit)));
        self
    }

    /// For a check that changes nothing, and may pass only after some time.
    pub(crate) fn repeated(self) -> Self {
        Self { is_repeated: true, ..self }
    }

    /// Lets `plan --apply` pass the arguments of the program after `--` to a script for `sh`, which
    /// finds the credentials in the pod. The line for people stays short.
    pub(crate) fn through_script(self, text: String, is_needed: bool) -> Self {
        Self { script: Some(Script { text, is_needed }), ..self }
    }

    /// The command with its script, and whether it is useless without. None if it has none.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn scripted(&self) -> Option<(Self, bool)> {
        let Script { text, is_needed } = self.script.as_ref()?;
        let program = self.arguments.iter().position(|word| word.text == "--")? + 1;
        let mut command = Self { script: None, ..self.clone() };
        let mut words = command.arguments.split_off(program).into_iter();
        words.next();
        command = command.args(["sh", "-c", text, "sh"]);
        command.arguments.extend(words);
        Some((command, *is_needed))
    }

    pub(crate) fn with_own_input(self) -> Self {
        Self { has_own_input: true, ..self }
    }

    /// The line, with `program` in place of each `quorate`.
    pub(crate) fn line_with(&self, program: &str) -> String {
        let own = Self { reader: None, ..self.clone() }.to_string();
        let own = match own.strip_prefix(QUORATE) {
            Some(arguments) if self.program == QUORATE => format!("{program}{arguments}"),
            _ => own,
        };
        match &self.reader {
            Some(_) if self.fallback.is_some() => self.to_string(),
            Some(reader) => format!("{own} | {}", reader.line_with(program)),
            None => own,
        }
    }

    /// The arguments, if this is a command of Quorate. One that feeds a pipe reads no cluster.
    pub(crate) fn own_arguments(&self) -> Option<Vec<&str>> {
        (self.program == QUORATE && self.reader.is_none() && !self.has_own_input)
            .then(|| self.words())
    }

    /// None for a pipeline, which is more than one process.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn parts(&self) -> Option<Parts<'_>> {
        self.reader.is_none().then(|| Parts {
            program: if self.is_forbidden() { "false" } else { self.program },
            arguments: self.connected_words(),
            stdin: self.stdin.as_deref(),
            fallback: self.fallback.as_deref(),
            is_repeated: self.is_repeated,
        })
    }

    pub(crate) fn connect(&mut self, flags: &[String]) {
        if self.program == KUBECTL || self.own_arguments().is_some() {
            self.connection = flags.to_vec();
        }
        for other in self.reader.iter_mut().chain(&mut self.fallback) {
            other.connect(flags);
        }
    }

    /// Whether it would delete a claim or change a volume without a [`Permission`].
    fn is_forbidden(&self) -> bool {
        let kinds: &[&str] = match self.arguments.first().map_or("", |verb| &verb.text) {
            _ if self.is_permitted || self.program != KUBECTL => return false,
            "delete" => &["pv", "persistentvolume", "pvc", "persistentvolumeclaim"],
            "patch" | "edit" | "replace" | "label" | "annotate" => &["pv", "persistentvolume"],
            _ => return false,
        };
        // The first operand is a kind. Later ones are names, unless they have the form `kind/name`.
        let operands = self.arguments.iter().filter(|word| word.is_operand).enumerate();
        let mut named = operands.filter_map(|(position, word)| match word.text.split_once('/') {
            Some((kind, _)) => Some(kind),
            None => (position == 0).then_some(&*word.text),
        });
        named.any(|kind| kinds.contains(&kind.trim_end_matches('s')))
    }

    /// The arguments, with the flags that select the cluster.
    fn connected_words(&self) -> Vec<&str> {
        let mut words = self.words();
        let end_of_flags = words.iter().position(|word| *word == "--").unwrap_or(words.len());
        words.splice(end_of_flags..end_of_flags, self.connection.iter().map(String::as_str));
        words
    }

    /// The arguments. If an operand looks like a flag, all operands follow `--`.
    fn words(&self) -> Vec<&str> {
        let all = self.arguments.iter();
        if !all.clone().any(|word| word.is_operand && word.text.starts_with('-')) {
            return all.map(|word| word.text.as_str()).collect();
        }

        let others = all.clone().filter(|word| !word.is_operand).map(|word| word.text.as_str());
        let operands = all.filter(|word| word.is_operand).map(|word| word.text.as_str());
        others.chain(["--"]).chain(operands).collect()
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_forbidden() {
            return f.write_str("false");
        }
        let mut words = self.connected_words();
        words.insert(0, self.program);
        let mut line = words.into_iter().map(quote).join(" ");

        if let Some(stdin) = &self.stdin {
            // The `echo` of some shells interprets backslashes.
            let print = if printable(stdin).contains('\\') { "printf %s" } else { "echo" };
            line = format!("{print} {} | {line}", quote(stdin));
        }
        if let Some(reader) = &self.reader {
            line = format!("{line} | {reader}");
        }

        match &self.fallback {
            Some(fallback) => write!(f, "{{ {line} || {fallback}; }}"),
            None => f.write_str(&line),
        }
    }
}

impl Serialize for Command {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_passes_each_argument_on_unchanged() {
        for text in ["$(echo x)", "`echo x`", "it's", "a \"b\" \\n", "*", "~", "a;b", "!x", "", "#"]
        {
            let line = Command::new("printf").args(["[%s]"]).operand(text).to_string();
            let mut shell = std::process::Command::new("sh");
            let output = shell.env_remove("KUBECONFIG").args(["-c", &line]).output().unwrap();
            assert_eq!(String::from_utf8(output.stdout).unwrap(), format!("[{text}]"), "{line}");
        }
    }

    #[test]
    fn a_name_is_never_a_flag() {
        let mut command = Command::kubectl("delete").operand("--all").namespace("shop");
        command.connect(&["--context".into(), "my cluster".into()]);
        let expected = "kubectl delete --namespace shop --context 'my cluster' -- --all";
        assert_eq!(command.to_string(), expected);
    }

    #[test]
    fn no_command_deletes_a_claim_or_changes_a_volume_without_a_permission() {
        for command in [
            Command::kubectl("delete").object("pod", "db-0").object("pvc", "data"),
            Command::kubectl("delete").resource("", "PersistentVolumeClaim", "data"),
            Command::kubectl("edit").operands(["persistentvolumes", "disk"]),
        ] {
            assert_eq!(command.to_string(), "false");
        }
        let named_pvc = Command::kubectl("delete").operands(["pod", "pvc"]);
        assert_eq!(named_pvc.to_string(), "kubectl delete pod pvc");
    }

    #[test]
    fn a_command_has_no_control_characters() {
        let line = Command::kubectl("get").operand("a\n\u{1b}[2J\0").stdin("\r").to_string();
        assert!(!line.contains(char::is_control), "{line:?}");
    }
}
