//! Serves this node's origin to nodes that have no access of their own.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use catalog::cluster::node::Role;
use coordinator::raft;
use futures::future::BoxFuture;
use futures::stream::{StreamExt as _, TryStreamExt as _};
use media::hls::names;
use node_base::runtime::blocking;
use object_store::{
    Attribute, Attributes, GetOptions, MultipartUpload, ObjectMeta, PutMode, PutResult,
    UpdateVersion,
};
use parking_lot::Mutex;
use protocol::cluster::origin_peer::{
    Condition, End, FailureKind, Headers, Object, Operation, READ_BYTES, Request, Response, Version,
};
use protocol::id::{BlobHash, ClusterId, NodeId};
use quinn::Connection;
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tracing::debug;
use transport::{Admit, Handler};

use super::share::{Pool, Share};
use super::transfer::{Stream, TIMEOUT, interrupted};
use super::{Access, Forwarded, is_allowed};
use crate::bandwidth::{Class, Link};
use crate::origin::upload::ObjectBytes;
use crate::origin::{self, Change, Error, Origin, Scope};

/// The memory for objects that are being received. It is also the size of the largest one, as of
/// `origin.part_size`.
const WRITE_MEMORY_BYTES: u32 = 256 << 20;

/// Multipart uploads at once, and the parts of one that can be in memory. A client sends at most
/// four at once.
const UPLOADS_AT_ONCE: u32 = 16;
const PARTS_AT_ONCE: usize = 5;

/// The largest part. The parts of an object grow with its size, and reach this at 9 TB.
const PART_BYTES_MAX: u64 = 1 << 30;

/// Objects in one page of a listing.
const PAGE_OBJECTS: usize = 500;

/// The handler of the `ORIGIN` protocol.
pub struct Server {
    shared: Arc<Shared>,
    link: Link,
    admit: Admit,
}

struct Shared {
    origin: origin::Handle,
    catalog: raft::Handle,
    cluster: ClusterId,
    write_memory: Pool,
    upload_slots: Pool,
}

/// One connection.
struct Session {
    shared: Arc<Shared>,
    node: NodeId,
    write_memory: Share,
    upload_slots: Share,
    /// The multipart uploads in progress, by the ID of their stream.
    uploads: Mutex<BTreeMap<u64, Arc<OpenUpload>>>,
}

struct OpenUpload {
    key: String,
    upload: tokio::sync::Mutex<Box<dyn MultipartUpload>>,
    /// The number of the part that the store gets next. Parts can arrive in any order.
    next_part: watch::Sender<u32>,
    part_slots: Semaphore,
    content: Option<ContentCheck>,
}

/// Verifies that a worker's file has the hash in its name. A worker with one result could otherwise
/// replace all the published segments of that generation.
struct ContentCheck {
    digits: String,
    hasher: Arc<Mutex<blake3::Hasher>>,
}

impl ContentCheck {
    async fn add(&self, bytes: &Bytes) {
        let (hasher, bytes) = (Arc::clone(&self.hasher), bytes.clone());
        blocking(move || {
            hasher.lock().update(&bytes);
        })
        .await;
    }

    fn finish(&self) -> Result<(), Forwarded> {
        let hash = BlobHash::from(self.hasher.lock().finalize());
        if hash.short() != self.digits {
            return Err(refused("the file doesn't have the hash in its name"));
        }
        Ok(())
    }
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").finish_non_exhaustive()
    }
}

impl Server {
    pub fn new(
        origin: origin::Handle,
        catalog: raft::Handle,
        cluster: ClusterId,
        link: Link,
        admit: Admit,
    ) -> Self {
        let shared = Shared {
            origin,
            catalog,
            cluster,
            write_memory: Pool::new(WRITE_MEMORY_BYTES),
            upload_slots: Pool::new(UPLOADS_AT_ONCE),
        };
        Self {
            shared: Arc::new(shared),
            link,
            admit,
        }
    }

