//! Counts the frames of an MXF file or transport stream, and builds its seek index.
//!
//! A demuxer has read the start of the file. Our own parsers replace it for the rest, but only if
//! they agree with it about that start.

use std::io;
use std::ops::Range;
use std::path::Path;

use container::Error;
use container::frame_header::INTRA_CODECS;
use container::image_metadata::FieldCounts;
use container::mp4::random_access::FrameIndex;
use container::mp4::samples::Sample;
use container::mxf::Essence;
use container::seek::{AudioPackets, Point, SeekIndex, Track, Window, mxf, mxf_tables, ts};
use container::timing::Timing;

use super::scan::{Kind, Scan, Stream};
use super::timestamps;
use crate::base::parser_log::{self, AUDIO_FROM_START, OrFallBack as _, VIDEO_FROM_START};
use crate::source::formats::{Container, audio_name};
use crate::source::original::Original;
use crate::source::window::pcm_track;

/// MXF files of up to this many frames are checked packet by packet, even if they have an index.
const WALKED_FRAMES_MAX: u64 = 3000;
/// Audio that is stored further than this from its video is decoded from its start.
const SKEW_MAX_NS: u64 = 10_000_000_000;
/// Maximum difference between our timestamps and the demuxer's, which converts them with the PCR.
const TOLERANCE_NS: u64 = 100_000;

/// The reason if the parser's result is discarded, because the demuxer has another one.
pub(super) const DISAGREEMENT: &str = "the demuxer and the parser find different frames";

/// The video of a regular file.
#[derive(Debug)]
pub(super) struct Located {
    pub(super) index: SeekIndex,
    pub(super) frames: FrameIndex,
    /// The first stored frame of an MXF file. Unlike `frames`, it always has its offset.
    pub(super) first: Option<Sample>,
    pub(super) timing: Timing,
    /// The start of each frame of a transport stream in decoding order, in nanoseconds.
    pub(super) starts_ns: Vec<u64>,
    /// The duration of each audio track.
    pub(super) audio_ns: Vec<u64>,
    /// Covers only the first and the last frames of a long MXF file.
    pub(super) field_counts: FieldCounts,
}

impl Located {
    /// Locates the frames of the file whose start is described by `scan`. `essence` is from the
    /// header of an MXF file. Returns `None` if there is no video, or logs why it is irregular.
    pub(super) fn read(
        path: &Path,
        container: Container,
        essence: Option<&Essence>,
        scan: &Scan,
    ) -> io::Result<Option<Self>> {
        let Some(video) = scan.of_kind(Kind::Video).next() else {
            return Ok(None);
        };
        Self::of_video(path, container, essence, scan, video)
            .or_fall_back_if_readable(VIDEO_FROM_START)
    }

    fn of_video(
        path: &Path,
        container: Container,
        essence: Option<&Essence>,
        scan: &Scan,
        video: &Stream,
    ) -> Result<Self, Error> {
        if scan.of_kind(Kind::Video).count() > 1 {
            return Err(unsupported("the file has several video tracks"));
        }
        // mxfdemux stops at damage, which our parser skips.
        if scan.error.is_some() && essence.is_none() {
            return Err(unsupported("the demuxer reports an error near the start"));
        }
        let codec = video
            .codec
            .ok_or_else(|| unsupported("the video codec is unknown"))?;

        let mut file = Original::open(path)?;
        let located = match (codec.name, essence) {
            ("h264" | "hevc" | "mpeg2", None) if container.name == "ts" => {
                of_ts(&mut file, container, video, codec.name, scan)?
            }
            (name, Some(essence))
                if matches!(name, "h264" | "mpeg2") || INTRA_CODECS.contains(&name) =>
            {
                of_mxf(&mut file, essence, video, name, scan)?
            }
            (name, _) => {
                return Err(unsupported(format!(
                    "seeking in {name} is not supported in this container"
                )));
            }
        };
        if video.outside != 0 && !located.index.hides_frames() {
            return Err(unsupported("the file hides some of its frames"));
        }
        if !located.agrees_with(video) {
            return Err(unsupported(DISAGREEMENT));
        }
        Ok(located)
    }

