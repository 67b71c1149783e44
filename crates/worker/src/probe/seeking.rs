//! Counts the frames of an MXF file or transport stream, and builds its seek index.
//!
//! A demuxer has read the start of the file. Our own parsers replace it for the rest, but only if
//! they agree with it about that start.

use std::io::{self, Read as _};
use std::path::Path;

use super::codec::{Container, audio_name};
use super::scan::{Kind, Scan, Stream};
use super::timestamps;
use crate::container::frame_header::INTRA_CODECS;
use crate::container::mp4::random_access::FrameIndex;
use crate::container::mxf::Essence;
use crate::container::seek::{AudioPackets, Point, SeekIndex, Track, Window, mxf, mxf_tables, ts};
use crate::container::timing::Timing;
use crate::input::original::Original;
use crate::input::window::pcm_track;

/// MXF files of up to this many frames are checked packet by packet, even if they have an index.
const WALKED_FRAMES_MAX: u64 = 3000;
/// Audio that is stored further than this from its video is decoded from its start.
const SKEW_MAX_NS: u64 = 10_000_000_000;
/// Maximum difference between our timestamps and the demuxer's, which converts them with the PCR.
const TOLERANCE_NS: u64 = 100_000;

/// The video of a regular file.
#[derive(Debug)]
pub(super) struct Located {
    pub(super) index: SeekIndex,
    pub(super) frames: FrameIndex,
    pub(super) timing: Timing,
    /// The start of each frame of a transport stream in decoding order, in nanoseconds.
    pub(super) starts_ns: Vec<u64>,
    /// The duration of each audio track.
    pub(super) audio_ns: Vec<u64>,
}

impl Located {
    /// Locates the frames of the file whose start is described by `scan`. `essence` is from the
    /// header of an MXF file.
    pub(super) fn read(
        path: &Path,
        container: Container,
        essence: Option<&Essence>,
        scan: &Scan,
    ) -> io::Result<Option<Self>> {
        let mut videos = scan.of_kind(Kind::Video);
        // mxfdemux stops at damage, which our parser skips.
        let error = scan.error.as_ref().filter(|_| essence.is_none());
        let (Some(video), None, None) = (videos.next(), videos.next(), error) else {
            return Ok(None);
        };
        let Some(codec) = video.codec.filter(|_| video.outside == 0) else {
            return Ok(None);
        };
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
            _ => None,
        };
        Ok(located.filter(|located| located.agrees_with(video)))
    }

    /// Whether the frames that the demuxer has found are the first of ours.
    pub(super) fn agrees_with(&self, video: &Stream) -> bool {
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
) -> io::Result<Option<Located>> {
    let mut head = Vec::new();
    file.take(4096).read_to_end(&mut head)?;
    let (Some(packet_bytes), Some(video_pid)) = (ts::packet_bytes(&head), video.number) else {
        return Ok(None);
    };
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
    let located = ts::window(file, 0..size_bytes, &streams)?.and_then(|window| {
        let times = window.times()?;
        let first = *times.first()?;
        let ns = |pts: i64| ts::nanoseconds(pts).abs_diff(ts::nanoseconds(first));
        let starts_ns: Vec<u64> = window.samples.iter().map(|it| ns(it.time)).collect();
        let frames = times.len() as u64;
        let timing = timestamps::of_starts(video, frames, &starts_ns, container).ok()?;
        let mut points = window.points(timing.frame_rate)?;
        for point in points.iter_mut().filter(|_| timing.variable) {
            point.time_ns = ns(*times.get(usize::try_from(point.frame).ok()?)?);
        }
        let found = window
            .audio
            .iter()
            .map(|it| it.as_ref().filter(|it| it.rate > 0));
        let tracks = audio
            .iter()
            .zip(found)
            .map(|(stream, packets)| Some(track(stream, stream.number?, packets?.first_pts)));
        let tracks: Option<Vec<Track>> = tracks.collect();
        Some(Located {
            index: SeekIndex {
                packet_bytes,
                video: track(video, video_pid, first.unsigned_abs()),
                audio: tracks
                    .filter(|_| window.skew_ns <= SKEW_MAX_NS)
                    .unwrap_or_default(),
                skew_ns: window.skew_ns,
                points,
            },
            audio_ns: window.audio_ns,
            frames: FrameIndex::of_all(window.samples),
            timing,
            starts_ns,
        })
    });
    Ok(located)
}

