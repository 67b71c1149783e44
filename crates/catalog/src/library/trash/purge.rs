//! Pure: permanent deletion.
//!
//! [`Catalog::purge`] is the only function that destroys a stored original, a card file, frames, a
//! comment, a subclip or a string-out. It checks the permission, the lock and the expiry date, and
//! writes the audit log entry. The other functions here remove only records without data of their
//! own, or reproduce what earlier format levels did.

use protocol::id::{ProjectId, StringoutId, VideoId};
use protocol::time::Timestamp;

use super::item::{Item, ItemId};
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::authorize::Authorization;
use crate::access::caller::{Actor, Principal};
use crate::access::users::Permission;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;

/// What to delete permanently.
#[derive(Debug, Clone, Copy)]
pub(super) enum Target {
    /// A video or a card file, with everything that belongs to it.
    Video(VideoId),
    /// A comment or subclip in the trash.
    Item(VideoId, ItemId),
    /// A string-out in the trash.
    Stringout(StringoutId),
}

impl Catalog {
    /// Deletes `target` permanently on behalf of `by`. `by` is `None` if the target has expired, and
    /// for every client of a cluster without users.
    pub(super) fn purge(
        &mut self,
        context: &mut Context,
        by: Option<Actor>,
        target: Target,
    ) -> Result<Reply, Rejection> {
        let entry = self.authorize_purge(context.at, by, target)?;
        match target {
            Target::Video(id) => {
                // Restore it first, so that it is erased like any other video and its generations
                // are retired.
                self.restore_temporarily(context, id);
                let video = self.video(id).cloned();
                let subtitle_files = self.subtitle_files_to_purge(id);
                let audio_files = self.unjoined_audio_of(&[id].into());
                self.erase_video(context, id);
                if let Some(video) = video {
                    self.purge_parts(context, by, &video);
                }
                for file in audio_files {
                    // This can't fail for a sidecar file that is no part.
                    drop(self.trash_video(context, file));
                }
                for file in subtitle_files {
                    // A file with a deletion lock of its own stays, unattached.
                    drop(self.purge(context, by, Target::Video(file)));
                }
            }
            Target::Item(video, id) => self.remove_item(context, video, id),
            Target::Stringout(id) => {
                self.stringouts.remove(&id);
                self.forget_approvals(VideoId::from_uuid(*id.as_uuid()));
                context.wake(Effect::StringoutsChanged);
            }
        }
        self.log_deletion(context, by, entry);
        Ok(Reply::Done)
    }

    /// A video, and the files that [`Self::purge`] can delete with it.
    pub fn files_purged_with(&self, id: VideoId) -> Vec<VideoId> {
        let mut files = vec![id];
        files.extend(self.packs_of(id).map(|pack| pack.id));
        files.extend(self.attachments(id).map(|attachment| attachment.file));
        if let Some(video) = self.original(id) {
            files.extend(video.span().parts.iter().copied());
        }
        files
    }

