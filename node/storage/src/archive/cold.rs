//! Supports restores from tapes and from Glacier.

use std::collections::BTreeSet;

use catalog::Catalog;
use catalog::archive::Tier;
use protocol::id::BlobHash;
use tracing::warn;

use super::Archives;

impl Archives {
    /// The names of the tapes that this node has loaded.
    pub(crate) fn loaded_tapes(&self) -> BTreeSet<String> {
        self.targets
            .iter()
            .filter(|(name, target)| target.store.is_tape() && self.mounted(name).is_some())
            .map(|(name, _)| name.clone())
            .collect()
    }

    /// Keeps the files that Glacier has retrieved readable until a node has fetched them. A second
    /// retrieval would be charged again.
    pub async fn extend_restores(&self) {
        let blobs = self.catalog.read(restoring_blobs);
        for blob in blobs {
            if let Some(object) = self.object(&blob)
                && let Err(error) = object.bucket.extend_restore(&object.key).await
            {
                warn!(%blob, %error, "cannot extend a restore from cold storage");
            }
        }
    }
}

fn restoring_blobs(catalog: &Catalog) -> BTreeSet<BlobHash> {
    catalog
        .holdings()
        .filter(|(holding, _)| holding.tier == Tier::Restoring)
        .flat_map(|(_, videos)| videos)
        .filter_map(|id| catalog.original(*id)?.blob)
        .collect()
}
