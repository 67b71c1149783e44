//! Pure: presets of edit proxies: codec, size, LUT, burn-ins and slate.

mod codec;
mod lut_input;
pub mod overlays;
mod part;
pub mod template;

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::id::BlobHash;
use crate::media::Resolution;
use crate::media::probe::{Probe, VideoTrack};
use crate::media::timecode::Timecode;
use crate::subclip::Clock;

pub use codec::EditCodec;
pub use lut_input::LutInput;
pub use overlays::Overlays;
pub use part::LutPart;

/// Maximum length of a preset name in bytes.
pub const NAME_MAX_BYTES: usize = 40;
/// Maximum number of saved presets.
pub const PRESETS_MAX: usize = 64;
/// Height of the built-in presets in lines: half of Full HD.
pub const LINES_DEFAULT: u32 = 540;
/// Maximum height of a proxy in lines: that of 8K.
pub const LINES_MAX: u32 = 4320;
/// Minimum height of a proxy in lines.
pub const LINES_MIN: u32 = 64;
/// Maximum number of LUT grid points per axis.
pub const LUT_SIZE_MAX: u8 = 65;

/// Text burned into every frame.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BurnIn {
    /// Whether to show the timecode of the frame.
    pub timecode: bool,
    /// Whether to show the file name.
    pub name: bool,
}

/// Settings for edit proxies. Each proxy keeps a copy of the preset that it was made with.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Preset {
    /// 1 to 40 characters of `a-z`, `0-9` and `-`.
    pub name: String,
    /// Incremented with every saved change; 1 for built-in presets.
    pub version: u32,
    pub codec: EditCodec,
    /// Maximum length of the shorter side of a frame in pixels. The size of the original is divided
    /// by an integer if possible.
    pub lines: u32,
    /// Hash of the LUT that is applied to the video; `null` for none.
    pub lut: Option<BlobHash>,
    pub burn_in: BurnIn,
    /// Whether the video's colour transform is applied. Ignored if `lut` is set.
    #[serde(default)]
    #[since(2)]
    #[serde(rename = "look")]
    pub colour_transform: bool,
    /// Whether the video's synced audio is added as extra tracks.
    #[serde(default)]
    #[since(2)]
    #[serde(rename = "synced_sound")]
    pub synced_audio: bool,
    /// Text burn-ins, mask, logo and slate; `null` for none.
    #[serde(default)]
    #[since(3)]
    pub overlays: Option<Box<Overlays>>,
}

/// A three-dimensional colour lookup table (LUT): an output colour for each point of a grid of
/// input colours. Red varies fastest.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Lut {
    /// Display name.
    pub name: String,
    /// Number of grid points on each axis.
    pub size: u8,
    /// Red, green and blue for each point, 0 to 65535.
    pub table: Vec<u16>,
    #[serde(default)]
    #[since(7)]
    pub input: LutInput,
}

/// Why a preset or a LUT cannot be used, as a clause.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("its name must have 1 to {NAME_MAX_BYTES} characters, using only a-z, 0-9 and hyphens")]
    Name,
    #[error("its height must be between {LINES_MIN} and {LINES_MAX} pixels, not {0}")]
    Lines(u32),
    #[error("{codec} needs a frame size of at least {smallest}, but the source is {source_size}")]
    TooSmall {
        codec: EditCodec,
        smallest: Resolution,
        source_size: Resolution,
    },
    #[error("a LUT must have 2 to {LUT_SIZE_MAX} points per axis, but this one has {0}")]
    LutSize(u64),
    #[error("a {size}-point LUT must have {expected} values, but this one has {found}")]
    LutTable {
        size: u8,
        expected: usize,
        found: usize,
    },
    #[error("its name must be a single line of 1 to 100 characters")]
    LutName,
    #[error(transparent)]
    Overlays(#[from] overlays::Error),
}

impl Preset {
    /// Whether repeated frames are encoded separately, because each needs its own burned-in
    /// text or the codec is not intra-only. The node also sets it for a burned-in timecode at a
    /// variable frame rate.
    pub fn encodes_repeats(&self, video: &VideoTrack) -> bool {
        let has_held_frames = video.held_frames > 0;
        let counts_frames = self
            .overlays
            .as_ref()
            .is_some_and(|it| it.text.counts_frames());
        if self.codec.is_review() || counts_frames || self.subtitles().is_some() {
            has_held_frames || video.variable_frame_rate
        } else {
            self.burn_in.timecode && has_held_frames
        }
    }

    /// The settings of the subtitles, if they are burned in.
    pub fn subtitles(&self) -> Option<&overlays::SubtitleBurnIn> {
        self.overlays.as_ref()?.subtitles.as_ref()
    }

