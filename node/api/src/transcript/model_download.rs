//! Downloads a speech model on this node, and makes it the cluster's model.
//!
//! Only the last step changes the model, so an interrupted download needs no recovery: its files
//! are in the scratch folder, which is emptied at every start.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use api_types::problem::Problem;
use api_types::speech_download::{
    NewSpeechDownload, SpeechDownload, SpeechDownloadState as Stage, SpeechDownloads,
    SpeechModelChoice,
};
use axum::Extension;
use axum::extract::State;
use axum::http::StatusCode;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::transcript::recognition::RecognitionCommand;
use futures::StreamExt as _;
use futures::future::BoxFuture;
use node_base::runtime::{blocking, spawn, try_blocking};
use node_base::speech::hub;
use node_ingest::upload::{self, generated::GeneratedFile};
use parking_lot::Mutex;
use protocol::id::{BlobHash, VideoId};
use tokio_util::io::ReaderStream;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::recognition::has_gpu;
use crate::access::authenticate::Owner;
use crate::error::{Error, sentence};
use crate::server::extract::Json;
use crate::state::Api;

const MEGABYTE: u64 = 1_000_000;
/// The models with their sizes in megabytes. The list is fixed, because conversion runs outside the
/// sandbox.
const MODELS: [(&str, u64); 4] = [
    ("large-v3-turbo", 1620),
    ("small", 490),
    ("base", 148),
    ("tiny", 78),
];
/// A checkpoint with 32-bit weights is twice as large as the model that is written beside it.
const SPACE_FACTOR: u64 = 3;
const READ_BYTES: usize = 1 << 20;

/// Writes a run's model to the given file. It can use the file's folder for temporary files.
pub(crate) type Fetch = fn(Arc<Run>, PathBuf) -> BoxFuture<'static, Result<(), Failure>>;

/// This node's downloads, of which one runs at a time.
pub(crate) struct Downloads {
    fetch: Fetch,
    latest: Mutex<Option<Arc<Run>>>,
}

impl Downloads {
    pub(crate) fn new(fetch: Fetch) -> Self {
        Self {
            fetch,
            latest: Mutex::default(),
        }
    }
}

impl Default for Downloads {
    fn default() -> Self {
        Self::new(|run, output| Box::pin(fetch_from_hub(run, output)))
    }
}

/// One download.
pub(crate) struct Run {
    model: String,
    caller: Caller,
    owner: Option<BlobHash>,
    /// The cluster's model when the download started.
    replaces: Option<VideoId>,
    status: Mutex<SpeechDownload>,
    cancellation: CancellationToken,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    #[error(
        "{0}. If the node has no internet access, run `reelmesh transcripts setup --model-only --model auto` on a machine that has"
    )]
    Download(String),
    #[error("the model could not be converted: {0}")]
    Convert(String),
    #[error("cannot use the node's scratch folder: {0}")]
    Scratch(#[from] io::Error),
    #[error("cannot store the model: {0}")]
    Store(String),
    #[error("the model was stored, but could not be selected: {0}")]
    Select(String),
    #[error("another model was chosen during the download, and stays in use")]
    Superseded,
    #[error("the download was cancelled")]
    Cancelled,
}

/// List the downloadable speech models, with this node's progress
#[utoipa::path(get, path = "/api/v1/speech/download", tag = "transcripts",
    responses((status = 200, body = SpeechDownloads), (status = 403, body = Problem)))]
pub(crate) async fn get_speech_download(State(api): State<Api>) -> Json<SpeechDownloads> {
    let latest = api.transient.speech_downloads.latest.lock().clone();
    Json(SpeechDownloads {
        choices: choices(has_gpu(&api)),
        latest: latest.map(|run| run.status.lock().clone()),
    })
}

/// Download a speech model
///
/// The responding node downloads it from Hugging Face, and makes it the cluster's model. Poll the
/// same node for the progress. A restart of that node cancels the download.
#[utoipa::path(post, path = "/api/v1/speech/download", tag = "transcripts", request_body = NewSpeechDownload,
    responses(
        (status = 202, body = SpeechDownload),
        (status = 403, body = Problem),
        (status = 409, body = Problem, description = "Another model is being downloaded, or the disk is too full"),
        (status = 422, body = Problem)))]
