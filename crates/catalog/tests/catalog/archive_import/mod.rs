//! Importing the files of an archive into a new catalogue.

mod missed_changes;

use catalog::access::users::{ChangeProject, MoveVideos, UserCommand};
use catalog::archive::import::{ImportFiles, Skip};
use catalog::archive::policy::{Policy, PolicyCommand};
use catalog::archive::{ArchiveCommand, Details, Mount, Tier};
use catalog::deletion::{DeletionCommand, Resume};
use catalog::library::trash::TrashCommand;
use catalog::{Command, Reply};
use protocol::archive_index::{
    CardInfo, FileInfo, FolderInfo, LibraryFolder, OwnerInfo, SequenceInfo,
};
use protocol::format_level::FormatLevel;
use protocol::grade::Cdl;
use protocol::id::{NodeId, ProjectId, UserId};
use protocol::sequence::NumberRange;
use testkit::commands;
use testkit::world::{World, at_ms, blob, card_id, node, video_id};

pub(crate) fn file(number: u64, path: &str) -> FileInfo {
    FileInfo {
        path: path.to_owned(),
        number: 1,
        size_bytes: 100,
        blake3: blob(number),
        xxh64: "44bc2cf5ad770999".to_owned(),
        video: video_id(number),
        filename: path.to_owned(),
        uploaded_at: at_ms(1),
        card_path: Some(path.to_owned()),
        ..Default::default()
    }
}

/// A card with a video, a document and an empty file.
pub(crate) fn card() -> ImportFiles {
    ImportFiles {
        archive: "nas".to_owned(),
        folder: FolderInfo {
            base: "Spring/A001".to_owned(),
            number: 2,
            project: project(),
            project_name: "Spring".to_owned(),
            is_restricted: true,
            locked_until: Some(at_ms(5)),
            owner: OwnerInfo::Card(CardInfo {
                id: card_id(1),
                name: "A001".to_owned(),
                files: Some(3),
            }),
        },
        recorded_at: at_ms(2),
        files: vec![file(1, "a.mov"), file(2, "a.txt")],
        empty: vec!["empty".to_owned()],
        requested_by: None,
    }
}

fn project() -> ProjectId {
    ProjectId::from_uuid(*video_id(77).as_uuid())
}

fn apply(world: &mut World, command: Command) -> Reply {
    let reply = world.apply(at_ms(1000), command).reply.expect("accepted");
    world.assert_invariants();
    reply
}

fn import(world: &mut World, request: &ImportFiles) -> Reply {
    let command = ArchiveCommand::Import(Box::new(request.clone()));
    apply(world, Command::Archive(command))
}

fn cluster() -> World {
    cluster_at(FormatLevel::NEWEST)
}

fn cluster_at(level: FormatLevel) -> World {
    let mut world = World::at_level(level);
    apply(&mut world, commands::announce(node(1)));
    let mount = ArchiveCommand::Mount(Mount {
        archive: "nas".to_owned(),
        node: NodeId(1),
        details: Some(Details::default()),
    });
    apply(&mut world, Command::Archive(mount));
    world
}

#[test]
fn a_card_is_imported_once_and_stays_in_the_archive() {
    let mut world = cluster();
    assert_eq!(import(&mut world, &card()), Reply::Done);
    let all = &world.catalog;
    let video = all.video(video_id(1)).unwrap();
    assert_eq!(
        (video.tier(), video.project),
        (Tier::Archived, ProjectId::LIBRARY)
    );
    let copy = video.archive_copies().next().unwrap();
    assert_eq!(all.archive_key(copy).unwrap(), "Spring/A001-2/a.mov");
    assert_eq!(copy.verified_at, Some(at_ms(2)));
    assert_eq!(all.jobs_of_video(video.id).count(), 1);
    assert!(all.video(video_id(2)).unwrap().is_document());
    assert!(all.card(card_id(1)).unwrap().empty.contains("empty"));

    apply(
        &mut world,
        Command::Trash(TrashCommand::Put { video: video_id(1) }),
    );
    assert_eq!(import(&mut world, &card()), Reply::Already);
}

