//! Pure: realigns the rows of uncompressed frames.
//!
//! MOV files store rows unpadded or padded to an even number of bytes. GStreamer expects each row
//! to start at a multiple of four.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::borrow::Cow;

/// Returns `frame` with each of its `rows` rows padded to `stride` bytes.
pub(crate) fn with_stride(frame: &[u8], rows: usize, stride: usize) -> Cow<'_, [u8]> {
    let length = frame.len() / rows.max(1);
    if length == stride || length == 0 || frame.len() > stride.saturating_mul(rows) {
        return Cow::Borrowed(frame);
    }
    let mut aligned = Vec::with_capacity(stride * rows);
    for row in frame.chunks_exact(length).take(rows) {
        aligned.extend_from_slice(row);
        aligned.resize(aligned.len().next_multiple_of(stride), 0);
    }
    Cow::Owned(aligned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_row_begins_where_it_is_expected() {
        let frame = [1, 1, 1, 2, 2, 2];
        assert_eq!(*with_stride(&frame, 2, 4), [1, 1, 1, 0, 2, 2, 2, 0]);
        assert_eq!(*with_stride(&frame, 2, 3), frame);
        // Trailing bytes after the last row are dropped.
        assert_eq!(*with_stride(&frame[..5], 2, 4), [1, 1, 0, 0, 1, 2, 0, 0]);
        assert!(with_stride(&[], 0, 4).is_empty());
    }
}
