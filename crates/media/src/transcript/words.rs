//! Pure: splits text into words, and joins timed words into cues.

use std::ops::Range;

use protocol::transcript::{Cue, Word};

/// Whether `letter` is a Chinese or Japanese character.
const fn is_ideographic(letter: char) -> bool {
    matches!(letter, '\u{3041}'..='\u{3096}' | '\u{30a1}'..='\u{30fa}' | '\u{3400}'..='\u{9fff}' | '\u{20000}'..='\u{3ffff}')
}

/// Whether `letter` can start a word in a script without spaces. For Thai, Lao, Burmese and Khmer,
/// these are the consonants.
const fn is_unspaced(letter: char) -> bool {
    is_ideographic(letter)
        || matches!(letter, '\u{e01}'..='\u{e2e}' | '\u{e81}'..='\u{eae}' | '\u{1000}'..='\u{1021}' | '\u{1780}'..='\u{17a2}')
}

/// The width of `text` in Latin characters.
pub(super) fn width(text: &str) -> u64 {
    text.chars()
        .map(|it| 1 + u64::from(is_ideographic(it)))
        .sum()
}

/// The time that decides whether a word belongs to a range.
pub(super) const fn midpoint(word: &Word) -> u64 {
    word.start_ms.midpoint(word.end_ms)
}

/// Splits `text` into words that add up to it. Each starts with the space that precedes it.
pub(super) fn split(text: &str) -> Vec<&str> {
    let (mut words, mut start, mut has_letter) = (Vec::new(), 0, false);
    for (at, letter) in text.trim_end().char_indices() {
        if has_letter && (letter.is_whitespace() || is_unspaced(letter)) {
            words.push(&text[start..at]);
            start = at;
        }
        has_letter = !letter.is_whitespace();
    }
    if start < text.len() {
        words.push(&text[start..]);
    }
    words
}

/// Divides `range_ms` among `texts` in proportion to their lengths.
pub(super) fn spread(texts: &[&str], range_ms: Range<u64>) -> Vec<Word> {
    let total = texts.iter().map(|text| width(text)).sum::<u64>().max(1);
    let length_ms = range_ms.end.saturating_sub(range_ms.start);
    let time = |done: u64| range_ms.start + length_ms.saturating_mul(done) / total;
    let mut done = 0;
    let word = |text: &&str| {
        let start_ms = time(done);
        done += width(text);
        Word {
            text: (*text).to_owned(),
            start_ms,
            end_ms: time(done),
        }
    };
    texts.iter().map(word).collect()
}

/// Gives each word at least a millisecond of its own. Starts are more reliable than ends, so an
/// overlap shortens the earlier word.
pub(super) fn remove_overlaps(words: &mut [Word]) {
    let mut earliest_ms = 0;
    for word in &mut *words {
        word.start_ms = word.start_ms.max(earliest_ms);
        earliest_ms = word.start_ms.saturating_add(1);
        word.end_ms = word.end_ms.max(earliest_ms);
    }
    let mut latest_ms = u64::MAX;
    for word in words.iter_mut().rev() {
        word.end_ms = word.end_ms.min(latest_ms);
        latest_ms = word.start_ms;
    }
}

/// Appends the words of a later cue or piece, with a space if their script uses spaces.
pub(super) fn append(words: &mut Vec<Word>, mut more: Vec<Word>) {
    if let (Some(last), Some(first)) = (words.last(), more.first_mut())
        && !first.text.starts_with(char::is_whitespace)
        && !(last.text.contains(is_unspaced) && first.text.contains(is_unspaced))
    {
        first.text.insert(0, ' ');
    }
    words.append(&mut more);
}

/// Makes a cue that lasts from the first of `words` to the last.
pub(super) fn to_cue(mut words: Vec<Word>) -> Cue {
    if let Some(first) = words.first_mut() {
        first.text = first.text.trim_start().to_owned();
    }
    Cue {
        start_ms: words.first().map_or(0, |word| word.start_ms),
        end_ms: words.last().map_or(0, |word| word.end_ms),
        text: words.iter().map(|word| word.text.as_str()).collect(),
        words,
        ..Cue::default()
    }
}

/// The words of `cue`, or its whole text as one word if their times are unknown.
pub(super) fn parts(cue: &Cue) -> Vec<Word> {
    if cue.words.is_empty() && !cue.text.is_empty() {
        return vec![Word {
            text: cue.text.clone(),
            start_ms: cue.start_ms,
            end_ms: cue.end_ms,
        }];
    }
    cue.words.clone()
}
