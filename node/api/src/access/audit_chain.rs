//! Serves `/api/v1/trail/verification`: verifies the audit log's hash chain.

use api_types::access::audit::{AuditProblem, AuditVerification};
use api_types::problem::Problem;
use axum::extract::State;
use catalog::access::audit_chain::{Break, Checkpoint};
use node_publish::audit_archive::verify;
use serde::Deserialize;

use crate::error::Error;
use crate::server::extract::{Json, Query};
use crate::state::Api;

/// Maximum number of problems in a response.
const PROBLEMS_MAX: usize = 100;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct VerifyQuery {
    /// The `checkpoint` of an earlier verification. The log must still contain it.
    checkpoint: Option<String>,
}

/// Verify the audit log's hash chain
///
/// Reads the archived entries and this node's catalogue. An intact chain shows that no entry after
/// `first` was altered, removed or reordered, unless all later seals were recomputed. The chain has
/// no secret key, so only a `checkpoint` reveals such a rewrite, or the removal of the newest
/// entries. Deleting the oldest entries can't be told from their expiry. The seals don't cover the
/// stored flag `is_of_project`, which shows an entry to the default project's managers.
#[utoipa::path(get, path = "/api/v1/trail/verification", tag = "history", params(VerifyQuery),
    responses((status = 200, body = AuditVerification), (status = 400, body = Problem), (status = 403, body = Problem)))]
pub(crate) async fn verify_audit_log(
    State(api): State<Api>,
    Query(query): Query<VerifyQuery>,
) -> Result<Json<AuditVerification>, Error> {
    let checkpoint = query.checkpoint.as_deref().map(parse).transpose()?;
    let report = verify::run(&api.catalog, &api.edge.origin(), checkpoint).await?;

    Ok(Json(AuditVerification {
        is_intact: report.breaks.is_empty(),
        entries: report.entries,
        first: report.first,
        last: report.newest.map(|newest| newest.number),
        checkpoint: report.newest.map(|newest| newest.to_string()),
        problem_count: report.breaks.len() as u64,
        problems: problems(report.breaks),
    }))
}

fn parse(text: &str) -> Result<Checkpoint, Error> {
    Checkpoint::parse(text).ok_or_else(|| {
        let detail =
            "The checkpoint must have the form NUMBER:SEAL. Copy it from an earlier verification.";
        Error::bad_query(detail)
    })
}

fn problems(breaks: impl IntoIterator<Item = Break>) -> Vec<AuditProblem> {
    let mut listed: Vec<_> = breaks.into_iter().take(PROBLEMS_MAX).map(shown).collect();
    if let Some(last) = listed.last_mut() {
        last.text.push_str(
            " If another cluster shares this origin, its audit log files can cause false reports.",
        );
    }
    listed
}

fn shown(found: Break) -> AuditProblem {
    let (kind, first, last) = match found {
        Break::Altered(number) => ("altered", number, number),
        Break::Missing { first, last } => ("missing", first, last),
        Break::CheckpointDiffers(number) | Break::CheckpointMissing(number) => {
            ("checkpoint", number, number)
        }
    };
    let text = match found {
        Break::Altered(_) => format!("Entry {first} doesn't match the hash chain."),
        Break::Missing { .. } if first == last => {
            format!("Entry {first} is missing or unreadable.")
        }
        Break::Missing { .. } => format!("Entries {first} to {last} are missing or unreadable."),
        Break::CheckpointDiffers(_) => format!(
            "Entry {first} doesn't match the checkpoint. The log was rewritten, or restored from a backup."
        ),
        Break::CheckpointMissing(_) => format!(
            "The checkpoint's entry {first} isn't in the log. It has expired or was removed, the cluster was restored from an older backup, or this node is behind."
        ),
    };
    AuditProblem {
        kind: kind.to_owned(),
        first,
        last,
        text,
    }
}
