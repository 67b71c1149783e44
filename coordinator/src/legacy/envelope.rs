//! Reads the envelopes in which nodes up to version 0.4.0 sent backups to older CLIs.
//!
//! An envelope is a snapshot without a log position. The real backup is in the queries of its saved
//! searches, with each byte stored as the character of that number.

use std::io::{self, Cursor};
use std::path::Path;

use catalog::snapshot::Record;

use crate::raft::storage::snapshots::{self, Loaded, Reader, damaged};

/// Reads and verifies a backup, which may be in an envelope.
pub(crate) fn load(path: &Path) -> io::Result<Loaded> {
    let mut reader = Reader::open(path)?;
    if reader.meta()?.last_log_id.is_some() {
        return snapshots::load(path);
    }
    let mut backup = Vec::new();
    while let Some(record) = reader.frame::<Record>()? {
        if let Record::Search(part) = record {
            for character in part.query.chars() {
                backup.push(u8::try_from(character).map_err(damaged)?);
            }
        }
    }
    let size_bytes = backup.len() as u64;
    snapshots::load_from(Reader::new(Box::new(Cursor::new(backup)))?, size_bytes)
}
