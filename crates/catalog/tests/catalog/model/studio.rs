//! The cluster that the model runs in. Other tests use it too.

use std::collections::BTreeSet;

use catalog::access::api_token::AccessCommand;
use catalog::access::audit_log::AuditCommand;
use catalog::access::caller::{Actor, Caller, Principal};
use catalog::access::users::{ChangeProject, CreateProject, UserCommand, account_of};
use catalog::archive::{ArchiveCommand, Finding};
use catalog::command::CreateSubclip;
use catalog::editing::stringout::StringoutCommand;
use catalog::editing::stringout::edit::{Edit, NewItem};
use catalog::library::in_place::{FoundFile, FoundFiles, HashedFile, InPlaceCommand};
use catalog::library::trash::TrashCommand;
use catalog::render::job::State;
use catalog::review::ReviewCommand;
use catalog::review::review_link::{ReviewLinkCommand, ReviewLinkItem, ReviewLinkOptions};
use catalog::sequence::SequenceCommand;
use catalog::transcript::TranscriptCommand;
use catalog::upload::card::{AddFile, CardCommand};
use catalog::upload::link::{CreateUploadLink, UploadLinkCommand};
use catalog::{Catalog, Command, Rejection, Reply, Stamp};
use protocol::format_level::FormatLevel;
use protocol::id::{StringoutId, UploadLinkId, VideoId};
use protocol::media::FrameRange;
use protocol::review_link::Download;
use protocol::role::AccessLevel;
use protocol::time::{Span, Timestamp};
use protocol::upload::FileState;
use protocol::upload::card::CardLocation;
use testkit::world::{at_ms, bin_id, card_id, node, subclip_id, video_id};
use testkit::{commands, samples};

use super::generate::{
    COMMON_FILES, Generator, content_of, days, intake_of, new_comment, new_review_link,
};
use super::pipeline::{NODE, new_shot};
use super::rng::Rng;
use crate::archive::{details, mount, report, request};
use crate::golden::{name_of_command, samples};
use crate::users::{create, member, project, user};

/// Number of users; the first is an administrator.
pub(super) const USERS: u64 = 6;
pub(super) const PROJECTS: u64 = 3;
pub(super) const EDITOR: u64 = 3;
pub(super) const MANAGER: u64 = 4;

/// How commands reach `apply`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Proposer {
    /// Through `Catalog::proposals`, as in the current version.
    Current,
    /// Directly, as in release `f5b1a520`.
    Released,
}

/// A cluster with users and three projects, of which the second is locked and the third restricted. Users
/// 1 to 4 are viewer, reviewer, editor and manager of all three; user 5 is a member of none.
#[derive(Clone)]
pub(crate) struct Studio {
    pub(crate) catalog: Catalog,
    pub(super) proposer: Proposer,
    pub(super) index: u64,
    pub(super) now: Timestamp,
    pub(super) rng: Rng,
    /// The kinds of command that have taken effect.
    pub(super) accepted: BTreeSet<&'static str>,
}

impl Studio {
    pub(crate) fn new(level: FormatLevel, proposer: Proposer, seed: u64) -> Self {
        let mut studio = Self {
            catalog: Catalog::at_level(level),
            proposer,
            index: 0,
            now: at_ms(0),
            rng: Rng::new(seed),
            accepted: BTreeSet::new(),
        };
        studio.must(None, commands::announce(node(1)));
        for number in 0..USERS {
            studio.users(create(number, number == 0));
        }
        for number in 1..=PROJECTS {
            let (project, name) = (project(number), format!("Project {number}"));
            studio.users(UserCommand::CreateProject(CreateProject { project, name }));
            for (user, role) in (1..).zip(AccessLevel::ALL) {
                studio.users(member(number, user, role));
            }
            studio.users(UserCommand::ChangeProject(ChangeProject {
                project,
                editors_download_originals: Some(number != 1),
                locked_until: (number == 2).then(|| at_ms(0) + days(90)),
                is_restricted: Some(number == 3),
                ..ChangeProject::default()
            }));
        }
        studio
    }

