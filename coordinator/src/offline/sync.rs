//! Imports this node's pending items into the catalogue while it can reach a majority.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::upload::offline::{File, Item, ItemId, PendingProxy};
use futures::future::{BoxFuture, join_all};
use protocol::id::{NodeId, VideoId};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tracing::{error, info, warn};

use crate::raft::{self, Handle};

/// Interval between checks for items to import.
const EVERY: Duration = Duration::from_millis(250);
/// Delay after a round in which an import failed.
const RETRY: Duration = Duration::from_secs(2);
/// Number of items that are imported at once, so that they share log entries.
const BATCH: usize = 64;
/// Progress is logged after this many batches.
const LOG_EVERY: usize = 16;
/// How long a record is kept after its import. The other nodes at the site show the item until
/// their replicas have the video.
const LINGER: Duration = Duration::from_secs(2);
/// Timeout for a committed import to appear in the local replica.
const VISIBLE_WITHIN: Duration = Duration::from_secs(10);
/// How long the holder of a copy leaves the import to an offline receiving node, which has the
/// render. That node's status report may not have arrived yet.
const OFFLINE_GRACE: Duration = Duration::from_secs(15);
/// The same for a receiving node that is online, but may have lost its record.
const ONLINE_GRACE: Duration = Duration::from_mins(10);

/// The steps of a sync that involve the node's files. Each can be called again for the same item.
pub trait Hooks: Send + Sync + 'static {
    /// Whether this node's blob store has the original. If not, the video is imported without this
    /// node's copy. After an error, the import is tried again later.
    fn copy_is_stored<'a>(&'a self, file: &'a File) -> BoxFuture<'a, io::Result<bool>>;

    /// Durably puts the finished units of `file.render` into the outbox, with epoch 0. After an
    /// error, the video is imported without its render.
    fn before_adopt<'a>(&'a self, file: &'a File) -> BoxFuture<'a, io::Result<()>>;

    /// The same for the file of a finished proxy. After an error, the cluster renders it again.
    fn before_adopt_proxy<'a>(&'a self, proxy: &'a PendingProxy) -> BoxFuture<'a, io::Result<()>>;

    /// The item is in the local replica, and its record is about to be removed.
    fn synced<'a>(&'a self, item: &'a Item) -> BoxFuture<'a, ()>;
}

type Proxies = BTreeMap<VideoId, Vec<PendingProxy>>;

/// The sync service.
pub struct Service {
    catalog: Handle,
    hooks: Arc<dyn Hooks>,
}

impl fmt::Debug for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Service").finish_non_exhaustive()
    }
}

