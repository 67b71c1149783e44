//! Pure: finds the closed captions in an H.264 track (CEA-608 and CEA-708).
//!
//! Broadcasters put them into SEI messages next to the slices (ATSC A/53 part 4). They are
//! preserved when frames are copied. When frames are re-encoded, x264 keeps them, and
//! [`insert`] adds them for hardware encoders.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;

use container::nal::{nal_units, sei_messages, unescape};

/// NAL unit type of supplemental enhancement information (SEI).
const SEI: u8 = 6;
/// SEI payload type "user data registered by ITU-T recommendation T.35".
const USER_DATA_T35: usize = 4;
/// Prefix of a T.35 payload with captions: country code (United States), provider code (ATSC), user
/// identifier and the `cc_data` type code (ATSC A/53 part 4, 6.2.3).
const ATSC_CAPTIONS: [u8; 8] = [0xb5, 0, 0x31, b'G', b'A', b'9', b'4', 3];

/// The H.264 sample `data` of `buffer`, with the closed captions of its source frame. Most hardware
/// encoders pass them on as metadata but do not write them.
pub(crate) fn with_captions(buffer: &gst::BufferRef, data: &[u8]) -> Vec<u8> {
    let metas = buffer.iter_meta::<gst_video::VideoCaptionMeta>();
    let metas = metas.filter(|meta| meta.caption_type() == gst_video::VideoCaptionType::Cea708Raw);
    let cc_data: Vec<u8> = metas.flat_map(|meta| meta.data().to_vec()).collect();
    insert(data, &cc_data)
}

/// The captions found so far.
#[derive(Debug, Default)]
pub(crate) struct Captions {
    /// CEA-608 channels, 1 to 4.
    channels: BTreeSet<u8>,
    /// CEA-708 services.
    services: BTreeSet<u8>,
}

impl Captions {
    /// Scans a sample for captions. Each NAL unit must have a four-byte length prefix.
    pub(crate) fn scan(&mut self, sample: &[u8]) {
        for (head, payload) in nal_units(sample, Some(4)).filter_map(<[u8]>::split_first) {
            if head & 0x1f == SEI {
                self.scan_sei(&unescape(payload, usize::MAX));
            }
        }
    }

    /// Values for `INSTREAM-ID` (RFC 8216, 4.3.4.1). CEA-708 services are listed only if there are
    /// no CEA-608 channels, whose content they duplicate.
    pub(crate) fn names(&self) -> Vec<String> {
        if self.channels.is_empty() {
            let services = self.services.iter();
            return services.map(|number| format!("SERVICE{number}")).collect();
        }
        let channels = self.channels.iter();
        channels.map(|number| format!("CC{number}")).collect()
    }

    fn scan_sei(&mut self, messages: &[u8]) {
        for (kind, payload) in sei_messages(messages) {
            if kind == USER_DATA_T35
                && let Some([flags, _, data @ ..]) = payload.strip_prefix(&ATSC_CAPTIONS)
            {
                let count = usize::from(flags & 0x1f);
                for triplet in data.as_chunks::<3>().0.iter().take(count) {
                    self.scan_triplet(*triplet);
                }
            }
        }
    }

    fn scan_triplet(&mut self, [head, first, second]: [u8; 3]) {
        if head & 4 == 0 {
            return;
        }
        match head & 3 {
            // CEA-608 data in field 1 or 2. Count only control codes, because they name the channel
            // and every displayed caption needs one. Other data in field 2 describes the programme.
            field @ (0 | 1) if matches!(first & 0x7f, 0x10..=0x1f) => {
                self.channels.insert(1 + 2 * field + (first >> 3 & 1));
            }
            // The start of a CEA-708 packet, with the header of its first service block.
            3 if second & 0x1f != 0 && matches!(second >> 5, 1..=6) => {
                self.services.insert(second >> 5);
            }
            _ => {}
        }
    }
}

