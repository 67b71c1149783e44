//! Shares a site's limit between its nodes.
//!
//! One node, the arbiter, runs the site's token buckets and grants credits to the others. It is the
//! first reachable node in a list that every node computes from the catalogue. A node that reaches
//! none of them uses an equal share of the limit.

use std::collections::BTreeSet;
use std::time::Duration;

use catalog::Catalog;
use catalog::cluster::node::Role;
use futures::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use protocol::cluster::bandwidth::{Class, Direction, Request, Response};
use protocol::id::NodeId;
use tokio::sync::Semaphore;
use tracing::debug;

use super::Link;
use super::bucket::cost;
use super::rate_limiter::RateLimiter;
use node_cluster::rpc;

/// Time after which the arbiter answers a queued request with [`Response::Busy`].
const QUEUED_FOR: Duration = Duration::from_secs(2);
/// Timeout for the arbiter's response.
const RESPONSE_WITHIN: Duration = Duration::from_secs(4);
/// Concurrent requests of one node for each direction and class. Each class has its own, so queued
/// requests never use up the streams to the arbiter.
const REQUESTS_AT_ONCE: usize = 4;

/// The nodes of this node's site.
#[derive(Debug, Default)]
pub(super) struct Members {
    /// The possible arbiters, in order of preference.
    arbiters: Vec<NodeId>,
    count: u64,
}

impl Members {
    pub(super) fn of(catalog: &Catalog, site: &str) -> Self {
        let nodes = || {
            catalog
                .nodes()
                .filter(|node| node.site == site && node.removed_at.is_none())
        };
        let mut arbiters: Vec<_> = nodes()
            .filter(|node| !node.id.is_pool_worker() && !node.no_replica)
            .map(|node| (node.role == Role::Worker, node.id))
            .collect();
        arbiters.sort_unstable();
        Self {
            arbiters: arbiters.into_iter().map(|(_, node)| node).collect(),
            count: nodes().count() as u64,
        }
    }
}

#[derive(Debug, Default)]
struct State {
    members: Members,
    /// Arbiters that are skipped until they answer a probe.
    unreachable: BTreeSet<NodeId>,
}

#[derive(Debug)]
pub(super) struct Sharing {
    pub(super) client: rpc::Client,
    state: Mutex<State>,
    rate_limiters: [RateLimiter; 2],
    requests: [[Semaphore; 3]; 2],
}

impl Sharing {
    pub(super) fn start(client: rpc::Client) -> Self {
        let by_class = || [REQUESTS_AT_ONCE; 3].map(Semaphore::new);
        Self {
            client,
            state: Mutex::default(),
            rate_limiters: [RateLimiter::start(), RateLimiter::start()],
            requests: [by_class(), by_class()],
        }
    }

    pub(super) fn set_members(&self, members: Members) {
        let mut state = self.state.lock();
        state
            .unreachable
            .retain(|node| members.arbiters.contains(node));
        state.members = members;
    }

    /// Waits until the site's bucket grants the request.
    pub(super) async fn acquire(&self, request: Request, bytes_per_s: u64) {
        let requests = &self.requests[request.direction as usize][request.class as usize];
        let _permit = requests.acquire().await;
        loop {
            let (arbiter, count) = {
                let state = self.state.lock();
                let mut arbiters = state.members.arbiters.iter().copied();
                let first = arbiters.find(|node| !state.unreachable.contains(node));
                (first, state.members.count)
            };
            let Some(arbiter) = arbiter else {
                return self.pass(request, bytes_per_s / count.max(1)).await;
            };
            if arbiter == self.client.catalog.node() {
                return self.pass(request, bytes_per_s).await;
            }
            match self.call(arbiter, request).await {
                Ok(Response::Granted) => return,
                Ok(Response::Busy) => {}
                Err(error) => {
                    debug!(node = %arbiter, %error, "cannot get bandwidth credit from a node");
                    self.state.lock().unreachable.insert(arbiter);
                }
            }
        }
    }

    async fn call(&self, node: NodeId, request: Request) -> Result<Response, rpc::Error> {
        self.client.call(node, &request, RESPONSE_WITHIN).await
    }

    async fn pass(&self, request: Request, bytes_per_s: u64) {
        let rate_limiter = &self.rate_limiters[request.direction as usize];
        rate_limiter
            .pass(request.class, cost(request.bytes, bytes_per_s))
            .await;
    }

    /// Checks which unreachable arbiters are back. Transfers never wait for this.
    pub(super) async fn probe(&self) {
        let nodes = self.state.lock().unreachable.clone();
        let request = Request {
            direction: Direction::Out,
            class: Class::Viewer,
            bytes: 0,
        };
        let probe = |node: NodeId| async move {
            if self.call(node, request).await.is_ok() {
                self.state.lock().unreachable.remove(&node);
            }
        };
        join_all(nodes.into_iter().map(probe)).await;
    }
}

impl rpc::Responder for Link {
    type Request = Request;
    type Response = Response;

    fn respond(&self, _from: NodeId, mut request: Request) -> BoxFuture<'_, Response> {
        Box::pin(async move {
            let (Some(sharing), Some(limit)) = (&self.inner.sharing, self.limit()) else {
                return Response::Granted;
            };
            // One request must not block the site for long, whatever a peer asks for.
            request.bytes = request.bytes.min(limit);
            match tokio::time::timeout(QUEUED_FOR, sharing.pass(request, limit)).await {
                Ok(()) => Response::Granted,
                Err(_) => Response::Busy,
            }
        })
    }
}
