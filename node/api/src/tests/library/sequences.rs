//! Tests of image sequences: updates while they play, frame numbers and downloads.

use api_types::Page;
use api_types::library::sequence::{FrameFile, FrameStatus, OpenedSequence};
use api_types::library::video::Video;
use api_types::review::Comment;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::CompleteUpload;
use catalog::render::job::Kind;
use catalog::sequence::changed_ranges;
use catalog::upload::OpenUpload;
use media::hls::names;
use node_storage::sequence::{ListChange, Reader};
use protocol::id::BlobHash;
use protocol::job::Unit;
use protocol::media::FrameRate;
use protocol::media::probe::VideoTrack;
use protocol::sequence::colour::{ColourSpace, Transform};
use protocol::sequence::list::FrameList;
use protocol::sequence::{Difference, Format, Header, NumberRange, OddFrame, SequenceProbe, pack};
use serde_json::{Value, json};
use testkit::probe::ProbeBuilder;
use uuid::Uuid;

use super::zip_downloads::files;
use crate::tests::*;

const LONG_GRACE: Duration = Duration::from_hours(26);

fn content(number: i64, take: u8) -> Vec<u8> {
    format!("frame {number}, take {take}").into_bytes()
}

impl Node {
    /// Creates a playable sequence of three pieces, 1001 to 1090, without the frames 1011 and 1012.
    pub(crate) async fn shot(&self) -> VideoId {
        self.shot_with("/renders/secret", |_| {}).await
    }

    pub(crate) async fn empty_shot(&self, folder: &str) -> VideoId {
        let open = json!({"pattern": "sh010.####.exr", "folder": folder}).to_string();
        let opened = self.json(Method::POST, "/api/v1/sequences", &open).await;
        assert_eq!(opened.status, StatusCode::CREATED, "{:?}", opened.body);
        opened.json::<OpenedSequence>().video
    }

    async fn shot_with(&self, folder: &str, change: fn(&mut Header)) -> VideoId {
        let video = self.empty_shot(folder).await;
        self.add_frames(video, (1001..=1010).chain(1013..=1090), 1)
            .await;
        self.play_shot(video, change).await;
        video
    }

    /// Analyses and renders a sequence that starts at 1001.
    pub(crate) async fn play_shot(&self, video: VideoId, change: fn(&mut Header)) {
        let space = ColourSpace::LinearRec709;
        let mut probe = ProbeBuilder::new(1920, 1036, 1).build();
        probe.found.sequence = Some(Box::new(SequenceProbe {
            header: Header {
                format: Format::Exr,
                number: 1001,
                frame_rate: FrameRate::new(30_000, 1001),
                timecode: None,
                colour_space: None,
                assumed_colour_space: space,
                layers: Vec::new(),
                odd_frames: None,
            },
            first: 1001,
            transform: Transform::new(space, space.default_view()),
            layer: None,
        }));
        change(&mut probe.found.sequence.as_mut().expect("just set").header);
        fixture::finish_probe(&self.catalog, video, probe).await;
        self.play(video).await;
    }

    /// Uploads a pack and lists its frames.
    pub(crate) async fn add_frames(
        &self,
        video: VideoId,
        numbers: impl Iterator<Item = i64>,
        take: u8,
    ) {
        let reader = Reader::new(self.api.originals.clone());
        let (previous, old) = reader.newest(video).await.expect("a sequence");
        let mut bytes = Vec::new();
        for number in numbers {
            let (name, file) = (old.pattern.filename(number), content(number, take));
            bytes.extend(pack::header(&name, file.len() as u64, 0));
            bytes.extend(&file);
            bytes.extend(pack::padding(file.len() as u64));
        }
        bytes.extend([0; 1024]);
        let (blob, spool) = (BlobHash::of(&bytes), self.data.path().join("pack"));
        std::fs::write(&spool, &bytes).expect("written");
        drop(self.api.blobs.adopt(&spool, &blob).expect("stored"));
        let earlier = self.catalog.read(|all| all.packs_of(video).count()) as u128;
        let id = Uuid::from_u128(0x7000_0000_0000_0000_0100 | (earlier << 16) | u128::from(take));
        let (upload, file, node) = (
            UploadId::from_uuid(id),
            VideoId::from_uuid(id),
            self.catalog.node(),
        );
        let open = Command::OpenUpload(OpenUpload {
            upload,
            video: file,
            filename: "frames.tar".to_owned(),
            size_bytes: bytes.len() as u64,
            node,
            sequence: Some(video),
            ..Default::default()
        });
        let complete = Command::CompleteUpload(CompleteUpload { upload, blob, node });
        for command in [open, complete] {
            let reply = self.catalog.propose(Caller::Node, command).await;
            reply.expect("a valid command");
        }
        let index = pack::index(&bytes[..], |name| old.pattern.number_of(name));
        let mut list = FrameList::clone(&old);
        let order = [&old.packs[..], &[blob]].concat();
        let added = list.add_pack(blob, &index.expect("a pack").members, &order);
        added.expect("a short sequence");
        let change = ListChange {
            video,
            previous,
            dirty: changed_ranges(previous.map(|_| &*old), &list),
            list: Arc::new(list),
            packs: vec![file],
        };
        reader.propose_list(change).await.expect("no conflict");
    }

