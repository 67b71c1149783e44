//! One upload in memory: its session, its writer lock, and the task that makes chunks durable.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use node_base::runtime::{blocking, now, spawn};
use node_storage::blob::Store;
use parking_lot::{Mutex, MutexGuard};
use protocol::id::{BlobHash, UploadId, VideoId};
use protocol::upload::{ChunkHash, Layout};
use tokio::sync::{OwnedRwLockReadGuard, RwLock, mpsc, oneshot, watch};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tracing::error;

use super::Error;
use super::buffers::Buffers;
use super::peer::handover;
use super::session::{Meta, Record, Session, Stage};
use super::spool::Folder;

/// Maximum number of commits of one upload that are queued for the disk. Further senders block,
/// which applies backpressure to the network.
const COMMITS_WAITING_MAX: usize = 64;

/// An upload that is open on this node.
#[derive(Debug)]
pub struct ActiveUpload {
    upload: UploadId,
    layout: Layout,
    state: Arc<State>,
    writer_lock: WriterLock,
    /// Chunks that a stream is writing.
    busy: Mutex<BTreeSet<u32>>,
    buffers: Arc<Buffers>,
    commits: mpsc::Sender<Commit>,
    on_chunk: Arc<dyn ChunkListener>,
    /// State of the transfer of chunks from the node that held the upload before.
    pub(super) gathering: watch::Sender<handover::State>,
    /// Locked while the upload is being finished or removed, or its pending item is changed.
    pub(super) finishing: tokio::sync::Mutex<()>,
    /// Held while the parts of a file are joined.
    pub(super) joining: tokio::sync::Mutex<()>,
    /// Chunks written before the last restart. This process did not hash them, so they are read
    /// back and verified before the upload is finished.
    inherited: BTreeSet<u32>,
    /// Bytes of the whole file that have been verified.
    pub(super) verified_bytes: AtomicU64,
    /// It began offline and the catalogue has rejected it since, so it isn't proposed again.
    pub(super) is_rejected: AtomicBool,
}

/// State shared with the commit task.
#[derive(Debug)]
struct State {
    folder: Folder,
    meta: Mutex<Meta>,
    session: Mutex<Session>,
    /// Set after a failed sync. The state on disk is then unknown, so nothing more is acknowledged.
    poisoned: AtomicBool,
}

impl State {
    fn poison(&self, error: &dyn std::fmt::Display) {
        if !self.poisoned.swap(true, Ordering::AcqRel) {
            error!(%error, "upload cannot be written");
        }
    }
}

#[derive(Debug)]
struct Commit {
    record: Record,
    done: oneshot::Sender<Result<(), Error>>,
}

impl ActiveUpload {
    pub(super) fn new(
        meta: Meta,
        session: Session,
        folder: Folder,
        changed: Changed,
        buffers: Arc<Buffers>,
        on_chunk: Arc<dyn ChunkListener>,
    ) -> Arc<Self> {
        let (commits, waiting) = mpsc::channel(COMMITS_WAITING_MAX);
        let upload = meta.upload;
        let layout = meta.layout().expect("the spool holds possible sizes only");
        let inherited = session.chunks().map(|(index, _)| index).collect();
        let state = Arc::new(State {
            folder,
            meta: Mutex::new(meta),
            session: Mutex::new(session),
            poisoned: AtomicBool::new(false),
        });
        let live = Arc::new(Self {
            on_chunk,
            gathering: watch::Sender::default(),
            upload,
            layout,
            state: Arc::clone(&state),
            writer_lock: WriterLock::default(),
            busy: Mutex::default(),
            buffers,
            commits,
            finishing: tokio::sync::Mutex::default(),
            joining: tokio::sync::Mutex::default(),
            inherited,
            verified_bytes: AtomicU64::new(0),
            is_rejected: AtomicBool::new(false),
        });
        spawn(commit_loop(state, waiting, changed));
        live
    }

    pub const fn upload(&self) -> UploadId {
        self.upload
    }

    pub fn video(&self) -> VideoId {
        self.state.meta.lock().video
    }

    pub const fn layout(&self) -> Layout {
        self.layout
    }

    pub fn folder(&self) -> &Folder {
        &self.state.folder
    }

