//! Pure: H.264 parameter sets as stored in MP4 (ISO/IEC 14496-15, 5.3.3.1).

use protocol::media::isobmff::Reader;

use crate::bits::Bits;
use crate::error::{Error, damaged, too_large, unsupported};
use crate::mp4::annex_b::put_sets;
use crate::mp4::movie::truncated;
use crate::mp4::write::Body;

/// An `avcC` box.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Avcc {
    /// Profile, constraint flags and level.
    head: [u8; 3],
    /// Size of the NAL unit length field in bytes, minus one.
    length: u8,
    sps: Vec<Vec<u8>>,
    pps: Vec<Vec<u8>>,
    /// Extension fields of the High profiles.
    rest: Vec<u8>,
}

/// Exclusive upper bound for SPS ids (H.264, 7.4.2.1.1).
const SPS_ID_LIMIT: u32 = 32;

impl Avcc {
    /// Parses the content of an `avcC` box.
    pub fn parse(bytes: &[u8]) -> Result<Self, Error> {
        if let Some(version) = bytes.first().filter(|version| **version != 1) {
            return Err(unsupported!("the `avcC` box has version {version}"));
        }
        Self::read(bytes).ok_or_else(|| truncated(*b"avcC"))
    }

    fn read(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        let [_version, head @ ..] = reader.array::<4>()?;
        let [length, count] = reader.array::<2>()?;
        let sps = read_sets(&mut reader, (count & 0x1f).into())?;
        let [count] = reader.array::<1>()?;
        let pps = read_sets(&mut reader, count.into())?;
        Some(Self {
            head,
            length: length & 3,
            sps,
            pps,
            rest: reader.rest().to_vec(),
        })
    }

    /// Returns an id that no SPS or PPS uses.
    pub fn unused_id(&self) -> Result<u32, Error> {
        // The SPS id follows three fixed bytes.
        let sps = self.sps.iter().map(|set| set_id(set.get(4..)?));
        let pps = self.pps.iter().map(|set| set_id(set.get(1..)?));
        let taken: Option<Vec<u32>> = sps.chain(pps).collect();
        let taken =
            taken.ok_or_else(|| damaged!("a parameter set in the `avcC` box has no valid id"))?;
        let unused = (1..SPS_ID_LIMIT).find(|number| !taken.contains(number));
        unused.ok_or_else(|| too_large!("the `avcC` box uses all parameter set ids"))
    }

    /// Builds the content of an `avcC` box with the parameter sets of both.
    ///
    /// # Errors
    /// They are incompatible, or don't fit into one box.
    pub fn joined(&self, other: &Self) -> Result<Vec<u8>, Error> {
        if self.length != other.length {
            let (own, other) = (self.length + 1, other.length + 1);
            return Err(unsupported!(
                "the `avcC` boxes have NAL unit lengths of {own} and {other} bytes"
            ));
        }
        let [profile, constraints, level] = self.head;
        let mut body = Body::default();
        body.bytes(&[1, profile.max(other.head[0]), constraints]);
        body.u8(level.max(other.head[2])).u8(0xfc | self.length);
        let mut put = |mark: u8, one: &[Vec<u8>], two: &[Vec<u8>], most: u8| {
            let sets = [one, two].concat();
            let count = u8::try_from(sets.len()).ok().filter(|it| *it <= most)?;
            put_sets(body.u8(mark | count), &sets)
        };
        let too_many = || too_large!("the parameter sets don't fit into one `avcC` box");
        put(0xe0, &self.sps, &other.sps, 31).ok_or_else(too_many)?;
        put(0, &self.pps, &other.pps, 255).ok_or_else(too_many)?;
        let rest = if self.rest.is_empty() {
            &other.rest
        } else {
            &self.rest
        };
        body.bytes(rest);
        Ok(body.into_bytes())
    }
}

/// Reads `count` length-prefixed parameter sets.
pub(super) fn read_sets(reader: &mut Reader<'_>, count: u16) -> Option<Vec<Vec<u8>>> {
    (0..count)
        .map(|_| {
            let size = reader.u16()?;
            reader.take(usize::from(size)).map(<[u8]>::to_vec)
        })
        .collect()
}

/// Reads the id at the start of `bytes`. No valid id comes near 16 bits.
fn set_id(bytes: &[u8]) -> Option<u32> {
    Bits::new(bytes).unsigned().filter(|id| *id < 0xffff)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn avcc(sps: u8, pps: u8) -> Vec<u8> {
        vec![
            1, 100, 0, 31, 0xff, 0xe1, 0, 5, 0x67, 100, 0, 31, sps, 1, 0, 2, 0x68, pps, 0xfd, 0xf8,
        ]
    }

    #[test]
    fn sets_are_read_joined_and_numbered() {
        // In Exp-Golomb code, 1 is zero, 010 is one and 011 is two.
        let zero = Avcc::parse(&avcc(0x80, 0x80)).unwrap();
        let one = Avcc::parse(&avcc(0x40, 0x40)).unwrap();
        assert_eq!(zero.unused_id().ok(), Some(1));
        assert_eq!(one.unused_id().ok(), Some(2));
        let both = Avcc::parse(&zero.joined(&one).unwrap()).unwrap();
        assert_eq!((both.sps.len(), both.pps.len()), (2, 2));
        assert_eq!(both.unused_id().ok(), Some(2));
        assert_eq!(both.rest, [0xfd, 0xf8]);
    }

    #[test]
    fn truncated_records_are_rejected() {
        let whole = avcc(0x80, 0x80);
        for length in 0..whole.len() - 2 {
            assert_eq!(Avcc::parse(&whole[..length]).ok(), None, "{length}");
        }
        assert_eq!(set_id(&[0; 8]), None);
        assert_eq!(set_id(&[]), None);
    }
}
