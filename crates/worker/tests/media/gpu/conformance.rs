//! Generates sources, and checks what the renditions from every encoder must have in common.

use std::fs;
use std::path::{Path, PathBuf};

use gst::prelude::*;
use gst_video::prelude::*;
use protocol::gpu::Gpu;
use protocol::media::isobmff::Boxes;
use protocol::media::isobmff::fragment::{Defaults, Fragment};
use protocol::media::manifest::Track;
use protocol::worker::{LadderTask, Task};

use super::machine::{Machine, Rendered};
use crate::pull::pull_all;
use crate::render::joined;

/// Maximum mean difference from software rendering in each colour component, out of 255.
const DIFFERENCE_MAX: usize = 4;

/// Writes a MOV file of moving colour bars with closed captions, at 24 fps.
pub(super) fn source(path: PathBuf, frames: u32, caps: &str, encoder: &str) -> PathBuf {
    let text = format!(
        "videotestsrc name=source num-buffers={frames} pattern=smpte75 horizontal-speed=16 ! video/x-raw,framerate=24/1,{caps} ! {encoder} ! qtmux ! filesink location={}",
        path.display()
    );
    let pipeline = launch(&text);
    let pad = pipeline
        .by_name("source")
        .and_then(|source| source.static_pad("src"));
    pad.expect("a pad")
        .add_probe(gst::PadProbeType::BUFFER, |_, info| {
            let buffer = info.buffer_mut().expect("a buffer").make_mut();
            let kind = gst_video::VideoCaptionType::Cea708Raw;
            gst_video::VideoCaptionMeta::add(buffer, kind, &[0xfc, 0x94, 0x20]);
            gst::PadProbeReturn::Ok
        });
    pipeline.set_state(gst::State::Playing).expect("it starts");
    let (bus, last) = (
        pipeline.bus().expect("a bus"),
        [gst::MessageType::Eos, gst::MessageType::Error],
    );
    let message = bus.timed_pop_filtered(gst::ClockTime::from_seconds(120), &last);
    pipeline.set_state(gst::State::Null).expect("it stops");
    assert_eq!(
        message.as_ref().map(|it| it.type_()),
        Some(last[0]),
        "{message:?}"
    );
    path
}

/// Renders `task` on `gpu` and in software, and checks the conformance of the first result.
pub(super) fn check(
    machine: &Machine,
    input: &Path,
    task: &LadderTask,
    gpu: Option<&Gpu>,
) -> Rendered {
    let ladder = Task::Ladder(task.clone());
    let found = machine.render(input, &ladder, gpu);
    compare(input, task, &found, &machine.render(input, &ladder, None));
    found
}

/// Checks the conformance of `found`, given the result of the same task in `software`.
pub(super) fn compare(input: &Path, task: &LadderTask, found: &Rendered, software: &Rendered) {
    let gops = task.frames.len().div_ceil(task.gop_frames.into());
    for (track, expected) in found.manifest.tracks.iter().zip(&software.manifest.tracks) {
        let what = format!("{} of {}", track.name, input.display());
        let whole = joined(&found.folder, track);
        let bytes = fs::read(&whole).expect("written");
        assert_eq!(count_idr_frames(&bytes), gops, "{what}");
        let reference = joined(&software.folder, expected);
        assert_eq!(
            colour_box(&bytes),
            colour_box(&fs::read(&reference).expect("written")),
            "{what}"
        );
        let frames = decode(&whole);
        assert_similar(&frames, &decode(&reference), &what);
        let alone = track.segments.iter().flat_map(|segment| {
            let segments = vec![segment.clone()];
            decode(&joined(
                &found.folder,
                &Track {
                    segments,
                    ..track.clone()
                },
            ))
        });
        assert!(alone.eq(frames), "a segment of {what} depends on another");
    }
    assert_eq!(found.manifest.captions, software.manifest.captions);
    let cells = |it: &Rendered| -> Vec<_> {
        it.manifest
            .sheets
            .iter()
            .map(|it| it.cells.clone())
            .collect()
    };
    assert_eq!(cells(found), cells(software));
}

