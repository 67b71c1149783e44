//! Checks that this node can read and write the cluster's origin, and records any problem on it.

use std::convert::Infallible;
use std::time::Duration;

use node_storage::origin::Problem;
use protocol::id::NodeId;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tracing::{info, warn};

use super::Context;
use crate::origin_marker;
use crate::presence::Presence;

/// Interval between checks of a healthy origin.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// Minimum interval between checks, and the interval after a failed one.
const RECHECK_AFTER: Duration = Duration::from_secs(1);

/// Writes to a bucket cost money, so it is probed less often: when healthy, and when failing.
const BUCKET_WRITE_EVERY: Duration = Duration::from_mins(5);
const BUCKET_RECHECK_AFTER: Duration = Duration::from_secs(5);

/// Number of consecutive failed checks that count as a problem.
const FAILURES: u32 = 2;

/// A check of a bucket that drops packets takes minutes to fail. A check that takes this long is
/// therefore accompanied by a small request, which must get a response within the second time.
const CHECK_SLOW_AFTER: Duration = Duration::from_secs(5);
const RESPONSE_WITHIN: Duration = Duration::from_secs(10);

/// The leader of a new cluster marks its origin within about a second. A node that still sees no
/// marker after this time reports that it can't publish.
const UNMARKED_GRACE: Duration = Duration::from_secs(3);

/// After this time, the node also warns that the leader uses another origin.
const UNMARKED_WARN_AFTER: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(super) struct Monitor {
    presence: Presence,
    /// Number of consecutive failed checks.
    failures: u32,
    /// When the last write probe succeeded.
    written_at: Option<Instant>,
    /// Since when the origin has had no marker although the cluster has a leader.
    unmarked_since: Option<Instant>,
}

impl Monitor {
    pub(super) fn new() -> Self {
        Self {
            presence: Presence::new(),
            failures: 0,
            written_at: None,
            unmarked_since: None,
        }
    }

    pub(super) fn nodes_with_other_origin(&self) -> watch::Receiver<Vec<NodeId>> {
        self.presence.nodes_with_other_origin()
    }

    /// Forgets the checks of an origin that has been replaced.
    pub(super) fn reset(&mut self) {
        self.presence.reset();
        (self.failures, self.written_at, self.unmarked_since) = (0, None, None);
    }

    pub(super) const fn is_healthy(&self) -> bool {
        self.failures == 0 && self.written_at.is_some()
    }

    /// Keeps `is_ours` up to date, and notifies its receivers when the origin recovers. Never
    /// returns.
    pub(super) async fn run(&mut self, context: &Context, is_ours: watch::Sender<bool>) {
        let is_folder = context.origin.is_folder();
        let mut must_write = true;
        loop {
            let was_failing = self.failures > 0;
            let found = tokio::select! {
                found = self.check(context, must_write) => found,
                never = report_silence(context), if !is_folder => match never {},
            };
            is_ours.send_if_modified(|current| {
                std::mem::replace(current, found) != found || was_failing && self.is_healthy()
            });
            let is_slowed = !is_folder && self.failures >= FAILURES;
            sleep(if is_slowed {
                BUCKET_RECHECK_AFTER
            } else {
                RECHECK_AFTER
            })
            .await;
            let idle = CHECK_EVERY.saturating_sub(RECHECK_AFTER);
            must_write = !self.is_healthy()
                || timeout(idle, context.failure.notified()).await.is_ok()
                || is_folder
                || self
                    .written_at
                    .is_none_or(|at| at.elapsed() >= BUCKET_WRITE_EVERY);
        }
    }

    /// Reads the marker, and tests a write if `must_write`. Returns whether this is the cluster's
    /// origin. A full origin still is, so that files can be deleted from it.
    pub(super) async fn check(&mut self, context: &Context, must_write: bool) -> bool {
        let Context {
            catalog, origin, ..
        } = context;
        match origin_marker::is_mounted(catalog, origin).await {
            Ok(true) => self.unmarked_since = None,
            Ok(false) => {
                self.unmarked(context);
                return false;
            }
            Err(error) => {
                self.fail(context, Problem::Unreadable(error.reason()));
                return false;
            }
        }
        if must_write {
            if let Err(error) = origin.probe_write(catalog.node()).await {
                self.fail(context, Problem::Unwritable(error.reason()));
                return true;
            }
            self.written_at = Some(Instant::now());
        }
        self.failures = 0;
        if origin.set_problem(None) {
            info!(url = origin.url(), "this node can publish again");
        }
        if let Err(error) = self.presence.check(catalog, origin).await {
            warn!(%error, "cannot read the markers of other nodes in the origin");
        }
        true
    }

    fn fail(&mut self, context: &Context, problem: Problem) {
        self.failures = self.failures.saturating_add(1);
        if self.failures >= FAILURES {
            report(context, problem);
        }
    }

    /// Handles an origin without the cluster's marker, which is normal in a new cluster.
    fn unmarked(&mut self, context: &Context) {
        let origin = &context.origin;
        self.written_at = None;
        if origin.doubt().is_some() {
            self.fail(context, Problem::Foreign);
            return;
        }
        // The serving node reports the cause as soon as it has noticed it.
        if origin.is_forwarded() {
            self.fail(context, Problem::Foreign);
            return;
        }
        if context.catalog.leader().is_none() {
            return;
        }
        let elapsed = self
            .unmarked_since
            .get_or_insert_with(Instant::now)
            .elapsed();
        if elapsed >= UNMARKED_GRACE {
            report(context, Problem::Foreign);
        }
        if elapsed >= UNMARKED_WARN_AFTER {
            origin.set_doubt(Some(origin_marker::leader_elsewhere_warning(origin.url())));
        }
    }
}

/// Reports an origin that doesn't respond, while a check is still waiting for it.
async fn report_silence(context: &Context) -> Infallible {
    loop {
        sleep(CHECK_SLOW_AFTER).await;
        let origin = &context.origin;
        if origin.publish_problem().is_none() && !origin.responds_within(RESPONSE_WITHIN).await {
            let reason = format!("no response within {} s", RESPONSE_WITHIN.as_secs());
            report(context, Problem::Unreadable(reason));
        }
    }
}

fn report(context: &Context, problem: Problem) {
    if context.origin.set_problem(Some(problem)) {
        let problem = context.origin.publish_problem().unwrap_or_default();
        warn!(problem, "this node cannot publish");
    }
}
