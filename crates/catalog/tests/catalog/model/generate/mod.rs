//! Generates every kind of command, by pointing its golden sample at objects in the catalogue.
//!
//! The matches are exhaustive, so a new command doesn't compile until it is generated here.

mod accounts;
mod archive;
mod deletions;
mod intake;
mod library;
mod nodes;
mod policies;
mod transcripts;

use std::collections::BTreeSet;

use catalog::access::audit_log::AuditCommand;
use catalog::access::caller::{Actor, Principal};
use catalog::command::{AssignJob, ChangeSubclip, CreateSubclip};
use catalog::editing::bulk_add::Addition;
use catalog::editing::colour_transform::{ColourTransform, TransformScope};
use catalog::editing::file::FileCommand;
use catalog::editing::pull::PullCommand;
use catalog::expectation::Subject;
use catalog::library::video::Video;
use catalog::render::generation::Stage;
use catalog::render::job::State;
use catalog::render::priority::PriorityCommand;
use catalog::review::comment::CreateComment;
use catalog::review::review_link::{
    CreateReviewLink, LinkSecret, ReviewLinkItem, ReviewLinkOptions,
};
use catalog::transaction::TransactionCommand;
use catalog::upload::OpenUpload;
use catalog::{Catalog, Command};
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::id::{BinId, JobId, ProjectId, ReviewLinkId, SubclipId, VideoId};
use protocol::marker::Colour;
use protocol::media::FrameRange;
use protocol::review_link::Download;
use protocol::time::{Span, Timestamp};
use testkit::world::{at_ms, blob, comment_id, subclip_id, upload_id, video_id};

use super::pipeline::{NODE, result_for};
use super::rng::Rng;
pub(super) use intake::{COMMON_FILES, content_of, intake_of};
pub(super) use nodes::Source;

/// Generates the commands of one caller.
pub(super) struct Generator<'a> {
    pub(super) rng: &'a mut Rng,
    pub(super) catalog: &'a Catalog,
    pub(super) by: Actor,
}

impl<'a> Generator<'a> {
    /// Generates a command of the same kind as `sample`. Returns `None` if the catalogue has no
    /// object for it, or if the format level doesn't support it.
    pub(super) fn like(&mut self, sample: &Command) -> Option<Command> {
        let mut command = sample.clone();
        self.retarget(&mut command)?;
        let level = self.catalog.level();
        let is_supported = match command {
            // The proposing node splits it into older commands.
            Command::Add(_) => true,
            // Below format level 3, nodes propose it only if there is no trash.
            Command::DeleteVideo { .. } => level >= FormatLevel::THIRD,
            _ => codec::encode_at(level, &command).is_ok(),
        };
        is_supported.then_some(command)
    }