/// Returns `sample` with the triplets of `cc_data` before its first slice, unless it already has
/// captions. Each NAL unit must have a four-byte length prefix.
pub(crate) fn insert(sample: &[u8], cc_data: &[u8]) -> Vec<u8> {
    let mut rest = sample;
    while let Some((length, units)) = rest.split_first_chunk::<4>()
        && let Some((unit, after)) = units.split_at_checked(u32::from_be_bytes(*length) as usize)
        && unit.first().is_some_and(|head| head & 0x1f > 5)
    {
        if unit
            .windows(ATSC_CAPTIONS.len())
            .any(|it| it == ATSC_CAPTIONS)
        {
            return sample.to_vec();
        }
        rest = after;
    }
    let mut result = sample[..sample.len() - rest.len()].to_vec();
    // The count of a message has five bits.
    for triplets in cc_data.as_chunks::<3>().0.chunks(31) {
        let count = u8::try_from(triplets.len()).unwrap_or(0);
        let mut unit = vec![SEI, 4, 11 + 3 * count];
        let header = ATSC_CAPTIONS.into_iter().chain([0xc0 | count, 0xff]);
        let trailer = [0xff, 0x80];
        for byte in header
            .chain(triplets.iter().flatten().copied())
            .chain(trailer)
        {
            if byte <= 3 && unit.ends_with(&[0, 0]) {
                unit.push(3);
            }
            unit.push(byte);
        }
        result.extend(u32::try_from(unit.len()).unwrap_or(0).to_be_bytes());
        result.extend(unit);
    }
    result.extend(rest);
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn captions_are_inserted_once_before_the_first_slice() {
        let (delimiter, slice) = ([0, 0, 0, 2, 9, 0x10], [0, 0, 0, 2, 0x65, 0x88]);
        let sample = [delimiter, slice].concat();
        assert_eq!(insert(&sample, &[]), sample);
        // The zeros need an emulation prevention byte.
        let cc_data = [0xfa, 0, 0, 0, 0, 0, 0xfc, 0x94, 0x20];
        let with = insert(&sample, &cc_data);
        assert!(with.starts_with(&delimiter) && with.ends_with(&slice));
        let mut captions = Captions::default();
        captions.scan(&with);
        assert_eq!(captions.names(), ["CC1"]);
        assert_eq!(insert(&with, &cc_data), with);
    }

    /// A sample with these `cc_data` triplets in an SEI message before its slice.
    fn sample_with(triplets: &[[u8; 3]]) -> Vec<u8> {
        let mut payload = ATSC_CAPTIONS.to_vec();
        payload.extend([0xc0 | u8::try_from(triplets.len()).unwrap(), 0xff]);
        payload.extend(triplets.as_flattened());
        payload.push(0xff);
        let mut sei = vec![SEI, 5, 1, 0x42, 4, u8::try_from(payload.len()).unwrap()];
        sei.extend(payload);
        sei.push(0x80);
        let mut sample = u32::try_from(sei.len()).unwrap().to_be_bytes().to_vec();
        sample.extend(sei);
        sample.extend([0, 0, 0, 2, 0x65, 1]);
        sample
    }

    fn names_in(sample: &[u8]) -> Vec<String> {
        let mut captions = Captions::default();
        captions.scan(sample);
        captions.names()
    }

    fn check(triplets: &[[u8; 3]], expected: &[&str]) {
        assert_eq!(
            names_in(&sample_with(triplets)),
            expected,
            "{triplets:02x?}"
        );
    }

    #[test]
    fn captions_are_found_by_their_control_codes() {
        check(&[], &[]);
        // Padding, text without a control code, and a triplet that is not marked as valid.
        check(
            &[[0xfc, 0x80, 0x80], [0xfc, b'a', b'b'], [0xf8, 0x14, 0x20]],
            &[],
        );
        check(&[[0xfc, 0x94, 0x20]], &["CC1"]);
        check(&[[0xfc, 0x1c, 0x20], [0xfd, 0x15, 0x2c]], &["CC2", "CC3"]);
        // Information about the programme in the second field.
        check(&[[0xfd, 0x01, 0x03]], &[]);
        check(&[[0xff, 0x02, 0x21]], &["SERVICE1"]);
        check(&[[0xff, 0x02, 0x21], [0xfc, 0x94, 0x20]], &["CC1"]);
    }

    #[test]
    fn damaged_data_is_ignored() {
        let whole = sample_with(&[[0xfc, 0x94, 0x20], [0xff, 0x02, 0x21]]);

        // The message is followed by a stop byte and the six bytes of the slice.
        let message_end = whole.len() - 7;
        for length in 0..message_end {
            assert!(names_in(&whole[..length]).is_empty(), "{length} bytes");
        }
        assert_eq!(names_in(&whole[..message_end]), ["CC1"]);

        assert!(names_in(&[0xff; 64]).is_empty());

        // A message that claims to be longer than its NAL unit doesn't hide the next unit.
        let size_offset = 9;
        let mut damaged = whole;
        damaged[size_offset] = 200;
        damaged.extend(sample_with(&[[0xfc, 0x1c, 0x20]]));
        assert_eq!(names_in(&damaged), ["CC2"]);
    }

    #[test]
    fn emulation_prevention_bytes_are_removed() {
        assert_eq!(
            unescape(&[1, 0, 0, 3, 1, 0, 0, 3, 0, 3], usize::MAX),
            [1, 0, 0, 1, 0, 0, 0, 3]
        );
    }
}
