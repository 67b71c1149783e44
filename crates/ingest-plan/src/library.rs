//! Pure: what a plan needs to know about the project that it ingests into.

use std::collections::BTreeMap;
use std::sync::Arc;

use api_types::upload::ingest::{ConfirmedFrame, IngestFile};
use protocol::id::{BlobHash, CardId, ProjectId, VideoId};
use protocol::sequence::FrameNumber;
use protocol::sequence::list::{Frame, FrameList, Location};
use protocol::upload::Intake;

/// The target project, as far as it concerns one listing.
pub trait Library {
    /// The project, and its name followed by the path of the folder `options.into`.
    fn destination(&self) -> (ProjectId, String);

    /// The card of the listing, if it has one.
    fn card(&self) -> CardLookup<'_>;

    /// Whether the file matches an item in all but its hash.
    fn may_be_duplicate(&self, file: &IngestFile, intake: &Intake) -> bool;

    /// The item that a hashed file duplicates.
    fn duplicate_of(&self, file: &IngestFile, intake: &Intake) -> Option<Duplicate>;

    /// For the shot with this index, either its exact sequence or the similar ones, oldest first.
    fn sequences(&self, shot: usize) -> &[StoredSequence];
}

/// The result of identifying a card.
#[derive(Debug, Clone, Copy)]
pub enum CardLookup<'a> {
    /// The library can't compare contents, so the card's name and oldest file identify it.
    ByOldestFile,
    NeedsSamples,
    Found(&'a StoredCard),
}

/// An identified card. A new one has no paths.
#[derive(Debug, Clone)]
pub struct StoredCard {
    pub id: CardId,
    pub key: String,
    pub paths: BTreeMap<String, Occupant>,
}

/// What a card has at a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Occupant {
    Empty,
    Uploading,
    /// A file in a project that the caller can't see.
    Hidden,
    File {
        video: VideoId,
        hash: BlobHash,
        needs_bytes: bool,
    },
}

/// An item with the same content as a listed file.
#[derive(Debug, Clone, Copy)]
pub struct Duplicate {
    pub video: VideoId,
    /// Whether the file must be sent anyway, to give the item a copy.
    pub needs_bytes: bool,
}

/// A sequence that may have the frames of a shot.
#[derive(Debug, Clone)]
pub struct StoredSequence {
    pub video: VideoId,
    pub project: ProjectId,
    /// Whether it has the shot's folder and pattern, so that changed frames replace its own.
    pub is_exact: bool,
    pub is_in_place: bool,
    /// Whether it has packs that aren't in `list` yet.
    pub is_pending: bool,
    /// The sequence's revision before `list` was read.
    pub revision: i64,
    pub list: Arc<FrameList>,
    /// For each pack of `list`, false if it is lost or unreachable.
    pub available_packs: Vec<bool>,
}

impl StoredSequence {
    /// The total size of `frames`; `None` unless each is in a pack with that hash.
    pub fn packed_bytes(&self, frames: &[ConfirmedFrame]) -> Option<u64> {
        // A repeated frame must not make up for a missing one.
        let mut sizes = BTreeMap::new();
        for frame in frames {
            let stored = self.frame(frame.number)?;
            if self.is_in_place || stored.hash != Some(frame.blake3) {
                return None;
            }
            sizes.insert(frame.number, stored.size_bytes);
        }
        Some(sizes.into_values().sum())
    }

    pub(crate) fn frame(&self, number: FrameNumber) -> Option<&Frame> {
        self.list.get(number).filter(|frame| frame.has_file())
    }

    pub(crate) fn is_available(&self, frame: &Frame) -> bool {
        match frame.location {
            Location::Packed { pack, .. } => self.available_packs.get(pack as usize) == Some(&true),
            Location::InPlace { .. } | Location::Gone => false,
        }
    }
}

/// An empty library, with which a plan is final at once.
#[derive(Debug, Clone, Copy)]
pub struct NoLibrary;

impl Library for NoLibrary {
    fn destination(&self) -> (ProjectId, String) {
        (ProjectId::LIBRARY, "Library".to_owned())
    }

    fn card(&self) -> CardLookup<'_> {
        CardLookup::ByOldestFile
    }

    fn may_be_duplicate(&self, _: &IngestFile, _: &Intake) -> bool {
        false
    }

    fn duplicate_of(&self, _: &IngestFile, _: &Intake) -> Option<Duplicate> {
        None
    }

    fn sequences(&self, _: usize) -> &[StoredSequence] {
        &[]
    }
}
