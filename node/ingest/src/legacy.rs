//! The watch folder journal of format level 1: a list of paths and attributes in one record.

use std::io;

use node_base::listing::stable_files::FileStamp;
use protocol::{Record, codec};

use crate::watch_folder::imported_files::{Change, File, ImportedFiles};

const BYTES_MAX: usize = codec::RECORD_MAX - 1024;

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

pub(crate) fn encode_list(known: &ImportedFiles) -> io::Result<Vec<u8>> {
    let present = known.files().filter(|(_, file)| file.gone_since.is_none());
    let mut files: Vec<_> = present.collect();
    files.sort_by_key(|(_, file)| std::cmp::Reverse(file.stamp.modified_ns));
    let mut size_bytes = 0;
    let entries: Vec<Entry> = files
        .into_iter()
        .map(|(path, file)| Entry {
            path: path.to_string_lossy().into_owned(),
            size_bytes: file.stamp.size_bytes,
            modified_ns: file.stamp.modified_ns,
            inode: file.stamp.inode,
        })
        // Keep the newest entries that fit. The constants are the maximum encoded sizes of the
        // path length, size, time and inode.
        .take_while(|entry| {
            size_bytes += entry.path.len() + 9 + 9 + 17 + 9;
            size_bytes < BYTES_MAX
        })
        .collect();
    codec::encode(&entries).map_err(io::Error::other)
}
