//! Tests of review links: guest access, passwords and disabled links.

use api_types::Page;
use api_types::access::users::Me;
use api_types::library::trash::AuditEntry;
use api_types::library::video::Video;
use api_types::review::Comment;
use api_types::review::review_link::{Review, ReviewLink, SharedComment, Versions};
use futures::StreamExt as _;
use testkit::{commands, samples};

use crate::tests::*;

/// A guest's browser, which keeps its cookie between requests.
pub(in crate::tests) struct Browser<'a> {
    node: &'a Node,
    link: String,
    cookie: std::cell::RefCell<String>,
}

impl<'a> Browser<'a> {
    pub(in crate::tests) fn new(node: &'a Node, review_link: &ReviewLink) -> Self {
        let (_, link) = review_link.url.split_once("/r/").unwrap();
        Self {
            node,
            link: format!("/r/{link}"),
            cookie: std::cell::RefCell::default(),
        }
    }

    pub(super) async fn ask(&self, method: Method, path: &str, body: &serde_json::Value) -> Answer {
        let cookie = self.cookie.borrow().clone();
        let mut headers = vec![("content-type", "application/json")];
        if !cookie.is_empty() {
            headers.push(("cookie", &cookie));
        }
        let path = format!("{}{path}", self.link);
        let body = if body.is_null() {
            String::new()
        } else {
            body.to_string()
        };
        let answer = self.node.call(method, &path, &headers, &body).await;
        let set = answer.header("set-cookie");
        if let Some((value, rest)) = set.split_once(';') {
            assert!(rest.contains("HttpOnly") && rest.contains(&format!("Path={}", self.link)));
            *self.cookie.borrow_mut() = value.to_owned();
        }
        answer
    }

    pub(in crate::tests) async fn get(&self, path: &str) -> Answer {
        self.ask(Method::GET, path, &serde_json::Value::Null).await
    }

    pub(super) async fn review(&self) -> Review {
        self.get("/review").await.json()
    }
}

impl Node {
    pub(super) async fn review_link(&self, body: serde_json::Value) -> ReviewLink {
        let answer = self
            .by("editor", "POST", "/api/v1/shares", &body.to_string())
            .await;
        assert_eq!(answer.status, StatusCode::CREATED, "{:?}", answer.body);
        answer.json()
    }
}

