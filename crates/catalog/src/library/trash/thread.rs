//! Pure: deleted comment threads, which stay in the trash as long as videos do.

use std::sync::Arc;

use bincode::{Decode, Encode};
use protocol::id::{MarkerId, VideoId};
use protocol::time::Timestamp;

use super::KEPT_FOR;
use super::purge::Item;
use crate::Catalog;
use crate::access::caller::Principal;
use crate::context::Context;
use crate::limits::count;
use crate::outcome::{Effect, Rejection, Reply};
use crate::review::comment::{Comment, Marker, TEXTS_PER_VIDEO_MAX_BYTES, WITHDRAWN_TEXT};
use crate::review::drawing::Stroke;

/// Maximum total size of one video's threads in the trash. Above it, the oldest are purged. Threads
/// that guests deleted are counted separately, so that a guest can't cause the users' threads to be
/// purged.
const PER_VIDEO_MAX_BYTES: u64 = 2 * TEXTS_PER_VIDEO_MAX_BYTES;
/// Overhead counted for each comment, reply or drawing, in addition to its text or points.
const RECORD_BYTES: usize = 256;

/// A comment in the trash, with its replies and drawings.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct TrashedThread {
    pub marker: Marker,
    pub replies: Vec<Comment>,
    pub drawings: Vec<Stroke>,
    pub deleted_at: Timestamp,
    pub deleted_by: Option<Principal>,
    /// When it is deleted permanently, unless its video is locked.
    pub kept_until: Timestamp,
}

/// One record of a snapshot. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[repr(u8)]
pub enum ThreadRecord {
    /// A thread without its replies. They have separate records, because together they may exceed
    /// the size limit of one.
    Thread(Box<TrashedThread>) = 0,
    /// A reply. In a snapshot, it comes after the record of its thread.
    Reply(Comment) = 1,
}

impl TrashedThread {
    fn size_bytes(&self) -> u64 {
        let replies = self.replies.iter().map(|reply| reply.text.len());
        let drawings = self.drawings.iter().map(|one| one.points.len() * 4);
        let parts = replies.chain(drawings).chain([self.marker.text.len()]);
        count(parts.map(|bytes| bytes + RECORD_BYTES).sum())
    }

    const fn is_deleted_by_guest(&self) -> bool {
        matches!(self.deleted_by, Some(Principal::Guest { .. }))
    }
}

impl Catalog {
    /// The comment threads in the trash.
    pub fn trashed_threads(&self) -> impl Iterator<Item = &TrashedThread> {
        self.trashed_threads.values().map(AsRef::as_ref)
    }

    pub fn trashed_thread(&self, video: VideoId, marker: MarkerId) -> Option<&TrashedThread> {
        self.trashed_threads
            .get(&(video, marker))
            .map(AsRef::as_ref)
    }

    pub(crate) fn trashed_threads_of(
        &self,
        video: VideoId,
    ) -> impl Iterator<Item = &TrashedThread> {
        let threads = self.trashed_threads.range((video, MarkerId::LEAST)..);
        let threads = threads.take_while(move |((of, _), _)| *of == video);
        threads.map(|(_, thread)| thread.as_ref())
    }

    /// Moves a comment with its replies and drawings to the trash. An empty one is just removed.
    pub(crate) fn trash_thread(
        &mut self,
        context: &mut Context,
        marker: Marker,
    ) -> Result<(), Rejection> {
        let id = marker.id;
        let replies = self.comments_of_marker(id).cloned().collect();
        let drawings = self.strokes(id).cloned().collect();
        self.put_thread(context, marker, replies, drawings)?;
        self.remove_marker(context, id);
        Ok(())
    }

    /// Moves a comment's text and its author's drawings to the trash. The thread stays, with a
    /// placeholder text and the other users' replies and drawings.
    pub(crate) fn withdraw(
        &mut self,
        context: &mut Context,
        mut marker: Marker,
    ) -> Result<(), Rejection> {
        let (own, others): (Vec<_>, Vec<_>) = self
            .strokes(marker.id)
            .cloned()
            .partition(|one| one.by == *marker.by);
        self.put_thread(context, marker.clone(), Vec::new(), own)?;
        self.take_strokes(marker.id);
        for drawing in others {
            self.put_stroke(drawing);
        }
        WITHDRAWN_TEXT.clone_into(&mut marker.text);
        marker.edited_at = Some(context.at);
        // Hide the comment from guests unless it has shared replies. Otherwise the placeholder
        // would reveal that it has internal replies.
        *marker.is_shared &= self.has_shared_replies(marker.id);
        self.put_marker(context, marker);
        Ok(())
    }

