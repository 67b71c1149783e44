//! Sequences on external storage, whose frames can disappear.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::library::trash::TrashCommand;
use catalog::sequence::{Origin, SequenceCommand};
use protocol::id::ProjectId;
use protocol::media::FrameRate;
use protocol::sequence::Settings;
use protocol::sequence::list::Location;
use testkit::commands;

use super::{NODE, Shot, pattern};
use crate::users::project;

pub(super) fn in_place() -> Shot {
    let mut shot = Shot::new();
    let storage = "farm".to_owned();
    shot.must(Command::InPlace(commands::mount(storage.clone(), NODE)));
    shot.open(2, "sh020", Origin::InPlace { storage }, None);
    shot.write(1001..=1096);
    shot.settle();
    shot
}

#[test]
fn a_piece_is_not_rendered_while_one_of_its_frames_is_gone() {
    let mut shot = in_place();
    let mut new = shot.list.clone();
    new.frames[30].location = Location::Gone;
    let command = shot.list_command(new, Vec::new());
    shot.must(command);
    shot.write([1040]);
    assert_eq!(shot.video().building, None);
    let faster = Settings {
        frame_rate: FrameRate::new(25, 1),
        ..Settings::default()
    };
    shot.set(faster).unwrap_err();
    shot.write([1031]);
    assert_eq!(shot.queued_pieces(), [1]);
}

#[test]
fn a_moved_folder_renders_nothing() {
    let mut shot = in_place();
    for folder in [None, Some("archive".to_owned())] {
        let video = shot.id;
        shot.must(SequenceCommand::Locate { video, folder });
    }
    let found = shot
        .world
        .catalog
        .sequence_in_place("farm", "archive", &pattern("sh020"));
    assert_eq!(found.map(|it| (it.id, it.building)), Some((shot.id, None)));
}

#[test]
fn scans_ignore_a_deleted_sequence_until_it_is_restored() {
    let mut shot = in_place();
    let video = shot.id;
    let ignored = |shot: &Shot| {
        let state = shot
            .world
            .catalog
            .ignored_sequence("farm", "renders", &pattern("sh020"));
        state.map(|it| it.size_bytes)
    };
    shot.must(Command::Trash(TrashCommand::Put { video }));
    assert_eq!(ignored(&shot), Some(96_000));
    shot.must(Command::Trash(TrashCommand::Restore { video }));
    assert_eq!(ignored(&shot), None);
}

#[test]
fn a_shot_in_the_trash_keeps_its_frames_in_its_project() {
    let mut shot = in_place();
    let storage = "farm".to_owned();
    shot.open(3, "sh030_v001", Origin::InPlace { storage }, None);
    shot.write([1001]);
    shot.settle();
    let video = shot.id;
    shot.must(Command::Trash(TrashCommand::Put { video }));
    // The storage's own project is another one than that of the shot.
    let caller = Caller::Node.in_project(NODE, project(1));
    let target = |storage: &str, name: &str| {
        shot.world
            .catalog
            .project_for_frames(caller, Some(storage), "renders", &pattern(name))
    };
    assert_eq!(target("farm", "sh030_v001"), ProjectId::LIBRARY);
    assert_eq!(target("farm", "sh030_v002"), ProjectId::LIBRARY);
    assert_eq!(target("farm", "sh040_v001"), project(1));
    assert_eq!(target("nas", "sh030_v001"), project(1));
}
