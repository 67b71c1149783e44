//! Pure: which frame a poster shows, and the large poster that replaces the player of a still image.

use super::Resolution;
use super::probe::Probe;

/// Candidate positions for the poster frame, in thousandths of the duration. The first frame that
/// is not blank is used.
pub const POSITIONS_PERMILLE: [u64; 6] = [100, 200, 350, 500, 700, 50];
/// The width class of the large poster, and the limit for both of its sides.
pub const LARGE: u32 = 4096;

/// The width class that a video has in addition to the usual ones.
pub fn extra_class(probe: &Probe) -> Option<u32> {
    probe.is_still().then_some(LARGE)
}

/// The largest width of a poster in width class `class`, for frames of size `display`.
pub fn width_limit(display: Resolution, class: u32) -> u32 {
    let Resolution { width, height } = display.even();
    if class != LARGE || height <= width.max(LARGE) {
        return class;
    }
    (width.saturating_mul(LARGE) / height).max(2) & !1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_portrait_poster_is_limited_by_its_height() {
        let limit = |width, height, class| width_limit(Resolution { width, height }, class);
        assert_eq!(limit(9504, 6336, LARGE), 4096);
        assert_eq!(limit(6336, 9504, LARGE), 2730);
        assert_eq!(limit(1080, 1920, LARGE), 4096);
        assert_eq!(limit(6336, 9504, 1280), 1280);
    }
}
