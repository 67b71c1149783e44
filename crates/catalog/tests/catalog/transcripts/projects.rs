//! Tests that a video's subtitle files and versions move with it.

use catalog::library::in_place::{FoundFile, FoundFiles, InPlaceCommand};
use catalog::library::video::Video;
use catalog::review::ReviewCommand;
use catalog::review::version::AddVersion;
use protocol::id::StackId;
use protocol::upload::FileState;
use testkit::world::{at_ms, node};

use super::*;

const MANAGER: u64 = 4;

/// The videos 1 and 10 share the file 11, which is corrected for video 10.
fn two_cameras(level: FormatLevel) -> Library {
    let mut library = Library::at_level(level);
    library.upload(10, "B.mov");
    library.upload(11, "INT.srt");
    library.must(attach(1, 11));
    library.must(attach(10, 11));
    library.must(correct(10, 11, None, Some("one")));
    library
}

impl Library {
    fn move_to(&mut self, number: u64, to: u64) {
        self.0
            .users(commands::move_video(video_id(number), project(to)));
    }

    /// The only subtitle file of a video, which must be in the video's project.
    #[track_caller]
    fn own_file(&self, number: u64) -> &Video {
        let catalog = &self.0.catalog;
        let video = catalog.original(video_id(number)).expect("it exists");
        let attachments: Vec<_> = catalog.attachments(video.id).collect();
        assert_eq!(attachments.len(), 1);

        let file = catalog.original(attachments[0].file).expect("it exists");
        assert_eq!(file.project, video.project);
        file
    }

    fn corrections(&self, number: u64) -> u64 {
        self.0.catalog.transcripts(video_id(number))[0].corrections
    }
}

#[test]
fn the_old_project_cannot_delete_the_subtitles_of_a_moved_video() {
    for level in [FormatLevel::FOURTH, FormatLevel::NEWEST] {
        let mut library = two_cameras(level);
        library.move_to(10, 2);
        library.must(commands::raise_level(FormatLevel::new(5)));
        library.assert_files(1, &[(11, 0)]);

        let video = video_id(11);
        library
            .0
            .by(MANAGER, Command::DeleteVideo { video })
            .unwrap();
        assert_eq!(library.own_file(10).blob, Some(blob(11)));
        assert_eq!(library.own_file(10).copies, [NODE]);
        assert_eq!(library.corrections(10), 1);
    }
}

#[test]
fn moving_only_the_file_leaves_one_locked_copy_for_its_videos() {
    let mut library = two_cameras(FormatLevel::NEWEST);
    let locked_until = Some(at_ms(1_000_000));
    library.0.users(UserCommand::ChangeProject(ChangeProject {
        project: project(1),
        locked_until,
        ..ChangeProject::default()
    }));
    library.move_to(11, 2);
    assert_eq!(library.own_file(1), library.own_file(10));

    library.move_to(10, 2);
    assert_eq!(library.corrections(10), 1);
    assert_eq!(
        library.0.catalog.locked_until(library.own_file(10)),
        locked_until
    );
}

#[test]
fn the_copy_of_a_file_in_the_trash_can_be_restored() {
    let mut library = two_cameras(FormatLevel::NEWEST);
    library.trash(11);
    library.move_to(10, 2);
    library.assert_files(10, &[]);

    let video = library.own_file(10).id;
    library.must(Command::Trash(TrashCommand::Restore { video }));
    assert_eq!(library.corrections(10), 1);
}

#[test]
fn the_upgrade_moves_a_file_that_its_old_project_no_longer_needs() {
    let mut library = two_cameras(FormatLevel::FOURTH);
    library.trash(1);
    library.move_to(10, 2);
    library.must(Command::Trash(TrashCommand::Delete { video: video_id(1) }));

    library.must(commands::raise_level(FormatLevel::new(5)));
    assert_eq!(library.own_file(10).id, video_id(11));
    assert_eq!(library.corrections(10), 1);
    library.0.users(UserCommand::RemoveProject {
        project: project(1),
    });
}

#[test]
fn the_copy_of_an_in_place_file_takes_over_its_path() {
    let mut library = Library::at_level(FormatLevel::NEWEST);
    let video = video_id(11);
    let found = FoundFiles {
        folder: "shoot".to_owned(),
        files: vec![FoundFile {
            video,
            path: "INT.srt".to_owned(),
            state: FileState {
                size_bytes: 1,
                modified_ns: 1,
            },
        }],
    };
    library.must(commands::announce(node(1)));
    library.must(Command::InPlace(commands::mount("shoot", NODE)));
    library.must(Command::InPlace(InPlaceCommand::Found(found)));
    library.upload(10, "B.mov");
    library.must(attach(1, 11));
    library.must(attach(10, 11));

    library.move_to(10, 2);
    library.must(Command::DeleteVideo { video });
    let location = library.own_file(10).in_place.as_deref().unwrap();
    assert_eq!((location.follows, location.missing), (None, None));
}

#[test]
fn a_stack_with_a_version_in_another_project_survives_the_upgrade_and_a_move() {
    let mut library = Library::at_level(FormatLevel::SECOND);
    for (number, onto) in [(10, 1), (11, 10)] {
        library.upload(number, "cut.mov");
        library.must(Command::Review(ReviewCommand::AddVersion(AddVersion {
            video: video_id(number),
            onto: video_id(onto),
            stack: StackId::derived(at_ms(0), 1, 42),
        })));
    }
    // At this format level, a move leaves the versions in the trash behind.
    library.trash(10);
    library.trash(11);
    library.move_to(1, 2);

    for to in 3..=5 {
        library.must(commands::raise_level(FormatLevel::new(to)));
    }
    library.move_to(1, 1);
    library.restore(10);
    library.restore(11);
    assert_eq!(
        library.0.catalog.versions(video_id(1)),
        [1, 10, 11].map(video_id)
    );
}
