//! Serves `/api/v1/pulls`: the frames of the originals that a cut uses.
//!
//! A pull has no record. Every request plans it again from the cut and the catalogue, so repeating a
//! request resumes the pull, and a changed cut shares the files that it still needs.

mod events;
mod originals;
mod plan;
mod ranges;

mod names;
pub(crate) mod progress;
mod report;

pub(crate) mod download;
pub(crate) mod zip;

use std::time::Duration;

use api_types::editing::pull::{NewPull, Pull, PullFileStatus};
use api_types::estimate::Estimate;
use api_types::problem::Problem;
use axum::Extension;
use axum::extract::State;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::pull::{PullCommand, RequestPull};
use catalog::render::scheduler::publishing_failure;
use protocol::id::GenerationId;

use self::events::{Cause, Cut};
use self::plan::{Content, Plan};
use self::progress::Progress;
use crate::access::permissions::Access;
use crate::editing::file;
use crate::error::Error;
use crate::render::estimate::Estimator;
use crate::render::stalled;
use crate::server::extract::Json;
use crate::server::wait::{Held, Hold, Subject};
use crate::state::Api;
use crate::view::job::unpublished_on;

/// Longest time for which a request waits until more files have finished. A client then learns why
/// they haven't.
const WAIT: Duration = Duration::from_secs(10);

/// A request waits for one in this many of the pull's files. Each request plans all of them, so a
/// response for every file would take quadratic time.
const PROGRESS_STEPS: usize = 32;

/// Pull the frames that a cut uses
///
/// Plans the files, queues those that don't exist, and returns how far they are. Download each file
/// that is `ready`, and repeat the request with `finished_files` until `is_finished` is true. You
/// need the permission to download originals. The files expire three days after the last request.
#[utoipa::path(post, path = "/api/v1/pulls", tag = "clips", operation_id = "create_pull", request_body = NewPull,
    responses(
        (status = 200, body = Pull),
        (status = 404, body = Problem, description = "A subclip or the preset doesn't exist"),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn create(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<NewPull>,
) -> Result<Held<Pull>, Error> {
    let cut = Cut::of(&api, &access, &request).await?;
    let mut snapshot = Snapshot::take(&api, &access, &request, &cut).await?;
    if request.dry_run {
        return Ok((None, Json(snapshot.report(&api, &request, &cut))));
    }

    for lost in snapshot.progress.iter().filter_map(|it| it.lost) {
        file::discard(&api, lost).await;
    }
    let commands = snapshot.commands(&api, request.finished_files.is_none());
    let mut hold = None;
    if !commands.is_empty() {
        api.catalog.propose_all(caller, commands).await?;
        api.transient.outlook.clear().await;
        snapshot = Snapshot::take(&api, &access, &request, &cut).await?;
    } else if let Some(subject) = request.finished_files.and_then(|it| snapshot.awaited(it)) {
        let body = serde_json::to_vec(&request).expect("a parsed request can be written");
        hold = Some(Extension(Hold {
            subject,
            limit: WAIT,
            body: body.into(),
        }));
    }

    let estimate = snapshot.estimate(&api).await;
    let pull = Pull {
        estimate,
        waiting_because: stalled::explain_files(&api, &snapshot.pending()),
        ..snapshot.report(&api, &request, &cut)
    };
    Ok((hold, Json(pull)))
}

/// A pull at one moment.
struct Snapshot {
    plan: Plan,
    /// One entry for each file of the plan.
    progress: Vec<Progress>,
}

impl Snapshot {
    async fn take(api: &Api, access: &Access, request: &NewPull, cut: &Cut) -> Result<Self, Error> {
        let plan = api
            .catalog
            .read(|catalog| Plan::of(catalog, access, request, cut))?;
        let progress = progress::of_all(api, request, &plan).await?;
        Ok(Self { plan, progress })
    }

    fn report(&self, api: &Api, request: &NewPull, cut: &Cut) -> Pull {
        api.catalog
            .read(|catalog| report::of(catalog, request, cut, &self.plan, &self.progress))
    }

    /// What to wait for, unless there is enough news for a client that knows of `known` finished files.
    fn awaited(&self, known: u64) -> Option<Subject> {
        let finished = self.progress.iter().filter(|it| it.is_finished()).count();
        let news = finished.checked_sub(usize::try_from(known).ok()?)?;
        let step = self.progress.len().div_ceil(PROGRESS_STEPS);

        let files = self.pending();
        let count = step.saturating_sub(news).min(files.len());
        (count > 0).then_some(Subject::Pull { files, count })
    }

    /// The commands that queue new files, renew those that expire soon, and maybe retry failed jobs.
    fn commands(&self, api: &Api, retries: bool) -> Vec<Command> {
        let now = api.catalog.now();
        let mut commands = Vec::new();
        for (file, progress) in self.plan.files.iter().zip(&self.progress) {
            let Content::Movie(generation) = &file.content else {
                continue;
            };
            let pull = generation.as_ref().and_then(|it| it.pull.as_deref());
            let is_due = match &progress.failure {
                Some((cause, _)) => retries && *cause == Cause::Failed,
                None => progress.lost.is_some() || pull.is_none_or(|pull| pull.needs_renewal(now)),
            };
            if is_due {
                commands.push(Command::Pull(PullCommand::Request(RequestPull {
                    video: file.video.id,
                    frames: file.frames,
                    preset: self.plan.preset.as_ref().map(|it| it.name.clone()),
                })));
            }
        }
        commands
    }

    /// The files that are queued or being rendered.
    fn pending(&self) -> Vec<GenerationId> {
        let files = self.plan.files.iter().zip(&self.progress);
        files
            .filter_map(|(file, progress)| match (&file.content, progress.status) {
                (
                    Content::Movie(Some(generation)),
                    PullFileStatus::Queued | PullFileStatus::Rendering,
                ) => Some(generation.id),
                _ => None,
            })
            .collect()
    }

    async fn estimate(&self, api: &Api) -> Option<Estimate> {
        let pending = self.pending();
        if pending.is_empty() {
            return None;
        }

        if let Some(problem) = publishing_problem(api, &pending) {
            return Some(Estimate {
                reason: Some(problem),
                ..Estimate::default()
            });
        }

        let estimator = Estimator::of(api).await;
        let finish = api.catalog.read(|catalog| {
            let files = pending.iter();
            files
                .filter_map(|file| estimator.outlook.of_file(catalog, *file))
                .max()
        });
        estimator.body(finish)
    }
}

/// Why one of `files` has been rendered, but can't reach the origin, from which it is downloaded.
fn publishing_problem(api: &Api, files: &[GenerationId]) -> Option<String> {
    let live = api.live.snapshot();
    api.catalog.read(|catalog| {
        let jobs = files.iter().flat_map(|file| catalog.jobs_of_file(*file));
        let problem = jobs
            .filter_map(|job| unpublished_on(catalog, job))
            .filter_map(|holder| live.vitals.get(&holder))
            .find_map(|report| {
                report
                    .publish_problem
                    .as_deref()
                    .or_else(|| publishing_failure(report))
            })?;

        Some(format!(
            "The pull is waiting for the origin, because {}. It continues when the origin is back.",
            problem.trim_end_matches('.')
        ))
    })
}

fn invalid(detail: impl Into<String>) -> Error {
    Error::bad_subclip("bad_pull", detail)
}