    /// Checks that `by` can purge `target` now, and returns the audit log entry.
    fn authorize_purge(
        &self,
        at: Timestamp,
        by: Option<Actor>,
        target: Target,
    ) -> Result<Authorization, Rejection> {
        let is_early = self.expiry_of(target).is_some_and(|until| at < until);
        if is_early && by.is_none() && self.has_users() && self.level.trashes_everything() {
            return Err(Reason::NotExpired.into());
        }

        // The leader may have proposed this just before the hold began.
        let is_expiry = by.is_none() && self.has_users() && self.expiry_of(target).is_some();
        if is_expiry && self.are_deletions_held() {
            return Err(Reason::DeletionsHeld.into());
        }

        let (permissions, act) = (self.permissions_of(by), Permission::Manage);
        let (id, item) = match target {
            Target::Video(id) => (id, None),
            Target::Item(id, item) => (id, Some(item)),
            Target::Stringout(id) => {
                let it = self.trashed_stringout_or_refuse(id)?;
                self.require(&permissions, act, [it.project])?;
                self.check_project_lock(it.project, at)?;
                let action = Action::StringoutPurge;
                return Ok(Authorization::in_project(it.project, act, action, &it.name));
            }
        };
        let video = self
            .original(id)
            .ok_or_else(|| Rejection::not_found(format!("video {id}")))?;
        self.require(&permissions, act, [video.project])?;
        if item.is_none() {
            self.check_other_projects(by, act, video)?;
        }
        self.check_lock(video, at)?;
        self.check_not_a_part(video)?;
        self.check_not_the_model(id)?;
        let action = match (item, by) {
            (None, Some(_)) => Action::VideoPurge,
            (None, None) if is_early => Action::VideoFreeSpace,
            (None, None) => Action::VideoExpire,
            (Some(ItemId::Thread(_)), Some(_)) => Action::CommentPurge,
            (Some(ItemId::Thread(_)), None) => Action::CommentExpire,
            (Some(ItemId::Subclip(_)), Some(_)) => Action::SubclipPurge,
            (Some(ItemId::Subclip(_)), None) => Action::SubclipExpire,
        };
        let mut entry = Authorization::on(video, act, action);
        if let Some(ItemId::Subclip(subclip)) = item {
            let name = &self.trashed_subclip_or_refuse(id, subclip)?.subclip.name;
            entry.subject = format!("{name} ({})", video.filename);
        }
        Ok(entry)
    }

    /// When `target` expires; `None` if it isn't in the trash.
    fn expiry_of(&self, target: Target) -> Option<Timestamp> {
        let (deleted_at, kept_until) = match target {
            Target::Video(id) => {
                let video = self.trashed(id)?;
                (video.deleted_at, video.kept_until)
            }
            Target::Item(video, id) => {
                let item = self.trashed_items.get(&(video, id))?;
                (item.deleted_at(), item.kept_until())
            }
            Target::Stringout(id) => {
                let stringout = self.any_stringout(id)?.trashed?;
                (stringout.deleted_at, stringout.kept_until)
            }
        };

        Some(self.deadline(deleted_at, kept_until))
    }

    /// Writes the audit log entry of a deletion, also if the cluster did it automatically.
    pub(super) fn log_deletion(
        &mut self,
        context: &mut Context,
        by: Option<Actor>,
        entry: Authorization,
    ) {
        if by.is_some() || self.has_users() {
            self.write_audit_log(context, by.map_or(Principal::CLUSTER, |by| by.who), entry);
        }
    }

    pub(crate) fn purge_stringout(
        &mut self,
        context: &mut Context,
        id: StringoutId,
    ) -> Result<Reply, Rejection> {
        self.purge(context, context.by, Target::Stringout(id))
    }

    /// The sidecar files that are purged when `project` is removed.
    pub fn files_ending_with(&self, project: ProjectId) -> Vec<VideoId> {
        self.videos()
            .filter(|file| file.project == project && file.ends_with_project())
            .map(|file| file.id)
            .collect()
    }

    /// Purges the remaining sidecar files of a project that is being removed, or none of them.
    pub(crate) fn purge_sidecars_of(
        &mut self,
        context: &mut Context,
        project: ProjectId,
    ) -> Result<(), Rejection> {
        let files = self.files_ending_with(project);
        let targets: Vec<Target> = files.into_iter().map(Target::Video).collect();

        for target in &targets {
            self.authorize_purge(context.at, context.by, *target)?;
        }
        for target in targets {
            self.purge(context, context.by, target)?;
        }
        Ok(())
    }

    /// Lets go of the string-outs of a project that is being removed.
    pub(crate) fn release_stringouts_of(&mut self, project: ProjectId) -> Result<(), Rejection> {
        if self.level.trashes_everything() {
            return self.check_no_stringouts(project);
        }
        let own = self.stringouts().filter(|it| it.project == project);
        for id in own.map(|it| it.id).collect::<Vec<_>>() {
            self.stringouts.remove(&id);
        }
        Ok(())
    }

