//! Pure: restores archived originals, on a user's request or for the jobs that need them.
//!
//! A restore only changes where an original belongs; replication then fetches it. A job that can't
//! read its original is *parked*: it leaves the scheduler's queues until the original is back.

use std::collections::BTreeMap;
use std::ops::Bound;

use protocol::id::{JobId, NodeId, ProjectId, VideoId};
use protocol::time::{Span, Timestamp};

use super::{Archive, ArchiveCopy, CopyState, FolderId, Local, Tier};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::count;
use crate::placement::Holding;
use crate::render::job::{Job, Phase, State};

/// The period of the limit for automatic restores.
const DAY: Span = Span::from_secs(24 * 3600);
/// How long the nodes keep an original that was restored for a job.
pub(super) const KEPT_FOR: Span = Span::from_secs(7 * 24 * 3600);

impl Archive {
    /// The bytes that jobs have had restored in the current period.
    fn recalled_bytes(&self, now: Timestamp) -> u64 {
        let (since, bytes) = self.recalled;
        if now.since(since) < DAY { bytes } else { 0 }
    }
}

impl Video {
    /// Whether restoring it would change anything.
    pub fn needs_restoring(&self) -> bool {
        self.leaves_nodes() || (self.is_cold() && self.tier() != Tier::Restoring)
    }

    /// Whether a restore is in progress that can read its cold copies.
    pub(super) fn is_restoring_from_cold(&self) -> bool {
        let archival = self.archival.as_deref();
        archival.is_some_and(|archival| {
            archival.is_restoring && (archival.reads_cold || self.is_cold())
        })
    }

    /// The archive from which a cold original is restored.
    fn cold_archive(&self) -> Option<&str> {
        let mut copies = self.archive_copies().filter(|_| self.is_cold());
        Some(&copies.find(|copy| copy.state == CopyState::Cold)?.archive)
    }
}

impl Catalog {
    /// Like [`Video::is_cold`], but also true while no node can read the online copies of `file`.
    /// Jobs wait for those, and only a user's request falls back to the cold one.
    pub fn restores_from_cold(&self, file: &Video) -> bool {
        let is_readable = |copy: &ArchiveCopy| {
            copy.state == CopyState::Online && self.is_archive_in_service(&copy.archive)
        };

        file.archive_copies()
            .any(|copy| copy.state == CopyState::Cold)
            && !file.archive_copies().any(is_readable)
            && file.intact_copies().next().is_none()
    }

    /// Whether a request to restore `file` would begin to read a cold archive.
    pub fn would_start_cold_restore(&self, file: &Video) -> bool {
        self.restores_from_cold(file) && !file.is_restoring_from_cold()
    }

    /// The originals that must reach a node before they are written to `folder`. Writing them
    /// sooner would read their cold archive a second time.
    pub fn awaited_restores(&self, folder: FolderId) -> impl Iterator<Item = VideoId> {
        self.due_copies(folder)
            .filter(move |(file, copy)| {
                copy.state == CopyState::Unwritten
                    && file.is_restoring_from_cold()
                    && self.restores_from_cold(file)
            })
            .map(|(file, _)| file.id)
    }

    /// The parked jobs after `after`, in ID order.
    pub fn parked_jobs(&self, after: Option<JobId>) -> impl Iterator<Item = &Job> {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let ids = self.index.jobs.parked.range((from, Bound::Unbounded));
        ids.filter_map(|id| self.job(*id).map(AsRef::as_ref))
    }

    /// Number of queued jobs that aren't parked.
    pub fn count_of_queued_jobs(&self) -> u64 {
        let parked = count(self.index.jobs.parked.len());
        self.count_of_jobs(Phase::Waiting).saturating_sub(parked)
    }

    /// Whether `job` has to wait for an archive. A viewer can't, so an on-demand render never does.
    pub(crate) fn needs_parking(&self, job: &Job) -> bool {
        job.state == State::Waiting
            && !self.archive.archives.is_empty()
            && !job.is_on_demand()
            && self.unreadable_inputs(job).next().is_some()
    }

    /// Whether [`super::ArchiveCommand::Unpark`] would change anything for `job` at `now`.
    pub fn can_unpark(&self, job: &Job, now: Timestamp) -> bool {
        let needed = self.bytes_to_recall(job);
        let can_recall = !needed.is_empty() && self.over_limit(&needed, now).is_none();
        job.is_parked && (can_recall || !self.needs_parking(job))
    }

    /// The archive and size of a restore that `job` needs, if only a user can start it.
    pub fn restore_over_limit(&self, job: &Job, now: Timestamp) -> Option<(&Archive, u64)> {
        self.over_limit(&self.bytes_to_recall(job), now)
    }

