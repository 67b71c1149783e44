//! Verifies that decoding from the start of each piece gives the frames of one continuous pass.
//!
//! Each piece decodes a little past its end. If the next piece starts with the same frames, its
//! start is as good as the previous one's, and so on back to the start of the file.

use protocol::failure::Failure;
use protocol::media::fallback::index_mismatch;
use protocol::media::manifest::{Manifest, SeamFrame};

/// Maximum difference in the brightness of a cell. Two pieces can be decoded by a CPU and a GPU,
/// which don't round alike in every codec.
const DIFFERENCE_MAX: u8 = 3;

/// Compares the frames that two of `pieces` have both decoded.
///
/// # Errors
/// The failure `index_mismatch`, if such a frame differs.
pub fn seams<'a>(pieces: impl IntoIterator<Item = &'a Manifest>) -> Result<(), Failure> {
    let mut frames: Vec<&SeamFrame> = pieces.into_iter().flat_map(|it| &it.seams).collect();
    frames.sort_by_key(|it| it.frame);
    let differs = |one: &SeamFrame, other: &SeamFrame| {
        let mut cells = one.cells.iter().zip(&other.cells);
        one.frame == other.frame && cells.any(|(a, b)| a.abs_diff(*b) > DIFFERENCE_MAX)
    };
    match frames.windows(2).find(|pair| differs(pair[0], pair[1])) {
        Some(pair) => Err(index_mismatch(format!(
            "frame {} depends on where decoding starts",
            pair[0].frame
        ))),
        None => Ok(()),
    }
}
