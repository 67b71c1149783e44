//! Client side of the upload protocol: sends one file over one connection.
//!
//! The node reports which chunks are missing; the client stores no state. Reconnecting after a lost
//! connection is up to the caller.

pub mod batch;
pub mod pack;
mod source;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use protocol::error_code::ErrorCode;
use protocol::id::{BlobHash, UploadId, VideoId};
use protocol::upload::Storage;
use protocol::upload::card::CardLocation;
use protocol::upload::{
    ANSWER_MAX, Answer, CHUNK_SIZE, Finish, Known, NodeUploadStatus, Open, Opened, PROOF_LABEL,
    Put, QueryStatus, Refused, Request,
};
use quinn::Connection;
use tokio::sync::Mutex;
use tokio::task::JoinSet;

use crate::checksum_files;
use crate::runtime::blocking;
pub use source::Source;
use transport::stream::{self, read_frame, write_frame_at};
use transport::{level, window};

/// Chunks in flight at once. One connection needs about ten to hide the latency of the disk. A long,
/// fast path gets more.
pub const STREAMS: usize = 12;

/// Number of streams of all uploads in this process. Parallel uploads share the path, so they get
/// additional streams only while their total is too low.
static OPEN_STREAMS: AtomicUsize = AtomicUsize::new(0);

/// A node that sends nothing for this long counts as lost.
const SILENCE_MAX: Duration = Duration::from_secs(30);

/// Longest slice handed to a stream at once: quinn keeps a slice until all of it is acknowledged.
const PIECE_BYTES: usize = 512 << 10;

/// Maximum number of attempts to send a chunk that the node reports as damaged.
const CHUNK_ATTEMPTS: u32 = 3;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot read {path}: {source}")]
    Read { path: PathBuf, source: io::Error },
    #[error("{0} changed during the upload; upload it again")]
    Changed(PathBuf),
    #[error("{0} was not uploaded: {1}")]
    Checksum(PathBuf, Box<checksum_files::Error>),
    /// The node refused the request.
    #[error("{0}")]
    Refused(#[from] Refused),
    /// The connection broke or timed out: a new connection may succeed.
    #[error("the connection was lost: {0}")]
    Broken(String),
    /// Another running node holds an upload of this file.
    #[error("the upload was started on node {node} and must be resumed there")]
    Elsewhere { node: String, address: String },
    #[error("the node sent an unexpected response")]
    Protocol,
}

impl Error {
    /// Whether a new connection may succeed.
    pub fn is_retryable(&self) -> bool {
        match self {
            Self::Broken(_) | Self::Elsewhere { .. } => true,
            Self::Refused(refused) => refused.code.is_retryable(),
            Self::Read { .. } | Self::Changed(_) | Self::Checksum(..) | Self::Protocol => false,
        }
    }
}

impl From<stream::Error> for Error {
    fn from(error: stream::Error) -> Self {
        Self::Broken(error.to_string())
    }
}

impl From<quinn::ConnectionError> for Error {
    fn from(error: quinn::ConnectionError) -> Self {
        Self::Broken(error.to_string())
    }
}

/// Progress of an upload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Event {
    /// The node has opened the upload, and already had `resumed_bytes` of it.
    Opened {
        upload: UploadId,
        video: VideoId,
        resumed_bytes: u64,
        /// Number of nodes that store each chunk before it is acknowledged.
        copies: u8,
    },
    /// The file is being hashed, because the cluster may already have it; nothing is sent yet.
    Hashing { done_bytes: u64 },
    /// A chunk of `bytes` bytes is on the disks of `copies` nodes.
    Stored { bytes: u32, copies: u8 },
    /// Everything was received; the node has verified `done_bytes` of it.
    Verifying { done_bytes: u64 },
}

/// Result of an upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finished {
    pub video: VideoId,
    pub hash: BlobHash,
    /// The video already existed.
    pub was_there: bool,
    /// At least some data was sent.
    pub was_sent: bool,
    /// Where the file is stored, if the node knows that.
    pub storage: Option<Storage>,
}

/// Options for opening an upload.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Begin {
    /// Ignore an earlier upload of a file with the same name, size, and first and last chunk.
    pub is_fresh: bool,
    /// Continue on this node even if another node, which the client cannot reach, holds the upload.
    pub is_here: bool,
}

