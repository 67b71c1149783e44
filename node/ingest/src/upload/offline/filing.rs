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
use protocol::upload::card::Place;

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
    mut file: AddFile,
) -> Result<(), Error> {
    let catalog = &catalog.with_local_view();
    if !catalog.level().checks_card_contents() {
        file.place.files = None;
        file.place.expected = None;
    }
    let is_pending = file.video.is_some_and(|video| {
        catalog.pending().get(ItemId::File(video)).is_some()
            && (catalog.without_local_view()).read(|all| all.video(video).is_none())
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
        Some(video) => file_video(catalog, blobs, caller, video, file.place).await,
        None => file_empty(catalog, caller, file.place).await,
    }
}

async fn file_empty(catalog: &raft::Handle, caller: Caller, place: Place) -> Result<(), Error> {
    let item = Item::EmptyFile(EmptyFile {
        place,
        by: caller.by(),
        at: now(),
        node: catalog.node(),
    });
    catalog.pending().update(item.id(), |_| Some(item)).await?;
    Ok(())
}

async fn report(catalog: &raft::Handle, mut place: Place) -> Result<(), Error> {
    let (at, node) = (now(), catalog.node());
    let item = |place: Place| Item::CardReport(CardReport { place, at, node });
    let id = item(place.clone()).id();
    // The new report replaces the one for this path, so it must keep what only that one says.
    let merge = |old: Option<&Item>| {
        if let Some(Item::CardReport(old)) = old {
            place.files = place.files.max(old.place.files);
            place.expected = place.expected.or(old.place.expected);
        }
        Some(item(place))
    };
    catalog.pending().update(id, merge).await?;
    Ok(())
}

async fn file_video(
    catalog: &raft::Handle,
    blobs: &blob::Store,
    caller: Caller,
    id: VideoId,
    place: Place,
) -> Result<(), Error> {
    let node = catalog.node();
    let found = catalog.read(|all| {
        let video = all.video(id)?.clone();
        let is_there = file_at(all, place.card, &place.path).is_some_and(|file| file.id == id);
        let is_counted = (all.card(place.card)).is_some_and(|card| card.files >= place.files);
        let open = (video.upload.and_then(|upload| all.upload(upload)))
            .filter(|open| open.node == node)
            .and_then(|open| continued(all, open.id, node));
        Some((video, is_there, is_counted, open))
    });
    let (video, is_there, is_counted, open) = found.ok_or(NO_MAJORITY)?;
    if is_there && place.expected.is_some() {
        return report(catalog, place).await;
    }
    if is_there && is_counted {
        return Ok(());
    }
    let set_place = |old: Option<&Item>| {
        let file = old.and_then(Item::as_file).cloned().or(open)?;
        let is_free = is_there || file.place.is_none() || file.blob.is_none();
        let place = Some(place.clone());
        (is_free && file.node == node).then_some(Item::File(File { place, ..file }))
    };
    if catalog
        .pending()
        .update(ItemId::File(id), set_place)
        .await?
    {
        return Ok(());
    }
    if is_there {
        // Only the file count is new.
        return report(catalog, place).await;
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
    let is_stored = store_duplicate(catalog, blobs, caller, open, blob, Some(place)).await?;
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
    place: Option<Place>,
) -> Result<bool, Error> {
    let store = blobs.clone();
    // Renewing the blob keeps the garbage collector away until the item refers to it.
    if !blocking(move || !store.is_damaged(&blob) && store.renew(&blob).is_ok()).await {
        return Ok(false);
    }
    let file = File {
        blob: Some(blob),
        copies: vec![catalog.node()],
        place,
        ..admitted(catalog, caller, open)?
    };
    store_new(catalog, file).await?;
    Ok(true)
}
