//! Finds out what this node can do: which encoders work, and how well its workers are confined.

use protocol::worker::{Device, Encoder, Output, Request, Task};
use tokio_util::sync::CancellationToken;
use tracing::warn;

use crate::process::{Clocks, End, Error, Launcher};

/// What this node can do.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Abilities {
    /// Best first. If it is empty, this node renders nothing.
    pub devices: Vec<Device>,
    /// How well its workers are confined: `full`, or what is missing.
    pub sandbox: String,
}

impl Abilities {
    /// Tests the sandbox and the encoders with workers.
    pub(super) async fn detect(launcher: &Launcher, hardware: bool) -> Result<Self, Error> {
        let level = launcher.level().await?;
        if let Err(error) = launcher.prepare().await {
            // Each worker then looks for the plug-ins itself: slower, but it works.
            warn!(%error, "no list of GStreamer plug-ins");
        }
        let request = Request {
            input: String::new(),
            filename: String::new(),
            output: String::new(),
            task: Task::Hardware(encoders(hardware)),
        };
        let stop = CancellationToken::new();
        let clocks = Clocks::of(&request.task);
        let devices = match launcher.run(&request, clocks, |_| {}, &stop).await {
            End::Done(Output::Hardware { devices }) => devices,
            End::Failed(failure) => {
                return Err(Error::Ended {
                    reason: format!("{} {}", failure.message, failure.detail),
                });
            }
            End::Done(_) | End::Stopped => Vec::new(),
        };
        let sandbox = level.to_string();
        Ok(Self { devices, sandbox })
    }
}

/// The kinds of encoders that a node tests: all of them, or only software.
pub fn encoders(hardware: bool) -> Vec<Encoder> {
    let mut kinds = Encoder::ALL.to_vec();
    kinds.retain(|kind| hardware || kind.is_software());
    kinds
}