    pub(crate) fn apply(
        &mut self,
        by: Option<Actor>,
        command: Command,
    ) -> Result<Reply, Rejection> {
        let (kind, is_read) = (
            name_of_command(&command),
            matches!(command, Command::Expect(_)),
        );
        let commands = match self.proposer {
            Proposer::Current => self
                .catalog
                .proposals(by.map_or(Caller::Node, Caller::Client), command)?,
            Proposer::Released => vec![command],
        };
        let mut reply = Reply::Already;
        for command in commands {
            self.index += 1;
            let stamp = Stamp::new(self.index, self.now);
            reply = self.catalog.apply_by(stamp, by, command).reply?;
        }
        self.accepted
            .extend((is_read || reply != Reply::Already).then_some(kind));
        Ok(reply)
    }

    #[track_caller]
    pub(crate) fn must(&mut self, by: Option<Actor>, command: Command) {
        self.apply(by, command).expect("accepted");
    }

    pub(crate) fn users(&mut self, command: UserCommand) {
        self.must(None, Command::Users(command));
    }

    /// Advances the catalogue's time by `span`.
    pub(crate) fn wait(&mut self, span: Span) {
        self.now = self.now + span;
        self.must(
            None,
            Command::AuditCommand(AuditCommand::Archived { last: 0 }),
        );
    }

    /// Uploads a video, or a file of the project's card.
    pub(crate) fn upload(&mut self, number: u64, path: Option<&str>) -> VideoId {
        let by = machine(number);
        let open = self.generator(by).upload();
        let video = open.video;
        self.must(Some(by), Command::OpenUpload(open));
        if let Some(path) = path {
            let (video, location) = (Some(video), location(number, path));
            self.must(
                Some(by),
                Command::Card(CardCommand::File(AddFile { video, location })),
            );
        }
        self.ingest();
        video
    }

    pub(crate) fn upload_document(&mut self, number: u64, name: &str) -> VideoId {
        let by = machine(number);
        let mut open = self.generator(by).upload();
        name.clone_into(&mut open.filename);
        let video = open.video;

        self.must(Some(by), Command::OpenUpload(open));
        self.ingest();
        video
    }

