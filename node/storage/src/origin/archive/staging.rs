//! Writes a file to a folder: first into a staging folder, then with a rename to its name.
//!
//! The folder can be on LTFS, SMB or exFAT, so the file is written in order, and needs no hard link.

use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, Write as _};
use std::num::NonZeroU64;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::time::Instant;

use object_store::PutPayload;
use protocol::id::BlobHash;
use rustix::fs::{Advice, StatVfsMountFlags, fadvise, statvfs};
use tempfile::NamedTempFile;
use tracing::debug;

use super::attributes::remove_empty_folders;
use crate::mount::Mount;
use crate::origin::folder::{self, LONG_TIMEOUT, TIMEOUT};
use crate::origin::upload::Source;
use crate::origin::{Change, Error, Origin};

pub(in crate::origin) const STAGING_FOLDER: &str = ".reelmesh/incoming";

/// Bytes that are written at once, while the next ones are read.
const STEP_BYTES: u64 = 4 << 20;

impl Origin {
    /// [`Self::put_stream`] for a folder.
    pub(super) async fn put_staged(
        &self,
        mount: &Mount,
        key: &str,
        source: Source<'_>,
        replaces: bool,
    ) -> Result<bool, Error> {
        let location = self.path(key)?;
        let _permit = self.write_permit(Change::Write).await?;
        let began = Instant::now();
        let written = write(mount, location, source, replaces).await;
        self.record("write", began, written)
    }

    /// Makes an existing file durable, with the folders that lead to it. Does nothing in a bucket,
    /// where every visible object is durable.
    pub(crate) async fn sync_stored(&self, key: &str) -> Result<(), Error> {
        let Some(mount) = &self.inner.folder else {
            return Ok(());
        };

        let location = self.path(key)?;
        let root = mount.path().to_owned();
        let sync = move || {
            sync_with_folders(&root, &location)
                .map_err(|error| io::Error::new(error.kind(), format!("fsync failed: {error}")))
        };
        run(mount, key, sync).await.map_err(Error::in_archive)
    }

    /// Drops the cached pages of a file in a folder, so that the next read comes from the storage.
    pub async fn drop_cached(&self, key: &str) {
        let (Some(mount), Ok(location)) = (&self.inner.folder, self.path(key)) else {
            return;
        };
        let path = mount.path().join(location.as_ref());
        let advise = move || {
            if let Ok(file) = File::open(path) {
                let _ = fadvise(&file, 0, None, Advice::DontNeed);
            }
        };
        // The read that follows reports any problem with the mount.
        drop(mount.run(TIMEOUT, advise).await);
    }
}

async fn write(
    mount: &Mount,
    location: object_store::path::Path,
    mut source: Source<'_>,
    replaces: bool,
) -> Result<bool, Error> {
    let (key, own) = (location.to_string(), mount.clone());
    let prefix = name_prefix(&key);
    let begin = run(mount, &key, move || {
        let target = folder::existing(own.path())?.path_to_filesystem(&location);
        let target = target.map_err(io::Error::other)?;
        Ok((own.guard(create(own.path(), &prefix)?), target))
    });
    let (mut staged, target) = begin.await?;
    let (mut step, mut offset) = (source.read(STEP_BYTES).await?, 0);
    while step.content_length() > 0 {
        let length = step.content_length() as u64;
        let appended = run(mount, &key, move || {
            append(staged.get_mut().as_file(), &step, offset).map(|()| staged)
        });
        (staged, step) = tokio::try_join!(appended, source.read(STEP_BYTES))?;
        offset += length;
    }
    let prefix = name_prefix(&key);
    let sync = move || {
        durable::sync_file(staged.get_mut().as_file())?;
        if replaces {
            fence(staged.get_mut().path(), &prefix)?;
        }
        Ok(staged)
    };
    let synced = run(mount, &key, sync).await?;
    source.finish().await?;

    let prefix = name_prefix(&key);
    let rename = move || {
        let staged = synced.into_inner();
        let path = staged.path().to_owned();
        let is_written = commit(staged, &target, replaces)?;

        // A crash may have left partial copies of this file.
        if is_written && let Err(error) = fence(&path, &prefix) {
            debug!(%error, "cannot remove a partial copy from an archive yet");
        }
        Ok(is_written)
    };
    run(mount, &key, rename).await
}

