//! Restored backups, rollbacks, clones, clock jumps, flipped bits and a dead archive.

use std::mem;
use std::sync::mpsc;

use anyhow::{Context as _, Result};
use catalog::archive::{ArchiveCommand, ArchiveCopy, Mount, Removal};
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::deletion::{DeletionCommand, Doubt};
use catalog::library::video::Video;
use catalog::{Catalog, Command};
use object_store::memory::InMemory;
use protocol::id::{NodeId, VideoId};
use testkit::{commands, world};

use super::{Disaster, NAS, contents, days};
use crate::archive::leader::Cursors;

impl Disaster {
    /// Prepares or injects one of the faults that only holds protect against.
    pub(super) async fn mislead_catalogue(&mut self) -> Result<()> {
        match self.cluster.below(12) {
            0..4 => self.take_backup(),
            4..6 => self.return_to_backup(),
            6..8 => self.jump_clock(),
            _ => self.run_clone().await?,
        }
        Ok(())
    }

    /// Damages a copy in an archive, unless its original depends on it.
    pub(super) fn flip_bit(&mut self) {
        let mut candidates: Vec<(VideoId, ArchiveCopy)> = Vec::new();
        for file in self.cluster.files() {
            for copy in file.archive_copies() {
                let is_stored = self.cluster.intact_version(file.id, copy).is_some();
                if is_stored && self.is_safe_without(file, &copy.archive) {
                    candidates.push((file.id, copy.clone()));
                }
            }
        }

        if let Some((video, copy)) = self.cluster.pick(candidates) {
            let mut bytes = contents(video).to_vec();
            let position = self.cluster.below(bytes.len() as u64);
            // A lower bit could turn it into another original.
            bytes[usize::try_from(position).unwrap()] ^= 0x80;
            self.cluster.overwrite(&copy, bytes);
        }
    }

    /// Destroys an archive. The oracle gives up the originals that depended on it.
    pub(super) fn kill_nas(&mut self) {
        let stored = self.contents_of(NAS);
        for video in self.oracle.protected() {
            let file = self.cluster.catalog().original(video);
            let is_safe = file.is_some_and(|file| self.is_safe_without(file, NAS));
            if !is_safe && stored.contains(&contents(video)) {
                self.oracle.forget(video);
            }
        }

        self.is_nas_dead = true;
        self.cluster.stores.insert(NAS.to_owned(), InMemory::new());
        self.cluster.unmounted = self.cluster.step..u64::MAX;
        self.cluster.interrupt_writes();
        for node in self.cluster.live_nodes() {
            self.cluster.send(ArchiveCommand::Mount(Mount {
                archive: NAS.to_owned(),
                node,
                details: None,
            }));
        }

        if self.cluster.one_in(2) {
            self.cluster.send(ArchiveCommand::Remove(Removal {
                archive: NAS.to_owned(),
                is_lost: true,
            }));
        }
    }

    fn is_safe_without(&self, file: &Video, archive: &str) -> bool {
        let is_in_other_archive = file.archive_copies().any(|copy| {
            copy.archive != archive
                && copy.is_intact()
                && self.cluster.intact_version(file.id, copy).is_some()
        });

        is_in_other_archive || (!file.leaves_nodes() && self.cluster.is_on_nodes(file))
    }

    fn take_backup(&mut self) {
        self.backup = Some((self.cluster.catalog().clone(), self.oracle.clone()));
    }

    /// Replaces the catalogue with an older one. The disks and the archives keep their files.
    fn return_to_backup(&mut self) {
        let Some((catalog, oracle)) = self.backup.take() else {
            return;
        };

        for node in self.cluster.live_nodes() {
            self.cluster.stop_batches(node);
        }
        self.cluster.delayed.clear();
        self.cluster.cursors = Cursors::default();
        // An older catalogue can't cancel a clone's deletion of a file that it doesn't know.
        self.clone = None;

        if self.cluster.one_in(2) {
            self.restore(&catalog);
        } else {
            self.roll_back(catalog);
        }
        self.send(DeletionCommand::Tick);

        // The administrator has to repeat a lock that is newer than the backup.
        self.oracle.roll_back(&oracle);
        if let Some(period) = self.oracle.remaining_lock() {
            self.lock(period);
        }
    }

