//! Pure: recognises markers that come back from edit software.
//!
//! Formats have no replies, few have authors, and some keep one marker for each frame. So a note comes
//! back with replies, author or other notes in its text.

use std::collections::BTreeMap;

use protocol::name::folded;

use crate::interchange::{Marker, Verdict};

/// The texts under which the notes on a video may come back, by first frame.
#[derive(Debug, Clone, Default)]
pub struct Known(BTreeMap<u64, Frame>);

/// The notes on one frame.
#[derive(Debug, Clone, Default)]
struct Frame {
    texts: Vec<String>,
    /// All notes in sequence: without authors, with them, and with all but the first one.
    together: [String; 3],
}

impl Known {
    /// Adds a verdict, which most formats have as a marker. Add verdicts first.
    pub fn add_verdict(&mut self, verdict: &Verdict) {
        self.add(&verdict.marker(), &[]);
    }

    /// Adds a note with its replies. Notes of one frame are added in the order of an export.
    pub fn add(&mut self, marker: &Marker, replies: &[String]) {
        let frame = self.0.entry(marker.frames.start).or_default();
        let author = plain(&marker.author);
        let mut text = plain(&marker.text);
        for reply in std::iter::once("").chain(replies.iter().map(String::as_str)) {
            text.push_str(&plain(reply));
            frame
                .texts
                .extend([text.clone(), format!("{text}{author}")]);
        }
        let is_first = frame.together[0].is_empty();
        // Programs name a marker without a text.
        if text.is_empty() {
            frame.texts.push(plain("Marker"));
        }
        for (number, together) in frame.together.iter_mut().enumerate() {
            together.push_str(&text);
            if number == 1 || (number == 2 && !is_first) {
                together.push_str(&author);
            }
        }
    }

    /// Whether a marker with this text on this frame is there already.
    pub fn has(&self, start: u64, text: &str) -> bool {
        let text = plain(text);
        let frame = self.0.get(&start);
        frame.is_some_and(|frame| frame.texts.contains(&text) || frame.together.contains(&text))
    }
}

/// A text without what exports add or replace.
fn plain(text: &str) -> String {
    let mut text = folded(text);
    text.retain(|letter| !letter.is_whitespace() && !"|/():".contains(letter));
    text
}
