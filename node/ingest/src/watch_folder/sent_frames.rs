//! Records which frames of a watched folder were uploaded, so that none is uploaded twice.
//!
//! Each sequence has one file, which is replaced as a whole and lists only frames that still exist.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use protocol::Record;
use protocol::id::{BlobHash, VideoId};
use protocol::sequence::name::Pattern;

use crate::render_folder::Key;
use crate::render_folder::tracker::Frames;

const MAGIC: &[u8] = b"RMSENT01";
const EXTENSION: &str = "frames";
/// Limits the memory that a damaged file can claim.
const DECODED_BYTES: usize = 256 << 20;

/// The uploaded frames of one sequence.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(super) struct Sent {
    pub(super) video: VideoId,
    pub(super) frames: Frames,
}

/// Reads the records in `folder`, and creates it if necessary. Blocks on the disk.
pub(super) fn read_all(folder: &Path) -> io::Result<BTreeMap<Key, Sent>> {
    durable::create_dir_all(folder, 0o777)?;
    let mut all = BTreeMap::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|it| it == EXTENSION) {
            let bytes = fs::read(&path)?;
            let record = bytes
                .strip_prefix(MAGIC)
                .ok_or(io::ErrorKind::InvalidData)?;
            let config = bincode::config::standard().with_limit::<DECODED_BYTES>();
            let ((folder, pattern, sent), _): ((String, Pattern, Sent), _) =
                bincode::decode_from_slice(record, config).map_err(io::Error::other)?;
            all.insert(Key { folder, pattern }, sent);
        }
    }
    Ok(all)
}

/// Replaces a record, or removes it if `sent` is `None`. Blocks on the disk.
pub(super) fn write(folder: &Path, key: &Key, sent: Option<&Sent>) -> io::Result<()> {
    let path = path_of(folder, key);
    let Some(sent) = sent else {
        return fs::remove_file(path);
    };
    let record = (&key.folder, &key.pattern, sent);
    let record = bincode::encode_to_vec(record, bincode::config::standard());
    let bytes = [MAGIC, &record.map_err(io::Error::other)?].concat();
    durable::replace(&path, &bytes, 0o666)
}

fn path_of(folder: &Path, key: &Key) -> PathBuf {
    let name = BlobHash::of(format!("{}/{}", key.folder, key.pattern).as_bytes());
    folder.join(format!("{name}.{EXTENSION}"))
}
