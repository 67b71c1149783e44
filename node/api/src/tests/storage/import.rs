//! Tests of an import by an administrator who isn't a member of the archive's restricted projects.

use std::collections::BTreeMap;
use std::time::Duration;

use api_types::storage::import::{ArchiveImport, ImportArchive};
use catalog::Command;
use catalog::access::caller::{Actor, Caller, Principal};
use catalog::access::users::{ChangeProject, UserCommand};
use catalog::archive::import::ImportFiles;
use catalog::archive::{ArchiveCommand, Details, Mount};
use node_storage::archive::{Announcements, manifest};
use protocol::archive_index::{FileInfo, FolderInfo, Index, OwnerInfo};
use protocol::id::{BlobHash, NodeId, ProjectId};
use protocol::time::Timestamp;
use testkit::commands;

use crate::storage::import::Import;
use crate::tests::*;

fn project() -> ProjectId {
    ProjectId::derived(Timestamp::from_millis(1), 70, 2)
}

fn upload(number: u64) -> VideoId {
    VideoId::derived(Timestamp::from_millis(1), number, 70)
}

async fn studio() -> (Node, VideoId) {
    let (node, video) = Node::studio().await;
    let mount = Command::Archive(ArchiveCommand::Mount(Mount {
        archive: "nas".to_owned(),
        node: NodeId(1),
        details: Some(Details {
            id: "marker".to_owned(),
            ..Details::default()
        }),
    }));
    node.catalog.propose(Caller::Node, mount).await.unwrap();
    (node, video)
}

fn admin_account(node: &Node) -> BlobHash {
    node.catalog
        .read(|all| all.user_by_name("admin").unwrap().account())
}

async fn create_restricted(node: &Node) {
    node.users(commands::create_project(project(), "Secret"))
        .await;
    node.users(UserCommand::ChangeProject(ChangeProject {
        project: project(),
        is_restricted: Some(true),
        ..Default::default()
    }))
    .await;
}

/// An index of the project Secret that lists `video`.
fn index(video: VideoId, is_restricted: bool) -> ImportFiles {
    ImportFiles {
        archive: "nas".to_owned(),
        folder: FolderInfo {
            base: "Secret/1970-01-01".to_owned(),
            number: 1,
            project: project(),
            project_name: "Secret".to_owned(),
            is_restricted,
            locked_until: None,
            owner: OwnerInfo::Day("1970-01-01".to_owned()),
        },
        recorded_at: Timestamp::default(),
        files: vec![FileInfo {
            path: format!("Secret-{video}.mov"),
            number: 1,
            size_bytes: ORIGINAL.len() as u64,
            blake3: BlobHash::of(ORIGINAL),
            video,
            filename: "Secret.mov".to_owned(),
            is_media: true,
            ..Default::default()
        }],
        empty: Vec::new(),
        requested_by: None,
    }
}

async fn import(node: &Node, part: ImportFiles, is_cold: bool) -> ArchiveImport {
    Box::pin(import_with(node, part, is_cold, false)).await
}

async fn import_with(
    node: &Node,
    part: ImportFiles,
    is_cold: bool,
    dry_run: bool,
) -> ArchiveImport {
    let store = Origin::in_memory();
    let key = format!("{}/{}", part.folder_path(), part.files[0].name());
    store.put(&key, Bytes::from_static(ORIGINAL)).await.unwrap();

    let admin = Caller::Client(Actor {
        who: Principal::Account(admin_account(node)),
        project: ProjectId::LIBRARY,
    });
    let request = ImportArchive {
        archive: "nas".to_owned(),
        dry_run,
        ..Default::default()
    };
    let announcements = Announcements::read(&store).await.unwrap();
    let mut import = Import::new(&node.api, admin, &request, &store, announcements, is_cold);
    Box::pin(import.files(part)).await.unwrap();
    import.finish()
}

