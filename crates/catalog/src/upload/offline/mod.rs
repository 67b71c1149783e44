//! Pure: uploads and sign-ins that a node accepts while it can't reach a majority of the voters.
//!
//! The node stores each as an [`Item`]. Until the majority is back, the items appear only in a local
//! view of the catalogue (`view`). They then enter the catalogue through idempotent commands
//! (`command`, `import`, `adopt`, `proxy`). An upload that is no longer permitted is held in the trash
//! (`held`).

mod adopt;
mod card;
mod command;
mod held;
mod import;
mod item;
mod proxy;
mod view;

use imbl::OrdMap;
use protocol::Record;
use protocol::id::{BlobHash, VideoId};

pub use adopt::{ADOPT_WITHIN, Render};
pub use command::SyncStep;
pub use held::{HELD_UNTIL, Held, HoldReason};
pub use item::{CardReport, EmptyFile, File, Item, ItemId, PendingManifest, SignIn, UsedCode};
pub use proxy::PendingProxy;

use crate::Catalog;

/// Records that an item was imported. It is never deleted, so that a late second import can't bring
/// back a deleted video or a revoked session.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Receipt {
    pub key: BlobHash,
    /// The video that an uploaded file became.
    pub video: Option<VideoId>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct OfflineTables {
    receipts: OrdMap<BlobHash, Option<VideoId>>,
    /// Set only in a local view, which is never stored.
    view: Option<view::LocalView>,
}

impl OfflineTables {
    pub(crate) fn records(&self) -> impl Iterator<Item = Receipt> {
        self.receipts
            .iter()
            .map(|(&key, &video)| Receipt { key, video })
    }

    pub(crate) fn load(&mut self, receipt: Receipt) {
        self.receipts.insert(receipt.key, receipt.video);
    }
}

impl Catalog {
    /// Whether `item` has been imported, even if its video or session was deleted since.
    pub fn has_imported(&self, item: &Item) -> bool {
        item.receipt_key()
            .is_some_and(|key| self.offline.receipts.contains_key(&key))
    }

    /// The video that a synced upload was merged into, because it was a duplicate.
    pub fn merged_into(&self, upload: VideoId) -> Option<VideoId> {
        let video = self.offline.receipts.get(&merge_key(upload)).copied()??;
        (self.original(upload).is_none() && self.video(video).is_some()).then_some(video)
    }
}

/// The key of the additional receipt that leads from the id of a merged upload to its video.
fn merge_key(upload: VideoId) -> BlobHash {
    BlobHash::of(format!("merged {upload}").as_bytes())
}
