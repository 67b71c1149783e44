//! Pure: the result of probing a source file: its container, tracks and timecode.

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::media::audio_roles::{AudioChoice, TrackRole};
use crate::media::colour::ResolvedColour;
use crate::media::fallback::Fallback;
use crate::media::field_order::FieldOrderSource;
use crate::media::lead_in::LeadIn;
use crate::media::programme::Programme;
use crate::media::{FrameRate, Resolution};
use crate::sequence::SequenceProbe;

/// Maximum number of audio tracks, and of subtitle tracks, that are stored for a video. `apply`
/// uses it, so a change needs a new format level.
pub const LISTED_TRACKS_MAX: usize = 32;

/// Technical properties of a source file.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Probe {
    /// Short name of the container, such as `mp4`, `mov`, `mkv`, `webm`, `mxf`, `ts` or `avi`.
    pub container: String,
    /// Whether the video track can be published without re-encoding.
    pub web: Web,
    /// The video track that is rendered. An audio-only file has a placeholder track with the codec
    /// `none`.
    pub video: VideoTrack,
    /// Audio tracks in the order of the file.
    pub audio: Vec<AudioTrack>,
    /// Start timecode; `null` if the file has none.
    pub timecode: Option<SourceTimecode>,
    /// Name of the reel, tape or card of the recording; `null` if the file has none.
    pub reel: Option<String>,
    /// Keyframes, the number of source frames, and the source of the reel name.
    pub found: Found,
    /// Unusual properties of the file that are corrected for, such as a variable frame rate, in
    /// full sentences.
    #[serde(rename = "remarks")]
    pub notices: Vec<String>,
    /// The remarks which say that the video doesn't look or sound as the file specifies, or that
    /// a part of the file is left out.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<String>))]
    #[since(3)]
    pub warnings: Vec<String>,
    /// Text subtitles and closed caption tracks. Bitmap subtitles are not supported.
    #[serde(default)]
    pub subtitles: Vec<SubtitleTrack>,
}

/// Details of a probe result that few clients need.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Found {
    /// Where the reel name was found: `tmcd` for the timecode track, `mxf` for the source package
    /// of an MXF file, or else the metadata key; `null` if there is no reel name.
    pub reel_source: Option<String>,
    #[serde(rename = "key_pictures")]
    pub keyframes: Keyframes,
    /// Number of frames in the file if its frame rate is variable, otherwise `null`. Such a video
    /// is converted to a constant frame rate: each output frame shows the source frame that is
    /// visible at its time.
    #[serde(rename = "pictures")]
    pub source_frames: Option<u64>,
    /// When the file was recorded, and with which equipment.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(value_type = Recording))]
    #[since(2)]
    pub recording: Recording,
    #[serde(skip)]
    #[since(3)]
    pub seeking: Seeking,
    /// Identifies the file as a possible part of a spanned recording.
    #[serde(skip)]
    #[since(3)]
    pub ends: Option<Ends>,
    /// Number of further files that were probed together with the original, as one recording.
    #[serde(skip)]
    #[since(3)]
    pub parts: u32,
    #[serde(skip)]
    #[since(3)]
    pub lead_in: LeadIn,
    #[serde(skip)]
    #[since(3)]
    pub programme: Programme,
    #[serde(skip)]
    #[since(3)]
    pub sequence: Option<Box<SequenceProbe>>,
    /// The safer way in which the video is rendered because a faster one failed, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[since(4)]
    pub fallback: Option<Box<Fallback>>,
    /// `None` if the file was probed below format level 4, where tracks have no roles.
    #[serde(skip)]
    #[since(4)]
    pub audio_choice: Option<AudioChoice>,
    /// The first and last frame around the first damage that the demuxer skips. No decoder sees it.
    #[serde(skip)]
    #[since(5)]
    pub damage: Option<(u32, u32)>,
    /// The video codec with its profile, such as `ProRes 422 HQ` or `DNxHR HQX`. Absent for other
    /// codecs, and if the file was analysed below format level 6.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[since(6)]
    pub profile: Option<String>,
    /// The content of a MOV file's `gama` box: the display gamma in units of 1/65536.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[since(7)]
    pub gamma: Option<u32>,
}

