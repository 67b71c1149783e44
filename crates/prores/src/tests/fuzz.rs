//! Runs randomly damaged frames through verification and the decoder.
//!
//! Neither may panic or write outside the image, and verification must catch what decoding catches.

use proptest::prelude::*;
use proptest::sample::{Index, select};

use super::damage::{FRAMES, verify};
use super::*;

fn check(bytes: &[u8]) {
    let Ok(mut frame) = Frame::parse(bytes) else {
        return;
    };
    let is_verified = verify(bytes).is_ok();

    for size in [frame.smallest_size(), Size::Full] {
        frame.simd = Level::new();
        let decoded = decode_with(&frame, size, 1);
        assert!(decoded.is_ok() || !is_verified);

        frame.simd = Level::baseline();
        assert!(decoded == decode_with(&frame, size, 2));
    }
}

proptest! {
    #[test]
    fn any_header_byte_can_change(mut bytes in select(&FRAMES[..]), at in 0..190_usize, byte: u8) {
        bytes[at] = byte;
        check(&bytes);
    }

    #[test]
    fn any_bytes_can_be_overwritten(
        mut bytes in select(&FRAMES[..]),
        at: Index,
        noise in prop::collection::vec(prop_oneof![any::<u8>(), Just(0), Just(1)], 1..40),
    ) {
        let at = at.index(bytes.len());
        for (slot, byte) in bytes[at..].iter_mut().zip(noise) {
            *slot = byte;
        }
        check(&bytes);
    }
}
