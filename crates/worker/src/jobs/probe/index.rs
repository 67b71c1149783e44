//! Reads the index (`moov` box) of an MP4 or MOV file.
//!
//! Checks that the file is complete, and extracts video, audio and timecode metadata.

use container::Error;
use container::audio_roles;
use container::gps;
use container::image_metadata::ImageMetadata;
use container::mp4::demux_patch::{self, Patch};
use container::mp4::iso_pcm::IsoPcm;
use container::mp4::layout::Layout;
use container::mp4::moov::Moov;
use container::mp4::movie::{Kind, Movie, TimecodeEntry, Track};
use container::mp4::random_access::FrameIndex;
use container::mp4::samples::Presentation;
use container::recording;
use container::timing::Timing;
use protocol::failure::Failure;
use protocol::media::FrameRate;
use protocol::media::audio_roles::TrackRole;
use protocol::media::binary::read_array;
use protocol::media::probe::{Recording, SourceTimecode, Web};
use protocol::media::timecode::{Counting, Timecode};

use super::lead_in::Skipped;
use super::notices::Notices;
use super::recording::source_timecode;
use crate::base::parser_log::{self, IGNORED, OrFallBack as _};
use crate::base::ticks_to_ns;
use crate::jobs::probe::web;
use crate::source::check::{Refusal, check_dimensions, check_tracks, source_unreadable};
use crate::source::frame_index;
use crate::source::original::Original;

