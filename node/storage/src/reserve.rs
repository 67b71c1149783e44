//! Keeps `limits.disk_reserve` free on the file system of a folder.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytesize::ByteSize;

/// The space to keep free, and the writes in progress that will use some of the rest.
#[derive(Debug)]
pub(crate) struct Reserve {
    folder: PathBuf,
    size_bytes: u64,
    /// Running totals. Their difference is the space that writes have claimed but not used yet.
    claimed_bytes: AtomicU64,
    released_bytes: AtomicU64,
}

/// The space for the unwritten rest of one file. It is released when this is dropped.
#[derive(Debug, Default)]
pub(crate) struct Claim {
    /// `None` if the write doesn't have to keep a reserve.
    reserve: Option<Arc<Reserve>>,
    left_bytes: AtomicU64,
}

impl Reserve {
    pub(crate) fn new(folder: PathBuf, size_bytes: u64) -> Arc<Self> {
        Arc::new(Self {
            folder,
            size_bytes,
            claimed_bytes: AtomicU64::new(0),
            released_bytes: AtomicU64::new(0),
        })
    }

    /// Claims the space for a file, or fails if it doesn't fit beside the other claims. Blocks.
    pub(crate) fn claim(self: &Arc<Self>, size_bytes: u64) -> io::Result<Claim> {
        self.claim_within(size_bytes, || self.room_bytes())
    }

    fn claim_within(
        self: &Arc<Self>,
        size_bytes: u64,
        room_bytes: impl FnOnce() -> io::Result<u64>,
    ) -> io::Result<Claim> {
        // In this order, a write that ends meanwhile counts twice, rather than not at all.
        let released_bytes = self.released_bytes.load(Ordering::SeqCst);
        let room_bytes = room_bytes()?;

        let add = |claimed_bytes: u64| {
            let total = claimed_bytes.checked_add(size_bytes)?;
            (total - released_bytes <= room_bytes).then_some(total)
        };
        self.claimed_bytes
            .fetch_update(Ordering::SeqCst, Ordering::SeqCst, add)
            .map_err(|_| self.full(size_bytes))?;

        Ok(Claim {
            reserve: Some(Arc::clone(self)),
            left_bytes: AtomicU64::new(size_bytes),
        })
    }

    /// The free space above the reserve. Blocks.
    fn room_bytes(&self) -> io::Result<u64> {
        let disk = rustix::fs::statvfs(&self.folder)?;
        // Some FUSE file systems report no size.
        if disk.f_blocks == 0 {
            return Ok(u64::MAX);
        }
        let free_bytes = disk.f_bavail.saturating_mul(disk.f_frsize);
        Ok(free_bytes.saturating_sub(self.size_bytes))
    }

    /// The text starts like the kernel's, so that it is explained as a full store.
    fn full(&self, size_bytes: u64) -> io::Error {
        let text = format!(
            "No space left for {} in addition to limits.disk_reserve ({})",
            ByteSize(size_bytes).display().si(),
            ByteSize(self.size_bytes).display().si()
        );
        io::Error::new(io::ErrorKind::StorageFull, text)
    }
}

impl Claim {
    /// Runs `write`, which adds `size_bytes` to the file, unless uploads, renders or other machines
    /// have taken the space since it was claimed. Blocks.
    pub(crate) fn spend<T>(&self, size_bytes: u64, write: impl FnOnce() -> T) -> io::Result<T> {
        if let Some(reserve) = &self.reserve
            && size_bytes > reserve.room_bytes()?
        {
            return Err(reserve.full(size_bytes));
        }
        let written = write();
        self.release(size_bytes);
        Ok(written)
    }

    fn release(&self, size_bytes: u64) {
        let subtract = |left_bytes: u64| Some(left_bytes.saturating_sub(size_bytes));
        let (Ok(left_bytes) | Err(left_bytes)) =
            self.left_bytes
                .fetch_update(Ordering::SeqCst, Ordering::SeqCst, subtract);

        if let Some(reserve) = &self.reserve {
            let size_bytes = size_bytes.min(left_bytes);
            reserve
                .released_bytes
                .fetch_add(size_bytes, Ordering::SeqCst);
        }
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        self.release(u64::MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concurrent_writes_cannot_claim_the_same_space() {
        let reserve = Reserve::new(std::env::temp_dir(), 0);
        let claim = |size_bytes, room_bytes| reserve.claim_within(size_bytes, || Ok(room_bytes));

        let first = claim(60, 100).unwrap();
        assert!(claim(41, 100).is_err() && claim(40, 100).is_ok());

        // The written half now shows in the free space, and must not count twice.
        first.spend(30, || ()).unwrap();
        assert!(claim(41, 70).is_err() && claim(40, 70).is_ok());

        drop(first);
        assert!(claim(101, 100).is_err() && claim(100, 100).is_ok());
    }

    #[test]
    fn a_write_stops_if_its_space_has_been_taken() {
        let reserve = Reserve::new(std::env::temp_dir(), u64::MAX);
        let claim = reserve.claim_within(60, || Ok(100)).unwrap();

        let error = claim.spend(30, || panic!("it must not write")).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
    }
}
