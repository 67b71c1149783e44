//! Renders files of every kind, counts and decodes the frames, and verifies the output as the node
//! does.

use std::fs;
use std::path::Path;

use gst::prelude::*;
use media::verify;
use protocol::media::manifest::{Manifest, Segment, Track};
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, SHORTEST_SEGMENT_MS};
use protocol::worker::{
    AudioTask, Cells, LadderTask, Output, PROGRESS_FILE_SUFFIX, StillsTask, Task, Urgency,
};
use testkit_base::samples;

use super::cases::{Case, Expect, Recipe, cases, for_each_of};
use super::named_or_all;
use super::pull::pull_all;

pub(super) fn render(input: &Path, output: &Path, task: Task) -> Result<Output, String> {
    let request = samples::request(input, "holiday.mp4", output, task);
    worker::render(&request, &mut |_| ())
        .map_err(|failure| format!("{}: {}", failure.code, failure.detail))
}

pub(super) fn probe(input: &Path) -> Result<Probe, String> {
    match render(input, Path::new("/"), Task::Probe)? {
        Output::Probe(probe) => Ok(*probe),
        other => Err(format!("{other:?}")),
    }
}

/// A ladder with two renditions: at the source's frame size, and at half that size.
pub(super) fn ladder(probe: &Probe, frames: FrameRange) -> LadderTask {
    let video = &probe.video;
    let rendition = |name: &str, part: u32, video_kbps| {
        samples::rendition(
            name,
            samples::resolution(video.display.width / part, video.display.height / part).even(),
            video_kbps,
        )
    };
    let renditions = vec![rendition("full", 1, 900), rendition("half", 2, 300)];
    // Segments of a second with GOPs of half a second, so that short files have several of both.
    let gop_frames = u32::try_from(video.frame_rate.frames_in_ms(500)).expect("small");
    let cells = Cells {
        every_frames: gop_frames / 2 + 1,
        ..worker::jobs::thumbnails::sprites::pipeline::plan(probe)
    };
    LadderTask {
        cells: Some(cells),
        by_index: frames.len() != video.frames,
        urgency: if frames.start == 0 {
            Urgency::Opening
        } else {
            Urgency::Background
        },
        ..samples::ladder_task(probe.clone(), frames, renditions, gop_frames)
    }
}

pub(super) fn audio(probe: &Probe) -> Result<Task, String> {
    let text = |error: worker::decode::elements::Error| error.to_string();
    let video = &probe.video;
    let frames = worker::jobs::audio::pipeline::frames(video.frame_rate.frame_to_ns(video.frames));
    Ok(Task::Audio(AudioTask {
        probe: probe.clone(),
        outputs: worker::jobs::audio::pipeline::outputs(probe).map_err(text)?,
        kbps: 128,
        segment_ns: 1_000_000_000,
        cuts_ns: Vec::new(),
        frames: 0..frames,
        frames_in_all: frames,
        is_independent: false,
        urgency: Urgency::Background,
    }))
}

pub(super) fn stills(probe: &Probe) -> Task {
    Task::Stills(StillsTask {
        probe: probe.clone(),
        widths: vec![320, 640, 1280],
    })
}

/// Renders one task, and verifies its output folder as the node does.
pub(super) fn rendered(input: &Path, folder: &Path, task: &Task) -> Result<Manifest, String> {
    fs::create_dir_all(folder).map_err(|error| error.to_string())?;
    render(input, folder, task.clone())?;
    verify::unit(folder, task).map_err(|error| error.to_string())
}

/// Runs ffmpeg, and returns its standard output.
pub(super) fn ffmpeg(input: &[&str], options: &str, output: &Path) -> Vec<u8> {
    let mut command = std::process::Command::new("ffmpeg");
    command.args(["-v", "error"]).args(input);
    command.args(options.split_whitespace()).arg(output);
    let done = command.output().expect("ffmpeg is installed");
    assert!(done.status.success(), "{done:?}");
    done.stdout
}