    /// Whether the frames that the demuxer has found are the first of ours. mxfdemux is no
    /// reference if frames are hidden, because it leaves them out although others need them.
    pub(super) fn agrees_with(&self, video: &Stream) -> bool {
        if self.index.hides_frames() {
            return true;
        }

        let since_first =
            |starts: &[u64], at: usize| starts[at].cast_signed() - starts[0].cast_signed();
        let (ours, theirs) = (&self.starts_ns, &video.starts);
        let is_near = |at| since_first(ours, at).abs_diff(since_first(theirs, at)) <= TOLERANCE_NS;
        let first_gop = &video.start.first_gop;
        let skips_frames = first_gop.before_keyframe > 0 || !first_gop.leading.is_empty();
        // Only our parser of transport streams skips frames. Both must start at the same keyframe.
        let starts_alike = match self.index.packet_bytes {
            0 => !skips_frames,
            _ => !video.key_starts.is_empty() && video.key_starts.first() == theirs.first(),
        };
        starts_alike
            && video.shown <= self.frames.runs().frames()
            && (ours.is_empty()
                || theirs.len() as u64 == video.shown && (0..theirs.len()).all(is_near))
    }
}

fn unsupported(reason: impl Into<String>) -> Error {
    Error::Unsupported(reason.into())
}

fn track(stream: &Stream, id: u32, first_pts: u64) -> Track {
    Track {
        id,
        caps: stream.caps.to_string(),
        first_pts,
    }
}

fn of_ts(
    file: &mut Original,
    container: Container,
    video: &Stream,
    video_codec: &str,
    scan: &Scan,
) -> Result<Located, Error> {
    let head = file.read_up_to(0, 4096)?;
    let packet_bytes = ts::packet_bytes(&head)
        .ok_or_else(|| unsupported("the file doesn't start with packets of 188 or 192 bytes"))?;
    let video_pid = video
        .number
        .ok_or_else(|| unsupported("the video's PID is unknown"))?;
    let audio: Vec<&Stream> = scan.of_kind(Kind::Audio).collect();
    let codec = |it: &&Stream| {
        audio_name(
            it.parsed
                .as_ref()
                .filter(|_| !it.is_lpcm())
                .unwrap_or(&it.caps),
        )
    };
    let codecs: Vec<String> = audio.iter().map(codec).collect();
    let pids = audio.iter().map(|it| it.number.unwrap_or(u32::MAX));
    let streams = ts::Streams {
        packet_bytes,
        video_pid,
        video_codec,
        audio: pids
            .zip(&codecs)
            .map(|(pid, codec)| (pid, &**codec, None))
            .collect(),
    };
    let size_bytes = file.size_bytes();
    let window = ts::window(file, 0..size_bytes, &streams)?;

    let times = window.times()?;
    let first = *times
        .first()
        .ok_or_else(|| unsupported("the video has no decodable frame"))?;
    let ns = |pts: i64| ts::nanoseconds(pts).abs_diff(ts::nanoseconds(first));
    let starts_ns: Vec<u64> = window.samples.iter().map(|it| ns(it.time)).collect();
    let timing = timestamps::of_starts(video, times.len() as u64, &starts_ns, container);
    let timing = timing.map_err(|_| unsupported("the timestamps give no usable frame rate"))?;

    let mut points = window.points(timing.frame_rate, 0)?;
    for point in points.iter_mut().filter(|_| timing.variable) {
        point.time_ns = ns(*at_frame(&times, point.frame)?);
    }

    let tracks = ts_audio_tracks(&audio, window.audio, window.skew_ns);
    Ok(Located {
        index: SeekIndex {
            packet_bytes,
            video: track(video, video_pid, first.unsigned_abs()),
            audio: tracks.or_fall_back(AUDIO_FROM_START).unwrap_or_default(),
            skew_ns: window.skew_ns,
            points,
            ..SeekIndex::default()
        },
        first: None,
        audio_ns: window.audio_ns,
        field_counts: window.field_counts,
        frames: FrameIndex::of_all(window.samples),
        timing,
        starts_ns,
    })
}

