//! Compares an archive's checkpoint files with the catalogue, and writes this node's next one.
//!
//! A checkpoint has three steps: its number goes into the node's file, then into the catalogue, and
//! later into the file again as `confirmed`. So wherever a node crashes, the file's `number` is at
//! least the catalogue's, and its `confirmed` was recorded once. Anything else means that one of them has gone
//! back in time. Unlike the revision, the number can't catch up while the archive is unmounted.

use bytes::Bytes;
use catalog::archive::{ArchiveCommand, Checkpoint, CheckpointNumbers};
use catalog::deletion::{DeletionCommand, Doubt};
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use protocol::id::{BlobHash, NodeId};
use serde::{Deserialize, Serialize};
use tracing::{debug, warn};

use super::{OWN_FOLDER, Target, marker};
use crate::deletion_guard::leader::propose;

/// The contents of a checkpoint file. A missing or damaged file counts as 0.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Contents {
    number: u64,
    confirmed: u64,
    /// Identifies the cluster and the archive's marker. Node IDs repeat in other clusters, and the
    /// catalogue forgets its numbers when the marker changes.
    series: Option<BlobHash>,
}

/// The checkpoints of one archive.
#[derive(Debug, Clone, Copy)]
pub(super) struct Checkpoints<'a> {
    pub(super) catalog: &'a Handle,
    pub(super) target: &'a Target,
}

impl Checkpoints<'_> {
    /// Compares the files of all nodes with the catalogue.
    pub(super) async fn compare(self) -> anyhow::Result<()> {
        if !self.is_supported() {
            return Ok(());
        }

        let me = self.catalog.node();
        let others: Vec<NodeId> = self.catalog.read(|all| {
            let archive = all.archive(self.name());
            let nodes = archive.into_iter().flat_map(|it| it.checkpoints.keys());
            nodes.copied().filter(|node| *node != me).collect()
        });
        for node in others {
            self.read_unreverted(node).await?;
        }

        let _turn = self.target.checkpointing.lock().await;
        let (own, recorded) = self.read_own().await?;
        if own.confirmed < recorded {
            self.write(own.number, recorded).await;
        }
        Ok(())
    }

    /// Takes this node's next checkpoint, after comparing its last one.
    pub(super) async fn advance(self) -> anyhow::Result<()> {
        if !self.is_supported() {
            return Ok(());
        }

        let _turn = self.target.checkpointing.lock().await;
        // Nothing must be written into an empty mount point.
        self.require_marker().await?;
        let (own, recorded) = self.read_own().await?;
        // No number is used twice, so that every other snapshot has a lower one.
        let number = own.number.max(self.recorded(self.catalog.node()).highest) + 1;
        if self.write(number, recorded).await {
            self.record(self.catalog.node(), recorded, number).await?;
        }
        Ok(())
    }

    /// A tape would wind for each file.
    fn is_supported(self) -> bool {
        !self.target.store.is_tape()
    }

    /// Returns this node's file and its recorded number. Holds deletions if the file is ahead.
    async fn read_own(self) -> anyhow::Result<(Contents, u64)> {
        let me = self.catalog.node();
        self.catalog.linearize().await?;
        let (own, recorded) = self.read_unreverted(me).await?;
        if own.confirmed <= recorded || own.series != Some(self.series()) {
            return Ok((own, recorded));
        }

        // A number that was recorded once has only come back with a newer snapshot.
        if own.confirmed > self.recorded(me).highest {
            let doubt = Doubt::StorageAhead {
                storage: format!("the archive {}", self.name()),
                revision: self.catalog.read(Catalog::revision),
            };
            propose(self.catalog, DeletionCommand::Hold(doubt)).await?;
        }
        self.record(me, recorded, own.number).await?;
        Ok((own, own.number))
    }

    /// Returns the file of `node` and its recorded number, after recording a reversal if there was one.
    async fn read_unreverted(self, node: NodeId) -> anyhow::Result<(Contents, u64)> {
        let store = &self.target.store;

        // The catalogue comes first, because the node can take a checkpoint in between.
        let recorded = self.recorded(node).current;
        let bytes = marker::get(store, &key(node)).await?.unwrap_or_default();
        let contents: Contents = serde_json::from_slice(&bytes).unwrap_or_default();
        if contents.number >= recorded {
            return Ok((contents, recorded));
        }

        // An empty mount point has no checkpoints either.
        self.require_marker().await?;

        warn!(
            archive = self.name(),
            "an archive was reverted to an earlier state; checking all its files"
        );
        self.record(node, recorded, contents.number).await?;
        Ok((contents, contents.number))
    }

    /// Another tape or disk can have taken the archive's place at any moment.
    async fn require_marker(self) -> anyhow::Result<()> {
        let id = self.catalog.read(|all| {
            let archive = all.archive_or_refuse(self.name());
            archive.map(|archive| archive.details.id.clone())
        })?;

        marker::identify(&self.target.store, self.name(), Some(&id)).await?;
        Ok(())
    }

    /// Returns whether it succeeded. Deleting must still work in an archive that is full.
    async fn write(self, number: u64, confirmed: u64) -> bool {
        let contents = Contents {
            number,
            confirmed,
            series: Some(self.series()),
        };
        let text = serde_json::json!(contents).to_string();
        let key = key(self.catalog.node());

        let written = self.target.store.put(&key, Bytes::from(text)).await;
        written
            .inspect_err(|error| debug!(archive = self.name(), %error, "cannot write a checkpoint"))
            .is_ok()
    }

    async fn record(self, node: NodeId, previous: u64, number: u64) -> anyhow::Result<()> {
        let command = ArchiveCommand::Checkpoint(Checkpoint {
            archive: self.name().to_owned(),
            node,
            previous,
            number,
        });

        let caller = catalog::access::caller::Caller::Node;
        self.catalog
            .propose(caller, Command::Archive(command))
            .await?;
        Ok(())
    }

    fn recorded(self, node: NodeId) -> CheckpointNumbers {
        self.catalog.read(|all| all.checkpoint(self.name(), node))
    }

    fn series(self) -> BlobHash {
        let cluster = self.catalog.cluster().map(|id| id.to_string());
        let marker = self.catalog.read(|all| {
            let archive = all.archive(self.name());
            archive.map(|archive| archive.details.id.clone())
        });

        BlobHash::of(serde_json::json!([cluster, marker]).to_string().as_bytes())
    }

    fn name(&self) -> &str {
        &self.target.section.name
    }
}

