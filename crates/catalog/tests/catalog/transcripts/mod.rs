//! Tests how subtitle files attach to videos, and what happens to their corrections.

mod projects;

use catalog::access::caller::{Actor, Principal};
use catalog::access::users::{ChangeProject, UserCommand};
use catalog::library::trash::TrashCommand;
use catalog::library::video::Status;
use catalog::rejection::Reason;
use catalog::review::review_link::ReviewLinkItem;
use catalog::transcript::recognition::RecognitionCommand;
use catalog::transcript::{Change, SUBTITLE_FILES_PER_VIDEO_MAX, TranscriptCommand, Unattached};
use catalog::upload::card::{AddFile, CardCommand};
use catalog::upload::resume::{AdoptOriginal, IngestCommand};
use catalog::{Command, Rejection, Reply};
use proptest::prelude::*;
use protocol::format_level::FormatLevel;
use protocol::id::{NodeId, VideoId};
use protocol::role::AccessLevel;
use protocol::transcript::{Correction, TranscriptId};
use protocol::upload::card::CardLocation;
use testkit::commands;
use testkit::world::{blob, card_id, video_id};

use crate::review::review_link;
use crate::users::{ADMIN, EDITOR, World, is_denied, member, project};

const NODE: NodeId = NodeId(1);
const REVIEWER: u64 = EDITOR;
const RESTRICTED_EDITOR: u64 = EDITOR + 1;

/// The first project of [`World::studio`], into which a node uploads.
struct Library(World);

impl Library {
    fn at_level(level: FormatLevel) -> Self {
        let mut library = Self(World::studio());
        for to in (2..=level.number()).map(FormatLevel::new) {
            library.must(commands::raise_level(to));
        }
        library
    }

    fn new() -> Self {
        Self::at_level(FormatLevel::FOURTH)
    }

    fn apply(&mut self, command: Command) -> Result<Reply, Rejection> {
        let (who, project) = (Principal::Machine(NODE), project(1));
        self.0.apply(Some(Actor { who, project }), command)
    }

    #[track_caller]
    fn must(&mut self, command: Command) {
        self.apply(command).expect("accepted");
    }

    fn upload(&mut self, number: u64, name: &str) {
        self.must(commands::open(number, name, 1, NODE));
        self.must(commands::complete(number, NODE));
    }

    fn upload_to_card(&mut self, number: u64, card: u64, files: u32, name: &str) {
        let location = CardLocation {
            card: card_id(card),
            name: "A001".to_owned(),
            path: name.to_owned(),
            files: Some(files),
            expected: None,
        };
        let video = Some(video_id(number));
        self.must(commands::open(number, name, 1, NODE));
        self.must(Command::Card(CardCommand::File(AddFile {
            video,
            location,
        })));
        self.must(commands::complete(number, NODE));
    }

    fn trash(&mut self, number: u64) {
        let video = video_id(number);
        self.must(Command::Trash(TrashCommand::Put { video }));
    }

    fn restore(&mut self, number: u64) {
        let video = video_id(number);
        self.must(Command::Trash(TrashCommand::Restore { video }));
    }

    /// Asserts the files of a video, each with its number of corrections.
    #[track_caller]
    fn assert_files(&self, video: u64, expected: &[(u64, u64)]) {
        let all = self.0.catalog.transcripts(video_id(video)).into_iter();
        let all: Vec<_> = all.map(|it| (it.id, it.corrections)).collect();
        let expected = expected.iter().map(|(it, count)| (file(*it), *count));
        assert_eq!(all, expected.collect::<Vec<_>>());
    }

    fn unattached(&self) -> Vec<(VideoId, Unattached)> {
        let all = self.0.catalog.unattached_subtitles();
        all.map(|(file, why)| (file.id, why)).collect()
    }
}

fn file(number: u64) -> TranscriptId {
    TranscriptId::File(video_id(number))
}

fn attach(video: u64, file: u64) -> Command {
    Command::Transcript(TranscriptCommand::Attach {
        video: video_id(video),
        file: video_id(file),
        language: None,
    })
}

