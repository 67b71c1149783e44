//! Reads the clip metadata files of P2 and XDCAM cards, which say how to join their recordings.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::upload::span::SetClipMetadata;
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use coordinator::raft::leader_task::{LeaderTask, Next};
use node_base::runtime::blocking;
use node_storage::blob::Fetcher;
use protocol::id::{BlobHash, VideoId};
use tokio::time::Instant;
use tracing::warn;

/// Minimum interval between polls of the catalogue.
const PAUSE: Duration = Duration::from_millis(200);
/// Delay before a file that couldn't be read is tried again.
const RETRY: Duration = Duration::from_secs(30);

/// The leader task that reads new metadata files.
#[derive(Debug)]
pub struct Reader {
    originals: Fetcher,
    /// When each unreadable file is tried again.
    failed: BTreeMap<VideoId, Instant>,
}

impl Reader {
    pub const fn new(originals: Fetcher) -> Self {
        Self {
            originals,
            failed: BTreeMap::new(),
        }
    }

    async fn read(
        &self,
        catalog: &Handle,
        file: VideoId,
        hash: BlobHash,
        size_bytes: u64,
    ) -> anyhow::Result<()> {
        let bytes = crate::sidecar::read(&self.originals, hash, size_bytes).await?;
        let metadata = blocking(move || media::clip_metadata::parse(&bytes)).await;
        let command = Command::ClipMetadata(SetClipMetadata { file, metadata });
        catalog.propose(Caller::Node, command).await?;
        Ok(())
    }
}

impl LeaderTask for Reader {
    type Error = Infallible;
    const NAME: &'static str = "clip metadata";

    fn next(&self, _: &Handle) -> Next {
        Next::OnChange {
            pause: PAUSE,
            within: RETRY,
        }
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), Infallible> {
        self.failed.retain(|_, due| Instant::now() < *due);
        for (file, hash, size_bytes) in catalog.read(unread) {
            if !self.failed.contains_key(&file)
                && let Err(error) = self.read(catalog, file, hash, size_bytes).await
            {
                warn!(%file, error = %format!("{error:#}"), "cannot read a clip metadata file yet");
                self.failed.insert(file, Instant::now() + RETRY);
            }
        }
        Ok(())
    }
}

fn unread(catalog: &Catalog) -> Vec<(VideoId, BlobHash, u64)> {
    let files = catalog.unread_clip_metadata();
    files
        .filter_map(|file| Some((file.id, file.blob?, file.size_bytes)))
        .collect()
}