    fn retarget(&mut self, command: &mut Command) -> Option<()> {
        match command {
            Command::AnnounceNode { node } => **node = testkit::world::node(2 + self.rng.below(2)),
            Command::SetSettings { settings } => {
                settings.clone_from(self.catalog.settings());
                settings.copies = self.rng.pick(1..3)?;
                if self.catalog.level() >= FormatLevel::FOURTH {
                    settings.archive_copies = self.rng.maybe(3, |_| 2);
                }
                settings.trash_kept_for = Some(days(1 + self.rng.below(40)));
            }
            Command::OpenUpload(open) => *open = self.any_upload(),
            Command::CompleteUpload(it) => {
                (it.upload, it.node) = self.open_upload()?;
                let file = self.catalog.video_of_upload(it.upload)?;
                it.blob = content_of(&file.filename, self.rng.fresh());
            }
            Command::AbortUpload { upload } => *upload = self.open_upload()?.0,
            Command::AssignJob(it) => {
                let job = self.job_in(|state| *state == State::Waiting)?;
                *it = AssignJob::new(job, self.member()?, self.tomorrow());
            }
            Command::DuplicateJob(it) => {
                (it.job, it.epoch, _) = self.attempt()?;
                (it.node, it.lease_until) = (self.member()?, self.tomorrow());
            }
            Command::RenewLease(it) => {
                (it.job, it.epoch, it.node) = self.attempt()?;
                it.lease_until = self.tomorrow();
            }
            Command::FinishJob(it) => {
                (it.job, it.epoch, it.node) = self.attempt()?;
                it.result = result_for(self.catalog, self.catalog.job(it.job)?);
            }
            Command::FailJob(it) => (it.job, it.epoch, it.node) = self.attempt()?,
            Command::ReleaseJob(it) => (it.job, it.epoch, _) = self.attempt()?,
            Command::RetryJob { job } => {
                *job = self.job_in(|state| matches!(state, State::Failed | State::Cancelled))?;
            }
            Command::CancelJob { job } => *job = self.job_in(|state| *state != State::Done)?,
            Command::Priority(PriorityCommand::Set(it)) => {
                it.job = self.job_in(|state| *state != State::Done)?;
            }
            Command::PublishUnit(it) => {
                (it.generation, it.unit, it.epoch) = self.rendered_unit()?;
            }
            Command::LoseUnit(it) => (it.generation, it.unit, it.epoch) = self.rendered_unit()?,
            Command::PublishGeneration { generation } => {
                *generation = self.generation_in(Stage::Building)?;
            }
            Command::ForgetGeneration { generation } => {
                *generation = self.generation_in(Stage::Retired)?;
            }
            Command::RenameVideo(it) => (it.video, it.filename) = (self.video()?, self.rng.name()),
            Command::DeleteVideo { video }
            | Command::AuditCommand(AuditCommand::Original { video }) => {
                *video = self.video()?;
            }
            Command::CreateSubclip(it) => *it = self.new_subclip()?,
            Command::ChangeSubclip(it) => {
                *it = ChangeSubclip {
                    subclip: self.subclip()?,
                    name: self.rng.maybe(3, Rng::name),
                    frames: Some(self.rng.frames()),
                    mode: None,
                };
            }
            Command::DeleteSubclip { subclip } | Command::RenderSubclip { subclip } => {
                *subclip = self.subclip()?;
            }
            Command::SetSubclipQuality(it) => {
                it.subclip = self.subclip()?;
                it.preset = it.preset.take().filter(|_| self.rng.one_in(2));
            }
            Command::Pull(PullCommand::Request(it)) => {
                (it.video, it.frames) = (self.video()?, self.rng.frames());
                it.preset = it.preset.take().filter(|_| self.rng.one_in(2));
            }
            Command::Pull(PullCommand::Expire(ids)) => {
                *ids = self.catalog.generations().map(|it| it.id).collect();
            }
            Command::File(FileCommand::Split(it)) => {
                it.file = self.rng.pick(self.catalog.proxies())?.rendering?;
                let end = self.catalog.spec_of(it.file)?.frames.end;
                it.pieces = vec![
                    FrameRange { start: 0, end: 1 },
                    FrameRange { start: 1, end },
                ];
            }
            Command::File(FileCommand::Replace(ids)) => {
                let files = self.catalog.generations().map(|it| it.id);
                *ids = files.filter(|id| self.catalog.is_outdated(*id)).collect();
            }
            Command::Add(additions) => {
                let comment = self.new_comment()?;
                let drawings = vec![self.drawing(comment.comment), self.drawing(comment.comment)];
                let subclip = Addition::Subclip(self.new_subclip()?);
                *additions = vec![Addition::Comment(comment, drawings), subclip];
            }
            Command::ChangeFields(it) => {
                it.video = self.video()?;
                it.changes = [("shot".to_owned(), self.rng.maybe(2, Rng::name))].into();
                if self.catalog.level() >= FormatLevel::FIFTH {
                    it.labels = [("shot".to_owned(), self.rng.maybe(2, Rng::name))].into();
                }
            }
            Command::SetColourTransform(it) => {
                it.of = if self.rng.one_in(2) {
                    TransformScope::Video(self.video()?)
                } else {
                    TransformScope::Project(self.by.project)
                };
                it.colour_transform = self.rng.maybe(2, |_| ColourTransform::Off);
            }
            Command::SetGrade(it) => {
                it.video = self.video()?;
                it.grade = it.grade.filter(|_| !self.rng.one_in(3));
            }
            Command::Expect(it) => {
                it.subject = Subject::Rating(self.video()?);
                it.value = u8::from(self.rng.one_in(3)).to_string();
            }
            Command::ClipMetadata(it) => it.file = self.file(|it| !it.slots.is_empty())?.id,
            Command::AuditCommand(AuditCommand::Archived { last }) => {
                *last = self.catalog.audit_entries_after(0).next()?.number;
            }
            Command::Offline(_) => *command = self.offline_upload()?,
            Command::Access(it) => self.access(it)?,
            Command::Archive(it) => self.archive(it)?,
            Command::Card(it) => self.card(it)?,
            Command::Cluster(it) => self.cluster(it)?,
            Command::Deletion(it) => self.deletion(it)?,
            Command::Delivery(it) => self.delivery(it)?,
            Command::Folder(it) => self.folder_command(it)?,
            Command::Ingest(it) => self.ingest(it)?,
            Command::InPlace(it) => self.in_place(it)?,
            Command::Notify(it) => self.notify(it)?,
            Command::Users(it) => *it = self.users(it)?,
            Command::Pool(it) => self.pool(it)?,
            Command::Proxy(it) => self.proxy(it)?,
            Command::Review(it) => *it = self.review(it)?,
            Command::Rule(it) => self.rule(it)?,
            Command::Policy(it) => *command = self.storage_policy(it)?,
            Command::Sequence(it) => self.sequence(it)?,
            Command::ReviewLink(it) => self.review_link(it)?,
            Command::Sidecar(it) => self.sidecar(it)?,
            Command::Stringout(it) => self.stringout(it)?,
            Command::SyncedAudio(it) => self.audio_sync(it)?,
            Command::Transcript(it) => *command = self.transcript(it)?,
            Command::Recognition(it) => *command = self.recognition(it)?,
            Command::Trash(it) => self.trash(it)?,
            // These samples are parts of an incomplete transaction. `Run` builds complete ones.
            Command::Transaction(
                TransactionCommand::Stage(_)
                | TransactionCommand::Commit(_)
                | TransactionCommand::Discard(_),
            )
            | Command::AuditCommand(AuditCommand::Backup | AuditCommand::Keys)
            | Command::RecordUsage(_)
            | Command::RaiseLevel(_) => {}
        }
        Some(())
    }

