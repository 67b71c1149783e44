//! Tests the playlists of one video, piece by piece and when it is complete.

use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::media::VideoCodec;
use protocol::media::manifest::{Object, Segment, Subtitles, TextSegment, Track, TrackKind};
use protocol::media::{FrameRange, Rendition as Rung};
use protocol::time::Timestamp;
use testkit::samples;

use super::*;

const FPS: u64 = 30;

const BUILDING: Building = Building { source_kbps: 0 };

fn object(name: String) -> Object {
    samples::object(name, 1000, BlobHash::of(b"x"))
}

/// A video of `frames` at 30 frames per second, in pieces of one segment of `segment` frames.
fn generation(frames: u64, segment: u32) -> Generation {
    let ends =
        (1..=frames.div_ceil(segment.into())).map(|piece| (piece * u64::from(segment)).min(frames));
    let pieces: Vec<FrameRange> = ends
        .scan(0, |start, end| {
            let piece = FrameRange { start: *start, end };
            *start = end;
            Some(piece)
        })
        .collect();
    let rung = |name: &str, height| Rung {
        name: name.to_owned(),
        resolution: samples::resolution(height * 16 / 9, height),
        video_kbps: 800,
        skipped: 0,
        codec: VideoCodec::H264,
    };
    Generation {
        id: GenerationId::derived(Timestamp::from_millis(1), 1, 1),
        video: VideoId::derived(Timestamp::from_millis(1), 1, 2),
        created_at: Timestamp::from_millis(1),
        renditions: vec![rung("720p", 720), rung("360p", 360)],
        gop_frames: 60,
        segment_frames: segment,
        audio_kbps: 128,
        audio: vec![FrameRange {
            start: 0,
            end: frames,
        }],
        pieces,
        stage: Stage::Building,
        has_subtitles: true,
        ..Default::default()
    }
}

fn track(
    name: &str,
    kind: TrackKind,
    timescale: u32,
    lengths: impl Iterator<Item = (u64, u32)>,
) -> Track {
    Track {
        name: name.to_owned(),
        kind,
        codec: "avc1.64001f".to_owned(),
        timescale,
        init: object(format!("{name}/init-x.mp4")),
        segments: lengths
            .map(|(number, duration)| Segment {
                object: object(format!("{name}/{number:06}-x.m4s")),
                duration: duration.into(),
                frames: 1,
                keys: Vec::new(),
            })
            .collect(),
    }
}

/// Manifests of the first `count` pieces, all audio and the subtitles.
fn manifests(generation: &Generation, count: usize) -> BTreeMap<Unit, Manifest> {
    let pieces = (0..).zip(&generation.pieces).take(count);
    let pieces = pieces.map(|(number, frames)| {
        let length = u32::try_from(frames.len()).unwrap() * 1000;
        let tracks = generation.renditions.iter().map(|rung| {
            let kind = TrackKind::Video {
                resolution: rung.resolution,
                frame_rate: FrameRate::new(30, 1).unwrap(),
            };
            track(
                &rung.name,
                kind,
                30_000,
                [(number.into(), length)].into_iter(),
            )
        });
        let manifest = Manifest {
            tracks: tracks.collect(),
            ..Manifest::default()
        };
        (Unit::Piece(number), manifest)
    });
    let kind = TrackKind::Audio {
        channels: 2,
        sample_rate: 48_000,
        language: None,
        label: None,
    };
    // Cut at the AAC frame nearest to the video cut.
    let coded = |frame: u64| (frame * 48_000 + FPS * 512) / (FPS * 1024);
    let lengths = (0..).zip(&generation.pieces).map(|(number, frames)| {
        let length = (coded(frames.end) - coded(frames.start)) * 1024;
        (number, u32::try_from(length).unwrap())
    });
    let audio = Manifest {
        tracks: vec![track("audio", kind, 48_000, lengths)],
        ..Manifest::default()
    };
    let text = Subtitles {
        name: "text-0".to_owned(),
        language: None,
        label: None,
        segments: vec![TextSegment {
            object: object("text-0/000000-x.vtt".to_owned()),
            duration_ms: 2_500,
        }],
    };
    let texts = Manifest {
        subtitles: vec![text],
        ..Manifest::default()
    };
    pieces
        .chain([(Unit::Audio(0), audio), (Unit::Subtitles, texts)])
        .collect()
}

