//! Pure: finds the seek points of an MXF file in its index tables (SMPTE ST 377-1, 11).
//!
//! Apart from the tables, only the start of the frame at each point is read, to verify it.

use std::io::{Read, Seek};
use std::ops::Range;

use protocol::media::isobmff::Reader;

use super::mxf::{self, HEADER_MAX_BYTES, Tracks, track_number};
use super::{Point, bytes, spacing, starting_at_zero};
use crate::error::{Error, damaged, unsupported};
use crate::frame_header::{Entry, Parser};
use crate::mp4::random_access::FrameIndex;
use crate::mxf::is_partition;
use crate::mxf_op_atom::{self, INDEX, INDEX_MAX_BYTES, Segment, packet};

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
/// offsets.
///
/// # Errors
/// The tables are missing or disagree with the essence, or the file can't be read.
pub fn points(
    file: &mut (impl Read + Seek),
    size_bytes: u64,
    frames: u64,
    tracks: &Tracks<'_>,
) -> Result<(Vec<Point>, FrameIndex), Error> {
    let (bodies, segments) = partitions(file, size_bytes)?;
    let samples = mxf_op_atom::interleaved(segments, frames, size_bytes)?;
    let spacing = spacing(frames, tracks.rate);
    let mut points: Vec<Point> = Vec::new();
    let mut first_format = None;
    for (frame, sample) in (0..).zip(&samples) {
        if !sample.sync || points.last().is_some_and(|it| frame < it.frame + spacing) {
            continue;
        }
        let before = bodies.partition_point(|body| body.stream_offset <= sample.offset);
        let locate = |error: Error| error.within(format_args!("index entry {frame}"));
        let body = bodies[..before]
            .last()
            .ok_or_else(|| locate(damaged!("no partition contains its offset")))?;
        let mut at = body
            .offset
            .saturating_add(sample.offset - body.stream_offset);
        let mut elements = 0..ELEMENTS_MAX;
        let value = loop {
            if elements.next().is_none() {
                return Err(locate(unsupported!(
                    "{ELEMENTS_MAX} packets precede its video"
                )));
            }
            let (key, value) = required_packet(file, at, size_bytes).map_err(locate)?;
            match track_number(&key) {
                Some(number) if number == tracks.video_number => break value,
                Some(number) => {
                    return Err(locate(unsupported!(
                        "it points to track {number:#010x} instead of the video"
                    )));
                }
                None => at = value.end,
            }
        };
        let mut parser = Parser::new(tracks.video_codec, None);
        let header = mxf::frame_header(file, &value, tracks, &mut parser)?;
        let header = header.ok_or_else(|| locate(mxf::no_frame_header(at)))?;
        if header.entry == Entry::No {
            return Err(locate(damaged!("its frame is not a keyframe")));
        }
        if header
            .format
            .is_some_and(|format| *first_format.get_or_insert(format) != format)
        {
            return Err(locate(unsupported!("the video format changes")));
        }
        points.push(Point {
            frame,
            offset: at,
            time_ns: 0,
            is_closed: header.entry == Entry::Closed,
        });
    }
    Ok((starting_at_zero(points)?, FrameIndex::of_all(samples)))
}

/// Reads the start of every partition, up to its essence.
fn partitions(
    file: &mut (impl Read + Seek),
    size_bytes: u64,
) -> Result<(Vec<Body>, Vec<Segment>), Error> {
    let offsets = mxf_op_atom::partition_offsets(file, size_bytes, INDEX_MAX_BYTES)?;
    let (mut bodies, mut segments) = (Vec::new(), Vec::new());
    let mut at = 0;
    for start in offsets {
        let (key, value) = required_packet(file, start.max(at), size_bytes)?;
        if !is_partition(&key) {
            return Err(damaged!(
                "the random index pack lists byte {start}, where no partition starts"
            ));
        }
        // `BodyOffset`, in table 5 of the standard.
        let field = bytes(file, value.start + 52..value.start + 60)?;
        let stream_offset = Reader::new(&field)
            .u64()
            .ok_or_else(|| damaged!("the partition pack at byte {start} is truncated"))?;
        at = value.end;
        while at + HEADER_MAX_BYTES <= size_bytes {
            let (key, value) = required_packet(file, at, size_bytes)?;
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
    Ok((bodies, segments))
}

fn required_packet(
    file: &mut (impl Read + Seek),
    at: u64,
    size_bytes: u64,
) -> Result<([u8; 16], Range<u64>), Error> {
    packet(file, at, size_bytes)?.ok_or_else(|| damaged!("there is no KLV packet at byte {at}"))
}
