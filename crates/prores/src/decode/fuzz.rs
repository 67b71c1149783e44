//! Runs malformed frames through the decoder.
//!
//! It must not panic or write outside the image, and both code paths must give the same result.

use std::sync::LazyLock;

use proptest::prelude::*;
use proptest::sample::{Index, select};

use super::tests::{LAYOUTS, decoded, decoded_with, encoded};
use super::{Band, Frame, Layout};
use crate::Scan;

static FRAME: LazyLock<Vec<u8>> = LazyLock::new(|| encoded(50, 18, Scan::Progressive));

fn portable(band: Band<'_>) -> Result<(), super::Error> {
    band.decode_portable()
}

fn check(mut bytes: Vec<u8>, layout: Layout, is_444: bool) {
    bytes[20] |= u8::from(is_444) << 6;
    let detail = Frame::parse(&bytes).and_then(|frame| frame.detail());
    assert!(detail.unwrap_or(0.0).is_finite());
    assert!(decoded(&bytes, layout) == decoded_with(&bytes, layout, 2, portable));
}

proptest! {
    #[test]
    fn any_header_byte_can_change(
        at in 0..190_usize,
        byte: u8,
        layout in select(&LAYOUTS[..]),
        is_444: bool,
    ) {
        let mut bytes = FRAME.clone();
        bytes[at] = byte;
        check(bytes, layout, is_444);
    }

    #[test]
    fn any_bytes_can_be_overwritten(
        at: Index,
        noise in prop::collection::vec(prop_oneof![any::<u8>(), Just(0), Just(1)], 1..40),
        layout in select(&LAYOUTS[..]),
        is_444: bool,
    ) {
        let mut bytes = FRAME.clone();
        let at = at.index(bytes.len());
        for (slot, byte) in bytes[at..].iter_mut().zip(noise) {
            *slot = byte;
        }
        check(bytes, layout, is_444);
    }
}
