//! Pure: determines the colorimetry of a source.
//!
//! The probe calls [`resolve`] once. Ladders, stills, edit proxies and subclips all get their input
//! colour space from its stored result, so workers of different versions agree.
//!
//! Code points are those of ITU-T H.273. GStreamer writes them as
//! `range:matrix:transfer:primaries`, with its own numbering. A decoder only reports the values
//! signalled in the stream, which are often missing. Without a matrix, `videoconvert` would not
//! convert at all.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use container::image_metadata::ColourTags;
use protocol::media::Resolution;
use protocol::media::colour::{ColourSource, ResolvedColour};
use protocol::media::probe::{Colour as Codes, VideoTrack};
use protocol::preset::Lut;

use crate::base::pipeline::Pipeline;
use crate::write::cmaf::Colour;

/// Maps H.273 code points to GStreamer's numbering.
const PRIMARIES: [(u16, u16); 11] = [
    (1, 1),
    (4, 2),
    (5, 3),
    (6, 4),
    (7, 5),
    (8, 6),
    (9, 7),
    (10, 9),
    (11, 10),
    (12, 11),
    (22, 12),
];
const TRANSFERS: [(u16, u16); 14] = [
    (1, 5),
    (4, 4),
    (5, 8),
    (6, 16),
    (7, 6),
    (8, 1),
    (9, 9),
    (10, 10),
    (11, 5),
    (13, 7),
    (14, 13),
    (15, 11),
    (16, 14),
    (18, 15),
];
const MATRICES: [(u16, u16); 7] = [(1, 3), (4, 2), (5, 4), (6, 4), (7, 5), (9, 6), (10, 6)];

/// Transfer functions of HDR (ITU-T H.273, table 3).
const PQ: u16 = 16;
const HLG: u16 = 18;

/// Defaults that players assume for untagged files: BT.709 for HD (wider than 1279 or taller than
/// 576 pixels), and BT.601 otherwise.
pub(crate) const HD: Codes = codes(1, 1, 1);
const SD: Codes = codes(6, 6, 6);
const PAL: Codes = codes(5, 6, 6);
const HD_WIDTH: u32 = 1280;
const SD_HEIGHT_MAX: u32 = 576;

fn is_hd(size: Resolution) -> bool {
    size.width >= HD_WIDTH || size.height > SD_HEIGHT_MAX
}

const fn codes(primaries: u16, transfer: u16, matrix: u16) -> Codes {
    Codes {
        primaries,
        transfer,
        matrix,
        full_range: false,
    }
}

/// Everything that a file states about the colour of its video.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Signals {
    pub(crate) container: ColourTags,
    pub(crate) bitstream: ColourTags,
    /// From an alternative transfer characteristics SEI message.
    pub(crate) preferred_transfer: Option<u16>,
    pub(crate) is_mxf: bool,
}

/// Sets the colour description of `video`, whose format and crop are known. Each value comes from
/// the first header that states it, or else from the visible size.
pub(crate) fn resolve(video: &mut VideoTrack, signals: Signals) -> ResolvedColour {
    let mut headers = [
        (signals.container, ColourSource::Container),
        (signals.bitstream, ColourSource::Bitstream),
    ];
    // Other containers override the stream, but an MXF descriptor only repeats it. A DNxHD header
    // says BT.709 by default.
    if signals.is_mxf && video.codec != "dnxhd" {
        headers.reverse();
    }
    let first = |part: fn(&ColourTags) -> Option<u16>| {
        headers
            .iter()
            .find_map(|(tags, source)| Some((part(tags)?, *source)))
            .unwrap_or_default()
    };

    let (primaries, primaries_source) = first(|tags| tags.primaries);
    // The two code points of BT.601 mean the same matrix.
    let (matrix, matrix_source) = match first(|tags| tags.matrix) {
        (5, source) => (6, source),
        stated => stated,
    };
    let (transfer, transfer_source) =
        match (first(|tags| tags.transfer), signals.preferred_transfer) {
            // The SEI replaces the SDR curve that the headers state for older displays.
            ((0 | 1 | 6 | 14 | 15, _), Some(preferred @ (PQ | HLG))) => {
                (preferred, ColourSource::Sei)
            }
            // These curves extend that of BT.709 beyond black and white.
            ((11 | 12, source), _) => (1, source),
            (stated, _) => stated,
        };

    // Most range flags can't say "unspecified", and are then clear, so a set one wins.
    let range = |is_full: bool| {
        let stated = headers
            .iter()
            .find(|(tags, _)| tags.full_range == Some(is_full));
        stated.map(|(_, source)| (is_full, *source))
    };
    // Untagged greyscale has the full range, as in FFmpeg.
    let (full_range, range_source) = range(true)
        .or_else(|| range(false))
        .filter(|_| video.chroma != "rgb")
        .unwrap_or_else(|| (video.chroma == "gray", ColourSource::Assumed));

    video.hdr = matches!(transfer, PQ | HLG);
    video.colour = Codes {
        primaries,
        transfer,
        matrix,
        full_range,
    };
    // `complete` would choose HD by the stored size, so these defaults must be stored.
    if let Some(defaults) = padded_sd(video).filter(|_| primaries != 9) {
        video.colour = filled(video.colour, defaults);
    }
    ResolvedColour {
        values: filled(video.colour, complete(video)),
        primaries_source,
        transfer_source,
        matrix_source,
        range_source,
    }
}

