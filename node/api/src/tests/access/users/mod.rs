//! Tests of users and projects: each route with each role, and filtered lists and events.

mod leaks;

use api_types::Page;
use api_types::access::users::{Me, Project};
use api_types::library::trash::{AuditEntry, TrashedVideo};
use api_types::library::video::Video;
use api_types::review::{Bin, Comment, Facets};
use catalog::Command;
use catalog::access::api_token::{AccessCommand, CreateApiToken};
use catalog::access::caller::Caller;
use catalog::access::users::{Permission, SignIn, UserCommand};
use catalog::library::trash::TrashCommand;
use futures::StreamExt as _;
use protocol::api_token::Secret;
use protocol::id::{BlobHash, ProjectId, UserId};
use protocol::role::AccessLevel;
use protocol::time::Timestamp;
use testkit::commands;

use crate::route::RouteAccess;
use crate::routes;
use crate::tests::*;

/// The test users, with their roles in the video's project.
const ROLES: [(&str, Option<AccessLevel>); 6] = [
    ("admin", None),
    ("outsider", None),
    ("viewer", Some(AccessLevel::Viewer)),
    ("reviewer", Some(AccessLevel::Reviewer)),
    ("editor", Some(AccessLevel::Editor)),
    ("manager", Some(AccessLevel::Manager)),
];

fn number_of(role: &str) -> u64 {
    let index = ROLES.iter().position(|(name, _)| *name == role).unwrap();
    index as u64
}

pub(crate) fn user(role: &str) -> UserId {
    UserId::derived(Timestamp::from_millis(1), number_of(role), 1)
}

pub(crate) fn test_project() -> ProjectId {
    ProjectId::derived(Timestamp::from_millis(1), 1, 2)
}

pub(crate) fn secret(role: &str) -> Secret {
    Secret::from_bytes([u8::try_from(number_of(role)).unwrap() + 1; 32])
}

impl Node {
    pub(crate) async fn users(&self, command: UserCommand) {
        let command = Command::Users(command);
        self.catalog.propose(Caller::Node, command).await.unwrap();
    }

    /// Adds the project "Film", and a signed-in user for each role.
    pub(crate) async fn add_users(&self) {
        for (role, level) in ROLES {
            self.users(commands::create_user(user(role), role, role == "admin"))
                .await;
            if role == "admin" {
                self.users(commands::create_project(test_project(), "Film"))
                    .await;
            }
            self.users(UserCommand::SignIn(SignIn {
                credential: secret(role).hash(),
                user: user(role),
                label: "test".to_owned(),
                valid_until: Timestamp::from_millis(i64::MAX / 2),
                ..Default::default()
            }))
            .await;
            if let Some(level) = level {
                self.users(commands::set_member(
                    test_project(),
                    user(role),
                    Some(level),
                ))
                .await;
            }
        }
    }

    /// Creates a node with one video in the project "Film", and a signed-in user for each role.
    pub(crate) async fn studio() -> (Self, VideoId) {
        let node = Self::new().await;
        let (video, _) = node.ready().await;
        node.add_users().await;
        node.users(commands::move_video(video, test_project()))
            .await;
        (node, video)
    }

    /// Sends a request as the user with `role`, or unauthenticated for `"stranger"`. A body that is
    /// not JSON is sent as a form.
    pub(crate) async fn by(&self, role: &str, method: &str, path: &str, body: &str) -> Answer {
        let token = format!("Bearer {}", secret("admin"));
        let token = if role == "stranger" {
            String::new()
        } else {
            token.replace(&secret("admin").to_string(), &secret(role).to_string())
        };
        let kind = if body.is_empty() || body.starts_with('{') {
            "application/json"
        } else {
            "application/x-www-form-urlencoded"
        };
        let mut headers = vec![("content-type", kind)];
        if role != "stranger" {
            headers.push(("authorization", token.as_str()));
        }
        self.call(method.parse().unwrap(), path, &headers, body)
            .await
    }
}

/// The lowest role that has the permission `act` under a new project's default settings.
fn least(act: Permission) -> AccessLevel {
    match act {
        Permission::Watch => AccessLevel::Viewer,
        Permission::Comment => AccessLevel::Reviewer,
        Permission::DownloadFile
        | Permission::DownloadOriginal
        | Permission::Edit
        | Permission::Share => AccessLevel::Editor,
        Permission::Moderate | Permission::Manage => AccessLevel::Manager,
    }
}

