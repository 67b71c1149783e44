//! Probes a file: detects its type, rejects it if unsupported, and collects its metadata.
//!
//! Unsupported files are rejected before any decoding.

pub mod codec;

mod audio;
mod audio_file;
pub(crate) mod camera_raw;
mod first_frame;
mod index;
mod lost_frames;
pub(crate) mod raw;
mod recording;
mod scan;
mod seeking;
mod timestamps;
mod typefind;
mod video_format;
mod web;

use std::path::Path;

use protocol::cluster::format_level::Since;
use protocol::failure::Failure;
use protocol::media::probe::{
    AudioTrack, Found, Keyframes, Probe, Seeking, SubtitleTrack, VideoTrack,
};
use protocol::media::{FrameRange, Resolution};
use protocol::worker::Request;

use self::codec::{Container, display_name};
use self::first_frame::first_frame;
use self::index::Index;
use self::lost_frames::lost_frame;
use self::scan::{Depth, Kind, Scan, Stream};
use self::seeking::Located;
use crate::codec::VideoCodec;
use crate::container::matroska;
use crate::container::mp4::demux_patch::Patch;
use crate::container::mp4::movie::Orientation;
use crate::container::mp4::random_access::FrameIndex;
use crate::container::mxf;
use crate::container::mxf_op_atom::Atom;
use crate::container::pcm_file::{self, PcmFile};
use crate::container::timing::Timing;
use crate::input::camera_raw as raw_source;
use crate::input::check::{Refusal, check_dimensions, check_time, check_tracks};
use crate::input::original::Original;
use crate::input::sample_reader::SampleFeed;
use crate::subtitles::text::TextFormat;
use crate::subtitles::{TIMED_TEXT, text_format};

/// Codecs whose decoders can start at any keyframe.
const RANDOM_ACCESS_CODECS: [&str; 13] = [
    "cineform", "dnxhd", "dv", "ffv1", "h264", "hevc", "huffyuv", "jpeg2000", "mjpeg", "mpeg4",
    "png", "prores", "raw",
];
/// More such codecs, in which workers at format level 2 do not seek.
const LEVEL_3_CODECS: [&str; 4] = ["av1", "mpeg2", "vp8", "vp9"];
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
    let path = Path::new(&request.input);
    let mut remarks = Vec::new();
    let mut headers = Headers::read(path, &mut remarks)?;
    if let Some(pcm) = headers.pcm.take_if(|pcm| pcm.is_read_directly()) {
        return audio_file::of_pcm(&pcm, remarks);
    }
    let scan = headers.scan(path)?;
    if audio_file::is_audio_only(&scan, &headers) {
        return audio_file::of_streams(path, headers, &scan, remarks);
    }
    probe_video(request, headers, &scan, remarks)
}

