//! Pure: reads how a coded frame depends on others from its headers.

use super::coded_frames::{self, Field, Fields, H264, Slice, units};
use super::nal::{nal_units, unescape};
use crate::image_metadata::FieldOrder;

/// The properties of a coded frame or field.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FrameHeader {
    pub entry: Entry,
    /// Whether no other frame refers to it or needs its headers.
    pub is_disposable: bool,
    pub is_second_field: bool,
    pub order: Order,
    /// A digest of the frame size and format, if the headers contain them.
    pub format: Option<u64>,
    /// `None` for codecs other than H.264 and MPEG-2, and if the headers don't tell.
    pub field_order: Option<FieldOrder>,
    /// Whether an MPEG-2 frame lasts three fields.
    pub repeats_field: bool,
}

/// Whether decoding can start at a frame.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Entry {
    #[default]
    No,
    /// It starts an open GOP, whose first frames can refer to the previous GOP.
    Open,
    Closed,
}

/// The position of a frame in presentation order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Order {
    /// Only the container's timestamps give it.
    #[default]
    Unknown,
    /// It is displayed as soon as it is decoded.
    Immediate,
    /// It is displayed after the immediate frames that follow it.
    Delayed,
    /// Frames are displayed in the order of this number.
    Counted(i64),
}

/// Parses the frames of one stream in decoding order.
#[derive(Debug)]
pub struct Parser {
    codec: String,
    /// Size of the length before each NAL unit; `None` if they have start codes.
    length_bytes: Option<usize>,
    h264: H264,
    fields: Fields,
    /// The picture order count of the previous H.264 reference frame.
    previous_count: i64,
    /// The highest temporal id of an HEVC stream, if it is known.
    top_layer: Option<u8>,
    /// Whether the latest MPEG-2 sequence can contain fields.
    is_interlaced_sequence: bool,
}

/// The codecs whose frames are all keyframes.
pub const INTRA_CODECS: [&str; 4] = ["dnxhd", "dv", "jpeg2000", "prores"];

impl Parser {
    /// Creates a parser for the codec with this short name. `record` is the `avcC` or `hvcC` record
    /// (ISO/IEC 14496-15, 5.3.3.1 and 8.3.3.1), if the container has one.
    pub fn new(codec: &str, record: Option<&[u8]>) -> Self {
        let position = if codec == "hevc" { 21 } else { 4 };
        let byte = record.and_then(|record| record.get(position));
        Self {
            codec: codec.to_owned(),
            length_bytes: byte.map(|byte| usize::from(byte & 3) + 1),
            h264: H264::default(),
            fields: Fields::default(),
            previous_count: 0,
            top_layer: byte.and_then(|byte| (byte >> 3 & 7).checked_sub(1)),
            is_interlaced_sequence: false,
        }
    }

    /// Parses the start of a frame. Returns `None` if `head` ends before the first slice header, or
    /// if the codec is not supported.
    pub fn parse(&mut self, head: &[u8]) -> Option<FrameHeader> {
        match self.codec.as_str() {
            "h264" => self.h264(head),
            "hevc" => self.hevc(head),
            "mpeg2" => self.mpeg2(head),
            codec if INTRA_CODECS.contains(&codec) => Some(FrameHeader {
                entry: Entry::Closed,
                is_disposable: true,
                order: Order::Immediate,
                format: coded_frames::size(codec, head).map(|size| digest(<[u32; 2]>::from(size))),
                ..FrameHeader::default()
            }),
            _ => None,
        }
    }

