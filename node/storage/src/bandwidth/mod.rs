//! The link of this node's site: its bandwidth limit, throughput and backlog.
//!
//! Traffic to other sites and to a remote origin needs credit from the site's token buckets, one for
//! each direction. Credits are small, and go to the highest [`Class`] that is waiting. Raft and
//! status reports don't use this module, so they never wait.

mod bucket;
mod deadline;
mod meter;
mod rate_limiter;
mod schedule;
mod sharing;
#[cfg(test)]
mod tests;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use coordinator::raft;
pub use deadline::timeout;
pub use meter::{Meter, Meters};
use node_base::runtime::spawn;
use parking_lot::Mutex;
use protocol::cluster::bandwidth::Request;
pub use protocol::cluster::bandwidth::{Class, Direction};
use protocol::cluster::node_status::SiteTraffic;
pub use schedule::{limit_at, time_to_transfer};
use sharing::{Members, Sharing};
use tokio::time::{Instant, sleep};

use node_cluster::rpc;

/// Interval at which the limit is looked up and the throughput is measured.
const REFRESH_EVERY: Duration = Duration::from_secs(1);

/// Payload bytes for each byte of TCP, IP and TLS headers, in full packets of 1,500 bytes.
const TCP_PAYLOAD_RATIO: u64 = 26;

/// A backlog of data that has to cross the link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Queue {
    OriginalsIn,
    OriginalsOut,
    RenditionsIn,
    RenditionsOut,
}

/// Where this node's requests to the origin go.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum OriginSite {
    /// To a share or a bucket, which is at this site if the site's settings say so.
    #[default]
    AsConfigured,
    /// To its own disk, or to a node at its site.
    Own,
    /// To a node at another site.
    Other,
}

/// This node's use of its site's link. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Link {
    inner: Arc<Inner>,
}

#[derive(Debug, Default)]
struct Inner {
    sharing: Option<Sharing>,
    origin_site: Mutex<OriginSite>,
    origin_is_remote: AtomicBool,
    /// Current limit in bytes per second; 0 is unlimited.
    limit: AtomicU64,
    /// Bytes since the last measurement, by direction.
    bytes: [AtomicU64; 2],
    /// Moving average in bytes per second, by direction.
    rates: [AtomicU64; 2],
    backlogs: [AtomicU64; 4],
}

impl Link {
    /// Follows the settings of this node's site until the last clone is dropped. `client` must use
    /// the `BANDWIDTH` protocol.
    pub fn start(client: rpc::Client) -> Self {
        let inner = Arc::new(Inner {
            sharing: Some(Sharing::start(client)),
            ..Inner::default()
        });
        inner.refresh();
        spawn(follow(Arc::downgrade(&inner)));
        spawn(probe(Arc::downgrade(&inner)));
        Self { inner }
    }

    /// A link without a limit, on which the origin is local.
    pub fn unlimited() -> Self {
        Self {
            inner: Arc::default(),
        }
    }

    pub fn set_origin_site(&self, site: OriginSite) {
        let before = std::mem::replace(&mut *self.inner.origin_site.lock(), site);
        if before != site {
            self.inner.refresh();
        }
    }

    /// Whether traffic to and from the origin crosses the link.
    pub fn origin_is_remote(&self) -> bool {
        self.inner.origin_is_remote.load(Ordering::Relaxed)
    }

    /// The site's current limit in bytes per second.
    pub fn limit(&self) -> Option<u64> {
        Some(self.inner.limit.load(Ordering::Relaxed)).filter(|&limit| limit > 0)
    }

    pub fn set_backlog(&self, queue: Queue, bytes: u64) {
        self.inner.backlogs[queue as usize].store(bytes, Ordering::Relaxed);
    }

