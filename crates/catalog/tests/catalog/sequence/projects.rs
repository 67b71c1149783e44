//! The packs of a sequence follow its project and that project's permissions.

use catalog::access::caller::Caller;
use catalog::access::users::{MoveVideos, UserCommand};
use catalog::sequence::command::OpenSequence;
use catalog::sequence::{Origin, SequenceCommand};
use catalog::upload::OpenUpload;
use catalog::{Command, Reply};
use protocol::id::ProjectId;
use protocol::sequence::Settings;
use testkit::commands;
use testkit::world::{upload_id, video_id};

use super::{NODE, pattern};
use crate::library::fields::studio;
use crate::model::actor;
use crate::users::{World, is_denied, project};

const REVIEWER: u64 = 2;
const EDITOR: u64 = 3;
const SHOT: u64 = 5;

/// Opens an uploaded sequence in the caller's project.
pub(crate) fn open(number: u64, settings: Settings) -> Command {
    Command::from(SequenceCommand::Open(Box::new(OpenSequence {
        video: video_id(number),
        pattern: pattern("sh010"),
        folder: "renders".to_owned(),
        origin: Origin::Uploaded,
        expected: None,
        expected_frames: None,
        settings,
        intake: None,
        compared: None,
    })))
}

pub(crate) fn open_pack(number: u64, sequence: u64) -> Command {
    Command::OpenUpload(OpenUpload {
        upload: upload_id(number),
        video: video_id(number),
        filename: "frames.tar".to_owned(),
        size_bytes: 1000,
        node: NODE,
        sequence: Some(video_id(sequence)),
        ..Default::default()
    })
}

pub(crate) fn complete_pack(number: u64) -> Command {
    commands::complete(number, NODE)
}

fn with_shot_in(number: u64) -> World {
    let mut world = studio();
    let by = Caller::Node.in_project(NODE, project(number)).by();
    let opened = world.apply(by, open(SHOT, Settings::default()));
    opened.expect("accepted");
    world
}

fn projects_of_packs(world: &World) -> Vec<ProjectId> {
    let packs = world.catalog.packs_of(video_id(SHOT));
    packs.map(|pack| pack.project).collect()
}

#[test]
fn adding_frames_needs_edit_permission_in_the_project_of_the_sequence() {
    let mut world = with_shot_in(1);
    assert!(is_denied(&world.by(REVIEWER, open_pack(10, SHOT))));
    world.by(EDITOR, open_pack(10, SHOT)).unwrap();
    assert_eq!(projects_of_packs(&world), [project(1)]);

    let mut world = with_shot_in(2);
    assert!(is_denied(&world.by(EDITOR, open_pack(10, SHOT))));
    assert!(projects_of_packs(&world).is_empty());
}

#[test]
fn packs_move_with_their_sequence_and_never_alone() {
    let mut world = with_shot_in(1);
    for command in [open_pack(10, SHOT), complete_pack(10), open_pack(11, SHOT)] {
        world.apply(None, command).unwrap();
    }
    let move_video = |number| {
        let (videos, to) = (vec![video_id(number)], project(2));
        Command::Users(UserCommand::MoveVideos(MoveVideos {
            videos,
            to,
            into: None,
        }))
    };
    assert_eq!(world.apply(None, move_video(10)), Ok(Reply::Already));
    assert_eq!(world.apply(None, move_video(SHOT)), Ok(Reply::Done));
    assert_eq!(projects_of_packs(&world), [project(2); 2]);
}

#[test]
fn frames_follow_a_moved_shot_only_for_its_editors() {
    let mut world = with_shot_in(2);
    let target = |world: &World, caller: Caller| {
        world
            .catalog
            .project_for_frames(caller, None, "renders", &pattern("sh010"))
    };
    let caller = |number| Caller::Client(actor(number, 1)).in_project(NODE, ProjectId::LIBRARY);
    assert_eq!(target(&world, Caller::Node), ProjectId::LIBRARY);

    let (videos, to) = (vec![video_id(SHOT)], project(1));
    let moved = Command::Users(UserCommand::MoveVideos(MoveVideos {
        videos,
        to,
        into: None,
    }));
    assert_eq!(world.apply(None, moved), Ok(Reply::Done));
    assert_eq!(target(&world, Caller::Node), project(1));
    assert_eq!(target(&world, caller(EDITOR)), project(1));
    assert_eq!(target(&world, caller(REVIEWER)), ProjectId::LIBRARY);

    // An upload that names the library follows the shot only into a restricted project.
    let named = |world: &World, number| {
        world
            .catalog
            .project_for_upload(caller(number), true, "renders", &pattern("sh010"))
    };
    assert_eq!(named(&world, EDITOR), Some(ProjectId::LIBRARY));
    let restrict = UserCommand::ChangeProject(catalog::access::users::ChangeProject {
        project: project(1),
        is_restricted: Some(true),
        ..Default::default()
    });
    world.apply(None, Command::Users(restrict)).unwrap();
    assert_eq!(named(&world, EDITOR), Some(project(1)));
    assert_eq!(named(&world, REVIEWER), None);

    let of_file = |folder, name| world.catalog.project_for_file(None, folder, name);
    for name in ["sh010.WAV", "sh010.cdl", "SH010_h264.mov"] {
        assert_eq!(of_file("renders", name), Some(project(1)), "{name}");
    }
    assert_eq!(of_file("renders", "sh020.wav"), None);
    assert_eq!(of_file("renders", "sh0100.mov"), None);
    assert_eq!(of_file("other", "sh010.wav"), None);
}

#[test]
fn a_new_version_follows_a_moved_shot_of_the_same_storage() {
    let mut world = studio();
    let first = commands::open_sequence(
        video_id(SHOT),
        pattern("sh010_v001"),
        "renders",
        Origin::Watched,
    );
    world.apply(None, first.into()).unwrap();
    let (videos, to) = (vec![video_id(SHOT)], project(1));
    let moved = Command::Users(UserCommand::MoveVideos(MoveVideos {
        videos,
        to,
        into: None,
    }));
    assert_eq!(world.apply(None, moved), Ok(Reply::Done));
    let target = |storage: Option<&str>, name: &str| {
        world
            .catalog
            .project_for_frames(Caller::Node, storage, "renders", &pattern(name))
    };
    assert_eq!(target(None, "sh010_v001"), project(1));
    assert_eq!(target(None, "sh010_v002"), project(1));
    assert_eq!(target(None, "sh020_v002"), ProjectId::LIBRARY);
    assert_eq!(target(Some("nas"), "sh010_v002"), ProjectId::LIBRARY);
}
