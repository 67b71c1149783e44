//! Checks that only `legacy` modules compare a format level with a particular one.

use crate::tree::{Complaint, Tree};

const PARTICULAR: [&str; 6] = ["FIRST", "SECOND", "THIRD", "FOURTH", "FIFTH", "new("];

pub(crate) fn check(tree: &Tree) -> Vec<Complaint> {
    let mut complaints = Vec::new();
    for (path, text) in &tree.files {
        if !path.contains("/src/") || path.contains("/legacy") || path.contains("/tests") {
            continue;
        }
        let product = text.lines().take_while(|line| *line != "mod tests {");
        for (_, line) in product.zip(1..).filter(|(code, _)| compares(code)) {
            complaints.push(Complaint {
                path: path.clone(),
                line,
                rule: "format-level",
                text: "use a named rule from a legacy/rules.rs".to_owned(),
            });
        }
    }
    complaints
}

fn compares(code: &str) -> bool {
    let words: Vec<&str> = code.split_whitespace().collect();
    words.windows(2).any(|pair| {
        let level = pair[1].split_once("FormatLevel::");
        ["<", "<=", "==", "!=", ">=", ">"].contains(&pair[0])
            && level.is_some_and(|(_, name)| PARTICULAR.iter().any(|it| name.starts_with(it)))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comparisons_outside_legacy_are_reported() {
        let text = "level < FormatLevel::NEWEST\nif level >= FormatLevel::THIRD {\n";
        let tree = Tree::from_files([("a/src/b.rs", text), ("a/src/legacy/b.rs", text)]);
        let complaints = check(&tree);
        let found: Vec<_> = complaints.iter().map(|it| (&*it.path, it.line)).collect();
        assert_eq!(found, [("a/src/b.rs", 2)]);
    }
}
