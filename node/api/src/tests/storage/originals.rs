//! Tests of archiving and restoring originals. The tests propose what the nodes would.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::{ChangeProject, UserCommand};
use catalog::archive::{ArchiveCommand, Details, Finding, Mount, Report};
use protocol::cluster::node_status::{ArchiveReport, StatusReport};
use protocol::id::{BlobHash, NodeId};
use serde_json::{Value, json};

use crate::tests::access::users::test_project;
use crate::tests::*;

/// [`Node::studio`] with the archive `vault`.
struct Studio {
    node: Node,
    video: VideoId,
}

impl Studio {
    async fn new(is_cold: bool) -> Self {
        let (node, video) = Node::studio().await;
        let mut settings = node.catalog.read(|all| all.settings().clone());
        settings.archive_copies = Some(1);
        let command = Command::SetSettings { settings };
        node.catalog.propose(Caller::Node, command).await.unwrap();

        let studio = Self { node, video };
        let mount = Mount {
            archive: "vault".to_owned(),
            node: NodeId(1),
            details: Some(Details {
                id: "marker".to_owned(),
                is_cold,
                ..Details::default()
            }),
        };
        studio.propose(ArchiveCommand::Mount(mount)).await;
        studio
    }

    async fn propose(&self, command: ArchiveCommand) {
        let proposal = self
            .node
            .catalog
            .propose(Caller::Node, Command::Archive(command));
        proposal.await.unwrap();
    }

    /// Posts `body` for the whole project, unless it has another selection.
    async fn post(&self, role: &str, action: &str, mut body: Value) -> Answer {
        if body["selection"].is_null() {
            body["selection"] = json!({ "project": test_project() });
        }
        if action == "archive" {
            body["archive"] = json!("vault");
        }
        let path = format!("/api/v1/originals/{action}");
        self.node.by(role, "POST", &path, &body.to_string()).await
    }

    async fn succeed(&self, role: &str, action: &str, body: Value) -> Value {
        let answer = self.post(role, action, body).await;
        assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);
        answer.json()
    }

    async fn get(&self, role: &str, path: &str) -> Value {
        self.node.succeed(role, "GET", path, json!({})).await
    }

    async fn check_state(&self, state: &str, is_working: bool) {
        let status = self.succeed("manager", "status", json!({})).await;
        assert_eq!(status[state], the_file(), "{status}");
        assert_eq!(status["is_working"], is_working, "{status}");
    }

    async fn report(&self, finding: Finding) {
        let video = self.video;
        let epoch = self.node.catalog.read(|all| {
            let mut copies = all.video(video).unwrap().archive_copies();
            copies.next().unwrap().epoch
        });
        let report = Report {
            video,
            epoch,
            finding,
        };
        self.propose(ArchiveCommand::Report(vec![report])).await;
    }

    async fn archive_and_free(&self) {
        self.succeed("manager", "archive", json!({})).await;
        self.report(Finding::Intact).await;
        self.propose(ArchiveCommand::Free(vec![self.video])).await;
    }

    /// Gives the API a status report of the node, whose disk is full.
    fn set_report(&mut self, problem: Option<&str>, transfers: Vec<(BlobHash, u64)>) {
        let report = StatusReport {
            disk_total_bytes: 1000,
            archives: vec![ArchiveReport {
                name: "vault".to_owned(),
                problem: problem.map(str::to_owned),
                transfers,
                is_blocked: false,
            }],
            ..StatusReport::empty(NodeId(1), node_base::runtime::now())
        };
        let node = &mut self.node;
        node.api.live.vitals = watch::channel(Arc::new([(NodeId(1), report)].into())).1;
        node.router = server::router(node.api.clone(), Router::new(), Router::new(), true);
    }

    fn audit_log_len(&self) -> usize {
        self.node.catalog.read(Catalog::audit_log_len)
    }
}

fn the_file() -> Value {
    json!({ "files": 1, "bytes": ORIGINAL.len() })
}

#[tokio::test]
async fn a_permanent_deletion_names_the_archive_that_keeps_the_file() {
    for skips_trash in [true, false] {
        let studio = Studio::new(false).await;
        studio.archive_and_free().await;
        let (node, video) = (&studio.node, studio.video);
        let mut path = format!("/api/v1/videos/{video}?permanently={skips_trash}");

        if !skips_trash {
            let trashed = node.by("manager", "DELETE", &path, "").await;
            assert_eq!(trashed.header("reelmesh-kept"), "");
            path = format!("/api/v1/trash/{video}");
        }
        let deleted = node.by("manager", "DELETE", &path, "").await;

        assert_eq!(deleted.status, StatusCode::NO_CONTENT);
        assert_eq!(
            deleted.header("reelmesh-kept"),
            r#"{"archives":["vault"],"retained_archives":[],"is_held":false}"#
        );
    }
}

