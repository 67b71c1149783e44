//! Pure: reads the size of a WebP image from its headers (RFC 9649, RFC 6386).

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::Resolution;

/// The size of the image in `bytes`; `None` if it is not a complete file with one image.
pub fn resolution(bytes: &[u8]) -> Option<Resolution> {
    let (size, body) = bytes.strip_prefix(b"RIFF")?.split_first_chunk::<4>()?;
    if usize::try_from(u32::from_le_bytes(*size)).ok()? != body.len() {
        return None;
    }
    let (kind, chunk) = body.strip_prefix(b"WEBPVP8")?.split_first()?;
    let (size, data) = chunk.split_first_chunk::<4>()?;
    let size = usize::try_from(u32::from_le_bytes(*size)).ok()?;
    // Chunks are padded to an even length.
    if size.checked_next_multiple_of(2)? != data.len() {
        return None;
    }
    match kind {
        b' ' => lossy(data),
        b'L' => lossless(data),
        _ => None,
    }
}

/// RFC 9649, 3.4: a signature, followed by the width and height less one, in 14 bits each.
fn lossless(data: &[u8]) -> Option<Resolution> {
    let bits = u32::from_le_bytes(*data.strip_prefix(&[0x2f])?.first_chunk()?);
    Some(Resolution {
        width: (bits & 0x3fff) + 1,
        height: ((bits >> 14) & 0x3fff) + 1,
    })
}

fn lossy(data: &[u8]) -> Option<Resolution> {
    // RFC 6386, 9.1: a keyframe has its lowest bit clear, followed by a start code and both
    // dimensions.
    let (tag, rest) = data.split_first_chunk::<3>()?;
    let &[w0, w1, h0, h1, ..] = rest.strip_prefix(&[0x9d, 0x01, 0x2a])? else {
        return None;
    };
    let side = |low, high| u32::from(u16::from_le_bytes([low, high]) & 0x3fff);
    let resolution = Resolution {
        width: side(w0, w1),
        height: side(h0, h1),
    };
    let shown = tag[0] & 1 == 0 && resolution.width > 0 && resolution.height > 0;
    shown.then_some(resolution)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SMALL: &[u8] =
        b"RIFF\x18\0\0\0WEBPVP8 \x0b\0\0\0\x10\x02\0\x9d\x01\x2a\x80\x02\x68\x01\x07\0";

    #[test]
    fn the_size_is_read_from_the_keyframe_header() {
        let expected = Resolution {
            width: 640,
            height: 360,
        };
        assert_eq!(resolution(SMALL), Some(expected));
    }

    #[test]
    fn cut_off_or_foreign_bytes_have_no_size() {
        for len in 0..SMALL.len() {
            assert_eq!(resolution(&SMALL[..len]), None);
        }
        assert_eq!(resolution(b"\xff\xd8\xff\xd9"), None);
        let mut delta = SMALL.to_vec();
        delta[20] |= 1;
        assert_eq!(resolution(&delta), None);
    }
}
