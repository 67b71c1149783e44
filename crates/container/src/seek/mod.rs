//! Pure: random access to MXF files and MPEG transport streams.
//!
//! The probe stores a sparse list of seek points in a [`SeekIndex`]. A worker parses only the
//! [`Window`] between the points around its range. Parsers return an error for anything irregular,
//! and such a file is read by a demuxer from its start.

pub mod mxf;
pub mod mxf_elements;
pub mod mxf_tables;
pub mod ts;
mod ts_audio;
pub mod ts_end;

use std::io::{self, Read, Seek, SeekFrom};
use std::ops::Range;

use protocol::media::isobmff::Reader;
use protocol::media::probe::Seeking;
use protocol::media::{FrameRange, FrameRate};

use super::frame_header::{Entry, FrameHeader};
use super::mp4::audio_packets::Packet;
use super::mp4::samples::{MAX_FRAMES, Sample};
use crate::error::{Error, damaged, too_large, unsupported};
use crate::image_metadata::FieldCounts;

/// The versions of the encoding of a [`SeekIndex`]. Only an index with hidden frames has the second,
/// which a worker that would number them wrongly can't decode.
const VERSION: u64 = 1;
const VERSION_WITH_HIDDEN: u64 = 2;
/// Maximum number of seek points: one every two seconds for an hour.
const POINTS_MAX: u64 = 2000;
/// Minimum distance between seek points.
const SPACING_MS: u64 = 900;

/// What a worker needs to start in the middle of a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SeekIndex {
    /// Size of a transport stream packet; 0 for MXF.
    pub packet_bytes: u8,
    pub video: Track,
    /// All audio tracks in the order of the probe result; empty if any of them can't be seeked.
    pub audio: Vec<Track>,
    /// Maximum difference between the times of audio and video that are stored together.
    pub skew_ns: u64,
    /// In ascending order, starting with frame 0.
    pub points: Vec<Point>,
    /// The numbers of hidden frames before and after those that an MXF file plays. The frames of the
    /// `points` include them.
    pub pre_charge: u64,
    pub roll_out: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Track {
    /// The PID in a transport stream, or the track number in MXF.
    pub id: u32,
    /// The caps that the demuxer gives the track.
    pub caps: String,
    /// The earliest timestamp in a transport stream, at 90 kHz.
    pub first_pts: u64,
}

impl Track {
    /// The value of a field in the caps, which have the form `type, name=(int)1, other=(string)a`.
    pub fn caps_field(&self, name: &str) -> Option<&str> {
        let mut fields = self.caps.split(", ");
        let typed = fields.find_map(|field| field.strip_prefix(name)?.strip_prefix('='))?;
        Some(typed.split_once(')')?.1)
    }
}

/// A keyframe. All frames that are stored before it are displayed before all others.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Point {
    /// Number of frames that are stored before it.
    pub frame: u64,
    pub offset: u64,
    /// Start of the frame with the number `frame` if the frame rate is variable, otherwise 0.
    pub time_ns: u64,
    /// Whether no later frame refers to an earlier one.
    pub is_closed: bool,
}

/// The contents of a part of a file that starts at a seek point.
#[derive(Debug, Default)]
pub struct Window {
    /// The video frames in decoding order. In a transport stream, each covers the packets up to
    /// the next one, and its time is its timestamp.
    pub samples: Vec<Sample>,
    /// The entry of each sample.
    pub entries: Vec<Entry>,
    /// The digest of the frame format, which is the same for all frames.
    pub format: Option<u64>,
    pub field_counts: FieldCounts,
    /// The requested audio tracks, with an error for an irregular one.
    pub audio: Vec<Result<AudioPackets, Error>>,
    /// The duration of each of those tracks in a transport stream.
    pub audio_ns: Vec<u64>,
    /// The payload of the audio in a transport stream, to which its packets refer.
    pub audio_bytes: Vec<u8>,
    /// See [`SeekIndex::skew_ns`].
    pub skew_ns: u64,
}