pub(crate) async fn start_speech_download(
    State(api): State<Api>,
    caller: Caller,
    owner: Option<Extension<Owner>>,
    Json(new): Json<NewSpeechDownload>,
) -> Result<(StatusCode, Json<SpeechDownload>), Error> {
    let choice = choose(&api, &new.model)?;
    api.catalog.linearize().await?;
    let uploads = api.uploads.clone();
    let uploads = uploads.ok_or_else(|| Error::only_renders(None))?;

    let mut latest = api.transient.speech_downloads.latest.lock();
    let previous = latest.as_ref().map(|run| run.status.lock().clone());
    if let Some(running) = previous.filter(|it| !matches!(it.state, Stage::Done | Stage::Failed)) {
        if running.model == choice.model {
            return Ok((StatusCode::ACCEPTED, Json(running)));
        }
        let model = running.model;
        let detail = format!("The model {model} is being downloaded. Wait for it, or cancel it.");
        return Err(Error::conflict("wrong_state", detail));
    }
    check_space(&api, &choice)?;

    let status = SpeechDownload {
        model: choice.model.clone(),
        state: Stage::Downloading,
        done_bytes: 0,
        size_bytes: 0,
        error: None,
    };
    let run = Arc::new(Run {
        model: choice.model,
        caller,
        owner: owner.map(|Extension(Owner(owner))| owner),
        replaces: current_model(&api),
        status: Mutex::new(status.clone()),
        cancellation: CancellationToken::new(),
    });
    *latest = Some(Arc::clone(&run));
    spawn(install_and_report(api.clone(), uploads, run));
    Ok((StatusCode::ACCEPTED, Json(status)))
}

/// Cancel this node's download of a speech model
#[utoipa::path(delete, path = "/api/v1/speech/download", tag = "transcripts",
    responses(
        (status = 204),
        (status = 403, body = Problem),
        (status = 409, body = Problem, description = "No download is running, or the model is already being stored")))]
pub(crate) async fn cancel_speech_download(State(api): State<Api>) -> Result<StatusCode, Error> {
    let cancelled = api.transient.speech_downloads.latest.lock().take_if(|run| {
        // The lock keeps the run from starting to store the model.
        let status = run.status.lock();
        if matches!(status.state, Stage::Downloading | Stage::Converting) {
            run.cancellation.cancel();
        }
        run.cancellation.is_cancelled()
    });
    if cancelled.is_none() {
        let detail = "This node has no download that can still be cancelled.";
        return Err(Error::conflict("wrong_state", detail));
    }
    Ok(StatusCode::NO_CONTENT)
}

fn choices(has_gpu: bool) -> Vec<SpeechModelChoice> {
    let choice = |name: &str, (model, megabytes): (&str, u64)| SpeechModelChoice {
        name: name.to_owned(),
        model: model.to_owned(),
        size_bytes: megabytes * MEGABYTE,
    };
    MODELS
        .into_iter()
        .filter(|model| model.0 == speech::model::auto(has_gpu))
        .map(|model| choice(speech::model::AUTO, model))
        .chain(MODELS.map(|model| choice(model.0, model)))
        .collect()
}

fn choose(api: &Api, name: &str) -> Result<SpeechModelChoice, Error> {
    let choices = choices(has_gpu(api));
    let found = choices.iter().find(|choice| choice.name == name);
    found.cloned().ok_or_else(|| {
        let names: Vec<&str> = choices.iter().map(|choice| choice.name.as_str()).collect();
        let detail = format!(
            "`model` must be one of {}. Add other models with `reelmesh transcripts setup --model`.",
            names.join(", ")
        );
        Error::bad_request("speech_model_invalid", detail)
    })
}

fn check_space(api: &Api, choice: &SpeechModelChoice) -> Result<(), Error> {
    let needed_bytes = choice.size_bytes * SPACE_FACTOR;
    let room_bytes = api.live.snapshot().room_bytes(api.catalog.node());
    if room_bytes.is_none_or(|room_bytes| room_bytes >= needed_bytes) {
        return Ok(());
    }
    let detail = format!(
        "The download needs {} MB on this node's data disk. Free some space, or choose a smaller model.",
        needed_bytes / MEGABYTE
    );
    Err(Error::conflict("wrong_state", detail))
}

