//! Tests of MP4 downloads, and of the HLS and the files of rendered timelines.

use std::ops::Range;

use api_types::editing::stringout::Stringout;
use api_types::editing::subclip::Subclip;
use api_types::library::video::Video;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::stringout::StringoutCommand;
use catalog::editing::stringout::render::Rendered;
use catalog::editing::stringout::timeline::TimelineId;
use catalog::playback::DeliveryCommand;
use container::mp4::movie::{Kind, Movie};
use node_ingest::upload::{self, spool::Spool};
use protocol::cluster::settings::Settings;
use protocol::id::{BlobHash, StringoutId};
use protocol::job::Unit;
use protocol::media::Lazy;
use protocol::media::isobmff::Boxes;
use protocol::media::probe::{Probe, VideoTrack};
use serde_json::json;

use super::cmaf::{self, FRAME, SETS};
use crate::playback::timeline;
use crate::tests::*;

async fn add_video(node: &Node, number: u8, probe: Probe) -> VideoId {
    let (id, _) = fixture::probed_as(&node.catalog, number.into(), "a.mov", &[number], probe).await;
    Box::pin(cmaf::render(node, id, |_, _| true)).await;
    fixture::render_some(&node.catalog, id, &node.outbox(), |it| it == Unit::Stills).await;
    Box::pin(node.publish_until(|c| c.video(id).unwrap().published.is_some())).await;
    id
}

/// The presentation time and the data of all samples of one kind.
fn samples(answer: &Answer, kind: Kind) -> Vec<(i64, Vec<u8>)> {
    assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);
    let movie = Movie::parse(Boxes::new(&answer.body).find(*b"moov").unwrap()).unwrap();
    let mut samples = Vec::new();
    for track in movie.of_kind(kind) {
        let start = track.edits[0].media_time.unwrap().cast_signed();
        for sample in track.samples.iter() {
            let data = &answer.body[usize::try_from(sample.offset).unwrap()..];
            samples.push((sample.time - start, data[..sample.size as usize].to_vec()));
        }
    }
    samples
}

/// The video samples with these numbers, one after the other.
fn frames(numbers: impl Iterator<Item = u64>) -> Vec<(i64, Vec<u8>)> {
    let times = (0..).map(|index: u64| (index * FRAME).cast_signed());
    times.zip(numbers.map(cmaf::slice)).collect()
}

#[tokio::test]
async fn a_video_downloads_with_all_frames_and_resumes() {
    let node = Node::new().await;
    let id = add_video(&node, 1, fixture::long_probe()).await;
    let path = format!("/api/v1/videos/{id}/mp4");
    let file = node.get(&path).await;
    assert_eq!(samples(&file, Kind::Video), frames(0..900));
    assert_eq!(samples(&file, Kind::Audio)[1], (0, cmaf::slice(0)));
    assert_eq!(
        samples(&file, Kind::Timecode)[0].1,
        107_892_u32.to_be_bytes()
    );
    assert_eq!(file.header("content-length"), file.body.len().to_string());
    assert!(file.header("content-disposition").ends_with("''a.mp4"));

    let etag = file.header("etag");
    let rest = node
        .get_with(&path, &[("range", "bytes=9001-"), ("if-range", etag)])
        .await;
    assert_eq!(rest.body, file.body[9001..]);
    let cached = node.get_with(&path, &[("if-none-match", etag)]).await;
    assert_eq!(cached.status, StatusCode::NOT_MODIFIED);
    for (rendition, is_default) in [("1080p", true), ("360p", false)] {
        let other = node.get(&format!("{path}?rendition={rendition}")).await;
        assert_eq!(other.status, StatusCode::OK);
        assert_eq!(other.header("etag") == etag, is_default);
    }
    node.get(&format!("{path}?rendition=9p"))
        .await
        .check_problem(400, "bad_query");
}

