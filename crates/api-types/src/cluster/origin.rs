//! Pure: HTTP bodies for the origin, the store of rendered files.

use std::collections::BTreeMap;

use protocol::cluster::origin::Location;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

/// Options for a sweep, which deletes unreferenced objects from the origin.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct BeginSweep {
    /// Report what would be deleted, and delete nothing.
    pub dry_run: bool,
    /// Also delete the files of permanently deleted videos and replaced renditions, without waiting
    /// for `origin.retired_grace`. This interrupts viewers who are still playing them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub retired: bool,
    /// Number of objects to list in the result, at most 10000; 1000 if left out.
    pub limit: Option<usize>,
}

/// The status of sweeps on the responding node.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Sweeps {
    /// Whether a sweep is running.
    pub running: bool,
    /// The last finished sweep; `null` if there was none.
    pub last: Option<Sweep>,
}

/// The result of a sweep.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Sweep {
    pub ended_at: Timestamp,
    pub dry_run: bool,
    /// Why the sweep was aborted; `null` if it was completed. An aborted sweep does not list the
    /// objects that it deleted.
    pub error: Option<String>,
    /// Objects that the catalogue refers to.
    pub needed: Sum,
    /// Unreferenced objects that are kept because they are newer than `origin.sweep_grace`.
    pub young: Sum,
    /// Objects with names that Reelmesh does not use; they are kept.
    pub foreign: Sum,
    /// Deleted objects by reason; in a dry run, those that would be deleted.
    pub gone: Vec<Reason>,
    /// The first of these objects, up to `limit`.
    pub objects: Vec<Orphan>,
    /// Full sentences about anything that couldn't be checked.
    #[serde(rename = "remarks")]
    pub notices: Vec<String>,
}

/// Number and total size of objects.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Sum {
    pub objects: u64,
    pub bytes: u64,
}

/// Objects that were deleted for the same reason.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Reason {
    /// `no_generation`, `not_named`, `check`, `unfinished` or `retired`.
    pub reason: String,
    /// Explanation of the reason.
    pub text: String,
    pub objects: u64,
    pub bytes: u64,
}

/// An unreferenced object.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Orphan {
    /// Its key in the origin.
    pub key: String,
    pub size_bytes: u64,
    /// One of the reasons in `gone`.
    pub reason: String,
}

/// Where an origin is. The fields are the keys of `[origin]` in `cluster.toml`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OriginLocation {
    pub url: String,
    /// Whether a folder is a network share.
    #[serde(default)]
    pub shared: bool,
    /// The nodes that access it directly; empty for all nodes.
    #[serde(default)]
    pub nodes: Vec<String>,
    /// The keys that describe a bucket, such as `endpoint` and `region`.
    #[serde(default)]
    pub options: BTreeMap<String, String>,
}

/// A request to move the origin.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct MoveOrigin {
    pub to: OriginLocation,
    /// The current origin is permanently lost. The new one gets the second copies, and the other
    /// files are rendered again.
    #[serde(default)]
    pub lost: bool,
}

/// The origin that the responding node uses.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OriginStatus {
    pub location: OriginLocation,
    /// The move in progress; `null` if there is none.
    pub moving: Option<OriginMove>,
}

/// A move of the origin that is in progress.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OriginMove {
    pub to: OriginLocation,
    /// `copying` while the cluster uses the old origin, `closing` while publishing is paused, and
    /// `filling` once it uses the new one.
    pub step: String,
    /// The node that copies the files.
    pub node: String,
    /// The progress of the step.
    pub done_bytes: u64,
    pub total_bytes: u64,
    /// Why the move isn't progressing, as full sentences.
    pub problems: Vec<String>,
}

impl From<Location> for OriginLocation {
    fn from(location: Location) -> Self {
        Self {
            url: location.url,
            shared: location.is_shared,
            nodes: location.nodes,
            options: location.options,
        }
    }
}

impl From<OriginLocation> for Location {
    fn from(location: OriginLocation) -> Self {
        Self {
            url: location.url,
            is_shared: location.shared,
            nodes: location.nodes,
            options: location.options,
        }
    }
}
