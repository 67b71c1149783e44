//! Tests of moves, and of copying generations between origins and from their second copies.

use std::collections::BTreeMap;

use bytes::Bytes;
use catalog::cluster::origin::Plan;
use catalog::library::trash::TrashCommand;
use catalog::library::video::Status;
use catalog::placement::MarkDamaged;
use media::hls::names;
use node_storage::bandwidth::Link;
use node_storage::renditions::{Store, keeper, size_bytes};
use protocol::id::{BlobHash, VideoId};
use protocol::job::Unit;
use testkit::commands;

use super::*;
use crate::faults::Faulty;
use crate::{fixture, uploader};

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

    async fn propose(&self, command: Command) {
        self.catalog.propose(Caller::Node, command).await.unwrap();
    }

    /// Adds a video whose units are rendered, but not published.
    async fn add_rendered(&self) {
        let (catalog, probe) = (&self.catalog, fixture::long_probe());
        let (video, _) = fixture::probed_as(catalog, 2, "b.mov", b"long", probe).await;
        fixture::render(catalog, video, &self.data.path().join("outbox")).await;
    }

    /// Publishes a rendered unit, even if publishing is paused, like a node whose report is late.
    async fn publish_unit(&self) {
        let (generation, unit, epoch) = self.catalog.read(|all| {
            let (generation, unit, epoch) = all.rendered_units_on(fixture::ME).next().unwrap();
            (Generation::clone(generation), unit, epoch)
        });
        let folder = self
            .data
            .path()
            .join(format!("outbox/{}/{unit}", generation.id));
        let (base, keep) = (origin::folder_of(&generation), crate::OnWritten::default());

        let uploaded = uploader::upload_files(&self.origin, &base, unit, &folder, &keep);
        let (_, manifest) = Box::pin(uploaded).await.unwrap();
        let key = origin::key_of(&generation, &names::unit_manifest(unit));
        self.origin.put(&key, manifest).await.unwrap();
        self.propose(commands::publish_unit(generation.id, unit, epoch))
            .await;
    }

    /// Starts a move to `target`, and returns the mover's reports.
    async fn start_move(&self, target: &Faulty) -> watch::Receiver<Option<MoveReport>> {
        let plan = Plan {
            from: Location::default(),
            to: Location::default(),
            mover: fixture::ME,
            is_lost: false,
        };
        let begin = ClusterCommand::Origin(OriginCommand::Move(Box::new(plan)));
        self.propose(Command::Cluster(begin)).await;

        let target = Origin::over(Arc::new(target.clone()), true);
        let store = Store::open(self.data.path(), <_>::default()).unwrap();
        let (report, reports) = watch::channel(None);
        let service = Service {
            catalog: self.catalog.clone(),
            cluster: ClusterId::LEAST,
            origin: self.origin.clone().into(),
            open: Arc::new(move |_| Ok(target.clone())),
            renditions: Renditions::alone(store, &self.catalog),
            statuses: watch::channel(Arc::default()).1,
            report,
        };
        tokio::spawn(service.run(CancellationToken::new()));
        reports
    }

    async fn wait_for(&self, step: Step) {
        let has_begun = || self.catalog.read(|all| all.origin().step() == Some(step));
        let began = Instant::now();
        while !has_begun() {
            assert!(began.elapsed() < Duration::from_hours(1), "{step:?}");
            sleep(Duration::from_millis(100)).await;
        }
    }

    fn status(&self) -> Status {
        self.catalog
            .read(|all| all.video(self.video).unwrap().status)
    }

    async fn copy_to(&self, target: &Origin) -> bool {
        let source = Source::Origin(&self.origin);
        let copied = copy::generation(source, target, &self.generation, None, &|_| {});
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

#[tokio::test(start_paused = true)]
async fn a_pause_ends_in_time_and_no_late_unit_is_left_behind() {
    let (library, target) = (Library::new().await, Faulty::default());
    library.add_rendered().await;
    let reports = library.start_move(&target).await;
    library.wait_for(Step::Closing).await;
    let paused_at = Instant::now();

    target.delay("hls", Duration::from_secs(20));
    library.publish_unit().await;
    library.wait_for(Step::Copying).await;
    assert!(paused_at.elapsed() < Duration::from_secs(8));
    assert!(reports.borrow().as_ref().unwrap().problem.is_some());

    library.wait_for(Step::Filling).await;
    let target = Origin::over(Arc::new(target), true);
    assert_eq!(contents(&target).await, contents(&library.origin).await);
}

#[tokio::test]
async fn only_newly_published_units_are_a_change() {
    let (library, mut progress) = (Library::new().await, Progress::default());
    let mut pass = || {
        let changes = progress.changes(&library.catalog.read(stored_generations));
        let mut units = 0;
        for (generation, base) in &changes {
            units += copy::new_units(generation, base.as_deref()).count();
            let copied = Copied {
                generation: Arc::clone(generation),
                is_complete: true,
            };
            progress.copied.insert(generation.id, copied);
        }
        (changes.len(), units)
    };
    let (catalog, outbox) = (&library.catalog, library.data.path().join("outbox"));
    let (video, _) = fixture::probed_as(catalog, 2, "b.mov", b"long", fixture::long_probe()).await;
    fixture::render_some(catalog, video, &outbox, |unit| unit != Unit::Piece(3)).await;
    library.publish_unit().await;
    pass();

    fixture::render(catalog, video, &outbox).await;
    assert_eq!(pass(), (0, 0));
    library.publish_unit().await;
    assert_eq!(pass(), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn a_problem_is_reported_until_the_move_continues() {
    let (library, target) = (Library::new().await, Faulty::default());
    // This admits the marker, but not every manifest.
    target.limit_size(Some(600));
    let mut reports = library.start_move(&target).await;
    sleep(Duration::from_secs(10)).await;

    let problem = |report: &Option<MoveReport>| report.as_ref().unwrap().problem.clone();
    assert!(
        problem(&reports.borrow())
            .unwrap()
            .contains("the store is full")
    );
    let cleared = reports.wait_for(|report| problem(report).is_none());
    assert!(
        tokio::time::timeout(Duration::from_mins(1), cleared)
            .await
            .is_err()
    );

    target.limit_size(None);
    library.wait_for(Step::Closing).await;
    assert_eq!(problem(&reports.borrow()), None);
}

#[tokio::test(start_paused = true)]
async fn progress_counts_the_files_of_an_unfinished_copy() {
    let (library, target) = (Library::new().await, Faulty::default());
    target.stall(".m4s");
    let reports = library.start_move(&target).await;
    sleep(Duration::from_secs(10)).await;

    let report = reports.borrow().clone().unwrap();
    assert!(
        (1..report.total_bytes).contains(&report.done_bytes),
        "{report:?}"
    );
}

#[tokio::test]
async fn a_copy_resumes_after_any_missing_or_outdated_file() {
    let (library, target) = (Library::new().await, Origin::in_memory());
    let expected = contents(&library.origin).await;
    assert!(expected.len() > 10 && library.copy_to(&target).await);

    for (key, bytes) in &expected {
        if names::hash_in(key).is_some() {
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
        let repaired = missing::repair(
            &library.catalog,
            &target,
            Some(&renditions),
            generation,
            &|_| {},
        );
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
    Box::pin(missing::repair(
        &catalog,
        &empty,
        None,
        &generation,
        &|_| {},
    ))
    .await
    .unwrap();

    let stage = catalog.read(|all| all.generation(generation.id).unwrap().stage);
    assert_eq!(stage, Stage::Building);
}

#[tokio::test]
async fn a_video_without_an_original_is_lost_only_if_nothing_plays() {
    let library = Library::new().await;
    let Library {
        catalog,
        origin,
        generation,
        ..
    } = &library;
    let lose_original = MarkDamaged {
        node: fixture::ME,
        blobs: vec![BlobHash::of(b"original")],
    };
    library
        .propose(Command::Cluster(ClusterCommand::MarkDamaged(lose_original)))
        .await;
    let repair = || Box::pin(missing::repair(catalog, origin, None, generation, &|_| {}));

    let mut segments: Vec<String> = contents(origin).await.into_keys().collect();
    segments.retain(|key| names::Kind::of(key) == Some(names::Kind::Segment));
    origin.delete(&segments[0]).await.unwrap();
    repair().await.unwrap();
    assert_eq!(library.status(), Status::Ready);

    origin.delete_all(segments).await.unwrap();
    repair().await.unwrap();
    assert_eq!(library.status(), Status::Rendering);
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
