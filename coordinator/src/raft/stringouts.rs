//! Renders string-outs on the leader: queues their next jobs, and removes unused files.

use std::collections::BTreeSet;
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::stringout::StringoutCommand;
use catalog::editing::stringout::timeline::TimelineId;
use futures::future::BoxFuture;
use protocol::id::GenerationId;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::leader_task::{self, LeaderTask, Next};
use super::{Error, Handle};

/// Minimum and maximum pause between scans. The pause is twenty times the duration of the last scan.
const PAUSE: (Duration, Duration) = (Duration::from_millis(250), Duration::from_secs(10));
/// Files are removed if two consecutive sweeps find them unused. Until then, an undo reuses them,
/// and downloads can finish.
const SWEEP_EVERY: Duration = Duration::from_mins(30);
/// Number of generations in one command.
const BATCH: usize = 500;

/// Runs until `shutdown`. Idle unless the node is the leader.
pub fn run(catalog: Handle, shutdown: CancellationToken) -> BoxFuture<'static, ()> {
    leader_task::run(catalog, Renderer::default(), shutdown)
}

#[derive(Default)]
struct Renderer {
    scan_time: Duration,
    swept_at: Option<Instant>,
    /// The generations that the last sweep found unused.
    unused: BTreeSet<GenerationId>,
}

impl LeaderTask for Renderer {
    type Error = Error;
    const NAME: &'static str = "string-outs";

    fn next(&self, _: &Handle) -> Next {
        Next::OnChange {
            pause: (self.scan_time * 20).clamp(PAUSE.0, PAUSE.1),
            within: Duration::from_mins(1),
        }
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), Error> {
        for command in self.due(catalog) {
            let command = Command::Stringout(command);
            match catalog.propose(Caller::Node, command).await {
                // A rejection means that a user was faster.
                Ok(_) | Err(Error::Rejected(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    fn reset(&mut self) {
        *self = Self::default();
    }
}

impl Renderer {
    /// Reads each timeline separately, so that a long scan doesn't keep an old catalogue in memory.
    fn due(&mut self, catalog: &Handle) -> Vec<StringoutCommand> {
        let (began, now) = (Instant::now(), catalog.now());
        let mut timelines = catalog.read(|all| all.needed_timelines(now));
        catalog.read(|all| timelines.extend(all.offered_mp4_timelines(now)));
        let mut due: Vec<_> = timelines
            .iter()
            .copied()
            .filter(|id| catalog.read(|all| all.can_advance(*id)))
            .map(StringoutCommand::Advance)
            .collect();
        let expired = catalog.read(|all| all.expired_stringouts(now));
        due.extend(expired.into_iter().map(StringoutCommand::Purge));
        self.scan_time = began.elapsed();
        if self.swept_at.is_some_and(|at| at.elapsed() < SWEEP_EVERY) {
            return due;
        }
        self.swept_at = Some(began);
        let mut unused: BTreeSet<_> = catalog.read(|all| {
            timelines.extend(all.stringouts().map(|it| TimelineId::Stringout(it.id)));
            all.recipe_generations().collect()
        });
        for id in timelines {
            for used in catalog.read(|all| all.generations_of_timeline(id)) {
                unused.remove(&used);
            }
        }
        let stale: Vec<_> = unused.intersection(&self.unused).copied().collect();
        due.extend(
            stale
                .chunks(BATCH)
                .map(|ids| StringoutCommand::Prune(ids.to_vec())),
        );
        self.unused = unused;
        due
    }
}
