//! Tests of the running service with an origin that is slow, full or written to by another node.

use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::library::video::Status;
use catalog::render::generation::Stage;
use media::hls::names;
use protocol::cluster::node_status::StatusReport;
use protocol::id::VideoId;
use protocol::media::manifest::Manifest;
use tokio::time::sleep;

use super::queue::{Finished, Outcome, Queue};
use super::*;
use crate::faults::{Fault, Faulty};
use crate::{fixture, sweep};

struct Setup {
    outbox: tempfile::TempDir,
    catalog: Handle,
    store: Faulty,
    origin: Origin,
    statuses: watch::Sender<Table>,
}

impl Setup {
    /// The store has no conditional puts, like a folder.
    async fn new() -> Self {
        let store = Faulty::default();
        Self {
            outbox: tempfile::tempdir().unwrap(),
            catalog: fixture::library().await,
            origin: Origin::over(Arc::new(store.clone()), false),
            store,
            statuses: watch::Sender::default(),
        }
    }

    fn service(&self) -> Service {
        let options = Options {
            retired_grace: Duration::from_hours(26),
            statuses: self.statuses.subscribe(),
            ..fixture::options(self.outbox.path())
        };
        Service::new(options, self.catalog.clone(), self.origin.clone())
    }

    fn start(&self) {
        tokio::spawn(self.service().run(CancellationToken::new()));
    }

    async fn video(&self, number: u128) -> (VideoId, GenerationId) {
        let name = format!("{number}.mov");
        let made = fixture::probed(&self.catalog, number, &name, &number.to_be_bytes()).await;
        fixture::render(&self.catalog, made.0, self.outbox.path()).await;
        made
    }

    fn status(&self, video: VideoId) -> Status {
        self.catalog.read(|c| c.video(video).unwrap().status)
    }

    async fn delete(&self, video: VideoId) {
        let delete = Command::DeleteVideo { video };
        self.catalog.propose(Caller::Node, delete).await.unwrap();
    }

    async fn playlists(&self, video: VideoId) -> Vec<String> {
        let objects = self.origin.list(&format!("hls/{video}")).await.unwrap();
        crate::plan::removal(objects.into_keys()).playlists
    }

    /// Reports that this node, the leader, can't publish, and that another voter can.
    async fn lose_turn(&self) {
        let other = NodeId(2);
        let node = Box::new(testkit::cluster::voter(other));
        let announce = Command::AnnounceNode { node };
        self.catalog.propose(Caller::Node, announce).await.unwrap();
        // Reports age by the wall clock. These stay current however slowly the test runs.
        let at = now() + protocol::time::Span::from_secs(3600);
        let mut own = StatusReport::empty(fixture::ME, at);
        own.publish_problem = Some("the origin is not responding".to_owned());
        let reports = [(fixture::ME, own), (other, StatusReport::empty(other, at))];
        self.statuses.send_replace(Arc::new(reports.into()));
    }
}

async fn seconds(count: u64) {
    sleep(Duration::from_secs(count)).await;
}

#[tokio::test(start_paused = true)]
async fn a_stuck_unit_does_not_delay_later_videos() {
    let setup = Setup::new().await;
    let (stuck, _) = setup.video(1).await;
    setup.store.stall(&format!("hls/{stuck}/"));
    setup.start();
    seconds(5).await;
    let (later, _) = setup.video(2).await;
    seconds(1).await;
    assert_eq!(setup.status(stuck), Status::Rendering);
    assert_eq!(setup.status(later), Status::Ready);
}