/// The defaults of `video` if its visible size is SD, although its stored size is not.
fn padded_sd(video: &VideoTrack) -> Option<Codes> {
    let visible = video.geometry.crop.apply(video.coded);
    match (visible.width, visible.height) {
        _ if !is_hd(video.coded) => None,
        // IMX has 32 lines of vertical blanking, which not every container crops.
        (..=720, 576) | (720, 608) => Some(PAL),
        _ => (!is_hd(visible)).then_some(SD),
    }
}

fn filled(stated: Codes, defaults: Codes) -> Codes {
    let or = |code: u16, default: u16| if code == 0 { default } else { code };
    Codes {
        primaries: or(stated.primaries, defaults.primaries),
        transfer: or(stated.transfer, defaults.transfer),
        matrix: or(stated.matrix, defaults.matrix),
        full_range: stated.full_range,
    }
}

/// The colour description of `video`, with defaults filled in for missing values.
///
/// Released workers render pieces of the same video with these defaults. To change one, store it in
/// [`resolve`] instead.
pub(crate) fn complete(video: &VideoTrack) -> Codes {
    let said = video.colour;
    let usual = assumed(said.primaries, video.coded);
    let known = |code: u16, table: &[(u16, u16)], usual: u16| {
        let is_known = table.iter().any(|(known, _)| *known == code);
        if is_known { code } else { usual }
    };
    Codes {
        primaries: known(said.primaries, &PRIMARIES, usual.primaries),
        transfer: known(said.transfer, &TRANSFERS, usual.transfer),
        matrix: known(said.matrix, &MATRICES, usual.matrix),
        // Older versions stored the stream's range only in the colorimetry string.
        full_range: said.full_range || video.colorimetry.starts_with("1:"),
    }
}

/// The values that players assume where a file with these primaries and this size states none.
pub(crate) fn assumed(primaries: u16, size: Resolution) -> Codes {
    if primaries == 9 {
        codes(9, 14, 9)
    } else if is_hd(size) {
        HD
    } else {
        SD
    }
}

/// `video` without its wide gamut if `lut` converts its colours. Such a LUT expects the recorded
/// values, so the gamut must not be converted before it.
pub(crate) fn before_lut(video: &VideoTrack, lut: Option<&Lut>) -> VideoTrack {
    let mut video = video.clone();
    if lut.is_some_and(Lut::converts) && is_wide_gamut(&video) && !video.hdr {
        video.colour = Codes {
            primaries: HD.primaries,
            transfer: HD.transfer,
            ..complete(&video)
        };
        video.colorimetry.clear();
    }
    video
}

/// Formats `codes` as a GStreamer colorimetry string.
pub(crate) fn notation(codes: Codes) -> String {
    let number = |code: u16, table: &[(u16, u16)]| {
        let found = table.iter().find(|(known, _)| *known == code);
        found.map_or(0, |(_, number)| *number)
    };
    format!(
        "{}:{}:{}:{}",
        if codes.full_range { 1 } else { 2 },
        number(codes.matrix, &MATRICES),
        number(codes.transfer, &TRANSFERS),
        number(codes.primaries, &PRIMARIES),
    )
}

/// Caps for 16-bit RGB in the limited range, which has room for values beyond black and white.
pub(crate) fn rgb_caps(codes: Codes) -> String {
    const LIMITED_RGB: [&str; 2] = ["2", "1"];

    let yuv = notation(codes);
    let parts: Vec<&str> = LIMITED_RGB
        .into_iter()
        .chain(yuv.split(':').skip(2))
        .collect();
    format!(
        "capsfilter caps=\"video/x-raw,format=ARGB64_LE,colorimetry=(string){}\"",
        parts.join(":")
    )
}

