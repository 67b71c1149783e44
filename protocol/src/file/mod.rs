//! Pure: the specification of a rendered file: a source, a frame range, and a copy or a preset, with
//! every input resolved.
//!
//! Equal specifications give equal files, so a specification has nothing that leaves the file
//! unchanged, such as the name of a preset or the grade of a copy.

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::grade::Cdl;
use crate::id::{BlobHash, GenerationId, VideoId};
use crate::media::FrameRange;
use crate::media::audio_roles::AudioSource;
use crate::media::fallback::RenderPath;
use crate::media::probe::Colour;
use crate::preset::Preset;
use crate::preset::template::Values;
use crate::subclip::Mode;

/// Everything that decides the content of a subclip's file, a proxy or a pulled file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Spec {
    pub video: VideoId,
    pub frames: FrameRange,
    pub output: Output,
    /// Whether it is a proxy, which has all frames of its video.
    pub is_proxy: bool,
    /// Whether it gets the source's metadata, and a reel from `name` if the source has none.
    pub keeps_metadata: bool,
    pub source: Source,
    pub audio: Audio,
    /// The video's file name, if it is burned in or becomes the reel.
    pub name: Option<String>,
    pub lut: Option<LutSource>,
    /// Applied before `lut`, or on its own.
    pub grade: Option<Cdl>,
    /// The values of the preset's placeholders, except those that come from the probe result.
    pub values: Values,
    /// The revision of the transcript that is burned in.
    pub transcript: Option<BlobHash>,
}

/// How the video of a file is made. Append only.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[repr(u8)]
pub enum Output {
    /// H.264 at the source's size and bit rate, as in [`Mode::Encode`].
    #[default]
    H264 = 0,
    Copy(CopyMode) = 1,
    /// Encoded with a preset that has neither a name nor a version.
    Preset(Box<Preset>) = 2,
}

/// What a copy does with the frames between its in point and the next keyframe. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[repr(u8)]
pub enum CopyMode {
    /// Copies their whole GOP, and hides the extra frames with an edit list.
    Instant = 0,
    /// Encodes them to match the others. If it can't, it encodes the whole file as H.264.
    Smart = 1,
    /// Like `Smart`, but falls back to a codec with the source's bit depth, chroma, alpha and fields.
    Original = 2,
    /// Copies whole GOPs and hides nothing, so the file can have more frames than its range.
    Gops = 3,
}

/// The media of a file, and the parts of its probe result that can change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Source {
    /// The original or its camera proxy, followed by the parts of a spanned recording. The frames
    /// behind an ID never change, whereas an in-place file's hash changes with any metadata edit.
    pub files: Vec<VideoId>,
    /// The hashes of `files`, only for [`CopyMode::Gops`], which stands in for the originals.
    pub originals: Vec<BlobHash>,
    /// For an image sequence, a generation that shows these frames.
    pub shown_by: Option<GenerationId>,
    pub timecode: Option<String>,
    pub reel: Option<String>,
    pub colour: Colour,
    pub gamma: Option<u32>,
    pub field_order: String,
    pub render_path: RenderPath,
}

/// The audio of a file, where it isn't simply that of its source.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Audio {
    /// The synced recording and its further files; empty without one.
    pub recording: Vec<VideoId>,
    /// The recording's offset from the first frame of the video.
    pub start_ns: i64,
    /// The tracks that a user has chosen for the mix of a review file.
    pub tracks: Vec<AudioSource>,
}

/// Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum LutSource {
    Uploaded(BlobHash) = 0,
    /// The built-in transform for a log curve, such as `s-log3`.
    Curve(String) = 1,
}

/// Why a file is outdated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Change {
    /// The media, or how it is decoded.
    Source,
    /// The timecode or the reel.
    Timecode,
    Name,
    Lut,
    Grade,
    Audio,
    /// A value in a burn-in or on the slate.
    Fields,
    Subtitles,
    /// An earlier release rendered it, wrongly or from inputs that it didn't record.
    EarlierRelease,
}

