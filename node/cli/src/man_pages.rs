//! `reelmesh __man`: writes manual pages and shell completions, for packages.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Command;
use clap_complete::Shell;

use super::{Error, Kind};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Folder to write to.
    folder: PathBuf,
}

/// Writes a manual page for `program` and for each of its commands, and completions for the shells.
pub(crate) fn run(args: &Args, program: &Command) -> Result<ExitCode, Error> {
    let failed = |error: std::io::Error| {
        Error::new(
            Kind::Failed,
            format!("cannot write to {}: {error}", args.folder.display()),
        )
    };
    std::fs::create_dir_all(&args.folder).map_err(failed)?;
    clap_mangen::generate_to(program.clone(), &args.folder).map_err(failed)?;
    let mut program = without_hidden(program);
    for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
        clap_complete::generate_to(shell, &mut program, "reelmesh", &args.folder)
            .map_err(failed)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns `program` without its hidden options and commands, which `clap_complete` would offer.
fn without_hidden(program: &Command) -> Command {
    let options = program
        .get_arguments()
        .filter(|option| !option.is_hide_set());
    let commands = program
        .get_subcommands()
        .filter(|command| !command.is_hide_set());
    Command::new("reelmesh")
        .version(env!("CARGO_PKG_VERSION"))
        .disable_help_subcommand(true)
        .args(options.cloned())
        .subcommands(commands.cloned())
}