/// Joins a track to one file, as a player does.
pub(super) fn joined(folder: &Path, track: &Track) -> std::path::PathBuf {
    let mut bytes = fs::read(folder.join(&track.init.name)).expect("the init segment");
    for segment in &track.segments {
        bytes.extend(fs::read(folder.join(&segment.object.name)).expect("a segment"));
    }
    let path = folder.join(format!("{}.mp4", track.name));
    fs::write(&path, bytes).expect("written");
    path
}

/// Number of fragments in a segment: each is a GOP that starts with an IDR frame.
fn fragments(folder: &Path, segment: &Segment) -> usize {
    let bytes = fs::read(folder.join(&segment.object.name)).expect("a segment");
    bytes.windows(4).filter(|word| word == b"moof").count()
}

fn check(case: &Case, folder: &Path) -> Result<(), String> {
    let input = case.file();
    let source = probe(&input)?;
    let video = &source.video;
    let whole = FrameRange {
        start: 0,
        end: video.frames,
    };
    let ladder = rendered(
        &input,
        &folder.join("ladder"),
        &Task::Ladder(ladder(&source, whole)),
    )?;
    let starts: Vec<Vec<u64>> = ladder
        .tracks
        .iter()
        .map(|track| {
            track
                .segments
                .iter()
                .map(|segment| segment.duration)
                .collect()
        })
        .collect();
    if starts[0] != starts[1] {
        return Err(format!("segments are not aligned: {starts:?}"));
    }
    let full = video.frame_rate.frames_in_ms(500) * 2;
    for segment in ladder.tracks.iter().flat_map(|track| &track.segments) {
        let found = fragments(&folder.join("ladder"), segment);
        if u64::from(segment.frames) == full && found != 2 {
            return Err(format!("{} has {found} GOPs", segment.object.name));
        }
    }
    let played = joined(&folder.join("ladder"), &ladder.tracks[0]);
    let again = probe(&played)?;
    let seen = (
        again.video.frames,
        again.video.display,
        again.video.bit_depth,
        again.video.chroma.as_str(),
        again.video.field_order.as_str(),
    );
    let expected = (
        video.frames,
        video.display.even(),
        8,
        "4:2:0",
        "progressive",
    );
    if seen != expected {
        return Err(format!("plays as {seen:?}, not {expected:?}"));
    }
    check_cells(&folder.join("ladder"), &ladder, &played)?;
    if video.random_access {
        check_parts(&input, &source, folder, &played)?;
    }
    if !source.audio.is_empty() {
        check_audio(&input, &source, folder)?;
    }
    let stills = rendered(&input, &folder.join("stills"), &stills(&source))?;
    let widest = stills
        .stills
        .iter()
        .map(|still| still.resolution.width)
        .max();
    if widest > Some(video.display.width) {
        return Err("a still is wider than the source".to_owned());
    }
    Ok(())
}

/// Checks that each thumbnail shows its own frame of the rendition, and looks like no other.
fn check_cells(folder: &Path, manifest: &Manifest, played: &Path) -> Result<(), String> {
    let elements = "qtdemux ! h264parse ! avdec_h264";
    for sheet in &manifest.sheets {
        let size = sheet.resolution();
        let (width, cell) = (size.width as usize, sheet.cell);
        let scaled = format!(
            "{elements} ! videoscale add-borders=false ! video/x-raw,width={},height={}",
            cell.width, cell.height
        );
        let frames = grey_frames_by(&scaled, played)?;
        let image = grey_frames_by("jpegdec", &folder.join(&sheet.object.name))?;
        let image = image.first().ok_or("a sheet without an image")?;
        // Lines of greyscale frames are padded to four bytes.
        let stride = width.next_multiple_of(4);
        let cell_width = cell.width as usize;
        for (cell, index) in sheet.cells.iter().zip(0..) {
            let (x, y) = sheet.position(index);
            let lines = image.chunks(stride).skip(y as usize);
            let lines = lines.take(sheet.cell.height as usize);
            let small: Vec<u8> = lines
                .flat_map(|line| &line[x as usize..x as usize + cell_width])
                .copied()
                .collect();
            let differences: Vec<u64> = frames
                .iter()
                .map(|frame| {
                    let lines = frame.chunks(cell_width.next_multiple_of(4));
                    let frame: Vec<u8> = lines.flat_map(|l| &l[..cell_width]).copied().collect();
                    difference(&small, &frame)
                })
                .collect();
            let own = usize::try_from(cell.frame).expect("small");
            let best = differences.iter().min().ok_or("no frames")?;
            let mean = differences[own] / small.len() as u64;
            // Allow some slack: in a still scene the encoder refines each frame, so a later frame
            // can match the thumbnail slightly better.
            let slack = small.len() as u64 / 10;
            if differences[own] > *best + slack || mean > 400 {
                return Err(format!(
                    "the cell of frame {own} differs by {mean}: {differences:?}"
                ));
            }
        }
    }
    Ok(())
}

