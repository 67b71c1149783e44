//! Detects this node's capabilities: its GStreamer elements, software encoders and GPUs.

use std::collections::BTreeSet;
use std::path::Path;

use protocol::gpu::{Api, Filters, Gpu};
use protocol::worker::{Encoder, Output, Task};
use tokio_util::sync::CancellationToken;
use tracing::warn;

use crate::process::{self, End, Error, Launcher, TimeLimits};

/// The capabilities that this node announces.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Capabilities {
    /// Element names of the encoders in use, hardware first. If there are none, this node does not
    /// render.
    pub encoders: Vec<String>,
    /// The sandbox status: `full`, or a list of missing features.
    pub sandbox: String,
}

/// The result of a trial of this machine's encoders and GPUs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hardware {
    pub software: Vec<Encoder>,
    /// Includes unusable GPUs.
    pub gpus: Vec<Gpu>,
    /// The installed software encoders that failed, with the reason as a clause.
    pub failures: Vec<(Encoder, String)>,
    pub missing_elements: Vec<String>,
}

impl Hardware {
    /// Updates the plug-in registry, and tests the software encoders and, with `gpus`, every GPU.
    ///
    /// # Errors
    /// The worker fails even without GPUs.
    pub async fn test(launcher: &Launcher, gpus: bool) -> Result<Self, Error> {
        let devices = if gpus {
            device_files()
        } else {
            BTreeSet::new()
        };
        // GStreamer doesn't notice a new NVIDIA driver, so a machine with a GPU needs a full scan.
        let scanned = if devices.is_empty() {
            launcher.prepare().await
        } else {
            launcher.rescan().await
        };
        if let Err(error) = scanned {
            // Each worker then scans the plug-ins itself, which is slower but works.
            warn!(%error, "cannot build the GStreamer plugin registry");
        }
        match Self::run_trial(launcher, gpus).await {
            // A driver that crashes or hangs must not prevent software rendering.
            Err(error) if gpus => Ok(Self {
                gpus: devices.iter().filter_map(|id| failed(id, &error)).collect(),
                ..Self::run_trial(launcher, false).await?
            }),
            result => result,
        }
    }

    async fn run_trial(launcher: &Launcher, gpus: bool) -> Result<Self, Error> {
        let nowhere = Path::new("");
        let request = process::request(Task::Hardware { gpus }, nowhere, nowhere)?;
        let stop = CancellationToken::new();
        let clocks = TimeLimits::of(&request.task);
        let reason = match launcher.run(&request, clocks, |_| {}, &stop).await {
            End::Done(Output::Hardware {
                software,
                gpus,
                failures,
                missing_elements,
            }) => {
                return Ok(Self {
                    software,
                    gpus,
                    failures,
                    missing_elements,
                });
            }
            End::Failed(failure) => format!("{} {}", failure.message, failure.detail),
            End::Done(_) | End::Stopped => "it returned an unexpected result".to_owned(),
        };
        Err(Error::Ended { reason })
    }
}

/// The names of the device files of GPUs and their drivers, such as `nvidia0` and `nvidia-uvm`.
pub fn device_files() -> BTreeSet<String> {
    let folders = ["/dev", "/dev/dri"].into_iter();
    let entries = folders.flat_map(std::fs::read_dir).flatten().flatten();
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    names
        .filter(|name| name.starts_with("nvidia") || name.starts_with("renderD"))
        .collect()
}

/// The unusable GPU behind the device file `id`, or `None` if that file is not a GPU.
fn failed(id: &str, error: &Error) -> Option<Gpu> {
    let (api, name) = match id.strip_prefix("nvidia").map(str::parse::<u32>) {
        Some(Ok(_)) => (Api::Nvidia, "NVIDIA GPU"),
        Some(Err(_)) => return None,
        None => (Api::Va, "VA-API GPU"),
    };
    Some(Gpu {
        id: id.to_owned(),
        name: name.to_owned(),
        api,
        cuda_device: None,
        encoder: None,
        decoders: Vec::new(),
        filters: Filters::default(),
        problems: vec![format!(
            "The GPU test did not finish. Update or reinstall the GPU driver. Details: {error}"
        )],
    })
}
