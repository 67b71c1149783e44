//! Runtime helpers: the wall clock, tasks, blocking disk work, and values shared between modules.
//!
//! Tasks are boxed, because tokio's task code would otherwise be compiled again for each caller.

use std::any::Any;
use std::fmt;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use protocol::time::Timestamp;
use tokio::task::{JoinError, JoinHandle};

/// The wall clock of this machine.
pub fn now() -> Timestamp {
    let since = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    Timestamp::from_millis(i64::try_from(since.as_millis()).unwrap_or(i64::MAX))
}

/// Like [`tokio::spawn`], but compiles tokio's task code once for each type of output.
pub fn spawn<T: Send + 'static>(task: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    let task: Box<dyn Future<Output = T> + Send> = Box::new(task);
    tokio::spawn(Box::into_pin(task))
}

/// Runs `work` on the blocking thread pool. It runs to completion even if the caller is dropped.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    downcast(join(spawn_blocking(Box::new(|| Box::new(work())))).await)
}

/// Like [`blocking`], but returns an error if `work` panics or the runtime shuts down.
pub async fn try_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, JoinError> {
    spawn_blocking(Box::new(|| Box::new(work())))
        .await
        .map(downcast)
}

type AnyOutput = Box<dyn Any + Send>;

fn spawn_blocking(work: Box<dyn FnOnce() -> AnyOutput + Send>) -> JoinHandle<AnyOutput> {
    tokio::task::spawn_blocking(work)
}

fn downcast<T: 'static>(output: AnyOutput) -> T {
    *output.downcast().expect("the work returned a `T`")
}

/// Waits for a task and resumes its panic, if any.
pub async fn join<T>(task: JoinHandle<T>) -> T {
    match task.await {
        Ok(value) => value,
        Err(error) => match error.try_into_panic() {
            Ok(panic) => std::panic::resume_unwind(panic),
            // The runtime is shutting down, and the caller is about to be dropped too.
            Err(_) => std::future::pending().await,
        },
    }
}

/// A shared getter for the current value of another module's state.
pub struct Reading<T>(Arc<dyn Fn() -> T + Send + Sync>);

impl<T> Reading<T> {
    pub fn new(read: impl Fn() -> T + Send + Sync + 'static) -> Self {
        Self(Arc::new(read))
    }

    pub fn read(&self) -> T {
        (self.0)()
    }
}

impl<T> Clone for Reading<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T> fmt::Debug for Reading<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Reading").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn blocking_work_returns_its_value() {
        assert_eq!(blocking(|| vec![1_u8, 2]).await, [1, 2]);
        assert_eq!(try_blocking(|| "text").await.unwrap(), "text");
    }

    #[tokio::test]
    async fn a_panic_reaches_the_caller() {
        let fail = || -> u8 { panic!("expected") };

        assert!(try_blocking(fail).await.unwrap_err().is_panic());
        assert!(spawn(blocking(fail)).await.unwrap_err().is_panic());
    }
}
