//! Sidecar files pair with their media by source folder, in any order of arrival.

use catalog::Command;
use catalog::access::users::{ChangeProject, MoveVideos, UserCommand};
use catalog::editing::grade::SetGrade;
use catalog::library::folder::FolderCommand;
use catalog::library::trash::TrashCommand;
use catalog::library::video::Video;
use catalog::rejection::Reason;
use catalog::sequence::Origin;
use catalog::upload::card::{AddFile, CardCommand};
use catalog::upload::sidecar::{
    Comparison, Grading, Pairing, Problem, SidecarCommand, Verification,
};
use protocol::format_level::FormatLevel;
use protocol::grade::Cdl;
use protocol::id::{FolderId, NodeId, ProjectId};
use protocol::sequence::name::Pattern;
use protocol::upload::{Detect, Intake};
use testkit::world::{World, at_ms, blob, card_id, node, upload_id, video_id};
use testkit::{commands, samples};

use crate::users::{create, project};

struct Library(World);

/// Opens the upload of the file at `path` on the client.
pub(crate) fn open(number: u64, path: &str, detect: Detect) -> Command {
    let (folder, name) = path.rsplit_once('/').unwrap_or(("", path));
    let mut upload = commands::upload(number, name, 1000, NodeId(1));
    upload.intake = Some(Box::new(Intake {
        source_folder: folder.to_owned(),
        detect,
        is_sidecar: matches!(name.rsplit_once('.'), Some((_, "cc" | "cdl" | "mhl")))
            || folder.ends_with("/AUDIO"),
        ..Intake::default()
    }));
    Command::OpenUpload(upload)
}

/// The record of a video with a grade file and a mismatch.
pub(crate) fn sample() -> Pairing {
    let mut library = Library::new();
    library.add(1, "/a/a.mov");
    library.add(2, "/a/a.cdl");
    library.add(3, "/a/a.mhl");
    library.read_grades();
    library.apply(SidecarCommand::Verify(vec![video_id(1)]).into());
    library.apply(library.report(1, Comparison::Mismatch));
    *library.video(1).pairing.clone().expect("paired")
}

/// The grade in the file with this number.
fn grade(number: u64) -> Cdl {
    Cdl {
        saturation: format!("0.{number}").parse().expect("a number"),
        ..Cdl::IDENTITY
    }
}

impl Library {
    fn new() -> Self {
        let mut library = Self(World::at_level(FormatLevel::NEWEST));
        library.apply(commands::announce(node(1)));
        library
    }

    fn apply(&mut self, command: Command) {
        self.0.apply(at_ms(1000), command).reply.expect("accepted");
        self.0.assert_invariants();
    }

    fn add(&mut self, number: u64, path: &str) {
        self.add_with(number, path, Detect::ALL);
    }

    fn add_with(&mut self, number: u64, path: &str, detect: Detect) {
        let (folder, name) = path.rsplit_once('/').expect("a folder");
        if name.contains(".1001.") {
            let (pattern, _) = Pattern::of(name).expect("a frame");
            let shot = commands::open_sequence(video_id(number), pattern, folder, Origin::Uploaded);
            self.apply(Command::Sequence(shot));
        } else {
            self.apply(open(number, path, detect));
            self.apply(commands::complete(number, NodeId(1)));
        }
    }

    fn video(&self, number: u64) -> &Video {
        self.0.catalog.video(video_id(number)).expect("exists")
    }

    fn warnings(&self, number: u64) -> String {
        self.0.catalog.sidecar_warnings(self.video(number)).concat()
    }

    fn read_grades(&mut self) {
        let tasks: Vec<_> = self.0.catalog.due_grades().collect();
        for task in tasks {
            let file = task.file.expect("a grade file").id;
            let number = (1..10)
                .find(|number| video_id(*number) == file)
                .expect("known");
            let report = Grading {
                video: task.video,
                revision: task.revision,
                found: Some((file, grade(number))),
                problem: None,
            };
            self.apply(SidecarCommand::Graded(Box::new(report)).into());
        }
    }

    fn report(&self, number: u64, comparison: Comparison) -> Command {
        let task = self.0.catalog.checksum_task(video_id(number)).expect("due");
        let problem = Problem::new(task.own[0].lists[0].id, "the md5 differs");
        let report = Verification {
            file: task.file,
            revision: task.revision,
            blob: task.blob,
            comparison,
            problem: (comparison == Comparison::Mismatch).then_some(problem),
        };
        SidecarCommand::Verified(vec![report]).into()
    }
}

/// Adds the files, numbered from 1, in each rotation of their order and of its reverse.
fn in_many_orders(paths: &[&str], check: fn(&Library)) {
    let mut files: Vec<(u64, &str)> = (1..).zip(paths.iter().copied()).collect();
    for round in 0..2 * files.len() {
        files.rotate_left(1);
        if round == files.len() {
            files.reverse();
        }

        let mut library = Library::new();
        for (number, path) in &files {
            library.add(*number, path);
            library.read_grades();
        }
        check(&library);
    }
}

