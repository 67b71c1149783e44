//! Reads and replaces the frame lists of in-place sequences.

use std::sync::Arc;

use catalog::sequence::changed_ranges;
use coordinator::raft::Handle;
use node_storage::sequence::{ListChange, Reader};
use protocol::id::{BlobHash, VideoId};
use protocol::sequence::list::FrameList;

use super::Error;

#[derive(Debug, Clone)]
pub(super) struct Lists {
    pub(super) catalog: Handle,
    pub(super) reader: Reader,
}

impl Lists {
    /// The newest list and its hash. A sequence without frames has an empty list and no hash.
    pub(super) async fn load(
        &self,
        video: VideoId,
    ) -> Result<(Option<BlobHash>, Arc<FrameList>), Error> {
        Ok(self.reader.newest(video).await?)
    }

    /// Replaces the list `previous`, and renders the frames again that differ from `rendered`.
    pub(super) async fn save(
        &self,
        video: VideoId,
        previous: Option<BlobHash>,
        rendered: Option<&FrameList>,
        list: FrameList,
    ) -> Result<(), Error> {
        let change = ListChange {
            video,
            previous,
            dirty: changed_ranges(rendered, &list),
            list: Arc::new(list),
            packs: Vec::new(),
        };
        self.reader.propose_list(change).await?;
        Ok(())
    }
}
