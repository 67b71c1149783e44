//! Derives the authentication, shared headers and errors of an operation from its route.

use axum::http::Method;
use catalog::access::users::Permission;
use serde_json::{Value, json};

use crate::access::authenticate::COOKIE;
use crate::route::{Declaration, Idempotency, RouteAccess};

const BYTES: &str = "application/octet-stream";

/// Adds the components that operations refer to, and the default authentication.
pub(super) fn add_shared(whole: &mut Value) {
    whole["security"] = json!([{ "token": [] }, { "cookie": [] }]);
    let components = &mut whole["components"];
    components["securitySchemes"] = json!({
        "token": {
            "type": "http", "scheme": "bearer",
            "description": "An API token, or the token from `POST /api/v1/session`. Required once the cluster has users or sets `auth.require_token`.",
        },
        "cookie": {
            "type": "apiKey", "in": "cookie", "name": COOKIE,
            "description": "A browser's session cookie.",
        },
        "upload_ticket": {
            "type": "apiKey", "in": "header", "name": "Reelmesh-Upload-Ticket",
            "description": "Allows one upload to be resumed on another node. It is returned in that upload's responses.",
        },
    });
    components["parameters"] = json!({
        "IdempotencyKey": {
            "name": "Idempotency-Key", "in": "header",
            "description": "Makes the request safe to retry: for one day, requests with the same key take effect only once, on any node.",
            "schema": { "type": "string", "minLength": 1, "maxLength": 255 },
        },
    });
    components["responses"] = json!({ "Problem": problem("An error; `code` identifies it.") });
}

/// Returns the annotation of `route`, extended with everything that follows from its declaration.
pub(super) fn operation(route: &Declaration) -> Option<Value> {
    let annotation = route.operation.as_ref()?;
    let mut operation = json!(annotation);
    // Handlers in different modules share names, so each id needs the tag.
    let tag = annotation.tags.iter().flatten().next();
    if let (Some(tag), Some(name)) = (tag, &annotation.operation_id) {
        operation["operationId"] = format!("{tag}_{name}").into();
    }
    let mut paragraphs: Vec<String> = annotation.description.iter().cloned().collect();
    paragraphs.push(permission(route.permission));
    if route.permission.is_public() {
        operation["security"] = json!([]);
    }
    match route.idempotency {
        Idempotency::Safe => {}
        Idempotency::Keyed => {
            let parameters = annotation.parameters.iter().flatten().map(|one| json!(one));
            let key = json!({ "$ref": "#/components/parameters/IdempotencyKey" });
            operation["parameters"] = parameters.chain([key]).collect();
        }
        Idempotency::Repeatable(reason)
        | Idempotency::Ignored(reason)
        | Idempotency::Steps(reason) => {
            paragraphs.push(format!("Ignores `Idempotency-Key`: {reason}."));
        }
    }
    operation["description"] = paragraphs.join("\n\n").into();

    let body = operation.pointer_mut("/requestBody/content");
    for (kind, content) in body.and_then(Value::as_object_mut).into_iter().flatten() {
        if kind.ends_with("octet-stream") {
            *content = binary();
        }
    }
    let responses = operation["responses"].as_object_mut()?;
    for (status, response) in responses.iter_mut() {
        if status.starts_with(['4', '5']) {
            *response = match response["description"].as_str() {
                None | Some("") => shared_problem(),
                Some(description) => problem(description),
            };
        } else if let Some(content) = response.get_mut("content") {
            add_file_schemas(content);
        }
    }
    for status in errors(
        route,
        annotation.parameters.is_some(),
        annotation.request_body.is_some(),
    ) {
        responses.entry(status).or_insert_with(shared_problem);
    }
    Some(operation)
}

fn permission(permission: RouteAccess) -> String {
    let needed = match permission {
        RouteAccess::Public(reason) => return format!("No authentication required: {reason}."),
        RouteAccess::ReviewLink => "a review link, and its password if it has one",
        RouteAccess::Account => "any account",
        RouteAccess::InSomeProject(Permission::Edit) => {
            "permission to edit in at least one project"
        }
        RouteAccess::CheckedByHandler | RouteAccess::InSomeProject(_) | RouteAccess::OnNamed(_) => {
            "an account with access to the relevant projects"
        }
        RouteAccess::On(_, Permission::Watch) => "permission to view the project",
        RouteAccess::On(_, Permission::Comment) => "permission to comment in the project",
        RouteAccess::On(_, Permission::DownloadFile) => {
            "permission to download proxies and subclips"
        }
        RouteAccess::On(_, Permission::DownloadOriginal) => "permission to download originals",
        RouteAccess::On(_, Permission::Edit) => "permission to edit in the project",
        RouteAccess::On(_, Permission::Share) => "permission to create review links in the project",
        RouteAccess::On(_, Permission::Moderate | Permission::Manage) => {
            "the manager role in the project"
        }
        RouteAccess::Admin => "an administrator",
        RouteAccess::Machine => "a client on the node's own machine",
    };
    format!("Requires {needed}.")
}

/// The error statuses that middleware, extractors and the catalogue can return for `route`.
fn errors(route: &Declaration, has_parameters: bool, has_body: bool) -> Vec<&'static str> {
    let is_change = route.idempotency != Idempotency::Safe;
    let can_refuse = route.permission != RouteAccess::Account || route.method != Method::GET;
    let names_objects = route.path.contains('{')
        || matches!(
            route.permission,
            RouteAccess::CheckedByHandler | RouteAccess::InSomeProject(_) | RouteAccess::OnNamed(_)
        );
    let statuses = [
        ("400", has_parameters || has_body),
        ("401", true),
        ("403", can_refuse),
        ("404", names_objects),
        ("409", is_change),
        ("410", is_change),
        ("413", has_body),
        ("415", has_body),
        ("422", is_change || has_body),
        (
            "429",
            is_change && route.permission == RouteAccess::ReviewLink,
        ),
        ("503", true),
        ("504", is_change),
        ("default", true),
    ];
    statuses
        .into_iter()
        .filter_map(|(status, applies)| applies.then_some(status))
        .collect()
}

/// Gives a schema to the media types of a download, whose annotations have none.
fn add_file_schemas(content: &mut Value) {
    let Some(kinds) = content.as_object_mut() else {
        return;
    };
    // Allow any media type, because the handler chooses it from the file or the export format.
    if kinds.contains_key(BYTES) {
        kinds.insert("*/*".to_owned(), json!({}));
    }
    let mut is_binary = false;
    for (kind, media) in kinds
        .iter_mut()
        .filter(|(_, media)| media.get("schema").is_none())
    {
        *media = if kind.starts_with("text/") {
            json!({ "schema": { "type": "string" } })
        } else if kind.ends_with("json") {
            json!({ "schema": {} })
        } else {
            is_binary = true;
            binary()
        };
    }
    // Also list `application/octet-stream`, the only binary media type that client generators
    // recognise.
    if is_binary {
        kinds.insert(BYTES.to_owned(), binary());
    }
}

fn binary() -> Value {
    json!({ "schema": { "type": "string", "format": "binary" } })
}

fn problem(description: &str) -> Value {
    let schema = json!({ "$ref": "#/components/schemas/Problem" });
    json!({ "description": description, "content": { "application/problem+json": { "schema": schema } } })
}

fn shared_problem() -> Value {
    json!({ "$ref": "#/components/responses/Problem" })
}
