//! Subclips of files of every kind show exactly the requested frames of their source.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use container::mp4::layout::Layout;
use container::mp4::movie::Movie;
use gst::prelude::*;
use gst_video::prelude::*;
use protocol::failure::{Failure, FailureCode};
use protocol::id::BlobHash;
use protocol::media::FrameRange;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::subclip::{Clock, Mode};
use protocol::worker::{FileTask, Task};
use testkit_base::samples;
use worker::decode::elements::with_parser;
use worker::source::codec::VideoCodec;

use super::cases::{Case, case, cases};
use super::first_or_all;
use super::probe::probe;
use super::pull::pull_all;
use super::render::difference;

/// Checks that a source with `probe` has subclips in `mode`.
pub(crate) fn offered(mode: Mode, probe: &Probe) -> Result<(), String> {
    let output = protocol::file::Output::of_mode(mode);
    worker::jobs::file::check(probe, &output).map_err(|error| error.to_string())
}

/// Cuts `frames` out of `source`. The file exists as long as the returned folder.
pub(crate) fn cut(
    source: &Path,
    probe: &Probe,
    frames: FrameRange,
    mode: Mode,
) -> Result<(tempfile::TempDir, PathBuf), Failure> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let size_bytes = source.metadata().expect("it is there").len();
    let task = Task::from(FileTask {
        size_bytes,
        ..samples::subclip_task(probe.clone(), frames, mode)
    });
    let request = samples::request(source, "holiday.mp4", folder.path(), task.clone());
    worker::render(&request, &mut |_| ())?;
    let manifest: Manifest = media::verify::unit(folder.path(), &task).expect("the parent agrees");
    let name = manifest.subclip.expect("there is a file").name;
    let path = folder.path().join(name);
    Ok((folder, path))
}

/// Presentation time of each frame, counted from the first, and the hash of its pixels.
fn frame_hashes(path: &Path) -> Vec<(u64, BlobHash)> {
    let sample = |sample: &gst::Sample| {
        let buffer = sample.buffer().expect("a sample has one");
        let segment = sample.segment().expect("a sample has one");
        let segment = segment.downcast_ref::<gst::ClockTime>().expect("in time");
        let at = segment.to_running_time(buffer.pts());
        let caps = sample.caps().expect("a sample has some");
        let info = gst_video::VideoInfo::from_caps(caps).expect("raw video");
        let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(buffer, &info);
        (
            at.map_or(0, gst::ClockTime::nseconds),
            hash(&frame.expect("readable")),
        )
    };
    let mut all_frames = decode(path, Selection::Frames, sample);
    all_frames.sort_unstable();
    from_zero(all_frames)
}

fn from_zero(all_frames: Vec<(u64, BlobHash)>) -> Vec<(u64, BlobHash)> {
    let first = all_frames.first().map_or(0, |(at, _)| *at);
    let moved = all_frames.into_iter().map(|(at, hash)| (at - first, hash));
    moved.collect()
}

/// The frames that a player with support for edit lists displays.
///
/// Everything is decoded, and the edit list is applied here: GStreamer 1.22 displays nothing if an
/// edit starts later in the media than the whole movie is long.
fn shown(path: &Path) -> Vec<(u64, BlobHash)> {
    let (plain, from, to) = unedited(path);
    let sample = |sample: &gst::Sample| {
        let buffer = sample.buffer().expect("a sample has one");
        let caps = sample.caps().expect("a sample has some");
        let info = gst_video::VideoInfo::from_caps(caps).expect("raw video");
        let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(buffer, &info);
        let at = buffer.pts().map_or(0, gst::ClockTime::nseconds);
        (at, hash(&frame.expect("readable")))
    };
    let mut all = decode(&plain, Selection::Frames, sample);
    all.sort_unstable();
    // Allow 1 µs of tolerance, because the times were rounded to nanoseconds.
    all.retain(|(at, _)| at + 1000 >= from && at + 1000 < to);
    from_zero(all)
}

/// Like [`shown`], but returns small greyscale images.
pub(crate) fn shown_grey(path: &Path) -> Vec<Vec<u8>> {
    let (plain, from, to) = unedited(path);
    let mut all = timed_grey(&plain);
    all.retain(|(at, _)| at + 1000 >= from && at + 1000 < to);
    all.into_iter().map(|(_, frame)| frame).collect()
}

/// All frames in order, as small square greyscale images.
pub(crate) fn grey(path: &Path) -> Vec<Vec<u8>> {
    let all = timed_grey(path);
    all.into_iter().map(|(_, frame)| frame).collect()
}

