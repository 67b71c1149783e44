//! Turns Ctrl-C and other termination signals into an error, so that a command can clean up.

use std::task::Poll;

use super::super::{Error, Kind};
use super::platform::{self, Signal};

/// Receives termination signals. From its creation on, they no longer kill the process.
#[derive(Debug)]
pub struct Interrupt(Vec<Signal>);

impl Interrupt {
    pub(crate) fn listen() -> Self {
        Self(platform::signals())
    }

    /// Runs `work`, and drops it if a signal arrives or has arrived since the previous call.
    pub(crate) async fn guard<T>(
        &mut self,
        work: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let received = std::future::poll_fn(|context| {
            let mut signals = self.0.iter_mut();
            if signals.any(|signal| signal.poll_recv(context).is_ready()) {
                Poll::Ready(())
            } else {
                Poll::Pending
            }
        });
        tokio::select! {
            biased;
            () = received => Err(Error::new(Kind::Interrupted, "interrupted")),
            result = work => result,
        }
    }
}

/// Runs a command so that a signal drops it. For commands that have only local files to clean up.
pub async fn interruptible(command: impl Future<Output = Result<(), Error>>) -> Result<(), Error> {
    Interrupt::listen().guard(Box::pin(command)).await
}
