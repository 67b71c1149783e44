//! Pure: plans an ingest, which decides what each file of a listing becomes and whether it is sent.
//!
//! A plan is advice, made outside `Catalog::apply`, so its rules need no format level. The catalogue
//! checks for duplicates again when a file arrives.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

mod draft;

mod intakes;
mod paths;
mod roles;
mod shots;

mod compare;
mod library;
#[cfg(test)]
mod tests;

use api_types::upload::ingest::{IngestListing, IngestOptions, IngestPlan, LISTING_ENTRIES_MAX};
use protocol::id::BlobHash;
use protocol::upload::IntakeError;
use protocol::upload::card::FILES_MAX;

pub use draft::Draft;
pub use library::{
    CardLookup, Duplicate, Library, NoLibrary, Occupant, StoredCard, StoredSequence,
};
pub use paths::{DEPTH_MAX, file_count, is_recording, is_system_file};
pub use shots::Shot;

/// The hash and the sample that a client reports for a file that it can't read.
pub const UNREADABLE: BlobHash = BlobHash::from_bytes([0; 32]);

/// How the files reach the library.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// A client sends every file. A named folder becomes a card.
    Upload,
    /// A watch folder or external storage, from which only some files are imported. Its scanner has
    /// already removed the frames of image sequences.
    Scan,
    /// A card in a watch folder, also without frames.
    ScanCard,
}

/// Why a listing can't be planned.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error(
        "the folder has {0} entries, but one upload can have at most {LISTING_ENTRIES_MAX}; upload its subfolders separately"
    )]
    TooManyEntries(usize),
    #[error(
        "the folder has {0} files, but the limit is {FILES_MAX}; upload its subfolders separately"
    )]
    TooManyCardFiles(usize),
    #[error("{0}")]
    BadPattern(String),
    #[error(transparent)]
    Intake(#[from] IntakeError),
}

/// Plans a listing. A caller that must first fetch cards or frame lists uses [`Draft`] instead.
pub fn plan(
    listing: &IngestListing,
    options: &IngestOptions,
    mode: Mode,
    library: &dyn Library,
) -> Result<IngestPlan, Error> {
    let mut draft = Draft::new(listing, options, mode)?;
    draft.compare(listing, library);
    Ok(draft.plan)
}
