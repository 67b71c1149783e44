//! Pure: the paths that the files of a card get in an archive.

use protocol::id::BlobHash;
use protocol::name::{fitted, folded, is_same, portable};

use super::folder::storable;
use super::import::stored_path;
use super::index::{name_hash, parents};
use super::{Folder, FolderId};
use crate::Catalog;

/// S3 allows 1,024 bytes in a key. The rest is for the archive's prefix and for Reelmesh's own.
const KEY_BYTES_MAX: usize = 800;

/// The folder of an ASC MHL history.
pub const HISTORY: &str = "ascmhl";

/// Like [`stored_path`], but keeps decomposed accents. A card's own checksum files list its paths
/// byte for byte.
pub fn exact_path(card_path: &str) -> String {
    let valid = portable(card_path);
    if valid.split('/').count() != card_path.split('/').count() {
        return storable(valid);
    }

    let parts: Vec<&str> = card_path
        .split('/')
        .zip(valid.split('/'))
        .map(|(own, valid)| {
            let can_stay = is_same(own, valid) && fitted(own, "") == own;
            if can_stay { own } else { valid }
        })
        .collect();
    storable(parts.join("/"))
}

/// Whether `path` in a card's folder stands for `card_path`.
pub fn stands_for(path: &str, card_path: &str) -> bool {
    path == stored_path(card_path)
        || path == exact_path(card_path)
        || path == fallback_path(card_path)
}

/// A short path, for a file whose own folders can't be created.
fn fallback_path(card_path: &str) -> String {
    let path = stored_path(card_path);
    let (folder, name) = path.rsplit_once('/').unwrap_or(("", path.as_str()));
    let hash = BlobHash::of(folder.as_bytes()).to_string();

    format!("renamed-{}/{name}", &hash[..8])
}

impl Catalog {
    /// The path for a new copy of the file at `card_path`.
    pub(super) fn path_in_folder(&self, folder: &Folder, card_path: &str) -> String {
        if !self.level.reconciles_archives() {
            return stored_path(card_path);
        }

        let path = exact_path(card_path);
        let is_too_long = folder.path().len() + path.len() > KEY_BYTES_MAX;
        if is_too_long || parents(&path).any(|parent| self.had_file(folder.id, parent)) {
            return fallback_path(card_path);
        }
        path
    }

    /// Whether no file or folder has or had `name` in a folder of an archive.
    pub fn is_name_unused(&self, folder: FolderId, name: &str) -> bool {
        !self.had_file(folder, name) && !self.is_subfolder(folder, name)
    }

    pub(super) fn has_copy_named(&self, folder: FolderId, name: &str) -> bool {
        let names = self.archive_index().names.get(&folder);
        names.is_some_and(|names| names.contains(&name_hash(name)))
    }

    pub(super) fn is_subfolder(&self, folder: FolderId, name: &str) -> bool {
        let subfolders = &self.archive_index().subfolders;

        self.level.reconciles_archives()
            && (folded(name) == HISTORY || subfolders.contains_key(&(folder, name_hash(name))))
    }

    fn had_file(&self, folder: FolderId, name: &str) -> bool {
        self.has_copy_named(folder, name)
            || self.archive.deletions.contains_key(&(folder, folded(name)))
    }
}
