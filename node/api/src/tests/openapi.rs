//! Tests of the API description.

use super::*;
use crate::route::Idempotency;
use crate::routes;

#[tokio::test]
async fn the_api_description_and_its_page_are_served() {
    let node = Node::new().await;
    let answer = node.get("/api/v1/openapi.json").await;
    let description: serde_json::Value = answer.json();
    for path in [
        "/api/v1/videos",
        "/api/v1/videos/{id}/original",
        "/api/v1/jobs/{id}/retry",
        "/api/v1/events",
    ] {
        assert!(description["paths"][path].is_object(), "{path}");
    }
    for path in ["/docs", "/api/v1/docs"] {
        let page = node.get(path).await;
        assert!(page.header("content-type").starts_with("text/html"));
        assert!(
            !String::from_utf8_lossy(&page.body).contains("<script>"),
            "the policy forbids inline scripts"
        );
    }
}

fn description() -> serde_json::Value {
    serde_json::from_str(&crate::openapi::json()).unwrap()
}

#[test]
fn the_description_has_authentication_uploads_keys_and_errors() {
    let description = description();
    let components = &description["components"];
    assert_eq!(components["securitySchemes"]["token"]["scheme"], "bearer");
    assert!(description["paths"]["/api/v1/uploads/{upload}"]["patch"].is_object());
    assert!(!description.to_string().contains(r#""items":false"#));
    for route in routes::all()
        .iter()
        .filter(|route| route.operation.is_some())
    {
        let name = format!("{} {}", route.method, route.path);
        let operation = &description["paths"][&route.path][route.method.as_str().to_lowercase()];
        let is_public = operation["security"] == serde_json::json!([]);
        assert_eq!(is_public, route.permission.is_public(), "{name}");
        let has_key = operation["parameters"]
            .to_string()
            .contains("IdempotencyKey");
        assert_eq!(has_key, route.idempotency == Idempotency::Keyed, "{name}");
        let responses = operation["responses"].as_object().unwrap();
        assert!(responses.contains_key("401"), "{name}");
        for (_, error) in responses
            .iter()
            .filter(|(status, _)| status.as_str() >= "400")
        {
            let shared = error["$ref"]
                .as_str()
                .and_then(|path| description.pointer(&path[1..]));
            let kinds = shared.unwrap_or(error)["content"].as_object().unwrap();
            assert!(kinds.keys().eq(["application/problem+json"]), "{name}");
        }
    }
}

#[test]
fn generated_clients_get_enums_lists_and_a_binary_zip() {
    let paths = &description()["paths"];
    let export = &paths["/api/v1/export"]["get"]["parameters"];
    assert_eq!(export[0]["schema"]["anyOf"][0]["type"], "array");
    let format = &export[1]["schema"]["anyOf"][0]["$ref"];
    assert_eq!(format, "#/components/schemas/ExportFormat");
    let zip = &paths["/api/v1/archive.zip"]["post"]["responses"]["200"]["content"];
    let kinds = zip.as_object().unwrap().keys();
    assert!(kinds.eq(["application/octet-stream", "application/zip"]));
}

#[test]
fn operation_ids_are_unique() {
    let description = description();
    let paths = description["paths"].as_object().unwrap();
    let operations = paths
        .values()
        .flat_map(|item| item.as_object().unwrap().values());
    let mut seen = std::collections::BTreeSet::new();
    for operation in operations {
        let name = operation["operationId"].as_str().unwrap();
        assert!(seen.insert(name), "{name} twice");
    }
}

/// Checks that `web/openapi.json` is what the node serves.
///
/// `REELMESH_BLESS=1` updates it; `npm run types` in `web` then generates the TypeScript types.
#[test]
fn the_pages_description_of_the_api_is_fresh() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../web/openapi.json");
    let now = crate::openapi::json() + "\n";
    if std::env::var_os("REELMESH_BLESS").is_some() {
        std::fs::write(path, &now).unwrap();
    }
    let known = std::fs::read_to_string(path).unwrap_or_default();
    assert!(
        known == now,
        "web/openapi.json is stale: run REELMESH_BLESS=1 make test ONLY=node-api, then npm run types in web"
    );
}
