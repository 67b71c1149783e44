//! Renders units as real CMAF files, with the worker's muxer and made-up frames.

use std::ops::Range;
use std::path::Path;

use catalog::access::caller::Caller;
use catalog::command::{AssignJob, JobResult, UnitTotals};
use catalog::render::generation::{Generation, Stage};
use catalog::render::job::Kind;
use catalog::{Command, Reply};
use node_storage::playlists::is_published;
use protocol::id::{JobId, NodeId};
use protocol::job::Unit;
use protocol::media::isobmff::Boxes;
use protocol::media::isobmff::fragment::{Defaults, Fragment};
use protocol::media::manifest::{Manifest, Segment, Still, Track, TrackKind};
use protocol::media::{FrameRange, FrameRate};
use protocol::time::Timestamp;
use testkit::{commands, samples};
use worker::jobs::audio::pipeline as audio;
use worker::write::cmaf::{self, Coding, Colour, Media, Sample};

use crate::tests::*;

pub(super) const ME: NodeId = NodeId(1);
/// Ticks per video frame, and frames per GOP and per segment.
pub(super) const FRAME: u64 = 1001;
const GOP: u64 = 60;
const SEGMENT: u64 = 180;

/// The parameter sets of [`video_init`], as they appear in a sample.
pub(super) const SETS: &[u8] = &[0, 0, 0, 4, 0x67, 0x42, 0, 0x1f, 0, 0, 0, 2, 0x68, 0xce];

pub(super) fn video_init() -> Vec<u8> {
    let record = [
        1, 0x42, 0, 0x1f, 0xff, 0xe1, 0, 4, 0x67, 0x42, 0, 0x1f, 1, 0, 2, 0x68, 0xce,
    ];
    let media = Media::Video {
        resolution: samples::resolution(640, 360),
        coding: Coding::Avc(&record),
        colour: Colour {
            primaries: 1,
            transfer: 1,
            matrix: 1,
        },
    };
    cmaf::init_segment(30_000, &media).unwrap()
}

pub(super) fn audio_init() -> Vec<u8> {
    let media = Media::Audio {
        channels: 2,
        sample_rate: 48_000,
        config: &[0x11, 0x90],
        kbps: 128,
        language: "und",
    };
    cmaf::init_segment(48_000, &media).unwrap()
}

/// A NAL unit that holds the number of its frame.
pub(super) fn slice(frame: u64) -> Vec<u8> {
    [&[0, 0, 0, 9, 0x65][..], &frame.to_be_bytes()[..]].concat()
}

/// A segment with a fragment for each of `runs`. It keeps every `step`-th frame of `ticks` ticks,
/// and each keyframe starts with `prefix`.
pub(super) fn segment(runs: &[Range<u64>], ticks: u64, step: usize, prefix: &[u8]) -> Vec<u8> {
    let mut bytes = cmaf::segment_start().unwrap();
    for (sequence, run) in (1..).zip(runs) {
        let sample = |frame| {
            let sync = frame == run.start;
            let mut data = if sync { prefix.to_vec() } else { Vec::new() };
            data.extend(slice(frame));
            let pts = frame * ticks;
            Sample { data, pts, sync }
        };
        let samples: Vec<Sample> = run.clone().step_by(step).map(sample).collect();
        cmaf::append_fragment(&mut bytes, sequence, &samples, run.end * ticks).unwrap();
    }
    bytes
}

/// The ticks that a segment covers, and its samples.
pub(super) fn samples(segment: &[u8]) -> (Range<u64>, Vec<Vec<u8>>) {
    let mut boxes = Boxes::new(segment);
    assert_eq!(boxes.next().unwrap().0, *b"styp");
    let (mut ticks, mut samples) = (Vec::new(), Vec::new());
    while let Some((_, moof)) = boxes.next() {
        let fragment = Fragment::parse(moof, Defaults::default()).unwrap();
        ticks.extend([fragment.start, fragment.start + fragment.duration()]);
        let (_, mut data) = boxes.next().unwrap();
        for sample in fragment.samples {
            let (sample, rest) = data.split_at(sample.size as usize);
            samples.push(sample.to_vec());
            data = rest;
        }
        assert!(data.is_empty());
    }
    assert!(boxes.rest().is_empty());
    (ticks[0]..ticks[ticks.len() - 1], samples)
}

/// Assigns a queued job, and returns the epoch of the attempt.
pub(super) async fn assign(node: &Node, job: JobId) -> u32 {
    let assign = AssignJob::new(job, ME, Timestamp::from_millis(i64::MAX / 2));
    let command = Command::AssignJob(assign);
    match node.catalog.propose(Caller::Node, command).await {
        Ok(Reply::JobAssigned { epoch, .. }) => epoch,
        other => panic!("{other:?}"),
    }
}

