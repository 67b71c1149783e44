//! Carries out one batch: writes the missing files, verifies all, and reports what it found.
//!
//! Every step can be repeated after a crash. A file is reported as intact only after it was read
//! back, is in the checksum files, and the archive's marker is still there.
//!
//! Two nodes can run the same batch. The slower one verifies the other's files, and drops the
//! tasks that are finished or have changed.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use anyhow::{Context as _, bail, ensure};
use bytes::Bytes;
use catalog::archive::{ArchiveCommand, CopyState, Finding, Report};
use catalog::{Catalog, Command};
use futures::future::{BoxFuture, join_all};
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use protocol::chunk_hashes::ChunkHashes;
use protocol::id::{ClusterId, VideoId};
use protocol::time::Timestamp;
use tracing::info;

use super::batch::{Batch, Task};
use super::read_back::{Contents, Hashes, read_back};
use super::rename::{Renamer, refresh};
use super::{Progress, Target, chunk_hashes_key, manifest, marker};
use crate::deletion_guard;
use crate::origin::{self, ObjectInfo, Session};

/// A statement about the catalogue.
pub(crate) type Condition = Box<dyn Fn(&Catalog) -> bool + Send + Sync>;

pub(crate) type Source = BoxStream<'static, io::Result<Bytes>>;

/// What a batch needs from the rest of the cluster.
pub(crate) trait Cluster: Sync {
    fn id(&self) -> ClusterId;
    /// Streams the original of `task`. The stream fails instead of ending if the data is wrong.
    fn open<'a>(&'a self, task: &'a Task) -> BoxFuture<'a, anyhow::Result<Source>>;
    /// Whether `condition` is true now, according to the leader.
    fn confirms(&self, condition: Condition) -> BoxFuture<'_, anyhow::Result<bool>>;
    fn propose(&self, command: Command) -> BoxFuture<'_, anyhow::Result<()>>;
    fn now(&self) -> Timestamp;
}

/// The files of a batch that failed by themselves, and the last reason for that or for a failed
/// deletion.
#[derive(Debug, Default)]
pub(super) struct Failures {
    pub(super) videos: BTreeSet<VideoId>,
    pub(super) reason: Option<String>,
}

/// The result for one file.
enum Outcome {
    /// With its XXH64.
    Verified(String),
    Found(Finding),
    /// It was written, and the archive returned other contents.
    Corrupted,
    /// It has another name now, and is due again.
    Renamed,
    /// Another node has finished it, or its request has changed.
    Superseded,
}

pub(super) async fn run(
    cluster: &dyn Cluster,
    target: &Arc<Target>,
    batch: &Batch,
) -> anyhow::Result<Failures> {
    let (store, folder) = (&target.store, &batch.folder);
    let session = store.begin_session().await?;
    let check_marker = || marker::check(store, batch, cluster.id());
    check_marker().await?;
    deletion_guard::revision::check_archive(cluster, store, &folder.archive, batch.revision)
        .await?;

    let is_ours = marker::claim_folder(store, folder).await? || folder.is_used;
    let mut failures = Failures::default();
    if let Err(error) =
        deletion_guard::archive::process(cluster, target, batch, &session, is_ours).await
    {
        // A store that refuses deletions must not hold up the folder's other files.
        failures.reason = Some(describe(&error));
    }
    if let Some(outdated) = batch.outdated {
        Box::pin(refresh(cluster, target, batch, &session, outdated)).await?;
    }
    if batch.tasks.is_empty() {
        return Ok(failures);
    }
    if !is_ours {
        cluster
            .propose(Command::Archive(ArchiveCommand::FolderTaken(
                folder.id,
                folder.number,
            )))
            .await?;
        return Ok(failures);
    }
    manifest::make_way(store, &batch.description).await?;
    let mut update = manifest::Update::begin(store, &batch.description, cluster.now()).await?;
    let outcomes = join_all(
        batch
            .tasks
            .iter()
            .map(|task| process(cluster, target, batch, &session, task)),
    )
    .await;
    let mut findings = Vec::new();
    let mut has_new_files = false;
    for (task, outcome) in batch.tasks.iter().zip(outcomes) {
        match outcome {
            Ok(Outcome::Verified(xxh64)) => {
                update.add(task.description.clone(), xxh64);
                has_new_files |= task.copy.verified_at.is_none();
                let finding = if store.freezes() {
                    Finding::ReadyToFreeze
                } else {
                    Finding::Intact
                };
                findings.push((task, finding));
            }
            Ok(Outcome::Found(finding)) => findings.push((task, finding)),
            Ok(Outcome::Renamed | Outcome::Superseded) => {}
            Ok(Outcome::Corrupted) => {
                failures.add(
                    task,
                    "the archive returned other contents than were written",
                );
                findings.push((task, Finding::Damaged));
            }
            Err(error) => failures.add(task, &describe(&error)),
        }
    }
    if has_new_files {
        manifest::record(store, &batch.description, &update).await?;
    }
    if !batch.recorded.is_empty() {
        // In an empty mount point, all indexes would seem lost.
        check_marker().await?;
        // A full archive can still be verified.
        let repair = manifest::repair(store, &batch.description, &batch.recorded, &update);
        if let Err(error) = Box::pin(repair).await {
            failures.reason = Some(error.reason());
        }
    }
    check_marker().await?;

    let written: Vec<&Task> = findings
        .iter()
        .filter(|(task, finding)| *finding == Finding::Intact && !task.copy.is_intact())
        .map(|(task, _)| *task)
        .collect();
    Box::pin(apply_card_attributes(target, batch, &written)).await;
    session.commit(!written.is_empty()).await?;
    report(cluster, &findings).await?;

    findings.retain(|(_, finding)| *finding == Finding::ReadyToFreeze);
    let mut frozen = Vec::new();
    let results = join_all(findings.iter().map(|(task, _)| freeze(target, task))).await;
    for ((task, _), result) in findings.iter().zip(results) {
        match result {
            Ok(()) => frozen.push((*task, Finding::Frozen)),
            Err(error) => failures.add(task, &describe(&error)),
        }
    }
    report(cluster, &frozen).await?;
    Ok(failures)
}