/// Asks a node for its state and for the addresses of the other nodes.
///
/// # Errors
/// The connection breaks.
pub async fn node_status(
    connection: &Connection,
    size_bytes: u64,
) -> Result<NodeUploadStatus, Error> {
    match ask(
        connection,
        &Request::QueryStatus(QueryStatus { size_bytes }),
    )
    .await?
    {
        Answer::Seen(outlook) => Ok(outlook),
        _ => Err(Error::Protocol),
    }
}

/// Hashes the whole file and asks whether the cluster has it; if so, the node creates the video
/// from the existing original.
///
/// # Errors
/// The file cannot be read; the connection breaks.
pub async fn known(
    connection: &Connection,
    source: &Arc<Source>,
    on_event: impl Fn(Event) + Send + Sync + 'static,
) -> Result<Option<Finished>, Error> {
    // Skip the lookup if there is a token, a project or a sequence. Only an `Open` request can
    // carry them, and quotas depend on them.
    if source.secret.is_some() || source.project.is_some() || source.sequence.is_some() {
        return Ok(None);
    }
    let mut secret = [0; 32];
    connection
        .export_keying_material(&mut secret, PROOF_LABEL, b"")
        .map_err(|_| Error::Protocol)?;
    let shared = Arc::clone(source);
    let (hash, proof) = blocking(move || {
        let hash = shared.whole_hash(&|done_bytes| on_event(Event::Hashing { done_bytes }))?;
        Ok::<_, Error>((hash, shared.prove(&secret, &hash)?))
    })
    .await?;
    let request = Request::Known(Known {
        hash,
        size_bytes: source.size_bytes(),
        filename: source.filename().to_owned(),
        proof,
        location: source.location().cloned(),
        intake: source.intake.clone(),
    });
    match ask(connection, &request).await? {
        Answer::Known {
            video,
            was_there,
            storage,
        } => Ok(Some(Finished {
            storage,
            video,
            hash,
            was_there,
            was_sent: false,
        })),
        Answer::Unknown => Ok(None),
        _ => Err(Error::Protocol),
    }
}

/// Sends one request and reads one answer.
async fn ask(connection: &Connection, request: &Request) -> Result<Answer, Error> {
    let (mut send, mut recv) = connection.open_bi().await?;
    write_frame_at(level(connection), &mut send, request, SILENCE_MAX).await?;
    drop(send.finish());
    match read_frame(&mut recv, ANSWER_MAX, SILENCE_MAX).await? {
        Answer::Refused(refused) => Err(refused.into()),
        answer => Ok(answer),
    }
}

/// Sends the chunks of `source` that the node lacks, and waits until the video exists.
///
/// # Errors
/// See [`Error::is_retryable`] for whether a new connection may help.
pub async fn upload(
    connection: &Connection,
    source: &Arc<Source>,
    begin: Begin,
    on_event: impl Fn(Event) + Send + Sync + 'static,
) -> Result<Finished, Error> {
    let on_event: OnEvent = Arc::new(on_event);
    let opened = Box::pin(open_verified(connection, source, begin, &on_event)).await?;
    let resumed_bytes = (0..opened.have.chunks())
        .filter(|&index| opened.have.contains(index))
        .map(|index| u64::from(source.layout().length(index)))
        .sum();
    on_event(Event::Opened {
        upload: opened.upload,
        video: opened.video,
        resumed_bytes,
        copies: opened.copies,
    });
    if let Some(hash) = opened.finished {
        return Ok(Finished {
            video: opened.video,
            hash,
            was_there: true,
            storage: opened.storage,
            was_sent: false,
        });
    }
    send_missing(connection, source, &opened, &on_event).await?;
    let shared = Arc::clone(source);
    let hash = blocking(move || shared.root()).await?;
    let mut finished = finish(connection, opened.upload, hash, &on_event).await?;

    finished.was_there = finished.video != opened.video && source.detects_duplicates();
    Ok(finished)
}

type OnEvent = Arc<dyn Fn(Event) + Send + Sync>;