    pub(crate) fn check_no_stringouts(&self, project: ProjectId) -> Result<(), Rejection> {
        if self.stringouts().all(|it| it.project != project) {
            return Ok(());
        }
        Err(Reason::ProjectHasStringouts.into())
    }

    /// Removes the video of an aborted upload. Does nothing if the upload was completed.
    pub(crate) fn remove_unfinished(&mut self, context: &mut Context, id: VideoId) {
        if self.video(id).is_some_and(|video| video.blob.is_none()) {
            self.remove_video(context, id);
        }
    }

    /// Removes a merged pack or one of its sources, which have the same frames. Does nothing for
    /// any other file.
    pub(crate) fn remove_duplicate_pack(&mut self, context: &mut Context, id: VideoId) {
        let has_frames = |merged: &Video| merged.id == id || merged.merge_sources().contains(&id);
        if self.merged_packs().any(has_frames) {
            self.erase_video(context, id);
        }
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
        if !self.has_stored_media(&video) || !self.level.has_safeguards() {
            self.erase_video(context, id);
            return Ok(Reply::Done);
        }
        self.purge(context, context.by, Target::Video(id))
    }

    /// Refuses while the project has a deletion lock.
    pub(crate) fn check_project_lock(&self, id: ProjectId, at: Timestamp) -> Result<(), Rejection> {
        if let Some(project) = self.project(id)
            && let Some(until) = self.end_of_lock(project).filter(|until| at < *until)
        {
            return Err(Rejection::wrong_state(
                format!("project {:?}", project.name),
                format!("locked against permanent deletion until {until}"),
            ));
        }
        Ok(())
    }

    /// Refuses while the video's project, or one that uses it or that it was moved from, has a
    /// deletion lock.
    pub(crate) fn check_lock(&self, video: &Video, at: Timestamp) -> Result<(), Rejection> {
        self.check_project_lock(video.project, at)?;
        if let Some(until) = self.lock_of_dependants(video).filter(|until| at < *until) {
            return Err(Reason::LockedByOtherProject(until).into());
        }
        match self.locked_until(video).filter(|until| at < *until) {
            Some(until) => Err(Rejection::wrong_state(
                format!("video {:?}", video.filename),
                format!(
                    "locked against permanent deletion until {until} by the project that it was moved from"
                ),
            )),
            None => Ok(()),
        }
    }

    fn erase_video(&mut self, context: &mut Context, id: VideoId) {
        let packs: Vec<VideoId> = self.packs_of(id).map(|pack| pack.id).collect();
        for pack in packs {
            self.erase_video(context, pack);
        }
        if let Some(upload) = self.video(id).and_then(|video| video.upload) {
            self.remove_upload(context, upload);
        }
        for comment in self.comment_ids_of_video(id) {
            self.remove_comment(context, comment);
        }
        for key in self.items_of(id).map(Item::key).collect::<Vec<_>>() {
            self.trashed_items.remove(&key);
        }
        for subclip in self.subclip_ids_of_video(id) {
            self.remove_subclip(context, subclip);
        }
        self.remove_proxies_of_video(context, id);
        if self.level.hands_over_links() {
            self.hand_over_links(id);
        }
        self.forget_version(id);
        self.forget_approvals(id);
        self.forget_awaited(id);
        self.forget_audio_matches(id);
        self.forget_colour_transform(id);
        self.forget_transcripts(context, id);
        self.moved.remove(&id);
        for job in self.job_ids_of_video(id) {
            self.remove_job(context, job);
        }
        for generation in self.generation_ids_of_video(id) {
            self.retire_generation(context, generation);
        }
        let file = self.video(id).cloned();
        self.remove_video(context, id);
        if let Some(file) = file {
            self.add_tombstone(&file);
            self.delete_from_archives(&file);
        }
    }
}
