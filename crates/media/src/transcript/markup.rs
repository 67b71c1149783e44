//! Pure: converts the text of an SRT or WebVTT cue to plain text, speakers and word times.
//!
//! Only known tags are removed, so `a < b` and `<inaudible>` stay.

use std::ops::Range;

use protocol::transcript::{Cue, Word};

use super::parse::time;
use super::words;

const ENTITIES: [(&str, char); 8] = [
    ("amp", '&'),
    ("lt", '<'),
    ("gt", '>'),
    ("quot", '"'),
    ("apos", '\''),
    ("nbsp", '\u{a0}'),
    ("lrm", '\u{200e}'),
    ("rlm", '\u{200f}'),
];

#[derive(Debug)]
enum Token<'a> {
    Letter(char),
    /// The text of the speaker with this name starts.
    Voice(&'a str),
    /// The following text is spoken at this time.
    Time(u64),
    Style,
}

/// One speaker's part of a cue.
#[derive(Debug, Default)]
struct Part {
    speaker: Option<String>,
    text: String,
    /// The space or line break to insert before the next letter.
    space: Option<char>,
    /// Offsets in `text`, with the times at which they are spoken.
    times: Vec<(usize, u64)>,
}

impl Part {
    /// Collapses spaces and blank lines, and drops them at both ends.
    fn push(&mut self, letter: char) {
        if letter == '\n' {
            self.space = Some('\n');
        } else if letter.is_control() {
            self.space.get_or_insert(' ');
        } else if letter.is_whitespace() {
            self.space.get_or_insert(letter);
        } else {
            let space = self.space.take().filter(|_| !self.text.is_empty());
            self.text.extend(space);
            self.text.push(letter);
        }
    }

    fn words(&self, range_ms: &Range<u64>) -> Vec<Word> {
        let mut timed = Vec::new();
        if self.times.is_empty() {
            return timed;
        }
        let (mut from, mut from_ms) = (0, range_ms.start);
        for &(to, to_ms) in self.times.iter().chain(&[(self.text.len(), range_ms.end)]) {
            let to_ms = to_ms.clamp(from_ms, range_ms.end);
            let texts = words::split(&self.text[from..to]);
            timed.extend(words::spread(&texts, from_ms..to_ms));
            (from, from_ms) = (to, to_ms);
        }
        words::remove_overlaps(&mut timed);
        timed.shrink_to_fit();
        timed
    }
}

/// Converts the text of a cue to one cue for each speaker that has text.
pub(super) fn read(text: &str, range_ms: &Range<u64>) -> Vec<Cue> {
    if is_plain(text) {
        return vec![Cue {
            start_ms: range_ms.start,
            end_ms: range_ms.end,
            text: text.to_owned(),
            ..Cue::default()
        }];
    }

    let (mut parts, mut part) = (Vec::new(), Part::default());
    for token in tokens(text) {
        match token {
            Token::Letter(letter) => part.push(letter),
            Token::Time(ms) => part.times.push((part.text.len(), ms)),
            Token::Voice(name) => {
                let speaker = Some(plain(name)).filter(|name| !name.is_empty());
                if speaker != part.speaker {
                    parts.push(std::mem::take(&mut part));
                    part.speaker = speaker;
                }
            }
            Token::Style => {}
        }
    }
    parts.push(part);
    parts.retain(|part| !part.text.is_empty());
    let cue = |part: Part| Cue {
        start_ms: range_ms.start,
        end_ms: range_ms.end,
        words: part.words(range_ms),
        // Unlike the original, a copy has no spare capacity.
        text: part.text.as_str().to_owned(),
        speaker: part.speaker,
        ..Cue::default()
    };
    parts.into_iter().map(cue).collect()
}

/// Whether `text` has letters, and neither markup nor spaces to collapse, like most cues.
fn is_plain(text: &str) -> bool {
    let mut is_after_space = true;
    for letter in text.chars() {
        let is_space = letter.is_whitespace();
        let is_special =
            matches!(letter, '<' | '&' | '{') || (letter.is_control() && letter != '\n');
        if is_special || (is_space && is_after_space) {
            return false;
        }
        is_after_space = is_space;
    }
    !is_after_space
}

/// Replaces the SubStation codes for a no-break space and a line break, which converters leave in
/// the text. A line with a Windows path stays as it is.
pub(super) fn unescape(line: &str) -> String {
    if !line.contains('\\') {
        return line.to_owned();
    }

    let mut words = line.split([' ', '"', '(', '>']);
    if words.any(|word| matches!(word.as_bytes(), [_, b':', b'\\', ..] | [b'\\', b'\\', ..])) {
        return line.to_owned();
    }
    line.replace("\\h", "\u{a0}").replace("\\N", "\n")
}

/// `text` without its markup.
pub(super) fn plain(text: &str) -> String {
    let mut part = Part::default();
    for token in tokens(text) {
        if let Token::Letter(letter) = token {
            part.push(letter);
        }
    }
    part.text
}

/// Whether [`read`] would take a part of `text` for markup.
pub(super) fn has_markup(text: &str) -> bool {
    text.char_indices()
        .any(|(at, _)| markup(&text[at..]).is_some())
}

fn tokens(mut text: &str) -> impl Iterator<Item = Token<'_>> {
    std::iter::from_fn(move || {
        let letter = text.chars().next()?;
        let literal = (Token::Letter(letter), &text[letter.len_utf8()..]);
        let (token, rest) = markup(text).unwrap_or(literal);
        text = rest;
        Some(token)
    })
}

/// The tag, entity or SubStation code at the start of `text`, and the text after it.
fn markup(text: &str) -> Option<(Token<'_>, &str)> {
    let (open, close) = match text.as_bytes() {
        [b'<', ..] => ('<', '>'),
        [b'&', ..] => ('&', ';'),
        [b'{', b'\\', ..] => ('{', '}'),
        _ => return None,
    };
    // Stopping at the next `open` keeps the whole search linear.
    let (inside, rest) = text[1..].split_at(text[1..].find([open, close, '\n'])?);
    let rest = rest.strip_prefix(close)?;
    let token = match open {
        '<' => tag(inside)?,
        '&' => Token::Letter(entity(inside)?),
        _ => Token::Style,
    };
    Some((token, rest))
}

fn tag(inside: &str) -> Option<Token<'_>> {
    if let Some(ms) = time(inside) {
        return Some(Token::Time(ms));
    }
    let is_end = inside.starts_with('/');
    let inside = inside.trim_matches('/').trim_end();
    let (name, value) = inside
        .split_once(char::is_whitespace)
        .unwrap_or((inside, ""));
    let name = name.split('.').next()?.to_ascii_lowercase();
    Some(match (name.as_str(), value) {
        ("v", _) if !is_end => Token::Voice(value),
        ("br", "") => Token::Letter('\n'),
        // Ruby text gives the pronunciation of the characters before it.
        ("rt", "") => Token::Letter(if is_end { ')' } else { '(' }),
        ("b" | "c" | "em" | "i" | "ruby" | "s" | "strong" | "u" | "v", "")
        | ("font" | "lang" | "span", _) => Token::Style,
        _ => return None,
    })
}

fn entity(name: &str) -> Option<char> {
    let Some(number) = name.strip_prefix('#') else {
        return ENTITIES.iter().find(|it| it.0 == name).map(|it| it.1);
    };
    let code = match number.strip_prefix(['x', 'X']) {
        Some(digits) => u32::from_str_radix(digits, 16),
        None => number.parse(),
    };
    char::from_u32(code.ok()?)
}