    /// The number of frames before the first frame of the video: 1 with a slate, otherwise 0.
    pub fn slate_frames(&self) -> u64 {
        u64::from(self.overlays.as_ref().is_some_and(|it| it.slate.is_some()))
    }

    /// The timecode of a proxy's first frame. With a slate it is one frame before the original's, so
    /// that all other frames keep their timecode. `None` if the rate is too high for timecodes.
    pub fn start_timecode(&self, probe: &Probe) -> Option<Timecode> {
        let start = Clock::of(probe)?.start();
        let day = u64::from(start.counting().frames_in_day());
        Some(start.plus(day - self.slate_frames()))
    }

    /// Whether its files are edit proxies, which NLEs can use in place of the original, frame for
    /// frame. A master is too large to be taken for one.
    pub fn is_for_editing(&self) -> bool {
        !self.codec.is_review() && !self.codec.is_master() && self.slate_frames() == 0
    }

    /// The hash of the logo's PNG file, if there is a logo.
    pub fn logo_image(&self) -> Option<BlobHash> {
        self.overlays.as_ref()?.logo_image()
    }

    fn plain(name: &str, codec: EditCodec) -> Self {
        Self {
            name: name.to_owned(),
            version: 1,
            codec,
            lines: codec.default_lines(),
            lut: None,
            burn_in: BurnIn::default(),
            colour_transform: false,
            synced_audio: false,
            overlays: None,
        }
    }

    /// The built-in presets for edit proxies. Their names are reserved.
    pub fn built_in() -> Vec<Self> {
        vec![
            Self::plain("dnxhr-lb", EditCodec::DnxhrLb),
            Self::plain("h264-intra", EditCodec::H264Intra),
            Self::plain("prores-lt", EditCodec::ProresLt),
            Self::plain("prores-proxy", EditCodec::ProresProxy),
        ]
    }

    /// The built-in presets for review files, from format level 3. Clusters may already use their
    /// names, so a saved preset takes precedence.
    pub fn built_in_review() -> [Self; 2] {
        let preset = |name, overlays| Self {
            lines: 1080,
            colour_transform: true,
            synced_audio: true,
            overlays,
            ..Self::plain(name, EditCodec::H264)
        };
        [
            preset("h264", None),
            preset("review", Some(Box::new(Overlays::review()))),
        ]
    }

    /// The built-in presets with master codecs, from format level 6. A saved preset of the same name
    /// takes precedence.
    pub fn built_in_master() -> impl Iterator<Item = Self> {
        let codecs = EditCodec::ALL.into_iter();
        codecs.filter(|codec| codec.is_master()).map(Self::master)
    }

    /// The built-in preset that encodes a master codec at the source's size.
    pub fn master(codec: EditCodec) -> Self {
        Self::plain(&codec.as_str().replace('_', "-"), codec)
    }

    /// Whether its files need the permission to download originals, because they can replace one.
    pub const fn counts_as_original(&self) -> bool {
        self.codec.is_master()
    }

    /// Whether subclips and pulls can use the preset. Overlays describe a whole video.
    pub fn is_for_ranges(&self) -> bool {
        !self.codec.is_review() && self.overlays.is_none()
    }

    /// Checks that all settings are within their bounds.
    ///
    /// # Errors
    /// The first setting that is out of bounds.
    pub fn check(&self) -> Result<(), Error> {
        let plain = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-');
        let length = self.name.len();
        if length == 0 || length > NAME_MAX_BYTES || !self.name.bytes().all(plain) {
            return Err(Error::Name);
        }
        if !(LINES_MIN..=LINES_MAX).contains(&self.lines) {
            return Err(Error::Lines(self.lines));
        }
        Ok(self.overlays.as_deref().map_or(Ok(()), Overlays::check)?)
    }

    /// Whether the settings are equal, ignoring the version.
    pub fn is_like(&self, other: &Self) -> bool {
        Self {
            version: 0,
            ..self.clone()
        } == Self {
            version: 0,
            ..other.clone()
        }
    }

    /// Whether it can be encoded from the frames that a ladder decodes. Masters and review files have
    /// decoders of their own, and take far longer to encode than to decode.
    pub const fn can_share_decode(&self) -> bool {
        !self.codec.is_master() && !self.codec.is_review()
    }

