//! Checks that the CLI writes files only through `cli::output`, which protects existing files.

use crate::tree::{Complaint, Tree};

const CLI: [&str; 2] = ["node/cli/src/", "node/src/commands/"];

/// The writer itself; `__man`, which runs only while a package is built; the speech setup, which
/// works in temporary folders and installs a program; and `setup`, whose files belong to the service.
const EXEMPT: [&str; 4] = [
    "output/",
    "man_pages.rs",
    "transcripts/setup/",
    "setup/host.rs",
];

/// Functions of `std::fs` and `tokio::fs` that change the disk, by the start of their names.
const FUNCTIONS: [&str; 8] = [
    "copy",
    "create_dir",
    "hard_link",
    "remove_",
    "rename",
    "set_permissions",
    "symlink(",
    "write",
];

/// Other ways to create a file.
const OTHERS: [&str; 7] = [
    "DirBuilder",
    "File::create",
    "File::options",
    "OpenOptions",
    "durable::",
    "fs::*",
    "tempfile::",
];

pub(crate) fn check(tree: &Tree) -> Vec<Complaint> {
    let mut complaints = Vec::new();
    for (path, text) in &tree.files {
        let Some(name) = CLI.iter().find_map(|folder| path.strip_prefix(folder)) else {
            continue;
        };
        if name.ends_with("tests.rs") || EXEMPT.iter().any(|exempt| name.starts_with(exempt)) {
            continue;
        }
        let code = text.split("#[cfg(test)]\nmod tests {").next();
        for (line, number) in code.unwrap_or_default().lines().zip(1..) {
            if writes(line) {
                complaints.push(Complaint {
                    path: path.clone(),
                    line: number,
                    rule: "output",
                    text: "the CLI must write files through `cli::output`".to_owned(),
                });
            }
        }
    }
    complaints
}

fn writes(line: &str) -> bool {
    let code = line.split("//").next().unwrap_or_default();
    // Also finds the names in `use std::fs::{self, write}`.
    let mut names = code
        .split("fs::")
        .skip(1)
        .flat_map(|rest| match rest.strip_prefix('{') {
            Some(list) => list.split(',').map(str::trim).collect(),
            None => vec![rest],
        });
    names.any(|name| FUNCTIONS.iter().any(|function| name.starts_with(function)))
        || OTHERS.iter().any(|other| code.contains(other))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_writes_outside_the_writer_and_tests_are_reported() {
        let code = "use std::fs::{self, rename};\nfs::read(a);\nstd::fs::write(a, b);\nFile::create(a);\n\
            #[cfg(test)]\nmod tests {\nfs::write(a, b);\n}";
        let tree = Tree::from_files([
            ("node/cli/src/export.rs", code),
            ("node/cli/src/output/part.rs", code),
        ]);
        let lines: Vec<usize> = check(&tree).iter().map(|found| found.line).collect();
        assert_eq!(lines, [1, 3, 4]);
    }
}
