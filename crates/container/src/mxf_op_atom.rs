//! Pure: locates the frames of a single-track MXF file (OP-Atom, SMPTE ST 390).
//!
//! Avid and P2 cards use this format, which mxfdemux 1.22 cannot read. All frames are stored
//! consecutively in one KLV packet, and an index table gives the offset of each.

use std::io::{self, Read, Seek};
use std::ops::Range;

use protocol::media::binary::big_endian;
use protocol::media::isobmff::Reader;
use protocol::media::{FrameRate, klv};

use super::mp4::random_access::FrameIndex;
use super::mp4::samples::{MAX_FRAMES, Sample};
use super::mxf::{PARTITION, RANDOM_INDEX, Set, is_partition};
use super::seek::bytes;
use super::timing::Timing;
use crate::error::{Error, damaged, too_large, unsupported};

/// The video track of an OP-Atom file.
#[derive(Debug, Clone)]
pub struct Atom {
    pub rate: FrameRate,
    pub frames: FrameIndex,
    /// GStreamer's caps for the frames.
    pub caps: &'static str,
}

/// Key prefix of an essence element, in the standard form and in Avid's.
pub(super) const ESSENCE: [[u8; 12]; 2] = [
    [6, 14, 43, 52, 1, 2, 1, 1, 13, 1, 3, 1],
    [6, 14, 43, 52, 1, 2, 1, 1, 14, 4, 3, 1],
];
/// Values of the key's next byte that mean video. 0x18 is video with embedded audio, as in DV.
pub(super) const VIDEO: [u8; 3] = [0x05, 0x15, 0x18];
/// Key of an index table segment, without its last byte, which varies.
pub(super) const INDEX: [u8; 15] = [6, 14, 43, 52, 2, 83, 1, 1, 13, 1, 2, 1, 1, 16, 1];
/// Maximum number of packets and of index bytes to read. A day at 60 frames per second takes 100
/// MB.
pub(super) const PACKETS_MAX: usize = 100_000;
pub(super) const INDEX_MAX_BYTES: u64 = 128 << 20;
/// Number of bytes at the start of the first frame that identify the codec.
const HEAD_BYTES: usize = 64;

/// An index table segment (ST 377-1, 11.1).
#[derive(Debug, Clone, Default)]
pub(super) struct Segment {
    /// Number of its first frame.
    start: u64,
    rate: Option<FrameRate>,
    /// Size of each frame in bytes; 0 if sizes vary.
    frame_bytes: u32,
    entries: Vec<Entry>,
}

/// The index entry of one frame, in decoding order.
#[derive(Debug, Clone, Copy)]
struct Entry {
    /// Temporal offset: the distance from this position in presentation order to the frame's
    /// position in stored order.
    shown_to_stored: i8,
    sync: bool,
    /// Whether it is an I-frame with a sequence header, which can start an open GOP.
    has_header: bool,
    offset: u64,
}

impl Atom {
    /// Reads the index of `file`, which has `size_bytes` bytes. Returns `None` if it is not an
    /// OP-Atom file, or has no video.
    ///
    /// # Errors
    /// The essence or its index is unusable, the codec is not known, or the file can't be read.
    pub fn read(file: &mut (impl Read + Seek), size_bytes: u64) -> Result<Option<Self>, Error> {
        let mut essence = None;
        let mut segments = Vec::new();
        let (mut at, mut is_atom) = (0, false);
        for _ in 0..PACKETS_MAX {
            let Some((key, value)) = packet(file, at, size_bytes)? else {
                break;
            };
            let length = value.end - value.start;
            if is_partition(&key) {
                // The operational pattern is the second-to-last field.
                let pattern = bytes(file, value.start + 64..value.end.min(value.start + 80))?;
                if pattern.get(12) != Some(&0x10) {
                    return Ok(None);
                }
                is_atom = true;
            } else if ESSENCE.iter().any(|start| key.starts_with(start)) {
                if essence.is_some() {
                    return Err(unsupported!(
                        "the OP-Atom file has a second essence element at byte {at}"
                    ));
                }
                if !VIDEO.contains(&key[12]) {
                    return Ok(None);
                }
                essence = Some(value.clone());
            } else if key.starts_with(&INDEX) && length <= INDEX_MAX_BYTES {
                segments.extend(Segment::parse(&bytes(file, value.clone())?));
            }
            at = value.end;
        }
        let Some(essence) = essence else {
            if is_atom {
                return Err(damaged!("the OP-Atom file has no essence before byte {at}"));
            }
            return Ok(None);
        };
        let head = essence.start..essence.end.min(essence.start + HEAD_BYTES as u64);
        let caps = caps(&bytes(file, head)?).ok_or_else(|| {
            unsupported!("the essence at byte {} has an unknown codec", essence.start)
        })?;
        let (rate, samples) = frames(segments, &essence)?;
        Ok(Some(Self {
            rate,
            frames: FrameIndex::of_all(samples),
            caps,
        }))
    }
}