/// Metadata from the index about the rendered video track and its associated tracks.
#[derive(Debug, Default)]
pub(super) struct Index {
    /// `mov` or `mp4`.
    pub(super) container: &'static str,
    /// Patches that make the demuxer expose all tracks. Empty if the samples are in fragments or
    /// the index is compressed.
    pub(super) patches: Vec<Patch>,
    /// Id of the rendered track, and its sample entry type.
    pub(super) video: u32,
    pub(super) codec: String,
    /// Locates the samples of the rendered track; `None` if they are in fragments or displayed in
    /// another order.
    pub(super) access: Option<FrameIndex>,
    pub(super) image: ImageMetadata,
    /// The content of the track's `glbl` box.
    pub(super) glbl: Option<Vec<u8>>,
    /// Displayed frames and their timing; `None` if the samples are in fragments after the index.
    pub(super) timing: Option<(u64, Timing)>,
    /// Longest keyframe interval in frames; `None` if parts of the track cannot be decoded
    /// separately.
    pub(super) longest_gop: Option<u64>,
    /// Whether the video can be published without encoding; `None` if its samples are in fragments.
    pub(super) web: Option<Web>,
    pub(super) audio: Vec<Audio>,
    pub(super) timecode: Option<SourceTimecode>,
    /// Reel name, and the field that contains it.
    pub(super) reel: Option<(String, &'static str)>,
    /// Keyframes at which decoding can start.
    pub(super) keys: Vec<u32>,
    pub(super) recording: Recording,
    pub(super) skipped: Skipped,
    /// Set for an audio-only file, in which case the video fields are empty.
    pub(super) audio_only: Option<AudioOnly>,
}

/// Metadata of an audio-only file.
#[derive(Debug)]
pub(super) struct AudioOnly {
    /// Frame rate of its timecode.
    pub(super) rate: Option<FrameRate>,
    /// Whether the samples are in fragments.
    pub(super) is_fragmented: bool,
}

#[derive(Debug)]
pub(super) struct Audio {
    /// Id of the track, and its sample entry type.
    pub(super) track: u32,
    pub(super) codec: String,
    pub(super) language: Option<String>,
    pub(super) duration_ns: u64,
    pub(super) label: Option<String>,
    pub(super) layout: Option<String>,
    pub(super) sample_bits: u16,
    pub(super) iso_pcm: Option<IsoPcm>,
    pub(super) role: TrackRole,
}

impl Index {
    /// Reads and validates the index of `file`, and adds warnings about it to `notices`.
    pub(super) fn read(
        file: &mut Original,
        size_bytes: u64,
        notices: &mut Notices,
    ) -> Result<Self, Failure> {
        let layout = Layout::scan(file, size_bytes).map_err(source_unreadable)?;
        let range = layout.required_moov().map_err(|error| {
            let refusal = match layout.missing_bytes {
                0 => Refusal::IncompleteRecording,
                missing_bytes => Refusal::Truncated { missing_bytes },
            };
            refusal.with_detail(error.to_string())
        })?;
        let moov = Moov::read(file, &range).map_err(|error| match error {
            Error::Io(error) => source_unreadable(error),
            error => Refusal::Damaged.with_detail(error.to_string()),
        })?;
        let movie = Movie::parse(&moov.bytes).map_err(refuse)?;
        movie.report_skipped(&mut parser_log::skipped);
        check_tracks(movie.tracks.len(), movie.of_kind(Kind::Video).count())?;
        // This doesn't depend on the GStreamer version, because another node can render the file.
        if moov.offset.is_none() && demux_patch::has_surround_pcm(&moov.bytes) {
            notices.warn("The surround channels may play in the wrong order, because the file's header is compressed. Export it again without a compressed header.");
        }
        let (movie, skipped) = Skipped::of_movie(movie, file);
        let video = movie.video();
        let Some(video) = video.filter(|video| !is_cover(video, &movie, &layout)) else {
            if movie.of_kind(Kind::Audio).next().is_none() {
                return Err(Refusal::NoVideoTrack.into());
            }
            let common = Self::common(&movie, &layout, moov.offset, size_bytes)?;
            return Ok(common.without_video(&movie, &layout, file));
        };
        if matches!(&video.codec, b"encv" | b"drmi") {
            return Err(Refusal::Encrypted.into());
        }
        if !video.enabled {
            notices.warn("The video track is marked as disabled in the file, but is shown anyway.");
        }
        let (width, height) = video.coded;
        if width > 0 && height > 0 {
            check_dimensions(u32::from(width), u32::from(height))?;
        }
        let is_fragmented = is_fragmented(&movie, &layout);
        let common = Self::common(&movie, &layout, moov.offset, size_bytes)?;
        if layout.missing_bytes > 0 && is_fragmented {
            notices.warn("The recording is truncated, so its last fragment was skipped.");
        }
        let timing = if is_fragmented {
            None
        } else {
            Some(timing(video, &movie, skipped.frames, notices)?)
        };
        let meta = layout
            .read_meta(file, &mut parser_log::skipped)
            .map_err(source_unreadable)?;
        let xml = movie.xml(meta.as_deref()).unwrap_or_default();
        let rate = timing.as_ref().map(|(_, timing)| timing.frame_rate);
        let access = if is_fragmented {
            None
        } else {
            frame_index(video, movie.timescale).map_err(refuse)?
        };
        Ok(Self {
            skipped,
            video: video.id,
            codec: fourcc(video),
            image: ImageMetadata::of_mp4(video),
            glbl: video.box_of_entry(*b"glbl").map(<[u8]>::to_vec),
            web: (!is_fragmented).then(|| web::inspect(video, access.as_ref(), file)),
            keys: access
                .as_ref()
                .zip(timing.as_ref())
                .map(|(access, (starts, timing))| keys(access, starts, timing, video.timescale))
                .unwrap_or_default(),
            timing: timing.map(|(starts, timing)| (starts.len() as u64, timing)),
            // A track with several sample entries is read by the demuxer, from its start.
            longest_gop: access
                .as_ref()
                .filter(|_| video.entries() == 1)
                .map(|access| access.longest_gop() as u64),
            access: access.filter(|_| video.entries() == 1),
            reel: reel(&movie, movie.timecode_of(video)),
            recording: {
                let recording = recording::of(&movie, &xml);
                Recording {
                    place: recording.place.or_else(|| telemetry_location(&movie, file)),
                    ..recording
                }
            },
            timecode: movie
                .timecode_of(video)
                .and_then(|track| timecode(track, rate, &layout, file))
                .or_else(|| camera_timecode(&movie, &xml, rate?, file)),
            ..common
        })
    }

