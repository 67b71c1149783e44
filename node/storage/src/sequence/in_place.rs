//! Reads frames from the external folders and buckets that this node has access to.

use std::fs::{File, Metadata};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use coordinator::raft::Handle;
use protocol::blob::InPlaceFrame;
use protocol::upload::FileState;

use super::Error;
use crate::blob::in_place::state;
use crate::blob::{Store, bucket};

/// Timeout for one read from a mount that still responds to other requests.
const READ_WITHIN: Duration = Duration::from_mins(2);

/// Reads `range` of a frame, unless its file has changed. Returns `None` if this node has no access
/// to the storage. The path comes from the catalogue, so only a sequence's frames can be read.
pub(crate) async fn read(
    store: &Store,
    catalog: &Handle,
    frame: InPlaceFrame,
    range: Range<u64>,
) -> Option<Result<Bytes, Error>> {
    let (storage, path) = catalog.read(|all| {
        let sequence = all.original(frame.video)?.sequence()?;
        let path = Path::new(&sequence.folder).join(sequence.pattern.filename(frame.number));
        Some((sequence.storage()?.to_owned(), path))
    })?;
    let expected = FileState {
        size_bytes: frame.size_bytes,
        modified_ns: frame.modified_ns,
    };
    if let Some(mount) = store.mount(&storage) {
        let path = mount.path().join(path);
        let read = mount.run(READ_WITHIN, move || read_file(&path, expected, range));
        return Some(match read.await.flatten() {
            Ok(bytes) => bytes.ok_or_else(changed),
            Err(error) => Err(Error::Unavailable(error.to_string())),
        });
    }
    let object = bucket::Object {
        bucket: store.bucket(&storage)?.clone(),
        key: path.to_string_lossy().into_owned(),
        state: expected,
        archived: None,
    };
    Some(object.read(range).await.map_err(|error| match error {
        bucket::Error::Changed => changed(),
        bucket::Error::Store(error) if error.is_not_found() => changed(),
        error => Error::Unavailable(error.to_string()),
    }))
}

pub(super) fn changed() -> Error {
    Error::Changed("it has changed or was deleted".to_owned())
}

/// Returns `None` if the file is gone, or isn't in the expected state before and after the read.
fn read_file(path: &Path, expected: FileState, range: Range<u64>) -> io::Result<Option<Bytes>> {
    // Without `O_NONBLOCK`, a named pipe with a frame's name would block this thread.
    let opened = File::options()
        .read(true)
        .custom_flags(libc::O_NONBLOCK)
        .open(path);
    let file = match opened {
        // If the folder is missing too, the storage may only be unmounted on this node.
        Err(error)
            if error.kind() == io::ErrorKind::NotFound
                && path.parent().is_some_and(Path::is_dir) =>
        {
            return Ok(None);
        }
        opened => opened?,
    };
    let is_expected = |found: Metadata| found.is_file() && state(&found).matches(expected);
    if !is_expected(file.metadata()?) {
        return Ok(None);
    }
    let mut bytes = vec![0; usize::try_from(range.end - range.start).map_err(io::Error::other)?];
    let read = file.read_exact_at(&mut bytes, range.start);
    if !is_expected(file.metadata()?) {
        return Ok(None);
    }
    read.map(|()| Some(bytes.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_file_differs_from_an_unmounted_folder() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.0001.exr");
        std::fs::write(&path, b"frame").unwrap();
        let listed = state(&path.metadata().unwrap());
        assert_eq!(read_file(&path, listed, 1..3).unwrap().unwrap(), b"ra"[..]);
        std::fs::write(&path, b"another frame").unwrap();
        assert_eq!(read_file(&path, listed, 1..3).unwrap(), None);
        std::fs::remove_file(&path).unwrap();
        assert_eq!(read_file(&path, listed, 1..3).unwrap(), None);
        drop(dir);
        assert!(read_file(&path, listed, 1..3).is_err());
    }
}
