//! Caches a response from the identity provider for an hour, or longer if a refresh fails.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;
use tracing::warn;

use super::Error;

/// Time to live of a cached response.
const TTL: Duration = Duration::from_hours(1);
/// Minimum time between refreshes caused by lookups that the cached response cannot satisfy.
const EVERY: Duration = Duration::from_mins(1);
/// Pause after a request that failed.
const PAUSE: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct Cached<T> {
    state: Mutex<State<T>>,
    /// Held during a request, so that there is one at a time.
    asking: tokio::sync::Mutex<()>,
}

#[derive(Debug)]
struct State<T> {
    answer: Option<(Arc<T>, Instant)>,
    /// The last request, if it failed.
    failed: Option<(Error, Instant)>,
}

impl<T> Default for Cached<T> {
    fn default() -> Self {
        Self {
            state: Mutex::new(State {
                answer: None,
                failed: None,
            }),
            asking: tokio::sync::Mutex::default(),
        }
    }
}

impl<T> Cached<T> {
    /// Returns the cached response, refreshing it if it has expired or does not satisfy
    /// `is_enough`.
    ///
    /// # Errors
    ///
    /// The refresh failed, and no stale response satisfies `is_enough`.
    pub(super) async fn get(
        &self,
        is_enough: impl Fn(&T) -> bool,
        read: impl AsyncFnOnce() -> Result<T, Error>,
    ) -> Result<Arc<T>, Error> {
        if let Some(known) = self.state.lock().known(&is_enough) {
            return known;
        }
        let _asking = if let Ok(asking) = self.asking.try_lock() {
            asking
        } else {
            // A refresh is already in flight, so serve the stale response.
            if let Some(old) = self.state.lock().old(&is_enough) {
                return Ok(old);
            }
            self.asking.lock().await
        };
        if let Some(known) = self.state.lock().known(&is_enough) {
            return known;
        }
        let answer = read().await;
        let mut state = self.state.lock();
        match answer {
            Ok(answer) => {
                let answer = Arc::new(answer);
                state.answer = Some((Arc::clone(&answer), Instant::now()));
                state.failed = None;
                Ok(answer)
            }
            Err(error) => {
                warn!(%error, "a request to the identity provider failed");
                state.failed = Some((error.clone(), Instant::now()));
                state.old(&is_enough).ok_or(error)
            }
        }
    }
}

impl<T> State<T> {
    /// The cached result; `None` if a refresh is due.
    fn known(&self, is_enough: &impl Fn(&T) -> bool) -> Option<Result<Arc<T>, Error>> {
        if let Some((answer, at)) = &self.answer {
            let life = if is_enough(answer) { TTL } else { EVERY };
            if at.elapsed() < life {
                return Some(Ok(Arc::clone(answer)));
            }
        }
        let (error, at) = self.failed.as_ref()?;
        (at.elapsed() < PAUSE).then(|| self.old(is_enough).ok_or_else(|| error.clone()))
    }

    /// The last response regardless of its age, if it satisfies `is_enough`.
    fn old(&self, is_enough: &impl Fn(&T) -> bool) -> Option<Arc<T>> {
        let (answer, _) = self.answer.as_ref()?;
        is_enough(answer).then(|| Arc::clone(answer))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lost() -> Error {
        Error::Unreachable("no route".to_owned())
    }

    #[tokio::test(start_paused = true)]
    async fn a_provider_that_fails_is_asked_rarely_and_its_last_answer_is_used() {
        let known = Cached::default();
        let ask = async |answer: Result<u8, Error>| {
            let mut was_called = false;
            let read = async || {
                was_called = true;
                answer
            };
            let got = known.get(|_| true, read).await.map(|got| *got);
            (got, was_called)
        };
        assert_eq!(ask(Err(lost())).await, (Err(lost()), true));
        assert_eq!(ask(Ok(1)).await, (Err(lost()), false));
        tokio::time::advance(PAUSE).await;
        assert_eq!(ask(Ok(1)).await, (Ok(1), true));
        assert_eq!(ask(Ok(2)).await, (Ok(1), false));
        tokio::time::advance(TTL).await;
        assert_eq!(ask(Err(lost())).await, (Ok(1), true));
        assert_eq!(ask(Ok(2)).await, (Ok(1), false));
        tokio::time::advance(PAUSE).await;
        assert_eq!(ask(Ok(2)).await, (Ok(2), true));
    }

    #[tokio::test(start_paused = true)]
    async fn a_new_key_is_read_soon_after_a_failure() {
        let known = Cached::default();
        let ask = async |key: u8, answer: Result<Vec<u8>, Error>| {
            let got = known.get(|keys: &Vec<u8>| keys.contains(&key), async || answer);
            got.await.map(|keys| keys.to_vec())
        };
        assert_eq!(ask(1, Ok(vec![1])).await, Ok(vec![1]));
        // Unknown key ids must not trigger a request every time.
        assert_eq!(ask(2, Ok(vec![1, 2])).await, Ok(vec![1]));
        tokio::time::advance(EVERY).await;
        assert_eq!(ask(2, Err(lost())).await, Err(lost()));
        assert_eq!(ask(1, Err(lost())).await, Ok(vec![1]));
        tokio::time::advance(PAUSE).await;
        assert_eq!(ask(2, Ok(vec![1, 2])).await, Ok(vec![1, 2]));
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_provider_delays_only_the_request_that_asks_it() {
        let known = Cached::default();
        known.get(|_| true, async || Ok(1)).await.unwrap();
        tokio::time::advance(TTL).await;
        let slow = known.get(
            |_| true,
            async || {
                tokio::time::sleep(PAUSE).await;
                Ok(2)
            },
        );
        let began = Instant::now();
        let others = async {
            tokio::task::yield_now().await;
            let got = known.get(|_| true, async || Ok(3)).await;
            assert_eq!((got, began.elapsed()), (Ok(Arc::new(1)), Duration::ZERO));
        };
        let (slow, ()) = tokio::join!(slow, others);
        assert_eq!(slow, Ok(Arc::new(2)));
    }
}