/// Renders each second separately, and checks that the parts together match the whole render frame
/// by frame.
fn check_parts(input: &Path, source: &Probe, folder: &Path, whole: &Path) -> Result<(), String> {
    let video = &source.video;
    let second = video.frame_rate.frames_in_ms(500) * 2;
    let shortest = video.frame_rate.frames_in_ms(SHORTEST_SEGMENT_MS);
    let mut starts: Vec<u64> = (0..video.frames)
        .step_by(usize::try_from(second).expect("small"))
        .filter(|start| *start == 0 || video.frames - start >= shortest)
        .collect();
    if starts.len() < 2 {
        return Ok(());
    }
    starts.push(video.frames);
    let mut bytes = Vec::new();
    for part in starts.windows(2) {
        let frames = FrameRange {
            start: part[0],
            end: part[1],
        };
        let folder = folder.join(format!("part-{}", frames.start));
        let manifest = rendered(input, &folder, &Task::Ladder(ladder(source, frames)))
            .map_err(|error| format!("frames {frames:?}: {error}"))?;
        let track = &manifest.tracks[0];
        if bytes.is_empty() {
            bytes = fs::read(folder.join(&track.init.name)).expect("the init segment");
        }
        for segment in &track.segments {
            bytes.extend(fs::read(folder.join(&segment.object.name)).expect("a segment"));
        }
    }
    let parts = folder.join("parts.mp4");
    fs::write(&parts, bytes).expect("written");
    let (whole, parts) = (grey_frames(whole)?, grey_frames(&parts)?);
    if whole.len() != parts.len() {
        return Err(format!(
            "{} frames in parts of {}",
            parts.len(),
            whole.len()
        ));
    }
    for (number, part) in parts.iter().enumerate() {
        let here = difference(part, &whole[number]);
        let beside = [number.checked_sub(1), Some(number + 1)].into_iter();
        let beside = beside.filter_map(|other| whole.get(other?));
        // Skip neighbours that look the same as this frame, as they do when a frame is repeated.
        let mut others = beside.filter(|other| difference(&whole[number], other) > 2 * here);
        if others.any(|other| difference(part, other) < here) {
            return Err(format!(
                "frame {number} of the parts is another of the whole"
            ));
        }
    }
    Ok(())
}

/// Renders the audio as a whole and in two parts. The seam is inaudible, because the segments are
/// identical.
fn check_audio(input: &Path, source: &Probe, folder: &Path) -> Result<(), String> {
    let task = audio(source)?;
    let whole = rendered(input, &folder.join("audio"), &task)?;
    let Task::Audio(task) = task else {
        return Err(format!("{task:?}"));
    };
    let cut = worker::jobs::audio::pipeline::first_frame(task.segment_ns);
    if whole.tracks.iter().all(|track| track.segments.len() < 2) {
        return Ok(());
    }
    let mut parts = vec![Vec::new(); whole.tracks.len()];
    for frames in [0..cut, cut..task.frames_in_all] {
        let folder = folder.join(format!("audio-{}", frames.start));
        let task = AudioTask {
            frames,
            ..task.clone()
        };
        let manifest = rendered(input, &folder, &Task::Audio(task))?;
        for (parts, track) in parts.iter_mut().zip(manifest.tracks) {
            parts.extend(track.segments);
        }
    }
    for (track, parts) in whole.tracks.iter().zip(&parts) {
        if track.segments != *parts {
            return Err(format!("{parts:?} are not {:?}", track.segments));
        }
    }
    Ok(())
}

