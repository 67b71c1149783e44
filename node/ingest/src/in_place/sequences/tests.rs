//! Tests of in-place sequences, with real files, an in-memory catalogue and a fake clock.

use std::fs;

use catalog::access::caller::Caller;
use catalog::library::trash::TrashCommand;
use catalog::library::video::Video;
use catalog::sequence::Origin;
use catalog::upload::OpenUpload;
use node_cluster::node_status::Table;
use node_storage::blob::Store;
use node_storage::blob::fixture::propose;
use protocol::id::NodeId;
use protocol::sequence::list::{FrameList, Location};
use protocol::upload::{Detect, Intake};
use testkit::world::{upload_id, video_id};
use tokio::sync::watch;

use super::*;
use crate::in_place::Folder;
use crate::render_folder::{self, sample_png};

struct Farm {
    dir: tempfile::TempDir,
    sequences: Sequences,
    now: i64,
}

impl Farm {
    async fn new() -> Self {
        let dir = tempfile::tempdir().expect("a folder");
        let root = dir.path().join("san");
        fs::create_dir(&root).expect("a folder");
        let catalog = raft::Handle::in_memory(NodeId(1));
        let announced = node_storage::blob::fixture::announce(NodeId(1), "");
        propose(&catalog, announced).await;
        crate::in_place::register(&catalog, "san", true)
            .await
            .expect("a new folder");
        let filter = Filter::configured(&[], None, None, None).unwrap();
        filter
            .frames
            .as_ref()
            .expect("enabled")
            .set_ordinary(std::iter::empty());
        let options = Options {
            name: "san".to_owned(),
            source: Source::Folder(Folder::new(root, u64::MAX)),
            filter,
            configured: ["san".to_owned()].into(),
            project: None,
            is_expected: true,
        };
        let blobs = Store::open(dir.path().join("blobs")).expect("a store");
        let originals = Fetcher::alone(blobs, catalog.clone());
        let turn = Sharding {
            folder: "san".to_owned(),
            catalog,
            statuses: watch::channel(Table::default()).1,
        };
        let sequences = Sequences::new(&options, turn, originals, Arc::default());
        Self {
            dir,
            sequences,
            now: 0,
        }
    }

    fn path(&self, path: &str) -> PathBuf {
        self.dir.path().join("san").join(path)
    }

    fn write(&self, number: i64, bytes: &[u8]) {
        fs::create_dir_all(self.path("sh010")).expect("a folder");
        fs::write(self.path(&format!("sh010/a.{number}.png")), bytes).expect("a frame");
    }

    /// Polls four times, `seconds` apart. Ten seconds are more than any backoff of a busy machine.
    async fn poll(&mut self, seconds: i64) {
        for _ in 0..4 {
            self.now += seconds * 1000;
            self.sequences.step(Timestamp::from_millis(self.now)).await;
        }
    }

    fn videos(&self) -> Vec<Video> {
        let catalog = &self.sequences.lists.catalog;
        catalog.read(|all| all.sequences_in_storage("san").cloned().collect())
    }

    async fn list(&self) -> Arc<FrameList> {
        let video = self.videos()[0].id;
        self.sequences
            .lists
            .load(video)
            .await
            .expect("a readable list")
            .1
    }

    /// Lists the first `count` frames as an upload of `bytes` for each of them would.
    async fn pack(&self, count: usize, bytes: &[u8]) {
        self.pack_into(self.videos()[0].id, count, bytes).await;
    }

    async fn pack_into(&self, video: VideoId, count: usize, bytes: &[u8]) {
        let lists = &self.sequences.lists;
        let open = OpenUpload {
            upload: upload_id(1),
            video: video_id(1),
            filename: "frames.tar".to_owned(),
            size_bytes: 1000,
            node: NodeId(1),
            sequence: Some(video),
            ..OpenUpload::default()
        };
        propose(&lists.catalog, catalog::Command::OpenUpload(open)).await;

        let (previous, old) = lists.load(video).await.expect("a readable list");
        let mut new = Arc::unwrap_or_clone(self.list().await);
        new.packs.push(BlobHash::of(b"pack"));
        for frame in &mut new.frames[..count] {
            frame.hash = Some(BlobHash::of(bytes));
            frame.location = Location::Packed { pack: 0, offset: 0 };
        }
        lists
            .save(video, previous, Some(&old), new)
            .await
            .expect("the newest list");
    }

    async fn sizes(&self) -> Vec<(i64, usize)> {
        let list = self.list().await;
        let size = |bytes: u64| usize::try_from(bytes).expect("small");
        list.frames
            .iter()
            .map(|it| (it.number, size(it.size_bytes)))
            .collect()
    }
}

#[tokio::test]
async fn only_complete_frames_are_listed_until_one_stays_truncated() {
    let mut farm = Farm::new().await;
    let (good, other) = (sample_png(9), sample_png(20));
    farm.write(1001, &good);
    farm.write(1002, &good[..30]);
    farm.write(1003, b"");
    farm.poll(10).await;
    assert_eq!(farm.sizes().await, [(1001, good.len())]);
    farm.write(1001, &other[..40]);
    farm.write(1002, &other);
    farm.poll(10).await;
    assert_eq!(
        farm.sizes().await,
        [(1001, good.len()), (1002, other.len())]
    );
    farm.poll(30).await;
    assert_eq!(farm.sizes().await, [(1001, 40), (1002, other.len())]);
}