    async fn shown(&self, video: VideoId) -> Video {
        self.get(&format!("/api/v1/videos/{video}")).await.json()
    }

    /// The pieces of `video` that have a queued job.
    fn queued_pieces(&self, video: VideoId) -> Vec<Unit> {
        let jobs = fixture::waiting(&self.catalog, video).into_iter();
        let units = jobs.filter_map(|(_, kind)| match kind {
            Kind::Unit { unit, .. } => Some(unit),
            Kind::Probe => None,
        });
        units.filter(|it| matches!(it, Unit::Piece(_))).collect()
    }

    /// Renders the queued units, and publishes the generation after `old`.
    async fn finish_update(&self, video: VideoId, old: GenerationId) -> GenerationId {
        let published = |c: &Catalog| c.video(video).and_then(|video| video.published);
        fixture::render(&self.catalog, video, &self.outbox()).await;
        self.publish_with(LONG_GRACE, |c| published(c) != Some(old))
            .await;
        self.catalog.read(published).expect("published")
    }

    /// Checks that a generation's playlists and all their segments are served. Returns the URL of
    /// the first segment.
    async fn check_playable(&self, video: VideoId, generation: GenerationId) -> String {
        let master = names::master_url(video, generation);
        assert_eq!(self.get(&master).await.status, StatusCode::OK);
        let folder = master.replace("master.m3u8", "720p");
        let media = self.get(&format!("{folder}/media.m3u8")).await;
        let media = String::from_utf8_lossy(&media.body).into_owned();
        let segments = media.lines().filter(|line| line.contains(".m4s"));
        let urls: Vec<String> = segments.map(|name| format!("{folder}/{name}")).collect();
        assert_eq!(urls.len(), 3, "{media}");
        for url in &urls {
            assert_eq!(self.get(url).await.status, StatusCode::OK, "{url}");
        }
        urls[0].clone()
    }
}

#[tokio::test]
async fn an_update_renders_one_piece_and_the_old_generation_keeps_playing() {
    let node = Node::new().await;
    let video = node.shot().await;
    let old = node.shown(video).await.generation.unwrap();
    node.add_frames(video, 1089..=1089, 2).await;
    assert_eq!(node.queued_pieces(video), [Unit::Piece(2)]);
    assert!(node.shown(video).await.sequence.unwrap().is_updating);
    let wait = format!("/api/v1/videos/{video}?wait=0");
    assert_eq!(node.get(&wait).await.header("reelmesh-pending"), "true");
    let new = node.finish_update(video, old).await;
    assert_eq!(node.get(&wait).await.header("reelmesh-pending"), "");
    assert!(!node.shown(video).await.sequence.unwrap().is_updating);
    let segment = node.check_playable(video, old).await;
    // A player that started during the first render has the full playlists.
    let full =
        names::master_url(video, old).replace(names::MASTER, &format!("720p/{}", names::FULL));
    assert_eq!(node.get(&full).await.status, StatusCode::OK);

    node.publish_until(|c| c.generation(old).is_none()).await;
    let folder = names::folder(video, old);
    assert!(
        node.api
            .edge
            .origin()
            .list(&folder)
            .await
            .unwrap()
            .is_empty()
    );
    node.check_playable(video, new).await;
    let moved = node.get(&segment).await;
    assert_eq!(moved.status, StatusCode::TEMPORARY_REDIRECT);
    assert!(
        moved
            .header("location")
            .starts_with(&format!("../../{new}/720p/"))
    );
}

#[tokio::test]
async fn an_unchanged_piece_is_rendered_if_its_files_are_gone() {
    let node = Node::new().await;
    let video = node.shot().await;
    let old = node.shown(video).await.generation.unwrap();
    let origin = node.api.edge.origin();
    let keys = origin.list(&names::folder(video, old)).await.unwrap();
    let lost = keys.keys().find(|key| key.contains("720p/000001-"));
    origin.delete(lost.unwrap()).await.unwrap();
    node.add_frames(video, 1089..=1089, 2).await;
    node.publish_with(LONG_GRACE, |c| c.generations_to_copy().next().is_none())
        .await;
    let mut queued = node.queued_pieces(video);
    queued.sort();
    assert_eq!(queued, [Unit::Piece(1), Unit::Piece(2)]);
    let new = node.finish_update(video, old).await;
    node.check_playable(video, new).await;
}

