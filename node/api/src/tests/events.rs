//! Tests of the event stream.

use catalog::Command;
use futures::StreamExt;
use node_storage::blob::fixture::propose;
use testkit::commands;

use super::*;
use crate::events;

#[tokio::test]
async fn events_report_changes() {
    let node = Node::new().await;
    let shutdown = CancellationToken::new();
    let request = |again: bool| {
        let request = Request::get("/api/v1/events").header(header::HOST, "localhost");
        let request = if again {
            request.header("last-event-id", "7")
        } else {
            request
        };
        request.body(Body::empty()).unwrap()
    };
    let response = node.router.clone().oneshot(request(true)).await.unwrap();
    assert_eq!(
        response.headers()[header::CONTENT_TYPE],
        "text/event-stream"
    );
    let mut stream = response.into_body().into_data_stream();
    let mut next =
        async || String::from_utf8(stream.next().await.unwrap().unwrap().to_vec()).unwrap();
    let hello = next().await;
    assert!(hello.contains("retry: 2000"), "{hello}");
    assert!(hello.contains("id: 0"), "{hello}");
    let reset = next().await;
    assert!(reset.contains("event: reset\ndata: {}"), "{reset}");
    let writer = tokio::spawn(events::run(node.api.clone(), shutdown.clone()));
    let (id, _) = fixture::open(&node.catalog, 1, "a.mov", 200).await;
    // The node's own report may arrive first, and repeatedly.
    let event = loop {
        let text = next().await;
        if !text.contains("event: node\n") {
            break text;
        }
    };
    assert!(
        event.contains("event: video\n") && event.contains(&format!("\"id\":\"{id}\"")),
        "{event}"
    );
    propose(&node.catalog, Command::DeleteVideo { video: id }).await;
    let event = loop {
        let text = next().await;
        if text.contains("event: video_deleted\n") {
            break text;
        }
    };
    assert!(
        event.contains(&format!("data: {{\"id\":\"{id}\"}}")),
        "{event}"
    );
    shutdown.cancel();
    writer.await.unwrap();
    while let Some(rest) = stream.next().await {
        rest.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn a_stream_gets_the_topics_that_it_asks_for() {
    let names = async |query: &str| {
        let node = Node::new().await;
        let other = catalog::cluster::node::Node {
            id: protocol::id::NodeId(2),
            name: "other".to_owned(),
            ..node
                .catalog
                .read(|catalog| catalog.members().next().unwrap().clone())
        };
        let announce = commands::announce(other);
        propose(&node.catalog, announce).await;
        let request = Request::get(format!("/api/v1/events{query}"));
        let request = request.header(header::HOST, "localhost");
        let response = node
            .router
            .clone()
            .oneshot(request.body(Body::empty()).unwrap());
        let body = response.await.unwrap().into_body();
        let shutdown = CancellationToken::new();
        tokio::spawn(events::run(node.api.clone(), shutdown.clone()));
        fixture::probed(&node.catalog, 1, "a.mov", ORIGINAL).await;
        let stop = async {
            tokio::time::sleep(Duration::from_secs(3)).await;
            shutdown.cancel();
        };
        let (bytes, ()) = tokio::join!(body.collect(), stop);
        let text = String::from_utf8(bytes.unwrap().to_bytes().to_vec()).unwrap();
        let signs = ["event: video", "event: job", "event: node", "\"other\""];
        signs.map(|sign| text.contains(sign))
    };
    assert_eq!(names("").await, [true, true, true, true]);
    assert_eq!(names("?about=library").await, [true, false, true, false]);
    assert_eq!(names("?about=jobs,later").await, [false, true, true, false]);
    assert_eq!(names("?about=nodes").await, [false, false, true, true]);
}
