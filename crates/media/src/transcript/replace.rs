//! Pure: replaces words in the cues of a transcript.

use protocol::name::composed;
use protocol::transcript::{CORRECTION_MAX_CHARS, Cue};

use super::sentences::PAUSE_MS;

/// Replaces literal text. A space also matches a line break or the end of a cue, and accents must match.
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

/// The part of a match that lies in one cue.
#[derive(Debug)]
struct Part<'a> {
    length: usize,
    replacement: &'a str,
    /// Whether the previous cue has counted the match.
    is_counted: bool,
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

    /// The result for each of `cues`. A match that spans two cues counts once.
    pub fn apply(&self, cues: &[Cue]) -> impl Iterator<Item = Replaced> {
        let mut carried = None;
        cues.iter().enumerate().map(move |(index, cue)| {
            let next = cues.get(index + 1).filter(|next| {
                next.speaker == cue.speaker && next.start_ms.saturating_sub(cue.end_ms) < PAUSE_MS
            });
            self.replace(&cue.text, next, &mut carried)
        })
    }

    /// `carried` passes the rest of a match from one cue to the next.
    fn replace<'a>(
        &'a self,
        text: &str,
        next: Option<&Cue>,
        carried: &mut Option<Part<'a>>,
    ) -> Replaced {
        let mut continued = carried.take();
        let text = composed(text);
        let folded = fold(&text, self.match_case);
        let first_word = self.find.split(' ').next().unwrap_or_default();
        if continued.is_none() && !folded.contains(first_word) {
            return Replaced::Unchanged;
        }
        if text.chars().count() > CORRECTION_MAX_CHARS {
            return if folded.contains(&self.find) {
                Replaced::TooLong
            } else {
                Replaced::Unchanged
            };
        }

        let letters: Vec<char> = text.chars().collect();
        let mut result: Vec<char> = Vec::new();
        let mut matches = 0;
        let mut end = 0;
        for (index, (offset, _)) in folded.char_indices().enumerate() {
            if index < end {
                continue;
            }

            let found = continued
                .take()
                .map(|part| (part, None))
                .or_else(|| self.match_at(&letters, index, &folded[offset..], next));
            if let Some((part, rest)) = found {
                end = index + part.length;
                // A deleted word takes its space along.
                if part.replacement.is_empty() && is_boundary(&letters, end) {
                    result.pop_if(|letter| *letter == ' ');
                }
                result.extend(part.replacement.chars());

                let old = letters[index..end].iter().copied();
                let is_counted = !part.is_counted && part.replacement.chars().ne(old);
                matches += u64::from(is_counted);
                *carried = rest.map(|rest| Part { is_counted, ..rest });
            } else {
                result.push(letters[index]);
            }
            if result.len() > CORRECTION_MAX_CHARS {
                *carried = None;
                return Replaced::TooLong;
            }
        }

        if result == letters {
            return Replaced::Unchanged;
        }
        let text = result.into_iter().collect::<String>().trim().to_owned();
        Replaced::Changed { text, matches }
    }

    /// The match at `letters[index]`, where `folded` starts, and its part in the `next` cue.
    fn match_at(
        &self,
        letters: &[char],
        index: usize,
        folded: &str,
        next: Option<&Cue>,
    ) -> Option<(Part<'_>, Option<Part<'_>>)> {
        let is_edge = |letters: &[char], at: usize| self.partial_words || is_boundary(letters, at);
        if !is_edge(letters, index) {
            return None;
        }
        if folded.starts_with(&self.find) {
            let part = Part::new(&self.find, &self.replacement);
            return is_edge(letters, index + part.length).then_some((part, None));
        }

        let missing = self.find.strip_prefix(folded)?.strip_prefix(' ')?;
        let next = composed(&next?.text);
        let next_letters: Vec<char> = next.chars().collect();
        // The next cue must not become too long, or only half of the match would be replaced.
        let matches_max = next_letters.len() / self.find.chars().count() + 2;
        let length_max = next_letters.len() + matches_max * self.replacement.chars().count();
        let is_match = length_max <= CORRECTION_MAX_CHARS
            && fold(&next, self.match_case).starts_with(missing)
            && is_edge(&next_letters, missing.chars().count());

        // The first cue keeps its number of words, so that they keep their times.
        let middle = self
            .replacement
            .match_indices(' ')
            .nth(folded.matches(' ').count())
            .map_or(self.replacement.len(), |(offset, _)| offset);
        let (first, second) = self.replacement.split_at(middle);
        is_match.then(|| (Part::new(folded, first), Some(Part::new(missing, second))))
    }
}

impl<'a> Part<'a> {
    fn new(found: &str, replacement: &'a str) -> Self {
        Self {
            length: found.chars().count(),
            replacement: replacement.trim(),
            is_counted: false,
        }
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

    /// `|` separates the cues of `text`.
    fn apply(replacer: &Replacer, text: &str) -> Vec<Replaced> {
        let cue = |text: &str| Cue {
            text: text.to_owned(),
            ..Cue::default()
        };
        let cues: Vec<Cue> = text.split('|').map(cue).collect();
        replacer.apply(&cues).collect()
    }

    #[test]
    fn a_phrase_can_span_two_cues() {
        for (replacement, expected) in [
            (
                "Marta Silva",
                [changed("I met Marta", 1), changed("Silva here", 0)],
            ),
            (
                "Martha da Silva",
                [Replaced::Unchanged, changed("da Silva here", 1)],
            ),
            ("her", [changed("I met her", 1), changed("here", 0)]),
            ("", [changed("I met", 1), changed("here", 0)]),
        ] {
            let replacer = Replacer::new("martha silver", replacement, false, false).unwrap();
            assert_eq!(apply(&replacer, "I met Martha|Silver here"), expected);

            let too_long = format!("Martha|Silver {}", "a".repeat(CORRECTION_MAX_CHARS));
            for text in ["Martha|Silverman", too_long.as_str()] {
                assert_eq!(
                    apply(&replacer, text),
                    [Replaced::Unchanged, Replaced::Unchanged]
                );
            }
        }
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
            assert_eq!(apply(&replacer, text), [expected], "{text}");
        }
    }

    #[test]
    fn options_and_limits_apply() {
        let replacer = Replacer::new("a", "aa", true, true).unwrap();
        assert_eq!(apply(&replacer, "Ana"), [changed("Anaa", 1)]);
        assert_eq!(
            apply(&replacer, &"a".repeat(CORRECTION_MAX_CHARS)),
            [Replaced::TooLong]
        );
        assert!(Replacer::new(" ", "a", false, false).is_none());
    }
}
