//! Runs the engine once, in the sandbox.

use std::io;
use std::path::{Path, PathBuf};

use node_base::runtime::blocking;
use node_base::speech::engine::{Installation, write_scripts};
use protocol::job::Progress;
use protocol::worker::{EngineTask, Request, SpeechTask, Task};
use speech::model::Header;
use tempfile::TempDir;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::Engine;
use crate::process::{End, Launcher, TimeLimits};

/// The engine's result, in its folder.
pub(crate) const OUTPUT_FILE: &str = "engine.json";
/// An engine names its device within this much of its log.
const LOG_START_BYTES: usize = 64 << 10;

/// What to recognise the speech with.
#[derive(Debug)]
pub(crate) struct Input {
    pub(crate) model: PathBuf,
    pub(crate) model_bytes: u64,
    pub(crate) header: Header,
    pub(crate) language: Option<String>,
    pub(crate) threads: u16,
    pub(crate) cuda_device: Option<String>,
}

/// A run that is ready to start.
#[derive(Debug)]
pub(crate) struct Run {
    request: Request,
    pub(crate) limits: TimeLimits,
    _scripts: TempDir,
}

impl Run {
    /// `folder` is absolute, and has the files of a [`SpeechTask`]. Without `input`, the engine only
    /// loads its libraries.
    pub(crate) async fn new(
        engine: &Engine,
        folder: &Path,
        input: Option<&Input>,
    ) -> io::Result<Self> {
        // A new folder, so that Python imports nothing that a worker has left.
        let parent = folder.to_owned();
        let scripts = blocking(move || {
            let scripts = tempfile::tempdir_in(parent)?;
            write_scripts(scripts.path()).map(|()| scripts)
        })
        .await?;

        let uses_gpu = !engine.gpus.is_empty();
        let arguments = match &engine.installation {
            Installation::FasterWhisper {
                folder: installed, ..
            } => python_arguments(scripts.path(), installed, folder, input, uses_gpu),
            Installation::WhisperCpp { .. } => whisper_cli_arguments(folder, input, uses_gpu),
        };
        let mut task = EngineTask {
            program: text(engine.installation.program()),
            arguments,
            readable: engine
                .folders
                .iter()
                .map(PathBuf::as_path)
                .map(text)
                .collect(),
            gpus: engine.gpus.clone(),
            ..EngineTask::default()
        };
        if let Some(input) = input {
            task.readable.push(text(&input.model));
            task.model_bytes = input.model_bytes;
            task.cuda_device.clone_from(&input.cuda_device);
        }

        let request = Request {
            input: text(&folder.join(SpeechTask::WAV_FILE)),
            parts: Vec::new(),
            filename: String::new(),
            output: text(folder),
            task: Task::Engine(Box::new(task)),
            gpu: None,
        };
        Ok(Self {
            limits: TimeLimits::of(&request.task),
            request,
            _scripts: scripts,
        })
    }

    /// Returns how the engine ended, and whether it used a GPU.
    pub(crate) async fn finish(
        &self,
        launcher: &Launcher,
        on_progress: impl FnMut(Progress),
        mut on_log: impl FnMut(&str) + Clone + Send + 'static,
        stop: &CancellationToken,
    ) -> (End, bool) {
        let (sender, log) = watch::channel(String::new());
        let on_stderr = move |lines: &str| {
            on_log(lines);
            sender.send_modify(|log| {
                if log.len() < LOG_START_BYTES {
                    log.push_str(lines);
                }
            });
        };

        let run = launcher.run_with(
            &self.request,
            None,
            self.limits,
            on_progress,
            on_stderr,
            stop,
        );
        let end = Box::pin(run).await;
        (end, speech::used_gpu(&log.borrow()))
    }
}

fn python_arguments(
    scripts: &Path,
    installed: &Path,
    folder: &Path,
    input: Option<&Input>,
    uses_gpu: bool,
) -> Vec<String> {
    // Python ignores the environment and the system's packages, and writes no bytecode.
    let mut arguments = vec!["-ISB".to_owned(), text(scripts)];
    let mut add = |name: &str, value: &str| arguments.push(format!("--{name}={value}"));
    add("packages", &text(&installed.join("packages")));

    if let Some(input) = input {
        add("model", &text(&input.model));
        add("file", &text(&folder.join(SpeechTask::WAV_FILE)));
        add("layout", &text(&folder.join(SpeechTask::LAYOUT_FILE)));
        add("output", &text(&folder.join(OUTPUT_FILE)));
        add("threads", &input.threads.max(1).to_string());
        if let Some(preset) = input.header.alignment_preset() {
            add("alignment", preset);
        }
        if let Some(language) = &input.language {
            add("language", language);
        }
    }
    if uses_gpu {
        arguments.push("--gpu".to_owned());
    }
    arguments
}

fn whisper_cli_arguments(folder: &Path, input: Option<&Input>, uses_gpu: bool) -> Vec<String> {
    let Some(input) = input else {
        return vec!["--help".to_owned()];
    };
    let arguments = speech::engine_arguments(
        &input.model,
        &input.header,
        &folder.join(SpeechTask::WAV_FILE),
        &folder.join(OUTPUT_FILE).with_extension(""),
        input.language.as_deref(),
        input.threads,
        uses_gpu,
    );
    let arguments = arguments
        .iter()
        .map(|argument| argument.to_string_lossy().into_owned());
    arguments.chain(["--print-progress".to_owned()]).collect()
}

fn text(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}
