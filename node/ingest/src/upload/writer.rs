//! Writes bytes from the network into the spool.
//!
//! Bytes are hashed and written as they arrive, and recorded once a chunk is complete. A writer
//! holds one or two buffers from the pool, never a whole chunk, and none while it waits for its
//! sender.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Buf, Bytes};
use futures::{FutureExt, Stream, StreamExt};
use node_base::runtime::{blocking, join};
use protocol::upload::{ChunkHash, ChunkHasher};
use tokio::sync::OwnedRwLockReadGuard;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use super::active_upload::{ActiveUpload, Claim, Pending, WriterToken};
use super::buffers::{Buffer, PAUSE_MAX};
use super::session::Record;
use super::{Error, spool};

/// Maximum number of complete chunks of one in-order upload that are queued for the disk while the
/// next is received. A sync is expensive regardless of its size, so several chunks share one.
const COMMITS_AHEAD_MAX: usize = 16;

/// A sender that sends nothing for this long counts as disconnected, even if its socket stays open.
const SILENCE_MAX: Duration = Duration::from_mins(1);

/// Guard held by every running write operation. A new writer waits until all of them are dropped.
type WritePermit = Arc<OwnedRwLockReadGuard<()>>;

/// Writes one chunk. Its bytes count as received only after a commit.
///
/// The next buffer is filled while the previous one is hashed and written.
#[derive(Debug)]
pub struct ChunkWriter {
    live: Arc<ActiveUpload>,
    index: u32,
    /// Bytes of the chunk that are hashed and written, or queued for it.
    written: u32,
    /// `None` while a task is hashing. Boxed because it is two kilobytes large and moves between
    /// tasks.
    hasher: Option<Box<ChunkHasher>>,
    buffer: Option<Buffer>,
    /// Task that hashes and writes the previous buffer.
    behind: Option<JoinHandle<Flushed>>,
    /// Hash of the chunk if it was received before: new data is compared with it and never written
    /// over it.
    known: Option<ChunkHash>,
    /// Prevents other streams from writing the same chunk until the last write has ended.
    held: Arc<(Claim, WritePermit)>,
}

type Flushed = (Box<ChunkHasher>, Result<(), spool::Error>);

impl ChunkWriter {
    /// Creates a writer for chunk `index`.
    ///
    /// # Errors
    /// The file has no such chunk, or another stream is writing it.
    fn new(live: &Arc<ActiveUpload>, leave: &WritePermit, index: u32) -> Result<Self, Error> {
        if index >= live.layout().chunks() {
            return Err(Error::Invalid(format!("the file has no chunk {index}")));
        }
        let claim = live.claim(index)?;
        Ok(Self {
            live: Arc::clone(live),
            index,
            written: 0,
            hasher: Some(Box::new(ChunkHasher::new(live.layout(), index))),
            buffer: None,
            behind: None,
            known: live.session().hash(index).copied(),
            held: Arc::new((claim, Arc::clone(leave))),
        })
    }

    /// Continues after the first `length` bytes, whose hash state is `hasher`.
    fn resume(mut self, length: u32, hasher: ChunkHasher) -> Self {
        self.written = length;
        self.hasher = Some(Box::new(hasher));
        self
    }

    /// Bytes missing until the chunk is complete.
    pub fn missing(&self) -> usize {
        let length = self.live.layout().length(self.index) as usize;
        length - self.written as usize - self.held_bytes()
    }

    /// Bytes in the buffer, not yet queued for writing.
    fn held_bytes(&self) -> usize {
        self.buffer.as_ref().map_or(0, |buffer| buffer.len())
    }

    /// Takes the bytes that the chunk still lacks, and leaves the rest in `bytes`.
    pub async fn push(&mut self, bytes: &mut Bytes) -> Result<(), Error> {
        while !bytes.is_empty() && self.missing() > 0 {
            let needed = self.missing().min(bytes.len());
            let buffer = match &mut self.buffer {
                Some(buffer) => buffer,
                None => self.buffer.insert(self.live.buffers().take().await),
            };
            let taken = buffer.fill(&bytes[..needed]);
            bytes.advance(taken);
            if buffer.is_due() {
                self.flush().await?;
            }
        }
        Ok(())
    }

