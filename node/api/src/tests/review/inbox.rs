//! Tests of the inbox.

use serde_json::{Value, json};

use crate::tests::*;

#[tokio::test]
async fn each_user_has_the_comments_of_others_and_a_read_state() {
    let (node, video) = Node::studio().await;
    let path = format!("/videos/{video}");
    let comment = async |role: &str, text: &str| {
        let body = json!({"in_frame": 2, "text": text});
        node.succeed(role, "POST", &format!("{path}/markers"), body)
            .await
    };
    let texts = async |role: &str, query: &str| {
        node.column(role, &format!("/inbox?{query}"), "/text").await
    };
    let mark = async |body: Value| node.succeed("editor", "PATCH", "/inbox", body).await;
    let own = comment("editor", "mine").await;
    comment("reviewer", "").await;
    let mention = comment("reviewer", "@Editor dark").await;
    let thread = format!("/markers/{}/comments", own["id"].as_str().unwrap());
    node.succeed("manager", "POST", &thread, json!({"text": "@editorial"}))
        .await;

    assert_eq!(
        texts("editor", "unread=true").await,
        ["@editorial", "@Editor dark"]
    );
    assert_eq!(texts("editor", "mentions=true").await, ["@Editor dark"]);
    assert!(texts("outsider", "").await.is_empty());
    mark(json!({"read": [mention["id"]]})).await;
    assert_eq!(texts("editor", "unread=true").await, ["@editorial"]);
    mark(json!({"read_until": "2999-01-01T00:00:00Z", "unread": [mention["id"]]})).await;
    assert_eq!(texts("viewer", "unread=true").await.len(), 3);

    node.succeed("editor", "DELETE", &path, json!({})).await;
    assert!(texts("editor", "").await.is_empty());
    node.succeed("editor", "POST", &format!("{path}/restore"), json!({}))
        .await;
    assert_eq!(texts("editor", "unread=true").await, ["@Editor dark"]);
    let catalog = node.catalog.read(Catalog::clone);
    assert!(Catalog::from_records(catalog.records()) == catalog);
}

#[tokio::test]
async fn without_users_each_name_has_an_inbox() {
    const CLIENT: &str = "stranger";
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let body = json!({"in_frame": 2, "text": "Ask @sam", "author": "Ana"});
    let comment = node
        .succeed(CLIENT, "POST", &format!("/videos/{video}/markers"), body)
        .await;
    // The fixture's clock stands at zero, which counts as read. New names inherit this state.
    let unread = json!({"unread": [comment["id"]]});
    node.succeed(CLIENT, "PATCH", "/inbox", unread).await;
    let read = json!({"read": [comment["id"]], "author": "Sam"});
    node.succeed(CLIENT, "PATCH", "/inbox", read).await;
    let states = async |query: &str| {
        node.column(CLIENT, &format!("/inbox?{query}"), "/read")
            .await
    };
    assert!(states("author=Ana").await.is_empty());
    assert_eq!(states("author=Sam&mentions=true").await, [true]);
    assert_eq!(states("author=Kim").await, [false]);
}
