//! Fits frames whose size or shape has changed in mid-stream into the probed frame size.

use gst_video::{VideoConverter, VideoConverterConfig, VideoFrameRef, VideoInfo};
use protocol::media::Resolution;

/// Shapes that differ by less than this percentage are equal. Encoders round frame sizes, and the
/// two conventions for the pixel aspect ratio of SD differ by 2.3%.
const TOLERANCE_PERCENT: u128 = 3;

/// A frame size with its pixel aspect ratio.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Shape {
    pub(super) size: Resolution,
    pub(super) pixel_aspect: (u32, u32),
}

impl Shape {
    /// The largest size within `target` at which a frame of this shape is not distorted.
    pub(super) fn within(self, target: Self) -> Resolution {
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

/// Scales frames, and centres them on black.
#[derive(Debug)]
pub(super) struct Padder {
    converter: VideoConverter,
    output: VideoInfo,
}

impl Padder {
    /// Creates a padder that scales `input` frames to `inner`, within `output` frames.
    pub(super) fn new(input: &VideoInfo, inner: Resolution, output: VideoInfo) -> Option<Self> {
        let mut config = VideoConverterConfig::new();
        let margin = |outer: u32, inner: u32| i32::try_from((outer - inner) / 2).ok();
        // These multiples keep the chroma siting and the field order.
        let rows = if input.is_interlaced() { 4 } else { 2 };
        config.set_dest_x(margin(output.width(), inner.width)? / 2 * 2);
        config.set_dest_y(margin(output.height(), inner.height)? / rows * rows);
        config.set_dest_width(Some(inner.width.try_into().ok()?));
        config.set_dest_height(Some(inner.height.try_into().ok()?));
        let converter = VideoConverter::new(input, &output, Some(config)).ok()?;
        Some(Self { converter, output })
    }

    pub(super) fn pad(&self, buffer: &gst::BufferRef, info: &VideoInfo) -> Option<gst::Buffer> {
        let mut padded = super::blank_like(buffer, &self.output)?;
        let target = padded.make_mut();
        let from = VideoFrameRef::from_buffer_ref_readable(buffer, info).ok()?;
        let mut to = VideoFrameRef::from_buffer_ref_writable(target, &self.output).ok()?;
        self.converter.frame_ref(&from, &mut to);
        drop(to);
        Some(padded)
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
