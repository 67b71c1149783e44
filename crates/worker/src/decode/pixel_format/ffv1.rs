//! Reads the pixel format from the parameters of an FFV1 stream (RFC 9043, 4.2).

use super::{Model, PixelFormat};

/// The default state transition table (RFC 9043, 3.8.1.5).
const ONE_STATE: [u8; 256] = [
    0, 0, 0, 0, 0, 0, 0, 0, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 32, 33, 34, 35, 36, 37,
    37, 38, 39, 40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 52, 53, 54, 55, 56, 56, 57, 58, 59,
    60, 61, 62, 63, 64, 65, 66, 67, 68, 69, 70, 71, 72, 73, 74, 75, 75, 76, 77, 78, 79, 80, 81, 82,
    83, 84, 85, 86, 87, 88, 89, 90, 91, 92, 93, 94, 94, 95, 96, 97, 98, 99, 100, 101, 102, 103,
    104, 105, 106, 107, 108, 109, 110, 111, 112, 113, 114, 114, 115, 116, 117, 118, 119, 120, 121,
    122, 123, 124, 125, 126, 127, 128, 129, 130, 131, 132, 133, 133, 134, 135, 136, 137, 138, 139,
    140, 141, 142, 143, 144, 145, 146, 147, 148, 149, 150, 151, 152, 152, 153, 154, 155, 156, 157,
    158, 159, 160, 161, 162, 163, 164, 165, 166, 167, 168, 169, 170, 171, 171, 172, 173, 174, 175,
    176, 177, 178, 179, 180, 181, 182, 183, 184, 185, 186, 187, 188, 189, 190, 190, 191, 192, 194,
    194, 195, 196, 197, 198, 199, 200, 201, 202, 202, 204, 205, 206, 207, 208, 209, 209, 210, 211,
    212, 213, 215, 215, 216, 217, 218, 219, 220, 220, 222, 223, 224, 225, 226, 227, 227, 229, 229,
    230, 231, 232, 234, 234, 235, 236, 237, 238, 239, 240, 241, 242, 243, 244, 245, 246, 247, 248,
    248, 0, 0, 0, 0, 0, 0, 0,
];

/// The format of the stream with this configuration record, or else of this keyframe.
pub(super) fn pixel_format(record: Option<&[u8]>, frame: &[u8]) -> Option<PixelFormat> {
    let record = record.filter(|record| !record.is_empty());
    let mut decoder = RangeDecoder::new(record.unwrap_or(frame));
    // Versions 0 and 1 have their parameters in each keyframe.
    if record.is_none() && !decoder.bit(KEYFRAME) {
        return None;
    }
    let version = decoder.number(false);
    if version > 2 {
        let _micro_version = decoder.number(false);
    }
    let has_own_table = decoder.number(false) > 1;
    if has_own_table {
        for _ in 1..ONE_STATE.len() {
            decoder.number(true);
        }
    }
    let is_rgb = decoder.number(false) == 1;
    let depth = if version > 0 {
        decoder.number(false).max(8)
    } else {
        8
    };
    let has_chroma = decoder.bit(0);
    let columns = 1_u8.checked_shl(decoder.number(false))?;
    let rows = 1_u8.checked_shl(decoder.number(false))?;
    let has_alpha = decoder.bit(0);

    let model = match (is_rgb, has_chroma) {
        (true, _) => Model::Rgb,
        (false, false) => Model::Grey,
        (false, true) => Model::Yuv(columns, rows),
    };
    Some(PixelFormat {
        model,
        depth: depth.try_into().ok()?,
        has_alpha,
    })
}

/// The state of the keyframe flag. Those before it belong to the parameters.
const KEYFRAME: usize = 32;

/// Decodes range-coded values (RFC 9043, 3.8.1). Bytes past the end are zero.
struct RangeDecoder<'a> {
    bytes: std::slice::Iter<'a, u8>,
    low: u32,
    range: u32,
    states: [u8; KEYFRAME + 1],
}

impl<'a> RangeDecoder<'a> {
    fn new(data: &'a [u8]) -> Self {
        let mut decoder = Self {
            bytes: data.iter(),
            low: 0,
            range: 0xff00,
            states: [128; KEYFRAME + 1],
        };
        decoder.read_byte();
        decoder.read_byte();
        decoder
    }

    fn read_byte(&mut self) {
        self.low = (self.low << 8) | u32::from(*self.bytes.next().unwrap_or(&0));
    }

    fn bit(&mut self, context: usize) -> bool {
        let state = self.states[context];
        let of_one = (self.range * u32::from(state)) >> 8;
        let of_zero = self.range - of_one;
        let is_one = self.low >= of_zero;
        if is_one {
            (self.low, self.range) = (self.low - of_zero, of_one);
            self.states[context] = ONE_STATE[usize::from(state)];
        } else {
            self.range = of_zero;
            self.states[context] = ONE_STATE[usize::from(state.wrapping_neg())].wrapping_neg();
        }
        if self.range < 0x100 {
            self.range <<= 8;
            self.read_byte();
        }
        is_one
    }

    /// Decodes a number, and returns its magnitude.
    fn number(&mut self, is_signed: bool) -> u32 {
        if self.bit(0) {
            return 0;
        }
        let mut exponent = 0;
        while exponent < 31 && self.bit(1 + exponent.min(9)) {
            exponent += 1;
        }
        let mut value = 1;
        for shift in (0..exponent).rev() {
            value = (value << 1) | u32::from(self.bit(22 + shift.min(9)));
        }
        if is_signed {
            self.bit(11 + exponent.min(10));
        }
        value
    }
}