#[tokio::test]
async fn an_archive_error_names_no_file_of_a_restricted_project() {
    let mut studio = Studio::new(false).await;
    studio.set_report(Some("secret.mov failed"), Vec::new());
    let restrict = UserCommand::ChangeProject(ChangeProject {
        project: test_project(),
        is_restricted: Some(true),
        ..Default::default()
    });
    studio.node.users(restrict).await;

    let page = studio.get("admin", "/originals/archives").await.to_string();
    assert!(page.contains("has a problem"), "{page}");
    assert!(!page.contains("secret.mov"), "{page}");
}

#[tokio::test]
async fn the_status_follows_a_file_into_the_archive_and_back() {
    let mut studio = Studio::new(false).await;
    studio.check_state("not_archived", false).await;
    let change = studio.succeed("manager", "archive", json!({})).await;
    assert_eq!(change["changed"], the_file());
    studio.check_state("queued", true).await;
    studio.set_report(Some("secret.mov failed"), vec![(BlobHash::of(ORIGINAL), 4)]);
    studio.check_state("copying", true).await;
    for (role, has_details) in [("admin", true), ("manager", false)] {
        let status = studio.succeed(role, "status", json!({})).await;
        assert_eq!(status["transferred_bytes"], 4);
        let problem = status["problems"][0].as_str().unwrap();
        assert_eq!(problem.contains("secret.mov"), has_details);
    }
    studio.set_report(None, Vec::new());
    studio.report(Finding::Intact).await;
    studio.check_state("waiting", true).await;
    studio
        .propose(ArchiveCommand::Free(vec![studio.video]))
        .await;
    studio.check_state("archived", false).await;

    let page = studio.get("viewer", "/videos?archived=true").await;
    let summary = &page["items"][0]["archive"];
    assert_eq!(summary["state"], "archived");
    assert_eq!(summary["copies"][0]["state"], "online");
    assert_eq!(
        studio.get("viewer", "/videos?archived=false").await["total"],
        0
    );

    let change = studio.succeed("editor", "restore", json!({})).await;
    assert_eq!(
        (&change["changed"], &change["has_room"]),
        (&the_file(), &json!(false))
    );
    studio.check_state("restoring", true).await;
    let status = studio.succeed("viewer", "status", json!({})).await;
    assert!(status["problems"].to_string().contains("waiting for space"));
    studio.succeed("manager", "cancel", json!({})).await;
    studio.check_state("archived", false).await;
    studio
        .propose(ArchiveCommand::Verify(vec![studio.video], None))
        .await;
    studio.report(Finding::Damaged).await;
    studio.check_state("damaged", false).await;
    let alerts = studio.get("admin", "/alerts").await.to_string();
    assert!(alerts.contains("ReelmeshArchiveDamaged"), "{alerts}");
    let change = studio.succeed("editor", "restore", json!({})).await;
    assert_eq!(change["skipped"], the_file());
}

#[tokio::test]
async fn a_restore_reports_the_files_that_are_still_on_the_nodes() {
    let studio = Studio::new(false).await;
    studio.succeed("manager", "archive", json!({})).await;
    let dry_run = json!({ "dry_run": true });
    let change = studio.succeed("editor", "restore", dry_run).await;
    assert_eq!(change["changed"], the_file());
    assert_eq!(change["still_on_nodes"], the_file());

    studio.archive_and_free().await;
    let change = studio.succeed("editor", "restore", json!({})).await;
    assert_eq!(change["changed"], the_file());
    assert_eq!(change["still_on_nodes"]["files"], 0);
}

#[tokio::test]
async fn a_reviewer_is_told_which_role_can_restore_and_verify() {
    let studio = Studio::new(false).await;
    for action in ["restore", "verify"] {
        let body = json!({ "selection": { "videos": [studio.video] } });
        let refused = studio.post("reviewer", action, body).await;
        refused.check_problem(403, "forbidden");

        let detail = refused.json::<Problem>().detail;
        assert!(detail.contains(action), "{detail}");
        assert!(detail.contains("editor role"), "{detail}");
    }
}

