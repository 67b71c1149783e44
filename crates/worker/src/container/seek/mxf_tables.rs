//! Pure: finds the seek points of an MXF file in its index tables (SMPTE ST 377-1, 11).
//!
//! Apart from the tables, only the start of the frame at each point is read, to verify it.

use std::io::{self, Read, Seek};

use protocol::media::isobmff::Reader;

use super::mxf::{self, HEADER_MAX_BYTES, Tracks, track_number};
use super::{Point, bytes, regular, spacing};
use crate::container::frame_header::{Entry, Parser};
use crate::container::mp4::random_access::FrameIndex;
use crate::container::mxf::is_partition;
use crate::container::mxf_op_atom::{self, INDEX, INDEX_MAX_BYTES, Segment, packet};

/// The bytes of a key that identify an element of a system item.
const SYSTEM_ITEM: [u8; 4] = [0x0d, 0x01, 0x03, 0x01];
/// Maximum number of packets before the video in a content package.
const ELEMENTS_MAX: usize = 16;

/// A partition with essence.
#[derive(Debug, Clone, Copy)]
struct Body {
    /// The offset of its essence in the essence container, and in the file.
    stream_offset: u64,
    offset: u64,
}

/// Returns the seek points of a file with `frames` frames, and all its frames without their
/// offsets. Returns `None` if the tables are missing, or disagree with the essence.
pub fn points(
    file: &mut (impl Read + Seek),
    size_bytes: u64,
    frames: u64,
    tracks: &Tracks<'_>,
) -> io::Result<Option<(Vec<Point>, FrameIndex)>> {
    let (bodies, segments) = regular!(partitions(file, size_bytes)?);
    let samples = regular!(mxf_op_atom::interleaved(segments, frames, size_bytes));
    let spacing = spacing(frames, tracks.rate);
    let mut points: Vec<Point> = Vec::new();
    let mut first_format = None;
    for (frame, sample) in (0..).zip(&samples) {
        if !sample.sync || points.last().is_some_and(|it| frame < it.frame + spacing) {
            continue;
        }
        let before = bodies.partition_point(|body| body.stream_offset <= sample.offset);
        let body = regular!(bodies[..before].last());
        let mut at = body
            .offset
            .saturating_add(sample.offset - body.stream_offset);
        let mut elements = 0..ELEMENTS_MAX;
        let value = loop {
            regular!(elements.next());
            let (key, value) = regular!(packet(file, at, size_bytes)?);
            match track_number(&key) {
                Some(number) if number == tracks.video_number => break value,
                Some(_) => return Ok(None),
                None => at = value.end,
            }
        };
        let mut parser = Parser::new(tracks.video_codec, None);
        let header = regular!(mxf::frame_header(file, &value, &mut parser)?);
        let is_same = *first_format.get_or_insert(header.format) == header.format;
        regular!((is_same && header.entry != Entry::No).then_some(()));
        points.push(Point {
            frame,
            offset: at,
            time_ns: 0,
            is_closed: header.entry == Entry::Closed,
        });
    }
    let starts_at_zero = points.first().is_some_and(|point| point.frame == 0);
    Ok(starts_at_zero.then(|| (points, FrameIndex::of_all(samples))))
}

/// Reads the start of every partition, up to its essence.
fn partitions(
    file: &mut (impl Read + Seek),
    size_bytes: u64,
) -> io::Result<Option<(Vec<Body>, Vec<Segment>)>> {
    let offsets = mxf_op_atom::partition_offsets(file, size_bytes, INDEX_MAX_BYTES)?;
    let (mut bodies, mut segments) = (Vec::new(), Vec::new());
    let mut at = 0;
    for start in regular!(offsets) {
        let (key, value) = regular!(packet(file, start.max(at), size_bytes)?);
        regular!(is_partition(&key).then_some(()));
        // `BodyOffset`, in table 5 of the standard.
        let field = bytes(file, value.start + 52..value.start + 60)?;
        let stream_offset = regular!(Reader::new(&field).u64());
        at = value.end;
        while at + HEADER_MAX_BYTES <= size_bytes {
            let (key, value) = regular!(packet(file, at, size_bytes)?);
            if key[8..12] == SYSTEM_ITEM {
                bodies.push(Body {
                    stream_offset,
                    offset: at,
                });
                break;
            } else if is_partition(&key) {
                break;
            } else if key.starts_with(&INDEX) && value.end - value.start <= INDEX_MAX_BYTES {
                segments.extend(Segment::parse(&bytes(file, value.clone())?));
            }
            at = value.end;
        }
    }
    Ok(Some((bodies, segments)))
}
