//! Tests that a segment that is rendered on demand fits between those of the background pieces.

use std::fs;
use std::path::Path;

use protocol::media::VideoCodec;
use protocol::media::manifest::Track;
use protocol::media::{FrameRange, Rendition, Resolution};
use protocol::worker::{LadderTask, Task, Urgency};

use crate::first_or_all;
use crate::render::{ffmpeg, ladder, probe, rendered};

const GOP_FRAMES: u32 = 48;

fn generate(path: &Path, size: &str, codec: &str) {
    let pattern = format!("testsrc2=s={size}:r=120:d=1");
    ffmpeg(&["-f", "lavfi", "-i", &pattern], codec, path);
}

fn rendition(height: u32, skipped: u32) -> Rendition {
    let width = height * 16 / 9;
    Rendition {
        name: format!("{height}p"),
        resolution: Resolution { width, height },
        video_kbps: 4 * height,
        skipped,
        codec: VideoCodec::H264,
    }
}

/// Renders and verifies `task`, and returns each track with the bytes of its init segment.
fn tracks(source: &Path, task: LadderTask) -> Vec<(Track, Vec<u8>)> {
    let folder = tempfile::tempdir().expect("a folder");
    let manifest = rendered(source, folder.path(), &Task::Ladder(task)).expect("rendered");
    let with_init = |track: Track| {
        let init = fs::read(folder.path().join(&track.init.name)).expect("an init segment");
        (track, init)
    };
    manifest.tracks.into_iter().map(with_init).collect()
}

/// A background task with `renditions` for the first two GOPs of `source`.
fn piece(source: &Path, renditions: Vec<Rendition>) -> LadderTask {
    let end = (2 * GOP_FRAMES).into();
    let facts = probe(source).expect("supported");
    LadderTask {
        renditions,
        gop_frames: GOP_FRAMES,
        segment_frames: 2 * GOP_FRAMES,
        cells: None,
        urgency: Urgency::Background,
        ..ladder(&facts, FrameRange { start: 0, end })
    }
}

#[test]
fn requested_segments_have_the_parameter_sets_of_the_pieces() {
    gst::init().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let cases = [
        (
            "8-bit.mp4",
            "-c:v libx264 -preset ultrafast -pix_fmt yuv420p",
        ),
        (
            "10-bit.mov",
            "-c:v prores_aw -profile:v 0 -pix_fmt yuv422p10le",
        ),
    ];
    for (name, codec) in first_or_all(1, cases) {
        let source = folder.path().join(name);
        generate(&source, "1280x720", codec);
        // The smallest rendition has a quarter of the frames, which leaves just enough for B-frames.
        let piece = piece(&source, vec![rendition(720, 0), rendition(180, 3)]);
        let pieces = tracks(&source, piece.clone());
        for (rendition, (_, init)) in piece.renditions.iter().zip(pieces) {
            let (start, end) = (GOP_FRAMES.into(), piece.frames.end);
            let task = LadderTask {
                frames: FrameRange { start, end },
                renditions: vec![rendition.clone()],
                cuts: vec![start],
                keys: vec![start],
                first_segment: 1,
                threads: 4,
                urgency: Urgency::Requested,
                ..piece.clone()
            };
            let requested = tracks(&source, task);
            assert!(requested[0].1 == init, "{name}, {}", rendition.name);
        }
    }
}

#[test]
fn threads_lose_no_keyframe_of_a_task_with_several_gops() {
    gst::init().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let source = folder.path().join("source.mp4");
    generate(&source, "320x180", "-c:v libx264 -pix_fmt yuv420p");
    // These GOPs allow 2, 8, 1 and 5 threads.
    for frames in first_or_all(2, [34, 40, 28, 37]) {
        let starts = vec![0, frames, 2 * frames];
        let task = LadderTask {
            cuts: starts.clone(),
            keys: starts,
            threads: 16,
            urgency: Urgency::Requested,
            ..piece(&source, vec![rendition(180, 0)])
        };
        // A segment can only start at an IDR frame.
        assert_eq!(tracks(&source, task)[0].0.segments.len(), 3, "{frames}");
    }
}
