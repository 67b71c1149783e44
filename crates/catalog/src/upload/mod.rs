//! Pure: open uploads. The list of received chunks is kept by the node that stores them.

pub mod admission;
pub mod card;
pub(crate) mod charges;
pub mod duplicate;
pub mod link;
pub mod manifest;
pub mod offline;
pub mod quota;
pub mod resume;
pub mod sidecar;
pub mod span;

use protocol::Record;
use protocol::id::{BlobHash, NodeId, ProjectId, UploadId, VideoId};
use protocol::time::Timestamp;
use protocol::upload::{FileKey, Intake};

use super::Catalog;
use super::command::{Command, CompleteUpload};
use super::context::Context;
use super::limits::{self, count};
use super::outcome::{Rejection, Reply};
use crate::access::api_token::AccessCommand;
use crate::access::authorize::safeguard::denied;
use crate::access::users::Permission;
use crate::library::trash::TrashCommand;
use crate::library::video::Video;
use crate::render::job::{Job, Kind};
use crate::sequence::pack::{Pack, PackState};
use quota::OpenCharged;
use resume::{IngestCommand, Mirror, OpenWithKey};

/// An open upload; deleted when it is complete.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Upload {
    pub id: UploadId,
    pub video: VideoId,
    /// The node whose spool holds the chunks.
    pub node: NodeId,
    pub opened_at: Timestamp,
    /// Key by which a client finds the upload at any node; `None` for HTTP uploads.
    pub key: Option<FileKey>,
    /// Another node that also stores the chunks.
    pub mirror: Option<Mirror>,
    /// The donor: the node that received the upload before it moved, if it still has chunks that
    /// the current node lacks.
    pub donor: Option<NodeId>,
    #[since(5)]
    pub intake: Option<Box<Intake>>,
}

/// Opens an upload and creates its video in state `uploading`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct OpenUpload {
    pub upload: UploadId,
    pub video: VideoId,
    pub filename: String,
    pub size_bytes: u64,
    /// The node that receives the chunks.
    pub node: NodeId,
    /// Set if the file is a pack with frames of this image sequence.
    #[since(3)]
    pub sequence: Option<VideoId>,
    #[since(5)]
    pub intake: Option<Box<Intake>>,
}

impl OpenUpload {
    /// The command that opens the upload. `key` identifies the file, so that the upload can be
    /// resumed on another node; `token` is the account that the file is charged to.
    ///
    /// The command's variant depends on which of the two are given.
    pub fn into_command(self, key: Option<FileKey>, token: Option<BlobHash>) -> Command {
        match (token, key) {
            (Some(token), key) => Command::Access(AccessCommand::OpenUpload(OpenCharged {
                token,
                open: self,
                key,
            })),
            (None, Some(key)) => {
                Command::Ingest(IngestCommand::Open(OpenWithKey { open: self, key }))
            }
            (None, None) => Command::OpenUpload(self),
        }
    }
}

impl Catalog {
    pub(super) fn open_upload(
        &mut self,
        context: &mut Context,
        command: OpenUpload,
        key: Option<FileKey>,
    ) -> Result<Reply, Rejection> {
        let (upload, video, size_bytes) = (command.upload, command.video, command.size_bytes);
        if let Some(open) = self.uploads.get(&upload) {
            // A repeated command: the proposer did not receive the first reply.
            return Ok(Reply::UploadOpened {
                upload,
                video: open.video,
            });
        }
        if self.video_of_upload(upload).is_some() {
            return Err(Rejection::exists(format!("upload {upload}")));
        }
        // The video id must be unused. That includes videos in the trash, because they can be
        // restored.
        if self.original(video).is_some() {
            return Err(Rejection::exists(format!("video {video}")));
        }
        limits::check_filename(&command.filename, &self.settings)?;
        duplicate::check_intake(command.intake.as_deref())?;
        self.check_upload_size(size_bytes)?;
        limits::at_most(
            "the number of unfinished uploads",
            count(self.uploads.len() + 1),
            count(limits::UPLOADS_MAX),
        )?;
        let project = match command.sequence {
            Some(sequence) => self.project_for_pack(sequence)?,
            None => context.project(),
        };
        let at = context.at;
        self.check_project_quota(project, size_bytes)?;
        self.create_upload(context, command, key, project, at);
        Ok(Reply::UploadOpened { upload, video })
    }

