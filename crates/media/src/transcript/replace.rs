//! Pure: replaces words in the text of a cue.

use protocol::name::composed;
use protocol::transcript::CORRECTION_MAX_CHARS;

/// Replaces literal text. A space also matches a line break, and accents must match.
#[derive(Debug)]
pub struct Replacer {
    /// The folded search text.
    find: String,
    replacement: String,
    match_case: bool,
    partial_words: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Replaced {
    Unchanged,
    Changed {
        text: String,
        matches: u64,
    },
    /// The text has a match, but the text or the result is too long for a correction.
    TooLong,
}

impl Replacer {
    /// Returns `None` if `find` is blank.
    pub fn new(
        find: &str,
        replacement: &str,
        match_case: bool,
        partial_words: bool,
    ) -> Option<Self> {
        let find = fold(composed(find).trim(), match_case);
        (!find.is_empty()).then(|| Self {
            find,
            replacement: replacement.trim().to_owned(),
            match_case,
            partial_words,
        })
    }

    pub fn apply(&self, text: &str) -> Replaced {
        let text = composed(text);
        let folded = fold(&text, self.match_case);
        if !folded.contains(&self.find) {
            return Replaced::Unchanged;
        }
        if text.chars().count() > CORRECTION_MAX_CHARS {
            return Replaced::TooLong;
        }

        let letters: Vec<char> = text.chars().collect();
        let length = self.find.chars().count();
        let mut result: Vec<char> = Vec::new();
        let mut matches = 0;
        let mut next = 0;
        for (index, (offset, _)) in folded.char_indices().enumerate() {
            if index < next {
                continue;
            }

            let end = index + length;
            let is_match = folded[offset..].starts_with(&self.find)
                && (self.partial_words
                    || (is_boundary(&letters, index) && is_boundary(&letters, end)));
            if is_match {
                // A deleted word takes its space along.
                if self.replacement.is_empty() && is_boundary(&letters, end) {
                    result.pop_if(|letter| *letter == ' ');
                }
                result.extend(self.replacement.chars());
                matches += u64::from(
                    self.replacement
                        .chars()
                        .ne(letters[index..end].iter().copied()),
                );
                next = end;
            } else {
                result.push(letters[index]);
            }
            if result.len() > CORRECTION_MAX_CHARS {
                return Replaced::TooLong;
            }
        }

        if matches == 0 {
            return Replaced::Unchanged;
        }
        let text = result.into_iter().collect::<String>().trim().to_owned();
        Replaced::Changed { text, matches }
    }
}

/// The form in which texts are compared. It has one character for each one of `text`.
fn fold(text: &str, match_case: bool) -> String {
    let fold_letter = |letter: char| match letter {
        '’' => '\'',
        _ if letter.is_whitespace() => ' ',
        _ if match_case => letter,
        'ς' => 'σ',
        _ => letter.to_lowercase().next().unwrap_or(letter),
    };
    text.chars().map(fold_letter).collect()
}

/// Whether a word can start or end before `letters[index]`.
fn is_boundary(letters: &[char], index: usize) -> bool {
    let is_joined = |letter: &char| letter.is_alphanumeric() && !lacks_spaces(*letter);
    !(letters[..index].last().is_some_and(is_joined) && letters.get(index).is_some_and(is_joined))
}

/// Thai, Lao, Burmese, Khmer, Japanese and Chinese. Korean has no space before a particle.
const fn lacks_spaces(letter: char) -> bool {
    matches!(
        letter,
        '\u{e00}'..='\u{eff}'
            | '\u{1000}'..='\u{109f}'
            | '\u{1780}'..='\u{17ff}'
            | '\u{3000}'..='\u{9fff}'
            | '\u{ac00}'..='\u{d7af}'
            | '\u{20000}'..='\u{3ffff}'
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn changed(text: &str, matches: u64) -> Replaced {
        let text = text.to_owned();
        Replaced::Changed { text, matches }
    }

    #[test]
    fn whole_words_are_replaced_in_any_case_and_script() {
        for (text, find, replacement, expected) in [
            (
                "Ana’s banana, ANA",
                "ana",
                "Anna",
                changed("Anna’s banana, Anna", 2),
            ),
            ("in New\nYork.", "new york", "$1", changed("in $1.", 1)),
            ("Joa\u{303}o Joao", "joão", "Jo", changed("Jo Joao", 1)),
            ("um we um left um.", "um", "", changed("we left.", 3)),
            ("私は東京に", "東京", "京都", changed("私は京都に", 1)),
            ("Marta", "marta", "Marta", Replaced::Unchanged),
        ] {
            let replacer = Replacer::new(find, replacement, false, false).unwrap();
            assert_eq!(replacer.apply(text), expected, "{text}");
        }
    }

    #[test]
    fn options_and_limits_apply() {
        let replacer = Replacer::new("a", "aa", true, true).unwrap();
        assert_eq!(replacer.apply("Ana"), changed("Anaa", 1));
        assert_eq!(
            replacer.apply(&"a".repeat(CORRECTION_MAX_CHARS)),
            Replaced::TooLong
        );
        assert!(Replacer::new(" ", "a", false, false).is_none());
    }
}
