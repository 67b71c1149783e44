//! Log of received chunks: the file `chunks` in an upload's folder.
//!
//! A record is appended and synced only after the bytes it refers to. After a crash the log may
//! therefore miss chunks, but never lists one that is not on disk.

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Write};
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use protocol::id::UploadId;
use protocol::time::Timestamp;
use protocol::upload::ChunkHash;

use crate::upload::session::Record;

/// Magic number with the format version.
const MAGIC: &[u8; 8] = b"RMCHUNK1";

/// Size of a record: kind, index, length, hash and checksum.
const RECORD_BYTES: usize = 1 + 4 + 4 + 32 + 4;

/// Chunk log of one upload, open for appending.
#[derive(Debug)]
pub(super) struct Log {
    file: File,
    upload: UploadId,
}

impl Log {
    /// Opens a log, or creates an empty one.
    pub(super) fn open(path: &Path, upload: UploadId) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        let file = options.read(true).append(true).create(true).open(path)?;
        Ok(Self { file, upload })
    }

    /// Appends `records`; they are durable when this returns. If the error's kind says that the disk
    /// is full, the log is unchanged and can still be used.
    pub(super) fn append(&self, records: &[Record]) -> io::Result<()> {
        let records = records.iter().map(|record| encode(self.upload, record));
        let bytes: Vec<u8> = records.flatten().collect();
        let length = self.file.metadata()?.len();
        if let Err(error) = (&self.file).write_all(&bytes) {
            // A partial record would hide all later ones from the next replay.
            self.file.set_len(length).map_err(io::Error::other)?;
            return Err(error);
        }
        // After a failed sync the state on disk is unknown, whatever the cause.
        self.file.sync_data().map_err(io::Error::other)
    }

    /// Reads the records up to the first damaged one and truncates the log there, so that new
    /// records are appended where the next replay finds them.
    pub(super) fn replay(&self) -> io::Result<Vec<Record>> {
        let mut bytes = Vec::new();
        (&self.file).read_to_end(&mut bytes)?;
        let mut records = Vec::new();
        let mut good = 0;
        if let Some(body) = bytes.strip_prefix(MAGIC) {
            for chunk in body.chunks(RECORD_BYTES) {
                match decode(self.upload, chunk) {
                    Some(record) => records.push(record),
                    None => break,
                }
            }
            good = MAGIC.len() + records.len() * RECORD_BYTES;
        }
        if good < bytes.len() || good == 0 {
            self.file.set_len(good as u64)?;
            if good == 0 {
                (&self.file).write_all(MAGIC)?;
            }
            self.file.sync_all()?;
        }
        Ok(records)
    }

    /// Time of last use: the modification time of the log.
    pub(super) fn touched_at(&self) -> io::Result<Timestamp> {
        let modified = self.file.metadata()?.modified()?;
        let since = modified.duration_since(UNIX_EPOCH).unwrap_or_default();
        let millis = i64::try_from(since.as_millis()).unwrap_or(i64::MAX);
        Ok(Timestamp::from_millis(millis))
    }

    /// Sets the time of last use.
    pub(super) fn touch(&self, now: Timestamp) -> io::Result<()> {
        let millis = u64::try_from(now.as_millis()).unwrap_or_default();
        let time: SystemTime = UNIX_EPOCH + Duration::from_millis(millis);
        self.file.set_modified(time)
    }
}

fn encode(upload: UploadId, record: &Record) -> [u8; RECORD_BYTES] {
    let (kind, index, length, hash) = match record {
        Record::Chunk { index, hash } => (0, *index, 0, *hash.as_bytes()),
        Record::Tail {
            index,
            length,
            hash,
        } => (1, *index, *length, *hash.as_bytes()),
        Record::Lost { index } => (2, *index, 0, [0; 32]),
    };
    let mut bytes = [0; RECORD_BYTES];
    bytes[0] = kind;
    bytes[1..5].copy_from_slice(&index.to_le_bytes());
    bytes[5..9].copy_from_slice(&length.to_le_bytes());
    bytes[9..41].copy_from_slice(&hash);
    let sum = checksum(upload, &bytes[..41]);
    bytes[41..].copy_from_slice(&sum.to_le_bytes());
    bytes
}

fn decode(upload: UploadId, bytes: &[u8]) -> Option<Record> {
    let (body, sum) = bytes.split_at_checked(41)?;
    if checksum(upload, body).to_le_bytes() != sum {
        return None;
    }
    let index = u32::from_le_bytes(body[1..5].try_into().ok()?);
    let length = u32::from_le_bytes(body[5..9].try_into().ok()?);
    let hash = ChunkHash::from_bytes(body[9..41].try_into().ok()?);
    match body[0] {
        0 => Some(Record::Chunk { index, hash }),
        1 => Some(Record::Tail {
            index,
            length,
            hash,
        }),
        2 => Some(Record::Lost { index }),
        _ => None,
    }
}

/// The checksum covers the upload id, so that records of another log are never accepted.
fn checksum(upload: UploadId, body: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(upload.as_uuid().as_bytes());
    hasher.update(body);
    hasher.finalize()
}