#[tokio::test]
async fn dry_runs_show_the_bytes_that_are_read_and_written() {
    let studio = Studio::new(false).await;
    let bytes = |read: u64, written: u64| json!({ "read_bytes": read, "written_bytes": written });
    let planned = async |action: &str| {
        let body = json!({ "dry_run": true });
        studio.succeed("manager", action, body).await["traffic"].clone()
    };
    assert_eq!(planned("archive").await, bytes(10, 10));

    let policy = json!({ "name": "Backup", "archive": "vault", "keep_local": true });
    let path = "/storage/policies/preview";
    let preview = studio.node.succeed("admin", "POST", path, policy).await;
    assert_eq!(preview["traffic"], bytes(10, 10));

    let keep = json!({ "keep_local": true });
    studio.succeed("manager", "archive", keep).await;
    studio.report(Finding::Intact).await;
    assert_eq!(planned("archive").await, bytes(10, 0));

    studio.archive_and_free().await;
    assert_eq!(planned("archive").await, bytes(0, 0));
    assert_eq!(planned("restore").await, bytes(10, 10));
}

#[tokio::test]
async fn a_dry_run_and_a_repeated_request_change_nothing() {
    let studio = Studio::new(false).await;
    let before = studio.audit_log_len();
    let dry_run = json!({ "dry_run": true });
    assert_eq!(
        studio.succeed("manager", "archive", dry_run).await["changed"],
        the_file()
    );
    assert_eq!(studio.audit_log_len(), before);
    studio.check_state("not_archived", false).await;
    let keep = json!({ "keep_local": true });
    studio.succeed("manager", "archive", keep.clone()).await;
    let before = studio.audit_log_len();
    assert_eq!(
        studio.succeed("manager", "archive", keep).await["unchanged"],
        the_file()
    );
    assert_eq!(studio.audit_log_len(), before);
    studio.report(Finding::Intact).await;
    studio.check_state("copied", false).await;
}

#[tokio::test]
async fn a_cold_restore_needs_a_manager_who_confirms_its_size() {
    let studio = Studio::new(true).await;
    studio.archive_and_free().await;
    let up_to = |bytes: u64| json!({ "max_cold_bytes": bytes });
    let refused = studio.post("editor", "restore", up_to(10)).await;
    refused.check_problem(403, "forbidden");
    for body in [json!({}), up_to(9)] {
        let refused = studio.post("manager", "restore", body).await;
        refused.check_problem(409, "cold_restore_unconfirmed");
        assert!(refused.json::<Problem>().detail.ends_with(" 10."));
        assert!(refused.json::<Problem>().detail.contains(" 10 B "));
    }
    let planned = studio.succeed("manager", "restore", json!({ "dry_run": true }));
    assert_eq!(planned.await["cold_bytes"], 10);
    studio.check_state("archived", false).await;
    studio.succeed("manager", "restore", up_to(10)).await;
    studio.check_state("restoring", true).await;
}

#[tokio::test]
async fn a_refused_download_is_not_in_the_audit_log() {
    let studio = Studio::new(true).await;
    studio.archive_and_free().await;
    let entries = studio.audit_log_len();
    let path = format!("/api/v1/videos/{}/original", studio.video);
    let refused = studio.node.by("editor", "GET", &path, "").await;
    refused.check_problem(409, "original_archived");
    assert_eq!(studio.audit_log_len(), entries);
}

#[tokio::test]
async fn an_unmounted_archive_is_not_blamed_on_the_nodes() {
    let studio = Studio::new(false).await;
    studio.archive_and_free().await;
    let unmount = Mount {
        archive: "vault".to_owned(),
        node: NodeId(1),
        details: None,
    };
    studio.propose(ArchiveCommand::Mount(unmount)).await;
    let alerts = studio.get("admin", "/alerts").await.to_string();
    assert!(alerts.contains("until the archive vault"), "{alerts}");
    assert!(!alerts.contains("--lost"), "{alerts}");
}

#[tokio::test]
async fn an_archive_is_drained_or_declared_lost() {
    let studio = Studio::new(true).await;
    studio.archive_and_free().await;
    let mount = |name: &str, details| {
        ArchiveCommand::Mount(Mount {
            archive: name.to_owned(),
            node: NodeId(1),
            details,
        })
    };
    let post = async |role: &str, action: &str, body: &Value| {
        let path = format!("/api/v1/originals/archives/{action}");
        studio.node.by(role, "POST", &path, &body.to_string()).await
    };
    studio.propose(mount("new", Some(Details::default()))).await;

    let mut drain = json!({ "archive": "vault", "to": "new" });
    post("manager", "drain", &drain)
        .await
        .check_problem(403, "forbidden");
    post("admin", "drain", &drain)
        .await
        .check_problem(409, "cold_restore_unconfirmed");
    drain["max_cold_bytes"] = json!(10);
    for state in ["queued", "copying"] {
        let found: Value = post("admin", "drain", &drain).await.json();
        assert_eq!(found[state], the_file());
    }

    let lost = json!({ "archive": "vault", "lost": true });
    post("admin", "remove", &lost)
        .await
        .check_problem(409, "archive_not_lost");
    studio.propose(mount("vault", None)).await;
    let removal: Value = post("admin", "remove", &lost).await.json();
    assert_eq!(removal["lost"], the_file());
}