    /// Founds a new cluster, whose nodes register their archives and originals.
    fn restore(&mut self, backup: &Catalog) {
        self.cluster.world.catalog = backup
            .clone()
            .for_new_cluster()
            .restored_at(self.cluster.now);

        for node in self.cluster.live_nodes() {
            self.cluster.apply(commands::announce(world::node(node.0)));
            for archive in backup.archives() {
                let is_alive = archive.name != NAS || !self.is_nas_dead;
                self.cluster.send(ArchiveCommand::Mount(Mount {
                    archive: archive.name.clone(),
                    node,
                    details: is_alive.then(|| archive.details.clone()),
                }));
            }
        }

        for (video, node) in self.cluster.disks.clone() {
            let file = backup
                .original(video)
                .filter(|file| file.copies.contains(&node));
            if let Some(blob) = file.and_then(|file| file.blob) {
                let copy = AddCopy { video, blob, node };
                self.cluster
                    .apply(Command::Cluster(ClusterCommand::AddCopy(copy)));
            }
        }
    }

    /// Starts the nodes with an old catalogue, which they compare with their revision files.
    fn roll_back(&mut self, catalog: Catalog) {
        let revision = self.cluster.catalog().revision();
        self.cluster.world.catalog = catalog;

        if self.cluster.catalog().revision() < revision {
            let storage = "node a".to_owned();
            self.send(DeletionCommand::Hold(Doubt::StorageAhead {
                storage,
                revision,
            }));
        }
    }

    /// Moves the catalogue's time ahead, while no true time passes.
    fn jump_clock(&mut self) {
        let jump = days(self.cluster.pick(vec![1, 4, 20, 400]).unwrap());
        self.cluster.now = self.cluster.now + jump;
        self.send(DeletionCommand::Tick);

        if let Some(gap) = self.cluster.catalog().unexplained_gap() {
            self.send(DeletionCommand::Hold(Doubt::LongGap(gap)));
        }
    }

    /// Gives a clone its turn, in the middle of the cluster's own batches.
    async fn run_clone(&mut self) -> Result<()> {
        // The protection relies on the cluster reading each archive once during a notice period.
        if !self.cluster.is_mounted(NAS) && !self.is_nas_dead {
            return Ok(());
        }

        let batches = mem::take(&mut self.cluster.batches);
        let waiting = mem::take(&mut self.cluster.waiting);
        let requests = mem::replace(&mut self.cluster.requests, mpsc::channel());
        self.cluster.has_faults = false;
        self.start_guards(NodeId(1));
        self.finish_batches().await?;

        let clone = self
            .clone
            .take()
            .unwrap_or_else(|| self.cluster.world.clone());
        let own = mem::replace(&mut self.cluster.world, clone);
        self.delete_everything().await.context("the clone")?;
        let clone = mem::replace(&mut self.cluster.world, own);
        let has_work = clone.catalog.pending_deletions().next().is_some();
        self.clone = has_work.then_some(clone);

        for node in self.cluster.live_nodes() {
            self.cluster.stop_batches(node);
        }
        self.cluster.batches = batches;
        self.cluster.waiting = waiting;
        self.cluster.requests = requests;
        self.cluster.has_faults = true;
        Ok(())
    }

    /// Acts as a clone's administrator, who takes its library for a disposable copy.
    async fn delete_everything(&mut self) -> Result<()> {
        self.confirm_gap();
        let videos: Vec<VideoId> = self.cluster.files().map(|file| file.id).collect();
        for video in videos {
            self.cluster.apply(Command::DeleteVideo { video });
        }

        // The first round ends in a hold if the archives are ahead.
        for _ in 0..2 {
            self.resume();
            self.send(DeletionCommand::Release);
            self.run_due_batches().await?;
        }
        Ok(())
    }
}
