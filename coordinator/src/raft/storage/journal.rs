//! Write-ahead journal in front of sled for the most recent commits.
//!
//! Committing directly to sled is slow. sled hands each write to a background thread, and its file
//! grows as it is written, so every commit also makes the file system write its own journal. This
//! journal file has its full size from the start, so a commit is one write to allocated space and
//! one sync.
//!
//! All changes of one group commit form a frame. They are applied to sled only once the frame is on
//! disk, so sled is never ahead of the journal. Before the journal restarts from its beginning,
//! sled is synced and stores the number of the first frame that it may lack. At start-up, the
//! frames from that number on are applied to sled.
//!
//! Each frame begins at a new block, so that no write touches a block with committed data:
//!
//! ```text
//! CRC-32 of all that follows, u32 | length of the changes, u32 | number of the frame, u64 | changes
//! ```

use std::fs::{File, OpenOptions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

/// File name in sled's folder.
pub(crate) const NAME: &str = "journal";
/// Size of the file, enough for a few seconds of commits under full load. It is read in full on
/// every start.
const SIZE: usize = 16 << 20;
const BLOCK: usize = 4096;
const HEADER: usize = 16;

/// One change of the database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change<'a> {
    SetEntry {
        index: u64,
        record: &'a [u8],
    },
    /// Removes this entry and all later ones.
    Truncate {
        from: u64,
    },
    SetMeta {
        key: &'a [u8],
        value: &'a [u8],
    },
    RemoveMeta {
        key: &'a [u8],
    },
}

/// Why the journal cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error("the journal is missing")]
    Gone,
    #[error("frame {0} of the journal is missing")]
    Hole(u64),
    #[error("frame {0} of the journal has content that this version of Reelmesh cannot read")]
    Unknown(u64),
    #[error("cannot access the journal: {0}")]
    Io(#[from] io::Error),
}

/// The open journal, and the frame that is being built.
#[derive(Debug)]
pub(crate) struct Journal {
    file: File,
    /// Header and changes of the current frame.
    frame: Vec<u8>,
    /// Number of the current frame.
    number: u64,
    /// Offset at which the current frame will be written.
    offset: usize,
}

fn path(dir: &Path) -> PathBuf {
    dir.join(NAME)
}

impl Journal {
    /// Creates the file at its full size if it does not exist, and syncs it if `durable` is true.
    pub(crate) fn create(dir: &Path, durable: bool) -> io::Result<()> {
        let path = path(dir);
        if path.exists() {
            return Ok(());
        }
        let unfinished = path.with_extension("new");
        let file = File::create(&unfinished)?;
        file.set_len(SIZE as u64)?;
        if durable {
            // Write zeros instead of only reserving the space: the first write to reserved space
            // changes the extent map, which costs another write on sync.
            let zeros = vec![0; 1 << 20];
            for offset in (0..SIZE).step_by(zeros.len()) {
                file.write_all_at(&zeros, offset as u64)?;
            }
            file.sync_all()?;
        }
        durable::rename(&unfinished, &path)
    }

