//! Pure: handles the loss of an original, and repairs its videos when the file returns.

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::{BlobHash, JobId, NodeId, VideoId};
use protocol::name::TAGS_PER_VIDEO_MAX;
use protocol::upload::Detect;

use crate::Catalog;
use crate::context::Context;
use crate::library::tags::BINS_PER_VIDEO_MAX;
use crate::library::video::Video;
use crate::render::job::{Job, Phase, State};
use crate::sorted_set::SortedSet;
use crate::upload::card::SLOTS_PER_VIDEO_MAX;
use crate::upload::quota::Charge;

impl Catalog {
    /// Repairs the videos that lack `blob`, which has just been uploaded to `nodes`. `upload` is
    /// the video of that upload, which is still open.
    ///
    /// If `can_edit` says that the uploader can edit the project, the item that `upload` is a
    /// duplicate of, or else a repaired video in the project, takes its place, and this returns that
    /// id. Otherwise the caller completes the upload.
    pub(crate) fn repair_with_upload(
        &mut self,
        context: &mut Context,
        upload: VideoId,
        blob: BlobHash,
        nodes: &[NodeId],
        can_edit: bool,
    ) -> Option<VideoId> {
        let mut repaired = self.repair_originals(context, blob, nodes);
        let open = self
            .video(upload)?
            .upload
            .and_then(|open| self.upload(open));
        let intake = open.and_then(|open| open.intake.clone());

        if let Some(intake) = intake.as_deref()
            && intake.detect.has(Detect::DUPLICATES)
        {
            if can_edit
                && let Some(item) = self.merge_duplicate(context, upload, intake, blob, nodes)
            {
                return Some(item);
            }
        } else if can_edit && !nodes.is_empty() {
            repaired.extend(self.copy_to_archived(context, upload, blob, nodes));
        }
        if repaired.is_empty() || !can_edit || self.has_user_work(upload) {
            return None;
        }
        let upload = self.video_or_refuse(upload).ok()?;
        let repaired = repaired.into_iter().filter_map(|id| self.video(id));
        let mut video = repaired
            .filter(|video| video.project == upload.project && video.pack.is_none())
            .filter_map(|video| video.merged_with(&upload))
            .min_by_key(|video| video.filename != upload.filename)?;
        let (id, charge) = (video.id, self.charge(upload.id).copied());
        self.discard_upload(context, &upload);
        if let Some(open) = upload.upload {
            video.upload = Some(open);
            video.is_upload_terminated = false;
        }
        // Only the owner of a video can query its upload.
        if let Some(charge) = charge {
            self.release_charge(id);
            self.load_charge(Charge {
                video: id,
                ..charge
            });
        }
        if video.is_media() {
            self.put_video(context, video);
        } else {
            self.reclassify_file(context, video);
        }
        if let Some(intake) = &intake {
            self.inherit_sources(context, id, &upload, intake);
        }
        Some(id)
    }

    /// Removes an open upload and its video, whose card paths the caller gives to another video.
    pub(crate) fn discard_upload(&mut self, context: &mut Context, upload: &Video) {
        // Release the upload id and the card paths first, so that deleting the video leaves them
        // alone. Deleting an unfinished upload can't fail.
        self.load_video(Video {
            upload: None,
            slots: SortedSet::default(),
            ..upload.clone()
        });
        drop(self.delete_video(context, upload.id));
        if let Some(open) = upload.upload {
            self.remove_upload(context, open);
        }
    }

    /// Records copies on `nodes` for the archived video that `upload` repeats, and returns it.
    /// [`crate::upload::resume::AdoptOriginal`] recognises only originals that a node has.
    fn copy_to_archived(
        &mut self,
        context: &mut Context,
        upload: VideoId,
        blob: BlobHash,
        nodes: &[NodeId],
    ) -> Option<VideoId> {
        let upload = self.video(upload)?;
        let same = self.videos_of_blob(&blob).find(|video| {
            (video.project, &video.filename) == (upload.project, &upload.filename)
                && video.pack.is_none()
                && video.is_only_in_archives()
        });
        let mut video = Video::clone(same?);
        for node in nodes {
            video.add_copy(*node);
        }
        let id = video.id;
        self.put_video(context, video);
        Some(id)
    }