#[tokio::test(start_paused = true)]
async fn a_video_deleted_during_a_playlist_write_keeps_no_playlists() {
    for slow_playlist in [names::MASTER, "720p/media.m3u8"] {
        for is_complete in [true, false] {
            let setup = Setup::new().await;
            let probe = fixture::long_probe();
            let (video, _) = fixture::probed_as(&setup.catalog, 1, "a.mov", b"a", probe).await;
            let is_rendered = |unit| is_complete || matches!(unit, Unit::Piece(0) | Unit::Audio(_));
            fixture::render_some(&setup.catalog, video, setup.outbox.path(), is_rendered).await;
            setup.service().reconcile().await;
            setup.store.delay(slow_playlist, Duration::from_secs(4));
            setup.start();
            seconds(2).await;

            setup.delete(video).await;
            seconds(5).await;

            assert_eq!(setup.store.broken(), [""; 0]);
            assert_eq!(setup.playlists(video).await, [""; 0]);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_video_deleted_while_the_writer_is_busy_gets_no_playlists() {
    let setup = Setup::new().await;
    let (slow, _) = setup.video(1).await;
    let (deleted, _) = setup.video(2).await;
    setup.service().reconcile().await;
    setup
        .store
        .delay(&format!("hls/{slow}/"), Duration::from_secs(4));
    setup.start();
    seconds(2).await;
    assert_eq!(setup.status(deleted), Status::Rendering);

    setup.delete(deleted).await;
    seconds(20).await;

    assert_eq!(setup.status(slow), Status::Ready);
    assert_eq!(setup.playlists(deleted).await, [""; 0]);
}

#[tokio::test(start_paused = true)]
async fn a_stuck_playlist_does_not_delay_the_deletion_of_another_video() {
    let setup = Setup::new().await;
    let (deleted, _) = setup.video(1).await;
    setup.start();
    seconds(2).await;
    setup.store.stall(names::MASTER);
    setup.video(2).await;
    seconds(2).await;
    assert!(!setup.playlists(deleted).await.is_empty());

    setup.delete(deleted).await;
    seconds(1).await;

    assert_eq!(setup.playlists(deleted).await, [""; 0]);
}

#[tokio::test(start_paused = true)]
async fn a_playlist_that_another_node_writes_after_the_deletion_is_removed() {
    let setup = Setup::new().await;
    let (video, generation) = setup.video(1).await;
    setup.start();
    seconds(2).await;
    setup.delete(video).await;
    seconds(30).await;

    let master = names::key(video, generation, names::MASTER);
    let headers = uploader::headers(names::MASTER);
    let text = Bytes::from("#EXTM3U\n");
    setup.origin.put_with(&master, text, headers).await.unwrap();
    seconds(95).await;

    assert_eq!(setup.playlists(video).await, [""; 0]);
    let folder = names::folder(video, generation);
    let segments = setup.origin.list(&folder).await.unwrap();
    assert!(!segments.is_empty(), "the grace period still applies");
}

#[tokio::test(start_paused = true)]
async fn an_idle_node_reports_a_lasting_problem_and_its_end() {
    let setup = Setup::new().await;
    setup.store.fail_at(0, Fault::Before);
    setup.start();
    sleep(Duration::from_millis(500)).await;
    assert_eq!(setup.origin.publish_problem(), None, "one failed request");
    seconds(1).await;
    let problem = setup.origin.publish_problem().unwrap();
    assert!(problem.contains("cannot be written (HTTP 503"), "{problem}");
    setup.store.heal();
    seconds(6).await;
    assert_eq!(setup.origin.publish_problem(), None);
    assert!(setup.origin.list("nodes").await.unwrap().is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_full_origin_is_reported_and_can_be_emptied() {
    let setup = Setup::new().await;
    let (old, generation) = setup.video(1).await;
    setup.start();
    seconds(2).await;
    // Small objects still fit, but a manifest doesn't.
    setup.store.limit_size(Some(100));
    let (new, _) = setup.video(2).await;
    seconds(4).await;
    let problem = setup.origin.publish_problem().unwrap();
    assert!(problem.contains("origin sweep --retired"), "{problem}");
    assert_eq!(setup.origin.read_problem(), None);

    setup.delete(old).await;
    let folder = names::folder(old, generation);
    for retired in [false, true] {
        let options = sweep::Options {
            grace: Duration::from_hours(24),
            dry_run: false,
            retired,
            list_max: 0,
            every: None,
        };
        let swept = sweep::run(&setup.origin, &setup.catalog, options).await;
        assert_eq!(swept.unwrap().gone.is_empty(), !retired);
        let left = setup.origin.list(&folder).await.unwrap();
        assert_eq!(left.is_empty(), retired);
    }

    setup.store.limit_size(None);
    seconds(10).await;
    assert_eq!(setup.origin.publish_problem(), None);
    assert_eq!(setup.status(new), Status::Ready);
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_cannot_publish_leaves_playlists_to_another_node() {
    let setup = Setup::new().await;
    let (video, _) = setup.video(1).await;
    setup.lose_turn().await;
    setup.start();
    seconds(2).await;
    assert_eq!(setup.status(video), Status::Rendering);
    setup.statuses.send_replace(Table::default());
    seconds(2).await;
    assert_eq!(setup.status(video), Status::Ready);
}

#[tokio::test(start_paused = true)]
async fn a_node_repairs_a_final_playlist_that_its_late_write_replaced() {
    let setup = Setup::new().await;
    let (catalog, outbox) = (&setup.catalog, setup.outbox.path());
    let probe = fixture::long_probe();
    let (video, generation) = fixture::probed_as(catalog, 1, "a.mov", b"original", probe).await;
    let first = |unit| matches!(unit, Unit::Piece(0) | Unit::Audio(_));
    fixture::render_some(catalog, video, outbox, first).await;
    let (mut hung, mut other) = (setup.service(), setup.service());
    hung.reconcile().await;
    hung.reconcile().await;
    let key = names::key(video, generation, "720p/media.m3u8");
    let growing = setup.origin.get(&key, u64::MAX).await.unwrap();

    fixture::render(catalog, video, outbox).await;
    other.reconcile().await;
    other.reconcile().await;
    let complete = setup.origin.get(&key, u64::MAX).await.unwrap();
    assert_ne!(complete, growing);

    hung.reconcile().await;
    setup.origin.put(&key, growing).await.unwrap();
    seconds(2).await;
    hung.reconcile().await;
    assert_eq!(setup.origin.get(&key, u64::MAX).await.unwrap(), complete);
}

#[tokio::test]
async fn a_superseded_result_does_not_replace_the_published_manifest() {
    let setup = Setup::new().await;
    let (video, generation) = setup.video(1).await;
    let mut service = setup.service();
    let all = units::finished(&service.context);
    let stale = *all.iter().find(|it| it.unit == Unit::Stills).unwrap();
    service.reconcile().await;
    let key = names::key(video, generation, &names::unit_manifest(Unit::Stills));
    let published = setup.origin.get(&key, u64::MAX).await.unwrap();

    let folder = unit_folder(setup.outbox.path(), generation, Unit::Stills);
    std::fs::create_dir_all(&folder).unwrap();
    let different = [&published[..], b"\n"].concat();
    std::fs::write(folder.join(Manifest::FILE_NAME), different).unwrap();
    let (_, outcome) = Box::pin(units::publish(&service.context, stale)).await;
    assert_eq!(outcome, Outcome::Done);
    assert_eq!(setup.origin.get(&key, u64::MAX).await.unwrap(), published);
}

#[tokio::test]
async fn a_delayed_write_does_not_replace_a_newer_manifest() {
    let data = tempfile::tempdir().unwrap();
    let folder = Origin::open("file://./origin", data.path()).unwrap();
    for origin in [folder, Origin::in_memory()] {
        let key = "hls/v/g/units/stills.json";
        // Both nodes found no manifest before they wrote theirs.
        let write =
            |text: &'static str| uploader::write_manifest(&origin, key, Bytes::from(text), None);
        write("newer").await.unwrap();
        assert!(write("older").await.is_err());
        assert_eq!(origin.get(key, u64::MAX).await.unwrap(), "newer");
    }
}

#[test]
fn units_run_concurrently_except_during_an_outage() {
    let id = uuid::Uuid::from_u128(1);
    let piece = |number| Finished {
        video: VideoId::from_uuid(id),
        generation: GenerationId::from_uuid(id),
        unit: Unit::Piece(number),
        epoch: 1,
        is_on_demand: false,
    };
    let start_all = |queue: &mut Queue, now| -> Vec<Finished> {
        queue.refill((0..1000).map(piece).collect(), now);
        std::iter::from_fn(|| queue.start(now)).collect()
    };
    let (mut queue, now) = (Queue::default(), Instant::now());
    assert_eq!(start_all(&mut queue, now).len(), 16);
    // A failed unit backs off, and the next one takes its slot.
    queue.finish(piece(0), Outcome::Failed, now);
    assert_eq!(start_all(&mut queue, now), [piece(16)]);
    for number in 1..=16 {
        queue.finish(piece(number), Outcome::Outage, now);
    }
    assert!(start_all(&mut queue, now).is_empty());
    let later = now + Duration::from_secs(2);
    assert_eq!(start_all(&mut queue, later), [piece(0)]);
    queue.finish(piece(0), Outcome::Done, later);
    assert_eq!(start_all(&mut queue, later).len(), 16);
}

#[tokio::test(start_paused = true)]
async fn an_on_demand_render_is_published_at_once_behind_stuck_units() {
    let setup = Setup::new().await;
    let catalog = &setup.catalog;
    setup.start();
    seconds(1).await;
    // These posters take all slots of the queue, and all of the origin's write permits.
    setup.store.stall("/thumb-");
    for number in 10..30 {
        setup.video(number).await;
    }
    let (video, parent) =
        fixture::probed_as(catalog, 9, "a.mov", b"a", fixture::long_probe()).await;
    seconds(1).await;
    let id = fixture::request_segment(catalog, parent, 7).await;
    fixture::render_generation(catalog, id, setup.outbox.path()).await;
    sleep(Duration::from_millis(10)).await;
    let render = catalog.read(|c| Arc::clone(c.generation(id).unwrap()));
    assert_eq!(
        (render.stage, setup.status(video)),
        (Stage::Published, Status::Rendering)
    );
}

#[tokio::test(start_paused = true)]
async fn an_on_demand_render_has_no_playlists_and_is_removed_soon() {
    let setup = Setup::new().await;
    let (catalog, origin) = (&setup.catalog, &setup.origin);
    let (video, parent) =
        fixture::probed_as(catalog, 1, "a.mov", b"a", fixture::long_probe()).await;
    let id = fixture::request_segment(catalog, parent, 7).await;
    fixture::render_generation(catalog, id, setup.outbox.path()).await;
    setup.start();
    seconds(5).await;
    let render = catalog.read(|c| Arc::clone(c.generation(id).unwrap()));
    let folder = names::folder(video, id);
    let keys = origin.list(&folder).await.unwrap();
    assert!(keys.contains_key(&origin::last_written(&render)));
    assert!(keys.keys().all(|key| !key.contains(".m3u8")), "{keys:?}");
    assert!(crate::missing::is_whole(origin, &render).await.unwrap());

    fixture::lose(catalog, id).await;
    seconds(65).await;
    assert!(origin.list(&folder).await.unwrap().is_empty());
    assert!(catalog.read(|c| c.generation(id).is_none()));
}

#[tokio::test(start_paused = true)]
async fn a_limited_link_gets_few_units_at_a_time_and_the_small_ones_first() {
    let setup = Setup::new().await;
    setup.video(1).await;
    let service = setup.service();
    assert!(units::outbox_bytes(&service.context) > 0);
    let (mut queue, now) = (Queue::default(), Instant::now());
    queue.set_limited(true);
    queue.refill(units::finished(&service.context), now);
    let started = std::iter::from_fn(|| queue.start(now)).map(|it| it.unit);
    assert_eq!(started.collect::<Vec<_>>(), [Unit::Audio(0), Unit::Stills]);
}

#[tokio::test(start_paused = true)]
async fn videos_whose_files_are_gone_are_rendered_again() {
    let setup = Setup::new().await;
    let mut videos = Vec::new();
    for number in 1..=4 {
        videos.push(setup.video(number).await);
    }
    setup.start();
    seconds(5).await;
    let files = async |index: usize| -> Vec<String> {
        let folder = names::folder(videos[index].0, videos[index].1);
        let keys = setup.origin.list(&folder).await.unwrap().into_keys();
        keys.collect()
    };
    // The first pass checks every file of the first video.
    let segment = files(0).await.into_iter().find(|key| key.contains(".m4s"));
    setup.origin.delete_all(segment).await.unwrap();
    setup.origin.delete_all(files(1).await).await.unwrap();
    // This playlist is missing only briefly.
    let master = names::key(videos[2].0, videos[2].1, names::MASTER);
    setup.origin.delete(&master).await.unwrap();
    seconds(10).await;
    setup.origin.put(&master, Bytes::new()).await.unwrap();
    seconds(30).await;
    let statuses: Vec<Status> = videos.iter().map(|it| setup.status(it.0)).collect();
    assert_eq!(statuses[..2], [Status::Rendering; 2]);
    assert_eq!(statuses[2..], [Status::Ready; 2]);
}
