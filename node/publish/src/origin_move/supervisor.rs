//! The leader's task that keeps the cluster working while the origin's node, or a mover, is down.

use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::membership::ClusterCommand;
use catalog::cluster::origin::{OriginCommand, Step};
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use coordinator::raft::{self, Handle};
use node_storage::{origin, renditions};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::PAUSE_MAX;

const CHECK_EVERY: Duration = Duration::from_millis(500);

/// Outboxes are played for this long after the origin is back. Their units would otherwise leave the
/// playlists until they are published.
const PLAYED_AFTER_OUTAGE: Duration = Duration::from_mins(2);

pub async fn run(catalog: Handle, origin: origin::Handle, shutdown: CancellationToken) {
    let task = Supervisor {
        origin,
        failed_at: Instant::now(),
        paused_at: None,
    };
    leader_task::run(catalog, task, shutdown).await;
}

struct Supervisor {
    origin: origin::Handle,
    /// When the origin was last unavailable, or another node was the leader.
    failed_at: Instant,
    /// When this node noticed that publishing is paused.
    paused_at: Option<Instant>,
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
        (self.failed_at, self.paused_at) = (Instant::now(), None);
    }
}

impl Supervisor {
    /// Starts or stops playing results from their outboxes.
    fn outbox_change(&mut self, catalog: &Handle) -> Option<OriginCommand> {
        let origin = self.origin.current();
        let (has_host, plays) = catalog.read(|catalog| {
            let host = renditions::host(catalog, origin.location());
            (host.is_some(), catalog.origin().plays_outboxes)
        });

        if has_host && origin.publish_problem().is_some() {
            self.failed_at = Instant::now();
            return (!plays).then_some(OriginCommand::PlayOutboxes(true));
        }
        let is_over = plays && self.failed_at.elapsed() >= PLAYED_AFTER_OUTAGE;
        is_over.then_some(OriginCommand::PlayOutboxes(false))
    }

    /// Resumes publishing if the mover hasn't done so in time, for example because it is offline.
    fn reopening(&mut self, catalog: &Handle) -> Option<OriginCommand> {
        let moving = catalog.read(|catalog| catalog.origin().moving.clone());
        let closing = moving.filter(|moving| moving.step == Step::Closing);
        let paused_at = self.paused_at.take().unwrap_or_else(Instant::now);

        let number = closing?.number;
        self.paused_at = Some(paused_at);
        (paused_at.elapsed() > PAUSE_MAX + CHECK_EVERY).then_some(OriginCommand::Reopen { number })
    }
}
