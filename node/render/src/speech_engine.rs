//! This machine's installation of whisper.cpp: its files, and the GPUs that it can use.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use node_base::runtime::blocking;
use protocol::cluster::node_status::SpeechEngine;
use protocol::gpu::Api;
use protocol::worker::EngineTask;
use tokio::sync::watch;
use tracing::info;

/// Interval for finding the engine again, so that installing it needs no restart.
const POLL: Duration = Duration::from_secs(5);

/// Where to find the engine, and how to use it.
#[derive(Debug, Clone)]
pub struct Options {
    /// The configured path of `whisper-cli`.
    pub configured: Option<PathBuf>,
    /// Whether to use GPUs.
    pub hardware: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Engine {
    pub program: PathBuf,
    /// The folders of its libraries.
    folders: Vec<PathBuf>,
    /// The kinds of GPU that this machine has and this build supports.
    pub gpus: Vec<Api>,
}

impl Engine {
    /// Finds the engine; `None` if it is not installed.
    pub async fn find(options: &Options) -> Option<Self> {
        let (configured, hardware) = (options.configured.clone(), options.hardware);
        blocking(move || {
            let program = node_base::whisper::find(configured.as_deref())?;
            let devices = hardware.then(crate::device_files).unwrap_or_default();
            Some(Self::at(program, &devices))
        })
        .await
    }

    /// The engine `program` on a machine with the GPU device files `devices`.
    fn at(program: PathBuf, devices: &BTreeSet<String>) -> Self {
        let folders = library_folders(&program);
        let has_backend = |name: &str| {
            let file = format!("libggml-{name}.so");
            let in_build = Path::new(&format!("src/ggml-{name}")).join(&file);
            folders
                .iter()
                .any(|it| it.join(&file).exists() || it.join(&in_build).exists())
        };
        let has_device = |prefix: &str| devices.iter().any(|name| name.starts_with(prefix));
        let mut gpus = Vec::new();
        if has_device("nvidia") && (has_backend("cuda") || has_backend("vulkan")) {
            gpus.push(Api::Nvidia);
        }
        if has_device("renderD") && has_backend("vulkan") {
            gpus.push(Api::Va);
        }
        Self {
            program,
            folders,
            gpus,
        }
    }

    /// The task that runs the engine with `arguments`, without a model or a GPU.
    pub fn task(&self, arguments: Vec<String>) -> EngineTask {
        let text = |path: &PathBuf| path.to_string_lossy().into_owned();
        EngineTask {
            program: text(&self.program),
            arguments,
            readable: self.folders.iter().map(text).collect(),
            ..EngineTask::default()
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

/// Keeps `status` up to date. Never returns.
pub(crate) async fn monitor(options: Options, status: watch::Sender<Option<SpeechEngine>>) {
    loop {
        let engine = Engine::find(&options).await;
        let found = engine.as_ref().map(|engine| SpeechEngine {
            uses_gpu: !engine.gpus.is_empty(),
        });
        if status.send_replace(found) != found
            && let Some(Engine { program, gpus, .. }) = engine
        {
            info!(program = %program.display(), ?gpus, "speech engine found");
        }
        tokio::time::sleep(POLL).await;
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
            Engine::at(program, &BTreeSet::from([device.to_owned()])).gpus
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
