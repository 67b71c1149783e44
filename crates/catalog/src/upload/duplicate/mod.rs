//! Pure: the rule that decides whether an incoming file is a duplicate of an item.

pub(crate) mod index;
mod merge;
mod source;

use std::collections::BTreeSet;

use protocol::id::{BlobHash, CardId, NodeId, ProjectId, VideoId};
use protocol::sequence::name::Pattern;
use protocol::upload::{Detect, Intake};
use protocol::{fields, name};

pub use merge::MergedUpload;
pub(crate) use merge::check_intake;

use super::card::SLOTS_PER_VIDEO_MAX;
use super::sidecar::location::Location;
use crate::Catalog;
use crate::library::video::{Status, Video};

/// The longest frame number has nine digits and a sign.
const PADDING_COMPARED: u8 = 10;

/// A file or an image sequence that is about to enter a project.
#[derive(Debug, Clone, Copy)]
pub struct Incoming<'a> {
    pub project: ProjectId,
    /// For an image sequence, its pattern.
    pub filename: &'a str,
    pub size_bytes: u64,
    /// The stored id and the name of its card, and its path there, including the file name.
    pub card: Option<(CardId, &'a str, &'a str)>,
    /// Its external storage, and its path there, including the file name.
    pub in_place: Option<(&'a str, &'a str)>,
    pub intake: &'a Intake,
}

impl<'a> Incoming<'a> {
    /// A shot that isn't in place.
    pub const fn shot(project: ProjectId, pattern: &'a str, intake: &'a Intake) -> Self {
        Self {
            project,
            filename: pattern,
            size_bytes: 0,
            card: None,
            in_place: None,
            intake,
        }
    }
}

impl Catalog {
    /// Whether an item matches `file` in everything but the hash, so that it is worth hashing.
    pub fn may_be_duplicate(&self, file: &Incoming<'_>) -> bool {
        let candidates = self.duplicate_candidates(file, Some(file.size_bytes));
        candidates
            .into_iter()
            .any(|item| self.matches_incoming(item, file))
    }

    /// The item that `file` is a duplicate of: the one at its path, or else the oldest.
    pub fn duplicate_of(&self, file: &Incoming<'_>, hash: BlobHash) -> Option<VideoId> {
        let candidates = self.duplicate_candidates(file, Some(file.size_bytes));
        candidates
            .into_iter()
            .filter(|item| item.blob == Some(hash) && self.matches_incoming(item, file))
            .min_by_key(|item| (!file.is_at_path_of(item), item.created_at, item.id))
            .map(|item| item.id)
    }

    /// Like [`Self::duplicate_of`], but leaves out in-place media.
    pub(crate) fn uploaded_duplicate_of(
        &self,
        file: &Incoming<'_>,
        hash: BlobHash,
    ) -> Option<&Video> {
        self.duplicate_candidates(file, Some(file.size_bytes))
            .into_iter()
            .filter(|item| item.in_place.is_none() && item.blob == Some(hash))
            .find(|item| self.matches_incoming(item, file))
    }

    /// The sequences that `shot` is a duplicate of if their frames are equal, oldest first.
    pub fn similar_sequences(&self, shot: &Incoming<'_>) -> Vec<VideoId> {
        let Ok(given) = shot.filename.parse::<Pattern>() else {
            return Vec::new();
        };
        let mut similar = BTreeSet::new();

        // Frame 1001 has the same name with `%d` as with `####`.
        for padding in 1..=given.padding.max(PADDING_COMPARED) {
            let pattern = Pattern {
                padding,
                ..given.clone()
            };
            let filename = pattern.to_string();
            let shot = Incoming {
                filename: &filename,
                ..*shot
            };

            for item in self.duplicate_candidates(&shot, None) {
                let contents = item
                    .sequence()
                    .and_then(|sequence| sequence.contents.as_ref());
                let has_same_names = pattern == given
                    || contents
                        .is_some_and(|frames| pattern.agrees_from(frames.numbers.first, &given));

                if has_same_names && self.matches_incoming(item, &shot) {
                    similar.insert((item.created_at, item.id));
                }
            }
        }
        similar.into_iter().map(|(_, id)| id).collect()
    }

    /// Whether a duplicate of `video` must be stored anyway, because the original is only in place,
    /// lost, damaged, only archived, or only on `offline` nodes.
    pub fn needs_bytes(&self, video: VideoId, offline: &BTreeSet<NodeId>) -> bool {
        self.video(video).is_none_or(|item| {
            item.is_only_in_place()
                || !item.damaged_copies.is_empty()
                || item.intact_copies().all(|node| offline.contains(&node))
        })
    }

    /// Whether the source or the fields of `file` make it another item than `item`, even if their
    /// contents are equal.
    pub fn conflicts_with_incoming(&self, item: &Video, file: &Incoming<'_>) -> bool {
        let intake = file.intake;
        let fields_agree = fields::merged(&item.fields, &intake.fields).is_some();

        !(fields_agree && (intake.ignores_source || self.sources_agree(item, file)))
    }

    /// The items of `size_bytes`, or the sequences if that is `None`, that can match `file`.
    fn duplicate_candidates(&self, file: &Incoming<'_>, size_bytes: Option<u64>) -> Vec<&Video> {
        if !file.intake.detect.has(Detect::DUPLICATES) {
            return Vec::new();
        }

        let ids = self.index.videos.duplicates.candidates(file, size_bytes);
        ids.into_iter()
            .filter_map(|id| self.video(id).map(|item| &**item))
            .filter(|item| index::size_of_file(item) == size_bytes)
            .collect()
    }

    /// The rule, apart from the size and the hash. Held uploads are in the trash, which isn't indexed.
    fn matches_incoming(&self, item: &Video, file: &Incoming<'_>) -> bool {
        let has_free_slot = file.card.is_none()
            || item.slots.len() < SLOTS_PER_VIDEO_MAX
            || file.is_at_path_of(item);

        item.project == file.project
            && item.status != Status::Failed
            && !item.is_unread()
            && has_free_slot
            && !self.conflicts_with_incoming(item, file)
            && source::names(item).any(|known| name::is_same(&known, file.filename))
            && !self.is_from_guest(item.id)
            && !self.is_unfit_for_reuse(item)
            && !self.reverts_grade(item, file)
    }

    /// The newest grade file wins, so an upload that returns to an earlier grade must be a new file.
    fn reverts_grade(&self, item: &Video, file: &Incoming<'_>) -> bool {
        let place = Location::in_source(file.project, &file.intake.source_folder, file.filename);

        file.in_place.is_none()
            && !file.is_at_path_of(item)
            && self.is_superseded_grade(item, &place)
    }
}
