//! Asks a node for the plan of a listing, and reads the samples and hashes that it needs.

use std::path::Path;

use api_types::upload::ingest::{IngestAction, IngestPlan, IngestRequest, PlannedFile};
use futures::StreamExt as _;
use ingest_plan::{Draft, Mode, NoLibrary, UNREADABLE};
use node_base::card_manifest::ManifestFile;
use node_base::file_hash::hash_file;
use node_base::runtime::blocking;
use protocol::id::BlobHash;
use serde_json::json;

use super::choices::Choices;
use super::listing::Listed;
use super::{FILES_AT_ONCE, RetryTimer};
use crate::client::Client;
use crate::progress::Bars;
use crate::{Error, Kind, table};

/// A plan needs three requests, unless the library changes in between.
const ROUNDS_MAX: usize = 6;
/// Recording a listing with more files can take longer than the client's usual timeout.
const MANY_FILES: usize = 1000;

/// A final plan.
#[derive(Debug)]
pub(super) struct Planned {
    /// With the samples and hashes that the plan asked for.
    pub(super) request: IngestRequest,
    pub(super) plan: IngestPlan,
}

/// Whether a request for a plan changes anything.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    Preview,
    /// The node also records the manifest, and the sources of the files that it already has.
    Prepare,
}

/// Plans the upload of `listed`.
pub(super) async fn fetch(
    client: &Client,
    bars: &Bars,
    choices: &Choices<'_>,
    listed: &Listed,
    mut request: IngestRequest,
    step: Step,
) -> Result<Planned, Error> {
    let is_dry_run = choices.args.dry_run;
    let route = match step {
        Step::Preview => "/ingest/plan",
        Step::Prepare => "/ingest/prepare",
    };
    let has_destination = !request.options.into_path.is_empty();
    // Single files have no manifest, so they needn't wait for this node if another one takes them.
    let waits = !is_dry_run && (listed.is_folder() || has_destination);

    for _ in 0..ROUNDS_MAX {
        let plan = match Box::pin(post(client, bars, route, &request, waits)).await {
            Ok(plan) => plan,
            Err(error) if waits && is_temporary(&error) => {
                let error = Error::new(Kind::Unreachable, error.to_string());
                return Err(error.hint("run the command again later"));
            }
            Err(error) => return fall_back(listed, request, error, is_dry_run),
        };
        if plan.files.len() != listed.paths.len() {
            return Err(invalid());
        }
        if plan.is_final {
            return Ok(Planned { request, plan });
        }

        Box::pin(add_hashes(bars, choices, listed, &plan, &mut request)).await;
    }

    Err(unstable())
}

/// The error for plans that keep changing.
pub(super) fn unstable() -> Error {
    let message = "cannot plan the upload, because the cluster changed in the meantime";
    Error::new(Kind::Failed, message).hint("run the command again")
}

async fn post(
    client: &Client,
    bars: &Bars,
    route: &str,
    request: &IngestRequest,
    waits: bool,
) -> Result<IngestPlan, Error> {
    let mut backoff = RetryTimer::new();
    loop {
        let result: Result<IngestPlan, Error> = if request.listing.files.len() > MANY_FILES {
            client.post_and_wait(route, request).await
        } else {
            client.post_json(route, request).await
        };

        match result {
            Err(error) if waits && is_temporary(&error) && backoff.is_left() => {
                if backoff.is_first() {
                    bars.detail(&format!("The node is unavailable; retrying ({error})"));
                }
                let path = &request.listing.source_folder;
                bars.event(
                    "retry",
                    json!({ "path": path, "message": error.to_string() }),
                );
                backoff.pause().await;
            }
            result => return result,
        }
    }
}

fn is_temporary(error: &Error) -> bool {
    matches!(error.kind(), Kind::Unreachable | Kind::Failed)
}