/// Requests for the routes of a review link, each with a valid body.
fn guest_requests(video: VideoId, comment: &str, reply: &str) -> Vec<(Method, String, String)> {
    let text = r#"{"text":"x","name":"Guest"}"#;
    let requests = [
        ("GET", "/review".to_owned(), ""),
        ("GET", "/events".to_owned(), ""),
        ("GET", format!("/videos/{video}/thumbnail"), ""),
        ("GET", format!("/videos/{video}/subtitles"), ""),
        ("GET", format!("/files/original/{video}"), ""),
        (
            "POST",
            format!("/videos/{video}/notes"),
            r#"{"in_frame":1,"text":"x","name":"Guest"}"#,
        ),
        (
            "PUT",
            format!("/videos/{video}/verdict"),
            r#"{"decision":"approved","name":"Guest"}"#,
        ),
        (
            "PUT",
            format!("/videos/{video}/progress"),
            r#"{"permille":5}"#,
        ),
        ("PUT", "/leading".to_owned(), r#"{"video":null}"#),
        ("POST", format!("/notes/{comment}/comments"), text),
        (
            "POST",
            format!("/notes/{comment}/strokes"),
            r#"{"shape":"pen","points":[[1,1]]}"#,
        ),
        ("PATCH", format!("/notes/{comment}"), r#"{"text":"y"}"#),
        ("PATCH", format!("/comments/{reply}"), r#"{"text":"y"}"#),
        ("DELETE", format!("/comments/{reply}"), ""),
        ("DELETE", format!("/notes/{comment}"), ""),
    ];
    requests
        .into_iter()
        .map(|(method, path, body)| (method.parse().unwrap(), path, body.to_owned()))
        .collect()
}

async fn check_all(browser: &Browser<'_>, paths: &[(Method, String, String)], expected: u16) {
    for (method, path, body) in paths {
        let body = serde_json::from_str(body).unwrap_or_default();
        let answer = browser.ask(method.clone(), path, &body).await;
        assert_eq!(answer.status.as_u16(), expected, "{method} {path}");
    }
}

#[tokio::test]
async fn links_have_pages_only_on_request() {
    let (node, video) = Node::studio().await;
    for _ in 0..2 {
        node.review_link(serde_json::json!({ "items": [{ "video": video }] }))
            .await;
    }

    let all: Page<ReviewLink> = node
        .by("editor", "GET", "/api/v1/shares?limit=1", "")
        .await
        .json();
    assert_eq!(all.items.len(), 2);

    let mut cursor = Some(String::new());
    for review_link in all.items {
        let path = format!("/api/v1/shares?page_size=1&cursor={}", cursor.unwrap());
        let page: Page<ReviewLink> = node.by("editor", "GET", &path, "").await.json();
        assert_eq!((page.total, page.items.len()), (2, 1));
        assert_eq!(page.items[0].id, review_link.id);
        cursor = page.next_cursor;
    }
    assert_eq!(cursor, None);
}

#[tokio::test]
async fn review_routes_need_the_password_and_an_active_link() {
    let (node, video) = Node::studio().await;
    let review_link = node
        .review_link(serde_json::json!({
            "items": [{ "video": video }], "passphrase": "open sesame", "download": ["original"],
        }))
        .await;
    assert_eq!(review_link.title, "Reel é.mov");
    assert!(review_link.has_password && review_link.is_open);
    let guest = Browser::new(&node, &review_link);
    let none = "01a20fe8-28c5-7254-b34b-0c5202948d8f";
    check_all(&guest, &guest_requests(video, none, none), 401).await;
    let page = guest.get("").await;
    let text = String::from_utf8_lossy(&page.body).into_owned();
    assert!(!text.contains("Reel é"), "the page tells nothing before");
    let unlock = async |password: &str| {
        let body = serde_json::json!({ "passphrase": password });
        guest.ask(Method::POST, "/passphrase", &body).await
    };
    unlock("open barley")
        .await
        .check_problem(403, "passphrase_wrong");
    assert_eq!(unlock("open sesame ").await.status, StatusCode::NO_CONTENT);
    assert_eq!(guest.review().await.videos.len(), 1);

    // Once the guest has a comment and a reply, every request succeeds.
    let comment = serde_json::json!({ "in_frame": 1, "text": "dark", "name": "Guest" });
    let comment: SharedComment = guest
        .ask(Method::POST, &format!("/videos/{video}/notes"), &comment)
        .await
        .json();
    let reply = serde_json::json!({ "text": "very", "name": "Guest" });
    let path = format!("/notes/{}/comments", comment.id);
    let comment: SharedComment = guest.ask(Method::POST, &path, &reply).await.json();
    let paths = guest_requests(
        video,
        &comment.id.to_string(),
        &comment.replies[0].id.to_string(),
    );
    for (method, path, body) in paths.iter().filter(|(_, path, _)| path != "/events") {
        let body = serde_json::from_str(body).unwrap_or_default();
        let answer = guest.ask(method.clone(), path, &body).await;
        let is_fine = answer.status.is_success() || answer.status.is_redirection();
        assert!(is_fine, "{method} {path}: {:?}", answer.body);
    }

    // Changing the password locks out all guests, and so does disabling the link.
    let change = async |body: &str| {
        let path = format!("/api/v1/shares/{}", review_link.id);
        let answer = node.by("editor", "PATCH", &path, body).await;
        assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);
    };
    change(r#"{"passphrase":"another one"}"#).await;
    check_all(&guest, &paths, 401).await;
    change(r#"{"passphrase":null,"ended":true}"#).await;
    check_all(&guest, &paths, 404).await;
    assert_eq!(guest.get("").await.status, StatusCode::NOT_FOUND);
    change(r#"{"ended":false}"#).await;
    assert_eq!(guest.review().await.videos.len(), 1);
    // A link that never existed gets the same response.
    let other = Browser {
        link: guest.link.replace(|c: char| c.is_ascii_digit(), "a"),
        ..Browser::new(&node, &review_link)
    };
    check_all(&other, &paths, 404).await;
}

#[tokio::test]
async fn guests_see_no_internal_data() {
    let (node, video) = Node::studio().await;
    let comment = |text: &str, shared: bool| {
        serde_json::json!({ "in_frame": 1, "text": text, "shared": shared }).to_string()
    };
    let comments = format!("/api/v1/videos/{video}/markers");
    node.by("editor", "POST", &comments, &comment("internal", false))
        .await;
    let shared: Comment = node
        .by(
            "editor",
            "POST",
            &comments,
            &comment("for the client", true),
        )
        .await
        .json();
    let replies = format!("/api/v1/markers/{}/comments", shared.id);
    for (text, shared) in [("aside", false), ("please look", true)] {
        let reply = serde_json::json!({ "text": text, "shared": shared }).to_string();
        node.by("reviewer", "POST", &replies, &reply).await;
    }
    let label = format!(r#"{{"videos":["{video}"],"add_tags":["Hidden tag"]}}"#);
    node.by("editor", "POST", "/api/v1/labels", &label).await;
    let review_link = node
        .review_link(serde_json::json!({ "items": [{ "newest_of": video }] }))
        .await;
    let guest = Browser::new(&node, &review_link);
    let review = guest.review().await;
    let comments = &review.videos[0].comments;
    assert_eq!(comments.len(), 1);
    assert_eq!((comments[0].replies.len(), comments[0].is_mine), (1, false));
    let hash = node
        .catalog
        .read(|catalog| catalog.video(video).unwrap().blob);
    for path in ["", "/review"] {
        let answer = guest.get(path).await;
        let text = String::from_utf8_lossy(&answer.body).into_owned();
        let hash = hash.unwrap().to_string();
        for word in [
            "internal",
            "aside",
            "Hidden",
            "\"Film\"",
            &hash,
            "\"copies\"",
            "\"node\"",
        ] {
            assert!(!text.contains(word), "{path} has {word}");
        }
    }
    // The link doesn't allow downloading the original, so the request fails.
    assert!(review.videos[0].files.is_empty());
    let path = format!("/files/original/{video}");
    guest.get(&path).await.check_problem(404, "video_not_found");
    // The guest cookie gives no access to the API.
    let cookie = guest.cookie.borrow().clone();
    let answer = node
        .get_with("/api/v1/videos", &[("cookie", &cookie)])
        .await;
    assert_eq!(answer.status, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn guest_comments_reach_the_team_and_only_the_author_can_edit_them() {
    let (node, video) = Node::studio().await;
    let review_link = node
        .review_link(serde_json::json!({ "items": [{ "video": video }], "title": "Cut 3" }))
        .await;
    let (ana, ben) = (
        Browser::new(&node, &review_link),
        Browser::new(&node, &review_link),
    );
    let new = serde_json::json!({
        "in_frame": 2, "text": "too bright", "name": " Ana ",
        "strokes": [{ "shape": "box", "points": [[0, 0], [65535, 65535]] }],
    });
    let path = format!("/videos/{video}/notes");
    let comment: SharedComment = ana.ask(Method::POST, &path, &new).await.json();
    assert_eq!(
        (
            comment.author.as_str(),
            comment.strokes.len(),
            comment.is_mine
        ),
        ("Ana", 1, true)
    );
    let seen = ben.review().await;
    assert!(!seen.videos[0].comments[0].is_mine);
    let path = format!("/notes/{}", comment.id);
    let change = serde_json::json!({ "text": "fine" });
    let refused = ben.ask(Method::PATCH, &path, &change).await;
    assert_eq!(refused.status, StatusCode::FORBIDDEN);
    let unnamed = serde_json::json!({ "in_frame": 2, "text": "x", "name": " " });
    let comments_path = format!("/videos/{video}/notes");
    ben.ask(Method::POST, &comments_path, &unnamed)
        .await
        .check_problem(422, "name_missing");
    let approval = serde_json::json!({ "decision": "needs_changes", "name": "Ana" });
    let path = format!("/videos/{video}/verdict");
    assert_eq!(
        ana.ask(Method::PUT, &path, &approval).await.status,
        StatusCode::OK
    );

    let comments: Page<Comment> = node
        .by(
            "viewer",
            "GET",
            &format!("/api/v1/videos/{video}/markers"),
            "",
        )
        .await
        .json();
    let listed = &comments.items[0];
    assert!(listed.guest && listed.shared && listed.author_id.is_none());
    let shown: Video = node
        .by("viewer", "GET", &format!("/api/v1/videos/{video}"), "")
        .await
        .json();
    assert_eq!(shown.approvals[0].link.as_deref(), Some("Cut 3"));
    let audit_log: Page<AuditEntry> = node.by("manager", "GET", "/api/v1/trail", "").await.json();
    let texts: Vec<&str> = audit_log
        .items
        .iter()
        .map(|entry| entry.text.as_str())
        .collect();
    assert!(
        texts
            .iter()
            .any(|text| text.contains("a guest commented on")),
        "{texts:?}"
    );
}

#[tokio::test]
async fn guests_get_presenter_and_link_ended_events() {
    let (node, video) = Node::studio().await;
    let review_link = node
        .review_link(serde_json::json!({ "items": [{ "video": video }] }))
        .await;
    let guest = Browser::new(&node, &review_link);
    let request = Request::get(format!("{}/events", guest.link))
        .header(header::HOST, "localhost:8080")
        .body(Body::empty())
        .unwrap();
    let response = node.router.clone().oneshot(request).await.unwrap();
    let mut events = response.into_body().into_data_stream();
    let mut next = async |expected: &str| {
        let mut text = String::new();
        while !text.contains(expected) {
            let part = tokio::time::timeout(Duration::from_secs(20), events.next()).await;
            let part = part.unwrap_or_else(|_| panic!("no {expected} in {text:?}"));
            text += std::str::from_utf8(&part.unwrap().unwrap()).unwrap();
        }
        text
    };
    next("reelmesh").await;
    let lead =
        serde_json::json!({ "video": video, "frame": 7, "is_playing": false, "name": "Ana" });
    let answer = guest.ask(Method::PUT, "/leading", &lead).await;
    assert_eq!(answer.status, StatusCode::NO_CONTENT);
    assert!(next("event: leading").await.contains("\"frame\":7"));
    assert_eq!(guest.review().await.leading.unwrap().frame, 7);
    let path = format!("/api/v1/shares/{}", review_link.id);
    node.by("editor", "PATCH", &path, r#"{"ended":true}"#).await;
    next("event: ended").await;
}

#[tokio::test]
async fn review_links_need_the_share_permission() {
    let (node, video) = Node::studio().await;
    let new = serde_json::json!({ "items": [{ "video": video }] }).to_string();
    for (role, status) in [("viewer", 403), ("reviewer", 403), ("outsider", 404)] {
        let answer = node.by(role, "POST", "/api/v1/shares", &new).await;
        assert_eq!(answer.status.as_u16(), status, "{role}");
    }
    for (body, code) in [
        (serde_json::json!({ "items": [] }), "share_is_empty"),
        (serde_json::json!({ "items": [{}] }), "bad_share_item"),
        (
            serde_json::json!({ "items": [{ "video": video }], "passphrase": "" }),
            "bad_passphrase",
        ),
    ] {
        let answer = node
            .by("editor", "POST", "/api/v1/shares", &body.to_string())
            .await;
        answer.check_problem(422, code);
    }
    let review_link = node
        .review_link(serde_json::json!({ "items": [{ "video": video }] }))
        .await;
    let path = format!("/api/v1/shares/{}", review_link.id);
    for (role, count) in [("editor", 1), ("viewer", 0), ("outsider", 0)] {
        let page: Page<ReviewLink> = node.by(role, "GET", "/api/v1/shares", "").await.json();
        assert_eq!(page.items.len(), count, "{role}");
    }
    node.by("outsider", "GET", &path, "")
        .await
        .check_problem(404, "share_not_found");
    let me: Me = node.by("editor", "GET", "/api/v1/me", "").await.json();
    assert_eq!(review_link.created_by, me.user.map(|user| user.name));
    let gone = node.by("manager", "DELETE", &path, "").await;
    assert_eq!(gone.status, StatusCode::NO_CONTENT);
    assert_eq!(
        Browser::new(&node, &review_link)
            .get("/review")
            .await
            .status,
        StatusCode::NOT_FOUND
    );
}

#[tokio::test]
async fn a_new_version_is_offered_by_its_name_and_stacked() {
    let node = Node::new().await;
    let mut videos = Vec::new();
    for (number, name) in [(1, "Cut v3.mov"), (2, "cut v4.mov"), (3, "other v5.mov")] {
        let content = format!("film {number}");
        let (video, _) = fixture::probed(&node.catalog, number, name, content.as_bytes()).await;
        videos.push(video);
    }
    let path = format!("/api/v1/videos/{}/versions", videos[1]);
    let versions: Versions = node.get(&path).await.json();
    assert_eq!(versions.versions.len(), 1);
    let offered: Vec<VideoId> = versions.candidates.iter().map(|one| one.video).collect();
    assert_eq!(offered, [videos[0]]);
    let add = serde_json::json!({ "video": videos[1] }).to_string();
    let onto = format!("/api/v1/videos/{}/versions", videos[0]);
    let stacked: Versions = node.json(Method::POST, &onto, &add).await.json();
    assert_eq!(stacked.versions.len(), 2);
    let shown: Video = node
        .get(&format!("/api/v1/videos/{}", videos[1]))
        .await
        .json();
    assert_eq!((shown.version, shown.versions), (2, 2));
    assert_eq!(
        node.json(Method::DELETE, &path, "").await.status,
        StatusCode::NO_CONTENT
    );
    let apart: Versions = node.get(&onto).await.json();
    assert_eq!(apart.versions.len(), 1);
}

#[tokio::test]
async fn guests_of_a_subclip_read_and_write_only_its_comments() {
    use serde_json::json;

    let (node, video) = Node::studio().await;
    let path = format!("/api/v1/videos/{video}/clips");
    let range = r#"{"in_frame":2,"out_frame":5}"#;
    let subclip: serde_json::Value = node.by("editor", "POST", &path, range).await.json();
    let whole = node
        .review_link(json!({ "items": [{ "video": video }] }))
        .await;
    let part = node
        .review_link(json!({ "items": [{ "clip": subclip["id"] }], "restrict_subclips": false }))
        .await;
    let (whole, part) = (Browser::new(&node, &whole), Browser::new(&node, &part));
    let path = format!("/videos/{video}/notes");
    let new =
        |start, end| json!({ "in_frame": start, "out_frame": end, "text": "x", "name": "Ana" });

    let refused = part.ask(Method::POST, &path, &new(7, 8)).await;
    assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY);
    let trimmed: SharedComment = part.ask(Method::POST, &path, &new(3, 8)).await.json();
    assert_eq!((trimmed.in_frame, trimmed.out_frame), (3, 5));
    let outside: SharedComment = whole.ask(Method::POST, &path, &new(7, 8)).await.json();
    let path = format!("/notes/{}/comments", outside.id);
    let reply = json!({ "text": "x", "name": "Ben" });
    let refused = part.ask(Method::POST, &path, &reply).await;
    assert_eq!(refused.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_link_to_a_subclip_plays_nothing_once_the_render_is_cancelled() {
    use catalog::access::caller::Caller;
    use catalog::access::users::{MoveVideos, UserCommand};
    use catalog::render::job::Phase;
    use protocol::job::Unit;

    let (node, _) = Node::studio().await;
    let probe = fixture::long_probe();
    let (video, _) = fixture::probed_as(&node.catalog, 99, "long.mov", b"long", probe).await;
    let (videos, to) = (vec![video], access::users::test_project());
    node.users(UserCommand::MoveVideos(MoveVideos {
        videos,
        to,
        into: None,
    }))
    .await;
    let start = |unit| matches!(unit, Unit::Piece(0) | Unit::Audio(0));
    fixture::render_some(&node.catalog, video, &node.outbox(), start).await;
    node.publish_until(|c| crate::view::stored(c, c.video(video).unwrap()).is_some())
        .await;
    let path = format!("/api/v1/videos/{video}/clips");
    let range = r#"{"in_frame":600,"out_frame":700}"#;
    let subclip: serde_json::Value = node.by("editor", "POST", &path, range).await.json();
    let items =
        serde_json::json!({ "items": [{ "clip": subclip["id"] }], "restrict_subclips": false });
    let guest = Browser::new(&node, &node.review_link(items).await);
    let url = guest.review().await.videos.remove(0).hls_url.unwrap();
    assert!(url.ends_with("/clips/600-700/master.m3u8"), "{url}");

    let job = node.catalog.read(|c| {
        let mut jobs = c.jobs_of_video(video);
        let queued = jobs.find(|job| {
            job.state.phase() == Phase::Waiting && job.class() == catalog::render::job::Class::Bulk
        });
        queued.unwrap().id
    });
    let cancel = catalog::Command::CancelJob { job };
    node.catalog.propose(Caller::Node, cancel).await.unwrap();
    assert_eq!(guest.review().await.videos[0].hls_url, None);
}

/// Uploads the two chapters of a recording, and probes them until they are joined.
async fn spanned_recording(node: &Node) -> [VideoId; 2] {
    use catalog::access::caller::Caller;
    use catalog::command::{AssignJob, JobResult};
    use catalog::render::job::{Kind, State};
    use catalog::upload::card::{AddFile, CardCommand};
    use protocol::id::{BlobHash, NodeId};
    use testkit::world::{at_ms, card_id, probe, upload_id, video_id};

    let propose = async |command: catalog::Command| {
        node.catalog.propose(Caller::Node, command).await.unwrap();
    };
    for (number, name) in [(71, "GX010007.MP4"), (72, "GX020007.MP4")] {
        let (upload, video) = (upload_id(number), video_id(number));
        let (blob, spool) = (BlobHash::of(name.as_bytes()), node.data.path().join(name));
        std::fs::write(&spool, name).unwrap();
        drop(node.api.blobs.adopt(&spool, &blob).unwrap());
        let open = commands::open_upload(upload, video, name, name.len() as u64, NodeId(1));
        propose(open).await;
        let location = samples::location(card_id(1), name);
        let video = Some(video);
        propose(catalog::Command::Card(CardCommand::File(AddFile {
            video,
            location,
        })))
        .await;
        let complete = commands::complete_upload(upload, blob, NodeId(1));
        propose(complete).await;
    }
    while let Some((job, epoch, inputs)) = node.catalog.read(|all| {
        let mut jobs = all.jobs();
        let job = jobs.find(|job| job.kind == Kind::Probe && job.state == State::Waiting)?;
        Some((job.id, job.epoch + 1, all.inputs_of(job).count()))
    }) {
        let mut found = probe(320, 180, 100 * inputs as u64, true);
        found.found.ends = (inputs == 1).then(protocol::media::probe::Ends::default);
        found.found.parts = u32::try_from(inputs - 1).unwrap();
        let assign = AssignJob::new(job, NodeId(1), at_ms(15_000));
        propose(catalog::Command::AssignJob(assign)).await;
        let result = JobResult::Probe(Box::new(found));
        let finish = commands::finish_job(job, epoch, NodeId(1), result);
        propose(finish).await;
    }
    [71, 72].map(video_id)
}

#[tokio::test]
async fn a_link_offers_every_file_of_a_spanned_recording() {
    let (node, other) = Node::studio().await;
    let [video, part] = spanned_recording(&node).await;
    let review_link = async |video: VideoId, download: &[&str]| {
        let body = serde_json::json!({ "items": [{ "video": video }], "download": download });
        let body = body.to_string();
        let answer = node.by("admin", "POST", "/api/v1/shares", &body).await;
        Browser::new(&node, &answer.json::<ReviewLink>())
    };
    let guest = review_link(video, &["original"]).await;
    let files = guest.review().await.videos.remove(0).files;
    let names: Vec<&str> = files.iter().map(|file| file.name.as_str()).collect();
    assert_eq!(names, ["GX010007.MP4", "GX020007.MP4"]);
    for file in &files {
        let answer = guest.get(file.url.strip_prefix(&guest.link).unwrap()).await;
        assert_eq!(String::from_utf8_lossy(&answer.body), file.name);
    }
    for guest in [
        review_link(video, &[]).await,
        review_link(other, &["original"]).await,
    ] {
        let answer = guest.get(&format!("/files/original/{part}")).await;
        answer.check_problem(404, "video_not_found");
    }
}

#[tokio::test]
async fn links_and_webhooks_end_with_their_creator_until_a_user_takes_them_over() {
    use serde_json::{Value, json};

    let project = access::users::test_project();
    let editor = access::users::user("editor");
    let account = format!("/people/{editor}");
    let settings = format!("/projects/{project}");
    let member = format!("{settings}/members/{editor}");

    // Whether the review link, the upload link and the webhook stay active.
    for (method, path, change, expected) in [
        ("PATCH", &account, r#"{"is_disabled":true}"#, [false; 3]),
        ("DELETE", &account, "", [false; 3]),
        ("DELETE", &member, "", [false; 3]),
        ("PUT", &member, r#"{"level":"reviewer"}"#, [false; 3]),
        ("PUT", &member, r#"{"level":"editor"}"#, [true, true, false]),
    ] {
        let (node, video) = Node::studio().await;
        let must = async |role: &str, method: &str, path: &str, body: &str| {
            let path = format!("/api/v1{path}");
            let answer = node.by(role, method, &path, body).await;
            assert!(answer.status.is_success(), "{path}: {:?}", answer.body);
            serde_json::from_slice::<Value>(&answer.body).unwrap_or_default()
        };
        let active = async || {
            let mut active = Vec::new();
            for path in ["/shares", "/upload-links", "/webhooks"] {
                let item = &must("manager", "GET", path, "").await["items"][0];
                active.push(item["is_open"] == true || item.get("off") == Some(&Value::Null));
            }
            active
        };

        // The editor is promoted, because only managers can create webhooks.
        must("manager", "PUT", &member, r#"{"level":"manager"}"#).await;
        let link = node
            .review_link(json!({ "items": [{ "video": video }] }))
            .await;
        let new = json!({
            "title": "Footage", "project": project,
            "expires_at": "2100-01-01T00:00:00Z", "limit_bytes": 1000,
        });
        let upload_link = must("editor", "POST", "/upload-links", &new.to_string()).await;
        let new = json!({ "url": "https://hooks.example/", "project": project }).to_string();
        let webhook = must("editor", "POST", "/webhooks", &new).await;
        assert_eq!(active().await, [true; 3]);

        must("admin", method, path, change).await;
        assert_eq!(active().await, expected, "{method} {path} {change}");
        let page = Browser::new(&node, &link).get("/review").await;
        assert_eq!(page.status, if expected[0] { 200 } else { 404 });

        for (path, id, body) in [
            ("shares", &json!(link.id), r#"{"ended":false}"#),
            (
                "upload-links",
                &upload_link["id"],
                r#"{"is_disabled":false}"#,
            ),
            ("webhooks", &webhook["webhook"]["id"], r#"{"is_on":true}"#),
        ] {
            let path = format!("/{path}/{}", id.as_str().unwrap());
            must("manager", "PATCH", &path, body).await;
        }
        // They outlast other changes of access.
        for change in [
            r#"{"editors_share":false}"#,
            r#"{"is_closed":true}"#,
            r#"{"is_closed":false}"#,
        ] {
            must("manager", "PATCH", &settings, change).await;
        }
        assert_eq!(active().await, [true; 3]);
    }
}

#[tokio::test]
async fn an_editors_link_to_originals_ends_with_their_permission_to_download_them() {
    let (node, video) = Node::studio().await;
    let new = serde_json::json!({ "items": [{ "video": video }], "download": ["original"] });
    let link = node.review_link(new).await;

    let project = format!("/api/v1/projects/{}", access::users::test_project());
    let rule = r#"{"editors_download_originals":false}"#;
    node.by("manager", "PATCH", &project, rule).await;
    assert_eq!(Browser::new(&node, &link).get("/review").await.status, 404);
}

#[tokio::test]
async fn a_new_link_expires_after_30_days_unless_it_asks_for_no_expiry() {
    let (node, video) = Node::studio().await;
    let mut new = serde_json::json!({ "items": [{ "video": video }] });
    let link = node.review_link(new.clone()).await;
    let lasts_ms = link.ends_at.unwrap().as_millis() - link.created_at.as_millis();
    assert_eq!((lasts_ms + 43_200_000) / 86_400_000, 30);

    new["ends_at"] = serde_json::Value::Null;
    assert_eq!(node.review_link(new).await.ends_at, None);
}
