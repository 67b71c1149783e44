//! `reelmesh completions` and `__man`: generate shell completions and manual pages.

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
pub(crate) fn run(args: &Args, program: Command) -> Result<ExitCode, Error> {
    let failed = |error: std::io::Error| {
        Error::new(
            Kind::Failed,
            format!("cannot write to {}: {error}", args.folder.display()),
        )
    };
    std::fs::create_dir_all(&args.folder).map_err(failed)?;
    clap_mangen::generate_to(program.clone(), &args.folder).map_err(failed)?;
    let mut program = for_completion(program);
    for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
        clap_complete::generate_to(shell, &mut program, "reelmesh", &args.folder)
            .map_err(failed)?;
    }
    Ok(ExitCode::SUCCESS)
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) fn print_completions(shell: Shell, program: Command) -> ExitCode {
    print!("{}", completions(shell, program));
    ExitCode::SUCCESS
}

fn completions(shell: Shell, program: Command) -> String {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut for_completion(program), "reelmesh", &mut script);
    String::from_utf8_lossy(&script).into_owned()
}

/// Returns `program` without its hidden options and commands, which `clap_complete` would offer.
fn for_completion(mut program: Command) -> Command {
    // Building gives each command its own copy of `--help` and of the global options.
    program.build();
    without_hidden(&program)
}

fn without_hidden(command: &Command) -> Command {
    let options = command
        .get_arguments()
        .filter(|option| !option.is_hide_set())
        .map(|option| option.clone().global(false));
    let commands = command
        .get_subcommands()
        .filter(|command| !command.is_hide_set())
        .map(without_hidden);
    // Clap needs static names. The process exits soon afterwards.
    let name: &'static str = command.get_name().to_owned().leak();
    Command::new(name)
        .about(command.get_about().cloned().unwrap_or_default())
        .version(env!("CARGO_PKG_VERSION"))
        .disable_help_flag(true)
        .disable_version_flag(true)
        .disable_help_subcommand(true)
        .args(options)
        .subcommands(commands)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ClientOnly, definition};

    #[test]
    fn completions_offer_nothing_hidden() {
        for shell in [Shell::Bash, Shell::Zsh, Shell::Fish, Shell::PowerShell] {
            let script = completions(shell, definition::<ClientOnly>());
            for visible in ["audio-sync", "permanently", "server"] {
                assert!(script.contains(visible), "{shell} lacks {visible}");
            }
            for hidden in ["__url", "__man", "color-space"] {
                assert!(!script.contains(hidden), "{shell} offers {hidden}");
            }
        }
    }
}
