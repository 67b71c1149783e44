//! Tests of label files, and of the folders that are built from them.

use std::time::{Duration, SystemTime};

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::RenameVideo;
use catalog::deletion::{DeletionCommand, Doubt};
use catalog::upload::card::{AddFile, CardCommand};
use coordinator::raft::Handle;
use protocol::id::NodeId;
use testkit::samples;
use uuid::Uuid;

use super::named_folder::{self, Method};
use super::service::{Changes, Labeller};
use super::*;
use crate::blob::{Store, fixture};
use crate::deletion_guard::{LocalStatus, sweep_store};

const NODE: NodeId = NodeId(1);
const OLD: ClusterId = ClusterId::from_uuid(Uuid::from_u128(1));
const NEW: ClusterId = ClusterId::from_uuid(Uuid::from_u128(2));

struct Node {
    catalog: Handle,
    store: Store,
    labeller: Labeller,
}

impl Node {
    async fn start(dir: &Path, cluster: ClusterId) -> Self {
        let catalog = Handle::in_memory(NODE);
        let store = Store::open(dir.join("blobs")).unwrap();
        let labeller = Labeller::new(catalog.clone(), store.clone(), cluster, 0);
        let node = Self {
            catalog,
            store,
            labeller,
        };
        node.propose(fixture::announce(NODE, "127.0.0.1:1")).await;
        node
    }

    async fn propose(&self, command: Command) {
        self.catalog.propose(Caller::Node, command).await.unwrap();
    }

    async fn add_video(&self, number: u64, hash: BlobHash) -> VideoId {
        let (video, commands) = fixture::upload(number, hash, 1, NODE);
        for command in commands {
            self.propose(command).await;
        }
        video
    }

    async fn rename(&self, video: VideoId, name: &str) {
        let filename = name.to_owned();
        let command = Command::RenameVideo(RenameVideo { video, filename });
        self.propose(command).await;
    }

    fn settle(&mut self, videos: &[VideoId]) {
        let mut changes = Changes {
            videos: videos.iter().copied().collect(),
            ..Changes::default()
        };
        while self.labeller.step(std::mem::take(&mut changes)).unwrap() {}
    }

    fn names(&self, hash: &BlobHash) -> Vec<String> {
        let files = self.store.label(hash).unwrap().files;
        files.into_iter().map(|entry| entry.name).collect()
    }
}

fn adopt(store: &Store, content: &[u8]) -> BlobHash {
    let (from, hash) = (store.root().with_file_name("from"), BlobHash::of(content));
    fs::write(&from, content).unwrap();
    drop(store.adopt(&from, &hash).unwrap());
    hash
}

/// Stores an original with a label of the cluster [`OLD`]. With a card number, `name` is its path.
fn labelled(
    store: &Store,
    content: &[u8],
    project: &str,
    card: Option<u128>,
    name: &str,
) -> BlobHash {
    let hash = adopt(store, content);
    let entry = Entry {
        name: name.to_owned(),
        id: VideoId::LEAST,
        project: project.to_owned(),
        card: card.map(|number| CardEntry {
            id: CardId::from_uuid(Uuid::from_u128(number)),
            name: Some("A001".to_owned()),
            path: name.to_owned(),
        }),
        cluster: OLD,
        sequence: None,
        is_in_trash: false,
        is_restricted: false,
        locked_until: None,
        attached_to: [].into(),
    };
    let label = Label { files: vec![entry] };
    store.write_label(&hash, &label).unwrap();
    hash
}

#[tokio::test]
async fn a_label_follows_its_video_and_is_removed_with_the_original() {
    let dir = tempfile::tempdir().unwrap();
    let mut node = Node::start(dir.path(), OLD).await;
    node.settle(&[]);
    let hash = adopt(&node.store, b"a");
    node.settle(&[]);
    assert!(node.names(&hash).is_empty());
    // No effect is reported, as for an upload that is waiting to sync.
    let video = node.add_video(1, hash).await;
    node.settle(&[]);
    assert_eq!(node.names(&hash), ["a.mov"]);

    node.rename(video, "b.mov").await;
    let location = samples::location(CardId::of_key("card"), "CLIP/b.mov");
    let file = AddFile {
        video: Some(video),
        location,
    };
    node.propose(Command::Card(CardCommand::File(file))).await;
    node.settle(&[video]);
    let text = fs::read(Label::path(&node.store.path(&hash))).unwrap();
    let expected = serde_json::json!({ "files": [{
        "name": "b.mov", "id": video, "project": "Library", "cluster": OLD,
        "card": { "id": CardId::of_key("card"), "name": "A001", "path": "CLIP/b.mov" },
    }]});
    let found: serde_json::Value = serde_json::from_slice(&text).unwrap();
    assert_eq!(found, expected);
    assert_eq!(node.store.list().unwrap(), [hash]);

    node.store.lose(&hash);
    let folder = node.store.path(&hash).with_file_name("");
    assert_eq!(fs::read_dir(folder).unwrap().count(), 0);
    adopt(&node.store, b"a");
    node.settle(&[]);
    assert_eq!(node.names(&hash), ["b.mov"]);
}