impl Atom {
    /// Number of frames, and their timing.
    pub fn timing(&self) -> (u64, Timing) {
        let frames = self.frames.runs().frames();
        (frames, Timing::constant(self.rate, frames))
    }
}

/// Returns the key of the packet at `at` and the byte range of its value; `None` after the last
/// packet. A truncated value ends at the end of the file.
pub(super) fn packet(
    file: &mut (impl Read + Seek),
    at: u64,
    size_bytes: u64,
) -> io::Result<Option<([u8; 16], Range<u64>)>> {
    let head = bytes(file, at..size_bytes.min(at.saturating_add(16 + 9)))?;
    let Ok((key, length, behind)) = klv::header(&head) else {
        return Ok(None);
    };
    let start = at + (head.len() - behind.len()) as u64;
    let end = start.saturating_add(length).min(size_bytes);
    Ok(Some((*key, start..end)))
}

/// Reads the offsets of the partitions from the random index pack, which must not be larger than
/// `max_bytes`.
pub(super) fn partition_offsets(
    file: &mut (impl Read + Seek),
    size_bytes: u64,
    max_bytes: u64,
) -> Result<Vec<u64>, Error> {
    // The pack is the last one in the file, and ends with its own size.
    let length = big_endian(&bytes(file, size_bytes.saturating_sub(4)..size_bytes)?);
    let found = packet(file, size_bytes.saturating_sub(length), size_bytes)?;
    let found = found.filter(|(key, _)| key.starts_with(&PARTITION) && key[13] == RANDOM_INDEX);
    let (_, value) = found.ok_or_else(|| unsupported!("the file has no random index pack"))?;
    if length > max_bytes {
        return Err(too_large!(
            "the random index pack has {length} bytes, but the limit is {max_bytes}"
        ));
    }
    let list = bytes(file, value)?;
    // Each entry has a stream id and an offset.
    let entries = list.as_chunks::<12>().0.iter().take(PACKETS_MAX);
    Ok(entries.map(|entry| big_endian(&entry[4..])).collect())
}

impl Segment {
    pub(super) fn parse(value: &[u8]) -> Option<Self> {
        let set = Set::parse(0, value);
        let [num, den] = set.bytes::<8>(0x3f0b).map(|rate| {
            let (halves, _) = rate.as_chunks::<4>();
            [halves[0], halves[1]].map(u32::from_be_bytes)
        })?;
        let entries = set.property(0x3f0a).and_then(entries);
        Some(Self {
            start: set.bytes(0x3f0c).map_or(0, u64::from_be_bytes),
            rate: FrameRate::new(num, den),
            frame_bytes: set.bytes(0x3f05).map_or(0, u32::from_be_bytes),
            entries: entries.unwrap_or_default(),
        })
    }
}

fn entries(array: &[u8]) -> Option<Vec<Entry>> {
    let mut reader = Reader::new(array);
    reader.skip(4)?;
    let size = usize::try_from(reader.u32()?).ok()?;
    let entry = |bytes: &[u8]| {
        let mut reader = Reader::new(bytes);
        let [shown, _key, flags] = reader.array()?;
        Some(Entry {
            shown_to_stored: i8::from_be_bytes([shown]),
            sync: flags & 0x80 != 0,
            has_header: flags & 0x70 == 0x40,
            offset: reader.u64()?,
        })
    };
    reader.rest().chunks(size.max(1)).map(entry).collect()
}

