//! The folder trees of projects.

use catalog::Command;
use catalog::access::users::UserCommand;
use catalog::library::folder::{FOLDER_DEPTH_MAX, FolderCommand};
use catalog::library::in_place::{FoundFile, FoundFiles, InPlaceCommand};
use catalog::library::query::VideoQuery;
use catalog::library::trash::TrashCommand;
use catalog::rejection::Reason;
use catalog::review::ReviewCommand;
use catalog::review::version::AddVersion;
use catalog::sequence::{Origin, SequenceCommand};
use catalog::upload::card::{AddFile, CardCommand};
use protocol::format_level::FormatLevel;
use protocol::id::{FolderId, NodeId, ProjectId, StackId, UserId};
use protocol::upload::{Destination, Detect, FileState, Intake};
use testkit::world::{World, add, at_ms, card_id, complete, node, video_id};
use testkit::{commands, samples};

use crate::sequence::pattern;

const TOP: FolderId = FolderId::top(ProjectId::LIBRARY);

struct Library(World);

impl Library {
    fn new() -> Self {
        Self::at_level(FormatLevel::NEWEST)
    }

    fn at_level(level: FormatLevel) -> Self {
        let mut library = Self(World::at_level(level));
        library.apply(commands::announce(node(1)));
        library.apply(Command::InPlace(commands::mount("san", NodeId(1))));
        library
    }

    fn apply(&mut self, command: impl Into<Command>) {
        self.0
            .apply(at_ms(1000), command.into())
            .reply
            .expect("accepted");
        self.0.assert_invariants();
    }

    fn upload(&mut self, number: u64, path: &str) {
        let mut open = commands::upload(number, format!("{number}.mov"), 1, NodeId(1));
        open.intake = Some(Box::new(Intake {
            destination: Destination {
                into: None,
                path: path.to_owned(),
            },
            detect: Detect::FILE,
            ..Default::default()
        }));

        self.apply(Command::OpenUpload(open));
        complete(&mut self.0, number);
    }

    /// Uploads a file as released clients do, and then names its source folder.
    fn upload_from(&mut self, number: u64, folder: &str) {
        add(&mut self.0, number, &format!("{number}.mov"), 1000);
        complete(&mut self.0, number);
        self.apply(SequenceCommand::AddFolder {
            video: video_id(number),
            folder: folder.to_owned(),
        });
    }

    /// Every card has the name `A001`.
    fn upload_on_card(&mut self, number: u64, card: u64, path: &str) {
        let file = AddFile {
            video: Some(video_id(number)),
            location: samples::location(card_id(card), path),
        };

        add(
            &mut self.0,
            number,
            path.rsplit('/').next().expect("a name"),
            1000,
        );
        self.apply(Command::Card(CardCommand::File(file)));
        complete(&mut self.0, number);
    }

    fn find_in_place(&mut self, number: u64, path: &str) {
        let file = FoundFile {
            video: video_id(number),
            path: path.to_owned(),
            state: FileState {
                size_bytes: number,
                modified_ns: 1,
            },
        };
        let found = FoundFiles {
            folder: "san".to_owned(),
            files: vec![file],
        };
        self.apply(Command::InPlace(InPlaceCommand::Found(found)));
    }

    fn id(&self, path: &str) -> FolderId {
        self.0.catalog.folder_at_path(TOP, path).expect("a folder")
    }

    fn change(&self, path: &str, parent: &str, name: &str) -> FolderCommand {
        FolderCommand::Change {
            folder: self.id(path),
            name: Some(name.to_owned()),
            parent: Some(self.id(parent)),
        }
    }

    fn move_into(&mut self, number: u64, path: &str) {
        self.apply(create(path));
        self.apply(FolderCommand::MoveVideos {
            folder: self.id(path),
            videos: vec![video_id(number)],
        });
    }

    fn path_of(&self, number: u64) -> String {
        let video = self
            .0
            .catalog
            .video(video_id(number))
            .expect("in the library");
        self.0.catalog.folder_path(video.folder_id())
    }

    /// All paths. Camera cards end in `*`.
    fn tree(&self) -> Vec<String> {
        let catalog = &self.0.catalog;
        let mut paths: Vec<String> = catalog
            .project_folders()
            .map(|folder| {
                catalog.folder_path(folder.id) + if folder.is_camera_card { "*" } else { "" }
            })
            .collect();

        paths.sort();
        paths
    }

