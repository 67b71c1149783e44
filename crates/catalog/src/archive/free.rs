//! Pure: decides when the nodes' copies of an archived original can be removed, and removes them.

use std::collections::BTreeSet;
use std::ops::Bound;

use protocol::id::VideoId;
use protocol::time::{Span, Timestamp};

use super::{Archival, ArchiveCopy, CopyState, Local};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::render::job::Phase;
use crate::sequence::pack::PackState;

/// A copy that was checked longer ago than this is checked again before the nodes' copies go.
pub const FRESH_FOR: Span = Span::from_secs(24 * 3600);

/// How much a node needs the space of an original.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Urgency {
    Normal,
    /// Queued jobs may be waiting for that very space, so they must read the original elsewhere.
    DiskFull,
}

impl Urgency {
    /// Whether a job in `phase` keeps its original on the node.
    pub const fn waits_for(self, phase: Phase) -> bool {
        matches!(
            (self, phase),
            (_, Phase::Running) | (Self::Normal, Phase::Waiting)
        )
    }
}

/// Why the nodes still store an original that is to be freed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Wait {
    #[error("it is being copied or verified")]
    Copying,
    #[error("no node can read the archive {0}")]
    Unavailable(String),
    #[error(
        "it needs {required} archives, and would be in {found}; archive it to another one too, or set a lower `cluster.archive_copies`"
    )]
    Archives { found: usize, required: usize },
    #[error("its project excludes the site of the archive {0}, so that copy doesn't count")]
    Excluded(String),
    #[error("its project requires a copy at site {0}, and no archive there has one")]
    Site(String),
    #[error("it is also on a card that is not archived")]
    OtherCard,
    #[error("jobs still need it")]
    Jobs,
    /// This video has renditions that are rendered on demand.
    #[error("its remaining renditions are rendered first")]
    Renditions(VideoId),
    #[error("its remaining renditions could not be rendered; retry the failed job")]
    RenditionsFailed,
    #[error("its video is in the trash, and doesn't have all its renditions")]
    InTrash,
    #[error("subtitle files and speech models always stay on the nodes")]
    Transcripts,
}

impl Wait {
    /// Whether it ends without a user doing anything.
    pub const fn is_temporary(&self) -> bool {
        matches!(
            self,
            Self::Copying | Self::Unavailable(_) | Self::Jobs | Self::Renditions(_)
        )
    }
}

impl Catalog {
    /// The originals after `after` whose copies on nodes may be removed, in ID order.
    pub fn originals_to_free(&self, after: Option<VideoId>) -> impl Iterator<Item = &Video> {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let ids = self.archive_index().to_free.range((from, Bound::Unbounded));
        ids.filter_map(|id| self.original(*id))
    }

    /// Why the nodes' copies of `file` can't be removed now. This is the only such check.
    pub fn wait_before_freeing(&self, file: &Video) -> Option<Wait> {
        self.wait_with_urgency(file, Urgency::Normal)
    }

    /// Like [`Self::wait_before_freeing`]. `urgency` counts only if an online archive has `file`.
    pub fn wait_with_urgency(&self, file: &Video, urgency: Urgency) -> Option<Wait> {
        if file.stays_on_nodes() {
            return Some(Wait::Transcripts);
        }
        if self.awaits_copies(file) {
            return Some(Wait::Copying);
        }
        if let Some(wait) = self.lack_of_archives(file) {
            let away = file
                .archive_copies()
                .find(|copy| !self.is_copy_settled(copy));
            return Some(away.map_or(wait, |copy| Wait::Unavailable(copy.archive.clone())));
        }

        let urgency = if self.is_in_online_archive(file) {
            urgency
        } else {
            Urgency::Normal
        };
        // Only a node with its own copy adds a pack to the frame list.
        let is_unlisted = file.is_pack_in(&PackState::Pending) || !file.merge_sources().is_empty();
        if is_unlisted || self.is_needed_by_jobs(file, urgency) {
            return Some(Wait::Jobs);
        }
        if own_readers(file).any(|id| self.is_lazy_in_trash(id)) {
            return Some(Wait::InTrash);
        }
        let is_lazy = |video: &&Video| {
            // A generation's jobs finish before it is published.
            let building = video.building.filter(|_| video.failure.is_none());
            let mut generations = video.published.into_iter().chain(building);
            generations.any(|id| self.generation(id).is_some_and(|it| it.is_lazy))
        };
        let lazy = self.videos_reading(file).find(is_lazy)?;
        Some(match (&lazy.failure, lazy.building) {
            (Some(_), _) => Wait::RenditionsFailed,
            (None, Some(_)) if urgency == Urgency::DiskFull => return None,
            (None, Some(_)) => Wait::Jobs,
            (None, None) => Wait::Renditions(lazy.id),
        })
    }

    /// Whether [`super::ArchiveCommand::Free`] would change `file` at `now`.
    pub fn is_ready_to_free(&self, file: &Video, now: Timestamp, urgency: Urgency) -> bool {
        match file.archival.as_deref().map(|archival| archival.local) {
            Some(Local::Free) => {
                !file.copies.is_empty() && self.wait_with_urgency(file, urgency).is_none()
            }
            Some(Local::Until(until)) => {
                let is_source = self.level.survives_lost_archives() && self.awaits_copies(file);
                until <= now && !is_source && !self.is_needed_by_jobs(file, Urgency::Normal)
            }
            Some(Local::Keep) | None => false,
        }
    }

    /// Whether a job of a video that is rendered from `file` keeps it on a node.
    pub fn is_needed_by_jobs(&self, file: &Video, urgency: Urgency) -> bool {
        let videos = self.videos_reading(file);
        let mut jobs = videos.flat_map(|video| self.jobs_of_video(video.id));
        jobs.any(|job| urgency.waits_for(job.state.phase()) && self.reads_original(job))
    }

