//! Pure: gives the files in an archive unique paths that are valid on every operating system.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::CardId;
use protocol::name::{folded, numbered, portable};

/// The requested path of a file in the archive.
#[derive(Debug, Clone, Copy)]
pub struct RequestedPath<'a> {
    /// The id and name of the camera card that the file is on. The card becomes a folder.
    pub card: Option<(CardId, &'a str)>,
    /// The file's path on the card, or its name if it has no card.
    pub path: &'a str,
}

/// Returns a unique, portable path for each of `files`, in order.
pub fn paths<'a>(files: impl IntoIterator<Item = RequestedPath<'a>>) -> Vec<String> {
    let mut taken = BTreeSet::new();
    // Cameras often give every card the same name, but each card still gets its own folder.
    let mut folders: BTreeMap<CardId, String> = BTreeMap::new();
    let files = files.into_iter();
    let placed = files.map(|RequestedPath { card, path }| {
        let path = portable(path);
        let Some((id, name)) = card else {
            return unique(&mut taken, &path);
        };
        let folder = folders
            .entry(id)
            .or_insert_with(|| unique(&mut taken, &portable(&name.replace('/', "_"))));
        let path = format!("{folder}/{path}");
        unique(&mut taken, &path)
    });
    placed.collect()
}

/// Adds a number to `path` if it is taken. The comparison is case-insensitive, as on Windows and
/// macOS.
fn unique(taken: &mut BTreeSet<String>, path: &str) -> String {
    let paths = (1_u64..).map(|number| numbered(path, number));
    let mut free = paths.filter(|path| taken.insert(folded(path)));
    free.next().expect("there are enough numbers")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(files: &[(Option<(u8, &str)>, &str)], expected: &[&str]) {
        let card = |number: u8| CardId::of_key(&number.to_string());
        let requested = files.iter().map(|(on, path)| RequestedPath {
            card: on.map(|(number, name)| (card(number), name)),
            path,
        });
        assert_eq!(paths(requested), expected);
    }

    #[test]
    fn names_that_are_alike_get_numbers() {
        check(
            &[
                (None, "C0001.MP4"),
                (None, "c0001.mp4"),
                (None, "C0001.MP4"),
            ],
            &["C0001.MP4", "c0001-2.mp4", "C0001-3.MP4"],
        );
        check(
            &[(None, "a"), (None, "a-2"), (None, "a")],
            &["a", "a-2", "a-3"],
        );
        check(
            &[(None, "é.mov"), (None, "e\u{301}.mov")],
            &["é.mov", "é-2.mov"],
        );
    }

    #[test]
    fn a_card_keeps_its_folders() {
        check(
            &[
                (Some((1, "A001")), "XDROOT/Clip/C0001.MXF"),
                (Some((1, "A001")), "XDROOT/Clip/C0001M01.XML"),
                (Some((2, "A001")), "XDROOT/Clip/C0001.MXF"),
                (None, "A001"),
            ],
            &[
                "A001/XDROOT/Clip/C0001.MXF",
                "A001/XDROOT/Clip/C0001M01.XML",
                "A001-2/XDROOT/Clip/C0001.MXF",
                "A001-3",
            ],
        );
    }

    #[test]
    fn every_system_can_write_the_names() {
        for (name, written) in [
            ("Szene 7: \"Tür\"?.mov", "Szene 7_ _Tür__.mov"),
            ("../../etc/passwd", "etc/passwd"),
            ("a/./b//c", "a/b/c"),
            ("aux.mov", "_aux.mov"),
            ("COM1", "_COM1"),
            ("com10.mov", "com10.mov"),
            ("take 1. ", "take 1"),
            ("C:\\take.mov", "C__take.mov"),
            ("a\u{0}b\n.mov", "a_b_.mov"),
            (".hidden", ".hidden"),
            ("..", "unnamed"),
            ("", "unnamed"),
        ] {
            check(&[(None, name)], &[written]);
        }
        let long = format!("{}.mov", "é".repeat(200));
        let placed = paths([&long, &long].map(|path| RequestedPath { card: None, path }));
        assert!(placed.iter().all(|path| path.len() <= 255));
        assert!(placed[0].ends_with("é.mov") && placed[1].ends_with("é-2.mov"));
    }
}
