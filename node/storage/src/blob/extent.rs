//! Reads a part of a file from other nodes, for callers that verify it with a hash of their own.

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use node_base::runtime::blocking;
use protocol::blob::{InPlaceFrame, PART_BYTES};
use protocol::id::{BlobHash, NodeId};

use super::Fetcher;
use super::transfer::PeerError;

/// Ranges of one extent that are requested at once.
const PARTS_AT_ONCE: usize = 4;

/// The bytes of one frame of an image sequence.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Extent {
    /// The pack; for an in-place frame, the frame list.
    pub(crate) blob: BlobHash,
    pub(crate) in_place: Option<InPlaceFrame>,
    pub(crate) offset: u64,
    pub(crate) length: u64,
    /// The hash of the extent, if it is known.
    pub(crate) hash: Option<BlobHash>,
}

/// Why no node supplied an extent.
#[derive(Debug, Default)]
pub(crate) struct Failures {
    pub(crate) reasons: Vec<String>,
    /// Whether a node has found that the in-place file has changed or is gone.
    pub(crate) has_changed: bool,
}

impl Fetcher {
    /// Reads an extent from the first of `holders` that sends the right bytes.
    pub(crate) async fn read_extent(
        &self,
        extent: Extent,
        holders: Vec<(NodeId, String)>,
    ) -> Result<Bytes, Failures> {
        let mut failures = Failures::default();
        for (node, address) in holders {
            match self.read_extent_from(extent, node, &address).await {
                Ok(bytes) => return Ok(bytes),
                Err(error) => {
                    failures.has_changed |= matches!(error, PeerError::Changed);
                    failures.reasons.push(format!("node {node}: {error}"));
                }
            }
        }
        Err(failures)
    }

    async fn read_extent_from(
        &self,
        extent: Extent,
        node: NodeId,
        address: &str,
    ) -> Result<Bytes, PeerError> {
        let peer = self.connect(node, address).await?;
        let end = extent.offset.saturating_add(extent.length);
        // The sender verifies whole chunks, so no range crosses a chunk boundary.
        let next = move |at: u64| end.min((at / PART_BYTES + 1) * PART_BYTES);
        let starts = std::iter::successors(Some(extent.offset), |at| {
            Some(next(*at)).filter(|at| *at < end)
        });
        let reads: Vec<_> = starts
            .map(|at| peer.read_frame_part(extent.blob, extent.in_place, at..next(at)))
            .collect();
        let parts = stream::iter(reads).buffered(PARTS_AT_ONCE);
        let mut parts: Vec<Bytes> = parts.try_collect().await?;
        let verified = blocking(move || {
            let only = (parts.len() == 1).then(|| parts.remove(0));
            let bytes = only.unwrap_or_else(|| parts.concat().into());
            let is_correct = extent.hash.is_none_or(|hash| hash == BlobHash::of(&bytes));
            is_correct.then_some(bytes)
        });
        verified.await.ok_or_else(|| {
            if extent.in_place.is_some() {
                return PeerError::Changed;
            }
            self.distrust(node, extent.blob);
            PeerError::Wrong
        })
    }
}