#[tokio::test]
async fn existing_originals_are_labelled_in_batches() {
    let dir = tempfile::tempdir().unwrap();
    let before_upgrade = Store::open(dir.path().join("blobs")).unwrap();
    let mut node = Node::start(dir.path(), OLD).await;
    let mut hashes = Vec::new();
    for number in 1..=70_u64 {
        let hash = adopt(&before_upgrade, &number.to_be_bytes());
        node.add_video(number, hash).await;
        hashes.push(hash);
    }
    let labelled = |node: &Node| {
        let has_label = |hash: &&BlobHash| !node.names(hash).is_empty();
        hashes.iter().filter(has_label).count()
    };
    assert!(node.labeller.step(Changes::default()).unwrap());
    assert_eq!(labelled(&node), 64);
    node.settle(&[]);
    assert_eq!(labelled(&node), 70);
}

#[tokio::test]
async fn a_restored_catalogue_keeps_the_names_that_it_does_not_know() {
    let dir = tempfile::tempdir().unwrap();
    let mut old = Node::start(dir.path(), OLD).await;
    let (shared, newer) = (adopt(&old.store, b"a"), adopt(&old.store, b"b"));
    old.add_video(1, shared).await;
    let second = old.add_video(2, shared).await;
    old.rename(second, "second.mov").await;
    old.add_video(3, newer).await;
    old.settle(&[]);

    let mut restored = Node::start(dir.path(), NEW).await;
    restored.add_video(1, shared).await;
    restored.settle(&[]);
    assert_eq!(restored.names(&shared), ["a.mov", "second.mov"]);
    assert_eq!(restored.names(&newer), ["a.mov"]);
}

#[tokio::test]
async fn unknown_originals_of_another_cluster_go_to_found_under_their_names() {
    let dir = tempfile::tempdir().unwrap();
    let store = Node::start(dir.path(), NEW).await.store;
    labelled(&store, b"1", "Coast", None, "a.mov");
    labelled(&store, b"2", "Coast", Some(1), "CLIP/C1.MXF");
    labelled(&store, b"3", "Coast", Some(1), "CLIP/C1.XML");
    labelled(&store, b"4", "Coast", Some(2), "CLIP/C1.MXF");
    labelled(&store, b"5", "..", None, "../../x");
    let found = dir.path().join("found");
    fs::create_dir_all(found.join("Coast")).unwrap();
    fs::write(found.join("Coast/a.mov"), b"x").unwrap();
    let later = SystemTime::now() + Duration::from_hours(1);
    let removed = sweep_store(&store, later, Duration::ZERO, &found, |_| {
        LocalStatus::Unknown
    });
    assert!(removed.unwrap().is_empty() && store.list().unwrap().is_empty());

    let read = |path: &str| fs::read_to_string(found.join(path)).unwrap();
    assert_eq!([read("Coast/a.mov"), read("Coast/a-2.mov")], ["x", "1"]);
    assert_eq!(read("_./_._.._x"), "5");
    let mut cards = ["Coast/A001", "Coast/A001-2"];
    cards.sort_by_key(|card| read(&format!("{card}/CLIP/C1.MXF")));
    assert_eq!(read(&format!("{}/CLIP/C1.XML", cards[0])), "3");
    assert_eq!(read(&format!("{}/CLIP/C1.MXF", cards[1])), "4");
}

#[test]
fn extraction_verifies_originals_and_can_be_repeated() {
    let dir = tempfile::tempdir().unwrap();
    let store = Store::open(dir.path().join("blobs")).unwrap();
    labelled(&store, b"1", "Coast", Some(1), "a.mov");
    let unnamed = adopt(&store, b"2");
    let damaged = store.path(&labelled(&store, b"3", "Coast", None, "b.mov"));
    fs::remove_file(&damaged).unwrap();
    fs::write(&damaged, b"4").unwrap();
    let out = dir.path().join("out");
    let mut expected = vec![out.join("Coast/A001/a.mov"), out.join(unnamed.to_string())];
    expected.sort();
    for method in [Method::Copy, Method::Link] {
        let mut paths = Vec::new();
        let originals = named_folder::originals_in(store.root()).unwrap();
        for (_, blob, extracted) in sequences::extract_all(originals, &out, method) {
            assert_eq!(extracted.is_err(), blob == damaged);
            paths.extend(extracted.unwrap_or_default());
        }
        paths.sort();
        assert_eq!(paths, expected);
    }
    assert_eq!(fs::read(out.join("Coast/A001/a.mov")).unwrap(), b"1");
    assert_eq!(store.list().unwrap().len(), 3);
}

