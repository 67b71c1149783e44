//! Samples for format level 5: the folders of projects.

use catalog::Command;
use catalog::access::users::MoveVideos;
use catalog::library::folder::{Folder, FolderCommand};
use catalog::library::video::Video;
use catalog::shared::Shared;
use catalog::snapshot::Record;
use protocol::id::{FolderId, ProjectId};
use protocol::upload::Destination;
use testkit::golden::Golden;
use testkit::world::{at_ms, video_id};

pub(crate) const fn name_of(command: &FolderCommand) -> &'static str {
    match command {
        FolderCommand::Create { .. } => "folder_create",
        FolderCommand::Change { .. } => "folder_change",
        FolderCommand::Delete { .. } => "folder_delete",
        FolderCommand::MoveVideos { .. } => "folder_move_videos",
    }
}

pub(crate) fn commands() -> [Command; 4] {
    let (folder, parent) = (folder_id(1), folder_id(2));

    [
        FolderCommand::Create {
            parent,
            path: "Day 1/名".to_owned(),
        },
        FolderCommand::Change {
            folder,
            name: Some("名".to_owned()),
            parent: Some(parent),
        },
        FolderCommand::Delete { folder },
        FolderCommand::MoveVideos {
            folder,
            videos: vec![video_id(1)],
        },
    ]
    .map(Command::Folder)
}

pub(crate) fn check_records(golden: &mut Golden) {
    let folder = Folder {
        id: folder_id(1),
        project: ProjectId::LIBRARY,
        parent: folder_id(2),
        name: "名".to_owned(),
        is_camera_card: true,
        is_deleted: false,
    };
    let video = Video {
        folder: Some(folder_id(1)),
        destination: Some(Shared::new(Destination {
            into: Some(folder_id(2)),
            path: "Day 1".to_owned(),
        })),
        ..Default::default()
    };

    let moved = MoveVideos {
        videos: vec![video_id(1)],
        to: ProjectId::LIBRARY,
        into: Some(folder_id(1)),
    };

    golden.check("move_videos_into_folder", &moved);
    golden.check("record_project_folder", &Record::Folder(folder));
    golden.check("record_video_in_folder", &Record::Video(video));
}

pub(crate) fn folder_id(number: u64) -> FolderId {
    FolderId::derived(at_ms(1), number, 0)
}
