//! Fetches originals from other nodes, whole or in ranges.
//!
//! The hash of the whole file is computed before it enters the store, so wrong data from a peer or
//! a bucket is never accepted.
//!
//! If an original is damaged on this disk, only its damaged chunks are fetched again.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, Instant};

use bytes::Bytes;
use catalog::cluster::node::Node;
use coordinator::raft;
use futures::future::{BoxFuture, FutureExt, Shared};
use node_base::runtime::{blocking, spawn};
use node_cluster::rpc;
use parking_lot::Mutex;
use protocol::blob::PART_BYTES;
use protocol::cluster::alpn::peer_name;
use protocol::id::{BlobHash, ClusterId, NodeId};
use tokio::sync::watch;
use tokio_util::sync::{CancellationToken, DropGuard};
use tracing::{debug, info, warn};
use transport::{DialError, Pool, stream as frames};

use super::bucket::{Hashed, Object};
use super::file_hash::hash_with_chunks;
use super::link_speed::LinkSpeeds;
use super::partial::{self, Partials};
use super::ranges::Peer;
use super::reading::{self, lost_chunks};
use super::{Pin, Store, store};
use crate::bandwidth::{Class, Link};
use crate::offline::ListPeers;

/// Time for which a node that could not be reached is asked after the others.
const UNREACHABLE_FOR: Duration = Duration::from_secs(30);

/// Why an original could not be fetched.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("no video uses the original {0} any more")]
    Unwanted(BlobHash),
    #[error("cannot fetch the original: {0}")]
    NoHolder(String),
    #[error("no other node has the original")]
    Alone,
    #[error("the original is damaged on this node's disk, and {0}")]
    Damaged(Box<Self>),
    #[error(
        "the original needs {size_bytes} bytes, but only {free_bytes} bytes are free on this node"
    )]
    NoSpace { size_bytes: u64, free_bytes: u64 },
    #[error(
        "the original is on external storage that this node cannot access, and it has not been hashed yet"
    )]
    Unread,
    #[error(transparent)]
    Store(#[from] store::Error),
    #[error("{action} {path}: {source}")]
    Io {
        action: &'static str,
        path: PathBuf,
        source: std::io::Error,
    },
}