    /// Opens the file in `dir` and calls `each` with the changes of all frames from number `first`,
    /// in order. The next frame overwrites the start of the file, so the caller must first make
    /// these changes durable elsewhere.
    pub(crate) fn open(
        dir: &Path,
        first: u64,
        mut each: impl FnMut(Change<'_>) -> io::Result<()>,
    ) -> Result<Self, Error> {
        let opened = OpenOptions::new().read(true).write(true).open(path(dir));
        let file = opened.map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => Error::Gone,
            _ => error.into(),
        })?;
        let mut bytes = Vec::with_capacity(SIZE);
        io::Read::read_to_end(&mut &file, &mut bytes)?;
        let mut indices = 0..u64::MAX;
        let mut offset = 0;
        while let Some((found, changes)) = frame_at(&bytes, offset, &indices) {
            if offset == 0 && found > first {
                return Err(Error::Hole(first));
            }
            if found >= first {
                let mut rest = changes;
                while !rest.is_empty() {
                    each(read(&mut rest).ok_or(Error::Unknown(found))?)?;
                }
            }
            indices = found + 1..found + 2;
            offset += blocks(HEADER + changes.len());
        }
        let next = indices.start.max(first);
        // Check for a gap. Each frame is written only after the previous one was synced, so finding
        // a later frame means that a committed frame was lost.
        let later = next..next + (SIZE / BLOCK) as u64;
        let mut rest = (offset..bytes.len()).step_by(BLOCK);
        if rest.any(|at| frame_at(&bytes, at, &later).is_some()) {
            return Err(Error::Hole(next));
        }
        Ok(Self {
            file,
            frame: vec![0; HEADER],
            number: next,
            offset: 0,
        })
    }

    /// Number of the current frame.
    pub(crate) fn number(&self) -> u64 {
        self.number
    }

    pub(crate) fn add(&mut self, change: Change<'_>) {
        write(change, &mut self.frame);
    }

    /// Whether the current frame fits after the earlier ones.
    pub(crate) fn has_room(&self) -> bool {
        self.offset + self.frame.len() <= SIZE
    }

    /// Restarts from the beginning of the file. All committed changes must already be durable
    /// elsewhere.
    pub(crate) fn rewind(&mut self) {
        self.offset = 0;
    }

    /// Writes the current frame, and syncs it if `durable` is true. Returns the frame's encoded
    /// changes, which [`read`] decodes.
    pub(crate) fn commit(&mut self, durable: bool) -> io::Result<Vec<u8>> {
        // Don't write an empty frame, because it would look like the end of the journal.
        if self.frame.len() == HEADER {
            return Ok(Vec::new());
        }
        if !self.has_room() {
            return Err(io::Error::other("the write is too large for the journal"));
        }
        let length = u32::try_from(self.frame.len() - HEADER).expect("smaller than the file");
        self.frame[4..8].copy_from_slice(&length.to_le_bytes());
        self.frame[8..16].copy_from_slice(&self.number.to_le_bytes());
        let checksum = crc32fast::hash(&self.frame[4..]);
        self.frame[..4].copy_from_slice(&checksum.to_le_bytes());
        self.file.write_all_at(&self.frame, self.offset as u64)?;
        if durable {
            self.file.sync_data()?;
        }
        self.offset += blocks(self.frame.len());
        self.number += 1;
        let next = Vec::with_capacity(self.frame.len());
        let mut written = std::mem::replace(&mut self.frame, next);
        self.frame.resize(HEADER, 0);
        written.drain(..HEADER);
        Ok(written)
    }
}

const fn blocks(bytes: usize) -> usize {
    bytes.next_multiple_of(BLOCK)
}

/// Returns the number and the changes of the frame at `offset`, if it is intact and its number is
/// in `indices`.
fn frame_at<'a>(bytes: &'a [u8], offset: usize, indices: &Range<u64>) -> Option<(u64, &'a [u8])> {
    let (header, rest) = bytes.get(offset..)?.split_first_chunk::<HEADER>()?;
    let number = |range: Range<usize>| {
        let bytes = header[range].iter().rev();
        bytes.fold(0_u64, |sum, byte| sum << 8 | u64::from(*byte))
    };
    let length = usize::try_from(number(4..8)).ok()?;
    if length == 0 || !indices.contains(&number(8..16)) {
        return None;
    }
    let changes = rest.get(..length)?;
    let mut checksum = crc32fast::Hasher::new();
    checksum.update(&header[4..]);
    checksum.update(changes);
    (u64::from(checksum.finalize()) == number(0..4)).then_some((number(8..16), changes))
}

const SET_ENTRY: u8 = 1;
const TRUNCATE: u8 = 2;
const SET_META: u8 = 3;
const REMOVE_META: u8 = 4;

fn write(change: Change<'_>, out: &mut Vec<u8>) {
    let bytes = |bytes: &[u8], out: &mut Vec<u8>| {
        let length = u32::try_from(bytes.len()).expect("a record is small");
        out.extend(length.to_le_bytes());
        out.extend(bytes);
    };
    match change {
        Change::SetEntry { index, record } => {
            out.push(SET_ENTRY);
            out.extend(index.to_le_bytes());
            bytes(record, out);
        }
        Change::Truncate { from } => {
            out.push(TRUNCATE);
            out.extend(from.to_le_bytes());
        }
        Change::SetMeta { key, value } => {
            out.push(SET_META);
            bytes(key, out);
            bytes(value, out);
        }
        Change::RemoveMeta { key } => {
            out.push(REMOVE_META);
            bytes(key, out);
        }
    }
}

/// Removes the first change from `rest` and returns it; `None` if it is invalid.
pub(crate) fn read<'a>(rest: &mut &'a [u8]) -> Option<Change<'a>> {
    let (kind, mut left) = rest.split_first()?;
    let left = &mut left;
    let change = match *kind {
        SET_ENTRY => Change::SetEntry {
            index: u64::from_le_bytes(take(left)?),
            record: read_bytes(left)?,
        },
        TRUNCATE => Change::Truncate {
            from: u64::from_le_bytes(take(left)?),
        },
        SET_META => Change::SetMeta {
            key: read_bytes(left)?,
            value: read_bytes(left)?,
        },
        REMOVE_META => Change::RemoveMeta {
            key: read_bytes(left)?,
        },
        _ => return None,
    };
    *rest = left;
    Some(change)
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (first, left) = rest.split_first_chunk()?;
    *rest = left;
    Some(*first)
}

