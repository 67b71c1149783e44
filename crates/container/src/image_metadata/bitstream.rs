//! Reads the image metadata in the first coded frames of a video stream.

use protocol::media::isobmff::Reader;

use super::{ColourTags, Feature, ImageMetadata, Orientation, codec_colour, vui};
use crate::error::{OnSkip, damaged};
use crate::mp4::splice::hevc::Hvcc;
use crate::nal::{length_bytes, nal_units, sei_messages, unescape};

/// SEI payload types (ITU-T H.264 and H.265, annex D).
const REGISTERED_DATA: usize = 4;
const FRAME_PACKING: usize = 45;
const DISPLAY_ORIENTATION: usize = 47;
const ALTERNATIVE_TRANSFER: usize = 147;
const ALPHA_CHANNEL: usize = 165;
/// The ITU-T T.35 header of SMPTE ST 2094-40 metadata.
const HDR10_PLUS: [u8; 6] = [0xb5, 0x00, 0x3c, 0x00, 0x01, 0x04];

impl ImageMetadata {
    /// Parses `data`, the start of a stream of `codec`. `record` is its configuration record, such
    /// as `avcC`, which an Annex B stream doesn't have.
    pub fn of_bitstream(
        codec: &str,
        record: Option<&[u8]>,
        data: &[u8],
        on_skip: OnSkip<'_>,
    ) -> Self {
        let mut metadata = Self {
            colour: codec_colour::parse(codec, record, data),
            ..Self::default()
        };
        match codec {
            "h264" | "hevc" => {
                let is_hevc = codec == "hevc";
                // AVI stores parameter sets with start codes instead of a record.
                let record = record.filter(|record| !record.starts_with(&[0, 0]));
                let in_record = record.and_then(|record| record_units(record, is_hevc));
                // A record without parameter sets is valid if the frames contain them.
                let lists_sets =
                    |record: &[u8]| is_hevc || record.get(5).is_none_or(|count| count & 31 != 0);
                if in_record.is_none() && record.is_some_and(lists_sets) {
                    on_skip(damaged!("the {codec} configuration record is truncated"));
                }
                let units = nal_units(data, record.and_then(|it| length_bytes(codec, it)));
                for unit in in_record.iter().flatten().map(Vec::as_slice).chain(units) {
                    metadata.add_nal_unit(unit, is_hevc, on_skip);
                }
            }
            // libavcodec doesn't decode the alpha channel that this bit of the header signals.
            "dnxhd" if data.get(7).is_some_and(|flags| flags & 1 == 1) => {
                metadata.features.insert(Feature::UndecodedAlpha);
            }
            _ => {}
        }
        metadata
    }

    /// Whether a stream has nothing that frames from another encoder would lack, such as Dolby Vision,
    /// HDR10+, a second layer or an orientation.
    pub fn is_plain(&self) -> bool {
        self.features.is_empty() && self.orientation == Orientation::default()
    }

    fn add_nal_unit(&mut self, unit: &[u8], is_hevc: bool, on_skip: OnSkip<'_>) {
        let &[first, second, ..] = unit else { return };
        let kind = if is_hevc { first >> 1 & 63 } else { first & 31 };
        let has_layer_id = first & 1 != 0 || second >> 3 != 0;
        let feature = match (is_hevc, kind) {
            (false, 6) | (true, 39) => return self.add_sei(&unit[1 + usize::from(is_hevc)..]),
            (false, 7) => return self.set_colour(vui::of_h264(&unit[1..]), on_skip),
            (true, 33) if !has_layer_id => {
                return self.set_colour(vui::of_hevc(&unit[2..]), on_skip);
            }
            (true, 62) => Feature::DolbyVision,
            (true, 0..=31) if has_layer_id => Feature::LayeredStereo,
            // Without `svc_extension_flag`, the slice belongs to another view.
            (false, 20) if second & 0x80 == 0 => Feature::LayeredStereo,
            _ => return,
        };
        self.features.insert(feature);
    }

    /// Takes the result of parsing a sequence parameter set.
    fn set_colour(&mut self, colour: Option<ColourTags>, on_skip: OnSkip<'_>) {
        if colour.is_none() {
            on_skip(damaged!(
                "a sequence parameter set ends before its colour tags"
            ));
        }
        self.colour = colour;
    }

    fn add_sei(&mut self, escaped: &[u8]) {
        let bytes = unescape(escaped, usize::MAX);
        for (kind, payload) in sei_messages(&bytes) {
            let feature = match (kind, payload) {
                (REGISTERED_DATA, _) if payload.starts_with(&HDR10_PLUS) => Feature::Hdr10Plus,
                // The arrangement has id 0, is not cancelled, and has a type other than 2D.
                (FRAME_PACKING, &[a, b, ..]) if a >> 6 == 2 && (a << 1 | b >> 7) & 127 != 6 => {
                    Feature::PackedStereo
                }
                (ALTERNATIVE_TRANSFER, &[transfer, ..]) => {
                    self.preferred_transfer = Some(transfer.into());
                    continue;
                }
                (ALPHA_CHANNEL, [flags, ..]) if flags & 0x80 == 0 => Feature::UndecodedAlpha,
                (DISPLAY_ORIENTATION, &[a, b, c, ..]) if a & 0x80 == 0 => {
                    let (orientation, is_exact) = display_orientation([a, b, c]);
                    self.orientation = orientation;
                    if is_exact {
                        continue;
                    }
                    Feature::ArbitraryRotation
                }
                _ => continue,
            };
            self.features.insert(feature);
        }
    }
}

