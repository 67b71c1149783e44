//! Pure: decides how the nodes of a site share the files of a distant origin.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::Catalog;
use catalog::render::generation::Generation;
use protocol::cluster::rendezvous;
use protocol::id::NodeId;

use super::placement::storage_nodes;

/// The other nodes at this site, as sources of one generation's files.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Neighbours {
    /// The nodes that can have rendered or cached a file.
    pub nodes: Vec<NodeId>,
    /// The node that fetches and caches the files for the whole site, unless that is this one.
    pub fetcher: Option<NodeId>,
}

impl Neighbours {
    pub(super) fn of(
        catalog: &Catalog,
        me: NodeId,
        generation: &Generation,
        is_online: impl Fn(NodeId) -> bool,
    ) -> Self {
        let Some(own) = catalog.node(me) else {
            return Self::default();
        };
        let is_usable = |node: &NodeId| *node == me || is_online(*node);

        let at_site = catalog.permanent_members().filter(|it| it.site == own.site);
        let nodes = at_site.map(|node| node.id).filter(is_usable);
        let fetchers = storage_nodes(catalog, &own.site).map(|node| node.id);
        let key = generation.video.as_uuid().as_bytes();
        let fetcher = fetchers
            .filter(is_usable)
            .min_by_key(|node| rendezvous::score(key, *node));

        Self {
            nodes: nodes.filter(|node| *node != me).collect(),
            fetcher: fetcher.filter(|node| *node != me),
        }
    }
}

/// Whether `me` can have the files of `generation` on its disk. A project can forbid that for files
/// that count as originals.
pub(super) fn can_keep(catalog: &Catalog, me: NodeId, generation: &Generation) -> bool {
    let found = catalog.node(me).zip(catalog.original(generation.video));
    found.is_some_and(|(node, video)| {
        !generation.counts_as_original || catalog.allows_original_at(video.project, &node.site)
    })
}
