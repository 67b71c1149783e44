//! The folder `offline/`, with one file for each pending item.
//!
//! A file holds a CRC-32 (little-endian) and the encoded record. It is written under a temporary
//! name, synced and renamed, and then the folder is synced.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bincode::{Decode, Encode};
use catalog::upload::offline::{Item, ItemId};
use parking_lot::Mutex;
use protocol::Record;
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::time::Timestamp;
use tracing::{error, warn};

use crate::raft::OpenError;
use crate::raft::storage::record::unseal;

/// The file that holds the start of the current outage.
const OUTAGE: &str = "disconnected-since";
const RECORD: &str = "item";
const TEMPORARY: &str = "part";
const DAMAGED: &str = "damaged";

/// A stored item.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(super) struct Record {
    pub(super) item: Arc<Item>,
    /// False for a copy of another node's item.
    pub(super) is_own: bool,
}

/// The default stores nothing, for catalogues without a data folder.
#[derive(Debug, Clone, Default)]
pub(super) struct Folder {
    path: Option<PathBuf>,
    /// Whether the folder exists durably. It is created by the first write.
    exists: Arc<Mutex<bool>>,
}

/// The contents of the folder when the node starts.
#[derive(Debug, Default)]
pub(crate) struct Loaded {
    pub(super) folder: Folder,
    pub(super) records: Vec<Record>,
    pub(super) damaged: Vec<PathBuf>,
    pub(super) disconnected_since: Option<Timestamp>,
}

/// Reads all records in a data folder. Blocks.
pub(crate) fn load(data_dir: &Path) -> Result<Loaded, OpenError> {
    let path = data_dir.join("offline");
    let mut loaded = read_all(&path).map_err(|source| OpenError::Io {
        doing: "read",
        path: path.clone(),
        source,
    })?;
    loaded.folder.path = Some(path);
    for path in &loaded.damaged {
        error!(
            path = %path.display(),
            "a record that was waiting to sync is damaged; if it was an upload, upload the file again. Unused originals are kept on this node until you move the record away and restart"
        );
    }
    Ok(loaded)
}

/// The names of the finished uploads that a stopped node has stored. Blocks.
///
/// # Errors
/// The folder can't be read.
pub fn stored_filenames(data_dir: &Path) -> Result<Vec<String>, OpenError> {
    let records = load(data_dir)?.records;
    let files = records.iter().filter_map(|record| record.item.as_file());
    let finished = files.filter(|file| file.blob.is_some());
    Ok(finished.map(|file| file.filename.clone()).collect())
}

fn read_all(folder: &Path) -> io::Result<Loaded> {
    let mut loaded = Loaded::default();
    let paths: Vec<PathBuf> = match fs::read_dir(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(loaded),
        entries => entries?
            .map(|entry| Ok(entry?.path()))
            .collect::<io::Result<_>>()?,
    };
    for path in paths {
        match path.extension().and_then(|it| it.to_str()) {
            Some(RECORD) => match read(&path) {
                Ok(record) => loaded.records.push(record),
                Err(error) => {
                    warn!(path = %path.display(), %error, "cannot read a record");
                    loaded.damaged.push(set_aside(&path)?);
                }
            },
            Some(DAMAGED) => loaded.damaged.push(path),
            // This write was never acknowledged.
            Some(TEMPORARY) => fs::remove_file(&path)?,
            _ => {}
        }
    }
    loaded.damaged.sort();
    loaded.disconnected_since = read(&folder.join(OUTAGE)).ok();
    Ok(loaded)
}

fn read<T: Decode<()>>(path: &Path) -> io::Result<T> {
    unseal(&fs::read(path)?).map_err(io::Error::other)
}

/// Renames a damaged record, so that a new record with the same id can't overwrite it.
fn set_aside(path: &Path) -> io::Result<PathBuf> {
    let mut number = 1_u32;
    loop {
        let aside = path.with_extension(format!("{number}.{DAMAGED}"));
        if !aside.try_exists()? {
            fs::rename(path, &aside)?;
            return Ok(aside);
        }
        number += 1;
    }
}

impl Folder {
    /// Durably writes or removes the record of an item. Blocks.
    pub(super) fn set(&self, id: ItemId, record: Option<&Record>) -> io::Result<()> {
        self.set_file(&format!("{id}.{RECORD}"), record)
    }

    pub(super) fn set_disconnected_since(&self, since: Option<Timestamp>) -> io::Result<()> {
        self.set_file(OUTAGE, since.as_ref())
    }

    fn set_file<T: Encode>(&self, name: &str, value: Option<&T>) -> io::Result<()> {
        let Some(folder) = &self.path else {
            return Ok(());
        };
        self.create(folder)?;
        let path = folder.join(name);
        match value {
            Some(value) => write(&path, value)?,
            None => match fs::remove_file(&path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            },
        }
        durable::sync(folder)
    }

    fn create(&self, folder: &Path) -> io::Result<()> {
        let mut exists = self.exists.lock();
        if !*exists {
            durable::create_dir_all(folder, 0o700)?;
            // An earlier process may have stopped between creating the folder and syncing it.
            durable::sync(&folder.join(".."))?;
            *exists = true;
        }
        Ok(())
    }
}

fn write<T: Encode>(path: &Path, value: &T) -> io::Result<()> {
    let body = codec::encode_from(FormatLevel::THIRD, value);
    let body = body.map_err(io::Error::other)?;
    let temporary = path.with_extension(TEMPORARY);
    let checksum = crc32fast::hash(&body).to_le_bytes();
    durable::write(&temporary, &[checksum.as_slice(), &body].concat(), 0o600)?;
    fs::rename(&temporary, path)
}