    fn put_thread(
        &mut self,
        context: &mut Context,
        mut marker: Marker,
        replies: Vec<Comment>,
        mut drawings: Vec<Stroke>,
    ) -> Result<(), Rejection> {
        let (video, id) = (marker.video, marker.id);
        if let Some(withdrawn) = self
            .trashed_thread(video, id)
            .filter(|_| marker.text == WITHDRAWN_TEXT)
        {
            marker = withdrawn.marker.clone();
            drawings.extend(withdrawn.drawings.iter().cloned());
        }
        if marker.text.is_empty() && replies.is_empty() && drawings.is_empty() {
            return Ok(());
        }
        let thread = TrashedThread {
            marker,
            replies,
            drawings,
            deleted_at: context.at,
            deleted_by: context.by.map(|by| by.who),
            kept_until: context.at + self.settings.trash_kept_for.unwrap_or(KEPT_FOR),
        };
        // These threads all have the same deletion lock, so only the first purge can be refused. A
        // refusal therefore leaves everything unchanged.
        for oldest in self.pushed_out_by(&thread) {
            self.purge(context, None, Item::Thread(video, oldest))?;
        }
        self.trashed_threads.insert((video, id), Arc::new(thread));
        context.wake(Effect::TrashChanged);
        Ok(())
    }

    /// The oldest threads that must be purged to make room for `new`.
    fn pushed_out_by(&self, new: &TrashedThread) -> Vec<MarkerId> {
        let mut others: Vec<&TrashedThread> = self.trashed_threads_of(new.marker.video).collect();
        others.retain(|other| other.is_deleted_by_guest() == new.is_deleted_by_guest());
        others.sort_by_key(|other| std::cmp::Reverse(other.deleted_at));
        let mut size_bytes = new.size_bytes();
        others.retain(|other| {
            size_bytes += other.size_bytes();
            size_bytes > PER_VIDEO_MAX_BYTES
        });
        others.iter().map(|other| other.marker.id).collect()
    }

    pub(super) fn restore_thread(
        &mut self,
        context: &mut Context,
        video: VideoId,
        id: MarkerId,
    ) -> Result<Reply, Rejection> {
        let thread = self.thread_or_refuse(video, id)?.clone();
        if self.video(video).is_none() {
            return Err(Rejection::WrongState {
                what: "the comment's video".to_owned(),
                state: "in the trash".to_owned(),
            });
        }
        let mut replies = thread.replies.iter();
        let live = self.marker(id);
        if live.is_some_and(|live| live.text != WITHDRAWN_TEXT)
            || replies.any(|reply| self.comment(reply.id).is_some())
        {
            let what = format!("comment {id}");
            return Err(Rejection::Exists { what });
        }
        if live.is_none() {
            self.check_number_of_markers(context, video)?;
        }
        let texts = thread.replies.iter().map(|reply| reply.text.as_str());
        let texts: String = texts.chain([thread.marker.text.as_str()]).collect();
        self.check_room(context, video, &texts)?;
        let points = thread.drawings.iter().map(|one| one.points.len()).sum();
        self.check_points_of_video(context.by, video, points)?;
        self.trashed_threads.remove(&(video, id));
        self.put_marker(context, thread.marker);
        for reply in thread.replies {
            self.put_comment(context, reply);
        }
        for drawing in thread.drawings {
            self.put_stroke(drawing);
        }
        context.wake(Effect::TrashChanged);
        Ok(Reply::Done)
    }

    pub(super) fn thread_or_refuse(
        &self,
        video: VideoId,
        id: MarkerId,
    ) -> Result<&TrashedThread, Rejection> {
        self.trashed_thread(video, id)
            .ok_or_else(|| Rejection::NotFound {
                what: format!("comment {id} in the trash"),
            })
    }

    pub(crate) fn thread_records(&self) -> impl Iterator<Item = ThreadRecord> {
        self.trashed_threads().flat_map(|thread| {
            let mut thread = Box::new(thread.clone());
            let replies = std::mem::take(&mut thread.replies).into_iter();
            std::iter::once(ThreadRecord::Thread(thread)).chain(replies.map(ThreadRecord::Reply))
        })
    }

    pub(crate) fn load_thread(&mut self, record: ThreadRecord) {
        match record {
            ThreadRecord::Thread(thread) => {
                let key = (thread.marker.video, thread.marker.id);
                self.trashed_threads.insert(key, Arc::from(thread));
            }
            ThreadRecord::Reply(reply) => {
                if let Some(thread) = self.trashed_threads.get_mut(&(reply.video, reply.marker)) {
                    Arc::make_mut(thread).replies.push(reply);
                }
            }
        }
    }
}
