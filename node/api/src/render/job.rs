//! Serves `/api/v1/jobs`: lists jobs, and retries, cancels or prioritises them.

use std::sync::Arc;

use axum::extract::State;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use catalog::access::caller::Caller;
use catalog::library::query::{JobCursor, JobQuery};
use catalog::render::job::{Phase, State as Running};
use catalog::render::priority::{PriorityCommand, SetPriority};
use catalog::{Command, Rejection};
use coordinator::raft;
use node_base::runtime::now;
use protocol::codec;
use protocol::http::Page;
use protocol::http::job::{Job, JobLog, JobState, PriorityChange};
use protocol::http::problem::Problem;
use protocol::id::{JobId, VideoId};
use serde::Deserialize;

use crate::access::permissions::Access;
use crate::error::Error;
use crate::library::video;
use crate::server::extract::{Id, Json, Query};
use crate::state::Api;
use crate::view::{self, WaitReasons};

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ListQuery {
    /// Only jobs in this state.
    state: Option<JobState>,
    /// Only jobs of this video.
    #[param(value_type = Option<String>)]
    video: Option<VideoId>,
    /// Page size, 1 to 200; the default is 50.
    limit: Option<usize>,
    /// `next_cursor` of the previous page.
    cursor: Option<String>,
}

/// List jobs, newest first
#[utoipa::path(get, path = "/api/v1/jobs", tag = "jobs", params(ListQuery),
    responses((status = 200, body = Page<Job>), (status = 400, body = Problem)))]
pub(crate) async fn list(
    State(api): State<Api>,
    access: Access,
    Query(list): Query<ListQuery>,
) -> Result<axum::Json<Page<Job>>, Error> {
    let query = JobQuery {
        projects: api.catalog.read(|catalog| catalog.visible(&access.0)),
        phase: list.state.map(phase),
        video: list.video,
        after: list.cursor.as_deref().map(read_cursor).transpose()?,
        limit: video::limit(list.limit)?,
    };
    Ok(axum::Json(page(&api, &query)))
}

pub(crate) fn page(api: &Api, query: &JobQuery) -> Page<Job> {
    let figures = api.live.snapshot();
    let (mut page, reasons) = api.catalog.read(|catalog| {
        let page = catalog.page_of_jobs(query);
        let jobs = || page.items.iter().map(Arc::as_ref);
        let reasons = WaitReasons::of(catalog, &figures, now(), jobs());
        let shown = Page {
            items: jobs()
                .map(|job| view::job(catalog, &figures, job))
                .collect(),
            next_cursor: page.next.as_ref().map(write_cursor),
            total: page.total,
        };
        (shown, reasons)
    });
    page.items
        .iter_mut()
        .for_each(|job: &mut Job| reasons.fill(job));
    page
}

const fn phase(state: JobState) -> Phase {
    match state {
        JobState::Waiting => Phase::Waiting,
        JobState::Running => Phase::Running,
        JobState::Done => Phase::Done,
        JobState::Failed => Phase::Failed,
        JobState::Cancelled => Phase::Cancelled,
    }
}

fn write_cursor(cursor: &JobCursor) -> String {
    URL_SAFE_NO_PAD.encode(codec::encode(cursor).expect("a cursor is small"))
}

fn read_cursor(text: &str) -> Result<JobCursor, Error> {
    let bytes = URL_SAFE_NO_PAD
        .decode(text)
        .map_err(|_| Error::bad_cursor())?;
    codec::decode(&bytes).map_err(|_| Error::bad_cursor())
}

/// Get a job
#[utoipa::path(get, path = "/api/v1/jobs/{id}", tag = "jobs",
    params(("id" = JobId, Path)),
    responses((status = 200, body = Job), (status = 404, body = Problem)))]
pub(crate) async fn one(
    State(api): State<Api>,
    Id(id): Id<JobId>,
) -> Result<axum::Json<Job>, Error> {
    shown(&api, id).map(axum::Json)
}

