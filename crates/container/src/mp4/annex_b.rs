//! Pure: converts H.264 and HEVC with start codes to the forms of MP4 and MOV (ISO/IEC 14496-15).

use std::collections::BTreeMap;
use std::ops::Range;

use protocol::media::probe::VideoTrack;

use super::write::Body;
use crate::bits::Bits;
use crate::coded_frames::units;
use crate::nal::unescape;

/// The ranges of the NAL units in `frame`, without the zeros that can follow each.
pub fn nal_units(frame: &[u8]) -> impl Iterator<Item = Range<usize>> {
    units(frame).filter_map(|unit| {
        let start = unit.as_ptr().addr() - frame.as_ptr().addr();
        let last = unit.iter().rposition(|byte| *byte != 0)?;
        Some(start..start + last + 1)
    })
}

/// The types of H.264 NAL units (ITU-T H.264, table 7-1).
const IDR: u8 = 5;
const SPS: u8 = 7;
const PPS: u8 = 8;
const DELIMITER: u8 = 9;

/// The start of an H.264 `frame`, up to the end of its parameter sets and their padding; `None` if
/// it has none. AVC-Intra can have this header only in its first frame.
pub fn header(frame: &[u8]) -> Option<&[u8]> {
    let kind = |unit: &Range<usize>| frame[unit.start] & 31;
    let units = nal_units(frame).take_while(|unit| kind(unit) > IDR);
    let sets = units.skip_while(|unit| kind(unit) != SPS);
    let end = sets.filter(|unit| kind(unit) == PPS).last()?.end;

    // The last three zeros belong to the next start code.
    let zeros = frame[end..].iter().take_while(|byte| **byte == 0).count();
    Some(&frame[..end + zeros.saturating_sub(3)])
}

/// For an H.264 `frame` without a [`header`], the number of bytes that one replaces: those of the
/// access unit delimiter.
pub fn missing_header(frame: &[u8]) -> Option<usize> {
    let first = nal_units(frame)
        .next()
        .filter(|_| header(frame).is_none())?;
    let is_delimiter = frame[first.start] & 31 == DELIMITER;
    Some(if is_delimiter { first.end } else { 0 })
}

/// Whether `frame` is an H.264 IDR frame without parameter sets.
pub fn is_bare_keyframe(frame: &[u8]) -> bool {
    let mut kinds = nal_units(frame).map(|unit| frame[unit.start] & 31);
    kinds.find(|kind| *kind <= IDR || *kind == SPS) == Some(IDR)
}

/// The code of AVC-Intra or XAVC Intra in MOV, if `video` with this [`header`] has one of their
/// formats. Under these codes, samples keep their start codes and parameter sets.
pub fn intra_code(video: &VideoTrack, header: &[u8]) -> Option<[u8; 4]> {
    /// `constraint_set3_flag`, which selects the Intra variant of a profile.
    const INTRA: u8 = 0x10;
    let sps = nal_units(header).find(|unit| header[unit.start] & 31 == SPS)?;
    let [_, profile, constraints] = *header[sps].first_chunk()?;
    if constraints & INTRA == 0 || video.bit_depth != 10 {
        return None;
    }

    let class = match (profile, video.coded.width, video.coded.height) {
        (110, 1440, 1080) | (110, 960, 720) => b'5',
        (122, 1920, 1080) | (122, 1280, 720) => b'1',
        (122, 2048, 1080) | (122, 3840 | 4096, 2160) => return Some(*b"aivx"),
        _ => return None,
    };
    // The last character for 50 Hz, and for the other rates.
    let variants = match (video.coded.height, video.field_order.as_str()) {
        (720, _) => b"qp",
        (_, "progressive") => b"23",
        _ => b"56",
    };
    let is_50_hz = matches!(
        (video.frame_rate.num(), video.frame_rate.den()),
        (25 | 50, 1)
    );
    Some([b'a', b'i', class, variants[usize::from(!is_50_hz)]])
}

/// The parameter sets of a track.
#[derive(Debug)]
pub struct ParameterSets {
    is_hevc: bool,
    /// The first set of each type and id. Only the id of a PPS is read.
    first: BTreeMap<(u8, u32), Vec<u8>>,
    has_changed: bool,
}

impl ParameterSets {
    pub fn new(codec: &str) -> Self {
        Self {
            is_hevc: codec != "h264",
            first: BTreeMap::new(),
            has_changed: false,
        }
    }

