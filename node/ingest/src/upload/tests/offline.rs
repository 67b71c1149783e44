//! Tests of uploads to a node without a majority, and of repairs of lost originals.

use catalog::Command;
use catalog::cluster::membership::ClusterCommand;
use catalog::placement::MarkDamaged;
use catalog::upload::card::CardCommand;
use node_base::card_manifest::{CardManifest, ManifestFile};
use node_storage::blob::fixture::propose;
use protocol::id::{CardId, ProjectId, UploadId, VideoId};
use protocol::upload::card::CardLocation;
use testkit::samples;

use super::*;
use crate::upload::card_identity::CardHistory;

fn location(path: &str) -> CardLocation {
    CardLocation {
        files: Some(4),
        ..samples::location(CardId::of_key("A001"), path)
    }
}

impl World {
    /// Imports the complete items, as the sync service does.
    async fn sync(&self) {
        let announce = node_storage::blob::fixture::announce(NodeId(1), "");
        propose(&self.catalogue, announce).await;
        let pending = self.catalogue.pending();
        for item in pending.own_items().iter().filter(|item| item.is_complete()) {
            for command in item.commands(NodeId(1), true, false) {
                propose(&self.catalogue, command).await;
            }
            pending.remove(item.id()).await.unwrap();
        }
    }

    /// The videos in the replica, with their hashes.
    fn videos(&self) -> Vec<(VideoId, Option<BlobHash>)> {
        self.catalogue
            .read(|all| all.videos().map(|video| (video.id, video.blob)).collect())
    }

    fn pending_count(&self) -> usize {
        self.catalogue.pending().own_items().len()
    }

    /// Opens an upload of two chunks as a tus client does, and sends the first.
    async fn half(&self, node: &Node) -> (UploadId, bytes::Bytes, BlobHash) {
        let (path, hash) = self.file("reel.mov", 2 * CHUNK);
        let bytes = bytes::Bytes::from(std::fs::read(path).unwrap());
        let opened = node
            .handle
            .begin(Caller::Node, begin("reel.mov", 2 * CHUNK));
        let opened = opened.await.unwrap();
        put_chunks(&opened.live, &opened.ticket.unwrap(), &bytes, [0]).await;
        (opened.live.upload(), bytes, hash)
    }
}

impl Node {
    async fn reconcile(&self) {
        Service::new(self.handle.clone()).reconcile().await.unwrap();
    }

    /// Sends the second chunk of [`World::half`], and finishes the upload.
    async fn rest(&self, upload: UploadId, bytes: &bytes::Bytes) -> VideoId {
        let opened = self.handle.take_over(upload).await.unwrap();
        assert_eq!(opened.live.session().offset(), CHUNK);
        put_chunks(&opened.live, &opened.ticket.unwrap(), bytes, [1]).await;
        self.handle.finish(&opened.live, None).await.unwrap();
        opened.live.video()
    }

    async fn upload_to_card(&self, path: &std::path::Path, at: &str) -> Finished {
        let source = Arc::new(
            Source::open_of_card(path, Some(location(at)))
                .unwrap()
                .unwrap(),
        );
        let (connection, begin) = (self.connect().await, upload_client::Begin::default());
        let sent = upload_client::upload(&connection, &source, begin, |_| {});
        sent.await.unwrap()
    }
}

#[tokio::test]
async fn an_offline_upload_enters_the_catalogue_once_under_its_id() {
    let world = World::new();
    world.catalogue.simulate_outage(true);
    let node = world.start();
    let (path, hash) = world.file("reel.mov", 100);
    let finished = node.upload(&path).await.unwrap();
    let storage = finished.storage.unwrap();
    assert!(storage.waiting_to_sync && storage.disconnected);
    assert_eq!(world.videos(), []);
    node.kill().await;

    let node = world.start();
    let again = node.upload(&path).await.unwrap();
    assert!(again.was_there && again.video == finished.video);
    world.catalogue.simulate_outage(false);
    node.reconcile().await;
    assert_eq!(world.pending_count(), 1, "only the import removes the item");
    world.sync().await;
    node.reconcile().await;
    assert_eq!(world.videos(), [(finished.video, Some(hash))]);
    let synced = node.upload(&path).await.unwrap();
    assert!(synced.was_there && !synced.storage.unwrap().waiting_to_sync);
    node.stop().await;
}

