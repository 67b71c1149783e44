//! Probes a file: detects its type, rejects it if unsupported, and collects its metadata.
//!
//! Unsupported files are rejected before any decoding.

mod appearance;
mod audio;
mod audio_check;
mod audio_file;
mod audio_roles;
mod camera_raw;
mod dv_audio;
mod first_frame;
mod headers;
mod image_file;
mod index;
mod lead_in;
mod notices;
pub(crate) mod profile;
pub(crate) mod raw;
mod recording;
mod scan;
mod seeking;
mod stream_start;
mod timeline;
mod timestamps;
mod tracks;
mod typefind;
mod video_format;
mod web;

use std::path::Path;

use container::mp4::random_access::FrameIndex;
use container::mxf;
use container::timing::Timing;
use protocol::failure::{Failure, FailureCode};
use protocol::media::fallback::{Fallback, RenderPath};
use protocol::media::probe::{AudioTrack, Colour, Found, Keyframes, Probe, Seeking, VideoTrack};
use protocol::media::programme::Programme;
use protocol::media::{FrameRange, FrameRate, Resolution};
use protocol::worker::Request;

use self::first_frame::first_frame;
use self::headers::Headers;
use self::index::Index;
use self::notices::Notices;
use self::scan::{Kind, Scan, Stream};
use self::seeking::Located;
use self::timeline::Timeline;
use self::tracks::Tracks;
use crate::decode::elements::with_parser;
use crate::source::camera_raw as raw_source;
use crate::source::check::{Refusal, check_dimensions, check_tracks};
use crate::source::codec::VideoCodec;
use crate::source::formats::{codec_id, display_name};
use crate::source::sample_reader::{SampleFeed, add_record};

/// Codecs whose decoders can start at any keyframe.
const RANDOM_ACCESS_CODECS: [&str; 17] = [
    "av1", "cineform", "dnxhd", "dv", "ffv1", "h264", "hevc", "huffyuv", "jpeg2000", "mjpeg",
    "mpeg2", "mpeg4", "png", "prores", "raw", "vp8", "vp9",
];
/// Maximum keyframe interval for random access. Beyond it, decoding from the previous keyframe
/// costs more than random access saves.
const RANDOM_ACCESS_GOP_MS: u64 = 20_000;

/// Probes the input of `request`.
///
/// GStreamer must be initialised. Problems with the file itself are returned as a [`Failure`] of
/// class `Input`.
pub fn run(request: &Request) -> Result<Probe, Failure> {
    if let Some(format) = raw_source::format_of(&request.filename) {
        return camera_raw::run(&request.input, format);
    }
    if let Some(probe) = image_file::run(request)? {
        return Ok(probe);
    }
    let path = Path::new(&request.input);
    let mut notices = Notices::default();
    let mut headers = Headers::read(path, &mut notices)?;
    if let Some(pcm) = headers.pcm.take_if(|pcm| pcm.is_read_directly()) {
        let probe = audio_roles::add(&request.input, None, audio_file::of_pcm(&pcm, notices)?)?;
        return Ok(Tracks::default().complete(probe));
    }
    let mut scan = headers.scan(path)?;
    dv_audio::add_tracks(path, &headers, &mut scan, &mut notices)?;
    let tracks = Tracks::read(path, &headers, &scan, &mut notices)?;
    let probe = if audio_file::is_audio_only(&scan, &headers) {
        audio_file::of_streams(path, headers, &scan, notices)?
    } else {
        let probe = probe_video(request, headers, &scan, notices)?;
        audio_check::run(&request.input, probe)?
    };
    let probe = audio_roles::add(&request.input, Some(&scan), probe)?;
    Ok(tracks.complete(probe))
}

/// The frames from the first damage that the demuxer has skipped to the next keyframe.
fn skipped_frames(scan: &Scan, stream: &Stream, rate: FrameRate) -> Option<(u32, u32)> {
    let (before, after) = stream.starts.split_at_checked(scan.frames_before_damage?)?;
    let (origin, last) = (before.iter().min()?, before.last()?);
    let keyframe = stream.key_starts.iter().find(|start| *start > last);
    let end = keyframe.or_else(|| after.iter().max())?.max(last);

    let frame = |start: &u64| u32::try_from(rate.ns_to_frame(start - origin)).ok();
    frame(last).zip(frame(end))
}

