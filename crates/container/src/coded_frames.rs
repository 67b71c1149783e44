//! Pure: counts displayed frames in coded video, allowing for fields and hidden frames.

use std::collections::BTreeMap;

use protocol::media::isobmff::Reader;

use super::bits::Bits;
use super::image_metadata::FieldOrder;
use super::mpeg4::Mpeg4;
use super::nal::unescape;

/// Counts the displayed frames of one coded stream, buffer by buffer. A pair of fields is one
/// frame.
#[derive(Debug)]
pub enum Counter {
    /// Every buffer is one displayed frame.
    Buffers,
    H264(Box<H264>),
    Mpeg2(Fields),
    Mpeg4(Mpeg4),
    Theora,
    Vp8,
    Vp9,
}

impl Counter {
    /// Creates a counter for the codec with this short name. H.264 must be in byte-stream format.
    pub fn new(codec: &str) -> Self {
        match codec {
            "h264" => Self::H264(Box::default()),
            "mpeg2" => Self::Mpeg2(Fields::default()),
            "mpeg4" => Self::Mpeg4(Mpeg4::default()),
            "theora" => Self::Theora,
            "vp8" => Self::Vp8,
            "vp9" => Self::Vp9,
            _ => Self::Buffers,
        }
    }

    /// Whether the stream so far is MPEG-4 with packed B-frames.
    pub const fn is_packed(&self) -> bool {
        matches!(self, Self::Mpeg4(mpeg4) if mpeg4.is_packed())
    }

    /// Returns the number of displayed frames that start in this buffer.
    pub fn shown(&mut self, buffer: &[u8]) -> u32 {
        match self {
            Self::Buffers => 1,
            Self::H264(h264) => h264.shown(buffer),
            Self::Mpeg2(fields) => mpeg2(fields, buffer),
            Self::Mpeg4(mpeg4) => mpeg4.shown(buffer),
            // Theora, 6.1: header packets have the first bit set. An empty packet repeats the
            // previous frame.
            Self::Theora => buffer.first().map_or(1, |byte| u32::from(byte >> 7 == 0)),
            // The fifth bit of the frame tag is `show_frame` (RFC 6386, 9.1).
            Self::Vp8 => buffer.first().map_or(0, |tag| u32::from(tag >> 4 & 1)),
            Self::Vp9 => vp9(buffer),
        }
    }
}

/// Reads width and height from the header of a coded frame, for codecs that have no parser before
/// the decoder. Returns `None` if this frame's header does not contain them.
pub fn size(codec: &str, picture: &[u8]) -> Option<(u32, u32)> {
    let mut reader = Reader::new(picture);
    match codec {
        // RFC 6386, 9.1: a keyframe has a start code followed by two 14-bit sizes.
        "vp8" => {
            let [tag, _, _, 0x9d, 0x01, 0x2a] = reader.array()? else {
                return None;
            };
            let mut side = || Some(u32::from(reader.u16()?.swap_bytes() & 0x3fff));
            (tag & 1 == 0).then_some((side()?, side()?))
        }
        "vp9" => vp9_header(picture).map(|header| header.size),
        // SMPTE RDD 36, 5.1.1: frame size, `icpf`, header size, version, encoder, width, height.
        "prores" => {
            reader.skip(4)?;
            let icpf = reader.array()? == *b"icpf";
            reader.skip(8)?;
            icpf.then_some((u32::from(reader.u16()?), u32::from(reader.u16()?)))
        }
        // The header gives the active lines and the samples per line (SMPTE ST 2019-1).
        "dnxhd" => {
            reader.skip(0x18)?;
            let (lines, samples) = (reader.u16()?, reader.u16()?);
            Some((u32::from(samples), u32::from(lines)))
        }
        _ => None,
    }
}

/// The start of the uncompressed header of a VP9 keyframe.
pub(super) struct Vp9Header {
    pub(super) colour_space: u32,
    pub(super) is_full_range: bool,
    size: (u32, u32),
}

