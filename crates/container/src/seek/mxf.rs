//! Pure: locates the frames and audio of a frame-wrapped MXF file (SMPTE ST 379-1).
//!
//! The presentation order comes from the frames' own headers, because the temporal offsets in
//! index tables can be wrong, as in the long-GOP H.264 files of FFmpeg 5.1.

use std::io::{self, Read, Seek};
use std::ops::Range;

use protocol::media::FrameRate;
use protocol::media::klv::LABEL;

use super::{AudioPackets, Window, bytes};
use crate::error::{Error, OnSkip, damaged, unsupported};
use crate::frame_header::{self, Entry, FrameHeader, Order, Parser};
use crate::mp4::audio_packets::Packet;
use crate::mxf_op_atom::{ESSENCE, packet};

/// The lengths of the start of a frame that are searched for its first slice header, in turn.
const HEAD_BYTES: [u64; 3] = [512, 32 << 10, 1 << 20];
/// Maximum size of a key and a length.
pub(super) const HEADER_MAX_BYTES: u64 = 16 + 9;

/// The tracks to locate.
#[derive(Debug)]
pub struct Tracks<'a> {
    pub rate: FrameRate,
    pub video_number: u32,
    pub video_codec: &'a str,
    /// Whether the video is H.264 with only keyframes. They can rely on the parameter sets of the
    /// first one.
    pub is_intra: bool,
    pub audio: Vec<PcmTrack>,
}

#[derive(Debug, Clone, Copy)]
pub struct PcmTrack {
    pub number: u32,
    pub rate: u32,
    /// Bytes per sample of all channels.
    pub sample_bytes: u32,
}

/// The track number in the key of an essence element.
pub(super) fn track_number(key: &[u8; 16]) -> Option<u32> {
    // The eighth byte is the version of the registry.
    let is_essence = key[..7] == ESSENCE[0][..7] && key[8..12] == ESSENCE[0][8..];
    let number = key.last_chunk().filter(|_| is_essence)?;
    Some(u32::from_be_bytes(*number))
}

/// Parses the headers of the frame in `value`; `None` if they are invalid, or those of a second
/// field.
pub(super) fn frame_header(
    file: &mut (impl Read + Seek),
    value: &Range<u64>,
    tracks: &Tracks<'_>,
    parser: &mut Parser,
) -> io::Result<Option<FrameHeader>> {
    for length in HEAD_BYTES {
        let head = bytes(file, value.start..value.end.min(value.start + length))?;
        if let Some(mut header) = parser.parse(&head) {
            if tracks.is_intra {
                header.order = Order::Immediate;
                if header.entry == Entry::No {
                    header.entry = Entry::Closed;
                }
            }
            return Ok(Some(header).filter(|header| !header.is_second_field));
        }
    }
    Ok(None)
}

/// Consecutive packets without damage.
#[derive(Debug, Default)]
struct Run {
    /// The offset of each frame's key, its value and its headers.
    frames: Vec<(u64, Range<u64>, FrameHeader)>,
    /// The audio elements: their track, the number of `frames` before them, and their value.
    audio: Vec<(usize, usize, Range<u64>)>,
    /// The size of the damage that follows.
    damaged_bytes: u64,
}

/// Parses the packets in `range`, which should have the frames `frames`. Also returns the offset of
/// each frame's key. Frames that are lost in damaged parts become empty samples.
pub fn window(
    file: &mut (impl Read + Seek),
    range: Range<u64>,
    frames: Range<u64>,
    tracks: &Tracks<'_>,
    on_skip: OnSkip<'_>,
) -> Result<(Window, Vec<u64>), Error> {
    let runs = runs(file, range, tracks, on_skip)?;
    let found: u64 = runs.iter().map(|run| run.frames.len() as u64).sum();
    let mut lost = frames.end.saturating_sub(frames.start + found);
    let mut damaged_bytes: u64 = runs.iter().map(|run| run.damaged_bytes).sum();
    let (mut window, mut offsets) = (Window::default(), Vec::new());
    // The elements of each audio track, with the number of frames before each.
    let mut elements = vec![Vec::new(); tracks.audio.len()];
    let mut next_time = 0;
    for run in runs {
        for (track, before, value) in run.audio {
            elements[track].push((offsets.len() + before, value));
        }
        let orders: Vec<_> = run.frames.iter().map(|it| it.2.order).collect();
        let times = frame_header::times(&orders).ok_or_else(|| {
            unsupported!("the frames' headers don't give their presentation order")
        })?;
        let shift = next_time - times.iter().min().unwrap_or(&0);
        for ((offset, value, header), time) in run.frames.into_iter().zip(times) {
            window.push(&header, value, time + shift)?;
            offsets.push(offset);
            next_time = next_time.max(time + shift + 1);
        }
        // If several parts are damaged, each has lost frames in proportion to its size.
        let share = u128::from(lost) * u128::from(run.damaged_bytes);
        let share = (share + u128::from(damaged_bytes / 2)) / u128::from(damaged_bytes.max(1));
        for _ in 0..share {
            window.push(&FrameHeader::default(), 0..0, next_time)?;
            offsets.push(0);
            (next_time, lost) = (next_time + 1, lost - 1);
        }
        damaged_bytes -= run.damaged_bytes;
    }
    let audio = tracks.audio.iter().zip(&elements);
    window.audio = audio
        .map(|(track, elements)| {
            let packets = track.packets(elements, frames.start, tracks.rate);
            let locate =
                |error: Error| error.within(format_args!("audio track {:#x}", track.number));
            let reason = "an element precedes the first frame, or has an invalid size";
            packets.ok_or_else(|| locate(unsupported!("{reason}")))
        })
        .collect();
    Ok((window, offsets))
}