/// Probes a file that has video.
fn probe_video(
    request: &Request,
    mut headers: Headers,
    scan: &Scan,
    mut notices: Notices,
) -> Result<Probe, Failure> {
    let container = headers.container;
    let (stream, _) = select_video(scan, headers.index.as_ref())?;
    let caps = stream.parsed.as_ref().unwrap_or(&stream.caps);
    check_sizes(stream, caps)?;
    let timeline = Timeline::read(&mut headers, scan, stream, &mut notices)?;
    let (video, profile, fallback) = video_track(request, &headers, scan, &timeline, &mut notices)?;
    let Headers {
        index,
        mxf,
        located,
        ..
    } = headers;
    let Timeline {
        timing,
        frames,
        source_frames,
        skipped,
        keys,
        ..
    } = timeline;
    let seeking = seeking(&video, located.as_ref());
    let has_lost_frames = |it: &Located| it.frames.frames().any(|(_, frame)| frame.size == 0);
    let fallback = fallback.or_else(|| {
        let (path, code) = (RenderPath::Pieces, FailureCode::FramesLost);
        located
            .as_ref()
            .is_some_and(has_lost_frames)
            .then_some(Fallback { path, code })
    });
    let timecode = index.as_ref().and_then(|index| index.timecode.clone());
    let timecode = timecode
        .or_else(|| recording::mxf_timecode(&mxf, timing.frame_rate))
        .map(|timecode| skipped.timecode(timecode, timing.frame_rate))
        .or_else(|| recording::stream_timecode(stream, scan, container, timing.frame_rate));
    let mut probe = Probe {
        container: container.name.to_owned(),
        web: web::evaluate(index.as_ref().and_then(|index| index.web.clone()), &video),
        video,
        audio: with_durations(
            audio::tracks(scan, index.as_ref(), &mut notices),
            located.filter(|it| !scan.is_at_end || it.index.hides_frames()),
        ),
        subtitles: Vec::new(),
        timecode,
        found: Found {
            seeking,
            reel_source: recording::reel_source(index.as_ref(), &mxf),
            parts: 0,
            lead_in: skipped.lead_in,
            damage: skipped_frames(scan, stream, timing.frame_rate),
            programme: if scan.is_rewritten {
                Programme::Rewritten
            } else {
                Programme::Stable
            },
            keyframes: Keyframes::of(keys, frames),
            source_frames,
            profile: profile.map(str::to_owned),
            gamma: index.as_ref().and_then(|index| index.image.gamma),
            recording: recording::recording(index.as_ref(), stream, scan),
            ..Default::default()
        },
        reel: index.and_then(|index| Some(index.reel?.0)).or(mxf.reel),
        notices: notices.all,
        warnings: notices.warnings,
    };
    if let Some(fallback) = fallback {
        probe.take_path(fallback);
    }
    Ok(probe)
}