/// All frames of a file in greyscale.
fn grey_frames(path: &Path) -> Result<Vec<Vec<u8>>, String> {
    grey_frames_by("qtdemux ! h264parse ! avdec_h264", path)
}

/// Like [`grey_frames`], with other decoding elements.
pub(super) fn grey_frames_by(decoder: &str, path: &Path) -> Result<Vec<Vec<u8>>, String> {
    let text = format!("{decoder} ! videoconvert ! video/x-raw,format=GRAY8");
    raw_frames(&text, path)
}

/// The data of all frames that these elements output.
fn raw_frames(elements: &str, path: &Path) -> Result<Vec<Vec<u8>>, String> {
    let text = format!("filesrc name=source ! {elements} ! appsink name=sink sync=false");
    let pipeline = gst::parse::launch(&text).map_err(|error| error.to_string())?;
    let pipeline = pipeline.downcast::<gst::Pipeline>().expect("a pipeline");
    let element = |name| pipeline.by_name(name).expect("named above");
    element("source").set_property("location", path);
    let sink = element("sink").downcast::<gst_app::AppSink>().expect("one");
    pull_all(&pipeline, &sink, |sample| {
        let buffer = sample.buffer().expect("a frame");
        buffer.map_readable().expect("memory").to_vec()
    })
}

pub(super) fn difference(one: &[u8], other: &[u8]) -> u64 {
    let pairs = one.iter().zip(other);
    pairs.map(|(a, b)| u64::from(a.abs_diff(*b)).pow(2)).sum()
}

#[test]
fn every_kind_of_file_is_rendered_with_all_its_frames() {
    gst::init().expect("GStreamer is installed");
    // Each container once.
    let names = [
        "h264-aac.flv",
        "hevc-pq.mkv",
        "vp9-opus.webm",
        "mpeg2.mpg",
        "mpeg4-mp3.avi",
        "prores-pcm.mov",
        "dnxhr.mxf",
        "windows.wmv",
        "theora.ogg",
        "interlaced-tff.ts",
        "edit-list.mp4",
    ];
    for_each_of(&named_or_all(&names, cases(), |case| case.name), |case| {
        if !matches!(case.expect, Expect::Probe(_)) {
            return None;
        }
        let folder = tempfile::tempdir().expect("a temporary folder");
        check(case, folder.path()).err()
    });
}

/// A file of 100 frames with a keyframe every 12, encoded with `options`.
pub(super) fn with_keyframes(options: &str) -> Case {
    Case {
        name: "keys.mp4",
        recipe: Recipe::Pipeline {
            text: format!(
                "videotestsrc pattern=ball num-buffers=100 ! video/x-raw,framerate=25/1,width=320,height=180,format=I420 ! x264enc speed-preset=veryfast key-int-max=12 {options} ! h264parse ! mp4mux name=mux"
            ),
            keep: None,
        },
        expect: Expect::Refused("not looked at"),
    }
}

