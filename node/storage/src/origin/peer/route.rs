//! Finds the nearest node that serves the origin, and fails over to the others.

use std::sync::Arc;
use std::time::Duration;

use coordinator::raft;
use futures::FutureExt as _;
use futures::stream::{FuturesUnordered, StreamExt as _};
use node_base::runtime::Reading;
use protocol::cluster::alpn::peer_name;
use protocol::id::{ClusterId, NodeId};
use quinn::Connection;
use transport::Pool;

use super::Forwarded;
use super::transfer::{Stream, interrupted};
use crate::bandwidth::{Link, Meter, Meters};

/// A node that can serve the origin.
#[derive(Debug, Clone)]
pub struct Peer {
    pub name: String,
    pub address: String,
    /// The name that its certificate must have.
    pub certificate_name: String,
    /// `None` in a command, which has no catalogue.
    pub id: Option<NodeId>,
    pub is_at_other_site: bool,
}

/// The connections of one protocol to the nodes that serve the origin. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Route {
    peers: Reading<Vec<Peer>>,
    /// Reads have their own connections, so that viewers never wait behind a write.
    reads: Lane,
    writes: Lane,
}

#[derive(Debug, Clone)]
struct Lane {
    pool: Pool,
    meters: Arc<Meters>,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Traffic {
    Reads,
    Writes,
}

/// A connection to one serving node.
#[derive(Debug, Clone)]
pub(super) struct Connected {
    pub(super) name: String,
    pub(super) meter: Option<Meter>,
    connection: Connection,
    is_at_other_site: bool,
}

impl Route {
    /// `peers` lists all nodes that could serve the origin. The pools must use the `ORIGIN` protocol.
    pub fn new(peers: Reading<Vec<Peer>>, pools: [Pool; 2], link: &Link) -> Self {
        let [reads, writes] = pools.map(|pool| Lane {
            pool,
            meters: Arc::new(Meters::new(link.clone())),
        });
        Self {
            peers,
            reads,
            writes,
        }
    }

    /// The voters and learners in `catalog`, for [`Self::new`].
    pub fn members(catalog: raft::Handle, cluster: ClusterId) -> Reading<Vec<Peer>> {
        Reading::new(move || {
            let me = catalog.node();
            catalog.read(|catalog| {
                let peers = catalog.voters_and_learners().map(|node| Peer {
                    name: node.name.clone(),
                    address: node.address.clone(),
                    certificate_name: peer_name(node.id, cluster),
                    id: Some(node.id),
                    is_at_other_site: catalog.sites_between(me, node.id).is_some(),
                });
                peers.collect()
            })
        })
    }

    pub(super) fn all_peers(&self) -> Vec<Peer> {
        self.peers.read()
    }

    /// The shortest round-trip time to `peer`.
    pub(super) async fn round_trip(&self, peer: &Peer) -> Option<Duration> {
        let connected = self.reads.connect(peer).await.ok()?;
        Some(connected.connection.stats().path.min_rtt)
    }

    /// The known nodes among `names`.
    pub(in crate::origin) fn peers(&self, names: &[String]) -> Vec<Peer> {
        let mut peers = self.peers.read();
        peers.retain(|peer| names.contains(&peer.name) && !peer.address.is_empty());
        peers
    }

    /// Runs `request` on the nearest of the nodes `names`, and on the next one after an outage.
    pub(super) async fn run<T, F>(
        &self,
        names: &[String],
        traffic: Traffic,
        request: impl Fn(Connected) -> F,
    ) -> Result<T, Forwarded>
    where
        F: Future<Output = Result<T, Forwarded>>,
    {
        let lane = match traffic {
            Traffic::Reads => &self.reads,
            Traffic::Writes => &self.writes,
        };
        let mut peers = self.peers(names);
        let mut failure = None;
        let mut has_reconnected = false;

        while let Some(connected) = lane.nearest(&peers, &mut failure).await {
            let error = match request(connected.clone()).await {
                Err(error) if error.is_outage() => error,
                result => return result,
            };
            // A connection that was open before the node restarted fails only once.
            let is_closed = connected.connection.close_reason().is_some();
            if !is_closed || std::mem::replace(&mut has_reconnected, true) {
                peers.retain(|peer| peer.name != connected.name);
            }
            failure = Some(error.on_node(&connected.name));
        }

        Err(failure.unwrap_or_else(|| {
            Forwarded::unavailable(format!(
                "no node that serves it is a member of the cluster: {}",
                names.join(", ")
            ))
        }))
    }
}

impl Lane {
    /// The nearest peer with an open connection, or else the first to respond. The dials to the
    /// others continue, so that later requests can choose among them.
    async fn nearest(&self, peers: &[Peer], failure: &mut Option<Forwarded>) -> Option<Connected> {
        let open = peers.iter().map(|peer| self.connect(peer).now_or_never());
        let open = open.filter_map(|connected| connected?.ok());
        if let Some(nearest) = open.min_by_key(|it| (it.is_at_other_site, it.connection.rtt())) {
            return Some(nearest);
        }

        let mut dials = FuturesUnordered::new();
        for peer in peers {
            dials.push(self.connect(peer));
        }
        while let Some(dialled) = dials.next().await {
            match dialled {
                Ok(connected) => return Some(connected),
                // The failure of a node that has responded says more.
                Err(error) => drop(failure.get_or_insert(error)),
            }
        }
        None
    }

    async fn connect(&self, peer: &Peer) -> Result<Connected, Forwarded> {
        let connection = self.pool.connection(&peer.address, &peer.certificate_name);
        let connection = connection.await;
        let connection =
            connection.map_err(|error| Forwarded::unavailable(error).on_node(&peer.name))?;

        Ok(Connected {
            name: peer.name.clone(),
            meter: peer.id.map(|id| self.meters.of(id, &connection)),
            is_at_other_site: peer.is_at_other_site,
            connection,
        })
    }
}

impl Connected {
    pub(super) async fn open(&self) -> Result<Stream, Forwarded> {
        let streams = self.connection.open_bi().await.map_err(interrupted)?;
        Ok(Stream::new(&self.connection, streams, self.meter.clone()))
    }
}