    /// Stores an upload that started at `at`, and its video. Both ids must be unused.
    fn create_upload(
        &mut self,
        context: &mut Context,
        command: OpenUpload,
        key: Option<FileKey>,
        project: ProjectId,
        at: Timestamp,
    ) {
        let OpenUpload {
            upload,
            video,
            filename,
            size_bytes,
            node,
            sequence,
            intake,
        } = command;
        let intake = intake.filter(|_| sequence.is_none());
        let pack = sequence.map(|sequence| Pack {
            sequence,
            number: 0,
            state: PackState::Uploading,
        });
        let is_stored_only = pack.is_some() || self.stores_only(&filename);
        let mut file = Video {
            size_bytes,
            upload: Some(upload),
            is_stored_only,
            pack: pack.map(Box::new),
            ..Video::new(video, filename, project, at)
        };
        if let Some(intake) = &intake {
            file.take_in(intake);
        }

        self.put_upload(
            context,
            Upload {
                id: upload,
                video,
                node,
                opened_at: at,
                key,
                intake,
                ..Default::default()
            },
        );
        self.put_video(context, file);
        self.detect_document(context, video);
    }

    pub(super) fn complete_upload(
        &mut self,
        context: &mut Context,
        command: CompleteUpload,
    ) -> Result<Reply, Rejection> {
        let CompleteUpload { upload, blob, node } = command;
        let video = self.video_of_upload_or_refuse(upload)?;
        if let Some(known) = video.blob {
            if known == blob {
                return Ok(Reply::Already);
            }
            return Err(Rejection::wrong_state(
                format!("upload {upload}"),
                "already finished with different content",
            ));
        }
        let id = video.id;
        let can_edit = self.can_keep_upload(id);
        if video.pack.is_some() {
            if !can_edit {
                return Err(denied("you don't have permission to do this"));
            }
            self.repair_originals(context, blob, &[node]);
            self.store_original(context, video, blob, vec![node]);
            return Ok(Reply::UploadCompleted { video: id });
        }
        self.record_arrival(id, blob);
        let can_merge = can_edit && !self.is_from_guest(id);
        if let Some(video) = self.repair_with_upload(context, id, blob, &[node], can_merge) {
            return Ok(Reply::UploadCompleted { video });
        }
        self.store_original(context, video, blob, vec![node]);
        if !self.can_keep_upload(id) {
            self.change_trash(context, TrashCommand::Put { video: id })?;
        }
        Ok(Reply::UploadCompleted { video: id })
    }

    /// Closes the upload of `video`, and queues its probe.
    pub(crate) fn store_original(
        &mut self,
        context: &mut Context,
        mut video: Video,
        blob: BlobHash,
        copies: Vec<NodeId>,
    ) {
        video.blob = Some(blob);
        video.copies = copies;
        let upload = video.upload.and_then(|id| self.upload(id));
        let upload = upload.filter(|_| self.level.renders_at_receiving_site());
        video.received_by = upload.map(|upload| upload.node);
        self.number_pack(&mut video);
        let (id, is_media) = (video.id, video.is_media());
        if let Some(upload) = video.upload {
            self.remove_upload(context, upload);
        }
        self.put_video(context, video);
        if is_media {
            let job = context.job_id();
            self.put_job(context, Job::new(job, id, Kind::Probe, context.at));
        }
        self.proxy_arrived(context, id);
        self.card_file_changed(context, id);
    }

    /// Whether the account that started an upload can still add videos to its project. If not, the
    /// video goes to the trash, where a manager can find it.
    fn can_keep_upload(&self, video: VideoId) -> bool {
        let project = self.video(video).map(|video| video.project);
        let (Some(project), Some(owner)) = (project, self.owner(video)) else {
            return true;
        };
        self.permits(&self.permissions(&owner), Permission::Edit, project)
    }

    pub(super) fn abort_upload(
        &mut self,
        context: &mut Context,
        upload: UploadId,
    ) -> Result<Reply, Rejection> {
        let video = self.video_of_upload_or_refuse(upload)?;
        if video.blob.is_some() {
            return Err(Rejection::wrong_state(
                format!("upload {upload}"),
                "already finished",
            ));
        }
        self.remove_upload(context, upload);
        self.remove_unfinished(context, video.id);
        Ok(Reply::Done)
    }

    pub(super) fn video_of_upload_or_refuse(&self, upload: UploadId) -> Result<Video, Rejection> {
        self.video_of_upload(upload)
            .map(|video| (**video).clone())
            .ok_or_else(|| Rejection::not_found(format!("upload {upload}")))
    }
}
