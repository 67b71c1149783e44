//! Checks that every file begins with a description, and that pure modules have the lints that keep
//! them pure.

use crate::tree::{Complaint, Tree};

/// Lints that a pure module, or one of its parent modules, must deny.
const PURE_LINTS: [&str; 3] = [
    "clippy::disallowed_methods",
    "clippy::disallowed_types",
    "clippy::iter_over_hash_type",
];

pub(crate) fn check(tree: &Tree) -> Vec<Complaint> {
    let mut complaints = Vec::new();
    for (path, text) in &tree.files {
        if !text.starts_with("//! ") {
            complaints.push(Complaint {
                path: path.clone(),
                line: 1,
                rule: "header",
                text: "the file must begin with a `//!` sentence that says what it is for"
                    .to_owned(),
            });
        }
        if text.starts_with("//! Pure:") && !is_kept_pure(tree, path) {
            complaints.push(Complaint {
                path: path.clone(),
                line: 1,
                rule: "pure-attribute",
                text: format!(
                    "the module is marked as pure, but neither it nor a parent module denies {}",
                    PURE_LINTS.join(", ")
                ),
            });
        }
    }
    complaints
}

/// Inner lint attributes also apply to child modules, so a pure parent covers its children.
fn is_kept_pure(tree: &Tree, path: &str) -> bool {
    let own = std::iter::once(path.to_owned());
    own.chain(parents(path))
        .filter_map(|path| tree.files.get(&path))
        .any(|text| text.contains("#![deny(") && PURE_LINTS.iter().all(|lint| text.contains(lint)))
}

/// Files of the parent modules of `path`, nearest first, up to `lib.rs`.
fn parents(path: &str) -> Vec<String> {
    let mut folder = path;
    let mut parents = Vec::new();
    while let Some((above, _)) = folder.rsplit_once('/') {
        parents.push(format!("{above}/mod.rs"));
        parents.push(format!("{above}.rs"));
        parents.push(format!("{above}/lib.rs"));
        folder = above;
    }
    parents
}
