//! Serves the free-form fields of videos, and parses the filter for them.

use std::collections::BTreeMap;

use api_types::Page;
use api_types::library::video::{ChangedFields, FieldChanges, FieldValues, Video};
use api_types::problem::Problem;
use axum::extract::{FromRequestParts, State};
use axum::http::{StatusCode, Uri, request};
use axum::response::{IntoResponse, Response};
use catalog::access::caller::Caller;
use catalog::{Catalog, Command};
use node_base::runtime::blocking;
use protocol::fields::{self, Changes, FIELDS_PER_VIDEO_MAX, Fields, label};
use protocol::id::VideoId;
use protocol::name::natural_key;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::field_changes::{self, Plan};
use super::video::shown;
use crate::access::permissions::Access;
use crate::error::{Error, sentence};
use crate::server::extract::{Id, Json, Query};
use crate::state::Api;

/// Maximum number of listed fields, and of values for each.
const LISTED_MAX: usize = 200;
/// An undo is larger than its change, because it lists the earlier values of each video.
pub(crate) const BODY_MAX_BYTES: usize = 6 << 20;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ChangeFieldsQuery {
    /// Return a request that reverts the change. Ignored in a retry.
    #[serde(default)]
    undo: bool,
}

/// List the fields that videos have
///
/// Returns up to 200 fields by name.
#[utoipa::path(get, path = "/api/v1/fields", tag = "videos",
    responses((status = 200, body = Page<FieldValues>)))]
pub(crate) async fn list_fields(State(api): State<Api>, access: Access) -> Json<Page<FieldValues>> {
    let mut items: Vec<FieldValues> = api.catalog.read(|catalog| {
        let scope = catalog.scope(catalog.visible(&access.0).as_ref());
        let labels = catalog.field_labels(&scope);
        let found = catalog.field_values(&scope, LISTED_MAX).into_iter();
        let found = found.map(|(name, values)| FieldValues {
            name: name.to_owned(),
            label: labels.get(name).copied().map(str::to_owned),
            values: values.into_iter().map(str::to_owned).collect(),
        });
        found.collect()
    });
    items.sort_by_cached_key(|field| natural_key(&field.name));
    for field in &mut items {
        field.values.sort_by_cached_key(|value| natural_key(value));
    }
    Json(Page::of_all(items))
}

/// Change the fields of several videos at once
///
/// Fields that aren't listed stay unchanged. If one video can't be changed, none is.
#[utoipa::path(patch, path = "/api/v1/fields", tag = "videos", request_body = FieldChanges, params(ChangeFieldsQuery),
    responses((status = 200, body = ChangedFields, description = "Some videos were skipped, or the response has `undo`"), (status = 204), (status = 403, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change_fields(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Query(query): Query<ChangeFieldsQuery>,
    Json(request): Json<FieldChanges>,
) -> Result<Response, Error> {
    let has_undo = query.undo && !api.catalog.is_retry();
    let catalog = Box::new(api.catalog.read(Catalog::clone));
    let (plan, undo) = blocking(move || {
        let plan = Plan::new(&catalog, &access, request)?;
        let undo = if has_undo { plan.undo(&catalog) } else { None };
        Ok::<_, Error>((plan, undo))
    })
    .await?;

    let Plan { commands, skipped } = plan;
    let commands = commands.into_iter().map(Command::from).collect();
    api.catalog.propose_all(caller, commands).await?;

    Ok(if skipped.is_empty() && undo.is_none() {
        StatusCode::NO_CONTENT.into_response()
    } else {
        Json(ChangedFields { skipped, undo }).into_response()
    })
}

/// Change the fields of a video
///
/// The body has the new values by name or label. `null` or an empty value removes a field, and fields
/// that aren't listed stay unchanged. Existing proxies keep the values that they show, and are marked
/// as `outdated`.
#[utoipa::path(patch, path = "/api/v1/videos/{id}/fields", tag = "videos", operation_id = "change_video_fields",
    params(("id" = VideoId, Path)), request_body = BTreeMap<String, Option<String>>,
    responses((status = 200, body = Video), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    Id(video): Id<VideoId>,
    Json(changes): Json<BTreeMap<String, Option<String>>>,
) -> Result<Json<Video>, Error> {
    let current = api.catalog.read(|catalog| catalog.video(video).cloned());
    let current = current.ok_or_else(|| Error::video_not_found(video))?;
    let command = field_changes::command(&current, &changes, &Changes::new())?;
    api.catalog.propose(caller, command.into()).await?;
    shown(&api, video).map(Json)
}

/// Checks that `changes` can be applied to `current`.
pub(super) fn check(current: &Fields, changes: &Changes) -> Result<(), Error> {
    let result = fields::changed(current, changes).map(drop);
    result.map_err(|error| Error::bad_request("bad_field", sentence(&error)))
}

/// A query string with any number of `field=NAME=VALUE` filters. [`Query`] alone refuses a repeated
/// parameter.
#[derive(Debug)]
pub(crate) struct FieldQuery<T> {
    /// The other parameters.
    pub rest: T,
    pub fields: Vec<(String, String)>,
}

impl<S, T> FromRequestParts<S> for FieldQuery<T>
where
    S: Send + Sync,
    T: DeserializeOwned + Send,
{
    type Rejection = Error;

    async fn from_request_parts(parts: &mut request::Parts, _: &S) -> Result<Self, Error> {
        Self::parse(parts.uri.query().unwrap_or_default())
    }
}

impl<T: DeserializeOwned> FieldQuery<T> {
    pub(crate) fn parse(query: &str) -> Result<Self, Error> {
        let uri = |query: &str| {
            let parsed = format!("/?{query}").parse::<Uri>();
            parsed.map_err(|error| Error::bad_query(sentence(&error)))
        };
        let Query(pairs) = Query::<Vec<(String, String)>>::parse(&uri(query)?)?;
        let filters = pairs.iter().filter(|(key, _)| key == "field");
        let fields: Result<Vec<_>, _> = filters.map(|(_, text)| label::parse_pair(text)).collect();
        let fields = fields.map_err(|error| Error::bad_query(sentence(&error)))?;
        if fields.len() > FIELDS_PER_VIDEO_MAX {
            return Err(Error::bad_query(sentence(&fields::Error::Count)));
        }
        let others: Vec<&str> = query
            .split('&')
            .filter(|pair| !pair.starts_with("field="))
            .collect();
        let Query(rest) = Query::<T>::parse(&uri(&others.join("&"))?)?;
        Ok(Self { rest, fields })
    }
}
