//! Tests of camera cards, which are uploaded as whole folders.

use std::os::unix::fs::PermissionsExt as _;

use catalog::Command;
use catalog::cluster::membership::ClusterCommand;
use catalog::library::trash::TrashCommand;
use catalog::placement::MarkDamaged;
use catalog::upload::manifest::ManifestEntry;
use node_base::card_manifest::id_of_key;
use node_base::card_manifest::{CardManifest, ManifestFile};
use node_storage::blob::fixture::{announce, propose};
use protocol::id::{CardId, ProjectId, VideoId};
use protocol::upload::card::CardLocation;
use testkit::samples;

use super::*;
use crate::upload::card_identity::CardHistory;
use crate::upload::offline::add_to_manifest;

fn location(path: &str) -> CardLocation {
    samples::location(CardId::of_key("A001"), path)
}

/// Regression: cameras write the same small file into several folders, and the uploads of two such
/// files kept superseding each other.
#[tokio::test]
async fn equal_files_of_a_card_have_separate_uploads() {
    let world = World::new();
    let node = world.start();
    let (path, _) = world.file("INDEX.XML", 9);
    let connection = node.connect().await;
    let send = |at: &str| {
        let source = Source::open_of_card(&path, Some(location(at))).unwrap();
        let (connection, source) = (connection.clone(), Arc::new(source.unwrap()));
        async move {
            upload_client::upload(
                &connection,
                &source,
                upload_client::Begin::default(),
                |_| {},
            )
            .await
        }
    };
    let (one, other) = tokio::join!(send("A/INDEX.XML"), send("B/INDEX.XML"));
    assert_eq!(world.status(&one.unwrap()).unwrap().0, Status::Kept);
    assert_eq!(world.status(&other.unwrap()).unwrap().0, Status::Kept);
    assert!(file_empty(&connection, location("LAST.TXT")).await);
    assert!(!file_empty(&connection, location("../LAST.TXT")).await);

    // A file that the cluster already has is not sent, but is still registered on its card.
    let source = Source::open_of_card(&path, Some(location("C/INDEX.XML"))).unwrap();
    let source = Arc::new(source.unwrap());
    let known = upload_client::known(&connection, &source, |_| ())
        .await
        .unwrap();
    assert!(!known.expect("the cluster has the file").was_sent);
    world.catalogue.read(|catalogue| {
        let card = catalogue.cards().next().unwrap();
        assert_eq!(card.empty.len(), 1);
        let files = catalogue.files_of_card(card.id);
        let files: Vec<_> = files.map(|(path, _)| path).collect();
        assert_eq!(files, ["A/INDEX.XML", "B/INDEX.XML", "C/INDEX.XML"]);
        assert_eq!(
            catalogue.jobs().count(),
            0,
            "sidecars and empty files create no jobs"
        );
    });
    node.stop().await;
}

/// Uploads a folder as the card `A001`, and returns the requested card id. `is_released` simulates
/// an older, released client, which chooses its own key instead of asking the node.
async fn upload_card(node: &Node, files: &[(&str, &str)], is_released: bool) -> CardId {
    let dir = tempfile::tempdir().unwrap();
    let sampled = files.iter().map(|(path, content)| {
        std::fs::write(dir.path().join(path), content).unwrap();
        ManifestFile::read(dir.path(), path, content.len() as u64).unwrap()
    });
    let manifest = CardManifest {
        name: "A001".to_owned(),
        project: None,
        files: sampled.collect(),
    };
    let matcher = node.handle.matcher(ProjectId::LIBRARY);
    let card = if is_released {
        location("").card
    } else {
        id_of_key(
            &matcher
                .identify(&manifest, &CardHistory::default())
                .await
                .key,
        )
    };
    let connection = node.connect().await;
    for (path, _) in files {
        let location = CardLocation {
            card,
            ..location(path)
        };
        let source = Source::open_of_card(&dir.path().join(path), Some(location)).unwrap();
        let source = Arc::new(source.unwrap());
        let sent = upload_client::upload(
            &connection,
            &source,
            upload_client::Begin::default(),
            |_| {},
        );
        sent.await.unwrap();
    }
    card
}

fn files_of(world: &World, card: CardId) -> Vec<(String, VideoId)> {
    world.catalogue.read(|all| {
        let files = all.files_of_card(card);
        files
            .map(|(path, file)| (path.to_owned(), file.id))
            .collect()
    })
}

