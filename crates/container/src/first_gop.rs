//! Pure: finds the first decodable frame of a stream that can start in the middle of a GOP.
//!
//! Frames before the first keyframe can't be decoded. If that keyframe starts an open GOP, neither
//! can its leading frames, which follow it in decoding order but are displayed before it.

use std::ops::Range;

use super::bits::Bits;
use super::coded_frames::{H264, size, units};
use super::nal::{nal_units, sei_messages, unescape};

/// Codecs that are known to flag their keyframes in every container.
const CODECS: [&str; 8] = [
    "av1", "h264", "hevc", "mpeg1", "mpeg2", "mpeg4", "vp8", "vp9",
];
/// Number of frames that are searched for a keyframe. A stream without one is decoded from its
/// start.
const SEARCHED_FRAMES: u32 = 1200;

/// Number of bytes at the start of a frame that [`is_lost`] needs.
pub const LOST_HEAD_BYTES: u32 = 16;

/// How a coded frame depends on others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FrameType {
    /// A keyframe after which no frame refers to an earlier one.
    Closed,
    /// A keyframe whose leading frames can refer to the previous GOP.
    Open,
    /// A recovery point of periodic intra refresh. This many frames, starting with it, are
    /// incomplete if decoding starts there.
    Recovering(u32),
    /// A frame that can be displayed before the frame that precedes it.
    Reordered,
    Predicted,
}

impl FrameType {
    /// Classifies a frame by its first headers, or else by the container's keyframe flag.
    /// `length_bytes` is the size of the length before each NAL unit; `None` for start codes.
    pub fn of(codec: &str, frame: &[u8], length_bytes: Option<usize>, is_flagged: bool) -> Self {
        let mut nal_units = nal_units(frame, length_bytes);
        let parsed = match codec {
            "h264" => Self::of_h264(nal_units, is_flagged),
            "hevc" => nal_units.find_map(Self::of_hevc),
            "mpeg1" | "mpeg2" | "mpeg4" => Self::of_mpeg(frame),
            "av1" => Self::of_av1(frame),
            "vp8" | "vp9" => Some(match size(codec, frame) {
                Some(_) => Self::Closed,
                None => Self::Predicted,
            }),
            _ => None,
        };
        parsed.unwrap_or(if is_flagged {
            Self::Closed
        } else {
            Self::Predicted
        })
    }

    fn of_h264<'a>(units: impl Iterator<Item = &'a [u8]>, is_flagged: bool) -> Option<Self> {
        let mut recovery = None;
        for (header, payload) in units.filter_map(<[u8]>::split_first) {
            let slice = match header & 31 {
                5 => return Some(Self::Closed),
                6 => {
                    recovery = recovery.or_else(|| recovery_frames(payload));
                    continue;
                }
                1 | 2 => H264::default().slice(&unescape(payload, 32), false),
                _ => None,
            };
            let Some(slice) = slice else { continue };
            return Some(match recovery {
                _ if slice.is_bidirectional => Self::Reordered,
                Some(frames @ 1..) if !slice.is_intra => Self::Recovering(frames),
                _ if is_flagged && (slice.is_intra || recovery.is_some()) => Self::Open,
                _ => Self::Predicted,
            });
        }
        None
    }

    /// The types of NAL units are those of ITU-T H.265, table 7-1.
    fn of_hevc(unit: &[u8]) -> Option<Self> {
        let [header, layer] = *unit.first_chunk()?;
        match header >> 1 & 63 {
            // Frames of the base layer to which no other refers are B-frames in practice.
            0 if layer & 7 == 1 => Some(Self::Reordered),
            0..=5 => Some(Self::Predicted),
            6..=9 => Some(Self::Reordered),
            16 | 21 => Some(Self::Open),
            17..=20 => Some(Self::Closed),
            _ => None,
        }
    }

    /// Reads the first frame header of a temporal unit (AV1, 5.3 and 5.9.2).
    fn of_av1(mut unit: &[u8]) -> Option<Self> {
        loop {
            let header = *unit.first().filter(|header| *header & 2 != 0)?;
            unit = unit.get(1 + usize::from(header >> 2 & 1)..)?;
            let digits = unit.iter().take(8).position(|byte| *byte < 0x80)? + 1;
            let (length, rest) = unit.split_at(digits);
            match (header >> 3 & 15, *rest.first().unwrap_or(&0)) {
                // `reduced_still_picture_header`.
                (1, bits) if bits & 8 != 0 => return Some(Self::Closed),
                // `show_existing_frame`, which can show a keyframe.
                (3 | 6, 0x80..) => return None,
                (3 | 6, ..0x20) => return Some(Self::Closed),
                (3 | 6, _) => return Some(Self::Predicted),
                _ => {}
            }
            let length = length.iter().rev();
            unit = rest.get(length.fold(0, |sum, byte| sum << 7 | usize::from(byte & 0x7f))..)?;
        }
    }

    /// Reads a picture header (ISO/IEC 13818-2, 6.2.3) or a VOP header (ISO/IEC 14496-2, 6.2.5).
    /// libav never decodes the leading frames of the first MPEG-4 GOP.
    fn of_mpeg(frame: &[u8]) -> Option<Self> {
        let mut keyframe = Self::Open;
        for unit in units(frame) {
            let kind = match *unit {
                [0xb8, _, _, _, flags, ..] if flags & 0x40 != 0 => {
                    keyframe = Self::Closed;
                    continue;
                }
                [0, _, bits, ..] => bits >> 3 & 7,
                [0xb6, bits, ..] => (bits >> 6) + 1,
                _ => continue,
            };
            return Some(match kind {
                1 => keyframe,
                3 => Self::Reordered,
                _ => Self::Predicted,
            });
        }
        None
    }
}