    pub(super) const fn buffers(&self) -> &Arc<Buffers> {
        &self.buffers
    }

    pub fn session(&self) -> MutexGuard<'_, Session> {
        self.state.session.lock()
    }

    pub fn meta(&self) -> Meta {
        self.state.meta.lock().clone()
    }

    /// Stores the stage on disk first, then in memory.
    pub(super) fn set_stage(&self, stage: Stage) -> Result<(), Error> {
        self.change_meta(|meta| meta.stage = stage)
    }

    /// Stores a change on disk first, then in memory.
    pub(super) fn change_meta(&self, change: impl FnOnce(&mut Meta)) -> Result<(), Error> {
        let mut meta = self.state.meta.lock();
        let mut next = meta.clone();
        change(&mut next);
        self.state.folder.write_meta(&next)?;
        *meta = next;
        Ok(())
    }

    /// Length of the whole file, once it is known.
    pub fn length(&self) -> Option<u64> {
        self.state.meta.lock().length()
    }

    /// Whether the upload is local to this node, i.e. not registered in the catalogue.
    pub fn is_private(&self) -> bool {
        let meta = self.state.meta.lock();
        meta.shape.is_private()
    }

    /// Stores the chunk hashes beside the original, so that single chunks can be verified later.
    /// Does blocking disk I/O.
    pub(super) fn keep_chunk_hashes(&self, blobs: &Store, original: &BlobHash) {
        let chunks = self.session().chunks().map(|(_, hash)| hash).collect();
        if let Ok(size_bytes) = blobs.size(original) {
            blobs.keep_chunk_hashes(original, size_bytes, chunks);
        }
    }

    /// Whether every byte has been received.
    pub fn is_whole(&self) -> bool {
        let length = self.length();
        let session = self.session();
        session.missing() == 0 || length == Some(session.offset())
    }

    /// Resets the expiry time.
    pub fn touch(&self) {
        let now = now();
        self.session().touch(now);
        self.state.folder.touch(now);
    }

    /// Waits until `record` and every earlier write are on disk, and for a chunk also until the
    /// configured replicas exist. Returns the number of nodes that have it.
    pub(super) async fn commit(self: &Arc<Self>, record: Record) -> Result<u8, Error> {
        self.submit(record).await?.wait().await
    }

    /// Queues `record` like [`Self::commit`], but returns a handle instead of waiting until it is
    /// on disk.
    pub(super) async fn submit(self: &Arc<Self>, record: Record) -> Result<Pending, Error> {
        let (done, result) = oneshot::channel();
        self.commits
            .send(Commit { record, done })
            .await
            .map_err(|_| Error::Poisoned)?;
        let copy = match record {
            Record::Chunk { index, hash } => Arc::clone(&self.on_chunk).written(self, index, hash),
            _ => None,
        };
        Ok(Pending { result, copy })
    }

    /// Makes the caller the only writer. Cancels the previous writer and waits until it has
    /// stopped.
    pub async fn take_over(&self) -> Result<WriterToken, Error> {
        self.writer_lock.take_over().await
    }

    /// Starts one write operation; refused once a newer writer has taken over.
    pub async fn enter(&self, ticket: &WriterToken) -> Result<OwnedRwLockReadGuard<()>, Error> {
        self.writer_lock.enter(ticket).await
    }

    /// Starts one short write operation alongside the current writer, without replacing it.
    pub(super) async fn enter_beside(&self) -> Result<OwnedRwLockReadGuard<()>, Error> {
        self.writer_lock.enter_beside().await
    }

    /// Waits until no chunks are being fetched from another node.
    pub(super) async fn gathered(&self) {
        let mut gathering = self.gathering.subscribe();
        // `self` owns the sender, so the channel cannot be closed.
        drop(gathering.wait_for(|state| !state.is_running).await);
    }

    /// Reserves chunk `index` for one stream.
    pub(super) fn claim(self: &Arc<Self>, index: u32) -> Result<Claim, Error> {
        let mut busy = self.busy.lock();
        if !busy.insert(index) {
            return Err(Error::Busy { index });
        }
        Ok(Claim {
            live: Arc::clone(self),
            index,
        })
    }

    /// Closes the files of an upload that is idle. Does blocking disk I/O.
    pub(super) fn close_idle(&self) {
        if let Err(error) = self.state.folder.close_idle() {
            self.state.poison(&error);
        }
    }

    /// Stops all writers permanently.
    pub(super) async fn close(&self) {
        self.writer_lock.close().await;
    }

    /// Verifies the chunks written before the last restart against their recorded hashes, and
    /// returns the damaged ones. Does blocking disk I/O.
    ///
    /// Chunks that this process hashed, wrote and synced are not read again: the bytes would come
    /// from the page cache and say nothing about the disk. The blob scrubber reads the whole file
    /// from disk soon afterwards.
    pub(super) fn verify(&self) -> Result<Vec<u32>, Error> {
        let chunks: Vec<(u32, ChunkHash)> = self
            .session()
            .chunks()
            .filter(|(index, _)| self.inherited.contains(index))
            .collect();
        self.verified_bytes.store(0, Ordering::Relaxed);
        let check = |half: &[(u32, ChunkHash)]| -> Result<Vec<u32>, Error> {
            let mut lost = Vec::new();
            for &(index, hash) in half {
                if !self.state.folder.verify(index, hash)? {
                    lost.push(index);
                }
                self.verified_bytes
                    .fetch_add(u64::from(self.layout.length(index)), Ordering::Relaxed);
            }
            Ok(lost)
        };
        // Verify on two threads: one cannot keep up with a fast disk, and more would starve the
        // node's other work.
        let (left, right) = chunks.split_at(chunks.len() / 2);
        std::thread::scope(|scope| {
            let other = scope.spawn(|| check(right));
            let mut lost = check(left)?;
            lost.extend(other.join().expect("verifying does not panic")?);
            Ok(lost)
        })
    }
}