#[tokio::test]
async fn roles_and_restricted_projects_apply() {
    let studio = Studio::new(false).await;
    studio.archive_and_free().await;
    for (role, action) in [
        ("editor", "archive"),
        ("editor", "cancel"),
        ("reviewer", "restore"),
    ] {
        let refused = studio.post(role, action, json!({})).await;
        refused.check_problem(403, "forbidden");
    }
    let archives =
        async |role: &str| studio.get(role, "/originals/archives").await["items"].clone();
    assert_eq!(archives("editor").await, json!([]));
    let names_only =
        json!([{ "name": "vault", "is_cold": false, "is_available": true, "details": null }]);
    assert_eq!(archives("manager").await, names_only);
    assert_eq!(archives("admin").await[0]["details"]["stored"], the_file());

    let restricted = ChangeProject {
        project: test_project(),
        is_restricted: Some(true),
        ..ChangeProject::default()
    };
    studio
        .node
        .users(UserCommand::ChangeProject(restricted))
        .await;
    assert_eq!(archives("admin").await[0]["details"]["stored"]["files"], 0);
    for role in ["admin", "outsider"] {
        let of_project = studio.post(role, "status", json!({})).await;
        of_project.check_problem(404, "project_not_found");
        let named = json!({ "selection": { "videos": [studio.video] } });
        let of_video = studio.post(role, "restore", named).await;
        of_video.check_problem(404, "video_not_found");
        let search = json!({ "selection": { "search": "q=reel" } });
        assert_eq!(
            studio.succeed(role, "status", search).await["archived"]["files"],
            0
        );
    }
}

#[tokio::test]
async fn managers_can_archive_the_originals_of_an_archived_project() {
    let studio = Studio::new(false).await;
    let closed = ChangeProject {
        project: test_project(),
        is_closed: Some(true),
        ..ChangeProject::default()
    };
    studio.node.users(UserCommand::ChangeProject(closed)).await;
    studio.archive_and_free().await;
    studio.check_state("archived", false).await;
    let refused = studio.post("editor", "restore", json!({})).await;
    refused.check_problem(404, "project_not_found");
    studio.succeed("manager", "restore", json!({})).await;
    studio.check_state("restoring", true).await;
}

#[tokio::test]
async fn an_empty_selection_is_an_error() {
    let studio = Studio::new(false).await;
    let searches = ["", "sort=filename", "q=+%20"].map(|text| json!({ "search": text }));
    for selection in searches.into_iter().chain([json!({})]) {
        let refused = studio.post("admin", "archive", json!({ "selection": selection }));
        refused.await.check_problem(422, "bad_selection");
    }
    let search = json!({ "selection": { "search": "q=reel" } });
    assert_eq!(
        studio.succeed("admin", "archive", search).await["changed"],
        the_file()
    );
}

#[tokio::test]
async fn only_administrators_import_or_take_over_an_archive() {
    let node = Studio::new(false).await.node;
    for (role, archive, status, code) in [
        ("manager", "vault", 403, "forbidden"),
        ("manager", "unknown", 403, "forbidden"),
        // The request is allowed, but this node has no storage for the archive.
        ("admin", "vault", 409, "archive_not_readable"),
    ] {
        let body = json!({ "archive": archive, "dry_run": true }).to_string();
        for path in ["/api/v1/originals/import", "/api/v1/originals/take-over"] {
            let answer = node.by(role, "POST", path, &body).await;
            answer.check_problem(status, code);
        }
    }
}

#[tokio::test]
async fn a_deletion_hides_the_path_of_a_file_that_was_moved_to_a_restricted_project() {
    let studio = Studio::new(false).await;
    let (node, video) = (&studio.node, studio.video);
    studio.archive_and_free().await;

    let project = protocol::id::ProjectId::derived(protocol::time::Timestamp::from_millis(1), 9, 2);
    let manager = access::users::user("manager");
    let role = Some(protocol::role::AccessLevel::Manager);
    node.users(testkit::commands::create_project(project, "Secret"))
        .await;
    node.users(testkit::commands::set_member(project, manager, role))
        .await;
    node.users(testkit::commands::move_video(video, project))
        .await;
    let delete = Command::DeleteVideo { video };
    node.catalog.propose(Caller::Node, delete).await.unwrap();

    for is_restricted in [false, true] {
        node.users(UserCommand::ChangeProject(ChangeProject {
            project,
            is_restricted: Some(is_restricted),
            ..ChangeProject::default()
        }))
        .await;

        let deletions = studio.get("admin", "/deletions").await;
        let item = &deletions["in_archives"]["items"][0];
        assert_eq!(item["archive"], "vault");
        assert_eq!(item["name"].is_null(), is_restricted);
    }
}

