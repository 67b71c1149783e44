//! Pure: finds the copies of originals that are waiting for disk space.
//!
//! `room` returns a node's free space above its reserve, or `None` if the node is offline.

use protocol::id::NodeId;

use super::Holding;
use crate::Catalog;
use crate::archive::Tier;
use crate::library::video::Video;
use crate::limits::count;

impl Catalog {
    /// The size of the originals that need another copy and of those that are being restored, if no
    /// node has room for them. Files with the same holding are assumed to be of the same size.
    pub fn bytes_waiting_for_space(&self, room: &impl Fn(NodeId) -> Option<u64>) -> (u64, u64) {
        let (mut copies, mut restores) = (0_u64, 0_u64);
        for (holding, videos, bytes) in self.holdings_with_sizes() {
            let average_bytes = bytes.checked_div(count(videos.len())).unwrap_or(0);
            if self.full_nodes(holding, average_bytes, room).is_empty() {
                continue;
            }
            if holding.tier == Tier::Restoring {
                restores = restores.saturating_add(bytes);
            } else {
                copies = copies.saturating_add(bytes);
            }
        }
        (copies, restores)
    }

    /// A sentence that names the full nodes, if a copy of `video` is waiting for space.
    pub fn waiting_for_space(
        &self,
        video: &Video,
        room: &impl Fn(NodeId) -> Option<u64>,
    ) -> Option<String> {
        let mut files = self.packs_of(video.id).chain([video]);
        let full = files.find_map(|file| {
            let full = self.full_nodes(&Holding::of(file)?, file.size_bytes, room);
            (!full.is_empty()).then_some(full)
        })?;
        let nodes = full.iter().filter_map(|id| self.node(*id));
        let names: Vec<&str> = nodes.map(|node| node.name.as_str()).collect();
        Some(format!(
            "A copy is waiting for disk space on {}.",
            names.join(" or ")
        ))
    }

    /// The online nodes that could store a missing copy, if none of them has room for it.
    fn full_nodes(
        &self,
        holding: &Holding,
        size_bytes: u64,
        room: &impl Fn(NodeId) -> Option<u64>,
    ) -> Vec<NodeId> {
        let is_lost = holding.intact.is_empty()
            && holding.archives.is_empty()
            && !holding.source.is_on_storage();
        let policy = self.policy(holding);
        if is_lost || policy.copies == 0 {
            return Vec::new();
        }
        let (holders, others): (Vec<_>, Vec<_>) = policy
            .nodes
            .iter()
            .partition(|(id, _)| holding.intact.contains(*id));
        let is_short =
            holders.iter().filter(|it| room(*it.0).is_some()).count() < policy.required();
        let mut full = Vec::new();
        for (id, site) in others {
            let is_missing = policy.sites.contains(site) && !holders.iter().any(|it| it.1 == site);
            match room(*id).filter(|_| is_short || is_missing) {
                Some(room_bytes) if room_bytes >= size_bytes => return Vec::new(),
                Some(_) => full.push(*id),
                None => {}
            }
        }
        full
    }
}