/// Gives newly `written` files their card's modification times, and creates its empty folders.
async fn apply_card_attributes(target: &Target, batch: &Batch, written: &[&Task]) {
    if written.is_empty() {
        return;
    }

    for task in written {
        if let Some(at) = task.description.modified_at {
            target.store.set_modified(&task.key, at).await;
        }
    }
    for name in &batch.description.empty_folders {
        target.store.create_empty_folder(&batch.key(name)).await;
    }
}

/// The text of an error for users. The store's own would speak of the origin.
pub(super) fn describe(error: &anyhow::Error) -> String {
    let store = error.downcast_ref::<origin::Error>();
    store.map_or_else(|| error.to_string(), origin::Error::reason)
}

impl Failures {
    fn add(&mut self, task: &Task, reason: &str) {
        self.videos.insert(task.video);
        self.reason = Some(format!("{}: {reason}", task.key));
    }
}

async fn report(cluster: &dyn Cluster, findings: &[(&Task, Finding)]) -> anyhow::Result<()> {
    if findings.is_empty() {
        return Ok(());
    }
    let reports = findings.iter().map(|(task, finding)| Report {
        video: task.video,
        epoch: task.copy.epoch,
        finding: *finding,
    });
    cluster
        .propose(Command::Archive(ArchiveCommand::Report(reports.collect())))
        .await
}

/// An error counts as a failure only while the catalogue still asks for `task`.
async fn process(
    cluster: &dyn Cluster,
    target: &Arc<Target>,
    batch: &Batch,
    session: &Session<'_>,
    task: &Task,
) -> anyhow::Result<Outcome> {
    let outcome = Box::pin(verify_or_write(cluster, target, batch, session, task)).await;

    if let Err(error) = &outcome
        && matches!(is_current(cluster, task).await, Ok(false))
    {
        info!(key = task.key, %error, "dropped a superseded archive task");
        return Ok(Outcome::Superseded);
    }
    outcome
}

async fn verify_or_write(
    cluster: &dyn Cluster,
    target: &Arc<Target>,
    batch: &Batch,
    session: &Session<'_>,
    task: &Task,
) -> anyhow::Result<Outcome> {
    let _turn = target.turns.acquire().await;
    let (store, original) = (&target.store, (task.blob, task.size_bytes));
    let progress = target.progress(task.blob);
    // A repair replaces only the version that it finds damaged, and never another node's repair.
    let is_repair = task.copy.state == CopyState::Damaged && task.has_source;
    let standing = if is_repair {
        store.head(&task.key).await?
    } else {
        None
    };
    let found = match target
        .check_metadata(&task.key, task.size_bytes, &task.copy)
        .await?
    {
        // It may only have been renamed.
        Some(Finding::Damaged) => Contents::Different,
        Some(finding) => return Ok(Outcome::Found(finding)),
        None => read_back(store, &task.key, original, |done| progress.set(done)).await?,
    };
    let renamer = Renamer {
        cluster,
        store,
        batch,
        session,
    };
    let is_wrong = matches!(found, Contents::Missing | Contents::Different);
    if is_wrong && task.copy.verified_at.is_some() && Box::pin(renamer.follow(task)).await? {
        return Ok(Outcome::Renamed);
    }

    let replaces = match (found, task.copy.state) {
        (Contents::Intact(hashes), _) => return accept(target, task, hashes).await,
        (Contents::Missing, state) if is_repair || state == CopyState::Unwritten => None,
        (_, CopyState::Unwritten) => return Ok(Outcome::Found(Finding::Taken)),
        (Contents::Frozen, CopyState::Online | CopyState::Cold) => {
            return Ok(Outcome::Found(Finding::Frozen));
        }
        _ if is_repair => standing,
        _ => return Ok(Outcome::Found(Finding::Damaged)),
    };

    let outcome = Box::pin(write(&renamer, target, task, replaces.clone(), &progress)).await;
    // Stores report a lost race in many ways, so inspect the file instead of the error. If these
    // checks fail too, the first error is the one to report.
    if let Err(error) = &outcome
        && let Ok(Some(version)) = store.head(&task.key).await
        && Some(&version) != replaces.as_ref()
        && check_writable(cluster, target, batch, task).await.is_ok()
        && let Ok(Contents::Intact(hashes)) = read_back(store, &task.key, original, drop).await
    {
        info!(key = task.key, %error, "a write failed, but the archive has the file intact");
        return accept(target, task, hashes).await;
    }
    outcome
}

