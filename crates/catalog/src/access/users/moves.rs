//! Pure: moves videos to another project, with their versions and their deletion lock.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::id::{BinId, FolderId, ProjectId, ReviewLinkId, VideoId};
use protocol::time::Timestamp;

use super::Permission;
use super::command::MoveVideos;
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::authorize::Authorization;
use crate::context::Context;
use crate::library::bins::VIDEOS_PER_BIN_MAX;
use crate::library::tags::BINS_PER_VIDEO_MAX;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;

/// Maximum number of videos that one command can name.
pub const MOVED_MAX: usize = 200;

/// State that a moved video keeps from its previous projects.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Moved {
    pub video: VideoId,
    /// The latest end of a deletion lock in the video's previous projects.
    pub locked_until: Option<Timestamp>,
    /// The bins that the video was in before it moved. It rejoins them if it moves back.
    pub bins: BTreeSet<BinId>,
    /// When it was moved. Unconfirmed time since then extends its lock.
    #[since(5)]
    pub locked_at: Timestamp,
}

/// The effects of a planned move.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MovePlan {
    /// The requested videos with their other versions and their recordings, except those already in
    /// the target project.
    pub videos: BTreeSet<VideoId>,
    /// The latest end of a deletion lock that a moved video keeps from its old project. Only locks
    /// that outlast the target project's lock count.
    pub locked_until: Option<Timestamp>,
}

impl Catalog {
    /// Plans moving the videos `named` to project `to`.
    pub fn plan_move(&self, named: &[VideoId], to: ProjectId) -> MovePlan {
        let mut videos = self.with_versions(&self.without_trashed(named), to);
        let inputs = self.with_inputs(videos.clone(), to).into_iter();
        videos.extend(inputs.filter(|id| self.listed_file(*id).is_some()));
        videos.retain(|id| self.video(*id).is_some());
        let moving = videos.iter().filter_map(|id| self.video(*id));
        let locked_until = moving.filter_map(|video| self.locked_until(video)).max();
        let there = self
            .project(to)
            .and_then(|project| self.end_of_lock(project));
        MovePlan {
            locked_until: locked_until.filter(|until| self.at < *until && there < Some(*until)),
            videos,
        }
    }

    /// The bins and active review links that would lose a video in this move.
    pub fn left_by(&self, plan: &MovePlan, now: Timestamp) -> (BTreeSet<BinId>, Vec<ReviewLinkId>) {
        let videos = plan.videos.iter().filter_map(|id| self.video(*id));
        let projects: BTreeSet<ProjectId> = videos.clone().map(|video| video.project).collect();
        let bins = videos.flat_map(|video| video.labels.bins.iter().copied());
        let links = self.review_links().filter(|review_link| {
            projects.contains(&review_link.project)
                && review_link.is_open(now)
                && plan
                    .videos
                    .iter()
                    .any(|id| self.shows_frames_of(review_link, *id))
        });
        (
            bins.collect(),
            links.map(|review_link| review_link.id).collect(),
        )
    }

    /// The time until which a video's original can't be permanently deleted. It may be in the past.
    pub fn locked_until(&self, video: &Video) -> Option<Timestamp> {
        self.own_lock(video).max(self.lock_of_dependants(video))
    }

    /// The latest end of a lock in the video's current and previous projects.
    pub(crate) fn own_lock(&self, video: &Video) -> Option<Timestamp> {
        let project = self.project(video.project);
        let own = self
            .moved
            .get(&video.id)
            .and_then(|moved| Some(self.deadline(moved.locked_at, moved.locked_until?)));
        own.max(project.and_then(|project| self.end_of_lock(project)))
    }

    pub(super) fn move_videos(
        &mut self,
        context: &mut Context,
        command: MoveVideos,
    ) -> Result<Reply, Rejection> {
        let MoveVideos { videos, to, into } = command;
        self.project_or_refuse(to)?;
        if let Some(folder) = into.filter(|folder| self.project_of_folder(*folder) != Some(to)) {
            return Err(Reason::NoFolder(folder).into());
        }
        limits::at_most(
            "the number of videos in one request",
            count(videos.len()),
            count(MOVED_MAX),
        )?;

        self.move_originals(context, self.without_trashed(&videos), to, into)
    }

    /// Moves `videos`, which can be in the trash, with the files that belong to them.
    pub(crate) fn move_originals(
        &mut self,
        context: &mut Context,
        videos: Vec<VideoId>,
        to: ProjectId,
        into: Option<FolderId>,
    ) -> Result<Reply, Rejection> {
        let moving = if self.level.moves_video_context() {
            // A recording has card files and parts of its own.
            let items = self.with_inputs(self.with_versions(&videos, to), to);
            self.with_inputs(self.with_card_files(items), to)
        } else {
            let is_elsewhere = |id: &VideoId| self.video(*id).is_some_and(|one| one.project != to);
            videos.into_iter().filter(is_elsewhere).collect()
        };
        // The new project's site rules would decide which nodes store the model.
        if !self.permissions_of(context.by).is_admin {
            for id in &moving {
                self.check_not_the_model(*id)?;
            }
        }
        let coming = moving.iter().filter_map(|id| self.video(*id));
        self.check_project_quota(to, coming.map(|video| video.size_bytes).sum())?;
        if moving.is_empty() {
            return Ok(Reply::Already);
        }
        self.part_versions(context, &moving);
        for id in &moving {
            if let Some(video) = self.original(*id).cloned() {
                self.move_file(context, video, to, into);
            }
        }
        self.copy_separated_subtitles(context, &moving);
        context.wake(Effect::AccessChanged);
        context.wake(Effect::BinsChanged);
        context.wake(Effect::ReviewLinksChanged);
        Ok(Reply::Done)
    }

