//! Pure: text search in the library.

use std::sync::Arc;

use protocol::id::ProjectId;
use protocol::name::{fold_for_search, without_accents};
use roaring::RoaringBitmap;

use super::VideoQuery;
use crate::Catalog;
use crate::index::Facet;
use crate::library::video::Video;

/// Maximum number of videos compared when searching for other versions of a video.
const SIMILAR_MAX: usize = 200;

impl Catalog {
    /// The videos that match `word`, which must be folded and without accents. Searches the name,
    /// tags, bins, card, camera, reel, subclips, comments, replies, slate (scene, take and note),
    /// recording date and the values of fields.
    pub(crate) fn with_word(&self, word: &str) -> RoaringBitmap {
        let index = &self.index.videos.by_text;
        let mut found = index.find(word);
        // A single letter would match almost any text, so search only the names.
        if word.chars().count() < 2 {
            return found;
        }
        let has_word = |text: &str| fold_for_search(text).contains(word);
        for (facet, set) in index.facets().chain(index.fields()) {
            let is_match = match facet {
                Facet::Field(field) => without_accents(&field.1).contains(word),
                Facet::Tag(tag) => without_accents(tag).contains(word),
                Facet::Camera(name)
                | Facet::Reel(name)
                | Facet::RecordedOn(name)
                | Facet::Slate(name) => has_word(name),
                Facet::Bin(id) => (self.with_ancestors(*id))
                    .filter_map(|id| self.bin(id))
                    .any(|bin| has_word(&bin.name)),
                Facet::Card(id) => self.card(*id).is_some_and(|card| has_word(&card.name)),
                Facet::Rate(..)
                | Facet::Holder(_)
                | Facet::Holding(_)
                | Facet::Cold
                | Facet::Project(_)
                | Facet::Hdr(_)
                | Facet::Bits(_)
                | Facet::Rating(_)
                | Facet::Rule(..) => false,
            };
            if is_match {
                found |= set;
            }
        }
        let written = self.index.texts.find(word);
        found |= index.set_of(written.filter_map(|id| {
            let video = self.video(id)?;
            Some((video.created_at, id))
        }));
        found
    }

    /// The videos in a project that match a text search for `words`.
    pub(crate) fn videos_like(&self, project: ProjectId, words: &str) -> Vec<Arc<Video>> {
        let query = VideoQuery {
            text: Some(words.to_owned()),
            projects: Some([project].into()),
            limit: SIMILAR_MAX,
            ..VideoQuery::default()
        };
        self.page_of_videos(&query).items
    }
}
