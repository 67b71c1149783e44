//! Pure: builds on-demand and string-out segments from the fragments of rendered segments.
//!
//! A rendered segment has one fragment per GOP, so whole fragments are copied. Segments of one
//! rendition can come from different encoders while a full playlist names only one init segment, so
//! each H.264 segment also gets its own parameter sets in-band.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::ops::Range;

use protocol::media::isobmff::fragment::{self, Fragment, Init};
use protocol::media::isobmff::{Boxes, Reader, descend};
use protocol::media::manifest::{Segment, Track};

/// Size of a box header, and of the length field before each NAL unit.
const HEADER_BYTES: usize = 8;
const LENGTH_BYTES: usize = 4;
/// Size of the fields of a visual sample entry before its boxes (ISO/IEC 14496-12, 12.1.3).
const VISUAL_ENTRY_BYTES: usize = 78;
/// The NAL unit type of an access unit delimiter (ITU-T H.264, table 7-1).
const DELIMITER: u8 = 9;

/// Why a segment cannot be cut.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Fragment(#[from] fragment::Error),
    #[error("no run of whole fragments covers exactly ticks {0:?}")]
    Coverage(Range<u64>),
    #[error("the fragment at tick {0} does not start with a keyframe")]
    NoKeyframe(u64),
    #[error("the {0} is invalid")]
    Invalid(&'static str),
}

/// The segment of `track` that contains `tick`, if the track starts at `first_tick`.
pub fn segment_at(track: &Track, first_tick: u64, tick: u64) -> Option<&Segment> {
    let offset = tick.checked_sub(first_tick)?;
    let mut end = 0_u64;
    track.segments.iter().find(|segment| {
        end = end.saturating_add(segment.duration);
        offset < end
    })
}

/// Builds a segment from the fragments of `segment` that cover `ticks`. `init` is the init segment
/// that it was written with.
///
/// # Errors
/// A file is damaged, or its fragments don't start and end exactly at `ticks`.
pub fn fragments(init: &[u8], segment: &[u8], ticks: Range<u64>) -> Result<Vec<u8>, Error> {
    let defaults = Init::parse(init)?.defaults;
    let parameter_sets = parameter_sets(init)?;
    let mut output = Vec::new();
    let mut next_tick = ticks.start;
    let mut boxes = Boxes::new(segment);
    while next_tick < ticks.end {
        let rest = boxes.rest();
        let Some((kind, content)) = boxes.next() else {
            break;
        };
        let whole = &rest[..rest.len() - boxes.rest().len()];
        if kind == *b"styp" && output.is_empty() {
            output.extend_from_slice(whole);
        }
        if kind != *b"moof" {
            continue;
        }
        let fragment = Fragment::parse(content, defaults)?;
        let data = boxes.next().filter(|(kind, _)| kind == b"mdat");
        let (_, data) = data.ok_or(fragment::Error::Missing("mdat"))?;
        if fragment.start < ticks.start {
            continue;
        }
        if fragment.start != next_tick {
            break;
        }
        let is_first = next_tick == ticks.start;
        if is_first && !fragment.samples.first().is_some_and(|sample| sample.sync) {
            return Err(Error::NoKeyframe(next_tick));
        }
        let sets: &[&[u8]] = if is_first { &parameter_sets } else { &[] };
        append(&mut output, whole, &fragment, data, sets)?;
        next_tick = next_tick.saturating_add(fragment.duration());
    }
    if ticks.is_empty() || next_tick != ticks.end {
        return Err(Error::Coverage(ticks));
    }
    Ok(output)
}

/// Appends all fragments of `segment` to `output`, moved so that they cover `ticks`. Each gets the
/// parameter sets of `init`, because a player can seek to any of them.
///
/// # Errors
/// A file is damaged, or the segment has another duration.
pub fn append_retimed(
    output: &mut Vec<u8>,
    init: &[u8],
    segment: &[u8],
    ticks: Range<u64>,
) -> Result<(), Error> {
    let defaults = Init::parse(init)?.defaults;
    let sets = parameter_sets(init)?;
    let mut next_tick = ticks.start;
    let mut boxes = Boxes::new(segment);
    while let (rest, Some((kind, content))) = (boxes.rest(), boxes.next()) {
        let whole = &rest[..rest.len() - boxes.rest().len()];
        if kind == *b"styp" && output.is_empty() {
            output.extend_from_slice(whole);
        } else if kind == *b"moof" {
            let fragment = Fragment::parse(content, defaults)?;
            let data = boxes.next().filter(|(kind, _)| kind == b"mdat");
            let (_, data) = data.ok_or(fragment::Error::Missing("mdat"))?;
            let mut moof = whole.to_vec();
            // The worker writes version 1, in which the time has 64 bits.
            match content_range(whole, *b"tfdt").map(|range| &mut moof[range]) {
                Some([1, _, _, _, time @ ..]) if time.len() == 8 => {
                    time.copy_from_slice(&next_tick.to_be_bytes());
                }
                _ => return Err(Error::Invalid("tfdt box")),
            }
            append(output, &moof, &fragment, data, &sets)?;
            next_tick = next_tick.saturating_add(fragment.duration());
        }
    }
    if next_tick != ticks.end {
        return Err(Error::Coverage(ticks));
    }
    Ok(())
}

/// The SPS and PPS of an H.264 init segment as they appear in a sample; empty for other codecs.
///
/// # Errors
/// The init segment is damaged.
pub fn in_band_sets(init: &[u8]) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::new();
    for set in parameter_sets(init)? {
        bytes.extend_from_slice(&size(set.len())?);
        bytes.extend_from_slice(set);
    }
    Ok(bytes)
}

