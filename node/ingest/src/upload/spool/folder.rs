//! Folder of one upload: its data and the log of received chunks.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use node_storage::blob::reading::read_chunk;
use parking_lot::Mutex;
use protocol::id::UploadId;
use protocol::time::Timestamp;
use protocol::upload::{ChunkHash, ChunkHasher, Layout};
use rustix::fs::FallocateFlags;
use rustix::io::Errno;
use tracing::warn;

use super::log::Log;
use super::{Error, write_meta};
use crate::upload::session::{Meta, Record};

/// Bytes read at once when chunks are verified: few enough to stay in the processor's cache.
const READ_BYTES: usize = 256 << 10;

/// Folder of one upload. Its files are opened when they are needed.
#[derive(Debug)]
pub struct Folder {
    dir: PathBuf,
    upload: UploadId,
    layout: Layout,
    open: Mutex<Open>,
    /// The kernel allows one write to a file at a time and lets other writers spin. Waiting on this
    /// mutex instead leaves the processor to other tasks.
    writing: Mutex<()>,
}

/// Open files of a folder. Thousands of uploads may wait for their senders, and finished ones are
/// remembered for days. If they all kept files open, the node would run out of descriptors, and
/// deleted originals would still occupy disk space.
#[derive(Debug, Default)]
struct Open {
    data: Option<Arc<File>>,
    log: Option<Arc<Log>>,
    /// Whether the files were used since the last call to `close_idle`.
    is_used: bool,
    /// The data has moved into the blob store, or is about to, and must not be opened here again.
    is_adopted: bool,
}

impl Folder {
    pub(super) fn new(dir: PathBuf, upload: UploadId, layout: Layout, is_adopted: bool) -> Self {
        Self {
            dir,
            upload,
            layout,
            open: Mutex::new(Open {
                is_adopted,
                ..Open::default()
            }),
            writing: Mutex::default(),
        }
    }

    /// Path of the uploaded file while it is incomplete.
    pub fn data_path(&self) -> PathBuf {
        self.dir.join("data")
    }

    /// Whether the file has moved into the blob store.
    pub fn is_adopted(&self) -> bool {
        self.open.lock().is_adopted
    }

    /// Closes all files permanently: nothing more will be read or written.
    pub fn close(&self) {
        *self.open.lock() = Open {
            is_adopted: true,
            ..Open::default()
        };
    }

    /// Closes all files if they were not used since the last call. The next access opens them
    /// again.
    ///
    /// # Errors
    /// The last writes are not on disk, because the disk fails.
    pub fn close_idle(&self) -> Result<(), Error> {
        let data = {
            let mut open = self.open.lock();
            if std::mem::take(&mut open.is_used) {
                return Ok(());
            }
            open.log = None;
            open.data.take()
        };
        // The kernel reports a failed write only once, and only through an open file: sync before
        // closing, or the error is lost.
        data.map_or(Ok(()), |data| data.sync_data())
            .map_err(Error::io("cannot sync", &self.dir))
    }

    /// Writes `bytes` at `offset` of the data file. They count as received only after a commit.
    ///
    /// # Errors
    /// The disk fails, or the file has moved into the blob store.
    pub fn write_at(&self, bytes: &[u8], offset: u64) -> Result<(), Error> {
        let data = self.data()?;
        let _turn = self.writing.lock();
        data.write_all_at(bytes, offset)
            .map_err(Error::io("cannot write", &self.dir))
    }

    /// Reserves disk space for `range`, which can extend beyond the end of the file.
    ///
    /// # Errors
    /// [`Error::NoSpace`]; the disk fails.
    pub fn reserve(&self, range: Range<u64>) -> Result<(), Error> {
        reserve(&*self.data()?, &self.dir, FallocateFlags::KEEP_SIZE, range)
    }

    /// Sets the length of a file that was begun without one, and reserves disk space for all of it.
    ///
    /// # Errors
    /// [`Error::NoSpace`]; the disk fails.
    pub fn measure(&self, size_bytes: u64) -> Result<(), Error> {
        let data = self.data()?;
        reserve(&data, &self.dir, FallocateFlags::KEEP_SIZE, 0..size_bytes)?;
        data.set_len(size_bytes)
            .and_then(|()| data.sync_all())
            .map_err(Error::io("cannot extend", &self.dir))
    }

    /// Reads up to `length` bytes from `offset`; fewer only at the end.
    ///
    /// # Errors
    /// The disk fails, or the file has moved into the blob store.
    pub fn read_at(&self, offset: u64, length: usize) -> Result<Vec<u8>, Error> {
        let data = self.data()?;
        let mut bytes = vec![0; length];
        let mut filled = 0;
        while filled < length {
            let read = data
                .read_at(&mut bytes[filled..], offset + filled as u64)
                .map_err(Error::io("cannot read", &self.dir))?;
            if read == 0 {
                break;
            }
            filled += read;
        }
        bytes.truncate(filled);
        Ok(bytes)
    }

    /// Punches a hole over the first `length` bytes to free their disk space; they read as zeros
    /// afterwards. Has no effect on file systems without hole punching.
    pub fn punch_hole(&self, length: u64) {
        let flags = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
        if length > 0
            && let Ok(data) = self.data()
            && let Err(error) = rustix::fs::fallocate(&*data, flags, 0, length)
        {
            warn!(upload = %self.upload, %error, "cannot free disk space yet");
        }
    }

