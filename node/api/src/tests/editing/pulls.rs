//! Tests of pulls, and of subclips at original quality.

use api_types::Page;
use api_types::editing::file::FileStatus;
use api_types::editing::format::OutputChoices;
use api_types::editing::pull::{Pull, PullFileKind, PullFileStatus, UNVERIFIED_PATTERNS};
use api_types::editing::subclip::Subclip;
use api_types::library::trash::AuditEntry;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::AssignJob;
use catalog::render::generation::Stage;
use node_publish::fixture::PULLED;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::id::BlobHash;
use protocol::media::Resolution;
use protocol::media::probe::{Keyframes, Probe};
use protocol::time::Timestamp;
use serde_json::{Value, json};

use crate::tests::access::users::{secret, test_project, user};
use crate::tests::library::zip_downloads::files;
use crate::tests::*;

fn event(number: &str, video: VideoId, in_frame: u64, out_frame: u64) -> Value {
    json!({"event": number, "video_id": video, "in_frame": in_frame, "out_frame": out_frame})
}

fn dnxhr() -> Probe {
    let mut probe = fixture::probe();
    (probe.container, probe.video.codec) = ("mxf".to_owned(), "dnxhd".to_owned());
    (probe.video.bit_depth, probe.video.chroma) = (10, "4:2:2".to_owned());
    probe.video.random_access = true;
    probe.found.profile = Some("DNxHR HQX".to_owned());
    probe.found.keyframes = Keyframes::of((0..60).collect(), 60);
    probe
}

impl Node {
    /// Adds a playable video with the bytes of [`ORIGINAL`].
    async fn source(&self, name: &str, probe: Probe) -> VideoId {
        let (video, _) = fixture::probed_as(&self.catalog, 1, name, ORIGINAL, probe).await;
        self.store_original();
        self.play(video).await;
        video
    }

    fn store_original(&self) {
        let spool = self.data.path().join("spooled");
        std::fs::write(&spool, ORIGINAL).unwrap();
        drop(
            self.api
                .blobs
                .adopt(&spool, &BlobHash::of(ORIGINAL))
                .unwrap(),
        );
    }

    /// Pulls an EDL with one event.
    async fn pull_event(&self, file: &str, start: &str, end: &str) -> Pull {
        let edl = format!(
            "TITLE: Cut\nFCM: DROP FRAME\n001  AX  V  C  {start} {end} {start} {end}\n* FROM CLIP NAME: {file}\n"
        );
        self.pull(&json!({"timeline": BASE64.encode(edl)})).await
    }

    async fn pull(&self, request: &Value) -> Pull {
        let body = request.to_string();
        let answer = self.json(Method::POST, "/api/v1/pulls", &body).await;
        assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);
        answer.json()
    }

    async fn finish_files(&self, video: VideoId) {
        fixture::render(&self.catalog, video, &self.outbox()).await;
        self.publish_until(|all| all.generations_in(Stage::Building).next().is_none())
            .await;
    }

    async fn fail_job_of(&self, video: VideoId, code: FailureCode) {
        let (job, _) = fixture::waiting(&self.catalog, video)[0];
        let (me, until) = (self.catalog.node(), Timestamp::from_millis(i64::MAX / 2));
        let failure = Failure::new(FailureClass::Input, code, "It failed.", "");
        for command in [
            Command::AssignJob(AssignJob::new(job, me, until)),
            testkit::commands::fail_job(job, 1, me, failure),
        ] {
            self.catalog.propose(Caller::Node, command).await.unwrap();
        }
    }

    async fn logged_downloads(&self) -> usize {
        let log: Page<AuditEntry> = self.by("admin", "GET", "/api/v1/trail", "").await.json();
        let entries = log.items.iter();
        entries
            .filter(|it| it.action == "original.download")
            .count()
    }

    async fn stop_editors_from_downloading_originals(&self) {
        let project = format!("/api/v1/projects/{}", test_project());
        let rule = r#"{"editors_download_originals":false}"#;
        self.by("manager", "PATCH", &project, rule).await;
    }

    async fn pull_zip(&self, request: &Value, more: &str) -> Answer {
        self.send(zip_request(request, more)).await
    }

    /// Whether the response to `request` succeeds, and has its whole body.
    async fn completes(&self, request: Request<Body>) -> bool {
        let response = self.router.clone().oneshot(request).await.unwrap();
        response.status().is_success() && response.into_body().collect().await.is_ok()
    }

    /// Replaces or deletes the first object of a pulled file in the origin whose key ends like this.
    async fn damage_pulled_file(&self, ending: &str, content: Option<&str>) {
        let stored = self.api.edge.origin().list("pulls").await.unwrap();
        let key = stored.keys().find(|key| key.ends_with(ending)).unwrap();
        let path = self.data.path().join("origin").join(key);
        match content {
            Some(content) => std::fs::write(path, content).unwrap(),
            None => std::fs::remove_file(path).unwrap(),
        }
    }
}

fn zip_request(pull: &Value, more: &str) -> Request<Body> {
    let pull = pull.to_string();
    let pull = percent_encoding::utf8_percent_encode(&pull, percent_encoding::NON_ALPHANUMERIC);
    Request::post("/api/v1/pulls/zip")
        .header("host", "localhost:8080")
        .header("content-type", "application/x-www-form-urlencoded")
        .body(Body::from(format!("pull={pull}{more}")))
        .unwrap()
}

