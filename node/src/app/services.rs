//! Starts the services of a node in order, and stops them in reverse.

use std::future::Future;
use std::time::Duration;

use anyhow::Context;
use futures::future::BoxFuture;
use node_base::runtime::spawn;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

/// Longest wait for one service to stop: long enough for a running request, short enough for a
/// service manager.
const STOP_TIMEOUT: Duration = Duration::from_secs(15);

type Run = BoxFuture<'static, anyhow::Result<()>>;

/// The services of a node in start order; each can use those before it.
#[derive(Default)]
pub(crate) struct Services {
    /// Name, stop token, service and stop timeout.
    parts: Vec<(&'static str, CancellationToken, Run, Duration)>,
    has_catalogue: bool,
}

impl std::fmt::Debug for Services {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list()
            .entries(self.parts.iter().map(|part| part.0))
            .finish()
    }
}

impl Services {
    /// Creates an empty list of services. `has_catalogue` is false for a worker that only sees its
    /// own jobs.
    pub(crate) fn of(has_catalogue: bool) -> Self {
        Self {
            parts: Vec::new(),
            has_catalogue,
        }
    }

    /// Adds a service that runs on every node, until its token is cancelled.
    pub(crate) fn add<F, R>(&mut self, name: &'static str, run: impl FnOnce(CancellationToken) -> F)
    where
        F: Future<Output = R> + Send + 'static,
        R: ServiceResult,
    {
        self.add_with_timeout(name, STOP_TIMEOUT, run);
    }

    /// Like [`Self::add`], for a service that can take up to `timeout` to stop.
    pub(crate) fn add_with_timeout<F, R>(
        &mut self,
        name: &'static str,
        timeout: Duration,
        run: impl FnOnce(CancellationToken) -> F,
    ) where
        F: Future<Output = R> + Send + 'static,
        R: ServiceResult,
    {
        let token = CancellationToken::new();
        let run = run(token.clone());
        let run = Box::pin(async move { run.await.into_result() });
        self.parts.push((name, token, run, timeout));
    }

    /// Adds a service that needs a replica of the catalogue. Worker nodes without one don't run it.
    pub(crate) fn add_on_replica<F, R>(
        &mut self,
        name: &'static str,
        run: impl FnOnce(CancellationToken) -> F,
    ) where
        F: Future<Output = R> + Send + 'static,
        R: ServiceResult,
    {
        if self.has_catalogue {
            self.add(name, run);
        }
    }

    /// Adds a service that starts before all others, and so stops after them.
    pub(crate) fn add_first<F, R>(
        &mut self,
        name: &'static str,
        run: impl FnOnce(CancellationToken) -> F,
    ) where
        F: Future<Output = R> + Send + 'static,
        R: ServiceResult,
    {
        self.add(name, run);
        self.parts.rotate_right(1);
    }

    /// Changes how long each of these services can take to stop.
    pub(crate) fn stopping_within(mut self, timeout: Duration) -> Self {
        for part in &mut self.parts {
            part.3 = timeout;
        }
        self
    }

    pub(crate) fn append(&mut self, later: Self) {
        self.parts.extend(later.parts);
    }

    /// Runs all services until `stop` resolves or one of them ends, then stops them in reverse
    /// order. While `is_disk_full`, services can end: the node keeps serving playback, and restarts
    /// once there is space.
    ///
    /// # Errors
    /// A service failed, or ended without being stopped.
    pub(crate) async fn run(
        self,
        stop: impl Future<Output = ()>,
        is_disk_full: impl Fn() -> bool,
    ) -> anyhow::Result<()> {
        let mut ends = JoinSet::new();
        let mut running = Vec::new();
        for (name, token, run, timeout) in self.parts {
            let task = spawn(run);
            let watched = token.clone();
            // Reports a service that ends without being stopped.
            let (sender, heard) = tokio::sync::oneshot::channel();
            ends.spawn(async move {
                match heard.await {
                    Ok(result) if !watched.is_cancelled() => Some((name, result)),
                    _ => None,
                }
            });
            let task = spawn(async move {
                let result = match task.await {
                    Ok(result) => result,
                    Err(error) => Err(anyhow::anyhow!("panicked: {error}")),
                };
                if let Err(error) = &result {
                    warn!(part = name, "service failed: {error:#}");
                }
                // The receiver is gone once stopping has begun.
                drop(sender.send(result));
            });
            running.push((name, token, task, timeout));
        }
        let result = tokio::select! {
            () = stop => Ok(()),
            Some((name, result)) = first(&mut ends, is_disk_full) => result
                .and_then(|()| anyhow::bail!("it exited unexpectedly"))
                .with_context(|| format!("the node stopped because its service {name:?} failed")),
        };
        for (name, token, task, timeout) in running.into_iter().rev() {
            debug!(part = name, "stopping");
            token.cancel();
            if tokio::time::timeout(timeout, task).await.is_err() {
                warn!(
                    part = name,
                    "service did not stop in time; continuing the shutdown"
                );
            }
        }
        info!("stopped");
        result
    }
}

async fn first<T: 'static>(
    ends: &mut JoinSet<Option<T>>,
    is_ignored: impl Fn() -> bool,
) -> Option<T> {
    while let Some(end) = ends.join_next().await {
        if let Ok(Some(end)) = end
            && !is_ignored()
        {
            return Some(end);
        }
    }
    None
}

