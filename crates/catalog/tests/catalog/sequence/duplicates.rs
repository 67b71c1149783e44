//! A shot that arrives in two ways becomes one item.

use catalog::library::in_place::{EqualSequences, InPlaceCommand};
use catalog::library::trash::TrashCommand;
use catalog::sequence::command::OpenSequence;
use catalog::sequence::{Origin, SequenceCommand};
use catalog::upload::duplicate::Incoming;
use catalog::{Command, Reply};
use protocol::format_level::FormatLevel;
use protocol::id::VideoId;
use protocol::sequence::Settings;
use protocol::upload::{Destination, Detect, Intake};
use testkit::commands;
use testkit::world::video_id;

use super::{NODE, Shot, pattern};

fn open(number: u64, folder: &str, name: &str, origin: Origin) -> OpenSequence {
    let intake = Intake {
        source_folder: folder.to_owned(),
        destination: Destination {
            into: None,
            path: folder.trim_start_matches("/mnt/").to_owned(),
        },
        detect: Detect::ALL,
        ..Intake::default()
    };

    OpenSequence {
        video: video_id(number),
        pattern: pattern(name),
        folder: folder.to_owned(),
        origin,
        expected: None,
        expected_frames: None,
        settings: Settings::default(),
        intake: Some(Box::new(intake)),
        compared: None,
    }
}

impl Shot {
    /// Has the versions 1 to 3 in place, as 11 to 13, and the `uploaded` ones, as 21 and so on.
    fn with_versions(level: u8, uploaded: &[u64]) -> Self {
        let mut shot = Self::new();
        for to in 4..=level {
            shot.must(commands::raise_level(FormatLevel::new(to)));
        }
        shot.must(Command::InPlace(commands::mount("san", NODE)));

        for version in 1..=3 {
            let storage = "san".to_owned();
            shot.add_version(10, version, "sh020", Origin::InPlace { storage });
        }
        for &version in uploaded {
            shot.add_version(20, version, "/mnt/san/sh020", Origin::Uploaded);
        }
        shot
    }

    fn add_version(&mut self, base: u64, version: u64, folder: &str, origin: Origin) {
        let name = format!("sh020_v00{version}");
        let command = open(base + version, folder, &name, origin);
        (self.id, self.list.pattern) = (command.video, pattern(&name));
        self.list.frames.clear();

        self.must(SequenceCommand::Open(Box::new(command)));
        self.write([1001]);
        self.settle();
    }

    fn replace(&mut self, version: u64) {
        let (video, upload) = (video_id(10 + version), video_id(20 + version));
        let list_of = |id| {
            let list = self.world.catalog.video(id).and_then(|video| video.blob);
            list.expect("it has frames")
        };
        let equal = EqualSequences {
            video,
            list: list_of(video),
            upload,
            upload_list: list_of(upload),
        };
        self.must(Command::InPlace(InPlaceCommand::Replace(Box::new(equal))));
    }

    #[track_caller]
    fn check_stack(&self, expected: &[u64]) {
        let expected: Vec<VideoId> = expected.iter().copied().map(video_id).collect();
        assert_eq!(self.world.catalog.versions(expected[0]), expected);
    }
}

#[test]
fn uploaded_versions_replace_those_in_place_in_any_order() {
    for (uploaded, order, expected) in [
        (&[1, 2, 3][..], &[1, 2, 3][..], &[21, 22, 23][..]),
        (&[1, 2, 3], &[3, 1, 2], &[21, 22, 23]),
        (&[2], &[2], &[11, 22, 13]),
        (&[1, 3, 4], &[3, 1], &[21, 12, 23, 24]),
    ] {
        let mut shot = Shot::with_versions(6, uploaded);
        for &version in order {
            shot.replace(version);
        }
        shot.check_stack(expected);
    }
}

#[test]
fn a_replaced_version_can_be_restored() {
    let mut shot = Shot::with_versions(6, &[2]);
    shot.replace(2);

    let video = video_id(12);
    shot.must(Command::Trash(TrashCommand::Restore { video }));
    shot.check_stack(&[11, 12, 22, 13]);
}

#[test]
fn versions_stay_below_format_level_6() {
    let mut shot = Shot::with_versions(5, &[1, 2]);
    shot.replace(1);
    shot.check_stack(&[11, 12, 13]);
}

#[test]
fn a_watched_shot_is_created_only_after_it_was_compared_with_the_similar_ones() {
    for (folder, compared, is_created) in [
        ("/mnt/b/ep1/sh030", None, false),
        ("/mnt/b/ep1/sh030", Some(video_id(30)), true),
        ("/mnt/b/ep2/sh030", None, true),
        ("/mnt/a/old/ep1/sh030", None, true),
    ] {
        let mut shot = Shot::with_versions(6, &[]);
        let first = open(30, "/mnt/a/ep1/sh030", "sh030", Origin::Watched);
        shot.must(SequenceCommand::Open(Box::new(first)));

        let second = OpenSequence {
            compared: Some(compared.into_iter().collect()),
            ..open(31, folder, "sh030", Origin::Watched)
        };
        let reply = shot.must(SequenceCommand::Open(Box::new(second)));
        assert_eq!(reply != Reply::Already, is_created, "{folder}");
    }
}

#[test]
fn a_shot_has_the_same_path_in_a_watch_folder_and_on_external_storage() {
    for (path, is_similar) in [("ep1/sh030", true), ("ep2/sh030", false)] {
        let watched = open(30, "/mnt/a/ep1/sh030", "sh030", Origin::Watched);
        let storage = "san".to_owned();
        let in_place = open(31, path, "sh030", Origin::InPlace { storage });
        let filename = watched.pattern.to_string();
        let similar_to = |first: OpenSequence, in_place, intake: &Intake| {
            let (mut shot, video) = (Shot::with_versions(6, &[]), first.video);
            shot.must(SequenceCommand::Open(Box::new(first)));

            let project = shot.world.catalog.video(video).unwrap().project;
            let incoming = Incoming {
                in_place,
                ..Incoming::shot(project, &filename, intake)
            };
            shot.world.catalog.similar_sequences(&incoming) == [video]
        };
        let without_source = Intake {
            detect: Detect::ALL,
            ..Intake::default()
        };

        let intake = watched.intake.clone().unwrap();
        let frames = format!("{path}/{filename}");
        assert_eq!(
            similar_to(watched, Some(("san", frames.as_str())), &without_source),
            is_similar
        );

        let in_place = OpenSequence {
            intake: Some(Box::new(without_source)),
            ..in_place
        };
        assert_eq!(similar_to(in_place, None, &intake), is_similar);
    }
}