fn key(node: NodeId) -> String {
    format!("{OWN_FOLDER}/checkpoints/{node}.json")
}

#[cfg(test)]
mod tests {
    use catalog::archive::{Details, Mount};
    use node_base::config;

    use super::*;
    use crate::blob::fixture;
    use crate::origin::Origin;

    const ME: NodeId = NodeId(1);

    async fn catalogue_with(target: &Target) -> Handle {
        let catalog = Handle::in_memory(ME);
        let id = marker::identify(&target.store, "nas", None).await.unwrap();
        let mount = Mount {
            archive: "nas".to_owned(),
            node: ME,
            details: Some(Details {
                id,
                ..Details::default()
            }),
        };

        fixture::propose(&catalog, fixture::announce(ME, "127.0.0.1:1")).await;
        fixture::propose(&catalog, Command::Archive(ArchiveCommand::Mount(mount))).await;
        catalog
    }

    fn nas() -> Target {
        let section = config::Archive {
            name: "nas".to_owned(),
            ..config::Archive::default()
        };
        Target::new(section, Origin::in_memory())
    }

    /// Whether the archive counts as reverted, and whether deletions are held.
    fn findings(catalog: &Handle) -> (bool, bool) {
        catalog.read(|all| {
            let is_reverted = all.archive("nas").unwrap().reverted_at.is_some();
            (is_reverted, all.are_deletions_held())
        })
    }

    #[tokio::test]
    async fn a_reverted_archive_is_noticed_before_its_next_checkpoint() {
        let target = &nas();
        let catalog = &catalogue_with(target).await;
        let checkpoints = Checkpoints { catalog, target };
        checkpoints.advance().await.unwrap();
        let snapshot = marker::get(&target.store, &key(ME)).await.unwrap().unwrap();

        checkpoints.advance().await.unwrap();
        // A crash after the first step of a checkpoint.
        assert!(checkpoints.write(3, 2).await);
        checkpoints.compare().await.unwrap();
        assert_eq!(findings(catalog), (false, false));

        let newer = marker::get(&target.store, &key(ME)).await.unwrap().unwrap();
        target.store.put(&key(ME), snapshot.clone()).await.unwrap();
        checkpoints.compare().await.unwrap();
        target.store.put(&key(ME), newer).await.unwrap();
        checkpoints.compare().await.unwrap();
        assert_eq!(findings(catalog), (true, false), "that is no rollback");

        target.store.put(&key(ME), snapshot).await.unwrap();
        checkpoints.advance().await.unwrap();
        checkpoints.compare().await.unwrap();
        assert_eq!(findings(catalog), (true, false));
    }

    #[tokio::test]
    async fn the_checkpoint_of_another_cluster_is_no_rollback() {
        let target = &nas();
        let catalog = &catalogue_with(target).await;
        let foreign = Contents {
            number: 7,
            confirmed: 7,
            series: Some(BlobHash::of(b"another cluster")),
        };
        let text = serde_json::json!(foreign).to_string();
        target.store.put(&key(ME), text.into()).await.unwrap();

        Checkpoints { catalog, target }.compare().await.unwrap();
        Checkpoints { catalog, target }.advance().await.unwrap();
        Checkpoints { catalog, target }.compare().await.unwrap();

        assert_eq!(findings(catalog), (false, false));
    }

    #[tokio::test]
    async fn a_rolled_back_catalogue_is_noticed_whatever_its_revision() {
        let target = &nas();
        let (newer, older) = (catalogue_with(target).await, catalogue_with(target).await);
        let catalog = &newer;
        Checkpoints { catalog, target }.advance().await.unwrap();
        Checkpoints { catalog, target }.compare().await.unwrap();

        let catalog = &older;
        Checkpoints { catalog, target }.compare().await.unwrap();

        assert_eq!(findings(&older), (false, true));
        assert_eq!(older.read(|all| all.checkpoint("nas", ME).current), 1);
    }
}
