//! Renders `docs/reference/commands.md` from the command tree.

use clap::{Arg, Command};
use node_cli::help::GROUPS;

pub(super) const REGENERATE: &str = "REELMESH_BLESS=1 make test ONLY=reelmesh";

const INTRODUCTION: &str = "\
# Commands

This page lists every `reelmesh` command. `reelmesh help COMMAND` shows the same text in a terminal.

You can refer to a video by its name, its name without the extension, a unique part of its name, or the first or last characters of its ID (at least four).
Commands that delete need the exact name or the full ID.
A duration is a number with a unit, such as `1h` or `14d`.

Tables show times in your local time zone, and can change between releases.
For scripts, use `--json`.";

const ENVIRONMENT_AND_EXIT_CODES: &str = "\
## Environment variables

An empty variable counts as unset. Options take precedence over variables.

| Variable | Description |
|---|---|
| `REELMESH_URL` | Default for `--server` |
| `REELMESH_TOKEN` | Default for `--api-token` |
| `REELMESH_CONFIG` | Default for `--config`, except in `upload` |
| `REELMESH_NODE` | Default for `--node` |
| `REELMESH_DATA_DIR` | Default for `--data-dir` |
| `REELMESH_JOIN_TOKEN` | Join token for `serve` and `join` |
| `REELMESH_JOIN_SECRET_FILE` | File with the join secret, instead of `cluster.join_secret_file` |
| `REELMESH_JOIN_ADDRESS` | Default for `--address` in `work` |
| `REELMESH_LOG` | Log filter for `serve`, such as `debug` |

## Exit codes

| Code | Meaning |
|---|---|
| 0 | Success |
| 1 | The command failed |
| 2 | Invalid usage, such as an unknown option or an ambiguous name |
| 3 | Not found |
| 4 | No node is reachable |
| 5 | The request was refused, for example because you are not signed in or lack permission |
| 130 | Interrupted with Ctrl-C |";

/// Renders the page for `program`, which must be built.
pub(super) fn page(program: &Command) -> String {
    let globals = program.get_arguments().filter(|arg| arg.is_global_set());
    let mut blocks = vec![
        format!("<!-- Generated from the CLI's help. To update it, run: {REGENERATE} -->"),
        INTRODUCTION.to_owned(),
    ];
    let mut contents = vec!["| Group | Commands |\n|---|---|".to_owned()];
    for (title, names) in GROUPS {
        let link = |name: &str| format!("[`{name}`](#reelmesh-{name})");
        let links: Vec<String> = names.split(' ').map(link).collect();
        contents.push(format!("| {title} | {} |", links.join(", ")));
    }
    blocks.push(contents.join("\n"));
    blocks.push("## Global options".to_owned());
    blocks.extend(table("Option", globals));
    blocks.push(ENVIRONMENT_AND_EXIT_CODES.to_owned());
    for (title, names) in GROUPS {
        blocks.push(format!("## {title}"));
        for command in names
            .split(' ')
            .filter_map(|name| program.find_subcommand(name))
        {
            describe(command, "###", &mut blocks);
        }
    }
    blocks.join("\n\n") + "\n"
}

pub(super) fn visible(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|one| !one.is_hide_set())
}

/// The indented lines below "Examples:" in the help of `command`.
pub(super) fn examples(command: &Command) -> Vec<String> {
    let help = command.get_after_help().map(ToString::to_string);
    let help = help.unwrap_or_default();
    let lines = help.lines().skip_while(|line| *line != "Examples:").skip(1);
    let lines = lines.map_while(|line| line.strip_prefix("  "));
    lines.map(str::to_owned).collect()
}

fn describe(command: &Command, heading: &str, blocks: &mut Vec<String>) {
    let name = command.get_bin_name().unwrap_or_default();
    let about = command.get_long_about().or_else(|| command.get_about());
    blocks.push(format!("{heading} {name}"));
    blocks.extend(about.map(|about| sentence(&about.to_string())));
    let usage = command.clone().render_usage().to_string();
    let forms = usage.trim_start_matches("Usage:").lines();
    let forms: Vec<&str> = forms.map(str::trim).collect();
    blocks.push(format!("```text\n{}\n```", forms.join("\n")));
    blocks.extend(table("Argument", command.get_positionals()));
    let mut options: Vec<_> = command
        .get_arguments()
        .filter(|arg| !arg.is_positional() && !arg.is_global_set() && arg.get_id() != "help")
        .collect();
    // As in the help, the options without a heading come first.
    options.sort_by_key(|arg| arg.get_help_heading().is_some());
    blocks.extend(table("Option", options.into_iter()));
    blocks.push(format!("```sh\n{}\n```", examples(command).join("\n")));
    for subcommand in visible(command) {
        describe(subcommand, "####", blocks);
    }
}

/// A table of the visible arguments; `None` if there are none.
fn table<'a>(heading: &str, args: impl Iterator<Item = &'a Arg>) -> Option<String> {
    let rows: Vec<String> = args.filter(|arg| !arg.is_hide_set()).map(row).collect();
    let body = rows.join("\n");
    (!rows.is_empty()).then(|| format!("| {heading} | Description |\n|---|---|\n{body}"))
}

fn row(arg: &Arg) -> String {
    let short = arg.get_short().map(|short| format!("-{short}, "));
    let help = arg.get_long_help().or_else(|| arg.get_help());
    let mut parts: Vec<String> = Vec::new();
    parts.extend(help.map(|help| sentence(&help.to_string())));
    if arg.get_action().takes_values() {
        let values: Vec<String> = arg
            .get_possible_values()
            .iter()
            .filter(|value| !value.is_hide_set())
            .map(|value| match value.get_help() {
                Some(help) => format!("`{}` ({help})", value.get_name()),
                None => format!("`{}`", value.get_name()),
            })
            .collect();
        if !values.is_empty() {
            parts.push(format!("Values: {}.", values.join(", ")));
        }
        let default = arg.get_default_values().first();
        let default = default.filter(|_| !arg.is_hide_default_value_set());
        parts.extend(default.map(|value| format!("Default: `{}`.", value.to_string_lossy())));
    }
    let text = parts.join(" ").replace('\n', " ").replace('|', "\\|");
    format!("| `{}{arg}` | {text} |", short.unwrap_or_default())
}

/// Restores the full stop that clap removes, and turns notes such as `[default: all]` into sentences.
fn sentence(help: &str) -> String {
    let mut text = help.trim_end_matches('.').to_owned();
    for (note, label) in [
        ("[env: ", "Environment variable"),
        ("[default: ", "Default"),
    ] {
        if let Some((before, rest)) = text.split_once(note) {
            let before = before.trim_end_matches([' ', '.']);
            text = format!("{before}. {label}: {}", rest.replacen(']', "", 1));
        }
    }
    text + "."
}
