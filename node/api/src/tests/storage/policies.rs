//! Tests storage policies: permissions, validation, previews and the recording of use.

use api_types::Page;
use api_types::review::review_link::ReviewLink;
use api_types::storage::policies::{PolicyPreview, StoragePolicy};
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::{ChangeProject, UserCommand};
use catalog::archive::{ArchiveCommand, Details, Mount};
use catalog::upload::offline::Item;
use protocol::id::ProjectId;
use protocol::time::Timestamp;
use serde_json::json;
use testkit::{commands, world};

use crate::storage::last_use;
use crate::tests::access::users::test_project;
use crate::tests::*;

const POLICIES: &str = "/api/v1/storage/policies";
const PREVIEW: &str = "/api/v1/storage/policies/preview";
const COPY_ALL: &str = r#"{"name":"Backup","archive":"nas","keep_local":true}"#;

/// Adds the archive `nas`.
pub(in crate::tests) async fn mount(node: &Node) {
    let mount = Command::Archive(ArchiveCommand::Mount(Mount {
        archive: "nas".to_owned(),
        node: node.catalog.node(),
        details: Some(Details::default()),
    }));
    node.catalog.propose(Caller::Node, mount).await.unwrap();
}

#[tokio::test]
async fn administrators_preview_create_change_and_delete_policies() {
    let (node, video) = Node::studio().await;
    let no_archive = node.by("admin", "POST", POLICIES, COPY_ALL).await;
    assert_eq!(no_archive.status, StatusCode::NOT_FOUND);
    mount(&node).await;
    let refused = node.by("editor", "POST", POLICIES, COPY_ALL).await;
    refused.check_problem(403, "forbidden");

    let all: PolicyPreview = node.by("admin", "POST", PREVIEW, COPY_ALL).await.json();
    assert_eq!(
        (all.videos, all.files, all.first_videos[0].id),
        (1, 1, video)
    );
    let unused = r#"{"name":"Unused","archive":"nas","unused_for_ms":86400000}"#;
    let none: PolicyPreview = node.by("admin", "POST", PREVIEW, unused).await.json();
    assert_eq!((none.files, none.notes.len()), (0, 2));
    assert!(none.notes[0].contains("until it is in 2 archives"));

    let created: StoragePolicy = node.by("admin", "POST", POLICIES, COPY_ALL).await.json();
    let again = node.by("admin", "POST", POLICIES, COPY_ALL).await;
    again.check_problem(409, "policy_exists");
    let one = format!("{POLICIES}/{}", created.id);
    let mut body = json!({"name": "Backup", "archive": "nas", "older_than_ms": 0});
    let widened = node.by("admin", "PUT", &one, &body.to_string()).await;
    widened.check_problem(422, "policy_frees_everything");
    body["everything"] = true.into();
    let changed: StoragePolicy = node
        .by("admin", "PUT", &one, &body.to_string())
        .await
        .json();
    assert!(changed.settings.everything && !changed.settings.keep_local);
    let deleted = node.by("admin", "DELETE", &one, "").await;
    assert_eq!(deleted.status, StatusCode::NO_CONTENT);
    let gone = node.by("admin", "PUT", &one, COPY_ALL).await;
    gone.check_problem(404, "policy_not_found");
}

#[tokio::test]
async fn a_restricted_project_is_hidden_from_other_administrators() {
    let (node, _) = Node::studio().await;
    mount(&node).await;
    let own = json!({"name": "Own", "archive": "nas", "project": test_project()}).to_string();
    let created: StoragePolicy = node.by("admin", "POST", POLICIES, &own).await.json();
    node.users(UserCommand::ChangeProject(ChangeProject {
        project: test_project(),
        is_restricted: Some(true),
        ..Default::default()
    }))
    .await;
    let page: Page<StoragePolicy> = node.by("admin", "GET", POLICIES, "").await.json();
    assert_eq!(page.total, 0);
    let one = format!("{POLICIES}/{}", created.id);
    let deleted = node.by("admin", "DELETE", &one, "").await;
    deleted.check_problem(404, "policy_not_found");
    let hidden = node.by("admin", "POST", PREVIEW, &own).await;
    hidden.check_problem(404, "project_not_found");
    let all: PolicyPreview = node.by("admin", "POST", PREVIEW, COPY_ALL).await.json();
    assert_eq!((all.files, all.notes.len()), (0, 1));
}

#[tokio::test]
async fn a_backup_of_all_projects_reports_a_restricted_project_without_one() {
    for was_backed_up in [false, true] {
        let (node, _) = Node::studio().await;
        mount(&node).await;
        if was_backed_up {
            let earlier = COPY_ALL.replace("Backup", "Earlier");
            node.by("admin", "POST", POLICIES, &earlier).await;
        }
        node.users(UserCommand::ChangeProject(ChangeProject {
            project: test_project(),
            is_restricted: Some(true),
            ..Default::default()
        }))
        .await;

        let created: StoragePolicy = node.by("admin", "POST", POLICIES, COPY_ALL).await.json();
        let is_reported = created.problem.map(|text| text.contains("restricted"));
        assert_eq!(is_reported, (!was_backed_up).then_some(true));
    }
}