    /// This node's throughput and backlog. `waiting_to_sync` is always 0.
    pub fn traffic(&self) -> SiteTraffic {
        let rate =
            |direction: Direction| self.inner.rates[direction as usize].load(Ordering::Relaxed);
        let backlog = |queue: Queue| self.inner.backlogs[queue as usize].load(Ordering::Relaxed);
        SiteTraffic {
            sent_bytes_per_s: rate(Direction::Out),
            received_bytes_per_s: rate(Direction::In),
            originals_to_receive_bytes: backlog(Queue::OriginalsIn),
            originals_to_send_bytes: backlog(Queue::OriginalsOut),
            renditions_to_receive_bytes: backlog(Queue::RenditionsIn),
            renditions_to_send_bytes: backlog(Queue::RenditionsOut),
            waiting_to_sync: 0,
        }
    }

    /// Waits for credit to transfer data to or from a remote origin, and counts it as transferred.
    /// Returns its size: between 1 and `bytes`.
    pub(crate) async fn origin_credit(
        &self,
        direction: Direction,
        class: Class,
        bytes: usize,
    ) -> usize {
        let most = self.limit().map_or(u64::MAX, bucket::credit_bytes);
        let bytes = bytes.min(usize::try_from(most).unwrap_or(usize::MAX));
        let wire_bytes = bytes as u64 + bytes as u64 / TCP_PAYLOAD_RATIO;
        self.acquire(direction, class, wire_bytes).await;
        self.count(direction, wire_bytes);
        bytes
    }

    async fn credit(&self, direction: Direction, class: Class, bytes: u64) -> u64 {
        let bytes = bytes.min(self.limit().map_or(u64::MAX, bucket::credit_bytes));
        self.acquire(direction, class, bytes).await;
        bytes
    }

    async fn acquire(&self, direction: Direction, class: Class, bytes: u64) {
        if let (Some(sharing), Some(limit)) = (&self.inner.sharing, self.limit()) {
            let request = Request {
                direction,
                class,
                bytes,
            };
            // Boxed, so that the futures of unlimited transfers stay small.
            Box::pin(deadline::suspend(sharing.acquire(request, limit))).await;
        }
    }

    fn count(&self, direction: Direction, bytes: u64) {
        self.inner.bytes[direction as usize].fetch_add(bytes, Ordering::Relaxed);
    }

    fn catalog(&self) -> Option<&raft::Handle> {
        Some(&self.inner.sharing.as_ref()?.client.catalog)
    }
}

impl Inner {
    /// Reads the site's settings from the catalogue.
    fn refresh(&self) {
        let Some(sharing) = &self.sharing else { return };
        let handle = &sharing.client.catalog;
        let found = handle.read(|catalog| {
            let site = catalog.site(&catalog.node(handle.node())?.site)?;
            Some((site.clone(), Members::of(catalog, &site.name)))
        });
        let (site, members) = found.unzip();
        sharing.set_members(members.unwrap_or_default());
        let is_local = match *self.origin_site.lock() {
            OriginSite::AsConfigured => site.as_ref().is_some_and(|site| site.has_origin),
            OriginSite::Own => true,
            OriginSite::Other => false,
        };
        self.origin_is_remote.store(!is_local, Ordering::Relaxed);
        let limit = site.and_then(|site| limit_at(&site, handle.time_of_day()));
        self.limit.store(limit.unwrap_or(0), Ordering::Relaxed);
    }

    /// Adds the bytes of the last `elapsed` time to the moving averages, with weight 1/4.
    fn measure(&self, elapsed: Duration) {
        let millis = u64::try_from(elapsed.as_millis())
            .unwrap_or(u64::MAX)
            .max(1);
        for (bytes, rate) in self.bytes.iter().zip(&self.rates) {
            let sample = bytes.swap(0, Ordering::Relaxed).saturating_mul(1000) / millis;
            let average = (rate.load(Ordering::Relaxed) * 3 + sample) / 4;
            rate.store(average, Ordering::Relaxed);
        }
    }
}

async fn follow(link: Weak<Inner>) {
    loop {
        let start = Instant::now();
        sleep(REFRESH_EVERY).await;
        let Some(link) = link.upgrade() else { return };
        link.refresh();
        link.measure(start.elapsed());
    }
}

async fn probe(link: Weak<Inner>) {
    loop {
        sleep(REFRESH_EVERY).await;
        let Some(link) = link.upgrade() else { return };
        if let Some(sharing) = &link.sharing {
            sharing.probe().await;
        }
    }
}
