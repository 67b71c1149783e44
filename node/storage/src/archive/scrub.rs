//! Scrubbing of archives: requests the scheduled checks, and checks files in buckets.
//!
//! A check is a due copy like any other, so the batches carry it out.

use std::time::Duration;

use catalog::archive::{ArchiveCommand, ArchiveCopy, CopyState, Finding, Report, StoreTag};
use catalog::{Catalog, Command};
use protocol::id::{BlobHash, VideoId};
use tokio::time::Instant;
use tracing::debug;

use super::service::POLL_EVERY;
use super::{Batch, Cluster as _, Options, Target};
use crate::blob::replicate::check::time_limit;
use crate::origin::{self, ObjectInfo};

/// Interval between searches for copies to check.
const SEARCH_EVERY: Duration = Duration::from_secs(3);
/// Limits of one round, for which a user's request may have to wait.
const FILES_MAX: usize = 200;
const BYTES_MAX: u64 = 8 << 30;
/// The pause after a round, as a multiple of its duration.
const PAUSE_FACTOR: u32 = 2;

/// The originals that are checked together.
#[derive(Debug, Default)]
struct Round {
    videos: Vec<VideoId>,
    bytes_to_read: u64,
}

impl Options {
    /// Requests checks for as long as this node is the first online one that can read the archive.
    pub(super) async fn scrub(&self, target: &Target) {
        let name = &target.section.name;

        loop {
            tokio::time::sleep(SEARCH_EVERY).await;
            let round = self.next_round(target);
            if round.videos.is_empty() {
                continue;
            }

            let check = ArchiveCommand::Check(round.videos.clone(), Some(name.clone()));
            if let Err(error) = self.propose(Command::Archive(check)).await {
                debug!(archive = name, %error, "cannot request checks in an archive yet");
                continue;
            }

            // A file that can't be read must not stop the checks of the others.
            let began = Instant::now();
            while began.elapsed() < time_limit(round.bytes_to_read)
                && target.is_writable()
                && self
                    .catalog()
                    .read(|catalog| round.is_running(catalog, name))
            {
                tokio::time::sleep(POLL_EVERY).await;
            }
            tokio::time::sleep(began.elapsed() * PAUSE_FACTOR).await;
        }
    }

    fn next_round(&self, target: &Target) -> Round {
        let mut round = Round::default();
        if !target.is_writable() || !self.catalog().has_caught_up() || !self.is_first_node(target) {
            return round;
        }

        let at = self.catalog().now();
        self.catalog().read(|catalog| {
            let Some(archive) = catalog.archive(&target.section.name) else {
                return;
            };

            for file in catalog.originals_to_check(archive, at).take(FILES_MAX) {
                round.videos.push(file.id);
                if target.store.is_folder() {
                    round.bytes_to_read += file.size_bytes;
                }
                if round.bytes_to_read >= BYTES_MAX {
                    break;
                }
            }
        });

        round
    }

    /// Records the tags of the files that `batch` has just verified, for later checks.
    pub(super) async fn record_tags(&self, target: &Target, batch: &Batch) -> anyhow::Result<()> {
        if target.store.is_folder() {
            return Ok(());
        }

        let mut reports = Vec::new();
        for task in batch.tasks.iter().filter(|task| !task.copy.is_check) {
            let is_verified = |copy: &ArchiveCopy| {
                copy.epoch == task.copy.epoch && copy.state == CopyState::Online && !copy.is_due
            };
            let needs_tag = self.catalog().read(|catalog| {
                let file = catalog.original(task.video);
                file.is_some_and(|file| file.archive_copies().any(is_verified))
            });

            if needs_tag && let Some(found) = target.store.head(&task.key).await? {
                reports.push(Report {
                    video: task.video,
                    epoch: task.copy.epoch,
                    finding: Finding::Present(target.tag_of(&found)),
                });
            }
        }

        if reports.is_empty() {
            return Ok(());
        }
        self.propose(Command::Archive(ArchiveCommand::Report(reports)))
            .await
    }
}

impl Round {
    fn is_running(&self, catalog: &Catalog, archive: &str) -> bool {
        let mut files = self.videos.iter().filter_map(|id| catalog.original(*id));
        files.any(|file| {
            file.archive_copies()
                .any(|copy| copy.is_check && copy.archive == archive)
        })
    }
}

impl Target {
    /// A hash of the configured address.
    pub(super) fn address(&self) -> u32 {
        let url = self.section.bucket().url;
        short_hash(&format!(
            "{} {}",
            self.section.endpoint,
            url.trim_end_matches('/')
        ))
    }

