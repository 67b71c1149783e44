//! Pure: joins interleaved MXF files (`OP1a`, SMPTE ST 378), as XDCAM, XAVC and Canon XF write them.
//!
//! The files are concatenated, and their partition packs, index tables and metadata are patched to
//! describe one file. No patch changes a size, so the essence is at the same offsets without them.

use std::io::{Read, Seek};
use std::ops::Range;

use protocol::media::isobmff::Reader;

use super::mxf_write::{
    BODY, BODY_OFFSET, BODY_SID, CLOSED, FOOTER, FOOTER_PARTITION, HEADER, HEADER_BYTE_COUNT,
    PATTERN, PREVIOUS_PARTITION, THIS_PARTITION, pack_key, put, random_index,
};
use super::recipe::Recipe;
use super::{BAD_INDEX, DIFFERENT_FORMATS, Error, TOO_LONG, TRIMMED, no_files, size_of};
use crate::error::damaged;
use crate::mp4::samples::MAX_FRAMES;
use crate::mxf::{self, METADATA, PARTITION};
use crate::mxf_op_atom::{INDEX, INDEX_MAX_BYTES, PACKETS_MAX, packet, partition_offsets};
use crate::seek::bytes;

/// The key of a packet that readers skip.
const FILL: [u8; 16] = [6, 14, 43, 52, 1, 1, 1, 2, 3, 1, 2, 16, 1, 0, 0, 0];
/// The bytes of a key that identify an element of a content package.
const ELEMENT: [u8; 4] = [0x0d, 0x01, 0x03, 0x01];
/// The descriptor properties that must be equal: sample rate, stored height and width, frame
/// layout, aspect ratio, bit depth, subsampling, and the audio's bit depth, rate and channels.
pub(super) const FORMAT_TAGS: [u16; 10] = [
    0x3001, 0x3202, 0x3203, 0x320c, 0x320e, 0x3301, 0x3302, 0x3d01, 0x3d03, 0x3d07,
];

/// One file.
struct Part {
    size_bytes: u64,
    frames: u64,
    partitions: Vec<u64>,
}

/// The state of the joined file while its partitions are patched in order.
#[derive(Default)]
struct Joiner {
    recipe: Recipe,
    /// The stream id and the offset of each partition so far.
    partitions: Vec<(u32, u64)>,
    footer: u64,
    /// Number of frames in the first file, in all files, and before the current one.
    first_frames: u64,
    frames: u64,
    frames_before: u64,
    /// Size of the essence before the current file, and up to the current partition's end.
    essence_before: u64,
    essence_bytes: u64,
    /// Size of each content package according to the first index table; 0 if sizes vary.
    package_bytes: Option<u32>,
}

