//! URLs and sizes of poster images.

use api_types as body;
use catalog::Catalog;
use catalog::library::video::Video;
use node_storage::playlists::is_published;
use node_storage::renditions::is_served_early;
use protocol::id::{GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::{Resolution, poster};

/// Width classes of posters in pixels.
pub(crate) const WIDTH_CLASSES: [u32; 3] = [320, 640, 1280];

/// Image format of a poster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    Jpeg,
    WebP,
}

/// Versioned URLs of all posters. The generation is part of the URL, so its content never changes.
pub(crate) fn thumbnails(catalog: &Catalog, video: &Video) -> Vec<body::library::video::Thumbnail> {
    let Some(probe) = video.probe.as_deref() else {
        return Vec::new();
    };
    let Some(generation) = stills(catalog, video) else {
        return Vec::new();
    };
    let display = probe.video.display;
    WIDTH_CLASSES
        .into_iter()
        .chain(poster::extra_class(probe))
        .map(|class| {
            let Resolution { width, height } = fitted(display, poster::width_limit(display, class));
            body::library::video::Thumbnail {
                size: format!("{class}w"),
                url: thumbnail_url(video.id, class, Format::Jpeg, generation),
                webp_url: thumbnail_url(video.id, class, Format::WebP, generation),
                width,
                height,
            }
        })
        .collect()
}

/// URL of the smallest poster; `None` for audio, whose poster is a placeholder.
pub(crate) fn small_poster_url(catalog: &Catalog, video: &Video) -> Option<String> {
    let has_image = !video.probe.as_ref()?.is_audio();
    let generation = stills(catalog, video).filter(|_| has_image)?;
    Some(thumbnail_url(
        video.id,
        WIDTH_CLASSES[0],
        Format::WebP,
        generation,
    ))
}

pub(crate) fn thumbnail_url(
    video: VideoId,
    class: u32,
    format: Format,
    generation: GenerationId,
) -> String {
    let format = match format {
        Format::Jpeg => "",
        Format::WebP => "&format=webp",
    };
    format!("/api/v1/videos/{video}/thumbnail?size={class}w{format}&generation={generation}")
}

/// The generation whose posters can be served, preferring the published one.
pub(crate) fn stills(catalog: &Catalog, video: &Video) -> Option<GenerationId> {
    let has_stills = |id: &GenerationId| {
        catalog.generation(*id).is_some_and(|it| {
            is_published(it, Unit::Stills) || is_served_early(catalog, it, Unit::Stills)
        })
    };
    [video.published, video.building]
        .into_iter()
        .flatten()
        .find(has_stills)
}

/// Scales `display` down to a width of at most `class`.
fn fitted(display: Resolution, class: u32) -> Resolution {
    if display.width <= class || display.width == 0 {
        return display;
    }
    let (width, height) = (u64::from(display.width), u64::from(display.height));
    let height = (height * u64::from(class) * 2 + width) / (2 * width);
    Resolution {
        width: class,
        height: u32::try_from(height.max(1)).unwrap_or(u32::MAX),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn posters_keep_their_shape_and_are_never_enlarged() {
        let check = |width, height, class, expect: (u32, u32)| {
            let fitted = fitted(Resolution { width, height }, class);
            assert_eq!((fitted.width, fitted.height), expect);
        };
        check(1920, 1080, 640, (640, 360));
        check(1920, 800, 320, (320, 133));
        check(500, 400, 640, (500, 400));
        check(100_000, 1, 320, (320, 1));
    }
}
