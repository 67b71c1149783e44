//! Pure: gives the copies, card paths and source of a duplicate to the existing item.

use protocol::Record;
use protocol::id::{BlobHash, NodeId, UploadId, VideoId};
use protocol::upload::{Destination, Detect, Intake};

use super::Incoming;
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;
use crate::sequence::SequenceCommand;

/// Number of merged uploads that an item remembers, for clients that repeat their last request. All
/// jobs of a render farm can send a shot's WAV file at once.
const UPLOADS_KEPT: usize = 256;

/// A finished upload that was a duplicate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct MergedUpload {
    pub upload: UploadId,
    /// The account that can query it. The item can be charged to another one.
    pub owner: Option<BlobHash>,
    /// Whether its client has terminated it.
    pub is_terminated: bool,
}

impl Video {
    /// Whether the client has terminated `upload`, which created this video or was merged into it.
    pub fn has_terminated(&self, upload: UploadId) -> bool {
        self.merged_upload(upload)
            .map_or(self.is_upload_terminated, |merged| merged.is_terminated)
    }

    /// Whether it is in-place media that hasn't been uploaded too. Nodes may drop their copies of
    /// it, and it counts against no quota.
    pub(crate) fn is_only_in_place(&self) -> bool {
        self.in_place.is_some() && self.merged_uploads.is_empty()
    }

    pub(crate) fn terminate(&mut self, upload: UploadId) {
        let mut uploads = self.merged_uploads.iter_mut();
        match uploads.find(|merged| merged.upload == upload) {
            Some(merged) => merged.is_terminated = true,
            None => self.is_upload_terminated = true,
        }
    }

    fn merged_upload(&self, upload: UploadId) -> Option<&MergedUpload> {
        let mut uploads = self.merged_uploads.iter();
        uploads.find(|merged| merged.upload == upload)
    }

    /// Takes the destination of a duplicate, unless it already has a folder.
    fn take_destination(&mut self, intake: &Intake) {
        let has_folder = self.folder.is_some() || self.destination.is_some();
        if !has_folder && intake.destination != Destination::default() {
            self.destination = Some(intake.destination.clone().into());
        }
    }
}

impl Catalog {
    /// The account that started `upload`, which can be open or finished.
    pub fn owner_of_upload(&self, upload: UploadId) -> Option<BlobHash> {
        let video = self.video_of_upload(upload)?;
        match video.merged_upload(upload) {
            Some(merged) => merged.owner,
            None => self.owner(video.id),
        }
    }

    /// If the open upload of the video `id` is a duplicate, replaces that video with the existing
    /// item and returns the item. `blob` has just been stored on `nodes`.
    pub(crate) fn merge_duplicate(
        &mut self,
        context: &mut Context,
        id: VideoId,
        intake: &Intake,
        blob: BlobHash,
        nodes: &[NodeId],
    ) -> Option<VideoId> {
        let own = self.video(id)?.clone();
        let card = own.slots.first().and_then(|slot| {
            let name = self.card(slot.card)?.name.as_str();
            Some((slot.card, name, slot.path.as_str()))
        });
        let file = Incoming {
            project: own.project,
            filename: &own.filename,
            size_bytes: own.size_bytes,
            card,
            in_place: None,
            intake,
        };
        let existing = self.duplicate_of(&file, blob)?;
        if self.has_user_work(id) {
            return None;
        }

        let mut item = self.video(existing)?.merged_with(&own)?;
        let adds_bytes = item.is_only_in_place() && self.charge(existing).is_none();
        let charge = self.charge(id).copied().filter(|_| adds_bytes);
        let owner = self.owner(id);
        let merged = MergedUpload {
            upload: own.upload?,
            owner,
            is_terminated: false,
        };
        item.merged_uploads.insert(0, merged);
        item.merged_uploads.truncate(UPLOADS_KEPT);
        // A surplus copy is recorded too, so that it is removed only once the others are verified.
        for node in nodes {
            item.add_copy(*node);
        }
        // The new source can pair the item with other videos, which needs this uploader's permissions.
        item.added_by = own.added_by.or(owner).or(item.added_by);
        item.take_destination(intake);

        self.discard_upload(context, &own);
        if let Some(mut charge) = charge {
            charge.video = existing;
            self.load_charge(charge);
        }
        if item.is_sidecar() && !own.slots.is_empty() {
            self.reclassify_file(context, item);
        } else {
            self.put_video(context, item);
        }
        self.inherit_sources(context, existing, &own, intake);
        Some(existing)
    }

    /// Updates the item `id`, which has taken the place and the card paths of the upload `own`.
    pub(crate) fn inherit_sources(
        &mut self,
        context: &mut Context,
        id: VideoId,
        own: &Video,
        intake: &Intake,
    ) {
        self.add_detection(context, id, own.detect.unwrap_or(intake.detect));
        // A client can have resumed the upload from a second folder.
        for folder in own.source_folders.iter().rev() {
            self.remember_folder(context, id, folder);
        }

        self.proxy_arrived(context, id);
        self.card_file_changed(context, id);
    }

    /// Records the intake of a duplicate that needs no upload.
    pub(crate) fn add_source(
        &mut self,
        context: &mut Context,
        id: VideoId,
        intake: &Intake,
    ) -> Result<Reply, Rejection> {
        check_intake(Some(intake))?;
        let before = self.video_or_refuse(id)?;
        if before.pack.is_some() {
            return Ok(Reply::Already);
        }

        let mut item = before.clone();
        item.take_destination(intake);
        if item != before {
            self.put_video(context, item);
        }
        if before.sequence.is_none() {
            self.add_detection(context, id, intake.detect);
            self.remember_folder(context, id, &intake.source_folder);
        }

        if self.video(id).is_some_and(|after| **after == before) {
            return Ok(Reply::Already);
        }
        self.card_file_changed(context, id);
        Ok(Reply::Done)
    }

    fn add_detection(&mut self, context: &mut Context, id: VideoId, more: Detect) {
        let Some(item) = self.video(id).filter(|item| !item.detects(more)) else {
            return;
        };
        let item = Video {
            detect: Some(item.detection().with(more)),
            ..Video::clone(item)
        };

        self.put_video(context, item.clone());
        self.match_audio(context, &item);
    }

    fn remember_folder(&mut self, context: &mut Context, video: VideoId, folder: &str) {
        let folder = folder.to_owned();
        // After `check_intake`, this can refuse only a blank name, which identifies no folder.
        drop(self.change_sequence(context, SequenceCommand::AddFolder { video, folder }));
    }
}

pub(crate) fn check_intake(intake: Option<&Intake>) -> Result<(), Reason> {
    let checked = intake.map_or(Ok(()), Intake::check);
    checked.map_err(|_| Reason::InvalidIntake)
}