    /// Records copies on `nodes` for the videos that lack `blob`, and retries the jobs that failed
    /// without it. Returns these videos.
    pub(crate) fn repair_originals(
        &mut self,
        context: &mut Context,
        blob: BlobHash,
        nodes: &[NodeId],
    ) -> Vec<VideoId> {
        if !self.level.manages_copies() || nodes.is_empty() {
            return Vec::new();
        }
        let lost = self.originals_of_blob(&blob);
        let lost = lost.filter(|video| self.lacks_original(video));
        let lost: Vec<Video> = lost.cloned().collect();
        let ids = lost.iter().map(|video| video.id).collect();
        for mut video in lost {
            for node in nodes {
                video.add_copy(*node);
            }
            self.index_pack_again(&mut video);
            let jobs = self.jobs_reading(&video);
            self.put_original(context, video);
            // Retry now rather than when the command ends, because the caller may go on to merge
            // an upload into this video. Older format levels retry only here.
            for id in jobs {
                if self.job(id).is_some_and(|job| job.lacked_original()) {
                    // A failed job can always be retried.
                    drop(self.retry_job(context, id));
                }
            }
        }
        ids
    }

    /// Handles a video whose last intact copy was removed with its node. Another video with the
    /// same original may have copies elsewhere. Otherwise, its unfinished jobs fail.
    pub(crate) fn original_lost(&mut self, context: &mut Context, id: VideoId) {
        let video = self.original(id).filter(|video| self.lacks_original(video));
        let Some((video, blob)) = video.and_then(|video| Some((video, video.blob?))) else {
            return;
        };
        let jobs = self.jobs_reading(video);
        let others = self.originals_of_blob(&blob);
        let nodes: Vec<NodeId> = others.flat_map(Video::intact_copies).collect();
        if !nodes.is_empty() {
            self.repair_originals(context, blob, &nodes);
            return;
        }
        for id in jobs {
            // Failing one job cancels the others of its video.
            if let Ok(job) = self.job_or_refuse(id)
                && matches!(job.state.phase(), Phase::Waiting | Phase::Running)
            {
                self.fail_without_original(context, job);
            }
        }
    }

    /// Whether `job` can't succeed, because the original that it reads is lost.
    pub(crate) fn needs_lost_original(&self, job: &Job) -> bool {
        let mut inputs = self.inputs_of(job);
        self.level.manages_copies()
            && inputs.any(|file| file.in_place.is_none() && self.lacks_original(file))
    }

    pub(crate) fn fail_without_original(&mut self, context: &mut Context, mut job: Job) {
        let message =
            "No node has the original. Upload the file again, and this job will be retried.";
        let failure = Failure::new(
            FailureClass::Resource,
            FailureCode::OriginalMissing,
            message,
            "",
        );
        job.failure = Some(failure.clone());
        self.give_up(context, job, State::Failed, failure);
    }

    /// The jobs that read the original of `file`. Those of a camera proxy or a part belong to the
    /// videos that are rendered from it.
    pub(super) fn jobs_reading(&self, file: &Video) -> Vec<JobId> {
        let mut jobs = Vec::new();
        if file.shown_from.is_none() {
            jobs.extend(self.job_ids_of_video(file.id));
        }
        for owner in &file.span().owners {
            jobs.extend(self.job_ids_of_video(*owner));
        }
        if let Some(pack) = file.pack().filter(|_| !self.lacks_original(file)) {
            jobs.extend(self.job_ids_of_video(pack.sequence));
        }
        for slot in file.slots.iter().filter(|_| !file.is_media()) {
            let clips = self.clips_of(slot).map(|(_, clip)| clip);
            for clip in clips.filter(|clip| clip.shown_from == Some(file.id)) {
                jobs.extend(self.job_ids_of_video(clip.id));
            }
        }
        jobs
    }

    /// Whether users have added something to a video that would be lost with it.
    pub fn has_user_work(&self, id: VideoId) -> bool {
        !self.comment_ids_of_video(id).is_empty()
            || !self.subclip_ids_of_video(id).is_empty()
            || self.has_versions(id)
            || self.is_in_stringout(id)
            || self.is_named_by_link(id)
    }
}

impl Video {
    /// Adds the card paths, tags, bins, fields and annotation of `upload`; `None` if that exceeds a
    /// limit, a field or the description has two values, or `upload` has another grade.
    pub(crate) fn merged_with(&self, upload: &Self) -> Option<Self> {
        let mut video = self.clone();
        video.slots.extend(upload.slots.iter().cloned());
        video.fields = protocol::fields::merged(&video.fields, &upload.fields)?.into();
        video.merge_field_labels(upload);
        video.annotation.merge(&upload.annotation);
        if video.is_listed() {
            let labels = &upload.labels;
            video.labels.tags.extend(labels.tags.iter().cloned());
            video.labels.bins.extend(labels.bins.iter().copied());
        }
        let fits = video.slots.len() <= SLOTS_PER_VIDEO_MAX
            && (upload.grade.is_none() || upload.grade == video.grade)
            && !video.annotation.conflicts_with(&upload.annotation)
            && video.labels.tags.len() <= TAGS_PER_VIDEO_MAX
            && video.labels.bins.len() <= BINS_PER_VIDEO_MAX;
        fits.then_some(video)
    }
}
