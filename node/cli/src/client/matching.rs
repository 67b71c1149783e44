//! Pure: matches what a user typed against the names and ids of videos.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::name::{fold_for_search, is_same};

/// Shortest part of an id that identifies a video.
const ID_PART_MIN: usize = 4;

/// Largest number of names to suggest.
const SUGGESTIONS_MAX: usize = 3;

/// How well a text matches a name, best first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Identical,
    /// Equal after Unicode normalisation.
    Equivalent,
    WithoutExtension,
    /// Equal except for case and accents, with or without the extension.
    Folded,
    Part,
}

fn rank(text: &str, name: &str) -> Option<Rank> {
    let (folded_text, folded_name) = (fold_for_search(text), fold_for_search(name));
    if text.is_empty() {
        // An unset shell variable must not select a video.
        None
    } else if text == name {
        Some(Rank::Identical)
    } else if is_same(text, name) {
        Some(Rank::Equivalent)
    } else if is_same(text, stem(name)) {
        Some(Rank::WithoutExtension)
    } else if folded_text == folded_name || folded_text == stem(&folded_name) {
        Some(Rank::Folded)
    } else {
        folded_name.contains(&folded_text).then_some(Rank::Part)
    }
}

/// Keeps only the items whose names match `text` best, in their order.
pub(crate) fn keep_best<T>(items: &mut Vec<T>, text: &str, name_of: impl Fn(&T) -> &str) {
    let ranks = items.iter().filter_map(|item| rank(text, name_of(item)));
    let best = ranks.min();
    items.retain(|item| best.is_some() && rank(text, name_of(item)) == best);
}

/// Whether `text` can be the start or the end of an id. Ids are printed in lower case, which tells
/// them from camera file names such as `A001C003`.
pub(crate) fn can_be_id_part(text: &str) -> bool {
    let is_valid = |byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f' | b'-');
    text.len() >= ID_PART_MIN && text.bytes().all(is_valid)
}

/// Whether `text` is the start or the end of `id`.
pub(crate) fn is_id_part(text: &str, id: &str) -> bool {
    can_be_id_part(text) && (id.starts_with(text) || id.ends_with(text))
}

/// Splits a misspelt name into two search terms. One of them is free of any single typo.
pub(crate) fn halves(text: &str) -> [&str; 2] {
    let stem = stem(text);
    stem.split_at(stem.floor_char_boundary(stem.len() / 2))
        .into()
}

/// Returns the names that `text` may be a misspelling of, closest first.
pub(crate) fn similar<'a>(text: &str, names: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let text = fold_for_search(stem(text));
    let typos_max = (text.chars().count() / 3).min(3);
    let mut close: Vec<(usize, &str)> = names
        .map(|name| (levenshtein(&text, &fold_for_search(stem(name))), name))
        .filter(|(typos, _)| *typos <= typos_max)
        .collect();
    close.sort_unstable();
    close.dedup();
    let names = close.into_iter().map(|(_, name)| name);
    names.take(SUGGESTIONS_MAX).collect()
}

fn stem(name: &str) -> &str {
    name.rsplit_once('.').map_or(name, |(stem, _)| stem)
}

fn levenshtein(one: &str, other: &str) -> usize {
    let mut row: Vec<usize> = (0..=other.chars().count()).collect();
    for (line, left) in one.chars().enumerate() {
        let mut diagonal = std::mem::replace(&mut row[0], line + 1);
        for (at, right) in other.chars().enumerate() {
            let substitution = diagonal + usize::from(left != right);
            diagonal = row[at + 1];
            row[at + 1] = substitution.min(diagonal + 1).min(row[at] + 1);
        }
    }
    row[row.len() - 1]
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAMES: [&str; 7] = [
        "SC12A_TK01.mov",
        "SC12A_TK02.mov",
        "a.mov",
        "A.mov",
        "data.mov",
        "Caf\u{e9}.mov",
        "interview.mov",
    ];

    fn best(text: &str) -> Vec<String> {
        let mut names = NAMES.map(str::to_owned).to_vec();
        keep_best(&mut names, text, String::as_str);
        names
    }

    #[test]
    fn a_closer_match_wins() {
        assert_eq!(best("a.mov"), ["a.mov"]);
        assert_eq!(best("A"), ["A.mov"]);
        assert_eq!(best("a.MOV"), ["a.mov", "A.mov"]);
        assert_eq!(best("Cafe\u{301}.mov"), ["Caf\u{e9}.mov"]);
        assert_eq!(best("tk02"), ["SC12A_TK02.mov"]);
        assert_eq!(best("SC12A").len(), 2);
        assert!(best("TK03").is_empty() && best("").is_empty());
    }

    #[test]
    fn an_id_matches_by_its_start_or_end() {
        let id = "019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07";
        for text in ["019b", "019b7a3c-5e", "1e07", id] {
            assert!(is_id_part(text, id), "{text}");
        }
        for text in ["", "019", "5e21", "1E07"] {
            assert!(!is_id_part(text, id), "{text}");
        }
    }

    #[test]
    fn typos_get_suggestions() {
        let suggest = |text| similar(text, NAMES.into_iter());
        assert_eq!(suggest("intervew"), ["interview.mov"]);
        assert_eq!(suggest("interview.mp4"), ["interview.mov"]);
        assert_eq!(suggest("SC12B_TK02"), ["SC12A_TK02.mov", "SC12A_TK01.mov"]);
        assert!(suggest("trailer.mov").is_empty() && suggest("b.mov").is_empty());
        assert_eq!(halves("intervew.mov"), ["inte", "rvew"]);
        assert_eq!(levenshtein("kitten", "sitting"), 3);
    }
}