    pub(super) fn upload(&mut self) -> OpenUpload {
        let number = self.rng.fresh();
        OpenUpload {
            upload: upload_id(number),
            video: video_id(number),
            filename: self.rng.name(),
            size_bytes: 1,
            node: NODE,
            ..Default::default()
        }
    }

    /// An upload of a video, a common file, a shot's frames, or a WAV file that matches a shot by name.
    fn any_upload(&mut self) -> OpenUpload {
        if self.catalog.level() >= FormatLevel::FIFTH
            && self.rng.one_in(3)
            && let Some(open) = self.common_upload()
        {
            return open;
        }

        let mut open = self.upload();
        match (self.rng.below(4), self.shot()) {
            (0, Some((shot, _))) => open.sequence = Some(shot),
            (1 | 2, Some((_, name))) => open.filename = format!("{name}.wav"),
            _ => {}
        }
        open
    }

    fn new_subclip(&mut self) -> Option<CreateSubclip> {
        Some(CreateSubclip {
            subclip: subclip_id(self.rng.fresh()),
            video: self.video()?,
            name: self.rng.name(),
            frames: self.rng.frames(),
            ..Default::default()
        })
    }

    fn new_comment(&mut self) -> Option<CreateComment> {
        let (video, frames) = (self.video()?, self.rng.frames());
        Some(CreateComment {
            frames,
            ..new_comment(self.rng.fresh(), video)
        })
    }

    /// Picks one of `items`, usually from the caller's project.
    fn nearby<T>(&mut self, items: impl Iterator<Item = (ProjectId, T)>) -> Option<T> {
        let (own, mut all): (Vec<_>, Vec<_>) = items.partition(|it| it.0 == self.by.project);
        if !own.is_empty() && !self.rng.one_in(5) {
            all.clear();
        }
        Some(self.rng.pick(all.into_iter().chain(own))?.1)
    }

    /// Like [`Self::nearby`], for items that belong to a video.
    fn on_video<T>(&mut self, items: impl Iterator<Item = (VideoId, T)>) -> Option<T> {
        let catalog = self.catalog;
        self.nearby(items.filter_map(|(video, it)| Some((catalog.original(video)?.project, it))))
    }

    fn file(&mut self, is_match: impl Fn(&Video) -> bool) -> Option<&'a Video> {
        let files = self.catalog.videos().filter(|it| is_match(it));
        self.nearby(files.map(|it| (it.project, &**it)))
    }

    /// Picks a video. Packs are rare, because few commands accept them.
    fn video(&mut self) -> Option<VideoId> {
        let allows_packs = self.rng.one_in(4);
        Some(self.file(|it| allows_packs || it.pack.is_none())?.id)
    }

    fn videos(&mut self) -> Option<Vec<VideoId>> {
        (0..=self.rng.below(2)).map(|_| self.video()).collect()
    }

    /// Picks an image sequence, and returns its name without the version.
    fn shot(&mut self) -> Option<(VideoId, &'a str)> {
        let shot = self.file(|it| it.sequence.is_some())?;
        Some((shot.id, shot.sequence()?.pattern.prefix.split('_').next()?))
    }

    fn job_in(&mut self, is_match: impl Fn(&State) -> bool) -> Option<JobId> {
        let jobs = self.catalog.jobs().filter(|job| is_match(&job.state));
        Some(self.rng.pick(jobs)?.id)
    }

    fn subclip(&mut self) -> Option<SubclipId> {
        self.on_video(self.catalog.subclips().map(|it| (it.video, it.id)))
    }

    fn bin(&mut self) -> Option<BinId> {
        self.nearby(self.catalog.bins().map(|it| (it.project, it.id)))
    }

    fn tomorrow(&self) -> Timestamp {
        self.catalog.at() + days(1)
    }
}

pub(super) const fn days(count: u64) -> Span {
    Span::from_secs(count * 86_400)
}

pub(crate) fn new_comment(number: u64, video: VideoId) -> CreateComment {
    CreateComment {
        comment: comment_id(number),
        video,
        frames: FrameRange { start: 0, end: 1 },
        text: format!("n{number}x"),
        is_shared: true,
        ..Default::default()
    }
}

pub(crate) fn new_review_link(
    number: u64,
    items: Vec<ReviewLinkItem>,
    downloads: BTreeSet<Download>,
) -> CreateReviewLink {
    CreateReviewLink {
        review_link: ReviewLinkId::derived(at_ms(0), number, 33),
        secret: LinkSecret([1; 16]),
        title: format!("n{number}x"),
        welcome: String::new(),
        items,
        password: None,
        ends_at: None,
        comments: true,
        options: ReviewLinkOptions::default(),
        approvals: true,
        downloads,
    }
}
