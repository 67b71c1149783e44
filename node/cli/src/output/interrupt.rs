//! Turns Ctrl-C and other termination signals into an error, so that a command can clean up.

use std::task::Poll;

use tokio::signal::unix::{Signal, SignalKind, signal};

use super::super::{Error, Kind};

/// Receives termination signals. From its creation on, they no longer kill the process.
#[derive(Debug)]
pub struct Interrupt(Vec<Signal>);

impl Interrupt {
    pub(crate) fn listen() -> Self {
        let ignored = ignored_signals();
        let numbers = [libc::SIGINT, libc::SIGTERM, libc::SIGHUP].into_iter();
        let numbers = numbers.filter(|number| ignored & (1 << (number - 1)) == 0);
        let signals = numbers.filter_map(|number| signal(SignalKind::from_raw(number)).ok());
        Self(signals.collect())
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

/// Bit mask of the signals that the parent process set to be ignored, as `nohup` does. They stay
/// ignored.
fn ignored_signals() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok())
        .unwrap_or_default()
}
