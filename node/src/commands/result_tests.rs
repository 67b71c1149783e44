//! Checks over the whole command tree that exit status 0 means complete, and that no output file
//! is replaced without `--force`. `tests/system/output.mjs` runs the commands that have these flags.

use std::collections::BTreeSet;

use clap::{Arg, ArgAction};

use super::{Command, reference};

/// Commands that deliver what they can, list the rest, and fail unless they get `--partial`.
const PARTIAL: &[&str] = &[
    "cards download",
    "comments import",
    "download",
    "fields import",
    "grades import",
    "jobs priority",
    "jobs retry",
    "nodes drain",
    "nodes rm",
    "originals verify",
    "proxies create",
    "pull",
    "stringouts add",
    "stringouts create",
    "stringouts export",
    "stringouts render",
    "subclips export",
    "subclips import",
    "upload",
];

/// Commands that fail if any of their items or jobs fails, and accept nothing less.
const ALL_OR_FAILURE: &[&str] = &[
    "apply",
    "approvals request",
    "archives drain",
    "bins add-videos",
    "bins remove-videos",
    "cluster rotate-ca",
    "comments reopen",
    "comments resolve",
    "comments restore",
    "comments rm",
    "fields",
    "found import",
    "links create",
    "mv",
    "origin move",
    "originals archive",
    "originals cancel",
    "originals import",
    "originals restore",
    "render",
    "rm",
    "set",
    "stringouts move",
    "stringouts remove",
    "tags add",
    "tags rm",
    "transcripts create",
    "transcripts import",
    "trash restore",
    "trash rm",
];

/// Commands whose lists only filter or configure one result.
const ONE_RESULT: &[&str] = &[
    "address",
    "help",
    "jobs",
    "jobs ls",
    "ls",
    "originals status",
    "rules create",
    "rules set",
];

/// Commands that write to a folder, and give a new file another name if its own is taken.
const NEVER_REPLACING: &[&str] = &["extract", "pull"];

/// The visible commands that meet `condition`, without the binary's name.
fn commands(condition: impl Fn(&clap::Command) -> bool) -> BTreeSet<String> {
    let mut program = node_cli::definition::<Command>();
    program.build();

    let mut found = BTreeSet::new();
    let mut rest: Vec<&clap::Command> = reference::visible(&program).collect();
    while let Some(command) = rest.pop() {
        if condition(command) {
            let name = command.get_bin_name().unwrap();
            found.insert(name.trim_start_matches("reelmesh ").to_owned());
        }
        rest.extend(reference::visible(command));
    }
    found
}

fn has_option(command: &clap::Command, name: &str) -> bool {
    let names = command
        .get_arguments()
        .filter_map(Arg::get_long_and_visible_aliases);
    names.flatten().any(|long| long == name)
}

/// Whether the command takes a list, selects videos, imports a file's items, or waits.
fn can_be_incomplete(command: &clap::Command) -> bool {
    let is_list = |it: &Arg| it.is_positional() && matches!(it.get_action(), ArgAction::Append);
    let options = ["partial", "wait", "no-wait", "card", "bin", "also"];

    command.get_name() == "import"
        || command.get_arguments().any(is_list)
        || options.iter().any(|name| has_option(command, name))
}

fn set(tables: &[&[&str]]) -> BTreeSet<String> {
    tables.concat().into_iter().map(str::to_owned).collect()
}

#[test]
fn every_command_that_can_be_incomplete_says_what_it_does_then() {
    let listed = set(&[PARTIAL, ALL_OR_FAILURE, ONE_RESULT]);
    let found = commands(can_be_incomplete);
    let unlisted: Vec<_> = found.difference(&listed).collect();
    assert!(
        unlisted.is_empty(),
        "use `Missing` or `Outcomes` in {unlisted:?}, and list them here"
    );

    assert_eq!(commands(|it| has_option(it, "partial")), set(&[PARTIAL]));
    assert!(
        listed.is_subset(&commands(|_| true)),
        "a listed command doesn't exist"
    );
}

#[test]
fn every_command_with_an_output_has_force_or_never_replaces_a_file() {
    let without_force = commands(|it| has_option(it, "output") && !has_option(it, "force"));
    assert_eq!(without_force, set(&[NEVER_REPLACING]));
}