#[tokio::test]
async fn a_card_is_identified_by_its_recordings() {
    let world = World::new();
    let node = world.start();
    let monday = [("C1.MP4", "one"), ("C1.XML", "a")];
    let card = upload_card(&node, &monday, true).await;
    let video = files_of(&world, card).remove(0);
    assert_eq!(upload_card(&node, &monday, false).await, card, "a copy");
    let more = [("C1.MP4", "one"), ("C2.MP4", "more"), ("C1.XML", "b")];
    assert_eq!(upload_card(&node, &more, false).await, card);
    let before = files_of(&world, card);
    assert_eq!((before.len(), &before[0]), (3, &video));

    let reused = [("C1.XML", "c"), ("C1.MP4", "two"), ("C2.MP4", "more")];
    let second = upload_card(&node, &reused, false).await;
    assert_eq!(files_of(&world, second).len(), 3);
    assert_eq!(upload_card(&node, &reused, false).await, second);
    let unrelated = upload_card(&node, &[("C9.MP4", "nine")], false).await;
    assert!(second != card && unrelated != card && unrelated != second);
    assert_eq!(files_of(&world, card), before);
    node.stop().await;
}

#[tokio::test]
async fn damaged_files_are_repaired_on_their_card() {
    let world = World::new();
    let node = world.start();
    propose(&world.catalogue, announce(NodeId(1), "")).await;
    let files = [("C1.MP4", "one"), ("C1.XML", "two")];
    let blobs = files.map(|(_, content)| BlobHash::of(content.as_bytes()));
    let card = upload_card(&node, &files, false).await;
    let before = files_of(&world, card);
    for is_known in [false, true] {
        for blob in &blobs {
            let path = node.blobs.path(blob);
            std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o644)).unwrap();
            std::fs::write(path, "bad").unwrap();
        }
        // Matching the card reads only its recordings.
        node.blobs.report_damage(&blobs[1]);
        if is_known {
            let damaged = ClusterCommand::MarkDamaged(MarkDamaged {
                node: NodeId(1),
                blobs: blobs.into(),
            });
            propose(&world.catalogue, Command::Cluster(damaged)).await;
        }
        assert_eq!(upload_card(&node, &files, false).await, card);
        assert_eq!(files_of(&world, card), before, "{is_known}");
        assert_eq!(world.catalogue.read(|all| all.cards().count()), 1);
        assert!(blobs.iter().all(|blob| node.blobs.verify(blob).unwrap()));
    }
    node.stop().await;
}

#[tokio::test]
async fn files_of_an_offline_node_get_a_copy_and_keep_their_ids() {
    let (world, holder) = (World::new(), NodeId(2));
    let node = world.start();
    for id in [NodeId(1), holder] {
        propose(&world.catalogue, announce(id, "")).await;
    }
    let (card, files) = (location("").card, [("C1.MP4", "one"), ("C1.XML", "two")]);
    for (number, (path, content)) in (1..).zip(files) {
        let blob = BlobHash::of(content.as_bytes());
        let (video, [open, complete]) =
            node_storage::blob::fixture::upload(number, blob, 3, holder);
        propose(&world.catalogue, open).await;
        let filed = node
            .handle
            .file(Caller::Node, Some(video), &location(path))
            .await;
        filed.unwrap();
        propose(&world.catalogue, complete).await;
    }
    let before = files_of(&world, card);
    world.catalogue.set_offline([holder].into());
    upload_card(&node, &files, true).await;
    assert_eq!(files_of(&world, card), before);
    for (_, id) in before {
        let copies = world
            .catalogue
            .read(|all| all.video(id).unwrap().copies.clone());
        assert_eq!(copies, [NodeId(1), holder]);
    }
    node.stop().await;
}

#[tokio::test]
async fn a_sidecar_file_that_has_become_empty_is_replaced() {
    let world = World::new();
    let node = world.start();
    let card = upload_card(&node, &[("C1.MP4", "one"), ("C1.XML", "a")], true).await;
    let before = files_of(&world, card);
    let connection = node.connect().await;
    for path in ["C1.MP4", "C1.XML"] {
        assert!(file_empty(&connection, location(path)).await);
    }
    assert_eq!(files_of(&world, card), before[..1]);
    let empty = world
        .catalogue
        .read(|all| all.card(card).unwrap().empty.clone());
    assert_eq!(empty, ["C1.XML".to_owned()].into());
    node.stop().await;
}

