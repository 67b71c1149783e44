//! Has one other node copy a new frame list before the catalogue refers to it.
//!
//! Without that copy, a sequence would have to be rebuilt if its newest list's node failed.

use std::time::Duration;

use catalog::placement::{Holding, Source};
use node_base::runtime::now;
use protocol::id::{BlobHash, NodeId, VideoId};
use tokio::sync::watch;

use super::wire::{Request, Response};
use crate::blob::replicate::reachable;
use node_cluster::node_status::Table;
use node_cluster::rpc;

/// New frames wait for the copy for at most this long.
const COPY_WITHIN: Duration = Duration::from_secs(1);

/// The nodes that can copy frame lists.
#[derive(Debug)]
pub struct ListPeers {
    /// A client for the `OFFLINE` protocol.
    pub client: rpc::Client,
    pub statuses: watch::Receiver<Table>,
}

impl ListPeers {
    /// Returns the node that has stored the list in time.
    pub(crate) async fn copy(
        &self,
        video: VideoId,
        blob: BlobHash,
        size_bytes: u64,
    ) -> Option<NodeId> {
        let node = self.target(video)?;
        let request = Request::CopyList { blob, size_bytes };
        let call = self.client.call::<_, Response>(node, &request, COPY_WITHIN);
        let response = tokio::time::timeout(COPY_WITHIN, call).await;
        matches!(response, Ok(Ok(Response::Done))).then_some(node)
    }

    /// An online node that the project's rules allow. Prefers this site, and then a holder of the
    /// previous list.
    fn target(&self, video: VideoId) -> Option<NodeId> {
        let catalog = &self.client.catalog;
        let (me, statuses) = (catalog.node(), self.statuses.borrow().clone());
        let is_online = reachable(catalog, &statuses, now());
        catalog.read(|all| {
            let (video, site) = (all.video(video)?, &all.node(me)?.site);
            let policy = all.policy(&Holding {
                project: video.project,
                source: Source::Uploaded,
                ..Default::default()
            });
            let nodes = policy.nodes.iter();
            let nodes = nodes.filter(|(node, _)| **node != me && is_online(**node));
            let best = nodes.min_by_key(|(node, at)| (*at != site, !video.copies.contains(node)));
            best.map(|(node, _)| *node)
        })
    }
}
