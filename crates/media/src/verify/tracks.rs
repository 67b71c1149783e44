//! Parses CMAF tracks and compares their timestamps with the source.

use std::fs::File;
use std::ops::Range;
use std::path::Path;

use protocol::media::isobmff::Header;
use protocol::media::isobmff::fragment::{self, Defaults, Fragment, Init};
use protocol::media::manifest::{KeyframeRange, Manifest, Segment, Track, TrackKind};
use protocol::media::{FrameRange, FrameRate, Rendition};
use protocol::worker::{AudioTask, LadderTask};

use super::{Error, io_error, read_at, read_bounded};

/// Maximum size of an init segment and of a `moof` box.
const HEADER_MAX: u64 = 16 << 20;
/// Samples per AAC frame.
pub(super) const AAC_SAMPLES: u64 = 1024;

/// The frames that video tracks must have, and where their segments can start.
pub(super) struct Grid<'a> {
    pub(super) rate: FrameRate,
    pub(super) frames: FrameRange,
    /// First frames of all segments; empty if segments have a fixed length.
    pub(super) cuts: &'a [u64],
    pub(super) segment_frames: u32,
    /// The end of the first segment, if that can be shorter than the others.
    pub(super) short_first: Option<u64>,
}

/// Start times of a track's segments and the end of the last, in ticks.
#[derive(Debug, PartialEq, Eq)]
struct Times {
    starts: Vec<u64>,
    end: u64,
}

impl Times {
    fn start(&self) -> u64 {
        self.starts.first().copied().unwrap_or(self.end)
    }
}

/// Checks that every rendition has all frames with the right timestamps and the same cuts. Adds the
/// positions of keyframes.
pub(super) fn ladder(
    folder: &Path,
    manifest: &mut Manifest,
    task: &LadderTask,
) -> Result<(), Error> {
    Error::unless_equal("the number of posters", &0, &manifest.stills.len())?;
    let range = |frames: &Option<FrameRange>| match frames {
        Some(frames) => format!("frames {} to {}", frames.start, frames.end),
        None => "no frames".to_owned(),
    };
    let expected = range(&Some(task.frames));
    Error::unless_equal("the covered range", &expected, &range(&manifest.frames))?;
    frame_map(manifest.frame_map.as_deref(), task)?;
    let grid = Grid {
        rate: task.probe.video.frame_rate,
        frames: task.frames,
        cuts: &task.cuts,
        segment_frames: task.segment_frames,
        // When a video is rendered in one piece, its first GOP is a separate segment.
        short_first: (!task.by_index).then_some(task.gop_frames.into()),
    };
    let all: Vec<Rendition> = task.all().cloned().collect();
    renditions(folder, manifest, &all, &grid)
}

/// Checks that the manifest has a track on `grid` for each of `all`. Adds the positions of keyframes.
pub(super) fn renditions(
    folder: &Path,
    manifest: &mut Manifest,
    all: &[Rendition],
    grid: &Grid<'_>,
) -> Result<(), Error> {
    let (expected, found) = (all.len(), manifest.tracks.len());
    Error::unless_equal("the number of tracks", &expected, &found)?;

    let mut first: Option<(u32, Times, Vec<u64>)> = None;
    for (rendition, track) in all.iter().zip(&mut manifest.tracks) {
        let times = video(folder, track, rendition, grid)?;
        let keys = keys_of(track);
        match &first {
            None => first = Some((track.timescale, times, keys)),
            Some((timescale, same, same_keys)) => {
                let name = &track.name;
                let what = format!("the timescale of {name}");
                Error::unless_equal(what, timescale, &track.timescale)?;
                if times != *same {
                    return Err(Error::mismatch(
                        format!("the list of segment starts of {name}"),
                        "the same as on the other renditions",
                        "different",
                    ));
                }
                if keys != *same_keys {
                    return Err(Error::mismatch(
                        format!("the list of keyframes of {name}"),
                        "the same as on the other renditions",
                        "different",
                    ));
                }
            }
        }
    }
    Ok(())
}

/// Checks that the frame map of a variable-rate video lists existing source frames in order.
fn frame_map(map: Option<&[u32]>, task: &LadderTask) -> Result<(), Error> {
    let expected = if task.probe.video.variable_frame_rate {
        task.frames.len()
    } else {
        0
    };
    let found = map.map_or(0, <[u32]>::len) as u64;
    Error::unless_equal("the length of the frame map", &expected, &found)?;
    let map = map.unwrap_or_default();
    let there = |source_frame: &u32| u64::from(*source_frame) < task.probe.source_frames();
    if map.is_sorted() && map.last().is_none_or(there) {
        return Ok(());
    }
    let what = "the frame map";
    Err(Error::mismatch(
        what,
        "a list of source frames in order",
        "others",
    ))
}