#[tokio::test]
async fn a_partly_archived_card_says_how_many_files_have_left_the_nodes() {
    let studio = Studio::new(false).await;
    let node = &studio.node;
    let add = async |path: &str, video: VideoId| {
        let body = json!({ "key": "A001/1", "name": "A001", "path": path, "video": video });
        node.succeed("manager", "POST", "/cards", body).await["archive"]["detail"].clone()
    };
    add("1.mov", studio.video).await;
    studio.archive_and_free().await;

    let (other, _) = fixture::probed(&node.catalog, 2, "2.mov", b"other").await;
    node.users(testkit::commands::move_video(other, test_project()))
        .await;

    assert_eq!(
        add("2.mov", other).await,
        "Partly archived, with 1 of its 2 files only in the archive vault."
    );
}

#[tokio::test]
async fn an_archived_checksum_file_is_read_or_keeps_its_card_unsafe() {
    for is_cold in [false, true] {
        let studio = Studio::new(is_cold).await;
        let body =
            json!({ "key": "A001/1", "name": "A001", "path": "day.mhl", "video": studio.video });
        studio.node.succeed("manager", "POST", "/cards", body).await;
        studio.archive_and_free().await;

        let detail = studio.get("manager", "/cards").await["items"][0]["safety_detail"].to_string();
        assert_eq!(detail.contains("must be restored"), is_cold, "{detail}");
        assert!(detail.contains("day.mhl cannot be used"), "{detail}");
    }
}

#[tokio::test]
async fn a_backup_is_pending_until_an_online_archive_has_the_copy() {
    for is_cold in [false, true] {
        let studio = Studio::new(is_cold).await;
        let is_pending = || {
            studio.node.catalog.read(|all| {
                let video = all.video(studio.video).unwrap();
                all.safety(video, &|_| true).unwrap().is_backup_pending
            })
        };
        assert!(!is_pending());

        let policy = r#"{"name":"Backup","archive":"vault","keep_local":true}"#;
        let path = "/api/v1/storage/policies";
        let created = studio.node.by("admin", "POST", path, policy).await;
        assert!(created.status.is_success());
        assert_eq!(is_pending(), !is_cold);

        let keep = json!({ "keep_local": true });
        studio.succeed("manager", "archive", keep).await;
        assert_eq!(is_pending(), !is_cold);

        studio.report(Finding::Intact).await;
        assert!(!is_pending());
    }
}

#[tokio::test]
async fn a_selected_card_includes_its_shots() {
    use api_types::upload::card::{Card, CardContents};
    use catalog::upload::card::CardCommand;
    use catalog::upload::manifest::{ManifestEntry, ManifestPart};

    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let body = json!({ "key": "A001/1", "name": "A001", "path": "1.mov", "video": video });
    let card: Card = node
        .json(Method::POST, "/api/v1/cards", &body.to_string())
        .await
        .json();
    let shot = node.empty_shot("/A001").await;
    node.add_frames(shot, 1001..=1002, 1).await;
    let revision = node
        .catalog
        .read(|all| all.video(shot).unwrap().sequence().unwrap().revision);
    let manifest = CardCommand::Manifest(ManifestPart {
        card: card.id,
        entries: vec![ManifestEntry {
            path: "sh010.####.exr".to_owned(),
            sequence: Some(shot),
            revision: Some(revision),
            ..ManifestEntry::default()
        }],
    });
    node.catalog
        .propose(Caller::Node, Command::Card(manifest))
        .await
        .unwrap();

    for (selection, files) in [
        (json!({ "card": card.id }), 2),
        (json!({ "card": card.id, "search": "q=sh010" }), 1),
    ] {
        let body = json!({ "selection": selection }).to_string();
        let change: Value = node
            .json(Method::POST, "/api/v1/originals/cancel", &body)
            .await
            .json();
        assert_eq!(change["unchanged"]["files"], files, "{change}");
    }

    let shown: CardContents = node.get(&format!("/api/v1/cards/{}", card.id)).await.json();
    assert_eq!((shown.missing_files, shown.card.image_sequences), (1, 1));
}
