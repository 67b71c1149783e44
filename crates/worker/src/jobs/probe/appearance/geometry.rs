//! Pure: decides the crop, orientation and pixel aspect ratio of a video.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use container::image_metadata::{Aperture, Feature, ImageMetadata};
use protocol::media::probe::{Crop, Geometry, VideoTrack};
use protocol::media::{FrameRate, Resolution};

/// Frame heights, and the heights of their nominal clean apertures (SMPTE RP 187). Older Apple
/// software puts these into every HD file. The whole frame is valid, and NLEs show all of it.
const NOMINAL_APERTURES: [(u32, u32); 2] = [(1080, 1062), (720, 702)];

/// The pixel aspect ratios that GStreamer reports.
#[derive(Debug, Clone, Copy)]
pub(super) struct ReportedAspect {
    /// From the parser or the demuxer, which derives it from the display size without any crop.
    pub(super) caps: Option<(u32, u32)>,
    pub(super) decoder: (u32, u32),
    /// Whether the container leaves the ratio to the stream, where it can change.
    pub(super) is_left_to_stream: bool,
}

/// Sets the geometry of `video` from its coded size and `metadata`. Returns what had to be ignored.
pub(super) fn decide(
    video: &mut VideoTrack,
    metadata: &ImageMetadata,
    reported: ReportedAspect,
) -> Vec<Feature> {
    let crop = crop(video.coded, metadata);
    let visible = crop.unwrap_or_default().apply(video.coded);
    // The demuxer's ratio is that of the stored frame, also if the decoder has applied the crop.
    // Only heights are compared, because FFmpeg's MXF muxer rounds the display width up to 16.
    let is_applied = |it: &Aperture| it.crop.apply(it.stored).height == video.coded.height;
    let stored = metadata.aperture.filter(is_applied);
    let stored = stored.map_or(video.coded, |aperture| aperture.stored);
    let aspect = metadata
        .pixel_aspect
        .or_else(|| cropped_aspect(stored, visible, metadata.display?))
        .or(reported.caps)
        .unwrap_or(reported.decoder);
    let aspect = plausible(aspect);
    video.pixel_aspect = aspect.unwrap_or((1, 1));
    video.rotation = metadata.orientation.degrees;
    video.geometry = Geometry {
        crop: crop.unwrap_or_default(),
        mirrored: metadata.orientation.mirrored,
        has_stream_aspect: reported.is_left_to_stream
            && aspect.is_some()
            && aspect == plausible(reported.decoder),
    };
    video.display = video.display_size();
    let ignored = [
        crop.is_none().then_some(Feature::InvalidCrop),
        aspect.is_none().then_some(Feature::InvalidPixelAspect),
    ];
    ignored.into_iter().flatten().collect()
}

/// Corrects the pixel aspect ratio of field-coded `video` if it is that of a field, whose pixels are
/// twice as tall. No frame format has pixels as narrow as 2:3.
pub(super) fn correct_field_aspect(video: &mut VideoTrack) {
    let (num, den) = video.pixel_aspect;
    if 3 * u64::from(num) <= 2 * u64::from(den) {
        video.pixel_aspect = plausible((num.saturating_mul(2), den)).unwrap_or((1, 1));
        video.geometry.has_stream_aspect = false;
        video.display = video.display_size();
    }
}

/// The crop for decoded frames of size `coded`; `None` if it would leave no image.
fn crop(coded: Resolution, metadata: &ImageMetadata) -> Option<Crop> {
    // If the sizes differ, the decoder has applied the same crop from the stream's own headers.
    let Some(aperture) = metadata.aperture.filter(|it| it.stored == coded) else {
        return Some(Crop::default());
    };
    let visible = aperture.crop.apply(coded);
    let is_nominal =
        NOMINAL_APERTURES.contains(&(coded.height, visible.height)) && visible.width < coded.width;
    if is_nominal || aperture.crop.is_empty() {
        return Some(Crop::default());
    }
    (visible.width.min(visible.height) >= 2).then_some(aperture.crop)
}

/// The pixel aspect ratio at which the `visible` part of a cropped frame has the shape `display`.
fn cropped_aspect(
    coded: Resolution,
    visible: Resolution,
    display: Resolution,
) -> Option<(u32, u32)> {
    // Tools that add a crop often leave the display size at that of the whole frame.
    let is_whole_frame =
        display == coded || (display.height == coded.height && visible.height != coded.height);
    if visible == coded || is_whole_frame {
        return None;
    }
    let ratio = FrameRate::new(
        display.width.checked_mul(visible.height)?,
        display.height.checked_mul(visible.width)?,
    )?;
    Some((ratio.num(), ratio.den()))
}

fn plausible((num, den): (u32, u32)) -> Option<(u32, u32)> {
    let ratio = FrameRate::new(num, den).filter(|_| num / den < 10 && den / num < 10)?;
    Some((ratio.num(), ratio.den()))
}

#[cfg(test)]
mod tests {
    use super::*;

    type Size = (u32, u32);

    fn size((width, height): Size) -> Resolution {
        Resolution { width, height }
    }

    /// The display size of frames that lose `edges` pixels at each side.
    fn shown(coded: Size, edges: Size, pasp: Option<Size>, display: Option<Size>) -> String {
        let mut video = testkit_base::probe::ProbeBuilder::new(coded.0, coded.1, 1)
            .build()
            .video;
        let crop = Crop {
            left: edges.0,
            top: edges.1,
            right: edges.0,
            bottom: edges.1,
        };
        let stored = video.coded;
        let metadata = ImageMetadata {
            aperture: Some(Aperture { stored, crop }),
            pixel_aspect: pasp,
            display: display.map(size),
            ..ImageMetadata::default()
        };
        let reported = ReportedAspect {
            caps: None,
            decoder: (1, 1),
            is_left_to_stream: false,
        };
        let ignored = decide(&mut video, &metadata, reported);
        format!("{} {ignored:?}", video.display)
    }

    #[test]
    fn the_display_size_follows_from_crop_and_aspect() {
        assert_eq!(
            shown((720, 486), (8, 3), Some((10, 11)), None),
            "640x480 []"
        );
        assert_eq!(shown((1920, 1080), (16, 9), None, None), "1920x1080 []");
        assert_eq!(shown((1920, 1080), (0, 140), None, None), "1920x800 []");
        assert_eq!(
            shown((720, 608), (0, 16), None, Some((16, 9))),
            "1024x576 []"
        );
        assert_eq!(
            shown((320, 180), (0, 20), None, Some((320, 180))),
            "320x140 []"
        );
        assert_eq!(
            shown((320, 180), (0, 20), None, Some((320, 140))),
            "320x140 []"
        );
    }

    #[test]
    fn invalid_values_are_ignored_and_reported() {
        assert_eq!(
            shown((320, 180), (0, 90), None, None),
            "320x180 [InvalidCrop]"
        );
        let flat = shown((320, 180), (0, 0), Some((100, 1)), None);
        assert_eq!(flat, "320x180 [InvalidPixelAspect]");
    }
}