/// Receives a notification for every chunk that is written and about to be synced.
pub(super) trait ChunkListener: std::fmt::Debug + Send + Sync {
    /// The chunk is acknowledged only after the returned task has ended. The task resolves to
    /// whether a second node has the chunk.
    fn written(
        self: Arc<Self>,
        live: &Arc<ActiveUpload>,
        index: u32,
        hash: ChunkHash,
    ) -> Option<JoinHandle<bool>>;
}

/// Callback after every commit, with the number of bytes received so far.
pub(super) type Changed = Box<dyn Fn(u64) + Send + Sync>;

/// A commit that is not finished yet.
#[derive(Debug)]
pub(super) struct Pending {
    result: oneshot::Receiver<Result<(), Error>>,
    /// Resolves to whether a second node has the chunk.
    copy: Option<JoinHandle<bool>>,
}

impl Pending {
    /// Returns the number of nodes that have the chunk.
    pub(super) async fn wait(self) -> Result<u8, Error> {
        self.result.await.unwrap_or(Err(Error::Poisoned))?;
        match self.copy {
            Some(copy) => Ok(1 + u8::from(copy.await.unwrap_or(false))),
            None => Ok(1),
        }
    }
}

/// Group commit: takes all queued commits, syncs once, and acknowledges all of them.
async fn commit_loop(state: Arc<State>, mut waiting: mpsc::Receiver<Commit>, changed: Changed) {
    let mut batch = Vec::new();
    while waiting.recv_many(&mut batch, COMMITS_WAITING_MAX).await > 0 {
        let records: Vec<Record> = batch.iter().map(|commit| commit.record).collect();
        let shared = Arc::clone(&state);
        let result = if state.poisoned.load(Ordering::Acquire) {
            Err(Error::Poisoned)
        } else {
            blocking(move || shared.folder.commit(&records))
                .await
                .map_err(Error::from)
        };
        match result {
            Ok(()) => {
                let received_bytes = {
                    let mut session = state.session.lock();
                    session.touch(now());
                    for commit in &batch {
                        session.apply(commit.record);
                    }
                    session.received_bytes()
                };
                changed(received_bytes);
                for commit in batch.drain(..) {
                    // The sender may have disconnected; its chunk is still recorded.
                    drop(commit.done.send(Ok(())));
                }
            }
            // Nothing was recorded, so the client can send these chunks again.
            Err(error) if error.is_disk_full() => {
                error!(%error, "upload cannot be written");
                for commit in batch.drain(..) {
                    drop(commit.done.send(Err(Error::DiskFull)));
                }
            }
            Err(error) => {
                state.poison(&error);
                for commit in batch.drain(..) {
                    drop(commit.done.send(Err(Error::Poisoned)));
                }
            }
        }
    }
}

