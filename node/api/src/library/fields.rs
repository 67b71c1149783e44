//! Serves the free-form fields of videos, and parses the filter for them.

use std::collections::BTreeMap;

use axum::extract::{FromRequestParts, State};
use axum::http::{Uri, request};
use catalog::access::caller::Caller;
use catalog::library::fields::ChangeFields;
use protocol::fields::{self, Changes, FIELDS_PER_VIDEO_MAX, Fields};
use protocol::format_level::FormatLevel;
use protocol::http::library::video::Video;
use protocol::http::problem::Problem;
use protocol::id::VideoId;
use serde::de::DeserializeOwned;

use super::video::shown;
use crate::cluster::format_level::require_level;
use crate::error::{Error, sentence};
use crate::server::extract::{Id, Json, Query};
use crate::state::Api;

/// Change the fields of a video
///
/// The body has the new values by name. `null` or an empty value removes a field, and fields that
/// aren't listed stay unchanged. Existing proxies keep the values that they show, and are marked
/// as `outdated`.
#[utoipa::path(patch, path = "/api/v1/videos/{id}/fields", tag = "videos", operation_id = "change_video_fields",
    params(("id" = VideoId, Path)), request_body = BTreeMap<String, Option<String>>,
    responses((status = 200, body = Video), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    Id(video): Id<VideoId>,
    Json(changes): Json<BTreeMap<String, Option<String>>>,
) -> Result<axum::Json<Video>, Error> {
    let current = (api.catalog).read(|catalog| Some(catalog.video(video)?.fields.clone()));
    let current = current.ok_or_else(|| Error::video_not_found(video))?;
    require_level(
        &api,
        FormatLevel::has_video_fields,
        "Changing the fields of a video",
    )?;
    check(&current, &changes)?;
    let command = ChangeFields { video, changes };
    api.catalog.propose(caller, command.into()).await?;
    shown(&api, video).map(axum::Json)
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
        let fields: Result<Vec<_>, _> = filters.map(|(_, text)| fields::parse(text)).collect();
        let fields = fields.map_err(|error| Error::bad_query(sentence(&error)))?;
        if fields.len() > FIELDS_PER_VIDEO_MAX {
            return Err(Error::bad_query(sentence(&fields::Error::Count)));
        }
        let others: Vec<&str> = (query.split('&'))
            .filter(|pair| !pair.starts_with("field="))
            .collect();
        let Query(rest) = Query::<T>::parse(&uri(&others.join("&"))?)?;
        Ok(Self { rest, fields })
    }
}
