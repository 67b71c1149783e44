//! Answers the requests of other nodes: shows their items, and stores copies of their files.

use catalog::upload::offline::{File, Item, ItemId};
use futures::future::BoxFuture;
use protocol::id::NodeId;
use tokio::time::Instant;
use tracing::{info, warn};

use super::Exchange;
use super::inbox::Inbox;
use super::wire::{Request, Response, Update};
use node_cluster::rpc::Responder;

impl Responder for Exchange {
    type Request = Request;
    type Response = Response;

    fn respond(&self, from: NodeId, request: Request) -> BoxFuture<'_, Response> {
        Box::pin(async move {
            if !self.is_member(from) || !self.catalog().accepts_offline() {
                return Response::Failed;
            }
            match request {
                Request::Update(update) => self.receive(from, update).await,
                Request::Probe if self.catalog().pending().own_items().is_empty() => {
                    let applied = self.applied();
                    Response::NoItems { applied }
                }
                Request::Probe => Response::Done,
                Request::CopyList { blob, size_bytes } => {
                    // The other node records this copy within the list's grace period.
                    let copied = self.originals.keep_from(blob, size_bytes, from).await;
                    copied.map_or(Response::Failed, |_pin| Response::Done)
                }
                Request::Copy(file) => match self.keep_copy(from, &file).await {
                    Ok(()) => Response::Done,
                    Err(error) => {
                        warn!(video = %file.video, %from, %error, "cannot copy an upload that is waiting to sync");
                        Response::Failed
                    }
                },
            }
        })
    }
}

impl Exchange {
    async fn receive(&self, from: NodeId, update: Update) -> Response {
        let files = update.changed.iter().filter_map(Item::as_file);
        let complete: Vec<File> = files.filter(|file| file.blob.is_some()).cloned().collect();
        let lacks_original = |item: &&Item| {
            matches!(
                item,
                Item::EmptyFile(_) | Item::Manifest(_) | Item::UsedCode(_)
            )
        };
        let records: Vec<Item> = update
            .changed
            .iter()
            .filter(lacks_original)
            .cloned()
            .collect();
        let has_changes = !update.changed.is_empty();
        if !self.apply(from, update, has_changes) {
            return Response::Failed;
        }
        let pending = self.catalog().pending();
        // These have no original to copy, so every node that receives one stores it.
        for item in records {
            if let Err(error) = pending.store_copy(item).await
                && !matches!(error, coordinator::offline::Error::Syncing)
            {
                warn!(%from, %error, "cannot store the copy of a pending item");
            }
        }
        let nodes: Vec<NodeId> = self.inboxes.lock().keys().copied().collect();
        for file in complete {
            let id = ItemId::File(file.video);
            for node in &nodes {
                self.change_inbox(*node, |inbox| inbox.supersede(id));
            }
            // Keep the stored copy current: the file may have been added to a card since.
            if pending.is_stored(id)
                && !pending.is_own(id)
                && let Err(error) = pending.store_copy(self.record_of_copy(&file)).await
                && !matches!(error, coordinator::offline::Error::Syncing)
            {
                warn!(video = %file.video, %error, "cannot update the copy of a pending item");
            }
        }
        Response::Done
    }

    fn apply(&self, from: NodeId, update: Update, has_changes: bool) -> bool {
        let mut inboxes = self.inboxes.lock();
        let entry = inboxes.entry(from);
        let (inbox, heard_at) = entry.or_insert_with(|| (Inbox::default(), Instant::now()));
        *heard_at = Instant::now();
        let is_applied = inbox.apply(update);
        if is_applied && has_changes {
            self.catalog().pending().set_remote(from, inbox.items());
        }
        is_applied
    }

    /// Copies and verifies the original, and then stores the record durably.
    async fn keep_copy(&self, from: NodeId, file: &File) -> anyhow::Result<()> {
        let (pending, id) = (self.catalog().pending(), ItemId::File(file.video));
        let Some(blob) = file.blob else {
            anyhow::bail!("the upload is unfinished");
        };
        let _pin = self
            .originals
            .keep_from(blob, file.size_bytes, from)
            .await?;
        // The upload began here, and its client has continued it on the other node.
        if pending.is_own(id) {
            match pending.get(id).and_then(|item| item.as_file()?.blob) {
                None => pending.remove(id).await?,
                Some(own) => anyhow::ensure!(own == blob, "this node has other content for it"),
            }
        }
        pending.store_copy(self.record_of_copy(file)).await?;
        info!(video = %file.video, %blob, %from, "copied an upload that is waiting to sync");
        Ok(())
    }

    /// The record that this node stores with its copy. The render stays with the receiving node.
    fn record_of_copy(&self, file: &File) -> Item {
        let mut copies = file.copies.clone();
        let me = self.catalog().node();
        if !copies.contains(&me) {
            copies.push(me);
        }
        Item::File(File {
            copies,
            render: None,
            failure: None,
            ..file.clone()
        })
    }
}