/// Retry a failed or cancelled job
#[utoipa::path(post, path = "/api/v1/jobs/{id}/retry", tag = "jobs",
    params(("id" = JobId, Path)),
    responses((status = 200, body = Job), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn retry(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<JobId>,
) -> Result<axum::Json<Job>, Error> {
    shown(&api, id)?;
    let retried = api
        .catalog
        .propose(caller, Command::RetryJob { job: id })
        .await;
    if matches!(
        retried,
        Err(raft::Error::Rejected(Rejection::WrongState { .. }))
    ) {
        return Err(Error::conflict(
            "wrong_state",
            "This job has already finished. To re-render the video, run `reelmesh render VIDEO`.",
        ));
    }
    retried?;
    shown(&api, id).map(axum::Json)
}

/// Cancel a job
#[utoipa::path(post, path = "/api/v1/jobs/{id}/cancel", tag = "jobs",
    params(("id" = JobId, Path)),
    responses((status = 200, body = Job), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn cancel(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<JobId>,
) -> Result<axum::Json<Job>, Error> {
    shown(&api, id)?;
    api.catalog
        .propose(caller, Command::CancelJob { job: id })
        .await?;
    shown(&api, id).map(axum::Json)
}

/// Change the priority of a video's jobs
///
/// Applies to all unfinished jobs of the video, except those of subclips and edit proxies, which
/// have a priority of their own. Running jobs are not interrupted.
#[utoipa::path(post, path = "/api/v1/jobs/{id}/priority", tag = "jobs",
    params(("id" = JobId, Path)), request_body = PriorityChange,
    responses((status = 200, body = Job), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn prioritise(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<JobId>,
    Json(PriorityChange { priority }): Json<PriorityChange>,
) -> Result<axum::Json<Job>, Error> {
    shown(&api, id)?;
    let set = PriorityCommand::Set(SetPriority { job: id, priority });
    api.catalog.propose(caller, Command::Priority(set)).await?;
    shown(&api, id).map(axum::Json)
}

/// Get the log of a job's last attempt
///
/// The log is stored only on the node that ran the attempt, and is lost if that node is lost.
#[utoipa::path(get, path = "/api/v1/jobs/{id}/log", tag = "jobs",
    params(("id" = JobId, Path)),
    responses((status = 200, body = JobLog), (status = 404, body = Problem)))]
pub(crate) async fn log(
    State(api): State<Api>,
    Id(id): Id<JobId>,
) -> Result<axum::Json<JobLog>, Error> {
    let (node, name) = api.catalog.read(|catalog| {
        let job = catalog.job(id).ok_or_else(|| Error::job_not_found(id))?;
        let node = match job.state {
            Running::Running { node, .. } => Some(node),
            _ => job.last_node,
        };
        let known = node.and_then(|node| catalog.node(node));
        Ok::<_, Error>((node, known.map(|node| node.name.clone())))
    })?;
    let Some(node) = node else {
        return Ok(axum::Json(JobLog {
            node: None,
            lines: Vec::new(),
            missing_because: Some("No node has started this job yet.".to_owned()),
        }));
    };
    let shown = name.as_deref().unwrap_or("(removed)");
    let (lines, missing_because) = match api.logs.lines(id, node).await {
        Ok(lines) if lines.is_empty() => {
            let why = format!(
                "Node {shown} no longer has this log. Either the node was restarted, or newer logs have replaced it."
            );
            (lines, Some(why))
        }
        Ok(lines) => (lines, None),
        Err(error) => {
            let why = format!("The log is on node {shown}, which cannot be reached: {error}.");
            (Vec::new(), Some(why))
        }
    };
    Ok(axum::Json(JobLog {
        node: name,
        lines,
        missing_because,
    }))
}

fn shown(api: &Api, id: JobId) -> Result<Job, Error> {
    let figures = api.live.snapshot();
    let (mut job, reasons) = api.catalog.read(|catalog| {
        let job = catalog.job(id).ok_or_else(|| Error::job_not_found(id))?;
        let reasons = WaitReasons::of(catalog, &figures, now(), [job.as_ref()]);
        Ok::<_, Error>((view::job(catalog, &figures, job), reasons))
    })?;
    reasons.fill(&mut job);
    Ok(job)
}
