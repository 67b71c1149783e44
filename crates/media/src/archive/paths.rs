//! Pure: gives the files of a download unique paths that are valid on every operating system.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::{BlobHash, CardId};
use protocol::name::{FILE_NAME_BYTES_MAX, folded, numbered, portable, portable_name};

/// Hands out the paths of one download. Case is ignored, as on Windows and macOS.
#[derive(Debug, Default)]
pub struct Paths {
    taken: BTreeSet<String>,
    /// Cameras often give every card the same name, but each card still gets its own folder.
    cards: BTreeMap<CardId, String>,
}

impl Paths {
    /// Makes `path` portable, and adds a number if it is taken.
    pub fn unique(&mut self, path: &str) -> String {
        let path = portable(path);
        let mut paths = (1_u64..).map(|number| numbered(&path, number));
        let free = paths.find(|path| self.taken.insert(folded(path)));
        free.expect("there are enough numbers")
    }

    /// Like [`Self::unique`], below the folder of the card that is called `name`.
    pub fn on_card(&mut self, card: CardId, name: &str, path: &str) -> String {
        if !self.cards.contains_key(&card) {
            let folder = self.unique(&portable_name(name));
            self.cards.insert(card, folder);
        }
        self.unique(&format!("{}/{}", self.cards[&card], portable(path)))
    }
}

/// An alternative for a name that is taken, with room for an extension of three letters. It depends
/// only on `id`, so exports, downloads and delivery folders can find it again.
pub fn distinct(name: &str, id: &str) -> String {
    let ending = format!("-{}", &BlobHash::of(id.as_bytes()).short()[..8]);
    let room = FILE_NAME_BYTES_MAX - ".mov".len() - ending.len();
    format!("{}{ending}", &name[..name.floor_char_boundary(room)])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(files: &[(Option<(u8, &str)>, &str)], expected: &[&str]) {
        let card = |number: u8| CardId::of_key(&number.to_string());
        let mut paths = Paths::default();
        let placed = files.iter().map(|(on, path)| match on {
            Some((number, name)) => paths.on_card(card(*number), name, path),
            None => paths.unique(path),
        });
        assert_eq!(placed.collect::<Vec<_>>(), expected);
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
        let mut paths = Paths::default();
        let placed = [&long, &long].map(|path| paths.unique(path));
        assert!(placed.iter().all(|path| path.len() <= 255));
        assert!(placed[0].ends_with("é.mov") && placed[1].ends_with("é-2.mov"));
    }
}