/// Each bit of `outages` cuts the link for one step, and each bit of `restarts` restarts the node
/// before it.
#[tokio::test]
async fn no_order_of_outages_and_restarts_loses_or_duplicates_an_upload() {
    for (outages, restarts) in (0..16).map(|outages| (outages, outages * 7 % 16)) {
        let world = World::new();
        let mut node = world.start();
        let (mut sent, mut video) = (None, None);
        for step in 0..4 {
            world.catalogue.simulate_outage((outages >> step) & 1 == 1);
            if (restarts >> step) & 1 == 1 {
                node.kill().await;
                node = world.start();
            }
            match (step, &sent) {
                (0, _) => sent = Some(world.half(&node).await),
                (2, Some((upload, bytes, _))) => video = Some(node.rest(*upload, bytes).await),
                _ => node.reconcile().await,
            }
        }
        world.catalogue.simulate_outage(false);
        node.reconcile().await;
        world.sync().await;
        node.reconcile().await;
        let hash = sent.unwrap().2;
        assert_eq!(
            world.videos(),
            [(video.unwrap(), Some(hash))],
            "{outages:04b}"
        );
        assert!(node.blobs.verify(&hash).unwrap() && world.pending_count() == 0);
        node.stop().await;
    }
}

#[tokio::test]
async fn an_upload_that_is_cancelled_offline_leaves_nothing() {
    for is_opened_offline in [false, true] {
        let world = World::new();
        let node = world.start();
        world.catalogue.simulate_outage(is_opened_offline);
        let (upload, ..) = world.half(&node).await;
        world.catalogue.simulate_outage(true);
        node.handle.abort(upload).await.unwrap();
        assert!(node.handle.find(upload).is_err() && world.pending_count() == 0);
        world.catalogue.simulate_outage(false);
        node.reconcile().await;
        assert_eq!(world.videos(), []);
        node.stop().await;
    }
}

#[tokio::test]
async fn terminating_a_finished_upload_offline_keeps_its_video() {
    let world = World::new();
    let node = world.start();
    world.catalogue.simulate_outage(true);
    let (upload, bytes, _) = world.half(&node).await;
    let video = node.rest(upload, &bytes).await;
    assert!(node.handle.terminate_offline(upload).await.unwrap());
    node.kill().await;
    let node = world.start();
    world.catalogue.simulate_outage(false);
    world.sync().await;
    node.reconcile().await;
    assert!(
        world
            .catalogue
            .read(|all| all.video(video).unwrap().is_upload_terminated)
    );
    node.stop().await;
}

#[tokio::test]
async fn an_upload_on_an_unreachable_node_starts_again_here_under_the_same_id() {
    let world = World::new();
    let node = world.start();
    let (path, hash) = world.file("reel.mov", 100);
    let at = protocol::time::Timestamp::default();
    let open = catalog::upload::OpenUpload {
        upload: UploadId::derived(at, 1, 0),
        video: VideoId::derived(at, 2, 0),
        filename: "reel.mov".to_owned(),
        size_bytes: 100,
        node: NodeId(2),
        ..Default::default()
    };
    let (video, key) = (open.video, Source::open(&path).unwrap().unwrap().key());
    let open = open.into_command(Some(key), None);
    propose(&world.catalogue, open).await;
    world.catalogue.simulate_outage(true);
    assert_eq!(node.upload(&path).await.unwrap().video, video);
    world.catalogue.simulate_outage(false);
    world.sync().await;
    assert_eq!(world.videos(), [(video, Some(hash))]);
    node.stop().await;
}

#[tokio::test]
async fn a_card_is_uploaded_offline_with_its_sidecars_and_empty_files() {
    let world = World::new();
    let node = world.start();
    world.catalogue.simulate_outage(true);
    node.upload_to_card(&world.file("C1.MP4", 100).0, "C1.MP4")
        .await;
    let (sidecar, _) = world.file("C1.XML", 9);
    node.upload_to_card(&sidecar, "C1.XML").await;
    let connection = node.connect().await;
    // The file is empty, then has content that is never uploaded, and then is empty again.
    for (content, count) in [(None, 1), (Some(BlobHash::of(b"text")), 0), (None, 1)] {
        let mut location = location("EMPTY.TXT");
        location.expected = content;
        assert!(file_empty(&connection, location).await);
        let empty = |all: &catalog::Catalog| all.cards().next().unwrap().empty.len();
        assert_eq!(node.handle.catalogue().read(empty), count);
    }
    let copy = Source::open_of_card(&sidecar, Some(location("BACKUP/C1.XML"))).unwrap();
    let known = upload_client::known(&connection, &Arc::new(copy.unwrap()), |_| ()).await;
    assert!(!known.unwrap().unwrap().was_sent);
    let check = |all: &catalog::Catalog| {
        let card = all.cards().next().unwrap();
        let files = all.files_of_card(card.id);
        let files: Vec<_> = files.map(|(path, file)| (path, !file.is_media())).collect();
        assert_eq!(
            files,
            [("BACKUP/C1.XML", true), ("C1.MP4", false), ("C1.XML", true)]
        );
        assert_eq!((card.empty.len(), card.files), (1, Some(4)));
    };
    node.handle.catalogue().read(check);
    world.catalogue.simulate_outage(false);
    world.sync().await;
    world.catalogue.read(check);
    node.stop().await;
}

