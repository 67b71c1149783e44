//! Serves the API description at `/api/v1/openapi.json`, and a page to explore it at `/docs`.

mod derived;
mod parameters;

use axum::http::{HeaderValue, header};
use axum::response::{Html, IntoResponse, Response};
use serde_json::{Value, json};
use utoipa::OpenApi;

use super::routes;

/// The description without its paths, which come from [`routes`].
#[derive(Debug, OpenApi)]
#[openapi(
    info(title = "Reelmesh", description = "The HTTP API for video proxies, subclips and review. Errors are problem documents (RFC 9457) with a stable `code`. If you send your time in the header `Reelmesh-Client-Time` (RFC 3339), the expiry dates of locks, links, API tokens and the trash refer to your clock, even when the cluster's time is ahead."),
    // Bodies that are only referenced by URLs in a video.
    components(schemas(api_types::upload::ingest::IngestBatch, api_types::playback::scrub::Sprites, api_types::playback::scrub::Outlines)),
    tags(
        (name = "videos", description = "Videos in the library"),
        (name = "uploads", description = "Resumable uploads (tus 1.0.0)"),
        (name = "cards", description = "Camera cards, uploaded as a folder with all of their files"),
        (name = "clips", description = "Subclips"),
        (name = "stringouts", description = "String-outs: ordered lists of subclips and videos"),
        (name = "transcripts", description = "Transcripts, subtitles and speech recognition"),
        (name = "proxies", description = "Edit proxies"),
        (name = "presets", description = "Edit proxy presets and LUTs"),
        (name = "rules", description = "Rules that create edit proxies automatically"),
        (name = "policies", description = "Storage policies, which archive originals automatically"),
        (name = "review", description = "Tags, bins, comments and replies"),
        (name = "versions", description = "Versions and approvals"),
        (name = "sound", description = "Audio sync"),
        (name = "shares", description = "Review links"),
        (name = "guests", description = "Guest access through a review link"),
        (name = "jobs", description = "Jobs"),
        (name = "nodes", description = "Nodes and cluster administration"),
        (name = "pools", description = "Worker pools and their tokens"),
        (name = "access", description = "Sign-in and API tokens"),
        (name = "people", description = "Users and groups"),
        (name = "projects", description = "Projects and their members"),
        (name = "trash", description = "Deleted videos, subclips, string-outs and comments that can be restored"),
        (name = "history", description = "Audit log"),
        (name = "webhooks", description = "Webhooks"),
        (name = "events", description = "Live updates as server-sent events"),
    )
)]
struct Description;

/// Builds the full description from the handlers' annotations and the route declarations.
fn whole() -> Value {
    let mut whole = json!(Description::openapi());
    for route in routes::all() {
        let Some(operation) = derived::operation(&route) else {
            continue;
        };
        whole["paths"][&route.path][route.method.as_str().to_lowercase()] = operation;

        let mut schemas = Vec::new();
        (route.add_schemas)(&mut schemas);
        for (name, schema) in schemas {
            whole["components"]["schemas"][name] = json!(schema);
        }
    }
    derived::add_shared(&mut whole);
    parameters::describe(&mut whole);
    name_events(&mut whole["components"]["schemas"]);
    bound_tuples(&mut whole);
    whole
}

/// Moves each variant of `Event` into a schema of its own, such as `VideoDeletedEvent`.
/// `openapi-python-client` drops the variants if they are inline.
fn name_events(schemas: &mut Value) {
    let mut variants = schemas["Event"]["oneOf"].take();
    for variant in variants.as_array_mut().into_iter().flatten() {
        let event = variant["properties"]["event"]["enum"][0].as_str();
        let words = event.expect("every event has a name").split('_');
        let name: String = words
            .chain(["event"])
            .map(|word| word[..1].to_uppercase() + &word[1..])
            .collect();
        let reference = json!({ "$ref": format!("#/components/schemas/{name}") });
        schemas[name] = std::mem::replace(variant, reference);
    }
    schemas["Event"]["oneOf"] = variants;
}

/// Replaces `"items": false` in tuples with their length, because client generators reject it.
fn bound_tuples(value: &mut Value) {
    match value {
        Value::Object(object) => {
            let length = object
                .get("prefixItems")
                .and_then(Value::as_array)
                .map(Vec::len);
            if let Some(length) = length {
                object.remove("items");
                object.insert("minItems".to_owned(), length.into());
                object.insert("maxItems".to_owned(), length.into());
            }
            object.values_mut().for_each(bound_tuples);
        }
        Value::Array(items) => items.iter_mut().for_each(bound_tuples),
        _ => {}
    }
}

/// The API description as JSON.
pub(super) fn json() -> String {
    format!("{:#}", whole())
}

pub(super) async fn description() -> Response {
    (
        [(
            header::CONTENT_TYPE,
            HeaderValue::from_static("application/json"),
        )],
        json(),
    )
        .into_response()
}

pub(super) async fn page() -> Html<&'static str> {
    Html(include_str!("docs.html"))
}

pub(super) async fn script() -> Response {
    let kind = HeaderValue::from_static("text/javascript; charset=utf-8");
    ([(header::CONTENT_TYPE, kind)], include_str!("docs.js")).into_response()
}