fn correct(video: u64, number: u64, expected: Option<&str>, text: Option<&str>) -> Command {
    let with = |text: Option<&str>| Correction {
        end_ms: 1000,
        text: text.map(str::to_owned),
        ..Default::default()
    };
    let (expected, new) = (expected.map(|it| with(Some(it))), with(text));
    Command::Transcript(TranscriptCommand::Correct {
        video: video_id(video),
        id: file(number),
        changes: vec![Change { expected, new }],
    })
}

#[test]
fn hi_beside_a_language_is_a_label_from_format_level_5() {
    let mut library = Library::new();
    library.upload(11, "INT.pl.hi.srt");
    library.upload(10, "INT.mov");
    library.assert_files(10, &[]);

    library.must(commands::raise_level(FormatLevel::new(5)));
    let found = library.0.catalog.transcripts(video_id(10)).remove(0);
    assert_eq!(found.language.as_deref(), Some("pl"));
    assert_eq!(found.label.as_deref(), Some("SDH"));
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 16,
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        ..ProptestConfig::default()
    })]

    #[test]
    fn each_card_gets_its_own_subtitles_in_any_order(
        order in Just(vec![10_u64, 11, 20, 21, 30]).prop_shuffle(),
    ) {
        let mut library = Library::new();
        for number in order {
            let name = if number % 10 == 0 { "C0001.MP4" } else { "c0001.en.srt" };
            library.upload_to_card(number, number / 10, 2, name);
            library.assert_files(30, &[]);
        }
        library.assert_files(10, &[(11, 0)]);
        library.assert_files(20, &[(21, 0)]);
    }
}

#[test]
fn a_file_on_a_card_goes_to_another_card_only_without_its_own_video() {
    for level in [4, 5] {
        let mut library = Library::at_level(FormatLevel::new(level));
        library.upload_to_card(10, 1, 2, "C0001.MP4");
        library.upload_to_card(11, 1, 2, "C0001.srt");
        library.upload_to_card(20, 2, 1, "C0001.MP4");

        library.assert_files(10, &[(11, 0)]);
        library.assert_files(20, &[]);

        library.upload_to_card(31, 3, 1, "C0002.srt");
        assert_eq!(library.unattached(), [(video_id(31), Unattached::NoVideo)]);
        library.upload_to_card(40, 4, 1, "C0002.MP4");
        library.assert_files(40, &[(31, 0)]);
        assert!(library.unattached().is_empty());
    }
}

#[test]
fn a_standalone_file_is_only_stored_and_waits_for_its_video() {
    let mut library = Library::new();
    library.upload(10, "INT.de.srt");
    library.trash(10);
    library.restore(10);
    let stored = library.0.catalog.video(video_id(10)).unwrap();
    assert_eq!(stored.status, Status::Kept);
    library.0.upload(11, project(2));
    library
        .0
        .apply(None, commands::rename(video_id(11), "INT.mov"))
        .unwrap();
    assert_eq!(library.unattached(), [(video_id(10), Unattached::NoVideo)]);
    library.upload(12, "int.MOV");
    let found = library
        .0
        .catalog
        .default_transcript(video_id(12), Some("de-AT"));
    assert_eq!(found.unwrap().id, file(10));
    assert_eq!(
        library.apply(commands::rename(video_id(10), "INT.mov")),
        Err(Reason::FileKindRenamed.into())
    );
}

#[test]
fn an_ambiguous_file_is_attached_only_on_request() {
    let mut library = Library::new();
    library.upload(10, "INT.mov");
    library.upload(11, "INT.mp4");
    library.upload(12, "INT.srt");
    library.upload(13, "INT.mp4.srt");
    assert_eq!(
        library.unattached(),
        [(video_id(12), Unattached::Ambiguous)]
    );
    assert!(is_denied(&library.0.by(REVIEWER, attach(10, 12))));
    library.must(attach(10, 12));
    library.trash(10);
    library.assert_files(11, &[(13, 0)]);
    library.restore(10);
    library.must(attach(10, 13));
    library.assert_files(10, &[(12, 0), (13, 0)]);
    library.assert_files(11, &[]);
}

