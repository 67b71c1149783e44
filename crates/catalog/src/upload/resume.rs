//! Pure: uploads across nodes: resume by file key, move, mirror, deduplicate.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::id::{BlobHash, NodeId, UploadId, VideoId};
use protocol::upload::{FileKey, Intake};

use super::duplicate::{Incoming, check_intake};
use super::{OpenUpload, Upload};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;
use crate::render::job::{Job, Kind};

/// Changes to uploads and originals. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum IngestCommand {
    /// Opens an upload that any node can resume.
    Open(OpenWithKey) = 0,
    /// Continues an upload on another node.
    Move(MoveUpload) = 1,
    /// Sets or removes the mirror of an upload.
    Mirror(MirrorUpload) = 2,
    /// Creates a video from an original that the cluster already has.
    Adopt(AdoptOriginal) = 3,
    /// The upload's node has fetched all chunks from its previous node, the donor.
    Gathered(Gathered) = 4,
    /// The client has terminated a finished upload. The video stays, but the upload URL stops
    /// working.
    #[since(2)]
    Terminate { upload: UploadId } = 5,
    /// Records the source and the detection of a duplicate that needs no upload. The destination
    /// applies only if the video has no folder.
    #[since(5)]
    AddSource { video: VideoId, intake: Box<Intake> } = 6,
}

/// Opens an upload with a file key, which lets any node find it again.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct OpenWithKey {
    pub open: OpenUpload,
    pub key: FileKey,
}

/// Continues the upload on node `to`. Refused if it is no longer on node `from`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct MoveUpload {
    pub upload: UploadId,
    pub from: NodeId,
    pub to: NodeId,
    /// A running node that still has chunks of the upload. Node `to` will fetch them from it.
    pub donor: Option<NodeId>,
}

/// Sets the second node that stores every chunk that `node` acknowledges.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct MirrorUpload {
    pub upload: UploadId,
    pub node: NodeId,
    pub mirror: Option<Mirror>,
}

/// Creates a video from an original that the cluster already has, without an upload.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct AdoptOriginal {
    pub video: VideoId,
    pub filename: String,
    pub size_bytes: u64,
    pub blob: BlobHash,
    #[since(5)]
    pub intake: Option<Box<Intake>>,
}

/// Reports that `node` has fetched all chunks from the donor, which can now delete its copies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Gathered {
    pub upload: UploadId,
    pub node: NodeId,
}

/// A second node that receives every chunk before it is acknowledged.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Mirror {
    pub node: NodeId,
    /// Whether it also has the chunks acknowledged before it became the mirror.
    pub is_complete: bool,
}

impl Catalog {
    /// The open upload of the file with this key.
    pub fn upload_by_key(&self, key: &FileKey) -> Option<&Upload> {
        let upload = self.index.uploads_by_key.get(key)?;
        self.uploads.get(upload).map(AsRef::as_ref)
    }

    /// Whether any original has this size.
    pub fn has_original_of_size(&self, size_bytes: u64) -> bool {
        self.index
            .videos
            .by_size
            .range((size_bytes, VideoId::LEAST)..)
            .next()
            .is_some_and(|&(size, _)| size == size_bytes)
    }

    fn terminate_upload(
        &mut self,
        context: &mut Context,
        upload: UploadId,
    ) -> Result<Reply, Rejection> {
        let mut video = self.video_of_upload_or_refuse(upload)?;
        if video.blob.is_none() {
            return Err(Rejection::wrong_state(
                format!("upload {upload}"),
                "not finished yet",
            ));
        }
        if video.has_terminated(upload) {
            return Ok(Reply::Already);
        }
        video.terminate(upload);
        self.put_video(context, video);
        Ok(Reply::Done)
    }