/// Reservation of one chunk for one stream; released when dropped.
#[derive(Debug)]
pub(super) struct Claim {
    live: Arc<ActiveUpload>,
    index: u32,
}

impl Drop for Claim {
    fn drop(&mut self) {
        let mut busy = self.live.busy.lock();
        busy.remove(&self.index);
    }
}

/// Token of the current writer, valid until a newer writer takes over.
#[derive(Debug, Clone)]
pub struct WriterToken {
    number: u64,
    superseded: CancellationToken,
}

impl WriterToken {
    /// Whether a newer writer has taken over.
    pub fn is_superseded(&self) -> bool {
        self.superseded.is_cancelled()
    }

    /// Returns when a newer writer takes over.
    pub async fn superseded(&self) {
        self.superseded.cancelled().await;
    }
}

/// Lock for one writer at a time; a newer writer supersedes the current one immediately.
#[derive(Debug, Default)]
struct WriterLock {
    holder: Mutex<Holder>,
    /// Write operations hold the read half; `take_over` and `close` wait for all of them by taking
    /// the write half.
    ops: Arc<RwLock<()>>,
}

#[derive(Debug, Default)]
struct Holder {
    number: u64,
    superseded: CancellationToken,
    closed: bool,
}

impl WriterLock {
    async fn take_over(&self) -> Result<WriterToken, Error> {
        let ticket = {
            let mut holder = self.holder.lock();
            if holder.closed {
                return Err(Error::Superseded);
            }
            holder.superseded.cancel();
            holder.number += 1;
            holder.superseded = CancellationToken::new();
            WriterToken {
                number: holder.number,
                superseded: holder.superseded.clone(),
            }
        };
        drop(self.ops.write().await);
        self.check(&ticket)?;
        Ok(ticket)
    }

    async fn enter(&self, ticket: &WriterToken) -> Result<OwnedRwLockReadGuard<()>, Error> {
        let guard = Arc::clone(&self.ops).read_owned().await;
        self.check(ticket)?;
        Ok(guard)
    }

    async fn enter_beside(&self) -> Result<OwnedRwLockReadGuard<()>, Error> {
        let guard = Arc::clone(&self.ops).read_owned().await;
        if self.holder.lock().closed {
            return Err(Error::Superseded);
        }
        Ok(guard)
    }

    async fn close(&self) {
        {
            let mut holder = self.holder.lock();
            holder.closed = true;
            holder.number += 1;
            holder.superseded.cancel();
        }
        drop(self.ops.write().await);
    }

    fn check(&self, ticket: &WriterToken) -> Result<(), Error> {
        let holder = self.holder.lock();
        if holder.number == ticket.number {
            Ok(())
        } else {
            Err(Error::Superseded)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_new_writer_waits_for_operations_of_the_old_one() {
        let writer_lock = Arc::new(WriterLock::default());
        let old = writer_lock.take_over().await.unwrap();
        let op = writer_lock.enter(&old).await.unwrap();
        let newer = spawn({
            let writer_lock = Arc::clone(&writer_lock);
            async move { writer_lock.take_over().await }
        });
        old.superseded().await;
        assert!(
            !newer.is_finished(),
            "the old writer has an operation under way"
        );
        drop(op);
        let new = newer.await.unwrap().unwrap();
        assert!(matches!(
            writer_lock.enter(&old).await,
            Err(Error::Superseded)
        ));
        drop(writer_lock.enter(&new).await.unwrap());
    }

    #[tokio::test]
    async fn a_closed_lock_refuses_all_writers() {
        let writer_lock = WriterLock::default();
        let ticket = writer_lock.take_over().await.unwrap();
        writer_lock.close().await;
        ticket.superseded().await;
        assert!(writer_lock.enter(&ticket).await.is_err());
        assert!(writer_lock.take_over().await.is_err());
    }
}
