//! Pure: text search in the library.

use std::collections::BTreeMap;
use std::sync::Arc;

use protocol::id::{ProjectId, VideoId};
use protocol::name::{fold_for_search, without_accents};
use protocol::transcript::TranscriptId;
use roaring::RoaringBitmap;

use super::VideoQuery;
use crate::Catalog;
use crate::index::Facet;
use crate::library::video::Video;

/// Maximum number of videos compared when searching for other versions of a video.
const SIMILAR_MAX: usize = 200;

/// The result of a search in a node's index of transcripts, which can be out of date.
#[derive(Debug, Clone, Default)]
pub struct SpokenTerms {
    /// The words and quoted phrases of the search; at most 128.
    pub terms: Vec<String>,
    /// Transcripts, sorted by video. Bit `n` of the number is set if one contains term `n`.
    pub transcripts: Vec<(VideoId, TranscriptId, u128)>,
}

impl Catalog {
    /// The `videos` that match all words of `text`.
    pub(super) fn with_words(&self, mut videos: RoaringBitmap, text: &str) -> RoaringBitmap {
        for word in fold_for_search(text).split_whitespace() {
            videos &= self.with_word(word) | self.with_folder(word);
        }
        videos
    }

    /// The videos and sequences whose folder has `word`. Proxy rules leave these out, because they
    /// are part of `apply`, whose results a newer release must not change.
    fn with_folder(&self, word: &str) -> RoaringBitmap {
        if word.chars().count() < 2 {
            return RoaringBitmap::new();
        }
        let ids = self.index.sequences.with_folder(word);
        let videos = ids.filter_map(|id| Some((self.video(id)?.created_at, id)));
        self.index.videos.by_text.set_of(videos)
            | self.with_folder_word(word)
            | self.with_project_folder_word(word)
    }

    /// The `videos` for which each term is in a transcript or matches as in [`Self::with_words`].
    pub(super) fn with_terms(&self, videos: &RoaringBitmap, spoken: &SpokenTerms) -> RoaringBitmap {
        let written: Vec<(u128, RoaringBitmap)> = spoken
            .terms
            .iter()
            .zip(0..u128::BITS)
            .map(|(term, bit)| (1_u128 << bit, self.with_words(videos.clone(), term)))
            .collect();
        let only_spoken = written.iter().filter(|(_, set)| set.is_empty());
        let required = only_spoken.fold(0_u128, |mask, (bit, _)| mask | bit);
        // Videos by their spoken terms. The empty mask stands for all videos.
        let mut groups: BTreeMap<u128, Vec<_>> = BTreeMap::from([(0, Vec::new())]);
        for transcripts in spoken.transcripts.chunk_by(|a, b| a.0 == b.0) {
            if transcripts.iter().fold(0_u128, |mask, it| mask | it.2) & required != required {
                continue;
            }
            let existing = transcripts.iter().filter(|it| self.still_has(it.0, it.1));
            let mask = existing.fold(0_u128, |mask, it| mask | it.2);
            let video = self.video(transcripts[0].0);
            groups
                .entry(mask)
                .or_default()
                .extend(video.map(|it| (it.created_at, it.id)));
        }
        let mut found = RoaringBitmap::new();
        for (mask, group) in groups {
            let mut set = match mask {
                0 => videos.clone(),
                _ => self.index.videos.by_text.set_of(group.into_iter()) & videos,
            };
            for (_, matching) in written.iter().filter(|(bit, _)| mask & bit == 0) {
                set &= matching;
            }
            found |= set;
        }
        found
    }

    /// Whether a transcript that was indexed hasn't been removed since. A search calls this for
    /// thousands of videos, for which [`Self::transcript`] is too slow.
    fn still_has(&self, video: VideoId, id: TranscriptId) -> bool {
        match id {
            TranscriptId::File(file) => self.shown_files(video).iter().any(|it| it.1.id == file),
            TranscriptId::Track(_) => true,
            TranscriptId::Speech => self
                .recognition(video)
                .is_some_and(|it| it.published.is_some()),
        }
    }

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
                Facet::Bin(id) => self
                    .with_ancestors(*id)
                    .filter_map(|id| self.bin(id))
                    .any(|bin| has_word(&bin.name)),
                Facet::Card(id) => self.card(*id).is_some_and(|card| has_word(&card.name)),
                Facet::Rate(..)
                | Facet::Holder(_)
                | Facet::Holding(_)
                | Facet::Cold
                | Facet::FieldLabel(_)
                | Facet::Folder(_)
                | Facet::ProjectFolder(_)
                | Facet::Source(_)
                | Facet::Project(_)
                | Facet::Kind(_)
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