/// Decodes the first frame and describes the video track. Also returns the codec's profile, and the
/// recovery path if only its decoder can read the frame.
fn video_track(
    request: &Request,
    headers: &Headers,
    scan: &Scan,
    timeline: &Timeline,
    notices: &mut Notices,
) -> Result<(VideoTrack, Option<&'static str>, Option<Fallback>), Failure> {
    let path = Path::new(&request.input);
    let (container, index, mxf) = (headers.container, &headers.index, &headers.mxf);
    let (stream, mut codec) = select_video(scan, index.as_ref())?;
    if stream.has_field_images() {
        codec = codec.with_field_images();
    }
    let (timing, frames, duration_ns) = (timeline.timing, timeline.frames, timeline.duration_ns);
    let access = timeline.access.as_ref();
    let mut caps = stream.caps.clone();
    add_record(&mut caps, index.as_ref().and_then(|it| it.glbl.as_deref()));

    // This is the first step that decodes, so files that were refused above never reach a decoder.
    let decode = |codec| {
        let feed =
            || access.map(|access| first_feed(&request.input, access, caps.clone(), &timing));
        first_frame(path, container, codec, &feed)
    };
    let (first_frame, fallback) = match (decode(codec)?, codec.for_recovery(container.name)) {
        (Ok(frame), _) => (frame, None),
        (Err(why), other) => {
            let failure = undecodable(codec.name, mxf, why);
            let frame = other.map(decode).transpose()?.and_then(Result::ok);
            let (path, code) = (RenderPath::Recovery, failure.code.clone());
            (frame.ok_or(failure)?, Some(Fallback { path, code }))
        }
    };
    check_dimensions(first_frame.width, first_frame.height)?;

    let images = 1 + u32::from(stream.has_field_images());
    let coded = Resolution {
        width: first_frame.width,
        height: first_frame.height * images,
    };
    let video = VideoTrack {
        codec: codec.name.to_owned(),
        coded,
        display: coded,
        variable_frame_rate: timing.variable,
        frames,
        duration_ns,
        bit_depth: first_frame.bit_depth,
        chroma: first_frame.chroma.to_owned(),
        field_order: String::new(),
        colour: Colour::default(),
        colorimetry: String::new(),
        ..VideoTrack::plain(timing.frame_rate, duration_ns)
    };
    add_notices(notices, &video, timeline.source_frames, scan, stream);
    let source = appearance::Source {
        path,
        container,
        index: index.as_ref(),
        scan,
        stream,
        first_frame: &first_frame,
        field_counts: match &headers.located {
            Some(located) => located.field_counts,
            None => stream.field_counts,
        },
    };
    let mut video = source.apply(video, notices)?;
    video.random_access &= supports_random_access(timeline, &video);
    Ok((video, source.profile()?, fallback))
}

fn check_sizes(stream: &Stream, parsed: &gst::Caps) -> Result<(), Failure> {
    let sizes = [
        video_format::size(&stream.caps),
        video_format::size(parsed),
        stream.coded,
    ];
    for (width, height) in sizes.into_iter().flatten() {
        check_dimensions(width, height)?;
    }
    Ok(())
}

/// Describes how workers seek in `video`.
fn seeking(video: &VideoTrack, located: Option<&Located>) -> Seeking {
    let located = located.filter(|it| video.random_access || it.index.hides_frames());
    Seeking {
        video: video.random_access && located.is_some(),
        audio: located.is_some_and(|it| !it.index.audio.is_empty()),
        index: located
            .and_then(|it| it.index.encode().ok())
            .unwrap_or_default(),
    }
}

/// Corrects the durations of `tracks`, of which the demuxer has read only the start.
fn with_durations(mut tracks: Vec<AudioTrack>, located: Option<Located>) -> Vec<AudioTrack> {
    let durations = located.into_iter().flat_map(|located| located.audio_ns);
    for (track, duration_ns) in tracks.iter_mut().zip(durations) {
        track.duration_ns = duration_ns;
    }
    tracks
}

/// Builds a feed with the samples needed to decode the first frame.
fn first_feed(
    path: &str,
    access: &FrameIndex,
    mut caps: gst::Caps,
    timing: &Timing,
) -> Result<SampleFeed, Failure> {
    // Remove the container's colorimetry, so that the decoder reports the stream's own.
    for structure in caps.make_mut().iter_mut() {
        structure.remove_field("colorimetry");
    }
    let frames = FrameRange { start: 0, end: 1 };
    SampleFeed::located(path, access, Some(frames), timing.frame_rate, caps)
}

/// The failure if no frame can be decoded.
fn undecodable(codec: &str, mxf: &mxf::HeaderMetadata, why: String) -> Failure {
    if mxf.is_atom {
        let name = "MXF OP-Atom (Avid media with one file per track)".to_owned();
        return Refusal::UnsupportedContainer { name }.with_detail(why);
    }
    let codec = codec.to_owned();
    Refusal::Undecodable { codec }.with_detail(why)
}

/// Whether decoding can start at any keyframe. A variable frame rate requires an index with the
/// time of each frame, and progressive frames, because the deinterlacer changes timestamps.
fn supports_random_access(timeline: &Timeline, video: &VideoTrack) -> bool {
    let codec = video.codec.as_str();
    let is_timed = timeline.has_times && video.field_order == "progressive";
    timeline.longest_gop.is_some_and(|gop| {
        gop <= video.frame_rate.frames_in_ms(RANDOM_ACCESS_GOP_MS)
            && RANDOM_ACCESS_CODECS.contains(&codec)
            && (!video.variable_frame_rate || is_timed)
    })
}

