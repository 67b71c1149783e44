//! Tests of batches of small files.

use std::time::Duration;

use catalog::Command;
use catalog::access::users::{ChangeProject, UserCommand};
use catalog::cluster::membership::{ClusterCommand, DrainNode};
use node_storage::blob::fixture::{announce, propose};
use protocol::api_token::Secret;
use protocol::id::{CardId, VideoId};
use protocol::upload::batch::{FILES_MAX, File, Outcome, Sender};
use protocol::upload::card::CardLocation;
use testkit::samples;

use super::users::project;
use super::*;

fn file(path: &str, content: &str) -> (File, Vec<u8>) {
    let listed = File {
        location: CardLocation {
            files: Some(3),
            ..samples::location(CardId::of_key("A001"), path)
        },
        size_bytes: u32::try_from(content.len()).unwrap(),
        hash: BlobHash::of(content.as_bytes()),
        intake: None,
    };
    (listed, content.into())
}

async fn try_send(
    node: &Node,
    secret: Option<Secret>,
    files: Vec<(File, Vec<u8>)>,
) -> Result<Vec<Outcome>, upload_client::Error> {
    let project = None;
    upload_client::batch::send(&node.connect().await, Sender { secret, project }, files).await
}

/// Returns one word for each file's outcome.
async fn send(node: &Node, secret: Option<Secret>, files: &[(&str, &str)]) -> String {
    let files = files.iter().map(|(path, content)| file(path, content));
    let outcomes = try_send(node, secret, files.collect()).await.unwrap();
    let words = outcomes.iter().map(|outcome| match outcome {
        Outcome::Declined => "declined",
        Outcome::Stored { upload: None, .. } => "kept",
        Outcome::Stored { .. } => "stored",
    });
    words.collect::<Vec<_>>().join(" ")
}

/// The path, the stored content and the video of each file on a card.
fn stored(world: &World, node: &Node) -> Vec<(String, String, VideoId)> {
    world.catalogue.read(|all| {
        assert_eq!(all.uploads().count(), 0);
        let files = all.cards().flat_map(|card| all.files_of_card(card.id));
        let read = |blob| std::fs::read_to_string(node.blobs.path(&blob)).unwrap();
        files
            .map(|(path, file)| (path.to_owned(), read(file.blob.unwrap()), file.id))
            .collect()
    })
}

#[tokio::test]
async fn a_batch_stores_new_files_and_never_replaces_one() {
    let world = World::new();
    let node = world.start();
    let card = [("A/X.XML", "x"), ("B/X.XML", "x"), ("Y.BIN", "why")];
    assert_eq!(send(&node, None, &card).await, "stored stored stored");
    let before = stored(&world, &node);
    let contents = before.iter().map(|(path, text, _)| (&**path, &**text));
    assert_eq!(contents.collect::<Vec<_>>(), card);
    world.catalogue.read(|all| {
        let video = all.video(before[0].2).unwrap();
        assert_eq!((&*video.filename, video.status), ("X.XML", Status::Kept));
        assert_eq!(all.cards().next().unwrap().files, Some(3));
    });

    let again = [
        ("A/X.XML", "x"),
        ("B/X.XML", "changed"),
        ("C/Y.BIN", "why"),
        ("../Z.BIN", "z"),
        ("A/X.XML", "listed twice"),
    ];
    let outcomes = send(&node, None, &again).await;
    assert_eq!(outcomes, "kept declined declined declined declined");
    assert_eq!(stored(&world, &node), before);

    node.blobs.report_damage(&BlobHash::of(b"why"));
    assert_eq!(send(&node, None, &card).await, "kept kept declined");
    node.stop().await;
}

#[tokio::test]
async fn the_files_of_a_batch_are_pinned_until_they_are_recorded() {
    let world = World::new();
    let node = world.start();
    let hash = BlobHash::of(b"a");
    let delay_recording = node.handle.inner().opening.lock().await;

    let check = async {
        while !node.blobs.stores(&hash) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        assert!(node.blobs.is_in_use(&hash));
        drop(delay_recording);
    };
    let (outcome, ()) = tokio::join!(send(&node, None, &[("A.XML", "a")]), check);

    assert_eq!(outcome, "stored");
    assert!(!node.blobs.is_in_use(&hash));
    node.stop().await;
}

#[tokio::test]
async fn a_damaged_or_oversized_batch_stores_nothing() {
    let world = World::new();
    let node = world.start();
    let damaged = (file("B.XML", "sent").0, b"rcvd".to_vec());
    let numbered = (0..=FILES_MAX).map(|number| file(&format!("{number}.XML"), "n"));
    let mut other_card = file("B.XML", "b");
    other_card.0.location.card = CardId::of_key("B001");
    for (files, code) in [
        (vec![file("A.XML", "a"), damaged], ErrorCode::FileMismatch),
        (numbered.collect(), ErrorCode::InvalidRequest),
        (vec![file("EMPTY.XML", "")], ErrorCode::InvalidRequest),
        (
            vec![file("A.XML", "a"), other_card],
            ErrorCode::InvalidRequest,
        ),
    ] {
        let result = try_send(&node, None, files).await;
        assert!(
            matches!(&result, Err(upload_client::Error::Refused(it)) if it.code == code),
            "{result:?}"
        );
    }
    assert_eq!(stored(&world, &node), []);
    assert_eq!(node.blobs.list().unwrap(), []);
    node.stop().await;
}

#[tokio::test]
async fn a_batch_obeys_accounts_and_quotas_and_reveals_no_other_project() {
    let world = World::new();
    let node = world.start();
    world.editor(1).await;
    let (ana, ben) = (Some(world.editor(2).await), Some(world.editor(3).await));
    let card = [("A.XML", "secret"), ("B.XML", "plans")];
    for secret in [None, Some(Secret::from_bytes([99; 32]))] {
        let refused = try_send(&node, secret, vec![file("A.XML", "a")]).await;
        assert!(refused.is_err());
    }
    assert_eq!(send(&node, ana, &card).await, "stored stored");
    assert_eq!(send(&node, ben, &card).await, "stored stored");
    let files = stored(&world, &node);
    world.catalogue.read(|all| {
        assert!(files.iter().all(|(.., video)| all.owner(*video).is_some()));
        let bytes = [project(2), project(3)].map(|id| all.bytes_in_project(id));
        assert_eq!(bytes, [11, 11]);
    });

    let quota = ChangeProject {
        project: project(2),
        quota_bytes: Some(15),
        ..ChangeProject::default()
    };
    world.users(UserCommand::ChangeProject(quota)).await;
    let more = [("C.XML", "one"), ("D.XML", "two")];
    assert_eq!(send(&node, ana, &more).await, "declined declined");
    assert_eq!(stored(&world, &node), files);
    node.stop().await;
}

#[tokio::test]
async fn a_draining_node_declines_batches() {
    let world = World::new();
    let node = world.start();
    propose(&world.catalogue, announce(NodeId(1), "127.0.0.1:1")).await;
    let drain = ClusterCommand::DrainNode(DrainNode {
        node: NodeId(1),
        draining: true,
    });
    propose(&world.catalogue, Command::Cluster(drain)).await;
    assert_eq!(send(&node, None, &[("A.XML", "a")]).await, "declined");
    node.stop().await;
}
