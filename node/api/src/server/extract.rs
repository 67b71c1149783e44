//! Extractors that respond with a problem document when part of the request is invalid.

use std::collections::BTreeMap;

use axum::extract::{
    FromRequest, FromRequestParts, Request, rejection::FormRejection, rejection::JsonRejection,
};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Uri, header, request};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::Error;

/// Query parameters that are comma-separated lists. They can also be repeated.
pub(crate) const LISTS: [&str; 4] = ["about", "columns", "tags", "videos"];

/// One path parameter, parsed.
#[derive(Debug)]
pub(crate) struct Id<T>(pub T);

impl<S, T> FromRequestParts<S> for Id<T>
where
    S: Send + Sync,
    T: std::str::FromStr,
    T::Err: std::fmt::Display,
{
    type Rejection = Error;

    async fn from_request_parts(parts: &mut request::Parts, state: &S) -> Result<Self, Error> {
        let axum::extract::Path(text) =
            axum::extract::Path::<String>::from_request_parts(parts, state)
                .await
                .map_err(|error| Error::bad_id(error.body_text()))?;
        text.parse().map(Self).map_err(|error: T::Err| {
            let mut detail = error.to_string();
            detail.push('.');
            Error::bad_id(detail)
        })
    }
}

/// The query string.
#[derive(Debug)]
pub(crate) struct Query<T>(pub T);

impl<S, T> FromRequestParts<S> for Query<T>
where
    S: Send + Sync,
    T: DeserializeOwned,
{
    type Rejection = Error;

    async fn from_request_parts(parts: &mut request::Parts, _: &S) -> Result<Self, Error> {
        Self::parse(&parts.uri)
    }
}

impl<T: DeserializeOwned> Query<T> {
    pub(crate) fn parse(uri: &Uri) -> Result<Self, Error> {
        let joined = join_lists(uri.query().unwrap_or_default());
        axum::extract::Query::try_from_uri(joined.as_ref().unwrap_or(uri))
            .map(|axum::extract::Query(value)| Self(value))
            .map_err(|error| {
                let text = error.body_text();
                // Drop axum's generic prefix. The rest names the parameter and its valid values.
                let (_, cause) = text.split_once(": ").unwrap_or(("", &text));
                Error::bad_query(format!("The query string is invalid: {cause}"))
            })
    }
}

/// A URI with `query`, in which each of the [`LISTS`] occurs once; `None` if it already does.
fn join_lists(query: &str) -> Option<Uri> {
    let mut pairs: Vec<String> = Vec::new();
    let mut positions: BTreeMap<&str, usize> = BTreeMap::new();
    let mut is_repeated = false;
    for pair in query.split('&') {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        if let Some(&first) = positions.get(name) {
            pairs[first].extend([",", value]);
            is_repeated = true;
            continue;
        }
        if LISTS.contains(&name) {
            positions.insert(name, pairs.len());
        }
        pairs.push(pair.to_owned());
    }
    is_repeated.then(|| format!("/?{}", pairs.join("&")).parse().ok())?
}

/// The JSON body of a request or a response.
#[derive(Debug)]
pub(crate) struct Json<T>(pub T);

impl<T: Serialize> IntoResponse for Json<T> {
    fn into_response(self) -> Response {
        // `axum::Json` writes to a `BytesMut`, which is slower than a `Vec` for many small writes.
        json_response(serde_json::to_vec(&self.0))
    }
}

fn json_response(body: serde_json::Result<Vec<u8>>) -> Response {
    let content_type = HeaderValue::from_static("application/json");
    match body {
        Ok(body) => ([(header::CONTENT_TYPE, content_type)], body).into_response(),
        Err(error) => Error::internal("encode the response", &error).into_response(),
    }
}

impl<S, T> FromRequest<S> for Json<T>
where
    S: Send + Sync,
    T: DeserializeOwned,
{
    type Rejection = Error;

    async fn from_request(request: Request, state: &S) -> Result<Self, Error> {
        axum::Json::from_request(request, state)
            .await
            .map(|axum::Json(value)| Self(value))
            .map_err(|rejection: JsonRejection| {
                Error::bad_body(rejection.status(), rejection.body_text())
            })
    }
}

/// A URL-encoded form body.
#[derive(Debug)]
pub(crate) struct Form<T>(pub T);

impl<S, T> FromRequest<S> for Form<T>
where
    S: Send + Sync,
    T: DeserializeOwned,
{
    type Rejection = Error;

    async fn from_request(request: Request, state: &S) -> Result<Self, Error> {
        axum::Form::from_request(request, state)
            .await
            .map(|axum::Form(value)| Self(value))
            .map_err(|rejection: FormRejection| {
                Error::bad_body(rejection.status(), rejection.body_text())
            })
    }
}

/// Returns a header's value if it is present and consists of visible ASCII.
pub(crate) fn text<'h>(headers: &'h HeaderMap, name: &HeaderName) -> Option<&'h str> {
    headers.get(name)?.to_str().ok()
}

/// Parses a numeric parameter of `Accept`, as in `*/*;wait=25`. Browsers can send it to another
/// origin without a CORS preflight.
pub(crate) fn accept_parameter<T: std::str::FromStr>(headers: &HeaderMap, name: &str) -> Option<T> {
    text(headers, &header::ACCEPT)?
        .split([';', ','])
        .filter_map(|parameter| parameter.trim().split_once('='))
        .filter(|(key, _)| *key == name)
        .find_map(|(_, value)| value.parse().ok())
}

/// Extracts the authenticated caller. A request that bypassed the authentication middleware has
/// none, and is rejected.
impl FromRequestParts<crate::state::Api> for catalog::access::caller::Caller {
    type Rejection = Error;

    async fn from_request_parts(
        parts: &mut request::Parts,
        _: &crate::state::Api,
    ) -> Result<Self, Error> {
        parts.extensions.get().copied().ok_or_else(Error::forbidden)
    }
}