    async fn serve(&self, connection: Connection) {
        let Some(node) = (self.admit)(&connection) else {
            return;
        };
        let meter = self.link.meter(node, &connection);
        let session = Arc::new(Session {
            shared: Arc::clone(&self.shared),
            node,
            write_memory: self.shared.write_memory.share(),
            upload_slots: self.shared.upload_slots.share(),
            uploads: Mutex::default(),
        });

        // Tasks, so that requests use several cores. The transport limits their number.
        let mut requests = JoinSet::new();
        while let Ok(streams) = connection.accept_bi().await {
            let stream = Stream::new(&connection, streams, Some(meter.clone()));
            requests.spawn(Box::pin(Arc::clone(&session).answer(stream)));
            while requests.try_join_next().is_some() {}
        }
        // Unfinished uploads are aborted by their own tasks.
        requests.join_all().await;
    }
}

impl Handler for Server {
    fn accept(&self, connection: Connection, shutdown: CancellationToken) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            shutdown.run_until_cancelled(self.serve(connection)).await;
        })
    }
}

impl Session {
    async fn answer(self: Arc<Self>, mut stream: Stream) {
        let answered = async {
            let request = stream.read().await?;
            self.run(request, &mut stream).await
        };

        let Err(Forwarded(mut failure)) = answered.await else {
            return;
        };
        // Another node may be able to do what this one can't, for example with a read-only mount.
        if failure.kind == FailureKind::Other && self.is_origin_broken().await {
            failure.kind = FailureKind::Unavailable;
        }

        if let Err(error) = stream.write(&Response::Failed(failure)).await {
            debug!(node = %self.node, %error, "cannot answer a request for the origin");
        }
    }

    /// Whether this node can't write to its origin at all. A test write finds that out before the
    /// next periodic check does.
    async fn is_origin_broken(&self) -> bool {
        let origin = self.shared.origin.current();
        let me = self.shared.catalog.node();
        origin.publish_problem().is_some() || origin.probe_write(me).await.is_err()
    }

    async fn run(&self, request: Request, stream: &mut Stream) -> Result<(), Forwarded> {
        let Request {
            version,
            class,
            operation,
        } = request;
        let origin = &self.origin(version, class)?;
        self.authorise(&operation).await?;

        let response = match operation {
            Operation::Read {
                key,
                offset,
                length,
            } => {
                let (object, bytes) = read(origin, &key, offset, length.min(READ_BYTES)).await?;
                let length = bytes.len() as u64;
                stream.write(&Response::Read { object, length }).await?;
                return stream.write_body(class, [bytes]).await;
            }
            Operation::Write {
                key,
                headers,
                condition,
                length,
            } => {
                let bytes = u32::try_from(length).ok();
                let bytes = bytes.filter(|bytes| *bytes <= WRITE_MEMORY_BYTES);
                let bytes =
                    bytes.ok_or_else(|| refused("the object is too large for one write"))?;
                let _memory = self.write_memory.acquire(bytes).await;

                let body = stream.read_body(Some(class), length).await?;
                if let Some(content) = self.content_check(&key) {
                    content.add(&body).await;
                    content.finish()?;
                }
                write(origin, &key, body, headers, condition).await?
            }
            Operation::Upload {
                key,
                headers,
                size_bytes,
            } => {
                self.upload(origin, key, headers, size_bytes, stream)
                    .await?
            }
            Operation::Part {
                upload,
                number,
                length,
            } => {
                // A part whose predecessor never arrives would otherwise wait without end.
                let abandoned = stream.abandoned();
                tokio::select! {
                    written = self.part(origin, upload, number, length, stream) => written?,
                    () = abandoned => return Ok(()),
                }
            }
            Operation::Delete(keys) => {
                // The client has checked that no other cluster refers to these objects.
                origin.with_scope(Scope::OwnFiles).delete_all(keys).await?;
                Response::Done
            }
            Operation::List(prefix) => list(origin, &prefix, stream).await?,
            Operation::Copy { from, to } => {
                if !origin.copy_in_store(&from, &to).await? {
                    return Err(refused("the store can't copy the object"));
                }
                Response::Done
            }
        };
        stream.write(&response).await
    }

    /// This node's origin, if it can stand for the one that the client means.
    fn origin(&self, version: u32, class: Class) -> Result<Origin, Forwarded> {
        let origin = self.shared.origin.current();
        if origin.version() != version {
            return Err(Forwarded::unavailable("the origin has just moved"));
        }
        if origin.is_forwarded() {
            return Err(Forwarded::unavailable(
                "it doesn't serve the origin; use the same [origin] on all nodes",
            ));
        }

        // Reads are checked too, because objects would seem to be missing from an unmounted folder.
        origin.admit(Change::Write)?;
        Ok(match class {
            Class::Viewer => origin.urgent(),
            class => origin.as_class(class),
        })
    }

