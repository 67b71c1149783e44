//! One membership of a pool worker: the services that run from its admission until it leaves.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, anyhow};
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::pool::{Departure, PoolCommand};
use coordinator::raft;
use node_base::runtime::{Reading, now};
use node_cluster::membership::pool_join::Joined;
use node_cluster::node_status;
use node_render::{Preflight, handover};
use node_storage::bandwidth::Link;
use node_storage::blob;
use protocol::cluster::alpn::{self, Protocol};
use protocol::cluster::refusal::Refusal;
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::Worker;
use crate::app::services::ServiceResult;
use crate::app::{announce, pause};

/// Time limit for leaving the pool. Afterwards the cluster forgets the worker by itself.
const LEAVE_WITHIN: Duration = Duration::from_millis(600);
/// Interval between checks of the idle time and of the membership.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// A new worker that has not received its own record after this long has been forgotten.
const FIRST_CONTACT_WITHIN: Duration = Duration::from_secs(10);
/// A worker that has not heard from any node for this long joins again.
const CONTACT_WITHIN: Duration = Duration::from_secs(15);

/// Why a session ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    Left,
    /// The cluster removed the worker, because it was silent or its token was revoked.
    Forgotten,
    /// No node responds, for example because the cluster was restored with new keys.
    Disconnected,
}

/// The running services. They store nothing that has to survive, so they are aborted on drop.
#[derive(Debug)]
pub(super) struct Session {
    services: JoinSet<anyhow::Result<()>>,
    endpoint: quinn::Endpoint,
    catalog: raft::Handle,
    refusal: node_cluster::RefusalReason,
    runner: node_render::Handle,
    /// The services that take jobs, which stop before the worker leaves.
    intake: [AbortHandle; 2],
}

impl Session {
    pub(super) fn start(
        worker: &Worker<'_>,
        joined: &Joined,
        folder: &Path,
        preflight: Preflight,
    ) -> anyhow::Result<Self> {
        let identity = &joined.identity;
        let cluster = identity.cluster();
        let endpoint = transport::bind_client(joined.resolved, identity.peer_config(Vec::new())?)?;
        let pool = |protocol: Protocol| -> anyhow::Result<transport::Pool> {
            let tls = identity.peer_config(protocol.names())?;
            Ok(transport::Pool::new(endpoint.clone(), tls)?)
        };
        let (client, refusal) = node_cluster::Client::new(pool(alpn::RAFT)?, cluster);
        let voters = worker.voters.clone();
        let remote = raft::RemoteOptions {
            node: identity.node(),
            cluster: Some(cluster),
            clock: Arc::new(now),
            // This node is up and has seen the admission. Its first response lists the others.
            contacts: vec![raft::Peer {
                node: node_cluster::ANY,
                address: joined.address.clone(),
            }],
            remember: Arc::new(move |peers: &[raft::Peer]| {
                voters.send_replace(peers.iter().map(|peer| peer.address.clone()).collect());
            }),
        };
        let (catalog, feed) = raft::open_remote(remote, client);

        let reserve_bytes = worker.options.config.limits.disk_reserve.as_bytes();
        let store = blob::Store::open(folder.join("fetched"))?;
        let originals = blob::Fetcher::new(
            store,
            catalog.clone(),
            cluster,
            pool(alpn::BLOB)?,
            reserve_bytes,
        )?;
        let bandwidth = node_cluster::rpc::Client {
            catalog: catalog.clone(),
            cluster,
            pool: pool(alpn::BANDWIDTH)?,
        };
        let link = Link::start(bandwidth);
        let originals = originals.with_link(link.clone());
        let sender = handover::Sender::new(catalog.clone(), cluster, pool(alpn::RESULT)?)
            .with_link(link.clone());
        let (reporter, statuses) = node_status::Service::new(node_status::Options {
            catalog: catalog.clone(),
            cluster,
            pool: pool(alpn::VITALS)?,
            data_dir: folder.to_owned(),
            reserve_bytes,
            link: originals.link(),
            speeds: originals.speeds(),
            cache: Reading::new(|| 0),
            work: worker.options.work.clone(),
            installed: watch::channel(None).1,
            wrong_passwords: Reading::new(Vec::new),
            site_traffic: Reading::new(move || link.traffic()),
            publish_problem: Reading::new(|| None),
            share: worker.share,
        })?;
        let mut options = worker.render_options(folder, Some(&statuses));
        options.status = reporter.rendering();
        options.handover = Some(sender);
        let switch =
            pause::Switch::new(pause::Folders::of_this_user(), options.status.hold.clone());
        let (jobs, runner) = node_render::Service::new(options, catalog.clone(), originals.clone())
            .context("cannot initialise rendering")?;
        let announce = announce::Service {
            holds_level: watch::channel(false).1,
            catalog: catalog.clone(),
            node: worker.node.clone(),
            cores: worker.share.cores,
            abilities: runner.abilities(),
            refused: watch::channel(None).0,
        };

        let mut services = JoinSet::new();
        let never = CancellationToken::new;
        spawn(&mut services, feed.run(never()));
        spawn(&mut services, reporter.run(never()));
        spawn(&mut services, blob::evict::run(catalog.clone(), originals));
        spawn(
            &mut services,
            switch.run(catalog.clone(), statuses.rest(), runner.progress()),
        );
        let intake = [
            spawn(&mut services, jobs.with_preflight(preflight).run(never())),
            spawn(&mut services, announce.run(never())),
        ];
        info!(node = %identity.node(), cores = worker.share.cores, "joined the pool");
        Ok(Self {
            services,
            endpoint,
            catalog,
            refusal,
            runner,
            intake,
        })
    }