/// What decides whether one file continues the recording in another.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct Ends {
    /// Hash of the tracks and their formats. A worker can join files that have the same.
    pub format: u64,
    /// The earliest and latest video timestamps of a transport stream at 90 kHz, also of frames
    /// that can't be decoded without the neighbouring file.
    pub timestamps: Option<(u64, u64)>,
}

/// How workers start in the middle of a source.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Seeking {
    /// Whether [`VideoTrack::random_access`] depends on `index`.
    pub video: bool,
    /// Whether decoding of every audio track can start near any sample. Not needed for AAC and PCM
    /// in MP4 and MOV, or for WAV and AIFF.
    pub audio: bool,
    /// Positions in the file, in an encoding that only the worker knows. If there are any, a worker
    /// reads only the part of the file that it renders.
    pub index: Vec<u8>,
}

impl Seeking {
    /// Maximum size of [`Seeking::index`].
    pub const INDEX_MAX_BYTES: usize = 32 << 10;
}

/// Recording metadata: the time and location, the camera or audio recorder, and the slate
/// information.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ProbeRecording))]
pub struct Recording {
    /// In RFC 3339 format. Has no offset if the file has no time zone.
    pub at: Option<String>,
    /// Make and model.
    pub camera: Option<String>,
    pub lens: Option<String>,
    /// Latitude and longitude in degrees, such as `48.8577,2.295`. Always `null` unless
    /// `render.keep_location` is set in `cluster.toml`.
    pub place: Option<String>,
    /// The camera's log curve, such as `s-log3`, `logc3` or `v-log`.
    pub log: Option<String>,
    pub scene: Option<String>,
    pub take: Option<String>,
    /// Whether the take is circled (marked as good).
    #[serde(default)]
    pub circled: bool,
    pub note: Option<String>,
    /// Time of day of the first sample, in samples since midnight, as written by audio recorders.
    pub first_sample: Option<u64>,
}

impl Probe {
    /// Whether the file has an index that gives the byte offset of every frame, as MP4 and MOV
    /// files do.
    pub fn has_sample_index(&self) -> bool {
        matches!(self.container.as_str(), "mp4" | "mov")
    }

    /// Whether a worker can locate a range of frames without reading the rest of the file.
    pub fn is_read_in_parts(&self) -> bool {
        self.has_sample_index() || !self.found.seeking.index.is_empty()
    }

    /// Removes the seek points, and random access if it depends on them.
    pub fn remove_seeking(&mut self) {
        let seeking = std::mem::take(&mut self.found.seeking);
        self.video.random_access &= !seeking.video;
    }

    /// Whether the file is audio-only.
    pub fn is_audio(&self) -> bool {
        self.video.codec == VideoTrack::PLACEHOLDER_CODEC
    }

    /// Whether the file is an image file, such as a photo or an animated GIF.
    pub fn is_image_file(&self) -> bool {
        matches!(
            self.container.as_str(),
            "gif" | "jpeg" | "png" | "tiff" | "webp"
        )
    }

    /// The details of an image sequence; `None` for other sources.
    pub fn sequence(&self) -> Option<&SequenceProbe> {
        self.found.sequence.as_deref()
    }

    /// Whether the file is a single image without audio.
    pub fn is_still(&self) -> bool {
        self.is_image_file() && self.source_frames() == 1
    }

    /// Number of source frames that are displayed, before any conversion of the frame rate.
    pub fn source_frames(&self) -> u64 {
        let own = self.frames_before_hold();
        self.found.source_frames.unwrap_or(own)
    }
}

/// The keyframes of a video, at which decoding can start.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = KeyPictures))]
pub struct Keyframes {
    pub count: u64,
    /// Largest distance from a keyframe to the next one, or to the end of the video, in frames.
    pub longest_gap: u64,
    /// Frame numbers of the keyframes, in order. If there are more than 512, only every n-th one is
    /// listed.
    pub frames: Vec<u32>,
}

impl Keyframes {
    /// Maximum number of listed keyframes: one every seven seconds for an hour.
    pub const LISTED_MAX: usize = 512;

