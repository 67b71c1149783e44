//! Pure: compares the folders in `/`-separated paths.

use super::composed;

/// The start of every path in `folder`: its composed form with a final `/`, or nothing for the top
/// folder.
pub fn folder_prefix(folder: &str) -> String {
    match folder.trim_matches('/') {
        "" => String::new(),
        folder => format!("{}/", composed(folder)),
    }
}

/// Whether the file at `path` is in `folder` or in one of its subfolders.
pub fn is_in_folder(path: &str, folder: &str) -> bool {
    composed(path).starts_with(&folder_prefix(folder))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_folder_names_match() {
        let path = "Day 10/Cafe\u{301}/a.mov";
        for folder in ["", "/", "Day 10", "/Day 10/", "Day 10/Caf\u{e9}"] {
            assert!(is_in_folder(path, folder), "{folder}");
        }
        for folder in ["Day 1", "Caf\u{e9}", "day 10", path] {
            assert!(!is_in_folder(path, folder), "{folder}");
        }
    }
}