/// The time limit is long, because any call can have to wait for a tape to wind.
pub(super) async fn run<T: Send + 'static>(
    mount: &Mount,
    key: &str,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, Error> {
    let done = mount.run(LONG_TIMEOUT, work).await.and_then(|done| done);
    done.map_err(|error| Error::of("write", key)(folder::generic(error)))
}

/// The start of the names of all staged files for `key`.
pub(super) fn name_prefix(key: &str) -> String {
    format!("upload-{}-", BlobHash::of(key.as_bytes()).short())
}

/// Creates a staged file, which is deleted when it is dropped.
fn create(root: &Path, prefix: &str) -> io::Result<NamedTempFile> {
    let folder = root.join(STAGING_FOLDER);
    durable::create_dir_all(&folder, 0o777)?;
    tempfile::Builder::new()
        .prefix(prefix)
        .rand_bytes(16)
        // Listings leave out such names, and `Origin::unfinished` finds them.
        .suffix("#1")
        .permissions(Permissions::from_mode(0o666))
        .tempfile_in(folder)
}

fn append(mut file: &File, step: &PutPayload, offset: u64) -> io::Result<()> {
    step.iter().try_for_each(|bytes| file.write_all(bytes))?;
    // This starts the writeback, so that the storage works while the next step is read.
    let length = NonZeroU64::new(step.content_length() as u64);
    let _ = fadvise(file, offset, length, Advice::DontNeed);
    Ok(())
}

/// Deletes the other writers' staged files for the same key, so that their renames fail. A rename
/// can't be conditional, but after this, no other can come between the last check and this one's.
fn fence(own: &Path, prefix: &str) -> io::Result<()> {
    for entry in fs::read_dir(own.parent().unwrap_or(own))? {
        let entry = entry?;
        if entry.file_name().to_string_lossy().starts_with(prefix)
            && entry.path() != own
            && let Err(error) = fs::remove_file(entry.path())
            && error.kind() != ErrorKind::NotFound
        {
            return Err(error);
        }
    }
    Ok(())
}

/// Renames a synced file. Returns false if `target` exists and `replaces` is false.
fn commit(staged: NamedTempFile, target: &Path, replaces: bool) -> io::Result<bool> {
    // This closes the file. Some SMB servers can't rename an open one.
    let staged = staged.into_temp_path();
    // If the folder was unmounted meanwhile, nothing must be created in its place.
    staged.symlink_metadata()?;
    durable::create_dir_all(target.parent().unwrap_or(target), 0o777)?;
    // The card may have had an empty folder with this name. Usually nothing is there.
    drop(remove_empty_folders(target));

    if replaces {
        staged.persist(target)?;
    } else if let Err(failed) = staged.persist_noclobber(target) {
        if failed.error.kind() == ErrorKind::AlreadyExists || target.try_exists()? {
            return Ok(false);
        }
        // The file system has neither `RENAME_NOREPLACE` nor hard links.
        failed.path.persist(target)?;
    }
    durable::sync_parent(target).map(|()| true)
}

/// Syncs the file at `location`, and each folder above it up to and including `root`. Blocks.
fn sync_with_folders(root: &Path, location: &object_store::path::Path) -> io::Result<()> {
    let file = folder::existing(root)?
        .path_to_filesystem(location)
        .map_err(io::Error::other)?;
    let depth = location.parts().count();

    for (height, path) in file.ancestors().take(depth + 1).enumerate() {
        let Err(error) = durable::sync(path) else {
            continue;
        };
        let is_harmless = match error.kind() {
            // Read-only formats such as ISO 9660 have no fsync.
            ErrorKind::InvalidInput => statvfs(root)?.f_flag.contains(StatVfsMountFlags::RDONLY),
            // A write skips these folders too; see `durable::create_dir_all`.
            ErrorKind::PermissionDenied => height > 1,
            _ => false,
        };
        if !is_harmless {
            return Err(error);
        }
    }
    Ok(())
}
