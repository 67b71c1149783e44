//! Tests of copying generations between origins, and from their second copies.

use bytes::Bytes;
use catalog::library::trash::TrashCommand;
use node_storage::bandwidth::Link;
use node_storage::renditions::{Store, keeper};
use protocol::id::VideoId;

use super::*;
use crate::fixture;

/// A published video in an origin.
struct Library {
    data: tempfile::TempDir,
    catalog: raft::Handle,
    origin: Origin,
    video: VideoId,
    generation: Arc<Generation>,
}

impl Library {
    async fn new() -> Self {
        let (data, catalog) = (tempfile::tempdir().unwrap(), fixture::library().await);
        let (origin, outbox) = (Origin::in_memory(), data.path().join("outbox"));
        let (video, id) = fixture::probed(&catalog, 1, "a.mov", b"original").await;
        fixture::render(&catalog, video, &outbox).await;

        let options = fixture::options(&outbox);
        let mut publisher = crate::Service::new(options, catalog.clone(), origin.clone());
        for _ in 0..3 {
            Box::pin(publisher.reconcile()).await;
        }
        Self {
            generation: catalog.read(|all| all.generation(id).cloned().unwrap()),
            data,
            catalog,
            origin,
            video,
        }
    }

    async fn copy_to(&self, target: &Origin) -> bool {
        let source = Source::Origin(&self.origin);
        let copied = copy::generation(source, target, &self.generation);
        Box::pin(copied).await.unwrap()
    }

    /// Gives this node the second copies of an origin on the disk of the lost node `gone`.
    async fn keep_second_copies(&self) -> Renditions {
        let section = node_base::config::Origin {
            nodes: vec!["gone".to_owned()],
            ..Default::default()
        };
        let hosted = Origin::from_section(&section, self.data.path(), &|_| None).unwrap();
        let guard = node_storage::folders::Guard::default();
        let store = Store::open(self.data.path(), guard).unwrap();
        let renditions = Renditions::alone(store, &self.catalog).with_origin(hosted.into());

        let origin = self.origin.clone().into();
        let keeper = keeper::Service::new(renditions.clone(), &origin, Link::unlimited(), 0);
        let shutdown = CancellationToken::new();
        let running = tokio::spawn(keeper.run(shutdown.clone()));
        sleep(Duration::from_secs(15)).await;
        shutdown.cancel();
        running.await.unwrap();
        renditions
    }
}

async fn contents(origin: &Origin) -> BTreeMap<String, Bytes> {
    let mut contents = BTreeMap::new();
    for key in origin.list("hls").await.unwrap().into_keys() {
        contents.insert(key.clone(), origin.get(&key, 1 << 20).await.unwrap());
    }
    contents
}

#[tokio::test]
async fn a_copy_resumes_after_any_missing_or_outdated_file() {
    let (library, target) = (Library::new().await, Origin::in_memory());
    let expected = contents(&library.origin).await;
    assert!(expected.len() > 10 && library.copy_to(&target).await);

    for (key, bytes) in &expected {
        if media::hls::names::hash_in(key).is_some() {
            target.delete(key).await.unwrap();
        } else {
            target
                .put(key, vec![b'x'; bytes.len()].into())
                .await
                .unwrap();
        }
        assert!(library.copy_to(&target).await);
        assert_eq!(contents(&target).await, expected, "{key}");
    }
}

#[tokio::test]
async fn a_damaged_file_is_not_copied_and_no_playlist_names_it() {
    let (library, target) = (Library::new().await, Origin::in_memory());
    let files = contents(&library.origin).await;
    let (key, bytes) = files.iter().find(|(key, _)| key.contains(".m4s")).unwrap();
    let damaged = vec![0; bytes.len()].into();
    library.origin.put(key, damaged).await.unwrap();

    assert!(!library.copy_to(&target).await);
    let copied = contents(&target).await;
    assert!(!copied.contains_key(key));
    assert!(!copied.keys().any(|key| key.contains(".m3u8")));
}

#[tokio::test(start_paused = true)]
async fn a_new_origin_is_filled_from_second_copies_even_for_the_trash() {
    let library = Library::new().await;
    let renditions = library.keep_second_copies().await;
    let stored_bytes = renditions.second_copies().stored_bytes;
    assert_eq!(stored_bytes, size_bytes(&library.generation));

    let trash = Command::Trash(TrashCommand::Put {
        video: library.video,
    });
    library.catalog.propose(Caller::Node, trash).await.unwrap();
    let (renditions, target) = (library.keep_second_copies().await, Origin::in_memory());
    for generation in library.catalog.read(stored_generations).values() {
        let repaired = missing::repair(&library.catalog, &target, Some(&renditions), generation);
        Box::pin(repaired).await.unwrap();
    }
    assert_eq!(contents(&target).await, contents(&library.origin).await);
}

#[tokio::test]
async fn a_video_without_a_second_copy_is_rendered_again() {
    let Library {
        catalog,
        generation,
        ..
    } = Library::new().await;

    let empty = Origin::in_memory();
    Box::pin(missing::repair(&catalog, &empty, None, &generation))
        .await
        .unwrap();

    let stage = catalog.read(|all| all.generation(generation.id).unwrap().stage);
    assert_eq!(stage, Stage::Building);
}

#[tokio::test]
async fn a_second_name_for_the_origin_is_recognised() {
    let data = tempfile::tempdir().unwrap();
    let open = |name: &str| Origin::open(&format!("file://./{name}"), data.path()).unwrap();
    let source = open("origin");
    std::os::unix::fs::symlink(data.path().join("origin"), data.path().join("export")).unwrap();

    assert!(is_same_store(&source, &open("export")).await.unwrap());
    assert!(!is_same_store(&source, &open("other")).await.unwrap());
}