/// Elements that tag decoded frames with their colorimetry and the probed frame rate.
///
/// In GStreamer 1.22, `videoconvert` does not convert planar frames if only the range differs, so
/// our own code in `video::full_range` converts the range.
pub(crate) fn normalised(video: &VideoTrack) -> String {
    let (num, den) = (video.frame_rate.num(), video.frame_rate.den());
    let rate = format!("capssetter caps=\"video/x-raw,framerate={num}/{den}");
    // RGB has no matrix.
    if video.chroma == "rgb" {
        return format!("{rate}\"");
    }
    let codes = complete(video);
    if converts_range(video) {
        return format!(
            "{}identity name={} silent=true ! {rate},colorimetry=(string){}\"",
            unpack(video),
            Pipeline::FULL_RANGE,
            notation(limited(video))
        );
    }
    format!("{rate},colorimetry=(string){}\"", notation(codes))
}

/// A video that was probed below format level 5 keeps its conversions, so that its pieces match.
pub(crate) fn has_exact_conversions(video: &VideoTrack) -> bool {
    video.resolved_colour.is_some()
}

/// Makes uncompressed frames such as UYVY planar for the range conversion. Ends with `!`, or is empty.
fn unpack(video: &VideoTrack) -> &'static str {
    match video.chroma.as_str() {
        _ if video.codec != "raw" || !has_exact_conversions(video) => "",
        "4:2:2" => "videoconvert matrix-mode=none ! video/x-raw,format=Y42B ! ",
        "4:4:4" => "videoconvert matrix-mode=none ! video/x-raw,format=Y444 ! ",
        _ => "",
    }
}

/// Gives SDR frames 10 bits if their matrix has to be converted for playback, because `videoconvert`
/// is off by up to 5 levels at 8 bits. Ends with `!`, or is empty.
pub(crate) fn before_matrix_conversion(video: &VideoTrack) -> String {
    let codes = limited(video);
    let is_converted = !matches!(codes.matrix, 1 | 5 | 6) && !video.hdr && !is_wide_gamut(video);
    let is_8_bit_yuv = video.bit_depth == 8 && video.chroma.starts_with("4:");
    if !(is_converted && is_8_bit_yuv && has_exact_conversions(video)) {
        return String::new();
    }

    let colorimetry = notation(codes);
    format!("videoconvert ! video/x-raw,format=I420_10LE,colorimetry=(string){colorimetry} ! ")
}

/// Whether [`normalised`] converts the frames of `video` to limited range. Uncompressed frames with
/// more than 8 bits are packed, and `videoconvert` converts their range correctly.
pub(crate) fn converts_range(video: &VideoTrack) -> bool {
    let is_grey = video.chroma == "gray" && has_exact_conversions(video);
    let is_planar = video.codec != "raw" && video.chroma.starts_with("4:");
    complete(video).full_range && (video.bit_depth == 8 || is_planar || is_grey)
}

/// The colour description of `video` in limited (TV) range, which players and NLEs expect.
pub(crate) fn limited(video: &VideoTrack) -> Codes {
    Codes {
        full_range: false,
        ..complete(video)
    }
}

/// Whether the primaries are wider than those of BT.709: BT.2020 or P3.
pub(crate) fn is_wide_gamut(video: &VideoTrack) -> bool {
    video.wide_primaries().is_some()
}

