//! Imports a card's modification times and empty folders into its manifest, so that copies in other
//! archives get them too.

use std::collections::BTreeMap;

use catalog::access::caller::Caller;
use catalog::archive::FolderId;
use catalog::archive::naming::stands_for;
use catalog::upload::card::CardCommand;
use catalog::upload::manifest::{ManifestEntry, ManifestPart};
use catalog::{Catalog, Command};
use futures::TryStreamExt as _;
use node_storage::origin::{self, Found, Origin};
use protocol::archive_index::{FolderInfo, OwnerInfo};
use protocol::id::CardId;
use protocol::time::Timestamp;
use protocol::upload::card::check_path;
use tracing::warn;

use super::import::Import;
use super::import_unindexed::is_system_path;

impl Import<'_> {
    /// Failures are only logged, because they must not hold up the originals of other folders.
    pub(super) async fn card_attributes(&self, folder: &FolderInfo) {
        let catalog = &self.api.catalog;
        let part = self.empty_part(folder.clone(), Timestamp::default());
        let (OwnerInfo::Card(card), Ok(Some(id))) = (&folder.owner, self.folder_id(&part)) else {
            return;
        };
        if self.request.dry_run
            || catalog.read(|all| entries_without_time(all, id, card.id).is_empty())
        {
            return;
        }

        let path = part.folder_path();
        let (files, folders) = list(self.store, &path).await.unwrap_or_else(|error| {
            warn!(%path, %error, "cannot list a card's folder in an archive");
            (Vec::new(), Vec::new())
        });

        // A client may have sent a manifest during the listing.
        let entries = catalog.read(|all| new_entries(all, id, card.id, &files, &folders));
        for part in ManifestPart::split(card.id, entries) {
            let command = Command::Card(CardCommand::Manifest(part));
            if let Err(error) = catalog.propose(Caller::Node, command).await {
                warn!(%path, %error, "cannot import a card's modification times and empty folders");
            }
        }
    }
}

/// The files and the empty folders; none in a bucket, whose times aren't the card's.
async fn list(store: &Origin, path: &str) -> Result<(Vec<Found>, Vec<String>), origin::Error> {
    match store.empty_folders(path).await? {
        Some(folders) => {
            let files: Vec<Found> = store.walk(path)?.try_collect().await?;
            Ok((files, folders))
        }
        None => Ok((Vec::new(), Vec::new())),
    }
}

fn new_entries(
    catalog: &Catalog,
    folder: FolderId,
    card: CardId,
    files: &[Found],
    empty_folders: &[String],
) -> Vec<ManifestEntry> {
    let mut without_time = entries_without_time(catalog, folder, card);
    let files = files.iter().filter_map(|found| {
        let mut entry = without_time.remove(&found.key)?;
        entry.modified_at = Some(Timestamp::from_millis(found.modified_ms));
        Some(entry)
    });

    empty_folders
        .iter()
        .filter(|path| check_path(path).is_ok() && !is_system_path(path))
        .filter(|path| catalog.manifest_entry(card, path).is_none())
        .map(|path| ManifestEntry {
            path: path.clone(),
            is_folder: true,
            ..Default::default()
        })
        .chain(files)
        .collect()
}

/// Entries for the card's current files that have no time, by their keys in the archive. A path at
/// which the card expects other contents is left out, so that the card stays unsafe to erase.
fn entries_without_time(
    catalog: &Catalog,
    folder: FolderId,
    card: CardId,
) -> BTreeMap<String, ManifestEntry> {
    let mut entries = BTreeMap::new();

    for (path, file) in catalog.files_of_card(card) {
        let entry = ManifestEntry {
            path: path.to_owned(),
            size_bytes: file.size_bytes,
            hash: file.blob,
            ..Default::default()
        };
        let lacks_time = match catalog.manifest_entry(card, path) {
            Some(known) => *known == entry,
            None => catalog.expected_hash(card, path).is_none(),
        };
        let key = file
            .archive_copies()
            .find(|copy| copy.folder == folder && stands_for(&copy.path, path))
            .and_then(|copy| catalog.archive_key(copy));

        if lacks_time && let Some(key) = key {
            entries.insert(key, entry);
        }
    }
    entries
}
