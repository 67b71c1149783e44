//! Tests of publishing to an in-memory store: objects, write order and crash recovery.

use std::time::Duration;

use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::library::video::Status;
use catalog::transcript::recognition::RecognitionCommand;
use coordinator::raft::Handle;
use media::hls::names;
use media::hls::names::Kind;
use node_storage::blob::fixture::propose;
use node_storage::origin::Origin;
use node_storage::origin::fake_store::{Behaviour, FakeStore};
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Unit;
use testkit::{commands, samples};
use tokio_util::sync::CancellationToken;

use super::faults::{Fault, Faulty};
use super::service::unit_folder;
use super::{OnWritten, Service, fixture, retention, uploader};

struct Setup {
    outbox: tempfile::TempDir,
    catalog: Handle,
    origin: Origin,
    video: VideoId,
    generation: GenerationId,
}

async fn setup() -> Setup {
    let outbox = tempfile::tempdir().unwrap();
    let catalog = fixture::library().await;
    let (video, generation) = fixture::probed(&catalog, 1, "a.mov", b"original").await;
    fixture::render(&catalog, video, outbox.path()).await;
    Setup {
        outbox,
        catalog,
        origin: Origin::in_memory(),
        video,
        generation,
    }
}

impl Setup {
    fn service(&self) -> Service {
        let options = fixture::options(self.outbox.path());
        Service::new(options, self.catalog.clone(), self.origin.clone())
    }

    async fn keys(&self) -> Vec<String> {
        let base = names::folder(self.video, self.generation);
        let keys = self.origin.list(&base).await.unwrap();
        keys.into_keys()
            .map(|key| key[base.len() + 1..].to_owned())
            .collect()
    }

    fn status(&self) -> Status {
        self.catalog.read(|c| c.video(self.video).unwrap().status)
    }
}

#[tokio::test]
async fn a_rendered_video_is_published_and_its_outbox_emptied() {
    let setup = setup().await;
    let mut service = setup.service();
    assert!(service.reconcile().await.fine);
    assert!(
        setup
            .keys()
            .await
            .iter()
            .all(|key| Kind::of(key) != Some(Kind::Playlist))
    );
    assert_eq!(setup.status(), Status::Rendering);
    assert!(service.reconcile().await.fine);
    assert_eq!(setup.status(), Status::Ready);
    let key = names::key(setup.video, setup.generation, "1080p/media.m3u8");
    let text = setup.origin.get(&key, 1 << 20).await.unwrap();
    let text = std::str::from_utf8(&text).unwrap();
    assert!(text.contains("#EXTINF:2.002000,\n000000-"), "{text}");
    let keys = setup.keys().await;
    for expected in [
        "master.m3u8",
        "720p/media.m3u8",
        "audio/media.m3u8",
        "units/piece-0000.json",
        "units/stills.json",
    ] {
        assert!(
            keys.iter().any(|key| key == expected),
            "{expected} in {keys:?}"
        );
    }
    let generation = setup.outbox.path().join(setup.generation.to_string());
    assert_eq!(std::fs::read_dir(&generation).unwrap().count(), 0);
    service.clean_outbox().await.unwrap();
    assert!(!generation.exists());
}

#[tokio::test]
async fn recognised_speech_is_published_without_playlists() {
    let mut setup = setup().await;
    let (catalog, video) = (setup.catalog.clone(), setup.video);
    let (file, upload) = fixture::open(&catalog, 2, "tiny.ggml", 5).await;
    let language = None;
    for command in [
        commands::complete_upload(upload, BlobHash::of(b"model"), fixture::ME),
        Command::Recognition(RecognitionCommand::SetModel { file }),
        Command::Recognition(RecognitionCommand::Transcribe { video, language }),
    ] {
        catalog.propose(Caller::Node, command).await.unwrap();
    }
    let recognition = || catalog.read(|c| c.recognition(video).cloned()).unwrap();
    setup.generation = recognition().building.unwrap();
    fixture::render_generation(&catalog, setup.generation, setup.outbox.path()).await;
    let mut service = setup.service();
    assert!(service.reconcile().await.fine);
    assert!(service.reconcile().await.fine);
    assert_eq!(recognition().published, Some(setup.generation));
    let keys = setup.keys().await;
    assert_eq!(keys.len(), 2, "{keys:?}");
    assert!(keys.contains(&names::unit_manifest(Unit::Speech(0))));
}