    fn matches(&self, text: &str) -> u64 {
        let query = VideoQuery {
            text: Some(text.to_owned()),
            ..Default::default()
        };
        self.0.catalog.page_of_videos(&query).total
    }
}

fn create(path: &str) -> FolderCommand {
    FolderCommand::Create {
        parent: TOP,
        path: path.to_owned(),
    }
}

#[test]
fn only_camera_cards_are_labelled_and_their_sidecars_create_no_folders() {
    let mut library = Library::new();
    library.upload_on_card(1, 1, "edit/cut.mov");
    library.upload_on_card(2, 1, "sony/M4ROOT/CLIP/C0001.MP4");
    library.upload_on_card(3, 1, "sony/M4ROOT/THMBNL/C0001T01.JPG");

    assert_eq!(
        library.tree(),
        [
            "A001",
            "A001/edit",
            "A001/sony*",
            "A001/sony/M4ROOT",
            "A001/sony/M4ROOT/CLIP"
        ]
    );
}

#[test]
fn later_files_follow_a_renamed_folder_but_not_a_camera_card() {
    let mut library = Library::new();
    library.upload(1, "Coast/ep01");
    library.upload_on_card(2, 1, "DCIM/a.mov");
    library.apply(create("New"));
    library.apply(library.change("Coast", "", "Shore"));
    library.apply(library.change("A001", "Shore", "Monday"));
    library.apply(library.change("New", "", "Old"));

    library.upload(3, "coast/ep02");
    library.upload_on_card(4, 2, "DCIM/a.mov");
    library.upload(5, "New");

    assert_eq!(
        [2, 3, 4, 5].map(|number| library.path_of(number)),
        ["Shore/Monday/DCIM", "Shore/ep02", "A001/DCIM", "New"]
    );
}

#[test]
fn an_in_place_item_follows_its_file_until_a_user_moves_it() {
    let mut library = Library::new();
    library.find_in_place(1, "new/a.mov");
    library.find_in_place(1, "Day 1/a.mov");
    assert_eq!(library.path_of(1), "san/Day 1");

    library.move_into(1, "Selects");
    assert_eq!(library.0.catalog.videos_below("san/Day 1").count(), 1);

    library.find_in_place(1, "Day 2/a.mov");
    assert_eq!(library.path_of(1), "Selects");
}

#[test]
fn a_new_version_joins_its_stack_and_moves_with_it() {
    let mut library = Library::new();
    library.upload(1, "Cuts");
    library.upload(2, "");

    let add = AddVersion {
        video: video_id(2),
        onto: video_id(1),
        stack: StackId::LEAST,
    };
    library.apply(Command::Review(ReviewCommand::AddVersion(add)));
    assert_eq!(library.path_of(2), "Cuts");

    library.move_into(2, "Final");
    assert_eq!(library.path_of(1), "Final");
}

#[test]
fn only_restoring_an_item_brings_its_deleted_folder_back() {
    let mut library = Library::new();
    library.upload(1, "Coast/ep01");
    library.upload(2, "Coast/ep02");
    library.apply(FolderCommand::Delete {
        folder: library.id("Coast"),
    });
    assert_eq!(library.0.catalog.trash().count(), 2);

    library.apply(Command::Trash(TrashCommand::Delete { video: video_id(1) }));
    assert!(library.tree().is_empty());

    let from_backup = library.0.catalog.clone().for_new_cluster();
    let trashed = from_backup.trashed(video_id(2)).expect("in the trash");
    assert_eq!(from_backup.project_folders().count(), 0);
    assert_eq!(
        from_backup.folder_path(trashed.video.folder_id()),
        "Coast/ep02"
    );

    library.apply(create("coast"));
    library.apply(Command::Trash(TrashCommand::Restore { video: video_id(2) }));
    assert_eq!(library.tree(), ["coast", "coast/ep02"]);
    assert_eq!(library.path_of(2), "coast/ep02");
}

#[test]
fn an_item_keeps_its_path_in_another_project() {
    let mut library = Library::new();
    let project = ProjectId::derived(at_ms(1), 1, 0);
    let user = UserId::derived(at_ms(1), 2, 0);
    library.upload(1, "Coast/ep01");

    for command in [
        commands::create_user(user, "ana", true),
        commands::create_project(project, "Harbour"),
        commands::move_video(video_id(1), project),
        commands::move_video(video_id(1), ProjectId::LIBRARY),
        UserCommand::RemoveProject { project },
    ] {
        library.apply(Command::Users(command));
        assert_eq!(library.path_of(1), "Coast/ep01");
    }
    assert_eq!(library.tree(), ["Coast", "Coast/ep01"]);
}

