//! Pure: index of the items that a file can be a duplicate of, and of the uploads merged into them.
//!
//! The keys are short hashes, to save memory. Callers check each candidate, so neither a collision
//! nor another hash function can change a result.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};

use protocol::id::{ProjectId, UploadId, VideoId};
use protocol::name::composed;

use super::Incoming;
use super::source::{self, Folder};
use crate::library::video::Video;
use crate::persistent::Set;

/// The hash of an item's project, size and name, the hash of its folder's name, and the item.
/// Cameras repeat names and sizes in many folders, so the first hash alone finds too many.
pub(crate) type Key = (u64, u64, VideoId);

/// Stands for a folder whose name the item's record doesn't have.
const ANY_FOLDER: u64 = 0;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct DuplicateIndex {
    items: Set<Key>,
    merged: Set<(UploadId, VideoId)>,
}

impl DuplicateIndex {
    /// Adds an item during a bulk load. [`Self::sort`] must be called at the end.
    pub(crate) fn load(&mut self, item: &Video, unsorted: &mut Vec<Key>) {
        unsorted.extend(keys(item));
        self.merged.extend(merged_keys(item));
    }

    pub(crate) fn sort(&mut self, unsorted: Vec<Key>) {
        self.items = unsorted.into_iter().collect();
    }

    /// Updates the index when `old` is replaced by `new`.
    pub(crate) fn updated(&mut self, old: Option<&Video>, new: Option<&Video>) {
        let before = old.map(keys).unwrap_or_default();
        let after = new.map(keys).unwrap_or_default();
        if before != after {
            for key in &before {
                self.items.remove(key);
            }
            self.items.extend(after);
        }

        for key in old.into_iter().flat_map(merged_keys) {
            self.merged.remove(&key);
        }
        self.merged.extend(new.into_iter().flat_map(merged_keys));
    }

    /// The item that `upload` was merged into.
    pub(crate) fn item_of_upload(&self, upload: UploadId) -> Option<VideoId> {
        let &(found, item) = self.merged.range((upload, VideoId::LEAST)..).next()?;
        (found == upload).then_some(item)
    }

    /// A superset of the items that match `file`. `size_bytes` is `None` for a sequence.
    pub(super) fn candidates(
        &self,
        file: &Incoming<'_>,
        size_bytes: Option<u64>,
    ) -> BTreeSet<VideoId> {
        let name = name_hash(file.project, size_bytes, file.filename);
        let between = |first: u64, last: u64| {
            self.items
                .range((name, first, VideoId::LEAST)..)
                .take_while(move |key| key.0 == name && key.1 <= last)
                .map(|key| key.2)
        };

        let folders = file.folders();
        if file.intake.ignores_source || folders.is_empty() {
            return between(0, u64::MAX).collect();
        }

        folders
            .into_iter()
            .map(folder_hash)
            .chain([ANY_FOLDER])
            .flat_map(|folder| between(folder, folder))
            .collect()
    }
}

/// The size of `item`; `None` for a sequence.
pub(super) fn size_of_file(item: &Video) -> Option<u64> {
    item.sequence.is_none().then_some(item.size_bytes)
}

fn keys(item: &Video) -> Vec<Key> {
    let mut keys = Vec::new();
    // A sequence counts before its first frame, so that two folders don't both create it.
    if (item.blob.is_none() && item.sequence.is_none()) || item.pack.is_some() {
        return keys;
    }

    // A card can be renamed without a change to its files.
    let folders = source::folders(item, |_| "");
    let mut folders: BTreeSet<u64> = folders.into_iter().map(folder_hash).collect();
    if folders.is_empty() {
        folders.insert(ANY_FOLDER);
    }

    let names: BTreeSet<_> = source::names(item).collect();
    for name in names {
        let name = name_hash(item.project, size_of_file(item), &name);
        keys.extend(folders.iter().map(|folder| (name, *folder, item.id)));
    }
    keys
}

fn merged_keys(item: &Video) -> impl Iterator<Item = (UploadId, VideoId)> {
    let uploads = item.merged_uploads.iter();
    uploads.map(move |merged| (merged.upload, item.id))
}

fn name_hash(project: ProjectId, size_bytes: Option<u64>, name: &str) -> u64 {
    short_hash(&(project, size_bytes, composed(name)))
}

fn folder_hash(folder: Folder<'_>) -> u64 {
    folder
        .name()
        .map_or(ANY_FOLDER, |name| short_hash(&composed(name)))
}

fn short_hash(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}