/// Opens an upload, and accepts a finished one only if it has the hash of the whole file. A key
/// doesn't cover the middle of a file, so a faulty copy can have the same one.
async fn open_verified(
    connection: &Connection,
    source: &Arc<Source>,
    begin: Begin,
    on_event: &OnEvent,
) -> Result<Opened, Error> {
    let opened = open(connection, source, begin).await?;
    let Some(stored) = opened.finished else {
        return Ok(opened);
    };

    let shared = Arc::clone(source);
    let on_event = Arc::clone(on_event);
    let on_progress = move |done_bytes: u64| on_event(Event::Hashing { done_bytes });
    let hash = blocking(move || shared.whole_hash(&on_progress)).await?;

    let mut location = source.location().cloned();
    match &mut location {
        Some(location) => location.expected = Some(hash),
        None if hash == stored => return Ok(opened),
        None => {}
    }

    let is_fresh = hash != stored;
    let opened = open_at(connection, source, Begin { is_fresh, ..begin }, location).await?;
    if opened.finished.is_some_and(|stored| stored != hash) {
        return Err(Error::Protocol);
    }
    Ok(opened)
}

pub async fn open(connection: &Connection, source: &Source, begin: Begin) -> Result<Opened, Error> {
    open_at(connection, source, begin, source.location().cloned()).await
}

async fn open_at(
    connection: &Connection,
    source: &Source,
    begin: Begin,
    location: Option<CardLocation>,
) -> Result<Opened, Error> {
    let algorithm = source.checksum_algorithm();
    let algorithm = algorithm.filter(|_| level(connection).announces_digests());
    let request = Request::Open(Open {
        key: source.key(),
        filename: source.filename().to_owned(),
        size_bytes: source.size_bytes(),
        secret: source.secret,
        fresh: begin.is_fresh,
        here: begin.is_here,
        first: source.first(),
        location,
        project: source.project,
        sequence: source.sequence,
        intake: source.intake.clone(),
        digest: algorithm.map(|algorithm| algorithm.wire_name().to_owned()),
    });
    match ask(connection, &request).await? {
        Answer::Opened(opened)
            if opened.chunk_size == CHUNK_SIZE
                && opened.have.chunks() == source.layout().chunks() =>
        {
            Ok(opened)
        }
        Answer::Elsewhere { node, address } => Err(Error::Elsewhere { node, address }),
        _ => Err(Error::Protocol),
    }
}

/// Counts as one of [`OPEN_STREAMS`] until it is dropped.
struct OpenStream;

impl OpenStream {
    fn new() -> Self {
        OPEN_STREAMS.fetch_add(1, Ordering::Relaxed);
        Self
    }
}

impl Drop for OpenStream {
    fn drop(&mut self) {
        OPEN_STREAMS.fetch_sub(1, Ordering::Relaxed);
    }
}

async fn send_missing(
    connection: &Connection,
    source: &Arc<Source>,
    opened: &Opened,
    on_event: &OnEvent,
) -> Result<(), Error> {
    let missing = opened.have.missing().collect();
    let shared = Arc::clone(source);
    let missing = blocking(move || shared.in_order(missing)).await;
    let missing: Arc<[u32]> = missing.into();
    let next = Arc::new(AtomicU32::new(0));
    // A checksum needs the chunks in order. Without one, they are read in parallel.
    let in_order = source
        .checksum_algorithm()
        .map(|_| Arc::new(Mutex::new(())));
    let stream = || {
        let in_order = in_order.clone();
        let (connection, source) = (connection.clone(), Arc::clone(source));
        let (missing, next) = (Arc::clone(&missing), Arc::clone(&next));
        let (upload, on_event) = (opened.upload, Arc::clone(on_event));
        let open = OpenStream::new();
        async move {
            let _open = open;
            loop {
                let reading = match &in_order {
                    Some(lock) => Some(lock.lock().await),
                    None => None,
                };
                let turn = next.fetch_add(1, Ordering::Relaxed) as usize;
                let Some(&index) = missing.get(turn) else {
                    return Ok::<(), Error>(());
                };
                let (shared, is_last) = (Arc::clone(&source), turn + 1 == missing.len());
                let (hash, bytes) = blocking(move || shared.chunk_to_send(index, is_last)).await?;
                drop(reading);

                let length = source.layout().length(index);
                let put = Put {
                    upload,
                    index,
                    hash,
                    length,
                };
                source
                    .sent_bytes
                    .fetch_add(u64::from(length), Ordering::Relaxed);
                let copies = send_chunk(&connection, put, turn, bytes).await?;
                on_event(Event::Stored {
                    bytes: length,
                    copies,
                });
            }
        }
    };
    let mut streams: JoinSet<_> = (0..STREAMS.min(missing.len())).map(|_| stream()).collect();
    loop {
        match tokio::time::timeout(window::ADJUST_EVERY, streams.join_next()).await {
            Ok(None) => return Ok(()),
            // Dropping the set at the first error stops the other streams.
            Ok(Some(ended)) => ended.map_err(|error| Error::Broken(error.to_string()))??,
            Err(_) => {
                let target = window::streams_to_send(connection, STREAMS);
                let lacking = target.saturating_sub(OPEN_STREAMS.load(Ordering::Relaxed));
                let unsent = missing
                    .len()
                    .saturating_sub(next.load(Ordering::Relaxed) as usize);
                for _ in 0..lacking.min(unsent) {
                    streams.spawn(stream());
                }
            }
        }
    }
}