/// Probes a file that has video.
fn probe_video(
    request: &Request,
    mut headers: Headers,
    scan: &Scan,
    mut remarks: Vec<String>,
) -> Result<Probe, Failure> {
    let path = Path::new(&request.input);
    let container = headers.container;
    let has_index = headers.has_index();
    let (indexed_timing, indexed_keys) = (headers.timing(), headers.keys());
    let access = headers.access();
    let longest_gop = headers.longest_gop();
    let blocks = headers.blocks.take();
    let Headers {
        index,
        mxf,
        located,
        ..
    } = headers;
    let (stream, codec) = select_video(scan, index.as_ref())?;
    let caps = stream.parsed.as_ref().unwrap_or(&stream.caps);
    check_sizes(stream, caps)?;
    let (frames, timing) = match indexed_timing {
        Some(found) => found,
        None => timestamps::timing(stream, scan, container)?,
    };
    check_time(timing.frame_rate, timing.duration_ns)?;
    let pictures = timing.variable.then_some(frames);
    let longest_gop =
        longest_gop.or_else(|| longest_gop_of(blocks.as_ref()?, scan, stream, frames));
    let (frames, duration_ns) = timestamps::displayed(frames, &timing);
    // This is the first step that decodes, so files that were refused above never reach a decoder.
    let feed = access.as_ref();
    let feed = feed.map(|access| first_feed(&request.input, access, stream, &timing));
    let first_frame = first_frame(path, container, codec, feed.transpose()?)?;
    let first_frame = first_frame.map_err(|why| undecodable(codec.name, &mxf, why))?;
    check_dimensions(first_frame.width, first_frame.height)?;
    let lost = access.and_then(|access| lost_frame(path, &access, codec, &stream.caps));
    check_lost(lost, &timing, &mut remarks)?;

    let orientation = index.as_ref().map(|index| index.orientation);
    let orientation = orientation.unwrap_or_else(|| video_format::tagged_rotation(stream, scan));
    let colour = video_format::colour(index.as_ref(), [caps, &stream.caps], &first_frame);
    let colorimetry = video_format::colorimetry_name(colour);
    let field_order = video_format::field_order(index.as_ref(), codec, &first_frame);
    let pixel_aspect = video_format::pixel_aspect(index.as_ref(), caps, &stream.caps, &first_frame);
    let square = pixel_aspect.unwrap_or((1, 1));
    let coded = Resolution {
        width: first_frame.width,
        height: first_frame.height,
    };
    let video = VideoTrack {
        codec: codec.name.to_owned(),
        coded,
        display: video_format::display(coded, square, orientation.degrees),
        pixel_aspect: square,
        rotation: orientation.degrees,
        frame_rate: timing.frame_rate,
        variable_frame_rate: timing.variable,
        frames,
        duration_ns,
        bit_depth: first_frame.bit_depth,
        chroma: first_frame.chroma.to_owned(),
        field_order: field_order.to_owned(),
        hdr: video_format::is_hdr(colour),
        colour,
        colorimetry,
        random_access: supports_random_access(
            longest_gop,
            codec,
            &timing,
            field_order,
            has_index || blocks.is_some() || located.is_some(),
        ),
    };
    add_remarks(&mut remarks, &video, pictures, scan, stream);
    remarks.extend(corrections(orientation, pixel_aspect));
    let keys = indexed_keys.unwrap_or_else(|| stream.keys(&timing));
    let seeking = seeking(&video, has_index, located.as_ref());
    let timecode = index.as_ref().and_then(|index| index.timecode.clone());
    let timecode = timecode
        .or_else(|| recording::mxf_timecode(&mxf, timing.frame_rate))
        .or_else(|| recording::stream_timecode(stream, scan, container, timing.frame_rate));
    Ok(Probe {
        container: container.name.to_owned(),
        web: web::evaluate(index.as_ref().and_then(|index| index.web.clone()), &video),
        video,
        audio: with_durations(
            audio::tracks(scan, index.as_ref(), &mut remarks),
            located.filter(|_| !scan.is_at_end),
        ),
        subtitles: subtitles(scan, index.as_ref(), &mut remarks),
        timecode,
        found: Found {
            seeking: Since(seeking),
            reel_source: recording::reel_source(index.as_ref(), &mxf),
            key_pictures: Keyframes::of(keys, frames),
            pictures,
            recording: Since(recording::recording(index.as_ref(), stream, scan)),
        },
        reel: index.and_then(|index| Some(index.reel?.0)).or(mxf.reel),
        remarks,
    })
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

/// Refuses a video whose frame `lost` is missing, unless its frame rate is variable.
fn check_lost(
    lost: Option<u64>,
    timing: &Timing,
    remarks: &mut Vec<String>,
) -> Result<(), Failure> {
    if let Some(frame) = lost {
        if !timing.variable {
            let at_ms = timing.frame_rate.frame_to_ns(frame) / 1_000_000;
            return Err(Refusal::FramesLost { at_ms }.with_detail(format!("frame {frame}")));
        }
        // The conversion to a constant rate repeats the previous frame in place of each lost one.
        let warning = "Some frames are missing. The previous frame is repeated in their place.";
        remarks.push(warning.to_owned());
    }
    Ok(())
}

/// Describes how workers seek in `video`. `has_index` is set for an MP4 or MOV file with an index.
fn seeking(video: &VideoTrack, has_index: bool, located: Option<&Located>) -> Seeking {
    let located = located.filter(|_| video.random_access);
    let is_level_2 = located.is_none()
        && RANDOM_ACCESS_CODECS.contains(&video.codec.as_str())
        && video.field_order == "progressive"
        && (has_index || !video.variable_frame_rate);
    Seeking {
        video: video.random_access && !is_level_2,
        audio: located.is_some_and(|it| !it.index.audio.is_empty()),
        index: located.and_then(|it| it.index.encode()).unwrap_or_default(),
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

/// The metadata that our own parsers read before GStreamer opens the file.
struct Headers {
    container: Container,
    /// The index of an MP4 or MOV file.
    index: Option<Index>,
    mxf: mxf::HeaderMetadata,
    /// The video track of an OP-Atom MXF file.
    atom: Option<Atom>,
    /// The header of a WAV or AIFF file.
    pcm: Option<PcmFile>,
    /// The frames of a Matroska or WebM file.
    blocks: Option<FrameIndex>,
    /// The frames of a regular MXF file or transport stream, once it has been scanned.
    located: Option<Located>,
}

impl Headers {
    fn read(path: &Path, remarks: &mut Vec<String>) -> Result<Self, Failure> {
        let unreadable = |error: std::io::Error| Refusal::Unreadable.with_detail(error.to_string());
        let mut file = Original::open(path).map_err(unreadable)?;
        let size_bytes = file.size_bytes();
        if size_bytes == 0 {
            return Err(Refusal::Empty.into());
        }
        let mut headers = Self {
            container: typefind::container(path, &mut file)?,
            index: None,
            mxf: mxf::HeaderMetadata::default(),
            atom: None,
            pcm: None,
            blocks: None,
            located: None,
        };
        if matches!(headers.container.name, "wav" | "aiff") {
            let pcm = PcmFile::read(&mut file, size_bytes);
            let pcm = pcm.map_err(|error| match error {
                pcm_file::Error::Io(error) => unreadable(error),
                error @ pcm_file::Error::Malformed(_) => {
                    Refusal::Damaged.with_detail(error.to_string())
                }
            })?;
            headers.pcm = Some(pcm);
        }
        if headers.container.demuxer == "qtdemux" {
            let index = Index::read(&mut file, size_bytes, remarks)?;
            headers.container.name = index.container;
            headers.index = Some(index);
        }
        if headers.container.demuxer == "matroskademux" {
            headers.blocks = matroska::frames(&mut file, size_bytes).unwrap_or_default();
        }
        if headers.container.name == "mxf" {
            headers.atom = Atom::read(&mut file, size_bytes).map_err(unreadable)?;
            headers.mxf = recording::mxf_facts(&mut file);
        }
        Ok(headers)
    }

    fn scan(&mut self, path: &Path) -> Result<Scan, Failure> {
        if let Some(atom) = &self.atom {
            return Ok(Scan::of_video(atom.caps));
        }
        if self.container.name == "ts" || self.mxf.essence.is_some() {
            return self.scan_and_locate(path);
        }
        // The index of an MP4 file contains all timestamps; other files must be read to the end.
        let (depth, patches) = match &self.index {
            Some(index) if index.locates_samples() => (Depth::Headers, index.patches.clone()),
            _ => (Depth::Everything, Vec::new()),
        };
        scan::scan(path, self.container, depth, patches)
    }

    /// Scans the start of an MXF file or transport stream, and locates its frames with our own
    /// parser. The demuxer reads the rest only if that leaves something unknown.
    fn scan_and_locate(&mut self, path: &Path) -> Result<Scan, Failure> {
        let mut scan = scan::scan(path, self.container, Depth::Start, Vec::new())?;
        let located = Located::read(path, self.container, self.mxf.essence.as_ref(), &scan);
        let located =
            located.map_err(|error| Refusal::Unreadable.with_detail(error.to_string()))?;
        let located = located.filter(|it| it.index.encode().is_some());
        // Uneven timestamps can also mean that some packets hold several frames.
        let is_certain = located.as_ref().is_some_and(|it| !it.timing.variable);
        if !is_certain && !scan.is_at_end && scan.error.is_none() {
            scan = scan::scan(path, self.container, Depth::Everything, Vec::new())?;
        }
        let video = scan.of_kind(Kind::Video).next();
        self.located = located.filter(|located| {
            let is_counted =
                |video: &Stream| !scan.is_at_end || video.shown == located.frames.runs().frames();
            scan.error.is_none()
                && video.is_some_and(|video| located.agrees_with(video) && is_counted(video))
        });
        Ok(scan)
    }

    /// Whether the file has an index with the offset and time of each frame.
    fn has_index(&self) -> bool {
        let index = self.index.as_ref();
        index.is_some_and(|index| index.access.is_some())
    }

    /// Locates the samples of the video.
    fn access(&mut self) -> Option<FrameIndex> {
        let access = self.index.as_mut().and_then(|index| index.access.take());
        access.or_else(|| Some(self.atom.as_ref()?.frames.clone()))
    }

    /// The frames of an MXF file or transport stream, if they have a constant rate.
    fn constant(&self) -> Option<(&FrameIndex, Timing)> {
        let atom = self
            .atom
            .as_ref()
            .map(|atom| (&atom.frames, atom.timing().1));
        let located = self.located.as_ref().filter(|it| !it.timing.variable);
        atom.or_else(|| located.map(|it| (&it.frames, it.timing)))
    }

    /// The number of frames and their timing, unless only the demuxer can determine them.
    fn timing(&self) -> Option<(u64, Timing)> {
        let indexed = self.index.as_ref().and_then(|index| index.timing);
        indexed.or_else(|| {
            self.constant()
                .map(|(all, timing)| (all.runs().frames(), timing))
        })
    }

    /// The keyframes, unless only the demuxer can determine them.
    fn keys(&self) -> Option<Vec<u32>> {
        let index = self.index.as_ref().filter(|index| index.timing.is_some());
        let indexed = index.map(|index| index.keys.clone());
        indexed.or_else(|| Some(self.constant()?.0.keys()))
    }

    fn longest_gop(&self) -> Option<u64> {
        let indexed = self.index.as_ref().and_then(|index| index.longest_gop);
        let atom = self.atom.as_ref().map(|atom| &atom.frames);
        let frames = atom.or_else(|| Some(&self.located.as_ref()?.frames));
        indexed.or_else(|| Some(frames?.longest_gop() as u64))
    }
}

/// The longest keyframe interval according to the Matroska block headers. They are trusted only if
/// the demuxer finds the same number of frames.
fn longest_gop_of(blocks: &FrameIndex, scan: &Scan, stream: &Stream, frames: u64) -> Option<u64> {
    let is_whole = scan.error.is_none() && stream.outside == 0;
    (is_whole && blocks.runs().frames() == frames).then(|| blocks.longest_gop() as u64)
}

/// Messages for the user about file metadata that is ignored.
fn corrections(
    orientation: Orientation,
    pixel_aspect: Option<(u32, u32)>,
) -> impl Iterator<Item = String> {
    let mirrored = "The video is flagged as mirrored, but is shown without mirroring.";
    let implausible = "The pixel aspect ratio looks invalid, so square pixels are assumed.";
    let remarks = [
        orientation.mirrored.then_some(mirrored),
        pixel_aspect.is_none().then_some(implausible),
    ];
    remarks.into_iter().flatten().map(str::to_owned)
}

/// Builds a feed with the samples needed to decode the first frame.
fn first_feed(
    path: &str,
    access: &FrameIndex,
    stream: &Stream,
    timing: &Timing,
) -> Result<SampleFeed, Failure> {
    let mut caps = stream.caps.clone();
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

/// Returns the text subtitle tracks. Bitmap subtitles are skipped with a warning, because browsers
/// can't show them.
fn subtitles(scan: &Scan, index: Option<&Index>, remarks: &mut Vec<String>) -> Vec<SubtitleTrack> {
    let has_bitmaps = scan.streams.iter().any(|stream| {
        let name = stream.caps.structure(0).map(gst::StructureRef::name);
        name.is_some_and(|name| name.starts_with("subpicture/"))
    });
    if has_bitmaps {
        remarks.push("The file has image-based subtitles, which are not shown.".to_owned());
    }
    if let Some(index) = index.filter(|index| !index.texts.is_empty()) {
        let tracks = index.texts.iter().map(|(language, label)| SubtitleTrack {
            codec: TIMED_TEXT.to_owned(),
            language: language.clone(),
            label: label.clone(),
        });
        return tracks.collect();
    }
    let texts = scan.of_kind(Kind::Text);
    let tracks = texts.filter_map(|stream| {
        let codec = match text_format(&stream.caps)? {
            TextFormat::Ass => "ass",
            TextFormat::Markup | TextFormat::Plain => "text",
            TextFormat::WebVtt => "webvtt",
        };
        let mut tags = stream.tags.iter();
        let language = tags.find_map(|tags| tags.get::<gst::tags::LanguageCode>());
        let mut tags = stream.tags.iter();
        let label = tags.find_map(|tags| tags.get::<gst::tags::Title>());
        Some(SubtitleTrack {
            codec: codec.to_owned(),
            language: language.map(|tag| tag.get().to_owned()),
            label: label.map(|tag| tag.get().to_owned()),
        })
    });
    tracks.collect()
}

/// Whether decoding can start at any keyframe. A variable frame rate requires an index with the
/// time of each frame, and progressive frames, because the deinterlacer changes timestamps.
fn supports_random_access(
    longest_gop: Option<u64>,
    codec: VideoCodec,
    timing: &Timing,
    field_order: &str,
    has_times: bool,
) -> bool {
    longest_gop.is_some_and(|gop| {
        gop <= timing.frame_rate.frames_in_ms(RANDOM_ACCESS_GOP_MS)
            && (RANDOM_ACCESS_CODECS.contains(&codec.name) || LEVEL_3_CODECS.contains(&codec.name))
            && (!timing.variable || has_times && field_order == "progressive")
    })
}

/// Adds messages for the user about irregularities in the video and how they are handled.
fn add_remarks(
    remarks: &mut Vec<String>,
    video: &VideoTrack,
    frames: Option<u64>,
    scan: &Scan,
    stream: &Stream,
) {
    if scan.error.is_some() {
        remarks.push("The file is damaged. Only the readable part will play.".to_owned());
    }
    if stream.outside > 0 {
        remarks.push(format!(
            "Frames beyond the file's stated duration were skipped ({} in total).",
            stream.outside
        ));
    }
    if let Some(frames) = frames {
        remarks.push(format!(
            "The frame rate is variable. For playback, {frames} frames are converted to {} at a constant {} fps.",
            video.frames, video.frame_rate
        ));
    }
    if video.field_order != "progressive" {
        remarks.push("Interlaced video is deinterlaced for playback.".to_owned());
    }
    if video.hdr {
        remarks.push("HDR video is tone-mapped to SDR for playback.".to_owned());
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
    if let Some(codec) = stream.codec.filter(VideoCodec::is_decodable) {
        return Ok((stream, codec));
    }
    let kind = stream.caps.structure(0).map(|s| s.name().to_string());
    let kind = kind.unwrap_or_default();
    if kind == "application/x-cenc" {
        return Err(Refusal::Encrypted.into());
    }
    let name = match (index, kind.strip_prefix("video/x-gst-fourcc-")) {
        (Some(index), _) => display_name(&index.codec),
        (None, Some(fourcc)) => display_name(fourcc),
        (None, None) => display_name(&kind),
    };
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

/// The caps of the first video track that `demuxer` exposes when it reads the file at `path` with
/// `patches`.
pub(super) fn track_caps(
    path: &Path,
    demuxer: &'static str,
    patches: Vec<Patch>,
) -> Result<Option<gst::Caps>, Failure> {
    let name = if demuxer == "qtdemux" { "mp4" } else { "mkv" };
    let container = Container { name, demuxer };
    let scan = scan::scan(path, container, Depth::Headers, patches)?;
    let video = scan.of_kind(Kind::Video).next();
    Ok(video.map(|stream| stream.caps.clone()))
}

/// The ids and caps of the audio tracks of an MP4 or MOV file that is read with `patches`.
pub(super) fn audio_caps(
    path: &Path,
    patches: Vec<Patch>,
) -> Result<Vec<(u32, gst::Caps)>, Failure> {
    let (name, demuxer) = ("mp4", "qtdemux");
    let scan = scan::scan(path, Container { name, demuxer }, Depth::Headers, patches)?;
    let streams = scan.of_kind(Kind::Audio);
    Ok(streams
        .filter_map(|stream| Some((stream.track?, stream.caps.clone())))
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::check::CODES;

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