#[test]
fn each_shot_gets_the_grade_from_its_own_folder() {
    let paths = [
        "/ep01/sh010/v001/sh010_comp_v001.1001.exr",
        "/ep02/sh010/v001/sh010_comp_v001.1001.exr",
        "/ep01/sh010/v001/sh010_comp_v001.1001.jpg",
        "/ep01/sh010/sh010.mov",
        "/ep01/sh010/sh010.cdl",
        "/ep02/sh010/v001/sh010.cdl",
        "/ep02/sh010/sh010_comp.cc",
    ];
    in_many_orders(&paths, |library| {
        let found = [1, 2, 3, 4].map(|number| library.video(number).grade());
        assert_eq!(
            found,
            [Some(grade(5)), Some(grade(7)), None, Some(grade(5))]
        );
    });
}

#[test]
fn a_grade_file_never_overrides_a_user() {
    for chosen in [Some(grade(9)), None] {
        let mut library = Library::new();
        library.add(1, "/a/a.mov");
        library.add(2, "/a/a.cc");
        library.read_grades();
        library.apply(
            SetGrade {
                video: video_id(1),
                grade: chosen,
            }
            .into(),
        );

        library.add(3, "/a/a.cdl");
        library.read_grades();
        assert_eq!(library.video(1).grade(), chosen);
        assert_eq!(
            library.warnings(1).contains("another grade"),
            chosen.is_some()
        );
    }
}

#[test]
fn uploading_an_earlier_grade_file_again_reverts_the_grade() {
    let mut library = Library::new();
    library.add(1, "/a/a.mov");

    for (number, content, current) in [(2, 2, 2), (3, 3, 3), (4, 2, 4), (5, 2, 4)] {
        library.apply(open(number, "/a/a.cdl", Detect::ALL));
        library.apply(commands::complete_upload(
            upload_id(number),
            blob(content),
            NodeId(1),
        ));
        library.read_grades();
        assert_eq!(library.video(1).grade(), Some(grade(current)));
    }
}

#[test]
fn subtitles_attach_to_the_video_from_their_own_folder() {
    let paths = [
        "/ep01/cut.mov",
        "/ep01/cut.srt",
        "/ep02/cut.mov",
        "/ep02/cut.srt",
    ];
    in_many_orders(&paths, |library| {
        for number in [1, 3] {
            let attached = library.0.catalog.attachments(video_id(number));
            let files: Vec<_> = attached.map(|attachment| attachment.file).collect();
            assert_eq!(files, [video_id(number + 1)]);
        }
    });
}

#[test]
fn nothing_pairs_without_detection() {
    let mut library = Library::new();
    for (number, path) in (1..).zip(["/a/a.srt", "/a/a.cdl", "/a/a.mhl", "/a/a.mov"]) {
        library.add_with(number, path, Detect::NONE);
    }

    assert_eq!(library.video(4).pairing, None);
    assert_eq!(library.0.catalog.attachments(video_id(4)).count(), 0);
}

#[test]
fn a_late_checksum_file_flags_a_file_until_it_is_deleted() {
    let mut library = Library::new();
    library.add(1, "/a/CLIP/a.mov");
    library.add(2, "/ab/CLIP/a.mov");
    library.add(3, "/a/ascmhl/0001.mhl");
    assert!(library.0.catalog.awaits_checksum(library.video(3)));
    let below = library.0.catalog.checksum_task(video_id(3)).unwrap().below;
    let files: Vec<_> = below.iter().map(|coverage| coverage.file).collect();
    assert_eq!(files, [video_id(1)]);

    library.apply(SidecarCommand::Verify(files.clone()).into());
    let outdated = library.report(1, Comparison::Intact);
    library.apply(SidecarCommand::Verify(files).into());
    library.apply(outdated);
    assert!(library.0.catalog.awaits_checksum(library.video(1)));

    library.apply(library.report(1, Comparison::Mismatch));
    assert!(!library.0.catalog.awaits_checksum(library.video(1)));
    assert!(library.0.catalog.fails_checksum(video_id(1)));
    assert!(library.warnings(1).contains("checksum file"));

    library.apply(Command::Trash(TrashCommand::Put { video: video_id(3) }));
    assert_eq!(library.warnings(1), "");
}