    /// Says why no node can store the restored originals of `project`, regardless of disk space.
    pub fn restore_obstacle(
        &self,
        project: ProjectId,
        is_online: impl Fn(NodeId) -> bool,
    ) -> Option<&'static str> {
        let policy = self.policy(&Holding {
            project,
            ..Holding::default()
        });

        if policy.nodes.keys().copied().any(is_online) {
            None
        } else if policy.nodes.is_empty() && !policy.draining.is_empty() {
            Some(
                "The restore is waiting because all nodes that could store the originals are drained. Run `reelmesh nodes drain NAME --undo`, or add a node.",
            )
        } else {
            Some(
                "The restore is waiting for an online node at an allowed site that isn't drained. Start or add one.",
            )
        }
    }

    /// Says what a parked job is waiting for.
    pub(crate) fn parked_because(&self, job: &Job, now: Timestamp) -> Option<String> {
        let file = self.unreadable_inputs(job).next()?;
        let name = *file.intact_archives().first()?;
        Some(match self.restore_over_limit(job, now) {
            Some((archive, bytes)) => format!(
                "Waiting for a restore of {} from the cold archive {}, which exceeds its daily `auto_restore` limit. Run `reelmesh originals restore {}`.",
                bytesize::ByteSize(bytes).display().si(),
                archive.name,
                job.video
            ),
            None if self.archive_nodes(name, file.project).next().is_none() => {
                format!("Waiting for a node that can read the archive {name}.")
            }
            None => self.restore_obstacle(file.project, |_| true).map_or_else(
                || format!("Restoring the original from the archive {name}."),
                str::to_owned,
            ),
        })
    }

    pub(super) fn restore(&mut self, context: &mut Context, id: VideoId) -> bool {
        let is_needed =
            |file: &&Video| file.needs_restoring() || self.would_start_cold_restore(file);
        let Some(file) = self.original(id).filter(is_needed) else {
            return false;
        };

        let reads_cold = self.restores_from_cold(file) && !file.is_cold();
        let (is_away, at) = (file.intact_copies().next().is_none(), context.at);
        self.change_archival(context, id, |_, archival| {
            (archival.local, archival.is_restoring) = (Local::Keep, is_away);
            archival.reads_cold = reads_cold;
            archival.restored_at = Some(at);
        })
    }

    pub(super) fn unpark(&mut self, context: &mut Context, id: JobId) -> bool {
        let job = self.job(id).filter(|job| self.can_unpark(job, context.at));
        let Some(job) = job.map(|job| Job::clone(job)) else {
            return false;
        };
        let at = context.at;
        for (name, bytes) in self.bytes_to_recall(&job) {
            if let Some(archive) = self.archive.archives.get_mut(&name) {
                let before = archive.recalled_bytes(at);
                let since = if before == 0 { at } else { archive.recalled.0 };
                archive.recalled = (since, before.saturating_add(bytes));
            }
        }
        let files: Vec<VideoId> = self.inputs_to_recall(&job).map(|file| file.id).collect();
        for file in files {
            self.change_archival(context, file, |_, archival| {
                archival.is_restoring = true;
                if archival.local != Local::Keep {
                    archival.local = Local::Until(at + KEPT_FOR);
                }
            });
        }
        // This decides again whether it is parked.
        self.put_job(context, job);
        true
    }

    /// The archived files that `job` reads, and that no node can supply now.
    fn unreadable_inputs<'a>(&'a self, job: &Job) -> impl Iterator<Item = &'a Video> + use<'a> {
        let inputs = self.inputs_of(job).chain(self.extra_inputs_of(job));
        let files = inputs.flat_map(|file| self.packs_of(file.id).chain([file]));
        files.filter(|it| !it.intact_archives().is_empty() && self.intact_holders(it).is_empty())
    }

    fn inputs_to_recall<'a>(&'a self, job: &Job) -> impl Iterator<Item = &'a Video> + use<'a> {
        let files = self.unreadable_inputs(job);
        files.filter(|file| file.is_cold() && file.tier() != Tier::Restoring)
    }

    /// The size of the restore that `job` needs, by archive.
    fn bytes_to_recall(&self, job: &Job) -> BTreeMap<String, u64> {
        let mut needed = BTreeMap::<String, u64>::new();
        for file in self.inputs_to_recall(job) {
            if let Some(name) = file.cold_archive() {
                let bytes = needed.entry(name.to_owned()).or_default();
                *bytes = bytes.saturating_add(file.size_bytes);
            }
        }
        needed
    }

    fn over_limit(
        &self,
        needed: &BTreeMap<String, u64>,
        now: Timestamp,
    ) -> Option<(&Archive, u64)> {
        needed.iter().find_map(|(name, bytes)| {
            let archive = self.archive(name)?;
            let total = archive.recalled_bytes(now).saturating_add(*bytes);
            (total > archive.details.auto_restore_bytes).then_some((archive, *bytes))
        })
    }
}