    /// Moves one file, which can be in the trash.
    pub(crate) fn move_file(
        &mut self,
        context: &mut Context,
        mut video: Video,
        to: ProjectId,
        into: Option<FolderId>,
    ) {
        let id = video.id;
        let bins = if self.level.moves_video_context() {
            self.remember_move(context, &video, to)
        } else {
            Vec::new()
        };
        self.log_move(context, &video, to);
        self.queue_index_updates(&video);
        video.project = to;
        if self.level.reconciles_archives()
            && let Some(archival) = video.archival.as_deref_mut()
        {
            archival.project_as_of = Some(context.moved_at.unwrap_or(context.at));
        }
        if video.belongs_in_folder() || video.folder.is_some() {
            video.folder = into.or(video.folder);
        }
        video.labels.bins = bins.into_iter().collect();
        video.labels.tags = self.spelled(to, &video.labels.tags);
        if self.video(id).is_some() {
            self.put_video(context, video);
        } else {
            self.put_trashed(context, video);
        }
        self.cancel_excluded_copies(context, id);
    }

    /// Writes the audit log entries of a moved file, in both projects.
    fn log_move(&mut self, context: &mut Context, video: &Video, to: ProjectId) {
        let is_logged = self.level.audits_each_video() && video.pack.is_none();
        if let Some(by) = context.by.filter(|_| is_logged) {
            let mut entry = Authorization::on(video, Permission::Manage, Action::VideoMove);
            entry.project = to;
            entry.also.push((video.project, Action::VideoMoveOut));
            self.write_audit_log(context, by.who, entry);
        }
    }

    fn without_trashed(&self, named: &[VideoId]) -> Vec<VideoId> {
        let videos = named.iter().filter_map(|id| self.video(*id));
        videos.map(|video| video.id).collect()
    }

    /// Returns the videos in `named` that are not yet in project `to`, with their other versions.
    /// Versions in the trash are included, because restoring one would otherwise give a version
    /// stack that spans two projects.
    fn with_versions(&self, named: &[VideoId], to: ProjectId) -> BTreeSet<VideoId> {
        let named = named.iter().filter_map(|id| self.original(*id));
        let stacks = named.filter(|video| video.project != to).flat_map(|video| {
            let versions = self.versions_with_trashed(video.id).into_iter();
            versions.filter(|id| {
                self.original(*id)
                    .is_some_and(|one| one.project == video.project)
            })
        });
        stacks.collect()
    }

    /// Adds the videos' parts, camera proxies and sidecars. If these stayed in the old project, they
    /// would reveal the videos there.
    pub(crate) fn with_card_files(&self, videos: BTreeSet<VideoId>) -> BTreeSet<VideoId> {
        let mut videos = self.with_parts(videos);
        let mut files = Vec::new();
        for video in videos.iter().filter_map(|id| self.video(*id)) {
            for slot in &video.slots {
                let on_card = self.files_of_card(slot.card).filter(|(path, file)| {
                    let is_own = video.shown_from == Some(file.id)
                        || (file.slots.len() == 1 && is_named_after(path, &slot.path));
                    !file.is_media() && file.project == video.project && is_own
                });
                files.extend(on_card.map(|(_, file)| file.id));
            }
        }
        files.extend(self.subtitle_files_of(&videos));
        files.extend(self.sidecar_files_of(&videos));
        videos.extend(files);
        self.with_parts(videos)
    }

    /// Records the lock and the bins that `video` leaves. Returns the bins that it rejoins in `to`.
    fn remember_move(&mut self, context: &Context, video: &Video, to: ProjectId) -> Vec<BinId> {
        let locked_until = self.locked_until(video).filter(|until| context.at < *until);
        let before = self.moved.remove(&video.id);
        let bins = before.into_iter().flat_map(|moved| moved.bins);
        let bins = bins.chain(video.labels.bins.iter().copied());
        let (rejoined, left): (Vec<_>, Vec<_>) = bins
            .filter_map(|id| self.bin(id))
            .partition(|bin| bin.project == to);
        let bins: BTreeSet<BinId> = left.iter().map(|bin| bin.id).collect();
        let rejoined = rejoined.iter().map(|bin| bin.id);
        let rejoined = rejoined.filter(|bin| self.count_in_bin(*bin) < VIDEOS_PER_BIN_MAX);
        let rejoined = rejoined.take(BINS_PER_VIDEO_MAX).collect();
        // A sequence always gets a record, so that new frames can follow it.
        if locked_until.is_some() || !bins.is_empty() || video.sequence.is_some() {
            let video = video.id;
            let moved = Moved {
                video,
                locked_until,
                bins,
                locked_at: self.start_of_lock(context.at),
            };
            self.moved.insert(video, moved);
        }
        rejoined
    }
}

/// Whether a file belongs to a recording by its name, as `C0001M01.XML` does to `C0001.MP4`.
fn is_named_after(path: &str, recording: &str) -> bool {
    let [name, recording] = [path, recording].map(|path| path.rsplit('/').next().unwrap_or(path));
    let stem = recording
        .rsplit_once('.')
        .map_or(recording, |(stem, _)| stem);
    let rest = name.strip_prefix(stem).filter(|_| !stem.is_empty());
    rest.is_some_and(|rest| !rest.starts_with(|next: char| next.is_ascii_digit()))
}
