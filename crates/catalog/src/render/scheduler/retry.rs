//! Pure: decides whether and when a failed or lost attempt is retried.
//!
//! Works on numbers only: `apply` calls it, so it must not depend on the state of the cluster.

use protocol::failure::FailureClass;
use protocol::time::{Backoff, Span};

/// Maximum backoff after a failure.
pub const BACKOFF_MAX: Span = Span::from_secs(3600);

/// Retry or give up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RetryDecision {
    Again { after: Span },
    GiveUp,
}

/// Decides whether to retry after failure number `failed` (starting at one) out of at most
/// `max_attempts`.
pub fn after_failure(
    class: FailureClass,
    failed: u32,
    max_attempts: u32,
    backoff: Span,
) -> RetryDecision {
    if !class.is_retryable() || failed >= max_attempts {
        return RetryDecision::GiveUp;
    }

    RetryDecision::Again {
        after: Backoff::new(backoff, BACKOFF_MAX).delay(failed.saturating_sub(1)),
    }
}

/// Maximum backoff after a lost attempt.
pub const LOST_BACKOFF_MAX: Span = Span::from_secs(300);

/// Decides whether to retry after lost attempt number `lost`. The first `free` losses are retried
/// immediately, and later ones with exponential backoff. After `max_lost`, the job itself is
/// presumed to be the cause and is given up.
pub fn after_loss(lost: u32, free: u32, max_lost: u32, backoff: Span) -> RetryDecision {
    if lost > max_lost {
        return RetryDecision::GiveUp;
    }
    let Some(doublings) = lost.checked_sub(free + 1) else {
        return RetryDecision::Again {
            after: Span::from_millis(0),
        };
    };

    RetryDecision::Again {
        after: Backoff::new(backoff, LOST_BACKOFF_MAX).delay(doublings),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn again(secs: u64) -> RetryDecision {
        RetryDecision::Again {
            after: Span::from_secs(secs),
        }
    }

    #[test]
    fn the_wait_doubles_up_to_an_hour() {
        let after = |failed| after_failure(FailureClass::Crashed, failed, 1000, Span::from_secs(5));
        assert_eq!(
            [after(1), after(2), after(3)],
            [again(5), again(10), again(20)]
        );
        assert_eq!(after(999), again(3600));
    }

    /// Regression: a job whose result files kept being lost was rendered up to a hundred times
    /// without a pause.
    #[test]
    fn repeated_losses_back_off_exponentially() {
        let after = |lost, free| after_loss(lost, free, 100, Span::from_secs(5));
        assert_eq!([after(1, 2), after(2, 2)], [again(0), again(0)]);
        assert_eq!([after(3, 2), after(4, 2)], [again(5), again(10)]);
        assert_eq!([after(1, 0), after(2, 0)], [again(5), again(10)]);
        assert_eq!(
            [after(50, 0), after(101, 0)],
            [again(300), RetryDecision::GiveUp]
        );
    }

    #[test]
    fn the_last_attempt_and_a_bad_file_are_not_retried() {
        let backoff = Span::from_secs(5);
        assert_eq!(
            after_failure(FailureClass::Crashed, 3, 3, backoff),
            RetryDecision::GiveUp
        );
        assert_eq!(
            after_failure(FailureClass::Input, 1, 3, backoff),
            RetryDecision::GiveUp
        );
    }
}
