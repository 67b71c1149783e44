//! Removes unreferenced data: retired generations from the origin, and old units from the outbox.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::time::Duration;

use node_storage::origin::{self, Origin};
use protocol::id::GenerationId;
use tokio::time::Instant;

use super::plan;

/// Records when this process first saw each retired generation, which starts its grace period. A
/// restart only delays the removal.
#[derive(Debug, Default)]
pub(super) struct GracePeriods {
    since: BTreeMap<GenerationId, Instant>,
}

impl GracePeriods {
    pub(super) fn is_new(&self, generation: GenerationId) -> bool {
        !self.since.contains_key(&generation)
    }

    pub(super) fn begin(&mut self, generation: GenerationId, now: Instant) {
        self.since.entry(generation).or_insert(now);
    }

    pub(super) fn is_over(&self, generation: GenerationId, grace: Duration, now: Instant) -> bool {
        self.since
            .get(&generation)
            .is_some_and(|since| now.duration_since(*since) >= grace)
    }

    /// Forgets the generations that this or another node has removed.
    pub(super) fn retain(&mut self, retired: &BTreeSet<GenerationId>) {
        self.since.retain(|id, _| retired.contains(id));
    }
}

/// Removes the playlists below `base`, so that no new viewer starts to watch.
pub(super) async fn close(origin: &Origin, base: &str) -> Result<(), origin::Error> {
    let removal = plan::removal(origin.list(base).await?.into_keys());
    for key in &removal.playlists {
        origin.delete(key).await?;
    }
    Ok(())
}

/// Removes everything below `base`, playlists first.
pub(super) async fn sweep(origin: &Origin, base: &str) -> Result<usize, origin::Error> {
    let removal = plan::removal(origin.list(base).await?.into_keys());
    let count = removal.playlists.len() + removal.rest.len();
    for key in &removal.playlists {
        origin.delete(key).await?;
    }
    origin.delete_all(removal.rest).await?;
    Ok(count)
}

/// Removes a folder with its contents. A missing folder is not an error.
pub(super) async fn remove_folder(folder: &Path) -> io::Result<()> {
    match tokio::fs::remove_dir_all(folder).await {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Lists up to `max` generations that have a folder in the outbox.
pub(super) async fn outbox(folder: &Path, max: usize) -> io::Result<Vec<GenerationId>> {
    let mut found = Vec::new();
    let mut entries = match tokio::fs::read_dir(folder).await {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(found),
        Err(error) => return Err(error),
    };
    while let Some(entry) = entries.next_entry().await? {
        let name = entry.file_name();
        if let Some(id) = name.to_str().and_then(|name| name.parse().ok()) {
            found.push(id);
        }
        if found.len() == max {
            break;
        }
    }
    Ok(found)
}
