//! Files that can't be read are reported and retried, but not in a loop.

use catalog::command::{AssignJob, FailJob};
use catalog::render::job::{Job, Phase};
use node_storage::origin::fake_store::{Behaviour, FakeStore};
use protocol::failure::{Failure, FailureClass, FailureCode};
use testkit::world::at_ms;

use super::identity::mp4;
use super::*;

impl Studio {
    fn probe_job(&self) -> Job {
        let job = |all: &Catalog| all.jobs().next().map(|job| (**job).clone());
        self.catalog.read(job).unwrap()
    }

    async fn fail_probe(&self) {
        let Job { id: job, epoch, .. } = self.probe_job();
        let assign = AssignJob::new(job, NodeId(1), at_ms(15_000));
        self.propose(Command::AssignJob(assign)).await;
        self.propose(Command::FailJob(FailJob {
            job,
            epoch: epoch + 1,
            node: NodeId(1),
            failure: Failure::new(
                FailureClass::Input,
                FailureCode::SourceUnreadable,
                "It can't be read.",
                "",
            ),
        }))
        .await;
    }
}

#[tokio::test]
async fn a_failed_video_is_retried_once_each_time_its_file_becomes_readable() {
    let mut studio = Studio::new().await;
    studio.write("a.mov", "one");
    studio.settle().await;
    for (was_unreadable, expected) in [
        (false, Phase::Waiting),
        (true, Phase::Waiting),
        (false, Phase::Failed),
    ] {
        studio.fail_probe().await;
        if was_unreadable {
            // Simulate a scan that couldn't open the file. Permissions don't stop root.
            studio.service.unreadable.insert("a.mov".to_owned());
            studio.service.retry_readable(Vec::new()).await;
        }
        studio.settle().await;
        assert_eq!(studio.probe_job().state.phase(), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn a_changed_file_with_a_read_error_is_reported_and_read_again_with_backoff() {
    let mut studio = Studio::new().await;
    studio.put("a.mp4", &mp4(1, "take"));
    studio.sync().await;
    studio.put("a.mp4", &mp4(2, "take"));
    studio.settle().await;
    let requests = Arc::clone(&studio.service.questions);
    let next = || requests.lock().next();
    for backoff_s in [60, 120] {
        let (path, state, _) = next().unwrap();
        requests.lock().answer(path, state, None);
        tokio::time::advance(Duration::from_secs(backoff_s - 10)).await;
        studio.scan().await;
        assert_eq!(next(), None);
        assert!(studio.warnings.borrow()[0].contains("cannot be read, such as \"a.mp4\""));
        tokio::time::advance(Duration::from_secs(10)).await;
        studio.scan().await;
    }
    studio.sync().await;
    let hash = BlobHash::of(&mp4(2, "take"));
    assert_eq!(studio.video("a.mp4").blob, Some(hash));
    assert!(studio.warnings.borrow().is_empty());
}

#[tokio::test]
async fn an_archived_object_is_reported_and_not_requested_again() {
    let Studio {
        dir,
        catalog,
        blobs,
        ..
    } = Studio::new().await;
    fs::create_dir(dir.path().join("blobs/incoming")).unwrap();
    let store = FakeStore::start(Behaviour {
        archived: vec!["Day 1/a.mov".to_owned()],
        ..Behaviour::default()
    });
    let bucket = Bucket {
        origin: FakeStore::origin(&store.section()),
        read_at_most_bytes: 1 << 30,
        originals: Fetcher::alone(blobs.clone(), catalog.clone()),
    };
    let options = storage_options("footage", Source::Bucket(bucket.clone()));
    let (_, statuses) = watch::channel(Table::default());
    let (mut service, warnings) = Service::new(options, catalog.clone(), blobs, statuses);
    let (turn, requests) = (service.turn.clone(), Arc::clone(&service.questions));
    let mut reader = Reader::new("footage".to_owned(), bucket, catalog, turn, requests);
    listed(&mut service, &warnings).await;
    assert!(reader.step().await.unwrap(), "no pause before other files");
    let (video, warnings) = listed(&mut service, &warnings).await;
    assert!(video.is_archived() && video.failure.is_none());
    assert!(warnings.contains("has archived objects"), "{warnings}");
    let count = store.requests().len();
    for _ in 0..3 {
        assert!(!reader.step().await.unwrap());
    }
    assert_eq!(store.requests().len(), count);
}