    /// Summarises the keyframe numbers in `frames`, which can be in any order, for a video of
    /// `length` frames.
    pub fn of(mut frames: Vec<u32>, length: u64) -> Self {
        frames.sort_unstable();
        frames.dedup();
        let ends = frames.iter().skip(1).map(|frame| u64::from(*frame));
        let gaps = frames.iter().zip(ends.chain([length]));
        let longest = gaps.map(|(frame, end)| end.saturating_sub(u64::from(*frame)));
        let longest_gap = longest.max().unwrap_or(length);
        let count = frames.len() as u64;
        let step = frames.len().div_ceil(Self::LISTED_MAX).max(1);
        Self {
            count,
            longest_gap,
            frames: frames.into_iter().step_by(step).collect(),
        }
    }
}

/// Whether a video track can be published without re-encoding, and where it can be cut.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Web {
    /// Numbers of the frames at which a segment can begin, in order: IDR frames after which no
    /// frame refers to an earlier one. Some are left out if there are very many.
    pub entries: Vec<u32>,
    /// Bit rate of the video track in kbit/s; 0 if the track must be re-encoded.
    pub kbps: u32,
    /// Why the track must be re-encoded, as a clause such as `it is interlaced`; `null` if it can
    /// be copied, or if its format is never copied.
    pub refused: Option<String>,
}

/// The video track of a source file.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct VideoTrack {
    /// Short name of the codec, such as `h264`, `hevc`, `vp9`, `av1`, `mpeg2`, `prores`, `dnxhd` or
    /// `mjpeg`; `none` for an audio-only file.
    pub codec: String,
    /// Frame size as stored, before rotation and pixel aspect ratio are applied.
    pub coded: Resolution,
    /// Frame size as displayed: cropped and upright, with square pixels.
    pub display: Resolution,
    /// Pixel aspect ratio as width and height; both are 1 for square pixels.
    pub pixel_aspect: (u32, u32),
    /// Clockwise rotation in degrees that makes the frames upright: 0, 90, 180 or 270.
    pub rotation: u16,
    pub frame_rate: FrameRate,
    /// Whether the frame rate of the file is variable; the video is then converted to the constant
    /// `frame_rate`.
    pub variable_frame_rate: bool,
    /// Number of displayed frames, counted in the file and not computed from the duration. With a
    /// variable frame rate it is the number after conversion, and `found.pictures` is the number in
    /// the file.
    pub frames: u64,
    /// Time from the start of the first frame to the end of the last one, in nanoseconds.
    pub duration_ns: u64,
    /// Bits per sample: 8, 10 or 12.
    pub bit_depth: u8,
    /// Chroma subsampling: `4:2:0`, `4:2:2`, `4:4:4`, `rgb` or `gray`.
    pub chroma: String,
    /// `progressive`, `tff` (top field first) or `bff` (bottom field first).
    pub field_order: String,
    /// Colorimetry in GStreamer's notation, such as `bt709` or `bt2100-pq`; empty if unknown.
    pub colorimetry: String,
    /// Colorimetry as code points of ITU-T H.273.
    pub colour: Colour,
    /// The colour description with defaults filled in, and where it came from. Absent for audio and
    /// images, and if the file was analysed below format level 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[since(5)]
    pub resolved_colour: Option<ResolvedColour>,
    /// Whether the video is HDR, with a PQ or HLG transfer function.
    pub hdr: bool,
    /// Whether any part can be decoded from a keyframe shortly before it, so that several nodes can
    /// render the video together.
    pub random_access: bool,
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(value_type = Geometry))]
    #[since(3)]
    pub geometry: Geometry,
    /// How the alpha channel is stored. Frames with one are composited over black.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(value_type = Alpha))]
    #[since(3)]
    pub alpha: Alpha,
    /// Number of frames at the end that repeat the last one, because the audio is longer than the
    /// video. They are included in `frames`.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(value_type = u64))]
    #[since(3)]
    pub held_frames: u64,
    /// Where `field_order` came from. Absent for audio and images, and if the file was analysed below
    /// format level 6.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[since(6)]
    pub field_order_source: Option<FieldOrderSource>,
    /// Whether the stream is HEVC without dynamic metadata, a second layer or an orientation of its
    /// own. `false` if the file was analysed below format level 7.
    #[serde(skip)]
    #[since(7)]
    pub is_plain_hevc: bool,
}

