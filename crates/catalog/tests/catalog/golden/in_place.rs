//! Samples for in-place media.

use catalog::Command;
use catalog::library::in_place::{
    EqualSequences, Folder, FoundFile, FoundFiles, HashedFile, IgnoredFile, InPlace,
    InPlaceCommand, InPlaceRecord, Loss, Missing, Mount,
};
use catalog::library::relink::{Fingerprint, NewFile, NewFiles};
use catalog::library::video::Video;
use catalog::snapshot::Record;
use protocol::id::NodeId;
use protocol::upload::{Detect, FileState, Intake};
use testkit::world::{at_ms, blob, video_id};

const PATH: &str = "Day 4/A001/名.mov";

fn folder() -> String {
    "san".to_owned()
}

const fn state() -> FileState {
    FileState {
        size_bytes: 1 << 33,
        modified_ns: -300,
    }
}

pub(super) fn commands() -> Vec<Command> {
    let video = video_id(3);
    let commands = [
        InPlaceCommand::Mount(Mount {
            folder: folder(),
            node: NodeId(3),
            is_mounted: true,
        }),
        InPlaceCommand::Found(FoundFiles {
            folder: folder(),
            files: vec![FoundFile {
                video,
                path: PATH.to_owned(),
                state: state(),
            }],
        }),
        InPlaceCommand::Lost {
            folder: folder(),
            videos: vec![video],
        },
        InPlaceCommand::Render {
            videos: vec![video],
        },
        InPlaceCommand::Hashed {
            files: vec![HashedFile {
                video,
                state: state(),
                hash: blob(1),
                essence: None,
            }],
        },
        InPlaceCommand::Added(NewFiles {
            folder: folder(),
            files: vec![NewFile {
                file: FoundFile {
                    video,
                    path: PATH.to_owned(),
                    state: state(),
                },
                fingerprint: Some(Fingerprint {
                    hash: blob(1),
                    essence: blob(2),
                    essence_end: 1 << 32,
                    prefix: Some(blob(3)),
                }),
                intake: None,
            }],
        }),
        InPlaceCommand::Archived(video),
        InPlaceCommand::Ignore(IgnoredFile {
            folder: folder(),
            path: "sh010/a.####.exr".to_owned(),
            state: state(),
        }),
        InPlaceCommand::Replace(Box::new(EqualSequences {
            video,
            list: blob(1),
            upload: video_id(4),
            upload_list: blob(2),
        })),
    ];
    let commands = commands.into_iter();
    commands.map(Command::InPlace).collect()
}

pub(super) fn added_with_intake() -> Command {
    let file = NewFile {
        file: FoundFile {
            video: video_id(3),
            path: PATH.to_owned(),
            state: state(),
        },
        fingerprint: None,
        intake: Some(Box::new(Intake {
            detect: Detect::FILE,
            is_sidecar: true,
            ..Intake::default()
        })),
    };
    Command::InPlace(InPlaceCommand::Added(NewFiles {
        folder: folder(),
        files: vec![file],
    }))
}

pub(super) const fn name_of(command: &InPlaceCommand) -> &'static str {
    match command {
        InPlaceCommand::Mount(_) => "in_place_mount",
        InPlaceCommand::Found(_) => "in_place_found",
        InPlaceCommand::Lost { .. } => "in_place_lost",
        InPlaceCommand::Render { .. } => "in_place_render",
        InPlaceCommand::Hashed { .. } => "in_place_hashed",
        InPlaceCommand::Added(_) => "in_place_added",
        InPlaceCommand::Archived(_) => "in_place_archived",
        InPlaceCommand::Ignore(_) => "in_place_ignore",
        InPlaceCommand::Replace(_) => "in_place_replace",
    }
}

pub(super) fn records() -> Vec<(&'static str, Record)> {
    let nodes = [NodeId(1), NodeId(3)].into();
    let name = folder();
    let location = InPlace {
        folder: folder(),
        path: PATH.to_owned(),
        modified_ns: state().modified_ns,
        is_hashed: true,
        missing: Some(Missing {
            since: at_ms(1),
            why: Loss::Replaced,
        }),
        ..Default::default()
    };
    let video = Video {
        in_place: Some(Box::new(location)),
        shown_from: None,
        damaged_copies: Vec::new(),
        spanned: None,
        ..super::video()
    };
    let left_out = IgnoredFile {
        folder: folder(),
        path: PATH.to_owned(),
        state: state(),
    };
    let folder = InPlaceRecord::Folder(Folder { name, nodes });
    vec![
        ("folder", Record::InPlace(folder)),
        (
            "left_out",
            Record::InPlace(InPlaceRecord::IgnoredFile(left_out)),
        ),
        ("video_in_place", Record::Video(video)),
    ]
}
