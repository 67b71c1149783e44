//! Tests that responses don't leak information about videos in other projects.

use super::*;

/// All GET paths without parameters, which any account can request.
fn lists() -> impl Iterator<Item = String> {
    let routes = routes::all().into_iter();
    let routes =
        routes.filter(|route| route.method == Method::GET && !route.permission.is_public());
    let routes = routes.map(|route| route.path);
    // Event streams never end, so they have their own test.
    let routes = routes.filter(|path| !path.contains('{') && !path.ends_with("/events"));
    routes.chain(["/", "/metrics", "/healthz", "/readyz"].map(str::to_owned))
}

#[tokio::test]
async fn no_answer_names_a_video_of_another_project() {
    let (node, video) = Node::studio().await;
    let label = format!(r#"{{"videos":["{video}"],"add_tags":["Hidden tag"]}}"#);
    node.by("editor", "POST", "/api/v1/labels", &label).await;
    let bin = format!(r#"{{"name":"Hidden bin","project":"{}"}}"#, test_project());
    node.by("editor", "POST", "/api/v1/bins", &bin).await;
    let words = ["Reel é", "Hidden", "\"Film\"", &video.to_string()].map(str::to_owned);
    let mut seen_by_members = 0;
    for path in lists() {
        for role in ["outsider", "stranger", "viewer"] {
            let answer = node.by(role, "GET", &path, "").await;
            let text = String::from_utf8_lossy(&answer.body);
            let leaked: Vec<_> = words.iter().filter(|word| text.contains(*word)).collect();
            if role == "viewer" {
                seen_by_members += leaked.len();
            } else {
                assert!(leaked.is_empty(), "{role}: {path} names {leaked:?}");
            }
        }
    }
    assert!(seen_by_members > 8, "the words are in what members get");
}

#[tokio::test]
async fn range_and_head_requests_need_the_download_permission() {
    let (node, video) = Node::studio().await;
    let path = format!("/api/v1/videos/{video}/original");
    for (role, expected) in [
        ("stranger", StatusCode::UNAUTHORIZED),
        ("outsider", StatusCode::NOT_FOUND),
        ("viewer", StatusCode::FORBIDDEN),
        ("reviewer", StatusCode::FORBIDDEN),
    ] {
        let token = (role != "stranger").then(|| format!("Bearer {}", secret(role)));
        for method in [Method::GET, Method::HEAD] {
            let mut headers = vec![("range", "bytes=0-1")];
            headers.extend(token.as_deref().map(|token| ("authorization", token)));
            let answer = node.call(method.clone(), &path, &headers, "").await;
            assert_eq!(answer.status, expected, "{role}: {method}");
        }
    }
}
