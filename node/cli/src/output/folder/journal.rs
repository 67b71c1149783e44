//! The append-only record of the files in a folder, with one JSON value per line.
//!
//! Memory holds only an index of it. File records are not synced one by one: if one is lost, the
//! next run recognises the file by its hash.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{File, Metadata, TryLockError};
use std::io::{self, BufRead as _, BufReader, Seek as _, SeekFrom, Write as _};
use std::path::Path;
use std::time::UNIX_EPOCH;

use durable::sync_file;
use protocol::name::folded;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Layout;
use crate::output::Digest;

/// A file or subfolder. A later record with the same key replaces it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) key: String,
    /// Relative to the folder, separated by `/`.
    pub(super) path: String,
    /// `None` for a folder.
    pub(super) file: Option<Written>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Written {
    pub(super) digest: Digest,
    modified_ns: i64,
}

impl Written {
    pub(super) fn new(digest: Digest, file: &Metadata) -> Self {
        let modified = file.modified().unwrap_or(UNIX_EPOCH);
        let since = modified.duration_since(UNIX_EPOCH).unwrap_or_default();
        Self {
            digest,
            modified_ns: i64::try_from(since.as_nanos()).unwrap_or(i64::MAX),
        }
    }

    /// Whether `file` still has its size and its modification time.
    pub(super) fn describes(&self, file: &Metadata) -> bool {
        file.len() == self.digest.size_bytes && *self == Self::new(self.digest.clone(), file)
    }
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Line {
    /// A record that is not added to a checksum file.
    Saved(Record),
    /// A record that must be added to a checksum file.
    Added(Record),
    /// All earlier records are in checksum files.
    Listed,
    /// A value that the caller wants back in the next run.
    Memo(Value),
}

#[derive(Debug)]
pub(super) struct Journal {
    pub(super) layout: Layout,
    file: File,
    /// Offset of each record, by the fingerprint of its key.
    offsets: BTreeMap<u64, u64>,
    /// Fingerprints of the case-folded paths of all records.
    paths: BTreeSet<u64>,
    /// The files that are not in a checksum file yet.
    pub(super) unlisted: Vec<Record>,
    /// The memos of earlier runs, oldest first.
    pub(super) memos: Vec<Value>,
    /// Whether new lines are discarded.
    is_read_only: bool,
}

impl Journal {
    /// Opens or creates the journal, and locks it. That of a dry run must exist.
    pub(super) fn open(path: &Path, layout: Layout, is_read_only: bool) -> io::Result<Self> {
        let mut options = File::options();
        options.read(true).append(!is_read_only);
        let file = options.create(!is_read_only).open(path)?;
        // Other errors mean that the file system has no locks.
        if !is_read_only && matches!(file.try_lock(), Err(TryLockError::WouldBlock)) {
            return Err(io::Error::other(
                "another download is writing to this folder",
            ));
        }

        let mut reader = BufReader::new(file.try_clone()?);
        let mut journal = Self {
            layout,
            file,
            offsets: BTreeMap::new(),
            paths: BTreeSet::new(),
            unlisted: Vec::new(),
            memos: Vec::new(),
            is_read_only,
        };
        let (mut offset, mut text) = (0, Vec::new());
        while reader.read_until(b'\n', &mut text)? > 0 {
            // A crash can leave an incomplete line.
            match serde_json::from_slice(&text) {
                Ok(Line::Memo(memo)) => journal.memos.push(memo),
                Ok(line) => journal.index(line, offset),
                Err(_) => {}
            }
            offset += text.len() as u64;
            text.clear();
        }
        Ok(journal)
    }

    pub(super) fn get(&self, key: &str) -> io::Result<Option<Record>> {
        let Some(offset) = self.offsets.get(&fingerprint(key)) else {
            return Ok(None);
        };
        let mut reader = BufReader::with_capacity(1024, &self.file);
        reader.seek(SeekFrom::Start(*offset))?;
        let mut text = Vec::new();
        reader.read_until(b'\n', &mut text)?;
        Ok(match serde_json::from_slice(&text)? {
            Line::Saved(record) | Line::Added(record) if record.key == key => Some(record),
            _ => None,
        })
    }

    /// Whether a record has or had this path, ignoring case.
    pub(super) fn has_path(&self, path: &str) -> bool {
        self.paths.contains(&fingerprint(&folded(path)))
    }

    /// Keeps other files of this run from taking `path`.
    pub(super) fn reserve(&mut self, path: &str) {
        self.paths.insert(fingerprint(&folded(path)));
    }

    pub(super) fn save(&mut self, record: Record) -> io::Result<()> {
        self.append(Line::Saved(record))
    }

    /// Like [`Self::save`], and keeps the record in [`Self::unlisted`].
    pub(super) fn add(&mut self, record: Record) -> io::Result<()> {
        self.append(Line::Added(record))
    }

    pub(super) fn mark_listed(&mut self) -> io::Result<()> {
        self.append(Line::Listed)
    }

    pub(super) fn add_memo(&mut self, memo: Value) -> io::Result<()> {
        self.append(Line::Memo(memo))
    }

    pub(super) fn sync(&self) -> io::Result<()> {
        sync_file(&self.file)
    }

    fn append(&mut self, line: Line) -> io::Result<()> {
        if self.is_read_only {
            return Ok(());
        }
        // The newline comes first, so that it also ends an incomplete line.
        let mut text = vec![b'\n'];
        serde_json::to_writer(&mut text, &line)?;
        let offset = self.file.seek(SeekFrom::End(0))? + 1;
        self.file.write_all(&text)?;
        self.index(line, offset);
        Ok(())
    }

    fn index(&mut self, line: Line, offset: u64) {
        if let Line::Saved(record) | Line::Added(record) = &line {
            self.offsets.insert(fingerprint(&record.key), offset);
            self.reserve(&record.path);
        }
        match line {
            Line::Saved(_) | Line::Memo(_) => {}
            Line::Added(record) => self.unlisted.push(record),
            Line::Listed => self.unlisted.clear(),
        }
    }
}

fn fingerprint(text: &str) -> u64 {
    let hash = blake3::hash(text.as_bytes());
    u64::from_le_bytes(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"))
}
