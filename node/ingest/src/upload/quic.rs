//! Server side of the upload protocol over QUIC.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{Stream, TryStreamExt};
use media::checksum::Algorithm;
use node_base::runtime::spawn;
use parking_lot::Mutex;
use protocol::error_code::ErrorCode;
use protocol::id::UploadId;
use protocol::upload::{
    Answer, CHUNK_SIZE, Finish, Known, Open, Opened, PROOF_LABEL, Put, REQUEST_MAX, Refused,
    Request, batch,
};
use quinn::{Connection, RecvStream, SendStream, VarInt};
use tokio_util::sync::CancellationToken;
use tokio_util::task::{AbortOnDropHandle, TaskTracker};
use tracing::{debug, warn};

use super::active_upload::{ActiveUpload, WriterToken};
use super::begin::Begin;
use super::registry::Handle;
use super::{Error, digest, writer};
use transport::stream::{self, read_frame, write_frame_at};
use transport::{Handler, level};

/// Timeout for a client to send its request, and to read the response.
const FRAME_DEADLINE: Duration = Duration::from_secs(30);

/// Interval of progress messages while a file is verified.
const VERIFYING_EVERY: Duration = Duration::from_millis(500);
/// How long a complete upload waits for its digest, which is far behind after a reconnection.
const DIGEST_WAIT: Duration = Duration::from_secs(10);

/// Maximum number of open uploads per connection; a client sends a few files in parallel.
const UPLOADS_MAX: usize = 64;

/// Maximum number of lookups by hash per connection.
const KNOWN_MAX: u32 = 10_000;

/// Number of stream slices read at once; each holds the data of one packet.
const PIECES_AT_ONCE: usize = 64;

/// Accepts upload connections.
#[derive(Debug, Clone)]
pub struct Server {
    handle: Handle,
}

impl Server {
    pub const fn new(handle: Handle) -> Self {
        Self { handle }
    }
}

impl Handler for Server {
    fn accept(&self, connection: Connection, shutdown: CancellationToken) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let peer = Arc::new(Peer {
                handle: self.handle.clone(),
                connection: connection.clone(),
                uploads: Mutex::default(),
                digests: Mutex::default(),
                known: AtomicU32::new(0),
            });
            let streams = TaskTracker::new();
            loop {
                let stream = tokio::select! {
                    () = shutdown.cancelled() => break,
                    stream = connection.accept_bi() => stream,
                };
                match stream {
                    Ok((send, recv)) => {
                        let (peer, shutdown) = (Arc::clone(&peer), shutdown.clone());
                        streams.spawn(async move {
                            tokio::select! {
                                () = shutdown.cancelled() => {}
                                () = peer.serve(send, recv) => {}
                            }
                        });
                    }
                    Err(error) => {
                        debug!(remote = %connection.remote_address(), %error, "client disconnected");
                        break;
                    }
                }
            }
            streams.close();
            streams.wait().await;
            let code = ErrorCode::ShuttingDown.number();
            connection.close(VarInt::from_u32(code.into()), b"the node is stopping");
        })
    }
}

/// One client connection.
#[derive(Debug)]
struct Peer {
    handle: Handle,
    connection: Connection,
    /// Uploads that this connection has opened, with their write tokens.
    uploads: Mutex<BTreeMap<UploadId, (Arc<ActiveUpload>, WriterToken)>>,
    /// The tasks that hash these uploads for their checksum files.
    digests: Mutex<BTreeMap<UploadId, AbortOnDropHandle<Option<()>>>>,
    /// Number of files looked up by hash.
    known: AtomicU32,
}

