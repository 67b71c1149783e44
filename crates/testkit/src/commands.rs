//! Builds the commands that many tests need. Fields that are not arguments have their defaults.

use catalog::Command;
use catalog::access::caller::{Actor, Principal};
use catalog::access::users::{
    CreateProject, CreateUser, Member, MoveVideos, SetMember, UserCommand,
};
use catalog::cluster::format_level::RaiseLevel;
use catalog::cluster::node::Node;
use catalog::cluster::pool::{AdmitWorker, ChangePool, PoolCommand};
use catalog::command::{CompleteUpload, FailJob, FinishJob, JobResult, PublishUnit, RenameVideo};
use catalog::editing::proxy::{CreateProxy, ProxyCommand};
use catalog::library::bins::CreateBin;
use catalog::library::in_place::{InPlaceCommand, Mount};
use catalog::library::tags::SetLabels;
use catalog::review::ReviewCommand;
use catalog::review::comment::CreateReply;
use catalog::sequence::command::OpenSequence;
use catalog::sequence::{Origin, SequenceCommand};
use catalog::upload::OpenUpload;
use protocol::failure::Failure;
use protocol::format_level::{FormatLevel, FormatLevels};
use protocol::id::{
    BinId, BlobHash, CommentId, GenerationId, JobId, NodeId, ProjectId, ProxyId, ReplyId, UploadId,
    UserId, VideoId,
};
use protocol::job::Unit;
use protocol::media::probe::Probe;
use protocol::role::AccessLevel;
use protocol::sequence::Settings;
use protocol::sequence::name::Pattern;

use crate::world::{blob, upload_id, video_id};

pub fn announce(node: Node) -> Command {
    let node = Box::new(node);
    Command::AnnounceNode { node }
}

/// Raises the format level of a cluster whose only member is node 1.
pub fn raise_level(to: FormatLevel) -> Command {
    let nodes = [NodeId(1)].into();
    Command::RaiseLevel(RaiseLevel { to, nodes })
}

/// An upload whose ids are [`upload_id`] and [`video_id`] of `number`.
pub fn upload(number: u64, name: impl Into<String>, size_bytes: u64, node: NodeId) -> OpenUpload {
    OpenUpload {
        upload: upload_id(number),
        video: video_id(number),
        filename: name.into(),
        size_bytes,
        node,
        ..Default::default()
    }
}

/// Opens an [`upload`].
pub fn open(number: u64, name: impl Into<String>, size_bytes: u64, node: NodeId) -> Command {
    Command::OpenUpload(upload(number, name, size_bytes, node))
}

/// Completes an [`upload`] with the original [`blob`] of `number`.
pub fn complete(number: u64, node: NodeId) -> Command {
    complete_upload(upload_id(number), blob(number), node)
}

/// Like [`open`], with the given ids.
pub fn open_upload(
    upload: UploadId,
    video: VideoId,
    name: impl Into<String>,
    size_bytes: u64,
    node: NodeId,
) -> Command {
    Command::OpenUpload(OpenUpload {
        upload,
        video,
        ..self::upload(0, name, size_bytes, node)
    })
}

pub fn complete_upload(upload: UploadId, blob: BlobHash, node: NodeId) -> Command {
    Command::CompleteUpload(CompleteUpload { upload, blob, node })
}

pub fn open_sequence(
    video: VideoId,
    pattern: Pattern,
    folder: &str,
    origin: Origin,
) -> SequenceCommand {
    SequenceCommand::Open(Box::new(OpenSequence {
        video,
        pattern,
        folder: folder.to_owned(),
        origin,
        expected: None,
        expected_frames: None,
        settings: Settings::default(),
        intake: None,
        compared: None,
    }))
}

/// Reports that `node` can read the in-place folder.
pub fn mount(folder: impl Into<String>, node: NodeId) -> InPlaceCommand {
    InPlaceCommand::Mount(Mount {
        folder: folder.into(),
        node,
        is_mounted: true,
    })
}