impl Colour {
    /// Converts a GStreamer colorimetry to the code points of ISO/IEC 23091-2. Missing values get
    /// the defaults that players assume for the frame size.
    pub(crate) fn from_colorimetry(name: &str, size: Resolution) -> Self {
        let parsed = name.parse::<gst_video::VideoColorimetry>().ok();
        let iso = |value: u32| {
            u16::try_from(value)
                .ok()
                .filter(|value| !matches!(value, 0 | 2))
        };
        let default = if is_hd(size) { 1 } else { 6 };
        Self {
            primaries: parsed
                .as_ref()
                .and_then(|colour| iso(colour.primaries().to_iso()))
                .unwrap_or(default),
            transfer: parsed
                .as_ref()
                .and_then(|colour| iso(colour.transfer().to_iso()))
                .unwrap_or(default),
            matrix: parsed
                .as_ref()
                .and_then(|colour| iso(colour.matrix().to_iso()))
                .unwrap_or(default),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::jobs::ladder::pipeline::tests::probe;

    fn check(height: u32, said: Codes, expected: &str) {
        let mut video = probe().video;
        video.coded.width = height;
        video.coded.height = height;
        video.colorimetry.clear();
        video.colour = said;
        assert_eq!(notation(complete(&video)), expected);
    }

    #[test]
    fn each_value_comes_from_the_first_header_that_states_it() {
        let mut video = probe().video;
        let mut signals = Signals {
            container: ColourTags::new([2, 14, 1], Some(false)),
            bitstream: ColourTags::new([3, 14, 9], Some(true)),
            preferred_transfer: Some(HLG),
            is_mxf: false,
        };
        let expected = ResolvedColour {
            values: Codes {
                full_range: true,
                ..codes(1, HLG, 1)
            },
            primaries_source: ColourSource::Assumed,
            transfer_source: ColourSource::Sei,
            matrix_source: ColourSource::Container,
            range_source: ColourSource::Bitstream,
        };
        assert_eq!(resolve(&mut video, signals), expected);
        assert_eq!((video.hdr, video.colour.primaries), (true, 0));

        signals.container.transfer = Some(PQ);
        assert_eq!(resolve(&mut video, signals).values.transfer, PQ);

        signals.is_mxf = true;
        assert_eq!(resolve(&mut video, signals).values.matrix, 9);
    }

    #[test]
    fn greyscale_has_the_full_range_unless_it_is_tagged() {
        for (chroma, tag, is_full) in [
            ("gray", None, true),
            ("gray", Some(false), false),
            ("4:2:0", None, false),
        ] {
            let mut video = probe().video;
            chroma.clone_into(&mut video.chroma);
            let signals = Signals {
                container: ColourTags::new([0; 3], tag),
                ..Signals::default()
            };

            resolve(&mut video, signals);
            assert_eq!(video.colour.full_range, is_full, "{chroma} {tag:?}");
        }
    }

    #[test]
    fn defaults_are_stored_where_older_workers_would_choose_others() {
        for (width, height, top, stored) in [
            (720, 608, 32, PAL),
            (720, 608, 0, PAL),
            (640, 640, 160, SD),
            (720, 512, 26, Codes::default()),
            (1920, 1088, 8, Codes::default()),
        ] {
            let mut video = probe().video;
            video.coded = Resolution { width, height };
            video.geometry.crop.top = top;

            let resolved = resolve(&mut video, Signals::default());
            assert_eq!(video.colour, stored, "{width}x{height}");
            assert_eq!(resolved.values, complete(&video));
        }
    }

    #[test]
    fn missing_colour_values_default_by_frame_size() {
        check(1080, codes(0, 0, 0), "2:3:5:1");
        check(480, codes(0, 0, 0), "2:4:16:4");
        check(480, codes(0, 0, 1), "2:3:16:4");
        // Unspecified, and a reserved number.
        check(1080, codes(2, 2, 3), "2:3:5:1");
        check(2160, codes(9, 0, 0), "2:6:13:7");
        let full = Codes {
            full_range: true,
            ..codes(12, 1, 6)
        };
        check(1080, full, "1:4:5:11");
    }

    #[test]
    fn untagged_renditions_get_the_tags_that_players_assume() {
        gst::init().expect("GStreamer is installed");
        for (name, (width, height), expected) in [
            ("", (1280, 544), [1, 1, 1]),
            ("", (1920, 64), [1, 1, 1]),
            ("", (720, 1280), [1, 1, 1]),
            ("", (1024, 576), [6, 6, 6]),
            ("2:3:0:0", (1280, 544), [1, 1, 1]),
            ("bt601", (1280, 544), [6, 6, 6]),
        ] {
            let found = Colour::from_colorimetry(name, Resolution { width, height });
            let found = [found.primaries, found.transfer, found.matrix];
            assert_eq!(found, expected, "{name} {width}x{height}");
        }
    }

    #[test]
    fn gstreamer_reads_the_same_codes() {
        gst::init().expect("GStreamer is installed");
        let tables = [(&PRIMARIES[..], 0), (&TRANSFERS[..], 1), (&MATRICES[..], 2)];
        for (table, index) in tables {
            for (code, _) in table {
                let mut parts = [1, 1, 1];
                parts[index] = *code;
                let text = notation(codes(parts[0], parts[1], parts[2]));
                let read: gst_video::VideoColorimetry = text.parse().expect("colorimetry");
                let found = [
                    read.primaries().to_iso(),
                    read.transfer().to_iso(),
                    read.matrix().to_iso(),
                ][index];
                // GStreamer treats these code points as equivalent.
                let same = match (index, *code) {
                    (1, 11) => 1,
                    (2, 5) => 6,
                    (2, 10) => 9,
                    (_, code) => code,
                };
                assert_eq!(found, u32::from(same), "{text}");
            }
        }
    }
}