/// How stored frames are displayed, in addition to their rotation and pixel aspect ratio. They are
/// cropped, then mirrored, then rotated.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ProbeGeometry))]
pub struct Geometry {
    pub crop: Crop,
    /// Whether frames are flipped horizontally.
    pub mirrored: bool,
    /// Whether the pixel aspect ratio is the one that the decoder reports, so that it can change in
    /// mid-stream.
    #[serde(skip)]
    pub has_stream_aspect: bool,
}

impl Geometry {
    /// Whether frames are neither cropped nor mirrored.
    pub fn is_identity(&self) -> bool {
        self.crop.is_empty() && !self.mirrored
    }
}

/// Pixels that are hidden at each edge of the stored frame.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ProbeCrop))]
pub struct Crop {
    pub left: u32,
    pub top: u32,
    pub right: u32,
    pub bottom: u32,
}

impl Crop {
    /// Whether no pixel is hidden.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The size of the visible part of a frame of `size`.
    pub const fn apply(self, size: Resolution) -> Resolution {
        Resolution {
            width: size
                .width
                .saturating_sub(self.left.saturating_add(self.right)),
            height: size
                .height
                .saturating_sub(self.top.saturating_add(self.bottom)),
        }
    }
}

/// The upright size of frames of size `visible` with square pixels. Their height is kept, and their
/// width is scaled.
pub fn display_size(visible: Resolution, (num, den): (u32, u32), rotation: u16) -> Resolution {
    let width = u64::from(visible.width) * u64::from(num) + u64::from(den) / 2;
    let width = u32::try_from(width / u64::from(den.max(1))).unwrap_or(visible.width);
    let (width, height) = match rotation {
        90 | 270 => (visible.height, width.max(1)),
        _ => (width.max(1), visible.height),
    };
    Resolution { width, height }
}

/// The kind of a video's alpha channel. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ProbeAlpha))]
#[serde(rename_all = "snake_case")]
pub enum Alpha {
    #[default]
    None,
    Straight,
    Premultiplied,
}

impl VideoTrack {
    /// The codec name of the placeholder video track of an audio-only file.
    pub const PLACEHOLDER_CODEC: &'static str = "none";

    /// Computes [`Self::display`] from the coded size, crop, pixel aspect ratio and rotation.
    pub fn display_size(&self) -> Resolution {
        let visible = self.geometry.crop.apply(self.coded);
        display_size(visible, self.pixel_aspect, self.rotation)
    }

    /// Creates the placeholder video track for `duration_ns` of audio. The duration is rounded up
    /// to a whole frame.
    pub fn plain(frame_rate: FrameRate, duration_ns: u64) -> Self {
        /// Rounding tolerance, shorter than one audio sample.
        const ROUNDING_NS: u64 = 1000;
        let size = |width, height| Resolution { width, height };
        let whole = frame_rate.ns_to_frame(duration_ns);
        let is_longer = duration_ns > frame_rate.frame_to_ns(whole) + ROUNDING_NS;
        let frames = (whole + u64::from(is_longer)).max(1);
        Self {
            codec: Self::PLACEHOLDER_CODEC.to_owned(),
            // Too small for any edit codec, so that no version of Reelmesh creates edit proxies of
            // it.
            coded: size(2, 2),
            // Small because it is encoded like any other video, but large enough for every decoder.
            display: size(160, 90),
            pixel_aspect: (1, 1),
            rotation: 0,
            frame_rate,
            variable_frame_rate: false,
            frames,
            duration_ns: frame_rate.frame_to_ns(frames),
            bit_depth: 8,
            chroma: "4:2:0".to_owned(),
            field_order: "progressive".to_owned(),
            colorimetry: "bt709".to_owned(),
            colour: Colour {
                primaries: 1,
                transfer: 1,
                matrix: 1,
                full_range: false,
            },
            hdr: false,
            random_access: true,
            geometry: Geometry::default(),
            alpha: Alpha::default(),
            held_frames: 0,
            resolved_colour: None,
            field_order_source: None,
            is_plain_hevc: false,
        }
    }
}

