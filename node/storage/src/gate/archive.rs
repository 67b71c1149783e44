//! Deletes files from archives, after announcing it there.
//!
//! An announcement is a file in `.reelmesh/deletions`. A catalogue that still needs the original
//! cancels the deletion by removing that file.

use anyhow::ensure;
use catalog::archive::{ArchiveCommand, Deletion, DeletionStage};
use catalog::deletion::{DeletionCommand, Doubt};
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use protocol::id::BlobHash;

use super::Permit;
use super::leader::propose;
use crate::archive::read_back::{Contents, read_back};
use crate::archive::{
    Batch, Cluster, OWN_FOLDER, Target, Task, chunk_hashes_key, manifest, marker,
};
use crate::origin::{self, Origin};

/// Announces and carries out the deletions of a batch, and reports them. `is_own_folder` is false
/// if the folder's path belongs to something else, so that none of its files were ever written.
pub(crate) async fn process(
    cluster: &dyn Cluster,
    target: &Target,
    batch: &Batch,
    is_own_folder: bool,
) -> anyhow::Result<()> {
    // The catalogue may not know yet that this node's settings have changed.
    let deletes = is_own_folder && !target.section.retain;
    let store = &target.store;
    let (new, due): (Vec<&Deletion>, Vec<&Deletion>) = batch
        .deletions
        .iter()
        .partition(|deletion| deletes && deletion.stage == DeletionStage::Unannounced);
    let names = |deletions: &[&Deletion]| deletions.iter().map(|one| one.name.clone()).collect();

    // Deleting comes first, because announcing needs free space.
    if !due.is_empty() {
        if deletes && !delete_all(cluster, store, batch, &due).await? {
            return Ok(());
        }
        marker::check(store, batch, cluster.id()).await?;
        let deleted = ArchiveCommand::Deleted(batch.folder.id, names(&due));
        cluster.propose(Command::Archive(deleted)).await?;
    }

    if !new.is_empty() {
        for deletion in &new {
            let key = key_of(batch, deletion);
            let text =
                serde_json::json!({ "path": key, "announced_at": cluster.now() }).to_string();
            store
                .put(&announcement_key(&key, &deletion.blob), text.into())
                .await?;
        }
        marker::check(store, batch, cluster.id()).await?;
        let announced = DeletionCommand::Announced(batch.folder.id, names(&new));
        cluster.propose(Command::Deletion(announced)).await?;
    }
    Ok(())
}

/// Returns false if it stopped early, because a deletion is no longer due.
async fn delete_all(
    cluster: &dyn Cluster,
    store: &Origin,
    batch: &Batch,
    deletions: &[&Deletion],
) -> anyhow::Result<bool> {
    let indexed = manifest::hashes(store, &batch.description).await?;
    let mut is_cancelled = false;

    for &deletion in deletions {
        let key = key_of(batch, deletion);
        let announcement = announcement_key(&key, &deletion.blob);
        if deletion.stage == DeletionStage::Released && store.size(&announcement).await?.is_none() {
            // If the file is gone too, an earlier attempt has deleted both.
            is_cancelled |= store.size(&key).await?.is_some();
            continue;
        }

        let deletes = deletion.stage != DeletionStage::Withdrawn
            && is_same_file(store, &key, deletion, indexed.get(&deletion.name)).await?;
        let expected = deletion.clone();
        if !cluster
            .confirms(Box::new(move |all| all.is_deletion_due(&expected)))
            .await?
        {
            return Ok(false);
        }

        if deletes {
            store.delete(&chunk_hashes_key(&key)).await?;
            store.delete_original(&key, Permit(())).await?;
        }
        store.delete(&announcement).await?;
    }

    if is_cancelled {
        // An unmounted archive also seems to have no announcements.
        marker::check(store, batch, cluster.id()).await?;
        let doubt = Doubt::DeletionCancelled(batch.folder.archive.clone());
        cluster
            .propose(Command::Deletion(DeletionCommand::Hold(doubt)))
            .await?;
    }
    if batch.empties_folder && manifest::remove(store, &batch.description).await? {
        store.delete(&marker::owner_key(&batch.folder)).await?;
    }
    Ok(true)
}

