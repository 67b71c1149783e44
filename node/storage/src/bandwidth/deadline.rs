//! Timeouts that don't expire while a transfer is queued for a limited link.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::time::error::Elapsed;

tokio::task_local! {
    /// Set when the task has received credit. Each wait in progress holds a clone.
    static HAS_WAITED: Arc<AtomicBool>;
}

/// Like [`tokio::time::timeout`], but starts again if `work` has waited for credit in that time.
///
/// # Errors
/// `work` has neither finished nor waited for credit during a whole period of `duration`.
pub async fn timeout<T>(duration: Duration, work: impl Future<Output = T>) -> Result<T, Elapsed> {
    let has_waited = Arc::new(AtomicBool::new(false));
    let mut work = pin!(HAS_WAITED.scope(Arc::clone(&has_waited), work));
    loop {
        let result = tokio::time::timeout(duration, &mut work).await;
        // This function and the scope hold one clone each.
        let is_waiting = Arc::strong_count(&has_waited) > 2;
        if result.is_ok() || !(has_waited.swap(false, Ordering::Relaxed) || is_waiting) {
            return result;
        }
    }
}

/// Runs `wait`, during which the enclosing [`timeout`] doesn't expire.
pub(super) async fn suspend(wait: impl Future<Output = ()>) {
    let has_waited = HAS_WAITED.try_with(Arc::clone);
    wait.await;
    if let Ok(has_waited) = has_waited {
        has_waited.store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::{Instant, sleep};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_transfer_that_is_not_queued_times_out() {
        let (limit, start) = (Duration::from_secs(20), Instant::now());
        let queued = suspend(sleep(Duration::from_secs(90)));
        assert!(timeout(limit, queued).await.is_ok());
        let stalled = async {
            suspend(sleep(Duration::from_secs(1))).await;
            std::future::pending::<()>().await;
        };
        assert!(timeout(limit, stalled).await.is_err());
        assert_eq!(start.elapsed(), Duration::from_secs(130));
    }
}