fn current_model(api: &Api) -> Option<VideoId> {
    api.catalog
        .read(|catalog| catalog.speech_model().map(|file| file.id))
}

async fn install_and_report(api: Api, uploads: upload::Handle, run: Arc<Run>) {
    let result = Box::pin(install(&api, &uploads, &run)).await;

    let mut status = run.status.lock();
    match result {
        Ok(()) => {
            info!(model = %run.model, "speech model installed");
            status.state = Stage::Done;
        }
        Err(Failure::Cancelled) => info!(model = %run.model, "speech model download cancelled"),
        Err(error) => {
            warn!(model = %run.model, %error, "cannot install the speech model");
            status.state = Stage::Failed;
            status.error = Some(sentence(&error));
        }
    }
}

async fn install(api: &Api, uploads: &upload::Handle, run: &Arc<Run>) -> Result<(), Failure> {
    let check_still_needed = || {
        if run.cancellation.is_cancelled() {
            Err(Failure::Cancelled)
        } else if current_model(api) == run.replaces {
            Ok(())
        } else {
            Err(Failure::Superseded)
        }
    };

    let scratch = api.data_dir.join("scratch");
    tokio::fs::create_dir_all(&scratch).await?;
    let folder = blocking(move || tempfile::tempdir_in(scratch)).await?;
    let model = fetch_into(api, run, folder.path()).await;
    // This frees the checkpoint's space. The open model stays readable.
    blocking(move || drop(folder)).await;
    let model = model?;

    run.status.lock().state = Stage::Storing;
    check_still_needed()?;
    let upload = GeneratedFile {
        filename: format!("whisper-{}.ggml", run.model),
        size_bytes: model.metadata().await?.len(),
        owner: run.owner,
    };
    let bytes = ReaderStream::with_capacity(model, READ_BYTES).boxed();
    let file = Box::pin(uploads.import_generated(run.caller, upload, bytes, Duration::MAX))
        .await
        .map_err(|error| Failure::Store(error.to_string()))?;

    check_still_needed()?;
    let command = Command::Recognition(RecognitionCommand::SetModel { file });
    api.catalog
        .propose(run.caller, command)
        .await
        .map_err(|error| Failure::Select(error.to_string()))?;
    Ok(())
}

async fn fetch_into(api: &Api, run: &Arc<Run>, folder: &Path) -> Result<tokio::fs::File, Failure> {
    let output = folder.join("model.ggml");
    let fetch = (api.transient.speech_downloads.fetch)(Arc::clone(run), output.clone());
    tokio::select! {
        result = fetch => result?,
        () = run.cancellation.cancelled() => return Err(Failure::Cancelled),
        () = api.transient.events.stopped() => return Err(Failure::Cancelled),
    }
    Ok(tokio::fs::File::open(output).await?)
}

async fn fetch_from_hub(run: Arc<Run>, output: PathBuf) -> Result<(), Failure> {
    let repository = hub::repository(&run.model).expect("the listed models have valid names");
    let folder = output.with_file_name("checkpoint");
    tokio::fs::create_dir(&folder).await?;
    let mut on_progress = |progress: hub::Progress| {
        if progress.file == hub::WEIGHTS {
            let mut status = run.status.lock();
            status.done_bytes = progress.done_bytes;
            status.size_bytes = progress.size_bytes;
        }
    };
    Box::pin(hub::download(&repository, &folder, &mut on_progress))
        .await
        .map_err(|error| Failure::Download(error.to_string()))?;

    run.status.lock().state = Stage::Converting;
    try_blocking(move || hub::convert(&folder, &output))
        .await
        .map_err(|error| Failure::Convert(error.to_string()))?
        .map_err(|error| Failure::Convert(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn auto_is_offered_first_on_any_hardware() {
        for has_gpu in [false, true] {
            let all = choices(has_gpu);
            assert_eq!(all[0].name, "auto");
            assert_eq!(all[0].model, speech::model::auto(has_gpu));
            assert!(all.iter().all(|it| hub::repository(&it.model).is_some()));
        }
    }
}