/// Whether the file at `key` is the deleted original. A newer catalogue may have given its name to
/// another one. `indexed` is the hash that the archive's own indexes have for the name.
async fn is_same_file(
    store: &Origin,
    key: &str,
    deletion: &Deletion,
    indexed: Option<&BlobHash>,
) -> anyhow::Result<bool> {
    if let Some(hash) = indexed.filter(|_| deletion.is_written) {
        return Ok(*hash == deletion.blob);
    }

    let contents = read_back(store, key, (deletion.blob, deletion.size_bytes), drop).await?;
    Ok(matches!(contents, Contents::Intact(_)))
}

/// Removes the file that `task` has just written, if its deletion was carried out before it
/// appeared. That happens if the write stalls.
pub(crate) async fn undo_late_write(
    cluster: &dyn Cluster,
    target: &Target,
    task: &Task,
) -> anyhow::Result<()> {
    let video = task.video;
    let is_deleted = !target.section.retain
        && cluster
            .confirms(Box::new(move |all| all.original(video).is_none()))
            .await?;

    if is_deleted {
        target.store.delete_original(&task.key, Permit(())).await?;
    }
    ensure!(!is_deleted, "it was deleted permanently");
    Ok(())
}

/// Deletes a file that Reelmesh has generated: an index, a checksum file or an empty file.
pub(crate) async fn delete_generated(store: &Origin, key: &str) -> Result<(), origin::Error> {
    let is_checksum_file = key.split('/').nth(2) == Some("ascmhl");
    if is_checksum_file
        || store
            .size(key)
            .await?
            .is_none_or(|size_bytes| size_bytes == 0)
    {
        return store.delete_original(key, Permit(())).await;
    }

    // This refuses anything outside Reelmesh's own folder.
    store.delete(key).await
}

/// Cancels the announced deletions of files that the catalogue still needs. Returns the number of
/// all announcements.
pub(crate) async fn cancel_foreign_deletions(
    catalog: &Handle,
    target: &Target,
) -> anyhow::Result<usize> {
    let archive = &target.section.name;
    let mut announcements = target
        .store
        .list(&format!("{OWN_FOLDER}/deletions"))
        .await?;
    let count = announcements.len();

    // A stale replica would take this cluster's own deletions for foreign ones.
    catalog.linearize().await?;
    announcements.retain(|key, _| catalog.read(|all| is_still_needed(all, archive, key)));

    if !announcements.is_empty() {
        let doubt = Doubt::ForeignDeletion(archive.clone());
        let held = propose(catalog, DeletionCommand::Hold(doubt)).await;
        for key in announcements.keys() {
            target.store.delete(key).await?;
        }
        held?;
    }
    Ok(count)
}

/// Whether the catalogue has the copy whose deletion the file at `announcement` announces.
pub(crate) fn is_still_needed(catalog: &Catalog, archive: &str, announcement: &str) -> bool {
    let name = announcement.rsplit('/').next().unwrap_or_default();
    let Some(blob) = name
        .split_once('-')
        .and_then(|(hash, _)| hash.parse::<BlobHash>().ok())
    else {
        return false;
    };

    catalog
        .originals_of_blob(&blob)
        .flat_map(catalog::library::video::Video::archive_copies)
        .filter(|copy| copy.archive == archive)
        .filter_map(|copy| catalog.archive_key(copy))
        .any(|key| announcement_key(&key, &blob) == announcement)
}

fn key_of(batch: &Batch, deletion: &Deletion) -> String {
    format!("{}/{}", batch.folder.path(), deletion.name)
}

/// The name identifies the file, so that a listing is enough to check all announcements.
fn announcement_key(key: &str, blob: &BlobHash) -> String {
    let path_hash = BlobHash::of(key.as_bytes()).to_string();
    format!("{OWN_FOLDER}/deletions/{blob}-{}.json", &path_hash[..16])
}