/// Parses the uncompressed header of a keyframe up to the frame size (VP9 bitstream, 6.2).
pub(super) fn vp9_header(frame: &[u8]) -> Option<Vp9Header> {
    let mut bits = Bits::new(frame);
    let marker = bits.read(2)?;
    let profile = bits.read(1)? | bits.read(1)? << 1;
    if profile == 3 {
        bits.read(1)?;
    }
    let (shows_existing, is_inter) = (bits.read(1)?, bits.read(1)?);
    bits.read(2)?;
    if marker != 2 || shows_existing == 1 || is_inter == 1 || bits.read(24)? != 0x49_8342 {
        return None;
    }
    if profile >= 2 {
        bits.read(1)?;
    }
    let colour_space = bits.read(3)?;
    let is_rgb = colour_space == 7;
    let is_full_range = is_rgb || bits.flag()?;
    if profile & 1 == 1 {
        bits.read(if is_rgb { 1 } else { 3 })?;
    }
    Some(Vp9Header {
        colour_space,
        is_full_range,
        size: (bits.read(16)? + 1, bits.read(16)? + 1),
    })
}

/// Pairs each first field with its second field.
#[derive(Debug, Default)]
pub struct Fields {
    waiting: Option<Field>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Field {
    pub(super) bottom: bool,
    /// Both fields of a pair have the same frame number.
    pub(super) number: u32,
}

impl Fields {
    /// The number of frames that start with `field`, or with a whole frame if it is `None`.
    pub(super) fn count(&mut self, field: Option<Field>) -> u32 {
        match field {
            Some(field) => self.field(field),
            None => self.frame(),
        }
    }

    fn frame(&mut self) -> u32 {
        self.waiting = None;
        1
    }

    fn field(&mut self, field: Field) -> u32 {
        let pair = self
            .waiting
            .is_some_and(|first| first.bottom != field.bottom && first.number == field.number);
        self.waiting = (!pair).then_some(field);
        u32::from(!pair)
    }
}

/// Counts frames by the `picture_structure` fields in the buffer (ISO/IEC 13818-2, 6.2.3.1).
fn mpeg2(fields: &mut Fields, buffer: &[u8]) -> u32 {
    let mut structures = units(buffer).filter_map(|unit| match unit {
        [0xb5, id, _, structure, ..] if id >> 4 == 8 => Some(structure & 3),
        _ => None,
    });
    let Some(first) = structures.next() else {
        // MPEG-1 has no picture coding extension and no fields, so look for a picture start code
        // instead.
        return u32::from(units(buffer).any(|unit| unit.first() == Some(&0)));
    };
    std::iter::once(first)
        .chain(structures)
        .map(|structure| match structure {
            1 | 2 => fields.field(Field {
                bottom: structure == 2,
                number: 0,
            }),
            _ => fields.frame(),
        })
        .sum()
}

/// Splits `buffer` at start codes (`00 00 01`).
pub(super) fn units(buffer: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut rest = next_unit(buffer);
    std::iter::from_fn(move || {
        let unit = rest?;
        rest = next_unit(unit);
        let end = rest.map_or(unit.len(), |next| unit.len() - next.len() - 3);
        unit.get(..end)
    })
}

fn next_unit(buffer: &[u8]) -> Option<&[u8]> {
    let at = buffer.windows(3).position(|bytes| bytes == [0, 0, 1])?;
    buffer.get(at + 3..)
}

/// Counts the displayed frames in a buffer, which can be a superframe with several frames (VP9
/// bitstream, annex B).
fn vp9(buffer: &[u8]) -> u32 {
    let Some(last) = buffer.last().copied() else {
        return 0;
    };
    let (frames, width) = (usize::from(last & 7) + 1, usize::from(last >> 3 & 3) + 1);
    let index = buffer
        .len()
        .checked_sub(2 + frames * width)
        .and_then(|at| buffer.get(at..));
    match index {
        Some(index) if last >> 5 == 0b110 && index[0] == last => {
            let mut at = 0_usize;
            let mut shown = 0;
            for size in index[1..index.len() - 1].chunks(width) {
                let bytes = size.iter().rev();
                let size = bytes.fold(0, |size, byte| size << 8 | usize::from(*byte));
                shown += u32::from(buffer.get(at..).is_some_and(vp9_frame_is_shown));
                at = at.saturating_add(size);
            }
            shown
        }
        _ => u32::from(vp9_frame_is_shown(buffer)),
    }
}

/// Checks the first bits of the uncompressed header (VP9 bitstream, 6.2).
fn vp9_frame_is_shown(frame: &[u8]) -> bool {
    let mut bits = Bits::new(frame);
    let read = |bits: &mut Bits<'_>| {
        let marker = bits.read(2)?;
        let profile = bits.read(1)? | bits.read(1)? << 1;
        if profile == 3 {
            bits.read(1)?;
        }
        let shows_existing = bits.read(1)? == 1;
        let _is_inter = bits.read(1)?;
        let is_shown = bits.read(1)? == 1;
        Some(marker == 2 && (shows_existing || is_shown))
    };
    read(&mut bits).unwrap_or(false)
}

