//! Fits frames whose size or shape has changed in mid-stream into the probed frame size.

use gst_video::VideoInfo;
use protocol::media::Resolution;
use protocol::media::probe::VideoTrack;

/// Shapes that differ by less than this percentage are equal. Encoders round frame sizes, and the
/// two conventions for the pixel aspect ratio of SD differ by 2.3%.
const TOLERANCE_PERCENT: u128 = 3;

/// A frame size with its pixel aspect ratio.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Shape {
    pub(crate) size: Resolution,
    pub(crate) pixel_aspect: (u32, u32),
}

impl Shape {
    pub(crate) const fn of(video: &VideoTrack) -> Self {
        Self {
            size: video.coded,
            pixel_aspect: video.pixel_aspect,
        }
    }

    pub(crate) fn of_frames(info: &VideoInfo) -> Self {
        let (width, height, par) = (info.width(), info.height(), info.par());
        Self {
            size: Resolution { width, height },
            pixel_aspect: (par.numer().unsigned_abs(), par.denom().unsigned_abs()),
        }
    }

    /// The part of this probed shape that `frame` fills. Unless the video `has_stream_aspect`, the
    /// frame's own pixel aspect ratio counts only if its proportions have changed.
    pub(crate) fn filled_by(self, frame: Self, has_stream_aspect: bool) -> Resolution {
        let as_probed = Self {
            size: frame.size,
            ..self
        };
        if !has_stream_aspect && as_probed.within(self) == self.size {
            return self.size;
        }
        frame.within(self)
    }

    /// The largest size within `target` at which a frame of this shape is not distorted.
    fn within(self, target: Self) -> Resolution {
        let width = |it: Self| u128::from(it.size.width) * u128::from(it.pixel_aspect.0);
        let height = |it: Self| u128::from(it.size.height) * u128::from(it.pixel_aspect.1);
        let (own, other) = (width(self) * height(target), width(target) * height(self));
        let (less, more) = (own.min(other), own.max(other));
        if (more - less) * 100 <= more * TOLERANCE_PERCENT {
            return target.size;
        }
        let shrink = |side: u32| {
            let pairs = (u128::from(side) * less + more) / (2 * more);
            u32::try_from(pairs * 2).unwrap_or(side).max(2).min(side)
        };
        let Resolution { width, height } = target.size;
        let (width, height) = if own > other {
            (width, shrink(height))
        } else {
            (shrink(width), height)
        };
        Resolution { width, height }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shape(width: u32, height: u32, pixel_aspect: (u32, u32)) -> Shape {
        let size = Resolution { width, height };
        Shape { size, pixel_aspect }
    }

    #[test]
    fn frames_keep_their_shape() {
        let (hd, wide) = (shape(1920, 1080, (1, 1)), shape(720, 576, (64, 45)));
        for (frame, target, expected) in [
            (shape(1080, 1920, (1, 1)), hd, "608x1080"),
            (shape(1920, 800, (1, 1)), hd, "1920x800"),
            (shape(854, 480, (1, 1)), hd, "1920x1080"),
            (shape(720, 576, (16, 11)), hd, "1920x1080"),
            (shape(720, 576, (16, 15)), wide, "540x576"),
            (shape(8192, 2, (1, 1)), wide, "720x2"),
        ] {
            assert_eq!(frame.within(target).to_string(), expected);
        }
    }
}