/// Appends the box `moof` and its `data`, with `sets` in the first sample.
fn append(
    output: &mut Vec<u8>,
    moof: &[u8],
    fragment: &Fragment,
    data: &[u8],
    sets: &[&[u8]],
) -> Result<(), Error> {
    let is_adjacent = usize::try_from(fragment.data_offset) == Ok(moof.len() + HEADER_BYTES);
    let first = fragment.samples.first();
    let first = first.and_then(|sample| data.get(..usize::try_from(sample.size).ok()?));
    let first = first
        .filter(|_| is_adjacent && fragment.size_bytes() == data.len() as u64)
        .ok_or(Error::Invalid("sample table of a fragment"))?;
    let (position, inserted) = insertion(first, sets).ok_or(Error::Invalid("first sample"))?;
    let start = output.len();
    output.extend_from_slice(moof);
    if !inserted.is_empty() {
        let field = first_size_field(moof).and_then(|at| output.get_mut(start + at..));
        let field = field.and_then(<[u8]>::first_chunk_mut::<4>);
        *field.ok_or(Error::Invalid("trun box"))? = size(first.len() + inserted.len())?;
    }
    output.extend_from_slice(&size(HEADER_BYTES + data.len() + inserted.len())?);
    output.extend_from_slice(b"mdat");
    output.extend_from_slice(&data[..position]);
    output.extend_from_slice(&inserted);
    output.extend_from_slice(&data[position..]);
    Ok(())
}

fn size(bytes: usize) -> Result<[u8; 4], Error> {
    let bytes = u32::try_from(bytes).map_err(|_| Error::Invalid("size of a fragment"))?;
    Ok(bytes.to_be_bytes())
}

/// The position in `sample` at which `sets` belong, and the bytes to insert there. They follow the
/// access unit delimiter, which must come first (ITU-T H.264, 7.4.1.2.3). `None` if the sample does
/// not consist of NAL units.
fn insertion(sample: &[u8], sets: &[&[u8]]) -> Option<(usize, Vec<u8>)> {
    let mut inserted = Vec::new();
    if sets.is_empty() {
        return Some((0, inserted));
    }
    let mut reader = Reader::new(sample);
    let mut units = Vec::new();
    while !reader.rest().is_empty() {
        let length = usize::try_from(reader.u32()?).ok()?;
        units.push(reader.take(length)?);
    }
    let first = units.first()?;
    let is_delimiter = first.first().is_some_and(|byte| byte & 0x1f == DELIMITER);
    let position = usize::from(is_delimiter) * (LENGTH_BYTES + first.len());
    if !sets.iter().all(|set| units.contains(set)) {
        for set in sets {
            inserted.extend_from_slice(&size(set.len()).ok()?);
            inserted.extend_from_slice(set);
        }
    }
    Some((position, inserted))
}

/// The position in the box `moof` of the content of a `child` of its `traf` box.
fn content_range(moof: &[u8], child: [u8; 4]) -> Option<Range<usize>> {
    let mut range = 0..moof.len();
    for box_type in [b"moof", b"traf", &child] {
        let mut boxes = Boxes::new(moof.get(range.clone())?);
        let (_, content) = boxes.by_ref().find(|(kind, _)| kind == box_type)?;
        let end = range.end - boxes.rest().len();
        range = end - content.len()..end;
    }
    Some(range)
}

/// The offset in the box `moof` of the size of its first sample (ISO/IEC 14496-12, 8.8.8).
fn first_size_field(moof: &[u8]) -> Option<usize> {
    let trun = content_range(moof, *b"trun")?;
    let (_, flags) = Reader::new(moof.get(trun.clone())?).version_flags()?;
    // The flags and the sample count come first, then the optional data offset, flags of the first
    // sample and duration.
    let optional = [0x1, 0x4, 0x100].iter().filter(|flag| flags & **flag != 0);
    (flags & 0x200 != 0).then_some(trun.start + 8 + 4 * optional.count())
}

/// The SPS and PPS of an H.264 init segment; none for other codecs.
fn parameter_sets(init: &[u8]) -> Result<Vec<&[u8]>, Error> {
    let path = [*b"moov", *b"trak", *b"mdia", *b"minf", *b"stbl", *b"stsd"];
    // The entries follow the flags and their count.
    let entries = descend(init, &path).and_then(|stsd| stsd.get(8..));
    let entries = entries.ok_or(fragment::Error::Missing("stsd"))?;
    let Some(entry) = Boxes::new(entries).find(*b"avc1") else {
        return Ok(Vec::new());
    };
    let boxes = entry.get(VISUAL_ENTRY_BYTES..);
    let record = boxes.and_then(|boxes| Boxes::new(boxes).find(*b"avcC"));
    record
        .and_then(sets_of_record)
        .ok_or(Error::Invalid("avcC box"))
}

/// Reads an `AVCDecoderConfigurationRecord` (ISO/IEC 14496-15, 5.3.3.1).
fn sets_of_record(record: &[u8]) -> Option<Vec<&[u8]>> {
    let mut reader = Reader::new(record);
    let [_, _, _, _, length] = reader.array::<5>()?;
    let mut sets = Vec::new();
    // The count of SPS has five bits, and the count of PPS eight.
    for mask in [0x1f, 0xff] {
        let [count] = reader.array::<1>()?;
        for _ in 0..count & mask {
            let length = reader.u16()?;
            sets.push(reader.take(length.into())?);
        }
    }
    (usize::from(length & 0x3) + 1 == LENGTH_BYTES).then_some(sets)
}
