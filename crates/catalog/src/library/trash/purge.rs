//! Pure: permanent deletion.
//!
//! [`Catalog::purge`] is the only function that deletes a stored original, a card file or a comment
//! thread. It checks the lock and the permission, and writes the audit log entry.

use protocol::cluster::format_level::FormatLevel;
use protocol::id::{MarkerId, ProjectId, VideoId};
use protocol::time::Timestamp;

use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::authorize::Authorization;
use crate::access::caller::{Actor, Principal};
use crate::access::users::Permission;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Effect, Rejection, Reply};

/// An item to delete permanently.
#[derive(Debug, Clone, Copy)]
pub(super) enum Item {
    /// A video or a card file, with everything that belongs to it.
    Video(VideoId),
    /// A comment thread in the trash.
    Thread(VideoId, MarkerId),
}

impl Catalog {
    /// Deletes `item` permanently on behalf of `by`. `by` is `None` if the cluster deletes the item
    /// because it has expired or a disk is full.
    pub(super) fn purge(
        &mut self,
        context: &mut Context,
        by: Option<Actor>,
        item: Item,
    ) -> Result<Reply, Rejection> {
        let (Item::Video(id) | Item::Thread(id, _)) = item;
        let video = self.original(id).ok_or_else(|| Rejection::NotFound {
            what: format!("video {id}"),
        })?;
        self.require(&self.rights_of(by), Permission::Manage, [*video.project])?;
        self.check_lock(video, context.at)?;
        self.check_not_a_part(video)?;
        let is_early = self
            .trashed(id)
            .is_some_and(|one| context.at < one.kept_until);
        let action = match (item, by) {
            (Item::Video(_), Some(_)) => Action::VideoPurge,
            (Item::Video(_), None) if is_early => Action::VideoFreeSpace,
            (Item::Video(_), None) => Action::VideoExpire,
            (Item::Thread(..), Some(_)) => Action::CommentPurge,
            (Item::Thread(..), None) => Action::CommentExpire,
        };
        let authorization = Authorization::on(video, Permission::Manage, action);
        match item {
            Item::Video(_) => {
                // Restore it first, so that it is erased like any other video and its generations
                // are retired.
                self.restore_from_trash(context, id);
                let video = self.video(id).cloned();
                self.erase_video(context, id);
                if let Some(video) = video {
                    self.purge_parts(context, by, &video);
                }
            }
            Item::Thread(_, marker) => {
                self.trashed_threads.remove(&(id, marker));
                context.wake(Effect::TrashChanged);
            }
        }
        if by.is_some() || self.has_people() {
            self.write_audit_log(
                context,
                by.map_or(Principal::CLUSTER, |by| by.who),
                authorization,
            );
        }
        Ok(Reply::Done)
    }

    /// Deletes a video immediately, bypassing the trash.
    pub(crate) fn delete_video(
        &mut self,
        context: &mut Context,
        id: VideoId,
    ) -> Result<Reply, Rejection> {
        let video = self.video_or_refuse(id)?;
        // Skip the checks of `purge` in two cases. An unfinished upload has no original to protect.
        // Below format level 3, this command must behave as it did at format level 1, which has
        // neither a trash nor deletion locks.
        if !self.has_stored_media(&video) || self.level() < FormatLevel::THIRD {
            self.erase_video(context, id);
            return Ok(Reply::Done);
        }
        self.purge(context, context.by, Item::Video(id))
    }

    /// Refuses while the project has a deletion lock.
    pub(crate) fn check_project_lock(&self, id: ProjectId, at: Timestamp) -> Result<(), Rejection> {
        let is_locked = |until: Option<Timestamp>| until.is_some_and(|until| at < until);
        let project = self.project(id);
        if let Some(project) = project.filter(|project| is_locked(project.locked_until)) {
            return Err(Rejection::WrongState {
                what: format!("project {:?}", project.name),
                state: match project
                    .locked_until
                    .filter(|_| self.level() >= FormatLevel::THIRD)
                {
                    Some(until) => format!("locked against permanent deletion until {until}"),
                    None => "locked, so that no original of it can be deleted for good".to_owned(),
                },
            });
        }
        Ok(())
    }

    /// Refuses while the video's project, or a project that it was moved from, has a deletion lock.
    pub(super) fn check_lock(&self, video: &Video, at: Timestamp) -> Result<(), Rejection> {
        self.check_project_lock(*video.project, at)?;
        match self.locked_until(video).filter(|until| at < *until) {
            Some(until) => Err(Rejection::WrongState {
                what: format!("video {:?}", video.filename),
                state: format!("locked until {until} by the project that it was moved from"),
            }),
            None => Ok(()),
        }
    }

    pub(crate) fn erase_video(&mut self, context: &mut Context, id: VideoId) {
        self.remove_packs(context, id);
        if let Some(upload) = self.video(id).and_then(|video| video.upload) {
            self.remove_upload(context, upload);
        }
        for marker in self.marker_ids_of_video(id) {
            self.remove_marker(context, marker);
        }
        let threads = self.trashed_threads_of(id).map(|thread| thread.marker.id);
        for marker in threads.collect::<Vec<_>>() {
            self.trashed_threads.remove(&(id, marker));
        }
        for clip in self.clip_ids_of_video(id) {
            self.remove_clip(context, clip);
        }
        self.remove_proxies_of_video(context, id);
        if self.level() >= FormatLevel::THIRD {
            self.hand_over_links(id);
        }
        self.forget_version(id);
        self.forget_approvals(id);
        self.forget_awaited(id);
        self.forget_audio_matches(id);
        self.forget_colour_transform(id);
        self.moved.remove(&id);
        for job in self.job_ids_of_video(id) {
            self.remove_job(context, job);
        }
        for generation in self.generation_ids_of_video(id) {
            self.retire_generation(context, generation);
        }
        self.remove_video(context, id);
    }
}
