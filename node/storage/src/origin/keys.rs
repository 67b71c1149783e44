//! The keys of the origin's objects: the files of generations, and the markers.

use catalog::render::generation::Generation;
use media::hls::names;
use protocol::id::{ClusterId, GenerationId, NodeId, VideoId};

/// The folder of the audit log's archive.
pub const AUDIT_FOLDER: &str = "trail";

/// An object that never exists. Requesting it shows whether the store responds.
pub(super) const PING: &str = "nodes/ping";

/// A valid key of a file in a generation's folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Key<'a> {
    pub video: VideoId,
    pub generation: GenerationId,
    pub name: &'a str,
}

impl<'a> Key<'a> {
    pub(crate) fn parse(key: &'a str) -> Option<Self> {
        let path = key
            .strip_prefix("hls/")
            .or_else(|| key.strip_prefix("pulls/"))?;
        let (video, rest) = path.split_once('/')?;
        let (generation, name) = rest.split_once('/')?;
        names::is_valid(name).then_some(Self {
            video: video.parse().ok()?,
            generation: generation.parse().ok()?,
            name,
        })
    }

    /// Whether the name contains a hash, so that it identifies the content.
    pub(crate) fn is_immutable(&self) -> bool {
        names::hash_in(self.name).is_some()
    }
}

/// The folder with the files of `generation`.
pub fn folder_of(generation: &Generation) -> String {
    if generation.counts_as_original {
        names::private_folder(generation.video, generation.id)
    } else {
        names::folder(generation.video, generation.id)
    }
}

/// The key of the file `name` of `generation`.
pub fn key_of(generation: &Generation, name: &str) -> String {
    format!("{}/{name}", folder_of(generation))
}

/// The key of the last object that is written when a generation is published.
pub fn last_written(generation: &Generation) -> String {
    let name = match generation.units.keys().next() {
        Some(&unit) if !generation.has_playlists() => names::unit_manifest(unit),
        _ => names::MASTER.to_owned(),
    };
    key_of(generation, &name)
}

/// The key of a cluster's marker.
pub(crate) fn mark(cluster: ClusterId) -> String {
    format!("nodes/{cluster}/origin.txt")
}

/// The key of a node's marker.
pub fn presence(cluster: ClusterId, node: NodeId) -> String {
    format!("nodes/{cluster}/{node}.txt")
}

/// The key with which a node tests that it can write.
pub(super) fn probe(node: NodeId) -> String {
    format!("nodes/probe-{node}")
}
