//! Local renditions: rendered files that nodes can serve without the origin.
//!
//! A node stores what it rendered offline until that is published, the renditions of projects that
//! name its site, and second copies if the origin is on another node's disk. The edge reads these
//! files from its own [`Store`] or from another node.

mod fetch;
pub mod keeper;
mod lookup;
mod peers;
mod placement;
mod server;
mod site;
mod store;
#[cfg(test)]
mod tests;

use std::fs::File;
use std::io::{self, Seek as _, SeekFrom};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use catalog::Catalog;
use catalog::render::generation::{Generation, Stage};
use coordinator::raft;
use futures::stream::{BoxStream, StreamExt as _, TryStreamExt as _};
pub(crate) use lookup::Lookup;
pub use lookup::{as_served, is_offline_render, is_served_early};
use node_base::runtime::{blocking, now};
use peers::Peers;
pub use placement::{host, size_bytes};
use protocol::cluster::rendition::ReadFile;
use protocol::id::{BlobHash, GenerationId, NodeId, VideoId};
use protocol::job::Unit;
pub use server::{AccessCheck, Server, access_as_origin};
pub(crate) use site::Neighbours;
pub use store::{Folder, Store};
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::sync::watch;

use crate::bandwidth::{Class, Link};
use crate::origin::{self, keys::Key};
use node_cluster::node_status::{Table, is_online};
use node_cluster::rpc;

/// Maximum size of one chunk of a stream.
const CHUNK_BYTES: u64 = 256 << 10;
/// A stream fails after this long without data.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);

/// The range that selects a whole file.
pub(crate) const WHOLE: Range<u64> = 0..u64::MAX;

/// Handle to the local renditions of this node and its peers. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Renditions {
    store: Store,
    /// The local view.
    catalog: raft::Handle,
    statuses: watch::Receiver<Table>,
    peers: Option<Arc<Peers>>,
    /// `None` in tests of a cluster without second copies.
    origin: Option<origin::Handle>,
    second_copies: watch::Sender<SecondCopies>,
}

/// The size of this node's second copies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SecondCopies {
    pub stored_bytes: u64,
    pub missing_bytes: u64,
}

/// A range of a file that is being read.
pub struct OpenFile {
    /// Size of the whole file.
    pub size_bytes: u64,
    /// Size of the range.
    pub length: u64,
    pub stream: BoxStream<'static, io::Result<Bytes>>,
}

impl Renditions {
    /// `client` must use the `RENDITION` protocol.
    pub fn new(
        store: Store,
        client: rpc::Client,
        link: Link,
        statuses: watch::Receiver<Table>,
    ) -> Self {
        Self {
            store,
            catalog: client.catalog.with_local_view(),
            statuses,
            peers: Some(Arc::new(Peers::new(client, link))),
            origin: None,
            second_copies: watch::Sender::default(),
        }
    }

    /// A handle that never asks other nodes, for tests.
    pub fn alone(store: Store, catalog: &raft::Handle) -> Self {
        Self {
            store,
            catalog: catalog.with_local_view(),
            statuses: watch::channel(Table::default()).1,
            peers: None,
            origin: None,
            second_copies: watch::Sender::default(),
        }
    }

    /// Makes this handle and its clones use second copies while `origin` is on a node's disk.
    #[must_use]
    pub fn with_origin(mut self, origin: origin::Handle) -> Self {
        self.origin = Some(origin);
        self
    }

    /// The node with the origin on its disk, if the others keep second copies.
    pub fn origin_host(&self) -> Option<NodeId> {
        let origin = self.origin.as_ref()?.current();
        self.catalog.read(|all| host(all, origin.location()))
    }

    /// Whether nodes can have second copies: they keep them until a move has finished.
    pub fn has_second_copies(&self) -> bool {
        self.origin_host().is_some() || self.catalog.read(|all| all.origin().moving.is_some())
    }

    pub fn second_copies(&self) -> SecondCopies {
        *self.second_copies.borrow()
    }

    pub const fn store(&self) -> &Store {
        &self.store
    }

    /// Hard-links the unit in the outbox folder `from` if this node may have to store it, so that
    /// it doesn't have to be fetched back from the origin.
    pub async fn keep_unit(
        &self,
        video: VideoId,
        generation: GenerationId,
        unit: Unit,
        from: &Path,
    ) -> io::Result<()> {
        let me = self.catalog.node();
        let keeps_second_copies = self.origin_host().is_some_and(|host| host != me);
        let can_keep = self.catalog.read(|catalog| {
            catalog.generation(generation).is_some_and(|generation| {
                placement::is_for_site(catalog, me, generation)
                    || (keeps_second_copies
                        && placement::can_be_second_copy(catalog, me, generation))
            })
        });
        if !can_keep {
            return Ok(());
        }
        let (folder, from) = (self.store.folder(video, generation), from.to_owned());
        blocking(move || folder.add_unit(unit, &from)).await
    }