fn timed_grey(path: &Path) -> Vec<(u64, Vec<u8>)> {
    // No sorting is needed: a decoder outputs frames in presentation order.
    decode(path, Selection::Grid, |sample| {
        let buffer = sample.buffer().expect("a sample has one");
        let at = buffer.pts().map_or(0, gst::ClockTime::nseconds);
        (at, buffer.map_readable().expect("readable").to_vec())
    })
}

/// Returns a copy of the file with its edit list disabled, and the start and end of the edit in
/// nanoseconds.
fn unedited(path: &Path) -> (PathBuf, u64, u64) {
    let mut bytes = std::fs::read(path).expect("it is there");
    let end = bytes.len() as u64;
    let mut reader = std::io::Cursor::new(&bytes);
    let layout = Layout::scan(&mut reader, end).expect("memory can be read");
    let range = layout.moov.expect("there is an index");
    let index = |at: u64| usize::try_from(at).expect("a small file");
    let range = index(range.start)..index(range.end);
    let movie = Movie::parse(&bytes[range.clone()]).expect("an index");
    let video = movie.video().expect("a video track");
    let edit = video.edits.iter().find(|edit| edit.media_time.is_some());
    let edit = edit.expect("a subclip has one");
    let ns = |ticks: u64, timescale: u32| ticks * 1_000_000_000 / u64::from(timescale);
    let from = edit.media_time.expect("asked for above");
    let from = ns(from, video.timescale);
    let to = from + ns(edit.duration, movie.timescale);
    // The new edit's duration in the movie timescale. It is longer than the media, so that all
    // frames are displayed.
    let whole = video.duration + edit.media_time.unwrap_or(0);
    let whole = whole * u64::from(movie.timescale) / u64::from(video.timescale) + edit.duration;
    // The video track comes first in these files. The edit list has a count, then duration and
    // media time of its edit.
    let index = &bytes[range.clone()];
    let list = index.windows(4).position(|word| word == b"elst");
    let entry = range.start + list.expect("there is an edit") + 4 + 8;
    let whole = u32::try_from(whole).expect("a short file");
    bytes[entry..entry + 4].copy_from_slice(&whole.to_be_bytes());
    bytes[entry + 4..entry + 8].fill(0);
    // The version, two dates and the timescale come before the duration.
    let mvhd = range.start + 8 + 4 + 4 + 4 + 4;
    bytes[mvhd..mvhd + 4].copy_from_slice(&whole.to_be_bytes());
    let plain = path.with_extension("plain");
    std::fs::write(&plain, &bytes).expect("it can be written");
    (plain, from, to)
}

/// Hash of the pixels, without the padding between lines.
fn hash(frame: &gst_video::VideoFrameRef<&gst::BufferRef>) -> BlobHash {
    let mut seen = Vec::new();
    let bytes = |number: i32| usize::try_from(number).expect("lines go forwards");
    for (plane, stride) in (0..frame.n_planes()).zip(frame.plane_stride()) {
        let component = (0..frame.n_components())
            .find(|component| frame.format_info().plane()[*component as usize] == plane)
            .expect("a plane has a component");
        let width = frame.comp_width(component) as usize * bytes(frame.comp_pstride(component));
        let data = frame.plane_data(plane).expect("mapped");
        let lines = data.chunks(bytes(*stride));
        for line in lines.take(frame.comp_height(component) as usize) {
            seen.extend_from_slice(&line[..width]);
        }
    }
    BlobHash::of(&seen)
}

/// All samples of the first audio track, with 16 bits.
fn audio(path: &Path) -> Vec<u8> {
    audio_of(path, 0)
}

/// All samples of an audio track, with 16 bits.
pub(crate) fn audio_of(path: &Path, track: usize) -> Vec<u8> {
    let bytes = decode(path, Selection::Audio(track), |sample| {
        let buffer = sample.buffer().expect("a sample has one");
        buffer.map_readable().expect("readable").to_vec()
    });
    bytes.concat()
}

/// The stream and format to decode.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Selection {
    Frames,
    /// An audio track, by its position among them.
    Audio(usize),
    /// Small greyscale frames, to compare different encodings.
    Thumbnails,
    /// Small square greyscale frames.
    Grid,
}

/// All frames as small greyscale images.
fn thumbnails(path: &Path) -> Vec<Vec<u8>> {
    let mut all_frames = decode(path, Selection::Thumbnails, |sample| {
        let buffer = sample.buffer().expect("a sample has one");
        let at = buffer.pts().map_or(0, gst::ClockTime::nseconds);
        (at, buffer.map_readable().expect("readable").to_vec())
    });
    all_frames.sort_unstable();
    all_frames.into_iter().map(|(_, frame)| frame).collect()
}