#[tokio::test]
async fn a_sequence_is_described_by_its_frames() {
    let node = Node::new().await;
    let video = node.shot().await;
    let shown = node.shown(video).await;
    assert_eq!(shown.size_bytes, 88 * content(1001, 1).len() as u64);
    assert_eq!(shown.blake3, None);
    let missing = "2 frames are missing. The previous frame is held.";
    assert_eq!(shown.warnings, [missing]);
    let sequence = shown.sequence.unwrap();
    let range = |first, last| NumberRange { first, last };
    assert_eq!(sequence.frames, Some(range(1001, 1090)));
    assert_eq!((sequence.files, sequence.missing_frames), (88, 2));
    let path = format!("/api/v1/videos/{video}/sequence/status");
    let status: FrameStatus = node.get(&path).await.json();
    assert_eq!(status.missing, [range(1011, 1012)]);
    let listed: Page<Video> = node.get("/api/v1/videos").await.json();
    assert_eq!(listed.items.len(), 1);
    let originals: Value = node.get("/api/v1/originals/files").await.json();
    assert_eq!(originals["items"].as_array().unwrap().len(), 1);
    assert_eq!(originals["items"][0]["filename"], "sh010.####.exr");

    let open = async |pattern: &str| {
        let body = json!({"pattern": pattern, "folder": "/renders/secret"}).to_string();
        node.json(Method::POST, "/api/v1/sequences", &body).await
    };
    let again: OpenedSequence = open("sh010.%04d.exr").await.json();
    assert_eq!((again.video, again.is_new), (video, false));
    open("sh010.exr").await.check_problem(422, "bad_pattern");
}

#[tokio::test]
async fn audio_with_the_name_of_the_shot_is_reported_as_found_by_name() {
    let node = Node::new().await;
    let video = node.shot().await;
    let mut probe = fixture::probe();
    probe.video = VideoTrack::plain(probe.video.frame_rate, 2_002_000_000);
    let (audio, _) = fixture::probed_as(&node.catalog, 2, "sh010.wav", b"pcm", probe).await;
    node.play(audio).await;
    let pairs: Value = node.get("/api/v1/synced-sound").await.json();
    assert_eq!(pairs["items"][0]["found_by"], "name");

    let path = format!("/api/v1/videos/{video}/synced-sound/{audio}");
    let offset = r#"{"start_ns":-500000000}"#;
    let moved: Value = node.json(Method::PUT, &path, offset).await.json();
    assert_eq!(moved["found_by"], "person");
}

#[tokio::test]
async fn frames_are_downloaded_under_their_own_names() {
    let node = Node::new().await;
    let video = node.shot().await;
    node.add_frames(video, 1002..=1002, 2).await;
    let get = async |path: &str| node.get(&format!("/api/v1/videos/{video}/{path}")).await;
    let page: Page<FrameFile> = get("frames?limit=2&cursor=1009").await.json();
    let numbers: Vec<i64> = page.items.iter().map(|file| file.number).collect();
    assert_eq!((numbers, page.total), (vec![1010, 1013], 88));
    assert_eq!(page.next_cursor.as_deref(), Some("1013"));

    let frame = get("frames/1002").await;
    assert_eq!(frame.body, content(1002, 2));
    assert_eq!(
        frame.header("etag"),
        format!("\"{}\"", BlobHash::of(&frame.body))
    );
    assert!(
        frame
            .header("content-disposition")
            .contains("\"sh010.1002.exr\"")
    );
    get("frames/1011")
        .await
        .check_problem(404, "frame_not_found");

    let zip = get("original").await;
    assert!(zip.header("content-disposition").contains("\"sh010.zip\""));
    assert_eq!(zip.header("content-length"), zip.body.len().to_string());
    let files = files(&zip.body);
    assert_eq!(files.len(), 88);
    assert_eq!(
        files[1],
        ("sh010/sh010.1002.exr".to_owned(), content(1002, 2))
    );
    let checksums = get("original.mhl").await;
    let checksums = String::from_utf8_lossy(&checksums.body);
    assert_eq!(checksums.matches(".exr</path>").count(), 88);
}

