//! Tests the engine on a short recording, for `reelmesh doctor`.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use node_base::runtime::blocking;
use protocol::worker::SpeechTask;
use speech::model::{HEADER_BYTES, Header};
use speech::{Layout, sample};
use tokio_util::sync::CancellationToken;

use super::run::{Input, OUTPUT_FILE, Run};
use super::{Engine, MODEL_PATH_FILE, THREADS_MAX};
use crate::process::{End, Launcher, TimeLimits};

/// The length of the recording.
pub const SAMPLE: Duration = Duration::from_millis(sample::DURATION_MS);

const TIME_LIMIT: Duration = Duration::from_mins(3);

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot use the files of the test: {0}")]
    Files(#[from] io::Error),
    #[error("{0}")]
    Failed(String),
    #[error("it did not finish in {} s", TIME_LIMIT.as_secs())]
    TimedOut,
}

#[derive(Debug, Clone, Copy)]
pub struct Report {
    pub used_gpu: bool,
    /// Includes loading the model.
    pub elapsed: Duration,
    /// Whether the text is right.
    pub is_understood: bool,
}

/// The copy of the cluster's model that the node with `data_dir` has.
pub fn local_model(data_dir: &Path) -> Option<PathBuf> {
    let path = fs::read_to_string(data_dir.join(MODEL_PATH_FILE)).ok()?;
    Path::new(&path).canonicalize().ok()
}

/// Checks only that the engine starts.
pub async fn start(engine: &Engine, launcher: &Launcher) -> Result<(), Error> {
    let scratch = tempfile::tempdir()?;
    run(engine, launcher, scratch.path(), None).await.map(drop)
}

pub async fn recognise(
    engine: &Engine,
    launcher: &Launcher,
    model: &Path,
) -> Result<Report, Error> {
    let scratch = tempfile::tempdir()?;
    let (folder, model) = (scratch.path().to_owned(), model.to_owned());
    let (input, layout) = blocking(move || prepare(&folder, model)).await?;

    let began = Instant::now();
    let used_gpu = run(engine, launcher, scratch.path(), Some(&input)).await?;
    let elapsed = began.elapsed();

    let json = tokio::fs::read(scratch.path().join(OUTPUT_FILE)).await;
    let json = json.map_err(|error| Error::Failed(format!("it wrote no result: {error}")))?;
    let recognised =
        speech::read_output(&json, &layout).map_err(|error| Error::Failed(error.to_string()))?;
    Ok(Report {
        used_gpu,
        elapsed,
        is_understood: sample::is_understood(&recognised),
    })
}

fn prepare(folder: &Path, mut model: PathBuf) -> io::Result<(Input, Layout)> {
    let mut file = File::open(&model)?;
    let mut head = [0; HEADER_BYTES];
    file.read_exact(&mut head)?;
    let header = Header::parse(&head).map_err(io::Error::other)?;

    // In the sandbox, even root can't read the files of the node's user.
    let metadata = file.metadata()?;
    if metadata.uid() != folder.metadata()?.uid() {
        model = folder.join("model.ggml");
        let mut copy = File::create(&model)?;
        copy.set_permissions(fs::Permissions::from_mode(0o600))?;
        io::copy(&mut head.as_slice().chain(file), &mut copy)?;
    }

    let prepared = sample::prepare();
    fs::write(folder.join(SpeechTask::WAV_FILE), &prepared.wav)?;
    fs::write(
        folder.join(SpeechTask::LAYOUT_FILE),
        serde_json::to_vec(&prepared.layout)?,
    )?;

    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let input = Input {
        model,
        model_bytes: metadata.len(),
        header,
        language: Some("en".to_owned()),
        threads: u16::try_from(cores).unwrap_or(u16::MAX).min(THREADS_MAX),
        cuda_device: None,
    };
    Ok((input, prepared.layout))
}

/// Returns whether the engine used a GPU.
async fn run(
    engine: &Engine,
    launcher: &Launcher,
    folder: &Path,
    input: Option<&Input>,
) -> Result<bool, Error> {
    let mut run = Run::new(engine, folder, input).await?;
    run.limits = TimeLimits {
        wall: TIME_LIMIT,
        stall: TIME_LIMIT,
    };

    let began = Instant::now();
    let stop = CancellationToken::new();
    match run.finish(launcher, |_| {}, |_: &str| {}, &stop).await {
        (End::Done(_), used_gpu) => Ok(used_gpu),
        (End::Failed(failure), _) if began.elapsed() < TIME_LIMIT => {
            let reason = failure.detail.lines().next_back();
            Err(Error::Failed(
                reason.unwrap_or("it exited without a message").to_owned(),
            ))
        }
        _ => Err(Error::TimedOut),
    }
}