    /// The fields that don't depend on the video. `offset` is that of the index in the file.
    fn common(
        movie: &Movie<'_>,
        layout: &Layout,
        offset: Option<u64>,
        size_bytes: u64,
    ) -> Result<Self, Failure> {
        let missing_bytes = movie.data_end().saturating_sub(size_bytes);
        if missing_bytes > 0 {
            return Err(Refusal::Truncated { missing_bytes }
                .with_detail("samples extend past the end of the file"));
        }

        let tracks = movie.of_kind(Kind::Audio);
        Ok(Self {
            container: container(layout),
            patches: match offset {
                Some(offset) if !is_fragmented(movie, layout) => {
                    demux_patch::for_caps(movie, offset, None)
                }
                _ => Vec::new(),
            },
            audio: tracks.map(|track| audio(track, movie)).collect(),
            ..Self::default()
        })
    }

    /// Completes the index of a file without a video track.
    fn without_video(self, movie: &Movie<'_>, layout: &Layout, file: &mut Original) -> Self {
        let clock = movie.of_kind(Kind::Timecode).next();
        let entry = clock.and_then(|track| track.timecode);
        let rate = entry.and_then(|entry| FrameRate::new(entry.timescale, entry.frame_duration));

        Self {
            timecode: clock.and_then(|track| timecode(track, rate, layout, file)),
            reel: reel(movie, clock),
            recording: recording::of(movie, &movie.xml(None).unwrap_or_default()),
            audio_only: Some(AudioOnly {
                rate,
                is_fragmented: is_fragmented(movie, layout),
            }),
            ..self
        }
    }

    /// Whether the index locates all samples, so that the rest of the file need not be read.
    pub(super) fn locates_samples(&self) -> bool {
        match &self.audio_only {
            Some(audio) => !audio.is_fragmented,
            None => self.timing.is_some(),
        }
    }
}

const fn is_fragmented(movie: &Movie<'_>, layout: &Layout) -> bool {
    movie.fragmented && layout.fragments > 0
}

fn container(layout: &Layout) -> &'static str {
    match layout.brand {
        None | Some([b'q', b't', b' ', b' ']) => "mov",
        Some(_) => "mp4",
    }
}

/// Whether `video` is cover art: a single image in an audio file, or in a disabled track. Any
/// other single image is shown, such as a photo with a voice memo.
fn is_cover(video: &Track<'_>, movie: &Movie<'_>, layout: &Layout) -> bool {
    let is_audio_file = matches!(&layout.brand, Some([b'M', b'4', b'A' | b'B' | b'P', b' ']));
    let is_image = matches!(
        &video.codec,
        b"jpeg" | b"mjpa" | b"mjpb" | b"png " | b"mp4v"
    );
    is_image
        && (is_audio_file || !video.enabled || video.samples.count() == 0)
        && !movie.fragmented
        && video.samples.count() <= 1
        && movie.of_kind(Kind::Audio).next().is_some()
}

/// Keyframes at which decoding can start. At a variable frame rate, each keyframe is mapped to the
/// first output frame that shows it.
fn keys(access: &FrameIndex, starts: &[i64], timing: &Timing, timescale: u32) -> Vec<u32> {
    let keys = access.keys();
    if !timing.variable {
        return keys;
    }
    let first = starts.first().copied().unwrap_or(0);
    let frame = |image: u32| {
        let ticks = starts
            .get(usize::try_from(image).ok()?)?
            .checked_sub(first)?;
        let ns = u128::try_from(ticks).ok()? * 1_000_000_000 / u128::from(timescale.max(1));
        u32::try_from(timing.frame_rate.ns_to_frame(u64::try_from(ns).ok()?)).ok()
    };
    keys.into_iter().filter_map(frame).collect()
}