fn of_mxf(
    file: &mut Original,
    essence: &Essence,
    video: &Stream,
    video_codec: &str,
    scan: &Scan,
) -> io::Result<Option<Located>> {
    let number = |stream: &Stream| essence.track_numbers.get(&stream.number?).copied();
    let (Some(video_number), Some(rate)) = (number(video), timestamps::declared(video)) else {
        return Ok(None);
    };
    let audio: Vec<&Stream> = scan.of_kind(Kind::Audio).collect();
    let pcm = audio.iter().map(|it| pcm_track(number(it)?, &it.caps));
    let tracks = mxf::Tracks {
        rate,
        video_number,
        video_codec,
        audio: pcm.collect::<Option<_>>().unwrap_or_default(),
    };
    let frames = essence.frames;
    let timing = Timing::constant(rate, frames);
    // The seek points of an MXF file have no times, which a conformed rate would need.
    if timing.variable {
        return Ok(None);
    }

    let mut found = None;
    if frames > WALKED_FRAMES_MAX {
        found = by_tables(file, frames, &tracks)?;
    }
    if found.is_none() {
        found = by_walking(file, frames, &tracks)?;
    }
    let Some((points, index, is_audio_regular)) = found else {
        return Ok(None);
    };
    let pcm = audio.iter().zip(&tracks.audio).filter(|_| is_audio_regular);
    Ok(Some(Located {
        index: SeekIndex {
            packet_bytes: 0,
            video: track(video, video_number, 0),
            audio: pcm
                .map(|(stream, pcm)| track(stream, pcm.number, 0))
                .collect(),
            skew_ns: 0,
            points,
        },
        frames: index,
        timing,
        starts_ns: Vec::new(),
        // All tracks of an OP1a file have the same duration.
        audio_ns: vec![timing.duration_ns; audio.len()],
    }))
}

/// Whether every audio track of `window` is continuous, unless the window has lost frames.
fn is_audio_regular(window: &Window) -> bool {
    let is_damaged = window.samples.iter().any(|sample| sample.size == 0);
    let is_regular =
        |audio: &AudioPackets| is_damaged || audio.packets.iter().all(|it| !it.follows_gap);
    window
        .audio
        .iter()
        .all(|it| it.as_ref().is_some_and(is_regular))
}

/// The seek points and frames of an MXF file, and whether its audio is regular.
type MxfFrames = (Vec<Point>, FrameIndex, bool);

/// Reads the index tables, and verifies them with the first and the last window.
fn by_tables(
    file: &mut Original,
    frames: u64,
    tracks: &mxf::Tracks<'_>,
) -> io::Result<Option<MxfFrames>> {
    let size_bytes = file.size_bytes();
    let Some((points, index)) = mxf_tables::points(file, size_bytes, frames, tracks)? else {
        return Ok(None);
    };
    let [_, second, .., last] = points[..] else {
        return Ok(None);
    };
    let head = mxf::window(file, 0..second.offset, 0..second.frame, tracks)?;
    let tail = mxf::window(file, last.offset..size_bytes, last.frame..frames, tracks)?;
    let (Some((head, _)), Some((tail, _))) = (head, tail) else {
        return Ok(None);
    };
    let is_verified = head.points(tracks.rate).is_some()
        && head.samples.len() as u64 == second.frame
        && tail.samples.len() as u64 == frames - last.frame;
    let is_audio_regular = is_audio_regular(&head) && is_audio_regular(&tail);
    Ok(is_verified.then_some((points, index, is_audio_regular)))
}

/// Reads the header of every packet.
fn by_walking(
    file: &mut Original,
    frames: u64,
    tracks: &mxf::Tracks<'_>,
) -> io::Result<Option<MxfFrames>> {
    let size_bytes = file.size_bytes();
    let found = mxf::window(file, 0..size_bytes, 0..frames, tracks)?;
    let found = found.filter(|(window, _)| window.samples.len() as u64 == frames);
    Ok(found.and_then(|(window, offsets)| {
        let mut points = window.points(tracks.rate)?;
        for point in &mut points {
            point.offset = *offsets.get(usize::try_from(point.frame).ok()?)?;
        }
        let is_audio_regular = is_audio_regular(&window);
        Some((points, FrameIndex::of_all(window.samples), is_audio_regular))
    }))
}