#[derive(Debug, thiserror::Error)]
enum Error {
    #[error(transparent)]
    Raft(#[from] raft::Error),
    #[error("cannot check the original: {0}")]
    Original(#[from] io::Error),
}

impl Service {
    pub fn new(catalog: &Handle, hooks: Arc<dyn Hooks>) -> Self {
        let catalog = catalog.without_local_view();
        Self { catalog, hooks }
    }

    /// Runs until `shutdown`. An interrupted sync continues at the next start.
    pub fn run(self, shutdown: CancellationToken) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            shutdown.run_until_cancelled(self.keep_syncing()).await;
        })
    }

    async fn keep_syncing(&self) {
        let pending = self.catalog.pending();
        let mut changes = pending.changes();
        let mut connected_at = None;
        loop {
            changes.mark_unchanged();
            let items = pending.stored_items();
            if items.is_empty() {
                connected_at = None;
                // The sender lives as long as `pending`.
                drop(changes.changed().await);
                continue;
            }
            if !self.catalog.has_majority() {
                connected_at = None;
                self.remove_expired_sessions(&items).await;
                sleep(EVERY).await;
                continue;
            }
            let connected_for = connected_at.get_or_insert_with(Instant::now).elapsed();
            let due = self.due(items, connected_for);
            let is_done = due.is_empty() || self.sync_all(&due).await;
            sleep(if is_done { EVERY } else { RETRY }).await;
        }
    }

    async fn remove_expired_sessions(&self, items: &[Arc<Item>]) {
        let now = self.catalog.now();
        for item in items {
            // A sign-in with details still has to reach the audit log.
            if let Item::SignIn(sign_in) = &**item
                && sign_in.session.valid_until <= now
                && sign_in.session.details.is_none()
                && let Err(error) = self.catalog.pending().remove(item.id()).await
            {
                warn!(%error, "cannot remove an expired session");
            }
        }
    }

    /// The items that this node should import now, in order.
    fn due(&self, mut items: Vec<Arc<Item>>, connected_for: Duration) -> Vec<Arc<Item>> {
        let pending = self.catalog.pending();
        let offline: BTreeSet<NodeId> = self.catalog.offline(&[]);
        let is_due = |item: &Item| {
            if let Some(proxy) = item.as_proxy() {
                let file = pending.get(ItemId::File(proxy.video));
                return file.is_none_or(|file| self.catalog.read(|all| all.has_imported(&file)));
            }
            if pending.is_own(item.id()) || connected_for >= ONLINE_GRACE {
                return true;
            }
            self.catalog.read(|catalog| {
                let receiver = catalog.node(item.node());
                let is_gone = offline.contains(&item.node())
                    || receiver.is_none_or(|node| node.removed_at.is_some());
                catalog.has_imported(item) || (is_gone && connected_for >= OFFLINE_GRACE)
            })
        };
        items.retain(|item| item.is_complete() && is_due(item));
        items.sort_by_key(|item| item.order());
        items
    }

    /// Returns whether all items were synced.
    async fn sync_all(&self, items: &[Arc<Item>]) -> bool {
        let total = items.len();
        info!(total, "syncing the items that were accepted offline");
        // Each kind is finished before the next one starts.
        let kinds = items.chunk_by(|a, b| a.order().0 == b.order().0);
        let batches: Vec<_> = kinds.flat_map(|kind| kind.chunks(BATCH)).collect();
        let (mut synced, proxies) = (Vec::new(), self.own_proxies());
        for (number, batch) in batches.into_iter().enumerate() {
            let done = join_all(batch.iter().map(|item| self.sync(item.id(), &proxies))).await;
            synced.extend(done.into_iter().flatten());
            if !self.catalog.has_majority() {
                break;
            }
            if (number + 1).is_multiple_of(LOG_EVERY) {
                info!(synced = synced.len(), total, "sync in progress");
            }
        }
        sleep(LINGER).await;
        // Without this, a restart during the next outage would find neither record nor video.
        if let Err(error) = self.catalog.persist_replica().await {
            warn!(%error, "cannot store the position of the replica; the records are kept");
            for item in synced.drain(..) {
                drop(self.catalog.pending().end_sync(item.id(), false).await);
            }
        }
        let mut removed = 0;
        for batch in synced.chunks(BATCH) {
            let done = join_all(batch.iter().map(|item| self.finish(item))).await;
            removed += done.into_iter().filter(|is_removed| *is_removed).count();
        }
        info!(synced = removed, left = total - removed, "sync finished");
        removed == total
    }

    fn own_proxies(&self) -> Proxies {
        let mut by_video = Proxies::new();
        let items = self.catalog.pending().own_items();
        for proxy in items.iter().filter_map(|item| item.as_proxy()) {
            by_video.entry(proxy.video).or_default().push(proxy.clone());
        }
        by_video
    }

    /// Imports an item, and returns it if it is now in the local replica.
    async fn sync(&self, id: ItemId, proxies: &Proxies) -> Option<Arc<Item>> {
        let pending = self.catalog.pending();
        let record = pending.begin_sync(id).await?;
        match self.import(&record.item, record.is_own, proxies).await {
            Ok(()) => Some(record.item),
            Err(error) => {
                warn!(item = %id, %error, "cannot sync an item; it is kept and tried again");
                health::report_error("sync of pending items", error);
                // The outage may go on for days, and the render must be able to continue.
                drop(pending.end_sync(id, false).await);
                None
            }
        }
    }

    async fn import(&self, item: &Item, is_own: bool, proxies: &Proxies) -> Result<(), Error> {
        let (mut has_copy, mut has_render) = (false, false);
        if let Item::File(file) = item {
            let video = file.video;
            has_copy = self.hooks.copy_is_stored(file).await?;
            if !has_copy {
                error!(%video, "the original of an upload is missing on this node");
            }
            if is_own && file.render.is_some() {
                match self.hooks.before_adopt(file).await {
                    Ok(()) => has_render = true,
                    Err(error) => warn!(%video, %error, "cannot adopt a render; rendering again"),
                }
            }
        }

        let proxies = match item {
            Item::File(file) => proxies.get(&file.video).map_or(&[][..], Vec::as_slice),
            Item::Proxy(_) if self.catalog.read(|all| all.has_imported(item)) => &[],
            Item::Proxy(proxy) => std::slice::from_ref(&**proxy),
            _ => &[],
        };
        let (me, proxies) = (self.catalog.node(), self.prepare_proxies(proxies).await);
        for command in item.commands_with_proxies(me, has_copy, has_render, proxies) {
            self.catalog.propose(Caller::Node, command).await?;
        }
        // A proposal can succeed while the replica still lags.
        let visible = timeout(VISIBLE_WITHIN, self.catalog.linearize()).await;
        Ok(visible.unwrap_or(Err(raft::Error::Timeout))?)
    }

    /// Puts the finished ones among `proxies` into the outbox, and returns them.
    async fn prepare_proxies(&self, proxies: &[PendingProxy]) -> Vec<PendingProxy> {
        let mut prepared = Vec::new();
        for proxy in proxies.iter().filter(|proxy| proxy.totals.is_some()) {
            match self.hooks.before_adopt_proxy(proxy).await {
                Ok(()) => prepared.push(proxy.clone()),
                Err(error) => {
                    warn!(video = %proxy.video, %error, "cannot adopt a proxy; rendering again");
                }
            }
        }
        prepared
    }

    /// Removes the record of an imported item, and returns whether that succeeded.
    async fn finish(&self, item: &Item) -> bool {
        self.hooks.synced(item).await;
        let removed = self.catalog.pending().end_sync(item.id(), true).await;
        if let Err(error) = &removed {
            warn!(item = %item.id(), %error, "cannot remove the record of a synced item");
        }
        removed.is_ok()
    }
}
