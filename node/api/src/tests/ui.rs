//! Tests of the web UI: the paths that serve it, and its embedded data.

use api_types::Page;
use api_types::library::video::Video;

use super::*;

#[tokio::test]
async fn only_routes_of_the_interface_return_its_page() {
    let node = Node::new().await;
    let html = [("accept", "text/html")];
    for path in ["/", "/upload", "/jobs", "/nodes", "/videos/0190"] {
        let answer = node.get_with(path, &html).await;
        assert_eq!(answer.status, StatusCode::OK, "{path}");
        assert!(
            answer.header("content-type").starts_with("text/html"),
            "{path}"
        );
        assert!(
            answer
                .header("content-security-policy")
                .contains("worker-src 'self' blob:")
        );
        assert_eq!(answer.header("referrer-policy"), "same-origin");
    }
    for path in [
        "/assets/nope.js",
        "/index.php",
        "/../Cargo.toml",
        "/%2e%2e/Cargo.toml",
    ] {
        node.get_with(path, &html)
            .await
            .check_problem(404, "route_not_found");
    }
    node.call(Method::POST, "/", &[], "")
        .await
        .check_problem(404, "route_not_found");
}

#[tokio::test]
async fn missing_pages_of_the_manual_lead_to_its_index() {
    let node = Node::new().await;
    assert_eq!(node.get("/manual/").await.status, StatusCode::OK);
    for path in ["/manual", "/manual/moved.html"] {
        let answer = node.get_with(path, &[("accept", "text/html")]).await;
        assert_eq!(answer.header("location"), "/manual/", "{path}");
    }
    let script = node.get_with("/manual/a.js", &[("accept", "*/*")]).await;
    script.check_problem(404, "route_not_found");
}

#[tokio::test]
async fn a_thin_worker_serves_the_manual_with_security_headers() {
    let mut node = Node::new().await;
    node.router = server::thin_worker::router(node.api.clone());

    let page = node.get("/manual/").await;
    assert_eq!(page.status, StatusCode::OK);
    assert_eq!(page.header("x-frame-options"), "DENY");
    assert!(
        page.header("content-security-policy")
            .contains("default-src")
    );
}

#[tokio::test]
async fn the_page_includes_its_initial_data() {
    let node = Node::new().await;
    node.ready().await;
    let page = node.get("/").await;
    let text = String::from_utf8(page.body.to_vec()).expect("UTF-8");
    assert!(
        text.contains("id=\"first\""),
        "the page has no initial data:\n{text}"
    );
    assert_eq!(page.header("cache-control"), "no-store");
    let data = text.split("id=\"first\">").nth(1).expect("data");
    let data = data.split("</script>").next().expect("an end");
    let data: serde_json::Value = serde_json::from_str(data).expect("JSON");
    let list: Page<Video> = node.get("/api/v1/videos?limit=24").await.json();
    assert_eq!(data["videos"], serde_json::to_value(&list).expect("JSON"));
    assert!(data["at"].is_u64());
    let id = &list.items[0].id;
    let text = node.get(&format!("/videos/{id}")).await;
    let text = String::from_utf8(text.body.to_vec()).expect("UTF-8");
    let preload = "rel=\"modulepreload\" crossorigin href=\"/assets/VideoPage-";
    assert!(text.contains(preload), "{text}");
    let data = text.split("id=\"first\">").nth(1).expect("data");
    let data = data.split("</script>").next().expect("an end");
    let data: serde_json::Value = serde_json::from_str(data).expect("JSON");
    for (name, path) in [
        ("video", format!("/api/v1/videos/{id}")),
        ("jobs", format!("/api/v1/jobs?video={id}&limit=100")),
        ("markers", format!("/api/v1/videos/{id}/markers")),
        ("proxies", format!("/api/v1/videos/{id}/proxies")),
        ("presets", "/api/v1/presets".to_owned()),
    ] {
        let response: serde_json::Value = node.get(&path).await.json();
        assert_eq!(data[name], response, "{name}");
    }
    // Other pages have only the position from which their event stream reports changes.
    let position = format!("id=\"first\">{{\"at\":{}}}<", node.catalog.view_version());
    for path in ["/?q=a", "/jobs"] {
        let page = node.get(path).await;
        let text = String::from_utf8_lossy(&page.body);
        assert!(text.contains(&position), "{path}: {text}");
    }
}
