//! Checks the relative links of all Markdown files, and the manual pages that other files name.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// Folders that tools create, and data from released versions, which names their pages.
const SKIPPED: [&str; 6] = [".git", "target", "node_modules", "dist", "data", "released"];
/// Larger files are neither source code nor configuration.
const FILE_MAX_BYTES: u64 = 2 << 20;

pub(super) fn check(root: &Path) -> Vec<String> {
    let mut problems = Vec::new();
    for path in files(root) {
        let Ok(text) = fs::read_to_string(&path) else {
            continue;
        };
        let name = path.strip_prefix(root).expect("below the root").display();
        let mut report = |link: &str| problems.push(format!("{name}: broken link to {link}"));
        if path.extension().is_some_and(|extension| extension == "md") {
            let links = links(&text).into_iter();
            links
                .filter(|link| !resolves(&path, link))
                .for_each(|link| report(&link));
        }
        named_pages(&text)
            .filter(|page| !resolves(&root.join("README.md"), page))
            .for_each(report);
    }
    problems.sort();
    problems.dedup();
    problems
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    // Other tests can create and delete files meanwhile.
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let Ok(metadata) = entry.metadata() else {
            continue;
        };
        if metadata.is_dir() && !SKIPPED.iter().any(|name| entry.file_name() == *name) {
            found.extend(files(&entry.path()));
        } else if metadata.is_file() && metadata.len() <= FILE_MAX_BYTES {
            found.push(entry.path());
        }
    }
    found
}

fn resolves(from: &Path, link: &str) -> bool {
    let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = match path {
        "" => from.to_owned(),
        _ => from.with_file_name(path.replace("%20", " ")),
    };
    if anchor.is_empty() || target.extension().is_none_or(|extension| extension != "md") {
        return target.exists();
    }
    fs::read_to_string(target).is_ok_and(|text| anchors(&text).contains(anchor))
}

/// The lines outside code blocks.
fn prose(text: &str) -> impl Iterator<Item = &str> {
    let mut in_code = false;
    text.lines().filter(move |line| {
        let is_fence = line.trim_start().starts_with("```");
        in_code ^= is_fence;
        !in_code && !is_fence
    })
}

/// The relative targets of links, images and link definitions.
fn links(text: &str) -> Vec<String> {
    let mut links = Vec::new();
    for line in prose(text) {
        let line: String = line.split('`').step_by(2).collect();
        let definition = (line.starts_with('[') && !line.starts_with("[^")).then_some("]: ");
        for opening in ["](", "src=\"", "href=\""].into_iter().chain(definition) {
            let rests = line.split(opening).skip(1);
            let targets = rests.filter_map(|rest| rest.split([')', '"', ' ']).next());
            links.extend(targets.filter(|it| !it.contains(':')).map(str::to_owned));
        }
    }
    links
}

/// The anchors that GitHub gives the headings.
fn anchors(text: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    for line in prose(text).filter(|line| line.starts_with('#')) {
        let title = line.trim_start_matches('#').trim().to_lowercase();
        let mut slug = title.replace(' ', "-");
        slug.retain(|c| c.is_alphanumeric() || "-_".contains(c));
        let (mut anchor, mut repeats) = (slug.clone(), 0);
        while !anchors.insert(anchor) {
            repeats += 1;
            anchor = format!("{slug}-{repeats}");
        }
    }
    anchors
}

/// The paths of manual pages in any text, relative to the repository's root.
fn named_pages(text: &str) -> impl Iterator<Item = &str> {
    let is_separator = |c: char| !c.is_ascii_alphanumeric() && !"/._-#".contains(c);
    let lines = text.lines().filter(|line| line.contains("docs/"));
    let words = lines.flat_map(move |line| line.split(is_separator));
    let paths = words.map(|word| word.trim_start_matches(['.', '/']).trim_end_matches('.'));
    paths.filter(|path| path.starts_with("docs/") && path.contains(".md"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_are_found_outside_code() {
        let text =
            "[`a`](b.md#c) ![d](e.png \"f\") `[g](h)` [i](https://j)\n```\n[k](l)\n```\n[m]: n";
        assert_eq!(links(text), ["b.md#c", "e.png", "n"]);
    }

    #[test]
    fn anchors_follow_github() {
        let anchors = anchors("# TLS, HTTP/2\n## `[a_b]`\n## `[a_b]`\n```\n# c\n```");
        assert!(anchors.iter().eq(["a_b", "a_b-1", "tls-http2"]));
    }

    #[test]
    fn missing_files_and_anchors_do_not_resolve() {
        let from = crate::tree::root().join("README.md");
        assert!(resolves(&from, "CONTRIBUTING.md#contributing"));
        assert!(!resolves(&from, "CONTRIBUTING.md#missing"));
        assert!(!resolves(&from, "missing.png"));
    }
}
