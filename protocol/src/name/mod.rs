//! Pure: Unicode-aware comparison of file, tag and bin names, and file name length limits.
//!
//! macOS and some cameras write `é` as two code points, and most other systems as one. Both forms
//! are the same name (Unicode Standard Annex 15), so names are compared in NFC but stored
//! unchanged.

mod folder;
pub mod mentions;
mod natural;
mod portable;

use std::borrow::Cow;
use std::path::{Path, PathBuf};

use unicode_normalization::char::is_combining_mark;
use unicode_normalization::{UnicodeNormalization, is_nfc};

pub use folder::{folder_prefix, is_in_folder};
pub use natural::{natural_cmp, natural_key};
pub use portable::{numbered, portable, portable_name};

use crate::id::BlobHash;

/// Maximum length of a file name on Linux, in bytes.
pub const FILE_NAME_BYTES_MAX: usize = 255;
/// Maximum length of a tag in characters.
pub const TAG_MAX_CHARS: usize = 40;
/// Maximum number of tags per video.
pub const TAGS_PER_VIDEO_MAX: usize = 32;

/// `name` in the composed form (NFC).
pub fn composed(name: &str) -> Cow<'_, str> {
    if is_nfc(name) {
        Cow::Borrowed(name)
    } else {
        Cow::Owned(name.nfc().collect())
    }
}

/// Whether two names are equal after Unicode normalisation.
pub fn is_same(one: &str, other: &str) -> bool {
    one == other || composed(one) == composed(other)
}

/// Keeps the items named exactly `name`. If there are none, keeps the items whose names are equal
/// after Unicode normalisation.
pub fn called<T>(mut items: Vec<T>, name: &str, name_of: impl Fn(&T) -> &str) -> Vec<T> {
    if items.iter().any(|item| name_of(item) == name) {
        items.retain(|item| name_of(item) == name);
    } else {
        items.retain(|item| is_same(name_of(item), name));
    }
    items
}

/// Normalises and case-folds a name for comparing and searching.
///
/// Names that [`str::to_lowercase`] makes equal are equal here too.
pub fn folded(name: &str) -> String {
    if name.is_ascii() {
        return name.to_ascii_lowercase();
    }
    name.to_lowercase()
        .chars()
        // Drop the variation selectors that choose between a character's text and emoji forms.
        .filter(|c| !matches!(c, '\u{fe0e}' | '\u{fe0f}'))
        // The lower case of Σ depends on whether it ends a word, which can differ between a name
        // and a substring of it.
        .map(|c| if c == 'ς' { 'σ' } else { c })
        .nfc()
        .collect()
}

/// Normalises text for searching: applies [`folded`] and removes accents.
pub fn fold_for_search(text: &str) -> String {
    let folded = folded(text);
    match without_accents(&folded) {
        Cow::Borrowed(_) => folded,
        Cow::Owned(plain) => plain,
    }
}

/// Removes the accents from Latin, Greek and Cyrillic letters. Marks in other scripts, such as
/// Devanagari vowel signs, are kept because they distinguish words.
pub fn without_accents(text: &str) -> Cow<'_, str> {
    if text.is_ascii() {
        return Cow::Borrowed(text);
    }
    let letters = text.nfd().filter(|c| !matches!(c, '\u{300}'..='\u{36f}'));
    Cow::Owned(letters.nfc().collect())
}

/// Restores the combining marks that `{:?}` has escaped in a message, such as the accent of a
/// decomposed `é`. This happens on display, because stored messages are frozen.
pub fn unescape_marks(message: &str) -> String {
    const START: &str = r"\u{";

    let mut parts = message.split(START);
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let escaped = part.split_once('}').and_then(|(digits, rest)| {
            let mark = char::from_u32(u32::from_str_radix(digits, 16).ok()?)?;
            (is_combining_mark(mark) && !text.ends_with('\\')).then_some((mark, rest))
        });

        if let Some((mark, rest)) = escaped {
            text.push(mark);
            text.push_str(rest);
        } else {
            text.push_str(START);
            text.push_str(part);
        }
    }
    text
}

/// Joins `stem` and `ending` into a file name, truncating the stem if the name would be too long.
pub fn fitted(stem: &str, ending: &str) -> String {
    let room = FILE_NAME_BYTES_MAX.saturating_sub(ending.len());
    format!("{}{ending}", &stem[..stem.floor_char_boundary(room)])
}

/// Truncates a file name that is too long to be saved, keeping its extension.
pub fn shortened(name: &str) -> String {
    /// Longer endings are part of the name, not an extension.
    const EXTENSION_BYTES: usize = 16;

    let dot = name
        .rfind('.')
        .filter(|dot| name.len() - dot <= EXTENSION_BYTES);
    let (stem, ending) = name.split_at(dot.unwrap_or(name.len()));
    fitted(stem, ending)
}

