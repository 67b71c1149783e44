//! Tests of an origin whose storage is not mounted, or that belongs to another cluster.

use std::path::Path;
use std::time::Duration;

use catalog::library::video::Status;
use coordinator::raft::Handle;
use media::hls::names;
use node_storage::origin::Origin;
use protocol::id::{ClusterId, GenerationId, VideoId};

use super::{Service, fixture, missing, sweep};

const SWEEP_ALL: sweep::Options = sweep::Options {
    grace: Duration::ZERO,
    dry_run: false,
    retired: false,
    list_max: 1,
    every: None,
};

/// A node with a catalogue, an outbox and the folder `shared`, into which storage is mounted.
struct Node {
    folder: tempfile::TempDir,
    catalog: Handle,
}

impl Node {
    async fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let catalog = fixture::cluster(folder.path()).await;
        Self { folder, catalog }
    }

    fn path(&self, name: &str) -> std::path::PathBuf {
        self.folder.path().join(name)
    }

    /// Restarts the publishing service.
    fn start(&self) -> (Service, Origin) {
        let url = format!("file://{}", self.path("shared").display());
        let origin = Origin::open(&url, self.folder.path()).unwrap();
        let origin = origin.unverified();
        let options = fixture::options(&self.path("outbox"));
        let service = Service::new(options, self.catalog.clone(), origin.clone());
        (service, origin)
    }

    /// Simulates a mount: renames the shared folder to `to`, and puts the folder `from` in its
    /// place.
    fn mount(&self, from: &str, to: &str) {
        std::fs::rename(self.path("shared"), self.path(to)).unwrap();
        let from = self.path(from);
        if from.exists() {
            std::fs::rename(from, self.path("shared")).unwrap();
        } else {
            std::fs::create_dir(self.path("shared")).unwrap();
        }
    }

    async fn video(&self, number: u128) -> (VideoId, GenerationId) {
        let bytes = number.to_be_bytes();
        let name = format!("{number}.mov");
        let made = fixture::probed(&self.catalog, number, &name, &bytes).await;
        fixture::render(&self.catalog, made.0, &self.path("outbox")).await;
        made
    }

    /// Puts the files of another cluster into the origin: its marker and a playlist.
    fn add_other_cluster(&self) -> [std::path::PathBuf; 2] {
        let id = ClusterId::LEAST;
        let keys = [
            format!("nodes/{id}/origin.txt"),
            format!("hls/{id}/{id}/{}", names::MASTER),
        ];
        keys.map(|key| {
            let path = self.path("shared").join(key);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(&path, "").unwrap();
            path
        })
    }

    /// Sweeps the origin. Returns why that was refused, if it was.
    async fn sweep(&self, origin: &Origin) -> Option<String> {
        let swept = sweep::run(origin, &self.catalog, SWEEP_ALL).await;
        swept.err().map(|error| error.to_string())
    }

    fn status(&self, video: VideoId) -> Status {
        self.catalog.read(|c| c.video(video).unwrap().status)
    }
}

async fn rounds(service: &mut Service) {
    for _ in 0..4 {
        service.reconcile().await;
    }
}

async fn plays(origin: &Origin, (video, generation): (VideoId, GenerationId)) -> bool {
    let master = names::key(video, generation, names::MASTER);
    origin.size(&master).await.unwrap().is_some()
}

fn is_empty(folder: &Path) -> bool {
    std::fs::read_dir(folder).unwrap().next().is_none()
}

#[tokio::test]
async fn a_video_finished_while_storage_is_unmounted_is_published_later() {
    let node = Node::new().await;
    let before = node.video(1).await;
    let (mut service, _) = node.start();
    rounds(&mut service).await;
    assert_eq!(node.status(before.0), Status::Ready);

    node.mount("none", "storage");
    let (mut service, origin) = node.start();
    let meanwhile = node.video(2).await;
    rounds(&mut service).await;
    assert_eq!(node.status(meanwhile.0), Status::Rendering);
    assert!(is_empty(&node.path("shared")), "nothing is written there");
    let doubt = origin.doubt().expect("it is said");
    assert!(doubt.contains("is it mounted?"), "{doubt}");
    let swept = sweep::run(&origin, &node.catalog, SWEEP_ALL).await;
    assert!(swept.unwrap_err().to_string().contains("is it mounted?"));

    // The node continues without intervention.
    node.mount("storage", "beneath");
    rounds(&mut service).await;
    assert_eq!(origin.doubt(), None);
    assert_eq!(node.status(meanwhile.0), Status::Ready);
    for video in [before, meanwhile] {
        assert!(plays(&origin, video).await);
    }
}

#[tokio::test]
async fn no_video_is_lost_if_storage_is_unmounted_while_a_node_runs() {
    let node = Node::new().await;
    let (mut service, origin) = node.start();
    rounds(&mut service).await;
    // Unmount between two checks of the origin.
    node.mount("none", "storage");
    let meanwhile = node.video(1).await;
    rounds(&mut service).await;
    assert_eq!(node.status(meanwhile.0), Status::Rendering);
    node.mount("storage", "beneath");
    rounds(&mut service).await;
    assert_eq!(node.status(meanwhile.0), Status::Ready);
    assert!(plays(&origin, meanwhile).await);
}