/// Why one node did not supply an original.
#[derive(Debug, thiserror::Error)]
pub(super) enum PeerError {
    #[error(transparent)]
    Dial(#[from] DialError),
    #[error(transparent)]
    Connection(#[from] quinn::ConnectionError),
    #[error(transparent)]
    Frame(#[from] frames::Error),
    #[error("does not have the original")]
    Missing,
    #[error("sent corrupt data")]
    Wrong,
    #[error("found that the file has changed or is gone")]
    Changed,
    #[error("did not respond in time")]
    Timeout,
    /// This node itself failed, so asking another one does not help.
    #[error(transparent)]
    Local(#[from] Error),
}

/// Fetches originals from other nodes. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Fetcher {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    store: Store,
    catalog: raft::Handle,
    peers: Option<(ClusterId, Pool)>,
    /// Folder for incomplete transfers, on the store's file system.
    folder: PathBuf,
    reserve_bytes: u64,
    speeds: LinkSpeeds,
    link: OnceLock<Link>,
    list_peers: OnceLock<ListPeers>,
    check_peers: OnceLock<rpc::Client>,
    connections: Mutex<BTreeMap<NodeId, Arc<Peer>>>,
    /// When the last attempt to connect to a node failed.
    failed_at: Mutex<BTreeMap<NodeId, Instant>>,
    /// The originals that are being fetched, so that each is fetched only once.
    in_progress: Mutex<BTreeMap<BlobHash, Weak<Transfer>>>,
    /// Originals that are being verified as a whole because a range of them was requested.
    verifications: Mutex<BTreeMap<BlobHash, Verification>>,
    /// Nodes that sent corrupt data; they are asked last.
    distrusted: Mutex<BTreeSet<(NodeId, BlobHash)>>,
    partials: Partials,
    /// The chunks that whole transfers have requested. A token is cancelled once its chunk is written.
    requested: Mutex<BTreeMap<(BlobHash, u64), CancellationToken>>,
}

/// The state that all callers who want the same original share.
#[derive(Debug)]
struct Transfer {
    turn: tokio::sync::Mutex<()>,
    /// Held while the complete file is hashed and stored, which continues if its caller is dropped.
    storing: Arc<tokio::sync::Mutex<()>>,
    /// The highest class among the callers, which the holder of the lock inherits.
    class: watch::Sender<Class>,
}

impl Transfer {
    /// Waits until nothing else uses the file of this transfer.
    async fn lock(&self) -> tokio::sync::MutexGuard<'_, ()> {
        let turn = self.turn.lock().await;
        drop(self.storing.lock().await);
        turn
    }
}

/// Resolves to whether the original is undamaged; `None` if the disk fails.
type Verification = Shared<BoxFuture<'static, Option<bool>>>;

impl Fetcher {
    /// Creates a fetcher that leaves `reserve_bytes` free on the disk.
    ///
    /// # Errors
    /// The folder for incomplete transfers cannot be created.
    pub fn new(
        store: Store,
        catalog: raft::Handle,
        cluster: ClusterId,
        pool: Pool,
        reserve_bytes: u64,
    ) -> Result<Self, Error> {
        let folder = store.root().join("incoming");
        fs::create_dir_all(&folder).map_err(io("cannot create", &folder))?;
        if store.is_own_folder() {
            partial::clean(&folder);
        }
        Ok(Self::with(
            store,
            catalog,
            Some((cluster, pool)),
            folder,
            reserve_bytes,
        ))
    }

    /// Creates a fetcher without peers, which can only use local originals.
    pub fn alone(store: Store, catalog: raft::Handle) -> Self {
        let folder = store.root().join("incoming");
        Self::with(store, catalog, None, folder, 0)
    }

    fn with(
        store: Store,
        catalog: raft::Handle,
        peers: Option<(ClusterId, Pool)>,
        folder: PathBuf,
        reserve_bytes: u64,
    ) -> Self {
        Self {
            inner: Arc::new(Inner {
                store,
                catalog,
                peers,
                folder,
                reserve_bytes,
                speeds: LinkSpeeds::default(),
                link: OnceLock::new(),
                list_peers: OnceLock::new(),
                check_peers: OnceLock::new(),
                connections: Mutex::default(),
                failed_at: Mutex::default(),
                in_progress: Mutex::default(),
                verifications: Mutex::default(),
                distrusted: Mutex::default(),
                partials: Partials::default(),
                requested: Mutex::default(),
            }),
        }
    }

    /// Applies the bandwidth limit of `link` to this fetcher and its clones. Call it once, before
    /// the first transfer.
    #[must_use]
    pub fn with_link(self, link: Link) -> Self {
        self.inner.link.get_or_init(|| link);
        self
    }

    /// Measured speed of transfers from other nodes in bytes per second; 0 before the first one.
    pub fn link(&self) -> Arc<AtomicU64> {
        self.inner.speeds.overall()
    }

    /// Measured speed by source node.
    pub fn speeds(&self) -> Arc<Mutex<BTreeMap<NodeId, u64>>> {
        self.inner.speeds.by_source()
    }

    pub fn store(&self) -> &Store {
        &self.inner.store
    }

    pub fn catalog(&self) -> &raft::Handle {
        &self.inner.catalog
    }

    /// Lets this fetcher and its clones ask other nodes to copy a new frame list. Call it once.
    pub fn copy_lists_with(&self, peers: ListPeers) {
        self.inner.list_peers.get_or_init(|| peers);
    }

    pub(crate) fn list_peers(&self) -> Option<&ListPeers> {
        self.inner.list_peers.get()
    }

    /// Lets this fetcher and its clones ask other nodes to check their copies. Call it once.
    pub fn check_copies_with(&self, client: rpc::Client) {
        self.inner.check_peers.get_or_init(|| client);
    }

    pub(super) fn check_peers(&self) -> Option<&rpc::Client> {
        self.inner.check_peers.get()
    }

    pub(super) fn partials(&self) -> &Partials {
        &self.inner.partials
    }

    /// Makes renders wait for the chunk at `offset` until the guard is dropped, instead of fetching it.
    pub(super) fn mark_requested(&self, hash: BlobHash, offset: u64) -> DropGuard {
        let (mut requested, token) = (self.inner.requested.lock(), CancellationToken::new());
        requested.retain(|_, token| !token.is_cancelled());
        requested.insert((hash, offset), token.clone());
        token.drop_guard()
    }

    pub(super) async fn await_requested(&self, hash: BlobHash, offset: u64) {
        let token = self.inner.requested.lock().get(&(hash, offset)).cloned();
        if let Some(token) = token {
            token.cancelled().await;
        }
    }

    /// Ensures that the original is on this node, complete and verified.
    ///
    /// # Errors
    /// No node supplies it, or this disk cannot store it.
    pub async fn ensure(&self, hash: BlobHash) -> Result<(), Error> {
        self.ensure_as(hash, Class::Proxy).await
    }

    async fn ensure_as(&self, hash: BlobHash, class: Class) -> Result<(), Error> {
        if self.has_undamaged(hash).await {
            return Ok(());
        }
        if self.is_unread(hash) {
            return Err(Error::Unread);
        }
        let transfer = self.transfer(hash, class);
        let _guard = transfer.lock().await;
        if self.has_undamaged(hash).await {
            return Ok(());
        }
        if self.inner.store.contains(&hash) {
            let repaired = self.repair(hash, &transfer).await;
            return repaired.map_err(|error| Error::Damaged(Box::new(error)));
        }
        self.fetch(hash, &transfer).await
    }

    /// Like [`Self::ensure`], for an original that this node must store itself: in-place media is
    /// copied into the store.
    ///
    /// # Errors
    /// No node supplies it, or this disk cannot store it.
    pub async fn keep(&self, hash: BlobHash) -> Result<Pin, Error> {
        let _early = self.inner.store.pin(hash);
        Box::pin(self.store_copy(hash)).await?;
        self.renew(hash).await
    }

    /// A file that was here already may have been removed just before it was pinned, or be old
    /// enough for the next sweep.
    async fn renew(&self, hash: BlobHash) -> Result<Pin, Error> {
        let store = self.inner.store.clone();
        Ok(blocking(move || store.renew(&hash)).await?)
    }

    async fn store_copy(&self, hash: BlobHash) -> Result<(), Error> {
        let store = self.inner.store.clone();
        let lies = blocking(move || (!store.stores(&hash)).then(|| store.readable(&hash)));
        let Some(Some(from)) = lies.await else {
            return self.ensure_as(hash, Class::Original).await;
        };
        if self.is_unread(hash) {
            return Err(Error::Unread);
        }
        let transfer = self.transfer(hash, Class::Original);
        let _guard = transfer.lock().await;
        let to = self.incoming(hash);
        let (size_bytes, _) = self.holders(hash)?;
        self.check_space(size_bytes)?;
        let path = to.clone();
        blocking(move || {
            // An interrupted attempt may have left a read-only file.
            drop(fs::remove_file(&path));
            fs::copy(&from, &path).map_err(io("cannot copy to", &path))
        })
        .await?;
        if self.adopt(hash, size_bytes, to, None).await? {
            return Ok(());
        }
        self.inner.store.report_damage(&hash);
        Err(Error::Alone)
    }

    /// Like [`Self::keep`], for an original on `node` that the catalogue doesn't have to list.
    ///
    /// # Errors
    /// The node doesn't supply it, or this disk cannot store it.
    pub async fn keep_from(
        &self,
        hash: BlobHash,
        size_bytes: u64,
        node: NodeId,
    ) -> Result<Pin, Error> {
        let pin = self.inner.store.pin(hash);
        let transfer = self.transfer(hash, Class::Original);
        let _guard = transfer.lock().await;
        let store = self.inner.store.clone();
        // A file that is here already may be damaged, or old enough for the sweep to delete it.
        let is_kept = move || {
            if !store.stores(&hash) || store.is_damaged(&hash) {
                return false;
            }
            store.verify(&hash).unwrap_or(false) && store.renew(&hash).is_ok()
        };
        if blocking(is_kept).await {
            return Ok(pin);
        }
        self.check_space(size_bytes)?;
        let _claim = self
            .inner
            .store
            .claim(size_bytes)
            .map_err(store::Error::from)?;
        let address = self
            .inner
            .catalog
            .read(|catalog| Some(catalog.node(node)?.address.clone()));
        let address = address.filter(|address| !address.is_empty());
        let failed = |why: String| Error::NoHolder(format!("node {node}: {why}"));
        let address = address.ok_or_else(|| failed("its address is not known".to_owned()))?;
        match self
            .fetch_from(hash, size_bytes, node, &address, &transfer)
            .await
        {
            Ok(()) => Ok(pin),
            Err(PeerError::Local(error)) => Err(error),
            Err(error) => Err(failed(error.to_string())),
        }
    }

    /// Joins the transfer of an original, and raises its priority to `class`.
    fn transfer(&self, hash: BlobHash, class: Class) -> Arc<Transfer> {
        let mut in_progress = self.inner.in_progress.lock();
        in_progress.retain(|_, transfer| transfer.strong_count() > 0);
        let known = in_progress.get(&hash).and_then(Weak::upgrade);
        let transfer = known.unwrap_or_else(|| {
            Arc::new(Transfer {
                turn: tokio::sync::Mutex::default(),
                storing: Arc::default(),
                class: watch::Sender::new(class),
            })
        });
        if class < *transfer.class.borrow() {
            transfer.class.send_replace(class);
        }
        in_progress.insert(hash, Arc::downgrade(&transfer));
        transfer
    }

    /// Whether the original is in-place media whose hash has not been computed yet.
    pub(super) fn is_unread(&self, hash: BlobHash) -> bool {
        self.inner.catalog.read(|catalog| {
            let mut videos = catalog.originals_of_blob(&hash);
            videos.any(catalog::library::video::Video::is_unread)
        })
    }

    /// Whether the original can be read here without known damage.
    async fn has_undamaged(&self, hash: BlobHash) -> bool {
        let store = self.inner.store.clone();
        blocking(move || store.contains(&hash) && !store.is_damaged(&hash)).await
    }

    /// Fetches the damaged chunks of an original.
    async fn repair(&self, hash: BlobHash, transfer: &Transfer) -> Result<(), Error> {
        let (size_bytes, _) = self.holders(hash)?;
        // Check that another copy can help before reading the whole original, which may take long.
        Box::pin(self.probe_other_copies(hash)).await?;
        let store = self.inner.store.clone();
        let found = blocking(move || {
            let Some(hashes) = store.chunk_hashes(&hash, size_bytes) else {
                return Ok::<_, Error>(None);
            };
            let lost = lost_chunks(&store, &hash, &hashes)?;
            Ok(Some((hashes, lost)))
        });
        let Some((hashes, lost)) = found.await? else {
            // Without chunk hashes the damaged chunks are unknown: fetch the whole file.
            return self.fetch(hash, transfer).await;
        };
        let layout = hashes.layout();
        for &index in &lost {
            let bytes = Box::pin(self.salvage_chunk(hash, &hashes, index)).await?;
            let store = self.inner.store.clone();
            blocking(move || store.overwrite_chunk(&hash, layout, index, &bytes)).await?;
        }
        self.inner.store.forget_damage(&hash);
        info!(blob = %hash, chunks = lost.len(), "repaired a damaged original");
        Ok(())
    }

    /// Like [`Self::keep`], for an original of which every copy is damaged: takes each chunk from a
    /// copy in which it is intact.
    pub(crate) async fn salvage(&self, hash: BlobHash) -> Result<Pin, Error> {
        let _early = self.inner.store.pin(hash);
        Box::pin(self.rebuild(hash)).await?;
        self.renew(hash).await
    }

    async fn rebuild(&self, hash: BlobHash) -> Result<(), Error> {
        let transfer = self.transfer(hash, Class::Original);
        let _guard = transfer.lock().await;

        let store = self.inner.store.clone();
        let verified = blocking(move || store.stores(&hash).then(|| store.verify(&hash))).await;
        match verified.transpose()? {
            Some(true) => {
                self.inner.store.forget_damage(&hash);
                return Ok(());
            }
            Some(false) => return Box::pin(self.repair(hash, &transfer)).await,
            None => {}
        }

        let hashes = self.salvage_hashes(hash).await?;
        let size_bytes = hashes.layout().size_bytes();
        self.check_space(size_bytes)?;

        let path = self.incoming(hash);
        let create = {
            let path = path.clone();
            move || {
                // An interrupted attempt may have left a read-only file.
                drop(fs::remove_file(&path));
                File::create(&path)
            }
        };
        let mut file = blocking(create).await.map_err(io("cannot create", &path))?;
        for index in 0..hashes.layout().chunks() {
            // Without a chunk, the file has the wrong hash, and `adopt` removes it.
            let Ok(bytes) = Box::pin(self.salvage_chunk(hash, &hashes, index)).await else {
                break;
            };
            let write = blocking(move || file.write_all(&bytes).map(|()| file));
            file = write.await.map_err(io("cannot write", &path))?;
        }

        if self.adopt(hash, size_bytes, path, None).await? {
            return Ok(());
        }
        Err(Error::NoHolder(
            "a chunk is damaged in every copy".to_owned(),
        ))
    }

    /// Reads a whole original to compute its chunk hashes; returns whether it is undamaged.
    pub(super) async fn read_through(&self, hash: BlobHash) -> Result<bool, reading::Error> {
        let verification = {
            let mut verifications = self.inner.verifications.lock();
            verifications.retain(|_, verification| verification.peek().is_none());
            let begin = || {
                let store = self.inner.store.clone();
                let verify = blocking(move || store.verify(&hash).ok());
                let verification = verify.boxed().shared();
                // Continues if the caller is dropped, so that the next request finds the result.
                spawn(verification.clone());
                verification
            };
            verifications.entry(hash).or_insert_with(begin).clone()
        };
        match tokio::time::timeout(reading::FIRST_READING_WITHIN, verification).await {
            Ok(Some(is_whole)) => Ok(is_whole),
            Ok(None) | Err(_) => Err(reading::Error::Unread),
        }
    }

    /// Fetches the whole original from the first node that supplies it.
    async fn fetch(&self, hash: BlobHash, transfer: &Transfer) -> Result<(), Error> {
        let (size_bytes, holders) = self.sources(hash)?;
        let objects = self.objects(hash);
        if holders.is_empty() && objects.is_empty() {
            return Err(Error::Alone);
        }
        self.check_space(size_bytes)?;
        let mut failed = Vec::new();
        for (node, address) in holders {
            match self
                .fetch_from(hash, size_bytes, node, &address, transfer)
                .await
            {
                Ok(()) => {
                    info!(blob = %hash, from = %node, size_bytes, "fetched an original");
                    return Ok(());
                }
                Err(PeerError::Local(error)) => return Err(error),
                Err(error) => {
                    debug!(blob = %hash, from = %node, %error, "cannot fetch an original from a node");
                    failed.push(format!("node {node}: {error}"));
                }
            }
        }
        for object in objects {
            let path = self.incoming(hash);
            match Box::pin(object.download(&path)).await {
                Err(error) => failed.push(error.to_string()),
                Ok(hashed) => {
                    if self.adopt(hash, size_bytes, path, Some(hashed)).await? {
                        return Ok(());
                    }
                    failed.push(object.report_mismatch());
                }
            }
        }
        Err(Error::NoHolder(failed.join("; ")))
    }

    /// The files in buckets and archives to try in turn. An archive can fail to read a file for a
    /// long time without it counting as damaged.
    fn objects(&self, hash: BlobHash) -> Vec<Object> {
        let Some(first) = self.inner.store.object(&hash) else {
            return Vec::new();
        };

        let archives = self.inner.store.configured_archives();
        let mut objects =
            archives.map_or_else(Vec::new, |archives| archives.fallbacks(&hash, &first));
        objects.insert(0, first);
        objects
    }

    /// Path of the temporary file into which an original is fetched.
    pub(super) fn incoming(&self, hash: BlobHash) -> PathBuf {
        self.inner.folder.join(format!("{hash}.part"))
    }

    /// Checks that the disk can take `size_bytes` more and keep its reserve.
    pub fn check_space(&self, size_bytes: u64) -> Result<(), Error> {
        let free_bytes = self.inner.store.space()?.free_bytes;
        if size_bytes.saturating_add(self.inner.reserve_bytes) > free_bytes {
            return Err(Error::NoSpace {
                size_bytes,
                free_bytes: free_bytes.saturating_sub(self.inner.reserve_bytes),
            });
        }
        Ok(())
    }

    /// The free disk space above the reserve.
    pub(super) fn spare_bytes(&self) -> Result<u64, Error> {
        let free_bytes = self.inner.store.space()?.free_bytes;
        Ok(free_bytes.saturating_sub(self.inner.reserve_bytes))
    }

    /// Returns the size of the original and the nodes that have it: reachable ones first, and among
    /// them those at this site. If this node can read the original from a bucket itself, only nodes
    /// with their own copy are listed.
    pub(crate) fn holders(&self, hash: BlobHash) -> Result<(u64, Vec<(NodeId, String)>), Error> {
        let me = self.inner.catalog.node();
        let is_in_bucket = self.inner.store.object(&hash).is_some();
        let unreachable = self.unreachable_nodes();
        self.inner.catalog.read(|catalog| {
            let video = catalog
                .originals_of_blob(&hash)
                .next()
                .ok_or(Error::Unwanted(hash))?;
            let distrusted = self.inner.distrusted.lock();
            let site = catalog.node(me).map(|node| node.site.clone());
            // Videos with the same original can have different holders.
            let videos = || catalog.originals_of_blob(&hash);
            let all: BTreeSet<NodeId> = videos().flat_map(|it| catalog.suppliers(it)).collect();
            let mut holders: Vec<_> = all
                .into_iter()
                .filter(|&holder| holder != me)
                .filter(|holder| !is_in_bucket || videos().any(|it| it.copies.contains(holder)))
                .filter_map(|holder| catalog.node(holder))
                .filter(|node| !node.address.is_empty())
                .collect();
            let rank = |node: &Node| {
                let is_wrong = distrusted.contains(&(node.id, hash));
                let is_remote = Some(&node.site) != site.as_ref();
                (is_wrong, unreachable.contains(&node.id), is_remote)
            };
            holders.sort_by_key(|node| (rank(node), node.id));
            if me.is_pool_worker() {
                // Spread a pool's reads over the holders that are equally near.
                for equal in holders.chunk_by_mut(|one, other| rank(one) == rank(other)) {
                    let turn = usize::try_from(me.0).unwrap_or(0) % equal.len();
                    equal.rotate_left(turn);
                }
            }
            let holders = holders.iter().map(|node| (node.id, node.address.clone()));
            Ok((video.size_bytes, holders.collect()))
        })
    }

    pub(super) fn unreachable_nodes(&self) -> BTreeSet<NodeId> {
        let mut unreachable = self.inner.catalog.offline_nodes();
        let mut failed_at = self.inner.failed_at.lock();
        failed_at.retain(|_, at| at.elapsed() < UNREACHABLE_FOR);
        unreachable.extend(failed_at.keys());
        unreachable
    }

    /// Starts to time a transfer from `node`; the result takes its size. A transfer from a relay says
    /// nothing about the way to that node.
    fn measure(&self, hash: BlobHash, node: NodeId) -> impl FnOnce(u64) {
        let (started, is_relayed) = (Instant::now(), self.is_relay(hash, node));
        move |bytes| {
            if !is_relayed {
                self.inner.speeds.record(node, bytes, started.elapsed());
            }
        }
    }

    async fn fetch_from(
        &self,
        hash: BlobHash,
        size_bytes: u64,
        node: NodeId,
        address: &str,
        transfer: &Transfer,
    ) -> Result<(), PeerError> {
        let peer = self.connect(node, address).await?;
        let path = self.incoming(hash);
        let (record, class) = (self.measure(hash, node), transfer.class.subscribe());
        record(peer.download(self, hash, size_bytes, &path, class).await?);
        if self.adopt(hash, size_bytes, path, None).await? {
            return Ok(());
        }
        warn!(blob = %hash, from = %node, "discarded an original that does not match its hash");
        self.distrust(node, hash);
        Err(PeerError::Wrong)
    }

    /// Moves a complete file into the store. If its hash is wrong, removes it and returns false.
    /// Without `hashed`, it reads the file first.
    async fn adopt(
        &self,
        hash: BlobHash,
        size_bytes: u64,
        path: PathBuf,
        hashed: Option<Hashed>,
    ) -> Result<bool, Error> {
        let store = self.inner.store.clone();
        let transfer = self.transfer(hash, Class::Original);
        let storing = Arc::clone(&transfer.storing).lock_owned().await;
        let entered = blocking(move || {
            // Otherwise the next caller could truncate the file after its hash was checked.
            let _held = (storing, transfer);
            let (found, chunks) = if let Some(hashed) = hashed {
                hashed
            } else {
                let file = File::open(&path).map_err(io("cannot open", &path))?;
                hash_with_chunks(&file, |_, _| ()).map_err(io("cannot read", &path))?
            };
            if found == hash {
                // A job's original is protected by the job. Callers that record a copy have a pin.
                drop(store.adopt(&path, &hash)?);
                store.keep_chunk_hashes(&hash, size_bytes, chunks);
                return Ok(true);
            }
            fs::remove_file(&path).map_err(io("cannot remove", &path))?;
            Ok(false)
        });
        entered.await
    }

    pub(super) async fn connect(
        &self,
        node: NodeId,
        address: &str,
    ) -> Result<Arc<Peer>, PeerError> {
        let (cluster, pool) = self.inner.peers.as_ref().ok_or(PeerError::Missing)?;
        let name = peer_name(node, *cluster);
        let connected = pool.connection(address, &name).await;
        let connection = connected.inspect_err(|_| {
            let mut failed_at = self.inner.failed_at.lock();
            failed_at.insert(node, Instant::now());
        })?;
        let mut connections = self.inner.connections.lock();
        let known = connections.get(&node);
        if let Some(peer) =
            known.filter(|peer| peer.connection.stable_id() == connection.stable_id())
        {
            return Ok(Arc::clone(peer));
        }
        let link = self.inner.link.get_or_init(Link::unlimited);
        let peer = Arc::new(Peer::new(link, node, connection));
        connections.insert(node, Arc::clone(&peer));
        Ok(peer)
    }

    /// Reads a range of an original from a node that has it.
    ///
    /// # Errors
    /// No node supplies it.
    pub async fn read(&self, hash: BlobHash, offset: u64, length: u64) -> Result<Bytes, Error> {
        let any = |_: &[u8]| Some(());
        let (bytes, ()) = self.read_verified(hash, offset, length, any).await?;
        Ok(bytes)
    }

    /// Like [`Self::read`], but verifies the data. A node whose data fails `verify_chunk` is skipped.
    pub(super) async fn read_verified<T: Send + 'static>(
        &self,
        hash: BlobHash,
        offset: u64,
        length: u64,
        verify_chunk: impl Fn(&[u8]) -> Option<T> + Clone + Send + 'static,
    ) -> Result<(Bytes, T), Error> {
        let (size_bytes, holders) = self.sources(hash)?;
        let objects = self.objects(hash);
        if holders.is_empty() && objects.is_empty() {
            return Err(Error::Alone);
        }
        let end = size_bytes.min(offset.saturating_add(length.min(PART_BYTES)));
        let mut failed = Vec::new();
        for (node, address) in holders {
            let read = async {
                let peer = self.connect(node, &address).await?;
                let record = self.measure(hash, node);
                let bytes = peer.read_part(hash, offset, end).await?;
                record(bytes.len() as u64);
                let (verify_chunk, read) = (verify_chunk.clone(), bytes.clone());
                let proof = blocking(move || verify_chunk(&read)).await;
                let Some(proof) = proof else {
                    self.distrust(node, hash);
                    return Err(PeerError::Wrong);
                };
                Ok((bytes, proof))
            };
            match read.await {
                Ok(found) => return Ok(found),
                Err(error) => failed.push(format!("node {node}: {error}")),
            }
        }
        for object in objects {
            match object.read(offset..end).await {
                Ok(bytes) => {
                    let read = bytes.clone();
                    let verify_chunk = verify_chunk.clone();
                    if let Some(proof) = blocking(move || verify_chunk(&read)).await {
                        return Ok((bytes, proof));
                    }
                    failed.push(object.report_mismatch());
                }
                Err(error) => failed.push(error.to_string()),
            }
        }
        Err(Error::NoHolder(failed.join("; ")))
    }

    pub(super) fn distrust(&self, node: NodeId, hash: BlobHash) {
        let mut distrusted = self.inner.distrusted.lock();
        distrusted.insert((node, hash));
    }
}

pub(super) fn io(action: &'static str, path: &Path) -> impl FnOnce(std::io::Error) -> Error {
    move |source| Error::Io {
        action,
        path: path.to_owned(),
        source,
    }
}
