//! Locates in-place originals in this machine's external folders and buckets.

use std::collections::BTreeMap;
use std::fs::Metadata;
use std::path::PathBuf;

use coordinator::raft::Handle;
use protocol::id::BlobHash;
use protocol::upload::FileState;

use super::bucket::Object;
use crate::mount::Mount;
use crate::origin::Origin;

/// Folders and buckets by name, and the catalogue, which lists their files.
#[derive(Debug)]
pub struct InPlace {
    pub folders: BTreeMap<String, PathBuf>,
    pub buckets: BTreeMap<String, Origin>,
    pub catalog: Handle,
}

impl InPlace {
    /// Path of the original with this hash, if its file is there and unchanged. Blocks on the disk,
    /// but skips the folders whose entry in `mounts` is hung.
    pub fn find(&self, hash: &BlobHash, mounts: &[Mount]) -> Option<PathBuf> {
        let locations: Vec<(PathBuf, FileState)> = self.catalog.read(|catalog| {
            let videos = catalog.originals_of_blob(hash);
            let locations = videos.filter_map(|video| {
                let location = video.in_place.as_deref()?;
                let folder = self.folders.get(&location.folder)?;
                if mounts.iter().any(|it| it.path() == folder && it.is_hung()) {
                    return None;
                }
                Some((folder.join(&location.path), video.state_in_place()?))
            });
            locations.collect()
        });
        let mut locations = locations.into_iter();
        locations.find_map(|(path, expected)| {
            let found = path.metadata().ok()?;
            (found.is_file() && state(&found).matches(expected)).then_some(path)
        })
    }

    /// The original with this hash in a bucket, as it was last listed.
    pub fn object(&self, hash: &BlobHash) -> Option<Object> {
        if self.buckets.is_empty() {
            return None;
        }
        self.catalog.read(|catalog| {
            let mut videos = catalog.originals_of_blob(hash);
            videos.find_map(|video| {
                let location = video.in_place.as_deref()?;
                Some(Object {
                    bucket: self.buckets.get(&location.folder)?.clone(),
                    key: location.path.clone(),
                    state: video.state_in_place()?,
                    archived: None,
                })
            })
        })
    }
}

/// The size and modification time, used to detect that a file has changed.
pub fn state(metadata: &Metadata) -> FileState {
    node_base::listing::stamp(metadata).state()
}
