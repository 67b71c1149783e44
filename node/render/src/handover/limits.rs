//! Pure: the largest result that a receiver accepts for a job.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::render::budget::Footprint;
use media::hls::manifest;
use protocol::cluster::result::Offer;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::manifest::Manifest;
use protocol::worker::Task;

/// Limits that no correct result exceeds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Limits {
    files: u64,
    bytes: u64,
}

impl Limits {
    pub(super) fn of(task: &Task, footprint: Footprint) -> Self {
        // A track has at most one segment per frame, an init segment and a waveform.
        let tracks = |count: usize, frames: u64| (count as u64).saturating_mul(frames + 2);
        let files = match task {
            // The samples and their index. Pool workers don't render the audio of a file.
            Task::File(task) if task.is_piece() => 2,
            // Sprite sheets count as another track.
            Task::Ladder(task) => tracks(task.all().count() + 1, task.frames.len()),
            Task::Audio(task) => {
                let frames = task.frames.end.saturating_sub(task.frames.start);
                tracks(task.outputs.len(), frames)
            }
            Task::Subtitles(task) => tracks(task.probe.subtitles.len(), task.probe.video.frames),
            Task::Stills(task) => task.widths.len() as u64 * 2 + 1,
            // The poster and the PCM count as another track.
            Task::StringoutPiece(task) => tracks(task.renditions.len() + 1, task.frames().len()),
            _ => 1,
        };
        let bytes = footprint.result_max_bytes;
        Self { files, bytes }
    }

    /// Checks the announced sizes, before anything is transferred.
    pub(super) fn check_offer(self, offer: &Offer) -> Result<(), Failure> {
        let manifest_max = manifest::BYTES_MAX.min((1 << 20) + self.bytes / 64);
        at_most("the manifest's size", offer.manifest_bytes, manifest_max)?;
        at_most("the size in bytes", offer.files_bytes, self.bytes)
    }

    /// Checks that the manifest lists no more than the offer announced.
    pub(super) fn check_manifest(self, offer: &Offer, manifest: &Manifest) -> Result<(), Failure> {
        let count = manifest.objects().count() as u64;
        at_most("the number of files", count, self.files)?;
        let sizes = manifest.objects().map(|object| object.size_bytes);
        let bytes = sizes.fold(0, u64::saturating_add);
        at_most("the size in bytes", bytes, offer.files_bytes)
    }
}

fn at_most(what: &str, found: u64, max: u64) -> Result<(), Failure> {
    if found <= max {
        return Ok(());
    }
    Err(Failure::new(
        FailureClass::Verification,
        FailureCode::ResultMismatch,
        format!(
            "The rendered output failed verification: {what} should be at most {max}, but is {found}."
        ),
        "",
    ))
}
