//! Pure: which part of a decoded frame is shown, and where in the output.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use pixels::stage::Rect;
use protocol::media::Resolution;
use protocol::media::probe::{Crop, VideoTrack};

use crate::decode::conform::Shape;
use crate::decode::elements::turned;

/// How the frames of a source are cropped, turned and scaled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Geometry {
    /// The frames that the probe found. Later ones can differ, and are then fitted into these.
    stored: Shape,
    has_stream_aspect: bool,
    crop: Crop,
    pub(super) is_mirrored: bool,
    pub(super) rotation: u16,
    /// The upright size to which the cropped frame is scaled.
    image: Resolution,
}

impl Geometry {
    /// Scales the whole stored frame to `size`.
    pub(super) fn stored(video: &VideoTrack, size: Resolution) -> Self {
        Self {
            stored: Shape::of(video),
            has_stream_aspect: video.geometry.has_stream_aspect,
            crop: Crop::default(),
            is_mirrored: false,
            rotation: 0,
            image: size,
        }
    }

    /// Scales the image that players show to `size`.
    pub(super) fn upright(video: &VideoTrack, size: Resolution) -> Self {
        let mut crop = video.geometry.crop;

        // Scaling would blur the whole image only to lose an odd last column or row.
        let (visible, wanted) = (crop.apply(video.coded), turned(size, video.rotation));
        if video.pixel_aspect.0 == video.pixel_aspect.1 && visible.even() == wanted {
            crop.right += visible.width.saturating_sub(wanted.width);
            crop.bottom += visible.height.saturating_sub(wanted.height);
        }

        Self {
            crop,
            is_mirrored: video.geometry.mirrored,
            rotation: video.rotation % 360,
            ..Self::stored(video, size)
        }
    }

    /// The part of `frame` that is shown, and its place in the middle of an output of `size`.
    pub(super) fn place(&self, frame: Shape, size: Resolution, has_fields: bool) -> (Rect, Rect) {
        let (stored, crop) = (self.stored.size, self.crop);
        let filled = self.stored.filled_by(frame, self.has_stream_aspect);
        let image = turned(self.image, self.rotation);

        let across = Span::of(
            [frame.size.width, filled.width, stored.width, image.width],
            [crop.left, crop.right],
        );
        let down = Span::of(
            [
                frame.size.height,
                filled.height,
                stored.height,
                image.height,
            ],
            [crop.top, crop.bottom],
        );
        let source = Rect {
            x: across.start,
            y: down.start,
            width: across.length,
            height: down.length,
        };

        let shown = Resolution {
            width: across.scaled,
            height: down.scaled,
        };
        let Resolution { width, height } = turned(shown, self.rotation);
        // These multiples keep the chroma siting and the field order.
        let rows = if has_fields { 4 } else { 2 };
        let target = Rect {
            x: size.width.saturating_sub(width) / 4 * 2,
            y: size.height.saturating_sub(height) / 2 / rows * rows,
            width,
            height,
        };
        (source, target)
    }
}

/// The shown pixels of a frame in one direction, and their number in the output.
struct Span {
    start: u32,
    length: u32,
    scaled: u32,
}

impl Span {
    /// A side of `frame` pixels covers the middle `filled` of the `stored` ones. These are cropped,
    /// and the rest is scaled to `image`.
    fn of([frame, filled, stored, image]: [u32; 4], [before, after]: [u32; 2]) -> Self {
        let scale = |pixels: u32, to: u32, from: u32| {
            let from = u64::from(from.max(1));
            let scaled = (u64::from(pixels) * u64::from(to) + from / 2) / from;
            u32::try_from(scaled).unwrap_or(u32::MAX)
        };

        let (margin, visible_end) = ((stored - filled) / 2, stored.saturating_sub(after));
        let (first, end) = (before.max(margin), visible_end.min(margin + filled));
        let (covered, visible) = (
            end.saturating_sub(first),
            visible_end.saturating_sub(before),
        );

        let start = scale(first - margin, frame, filled).min(frame.saturating_sub(1));
        let scaled = scale(covered, image, visible).next_multiple_of(2);
        Self {
            start,
            length: scale(covered, frame, filled).min(frame - start).max(1),
            scaled: scaled.max(2).min(image),
        }
    }
}

/// The largest size within `frame` that has the shape of `source`. A difference of up to two pixels
/// comes from rounding, and gets no bars.
pub(super) fn fit(source: Resolution, frame: Resolution) -> Resolution {
    let side = |own: u32, to: u32, from: u32, limit: u32| {
        let from = u64::from(from.max(1));
        let even = (u64::from(own) * u64::from(to) + from) / (2 * from) * 2;
        let even = u32::try_from(even.max(2)).ok();
        even.filter(|side| side.saturating_add(2) < limit)
            .unwrap_or(limit)
    };
    Resolution {
        width: side(source.width, frame.height, source.height, frame.width),
        height: side(source.height, frame.width, source.width, frame.height),
    }
}

#[cfg(test)]
mod tests {
    use testkit_base::probe::ProbeBuilder;
    use testkit_base::samples::resolution;

    use super::*;

    /// The source and target rectangles of a frame of a 1080p video, after `change`.
    fn placed(
        change: fn(&mut VideoTrack),
        frame: (u32, u32),
        (width, height): (u32, u32),
    ) -> [[u32; 4]; 2] {
        let mut video = ProbeBuilder::new(1920, 1080, 10).build().video;
        change(&mut video);
        let size = resolution(width, height);
        let frame = Shape {
            size: resolution(frame.0, frame.1),
            pixel_aspect: (1, 1),
        };

        let (source, target) = Geometry::upright(&video, size).place(frame, size, false);
        [source, target].map(|rect| [rect.x, rect.y, rect.width, rect.height])
    }

    #[test]
    fn an_odd_last_row_is_cropped_unless_the_pixels_are_not_square() {
        let odd = |video: &mut VideoTrack| {
            video.coded = resolution(1919, 1079);
            video.rotation = 90;
        };
        assert_eq!(
            placed(odd, (1919, 1079), (1078, 1918)),
            [[0, 0, 1918, 1078], [0, 0, 1078, 1918]]
        );

        let anamorphic = |video: &mut VideoTrack| {
            video.coded = resolution(1025, 577);
            video.pixel_aspect = (64, 45);
        };
        let [source, _] = placed(anamorphic, (1025, 577), (1024, 576));
        assert_eq!(source, [0, 0, 1025, 577]);
    }

    #[test]
    fn a_frame_of_another_shape_is_padded_and_cropped_like_the_first() {
        assert_eq!(
            placed(|_| (), (1080, 1920), (960, 540)),
            [[0, 0, 1080, 1920], [328, 0, 304, 540]]
        );

        let letterbox = |video: &mut VideoTrack| {
            (video.geometry.crop.top, video.geometry.crop.bottom) = (135, 135);
        };
        assert_eq!(
            placed(letterbox, (1280, 720), (1920, 810)),
            [[0, 90, 1280, 540], [0, 0, 1920, 810]]
        );
    }

    #[test]
    fn sources_keep_their_shape() {
        let size = |(width, height)| resolution(width, height);
        for (source, fitted) in [
            ((854, 480), (1920, 1080)),
            ((640, 480), (1440, 1080)),
            ((1080, 1920), (608, 1080)),
            ((4096, 2160), (1920, 1012)),
            ((8192, 2), (1920, 2)),
        ] {
            assert_eq!(fit(size(source), size((1920, 1080))), size(fitted));
        }
    }
}