#[test]
fn a_video_can_be_watched_before_all_renditions_are_done() {
    gst::init().expect("GStreamer is installed");
    let input = with_keyframes("bframes=2").file();
    let source = probe(&input).expect("readable");
    // A piece of one segment, and the whole video.
    for end in [24, 100] {
        let task = ladder(&source, FrameRange { start: 0, end });
        let folder = tempfile::tempdir().expect("a temporary folder");
        let list = folder.path().join(format!("half{PROGRESS_FILE_SUFFIX}"));
        let mut early = None;
        let request = samples::request(
            &input,
            "film.mp4",
            folder.path(),
            Task::Ladder(task.clone()),
        );
        let done = worker::render(&request, &mut |_| {
            early.get_or_insert_with(|| fs::read(&list).expect("listed before any progress"));
        });
        assert_eq!(done, Ok(Output::Manifest));
        let early: Track = serde_json::from_slice(&early.expect("progress")).expect("a track");
        assert_eq!(early.segments.len(), 1);
        // The segment published early must be part of the final result.
        let manifest = verify::unit(folder.path(), &Task::Ladder(task)).expect("rendered");
        let segment = &manifest.tracks[1].segments[0];
        assert_eq!(early.init, manifest.tracks[1].init);
        assert_eq!(early.segments[0].object, segment.object);
    }
}

#[test]
fn a_copy_with_a_single_rendition_below_is_rendered() {
    gst::init().expect("GStreamer is installed");
    let input = with_keyframes("bframes=2").file();
    let source = probe(&input).expect("readable");
    let mut task = ladder(&source, FrameRange { start: 0, end: 24 });
    task.kept = Some(task.renditions.remove(0));
    (task.cuts, task.keys, task.by_index) = (vec![0], vec![0, 12], true);
    let folder = tempfile::tempdir().expect("a temporary folder");
    let manifest = rendered(&input, folder.path(), &Task::Ladder(task)).expect("rendered");
    assert_eq!(manifest.tracks.len(), 2);
}

#[test]
fn a_source_that_browsers_can_play_becomes_the_top_rendition() {
    gst::init().expect("GStreamer is installed");
    let case = with_keyframes("bframes=2");
    let input = case.file();
    let source = probe(&input).expect("readable");
    let grid: Vec<u32> = (0..9).map(|n| n * 12).collect();
    assert_eq!(source.web.entries, grid, "{:?}", source.web);
    assert!(source.web.kbps > 10 && source.web.refused.is_none());
    let mut task = ladder(&source, FrameRange { start: 0, end: 100 });
    // Use a GOP that is shorter than the encoder's usual look-ahead.
    task.gop_frames = 10;
    let mut top = task.renditions.remove(0);
    top.name = "top".to_owned();
    task.by_index = true;
    task.kept = Some(top);
    let elements = "qtdemux ! h264parse ! avdec_h264 ! videoconvert ! video/x-raw,format=I420";
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mut bytes = Vec::new();
    // Segments of uneven length, in two parts.
    let keys = [vec![0, 12, 24, 36, 48], vec![60, 72, 84]];
    for ((number, cuts, end), keys) in [(0, vec![0, 24], 60), (2, vec![60, 72], 100)]
        .into_iter()
        .zip(keys)
    {
        task.frames = FrameRange {
            start: cuts[0],
            end,
        };
        task.cuts = cuts;
        task.keys = keys;
        task.first_segment = number;
        let folder = folder.path().join(format!("part-{number}"));
        let task = Task::Ladder(task.clone());
        let manifest = rendered(&input, &folder, &task).expect("rendered and proven");
        let lengths = |track: &Track| {
            let frames = track.segments.iter().map(|segment| segment.frames);
            frames.collect::<Vec<_>>()
        };
        assert_eq!(lengths(&manifest.tracks[0]), lengths(&manifest.tracks[1]));
        // The copied and the encoded rendition must have the same keyframes. The source has one
        // more, at frame 96, which is left out because it is too close to the end.
        for (copied, encoded) in manifest.tracks[0]
            .segments
            .iter()
            .zip(&manifest.tracks[1].segments)
        {
            let at = |segment: &Segment| segment.keys.iter().map(|key| key.at).collect::<Vec<_>>();
            assert_eq!(at(copied), at(encoded));
            assert_eq!(fragments(&folder, encoded), encoded.keys.len());
            assert_eq!(fragments(&folder, copied), copied.keys.len());
        }
        let names = manifest.tracks[0].segments.iter();
        for (segment, number) in names.zip(number..) {
            assert!(
                segment
                    .object
                    .name
                    .starts_with(&format!("top/{number:06}-"))
            );
        }
        if bytes.is_empty() {
            bytes = fs::read(folder.join(&manifest.tracks[0].init.name)).expect("there");
        }
        for segment in &manifest.tracks[0].segments {
            bytes.extend(fs::read(folder.join(&segment.object.name)).expect("there"));
        }
    }
    let joined = folder.path().join("joined.mp4");
    fs::write(&joined, bytes).expect("written");
    let (copied, original) = (raw_frames(elements, &joined), raw_frames(elements, &input));
    let (copied, original) = (copied.expect("decoded"), original.expect("decoded"));
    assert_eq!(copied.len(), 100);
    assert!(copied == original, "a copy decodes to the same frames");
}

