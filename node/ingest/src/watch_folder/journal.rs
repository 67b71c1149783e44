//! Journal of the files imported from a watched folder, so that none is imported twice.
//!
//! Each change is one line of JSON, and the last line for a path wins.

use std::ffi::OsString;
use std::fs::{self, File as Disk};
use std::io::{self, Read, Write};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::imported_files::{Change, File, ImportedFiles};
use crate::legacy;

/// Largest journal that is read.
const BYTES_MAX: u64 = 1 << 30;

/// The journal is compacted on opening if it has more than this many lines per file.
const LINES_MAX: usize = 4;

/// The journal file and its replayed state.
#[derive(Debug)]
pub struct Journal {
    log: Disk,
    known: ImportedFiles,
}

#[derive(Serialize, Deserialize)]
struct Line {
    path: Name,
    file: Option<File>,
}

/// A path, which need not be valid UTF-8.
#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Name {
    Text(String),
    Bytes(Vec<u8>),
}

impl Journal {
    /// Whether a node has watched the folder before.
    pub fn exists(old: &Path) -> bool {
        old.exists() || old.with_extension("jsonl").exists()
    }

    /// Opens the journal next to `old`, the path of format level 1's list, which it replaces.
    ///
    /// # Errors
    /// The journal exists but cannot be read: stopping is better than importing files again.
    pub fn open(old: &Path) -> io::Result<Self> {
        let path = old.with_extension("jsonl");
        let mut known = ImportedFiles::default();
        let text = read(&path)?;
        let text = std::str::from_utf8(&text).map_err(io::Error::other)?;
        // The last line is incomplete if the power failed while it was written.
        let whole = text.rfind('\n').map_or("", |end| &text[..=end]);
        for line in whole.lines() {
            let Line { path, file } = serde_json::from_str(line).map_err(io::Error::other)?;
            let path = path.into();
            known.apply(Change { path, file });
        }
        // A binary of format level 1 may have run since the journal was written.
        let mut is_changed = false;
        for change in legacy::decode_list(&read(old)?)? {
            if known.get(&change.path).is_none() {
                is_changed = true;
                known.apply(change);
            }
        }
        let is_long = whole.lines().count() > LINES_MAX * known.files().len().max(256);
        if is_changed || is_long || whole.len() < text.len() {
            let mut lines = Vec::new();
            for (path, file) in known.files() {
                write_line(&mut lines, path, Some(file))?;
            }
            durable::replace(&path, &lines, 0o666)?;
        }
        let log = Disk::options().create(true).append(true).open(&path)?;
        durable::sync_parent(&path)?;
        // The journal now has the list's entries.
        if old.exists() {
            fs::remove_file(old)?;
        }
        Ok(Self { log, known })
    }

    pub fn known(&self) -> &ImportedFiles {
        &self.known
    }

    /// Records changes on disk.
    ///
    /// # Errors
    /// The disk fails. The changes still apply in memory until the next restart.
    pub fn record(&mut self, changes: Vec<Change>) -> io::Result<()> {
        if changes.is_empty() {
            return Ok(());
        }
        let mut lines = Vec::new();
        let mut written = Ok(());
        for change in changes {
            let line = write_line(&mut lines, &change.path, change.file.as_ref());
            written = written.and(line);
            self.known.apply(change);
        }
        written?;
        let end = self.log.metadata()?.len();
        let stored = self
            .log
            .write_all(&lines)
            .and_then(|()| self.log.sync_data());
        if stored.is_err() {
            // Truncate: a partial line would make the next one unreadable.
            self.log.set_len(end)?;
        }
        stored
    }
}

impl From<Name> for PathBuf {
    fn from(name: Name) -> Self {
        match name {
            Name::Text(text) => text.into(),
            Name::Bytes(bytes) => OsString::from_vec(bytes).into(),
        }
    }
}

fn write_line(lines: &mut Vec<u8>, path: &Path, file: Option<&File>) -> io::Result<()> {
    let path = match path.to_str() {
        Some(text) => Name::Text(text.to_owned()),
        None => Name::Bytes(path.as_os_str().as_bytes().to_vec()),
    };
    let file = file.cloned();
    serde_json::to_writer(&mut *lines, &Line { path, file })?;
    lines.push(b'\n');
    Ok(())
}

/// The content of a file; empty if it does not exist.
fn read(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    match Disk::open(path) {
        Ok(file) => drop(file.take(BYTES_MAX).read_to_end(&mut bytes)?),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(error),
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use node_base::listing::stable_files::FileStamp;
    use protocol::id::BlobHash;

    use super::*;

    fn file(size_bytes: u64) -> File {
        File {
            stamp: FileStamp {
                size_bytes,
                modified_ns: -7,
                inode: u64::MAX,
                changed_ns: Some(9),
            },
            content: Some(BlobHash::of(b"x")),
            ..File::default()
        }
    }

    fn change(path: impl Into<PathBuf>, file: Option<File>) -> Vec<Change> {
        let path = path.into();
        vec![Change { path, file }]
    }

    fn said(journal: &Journal) -> BTreeMap<PathBuf, File> {
        let files = journal.known().files();
        files
            .map(|(path, file)| (path.clone(), file.clone()))
            .collect()
    }

    #[test]
    fn the_journal_survives_a_restart_and_a_torn_line() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("journal");
        let odd = PathBuf::from(OsString::from_vec(b"caf\xe9.mov".to_vec()));
        let mut journal = Journal::open(&path).unwrap();
        for (path, size) in [(odd.as_path(), 1), (Path::new("a"), 2), (Path::new("a"), 3)] {
            journal.record(change(path, Some(file(size)))).unwrap();
        }
        journal.record(change("b", Some(file(4)))).unwrap();
        journal.record(change("b", None)).unwrap();
        let expected = BTreeMap::from([(odd, file(1)), ("a".into(), file(3))]);
        assert_eq!(said(&journal), expected);
        let log = path.with_extension("jsonl");
        let mut torn = fs::read(&log).unwrap();
        torn.extend_from_slice(b"{\"path\":\"c");
        fs::write(&log, torn).unwrap();
        for _ in 0..2 {
            assert_eq!(said(&Journal::open(&path).unwrap()), expected);
        }
        fs::write(&log, "damaged\n").unwrap();
        assert!(Journal::open(&path).is_err());
    }

    #[test]
    fn the_list_of_format_level_1_moves_into_the_journal() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("journal");
        // A legacy list at format level 1 with one entry: its path, size, time and inode.
        let old = [1, 1, 1, b'a', 5, 13, 3];
        fs::write(&path, old).unwrap();
        let stamp = FileStamp {
            size_bytes: 5,
            modified_ns: -7,
            inode: 3,
            changed_ns: None,
        };

        for _ in 0..2 {
            let journal = Journal::open(&path).unwrap();
            assert!(journal.known().has(Path::new("a"), &stamp));
            assert!(!path.exists());
        }
    }
}
