//! Local renditions: rendered files that a site can play without the origin.
//!
//! A node stores what it rendered offline until that is published, and the renditions of projects
//! that name its site. The edge reads these files from its own [`Store`] or from another node.

mod fetch;
pub mod keeper;
mod lookup;
mod peers;
mod placement;
mod server;
mod store;
#[cfg(test)]
mod tests;

use std::io::{self, Seek as _, SeekFrom};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use coordinator::raft;
use futures::stream::{BoxStream, StreamExt as _, TryStreamExt as _};
pub(crate) use lookup::{Lookup, Order};
pub use lookup::{is_adopted, is_offline_render, with_adopted_units};
use node_base::runtime::{blocking, now};
use peers::Peers;
use protocol::cluster::rendition::ReadFile;
use protocol::id::{GenerationId, NodeId, VideoId};
use protocol::job::Unit;
pub use server::Server;
use store::Key;
pub use store::{Folder, Store};
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::sync::watch;

use crate::bandwidth::Link;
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
}

/// A range of a file that is being read.
pub(crate) struct OpenFile {
    /// Size of the whole file.
    pub size_bytes: u64,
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
        }
    }

    /// A handle that never asks other nodes, for tests.
    pub fn alone(store: Store, catalog: &raft::Handle) -> Self {
        Self {
            store,
            catalog: catalog.with_local_view(),
            statuses: watch::channel(Table::default()).1,
            peers: None,
        }
    }

    pub const fn store(&self) -> &Store {
        &self.store
    }

    /// Hard-links the unit in the outbox folder `from` if its project names this node's site, so
    /// that the site doesn't have to fetch it back from the origin.
    pub async fn keep_unit(
        &self,
        video: VideoId,
        generation: GenerationId,
        unit: Unit,
        from: &Path,
    ) -> io::Result<()> {
        let me = self.catalog.node();
        if !self
            .catalog
            .read(|catalog| placement::can_keep(catalog, me, generation))
        {
            return Ok(());
        }
        let (folder, from) = (self.store.folder(video, generation), from.to_owned());
        blocking(move || folder.add_unit(unit, &from)).await
    }

    /// Where to look for `key`; `None` if only the origin can have it.
    pub(crate) fn lookup(&self, key: &str) -> Option<Lookup> {
        let (key, me) = (Key::parse(key)?, self.catalog.node());
        let mut lookup = self.catalog.read(|catalog| Lookup::of(catalog, me, key))?;
        if lookup.is_in_origin {
            lookup.nodes.retain(|node| self.is_online(*node));
        }
        Some(lookup)
    }

    /// Opens `range` of the file `key` on this node, or else on one of the nodes of `lookup`.
    ///
    /// # Errors
    /// No node has sent the file, and at least one didn't respond.
    pub(crate) async fn open(
        &self,
        lookup: &Lookup,
        key: &str,
        range: Range<u64>,
    ) -> Result<Option<OpenFile>, rpc::Error> {
        let request = ReadFile {
            key: key.to_owned(),
            offset: range.start,
            length: range.end.saturating_sub(range.start),
            fingerprint: lookup.fingerprint,
        };
        match open_local(&self.store, request.clone()).await {
            Some((file, _)) => Ok(Some(file)),
            None => self.ask(&lookup.nodes, &request).await,
        }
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

impl OpenFile {
    pub(crate) async fn bytes(mut self) -> io::Result<Bytes> {
        let mut bytes = BytesMut::new();
        while let Some(chunk) = self.stream.try_next().await? {
            bytes.extend_from_slice(&chunk);
        }
        // The cache accounts for the length, so spare capacity must not stay allocated.
        Ok(Vec::from(bytes).into_boxed_slice().into())
    }
}

/// Opens a range of a file in `store`, and returns it with the length of the range.
async fn open_local(store: &Store, request: ReadFile) -> Option<(OpenFile, u64)> {
    let store = store.clone();
    let (file, size_bytes, length) = blocking(move || {
        let (mut file, size_bytes) = store.open_file(&request.key, request.fingerprint)?;
        let offset = request.offset.min(size_bytes);
        file.seek(SeekFrom::Start(offset)).ok()?;
        Some((file, size_bytes, request.length.min(size_bytes - offset)))
    })
    .await?;
    let stream = chunks(tokio::fs::File::from_std(file), length);
    Some((OpenFile { size_bytes, stream }, length))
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