    /// Takes the next NAL unit of the track, and returns whether it is a parameter set.
    pub fn add(&mut self, unit: &[u8]) -> bool {
        let id = |payload| Bits::new(payload).unsigned().unwrap_or(0).min(255);
        let key = match (self.is_hevc, unit) {
            (false, [header, payload @ ..]) => match header & 31 {
                SPS => (SPS, 0),
                PPS => (PPS, id(payload)),
                _ => return false,
            },
            (true, [header, _, payload @ ..]) => match header >> 1 & 63 {
                kind @ (32 | 33) => (kind, 0),
                34 => (34, id(payload)),
                _ => return false,
            },
            _ => return false,
        };

        self.has_changed |= self.first.entry(key).or_insert_with(|| unit.to_vec()) != unit;
        true
    }

    /// Whether the sets must stay in the samples, because a later one replaces an earlier one.
    pub const fn are_in_band(&self) -> bool {
        self.has_changed
    }

    /// The code of the sample entry. Only `avc3` and `hev1` allow sets in the samples.
    pub const fn code(&self) -> [u8; 4] {
        *match (self.is_hevc, self.has_changed) {
            (false, false) => b"avc1",
            (false, true) => b"avc3",
            (true, false) => b"hvc1",
            (true, true) => b"hev1",
        }
    }

    /// Builds the `avcC` or `hvcC` record for lengths of four bytes; `None` if sets are missing or
    /// invalid.
    pub fn record(&self, video: &VideoTrack) -> Option<Vec<u8>> {
        let sets = |kind: u8| -> Vec<&[u8]> {
            let sets = self.first.range((kind, 0)..(kind + 1, 0));
            sets.map(|(_, set)| set.as_slice()).collect()
        };

        let chroma = match video.chroma.as_str() {
            "gray" => 0,
            "4:2:0" => 1,
            "4:2:2" => 2,
            _ => 3,
        };
        // The chroma format and the bit depths of luma and chroma, after reserved bits.
        let depth = 0xf8 | video.bit_depth.saturating_sub(8);
        let format = [0xfc | chroma, depth, depth];

        if self.is_hevc {
            hevc_record(
                [32, 33, 34].map(|kind| (kind, sets(kind))),
                format,
                !self.has_changed,
            )
        } else {
            h264_record(&sets(SPS), &sets(PPS), format)
        }
    }
}

/// Section 5.3.3.1 of the standard.
fn h264_record(sps: &[&[u8]], pps: &[&[u8]], format: [u8; 3]) -> Option<Vec<u8>> {
    /// Baseline, Main and Extended.
    const PLAIN_PROFILES: [u8; 3] = [66, 77, 88];
    let [_, profile, constraints, level] = *sps.first()?.first_chunk()?;
    let sps_count = u8::try_from(sps.len()).ok().filter(|count| *count < 32)?;
    let pps_count = u8::try_from(pps.len()).ok().filter(|count| *count > 0)?;

    let mut record = Body::default();
    record.bytes(&[1, profile, constraints, level, 0xff, 0xe0 | sps_count]);
    put_sets(&mut record, sps)?;
    put_sets(record.u8(pps_count), pps)?;
    if !PLAIN_PROFILES.contains(&profile) {
        record.bytes(&format).u8(0);
    }
    Some(record.into_bytes())
}

/// Section 8.3.3.1 of the standard. `arrays` are the VPS, SPS and PPS with their NAL unit types.
fn hevc_record(
    arrays: [(u8, Vec<&[u8]>); 3],
    format: [u8; 3],
    is_complete: bool,
) -> Option<Vec<u8>> {
    let sps = unescape(arrays[1].1.first()?.get(2..)?, 32);
    let [layers, profile_and_level @ ..] = *sps.first_chunk::<13>()?;

    let mut record = Body::default();
    // The segmentation, the type of parallelism and the frame rate are left unspecified.
    record.u8(1).bytes(&profile_and_level).u16(0xf000).u8(0xfc);
    record.bytes(&format).u16(0);
    let (layer_count, is_nested) = ((layers >> 1 & 7).min(6) + 1, layers & 1);
    record.u8(layer_count << 3 | is_nested << 2 | 3).u8(3);
    for (kind, sets) in arrays {
        let count = u8::try_from(sets.len()).ok().filter(|count| *count > 0)?;
        put_sets(
            record
                .u8(u8::from(is_complete) << 7 | kind)
                .u16(count.into()),
            &sets,
        )?;
    }
    Some(record.into_bytes())
}

