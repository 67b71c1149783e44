//! Pure: manifests, which list the files that a unit of work produced.
//!
//! A manifest is stored next to its files, first on the node that rendered them and then in the
//! origin. The catalogue holds only its totals. Playlists are generated from manifests alone.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::id::BlobHash;
use crate::media::fallback::RenderPath;
use crate::media::probe::Probe;
use crate::media::{FrameRange, FrameRate, Resolution};

/// One file. `name` is relative to the folder of the generation, with parts joined by `/`, each
/// part `[a-z0-9._-]+`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Object {
    pub name: String,
    pub size_bytes: u64,
    pub blake3: BlobHash,
}

/// A CMAF segment (ISO/IEC 23000-19, 7.3.2.3), which starts with an IDR frame and is playable with
/// the init segment alone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Segment {
    pub object: Object,
    /// Duration in ticks of the track's timescale.
    pub duration: u64,
    /// Number of video or AAC frames.
    pub frames: u32,
    /// Keyframes in order of presentation; empty for audio.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub keys: Vec<KeyframeRange>,
}

/// Byte range in a segment that holds a keyframe: the header of its fragment and the frame itself,
/// decodable with the init segment alone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyframeRange {
    pub offset: u64,
    pub size_bytes: u64,
    /// The keyframe's presentation time, in ticks from the start of the segment.
    pub at: u64,
}

/// Type of a track, for the multivariant playlist.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "kind")]
pub enum TrackKind {
    Video {
        resolution: Resolution,
        frame_rate: FrameRate,
    },
    Audio {
        channels: u16,
        sample_rate: u32,
        language: Option<String>,
        /// Display name. If `None`, the language or track number is shown.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        label: Option<String>,
    },
}

/// The part of a rendition that one unit contains.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Track {
    /// Name of the rendition, such as `1080p` or `audio`; also the name of its folder.
    pub name: String,
    pub kind: TrackKind,
    /// Codec string as in RFC 6381, such as `avc1.640028` or `mp4a.40.2`.
    pub codec: String,
    /// Ticks per second of all times in this track.
    pub timescale: u32,
    pub init: Object,
    /// The segments in presentation order, without gaps.
    pub segments: Vec<Segment>,
}

impl Track {
    /// The number of frames at `rate` that last `ticks` of this track, rounded to the nearest.
    pub fn frames_in(&self, ticks: u64, rate: FrameRate) -> u64 {
        let divisor = u128::from(self.timescale.max(1)) * u128::from(rate.den());
        let frames = (u128::from(ticks) * u128::from(rate.num()) + divisor / 2) / divisor;
        u64::try_from(frames).unwrap_or(u64::MAX)
    }

    pub fn frames(&self) -> u64 {
        self.segments.iter().map(|s| u64::from(s.frames)).sum()
    }

    /// Returns the total duration, in ticks of [`Track::timescale`].
    pub fn duration(&self) -> u64 {
        self.segments.iter().map(|s| s.duration).sum()
    }

    /// Bytes of all segments, without the init segment.
    pub fn size_bytes(&self) -> u64 {
        self.segments.iter().map(|s| s.object.size_bytes).sum()
    }
}

/// One still image.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Still {
    pub resolution: Resolution,
    /// The requested width: 320, 640 or 1280. The image is smaller if the source is.
    pub width_class: u32,
    pub object: Object,
}

/// An edit proxy, and the result of reading it back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proxy {
    pub object: Object,
    /// The probe result of the proxy file.
    pub facts: Probe,
    /// Number of frames decoded from it.
    pub decoded: u64,
    /// Number of frames that match the corresponding source frames.
    pub alike: u64,
    /// For a source with a variable frame rate: the source frame shown by each frame.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub frame_map: Option<Vec<u32>>,
}

/// The encoded video of a piece of a file, or the file's audio. Only the join reads it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FilePiece {
    /// The hash of the file's specification. A join uses only the pieces that have its own.
    pub fingerprint: BlobHash,
    /// Describes the samples, as JSON.
    pub index: Object,
    /// The samples: one file for video, and one for each audio track.
    pub samples: Vec<Object>,
}

/// One thumbnail of a sprite sheet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cell {
    /// The source frame shown.
    pub frame: u64,
    /// Presentation time of that frame, in nanoseconds from the first.
    pub at_ns: u64,
}

/// A sprite sheet: thumbnails in one image, row by row.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sheet {
    pub object: Object,
    /// Size of one thumbnail.
    pub cell: Resolution,
    /// Thumbnails per row.
    pub columns: u32,
    /// The thumbnails, in presentation order.
    pub cells: Vec<Cell>,
}

impl Sheet {
    /// Size of the whole image: complete rows, the last one padded with black.
    pub fn resolution(&self) -> Resolution {
        let count = u32::try_from(self.cells.len()).unwrap_or(u32::MAX);
        let rows = count.div_ceil(self.columns.max(1));
        Resolution {
            width: self.cell.width.saturating_mul(self.columns),
            height: self.cell.height.saturating_mul(rows),
        }
    }

    /// Position of thumbnail `index`: its upper left corner in the image.
    pub fn position(&self, index: u32) -> (u32, u32) {
        let columns = self.columns.max(1);
        (
            (index % columns).saturating_mul(self.cell.width),
            (index / columns).saturating_mul(self.cell.height),
        )
    }
}

