//! Serves `/api/v1/origin/sweep`: garbage collection of the origin.
//!
//! A sweep deletes objects, so only the local machine may start one.

use std::sync::Arc;
use std::time::Duration;

use api_types::cluster::origin::{BeginSweep, Orphan, Reason, Sum, Sweep, Sweeps};
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::StatusCode;
use node_publish::orphans;
use node_publish::sweep;
use node_publish::sweep::{Options, Report, SweepOutcome, Sweeper};
use protocol::time::Timestamp;

use crate::error::Error;
use crate::server::extract::Json;
use crate::server::local_client::Local;
use crate::state::Api;

/// Default number of objects in the report.
const LISTED: usize = 1000;

/// The garbage collector of this node.
#[derive(Debug, Clone)]
pub struct SweepSettings {
    pub sweeper: Sweeper,
    pub grace: Duration,
}

/// Start deleting unreferenced objects from the origin
#[utoipa::path(post, path = "/api/v1/origin/sweep", tag = "nodes",
    request_body = BeginSweep,
    responses((status = 202, body = Sweeps), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn begin(
    State(api): State<Api>,
    _: Local,
    Json(request): Json<BeginSweep>,
) -> Result<(StatusCode, Json<Sweeps>), Error> {
    let options = Options {
        grace: api.sweeping.grace,
        dry_run: request.dry_run,
        retired: request.retired,
        list_max: request.limit.unwrap_or(LISTED).min(sweep::LISTED_MAX),
        every: None,
    };
    let sweeper = &api.sweeping.sweeper;
    let origin = api.edge.origin();
    if !sweeper.begin(origin, api.catalog.clone(), options) {
        return Err(Error::conflict(
            "sweep_running",
            "A sweep is already running. Check its progress with a GET request, and wait for it to finish before starting another.",
        ));
    }
    Ok((StatusCode::ACCEPTED, Json(shown(sweeper))))
}

/// Get the progress and results of this node's sweeps
#[utoipa::path(get, path = "/api/v1/origin/sweep", operation_id = "look", tag = "nodes",
    responses((status = 200, body = Sweeps), (status = 403, body = Problem)))]
pub(crate) async fn progress(State(api): State<Api>, _: Local) -> Result<Json<Sweeps>, Error> {
    Ok(Json(shown(&api.sweeping.sweeper)))
}

fn shown(sweeper: &Sweeper) -> Sweeps {
    let state = sweeper.state();
    Sweeps {
        running: state.running.is_some(),
        last: state.last.map(ended),
    }
}

fn ended(ended: SweepOutcome) -> Sweep {
    let (report, error) = match ended.result {
        Ok(report) => (report, None),
        Err(error) => (Arc::new(Report::default()), Some(error)),
    };
    Sweep {
        ended_at: Timestamp::from_millis(ended.at_ms),
        dry_run: report.dry_run,
        error,
        needed: sum(report.needed),
        young: sum(report.young),
        foreign: sum(report.foreign),
        gone: orphans::Reason::ALL
            .iter()
            .filter_map(|reason| Some((reason, report.gone.get(reason)?)))
            .map(|(reason, sum)| Reason {
                reason: reason.code().to_owned(),
                text: reason.text().to_owned(),
                objects: sum.objects,
                bytes: sum.bytes,
            })
            .collect(),
        objects: report
            .listed
            .iter()
            .map(|orphan| Orphan {
                key: orphan.key.clone(),
                size_bytes: orphan.size_bytes,
                reason: orphan.reason.code().to_owned(),
            })
            .collect(),
        notices: report.notices.clone(),
    }
}

const fn sum(sum: sweep::Sum) -> Sum {
    Sum {
        objects: sum.objects,
        bytes: sum.bytes,
    }
}
