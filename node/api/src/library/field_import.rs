//! Serves `/api/v1/fields/import`: imports the fields of videos from a CSV or an ALE.

use api_types::library::field_import::{FieldImport, FieldImportOutcome};
use api_types::problem::Problem;
use axum::extract::State;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::library::fields::ChangeFields;
use catalog::library::video::Video;
use catalog::sequence::Sequence;
use catalog::{Catalog, Command};
use media::interchange::read::fields::{self, Options, Plan};
use node_base::runtime::blocking;
use protocol::fields::Changes;
use protocol::id::{ProjectId, VideoId};
use protocol::name::mentions::Mentions;
use serde::Deserialize;

use crate::access::permissions::{Access, check_synced};
use crate::error::Error;
use crate::route::ALREADY_IMPORTED;
use crate::server::extract::{Json, Query};
use crate::state::Api;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct FieldImportQuery {
    /// Only report the matches; don't change anything.
    #[serde(default)]
    dry_run: bool,
    /// Only match videos in this project.
    #[param(value_type = Option<String>)]
    project: Option<ProjectId>,
    /// The columns to import, separated by commas. `HEADING=FIELD` also chooses the field's name.
    columns: Option<String>,
    /// Apply a row that matches several videos to all of them, instead of skipping it.
    #[serde(default)]
    all_matches: bool,
}

/// Import fields from a CSV or an ALE
///
/// Rows are matched by ID, name, reel or folder to the videos that you can edit. Unmatched and
/// ambiguous rows are reported and skipped, and an empty cell leaves its field unchanged. If any
/// value exceeds a limit, nothing is changed.
#[utoipa::path(post, path = "/api/v1/fields/import", tag = "videos", params(FieldImportQuery),
    request_body(content = String, content_type = "application/octet-stream"),
    responses(
        (status = 200, body = FieldImport),
        (status = 422, body = Problem, description = "The body is not a table that refers to videos, or a value exceeds a limit")))]
pub(crate) async fn import_fields(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Query(query): Query<FieldImportQuery>,
    body: axum::body::Bytes,
) -> Result<Json<FieldImport>, Error> {
    let project = query.project;
    if project.is_some() {
        access.project(&api.catalog, project)?;
    }
    let catalog = Box::new(api.catalog.read(Catalog::clone));
    let select = move |mentions: &Mentions| -> Vec<fields::Video> {
        catalog
            .mentioned_videos(mentions)
            .into_iter()
            .filter(|video| {
                project.is_none_or(|project| project == video.project)
                    && catalog.permits(&access.0, Permission::Edit, video.project)
            })
            .map(|video| candidate(video, card_names(&catalog, video)))
            .collect()
    };

    let columns = query.columns.iter().flat_map(|list| list.split(','));
    let columns = columns.filter(|it| !it.trim().is_empty());
    let options = Options {
        columns: columns.map(str::to_owned).collect(),
        all_matches: query.all_matches,
    };
    let plan = blocking(move || fields::plan(&body, &select, &options));
    let Plan {
        mut report,
        changes,
        labels,
    } = plan.await.map_err(|error| {
        let detail = format!("The file could not be imported: {error}.");
        Error::bad_request("bad_field_list", detail)
    })?;
    if query.dry_run {
        return Ok(Json(report));
    }
    if api.catalog.is_retry() {
        report_no_changes(&mut report);
    }
    check_limits(&report)?;
    api.catalog
        .read(|catalog| changes.keys().try_for_each(|id| check_synced(catalog, *id)))?;
    let commands: Vec<Command> = api.catalog.read(|catalog| {
        changes
            .into_iter()
            .map(|(video, changes)| command(catalog, video, changes, &labels))
            .collect()
    });
    api.catalog.propose_difference(caller, commands).await?;
    Ok(Json(report))
}

/// Changes a video's values, and labels those of its fields that have no label yet.
fn command(catalog: &Catalog, id: VideoId, changes: Changes, labels: &Changes) -> Command {
    let mut command = ChangeFields::new(id, changes);
    if let Some(video) = catalog.video(id) {
        for (name, label) in labels {
            let has_field = video.fields.contains_key(name) || command.changes.contains_key(name);
            if has_field && !video.field_labels.contains_key(name) {
                command.labels.insert(name.clone(), label.clone());
            }
        }
    }
    command.into()
}

/// Corrects the report of a retry.
fn report_no_changes(report: &mut FieldImport) {
    report.changed_videos = 0;
    for row in &mut report.rows {
        if matches!(
            row.outcome,
            FieldImportOutcome::Changed | FieldImportOutcome::Invalid
        ) {
            row.outcome = FieldImportOutcome::Unchanged;
            row.reason = Some(ALREADY_IMPORTED.to_owned());
            for video in &mut row.videos {
                video.replaced.clear();
            }
        }
    }
}

fn check_limits(report: &FieldImport) -> Result<(), Error> {
    let mut rows = report.rows.iter();
    let Some(row) = rows.find(|row| row.outcome == FieldImportOutcome::Invalid) else {
        return Ok(());
    };
    let detail = format!(
        "Nothing was imported, because of row {}: {}. Correct the file, or choose which columns to import.",
        row.row,
        row.reason.as_deref().unwrap_or_default()
    );
    Err(Error::bad_request("bad_field", detail))
}

fn card_names(catalog: &Catalog, video: &Video) -> Vec<String> {
    let cards = video.slots.iter().filter_map(|it| catalog.card(it.card));
    cards.map(|card| card.name.clone()).collect()
}

fn candidate(video: &Video, cards: Vec<String>) -> fields::Video {
    let paths = video.slots.iter().map(|slot| slot.path.clone());
    let paths = paths.chain(video.in_place.iter().map(|it| it.path.clone()));
    let sources = video.source_folders.iter();
    let paths = paths.chain(sources.map(|folder| format!("{folder}/{}", video.filename)));
    let reel = video.probe.as_ref().and_then(|probe| probe.reel.clone());
    fields::Video {
        id: video.id,
        filename: video.filename.clone(),
        paths: paths.chain(video.sequence().map(Sequence::path)).collect(),
        reels: cards.into_iter().chain(reel).collect(),
        fields: (*video.fields).clone(),
        field_labels: video.field_labels.clone(),
    }
}
