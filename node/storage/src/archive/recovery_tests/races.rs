//! Two nodes that write the same file, and requests that change during a write.

use catalog::archive::{ArchiveCopy, Finding, Report};
use tokio::sync::Barrier;

use super::*;

const FIRST: &str = "C0001.MP4";
const SECOND: &str = "C0002.MP4";

/// The calls of a write, in order.
const OPEN: usize = 0;
const LAST_CHECK: usize = 1;
/// A rename first confirms the refresh, the unused name and the rename itself.
const LAST_CHECK_OF_RENAME: usize = 3;

/// A node that stalls after one call to `open` or `confirms`.
struct SlowNode<'a> {
    studio: &'a Studio,
    stalls_at: usize,
    calls: AtomicUsize,
    barrier: Barrier,
}

impl SlowNode<'_> {
    async fn delay<T: Send>(&self, call: BoxFuture<'_, T>) -> T {
        let result = call.await;
        if self.calls.fetch_add(1, Ordering::Relaxed) == self.stalls_at {
            self.barrier.wait().await;
            self.barrier.wait().await;
        }
        result
    }
}

impl Cluster for SlowNode<'_> {
    fn id(&self) -> ClusterId {
        self.studio.id()
    }

    fn open<'a>(&'a self, task: &'a Task) -> BoxFuture<'a, anyhow::Result<Source>> {
        Box::pin(self.delay(self.studio.open(task)))
    }

    fn confirms(&self, condition: Condition) -> BoxFuture<'_, anyhow::Result<bool>> {
        Box::pin(self.delay(self.studio.confirms(condition)))
    }

    fn propose(&self, command: Command) -> BoxFuture<'_, anyhow::Result<()>> {
        self.studio.propose(command)
    }

    fn now(&self) -> Timestamp {
        self.studio.now
    }
}

/// An event during the stall.
enum Meanwhile {
    /// Another node writes the file with this number, and doesn't report it.
    Writes(&'static str, u64),
    /// Another node finishes all work.
    Finishes,
    Requests(ArchiveCommand),
}

/// Runs the next batch on a slow node, and returns its failure.
async fn race(studio: &Studio, stalls_at: usize, meanwhile: Meanwhile) -> Option<String> {
    let slow = SlowNode {
        studio,
        stalls_at,
        calls: AtomicUsize::new(0),
        barrier: Barrier::new(2),
    };
    let batch = next_batch(studio);

    let writer = async {
        let failure = run(&slow, studio, &batch).await;
        assert!(slow.calls.load(Ordering::Relaxed) > stalls_at, "no stall");
        failure
    };
    let other = async {
        slow.barrier.wait().await;
        match meanwhile {
            Meanwhile::Writes(name, number) => put(studio, name, number).await,
            Meanwhile::Finishes => studio.work().await.unwrap(),
            Meanwhile::Requests(command) => studio.apply(Command::Archive(command)),
        }
        slow.barrier.wait().await;
    };
    let (failure, ()) = tokio::join!(Box::pin(writer), Box::pin(other));
    failure
}

fn next_batch(studio: &Studio) -> Batch {
    let catalog = studio.catalog();
    let id = catalog.due_archive_folders().pop_first().unwrap();
    Batch::next(&catalog, id, &BTreeSet::new()).unwrap()
}

async fn run(cluster: &dyn Cluster, studio: &Studio, batch: &Batch) -> Option<String> {
    let failures = Box::pin(copy::run(cluster, &studio.target, batch)).await;
    failures.unwrap().reason
}

async fn put(studio: &Studio, name: &str, number: u64) {
    let key = format!("{CARD}/{name}");
    let bytes = contents(video_id(number));
    studio.store().put(&key, bytes).await.unwrap();
}

fn copy_of(studio: &Studio, number: u64) -> ArchiveCopy {
    let catalog = studio.catalog();
    let file = catalog.original(video_id(number)).unwrap();
    file.archival.as_ref().unwrap().copies[0].clone()
}

fn report_damage(studio: &Studio, number: u64) {
    let report = Report {
        video: video_id(number),
        epoch: copy_of(studio, number).epoch,
        finding: Finding::Damaged,
    };
    studio.apply(Command::Archive(ArchiveCommand::Report(vec![report])));
}

#[tokio::test]
async fn a_file_that_another_node_wrote_first_is_verified_and_accepted() {
    for is_repair in [false, true] {
        for call in [OPEN, LAST_CHECK] {
            for meanwhile in [Meanwhile::Writes(SECOND, 2), Meanwhile::Finishes] {
                let studio = Studio::with_file(FIRST).await;
                studio.upload(2, SECOND);
                if is_repair {
                    put(&studio, SECOND, 9).await;
                    report_damage(&studio, 2);
                }

                assert_eq!(race(&studio, call, meanwhile).await, None);
                assert!(copy_of(&studio, 2).is_intact());
                assert_eq!(studio.file_at(SECOND).await, Some(2));
            }
        }
    }
}

#[tokio::test]
async fn a_different_file_that_appears_during_a_write_is_neither_accepted_nor_overwritten() {
    let studio = Studio::with_file(FIRST).await;
    studio.upload(2, SECOND);

    let failure = race(&studio, LAST_CHECK, Meanwhile::Writes(SECOND, 9)).await;

    assert!(failure.is_some());
    assert!(!copy_of(&studio, 2).is_intact());
    assert_eq!(studio.file_at(SECOND).await, Some(9));
}

#[tokio::test]
async fn a_request_that_changes_during_a_write_is_not_a_failure() {
    let to_move = ArchiveCommand::Archive(ArchiveFiles {
        archive: NAS.to_owned(),
        files: vec![(video_id(2), None)],
        frees: true,
    });
    let cancel = ArchiveCommand::Cancel(vec![video_id(2)]);

    for (command, expected) in [(to_move, Some(2)), (cancel, None)] {
        let studio = Studio::with_file(FIRST).await;
        studio.upload(2, SECOND);

        let failure = race(&studio, OPEN, Meanwhile::Requests(command)).await;
        assert_eq!(failure, None);

        studio.work().await.unwrap();
        assert_eq!(studio.file_at(SECOND).await, expected);
        assert_eq!(copy_of(&studio, 2).is_intact(), expected.is_some());
    }
}

#[tokio::test]
async fn a_superseded_repair_does_not_rename_the_copy() {
    let production = Studio::with_file(FIRST).await;
    let old = production.fork();
    production.upload(2, SECOND);
    production.work().await.unwrap();
    old.upload(3, SECOND);
    report_damage(&old, 3);

    let stale = next_batch(&old);
    old.apply(Command::Archive(ArchiveCommand::Cancel(vec![video_id(3)])));

    assert_eq!(run(&old, &old, &stale).await, None);
    assert_eq!(copy_of(&old, 3).name(), SECOND);
    assert_eq!(old.file_at(SECOND).await, Some(2));
}

#[tokio::test]
async fn a_rename_that_another_node_made_first_is_not_a_failure() {
    let displaced = "C0001-3.MP4";

    for meanwhile in [Meanwhile::Writes(displaced, 1), Meanwhile::Finishes] {
        let studio = Studio::with_file(FIRST).await;
        studio.upload(2, FIRST);
        assert_eq!(run(&studio, &studio, &next_batch(&studio)).await, None);

        assert_eq!(race(&studio, LAST_CHECK_OF_RENAME, meanwhile).await, None);
        assert_eq!(studio.file_at(FIRST).await, Some(2));
        assert_eq!(studio.file_at(displaced).await, Some(1));
    }
}
