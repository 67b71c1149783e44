//! Timed text, and the document that stores it.

use std::ops::Range;

use tantivy::TantivyDocument;
use tantivy::schema::{
    Field, IndexRecordOption, STORED, STRING, Schema, TextFieldIndexing, TextOptions, Value as _,
};

use crate::snapshot::Hit;
use crate::token::{TOKENIZER, Tokens, fits_vocabulary};

/// The offset of every so many tokens is stored, so that an excerpt tokenises little text.
const TOKENS_PER_CHECKPOINT: usize = 64;

/// Later text of a document isn't indexed, because the writer holds several copies of it in memory.
const INDEXED_MAX_BYTES: usize = 4 << 20;

/// Characters of context before and after a match.
const BEFORE_CHARS: usize = 40;
const AFTER_CHARS: usize = 80;

/// The text of a document, built cue by cue.
#[derive(Debug, Clone, Default)]
pub struct Text {
    content: String,
    /// Offsets in `content`, and the time at which the words from each of them on start.
    time_offsets: Deltas,
    times: Deltas,
    /// Offsets in `content` at which the speaker changes, and a line with each new name. An unknown
    /// speaker has an empty name.
    speaker_offsets: Deltas,
    speakers: String,
    current_speaker: String,
    is_truncated: bool,
}

impl Text {
    pub fn start_cue(&mut self, speaker: Option<&str>) {
        if self.free_bytes() == 0 {
            return;
        }

        self.content.push('\n');
        let speaker = speaker.unwrap_or_default();
        if self.current_speaker != speaker {
            speaker.clone_into(&mut self.current_speaker);
            self.speaker_offsets.push(self.content.len() as u64);
            self.speakers.push_str(&speaker.replace('\n', " "));
            self.speakers.push('\n');
        }
    }

    /// Appends a word or a whole cue. No space is added.
    pub fn push(&mut self, words: &str, start_ms: u64) {
        let kept = &words[..words.floor_char_boundary(self.free_bytes())];
        self.is_truncated |= kept.len() < words.len();
        if !kept.is_empty() {
            self.time_offsets.push(self.content.len() as u64);
            self.times.push(start_ms);
            self.content.push_str(kept);
        }
    }

    /// Whether the text is within the limits, so that a search finds all of it.
    pub fn is_fully_searchable(&self) -> bool {
        !self.is_truncated && fits_vocabulary(&self.content)
    }

    const fn free_bytes(&self) -> usize {
        INDEXED_MAX_BYTES.saturating_sub(self.content.len() + self.speakers.len())
    }