/// Returns the `count` content packages of an interleaved file of `size_bytes` bytes in stored order,
/// with their offsets in the essence container.
pub(super) fn interleaved(
    mut segments: Vec<Segment>,
    count: u64,
    size_bytes: u64,
) -> Result<Vec<Sample>, Error> {
    for entry in segments.iter_mut().flat_map(|it| &mut it.entries) {
        entry.sync |= entry.has_header;
    }
    let length = match segments.first().ok_or_else(no_index)?.frame_bytes {
        0 => size_bytes,
        size => count.saturating_mul(size.into()).min(size_bytes),
    };
    // The tables do not give the size of the last package.
    let offsets = segments
        .iter()
        .flat_map(|it| &it.entries)
        .map(|it| it.offset);
    let length = offsets
        .max()
        .map_or(length, |last| length.min(last.saturating_add(1)));
    let (_, mut samples) = frames(segments, &(0..length))?;
    if (samples.len() as u64) < count {
        return Err(damaged!(
            "the index tables list {} of {count} frames",
            samples.len()
        ));
    }
    samples.truncate(usize::try_from(count).unwrap_or(usize::MAX));
    Ok(samples)
}

/// Returns the frame rate and the samples in decoding order.
fn frames(
    mut segments: Vec<Segment>,
    essence: &Range<u64>,
) -> Result<(FrameRate, Vec<Sample>), Error> {
    segments.sort_by_key(|segment| segment.start);
    // Writers repeat segments in several partitions.
    segments.dedup_by_key(|segment| segment.start);
    let first = segments.first().ok_or_else(no_index)?;
    let rate = first
        .rate
        .ok_or_else(|| damaged!("the index table has an invalid edit rate"))?;
    let size = u64::from(first.frame_bytes);
    let length = essence.end - essence.start;
    let entries: Vec<Entry> = if let Some(count) = length.checked_div(size) {
        let same = |number| Entry {
            shown_to_stored: 0,
            sync: true,
            has_header: true,
            offset: number * size,
        };
        (0..count.min(MAX_FRAMES as u64)).map(same).collect()
    } else {
        let entries = segments.into_iter().flat_map(|segment| segment.entries);
        // Drop the extra entry that some writers add for the end of the last frame.
        entries.filter(|entry| entry.offset < length).collect()
    };
    let mut shown: Vec<i64> = (0..).take(entries.len()).collect();
    for (frame, entry) in (0..).zip(&entries) {
        let stored = usize::try_from(frame + i64::from(entry.shown_to_stored)).ok();
        if let Some(slot) = stored.and_then(|stored| shown.get_mut(stored)) {
            *slot = frame;
        }
    }
    let ends = entries.iter().skip(1).map(|entry| entry.offset);
    let ends = ends.chain([length]);
    let samples = (0..).zip(entries.iter().zip(ends).zip(shown));
    let samples = samples.map(|(decode_time, ((entry, end), time))| {
        Some(Sample {
            decode_time,
            time,
            duration: 1,
            offset: essence.start + entry.offset,
            size: u32::try_from(end.checked_sub(entry.offset)?).ok()?,
            sync: entry.sync,
        })
    });
    let samples = samples.collect::<Option<Vec<_>>>().ok_or_else(|| {
        damaged!("the offsets in the index table decrease, or are over 4 GiB apart")
    })?;
    if samples.is_empty() {
        return Err(damaged!(
            "the index table lists no frame within the {length} bytes of essence"
        ));
    }
    Ok((rate, samples))
}

fn no_index() -> Error {
    damaged!("the file has no usable index table segment")
}

