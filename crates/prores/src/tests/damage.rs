//! Tests that verification catches truncated and corrupted frames.

use std::ops::Range;
use std::sync::LazyLock;

use super::*;

/// The offset of the only slice of [`slice_with_alpha`], after the picture's header and table.
const SLICE: usize = PICTURE + 8 + 2;

pub(super) static FRAMES: LazyLock<[Vec<u8>; 2]> = LazyLock::new(|| {
    let fields = Format {
        scan: Scan::TopFieldFirst,
        alpha_depth: Some(10),
        ..format(Profile::P4444, 18, 34)
    };
    [format(Profile::Lt, 50, 18), fields].map(|format| Image::new(format, grain).encode())
});

pub(super) fn verify(bytes: &[u8]) -> Result<Vec<u8>, Error> {
    Frame::parse(bytes)?.verify(&[0, 17], &[0, 15])
}

/// A frame of one slice, and the bytes of its Y, Cb, Cr and alpha planes.
fn slice_with_alpha() -> (Vec<u8>, [Range<usize>; 4]) {
    let format = Format {
        alpha_depth: Some(16),
        ..format(Profile::P4444, 128, 16)
    };
    let frame = Image::new(format, grain).encode();

    let sizes = frame[SLICE + 2..SLICE + 8].as_chunks().0;
    let size = |size: &[u8; 2]| usize::from(u16::from_be_bytes(*size));
    let start = |plane: usize| SLICE + 8 + sizes[..plane].iter().map(size).sum::<usize>();
    let planes = [
        start(0)..start(1),
        start(1)..start(2),
        start(2)..start(3),
        start(3)..frame.len(),
    ];
    (frame, planes)
}

#[test]
fn truncated_and_oversized_frames_are_damaged() {
    for frame in &*FRAMES {
        assert!(verify(frame).is_ok());
        for length in 0..frame.len() {
            assert_eq!(verify(&frame[..length]), Err(Error::Damaged));
        }

        let mut huge = frame.clone();
        huge[16..20].fill(0xff);
        assert_eq!(verify(&huge), Err(Error::Damaged));
    }
}

#[test]
fn zeros_anywhere_in_any_plane_are_caught() {
    let (frame, planes) = slice_with_alpha();
    assert!(verify(&frame).is_ok());

    for plane in planes {
        for start in [plane.start, plane.start.midpoint(plane.end), plane.end - 16] {
            let mut zeroed = frame.clone();
            zeroed[start..start + 16].fill(0);
            assert_eq!(verify(&zeroed), Err(Error::Damaged), "{start} in {plane:?}");
        }
    }
}

/// libavcodec before 7.0 wrote such slices, and its decoder accepts them.
#[test]
fn a_truncated_alpha_plane_is_caught() {
    let (mut frame, _) = slice_with_alpha();
    let size = u16::try_from(frame.len() - SLICE - 1).unwrap();
    frame[SLICE - 2..SLICE].copy_from_slice(&size.to_be_bytes());

    assert_eq!(verify(&frame), Err(Error::Damaged));
}

#[test]
fn invalid_slice_headers_are_caught() {
    // The header's size, the quantiser, and the sizes of Y and Cr.
    for (at, byte) in [(0, 0), (1, 0), (1, 225), (2, 0xff), (6, 0xff)] {
        let (mut frame, _) = slice_with_alpha();
        frame[SLICE + at] = byte;

        assert_eq!(verify(&frame), Err(Error::Damaged), "{at}");
        assert_eq!(decode(&frame, Size::Half), Err(Error::Damaged), "{at}");
    }
}