    fn h264(&mut self, head: &[u8]) -> Option<FrameHeader> {
        let (mut format, mut has_sps, mut has_pps) = (None, false, false);
        for unit in nal_units(head, self.length_bytes) {
            let (header, payload) = unit.split_first()?;
            match header & 31 {
                7 => {
                    format = self.h264.sequence(&unescape(payload, 4096)).map(digest);
                    has_sps = true;
                }
                8 => has_pps |= self.h264.picture(&unescape(payload, 64)).is_some(),
                kind @ (1 | 2 | 5) => {
                    let (is_idr, is_reference) = (kind == 5, header & 0x60 != 0);
                    let slice = self.h264.slice(&unescape(payload, 32), is_idr)?;
                    return Some(FrameHeader {
                        entry: match (has_sps && has_pps && slice.is_intra, is_idr) {
                            (false, _) => Entry::No,
                            (true, false) => Entry::Open,
                            (true, true) => Entry::Closed,
                        },
                        is_disposable: !is_reference && !has_sps && !has_pps,
                        is_second_field: self.fields.count(slice.field) == 0,
                        order: self.order(&slice, is_idr, is_reference),
                        format,
                        field_order: slice.field_order,
                        repeats_field: false,
                    });
                }
                _ => {}
            }
        }
        None
    }

    /// Derives the picture order count (ITU-T H.264, 8.2.1.1), and keeps it rising across IDR frames.
    fn order(&mut self, slice: &Slice, is_idr: bool, is_reference: bool) -> Order {
        let Some((low, bits)) = slice.order_count else {
            return if slice.is_bidirectional {
                Order::Unknown
            } else {
                Order::Immediate
            };
        };
        let (low, modulus) = (i64::from(low), 1_i64 << bits);
        let step = (low - self.previous_count).rem_euclid(modulus);
        let count = self.previous_count
            + match (is_idr, step > modulus / 2) {
                (true, _) => step + 4 * modulus,
                (false, true) => step - modulus,
                (false, false) => step,
            };
        if is_reference {
            self.previous_count = count;
        }
        Order::Counted(count)
    }

    /// The types of NAL units are those of ITU-T H.265, table 7-1.
    fn hevc(&mut self, head: &[u8]) -> Option<FrameHeader> {
        let (mut format, mut has_sps, mut has_pps) = (None, false, false);
        for unit in nal_units(head, self.length_bytes) {
            let [first, second, payload] = *unit.first_chunk()?;
            match first >> 1 & 63 {
                33 => {
                    self.top_layer = Some(payload >> 1 & 7);
                    let bytes = unit.iter().filter(|byte| **byte != 0);
                    format = Some(digest(bytes.map(|byte| u32::from(*byte))));
                    has_sps = true;
                }
                34 => has_pps = true,
                kind @ 0..=21 => {
                    let is_top = (second & 7).checked_sub(1) == self.top_layer;
                    let is_first_slice = payload >> 7 == 1;
                    return is_first_slice.then_some(FrameHeader {
                        entry: match (has_sps && has_pps, kind) {
                            (true, 19 | 20) => Entry::Closed,
                            (true, 21) => Entry::Open,
                            _ => Entry::No,
                        },
                        is_disposable: kind < 16 && kind % 2 == 0 && is_top && !has_sps && !has_pps,
                        format,
                        ..FrameHeader::default()
                    });
                }
                _ => {}
            }
        }
        None
    }