    /// Where to look for `key`; `None` if only the origin can have it.
    pub(crate) fn lookup(&self, key: &str) -> Option<Lookup> {
        let (key, me) = (Key::parse(key)?, self.catalog.node());
        let has_second_copies = self.has_second_copies();
        let lookup = |catalog: &Catalog| Lookup::of(catalog, me, key, has_second_copies);
        let mut lookup = self.catalog.read(lookup)?;

        if has_second_copies && self.is_origin_failing() {
            // Reports can be outdated now, because the origin's node may have been the leader.
            lookup.before.append(&mut lookup.after);
            lookup.is_origin_failing = true;
        } else if lookup.is_in_origin {
            let is_reachable = |node: &NodeId| *node == me || self.is_online(*node);
            lookup.before.retain(is_reachable);
            lookup.after.retain(is_reachable);
        }
        Some(lookup)
    }

    /// The other nodes at this site that can have the file `key` in their caches.
    pub(crate) fn neighbours(&self, key: &str) -> Neighbours {
        let me = self.catalog.node();
        let found = Key::parse(key).filter(|_| !self.catalog.has_no_replica());

        let find = |catalog: &Catalog| {
            let key = found?;
            let generation = catalog.generation(key.generation)?;
            let is_final = key.is_immutable() || generation.stage == Stage::Published;
            (is_final && site::can_keep(catalog, me, generation))
                .then(|| Neighbours::of(catalog, me, generation, |node| self.is_online(node)))
        };
        self.catalog.read(find).unwrap_or_default()
    }

    /// Whether this node can have a generation's files in its cache, and send them to other nodes.
    pub(crate) fn can_keep(&self, id: GenerationId) -> bool {
        let (me, has_replica) = (self.catalog.node(), !self.catalog.has_no_replica());
        self.catalog.read(|catalog| match catalog.generation(id) {
            Some(generation) => site::can_keep(catalog, me, generation),
            // A worker knows only the generations of its jobs.
            None => !has_replica,
        })
    }

    /// Whether a generation that is missing from the catalogue has been deleted.
    pub(crate) fn knows_all_generations(&self) -> bool {
        !self.catalog.has_no_replica() && self.catalog.has_caught_up()
    }

    pub(crate) fn generation(&self, id: GenerationId) -> Option<Arc<Generation>> {
        self.catalog.read(|catalog| catalog.generation(id).cloned())
    }

    /// Has `fetcher` fetch `range` of a file for this site. `None` if it doesn't send it.
    pub(crate) async fn fetch_through(
        &self,
        fetcher: NodeId,
        key: &str,
        range: Range<u64>,
        class: Class,
    ) -> Option<OpenFile> {
        let request = ReadFile {
            key: key.to_owned(),
            offset: range.start,
            length: range.end - range.start,
            fingerprint: None,
            fetch: Some(class),
        };
        self.ask(&[fetcher], &request).await.ok()?
    }

    fn is_origin_failing(&self) -> bool {
        let origin = self.origin.as_ref().map(origin::Handle::current);
        origin.is_some_and(|it| it.read_problem().is_some() || it.trouble().borrow().is_some())
    }

    /// Opens `range` of the file `key` on one of `nodes`. This node is tried first if it is among them.
    ///
    /// # Errors
    /// No node has sent the file, and at least one didn't respond.
    pub(crate) async fn open(
        &self,
        nodes: &[NodeId],
        key: &str,
        fingerprint: Option<BlobHash>,
        range: Range<u64>,
    ) -> Result<Option<OpenFile>, rpc::Error> {
        let request = ReadFile {
            key: key.to_owned(),
            offset: range.start,
            length: range.end.saturating_sub(range.start),
            fingerprint,
            fetch: None,
        };
        let (own, others): (Vec<NodeId>, Vec<NodeId>) =
            nodes.iter().partition(|node| **node == self.catalog.node());

        if !own.is_empty()
            && let Some(file) = open_local(&self.store, request.clone()).await
        {
            return Ok(Some(file));
        }
        self.ask(&others, &request).await
    }