/// The packets of one audio track, timed in samples from its start.
#[derive(Debug, Clone, Default)]
pub struct AudioPackets {
    pub packets: Vec<Packet>,
    pub rate: u32,
    /// See [`Track::first_pts`].
    pub first_pts: u64,
}

impl Window {
    /// Appends a frame. It fails if its format differs, or if there are too many.
    fn push(&mut self, header: &FrameHeader, bytes: Range<u64>, time: i64) -> Result<(), Error> {
        let offset = bytes.start;
        let differs = |format| *self.format.get_or_insert(format) != format;
        if header.format.is_some_and(differs) {
            return Err(unsupported!("the video format changes at byte {offset}"));
        }
        if self.samples.len() >= MAX_FRAMES {
            return Err(too_large!("the video has more than {MAX_FRAMES} frames"));
        }
        self.samples.push(Sample {
            decode_time: i64::try_from(self.samples.len()).unwrap_or(i64::MAX),
            time,
            duration: 1,
            offset,
            size: frame_size(bytes)?,
            sync: header.entry != Entry::No,
        });
        self.entries.push(header.entry);
        self.field_counts.add(header);
        Ok(())
    }

    /// The times of the frames in ascending order. It fails if two are equal.
    pub fn times(&self) -> Result<Vec<i64>, Error> {
        let mut times: Vec<i64> = self.samples.iter().map(|sample| sample.time).collect();
        times.sort_unstable();
        if let Some([time, _]) = times.windows(2).find(|pair| pair[0] == pair[1]) {
            return Err(damaged!("two frames have the presentation time {time}"));
        }
        Ok(times)
    }

    /// The seek points of a whole file, with the offsets of their samples. It fails unless
    /// it starts with a keyframe, and all frames after the `pre_charge` can be decoded.
    pub fn points(&self, rate: FrameRate, pre_charge: u64) -> Result<Vec<Point>, Error> {
        let times = self.times()?;
        let first = self
            .samples
            .first()
            .ok_or_else(|| unsupported!("the video has no decodable frame"))?;
        let leading = times.partition_point(|time| *time < first.time) as u64;
        if leading > pre_charge && self.entries.first() != Some(&Entry::Closed) {
            return Err(unsupported!("the video starts with an open GOP"));
        }
        let spacing = spacing(times.len() as u64, rate);
        let mut points: Vec<Point> = Vec::new();
        let mut latest = i64::MIN;
        let frames = self.samples.iter().zip(&self.entries).zip(&times);
        for (frame, ((sample, entry), time)) in (0..).zip(frames) {
            let is_due = points.last().is_none_or(|it| frame >= it.frame + spacing);
            if is_due && sample.sync && latest < *time {
                points.push(Point {
                    frame,
                    offset: sample.offset,
                    time_ns: 0,
                    is_closed: *entry == Entry::Closed,
                });
            }
            latest = latest.max(sample.time);
        }
        starting_at_zero(points)
    }
}

/// Checks that the first of `points` is the first frame of the video.
fn starting_at_zero(points: Vec<Point>) -> Result<Vec<Point>, Error> {
    if points.first().is_none_or(|point| point.frame != 0) {
        return Err(unsupported!("the video doesn't start with a keyframe"));
    }
    Ok(points)
}

/// The size of the frame in `bytes`.
fn frame_size(bytes: Range<u64>) -> Result<u32, Error> {
    u32::try_from(bytes.end - bytes.start)
        .map_err(|_| too_large!("the frame at byte {} is larger than 4 GiB", bytes.start))
}

/// Minimum distance in frames between the seek points of a video.
fn spacing(frames: u64, rate: FrameRate) -> u64 {
    rate.frames_in_ms(SPACING_MS)
        .max(frames.div_ceil(POINTS_MAX))
}

impl SeekIndex {
    /// Whether the file stores frames that it doesn't play. mxfdemux can't read it correctly.
    pub const fn hides_frames(&self) -> bool {
        self.pre_charge > 0 || self.roll_out > 0
    }