    pub(super) fn generator(&mut self, by: Actor) -> Generator<'_> {
        let (rng, catalog) = (&mut self.rng, &self.catalog);
        Generator { rng, catalog, by }
    }

    /// Gives each project videos, a card with camera raw, a comment and a review link that offers
    /// originals. Editors can't download originals in the first project, or share in the second, so
    /// these two get every kind of link.
    pub(super) fn fill(&mut self) {
        self.must(None, commands::announce(node(2)));
        self.users(UserCommand::ChangeProject(ChangeProject {
            project: project(2),
            editors_share: Some(false),
            ..ChangeProject::default()
        }));
        for number in 1..=PROJECTS {
            self.upload(number, Some("A001.braw"));
            let videos = [Some("B001.mov"), None].map(|path| self.upload(number, path));
            let comment = ReviewCommand::CreateComment(new_comment(self.rng.fresh(), videos[0]));
            self.must(Some(actor(2, number)), Command::Review(comment));
            self.review_link(number, videos.map(ReviewLinkItem::Video).into(), None);
            if self.catalog.level() >= FormatLevel::FIFTH {
                self.add_subtitles(number, videos);
            }
        }
        for number in 1..=2 {
            let video = self.share_selections(number);
            if self.catalog.level() >= FormatLevel::THIRD {
                self.share_timelines(number, video);
                self.share_shot(number);
            }
        }
        if self.catalog.level() >= FormatLevel::THIRD {
            // This project has a string-out but no videos.
            let (project, name) = (project(PROJECTS + 1), "Edits".to_owned());
            self.users(UserCommand::CreateProject(CreateProject { project, name }));
            self.add_stringout(actor(0, PROJECTS + 1), Vec::new());
        }
        for _ in 0..6 {
            self.advance();
        }
        self.add_preconditions();
        if self.catalog.level() >= FormatLevel::FOURTH {
            self.fill_archives();
        }
        if self.catalog.level() >= FormatLevel::FIFTH {
            self.add_common_files();
        }
        self.accepted.clear();
    }

    /// Attaches one subtitle file to two videos, as for two cameras.
    fn add_subtitles(&mut self, number: u64, videos: [VideoId; 2]) {
        let by = Some(machine(number));
        let name = format!("{}.srt", self.rng.name());
        let open = commands::upload(self.rng.fresh(), name, 1, NODE);
        let file = open.video;
        self.must(by, Command::OpenUpload(open));
        self.ingest();

        for video in videos {
            let attach = TranscriptCommand::Attach {
                video,
                file,
                language: None,
            };
            self.must(by, Command::Transcript(attach));
        }
    }

    /// Adds the items that later uploads merge into. Their sidecar files have yet to be read.
    fn add_common_files(&mut self) {
        let [in_place, uploaded @ ..] = COMMON_FILES;
        let video = video_id(self.rng.fresh());
        let state = FileState {
            size_bytes: 1,
            modified_ns: 1,
        };
        let found = FoundFiles {
            folder: "shoot".to_owned(),
            files: vec![FoundFile {
                video,
                path: format!("day/{in_place}"),
                state,
            }],
        };
        let files = vec![HashedFile {
            video,
            state,
            hash: content_of(in_place, 0),
            essence: None,
        }];

        for command in [
            commands::mount("shoot", NODE),
            InPlaceCommand::Found(found),
            InPlaceCommand::Hashed { files },
        ] {
            self.must(Some(machine(1)), Command::InPlace(command));
        }

        for name in uploaded {
            let mut open = commands::upload(self.rng.fresh(), name, 1, NODE);
            open.intake = Some(Box::new(intake_of(name)));
            self.must(Some(actor(MANAGER, 1)), Command::OpenUpload(open));
        }
        self.ingest();
    }

    /// Creates the objects that rare commands need, and that nothing else creates.
    fn add_preconditions(&mut self) {
        let kinds = [
            "access_create_token",
            "cluster_add_copy",
            "cluster_create_token",
            "in_place_mount",
            "in_place_found",
            "people_put_group",
            "pool_create_token",
            "proxy_save_lut",
            "proxy_save_preset",
            "review_create_bin",
            "sequence_open",
            "transaction_stage",
            "webhook_create",
        ];
        let (samples, by) = (samples(), machine(1));
        for kind in kinds {
            let sample = samples.iter().find(|it| name_of_command(it) == kind);
            // The generator sometimes names a record that doesn't exist.
            let is_done = (0..20).any(|_| {
                let command = self.generator(by).like(sample.expect(kind));
                command.is_none_or(|command| self.apply(Some(by), command).is_ok())
            });
            assert!(is_done, "{kind}");
        }
    }

    /// Archives a video whose jobs are then parked, one that can be freed, and one that is deleted.
    fn fill_archives(&mut self) {
        for name in ["nas", "tape"] {
            self.must(None, mount(name, Some(details(name))));
        }
        let [cold, verified, video] = [None; 3].map(|path| self.upload(1, path));
        let mut cancel = |id| {
            let job = self
                .catalog
                .jobs_of_video(id)
                .find(|it| it.state == State::Waiting);
            let job = job.expect("its pieces are queued").id;
            self.must(None, Command::CancelJob { job });
            self.must(None, request(id, "tape", true));
            job
        };
        let [job, _] = [cold, verified].map(&mut cancel);
        // One archive is then enough, and a second copy on a node can be retired.
        let mut settings = self.catalog.settings().clone();
        settings.copies = 1;
        self.must(None, Command::SetSettings { settings });
        self.must(None, report(&self.catalog, Finding::Intact));
        self.must(None, Command::Archive(ArchiveCommand::Free(vec![cold])));
        self.must(None, Command::RetryJob { job });
        self.must(None, request(video, "nas", false));
        for command in [TrashCommand::Put { video }, TrashCommand::Delete { video }] {
            self.must(Some(actor(MANAGER, 1)), Command::Trash(command));
        }
    }

    /// Shares a bin, a subclip and a latest version. Returns another video, which isn't shared.
    fn share_selections(&mut self, number: u64) -> VideoId {
        let [video, latest] = [None; 2].map(|path| self.upload(number, path));
        let (by, bin) = (Some(actor(EDITOR, number)), bin_id(number));
        let (name, parent) = (self.rng.name(), None);
        let label = commands::add_to_bin(video, bin);
        let subclip = CreateSubclip {
            subclip: subclip_id(number),
            video: latest,
            name: self.rng.name(),
            frames: FrameRange { start: 5, end: 10 },
            ..Default::default()
        };
        let create = commands::create_bin(bin, name, parent);
        self.must(by, create);
        self.must(by, label);
        self.must(by, Command::CreateSubclip(subclip));
        let subclip = ReviewLinkItem::Subclip(subclip_id(number));
        for item in [
            ReviewLinkItem::Bin(bin),
            subclip,
            ReviewLinkItem::NewestOf(latest),
        ] {
            self.review_link(number, vec![item], None);
        }
        self.upload(number, None)
    }

    /// Shares a restricted subclip, and a string-out that follows the latest version of `video`.
    fn share_timelines(&mut self, number: u64, video: VideoId) {
        let items = vec![NewItem {
            video,
            name: String::new(),
            frames: Some(FrameRange { start: 5, end: 15 }),
            follows_newest: true,
            audio: None,
        }];
        let edits = vec![Edit::Add {
            items,
            before: None,
        }];
        let options = ReviewLinkOptions {
            stringouts: vec![self.add_stringout(actor(EDITOR, number), edits)],
            restricts_subclips: true,
            ..ReviewLinkOptions::default()
        };
        self.review_link(
            number,
            vec![ReviewLinkItem::Subclip(subclip_id(number))],
            Some(options),
        );
    }

    /// Shares the latest version of an image sequence, and creates an upload link for its audio.
    fn share_shot(&mut self, number: u64) {
        let by = actor(EDITOR, number);
        let open = new_shot(&self.rng.name(), self.rng.fresh());
        let shot = open.video;
        self.must(Some(by), SequenceCommand::Open(Box::new(open)).into());
        let mut pack = self.generator(by).upload();
        pack.sequence = Some(shot);
        self.must(Some(by), Command::OpenUpload(pack));
        self.review_link(number, vec![ReviewLinkItem::NewestOf(shot)], None);
        let create = UploadLinkCommand::Create(Box::new(CreateUploadLink {
            id: UploadLinkId::derived(at_ms(0), number, 60),
            secret: catalog::review::review_link::LinkSecret([2; 16]),
            project: by.project,
            title: self.rng.name(),
            message: String::new(),
            expires_at: at_ms(0) + days(90),
            limit_bytes: 1000,
        }));
        let create = Command::Access(AccessCommand::UploadLink(create));
        self.must(Some(actor(MANAGER, number)), create);
    }

    fn add_stringout(&mut self, by: Actor, edits: Vec<Edit>) -> StringoutId {
        let stringout = StringoutId::derived(at_ms(0), self.rng.fresh(), 60);
        let name = self.rng.name();
        let create = StringoutCommand::Create {
            stringout,
            name,
            edits,
        };
        self.must(Some(by), Command::Stringout(create));
        stringout
    }

    /// Creates a review link that offers every download.
    fn review_link(
        &mut self,
        number: u64,
        items: Vec<ReviewLinkItem>,
        options: Option<ReviewLinkOptions>,
    ) {
        let mut link = new_review_link(self.rng.fresh(), items, Download::ALL.into());
        link.options = options.unwrap_or_default();
        let create = Command::ReviewLink(ReviewLinkCommand::Create(Box::new(link)));
        self.must(Some(actor(MANAGER, number)), create);
    }
}

pub(crate) fn actor(number: u64, in_project: u64) -> Actor {
    commands::actor(account_of(user(number)), project(in_project))
}

fn machine(in_project: u64) -> Actor {
    Actor {
        who: Principal::Machine(NODE),
        project: project(in_project),
    }
}

/// A path on the card of the project `number`.
pub(super) fn location(number: u64, path: &str) -> CardLocation {
    CardLocation {
        name: "card".to_owned(),
        ..samples::location(card_id(number), path)
    }
}
