//! Playback without the origin: offline renders that aren't published yet, and local renditions.

use catalog::Catalog;
use catalog::render::generation::{Generation, Stage};
use node_storage::renditions::{as_served, is_offline_render};
use protocol::id::{NodeId, VideoId};

/// The node that answers a request, which decides whether its players bypass the CDN.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Location {
    pub(crate) node: Option<NodeId>,
    pub(crate) is_disconnected: bool,
}

impl Location {
    /// The CDN's URL for the players of this node. It is empty while the node is disconnected, and
    /// if its site stores the renditions of `video`.
    pub(crate) fn base_url(self, catalog: &Catalog, video: VideoId) -> &str {
        let base = base_url(catalog, video);
        if base.is_empty() || self.is_disconnected || self.stores_renditions(catalog, video) {
            ""
        } else {
            base
        }
    }

    fn stores_renditions(self, catalog: &Catalog, video: VideoId) -> bool {
        let node = self.node.and_then(|node| catalog.node(node));
        node.zip(catalog.video(video)).is_some_and(|(node, video)| {
            let rules = catalog.site_rules(video.project);
            rules.renditions.contains(&node.site)
        })
    }
}

/// Whether nodes have all units of an offline render. `served` comes from `as_served`.
pub(super) fn is_whole(served: &Generation) -> bool {
    served.stage == Stage::Building && served.rendered_offline_on.is_some() && served.is_whole()
}

/// Whether nodes can play all of `video` from an offline render.
pub(crate) fn is_seekable(catalog: &Catalog, video: VideoId) -> bool {
    let building = catalog
        .video(video)
        .and_then(|video| catalog.generation(video.building?));
    building.is_some_and(|generation| is_whole(&as_served(catalog, generation)))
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
