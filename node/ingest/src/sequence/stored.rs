//! Reads a stored sequence, to compare a shot with it.

use std::collections::BTreeSet;
use std::sync::Arc;

use ingest_plan::StoredSequence;
use node_storage::blob::Fetcher;
use node_storage::sequence::Reader;
use protocol::id::{BlobHash, VideoId};
use protocol::sequence::list::FrameList;
use tracing::debug;

use crate::upload::card_identity::offline_nodes;

/// Reads a sequence; `None` if it is gone. If its list can't be read, it has no frames, so all
/// are sent.
pub async fn stored_sequence(
    originals: &Fetcher,
    video: VideoId,
    is_exact: bool,
) -> Option<StoredSequence> {
    let catalog = originals.catalog();

    // Read these first, because a pack can be indexed while the list is being read.
    let is_pending = catalog.read(|all| all.pending_packs_of(video).next().is_some());
    let revision = catalog.read(|all| Some(all.video(video)?.sequence()?.revision))?;
    let list = Reader::new(originals.clone()).list(video).await;
    let offline = offline_nodes(catalog);

    catalog.read(|all| {
        let record = all.video(video)?;
        let sequence = record.sequence()?;
        let list = list.unwrap_or_else(|error| {
            debug!(%video, %error, "cannot read a frame list to plan an upload");
            Arc::new(FrameList::new(sequence.pattern.clone()))
        });
        let available: BTreeSet<BlobHash> = all
            .packs_of(video)
            .filter(|pack| pack.is_only_in_archives() || !all.needs_bytes(pack.id, &offline))
            .filter_map(|pack| pack.blob)
            .collect();

        Some(StoredSequence {
            video,
            project: record.project,
            is_exact,
            is_in_place: sequence.storage().is_some(),
            is_pending,
            revision,
            available_packs: list
                .packs
                .iter()
                .map(|pack| available.contains(pack))
                .collect(),
            list,
        })
    })
}
