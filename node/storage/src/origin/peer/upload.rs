//! A multipart upload through a peer. It stays on one node, and fails if that node does.

use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;
use object_store::{MultipartUpload, PutPayload, PutResult, Result, UploadPart};
use protocol::cluster::origin_peer::{End, Operation, Response};
use tokio::sync::{Mutex, OnceCell, OwnedSemaphorePermit};

use super::Forwarded;
use super::client::{PeerStore, put_result};
use super::route::{Connected, Traffic};
use super::transfer::Stream;
use crate::bandwidth::Class;

/// The upload begins on the server only with its first part. Callers create uploads while they hold
/// a slot that running uploads need, so creating one must never wait.
pub(super) struct Upload {
    shared: Arc<Shared>,
    parts: u32,
}

struct Shared {
    store: PeerStore,
    class: Class,
    begin: Operation,
    begun: OnceCell<Begun>,
}

struct Begun {
    id: u64,
    connected: Connected,
    /// The server aborts the upload when this stream is dropped.
    stream: Mutex<Stream>,
    _slot: OwnedSemaphorePermit,
}

impl Upload {
    pub(super) fn new(store: PeerStore, class: Class, begin: Operation) -> Self {
        let shared = Shared {
            store,
            class,
            begin,
            begun: OnceCell::new(),
        };
        Self {
            shared: Arc::new(shared),
            parts: 0,
        }
    }
}

impl Shared {
    async fn begun(&self) -> Result<&Begun, Forwarded> {
        self.begun.get_or_try_init(|| self.begin()).await
    }

    async fn begin(&self) -> Result<Begun, Forwarded> {
        let slot = self.store.upload_slots().acquire_owned().await;
        let (class, begin) = (self.class, self.begin.clone());

        let request = self
            .store
            .request(Traffic::Writes, class, begin, PutPayload::new());
        match request.await? {
            (Response::Begun(id), stream, connected) => Ok(Begun {
                id,
                connected,
                stream: Mutex::new(stream),
                _slot: slot.expect("the semaphore is never closed"),
            }),
            _ => Err(Forwarded::unexpected()),
        }
    }

    async fn send_part(self: Arc<Self>, number: u32, data: PutPayload) -> Result<()> {
        let Begun { id, connected, .. } = self.begun().await?;
        let operation = Operation::Part {
            upload: *id,
            number,
            length: data.content_length() as u64,
        };

        let sent = self
            .store
            .request_on(connected, self.class, operation, data);
        let sent = sent.await.map_err(|error| error.on_node(&connected.name));
        sent.map(drop).map_err(Into::into)
    }
}

impl Begun {
    async fn end(&self, end: End) -> Result<Response, Forwarded> {
        let mut stream = self.stream.lock().await;
        let ended = async {
            stream.write(&end).await?;
            stream.response().await
        };
        let ended = ended.await;
        ended.map_err(|error| error.on_node(&self.connected.name))
    }
}

impl fmt::Debug for Upload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Upload").finish_non_exhaustive()
    }
}

#[async_trait]
impl MultipartUpload for Upload {
    fn put_part(&mut self, data: PutPayload) -> UploadPart {
        let number = self.parts;
        self.parts += 1;
        Box::pin(Arc::clone(&self.shared).send_part(number, data))
    }

    async fn complete(&mut self) -> Result<PutResult> {
        let response = self.shared.begun().await?.end(End::Complete).await?;
        Ok(put_result(response)?)
    }

    async fn abort(&mut self) -> Result<()> {
        if let Some(begun) = self.shared.begun.get() {
            begun.end(End::Abort).await?;
        }
        Ok(())
    }
}
