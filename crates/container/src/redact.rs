//! Pure: removes a camera's metadata from a file or a frame, without moving any byte.

use std::ops::Range;

/// Redacts an MP4 or MOV file for a guest, block by block.
#[derive(Debug)]
pub struct Redactor {
    /// The file's [`private_ranges`](crate::mp4::metadata::private_ranges).
    private: Vec<Range<u64>>,
    /// The first byte that is returned.
    start: u64,
    position: u64,
    mdpm: Mdpm,
}

impl Redactor {
    /// Prepares to return the file from byte `start` on.
    pub fn new(private: Vec<Range<u64>>, start: u64) -> Self {
        Self {
            private,
            start,
            position: start.saturating_sub(2 * MDPM_MAX_BYTES),
            mdpm: Mdpm::default(),
        }
    }

    /// The offset of the next block. At first it is before `start`, which can be within a message.
    pub const fn position(&self) -> u64 {
        self.position
    }

    /// Redacts the next block. A private range becomes `free` and zeros, which turns a box into
    /// padding.
    pub fn redact(&mut self, mut block: Vec<u8>) -> Vec<u8> {
        let (first, end) = (self.position, self.position + block.len() as u64);
        let index = |at: u64| usize::try_from(at.clamp(first, end) - first).expect("in a block");
        self.position = end;
        self.mdpm.blank(&mut block);

        for range in &self.private {
            let filler = b"free".iter().chain(std::iter::repeat(&0));
            let filler = filler.skip(first.saturating_sub(range.start).min(4) as usize);
            let part = block.get_mut(index(range.start)..index(range.end));
            for (byte, value) in part.into_iter().flatten().zip(filler) {
                *byte = *value;
            }
        }

        block.drain(..index(self.start));
        block
    }
}

/// The start of an MDPM message: its UUID, and its name.
const MDPM: &[u8] = b"\x17\xee\x8c\x60\xf8\x4d\x11\xd9\x8c\xd6\x08\x00\x20\x0c\x9a\x66MDPM";
/// The name is followed by a count, and by up to 255 values of five bytes.
const MDPM_MAX_BYTES: u64 = MDPM.len() as u64 + 1 + 255 * 5;

/// Blanks the H.264 SEI messages in which AVCHD and similar cameras record their location, model
/// and settings ("modified DV pack metadata").
#[derive(Debug, Default)]
pub struct Mdpm {
    /// The last four bytes, as they were.
    recent: [u8; 4],
    /// The SEI payload size that ends at the last byte (ITU-T H.264, 7.3.2.3.1).
    size: u64,
    /// How many bytes of [`MDPM`] were just seen.
    matched: usize,
    /// The bytes that the current message still has.
    left: u64,
}

impl Mdpm {
    /// Blanks the messages in `bytes`, which continue those of the previous call.
    pub fn blank(&mut self, bytes: &mut [u8]) {
        for byte in bytes {
            let [_, third, second, last] = self.recent;
            self.recent = [third, second, last, *byte];

            if self.matched == MDPM.len() && self.left > 0 {
                // Zeros and the emulation prevention bytes after them stay, so that the size fits.
                self.left -= u64::from([second, last, *byte] != [0, 0, 3]);
                *byte = match self.recent {
                    [.., 0] | [_, 0, 0, 3] => *byte,
                    [0, 0, 3, _] => 1,
                    _ => 0xff,
                };
            } else if MDPM.get(self.matched) == Some(byte) && self.matched > 0 {
                self.matched += 1;
            } else {
                self.matched = usize::from(*byte == MDPM[0]);
                self.left = self.size.min(MDPM_MAX_BYTES);
                self.left = self.left.saturating_sub(MDPM.len() as u64);
            }
            self.size = u64::from(self.recent[3]) + if last == 0xff { self.size } else { 0 };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_redacted_alike_wherever_a_download_starts_and_its_blocks_end() {
        let file = |size: &[u8], values: &[u8], private: &[u8]| {
            let sei = [b"\x06\x05", size, MDPM, values, b"\x80"].concat();
            [b"size", private, &[7; 3000], &sei, b"video\x17", &sei].concat()
        };
        let long = [b'N'; 240];
        let cases: [(&[u8], &[u8], &[u8]); 2] = [
            (&[26], b"\x01\xb2\0\0\x03\x02N", b"\xff\xff\0\0\x03\x01\xff"),
            (&[255, 5], &long, &[0xff; 240]),
        ];

        for (size, values, blanked) in cases {
            let original = file(size, values, b"<GPS 48.8>");
            let expected = file(size, blanked, b"free\0\0\0\0\0\0");
            for start in (0..20).chain(3000..original.len()) {
                let private = std::iter::once(4..14).collect();
                let mut redactor = Redactor::new(private, start as u64);

                let read = &original[usize::try_from(redactor.position()).unwrap()..];
                let blocks = read.chunks(start % 40 + 1);
                let sent: Vec<u8> = blocks.flat_map(|it| redactor.redact(it.to_vec())).collect();

                assert_eq!(sent, expected[start..], "from {start}");
            }
        }
    }
}