/// Joins `files`, and keeps the metadata of the first.
///
/// # Errors
/// The files do not fit together, or cannot be read.
pub fn join(files: &mut [impl Read + Seek]) -> Result<Recipe, Error> {
    let (mut parts, mut first) = (Vec::new(), None);
    for (number, file) in files.iter_mut().enumerate() {
        let head = bytes(file, 0..mxf::HEAD_BYTES)?;
        let mut skipped = None;
        let facts =
            mxf::facts(&head, &mut |error| skipped = Some(error)).filter(|facts| !facts.is_atom);
        let facts = facts.ok_or_else(|| {
            DIFFERENT_FORMATS.in_file(number, "it is not an interleaved MXF file")
        })?;
        let essence = facts.essence.ok_or_else(|| match skipped {
            Some(error) => TRIMMED.of_parser(number, error),
            None => TRIMMED.in_file(number, "its material package plays no video"),
        })?;
        TRIMMED.require(essence.pre_charge == 0, number, "it hides its first frames")?;
        let format = (
            mxf::properties(&head, |tag| FORMAT_TAGS.contains(&tag)),
            essence.track_numbers,
        );
        let is_same = *first.get_or_insert_with(|| format.clone()) == format;
        DIFFERENT_FORMATS.require(is_same, number, "it has other descriptors or track numbers")?;
        BAD_INDEX.require(
            (1..=MAX_FRAMES as u64).contains(&essence.frames),
            number,
            format_args!("it declares {} frames", essence.frames),
        )?;
        let size_bytes = size_of(file)?;
        parts.push(Part {
            size_bytes,
            frames: essence.frames,
            partitions: partitions(file, size_bytes)
                .map_err(|error| BAD_INDEX.of_parser(number, error))?,
        });
    }
    let last = parts.last().ok_or_else(no_files)?;
    let size_bytes: u64 = parts.iter().map(|part| part.size_bytes).sum();
    let mut joiner = Joiner {
        footer: size_bytes - last.size_bytes
            + last
                .partitions
                .last()
                .ok_or_else(|| BAD_INDEX.because("the last file has no partition"))?,
        first_frames: parts[0].frames,
        frames: parts.iter().map(|part| part.frames).sum(),
        ..Joiner::default()
    };
    if joiner.frames > MAX_FRAMES as u64 {
        return Err(TOO_LONG.because(format_args!("it has {} frames", joiner.frames)));
    }
    for (number, (file, part)) in files.iter_mut().zip(&parts).enumerate() {
        let ends = part.partitions.iter().skip(1).chain([&part.size_bytes]);
        for (start, end) in part.partitions.iter().zip(ends) {
            joiner.partition(file, number, *start..*end)?;
        }
        joiner.frames_before += part.frames;
        joiner.essence_before = match joiner.package_bytes {
            Some(size @ 1..) => joiner.frames_before * u64::from(size),
            _ => joiner.essence_bytes,
        };
    }
    joiner.recipe.push_bytes(&random_index(&joiner.partitions));
    Ok(joiner.recipe)
}

/// The offsets of the partitions in ascending order, from the random index pack.
fn partitions(file: &mut (impl Read + Seek), size_bytes: u64) -> Result<Vec<u64>, crate::Error> {
    let offsets = partition_offsets(file, size_bytes, 12 * PACKETS_MAX as u64)?;

    let is_valid = offsets.first() == Some(&0)
        && offsets.is_sorted_by(|a, b| a < b)
        && offsets.last() < Some(&size_bytes);
    if !is_valid {
        return Err(damaged!("the random index pack lists invalid offsets"));
    }
    Ok(offsets)
}

impl Joiner {
    /// Appends the partition at `range` of the file with the index `number`.
    fn partition(
        &mut self,
        file: &mut (impl Read + Seek),
        number: usize,
        range: Range<u64>,
    ) -> Result<(), Error> {
        let is_header = self.partitions.is_empty();
        let mut at = range.start;
        let mut body_offset = 0;
        while let Some((key, value)) = packet(file, at, range.end)? {
            if key[8..12] == ELEMENT {
                self.essence_bytes = (range.end - at).saturating_add(body_offset);
                break;
            }
            BAD_INDEX.require(
                value.end - value.start <= INDEX_MAX_BYTES,
                number,
                format_args!("the KLV packet at byte {at} is too large"),
            )?;
            let (mut new_key, mut content) = (key.to_vec(), None);
            if at == range.start {
                let mut pack = bytes(file, value.clone())?;
                let is_pack = key.starts_with(&PARTITION) && pack.len() >= PATTERN;
                BAD_INDEX.require(
                    is_pack,
                    number,
                    format_args!("there is no partition pack at byte {at}"),
                )?;
                (new_key, body_offset) = self.patch_pack(&mut pack);
                content = Some(pack);
            } else if key.starts_with(&INDEX) {
                let mut segment = bytes(file, value.clone())?;
                if !self.patch_index(number, &mut segment)? {
                    new_key = FILL.to_vec();
                }
                content = Some(segment);
            } else if !is_header {
                // Hide the copies of the metadata, and the file's own list of partitions.
                new_key = FILL.to_vec();
            } else if key.starts_with(&METADATA) {
                let mut set = bytes(file, value.clone())?;
                self.patch_durations(&mut set);
                content = Some(set);
            }
            self.recipe.push_bytes(&new_key);
            let kept = content.as_ref().map_or(value.end, |_| value.start);
            self.recipe.push_file(number, at + 16..kept);
            self.recipe.push_bytes(&content.unwrap_or_default());
            at = value.end;
        }
        self.recipe.push_file(number, at..range.end);
        Ok(())
    }

