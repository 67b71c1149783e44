//! Detects this node's capabilities: its working encoders and sandbox features.

use protocol::worker::{Device, Encoder, Output, Request, Task};
use tokio_util::sync::CancellationToken;
use tracing::warn;

use crate::process::{End, Error, Launcher, TimeLimits};

/// This node's rendering capabilities.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Capabilities {
    /// The working encoders, best first. If there are none, this node does not render.
    pub devices: Vec<Device>,
    /// The sandbox status: `full`, or a list of missing features.
    pub sandbox: String,
}

impl Capabilities {
    /// Runs workers to test the sandbox and the encoders.
    pub(super) async fn detect(launcher: &Launcher, hardware: bool) -> Result<Self, Error> {
        let level = launcher.level().await?;
        if let Err(error) = launcher.prepare().await {
            // Each worker then scans the plug-ins itself, which is slower but works.
            warn!(%error, "cannot build the GStreamer plugin registry");
        }
        let request = Request {
            input: String::new(),
            filename: String::new(),
            output: String::new(),
            task: Task::Hardware(encoders(hardware)),
        };
        let stop = CancellationToken::new();
        let clocks = TimeLimits::of(&request.task);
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