/// Renders and publishes the queued video and audio units of `video` that `is_match` selects.
pub(crate) async fn render(
    node: &Node,
    video: VideoId,
    is_match: impl Fn(&Generation, Unit) -> bool,
) {
    let mut rendered = Vec::new();
    for (job, kind) in fixture::waiting(&node.catalog, video) {
        let Kind::Unit { generation, unit } = kind else {
            continue;
        };
        let record = node.catalog.read(|c| c.generation(generation).cloned());
        let record = record.unwrap();
        let has_tracks =
            matches!(unit, Unit::Piece(_) | Unit::Audio(_)) || record.stringout.is_some();
        if !has_tracks || !is_match(&record, unit) {
            continue;
        }
        let folder = node.outbox().join(generation.to_string());
        let manifest = write_unit(&folder.join(unit.to_string()), &record, unit);
        let totals = UnitTotals {
            objects: u32::try_from(manifest.objects().count()).unwrap(),
            size_bytes: manifest.size_bytes(),
            frames: manifest.frames.map_or(0, FrameRange::len),
            bad_frames: 0,
            ..Default::default()
        };
        let command =
            commands::finish_job(job, assign(node, job).await, ME, JobResult::Unit(totals));
        node.catalog.propose(Caller::Node, command).await.unwrap();
        rendered.push((generation, unit));
    }
    node.publish_until(|c| {
        let mut units = rendered.iter();
        units.all(|(id, unit)| {
            c.generation(*id).is_none_or(|it| match unit {
                Unit::Subclip => it.stage == Stage::Published,
                _ => is_published(it, *unit),
            })
        })
    })
    .await;
}

/// Splits `frames` at the multiples of `length`.
fn split(frames: FrameRange, length: u64) -> Vec<Range<u64>> {
    let numbers = frames.start / length..frames.end.div_ceil(length);
    numbers
        .map(|number| frames.start.max(number * length)..frames.end.min((number + 1) * length))
        .collect()
}

pub(super) fn write_unit(folder: &Path, generation: &Generation, unit: Unit) -> Manifest {
    let write = |stem: String, extension: &str, bytes: Vec<u8>| {
        samples::write_object(folder, &stem, extension, &bytes)
    };
    let listed = |name: &str, runs: &[Range<u64>], ticks: u64| {
        let (first, end) = (runs[0].start, runs[runs.len() - 1].end);
        let bytes = segment(runs, ticks, 1, &[]);
        Segment {
            object: write(format!("{name}/{first:06}"), "m4s", bytes),
            duration: (end - first) * ticks,
            frames: u32::try_from(end - first).unwrap(),
            keys: Vec::new(),
        }
    };
    let frame_rate = FrameRate::new(30_000, 1001).unwrap();
    let mut manifest = Manifest::default();
    let frames = match unit {
        Unit::Piece(number) => generation.pieces[number as usize],
        Unit::Audio(number) => generation.audio[number as usize],
        // A piece or the audio of a timeline.
        _ => FrameRange {
            start: 0,
            end: generation.pieces[0].len(),
        },
    };
    manifest.frames = Some(frames).filter(|_| !matches!(unit, Unit::Audio(_)));
    if manifest.frames.is_some() && !generation.renditions.is_empty() {
        manifest
            .stills
            .extend((unit == Unit::Subclip).then(|| Still {
                resolution: generation.renditions[0].resolution,
                width_class: 640,
                object: write("poster".to_owned(), "jpg", b"poster".to_vec()),
            }));
        for rendition in generation.up_front() {
            let (name, resolution) = (&rendition.name, rendition.resolution);
            let segments = split(frames, SEGMENT).into_iter();
            let gops = segments.map(|Range { start, end }| split(FrameRange { start, end }, GOP));
            manifest.tracks.push(Track {
                name: name.clone(),
                kind: TrackKind::Video {
                    resolution,
                    frame_rate,
                },
                codec: "avc1.42001f".to_owned(),
                timescale: 30_000,
                init: write(format!("{name}/init"), "mp4", video_init()),
                segments: gops.map(|gops| listed(name, &gops, FRAME)).collect(),
            });
        }
    } else {
        let aac = |frame| audio::first_frame(frame_rate.frame_to_ns(frame));
        let segments = split(frames, SEGMENT).into_iter();
        let runs = segments.map(|frames| aac(frames.start)..aac(frames.end));
        manifest.tracks.push(samples::aac_track(
            write("audio/init".to_owned(), "mp4", audio_init()),
            runs.map(|run| listed("audio", &[run], 1024)).collect(),
        ));
    }
    let text = serde_json::to_vec(&manifest).unwrap();
    std::fs::write(folder.join(Manifest::FILE_NAME), text).unwrap();
    manifest
}