/// Reel name from the timecode track, or else from the metadata of the file, with the field that
/// contains it.
fn reel(movie: &Movie<'_>, clock: Option<&Track<'_>>) -> Option<(String, &'static str)> {
    if let Some(name) = clock.and_then(Track::reel) {
        return Some((name, "tmcd"));
    }

    let mut keys = [
        "com.apple.proapps.reel",
        "com.apple.quicktime.reel",
        "reel_name",
    ]
    .into_iter();
    keys.find_map(|key| Some((movie.text_of(key)?, key)))
}

/// Position of the timecode in the metadata samples that Sony cameras record with each frame: hour,
/// minute, second, drop-frame flag and frame, one byte each.
const RTMD_TIMECODE: u64 = 13;

/// Timecode from the first of these metadata samples, in the mode that the camera's `xml` names.
fn camera_timecode(
    movie: &Movie<'_>,
    xml: &str,
    rate: FrameRate,
    file: &mut Original,
) -> Option<SourceTimecode> {
    let track = movie
        .of_kind(Kind::Other)
        .find(|track| &track.codec == b"rtmd")?;
    let sample = track.samples.iter().next()?;
    if u64::from(sample.size) < RTMD_TIMECODE + 5 {
        return None;
    }
    let bytes: [u8; 5] = read_array(file, sample.offset + RTMD_TIMECODE).ok()?;
    let [hour, minute, second, drop_frame, frame] = bytes;

    // Cameras leave the sample's flag at 0 in both modes, and drop-frame is their default.
    let is_ntsc = rate.den() == 1001 && Counting::can_drop(rate);
    let is_drop_frame = recording::is_drop_frame(xml).unwrap_or(drop_frame != 0 || is_ntsc);

    let parse = |mark: char| {
        let text = format!("{hour:02}:{minute:02}:{second:02}{mark}{frame:02}");
        Timecode::parse(&text, rate).ok()
    };
    // A number that drop-frame skips can only be non-drop-frame. Cameras without timecode store
    // other data at this offset, which is neither.
    let timecode = parse(';')
        .filter(|_| is_drop_frame)
        .or_else(|| parse(':').filter(|_| drop_frame == 0 || !is_drop_frame))?;
    Some(source_timecode(timecode, "rtmd"))
}

/// Number of telemetry samples (one per second) to search for a GPS position. A camera that was
/// just switched on has no fix yet.
const TELEMETRY_SAMPLES: usize = 120;
/// Maximum size of a telemetry sample.
const TELEMETRY_MAX_BYTES: u32 = 1 << 20;

/// Reads the recording location from a `GoPro` telemetry track.
fn telemetry_location(movie: &Movie<'_>, file: &Original) -> Option<String> {
    let track = movie
        .of_kind(Kind::Other)
        .find(|track| &track.codec == b"gpmd")?;
    let samples = track.samples.iter().take(TELEMETRY_SAMPLES);
    let mut samples = samples.filter(|sample| sample.size <= TELEMETRY_MAX_BYTES);
    samples.find_map(|sample| {
        // Skip samples that have not been uploaded yet; a later probe finds the location.
        if !file.has(sample.offset..sample.offset.saturating_add(sample.size.into())) {
            return None;
        }
        gps::of_gopro(&file.bytes_at(sample.offset, sample.size).ok()?)
    })
}

fn audio(track: &Track<'_>, movie: &Movie<'_>) -> Audio {
    let entry = track.audio_entry().unwrap_or_default();
    Audio {
        track: track.id,
        codec: fourcc(track),
        language: track.language.clone(),
        duration_ns: audio_duration(track, movie),
        label: track.label(),
        layout: entry.layout,
        sample_bits: entry.sample_bits,
        iso_pcm: IsoPcm::of(track).or_fall_back(IGNORED).flatten(),
        role: audio_roles::mp4::role(track),
    }
}

