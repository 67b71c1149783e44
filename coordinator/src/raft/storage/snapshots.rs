//! Stores snapshots of the catalogue as files, and keeps the newest two.
//!
//! A snapshot is written under a temporary name, synced and renamed.
//!
//! A file consists of a magic number and a format version, then blocks of at most 1 MiB, each with
//! its length and CRC-32. Concatenated, the blocks contain Raft's log position and then the
//! records, each with its length. An empty block and a trailer with totals end the file.

use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::mpsc::sync_channel;

use bincode::{Decode, Encode};
use parking_lot::Mutex;
use protocol::Record;
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::id::BlobHash;
use tracing::{info, warn};

use catalog::Catalog;
use catalog::snapshot::Record;

use super::files;
use super::record::{self, StoredMembership};
use crate::raft::error::OpenError;
use crate::raft::types;
use crate::raft::types::{LogId, SnapshotMeta};

pub(crate) const MAGIC: &[u8; 8] = b"REELSNAP";
const FORMAT: u32 = 1;
const BLOCK_MAX: usize = 1 << 20;
const SUFFIX: &str = "snap";
/// File extension of a snapshot that is being received.
const PART: &str = "part";

/// An open snapshot file, which can be read to its end even after it was replaced.
#[derive(Debug)]
pub struct SnapshotFile {
    pub path: PathBuf,
    pub file: File,
}

impl SnapshotFile {
    pub fn open(path: PathBuf) -> io::Result<Self> {
        let file = File::open(&path)?;
        Ok(Self { path, file })
    }
}

/// Contents of a snapshot.
pub(crate) struct Loaded {
    pub(crate) meta: SnapshotMeta,
    pub(crate) catalog: Catalog,
}

/// The snapshot folder.
#[derive(Debug)]
pub struct Snapshots {
    dir: PathBuf,
    /// The snapshots on disk, oldest first.
    kept: Mutex<Vec<Kept>>,
    /// Lock that is held while a received chunk is written.
    receiving: Mutex<()>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Kept {
    last: LogId,
    path: PathBuf,
}

impl Snapshots {
    /// Opens the folder and loads its newest intact snapshot. Blocks.
    pub(crate) fn open(dir: &Path) -> Result<(Self, Option<Loaded>), OpenError> {
        let io = OpenError::io("read", dir);
        durable::create_dir_all(dir, 0o700).map_err(OpenError::io("create", dir))?;
        let mut kept = Vec::new();
        for entry in fs::read_dir(dir).map_err(&io)? {
            let path = entry.map_err(&io)?.path();
            if path.extension().is_some_and(|suffix| suffix == "tmp") {
                fs::remove_file(&path).map_err(&io)?;
            } else if let Some(last) = position(&path) {
                kept.push(Kept { last, path });
            }
        }
        kept.sort();
        let mut loaded = None;
        while let Some(newest) = kept.last() {
            match load(&newest.path) {
                Ok(whole) => {
                    loaded = Some(whole);
                    break;
                }
                Err(error) if is_newer(&error) => {
                    return Err(OpenError::Newer {
                        path: newest.path.clone(),
                        why: error.to_string(),
                    });
                }
                Err(error) => {
                    let path = newest.path.display();
                    warn!(%path, %error, "snapshot is damaged; trying an older one");
                    let aside = newest.path.with_extension("damaged");
                    fs::rename(&newest.path, aside).map_err(&io)?;
                    kept.pop();
                }
            }
        }
        let snapshots = Self {
            dir: dir.to_owned(),
            kept: Mutex::new(kept),
            receiving: Mutex::default(),
        };
        Ok((snapshots, loaded))
    }

    /// The last entry that can be removed from the log on disk; `None` if all are needed. Entries
    /// after the second-newest snapshot are kept, so that a damaged newest snapshot loses nothing.
    pub(crate) fn expendable(&self) -> Option<LogId> {
        match self.kept.lock().as_slice() {
            [.., older, _] => Some(older.last),
            _ => None,
        }
    }