fn statuses(pull: &Pull) -> Vec<PullFileStatus> {
    pull.files.iter().map(|file| file.status).collect()
}

#[tokio::test]
async fn a_cut_is_merged_queued_and_put_together_from_its_original() {
    let node = Node::new().await;
    let video = node.source("A001.mxf", dnxhr()).await;
    let events = [
        event("001", video, 2, 10),
        event("002", video, 40, 50),
        event("003", video, 12, 20),
    ];
    let request = json!({"events": events, "handles": 4});

    let mut dry_run = request.clone();
    dry_run["dry_run"] = true.into();
    let planned = node.pull(&dry_run).await;
    let ranges: Vec<_> = planned
        .files
        .iter()
        .map(|file| (file.path.as_str(), file.in_frame, file.out_frame))
        .collect();
    assert_eq!(
        ranges,
        [("A001_01000000.mov", 0, 24), ("A001_01000106.mov", 36, 54)]
    );
    assert_eq!(
        planned.warnings,
        [
            "Event 001 has a head handle of only 2 instead of 4 frames, because \"A001.mxf\" has no more."
        ]
    );
    assert!(fixture::waiting(&node.catalog, video).is_empty());

    let queued = node.pull(&request).await;
    assert_eq!(queued.files[0].status, PullFileStatus::Queued);
    assert_eq!((queued.is_finished, queued.list_csv), (false, None));
    node.pull_zip(&request, "")
        .await
        .check_problem(409, "pull_not_ready");

    node.finish_files(video).await;
    let ready = node.pull(&request).await;
    let list = ready.list_csv.unwrap();
    assert_eq!(
        list.lines().nth(1).unwrap(),
        "001,,A001.mxf,,A001,01:00:00;02,01:00:00;10,2,4,A001_01000000.mp4,01:00:00;00,01:00:00;24,\"DNxHR HQX, 10-bit 4:2:2\",ok,"
    );

    let download = &ready.files[0].downloads[0];
    assert_eq!(node.get(&download.url).await.body, PULLED);
    assert_eq!(download.size_bytes, PULLED.len() as u64);
    let part = node
        .get_with(&download.url, &[("range", "bytes=6-12")])
        .await;
    assert_eq!(part.body, PULLED[6..=12]);

    let stored = node.api.edge.origin().list("pulls").await.unwrap();
    assert_eq!(stored.len(), 4);
    for key in stored.keys() {
        let as_playback = node.get(&key.replacen("pulls", "/hls", 1)).await;
        assert_eq!(as_playback.status, StatusCode::NOT_FOUND);
    }

    let archive = node.pull_zip(&request, "").await;
    assert_eq!(
        archive.header("content-length"),
        archive.body.len().to_string()
    );
    let found = files(&archive.body);
    assert_eq!(found[0], (download.path.clone(), PULLED.to_vec()));
    assert_eq!(found[2], ("pull list.csv".to_owned(), list.into_bytes()));
    let checksums = media::checksum::mhl::parse(&found[3].1).unwrap();
    let mut hasher = media::checksum::Hasher::new(media::checksum::Algorithm::Xxh64);
    hasher.update(PULLED);
    assert_eq!(checksums[1].best().unwrap().1, hasher.text());
    assert!(String::from_utf8_lossy(&found[3].1).contains("<pattern>pull list*.csv</pattern>"));
}

#[test]
fn the_python_client_leaves_the_same_files_unverified() {
    let client = include_str!("../../../../../clients/python/src/reelmesh/pull_folder.py");
    assert!(client.contains(&format!("IGNORED = {UNVERIFIED_PATTERNS:?}")));
}