impl Peer {
    async fn serve(&self, mut send: SendStream, mut recv: RecvStream) {
        let request = read_frame(&mut recv, REQUEST_MAX, Duration::MAX);
        let answer = match self.patiently(request).await {
            Ok(Request::Open(open)) => self.open(open).await,
            Ok(Request::Put(put)) => self.put(put, &mut recv).await,
            Ok(Request::Finish(finish)) => self.finish(finish, &mut send).await,
            Ok(Request::QueryStatus(query)) => {
                self.handle.outlook(query.size_bytes).map(Answer::Seen)
            }
            Ok(Request::Known(known)) => self.known(&known).await,
            Ok(Request::Batch(sender)) => self.batch(sender, &mut send, &mut recv).await,
            Ok(Request::Empty(empty)) => {
                let owner = empty.secret.map(|secret| self.handle.token_of(&secret));

                match self.handle.caller(owner, empty.project) {
                    Ok(caller) => {
                        let filed = self.handle.file_empty(caller, &empty.location, owner);
                        filed.await.map(|()| Answer::Filed)
                    }
                    Err(error) => Err(error),
                }
            }
            Err(error) => Err(error.into()),
        };
        let answer = answer.unwrap_or_else(|error| match error {
            Error::Elsewhere { node, address } => Answer::Elsewhere { node, address },
            error => {
                if matches!(error.code(), ErrorCode::NoSpace | ErrorCode::Storage) {
                    warn!(%error, "upload failed");
                } else {
                    debug!(%error, "client request rejected");
                }
                Answer::Refused(Refused::from(&error))
            }
        });
        // Tell the client to stop sending: the rest of the request is not needed.
        drop(recv.stop(VarInt::from_u32(0)));
        if write_frame_at(level(&self.connection), &mut send, &answer, FRAME_DEADLINE)
            .await
            .is_ok()
        {
            drop(send.finish());
        }
    }

    /// Waits for a read as long as the connection receives data. On a slow link, a request is queued
    /// behind the chunks of other streams.
    async fn patiently<T>(
        &self,
        read: impl Future<Output = Result<T, stream::Error>>,
    ) -> Result<T, stream::Error> {
        let received = || self.connection.stats().frame_rx.stream;
        let mut request = std::pin::pin!(read);
        loop {
            let before = received();
            match tokio::time::timeout(FRAME_DEADLINE, &mut request).await {
                Ok(request) => return request,
                Err(_) if received() == before => return Err(stream::Error::Deadline),
                Err(_) => {}
            }
        }
    }

    async fn open(&self, open: Open) -> Result<Answer, Error> {
        let owner = open.secret.map(|secret| self.handle.token_of(&secret));
        let caller = self.handle.caller(owner, open.project)?;
        let opened = self.handle.begin_for(
            caller,
            Begin {
                key: Some(open.key),
                filename: &open.filename,
                size_bytes: open.size_bytes,
                is_fresh: open.fresh,
                is_here: open.here,
                first: open.first,
                owner,
                location: open.location,
                sequence: open.sequence,
                intake: open.intake,
                ..Begin::default()
            },
            true,
        );
        let opened = opened.await?;
        let live = opened.live;
        if let Some(ticket) = opened.ticket {
            let mut uploads = self.uploads.lock();
            if uploads.len() >= UPLOADS_MAX && !uploads.contains_key(&live.upload()) {
                return Err(Error::Invalid(format!(
                    "a connection can have at most {UPLOADS_MAX} open uploads"
                )));
            }
            uploads.insert(live.upload(), (Arc::clone(&live), ticket));
            drop(uploads);

            if let Some(algorithm) = open.digest.as_deref().and_then(Algorithm::from_wire_name) {
                let task = digest::follow(self.handle.clone(), Arc::clone(&live), algorithm);
                let task = AbortOnDropHandle::new(spawn(task));
                self.digests.lock().insert(live.upload(), task);
            }
        }
        let have = live.session().map();
        Ok(Answer::Opened(Opened {
            upload: live.upload(),
            video: live.video(),
            chunk_size: CHUNK_SIZE,
            have,
            finished: opened.finished,
            expires_at: opened.expires_at,
            copies: self.handle.expected_copies(&live),
            storage: opened
                .finished
                .and_then(|_| self.handle.storage(live.video())),
        }))
    }

    async fn put(&self, put: Put, recv: &mut RecvStream) -> Result<Answer, Error> {
        let (live, ticket) = self.opened(put.upload)?;
        if put.length == 0 || put.length != live.layout().length(put.index) {
            return Err(Error::Invalid(format!(
                "wrong length for chunk {}: got {} bytes",
                put.index, put.length
            )));
        }
        let bytes = pieces(recv);
        let copies = writer::put(&live, &ticket, put.index, put.hash, bytes).await?;
        let index = put.index;
        Ok(Answer::Stored { index, copies })
    }

