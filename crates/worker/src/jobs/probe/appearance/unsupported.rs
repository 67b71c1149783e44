//! Pure: the warnings for features that a file signals and that are not rendered.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;

use container::image_metadata::Feature;
use protocol::media::colour::UNSUPPORTED_WARNING;
use protocol::media::probe::Colour;

/// The warnings for `features`, the most serious first.
pub(super) fn warnings(mut features: BTreeSet<Feature>) -> impl Iterator<Item = &'static str> {
    // HEVC stores alpha as a second layer, like the second view of a 3D video.
    if features.contains(&Feature::UndecodedAlpha) {
        features.remove(&Feature::LayeredStereo);
    }
    features.into_iter().map(warning)
}

/// Whether `colour` has code points (ITU-T H.273) that are not converted: XYZ primaries, a linear,
/// logarithmic or cinema transfer function, or a matrix such as `YCgCo` or `ICtCp`.
pub(super) const fn is_unconverted(colour: Colour) -> bool {
    colour.primaries == 10
        || matches!(colour.transfer, 8..=10 | 17)
        || matches!(colour.matrix, 8 | 11..=17)
}

const fn warning(feature: Feature) -> &'static str {
    match feature {
        Feature::DolbyVision | Feature::DolbyVisionOnly => {
            "Dolby Vision metadata is not applied. The base layer is shown."
        }
        Feature::Hdr10Plus => "HDR10+ metadata is not applied. The video is treated as HDR10.",
        Feature::PackedStereo => "The video is stereoscopic 3D. Both views are shown as stored.",
        Feature::LayeredStereo => "The video is stereoscopic 3D. Only one view is shown.",
        Feature::Spherical => "The video is 360° or 180°, but is shown flat.",
        Feature::UncopiedProjection => {
            "Subclips of this Matroska or WebM file don't keep its 360° or 3D metadata. To keep it, upload the video as MP4 or MOV."
        }
        Feature::ArbitraryRotation => {
            "The video is rotated by an angle that is not a multiple of 90°. The nearest multiple is used."
        }
        Feature::IccProfile => {
            "The video's ICC profile is not applied, so its colours may be inaccurate."
        }
        Feature::ColourSpace => UNSUPPORTED_WARNING,
        Feature::UndecodedAlpha => {
            "The alpha channel of this format can't be decoded, so transparent areas are shown opaque. Export the video as ProRes 4444."
        }
        Feature::WhiteMatte => {
            "The alpha channel is premultiplied with white, so the video is shown over white instead of black."
        }
        Feature::ChangingDescription => {
            "The crop, pixel aspect ratio or colour space changes within the video, so later parts may look wrong."
        }
        Feature::InvalidCrop => "The crop looks invalid, so the whole frame is shown.",
        Feature::InvalidPixelAspect => {
            "The pixel aspect ratio looks invalid, so square pixels are assumed."
        }
    }
}