    /// The headers are those of ISO/IEC 13818-2, 6.2.
    fn mpeg2(&mut self, head: &[u8]) -> Option<FrameHeader> {
        const INTRA: u8 = 1;
        const BIDIRECTIONAL: u8 = 3;
        let (mut format, mut kind, mut field) = (None, None, None);
        let (mut is_closed, mut has_matrices) = (false, false);
        let (mut field_order, mut repeats_field) = (None, false);
        for unit in units(head) {
            match *unit {
                [0xb3, a, b, c, d, ..] => format = Some(u32::from_be_bytes([a, b, c, d]).into()),
                [0xb8, _, _, _, flags, ..] => is_closed = flags & 0x40 != 0,
                [0, _, bits, ..] => kind = Some(bits >> 3 & 7),
                [0xb5, id, ..] if id >> 4 == 3 => has_matrices = true,
                [0xb5, id, flags, ..] if id >> 4 == 1 => {
                    self.is_interlaced_sequence = flags & 8 == 0;
                }
                [0xb5, id, _, structure, ..] if id >> 4 == 8 && structure & 3 != 3 => {
                    let bottom = structure & 3 == 2;
                    field = Some(Field { bottom, number: 0 });
                    field_order = Some(FieldOrder::interlaced(!bottom));
                }
                [0xb5, id, _, _, flags, progressive, ..] if id >> 4 == 8 => {
                    field_order = Some(if self.is_interlaced_sequence && progressive >> 7 == 0 {
                        FieldOrder::interlaced(flags >> 7 == 1)
                    } else {
                        FieldOrder::Progressive
                    });
                    repeats_field = self.is_interlaced_sequence && flags & 2 != 0;
                }
                [0x01..=0xaf, ..] => {
                    let kind = kind?;
                    return Some(FrameHeader {
                        entry: match (format.is_some() && kind == INTRA, is_closed) {
                            (false, _) => Entry::No,
                            (true, false) => Entry::Open,
                            (true, true) => Entry::Closed,
                        },
                        is_disposable: kind == BIDIRECTIONAL && format.is_none() && !has_matrices,
                        is_second_field: self.fields.count(field) == 0,
                        order: match kind {
                            BIDIRECTIONAL => Order::Immediate,
                            _ => Order::Delayed,
                        },
                        format,
                        field_order,
                        repeats_field,
                    });
                }
                _ => {}
            }
        }
        None
    }
}

/// Gives each frame a number that rises in presentation order. `orders` are in decoding order.
pub fn times(orders: &[Order]) -> Option<Vec<i64>> {
    let mut times = vec![0; orders.len()];
    let mut position = i64::try_from(orders.len()).ok()?;
    let mut next_delayed = position;
    for (time, order) in times.iter_mut().zip(orders).rev() {
        position -= 1;
        *time = match order {
            Order::Unknown => return None,
            Order::Immediate => 2 * position,
            Order::Delayed => 2 * std::mem::replace(&mut next_delayed, position) - 1,
            Order::Counted(count) => *count,
        };
    }
    Some(times)
}

fn digest(values: impl IntoIterator<Item = u32>) -> u64 {
    let step = |sum: u64, value| sum.wrapping_mul(65_599).wrapping_add(u64::from(value));
    values.into_iter().fold(0, step)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_disposable(codec: &str, record: Option<&[u8]>, frame: &[u8]) -> bool {
        let header = Parser::new(codec, record).parse(frame);
        header.expect("a frame").is_disposable
    }

    #[test]
    fn only_frames_that_nothing_needs_are_disposable() {
        let avcc = Some(&[1, 0, 0, 0, 0xfc][..]);
        assert!(is_disposable("h264", avcc, &[2, 6, 5, 2, 0x01, 0xa8]));
        assert!(!is_disposable("h264", avcc, &[2, 0x21, 0xa8]));
        assert!(!is_disposable(
            "h264",
            avcc,
            &[2, 0x68, 0xc0, 2, 0x01, 0xa8]
        ));
        let mut hvcc = [0; 22];
        // Two temporal layers.
        hvcc[21] = 2 << 3;
        assert!(is_disposable("hevc", Some(&hvcc), &[3, 0, 2, 0x80]));
        assert!(!is_disposable("hevc", Some(&hvcc), &[3, 0, 1, 0x80]));
        assert!(!is_disposable("hevc", Some(&hvcc), &[3, 2, 2, 0x80]));
        assert!(!is_disposable("hevc", None, &[0, 0, 1, 0, 1, 0x80]));
        let mpeg2 = |kind: u8| [0, 0, 1, 0, 0, kind << 3, 0xff, 0, 0, 1, 1, 9];
        assert!(is_disposable("mpeg2", None, &mpeg2(3)));
        assert!(!is_disposable("mpeg2", None, &mpeg2(2)));
    }

    #[test]
    fn reference_frames_are_displayed_after_the_b_frames_that_follow_them() {
        use Order::{Delayed, Immediate};
        let orders = [Delayed, Immediate, Immediate, Delayed, Delayed, Immediate];
        assert_eq!(times(&orders), Some(vec![5, 2, 4, 7, 11, 10]));
        assert_eq!(times(&[Immediate, Order::Unknown]), None);
    }
}
