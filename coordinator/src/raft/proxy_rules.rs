//! Applies the edit proxy rules on the leader, and replaces outdated files.
//!
//! Scans the catalogue for videos that a rule is due for, and proposes the commands that apply it.

use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::editing::file::Replacer;
use catalog::editing::proxy_rule::{ApplyRule, RuleCommand};
use catalog::{Catalog, Command};
use futures::future::BoxFuture;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::leader_task::{self, LeaderTask, Next};
use super::{Error, Handle};

/// Minimum and maximum pause between scans. The pause is twenty times the duration of the last
/// scan, which is slow in a large library.
const PAUSE: (Duration, Duration) = (Duration::from_secs(1), Duration::from_mins(1));

/// The pause between searches for outdated files. Each reads only what has changed since the last.
const REPLACE_PAUSE: Duration = Duration::from_millis(500);

/// Runs until `shutdown`. Idle unless the node is the leader.
pub fn run(catalog: Handle, shutdown: CancellationToken) -> BoxFuture<'static, ()> {
    let rules = leader_task::run(
        catalog.clone(),
        Scanner { pause: PAUSE.0 },
        shutdown.clone(),
    );
    let files = leader_task::run(catalog, OutdatedFiles::default(), shutdown);
    Box::pin(async move {
        tokio::join!(rules, files);
    })
}

struct Scanner {
    pause: Duration,
}

impl LeaderTask for Scanner {
    type Error = Error;
    const NAME: &'static str = "proxy rules";

    fn next(&self, _: &Handle) -> Next {
        Next::OnChange {
            pause: self.pause,
            within: Duration::MAX,
        }
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), Error> {
        let began = Instant::now();
        let applied = apply(catalog, catalog.read(Catalog::due_rule_applications)).await;
        self.pause = (began.elapsed() * 20).clamp(PAUSE.0, PAUSE.1);
        applied
    }

    fn reset(&mut self) {
        self.pause = PAUSE.0;
    }
}

#[derive(Default)]
struct OutdatedFiles(Replacer);

impl LeaderTask for OutdatedFiles {
    type Error = Error;
    const NAME: &'static str = "outdated files";
    const BACKOFF: Option<Duration> = Some(PAUSE.0);

    fn next(&self, _: &Handle) -> Next {
        if self.0.has_backlog() {
            return Next::After(REPLACE_PAUSE);
        }
        Next::OnChange {
            pause: REPLACE_PAUSE,
            within: Duration::MAX,
        }
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), Error> {
        // After an error, the next step starts with a new search.
        let mut replacer = std::mem::take(&mut self.0);
        for command in replacer.step(catalog.read(Catalog::clone)) {
            catalog.propose(Caller::Node, command).await?;
        }

        self.0 = replacer;
        Ok(())
    }

    fn reset(&mut self) {
        *self = Self::default();
    }
}

pub(super) async fn apply(catalog: &Handle, applications: Vec<ApplyRule>) -> Result<(), Error> {
    for due in applications {
        let command = Command::Rule(RuleCommand::Apply(due));
        match catalog.propose(Caller::Node, command).await {
            Ok(_) => {}
            // The rule changed in the meantime; the next scan picks that up.
            Err(Error::Rejected(rejection)) => warn!(%rejection, "a proxy rule was not applied"),
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use catalog::editing::proxy_rule::PutRule;
    use protocol::id::{NodeId, RuleId};
    use protocol::job::Priority;
    use protocol::time::Timestamp;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_rule_that_concerns_nothing_proposes_nothing() {
        let catalog = Handle::in_memory(NodeId(1));
        tokio::spawn(run(catalog.clone(), CancellationToken::new()));
        let put = RuleCommand::Put(Box::new(PutRule {
            rule: RuleId::derived(Timestamp::default(), 1, 0),
            name: "Dailies".to_owned(),
            project: None,
            filter: BTreeMap::new(),
            preset: "prores-proxy".to_owned(),
            is_on: true,
            is_for_past: true,
            priority: Priority::Low,
        }));
        catalog
            .propose(Caller::Node, Command::Rule(put))
            .await
            .unwrap();
        let before = *catalog.changes().borrow();
        tokio::time::sleep(Duration::from_mins(5)).await;
        assert_eq!(*catalog.changes().borrow(), before);
    }
}