#[tokio::test]
async fn every_route_rejects_roles_without_its_permission() {
    let (node, video) = Node::studio().await;
    let pin = r#"{"in_frame":1,"text":"dark"}"#;
    let comment: Comment = node
        .by(
            "reviewer",
            "POST",
            &format!("/api/v1/videos/{video}/markers"),
            pin,
        )
        .await
        .json();
    let job = node
        .catalog
        .read(|catalog| catalog.jobs().next().unwrap().id);
    let nothing = "01a20fe8-28c5-7254-b34b-0c5202948d8f";
    for declared in routes::all() {
        let (method, route, need) = (declared.method.as_str(), declared.path, declared.permission);
        if need.is_public() {
            continue;
        }
        let (kind, id) = match route.split('/').nth(3).unwrap_or_default() {
            "videos" => ("videos", video.to_string()),
            "markers" => ("markers", comment.id.to_string()),
            "jobs" => ("jobs", job.to_string()),
            other => (other, nothing.to_owned()),
        };
        let path = |id: &str| {
            let route = route
                .replace("{id}", id)
                .replace("{name}", "x")
                .replace("{hash}", "x");
            route
                .replace("{member}", nothing)
                .replace("{folder}", nothing)
                .replace("{upload}", nothing)
                .replace("{stroke}", nothing)
        };
        let answer = node.by("stranger", method, &path(&id), "{}").await;
        assert_eq!(answer.status, StatusCode::UNAUTHORIZED, "{method} {route}");
        for (role, level) in ROLES {
            let may = match need {
                RouteAccess::Admin => role == "admin",
                RouteAccess::Machine => false,
                RouteAccess::On(_, act) if ["videos", "markers", "jobs"].contains(&kind) => {
                    role == "admin" || level.is_some_and(|level| level >= least(act))
                }
                _ => continue,
            };
            if may {
                continue;
            }
            let answer = node.by(role, method, &path(&id), "{}").await;
            let sees = level.is_some() || !matches!(need, RouteAccess::On(..));
            if sees {
                assert_eq!(
                    answer.status,
                    StatusCode::FORBIDDEN,
                    "{role}: {method} {route}"
                );
                continue;
            }
            // The response must be identical to that for an object that never existed.
            let never = node.by(role, method, &path(nothing), "{}").await;
            let text = |answer: &Answer| String::from_utf8(answer.body.to_vec()).unwrap();
            assert_eq!(
                answer.status,
                StatusCode::NOT_FOUND,
                "{role}: {method} {route}"
            );
            if never.status == StatusCode::NOT_FOUND {
                assert_eq!(
                    text(&answer).replace(&id, nothing),
                    text(&never),
                    "{method} {route}"
                );
            }
        }
    }
    // None of these requests changed anything.
    assert!(node.catalog.read(|catalog| catalog.video(video).is_some()));
}

