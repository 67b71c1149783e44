//! Playback of videos that were rendered on a disconnected node and aren't published yet.

use catalog::Catalog;
use catalog::render::generation::{Generation, Stage};
use node_core::renditions::{is_offline_render, with_adopted_units};
use protocol::id::VideoId;

/// Whether nodes have all units of an offline render. `served` comes from `with_adopted_units`.
pub(super) fn is_whole(served: &Generation) -> bool {
    served.stage == Stage::Building && served.rendered_offline_on.is_some() && served.is_whole()
}

/// Whether nodes can play all of `video` from an offline render.
pub(crate) fn is_seekable(catalog: &Catalog, video: VideoId) -> bool {
    let building = (catalog.video(video)).and_then(|video| catalog.generation(video.building?));
    building.is_some_and(|generation| is_whole(&with_adopted_units(generation)))
}

/// The CDN's URL for `video`. It is empty for an offline render, which only nodes can serve.
pub(crate) fn base_url(catalog: &Catalog, video: VideoId) -> &str {
    let video = catalog.video(video);
    let playing = video.and_then(|video| catalog.generation(video.published.or(video.building)?));
    if playing.is_some_and(|generation| is_offline_render(catalog, generation)) {
        ""
    } else {
        &catalog.settings().delivery_base_url
    }
}