#[tokio::test]
async fn published_files_are_added_to_the_viewer_cache() {
    let setup = setup().await;
    let mut service = setup.service();
    let kept: std::sync::Arc<parking_lot::Mutex<Vec<String>>> = std::sync::Arc::default();
    let heard = std::sync::Arc::clone(&kept);
    service.context.options.keep = OnWritten::new(move |key, bytes| {
        assert!(!bytes.is_empty());
        heard.lock().push(key.to_owned());
    });
    service.reconcile().await;
    let kept = kept.lock();
    let base = names::folder(setup.video, setup.generation);
    let first = format!("{base}/1080p/000000-");
    assert!(kept.iter().any(|key| key.starts_with(&first)));
    // Only files with a hash in their name are cached. Manifests are not, because several nodes can
    // overwrite one until the catalogue accepts a result.
    let hashed = |key: &String| names::hash_in(key).is_some();
    assert!(kept.iter().all(hashed), "{kept:?}");
}

#[tokio::test]
async fn a_crash_between_any_two_steps_is_recovered() {
    let setup = setup().await;
    let mut service = setup.service();
    let units: Vec<Unit> = setup.catalog.read(|c| {
        let units = c.rendered_units_on(fixture::ME);
        units.map(|(_, unit, _)| unit).collect()
    });
    // Simulate a kill between writing the files and updating the catalogue, with one truncated
    // file.
    let base = names::folder(setup.video, setup.generation);
    for unit in units {
        let folder = unit_folder(setup.outbox.path(), setup.generation, unit);
        let keep = OnWritten::default();
        let uploaded = uploader::upload_files(&setup.origin, &base, unit, &folder, &keep).await;
        let key = format!("{base}/{}", names::unit_manifest(unit));
        setup.origin.put(&key, uploaded.unwrap().1).await.unwrap();
    }
    let keys = setup.keys().await;
    let segment = keys
        .iter()
        .find(|key| Kind::of(key) == Some(Kind::Segment))
        .unwrap();
    let key = names::key(setup.video, setup.generation, segment);
    let whole = setup.origin.size(&key).await.unwrap();
    setup
        .origin
        .put(&key, Bytes::from_static(b"cut"))
        .await
        .unwrap();
    service.reconcile().await;
    service.reconcile().await;
    assert_eq!(setup.status(), Status::Ready);
    assert_eq!(setup.origin.size(&key).await.unwrap(), whole);
}

#[tokio::test]
async fn units_of_a_lost_or_damaged_outbox_are_rendered_again() {
    for damage in [true, false] {
        let setup = setup().await;
        let folder = unit_folder(setup.outbox.path(), setup.generation, Unit::Stills);
        if damage {
            let still = std::fs::read_dir(&folder).unwrap().find_map(|entry| {
                let path = entry.unwrap().path();
                (path.extension()? == "jpg").then_some(path)
            });
            std::fs::write(still.unwrap(), "something else altogether, and long").unwrap();
        } else {
            std::fs::remove_dir_all(&folder).unwrap();
        }
        let mut service = setup.service();
        service.reconcile().await;
        let again = fixture::waiting(&setup.catalog, setup.video);
        assert_eq!(again.len(), 1, "the posters are rendered again");
        // Skip the backoff by retrying the job manually, as a user could.
        let job = again[0].0;
        propose(&setup.catalog, Command::RetryJob { job }).await;
        fixture::render(&setup.catalog, setup.video, setup.outbox.path()).await;
        service.reconcile().await;
        service.reconcile().await;
        assert_eq!(setup.status(), Status::Ready);
    }
}

#[tokio::test]
async fn a_deleted_video_leaves_nothing_in_the_origin() {
    let setup = setup().await;
    let mut service = setup.service();
    service.reconcile().await;
    service.reconcile().await;
    let delete = Command::DeleteVideo { video: setup.video };
    propose(&setup.catalog, delete).await;
    service.context.options.retired_grace = Duration::from_hours(1);
    assert!(service.reconcile().await.fine);
    let keys = setup.keys().await;
    assert!(
        !keys.is_empty() && keys.iter().all(|key| Kind::of(key) != Some(Kind::Playlist)),
        "{keys:?}"
    );
    service.context.options.retired_grace = Duration::ZERO;
    assert!(service.reconcile().await.fine);
    assert!(setup.keys().await.is_empty());
    assert!(
        setup
            .catalog
            .read(|c| c.generation(setup.generation).is_none())
    );
}

