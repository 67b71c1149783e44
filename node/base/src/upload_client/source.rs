//! Reads a file to upload in chunks, and hashes them.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::UNIX_EPOCH;

use bytes::Bytes;
use media::checksum::{Algorithm, Hasher};
use parking_lot::Mutex;
use protocol::api_token::Secret;
use protocol::id::{BlobHash, ProjectId, VideoId};
use protocol::media::isobmff::{IndexLocation, find_index};
use protocol::time::Timestamp;
use protocol::upload::card::CardLocation;
use protocol::upload::{
    CHUNK_SIZE, ChunkHash, ChunkHasher, Detect, FileKey, Intake, Layout, Proof,
};

use super::pack::Pack;
use super::{Error, STREAMS};
use crate::checksum_files::ChecksumEntry;
use crate::platform::FileExt as _;

/// Threads that hash a file before sending: one cannot keep up with a fast disk.
const HASHERS: u32 = 2;

/// Bytes read and hashed at once: few enough to stay in the processor's cache.
const READ_BYTES: usize = 256 << 10;

/// A file to upload.
#[derive(Debug)]
pub struct Source {
    path: PathBuf,
    contents: Contents,
    layout: Layout,
    key: FileKey,
    filename: String,
    /// Path of the file on its card, if it belongs to one.
    location: Option<CardLocation>,
    modified: Timestamp,
    /// API token for the node, if there is one.
    pub secret: Option<Secret>,
    /// Project of the video, if the user named one.
    pub project: Option<ProjectId>,
    /// Hash of the whole file, if the caller has already read it. It saves a read in comparisons.
    pub hash: Option<BlobHash>,
    /// From the file's plan.
    pub intake: Option<Box<Intake>>,
    /// The image sequence that a pack of frames belongs to.
    pub(super) sequence: Option<VideoId>,
    /// Hashes of the chunks that have been read so far.
    hashes: Mutex<Vec<Option<ChunkHash>>>,
    checksum: Option<Checksum>,
    buffers: Arc<Buffers>,
    /// Total size of the chunks that have started sending, including resends.
    pub(super) sent_bytes: AtomicU64,
}

/// A comparison with a checksum file, which uses the chunks that are read for the upload.
#[derive(Debug)]
struct Checksum {
    entry: ChecksumEntry,
    /// The number of chunks that it has hashed, from the start of the file.
    hashed: Mutex<(u32, Hasher)>,
}

#[derive(Debug)]
enum Contents {
    File(File),
    Pack(Pack),
}

/// Pool of chunk buffers: getting fresh memory from the system takes nearly as long as hashing it.
#[derive(Debug, Default)]
struct Buffers(Mutex<Vec<Vec<u8>>>);

/// A buffer that returns to the pool when it is no longer being sent.
struct Buffer {
    bytes: Vec<u8>,
    home: Arc<Buffers>,
}

impl Buffers {
    fn take(self: &Arc<Self>, length: usize) -> Buffer {
        let spare = self.0.lock().pop();
        let mut bytes = spare.unwrap_or_default();
        bytes.resize(length, 0);
        Buffer {
            bytes,
            home: Arc::clone(self),
        }
    }
}

impl AsRef<[u8]> for Buffer {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for Buffer {
    fn drop(&mut self) {
        let mut spare = self.home.0.lock();
        if spare.len() < STREAMS {
            spare.push(std::mem::take(&mut self.bytes));
        }
    }
}

impl Source {
    /// Opens a file and reads its first and last chunk. `None` if it is empty or too large to be
    /// sent. Blocks on the disk.
    ///
    /// # Errors
    /// The file cannot be read, or the path is not a file.
    pub fn open(path: &Path) -> Result<Option<Self>, Error> {
        Self::open_of_card(path, None)
    }

    /// Like [`Self::open`], for a file on a card.
    ///
    /// # Errors
    /// The file cannot be read, or the path is not a file.
    pub fn open_of_card(
        path: &Path,
        location: Option<CardLocation>,
    ) -> Result<Option<Self>, Error> {
        let read = |source| Error::Read {
            path: path.to_owned(),
            source,
        };
        let file = File::open(path).map_err(read)?;
        let metadata = file.metadata().map_err(read)?;
        if !metadata.is_file() {
            return Err(read(io::Error::other("not a regular file")));
        }
        let Some(layout) = Layout::new(metadata.len()) else {
            return Ok(None);
        };
        let modified = modified(&metadata);
        let filename = path
            .file_name()
            .map(|name| name.to_string_lossy().into_owned())
            .unwrap_or_default();
        let contents = Contents::File(file);
        let mut source = Self::new(path, contents, layout, filename, modified);
        // Cards contain small files with the same name and content in several folders. They are
        // distinct files, so the path is part of the key.
        source.key = source.key_for(location.as_ref().map_or(&source.filename, |it| &it.path))?;
        source.location = location;
        Ok(Some(source))
    }

