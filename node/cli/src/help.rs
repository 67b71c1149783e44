//! Help that is grouped by task, and usage errors that suggest only visible commands.

use std::ffi::OsString;
use std::fmt::Write as _;
use std::process::ExitCode;

use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use protocol::format_level::FormatLevel;

use crate::{Error, Kind, Shared};

/// Builds the `after_help` of a command from example command lines, given without `reelmesh`.
#[macro_export]
macro_rules! examples {
    ($($line:literal),+ $(,)?) => {
        concat!("Examples:", $("\n  reelmesh ", $line),+)
    };
}

/// The commands that `--help` lists, in the order of the work.
const MAIN_GROUPS: [(&str, &str); 3] = [
    (
        "From the camera to the cut",
        "upload ls proxies rules download subclips pull",
    ),
    ("Review and jobs", "links comments jobs"),
    ("Cluster", "login setup serve status doctor"),
];

/// The headings of `help --all`, with their commands. The client-only binary lacks some of them.
pub const GROUPS: [(&str, &str); 6] = [
    (
        "Media",
        "upload ls show download rename set mv rm render sequences trash cards originals archives tags fields folders bins",
    ),
    (
        "Editing",
        "subclips pull stringouts transcripts proxies rules luts grades audio-sync audio-tracks",
    ),
    (
        "Review",
        "comments versions approvals links upload-links branding",
    ),
    (
        "Users and access",
        "login logout whoami users projects tokens audit",
    ),
    (
        "Cluster",
        "status jobs nodes storage deletions sites pools setup serve work pause resume cluster join apply address backup restore recovery-key extract found origin signing-keys doctor",
    ),
    ("Other", "webhooks help version completions"),
];

const FOOTER: &str = concat!(
    examples!(
        "upload /media/A001 --wait",
        "proxies create --card A001 --wait",
        "download --card A001 --proxies -o A001.zip",
        "pull cut.edl -o Pulls"
    ),
    "\n\nRun `reelmesh help COMMAND` for help with a command, and `reelmesh help --all` for all commands.",
    "\nEvery node serves the manual at /manual/, for example http://127.0.0.1:8080/manual/"
);

const ALL_FOOTER: &str = "\
You can refer to a video by its name, its ID, or a unique part of either. Commands that delete
need the exact name or the full ID. Run `reelmesh help COMMAND` for help with a command.";

/// Replaces the flat list of commands in the help with [`MAIN_GROUPS`].
pub(crate) fn with_main_commands(program: Command) -> Command {
    with_groups(program, &MAIN_GROUPS).after_help(FOOTER)
}

/// Prints the help with every command.
pub(crate) fn print_all(program: Command, is_json: bool) -> ExitCode {
    let program = with_groups(program, &GROUPS).after_help(ALL_FOOTER);
    print(program, &[], is_json)
}

fn with_groups(program: Command, groups: &[(&str, &str)]) -> Command {
    let styles = program.get_styles();
    let (header, literal) = (*styles.get_header(), *styles.get_literal());
    let mut text = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (title, names) in groups {
        _ = writeln!(text, "\n{header}{title}:{header:#}");
        for command in names
            .split(' ')
            .filter_map(|name| program.find_subcommand(name))
        {
            let name = command.get_name();
            let about = command.get_about().map(ToString::to_string);
            let about = about.unwrap_or_default();
            _ = writeln!(text, "  {literal}{name:<12}{literal:#}  {about}");
        }
    }
    _ = writeln!(text, "\n{header}Options:{header:#}");
    text.push_str("{options}{after-help}");
    program.help_template(text)
}

/// Prints the help of the command at `path`, as `--help` does.
pub(crate) fn print(program: Command, path: &[String], is_json: bool) -> ExitCode {
    let words = path.iter().map(String::as_str);
    let words = std::iter::once("reelmesh").chain(words).chain(["--help"]);
    let arguments: Vec<OsString> = words.map(OsString::from).collect();
    match program.clone().try_get_matches_from(&arguments) {
        Ok(_) => ExitCode::SUCCESS,
        Err(error) => report(error, program, &arguments, is_json),
    }
}

