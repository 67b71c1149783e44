//! Tracks the work that a restart would have to replay, and decides when a snapshot is due.

use std::time::Duration;

use tokio::sync::watch;

/// Size of the commands after which a snapshot is due. They stay in memory until then.
const BYTES_LIMIT: u64 = 16 << 20;
/// The limits apply once for each this many files, because the cost of a snapshot grows with them.
const FILES_PER_LIMIT: usize = 100_000;
/// A clean stop writes a snapshot from this fraction of the limits, whatever the library's size.
/// Less than that is replayed in a moment.
const STOP_DIVISOR: u32 = 10;
/// The shortest pause between snapshots, which also applies after a failure.
const PAUSE_MIN: Duration = Duration::from_secs(1);

/// Limits snapshots to a tenth of the time. On a busy node, they slow down the entries that are
/// applied meanwhile, so the next snapshot would always be due.
pub(crate) fn pause_after_snapshot(duration: Duration) -> Duration {
    (duration * 9).max(PAUSE_MIN)
}

/// The work since the newest snapshot.
#[derive(Debug)]
pub(crate) struct Backlog {
    time_limit: Duration,
    work: watch::Sender<Work>,
}

/// The cost of applying some log entries.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Work {
    pub(crate) time: Duration,
    pub(crate) bytes: u64,
    /// Number of files in the catalogue after them.
    pub(crate) files: usize,
}

impl Backlog {
    pub(crate) fn new(time_limit: Duration) -> Self {
        Self {
            time_limit,
            work: watch::channel(Work::default()).0,
        }
    }

    pub(crate) fn work(&self) -> Work {
        *self.work.borrow()
    }

    pub(crate) fn add(&self, applied: Work) {
        self.work.send_if_modified(|work| {
            work.time += applied.time;
            work.bytes += applied.bytes;
            work.files = applied.files;
            self.is_due(*work)
        });
    }

    /// Removes the work that a finished snapshot covers.
    pub(crate) fn remove(&self, covered: Work) {
        self.work.send_modify(|work| {
            work.time = work.time.saturating_sub(covered.time);
            work.bytes = work.bytes.saturating_sub(covered.bytes);
        });
    }

    /// Waits until a snapshot is due.
    pub(crate) async fn due(&self) {
        let mut changes = self.work.subscribe();
        while !self.is_due(self.work()) {
            changes.changed().await.expect("this holds the sender");
        }
    }

    pub(crate) fn is_due_at_stop(&self) -> bool {
        let work = self.work();
        work.time > self.time_limit / STOP_DIVISOR
            || work.bytes > BYTES_LIMIT / u64::from(STOP_DIVISOR)
    }

    fn is_due(&self, work: Work) -> bool {
        let scale =
            u32::try_from(work.files / FILES_PER_LIMIT).map_or(u32::MAX, |scale| scale.max(1));

        work.time > self.time_limit.saturating_mul(scale)
            || work.bytes > BYTES_LIMIT * u64::from(scale)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    fn work(time_ms: u64, bytes: u64, files: usize) -> Work {
        let time = Duration::from_millis(time_ms);
        Work { time, bytes, files }
    }

    #[test]
    fn a_snapshot_is_due_by_time_or_size() {
        let check = |applied: Work, expected: (bool, bool)| {
            let backlog = Backlog::new(Duration::from_secs(2));
            backlog.add(applied);
            let is_due = backlog.due().now_or_never().is_some();
            assert_eq!((is_due, backlog.is_due_at_stop()), expected, "{applied:?}");
        };

        check(work(200, 1 << 20, 0), (false, false));
        check(work(201, 0, 100_000), (false, true));
        check(work(2001, 0, 100_000), (true, true));
        check(work(0, 17 << 20, 0), (true, true));
        check(work(2001, 17 << 20, 1_000_000), (false, true));
        check(work(201, 0, 1_000_000), (false, true));
    }

    #[test]
    fn snapshots_take_at_most_a_tenth_of_the_time() {
        assert_eq!(pause_after_snapshot(Duration::ZERO), PAUSE_MIN);
        assert_eq!(pause_after_snapshot(Duration::from_secs(6)).as_secs(), 54);
    }

    #[test]
    fn work_during_a_snapshot_stays_in_the_backlog() {
        let backlog = Backlog::new(Duration::from_secs(2));
        backlog.add(work(3000, 5, 0));
        let covered = backlog.work();

        backlog.add(work(300, 7, 0));
        backlog.remove(covered);

        let left = backlog.work();
        assert_eq!((left.time.as_millis(), left.bytes), (300, 7));
    }
}