#[test]
fn the_reason_is_given_if_browsers_cannot_play_a_source() {
    gst::init().expect("GStreamer is installed");
    let open = with_keyframes("bframes=2 option-string=open-gop=1");
    let web = probe(&open.file()).expect("readable").web;
    assert_eq!(web.entries, [0], "{web:?}");
    for (name, reason) in [
        ("odd-444.mp4", "8-bit"),
        ("anamorphic.mp4", "not square"),
        ("hevc10.mp4", ""),
    ] {
        let web = probe(&super::cases::case(name).file())
            .expect("readable")
            .web;
        assert!(web.entries.is_empty(), "{name}: {web:?}");
        let refused = web.refused.unwrap_or_default();
        assert!(refused.contains(reason), "{name}: {refused}");
    }
}

/// A frame of four vertical bars in 10-bit 4:2:0, 320x180.
fn bars(colours: [[u16; 3]; 4]) -> Vec<u8> {
    let mut frame = Vec::new();
    for (plane, (width, height)) in [(320, 180), (160, 90), (160, 90)].into_iter().enumerate() {
        for _ in 0..height {
            for column in 0..width {
                frame.extend(colours[column * 4 / width][plane].to_le_bytes());
            }
        }
    }
    frame
}

/// The centre of each bar in the rendered frame as Y, Cb and Cr, and the colorimetry of the file.
fn rendered_bars(case: &Case) -> ([[u8; 3]; 4], String) {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let input = case.file();
    let source = probe(&input).expect("readable");
    assert!(source.video.hdr, "{:?}", source.video);
    let whole = FrameRange {
        start: 0,
        end: source.video.frames,
    };
    let task = Task::Ladder(ladder(&source, whole));
    let manifest = rendered(&input, folder.path(), &task).expect("rendered");
    let played = joined(folder.path(), &manifest.tracks[0]);
    let again = probe(&played).expect("readable").video;
    assert_eq!((again.bit_depth, again.hdr), (8, false));
    let elements = "qtdemux ! h264parse ! avdec_h264 ! videoconvert ! video/x-raw,format=I420";
    let frame = raw_frames(elements, &played).expect("decoded").remove(0);
    let bar = |bar: usize| {
        let chroma = 320 * 180 + 45 * 160 + bar * 40 + 20;
        [
            frame[90 * 320 + bar * 80 + 40],
            frame[chroma],
            frame[chroma + 160 * 90],
        ]
    };
    ([bar(0), bar(1), bar(2), bar(3)], again.colorimetry)
}