    pub fn is_at_site(&self, archive: &str, site: &str) -> bool {
        self.archive(archive)
            .is_some_and(|it| it.details.site.as_deref() == Some(site))
    }

    /// Marks an original for freeing. Its copies may have been lost since they were verified, so
    /// they are checked again, and reads that have already begun don't count.
    pub(super) fn begin_freeing(&mut self, archival: &mut Archival) {
        archival.local = Local::Free;
        archival.end_restore();
        for copy in archival
            .copies
            .iter_mut()
            .filter(|copy| copy.is_intact() || copy.is_due)
        {
            self.make_due(copy);
        }
    }

    pub(super) fn free(&mut self, context: &mut Context, id: VideoId, urgency: Urgency) -> bool {
        let file = self.original(id);
        let Some(mut file) = file
            .filter(|it| self.is_ready_to_free(it, context.at, urgency))
            .cloned()
        else {
            return false;
        };
        if file
            .archival
            .as_deref()
            .is_some_and(|it| it.local != Local::Free)
        {
            return self.change_archival(context, id, Self::begin_freeing);
        }

        let now = context.at;
        if file
            .archive_copies()
            .any(|copy| self.is_copy_stale(copy, now))
        {
            // Reading the recent copies too could take so long that the others are stale again.
            return self.change_archival(context, id, |catalog, archival| {
                for copy in &mut archival.copies {
                    if catalog.is_copy_stale(copy, now) {
                        catalog.make_due(copy);
                    }
                }
            });
        }
        file.copies.clear();
        file.damaged_copies.clear();
        self.put_original(context, file);
        true
    }

    /// Whether `copy` counts for freeing, but must be verified again first.
    fn is_copy_stale(&self, copy: &ArchiveCopy, now: Timestamp) -> bool {
        // A bucket's metadata is enough only for a copy that can't be read.
        let confirmed_at = match copy.state {
            CopyState::Online => copy.verified_at,
            CopyState::Cold => copy.checked_at,
            CopyState::Unwritten | CopyState::Damaged => return false,
        };
        let is_old = confirmed_at.is_none_or(|at| now.since(at) > FRESH_FOR);

        self.is_copy_settled(copy) && (is_old || self.is_copy_in_doubt(copy))
    }

    /// Whether `copy` needs no work, and its archive is in service.
    fn is_copy_settled(&self, copy: &ArchiveCopy) -> bool {
        !copy.is_due && self.is_archive_in_service(&copy.archive)
    }

    fn is_in_online_archive(&self, file: &Video) -> bool {
        file.archive_copies()
            .any(|copy| copy.state == CopyState::Online && self.is_copy_settled(copy))
    }

    /// Whether `file` has a due copy that is worth waiting for. One in a dead archive isn't, unless
    /// the archive may come back, and the copy could then be written only from the nodes.
    fn awaits_copies(&self, file: &Video) -> bool {
        file.archive_copies()
            .filter(|copy| copy.is_due)
            .any(|copy| {
                let archive = self.archive(&copy.archive);
                let may_return = archive.is_some_and(|archive| self.is_archive_configured(archive));

                self.is_archive_in_service(&copy.archive)
                    || (may_return && !copy.is_intact() && !self.is_in_online_archive(file))
            })
    }

    /// Why the settled copies of `file` can't replace those on the nodes.
    fn lack_of_archives(&self, file: &Video) -> Option<Wait> {
        let settled = || {
            file.archive_copies()
                .filter(|copy| self.is_copy_settled(copy))
        };
        let intact: BTreeSet<&str> = settled()
            .filter(|copy| copy.is_intact())
            .map(|copy| copy.archive.as_str())
            .collect();

        let (excluded, archives): (Vec<&str>, Vec<&str>) = intact
            .into_iter()
            .partition(|name| self.excludes_archive(file.project, name));
        let (found, required) = (archives.len(), self.archives_required(file.project));
        if found < required {
            return Some(match excluded.first() {
                Some(name) => Wait::Excluded((*name).to_owned()),
                None => Wait::Archives { found, required },
            });
        }
        let mut sites = self.site_rules(file.project).originals.iter();
        if let Some(site) = sites.find(|site| !archives.iter().any(|it| self.is_at_site(it, site)))
        {
            return Some(Wait::Site(site.clone()));
        }
        let has_copy = |place| settled().any(|copy| self.is_at(copy, place));
        if file.is_sidecar() && !self.places(file, None).iter().all(has_copy) {
            return Some(Wait::OtherCard);
        }

        None
    }

    /// The videos in the library that are rendered from `file`.
    fn videos_reading<'a>(&'a self, file: &Video) -> impl Iterator<Item = &'a Video> + use<'a> {
        let mut ids: BTreeSet<VideoId> = own_readers(file).collect();
        for slot in file.slots.iter().filter(|_| !file.is_media()) {
            let clips = self.clips_of(slot).map(|(_, clip)| clip);
            ids.extend(
                clips
                    .filter(|it| it.shown_from == Some(file.id))
                    .map(|it| it.id),
            );
        }
        ids.into_iter()
            .filter_map(|id| self.video(id).map(AsRef::as_ref))
    }
}

/// The file itself, and the videos of which it is a part or a pack. They can be in the trash.
fn own_readers(file: &Video) -> impl Iterator<Item = VideoId> {
    let owners = file.span().owners.iter().copied();
    let sequence = file.pack().map(|pack| pack.sequence);
    owners.chain([file.id]).chain(sequence)
}