/// The entry of `frame` in a list with one entry per frame.
fn at_frame<T>(entries: &[T], frame: u64) -> Result<&T, Error> {
    let entry = usize::try_from(frame)
        .ok()
        .and_then(|frame| entries.get(frame));
    entry.ok_or_else(|| Error::Damaged(format!("the seek point at frame {frame} has no frame")))
}

/// The seek index entries for the audio `streams` of a transport stream, if all are regular.
fn ts_audio_tracks(
    streams: &[&Stream],
    found: Vec<Result<AudioPackets, Error>>,
    skew_ns: u64,
) -> Result<Vec<Track>, Error> {
    if skew_ns > SKEW_MAX_NS {
        return Err(unsupported(format!(
            "the audio is stored {} ms from its video",
            skew_ns / 1_000_000
        )));
    }

    let tracks = streams.iter().zip(found).map(|(stream, packets)| {
        let packets = packets?;
        let pid = stream.number.filter(|_| packets.rate > 0);
        let pid = pid.ok_or_else(|| unsupported("an audio track has no frames"))?;
        Ok(track(stream, pid, packets.first_pts))
    });
    tracks.collect()
}

fn of_mxf(
    file: &mut Original,
    essence: &Essence,
    video: &Stream,
    video_codec: &str,
    scan: &Scan,
) -> Result<Located, Error> {
    let number = |stream: &Stream| essence.track_numbers.get(&stream.number?).copied();
    let video_number = number(video)
        .ok_or_else(|| unsupported("the material package doesn't list the video track"))?;
    let rate = timestamps::declared(video)
        .ok_or_else(|| unsupported("the video declares no frame rate"))?;
    let audio: Vec<&Stream> = scan.of_kind(Kind::Audio).collect();
    let pcm = audio.iter().map(|it| pcm_track(number(it)?, &it.caps));
    let pcm = pcm
        .collect::<Option<Vec<_>>>()
        .ok_or_else(|| unsupported("an audio track is not frame-wrapped PCM"));
    let tracks = mxf::Tracks {
        rate,
        video_number,
        video_codec,
        is_intra: video_codec == "h264" && has_intra_profile(video),
        audio: pcm.or_fall_back(AUDIO_FROM_START).unwrap_or_default(),
    };
    let frames = essence.frames;
    let timing = Timing::constant(rate, frames);
    // The seek points of an MXF file have no times, which a conformed rate would need.
    if timing.variable {
        return Err(unsupported("the frame rate is above the maximum"));
    }

    let stored = essence.pre_charge.saturating_add(frames);
    let mut found = None;
    if frames > WALKED_FRAMES_MAX {
        found = by_tables(file, stored, essence, &tracks)
            .or_fall_back_if_readable("Checking every packet instead of using the index tables")?;
    }
    let MxfFrames {
        points,
        index,
        first,
        field_counts,
        is_audio_regular,
    } = match found {
        Some(found) => found,
        None => by_walking(file, stored, essence, &tracks)?,
    };
    let pcm = audio.iter().zip(&tracks.audio).filter(|_| is_audio_regular);
    Ok(Located {
        index: SeekIndex {
            packet_bytes: 0,
            video: track(video, video_number, 0),
            audio: pcm
                .map(|(stream, pcm)| track(stream, pcm.number, 0))
                .collect(),
            skew_ns: 0,
            points,
            pre_charge: essence.pre_charge,
            roll_out: (index.samples().len() as u64).saturating_sub(stored),
        },
        frames: index.showing(essence.pre_charge..stored),
        first,
        timing,
        starts_ns: Vec::new(),
        // All tracks of an OP1a file have the same duration.
        audio_ns: vec![timing.duration_ns; audio.len()],
        field_counts,
    })
}

fn has_intra_profile(video: &Stream) -> bool {
    let parsed = video.parsed.as_ref().and_then(|caps| caps.structure(0));
    let profile = parsed.and_then(|caps| caps.get::<&str>("profile").ok());
    profile.is_some_and(|profile| profile.ends_with("-intra"))
}