#[tokio::test]
async fn a_video_is_removed_whole_from_a_store_without_bulk_deletion() {
    let store = FakeStore::start(Behaviour {
        deletes_singly: true,
        ..Behaviour::default()
    });
    let origin = FakeStore::origin(&store.section());
    let video = VideoId::from_uuid(uuid::Uuid::now_v7());
    let generation = GenerationId::from_uuid(uuid::Uuid::now_v7());
    let names = [
        "master.m3u8",
        "720p/media.m3u8",
        "720p/000000-a.m4s",
        "720p/init-b.mp4",
    ];
    for name in names {
        let key = names::key(video, generation, name);
        origin.put(&key, Bytes::from_static(b"1")).await.unwrap();
    }
    let removed = retention::sweep(&origin, &names::folder(video, generation)).await;
    assert_eq!(removed.unwrap(), names.len());
    assert!(store.keys().is_empty(), "{:?}", store.keys());
}

#[tokio::test]
async fn the_loop_stops_on_shutdown() {
    let setup = setup().await;
    let shutdown = CancellationToken::new();
    let running = tokio::spawn(setup.service().run(shutdown.clone()));
    let mut changes = setup.catalog.changes();
    while setup.status() != Status::Ready {
        changes.changed().await.unwrap();
    }
    shutdown.cancel();
    running.await.unwrap();
}

/// Runs a node that renders the remaining pieces, and publishes until it is killed or done.
async fn live(
    catalog: &Handle,
    video: VideoId,
    outbox: &std::path::Path,
    origin: &Origin,
    until: impl Fn(&catalog::Catalog) -> bool,
) -> bool {
    let options = fixture::options(outbox);
    let mut service = Service::new(options, catalog.clone(), origin.clone());
    for _ in 0..20 {
        if catalog.read(&until) {
            return true;
        }
        // Render one more piece each time, so that playlists grow.
        let pieces = fixture::waiting(catalog, video);
        let next = pieces.iter().find_map(|(_, kind)| match kind {
            catalog::render::job::Kind::Unit { unit, .. } => Some(*unit),
            catalog::render::job::Kind::Probe => None,
        });
        if let Some(next) = next {
            fixture::render_some(catalog, video, outbox, |unit| unit == next).await;
        }
        if !service.reconcile().await.fine {
            return false;
        }
        tokio::time::advance(Duration::from_secs(3)).await;
    }
    panic!("it does not finish");
}

/// Injects each of three failure modes at every call to the store, then restarts the node. No
/// playlist ever refers to a missing object, and everything is eventually published.
#[tokio::test(start_paused = true)]
async fn publishing_continues_after_a_kill_at_any_call_and_playlists_stay_valid() {
    // Shorten the video: with the fixture's full 30 seconds, this test would take half a minute.
    let mut probe = fixture::long_probe();
    (probe.video.frames, probe.video.duration_ns) = (450, 15_015_000_000);
    probe.video.display = samples::resolution(640, 360);
    probe.video.coded = probe.video.display;
    let is_long_run = std::env::var_os("REELMESH_ALL_CASES").is_some();
    let step = if is_long_run { 1 } else { 3 };
    for (conditional_put, fault) in [
        (true, Fault::Before),
        (false, Fault::After),
        (true, Fault::Cut),
    ] {
        let mut at = usize::from(fault == Fault::Cut);
        let mut calls = 0;
        loop {
            let outbox = tempfile::tempdir().unwrap();
            let catalog = fixture::library().await;
            let (video, generation) =
                fixture::probed_as(&catalog, 1, "a.mov", b"original", probe.clone()).await;
            let store = Faulty::default();
            let origin = Origin::over(std::sync::Arc::new(store.clone()), conditional_put);
            let ready = |c: &catalog::Catalog| c.video(video).unwrap().status == Status::Ready;
            store.fail_at(at, fault);
            live(&catalog, video, outbox.path(), &origin, ready).await;
            let failed = store.heal();
            assert!(live(&catalog, video, outbox.path(), &origin, ready).await);
            // Inject the same failure while the video is being deleted.
            let delete = Command::DeleteVideo { video };
            propose(&catalog, delete).await;
            let gone = |c: &catalog::Catalog| c.generation(generation).is_none();
            store.fail_at(at, fault);
            live(&catalog, video, outbox.path(), &origin, gone).await;
            let failed = store.heal() || failed;
            assert!(live(&catalog, video, outbox.path(), &origin, gone).await);
            assert_eq!(store.broken(), Vec::<String>::new(), "call {at}, {fault:?}");
            let left = origin.list("hls").await.unwrap();
            assert!(left.is_empty(), "call {at}, {fault:?}: {left:?}");
            if !failed {
                break;
            }
            calls = at + 1;
            at += step;
        }
        assert!(calls > 30, "only {calls} calls were reached");
    }
}

