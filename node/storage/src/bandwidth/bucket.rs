//! Pure: a token bucket with strict priority between classes.
//!
//! It is written as the generic cell rate algorithm (GCRA): a request costs the time that its bytes
//! occupy the link, and the bucket stores when the link is free again.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::VecDeque;
use std::time::Duration;

use protocol::cluster::bandwidth::Class;

/// Unused time that can be made up for, so that late timers don't lower the rate.
const BURST: Duration = Duration::from_millis(50);

/// Bounds of the size of one credit.
const CREDIT_BYTES_MIN: u64 = 2 << 10;
const CREDIT_BYTES_MAX: u64 = 1 << 20;

/// Size of one credit: 10 ms of traffic, so that it never fills a router's queue.
pub(super) fn credit_bytes(bytes_per_s: u64) -> u64 {
    (bytes_per_s / 100).clamp(CREDIT_BYTES_MIN, CREDIT_BYTES_MAX)
}

/// The time for which `bytes` occupy the link.
pub(super) fn cost(bytes: u64, bytes_per_s: u64) -> Duration {
    Duration::from_nanos(bytes.saturating_mul(1_000_000_000) / bytes_per_s.max(1))
}

/// The queued requests of one direction. Times are relative to any fixed instant.
#[derive(Debug)]
pub(super) struct Bucket<T> {
    queues: [VecDeque<(Duration, T)>; 3],
    free_at: Duration,
}

impl<T> Bucket<T> {
    pub(super) fn new() -> Self {
        Self {
            queues: Default::default(),
            free_at: Duration::ZERO,
        }
    }

    pub(super) fn push(&mut self, class: Class, cost: Duration, request: T) {
        self.queues[class as usize].push_back((cost, request));
    }

    /// Passes the requests that are due to `grant`, which returns false for one that was cancelled.
    /// Returns when the next one is due, or `None` if none is queued.
    pub(super) fn grant(
        &mut self,
        now: Duration,
        mut grant: impl FnMut(T) -> bool,
    ) -> Option<Duration> {
        self.free_at = self.free_at.max(now.saturating_sub(BURST));
        loop {
            let queue = self.queues.iter_mut().find(|queue| !queue.is_empty())?;
            if self.free_at > now {
                return Some(self.free_at);
            }
            let (cost, request) = queue.pop_front()?;
            if grant(request) {
                self.free_at += cost;
            }
        }
    }

    /// Removes the requests for which `keep` is false.
    pub(super) fn retain(&mut self, keep: impl Fn(&T) -> bool) {
        for queue in &mut self.queues {
            queue.retain(|(_, request)| keep(request));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs senders that always have one request queued for 30 s, with timers that are up to 20 ms
    /// late. Returns the bytes of each.
    fn run(bytes_per_s: u64, classes: &[Class]) -> Vec<u64> {
        let credit = credit_bytes(bytes_per_s);
        let mut bucket = Bucket::new();
        let mut sent = vec![0; classes.len()];
        let mut ready: Vec<usize> = (0..classes.len()).collect();
        let (mut now, mut step) = (Duration::ZERO, 0_u64);
        while now < Duration::from_secs(30) {
            for sender in ready.drain(..) {
                bucket.push(classes[sender], cost(credit, bytes_per_s), sender);
            }
            let due = bucket.grant(now, |sender| {
                sent[sender] += credit;
                ready.push(sender);
                true
            });
            if ready.is_empty() {
                step += 1;
                let late = if step.is_multiple_of(500) { 20 } else { 0 };
                now = due.unwrap() + Duration::from_millis(late);
            }
        }
        sent
    }

    #[test]
    fn the_rate_holds_for_any_number_of_senders() {
        for bytes_per_s in [12_500, 125_000, 2_500_000, 125_000_000] {
            for senders in [1, 2, 7] {
                let sent = run(bytes_per_s, &vec![Class::Original; senders]);
                let (total, expected) = (sent.iter().sum::<u64>(), 30 * bytes_per_s);
                assert!(total.abs_diff(expected) < expected / 100, "{sent:?}");
                let spread = sent.iter().max().unwrap() - sent.iter().min().unwrap();
                assert!(spread <= credit_bytes(bytes_per_s), "{sent:?}");
            }
        }
    }

    #[test]
    fn a_higher_class_takes_the_whole_link() {
        let sent = run(125_000, &[Class::Original, Class::Proxy, Class::Viewer]);
        assert!(sent[0] + sent[1] < sent[2] / 100, "{sent:?}");
        let sent = run(125_000, &[Class::Original, Class::Proxy]);
        assert!(sent[0] < sent[1] / 100, "{sent:?}");
    }

    #[test]
    fn idle_time_is_not_saved_up_and_cancelled_requests_are_free() {
        let mut bucket = Bucket::new();
        for number in 0..100 {
            bucket.push(Class::Proxy, Duration::from_millis(10), number);
        }
        let mut granted = Vec::new();
        bucket.grant(Duration::from_hours(1), |number| {
            granted.extend((number >= 20).then_some(number));
            number >= 20
        });
        assert_eq!(granted, [20, 21, 22, 23, 24, 25]);
    }
}
