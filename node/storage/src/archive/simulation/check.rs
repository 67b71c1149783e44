//! Compares the catalogue and the users' requests with the true contents of the archives.

use anyhow::{Context as _, Result, ensure};
use bytes::Bytes;
use catalog::Command;
use catalog::archive::{ArchiveCommand, ArchiveCopy, CopyState, Finding, Report};
use catalog::library::video::Video;
use futures::FutureExt as _;
use object_store::ObjectStoreExt as _;
use object_store::path::Path;
use protocol::id::{BlobHash, VideoId};

use super::{Expected, Simulation, contents};

/// A situation that the seeds must reach.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Event {
    Freeing,
    ReadFromArchive,
    Repair,
    TakenName,
    TakenFolder,
    Deletion,
    LostNode,
}

impl Event {
    pub(super) const ALL: [Self; 7] = [
        Self::Freeing,
        Self::ReadFromArchive,
        Self::Repair,
        Self::TakenName,
        Self::TakenFolder,
        Self::Deletion,
        Self::LostNode,
    ];
}

impl Simulation {
    pub(super) fn check_invariants(&mut self) -> Result<()> {
        let videos: Vec<VideoId> = self.expected.keys().copied().collect();
        for video in videos {
            let file = self
                .catalog()
                .original(video)
                .context("a video has disappeared")?;
            let is_safe = !file.copies.is_empty() || self.is_archived(file);
            ensure!(
                is_safe,
                "{video} has lost its last copy: {:?}",
                file.archival
            );
            // An unmount can make the only copy seem missing, and requests then fail.
            if self.catalog().lacks_original(file) {
                self.expected.insert(video, Expected::default());
            }
        }
        for (archive, key, version, hash) in &self.foreign {
            let is_unchanged = self.read(archive, key).is_some_and(|it| it.0 == *version);
            // It is set aside if a card's file needs its name.
            let kept = format!(".reelmesh/found/{}/{key}", &hash.to_string()[..16]);
            let found = self.read(archive, &kept);
            ensure!(
                is_unchanged || found.is_some_and(|it| BlobHash::of(&it.1) == *hash),
                "the foreign file {key} in {archive} is lost"
            );
        }
        Ok(())
    }

    pub(super) fn check_outcome(&self) -> Result<()> {
        self.world.assert_invariants();
        for file in self.files() {
            let expected = self
                .expected
                .get(&file.id)
                .context("a purged video remains")?;
            let is_freed = file.copies.is_empty();
            let is_good =
                |it: &ArchiveCopy| it.is_intact() && self.intact_version(file.id, it).is_some();
            let is_done = expected.archives.is_subset(&file.intact_archives())
                && expected
                    .leaves_nodes
                    .is_none_or(|leaves| leaves == is_freed)
                && file.leaves_nodes() == is_freed
                && file.archive_copies().all(is_good);
            ensure!(
                is_done,
                "a request for {} was not carried out: {:?}",
                file.id,
                file.archival
            );
        }
        for (copy, version) in &self.purged {
            let key = self
                .catalog()
                .archive_key(copy)
                .context("its folder has disappeared")?;
            let is_gone = self
                .read(&copy.archive, &key)
                .is_none_or(|it| it.0 != *version);
            ensure!(is_gone, "the purged file {key} remains");
        }
        Ok(())
    }

    /// Call it before `command` is applied.
    pub(super) fn record_events(&mut self, command: &Command) {
        let events: Vec<Event> = match command {
            Command::Archive(ArchiveCommand::Report(reports)) => {
                reports.iter().filter_map(|it| self.event_of(it)).collect()
            }
            Command::Archive(ArchiveCommand::FolderTaken(..)) => vec![Event::TakenFolder],
            Command::Archive(ArchiveCommand::Free(_)) => vec![Event::Freeing],
            _ => return,
        };
        self.reached.extend(events);
    }

    fn event_of(&self, report: &Report) -> Option<Event> {
        let mut copies = self.catalog().original(report.video)?.archive_copies();
        let copy = copies.find(|it| it.is_due && it.epoch == report.epoch)?;
        match (report.finding, copy.state) {
            (Finding::Intact, CopyState::Damaged) => Some(Event::Repair),
            (Finding::Taken, _) => Some(Event::TakenName),
            _ => None,
        }
    }

    /// Whether a copy that was verified still has the true bytes.
    pub(super) fn is_archived(&self, file: &Video) -> bool {
        let mut copies = file.archive_copies();
        copies.any(|it| it.verified_at.is_some() && self.intact_version(file.id, it).is_some())
    }

    /// The version of the file at the key of `copy`, if it has the true bytes.
    pub(super) fn intact_version(&self, video: VideoId, copy: &ArchiveCopy) -> Option<String> {
        let (version, bytes) = self.read(&copy.archive, &self.catalog().archive_key(copy)?)?;
        (bytes == contents(video)).then_some(version)
    }

    /// The version and the bytes of a file, without faults.
    pub(super) fn read(&self, archive: &str, key: &str) -> Option<(String, Bytes)> {
        let path = Path::parse(key).unwrap();
        let found = self.stores[archive]
            .get(&path)
            .now_or_never()
            .unwrap()
            .ok()?;
        let version = found.meta.e_tag.clone().unwrap();
        Some((version, found.bytes().now_or_never().unwrap().unwrap()))
    }
}
