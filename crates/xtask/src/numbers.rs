//! Checks that each explicit discriminant of a stored enum equals the variant's position, since
//! bincode stores the position.

use crate::tree::{Complaint, Tree};

/// Crates with types that are stored or sent.
const CRATES: [&str; 3] = ["protocol/src/", "crates/catalog/src/", "coordinator/src/"];

pub(crate) fn check(tree: &Tree) -> Vec<Complaint> {
    let files = tree.files.iter();
    let stored = files.filter(|(path, _)| CRATES.iter().any(|own| path.starts_with(own)));
    stored
        .flat_map(|(path, text)| wrong_numbers(path, text))
        .collect()
}

fn wrong_numbers(path: &str, text: &str) -> Vec<Complaint> {
    let mut complaints = Vec::new();
    // Indentation of the enum that is being read, and the position of its next variant.
    let mut present = None;
    for (line, at) in text.lines().zip(1..) {
        let indent = line.len() - line.trim_start().len();
        let words = line.trim_start();
        if words.contains("enum ") && words.ends_with('{') && !words.starts_with("//") {
            present = Some((indent, 0));
            continue;
        }
        let Some((outer, next)) = present else {
            continue;
        };
        if indent == outer && words == "}" {
            present = None;
            continue;
        }
        // rustfmt puts the last line of each variant, with its discriminant, one indent level
        // inside the enum.
        let number = words
            .strip_suffix(',')
            .and_then(|words| words.rsplit_once(" = "));
        let number = number.and_then(|(_, number)| number.parse::<usize>().ok());
        let Some(number) = number.filter(|_| indent == outer + 4) else {
            continue;
        };
        if number != next {
            complaints.push(Complaint {
                path: path.to_owned(),
                line: at,
                rule: "variant-number",
                text: format!("bincode stores this variant as {next}, and it says {number}"),
            });
        }
        present = Some((outer, next + 1));
    }
    complaints
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_is_reported_once_for_each_variant_after_it() {
        let text = "pub enum Command {\n    A = 0,\n    B {\n        id: u8,\n    } = 1,\n    C(u8) = 3,\n}\n";
        let complaints = wrong_numbers("a.rs", text);
        let found: Vec<_> = complaints.iter().map(|c| (c.line, &*c.text)).collect();
        assert_eq!(
            found,
            [(6, "bincode stores this variant as 2, and it says 3")]
        );
    }
}