fn runs(
    file: &mut (impl Read + Seek),
    range: Range<u64>,
    tracks: &Tracks<'_>,
    on_skip: OnSkip<'_>,
) -> Result<Vec<Run>, Error> {
    let mut parser = Parser::new(tracks.video_codec, None);
    let (mut runs, mut run) = (Vec::new(), Run::default());
    let mut at = range.start;
    while at < range.end {
        let start = at;
        let found = packet(file, at, u64::MAX / 2)?.filter(|(key, _)| key.starts_with(&LABEL));
        if let Some((key, value)) = found {
            if value.end > range.end {
                return Err(damaged!(
                    "the KLV packet at byte {start} lacks {} bytes",
                    value.end - range.end
                ));
            }
            let number = track_number(&key);
            at = value.end;
            if let Some(track) = tracks.audio.iter().position(|it| Some(it.number) == number) {
                run.audio.push((track, run.frames.len(), value));
                continue;
            } else if number != Some(tracks.video_number) {
                continue;
            }
            // An empty element stands for a dropped frame, which is not damage.
            if value.is_empty() {
                return Err(unsupported!("the video element at byte {start} is empty"));
            }
            if let Some(header) = frame_header(file, &value, tracks, &mut parser)? {
                run.frames.push((start, value, header));
                continue;
            }
            // Only zeros are taken for damage. Other data can be a layout that isn't supported.
            let head = bytes(
                file,
                value.start..value.end.min(value.start + HEAD_BYTES[0]),
            )?;
            if head.last() != Some(&0) {
                return Err(no_frame_header(start));
            }
        }
        let next = next_frame(file, at.max(start + 1)..range.end, tracks.video_number)?;
        on_skip(damaged!(
            "the {} bytes at byte {start} are not a valid KLV packet or frame",
            next - start
        ));
        run.damaged_bytes = next - start;
        runs.push(std::mem::take(&mut run));
        at = next;
    }
    runs.push(run);
    Ok(runs)
}

/// The error for a video element at `offset` for which [`frame_header`] returns `None`.
pub(super) fn no_frame_header(offset: u64) -> Error {
    unsupported!("the video element at byte {offset} doesn't start with a frame header")
}

/// The offset of the first key of the track `number` in `range`, or else the end of `range`.
fn next_frame(file: &mut (impl Read + Seek), range: Range<u64>, number: u32) -> io::Result<u64> {
    const BLOCK_BYTES: usize = 1 << 20;
    for start in range.clone().step_by(BLOCK_BYTES) {
        let block = bytes(file, start..range.end.min(start + BLOCK_BYTES as u64 + 15))?;
        let mut keys = block.windows(16).filter_map(<[u8]>::first_chunk);
        if let Some(position) = keys.position(|key| track_number(key) == Some(number)) {
            return Ok(start + position as u64);
        }
    }
    Ok(range.end)
}

impl PcmTrack {
    /// Times the `elements` of this track. Each belongs to the frame before it. Returns `None` if one
    /// comes before the first frame.
    fn packets(
        self,
        elements: &[(usize, Range<u64>)],
        first_frame: u64,
        rate: FrameRate,
    ) -> Option<AudioPackets> {
        /// Maximum difference between the counted and the nominal time, in samples.
        const DRIFT_MAX: u64 = 48;
        let num = u128::from(rate.num());
        let scaled =
            |frame: u64| u128::from(frame) * u128::from(rate.den()) * u128::from(self.rate);
        let nominal = |frame: u64| i64::try_from((scaled(frame) + num / 2) / num).ok();
        let mut packets = Vec::new();
        let mut start = nominal(first_frame)?;
        let mut correction = None;
        for (frames_before, value) in elements {
            let frame = first_frame + frames_before.checked_sub(1)? as u64;
            let size = u32::try_from(value.end - value.start).ok()?;
            let samples = size.checked_div(self.sample_bytes)?;
            let due = nominal(frame)?;
            let follows_gap = due.abs_diff(start) > DRIFT_MAX;
            if follows_gap {
                start = due;
            }
            // At NTSC rates, writers distribute the samples differently among five frames. They
            // agree where a frame starts exactly at a sample.
            if scaled(frame).is_multiple_of(num) {
                correction.get_or_insert(due - start);
            }
            packets.push(Packet {
                start,
                samples,
                offset: value.start,
                size: samples * self.sample_bytes,
                follows_gap,
            });
            start = start.checked_add(samples.into())?;
        }
        for packet in &mut packets {
            packet.start += correction.unwrap_or(0);
        }
        Some(AudioPackets {
            packets,
            rate: self.rate,
            first_pts: 0,
        })
    }
}
