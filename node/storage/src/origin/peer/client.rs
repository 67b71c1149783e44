//! The object store that forwards its requests to a node with the origin.
//!
//! An object is read in ranges, each of which is buffered completely. A slow viewer therefore never
//! blocks the connection that other readers share, and a read continues on another node if its own
//! one fails.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use async_trait::async_trait;
use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use node_base::runtime::spawn;
use object_store::path::Path;
use object_store::{
    Attribute, Attributes, CopyMode, CopyOptions, Extensions, GetOptions, GetRange, GetResult,
    GetResultPayload, ListResult, MultipartUpload, ObjectMeta, ObjectStore, PutMode,
    PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};
use protocol::cluster::origin_peer::{
    Condition, FailureKind, Headers, Object, Operation, READ_BYTES, Request, Response, Version,
};
use tokio::sync::Semaphore;

use super::route::{Connected, Route, Traffic};
use super::transfer::{self, Stream};
use super::{Forwarded, upload};
use crate::bandwidth::{Class, Direction, Meter};
use crate::origin::upload::ObjectBytes;

/// Ranges of one object that are requested at once. Together they fill 300 Mbit/s at 200 ms.
const READS_AT_ONCE: usize = 8;

/// Under a bandwidth limit, a range has this fraction of a second's traffic.
const READS_PER_S: u64 = 4;

/// Objects that are sent at once. The server can leave each one's stream window full while it waits
/// for memory, and some of the connection's window must remain for those that it is reading.
const WRITES_AT_ONCE: usize = 24;

/// Multipart uploads at once: a connection's share on the server. With their parts and the other
/// writes, they stay below the limit on a connection's streams.
const UPLOADS_AT_ONCE: usize = 5;

/// Keys in one request to delete. The server's own store may need a request for each.
const DELETE_BATCH: usize = 256;

#[derive(Debug, Clone)]
pub(in crate::origin) struct PeerStore(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    route: Route,
    /// The names of the nodes that serve the origin.
    nodes: Vec<String>,
    version: u32,
    writes: Semaphore,
    uploads: Arc<Semaphore>,
}

/// A range of an object.
struct Chunk {
    object: Object,
    bytes: Bytes,
    meter: Option<Meter>,
}

impl PeerStore {
    pub(in crate::origin) fn new(route: Route, nodes: Vec<String>, version: u32) -> Self {
        Self(Arc::new(Inner {
            route,
            nodes,
            version,
            writes: Semaphore::new(WRITES_AT_ONCE),
            uploads: Arc::new(Semaphore::new(UPLOADS_AT_ONCE)),
        }))
    }

    pub(super) fn upload_slots(&self) -> Arc<Semaphore> {
        Arc::clone(&self.0.uploads)
    }

    /// Sends a request on `connected`, and returns its stream with the first response.
    pub(super) async fn request_on(
        &self,
        connected: &Connected,
        class: Class,
        operation: Operation,
        body: PutPayload,
    ) -> Result<(Response, Stream), Forwarded> {
        let request = Request {
            version: self.0.version,
            class,
            operation,
        };
        let mut stream = connected.open().await?;
        stream.write(&request).await?;

        // A server that refuses the request stops the body, and says why in its response.
        let written = stream.write_body(class, body).await;
        let response = stream.response().await?;
        written.map(|()| (response, stream))
    }

    /// Like [`Self::request_on`], on the nearest node that can serve it.
    pub(super) async fn request(
        &self,
        traffic: Traffic,
        class: Class,
        operation: Operation,
        body: PutPayload,
    ) -> Result<(Response, Stream, Connected), Forwarded> {
        let request = |connected: Connected| {
            let (operation, body) = (operation.clone(), body.clone());
            async move {
                let sent = self.request_on(&connected, class, operation, body).await;
                sent.map(|(response, stream)| (response, stream, connected))
            }
        };
        Box::pin(self.0.route.run(&self.0.nodes, traffic, request)).await
    }

    /// Reads `range`, or its start. Unless `is_paid`, it waits for the site's limit.
    async fn read(
        &self,
        key: &str,
        range: Range<u64>,
        class: Class,
        is_paid: bool,
    ) -> Result<Chunk, Forwarded> {
        let read = |connected: Connected| {
            let most = range_bytes(connected.meter.as_ref());
            let requested = (range.end - range.start).min(if is_paid { READ_BYTES } else { most });
            let operation = Operation::Read {
                key: key.to_owned(),
                offset: range.start,
                length: requested,
            };

            async move {
                let sent = self.request_on(&connected, class, operation, PutPayload::new());
                match sent.await? {
                    (Response::Read { object, length }, mut stream) if length <= requested => {
                        let class = (!is_paid).then_some(class);
                        Ok(Chunk {
                            bytes: stream.read_body(class, length).await?,
                            meter: connected.meter,
                            object,
                        })
                    }
                    _ => Err(Forwarded::unexpected()),
                }
            }
        };
        Box::pin(self.0.route.run(&self.0.nodes, Traffic::Reads, read)).await
    }