/// Counts the sync samples in a fragmented file, and checks that exactly these are IDR frames.
fn count_idr_frames(bytes: &[u8]) -> u64 {
    let (mut boxes, mut count) = (Boxes::new(bytes), 0);
    let mut rest = bytes;
    while let Some((kind, content)) = boxes.next() {
        if kind == *b"moof" {
            let fragment = Fragment::parse(content, Defaults::default()).expect("a fragment");
            let mut data = &rest[usize::try_from(fragment.data_offset).expect("positive")..];
            for sample in &fragment.samples {
                let (mut units, next) = data.split_at(sample.size as usize);
                let mut is_idr = false;
                while let Some((length, unit)) = units.split_first_chunk() {
                    is_idr |= unit[0] & 0x1f == 5;
                    units = &unit[u32::from_be_bytes(*length) as usize..];
                }
                assert_eq!(sample.sync, is_idr);
                count += u64::from(is_idr);
                data = next;
            }
        }
        rest = boxes.rest();
    }
    count
}

fn colour_box(bytes: &[u8]) -> &[u8] {
    bytes
        .windows(15)
        .find(|it| it.starts_with(b"colrnclx"))
        .expect("a colr box")
}

#[derive(PartialEq, Eq)]
pub(super) struct Frame {
    /// Size, pixel aspect ratio and colorimetry.
    format: String,
    pub(super) chroma_site: gst_video::VideoChromaSite,
    planes: [Vec<u8>; 3],
}

/// The frames of a MOV or MP4 file with H.264 or ProRes.
pub(super) fn decode(file: &Path) -> Vec<Frame> {
    let is_prores = fs::read(file)
        .expect("written")
        .windows(4)
        .any(|it| it == b"icpf");
    let decoder = if is_prores {
        "avdec_prores"
    } else {
        "h264parse ! avdec_h264"
    };
    let pipeline = launch(&format!(
        "filesrc location={} ! qtdemux ! {decoder} ! videoconvert ! video/x-raw,format=I420 ! appsink name=sink sync=false",
        file.display()
    ));
    let sink = pipeline.by_name("sink").and_downcast().expect("an appsink");
    let frames = pull_all(&pipeline, &sink, |sample| {
        let info = gst_video::VideoInfo::from_caps(sample.caps().expect("caps")).expect("video");
        let buffer = sample.buffer().expect("a buffer");
        let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(buffer, &info).expect("raw");
        // Some rows keep the tests fast. With too few, one that lies on the edge of a rotated
        // colour bar dominates the mean.
        let plane = |plane: u32| {
            let stride = usize::try_from(frame.comp_stride(plane)).expect("positive");
            let rows = frame.plane_data(plane).expect("a plane").chunks(stride);
            let rows = rows.take(frame.comp_height(plane) as usize).step_by(7);
            rows.map(|row| &row[..frame.comp_width(plane) as usize])
                .collect::<Vec<_>>()
                .concat()
        };
        Frame {
            format: format!(
                "{}x{} {} {}",
                info.width(),
                info.height(),
                info.par(),
                info.colorimetry()
            ),
            chroma_site: info.chroma_site(),
            planes: [0, 1, 2].map(plane),
        }
    });
    frames.expect("decodable")
}

pub(super) fn assert_similar(found: &[Frame], expected: &[Frame], what: &str) {
    assert_eq!(found.len(), expected.len(), "{what}");
    for (number, (found, expected)) in found.iter().zip(expected).enumerate() {
        assert_eq!(found.format, expected.format, "{what}");
        for (found, expected) in found.planes.iter().zip(&expected.planes) {
            let differences = found
                .iter()
                .zip(expected)
                .map(|(a, b)| usize::from(a.abs_diff(*b)));
            let mean = differences.sum::<usize>() / found.len();
            assert!(
                mean <= DIFFERENCE_MAX,
                "frame {number} of {what} differs by {mean}"
            );
        }
    }
}

fn launch(text: &str) -> gst::Pipeline {
    gst::init().expect("GStreamer is installed");
    gst::parse::launch(text)
        .expect("valid")
        .downcast()
        .expect("a pipeline")
}
