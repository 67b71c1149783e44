//! Shares the items that are waiting to sync between the nodes that can reach each other.
//!
//! Each node pushes the changes to its own items to the other voters and learners (`feed`), which
//! keep them in memory (`inbox`). It also asks other nodes to copy its uploaded files (`copy`). A
//! node that neither has nor shows any items sends nothing.

mod copy;
mod feed;
mod inbox;
mod list_copy;
mod server;
mod wire;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use catalog::cluster::node::Role;
use coordinator::raft;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use node_base::runtime::now;
use parking_lot::Mutex;
use protocol::id::NodeId;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tracing::debug;

pub use copy::copy_targets;
pub use list_copy::ListPeers;

use self::feed::Feed;
use self::inbox::Inbox;
use self::wire::{Request, Response};
use crate::blob::Fetcher;
use crate::blob::replicate::reachable;
use node_cluster::node_status::Table;
use node_cluster::rpc;

/// Minimum time between two updates, so that frequent changes share a request.
const TICK: Duration = Duration::from_millis(250);
/// Interval of empty updates, from which a node notices that a peer has restarted.
const CHECK_EVERY: Duration = Duration::from_secs(5);
/// A node whose items are shown here is asked about them after it has been silent for this long.
const SILENT_MAX: Duration = Duration::from_secs(15);
/// Delay after an update that failed.
const RETRY: Duration = Duration::from_secs(1);
const RESPONSE_WITHIN: Duration = Duration::from_secs(10);

/// Exchanges pending items with the other nodes, and answers their requests. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Exchange {
    client: rpc::Client,
    statuses: watch::Receiver<Table>,
    originals: Fetcher,
    /// The items of each other node, and when that node was last heard from.
    inboxes: Arc<Mutex<BTreeMap<NodeId, (Inbox, Instant)>>>,
}

impl Exchange {
    /// `client` must use the `OFFLINE` protocol.
    pub fn new(client: rpc::Client, statuses: watch::Receiver<Table>, originals: Fetcher) -> Self {
        Self {
            client,
            statuses,
            originals,
            inboxes: Arc::default(),
        }
    }

    /// Runs until `shutdown`.
    pub async fn run(self, shutdown: CancellationToken) {
        let all = async { tokio::join!(self.push(), self.copy_files(), self.prune()) };
        Box::pin(shutdown.run_until_cancelled(all)).await;
    }

    /// Keeps the other nodes up to date with this node's own items.
    async fn push(&self) {
        let pending = self.catalog().pending();
        let mut changes = pending.changes();
        // The feeds that have no request in flight, each with the time of its last response.
        let mut idle = BTreeMap::<NodeId, (Feed, Instant)>::new();
        let mut busy = BTreeSet::new();
        let mut running = FuturesUnordered::new();
        loop {
            changes.mark_unchanged();
            let items = pending.own_items();
            if items.is_empty() {
                idle.retain(|_, (feed, _)| !feed.is_empty());
            }
            // Read the index after the items, so that it covers the import of each removed item.
            let applied = self.applied();
            let peers = self.peers();
            for (&node, &is_near) in &peers {
                let is_needed = is_near || self.catalog().is_disconnected();
                if is_needed && !items.is_empty() && !busy.contains(&node) {
                    idle.entry(node)
                        .or_insert_with(|| (Feed::default(), Instant::now()));
                }
            }
            // A peer that returns gets all items again, or asks whether there are any.
            idle.retain(|node, _| peers.contains_key(node));
            for node in peers.into_keys() {
                let Some((mut feed, at)) = idle.remove(&node) else {
                    continue;
                };
                match feed.next(&items, applied, at.elapsed() >= CHECK_EVERY) {
                    Some(update) => {
                        busy.insert(node);
                        running.push(self.send(node, feed, Request::Update(update)));
                    }
                    None => drop(idle.insert(node, (feed, at))),
                }
            }
            if items.is_empty() && idle.is_empty() && running.is_empty() {
                // The sender lives as long as `pending`.
                drop(changes.changed().await);
                continue;
            }
            let collect = async {
                while let Some((node, feed)) = running.next().await {
                    busy.remove(&node);
                    idle.insert(node, (feed, Instant::now()));
                }
                std::future::pending::<()>().await;
            };
            let _elapsed = timeout(TICK, collect).await;
        }
    }