    /// Opens the newest snapshot. Blocks.
    pub(crate) fn newest(&self) -> io::Result<Option<(SnapshotMeta, SnapshotFile)>> {
        let newest = self.kept.lock().last().cloned();
        let Some(newest) = newest else {
            return Ok(None);
        };
        let meta = Reader::open(&newest.path)?.meta()?;
        Ok(Some((meta, SnapshotFile::open(newest.path)?)))
    }

    /// Writes a snapshot, which is durable when this returns. Blocks.
    pub(crate) fn write(&self, meta: &SnapshotMeta, catalog: &Catalog) -> io::Result<SnapshotFile> {
        let written = self.try_write(meta, catalog);
        written.map_err(|error| {
            // Remove the partial file, which may be what filled the disk.
            drop(fs::remove_file(
                self.dir.join(name(meta)).with_extension("tmp"),
            ));
            files::write_error(&self.dir, &error)
        })
    }

    fn try_write(&self, meta: &SnapshotMeta, catalog: &Catalog) -> io::Result<SnapshotFile> {
        let path = self.dir.join(name(meta));
        let beside = path.with_extension("tmp");
        let records = write(&File::create(&beside)?, meta, catalog)?;
        // Verify the file now, because the log entries that it covers will be purged.
        verify(&beside)?;
        self.adopt(&beside, &path, meta)?;
        self.keep_newest(2);
        let file = SnapshotFile::open(path)?;
        info!(path = %file.path.display(), records, "snapshot written");
        Ok(file)
    }

    /// Installs a snapshot received from the leader, and removes all others. Blocks.
    pub(crate) fn install(&self, received: &SnapshotFile) -> io::Result<Loaded> {
        let loaded = load(&received.path)?;
        let path = self.dir.join(name(&loaded.meta));
        if received.path != path {
            durable::sync(&received.path)?;
            self.adopt(&received.path, &path, &loaded.meta)?;
        }
        self.keep_newest(1);
        Ok(loaded)
    }

    /// Path for a snapshot that is being received. Received data stays there if the transfer or
    /// this process is interrupted.
    pub fn incoming(&self, hash: &BlobHash) -> PathBuf {
        self.dir.join(format!("{hash}.{PART}"))
    }

    /// Prepares to receive a snapshot of `size_bytes`, and returns how many bytes of it are already
    /// here. Removes the remains of other transfers. Blocks.
    pub(crate) fn begin_incoming(&self, hash: &BlobHash, size_bytes: u64) -> io::Result<u64> {
        let _one = self.receiving.lock();
        let path = self.incoming(hash);
        for entry in fs::read_dir(&self.dir)? {
            let other = entry?.path();
            if other.extension().is_some_and(|suffix| suffix == PART) && other != path {
                fs::remove_file(&other)?;
            }
        }
        let file = File::options().create(true).append(true).open(&path)?;
        let held = file.metadata()?.len();
        if held > size_bytes {
            file.set_len(0)?;
            return Ok(0);
        }
        Ok(held)
    }

    /// Appends `bytes` to an incoming snapshot if they start where the received data ends. Returns
    /// the number of bytes received so far. Blocks.
    pub(crate) fn write_incoming(
        &self,
        hash: &BlobHash,
        offset: u64,
        bytes: &[u8],
    ) -> io::Result<u64> {
        let _one = self.receiving.lock();
        let mut file = File::options().append(true).open(self.incoming(hash))?;
        let held = file.metadata()?.len();
        if held != offset {
            return Ok(held);
        }
        file.write_all(bytes)?;
        Ok(held + bytes.len() as u64)
    }

    fn adopt(&self, beside: &Path, path: &Path, meta: &SnapshotMeta) -> io::Result<()> {
        durable::rename(beside, path)?;
        let mut kept = self.kept.lock();
        kept.retain(|other| other.path != path);
        kept.push(Kept {
            last: meta.last_log_id.unwrap_or_else(before_first_entry),
            path: path.to_owned(),
        });
        kept.sort();
        drop(kept);
        Ok(())
    }