    async fn batch(
        &self,
        sender: batch::Sender,
        send: &mut SendStream,
        recv: &mut RecvStream,
    ) -> Result<Answer, Error> {
        let owner = sender.secret.map(|secret| self.handle.token_of(&secret));
        let caller = self.handle.caller(owner, sender.project)?;
        self.handle.check_quota(owner, 0)?;
        let list = read_frame(recv, batch::LIST_BYTES_MAX, Duration::MAX);
        let files = self.patiently(list).await?;
        let batch = self.handle.begin_batch(caller, owner, files).await?;
        let wanted = Answer::Wanted(batch.wanted());
        write_frame_at(level(&self.connection), send, &wanted, FRAME_DEADLINE).await?;
        let mut contents = vec![0; batch.wanted_bytes()];
        let read = stream::read_exact(recv, &mut contents);
        self.patiently(read).await?;
        // It must not stop halfway if the client disconnects.
        let finished = spawn(self.handle.clone().finish_batch(batch, contents));
        let outcomes = finished.await.unwrap_or(Err(Error::ShuttingDown))?;
        Ok(Answer::Batched(outcomes))
    }

    async fn known(&self, known: &Known) -> Result<Answer, Error> {
        // Limit the lookups per connection, because each one reads parts of an original that may be
        // on another node.
        let count = self.known.fetch_add(1, Ordering::Relaxed);
        if count >= KNOWN_MAX {
            return Err(Error::Invalid(format!(
                "a connection can look up at most {KNOWN_MAX} files"
            )));
        }
        let mut secret = [0; 32];
        self.connection
            .export_keying_material(&mut secret, PROOF_LABEL, b"")
            .map_err(|_| Error::Invalid("cannot derive a secret from the connection".to_owned()))?;
        let found = self.handle.known(known, &secret).await?;
        Ok(
            found.map_or(Answer::Unknown, |(video, was_there)| Answer::Known {
                video,
                was_there,
                storage: self.handle.storage(video),
            }),
        )
    }

    async fn finish(&self, finish: Finish, send: &mut SendStream) -> Result<Answer, Error> {
        let (live, _) = self.opened(finish.upload)?;
        let digest = self.digests.lock().remove(&finish.upload);
        let end = async {
            if let Some(digest) = digest.filter(|_| live.session().missing() == 0) {
                drop(tokio::time::timeout(DIGEST_WAIT, digest).await);
            }
            self.handle.finish(&live, Some(finish.hash)).await
        };
        let mut end = std::pin::pin!(end);
        let hash = loop {
            if let Ok(result) = tokio::time::timeout(VERIFYING_EVERY, &mut end).await {
                break result?;
            }
            let done_bytes = live.verified_bytes.load(Ordering::Relaxed);
            let answer = Answer::Verifying { done_bytes };
            write_frame_at(level(&self.connection), send, &answer, FRAME_DEADLINE)
                .await
                .map_err(|error| Error::Gone(error.to_string()))?;
        };
        let video = live.video();
        self.handle.wait_for_copies(video).await;
        let storage = self.handle.storage(video);
        let mut uploads = self.uploads.lock();
        uploads.remove(&finish.upload);
        Ok(Answer::Finished {
            video,
            hash,
            storage,
        })
    }

    fn opened(&self, upload: UploadId) -> Result<(Arc<ActiveUpload>, WriterToken), Error> {
        let uploads = self.uploads.lock();
        let found = uploads.get(&upload).ok_or(Error::NotFound(upload))?;
        Ok((Arc::clone(&found.0), found.1.clone()))
    }
}

/// The data of a stream, in order.
///
/// Takes many packets at a time: every read locks the connection and blocks the task that receives
/// packets.
pub(super) fn pieces(recv: &mut RecvStream) -> impl Stream<Item = Result<Bytes, quinn::ReadError>> {
    let batches = futures::stream::unfold(recv, |recv| async {
        let mut pieces = [const { Bytes::new() }; PIECES_AT_ONCE];
        match recv.read_chunks(&mut pieces).await {
            Ok(Some(count)) => {
                let come = pieces.into_iter().take(count).map(Ok);
                Some((Ok(futures::stream::iter(come)), recv))
            }
            Ok(None) => None,
            Err(error) => Some((Err(error), recv)),
        }
    });
    batches.try_flatten()
}
