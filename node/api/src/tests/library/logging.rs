//! Tests of ratings, descriptions, search matches, the list of subclips and posters in the trash.

use serde_json::{Value, json};

use crate::tests::*;

impl Node {
    /// Sends a request below `/api/v1` that must succeed. Returns its body, or `null`.
    pub(crate) async fn succeed(&self, role: &str, method: &str, path: &str, body: Value) -> Value {
        let path = format!("/api/v1{path}");
        let answer = self.by(role, method, &path, &body.to_string()).await;
        assert!(answer.status.is_success(), "{path}: {:?}", answer.body);
        serde_json::from_slice(&answer.body).unwrap_or_default()
    }

    /// The value at `pointer` in each item of a list, fetched two at a time.
    pub(crate) async fn column(&self, role: &str, path: &str, pointer: &str) -> Vec<Value> {
        let (mut values, mut cursor) = (Vec::new(), String::new());
        loop {
            let path = format!("{path}&limit=2{cursor}");
            let page = self.succeed(role, "GET", &path, json!({})).await;
            let items = page["items"].as_array().unwrap().iter();
            values.extend(items.map(|item| item.pointer(pointer).cloned().unwrap_or_default()));
            let Some(next) = page["next_cursor"].as_str() else {
                assert_eq!(page["total"], values.len(), "{path}");
                return values;
            };
            cursor = format!("&cursor={next}");
        }
    }
}

#[tokio::test]
async fn editors_rate_and_describe_videos() {
    let (node, video) = Node::studio().await;
    let rate = |rating: u8| json!({"videos": [video], "rating": rating});
    node.succeed("editor", "POST", "/ratings", rate(4)).await;
    node.succeed("outsider", "POST", "/ratings", rate(1)).await;
    let refused = node
        .by("reviewer", "POST", "/api/v1/ratings", &rate(1).to_string())
        .await;
    refused.check_problem(403, "forbidden");

    let path = format!("/videos/{video}");
    let text = json!({"description": " Café\r\nat\tnight "});
    let described = node.succeed("editor", "PATCH", &path, text).await;
    assert_eq!(described["description"], "Café\nat night");
    for bad in [
        json!({"rating": 6}),
        json!({"rating": 1, "description": "é".repeat(2001)}),
    ] {
        let refused = node
            .by(
                "editor",
                "PATCH",
                &format!("/api/v1{path}"),
                &bad.to_string(),
            )
            .await;
        refused.check_problem(422, "limit_exceeded");
    }
    let actions: Vec<_> = node.catalog.read(|catalog| {
        let entries = catalog.audit_entries_before(None);
        entries.map(|entry| entry.action.clone()).collect()
    });
    assert_eq!(actions[..2], ["video.describe", "video.rate"]);

    node.succeed("editor", "DELETE", &path, json!({})).await;
    node.succeed("editor", "POST", &format!("{path}/restore"), json!({}))
        .await;
    for (query, count) in [
        ("rating=3", 1),
        ("rating=4", 1),
        ("rating=5", 0),
        ("rating=0", 0),
        ("q=cafe", 1),
    ] {
        let found = node
            .column("viewer", &format!("/videos?{query}"), "/id")
            .await;
        assert_eq!(found.len(), count, "{query}");
    }
    node.succeed(
        "editor",
        "PATCH",
        &path,
        json!({"rating": 0, "description": ""}),
    )
    .await;
    assert_eq!(
        node.column("viewer", "/videos?rating=0", "/rating").await,
        [0]
    );
    assert!(
        node.column("viewer", "/videos?q=cafe", "/id")
            .await
            .is_empty()
    );
}

#[tokio::test]
async fn subclips_are_listed_and_searches_return_the_best_match() {
    let (node, video) = Node::studio().await;
    for (name, start) in [("Red door", 3), ("apple", 5), ("Zoë", 1)] {
        let subclip = json!({"name": name, "in_frame": start, "out_frame": 9});
        node.succeed("editor", "POST", &format!("/videos/{video}/clips"), subclip)
            .await;
    }
    let names = async |role: &str, query: &str| {
        node.column(role, &format!("/clips?{query}"), "/clip/name")
            .await
    };
    assert_eq!(
        names("viewer", "sort=name").await,
        ["apple", "Red door", "Zoë"]
    );
    assert_eq!(
        names("viewer", "sort=source").await,
        ["Zoë", "Red door", "apple"]
    );
    assert_eq!(names("viewer", "q=reel+zoe").await, ["Zoë"]);
    assert!(names("outsider", "").await.is_empty());

    let comment = json!({"in_frame": 7, "text": "The door slams"});
    node.succeed(
        "editor",
        "POST",
        &format!("/videos/{video}/markers"),
        comment,
    )
    .await;
    for (query, kind, frame) in [("door", "subclip", 3), ("door+slams", "comment", 7)] {
        let best = node
            .column("viewer", &format!("/videos?q={query}"), "/matches/0")
            .await;
        assert_eq!(best[0]["kind"], kind);
        assert_eq!(best[0]["frame"], frame);
    }
    node.succeed("editor", "DELETE", &format!("/videos/{video}"), json!({}))
        .await;
    assert!(names("editor", "").await.is_empty());
}

#[tokio::test]
async fn a_poster_in_the_trash_needs_the_permission_to_restore() {
    let (node, video) = Node::studio().await;
    node.succeed("editor", "DELETE", &format!("/videos/{video}"), json!({}))
        .await;
    let urls = node.column("editor", "/trash?", "/thumbnail_url").await;
    for (role, status) in [("editor", 200), ("viewer", 403), ("outsider", 404)] {
        let answer = node.by(role, "GET", urls[0].as_str().unwrap(), "").await;
        assert_eq!(answer.status.as_u16(), status, "{role}");
    }
}