    fn keep_newest(&self, count: usize) {
        let mut kept = self.kept.lock();
        let surplus = kept.len().saturating_sub(count);
        for old in kept.drain(..surplus) {
            // Not fatal: a file that cannot be removed only takes up space.
            if let Err(error) = fs::remove_file(&old.path) {
                warn!(path = %old.path.display(), %error, "cannot remove an old snapshot");
            }
        }
    }
}

/// Log position before the first entry.
fn before_first_entry() -> LogId {
    record::LogId {
        term: 0,
        node: 0,
        index: 0,
    }
    .into()
}

fn name(meta: &SnapshotMeta) -> String {
    let last = meta.last_log_id.unwrap_or_else(before_first_entry);
    let types::LeaderId { term, node_id } = last.leader_id;
    format!("{term}-{node_id}-{}.{SUFFIX}", last.index)
}

/// Parses the position from the name of a snapshot file; `None` for other files.
fn position(path: &Path) -> Option<LogId> {
    let name = path.file_name()?.to_str()?.strip_suffix(".snap")?;
    let mut numbers = name.split('-').map(str::parse);
    let mut number = || numbers.next()?.ok();
    let (term, node, index) = (number()?, number()?, number()?);
    Some(record::LogId { term, node, index }.into())
}

/// Log position of a snapshot.
#[derive(Debug, Record)]
struct Meta {
    last: Option<record::LogId>,
    membership: StoredMembership,
}

impl From<&SnapshotMeta> for Meta {
    fn from(meta: &SnapshotMeta) -> Self {
        Self {
            last: meta.last_log_id.map(record::LogId::from),
            membership: (&meta.last_membership).into(),
        }
    }
}

impl TryFrom<Meta> for SnapshotMeta {
    type Error = record::Error;

    fn try_from(meta: Meta) -> Result<Self, record::Error> {
        Ok(Self {
            last_log_id: meta.last.map(LogId::from),
            last_membership: meta.membership.try_into()?,
        })
    }
}

/// Writes and syncs a whole snapshot; returns the number of records.
pub(crate) fn write(file: &File, meta: &SnapshotMeta, catalog: &Catalog) -> io::Result<u64> {
    let mut writer = Writer::begin(file)?;
    writer.frame(FormatLevel::FIRST, &Meta::from(meta))?;
    for record in catalog.records() {
        writer.frame(catalog.level(), &record)?;
    }
    writer.finish()
}

/// Reads a whole snapshot and verifies it.
pub(crate) fn load(path: &Path) -> io::Result<Loaded> {
    load_from(Reader::open(path)?, path.metadata()?.len())
}

pub(crate) fn load_from(mut reader: Reader, size_bytes: u64) -> io::Result<Loaded> {
    let meta = reader.meta()?;
    let catalog = if size_bytes < PARALLEL_FROM_BYTES {
        Catalog::from_records(reader.batch(usize::MAX)?)
    } else {
        load_in_parallel(reader)?
    };
    Ok(Loaded { meta, catalog })
}

/// Reads a whole snapshot without keeping its records.
pub(crate) fn verify(path: &Path) -> io::Result<()> {
    let mut reader = Reader::open(path)?;
    reader.meta()?;
    while reader.frame::<Record>()?.is_some() {}
    Ok(())
}

/// Records per batch passed to the indexing thread, few enough to stay in the CPU cache.
const BATCH_RECORDS: usize = 256;
/// Maximum number of queued batches. Each record in them is as large as a video, so a long queue
/// would add to the peak memory of a start.
const BATCHES_MAX: usize = 16;
/// Minimum file size for parallel loading. A smaller snapshot loads faster than a thread starts.
const PARALLEL_FROM_BYTES: u64 = 1 << 20;

/// Decodes records on a second thread while this one indexes them, since both take about as long.
fn load_in_parallel(mut reader: Reader) -> io::Result<Catalog> {
    std::thread::scope(|scope| {
        let (sender, batches) = sync_channel::<Vec<Record>>(BATCHES_MAX);
        let decode = move || -> io::Result<()> {
            loop {
                let batch = reader.batch(BATCH_RECORDS)?;
                // Fails only if the other thread has panicked.
                if batch.is_empty() || sender.send(batch).is_err() {
                    return Ok(());
                }
            }
        };
        let decoding = scope.spawn(decode);
        let catalog = Catalog::from_records(batches.into_iter().flatten());
        let decoded = decoding.join();
        decoded.unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;
        Ok(catalog)
    })
}

/// A newer version of Reelmesh wrote the snapshot.
#[derive(Debug, thiserror::Error)]
#[error("the snapshot has format {found}, but this version of Reelmesh reads format {FORMAT}")]
struct NewerFormat {
    found: u32,
}

/// Whether `error` means that the snapshot is intact, but was written by a newer version.
pub(crate) fn is_newer(error: &io::Error) -> bool {
    let Some(cause) = error.get_ref() else {
        return false;
    };
    cause.is::<NewerFormat>() || matches!(cause.downcast_ref(), Some(codec::Error::Newer { .. }))
}

pub(crate) fn damaged(why: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why)
}

