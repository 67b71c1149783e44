//! Gives a tape to one transfer at a time, and has LTFS write its index.
//!
//! LTFS keeps names and metadata in memory. Reading them doesn't move the tape, but a crash loses
//! every file that is newer than the last index, even if it was synced.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use bytes::Bytes;
use node_base::config;
use rustix::fs::{XattrFlags, fgetxattr, fsetxattr, getxattr};
use rustix::io::Errno;
use tokio::sync::{Mutex, MutexGuard};

use super::staging::run;
use crate::mount::{Guarded, TAPE_TIMEOUT};
use crate::origin::{Error, ObjectInfo, Origin, folder};

/// Every file and folder on LTFS has this attribute.
const VOLUME_UUID: &str = "user.ltfs.volumeUUID";
/// Only the root of a volume has these.
const INDEX_GENERATION: &str = "user.ltfs.indexGeneration";
const SYNC: &str = "user.ltfs.sync";
const COMMIT_MESSAGE: &str = "user.ltfs.commitMessage";

/// Interval between checks for the new index.
const POLL_EVERY: Duration = Duration::from_millis(100);

/// The files that are polled, and checked before each commit.
const MARKERS: [&str; 2] = [".reelmesh/archive.json", ".reelmesh/cluster"];

/// Stands for the key in errors.
const BATCH: &str = "a batch of files";

/// The state of a tape. Other stores don't use it.
#[derive(Debug, Default)]
pub(in crate::origin) struct Tape {
    drive: Mutex<()>,
    markers: Mutex<BTreeMap<String, (ObjectInfo, Bytes)>>,
}

/// A batch of work on an archive. It reserves a tape until it is dropped.
pub(crate) struct Session<'a> {
    store: &'a Origin,
    /// The root of the LTFS volume. If LTFS restarts and forgets the batch's files, this handle
    /// fails, whereas the path would work again.
    volume: Option<Arc<Guarded<File>>>,
    _drive: Option<MutexGuard<'a, ()>>,
}

impl Origin {
    /// Whether this is a cold folder.
    pub fn is_tape(&self) -> bool {
        let section = self.inner.archive.as_ref();
        section.is_some_and(config::Archive::is_tape)
    }

    /// Waits until no other transfer uses the tape. Returns `None` at once for other stores.
    pub(crate) async fn reserve_tape(&self) -> Option<MutexGuard<'_, ()>> {
        if !self.is_tape() {
            return None;
        }
        Some(self.inner.tape.drive.lock().await)
    }

    /// Call it before the first read or write of a batch.
    pub(crate) async fn begin_session(&self) -> Result<Session<'_>, Error> {
        let drive = self.reserve_tape().await;
        Ok(Session {
            store: self,
            volume: self.open_volume().await?.map(Arc::new),
            _drive: drive,
        })
    }

    /// LTFS needs its index even if the archive isn't configured as cold.
    async fn open_volume(&self) -> Result<Option<Guarded<File>>, Error> {
        let Some(mount) = &self.inner.folder else {
            return Ok(None);
        };

        let own = mount.clone();
        let open = move || Ok(volume_root(own.path())?.map(|root| own.guard(root)));
        run(mount, BATCH, open).await.map_err(Error::in_archive)
    }

    pub(in crate::origin) fn is_tape_marker(&self, key: &str) -> bool {
        self.is_tape() && MARKERS.contains(&key)
    }

    /// Reads a marker only if its inode, size or time has changed, because the tape has to rewind.
    pub(in crate::origin) async fn get_tape_marker(
        &self,
        key: &str,
        max_bytes: u64,
    ) -> Result<Bytes, Error> {
        let mut markers = self.inner.tape.markers.lock().await;
        let found = self.head(key).await?;
        if let Some((known, bytes)) = markers.get(key)
            && found.as_ref() == Some(known)
        {
            return Ok(bytes.clone());
        }

        let bytes = self.get_uncached(key, max_bytes).await?;
        // The tape may have been changed meanwhile.
        let after = self.head(key).await?;
        if let Some(info) = after.filter(|info| found.as_ref() == Some(info)) {
            markers.insert(key.to_owned(), (info, bytes.clone()));
        }
        Ok(bytes)
    }
}

impl Session<'_> {
    /// Makes the changes so far durable. Call it before reporting any of them to the catalogue.
    /// Without `has_changes`, a write-protected tape is no error.
    pub(crate) async fn commit(&self, has_changes: bool) -> Result<(), Error> {
        let Some(mount) = &self.store.inner.folder else {
            return Ok(());
        };

        let volume = self.volume.clone();
        let path = mount.path().to_owned();
        let sync = move || match volume {
            Some(root) => match write_index(root.get()) {
                Err(error) if has_changes || error.kind() != ErrorKind::ReadOnlyFilesystem => {
                    let text = format!("LTFS cannot write the tape's index: {error}");
                    Err(io::Error::other(text))
                }
                _ => Ok(()),
            },
            None if volume_root(&path)?.is_some() => {
                Err(io::Error::other("the tape was mounted during the batch"))
            }
            None => Ok(()),
        };
        run(mount, BATCH, sync).await.map_err(Error::in_archive)
    }
}