#[tokio::test]
async fn a_lost_manifest_fails_only_its_file_until_the_pull_is_repeated() {
    use PullFileStatus::{Failed, Queued, Ready};

    for content in [None, Some(r#"{"unit":"#)] {
        let node = Node::new().await;
        let video = node.source("A001.mxf", dnxhr()).await;
        let events = [event("001", video, 0, 5), event("002", video, 30, 35)];
        let request = json!({"events": events});
        node.pull(&request).await;
        node.finish_files(video).await;
        node.damage_pulled_file(".json", content).await;

        let poll = json!({"events": events, "finished_files": 0});
        let polled = node.pull(&poll).await;
        assert_eq!(statuses(&polled), [Failed, Ready], "{content:?}");
        assert_eq!(polled.missing[0].cause, "failed");

        assert_eq!(statuses(&node.pull(&request).await), [Queued, Ready]);
        node.finish_files(video).await;
        assert_eq!(statuses(&node.pull(&poll).await), [Ready, Ready]);
    }
}

#[tokio::test]
async fn a_damaged_file_is_never_delivered_and_is_rendered_again() {
    let contents = [None, Some("these"), Some("THESE are the bytes of clip")];
    for preset in [None, Some("prores-hq")] {
        let node = Node::new().await;
        let video = node.source("A001.mxf", dnxhr()).await;

        for (content, is_zip) in contents
            .into_iter()
            .flat_map(|it| [(it, true), (it, false)])
        {
            let request = json!({"events": [event("001", video, 0, 5)], "preset": preset});
            let case = format!("{preset:?}, {content:?}, {is_zip}");
            let queued = statuses(&node.pull(&request).await);
            assert_eq!(queued, [PullFileStatus::Queued], "before {case}");
            // The previous case's file is retired, but may not have been deleted yet.
            let origin = node.api.edge.origin();
            let retired = origin.list("pulls").await.unwrap();
            origin.delete_all(retired.into_keys()).await.unwrap();
            node.finish_files(video).await;
            node.damage_pulled_file(".mp4", content).await;

            let pull = node.pull(&request).await;
            let download = if is_zip {
                zip_request(&request, "")
            } else {
                let get = Request::get(&pull.files[0].downloads[0].url);
                let get = get.header("host", "localhost:8080");
                get.body(Body::empty()).unwrap()
            };
            assert!(!node.completes(download).await, "{case}");
        }
    }
}

#[tokio::test]
async fn a_zip_is_not_completed_with_the_frames_of_a_damaged_original() {
    let node = Node::new().await;
    let video = node.source("A001.mxf", dnxhr()).await;
    let request = json!({"events": [event("001", video, 0, 5)]});
    node.pull(&request).await;
    node.finish_files(video).await;
    assert!(node.completes(zip_request(&request, "")).await);

    let original = node.api.blobs.path(&BlobHash::of(ORIGINAL));
    std::fs::remove_file(&original).unwrap();
    std::fs::write(&original, "9876543210").unwrap();
    assert!(!node.completes(zip_request(&request, "")).await);
}

#[tokio::test]
async fn a_failed_download_is_missing_in_the_pull_list() {
    let node = Node::new().await;
    let video = node.source("A001.mxf", dnxhr()).await;
    let mut request = json!({"events": [event("001", video, 0, 5), event("002", video, 30, 35)]});
    node.pull(&request).await;
    node.finish_files(video).await;

    request["failed_downloads"] = json!({"A001_01000000.mp4": "it broke off"});
    let pull = node.pull(&request).await;

    assert_eq!((pull.missing.len(), pull.events.len()), (1, 1));
    assert_eq!(
        pull.list_csv.unwrap().lines().nth(1).unwrap(),
        "001,,A001.mxf,,,,,,,,,,,failed,A001_01000000.mp4 could not be downloaded: it broke off"
    );
}

#[tokio::test]
async fn the_plan_of_a_long_gop_copy_has_its_whole_gops() {
    let node = Node::new().await;
    let mut probe = fixture::probe();
    probe.video.random_access = true;
    probe.found.keyframes = Keyframes::of(vec![0, 25, 50], 60);
    let video = node.source("A001.mov", probe).await;

    for ((start, end), preset, expected) in [
        ((12, 30), None, (0, 50, true)),
        ((51, 52), None, (50, 60, true)),
        ((0, 60), None, (0, 60, false)),
        ((12, 30), Some("prores-hq"), (12, 30, false)),
    ] {
        let events = [event("001", video, start, end)];
        let request = json!({"events": events, "preset": preset, "dry_run": true});
        let file = node.pull(&request).await.files.remove(0);
        assert_eq!(
            (file.in_frame, file.out_frame, file.has_whole_gops),
            expected
        );
    }
}

#[tokio::test]
async fn a_poll_of_a_large_pull_waits_for_several_files() {
    let node = Node::new().await;
    let mut probe = dnxhr();
    probe.video.frames = 66;
    let video = node.source("A001.mxf", probe).await;
    let events = (0..33).map(|index| event("001", video, 2 * index, 2 * index + 1));
    let mut request = json!({"events": events.collect::<Vec<_>>()});
    node.pull(&request).await;
    request["finished_files"] = 0.into();

    for (finished, is_held) in [(1, true), (2, false)] {
        node.fail_job_of(video, FailureCode::Cancelled).await;
        tokio::time::pause();
        let began = tokio::time::Instant::now();
        assert_eq!(node.pull(&request).await.finished_files, finished);
        assert_eq!(began.elapsed().as_secs() >= 10, is_held);
        tokio::time::resume();
    }
}

#[tokio::test]
async fn a_recut_gets_files_only_for_its_new_ranges() {
    let node = Node::new().await;
    let video = node.source("A001.mxf", dnxhr()).await;
    let first = node
        .pull(&json!({"events": [event("001", video, 0, 20)]}))
        .await;
    let file = &first.files[0];
    let mut existing = json!({
        "path": file.path, "video_id": video, "in_frame": 0, "out_frame": 20,
        "kind": file.kind, "fingerprint": file.fingerprint,
    });

    let events = [event("001", video, 5, 15), event("002", video, 0, 21)];
    let recut = node
        .pull(&json!({"events": events, "existing": [existing]}))
        .await;
    let found: Vec<_> = recut
        .files
        .iter()
        .map(|it| (it.path.as_str(), it.status))
        .collect();
    assert_eq!(
        found,
        [
            ("A001_01000000.mov", PullFileStatus::Existing),
            ("A001_01000000-2.mov", PullFileStatus::Queued),
        ]
    );

    let encoded = json!({"events": [events[0]], "existing": [existing], "preset": "prores-hq"});
    assert_eq!(
        node.pull(&encoded).await.files[0].status,
        PullFileStatus::Queued
    );
    existing["fingerprint"] = "of another original".into();
    let replaced = node
        .pull(&json!({"events": [events[0]], "existing": [existing]}))
        .await;
    assert_eq!(replaced.files[0].status, PullFileStatus::Queued);

    let is_about_rival = |it: &String| it.starts_with("\"A001_01000000.mov\" is outdated");
    assert!(replaced.warnings.iter().any(is_about_rival));
    assert!(!recut.warnings.iter().any(is_about_rival));
}

#[tokio::test]
async fn missing_events_are_listed_and_need_an_explicit_partial_download() {
    let node = Node::new().await;
    let video = node.source("A001.mxf", dnxhr()).await;
    let mut short = event("002", video, 50, 60);
    short["missing_frames"] = 3.into();
    let events = [
        json!({"event": "001", "media": "=B002"}),
        short,
        event("003", video, 55, 61),
    ];
    let request = json!({"events": events});
    node.pull(&request).await;
    node.finish_files(video).await;

    let pull = node.pull(&request).await;
    let causes: Vec<_> = pull.missing.iter().map(|it| it.cause.as_str()).collect();
    assert_eq!(causes, ["unmatched", "incomplete", "unmatched"]);
    let list = pull.list_csv.unwrap();
    assert_eq!(
        list.lines().nth(1).unwrap(),
        "001,,'=B002,,,,,,,,,,,unmatched,\"No video matches it, or none was chosen.\""
    );

    node.pull_zip(&request, "")
        .await
        .check_problem(409, "pull_incomplete");
    assert_eq!(
        node.pull_zip(&request, "&partial=true").await.status,
        StatusCode::OK
    );
}

#[tokio::test]
async fn frames_that_turn_out_not_to_be_copyable_give_the_whole_original() {
    let node = Node::new().await;
    let video = node.source("A001.mxf", dnxhr()).await;
    let request = json!({"events": [event("001", video, 0, 5), event("002", video, 30, 35)]});
    node.pull(&request).await;

    node.fail_job_of(video, FailureCode::SubclipNotCut).await;

    let pull = node.pull(&request).await;
    assert!(pull.is_finished && pull.missing.is_empty());
    assert_eq!(
        (pull.files.len(), pull.files[0].kind),
        (1, PullFileKind::Original)
    );
    assert_eq!(pull.files[0].downloads[0].path, "A001_01000000/A001.mxf");
    let reason = pull.files[0].reason.as_ref().unwrap();
    assert!(reason.starts_with("The pull has the whole original of \"A001.mxf\" (10 B)"));
}

#[tokio::test]
async fn an_event_that_outlasts_its_video_gets_the_other_frames() {
    let node = Node::new().await;
    node.source("A001.mxf", dnxhr()).await;

    let pull = node
        .pull_event("A001.mxf", "01:00:01;10", "01:00:02;05")
        .await;

    assert_eq!((pull.files[0].in_frame, pull.files[0].out_frame), (40, 60));
    assert_eq!(pull.missing[0].cause, "incomplete");
}

#[tokio::test]
async fn only_a_timeline_that_names_an_uploaded_proxy_gets_the_original() {
    let node = Node::new().await;
    let original = node.source("A001.mxf", dnxhr()).await;
    let mut probe = fixture::probe();
    probe.video.coded = Resolution {
        width: 960,
        height: 540,
    };
    let (proxy, _) = fixture::probed_as(&node.catalog, 2, "A001.mov", b"proxy", probe).await;

    let pull = node
        .pull_event("A001.mov", "01:00:00;10", "01:00:00;20")
        .await;

    assert_eq!(pull.files[0].video_id, original);
    assert!(pull.warnings[0].starts_with("\"A001.mov\" is a smaller copy of \"A001.mxf\""));

    let short = node.pull_event("A001.mov", "01:00:01;10", "01:00:02;05");
    assert_eq!(short.await.files[0].video_id, original);

    let (path, range) = (
        format!("/api/v1/videos/{proxy}/clips"),
        r#"{"in_frame":0,"out_frame":9}"#,
    );
    let subclip: Subclip = node.json(Method::POST, &path, range).await.json();
    let mut named = event("001", proxy, 0, 9);
    named["media"] = "A001.mov".into();
    for (request, expected) in [
        (json!({"events": [named]}), original),
        (json!({"events": [event("001", proxy, 0, 9)]}), proxy),
        (json!({"subclips": [subclip.id]}), proxy),
    ] {
        assert_eq!(
            node.pull(&request).await.files[0].video_id,
            expected,
            "{request}"
        );
    }
}

#[tokio::test]
async fn a_file_that_can_not_be_decoded_is_pulled_whole() {
    let node = Node::new().await;
    let (video, upload) = fixture::open(&node.catalog, 1, "A001C003.mxf", 10).await;
    let me = node.catalog.node();
    let complete = testkit::commands::complete_upload(upload, BlobHash::of(ORIGINAL), me);
    node.catalog.propose(Caller::Node, complete).await.unwrap();
    node.store_original();
    node.fail_job_of(video, FailureCode::UnsupportedCodec).await;

    let pull = node
        .pull_event("A001C003.mov", "01:00:00;10", "01:00:00;20")
        .await;

    assert!(pull.is_finished && pull.missing.is_empty(), "{pull:?}");
    assert_eq!(
        node.get(&pull.files[0].downloads[0].url).await.body,
        ORIGINAL
    );
    let list = pull.list_csv.unwrap();
    assert_eq!(
        list.lines().nth(1).unwrap(),
        "001,,A001C003.mxf,,,01:00:00;10,01:00:00;20,0,0,A001C003_0,,,,ok,"
    );
}

#[tokio::test]
async fn a_format_names_the_changes_that_its_preset_makes_to_the_image() {
    let node = Node::new().await;
    let video = node.source("A001.mxf", dnxhr()).await;

    let request = json!({"events": [event("001", video, 0, 9)], "preset": "prores-lt"});
    let pull = node.pull(&request).await;

    let format = pull.files[0].format.as_ref().unwrap();
    assert_eq!(
        format.name,
        "ProRes 422 LT, 10-bit 4:2:2, scaled to 960x540"
    );
}

#[tokio::test]
async fn masters_count_as_originals_on_every_route() {
    let (node, video) = Node::studio().await;
    let (proxies, new) = (
        format!("/api/v1/videos/{video}/proxies"),
        r#"{"preset":"prores-hq"}"#,
    );
    let master: Value = node.by("editor", "POST", &proxies, new).await.json();
    node.finish_files(video).await;
    let id = master["id"].as_str().unwrap();
    let link = json!({"title": "Cut", "items": [{"video": video}], "download": ["proxy"]});
    let link = link.to_string();
    let link: Value = node
        .by("editor", "POST", "/api/v1/shares", &link)
        .await
        .json();
    let (_, secret) = link["url"].as_str().unwrap().split_once("/r/").unwrap();
    let routes = [
        ("editor", format!("/api/v1/proxies/{id}/download"), 403),
        ("stranger", format!("/r/{secret}/files/proxy/{id}"), 404),
    ];

    for (user, url, _) in &routes {
        assert_eq!(node.by(user, "GET", url, "").await.status, StatusCode::OK);
    }
    assert_eq!(node.logged_downloads().await, 2);
    let public = node.api.edge.origin().list("hls").await.unwrap();
    assert!(public.keys().all(|key| !key.contains("proxy")));

    node.stop_editors_from_downloading_originals().await;
    for (user, url, status) in &routes {
        assert_eq!(node.by(user, "GET", url, "").await.status, *status);
    }
    let subclip = r#"{"in_frame":0,"out_frame":20,"preset":"prores-hq","render":true}"#;
    let subclips = format!("/api/v1/videos/{video}/clips");
    for (path, body) in [(&proxies, new), (&subclips, subclip)] {
        let answer = node.by("editor", "POST", path, body).await;
        assert_eq!(answer.status, StatusCode::FORBIDDEN, "{path}");
    }
}

#[tokio::test]
async fn a_smart_subclip_that_is_always_encoded_does_not_count_as_an_original() {
    let node = Node::new().await;
    let video = node.source("A001.mxf", dnxhr()).await;
    let path = format!("/api/v1/videos/{video}/clips");

    for (mode, is_original) in [("smart", false), ("instant", true)] {
        let body = json!({"in_frame": 0, "out_frame": 9, "mode": mode}).to_string();
        let subclip: Subclip = node.json(Method::POST, &path, &body).await.json();
        assert_eq!(subclip.needs_original_permission, is_original, "{mode}");
    }
}

#[tokio::test]
async fn every_route_gives_a_subclip_the_best_quality_that_the_user_can_download() {
    let (node, video) = Node::studio().await;
    node.stop_editors_from_downloading_originals().await;
    let subclips = format!("/api/v1/videos/{video}/clips");
    let post = async |user: &str, path: &str, body: Value| -> Value {
        node.by(user, "POST", path, &body.to_string()).await.json()
    };

    for (user, start, is_original) in [("manager", 0, true), ("editor", 1, false)] {
        let new =
            |end: u64, render: bool| json!({"in_frame": start, "out_frame": end, "render": render});
        let created = post(user, &subclips, new(10, true)).await;
        let saved = post(user, &subclips, new(11, false)).await;
        let render = format!("/api/v1/clips/{}/render", saved["id"].as_str().unwrap());
        let rendered = post(user, &render, json!({})).await;
        let cuts = [json!({"video_id": video, "in_frame": start, "out_frame": 12})];
        let imported = post(
            user,
            "/api/v1/imports/clips",
            json!({"cuts": cuts, "files": true}),
        )
        .await;

        for (answer, id) in [
            (&created, &created["id"]),
            (&rendered, &rendered["id"]),
            (&imported, &imported["clips"][0]["clip_id"]),
        ] {
            let path = format!("/api/v1/clips/{}", id.as_str().unwrap());
            let subclip: Subclip = node.by(user, "GET", &path, "").await.json();
            assert_eq!(subclip.original_quality, is_original, "{answer}");
            assert_eq!(subclip.needs_original_permission, is_original, "{answer}");
            let is_told = answer["warnings"]
                .to_string()
                .contains("permission to download originals");
            assert_eq!(is_told, !is_original, "{answer}");
        }
    }
}

#[tokio::test]
async fn an_editor_cannot_replace_a_subclip_file_that_they_cannot_download() {
    let node = Node::new().await;
    let video = node.source("A001.mxf", dnxhr()).await;
    node.add_users().await;
    node.users(testkit::commands::move_video(video, test_project()))
        .await;
    node.stop_editors_from_downloading_originals().await;
    let subclips = format!("/api/v1/videos/{video}/clips");
    let new = r#"{"in_frame":0,"out_frame":20,"render":true}"#;
    let team: Subclip = node.by("manager", "POST", &subclips, new).await.json();
    node.finish_files(video).await;
    let file = |id| node.catalog.read(|all| all.subclip(id).unwrap().rendered);
    let rendered = file(team.id).unwrap();

    let path = format!("/api/v1/clips/{}", team.id);
    let cuts = [json!({"video_id": video, "in_frame": 0, "out_frame": 20})];
    let import = json!({"cuts": cuts, "files": true}).to_string();
    let encode = r#"{"mode":"encode"}"#;
    for (method, path, body) in [
        ("GET", format!("{path}/download"), ""),
        ("POST", format!("{path}/render"), ""),
        ("PATCH", path.clone(), encode),
        ("PATCH", path.clone(), r#"{"preset":"prores-proxy"}"#),
        ("PATCH", path.clone(), r#"{"out_frame":19}"#),
        ("POST", "/api/v1/imports/clips".to_owned(), import.as_str()),
    ] {
        let answer: Value = node.by("editor", method, &path, body).await.json();
        let has_advice = answer.to_string().contains("Create your own subclip");
        assert!(has_advice, "{method} {path} {body}: {answer}");
        assert_eq!(file(team.id), Some(rendered), "{method} {path} {body}");
    }
    let rename = r#"{"name":"Take 2","out_frame":20}"#;
    let renamed = node.by("editor", "PATCH", &path, rename).await;
    assert_eq!(renamed.status, StatusCode::OK);

    // A trim by a manager discards the file, but its format stays protected.
    node.by("manager", "PATCH", &path, r#"{"out_frame":19}"#)
        .await;
    assert_eq!(file(team.id), None);
    let refused = node.by("editor", "PATCH", &path, encode).await;
    refused.check_problem(403, "forbidden");

    // An editor doesn't lose a file by choosing a format that they can't render.
    let own: Subclip = node.by("editor", "POST", &subclips, new).await.json();
    assert!(!own.file.warnings.concat().contains("--mode original"));
    node.finish_files(video).await;
    let path = format!("/api/v1/clips/{}", own.id);
    let refused = node
        .by("editor", "PATCH", &path, r#"{"mode":"instant"}"#)
        .await;
    refused.check_problem(403, "forbidden");
    assert!(file(own.id).is_some());
}

#[tokio::test]
async fn a_chosen_mode_is_kept_and_its_copied_frames_count_as_an_original() {
    let (node, video) = Node::studio().await;
    node.stop_editors_from_downloading_originals().await;
    let subclips = format!("/api/v1/videos/{video}/clips");

    for mode in ["smart", "instant"] {
        let body = json!({"in_frame": 0, "out_frame": 9, "mode": mode}).to_string();
        let saved: Subclip = node.by("editor", "POST", &subclips, &body).await.json();
        let path = |action: &str| format!("/api/v1/clips/{}/{action}", saved.id);
        let refused = node.by("editor", "POST", &path("render"), "").await;
        refused.check_problem(403, "forbidden");

        let queued: Subclip = node.by("manager", "POST", &path("render"), "").await.json();
        assert_eq!(
            (queued.mode.as_str(), queued.original_quality),
            (mode, false)
        );
        node.finish_files(video).await;
        for (user, status) in [("editor", 403), ("manager", 200)] {
            let answer = node.by(user, "GET", &path("download"), "").await;
            assert_eq!(answer.status, status, "{user}, {mode}");
        }
    }

    let public = node.api.edge.origin().list("hls").await.unwrap();
    assert!(public.keys().all(|key| !key.contains("clip")), "{public:?}");
}

#[tokio::test]
async fn a_pull_checks_permissions_again_after_its_wait() {
    let (node, video) = Node::studio().await;
    let mut request = json!({"events": [event("001", video, 0, 20)]});
    node.by("editor", "POST", "/api/v1/pulls", &request.to_string())
        .await;
    request["finished_files"] = 0.into();
    let request = request.to_string();

    tokio::time::pause();
    let began = tokio::time::Instant::now();
    let pull: Pull = node
        .by("editor", "POST", "/api/v1/pulls", &request)
        .await
        .json();
    assert!(!pull.is_finished && began.elapsed().as_secs() >= 10);

    let (answer, ()) = tokio::join!(
        node.by("editor", "POST", "/api/v1/pulls", &request),
        async {
            tokio::time::sleep(Duration::from_secs(5)).await;
            let remove = testkit::commands::set_member(test_project(), user("editor"), None);
            node.users(remove).await;
        }
    );
    let pull: Pull = answer.json();
    assert!(pull.files.is_empty() && pull.missing.len() == 1, "{pull:?}");
}

#[tokio::test]
async fn a_sequence_gives_its_original_frames_and_reports_those_it_lacks() {
    let node = Node::new().await;
    // It has the frames 1001 to 1090, without 1011 and 1012.
    let video = node.shot().await;
    let events = [event("001", video, 5, 9), event("002", video, 11, 14)];
    let request =
        json!({"events": events, "handles": 2, "name_template": "{event}/{first}-{last}"});

    let pull = node.pull(&request).await;
    let paths: Vec<_> = pull.files[0].downloads.iter().map(|it| &it.path).collect();
    assert_eq!(
        (paths.len(), paths[0].as_str()),
        (11, "001/1004-1016/sh010.1004.exr")
    );
    assert_eq!(
        (pull.events[0].head_handle, pull.events[0].tail_handle),
        (2, 1)
    );
    assert_eq!(
        (pull.missing.len(), pull.missing[0].event.as_str()),
        (1, "002")
    );
    let mut encoded = request.clone();
    encoded["preset"] = "prores-hq".into();
    assert_eq!(node.pull(&encoded).await.missing[0].cause, "incomplete");

    let body =
        r#"{"name":"plate","in_frame":0,"out_frame":2,"original_quality":true,"render":true}"#;
    let path = format!("/api/v1/videos/{video}/clips");
    let subclip: Subclip = node.json(Method::POST, &path, body).await.json();
    assert_eq!(subclip.file.status, FileStatus::Ready);
    let archive = node
        .get(&format!("/api/v1/clips/{}/download", subclip.id))
        .await;
    let frame = (
        "plate/sh010.1002.exr".to_owned(),
        b"frame 1002, take 1".to_vec(),
    );
    assert_eq!(files(&archive.body)[1..], [frame]);
}

#[tokio::test]
async fn a_shot_on_twos_is_complete_with_the_frames_that_it_holds() {
    let node = Node::new().await;
    let video = node.empty_shot("/renders").await;
    let numbers = (1001..=1089).step_by(2).filter(|number| *number != 1041);
    node.add_frames(video, numbers, 1).await;
    node.play_shot(video, |_| {}).await;

    for ((first, last), numbers, is_complete) in [
        ((1003, 1006), &["1003", "1005"][..], true),
        ((1004, 1007), &["1003", "1005", "1007"], true),
        ((1040, 1040), &["1039"], true),
        ((1039, 1041), &["1039"], false),
        ((1042, 1043), &["1039", "1043"], false),
        ((1043, 1044), &["1043"], true),
    ] {
        let events = [event("001", video, first - 1001, last - 1000)];
        let pull = node.pull(&json!({"events": events})).await;
        let downloads = pull.files[0].downloads.iter();
        let found: Vec<_> = downloads
            .filter_map(|it| it.path.rsplit('.').nth(1))
            .collect();
        assert_eq!(
            (&found[..], pull.missing.is_empty()),
            (numbers, is_complete)
        );
        assert_eq!((pull.files[0].in_frame + 1001).to_string(), numbers[0]);
    }

    // The last image is held for one more frame, which the video doesn't count.
    for (missing_frames, is_complete) in [(1, true), (2, false)] {
        let mut last = event("001", video, 80, 89);
        last["missing_frames"] = missing_frames.into();
        let pull = node.pull(&json!({"events": [last]})).await;
        assert_eq!(pull.missing.is_empty(), is_complete);
    }

    let events = [event("001", video, 10, 20)];
    for preset in [None, Some("prores-hq")] {
        let request = json!({"events": events, "handles": 5, "preset": preset});
        let pull = node.pull(&request).await;
        let handles = (pull.events[0].head_handle, pull.events[0].tail_handle);
        assert_eq!((handles, pull.missing.len()), ((5, 5), 0));
    }
}

#[tokio::test]
async fn pulled_files_and_original_quality_count_as_originals_on_every_route() {
    let (node, video) = Node::studio().await;
    let request = json!({"events": [event("001", video, 0, 20)]}).to_string();
    let subclips = format!("/api/v1/videos/{video}/clips");
    let new = r#"{"in_frame":0,"out_frame":20,"original_quality":true,"render":true}"#;
    node.by("editor", "POST", "/api/v1/pulls", &request).await;
    let subclip: Subclip = node.by("editor", "POST", &subclips, new).await.json();
    node.finish_files(video).await;
    let pull: Pull = node
        .by("editor", "POST", "/api/v1/pulls", &request)
        .await
        .json();
    let urls = [
        pull.files[0].downloads[0].url.clone(),
        format!("/api/v1/clips/{}/download", subclip.id),
    ];

    for url in &urls {
        assert_eq!(
            node.by("editor", "GET", url, "").await.status,
            StatusCode::OK
        );
        assert_eq!(
            node.by("outsider", "GET", url, "").await.status,
            StatusCode::NOT_FOUND
        );
    }
    let token = format!("Bearer {}", secret("editor"));
    let first_byte = [("authorization", token.as_str()), ("range", "bytes=0-0")];
    assert_eq!(node.get_with(&urls[1], &first_byte).await.body.len(), 1);
    assert_eq!(node.logged_downloads().await, 2);

    // Nothing is in the folder that a CDN reads.
    let origin = node.api.edge.origin();
    let public = origin.list("hls").await.unwrap();
    assert!(public.keys().all(|key| !key.contains("clip")), "{public:?}");
    assert_eq!(origin.list("pulls").await.unwrap().len(), 4);

    let link = json!({
        "title": "Cut", "items": [{"clip": subclip.id}], "download": ["subclip"],
        "restrict_subclips": false,
    });
    let link: Value = node
        .by("editor", "POST", "/api/v1/shares", &link.to_string())
        .await
        .json();
    let (_, secret) = link["url"].as_str().unwrap().split_once("/r/").unwrap();
    let shared = format!("/r/{secret}/files/subclip/{}", subclip.id);
    assert_eq!(
        node.by("stranger", "GET", &shared, "").await.status,
        StatusCode::OK
    );
    assert_eq!(node.logged_downloads().await, 3);

    node.stop_editors_from_downloading_originals().await;
    let refused = urls.iter().map(|url| ("GET", url.as_str(), ""));
    let refused = refused.chain([
        ("POST", "/api/v1/pulls", request.as_str()),
        ("POST", &subclips, new),
    ]);
    for (method, path, body) in refused {
        let answer = node.by("editor", method, path, body).await;
        assert_eq!(answer.status, StatusCode::FORBIDDEN, "{path}");
    }
    let answer = node.by("stranger", "GET", &shared, "").await;
    assert_eq!(answer.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_loss_that_the_user_did_not_choose_is_a_warning_before_and_after_the_render() {
    const DESCRIPTION: &str = "H.264, 8-bit 4:2:0 (the original is DNxHR HQX, 10-bit 4:2:2)";
    const WARNING: &str = "The file loses bit depth (10-bit to 8-bit) and chroma (4:2:2 to 4:2:0). To avoid that, choose original quality (`--mode original`).";

    let node = Node::new().await;
    let video = node.source("A001.mxf", dnxhr()).await;
    let choices: OutputChoices = node
        .get(&format!("/api/v1/videos/{video}/formats"))
        .await
        .json();
    let formats: Vec<_> = choices
        .subclips
        .into_iter()
        .map(|it| it.format.unwrap())
        .collect();
    assert!(
        formats[0].is_copy && formats[2].is_copy,
        "original quality and `instant`"
    );
    assert_eq!(formats[1].description, DESCRIPTION);
    // An 8-bit preset loses bit depth because the user chose it.
    assert!(formats[4..].iter().all(|format| format.warning.is_none()));

    let body = r#"{"in_frame":10,"out_frame":40,"mode":"smart","render":true}"#;
    let path = format!("/api/v1/videos/{video}/clips");
    let subclip: Subclip = node.json(Method::POST, &path, body).await.json();
    assert_eq!(subclip.file.warnings, [WARNING]);
    assert_eq!(subclip.file.format.unwrap().description, DESCRIPTION);
}

#[tokio::test]
async fn an_import_in_another_mode_never_returns_the_earlier_file() {
    let node = Node::new().await;
    let video = node.source("A001.mxf", dnxhr()).await;

    let mut files = Vec::new();
    for (key, value) in [
        ("mode", json!("smart")),
        ("mode", json!("instant")),
        ("original_quality", json!(true)),
        ("original_quality", json!(true)),
        ("preset", json!("prores-hq")),
    ] {
        let cuts = [json!({"video_id": video, "in_frame": 5, "out_frame": 9})];
        let body = json!({"cuts": cuts, "files": true, key: value}).to_string();
        node.json(Method::POST, "/api/v1/imports/clips", &body)
            .await;
        node.finish_files(video).await;
        files.extend(
            node.catalog
                .read(|all| all.subclips().next().unwrap().rendered),
        );
    }

    files.dedup();
    assert_eq!(files.len(), 4);
}

#[tokio::test]
async fn a_master_preset_has_its_own_codec_and_the_full_size() {
    let node = Node::new().await;
    let path = "/api/v1/presets/grade";
    let saved: Value = node
        .json(Method::PUT, path, r#"{"codec":"prores_4444"}"#)
        .await
        .json();
    assert_eq!(
        (&saved["codec"], &saved["lines"]),
        (&json!("prores_4444"), &json!(4320))
    );
}

#[tokio::test]
async fn an_event_that_a_video_in_the_trash_matches_gets_a_warning() {
    let node = Node::new().await;
    let kept = node.source("C0003.mxf", dnxhr()).await;
    let (other, _) = fixture::probed_as(&node.catalog, 2, "C0003.mxf", b"other", dnxhr()).await;
    let pull = || node.pull_event("C0003.mxf", "01:00:00;02", "01:00:00;10");
    let delete = async |video: VideoId| {
        let deletion = node.catalog.read(|all| all.deletion(video));
        node.catalog.propose(Caller::Node, deletion).await.unwrap();
    };

    delete(other).await;
    let ambiguous = pull().await;
    assert_eq!(ambiguous.events[0].video_id, kept);
    assert_eq!(
        ambiguous.warnings,
        [
            "Event 001 uses \"C0003.mxf\", but also matches \"C0003.mxf\", which is in the trash. Check that it has the right video."
        ]
    );

    delete(kept).await;
    assert_eq!(
        pull().await.warnings,
        ["Event 001 matches \"C0003.mxf\", which is in the trash."]
    );
}
