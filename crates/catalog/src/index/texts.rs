//! Pure: searchable texts: subclip names, comments, replies and in-place file paths.
//!
//! A search scans all texts, at about ten megabytes per millisecond.

use std::collections::BTreeMap;

use protocol::id::{ClipId, CommentId, MarkerId, VideoId};
use protocol::name::fold_for_search;

/// The record that a text comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TextSource {
    Clip(ClipId),
    Marker(MarkerId),
    Comment(CommentId),
    Path,
    /// The file names of the parts of a spanned recording.
    Parts,
}

/// Texts by video, normalised for searching.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct TextIndex(BTreeMap<(VideoId, TextSource), Box<str>>);

impl TextIndex {
    pub(crate) fn put(&mut self, video: VideoId, place: TextSource, text: &str) {
        if text.is_empty() {
            self.remove(video, place);
        } else {
            self.0.insert((video, place), fold_for_search(text).into());
        }
    }

    pub(crate) fn remove(&mut self, video: VideoId, place: TextSource) {
        self.0.remove(&(video, place));
    }

    /// The videos with a text that contains `word`. A video can occur more than once.
    pub(crate) fn find(&self, word: &str) -> impl Iterator<Item = VideoId> {
        let found = self.0.iter().filter(move |(_, text)| text.contains(word));
        found.map(|((video, _), _)| *video)
    }
}