pub(crate) fn print_version(shared: &Shared, commit: Option<&str>) -> ExitCode {
    let (version, level) = (env!("CARGO_PKG_VERSION"), FormatLevel::NEWEST);
    let value = serde_json::json!({ "version": version, "commit": commit, "format_level": level });
    let commit = commit.unwrap_or("unknown");
    let text = || format!("reelmesh {version} (commit {commit}, format level {level})");
    crate::output::print(shared, &value, text);
    ExitCode::SUCCESS
}

/// Prints a usage error, or the help that clap returns as an error, and returns the exit code.
pub(crate) fn report(
    mut error: clap::Error,
    mut program: Command,
    arguments: &[OsString],
    is_json: bool,
) -> ExitCode {
    if !error.use_stderr() {
        error.exit();
    }
    program.build();
    let command = arguments
        .iter()
        .skip(1)
        .fold(&program, |command, argument| {
            command.find_subcommand(argument).unwrap_or(command)
        });
    // Clap prints the help by itself only if no option is set, not even through the environment.
    if error.kind() == ErrorKind::MissingSubcommand && !is_json {
        let help = command.clone().render_help().to_string();
        crate::progress::print_notice(help.trim_end());
        return ExitCode::from(Kind::Usage as u8);
    }
    suggest_only_visible(&mut error, command);
    if is_json {
        return Error::from(error).report_as(true);
    }
    error.exit()
}

/// Replaces aliases in the suggestions of `error` with the visible names, and drops hidden ones.
fn suggest_only_visible(error: &mut clap::Error, command: &Command) {
    for kind in [
        ContextKind::SuggestedSubcommand,
        ContextKind::ValidSubcommand,
    ] {
        let Some(ContextValue::Strings(names)) = error.remove(kind) else {
            continue;
        };
        let mut visible = Vec::new();
        for found in names
            .iter()
            .filter_map(|name| command.find_subcommand(name))
        {
            let name = found.get_name().to_owned();
            if !found.is_hide_set() && !visible.contains(&name) {
                visible.push(name);
            }
        }
        if !visible.is_empty() {
            error.insert(kind, ContextValue::Strings(visible));
        }
    }
    if let Some(ContextValue::String(flag)) = error.remove(ContextKind::SuggestedArg) {
        let flag = flag.trim_start_matches('-');
        let option = command.get_arguments().find(|option| {
            let aliases = option.get_all_aliases().unwrap_or_default();
            !option.is_hide_set() && (option.get_long() == Some(flag) || aliases.contains(&flag))
        });
        if let Some(long) = option.and_then(clap::Arg::get_long) {
            let flag = ContextValue::String(format!("--{long}"));
            error.insert(ContextKind::SuggestedArg, flag);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ClientOnly, definition};

    #[test]
    fn the_client_only_help_has_no_server_or_hidden_commands() {
        let mut program = with_groups(definition::<ClientOnly>(), &GROUPS);
        let help = program.render_help().to_string();
        assert!(help.contains("\nEditing:\n  subclips "), "{help}");
        for hidden in ["\n  serve ", "\n  videos ", "__", "--to "] {
            assert!(!help.contains(hidden), "{help}");
        }
    }

    #[test]
    fn typos_suggest_only_visible_names() {
        let message = |words: &[&str]| {
            let mut program = definition::<ClientOnly>();
            let mut error = program.clone().try_get_matches_from(words).unwrap_err();
            program.build();
            let command = program.find_subcommand(words[1]).unwrap_or(&program);
            suggest_only_visible(&mut error, command);
            error.to_string()
        };
        assert!(message(&["reelmesh", "subtitle"]).contains("'transcripts'"));
        assert!(!message(&["reelmesh", "__mam"]).contains("__man"));
        assert!(message(&["reelmesh", "upload", "--color-spac"]).contains("'--colour-space'"));
    }
}