/// Parses just enough H.264 syntax (ITU-T H.264, 7.3) to distinguish fields from frames.
#[derive(Debug, Default)]
pub struct H264 {
    sequences: BTreeMap<u32, Sequence>,
    /// Maps each PPS id to its SPS id, and to whether slices give the bottom field's order count.
    pps_by_id: BTreeMap<u32, (u32, bool)>,
    fields: Fields,
}

#[derive(Debug, Clone, Copy)]
struct Sequence {
    frame_number_bits: u32,
    frames_only: bool,
    /// Whether frames can have pairs of field macroblocks (MBAFF).
    is_adaptive: bool,
    separate_planes: bool,
    /// Size of `pic_order_cnt_lsb`, if slices have it.
    order_count_bits: Option<u32>,
}

/// The header of the first slice of a frame or field.
#[derive(Debug, Clone, Copy)]
pub(super) struct Slice {
    pub(super) is_intra: bool,
    pub(super) is_bidirectional: bool,
    pub(super) field: Option<Field>,
    /// `pic_order_cnt_lsb`, and its size in bits.
    pub(super) order_count: Option<(u32, u32)>,
    /// `None` if only an SEI message can tell.
    pub(super) field_order: Option<FieldOrder>,
}

impl H264 {
    /// Counts the frames that start in one access unit.
    fn shown(&mut self, buffer: &[u8]) -> u32 {
        for unit in units(buffer) {
            let Some((header, payload)) = unit.split_first() else {
                continue;
            };
            match header & 31 {
                7 => self.sequence(&unescape(payload, 4096)).map_or((), drop),
                8 => self.picture(&unescape(payload, 64)).unwrap_or(()),
                kind @ (1 | 2 | 5) => {
                    if let Some(slice) = self.slice(&unescape(payload, 32), kind == 5) {
                        // Skip the remaining slices of this frame, which can be large.
                        return self.fields.count(slice.field);
                    }
                }
                _ => {}
            }
        }
        0
    }

    /// Parses a sequence parameter set (7.3.2.1.1), and returns the fields that describe the frame
    /// size and format.
    pub(super) fn sequence(&mut self, payload: &[u8]) -> Option<[u32; 5]> {
        self.read_sequence(&mut Bits::new(payload))
    }

    /// Like [`Self::sequence`], and leaves `bits` before `direct_8x8_inference_flag`.
    pub(super) fn read_sequence(&mut self, bits: &mut Bits<'_>) -> Option<[u32; 5]> {
        let profile = bits.read(8)?;
        bits.read(16)?;
        let id = bits.unsigned()?;
        let (mut separate_planes, mut chroma, mut depth) = (false, 1, 0);
        if [100, 110, 122, 244, 44, 83, 86, 118, 128, 138, 139, 134, 135].contains(&profile) {
            chroma = bits.unsigned()?;
            if chroma == 3 {
                separate_planes = bits.read(1)? == 1;
            }
            depth = bits.unsigned()?;
            bits.unsigned()?;
            bits.read(1)?;
            if bits.read(1)? == 1 {
                for list in 0..if chroma == 3 { 12 } else { 8 } {
                    if bits.read(1)? == 1 {
                        skip_scaling_list(bits, if list < 6 { 16 } else { 64 })?;
                    }
                }
            }
        }
        let frame_number_bits = bits.unsigned()?.checked_add(4)?;
        let mut order_count_bits = None;
        match bits.unsigned()? {
            0 => order_count_bits = Some(bits.unsigned()?.min(12) + 4),
            1 => {
                bits.read(1)?;
                bits.unsigned()?;
                bits.unsigned()?;
                for _ in 0..bits.unsigned()?.min(255) {
                    bits.unsigned()?;
                }
            }
            _ => {}
        }
        // Skip the number of reference frames and the gaps flag.
        bits.unsigned()?;
        bits.read(1)?;
        let (width, height) = (bits.unsigned()?, bits.unsigned()?);
        let frames_only = bits.read(1)? == 1;
        let is_adaptive = !frames_only && bits.flag()?;
        if id < 32 && frame_number_bits <= 16 {
            let sequence = Sequence {
                frame_number_bits,
                frames_only,
                is_adaptive,
                separate_planes,
                order_count_bits,
            };
            self.sequences.insert(id, sequence);
        }
        Some([width, height, frames_only.into(), chroma, depth])
    }

