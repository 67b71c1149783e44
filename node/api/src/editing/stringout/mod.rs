//! Serves `/api/v1/stringouts`: creates, lists, renders and deletes string-outs.

pub(crate) mod audio;
pub(crate) mod items;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use api_types::Page;
use api_types::editing::stringout::{NewStringout, Stringout, StringoutChange};
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::StatusCode;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::editing::stringout::edit::Edit;
use catalog::editing::stringout::timeline::{Timeline, TimelineId};
use catalog::editing::stringout::{self as record, StringoutCommand};
use catalog::expectation::Subject;
use protocol::id::{ProjectId, StringoutId, VideoId};
use serde::Deserialize;

use crate::access::permissions::Access;
use crate::error::Error;
use crate::render::stalled;
use crate::server::client_clock::ClientClock;
use crate::server::expected_values::Expected;
use crate::server::extract::{Id, Json, Query};
use crate::server::idempotency_header::new_id;
use crate::state::Api;
use crate::view;

/// Size limit of a request with the maximum number of items, whose names are escaped.
pub(crate) const BODY_MAX_BYTES: usize = 6 << 20;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ListQuery {
    /// Only the string-outs of this project.
    project: Option<ProjectId>,
    /// Only the string-outs that show frames of this video.
    video: Option<VideoId>,
    /// List the string-outs in the trash that you can restore.
    #[serde(default)]
    trashed: bool,
}

/// List string-outs, most recently edited first
#[utoipa::path(get, path = "/api/v1/stringouts", tag = "stringouts", params(ListQuery),
    responses((status = 200, body = Page<Stringout>)))]
pub(crate) async fn list_stringouts(
    State(api): State<Api>,
    access: Access,
    clock: ClientClock,
    Query(query): Query<ListQuery>,
) -> Json<Page<Stringout>> {
    let act = if query.trashed {
        Permission::Edit
    } else {
        Permission::Watch
    };
    let (ids, needed) = api.catalog.read(|catalog| {
        let videos = BTreeSet::from_iter(query.video);
        let found: Vec<_> = match query.video {
            Some(_) => catalog.stringouts_showing(&videos).collect(),
            None => catalog.stringouts().collect(),
        };
        let listed = found.into_iter().filter(|it| {
            it.trashed.is_some() == query.trashed
                && query.project.is_none_or(|project| project == it.project)
                && catalog.permits(&access.0, act, it.project)
        });
        let ids: Vec<_> = listed.map(|it| it.id).collect();
        (ids, catalog.needed_timelines(catalog.at()))
    });
    // Read each one separately, so that a long list doesn't delay changes.
    let summary = |id| {
        api.catalog.read(|catalog| {
            let stringout = catalog.any_stringout(id)?;
            let mut summary = view::stringout::summary(catalog, stringout, &needed);
            summary.kept_until = summary.kept_until.map(|date| clock.shown(date));
            Some(summary)
        })
    };
    let mut items: Vec<_> = ids.into_iter().filter_map(summary).collect();
    items.sort_by_key(|it| Reverse((it.deleted_at, it.updated_at, it.id)));
    Json(Page::of_all(items))
}

/// Create a string-out
#[utoipa::path(post, path = "/api/v1/stringouts", tag = "stringouts", request_body = NewStringout,
    responses((status = 201, body = Stringout), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn create_stringout(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(new): Json<NewStringout>,
) -> Result<(StatusCode, Json<Stringout>), Error> {
    let items::Resolved {
        project,
        items,
        new_rate,
    } = api.catalog.read(|catalog| {
        items::resolve(catalog, &access, new.project, new.frame_rate, &new.items)
    })?;
    let project = access.project(&api.catalog, project)?;
    let (id, name) = (StringoutId::from_uuid(new_id()), new.name.trim().to_owned());
    let mut edits = vec![Edit::Set {
        name: None,
        rate: new.frame_rate.or(new_rate),
        size: new.size,
    }];
    edits.extend(items::batches(items, None));
    let empty = record::Stringout::new(id, project, name.clone(), api.catalog.now());
    check_edits(&api, empty, &edits)?;
    let later = edits.split_off(edits.len().min(2));
    let create = StringoutCommand::Create {
        stringout: id,
        name,
        edits,
    };
    let caller = caller.in_project(api.catalog.node(), project);
    let all = std::iter::once(Command::Stringout(create)).chain(commands(id, later));
    api.catalog.propose_all(caller, all.collect()).await?;
    Ok((StatusCode::CREATED, shown(&api, id)?))
}

/// Get a string-out with its items
#[utoipa::path(get, path = "/api/v1/stringouts/{id}", tag = "stringouts",
    params(("id" = StringoutId, Path)),
    responses((status = 200, body = Stringout), (status = 404, body = Problem)))]
pub(crate) async fn get_stringout(
    State(api): State<Api>,
    Id(id): Id<StringoutId>,
) -> Result<Json<Stringout>, Error> {
    shown(&api, id)
}