#[tokio::test]
async fn lists_tell_nothing_about_other_projects() {
    let (node, video) = Node::studio().await;
    let tag = format!(r#"{{"videos":["{video}"],"add_tags":["Secret"]}}"#);
    let tagged = node.by("editor", "POST", "/api/v1/labels", &tag).await;
    assert_eq!(tagged.status, StatusCode::NO_CONTENT);
    let bin = format!(r#"{{"name":"Night","project":"{}"}}"#, test_project());
    let made = node.by("editor", "POST", "/api/v1/bins", &bin).await;
    assert_eq!(made.status, StatusCode::CREATED);
    let made: Bin = made.json();
    assert_eq!(made.project, test_project());
    let denied = node.by("outsider", "POST", "/api/v1/bins", &bin).await;
    denied.check_problem(404, "project_not_found");
    for (role, count) in [("outsider", 0), ("viewer", 1), ("admin", 1)] {
        for list in ["videos", "videos?q=reel", "videos?sort=duration", "jobs"] {
            let page: Page<serde_json::Value> = node
                .by(role, "GET", &format!("/api/v1/{list}"), "")
                .await
                .json();
            let is_empty = page.items.is_empty() && page.total == 0;
            assert_eq!(is_empty, count == 0, "{role}: {list}");
        }
        let facets: Facets = node.by(role, "GET", "/api/v1/facets", "").await.json();
        let counts = [facets.tags.len(), facets.bins.len(), facets.rates.len()];
        assert_eq!(counts, [count; 3], "{role}");
        let me: Me = node.by(role, "GET", "/api/v1/me", "").await.json();
        assert_eq!(me.projects.is_empty(), role == "outsider");
        let projects: Page<Project> = node.by(role, "GET", "/api/v1/projects", "").await.json();
        assert_eq!(projects.items.len(), me.projects.len());
    }
    let export = format!("/api/v1/export?videos={video}&format=csv");
    let hidden = node.by("outsider", "GET", &export, "").await;
    hidden.check_problem(404, "video_not_found");
    // Videos that the user cannot see are skipped, as if they didn't exist.
    let label = node
        .by(
            "outsider",
            "POST",
            "/api/v1/labels",
            &tag.replace("Secret", "x"),
        )
        .await;
    let skipped = serde_json::json!({ "skipped": [video] });
    assert_eq!(label.json::<serde_json::Value>(), skipped);
    let shown: Video = node
        .by("viewer", "GET", &format!("/api/v1/videos/{video}"), "")
        .await
        .json();
    assert_eq!(shown.tags, ["Secret"]);
    assert!(shown.private, "playback needs a grant");
}

/// Regression: the response revealed a bin in a project that the account cannot see.
#[tokio::test]
async fn a_bin_does_not_move_into_one_that_is_not_seen() {
    let (node, _) = Node::studio().await;
    let hidden = r#"{"name":"Secret"}"#;
    let hidden: Bin = node
        .by("admin", "POST", "/api/v1/bins", hidden)
        .await
        .json();
    assert_ne!(hidden.project, test_project());
    let own = format!(r#"{{"name":"Night","project":"{}"}}"#, test_project());
    let own: Bin = node.by("editor", "POST", "/api/v1/bins", &own).await.json();
    let into = format!(r#"{{"parent":"{}"}}"#, hidden.id);
    let path = format!("/api/v1/bins/{}/parent", own.id);
    node.by("editor", "PUT", &path, &into)
        .await
        .check_problem(404, "bin_not_found");
}

/// Regression: `/readyz` revealed file names to unauthenticated clients, while unrestricted tokens
/// didn't get them.
#[tokio::test]
async fn names_of_damaged_originals_reach_those_who_see_the_video() {
    let (node, _) = Node::studio().await;
    node.api.blobs.report_damage(&BlobHash::of(ORIGINAL));
    let ready = node.by("outsider", "GET", "/readyz", "").await;
    let text = String::from_utf8_lossy(&ready.body).into_owned();
    assert!(
        !text.contains("Reel") && text.contains("disk: 1."),
        "{text}"
    );
    let token = Secret::from_bytes([70; 32]);
    let create = AccessCommand::CreateToken(CreateApiToken {
        token: token.hash(),
        name: "farm".to_owned(),
        ..Default::default()
    });
    let create = Command::Access(create);
    node.catalog.propose(Caller::Node, create).await.unwrap();
    let token = format!("Bearer {token}");
    let with = [("authorization", token.as_str())];
    let nodes = node.get_with("/api/v1/nodes", &with).await;
    let seen = |answer: &Answer| {
        let nodes: Page<api_types::cluster::node::Node> = answer.json();
        nodes.items[0].damaged_originals.len()
    };
    assert_eq!(seen(&nodes), 1);
    for (role, count) in [("admin", 1), ("viewer", 1), ("outsider", 0)] {
        let nodes = node.by(role, "GET", "/api/v1/nodes", "").await;
        assert_eq!(seen(&nodes), count, "{role}");
    }
}

#[tokio::test]
async fn ids_in_bodies_and_queries_are_checked_too() {
    let (node, video) = Node::studio().await;
    let jobs: Page<serde_json::Value> = node
        .by(
            "outsider",
            "GET",
            &format!("/api/v1/jobs?video={video}"),
            "",
        )
        .await
        .json();
    assert_eq!((jobs.items.len(), jobs.total), (0, 0));
    let comment = format!("/api/v1/videos/{video}/markers");
    let pin = r#"{"in_frame":1,"text":"dark"}"#;
    let pin: Comment = node.by("reviewer", "POST", &comment, pin).await.json();
    let test_project = test_project();
    let form = format!("videos={video}");
    for (method, path, body, code) in [
        (
            "PUT",
            format!("videos/{video}/clip-order"),
            r#"{"clips":[]}"#,
            "video_not_found",
        ),
        (
            "POST",
            format!("markers/{}/comments", pin.id),
            r#"{"text":"x"}"#,
            "marker_not_found",
        ),
        (
            "POST",
            format!("projects/{test_project}/videos"),
            r#"{"videos":[]}"#,
            "project_not_found",
        ),
        (
            "PUT",
            format!("projects/{test_project}/members/x"),
            r#"{"level":"viewer"}"#,
            "project_not_found",
        ),
        (
            "GET",
            format!("export?videos={video}&format=csv"),
            "",
            "video_not_found",
        ),
        (
            "GET",
            format!("videos/{video}/original"),
            "",
            "video_not_found",
        ),
        ("HEAD", format!("videos/{video}/original"), "", ""),
        (
            "POST",
            "archive".to_owned(),
            form.as_str(),
            "video_not_found",
        ),
    ] {
        let answer = node
            .by("outsider", method, &format!("/api/v1/{path}"), body)
            .await;
        assert_eq!(answer.status, StatusCode::NOT_FOUND, "{method} {path}");
        if !code.is_empty() {
            answer.check_problem(404, code);
        }
    }
    for form in [&form, &format!("{form}&media=proxies")] {
        let answer = node.by("viewer", "POST", "/api/v1/archive", form).await;
        answer.check_problem(403, "forbidden");
    }
    // Managing the project in the path gives no access to the video in the body.
    let own = ProjectId::derived(Timestamp::from_millis(1), 7, 2);
    node.users(commands::create_project(own, "Own")).await;
    node.users(commands::set_member(
        own,
        user("outsider"),
        Some(AccessLevel::Manager),
    ))
    .await;
    for id in [video, testkit::world::video_id(999)] {
        let take = format!(r#"{{"videos":["{id}"]}}"#);
        for route in ["videos", "videos/preview"] {
            let path = format!("/api/v1/projects/{own}/{route}");
            let refused = node.by("outsider", "POST", &path, &take).await;
            refused.check_problem(404, "video_not_found");
        }
    }
}

#[tokio::test]
async fn restricted_responses_are_not_publicly_cacheable() {
    let (node, video) = Node::studio().await;
    let shown: Video = node
        .by("viewer", "GET", &format!("/api/v1/videos/{video}"), "")
        .await
        .json();
    let image = node.by("viewer", "GET", &shown.thumbnails[0].url, "").await;
    assert_eq!(image.status, StatusCode::OK);
    assert_eq!(
        image.header("cache-control"),
        "private, max-age=31536000, immutable"
    );
    node.by("outsider", "GET", &shown.thumbnails[0].url, "")
        .await
        .check_problem(404, "video_not_found");
    // Playback fails without a grant.
    let master = shown.hls_url.unwrap();
    node.by("viewer", "GET", &master, "")
        .await
        .check_problem(403, "grant_missing");
}

#[tokio::test]
async fn the_initial_page_data_respects_permissions() {
    let (node, _) = Node::studio().await;
    let page = async |role: &str| {
        let answer = node.by(role, "GET", "/", "").await;
        String::from_utf8_lossy(&answer.body).into_owned()
    };
    assert!(page("editor").await.contains("Reel é"));
    assert!(!page("outsider").await.contains("Reel é"));
    assert!(!page("stranger").await.contains("Reel é"));
}

#[tokio::test]
async fn a_partitioned_node_only_serves_local_clients() {
    let (node, _) = Node::studio().await;
    let api = Api::from(crate::ApiState {
        out_of_contact: node_base::runtime::Reading::new(|| Duration::from_secs(3601)),
        ..(*node.api).clone()
    });
    let router = server::router(api, Router::new(), Router::new(), true);
    let node = Node { router, ..node };
    node.by("admin", "GET", "/api/v1/videos", "")
        .await
        .check_problem(503, "out_of_contact");
    assert_eq!(node.get("/healthz").await.status, StatusCode::OK);
    assert_eq!(node.get("/api/v1/sign-in").await.status, StatusCode::OK);
    let mut request = Request::get("/api/v1/videos")
        .header(header::HOST, "localhost")
        .body(Body::empty())
        .unwrap();
    request
        .extensions_mut()
        .insert(server::local_client::Peer::Socket);
    assert_eq!(node.send(request).await.status, StatusCode::OK);
}

#[tokio::test]
async fn a_cross_site_upload_cannot_use_the_session_cookie() {
    let (node, _) = Node::studio().await;
    let cookie = format!("reelmesh_token={}", secret("editor"));
    let upload = async |origin: &str| {
        let headers = [("cookie", cookie.as_str()), ("origin", origin)];
        node.call(Method::POST, "/api/v1/uploads", &headers, "")
            .await
    };
    // The test node has no upload route, so a 404 means that authentication succeeded.
    upload("http://localhost:8080")
        .await
        .check_problem(404, "route_not_found");
    for foreign in ["http://localhost:8081", "https://evil.example", "null"] {
        upload(foreign).await.check_problem(401, "token_missing");
    }
}

#[tokio::test]
async fn a_browser_signs_a_terminal_in() {
    let (node, video) = Node::studio().await;
    let own = Secret::from_bytes([77; 32]);
    let token = format!("Bearer {own}");
    let path = format!("/api/v1/videos/{video}");
    let status = async || {
        let with = [("authorization", token.as_str())];
        node.get_with(&path, &with).await.status
    };
    assert_eq!(status().await, StatusCode::UNAUTHORIZED);
    let page = format!("/terminal?key={}&name=%3Cb%3Ebay", own.hash());
    let html = [("accept", "text/html")];
    let anonymous = node.get_with(&page, &html).await;
    assert_eq!(anonymous.status, StatusCode::SEE_OTHER);
    assert!(
        anonymous
            .header("location")
            .starts_with("/api/v1/sign-in?next=%2Fterminal%3Fkey")
    );
    let response = node.by("viewer", "GET", &page, "").await;
    let text = String::from_utf8_lossy(&response.body).into_owned();
    assert!(
        text.contains("&lt;b&gt;bay")
            && text.contains(&protocol::api_token::device_code(&own.hash()))
    );
    assert_eq!(
        status().await,
        StatusCode::UNAUTHORIZED,
        "opening it changes nothing"
    );
    let viewer = format!("Bearer {}", secret("viewer"));
    let form = [
        ("authorization", viewer.as_str()),
        ("content-type", "application/x-www-form-urlencoded"),
    ];
    let body = format!("key={}&name=bay", own.hash());
    let done = node.call(Method::POST, "/terminal", &form, &body).await;
    assert_eq!(done.status, StatusCode::OK);
    assert_eq!(status().await, StatusCode::OK);
}

#[tokio::test]
async fn comments_belong_to_their_author() {
    let (node, video) = Node::studio().await;
    let path = format!("/api/v1/videos/{video}/markers");
    let pin = r#"{"in_frame":1,"text":"dark","author":"Somebody else"}"#;
    let comment: Comment = node.by("reviewer", "POST", &path, pin).await.json();
    assert_eq!(
        (comment.author.as_str(), comment.author_id),
        ("reviewer", Some(user("reviewer")))
    );
    let path = format!("/api/v1/markers/{}", comment.id);
    let edit = r#"{"text":"bright"}"#;
    node.by("editor", "PATCH", &path, edit)
        .await
        .check_problem(403, "forbidden");
    for role in ["reviewer", "manager"] {
        assert_eq!(
            node.by(role, "PATCH", &path, edit).await.status,
            StatusCode::OK,
            "{role}"
        );
    }
    let resolve = r#"{"resolved":true}"#;
    assert_eq!(
        node.by("editor", "PATCH", &path, resolve).await.status,
        StatusCode::OK
    );
}

#[tokio::test]
async fn events_are_filtered_by_current_permissions() {
    let (node, video) = Node::studio().await;
    tokio::time::pause();
    let shutdown = CancellationToken::new();
    tokio::spawn(crate::events::run(node.api.clone(), shutdown.clone()));
    let follow = async |role: &str| {
        let request = Request::get("/api/v1/events")
            .header(header::HOST, "localhost")
            .header(header::AUTHORIZATION, format!("Bearer {}", secret(role)));
        let request = request.body(Body::empty()).unwrap();
        let answer = node.router.clone().oneshot(request).await.unwrap();
        answer.into_body().into_data_stream()
    };
    let (mut viewer, mut outsider) = (follow("viewer").await, follow("outsider").await);
    let rename = r#"{"filename":"new.mov"}"#;
    let path = format!("/api/v1/videos/{video}");
    let renamed = node.by("editor", "PATCH", &path, rename).await;
    assert_eq!(renamed.status, StatusCode::OK);
    let mut text = String::new();
    while !text.contains("new.mov") {
        text += str::from_utf8(&viewer.next().await.unwrap().unwrap()).unwrap();
    }
    node.users(commands::set_member(test_project(), user("viewer"), None))
        .await;
    while !text.contains("event: reset") {
        text += str::from_utf8(&viewer.next().await.unwrap().unwrap()).unwrap();
    }
    // The outsider only gets node events, which are sent every two seconds.
    let mut heard = String::new();
    while !heard.contains("event: node") {
        heard += str::from_utf8(&outsider.next().await.unwrap().unwrap()).unwrap();
    }
    assert!(!heard.contains(&video.to_string()), "{heard}");
    shutdown.cancel();
}

#[tokio::test]
async fn restoring_a_video_is_recorded_in_the_audit_log() {
    let (node, video) = Node::studio().await;
    let path = format!("/api/v1/videos/{video}");
    assert_eq!(
        node.by("editor", "DELETE", &path, "").await.status,
        StatusCode::NO_CONTENT
    );
    node.by("editor", "GET", &path, "")
        .await
        .check_problem(404, "video_not_found");
    let trash: Page<TrashedVideo> = node.by("editor", "GET", "/api/v1/trash", "").await.json();
    assert_eq!(trash.items[0].deleted_by.as_deref(), Some("editor"));
    let hidden: Page<TrashedVideo> = node.by("outsider", "GET", "/api/v1/trash", "").await.json();
    assert!(hidden.items.is_empty());
    let forever = format!("/api/v1/trash/{video}");
    node.by("editor", "DELETE", &forever, "")
        .await
        .check_problem(403, "forbidden");
    let restore = format!("{path}/restore");
    node.by("outsider", "POST", &restore, "")
        .await
        .check_problem(404, "video_not_found");
    let back: Video = node.by("editor", "POST", &restore, "").await.json();
    assert!(back.hls_url.is_some(), "it plays at once");
    let audit_log: Page<AuditEntry> = node.by("manager", "GET", "/api/v1/trail", "").await.json();
    let actions: Vec<&str> = audit_log
        .items
        .iter()
        .map(|entry| entry.text.as_str())
        .take(2)
        .collect();
    assert_eq!(
        actions,
        [
            "editor restored Reel é.mov from the trash",
            "editor moved Reel é.mov to the trash",
        ]
    );
    let none: Page<AuditEntry> = node.by("editor", "GET", "/api/v1/trail", "").await.json();
    assert!(none.items.is_empty());
    let put = Command::Trash(TrashCommand::Put { video });
    node.catalog.propose(Caller::Node, put).await.unwrap();
    let gone = node.by("manager", "DELETE", &forever, "").await;
    assert_eq!(gone.status, StatusCode::NO_CONTENT);
    node.by("manager", "POST", &restore, "")
        .await
        .check_problem(404, "video_not_found");
}

#[tokio::test]
async fn the_first_administrator_signs_in_by_the_link() {
    let node = Node::new().await;
    let me: Me = node.get("/api/v1/me").await.json();
    assert!(!me.has_users && me.is_admin);
    let new = r#"{"name":"ana@studio.example","is_admin":true}"#;
    // The first user cannot be created over the network.
    let refused = node.json(Method::POST, "/api/v1/people", new).await;
    refused.check_problem(403, "not_local");
    let mut request = Request::post("/api/v1/people")
        .header(header::HOST, "localhost")
        .header(header::CONTENT_TYPE, "application/json")
        .body(Body::from(new))
        .unwrap();
    request
        .extensions_mut()
        .insert(server::local_client::Peer::Socket);
    let invitation: api_types::access::users::Invitation = node.send(request).await.json();
    node.get("/api/v1/videos")
        .await
        .check_problem(401, "token_missing");

    // Email clients prefetch links, so opening the invitation must not use it up.
    for _ in 0..3 {
        assert_eq!(node.get(&invitation.path).await.status, StatusCode::OK);
    }
    let page = node.get(&invitation.path).await;
    assert!(String::from_utf8_lossy(&page.body).contains("ana@studio.example"));
    let code = invitation.path.split_once('=').unwrap().1;
    let form = [("content-type", "application/x-www-form-urlencoded")];
    let choose = async |password: &str| {
        let body = format!("code={code}&password={password}&again={password}");
        node.call(Method::POST, "/api/v1/invitation", &form, &body)
            .await
    };
    let short = choose("short").await;
    assert_eq!(short.status, StatusCode::UNPROCESSABLE_ENTITY);
    assert!(
        String::from_utf8_lossy(&short.body)
            .contains("The password must be 10 to 200 characters long.")
    );
    let chosen = choose("correct+horse").await;
    assert_eq!(chosen.status, StatusCode::SEE_OTHER);
    let cookie = chosen
        .header("set-cookie")
        .split(';')
        .next()
        .unwrap()
        .to_owned();
    let me: Me = node
        .get_with("/api/v1/me", &[("cookie", &cookie)])
        .await
        .json();
    assert_eq!(me.user.unwrap().name, "ana@studio.example");
    assert_eq!(choose("correct+horse").await.status, StatusCode::GONE);

    let body = "name=ANA@studio.example&password=correct+horse";
    let signed_in = node
        .call(Method::POST, "/api/v1/sign-in", &form, body)
        .await;
    assert_eq!(signed_in.status, StatusCode::SEE_OTHER);
    let wrong = node
        .call(
            Method::POST,
            "/api/v1/sign-in",
            &form,
            "name=ana&password=x",
        )
        .await;
    assert_eq!(wrong.status, StatusCode::UNAUTHORIZED);
    let json = r#"{"name":"ana@studio.example","password":"correct horse","token_name":"laptop"}"#;
    let token: api_types::access::users::SignedIn = node
        .json(Method::POST, "/api/v1/session", json)
        .await
        .json();
    let token = format!("Bearer {}", token.token.unwrap());
    let with = [("authorization", token.as_str())];
    assert_eq!(
        node.get_with("/api/v1/videos", &with).await.status,
        StatusCode::OK
    );
    let out = node
        .call(Method::DELETE, "/api/v1/session", &with, "")
        .await;
    assert_eq!(out.status, StatusCode::NO_CONTENT);
    node.get_with("/api/v1/videos", &with)
        .await
        .check_problem(401, "token_unknown");
    assert_eq!(
        node.get_with("/api/v1/videos", &[("cookie", &cookie)])
            .await
            .status,
        StatusCode::OK
    );
}

#[tokio::test]
async fn an_administrator_who_revokes_a_token_cancels_its_uploads() {
    let (node, _) = Node::studio().await;
    let token = Secret::from_bytes([77; 32]).hash();
    let create = AccessCommand::CreateToken(CreateApiToken {
        token,
        name: "ingest".to_owned(),
        ..Default::default()
    });
    let upload = UploadId::from_uuid(uuid::Uuid::now_v7());
    let open = catalog::upload::OpenUpload {
        upload,
        video: VideoId::from_uuid(uuid::Uuid::now_v7()),
        filename: "reel.mov".to_owned(),
        size_bytes: 10,
        node: node.catalog.node(),
        ..Default::default()
    };
    for command in [
        Command::Access(create),
        open.into_command(None, Some(token)),
    ] {
        node.catalog.propose(Caller::Node, command).await.unwrap();
    }
    assert!(node.catalog.read(|all| all.upload(upload).is_some()));
    let answer = node
        .by("admin", "DELETE", "/api/v1/api-tokens/ingest", "")
        .await;
    assert_eq!(answer.status, StatusCode::NO_CONTENT);
    assert!(node.catalog.read(|all| all.upload(upload).is_none()));
}

#[tokio::test]
async fn adding_to_an_archived_project_names_it_only_to_its_managers() {
    let (node, _) = Node::studio().await;
    let path = format!("/api/v1/projects/{}", test_project());
    let archived = node
        .by("manager", "PATCH", &path, r#"{"is_closed":true}"#)
        .await;
    assert_eq!(archived.status, StatusCode::OK);
    let bin = format!(r#"{{"name":"Night","project":"{}"}}"#, test_project());
    for (role, is_named) in [("admin", true), ("outsider", false)] {
        let answer = node.by(role, "POST", "/api/v1/bins", &bin).await;
        let body = String::from_utf8_lossy(&answer.body);
        assert_eq!(body.contains("is archived"), is_named, "{role}: {body}");
    }
}