    /// Checks a file in a bucket by its metadata. Returns `None` if the file has to be read.
    pub(super) async fn check_metadata(
        &self,
        key: &str,
        size_bytes: u64,
        copy: &ArchiveCopy,
    ) -> Result<Option<Finding>, origin::Error> {
        if !copy.is_check || !copy.is_intact() || self.store.is_folder() {
            return Ok(None);
        }

        let found = self.store.head(key).await?;
        let Some(found) = found.filter(|found| found.size_bytes == size_bytes) else {
            return Ok(Some(Finding::Damaged));
        };

        // A change of the storage class can change the tag, and a frozen file couldn't be read to
        // show that it is intact after all.
        let tag = self
            .tag_of(&found)
            .filter(|_| copy.state == CopyState::Online);
        Ok(Some(Finding::Present(tag)))
    }

    fn tag_of(&self, object: &ObjectInfo) -> Option<StoreTag> {
        Some(StoreTag {
            bucket: self.address(),
            version: short_hash(object.entity_tag()?),
        })
    }
}

fn short_hash(text: &str) -> u32 {
    let hash = BlobHash::of(text.as_bytes());
    hash.as_bytes()
        .first_chunk()
        .map_or(0, |bytes| u32::from_be_bytes(*bytes))
}

#[cfg(test)]
mod tests {
    use catalog::archive::{ArchiveFiles, Details, Mount};
    use coordinator::raft::Handle;
    use node_base::config;
    use node_cluster::node_status::Table;
    use protocol::id::{ClusterId, NodeId};
    use protocol::time::Span;
    use tokio::sync::watch;

    use super::*;
    use crate::archive::Archives;
    use crate::blob::{Fetcher, Store, fixture};
    use crate::origin::Origin;

    const NODE: NodeId = NodeId(1);

    #[tokio::test]
    async fn metadata_shows_that_a_file_is_missing_truncated_or_rewritten() {
        let target = Target::new(config::Archive::default(), Origin::in_memory());
        let check = async |size_bytes: u64, tag: Option<StoreTag>| {
            let copy = ArchiveCopy {
                state: CopyState::Online,
                is_check: true,
                tag,
                ..ArchiveCopy::default()
            };
            let found = target.check_metadata("a.mov", size_bytes, &copy).await;
            found.unwrap().unwrap()
        };
        assert_eq!(check(3, None).await, Finding::Damaged);

        target.store.put("a.mov", "abc".into()).await.unwrap();
        let Finding::Present(tag) = check(3, None).await else {
            panic!("the file is there");
        };
        assert_eq!(check(3, tag).await, Finding::Present(tag));
        assert_eq!(check(4, tag).await, Finding::Damaged);

        target.store.put("a.mov", "abc".into()).await.unwrap();
        assert!(matches!(check(3, tag).await, Finding::Present(new) if new != tag));
    }

    #[tokio::test(start_paused = true)]
    async fn checks_need_a_writable_archive_and_take_a_third_of_the_time() {
        let catalog = Handle::in_memory(NODE);
        let (video, upload) = fixture::upload(1, BlobHash::of(b"abc"), 3, NODE);
        fixture::propose(&catalog, fixture::announce(NODE, "")).await;
        for command in upload {
            fixture::propose(&catalog, command).await;
        }

        let send = |command| fixture::propose(&catalog, Command::Archive(command));
        let copy = || {
            catalog.read(|all| {
                let mut copies = all.original(video).unwrap().archive_copies();
                copies.next().unwrap().clone()
            })
        };
        let intact = || {
            ArchiveCommand::Report(vec![Report {
                video,
                epoch: copy().epoch,
                finding: Finding::Intact,
            }])
        };
        send(ArchiveCommand::Mount(Mount {
            archive: "nas".to_owned(),
            node: NODE,
            details: Some(Details {
                check_every: Some(Span::from_secs(0)),
                ..Details::default()
            }),
        }))
        .await;
        send(ArchiveCommand::Archive(ArchiveFiles {
            archive: "nas".to_owned(),
            files: vec![(video, None)],
            frees: false,
        }))
        .await;
        send(intact()).await;

        let dir = tempfile::tempdir().unwrap();
        let blobs = Store::open(dir.path().join("blobs")).unwrap();
        let section = config::Archive {
            name: "nas".to_owned(),
            ..config::Archive::default()
        };
        let options = Options {
            archives: Archives::new(catalog.clone(), [(section, Origin::in_memory())]),
            cluster: ClusterId::LEAST,
            fetcher: Fetcher::alone(blobs, catalog.clone()),
            statuses: watch::channel(Table::default()).1,
        };
        let target = &options.archives.targets["nas"];
        let mut scrub = Box::pin(options.scrub(target));
        let mut is_requested_after = async |seconds: u64| {
            tokio::time::timeout(Duration::from_secs(seconds), &mut scrub)
                .await
                .unwrap_err();
            copy().is_check
        };

        assert!(!is_requested_after(10).await);
        target.state().id = Some(String::new());
        assert!(is_requested_after(60).await);

        send(intact()).await;
        assert!(!is_requested_after(110).await);
        assert!(is_requested_after(20).await);
    }
}