#[tokio::test]
async fn a_moved_shot_keeps_its_video_and_deleted_frames_stay_listed() {
    let mut farm = Farm::new().await;
    (1001..=1003).for_each(|number| farm.write(number, &sample_png(9)));
    farm.poll(10).await;
    let before = farm.videos().remove(0);
    fs::rename(farm.path("sh010"), farm.path("sh020")).unwrap();
    farm.poll(10).await;
    let [after] = &farm.videos()[..] else {
        panic!("not one video");
    };
    assert_eq!((after.id, after.blob), (before.id, before.blob));
    assert_eq!(after.sequence().unwrap().folder, "sh020");

    fs::remove_file(farm.path("sh020/a.1002.png")).unwrap();
    farm.poll(40).await;
    assert_eq!(farm.list().await.frames[1].location, Location::Gone);
    let hasher = farm.sequences.hasher().unwrap();
    hash::hash(&hasher, &farm.sequences.lists, before.id)
        .await
        .unwrap();
    let expected = BlobHash::of(&sample_png(9));
    assert_eq!(farm.list().await.frames[0].hash, Some(expected));
}

#[tokio::test]
async fn an_unmounted_share_changes_nothing() {
    let mut farm = Farm::new().await;
    farm.write(1001, &sample_png(9));
    farm.poll(10).await;
    let before = farm.videos();
    fs::rename(farm.path("sh010"), farm.dir.path().join("away")).unwrap();
    farm.poll(100).await;
    assert_eq!(farm.videos(), before);
}

#[tokio::test]
async fn a_deleted_video_returns_only_when_its_frames_change() {
    let mut farm = Farm::new().await;
    farm.write(1001, &sample_png(9));
    farm.poll(10).await;
    let (catalog, video) = (farm.sequences.lists.catalog.clone(), farm.videos()[0].id);
    let deletion = catalog.read(|all| all.deletion(video));
    propose(&catalog, deletion).await;
    // Another node takes over.
    farm.sequences.refreshed_at = None;
    farm.poll(10).await;
    assert!(farm.videos().is_empty());
    for (from, to) in [("sh010", "old"), ("old", "sh010")] {
        fs::rename(farm.path(from), farm.path(to)).unwrap();
        farm.poll(10).await;
        assert!(farm.videos().is_empty(), "{to}");
    }
    farm.write(1002, &sample_png(9));
    farm.poll(10).await;
    assert_eq!(farm.sizes().await.len(), 2);
}

#[tokio::test]
async fn a_partly_uploaded_shot_keeps_its_packed_frames_unless_they_are_rendered_again() {
    let mut farm = Farm::new().await;
    (1001..=1004).for_each(|number| farm.write(number, &sample_png(9)));
    farm.poll(10).await;
    farm.pack(3, &sample_png(9)).await;

    fs::remove_file(farm.path("sh010/a.1002.png")).unwrap();
    farm.write(1003, &sample_png(20));
    farm.poll(40).await;
    farm.poll(40).await;

    let frames = farm.list().await;
    let packed = [1001, 1002, 1003, 1004].map(|number| list::is_packed(&frames, number));
    assert_eq!(packed, [true, true, false, false]);
}

#[tokio::test]
async fn an_uploaded_shot_is_ignored_until_a_change_makes_it_a_new_video() {
    let mut farm = Farm::new().await;
    (1001..=1002).for_each(|number| farm.write(number, &sample_png(9)));
    farm.poll(10).await;
    let video = farm.videos()[0].id;
    farm.pack(2, &sample_png(9)).await;
    let stored = farm.sequences.lists.load(video).await.unwrap();

    // Another node takes over.
    farm.sequences.refreshed_at = None;
    farm.poll(10).await;
    assert!(farm.videos().is_empty());

    farm.write(1002, &sample_png(20));
    farm.poll(40).await;
    assert_ne!(farm.videos()[0].id, video);
    assert_eq!(farm.sequences.lists.load(video).await.unwrap(), stored);
}

#[tokio::test]
async fn an_equal_upload_replaces_a_shot_once_that_is_hashed() {
    for (length, is_replaced) in [(9, true), (10, false)] {
        let mut farm = Farm::new().await;
        let filter = Filter::configured(&[], Some(Detect::ALL), None, None).unwrap();
        filter
            .frames
            .as_ref()
            .unwrap()
            .set_ordinary(std::iter::empty());
        farm.sequences.filter = filter;
        (1001..=1002).for_each(|number| farm.write(number, &sample_png(9)));
        farm.poll(10).await;
        let video = farm.videos()[0].id;

        let lists = farm.sequences.lists.clone();
        let pattern = farm.list().await.pattern.clone();
        let intake = Intake {
            detect: Detect::ALL,
            ..Intake::default()
        };
        let upload = render_folder::open(
            &lists.catalog,
            Caller::Node,
            "/mnt/san/sh010".to_owned(),
            &pattern,
            Origin::Uploaded,
            Some(intake),
            None,
        )
        .await
        .unwrap()
        .unwrap();
        farm.pack_into(upload, 2, &sample_png(length)).await;
        farm.poll(40).await;
        assert_eq!(farm.videos().len(), 1);

        let hasher = farm.sequences.hasher().unwrap();
        hash::hash(&hasher, &lists, video).await.unwrap();
        farm.poll(40).await;
        assert_eq!(farm.videos().is_empty(), is_replaced);

        if is_replaced {
            let restore = catalog::Command::Trash(TrashCommand::Restore { video });
            propose(&lists.catalog, restore).await;
            farm.poll(40).await;
            assert_eq!(farm.videos()[0].id, video);
        }
    }
}