#[track_caller]
fn check(result: &ArchiveImport, failed: u64, note: &str) {
    let text = format!("{result:?}");
    assert_eq!(result.failed, failed, "{text}");
    assert_eq!(result.files + result.known, 0, "{text}");
    assert!(text.contains(note) && !text.contains("Secret"), "{text}");
}

fn project_of(node: &Node, video: VideoId) -> Option<ProjectId> {
    node.catalog
        .read(|all| all.original(video).map(|file| file.project))
}

#[tokio::test]
async fn uploads_and_moves_of_a_restricted_project_are_imported_without_their_names() {
    let (node, moved) = Box::pin(studio()).await;
    create_restricted(&node).await;

    for video in [upload(1), moved] {
        let result = Box::pin(import(&node, index(video, true), false)).await;
        check(&result, 0, "the import includes files");
        assert_eq!(project_of(&node, video), Some(project()));
    }
}

#[tokio::test]
async fn the_importer_does_not_become_a_member_of_a_restricted_project() {
    for was_open in [false, true] {
        let (node, _) = Box::pin(studio()).await;
        if was_open {
            let result = Box::pin(import(&node, index(upload(1), false), false)).await;
            assert_eq!(result.files, 1, "{result:?}");
            let members = node
                .catalog
                .read(|all| all.project(project()).unwrap().members.len());
            assert_eq!(members, 1, "the importer manages an unrestricted project");
        }

        let result = Box::pin(import(&node, index(upload(2), true), false)).await;
        check(&result, 0, "without their earlier members");
        assert_eq!(project_of(&node, upload(2)), Some(project()));
        let admin = admin_account(&node);
        let permissions = node.catalog.read(|all| all.permissions(&admin));
        assert!(!permissions.sees(project()));
    }
}

#[tokio::test]
async fn hidden_files_of_a_cold_archive_or_a_removed_project_are_reported_as_left_out() {
    let (node, _) = Box::pin(studio()).await;
    create_restricted(&node).await;
    let cold = Box::pin(import(&node, index(upload(1), true), true)).await;

    node.users(UserCommand::RemoveProject { project: project() })
        .await;
    let removed = Box::pin(import(&node, index(upload(1), false), false)).await;

    for result in [cold, removed] {
        check(&result, 1, "`reelmesh originals import nas` as root");
    }
    assert_eq!(project_of(&node, upload(1)), None);
}

#[tokio::test]
async fn a_project_that_was_restricted_after_the_backup_is_restricted_again() {
    for is_known in [false, true] {
        let (node, _) = Box::pin(studio()).await;
        node.users(commands::create_project(project(), "Secret"))
            .await;
        if is_known {
            Box::pin(import(&node, index(upload(1), false), false)).await;
        }
        let mut part = index(upload(1), true);
        part.recorded_at = Timestamp::from_millis(4_000_000_000_000);
        let admin = admin_account(&node);

        for dry_run in [true, false] {
            let result = Box::pin(import_with(&node, part.clone(), false, dry_run)).await;

            let text = format!("{result:?}");
            assert!(text.contains("restricts the project Secret"), "{text}");
            assert!(text.contains("projects unrestrict"), "{text}");
            assert_eq!(result.files + result.known + result.failed, 0, "{text}");
            let permissions = node.catalog.read(|all| all.permissions(&admin));
            assert_eq!(permissions.sees(project()), dry_run);
        }
        let rewrites_indexes = node.catalog.read(|all| {
            all.folders_in_archive("nas")
                .any(|folder| all.outdated_folder(folder.id).is_some())
        });
        assert!(!rewrites_indexes);
        assert_eq!(project_of(&node, upload(1)), Some(project()));
    }
}