#[test]
fn hdr_is_tone_mapped_to_sdr_levels() {
    gst::init().expect("GStreamer is installed");
    // Black, a grey card (26 nits), diffuse white (203 nits), and BT.709 red at 50 nits. Code
    // values by ITU-R BT.2408, table 1; the red was computed by hand from BT.2100 and BT.2087.
    let pq = [
        [64, 512, 512],
        [397, 512, 512],
        [573, 512, 512],
        [295, 453, 593],
    ];
    let hlg = [
        [64, 512, 512],
        [397, 512, 512],
        [721, 512, 512],
        [64, 512, 512],
    ];
    for (caps, colours) in [
        (
            "video/x-raw,format=I420_10LE,width=320,height=180,framerate=25/1,colorimetry=bt2100-pq",
            pq,
        ),
        (
            "video/x-raw,format=I420_10LE,width=320,height=180,framerate=25/1,colorimetry=bt2100-hlg",
            hlg,
        ),
    ] {
        let case = Case {
            name: "bars.mkv",
            recipe: Recipe::Frames {
                caps,
                frame: bars(colours),
                count: 3,
                muxer: "x265enc speed-preset=ultrafast option-string=frame-threads=1:crf=4 ! h265parse ! matroskamux",
            },
            expect: Expect::Refused("not looked at"),
        };
        let ([black, card, white, red], colorimetry) = rendered_bars(&case);
        let near = |got: [u8; 3], expected: [u8; 3], by: u8| {
            let near = got.iter().zip(expected).all(|(a, b)| a.abs_diff(b) <= by);
            assert!(near, "{caps}: {got:?} {expected:?}");
        };
        near(black, [16, 128, 128], 2);
        // A grey card is 41 to 43 % of the signal in SDR.
        near(card, [108, 128, 128], 5);
        near(white, [215, 128, 128], 8);
        if colours == pq {
            let level = 255.0 * (50.0_f64 / 203.0).powf(1.0 / 2.4);
            let y = 16.0 + 219.0 / 255.0 * 0.2126 * level;
            let cr = 128.0 + 224.0 / 255.0 * 0.5 * level;
            let cb = 128.0 - 224.0 / 255.0 * 0.1146 * level;
            let seen = red.map(f64::from);
            for (seen, expected) in seen.into_iter().zip([y, cb, cr]) {
                assert!((seen - expected).abs() < 10.0, "{red:?} {y} {cb} {cr}");
            }
        }
        // Players assume SD colours at 320x180, so the file must be tagged as BT.709.
        assert_eq!(colorimetry, "bt709");
    }
}

/// Samples of the left channel of a rendition.
pub(super) fn left_channel(folder: &Path, track: &Track) -> Vec<f32> {
    let elements = "qtdemux ! aacparse ! avdec_aac ! audioconvert ! audio/x-raw,format=F32LE,channels=2,layout=interleaved";
    let parts = raw_frames(elements, &joined(folder, track)).expect("decoded");
    let bytes = parts.concat();
    let samples = bytes.chunks_exact(8);
    samples
        .map(|pair| f32::from_le_bytes([pair[0], pair[1], pair[2], pair[3]]))
        .collect()
}

/// Amplitude of a tone of `hertz` in the middle of `samples`.
pub(super) fn amplitude(samples: &[f32], hertz: f64) -> f64 {
    let part = &samples[12_000..36_000];
    let (mut sine, mut cosine) = (0.0, 0.0);
    for (at, sample) in (0_u32..).zip(part) {
        let angle = std::f64::consts::TAU * hertz * f64::from(at) / 48_000.0;
        sine += f64::from(*sample) * angle.sin();
        cosine += f64::from(*sample) * angle.cos();
    }
    2.0 * sine.hypot(cosine) / 24_000.0
}

/// Creates a 1.5 s file from the pipeline `text`, and renders and verifies its audio. Returns the
/// label, source tracks and samples of each rendition.
fn audio_of(name: &'static str, text: String) -> Vec<(String, Vec<u16>, Vec<f32>)> {
    let case = Case {
        name,
        recipe: Recipe::Pipeline { text, keep: None },
        expect: Expect::Refused("not looked at"),
    };
    let input = case.file();
    let source = probe(&input).expect("readable");
    let folder = tempfile::tempdir().expect("a temporary folder");
    let task = audio(&source).expect("offered");
    let manifest = rendered(&input, folder.path(), &task).expect("rendered and proven");
    let Task::Audio(task) = task else {
        unreachable!()
    };
    assert_eq!(manifest.peaks.len(), task.outputs.len());
    let outputs = task.outputs.into_iter().zip(&manifest.tracks);
    outputs
        .map(|(output, track)| {
            let samples = left_channel(folder.path(), track);
            assert_eq!(samples.len() as u64, track.frames() * 1024);
            (output.label.unwrap_or_default(), output.tracks, samples)
        })
        .collect()
}