    /// Opens frames of an image sequence as one pack. Blocks on the disk.
    ///
    /// # Errors
    /// A file cannot be read, or is too large.
    pub fn open_pack(sequence: VideoId, files: &[PathBuf]) -> Result<Self, Error> {
        let pack = Pack::new(files)?;
        let (filename, fingerprint) = (pack.filename(), pack.fingerprint(sequence));
        let path = PathBuf::from(&filename);
        let too_large = || io::Error::other("the frames are too large for one upload");
        let layout = Layout::new(pack.size_bytes()).ok_or_else(too_large);
        let layout = layout.map_err(Error::reading(&path))?;
        let (contents, modified) = (Contents::Pack(pack), Timestamp::default());
        let mut source = Self::new(&path, contents, layout, filename, modified);
        source.key = source.key_for(&fingerprint)?;
        source.sequence = Some(sequence);
        Ok(source)
    }

    /// Uploads the file under another name. With `sequence`, it is a tar file with frames of that
    /// image sequence. Blocks on the disk.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn renamed(mut self, filename: String, sequence: Option<VideoId>) -> Result<Self, Error> {
        if let Some(sequence) = sequence {
            self.key = self.key_for(&format!("{sequence}/{filename}"))?;
        } else if self.location.is_none() {
            self.key = self.key_for(&filename)?;
        }

        self.filename = filename;
        self.sequence = sequence;
        Ok(self)
    }

    /// Opens the file again with a resume key of its own, which is derived from `nonce`. Blocks on
    /// the disk.
    ///
    /// # Errors
    /// The file cannot be read, or has changed.
    pub fn fork(&self, nonce: &str) -> Result<Self, Error> {
        let mut source = Self::open_of_card(&self.path, self.location.clone())?
            .filter(|source| source.key == self.key)
            .ok_or_else(|| Error::Changed(self.path.clone()))?;
        source.key = source.key_for(nonce)?;
        (source.secret, source.project) = (self.secret, self.project);
        source.hash = self.hash;
        source.intake.clone_from(&self.intake);
        Ok(source)
    }

    /// Creates a source whose key has yet to be set.
    fn new(
        path: &Path,
        contents: Contents,
        layout: Layout,
        filename: String,
        modified: Timestamp,
    ) -> Self {
        let unknown = ChunkHash::from_bytes([0; 32]);
        Self {
            path: path.to_owned(),
            contents,
            layout,
            key: FileKey::new("", 0, modified, &unknown, &unknown),
            filename,
            location: None,
            modified,
            secret: None,
            project: None,
            hash: None,
            intake: None,
            sequence: None,
            hashes: Mutex::new(vec![None; layout.chunks() as usize]),
            checksum: None,
            buffers: Arc::default(),
            sent_bytes: AtomicU64::new(0),
        }
    }

    /// Makes the upload fail before its last chunk is sent, unless the file has the hash of `entry`.
    pub fn expect(&mut self, entry: ChecksumEntry) {
        let hasher = entry.hash.as_ref().map(|hash| Hasher::new(hash.0));
        self.checksum = hasher.map(|hasher| Checksum {
            entry,
            hashed: Mutex::new((0, hasher)),
        });
    }

    pub(super) fn checksum_algorithm(&self) -> Option<Algorithm> {
        Some(self.checksum.as_ref()?.entry.hash.as_ref()?.0)
    }

    /// Reads a chunk, and adds it to the checksum if it is the next one. The last chunk of an upload
    /// is returned only if the checksum matches. Blocks.
    pub(super) fn chunk_to_send(
        &self,
        index: u32,
        is_last: bool,
    ) -> Result<(ChunkHash, Bytes), Error> {
        let (hash, bytes) = self.chunk(index)?;
        if let Some(checksum) = &self.checksum {
            let (count, hasher) = &mut *checksum.hashed.lock();
            if *count == index {
                hasher.update(&bytes);
                *count += 1;
            }
        }
        if is_last {
            self.check_checksum(&|_| ())?;
        }
        Ok((hash, bytes))
    }