    /// The frame size of a proxy of `video`: the original's coded size divided by the smallest
    /// integer that meets the line limit. If no integer divides it exactly, returns the nearest
    /// even size. A review file has the displayed size, reduced to the line limit. A master codec
    /// keeps an odd size that meets the limit.
    ///
    /// # Errors
    /// The original is too small for the codec.
    pub fn size(&self, video: &VideoTrack) -> Result<Resolution, Error> {
        /// The largest divisor of the frame size. It scales 8K down to 270 lines.
        const DIVISOR_MAX: u32 = 16;
        let coded = video.coded;
        let smallest = self.codec.smallest();
        let fits =
            |size: Resolution| size.width >= smallest.width && size.height >= smallest.height;
        if !fits(coded.even()) {
            return Err(Error::TooSmall {
                codec: self.codec,
                smallest,
                source_size: coded,
            });
        }
        if self.codec.is_review() {
            return Ok(self.review_size(video.display));
        }
        // Master codecs allow odd sizes, except for fields of different heights.
        let has_whole_fields = video.field_order == "progressive" || coded.height.is_multiple_of(2);
        if self.codec.is_master() && has_whole_fields && coded.width.min(coded.height) <= self.lines
        {
            return Ok(coded);
        }
        // In 4:2:0, pairs of lines share their chroma samples. In interlaced video, this applies to
        // each field separately.
        let lines_step = match (self.codec, video.field_order.as_str()) {
            (EditCodec::H264Intra, order) if order != "progressive" => 4,
            _ => 2,
        };
        let divided = |divisor: u32| Resolution {
            width: coded.width / divisor,
            height: coded.height / divisor,
        };
        let is_exact = |divisor: &u32| {
            let size = divided(*divisor);
            coded.width.is_multiple_of(*divisor)
                && coded.height.is_multiple_of(*divisor)
                && size.width.is_multiple_of(2)
                && size.height.is_multiple_of(lines_step)
        };
        let usable = || (1..=DIVISOR_MAX).filter(|divisor| fits(divided(*divisor).even()));
        let lines = |divisor: u32| divided(divisor).width.min(divided(divisor).height);
        let few = |divisor: &u32| lines(*divisor) <= self.lines;
        let exact = usable().filter(few).find(is_exact);
        // If no exact divisor meets the line limit, prefer a larger size that divides the original
        // exactly, up to twice the limit.
        let exact = exact.or_else(|| usable().rfind(is_exact));
        if let Some(divisor) = exact.filter(|divisor| lines(*divisor) <= self.lines * 2) {
            return Ok(divided(divisor));
        }
        let divisor = usable()
            .find(few)
            .or_else(|| usable().next_back())
            .unwrap_or(1);
        let nearest = |side: u32, step: u32| {
            let whole = divisor * step;
            ((side + whole / 2) / whole).max(1) * step
        };
        Ok(Resolution {
            width: nearest(coded.width, 2),
            height: nearest(coded.height, lines_step),
        })
    }

    fn review_size(&self, display: Resolution) -> Resolution {
        let shorter = u64::from(display.width.min(display.height));
        let lines = u64::from(self.lines & !1);
        if shorter <= lines {
            return display.even();
        }
        let nearest_even = |side: u32| {
            let pairs = (u64::from(side) * lines + shorter) / (2 * shorter);
            u32::try_from(2 * pairs).unwrap_or(side)
        };
        Resolution {
            width: nearest_even(display.width),
            height: nearest_even(display.height),
        }
    }
}

impl Lut {
    /// The hash by which the LUT is identified.
    pub fn hash(&self) -> BlobHash {
        let numbers = self.table.iter().flat_map(|number| number.to_be_bytes());
        // A name has no control characters, so it can't be mistaken for an input.
        let input = match self.input {
            LutInput::Levels => String::new(),
            LutInput::Range(first, last) => format!("\n{first} {last}"),
            LutInput::CodeValues => "\ncodes".to_owned(),
        };
        let bytes: Vec<u8> = [self.size]
            .into_iter()
            .chain(numbers)
            .chain(self.name.bytes())
            .chain(input.bytes())
            .collect();
        BlobHash::of(&bytes)
    }

    /// The LUT that changes nothing. Workers apply a grade in the same step as a LUT.
    pub fn identity() -> Self {
        let corner = |corner: u16| [0, 1, 2].map(|axis| ((corner >> axis) & 1) * u16::MAX);
        Self {
            name: "identity".to_owned(),
            size: 2,
            table: (0..8).flat_map(corner).collect(),
            input: LutInput::Levels,
        }
    }

    /// Whether it converts colours, which [`Self::identity`] doesn't.
    pub fn converts(&self) -> bool {
        self.input != LutInput::Levels || self.table != Self::identity().table
    }

    /// Checks that the table matches the size.
    ///
    /// # Errors
    /// The table has too few or too many numbers.
    pub fn check(&self) -> Result<(), Error> {
        if !(2..=LUT_SIZE_MAX).contains(&self.size) {
            return Err(Error::LutSize(self.size.into()));
        }
        let expected = numbers(self.size);
        if self.table.len() != expected {
            return Err(Error::LutTable {
                size: self.size,
                expected,
                found: self.table.len(),
            });
        }
        check_lut_name(&self.name)
    }
}

