//! Pure: detects changes to a file on external storage without reading it.

use crate::Record;

/// The size and modification time of a file, used to detect changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct FileState {
    pub size_bytes: u64,
    pub modified_ns: i64,
}

impl FileState {
    /// Whether both states can describe the same file. SMB, exFAT and FAT round modification times
    /// to 100 ns, 10 ms and 2 s, and other file systems to 1 µs, 1 ms or 1 s.
    pub fn matches(self, other: Self) -> bool {
        const SECOND: i64 = 1_000_000_000;
        let (one, two) = (self.modified_ns, other.modified_ns);
        let resolutions = [100, 1_000, 1_000_000, 10_000_000, SECOND, 2 * SECOND];
        let is_rounded = |resolution: i64| {
            (one % resolution == 0) != (two % resolution == 0)
                && one.abs_diff(two) < resolution.unsigned_abs()
        };
        // Two times in whole seconds come from the same kind of storage, so they must be equal.
        let is_finer = one % SECOND != 0 || two % SECOND != 0;
        self.size_bytes == other.size_bytes
            && (one == two || (is_finer && resolutions.into_iter().any(is_rounded)))
    }
}
