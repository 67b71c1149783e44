//! Splits text into tokens, and folds their case, accents and compatibility forms.
//!
//! In scripts without spaces, each character is a token and words are found as phrases. After a
//! change to these rules, raise the version in [`TOKENIZER`].

use std::collections::HashSet;
use std::ops::Range;

use tantivy::tokenizer::{Token, TokenStream, Tokenizer};
use unicode_normalization::char::{decompose_compatible, is_combining_mark};

/// The name is part of the schema, and an index with another schema is rebuilt.
pub(crate) const TOKENIZER: &str = "words-1";

/// Maximum number and total length of the different words of a document. Further ones aren't
/// indexed, because the writer can't flush its memory in the middle of a document.
const VOCABULARY_MAX: usize = 100_000;
const VOCABULARY_MAX_BYTES: usize = 4 << 20;

const APOSTROPHES: [&str; 7] = ["'", "’", "‘", "ʼ", "`", "´", "＇"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Class {
    Separator,
    Letter,
    /// A character that is a token by itself, with its marks.
    Single,
    /// A mark that distinguishes words, such as a Devanagari vowel sign.
    Mark,
    /// An accent, an optional vowel point or an invisible character.
    Ignored,
}

fn class(c: char) -> Class {
    match u32::from(c) {
        _ if c.is_ascii_alphanumeric() => Class::Letter,
        // ASCII punctuation, and the modifier letters that are used as apostrophes.
        0..=0x7f | 0x2b9..=0x2bf => Class::Separator,
        // Soft hyphen, accents, Arabic tatweel and vowels, joiners, variation selectors.
        0xad
        | 0x300..=0x36f
        | 0x640
        | 0x64b..=0x65f
        | 0x670
        | 0x200c..=0x200f
        | 0xfe00..=0xfe0f
        | 0xe_0100..=0xe_01ef => Class::Ignored,
        // Hebrew points.
        0x591..=0x5c7 if is_combining_mark(c) => Class::Ignored,
        // The vowels and final consonants of decomposed Hangul, and half-width dakuten.
        0x1160..=0x11ff | 0xff9e | 0xff9f => Class::Mark,
        _ if is_combining_mark(c) => Class::Mark,
        _ if !c.is_alphanumeric() => Class::Separator,
        // Thai, Lao, Myanmar, Khmer, kana and Han. Korean has spaces, but none before particles.
        0xe00..=0xeff
        | 0x1000..=0x109f
        | 0x1100..=0x115f
        | 0x1780..=0x17ff
        | 0x3000..=0x9fff
        | 0xac00..=0xd7af
        | 0xf900..=0xfaff
        | 0xff66..=0xffdc
        | 0x2_0000..=0x3_ffff => Class::Single,
        _ => Class::Letter,
    }
}

fn push_folded(c: char, folded: &mut String) {
    if c.is_ascii() {
        folded.push(c.to_ascii_lowercase());
        return;
    }
    decompose_compatible(c, |part| {
        for lower in part.to_lowercase() {
            match lower {
                'ß' => folded.push_str("ss"),
                'æ' => folded.push_str("ae"),
                'œ' => folded.push_str("oe"),
                'ø' => folded.push('o'),
                'ł' => folded.push('l'),
                'đ' => folded.push('d'),
                'ı' => folded.push('i'),
                'ς' => folded.push('σ'),
                _ if class(lower) == Class::Ignored => {}
                _ => folded.push(lower),
            }
        }
    });
}

/// The byte ranges of the tokens of `text` that start at or after `from`.
pub(crate) struct Tokens<'a> {
    text: &'a str,
    from: usize,
}

impl<'a> Tokens<'a> {
    pub(crate) const fn new(text: &'a str, from: usize) -> Self {
        Self { text, from }
    }
}

impl Iterator for Tokens<'_> {
    type Item = Range<usize>;

    fn next(&mut self) -> Option<Range<usize>> {
        let rest = self.text.get(self.from..)?;
        let mut classes = rest.char_indices().map(|(at, c)| (at, class(c)));
        let (start, first) = classes.find(|(_, it)| matches!(it, Class::Letter | Class::Single))?;
        let end = classes.find(|(_, it)| match it {
            Class::Separator | Class::Single => true,
            Class::Letter => first == Class::Single,
            Class::Mark | Class::Ignored => false,
        });
        let range = self.from + start..self.from + end.map_or(rest.len(), |(at, _)| at);
        self.from = range.end;
        Some(range)
    }
}

fn fold(token: &str, folded: &mut String) {
    for c in token.chars() {
        push_folded(c, folded);
    }
}

/// The folded tokens of `text`.
pub(crate) fn words(text: &str) -> Vec<String> {
    let word = |range: Range<usize>| {
        let mut folded = String::new();
        fold(&text[range], &mut folded);
        folded
    };
    Tokens::new(text, 0).map(word).collect()
}