#[test]
fn a_held_upload_is_imported_as_held() {
    let (mut world, mut request, video) = (cluster(), card(), video_id(1));
    request.files[0].is_held = true;
    import(&mut world, &request);
    let all = &world.catalog;
    assert!(all.is_held_upload(video));
    assert_eq!(all.files_of_card(card_id(1)).count(), 1);
    assert_eq!(all.import_warning(&request, None, &request.files[0]), None);
    assert_eq!(import(&mut world, &request), Reply::Already);

    apply(&mut world, Command::Trash(TrashCommand::Restore { video }));
    let all = &world.catalog;
    assert_eq!(all.files_of_card(card_id(1)).count(), 2);
    let copy = all.video(video).unwrap().archive_copies().next().unwrap();
    assert!(all.outdated_folder(copy.folder).is_some());
}

#[test]
fn a_restricted_project_is_not_merged_with_another_of_its_name() {
    let mut world = cluster();
    let other = ProjectId::from_uuid(*video_id(78).as_uuid());
    let admin = commands::create_user(UserId::from_uuid(*other.as_uuid()), "ana", true);
    apply(&mut world, Command::Users(admin));
    apply(
        &mut world,
        Command::Users(commands::create_project(other, "Spring")),
    );
    import(&mut world, &card());
    let imported = world.catalog.project(project()).unwrap();
    assert_eq!(
        (imported.name.as_str(), imported.is_restricted),
        ("Spring (imported)", true)
    );
    assert_eq!(world.catalog.video(video_id(1)).unwrap().project, project());
}

#[test]
fn a_project_that_an_import_restricts_keeps_its_backup_from_format_level_7() {
    for (level, expected) in [(FormatLevel::FIFTH.next(), 0), (FormatLevel::NEWEST, 1)] {
        let mut world = cluster_at(level);
        let admin = commands::create_user(UserId::from_uuid(*video_id(78).as_uuid()), "ana", true);
        apply(&mut world, Command::Users(admin));
        let backup = PolicyCommand::Put(Box::new(Policy {
            name: "Backup".to_owned(),
            archive: "nas".to_owned(),
            keep_local: true,
            ..Default::default()
        }));
        apply(&mut world, Command::Policy(backup));

        import(&mut world, &card());
        let policies = world.catalog.active_storage_policies();
        let own = policies.filter(|policy| policy.project == Some(project()));
        assert_eq!(own.count(), expected);
    }
}

#[test]
fn invalid_and_conflicting_entries_are_skipped() {
    let (mut world, mut request) = (cluster_at(FormatLevel::FOURTH), card());
    import(&mut world, &request);
    let mut replaced = file(4, "a.txt");
    replaced.number = 2;
    let mut other_contents = file(1, "b.mov");
    other_contents.blake3 = blob(9);
    request.files = vec![
        file(3, "../a.mov"),
        file(5, "A.MOV"),
        replaced,
        other_contents,
    ];
    let expected = [Skip::Invalid, Skip::Known, Skip::Conflict, Skip::Conflict];
    assert_eq!(
        world.catalog.check_import(None, &request),
        expected.map(Err)
    );
    assert_eq!(import(&mut world, &request), Reply::Already);
    request.folder.base = ".reelmesh/chunks".to_owned();
    assert_eq!(
        world.catalog.check_import(None, &request),
        [Err(Skip::Invalid); 4]
    );
}

#[test]
fn the_packs_of_a_sequence_are_restored_for_indexing() {
    let (mut world, mut request) = (cluster(), card());
    let (first, last) = (1, 9);
    let range = NumberRange { first, last };
    let grade = Cdl::parse(None, Some("0.5")).ok();
    request.folder.owner = OwnerInfo::Sequence(SequenceInfo {
        id: video_id(9),
        prefix: "sh010.".to_owned(),
        padding: 4,
        suffix: ".exr".to_owned(),
        expected: Some(range),
        expected_frames: Some("1-9x2".to_owned()),
        grade,
        source: Some(("/ep01/sh010".to_owned(), vec![range])),
        ..Default::default()
    });
    (request.files[0].pack, request.files[1].pack) = (Some(7), Some(3));
    import(&mut world, &request);
    let packs = world.catalog.pending_packs_of(video_id(9));
    let packs: Vec<_> = packs.map(|it| (it.id, it.tier())).collect();
    assert_eq!(packs, [2, 1].map(|it| (video_id(it), Tier::Restoring)));
    let video = world.catalog.video(video_id(9)).unwrap();
    let sequence = video.sequence().unwrap();
    assert_eq!(video.grade(), grade);
    assert_eq!(sequence.expected_set().unwrap().to_string(), "1-9x2");
    assert_eq!(sequence.source_folder().unwrap().folder, "/ep01/sh010");
}