#[test]
fn invalid_changes_are_refused_but_an_upload_never_is() {
    let mut library = Library::new();
    let deepest = ["d"; FOLDER_DEPTH_MAX].join("/");
    library.upload(1, &format!("{deepest}/more"));
    library.apply(create("a/b"));
    assert_eq!(library.path_of(1), deepest);

    let before = library.tree();
    for (command, reason) in [
        (create("new/.."), Reason::InvalidFolderName),
        (create(&format!("new/{deepest}")), Reason::FolderTooDeep),
        (library.change("a", "", "x/y"), Reason::InvalidFolderName),
        (library.change("a", "a/b", "a"), Reason::FolderInItself),
        (library.change("d", "a", "d"), Reason::FolderTooDeep),
        (
            library.change("a/b", "", "D"),
            Reason::FolderExists("D".to_owned()),
        ),
        (FolderCommand::Delete { folder: TOP }, Reason::TopFolder),
    ] {
        let reply = library.0.apply(at_ms(1000), command.into()).reply;
        assert_eq!(reply, Err(reason.into()));
        assert_eq!(library.tree(), before);
    }
}

#[test]
fn a_search_finds_folders_and_source_folders() {
    let mut library = Library::new();
    library.upload(1, "Coast/ep02/edit");
    library.upload(2, "Coast/ep01/edit");
    library.upload_from(3, "/mnt/EP02/edit");
    assert_eq!(library.matches("ep02"), 2);

    library.apply(library.change("Coast", "", "Côte"));
    assert_eq!(library.matches("cote"), 2);
}

#[test]
fn an_upgrade_puts_items_into_the_folders_that_they_came_from() {
    let mut library = Library::at_level(FormatLevel::FOURTH);
    library.upload_on_card(1, 1, "Day 1/a.mov");
    library.find_in_place(2, "Day 2/b.mov");
    library.upload_from(3, "/mnt/Coast/ep01");
    library.upload_from(4, "/mnt/Coast/ep02/edit");
    library.upload_from(5, "");
    assert!(library.tree().is_empty());

    let jobs = library.0.catalog.jobs().count();
    library.apply(commands::raise_level(FormatLevel::FOURTH.next()));

    assert_eq!(
        [1, 2, 3, 4, 5].map(|number| library.path_of(number)),
        [
            "A001/Day 1",
            "san/Day 2",
            "Coast/ep01",
            "Coast/ep02/edit",
            ""
        ]
    );
    assert_eq!(library.0.catalog.jobs().count(), jobs);
}

#[test]
fn a_sequence_goes_to_its_destination_or_else_to_its_source() {
    let mut library = Library::new();
    let storage = "san".to_owned();
    for (number, folder, origin) in [
        (1, "ep01/v001", Origin::Uploaded),
        (2, "ep02/v001", Origin::InPlace { storage }),
        (3, "/mnt/ep03", Origin::Uploaded),
    ] {
        library.apply(commands::open_sequence(
            video_id(number),
            pattern("sh010"),
            folder,
            origin,
        ));
    }

    let mut intake = Intake::default();
    intake.destination.path.push_str("Shots");
    let mut planned = crate::model::new_shot("sh020", 4);
    planned.intake = Some(Box::new(intake));
    library.apply(SequenceCommand::Open(Box::new(planned)));

    assert_eq!(
        [1, 2, 3, 4].map(|number| library.path_of(number)),
        ["ep01/v001", "san/ep02/v001", "", "Shots"]
    );
}

#[test]
fn a_card_with_only_undecodable_raw_has_a_folder_and_outlasts_it() {
    for path in ["take.braw", "take.0001.ari"] {
        let mut library = Library::new();
        library.upload_on_card(1, 1, path);
        assert_eq!(library.tree(), ["A001*"]);

        let folder = library.id("A001");
        assert_eq!(library.0.catalog.count_below_folder(folder), 0);
        assert!(
            library
                .0
                .catalog
                .cards_below_folder(folder)
                .contains(&card_id(1))
        );

        library.apply(FolderCommand::Delete { folder });
        assert_eq!(library.path_of(1), "");
        assert!(
            library
                .0
                .catalog
                .cards_below_folder(TOP)
                .contains(&card_id(1))
        );
    }
}
