//! How the user calls this program, so that commands in the output work when copied.

use itertools::Itertools;

use crate::model::{NodeNames, Str};
use crate::steps::{Command, quote};

/// The program, and the flags that select the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invocation {
    /// For example `kubectl quorate`.
    program: String,
    /// The flags with their values, for example `--snapshot` and `dump.json`.
    cluster: Vec<String>,
    /// What sentences call the nodes of that cluster. Commands have the whole names.
    pub(crate) nodes: NodeNames,
}

impl Invocation {
    pub fn new(program: impl Into<String>, cluster: Vec<String>) -> Self {
        Self { program: program.into(), cluster, nodes: NodeNames::default() }
    }

    pub(crate) fn with_nodes<'a>(&self, nodes: impl IntoIterator<Item = &'a Str>) -> Self {
        Self { nodes: nodes.into_iter().collect(), ..self.clone() }
    }

    /// For text that does not know how the user has called the program.
    pub fn plain() -> Self {
        Self::new("quorate", Vec::new())
    }

    /// The command line for these arguments and the same cluster.
    pub fn command<'a>(&'a self, arguments: impl IntoIterator<Item = &'a str>) -> String {
        let flags = self.cluster.iter().map(|flag| &**flag);
        let quoted = arguments.into_iter().chain(flags).map(quote);
        [self.program.clone()].into_iter().chain(quoted).join(" ")
    }

    /// The flags that point kubectl at the same cluster, with their values.
    pub(crate) fn connection(&self) -> Vec<String> {
        self.cluster
            .chunks(2)
            .filter(|flag| {
                matches!(flag[0].as_str(), "--context" | "--kubeconfig" | "--as" | "--as-group")
            })
            .flatten()
            .cloned()
            .collect()
    }

    /// The command of a step, for the same cluster.
    pub(crate) fn line(&self, command: &Command) -> String {
        if let Some(arguments) = command.own_arguments() {
            return self.command(arguments);
        }

        let mut command = command.clone();
        command.connect(&self.connection());
        command.line_with(&self.program)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_reads_the_same_cluster() {
        let dump = ["--snapshot".to_owned(), "my dump's.json".to_owned()];
        let invocation = Invocation::new("kubectl quorate", dump.to_vec());
        let expected = r#"kubectl quorate fix shop/db --snapshot "my dump's.json""#;
        assert_eq!(invocation.command(["fix", "shop/db"]), expected);
    }
}
