//! Pure: recognises exported comments when they are re-imported from an NLE.
//!
//! Marker formats have no replies, few have authors, and some allow only one marker per frame. A
//! comment therefore comes back with its replies, its author or other comments merged into its
//! text.

use std::collections::{BTreeMap, BTreeSet};

use protocol::name::folded;

use crate::interchange::{Approval, Marker};

/// The texts that a video's comments can have after a round trip, by first frame.
#[derive(Debug, Clone, Default)]
pub struct KnownComments(BTreeMap<u64, Frame>);

/// The comments on one frame.
#[derive(Debug, Clone, Default)]
struct Frame {
    texts: BTreeSet<String>,
    /// All comments concatenated: without authors, with all authors, and with all authors but the
    /// first.
    together: [String; 3],
}

impl KnownComments {
    /// Adds an approval, which most formats export as a marker. Add approvals before comments.
    pub fn add_approval(&mut self, approval: &Approval) {
        self.add(&approval.marker(), &[]);
    }

    /// Adds a comment with its replies. Add the comments of a frame in export order.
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
        // A marker without text is exported or named as "Marker".
        if plain(&marker.text).is_empty() {
            frame.texts.insert(plain("Marker"));
        }
        for (number, together) in frame.together.iter_mut().enumerate() {
            together.push_str(&text);
            if number == 1 || (number == 2 && !is_first) {
                together.push_str(&author);
            }
        }
    }

    /// Whether a marker with this text on this frame matches an existing comment.
    pub fn has(&self, start: u64, text: &str) -> bool {
        let text = plain(text);
        let frame = self.0.get(&start);
        frame.is_some_and(|frame| frame.texts.contains(&text) || frame.together.contains(&text))
    }
}

/// Normalises a text by folding it and removing the whitespace and punctuation that exports change.
fn plain(text: &str) -> String {
    let mut text = folded(text);
    text.retain(|letter| !letter.is_whitespace() && !"|/():\"'".contains(letter));
    text
}
