//! Pure: the names in an imported file, by which the catalogue preselects videos.

use std::collections::BTreeSet;

use super::folded;
use crate::id::VideoId;

/// Describes a superset of the videos that an import can match. Texts are compared by their
/// [`letters`], and an empty one selects every video.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Mentions {
    pub ids: BTreeSet<VideoId>,
    /// Prefixes of file names or reels.
    pub names: BTreeSet<String>,
    /// Prefixes of the names of cards.
    pub cards: BTreeSet<String>,
    /// Whether a reel can be the first three ASCII letters and digits of a name, followed by a hash.
    pub has_hashed_reel: bool,
}

/// The letters and digits of a folded name.
pub fn letters(name: &str) -> String {
    let mut text = folded(name);
    text.retain(char::is_alphanumeric);
    text
}
