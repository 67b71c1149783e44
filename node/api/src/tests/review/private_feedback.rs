//! Tests that feedback through a review link reaches no guests of other links.

use api_types::review::review_link::ReviewLink;
use catalog::Command;
use catalog::review::ReviewCommand;
use catalog::review::carry_comments::{CarriedComment, CarryComments};
use catalog::review::comment::WITHDRAWN_TEXT;
use node_storage::blob::fixture::propose;
use protocol::id::CommentId;
use protocol::media::FrameRange;
use serde_json::{Value, json};

use super::guests::Browser;
use crate::tests::*;

async fn post<T: DeserializeOwned>(node: &Node, path: &str, body: Value) -> T {
    let path = format!("/api/v1{path}");
    let answer = node.json(Method::POST, &path, &body.to_string()).await;
    assert!(answer.status.is_success(), "{path}: {:?}", answer.body);
    answer.json()
}

/// The number of replies and drawings in each thread that a guest sees.
async fn threads(guest: &Browser<'_>) -> Vec<(usize, usize)> {
    let review = guest.review().await;
    review.videos[0]
        .comments
        .iter()
        .map(|thread| (thread.replies.len(), thread.strokes.len()))
        .collect()
}

#[tokio::test]
async fn feedback_through_a_stringouts_link_reaches_no_other_guests() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let new = json!({ "name": "Cut", "items": [{ "video": video, "follow_newest": true }] });
    let stringout: Value = post(&node, "/stringouts", new).await;
    let cut = stringout["id"].as_str().unwrap();

    let own: ReviewLink = post(&node, "/shares", json!({ "stringouts": [cut] })).await;
    let second: ReviewLink = post(&node, "/shares", json!({ "stringouts": [cut] })).await;
    let source: ReviewLink = post(
        &node,
        "/shares",
        json!({ "items": [{ "newest_of": video }] }),
    )
    .await;
    let [client, colleague, investor, interviewee] =
        [&own, &own, &second, &source].map(|link| Browser::new(&node, link));

    // The client starts a thread, and adds a reply and a drawing to the team's thread.
    let comments = format!("/videos/{video}/markers");
    let new = json!({ "in_frame": 1, "text": "For all", "shared": true });
    let public: Value = post(&node, &comments, new).await;
    let public = public["id"].as_str().unwrap();
    let new = json!({ "in_frame": 3, "text": "Boring", "name": "Client" });
    let path = format!("/videos/{cut}/notes");
    let private: Value = client.ask(Method::POST, &path, &new).await.json();
    let private = private["id"].as_str().unwrap();
    let reply = json!({ "text": "Cut it", "name": "Client" });
    let drawing = json!({ "shape": "pen", "points": [[1, 1]] });
    for (kind, body) in [("comments", &reply), ("strokes", &drawing)] {
        let path = format!("/notes/{public}/{kind}");
        assert_eq!(client.ask(Method::POST, &path, body).await.status, 201);

        let path = format!("/notes/{private}/{kind}");
        assert_eq!(interviewee.ask(Method::POST, &path, body).await.status, 404);
    }
    let agreed = json!({ "text": "Agreed", "shared": true });
    post::<Value>(&node, &format!("/markers/{private}/comments"), agreed).await;

    let check = async || {
        assert_eq!(threads(&colleague).await, [(1, 1), (1, 0)]);
        assert_eq!(threads(&investor).await, [(0, 0)]);
        assert_eq!(threads(&interviewee).await, [(0, 0)]);
    };
    check().await;

    let (to, _) = fixture::probed(&node.catalog, 2, "v2.mov", b"second").await;
    post::<Value>(
        &node,
        &format!("/videos/{video}/versions"),
        json!({ "video": to }),
    )
    .await;
    let copies = [(public, 1_u64), (private, 3)].map(|(id, start)| CarriedComment {
        from: id.parse().unwrap(),
        comment: CommentId::from_uuid(uuid::Uuid::from_u128(start.into())),
        frames: Some(FrameRange { start, end: 5 }),
        is_sure: true,
    });
    let carry = ReviewCommand::CarryComments(CarryComments {
        from: video,
        to,
        comments: copies.to_vec(),
    });
    propose(&node.catalog, Command::Review(carry)).await;
    check().await;

    let path = format!("/api/v1/shares/{}", own.id);
    assert_eq!(node.call(Method::DELETE, &path, &[], "").await.status, 204);
    assert_eq!(threads(&interviewee).await, [(0, 0)]);

    let team: Value = node.get(&format!("/api/v1{comments}")).await.json();
    assert_eq!(team["items"][1]["text"], "Boring");
}

