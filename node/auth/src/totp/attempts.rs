//! Limits the attempts at a user's second factor.
//!
//! A code has only six digits, so the limit is stricter than for passwords, and counts all addresses
//! together. Only a client that knows the password can use up the attempts.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use protocol::cluster::node_status::WrongPasswords;
use protocol::id::UserId;
use protocol::time::Backoff;

const FREE_TRIES: u32 = 5;
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(30), Duration::from_mins(15));
/// A count resets after this time without an attempt.
const FORGOTTEN_AFTER: Duration = Duration::from_hours(24);

#[derive(Debug, Default)]
pub(crate) struct Attempts(BTreeMap<UserId, Count>);

#[derive(Debug)]
struct Count {
    key: u64,
    attempts: u32,
    last_at: Instant,
}

impl Attempts {
    /// Counts an attempt, or returns the time to wait. A new `key` starts a new count, and
    /// `elsewhere` is the other nodes' count for it.
    pub(crate) fn count(
        &mut self,
        user: UserId,
        key: u64,
        elsewhere: u32,
        now: Instant,
    ) -> Result<(), Duration> {
        let known = self
            .0
            .get(&user)
            .filter(|count| count.key == key && count.is_recent(now));
        if let Some(count) = known
            && let Some(excess) = count
                .attempts
                .saturating_add(elsewhere)
                .checked_sub(FREE_TRIES)
        {
            let left = BACKOFF
                .delay(excess)
                .saturating_sub(now.duration_since(count.last_at));
            if !left.is_zero() {
                return Err(left);
            }
        }

        let count = Count {
            key,
            attempts: known.map_or(1, |count| count.attempts.saturating_add(1)),
            last_at: now,
        };
        self.0.insert(user, count);
        Ok(())
    }

    /// The counts to report to other nodes. Every sign-in leaves a count of one, which is omitted.
    pub(crate) fn report(&self, now: Instant) -> Vec<WrongPasswords> {
        self.0
            .values()
            .filter(|count| count.attempts > 1 && count.is_recent(now))
            .map(|count| WrongPasswords {
                of: count.key,
                count: count.attempts,
            })
            .collect()
    }
}

impl Count {
    fn is_recent(&self, now: Instant) -> bool {
        now.duration_since(self.last_at) < FORGOTTEN_AFTER
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wait_grows_with_the_attempts_on_all_nodes() {
        let mut attempts = Attempts::default();
        let start = Instant::now();
        let mut wait_s = |key: u64, elsewhere: u32, at_s: u64| {
            let now = start + Duration::from_secs(at_s);
            let counted = attempts.count(UserId::default(), key, elsewhere, now);
            counted.err().unwrap_or_default().as_secs()
        };

        for _ in 0..FREE_TRIES {
            assert_eq!(wait_s(1, 0, 0), 0);
        }
        assert_eq!(wait_s(1, 0, 10), 20);
        assert_eq!(wait_s(1, 0, 30), 0);
        assert_eq!(wait_s(1, 0, 30), 60);
        assert_eq!(wait_s(1, 100, 30), 900);
        assert_eq!(wait_s(2, 0, 30), 0);
    }
}