#[tokio::test]
async fn an_origin_without_a_marker_is_recognised_by_its_videos() {
    let node = Node::new().await;
    let video = node.video(1).await;
    let (mut service, _) = node.start();
    rounds(&mut service).await;
    // Simulate an origin written by a version that had no markers.
    std::fs::remove_dir_all(node.path("shared/nodes")).unwrap();
    std::fs::remove_file(node.path("origin.json")).unwrap();
    let (mut service, origin) = node.start();
    let next = node.video(2).await;
    rounds(&mut service).await;
    assert_eq!((node.status(next.0), origin.doubt()), (Status::Ready, None));
    assert!(plays(&origin, video).await);
}

#[tokio::test]
async fn everything_is_rendered_again_for_an_accepted_origin() {
    let node = Node::new().await;
    let published = node.video(1).await;
    let (mut service, _) = node.start();
    rounds(&mut service).await;
    // Publish everything of this video except its playlists.
    let half = node.video(2).await;
    service.reconcile().await;
    assert_eq!(node.status(half.0), Status::Rendering);

    node.mount("none", "lost");
    let (mut service, origin) = node.start();
    rounds(&mut service).await;
    assert!(origin.doubt().is_some());
    let cluster = node.catalog.cluster().unwrap();
    origin.accept(cluster).await.unwrap();
    let generation = node.catalog.read(|c| c.generation(published.1).cloned());
    let generation = generation.unwrap();
    assert!(!missing::is_whole(&origin, &generation).await.unwrap());
    rounds(&mut service).await;
    for video in [published, half] {
        assert_eq!(node.status(video.0), Status::Rendering);
        fixture::render(&node.catalog, video.0, &node.path("outbox")).await;
    }
    rounds(&mut service).await;
    for video in [published, half] {
        assert_eq!(node.status(video.0), Status::Ready);
        assert!(plays(&origin, video).await);
    }
    assert!(missing::is_whole(&origin, &generation).await.unwrap());
    // A single missing file makes the generation incomplete.
    let base = names::folder(published.0, published.1);
    let list = origin.list(&base).await.unwrap();
    let segment = list.keys().find(|key| key.contains(".m4s")).unwrap();
    origin.delete(segment).await.unwrap();
    assert!(!missing::is_whole(&origin, &generation).await.unwrap());
}

#[tokio::test]
async fn a_leader_without_the_mount_does_not_start_a_second_origin() {
    let node = Node::new().await;
    let (video, _) = node.video(1).await;
    let (mut service, _) = node.start();
    service.reconcile().await;
    assert_eq!(node.status(video), Status::Rendering);
    // The next leader has never seen the origin, and no video is complete yet.
    node.mount("none", "storage");
    std::fs::remove_file(node.path("origin.json")).unwrap();
    let (mut service, origin) = node.start();
    service.reconcile().await;
    assert!(is_empty(&node.path("shared")));
    let problem = origin.publish_problem().unwrap();
    assert!(problem.contains("is empty"), "{problem}");
}

#[tokio::test]
async fn nothing_is_written_to_the_mount_point_before_the_next_periodic_check() {
    let node = Node::new().await;
    node.video(1).await;
    let (mut service, _) = node.start();
    rounds(&mut service).await;

    node.mount("none", "storage");
    let meanwhile = node.video(2).await;
    rounds(&mut service).await;
    assert!(is_empty(&node.path("shared")));

    node.mount("storage", "bare");
    rounds(&mut service).await;
    assert_eq!(node.status(meanwhile.0), Status::Ready);
}

#[tokio::test]
async fn nothing_is_rendered_again_while_storage_is_unmounted() {
    let node = Node::new().await;
    let (video, _) = node.video(1).await;
    let (mut service, _) = node.start();
    rounds(&mut service).await;
    node.mount("none", "storage");
    assert!(service.scrub().await.is_err());
    assert_eq!(node.status(video), Status::Ready);
}

#[tokio::test]
async fn a_new_cluster_leaves_another_clusters_origin_alone_until_it_is_accepted() {
    let node = Node::new().await;
    let files = node.add_other_cluster();
    let (video, _) = node.video(1).await;
    let (mut service, origin) = node.start();
    rounds(&mut service).await;
    let refused = node.sweep(&origin).await.unwrap();
    assert!(refused.contains("belongs to another cluster"), "{refused}");
    assert_eq!(origin.list("").await.unwrap().len(), files.len());
    assert_eq!(node.status(video), Status::Rendering);

    let cluster = node.catalog.cluster().unwrap();
    let replaced = origin.accept(cluster).await.unwrap();
    assert_eq!(replaced.first(), Some(&ClusterId::LEAST));
    rounds(&mut service).await;
    assert_eq!(node.status(video), Status::Ready);
    assert_eq!(node.sweep(&origin).await, None);
    assert!(!files.iter().any(|file| file.exists()));
}

#[tokio::test]
async fn a_cluster_publishes_to_a_shared_origin_but_does_not_sweep_it() {
    let node = Node::new().await;
    let (mut service, origin) = node.start();
    rounds(&mut service).await;
    let files = node.add_other_cluster();
    let refused = node.sweep(&origin).await.unwrap();
    assert!(refused.contains("origin accept"), "{refused}");
    assert!(files.iter().all(|file| file.exists()));
    let (video, _) = node.video(1).await;
    rounds(&mut service).await;
    assert_eq!(node.status(video), Status::Ready);
}