/// Writes the file of `task` and reads it back. `replaces` is the damaged version, if any.
async fn write(
    renamer: &Renamer<'_>,
    target: &Target,
    task: &Task,
    replaces: Option<ObjectInfo>,
    progress: &Progress,
) -> anyhow::Result<Outcome> {
    let Renamer {
        cluster,
        store,
        batch,
        ..
    } = *renamer;
    let original = (task.blob, task.size_bytes);

    let replaces = if let Some(standing) = replaces {
        let vacated = Box::pin(deletion_guard::archive::vacate_damaged(
            store, batch, task, standing,
        ))
        .await?;
        if vacated.is_none() {
            // The file may be another node's repair, which is unreadable once it is frozen.
            check_writable(cluster, target, batch, task).await?;
            renamer.give_way(task).await?;
            return Ok(Outcome::Renamed);
        }
        vacated
    } else {
        None
    };

    let mut written = 0;
    let source = cluster.open(task).await?.inspect_ok(|bytes| {
        written += bytes.len() as u64;
        progress.set(written / 2);
    });
    let last_check = async {
        let checked = check_writable(cluster, target, batch, task).await;
        checked.map(|()| Bytes::new()).map_err(io::Error::other)
    };
    let source = source.chain(stream::once(last_check)).boxed();
    deletion_guard::archive::write(store, &task.key, task.size_bytes, source, replaces).await?;
    deletion_guard::archive::undo_late_write(cluster, target, task).await?;

    let half = |done: u64| progress.set(u64::midpoint(task.size_bytes, done));
    match read_back(store, &task.key, original, half).await? {
        Contents::Intact(hashes) => accept(target, task, hashes).await,
        Contents::Different => Ok(Outcome::Corrupted),
        Contents::Missing => bail!("the archive accepted the file, but doesn't have it"),
        Contents::Frozen => {
            bail!("the archive moved the file to cold storage before it was verified")
        }
    }
}

/// Checks that this node can still change the copy of `task`.
async fn check_writable(
    cluster: &dyn Cluster,
    target: &Target,
    batch: &Batch,
    task: &Task,
) -> anyhow::Result<()> {
    // Another node may have finished this copy, and the nodes may rely on it by now.
    ensure!(is_current(cluster, task).await?, "the request has changed");
    // A file in an empty mount point would be read back intact, and then be hidden by the mount.
    marker::check(&target.store, batch, cluster.id()).await?;
    Ok(())
}

/// Whether the copy is still as `task` describes it.
async fn is_current(cluster: &dyn Cluster, task: &Task) -> anyhow::Result<bool> {
    let video = task.video;
    let expected = task.copy.clone();
    let condition = move |catalog: &Catalog| {
        catalog
            .original(video)
            .is_some_and(|file| file.archive_copies().any(|copy| *copy == expected))
    };

    cluster.confirms(Box::new(condition)).await
}

/// Stores the chunk hashes of a new copy that jobs can read in ranges.
async fn accept(target: &Target, task: &Task, hashes: Hashes) -> anyhow::Result<Outcome> {
    if hashes.chunks.len() > 1 && !task.copy.is_intact() && !target.section.is_cold() {
        let list = ChunkHashes::new(&task.blob, task.size_bytes, hashes.chunks);
        let list = list
            .context("the chunk hashes don't match the file")?
            .encode();
        target
            .store
            .put(&chunk_hashes_key(&task.key), list.into())
            .await?;
    }
    Ok(Outcome::Verified(hashes.xxh64))
}

/// Moves a verified file to its cold storage class, and checks that it is still there.
async fn freeze(target: &Target, task: &Task) -> anyhow::Result<()> {
    let _turn = target.turns.acquire().await;
    target.store.freeze(&task.key).await?;
    if target.store.size(&task.key).await? != Some(task.size_bytes) {
        bail!("it is missing after the change of its storage class");
    }
    Ok(())
}
