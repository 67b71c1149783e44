//! Records a sample of the used space in the catalogue once a day.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use coordinator::raft::{self, Handle};
use protocol::cluster::node_status::StatusReport;
use protocol::id::NodeId;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// Time between two checks, and before the first. A short-lived cluster therefore records nothing.
const EVERY: Duration = Duration::from_hours(1);

pub async fn run(
    catalog: Handle,
    statuses: watch::Receiver<Arc<BTreeMap<NodeId, StatusReport>>>,
    shutdown: CancellationToken,
) {
    leader_task::run(catalog, Sampler { statuses }, shutdown).await;
}

struct Sampler {
    statuses: watch::Receiver<Arc<BTreeMap<NodeId, StatusReport>>>,
}

impl LeaderTask for Sampler {
    type Error = raft::Error;
    const NAME: &'static str = "storage history";
    const WAITS_FIRST: bool = true;

    fn next(&self, _: &Handle) -> Next {
        Next::After(EVERY)
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), raft::Error> {
        let reports = Arc::clone(&self.statuses.borrow());
        let now = catalog.now();
        let sample = catalog.read(|catalog| {
            let sample = || catalog.usage_sample(catalog.usage(&reports).total, &reports, now);
            catalog.needs_usage_sample(now).then(sample)
        });
        if let Some(sample) = sample {
            let command = Command::RecordUsage(sample);
            catalog.propose(Caller::Node, command).await?;
        }
        Ok(())
    }
}