    async fn authorise(&self, operation: &Operation) -> Result<(), Forwarded> {
        let access = match operation {
            Operation::Read { key, .. } => Access::Read(key),
            Operation::Write { key, .. } | Operation::Upload { key, .. } => Access::Write(key),
            // Only this connection knows its uploads.
            Operation::Part { .. } => return Ok(()),
            Operation::Delete(_) | Operation::List(_) | Operation::Copy { .. } => Access::Manage,
        };
        let Shared {
            catalog, cluster, ..
        } = &*self.shared;
        let has_access = || catalog.read(|all| is_allowed(all, *cluster, self.node, access));

        // This replica may not have the client's job yet.
        if has_access() || (catalog.linearize().await.is_ok() && has_access()) {
            return Ok(());
        }
        Err(refused("a worker can use only the files of its own jobs"))
    }

    fn content_check(&self, key: &str) -> Option<ContentCheck> {
        let catalog = &self.shared.catalog;
        let role = catalog.read(|all| all.node(self.node).map(|node| node.role));
        let digits = names::hash_in(key).filter(|_| role.is_none_or(|it| it == Role::Worker))?;
        Some(ContentCheck {
            digits: digits.to_owned(),
            hasher: Arc::default(),
        })
    }

    /// Runs a multipart upload until the client ends it.
    async fn upload(
        &self,
        origin: &Origin,
        key: String,
        headers: Headers,
        size_bytes: u64,
        stream: &mut Stream,
    ) -> Result<Response, Forwarded> {
        let _slot = self.upload_slots.acquire(1).await;
        let path = origin.path(&key)?;
        let options = ObjectBytes::options(size_bytes, attributes(origin, headers));
        let begun = origin.write_request(Change::Write, "start the upload of", &key, || {
            origin.inner.store.put_multipart_opts(&path, options)
        });
        let open = Arc::new(OpenUpload {
            upload: tokio::sync::Mutex::new(begun.await?),
            next_part: watch::Sender::new(0),
            part_slots: Semaphore::new(PARTS_AT_ONCE),
            content: self.content_check(&key),
            key,
        });

        let id = stream.id();
        self.uploads.lock().insert(id, Arc::clone(&open));
        let end = async {
            stream.write(&Response::Begun(id)).await?;
            // A large file can take days, so only the time between its parts is limited.
            tokio::select! {
                end = stream.read_within::<End>(Duration::MAX) => end,
                () = stalled(open.next_part.subscribe()) => Err(interrupted("no part has arrived")),
            }
        };
        let end = end.await;
        self.uploads.lock().remove(&id);

        let mut upload = open.upload.lock().await;
        let ended = match end {
            Ok(End::Complete)
                if let Some(Err(error)) = open.content.as_ref().map(ContentCheck::finish) =>
            {
                Err(error)
            }
            Ok(End::Complete) => {
                let completion = upload.complete();
                let complete = move || completion;
                let action = "complete the upload of";
                let completed = origin.write_request(Change::Write, action, &open.key, complete);
                match completed.await {
                    Ok(result) => return Ok(written(result)),
                    Err(error) => Err(error.into()),
                }
            }
            Ok(End::Abort) => Ok(Response::Done),
            Err(error) => Err(error),
        };
        if let Err(error) = upload.abort().await {
            debug!(key = open.key, %error, "cannot abort an upload; the sweep removes it");
        }
        ended
    }

    async fn part(
        &self,
        origin: &Origin,
        upload: u64,
        number: u32,
        length: u64,
        stream: &mut Stream,
    ) -> Result<Response, Forwarded> {
        let open = self.uploads.lock().get(&upload).cloned();
        let open = open.ok_or_else(|| refused("the upload has ended"))?;
        let slot = open.part_slots.try_acquire().ok();
        let _slot = slot
            .filter(|_| length <= PART_BYTES_MAX)
            .ok_or_else(|| refused("the upload has too many or too large parts"))?;
        let body = stream.read_body(Some(origin.write_class()), length).await?;

        let mut next_part = open.next_part.subscribe();
        drop(next_part.wait_for(|next| *next == number).await);
        origin.acquire_write(body.len()).await;
        // Hold the lock while hashing, so that the store gets exactly the hashed parts.
        let mut upload = open.upload.lock().await;
        if let Some(content) = &open.content {
            content.add(&body).await;
        }
        let part = upload.put_part(body.into());
        drop(upload);
        open.next_part.send_replace(number.saturating_add(1));

        part.await
            .map_err(Error::of("write a part of", &open.key))?;
        Ok(Response::Done)
    }
}

