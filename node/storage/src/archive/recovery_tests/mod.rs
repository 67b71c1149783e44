//! Runs the batches of a catalogue, and of copies of it, on one archive in memory.

mod deletions;
mod names;
mod races;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::ensure;
use bytes::Bytes;
use catalog::archive::{ArchiveCommand, ArchiveFiles, Details, Mount};
use catalog::deletion::DeletionCommand;
use catalog::library::trash::TrashCommand;
use catalog::upload::card::{AddFile, CardCommand};
use catalog::{Catalog, Command};
use futures::future::BoxFuture;
use futures::stream::{self, StreamExt as _};
use node_base::config;
use parking_lot::Mutex;
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, ClusterId, NodeId, VideoId};
use protocol::time::Timestamp;
use testkit::world::{World, at_ms, card_id, node, upload_id, video_id};
use testkit::{commands, samples};

use super::copy::{self, Condition, Source};
use super::{Batch, Cluster, Target, Task, marker};
use crate::origin::Origin;

const NAS: &str = "nas";
const NODE: NodeId = NodeId(1);
const CARD: &str = "Library/A001";

struct Studio {
    world: Mutex<World>,
    target: Arc<Target>,
    now: Timestamp,
    /// The number of calls to the cluster that succeed before its node crashes.
    calls_left: AtomicUsize,
}

/// All files have the same size.
fn contents(video: VideoId) -> Bytes {
    video.to_string().into()
}

impl Studio {
    /// File 1 is archived at `path` of the card.
    async fn with_file(path: &str) -> Self {
        let section = config::Archive {
            name: NAS.to_owned(),
            ..Default::default()
        };
        let studio = Self {
            world: Mutex::new(World::at_level(FormatLevel::NEWEST)),
            target: Arc::new(Target::new(section, Origin::in_memory())),
            now: at_ms(1000),
            calls_left: usize::MAX.into(),
        };

        let id = marker::identify(studio.store(), NAS, None).await.unwrap();
        studio.apply(commands::announce(node(1)));
        studio.apply(Command::Archive(ArchiveCommand::Mount(Mount {
            archive: NAS.to_owned(),
            node: NODE,
            details: Some(Details {
                id,
                ..Default::default()
            }),
        })));

        studio.upload(1, path);
        studio.work().await.unwrap();
        studio
    }

    /// A clone of the machine, which is also what a rollback leaves.
    fn fork(&self) -> Self {
        let world = self.world.lock();

        Self {
            world: Mutex::new(World {
                catalog: world.catalog.clone(),
                log: world.log.clone(),
            }),
            target: Arc::clone(&self.target),
            now: self.now,
            calls_left: usize::MAX.into(),
        }
    }

    fn store(&self) -> &Origin {
        &self.target.store
    }

    fn catalog(&self) -> Catalog {
        self.world.lock().catalog.clone()
    }

    fn apply(&self, command: Command) {
        let mut world = self.world.lock();
        world.apply(self.now, command).reply.unwrap();
        world.assert_invariants();
    }

    /// Uploads a file to the card, and requests its copy.
    fn upload(&self, number: u64, path: &str) {
        let video = video_id(number);
        let bytes = contents(video);
        let name = path.rsplit('/').next().unwrap();

        self.apply(commands::open(number, name, bytes.len() as u64, NODE));
        self.apply(Command::Card(CardCommand::File(AddFile {
            video: Some(video),
            location: samples::location(card_id(1), path),
        })));
        self.apply(commands::complete_upload(
            upload_id(number),
            BlobHash::of(&bytes),
            NODE,
        ));
        self.apply(Command::Archive(ArchiveCommand::Archive(ArchiveFiles {
            archive: NAS.to_owned(),
            files: vec![(video, None)],
            frees: false,
        })));
    }

    fn delete(&self, number: u64) {
        let video = video_id(number);
        if self.catalog().video(video).is_some() {
            self.apply(Command::Trash(TrashCommand::Put { video }));
        }
        self.apply(Command::Trash(TrashCommand::Delete { video }));
    }

    async fn send(&self, command: DeletionCommand) {
        self.apply(Command::Deletion(command));
        self.work().await.unwrap();
    }

    async fn verify(&self, number: u64) {
        self.apply(Command::Archive(ArchiveCommand::Verify(
            vec![video_id(number)],
            None,
        )));
        self.work().await.unwrap();
    }

    /// Runs batches until none is due, or one fails.
    async fn work(&self) -> anyhow::Result<()> {
        for _ in 0..20 {
            let Some(id) = self.catalog().due_archive_folders().pop_first() else {
                return Ok(());
            };
            let batch = Batch::next(&self.catalog(), id, &BTreeSet::new()).unwrap();
            let failures = Box::pin(copy::run(self, &self.target, &batch)).await?;
            ensure!(failures.reason.is_none(), "{failures:?}");
        }
        panic!("the work doesn't end");
    }

    /// The number of the file that has `name` in the card's folder.
    async fn file_at(&self, name: &str) -> Option<u64> {
        let bytes = self
            .store()
            .get(&format!("{CARD}/{name}"), 100)
            .await
            .ok()?;
        (1..10).find(|number| bytes == contents(video_id(*number)))
    }

    async fn keys(&self, folder: &str) -> Vec<String> {
        self.store()
            .list(folder)
            .await
            .unwrap()
            .into_keys()
            .collect()
    }

    fn count_call(&self) -> anyhow::Result<()> {
        ensure!(
            self.calls_left.load(Ordering::Relaxed) > 0,
            "the node has crashed"
        );
        self.calls_left.fetch_sub(1, Ordering::Relaxed);
        Ok(())
    }
}

impl Cluster for Studio {
    fn id(&self) -> ClusterId {
        ClusterId::LEAST
    }

    fn open<'a>(&'a self, task: &'a Task) -> BoxFuture<'a, anyhow::Result<Source>> {
        let source: Source = stream::iter([Ok(contents(task.video))]).boxed();
        Box::pin(async move { Ok(source) })
    }

    fn confirms(&self, condition: Condition) -> BoxFuture<'_, anyhow::Result<bool>> {
        Box::pin(async move { self.count_call().map(|()| condition(&self.catalog())) })
    }

    fn propose(&self, command: Command) -> BoxFuture<'_, anyhow::Result<()>> {
        Box::pin(async move { self.count_call().map(|()| self.apply(command)) })
    }

    fn now(&self) -> Timestamp {
        self.now
    }
}