/// `recovery_frame_cnt` of the recovery point in an H.264 SEI unit (ITU-T H.264, D.1.8).
fn recovery_frames(payload: &[u8]) -> Option<u32> {
    const RECOVERY_POINT: usize = 6;
    let bytes = unescape(payload, 4096);
    let (_, message) = sei_messages(&bytes).find(|(kind, _)| *kind == RECOVERY_POINT)?;
    Bits::new(message).unsigned()
}

/// Whether [`FrameType::of`] reads the type of this codec's frames from their headers.
pub fn has_frame_types(codec: &str) -> bool {
    CODECS.contains(&codec)
}

/// Whether the data of `frame` is missing. An interrupted copy or a failing card leaves zeros, with
/// which no frame of these codecs starts.
pub fn is_lost(codec: &str, frame: &[u8]) -> bool {
    let has_header = CODECS.contains(&codec) || matches!(codec, "dnxhd" | "mjpeg" | "prores");
    frame.is_empty() || has_header && frame.starts_with(&[0; LOST_HEAD_BYTES as usize])
}

/// Whether `frame` has image data after its headers. It has none if the file was cut off there.
pub fn has_slices(codec: &str, frame: &[u8], length_bytes: Option<usize>) -> bool {
    let is_slice: fn(u8) -> bool = match codec {
        "h264" => |header| matches!(header & 31, 1..=5 | 20),
        "hevc" => |header| header >> 1 & 63 < 32,
        "mpeg1" | "mpeg2" => |code| matches!(code, 0x01..=0xaf),
        _ => return true,
    };
    if length_bytes.is_some() {
        let mut headers = nal_units(frame, length_bytes).filter_map(<[u8]>::first);
        return headers.any(|header| is_slice(*header));
    }
    // Splitting the frame into units would also read the whole slice.
    let mut codes = frame.windows(4);
    codes.any(|code| matches!(*code, [0, 0, 1, header] if is_slice(header)))
}

/// What a coded frame means for the start of the video.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// The first keyframe. All earlier frames are undecodable.
    FirstKeyframe,
    /// The first recovery point. It and all earlier frames are undecodable.
    FirstRecoveryPoint,
    /// An undecodable leading frame of the first keyframe.
    Leading,
    Other,
}

/// Follows the coded frames or fields of a stream in decoding order.
#[derive(Debug, Default)]
pub struct FirstGop {
    /// Number of frames or fields before the first keyframe; 0 if there is no keyframe.
    pub before_keyframe: u32,
    /// The positions of the undecodable leading frames or fields.
    pub leading: Range<u32>,
    seen: u32,
    state: State,
}

#[derive(Debug, Clone, Copy, Default)]
enum State {
    Searching,
    /// The first keyframe is open, and has this timestamp.
    Leading(Option<i64>),
    /// This many more frames are incomplete.
    Recovering(u32),
    #[default]
    Done,
}

impl FirstGop {
    pub fn new(codec: &str) -> Self {
        let is_searched = CODECS.contains(&codec);
        Self {
            state: if is_searched {
                State::Searching
            } else {
                State::Done
            },
            ..Self::default()
        }
    }

    /// The position of the next buffer in decoding order.
    pub const fn position(&self) -> u32 {
        self.seen
    }

