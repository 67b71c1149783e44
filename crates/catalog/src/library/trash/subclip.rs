//! Pure: deleted subclips, which stay in the trash as long as videos do (format level 4).

use std::sync::Arc;

use protocol::Record;
use protocol::id::{SubclipId, VideoId};
use protocol::time::Timestamp;

use super::item::{Item, ItemId};
use crate::Catalog;
use crate::access::caller::Principal;
use crate::context::Context;
use crate::editing::file::Files;
use crate::editing::subclip::Subclip;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;

/// A subclip in the trash.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TrashedSubclip {
    /// It has no rendered file, because that can be rendered again.
    pub subclip: Subclip,
    pub deleted_at: Timestamp,
    pub deleted_by: Option<Principal>,
    /// When it is deleted permanently, unless its video is locked.
    pub kept_until: Timestamp,
}

impl Catalog {
    /// The subclips in the trash.
    pub fn trashed_subclips(&self) -> impl Iterator<Item = &TrashedSubclip> {
        self.trashed_items.values().filter_map(|item| match item {
            Item::Subclip(subclip) => Some(&**subclip),
            Item::Thread(_) => None,
        })
    }

    pub fn trashed_subclip(&self, video: VideoId, id: SubclipId) -> Option<&TrashedSubclip> {
        match self.trashed_items.get(&(video, ItemId::Subclip(id)))? {
            Item::Subclip(subclip) => Some(&**subclip),
            Item::Thread(_) => None,
        }
    }

    pub(crate) fn delete_subclip(
        &mut self,
        context: &mut Context,
        id: SubclipId,
    ) -> Result<Reply, Rejection> {
        let subclip = self.subclip_or_refuse(id)?;
        if self.level.trashes_everything() {
            let trashed = TrashedSubclip {
                subclip: subclip.with_files(Files::default()),
                deleted_at: context.at,
                deleted_by: context.by.map(|by| by.who),
                kept_until: self.kept_until(context.at),
            };
            self.put_item(context, Item::Subclip(Arc::new(trashed)))?;
        }
        self.retitle_links(context, &subclip, "Review");
        self.remove_subclip(context, id);
        self.release_files(context, &subclip.files());
        Ok(Reply::Done)
    }

    pub(super) fn restore_subclip(
        &mut self,
        context: &mut Context,
        video: VideoId,
        id: SubclipId,
    ) -> Result<Reply, Rejection> {
        let subclip = self.trashed_subclip_or_refuse(video, id)?.subclip.clone();
        if self.subclip(id).is_some() {
            return Err(Reason::SubclipExists(id).into());
        }
        self.check_frames("the subclip", video, subclip.frames)?;
        self.check_number_of_subclips(video)?;
        self.remove_item(context, video, ItemId::Subclip(id));
        self.put_subclip(context, subclip);
        Ok(Reply::Done)
    }

    pub(super) fn trashed_subclip_or_refuse(
        &self,
        video: VideoId,
        id: SubclipId,
    ) -> Result<&TrashedSubclip, Rejection> {
        self.trashed_subclip(video, id)
            .ok_or_else(|| Reason::SubclipNotInTrash(id).into())
    }
}