/// One zoom level of [`Peaks`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeakLevel {
    /// Samples per bucket; the last bucket may have fewer.
    pub samples_per_bucket: u32,
    pub buckets: u32,
    /// Byte offset of the level in the file.
    pub offset: u64,
}

/// The waveform of one audio track: the lowest and highest sample of each bucket and channel.
///
/// The file contains one data block of BBC's `audiowaveform` (version 2, 8 bits) per level,
/// coarsest first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Peaks {
    pub object: Object,
    /// Name of the audio track.
    pub track: String,
    pub sample_rate: u32,
    pub channels: u16,
    /// The zoom levels, coarsest first.
    pub levels: Vec<PeakLevel>,
}

/// A WebVTT file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TextSegment {
    pub object: Object,
    /// In milliseconds.
    pub duration_ms: u64,
}

/// One subtitle track for the whole video.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subtitles {
    /// Name of the track, such as `text-0`; also the name of its folder.
    pub name: String,
    /// ISO 639 code, if the source names one.
    pub language: Option<String>,
    /// Name of the track in the source.
    pub label: Option<String>,
    /// The segments in order, without gaps.
    pub segments: Vec<TextSegment>,
}

/// A decoded frame at the start or the end of a piece.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeamFrame {
    /// Its number in the source, before any conversion of the frame rate.
    pub frame: u64,
    /// The brightness of each cell of a grid over the frame.
    pub cells: Vec<u8>,
}

/// All files that one job produced for one generation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The source frames covered by the video tracks, the subclip or the edit proxy; `None` for
    /// audio and stills.
    pub frames: Option<FrameRange>,
    /// For a source with a variable frame rate: the source frame shown by each frame of the video
    /// tracks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub frame_map: Option<Vec<u32>>,
    pub tracks: Vec<Track>,
    pub stills: Vec<Still>,
    /// The file of a subclip, or the PCM of a piece of a string-out.
    #[serde(rename = "clip", default, skip_serializing_if = "Option::is_none")]
    pub subclip: Option<Object>,
    /// How the video in `subclip` was made.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub method: Option<crate::subclip::Method>,
    /// Set for a pulled file that refers to its original. `subclip` then has only its other bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub layout: Option<crate::media::pull::Layout>,
    /// The bytes of a copy that have the source's metadata, in ascending order. Guests get `free`
    /// and zeros instead, so a range in the index starts at the type of its box.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub private: Vec<Range<u64>>,
    /// The source's metadata and tracks that a copy couldn't keep, such as `the chapters`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost_metadata: Vec<String>,
    /// An edit proxy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proxy: Option<Proxy>,
    /// Closed captions found in the video tracks, by track name, with `INSTREAM-ID` values such as
    /// `CC1` and `SERVICE1`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub captions: BTreeMap<String, Vec<String>>,
    /// Thumbnails of the frames in the video tracks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sheets: Vec<Sheet>,
    /// One waveform per audio track, in the last audio piece. If earlier pieces have
    /// [`Self::partial_peaks`], it covers only this piece.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub peaks: Vec<Peaks>,
    /// The waveforms of an independent audio piece that is not the last.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub partial_peaks: Vec<Peaks>,
    /// The complete output of the demuxer as JSON; part of the stills.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub raw_probe: Option<Object>,
    /// The subtitle tracks, in the same order as in the source.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub subtitles: Vec<Subtitles>,
    /// The frames of an image sequence that could not be shown.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub bad_frames: Vec<crate::sequence::BadFrame>,
    /// The frames that were repeated or concealed because the source is damaged, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub damage: Vec<FrameRange>,
    /// The frames that the neighbouring pieces decode too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub seams: Vec<SeamFrame>,
    /// The path of a subclip or an edit proxy, if it is not the fastest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<RenderPath>,
    /// Recognised speech: a [`crate::transcript::speech::RecognisedPiece`] as JSON.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub words: Option<Object>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub piece: Option<FilePiece>,
}

impl Manifest {
    /// File name of a manifest, in the unit's folder.
    pub const FILE_NAME: &'static str = "manifest.json";

    /// All files listed in the manifest, init segments before segments.
    pub fn objects(&self) -> impl Iterator<Item = &Object> {
        let inits = self.tracks.iter().map(|track| &track.init);
        let segments = self
            .tracks
            .iter()
            .flat_map(|track| track.segments.iter().map(|segment| &segment.object));
        let stills = self.stills.iter().map(|still| &still.object);
        let proxy = self.proxy.iter().map(|proxy| &proxy.object);
        let sheets = self.sheets.iter().map(|sheet| &sheet.object);
        let peaks = self.all_peaks().map(|peaks| &peaks.object);
        let texts = self.subtitles.iter().flat_map(|track| &track.segments);
        let pieces = self.piece.iter();
        let pieces = pieces.flat_map(|piece| piece.samples.iter().chain([&piece.index]));
        inits
            .chain(segments)
            .chain(stills)
            .chain(&self.subclip)
            .chain(sheets)
            .chain(peaks)
            .chain(proxy)
            .chain(&self.raw_probe)
            .chain(&self.words)
            .chain(pieces)
            .chain(texts.map(|segment| &segment.object))
    }

    /// All waveform files, whole or partial.
    pub fn all_peaks(&self) -> impl Iterator<Item = &Peaks> {
        self.peaks.iter().chain(&self.partial_peaks)
    }

    pub fn size_bytes(&self) -> u64 {
        self.objects().map(|object| object.size_bytes).sum()
    }
}