impl Spec {
    /// The hash that identifies the file. It follows the layout of the record, so it is never stored.
    ///
    /// # Panics
    /// Never, because plain data always encodes.
    pub fn hash(&self) -> BlobHash {
        let bytes = bincode::encode_to_vec(self, bincode::config::standard());
        BlobHash::of(&bytes.expect("plain data always encodes"))
    }

    /// What the pieces of the file must have in common. A sequence can get a new generation between two
    /// pieces, and the file then continues if its frames are the same.
    pub fn fingerprint(&self) -> BlobHash {
        let mut spec = self.clone();
        spec.source.shown_by = None;
        spec.hash()
    }

    pub fn preset(&self) -> Option<&Preset> {
        self.output.preset()
    }

    /// The inputs in which `other` differs. Empty exactly if the two are equal.
    pub fn changes(&self, other: &Self) -> Vec<Change> {
        let mut rest = self.clone();
        let source = &other.source;
        let inputs = [
            (
                Change::Timecode,
                take(&mut rest.source.timecode, &source.timecode)
                    | take(&mut rest.source.reel, &source.reel),
            ),
            (Change::Name, take(&mut rest.name, &other.name)),
            (Change::Lut, take(&mut rest.lut, &other.lut)),
            (Change::Grade, take(&mut rest.grade, &other.grade)),
            (Change::Audio, take(&mut rest.audio, &other.audio)),
            (Change::Fields, take(&mut rest.values, &other.values)),
            (
                Change::Subtitles,
                take(&mut rest.transcript, &other.transcript),
            ),
        ];

        // Any other field, including a future one, counts as the source.
        std::iter::once((Change::Source, rest != *other))
            .chain(inputs)
            .filter_map(|(change, differs)| differs.then_some(change))
            .collect()
    }
}

impl Output {
    pub fn of_mode(mode: Mode) -> Self {
        match mode {
            Mode::Smart => Self::Copy(CopyMode::Smart),
            Mode::Instant => Self::Copy(CopyMode::Instant),
            Mode::Encode => Self::H264,
        }
    }

    pub fn of_preset(preset: &Preset) -> Self {
        Self::Preset(Box::new(Preset {
            name: String::new(),
            version: 0,
            ..preset.clone()
        }))
    }

    pub fn preset(&self) -> Option<&Preset> {
        match self {
            Self::Preset(preset) => Some(preset),
            Self::H264 | Self::Copy(_) => None,
        }
    }

    /// Whether the file gets a synced recording. A timeline conforms to a pulled copy only if that has
    /// the original's audio tracks.
    pub fn takes_synced_audio(&self) -> bool {
        match self {
            Self::Preset(preset) => preset.synced_audio,
            Self::Copy(mode) => *mode != CopyMode::Gops,
            Self::H264 => true,
        }
    }
}

/// Sets `own` to `other`, and returns whether that changed it.
fn take<T: Clone + PartialEq>(own: &mut T, other: &T) -> bool {
    std::mem::replace(own, other.clone()) != *other
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(edit: fn(&mut Spec), expected: &[Change]) {
        let (old, mut new) = (Spec::default(), Spec::default());
        edit(&mut new);

        assert_eq!(old.changes(&new), expected);
        assert_eq!(old.hash() == new.hash(), expected.is_empty());
    }

    #[test]
    fn pieces_still_match_after_their_sequence_has_grown() {
        let (old, mut new) = (Spec::default(), Spec::default());
        new.source.shown_by = Some(GenerationId::default());
        assert_eq!(old.fingerprint(), new.fingerprint());

        new.frames.end = 1;
        assert_ne!(old.fingerprint(), new.fingerprint());
    }

    #[test]
    fn each_difference_is_named_and_changes_the_hash() {
        check(|_| {}, &[]);
        check(|spec| spec.frames.end = 1, &[Change::Source]);
        check(|spec| spec.source.gamma = Some(1), &[Change::Source]);
        check(|spec| spec.audio.start_ns = 1, &[Change::Audio]);
        check(
            |spec| {
                spec.source.reel = Some("A001".to_owned());
                spec.lut = Some(LutSource::Curve("s-log3".to_owned()));
            },
            &[Change::Timecode, Change::Lut],
        );
    }
}