#[tokio::test]
async fn the_backup_policy_of_a_removed_project_with_held_uploads_can_be_disabled() {
    let (node, _) = Node::studio().await;
    mount(&node).await;
    let project = ProjectId::derived(Timestamp::from_millis(1), 70, 2);
    node.users(commands::create_project(project, "Coast")).await;
    let mut body = json!({"name": "Own", "archive": "nas", "project": project, "keep_local": true});
    let created = node.by("admin", "POST", POLICIES, &body.to_string()).await;
    let one = format!("{POLICIES}/{}", created.json::<StoragePolicy>().id);

    node.users(UserCommand::RemoveProject { project }).await;
    let listed =
        async || -> Page<StoragePolicy> { node.by("admin", "GET", POLICIES, "").await.json() };
    assert_eq!(listed().await.total, 0);
    let mut file = world::offline_file(900);
    file.by = Some(commands::actor(world::blob(50), project));
    for command in Item::File(file).commands(node.catalog.node(), true, true) {
        node.catalog.propose(Caller::Node, command).await.unwrap();
    }
    let name = listed().await.items.remove(0).project_name;
    assert_eq!(name, Some(format!("Removed project {project}")));

    for is_disabled in [true, false] {
        body["is_disabled"] = is_disabled.into();
        let changed = node.by("admin", "PUT", &one, &body.to_string()).await;
        assert_eq!(changed.status, StatusCode::OK);
        let active = node
            .catalog
            .read(|all| all.active_storage_policies().count());
        assert_eq!(active, usize::from(!is_disabled));
    }

    body["keep_local"] = false.into();
    let refused = node.by("admin", "PUT", &one, &body.to_string()).await;
    refused.check_problem(404, "project_not_found");
}

#[tokio::test]
async fn the_managers_of_a_restricted_project_see_and_disable_its_policy() {
    let (node, _) = Node::studio().await;
    mount(&node).await;
    let mut own = json!({"name": "Own", "archive": "nas", "project": test_project()});
    let created: StoragePolicy = node
        .by("admin", "POST", POLICIES, &own.to_string())
        .await
        .json();
    let other: StoragePolicy = node.by("admin", "POST", POLICIES, COPY_ALL).await.json();
    let one = format!("{POLICIES}/{}", created.id);
    own["is_disabled"] = true.into();
    let disable = own.to_string();
    let unrestricted = node.by("manager", "PUT", &one, &disable).await;
    assert_eq!(unrestricted.status, StatusCode::FORBIDDEN);

    node.users(UserCommand::ChangeProject(ChangeProject {
        project: test_project(),
        is_restricted: Some(true),
        ..Default::default()
    }))
    .await;
    let disabled = node.by("manager", "PUT", &one, &disable).await;
    assert_eq!(disabled.status, StatusCode::OK);
    let page: Page<StoragePolicy> = node.by("manager", "GET", POLICIES, "").await.json();
    // The first is the project's copy of the backup policy.
    let states = page.items.iter().map(|policy| policy.settings.is_disabled);
    assert_eq!(states.collect::<Vec<_>>(), [false, true]);

    own["keep_local"] = true.into();
    for (role, method, id, body) in [
        ("editor", "PUT", created.id, disable),
        ("manager", "PUT", created.id, own.to_string()),
        ("manager", "PUT", other.id, COPY_ALL.to_owned()),
        ("manager", "DELETE", created.id, String::new()),
    ] {
        let answer = node
            .by(role, method, &format!("{POLICIES}/{id}"), &body)
            .await;
        assert_eq!(
            answer.status,
            StatusCode::FORBIDDEN,
            "{role} {method} {body}"
        );
    }
}

#[tokio::test]
async fn with_a_cdn_opening_a_video_or_a_review_link_is_a_use() {
    for is_guest in [false, true] {
        let (node, video) = Node::studio().await;
        mount(&node).await;
        let body = json!({ "items": [{ "video": video }] }).to_string();
        let review_link = node.by("editor", "POST", "/api/v1/shares", &body).await;
        let review_link: ReviewLink = review_link.json();
        let (_, link) = review_link.url.split_once("/r/").unwrap();
        for cdn in ["", "https://cdn.example.com"] {
            let mut settings = node.catalog.read(|all| all.settings().clone());
            settings.delivery_base_url = cdn.to_owned();
            let command = Command::SetSettings { settings };
            node.catalog.propose(Caller::Node, command).await.unwrap();
            let answer = if is_guest {
                node.get(&format!("/r/{link}/review")).await
            } else {
                let path = format!("/api/v1/videos/{video}");
                node.by("viewer", "GET", &path, "").await
            };
            assert_eq!(answer.status, StatusCode::OK);
            last_use::write(&node.api).await;
            let used_at = node.catalog.read(|all| all.video(video).unwrap().used_at);
            assert_eq!(used_at.is_none(), cdn.is_empty());
        }
    }
}

#[tokio::test]
async fn use_is_recorded_once_a_day_while_an_archive_exists() {
    for is_download in [false, true] {
        let node = Node::new().await;
        let (video, generation) = node.ready().await;
        let path = if is_download {
            format!("/api/v1/videos/{video}/original")
        } else {
            format!("/hls/{video}/{generation}/master.m3u8")
        };
        for (mounts, commands) in [(false, 0), (true, 1), (false, 0)] {
            if mounts {
                mount(&node).await;
            }
            let before = *node.catalog.changes().borrow();
            assert_eq!(node.get(&path).await.status, StatusCode::OK);
            assert_eq!(*node.catalog.changes().borrow(), before);
            last_use::write(&node.api).await;
            assert_eq!(*node.catalog.changes().borrow(), before + commands);
        }
    }
}
