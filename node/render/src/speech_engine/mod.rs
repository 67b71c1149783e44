//! This machine's speech engine: its files, and the GPUs that it can use.

mod gpus;
pub(crate) mod run;
pub mod trial;

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use coordinator::raft;
use node_base::runtime::blocking;
use node_base::speech::engine::Installation;
use node_storage::blob;
use protocol::cluster::node_status::SpeechEngine;
use protocol::gpu::Api;
use tokio::sync::watch;
use tracing::{debug, info};

pub(crate) type SharedGpuUse = Arc<gpus::GpuUse>;

/// An engine gets no faster with more threads.
pub(crate) const THREADS_MAX: u16 = 16;

/// The file in the data folder that has the path of the cluster's model. It is for `doctor`, which
/// can't read the catalogue.
const MODEL_PATH_FILE: &str = "speech-model.path";

/// Interval for finding the engine again, so that installing it needs no restart.
const POLL: Duration = Duration::from_secs(5);

/// Where to find the engine, and how to use it.
#[derive(Debug, Clone)]
pub struct Options {
    /// The configured path of the engine.
    pub configured: Option<PathBuf>,
    /// Whether to use GPUs.
    pub hardware: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Engine {
    pub installation: Installation,
    /// The folders of its libraries.
    folders: Vec<PathBuf>,
    /// The kinds of GPU that this machine has and this build supports.
    pub gpus: Vec<Api>,
    /// The NVIDIA GPUs that this node can use, as values of `CUDA_VISIBLE_DEVICES`.
    pub cuda_devices: Vec<String>,
}

impl Engine {
    /// Finds the engine; `None` if it is not installed.
    pub async fn find(options: &Options) -> Option<Self> {
        let (configured, hardware) = (options.configured.clone(), options.hardware);
        blocking(move || {
            let installation = Installation::find(configured.as_deref())?;
            let devices = hardware.then(crate::device_files).unwrap_or_default();
            let visible = std::env::var("CUDA_VISIBLE_DEVICES").ok();
            Some(Self::at(installation, &devices, visible.as_deref()))
        })
        .await
    }

    /// The engine on a machine with the GPU device files `devices`, of which CUDA uses the `visible` ones.
    fn at(installation: Installation, devices: &BTreeSet<String>, visible: Option<&str>) -> Self {
        let mut folders = library_folders(installation.program());
        let has_backend = |name: &str| {
            let file = format!("libggml-{name}.so");
            let in_build = Path::new(&format!("src/ggml-{name}")).join(&file);
            folders
                .iter()
                .any(|it| it.join(&file).exists() || it.join(&in_build).exists())
        };
        let has_device = |prefix: &str| devices.iter().any(|name| name.starts_with(prefix));
        let cuda_devices = gpus::cuda_devices(devices, visible.filter(|_| has_device("nvidia")));

        let (has_cuda, has_vulkan) = match &installation {
            Installation::FasterWhisper { .. } => (installation.has_cublas(), false),
            Installation::WhisperCpp { .. } => (has_backend("cuda"), has_backend("vulkan")),
        };
        let mut gpus = Vec::new();
        if (has_cuda && !cuda_devices.is_empty()) || (has_vulkan && has_device("nvidia")) {
            gpus.push(Api::Nvidia);
        }
        if has_vulkan && has_device("renderD") {
            gpus.push(Api::Va);
        }

        folders.push(installation.path().to_owned());
        if has_vulkan {
            // NVIDIA's installer puts the manifest of its driver there.
            folders.push("/etc/vulkan".into());
        }
        Self {
            installation,
            folders,
            gpus,
            cuda_devices,
        }
    }
}

/// The folders of the installation that `program` belongs to. The prefix as a whole is never
/// readable, because it can be a home folder.
fn library_folders(program: &Path) -> Vec<PathBuf> {
    let bin = program.parent().filter(|folder| folder.ends_with("bin"));
    let Some(prefix) = bin.and_then(Path::parent) else {
        return Vec::new();
    };
    // conda-forge keeps the CUDA libraries in `targets`.
    let mut names = vec!["bin", "lib", "lib64", "targets"];
    if prefix.join("CMakeCache.txt").exists() {
        // It was built here, and not installed.
        names.extend(["src", "ggml"]);
    }
    names.into_iter().map(|name| prefix.join(name)).collect()
}

/// Keeps the node's status and [`MODEL_PATH_FILE`] up to date.
#[derive(Debug)]
pub(crate) struct Monitor {
    pub(crate) options: Options,
    pub(crate) gpus: SharedGpuUse,
    pub(crate) status: watch::Sender<Option<SpeechEngine>>,
    pub(crate) catalogue: raft::Handle,
    pub(crate) originals: blob::Store,
    pub(crate) data_dir: PathBuf,
}

impl Monitor {
    /// Never returns.
    pub(crate) async fn run(self) {
        loop {
            let engine = Engine::find(&self.options).await;
            let found = engine.as_ref().map(|engine| SpeechEngine {
                uses_gpu: !engine.gpus.is_empty() && !self.gpus.fell_back(),
            });
            if self.status.send_replace(found) != found
                && let Some(Engine {
                    installation, gpus, ..
                }) = engine
            {
                info!(program = %installation.path().display(), ?gpus, "speech engine found");
            }

            if let Err(error) = self.write_model_path().await {
                debug!(%error, "cannot write the path of the speech model");
            }
            tokio::time::sleep(POLL).await;
        }
    }

    async fn write_model_path(&self) -> io::Result<()> {
        let Some(model) = self.catalogue.read(|catalog| catalog.speech_model()?.blob) else {
            return Ok(());
        };
        let path = std::path::absolute(self.originals.path(&model))?;
        let path = path.as_os_str().as_encoded_bytes();

        let file = self.data_dir.join(MODEL_PATH_FILE);
        if tokio::fs::read(&file)
            .await
            .is_ok_and(|known| known == path)
        {
            return Ok(());
        }
        tokio::fs::write(file, path).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gpu_needs_both_a_backend_and_a_device() {
        let prefix = tempfile::tempdir().unwrap();
        let lib = prefix.path().join("lib");
        std::fs::create_dir(&lib).unwrap();
        let gpus = |device: &str| {
            let program = prefix.path().join("bin/whisper-cli");
            let devices = BTreeSet::from([device.to_owned()]);
            Engine::at(Installation::WhisperCpp { program }, &devices, None).gpus
        };
        assert!(gpus("nvidia0").is_empty());
        std::fs::write(lib.join("libggml-cuda.so"), "").unwrap();
        assert_eq!(gpus("nvidia0"), [Api::Nvidia]);
        assert!(gpus("renderD128").is_empty());
        std::fs::write(lib.join("libggml-vulkan.so"), "").unwrap();
        assert_eq!(gpus("renderD128"), [Api::Va]);
    }

    #[test]
    fn the_folder_around_the_engine_stays_unreadable() {
        assert!(library_folders(Path::new("/data/whisper-cli")).is_empty());
        let folders = library_folders(Path::new("/home/ada/bin/whisper-cli"));
        assert!(folders.contains(&"/home/ada/lib".into()));
        assert!(!folders.contains(&"/home/ada".into()));
    }
}