/// Appends each of the parameter `sets` with its length.
pub(super) fn put_sets(record: &mut Body, sets: &[impl AsRef<[u8]>]) -> Option<()> {
    for set in sets.iter().map(AsRef::as_ref) {
        record.u16(u16::try_from(set.len()).ok()?).bytes(set);
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use protocol::media::FrameRate;

    use super::*;

    const FRAME: [u8; 27] = [
        0, 0, 0, 1, 0x67, 122, 0, 40, 9, 0, 0, 1, 0x68, 7, 0, 0, 0, 1, 0x65, 5, 0, 0, 1, 0x68, 8,
        0, 0,
    ];

    #[test]
    fn units_end_before_start_codes_and_padding() {
        let ranges: Vec<_> = nal_units(&FRAME).collect();
        assert_eq!(ranges, [4..9, 12..14, 18..20, 23..25]);
    }

    fn sets(codec: &str, units: &[&[u8]]) -> ParameterSets {
        let mut sets = ParameterSets::new(codec);
        for unit in units {
            assert!(sets.add(unit));
        }
        assert!(!sets.add(&[0x26, 1, 9]));
        sets
    }

    #[test]
    fn only_sets_that_replace_others_stay_in_the_samples() {
        let code = |codec, units: &[&[u8]]| sets(codec, units).code();
        // In Exp-Golomb code, 1 is zero and 010 is one.
        assert_eq!(
            &code("h264", &[&[0x68, 0x81], &[0x68, 0x41], &[0x68, 0x81]]),
            b"avc1"
        );
        assert_eq!(&code("h264", &[&[0x68, 0x81], &[0x68, 0x82]]), b"avc3");
        assert_eq!(&code("h264", &[&[0x67, 1], &[0x67, 2]]), b"avc3");
        assert_eq!(
            &code("hevc", &[&[0x44, 1, 0x81], &[0x44, 1, 0x41]]),
            b"hvc1"
        );
        assert_eq!(
            &code("hevc", &[&[0x44, 1, 0x81], &[0x44, 1, 0x82]]),
            b"hev1"
        );
    }

    #[test]
    fn a_header_replaces_the_delimiter_of_a_frame_without_one() {
        let bare = [0, 0, 0, 1, 9, 0x10, 0, 0, 0, 0, 1, 0x65, 5];

        assert_eq!(header(&FRAME), Some(&FRAME[..14]));
        assert_eq!(
            [&FRAME[..], &bare, &bare[6..]].map(missing_header),
            [None, Some(6), Some(0)]
        );
        assert!(is_bare_keyframe(&bare) && !is_bare_keyframe(&FRAME));
    }

    #[test]
    fn intra_formats_have_their_own_codes() {
        for (profile, constraints, width, height, rate, fields, expected) in [
            (122, 0x10, 1920, 1080, 25, "progressive", Some(*b"ai12")),
            (122, 0x10, 1920, 1080, 24, "progressive", Some(*b"ai13")),
            (122, 0x10, 1920, 1080, 25, "tff", Some(*b"ai15")),
            (122, 0x10, 1280, 720, 60, "progressive", Some(*b"ai1p")),
            (110, 0x10, 1440, 1080, 30, "tff", Some(*b"ai56")),
            (110, 0x10, 960, 720, 50, "progressive", Some(*b"ai5q")),
            (122, 0x10, 4096, 2160, 24, "progressive", Some(*b"aivx")),
            (122, 0x10, 640, 360, 25, "progressive", None),
            (122, 0, 1920, 1080, 25, "progressive", None),
        ] {
            let mut video = VideoTrack::plain(FrameRate::new(rate, 1).unwrap(), 0);
            (video.coded.width, video.coded.height) = (width, height);
            (video.bit_depth, video.field_order) = (10, fields.to_owned());

            let header = [0, 0, 1, 0x67, profile, constraints, 41];
            assert_eq!(intra_code(&video, &header), expected, "{height} {rate}");
        }
    }

    #[test]
    fn a_record_has_the_first_set_of_each_id() {
        let mut video = VideoTrack::plain(FrameRate::new(25, 1).unwrap(), 0);
        (video.codec, video.chroma) = ("h264".to_owned(), "4:2:2".to_owned());
        video.bit_depth = 10;
        let record = |units: &[&[u8]]| sets("h264", units).record(&video);
        let expected = [
            1, 122, 0, 40, 0xff, 0xe1, 0, 5, 0x67, 122, 0, 40, 9, 1, 0, 2, 0x68, 0x81, 0xfe, 0xfa,
            0xfa, 0,
        ];

        assert_eq!(
            record(&[&FRAME[4..9], &[0x68, 0x81], &[0x68, 0x82]]),
            Some(expected.to_vec())
        );
        assert_eq!(record(&[&[0x68, 0x81]]), None);
    }
}