#[tokio::test]
async fn the_crawl_finds_missing_objects_of_playlists() {
    let store = Faulty::default();
    let origin = Origin::over(std::sync::Arc::new(store.clone()), true);
    let text = "#EXTM3U\n#EXT-X-MAP:URI=\"i.mp4\"\n#EXTINF:1,\ns.m4s\n";
    origin.put("g/s.m4s", Bytes::new()).await.unwrap();
    origin.put("g/media.m3u8", Bytes::from(text)).await.unwrap();
    assert_eq!(
        store.broken(),
        ["after put g/media.m3u8, g/media.m3u8 names i.mp4"]
    );
}

#[tokio::test(start_paused = true)]
async fn a_video_can_be_watched_from_the_origin_while_it_renders() {
    let outbox = tempfile::tempdir().unwrap();
    let catalog = fixture::library().await;
    let probe = fixture::long_probe();
    let (video, generation) = fixture::probed_as(&catalog, 1, "a.mov", b"original", probe).await;
    let origin = Origin::in_memory();
    let options = fixture::options(outbox.path());
    let mut service = Service::new(options, catalog.clone(), origin.clone());
    let media = names::key(video, generation, "720p/media.m3u8");
    let first = |unit| matches!(unit, Unit::Piece(0) | Unit::Audio(_));
    fixture::render_some(&catalog, video, outbox.path(), first).await;
    for _ in 0..2 {
        service.reconcile().await;
    }
    let text = origin.get(&media, 1 << 20).await.unwrap();
    let text = std::str::from_utf8(&text).unwrap();
    assert!(
        text.contains("EVENT") && !text.contains("ENDLIST"),
        "{text}"
    );
    let segments = text.matches("#EXTINF").count();
    // Finish one more piece right after the last write.
    let second = |unit| unit == Unit::Piece(1);
    fixture::render_some(&catalog, video, outbox.path(), second).await;
    service.reconcile().await;
    let soon = service.reconcile().await;
    let same = origin.get(&media, 1 << 20).await.unwrap();
    assert_eq!(std::str::from_utf8(&same).unwrap(), text);
    assert!(format!("{soon:?}").contains("soon: Some"), "{soon:?}");
    tokio::time::advance(Duration::from_secs(3)).await;
    service.reconcile().await;
    let more = origin.get(&media, 1 << 20).await.unwrap();
    let more = std::str::from_utf8(&more).unwrap();
    assert!(more.matches("#EXTINF").count() > segments, "{more}");
    fixture::render(&catalog, video, outbox.path()).await;
    for _ in 0..3 {
        service.reconcile().await;
    }
    let whole = origin.get(&media, 1 << 20).await.unwrap();
    let whole = std::str::from_utf8(&whole).unwrap();
    assert!(whole.contains("ENDLIST"), "{whole}");
}

#[tokio::test(start_paused = true)]
async fn a_store_that_drops_packets_is_reported_but_a_slow_write_is_not() {
    let setup = setup().await;
    let store = Faulty::default();
    let origin = Origin::over(std::sync::Arc::new(store.clone()), true);
    let options = fixture::options(setup.outbox.path());
    store.delay("nodes/probe", Duration::from_mins(5));
    let service = Service::new(options, setup.catalog.clone(), origin.clone());
    tokio::spawn(service.run(CancellationToken::new()));
    tokio::time::sleep(Duration::from_mins(1)).await;
    assert_eq!(origin.publish_problem(), None);

    store.silence();
    tokio::time::sleep(Duration::from_secs(20)).await;
    let problem = origin.publish_problem().unwrap();
    assert!(problem.contains("no response within 10 s"), "{problem}");
}

#[tokio::test(start_paused = true)]
async fn an_outage_loses_no_unit_and_is_not_probed_for_each_one() {
    let setup = setup().await;
    let store = Faulty::default();
    let origin = Origin::over(std::sync::Arc::new(store.clone()), true);
    let options = fixture::options(setup.outbox.path());
    store.fail_at(0, Fault::Before);
    let shutdown = CancellationToken::new();
    let service = Service::new(options, setup.catalog.clone(), origin.clone());
    let running = tokio::spawn(service.run(shutdown.clone()));
    tokio::time::sleep(Duration::from_mins(1)).await;
    assert_eq!(setup.status(), Status::Rendering);
    let trouble = origin.trouble().borrow().clone().unwrap();
    assert!(trouble.contains("HTTP 503"), "{trouble}");
    assert!(store.heal());
    let mut changes = setup.catalog.changes();
    while setup.status() != Status::Ready {
        changes.changed().await.unwrap();
    }
    assert_eq!(*origin.trouble().borrow(), None);
    shutdown.cancel();
    running.await.unwrap();
}