    /// Parses a PPS (7.3.2.2).
    pub(super) fn picture(&mut self, payload: &[u8]) -> Option<()> {
        let mut bits = Bits::new(payload);
        let (id, sequence) = (bits.unsigned()?, bits.unsigned()?);
        let has_bottom_count = bits.read(2).is_some_and(|flags| flags & 1 == 1);
        if id < 256 {
            self.pps_by_id.insert(id, (sequence, has_bottom_count));
        }
        Some(())
    }

    /// Parses a slice header (7.3.3). Only the first slice of a frame or field counts.
    pub(super) fn slice(&self, payload: &[u8], is_idr: bool) -> Option<Slice> {
        let mut bits = Bits::new(payload);
        if bits.unsigned()? != 0 {
            return None;
        }
        let kind = bits.unsigned()? % 5;
        let mut slice = Slice {
            is_intra: kind == 2,
            is_bidirectional: kind == 1,
            field: None,
            order_count: None,
            field_order: None,
        };
        let Some(&(id, has_bottom_count)) = self.pps_by_id.get(&bits.unsigned()?) else {
            return Some(slice);
        };
        let Some(sequence) = self.sequences.get(&id) else {
            return Some(slice);
        };
        if sequence.separate_planes {
            bits.read(2)?;
        }
        let number = bits.read(sequence.frame_number_bits)?;
        if !sequence.frames_only && bits.read(1)? == 1 {
            let bottom = bits.read(1)? == 1;
            slice.field = Some(Field { bottom, number });
        }
        if let Some(size) = sequence.order_count_bits {
            if is_idr {
                bits.unsigned()?;
            }
            slice.order_count = Some((bits.read(size)?, size));
        }

        slice.field_order = match slice.field {
            Some(field) => Some(FieldOrder::interlaced(!field.bottom)),
            None if sequence.frames_only => Some(FieldOrder::Progressive),
            None if sequence.is_adaptive && has_bottom_count && slice.order_count.is_some() => {
                let bottom_delay = bits.signed().filter(|delay| *delay != 0);
                bottom_delay.map(|delay| FieldOrder::interlaced(delay > 0))
            }
            None => None,
        };
        Some(slice)
    }
}