#[tokio::test]
async fn a_released_client_cannot_displace_a_recording() {
    let world = World::new();
    let node = world.start();
    let card = upload_card(&node, &[("C1.MP4", "one"), ("C1.XML", "a")], true).await;
    let before = files_of(&world, card);
    for content in ["two", "longer", "two"] {
        upload_card(&node, &[("C1.MP4", content), ("C1.XML", content)], true).await;
        assert_eq!(files_of(&world, card), before);
    }
    assert!(file_empty(&node.connect().await, location("C1.MP4")).await);
    assert_eq!(files_of(&world, card), before);
    assert_eq!(world.catalogue.read(|all| all.cards().count()), 3);
    node.stop().await;
}

/// Uploads `content` with a fixed modification time.
async fn upload_copy(node: &Node, location: CardLocation, content: &str) -> Finished {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join(&location.path);
    std::fs::write(&path, content).unwrap();
    let file = std::fs::File::open(&path).unwrap();
    file.set_modified(std::time::UNIX_EPOCH).unwrap();

    let source = Arc::new(
        Source::open_of_card(&path, Some(location))
            .unwrap()
            .unwrap(),
    );
    let connection = node.connect().await;
    let begin = upload_client::Begin::default();
    upload_client::upload(&connection, &source, begin, |_| {})
        .await
        .unwrap()
}

async fn expect_file(world: &World, path: &str, content: &str, is_hashed: bool) {
    let entry = ManifestEntry {
        path: path.to_owned(),
        size_bytes: content.len() as u64,
        hash: is_hashed.then(|| BlobHash::of(content.as_bytes())),
        ..Default::default()
    };
    let added = add_to_manifest(
        &world.catalogue,
        Caller::Node,
        location("").card,
        vec![entry],
    );
    added.await.unwrap();
}

fn matches_manifest(world: &World) -> bool {
    let card = location("").card;
    world
        .catalogue
        .read(|all| all.unmet_paths(card, &[]).is_empty())
}

/// A faulty and a good copy with the same resume key.
fn copies_of_recording() -> [String; 2] {
    let end = "x".repeat(CHUNK_SIZE as usize);
    ["g00d", "good"].map(|middle| format!("{end}{middle}{end}"))
}

#[tokio::test]
async fn the_good_copy_of_a_recording_replaces_a_faulty_one() {
    let world = World::new();
    let node = world.start();
    let [faulty, good] = copies_of_recording();
    expect_file(&world, "C1.MP4", &faulty, false).await;
    let first = upload_copy(&node, location("C1.MP4"), &faulty).await;
    assert!(matches_manifest(&world));

    expect_file(&world, "C1.MP4", &good, true).await;
    assert!(!matches_manifest(&world));
    let second = upload_copy(&node, location("C1.MP4"), &good).await;

    assert_eq!(second.hash, BlobHash::of(good.as_bytes()));
    assert_eq!(files_of(&world, location("").card)[0].1, second.video);
    assert!(matches_manifest(&world));
    assert_eq!(
        world.status(&first).unwrap().1,
        Some(first.hash),
        "both are kept"
    );
    node.stop().await;
}

#[tokio::test]
async fn a_finished_upload_joins_another_card_only_with_the_same_hash() {
    let world = World::new();
    let node = world.start();
    let [faulty, good] = copies_of_recording();

    for (key, content, is_sent) in [
        ("a", &faulty, true),
        ("b", &good, true),
        ("c", &good, false),
    ] {
        let card = CardId::of_key(key);
        let finished = upload_copy(&node, samples::location(card, "C1.MP4"), content).await;
        assert_eq!(finished.was_sent, is_sent, "{key}");
        assert_eq!(files_of(&world, card)[0].1, finished.video, "{key}");
    }
    node.stop().await;
}

#[tokio::test]
async fn a_restored_older_index_does_not_match_the_manifest() {
    let world = World::new();
    let node = world.start();
    upload_copy(&node, location("C1.MP4"), "one").await;
    expect_file(&world, "INDEX.XML", "old", false).await;
    let older = upload_copy(&node, location("INDEX.XML"), "old").await.video;
    // A client without a manifest can still replace the file.
    let newer = upload_copy(&node, location("INDEX.XML"), "new").await.video;
    assert!(matches_manifest(&world));

    for command in [
        TrashCommand::Put { video: newer },
        TrashCommand::Restore { video: older },
    ] {
        propose(&world.catalogue, Command::Trash(command)).await;
        assert!(!matches_manifest(&world));
    }
    node.stop().await;
}