    /// Patches a partition pack. Returns its new key, and the offset of its essence in the stream.
    fn patch_pack(&mut self, pack: &mut [u8]) -> (Vec<u8>, u64) {
        let offset = self.recipe.size_bytes();
        let previous = self.partitions.last().map_or(0, |(_, offset)| *offset);
        let stream = Reader::new(&pack[BODY_SID..]).u32().unwrap_or(0);
        let own = Reader::new(&pack[BODY_OFFSET..]).u64().unwrap_or(0);
        let body_offset = own.saturating_add(self.essence_before);
        self.partitions.push((stream, offset));
        put(pack, THIS_PARTITION, &offset.to_be_bytes());
        put(pack, PREVIOUS_PARTITION, &previous.to_be_bytes());
        put(pack, FOOTER_PARTITION, &self.footer.to_be_bytes());
        if stream != 0 {
            put(pack, BODY_OFFSET, &body_offset.to_be_bytes());
        }
        if offset == 0 {
            return (pack_key(HEADER, CLOSED), body_offset);
        }
        put(pack, HEADER_BYTE_COUNT, &[0; 8]);
        let kind = if offset == self.footer { FOOTER } else { BODY };
        (pack_key(kind, CLOSED), body_offset)
    }

    /// Moves an index table segment behind the previous files. Returns whether it is needed.
    fn patch_index(&mut self, number: usize, segment: &mut [u8]) -> Result<bool, Error> {
        let size = mxf::Set::parse(0, segment).bytes(0x3f05);
        let size = size.map_or(0, u32::from_be_bytes);
        let is_same = *self.package_bytes.get_or_insert(size) == size;
        DIFFERENT_FORMATS.require(
            is_same,
            number,
            "its index table has another edit unit size",
        )?;
        for_each_property(segment, |tag, value| match tag {
            // If all packages have the same size, the first file's segment covers the recording.
            0x3f0d if size > 0 => change(value, |_| self.frames),
            0x3f0c => change(value, |start| start.saturating_add(self.frames_before)),
            0x3f0a if value.len() > 8 => {
                let entry_bytes = Reader::new(&value[4..]).u32().unwrap_or(0).max(11);
                for entry in value[8..].chunks_exact_mut(entry_bytes as usize) {
                    change(&mut entry[3..11], |offset| {
                        offset.saturating_add(self.essence_before)
                    });
                }
            }
            _ => {}
        });
        Ok(size == 0 || self.frames_before == 0)
    }

    /// Extends the durations in a metadata set. They are scaled, because audio tracks can count
    /// samples.
    fn patch_durations(&self, set: &mut [u8]) {
        for_each_property(set, |tag, value| {
            if matches!(tag, 0x0202 | 0x3002) {
                change(value, |duration| {
                    let scaled = duration.checked_mul(self.frames);
                    scaled.map_or(duration, |scaled| scaled.div_ceil(self.first_frames))
                });
            }
        });
    }
}

fn for_each_property(mut set: &mut [u8], mut visit: impl FnMut(u16, &mut [u8])) {
    while let Some((&mut [a, b, c, d], rest)) = set.split_first_chunk_mut()
        && let Some((value, rest)) = rest.split_at_mut_checked(u16::from_be_bytes([c, d]).into())
    {
        visit(u16::from_be_bytes([a, b]), value);
        set = rest;
    }
}

/// Changes a 64-bit property.
fn change(value: &mut [u8], new: impl FnOnce(u64) -> u64) {
    if let Ok(bytes) = <&mut [u8; 8]>::try_from(value) {
        *bytes = new(u64::from_be_bytes(*bytes)).to_be_bytes();
    }
}