fn decode<T: Send + 'static>(
    path: &Path,
    selection: Selection,
    take: impl Fn(&gst::Sample) -> T + Send + 'static,
) -> Vec<T> {
    let demuxer = match path.extension().and_then(|ending| ending.to_str()) {
        Some("mkv" | "webm") => "matroskademux",
        Some("ts") => "tsdemux",
        Some("mxf") => "mxfdemux",
        _ => "qtdemux",
    };
    let pipeline = gst::parse::launch(&format!("filesrc name=source ! {demuxer} name=demux"))
        .expect("the demuxer is installed");
    let pipeline = pipeline.downcast::<gst::Pipeline>().expect("a pipeline");
    let source = pipeline.by_name("source").expect("named above");
    source.set_property("location", path);
    let demux = pipeline.by_name("demux").expect("named above");
    let weak = pipeline.downgrade();
    let sink = gst_app::AppSink::builder()
        .sync(false)
        .async_(false)
        .build();
    // Add the sink before starting the pipeline, because a sink that is not started outputs
    // nothing.
    pipeline.add(&sink).expect("a new sink");
    let end = sink.clone();
    let tracks = AtomicUsize::new(0);
    demux.connect_pad_added(move |_, pad| {
        let pipeline = weak.upgrade().expect("running");
        let caps = pad.current_caps().unwrap_or_else(|| pad.query_caps(None));
        let codec = VideoCodec::of(&caps);
        let raw = caps.to_string().contains("x-raw");
        let is_audio = caps.to_string().starts_with("audio/");
        let track = is_audio.then(|| tracks.fetch_add(1, Ordering::Relaxed));
        let text = match (codec, selection) {
            (Some(codec), Selection::Frames | Selection::Thumbnails | Selection::Grid) => {
                let small = match selection {
                    Selection::Thumbnails => {
                        " ! videoconvert ! videoscale ! capsfilter caps=video/x-raw,format=GRAY8,width=64,height=36"
                    }
                    Selection::Grid => {
                        " ! videoconvert ! videoscale method=bilinear add-borders=false ! capsfilter caps=video/x-raw,format=GRAY8,width=16,height=16"
                    }
                    _ => "",
                };
                format!("{}{small}", with_parser(codec, 1))
            }
            (None, Selection::Audio(selected)) if track == Some(selected) => {
                let decoder = if raw {
                    "identity"
                } else {
                    "aacparse ! avdec_aac"
                };
                format!("{decoder} ! audioconvert ! capsfilter caps=audio/x-raw,format=S16LE")
            }
            _ => "fakesink sync=false async=false".to_owned(),
        };
        let is_selected = !text.starts_with("fakesink");
        let bin =
            gst::parse::bin_from_description(&format!("queue ! {text}"), true).expect("a bin");
        pipeline.add(&bin).expect("a new bin");
        if is_selected {
            bin.link(&end).expect("the pads fit");
            // A copied subclip can start at an open GOP, where gst-libav loses frames.
            worker::prepare_decoders(&pipeline);
        }
        bin.sync_state_with_parent().expect("the bin starts");
        pad.link(&bin.static_pad("sink").expect("a ghost pad"))
            .expect("the pads fit");
    });
    pull_all(&pipeline, &sink, take).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The subclip ranges to test: in the middle and at the end, and in a long run at the start too.
fn ranges(frames: u64) -> Vec<FrameRange> {
    let range = |start, end| FrameRange { start, end };
    let mut ranges = vec![
        range(frames / 3, 2 * frames / 3 + 1),
        range(frames - 1, frames),
        range(0, 1),
        range(0, frames),
        range(1, 2),
    ];
    ranges.retain(|range| range.is_within(frames));
    ranges.dedup();
    first_or_all(2, ranges)
}

fn check(case: &Case, mode: Mode) -> Result<(), String> {
    let path = case.file();
    let source = probe(&path).expect("the case is good");
    let all = frame_hashes(&path);
    let rate = source.video.frame_rate;
    for frames in ranges(source.video.frames) {
        let label = format!("{}-{}", frames.start, frames.end);
        let fail = |what: String| Err(format!("{label}: {what}"));
        let (_folder, file) = cut(&path, &source, frames, mode)
            .map_err(|failure| format!("{label}: {} {}", failure.code, failure.message))?;
        check_facts(&file, &source, frames).map_err(|what| format!("{label}: {what}"))?;
        let mut seen = seen(&source, &all, frames);
        seen.dedup();
        let expected = &all[seen[0]..=*seen.last().expect("one at least")];
        // At a variable frame rate, the first frame can start before the in point. The subclip then
        // starts at the in point.
        let begins = if source.video.variable_frame_rate {
            expected[0].0.max(rate.frame_to_ns(frames.start))
        } else {
            expected[0].0
        };
        let shown = shown(&file);
        let hashes = |all_frames: &[(u64, BlobHash)]| -> Vec<BlobHash> {
            all_frames.iter().map(|(_, hash)| *hash).collect()
        };
        if hashes(&shown) != hashes(expected) {
            let source_frame = |hash: &BlobHash| all.iter().position(|(_, known)| known == hash);
            let shown: Vec<_> = hashes(&shown).iter().map(source_frame).collect();
            return fail(format!("shows {shown:?}"));
        }
        // Tolerance in nanoseconds. MP4 timestamps are only rounded to nanoseconds, but other
        // containers round them to milliseconds.
        let rounding = match source.container.as_str() {
            "mp4" | "mov" => 2_000,
            _ => 1_100_000,
        };
        for ((at, _), (known, _)) in shown.iter().zip(expected) {
            let expected = known.saturating_sub(begins);
            if at.abs_diff(expected) > rounding {
                return fail(format!("a frame at {at} instead of {expected}"));
            }
        }
    }
    Ok(())
}

/// The source frame that each of `frames` shows.
fn seen(source: &Probe, all: &[(u64, BlobHash)], frames: FrameRange) -> Vec<usize> {
    let rate = source.video.frame_rate;
    let shown = |frame: u64| {
        if source.video.variable_frame_rate {
            all.partition_point(|(at, _)| rate.ns_to_frame(*at) <= frame) - 1
        } else {
            usize::try_from(frame).expect("small")
        }
    };
    (frames.start..frames.end).map(shown).collect()
}

/// Checks the probe result of a subclip against that of its source.
fn check_facts(file: &Path, source: &Probe, frames: FrameRange) -> Result<(), String> {
    let found = match probe(file) {
        Ok(found) => found,
        // GStreamer 1.22 displays nothing for some edit lists (see `shown`), so these files cannot
        // be probed.
        Err(failure) if failure.code == FailureCode::Undecodable => return Ok(()),
        Err(failure) => return Err(format!("{failure:?}")),
    };
    let clock = Clock::of(source).expect("a usual rate");
    let expected = clock.at(frames.start).to_string();
    let timecode = found.timecode.as_ref().map(|timecode| &timecode.text);
    if timecode != Some(&expected) {
        return Err(format!("timecode {timecode:?} instead of {expected}"));
    }
    // At a variable rate, copied frames keep their timestamps, so they are counted differently.
    let counted = found.video.frames == frames.len()
        || source.video.variable_frame_rate && found.source_frames() <= frames.len();
    if !counted || found.audio.len() != source.audio.len() {
        return Err(format!("{} frames, {:?}", found.video.frames, found.audio));
    }
    if found.video.rotation != source.video.rotation {
        return Err(format!("rotation {}", found.video.rotation));
    }
    for (one, other) in found.audio.iter().zip(&source.audio) {
        // If the source has no sample tables, its audio is decoded to PCM. Its language code can
        // change too, because MP4 has three-letter codes.
        let codec = one.codec == other.codec || one.codec.starts_with("pcm");
        let language = one.language == other.language
            || (one.codec != other.codec && one.language.is_some() == other.language.is_some());
        if !codec || !language || one.channels != other.channels {
            return Err(format!("{one:?} instead of {other:?}"));
        }
    }
    Ok(())
}

#[test]
fn copied_subclips_show_exactly_the_requested_frames() {
    let mut refused = Vec::new();
    let mut complaints = Vec::new();
    for case in cases() {
        let path = case.file();
        let Ok(facts) = probe(&path) else { continue };
        if !matches!(facts.container.as_str(), "mp4" | "mov") {
            continue;
        }
        match check(&case, Mode::Instant) {
            Ok(()) => {}
            Err(what) if what.contains("clip_not_cut") => refused.push(case.name),
            Err(what) => complaints.push(format!("{}: {what}", case.name)),
        }
    }
    assert!(complaints.is_empty(), "\n{}", complaints.join("\n"));
    assert_eq!(refused, Vec::<&str>::new());
}

/// Covers files that have no frame index.
#[test]
fn subclips_of_files_without_sample_tables_show_exactly_the_requested_frames() {
    for name in first_or_all(2, ["h264-vorbis.mkv", "h264-ac3.ts", "hevc-pq.mkv"]) {
        check(&case(name), Mode::Instant).unwrap_or_else(|what| panic!("{name}: {what}"));
    }
    let cases = [
        "h264-vorbis.mkv",
        "h264-ac3.ts",
        "two-languages.mkv",
        "h264-fragments.mp4",
        "vp9-opus.webm",
        "dnxhr.mxf",
    ];
    for name in first_or_all(3, cases) {
        looks_alike(name, Mode::Smart);
    }
    looks_alike("interlaced-bff.mkv", Mode::Encode);
}

#[test]
fn copied_audio_is_sample_accurate() {
    let path = case("prores-pcm.mov").file();
    let source = probe(&path).expect("the case is good");
    let all = audio(&path);
    // Stereo, 16 bits; 24 frames of 2002 samples at 48 kHz; the audio ends after a second.
    let frame = 2002 * 4;
    for (start, end) in [(0, 1), (3, 17), (23, 24)] {
        let frames = FrameRange { start, end };
        let (_folder, file) = cut(&path, &source, frames, Mode::Instant).expect("it is cut");
        let start = usize::try_from(start).expect("small") * frame;
        let end = (usize::try_from(end).expect("small") * frame).min(all.len());
        assert_eq!(audio(&file).len(), all[start..end].len(), "{frames:?}");
        assert!(audio(&file) == all[start..end], "{frames:?}");
    }
}

/// Checks an encoded subclip: each frame looks most like the one that it was encoded from.
fn looks_alike(name: &str, mode: Mode) {
    let path = case(name).file();
    let source = probe(&path).expect("the case is good");
    let all = thumbnails(&path);
    let timed = frame_hashes(&path);
    for frames in ranges(source.video.frames) {
        let (_folder, file) = cut(&path, &source, frames, mode)
            .unwrap_or_else(|failure| panic!("{name} {frames:?}: {failure:?}"));
        let found = probe(&file).expect("it is a video");
        assert_eq!(found.video.codec, "h264", "{name} {frames:?}");
        check_facts(&file, &source, frames).unwrap_or_else(|what| panic!("{name}: {what}"));
        let shown = thumbnails(&file);
        assert_eq!(shown.len() as u64, frames.len(), "{name} {frames:?}");
        for (frame, number) in shown.iter().zip(seen(&source, &timed, frames)) {
            let near = number.saturating_sub(3)..(number + 4).min(all.len());
            let best = near.min_by_key(|other| difference(frame, &all[*other]));
            assert_eq!(best, Some(number), "{name} {frames:?}");
        }
    }
}

#[test]
fn encoded_subclips_show_exactly_the_requested_frames() {
    let cases = [
        "h264-aac.mp4",
        "tc-2997-df.mov",
        "prores-pcm.mov",
        "variable.mp4",
        "edit-list.mp4",
    ];
    for name in first_or_all(2, cases) {
        looks_alike(name, Mode::Encode);
    }
}

/// These files have a keyframe every 12 frames.
#[test]
fn smart_subclips_are_encoded_up_to_a_keyframe_and_copied_after_it() {
    let cases = ["three-languages.mp4", "tc-2997-df.mov", "edit-list.mp4"];
    for name in first_or_all(1, cases) {
        looks_alike(name, Mode::Smart);
    }
    let path = case("h264-aac.mp4").file();
    let source = probe(&path).expect("the case is good");
    let all = frame_hashes(&path);
    let hashes = |all_frames: &[(u64, BlobHash)]| -> Vec<BlobHash> {
        all_frames.iter().map(|(_, hash)| *hash).collect()
    };
    for (start, end, copied) in [(12, 36, 12), (12, 35, 12), (7, 31, 12), (23, 50, 24)] {
        let frames = FrameRange { start, end };
        let (_folder, file) = cut(&path, &source, frames, Mode::Smart).expect("it is cut");
        let shown = frame_hashes(&file);
        assert_eq!(shown.len() as u64, frames.len());
        let index = |frame: u64| usize::try_from(frame).expect("small");
        let after = hashes(&shown[index(copied - start)..]);
        let source = hashes(&all[index(copied)..index(end)]);
        assert_eq!(after, source, "bit for bit after the seam of {frames:?}");
        let before = hashes(&shown[..index(copied - start)]);
        let source = hashes(&all[index(start)..index(copied)]);
        assert!(before.is_empty() || before != source, "encoded before it");
        let ns = |(at, _): &(u64, BlobHash)| *at;
        for (frame, known) in shown.iter().zip(&all[index(start)..]) {
            let expected = ns(known) - ns(&all[index(start)]);
            assert!(ns(frame).abs_diff(expected) < 2000, "{frames:?}");
        }
    }
    looks_alike("h264-aac.mp4", Mode::Smart);
}