/// Adds messages for the user about irregularities in the video and how they are handled.
fn add_notices(
    notices: &mut Notices,
    video: &VideoTrack,
    frames: Option<u64>,
    scan: &Scan,
    stream: &Stream,
) {
    if scan.error.is_some() {
        notices.warn("The file is damaged. Only the readable part will play.");
    }
    let split = scan
        .frames_before_damage
        .and_then(|it| stream.starts.split_at_checked(it));
    if let Some(([first, .., last], [_, ..])) = split {
        let time = protocol::time::clock(last.abs_diff(*first) / 1_000_000);
        notices.warn(format!(
            "The original is damaged at {time}. Frames there are repeated, and the audio can be silent."
        ));
    }
    if stream.dv_shapes == [true; 2] {
        notices.warn("The aspect ratio changes between 4:3 and 16:9. In encoded files, including masters, frames with the second ratio are scaled down and padded with black.");
    }
    if stream.outside > 0 {
        notices.warn(format!(
            "Frames beyond the file's stated duration were skipped ({} in total).",
            stream.outside
        ));
    }
    if let Some(frames) = frames {
        notices.info(format!(
            "The frame rate is variable. For playback, {frames} frames are converted to {} at a constant {} fps.",
            video.frames, video.frame_rate
        ));
    }
}

/// Selects the video stream to render, with its codec.
fn select_video<'a>(
    scan: &'a Scan,
    index: Option<&Index>,
) -> Result<(&'a Stream, VideoCodec), Failure> {
    let videos = scan.of_kind(Kind::Video).count();
    check_tracks(scan.streams.len(), videos)?;
    let detail = scan.error.clone().unwrap_or_default();
    let Some(stream) = main_video_stream(scan, index) else {
        // The index has a video track that GStreamer does not expose.
        if let Some(index) = index {
            let name = display_name(&index.codec);
            return Err(Refusal::UnsupportedCodec { name }.with_detail(detail));
        }
        if scan.streams.is_empty() {
            return Err(Refusal::Damaged.with_detail(detail));
        }
        return Err(Refusal::NoVideoTrack.with_detail(detail));
    };
    if stream.lacks_parameter_sets() {
        let name = "AVC-Intra or H.264 without parameter sets (SPS and PPS)".to_owned();
        return Err(Refusal::UnsupportedCodec { name }.with_detail(detail));
    }
    if let Some(codec) = stream.codec {
        crate::base::installed::require(&with_parser(codec, 1))?;
        return Ok((stream, codec));
    }
    let caps = stream.caps.structure(0);
    if caps.is_some_and(|caps| caps.name() == "application/x-cenc") {
        return Err(Refusal::Encrypted.into());
    }
    let id = index.map(|index| index.codec.clone());
    let name = display_name(&id.or_else(|| caps.map(codec_id)).unwrap_or_default());
    Err(Refusal::UnsupportedCodec { name }.with_detail(stream.caps.to_string()))
}

/// The main video stream: the one selected from the index, or else the first that is not a still
/// image.
fn main_video_stream<'a>(scan: &'a Scan, index: Option<&Index>) -> Option<&'a Stream> {
    let videos = || scan.of_kind(Kind::Video);
    let indexed = index.and_then(|index| videos().find(|stream| stream.track == Some(index.video)));
    let candidates = || videos().filter(|stream| stream.codec.is_some() && stream.shown > 1);
    indexed
        .or_else(|| candidates().next())
        .or_else(|| videos().next())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::check::CODES;

    #[test]
    fn every_refusal_has_a_row_in_the_manual() {
        let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/errors.md");
        let page = std::fs::read_to_string(page).expect("the manual has a page on errors");
        for code in CODES {
            let row = format!("| `{code}` |");
            let rows = page.lines().filter(|line| line.starts_with(&row)).count();
            assert_eq!(rows, 1, "{code}");
        }
    }
}