    /// Hashes the chunks that the checksum lacks, and compares it. Blocks.
    fn check_checksum(&self, on_progress: &dyn Fn(u64)) -> Result<(), Error> {
        let Some(Checksum { entry, hashed }) = &self.checksum else {
            return Ok(());
        };
        let count = hashed.lock().0;
        for index in count..self.layout.chunks() {
            self.chunk_to_send(index, false)?;
            on_progress(self.layout.offset(index + 1).min(self.size_bytes()));
        }

        let checked = entry.check(&hashed.lock().1);
        checked.map_err(|error| Error::Checksum(self.path.clone(), Box::new(error)))
    }

    /// Reads the first and last chunk, and derives the key of the file called `name`.
    fn key_for(&self, name: &str) -> Result<FileKey, Error> {
        let (first, _) = self.chunk(0)?;
        let (last, _) = self.chunk(self.layout.chunks() - 1)?;
        let size_bytes = self.size_bytes();
        Ok(FileKey::new(name, size_bytes, self.modified, &first, &last))
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> Result<(), Error> {
        let file = match &self.contents {
            Contents::File(file) => file,
            Contents::Pack(pack) => return pack.read_exact_at(buffer, offset),
        };
        let read = file.read_exact_at(buffer, offset);
        read.map_err(|source| match source.kind() {
            io::ErrorKind::UnexpectedEof => Error::Changed(self.path.clone()),
            _ => Error::reading(&self.path)(source),
        })
    }

    fn check_unchanged(&self) -> Result<(), Error> {
        let metadata = match &self.contents {
            Contents::File(file) => file.metadata().map_err(Error::reading(&self.path))?,
            Contents::Pack(pack) => return pack.check_unchanged(),
        };
        if metadata.len() != self.layout.size_bytes() || modified(&metadata) != self.modified {
            return Err(Error::Changed(self.path.clone()));
        }
        Ok(())
    }

    /// Sorts chunks into sending order. The first chunk and those with the index of an MP4 or MOV
    /// file go first, so that the node can play the video while the rest arrives. Blocks on the
    /// disk.
    pub(super) fn in_order(&self, mut chunks: Vec<u32>) -> Vec<u32> {
        let read = |range: Range<u64>| {
            let mut bytes = vec![0; usize::try_from(range.end - range.start).ok()?];
            self.read_exact_at(&mut bytes, range.start).ok()?;
            Some(bytes)
        };
        if let IndexLocation::At(index) = find_index(self.size_bytes(), read) {
            let chunk = |offset: u64| offset / u64::from(CHUNK_SIZE);
            let index = chunk(index.start)..=chunk(index.end - 1);
            chunks.sort_by_key(|number| {
                let number = u64::from(*number);
                (number > 0 && !index.contains(&number), number)
            });
        }
        chunks
    }

    pub const fn size_bytes(&self) -> u64 {
        self.layout.size_bytes()
    }

    pub fn filename(&self) -> &str {
        &self.filename
    }

    pub const fn location(&self) -> Option<&CardLocation> {
        self.location.as_ref()
    }

    /// The image sequence, if the file is a pack of its frames.
    pub const fn sequence(&self) -> Option<VideoId> {
        self.sequence
    }

    /// Whether the node may answer with an existing video that has the same content.
    pub fn detects_duplicates(&self) -> bool {
        let intake = self.intake.as_deref();
        intake.is_some_and(|intake| intake.detect.has(Detect::DUPLICATES))
    }

    /// Reads from `offset` to the end of its chunk, and counts that as sent. Blocks on the disk.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn rest_of_chunk(&self, offset: u64) -> Result<Bytes, Error> {
        let index = u32::try_from(offset / u64::from(CHUNK_SIZE)).ok();
        let Some(index) = index.filter(|_| offset < self.size_bytes()) else {
            return Ok(Bytes::new());
        };

        let (_, bytes) = self.chunk_to_send(index, false)?;
        let skipped = usize::try_from(offset % u64::from(CHUNK_SIZE)).unwrap_or_default();
        let rest = bytes.slice(skipped..);
        self.sent_bytes
            .fetch_add(rest.len() as u64, Ordering::Relaxed);
        Ok(rest)
    }