/// The path of a temporary file next to `path`: the file name with `ending` appended. If that would
/// be too long, a hash replaces the file name.
pub fn beside(path: &Path, ending: &str) -> PathBuf {
    let name = path.file_name().unwrap_or_default();
    if name.len() + ending.len() <= FILE_NAME_BYTES_MAX {
        let mut whole = path.as_os_str().to_owned();
        whole.push(ending);
        return whole.into();
    }
    let hash = BlobHash::of(name.as_encoded_bytes()).to_string();
    path.with_file_name(format!("{}{ending}", &hash[..32]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quoted_names_show_their_marks_but_no_control_characters() {
        for name in ["e\u{301}.mov", "a\u{323}\u{302}", "हिन्दी"] {
            assert_eq!(unescape_marks(&format!("{name:?}")), format!("\"{name}\""));
        }
        for name in ["\u{1b}\u{202e}", r"e\u{301}", r"\u{"] {
            let quoted = format!("{name:?}");
            assert_eq!(unescape_marks(&quoted), quoted);
        }
    }

    #[test]
    fn a_shortened_name_keeps_its_extension() {
        assert_eq!(shortened("a.b.otio"), "a.b.otio");
        let long = "a".repeat(251);
        assert_eq!(
            shortened(&format!("{long}.fcpxml")),
            format!("{}.fcpxml", &long[..248])
        );
        assert_eq!(
            shortened(&("名".repeat(255) + ".otio")),
            "名".repeat(83) + ".otio"
        );
        assert_eq!(shortened(&format!("1.{long}{long}")).len(), 255);
    }

    #[test]
    fn composed_and_decomposed_letters_are_one_name() {
        let check = |one: &str, other: &str, same: bool| {
            assert_eq!(is_same(one, other), same, "{one:?} {other:?}");
            assert_eq!(folded(one) == folded(other), same, "{one:?} {other:?}");
        };
        check("Caf\u{e9}.mov", "Cafe\u{301}.mov", true);
        // Hangul: one syllable, or its three letters.
        check("\u{d55c}.mov", "\u{1112}\u{1161}\u{11ab}.mov", true);
        // Two marks on one letter, in either order.
        check("a\u{323}\u{302}", "a\u{302}\u{323}", true);
        check("\u{212b}.mov", "\u{c5}.mov", true);
        check("\u{fb01}lm.mov", "film.mov", false);
        check("\u{131}lk.mov", "ilk.mov", false);
        check("Cafe.mov", "Caf\u{e9}.mov", false);
    }

    #[test]
    fn an_exact_name_comes_before_one_in_another_form() {
        let check = |name: &str, items: &[&str], found: &[&str]| {
            assert_eq!(called(items.to_vec(), name, |item| item), found, "{name:?}");
        };
        let (one, other) = ("\u{e9}.mov", "e\u{301}.mov");
        check(one, &[one, other, "e.mov"], &[one]);
        check(other, &[one, other, other], &[other, other]);
        check(other, &[one, "a.mov"], &[one]);
        check("b.mov", &[one], &[]);
    }

    #[test]
    fn accents_are_ignored_where_they_are_no_letters() {
        for (text, found) in [
            ("Élysée", "elysee"),
            ("Müller ŽIŽEK", "muller zizek"),
            ("Ёлка", "елка"),
            ("がくせい", "がくせい"),
            ("हिन्दी", "हिन्दी"),
            ("한국", "한국"),
            ("A001", "a001"),
        ] {
            assert_eq!(fold_for_search(text), found);
            assert_eq!(fold_for_search(&text.nfd().collect::<String>()), found);
        }
    }

    #[test]
    fn search_ignores_case_and_the_form_of_an_emoji() {
        for (one, other) in [
            ("\u{2764}\u{fe0f} day.mov", "\u{2764} Day.MOV"),
            ("\u{130}stanbul", "I\u{307}STANBUL"),
            ("ΟΔΟΣ", "οδος"),
        ] {
            assert_eq!(folded(one), folded(other), "{one:?}");
        }
        assert!(folded("ΟΔΟΣ 1.mov").contains(&folded("οδοσ")));
        assert!(folded("ΟΔΟΣ1.mov").contains(&folded("ΟΔΟΣ")));
    }

    #[test]
    fn both_forms_of_every_letter_are_folded_alike() {
        for letter in ('\u{80}'..='\u{2fa1d}').filter(|c| !is_nfc(&c.nfd().collect::<String>())) {
            let decomposed: String = letter.nfd().collect();
            let composed: String = letter.nfc().collect();
            assert_eq!(folded(&decomposed), folded(&composed), "{letter:?}");
        }
    }

    #[test]
    fn names_with_an_ending_fit_into_a_folder() {
        assert_eq!(fitted("a", ".mov"), "a.mov");
        let long = "é".repeat(127);
        let fitted = fitted(&long, ".mov");
        assert!(fitted.len() <= FILE_NAME_BYTES_MAX && fitted.ends_with("é.mov"));

        assert_eq!(
            beside(Path::new("x/a.mov"), ".part"),
            Path::new("x/a.mov.part")
        );
        let names =
            ["1", "2"].map(|last| beside(&Path::new("x").join(long.clone() + last), ".part"));
        assert_ne!(names[0], names[1]);
        for name in names {
            assert_eq!(name.parent(), Some(Path::new("x")));
            assert!(name.as_os_str().len() <= FILE_NAME_BYTES_MAX);
        }
    }
}