/// Trailer at the end of a file, after an empty block.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
struct Trailer {
    bytes: u64,
    frames: u64,
}

impl Trailer {
    const SIZE: usize = 20;

    fn encode(self) -> [u8; Self::SIZE] {
        let mut bytes = [0; Self::SIZE];
        bytes[..8].copy_from_slice(&self.bytes.to_le_bytes());
        bytes[8..16].copy_from_slice(&self.frames.to_le_bytes());
        let checksum = crc32fast::hash(&bytes[..16]);
        bytes[16..].copy_from_slice(&checksum.to_le_bytes());
        bytes
    }
}

struct Writer<'a> {
    file: BufWriter<&'a File>,
    block: Vec<u8>,
    totals: Trailer,
}

impl<'a> Writer<'a> {
    fn begin(file: &'a File) -> io::Result<Self> {
        let mut file = BufWriter::new(file);
        file.write_all(MAGIC)?;
        file.write_all(&FORMAT.to_le_bytes())?;
        Ok(Self {
            file,
            block: Vec::with_capacity(BLOCK_MAX),
            totals: Trailer::default(),
        })
    }

    fn frame<T: Encode>(&mut self, level: FormatLevel, value: &T) -> io::Result<()> {
        let bytes = codec::encode_at(level, value).map_err(io::Error::other)?;
        let length = u32::try_from(bytes.len()).map_err(io::Error::other)?;
        self.totals.frames += 1;
        self.bytes(&length.to_le_bytes())?;
        self.bytes(&bytes)
    }

    fn bytes(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        self.totals.bytes += bytes.len() as u64;
        while !bytes.is_empty() {
            let (now, later) = bytes.split_at(bytes.len().min(BLOCK_MAX - self.block.len()));
            self.block.extend_from_slice(now);
            if self.block.len() == BLOCK_MAX {
                self.end_block()?;
            }
            bytes = later;
        }
        Ok(())
    }

    fn end_block(&mut self) -> io::Result<()> {
        let length = u32::try_from(self.block.len()).expect("at most BLOCK_MAX");
        self.file.write_all(&length.to_le_bytes())?;
        self.file
            .write_all(&crc32fast::hash(&self.block).to_le_bytes())?;
        self.file.write_all(&self.block)?;
        self.block.clear();
        Ok(())
    }

    /// Writes the trailer and syncs the file; returns the number of records.
    fn finish(mut self) -> io::Result<u64> {
        if !self.block.is_empty() {
            self.end_block()?;
        }
        self.end_block()?;
        self.file.write_all(&self.totals.encode())?;
        let file = self
            .file
            .into_inner()
            .map_err(io::IntoInnerError::into_error)?;
        file.sync_all()?;
        Ok(self.totals.frames - 1)
    }
}

pub(crate) struct Reader {
    file: Box<dyn Read + Send>,
    block: Vec<u8>,
    /// Read position within `block`.
    at: usize,
    totals: Trailer,
    ended: bool,
}