#[tokio::test]
async fn the_guests_of_a_source_see_no_trace_of_a_stringouts_review() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let new = json!({ "name": "Cut", "items": [{ "video": video }] });
    let stringout: Value = post(&node, "/stringouts", new).await;
    let cut = stringout["id"].as_str().unwrap();
    let own: ReviewLink = post(&node, "/shares", json!({ "stringouts": [cut] })).await;
    let source: ReviewLink = post(&node, "/shares", json!({ "items": [{ "video": video }] })).await;
    let [client, interviewee] = [&own, &source].map(|link| Browser::new(&node, link));

    let new = json!({ "in_frame": 1, "text": "For all", "shared": true });
    let thread: Value = post(&node, &format!("/videos/{video}/markers"), new).await;
    let id = thread["id"].as_str().unwrap();
    let comment = json!({ "in_frame": 1, "text": "Here", "name": "Guest" });
    // The event stream reports only changes of this response.
    let before: Value = interviewee.get("/review").await.json();

    let timeline = client.review().await.videos.remove(0).timeline.unwrap();
    let reply = json!({ "text": "Cut it", "name": "Guest" });
    let approval =
        json!({ "decision": "approved", "name": "Guest", "revision": timeline.revision });
    let position = json!({ "video": cut, "frame": 1, "is_playing": false, "name": "Guest" });
    for (method, path, body) in [
        (Method::POST, format!("/videos/{cut}/notes"), comment),
        (Method::POST, format!("/notes/{id}/comments"), reply),
        (Method::PUT, format!("/videos/{cut}/verdict"), approval),
        (Method::PUT, "/leading".to_owned(), position),
    ] {
        let answer = client.ask(method, &path, &body).await;
        assert!(answer.status.is_success(), "{path}: {:?}", answer.body);
    }
    assert_eq!(interviewee.get("/review").await.json::<Value>(), before);

    // The reply keeps a deleted comment's placeholder, but only on the client's link.
    let path = format!("/api/v1/markers/{id}");
    let placeholder = json!({ "text": WITHDRAWN_TEXT }).to_string();
    node.json(Method::PATCH, &path, &placeholder).await;
    assert_eq!(threads(&interviewee).await.len(), 0);
    assert!(threads(&client).await.contains(&(1, 0)));
}

#[tokio::test]
async fn a_guests_feedback_stays_with_their_link_until_the_team_shares_it() {
    for node in [Node::at_previous_level().await, Node::new().await] {
        let (video, _) = node.ready().await;
        let new = json!({ "items": [{ "video": video }] });
        let own: ReviewLink = post(&node, "/shares", new.clone()).await;
        let other: ReviewLink = post(&node, "/shares", new).await;
        let [client, colleague, rival] = [&own, &own, &other].map(|it| Browser::new(&node, it));

        let comment = json!({ "in_frame": 1, "text": "Here", "name": "Client" });
        let path = format!("/videos/{video}/notes");
        let thread: Value = client.ask(Method::POST, &path, &comment).await.json();
        let approval = json!({ "decision": "approved", "name": "Client" });
        let path = format!("/videos/{video}/verdict");
        client.ask(Method::PUT, &path, &approval).await;
        for (guest, count) in [(&colleague, 1), (&rival, 0)] {
            let seen = guest.review().await.videos.remove(0);
            assert_eq!((seen.comments.len(), seen.approvals.len()), (count, count));
        }

        let path = format!("/api/v1/markers/{}", thread["id"].as_str().unwrap());
        node.json(Method::PATCH, &path, r#"{"all_links":true}"#)
            .await;
        let can_share = node.catalog.level().keeps_feedback_on_link();
        assert_eq!(threads(&rival).await.len(), usize::from(can_share));
    }
}
