//! Recognises delivered files whose folder was renamed or moved.

use std::fs::Metadata;
use std::io;
use std::os::unix::fs::MetadataExt as _;

use node_base::delivery_journal::dir::Dir;
use node_base::delivery_journal::record::Delivered;
use protocol::id::BlobHash;
use protocol::name::folded;
use protocol::upload::card::split;

/// The hashes of the delivered files that may have been moved to `path`, where `found` is.
///
/// A file that is still at its old path was copied, and the copy belongs to the user.
pub(super) fn candidates(
    root: &Dir,
    delivered: &Delivered,
    path: &str,
    found: &Metadata,
) -> Vec<BlobHash> {
    let files = delivered.files().filter(|(old, file)| {
        file.size_bytes == found.len()
            && !file.was_there
            && *old != path
            && split(old).1 == split(path).1
            && match inspect(root, old) {
                Ok(Some(there)) => is_alias(old, &there, path, found),
                Ok(None) => true,
                Err(error) => error.kind() == io::ErrorKind::NotFound,
            }
    });
    files.map(|(_, file)| file.blake3).collect()
}

/// Whether the file at `path` is also recorded under another spelling, so that removing it would
/// remove the current file.
pub(super) fn has_alias(root: &Dir, delivered: &Delivered, path: &str, found: &Metadata) -> bool {
    delivered.files().any(|(other, file)| {
        file.size_bytes == found.len()
            && other != path
            && folded(other) == folded(path)
            && matches!(inspect(root, other), Ok(Some(there)) if is_alias(other, &there, path, found))
    })
}

/// Whether two paths are spellings of one file on a case-insensitive file system.
fn is_alias(path: &str, file: &Metadata, other_path: &str, other: &Metadata) -> bool {
    (file.dev(), file.ino()) == (other.dev(), other.ino()) && folded(path) == folded(other_path)
}

fn inspect(root: &Dir, path: &str) -> io::Result<Option<Metadata>> {
    let (above, name) = split(path);
    root.below(above)?.inspect(name)
}