/// An audio track of a source file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ProbeAudioTrack))]
pub struct AudioTrack {
    /// Short name of the codec, such as `aac`, `opus`, `pcm`, `ac3` or `mp3`.
    pub codec: String,
    /// Number of channels.
    pub channels: u16,
    /// In hertz.
    pub sample_rate: u32,
    /// ISO 639 code; `null` if the file specifies no language.
    pub language: Option<String>,
    /// In nanoseconds.
    pub duration_ns: u64,
    /// Name of the track in the file, such as `Boom`; `null` if it has none.
    pub label: Option<String>,
    /// Channel layout: `mono`, `stereo`, `5.1`, `7.1`, or a list of channels such as `L R C`; empty
    /// if unknown.
    pub layout: String,
    /// Bits per uncompressed sample; 0 for codecs without a fixed sample size.
    pub sample_bits: u16,
    #[serde(skip)]
    #[since(4)]
    pub role: TrackRole,
}

/// A text subtitle track of a source file.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SubtitleTrack {
    /// Subtitle format, such as `ass`, `cea608`, `text`, `tx3g` or `webvtt`.
    pub codec: String,
    /// ISO 639 code; `null` if the file specifies no language.
    pub language: Option<String>,
    /// Name of the track in the file, such as `Director's comments`; `null` if it has none.
    pub label: Option<String>,
    /// Set for closed captions and for WebVTT in Matroska. Other tracks are found by their order.
    #[serde(skip)]
    #[since(5)]
    pub source: Option<SubtitleSource>,
}

/// Where a worker finds a subtitle track in its file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct SubtitleSource {
    /// The track ID in MOV, the track number in MXF, or the position among the subtitle tracks in
    /// Matroska.
    pub track: u32,
    /// The CEA-608 channel from 1 to 4; 0 for other formats.
    pub channel: u8,
}

/// Colorimetry as code points of ITU-T H.273; 0 if the file does not specify it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ProbeColour))]
pub struct Colour {
    pub primaries: u16,
    pub transfer: u16,
    pub matrix: u16,
    /// Whether samples use the full range, such as 0 to 255 with 8 bits, instead of the limited
    /// range of television.
    pub full_range: bool,
}

/// A start timecode and where it was found.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SourceTimecode {
    /// In the notation of SMPTE ST 12-1: `01:00:00:00`, or `01:00:00;00` with drop-frame counting.
    pub text: String,
    pub drop_frame: bool,
    /// Where it was found: `tmcd` (timecode track), `mxf` (MXF stream), `tag` (file metadata),
    /// `rtmd` (per-frame metadata of Sony cameras) or `bext` (an audio recorder's time reference).
    pub source: String,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_placeholder_track_is_as_long_as_the_audio() {
        let frames = |rate: (u32, u32), ns| {
            let rate = FrameRate::new(rate.0, rate.1).unwrap();
            VideoTrack::plain(rate, ns).frames
        };
        assert_eq!(frames((25, 1), 0), 1);
        assert_eq!(frames((25, 1), 2_000_000_000), 50);
        assert_eq!(frames((25, 1), 2_000_020_833), 51);
        assert_eq!(frames((30_000, 1001), 1_001_000_000), 30);
        assert_eq!(frames((24_000, 1001), 41_708_333), 1);
    }

    #[test]
    fn keyframes_are_counted_and_long_lists_are_thinned_out() {
        let of = |frames: &[u32], length| {
            let keys = Keyframes::of(frames.to_vec(), length);
            (keys.count, keys.longest_gap, keys.frames)
        };
        assert_eq!(of(&[24, 0, 12], 30), (3, 12, vec![0, 12, 24]));
        assert_eq!(of(&[0], 100), (1, 100, vec![0]));
        assert_eq!(of(&[], 9), (0, 9, vec![]));
        let all: Vec<u32> = (0..5000).collect();
        let keys = Keyframes::of(all, 5000);
        assert_eq!((keys.count, keys.longest_gap), (5000, 1));
        assert!(keys.frames.len() <= Keyframes::LISTED_MAX);
        assert_eq!(keys.frames[1] - keys.frames[0], 10);
    }
}
