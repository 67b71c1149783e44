//! Lists the files of watched cards in their manifests, so that a failed import makes a card unsafe.

use std::collections::BTreeMap;

use catalog::upload::manifest::ManifestEntry;
use protocol::id::{BlobHash, CardId};
use protocol::time::Timestamp;
use tracing::warn;

use super::Service;
use super::import::ReadyFile;
use crate::upload::card_identity::stored_id;
use crate::upload::offline::add_to_manifest;

impl Service {
    /// Lists the files that are certainly new. The others are listed once they are hashed.
    pub(super) async fn expect_new_files(&self, files: &[ReadyFile]) {
        let entries: Vec<_> = files
            .iter()
            .filter(|file| !file.may_be_known)
            .filter_map(|file| self.manifest_entry(file, None))
            .collect();
        self.expect_all(entries).await;
    }

    pub(super) async fn expect_all(&self, entries: Vec<(CardId, ManifestEntry)>) {
        let mut cards = BTreeMap::<CardId, Vec<ManifestEntry>>::new();
        for (card, entry) in entries {
            cards.entry(card).or_default().push(entry);
        }

        for (card, entries) in cards {
            self.extend_manifest(card, entries).await;
        }
    }

    /// Lists a file with its hash. A file that `is_imported` may have been renamed since, which
    /// doesn't change its path on the card, so it only updates an existing entry.
    pub(super) async fn expect_hash(&self, file: &ReadyFile, hash: BlobHash, is_imported: bool) {
        let Some((card, entry)) = self.manifest_entry(file, Some(hash)) else {
            return;
        };

        let catalogue = self.handle.catalogue();
        if !is_imported || catalogue.read(|all| all.manifest_entry(card, &entry.path).is_some()) {
            self.extend_manifest(card, vec![entry]).await;
        }
    }

    pub(super) fn manifest_entry(
        &self,
        file: &ReadyFile,
        hash: Option<BlobHash>,
    ) -> Option<(CardId, ManifestEntry)> {
        let location = file.location.as_ref()?;
        let catalogue = self.handle.catalogue();
        let card = catalogue.read(|all| stored_id(all, location.card, self.caller.project()));

        let modified_ms = i64::try_from(file.stamp.modified_ns / 1_000_000).ok();
        let entry = ManifestEntry {
            path: location.path.clone(),
            size_bytes: file.stamp.size_bytes,
            hash,
            modified_at: modified_ms.map(Timestamp::from_millis),
            is_folder: false,
            sequence: None,
            revision: None,
            source: None,
        };
        Some((card, entry))
    }

    /// Returns false after an error.
    pub(super) async fn extend_manifest(&self, card: CardId, entries: Vec<ManifestEntry>) -> bool {
        let catalogue = self.handle.catalogue();
        // Storing the files matters more, so the import continues after an error.
        if let Err(error) = add_to_manifest(catalogue, self.caller, card, entries).await {
            warn!(%card, %error, "cannot record the manifest of a watched card");
            return false;
        }
        true
    }
}