pub fn finish_job(job: JobId, epoch: u32, node: NodeId, result: JobResult) -> Command {
    Command::FinishJob(FinishJob {
        job,
        epoch,
        node,
        result,
    })
}

pub fn finish_probe(job: JobId, epoch: u32, node: NodeId, probe: Probe) -> Command {
    finish_job(job, epoch, node, JobResult::Probe(Box::new(probe)))
}

pub fn fail_job(job: JobId, epoch: u32, node: NodeId, failure: Failure) -> Command {
    Command::FailJob(FailJob {
        job,
        epoch,
        node,
        failure,
    })
}

pub fn publish_unit(generation: GenerationId, unit: Unit, epoch: u32) -> Command {
    Command::PublishUnit(PublishUnit {
        generation,
        unit,
        epoch,
    })
}

pub fn rename(video: VideoId, filename: impl Into<String>) -> Command {
    let filename = filename.into();
    Command::RenameVideo(RenameVideo { video, filename })
}

pub fn create_proxy(proxy: ProxyId, video: VideoId, preset: impl Into<String>) -> Command {
    Command::Proxy(ProxyCommand::Create(CreateProxy {
        proxy,
        video,
        preset: preset.into(),
    }))
}

pub fn create_bin(bin: BinId, name: impl Into<String>, parent: Option<BinId>) -> Command {
    Command::Review(ReviewCommand::CreateBin(CreateBin {
        bin,
        name: name.into(),
        parent,
        ..Default::default()
    }))
}

pub fn add_to_bin(video: VideoId, bin: BinId) -> Command {
    Command::Review(ReviewCommand::Label(SetLabels {
        videos: vec![video],
        add_bins: vec![bin],
        ..Default::default()
    }))
}

pub fn add_tag(video: VideoId, tag: &str) -> Command {
    Command::Review(ReviewCommand::Label(SetLabels {
        videos: vec![video],
        add_tags: vec![tag.to_owned()],
        ..Default::default()
    }))
}

pub fn create_reply(reply: ReplyId, comment: CommentId, text: &str) -> Command {
    Command::Review(ReviewCommand::CreateReply(CreateReply {
        reply,
        comment,
        text: text.to_owned(),
        ..Default::default()
    }))
}

/// The actor of a request that `account` makes in `project`.
pub fn actor(account: BlobHash, project: ProjectId) -> Actor {
    let who = Principal::Account(account);
    Actor { who, project }
}

pub fn create_user(user: UserId, name: impl Into<String>, is_admin: bool) -> UserCommand {
    UserCommand::CreateUser(CreateUser {
        user,
        name: name.into(),
        is_admin,
        ..Default::default()
    })
}

pub fn create_project(project: ProjectId, name: impl Into<String>) -> UserCommand {
    let name = name.into();
    UserCommand::CreateProject(CreateProject { project, name })
}

pub fn set_member(project: ProjectId, user: UserId, level: Option<AccessLevel>) -> UserCommand {
    UserCommand::SetMember(SetMember {
        project,
        member: Member::User(user),
        level,
    })
}

pub fn move_video(video: VideoId, to: ProjectId) -> UserCommand {
    let videos = vec![video];
    UserCommand::MoveVideos(MoveVideos {
        videos,
        to,
        into: None,
    })
}

/// Creates a pool token that never expires.
pub fn create_pool_token(
    pool: impl Into<String>,
    site: Option<&str>,
    token: BlobHash,
) -> PoolCommand {
    PoolCommand::CreateToken {
        pool: ChangePool {
            name: pool.into(),
            site: site.map(str::to_owned),
            projects: None,
            workers_max: None,
            speech_demand: None,
        },
        token,
        expires_at: None,
    }
}

/// Admits a worker that supports this version's format levels.
pub fn admit_worker(token: BlobHash, key: BlobHash, host: &str) -> PoolCommand {
    PoolCommand::AdmitWorker(AdmitWorker {
        token,
        key,
        host: host.to_owned(),
        levels: FormatLevels::OWN,
    })
}
