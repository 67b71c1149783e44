//! Checks the whole command tree: examples, help groups, synonyms and the reference page.

use std::ffi::OsString;

use node_cli::help::GROUPS;

use super::{Command, reference};

/// Splits a command line as a shell would, up to the first pipe or redirection. Variables are unset.
fn words(line: &str) -> Vec<OsString> {
    let (mut words, mut rest) = (Vec::new(), line.trim());
    while !rest.is_empty() && !rest.starts_with(['|', '>', '<', '#']) {
        let (word, after) = match rest.chars().next() {
            Some(quote @ ('"' | '\'')) => rest[1..].split_once(quote).expect("quotes are closed"),
            _ => rest.split_once(' ').unwrap_or((rest, "")),
        };
        words.push(if word.starts_with('$') { "" } else { word }.into());
        rest = after.trim_start();
    }
    words
}

fn assert_parses(line: &str) {
    if let Err(error) = node_cli::check_syntax::<Command>(&words(line)) {
        panic!("{line}\n{error}");
    }
}

/// Builds the tree, which also runs clap's consistency checks on every command.
fn program() -> clap::Command {
    let mut program = node_cli::definition::<Command>();
    program.build();
    program
}

#[test]
fn every_visible_command_has_examples_that_parse() {
    let program = program();
    let mut commands = vec![&program];
    while let Some(command) = commands.pop() {
        let name = command.get_bin_name().unwrap_or("reelmesh");
        let examples = reference::examples(command);
        assert!(
            examples.iter().any(|line| line.contains(name)),
            "`{name}` has no example"
        );
        assert!(command.get_about().is_some(), "`{name}` has no description");
        for line in &examples {
            if let Some(start) = line.find("reelmesh ") {
                assert_parses(&line[start..]);
            }
        }
        commands.extend(reference::visible(command));
    }
}

#[test]
fn every_visible_command_is_in_exactly_one_group() {
    let program = program();
    let mut grouped: Vec<&str> = GROUPS
        .iter()
        .flat_map(|(_, names)| names.split(' '))
        .collect();
    let mut visible: Vec<&str> = reference::visible(&program)
        .map(clap::Command::get_name)
        .collect();
    grouped.sort_unstable();
    visible.sort_unstable();
    assert_eq!(grouped, visible);
}

#[test]
fn the_help_fits_a_screen_and_follows_the_work() {
    let help = program().render_help().to_string();
    assert!(help.lines().count() <= 45, "{help}");
    assert!(help.contains("EDL"), "{help}");

    let order = "upload proxies subclips pull links jobs setup serve status doctor";
    let position = |name| help.find(&format!("\n  {name} ")).expect("it is listed");
    assert!(order.split(' ').map(position).is_sorted(), "{help}");
}

#[test]
fn the_options_of_a_command_come_before_its_filters() {
    let mut program = program();
    let download = program.find_subcommand_mut("download").expect("it exists");
    let help = download.render_help().to_string();

    let (options, filters) = help.split_once("\nFilters:").expect("it has filters");
    assert!(options.contains("--output <PATH>"), "{help}");
    assert!(filters.contains("--card <NAME>"), "{help}");
}

#[test]
fn synonyms_parse() {
    for line in [
        "list",
        "videos ls",
        "video delete a.mov",
        "proxy ls a.mov",
        "cards --json list",
        "node ls",
        "job list --all",
        "job list --state queued",
        "user delete anna",
        "link add a.mov",
        "cluster finalize",
        "bins add Selects a.mov",
        "bins remove Selects a.mov",
    ] {
        assert_parses(&format!("reelmesh {line}"));
    }
}

/// `REELMESH_BLESS=1` updates the page.
#[test]
fn the_reference_page_is_up_to_date() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/commands.md");
    let page = reference::page(&program());
    if std::env::var_os("REELMESH_BLESS").is_some() {
        std::fs::write(path, &page).unwrap();
    }
    let known = std::fs::read_to_string(path).unwrap_or_default();
    assert!(
        known == page,
        "docs/reference/commands.md is stale: run {}",
        reference::REGENERATE
    );
}