#[tokio::test]
async fn uploading_a_lost_original_again_repairs_its_video_on_the_same_card() {
    let world = World::new();
    let node = world.start();
    let (path, blob) = world.file("C1.MP4", 100);
    let video = node.upload_to_card(&path, "C1.MP4").await.video;
    let (holder, blobs) = (NodeId(1), vec![blob]);
    let damaged = ClusterCommand::MarkDamaged(MarkDamaged {
        node: holder,
        blobs,
    });
    propose(&world.catalogue, Command::Cluster(damaged)).await;
    node.blobs.lose(&blob);
    assert!(
        world
            .catalogue
            .read(|all| all.lacks_original(all.video(video).unwrap()))
    );

    let repaired = node.upload_to_card(&path, "C1.MP4").await;
    assert!(repaired.was_sent && repaired.video == video);
    assert_eq!(world.videos(), [(video, Some(blob))]);
    assert_eq!(world.catalogue.read(|all| all.cards().count()), 1);
    assert_eq!(node.upload_to_card(&path, "C1.MP4").await.video, video);
    node.stop().await;
}

#[tokio::test]
async fn uploading_an_unreachable_original_again_gives_its_video_a_copy() {
    let world = World::new();
    let node = world.start();
    let (path, blob) = world.file("C1.MP4", 100);
    let (me, holder) = (NodeId(1), NodeId(2));
    let (video, uploaded) = node_storage::blob::fixture::upload(1, blob, 100, holder);
    let announced = [me, holder].map(|id| node_storage::blob::fixture::announce(id, ""));
    for command in announced.into_iter().chain(uploaded) {
        let done = world.catalogue.propose(Caller::Node, command).await;
        done.unwrap();
    }
    let on_card = location("C1.MP4");
    let filed = node.handle.file(Caller::Node, Some(video), &on_card).await;
    filed.unwrap();
    world.catalogue.set_offline([holder].into());

    let manifest = CardManifest {
        name: "A001".to_owned(),
        project: None,
        files: vec![ManifestFile::read(world.dir.path(), "C1.MP4", 100).unwrap()],
    };
    let matcher = node.handle.matcher(ProjectId::LIBRARY);
    let found = matcher.identify(&manifest, &CardHistory::default()).await;
    assert!(found.stored_paths.is_empty());
    assert_eq!(found.unreachable_paths, ["C1.MP4"]);

    assert_eq!(node.upload_to_card(&path, "C1.MP4").await.video, video);
    assert_eq!(world.videos(), [(video, Some(blob))]);
    let copies = world
        .catalogue
        .read(|all| all.video(video).unwrap().copies.clone());
    assert_eq!(copies, [me, holder]);
    node.stop().await;
}

#[tokio::test]
async fn a_file_count_never_becomes_an_empty_file() {
    let world = World::new();
    let node = world.start();
    let (path, _) = world.file("C1.MP4", 100);
    let video = node.upload_to_card(&path, "C1.MP4").await.video;
    world.catalogue.simulate_outage(true);
    let counted = CardLocation {
        files: Some(5),
        ..location("C1.MP4")
    };
    let filed = node.handle.file(Caller::Node, Some(video), &counted);
    filed.await.unwrap();
    let card = counted.card;
    let count = node
        .handle
        .catalogue()
        .read(|all| all.card(card).unwrap().files);
    assert_eq!(count, Some(5));

    world.catalogue.simulate_outage(false);
    let delete = Command::Card(CardCommand::Delete { card });
    propose(&world.catalogue, delete).await;
    world.sync().await;
    assert_eq!(world.catalogue.read(|all| all.cards().count()), 0);
    node.stop().await;
}

#[tokio::test]
async fn a_folder_matches_the_second_card_that_has_its_recording() {
    let world = World::new();
    let node = world.start();
    world.catalogue.simulate_outage(true);
    let (lyon, _) = world.file("C1.MP4", 100);
    node.upload_to_card(&lyon, "C1.MP4").await;
    // Another site uses the path first.
    let item = world.catalogue.pending().own_items().remove(0);
    let at = protocol::time::Timestamp::default();
    let berlin = catalog::upload::offline::Item::File(catalog::upload::offline::File {
        upload: UploadId::derived(at, 1, 0),
        video: VideoId::derived(at, 2, 0),
        size_bytes: 200,
        blob: Some(BlobHash::of(b"berlin")),
        ..item.as_file().unwrap().clone()
    });
    world.catalogue.simulate_outage(false);
    for command in berlin.commands(NodeId(1), false, false) {
        let proposed = world.catalogue.propose(Caller::Node, command);
        proposed.await.unwrap();
    }
    world.sync().await;

    let manifest = CardManifest {
        name: "A001".to_owned(),
        project: None,
        files: vec![ManifestFile::read(lyon.parent().unwrap(), "C1.MP4", 100).unwrap()],
    };
    let matcher = node.handle.matcher(ProjectId::LIBRARY);
    let found = matcher.identify(&manifest, &CardHistory::default()).await;
    let name = world
        .catalogue
        .read(|all| all.card(found.id).unwrap().name.clone());
    assert_eq!(name, "A001 (2)");
    node.stop().await;
}