/// Whether all the different words of `text` are indexed.
pub(crate) fn fits_vocabulary(text: &str) -> bool {
    if text.len() <= VOCABULARY_MAX {
        return true;
    }

    let mut tokenizer = Words;
    let mut stream = tokenizer.token_stream(text);
    while stream.read_token() {
        if !stream.admit_token() {
            return false;
        }
    }
    true
}

/// Gives tantivy the [`words`] of a text. Two words with an apostrophe between them are also
/// indexed as one, so that `homme` finds `l'homme` and `dont` finds `don't`.
#[derive(Clone)]
pub(crate) struct Words;

impl Tokenizer for Words {
    type TokenStream<'a> = Stream<'a>;

    fn token_stream<'a>(&'a mut self, text: &'a str) -> Stream<'a> {
        Stream {
            tokens: Tokens::new(text, 0),
            token: Token::default(),
            count: 0,
            previous: 0..0,
            contraction: None,
            vocabulary: HashSet::new(),
            vocabulary_bytes: 0,
        }
    }
}

pub(crate) struct Stream<'a> {
    tokens: Tokens<'a>,
    token: Token,
    count: usize,
    previous: Range<usize>,
    /// The two halves of a contraction that is emitted next.
    contraction: Option<[Range<usize>; 2]>,
    vocabulary: HashSet<String>,
    vocabulary_bytes: usize,
}

impl Stream<'_> {
    fn read_token(&mut self) -> bool {
        let text = self.tokens.text;
        self.token.text.clear();
        if let Some(halves) = self.contraction.take() {
            for half in halves {
                fold(&text[half], &mut self.token.text);
            }
            self.token.position -= 1;
            return true;
        }
        let Some(range) = self.tokens.next() else {
            return false;
        };
        fold(&text[range.clone()], &mut self.token.text);
        if self.count > 0 && APOSTROPHES.contains(&&text[self.previous.end..range.start]) {
            self.contraction = Some([self.previous.clone(), range.clone()]);
        }
        self.token.position = self.count;
        self.count += 1;
        self.previous = range;
        true
    }

    /// Adds the token to the vocabulary. Returns `false` if it doesn't fit.
    fn admit_token(&mut self) -> bool {
        let word = &self.token.text;
        if self.vocabulary.contains(word) {
            return true;
        }

        let bytes = self.vocabulary_bytes + word.len();
        let fits = self.vocabulary.len() < VOCABULARY_MAX && bytes <= VOCABULARY_MAX_BYTES;
        if fits {
            self.vocabulary.insert(word.clone());
            self.vocabulary_bytes = bytes;
        }
        fits
    }
}

impl TokenStream for Stream<'_> {
    fn advance(&mut self) -> bool {
        while self.read_token() {
            if self.admit_token() {
                return true;
            }
        }
        false
    }

    fn token(&self) -> &Token {
        &self.token
    }

    fn token_mut(&mut self) -> &mut Token {
        &mut self.token
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spellings_of_a_word_give_the_same_tokens() {
        for (one, other) in [
            ("Café, ÉTÉ!", "cafe e\u{301}te\u{301}"),
            ("Straße STRAẞE", "strasse strasse"),
            ("don’t donʼt", "don't don't"),
            ("Ｔａｋｅ　２", "take 2"),
            ("Łódź Søren İyi", "lodz soren iyi"),
            ("ΟΔΌΣ", "οδος"),
            ("co\u{ad}operate", "cooperate"),
            ("كَتَبَ", "كتب"),
            ("ｶﾞｽ", "ガス"),
            ("한", "\u{1112}\u{1161}\u{11ab}"),
        ] {
            assert_eq!(words(one), words(other), "{one}");
        }
    }

    #[test]
    fn the_vocabulary_limit_counts_only_different_words() {
        let numbers: Vec<String> = (0..VOCABULARY_MAX).map(|it| it.to_string()).collect();
        let text = numbers.join(" ");
        assert!(fits_vocabulary(&format!("{text} 7")));
        assert!(!fits_vocabulary(&format!("{text} more")));
    }

    #[test]
    fn marks_that_distinguish_words_are_kept() {
        for (one, other) in [("काम", "कम"), ("ไม่", "ไม้"), ("がす", "かす")]
        {
            assert_ne!(words(one), words(other), "{one}");
        }
        assert_eq!(words("हिन्दी भाषा").len(), 2);
    }

    #[test]
    fn scripts_without_spaces_have_a_token_per_character() {
        assert_eq!(
            words("東京で4K撮影。"),
            ["東", "京", "て\u{3099}", "4k", "撮", "影"]
        );
        assert_eq!(words("ไม่มี"), ["ไ", "ม่", "มี"]);
    }
}