/// The number of values in the table of a LUT with `size` points per axis.
fn numbers(size: u8) -> usize {
    usize::from(size).pow(3) * 3
}

fn check_lut_name(name: &str) -> Result<(), Error> {
    let chars = name.chars().count();
    if chars == 0 || chars > 100 || name.chars().any(char::is_control) {
        return Err(Error::LutName);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::media::FrameRate;
    use crate::media::probe::{Alpha, Colour, Geometry};

    fn video(width: u32, height: u32, field_order: &str) -> VideoTrack {
        let size = Resolution { width, height };
        VideoTrack {
            codec: "h264".to_owned(),
            coded: size,
            display: size,
            pixel_aspect: (1, 1),
            rotation: 0,
            frame_rate: FrameRate::new(25, 1).unwrap(),
            variable_frame_rate: false,
            frames: 1,
            duration_ns: 1,
            bit_depth: 8,
            chroma: "4:2:0".to_owned(),
            field_order: field_order.to_owned(),
            colorimetry: String::new(),
            colour: Colour::default(),
            hdr: false,
            geometry: Geometry::default(),
            alpha: Alpha::default(),
            held_frames: 0,
            resolved_colour: None,
            field_order_source: None,
            is_plain_hevc: false,
            random_access: false,
        }
    }

    #[test]
    fn a_proxy_size_divides_its_original_if_possible() {
        let presets = Preset::built_in();
        let of = |name: &str, (width, height), order| {
            let preset = presets.iter().find(|preset| preset.name == name).unwrap();
            let size = preset.size(&video(width, height, order));
            size.map(|size| (size.width, size.height)).ok()
        };
        for (source, size) in [
            ((1920, 1080), (960, 540)),
            ((3840, 2160), (960, 540)),
            ((7680, 4320), (960, 540)),
            ((1440, 1080), (720, 540)),
            ((1280, 720), (640, 360)),
            ((720, 576), (360, 288)),
            ((320, 180), (320, 180)),
            ((1080, 1920), (540, 960)),
            // A quarter of the height would be 429 lines, which is odd and cannot be encoded, so
            // the size is halved instead.
            ((4096, 1716), (2048, 858)),
        ] {
            let found = of("prores-proxy", source, "progressive");
            assert_eq!(found, Some(size), "{source:?}");
        }
        // Both dimensions have only large prime factors.
        assert_eq!(
            of("prores-lt", (1919, 1079), "progressive"),
            Some((960, 540))
        );
        assert_eq!(of("h264-intra", (1920, 1080), "tff"), Some((960, 540)));
        assert_eq!(of("h264-intra", (720, 486), "bff"), Some((720, 488)));
        assert_eq!(of("dnxhr-lb", (320, 180), "progressive"), Some((320, 180)));
        assert_eq!(of("dnxhr-lb", (160, 90), "progressive"), None);
        assert_eq!(of("prores-lt", (1, 1), "progressive"), None);
    }

    #[test]
    fn a_review_file_has_the_displayed_shape() {
        let [preset, _] = Preset::built_in_review();
        for ((width, height), expected) in [
            ((4096, 1716), "2578x1080"),
            ((2160, 3840), "1080x1920"),
            ((1024, 576), "1024x576"),
            ((641, 361), "640x360"),
        ] {
            let mut video = video(720, 576, "tff");
            video.display = Resolution { width, height };
            assert_eq!(preset.size(&video).unwrap().to_string(), expected);
        }
    }

    #[test]
    fn names_and_lines_are_limited_and_built_in_presets_are_valid() {
        for preset in [Preset::built_in(), Preset::built_in_review().into()].concat() {
            assert_eq!(preset.check(), Ok(()));
            let name = |name: &str| Preset {
                name: name.to_owned(),
                ..preset.clone()
            };
            for bad in ["", "A", "a/b", "ü", &"a".repeat(41)] {
                assert_eq!(name(bad).check(), Err(Error::Name));
            }
            let lines = Preset {
                lines: 63,
                ..preset
            };
            assert_eq!(lines.check(), Err(Error::Lines(63)));
        }
    }

    #[test]
    fn a_lut_table_must_match_its_size() {
        let mut lut = Lut {
            input: LutInput::Levels,
            name: "day".to_owned(),
            size: 2,
            table: vec![0; 24],
        };
        assert_eq!(lut.check(), Ok(()));
        lut.table.pop();
        assert!(lut.check().is_err());
        lut.size = 66;
        assert_eq!(lut.check(), Err(Error::LutSize(66)));
    }
}
