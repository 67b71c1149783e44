//! Tests of string-outs and restricted subclips, for users and for guests.

use protocol::http::editing::stringout::Stringout;
use protocol::http::review::review_link::ReviewNote;
use serde_json::{Value, json};

use super::guests::Browser;
use crate::tests::*;

async fn post(node: &Node, path: &str, body: Value) -> Answer {
    let path = format!("/api/v1{path}");
    node.by("editor", "POST", &path, &body.to_string()).await
}

#[tokio::test]
async fn a_large_request_adds_all_items_in_order_or_none() {
    let (node, video) = Node::studio().await;
    let item = |number| json!({ "video": video, "out_frame": 2, "name": format!("{number:0100}") });
    let mut items: Vec<_> = (0..2000).map(item).collect();
    let new = |items: &[Value]| json!({ "name": "All", "items": items });
    let created: Stringout = post(&node, "/stringouts", new(&items)).await.json();
    let names = created.items.into_iter().map(|it| it.source.unwrap().name);
    assert!(names.map(|name| name.parse::<i32>().unwrap()).eq(0..2000));
    let path = format!("/stringouts/{}/items", created.id);
    let one_more = post(&node, &path, json!({ "items": [item(0)] })).await;
    one_more.check_problem(422, "limit_exceeded");

    items[1999]["name"] = json!("two\nlines");
    assert!(
        post(&node, "/stringouts", new(&items))
            .await
            .status
            .is_client_error()
    );
    assert_eq!(node.catalog.read(|all| all.stringouts().count()), 1);
    let path = format!("/api/v1/stringouts/{}", created.id);
    let hidden = node.by("outsider", "GET", &path, "").await;
    hidden.check_problem(404, "stringout_not_found");
}

#[tokio::test]
async fn a_guests_comment_lands_on_the_source_frame() {
    let (node, video) = Node::studio().await;
    let item = |start: u64| json!({ "video": video, "in_frame": start, "out_frame": start + 10 });
    let new = json!({ "name": "Selects", "items": [item(30), item(10)] });
    let id = post(&node, "/stringouts", new).await.json::<Stringout>().id;
    let whole = node.share(json!({ "items": [{ "video": video }] })).await;
    let outside = json!({ "in_frame": 25, "text": "Not included", "name": "Guest" });
    let (other, path) = (
        Browser::new(&node, &whole),
        format!("/videos/{video}/notes"),
    );
    let outside: ReviewNote = other.ask(Method::POST, &path, &outside).await.json();

    let guest = Browser::new(&node, &node.share(json!({ "stringouts": [id] })).await);
    let timeline = guest.review().await.videos.remove(0).timeline.unwrap();
    let new =
        json!({ "in_frame": 13, "text": "Here", "name": "Guest", "revision": timeline.revision });
    let path = format!("/videos/{id}/notes");
    let comment: ReviewNote = guest.ask(Method::POST, &path, &new).await.json();
    let stored = node
        .catalog
        .read(|all| all.marker(comment.id).cloned())
        .unwrap();
    assert_eq!(
        (comment.in_frame, stored.video, stored.frames.start),
        (13, video, 13)
    );

    post(
        &node,
        &format!("/stringouts/{id}/items/move"),
        json!({ "items": [1] }),
    )
    .await;
    let comments = guest.review().await.videos.remove(0).notes;
    let frames: Vec<_> = comments.iter().map(|it| it.in_frame).collect();
    assert_eq!(frames, [3]);
    let inbox: Value = node.by("editor", "GET", "/api/v1/inbox", "").await.json();
    let places = inbox["items"].as_array().unwrap().iter();
    let places = places.filter_map(|item| item["stringout"]["frame"].as_u64());
    assert!(places.eq([3]), "{inbox}");
    let stale = guest.ask(Method::POST, &path, &new).await;
    stale.check_problem(409, "timeline_changed");
    let reply = json!({ "text": "Hello", "name": "Guest" });
    for (comment, status) in [(comment.id, 201), (outside.id, 404)] {
        let path = format!("/notes/{comment}/comments");
        assert_eq!(guest.ask(Method::POST, &path, &reply).await.status, status);
    }
}

#[tokio::test]
async fn a_restricted_subclip_gives_no_access_to_its_video() {
    let (node, video) = Node::studio().await;
    let range = json!({ "in_frame": 10, "out_frame": 20, "name": "Select" });
    let subclip: Value = post(&node, &format!("/videos/{video}/clips"), range)
        .await
        .json();
    let id = subclip["id"].as_str().unwrap();
    let link = json!({
        "items": [{ "clip": id }], "restrict_subclips": true,
        "download": ["original", "subclip"], "download_mp4": true,
    });
    let guest = Browser::new(&node, &node.share(link).await);
    let contents = guest.get("/review").await.json::<Value>().to_string();
    assert!(contents.contains("Select") && !contents.contains(&video.to_string()));
    for path in [
        format!("/videos/{video}/thumbnail"),
        format!("/files/original/{video}"),
        format!("/files/mp4/{video}"),
        format!("/files/subclip/{id}"),
    ] {
        assert_eq!(guest.get(&path).await.status, 404, "{path}");
    }
    let approval = json!({ "decision": "approved", "name": "Guest" });
    guest
        .ask(Method::PUT, &format!("/videos/{id}/verdict"), &approval)
        .await;
    assert_eq!(node.catalog.read(|all| all.verdicts(video).len()), 1);
}

#[tokio::test]
async fn a_restriction_is_refused_instead_of_dropped_during_an_upgrade() {
    let node = Node::at_second_level().await;
    let (video, _) = node.ready().await;
    let link = json!({ "items": [{ "video": video }], "restrict_subclips": true });
    let answer = node
        .json(Method::POST, "/api/v1/shares", &link.to_string())
        .await;
    assert_eq!(answer.status, StatusCode::CONFLICT);
}