    /// Streams `first`, and then the rest of `range`.
    fn body(
        &self,
        key: String,
        first: Chunk,
        range: Range<u64>,
        class: Class,
    ) -> BoxStream<'static, Result<Bytes>> {
        let Chunk {
            object,
            bytes,
            meter,
        } = first;
        let rest = range.start + bytes.len() as u64..range.end;

        // Credit is taken before a range is requested, so that the link never carries a burst.
        let ranges = stream::unfold((rest, meter), move |(rest, meter)| async move {
            let length = (rest.end - rest.start).min(range_bytes(meter.as_ref()));
            let mut unpaid = length;
            while unpaid > 0 {
                unpaid -= transfer::credit(meter.as_ref(), Direction::In, class, unpaid).await;
            }
            let end = rest.start + length;
            (length > 0).then_some((rest.start..end, (end..rest.end, meter)))
        });

        let store = self.clone();
        let reads = ranges.map(move |range| {
            let read = store
                .clone()
                .read_more(key.clone(), object.clone(), range, class);
            let task = tokio_util::task::AbortOnDropHandle::new(spawn(read));
            async move { Ok(task.await??) }
        });
        stream::iter([Ok(bytes)])
            .chain(reads.buffered(READS_AT_ONCE))
            .boxed()
    }

    async fn read_more(
        self,
        key: String,
        opened: Object,
        range: Range<u64>,
        class: Class,
    ) -> Result<Bytes, Forwarded> {
        let length = range.end - range.start;
        let Chunk { object, bytes, .. } = self.read(&key, range, class, true).await?;

        // A folder's entity tags contain inode numbers, which can differ between nodes.
        let content = |object: &Object| (object.size_bytes, object.modified_ms);
        if content(&object) != content(&opened) || bytes.len() as u64 != length {
            let message = "the object was replaced while it was read";
            return Err(Forwarded::new(FailureKind::Other, message));
        }
        Ok(bytes)
    }

    /// Sends a request that has neither a body nor a result.
    async fn change(&self, operation: Operation) -> Result<()> {
        let request = self.request(Traffic::Writes, Class::Proxy, operation, PutPayload::new());
        match request.await? {
            (Response::Done, ..) => Ok(()),
            _ => Err(Forwarded::unexpected().into()),
        }
    }

    async fn delete(self, paths: Vec<Result<Path>>) -> Result<Vec<Path>> {
        let paths: Vec<Path> = paths.into_iter().collect::<Result<_>>()?;
        let keys = paths.iter().map(Path::to_string).collect();
        self.change(Operation::Delete(keys)).await?;
        Ok(paths)
    }
}

impl fmt::Display for PeerStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "origin through {}", self.0.nodes.join(", "))
    }
}

#[async_trait]
impl ObjectStore for PeerStore {
    async fn put_opts(
        &self,
        location: &Path,
        payload: PutPayload,
        options: PutOptions,
    ) -> Result<PutResult> {
        let operation = Operation::Write {
            key: location.to_string(),
            headers: headers(&options.attributes),
            condition: match options.mode {
                PutMode::Overwrite => Condition::Always,
                PutMode::Create => Condition::Missing,
                PutMode::Update(version) => Condition::Unchanged(Version {
                    entity_tag: version.e_tag,
                    version: version.version,
                }),
            },
            length: payload.content_length() as u64,
        };
        let class = class_in(&options.extensions).unwrap_or(Class::Proxy);

        let _slot = self.0.writes.acquire().await;
        let request = self.request(Traffic::Writes, class, operation, payload);
        Ok(put_result(request.await?.0)?)
    }

    async fn put_multipart_opts(
        &self,
        location: &Path,
        options: PutMultipartOptions,
    ) -> Result<Box<dyn MultipartUpload>> {
        let begin = Operation::Upload {
            key: location.to_string(),
            headers: headers(&options.attributes),
            size_bytes: ObjectBytes::of(&options).unwrap_or(0),
        };
        let class = class_in(&options.extensions).unwrap_or(Class::Proxy);
        Ok(Box::new(upload::Upload::new(self.clone(), class, begin)))
    }

