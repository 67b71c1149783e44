//! Finds the bytes of the timecode tracks in a MOV or MP4 file.
//!
//! The start timecode is a sample among the media data, but editing it doesn't change the footage.
//! The index that locates it can be at the end of the file, so it is read before the file is hashed.

use std::io::{self, Read, Seek};
use std::ops::Range;

use protocol::media::binary::read_array;
use protocol::media::isobmff::Header;

/// Maximum number of boxes that are inspected at each level.
const BOXES_MAX: usize = 64;
/// Maximum number of chunks in a timecode track. Nearly all tracks have one.
const CHUNKS_MAX: u64 = 1024;
/// Size of a `tmcd` sample, which is a frame number.
const SAMPLE_BYTES: u64 = 4;

/// The type of a box, and the position of its payload.
type Atom = ([u8; 4], Range<u64>);

/// Returns the description of each timecode track and the first sample of its chunks, sorted by
/// offset. Other formats and damaged indexes have none.
///
/// If a track starts before the media data, a tool has moved that without updating the index. The
/// whole file is then returned, so that it gets no essence hash and can't pass for a metadata edit.
pub(super) fn ranges(
    file: &mut (impl Read + Seek),
    size_bytes: u64,
) -> io::Result<Vec<Range<u64>>> {
    let mut ranges = Vec::new();
    let Some(moov) = find(file, 0..size_bytes, &[b"moov"])? else {
        return Ok(ranges);
    };
    let media_start = find(file, 0..size_bytes, &[b"mdat"])?.map_or(0, |media| media.start);

    for (kind, track) in children(file, moov)? {
        if &kind != b"trak" {
            continue;
        }
        let Some(table) = find(file, track.clone(), &[b"mdia", b"minf", b"stbl"])? else {
            continue;
        };
        let tables = children(file, table)?;
        if has_timecode_samples(file, &tables)? {
            ranges.push(track);
            for offset in chunk_offsets(file, &tables, CHUNKS_MAX)? {
                ranges.push(offset..offset.saturating_add(SAMPLE_BYTES));
            }
        } else if chunk_offsets(file, &tables, 1)?
            .iter()
            .any(|first| *first < media_start)
        {
            ranges.push(0..size_bytes);
        }
    }
    ranges.sort_unstable_by_key(|range| range.start);
    Ok(ranges)
}

fn has_timecode_samples(file: &mut (impl Read + Seek), tables: &[Atom]) -> io::Result<bool> {
    match tables.iter().find(|(kind, _)| kind == b"stsd") {
        // The format follows the version, the number of entries and the size of the first entry.
        Some((_, stsd)) if stsd.end - stsd.start >= 16 => {
            Ok(&read_array(file, stsd.start + 12)? == b"tmcd")
        }
        _ => Ok(false),
    }
}

fn chunk_offsets(
    file: &mut (impl Read + Seek),
    tables: &[Atom],
    limit: u64,
) -> io::Result<Vec<u64>> {
    let mut tables = tables.iter();
    let Some((kind, table)) = tables.find(|(kind, _)| matches!(kind, b"stco" | b"co64")) else {
        return Ok(Vec::new());
    };
    let width = if kind == b"co64" { 8 } else { 4 };
    let count = (table.end - table.start).saturating_sub(8) / width;
    let offsets = (0..count.min(limit)).map(|index| {
        let at = table.start + 8 + index * width;
        Ok(match width {
            8 => u64::from_be_bytes(read_array(file, at)?),
            _ => u32::from_be_bytes(read_array(file, at)?).into(),
        })
    });
    offsets.collect()
}

/// The payload of the first box at `path` inside `parent`.
fn find(
    file: &mut (impl Read + Seek),
    mut parent: Range<u64>,
    path: &[&[u8; 4]],
) -> io::Result<Option<Range<u64>>> {
    for target in path {
        let mut children = children(file, parent)?.into_iter();
        let Some((_, payload)) = children.find(|(kind, _)| kind == *target) else {
            return Ok(None);
        };
        parent = payload;
    }
    Ok(Some(parent))
}

/// The boxes in `parent`, up to the first invalid one.
fn children(file: &mut (impl Read + Seek), parent: Range<u64>) -> io::Result<Vec<Atom>> {
    let (mut boxes, mut at) = (Vec::new(), parent.start);
    while boxes.len() < BOXES_MAX
        && let Some(header) = Header::read(file, at, parent.end)?
        && let Some(header) = header.within(parent.end - at)
    {
        boxes.push((header.kind, at + header.head_bytes..at + header.size_bytes));
        at += header.size_bytes;
    }
    Ok(boxes)
}
