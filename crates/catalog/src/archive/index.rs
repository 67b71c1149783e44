//! Pure: index of the names and the outstanding work of the copies in archives.

use protocol::id::{BlobHash, VideoId};
use protocol::name::folded;

use super::check::CheckIndex;
use super::{FolderId, Local};
use crate::index::{link, unlink};
use crate::library::video::Video;
use crate::persistent::{Map, Set};

/// Covers sidecar files and the trash too.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ArchiveIndex {
    /// Hashes of the names in each folder. A collision would only add a number to a name.
    pub(super) names: Map<FolderId, Set<u128>>,
    /// The originals that have a copy in each folder.
    pub(super) files: Map<FolderId, Set<VideoId>>,
    /// The number of copies below each subfolder, by the hash of its path.
    pub(super) subfolders: Map<(FolderId, u128), u32>,
    /// The originals that have a due copy in each folder.
    pub(super) due: Map<FolderId, Set<VideoId>>,
    /// The originals whose copies on nodes may be removed, now or later.
    pub(super) to_free: Set<VideoId>,
    pub(super) checks: CheckIndex,
}

impl ArchiveIndex {
    pub(crate) fn updated(&mut self, old: Option<&Video>, new: Option<&Video>) {
        self.checks.updated(old, new);

        if let Some((video, archival)) = old.and_then(|it| Some((it, it.archival.as_deref()?))) {
            for copy in &archival.copies {
                unlink(&mut self.names, &copy.folder, &name_hash(&copy.name()));
                unlink(&mut self.due, &copy.folder, &video.id);
                unlink(&mut self.files, &copy.folder, &video.id);
                for parent in parents(&copy.path) {
                    let key = (copy.folder, name_hash(parent));
                    if let Some(count) = self.subfolders.remove(&key).filter(|count| *count > 1) {
                        self.subfolders.insert(key, count - 1);
                    }
                }
            }
            self.to_free.remove(&video.id);
        }
        if let Some((video, archival)) = new.and_then(|it| Some((it, it.archival.as_deref()?))) {
            for copy in &archival.copies {
                link(&mut self.names, copy.folder, name_hash(&copy.name()));
                link(&mut self.files, copy.folder, video.id);
                for parent in parents(&copy.path) {
                    let key = (copy.folder, name_hash(parent));
                    *self.subfolders.entry(key).or_default() += 1;
                }
                if copy.is_due {
                    link(&mut self.due, copy.folder, video.id);
                }
            }
            let has_work = match archival.local {
                Local::Keep => false,
                Local::Free => !video.copies.is_empty(),
                Local::Until(_) => true,
            };
            // A copy in a dead archive stays due, so one finished copy is enough.
            if has_work && archival.copies.iter().any(|copy| !copy.is_due) {
                self.to_free.insert(video.id);
            }
        }
    }
}

/// Ignores case, like many file systems.
pub(super) fn name_hash(name: &str) -> u128 {
    let hash = BlobHash::of(folded(name).as_bytes());
    hash.as_bytes()
        .first_chunk()
        .map_or(0, |bytes| u128::from_be_bytes(*bytes))
}

/// The paths of the folders that contain `path`.
pub(super) fn parents(path: &str) -> impl Iterator<Item = &str> {
    path.match_indices('/').map(|(slash, _)| &path[..slash])
}