#[tokio::test]
async fn comments_subclips_and_exports_use_frame_numbers() {
    let node = Node::new().await;
    let video = node.shot().await;
    let post = async |video: VideoId, kind: &str, body: Value| {
        let path = format!("/api/v1/videos/{video}/{kind}");
        node.json(Method::POST, &path, &body.to_string()).await
    };
    let create = async |body: Value| post(video, "markers", body).await;
    let comment: Comment = create(json!({"in_frame_number": 1005})).await.json();
    assert_eq!((comment.in_frame, comment.in_frame_number), (4, Some(1005)));
    for number in [1000, 1091, i64::MIN] {
        let answer = create(json!({"in_frame_number": number})).await;
        answer.check_problem(422, "clip_out_of_range");
    }
    let late = [
        json!({"in_frame": 90}),
        json!({"in_frame": 4, "out_frame": 91}),
    ];
    for (body, point) in late.into_iter().zip(["in point 1091", "out point 1092"]) {
        let problem: Value = create(body).await.json();
        let detail = format!("The {point} is outside the shot, which has frames 1001 to 1090.");
        assert_eq!(problem["detail"], detail);
    }
    let twice = create(json!({"in_frame_number": 1005, "in_frame": 4})).await;
    twice.check_problem(422, "clip_point_twice");
    let range = json!({"in_frame_number": 1081, "out_frame_number": 1091});
    let subclip: Value = post(video, "clips", range.clone()).await.json();
    assert_eq!(
        (&subclip["name"], &subclip["out_frame"]),
        (&json!("sh010 1081"), &json!(90))
    );

    let export = node
        .get(&format!("/api/v1/videos/{video}/export?format=csv"))
        .await;
    assert!(
        export
            .header("content-disposition")
            .contains("\"sh010.csv\"")
    );
    let text = String::from_utf8_lossy(&export.body);
    assert!(
        text.contains("sh010.[1001-1090].exr,") && text.contains(",1081,1091"),
        "{text}"
    );

    let (movie, _) = node.ready().await;
    post(movie, "clips", range)
        .await
        .check_problem(422, "no_frame_numbers");
    let frames = node.get(&format!("/api/v1/videos/{movie}/frames")).await;
    frames.check_problem(409, "not_a_sequence");
}

#[tokio::test]
async fn a_video_file_can_have_a_first_frame_number() {
    let node = Node::new().await;
    let (movie, _) = node.ready().await;
    let send = async |method: Method, path: &str, body: Value| {
        let path = format!("/api/v1/videos/{movie}{path}");
        node.json(method, &path, &body.to_string()).await
    };
    let start_at = async |number: i32| {
        let body = json!({"first_frame_number": number});
        send(Method::PATCH, "", body).await.json::<Video>()
    };
    assert_eq!(start_at(1001).await.first_frame_number, Some(1001));
    let comment = send(Method::POST, "/markers", json!({"in_frame_number": 1015}));
    let comment: Comment = comment.await.json();
    assert_eq!(
        (comment.in_frame, comment.in_frame_number),
        (14, Some(1015))
    );
    let early = send(Method::POST, "/markers", json!({"in_frame_number": 14}));
    early.await.check_problem(422, "clip_out_of_range");

    // The comment stays on its frame.
    for (first, numbers) in [(-4, ",no,10,11"), (1, ",no,15,16"), (0, ",no")] {
        start_at(first).await;
        let path = format!("/api/v1/videos/{movie}/export?format=csv");
        let export = node.get(&path).await;
        let text = String::from_utf8_lossy(&export.body);
        assert!(text.contains(",14,15,") && text.contains(numbers), "{text}");
        assert_eq!(text.contains("in_frame_number"), first != 0);
    }

    let path = format!("/api/v1/videos/{}", node.shot().await);
    let body = json!({"first_frame_number": 1}).to_string();
    let refused = node.json(Method::PATCH, &path, &body).await;
    refused.check_problem(409, "numbered_by_files");
}

#[tokio::test]
async fn missing_frames_are_counted_among_the_expected_ones() {
    let node = Node::new().await;
    let expect = async |frames: &str| {
        let body = json!({"pattern": "a.####.exr", "folder": "a", "expected_frames": frames});
        let body = body.to_string();
        node.json(Method::POST, "/api/v1/sequences", &body).await
    };
    expect("9-1").await.check_problem(422, "bad_frame_list");
    let video = expect("1001-1009").await.json::<OpenedSequence>().video;
    node.add_frames(video, (1001..=1009).step_by(2), 1).await;
    for (frames, missing) in [("1001-1013x2", 2), ("1003,1020", 1), ("1001-1009", 4)] {
        expect(frames).await;
        let sequence = node.shown(video).await.sequence.unwrap();
        let path = format!("/api/v1/videos/{video}/sequence/status");
        let status: FrameStatus = node.get(&path).await.json();
        let listed = status.missing.len() as u64;
        assert_eq!((sequence.missing_frames, listed), (missing, missing));
    }
}