    pub(crate) fn change_ingest(
        &mut self,
        context: &mut Context,
        command: IngestCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            IngestCommand::Open(command) => self.open_with_key(context, command),
            IngestCommand::Move(command) => self.move_upload(context, command),
            IngestCommand::Gathered(command) => self.gathered(context, command),
            IngestCommand::Terminate { upload } => self.terminate_upload(context, upload),
            IngestCommand::Mirror(command) => self.mirror_upload(context, command),
            IngestCommand::Adopt(command) => self.adopt_original(context, command),
            IngestCommand::AddSource { video, intake } => self.add_source(context, video, &intake),
        }
    }

    fn open_with_key(
        &mut self,
        context: &mut Context,
        command: OpenWithKey,
    ) -> Result<Reply, Rejection> {
        let OpenWithKey { open, key } = command;
        if let Some(known) = self.upload_by_key(&key)
            && known.id != open.upload
        {
            return Err(Reason::AlreadyUploading.into());
        }
        self.open_upload(context, open, Some(key))
    }

    fn move_upload(
        &mut self,
        context: &mut Context,
        command: MoveUpload,
    ) -> Result<Reply, Rejection> {
        let MoveUpload {
            upload,
            from,
            to,
            donor,
        } = command;
        let mut open = self.upload_or_refuse(upload)?;
        if open.node == to {
            return Ok(Reply::Already);
        }
        if open.node != from {
            return Err(Rejection::wrong_state(
                format!("upload {upload}"),
                format!("now on node {}", open.node),
            ));
        }
        open.node = to;
        open.mirror = None;
        open.donor = donor.filter(|&donor| donor != to);
        self.put_upload(context, open);
        Ok(Reply::Done)
    }

    fn gathered(&mut self, context: &mut Context, command: Gathered) -> Result<Reply, Rejection> {
        let mut open = self.upload_or_refuse(command.upload)?;
        // Ignore an outdated report. The upload may have moved again, in which case it has a
        // different donor.
        if open.node != command.node || open.donor.is_none() {
            return Ok(Reply::Already);
        }
        open.donor = None;
        self.put_upload(context, open);
        Ok(Reply::Done)
    }

    fn mirror_upload(
        &mut self,
        context: &mut Context,
        command: MirrorUpload,
    ) -> Result<Reply, Rejection> {
        let MirrorUpload {
            upload,
            node,
            mirror,
        } = command;
        let mut open = self.upload_or_refuse(upload)?;
        if open.node != node || mirror.is_some_and(|mirror| mirror.node == node) {
            return Err(Rejection::wrong_state(
                format!("upload {upload}"),
                format!("being handled by node {}", open.node),
            ));
        }
        if open.mirror == mirror {
            return Ok(Reply::Already);
        }
        open.mirror = mirror;
        self.put_upload(context, open);
        Ok(Reply::Done)
    }

    fn adopt_original(
        &mut self,
        context: &mut Context,
        command: AdoptOriginal,
    ) -> Result<Reply, Rejection> {
        let AdoptOriginal {
            video: id,
            filename,
            size_bytes,
            blob,
            intake,
        } = command;
        limits::check_filename(&filename, &self.settings)?;
        check_intake(intake.as_deref())?;
        let project = context.project();
        let not_stored = || Rejection::not_found("original with this content; upload the file");

        if let Some(intake) = intake.as_deref()
            && self.video(id).is_none()
        {
            let file = Incoming {
                project,
                filename: &filename,
                size_bytes,
                card: None,
                in_place: None,
                intake,
            };
            if let Some(video) = self.duplicate_of(&file, blob) {
                if self.needs_bytes(video, &BTreeSet::new()) {
                    return Err(not_stored());
                }
                self.add_source(context, video, intake)?;
                return Ok(Reply::UploadCompleted { video });
            }
        }

        // Consider only originals of which a node has a copy. After a restore from a backup there
        // may be none, and the file must then be uploaded.
        let known = || {
            let videos = self.originals_of_blob(&blob);
            videos.filter(|video| video.intact_copies().next().is_some())
        };
        let same_name = known().find(|video| {
            let is_same =
                intake.is_none() && video.filename == filename && video.project == project;
            (is_same && !self.is_unfit_for_reuse(video) || video.id == id)
                && video.pack.is_none()
                && self.videos.contains_key(&video.id)
        });
        if let Some(known) = same_name {
            return Ok(Reply::UploadCompleted { video: known.id });
        }
        let known = known().next();
        let copies = match known {
            Some(known) if known.size_bytes == size_bytes => known.intact_copies().collect(),
            _ => return Err(not_stored()),
        };
        if self.original(id).is_some() {
            return Err(Rejection::exists(format!("video {id}")));
        }
        self.check_project_quota(project, size_bytes)?;

        let mut file = Video {
            is_stored_only: self.stores_only(&filename),
            size_bytes,
            blob: Some(blob),
            copies,
            ..Video::new(id, filename, project, context.at)
        };
        if let Some(intake) = &intake {
            file.take_in(intake);
        }
        let is_stored_only = file.is_stored_only;
        self.put_video(context, file);
        if !is_stored_only {
            let job = context.job_id();
            self.put_job(context, Job::new(job, id, Kind::Probe, context.at));
        }
        self.detect_document(context, id);
        Ok(Reply::UploadCompleted { video: id })
    }

    fn upload_or_refuse(&self, upload: UploadId) -> Result<Upload, Rejection> {
        let open = self.uploads.get(&upload);
        open.map(|open| (**open).clone())
            .ok_or_else(|| Rejection::not_found(format!("upload {upload}")))
    }
}