#[tokio::test]
async fn the_audit_log_names_the_importer_of_hidden_files() {
    let (node, moved) = Box::pin(studio()).await;
    create_restricted(&node).await;
    Box::pin(import(&node, index(moved, true), false)).await;

    // The import, and the move in each of its projects.
    let named: Vec<Principal> = node.catalog.read(|all| {
        all.audit_entries_before(None)
            .take(3)
            .map(|entry| entry.who)
            .collect()
    });
    assert_eq!(named, [Principal::Account(admin_account(&node)); 3]);
}

/// An archive with the index `part`, its file, and two files that have no index.
async fn archive_with(part: ImportFiles) -> Origin {
    let (store, folder) = (Origin::in_memory(), part.folder_path());
    for name in [&part.files[0].name(), "a.mov", "b.mov"] {
        let key = format!("{folder}/{name}");
        store.put(&key, Bytes::from_static(ORIGINAL)).await.unwrap();
    }

    let index = Index {
        version: String::new(),
        recorded_at: part.recorded_at,
        folder: part.folder,
        has_own_history: false,
        lists_previous_paths: false,
        files: part.files,
        empty: BTreeMap::new(),
    };
    let key = format!(".reelmesh/folders/{folder}/0001.json");
    let json = serde_json::to_vec(&index).unwrap();
    store.put(&key, json.into()).await.unwrap();
    store
}

/// The responses for the project `name`, if each request does only one step.
async fn responses(
    node: &Node,
    store: &Origin,
    name: &str,
    is_cold: bool,
    dry_run: bool,
) -> Vec<ArchiveImport> {
    let admin = Caller::Client(Actor {
        who: Principal::Account(admin_account(node)),
        project: ProjectId::LIBRARY,
    });
    let folders = manifest::all_folders(store).await.unwrap();
    let mut request = ImportArchive {
        archive: "nas".to_owned(),
        project: Some(name.to_owned()),
        dry_run,
        cursor: Some(String::new()),
        ..Default::default()
    };

    let mut responses = Vec::new();
    while request.cursor.is_some() {
        let announcements = Announcements::read(store).await.unwrap();
        let mut import = Import::new(&node.api, admin, &request, store, announcements, is_cold);
        Box::pin(import.folders(&folders, Duration::ZERO))
            .await
            .unwrap();

        let response = import.finish();
        request.cursor.clone_from(&response.next_cursor);
        responses.push(response);
    }
    responses
}

#[tokio::test]
async fn the_name_of_a_hidden_project_gets_the_responses_of_an_unknown_name() {
    for (exists, is_cold, is_move) in [
        (false, false, false),
        (true, false, false),
        (true, false, true),
        (true, true, false),
    ] {
        let (node, moved) = Box::pin(studio()).await;
        if exists {
            create_restricted(&node).await;
        }
        let video = if is_move { moved } else { upload(1) };
        let store = archive_with(index(video, true)).await;

        for dry_run in [true, false] {
            let unknown = Box::pin(responses(&node, &store, "Other", is_cold, dry_run)).await;
            let hidden = Box::pin(responses(&node, &store, "Secret", is_cold, dry_run)).await;
            assert_eq!(hidden, unknown);
            check(hidden.last().unwrap(), 0, "run the same command as root");
        }

        assert_eq!(project_of(&node, video), (!is_cold).then(project));
        let admin = admin_account(&node);
        let permissions = node.catalog.read(|all| all.permissions(&admin));
        assert!(!permissions.sees(project()));
    }
}

#[tokio::test]
async fn importing_a_project_by_its_name_restores_its_restriction() {
    let (node, _) = Box::pin(studio()).await;
    node.users(commands::create_project(project(), "Secret"))
        .await;
    let mut part = index(upload(1), true);
    part.recorded_at = Timestamp::from_millis(4_000_000_000_000);
    let store = archive_with(part).await;

    let text = format!(
        "{:?}",
        Box::pin(responses(&node, &store, "Secret", false, false)).await
    );
    assert!(text.contains("restricts the project Secret"), "{text}");
    assert!(
        node.catalog
            .read(|all| all.project(project()).unwrap().is_restricted)
    );
}