/// Sample entry type of a track, such as `avc1`.
fn fourcc(track: &Track<'_>) -> String {
    let letters = track.codec.iter().map(|byte| char::from(*byte));
    letters.filter(char::is_ascii_graphic).collect()
}

/// Converts an error of [`Movie::parse`] or of the sample tables.
#[expect(clippy::needless_pass_by_value, reason = "it is passed to `map_err`")]
fn refuse(error: Error) -> Failure {
    let detail = error.to_string();
    match error {
        Error::TooLarge(_) => Refusal::TooLong,
        Error::Unsupported(_) => Refusal::UnsupportedContainer {
            name: "QuickTime with a compressed index".to_owned(),
        },
        Error::Damaged(_) => Refusal::Damaged,
        Error::Io(_) => Refusal::Unreadable,
    }
    .with_detail(detail)
}

/// Presentation time of each frame in ticks, and the timing that follows from them.
fn timing(
    video: &Track<'_>,
    movie: &Movie<'_>,
    skipped_frames: u64,
    notices: &mut Notices,
) -> Result<(Vec<i64>, Timing), Failure> {
    // Memory use is bounded here: each sample takes at least one byte, so the file's size limits
    // the number of samples.
    let shown = Presentation::of(video, movie.timescale).map_err(refuse)?;
    if video
        .edits
        .iter()
        .any(|edit| edit.media_time.is_some() && !edit.normal_speed)
    {
        return Err(Refusal::UnsupportedEdit.into());
    }
    if shown.hidden > skipped_frames {
        notices.warn(format!(
            "The file's edit list hides {} of its frames.",
            shown.hidden - skipped_frames
        ));
    }
    let timing = Timing::of(&shown.starts, shown.end, video.timescale, None)
        .ok_or_else(|| Failure::from(Refusal::NoFrames))?;
    Ok((shown.starts, timing))
}

/// Duration according to the edit list, or of the whole track if there are no edits.
fn audio_duration(track: &Track<'_>, movie: &Movie<'_>) -> u64 {
    let edits = track.edits.iter().filter(|edit| edit.media_time.is_some());
    let edited: u64 = edits.map(|edit| edit.duration).fold(0, u64::saturating_add);
    let (ticks, timescale) = match edited {
        0 => (track.duration, track.timescale),
        ticks => (ticks, movie.timescale),
    };
    ticks_to_ns(ticks, timescale)
}

/// Timecode of the first frame: a frame number in the track's only sample (`QuickTime` File Format,
/// "Timecode media").
fn timecode(
    track: &Track<'_>,
    video_rate: Option<FrameRate>,
    layout: &Layout,
    file: &mut Original,
) -> Option<SourceTimecode> {
    let entry = track.timecode?;
    let offset = track.samples.first_offset();
    let offset = offset.or_else(|| layout.first_in_fragment(file, track.id))?;
    // If the sample has not been uploaded yet, a later probe finds the timecode.
    if !file.has(offset..offset.saturating_add(4)) {
        return None;
    }
    let sample = read_array(file, offset).ok()?;
    // An edit may skip the start of the timecode track.
    let edit = track.edits.iter().find_map(|edit| edit.media_time);
    let later = edit.unwrap_or(0) / u64::from(entry.frame_duration);
    let frame = u64::from(u32::from_be_bytes(sample)).checked_add(later)?;
    let own = FrameRate::new(entry.timescale, entry.frame_duration)?;
    let video = video_rate.unwrap_or(own);
    let timecode = Timecode::counted(frame, per_second(entry, own), entry.drop_frame, video)?;
    Some(source_timecode(timecode, "tmcd"))
}

/// Frames per timecode second. Cameras can count at a fraction of their frame rate. Other writers
/// round a rate such as 29.97 down, or leave the field at 0.
fn per_second(entry: TimecodeEntry, own: FrameRate) -> u32 {
    let nominal = own.num().div_ceil(own.den());
    match u32::from(entry.per_second) {
        0 => nominal,
        written if written + 1 == nominal => nominal,
        written => written,
    }
}