/// Waits for `work` as long as the connection keeps sending data. On a slow link, a chunk is queued
/// behind the earlier ones for longer than [`SILENCE_MAX`].
async fn unless_stalled<T>(
    connection: &Connection,
    work: impl Future<Output = T>,
) -> Result<T, Error> {
    let sent = || connection.stats().frame_tx.stream;
    let mut work = std::pin::pin!(work);
    loop {
        let before = sent();
        if let Ok(done) = tokio::time::timeout(SILENCE_MAX, &mut work).await {
            return Ok(done);
        }
        if sent() == before {
            return Err(Error::Broken("the node did not respond in time".to_owned()));
        }
    }
}

/// Sends one chunk, with retries. `turn` is its position in the sending order.
async fn send_chunk(
    connection: &Connection,
    put: Put,
    turn: usize,
    bytes: Bytes,
) -> Result<u8, Error> {
    let mut attempt = 1;
    loop {
        match try_chunk(connection, put, turn, bytes.clone()).await {
            Err(Error::Refused(refused))
                if matches!(refused.code, ErrorCode::ChunkMismatch | ErrorCode::Busy)
                    && attempt < CHUNK_ATTEMPTS =>
            {
                tokio::time::sleep(Duration::from_millis(100) * attempt).await;
                attempt += 1;
            }
            result => return result,
        }
    }
}

async fn try_chunk(
    connection: &Connection,
    put: Put,
    turn: usize,
    mut bytes: Bytes,
) -> Result<u8, Error> {
    let (mut send, mut recv) = connection.open_bi().await?;
    // Give earlier chunks priority, so that playback can start before the whole file has arrived.
    drop(send.set_priority(-i32::try_from(turn).unwrap_or(i32::MAX)));
    let write = async {
        let request = Request::Put(put);
        let header = write_frame_at(level(connection), &mut send, &request, Duration::MAX);
        unless_stalled(connection, header).await??;
        while !bytes.is_empty() {
            let piece = bytes.split_to(PIECE_BYTES.min(bytes.len()));
            match unless_stalled(connection, send.write_chunk(piece)).await? {
                // The node refuses the rest and sends its reason on the other half of the stream.
                Err(quinn::WriteError::Stopped(_)) => return Ok(()),
                Err(error) => return Err(Error::Broken(error.to_string())),
                Ok(()) => {}
            }
        }
        drop(send.finish());
        Ok(())
    };
    write.await?;
    let answer = read_frame(&mut recv, ANSWER_MAX, Duration::MAX);
    match unless_stalled(connection, answer).await?? {
        Answer::Stored { index, copies } if index == put.index => Ok(copies),
        Answer::Refused(refused) => Err(refused.into()),
        _ => Err(Error::Protocol),
    }
}

async fn finish(
    connection: &Connection,
    upload: UploadId,
    hash: BlobHash,
    on_event: &OnEvent,
) -> Result<Finished, Error> {
    let (mut send, mut recv) = connection.open_bi().await?;
    let request = Request::Finish(Finish { upload, hash });
    write_frame_at(level(connection), &mut send, &request, SILENCE_MAX).await?;
    drop(send.finish());
    loop {
        match read_frame(&mut recv, ANSWER_MAX, SILENCE_MAX).await? {
            Answer::Verifying { done_bytes } => on_event(Event::Verifying { done_bytes }),
            Answer::Finished {
                video,
                hash,
                storage,
            } => {
                return Ok(Finished {
                    video,
                    hash,
                    was_there: false,
                    was_sent: true,
                    storage,
                });
            }
            Answer::Refused(refused) => return Err(refused.into()),
            _ => return Err(Error::Protocol),
        }
    }
}