    /// Reads and hashes chunk `index`. Blocks on the disk.
    pub(super) fn chunk(&self, index: u32) -> Result<(ChunkHash, Bytes), Error> {
        let mut buffer = self.buffers.take(self.layout.length(index) as usize);
        let mut hasher = ChunkHasher::new(self.layout, index);
        let mut offset = self.layout.offset(index);
        let piece_bytes = match self.contents {
            Contents::File(_) => READ_BYTES,
            // Each read opens the files again, which is slow on network storage.
            Contents::Pack(_) => CHUNK_SIZE as usize,
        };
        for piece in buffer.bytes.chunks_mut(piece_bytes) {
            self.read_exact_at(piece, offset)?;
            hasher.update(piece);
            offset += piece.len() as u64;
        }
        let hash = hasher.finish();
        self.record(index, hash);
        Ok((hash, Bytes::from_owner(buffer)))
    }

    fn record(&self, index: u32, hash: ChunkHash) {
        let mut hashes = self.hashes.lock();
        if let Some(slot) = hashes.get_mut(index as usize) {
            *slot = Some(hash);
        }
    }

    /// Total size of the chunks that have started sending, including resends.
    pub fn sent_bytes(&self) -> u64 {
        self.sent_bytes.load(Ordering::Relaxed)
    }

    pub const fn layout(&self) -> Layout {
        self.layout
    }

    /// The hash of the first chunk.
    pub fn first(&self) -> Option<ChunkHash> {
        self.hashes.lock()[0]
    }

    /// The key by which a node finds an earlier upload of this file.
    pub const fn key(&self) -> FileKey {
        self.key
    }

    /// Hashes the chunks that have not been read yet, and reports progress. Blocks.
    fn hash_all(&self, on_progress: &(dyn Fn(u64) + Sync)) -> Result<(), Error> {
        if self.checksum.is_some() {
            return self.check_checksum(on_progress);
        }
        let (next, done) = (AtomicU32::new(0), AtomicU64::new(0));
        let work = || {
            loop {
                let index = next.fetch_add(1, Ordering::Relaxed);
                if index >= self.layout.chunks() {
                    return Ok::<(), Error>(());
                }
                let known = self.hashes.lock()[index as usize];
                if known.is_none() {
                    self.chunk(index)?;
                }
                let length = u64::from(self.layout.length(index));
                on_progress(done.fetch_add(length, Ordering::Relaxed) + length);
            }
        };
        let threads = HASHERS.min(self.layout.chunks());
        std::thread::scope(|scope| {
            let others: Vec<_> = (1..threads).map(|_| scope.spawn(work)).collect();
            let mut result = work();
            for other in others {
                let other = other.join().expect("hashing does not panic");
                result = result.and(other);
            }
            result
        })
    }

    /// Computes a proof of possession of the file, bound to the connection with this `secret`.
    /// Blocks.
    pub(super) fn prove(&self, secret: &[u8; 32], hash: &BlobHash) -> Result<Proof, Error> {
        let mut bytes = Vec::new();
        for (offset, length) in Proof::parts(secret, self.layout.size_bytes()) {
            let at = bytes.len();
            bytes.resize(at + length as usize, 0);
            self.read_exact_at(&mut bytes[at..], offset)?;
        }
        Ok(Proof::new(secret, hash, &bytes))
    }

    /// Hash of the whole file, to compare it with a stored one. Blocks.
    ///
    /// # Errors
    /// The file cannot be read, or has changed.
    pub fn whole_hash(&self, on_progress: &(dyn Fn(u64) + Sync)) -> Result<BlobHash, Error> {
        if let Some(hash) = self.hash.filter(|_| self.checksum.is_none()) {
            on_progress(self.size_bytes());
            return Ok(hash);
        }
        self.hash_all(on_progress)?;
        self.root()
    }

    /// Hash of the whole file; reads chunks that have not been read yet. Blocks.
    ///
    /// # Errors
    /// The file cannot be read, or has changed.
    pub fn root(&self) -> Result<BlobHash, Error> {
        self.hash_all(&|_| ())?;
        self.check_unchanged()?;
        let hashes = self.hashes.lock();
        let hashes: Vec<ChunkHash> = hashes.iter().copied().flatten().collect();
        self.layout
            .root(&hashes)
            .ok_or_else(|| Error::Changed(self.path.clone()))
    }
}

fn modified(metadata: &std::fs::Metadata) -> Timestamp {
    let since = metadata
        .modified()
        .ok()
        .and_then(|time| time.duration_since(UNIX_EPOCH).ok())
        .unwrap_or_default();
    Timestamp::from_millis(i64::try_from(since.as_millis()).unwrap_or(i64::MAX))
}