/// Parses a cancel flag, two flip flags and an anticlockwise angle in 1/65536 of a turn.
fn display_orientation([a, b, c]: [u8; 3]) -> (Orientation, bool) {
    let (is_horizontal, is_vertical) = (a & 0x40 != 0, a & 0x20 != 0);
    let angle = i32::from_be_bytes([0, a, b, c]) >> 5 & 0xffff;
    let anticlockwise = (angle * 360 + 0x8000) >> 16;
    // A vertical flip is a horizontal one followed by a half turn.
    let clockwise = 180 * i32::from(is_vertical) - anticlockwise;
    Orientation::nearest(clockwise, is_horizontal != is_vertical)
}

/// The NAL units of an `hvcC` record, or the first SPS of an `avcC` record (ISO/IEC 14496-15).
fn record_units(record: &[u8], is_hevc: bool) -> Option<Vec<Vec<u8>>> {
    if is_hevc {
        let hvcc = Hvcc::with_any_lengths(record)?;
        return Some(hvcc.units(&[]).map(<[u8]>::to_vec).collect());
    }

    let mut reader = Reader::new(record.get(6..)?);
    let length = reader.u16()?;
    Some(vec![reader.take(length.into())?.to_vec()])
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// A codec, the start of a stream, and its code points and range.
    const HEADERS: [(&str, &str, [u32; 3], Option<bool>); 9] = [
        (
            "h264",
            "0000016764000cacd941011b016e122012800000030080000019078a14cb",
            [9, 16, 9],
            Some(true),
        ),
        // Interlaced, with 10 bits.
        (
            "h264",
            "000001676e0015a6cd94423602d42440250000030001000003003c9f142996",
            [9, 16, 9],
            Some(false),
        ),
        (
            "hevc",
            "00000142010101600000030090000003000003003ca0080808165959a4932bc05b84880482",
            [9, 16, 9],
            Some(true),
        ),
        (
            "av1",
            "12000a0d00000003b7fff36be442440261",
            [9, 16, 9],
            Some(true),
        ),
        ("vp9", "82498342b00ff007f6", [9, 0, 9], Some(true)),
        (
            "mpeg2",
            "000001b310008013ffffe018000001b5148a00010000000001b52b09100904020400",
            [9, 16, 9],
            None,
        ),
        ("mpeg4", "000001b5891dc0404040", [1, 1, 1], Some(true)),
        (
            "mjpeg",
            "ffd8fffe000c43533d49545536303100ffda",
            [0, 0, 6],
            Some(false),
        ),
        (
            "prores",
            "0000100069637066009400004c617663010000808000091209",
            [9, 18, 9],
            None,
        ),
    ];

    fn bytes(hex: &str) -> Vec<u8> {
        let byte = |at: usize| u8::from_str_radix(&hex[at..at + 2], 16).expect("hexadecimal");
        (0..hex.len()).step_by(2).map(byte).collect()
    }

    #[test]
    fn colour_tags_are_found_in_codec_headers() {
        for (codec, hex, codes, range) in HEADERS {
            let found = ImageMetadata::of_bitstream(codec, None, &bytes(hex), &mut drop);
            assert_eq!(found.colour, Some(ColourTags::new(codes, range)), "{hex}");
        }
    }

    #[test]
    fn damaged_headers_cause_no_panic() {
        for (codec, hex, ..) in HEADERS {
            for bit in 0..hex.len() * 4 {
                let mut data = bytes(hex);
                data[bit / 8] ^= 1 << (bit % 8);
                ImageMetadata::of_bitstream(codec, None, &data, &mut drop);
                ImageMetadata::of_bitstream(codec, Some(&data), &data[..bit / 8], &mut drop);
            }
        }
    }

    #[test]
    fn features_are_found_in_nal_units() {
        let cases: [(&str, &[u8], Option<Feature>); 7] = [
            (
                "hevc",
                &[0x4e, 1, 4, 6, 0xb5, 0, 0x3c, 0, 1, 4, 0x80],
                Some(Feature::Hdr10Plus),
            ),
            (
                "hevc",
                &[0x4e, 1, 165, 1, 0, 0x80],
                Some(Feature::UndecodedAlpha),
            ),
            ("hevc", &[0x7c, 1, 0x19], Some(Feature::DolbyVision)),
            ("hevc", &[0x26, 9, 0xaf], Some(Feature::LayeredStereo)),
            ("hevc", &[0x26, 1, 0xaf], None),
            ("h264", &[0x74, 0x40, 1], Some(Feature::LayeredStereo)),
            ("h264", &[0x74, 0xc0, 1], None),
        ];
        for (codec, unit, feature) in cases {
            let found =
                ImageMetadata::of_bitstream(codec, None, &[&[0, 0, 1], unit].concat(), &mut drop);
            assert_eq!(found.features, feature.into_iter().collect(), "{unit:x?}");
        }
    }

    proptest! {
        #[test]
        fn no_input_causes_a_panic(
            data in prop::collection::vec(prop::sample::select(&[0, 1, 3, 6, 47, 0x4e, 0xff][..]), 0..64),
        ) {
            for codec in ["h264", "hevc", "dnxhd"] {
                ImageMetadata::of_bitstream(codec, None, &data, &mut drop);
                ImageMetadata::of_bitstream(codec, Some(&data), &data, &mut drop);
            }
        }
    }
}