#[tokio::test]
async fn doubtful_colour_odd_frames_and_possible_versions_have_warnings() {
    let node = Node::new().await;
    let first = node.shot_with("v001", |header| {
        header.assumed_colour_space = ColourSpace::Cineon;
        header.odd_frames = Some(vec![OddFrame {
            number: 1090,
            differences: vec![Difference::Size, Difference::Layer],
        }]);
    });
    let first = first.await;
    let expected = [
        "2 frames are missing. The previous frame is held.",
        "The frames' header doesn't say which log encoding they have, so Cineon is assumed. Set the sequence's colour space, or the project's log colour space.",
        "Frame 1090 differs from frame 1001, whose header is used, in: size, default layer.",
    ];
    assert_eq!(node.shown(first).await.warnings, expected);

    let second = node.empty_shot("v002").await;
    let expected = "This may be the next version of v001/sh010.####.exr, but its folder doesn't name the shot. If it is, stack the versions. Upload the shot's whole folder to have them stacked automatically.";
    assert_eq!(node.shown(second).await.warnings, [expected]);
}

#[tokio::test]
async fn inspecting_needs_a_listed_frame_and_the_permission_to_download_originals() {
    let node = Node::new().await;
    let video = node.shot().await;
    for (path, status, code) in [
        ("1011/image", 404, "frame_not_found"),
        ("999/image", 404, "frame_not_found"),
        ("1001/image?exposure=17", 400, "bad_query"),
        ("1001/image?exposure=NaN", 400, "bad_query"),
        // The request is valid, but this node has no workers.
        ("1001/image?exposure=-1.5", 503, "inspection_failed"),
    ] {
        let path = format!("/api/v1/videos/{video}/frames/{path}");
        node.get(&path).await.check_problem(status, code);
    }

    let (node, movie) = Node::studio().await;
    let path = format!("/api/v1/videos/{movie}/frames/1/image");
    let reviewer = node.by("reviewer", "GET", &path, "").await;
    assert_eq!(reviewer.status, StatusCode::FORBIDDEN);
    let editor = node.by("editor", "GET", &path, "").await;
    editor.check_problem(409, "not_a_sequence");
}

#[tokio::test]
async fn every_replaced_version_of_a_frame_can_be_downloaded() {
    let node = Node::new().await;
    let video = node.shot().await;
    let path = format!("/api/v1/videos/{video}/replaced-frames");
    node.get(&path).await.check_problem(404, "frame_not_found");
    node.add_frames(video, [1001, 1011, 1090].into_iter(), 2)
        .await;
    node.add_frames(video, 1001..=1001, 3).await;
    let answer = node.get(&path).await;
    let mut rest = &answer.body[..];
    for (folder, number, take) in [(1, 1001, 1), (1, 1090, 1), (2, 1001, 2)] {
        let (name, file) = (
            format!("{folder}/sh010.{number}.exr"),
            content(number, take),
        );
        assert!(rest.starts_with(name.as_bytes()), "{name}");
        assert!(rest[512..].starts_with(&file), "{name}");
        rest = &rest[1024..];
    }
    assert_eq!(rest, pack::END);
}

#[tokio::test]
async fn guests_download_frames_only_if_the_link_allows_originals() {
    let node = Node::new().await;
    let video = node.shot().await;
    for (download, status) in [(json!([]), 404), (json!(["original"]), 200)] {
        let new = json!({"items": [{"video": video}], "download": download}).to_string();
        let review_link: Value = node.json(Method::POST, "/api/v1/shares", &new).await.json();
        let (_, link) = review_link["url"]
            .as_str()
            .unwrap()
            .split_once("/r/")
            .unwrap();
        let get = async |path: &str| node.get(&format!("/r/{link}/{path}")).await;
        let review: Value = get("review").await.json();
        assert_eq!(review["videos"][0]["sequence"]["frames"]["first"], 1001);
        assert!(!review.to_string().contains("secret"));
        let frames: FrameStatus = get(&format!("videos/{video}/sequence/status")).await.json();
        assert_eq!(frames.missing.len(), 1);
        for path in [
            format!("videos/{video}/frames/1001"),
            format!("files/original/{video}"),
        ] {
            assert_eq!(get(&path).await.status.as_u16(), status, "{path}");
        }
    }
}