    async fn get_opts(&self, location: &Path, options: GetOptions) -> Result<GetResult> {
        let requested = match options.range {
            _ if options.head => 0..0,
            None => 0..u64::MAX,
            Some(GetRange::Bounded(range)) => range.start..range.end.max(range.start),
            Some(GetRange::Offset(start)) => start..u64::MAX,
            Some(GetRange::Suffix(_)) => return Err(unsupported("a suffix range")),
        };
        let class = class_in(&options.extensions).unwrap_or(Class::Viewer);

        let key = location.to_string();
        let first = self.read(&key, requested.clone(), class, false).await?;
        let size_bytes = first.object.size_bytes;
        let range = requested.start.min(size_bytes)..requested.end.min(size_bytes);
        if first.bytes.len() as u64 > range.end - range.start {
            return Err(Forwarded::unexpected().into());
        }

        Ok(GetResult {
            meta: meta(first.object.clone())?,
            payload: GetResultPayload::Stream(self.body(key, first, range.clone(), class)),
            range,
            attributes: Attributes::new(),
            extensions: Extensions::new(),
        })
    }

    fn delete_stream(
        &self,
        locations: BoxStream<'static, Result<Path>>,
    ) -> BoxStream<'static, Result<Path>> {
        let store = self.clone();
        let batches = locations.ready_chunks(DELETE_BATCH);
        let deleted = batches.then(move |paths| store.clone().delete(paths));
        let deleted = deleted.map_ok(|paths| stream::iter(paths).map(Ok));
        deleted.try_flatten().boxed()
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        let operation = Operation::List(prefix.map(Path::to_string).unwrap_or_default());
        let store = self.clone();

        Box::pin(async_stream::try_stream! {
            let request = store.request(Traffic::Reads, Class::Proxy, operation, PutPayload::new());
            let (mut response, mut stream, _) = request.await?;
            loop {
                let objects = page(response)?;
                if objects.is_empty() {
                    break;
                }
                for object in objects {
                    yield meta(object)?;
                }
                response = stream.response().await?;
            }
        })
    }

    async fn list_with_delimiter(&self, _: Option<&Path>) -> Result<ListResult> {
        Err(unsupported("a listing with a delimiter"))
    }

    async fn copy_opts(&self, from: &Path, to: &Path, options: CopyOptions) -> Result<()> {
        if options.mode != CopyMode::Overwrite {
            return Err(unsupported("a conditional copy"));
        }
        let (from, to) = (from.to_string(), to.to_string());
        self.change(Operation::Copy { from, to }).await
    }
}

/// The size of the ranges in which an object is read.
fn range_bytes(meter: Option<&Meter>) -> u64 {
    let limit = meter.and_then(Meter::limit);
    limit.map_or(READ_BYTES, |limit| {
        (limit / READS_PER_S).clamp(16 << 10, READ_BYTES)
    })
}

fn class_in(extensions: &Extensions) -> Option<Class> {
    extensions.get().copied()
}

fn headers(attributes: &Attributes) -> Headers {
    let text = |name| attributes.get(&name).map(|value| value.to_string());
    Headers {
        content_type: text(Attribute::ContentType),
        cache_control: text(Attribute::CacheControl),
    }
}

pub(super) fn put_result(response: Response) -> Result<PutResult, Forwarded> {
    match response {
        Response::Written(version) => Ok(PutResult {
            e_tag: version.entity_tag,
            version: version.version,
            extensions: Extensions::new(),
        }),
        _ => Err(Forwarded::unexpected()),
    }
}

fn page(response: Response) -> Result<Vec<Object>, Forwarded> {
    match response {
        Response::Page(objects) => Ok(objects),
        _ => Err(Forwarded::unexpected()),
    }
}

fn meta(object: Object) -> Result<ObjectMeta> {
    // The conversion to a date panics for a year beyond 262,000.
    let modified_ms = u64::try_from(object.modified_ms.min(1 << 48)).unwrap_or(0);
    Ok(ObjectMeta {
        location: Path::parse(&object.key)?,
        last_modified: (UNIX_EPOCH + Duration::from_millis(modified_ms)).into(),
        size: object.size_bytes,
        e_tag: object.version.entity_tag,
        version: object.version.version,
    })
}

/// The error for a part of `ObjectStore` that the origin never uses.
fn unsupported(what: &str) -> object_store::Error {
    object_store::Error::NotSupported {
        source: format!("{what} can't be forwarded to another node").into(),
    }
}