#[test]
fn a_video_keeps_its_frame_numbers_grade_and_folders() {
    let (mut world, mut request) = (cluster(), card());
    let grade = Cdl::parse(None, Some("0.5")).ok();
    let file = &mut request.files[0];
    (file.first_frame_number, file.grade) = (1001, grade);
    file.source_folders = ["/ep02", "two\nlines", "/ep01"].map(str::to_owned).into();
    import(&mut world, &request);
    let video = world.catalog.video(video_id(1)).unwrap();
    assert_eq!(video.first_frame_number(), Some(1001));
    assert_eq!(video.grade(), grade);
    assert_eq!(*video.source_folders, ["/ep02", "/ep01"]);
}

#[test]
fn a_subtitle_file_is_attached_and_restored() {
    let (mut world, mut request) = (cluster(), card());
    request.files[1] = file(2, "a.srt");
    import(&mut world, &request);
    assert_eq!(world.catalog.transcripts(video_id(1)).len(), 1);
    let subtitles = world.catalog.video(video_id(2)).unwrap();
    assert_eq!(subtitles.tier(), Tier::Restoring);
}

fn import_file(world: &mut World, file: FileInfo) {
    import(
        world,
        &ImportFiles {
            files: vec![file],
            ..card()
        },
    );
}

fn add_user(world: &mut World) {
    let user = UserId::from_uuid(*project().as_uuid());
    apply(
        world,
        Command::Users(commands::create_user(user, "ana", true)),
    );
}

#[test]
fn the_newest_upload_gets_a_cards_path_in_any_order() {
    let old = file(1, "STATUS.BIN");
    let new = FileInfo {
        number: 2,
        uploaded_at: at_ms(2),
        ..file(2, "STATUS.BIN")
    };

    for files in [[old.clone(), new.clone()], [new, old]] {
        let mut world = cluster();
        for file in files {
            import_file(&mut world, file);
        }

        let current: Vec<_> = world
            .catalog
            .files_of_card(card_id(1))
            .map(|(_, file)| file.id)
            .collect();
        assert_eq!(current, [video_id(2)]);
        assert!(world.catalog.trashed(video_id(1)).is_some());
    }
}

#[test]
fn only_a_replaced_sidecar_file_goes_to_the_trash() {
    for (path, is_trashed) in [
        ("INDEX.XML", true),
        ("PRIVATE/STATUS.TXT", true),
        ("report.pdf", false),
        ("a.srt", false),
        ("part-2.mov", false),
    ] {
        let mut world = cluster();
        let current = FileInfo {
            filename: path.rsplit('/').next().unwrap().to_owned(),
            ..file(1, path)
        };
        let replaced = FileInfo {
            filename: current.filename.clone(),
            number: 2,
            is_replaced: true,
            ..file(2, path)
        };
        import_file(&mut world, current);
        import_file(&mut world, replaced);

        let all = &world.catalog;
        assert_eq!(all.trashed(video_id(2)).is_some(), is_trashed, "{path}");
        assert_eq!(all.video(video_id(2)).is_none(), is_trashed, "{path}");
    }
}

#[test]
fn a_pack_with_a_reused_number_stays_the_newest() {
    let mut world = cluster();
    let mut request = card();
    request.folder.owner = OwnerInfo::Sequence(SequenceInfo {
        id: video_id(9),
        prefix: "sh010.".to_owned(),
        padding: 4,
        suffix: ".exr".to_owned(),
        ..Default::default()
    });

    // Pack 4 was uploaded after a restore that had lost packs 2 and 3.
    for (id, number, time) in [(1, 1, 10), (4, 2, 40), (3, 3, 30), (2, 2, 20)] {
        request.recorded_at = at_ms(time + 1);
        request.files = vec![FileInfo {
            pack: Some(number),
            uploaded_at: at_ms(time),
            ..file(id, &format!("{id}.tar"))
        }];
        import(&mut world, &request);
    }

    let order: Vec<_> = world
        .catalog
        .packs_of(video_id(9))
        .map(|pack| pack.id)
        .collect();
    assert_eq!(order, [1, 2, 3, 4].map(video_id));
}

