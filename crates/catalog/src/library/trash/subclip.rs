//! Pure: deleted subclips, which stay in the trash as long as videos do (format level 4).

use std::sync::Arc;

use protocol::Record;
use protocol::id::{ClipId, VideoId};
use protocol::time::Timestamp;

use super::item::{Item, ItemId};
use crate::Catalog;
use crate::access::caller::Principal;
use crate::context::Context;
use crate::editing::subclip::Clip;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;

/// A subclip in the trash.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TrashedClip {
    /// It has no rendered file, because that can be rendered again.
    pub clip: Clip,
    pub deleted_at: Timestamp,
    pub deleted_by: Option<Principal>,
    /// When it is deleted permanently, unless its video is locked.
    pub kept_until: Timestamp,
}

impl Catalog {
    /// The subclips in the trash.
    pub fn trashed_clips(&self) -> impl Iterator<Item = &TrashedClip> {
        self.trashed_items.values().filter_map(|item| match item {
            Item::Clip(clip) => Some(&**clip),
            Item::Thread(_) => None,
        })
    }

    pub fn trashed_clip(&self, video: VideoId, id: ClipId) -> Option<&TrashedClip> {
        match self.trashed_items.get(&(video, ItemId::Clip(id)))? {
            Item::Clip(clip) => Some(&**clip),
            Item::Thread(_) => None,
        }
    }

    pub(crate) fn delete_clip(
        &mut self,
        context: &mut Context,
        id: ClipId,
    ) -> Result<Reply, Rejection> {
        let mut clip = self.clip_or_refuse(id)?;
        let files = [clip.rendering.take(), clip.rendered.take()];
        clip.failure = None;
        if self.level().trashes_everything() {
            let trashed = TrashedClip {
                clip,
                deleted_at: context.at,
                deleted_by: context.by.map(|by| by.who),
                kept_until: self.kept_until(context.at),
            };
            self.put_item(context, Item::Clip(Arc::new(trashed)))?;
        }
        for generation in files.into_iter().flatten() {
            self.retire_generation(context, generation);
        }
        self.remove_clip(context, id);
        Ok(Reply::Done)
    }

    pub(super) fn restore_clip(
        &mut self,
        context: &mut Context,
        video: VideoId,
        id: ClipId,
    ) -> Result<Reply, Rejection> {
        let clip = self.trashed_clip_or_refuse(video, id)?.clip.clone();
        if self.clip(id).is_some() {
            return Err(Reason::SubclipExists(id).into());
        }
        self.check_frames("the subclip", video, clip.frames)?;
        self.check_number_of_clips(video)?;
        self.remove_item(context, video, ItemId::Clip(id));
        self.put_clip(context, clip);
        Ok(Reply::Done)
    }

    pub(super) fn trashed_clip_or_refuse(
        &self,
        video: VideoId,
        id: ClipId,
    ) -> Result<&TrashedClip, Rejection> {
        self.trashed_clip(video, id)
            .ok_or_else(|| Reason::SubclipNotInTrash(id).into())
    }
}
