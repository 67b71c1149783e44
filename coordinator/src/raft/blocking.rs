//! Runs blocking work off the async runtime's threads.

use std::io;

use tokio::runtime::{Handle, RuntimeFlavor};

/// Runs `work` on the blocking thread pool. On a single-threaded runtime, as in a simulation, it
/// runs inline, so that the order of events does not depend on thread scheduling.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    // Boxed, so that tokio's task code isn't compiled again for each caller.
    let work: Box<dyn FnOnce() -> io::Result<T> + Send> = Box::new(work);

    if Handle::current().runtime_flavor() == RuntimeFlavor::CurrentThread {
        return work();
    }
    tokio::task::spawn_blocking(work)
        .await
        .map_err(io::Error::other)?
}
