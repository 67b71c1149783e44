//! Stops a worker's time limits while the node denies it the CPU.
//!
//! That happens while rendering is paused, and while on-demand renders outrank a background worker.
//! Otherwise a viewer who keeps a node busy would make the video's own jobs time out.

use std::time::Duration;

use protocol::worker::Urgency;
use tokio::sync::watch;
use tokio::time::Instant;

/// The state that all workers of a launcher share.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Contention {
    pub(super) is_paused: bool,
    /// Numbers of running workers with these urgencies.
    requested: u32,
    prefetching: u32,
}

/// Counts a worker as running until it is dropped, and tracks when its time limits are stopped.
#[derive(Debug)]
pub(super) struct Contender<'a> {
    shared: &'a watch::Sender<Contention>,
    changes: watch::Receiver<Contention>,
    urgency: Urgency,
    is_paused: bool,
    stopped_since: Option<Instant>,
}

/// The effect of a change on one worker.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Change {
    /// Whether to suspend or to resume the process, if either.
    pub(super) suspend: Option<bool>,
    /// Time to add to its deadlines.
    pub(super) extension: Duration,
}

impl<'a> Contender<'a> {
    pub(super) fn new(shared: &'a watch::Sender<Contention>, urgency: Urgency) -> Self {
        let mut changes = shared.subscribe();
        changes.mark_changed();
        let contender = Self {
            shared,
            changes,
            urgency,
            is_paused: false,
            stopped_since: None,
        };
        contender.count(|count| *count += 1);
        contender
    }

    /// Whether the time limits are running.
    pub(super) const fn is_timed(&self) -> bool {
        self.stopped_since.is_none()
    }

    /// Waits for the next change. Cancel safe.
    pub(super) async fn changed(&mut self) -> Change {
        self.changes
            .changed()
            .await
            .expect("the sender is borrowed");
        let now = *self.changes.borrow_and_update();
        let was_paused = std::mem::replace(&mut self.is_paused, now.is_paused);
        let is_outranked =
            self.urgency == Urgency::Background && now.requested + now.prefetching > 0;
        let since = (now.is_paused || is_outranked).then(Instant::now);
        let previous = std::mem::replace(&mut self.stopped_since, since);
        Change {
            suspend: (was_paused != now.is_paused).then_some(now.is_paused),
            extension: previous.map_or(Duration::ZERO, |since| since.elapsed()),
        }
    }

    fn count(&self, change: fn(&mut u32)) {
        match self.urgency {
            Urgency::Requested => self.shared.send_modify(|all| change(&mut all.requested)),
            Urgency::Prefetch => self.shared.send_modify(|all| change(&mut all.prefetching)),
            Urgency::Background | Urgency::Opening => {}
        }
    }
}

impl Drop for Contender<'_> {
    fn drop(&mut self) {
        self.count(|count| *count -= 1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_background_worker_gets_back_the_time_of_on_demand_renders() {
        let shared = watch::Sender::default();
        let mut background = Contender::new(&shared, Urgency::Background);
        let mut requested = Contender::new(&shared, Urgency::Requested);
        assert_eq!(background.changed().await.suspend, None);
        requested.changed().await;
        assert!(requested.is_timed() && !background.is_timed());

        let extension = Duration::from_mins(3);
        tokio::time::advance(extension).await;
        drop(requested);
        let suspend = None;
        assert_eq!(background.changed().await, Change { suspend, extension });
        assert!(background.is_timed());
    }

    #[tokio::test(start_paused = true)]
    async fn a_pause_suspends_every_worker() {
        let shared = watch::Sender::default();
        let mut worker = Contender::new(&shared, Urgency::Requested);
        for is_paused in [true, false] {
            shared.send_modify(|all| all.is_paused = is_paused);
            assert_eq!(worker.changed().await.suspend, Some(is_paused));
            assert_eq!(worker.is_timed(), !is_paused);
        }
    }
}