    /// Opens a second copy of the file `key` on any online voter or learner. A file of a published
    /// `generation` that has a fixed name comes only from a complete copy.
    ///
    /// # Errors
    /// No node has sent the file, and at least one didn't respond.
    pub async fn open_second_copy(
        &self,
        generation: &Generation,
        key: &str,
    ) -> Result<Option<OpenFile>, rpc::Error> {
        let is_published = generation.stage == Stage::Published;
        let fingerprint = is_published.then(|| placement::fingerprint(generation));
        self.open(&self.online_holders(), key, fingerprint, WHOLE)
            .await
    }

    /// Whether a node other than the origin's has the file `key` of the audit log's archive.
    pub async fn has_audit_copy(&self, key: &str) -> bool {
        let (mut nodes, host) = (self.online_holders(), self.origin_host());
        nodes.retain(|node| Some(*node) != host);
        matches!(self.open(&nodes, key, None, 0..0).await, Ok(Some(_)))
    }

    /// Whether every voter and learner can be asked for its copies.
    pub fn can_ask_all_nodes(&self) -> bool {
        let count = self.catalog.read(|all| all.voters_and_learners().count());
        self.online_holders().len() == count
    }

    fn online_holders(&self) -> Vec<NodeId> {
        let mut nodes: Vec<NodeId> = self
            .catalog
            .read(|all| all.voters_and_learners().map(|node| node.id).collect());
        nodes.retain(|node| *node == self.catalog.node() || self.is_online(*node));
        nodes
    }

    async fn ask(
        &self,
        nodes: &[NodeId],
        request: &ReadFile,
    ) -> Result<Option<OpenFile>, rpc::Error> {
        match &self.peers {
            Some(peers) => peers.open(nodes, request).await,
            None => Ok(None),
        }
    }

    fn is_online(&self, node: NodeId) -> bool {
        self.statuses
            .borrow()
            .get(&node)
            .is_some_and(|report| is_online(report, now()))
    }
}

impl std::fmt::Debug for OpenFile {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("OpenFile").finish_non_exhaustive()
    }
}

impl OpenFile {
    /// Reads the part of `range` that is within `file`.
    pub(crate) fn of_file(mut file: File, size_bytes: u64, range: Range<u64>) -> io::Result<Self> {
        let offset = range.start.min(size_bytes);
        let length = range.end.clamp(offset, size_bytes) - offset;
        file.seek(SeekFrom::Start(offset))?;

        Ok(Self {
            size_bytes,
            length,
            stream: chunks(tokio::fs::File::from_std(file), length),
        })
    }

    /// The part of `range` that is within `bytes`.
    pub(crate) fn of_bytes(bytes: &Bytes, range: Range<u64>) -> Self {
        let within = |at: u64| usize::try_from(at).map_or(bytes.len(), |at| at.min(bytes.len()));
        let part = bytes.slice(within(range.start)..within(range.end.max(range.start)));

        Self {
            size_bytes: bytes.len() as u64,
            length: part.len() as u64,
            stream: futures::stream::iter([Ok(part)]).boxed(),
        }
    }

    pub async fn bytes(mut self) -> io::Result<Bytes> {
        let mut bytes = BytesMut::new();
        while let Some(chunk) = self.stream.try_next().await? {
            bytes.extend_from_slice(&chunk);
        }
        // The cache accounts for the length, so spare capacity must not stay allocated.
        Ok(Vec::from(bytes).into_boxed_slice().into())
    }
}

/// Opens a range of a file in `store`.
async fn open_local(store: &Store, request: ReadFile) -> Option<OpenFile> {
    let (store, range) = (store.clone(), request.range());
    let open = move || store.open_file(&request.key, request.fingerprint);
    let (file, size_bytes) = blocking(open).await?;
    OpenFile::of_file(file, size_bytes, range).ok()
}

/// Streams exactly `length` bytes of `reader`, or ends with an error.
fn chunks(
    reader: impl AsyncRead + Unpin + Send + 'static,
    length: u64,
) -> BoxStream<'static, io::Result<Bytes>> {
    futures::stream::try_unfold((reader, length), |(mut reader, left)| async move {
        if left == 0 {
            return Ok(None);
        }
        let size = usize::try_from(left.min(CHUNK_BYTES)).expect("a chunk is small");
        let mut chunk = vec![0; size];
        let read = tokio::time::timeout(STALL_TIMEOUT, reader.read(&mut chunk)).await??;
        if read == 0 {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof));
        }
        chunk.truncate(read);
        Ok(Some((Bytes::from(chunk), (reader, left - read as u64))))
    })
    .boxed()
}
