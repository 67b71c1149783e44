//! Checks that no folder and no crate grows too large to find things in.

use std::collections::BTreeMap;

use crate::tree::{Complaint, Tree};

const FOLDER_MAX_FILES: usize = 25;

/// Largest share of the workspace's lines that one crate can have.
const CRATE_MAX_PERCENT: usize = 20;

pub(crate) fn check(tree: &Tree) -> Vec<Complaint> {
    let mut files: BTreeMap<&str, usize> = BTreeMap::new();
    let mut lines: BTreeMap<&str, usize> = BTreeMap::new();
    for (path, text) in &tree.files {
        let folder = path.rsplit_once('/').map_or("", |(folder, _)| folder);
        *files.entry(folder).or_default() += 1;
        *lines.entry(crate_of(path)).or_default() += text.lines().count();
    }
    let total: usize = lines.values().sum();
    let complaint = |path: &str, rule, text| Complaint {
        path: path.to_owned(),
        line: 1,
        rule,
        text,
    };
    let folders = files
        .into_iter()
        .filter(|(_, count)| *count > FOLDER_MAX_FILES)
        .map(|(folder, count)| {
            let text =
                format!("{count} files, more than {FOLDER_MAX_FILES}; split the folder by subject");
            complaint(folder, "folder-size", text)
        });
    let crates = lines
        .into_iter()
        .filter(|(_, count)| count * 100 > total * CRATE_MAX_PERCENT)
        .map(|(name, count)| {
            let text = format!(
                "{count} of {total} lines, more than {CRATE_MAX_PERCENT} %; split the crate"
            );
            complaint(name, "crate-size", text)
        });
    folders.chain(crates).collect()
}

/// The folder of the crate that contains `path`.
fn crate_of(path: &str) -> &str {
    let ends = ["/src/", "/tests/", "/examples/"]
        .into_iter()
        .filter_map(|part| path.find(part));
    let end = ends.min().or_else(|| path.rfind('/'));
    &path[..end.unwrap_or_default()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crowded_folder_and_a_large_crate_are_reported() {
        let crowded = (0..26).map(|file| format!("node/api/src/{file}.rs"));
        let others = (0..10).map(|name| format!("crates/{name}/src/lib.rs"));
        let paths: Vec<String> = crowded.chain(others).collect();
        let found = check(&Tree::from_files(
            paths.iter().map(|path| (path.as_str(), "\n")),
        ));
        let found: Vec<_> = found
            .iter()
            .map(|found| (found.path.as_str(), found.rule))
            .collect();
        assert_eq!(
            found,
            [("node/api/src", "folder-size"), ("node/api", "crate-size")]
        );
    }
}