    /// Closes and removes the data, and keeps the metadata.
    ///
    /// # Errors
    /// The disk fails.
    pub fn discard(&self) -> Result<(), Error> {
        self.close();
        let path = self.data_path();
        match fs::remove_file(&path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(Error::io("cannot remove", &path)(error))
            }
            _ => Ok(()),
        }
    }

    /// Syncs the data first, then appends and syncs the records that refer to it. When this
    /// returns, the records can be acknowledged.
    ///
    /// # Errors
    /// The disk fails. The state on disk is then unknown until the folder is loaded again.
    pub fn commit(&self, records: &[Record]) -> Result<(), Error> {
        self.data()?
            .sync_data()
            // A failed sync may have lost data, so it must not count as a full disk and be retried.
            .map_err(io::Error::other)
            .map_err(Error::io("cannot sync", &self.dir))?;
        // Only the commit task appends to the log, so the records stay in order.
        self.log()
            .and_then(|log| log.append(records))
            .map_err(Error::io("cannot record chunks in", &self.dir))
    }

    /// Stores the time of last use on disk.
    pub fn touch(&self, now: Timestamp) {
        let log = Log::open(&self.dir.join("chunks"), self.upload);
        if let Err(error) = log.and_then(|log| log.touch(now)) {
            warn!(upload = %self.upload, %error, "cannot store the time of last use");
        }
    }

    /// Replaces the `session` file.
    ///
    /// # Errors
    /// The disk fails; the old file remains.
    pub fn write_meta(&self, meta: &Meta) -> Result<(), Error> {
        write_meta(&self.dir, meta)
    }

    /// Reads chunk `index` from disk.
    ///
    /// # Errors
    /// The disk fails.
    pub fn read(&self, index: u32) -> Result<Vec<u8>, Error> {
        read_chunk(&*self.data()?, self.layout, index).map_err(Error::io("cannot read", &self.dir))
    }

    /// Hashes the first `length` bytes of chunk `index` on disk.
    ///
    /// # Errors
    /// The disk fails.
    pub fn hash(&self, index: u32, length: u32) -> Result<ChunkHasher, Error> {
        let data = self.data()?;
        let mut hasher = ChunkHasher::new(self.layout, index);
        let mut buffer = vec![0; READ_BYTES.min(length as usize)];
        let mut offset = self.layout.offset(index);
        let end = offset + u64::from(length);
        while offset < end {
            let length = buffer.len().min(usize::try_from(end - offset).unwrap_or(0));
            let read = data
                .read_at(&mut buffer[..length], offset)
                .map_err(Error::io("cannot read", &self.dir))?;
            if read == 0 {
                // The file is truncated: the incomplete hash will not match, which reports the
                // damage.
                break;
            }
            hasher.update(&buffer[..read]);
            offset += read as u64;
        }
        Ok(hasher)
    }

    /// Whether chunk `index` on disk matches its recorded hash.
    ///
    /// # Errors
    /// The disk fails.
    pub fn verify(&self, index: u32, hash: ChunkHash) -> Result<bool, Error> {
        let found = self.hash(index, self.layout.length(index))?;
        Ok(found.missing() == 0 && found.finish() == hash)
    }

    fn data(&self) -> Result<Arc<File>, Error> {
        let mut open = self.open.lock();
        open.is_used = true;
        if open.is_adopted {
            let complete = io::Error::other("the upload is complete");
            return Err(Error::io("cannot write to", &self.dir)(complete));
        }
        if let Some(data) = &open.data {
            return Ok(Arc::clone(data));
        }
        let path = self.data_path();
        let mut options = OpenOptions::new();
        let data = options.read(true).write(true).open(&path);
        let data = Arc::new(data.map_err(Error::io("cannot open", &path))?);
        open.data = Some(Arc::clone(&data));
        drop(open);
        Ok(data)
    }

    fn log(&self) -> io::Result<Arc<Log>> {
        let mut open = self.open.lock();
        open.is_used = true;
        if let Some(log) = &open.log {
            return Ok(Arc::clone(log));
        }
        let log = Arc::new(Log::open(&self.dir.join("chunks"), self.upload)?);
        open.log = Some(Arc::clone(&log));
        drop(open);
        Ok(log)
    }
}

/// Reserves disk space for `range`, so that later writes cannot fail for lack of space.
pub(super) fn reserve(
    data: &File,
    path: &Path,
    flags: FallocateFlags,
    range: Range<u64>,
) -> Result<(), Error> {
    let size_bytes = range.end - range.start;
    match rustix::fs::fallocate(data, flags, range.start, size_bytes) {
        Ok(()) => Ok(()),
        Err(Errno::NOSPC | Errno::FBIG | Errno::DQUOT) => Err(Error::NoSpace { size_bytes }),
        // The file system cannot reserve space; only the earlier check of free space applies.
        Err(Errno::OPNOTSUPP | Errno::NOSYS) if flags.contains(FallocateFlags::KEEP_SIZE) => Ok(()),
        Err(Errno::OPNOTSUPP | Errno::NOSYS) => data
            .set_len(range.end)
            .map_err(Error::io("cannot extend", path)),
        Err(errno) => Err(Error::io("cannot reserve space for", path)(errno.into())),
    }
}
