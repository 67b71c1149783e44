//! Links from help and errors to the manual, which every node serves.
//!
//! Pages are named by their path in the repository, which the link check of `xtask` verifies.

use clap::Command;

const COMMANDS: &str = "docs/reference/commands.md";
const ERRORS: &str = "docs/reference/errors.md";
const MONITORING: &str = "docs/reference/monitoring.md";

/// A line that says where to read the page that `text` names, if it names one.
pub fn pointer(text: &str) -> Option<String> {
    let mut words = text.split([' ', '(', ')', ';', ',']);
    let path = words.find_map(|word| url_path(word.trim_end_matches('.')))?;
    Some(format!("manual: {path} on any running node"))
}

/// A line with the URL at which the node at `base` explains an error code.
pub(crate) fn error_pointer(base: &str, code: &str) -> Option<String> {
    let path = url_path(ERRORS)?;
    Some(format!("manual: {base}{path}#{}", code.escape_default()))
}

/// The URL at which the node at `base` explains its alerts.
pub(crate) fn alerts_url(base: &str) -> Option<String> {
    let path = url_path(MONITORING)?;
    Some(format!("{}{path}#alerts", base.trim_end_matches('/')))
}

/// Ends the help of a top-level command with its section of the manual.
pub(crate) fn link_help(command: Command) -> Command {
    match (command.get_after_help(), url_path(COMMANDS)) {
        (Some(examples), Some(path)) if !command.is_hide_set() => {
            let name = command.get_name();
            let text = format!("{examples}\n\nManual: {path}#reelmesh-{name} on any running node");
            command.after_help(text)
        }
        _ => command,
    }
}

fn url_path(page: &str) -> Option<String> {
    let (name, anchor) = page.strip_prefix("docs/")?.split_once(".md")?;
    Some(format!("/manual/{name}.html{anchor}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_point_to_the_served_page() {
        assert_eq!(
            pointer("failed (see docs/reference/errors.md#uploads).").as_deref(),
            Some("manual: /manual/reference/errors.html#uploads on any running node")
        );
        assert_eq!(pointer("cannot read docs/brief.pdf"), None);
        assert_eq!(
            alerts_url("https://reels.example/").as_deref(),
            Some("https://reels.example/manual/reference/monitoring.html#alerts")
        );
        assert_eq!(
            error_pointer("https://reels.example/team", "disk_full").as_deref(),
            Some("manual: https://reels.example/team/manual/reference/errors.html#disk_full")
        );
    }
}
