//! Pure: plans the scrubbing thumbnails.
//!
//! Thumbnails are taken from the lowest rendition while it is encoded. This is almost free, and its
//! frames are already upright and deinterlaced, with square pixels.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::Resolution;
use protocol::media::probe::Probe;
use protocol::worker::Cells;

/// Longer side of a thumbnail in pixels.
const LONG_SIDE: u32 = 192;
/// Thumbnail interval. A pointer on the seek bar is no more precise than one second.
const EVERY_MS: u64 = 1000;
/// Maximum number of thumbnails of a video; in longer videos they are further apart.
const CELLS_MAX: u64 = 1800;

/// The thumbnails for `probe`.
pub fn plan(probe: &Probe) -> Cells {
    let video = &probe.video;
    let second = video.frame_rate.frames_in_ms(EVERY_MS);
    // Whole seconds keep the positions simple.
    let every = second * video.frames.div_ceil(second * CELLS_MAX).max(1);
    Cells {
        every_frames: u32::try_from(every).unwrap_or(u32::MAX),
        size: thumbnail_size(video.display),
    }
}

/// Scales `display` down to a longer side of [`LONG_SIDE`], with even sides; never up.
fn thumbnail_size(display: Resolution) -> Resolution {
    let long = display.width.max(display.height).max(1);
    if long <= LONG_SIDE {
        return display.even();
    }
    let side = |side: u32| {
        let side =
            (u64::from(side) * u64::from(LONG_SIDE) + u64::from(long)) / (u64::from(long) * 2);
        u32::try_from(side * 2).unwrap_or(LONG_SIDE)
    };
    Resolution {
        width: side(display.width),
        height: side(display.height),
    }
    .even()
}

#[cfg(test)]
mod tests {
    use protocol::media::FrameRate;

    use super::*;
    use crate::base::fixtures::probe;

    #[test]
    fn there_is_a_thumbnail_per_second_up_to_a_limit() {
        let check = |rate: (u32, u32), frames: u64, every: u32| {
            let mut probe = probe();
            probe.video.frame_rate = FrameRate::new(rate.0, rate.1).unwrap();
            probe.video.frames = frames;
            let cells = plan(&probe);
            assert_eq!(cells.every_frames, every, "{rate:?} {frames}");
            assert!(frames.div_ceil(u64::from(every)) <= CELLS_MAX);
        };
        check((30_000, 1001), 1800, 30);
        check((25, 1), 25 * 1800, 25);
        check((25, 1), 25 * 1800 + 1, 50);
        check((24, 1), 24 * 7200, 96);
        check((1, 10), 3, 1);
    }

    #[test]
    fn thumbnails_keep_the_aspect_ratio() {
        let size = |width, height| Resolution { width, height };
        let check = |display, cell| assert_eq!(thumbnail_size(display), cell);
        check(size(1920, 1080), size(192, 108));
        check(size(1080, 1920), size(108, 192));
        check(size(1440, 1080), size(192, 144));
        check(size(100, 51), size(100, 50));
        check(size(u32::MAX, 1), size(192, 2));
    }
}