/// Whether every audio track of `window` is continuous, unless the window has lost frames. Logs the
/// reason if one is not.
fn is_audio_regular(window: &Window) -> bool {
    let is_damaged = window.samples.iter().any(|sample| sample.size == 0);
    let problem = window.audio.iter().find_map(|audio| match audio {
        Err(error) => Some(error.to_string()),
        Ok(audio) => {
            let after_gap = audio
                .packets
                .iter()
                .find(|it| it.follows_gap && !is_damaged)?;
            Some(format!(
                "the audio has a gap before byte {}",
                after_gap.offset
            ))
        }
    });

    if let Some(problem) = &problem {
        parser_log::fell_back(AUDIO_FROM_START, problem);
    }
    problem.is_none()
}

/// The seek points and frames of an MXF file.
struct MxfFrames {
    points: Vec<Point>,
    index: FrameIndex,
    first: Option<Sample>,
    field_counts: FieldCounts,
    is_audio_regular: bool,
}

/// Reads the index tables, and verifies them with the first and the last window. The file stores
/// at least `frames` frames.
fn by_tables(
    file: &mut Original,
    frames: u64,
    essence: &Essence,
    tracks: &mxf::Tracks<'_>,
) -> Result<MxfFrames, Error> {
    let size_bytes = file.size_bytes();
    let (points, index) = mxf_tables::points(file, size_bytes, frames, tracks)?;
    let [_, second, .., last] = points[..] else {
        return Err(unsupported("they list fewer than three seek points"));
    };

    let (head, _) = window(file, 0..second.offset, 0..second.frame, false, tracks)?;
    let rest = last.offset..size_bytes;
    let (tail, _) = window(file, rest, last.frame..frames, essence.can_roll_out, tracks)?;
    head.points(tracks.rate, essence.pre_charge)?;

    // The order of the last frames depends on the roll-out.
    let stored = last.frame + tail.samples.len() as u64;
    let (points, index) = if stored > frames {
        mxf_tables::points(file, size_bytes, stored, tracks)?
    } else {
        (points, index)
    };

    Ok(MxfFrames {
        points,
        index,
        first: head.samples.first().copied(),
        field_counts: head.field_counts.plus(tail.field_counts),
        is_audio_regular: is_audio_regular(&head) && is_audio_regular(&tail),
    })
}

/// Reads the header of every packet.
fn by_walking(
    file: &mut Original,
    frames: u64,
    essence: &Essence,
    tracks: &mxf::Tracks<'_>,
) -> Result<MxfFrames, Error> {
    let size_bytes = file.size_bytes();
    let (window, offsets) = window(file, 0..size_bytes, 0..frames, essence.can_roll_out, tracks)?;

    let mut points = window.points(tracks.rate, essence.pre_charge)?;
    for point in &mut points {
        point.offset = *at_frame(&offsets, point.frame)?;
    }

    Ok(MxfFrames {
        points,
        first: window.samples.first().copied(),
        field_counts: window.field_counts,
        is_audio_regular: is_audio_regular(&window),
        index: FrameIndex::of_all(window.samples),
    })
}

/// Calls [`mxf::window`], and checks that `bytes` have the frames `frames`, and further ones only
/// if they `can_roll_out`.
fn window(
    file: &mut Original,
    bytes: Range<u64>,
    frames: Range<u64>,
    can_roll_out: bool,
    tracks: &mxf::Tracks<'_>,
) -> Result<(Window, Vec<u64>), Error> {
    let (start, expected) = (bytes.start, frames.end - frames.start);
    let (window, offsets) = mxf::window(file, bytes, frames, tracks, &mut parser_log::skipped)?;

    let found = window.samples.len() as u64;
    if found < expected || found > expected && !can_roll_out {
        return Err(Error::Damaged(format!(
            "the essence from byte {start} has {found} frames instead of {expected}"
        )));
    }
    Ok((window, offsets))
}