/// Skips a scaling list (7.3.2.1.1.1).
fn skip_scaling_list(bits: &mut Bits<'_>, size: u32) -> Option<()> {
    let (mut last, mut next) = (8_i64, 8_i64);
    for _ in 0..size {
        if next != 0 {
            next = (last + bits.signed()? + 256) % 256;
        }
        if next != 0 {
            last = next;
        }
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Writes bits, to build streams that the available encoders cannot produce.
    #[derive(Default)]
    struct Writer(Vec<bool>);

    impl Writer {
        fn bits(mut self, value: u32, count: u32) -> Self {
            self.0
                .extend((0..count).rev().map(|bit| value >> bit & 1 == 1));
            self
        }

        fn unsigned(self, value: u32) -> Self {
            let code = value + 1;
            let len = 32 - code.leading_zeros();
            self.bits(0, len - 1).bits(code, len)
        }

        fn unit(mut self, header: u8) -> Vec<u8> {
            self.0.push(true);
            let bytes = self.0.chunks(8).map(|bits| {
                let byte = bits.iter().fold(0, |byte, bit| byte << 1 | u8::from(*bit));
                byte << (8 - bits.len())
            });
            [0, 0, 1, header].into_iter().chain(bytes).collect()
        }
    }

    fn parameters(frames_only: bool) -> Vec<u8> {
        // Main profile, level 4: id 0, 4 bits of frame number, order type 2, one reference, 2x1.
        let sps = Writer::default()
            .bits(77, 8)
            .bits(40, 16)
            .unsigned(0)
            .unsigned(0)
            .unsigned(2)
            .unsigned(1)
            .bits(0, 1)
            .unsigned(1)
            .unsigned(0)
            .bits(u32::from(frames_only), 1);
        let pps = Writer::default().unsigned(0).unsigned(0);
        [sps.unit(0x67), pps.unit(0x68)].concat()
    }

    fn slice(first_block: u32, number: u32, field: Option<u32>) -> Vec<u8> {
        let slice = Writer::default()
            .unsigned(first_block)
            .unsigned(7)
            .unsigned(0)
            .bits(number, 4);
        match field {
            Some(bottom) => slice.bits(1, 1).bits(bottom, 1),
            None => slice.bits(0, 1),
        }
        .unit(0x65)
    }

    fn check(buffers: &[Vec<u8>], expect: u32) {
        let mut counter = Counter::new("h264");
        let shown: u32 = buffers.iter().map(|buffer| counter.shown(buffer)).sum();
        assert_eq!(shown, expect);
    }

    #[test]
    fn two_fields_make_one_frame_and_slices_make_none() {
        let start = || parameters(false);
        check(&[start(), slice(0, 1, None), slice(0, 2, None)], 2);
        check(&[start(), slice(0, 1, Some(0)), slice(0, 1, Some(1))], 1);
        let two_pairs = [0, 0, 1, 1].map(|number| slice(0, number, Some(number)));
        // Two fields of the same parity do not form a pair, so each counts as a frame.
        check(&[vec![start()], two_pairs.to_vec()].concat(), 4);
        check(
            &[
                start(),
                slice(0, 1, Some(0)),
                slice(5, 1, Some(0)),
                slice(0, 1, Some(1)),
                slice(5, 1, Some(1)),
                slice(0, 2, None),
            ],
            2,
        );
        let frames = parameters(true);
        check(&[frames, slice(0, 1, None), slice(9, 1, None)], 1);
    }

    #[test]
    fn mpeg2_fields_pair_up() {
        let picture = |structure: u8| {
            let extension = [0, 0, 1, 0xb5, 0x8f, 0xff, 0xf0 | structure, 0];
            [&[0, 0, 1, 0, 0, 0][..], &extension].concat()
        };
        let mut counter = Counter::new("mpeg2");
        let shown: Vec<u32> = [3, 1, 2, 2, 1, 3]
            .iter()
            .map(|structure| counter.shown(&picture(*structure)))
            .collect();
        assert_eq!(shown, [1, 1, 0, 1, 0, 1]);
        assert_eq!(counter.shown(&[picture(1), picture(2)].concat()), 1);
    }

    #[test]
    fn hidden_vp8_and_vp9_frames_are_not_counted() {
        let mut vp8 = Counter::new("vp8");
        assert_eq!((vp8.shown(&[0x10, 0]), vp8.shown(&[0x00, 0])), (1, 0));
        // The bits are the frame marker (10), profile (00), `show_existing_frame` (0), frame type
        // (0) and `show_frame`.
        let (hidden, shown) = (0b1000_0000_u8, 0b1000_0010_u8);
        let mut vp9 = Counter::new("vp9");
        assert_eq!((vp9.shown(&[shown]), vp9.shown(&[hidden])), (1, 0));
        let index = 0b1100_0001;
        let superframe = [hidden, 7, 7, shown, 7, index, 3, 2, index];
        assert_eq!(vp9.shown(&superframe), 1);
        let existing = 0b1000_1000_u8;
        assert_eq!(vp9.shown(&[existing]), 1);
    }

    #[test]
    fn sizes_are_read_from_the_first_frame() {
        let vp8 = [0x10, 0, 0, 0x9d, 0x01, 0x2a, 0xff, 0x3f, 0x10, 0x40];
        assert_eq!(size("vp8", &vp8), Some((16383, 16)));
        let vp9 = [0x82, 0x49, 0x83, 0x42, 0x20, 0x13, 0xf0, 0x0b, 0x30];
        assert_eq!(size("vp9", &vp9), Some((320, 180)));
        let prores = [&[0; 4][..], b"icpf", &[0; 8], &[7, 128, 4, 56]].concat();
        assert_eq!(size("prores", &prores), Some((1920, 1080)));
        assert_eq!(size("vp8", &vp9), None);
        assert_eq!(size("vp9", &vp8), None);
        assert_eq!(size("prores", &vp8), None);
    }

    proptest! {
        #[test]
        fn any_bytes_are_counted(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
            for codec in ["h264", "mpeg2", "vp8", "vp9", "av1"] {
                let mut counter = Counter::new(codec);
                counter.shown(&bytes);
                size(codec, &bytes);
                counter.shown(&[&[0, 0, 1, 0x67][..], &bytes, &[0, 0, 1, 0x68], &bytes].concat());
            }
        }
    }
}