#[test]
fn corrections_survive_a_newer_file_its_removal_and_the_trash() {
    let mut library = Library::new();
    library.upload(10, "1.srt");
    library.must(correct(1, 10, None, Some("one")));
    assert_eq!(
        library.apply(correct(1, 10, None, Some("two"))),
        Err(Reason::TranscriptChanged.into())
    );
    library.upload(11, "1.SRT");
    library.assert_files(1, &[(11, 1)]);
    // The first version is uploaded again.
    library.must(Command::Ingest(IngestCommand::Adopt(AdoptOriginal {
        video: video_id(12),
        filename: "1.srt".to_owned(),
        size_bytes: 1,
        blob: blob(10),
        intake: None,
    })));
    library.assert_files(1, &[(12, 1)]);
    let video = video_id(1);
    for (number, left) in [(12, vec![(11, 1)]), (11, vec![(10, 1)]), (10, vec![])] {
        let id = file(number);
        library.must(Command::Transcript(TranscriptCommand::Remove { video, id }));
        library.assert_files(1, &left);
        assert_eq!(library.0.catalog.trash().count() as u64, 13 - number);
    }
    library.restore(11);
    library.trash(1);
    library.restore(1);
    library.assert_files(1, &[(11, 1)]);
    let before = library.0.catalog.transcripts(video);
    library.must(correct(1, 11, Some("one"), None));
    let after = library.0.catalog.transcripts(video);
    assert_eq!(after[0].corrections, 0);
    assert_ne!(after[0].revision, before[0].revision);
}

#[test]
fn a_newer_file_keeps_its_position_and_the_older_one_can_be_attached_again() {
    let mut library = Library::new();
    for (number, name) in [(10, "1.en.srt"), (11, "1.fr.srt"), (12, "1.en.srt")] {
        library.upload(number, name);
    }
    let replaced = |library: &Library, number: u64| -> Vec<VideoId> {
        let files = library
            .0
            .catalog
            .replaced_files(video_id(1), video_id(number));
        files.iter().map(|it| it.id).collect()
    };
    library.assert_files(1, &[(12, 0), (11, 0)]);
    assert_eq!(replaced(&library, 12), [video_id(10)]);
    assert!(replaced(&library, 11).is_empty());
    library.must(attach(1, 10));
    library.assert_files(1, &[(10, 0), (11, 0)]);
    assert_eq!(replaced(&library, 10), [video_id(12)]);
}

#[test]
fn an_unattached_file_has_one_exact_reason() {
    let mut library = Library::new();
    library.must(commands::open(10, "INT.mov", 1, NODE));
    library.upload(11, "INT.srt");
    let waiting = (video_id(11), Unattached::VideoIncomplete);
    assert_eq!(library.unattached(), [waiting]);
    library.must(commands::complete(10, NODE));
    for number in 100..100 + SUBTITLE_FILES_PER_VIDEO_MAX as u64 {
        library.upload(number, &format!("INT.es-{number}.srt"));
    }
    let surplus = (video_id(163), Unattached::TooManyFiles);
    assert_eq!(library.unattached(), [surplus]);
}

#[test]
fn a_file_outlives_its_card_and_follows_its_video() {
    let mut library = Library::at_level(FormatLevel::THIRD);
    library.upload_to_card(10, 1, 2, "INT.mov");
    library.upload_to_card(11, 1, 2, "INT.srt");
    library.assert_files(10, &[]);
    library.must(commands::raise_level(FormatLevel::FOURTH));
    library.must(correct(10, 11, None, Some("one")));
    library.must(Command::Card(CardCommand::Delete { card: card_id(1) }));
    let video = video_id(10);
    library.0.users(commands::move_video(video, project(2)));
    library.assert_files(10, &[(11, 1)]);
    let moved = library.0.catalog.video(video_id(11)).unwrap();
    assert_eq!(moved.project, project(2));
    library.must(Command::DeleteVideo { video });
    assert!(library.0.catalog.original(video_id(11)).is_none());
}

