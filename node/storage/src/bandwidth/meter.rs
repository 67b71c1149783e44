//! Paces and measures one QUIC connection to a node at another site.
//!
//! Transfers get credit for their payload. A task compares that with the bytes on the wire, and
//! charges the difference to the site: headers, acknowledgements and retransmissions.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use node_base::runtime::spawn;
use parking_lot::Mutex;
use protocol::cluster::bandwidth::{Class, Direction};
use protocol::id::NodeId;
use quinn::Connection;

use super::Link;
use super::bucket::credit_bytes;

/// Interval between measurements with a limit, and without one.
const LIMITED_EVERY: Duration = Duration::from_millis(100);
const UNLIMITED_EVERY: Duration = Duration::from_millis(500);
/// Interval for checking whether a connection within a site now crosses sites.
const SAME_SITE_EVERY: Duration = Duration::from_secs(10);
/// Number of tasks that measure one connection: one for each direction.
const TASKS: usize = 2;

/// Size of the IP and UDP headers of a datagram.
const HEADER_BYTES_V4: u64 = 28;
const HEADER_BYTES_V6: u64 = 48;

/// The link as used by one connection. Within a site it does nothing. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Meter {
    link: Link,
    peer: NodeId,
    /// Payload bytes by direction.
    payload: Arc<[AtomicU64; 2]>,
}

/// The meters of a client's pooled connections.
#[derive(Debug)]
pub struct Meters {
    link: Link,
    /// The id and the meter of the current connection to each node.
    current: Mutex<BTreeMap<NodeId, (usize, Meter)>>,
}

impl Meters {
    pub fn new(link: Link) -> Self {
        Self {
            link,
            current: Mutex::default(),
        }
    }

    /// The meter of `connection`, which leads to `peer`.
    pub fn of(&self, peer: NodeId, connection: &Connection) -> Meter {
        let mut current = self.current.lock();
        let id = connection.stable_id();
        // The id of a closed connection can be reused, but its meter has no tasks then.
        let is_current =
            |known: usize, meter: &Meter| known == id && Arc::strong_count(&meter.payload) > TASKS;
        if let Some((known, meter)) = current.get(&peer)
            && is_current(*known, meter)
        {
            return meter.clone();
        }
        let meter = self.link.meter(peer, connection);
        current.insert(peer, (id, meter.clone()));
        meter
    }
}

impl Link {
    /// Measures a connection to `peer` until it closes or the meter is dropped. Call this once for
    /// each connection.
    pub fn meter(&self, peer: NodeId, connection: &Connection) -> Meter {
        let meter = Meter {
            link: self.clone(),
            peer,
            payload: Arc::default(),
        };
        if self.inner.sharing.is_some() {
            // Clone first, because a task ends if it counts too few clones.
            let tasks = [Direction::In, Direction::Out].map(|it| (meter.clone(), it));
            for (meter, direction) in tasks {
                spawn(meter.measure(connection.clone(), direction));
            }
        }
        meter
    }
}

impl Meter {
    /// The limit of this node's site in bytes per second, if it applies to this connection now.
    pub fn limit(&self) -> Option<u64> {
        self.link.limit().filter(|_| self.crosses_sites())
    }

    /// Whether either site has a limit, so that a transfer may have to wait for any length of time.
    pub fn can_wait(&self) -> bool {
        self.link.catalog().is_some_and(|handle| {
            handle.read(|catalog| catalog.is_link_limited(handle.node(), self.peer))
        })
    }

    fn crosses_sites(&self) -> bool {
        self.link.catalog().is_some_and(|handle| {
            handle.read(|catalog| catalog.sites_between(handle.node(), self.peer).is_some())
        })
    }

    /// Waits for credit, and returns its size: between 1 and `bytes`.
    pub async fn credit(&self, direction: Direction, class: Class, bytes: u64) -> u64 {
        match self.limit() {
            Some(_) => self.link.credit(direction, class, bytes).await,
            None => bytes,
        }
    }

    /// Records payload that was written to a stream or read from one.
    pub fn record(&self, direction: Direction, bytes: u64) {
        self.payload[direction as usize].fetch_add(bytes, Ordering::Relaxed);
    }

    async fn measure(self, connection: Connection, direction: Direction) {
        let (mut counted, mut charged) = (0, 0);
        // The tasks must not keep a connection open that no transfer uses any more.
        while connection.close_reason().is_none() && Arc::strong_count(&self.payload) > TASKS {
            let wire = wire_bytes(&connection, direction);
            let crosses_sites = self.crosses_sites();
            if crosses_sites {
                self.link.count(direction, wire.saturating_sub(counted));
            }
            counted = wire;
            let payload = self.payload[direction as usize].load(Ordering::Relaxed);
            let overhead = wire.saturating_sub(payload);
            let Some(limit) = self.limit() else {
                charged = overhead;
                let pause = if crosses_sites {
                    UNLIMITED_EVERY
                } else {
                    SAME_SITE_EVERY
                };
                tokio::time::sleep(pause).await;
                continue;
            };
            let owed = overhead.saturating_sub(charged).min(limit);
            if owed >= credit_bytes(limit) {
                // These bytes were sent already, so they go before everything else.
                self.link.acquire(direction, Class::Viewer, owed).await;
                charged += owed;
            }
            tokio::time::sleep(LIMITED_EVERY).await;
        }
    }
}

fn wire_bytes(connection: &Connection, direction: Direction) -> u64 {
    let stats = connection.stats();
    let udp = match direction {
        Direction::In => stats.udp_rx,
        Direction::Out => stats.udp_tx,
    };
    let header_bytes = if connection.remote_address().ip().to_canonical().is_ipv4() {
        HEADER_BYTES_V4
    } else {
        HEADER_BYTES_V6
    };
    udp.bytes + udp.datagrams * header_bytes
}
