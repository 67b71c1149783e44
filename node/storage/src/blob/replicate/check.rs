//! The `CHECK` protocol: a node verifies and repairs its copies, or hashes one, for a user.

use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use futures::future::BoxFuture;
use node_base::runtime::blocking;
use node_cluster::rpc;
use protocol::cluster::check::{Checked, CopyResult, Request, Response};
use protocol::id::{BlobHash, NodeId, VideoId};
use tracing::{debug, warn};

use super::decision::SLOW_BYTES_PER_S;
use super::{audit, verify};
use crate::blob::Fetcher;

/// The longest time that reading `size_bytes`, repairing them and reading them again can take.
pub fn time_limit(size_bytes: u64) -> Duration {
    Duration::from_hours(1) + Duration::from_secs(size_bytes / SLOW_BYTES_PER_S * 3)
}

impl rpc::Responder for Fetcher {
    type Request = Request;
    type Response = Response;

    fn respond(&self, _: NodeId, request: Request) -> BoxFuture<'_, Response> {
        Box::pin(async move {
            if let Some((blob, algorithm)) = request.blobs.first().zip(request.digest) {
                return Response {
                    digest: Box::pin(self.digest_for_peer(*blob, &algorithm)).await,
                    ..Response::default()
                };
            }

            let mut results = Vec::new();
            for blob in request.blobs {
                let result = if request.reads {
                    self.read_and_repair(blob).await
                } else {
                    CopyResult::NotRead
                };
                results.push((blob, result));
            }
            let store = self.store().clone();
            let with_time = move |(blob, result): (BlobHash, CopyResult)| Checked {
                result,
                verified_at: store.verified_at(&blob),
            };
            let copies = blocking(move || results.into_iter().map(with_time).collect()).await;
            Response {
                copies,
                digest: None,
            }
        })
    }
}

impl Fetcher {
    /// Has `node`, which can be this one, check its copies of `size_bytes` in total. Returns `None`
    /// if it doesn't respond.
    pub async fn check_on(
        &self,
        node: NodeId,
        request: Request,
        size_bytes: u64,
    ) -> Option<Response> {
        if node == self.catalog().node() {
            return Some(rpc::Responder::respond(self, node, request).await);
        }
        let client = self.check_peers()?;
        let response = client.call(node, &request, time_limit(size_bytes)).await;
        let failed = |error: &rpc::Error| debug!(%node, %error, "cannot check a node's copies");
        response.inspect_err(failed).ok()
    }

    async fn read_and_repair(&self, blob: BlobHash) -> CopyResult {
        let (catalog, node) = (self.catalog(), self.catalog().node());
        let mut result = CopyResult::Intact;
        if !self.is_intact(blob).await {
            let is_recorded = catalog.read(|all| {
                all.originals_of_blob(&blob)
                    .any(|video| video.copies.contains(&node))
            });
            if !is_recorded && !catalog.pending().holds_blob(&blob) {
                return CopyResult::NotRead;
            }
            if let Err(error) = audit::mark_damaged(catalog, &[blob]).await {
                warn!(%blob, %error, "cannot report a damaged copy of an original");
            }
            if Box::pin(self.keep(blob)).await.is_err() || !self.is_intact(blob).await {
                return CopyResult::Damaged;
            }
            result = CopyResult::Repaired;
        }
        let flagged: Vec<VideoId> = catalog.read(|all| {
            let videos = all.originals_of_blob(&blob);
            let flagged = videos.filter(|video| video.damaged_copies.contains(&node));
            flagged.map(|video| video.id).collect()
        });
        for video in flagged {
            let add = ClusterCommand::AddCopy(AddCopy { video, blob, node });
            // If this fails, the next audit clears the flag.
            drop(catalog.propose(Caller::Node, Command::Cluster(add)).await);
        }
        result
    }

    /// Reads a copy even if it is known to be damaged, because it may have been put back.
    async fn is_intact(&self, blob: BlobHash) -> bool {
        let store = self.store().clone();
        blocking(move || {
            let is_intact = verify::read(&store, &blob);
            if is_intact {
                store.forget_damage(&blob);
            }
            is_intact
        })
        .await
    }
}