#[test]
fn editors_who_cannot_share_neither_add_nor_correct_shared_subtitles() {
    let mut library = Library::new();
    library.0.users(UserCommand::ChangeProject(ChangeProject {
        project: project(1),
        editors_share: Some(false),
        ..ChangeProject::default()
    }));
    library.must(review_link(1, vec![ReviewLinkItem::Video(video_id(1))]));
    let open = commands::open(10, "1.srt", 1, NODE);
    library.0.by(RESTRICTED_EDITOR, open).unwrap();
    library.must(commands::complete(10, NODE));
    let held = (video_id(10), Unattached::NeedsApproval);
    assert_eq!(library.unattached(), [held]);
    assert!(is_denied(&library.0.by(RESTRICTED_EDITOR, attach(1, 10))));
    library.must(attach(1, 10));
    let correction = correct(1, 10, None, Some("one"));

    // A log of format level 4 can have it.
    assert_eq!(library.0.by(RESTRICTED_EDITOR, correction), Ok(Reply::Done));

    library.must(commands::raise_level(FormatLevel::FOURTH.next()));
    let revert = correct(1, 10, Some("one"), None);
    assert!(is_denied(&library.0.by(RESTRICTED_EDITOR, revert)));
}

#[test]
fn a_nearer_video_from_an_editor_who_cannot_share_takes_no_shared_subtitles() {
    let mut library = Library::at_level(FormatLevel::NEWEST);
    library.0.users(UserCommand::ChangeProject(ChangeProject {
        project: project(1),
        editors_share: Some(false),
        ..ChangeProject::default()
    }));
    library.upload(10, "INT.mov");
    library.upload_to_card(11, 1, 1, "INT.srt");
    library.must(review_link(1, vec![ReviewLinkItem::Video(video_id(10))]));
    library.assert_files(10, &[(11, 0)]);

    let add = Command::Card(CardCommand::File(AddFile {
        video: Some(video_id(12)),
        location: CardLocation {
            card: card_id(1),
            name: "A001".to_owned(),
            path: "INT.mp4".to_owned(),
            files: Some(2),
            expected: None,
        },
    }));
    for command in [commands::open(12, "INT.mp4", 1, NODE), add] {
        library.0.by(RESTRICTED_EDITOR, command).unwrap();
    }
    library.must(commands::complete(12, NODE));

    library.assert_files(10, &[(11, 0)]);
}

#[test]
fn the_speech_model_cannot_be_deleted_and_only_administrators_move_it() {
    let mut library = Library::new();
    library.upload(10, "tiny.ggml");
    let video = video_id(10);
    library.must(Command::Recognition(RecognitionCommand::SetModel {
        file: video,
    }));
    for command in [
        Command::Trash(TrashCommand::Put { video }),
        Command::DeleteVideo { video },
    ] {
        assert_eq!(library.apply(command), Err(Reason::SpeechModelInUse.into()));
    }
    for number in 1..=2 {
        library
            .0
            .users(member(number, EDITOR, AccessLevel::Manager));
    }
    let move_model = || Command::Users(commands::move_video(video, project(2)));
    let refused = library.0.by(EDITOR, move_model());
    assert_eq!(refused, Err(Reason::SpeechModelInUse.into()));

    // Neither a model nor a subtitle file is left behind in a project that no longer exists.
    let remove = || {
        Command::Users(UserCommand::RemoveProject {
            project: project(1),
        })
    };
    library.must(Command::DeleteVideo { video: video_id(1) });
    assert!(library.apply(remove()).is_err());
    assert_eq!(library.0.by(ADMIN, move_model()), Ok(Reply::Done));
    library.upload(11, "INT.srt");
    assert!(library.apply(remove()).is_err());
    let video = video_id(11);
    library.must(Command::DeleteVideo { video });
    library.must(remove());
}
