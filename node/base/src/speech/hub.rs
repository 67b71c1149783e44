//! Downloads a Whisper checkpoint from Hugging Face, and converts it to the cluster's format.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use reqwest::StatusCode;
use speech::model;
use tokio::io::AsyncWriteExt as _;

const HUB: &str = "https://huggingface.co";
const CONFIG: &str = "config.json";
/// A checkpoint needs only one of these.
const TOKENISERS: [&str; 2] = ["vocab.json", "tokenizer.json"];
/// The only large file of a checkpoint.
pub const WEIGHTS: &str = "model.safetensors";

/// A mirror may fetch a file before it answers.
const STALL_TIMEOUT: Duration = Duration::from_mins(5);

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The file doesn't exist, or is private.
    #[error("cannot download {what}: {cause}")]
    NotFound { what: String, cause: String },
    #[error("cannot download {what}: {cause}")]
    Download { what: String, cause: String },
    #[error("cannot read {}: {source}", path.display())]
    Read { path: PathBuf, source: io::Error },
    #[error("cannot write {}: {source}", path.display())]
    Write { path: PathBuf, source: io::Error },
    #[error("cannot convert the model: {0}")]
    Convert(#[from] model::Error),
}

/// The progress of one file. The first report has no bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Progress {
    pub file: &'static str,
    pub done_bytes: u64,
    /// 0 if it is unknown.
    pub size_bytes: u64,
}

/// The repository for a name such as `small` or `openai/whisper-small`; `None` if it is invalid.
pub fn repository(name: &str) -> Option<String> {
    let is_valid = |part: &str| {
        let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-_.".contains(it);
        part.starts_with(char::is_alphanumeric) && part.chars().all(is_allowed)
    };

    if !name.splitn(2, '/').all(is_valid) {
        None
    } else if name.contains('/') {
        Some(name.to_owned())
    } else {
        Some(format!(
            "openai/whisper-{}",
            name.trim_start_matches("whisper-")
        ))
    }
}

/// Downloads a checkpoint into `folder`. Honours `HF_ENDPOINT` and `HF_TOKEN`.
pub async fn download(
    repository: &str,
    folder: &Path,
    on_progress: &mut (dyn FnMut(Progress) + Send),
) -> Result<(), Error> {
    let client = reqwest::Client::builder()
        .user_agent(concat!("reelmesh/", env!("CARGO_PKG_VERSION")))
        .connect_timeout(Duration::from_secs(30))
        .read_timeout(STALL_TIMEOUT)
        .build()
        .map_err(|error| cannot_download(repository.to_owned(), error))?;

    get(&client, repository, CONFIG, folder, on_progress).await?;
    let tokeniser = get(&client, repository, TOKENISERS[0], folder, on_progress).await;
    if matches!(tokeniser, Err(Error::NotFound { .. })) {
        get(&client, repository, TOKENISERS[1], folder, on_progress).await?;
    } else {
        tokeniser?;
    }
    get(&client, repository, WEIGHTS, folder, on_progress).await
}

async fn get(
    client: &reqwest::Client,
    repository: &str,
    name: &'static str,
    folder: &Path,
    on_progress: &mut (dyn FnMut(Progress) + Send),
) -> Result<(), Error> {
    let hub = variable("HF_ENDPOINT").unwrap_or_else(|| HUB.to_owned());
    let hub = hub.trim_end_matches('/');
    let mut request = client.get(format!("{hub}/{repository}/resolve/main/{name}"));
    // reqwest drops the token when it follows a redirect to another host.
    if let Some(token) = variable("HF_TOKEN") {
        request = request.bearer_auth(token);
    }

    let failed = |error| cannot_download(format!("{name} of {repository}"), error);
    let response = request.send().await.map_err(failed)?;
    let mut response = response.error_for_status().map_err(failed)?;

    let path = folder.join(name);
    let cannot_write = |source| Error::Write {
        path: path.clone(),
        source,
    };
    let mut file = tokio::fs::File::create(&path).await.map_err(cannot_write)?;
    let mut progress = Progress {
        file: name,
        done_bytes: 0,
        size_bytes: response.content_length().unwrap_or(0),
    };
    on_progress(progress);
    while let Some(chunk) = response.chunk().await.map_err(failed)? {
        file.write_all(&chunk).await.map_err(cannot_write)?;
        progress.done_bytes += chunk.len() as u64;
        on_progress(progress);
    }
    file.flush().await.map_err(cannot_write)
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

fn cannot_download(what: String, error: reqwest::Error) -> Error {
    // The URL of a mirror may contain a password.
    let error = error.without_url();
    let mut cause: &dyn std::error::Error = &error;
    while let Some(source) = cause.source() {
        cause = source;
    }

    let cause = cause.to_string();
    match error.status() {
        Some(StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN | StatusCode::NOT_FOUND) => {
            Error::NotFound { what, cause }
        }
        _ => Error::Download { what, cause },
    }
}

/// Converts the checkpoint in `folder` to the file `output`. This blocks, and doesn't sync the file.
pub fn convert(folder: &Path, output: &Path) -> Result<(), Error> {
    let read = |path: PathBuf| fs::read(&path).map_err(|source| Error::Read { path, source });
    let config = read(folder.join(CONFIG))?;
    let [first, second] = TOKENISERS.map(|name| folder.join(name));
    let tokeniser = read(if first.exists() { first } else { second })?;

    let path = folder.join(WEIGHTS);
    let weights = File::open(&path).map_err(|source| Error::Read { path, source })?;
    let mut file = File::create(output).map_err(model::Error::Write)?;
    Ok(model::convert(
        &config,
        &tokeniser,
        &mut io::BufReader::new(weights),
        &mut file,
    )?)
}