    /// Starts to hash and write the buffer, once the previous one is done.
    async fn flush(&mut self) -> Result<(), Error> {
        self.settle().await?;
        let Some(buffer) = self.buffer.take() else {
            return Ok(());
        };
        let permit = self.live.buffers().write_permit().await;
        let mut hasher = self.hasher.take().ok_or(Error::Poisoned)?;
        let offset = self.live.layout().offset(self.index) + u64::from(self.written);
        self.written += u32::try_from(buffer.len()).expect("a buffer is smaller than a chunk");
        let (live, held) = (Arc::clone(&self.live), Arc::clone(&self.held));
        let is_new = self.known.is_none();
        self.behind = Some(tokio::task::spawn_blocking(move || {
            hasher.update(&buffer);
            let result = if is_new {
                live.folder().write_at(&buffer, offset)
            } else {
                Ok(())
            };
            // Released only now: the write must finish before another writer starts, even if the
            // caller is dropped.
            drop((held, permit));
            (hasher, result)
        }));
        Ok(())
    }

    /// Waits for all writes that were started.
    async fn settle(&mut self) -> Result<(), Error> {
        if let Some(behind) = self.behind.take() {
            let (hasher, result) = join(behind).await;
            result?;
            self.hasher = Some(hasher);
        }
        Ok(())
    }

    /// Finishes a complete chunk and returns its hash. Nothing is synced yet.
    async fn whole(mut self) -> Result<(Self, ChunkHash), Error> {
        self.flush().await?;
        self.settle().await?;
        let hash = self.hasher.as_ref().ok_or(Error::Poisoned)?.finish();
        Ok((self, hash))
    }
}

/// Receives chunk `index` from `bytes` and makes it durable. Returns the number of nodes that have
/// it. `announced` is optional because browsers send no hash.
///
/// # Errors
/// [`Error::ChunkMismatch`] if the bytes do not match the announced hash; nothing is recorded then.
pub async fn put<S, E>(
    live: &Arc<ActiveUpload>,
    ticket: &WriterToken,
    index: u32,
    announced: impl Into<Option<ChunkHash>>,
    bytes: S,
) -> Result<u8, Error>
where
    S: Stream<Item = Result<Bytes, E>>,
    E: std::fmt::Display,
{
    let announced = announced.into();
    let leave = Arc::new(live.enter(ticket).await?);
    let known = live.session().hash(index).copied();
    if known.is_some() {
        return match announced {
            Some(hash) if known != Some(hash) => Err(Error::FileMismatch),
            _ => Ok(1),
        };
    }
    let mut writer = ChunkWriter::new(live, &leave, index)?;
    if let Err(error) = fill(&mut writer, ticket, bytes).await {
        // Wait for pending writes, so that the chunk is unlocked if the sender retries immediately.
        drop(writer.settle().await);
        return Err(error);
    }
    let (writer, hash) = writer.whole().await?;
    if announced.is_some_and(|announced| announced != hash) {
        return Err(Error::ChunkMismatch { index });
    }
    let copies = live.commit(Record::Chunk { index, hash }).await?;
    drop(writer);
    Ok(copies)
}

/// Receives exactly the bytes of the chunk of `writer`.
async fn fill<S, E>(writer: &mut ChunkWriter, ticket: &WriterToken, bytes: S) -> Result<(), Error>
where
    S: Stream<Item = Result<Bytes, E>>,
    E: std::fmt::Display,
{
    let index = writer.index;
    let mut bytes = std::pin::pin!(bytes);
    while let Some(mut piece) = next(ticket, &mut bytes, Some(writer)).await? {
        writer.push(&mut piece).await?;
        if !piece.is_empty() {
            return Err(Error::ChunkMismatch { index });
        }
    }
    if writer.missing() > 0 {
        return Err(Error::ChunkMismatch { index });
    }
    Ok(())
}

/// Parameters of an in-order transfer: start offset, size limit and optional check.
#[derive(Debug)]
pub struct Append {
    pub offset: u64,
    /// Size limit while the upload's length is unknown.
    pub room: GrowthLimit,
    /// Bytes are recorded only after this check has succeeded.
    pub check: Option<Box<dyn Check>>,
}

/// Limit of an upload of unknown length.
#[derive(Debug, Clone, Copy)]
pub enum GrowthLimit {
    /// The largest accepted file size.
    Size(u64),
    /// The free disk space, and the offset at which it is used up.
    Disk { free_bytes: u64, end: u64 },
}

/// Verifies bytes as they arrive, for example against the checksum in a request.
pub trait Check: Send + std::fmt::Debug {
    fn update(&mut self, bytes: &[u8]);

