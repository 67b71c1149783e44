//! Measures how far away the origin is, and finds a node near it that can relay large transfers.
//!
//! A store is reached over TCP, which slows to a crawl on a long link that loses packets. The
//! cluster's QUIC connections don't. A relay is used only if it is no detour.

use std::time::Duration;

use catalog::cluster::node::Role;
use coordinator::raft;
use futures::future::join_all;
use node_base::config;
use object_store::ObjectStoreExt as _;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tracing::info;

use crate::origin::{Opener, Origin, keys};

/// An origin is far away if its fastest response takes this long.
const FAR: Duration = Duration::from_millis(10);

const PING_TIMEOUT: Duration = Duration::from_secs(3);

/// Requests in one measurement. The first one also opens a connection.
const PINGS: usize = 3;

/// Interval between checks while there is a relay, or could be one.
const CHECK_EVERY: Duration = Duration::from_secs(5);

/// Interval between measurements of an origin that seems far. A busy moment can have delayed it.
const MEASURE_EVERY: Duration = Duration::from_mins(1);

/// Maximum number of nodes that are tried as relays.
const CANDIDATES_MAX: usize = 8;

/// How this node reaches the origin.
#[derive(Debug, Clone, Default)]
pub(in crate::origin) struct Path {
    /// Whether the origin is at another site, or responds as slowly as if it were.
    pub is_far: bool,
    pub relay: Option<Relay>,
}

#[derive(Debug, Clone)]
pub(in crate::origin) struct Relay {
    pub node: String,
    /// The origin through that node.
    pub origin: Origin,
}

pub(in crate::origin) struct Finder<'a> {
    pub opener: &'a Opener,
    pub catalog: &'a raft::Handle,
    pub origin: Origin,
}

impl Finder<'_> {
    /// Keeps `path` up to date for one origin. Never returns.
    pub(in crate::origin) async fn run(self, path: &watch::Sender<Path>) {
        path.send_replace(Path::default());
        let location = self.origin.location();
        let is_own_disk = self.origin.is_folder() && !location.is_shared;
        let can_measure = !self.origin.is_forwarded() && !is_own_disk;

        let (mut fastest, mut measured_at) = (Duration::MAX, None::<Instant>);
        loop {
            let is_declared_far = self.is_at_other_site();
            path.send_modify(|path| path.is_far |= is_declared_far);

            let is_due = measured_at.is_none_or(|at| at.elapsed() >= MEASURE_EVERY);
            if can_measure
                && fastest >= FAR
                && is_due
                && let Some(took) = self.origin.latency().await
            {
                (fastest, measured_at) = (fastest.min(took), Some(Instant::now()));
            }

            let is_slow = measured_at.is_some() && fastest >= FAR;
            let before = path.borrow().relay.clone().filter(|_| is_slow);
            let relay = match before {
                Some(relay) if relay.works().await => Some(relay),
                _ if is_slow => self.find(fastest).await,
                _ => None,
            };

            report_change(&path.borrow(), relay.as_ref());
            // A node that starts in an outage can't measure, and has only its site's files.
            let is_cut_off = can_measure && measured_at.is_none() && self.catalog.is_disconnected();
            let is_far = is_declared_far || is_slow || is_cut_off;
            path.send_replace(Path { is_far, relay });
            sleep(CHECK_EVERY).await;
        }
    }

    /// Whether the configuration puts the origin at another site.
    fn is_at_other_site(&self) -> bool {
        let has_origin_site = self.catalog.read(|all| {
            let mut sites = all.settings().sites.iter();
            sites.any(|site| site.has_origin)
        });
        self.opener.link.origin_is_remote() && (has_origin_site || self.origin.is_forwarded())
    }

    /// The best relay for an origin that responds directly within `direct`.
    async fn find(&self, direct: Duration) -> Option<Relay> {
        // Other nodes give a worker only the files of its jobs, which isn't enough for its users.
        let can_relay = self.catalog.read(|all| {
            let me = all.node(self.catalog.node());
            me.is_some_and(|node| node.role != Role::Worker)
        });
        if !can_relay {
            return None;
        }
        let location = self.origin.location();
        let mut peers = self.opener.route.all_peers();
        peers.retain(|peer| peer.is_at_other_site && location.is_direct_on(&peer.name));
        peers.truncate(CANDIDATES_MAX);

        let tries = peers.into_iter().map(|peer| async move {
            let origin = self.through(&peer.name)?;
            let relayed = origin.latency().await?;
            let to_peer = self.opener.route.round_trip(&peer).await?;
            let node = peer.name;
            is_worthwhile(direct, relayed, to_peer).then_some((relayed, Relay { node, origin }))
        });
        let found = join_all(tries).await.into_iter().flatten();
        found.min_by_key(|(took, _)| *took).map(|(_, relay)| relay)
    }

    fn through(&self, node: &str) -> Option<Origin> {
        let Opener {
            configured,
            data_dir,
            route,
            ..
        } = self.opener;
        let section = config::Origin {
            nodes: vec![node.to_owned()],
            ..configured.at(self.origin.location()).ok()?
        };
        Origin::through_peers(&section, data_dir, route.clone(), self.origin.version()).ok()
    }
}

impl Relay {
    pub(in crate::origin) fn is_failing(&self) -> bool {
        self.origin.trouble().borrow().is_some()
    }

    /// A slow response doesn't count as a failure, because transfers can fill the link.
    async fn works(&self) -> bool {
        let ping = timeout(PING_TIMEOUT, self.origin.ping(keys::PING));
        !self.is_failing() && ping.await.unwrap_or(true)
    }
}

impl Origin {
    /// The time of the fastest of a few small requests; `None` if one fails.
    async fn latency(&self) -> Option<Duration> {
        let mut fastest = Duration::MAX;
        for _ in 0..PINGS {
            // An NFS client remembers that a name is missing, and would answer by itself.
            let unique = format!("{}-{}", keys::PING, uuid::Uuid::now_v7());
            let key = if self.is_forwarded() {
                keys::PING
            } else {
                &unique
            };

            let began = Instant::now();
            let has_responded = timeout(PING_TIMEOUT, self.ping(key)).await.ok()?;
            fastest = fastest.min(has_responded.then(|| began.elapsed())?);
        }
        Some(fastest)
    }

    async fn ping(&self, key: &str) -> bool {
        let Ok(path) = self.path(key) else {
            return false;
        };
        let found = self.inner.store.head(&path).await;
        matches!(found, Ok(_) | Err(object_store::Error::NotFound { .. }))
    }
}

/// Whether a peer at the round-trip time `to_peer` is next to the origin, and on the way to it.
fn is_worthwhile(direct: Duration, relayed: Duration, to_peer: Duration) -> bool {
    relayed.saturating_sub(to_peer) <= direct / 4 && relayed <= direct + direct / 4
}

fn report_change(before: &Path, relay: Option<&Relay>) {
    let node = relay.map(|relay| &relay.node);
    if node != before.relay.as_ref().map(|relay| &relay.node) {
        let through = node.map_or("no other node", String::as_str);
        info!(
            through,
            "changed the path of transfers to and from the origin"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_peer_next_to_the_origin_is_a_relay() {
        let is_relay = |times_ms: [u64; 3]| {
            let [direct, relayed, to_peer] = times_ms.map(Duration::from_millis);
            is_worthwhile(direct, relayed, to_peer)
        };

        assert!(is_relay([82, 84, 80]));
        // The store is in a cloud, about as far from the peer as from this node.
        assert!(!is_relay([45, 50, 20]));
        // The peer is next to the origin, but the route to it is longer.
        assert!(!is_relay([30, 62, 60]));
    }
}