    async fn send(&self, node: NodeId, feed: Feed, update: Request) -> (NodeId, Feed) {
        if self.call(node, &update, RESPONSE_WITHIN).await == Some(Response::Done) {
            return (node, feed);
        }
        sleep(RETRY).await;
        (node, Feed::default())
    }

    /// Stops showing the items that their nodes no longer have, once the replica has caught up.
    async fn prune(&self) {
        let mut changes = self.catalog().pending().changes();
        loop {
            let is_idle = self
                .inboxes
                .lock()
                .values()
                .all(|(inbox, _)| inbox.is_empty());
            if is_idle {
                drop(changes.changed().await);
                continue;
            }
            sleep(TICK).await;
            let (peers, applied) = (self.peers(), self.applied());
            let nodes: Vec<NodeId> = self.inboxes.lock().keys().copied().collect();
            for node in nodes {
                let is_silent = self
                    .inboxes
                    .lock()
                    .get(&node)
                    .is_some_and(|(inbox, heard_at)| {
                        !inbox.is_empty() && heard_at.elapsed() >= SILENT_MAX
                    });
                if !self.is_member(node) {
                    self.change_inbox(node, |inbox| !std::mem::take(inbox).is_empty());
                } else if is_silent && peers.contains_key(&node) {
                    self.probe(node).await;
                }
                let is_disconnected = self.catalog().is_disconnected();
                self.change_inbox(node, |inbox| inbox.prune(applied, is_disconnected));
            }
        }
    }

    /// Asks a silent node about its items. It may have synced them all and restarted.
    async fn probe(&self, node: NodeId) {
        let response = self.call(node, &Request::Probe, RESPONSE_WITHIN).await;
        if let Some((inbox, heard_at)) = self.inboxes.lock().get_mut(&node) {
            // Ignore the response if an update has overtaken it.
            if let Some(Response::NoItems { applied }) = response
                && heard_at.elapsed() >= SILENT_MAX
            {
                inbox.withdraw_all(applied);
            }
            *heard_at = Instant::now();
        }
    }

    /// Changes an inbox, and updates the local view if `change` returns true.
    fn change_inbox(&self, node: NodeId, change: impl FnOnce(&mut Inbox) -> bool) {
        let mut inboxes = self.inboxes.lock();
        if let Some((inbox, _)) = inboxes.get_mut(&node)
            && change(inbox)
        {
            self.catalog().pending().set_remote(node, inbox.items());
        }
    }

    async fn call(&self, node: NodeId, request: &Request, within: Duration) -> Option<Response> {
        let response = self.client.call(node, request, within).await;
        response
            .inspect_err(|error| debug!(%node, %error, "cannot exchange pending items"))
            .ok()
    }

    /// The other voters and learners that are online, and whether each is at this site.
    fn peers(&self) -> BTreeMap<NodeId, bool> {
        let (catalog, me) = (self.catalog(), self.catalog().node());
        if !catalog.accepts_offline() {
            return BTreeMap::new();
        }
        let is_online = reachable(catalog, &self.statuses(), now());
        catalog.read(|all| {
            let site = all.node(me).map(|node| &node.site);
            all.permanent_members()
                .filter(|node| node.id != me && node.role != Role::Worker && is_online(node.id))
                .map(|node| (node.id, Some(&node.site) == site))
                .collect()
        })
    }

    /// Whether `node` is a voter or learner. Items include sessions, so workers can't send any.
    fn is_member(&self, node: NodeId) -> bool {
        self.catalog().read(|all| {
            let mut members = all.permanent_members();
            members.any(|member| member.id == node && member.role != Role::Worker)
        })
    }

    /// Index of the last log entry in this node's replica.
    fn applied(&self) -> u64 {
        *self.catalog().changes().borrow()
    }

    const fn catalog(&self) -> &raft::Handle {
        &self.client.catalog
    }

    fn statuses(&self) -> Table {
        Table::clone(&self.statuses.borrow())
    }
}