/// The values of `tag` in all media playlists.
fn values(texts: &[(String, String)], tag: &str) -> Vec<String> {
    let media = texts
        .iter()
        .filter(|(name, _)| name.ends_with("media.m3u8"));
    let values = media.map(|(name, text)| {
        let value = text.lines().find_map(|line| line.strip_prefix(tag));
        value
            .unwrap_or_else(|| panic!("{name} has no {tag}"))
            .to_owned()
    });
    values.collect()
}

#[test]
fn growing_playlists_only_append() {
    for (frames, segment) in [
        (75, 180),
        (75, 75),
        (400, 180),
        (185, 180),
        (600, 45),
        (14, 180),
    ] {
        let generation = generation(frames, segment);
        let count = generation.pieces.len();
        let grown =
            (1..=count).map(|count| growing(&generation, &manifests(&generation, count), BUILDING));
        let ended = whole(&generation, &manifests(&generation, count));
        let mut steps = grown.map(Result::unwrap);
        let mut before = steps.next().unwrap();
        for after in steps {
            for ((name, old), (_, new)) in before.iter().zip(&after) {
                let is_media = name.ends_with("media.m3u8");
                assert!(
                    !is_media || new.starts_with(old),
                    "{name}:\n{old}\nthen\n{new}"
                );
            }
            before = after;
        }
        for ((name, open), (_, ended)) in before.iter().zip(&ended.unwrap()) {
            let is_media = name.ends_with("media.m3u8");
            assert!(
                !is_media || ended.starts_with(open),
                "{name}:\n{open}\nthen\n{ended}"
            );
        }
    }
}

#[test]
fn players_begin_with_the_rendition_that_has_a_segment() {
    let generation = generation(400, 180);
    let mut manifests = manifests(&generation, 1);
    let piece = manifests.get_mut(&Unit::Piece(0)).unwrap();
    piece.tracks.retain(|track| track.name == "360p");
    let texts = growing(&generation, &manifests, BUILDING).unwrap();
    assert!(texts.iter().all(|(name, _)| !name.starts_with("720p/")));
    let (_, master) = texts.last().unwrap();
    let entries = master.lines().filter(|line| line.ends_with("p/media.m3u8"));
    let entries: Vec<&str> = entries.collect();
    assert_eq!(entries, ["360p/media.m3u8", "720p/media.m3u8"]);
    let expected = "CODECS=\"avc1.64001f\",RESOLUTION=1280x720,FRAME-RATE=30.000";
    assert!(master.contains(expected), "{master}");
    // A complete video must have all renditions.
    assert!(whole(&generation, &manifests).is_err());
}

#[test]
fn a_reduced_frame_rate_does_not_change_the_target_duration() {
    let mut generation = generation(400, 180);
    generation.renditions[1].skipped = 1;
    let mut manifests = manifests(&generation, 1);
    let piece = manifests.get_mut(&Unit::Piece(0)).unwrap();
    piece.tracks.remove(0);
    piece.tracks[0].kind = TrackKind::Video {
        resolution: generation.renditions[1].resolution,
        frame_rate: FrameRate::new(15, 1).unwrap(),
    };
    let texts = growing(&generation, &manifests, BUILDING).unwrap();
    assert_eq!(values(&texts, "#EXT-X-TARGETDURATION:"), ["6"; 3]);
}

#[test]
fn all_playlists_share_type_and_target_duration() {
    // The video lasts 2.5 s, which rounds to 3. The audio lasts 2.496 s, which on its own would
    // round to 2.
    let generation = generation(75, 180);
    let manifests = manifests(&generation, 1);
    for (texts, kind) in [
        (growing(&generation, &manifests, BUILDING), "EVENT"),
        (whole(&generation, &manifests), "EVENT"),
    ] {
        let texts = texts.unwrap();
        assert_eq!(values(&texts, "#EXT-X-TARGETDURATION:"), ["3"; 4]);
        assert_eq!(values(&texts, "#EXT-X-PLAYLIST-TYPE:"), [kind; 4]);
    }
}

#[test]
fn a_copied_rung_has_the_bit_rate_of_its_source() {
    let mut generation = generation(360, 180);
    generation.cuts = vec![0, 180];
    let building = Building { source_kbps: 9000 };
    let rates = |generation: &Generation| {
        let rate = FrameRate::new(30, 1).unwrap();
        let planned = building
            .planned(generation, std::iter::empty(), rate)
            .videos;
        ["720p", "360p"].map(|name| planned[name])
    };
    assert_eq!(rates(&generation), [9_000_000, 800_000]);
    generation.cuts.clear();
    assert_eq!(rates(&generation), [800_000, 800_000]);
}
