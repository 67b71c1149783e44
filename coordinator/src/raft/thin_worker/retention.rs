//! Tells a pool worker which of its fetched originals to keep.

use std::time::Duration;

use catalog::cluster::pool::cache::Retention;
use protocol::cluster::raft::Kind;
use protocol::id::{BlobHash, NodeId};

use crate::raft::handle::Handle;

/// Maximum number of originals in one answer. The others count as unneeded.
const ORIGINALS_MAX: usize = 1000;
const ANSWERED_WITHIN: Duration = Duration::from_secs(1);

impl Handle {
    /// On a pool worker, asks a voter about the first of `originals`. Returns `None` if none answers.
    pub async fn retentions(&self, originals: &[BlobHash]) -> Option<Vec<Retention>> {
        if originals.is_empty() {
            return Some(Vec::new());
        }

        let originals = originals[..originals.len().min(ORIGINALS_MAX)].to_vec();
        let (remote, replica) = (self.remote()?, self.replica());
        remote
            .ask_any(replica, Kind::Retentions, &originals, ANSWERED_WITHIN)
            .await
    }

    pub(crate) fn serve_retentions(
        &self,
        worker: NodeId,
        originals: Vec<BlobHash>,
    ) -> Vec<Retention> {
        let originals = originals.into_iter().take(ORIGINALS_MAX);
        self.read(|catalog| originals.map(|it| catalog.retention(worker, &it)).collect())
    }
}