#[test]
fn the_current_file_of_a_card_keeps_its_name() {
    let dir = tempfile::tempdir().unwrap();
    let store = Store::open(dir.path().join("blobs")).unwrap();
    // The labels of older versions don't say which files are in the trash.
    for (id, content, is_in_trash) in [(1, "old", false), (2, "now", false), (3, "gone", true)] {
        let hash = labelled(&store, content.as_bytes(), "Coast", Some(1), "INDEX.XML");
        let mut label = store.label(&hash).unwrap();
        label.files[0].id = VideoId::from_uuid(Uuid::from_u128(id));
        label.files[0].is_in_trash = is_in_trash;
        store.write_label(&hash, &label).unwrap();
    }
    let mut originals: Vec<_> = named_folder::originals_in(store.root()).unwrap().collect();
    for name in ["forwards", "backwards"] {
        let out = dir.path().join(name);
        let results = sequences::extract_all(originals.iter().cloned(), &out, Method::Link);
        assert_eq!(results.filter(|(.., paths)| paths.is_ok()).count(), 3);
        assert_eq!(fs::read(out.join("Coast/A001/INDEX.XML")).unwrap(), b"now");
        originals.reverse();
    }
}

#[tokio::test]
async fn an_original_that_is_copied_in_without_a_label_is_not_garbage() {
    let dir = tempfile::tempdir().unwrap();
    let mut node = Node::start(dir.path(), NEW).await;
    let deleted = adopt(&node.store, b"1");
    node.add_video(1, deleted).await;
    node.settle(&[]);
    let copied = BlobHash::of(b"2");
    let path = node.store.path(&copied);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(&path, b"2").unwrap();

    let store = Node::start(dir.path(), NEW).await.store;
    let abandoned = adopt(&store, b"3");
    let unknown = dir.path().join("found");
    let later = SystemTime::now() + Duration::from_hours(1);
    let removed = sweep_store(&store, later, Duration::ZERO, &unknown, |hash| {
        if *hash == deleted {
            LocalStatus::Deleted
        } else {
            LocalStatus::Unknown
        }
    });
    let mut garbage = vec![deleted, abandoned];
    garbage.sort_unstable();
    assert_eq!(removed.unwrap(), garbage);
    let found = unknown.join(copied.to_string());
    assert_eq!(fs::read(found).unwrap(), b"2");
}

#[tokio::test]
async fn a_lost_card_file_is_set_aside_although_its_contents_are_known() {
    let rollback = Doubt::StorageAhead {
        storage: "node a".to_owned(),
        revision: 99,
    };

    for (cluster, doubt) in [(NEW, Doubt::Restored), (OLD, rollback)] {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let hash = labelled(&store, b"a", "Coast", Some(2), "SAME.TXT");
        let revision = serde_json::json!({ "cluster": OLD, "revision": 99 });
        fs::write(store.root().join("revision.json"), revision.to_string()).unwrap();

        let mut node = Node::start(dir.path(), cluster).await;
        node.add_video(1, hash).await;
        // A rollback is detected only after the start.
        if cluster == OLD {
            node.settle(&[]);
        }
        node.propose(Command::Deletion(DeletionCommand::Hold(doubt)))
            .await;
        node.settle(&[]);

        let found = crate::deletion_guard::found::list(store.root()).originals;
        assert_eq!(found[0].name(), Path::new("Coast/A001/SAME.TXT"));
        found[0]
            .remove(crate::deletion_guard::found::Removal::Imported)
            .unwrap();
        assert_eq!(node.names(&hash), ["a.mov"]);
        assert_eq!(fs::read(store.path(&hash)).unwrap(), b"a");
    }
}

#[test]
fn a_found_file_is_locked_by_its_project_or_its_label() {
    let dir = tempfile::tempdir().unwrap();
    let store = Store::open(dir.path().join("blobs")).unwrap();
    let hash = labelled(&store, b"a", "Coast", None, "a.mov");
    let end = Timestamp::from_millis(5);
    let mut files = store.label(&hash).unwrap().files;
    files[0].locked_until = Some(end);
    crate::deletion_guard::found::set_aside_uses(&store, &hash, files).unwrap();

    let found = crate::deletion_guard::found::list(store.root()).originals;
    assert!(found[0].is_locked(&[], Timestamp::default()));
    assert!(found[0].is_locked(&["Coast".to_owned()], end));
    assert!(!found[0].is_locked(&["Co".to_owned()], end));
}