    /// Takes the next buffer. `frame_type` returns `None` if no frame starts in it, as in a second
    /// field, and is only called during the first GOP.
    pub fn push(
        &mut self,
        pts: Option<i64>,
        frame_type: impl FnOnce() -> Option<FrameType>,
    ) -> Role {
        let position = self.seen;
        self.seen = position.saturating_add(1);
        match self.state {
            State::Searching if position < SEARCHED_FRAMES => {
                self.state = match frame_type() {
                    Some(FrameType::Closed) => State::Done,
                    Some(FrameType::Open) => State::Leading(pts),
                    Some(FrameType::Recovering(frames)) => {
                        self.state = State::Recovering(frames - 1);
                        (self.before_keyframe, self.leading) = (position, position..self.seen);
                        return Role::FirstRecoveryPoint;
                    }
                    _ => return Role::Other,
                };
                self.before_keyframe = position;
                Role::FirstKeyframe
            }
            State::Leading(keyframe_pts) => {
                // Low-delay streams have B-frames that are displayed in decoding order.
                let is_earlier = pts.zip(keyframe_pts).is_none_or(|(own, key)| own < key);
                match frame_type() {
                    None if self.leading.is_empty() => return Role::Other,
                    Some(FrameType::Reordered) if is_earlier && self.leading.is_empty() => {
                        self.leading.start = position;
                    }
                    Some(FrameType::Reordered) if is_earlier => {}
                    None => {}
                    Some(_) => {
                        self.state = State::Done;
                        return Role::Other;
                    }
                }
                self.leading.end = self.seen;
                Role::Leading
            }
            State::Recovering(frames) => {
                self.state = match (frame_type(), frames) {
                    (Some(FrameType::Closed), _) | (Some(_), 0) => {
                        self.state = State::Done;
                        return Role::Other;
                    }
                    (Some(_), _) => State::Recovering(frames - 1),
                    (None, _) => self.state,
                };
                self.leading.end = self.seen;
                Role::Leading
            }
            State::Searching | State::Done => Role::Other,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The skipped positions of a stream in which `C` and `O` are closed and open keyframes, and
    /// `-` is a second field.
    fn skipped(stream: &str) -> (u32, Range<u32>) {
        let mut first_gop = FirstGop::new("h264");
        for letter in stream.chars() {
            first_gop.push(None, || match letter {
                'C' => Some(FrameType::Closed),
                'O' => Some(FrameType::Open),
                'R' => Some(FrameType::Recovering(3)),
                'B' => Some(FrameType::Reordered),
                'P' => Some(FrameType::Predicted),
                _ => None,
            });
        }
        (first_gop.before_keyframe, first_gop.leading)
    }

    #[test]
    fn only_frames_without_their_references_are_skipped() {
        assert_eq!(skipped("CBBPBBOBB"), (0, 0..0));
        assert_eq!(skipped("OPBBOBB"), (0, 0..0));
        assert_eq!(skipped("BPBCBBP"), (3, 0..0));
        assert_eq!(skipped("PBOBBPBB"), (2, 3..5));
        assert_eq!(skipped("P-O-B-B-P-B-"), (2, 4..8));
        assert_eq!(skipped("PPRPPPR"), (2, 2..5));
        assert_eq!(skipped("PPPP"), (0, 0..0));
        assert_eq!(skipped(&("P".repeat(2000) + "C")), (0, 0..0));
    }

    proptest::proptest! {
        #[test]
        fn no_frame_makes_a_parser_panic(
            code in proptest::sample::select(&[0_u8, 0x20, 0x41, 0xb6, 0xb8][..]),
            rest in proptest::collection::vec(0_u8.., 0..40),
            length_bytes in proptest::option::of(1_usize..=4),
        ) {
            let frame = [&[0, 0, 1, code], &rest[..], &[0, 0, 1, 0xb6], &rest[..]].concat();
            for codec in CODECS {
                FrameType::of(codec, &frame, length_bytes, true);
                has_slices(codec, &frame, length_bytes);
                crate::coded_frames::Counter::new(codec).shown(&frame);
            }
        }
    }

    #[test]
    fn b_frames_that_are_displayed_after_the_keyframe_are_kept() {
        let mut first_gop = FirstGop::new("h264");
        first_gop.push(Some(40), || Some(FrameType::Open));
        let role = first_gop.push(Some(80), || Some(FrameType::Reordered));
        assert_eq!(role, Role::Other);
    }
}