    /// The seek points before and after the source frames `frames`, without the second at the end
    /// of the file. The first is moved back past up to `open_gops` points that start an open GOP.
    pub fn around(&self, frames: FrameRange, open_gops: usize) -> (Point, Option<Point>) {
        let [start, end] = [frames.start, frames.end].map(|it| it.saturating_add(self.pre_charge));
        let before = self.points.partition_point(|it| it.frame <= start);
        let mut earlier = self.points[..before].iter().rev().take(open_gops + 1);
        let furthest = earlier.clone().next_back();
        let first = earlier.find(|it| it.is_closed).or(furthest);
        let end = self.points[before..].iter().find(|it| it.frame >= end);
        (first.copied().unwrap_or_default(), end.copied())
    }

    /// The value for [`Seeking::index`].
    ///
    /// # Errors
    /// It would be too large, or the points are not in ascending order.
    pub fn encode(&self) -> Result<Vec<u8>, Error> {
        let mut bytes = Vec::new();
        let tracks = self.audio.len() as u64;
        let version: &[u64] = if self.hides_frames() {
            &[VERSION_WITH_HIDDEN, self.pre_charge, self.roll_out]
        } else {
            &[VERSION]
        };
        for number in version {
            put(&mut bytes, *number);
        }
        for number in [self.packet_bytes.into(), self.skew_ns, tracks] {
            put(&mut bytes, number);
        }
        for track in std::iter::once(&self.video).chain(&self.audio) {
            for number in [track.id.into(), track.first_pts, track.caps.len() as u64] {
                put(&mut bytes, number);
            }
            bytes.extend(track.caps.bytes());
        }
        let mut previous = Point::default();
        for point in &self.points {
            let step = |to: u64, from: u64| {
                to.checked_sub(from).ok_or_else(|| {
                    damaged!("the seek point at frame {} is out of order", point.frame)
                })
            };
            put(
                &mut bytes,
                step(point.frame, previous.frame)? << 1 | u64::from(point.is_closed),
            );
            put(&mut bytes, step(point.offset, previous.offset)?);
            put(&mut bytes, step(point.time_ns, previous.time_ns)?);
            previous = *point;
        }
        check_size(&bytes)?;
        Ok(bytes)
    }

    /// Decodes [`Seeking::index`].
    ///
    /// # Errors
    /// It is empty, malformed or of another version.
    pub fn decode(bytes: &[u8]) -> Result<Self, Error> {
        check_size(bytes)?;
        let mut reader = Reader::new(bytes);
        let index = match get(&mut reader) {
            None => None,
            Some(version @ (VERSION | VERSION_WITH_HIDDEN)) => Self::read(reader, version),
            Some(version) => return Err(unsupported!("the seek index has version {version}")),
        };
        index.ok_or_else(|| damaged!("the seek index is truncated or invalid"))
    }

    /// Reads the fields after the version.
    fn read(mut reader: Reader<'_>, version: u64) -> Option<Self> {
        let (pre_charge, roll_out) = match version {
            VERSION => (0, 0),
            _ => (get(&mut reader)?, get(&mut reader)?),
        };
        let packet_bytes = u8::try_from(get(&mut reader)?).ok()?;
        let (skew_ns, tracks) = (get(&mut reader)?, get(&mut reader)?);
        let mut track = || {
            let (id, first_pts) = (u32::try_from(get(&mut reader)?).ok()?, get(&mut reader)?);
            let length = usize::try_from(get(&mut reader)?).ok()?;
            let caps = str::from_utf8(reader.take(length)?).ok()?.to_owned();
            (first_pts < 1 << 33).then_some(Track {
                id,
                caps,
                first_pts,
            })
        };
        let video = track()?;
        let audio = (0..tracks).map(|_| track()).collect::<Option<_>>()?;
        let (mut points, mut point) = (Vec::new(), Point::default());
        while !reader.rest().is_empty() {
            let frames = get(&mut reader)?;
            point = Point {
                frame: point.frame.checked_add(frames >> 1)?,
                offset: point.offset.checked_add(get(&mut reader)?)?,
                time_ns: point.time_ns.checked_add(get(&mut reader)?)?,
                is_closed: frames & 1 == 1,
            };
            points.push(point);
        }
        let is_valid = points.first()?.frame == 0
            && point.frame.max(pre_charge).max(roll_out) < MAX_FRAMES as u64
            && matches!(packet_bytes, 0 | 188 | 192);
        is_valid.then_some(Self {
            packet_bytes,
            video,
            audio,
            skew_ns,
            points,
            pre_charge,
            roll_out,
        })
    }
}

