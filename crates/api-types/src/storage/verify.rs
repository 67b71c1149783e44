//! Pure: HTTP bodies for verifying the copies of originals.

use protocol::cluster::check::CopyResult;
use protocol::id::VideoId;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::originals::{FileTotal, OriginalSelection};

/// Number of entries in each list of a [`Verification`].
const LISTED: usize = 1000;

/// Reads copies of originals now, and repairs the damaged ones.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct VerifyOriginals {
    /// Without it, all originals on `node` or in `archive` are verified.
    pub selection: Option<OriginalSelection>,
    /// Only the copies on the node with this name.
    pub node: Option<String>,
    /// Only the copies in the archive with this name.
    pub archive: Option<String>,
    /// Also reads the copies in archives, which a provider may charge for. `archive` implies it.
    pub include_archives: bool,
    /// Also checks the copies in archives at no cost: it reads those in folders, compares the
    /// metadata of those in buckets, and skips tapes. Originals that no node has always get this
    /// check.
    pub check_archives: bool,
    /// Reads nothing, and only reports when each copy was last verified.
    pub dry_run: bool,
}

/// The progress and the results of a verification.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Verification {
    pub id: String,
    pub dry_run: bool,
    pub is_finished: bool,
    /// Why it finished early.
    pub error: Option<String>,
    /// All selected copies.
    pub total: FileTotal,
    /// The copies that have a result.
    pub done: FileTotal,
    /// The most that it reads from archives, or would read without `dry_run`.
    pub archive_bytes: u64,
    pub results: ResultCounts,
    /// Number of originals that are only in archives, and of which no copy was read or checked.
    pub unchecked_originals: u64,
    /// Number of selected files on in-place storage, which a verification doesn't read.
    pub in_place_files: u64,
    /// Number of copies on online nodes and in archives without a known time of verification.
    pub never_verified: u64,
    pub oldest_verified_at: Option<Timestamp>,
    /// The first 1,000 copies.
    pub copies: Vec<VerifiedCopy>,
    /// The first 1,000 copies that are repaired, damaged or offline.
    pub problems: Vec<VerifiedCopy>,
}

/// Number of copies with each [`CopyResult`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ResultCounts {
    pub intact: u64,
    pub repaired: u64,
    pub damaged: u64,
    pub offline: u64,
    pub size_checked: u64,
    pub not_read: u64,
}

/// One copy of an original, on a node or in an archive.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct VerifiedCopy {
    /// `null`, like `filename`, in a project that you can't see.
    pub video: Option<VideoId>,
    pub filename: Option<String>,
    pub size_bytes: u64,
    pub node: Option<String>,
    pub archive: Option<String>,
    pub result: CopyResult,
    /// When the whole copy last matched its hash.
    pub verified_at: Option<Timestamp>,
}

impl Verification {
    /// Adds the result of one copy.
    pub fn add(&mut self, copy: VerifiedCopy) {
        let results = &mut self.results;
        let (count, is_problem) = match copy.result {
            CopyResult::NotRead => (&mut results.not_read, false),
            CopyResult::Intact => (&mut results.intact, false),
            CopyResult::SizeChecked => (&mut results.size_checked, false),
            CopyResult::Repaired => (&mut results.repaired, true),
            CopyResult::Damaged => (&mut results.damaged, true),
            CopyResult::Offline => (&mut results.offline, true),
        };
        *count += 1;
        self.done.add_file(copy.size_bytes);
        let times = self.oldest_verified_at.into_iter().chain(copy.verified_at);
        self.oldest_verified_at = times.min();
        if copy.verified_at.is_none() && copy.result != CopyResult::Offline {
            self.never_verified += 1;
        }
        if is_problem && self.problems.len() < LISTED {
            self.problems.push(copy.clone());
        }
        if self.copies.len() < LISTED {
            self.copies.push(copy);
        }
    }
}