/// Presentation times of a track's keyframes, in ticks from its first segment.
fn keys_of(track: &Track) -> Vec<u64> {
    let mut start = 0;
    let mut keys = Vec::new();
    for segment in &track.segments {
        keys.extend(segment.keys.iter().map(|key| start + key.at));
        start += segment.duration;
    }
    keys
}

fn video(
    folder: &Path,
    track: &mut Track,
    rendition: &Rendition,
    grid: &Grid<'_>,
) -> Result<Times, Error> {
    let name = &track.name;
    Error::unless_equal("the name of the track", &rendition.name, name)?;
    let frame_rate = rendition.frame_rate(grid.rate);
    let expected = format!("{} at {frame_rate} fps", rendition.resolution);
    let found = match &track.kind {
        TrackKind::Video {
            resolution,
            frame_rate,
        } => format!("{resolution} at {frame_rate} fps"),
        TrackKind::Audio { .. } => "sound".to_owned(),
    };
    Error::unless_equal(format!("the video format of {name}"), &expected, &found)?;
    let init = init(folder, track, *b"vide")?;
    let sides = (rendition.resolution.width, rendition.resolution.height);
    if (init.width, init.height) != sides {
        let found = format!("{}x{}", init.width, init.height);
        let what = format!("the frame size in {}", track.init.name);
        return Err(Error::mismatch(what, rendition.resolution, found));
    }
    let (times, keys) = read(folder, track, &init)?;
    for (segment, keys) in track.segments.iter_mut().zip(keys) {
        segment.keys = keys;
    }
    let what = format!("the number of frames of {}", track.name);
    if rendition.step() == 1 {
        Error::unless_equal(what, &grid.frames.len(), &track.frames())?;
    } else {
        let expected = thinned(track, &times, rendition, grid);
        Error::unless_equal(what, &expected, &track.frames())?;
    }
    on_the_grid(track, &times, rendition, grid)?;
    if !grid.cuts.is_empty() {
        let what = format!("the number of segments of {}", track.name);
        Error::unless_equal(what, &grid.cuts.len(), &track.segments.len())?;
    }
    Ok(times)
}

/// The expected frame count of a rendition with a reduced frame rate, in which each GOP keeps its
/// first frame and every `step`th frame after it.
fn thinned(track: &Track, times: &Times, rendition: &Rendition, grid: &Grid<'_>) -> u64 {
    let rate = grid.rate;
    let frame_ticks = u64::from(rate.den()) * u64::from(track.timescale) / u64::from(rate.num());
    let keys = keys_of(track);
    let ends = keys.iter().skip(1).copied();
    let ends = ends.chain([times.end.saturating_sub(times.start())]);
    let lengths = keys
        .iter()
        .zip(ends)
        .map(|(key, end)| end.saturating_sub(*key));
    let frames = lengths.map(|ticks| ticks / frame_ticks.max(1));
    frames
        .map(|frames| frames.div_ceil(rendition.step().into()))
        .sum()
}

/// Checks that each segment begins at a valid frame and at the time of that frame.
fn on_the_grid(
    track: &Track,
    times: &Times,
    rendition: &Rendition,
    grid: &Grid<'_>,
) -> Result<(), Error> {
    let mut frame = grid.frames.start;
    for (segment, start) in track.segments.iter().zip(&times.starts) {
        let name = &segment.object.name;
        at_frame(format!("the start of {name}"), frame, *start, track, grid)?;
        let (fits, expected) = if grid.cuts.is_empty() {
            let segment = u64::from(grid.segment_frames.max(1));
            let expected = format!("a multiple of {segment}");
            // A piece may begin within a segment of the grid; its first segment then begins there.
            let begins = frame == grid.frames.start;
            let is_second = grid.short_first == Some(frame);
            (
                begins || is_second || frame.is_multiple_of(segment),
                expected,
            )
        } else {
            let expected = "a keyframe of the source".to_owned();
            (grid.cuts.binary_search(&frame).is_ok(), expected)
        };
        if !fits {
            return Err(Error::mismatch(
                format!("the first frame of {name}"),
                expected,
                frame,
            ));
        }
        frame = frame.saturating_add(if rendition.step() == 1 {
            u64::from(segment.frames)
        } else {
            track.frames_in(segment.duration, grid.rate)
        });
    }
    let what = format!("the end of {}", track.name);
    at_frame(what, grid.frames.end, times.end, track, grid)
}