    /// Runs until the worker leaves or is forgotten.
    pub(super) async fn run(mut self, worker: &mut Worker<'_>) -> anyhow::Result<End> {
        let stop = worker.stop.clone();
        let result = tokio::select! {
            biased;
            () = stop.cancelled() => {
                info!("received a signal; leaving the pool");
                Ok(End::Left)
            }
            () = removal(&self.catalog, self.refusal.clone()) => Ok(End::Forgotten),
            () = disconnection(&self.catalog) => Ok(End::Disconnected),
            Some(ended) = self.services.join_next() => Err(match ended {
                Ok(Ok(())) => anyhow!("a service of the worker exited unexpectedly"),
                Ok(Err(error)) => error,
                Err(error) => error.into(),
            }),
            () = idle_timeout(worker, &self.catalog, &self.runner) => {
                info!("no jobs for the time given in --exit-when-idle; leaving the pool");
                Ok(End::Left)
            }
        };
        // Aborting the runner kills the renders without reporting them as failed.
        self.intake.iter().for_each(AbortHandle::abort);
        if !matches!(result, Ok(End::Forgotten | End::Disconnected)) {
            leave(&self.catalog, self.refusal.clone()).await;
        }
        self.endpoint.close(0_u32.into(), b"done");
        result
    }
}

fn spawn<R: ServiceResult>(
    services: &mut JoinSet<anyhow::Result<()>>,
    service: impl Future<Output = R> + Send + 'static,
) -> AbortHandle {
    services.spawn(async move { service.await.into_result() })
}

fn is_member(catalog: &raft::Handle) -> bool {
    let me = catalog.node();
    catalog.read(|catalog| catalog.pool_worker(me).is_some())
}

/// Returns once the cluster has removed this worker. Other refusals are temporary.
async fn removal(catalog: &raft::Handle, refusal: node_cluster::RefusalReason) {
    let (me, began) = (catalog.node(), Instant::now());
    while *refusal.borrow() != Some(Refusal::RemovedFromPool)
        && !catalog.read(|catalog| catalog.was_removed_from_pool(me))
        && (is_member(catalog) || began.elapsed() < FIRST_CONTACT_WITHIN)
    {
        sleep(POLL_INTERVAL).await;
    }
}

async fn disconnection(catalog: &raft::Handle) {
    while catalog.out_of_contact_for() < CONTACT_WITHIN {
        sleep(POLL_INTERVAL).await;
    }
}

/// Returns once the worker has had no job for the time in `--exit-when-idle`.
async fn idle_timeout(
    worker: &mut Worker<'_>,
    catalog: &raft::Handle,
    runner: &node_render::Handle,
) {
    let mut is_idle = runner.is_idle();
    let mut has_joined = false;
    loop {
        let is_busy = !*is_idle.borrow_and_update();
        if is_busy {
            drop(is_idle.wait_for(|is_idle| *is_idle).await);
        }
        // The time spent waiting to join doesn't count once the worker is in its pool.
        if (is_busy || !has_joined) && is_member(catalog) {
            has_joined = true;
            worker.idle_since = Instant::now();
        }
        let deadline = worker.idle_deadline().filter(|_| has_joined);
        if deadline.is_some_and(|at| Instant::now() >= at) {
            return;
        }
        tokio::select! {
            () = sleep(POLL_INTERVAL) => {}
            Ok(()) = is_idle.changed() => {}
        }
    }
}

/// Removes this worker from its pool, which requeues its jobs.
async fn leave(catalog: &raft::Handle, mut refusal: node_cluster::RefusalReason) {
    let command = Command::Pool(PoolCommand::RemoveWorker {
        node: catalog.node(),
        why: Departure::Left,
    });
    let removed = async {
        tokio::select! {
            reply = catalog.propose(Caller::Node, command) => reply.is_ok(),
            // The cluster may close the connection before it confirms the removal.
            Ok(_) = refusal.wait_for(|why| *why == Some(Refusal::RemovedFromPool)) => true,
        }
    };
    if !timeout(LEAVE_WITHIN, removed).await.unwrap_or(false) {
        warn!(
            "the cluster did not confirm the departure; it will forget this worker in a few seconds"
        );
    }
}