    /// Completes the check after the last byte.
    ///
    /// # Errors
    /// The bytes do not match, or the expected value cannot be parsed.
    fn finish(&mut self) -> Result<(), Error>;
}

/// Receives bytes in order for an upload of known length. A shorthand for [`append_with`].
///
/// # Errors
/// Same as [`append_with`].
pub async fn append<S, E>(
    live: &Arc<ActiveUpload>,
    ticket: &WriterToken,
    offset: u64,
    bytes: S,
) -> Result<u64, Error>
where
    S: Stream<Item = Result<Bytes, E>>,
    E: std::fmt::Display,
{
    let append = Append {
        offset,
        room: GrowthLimit::Size(protocol::upload::FILE_SIZE_MAX),
        check: None,
    };
    append_with(live, ticket, append, bytes).await
}

/// Receives bytes in order from an offset on, for tus clients. Returns the offset that is synced to
/// disk.
///
/// If the sender disconnects or a newer writer takes over, the bytes received so far are kept,
/// unless a check was requested.
///
/// # Errors
/// [`Error::Offset`] if the upload has another offset.
pub async fn append_with<S, E>(
    live: &Arc<ActiveUpload>,
    ticket: &WriterToken,
    append: Append,
    bytes: S,
) -> Result<u64, Error>
where
    S: Stream<Item = Result<Bytes, E>>,
    E: std::fmt::Display,
{
    let Append {
        offset,
        room,
        mut check,
    } = append;
    let leave = Arc::new(live.enter(ticket).await?);
    let length = live.length();
    let end = length.unwrap_or(match room {
        GrowthLimit::Size(bytes) => bytes,
        GrowthLimit::Disk { end, .. } => end,
    });
    let expected = live.session().offset();
    if offset != expected {
        return Err(Error::Offset {
            expected,
            given: offset,
        });
    }
    let mut records = RecordQueue::new(live, check.is_some());
    let mut bytes = std::pin::pin!(bytes);
    let mut writer: Option<ChunkWriter> = None;
    let mut at = offset;
    let mut result = Ok(());
    'receive: loop {
        let mut piece = match next(ticket, &mut bytes, writer.as_mut()).await {
            Ok(Some(piece)) => piece,
            Ok(None) => break,
            Err(error) => {
                result = Err(error);
                break;
            }
        };
        if let Some(check) = &mut check {
            check.update(&piece);
        }
        while !piece.is_empty() {
            if at == end {
                result = Err(beyond(length, room, end));
                break 'receive;
            }
            let mut taken = piece.split_to(piece.len().min(within(end - at)));
            while !taken.is_empty() {
                let mut current = match writer.take() {
                    Some(writer) => writer,
                    None => begin(live, &leave, at).await?,
                };
                let before = taken.len();
                current.push(&mut taken).await?;
                at += (before - taken.len()) as u64;
                if current.missing() == 0 {
                    records.chunk(current).await?;
                } else {
                    writer = Some(current);
                }
            }
        }
    }
    if let Some(mut check) = check {
        // An incomplete body cannot be checked, so none of it is kept.
        result?;
        check.finish()?;
        result = Ok(());
    }
    // Keep the received bytes, whatever ended the transfer.
    if let Some(writer) = writer {
        records.tail(writer).await?;
    }
    records.wait().await?;
    result.map(|()| live.session().offset())
}

const fn beyond(length: Option<u64>, room: GrowthLimit, end: u64) -> Error {
    match (length, room) {
        (Some(size_bytes), _) => Error::TooMuch { size_bytes },
        (None, GrowthLimit::Size(max_bytes)) => Error::TooLarge {
            size_bytes: end + 1,
            max_bytes,
        },
        (None, GrowthLimit::Disk { free_bytes, .. }) => Error::NoSpace {
            size_bytes: free_bytes + 1,
            free_bytes,
            elsewhere: None,
        },
    }
}

fn within(bytes: u64) -> usize {
    usize::try_from(bytes).unwrap_or(usize::MAX)
}

/// Records of one in-order transfer, committed directly or after the check.
struct RecordQueue<'a> {
    live: &'a Arc<ActiveUpload>,
    /// Records that wait for the check, if there is one.
    held: Option<Vec<Record>>,
    pending: VecDeque<Pending>,
}

impl<'a> RecordQueue<'a> {
    const fn new(live: &'a Arc<ActiveUpload>, is_held: bool) -> Self {
        Self {
            live,
            held: if is_held { Some(Vec::new()) } else { None },
            pending: VecDeque::new(),
        }
    }

