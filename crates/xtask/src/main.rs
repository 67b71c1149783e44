//! Repository tasks, whose checks also run as tests.
//!
//! - `cargo xtask tidy` checks rules that the compiler and clippy do not cover.
//! - `cargo xtask docs` regenerates the reference pages and checks the manual.

mod docs;
mod floors;
mod headers;
mod layout;
mod levels;
mod output;
mod tree;
mod x265;

use std::process::ExitCode;

use tree::{Complaint, Tree};

fn main() -> ExitCode {
    match std::env::args().nth(1).as_deref() {
        Some("tidy") => report(&check(&Tree::of_workspace())),
        Some("docs") => report(&docs::update()),
        _ => {
            complain("usage: cargo xtask tidy|docs");
            ExitCode::from(2)
        }
    }
}

/// All complaints about the sources, sorted by path.
fn check(tree: &Tree) -> Vec<Complaint> {
    let mut complaints = headers::check(tree);
    complaints.extend(floors::check(tree));
    complaints.extend(layout::check(tree));
    complaints.extend(levels::check(tree));
    complaints.extend(output::check(tree));
    complaints.extend(x265::check(tree));
    complaints.sort();
    complaints
}

fn report(complaints: &[impl ToString]) -> ExitCode {
    for complaint in complaints {
        complain(&complaint.to_string());
    }
    if complaints.is_empty() {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

#[expect(clippy::print_stderr, reason = "this program talks to a developer")]
fn complain(text: &str) {
    eprintln!("{text}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sources_follow_all_rules() {
        let complaints: Vec<String> = check(&Tree::of_workspace())
            .iter()
            .map(ToString::to_string)
            .collect();
        assert!(complaints.is_empty(), "{}", complaints.join("\n"));
    }

    #[test]
    fn violations_are_reported() {
        let tree = Tree::from_files([
            (
                "node/storage/src/edge.rs",
                "//! Pure: chooses the segments to keep.\n",
            ),
            ("node/render/src/lib.rs", "mod runner;\n"),
        ]);
        let complaints = headers::check(&tree);
        let rules: Vec<&str> = complaints.iter().map(|c| c.rule).collect();
        assert_eq!(rules, ["header", "pure-attribute"]);
    }
}