impl Reader {
    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        Self::new(Box::new(BufReader::new(File::open(path)?)))
    }

    pub(crate) fn new(mut file: Box<dyn Read + Send>) -> io::Result<Self> {
        let mut magic = [0; 8];
        file.read_exact(&mut magic)?;
        let format = read_u32(&mut file)?;
        if &magic != MAGIC {
            return Err(damaged(format!("not a snapshot: {magic:?}")));
        }
        if format != FORMAT {
            return Err(damaged(NewerFormat { found: format }));
        }
        Ok(Self {
            file,
            block: Vec::new(),
            at: 0,
            totals: Trailer::default(),
            ended: false,
        })
    }

    pub(crate) fn meta(&mut self) -> io::Result<SnapshotMeta> {
        let meta: Meta = self.frame()?.ok_or_else(|| damaged("empty"))?;
        meta.try_into().map_err(damaged)
    }

    /// Reads up to `most` records. The result is empty at the end of the file.
    fn batch(&mut self, most: usize) -> io::Result<Vec<Record>> {
        let mut batch = Vec::with_capacity(most.min(BATCH_RECORDS));
        while batch.len() < most {
            match self.frame()? {
                Some(record) => batch.push(record),
                None => break,
            }
        }
        Ok(batch)
    }

    /// Returns the next frame; `None` at the end, where the trailer is checked.
    pub(crate) fn frame<T: Decode<()>>(&mut self) -> io::Result<Option<T>> {
        if self.at == self.block.len() && !self.ended {
            self.next_block()?;
        }
        if self.ended {
            return Ok(None);
        }
        let mut length = [0; 4];
        self.fill(&mut length)?;
        let length = u32::from_le_bytes(length) as usize;
        if length > codec::RECORD_MAX {
            return Err(damaged(format!("a record of {length} bytes")));
        }
        self.totals.frames += 1;
        if let Some(bytes) = self.block[self.at..].get(..length) {
            self.at += length;
            self.totals.bytes += length as u64;
            return codec::decode(bytes).map(Some).map_err(damaged);
        }
        let mut bytes = vec![0; length];
        self.fill(&mut bytes)?;
        codec::decode(&bytes).map(Some).map_err(damaged)
    }

    fn fill(&mut self, mut out: &mut [u8]) -> io::Result<()> {
        self.totals.bytes += out.len() as u64;
        while !out.is_empty() {
            if self.at == self.block.len() {
                self.next_block()?;
                if self.ended {
                    return Err(damaged("a record is truncated"));
                }
            }
            let there = &self.block[self.at..];
            let count = there.len().min(out.len());
            out[..count].copy_from_slice(&there[..count]);
            self.at += count;
            out = &mut out[count..];
        }
        Ok(())
    }

    fn next_block(&mut self) -> io::Result<()> {
        let length = read_u32(&mut self.file)? as usize;
        let checksum = read_u32(&mut self.file)?;
        if length > BLOCK_MAX {
            return Err(damaged(format!("a block of {length} bytes")));
        }
        self.block.resize(length, 0);
        self.at = 0;
        self.file.read_exact(&mut self.block)?;
        if crc32fast::hash(&self.block) != checksum {
            return Err(damaged("checksum mismatch in a block"));
        }
        if length == 0 {
            self.end()?;
        }
        Ok(())
    }

    fn end(&mut self) -> io::Result<()> {
        let mut trailer = Vec::new();
        self.file
            .by_ref()
            .take(Trailer::SIZE as u64 + 1)
            .read_to_end(&mut trailer)?;
        if trailer != self.totals.encode() {
            return Err(damaged(
                "the totals in the trailer do not match the contents",
            ));
        }
        self.ended = true;
        Ok(())
    }
}

fn read_u32(file: &mut impl Read) -> io::Result<u32> {
    let mut bytes = [0; 4];
    file.read_exact(&mut bytes)?;
    Ok(u32::from_le_bytes(bytes))
}
