//! Describes the rendered file of a subclip or a proxy.

use api_types::editing::file::{FileState, FileStatus};
use catalog::Catalog;
use catalog::editing::file::{Reference, Status};
use catalog::editing::proxy::Proxy;
use catalog::editing::subclip::Subclip;
use catalog::render::generation::{Generation, UnitState};
use protocol::failure::Failure;
use protocol::file::Change;
use protocol::id::{GenerationId, VideoId};
use protocol::media::FrameRange;

use super::damage::{self, ALL_FRAMES};
use super::job::file_permille;
use super::video::error;
use crate::error::Error;
use crate::state::LiveStats;

/// The files that a subclip or a proxy refers to.
#[derive(Debug)]
pub(crate) struct Files<'a> {
    catalog: &'a Catalog,
    reference: Reference,
    video: VideoId,
    frames: FrameRange,
    status: Status,
    failure: Option<&'a Failure>,
    /// The file that can be downloaded.
    pub(crate) finished: Option<&'a Generation>,
    /// The file that will replace it.
    rendering: Option<GenerationId>,
}

impl<'a> Files<'a> {
    pub(crate) fn of(catalog: &'a Catalog, reference: Reference) -> Option<Self> {
        Some(match reference {
            Reference::Subclip(id) => Self::of_subclip(catalog, catalog.subclip(id)?),
            Reference::Proxy(id) => Self::of_proxy(catalog, catalog.proxy(id)?),
        })
    }

    pub(crate) fn of_subclip(catalog: &'a Catalog, subclip: &'a Subclip) -> Self {
        let finished = subclip.rendered.and_then(|id| catalog.generation(id));
        Self {
            catalog,
            reference: Reference::Subclip(subclip.id),
            video: subclip.video,
            frames: subclip.frames,
            status: catalog.status_of_subclip(subclip),
            failure: subclip.failure.as_ref(),
            finished: finished.map(AsRef::as_ref),
            rendering: subclip.rendering,
        }
    }

    pub(crate) fn of_proxy(catalog: &'a Catalog, proxy: &'a Proxy) -> Self {
        Self {
            catalog,
            reference: Reference::Proxy(proxy.id),
            video: proxy.video,
            frames: ALL_FRAMES,
            status: catalog.status_of_proxy(proxy),
            failure: proxy.failure.as_ref(),
            finished: catalog.file_of_proxy(proxy).map(AsRef::as_ref),
            rendering: proxy.rendering,
        }
    }

    /// The file to download, or why there is none.
    pub(crate) fn download(&self) -> Result<Generation, Error> {
        let finished = self.finished.cloned();
        finished.ok_or_else(|| Error::not_rendered(self.reference, self.status()))
    }

    fn is_outdated(&self) -> bool {
        let finished = self.finished;
        finished.is_some_and(|file| self.catalog.is_outdated(file.id))
    }

    /// A file that the leader is about to replace counts as queued, so that a client which waits
    /// right after a change gets the new one.
    pub(crate) fn status(&self) -> FileStatus {
        let is_due = self.status == Status::Ready
            && self.is_outdated()
            && self.catalog.is_replaced_automatically(self.reference);
        status(if is_due { Status::Queued } else { self.status })
    }

    /// The state without the format, which depends on what was requested.
    pub(super) fn state(&self, figures: &LiveStats) -> FileState {
        let (catalog, status) = (self.catalog, self.status());
        let job = self.rendering.and_then(|id| catalog.job_of_file(id));
        let changed_inputs = self.finished.map(|file| changed_inputs(catalog, file.id));
        let changed_inputs = changed_inputs.unwrap_or_default();
        let damage = catalog
            .video(self.video)
            .map(|video| damage::of_output(catalog, video, self.frames, self.finished.as_slice()));

        FileState {
            status,
            progress_permille: match status {
                FileStatus::Ready => 1000,
                // Cap the progress at 999 until the file can be downloaded.
                _ => job.map_or(0, |job| file_permille(catalog, figures, job).min(999)),
            },
            waiting_because: Vec::new(),
            error: self.failure.map(error),
            format: None,
            size_bytes: self.finished.map(size_bytes),
            outdated: !changed_inputs.is_empty(),
            changed_inputs,
            warnings: damage.unwrap_or_default(),
        }
    }
}

pub(super) const fn status(status: Status) -> FileStatus {
    match status {
        Status::Virtual => FileStatus::Virtual,
        Status::Queued => FileStatus::Queued,
        Status::Rendering => FileStatus::Rendering,
        Status::Ready => FileStatus::Ready,
        Status::Failed => FileStatus::Failed,
    }
}

/// The public names of the inputs that have changed since `file` was requested.
pub(crate) fn changed_inputs(catalog: &Catalog, file: GenerationId) -> Vec<String> {
    let name = |change| match change {
        Change::Source => "source",
        Change::Timecode => "timecode",
        Change::Name => "name",
        Change::Lut => "lut",
        Change::Grade => "grade",
        Change::Audio => "audio",
        Change::Fields => "fields",
        Change::Subtitles => "subtitles",
        Change::EarlierRelease => "earlier_release",
    };
    let changes = catalog.changes_of(file).into_iter();
    changes.map(name).map(str::to_owned).collect()
}

/// Total size of a generation's files.
pub(crate) fn size_bytes(generation: &Generation) -> u64 {
    let size = |state: &UnitState| match state {
        UnitState::Pending => 0,
        UnitState::Rendered { totals, .. } | UnitState::Published { totals } => totals.size_bytes,
    };
    generation.units.values().map(size).sum()
}
