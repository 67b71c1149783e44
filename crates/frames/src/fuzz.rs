//! Runs mutated files through the DPX reader and the completeness check.
//!
//! They must not panic, hang or allocate more than the file justifies.

use std::io::Cursor;
use std::sync::LazyLock;

use image::{ImageFormat, RgbImage};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use protocol::sequence::complete::{Completeness, check};

use crate::dpx::tests::{PLAIN, files};
use crate::{dpx, exr};

/// The offsets of the DPX fields that the reader uses.
const DPX_FIELDS: [usize; 16] = [
    4, 16, 768, 770, 772, 776, 780, 800, 803, 804, 806, 812, 1628, 1632, 1724, 1920,
];

/// Small valid files of the other formats.
static SAMPLES: LazyLock<Vec<Vec<u8>>> = LazyLock::new(|| {
    let encode = |format| {
        let mut file = Cursor::new(Vec::new());
        let image = RgbImage::from_fn(9, 5, |x, y| [(x * y).to_le_bytes()[0], 255, 7].into());
        image.write_to(&mut file, format).expect("encodable");
        file.into_inner()
    };
    let others = [ImageFormat::Png, ImageFormat::Jpeg, ImageFormat::Tiff].map(encode);
    others.into_iter().chain(exr::tests::samples()).collect()
});

/// Bytes that are likely to hit an edge case when they overwrite a number.
fn patches() -> impl Strategy<Value = Vec<u8>> {
    let byte = prop_oneof![select(&[0, 1, 2, 0x7f, 0x80, 0xff][..]), any::<u8>()];
    prop::collection::vec(byte, 1..9)
}

fn overwrite(bytes: &mut [u8], offset: usize, patch: &[u8]) {
    for (target, byte) in bytes.iter_mut().skip(offset).zip(patch) {
        *target = *byte;
    }
}

proptest! {
    #[test]
    fn mutated_dpx_files_are_decoded_or_refused(
        file in files(),
        changes in prop::collection::vec((select(&DPX_FIELDS[..]), 0..4_usize, patches()), 0..4),
        cut in prop_oneof![Just(0), 0..40_usize, 0..2048_usize],
    ) {
        let mut bytes = file.with(&[]);
        for (field, offset, patch) in changes {
            overwrite(&mut bytes, field + offset, &patch);
        }
        bytes.truncate(bytes.len() - cut);
        prop_assert!(check(Cursor::new(&bytes)).is_ok());
        if let Ok(frame) = dpx::decode(&bytes, &PLAIN) {
            prop_assert!(frame.pixels.len() <= 3 * bytes.len());
        }
    }

    #[test]
    fn mutated_files_are_checked_without_an_error(
        sample: Index,
        changes in prop::collection::vec((any::<Index>(), patches()), 1..5),
    ) {
        let mut bytes = sample.get(&SAMPLES).clone();
        for (offset, patch) in changes {
            let offset = offset.index(bytes.len());
            overwrite(&mut bytes, offset, &patch);
        }
        prop_assert!(check(Cursor::new(&bytes)).is_ok());
    }
}

#[test]
fn only_whole_files_are_complete() {
    let state = |bytes: &[u8]| check(Cursor::new(bytes)).unwrap();
    for (number, bytes) in SAMPLES.iter().enumerate() {
        assert_eq!(state(bytes), Completeness::Complete, "{number}");
        let longer = [bytes, &b"trailing data"[..]].concat();
        assert_eq!(state(&longer), Completeness::Complete, "{number}");
        for end in 0..bytes.len() {
            let mut part = bytes[..end].to_vec();
            assert_eq!(state(&part), Completeness::Incomplete, "{number} to {end}");
            // A copy can have its final size before it has its content.
            part.resize(bytes.len(), 0);
            if (4..bytes.len() / 2).contains(&end) {
                assert_eq!(state(&part), Completeness::Incomplete, "{number} to {end}");
            }
        }
    }
    assert_eq!(state(b"GIF89a"), Completeness::OtherFormat);
}

#[test]
fn the_end_of_a_jpeg_thumbnail_is_not_the_end_of_the_file() {
    let bytes = b"\xff\xd8\xff\xe1\x00\x06\xff\xd8\xff\xd9";
    assert_eq!(check(Cursor::new(bytes)).unwrap(), Completeness::Incomplete);
}