#[test]
fn a_pending_deletion_is_imported_only_after_it_is_withdrawn() {
    let mut world = cluster();
    let video = video_id(1);
    import(&mut world, &card());
    apply(&mut world, Command::Trash(TrashCommand::Put { video }));
    apply(&mut world, Command::Trash(TrashCommand::Delete { video }));
    let folder = world.catalog.pending_deletions().next().unwrap().folder;
    apply(
        &mut world,
        Command::Deletion(DeletionCommand::Announced(folder, vec!["a.mov".to_owned()])),
    );
    assert_eq!(
        world.catalog.check_import(None, &card())[0],
        Err(Skip::Deleted)
    );

    let resume = Resume {
        keeps_files: true,
        ..Default::default()
    };
    apply(
        &mut world,
        Command::Deletion(DeletionCommand::Resume(resume)),
    );
    import(&mut world, &card());
    assert!(world.catalog.video(video).is_some());
}

#[test]
fn a_restored_catalogue_repeats_a_move_to_a_restricted_project() {
    let mut world = cluster();
    add_user(&mut world);
    let mut before = card();
    before.folder.project = ProjectId::LIBRARY;
    before.folder.is_restricted = false;
    import(&mut world, &before);
    let after = card();
    let folder = world.catalog.folder_to_import(None, &after).unwrap();
    let would_move = |world: &World| {
        world
            .catalog
            .has_missed_move(&after, folder, &after.files[0])
    };

    assert!(would_move(&world));
    import(&mut world, &after);
    assert!(!would_move(&world));

    let video = world.catalog.video(video_id(1)).unwrap();
    assert_eq!(
        (video.project, video.archive_copies().count()),
        (project(), 1)
    );
}

#[test]
fn only_a_newer_index_moves_a_file_between_restricted_projects() {
    let mut world = cluster();
    add_user(&mut world);
    let first = project();
    let second = ProjectId::from_uuid(*video_id(78).as_uuid());
    let check = |world: &mut World, indexed, time, expected| {
        let mut request = card();
        request.folder.project = indexed;
        request.recorded_at = at_ms(time);
        import(world, &request);

        let video = world.catalog.video(video_id(1)).unwrap();
        assert_eq!(video.project, expected, "{time}");
    };

    check(&mut world, first, 10, first);
    check(&mut world, second, 5, first);
    check(&mut world, second, 30, second);
    check(&mut world, first, 20, second);
    check(&mut world, first, 40, first);

    apply(
        &mut world,
        Command::Users(commands::move_video(video_id(1), second)),
    );
    check(&mut world, first, 50, second);
}

#[test]
fn an_index_from_before_a_restriction_was_removed_does_not_restore_it() {
    for level in [FormatLevel::PREVIOUS, FormatLevel::NEWEST] {
        let mut world = cluster_at(level);
        add_user(&mut world);
        apply(
            &mut world,
            Command::Users(commands::create_project(project(), "Spring")),
        );
        let restrict = |is_restricted| {
            Command::Users(UserCommand::ChangeProject(ChangeProject {
                project: project(),
                is_restricted: Some(is_restricted),
                ..Default::default()
            }))
        };
        let mut request = card();
        request.recorded_at = at_ms(2000);
        let archive = Command::Archive(ArchiveCommand::Import(Box::new(request.clone())));
        for command in [restrict(true), archive, restrict(false)] {
            world.apply(at_ms(3000), command).reply.unwrap();
        }

        let all = &world.catalog;
        let folder = all.folder_to_import(None, &request).unwrap();
        for (time, expected) in [(2000, false), (2500, false), (4000, true)] {
            request.recorded_at = at_ms(time);
            let is_missed = all.has_missed_restriction(&request, folder, &request.files[0]);
            assert_eq!(is_missed, expected, "{time}");
        }
    }
}