/// Plans single files without the node, which responded with `error`. Another node may take them, or
/// else the upload itself reports the refusal. Only a node can identify a card or create a folder.
pub(super) fn fall_back(
    listed: &Listed,
    request: IngestRequest,
    error: Error,
    is_dry_run: bool,
) -> Result<Planned, Error> {
    // This comes first, because its error for a folder with too many files has a hint.
    let planned = local(listed, request)?;

    let needs_node =
        is_dry_run || listed.is_folder() || !planned.request.options.into_path.is_empty();
    if needs_node || error.kind() == Kind::Usage {
        return Err(error);
    }
    Ok(planned)
}

/// The plan for an empty project.
pub(super) fn local(listed: &Listed, request: IngestRequest) -> Result<Planned, Error> {
    let root = listed.root.display();
    let plan = Draft::new(&request.listing, &request.options, Mode::Upload).map(|mut draft| {
        draft.compare(&request.listing, &NoLibrary);
        draft.plan
    });
    let mut plan = plan.map_err(|error| {
        if let ingest_plan::Error::TooManyCardFiles(count) = error {
            let limit = protocol::upload::card::FILES_MAX;
            let message = format!("{root} has {count} files, but the limit is {limit}");
            Error::new(Kind::Usage, message).hint("upload its subfolders separately")
        } else {
            Error::new(Kind::Usage, format!("cannot plan the upload: {error}"))
        }
    })?;

    plan.project = request.project.unwrap_or(plan.project);
    Ok(Planned { request, plan })
}

/// The error for a plan that doesn't fit its listing.
pub(super) fn invalid() -> Error {
    Error::new(
        Kind::Failed,
        "the node's plan doesn't match the listed files",
    )
    .hint("check that the CLI and the node are the same version")
}

/// Adds the samples and hashes that `plan` asks for.
async fn add_hashes(
    bars: &Bars,
    choices: &Choices<'_>,
    listed: &Listed,
    plan: &IngestPlan,
    request: &mut IngestRequest,
) {
    let mut samples = Vec::new();
    let mut hashes = Vec::new();
    let files = request.listing.files.iter_mut().zip(&listed.paths);
    for ((file, path), planned) in files.zip(&plan.files) {
        match planned.action {
            IngestAction::Sample => samples.push(async move {
                let root = listed.root.clone();
                let (name, size_bytes) = (file.path.clone(), file.size_bytes);
                let read = blocking(move || ManifestFile::read(&root, &name, size_bytes)).await;
                file.sample = Some(read.map_or(UNREADABLE, |read| read.sample));
            }),
            IngestAction::Hash if is_irrelevant(choices, planned) => {
                file.blake3 = Some(UNREADABLE);
            }
            IngestAction::Hash => hashes.push(async move {
                file.blake3 = Some(hash_of(path).await.unwrap_or(UNREADABLE));
            }),
            _ => {}
        }
    }

    let sampling = futures::stream::iter(samples).buffer_unordered(FILES_AT_ONCE);
    sampling.collect::<()>().await;

    if hashes.is_empty() {
        return;
    }
    let count = table::count(hashes.len() as u64, "file");
    bars.detail(&format!("Comparing {count} with the library"));
    let mut bars = bars.clone();
    bars.count(hashes.len());
    let mut hashing = futures::stream::iter(hashes).buffer_unordered(FILES_AT_ONCE);
    while hashing.next().await.is_some() {
        bars.one_more();
    }
    bars.finish();
}

/// Whether `--frames` excludes this frame. Each task of a render farm would otherwise read all the
/// frames in the folder.
fn is_irrelevant(choices: &Choices<'_>, file: &PlannedFile) -> bool {
    let frame = choices.args.sequence.frames.as_ref().zip(file.frame_number);
    frame.is_some_and(|(frames, number)| !frames.contains(number))
}

/// `None` if the file can't be read.
pub(super) async fn hash_of(path: &Path) -> Option<BlobHash> {
    let path = path.to_owned();
    blocking(move || hash_file(&path).ok()).await
}
