//! Pure: the comments and subclips in the trash, which were deleted without their video.

use std::sync::Arc;

use protocol::Record;
use protocol::id::{CommentId, SubclipId, VideoId};
use protocol::media::FrameRange;
use protocol::time::Timestamp;

use super::purge::Target;
use super::{Protected, TrashedSubclip, TrashedThread};
use crate::Catalog;
use crate::access::caller::Principal;
use crate::context::Context;
use crate::limits::count;
use crate::outcome::{Effect, Rejection};
use crate::rejection::Reason;
use crate::review::comment::{Reply, TEXTS_PER_VIDEO_MAX_BYTES};

/// Maximum total size of one video's items. Those that guests deleted are counted separately, so
/// that a guest can't use up the users' share.
const PER_VIDEO_MAX_BYTES: u64 = 2 * TEXTS_PER_VIDEO_MAX_BYTES;
/// Overhead counted for each record, in addition to its text or points.
const RECORD_BYTES: usize = 256;

pub(crate) type ItemTable = Protected<(VideoId, ItemId), Item>;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ItemId {
    Thread(CommentId),
    Subclip(SubclipId),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Item {
    Thread(Arc<TrashedThread>),
    Subclip(Arc<TrashedSubclip>),
}

/// One record of a snapshot. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum ItemRecord {
    /// A thread without its replies. They have separate records, because together they may exceed
    /// the size limit of one.
    Thread(Box<TrashedThread>) = 0,
    /// A reply. In a snapshot, it comes after the record of its thread.
    Reply(Reply) = 1,
    #[since(4)]
    Subclip(Box<TrashedSubclip>) = 2,
}

impl Item {
    pub(super) fn key(&self) -> (VideoId, ItemId) {
        match self {
            Self::Thread(it) => (it.comment.video, ItemId::Thread(it.comment.id)),
            Self::Subclip(it) => (it.subclip.video, ItemId::Subclip(it.subclip.id)),
        }
    }

    pub(super) fn kept_until(&self) -> Timestamp {
        match self {
            Self::Thread(it) => it.kept_until,
            Self::Subclip(it) => it.kept_until,
        }
    }

    pub(super) fn deleted_at(&self) -> Timestamp {
        match self {
            Self::Thread(it) => it.deleted_at,
            Self::Subclip(it) => it.deleted_at,
        }
    }

    fn is_deleted_by_guest(&self) -> bool {
        matches!(self, Self::Thread(it) if matches!(it.deleted_by, Some(Principal::Guest { .. })))
    }

    fn size_bytes(&self) -> u64 {
        count(match self {
            Self::Thread(it) => {
                let replies = it.replies.iter().map(|reply| reply.text.len());
                let drawings = it.drawings.iter().map(|one| one.points.len() * 4);
                let parts = replies.chain(drawings).chain([it.comment.text.len()]);
                parts.map(|bytes| bytes + RECORD_BYTES).sum()
            }
            Self::Subclip(it) => it.subclip.name.len() + RECORD_BYTES,
        })
    }

    fn records(&self) -> Vec<ItemRecord> {
        match self {
            Self::Thread(it) => {
                let mut thread = Box::new(TrashedThread::clone(it));
                let replies = std::mem::take(&mut thread.replies).into_iter();
                let first = std::iter::once(ItemRecord::Thread(thread));
                first.chain(replies.map(ItemRecord::Reply)).collect()
            }
            Self::Subclip(it) => vec![ItemRecord::Subclip(Box::new(TrashedSubclip::clone(it)))],
        }
    }
}

impl Catalog {
    pub(crate) fn has_trashed_items(&self, video: VideoId) -> bool {
        self.items_of(video).next().is_some()
    }

    pub(super) fn items_of(&self, video: VideoId) -> impl Iterator<Item = &Item> {
        let first = (video, ItemId::Thread(CommentId::LEAST));
        let items = self.trashed_items.range(first..);
        let items = items.take_while(move |((of, _), _)| *of == video);
        items.map(|(_, item)| item)
    }

    /// Keeps a video's items on their frames when the frames' indexes change.
    pub(crate) fn shift_trashed_items(
        &mut self,
        video: VideoId,
        shift: impl Fn(FrameRange) -> FrameRange,
    ) {
        for mut item in self.items_of(video).cloned().collect::<Vec<_>>() {
            let frames = match &mut item {
                Item::Thread(it) => &mut Arc::make_mut(it).comment.frames,
                Item::Subclip(it) => &mut Arc::make_mut(it).subclip.frames,
            };
            *frames = shift(*frames);
            self.load_item(item);
        }
    }

    /// Adds an item to the trash. If the video's trash is full, format level 3 purges the oldest
    /// items, and later ones refuse.
    pub(super) fn put_item(&mut self, context: &mut Context, item: Item) -> Result<(), Rejection> {
        if self.level.trashes_everything() {
            self.check_room_in_trash(&item)?;
        } else {
            // These items all have the same deletion lock, so only the first purge can be refused.
            // A refusal therefore leaves everything unchanged.
            for (video, id) in self.pushed_out_by(&item) {
                self.purge(context, None, Target::Item(video, id))?;
            }
        }
        self.load_item(item);
        context.wake(Effect::TrashChanged);
        Ok(())
    }

    pub(super) fn remove_item(&mut self, context: &mut Context, video: VideoId, id: ItemId) {
        self.trashed_items.remove(&(video, id));
        context.wake(Effect::TrashChanged);
    }

    pub(crate) fn check_room_in_trash(&self, new: &Item) -> Result<(), Rejection> {
        if self.pushed_out_by(new).is_empty() {
            return Ok(());
        }
        Err(Reason::TrashFull.into())
    }

    /// The oldest items that would have to be purged to make room for `new`.
    fn pushed_out_by(&self, new: &Item) -> Vec<(VideoId, ItemId)> {
        let mut others: Vec<&Item> = self.items_of(new.key().0).collect();
        others.retain(|other| other.is_deleted_by_guest() == new.is_deleted_by_guest());
        others.sort_by_key(|other| std::cmp::Reverse(other.deleted_at()));
        let mut size_bytes = new.size_bytes();
        others.retain(|other| {
            size_bytes += other.size_bytes();
            size_bytes > PER_VIDEO_MAX_BYTES
        });
        others.into_iter().map(Item::key).collect()
    }

    pub(super) fn load_item(&mut self, item: Item) {
        self.trashed_items.insert(item.key(), item);
    }

    pub(crate) fn item_records(&self) -> impl Iterator<Item = ItemRecord> {
        self.trashed_items.values().flat_map(Item::records)
    }

    pub(crate) fn load_item_record(&mut self, record: ItemRecord) {
        match record {
            ItemRecord::Thread(thread) => self.load_item(Item::Thread(Arc::from(thread))),
            ItemRecord::Subclip(subclip) => self.load_item(Item::Subclip(Arc::from(subclip))),
            ItemRecord::Reply(reply) => {
                let key = (reply.video, ItemId::Thread(reply.comment));
                if let Some(Item::Thread(thread)) = self.trashed_items.get_mut(&key) {
                    Arc::make_mut(thread).replies.push(reply);
                }
            }
        }
    }
}
