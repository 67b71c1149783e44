//! Generates the reference pages of the manual, and checks the manual against the code.

mod errors;
mod limits;
mod links;
mod settings;
mod source;

use std::fs;

use crate::tree::{self, Tree};
use source::Source;

/// Rewrites the generated pages, and returns the problems that must be fixed by hand.
pub(crate) fn update() -> Vec<String> {
    let tree = Tree::of_workspace();
    let sources = Source::without_tests(&tree);
    let mut problems = Vec::new();
    for (path, text) in generate(&sources, &mut problems) {
        fs::write(tree::root().join(path), text).expect("the manual is writable");
    }
    problems.extend(errors::check(&sources, &read(errors::PAGE)));
    problems.extend(links::check(tree::root()));
    problems
}

/// The path and text of each generated page.
fn generate(sources: &[Source<'_>], problems: &mut Vec<String>) -> [(&'static str, String); 2] {
    let (template, internal) = (read(limits::TEMPLATE), read(limits::INTERNAL));
    let limits = limits::page(sources, &template, &internal, problems);
    let settings = settings::page(&read("cluster.toml"));
    [(limits::PAGE, limits), (settings::PAGE, settings)]
}

fn read(path: &str) -> String {
    fs::read_to_string(tree::root().join(path))
        .unwrap_or_else(|error| panic!("can't read {path}: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_none(problems: &[String]) {
        assert!(problems.is_empty(), "\n{}", problems.join("\n"));
    }

    #[test]
    fn the_generated_pages_are_up_to_date() {
        let tree = Tree::of_workspace();
        let mut problems = Vec::new();
        for (path, text) in generate(&Source::without_tests(&tree), &mut problems) {
            if read(path) != text {
                problems.push(format!("{path} is out of date; run `cargo xtask docs`"));
            }
        }
        assert_none(&problems);
    }

    #[test]
    fn every_error_code_is_documented() {
        let tree = Tree::of_workspace();
        let sources = Source::without_tests(&tree);
        assert_none(&errors::check(&sources, &read(errors::PAGE)));
    }

    #[test]
    fn every_link_resolves() {
        assert_none(&links::check(tree::root()));
    }
}