#[test]
fn audio_tracks_are_mixed_and_also_published_separately() {
    gst::init().expect("GStreamer is installed");
    let mut text = "videotestsrc num-buffers=36 ! video/x-raw,width=320,height=180,framerate=24/1 ! x264enc speed-preset=ultrafast ! h264parse ! queue ! mux. qtmux name=mux".to_owned();
    let tones = [300.0, 700.0, 1100.0];
    for hertz in tones {
        let tone =
            format!("audiotestsrc freq={hertz} volume=0.2 num-buffers=150 samplesperbuffer=480");
        let shape = "audio/x-raw,format=S16LE,rate=48000,channels=1";
        text.extend([" ", tone.as_str(), " ! ", shape, " ! queue ! mux."]);
    }
    let found = audio_of("three-tracks.mov", text);
    let shape: Vec<_> = found
        .iter()
        .map(|(label, tracks, _)| (label.as_str(), tracks.clone()))
        .collect();
    let expected = [
        ("Mix", vec![0, 1, 2]),
        ("Track 1", vec![0]),
        ("Track 2", vec![1]),
        ("Track 3", vec![2]),
    ];
    assert_eq!(shape, expected);
    for (number, (label, tracks, samples)) in found.iter().enumerate() {
        for (track, hertz) in (0_u16..).zip(tones) {
            let expected = match (number, tracks.contains(&track)) {
                // In the mix, each track is panned to the centre, which lowers it by 3 dB.
                (0, _) => 0.2 * std::f64::consts::FRAC_1_SQRT_2,
                (_, true) => 0.2,
                (_, false) => 0.0,
            };
            let found = amplitude(samples, hertz);
            assert!(
                (found - expected).abs() < 0.01,
                "{label} {hertz}: {found}, not {expected}"
            );
        }
    }
}

#[test]
fn the_demo_video_has_continuous_timestamps() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("demo.mp4");
    worker::jobs::demo_video::write_with_size(&path, 4, (320, 180)).expect("written");
    let video = probe(&path).expect("readable").video;
    let facts = (
        video.frames,
        video.frame_rate.num(),
        video.variable_frame_rate,
        video.random_access,
    );
    assert_eq!(facts, (100, 25, false, true));
}

#[test]
fn the_poster_of_a_clip_with_a_blank_keyframe_is_not_blank() {
    gst::init().expect("GStreamer is installed");
    let case = Case {
        name: "flat-start.mp4",
        recipe: Recipe::Pipeline {
            text: "videotestsrc pattern=zone-plate kxt=1 num-buffers=60 ! video/x-raw,framerate=25/1,width=320,height=180,format=I420 ! x264enc speed-preset=veryfast key-int-max=250 option-string=scenecut=0 ! h264parse ! mp4mux name=mux".to_owned(),
            keep: None,
        },
        expect: Expect::Refused("not looked at"),
    };
    let input = case.file();
    let source = probe(&input).expect("readable");
    let folder = tempfile::tempdir().expect("a temporary folder");
    let task = stills(&source);
    let manifest = rendered(&input, folder.path(), &task).expect("rendered and proven");
    let first = grey_frames(&input).expect("decoded").swap_remove(0);
    let range = |grey: &[u8]| grey.iter().max().unwrap() - grey.iter().min().unwrap();
    assert!(range(&first) < 20, "the keyframe is blank");
    let names = manifest.stills.iter().map(|still| &still.object.name);
    let poster = names.into_iter().find(|name| {
        Path::new(name)
            .extension()
            .is_some_and(|kind| kind == "jpg")
    });
    let poster = folder.path().join(poster.expect("a JPEG"));
    let shown = grey_frames_by("jpegdec", &poster).expect("decoded");
    assert!(range(&shown[0]) > 50, "the poster is not blank");
}