    pub const fn size_bytes(&self) -> usize {
        self.content.len()
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Fields {
    pub(crate) key: Field,
    /// The revision and the key as one term, which can be listed without reading documents.
    pub(crate) label: Field,
    pub(crate) content: Field,
    checkpoints: Field,
    time_offsets: Field,
    times: Field,
    speaker_offsets: Field,
    /// One name per line.
    speakers: Field,
}

impl Fields {
    pub(crate) fn with_schema() -> (Self, Schema) {
        let indexing = TextFieldIndexing::default()
            .set_tokenizer(TOKENIZER)
            .set_index_option(IndexRecordOption::WithFreqsAndPositions);
        let content = TextOptions::default().set_indexing_options(indexing);
        let mut schema = Schema::builder();
        let fields = Self {
            key: schema.add_text_field("key", STRING),
            label: schema.add_text_field("label", STRING),
            content: schema.add_text_field("content", content.set_stored()),
            checkpoints: schema.add_bytes_field("checkpoints", STORED),
            time_offsets: schema.add_bytes_field("time_offsets", STORED),
            times: schema.add_bytes_field("times", STORED),
            speaker_offsets: schema.add_bytes_field("speaker_offsets", STORED),
            speakers: schema.add_text_field("speakers", STORED),
        };
        (fields, schema.build())
    }

    pub(crate) fn document(&self, key: &str, revision: u64, text: &Text) -> TantivyDocument {
        let mut checkpoints = Deltas::default();
        for token in Tokens::new(&text.content, 0).step_by(TOKENS_PER_CHECKPOINT) {
            checkpoints.push(token.start as u64);
        }
        let lists = [
            (self.checkpoints, &checkpoints.bytes),
            (self.time_offsets, &text.time_offsets.bytes),
            (self.times, &text.times.bytes),
            (self.speaker_offsets, &text.speaker_offsets.bytes),
        ];

        let mut document = TantivyDocument::new();
        document.add_text(self.key, key);
        document.add_text(self.label, format!("{revision} {key}"));
        for (field, bytes) in lists {
            document.add_bytes(field, bytes);
        }
        document.add_text(self.speakers, &text.speakers);
        // The largest field goes last, because a further one would make the buffer grow by copying.
        document.add_text(self.content, &text.content);
        document
    }

    /// Describes the match at the token positions `tokens`; `None` if the document is damaged.
    pub(crate) fn hit<K>(
        &self,
        key: K,
        document: &TantivyDocument,
        tokens: &Range<usize>,
    ) -> Option<Hit<K>> {
        let numbers = |field| Some(decode(document.get_first(field)?.as_bytes()?));
        let content = document.get_first(self.content)?.as_str()?;
        let checkpoint = numbers(self.checkpoints)?.nth(tokens.start / TOKENS_PER_CHECKPOINT)?;
        let mut matched = Tokens::new(content, usize::try_from(checkpoint).ok()?)
            .skip(tokens.start % TOKENS_PER_CHECKPOINT)
            .take(tokens.len());
        let first = matched.next()?;
        let (start, end) = (first.start, matched.last().map_or(first.end, |it| it.end));
        let entry_at_start = |field| {
            let earlier = numbers(field)?.take_while(|offset| *offset <= start as u64);
            earlier.count().checked_sub(1)
        };
        let speakers = document.get_first(self.speakers)?.as_str()?;
        let speaker =
            entry_at_start(self.speaker_offsets).and_then(|n| speakers.split('\n').nth(n));
        Some(Hit {
            key,
            start_ms: numbers(self.times)?.nth(entry_at_start(self.time_offsets)?)?,
            speaker: speaker.filter(|name| !name.is_empty()).map(str::to_owned),
            before: before(&content[..start]),
            text: one_line(&content[start..end]),
            after: after(&content[end..]),
        })
    }
}

fn one_line(text: &str) -> String {
    text.replace(char::is_control, " ")
}

/// The end of `text`, starting with a whole word if it has spaces.
fn before(text: &str) -> String {
    let text = text.trim_start();
    let Some((cut, _)) = text.char_indices().nth_back(BEFORE_CHARS) else {
        return one_line(text);
    };
    let tail = &text[cut..];
    let words = tail.split_once(' ').map_or(tail, |(_, words)| words);
    format!("…{}", one_line(words))
}

/// The start of `text`, ending with a whole word if it has spaces.
fn after(text: &str) -> String {
    let Some((cut, _)) = text.char_indices().nth(AFTER_CHARS) else {
        return one_line(text);
    };
    let head = &text[..cut];
    let words = head.rsplit_once(' ').map_or(head, |(words, _)| words);
    format!("{}…", one_line(words))
}

/// A list of numbers, as the differences between consecutive ones in LEB128.
#[derive(Debug, Clone, Default)]
struct Deltas {
    bytes: Vec<u8>,
    last: u64,
}

impl Deltas {
    fn push(&mut self, number: u64) {
        let mut delta = number.wrapping_sub(self.last);
        while delta >= 0x80 {
            self.bytes.push(delta.to_le_bytes()[0] | 0x80);
            delta >>= 7;
        }
        self.bytes.push(delta.to_le_bytes()[0]);
        self.last = number;
    }
}

/// Reads the bytes of [`Deltas`].
fn decode(bytes: &[u8]) -> impl Iterator<Item = u64> {
    let deltas = bytes.split_inclusive(|byte| *byte < 0x80).map(|bytes| {
        let groups = bytes.iter().rev();
        groups.fold(0_u64, |delta, byte| (delta << 7) | u64::from(byte & 0x7f))
    });
    deltas.scan(0_u64, |number, delta| {
        *number = number.wrapping_add(delta);
        Some(*number)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stops_at_its_limit_between_characters() {
        let mut text = Text::default();
        text.start_cue(None);
        text.push(&"é".repeat(INDEXED_MAX_BYTES), 0);
        assert_eq!(text.size_bytes(), INDEXED_MAX_BYTES - 1);
        assert!(!text.is_fully_searchable());
    }

    #[test]
    fn a_day_of_speech_fits_in_any_script() {
        for cue in [
            "We start filming at the station tomorrow morning, if it stays dry.",
            "雨が降らなければ、明日の朝から駅で撮影を始めます。",
            "ถ้าฝนไม่ตก พรุ่งนี้เช้าเราจะเริ่มถ่ายทำที่สถานี",
        ] {
            let mut text = Text::default();
            for start_ms in (0..24 * 3_600_000).step_by(4000) {
                text.start_cue(None);
                text.push(cue, start_ms);
            }
            assert!(text.is_fully_searchable(), "{cue}");
        }
    }
}
