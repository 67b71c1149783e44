//! Adds files to cards, in the catalogue or as pending items.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::upload::OpenUpload;
use catalog::upload::card::{AddFile, CardCommand};
use catalog::upload::offline::{CardReport, EmptyFile, File, Item, ItemId};
use coordinator::raft;
use node_base::runtime::{blocking, now};
use node_storage::blob;
use protocol::id::{BlobHash, UploadId, VideoId};
use protocol::upload::card::CardLocation;

use super::{NO_MAJORITY, admitted, continued, store_new, unless_offline};
use crate::upload::Error;
use crate::upload::card_identity::file_at;

/// Adds a file to a card. Idempotent.
///
/// A pending item can't change a complete video that is in the catalogue or belongs to another
/// node. Without a majority, the card therefore gets a new video with the same original.
///
/// # Errors
/// The change is rejected, or it needs a majority because this node doesn't have the original.
pub async fn add_to_card(
    catalog: &raft::Handle,
    blobs: &blob::Store,
    caller: Caller,
    file: AddFile,
) -> Result<(), Error> {
    let catalog = &catalog.with_local_view();
    let is_pending = file.video.is_some_and(|video| {
        catalog.pending().get(ItemId::File(video)).is_some()
            && catalog
                .without_local_view()
                .read(|all| all.video(video).is_none())
    });
    if !is_pending {
        let add = Command::Card(CardCommand::File(file.clone()));
        let reply = unless_offline(catalog, catalog.propose(caller, add));
        if reply.await?.is_some() {
            return Ok(());
        }
    }
    let checked = catalog.read(|all| all.check_filing(caller, &file));
    checked.map_err(raft::Error::Rejected)?;
    match file.video {
        Some(video) => file_video(catalog, blobs, caller, video, file.location).await,
        None if file.location.expected.is_some() => report(catalog, file.location).await,
        None => file_empty(catalog, caller, file.location).await,
    }
}

async fn file_empty(
    catalog: &raft::Handle,
    caller: Caller,
    location: CardLocation,
) -> Result<(), Error> {
    // Reports sync last, so one that says that the file has content would remove it again.
    let (at, node) = (now(), catalog.node());
    let mut current = CardReport {
        location: location.clone(),
        at,
        node,
    };
    if catalog
        .pending()
        .get(Item::CardReport(current.clone()).id())
        .is_some()
    {
        current.location.expected = Some(BlobHash::of(b""));
        report(catalog, current.location).await?;
    }
    let item = Item::EmptyFile(EmptyFile {
        location,
        by: caller.by(),
        at,
        node,
    });
    catalog.pending().update(item.id(), |_| Some(item)).await?;
    Ok(())
}

async fn report(catalog: &raft::Handle, mut location: CardLocation) -> Result<(), Error> {
    let (at, node) = (now(), catalog.node());
    let item = |location: CardLocation| Item::CardReport(CardReport { location, at, node });
    let id = item(location.clone()).id();
    // The new report replaces the one for this path, so it must keep what only that one says.
    let merge = |old: Option<&Item>| {
        if let Some(Item::CardReport(old)) = old {
            location.files = location.files.max(old.location.files);
            location.expected = location.expected.or(old.location.expected);
        }
        Some(item(location))
    };
    catalog.pending().update(id, merge).await?;
    Ok(())
}

async fn file_video(
    catalog: &raft::Handle,
    blobs: &blob::Store,
    caller: Caller,
    id: VideoId,
    location: CardLocation,
) -> Result<(), Error> {
    let node = catalog.node();
    let found = catalog.read(|all| {
        let video = all.video(id)?.clone();
        let is_there =
            file_at(all, location.card, &location.path).is_some_and(|file| file.id == id);
        let is_counted = all
            .card(location.card)
            .is_some_and(|card| card.files >= location.files);
        let open = video
            .upload
            .and_then(|upload| all.upload(upload))
            .filter(|open| open.node == node)
            .and_then(|open| continued(all, open.id, node));
        Some((video, is_there, is_counted, open))
    });
    let (video, is_there, is_counted, open) = found.ok_or(NO_MAJORITY)?;
    if is_there && location.expected.is_some() {
        return report(catalog, location).await;
    }
    if is_there && is_counted {
        return Ok(());
    }
    let set_location = |old: Option<&Item>| {
        let file = old.and_then(Item::as_file).cloned().or(open)?;
        let is_free = is_there || file.location.is_none() || file.blob.is_none();
        let location = Some(location.clone());
        (is_free && file.node == node).then_some(Item::File(File { location, ..file }))
    };
    if catalog
        .pending()
        .update(ItemId::File(id), set_location)
        .await?
    {
        return Ok(());
    }
    if is_there {
        // Only the file count is new.
        return report(catalog, location).await;
    }
    let open = OpenUpload {
        upload: UploadId::from_uuid(uuid::Uuid::now_v7()),
        video: VideoId::from_uuid(uuid::Uuid::now_v7()),
        filename: video.filename.clone(),
        size_bytes: video.size_bytes,
        node,
        ..Default::default()
    };
    let blob = video.blob.ok_or(NO_MAJORITY)?;
    let is_stored = store_duplicate(catalog, blobs, caller, open, blob, Some(location)).await?;
    is_stored.then_some(()).ok_or(NO_MAJORITY)
}

/// Stores a complete pending item for an original that needs no transfer. Returns false if this
/// node has no intact copy of it.
pub(in crate::upload) async fn store_duplicate(
    catalog: &raft::Handle,
    blobs: &blob::Store,
    caller: Caller,
    open: OpenUpload,
    blob: BlobHash,
    location: Option<CardLocation>,
) -> Result<bool, Error> {
    let store = blobs.clone();
    let renew = move || store.renew(&blob).ok().filter(|_| !store.is_damaged(&blob));
    let Some(_pin) = blocking(renew).await else {
        return Ok(false);
    };
    let file = File {
        blob: Some(blob),
        copies: vec![catalog.node()],
        location,
        ..admitted(catalog, caller, open)?
    };
    store_new(catalog, file).await?;
    Ok(true)
}
