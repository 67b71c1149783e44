//! Gives other nodes what this one has cached, and fetches files for the nodes at its site.

use protocol::cluster::rendition::{BLOCK_BYTES, ReadFile};

use super::Edge;
use crate::origin::keys::Key;
use crate::renditions::{OpenFile, WHOLE};

impl Edge {
    /// Answers another node. A file that this node knows to be deleted is never sent.
    pub(crate) async fn open_for_peer(&self, request: &ReadFile) -> Option<OpenFile> {
        let (key, renditions) = (request.key.as_str(), self.renditions.as_deref()?);
        let parsed = Key::parse(key).filter(|it| renditions.can_keep(it.generation))?;

        let Some(class) = request.fetch else {
            // A fingerprint asks for a complete copy, which a cache isn't.
            let is_cacheable = parsed.is_immutable() || request.fingerprint.is_none();
            return is_cacheable
                .then(|| self.open_cached(key, request.range()))?
                .await;
        };
        // Two nodes that disagree about the fetcher must not wait for each other.
        if renditions.neighbours(key).fetcher.is_some() {
            return None;
        }

        let edge = self.as_class(class);
        let bytes = if request.range() == WHOLE {
            edge.get(key).await
        } else if parsed.is_immutable() && request.offset.is_multiple_of(BLOCK_BYTES) {
            edge.block(key, request.offset / BLOCK_BYTES).await
        } else {
            return None;
        };
        Some(OpenFile::of_bytes(&bytes.ok()?, WHOLE))
    }
}