/// Rename a string-out, or change its frame rate or size
#[utoipa::path(patch, path = "/api/v1/stringouts/{id}", tag = "stringouts",
    params(("id" = StringoutId, Path), Expected), request_body = StringoutChange,
    responses((status = 200, body = Stringout), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change_stringout(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<StringoutId>,
    Query(expected): Query<Expected>,
    Json(change): Json<StringoutChange>,
) -> Result<Json<Stringout>, Error> {
    let set = Edit::Set {
        name: change.name.map(|name| name.trim().to_owned()),
        rate: change.frame_rate,
        size: change.size,
    };
    edit(&api, caller, id, &expected, vec![set]).await
}

/// Render a string-out to a file
///
/// Only pieces that haven't been rendered before are queued, and failed ones are retried.
#[utoipa::path(post, path = "/api/v1/stringouts/{id}/render", tag = "stringouts",
    params(("id" = StringoutId, Path)),
    responses((status = 202, body = Stringout), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn render_stringout(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<StringoutId>,
) -> Result<(StatusCode, Json<Stringout>), Error> {
    check_exists(&api, id)?;
    propose(&api, caller, StringoutCommand::Render(id)).await?;
    Ok((StatusCode::ACCEPTED, shown(&api, id)?))
}

/// Move a string-out to the trash
#[utoipa::path(delete, path = "/api/v1/stringouts/{id}", tag = "stringouts",
    params(("id" = StringoutId, Path), Expected),
    responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn delete_stringout(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<StringoutId>,
    Query(expected): Query<Expected>,
) -> Result<StatusCode, Error> {
    check_exists(&api, id)?;
    let trash = Command::Stringout(StringoutCommand::Trash(id));
    let guarded = expected.guard([Subject::Revision(id)], [trash]);
    api.catalog.propose_all(caller, guarded).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Restore a string-out from the trash
#[utoipa::path(post, path = "/api/v1/trash/stringouts/{id}/restore", tag = "trash",
    params(("id" = StringoutId, Path)),
    responses((status = 200, body = Stringout), (status = 404, body = Problem)))]
pub(crate) async fn restore_stringout(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<StringoutId>,
) -> Result<Json<Stringout>, Error> {
    check_exists(&api, id)?;
    propose(&api, caller, StringoutCommand::Restore(id)).await?;
    shown(&api, id)
}

/// Permanently delete a string-out that is in the trash
#[utoipa::path(delete, path = "/api/v1/trash/stringouts/{id}", tag = "trash",
    params(("id" = StringoutId, Path)),
    responses((status = 204), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn purge_stringout(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<StringoutId>,
) -> Result<StatusCode, Error> {
    check_exists(&api, id)?;
    propose(&api, caller, StringoutCommand::Purge(id)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The current timeline of a string-out.
pub(crate) fn timeline(api: &Api, id: StringoutId) -> Result<Timeline, Error> {
    let found = api
        .catalog
        .read(|catalog| catalog.timeline(TimelineId::Stringout(id)));
    found.ok_or_else(|| Error::stringout_not_found(id))
}

/// Gives an unknown string-out the same error as one that the caller can't see.
fn check_exists(api: &Api, id: StringoutId) -> Result<(), Error> {
    let found = api
        .catalog
        .read(|catalog| catalog.any_stringout(id).map(drop));
    found.ok_or_else(|| Error::stringout_not_found(id))
}

/// Rejects invalid batches before they are proposed, because undoing a transaction is slow.
fn check_edits(api: &Api, stringout: record::Stringout, edits: &[Edit]) -> Result<(), Error> {
    let edits = edits.iter().cloned();
    match api
        .catalog
        .read(|catalog| catalog.edited_stringout(stringout, edits))
    {
        Err(rejection) if !api.catalog.is_retry() => Err(rejection.into()),
        _ => Ok(()),
    }
}

fn commands(id: StringoutId, edits: Vec<Edit>) -> impl Iterator<Item = Command> {
    let command = move |edit| Command::Stringout(StringoutCommand::Edit(id, edit));
    edits.into_iter().map(command)
}

async fn edit(
    api: &Api,
    caller: Caller,
    id: StringoutId,
    expected: &Expected,
    edits: Vec<Edit>,
) -> Result<Json<Stringout>, Error> {
    check_exists(api, id)?;
    let guarded = expected.guard([Subject::Revision(id)], commands(id, edits));
    api.catalog.propose_all(caller, guarded).await?;
    shown(api, id)
}

async fn propose(api: &Api, caller: Caller, command: StringoutCommand) -> Result<(), Error> {
    let command = Command::Stringout(command);
    api.catalog.propose(caller, command).await?;
    Ok(())
}

fn shown(api: &Api, id: StringoutId) -> Result<Json<Stringout>, Error> {
    let found = api
        .catalog
        .read(|catalog| Some(view::stringout::with_items(catalog, catalog.stringout(id)?)));
    let mut stringout = found.ok_or_else(|| Error::stringout_not_found(id))?;

    if stringout.file.status.is_pending() {
        let timeline = TimelineId::Stringout(id);
        let files = api
            .catalog
            .read(|catalog| catalog.generations_of_timeline(timeline));
        stringout.file.waiting_because = stalled::explain_files(api, &files);
    }
    Ok(Json(stringout))
}