/// Checks that `ticks` is the start of frame `frame`, within one tick if the timescale is inexact.
fn at_frame(
    what: String,
    frame: u64,
    ticks: u64,
    track: &Track,
    grid: &Grid<'_>,
) -> Result<(), Error> {
    let rate = grid.rate;
    let (num, den) = (u128::from(rate.num()), u128::from(rate.den()));
    let exact = u128::from(frame) * u128::from(track.timescale) * den;
    let off = (u128::from(ticks) * num).abs_diff(exact);
    // Accept an error of less than one tick. `off` is scaled by `num`, so `num` is one tick.
    if off < num {
        Ok(())
    } else {
        Err(Error::mismatch(
            what,
            format!("tick {}", exact / num),
            format!("tick {ticks}"),
        ))
    }
}

/// Checks that every audio rendition has the requested frames with the right timestamps.
pub(super) fn audio(folder: &Path, manifest: &Manifest, task: &AudioTask) -> Result<(), Error> {
    Error::unless_equal("the number of posters", &0, &manifest.stills.len())?;
    let (expected, found) = (task.outputs.len(), manifest.tracks.len());
    Error::unless_equal("the number of audio renditions", &expected, &found)?;
    for (output, track) in task.outputs.iter().zip(&manifest.tracks) {
        aac(folder, track, &output.name, &task.frames)?;
    }
    Ok(())
}

/// Checks that `track` is the audio rendition `expected`, with the AAC frames `frames`.
pub(super) fn aac(
    folder: &Path,
    track: &Track,
    expected: &str,
    frames: &Range<u64>,
) -> Result<(), Error> {
    let name = &track.name;
    Error::unless_equal("the name of the audio rendition", &expected, &name.as_str())?;
    let TrackKind::Audio { sample_rate, .. } = track.kind else {
        return Err(Error::mismatch("the track", "sound", "pictures"));
    };
    let what = format!("the timescale of {name}");
    Error::unless_equal(what, &sample_rate, &track.timescale)?;
    let init = init(folder, track, *b"soun")?;
    let (times, _) = read(folder, track, &init)?;
    let at = |frame: u64| frame.saturating_mul(AAC_SAMPLES);
    let (start, end) = (at(frames.start), at(frames.end));
    Error::unless_equal(format!("the start of {name}"), &start, &times.start())?;
    Error::unless_equal(format!("the end of {name}"), &end, &times.end)?;
    let what = format!("the number of frames of {name}");
    let expected = frames.end - frames.start;
    Error::unless_equal(what, &expected, &track.frames())
}

fn init(folder: &Path, track: &Track, handler: [u8; 4]) -> Result<Init, Error> {
    let name = &track.init.name;
    in_folder(track, name)?;
    let bytes = read_bounded(&folder.join(name), HEADER_MAX)?;
    let init = Init::parse(&bytes).map_err(|source| Error::Boxes {
        name: name.clone(),
        source,
    })?;
    let what = format!("the timescale in {name}");
    Error::unless_equal(what, &track.timescale, &init.timescale)?;
    let text = |kind: [u8; 4]| String::from_utf8_lossy(&kind).into_owned();
    let what = format!("the track type in {name}");
    Error::unless_equal(what, &text(handler), &text(init.handler))?;
    Ok(init)
}

/// Checks that the files of a track are in the folder with its name.
fn in_folder(track: &Track, name: &str) -> Result<(), Error> {
    match name.split_once('/') {
        Some((folder, _)) if folder == track.name => Ok(()),
        _ => Err(Error::Name(name.to_owned())),
    }
}

/// Parses all segments and checks that they are contiguous. Returns their times and the keyframes
/// of each.
fn read(
    folder: &Path,
    track: &Track,
    init: &Init,
) -> Result<(Times, Vec<Vec<KeyframeRange>>), Error> {
    if track.segments.is_empty() {
        let what = format!("the number of segments of {}", track.name);
        return Err(Error::mismatch(what, "at least 1", 0));
    }
    let mut starts = Vec::with_capacity(track.segments.len());
    let mut all_keys = Vec::with_capacity(track.segments.len());
    let mut at = None;
    for segment in &track.segments {
        in_folder(track, &segment.object.name)?;
        let mut keys = Vec::new();
        let (start, end) = read_segment(folder, segment, init.defaults, at, &mut keys)?;
        starts.push(start);
        all_keys.push(keys);
        at = Some(end);
    }
    let end = at.unwrap_or_default();
    Ok((Times { starts, end }, all_keys))
}

