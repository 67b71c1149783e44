//! Pure: natural sort order, in which `reel2` comes before `reel10`.

use std::cmp::Ordering;

use super::fold_for_search;

/// Compares names with numbers by value, ignoring case, accents and leading zeros.
///
/// To sort a long list, use [`natural_key`] with `sort_by_cached_key`.
pub fn natural_cmp(one: &str, other: &str) -> Ordering {
    natural_key(one).cmp(&natural_key(other))
}

/// A string whose byte order is the natural order of `name`. The web UI's `compareNames` must agree.
///
/// Each number is preceded by its length, so that a number of any size is compared by value. The
/// length is written as a 9 for every nine digits, followed by the remainder.
pub fn natural_key(name: &str) -> String {
    let folded = fold_for_search(name);
    let mut key = String::with_capacity(folded.len() + 4);
    let mut rest = folded.as_str();
    while let Some(start) = rest.find(|c: char| c.is_ascii_digit()) {
        let (text, tail) = rest.split_at(start);
        rest = tail.trim_start_matches(|c: char| c.is_ascii_digit());
        let digits = tail[..tail.len() - rest.len()].trim_start_matches('0');
        key.push_str(text);
        key.extend(std::iter::repeat_n('9', digits.len() / 9));
        key.push(char::from(b"012345678"[digits.len() % 9]));
        key.push_str(digits);
    }
    key.push_str(rest);
    key
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_compared_by_value() {
        let huge = format!("reel{}", "1".repeat(300));
        let names = [
            "",
            "9",
            "10",
            "Ärger",
            "b",
            "reel.mov",
            "reel0",
            "reel1",
            "reel1.mov",
            "Reel2 take 9",
            "reel2 take 10",
            "reel003",
            "reel10",
            "reel99999999",
            "reel100000000",
            "reel1000000000",
            huge.as_str(),
            "reels",
        ];
        for pair in names.windows(2) {
            assert_eq!(natural_cmp(pair[0], pair[1]), Ordering::Less, "{pair:?}");
        }
        assert_eq!(natural_cmp("Café 007", "cafe 7"), Ordering::Equal);
    }
}