/// Result types that a service may return from `run`.
pub(crate) trait ServiceResult {
    fn into_result(self) -> anyhow::Result<()>;
}

impl ServiceResult for () {
    fn into_result(self) -> anyhow::Result<()> {
        Ok(())
    }
}

impl<E: Into<anyhow::Error>> ServiceResult for Result<(), E> {
    fn into_result(self) -> anyhow::Result<()> {
        self.map_err(Into::into)
    }
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;
    use std::sync::Arc;

    use super::*;

    #[tokio::test]
    async fn services_stop_in_reverse_order() {
        let order = Arc::new(Mutex::new(Vec::new()));
        let mut parts = Services::default();
        for name in ["store", "ingest", "http"] {
            let order = Arc::clone(&order);
            parts.add(name, |token| async move {
                token.cancelled().await;
                order.lock().push(name);
            });
        }
        parts.run(async {}, || false).await.unwrap();
        assert_eq!(*order.lock(), ["http", "ingest", "store"]);
    }

    #[tokio::test(start_paused = true)]
    async fn neither_a_full_disk_nor_a_stuck_service_decides_when_the_node_stops() {
        let mut parts = Services::default();
        parts.add("scheduler", |_| async {});
        parts.add("publish", |_| std::future::pending::<()>());
        let (began, second) = (tokio::time::Instant::now(), Duration::from_secs(1));
        let parts = parts.stopping_within(second);
        parts
            .run(tokio::time::sleep(second), || true)
            .await
            .unwrap();
        assert_eq!(began.elapsed().as_secs(), 2);
    }

    #[tokio::test(start_paused = true)]
    async fn a_service_with_a_longer_timeout_can_finish() {
        let (needed, began) = (STOP_TIMEOUT * 2, tokio::time::Instant::now());
        let mut parts = Services::default();
        parts.add_with_timeout("catalogue", STOP_TIMEOUT * 3, |token| async move {
            token.cancelled().await;
            tokio::time::sleep(needed).await;
        });

        parts.run(async {}, || false).await.unwrap();
        assert_eq!(began.elapsed().as_secs(), needed.as_secs());
    }

    #[tokio::test]
    async fn a_failed_service_stops_the_node_and_is_named_in_the_error() {
        let mut parts = Services::default();
        parts.add("store", |token| async move { token.cancelled().await });
        parts.add("http", |_| async { anyhow::bail!("the port was closed") });
        let error = parts
            .run(std::future::pending(), || false)
            .await
            .unwrap_err();
        let text = format!("{error:#}");
        assert!(
            text.contains("http") && text.contains("the port was closed"),
            "{text}"
        );
    }
}