/// Parses a segment and returns its start and end. If `at` is given, the segment must start there.
/// Keyframes that begin a fragment are added to `keys`.
fn read_segment(
    folder: &Path,
    segment: &Segment,
    defaults: Defaults,
    mut at: Option<u64>,
    keys: &mut Vec<KeyframeRange>,
) -> Result<(u64, u64), Error> {
    let name = &segment.object.name;
    let path = folder.join(name);
    let failed = |source| io_error(&path, source);
    let mut file = File::open(&path).map_err(failed)?;
    let damaged = |source| Error::Boxes {
        name: name.clone(),
        source,
    };
    let size = segment.object.size_bytes;
    let mut first = None;
    let mut shown = Vec::new();
    let mut open: Option<(u64, Fragment)> = None;
    let mut position = 0;
    while position < size {
        let head = Header::read(&mut file, position, size).map_err(failed)?;
        let head = head.and_then(|head| head.within(size - position));
        let head = head.ok_or_else(|| damaged(fragment::Error::Truncated))?;
        match &head.kind {
            b"moof" => {
                if open.is_some() {
                    return Err(damaged(fragment::Error::Missing("mdat")));
                }
                let body_bytes = head.size_bytes - head.head_bytes;
                if body_bytes > HEADER_MAX {
                    let what = format!("the largest fragment header of {name} in bytes");
                    return Err(Error::mismatch(
                        what,
                        format!("at most {HEADER_MAX}"),
                        body_bytes,
                    ));
                }
                let count = usize::try_from(body_bytes).unwrap_or_default();
                let body = read_at(&file, &path, position + head.head_bytes, count)?;
                let fragment = Fragment::parse(&body, defaults).map_err(damaged)?;
                if first.is_none() && !fragment.samples.first().is_some_and(|s| s.sync) {
                    let what = format!("the first frame of {name}");
                    return Err(Error::mismatch(what, "a keyframe", "none"));
                }
                if let Some(at) = at {
                    let what = format!("the start of a fragment in {name}");
                    Error::unless_equal(what, &at, &fragment.start)?;
                }
                first.get_or_insert(fragment.start);
                at = Some(fragment.start.saturating_add(fragment.duration()));
                shown.extend(fragment.presentation());
                open = Some((head.size_bytes, fragment));
            }
            b"mdat" => {
                let Some((moof_bytes, fragment)) = open.take() else {
                    return Err(damaged(fragment::Error::Missing("moof")));
                };
                let data = head.size_bytes - head.head_bytes;
                let samples = fragment.size_bytes();
                if samples != data {
                    return Err(damaged(fragment::Error::Data { samples, data }));
                }
                let expected = i64::try_from(moof_bytes + head.head_bytes).unwrap_or(i64::MAX);
                let found = fragment.data_offset;
                if found != expected {
                    return Err(damaged(fragment::Error::Offset { found, expected }));
                }
                if let Some(sample) = fragment.samples.first().filter(|sample| sample.sync) {
                    let began = first.unwrap_or(fragment.start);
                    let at = i128::from(fragment.start - began) + i128::from(sample.offset);
                    keys.push(KeyframeRange {
                        offset: position - moof_bytes,
                        size_bytes: moof_bytes + head.head_bytes + u64::from(sample.size),
                        at: u64::try_from(at).unwrap_or(0),
                    });
                }
            }
            _ => {}
        }
        position += head.size_bytes;
    }
    let (Some(start), Some(end), None) = (first, at, &open) else {
        return Err(damaged(fragment::Error::Missing("mdat")));
    };
    let what = format!("the number of frames in {name}");
    Error::unless_equal(what, &(segment.frames as usize), &shown.len())?;
    let what = format!("the length of {name} in ticks");
    Error::unless_equal(what, &segment.duration, &end.saturating_sub(start))?;
    presented(name, &mut shown, start, end)?;
    Ok((start, end))
}

/// Checks that the frames have distinct times within the segment, beginning at its start.
fn presented(name: &str, shown: &mut [i128], start: u64, end: u64) -> Result<(), Error> {
    shown.sort_unstable();
    let first = shown.first().copied().unwrap_or_default();
    let what = format!("the first presented tick of {name}");
    Error::unless_equal(what, &i128::from(start), &first)?;
    let distinct = shown.windows(2).all(|pair| pair[0] < pair[1]);
    let inside = shown.last().is_some_and(|last| *last < i128::from(end));
    if distinct && inside {
        Ok(())
    } else {
        let what = format!("each presentation time in {name}");
        Err(Error::mismatch(
            what,
            "unique and inside the segment",
            "not",
        ))
    }
}
