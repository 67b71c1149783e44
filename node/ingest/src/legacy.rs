//! Reads the watch folder journal of format level 1: a list of paths and attributes in one record.

use std::io;

use node_base::listing::stable_files::FileStamp;
use protocol::{Record, codec};

use crate::watch_folder::imported_files::{Change, File};

#[derive(Record)]
struct Entry {
    path: String,
    size_bytes: u64,
    modified_ns: i128,
    inode: u64,
}

pub(crate) fn decode_list(bytes: &[u8]) -> io::Result<Vec<Change>> {
    if bytes.is_empty() {
        return Ok(Vec::new());
    }
    let entries: Vec<Entry> = codec::decode(bytes).map_err(io::Error::other)?;
    let change = |entry: Entry| Change {
        path: entry.path.into(),
        file: Some(File {
            stamp: FileStamp {
                size_bytes: entry.size_bytes,
                modified_ns: entry.modified_ns,
                inode: entry.inode,
                changed_ns: None,
            },
            ..File::default()
        }),
    };
    Ok(entries.into_iter().map(change).collect())
}
