//! Pure: determines the colorimetry of a source.
//!
//! The probe calls [`resolve`] once. Ladders, stills, edit proxies and subclips all get their input
//! colour space from its stored result, so workers of different versions agree.
//!
//! Code points are those of ITU-T H.273. GStreamer writes them as
//! `range:matrix:transfer:primaries`, with its own numbering. A decoder only reports the values
//! signalled in the stream, which are often missing.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use container::image_metadata::ColourTags;
use protocol::media::Resolution;
use protocol::media::colour::{ColourSource, ResolvedColour};
use protocol::media::probe::{Colour as Codes, VideoTrack};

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
pub(crate) const PQ: u16 = 16;
pub(crate) const HLG: u16 = 18;

/// Defaults that players assume for untagged files: BT.709 for HD (wider than 1279 or taller than
/// 576 pixels), and BT.601 otherwise.
pub(crate) const HD: Codes = codes(1, 1, 1);
pub(crate) const SD: Codes = codes(6, 6, 6);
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

/// Like [`notation`], but with GStreamer's name if there is one. Caps compare these as strings.
pub(crate) fn colorimetry(codes: Codes) -> String {
    match codes {
        HD => "bt709".to_owned(),
        SD => "bt601".to_owned(),
        _ => notation(codes),
    }
}

pub(crate) const fn is_hdr(codes: Codes) -> bool {
    matches!(codes.transfer, PQ | HLG)
}

/// The colour description of `video` in limited (TV) range, which players and NLEs expect.
pub(crate) fn limited(video: &VideoTrack) -> Codes {
    Codes {
        full_range: false,
        ..complete(video)
    }
}

/// Converts a GStreamer colorimetry to code points. Missing values get the defaults that players
/// assume for the frame size.
pub(crate) fn from_colorimetry(name: &str, size: Resolution) -> Codes {
    let parsed = name.parse::<gst_video::VideoColorimetry>().ok();
    let stated = parsed.map_or([0; 3], |colour| {
        [
            colour.primaries().to_iso(),
            colour.transfer().to_iso(),
            colour.matrix().to_iso(),
        ]
    });

    let default = if is_hd(size) { 1 } else { 6 };
    let [primaries, transfer, matrix] = stated.map(|code| match u16::try_from(code) {
        Ok(0 | 2) | Err(_) => default,
        Ok(code) => code,
    });
    codes(primaries, transfer, matrix)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::fixtures::probe;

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
            let found = from_colorimetry(name, Resolution { width, height });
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
