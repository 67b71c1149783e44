//! Applies the storage policies on the leader.
//!
//! Changed files are inspected at once. A slow scan of the library finds those that have aged.

use std::collections::BTreeSet;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::archive::policy::{Policy, SCAN_AT_ONCE};
use catalog::{Catalog, Effect};
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use coordinator::raft::{self, Handle};
use protocol::id::VideoId;
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::TryRecvError;
use tokio_util::sync::CancellationToken;

/// Time between two steps. Each scans one batch.
const STEP: Duration = Duration::from_millis(250);
/// The fewest steps between two scans: one minute.
const REST_STEPS: u32 = 240;
/// A long scan is followed by a rest of this many times its length.
const REST_FACTOR: u32 = 10;

pub async fn run(catalog: Handle, shutdown: CancellationToken) {
    leader_task::run(catalog, Scanner::default(), shutdown).await;
}

#[derive(Default)]
struct Scanner {
    /// The enabled policies. A change starts the scan again.
    policies: Vec<Policy>,
    effects: Option<Receiver<Effect>>,
    /// The position of the current scan, and its number of steps so far.
    after: Option<VideoId>,
    steps: u32,
    /// Steps until the next scan.
    rest: u32,
    /// Whether notifications were lost since the current or last scan began.
    has_lagged: bool,
}

fn has_work(catalog: &Catalog) -> bool {
    catalog.active_storage_policies().next().is_some()
}

impl LeaderTask for Scanner {
    type Error = raft::Error;
    const NAME: &'static str = "storage policies";
    const BACKOFF: Option<Duration> = Some(Duration::from_secs(5));

    fn next(&self, catalog: &Handle) -> Next {
        if catalog.read(has_work) {
            Next::After(STEP)
        } else {
            Next::When(has_work, Duration::MAX)
        }
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), raft::Error> {
        let policies: Vec<Policy> =
            catalog.read(|all| all.active_storage_policies().cloned().collect());
        if policies != self.policies {
            *self = Self {
                policies,
                effects: Some(catalog.effects()),
                ..Self::default()
            };
        }
        if self.policies.is_empty() || !catalog.is_clock_confirmed() {
            return Ok(());
        }
        let (changed, scanned) = (self.changed_files(), self.scan(catalog));
        for files in changed.chunks(SCAN_AT_ONCE).chain([scanned.as_slice()]) {
            if let Err(error) = apply(catalog, &self.policies, files).await {
                // Only a new scan can find these files again.
                self.reset();
                return Err(error);
            }
        }
        Ok(())
    }

    fn reset(&mut self) {
        *self = Self::default();
    }
}

impl Scanner {
    fn changed_files(&mut self) -> Vec<VideoId> {
        let mut changed = BTreeSet::new();
        while let Some(effects) = &mut self.effects {
            match effects.try_recv() {
                Ok(Effect::VideoChanged(id)) => changed.extend([id]),
                Ok(_) => {}
                Err(TryRecvError::Lagged(_)) => self.has_lagged = true,
                Err(TryRecvError::Empty | TryRecvError::Closed) => break,
            }
        }
        changed.into_iter().collect()
    }

    /// The next batch of the library; empty between two scans.
    fn scan(&mut self, catalog: &Handle) -> Vec<VideoId> {
        if self.after.is_none() {
            if self.rest > 0 && !self.has_lagged {
                self.rest -= 1;
                return Vec::new();
            }
            (self.steps, self.has_lagged) = (0, false);
        }
        let (files, after) = catalog.read(|all| all.scan_batch(self.after));
        self.after = after;
        self.steps += 1;
        self.rest = self.steps.saturating_mul(REST_FACTOR).max(REST_STEPS);
        files
    }
}

async fn apply(
    catalog: &Handle,
    policies: &[Policy],
    files: &[VideoId],
) -> Result<(), raft::Error> {
    let now = catalog.now();
    for policy in policies {
        for command in catalog.read(|all| all.policy_commands(policy, files, now)) {
            catalog.propose(Caller::Node, command).await?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use catalog::Command;
    use catalog::archive::policy::PolicyCommand;
    use catalog::archive::{ArchiveCommand, Details, Mount};
    use protocol::id::{BlobHash, NodeId};
    use protocol::time::{Span, Timestamp};
    use tokio::time::{Instant, sleep};

    use super::*;
    use crate::blob::fixture;

    #[tokio::test(start_paused = true)]
    async fn a_new_original_is_copied_at_once_and_freed_when_it_has_aged() {
        let (node, start) = (NodeId(1), Instant::now());
        let clock = move || Timestamp::default() + Span::from_secs(start.elapsed().as_secs());
        let catalog = Handle::in_memory_at(node, Arc::new(clock));
        tokio::spawn(run(catalog.clone(), CancellationToken::new()));
        let mount = ArchiveCommand::Mount(Mount {
            archive: "nas".to_owned(),
            node,
            details: Some(Details::default()),
        });
        fixture::propose(&catalog, fixture::announce(node, "127.0.0.1:7000")).await;
        fixture::propose(&catalog, Command::Archive(mount)).await;
        for (number, older_than) in [(1, None), (2, Some(Span::from_secs(100)))] {
            let policy = Policy {
                id: protocol::id::PolicyId::derived(Timestamp::default(), number, 0),
                name: format!("Policy {number}"),
                archive: "nas".to_owned(),
                older_than,
                keep_local: older_than.is_none(),
                ..Default::default()
            };
            let put = PolicyCommand::Put(Box::new(policy));
            fixture::propose(&catalog, Command::Policy(put)).await;
        }
        sleep(Duration::from_secs(5)).await;
        let (id, commands) = fixture::upload(1, BlobHash::of(b"a"), 60, node);
        for command in commands {
            fixture::propose(&catalog, command).await;
        }
        for (seconds, is_freed) in [(1, false), (90, false), (75, true)] {
            sleep(Duration::from_secs(seconds)).await;
            let video = catalog.read(|all| all.video(id).cloned()).unwrap();
            assert_eq!(video.archive_copies().count(), 1);
            assert_eq!(video.leaves_nodes(), is_freed);
        }
        let before = *catalog.changes().borrow();
        sleep(Duration::from_mins(3)).await;
        assert_eq!(*catalog.changes().borrow(), before);
    }
}