/// Detects the codec from `head`, the start of the first frame, and returns its GStreamer caps. MXF
/// labels are not used, because Avid's differ from the standard ones.
fn caps(head: &[u8]) -> Option<&'static str> {
    match head {
        // VC-3, ST 2019-1: the size of the header, which is 640 bytes or more, and its version.
        [0, 0, size @ 2..=0x21, _, 1..=3, ..] if *size > 2 || head[3] >= 0x80 => {
            Some("video/x-dnxhd")
        }
        // An access unit delimiter, parameter set or slice after a three- or four-byte start code.
        [0, 0, 0, 1, nal, ..] | [0, 0, 1, nal, ..]
            if matches!(nal & 0x1f, 5..=9) && nal >> 7 == 0 =>
        {
            Some("video/x-h264,stream-format=byte-stream,alignment=au")
        }
        [0, 0, 1, 0xb3, ..] => Some("video/mpeg,mpegversion=2,systemstream=false"),
        [0x1f, 0x07, 0, ..] => Some("video/x-dv,systemstream=false"),
        [0xff, 0x4f, 0xff, 0x51, ..] => Some("image/x-jpc"),
        [_, _, _, _, b'i', b'c', b'p', b'f', ..] => Some("video/x-prores,variant=standard"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use protocol::media::FrameRange;

    use super::*;
    use crate::mxf::tests::klv;

    fn partition(pattern: u8) -> Vec<u8> {
        let mut value = vec![0; 88];
        value[64 + 12] = pattern;
        klv(&[&PARTITION[..], &[2]].concat(), &value)
    }

    fn essence(kind: u8, frames: &[u8]) -> Vec<u8> {
        klv(&[&ESSENCE[0][..], &[kind]].concat(), frames)
    }

    fn index(properties: &[(u16, Vec<u8>)]) -> Vec<u8> {
        let rate = (0x3f0b, [0, 0, 0, 25, 0, 0, 0, 1].to_vec());
        let value = properties.iter().chain([&rate]).flat_map(|(tag, bytes)| {
            let length = u16::try_from(bytes.len()).expect("small");
            [&tag.to_be_bytes()[..], &length.to_be_bytes(), bytes].concat()
        });
        klv(&INDEX, &value.collect::<Vec<_>>())
    }

    fn read(parts: &[Vec<u8>]) -> Option<Atom> {
        let file = parts.concat();
        let size = file.len() as u64;
        Atom::read(&mut Cursor::new(file), size).ok().flatten()
    }

    /// Offset within the essence, size, and presentation rank of each sample.
    fn samples(atom: &Atom) -> Vec<(u64, u32, u64)> {
        let start = (88 + 21) + 21;
        let all = FrameRange {
            start: 0,
            end: atom.frames.runs().frames(),
        };
        let span = atom.frames.span(all, 0).expect("all of them");
        let sample = |coded_frame: &crate::mp4::random_access::RankedSample| {
            (
                coded_frame.offset - start,
                coded_frame.size,
                coded_frame.rank,
            )
        };
        span.samples.iter().map(sample).collect()
    }

    #[test]
    fn frames_of_one_size_follow_each_other() {
        let frame = [&[0, 0, 2, 0x80, 1][..], &[7; 5]].concat();
        let video = essence(0x15, &frame.repeat(3));
        let sizes = index(&[(0x3f05, vec![0, 0, 0, 10])]);
        let random_index = klv(&[&PARTITION[..], &[0x11]].concat(), &[0; 90]);
        let atom = read(&[partition(0x10), video.clone(), sizes.clone(), random_index]);
        let atom = atom.expect("an atom");
        assert_eq!((atom.caps, atom.rate.num()), ("video/x-dnxhd", 25));
        assert_eq!(samples(&atom), [(0, 10, 0), (10, 10, 1), (20, 10, 2)]);
        let audio = essence(0x16, &frame);
        for other in [
            vec![partition(0x01), video.clone(), sizes.clone()],
            vec![partition(0x10), audio, sizes.clone()],
            vec![partition(0x10), video.clone(), video.clone(), sizes],
            vec![partition(0x10), video],
        ] {
            assert!(read(&other).is_none());
        }
    }

    #[test]
    fn frames_are_shown_in_another_order_than_they_are_stored() {
        // Stored as I P B B and displayed as I B B P, followed by an entry for the end.
        let entries = [
            (0, 0xc0, 0),
            (1, 0x22, 4),
            (1, 0x33, 6),
            (-2, 0x33, 7),
            (0, 0, 9),
        ];
        let entries = entries
            .iter()
            .flat_map(|(shown, flags, offset): &(i8, u8, u64)| {
                [
                    &shown.to_be_bytes()[..],
                    &[0, *flags],
                    &offset.to_be_bytes(),
                ]
                .concat()
            });
        let array = [0, 0, 0, 5, 0, 0, 0, 11].into_iter().chain(entries);
        let parts = [
            partition(0x10),
            essence(0x15, &[0, 0, 1, 0xb3, 1, 2, 3, 4, 5]),
            index(&[(0x3f0a, array.collect())]),
        ];
        let atom = read(&parts).expect("an atom");
        assert_eq!(samples(&atom), [(0, 4, 0), (4, 2, 3), (6, 1, 1), (7, 2, 2)]);
        let file = parts.concat();
        for cut in 0..file.len() {
            let _any = read(&[file[..cut].to_vec()]);
        }
    }
}
