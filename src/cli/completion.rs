//! `quorate completion` and `quorate man`: files for shells and for `man`, made from the commands
//! themselves.

use std::process::ExitCode;

use clap::CommandFactory;
use clap_complete::{Shell, generate};
use clap_mangen::Man;

use super::{Cli, print_verbatim};

/// The name of the program in these files.
const PROGRAM: &str = "quorate";

#[derive(Debug, clap::Args)]
pub(crate) struct CompletionArgs {
    /// The shell.
    #[arg(value_enum)]
    shell: Shell,
}

pub(crate) fn run(args: &CompletionArgs) -> anyhow::Result<ExitCode> {
    let mut script = Vec::new();
    generate(args.shell, &mut Cli::command(), PROGRAM, &mut script);
    print_verbatim(&String::from_utf8(script)?)?;
    Ok(ExitCode::SUCCESS)
}

/// Prints the man page, with a section for each command.
pub(crate) fn man() -> anyhow::Result<ExitCode> {
    let mut page = Vec::new();
    let mut all = Cli::command();
    all.build();
    Man::new(all.clone()).render(&mut page)?;
    for command in all.get_subcommands().filter(|command| !command.is_hide_set()) {
        let man = Man::new(command.clone());
        man.render_name_section(&mut page)?;
        man.render_synopsis_section(&mut page)?;
        man.render_options_section(&mut page)?;
    }
    print_verbatim(&String::from_utf8(page)?)?;
    Ok(ExitCode::SUCCESS)
}