fn read_bytes<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = u32::from_le_bytes(take(rest)?);
    let (bytes, left) = rest.split_at_checked(usize::try_from(length).ok()?)?;
    *rest = left;
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHANGES: [Change<'static>; 4] = [
        Change::SetEntry {
            index: 7,
            record: &[1, 2, 3],
        },
        Change::Truncate { from: 3 },
        Change::SetMeta {
            key: b"vote",
            value: b"",
        },
        Change::RemoveMeta { key: b"reaches" },
    ];

    fn journal(dir: &Path) -> Journal {
        Journal::create(dir, false).expect("a file");
        Journal::open(dir, 0, |_| Ok(())).expect("whole")
    }

    /// Commits one entry for each of `indexes`.
    fn fill(journal: &mut Journal, indexes: Range<u64>) {
        for index in indexes {
            let record = &[7; 5000];
            journal.add(Change::SetEntry { index, record });
            journal.commit(false).expect("written");
        }
    }

    fn entries_from(dir: &Path, first: u64) -> Result<Vec<u64>, Error> {
        let mut found = Vec::new();
        Journal::open(dir, first, |change| {
            if let Change::SetEntry { index, .. } = change {
                found.push(index);
            }
            Ok(())
        })?;
        Ok(found)
    }

    fn damage(dir: &Path, offset: u64) {
        let file = OpenOptions::new().write(true).open(path(dir));
        let damaged = file.expect("there").write_all_at(b"?", offset);
        damaged.expect("writable");
    }

    #[test]
    fn changes_are_read_back_unchanged() {
        let mut bytes = Vec::new();
        for change in CHANGES {
            write(change, &mut bytes);
        }
        let mut rest = &bytes[..];
        for change in CHANGES {
            assert_eq!(read(&mut rest), Some(change));
        }
        assert!(rest.is_empty());
        for end in 0..12 {
            assert_eq!(read(&mut &bytes[..end]), None);
        }
    }

    #[test]
    fn only_frames_that_sled_may_lack_are_read_again() {
        let dir = tempfile::tempdir().expect("a folder");
        fill(&mut journal(dir.path()), 0..5);
        assert_eq!(entries_from(dir.path(), 0).expect("whole"), [0, 1, 2, 3, 4]);
        assert_eq!(entries_from(dir.path(), 3).expect("whole"), [3, 4]);
        assert!(entries_from(dir.path(), 5).expect("whole").is_empty());
    }

    #[test]
    fn frames_from_before_a_rewind_are_ignored() {
        let dir = tempfile::tempdir().expect("a folder");
        let mut journal = journal(dir.path());
        fill(&mut journal, 0..5);
        journal.rewind();
        fill(&mut journal, 5..7);
        assert_eq!(entries_from(dir.path(), 5).expect("whole"), [5, 6]);
        assert!(matches!(entries_from(dir.path(), 4), Err(Error::Hole(4))));
    }

    #[test]
    fn a_truncated_last_frame_is_ignored_and_a_missing_earlier_one_is_an_error() {
        let dir = tempfile::tempdir().expect("a folder");
        fill(&mut journal(dir.path()), 0..4);
        damage(dir.path(), 3 * 8192 + 4990);
        assert_eq!(entries_from(dir.path(), 0).expect("whole"), [0, 1, 2]);
        damage(dir.path(), 8192 + 100);
        assert!(matches!(entries_from(dir.path(), 0), Err(Error::Hole(1))));
        std::fs::remove_file(path(dir.path())).expect("there");
        assert!(matches!(entries_from(dir.path(), 0), Err(Error::Gone)));
    }

    #[test]
    fn an_empty_commit_does_not_end_the_journal() {
        let dir = tempfile::tempdir().expect("a folder");
        let mut journal = journal(dir.path());
        fill(&mut journal, 0..1);
        assert!(journal.commit(false).expect("nothing to do").is_empty());
        fill(&mut journal, 1..2);
        assert_eq!(entries_from(dir.path(), 0).expect("whole"), [0, 1]);
    }

    #[test]
    fn a_full_journal_has_no_room() {
        let dir = tempfile::tempdir().expect("a folder");
        let mut journal = journal(dir.path());
        fill(&mut journal, 0..(SIZE / 8192) as u64);
        journal.add(CHANGES[0]);
        assert!(!journal.has_room());
        assert!(journal.commit(false).is_err());
        journal.rewind();
        journal.commit(false).expect("room again");
    }
}