#[tokio::test]
async fn only_complete_renditions_can_be_downloaded() {
    let node = Node::new().await;
    let mut settings = Settings::default();
    settings.ladder.lazy = Lazy::Always;
    let command = Command::SetSettings { settings };
    node.catalog.propose(Caller::Node, command).await.unwrap();
    let lazy = add_video(&node, 1, fixture::long_probe()).await;
    let file = node.get(&format!("/api/v1/videos/{lazy}/mp4")).await;
    assert_eq!(samples(&file, Kind::Video).len(), 900);
    let (unfinished, _) = fixture::probed(&node.catalog, 2, "b.mov", ORIGINAL).await;
    for path in [
        format!("{lazy}/mp4?rendition=720p"),
        format!("{unfinished}/mp4"),
    ] {
        let answer = node.get(&format!("/api/v1/videos/{path}")).await;
        answer.check_problem(409, "mp4_unavailable");
    }
}

#[tokio::test]
async fn a_video_downloads_with_its_synced_audio() {
    let node = Node::new().await;
    let video = add_video(&node, 1, fixture::probe()).await;
    let mut probe = fixture::probe();
    probe.video = VideoTrack::plain(probe.video.frame_rate, 30_030_000_000);
    let recording = add_video(&node, 2, probe).await;
    let download = async |id: VideoId| node.get(&format!("/api/v1/videos/{id}/mp4")).await;
    assert!(samples(&download(recording).await, Kind::Video).is_empty());
    assert_eq!(samples(&download(video).await, Kind::Audio)[1].0, 0);

    let path = format!("/api/v1/videos/{video}/synced-sound/{recording}");
    node.json(Method::PUT, &path, r#"{"start_ns":-11000000000}"#)
        .await;
    let placed = |frame: u64| (frame.cast_signed() * 1024 - 11 * 48_000, cmaf::slice(frame));
    let expected: Vec<_> = (514..610).map(placed).collect();
    assert_eq!(samples(&download(video).await, Kind::Audio), expected);
}

/// The source frames of the string-out's items. A rendered piece numbers its frames from 0.
const ITEMS: [Range<u64>; 4] = [5..6, 100..300, 5..6, 400..470];

fn item_frames() -> impl Iterator<Item = u64> {
    ITEMS.into_iter().flat_map(|it| 0..it.end - it.start)
}

pub(crate) async fn rendered_stringout(node: &Node) -> (StringoutId, Rendered) {
    let video = add_video(node, 1, fixture::long_probe()).await;
    let items =
        ITEMS.map(|it| json!({ "video": video, "in_frame": it.start, "out_frame": it.end }));
    let body = json!({ "name": "Day 1/2", "items": items }).to_string();
    let created = node.json(Method::POST, "/api/v1/stringouts", &body).await;
    let id = created.json::<Stringout>().id;
    for (method, name) in [(Method::GET, "download"), (Method::POST, "video")] {
        let answer = node
            .call(method, &format!("/api/v1/stringouts/{id}/{name}"), &[], "")
            .await;
        answer.check_problem(409, "stringout_not_rendered");
    }
    let timeline = TimelineId::Stringout(id);
    // The first command queues the pieces, and the second the audio.
    for command in [
        StringoutCommand::Render(id),
        StringoutCommand::Advance(timeline),
    ] {
        let command = Command::Stringout(command);
        node.catalog.propose(Caller::Node, command).await.unwrap();
        Box::pin(cmaf::render(node, video, |_, _| true)).await;
    }
    let rendered = node.catalog.read(|c| c.rendered(&c.timeline(timeline)?));
    (id, rendered.unwrap())
}

#[tokio::test]
async fn a_stringout_downloads_and_is_saved_as_the_same_file() {
    let mut node = Node::new().await;
    let options = upload::Options {
        reserve_bytes: 0,
        ..upload::Options::default()
    };
    let spool = Spool::open(node.data.path().join("spool")).unwrap();
    let uploads =
        upload::Handle::open(options, spool, node.api.blobs.clone(), node.catalog.clone());
    node.api.uploads = Some(uploads.unwrap());
    node.router = server::router(node.api.clone(), Router::new(), Router::new(), true);
    let (id, rendered) = Box::pin(rendered_stringout(&node)).await;
    let source = rendered.pieces[0].generation.video;
    let damage = Command::Delivery(DeliveryCommand::InheritDamage(source, vec![(150, 151)]));
    node.catalog.propose(Caller::Node, damage).await.unwrap();

    let file = node.get(&format!("/api/v1/stringouts/{id}/download")).await;
    assert_eq!(samples(&file, Kind::Video), frames(item_frames()));
    // 01:00:00;00 in drop-frame timecode.
    assert_eq!(
        samples(&file, Kind::Timecode)[0].1,
        107_892_u32.to_be_bytes()
    );

    let saved = node
        .call(
            Method::POST,
            &format!("/api/v1/stringouts/{id}/video"),
            &[],
            "",
        )
        .await;
    assert_eq!(saved.status, StatusCode::CREATED);
    let video: Video = saved.json();
    assert_eq!(video.filename, "Day 1_2.mp4");
    let blob = || node.catalog.read(|c| c.video(video.id).unwrap().blob);
    let mut changes = node.catalog.changes();
    while blob().is_none() {
        changes.changed().await.unwrap();
    }
    assert_eq!(blob(), Some(BlobHash::of(&file.body)));

    // Only the second item contains the damaged frames.
    let stored = node
        .catalog
        .read(|catalog| catalog.video(video.id).cloned());
    assert_eq!(stored.unwrap().inherited_damage, [(1, 200)]);
}

#[tokio::test]
async fn a_guests_subclip_has_the_timecode_of_its_in_point() {
    let node = Node::new().await;
    let video = add_video(&node, 1, fixture::long_probe()).await;
    let path = format!("/api/v1/videos/{video}/clips");
    let new = r#"{"name":"Take","in_frame":100,"out_frame":160}"#;
    let subclip: Subclip = node.json(Method::POST, &path, new).await.json();
    let new = json!({ "items": [{ "clip": subclip.id }], "download": ["subclip"] }).to_string();
    let link: serde_json::Value = node.json(Method::POST, "/api/v1/shares", &new).await.json();

    let timeline = TimelineId::Subclip(subclip.id);
    for _ in 0..2 {
        let advance = Command::Stringout(StringoutCommand::Advance(timeline));
        node.catalog.propose(Caller::Node, advance).await.unwrap();
        Box::pin(cmaf::render(&node, video, |_, _| true)).await;
    }
    let (_, secret) = link["url"].as_str().unwrap().split_once("/r/").unwrap();
    let path = format!("/r/{secret}/files/mp4/{}", timeline.for_guests());
    let file = node.get(&path).await;

    assert_eq!(
        samples(&file, Kind::Timecode)[0].1,
        (107_892_u32 + 100).to_be_bytes()
    );
}

#[tokio::test]
async fn a_timeline_plays_continuously_and_names_no_source() {
    let node = Node::new().await;
    let (_, rendered) = Box::pin(rendered_stringout(&node)).await;
    let headers = HeaderMap::new();
    let get = async |name: &str| {
        let response = Box::pin(timeline::serve(&node.api, &rendered, name, &headers))
            .await
            .ok()?;
        assert!(
            response.headers()["cache-control"]
                .as_bytes()
                .starts_with(b"private")
        );
        Some(response.into_body().collect().await.unwrap().to_bytes())
    };
    let listed = async |name: &str| {
        let text = String::from_utf8(get(name).await.unwrap().to_vec()).unwrap();
        assert!(!text.contains('/') && !text.contains(&rendered.audio.video.to_string()));
        for (_, uri) in text.lines().filter_map(|line| line.split_once("URI=")) {
            assert!(get(uri.trim_matches('"')).await.is_some(), "{uri}");
        }
        let names = text.lines().filter(|line| !line.starts_with('#'));
        names.map(str::to_owned).collect::<Vec<_>>()
    };
    let playlists = listed("master.m3u8").await;
    assert_eq!(playlists.len(), 2);
    for playlist in playlists {
        let (mut end, mut played) = (0, Vec::new());
        for name in listed(&playlist).await {
            let (ticks, samples) = cmaf::samples(&get(&name).await.unwrap());
            assert!(ticks.start == end && ticks.end - end >= 60 * FRAME);
            end = ticks.end;
            played.extend(samples);
        }
        let expected = item_frames().map(|frame| match frame % 60 {
            0 => [SETS, &cmaf::slice(frame)].concat(),
            _ => cmaf::slice(frame),
        });
        assert_eq!(played, expected.collect::<Vec<_>>());
        assert_eq!(end, rendered.frames * FRAME);
    }
    assert_eq!(get("poster.jpg").await.unwrap(), "poster");
    assert_eq!(get("units/clip.json").await, None);
}