#[test]
fn a_checksum_file_does_not_cover_the_next_card_at_its_mount_point() {
    let mut library = Library::new();
    for (number, card, name) in [(1, 1, "a.mhl"), (2, 1, "a.mov"), (3, 2, "a.mov")] {
        library.apply(open(
            number,
            &format!("/Volumes/Untitled/{name}"),
            Detect::ALL,
        ));
        let file = AddFile {
            video: Some(video_id(number)),
            location: samples::location(card_id(card), name),
        };
        library.apply(Command::Card(CardCommand::File(file)));
        library.apply(commands::complete(number, NodeId(1)));
    }

    let is_due = [2, 3].map(|number| library.0.catalog.checksum_task(video_id(number)).is_some());
    assert_eq!(is_due, [true, false]);
}

#[test]
fn a_deleted_folder_takes_its_sidecar_files_to_the_trash_except_attached_subtitles() {
    let mut library = Library::new();
    for (number, path) in (1..).zip(["a/a.mov", "a/a.cdl", "a/a.mhl", "a/a.srt"]) {
        library.add(number, path);
    }
    let folder = library.video(1).folder_id();

    library.apply(FolderCommand::Delete { folder }.into());
    let is_trashed =
        [1, 2, 3, 4].map(|number| library.0.catalog.trashed(video_id(number)).is_some());
    assert_eq!(is_trashed, [true, true, true, false]);

    library.apply(Command::Trash(TrashCommand::Restore { video: video_id(2) }));
    assert!(library.video(2).is_sidecar());
    assert_eq!(library.video(2).folder_id(), folder);
}

#[test]
fn sidecar_files_move_with_their_last_video_and_end_with_an_unlocked_project() {
    let mut library = Library::new();
    for (number, path) in (1..).zip(["/a/a.mov", "/a/b.mov", "/a/a.cdl", "/a/day.mhl"]) {
        library.add(number, path);
    }
    let project = project(1);
    library.apply(Command::Users(create(0, true)));
    library.apply(Command::Users(commands::create_project(project, "Harbour")));

    for (number, expected) in [(1, [true, false]), (2, [true, true])] {
        let video = video_id(number);
        library.apply(Command::Users(commands::move_video(video, project)));
        assert_eq!(
            [3, 4].map(|file| library.video(file).project == project),
            expected
        );
        library.apply(Command::DeleteVideo { video });
    }

    library.apply(Command::Users(UserCommand::ChangeProject(ChangeProject {
        project,
        locked_until: Some(at_ms(2000)),
        ..ChangeProject::default()
    })));
    for (now_ms, files_left) in [(1000, 2), (3000, 0)] {
        let remove = Command::Users(UserCommand::RemoveProject { project });
        let reply = library.0.apply(at_ms(now_ms), remove).reply;
        assert_eq!(reply.is_ok(), files_left == 0, "{reply:?}");
        assert_eq!(library.0.catalog.videos().count(), files_left);
        library.0.assert_invariants();
    }
}

#[test]
fn a_move_into_a_folder_of_another_project_creates_no_other_folder() {
    let mut library = Library::new();
    library.add(1, "Coast/a.mov");
    library.add(2, "Coast/a.cdl");
    let to = project(1);
    library.apply(Command::Users(create(0, true)));
    library.apply(Command::Users(commands::create_project(to, "Harbour")));
    let move_into = |folder| {
        Command::Users(UserCommand::MoveVideos(MoveVideos {
            videos: vec![video_id(1)],
            to,
            into: Some(folder),
        }))
    };

    let foreign = FolderId::top(ProjectId::LIBRARY);
    let reply = library.0.apply(at_ms(1000), move_into(foreign)).reply;
    assert_eq!(reply, Err(Reason::NoFolder(foreign).into()));

    let top = FolderId::top(to);
    library.apply(move_into(top));
    assert_eq!(
        [1, 2].map(|number| library.video(number).folder_id()),
        [top; 2]
    );
    assert_eq!(library.0.catalog.subfolders(top).count(), 0);
}

#[test]
fn unjoined_p2_audio_follows_its_video_and_is_never_purged_with_a_project() {
    let mut library = Library::new();
    for (number, path) in (1..).zip(["VIDEO/0001AB", "AUDIO/0001AB00", "AUDIO/0002CD00"]) {
        library.add(number, &format!("/a/CONTENTS/{path}.MXF"));
    }
    let project = project(1);
    library.apply(Command::Users(create(0, true)));
    library.apply(Command::Users(commands::create_project(project, "Harbour")));

    library.apply(Command::Users(commands::move_video(video_id(1), project)));
    assert_eq!(
        [2, 3].map(|number| library.video(number).project),
        [project, ProjectId::LIBRARY]
    );

    library.apply(Command::Users(commands::move_video(video_id(3), project)));
    library.apply(Command::DeleteVideo { video: video_id(1) });
    assert!(library.0.catalog.trashed(video_id(2)).is_some());

    let remove = Command::Users(UserCommand::RemoveProject { project });
    let reply = library.0.apply(at_ms(1000), remove).reply;
    assert_eq!(reply, Err(Reason::ProjectHasSidecars(video_id(3)).into()));
}