/// Finishes when no part of an upload has arrived within [`TIMEOUT`].
pub(super) async fn stalled(mut next_part: watch::Receiver<u32>) {
    while let Ok(Ok(())) = tokio::time::timeout(TIMEOUT, next_part.changed()).await {}
}

async fn read(
    origin: &Origin,
    key: &str,
    offset: u64,
    length: u64,
) -> Result<(Object, Bytes), Error> {
    let path = origin.path(key)?;
    let get = async |length: u64| {
        let options = GetOptions {
            head: length == 0,
            range: (length > 0).then(|| (offset..offset.saturating_add(length)).into()),
            ..GetOptions::default()
        };
        let request = origin.read_request("read", key, || async {
            let found = origin.inner.store.get_opts(&path, options).await?;
            let object = object(key, found.meta.clone());
            if length == 0 {
                return Ok((object, Bytes::new()));
            }
            let body = found.into_stream();
            let body = origin.inner.link.pace(origin.read_class(), body);
            Ok((object, object_store::collect_bytes(body, None).await?))
        });
        request.await
    };

    match get(length).await {
        // Stores refuse every range of an empty object.
        Err(error) if offset == 0 && length > 0 && !error.is_not_found() && !error.is_outage() => {
            let found = get(0).await.ok();
            found.filter(|(it, _)| it.size_bytes == 0).ok_or(error)
        }
        result => result,
    }
}

async fn write(
    origin: &Origin,
    key: &str,
    body: Bytes,
    headers: Headers,
    condition: Condition,
) -> Result<Response, Forwarded> {
    let mode = match condition {
        Condition::Always => PutMode::Overwrite,
        Condition::Missing => PutMode::Create,
        Condition::Unchanged(version) => PutMode::Update(UpdateVersion {
            e_tag: version.entity_tag,
            version: version.version,
        }),
    };

    let put = origin.put_object(key, body.into(), attributes(origin, headers), mode);
    let unmet = || Forwarded::new(FailureKind::Condition, "the condition isn't met");
    put.await?.map(written).ok_or_else(unmet)
}

/// Sends all pages of a listing but the last, empty one, which it returns.
async fn list(origin: &Origin, prefix: &str, stream: &mut Stream) -> Result<Response, Forwarded> {
    let objects = origin.walk(prefix)?.map_ok(|found| Object {
        key: found.key,
        size_bytes: found.size_bytes,
        modified_ms: found.modified_ms,
        version: Version::default(),
    });

    let mut pages = objects.chunks(PAGE_OBJECTS);
    while let Some(page) = pages.next().await {
        let page = page.into_iter().collect::<Result<_, _>>()?;
        stream.write(&Response::Page(page)).await?;
    }
    Ok(Response::Page(Vec::new()))
}

fn attributes(origin: &Origin, headers: Headers) -> Attributes {
    let pairs = [
        (Attribute::ContentType, headers.content_type),
        (Attribute::CacheControl, headers.cache_control),
    ];
    let pairs = pairs.into_iter().filter(|_| origin.inner.keeps_headers);
    // A store's client panics on a value that HTTP doesn't allow.
    let is_valid = |value: &String| value.bytes().all(|byte| (b' '..=b'~').contains(&byte));
    pairs
        .filter_map(|(name, value)| Some((name, value.filter(is_valid)?)))
        .collect()
}

fn object(key: &str, meta: ObjectMeta) -> Object {
    Object {
        key: key.to_owned(),
        size_bytes: meta.size,
        modified_ms: meta.last_modified.timestamp_millis(),
        version: Version {
            entity_tag: meta.e_tag,
            version: meta.version,
        },
    }
}

fn written(result: PutResult) -> Response {
    Response::Written(Version {
        entity_tag: result.e_tag,
        version: result.version,
    })
}

fn refused(message: &str) -> Forwarded {
    Forwarded::new(FailureKind::Other, message)
}