#[test]
fn a_lock_that_a_repeated_move_restores_is_not_reported_as_lost() {
    for has_older_project in [false, true] {
        let mut world = cluster();
        add_user(&mut world);
        let mut before = card();
        before.folder.project = ProjectId::LIBRARY;
        before.folder.is_restricted = false;
        import(&mut world, &before);

        let mut after = card();
        after.folder.locked_until = Some(at_ms(9000));
        if has_older_project {
            let create = commands::create_project(project(), "Spring");
            apply(&mut world, Command::Users(create));
            after.recorded_at = at_ms(2000);
        }
        let all = &world.catalog;
        let folder = all.folder_to_import(None, &after).unwrap();
        let warning = all.import_warning(&after, folder, &after.files[0]);
        import(&mut world, &after);

        let video = world.catalog.video(video_id(1)).unwrap();
        let is_lost = world.catalog.locked_until(video) < after.folder.locked_until;
        assert_eq!([warning.is_some(), is_lost], [has_older_project; 2]);
    }
}

#[test]
fn no_project_gets_the_reserved_folder() {
    let mut world = cluster();
    let video = video_id(1);
    add_user(&mut world);
    for command in [
        Command::Users(commands::create_project(project(), ". .reelmesh")),
        commands::open(1, "a.mov", 10, NodeId(1)),
        commands::complete(1, NodeId(1)),
        Command::Users(UserCommand::MoveVideos(MoveVideos {
            videos: vec![video],
            to: project(),
            into: None,
        })),
        crate::archive::request(video, "nas", false),
    ] {
        apply(&mut world, command);
    }

    let folder = world.catalog.folders_in_archive("nas").next().unwrap();
    assert!(folder.path().starts_with("reelmesh/"));
}

#[test]
fn a_file_that_changed_back_stays_the_current_one() {
    let one = file(1, "STATUS.BIN");
    let two = FileInfo {
        number: 2,
        uploaded_at: at_ms(2),
        ..file(2, "STATUS.BIN")
    };
    let one_again = FileInfo {
        number: 3,
        uploaded_at: at_ms(3),
        video: video_id(3),
        ..one.clone()
    };

    for files in [[&one, &one_again, &two], [&one, &two, &one_again]] {
        let mut world = cluster();
        for file in files {
            import_file(&mut world, file.clone());
        }

        let (_, current) = world.catalog.files_of_card(card_id(1)).next().unwrap();
        assert_eq!(current.blob, Some(blob(1)));
        assert!(world.catalog.trashed(video_id(2)).is_some());
    }
}

#[test]
fn an_import_warns_of_a_lost_lock_and_a_lost_restore_from_the_trash() {
    let mut world = cluster();
    let mut request = card();
    import(&mut world, &request);
    apply(
        &mut world,
        Command::Trash(TrashCommand::Put { video: video_id(1) }),
    );
    let all = &world.catalog;
    let folder = all.folder_to_import(None, &request).unwrap();
    assert_eq!(
        all.import_warning(&request, folder, &request.files[0]),
        None
    );

    let warning = all.import_warning(&request, None, &request.files[0]);
    assert!(warning.unwrap().contains("trash ls"));

    request.folder.locked_until = Some(at_ms(5000));
    let warning = all.import_warning(&request, folder, &request.files[1]);
    assert!(warning.unwrap().contains("locked in the project Spring"));
}

#[test]
fn files_and_sequences_return_to_their_library_folders() {
    let folder = |path: &str, card_depth| LibraryFolder {
        path: path.to_owned(),
        card_depth,
    };

    for (indexed, expected, folders) in [
        (
            folder("Shoot/Monday/CLIP", Some(2)),
            folder("Shoot/Monday/CLIP", Some(2)),
            3,
        ),
        (folder("", None), folder("", None), 0),
        (folder("/../a\n", Some(9)), folder("a", None), 1),
    ] {
        for pack in [None, Some(1)] {
            let mut world = cluster();
            let mut request = card();
            request.files = vec![FileInfo {
                pack,
                library_folder: Some(indexed.clone()),
                ..file(1, "a.mov")
            }];
            if pack.is_some() {
                request.folder.owner = OwnerInfo::Sequence(SequenceInfo {
                    id: video_id(9),
                    prefix: "sh010.".to_owned(),
                    padding: 4,
                    suffix: ".exr".to_owned(),
                    folder: "renders".to_owned(),
                    ..Default::default()
                });
            }
            import(&mut world, &request);

            let catalog = &world.catalog;
            let found = catalog.folder_for_index(catalog.video(video_id(1)).unwrap());
            assert_eq!(found.as_ref(), Some(&expected));
            assert_eq!(catalog.project_folders().count(), folders);
        }
    }
}