    async fn chunk(&mut self, writer: ChunkWriter) -> Result<(), Error> {
        let (writer, hash) = writer.whole().await?;
        let index = writer.index;
        match writer.known {
            Some(known) if known == hash => Ok(()),
            Some(_) => Err(Error::FileMismatch),
            None => self.enqueue(Record::Chunk { index, hash }).await,
        }
    }

    async fn tail(&mut self, writer: ChunkWriter) -> Result<(), Error> {
        if writer.known.is_some() {
            return Ok(());
        }
        let (writer, hash) = writer.whole().await?;
        let record = Record::Tail {
            index: writer.index,
            length: writer.written,
            hash,
        };
        self.enqueue(record).await
    }

    async fn enqueue(&mut self, record: Record) -> Result<(), Error> {
        if let Some(held) = &mut self.held {
            held.push(record);
            return Ok(());
        }
        self.pending.push_back(self.live.submit(record).await?);
        if self.pending.len() > COMMITS_AHEAD_MAX
            && let Some(oldest) = self.pending.pop_front()
        {
            oldest.wait().await?;
        }
        Ok(())
    }

    /// Waits until all records are on disk.
    async fn wait(mut self) -> Result<(), Error> {
        for record in self.held.take().unwrap_or_default() {
            self.pending.push_back(self.live.submit(record).await?);
        }
        for commit in self.pending {
            commit.wait().await?;
        }
        Ok(())
    }
}

/// Creates a writer at `offset`: at the start of a chunk, or after the tail of a partial one.
async fn begin(
    live: &Arc<ActiveUpload>,
    leave: &WritePermit,
    offset: u64,
) -> Result<ChunkWriter, Error> {
    let layout = live.layout();
    let index = u32::try_from(offset / layout.offset(1)).expect("within the file");
    let length = u32::try_from(offset % layout.offset(1)).expect("less than a chunk");
    let writer = ChunkWriter::new(live, leave, index)?;
    if live.length().is_none() {
        let (shared, range) = (Arc::clone(live), offset..layout.offset(index + 1));
        blocking(move || shared.folder().reserve(range)).await?;
    }
    if length == 0 {
        return Ok(writer);
    }
    let recorded = live.session().tail().map(|tail| tail.hash);
    let folder = Arc::clone(live);
    let hasher = blocking(move || folder.folder().hash(index, length)).await?;
    if recorded != Some(hasher.finish()) {
        // The bytes on disk do not match the recorded hash: receive the chunk from its start.
        let record = Record::Tail {
            index,
            length: 0,
            hash: ChunkHasher::new(layout, index).finish(),
        };
        live.commit(record).await?;
        return Err(Error::Offset {
            expected: layout.offset(index),
            given: offset,
        });
    }
    Ok(writer.resume(length, hasher))
}

/// Returns the next slice, unless a newer writer takes over first. If the sender pauses, the
/// buffered bytes of `writer` are written meanwhile.
async fn next<S, E>(
    ticket: &WriterToken,
    bytes: &mut std::pin::Pin<&mut S>,
    writer: Option<&mut ChunkWriter>,
) -> Result<Option<Bytes>, Error>
where
    S: Stream<Item = Result<Bytes, E>>,
    E: std::fmt::Display,
{
    // Usually data is already available; then neither a timer nor a wait is needed.
    if !ticket.is_superseded()
        && let Some(piece) = bytes.next().now_or_never()
    {
        return come(piece);
    }
    let mut holder = writer.filter(|writer| writer.held_bytes() > 0);
    loop {
        let patience = if holder.is_some() {
            PAUSE_MAX
        } else {
            SILENCE_MAX
        };
        let piece = tokio::select! {
            biased;
            () = ticket.superseded() => return Err(Error::Superseded),
            piece = timeout(patience, bytes.next()) => piece,
        };
        return match (piece, holder.take()) {
            (Err(_), Some(writer)) => {
                writer.flush().await?;
                continue;
            }
            (Err(_), None) => Err(Error::Gone(
                "timed out waiting for data from the client".to_owned(),
            )),
            (Ok(piece), _) => come(piece),
        };
    }
}

fn come<E: std::fmt::Display>(piece: Option<Result<Bytes, E>>) -> Result<Option<Bytes>, Error> {
    let gone = |error: E| Error::Gone(error.to_string());
    piece.transpose().map_err(gone)
}
