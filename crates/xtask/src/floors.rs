//! Checks that each floor of the worker uses only the floors below it.

use crate::tree::{Complaint, Tree};

const SOURCES: &str = "crates/worker/src/";

/// The floors, from the lowest.
const FLOORS: [&str; 8] = [
    "base", "source", "decode", "stage", "encode", "write", "verify", "jobs",
];

pub(crate) fn check(tree: &Tree) -> Vec<Complaint> {
    let mut complaints = Vec::new();
    for (path, text) in &tree.files {
        let Some(relative) = path.strip_prefix(SOURCES).filter(|it| *it != "lib.rs") else {
            continue;
        };
        let mut complain = |line, text| {
            complaints.push(Complaint {
                path: path.clone(),
                line,
                rule: "floors",
                text,
            });
        };

        let folder = relative.split('/').next().unwrap_or_default();
        let Some(floor) = FLOORS.iter().position(|floor| *floor == folder) else {
            complain(1, format!("move this into one of the floors {FLOORS:?}"));
            continue;
        };

        let depth = relative.trim_end_matches("/mod.rs").split('/').count();
        for root in ["crate::".to_owned(), "super::".repeat(depth)] {
            for (at, _) in text.match_indices(&root) {
                let used = first_names(&text[at + root.len()..]);
                if let Some(higher) = FLOORS[floor + 1..].iter().find(|it| used.contains(it)) {
                    let line = text[..at].matches('\n').count() + 1;
                    complain(
                        line,
                        format!("`{folder}` can't use `{higher}`, which is above it"),
                    );
                }
            }
        }
    }
    complaints
}

/// The first name of the path at the start of `code`, or of each path in a group such as `{a::b, c}`.
fn first_names(code: &str) -> Vec<&str> {
    let name_at = |at: usize| {
        let mut words = code[at..]
            .trim_start()
            .split(|c: char| !c.is_alphanumeric() && c != '_');
        words.next().unwrap_or_default()
    };
    if !code.starts_with('{') {
        return vec![name_at(0)];
    }

    let (mut names, mut depth) = (Vec::new(), 0);
    for (at, sign) in code.match_indices(['{', ',', '}']) {
        match sign {
            "{" => depth += 1,
            "}" if depth == 1 => break,
            "}" => {
                depth -= 1;
                continue;
            }
            _ => {}
        }
        if depth == 1 {
            names.push(name_at(at + 1));
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(path: &str, text: &str) -> Vec<usize> {
        let path = format!("{SOURCES}{path}");
        let complaints = check(&Tree::from_files([(path.as_str(), text)]));
        complaints.iter().map(|it| it.line).collect()
    }

    #[test]
    fn a_floor_that_uses_a_higher_one_is_reported() {
        let text = "use crate::source::Input;\n\
                    use crate::decode::{self, write};\n\
                    use crate::stage::Plan;\n\
                    use crate::{base::{jobs, write}, log};\n\
                    use crate::{base::{a, b},\n    encode::gop};\n\
                    fn f() { crate::jobs::run() }\n";
        assert_eq!(lines("decode/range.rs", text), [3, 5, 7]);
        assert!(lines("jobs/ladder/mod.rs", text).is_empty());
        assert!(lines("lib.rs", text).is_empty());
    }

    #[test]
    fn relative_paths_count_if_they_leave_the_floor() {
        let text = "use super::write;\nuse super::super::verify;\n";
        assert_eq!(lines("source/mod.rs", text), [1, 2]);
        assert_eq!(lines("source/window.rs", text), [2]);
    }

    #[test]
    fn every_file_is_in_a_floor() {
        assert_eq!(lines("helpers.rs", ""), [1]);
    }
}
