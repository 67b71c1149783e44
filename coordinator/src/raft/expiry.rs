//! Retires expired pulled files, and disables the links and webhooks of expired API tokens.

use std::time::Duration;

use catalog::Command;
use catalog::access::api_token::AccessCommand;
use catalog::access::caller::Caller;
use catalog::editing::pull::PullCommand;
use futures::future::BoxFuture;
use tokio_util::sync::CancellationToken;

use super::leader_task::{self, LeaderTask, Next};
use super::{Error, Handle};

/// Access must end within a minute.
const CHECK_EVERY: Duration = Duration::from_secs(20);
/// Number of files in one command.
const BATCH: usize = 500;

/// Runs until `shutdown`. Idle unless the node is the leader.
pub fn run(catalog: Handle, shutdown: CancellationToken) -> BoxFuture<'static, ()> {
    leader_task::run(catalog, Expiry, shutdown)
}

struct Expiry;

impl LeaderTask for Expiry {
    type Error = Error;
    const NAME: &'static str = "expiry";

    fn next(&self, _: &Handle) -> Next {
        Next::After(CHECK_EVERY)
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), Error> {
        let now = catalog.now();
        if catalog.read(|all| all.has_orphans(now)) {
            let command = Command::Access(AccessCommand::DisableOrphans);
            catalog.propose(Caller::Node, command).await?;
        }

        let expired: Vec<_> = catalog.read(|all| all.expired_pulls(now).collect());
        for batch in expired.chunks(BATCH) {
            let command = Command::Pull(PullCommand::Expire(batch.to_vec()));
            catalog.propose(Caller::Node, command).await?;
        }
        Ok(())
    }
}