/// Blocks until the tape has a new index.
fn write_index(root: &File) -> io::Result<()> {
    let before = index_generation(root)?;
    // LTFS writes no index unless something has changed.
    fsetxattr(root, COMMIT_MESSAGE, b"Reelmesh", XattrFlags::empty())?;
    fsetxattr(root, SYNC, b"1", XattrFlags::empty())?;

    // Some implementations only wake the thread that writes it.
    let began = Instant::now();
    while index_generation(root)? == before {
        if began.elapsed() > TAPE_TIMEOUT {
            return Err(io::Error::other("its generation hasn't changed"));
        }
        thread::sleep(POLL_EVERY);
    }
    Ok(())
}

fn index_generation(root: &File) -> io::Result<[u8; 32]> {
    let mut digits = [0_u8; 32];
    fgetxattr(root, INDEX_GENERATION, &mut digits[..])?;
    Ok(digits)
}

/// Opens the root of the LTFS volume that contains `path`; `None` on other file systems. Blocks.
fn volume_root(path: &Path) -> io::Result<Option<File>> {
    folder::existing(path)?;
    if !has_attribute(path, VOLUME_UUID)? {
        return Ok(None);
    }

    let path = path.canonicalize()?;
    for ancestor in path.ancestors() {
        if has_attribute(ancestor, INDEX_GENERATION)? {
            return File::open(ancestor).map(Some);
        }
    }
    Err(io::Error::other(
        "the tape's index can't be written from a subfolder; mount the whole LTFS volume",
    ))
}

fn has_attribute(path: &Path, name: &str) -> io::Result<bool> {
    let mut value = [0_u8; 128];
    match getxattr(path, name, &mut value[..]) {
        Ok(_) => Ok(true),
        // File servers refuse extended attributes in different ways.
        Err(Errno::NODATA | Errno::NOTSUP | Errno::ACCESS | Errno::PERM | Errno::INVAL) => {
            Ok(false)
        }
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::time::SystemTime;

    use futures::FutureExt as _;
    use rustix::fs::setxattr;

    use super::*;

    fn tape(path: &Path) -> Origin {
        fs::create_dir_all(path.join(".reelmesh")).unwrap();
        let section = config::Archive {
            url: path.display().to_string(),
            cold: true,
            ..config::Archive::default()
        };
        Origin::for_archive(&section, None, &|_| None).unwrap()
    }

    #[tokio::test]
    async fn a_session_reserves_the_tape_and_ends_with_an_index() {
        let dir = tempfile::tempdir().unwrap();
        let archive = dir.path().join("archive");
        let store = tape(&archive);

        let before_mounting = store.begin_session().await.unwrap();
        assert!(store.reserve_tape().now_or_never().is_none());
        for (path, name) in [
            (dir.path(), INDEX_GENERATION),
            (archive.as_path(), VOLUME_UUID),
        ] {
            if setxattr(path, name, b"1", XattrFlags::empty()) == Err(Errno::NOTSUP) {
                println!("SKIPPED: the temporary folder has no extended attributes");
                return;
            }
        }
        before_mounting.commit(true).await.unwrap_err();
        drop(before_mounting);

        let session = store.begin_session().await.unwrap();
        assert!(!has_attribute(dir.path(), SYNC).unwrap());
        let mut commit = Box::pin(session.commit(true));
        while !has_attribute(dir.path(), SYNC).unwrap() {
            assert!(futures::poll!(&mut commit).is_pending());
            tokio::task::yield_now().await;
        }
        setxattr(dir.path(), INDEX_GENERATION, b"2", XattrFlags::empty()).unwrap();
        commit.await.unwrap();
    }

    #[tokio::test]
    async fn a_marker_is_read_again_only_if_its_metadata_changes() {
        let dir = tempfile::tempdir().unwrap();
        let store = tape(dir.path());
        let key = MARKERS[0];
        let path = dir.path().join(key);

        for (text, modified, expected) in [
            ("one", SystemTime::UNIX_EPOCH, "one"),
            ("two", SystemTime::UNIX_EPOCH, "one"),
            ("two", SystemTime::now(), "two"),
        ] {
            fs::write(&path, text).unwrap();
            File::open(&path).unwrap().set_modified(modified).unwrap();
            assert_eq!(store.get(key, 9).await.unwrap(), expected);
        }

        fs::remove_file(path).unwrap();
        assert!(store.get(key, 9).await.unwrap_err().is_not_found());
    }
}
