//! The leader's task that keeps the cluster working while the origin's node, or a mover, is down.

use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::membership::ClusterCommand;
use catalog::cluster::origin::{OriginCommand, Step};
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use coordinator::raft::{self, Handle};
use node_base::runtime::now;
use node_cluster::node_status::{Table, is_online};
use node_storage::{origin, renditions};
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

const CHECK_EVERY: Duration = Duration::from_secs(1);

/// Outboxes are played for this long after the origin is back. Their units would otherwise leave the
/// playlists until they are published.
const PLAYED_AFTER_OUTAGE: Duration = Duration::from_mins(2);

pub async fn run(
    catalog: Handle,
    origin: origin::Handle,
    statuses: watch::Receiver<Table>,
    shutdown: CancellationToken,
) {
    let task = Supervisor {
        origin,
        statuses,
        failed_at: Instant::now(),
    };
    leader_task::run(catalog, task, shutdown).await;
}

struct Supervisor {
    origin: origin::Handle,
    statuses: watch::Receiver<Table>,
    /// When the origin was last unavailable, or another node was the leader.
    failed_at: Instant,
}

impl LeaderTask for Supervisor {
    type Error = raft::Error;
    const NAME: &'static str = "supervision of the origin";

    fn next(&self, _: &Handle) -> Next {
        Next::After(CHECK_EVERY)
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), raft::Error> {
        let commands = [self.outbox_change(catalog), self.reopening(catalog)];
        for command in commands.into_iter().flatten() {
            let command = Command::Cluster(ClusterCommand::Origin(command));
            catalog.propose(Caller::Node, command).await?;
        }
        Ok(())
    }

    fn reset(&mut self) {
        self.failed_at = Instant::now();
    }
}

impl Supervisor {
    /// Starts or stops playing results from their outboxes.
    fn outbox_change(&mut self, catalog: &Handle) -> Option<OriginCommand> {
        let origin = self.origin.current();
        let (has_host, plays) = catalog.read(|catalog| {
            let host = renditions::host(catalog, origin.location());
            let has_host = host.is_some() && catalog.level().manages_origin();
            (has_host, catalog.origin().plays_outboxes)
        });

        if has_host && origin.publish_problem().is_some() {
            self.failed_at = Instant::now();
            return (!plays).then_some(OriginCommand::PlayOutboxes(true));
        }
        let is_over = plays && self.failed_at.elapsed() >= PLAYED_AFTER_OUTAGE;
        is_over.then_some(OriginCommand::PlayOutboxes(false))
    }

    /// Resumes publishing if the mover has paused it and then gone offline.
    fn reopening(&self, catalog: &Handle) -> Option<OriginCommand> {
        let moving = catalog.read(|catalog| catalog.origin().moving.clone())?;
        let statuses = self.statuses.borrow();
        let mover = statuses.get(&moving.plan.mover);

        let is_stuck =
            moving.step == Step::Closing && !mover.is_some_and(|it| is_online(it, now()));
        is_stuck.then_some(OriginCommand::Reopen {
            number: moving.number,
        })
    }
}