fn check_size(index: &[u8]) -> Result<(), Error> {
    let (size_bytes, max_bytes) = (index.len(), Seeking::INDEX_MAX_BYTES);
    if size_bytes > max_bytes {
        return Err(too_large!(
            "the seek index has {size_bytes} bytes, but the limit is {max_bytes}"
        ));
    }
    Ok(())
}

/// Appends `number` in LEB128.
fn put(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number.to_le_bytes()[0] | 0x80);
        number >>= 7;
    }
    bytes.push(number.to_le_bytes()[0]);
}

fn get(reader: &mut Reader<'_>) -> Option<u64> {
    let mut number = 0;
    for shift in (0..63).step_by(7) {
        let [byte] = reader.array()?;
        number |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(number);
        }
    }
    None
}

/// Reads `range` of `file`, or as much of it as exists.
pub(super) fn bytes(file: &mut (impl Read + Seek), range: Range<u64>) -> io::Result<Vec<u8>> {
    /// Larger reads grow their buffer, because the length comes from the file.
    const RESERVED_MAX: u64 = 1 << 20;
    let length = range.end.saturating_sub(range.start);
    let mut bytes = Vec::with_capacity(usize::try_from(length.min(RESERVED_MAX)).unwrap_or(0));
    file.seek(SeekFrom::Start(range.start))?;
    file.take(length).read_to_end(&mut bytes)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn index() -> SeekIndex {
        let point = |(frame, is_closed)| Point {
            frame,
            offset: frame << 30,
            time_ns: frame * 7,
            is_closed,
        };
        let track = Track {
            id: 0x1011,
            caps: "video/x-h264".to_owned(),
            first_pts: 126_000,
        };
        let points = [(0, true), (10, false), (20, false), (30, false), (40, true)];
        SeekIndex {
            packet_bytes: 192,
            video: track.clone(),
            audio: vec![track; 2],
            skew_ns: 700_000_000,
            points: points.map(point).to_vec(),
            ..SeekIndex::default()
        }
    }

    #[test]
    fn only_an_index_of_this_version_is_decoded() {
        let mut bytes = index().encode().expect("small");
        let reason = |bytes: &[u8]| SeekIndex::decode(bytes).unwrap_err().to_string();
        let invalid = "the seek index is truncated or invalid";

        assert_eq!(SeekIndex::decode(&bytes).unwrap(), index());
        assert_eq!(reason(&bytes[..bytes.len() - 1]), invalid);
        assert_eq!(reason(&[]), invalid);
        bytes[0] = 3;
        assert_eq!(reason(&bytes), "the seek index has version 3");
    }

    #[test]
    fn hidden_frames_are_stored_and_shift_the_window() {
        let index = SeekIndex {
            pre_charge: 7,
            roll_out: 2,
            ..index()
        };
        let (first, end) = index.around(FrameRange { start: 3, end: 14 }, 0);

        assert_eq!((first.frame, end.map(|point| point.frame)), (10, Some(30)));
        assert_eq!(SeekIndex::decode(&index.encode().unwrap()).unwrap(), index);
    }

    #[test]
    fn a_window_starts_earlier_only_at_an_open_gop() {
        let around = |start, end, open_gops| {
            let (first, end) = index().around(FrameRange { start, end }, open_gops);
            (first.frame, end.map(|point| point.frame))
        };
        assert_eq!(around(0, 10, 2), (0, Some(10)));
        assert_eq!(around(10, 21, 2), (0, Some(30)));
        assert_eq!(around(35, 40, 0), (30, Some(40)));
        assert_eq!(around(35, 40, 2), (10, Some(40)));
        assert_eq!(around(40, 41, 2), (40, None));
    }
}
