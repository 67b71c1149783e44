//! Measures round-trip times by periodically sending this node's report to other nodes.
//!
//! As a side effect, nodes know each other's status even while there is no leader.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::cluster::node::Role;
use coordinator::raft;
use futures::future::join_all;
use node_base::runtime::now;
use parking_lot::Mutex;
use protocol::cluster::node_status::{Link, StatusReport};
use protocol::id::{ClusterId, NodeId};
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};
use transport::Pool;

use super::neighbours::{self, Peer};
use super::{Handle, report};

/// Interval between measurements of the links.
const PERIOD: Duration = Duration::from_secs(2);
/// Delay before trying again while there is no report to send.
const SOON: Duration = Duration::from_millis(100);
/// A link with a longer round trip counts as down.
const WITHIN: Duration = Duration::from_secs(2);
/// Maximum number of links in one report.
const LINKS_MAX: usize = 64;

/// Transfer speed from each node in bytes per second.
pub type Speeds = Arc<Mutex<BTreeMap<NodeId, u64>>>;

/// Measurements of the links from this node.
#[derive(Debug)]
pub(super) struct Links {
    speeds: Speeds,
    trips: Mutex<BTreeMap<NodeId, Option<u32>>>,
}

impl Links {
    pub(super) fn new(speeds: Speeds) -> Self {
        Self {
            speeds,
            trips: Mutex::default(),
        }
    }

    /// Returns the latest measurement of each link, for this node's status report.
    pub(super) fn all(&self) -> Vec<Link> {
        let speeds = self.speeds.lock();
        let trips = self.trips.lock();
        let link = |(&to, &rtt_us): (&NodeId, &Option<u32>)| Link {
            to,
            rtt_us,
            bytes_per_s: speeds.get(&to).copied().unwrap_or(0),
        };
        trips.iter().take(LINKS_MAX).map(link).collect()
    }

    /// Measures every link until `shutdown`.
    pub(super) async fn run(
        &self,
        catalog: &raft::Handle,
        cluster: ClusterId,
        pool: &Pool,
        handle: &Handle,
        shutdown: &CancellationToken,
    ) {
        let me = catalog.node();
        if me.is_pool_worker() {
            // Hundreds of workers would flood the voters, and the measurements would be lost with
            // each worker.
            return shutdown.cancelled().await;
        }
        let mut pause = Duration::ZERO;
        loop {
            tokio::select! {
                () = tokio::time::sleep(pause) => {}
                () = shutdown.cancelled() => return,
            }
            let Some(vitals) = handle.of(me) else {
                pause = SOON;
                continue;
            };
            let is_leaderless = catalog.leader().is_none();
            let others: Vec<Peer> = catalog.read(|catalog| {
                let others = catalog.permanent_members().filter(|node| node.id != me);
                let others = others.filter(|node| !node.address.is_empty());
                let peers = others.map(|node| Peer {
                    id: node.id,
                    address: node.address.clone(),
                    is_voter: node.role == Role::Voter,
                    can_relay: is_leaderless && neighbours::can_relay(catalog, me, node),
                });
                peers.collect()
            });
            let others = neighbours::measured(me, others);
            let polls = others.iter().map(|Peer { id, address, .. }| {
                let vitals = &vitals;
                let measure_rtt = measure_rtt(catalog, cluster, pool, handle, *id, address, vitals);
                async move { (*id, measure_rtt.await) }
            });
            let Some(trips) = shutdown.run_until_cancelled(join_all(polls)).await else {
                return;
            };
            pause = PERIOD;
            let now: BTreeMap<_, _> = trips.into_iter().collect();
            let mut known = self.trips.lock();
            for (node, answers) in reachability_changes(&known, &now) {
                let record = catalog.read(|catalog| catalog.node(node).cloned());
                let is_worker = record.as_ref().is_some_and(|it| it.role == Role::Worker);
                let name = record.map_or_else(|| node.to_string(), |it| it.name.clone());
                if answers {
                    info!("node {name} is responding again");
                } else if is_worker {
                    info!("worker {name} is offline");
                } else {
                    warn!("node {name} is not responding");
                }
            }
            *known = now;
        }
    }
}

/// Returns the nodes that have started or stopped responding since the last measurement.
fn reachability_changes(
    known: &BTreeMap<NodeId, Option<u32>>,
    now: &BTreeMap<NodeId, Option<u32>>,
) -> Vec<(NodeId, bool)> {
    let before = |node| known.get(node).is_none_or(Option::is_some);
    now.iter()
        .map(|(node, trip)| (node, trip.is_some()))
        .filter(|(node, answers)| before(node) != *answers)
        .map(|(node, answers)| (*node, answers))
        .collect()
}

/// Round-trip time to one node; `None` if it does not respond.
async fn measure_rtt(
    catalog: &raft::Handle,
    cluster: ClusterId,
    pool: &Pool,
    handle: &Handle,
    to: NodeId,
    address: &str,
    vitals: &StatusReport,
) -> Option<u32> {
    let exchange = report::exchange(catalog, cluster, pool, to, address, vitals);
    match tokio::time::timeout(WITHIN, exchange).await {
        Ok(Ok((statuses, trip))) => {
            handle.merge(vitals.node, statuses, now());
            Some(u32::try_from(trip.as_micros()).unwrap_or(u32::MAX))
        }
        Ok(Err(error)) => {
            debug!(%to, %error, "a node is not responding");
            None
        }
        Err(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_change_of_a_node_is_reported_once() {
        let trips =
            |trips: [Option<u32>; 2]| -> BTreeMap<_, _> { (1..).map(NodeId).zip(trips).collect() };
        let (both, one) = (trips([Some(90), Some(80)]), trips([Some(90), None]));
        assert_eq!(reachability_changes(&BTreeMap::new(), &both), []);
        assert_eq!(reachability_changes(&both, &one), [(NodeId(2), false)]);
        assert_eq!(reachability_changes(&one, &one), []);
        assert_eq!(reachability_changes(&one, &both), [(NodeId(2), true)]);
    }
}
